//! Node capacity and allocatable resources.

use std::collections::BTreeMap;

use super::{NodeShape, clouds, gpu_resource};
use crate::language::design::devices::{self, Gpus, Ports, layouts};
use crate::language::design::{
    Allocation, Capability, Component, Design, EFA_RESOURCE, FabricId, HostId, NetworkId, Pool,
    PortRef, Rdma, System,
};
use crate::plan::topology::links::port_bandwidth;
use crate::support::base::compact::{IntoMap as _, map_of};
use crate::support::base::{Id, Rational};

/// Amounts by resource name: CPUs and devices in whole units, memory and disk in bytes.
pub type Resources = BTreeMap<String, i128>;

const MI: i128 = 1 << 20;
const KI: i128 = 1 << 10;
/// A conservative boot disk size for hosts whose design does not declare a boot disk.
const UNKNOWN_BOOT: i128 = 200_000_000_000;

/// The amount of a resource, or 0 if it is absent.
pub(crate) fn amount(resources: &Resources, name: &str) -> i128 {
    resources.get(name).copied().unwrap_or(0)
}

/// Whether `free` covers every request in `needs`.
pub(crate) fn satisfies(free: &Resources, needs: &Resources) -> bool {
    needs.iter().all(|(name, amount)| free.get(name).is_some_and(|have| have >= amount))
}

/// Whether a resource is counted in bytes.
pub fn in_bytes(name: &str) -> bool {
    name == "memory" || name == "ephemeral-storage" || name.starts_with("hugepages-")
}

/// Whether a resource is a whole GPU, a shared GPU or a MIG instance.
pub fn is_gpu(resource: &str) -> bool {
    ["/gpu", "/gpu.shared", "/gaudi", "/pgpu"].iter().any(|end| resource.ends_with(end))
        || resource.as_bytes().windows(5).any(|part| part == b"/mig-")
}

/// Whether a workload requests this resource in `resources`, and not with a field of its own.
pub(crate) fn is_extended(resource: &str) -> bool {
    resource.contains('/') && !is_gpu(resource)
}

/// Formats an amount as a Kubernetes quantity, using binary units for bytes.
pub fn format_amount(name: &str, amount: i128) -> String {
    if in_bytes(name) { format_bytes(amount) } else { amount.to_string() }
}

pub use crate::support::base::quantity::format_bytes;

/// The resource name for a page size, such as `hugepages-1Gi`.
pub fn hugepage_resource(size: i128) -> String {
    format!("hugepages-{}", format_bytes(size))
}

/// Calculates the capacity and allocatable resources of a host in a pool.
pub fn shape(design: &Design, pool: &Pool, host: HostId) -> NodeShape {
    let capacity = capacity(design, pool, host);
    let reserved = pool.reserved_cores * design.hosts[host].system.threads_per_core();
    let mut allocatable = capacity.clone();
    allocatable.insert("cpu".into(), capacity["cpu"] - i128::from(reserved));
    let memory = allocatable_memory(design, pool, &design.hosts[host].system, &capacity);
    allocatable.insert("memory".into(), memory / KI * KI);

    let disk = capacity["ephemeral-storage"];
    let disk = (disk * 9 / 10 - clouds::reserved_disk(design, disk)).max(0);
    allocatable.insert("ephemeral-storage".into(), disk / KI * KI);
    NodeShape { capacity, allocatable }
}

/// Memory capacity minus system reservations, the eviction threshold and HugePages.
fn allocatable_memory(design: &Design, pool: &Pool, system: &System, capacity: &Resources) -> i128 {
    let reserved = clouds::reserved_memory(design, pool, system, capacity["memory"]);
    (capacity["memory"] - reserved - pool.eviction.whole() - hugepage_bytes(capacity)).max(0)
}

fn capacity(design: &Design, pool: &Pool, host: HostId) -> Resources {
    let system = &design.hosts[host].system;
    let memory = system.usable_memory.map_or(0, |memory| memory.whole()) / MI * MI;
    let disk = boot_disk(design, pool, host) * 98 / 100 / KI * KI;
    let mut out = map_of([
        ("cpu".to_owned(), i128::from(system.threads())),
        ("memory".to_owned(), memory),
        ("ephemeral-storage".to_owned(), disk),
        ("pods".to_owned(), pool.max_pods.into()),
    ]);
    add_hugepages(&mut out, pool);
    out.extend(gpus(design, pool, host));
    out.extend(rdma(design, pool, host));
    if has_imex(pool) {
        out.insert(CHANNELS.into(), 1);
    }
    out.extend(pool.resources.iter().map(|(name, amount)| (name.clone(), amount.whole())));
    out
}

