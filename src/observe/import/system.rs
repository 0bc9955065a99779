//! Writes the `system` of a group of equal hosts.

use std::collections::BTreeMap;
use std::ops::Range;

use super::cabling::Fabric;
use super::draft::{Draft, Names, list, quoted};
use super::gpus::Gpus;
use super::machine::{Hardware, Machine};
use super::nvlinks::{Links, Wiring};
use crate::observe::evidence::topology_matrix::Matrix;

/// Declares a GPU that the library does not have, and returns the name of the model.
pub fn gpu_model(
    draft: &mut Draft,
    names: &mut Names,
    gpus: &Gpus,
    nvlinks: Option<Links>,
    notes: &mut Vec<String>,
) -> String {
    if let Some(model) = &gpus.model {
        return model.clone();
    }

    let name = names.take(if gpus.product.is_empty() { "unknown_gpu" } else { &gpus.product });
    notes.push(match gpus.product.as_str() {
        "" => format!("the model of some GPUs is unknown; replace `{name}` with a library GPU"),
        product => format!("the library has no GPU {}; check `{name}`", quoted(product)),
    });

    // A shortened name is not the label that the node will get.
    let label =
        Some(&gpus.product).filter(|product| !product.is_empty() && !product.contains("..."));
    let mut fields = format!(
        "vendor = {}, memory = {}MiB, product_label = {}",
        gpus.vendor,
        gpus.mebibytes.unwrap_or(16 << 10),
        list(label),
    );
    if let Some(capability) = &gpus.capability {
        fields += &format!(", compute_capability = \"{capability}\"");
    }
    if gpus.mebibytes.is_none() {
        draft.assume("the memory size.");
        fields += ", source = \"assumed\"";
    }
    if let Some(Links { count, rate }) = nvlinks {
        if rate.is_none() {
            draft.assume("the rate of an NVLink.");
        }
        let gigabytes = f64::from(rate.unwrap_or(25_000)) / 1000.0;
        fields += &format!(", nvlink {{ links = {count}, rate = {gigabytes}GB/s }}");
    }
    draft.line(format!("gpu {name} {{ {fields} }}"));
    name
}

/// What a CPU list such as `0-55,112-167` shows about a NUMA node.
#[derive(Clone, Copy)]
struct CpuList {
    threads: i128,
    /// The second threads of all cores form a second range.
    has_siblings: bool,
    /// Consecutive numbers are on different sockets, as in `0,2,4`.
    alternates: bool,
}

impl CpuList {
    fn parse(text: &str) -> Option<Self> {
        let mut threads = 0;
        for range in text.split(',') {
            let (first, last) = range.split_once('-').unwrap_or((range, range));
            if let (Ok(first), Ok(last)) = (first.parse::<u16>(), last.parse::<u16>()) {
                threads += i128::from(last.saturating_sub(first)) + 1;
            }
        }

        let ranges = text.split(',').count();
        let alternates = ranges > 2 && !text.contains('-');
        (threads > 0).then_some(Self { threads, has_siblings: ranges == 2, alternates })
    }
}

/// The kernel and the file system keep about 2 % of the installed size.
fn installed(usable_bytes: i128) -> i128 {
    usable_bytes * 100 / 98
}

pub struct System<'a> {
    pub name: String,
    pub hosts: &'a [&'a Machine<'a>],
    /// The models of the hardware's `gpus` and `other_gpus`.
    pub gpu_models: Vec<String>,
    pub matrix: Option<&'a Matrix>,
    pub fabrics: &'a [Fabric],
}

