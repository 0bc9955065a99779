//! The hardware that the preflight playbook expects on each host.

use std::collections::BTreeMap;

use serde::Serialize;

use super::super::hosts::kubelet::Kubelet;
use super::ports::PlannedPort;
use crate::generate::Compilation;
use crate::generate::lower::hosts::HardwareNeeds;
use crate::generate::lower::hosts::prerequisites::Prerequisite;
use crate::language::design::Kept;
use crate::language::design::devices::Ports;
use crate::language::design::{
    Component, DeviceKind, GpuVendor, HostId, Manager, NumaPolicy, Pool, PoolId, PoolRole,
};
use crate::plan::nodes::resources::amount;
use crate::plan::topology::host::cpus;

#[derive(Debug, Serialize)]
pub(super) struct Hardware {
    architecture: &'static str,
    /// The operating system, if it is not the cluster's.
    #[serde(skip_serializing_if = "Option::is_none")]
    os: Option<&'static str>,
    cores: i64,
    threads: i64,
    /// The threads without which the design does not work. SMT is often only our guess.
    needed_threads: i64,
    /// The virtual functions that the firmware of each rail must allow, because nothing writes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    firmware_functions: Option<i64>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_functions: bool,
    /// The file systems that the site has mounted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    mounts: Vec<String>,
    /// The kubelet's `reservedSystemCPUs`, which must be whole cores.
    reserved_cpus: String,
    /// The bytes of memory that the capacity checks assume.
    memory: i128,
    numa_nodes: i64,
    /// Whether the kubelet's settings depend on the NUMA nodes.
    uses_numa: bool,
    /// The CPU list of each NUMA node, if the kubelet's settings depend on them.
    #[serde(skip_serializing_if = "Option::is_none")]
    numa_cpus: Option<Vec<String>>,
    cpuless_numa_nodes: i64,
    has_topology_policy: bool,
    /// The number of PCIe devices of each port that has several, by its interface.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    split_ports: BTreeMap<String, i64>,
    /// The number of GPUs on the PCI bus.
    gpus: usize,
    gpu_vendor: &'static str,
    gpu_driver: Option<GpuDriver>,
    disks: Vec<Disks>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    rails: Vec<PlannedPort>,
    /// The InfiniBand ports with a host address, which look like Ethernet ports in netplan.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    infiniband_interfaces: Vec<String>,
    /// Vendor programs that the boot scripts call.
    programs: Vec<&'static str>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    prerequisites: Vec<Prerequisite>,
}

#[derive(Debug, Serialize)]
struct GpuDriver {
    module: &'static str,
    version: String,
    /// Whether the host must provide the driver, because no operator installs it.
    from_host: bool,
    /// Whether the kernel's own amdgpu is not enough.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_rdma: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    needs_fabric_manager: bool,
    /// The modules that Fabric Manager needs.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fabric_modules: Vec<&'static str>,
    /// The options that the host's driver must have, because no host file sets them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    options: Vec<&'static str>,
    /// Whether the operator has a driver for the design's operating system.
    has_image: bool,
    /// All systems for which it has one. Preflight looks up the host's real system.
    systems: Vec<&'static str>,
}

#[derive(Debug, Serialize)]
struct Disks {
    name: String,
    bus: crate::language::design::DiskInterface,
    bytes: i128,
    count: usize,
    /// Whether etcd or a storage backend uses the disks.
    required: bool,
}

pub(super) fn of_pools(c: &Compilation) -> BTreeMap<String, BTreeMap<String, Hardware>> {
    let mut pools: BTreeMap<String, BTreeMap<String, Hardware>> = BTreeMap::new();
    for (id, pool) in c.design.pools.with_ids() {
        let systems = pools.entry(pool.name.clone()).or_default();
        for host in &pool.hosts {
            let name = &c.design.hosts[*host].system.name;
            if !systems.contains_key(name) {
                systems.insert(name.clone(), of_host(c, id, *host));
            }
        }
    }
    pools
}

fn of_host(c: &Compilation, id: PoolId, host: HostId) -> Hardware {
    let (pool, system) = (&c.design.pools[id], &c.design.hosts[host].system);
    let [reserved_cpus, _] = Kubelet::of(c, id).cpu_sets();
    let mut prerequisites = Prerequisite::of_pool(c, pool);
    prerequisites.retain(|prerequisite| !prerequisite.programs.is_empty());

    Hardware {
        architecture: system.architecture().as_str(),
        os: pool.os.map(|os| os.as_str()),
        cores: system.threads() / system.threads_per_core(),
        threads: system.threads(),
        needed_threads: needed_threads(c, pool, host),
        firmware_functions: Ports::each(&c.design, pool)
            .find(|ports| !ports.may_write_firmware())
            .and_then(|ports| ports.mode.functions()),
        has_functions: pool.rdma.as_ref().is_some_and(|rdma| rdma.mode.functions().is_some()),
        mounts: mounts(c, pool),
        reserved_cpus: if pool.cpu_manager == Manager::Static { reserved_cpus } else { "".into() },
        memory: system.usable_memory.map_or(0, |memory| memory.whole()),
        numa_nodes: system.numa_nodes(),
        uses_numa: pool.numa_policy != NumaPolicy::None || pool.memory_manager == Manager::Static,
        numa_cpus: (pool.cpu_manager == Manager::Static)
            .then(|| cpus::by_numa_node(system).iter().map(cpus::list).collect()),
        cpuless_numa_nodes: system.cpuless_numa_nodes,
        has_topology_policy: pool.numa_policy != NumaPolicy::None,
        split_ports: split_ports(system),
        gpus: system.gpus().count(),
        // A host without GPUs is checked for those of the most common vendor.
        gpu_vendor: c.design.gpu_vendor(pool).unwrap_or(GpuVendor::Nvidia).facts().pci_id,
        gpu_driver: gpu_driver(c, pool, host),
        disks: disks(c, host),
        infiniband_interfaces: infiniband_interfaces(c, host),
        rails: Ports::each(&c.design, pool)
            .find(|ports| ports.layout.hosts.contains(&host))
            .map_or_else(Vec::new, |ports| PlannedPort::all(&c.design, ports)),
        programs: prerequisites.iter().flat_map(|it| it.programs).copied().collect(),
        prerequisites,
    }
}

