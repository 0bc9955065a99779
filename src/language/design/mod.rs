//! The cluster as plain typed data, which is the compiler's intermediate representation. `lang` and
//! `elaborate` produce a [`Design`]. The planner, rules and outputs read it and do not depend on
//! the language.
//!
//! Defaults are already applied, so `None` means that the cluster does not have the feature. In
//! product data, `None` means that the data sheet does not give the value.

mod addon;
pub(crate) mod api_endpoint;
mod attachments;
mod caches;
pub(crate) mod catalog;
pub(crate) mod ceph_daemons;
mod cluster;
pub(crate) mod cluster_defaults;
pub(crate) mod controllers;
pub(crate) mod define;
pub(crate) mod devices;
pub(crate) mod disks;
pub(crate) mod distributions;
mod driver_images;
pub(crate) mod drivers;
mod edits;
pub(crate) mod effects;
pub(crate) mod engines;
mod existing_queue;
pub(crate) mod extras;
mod fabric;
mod gateway;
pub(crate) mod gpu_choice;
pub(crate) mod health;
mod host_groups;
mod host_memory;
mod image_fit;
pub(crate) mod install_disk;
mod keep;
pub mod kubernetes_names;
pub(crate) mod launch;
mod lists;
mod lock;
pub(crate) mod locked_flavors;
pub(crate) mod locked_jobs;
pub(crate) mod locked_rails;
pub(crate) mod locked_versions;
mod lookup;
mod model;
pub(crate) mod model_fit;
mod network;
pub(crate) mod network_roles;
mod node_groups;
pub(crate) mod node_labels;
mod order;
mod ownership;
pub(crate) mod parts;
pub(crate) mod pinned_versions;
mod pod_block;
mod pool;
pub(crate) mod print;
mod products;
mod racks;
mod reach;
pub(crate) mod registries;
mod restrictions;
mod routes;
pub(crate) mod schedule;
pub(crate) mod schedulers;
pub(crate) mod server_options;
mod services;
pub(crate) mod shutdown;
mod storage;
mod storage_events;
mod suppliers;
mod switch;
mod system;
mod system_pods;
mod topology;
pub(crate) mod wording;
mod workload;

use std::collections::BTreeMap;
use std::sync::Arc;

use ipnet::IpNet;
use serde::Serialize;
use std::net::IpAddr;

pub use addon::*;
pub use attachments::AttachmentName;
pub use cluster::*;
pub use controllers::Controller;
pub(crate) use distributions::{Capability, Line, Profile};
pub use drivers::StorageKind;
pub(crate) use edits::{Edit, Suggest};
pub(crate) use existing_queue::KUEUE_QUEUE;
pub(crate) use extras::Addition;
pub use fabric::*;
pub use gateway::*;
pub(crate) use host_groups::{HostGroup, group_hosts};
pub use keep::Keep;
pub(crate) use keep::Kept;
pub use lists::*;
pub use lock::*;
pub use model::*;
pub use network::*;
pub(crate) use pod_block::PodBlock;
pub use pool::*;
pub use products::*;
pub use racks::*;
pub use reach::*;
pub use routes::*;
pub(crate) use services::{SiteService, address_in};
pub use storage::*;
pub(crate) use suppliers::{Component, Supplier};
pub use switch::*;
pub use system::*;
pub use topology::*;
pub use workload::*;

pub use crate::language::schema::enums::*;

use crate::support::base::compact::Order as _;
use crate::support::base::{Id, Quantity, Span, Table};

/// The ID of a host.
pub type HostId = Id<Host>;
/// The ID of a pool.
pub type PoolId = Id<Pool>;
/// The ID of a fabric.
pub type FabricId = Id<Fabric>;
/// The ID of a network.
pub type NetworkId = Id<Network>;
/// The ID of a rack.
pub type RackId = Id<Rack>;
/// The ID of a queue.
pub type QueueId = Id<Queue>;
/// The ID of a workload.
pub type WorkloadId = Id<Workload>;
/// The ID of a storage backend.
pub type StorageId = Id<Storage>;
/// The ID of a volume.
pub type VolumeId = Id<Volume>;
/// The ID of a switch that is declared directly in a rack.
pub type RackSwitchId = Id<RackSwitch>;

use crate::language::design::define::Named;

macro_rules! named {
    ($($kind:ident $($word:literal),*;)*) => {
        $(impl Named for $kind {
            const KINDS: &'static [&'static str] = &[$($word),*];
        })*
    };
}

named! {
    Host "host";
    Pool "pool";
    Fabric "fabric";
    Network "network";
    Rack "rack";
    Queue "queue";
    Workload "workload";
    Gateway "gateway";
    Addon "addon";
    Volume "volume";
    Storage "storage", "filesystem", "block", "object";
}