impl System<'_> {
    pub fn write(&self, draft: &mut Draft) {
        draft.line(format!("system {} {{", self.name));
        if let Some(machine) = &self.hardware().instance_type {
            draft.optional(
                &format!("{} type", self.name),
                format!("instance_type = {}", quoted(machine)),
            );
        }

        self.memory(draft);
        self.cpus(draft);
        self.boot_disk(draft);
        self.nics(draft);
        self.gpus(draft);
        draft.line("}");
    }

    fn hardware(&self) -> &Hardware {
        &self.hosts[0].hardware
    }

    /// The CPU list of each NUMA node that has CPUs. A matrix shows only the nodes with GPUs.
    fn numa_nodes(&self) -> Vec<&str> {
        let all = self.hardware().numa_nodes.iter().map(String::as_str);
        let mut nodes = Vec::from_iter(all.filter(|cpus| !cpus.is_empty()));
        if nodes.is_empty() {
            for row in self.matrix.iter().flat_map(|matrix| &matrix.gpus) {
                nodes.extend(Some(&*row.cpus).filter(|cpus| !nodes.contains(cpus)));
            }
        }
        nodes
    }

    fn memory(&self, draft: &mut Draft) {
        let Some(bytes) = self.hardware().memory else {
            draft.assume("the memory size.");
            draft.line("memory = 256GiB, source = \"assumed\"");
            return;
        };
        let gibibytes = (installed(bytes) >> 30) + 1;
        draft.line(format!("memory = {gibibytes}GiB, usable_memory = {}MiB", bytes >> 20));
    }

    fn boot_disk(&self, draft: &mut Draft) {
        let sizes = self.hosts.iter().filter_map(|host| host.node?.capacity("ephemeral-storage"));
        if let Some(bytes) = sizes.min() {
            let gigabytes = (installed(bytes) / 1_000_000_000).max(1);
            draft.line(format!("disk boot {{ capacity = {gigabytes}GB }}"));
        }
    }

    fn nics(&self, draft: &mut Draft) {
        for (fabric, ports) in &self.hardware().ports {
            let Fabric { nic_name, nic, .. } = &self.fabrics[*fabric];
            draft.assume("the NIC model and its place in the host.");
            let names = self.hardware().interfaces.get(fabric).map(|names| {
                format!(
                    " {{ interfaces = [{}[index]] }}",
                    super::draft::list(names.iter().map(String::as_str))
                )
            });
            let names = names.unwrap_or_default();
            draft.line(format!(
                "nic {nic_name}[{ports}] : {nic}{names}, link cpu[0] -- {nic_name} : pcie"
            ));
        }
    }

    fn gpus(&self, draft: &mut Draft) {
        let (Some(gpus), Some(model)) = (&self.hardware().gpus, self.gpu_models.first()) else {
            return;
        };
        if let Some(what) = gpus.assumed {
            draft.assume(&format!("{what}."));
        }
        draft.line(format!("gpu[{}] : {model}", gpus.count));

        for (other, model) in self.hardware().other_gpus.iter().zip(&self.gpu_models[1..]) {
            if let Some(what) = other.assumed {
                draft.assume(&format!("{what}."));
            }
            draft.line(format!(
                "gpu {model}_card[{}] : {model}, link cpu[0] -- {model}_card : pcie",
                other.count
            ));
        }

        let Some(matrix) = self.matrix else {
            if !self.hardware().numa_nodes.is_empty() {
                draft.assume("the GPU links. Import `nvidia-smi topo -m` to add them.");
            }
            return draft.line("link cpu[0] -- gpu : pcie");
        };
        matrix_nics(draft, matrix);
        PcieTree { matrix, numa_nodes: self.numa_nodes() }.write(draft);
        Wiring::new(matrix, self.hardware().nvlinks).write(draft);
    }

    /// Writes the CPU sockets and their links. The Node's values take precedence over the matrix.
    fn cpus(&self, draft: &mut Draft) {
        let hardware = self.hardware();
        let numa_nodes = self.numa_nodes();
        let sockets = numa_nodes.len().max(1) as i128;

        // A process that is bound to one CPU sees only that CPU in the matrix.
        let listed =
            numa_nodes.first().copied().and_then(CpuList::parse).filter(|list| list.threads > 1);

        // The matrix cuts off a list of single CPUs, which then shows only their numbering.
        let whole = listed.filter(|list| !list.alternates || !hardware.numa_nodes.is_empty());

        let threads = hardware.threads.or(whole.map(|list| list.threads * sockets));
        draft.assume(match (threads, self.matrix) {
            (None, _) => "the CPUs.",
            _ if !hardware.numa_nodes.is_empty() => {
                "one socket for each NUMA node, and the threads per core."
            }
            (_, None) => "one NUMA node and no GPU links. Import `nvidia-smi topo -m` to add them.",
            (_, Some(_)) => "one socket for each NUMA node that has GPUs.",
        });
        let threads = threads.unwrap_or(64).clamp(1, 1 << 16);

        let has_siblings = hardware.has_siblings.or(whole.map(|list| list.has_siblings));
        let per_core =
            if has_siblings.unwrap_or(!hardware.is_arm) && threads % 2 == 0 { 2 } else { 1 };
        let cores = (threads / per_core / sockets).max(1);

        let architecture = if hardware.is_arm { ", architecture = arm64" } else { "" };
        draft.line(format!(
            "cpu[{sockets}] {{ cores = {cores}, threads_per_core = {per_core}{architecture} }}"
        ));
        if cores * per_core * sockets != threads {
            draft.line(format!("vcpus = {threads}"));
        }
        if sockets > 1 {
            draft.line(format!("for i in 1..{sockets} {{ link cpu[0] -- cpu[i] : smp }}"));
            match listed {
                Some(list) if list.alternates => draft.line("thread_numbering = alternating"),
                Some(list) if !list.has_siblings && per_core > 1 => {
                    draft.line("thread_numbering = adjacent")
                }
                _ => {}
            }
        }

        let cpuless = hardware.numa_nodes.iter().filter(|cpus| cpus.is_empty()).count();
        if cpuless > 0 {
            draft.line(format!("cpuless_numa_nodes = {cpuless}"));
        }
    }
}

