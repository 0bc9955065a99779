//! Decides which steps of `install.sh` wait for the Secrets that a user's chart declares.

use std::collections::BTreeSet;

use crate::generate::Compilation;
use crate::language::design::{Addon, PodSecurity};
use crate::support::base::compact::set_of;

/// The Secrets of a release and of all releases that it follows, as `namespace/name`.
pub(super) fn of_release(c: &Compilation, name: &str) -> BTreeSet<String> {
    with_predecessors(c, c.design.own_charts().filter(|chart| chart.name == name))
}

/// A privileged chart can change how pods get their devices, and any chart can have the CRD of a
/// manifest's object.
pub(super) fn of_workloads(c: &Compilation) -> BTreeSet<String> {
    let mut objects = c.manifests.iter().flat_map(|manifest| &manifest.objects);
    let has_unknown_kind = objects.any(|object| !object.is_read());

    let is_needed =
        |chart: &&Addon| has_unknown_kind || chart.pod_security == Some(PodSecurity::Privileged);
    with_predecessors(c, c.design.own_charts().filter(is_needed))
}

pub(super) fn are_declared(c: &Compilation) -> bool {
    c.design.own_charts().any(|chart| !chart.secrets.is_empty())
}

fn with_predecessors<'a>(
    c: &'a Compilation,
    charts: impl Iterator<Item = &'a Addon>,
) -> BTreeSet<String> {
    let mut open = Vec::from_iter(charts);
    let mut seen = set_of(open.iter().map(|chart| &chart.name));

    let mut secrets = BTreeSet::new();
    while let Some(chart) = open.pop() {
        secrets.extend(chart.secrets.iter().map(|name| format!("{}/{name}", chart.namespace())));

        let earlier = chart.after.iter().map(|id| &c.design.addons[*id]);
        open.extend(earlier.filter(|other| other.enabled && seen.insert(&other.name)));
    }
    secrets
}
