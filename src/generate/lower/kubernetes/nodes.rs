//! Generates `nodes/`, with Node patches that set labels and a script that sets taints.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Node, NodeSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::super::kinds::{StringMap, string_map};
use super::super::object::Document;
use super::super::{Artifacts, Content};
use super::{Input, node_selection};
use crate::language::design::{
    Component, Design, Distribution, HostId, NetworkId, Pool, PoolId, PoolRole,
};
use crate::plan::nodes::{NodeTaint, pool_label, selector};
use crate::support::base::compact::IntoSet as _;
use crate::support::base::escape::shell_word;

const APPLY: &str = include_str!("apply.sh");

/// The line of `apply.sh` after which the Node objects are in a variable.
const READ_OBJECTS: &str = "nodes=$(kubectl kustomize .)\n";

const SET_TAINTS: &str = "[ $# != 0 ] || ./taints.sh\n";

pub(crate) const TAINTS: &str = "kubernetes/nodes/taints.sh";

const ENTER_DIRECTORY: &str = "cd \"$here\"\n";

const FIX_CONTEXT: &str =
    "# shellcheck source=/dev/null\n. \"$here/../../install/context.sh\"\nfix_context\n";

/// The header of `taints.sh`.
const SCRIPT: &str = "#!/bin/sh\n# Taints nodes that have already joined. New nodes use \
    registerWithTaints in hosts/<pool>/kubelet.yaml.\n# A patch would overwrite spec.taints, an \
    atomic list that cordon and the node lifecycle controller also update.\nset -eu\ntaint() { \
    kubectl taint nodes -l \"$1\" \"$2\" --overwrite; }\n";

/// Generates `nodes/`. Must run after the other directories are generated.
pub fn lower(input: &Input, artifacts: &mut Artifacts) {
    let is_sites = input.supplier(Component::Kubernetes).is_owner();
    // This comes first, because it can select the nodes by a label that nothing else uses.
    if is_sites && let Some(script) = script_for_site(input) {
        artifacts.text(TAINTS, script);
    }

    let unused = unused_labels(input, artifacts);
    let mut is_empty = true;
    for (_, pool) in named_pools(input.design()) {
        let nodes: Vec<_> =
            pool.hosts.iter().filter_map(|host| node(input, pool, *host, &unused)).collect();
        is_empty &= nodes.is_empty() && is_sites;
        artifacts.objects(format!("kubernetes/nodes/{}.yaml", pool.name), nodes);
    }
    if !is_empty {
        let apply = apply_script(input, artifacts);
        artifacts.text("kubernetes/nodes/apply.sh", apply);
    }
    if !is_empty && !is_sites {
        artifacts.text(TAINTS, script(input));
    }
}

fn apply_script(input: &Input, artifacts: &mut Artifacts) -> String {
    let selection = node_selection::lower(input.compilation, artifacts);
    let mut script = APPLY.replacen(READ_OBJECTS, &format!("{READ_OBJECTS}{selection}"), 1);

    // A taint can evict the pods of others, so the owner of the nodes runs that script.
    if input.supplier(Component::Kubernetes).is_owner() {
        script = script.replacen(SET_TAINTS, "", 1);
    }
    if input.design().cluster.is_layer {
        return script;
    }
    script.replacen(ENTER_DIRECTORY, &format!("{FIX_CONTEXT}{ENTER_DIRECTORY}"), 1)
}

/// The aic labels that nothing in the bundle uses. They are not added to existing nodes.
fn unused_labels<'a>(input: &Input<'a>, artifacts: &Artifacts) -> BTreeSet<&'a String> {
    if input.supplier(Component::Kubernetes).is_bundle() {
        return BTreeSet::new();
    }
    let c = input.compilation;
    let values = c.addons.releases.iter().map(|release| release.values.to_string());
    let all: String = artifacts.files.values().map(text).chain(values).collect();
    let mut keys: BTreeSet<&String> =
        c.nodes.labels.iter().flat_map(|labels| labels.keys()).into_set();
    keys.retain(|key| key.contains(&c.design.cluster.label_domain) && !all.contains(*key));
    keys
}

fn text(content: &Content) -> String {
    match content {
        Content::Documents(all) => all.iter().map(|document| document.value.to_string()).collect(),
        Content::Text(text) => text.clone(),
        Content::Stream(_) => String::new(),
    }
}

/// The pools whose host names come from the design. Cloud providers choose the node names and set
/// labels and taints through node groups.
fn named_pools(design: &Design) -> impl Iterator<Item = (PoolId, &Pool)> {
    design.pools.with_ids().filter(|(_, pool)| pool.nodes.is_none() && !pool.is_only_described)
}

/// The script that taints the hosts of all pools.
fn script(input: &Input) -> String {
    let pools = named_pools(input.design()).map(|(id, _)| commands(input, id));
    std::iter::once(SCRIPT.to_owned()).chain(pools).collect()
}

const SCRIPT_FOR_SITE: &str = "#!/bin/sh\n# Sets the taints that the design states, on the cluster \
    of kubectl's current context.\n# A pod without a toleration can no \
    longer start on these nodes.\nset -eu\n";

