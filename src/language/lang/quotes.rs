//! Reports text without quotes that reads as an expression, such as `host = lab.example.com`.

use super::value::{BindingKind, Value};
use super::{Lang, codes, fault};
use crate::language::schema::Type;
use crate::language::syntax::ast::{Expr, ExprKind};
use crate::language::syntax::mistyped::ADD_QUOTES;
use crate::support::base::{Diagnostic, Severity, Span};

pub(super) fn is_textual(ty: &Type) -> bool {
    matches!(ty, Type::String | Type::Version | Type::Image | Type::Label)
}

fn takes_text(ty: &Type) -> bool {
    match ty {
        Type::List(element) | Type::OneOrMore(element) => takes_text(element),
        _ => is_textual(ty) || matches!(ty, Type::Data | Type::Product("model")),
    }
}

/// Whether an expression for this type can be text that lacks its quotes.
pub(super) fn may_be_text(expr: &Expr, ty: &Type) -> bool {
    match &*expr.kind {
        // A model can also be a name from the library, which has its own suggestions.
        ExprKind::Name(_) => takes_text(ty) && !matches!(ty, Type::Product(_)),
        ExprKind::Member(..)
        | ExprKind::Binary(..)
        | ExprKind::Unary(..)
        | ExprKind::Quantity(..)
        | ExprKind::Address(_) => takes_text(ty),
        _ => false,
    }
}

impl Lang<'_> {
    /// Replaces the errors of one unquoted word with a single error that offers the quotes.
    pub(super) fn or_quoted(
        &self,
        span: Span,
        ty: &Type,
        evaluate: impl FnOnce() -> Value,
    ) -> Value {
        let (value, mut found) = self.capture(evaluate);
        if found.is_empty() {
            return value;
        }

        let source = self.text_at(span);
        let is_word = !source.contains([' ', '"', '(', '[', '\n']) && self.is_in_design(span);
        let is_inside = |diagnostic: &mut Diagnostic| {
            let within =
                |at: Span| at.file == span.file && span.start <= at.start && at.end <= span.end;
            is_word
                && diagnostic.severity == Severity::Error
                && diagnostic.span().is_some_and(within)
        };
        let inside = Vec::from_iter(found.extract_if(.., is_inside));
        self.errors(found);

        // A variable or a close name is the better guess, as in `teams.name` or `registry.hots`.
        // `office-tls` is no subtraction.
        let is_path = source.chars().all(|c| c == '.' || crate::language::syntax::is_word_char(c));
        match &inside[..] {
            [] => return value,
            [only] if fault::needs_import(only) => self.error(only.clone()),
            [only]
                if is_path
                    && (only.message.contains("did you mean") || self.reads_variable(&source)) =>
            {
                self.error(only.clone().write(span, &format!("\"{source}\"")))
            }
            _ => self.error(fault::unquoted(&source, ty, span, &inside[0])),
        }
        Value::Poison
    }

    fn reads_variable(&self, path: &str) -> bool {
        let Some((name, _)) = path.split_once('.') else { return false };
        let modules = self.modules.borrow();
        let mut bindings = modules.iter().filter_map(|module| module.first(name));
        bindings.any(|it| matches!(it.kind, BindingKind::Let { .. } | BindingKind::Param { .. }))
    }

    /// The parser has suggested quotes for this value, but no string can stand here.
    pub(super) fn retract_quotes(&self, span: Span, ty: &Type) {
        let mut report = self.report.borrow_mut();
        if !report.contains(codes::SYNTAX_ERROR, span) || takes_text(ty) {
            return;
        }

        let suggests_quotes = |diagnostic: &&mut Diagnostic| {
            diagnostic.span() == Some(span)
                && diagnostic.help.as_ref().is_some_and(|help| help.starts_with(ADD_QUOTES))
        };
        if let Some(diagnostic) = report.diagnostics.iter_mut().find(suggests_quotes) {
            diagnostic.fixes.clear();
            diagnostic.help = Some(fault::how_to_write(ty));
        }
    }
}
