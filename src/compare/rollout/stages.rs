//! Decides which task applies a change.

use super::super::{Change, ChangeKind, Impact, analyzer, is_derived};
use crate::manifests::kinds;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    HandOver,
    Upgrade,
    /// A change that no command applies.
    Manual,
    /// A risk that only needs a confirmation, because other changes have its steps.
    Review,
    Network,
    /// The files of a cloud or of OpenShift.
    Platform,
    Hosts,
    Operators,
    /// The objects in `kubernetes/`, except the workloads.
    Objects,
    Workloads,
    Removal,
}

impl Stage {
    pub fn of(change: &Change) -> Option<Self> {
        if needs_no_action(change) {
            return None;
        }
        let is_removed = change.what == ChangeKind::Removed && change.object.is_some();
        Some(match change.file.split('/').collect::<Vec<_>>()[..] {
            ["plan.json"] => match change.object.as_deref() {
                Some(analyzer::VERSION) if change.impact == Impact::Drain => Self::Upgrade,
                Some(analyzer::VERSION | analyzer::DISTRIBUTION | analyzer::OS) => Self::Manual,
                // Later steps move etcd members and replicas, but not local volumes.
                Some(name) if name.starts_with(analyzer::HOSTS_OF) => {
                    Some(Self::Review).filter(|_| name.contains(" volume "))?
                }
                Some(name) if name.starts_with(analyzer::RELEASE) => match change.impact {
                    Impact::Rebuild => Self::Manual,
                    _ => Self::Review,
                },
                _ => Self::HandOver,
            },
            ["kubernetes" | "install", ..] if is_removed => Self::Removal,
            _ if is_fixed_volume(change) => Self::Manual,
            ["network", ..] => Self::Network,
            ["control-plane", "flowcontrol.yaml"] if !is_removed => Self::Objects,
            ["control-plane" | "hosts", ..] if change.impact == Impact::Rebuild => Self::Manual,
            ["control-plane", ..] | ["hosts", _, _, ..] => Self::Hosts,
            ["cluster", ..] => Self::Platform,
            ["install", ..] => Self::Operators,
            ["kubernetes", "workloads", ..] => Self::Workloads,
            ["kubernetes", ..] => Self::Objects,
            _ => Self::Manual,
        })
    }
}

/// Whether the API server refuses the change of a bound volume.
fn is_fixed_volume(change: &Change) -> bool {
    (change.is(kinds::PERSISTENT_VOLUME_CLAIM) || change.is(kinds::PERSISTENT_VOLUME))
        && matches!(change.what, ChangeKind::Fields { renamed_from: None, .. })
        && change.impact >= Impact::Rebuild
}

fn needs_no_action(change: &Change) -> bool {
    let is_removed = change.what == ChangeKind::Removed;
    matches!(change.what, ChangeKind::Derived { .. })
        || is_removed && change.file.ends_with("/kustomization.yaml")
        // The hosts of the two plans decide which Nodes leave.
        || is_removed && change.is(kinds::NODE)
        || change.object.is_none() && is_derived(&change.file)
        || change.file.ends_with(".csv") && change.impact == Impact::None && !is_cabling(change)
}

/// Whether the change adds, removes or moves cables.
pub(super) fn is_cabling(change: &Change) -> bool {
    change.file == crate::compare::tables::CABLES
        && matches!(&change.what, ChangeKind::Lines { rows, .. } if !rows.is_empty())
}

/// Whether the pods of the affected hosts may have to stop.
pub(super) fn stops_pods(change: &Change) -> bool {
    matches!(change.impact, Impact::Drain | Impact::Reboot | Impact::Unknown)
}
