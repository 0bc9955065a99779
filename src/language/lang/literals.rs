//! Tells the values that a fix may replace from the expressions that compute one.

use super::value::Value;
use crate::language::syntax::ast::{Expr, ExprKind, Piece};

/// Whether `expr` only spells out its `value`.
pub(super) fn is_literal(expr: &Expr, value: &Value) -> bool {
    match (&*expr.kind, value) {
        (ExprKind::Choose(..) | ExprKind::Call(..), _) => false,
        (ExprKind::Text(pieces), _) => pieces.iter().all(|piece| matches!(piece, Piece::Text(_))),
        (ExprKind::List(items), Value::List(values)) if items.len() == values.len() => {
            items.iter().zip(values.iter()).all(|((_, item), value)| is_literal(item, value))
        }
        (ExprKind::List(items), _) => items.iter().all(|(_, item)| is_literal(item, value)),
        (_, Value::List(values)) => values.iter().all(|value| is_literal(expr, value)),

        // A path is the only way to write a declaration or a device.
        (_, Value::Selection(_) | Value::Management | Value::All) => true,
        (ExprKind::Name(name), Value::Word(word) | Value::Text(word)) => name == word,
        (ExprKind::Name(name), Value::Product(product)) => *name == product.name,

        (ExprKind::Unary(_, inner), _) => is_literal(inner, value),
        (ExprKind::Binary(_, first, last, _), Value::IpRange(..) | Value::Range(..)) => {
            is_literal(first, value) && is_literal(last, value)
        }
        (
            ExprKind::Name(_)
            | ExprKind::Member(..)
            | ExprKind::Index(..)
            | ExprKind::Binary(..)
            | ExprKind::Group(_),
            _,
        ) => false,
        _ => true,
    }
}
