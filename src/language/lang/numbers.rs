//! The text of numbers: exact in generated files, and rounded for people.

use super::value::Value;
use crate::support::base::quantity::{Unit, decimal, find_unit};
use crate::support::base::{Dimension, Quantity, Rational, exact};

/// The unit of a ratio that is written as a number, such as `0.9`.
static FRACTION: Unit = Unit { name: "", dimension: Dimension::Ratio, factor: (1, 1) };

/// The unit of a percentage of a number, such as `1000 * 10%`. Only its address differs.
static SHARE: Unit = Unit { name: "", dimension: Dimension::Ratio, factor: (1, 1) };

pub(super) fn fraction(value: Rational) -> Value {
    Value::Quantity(Quantity { value, dimension: Dimension::Ratio, unit: Some(&FRACTION) })
}

pub(super) fn share(value: Rational) -> Value {
    Value::Quantity(Quantity { value, dimension: Dimension::Ratio, unit: Some(&SHARE) })
}

/// A quantity as reports show it, with every ratio as `a:b` or as a percentage.
pub(crate) fn with_report_unit(quantity: Quantity) -> Quantity {
    let unit = match quantity.unit {
        Some(unit) if std::ptr::eq(unit, &FRACTION) => None,
        Some(unit) if std::ptr::eq(unit, &SHARE) => find_unit("%"),
        unit => unit,
    };
    Quantity { unit, ..quantity }
}

/// Shows a number without a finite decimal form with four decimals, not counting leading zeros.
pub(super) fn display(number: Rational) -> String {
    exact::finite_text(number).unwrap_or_else(|| {
        let zeros = -exact::float(number).abs().log10().ceil();
        decimal(number, 4 + zeros.clamp(0.0, 34.0) as u32)
    })
}

impl Value {
    /// The text that a generated file gets.
    pub(super) fn exact_text(&self) -> Option<String> {
        match self {
            Value::Float(number) => Some(exact::text(*number)),
            Value::Quantity(quantity) => Some(quantity.exact_text()),
            other => other.text(),
        }
    }

    pub(super) fn is_percentage(&self) -> bool {
        matches!(self, Value::Quantity(Quantity { unit: Some(unit), .. }) if unit.name == "%")
    }

    pub(super) fn is_share(&self) -> bool {
        let Value::Quantity(Quantity { unit: Some(unit), .. }) = self else { return false };
        std::ptr::eq(*unit, &SHARE)
    }

    /// Turns a ratio that prints as a number into that number. Other values do not change.
    pub(super) fn into_plain(self) -> Value {
        match self {
            Value::Quantity(ratio) if ratio.unit == Some(&FRACTION) => Value::Float(ratio.value),
            other => other,
        }
    }
}