fn add_hugepages(capacity: &mut Resources, pool: &Pool) {
    let declared = pool.hugepages.iter().map(|huge| (huge.size.whole(), huge.count.into()));
    let of_image = efa(pool).then_some((2 << 20, EFA_PAGES));
    for (size, count) in declared.chain(of_image) {
        *capacity.entry(hugepage_resource(size)).or_default() += size * count;
    }
}

fn hugepage_bytes(capacity: &Resources) -> i128 {
    let huge = capacity.iter().filter(|(name, _)| name.starts_with("hugepages-"));
    huge.map(|(_, bytes)| bytes).sum()
}

/// The number of 2 MiB HugePages that the host image reserves if it detects EFA. Source:
/// docs.aws.amazon.com/eks, "Run machine learning training on Amazon EKS with Elastic Fabric
/// Adapter".
const EFA_PAGES: i128 = 5128;
/// The bytes of HugePages that libfabric uses per pod. Same source as `EFA_PAGES`.
pub const EFA_POD_PAGES: i128 = 5120 << 20;

/// Whether the GPUs of several hosts share memory over NVLink.
pub(super) fn has_imex(pool: &Pool) -> bool {
    pool.gpu.as_ref().is_some_and(|gpu| gpu.imex)
}

/// Whether a pool gives pods Elastic Fabric Adapters.
pub fn efa(pool: &Pool) -> bool {
    pool.rdma.as_ref().is_some_and(|r| r.mode == Rdma::Efa)
}

/// The size of the root file system's disk.
fn boot_disk(design: &Design, pool: &Pool, host: HostId) -> i128 {
    if let Some(nodes) = &pool.nodes {
        return nodes.root_volume.whole();
    }
    let system = &design.hosts[host].system;
    let disk = design.boot_disk_name(host).and_then(|name| system.disks(name).next());
    disk.map_or(UNKNOWN_BOOT, |disk| disk.capacity.whole())
}

/// The number of GPU resources that a pool advertises after MIG and sharing.
pub fn gpus_of_pool(design: &Design, pool: &Pool) -> i64 {
    // Cache per system, because a pool can have thousands of identical hosts.
    let mut known: BTreeMap<Id<System>, i64> = BTreeMap::new();
    let on = |host: HostId| gpus(design, pool, host).values().sum::<i128>() as i64;
    pool.hosts
        .iter()
        .map(|host| *known.entry(design.hosts[*host].system.id).or_insert_with(|| on(*host)))
        .sum()
}

/// The GPU resources of a host under its pool's MIG layout and sharing.
pub fn gpus(design: &Design, pool: &Pool, host: HostId) -> Resources {
    Gpus::of(design, pool)
        .map_or_else(Resources::new, |gpus| gpus.resources(&design.hosts[host].system))
}

/// The resource name of a MIG profile, such as `nvidia.com/mig-1g.10gb.me` for `1g.10gb+me`.
pub fn mig_resource(profile: &str) -> String {
    devices::mig_resource(profile)
}

/// The fabric and port of each of a host's RDMA rails, in rail order.
pub fn rails(design: &Design, pool: &Pool, host: HostId) -> Vec<(FabricId, PortRef)> {
    pool.rdma
        .iter()
        .flat_map(|rdma| &rdma.fabrics)
        .flat_map(|id| ports_on(design, *id, host).map(move |port| (*id, port)))
        .collect()
}

fn ports_on(design: &Design, fabric: FabricId, host: HostId) -> impl Iterator<Item = PortRef> {
    let ports = design.fabrics[fabric].attach.iter().copied();
    ports.filter(move |port| port.host == host && design.port_roles.leads_rail(fabric, *port))
}

/// The RDMA interface that pods get for one rail, or for one plane of a rail in a multi-plane
/// fabric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RailPort {
    /// The rail index across all fabrics of the pool.
    pub rail: usize,
    /// The fabric.
    pub fabric: FabricId,
    /// The port.
    pub port: PortRef,
    /// The plane, if the fabric has several.
    pub plane: Option<u8>,
}

