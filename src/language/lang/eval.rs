//! Evaluates expressions.

use std::net::IpAddr;
use std::rc::Rc;

use ipnet::IpNet;

use super::strings::Audience;
use super::value::{Env, RecordValue, Value};
use super::{Lang, fault, quotes};
use crate::language::schema::Type;
use crate::language::syntax::ast::{Expr, ExprKind, Name, TypeExpr};
use crate::support::base::quantity::{Unit, arithmetic, find_unit, spoken_unit};
use crate::support::base::{Dimension, Quantity, Rational, Span};

/// The evaluation step limit. A design with 12,500 hosts needs 33,000 steps.
const MAX_STEPS: usize = 5_000_000;

impl Lang<'_> {
    /// Evaluates an expression and converts it to `ty`.
    pub(super) fn eval_as(&self, expr: &Expr, env: &Env, ty: &Type) -> Value {
        let value = self.interpret(self.eval(expr, env, Some(ty)), expr, env, Some(ty));
        self.convert_in_scope(value, ty, expr.span, env)
    }

    /// Evaluates the value of a map entry. In a map of strings, a number stays as it is written.
    pub(super) fn eval_entry(&self, expr: &Expr, env: &Env, ty: &Type) -> Value {
        if !matches!(ty, Type::String) {
            return self.eval_as(expr, env, ty);
        }
        if let ExprKind::Int(_) | ExprKind::Float(_) = &*expr.kind {
            return Value::Text(self.text_at(expr.span).replace('_', "").into());
        }

        self.check_unquoted(expr);
        match self.eval(expr, env, Some(ty)).into_plain() {
            value @ (Value::Int(_) | Value::Float(_) | Value::Bool(_)) => {
                Value::Text(value.exact_text().unwrap_or_default().into())
            }
            value => self.convert(value, ty, expr.span),
        }
    }

    /// Evaluates an expression and converts it to its annotated type, if any.
    pub(super) fn eval_annotated(&self, expr: &Expr, env: &Env, ty: Option<&TypeExpr>) -> Value {
        let ty = ty.and_then(|ty| self.type_of(ty));
        self.eval_as_opt(expr, env, ty.as_ref())
    }

    /// Evaluates an expression and converts it to `ty`, if given.
    pub(super) fn eval_as_opt(&self, expr: &Expr, env: &Env, ty: Option<&Type>) -> Value {
        match ty {
            Some(ty) => self.typed(self.eval_as(expr, env, ty), ty),
            None => {
                self.check_unquoted(expr);
                self.eval(expr, env, None)
            }
        }
    }

    /// Evaluates an expression. `want` is a hint for resolving bare identifiers and is not
    /// enforced.
    pub(super) fn eval(&self, expr: &Expr, env: &Env, want: Option<&Type>) -> Value {
        match want.filter(|ty| quotes::may_be_text(expr, ty)) {
            Some(ty) => self.or_quoted(expr.span, ty, || self.eval_kind(expr, env, want)),
            None => self.eval_kind(expr, env, want),
        }
    }

    fn eval_kind(&self, expr: &Expr, env: &Env, want: Option<&Type>) -> Value {
        self.counters.borrow_mut().expressions += 1;
        if !self.spend_steps(1, expr.span) {
            return Value::Poison;
        }
        match &*expr.kind {
            ExprKind::Bool(b) => Value::Bool(*b),
            ExprKind::Int(n) => {
                self.check_leading_zero(*n, expr.span);
                Value::Int(*n)
            }
            ExprKind::Float(r) => Value::Float(*r),
            ExprKind::Quantity(_, unit)
                if matches!(want, Some(Type::Quantity(crate::support::base::Dimension::Rate)))
                    && matches!(&**unit, "G" | "M" | "T") =>
            {
                self.poison(fault::rate_without_unit(&self.text_at(expr.span), expr.span))
            }
            ExprKind::Quantity(number, unit) => {
                let value = self.quantity(*number, unit, expr.span);
                // Any other expected type has its own error.
                if matches!(
                    want,
                    None | Some(
                        Type::Quantity(Dimension::Bytes)
                            | Type::Amount
                            | Type::Data
                            | Type::List(_)
                    )
                ) {
                    self.check_bits(&value, expr.span);
                }
                value
            }
            ExprKind::Ratio(r) => Value::Quantity(Quantity::new(*r, Dimension::Ratio)),
            ExprKind::Address(text) => self.address(text, expr.span),
            ExprKind::Text(pieces) => {
                let text = self.string(pieces, expr.span, env, Audience::Program);
                if self.tables.borrow().contains(&expr.span.file) {
                    self.record_origin(&text, expr.span);
                }
                text
            }
            ExprKind::Name(name) => self.name(name, expr.span, env, want),
            ExprKind::Member(base, member) => self.member(base, member, env, want),
            ExprKind::Index(base, index) => self.index(base, index, expr.span, env),
            ExprKind::Call(function, arguments) => self.call(function, arguments, expr.span, env),
            ExprKind::List(elements) => self.list(elements, env, want),
            ExprKind::Record(body) => {
                Value::Record(Rc::new(RecordValue { items: body.items.clone(), env: env.clone() }))
            }
            ExprKind::Group(inner) => self.eval(inner, env, want.filter(|ty| !takes_word(ty))),
            ExprKind::Choose(condition, then, otherwise) => match self.condition(condition, env) {
                Value::Bool(true) => self.eval(then, env, want),
                Value::Bool(false) => self.eval(otherwise, env, want),
                unresolved => unresolved,
            },
            ExprKind::Unary(operator, value) => self.unary(*operator, value, expr.span, env),
            ExprKind::Binary(operator, a, b, op_span) => {
                self.binary(*operator, a, b, *op_span, env)
            }
            ExprKind::Broken => Value::Poison,
        }
    }

    /// Charges steps to the evaluation budget. Returns false if the budget is exceeded, and reports
    /// an error the first time.
    pub(super) fn spend_steps(&self, steps: usize, span: Span) -> bool {
        let before = self.steps.get();
        self.steps.set(before.saturating_add(steps));
        if before <= MAX_STEPS && self.steps.get() > MAX_STEPS {
            self.error(fault::too_many_steps(MAX_STEPS, span));
        }
        self.steps.get() <= MAX_STEPS
    }

    pub(super) fn quantity(&self, number: Rational, unit: &str, span: Span) -> Value {
        let Some(unit) = find_unit(unit).or_else(|| self.recover_unit(unit, span)) else {
            return Value::Poison;
        };
        let amount = amount(number, unit).map(Value::Quantity);
        amount.unwrap_or_else(|| self.poison(fault::huge_quantity(span)))
    }

    /// Reports an unknown unit and continues with the likely intended unit, to avoid follow-up
    /// errors.
    fn recover_unit(&self, unit: &str, span: Span) -> Option<&'static Unit> {
        self.error(fault::unknown_unit(unit, span));
        spoken_unit(unit).and_then(find_unit)
    }

    fn address(&self, text: &str, span: Span) -> Value {
        let value = if text.contains('/') {
            text.parse::<IpNet>().map(Value::Cidr).ok()
        } else {
            text.parse::<IpAddr>().map(Value::Ip).ok()
        };
        value.unwrap_or_else(|| self.poison(fault::invalid_address(text, span)))
    }

    fn list(&self, elements: &[(bool, Expr)], env: &Env, want: Option<&Type>) -> Value {
        let want = match want {
            Some(Type::List(element) | Type::OneOrMore(element)) => Some(*element),
            _ => None,
        };
        let (mut out, mut is_broken) = (Vec::new(), false);
        for (is_spread, element) in elements {
            let value = self.interpret(self.eval(element, env, want), element, env, want);
            let value = match (want.filter(|ty| quotes::is_textual(ty) && !is_spread), value) {
                // An error at the element can offer its quotes.
                (Some(ty), value) if lacks_quotes(&value) => self.convert(value, ty, element.span),
                (_, value @ Value::Int(_)) if let Some(ty @ Type::Word(_)) = want => {
                    self.convert(value, ty, element.span)
                }
                (_, value) => value,
            };
            self.record_origin(&value, element.span);
            if !self.spend_steps(if *is_spread { value.length() } else { 0 }, element.span) {
                return Value::Poison;
            }
            is_broken |= matches!(value, Value::Poison);
            let spread = if *is_spread { value.elements() } else { None };
            match spread {
                Some(elements) => out.extend(elements),
                None => out.push(value),
            }
        }
        if is_broken { Value::Poison } else { Value::list(out) }
    }
}

fn lacks_quotes(value: &Value) -> bool {
    use Value::{Bool, Float, Int, Kind, Product, Quantity, Selection};
    matches!(value, Bool(_) | Int(_) | Float(_) | Quantity(_) | Selection(_) | Product(_) | Kind(_))
}

/// Creates a quantity. Returns `None` on overflow.
fn amount(number: Rational, unit: &'static Unit) -> Option<Quantity> {
    let value = arithmetic(number, '*', Rational::new(unit.factor.0, unit.factor.1)).ok()?;
    Some(Quantity { value, dimension: unit.dimension, unit: Some(unit) })
}

/// Wraps a name in an expression.
pub(super) fn name_expr(name: &Name) -> Expr {
    Expr { span: name.span, kind: Rc::new(ExprKind::Name(name.text.clone())) }
}

/// Whether the type treats a bare identifier as a literal, so a variable needs parentheses.
fn takes_word(ty: &Type) -> bool {
    matches!(ty, Type::Word(_) | Type::AnyWord | Type::Device)
}