/// The source locations of a declaration and its fields. Used in diagnostics and in bundle comments
/// that reference the declaration.
#[derive(Clone, Debug, Default)]
pub struct Origin {
    /// The kind and name, such as `pool.training` or `rack.train[0]`.
    pub source: Arc<str>,
    /// The span of the header, which is the text before `{`.
    pub head: Span,
    /// The span of the whole declaration.
    pub whole: Span,
    /// The spans of the fields that are set, keyed by path, such as `cpu.reserved_cores` or
    /// `hugepages[0].size`. Append `=` for the span of the value, or `:` for the span of a group's
    /// model.
    pub fields: Arc<BTreeMap<String, Span>>,
    /// The documentation: the `///` lines before the declaration.
    pub docs: Arc<[String]>,
    /// The Kubernetes kind, if the declaration represents an object of a user manifest.
    pub manifest_kind: Option<Arc<str>>,
}

/// Equality ignores spans, which change with every keystroke in an editor.
impl PartialEq for Origin {
    fn eq(&self, other: &Self) -> bool {
        self.source == other.source
            && (Arc::ptr_eq(&self.fields, &other.fields)
                || self.fields.keys().eq(other.fields.keys()))
    }
}

impl Origin {
    /// The path of the declaration without its kind: `train[3].h100[0]`.
    pub fn path(&self) -> &str {
        crate::support::base::text::split_at_byte(&self.source, b'.')
            .map_or(&self.source, |(_, path)| path)
    }

    /// The span for a diagnostic about a field. Falls back to the enclosing group, and then to the
    /// declaration header.
    pub fn field(&self, path: &str) -> Span {
        let mut path = path;
        loop {
            if let Some(span) = self.fields.get(path) {
                return *span;
            }
            match path.rfind('.') {
                Some(dot) => path = &path[..dot],
                None => return self.head,
            }
        }
    }

    /// The span of a field, if it is set.
    pub fn set(&self, path: &str) -> Option<Span> {
        self.fields.get(path).copied()
    }
}

/// All declarations of a design, with one table per kind.
#[derive(Clone, Debug, PartialEq, Default, Serialize)]
#[allow(missing_docs, reason = "the fields are named after declaration kinds")]
pub struct Design {
    /// The workload that holds the generated objects while the manifest rules check them.
    #[serde(skip)]
    pub(crate) holder: Option<Workload>,
    /// The hosts that the plan treats as switched off. Only [`Self::in_service`] has any.
    #[serde(skip)]
    pub(crate) switched_off: Vec<HostId>,
    /// The node network that the design names or implies.
    #[serde(skip)]
    pub(crate) nodes_on: Option<NetworkId>,
    /// A pool without hosts and settings, for the pods that no node can run.
    #[serde(skip)]
    pub(crate) blank_pool: Option<Pool>,
    #[serde(skip)]
    pub(crate) port_roles: devices::roles::PortRoles,
    #[serde(skip)]
    pub(crate) lookup: lookup::Lookup,
    pub cluster: Cluster,
    /// The distinct systems of hosts and racks. Thousands of hosts can share a few systems.
    #[serde(skip)]
    pub systems: Table<System, Arc<System>>,
    pub racks: Table<Rack>,
    pub hosts: Table<Host>,
    pub rack_switches: Table<RackSwitch>,
    pub fabrics: Table<Fabric>,
    pub networks: Table<Network>,
    pub control_plane: Option<ControlPlane>,
    pub pools: Table<Pool>,
    pub storages: Table<Storage>,
    pub volumes: Table<Volume>,
    pub queues: Table<Queue>,
    pub workloads: Table<Workload>,
    pub gateways: Table<Gateway>,
    pub addons: Table<Addon>,
    pub patches: Vec<Patch>,
    /// The declared and library models. Empty if no workload can be a model server.
    #[serde(skip)]
    pub models: Vec<LanguageModel>,
    /// The locked assignments of deployed hardware.
    #[serde(skip)]
    pub lock: Arc<Lock>,
    /// The available cable models, from the standard library and user files.
    #[serde(skip)]
    pub cables: Vec<CableModel>,
    /// The available transceiver models.
    #[serde(skip)]
    pub transceivers: Vec<TransceiverModel>,
    /// Errors in the MAC address table next to the design.
    #[serde(skip)]
    pub table_faults: Vec<TableFault>,
    /// Errors and unmatched entries in inventories and cable lists.
    #[serde(skip)]
    pub lists: Lists,
    /// The rails of each pool. Its contents are private.
    #[doc(hidden)]
    #[serde(skip)]
    pub layouts: devices::layouts::Layouts,
}

