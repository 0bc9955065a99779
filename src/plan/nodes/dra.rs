//! The devices that the DRA drivers publish, and the claims that select them.
//!
//! Sources: kubernetes-sigs/dra-driver-nvidia-gpu 0.4.1, cmd/gpu-kubelet-plugin/deviceinfo.go;
//! kubernetes-sigs/dranet, pkg/inventory/db.go.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::Value;

use super::resources::{GPU_CLASS, claims_gpus, gpu_class, has_imex};
use crate::language::design::devices::layouts::{Layout, Rail};
use crate::language::design::{Design, DeviceKind, HostId, Pool, Rdma, System};
use crate::plan::topology::host::DeviceGraph;

pub(crate) const PORT_DRIVER: &str = "dra.net";
pub(crate) const PCIE_ROOT: &str = "resource.kubernetes.io/pcieRoot";

/// A device of a ResourceSlice, with the attributes that the design determines.
#[derive(PartialEq, Serialize)]
pub(crate) struct Device {
    driver: &'static str,
    /// The name in the design.
    name: String,
    attributes: BTreeMap<&'static str, Value>,
}

/// The layouts of a pool's rails, if its pods claim them.
fn layouts<'a>(design: &'a Design, pool: &Pool) -> &'a [Layout] {
    let is_claimed = pool.rdma.as_ref().is_some_and(|rdma| rdma.mode == Rdma::Dra);
    if is_claimed { design.layouts.of(pool) } else { &[] }
}

fn has_infiniband(design: &Design, pool: &Pool) -> bool {
    let mut rails = layouts(design, pool).iter().flat_map(|layout| &layout.rails);
    rails.any(|rail| design.fabrics[rail.fabric].is_infiniband())
}

/// The PCI addresses of the rails, if they are known and the same on all hosts of the pool.
fn common_addresses<'a>(design: &'a Design, pool: &Pool) -> Option<Vec<&'a str>> {
    let addresses = |layout: &'a Layout| -> Option<Vec<&'a str>> {
        layout.rails.iter().map(|rail| rail.identity.pci_address.as_deref()).collect()
    };
    let (first, others) = layouts(design, pool).split_first()?;
    let common = addresses(first)?;
    others.iter().all(|other| addresses(other).as_ref() == Some(&common)).then_some(common)
}

/// Whether IPoIB interfaces stay on the hosts. DRANET then does not publish their names.
pub(crate) fn keeps_ipoib(design: &Design) -> bool {
    let pools = Vec::from_iter(design.pools.iter().filter(|pool| has_infiniband(design, pool)));
    !pools.is_empty() && pools.iter().all(|pool| common_addresses(design, pool).is_some())
}

/// The topmost PCIe switch above a device. A card on a CPU may or may not share its root.
fn pcie_root(system: &System, graph: &DeviceGraph, device: u16) -> Option<String> {
    let root = &system.devices[usize::from(graph.root(device))];
    matches!(root.kind, DeviceKind::Bridge).then(|| root.flat())
}

/// The GPUs, rails and IMEX channel of a host. DRANET also publishes the host's other ports.
pub(crate) fn published(design: &Design, pool: &Pool, host: HostId) -> Vec<Device> {
    let system = &design.hosts[host].system;
    let graph = DeviceGraph::new(system);

    let mut devices = Vec::new();
    let mut add = |driver, name, index, mut attributes: BTreeMap<_, _>| {
        attributes.extend(pcie_root(system, &graph, index).map(|root| (PCIE_ROOT, root.into())));
        devices.push(Device { driver, name, attributes });
    };

    let driver = gpu_class(design, pool);
    if claims_gpus(pool) {
        for &index in graph.gpus() {
            let attributes =
                if driver == GPU_CLASS { gpu_attributes(system) } else { BTreeMap::new() };
            add(driver, system.devices[usize::from(index)].flat(), index, attributes);
        }
    }

    let layout = layouts(design, pool).iter().find(|layout| layout.hosts.contains(&host));
    for rail in layout.iter().flat_map(|layout| &layout.rails) {
        add(PORT_DRIVER, rail.name(), rail.port.device, port_attributes(design, rail));
    }

    if has_imex(pool) {
        let attributes = [("compute-domain.nvidia.com/type", "channel".into())].into();
        devices.push(Device {
            driver: "compute-domain.nvidia.com",
            name: "channel".into(),
            attributes,
        });
    }
    devices
}

/// The library has the product's name only as a node label, with hyphens for its spaces.
fn gpu_attributes(system: &System) -> BTreeMap<&'static str, Value> {
    let mut attributes = BTreeMap::from([("gpu.nvidia.com/type", "gpu".into())]);
    if let Some(name) = system.gpu_model().and_then(|gpu| gpu.product_label.first()) {
        attributes.insert("gpu.nvidia.com/productName", name.as_str().into());
    }
    attributes
}

