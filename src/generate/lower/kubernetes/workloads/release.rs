//! Lets Kueue delete the pods of a dead host, so that their job restarts without a fence.
//!
//! Kueue knows only that the node is unreachable. A host that is merely cut off can go on writing,
//! unless its pod has no writable volume, or hangs without the other ranks. So no single failure
//! may cut off all ranks together, and leave them their volumes.

use serde_json::{Value, json};

use crate::generate::Compilation;
use crate::generate::lower::object::Document;
use crate::k8s::manifests::templates;
use crate::k8s::manifests::tolerations::Taint;
use crate::language::design::drivers::Transport;
use crate::language::design::{Addition, Design, HostId, Storage, Volume, Workload};
use crate::plan::addons::operators::kueue;
use crate::plan::nodes::PodShape;
use crate::plan::simulate::failures::recovery::{Obstacle, RELEASE, UNREACHABLE};
use crate::support::base::compact::set_of;
use crate::support::base::escape::pointer_segment;

pub(crate) const WORKLOADS: &str = "kubernetes/workloads/";

/// The volume sources that no other pod can see.
const PRIVATE: [&str; 7] =
    ["configMap", "downwardAPI", "emptyDir", "ephemeral", "image", "projected", "secret"];

/// Annotates the pod templates of a job, after its `pod` blocks have been merged.
pub(super) fn mark(c: &Compilation, job: &Workload, document: &mut Document) {
    if !is_wanted(&c.design, job) || obstacle(c, job, &document.value).is_some() {
        return;
    }

    for pointer in templates::pointers(&document.value) {
        if let Some(template) = document.value.pointer_mut(&pointer) {
            annotate(template);
            shorten_tolerations(&mut template["spec"]);
        }
        document.reasons.push((
            annotation_pointer(&pointer),
            "Kueue deletes this pod if its node stays unreachable, so that the job can restart."
                .into(),
        ));
    }
}

pub(crate) fn is_wanted(design: &Design, job: &Workload) -> bool {
    job.queue.is_some()
        && !job.is_served()
        && job.restarts > 0
        && design.adds(Addition::ReleasedPods)
        && kueue::releases_pods(design)
}

fn annotate(template: &mut Value) {
    let Some(fields) = template.as_object_mut() else { return };
    if !fields.contains_key("metadata") {
        fields.shift_insert(0, "metadata".into(), Value::Null);
    }
    template["metadata"]["annotations"][RELEASE] = "true".into();
}

/// Kubernetes sets the taint at least 40 seconds into an outage, and removes it at most 25 seconds
/// after its end. So a node can be unreachable for two minutes.
const TOLERATION_SECONDS: u32 = 110;

/// Replaces the default of five minutes, unless the design states a toleration.
fn shorten_tolerations(spec: &mut Value) {
    for key in [UNREACHABLE, "node.kubernetes.io/not-ready"] {
        if Taint::without_value(key, "NoExecute").toleration_in(&*spec).is_some() {
            continue;
        }

        let toleration = json!({
            "key": key, "operator": "Exists", "effect": "NoExecute",
            "tolerationSeconds": TOLERATION_SECONDS,
        });
        match spec["tolerations"].as_array_mut() {
            Some(all) => all.push(toleration),
            None => spec["tolerations"] = json!([toleration]),
        }
    }
}

pub(crate) fn annotation_pointer(template: &str) -> String {
    format!("{template}/metadata/annotations/{}", pointer_segment(RELEASE))
}

/// Why Kueue must not delete the pods of `object`.
pub(crate) fn obstacle(c: &Compilation, job: &Workload, object: &Value) -> Option<Obstacle> {
    let design = &c.design;
    let mut written = Vec::new();
    for pointer in templates::pointers(object) {
        let Some(spec) = object.pointer(&format!("{pointer}/spec")) else { continue };
        for volume in spec["volumes"].as_array().into_iter().flatten() {
            if may_be_exclusive(design, volume) {
                return Some(Obstacle::ExclusiveVolume);
            }
            if is_writable(spec, volume) {
                written.push(declared(design, volume).map(|it| &design.storages[it.storage]));
            }
        }
    }
    if written.is_empty() {
        return None;
    }
    if job.nodes == 1 {
        return Some(Obstacle::OneHost);
    }

    let id = design.workloads.position(|other| other.name == job.name)?;
    let Some(ranks) = c.nodes.pods[id].iter().max_by_key(|shape| shape.gang) else {
        return Some(Obstacle::OneHost);
    };
    let hosts = unlike_candidates(c, ranks);
    let per_host = hosts.iter().map(|host| pods_per_host(c, ranks, *host)).max().unwrap_or(1);
    let fewest_hosts = (job.nodes as usize).div_ceil(per_host.max(1));
    if fewest_hosts == 1 {
        return Some(Obstacle::OneHost);
    }

    let can_be_stranded = |host: &HostId| {
        let fails_with_node =
            |storage: &Option<&Storage>| storage.is_some_and(|it| is_on_node_network(c, *host, it));
        !written.iter().all(fails_with_node)
            && most_cut_off(c, *host).is_none_or(|most| most >= fewest_hosts)
    };
    hosts.iter().any(can_be_stranded).then_some(Obstacle::OneSwitch)
}

