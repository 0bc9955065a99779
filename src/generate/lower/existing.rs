//! Lists the operators and objects that must already exist in the cluster. `install/README.md`
//! documents them, and `aic diff --live` checks for them.

use std::collections::BTreeSet;

use super::needs::Need;
use super::needs::existing::declared;
pub use super::needs::existing::{brought, release};
use crate::generate::Compilation;

/// The kind and name of each existing object that the bundle depends on.
pub fn objects(c: &Compilation) -> BTreeSet<(&'static str, String)> {
    let mut all = declared(c);
    all.retain(|(kind, _)| *kind != "Namespace");

    if c.needed_namespaces.get().is_none() {
        super::unmirrored(c);
    }
    for name in c.needed_namespaces.get().into_iter().flatten() {
        all.insert(("Namespace", name.clone()));
    }
    all
}

pub(super) fn namespaces(needs: &[Need]) -> Vec<String> {
    let of_kind = needs.iter().filter(|need| need.kind == "Namespace");
    of_kind.map(|need| need.name.clone()).collect()
}
