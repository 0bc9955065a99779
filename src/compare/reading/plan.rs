//! The subset of `plan.json` that comparisons need. The file is available both for bundles on disk
//! and for compiled designs.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::flat_map::FlatMap;
pub(crate) use crate::generate::lower::plan::format::{
    Cluster, Disks, Fabric, Gateway, Material, Pods, Pool, Queue, Rack, Route, SinglePoints,
    Storage, Volume, Workload,
};
use crate::k8s::manifests::pods::quantity;
use crate::language::design::Capability;
use crate::language::design::{Distribution, Existing, Extra, HostRole, Profile, Word as _};
use crate::support::base::compact::IntoSet as _;

/// The contents of `plan.json`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
#[allow(missing_docs, reason = "the fields are documented in docs/reference/formats.md")]
pub struct Plan {
    #[serde(default)]
    rail_networks: Vec<RailNetwork>,
    pub(crate) format: u32,
    /// The minor version that wrote the plan. Empty in plans before 0.12.0.
    pub(super) aic: String,
    /// Empty in plans before 0.6.0.
    pub(crate) machines: Vec<crate::generate::lower::plan::machines::Machine>,
    pub(crate) dra_devices: Vec<DraDevices>,
    pub(crate) charts: Vec<crate::generate::lower::plan::charts::Chart>,
    pub(crate) admission_plugins: String,
    /// Whether the bundle is a layer.
    #[serde(rename = "layer")]
    pub(crate) is_layer: bool,
    /// Empty in plans before 0.8.0.
    pub(crate) existing: Vec<String>,
    /// `None` in plans before 0.13.0 that list no extras, and so have all of them.
    pub(super) extras: Option<Vec<String>>,
    /// Whether the bundle does not say how its fabrics are linked to the site.
    #[serde(skip)]
    pub(crate) lacks_uplinks: bool,
    /// `None` in plans before 0.14.0.
    pub(crate) versions: Option<BTreeMap<String, String>>,
    pub cluster: Cluster,
    pub hosts: Vec<Host>,
    pub pools: Vec<Pool>,
    pub fabrics: Vec<Fabric>,
    pub queues: Vec<Queue>,
    pub workloads: Vec<Workload>,
    pub storage: Vec<Storage>,
    pub volumes: Vec<Volume>,
    pub bill_of_materials: Vec<Material>,
    pub racks: Vec<Rack>,
    pub gateways: Vec<Gateway>,
    /// `None` in plans of releases that did not calculate them.
    pub single_points_of_failure: Option<Vec<SinglePoints>>,
}

/// A plan item that has a name.
pub trait Named {
    fn name(&self) -> &str;
}

macro_rules! named {
    ($($kind:ident)*) => { $(
        impl Named for $kind {
            fn name(&self) -> &str {
                &self.name
            }
        }
    )* };
}

named! { Pool Fabric Queue Storage }

/// Unlike the other records, it is not that of the writer, whose maps would take too much memory.
#[derive(Debug, Deserialize)]
pub struct Host {
    pub name: String,
    pub pool: String,
    pub rack: Option<String>,
    /// `None` in plans before 0.6.0, like `machine`.
    pub(crate) path: Option<String>,
    pub(crate) machine: Option<usize>,
    pub(crate) system: Option<String>,
    pub(crate) bottom_u: Option<i64>,
    #[serde(default)]
    pub(crate) roles: Vec<HostRole>,
    /// `None` in plans before 0.4.0.
    pub(crate) address: Option<String>,
    #[serde(default)]
    pub(crate) maintenance: bool,
    #[serde(default)]
    pub(crate) unnamed: bool,
    #[serde(default)]
    pub(crate) labels: FlatMap,
    #[serde(default)]
    pub(crate) gpu_labels: FlatMap,
    #[serde(default)]
    pub(crate) taints: Vec<FlatMap>,
    #[serde(default)]
    pub(crate) allocatable: FlatMap,
    /// Empty in plans before 0.8.0.
    #[serde(default)]
    pub(crate) addons: FlatMap,
}

impl Queue {
    /// The oldest plans name none, and their queue has the namespace of its own name.
    pub(crate) fn namespaces(&self) -> impl Iterator<Item = &str> {
        let first = self.namespace.as_ref().unwrap_or(&self.name);
        std::iter::once(first).chain(&self.other_namespaces).map(String::as_str)
    }
}

impl Cluster {
    pub(crate) fn profile(&self) -> &'static Profile {
        Distribution::parse(&self.distribution).unwrap_or_default().profile()
    }

    /// The StorageClass that the distribution brings.
    pub(crate) fn local_class(&self) -> Option<&'static str> {
        Distribution::parse(&self.distribution)?.local_class()
    }

    pub(crate) fn has(&self, capability: Capability) -> bool {
        Distribution::parse(&self.distribution).unwrap_or_default().has(capability)
    }
}

impl Workload {
    /// The name of its controller in a report, such as `Deployment shop/api`.
    pub(crate) fn title(&self) -> String {
        format!("{} {}/{}", self.object, self.namespace.as_deref().unwrap_or_default(), self.name)
    }

    /// Whether its pods run once, to completion.
    pub(crate) fn is_job(&self) -> bool {
        self.object.contains("Job") && self.object != "CronJob"
    }

    /// The hosts on which its pods can run.
    pub(crate) fn candidates(&self) -> BTreeSet<&str> {
        self.pods.iter().flat_map(|pods| &pods.candidates).map(String::as_str).into_set()
    }
}

impl Pods {
    /// Returns the pods' total request for a resource, in thousandths.
    pub(crate) fn used(&self, resource: &str) -> i128 {
        let per_pod = self.requests.get(resource).and_then(|amount| quantity(amount));
        self.count as i128 * per_pod.unwrap_or(0)
    }
}