/// One host of each kind on which the pods can run.
fn unlike_candidates(c: &Compilation, shape: &PodShape) -> Vec<HostId> {
    let pools = set_of(shape.candidates.iter().filter_map(|host| c.nodes.pool_of_host[*host]));
    pools.into_iter().flat_map(|pool| c.design.pools[pool].unlike_hosts()).copied().collect()
}

fn pods_per_host(c: &Compilation, shape: &PodShape, host: HostId) -> usize {
    let Some(free) = c.nodes.allocatable(host) else { return usize::MAX };
    let mut most = i128::MAX;
    for (name, need) in shape.needs() {
        let have = free.get(&name).copied().unwrap_or(0);
        let (have, need) =
            if name == "cpu" { (have * 1000, shape.millicores()) } else { (have, need) };
        most = most.min(have.checked_div(need).unwrap_or(most));
    }
    usize::try_from(most).unwrap_or(usize::MAX)
}

/// Whether a host reaches a storage through the ports that lead to the control plane.
fn is_on_node_network(c: &Compilation, host: HostId, storage: &Storage) -> bool {
    let graph = c.topology.intact(&c.design);
    let server = graph.server(storage);
    let Ok(approach) = graph.approach(host, &server) else { return false };

    match (approach.via, graph.node_attachment(host)) {
        (Some(via), Some(node)) => {
            let ports = |via| graph.carriers(host, via).map(|port| port.at);
            via.fabric == node.fabric && ports(via).eq(ports(node))
        }
        (None, None) => server.network.is_none() && approach.transport != Transport::Rdma,
        _ => false,
    }
}

/// The most hosts that one switch disconnects from a host's node network. `None` if the design
/// does not describe the whole path to the control plane.
fn most_cut_off(c: &Compilation, host: HostId) -> Option<usize> {
    let graph = c.topology.intact(&c.design);
    let fabric = graph.node_attachment(host)?.fabric;
    let server = *c.design.control_plane.as_ref()?.hosts.first()?;
    if graph.node_attachment(server)?.fabric != fabric {
        return None;
    }

    let losses = &c.topology.analysis(&c.design, fabric).losses;
    let most = losses.iter().map(|loss| loss.hosts_cut as usize).max().unwrap_or(0);
    (!c.topology.fabrics[fabric].switches.is_empty()).then_some(most)
}

fn declared<'a>(design: &'a Design, volume: &Value) -> Option<&'a Volume> {
    let claim = volume["persistentVolumeClaim"]["claimName"].as_str()?;
    design.volumes.iter().find(|volume| volume.name == claim)
}

/// The access mode of a claim outside the design is unknown.
fn may_be_exclusive(design: &Design, volume: &Value) -> bool {
    let is_exclusive =
        |it: &Volume| !it.per_host && design.storages[it.storage].is_exclusive(it.access);
    volume.get("persistentVolumeClaim").is_some()
        && declared(design, volume).is_none_or(is_exclusive)
}

/// Whether the pods of `object` can write to a volume that other pods see.
pub(crate) fn writes(object: &Value) -> bool {
    let specs = templates::pointers(object).into_iter();
    let mut specs = specs.filter_map(|pointer| object.pointer(&format!("{pointer}/spec")));
    specs.any(|spec| {
        spec["volumes"].as_array().into_iter().flatten().any(|it| is_writable(spec, it))
    })
}

fn is_writable(spec: &Value, volume: &Value) -> bool {
    if PRIVATE.iter().any(|source| volume.get(source).is_some()) {
        return false;
    }

    let lists = ["initContainers", "containers"].map(|list| spec[list].as_array());
    let containers = lists.into_iter().flatten().flatten();
    let mut mounts = containers.filter_map(|it| it["volumeMounts"].as_array()).flatten();
    mounts.any(|mount| mount["name"] == volume["name"] && mount["readOnly"] != true)
}
