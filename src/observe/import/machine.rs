//! Describes each host from the evidence.

use std::collections::{BTreeMap, BTreeSet};

use super::gpus::{Gpus, INSTANCE_TYPE, Library};
use crate::observe::evidence::Observed;
use crate::observe::evidence::kubernetes::{KubeNode, Unhealthy};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::names::count_of;
use crate::support::base::names::device;
use crate::support::base::names::list_of;
use crate::support::base::sheet::is_total;

/// The properties that hosts with the same `system` share.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Hardware {
    /// The NVLinks of one GPU, by `nvidia-smi nvlink -s` or else by the library.
    pub nvlinks: Option<super::nvlinks::Links>,
    pub threads: Option<i128>,
    /// The CPU list of each NUMA node, from `lscpu`.
    pub numa_nodes: Vec<String>,
    pub is_arm: bool,
    pub has_siblings: Option<bool>,
    /// The least memory, in bytes, among the hosts that differ by less than 2 %.
    pub memory: Option<i128>,
    pub gpus: Option<Gpus>,
    /// The GPUs of further models in the same host.
    pub other_gpus: Vec<Gpus>,
    pub instance_type: Option<String>,
    /// The index of the `nvidia-smi topo -m` matrix.
    pub matrix: Option<usize>,
    /// The number of ports in each fabric.
    pub ports: BTreeMap<usize, usize>,
    /// The Linux names of these ports, if the cable list has them.
    pub interfaces: BTreeMap<usize, Vec<String>>,
}

pub struct Machine<'a> {
    pub name: String,
    pub node: Option<KubeNode<'a>>,
    pub hardware: Hardware,
    /// The version of the NVIDIA driver, from `nvidia-smi`.
    pub driver: Option<String>,
    /// The MIG profiles of each GPU, from `nvidia-smi`.
    pub mig: Vec<String>,
    /// The address, BMC address, MAC address and serial number.
    pub details: [String; 4],
}

impl<'a> Machine<'a> {
    pub fn new(name: &str) -> Self {
        let name =
            name.to_lowercase().replace(|c: char| !c.is_ascii_alphanumeric() && c != '.', "-");
        Self {
            name,
            node: None,
            driver: None,
            mig: Vec::new(),
            hardware: Hardware::default(),
            details: Default::default(),
        }
    }

    /// The version of the NVIDIA driver, as exactly as the input has it.
    pub fn driver_version(&self) -> Option<&str> {
        let exact = self.label("nvidia.com/cuda.driver-version.full").or(self.driver.as_deref());
        exact.or_else(|| self.labelled_branch())
    }

    pub fn labelled_branch(&self) -> Option<&'a str> {
        let keys = ["driver-version.major", "driver.major", "driver-version.full"];
        let version = keys.iter().find_map(|key| self.label(&format!("nvidia.com/cuda.{key}")))?;
        version.split('.').next()
    }

    pub fn label(&self, key: &str) -> Option<&'a str> {
        self.node?.label(key)
    }

    pub fn labels(&self) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
        self.node.into_iter().flat_map(KubeNode::labels)
    }
}

/// The hosts in node dumps and inventories.
pub fn machines<'a>(
    observed: &'a Observed,
    library: &Library,
    notes: &mut Vec<String>,
) -> Vec<Machine<'a>> {
    let mut machines = Vec::new();
    for (name, node) in nodes_by_name(observed, notes) {
        for Unhealthy { resource, healthy, installed } in node.unhealthy() {
            notes.push(format!(
                "node {name} has only {healthy} healthy {resource} of {installed}; the \
                design has {installed}"
            ));
        }
        machines.push(of_node(library, node));
    }

    add_inventory(observed, &mut machines, notes);
    machines
}

fn nodes_by_name<'a>(
    observed: &'a Observed,
    notes: &mut Vec<String>,
) -> BTreeMap<&'a str, KubeNode<'a>> {
    let all = observed.of_kind("Node").map(KubeNode);
    let nodes = all.clone().map(|node| (node.name(), node)).into_map();
    if nodes.len() < all.count() {
        notes.push("some nodes are listed more than once; the last entry of each was used".into());
    }
    nodes
}