/// The other pools only describe the taints of their nodes.
pub(in crate::generate::lower) fn pools_with_stated_taints(
    design: &Design,
) -> impl Iterator<Item = (PoolId, &Pool)> {
    let pools = design.pools.with_ids();
    pools.filter(|(_, pool)| pool.role == PoolRole::Declared && !pool.hosts.is_empty())
}

/// `None` if the design states no taint.
fn script_for_site(input: &Input) -> Option<String> {
    let mut commands = String::new();
    for (id, pool) in pools_with_stated_taints(input.design()) {
        let nodes = nodes_of_site(input.design(), pool);
        for taint in input.taints(id) {
            let taint = taint.text();
            commands +=
                &format!("kubectl taint nodes {nodes} {} --overwrite\n", shell_word(&taint));
        }
    }
    (!commands.is_empty()).then(|| format!("{SCRIPT_FOR_SITE}{commands}"))
}

/// The arguments with which kubectl finds the nodes of a pool.
fn nodes_of_site(design: &Design, pool: &Pool) -> String {
    // No script labels the nodes of a pool that nothing uses.
    if pool.is_only_described && pool.selector.is_empty() && pool.nodes.is_none() {
        let names = pool.hosts.iter().map(|host| shell_word(&design.hosts[*host].name));
        return Vec::from_iter(names).join(" ");
    }

    let labels = selector(design, pool).into_iter().map(|(key, value)| format!("{key}={value}"));
    format!("-l {}", shell_word(&Vec::from_iter(labels).join(",")))
}

/// The script lines for one pool.
fn commands(input: &Input, id: PoolId) -> String {
    let mut out = taint_comment(input, id);
    out.extend(input.taints(id).iter().map(|taint| command(input.design(), id, taint)));
    out
}

/// The Node patch for a host, or `None` if there are no labels to set.
fn node(input: &Input, pool: &Pool, host: HostId, unused: &BTreeSet<&String>) -> Option<Document> {
    let (spec, mut labels) =
        (&input.design().hosts[host], input.compilation.nodes.labels[host].clone());
    let is_declared = |key: &String| pool.labels.contains_key(key) || spec.labels.contains_key(key);
    let exists = |key: &String| {
        input.supplier(Component::Kubernetes).is_owner()
            && (pool.selector.contains_key(key)
                || spec.lasting_labels().any(|(present, _)| present == key)
                || key.starts_with("topology.kubernetes.io/"))
    };
    labels.retain(|key, _| is_declared(key) || !unused.contains(key) && !exists(key));
    let (name, labels) =
        (Some(spec.name.clone()), Some(labels).filter(|labels| !labels.is_empty()));
    let cordon = NodeSpec { unschedulable: Some(true), ..Default::default() };
    let cordon = (!input.design().is_in_service(host)).then_some(cordon);
    if labels.is_none() && cordon.is_none() {
        return None;
    }
    let metadata =
        ObjectMeta { name, labels, annotations: annotations(input, host), ..Default::default() };
    let node = Node { metadata, spec: cordon, ..Default::default() };
    Some(Document::new(&node, "v1", "Node", spec.at.source.to_string(), spec.at.head))
}

fn annotations(input: &Input, host: HostId) -> Option<StringMap> {
    let address = monitor_address(input, host)?;
    Some(string_map([("network.rook.io/mon-ip", address)]))
}

/// The script comments that precede a pool's taints.
fn taint_comment(input: &Input, id: PoolId) -> String {
    let pool = &input.design().pools[id];
    let mut out = String::new();
    if input.taints(id).is_empty() {
        out += &format!(
            "# Pool {} has no taint, so it runs the operators and pods that do not select a \
            pool.\n",
            pool.name
        );
    }
    if pool.role == PoolRole::ControlPlane {
        out += &control_plane_comment(input.design().cluster.distribution);
    }
    out
}

/// A comment that explains why control plane nodes have only one taint.
fn control_plane_comment(distribution: Distribution) -> String {
    let subject = if distribution == Distribution::Kubeadm {
        "Use only the default kubeadm taint"
    } else {
        "Use only the standard control plane taint"
    };
    format!(
        "# {subject}, because CoreDNS, the CNI operator and kube-vip tolerate exactly this key.\n"
    )
}

/// The line that taints the hosts of a pool.
fn command(design: &Design, id: PoolId, taint: &NodeTaint) -> String {
    let pool = &design.pools[id];
    let hosts = format!("{}={}", pool_label(design, pool), pool.name);
    format!("taint {} {}\n", shell_word(&hosts), shell_word(&taint.text()))
}

/// With host networking, Rook reads a Ceph monitor's address from the Node object instead of
/// addressRanges (rook#14829).
fn monitor_address(input: &Input, host: HostId) -> Option<String> {
    let network = monitor_network(input.design(), host)?;
    input.compilation.topology.address_on(host, network).map(|a| a.address.to_string())
}

/// The network of the Ceph monitors on a host, if it differs from the node network.
fn monitor_network(design: &Design, host: HostId) -> Option<NetworkId> {
    let mut clusters = design.storages.iter().filter(|storage| storage.ceph().is_some());
    let network = clusters.find(|storage| storage.hosts().contains(&host))?.network();
    network.filter(|network| Some(*network) != design.node_network())
}
