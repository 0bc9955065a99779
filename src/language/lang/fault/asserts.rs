//! Diagnostics for failed and invalid asserts.

use crate::language::lang::codes;
use crate::language::lang::value::Value;
use crate::support::base::names::some_of;
use crate::support::base::{Diagnostic, Span};

/// An assert condition is not a boolean.
pub fn assert_not_bool(value: &Value, span: Span) -> Diagnostic {
    let message =
        format!("an assert condition must be true or false, but this is {}", value.phrase());
    Diagnostic::error("AIC0202", message)
        .at(span, "here")
        .help("use a comparison, such as `x == 3`")
}

/// An assert failed. Shows its message, the offending declaration and the operand values.
pub fn failed_assert(
    message: Option<String>,
    subject: Option<Span>,
    condition: Span,
    sides: &[String],
) -> Diagnostic {
    let message = message.unwrap_or_else(|| "assertion failed".into());
    let mut diagnostic = Diagnostic::error(codes::ASSERT, message);
    // Show the declaration first, because it usually needs to change, not the policy.
    if let Some(subject) = subject {
        diagnostic = diagnostic.at(subject, "declared here");
    }
    let diagnostic = diagnostic.at(condition, "this is false");
    sides
        .iter()
        .fold(diagnostic, |diagnostic, side| diagnostic.note(side))
        .help("change the design, or update the assert")
}

/// Adds a note with the number of other elements that fail the assert.
pub fn with_repeat_count(diagnostic: Diagnostic, more: usize) -> Diagnostic {
    if more == 0 {
        return diagnostic;
    }
    diagnostic.note(format!("the assert also fails for {more} more of this declaration's elements"))
}

/// An assert depends on values that the design does not provide.
pub fn unchecked_assert(condition: Span, subject: Option<Span>, missing: &[String]) -> Diagnostic {
    let missing = if missing.is_empty() { "a value".into() } else { some_of(missing) };
    let message = format!("the assert is not checked, because the design omits {missing}");
    Diagnostic::warning("AIC0122", message)
        .at(condition, "neither true nor false")
        .at(subject.unwrap_or(condition), "not checked for this declaration")
        .help("describe the missing part in the design, or check the condition in another way")
}