/// An error in a row of the MAC address table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableFault {
    /// The span of the row.
    pub at: Span,
    /// The error message.
    pub message: String,
    /// The suggested fix.
    pub help: String,
    /// Whether the row's host was removed from the design. This is a warning, not an error.
    pub left_over: bool,
}

impl TableFault {
    /// The help for rows that contradict each other. It also identifies such a fault.
    pub(crate) const KEEP_ONE: &str =
        "keep one row for each port and no conflict markers; until then, the first row counts";
}

impl Design {
    /// Whether both designs have the same planning inputs. Queues and workloads may differ.
    pub fn is_planned_as(&self, other: &Design) -> bool {
        self.systems == other.systems
            && self.hosts == other.hosts
            && self.racks == other.racks
            && self.fabrics == other.fabrics
            && self.networks == other.networks
            && self.pools == other.pools
            && self.storages == other.storages
            && self.lock == other.lock
            && self.lists == other.lists
            && (&self.cluster, &self.control_plane) == (&other.cluster, &other.control_plane)
            && (&self.rack_switches, &self.cables, &self.transceivers)
                == (&other.rack_switches, &other.cables, &other.transceivers)
    }

    /// Whether any queued workload sets a priority.
    pub(crate) fn uses_priorities(&self) -> bool {
        self.workloads.iter().any(|workload| workload.queue.is_some() && workload.priority != 0)
    }

    /// The pool that a workload runs in.
    pub fn pool_of(&self, workload: &Workload) -> Option<PoolId> {
        workload
            .pool
            .or_else(|| workload.queue.and_then(|q| self.queues.get(q)?.pools.first().copied()))
    }

    /// Whether a DaemonSet keeps images on the pool's nodes. Without workloads, there are none.
    pub(crate) fn caches_images(&self, pool: PoolId) -> bool {
        let runs_here = |workload| self.pool_of(workload) == Some(pool);
        self.pools[pool].cache_images && self.workloads.iter().any(runs_here)
    }

    /// Whether a pod of the queue must select its pool. Kueue chooses the nodes from the pod
    /// template, before a RuntimeClass adds its selector.
    pub(crate) fn needs_pool_selector(&self, queue: &Queue) -> bool {
        self.cluster.scheduler == Scheduler::Kueue && queue.pools.len() > 1
    }

    /// The pool of each host. If a host is in several pools by mistake, the first pool is used.
    pub fn pools_of_hosts(&self) -> Table<Host, Option<PoolId>> {
        let mut pools = self.hosts.map(|_| None);
        for (id, pool) in self.pools.with_ids() {
            pool.hosts.iter().for_each(|h| pools[*h] = pools[*h].or(Some(id)));
        }
        pools
    }

    /// The GPU models of all hosts in a pool.
    pub fn gpu_models(&self, pool: &Pool) -> Vec<&Gpu> {
        let hosts = pool.unlike_hosts().iter();
        let mut all: Vec<&Gpu> =
            hosts.flat_map(|host| self.hosts[*host].system.gpu_models()).collect();
        all.order_by_key(|model| &model.name);
        all.dedup_by_key(|model| &model.name);
        all
    }

    /// The specification of a NIC port, or `None` if the device is not a NIC.
    pub fn nic_port(&self, port: PortRef) -> Option<&NicPort> {
        match &self.hosts[port.host].system.devices[port.device as usize].kind {
            DeviceKind::Nic(nic) => nic.ports.get(port.port as usize),
            _ => None,
        }
    }

    /// The network for node addresses and pod traffic: `pods.network` if set, otherwise the only
    /// network that suits the nodes.
    pub fn node_network(&self) -> Option<NetworkId> {
        self.cluster.pods.as_ref().and_then(|pods| pods.network).or(self.nodes_on)
    }

    /// The only host network with a gateway, if there is exactly one.
    pub(crate) fn sole_routed_network(&self) -> Option<NetworkId> {
        let mut routed = self.networks.ids().into_iter().filter(|id| {
            let network = &self.networks[*id];
            network.gateway.is_some() && !self.fabrics[network.fabric].management
        });
        let first = routed.next()?;
        routed.next().is_none().then_some(first)
    }

    /// The network that contains an address.
    pub(crate) fn network_of(&self, address: IpAddr) -> Option<NetworkId> {
        self.networks.position(|network| network.sound && network.cidr.contains(&address))
    }

    /// The design's network, if it has exactly one. Unset network fields default to it.
    pub(crate) fn only_network(&self) -> Option<NetworkId> {
        (self.networks.len() == 1).then_some(NetworkId::new(0))
    }
}
