//! Reads the taints of each pool. `taints.sh` always sets the declared ones, so a patch of a node's
//! files can only add to them. A cloud's node group has no such script.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::object::Document;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::Pool;
use crate::plan::nodes::pool_label;
use crate::support::base::Table;

/// The fields of Nodes, kubelets, k3s, RKE2 and eksctl that list taints.
const FIELDS: [&str; 3] = ["taints", "registerWithTaints", "node-taint"];

pub(super) fn of_pools(c: &Compilation, artifacts: &Artifacts) -> Table<Pool, Vec<(String, bool)>> {
    let mut all = c.design.pools.map(|_| Vec::new());
    for (id, pool) in c.design.pools.with_ids() {
        all[id].extend(c.nodes.taints[id].iter().map(|taint| (taint.text(), true)));
        if !c.design.patches.is_empty() {
            apply_patches(c, artifacts, pool, &mut all[id]);
        }
    }
    all
}

fn apply_patches(
    c: &Compilation,
    artifacts: &Artifacts,
    pool: &Pool,
    taints: &mut Vec<(String, bool)>,
) {
    let label = pool_label(&c.design, pool);
    for (_, cluster) in artifacts.documents_under("cluster/eksctl.yaml") {
        let lists = ["managedNodeGroups", "nodeGroups"].map(|list| &cluster.value[list]);
        let mut groups = lists.iter().flat_map(|list| list.items());
        if let Some(group) = groups.find(|group| group["labels"][&label] == *pool.name) {
            *taints = Vec::from_iter(listed_in(group).into_iter().map(|taint| (taint, true)));
        }
    }

    let mut hosts_with = BTreeMap::<String, usize>::new();
    for (_, node) in artifacts.documents_under(&format!("kubernetes/nodes/{}.yaml", pool.name)) {
        for taint in listed_in(&node.value) {
            *hosts_with.entry(taint).or_default() += 1;
        }
    }
    for (_, file) in artifacts.documents_under(&format!("hosts/{}/", pool.name)) {
        if is_patched(c, file) {
            hosts_with.extend(listed_in(&file.value).into_iter().map(|it| (it, pool.hosts.len())));
        }
    }

    for (taint, hosts) in hosts_with {
        if taints.iter().all(|(known, _)| *known != taint) {
            taints.push((taint, hosts >= pool.hosts.len()));
        }
    }
}

fn is_patched(c: &Compilation, document: &Document) -> bool {
    let mut places = document.fields.iter().map(|(_, span)| span);
    places.any(|at| c.design.patches.iter().any(|patch| patch.at.whole.touches(at.file, at.start)))
}

fn listed_in(value: &Value) -> Vec<String> {
    let mut taints = Vec::new();
    for (field, inner) in value.fields() {
        match FIELDS.contains(&field) {
            true => taints.extend(inner.items().map(text)),
            false => taints.extend(listed_in(inner)),
        }
    }
    taints
}

fn text(taint: &Value) -> String {
    if let Some(text) = taint.as_str() {
        return text.replace("=:", ":");
    }

    let [key, value, effect] = ["key", "value", "effect"].map(|field| taint.string_of(field));
    if value.is_empty() { format!("{key}:{effect}") } else { format!("{key}={value}:{effect}") }
}
