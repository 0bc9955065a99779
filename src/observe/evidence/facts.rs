//! The values that readers extract from the output of tools.
#![allow(missing_docs, reason = "the fields are named after the columns of the tools")]

use std::collections::BTreeMap;

use super::topology_matrix::Matrix;
use crate::support::base::Span;

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Fact {
    /// The host that ran the tool, if the file names it.
    pub host: Box<str>,
    /// The test and its target, such as `all-reduce unit-0`, if an acceptance script ran it.
    pub label: Box<str>,
    pub at: Span,
    pub value: Value,
    /// The reader did not understand all of the output, so the fact can show only faults.
    pub(crate) is_partial: bool,
    /// The output may have been shortened, so a device that it lacks is not a fault.
    pub(crate) may_be_cut: bool,
    /// The link also stands for the equal report of its other end.
    pub(crate) is_mirrored: bool,
}

#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Value {
    Gpus(Vec<Gpu>),
    Matrix(Matrix),
    /// The totals of a host. `Gpus` has the links of each GPU.
    NvLinks {
        active: usize,
        inactive: usize,
    },
    Threads(i64),
    /// The CPU list of each NUMA node. It is empty for a node without CPUs.
    NumaNodes(Vec<String>),
    Memory {
        bytes: f64,
    },
    Port(Port),
    /// The IP addresses of each interface.
    Interfaces(BTreeMap<String, Vec<ipnet::IpNet>>),
    Routes(Vec<Route>),
    Link(Box<Link>),
    Collective(Box<Collective>),
    Rdma {
        device: String,
        gbps: f64,
    },
    Disk(Disk),
    /// The DCGM tests that passed, and the reasons of those that failed.
    Diagnostics {
        passed: usize,
        failures: Vec<String>,
    },
    /// The mean GPU utilisation of a pod, from 0 to 1.
    Utilisation {
        namespace: String,
        pod: String,
        busy: f64,
    },
    /// The least number of GPUs that passed a hardware test of DCGM. `None` means all GPUs.
    TestedGpus(Option<usize>),
    /// The error counters of an InfiniBand port that exceed their limit, with value and limit.
    PortErrors {
        port: Endpoint,
        counters: Vec<(&'static str, f64, f64)>,
    },
    /// The CPU architecture, as Linux names it.
    Architecture(String),
    ThreadsPerCore(i64),
    /// A program is not installed.
    MissingTool(String),
    /// A test did not finish.
    Failure {
        tool: &'static str,
        reason: String,
    },
}

impl Value {
    pub fn is_failure(&self) -> bool {
        match self {
            Self::Failure { .. } => true,
            Self::Diagnostics { failures, .. } => !failures.is_empty(),
            Self::Collective(run) => run.error.is_some(),
            _ => false,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Gpu {
    pub name: String,
    pub bus: String,
    pub driver: String,
    /// The current and the maximum number of PCIe lanes.
    pub lanes: Option<(f64, f64)>,
    /// The active error conditions.
    pub faults: Vec<&'static str>,
    pub(crate) uuid: String,
    pub(crate) index: Option<usize>,
    pub(crate) pci_id: String,
    /// Whether one of AMD's tools has reported the GPU.
    pub(crate) is_amd: bool,
    pub(crate) mebibytes: Option<f64>,
    /// Whether the output would show uncorrectable ECC errors and overheating.
    pub(crate) shows_health: bool,
    /// The rate in GB/s of each active NVLink, by its number.
    pub(crate) links: Option<BTreeMap<u8, f64>>,
    /// The highest error count of each NVLink, by its number.
    pub(crate) link_errors: BTreeMap<u8, f64>,
    pub(crate) mig: Mig,
}

/// Whether a GPU is partitioned.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum Mig {
    #[default]
    Unknown,
    Off,
    /// The report does not list the instances.
    On,
    /// The profile of each instance, sorted.
    Instances(Vec<String>),
}

impl Mig {
    pub fn of_mode(text: &str) -> Self {
        match text {
            "Enabled" => Self::On,
            "Disabled" => Self::Off,
            _ => Self::Unknown,
        }
    }

    pub fn add(&mut self, profile: &str) {
        match self {
            Self::Instances(all) => {
                all.push(profile.to_owned());
                all.sort();
            }
            _ => *self = Self::Instances(vec![profile.to_owned()]),
        }
    }
}

/// A network interface or an RDMA port of a host.
#[derive(Clone, Debug, Default)]
pub struct Port {
    pub name: String,
    /// `active`, `down`, or `init` if an InfiniBand port waits for a subnet manager.
    pub state: String,
    pub gbps: Option<f64>,
    pub firmware: String,
    /// The number of the card's chip, such as `4129`. Empty if the output lacks it.
    pub(crate) chip: String,
    pub guid: Option<u64>,
    pub(crate) is_ethernet: Option<bool>,
}

/// One next hop of a route. `to` is `None` for a default route, and `via` on the link itself.
#[derive(Clone, Debug)]
pub struct Route {
    pub to: Option<ipnet::IpNet>,
    pub via: Option<std::net::IpAddr>,
    pub interface: String,
}

/// One end of a link. An empty `device` is the host that ran the tool.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Endpoint {
    pub device: String,
    pub port: String,
    /// The port description, which LLDP also sends.
    pub description: String,
    pub guid: Option<u64>,
}

#[derive(Clone, Debug, Default)]
pub struct Link {
    pub local: Endpoint,
    /// `None` if the port is down.
    pub remote: Option<Endpoint>,
    pub gbps: Option<f64>,
    /// Whether the report lists all links of the local device.
    pub is_complete: bool,
    /// The cable is there, but no subnet manager has activated the ports.
    pub(crate) is_inactive: bool,
}

/// A run of nccl-tests or rccl-tests.
#[derive(Clone, Debug, Default)]
pub struct Collective {
    /// The host of each rank.
    pub hosts: Vec<String>,
    pub ranks: usize,
    pub gpu: String,
    /// The message size in bytes, and the bus bandwidth in GB/s.
    pub series: Vec<(u64, f64)>,
    pub is_all_reduce: bool,
    pub is_finished: bool,
    pub uses_sockets: bool,
    pub error: Option<String>,
    /// The collective, such as `all_gather`. Empty if it is not known.
    pub(crate) name: &'static str,
}

/// The jobs of a fio run. Rates are in bytes per second.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    pub job: String,
    pub read: f64,
    pub write: f64,
    pub sync_p99_ms: Option<f64>,
}

/// The tool of a [`Value::Failure`] if the driver has lost a GPU or cannot start.
pub(crate) const GPU_DRIVER: &str = "the GPU driver";

pub(crate) const THERMAL_SLOWDOWN: &str = "thermal slowdown";
pub(crate) const POWER_BRAKE_SLOWDOWN: &str = "power brake slowdown";
pub(crate) const HARDWARE_SLOWDOWN: &str = "hardware slowdown";

/// Whether one of [`Gpu::faults`] only lowers the clocks.
pub(crate) fn is_slowdown(fault: &str) -> bool {
    [THERMAL_SLOWDOWN, POWER_BRAKE_SLOWDOWN, HARDWARE_SLOWDOWN].contains(&fault)
}
