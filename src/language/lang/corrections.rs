//! Keeps the designs of version 0.6 building, and tells their authors which values have changed.
//!
//! Nothing here defines the language. It repeats the mistakes of that version on purpose.

use std::cell::{Cell, RefCell};
use std::cmp::Ordering;
use std::fmt::Display;
use std::rc::Rc;

use rustc_hash::FxHashSet;

use super::relations::satisfies;
use super::text_types::Tags;
use super::value::{Lazy, Value};
use super::{Lang, codes, numbers};
use crate::language::syntax::ast::Operator;
use crate::support::base::quantity::decimal;
use crate::support::base::{Diagnostic, Dimension, Severity, Span};

pub(super) const VERSION: &str = "0.7.0";

#[derive(Default)]
pub(super) struct Corrections {
    /// How often the evaluation has used a corrected value.
    uses: Cell<usize>,
    /// The cached values that depend on one.
    cached: RefCell<FxHashSet<*const Lazy>>,
    /// Whether a corrected condition has selected the asserts that are running.
    pub in_new_branch: Cell<bool>,
    /// The earlier text of each string in which a number was rounded.
    pub strings: RefCell<Tags<Rc<str>>>,
}

impl Corrections {
    /// Runs `evaluate`, and says whether it used a corrected value.
    pub fn watch<T>(&self, evaluate: impl FnOnce() -> T) -> (T, bool) {
        let before = self.uses.get();
        (evaluate(), self.uses.get() != before)
    }

    pub fn note_use(&self) {
        self.uses.update(|uses| uses + 1);
    }

    pub fn note_cached(&self, lazy: &Lazy) {
        self.cached.borrow_mut().insert(lazy);
    }

    pub fn note_read(&self, lazy: &Lazy) {
        if self.uses.get() > 0 && self.cached.borrow().contains(&std::ptr::from_ref(lazy)) {
            self.note_use();
        }
    }
}

impl Lang<'_> {
    /// Reports a mistake that version 0.6 accepted. The evaluation continues with the earlier
    /// value, and `compile` makes it an error for the projects that require this version.
    pub(super) fn new_error(&self, diagnostic: Diagnostic) {
        self.error(diagnostic.with_severity(Severity::Warning).since(VERSION));
    }

    pub(super) fn report_correction(
        &self,
        subject: &str,
        now: &dyn Display,
        earlier: &dyn Display,
        at: Span,
    ) {
        self.corrections.note_use();
        if self.map.borrow().get(at.file).name == super::EXPRESSION_SOURCE {
            return;
        }

        let message = format!("{subject} is `{now}`, but it was `{earlier}` in aic 0.6");
        self.error(
            Diagnostic::warning(codes::CORRECTED_VALUE, message)
                .at(at, "changed")
                .why("a changed value can remove a declaration, and with it a workload or its data")
                .help(format!(
                    "review the effect with `aic diff`, then set `project.aic = \">={VERSION}\"` \
                    in aic.toml"
                )),
        );
    }

    pub(super) fn earlier_value(&self, value: &Value) -> Value {
        self.corrections.strings.borrow().get(value).map_or_else(|| value.clone(), Value::Text)
    }

    /// The text that version 0.6 interpolated, if it can differ.
    pub(super) fn earlier_text(&self, value: &Value) -> Option<String> {
        match value {
            Value::Float(number) => Some(decimal(*number, 4)),
            Value::Quantity(quantity) => Some(numbers::with_report_unit(*quantity).to_string()),
            other => Some(self.corrections.strings.borrow().get(other)?.to_string()),
        }
    }
}

/// The result of a comparison in version 0.6, or `None` if it was an error.
pub(super) fn earlier_result(a: &Value, operator: Operator, b: &Value) -> Option<bool> {
    match operator {
        Operator::In => was_in(a, b),
        Operator::Equal => were_equal(a, b),
        Operator::NotEqual => Some(!were_equal(a, b)?),
        _ => Some(satisfies(earlier_order(a, b)?, operator)),
    }
}

fn was_in(value: &Value, container: &Value) -> Option<bool> {
    Some(match (value, container) {
        (Value::Int(n), Value::Range(from, to)) => (*from..*to).contains(n),
        (Value::Ip(ip), Value::Cidr(cidr)) => cidr.contains(ip),
        (Value::Cidr(inner), Value::Cidr(outer)) => outer.contains(inner),
        (Value::Ip(ip), Value::IpRange(from, to)) => from <= ip && ip <= to,
        (Value::Selection(inner), Value::Selection(outer)) => {
            inner.flat().all(|entity| outer.flat().any(|other| other == entity))
        }
        (_, Value::List(list)) => list.iter().any(|other| were_equal(value, other) == Some(true)),
        _ => return None,
    })
}

fn earlier_order(a: &Value, b: &Value) -> Option<Ordering> {
    let dimension = |value: &Value| value.dimension().unwrap_or(Dimension::Ratio);
    match (a, b) {
        (Value::Text(x), Value::Text(y)) => Some(x.cmp(y)),
        (Value::Ip(x), Value::Ip(y)) => Some(x.cmp(y)),
        _ if dimension(a) == dimension(b) => Some(a.number()?.cmp(&b.number()?)),
        _ => None,
    }
}

fn were_equal(a: &Value, b: &Value) -> Option<bool> {
    Some(match (a, b) {
        (Value::Bool(x), Value::Bool(y)) => x == y,
        (Value::Text(x) | Value::Word(x), Value::Text(y) | Value::Word(y)) => x == y,
        (Value::Cidr(x), Value::Cidr(y)) => x == y,
        (Value::Ip(x), Value::Ip(y)) => x == y,
        (Value::Selection(x), Value::Selection(y)) => x.flat().eq(y.flat()),
        (Value::Product(x), Value::Product(y)) => Rc::ptr_eq(x, y),
        (Value::List(x), Value::List(y)) => {
            x.len() == y.len()
                && x.iter().zip(y.iter()).all(|(a, b)| were_equal(a, b) == Some(true))
        }
        _ => a.number()? == b.number()?,
    })
}
