//! Models a host's devices as a graph to find NUMA nodes, device paths, NVLink domains and GPU–NIC
//! pairs.
//!
//! The path types match `nvidia-smi topo -m`.

pub mod matrix;

use petgraph::graph::{NodeIndex, UnGraph};
use petgraph::visit::EdgeRef;
use std::collections::VecDeque;

use crate::design::{Device, DeviceKind, FormFactor, Link, LinkMedium, System};

/// The type of connection between two devices, ordered from closest to farthest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Path {
    /// NVLink or xGMI, with the number of links.
    Nv(i64),
    /// One PCIe bridge.
    Pix,
    /// Several PCIe bridges.
    Pxb,
    /// Through the host bridge of one root port.
    Phb,
    /// Within one NUMA node.
    Node,
    /// Across NUMA nodes.
    Sys,
}

impl Path {
    /// Returns the abbreviation that `nvidia-smi topo -m` prints.
    pub fn text(self) -> String {
        match self {
            Path::Nv(n) => format!("NV{n}"),
            Path::Pix => "PIX".into(),
            Path::Pxb => "PXB".into(),
            Path::Phb => "PHB".into(),
            Path::Node => "NODE".into(),
            Path::Sys => "SYS".into(),
        }
    }
}

/// The graph of one system.
#[derive(Debug)]
pub struct DeviceGraph {
    graph: UnGraph<u16, (LinkMedium, i64)>,
    numa: Vec<Option<i64>>,
    cpus: Vec<bool>,
    gpus: Vec<u16>,
    switches: Vec<u16>,
    /// Number of NVLinks per GPU that go to the rack's NVLink switches.
    backplane: i64,
    /// The NVLinks of the GPU model. A baseboard can have more, as for the H800.
    most_links: i64,
    /// Size of the largest set of GPUs connected by NVLink or xGMI.
    pub nvlink_domain: usize,
}

/// Returns the backplane NVLinks per GPU. A superchip without internal NVLink connections uses all
/// its links for the rack backplane.
fn backplane(system: &System) -> i64 {
    let Some(gpu) = system.gpu_model() else { return 0 };
    let inside = system.links.iter().any(|link| link.medium == LinkMedium::Nvlink);
    if inside || gpu.form_factor != Some(FormFactor::Superchip) {
        return 0;
    }
    gpu.nvlink.as_ref().map_or(0, |nvlink| nvlink.links)
}

fn node(device: u16) -> NodeIndex {
    NodeIndex::new(device as usize)
}

fn build_graph(system: &System) -> UnGraph<u16, (LinkMedium, i64)> {
    let count = system.devices.len();
    let mut graph = UnGraph::new_undirected();
    for device in 0..count {
        graph.add_node(device as u16);
    }
    for link in &system.links {
        for (a, b) in pairs(link) {
            if (a as usize) < count && (b as usize) < count {
                graph.add_edge(node(a), node(b), (link.medium, link.links));
            }
        }
    }
    graph
}

/// Pairs every device at one end of a link with every device at the other end. Two devices that
/// are both at both ends, as in `gpu -- gpu`, are one pair.
pub(crate) fn pairs(link: &Link) -> impl Iterator<Item = (u16, u16)> {
    let [first, second] = [&link.a, &link.b].map(rustc_hash::FxHashSet::from_iter);
    let all = link.a.iter().flat_map(move |a| link.b.iter().map(move |b| (*a, *b)));
    all.filter(move |(a, b)| a < b || !(first.contains(b) && second.contains(a)))
}

/// Whether the medium is a GPU interconnect.
pub(crate) fn is_direct(medium: LinkMedium) -> bool {
    matches!(medium, LinkMedium::Nvlink | LinkMedium::Xgmi)
}

/// The NVLink switches of a system.
pub(crate) fn switches(system: &System) -> Vec<u16> {
    (0..)
        .zip(&system.devices)
        .filter(|(_, device)| matches!(device.kind, DeviceKind::NvSwitch))
        .map(|(id, _)| id)
        .collect()
}

