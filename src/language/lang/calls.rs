//! Evaluates calls to user-defined and built-in functions.

use std::rc::Rc;

use super::builtins::{BUILTINS, anchored_regex, builtin, candidates};
use super::names::find_binding;
use super::value::{Binding, Env, FrameKind, Value, first_unresolved};
use super::{Lang, fault};
use crate::language::syntax::ast::{Expr, ExprKind, Function, Operator};
use crate::support::base::{Diagnostic, Span};

impl Lang<'_> {
    /// Evaluates a call.
    pub(super) fn call(&self, function: &Expr, arguments: &[Expr], span: Span, env: &Env) -> Value {
        let ExprKind::Name(name) = &*function.kind else {
            return self.poison(fault::not_callable(function.span));
        };
        let Some(binding) = self.user_function(name, env) else {
            return self.call_builtin(name, function.span, arguments, span, env);
        };
        match self.eval(function, env, None) {
            Value::Function(callee, def_env) => {
                self.call_user(&callee, arguments, span, env, &def_env)
            }
            value if value.is_quiet() => value,
            _ => self.poison(fault::not_a_function(name, function.span, binding.span)),
        }
    }

    /// The user binding with this name, which shadows any built-in function.
    fn user_function(&self, name: &str, env: &Env) -> Option<Rc<Binding>> {
        env.frames().find_map(|frame| match frame {
            FrameKind::Module(module) => self.module_bindings(*module, name).first().cloned(),
            FrameKind::Body(bindings) => find_binding(bindings, name).cloned(),
            _ => None,
        })
    }

    fn call_builtin(
        &self,
        name: &str,
        name_span: Span,
        arguments: &[Expr],
        span: Span,
        env: &Env,
    ) -> Value {
        let Some((_, signature, _)) = BUILTINS.iter().find(|(builtin, ..)| *builtin == name) else {
            return self.poison(fault::unknown_function(name, name_span));
        };
        let mut values: Vec<Value> =
            arguments.iter().map(|argument| self.eval(argument, env, None)).collect();
        if let Some(quiet) = first_unresolved(&values) {
            return quiet;
        }
        if let ("csv", [Value::Text(path)]) = (name, &values[..]) {
            return self.table(path, arguments[0].span, env);
        }
        if matches!(name, "min" | "max")
            && let Some(candidates) = candidates(&values)
        {
            let operator = if name == "min" { Operator::Less } else { Operator::Greater };
            return self.extremum(operator, &candidates, span, env);
        }
        if name == "matches"
            && let Some(diagnostic) = self.prepare_matches_args(&mut values, arguments)
        {
            return self.poison(diagnostic);
        }
        let mut result = builtin(name, &values);
        if result.is_none() {
            // Table cells and ratios can also be numbers.
            let read = |value: &Value| self.cell_as_number(value.clone(), env).into_plain();
            for value in &mut values {
                *value = match &*value {
                    Value::List(list) => Value::list(list.iter().map(read).collect()),
                    other => read(other),
                };
            }
            result = first_unresolved(&values).or_else(|| builtin(name, &values));
        }
        match result {
            Some(value) => self.charge_elements(value, span),
            None => self.poison(fault::bad_arguments(name, signature, &values, span)),
        }
    }

    /// Charges one evaluation step per list element.
    fn charge_elements(&self, value: Value, span: Span) -> Value {
        let length = if let Value::List(list) = &value { list.len() } else { 0 };
        if self.spend_steps(length, span) { value } else { Value::Poison }
    }

    /// Validates the pattern of `matches` and converts a declaration argument to its name.
    fn prepare_matches_args(&self, values: &mut [Value], arguments: &[Expr]) -> Option<Diagnostic> {
        let [subject, pattern] = values else { return None };
        if let Value::Text(pattern) = pattern
            && let Err(error) = anchored_regex(pattern)
        {
            return Some(fault::invalid_pattern(pattern, &error, arguments[1].span));
        }
        if let Some(named) = subject.selection().filter(|named| named.single) {
            let name = named.only().map(|entity| self.entity_name(entity));
            *subject = Value::Text(name.unwrap_or_default().into());
        }
        None
    }

    fn call_user(
        &self,
        function: &Function,
        arguments: &[Expr],
        span: Span,
        env: &Env,
        def_env: &Env,
    ) -> Value {
        let (name, given) = (&function.name, arguments.len());
        if given != function.parameters.len() {
            return self.poison(fault::wrong_argument_count(function, given, span));
        }
        if self.calls.borrow().contains(&name.span) {
            self.report_cycle(&name.text, name.span);
            return Value::Poison;
        }
        let inner = match self.bind_arguments(function, arguments, env, def_env) {
            Ok(inner) => inner,
            Err(quiet) => return quiet,
        };
        let ty = function.result.as_ref();
        self.with_stack_frame(name.span, || self.eval_annotated(&function.value, &inner, ty))
    }

    /// Builds the scope of a function body. Fails with the first poisoned or unknown argument.
    fn bind_arguments(
        &self,
        function: &Function,
        arguments: &[Expr],
        env: &Env,
        def_env: &Env,
    ) -> Result<Env, Value> {
        let mut inner = def_env.clone();
        for ((name, ty), argument) in function.parameters.iter().zip(arguments) {
            let value = self.eval_annotated(argument, env, Some(ty));
            if value.is_quiet() {
                return Err(value);
            }
            inner = inner.with(FrameKind::Variable(name.text.clone(), value));
        }
        Ok(inner)
    }
}
