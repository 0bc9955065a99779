//! The secondary networks and the addresses that a pod has on the rails of its pool.

use std::net::IpAddr;

use rustc_hash::FxHashSet;

use super::Cluster;
use crate::language::design::devices::Ports;
use crate::language::design::{AttachmentName, Design, NetworkId, Pool, WorkloadId};
use crate::plan::nodes::resources::RailPort;
use crate::plan::topology::Topology;
use crate::plan::topology::addresses::free_addresses;
use crate::plan::topology::rails::User;
use crate::support::base::compact::{Order as _, set_of};

/// Google's NCCL plugin on the host, in one of the few writable directories of the node image.
pub const GKE_PLUGIN_HOST_PATH: &str = "/home/kubernetes/bin/gib";

/// The plugin path in pods.
pub const GKE_PLUGIN_MOUNT_PATH: &str = "/usr/local/gib";

/// The rails that the pods of a pool request. AIC0715 reports hosts that have other rails.
pub fn ports_of(design: &Design, pool: &Pool) -> Vec<RailPort> {
    let rails = Ports::of(design, pool).into_iter().flat_map(|ports| &ports.layout.rails);
    rails.map(RailPort::of).collect()
}

/// The pool's entry in the plan of a rail's network, if its pods attach to that network.
pub fn user<'a>(cluster: Cluster<'a>, pool: &Pool, port: &RailPort) -> Option<&'a User> {
    let user = cluster.topology.rails.user(cluster.design, pool, port.network(cluster.design)?)?;
    user.is_attached.then_some(user)
}

/// The rail ports on which the pool's pods attach to a secondary network.
pub fn attached_ports(cluster: Cluster, pool: &Pool) -> Vec<RailPort> {
    let mut ports = ports_of(cluster.design, pool);
    ports.retain(|port| user(cluster, pool, port).is_some());
    ports
}

/// The value of the Multus networks annotation for `ports`.
pub fn attachments(cluster: Cluster, pool: &Pool, ports: &[RailPort]) -> String {
    let names = match pool.provided_rdma.is_empty() {
        true => ports.iter().map(|port| attachment(cluster, pool, port)).collect(),
        false => provided_attachments(cluster.design, pool),
    };
    Vec::from_iter(names.iter().map(AttachmentName::for_multus)).join(", ")
}

/// The networks of a fabric that only the provider knows. Each attachment takes one device.
fn provided_attachments(design: &Design, pool: &Pool) -> Vec<AttachmentName> {
    let names = &design.cluster.names.rdma_networks;
    let count =
        if names.len() == 1 { pool.provided_units.min(MOST_PORTS) as usize } else { names.len() };
    names.iter().cycle().take(count).map(|name| AttachmentName::parse(name)).collect()
}

/// More than any host has.
const MOST_PORTS: i64 = 256;

/// The secondary network of an attached port.
pub fn attachment(cluster: Cluster, pool: &Pool, port: &RailPort) -> AttachmentName {
    user(cluster, pool, port).map(|user| qualified_name(cluster.design, user)).unwrap_or_default()
}

fn qualified_name(design: &Design, user: &User) -> AttachmentName {
    let existing = RailPort::of(&user.rail).existing(design, &design.cluster.names.rdma_networks);
    AttachmentName::parse(existing.unwrap_or(&user.attachment))
}

/// The `NAMESPACE/NAME` of each network that the pods attach.
pub(crate) fn planned_attachments(design: &Design, topology: &Topology) -> Vec<String> {
    let mut users = Vec::from_iter(topology.rails.networks.values().flat_map(|pods| &pods.users));
    users.retain(|user| user.is_attached);
    users.order_by_key(|user| (user.pool, user.rail.index, user.rail.plane));

    let mut names = Vec::from_iter(users.into_iter().map(|user| qualified_name(design, user)));
    for pool in design.pools.iter().filter(|pool| !pool.provided_rdma.is_empty()) {
        names.extend(provided_attachments(design, pool));
    }

    // A relative name needs an object wherever a pod can use RDMA.
    let with_rdma = design.workloads.iter().filter(|workload| workload.rdma);
    let mut homes = set_of(with_rdma.map(|workload| workload.namespace.as_str()));
    homes.extend(design.queue_namespaces().map(String::as_str));

    let mut objects = Vec::new();
    for name in names {
        match &name.namespace {
            Some(namespace) => objects.push(name.object_for(namespace)),
            None => objects.extend(homes.iter().map(|home| name.object_for(home))),
        }
    }
    objects
}

/// The address of a single-pod workload on a network with static IPAM. This is the first address
/// not assigned to a host, a switch or an earlier workload.
pub fn workload_address(
    cluster: Cluster,
    workload: WorkloadId,
    network: NetworkId,
) -> Option<IpAddr> {
    let taken = assigned_addresses(cluster, network);
    let free = free_addresses(&cluster.design.networks[network]);
    free.filter(|address| !taken.contains(address))
        .nth(rdma_workload_index(cluster.design, workload))
}

/// The addresses that the plan assigns on a network.
fn assigned_addresses(cluster: Cluster, network: NetworkId) -> FxHashSet<IpAddr> {
    let addresses = cluster.topology.addresses.iter().filter(|a| a.network == network);
    addresses.map(|a| a.address).collect()
}

/// The number of RDMA workloads declared before `workload`. Each uses one address per network.
fn rdma_workload_index(design: &Design, workload: WorkloadId) -> usize {
    design.workloads.with_ids().filter(|(id, w)| *id < workload && w.rdma).count()
}