/// Declares the NICs of a topology matrix as the array `hca`.
fn matrix_nics(draft: &mut Draft, matrix: &Matrix) {
    if matrix.nics.is_empty() {
        return;
    }

    let mut line = format!("nic hca[{}] : connectx_7", matrix.nics.len());
    if !matrix.nics.iter().any(String::is_empty) {
        line += &format!(" {{ devices = [{}[index]] }}", list(&matrix.nics));
    }
    draft.assume("the NIC model.");
    draft.line(line);
}

/// The PCIe switches that a matrix shows. Devices are identified by their column.
struct PcieTree<'a> {
    matrix: &'a Matrix,
    numa_nodes: Vec<&'a str>,
}

impl PcieTree<'_> {
    fn gpus(&self) -> Range<usize> {
        0..self.matrix.gpus.len()
    }

    fn nics(&self) -> Range<usize> {
        self.gpus().end..self.gpus().end + self.matrix.nics.len()
    }

    fn path(&self, gpu: usize, device: usize) -> &str {
        &self.matrix.gpus[gpu].paths[device]
    }

    fn is_close(&self, gpu: usize, device: usize) -> bool {
        matches!(self.path(gpu, device), "PIX" | "PXB")
    }

    /// NVLink hides the PCIe path between two GPUs, but a NIC near both shows their switch.
    fn share_switch(&self, a: usize, b: usize) -> bool {
        self.is_close(a, b) || self.nics().any(|nic| self.is_close(a, nic) && self.is_close(b, nic))
    }

    /// A switch has the number of its first GPU.
    fn switch_of(&self, gpu: usize) -> usize {
        (0..gpu).find(|other| self.share_switch(*other, gpu)).unwrap_or(gpu)
    }

    fn socket_of_gpu(&self, gpu: usize) -> usize {
        let of_gpu = &self.matrix.gpus[gpu].cpus;

        // `nvidia-smi` shortens a long CPU list.
        let exact = self.numa_nodes.iter().position(|cpus| cpus == of_gpu);
        exact
            .or_else(|| self.numa_nodes.iter().position(|cpus| cpus.starts_with(of_gpu)))
            .unwrap_or(0)
    }

    fn socket_of_nic(&self, nic: usize) -> usize {
        let on_same_socket = self.gpus().find(|gpu| !matches!(self.path(*gpu, nic), "SYS" | "SOC"));
        on_same_socket.map_or(0, |gpu| self.socket_of_gpu(gpu))
    }

    /// Links each GPU and NIC to its CPU socket, through a `bridge` if devices share a PCIe switch.
    fn write(&self, draft: &mut Draft) {
        let mut switches = BTreeMap::<usize, Vec<String>>::new();
        for gpu in self.gpus() {
            switches.entry(self.switch_of(gpu)).or_default().push(format!("gpu[{gpu}]"));
        }

        for (index, nic) in self.nics().enumerate() {
            let name = format!("hca[{index}]");
            match self.gpus().find(|gpu| self.is_close(*gpu, nic)) {
                Some(gpu) => switches.entry(self.switch_of(gpu)).or_default().push(name),
                None => {
                    draft.line(format!("link cpu[{}] -- {name} : pcie", self.socket_of_nic(nic)))
                }
            }
        }

        for (first_gpu, devices) in switches {
            let cpu = self.socket_of_gpu(first_gpu);
            let switch = format!("switch{first_gpu}");
            draft.line(match &devices[..] {
                [only] => format!("link cpu[{cpu}] -- {only} : pcie"),
                _ => format!(
                    "bridge {switch}, link cpu[{cpu}] -- {switch} : pcie, link {switch} -- \
                    [{}] : pcie",
                    devices.join(", ")
                ),
            });
        }
    }
}
