//! Finds the change after which the bundle no longer installs Kubernetes.

use super::event::Event;
use super::facts::{Lost, Topic};
use super::world::World;
use crate::compare::reading::plan::Plan;
use crate::language::design::{Capability, Existing, Extra, HostRole};
use crate::support::base::bundle_path::PLAN;
use crate::support::base::names::list_of;

pub fn loss(old: &World, new: &World) -> Option<Lost> {
    let before = old.plan;
    if leaves_hosts_to_site(before, new.plan) {
        let how = "leaves the bundle, so nothing installs or upgrades the hosts".to_owned();
        return Some(lost(
            how,
            "replace `kubernetes` in `existing` with `control_plane : managed {}`",
        ));
    }
    if !new.plan.becomes_layer(before) {
        return None;
    }

    let remedy = if before.has_existing(Existing::Kubernetes) {
        "add `kubernetes` to `existing`"
    } else if before.cluster.has(Capability::Cloud) {
        "restore `distribution`"
    } else if before.hosts_with(HostRole::ControlPlane).next().is_some() {
        "restore `control_plane`"
    } else {
        "add `control_plane : managed {}` to the design"
    };

    let mut how = "leaves the bundle, which becomes a layer with only `apply.sh`".to_owned();
    let mut dropped = Vec::new();
    for extra in super::extras::dropped(old, new) {
        // Monitoring has a loss of its own.
        dropped.extend((extra != Extra::Monitoring).then(|| format!("the extra {extra}")));
    }
    if loses_taints(before, new.plan) {
        dropped.push("each taint that the design does not state".into());
    }
    if !dropped.is_empty() {
        how += &format!(", and it takes along {}", list_of(&dropped, "and"));
    }
    Some(lost(how, remedy))
}

/// Before 0.13, a design without a control plane had playbooks for its hosts. An error about its
/// `gitops` can lead to `existing = [kubernetes]`.
fn leaves_hosts_to_site(before: &Plan, after: &Plan) -> bool {
    let had_only_workers = !before.cluster.name.is_empty()
        && !before.has_existing(Existing::Kubernetes)
        && !before.cluster.has(Capability::Cloud)
        && before.hosts_with(HostRole::ControlPlane).next().is_none();
    before.lacks_site_settings()
        && had_only_workers
        && after.has_existing(Existing::Kubernetes)
        && !after.is_layer
}

fn loses_taints(before: &Plan, after: &Plan) -> bool {
    let pairs = crate::compare::differences::machines::pairs(before, after);
    pairs.iter().any(|pair| pair.new.taints.len() < pair.old.taints.len())
}

fn lost(how: String, remedy: &str) -> Lost {
    Lost {
        topic: Topic::Other,
        subject: "the installer".into(),
        event: Event::Changes { how, remedy: Some(remedy.into()) },
        items: Vec::new(),
        old: PLAN.into(),
        new: Some(PLAN.into()),
    }
}
