//! Writes numbers for generated files, which must not round them.

use super::Rational;

/// The denominator has 127 bits, so a finite decimal form has no more decimals than this.
const MOST_DECIMALS: usize = 127;

struct Expansion {
    digits: String,
    is_finite: bool,
}

/// The decimal form of a number, or that of the nearest 64-bit float if it has no finite one.
pub fn text(number: Rational) -> String {
    finite_text(number).unwrap_or_else(|| float(number).to_string())
}

pub fn finite_text(number: Rational) -> Option<String> {
    let Expansion { digits, is_finite } = expand(number);
    is_finite.then_some(digits)
}

/// The nearest 64-bit float. Dividing two floats would round three times.
pub fn float(number: Rational) -> f64 {
    expand(number).digits.parse().expect("an expansion is a decimal number")
}

/// Performs a long division.
fn expand(number: Rational) -> Expansion {
    let (dividend, divisor) = (number.numer().unsigned_abs(), number.denom().unsigned_abs());
    let sign = if *number.numer() < 0 { "-" } else { "" };
    let mut digits = format!("{sign}{}", dividend / divisor);

    let mut remainder = dividend % divisor;
    if remainder != 0 {
        digits.push('.');
    }

    for _ in 0..MOST_DECIMALS {
        if remainder == 0 {
            break;
        }

        // Ten times the remainder can overflow, so it is added ten times.
        let (mut digit, mut next) = (b'0', 0);
        for _ in 0..10 {
            next += remainder;
            if next >= divisor {
                next -= divisor;
                digit += 1;
            }
        }
        digits.push(digit.into());
        remainder = next;
    }
    Expansion { digits, is_finite: remainder == 0 }
}
