//! Evaluates arithmetic, logical and range operators.

use std::net::IpAddr;

use super::value::{Env, Value};
use super::{Lang, fault, numbers};
use crate::language::syntax::ast::{Expr, ExprKind, Operator};
use crate::support::base::quantity::{ArithmeticFault, arithmetic, combine};
use crate::support::base::{Dimension, Quantity, Rational, Span};

/// The maximum range length. It exceeds any range in a real design.
const MAX_RANGE_LEN: i64 = 1_000_000;

/// An operand and its span.
pub(super) struct Operand<'v> {
    pub value: &'v Value,
    pub span: Span,
}

/// A binary operation.
pub(super) struct Operation<'v> {
    pub operator: Operator,
    /// The span of the operator.
    pub op_span: Span,
    pub left: Operand<'v>,
    pub right: Operand<'v>,
}

impl Operation<'_> {
    /// The span that covers both operands.
    pub fn span(&self) -> Span {
        self.left.span.to(self.right.span)
    }

    /// Noun phrases for the operand types, for diagnostics.
    pub fn phrases(&self) -> (String, String) {
        (self.left.value.phrase(), self.right.value.phrase())
    }
}

/// Whether table cells count as numbers. Two strings are still compared as text.
pub(super) fn needs_numbers(operator: Operator, operands: [&Value; 2]) -> bool {
    match operator {
        Operator::In => matches!(operands[1], Value::Range(..)),

        _ => {
            operands.iter().any(|value| value.number().is_some() || matches!(value, Value::Bool(_)))
        }
    }
}

/// An arithmetic operator.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Arithmetic {
    Add,
    Subtract,
    Multiply,
    Divide,
}

impl Arithmetic {
    pub fn sign(self) -> char {
        match self {
            Arithmetic::Add => '+',
            Arithmetic::Subtract => '-',
            Arithmetic::Multiply => '*',
            Arithmetic::Divide => '/',
        }
    }

    /// The verb in the message "A cannot be … B".
    pub fn verb(self) -> &'static str {
        match self {
            Arithmetic::Add => "added to",
            Arithmetic::Subtract => "reduced by",
            Arithmetic::Multiply => "multiplied by",
            Arithmetic::Divide => "divided by",
        }
    }
}

