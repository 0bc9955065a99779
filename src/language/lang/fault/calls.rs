//! Diagnostics for invalid function calls.

use super::unknown;
use crate::language::lang::value::Value;
use crate::language::lang::{builtins, codes};
use crate::language::syntax::ast::Function;
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Span};

/// The callee is an expression instead of a function name.
pub fn not_callable(span: Span) -> Diagnostic {
    Diagnostic::error("AIC0202", "only functions can be called")
        .at(span, "not a function")
        .help("call a built-in function such as `floor(x)`, or a function declared with `fn`")
}

pub fn not_a_function(name: &str, span: Span, declared: Span) -> Diagnostic {
    Diagnostic::error("AIC0202", format!("`{name}` is not a function"))
        .at(span, "called here")
        .at(declared, "declared here")
        .help("remove the parentheses")
}

pub fn unknown_function(name: &str, span: Span) -> Diagnostic {
    let message = format!("unknown function `{name}`");
    unknown(codes::UNKNOWN_NAME, message, name, span, &builtins::names())
}

pub fn wrong_argument_count(function: &Function, given: usize, span: Span) -> Diagnostic {
    let name = &function.name.text;
    let parameters: Vec<&str> = function.parameters.iter().map(|(name, _)| &*name.text).collect();
    let takes = count_of(parameters.len(), "argument");
    Diagnostic::error("AIC0202", format!("`{name}` takes {takes}, but the call has {given}"))
        .at(span, "called here")
        .at(function.name.span, "declared here")
        .help(format!("call it as `{name}({})`", parameters.join(", ")))
}

pub fn invalid_pattern(pattern: &str, error: &regex::Error, span: Span) -> Diagnostic {
    let error = error.to_string();
    let reason = error.lines().last().unwrap_or_default().trim_start_matches("error: ");
    Diagnostic::error("AIC0204", format!("`{pattern}` is not a valid regular expression: {reason}"))
        .at(span, "here")
        .help("write a pattern such as `gpu-[0-9]+`; in a string, escape `{` as `{{`")
}

/// A built-in function has invalid arguments. `signature` shows the correct usage.
pub fn bad_arguments(name: &str, signature: &str, values: &[Value], span: Span) -> Diagnostic {
    let message = domain_error(name, values)
        .unwrap_or_else(|| format!("`{name}` cannot be called with {}", phrases(values)));
    Diagnostic::error("AIC0202", message)
        .at(span, "called here")
        .help(format!("call it as `{signature}`"))
}

fn phrases(values: &[Value]) -> String {
    let phrases: Vec<String> = values.iter().map(Value::phrase).collect();
    if phrases.is_empty() { "no arguments".into() } else { phrases.join(", ") }
}

/// The message for arguments that have valid types but invalid values.
fn domain_error(name: &str, values: &[Value]) -> Option<String> {
    match (name, values) {
        ("div" | "mod", [Value::Int(a), Value::Int(0)]) => {
            Some(format!("{a} cannot be divided by 0"))
        }
        ("range", [Value::Int(n)]) => {
            Some(format!("a range must have 0 to 1,000,000 elements, but this range has {n}"))
        }
        ("nth", [Value::Cidr(cidr), Value::Int(n)]) => {
            Some(format!("{cidr} has no address at index {n} (indexes start at 0)"))
        }
        ("subnet", [Value::Cidr(cidr), Value::Int(prefix), Value::Int(n)]) => {
            let prefixes = i64::from(cidr.prefix_len())..=i64::from(cidr.max_prefix_len());
            Some(if prefixes.contains(prefix) {
                format!("{cidr} has no /{prefix} subnet at index {n} (indexes start at 0)")
            } else {
                format!("{cidr} cannot be divided into /{prefix} subnets")
            })
        }
        _ => None,
    }
}