impl RailPort {
    pub(crate) fn of(rail: &layouts::Rail) -> Self {
        Self { rail: rail.index, fabric: rail.fabric, port: rail.port, plane: rail.plane }
    }

    /// The resource name without its prefix: `rail0`, or `rail0p1` with planes.
    pub fn name(&self) -> String {
        layouts::rail_name(self.rail, self.plane)
    }

    /// The extended resource that pods request to get this port.
    pub fn resource(&self, design: &Design, mode: Rdma) -> String {
        if let Some(name) = self.existing(design, &design.cluster.names.rdma_resources) {
            return name.clone();
        }
        let prefix = match mode {
            Rdma::Shared { .. } => "rdma",
            // OpenShift's SR-IOV operator uses a different prefix.
            Rdma::Sriov { .. } if design.cluster.distribution.has(Capability::OperatorCatalog) => {
                "openshift.io"
            }
            Rdma::Sriov { .. } | Rdma::HostDevice | Rdma::Efa | Rdma::Gke | Rdma::Dra => {
                "nvidia.com"
            }
        };
        format!("{prefix}/{}", self.name())
    }

    /// Picks this port's entry from an existing operator's `names`, which are ordered by rail and
    /// then by plane. A single name covers all rails.
    pub fn existing<'a>(&self, design: &Design, names: &'a [String]) -> Option<&'a String> {
        if !design.cluster.supplier(Component::NetworkOperator).is_owner() {
            return None;
        }

        let planes = self.plane.map_or(1, |_| design.fabrics[self.fabric].planes as usize);
        match names {
            [only] => Some(only),
            _ => names.get(self.rail * planes + usize::from(self.plane.unwrap_or(0))),
        }
    }

    /// The Linux interface name.
    pub fn interface(&self, design: &Design) -> String {
        crate::plan::topology::addresses::port_interface(
            design,
            &design.fabrics[self.fabric],
            self.port,
            self.plane.unwrap_or(0),
        )
    }

    /// The network that assigns this port's address.
    pub fn network(&self, design: &Design) -> Option<NetworkId> {
        layouts::rail_network(design, self.fabric, self.rail, self.plane)
    }
}

/// The RDMA interfaces available to pods on a host, ordered by rail and then by plane.
pub fn rail_ports(design: &Design, pool: &Pool, host: HostId) -> Vec<RailPort> {
    rails(design, pool, host)
        .into_iter()
        .enumerate()
        .flat_map(|(rail, (fabric, port))| on_planes(design, rail, fabric, port))
        .collect()
}

/// The port of a rail on each plane of its fabric.
fn on_planes(
    design: &Design,
    rail: usize,
    fabric: FabricId,
    port: PortRef,
) -> impl Iterator<Item = RailPort> {
    let planes = planes(design, fabric);
    (0..planes).map(move |plane| RailPort {
        rail,
        fabric,
        port,
        plane: (planes > 1).then_some(plane),
    })
}

fn planes(design: &Design, fabric: FabricId) -> u8 {
    design.fabrics[fabric].device_planes().clamp(1, 255) as u8
}

/// Whether an operator manages the NIC firmware and RoCE settings of a pool. It does so if lossless
/// RoCE is used on an OS that cannot run setup scripts.
pub fn holds_firmware(design: &Design, pool: &Pool) -> bool {
    Ports::each(design, pool).any(Ports::has_nic_operator)
}

/// The RDMA resources that a host advertises: per rail, one unit for each pod that can use it.
pub(crate) fn rdma(design: &Design, pool: &Pool, host: HostId) -> Resources {
    // A provider's count is unknown unless `resources` has it, so it must not limit the pods.
    let each = i128::from(pool.rdma.as_ref().map_or(pool.max_pods, |r| r.mode.pods_per_port()));
    ports(design, pool, host).into_iter().map(|(name, n)| (name, n * each)).into_map()
}