impl Lang<'_> {
    pub(super) fn unary(&self, operator: Operator, operand: &Expr, span: Span, env: &Env) -> Value {
        match (operator, self.cell_as_number(self.eval(operand, env, None), env)) {
            (_, value) if value.is_quiet() => value,
            (Operator::Not, Value::Bool(b)) => Value::Bool(!b),
            (Operator::Negate, value) if value.number().is_some() => {
                negative(value).unwrap_or_else(|| self.poison(fault::overflow(span)))
            }
            (operator, other) => {
                self.poison(fault::invalid_unary_operand(operator, &other, operand.span))
            }
        }
    }

    pub(super) fn binary(
        &self,
        operator: Operator,
        a: &Expr,
        b: &Expr,
        op_span: Span,
        env: &Env,
    ) -> Value {
        match operator {
            Operator::And | Operator::Or => {
                return self.logical(a, b, operator == Operator::Or, env);
            }
            Operator::Equal
            | Operator::NotEqual
            | Operator::Less
            | Operator::LessEqual
            | Operator::Greater
            | Operator::GreaterEqual
            | Operator::In => return self.comparison(operator, [a, b], op_span, env),
            _ => {}
        }

        let operand = |expr| self.cell_as_number(self.eval(expr, env, None), env);
        let [left, right] = match &*a.kind {
            ExprKind::Quantity(number, unit) if operator == Operator::Divide => {
                let (left, right) = (self.quantity(*number, unit, a.span), operand(b));
                // The bits in `400Gb / 1s` are no slip.
                if !matches!(right.dimension(), Some(Dimension::Time | Dimension::Rate)) {
                    self.check_bits(&left, a.span);
                }
                [left, right]
            }
            _ => [a, b].map(operand),
        };
        if left.is_quiet() {
            return left;
        }
        if right.is_quiet() {
            return right;
        }
        let left = Operand { value: &left, span: a.span };
        let right = Operand { value: &right, span: b.span };
        self.operate(&Operation { operator, op_span, left, right })
    }

    /// Evaluates `a and b` or `a or b`. An operand equal to `decisive` determines the result.
    fn logical(&self, a: &Expr, b: &Expr, decisive: bool, env: &Env) -> Value {
        match self.condition(a, env) {
            Value::Bool(left) if left == decisive => Value::Bool(left),
            Value::Bool(_) => self.condition(b, env),
            // The other side may still decide: `false and unknown` is false.
            unresolved => match self.condition(b, env) {
                Value::Bool(right) if right == decisive => Value::Bool(right),
                _ => unresolved,
            },
        }
    }

    fn operate(&self, operation: &Operation<'_>) -> Value {
        match operation.operator {
            Operator::Range => self.range(operation, false),
            Operator::RangeInclusive => self.range(operation, true),
            Operator::Add => self.calculate(operation, Arithmetic::Add),
            Operator::Subtract => self.calculate(operation, Arithmetic::Subtract),
            Operator::Multiply => self.calculate(operation, Arithmetic::Multiply),
            Operator::Divide => self.calculate(operation, Arithmetic::Divide),
            // The other operators are handled separately.
            _ => Value::Poison,
        }
    }

    fn range(&self, operation: &Operation<'_>, inclusive: bool) -> Value {
        let span = operation.span();
        match (operation.left.value, operation.right.value) {
            (Value::Int(a), Value::Int(b)) => {
                self.number_range(*a, if inclusive { b.saturating_add(1) } else { *b }, span)
            }
            (Value::Ip(a), Value::Ip(b)) if inclusive && a.is_ipv4() == b.is_ipv4() => {
                self.address_range(*a, *b, span)
            }
            (Value::Ip(_), Value::Ip(_)) => self.poison(fault::open_address_range(span)),
            _ => self.poison(fault::invalid_range_bounds(operation)),
        }
    }

    /// The integers from `from` up to but excluding `end`.
    fn number_range(&self, from: i64, end: i64, span: Span) -> Value {
        if end.saturating_sub(from) > MAX_RANGE_LEN {
            return self.poison(fault::range_too_long(MAX_RANGE_LEN, span));
        }
        Value::Range(from, end.max(from))
    }

    fn address_range(&self, from: IpAddr, to: IpAddr, span: Span) -> Value {
        if from > to {
            return self.poison(fault::backward_range(from, to, span));
        }
        Value::IpRange(from, to)
    }

    fn calculate(&self, operation: &Operation<'_>, arithmetic: Arithmetic) -> Value {
        match (operation.left.value, operation.right.value, arithmetic) {
            (Value::Ip(ip), Value::Int(n), Arithmetic::Add) => {
                self.offset_ip(*ip, i128::from(*n), operation.op_span)
            }
            (Value::Ip(ip), Value::Int(n), Arithmetic::Subtract) => {
                self.offset_ip(*ip, -i128::from(*n), operation.op_span)
            }
            (Value::Ip(IpAddr::V4(x)), Value::Ip(IpAddr::V4(y)), Arithmetic::Subtract) => {
                Value::Int(i64::from(u32::from(*x)) - i64::from(u32::from(*y)))
            }
            _ => self.calculate_number(operation, arithmetic),
        }
    }

    fn offset_ip(&self, ip: IpAddr, by: i128, span: Span) -> Value {
        super::builtins::offset_address(ip, by)
            .map_or_else(|| self.poison(fault::overflow(span)), Value::Ip)
    }

    fn calculate_number(&self, operation: &Operation<'_>, op: Arithmetic) -> Value {
        let (a, b) = (operation.left.value, operation.right.value);
        let (Some(x), Some(y)) = (a.number(), b.number()) else {
            return self.poison(fault::not_numbers(operation, op));
        };
        let calculate = |a: &Value, b: &Value| {
            let dimension = combine(a.dimension(), op.sign(), b.dimension())?;
            result(a, b, op, dimension, arithmetic(x, op.sign(), y)?)
        };

        match calculate(a, b)
            .or_else(|_| calculate(&a.clone().into_plain(), &b.clone().into_plain()))
        {
            Ok(Value::Quantity(product)) if self.takes_share(operation) => {
                numbers::share(product.value)
            }
            Ok(value) => value,
            Err(error) => self.poison(fault::arithmetic_error(error, operation, op)),
        }
    }

    /// Whether an operation takes a percentage of a number. `x * 100%` converts to one instead.
    fn takes_share(&self, operation: &Operation<'_>) -> bool {
        let Operation { operator: Operator::Multiply, left, right, .. } = operation else {
            return false;
        };

        let (percentage, other) =
            if left.value.is_percentage() { (left, right) } else { (right, left) };
        percentage.value.is_percentage()
            && other.value.dimension().is_none()
            && self.text_at(percentage.span) != "100%"
    }
}

/// Negates a number. Returns `None` on overflow.
fn negative(value: Value) -> Option<Value> {
    match value {
        Value::Int(n) => n.checked_neg().map(Value::Int),
        Value::Float(r) => Some(Value::Float(-r)),
        Value::Quantity(q) => Some(Value::Quantity(Quantity { value: -q.value, ..q })),
        _ => None,
    }
}

/// Converts a calculated number to the result type of the operation.
fn result(
    a: &Value,
    b: &Value,
    op: Arithmetic,
    dimension: Option<Dimension>,
    number: Rational,
) -> Result<Value, ArithmeticFault> {
    match dimension {
        Some(dimension) => Ok(Value::Quantity(in_unit_of(a, b, number, dimension))),
        None if number.is_integer() && is_integer_op(a, b, op) => {
            i64::try_from(number.to_integer())
                .map(Value::Int)
                .map_err(|_| ArithmeticFault::Overflow)
        }
        None => Ok(Value::Float(number)),
    }
}

/// Whether a whole-number result has type `Int`. Division never yields an `Int`.
fn is_integer_op(a: &Value, b: &Value, op: Arithmetic) -> bool {
    op != Arithmetic::Divide && matches!((a, b), (Value::Int(_), Value::Int(_)))
}

/// Creates a quantity in the unit of the first operand that has the same dimension.
fn in_unit_of(a: &Value, b: &Value, value: Rational, dimension: Dimension) -> Quantity {
    let mut quantity = Quantity::new(value, dimension);
    for side in [a, b] {
        if let Value::Quantity(q) = side
            && q.dimension == dimension
            && !Value::Quantity(quantity).is_share()
            && quantity.unit.is_none_or(|unit| unit.name.is_empty())
        {
            quantity = quantity.like(q);
        }
    }
    quantity
}
