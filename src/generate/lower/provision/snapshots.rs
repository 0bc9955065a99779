//! The snapshots that the etcd members keep on their own hosts.

use super::{Builder, Phase, SERVERS, Step};
use crate::language::design::{Component, Design, Distribution, effects};

/// Whether the bundle's timer saves snapshots on the control plane hosts.
pub(in crate::generate::lower) fn are_scheduled(design: &Design) -> bool {
    let Some(plane) = &design.control_plane else { return false };
    let has_scripts = matches!(
        design.cluster.distribution,
        Distribution::Kubeadm | Distribution::K3s | Distribution::Rke2
    );

    has_scripts
        && design.cluster.supplier(Component::Kubernetes).is_bundle()
        && !plane.hosts.is_empty()
        && !plane.has_etcd_elsewhere()
}

/// Adds the timer that runs the command `save`.
pub(super) fn add(builder: &mut Builder, save: &str) {
    let design = &builder.c.design;
    if !are_scheduled(design) {
        return;
    }

    // Only kubeadm's configuration has the name of the cluster.
    let command = match design.cluster.distribution {
        Distribution::Kubeadm => save.to_owned(),
        _ => format!("{save} {}", design.cluster.name),
    };
    let service = include_str!("scripts/aic-snapshot.service").replace("@COMMAND@", &command);
    let units = [service.as_str(), include_str!("scripts/aic-snapshot.timer")];
    builder.timer(effects::SNAPSHOTS, "snapshot", "Schedule the snapshots of etcd", units, SERVERS);
}

/// Adds the step that deletes the snapshots. remove.yml finds this step by its name.
pub(super) fn add_erasure(builder: &mut Builder) {
    if !are_scheduled(&builder.c.design) {
        return;
    }

    let title = "Delete the etcd snapshots, which contain the cluster's keys";
    let run = builder.erase_snapshots.clone();
    let step = Step::new(effects::ERASE, "erase-snapshots", title, run);
    builder.step(step.during(Phase::Erase).on(SERVERS));
}