/// Whether a device connected by this medium inherits the CPU's NUMA node.
fn is_below_cpu(medium: LinkMedium) -> bool {
    matches!(medium, LinkMedium::Pcie | LinkMedium::NvlinkC2c | LinkMedium::Usb)
}

/// Returns a device's PCIe, C2C and USB links, each with the devices at the other end.
pub(crate) fn links_of(system: &System, device: u16) -> impl Iterator<Item = (&Link, &[u16])> {
    system.links.iter().filter(|link| is_below_cpu(link.medium)).filter_map(move |link| {
        match (link.a.contains(&device), link.b.contains(&device)) {
            (true, _) => Some((link, link.b.as_slice())),
            (_, true) => Some((link, link.a.as_slice())),
            _ => None,
        }
    })
}

impl DeviceGraph {
    /// Builds the graph of a system.
    pub fn new(system: &System) -> Self {
        let is_cpu = |device: &Device| matches!(device.kind, DeviceKind::Cpu(_));
        let mut graph = Self {
            graph: build_graph(system),
            numa: vec![None; system.devices.len()],
            cpus: system.devices.iter().map(is_cpu).collect(),
            gpus: system.gpus().map(|(device, _)| device).collect(),
            switches: switches(system),
            backplane: backplane(system),
            most_links: system
                .gpu_model()
                .and_then(|gpu| gpu.nvlink.as_ref())
                .map_or(i64::MAX, |own| own.links),
            nvlink_domain: 0,
        };
        graph.number_numa(system);
        graph.nvlink_domain = graph.largest_domain();
        graph
    }

    /// Assigns each device below a CPU to the NUMA node set on its link to that CPU.
    fn number_numa(&mut self, system: &System) {
        let mut first = 0;
        for (cpu, product) in system.cpus() {
            self.numa[cpu as usize] = Some(first);
            let mut below = VecDeque::new();
            for (link, devices) in links_of(system, cpu) {
                let node = first + link.numa.min(product.numa_nodes - 1);
                below.extend(devices.iter().map(|device| (*device, node)));
            }
            self.number_below(below);
            first += product.numa_nodes;
        }
    }

    /// Assigns NUMA nodes to the queued devices and all devices downstream of them.
    fn number_below(&mut self, mut queue: VecDeque<(u16, i64)>) {
        while let Some((device, node)) = queue.pop_front() {
            if self.needs_numa(device) {
                self.numa[device as usize] = Some(node);
                queue.extend(self.neighbours(device, is_below_cpu).map(|next| (next, node)));
            }
        }
    }

    /// Whether this is a non-CPU device without a NUMA node.
    fn needs_numa(&self, device: u16) -> bool {
        self.numa.get(device as usize) == Some(&None) && !self.cpus[device as usize]
    }

    /// The NUMA node of a device.
    pub fn numa(&self, device: u16) -> Option<i64> {
        self.numa.get(device as usize).copied().flatten()
    }

    /// Counts the GPUs on each NUMA node.
    pub fn gpus_by_numa(&self) -> std::collections::BTreeMap<i64, usize> {
        let mut out = std::collections::BTreeMap::new();
        for gpu in &self.gpus {
            *out.entry(self.numa(*gpu).unwrap_or(0)).or_default() += 1;
        }
        out
    }

    /// Counts the NVLink and xGMI links between two devices, including links through switches.
    fn direct_links(&self, a: u16, b: u16) -> i64 {
        let all = self.links_between(a, b) + self.links_over_switches(a, b) + self.backplane;
        all.min(self.most_links)
    }

    fn links_over_switches(&self, a: u16, b: u16) -> i64 {
        let switches = self.switches.iter();
        switches.map(|s| self.links_between(a, *s).min(self.links_between(b, *s))).sum()
    }

    fn links_between(&self, a: u16, b: u16) -> i64 {
        self.graph
            .edges_connecting(node(a), node(b))
            .filter(|edge| is_direct(edge.weight().0))
            .map(|edge| edge.weight().1)
            .sum()
    }

