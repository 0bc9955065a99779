//! Records the design's assertions with their results, as the requirements of a proposal.

use super::Lang;
use super::value::{BindingKind, Env, Value};
use crate::language::syntax::ast::{Expr, ExprKind, Operator};
use crate::support::base::names::grouped;
use crate::support::base::quantity::decimal;
use crate::support::base::{Dimension, Quantity, Rational, Span};

/// From the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Verdict {
    Met,
    NotChecked,
    Missed,
}

/// An assertion. One in a loop has the result of its first worst element.
#[derive(Clone, Debug)]
#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI reads it"))]
pub(crate) struct Requirement {
    span: Span,
    /// The assertion's `///` comment, or else its condition.
    pub label: String,
    pub verdict: Verdict,
    /// The side of a comparison that is not its limit, if it is known.
    pub value: Option<String>,
    /// Such as `at most 275kW`.
    pub limit: Option<String>,
    /// The names and values of the numeric parameters that the condition reads.
    pub parameters: Vec<(String, String)>,
    pub is_estimate: bool,
    pub reads_speed: bool,
}

/// One evaluation of an assertion.
pub(super) struct Outcome<'a> {
    pub docs: &'a [String],
    pub condition: &'a Expr,
    pub verdict: Verdict,
    pub is_estimate: bool,
    pub reads_speed: bool,
}

impl Lang<'_> {
    pub(super) fn record_requirement(&self, outcome: Outcome, env: &Env) {
        let Outcome { docs, condition, verdict, is_estimate, reads_speed } = outcome;
        let span = condition.span;
        let known = self.requirements.borrow().iter().position(|known| known.span == span);
        if known.is_some_and(|known| self.requirements.borrow()[known].verdict >= verdict)
            || self.is_library_source(span)
        {
            return;
        }

        let label = match docs {
            [] => self.map.borrow().text(span).to_owned(),
            _ => Vec::from_iter(docs.iter().map(|line| line.trim())).join(" "),
        };
        let (value, limit) = self.value_and_limit(condition, env).unwrap_or_default();
        let parameters = self.parameters_of(condition, env);
        let requirement = Requirement {
            span,
            label,
            verdict,
            value,
            limit,
            parameters,
            is_estimate,
            reads_speed,
        };

        let mut all = self.requirements.borrow_mut();
        match known {
            Some(known) => all[known] = requirement,
            None => all.push(requirement),
        }
    }

    /// Follows the top-level `let`s, but no declaration, because those describe the solution.
    fn parameters_of(&self, condition: &Expr, env: &Env) -> Vec<(String, String)> {
        let module = self.modules.borrow()[env.module_id()].clone();
        let (mut open, mut seen, mut found) = (vec![condition.clone()], Vec::new(), Vec::new());

        while let Some(expression) = open.pop() {
            let ExprKind::Name(name) = &*expression.kind else {
                open.extend(operands(&expression).into_iter().rev().cloned());
                continue;
            };
            let Some(binding) = module.first(name).filter(|it| !seen.contains(&it.span)) else {
                continue;
            };

            seen.push(binding.span);
            match &binding.kind {
                BindingKind::Let { value, .. } => open.push(value.clone()),
                BindingKind::Param { lazy, .. } => {
                    let text = lazy.value.borrow().as_ref().and_then(number_text);
                    found.extend(text.map(|text| (name.to_string(), text)));
                }
                _ => {}
            }
        }
        found
    }

    /// The value and the limit of a comparison. The limit is on the right, unless only the left
    /// side is a literal.
    fn value_and_limit(
        &self,
        condition: &Expr,
        env: &Env,
    ) -> Option<(Option<String>, Option<String>)> {
        let ExprKind::Binary(operator, left, right, _) = &*condition.kind else { return None };
        let relations = match operator {
            Operator::Less => ["less than", "more than"],
            Operator::LessEqual => ["at most", "at least"],
            Operator::Greater => ["more than", "less than"],
            Operator::GreaterEqual => ["at least", "at most"],
            Operator::Equal => ["exactly"; 2],
            Operator::NotEqual => ["not"; 2],
            _ => return None,
        };

        let is_swapped = is_literal(left) && !is_literal(right);
        let sides = if is_swapped { [right, left] } else { [left, right] };
        let [value, limit] = sides.map(|side| self.capture(|| self.eval(side, env, None)).0);

        let [value, limit] = texts(&value, &limit, is_literal(sides[1]));
        let relation = relations[usize::from(is_swapped)];
        Some((value, limit.map(|limit| format!("{relation} {limit}"))))
    }
}

fn operands(expression: &Expr) -> Vec<&Expr> {
    match &*expression.kind {
        ExprKind::Group(inner) | ExprKind::Unary(_, inner) => vec![inner],
        ExprKind::Binary(_, left, right, _) => vec![left, right],
        ExprKind::Choose(condition, first, second) => vec![condition, first, second],
        ExprKind::Call(_, arguments) => arguments.iter().collect(),
        _ => Vec::new(),
    }
}

fn number_text(value: &Value) -> Option<String> {
    match value {
        Value::Int(number) => Some(grouped((*number).into())),
        Value::Float(_) | Value::Quantity(_) => value.text(),
        _ => None,
    }
}

fn is_literal(expression: &Expr) -> bool {
    matches!(*expression.kind, ExprKind::Int(_) | ExprKind::Float(_) | ExprKind::Quantity(..))
}

fn plain_number(value: &Value) -> Option<Rational> {
    match value {
        Value::Int(number) => Some(i128::from(*number).into()),
        Value::Float(number) => Some(*number),
        Value::Quantity(ratio) if ratio.dimension == Dimension::Ratio => Some(ratio.value),
        _ => None,
    }
}

/// Writes both sides in one unit, and with enough digits to tell them apart.
fn texts(value: &Value, limit: &Value, is_written: bool) -> [Option<String>; 2] {
    if let (Value::Quantity(value), Value::Quantity(limit)) = (value, limit) {
        // A calculated size has the unit of a data sheet, which is often too small.
        let unit =
            if is_written || limit.dimension != Dimension::Bytes { limit.unit } else { None };
        let sides = [value, limit].map(|side| Quantity { unit, ..*side });
        let look_equal = value != limit && sides[0].to_string() == sides[1].to_string();
        return sides
            .map(|side| Some(if look_equal { side.exact_text() } else { side.to_string() }));
    }

    let Some((value, limit)) = plain_number(value).zip(plain_number(limit)) else {
        return [value.text(), limit.text()];
    };
    let differ =
        |digits: &u32| value == limit || decimal(value, *digits) != decimal(limit, *digits);
    let fewest = [10, 1000].into_iter().filter(|bound| value < (*bound).into()).count() as u32;
    let digits = (fewest..9).find(differ).unwrap_or(9);
    [value, limit].map(|side| Some(with_separators(&decimal(side, digits))))
}

fn with_separators(number: &str) -> String {
    let (whole, decimals) = number.split_at(number.find('.').unwrap_or(number.len()));
    match whole.parse::<i128>() {
        Ok(whole) if whole.abs() >= 1000 => grouped(whole) + decimals,
        _ => number.to_owned(),
    }
}
