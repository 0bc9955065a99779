//! The labels by which the final objects of a scheduler group nodes into topology domains.

use std::collections::BTreeMap;

use serde_json::Value;

use super::Applied;
use crate::k8s::manifests::tree::Tree;
use crate::language::design::{Design, Level, Word as _};
use crate::plan::nodes::{levels, selector};
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::IntoMap as _;
use crate::support::base::folder::Folder;

pub(super) struct Grouping<'a> {
    pub object: &'a Applied<'a>,
    /// The nodes that the object groups.
    pub selector: BTreeMap<String, String>,
    /// The labels of the levels.
    pub keys: Vec<&'a str>,
    /// Whether jobs wait until nodes have the labels.
    pub is_required: bool,
}

pub(super) fn groupings<'a>(design: &Design, applied: &'a [Applied<'a>]) -> Vec<Grouping<'a>> {
    let of_kind = |kind: &'static str| {
        applied.iter().filter(move |object| {
            BundlePath(object.file).is_in(Folder::Scheduling) && object.value["kind"] == kind
        })
    };

    // KAI and Volcano read the levels only for a job that asks for one.
    let mut queued = design.workloads.iter().filter(|workload| workload.queue.is_some());
    let is_required = queued.any(|workload| workload.place.within.is_some());

    let mut all = Vec::new();
    for object in of_kind("Topology") {
        let name = object.value["metadata"].string_of("name");
        let levels = object.value["spec"]["levels"].items();
        let keys = Vec::from_iter(levels.map(|level| level.string_of("nodeLabel")));

        // Kueue ignores each node of a flavor that lacks a label of the flavor's Topology.
        let flavors = of_kind("ResourceFlavor").map(|flavor| &flavor.value["spec"]);
        for flavor in flavors.filter(|flavor| flavor["topologyName"] == name) {
            let selector = strings(&flavor["nodeLabels"]);
            all.push(Grouping { object, selector, keys: keys.clone(), is_required: true });
        }

        if object.value.string_of("apiVersion").starts_with("kai.scheduler/")
            && let Some(pool) = design.pools.iter().find(|pool| pool.name == name)
        {
            all.push(Grouping { object, selector: selector(design, pool), keys, is_required });
        }
    }

    let level_keys = Vec::from_iter(Level::ALL.iter().map(|level| levels::key(design, *level)));
    for object in of_kind("HyperNode") {
        for labels in object.value.find("spec.members.*.selector.labelMatch.matchLabels") {
            let keys = labels.fields().map(|(key, _)| key);
            let keys = keys.filter(|key| level_keys.iter().any(|known| known == key)).collect();
            all.push(Grouping { object, selector: strings(labels), keys, is_required });
        }
    }
    all
}

fn strings(labels: &Value) -> BTreeMap<String, String> {
    labels.fields().map(|(key, value)| (key.to_owned(), value.scalar().into_owned())).into_map()
}