impl Material {
    /// Returns the model, without the length suffix for cables.
    fn plain_model(&self) -> &str {
        match self.model.rsplit_once(' ') {
            Some((model, last)) if self.class == "cable" && is_length(last) => model,
            _ => &self.model,
        }
    }
}

fn is_length(word: &str) -> bool {
    word.strip_suffix('m').is_some_and(|number| number.parse::<f64>().is_ok())
}

#[derive(Debug, Deserialize)]
struct RailNetwork {
    path: String,
    #[serde(default)]
    cidr: String,
    pools: Vec<String>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct DraDevices {
    pub pool: String,
    pub devices: Vec<DraDevice>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct DraDevice {
    pub driver: String,
}

impl Plan {
    pub(crate) fn allows(&self, extra: Extra) -> bool {
        self.extras.as_ref().is_none_or(|all| all.iter().any(|name| name == extra.as_str()))
    }

    /// Whether the site takes over what the bundle of `before` has installed.
    pub(crate) fn becomes_layer(&self, before: &Plan) -> bool {
        self.is_layer && !before.is_layer && !before.cluster.name.is_empty()
    }

    pub(crate) fn has_existing(&self, component: Existing) -> bool {
        self.existing.iter().any(|name| name == component.as_str())
    }

    pub(crate) fn ceph(&self) -> Option<&Storage> {
        self.storage.iter().find(|storage| storage.kind == "ceph")
    }

    /// The pools whose pods attach to a network.
    pub(crate) fn pools_on_rail(&self, path: &str) -> std::collections::BTreeSet<&str> {
        if let Some(network) = self.rail_networks.iter().find(|network| network.path == path) {
            return network.pools.iter().map(String::as_str).collect();
        }
        self.pools_with_rails()
    }

    pub(crate) fn rail_ranges(&self) -> impl Iterator<Item = ipnet::IpNet> {
        self.rail_networks.iter().filter_map(|network| network.cidr.parse().ok())
    }

    /// The indices of the hosts that have a role.
    pub(crate) fn hosts_with(&self, role: HostRole) -> impl Iterator<Item = usize> {
        (0..self.hosts.len()).filter(move |index| self.has_role(&self.hosts[*index], role))
    }

    pub(crate) fn has_role(&self, host: &Host, role: HostRole) -> bool {
        host.roles.contains(&role) || self.implies_role(host, role)
    }

    pub(crate) fn is_server(&self, host: &Host) -> bool {
        self.has_role(host, HostRole::ControlPlane)
    }

    /// Returns a host's GPU count.
    pub fn gpus(&self, host: &Host) -> usize {
        if let Some(machine) = host.machine.and_then(|index| self.machines.get(index)) {
            return machine.parts.gpu_count();
        }

        self.average_gpus_in(&host.pool)
    }

    /// Sums the GPUs of the hosts at `indices`.
    pub fn gpus_of(&self, indices: &BTreeSet<usize>) -> usize {
        indices.iter().map(|index| self.gpus(&self.hosts[*index])).sum()
    }

    /// Returns whether a workload or queue uses the namespace. Other namespaces belong to operators
    /// and contain no data.
    pub fn is_used(&self, namespace: &str) -> bool {
        let mut of_workloads = self.workloads.iter().flat_map(|workload| &workload.namespace);
        of_workloads.any(|used| used == namespace) || self.has_queue_in(namespace)
    }

    pub(crate) fn has_queue_in(&self, namespace: &str) -> bool {
        self.queues.iter().flat_map(Queue::namespaces).any(|name| name == namespace)
    }

    /// The users of a queue, and a user manifest, can have PVCs that the plan does not list.
    pub(crate) fn may_have_data(&self, namespace: &str) -> bool {
        let is_in = |declared: &Option<String>| declared.as_deref() == Some(namespace);
        if self.has_queue_in(namespace) {
            return true;
        }

        let workloads =
            Vec::from_iter(self.workloads.iter().filter(|workload| is_in(&workload.namespace)));
        if workloads.iter().any(|workload| workload.kind == "manifest") {
            return true;
        }

        let mut paths = self.volumes.iter().flat_map(|volume| &volume.paths);
        paths.any(|path| workloads.iter().any(|workload| workload.name == path.workload))
    }

    /// Returns the total request of a queue's workloads for a resource, in thousandths.
    pub fn used(&self, queue: &str, resource: &str) -> i128 {
        let workloads = self.workloads.iter();
        let queued = workloads.filter(|workload| workload.queue.as_deref() == Some(queue));
        queued.flat_map(|workload| &workload.pods).map(|pods| pods.used(resource)).sum()
    }

    /// Whether only one host has the data of each volume of a storage.
    pub(crate) fn is_local_storage(&self, name: &str) -> bool {
        let mut named = self.storage.iter().filter(|storage| storage.name == name);
        named.any(|storage| matches!(&*storage.kind, "local_path" | "openebs"))
    }

    /// Returns the hosts that a workload is placed on.
    pub fn placed<'a>(&'a self, workload: &'a Workload) -> BTreeSet<&'a str> {
        workload.pods.iter().flat_map(|pods| &pods.placed).map(String::as_str).into_set()
    }

    /// Returns the bill of materials by class and model. Cables of different lengths are combined.
    pub fn materials(&self) -> BTreeMap<(&str, &str), i64> {
        let mut out = BTreeMap::new();
        for material in &self.bill_of_materials {
            *out.entry((material.class.as_str(), material.plain_model())).or_default() +=
                material.count;
        }
        out
    }
}

impl Fabric {
    pub(crate) fn is_ethernet(&self) -> bool {
        matches!(&*self.kind, "ethernet" | "roce")
    }
}