fn needed_threads(c: &Compilation, pool: &Pool, host: HostId) -> i64 {
    let system = &c.design.hosts[host].system;
    if pool.cpu_manager == Manager::Static {
        return system.threads();
    }

    // The pods of the design must still fit, each alone and all as they are placed.
    let (mut largest, mut placed) = (0, BTreeMap::<HostId, i128>::new());
    for shape in c.nodes.pods.iter().flatten() {
        let cpus = amount(&shape.requests, "cpu") + i128::from(shape.thousandths > 0);
        if shape.candidates.contains(&host) {
            largest = largest.max(cpus);
        }
        for node in &shape.placed {
            *placed.entry(*node).or_default() += cpus;
        }
    }

    let fullest = pool.hosts.iter().filter_map(|host| placed.get(host).copied()).max();
    let requested = i64::try_from(largest.max(fullest.unwrap_or(0))).unwrap_or(i64::MAX);
    requested.saturating_add(pool.reserved_cores * system.threads_per_core()).min(system.threads())
}

/// The mounted file systems that a pool's pods can use.
fn mounts(c: &Compilation, pool: &Pool) -> Vec<String> {
    if pool.role != PoolRole::Declared {
        return Vec::new();
    }
    c.design
        .storages
        .iter()
        .filter_map(|storage| storage.mount_point())
        .map(str::to_owned)
        .collect()
}

fn split_ports(system: &crate::language::design::System) -> BTreeMap<String, i64> {
    let mut all = BTreeMap::new();
    for (.., nic) in system.nics() {
        if let Some(pcie) = nic.pcie.filter(|pcie| pcie.devices > 1) {
            all.extend(nic.interfaces.iter().map(|name| (name.clone(), pcie.devices)));
        }
    }
    all
}

/// `None` if the bundle neither installs nor needs a driver on the host.
fn gpu_driver(c: &Compilation, pool: &Pool, host: HostId) -> Option<GpuDriver> {
    let cluster = &c.design.cluster;
    let is_unknown =
        cluster.supplier(Component::GpuOperator).is_owner() && !cluster.host_gpu_driver;
    let gpu = pool.gpu.as_ref()?;
    if pool.passes_gpus() || is_unknown {
        return None;
    }

    let vendor = c.design.gpu_vendor(pool)?;
    let module = match vendor {
        GpuVendor::Nvidia => "nvidia",
        GpuVendor::Amd => "amdgpu",
        GpuVendor::Intel => return None,
    };
    let has_operator = c.design.operator_has_driver(pool);
    let systems = vendor.systems_with_driver(&gpu.driver);
    let mut needs = HardwareNeeds::default();
    if cluster.host_gpu_driver {
        needs = HardwareNeeds::of(c, pool);
    }
    if !c.design.keeps(pool, Kept::Kernel) {
        // The host files set them.
        needs.nvidia_options.clear();
    }

    Some(GpuDriver {
        fabric_modules: needs.fabric_modules,
        options: needs.nvidia_options,
        module,
        version: gpu.driver.clone(),
        has_rdma: module == "amdgpu" && pool.rdma.is_some(),
        from_host: cluster.host_gpu_driver || !has_operator,
        needs_fabric_manager: cluster.host_gpu_driver
            && c.design.hosts[host].system.needs_fabric_manager(),
        has_image: c
            .design
            .os_of(pool)
            .image_suffix()
            .is_none_or(|suffix| systems.contains(&suffix)),
        systems,
    })
}

fn disks(c: &Compilation, host: HostId) -> Vec<Disks> {
    let used = c.design.taken_disks(host);
    let devices = &c.design.hosts[host].system.devices;
    let groups = devices.chunk_by(|a, b| a.name == b.name).filter_map(|group| {
        let DeviceKind::Disk(disk) = &group[0].kind else { return None };
        let name = group[0].name.clone();
        let required = used.contains(&name.as_str());
        Some(Disks {
            name,
            bus: disk.interface,
            bytes: disk.capacity.whole(),
            count: group.len(),
            required,
        })
    });
    // Required disks are matched first, because the boot disk can have the same size.
    let (required, others): (Vec<_>, Vec<_>) = groups.partition(|disks| disks.required);
    required.into_iter().chain(others).collect()
}

fn infiniband_interfaces(c: &Compilation, host: HostId) -> Vec<String> {
    let mut names = Vec::new();
    for address in c.topology.addresses_of_host(host) {
        if c.design.fabrics[c.design.networks[address.network].fabric].is_infiniband() {
            names.push(address.interface.clone());
        }
    }
    names
}
