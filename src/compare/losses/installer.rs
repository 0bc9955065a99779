//! Finds the change after which the bundle installs nothing.

use super::event::Event;
use super::facts::{Lost, Topic};
use super::world::World;
use crate::language::design::{Capability, Existing, HostRole};
use crate::support::base::bundle_path::PLAN;

pub fn loss(old: &World, new: &World) -> Option<Lost> {
    if !new.plan.becomes_layer(old.plan) {
        return None;
    }

    let before = old.plan;
    let remedy = if before.has_existing(Existing::Kubernetes) {
        "add `kubernetes` to `existing`"
    } else if before.cluster.has(Capability::Cloud) {
        "restore `distribution`"
    } else if before.hosts_with(HostRole::ControlPlane).next().is_some() {
        "restore `control_plane`"
    } else {
        "add `control_plane : managed {}` to the design"
    };
    let how = "leaves the bundle, so nothing installs, upgrades or prunes the cluster".into();
    Some(Lost {
        topic: Topic::Other,
        subject: "the installer".into(),
        event: Event::Changes { how, remedy: Some(remedy.into()) },
        items: Vec::new(),
        old: PLAN.into(),
        new: Some(PLAN.into()),
    })
}
