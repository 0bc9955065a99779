//! Reduces each revision to what it provides, and finds the facts that the new one no longer
//! covers.
//!
//! The facts come from the final objects of a bundle, so every edit with the same effect is the
//! same loss. docs/reference/review-rules.md states the promise that they keep.

mod access;
mod capacity;
mod charts;
pub(super) mod checkpoints;
mod cron;
mod eligibility;
mod event;
#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI upgrades"))]
mod extras;
mod facts;
mod file_ports;
mod flows;
mod grants;
mod hosts;
mod installer;
#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI reviews"))]
mod limits;
mod local_data;
mod loss;
mod metrics;
#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI reviews"))]
mod openings;
mod pod_network;
#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI reviews"))]
mod privileges;
mod protections;
mod reruns;
mod routes;
mod services;
mod stored_data;
#[cfg(not(target_arch = "wasm32"))]
mod upgrade;
mod volumes;
mod world;

#[cfg(not(target_arch = "wasm32"))]
pub(crate) use world::has_facts;
pub(super) use world::{descendants, read as read_objects};

use std::cell::LazyCell;

use super::reading::releases::AddonNamespaces;
use super::{Change, Plan, Side};
use crate::support::base::compact::Order as _;
use facts::Facts;
pub(crate) use facts::Topic;
pub(super) use facts::{Lost, Source};
pub use loss::Loss;
pub(super) use loss::checksum;
use world::World;

/// What the old bundle provides and the new one does not.
pub(super) fn between(
    sides: [&Side; 2],
    plans: [&Plan; 2],
    objects: &[Vec<world::Object>; 2],
    changes: &[Change],
) -> Vec<Lost> {
    if sides[0].paths.is_empty() || changes.is_empty() {
        return Vec::new();
    }

    let objects = world::with_released(objects.clone(), changes);
    let worlds = [0, 1].map(|age| World::new(&objects[age], sides[age], plans[age]));
    let [old, new] = &worlds;

    let mut facts = worlds.each_ref().map(|world| {
        let mut facts = Facts::default();
        world.add_anchors(&mut facts);
        let mut of_volumes = Facts::default();
        volumes::add(world, &mut of_volumes);
        facts.append(of_volumes, Topic::Data);
        services::add(world, &mut facts);
        access::add(world, &mut facts);
        flows::add_name_lookups(world, &mut facts);
        capacity::add(world, &mut facts);
        hosts::add(world, old, &mut facts);
        facts
    });
    let mut of_routes = Default::default();
    routes::add([old, new], &mut of_routes);
    for (facts, routes) in facts.iter_mut().zip(of_routes) {
        facts.append(routes, Topic::Route);
    }
    let mut losses = Vec::from_iter(hosts::renumbered(old, new));
    losses.extend(facts[0].lost_in(&facts[1]));
    losses.extend(removed_namespaces(old, new, &losses));
    losses.extend(local_data::losses(old, new));
    losses.extend(charts::losses(old, new));
    losses.extend(checkpoints::losses(old, new));
    losses.extend(installer::loss(old, new));
    losses.extend(pod_network::loss(old, new));
    losses.extend(metrics::loss(old, new));
    losses.extend(protections::losses(old.plan, new.plan));
    losses.extend(capacity::halved_gpus(old.plan, new.plan));
    losses.extend(reruns::of_renamed_jobs(old, new));
    losses.extend(file_ports::loss(old, new));
    losses.extend(flows::losses(old, new));
    // Within a topic, what is gone comes before what is reduced.
    losses.order_by_key(|lost| (lost.topic.clone(), lost.new.is_some()));
    losses
}

/// A namespace can have objects that no bundle knows, so its deletion is a loss even if it takes
/// nothing that is declared. Only the contents of a built-in add-on's namespace are known.
fn removed_namespaces(old: &World, new: &World, known: &[Lost]) -> Vec<Lost> {
    let without_data = LazyCell::new(|| AddonNamespaces::of(old.side, old.plan).without_data);

    let mut losses = Vec::new();
    for namespace in old
        .all("Namespace")
        .filter(|namespace| new.get("Namespace", "", namespace.name()).is_none())
    {
        let topic = Topic::Namespace(namespace.name().into());
        if known.iter().any(|lost| lost.topic == topic) || without_data.contains(namespace.name()) {
            continue;
        }

        losses.push(Lost {
            topic,
            subject: format!("namespace {}", namespace.name()),
            event: event::Event::RemovedWith(vec!["everything in it".into()]),
            items: Vec::new(),
            old: namespace.into(),
            new: None,
        });
    }
    losses
}
