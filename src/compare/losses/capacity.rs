//! A quota for each queue, an eligible node for each server, and most of the GPU hosts.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::eligibility::Needs;
use super::event::Event;
use super::facts::{Facts, Guarantee, Lost, Topic};
use super::world::{Object, Pods, World, entries, items, selects, text};
use crate::compare::Plan;
use crate::compare::impact::amount;
use crate::language::design::Capability;
use crate::plan::nodes::filter::NodeFilter;
use crate::plan::nodes::resources::is_gpu;
use crate::support::base::bundle_path::PLAN;

pub fn add(world: &World, facts: &mut Facts) {
    let lenders = lenders(world);
    for queue in world.all("LocalQueue") {
        let target = world.get("ClusterQueue", "", text(&queue.spec()["clusterQueue"]));
        // The queue named `default` repeats another one.
        if queue.name() == "default"
            && target.is_some_and(|target| {
                world.get("LocalQueue", queue.namespace(), target.name()).is_some()
                    && target.name() != "default"
            })
        {
            continue;
        }

        let mut usable = target.map_or_else(
            || [format!("ClusterQueue {}", text(&queue.spec()["clusterQueue"]))].into(),
            |target| of_kueue(world, queue, target, &lenders),
        );
        let forbidden = forbidden_in(world, queue.namespace());
        usable.retain(|name| !forbidden.contains(name) && !forbidden.contains("pods"));
        facts
            .add(
                format!("the quota of queue {}/{}", queue.namespace(), queue.name()),
                Guarantee::names(usable),
                queue,
            )
            .about(Topic::Capacity);
    }
    add_other_queues(world, facts);

    for pods in world.pods.values().flatten().filter(|pods| pods.are_servers()) {
        let title = pods.owner.title();
        let running = format!("the server {title}");
        facts
            .add(
                &running,
                Guarantee::Has("all of its replicas", pods.are_running_servers()),
                pods.owner,
            )
            .below(&title);
        facts
            .add(
                format!("the placement of {title}"),
                Guarantee::Has("its last eligible node", has_node(world, pods)),
                pods.owner,
            )
            .about(Topic::Capacity)
            .below(&running);
    }
}

/// Pods can move between kinds of GPUs, so these count as one resource.
fn class_of(resource: &str) -> Option<&'static str> {
    match resource {
        "cpu" => Some("all CPUs"),
        "memory" => Some("all memory"),
        "pods" => Some("pods"),
        _ => is_gpu(resource).then_some("all GPUs"),
    }
}

/// The quotas of a ClusterQueue or a Cohort, each with the name of its flavor.
fn quotas(queue: &Object) -> impl Iterator<Item = (&str, &Value)> {
    let flavors =
        items(&queue.spec()["resourceGroups"]).iter().flat_map(|group| items(&group["flavors"]));
    flavors.flat_map(|flavor| {
        items(&flavor["resources"]).iter().map(|quota| (text(&flavor["name"]), quota))
    })
}

fn root_cohort<'a>(world: &World<'a>, queue: &'a Object) -> Option<&'a str> {
    let nearest = if queue.kind() == "Cohort" {
        Some(queue.name())
    } else {
        queue.spec()["cohortName"].as_str()
    };
    // The limit ends a cycle of parents.
    std::iter::successors(nearest, |name| {
        world.get("Cohort", "", name)?.spec()["parentName"].as_str()
    })
    .take(64)
    .last()
}

/// The cohort, flavor and resource of each quota that can be borrowed.
fn lenders<'a>(world: &World<'a>) -> BTreeSet<[&'a str; 3]> {
    let mut lent = BTreeSet::new();
    for queue in world.all("ClusterQueue").chain(world.all("Cohort")) {
        let Some(cohort) = root_cohort(world, queue) else { continue };
        for (flavor, quota) in quotas(queue) {
            if amount(&quota["nominalQuota"]) > Some(0) && amount(&quota["lendingLimit"]) != Some(0)
            {
                lent.insert([cohort, flavor, text(&quota["name"])]);
            }
        }
    }
    lent
}

fn of_kueue<'a>(
    world: &World<'a>,
    local: &Object,
    queue: &'a Object,
    lenders: &BTreeSet<[&str; 3]>,
) -> BTreeSet<String> {
    let is_held =
        [local, queue].iter().any(|queue| text(&queue.spec()["stopPolicy"]).starts_with("Hold"));
    let admits = queue
        .spec()
        .get("namespaceSelector")
        .is_some_and(|selector| selects(selector, &world.namespace_labels(local.namespace())));
    if is_held || !admits {
        return BTreeSet::new();
    }

    let mut usable = BTreeSet::new();
    for (flavor, quota) in quotas(queue).filter(|(flavor, _)| has_flavor(world, flavor)) {
        let resource = text(&quota["name"]);
        let can_borrow = amount(&quota["borrowingLimit"]) != Some(0)
            && root_cohort(world, queue)
                .is_some_and(|cohort| lenders.contains(&[cohort, flavor, resource]));
        if can_borrow || amount(&quota["nominalQuota"]) > Some(0) {
            usable.extend(class_of(resource).map(str::to_owned));
        }
    }
    usable
}

