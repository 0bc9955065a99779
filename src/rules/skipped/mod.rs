//! The checks that apply to a design, but lack a fact. Their silence is not a pass.

mod hardware;
mod storage;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::Context;

/// One check, and everything for which it lacks the same fact.
#[derive(Serialize)]
pub(crate) struct Skipped {
    pub code: &'static str,
    pub subjects: Vec<String>,
    /// What is missing, or what to declare.
    pub reason: String,
}

#[derive(Default)]
struct List(BTreeMap<&'static str, BTreeMap<String, BTreeSet<String>>>);

impl List {
    fn add(&mut self, code: &'static str, subject: &str, reason: &str) {
        debug_assert!(super::find(code).is_some(), "{code}");
        self.0.entry(code).or_default().entry(reason.into()).or_default().insert(subject.into());
    }
}

/// `uncounted` are the add-ons whose pods are unknown.
pub(crate) fn find(cx: &Context, uncounted: &[&str]) -> Vec<Skipped> {
    let mut list = List::default();
    hardware::add(cx, &mut list);
    storage::add(cx, &mut list);
    workloads::add(cx, &mut list);
    for name in uncounted {
        list.add(
            "AIC1412",
            &format!("add-on `{name}`"),
            "its pods are unknown; declare them with `requests`",
        );
    }

    let mut all = Vec::new();
    for (code, reasons) in list.0 {
        for (reason, subjects) in reasons {
            all.push(Skipped { code, subjects: Vec::from_iter(subjects), reason });
        }
    }
    all
}