/// Names what a Node has, but the design of an existing cluster does not state.
pub fn note_node_state(machines: &[Machine], notes: &mut Vec<String>) {
    let mut skipped = BTreeSet::new();
    let mut out_of_service = Vec::new();

    for node in machines.iter().filter_map(|machine| machine.node) {
        for (path, name) in [
            ("status.nodeInfo.osImage", "operating system"),
            ("status.nodeInfo.kernelVersion", "kernel"),
            ("status.nodeInfo.containerRuntimeVersion", "container runtime"),
            ("spec.podCIDR", "pod CIDRs"),
        ] {
            skipped.extend(node.0.has(path).then(|| name.to_owned()));
        }

        let mut keys = node.0.all("spec.taints.*").map(|taint| taint.str("key"));
        if keys.any(|key| key.starts_with("node.kubernetes.io/")) {
            out_of_service.push(node.name().to_owned());
        }
    }

    if !skipped.is_empty() {
        let names = list_of(&Vec::from_iter(skipped), "and");
        notes.push(format!("not imported: the nodes' {names}, which the bundle does not change"));
    }
    if let Some(first) = out_of_service.first() {
        notes.push(format!(
            "not imported: the state of {}, such as {first}; the design counts cordoned and \
            unhealthy nodes as usable",
            count_of(out_of_service.len(), "node")
        ));
    }
}

/// Like `aic verify`, this also finds a host by its address or its serial number.
pub fn index_by_name(machines: &[Machine]) -> BTreeMap<String, usize> {
    let names = machines.iter().enumerate().map(|(index, machine)| (device(&machine.name), index));
    let mut by_name = names.into_map();
    for (index, Machine { details: [address, _, _, serial], .. }) in machines.iter().enumerate() {
        for alias in [address, serial].into_iter().filter(|alias| !alias.is_empty()) {
            by_name.entry(alias.to_lowercase()).or_insert(index);
        }
    }
    by_name
}

/// Adds the inventory hosts that are not in `machines`, and fills the empty `details` of all listed
/// hosts. Skips the totals row of a spreadsheet.
fn add_inventory(observed: &Observed, machines: &mut Vec<Machine>, notes: &mut Vec<String>) {
    let mut by_name = index_by_name(machines);

    for host in &observed.hosts {
        if is_total(&host.name) {
            notes.push(format!("the row `{}` was not imported as a host", host.name));
            continue;
        }

        let index = *by_name.entry(device(&host.name)).or_insert_with(|| {
            machines.push(Machine::new(&host.name));
            machines.len() - 1
        });
        for (known, listed) in machines[index].details.iter_mut().zip(&host.details) {
            if known.is_empty() {
                known.clone_from(listed);
            }
        }
    }
}

/// The kernel reserves slightly different amounts of memory on equal hosts.
pub fn round_memory(machines: &mut [Machine]) {
    let mut sizes =
        Vec::from_iter(machines.iter_mut().filter_map(|machine| machine.hardware.memory.as_mut()));
    sizes.sort_unstable();

    // Each size becomes the least one that is within 2 % of it.
    let mut least = 0;
    for size in sizes {
        if *size > least + least / 50 {
            least = *size;
        }
        *size = least;
    }
}

fn of_node<'a>(library: &Library, node: KubeNode<'a>) -> Machine<'a> {
    let architecture = node.0.text_at(&["status", "nodeInfo", "architecture"]);
    let multithreading = node.label("feature.node.kubernetes.io/cpu-hardware_multithreading");
    // These distributions report their own name as the instance type.
    let instance_type = node.label(INSTANCE_TYPE).filter(|name| !["k3s", "rke2"].contains(name));

    let hardware = Hardware {
        threads: node.capacity("cpu"),
        is_arm: architecture.or(node.label("kubernetes.io/arch")) == Some("arm64"),
        has_siblings: multithreading.map(|value| value == "true"),
        memory: node.capacity("memory"),
        gpus: Gpus::of_node(library, node),
        instance_type: instance_type.map(str::to_owned),
        ..Hardware::default()
    };
    let mut machine = Machine { node: Some(node), hardware, ..Machine::new(node.name()) };
    let [address, ..] = &mut machine.details;
    *address = node.address().unwrap_or("").to_owned();
    machine
}