/// Whether a ResourceFlavor exists and selects a node.
fn has_flavor(world: &World, name: &str) -> bool {
    let Some(flavor) = world.get("ResourceFlavor", "", name) else { return false };
    world.plan.hosts.iter().any(|host| {
        entries(&flavor.spec()["nodeLabels"]).all(|(key, value)| {
            host.label(key) == value.as_str() || host.may_have(key, text(value))
        })
    })
}

/// The resources for which the ResourceQuotas of a namespace allow nothing to any pod.
fn forbidden_in(world: &World, namespace: &str) -> BTreeSet<String> {
    let mut forbidden = BTreeSet::new();
    for quota in world
        .all_in("ResourceQuota", namespace)
        .map(Object::spec)
        .filter(|spec| spec["scopeSelector"].is_null() && spec["scopes"].is_null())
    {
        let mut is_zero = BTreeMap::new();
        for (name, limit) in entries(&quota["hard"]) {
            let resource = ["requests.", "limits.", "count/"]
                .iter()
                .find_map(|prefix| name.strip_prefix(prefix))
                .unwrap_or(name);
            if let Some(class) = class_of(resource) {
                *is_zero.entry(class).or_insert(true) &= amount(limit) == Some(0);
            }
        }
        forbidden.extend(
            is_zero.into_iter().filter(|(_, is_zero)| *is_zero).map(|(class, _)| class.to_owned()),
        );
    }
    forbidden
}

/// Volcano and KAI limit a Queue, and every scheduler but Kueue also has a ResourceQuota.
fn add_other_queues(world: &World, facts: &mut Facts) {
    if world.all("LocalQueue").next().is_some() {
        return;
    }

    for planned in &world.plan.queues {
        let namespace = planned.namespace.as_deref().unwrap_or(&planned.name);
        let queue = world.get("Queue", "", &planned.name);
        let Some(source) = world.all_in("ResourceQuota", namespace).next().or(queue) else {
            continue;
        };

        let mut forbidden = forbidden_in(world, namespace);
        let spec = queue.map_or(&Value::Null, Object::spec);
        let limits = Vec::from_iter(
            entries(&spec["capability"])
                .filter(|(name, _)| is_gpu(name))
                .map(|(_, limit)| limit)
                .chain(spec["resources"]["gpu"].get("limit")),
        );
        if !limits.is_empty() && limits.iter().all(|limit| amount(limit) == Some(0)) {
            forbidden.insert("all GPUs".into());
        }

        let usable = ["all CPUs", "all memory", "all GPUs"]
            .into_iter()
            .filter(|name| !forbidden.contains(*name) && !forbidden.contains("pods"));
        facts
            .add(
                format!("the quota of queue {namespace}/{}", planned.name),
                Guarantee::names(usable.map(str::to_owned)),
                source,
            )
            .about(Topic::Capacity);
    }
}

fn has_node<'a>(world: &World<'a>, pods: &Pods<'a>) -> bool {
    let needs = Needs::of(world, pods);
    let forbidden = forbidden_in(world, pods.owner.namespace());
    let mut classes = needs.requests.keys().filter_map(|name| class_of(name));
    if forbidden.contains("pods") || classes.any(|class| forbidden.contains(class)) {
        return false;
    }
    world.plan.hosts.iter().any(|host| !host.maintenance && needs.are_met_by(host))
}

/// One wrong digit can remove most of a cluster. A cloud gets its machines back by the next edit.
pub(super) fn halved_gpus(old: &Plan, new: &Plan) -> Option<Lost> {
    let gpu_hosts = |plan: &Plan| plan.hosts.iter().filter(|host| plan.gpus(host) > 0).count();
    let (before, after) = (gpu_hosts(old), gpu_hosts(new));

    // Any cluster can retire a single host.
    let is_halved = after * 2 <= before && before - after > 1;
    if !is_halved || old.cluster.has(Capability::Cloud) {
        return None;
    }
    Some(Lost {
        topic: Topic::Capacity,
        subject: "the number of GPU hosts".into(),
        event: Event::Falls { from: before.to_string(), to: after.to_string() },
        items: Vec::new(),
        old: PLAN.into(),
        new: Some(PLAN.into()),
    })
}