    fn largest_domain(&self) -> usize {
        let mut seen = vec![false; self.gpus.len()];
        (0..self.gpus.len()).map(|start| self.domain(start, &mut seen)).max().unwrap_or(0)
    }

    /// Counts the unvisited GPUs reachable over NVLink or xGMI, including `start`.
    fn domain(&self, start: usize, seen: &mut [bool]) -> usize {
        let (mut size, mut queue) = (0, VecDeque::from([start]));
        while let Some(i) = queue.pop_front() {
            if std::mem::replace(&mut seen[i], true) {
                continue;
            }
            size += 1;
            let joined = |j: &usize| self.direct_links(self.gpus[i], self.gpus[*j]) > 0;
            queue.extend((0..self.gpus.len()).filter(|j| !seen[*j] && joined(j)));
        }
        size
    }

    /// Returns the type of connection between two devices.
    pub fn path(&self, a: u16, b: u16) -> Path {
        let links = self.direct_links(a, b);
        if links > 0 && self.gpus.contains(&a) && self.gpus.contains(&b) {
            return Path::Nv(links);
        }
        // A GPU on NVLink-C2C has no PCIe path. nvidia-smi prints SYS even for a NIC on the same
        // socket.
        if !self.on_pcie(a) || !self.on_pcie(b) {
            return Path::Sys;
        }
        match self.bridges_between(a, b) {
            Some(0 | 1) => Path::Pix,
            Some(_) => Path::Pxb,
            None => self.path_over_cpu(a, b),
        }
    }

    fn path_over_cpu(&self, a: u16, b: u16) -> Path {
        if self.numa(a).is_none() || self.numa(a) != self.numa(b) {
            Path::Sys
        } else if self.root(a) == self.root(b) {
            Path::Phb
        } else {
            Path::Node
        }
    }

    /// Counts the bridges on the shortest PCIe path that does not pass through a CPU.
    fn bridges_between(&self, a: u16, b: u16) -> Option<usize> {
        let mut distance = vec![usize::MAX; self.cpus.len()];
        distance[a as usize] = 0;
        let mut queue = VecDeque::from([a]);
        while let Some(device) = queue.pop_front() {
            if device == b {
                return Some(distance[b as usize] - 1);
            }
            for next in self.pcie_neighbours(device) {
                if !self.cpus[next as usize] && distance[next as usize] == usize::MAX {
                    distance[next as usize] = distance[device as usize] + 1;
                    queue.push_back(next);
                }
            }
        }
        None
    }

    fn on_pcie(&self, device: u16) -> bool {
        self.graph.edges(node(device)).any(|edge| edge.weight().0 == LinkMedium::Pcie)
    }

    fn pcie_neighbours(&self, device: u16) -> Vec<u16> {
        self.neighbours(device, |medium| medium == LinkMedium::Pcie).collect()
    }

    /// Returns the devices connected to `device` by an accepted medium.
    fn neighbours(&self, device: u16, accept: fn(LinkMedium) -> bool) -> impl Iterator<Item = u16> {
        let edges = self.graph.edges(node(device)).filter(move |edge| accept(edge.weight().0));
        edges.map(move |edge| {
            let far = if edge.source() == node(device) { edge.target() } else { edge.source() };
            far.index() as u16
        })
    }

    /// Returns the device directly below the CPU on the PCIe path to `device`.
    pub fn root(&self, device: u16) -> u16 {
        let mut seen = vec![false; self.cpus.len()];
        let mut queue = VecDeque::from([device]);
        while let Some(d) = queue.pop_front() {
            if std::mem::replace(&mut seen[d as usize], true) {
                continue;
            }
            let next = self.pcie_neighbours(d);
            if next.iter().any(|n| self.cpus[*n as usize]) {
                return d;
            }
            queue.extend(next.into_iter().filter(|n| !self.cpus[*n as usize]));
        }
        device
    }
}
