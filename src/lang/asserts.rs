//! Evaluates asserts and reports failures.

use std::rc::Rc;

use super::modules::Module;
use super::value::{Entry, Env, Node, Value};
use super::{Lang, codes, fault};
use crate::base::names::some_of;
use crate::base::{Diagnostic, Span};
use crate::schema::Type;
use crate::syntax::ast::{Expr, ExprKind, Item, ItemKind};

impl Lang<'_> {
    /// Checks the top-level asserts of all files, then the asserts in declarations.
    pub(super) fn check_asserts(&self) {
        let modules = self.modules.borrow().clone();
        modules.iter().for_each(|module| self.check_module_asserts(module));
        let objects = self.objects.borrow().clone();
        objects
            .iter()
            .filter_map(|object| object.built())
            .for_each(|node| self.check_node_asserts(&node));
        let failed = std::mem::take(&mut *self.failed_asserts.borrow_mut());
        self.errors(
            failed
                .into_values()
                .map(|(diagnostic, more)| fault::with_repeat_count(diagnostic, more)),
        );
    }

    fn check_module_asserts(&self, module: &Module) {
        let asserts: Vec<Entry> = module.asserts.borrow().clone();
        asserts.iter().for_each(|entry| self.check_entry(entry));
    }

    fn check_node_asserts(&self, node: &Node) {
        node.asserts.iter().for_each(|entry| self.check_entry(entry));
        node.groups.iter().for_each(|(_, group)| self.check_node_asserts(group));
    }

    /// Checks an assert, or a `for` loop that contains asserts.
    fn check_entry(&self, entry: &Entry) {
        match &entry.item().kind {
            ItemKind::Assert { condition, message } => {
                self.check_assert(condition, message.as_ref(), &entry.env)
            }
            ItemKind::For { name, over, body } => {
                let scopes = self.loop_scopes(name, over, &entry.env);
                scopes.for_each(|env| self.check_items(&body.items, &env));
            }
            _ => {}
        }
    }

    fn check_items(&self, items: &Rc<[Item]>, env: &Env) {
        (0..items.len()).for_each(|at| self.check_entry(&Entry::new(items, at, env, 0)));
    }

    fn check_assert(&self, condition: &Expr, message: Option<&Expr>, env: &Env) {
        let (result, is_corrected) =
            self.corrections.watch(|| self.eval(condition, env, Some(&Type::Bool)));
        match result {
            Value::Bool(true) => {
                message.into_iter().for_each(|message| self.check_names(message, env))
            }
            Value::Bool(false) => self.record_failed_assert(condition, message, env, is_corrected),
            Value::Unknown if !self.has_errors() => self.report_unchecked(condition, env),
            value if value.is_quiet() => {}
            other => self.error(fault::assert_not_bool(&other, condition.span)),
        }
    }

    /// Reports an assert that depends on an unknown value, once for all elements.
    fn report_unchecked(&self, condition: &Expr, env: &Env) {
        if self.checked_spans.borrow_mut().insert(condition.span) {
            self.missing_values.replace(Some(Vec::new()));
            self.eval(condition, env, None);
            let missing = self.missing_values.take().unwrap_or_default();
            self.error(fault::unchecked_assert(condition.span, &missing));
        }
    }

    /// Reports unknown names in the message of a passing assert. Other errors are ignored, because
    /// they may occur only while the assert passes.
    fn check_names(&self, message: &Expr, env: &Env) {
        if self.checked_spans.borrow_mut().insert(message.span) {
            let (_, found) = self.capture(|| self.message(message, env));
            self.errors(found.into_iter().filter(is_unknown_name));
        }
    }

    /// Records a failed assert. All elements of one declaration share one diagnostic.
    /// `is_new` says that the assert may have passed in version 0.6.
    fn record_failed_assert(
        &self,
        condition: &Expr,
        message: Option<&Expr>,
        env: &Env,
        is_new: bool,
    ) {
        let subject = self.subject(env);
        let key = (condition.span, subject);
        if let Some((_, more)) = self.failed_asserts.borrow_mut().get_mut(&key) {
            *more += 1;
            return;
        }
        let message = message.and_then(|message| self.message(message, env));
        let sides = self.operand_notes(condition, env);
        let mut diagnostic = fault::failed_assert(message, subject, condition.span, &sides);
        diagnostic.since = is_new.then_some(super::corrections::VERSION);
        self.failed_asserts.borrow_mut().insert(key, (diagnostic, 0));
    }

    /// The declaration that the enclosing `for` loop is visiting.
    fn subject(&self, env: &Env) -> Option<Span> {
        let declaration = env.frames().find_map(|frame| frame.entity()?.declaration())?;
        Some(self.node_of(declaration).head)
    }

    /// The values of a comparison's operands, except literals.
    fn operand_notes(&self, condition: &Expr, env: &Env) -> Vec<String> {
        let ExprKind::Binary(_, a, b, _) = &*condition.kind else { return Vec::new() };
        [a, b].into_iter().filter_map(|side| self.operand_note(side, env)).collect()
    }

    fn operand_note(&self, operand: &Expr, env: &Env) -> Option<String> {
        // An alternative of a choice has no meaning outside its comparison.
        let value = match self.capture(|| self.eval(operand, env, None)).0 {
            Value::List(items) if !items.is_empty() => {
                some_of(&items.iter().map(Value::text).collect::<Option<Vec<_>>>()?)
            }
            value => value.text()?,
        };
        let map = self.map.borrow();
        let source = map.text(operand.span);
        (source != value).then(|| format!("{source} = {value}"))
    }
}

fn is_unknown_name(diagnostic: &Diagnostic) -> bool {
    matches!(diagnostic.code, codes::UNKNOWN_NAME | codes::UNKNOWN_MEMBER)
}