/// The requests of a pod that uses one port per rail.
pub fn ports(design: &Design, pool: &Pool, host: HostId) -> Resources {
    let Some(rdma) = &pool.rdma else {
        return pool
            .provided_rdma
            .iter()
            .map(|name| (name.clone(), pool.provided_units.into()))
            .into_map();
    };
    let all = || rails(design, pool, host).len() as i128;
    match rdma.mode {
        Rdma::Efa => map_of([(EFA_RESOURCE.to_owned(), all())]),
        // On GKE, each pod network provides its port, so no resource is requested.
        Rdma::Gke => Resources::new(),
        Rdma::Dra => {
            map_of([(CLAIMED_PORTS.to_owned(), rail_ports(design, pool, host).len() as i128)])
        }
        Rdma::Sriov { .. } | Rdma::Shared { .. } | Rdma::HostDevice => {
            // One unit of a shared resource has all of its ports.
            let mut requests = Resources::new();
            for port in rail_ports(design, pool, host) {
                let units = requests.entry(port.resource(design, rdma.mode)).or_default();
                *units = if matches!(rdma.mode, Rdma::Shared { .. }) { 1 } else { *units + 1 };
            }
            requests
        }
    }
}

/// The resource name that placement and quotas use for RDMA ports allocated through DRA.
pub const CLAIMED_PORTS: &str = "dra.net/rdma";
/// The resource name for the IMEX channels of an NVLink domain. Each pod claims one through DRA.
pub const CHANNELS: &str = "nvidia.com/imex-channel";

/// The DeviceClass for whole GPUs, provided by the DRA driver.
pub(crate) const GPU_CLASS: &str = "gpu.nvidia.com";
/// The DeviceClass for RDMA ports. The bundle defines it in kubernetes/network.
pub(crate) const PORT_CLASS: &str = "rdma-ports";
/// The DeviceClass of a ComputeDomain's claims. Source: kubernetes-sigs/dra-driver-nvidia-gpu
/// v0.4.1, cmd/compute-domain-controller/resourceclaimtemplate.go.
const CHANNEL_CLASS: &str = "compute-domain-default-channel.nvidia.com";

/// Source of AMD's name: ROCm/k8s-gpu-dra-driver, deviceclass.yaml.
pub(crate) fn gpu_class(design: &Design, pool: &Pool) -> &'static str {
    if design.gpu_vendor(pool) == Some(crate::language::design::GpuVendor::Amd) {
        "gpu.amd.com"
    } else {
        GPU_CLASS
    }
}

/// The DeviceClass from which the pods of a pool claim a resource, if they claim it.
pub(crate) fn device_class(design: &Design, pool: &Pool, name: &str) -> Option<&'static str> {
    by_claim(design, pool, name).then_some(match name {
        CLAIMED_PORTS => PORT_CLASS,
        CHANNELS => CHANNEL_CLASS,
        _ => gpu_class(design, pool),
    })
}

/// Whether pods get a resource through a DRA claim instead of a container resource request.
pub fn by_claim(design: &Design, pool: &Pool, name: &str) -> bool {
    name == CLAIMED_PORTS
        || name == CHANNELS
        || claims_gpus(pool) && name == gpu_resource(design, pool)
}

pub(crate) fn claims_gpus(pool: &Pool) -> bool {
    pool.gpu.as_ref().is_some_and(|gpu| gpu.allocation == Allocation::Dra)
}

/// The bandwidth of one rail in bytes per second.
pub fn rail_rate(design: &Design, pool: &Pool) -> Option<Rational> {
    let host = *pool.hosts.first()?;
    let (fabric, port) = *rails(design, pool, host).first()?;
    let rate =
        |port: &PortRef| Some(port_bandwidth(&design.fabrics[fabric], design.nic_port(*port)?));
    design.port_roles.rail_with(fabric, &port).iter().map(rate).sum()
}

/// Formats a size: `16GiB` in a design, `16Gi` in a manifest.
pub(crate) fn size_at(
    at: &crate::language::design::Origin,
    size: crate::support::base::Quantity,
) -> String {
    at.by_syntax(size.to_string(), format_amount("memory", size.whole()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantities_use_the_largest_whole_unit() {
        assert_eq!(format_bytes(1600 << 30), "1600Gi");
        assert_eq!(format_bytes(2_055_208 * MI), "2055208Mi");
        assert_eq!(format_bytes(60 << 40), "60Ti");
        assert_eq!(format_bytes(1000), "1000");
        assert_eq!(hugepage_resource(2 << 20), "hugepages-2Mi");
    }
}