fn port_attributes(design: &Design, rail: &Rail) -> BTreeMap<&'static str, Value> {
    let mut attributes = BTreeMap::from([("dra.net/rdma", true.into())]);
    if let Some(address) = &rail.identity.pci_address {
        attributes.insert("dra.net/pciAddress", address.as_str().into());
    }
    if !design.fabrics[rail.fabric].is_infiniband() || !keeps_ipoib(design) {
        attributes.insert("dra.net/ifName", rail.identity.interface.as_str().into());
    }
    attributes
}

/// The devices that one pod claims.
pub(crate) struct Claim<'a> {
    pub gpus: i64,
    /// The product labels of the pool's GPUs, or none if one is unknown. The pod's node affinity
    /// excludes the models on which it does not fit.
    pub products: Vec<&'a str>,
    /// The attribute of DRANET that identifies a rail.
    pub attribute: &'static str,
    pub rails: Vec<ClaimedRail<'a>>,
    pub ports: PortChoice,
}

pub(crate) struct ClaimedRail<'a> {
    pub name: String,
    pub value: &'a str,
}

pub(crate) enum PortChoice {
    EveryRail,
    /// One rail per GPU, below the GPU's PCIe root.
    Paired,
    /// One rail per GPU, on hosts whose GPUs have no rail of their own.
    Any,
}

impl<'a> Claim<'a> {
    /// `None` if such a pod gets its devices from device plugins.
    pub fn of(design: &'a Design, pool: &Pool, gpus: i64, rdma: bool) -> Option<Self> {
        let gpus = if claims_gpus(pool) { gpus } else { 0 };
        let layout = if rdma { layouts(design, pool).first() } else { None };
        let addresses =
            if has_infiniband(design, pool) { common_addresses(design, pool) } else { None };

        let mut rails = Vec::new();
        for (index, rail) in layout.iter().flat_map(|layout| &layout.rails).enumerate() {
            let value = addresses.as_ref().map_or(&*rail.identity.interface, |all| all[index]);
            rails.push(ClaimedRail { name: rail.name(), value });
        }
        if gpus == 0 && rails.is_empty() {
            return None;
        }

        let ports = if gpus == 0 || gpus as usize >= rails.len() {
            PortChoice::EveryRail
        } else if layouts(design, pool).iter().all(|layout| has_pairs(design, pool, layout)) {
            PortChoice::Paired
        } else {
            PortChoice::Any
        };
        let attribute = if addresses.is_some() { "pciAddress" } else { "ifName" };
        Some(Self { gpus, products: products(design, pool), attribute, rails, ports })
    }
}

fn products<'a>(design: &'a Design, pool: &Pool) -> Vec<&'a str> {
    let models = design.gpu_models(pool);
    if gpu_class(design, pool) != GPU_CLASS || models.iter().any(|gpu| gpu.product_label.is_empty())
    {
        return Vec::new();
    }

    let mut seen = BTreeSet::new();
    let labels = models.into_iter().flat_map(|gpu| &gpu.product_label);
    labels.map(String::as_str).filter(|label| seen.insert(*label)).collect()
}

/// Whether each PCIe root has at least as many rails as GPUs.
fn has_pairs(design: &Design, pool: &Pool, layout: &Layout) -> bool {
    let devices = published(design, pool, layout.hosts[0]);
    let roots = |driver: &str| {
        let of_driver = devices.iter().filter(|device| device.driver == driver);
        Vec::from_iter(of_driver.map(|device| device.attributes.get(PCIE_ROOT)))
    };

    let mut free = roots(PORT_DRIVER);
    for root in roots(gpu_class(design, pool)) {
        let Some(index) = free.iter().position(|other| root.is_some() && *other == root) else {
            return false;
        };
        free.swap_remove(index);
    }
    true
}

/// Whether a claim that pairs each GPU with a rail would rest on an assumed PCIe link.
pub(crate) fn has_guessed_pairs(design: &Design, pool: &Pool) -> bool {
    for layout in layouts(design, pool) {
        if !claims_gpus(pool) || !has_pairs(design, pool, layout) {
            return false;
        }
    }

    layouts(design, pool).iter().any(|layout| {
        let graph = DeviceGraph::new(&design.hosts[layout.hosts[0]].system);
        let is_guess = |gpu: u16, nic: u16| {
            graph.root(gpu) == graph.root(nic) && graph.is_assumed(&graph.route(gpu, nic))
        };
        let nics = Vec::from_iter(layout.rails.iter().map(|rail| rail.port.device));
        graph.gpus().iter().any(|gpu| nics.iter().any(|nic| is_guess(*gpu, *nic)))
    })
}
