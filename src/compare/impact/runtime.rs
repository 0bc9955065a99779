//! The impact of a newer containerd or runc on the hosts of a kubeadm cluster.

use super::{Fact, Impact};
use crate::compare::differences::fields::{Field, Path, Step};
use crate::generate::lower::provision::{InstallPlan, UPGRADE_RUNTIME};
use crate::support::base::version::Version;

pub(super) static UPGRADE: &Fact = &Fact::new(
    &[],
    "",
    Impact::Drain,
    "the playbook drains each node to upgrade the containerd and runc that it has installed",
    "docs/operations.md",
);

/// In the order of the arguments of `aic-kubeadm`.
const PROGRAMS: [&str; 2] = ["containerd", "runc"];

/// The programs that get a newer release. The playbook never goes back to an older one.
pub(super) fn raised(old: &InstallPlan, new: &InstallPlan) -> Vec<Field> {
    // Plans before 0.13 name their releases only in the step that installs them.
    let pairs = old.kubeadm_arguments("services").zip(new.kubeadm_arguments(UPGRADE_RUNTIME));

    let mut fields = Vec::new();
    for (program, (installed, wanted)) in PROGRAMS.into_iter().zip(pairs) {
        let is_current = Version::parse(installed).is_some_and(|it| !it.is_before(wanted));
        if installed != wanted && !is_current {
            let path = Path(vec![Step::Key(program.into())]);
            fields.push(Field { path, old: Some(installed.into()), new: Some(wanted.into()) });
        }
    }
    fields
}
