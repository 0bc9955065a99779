//! Rules that check whether a plan preserves the assignments in the lock file.

pub(crate) mod incompatible_locked_version;
pub(super) mod insecure_locked_version;
pub(super) mod invalid_lock_entry;
pub(super) mod locked_assignment_change;
pub(super) mod locked_name_change;
pub(super) mod reserved_ports;
pub(super) mod suboptimal_fabric_expansion;

use super::Rule;
use crate::language::design::Design;
use crate::language::design::locked_versions::PinKey;
use crate::support::base::Diagnostic;

/// The rules in this group, sorted by code.
pub static RULES: &[&Rule] = &[
    &locked_assignment_change::RULE,
    &invalid_lock_entry::RULE,
    &locked_name_change::RULE,
    &suboptimal_fabric_expansion::RULE,
    &reserved_ports::RULE,
    &insecure_locked_version::RULE,
    &incompatible_locked_version::RULE,
];

/// Names the cluster, which can have an `@allow`, and the command that raises a locked version. An
/// entry that an upgrade takes from the bundle is in no file yet, so no label shows its line.
fn at_locked_version(diagnostic: Diagnostic, design: &Design, key: &PinKey) -> Diagnostic {
    diagnostic.at(design.cluster.at.head, "this cluster is locked").help(format!(
        "run `aic lock --update {}`, and roll out the change, which drains nodes",
        key.pin.name()
    ))
}
