//! The topology labels that a scheduler reads, and that the bundle leaves to a cluster's owner.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::super::Artifacts;
use super::nodes::{Labels, add_labels, node_need};
use super::{Applied, Due, Need};
use crate::generate::Compilation;
use crate::k8s::manifests::tree::Tree;
use crate::language::design::{Component, Design, Level, Pool, PoolId};
use crate::plan::nodes::selector;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::folder::Folder;

/// One need per pool. A scheduler places no job on a node that lacks the label of a level.
pub(super) fn of_schedulers(
    c: &Compilation,
    artifacts: &Artifacts,
    applied: &[Applied],
) -> Vec<Need> {
    let design = &c.design;
    if design.cluster.supplier(Component::Kubernetes).is_bundle() {
        return Vec::new();
    }

    let mut readers = BTreeMap::<&str, BTreeSet<String>>::new();
    for object in applied.iter().filter(|object| BundlePath(object.file).is_in(Folder::Scheduling))
    {
        for key in read_labels(object.value) {
            readers.entry(key).or_default().insert(object.key());
        }
    }

    let queued = BTreeSet::from_iter(design.queues.iter().flat_map(|queue| &queue.pools));
    let mut needs = Vec::new();
    for id in queued {
        let mut wanted = Labels::new();
        let mut users = BTreeSet::new();
        for key in unset_levels(c, artifacts, *id) {
            let Some(objects) = readers.get(key) else { continue };
            wanted.insert(key.to_owned(), BTreeSet::new());
            users.extend(objects.iter().cloned());
        }

        if !wanted.is_empty() {
            needs.push(Need { users, ..of_pool(design, &design.pools[*id], wanted) });
        }
    }
    needs
}

/// The node labels in a Topology of Kueue or KAI, or in a HyperNode of Volcano.
fn read_labels(object: &Value) -> Vec<&str> {
    match object.string_of("kind") {
        "Topology" => {
            object["spec"]["levels"].items().map(|level| level.string_of("nodeLabel")).collect()
        }
        "HyperNode" => {
            let selectors = object.find("spec.members.*.selector.labelMatch.matchLabels");
            selectors.into_iter().flat_map(Tree::fields).map(|(key, _)| key).collect()
        }
        _ => Vec::new(),
    }
}

/// The labels of a pool's levels that neither the kubelet nor `apply.sh` sets.
fn unset_levels<'a>(c: &'a Compilation, artifacts: &Artifacts, id: PoolId) -> Vec<&'a str> {
    let file = format!("kubernetes/nodes/{}.yaml", c.design.pools[id].name);
    let nodes = artifacts.documents_under(&file);
    let is_set =
        |key: &str| nodes.iter().any(|(_, node)| node.value["metadata"]["labels"][key].is_string());

    let levels = c.nodes.levels[id].iter().filter(|(level, _)| *level != Level::Host);
    levels.map(|(_, key)| key.as_str()).filter(|key| !is_set(key)).collect()
}

fn of_pool(design: &Design, pool: &Pool, mut wanted: Labels) -> Need {
    let mut hosts = Vec::new();
    if pool.selector.is_empty() && pool.nodes.is_none() {
        hosts.extend(pool.hosts.iter().map(|host| design.hosts[*host].name.as_str()));
    } else {
        add_labels(&mut wanted, &selector(design, pool));
    }

    let need = node_need(&wanted, &hosts, &BTreeMap::new());
    Need {
        // A pool that scales may have no node yet.
        due: if design.scales(pool) { Due::Later } else { Due::Before },
        advice: format!("{}, because the scheduler groups nodes by their topology", need.advice),
        ..need
    }
}
