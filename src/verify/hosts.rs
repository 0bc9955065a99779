//! Compares the GPUs, CPUs, memory and versions of each host with its system.

use std::collections::{BTreeMap, BTreeSet};

use super::identity::Device;
use super::{Outcomes, Verifier, record};
use crate::base::names::{count_of, some_of};
use crate::base::sheet::key;
use crate::base::{Diagnostic, Span};
use crate::design::{HostId, System};
use crate::evidence::facts::{Gpu, Value};
use crate::evidence::kubernetes::KubeNode;
use crate::evidence::topology_matrix::Matrix;
use crate::nodes::resources::is_gpu;

/// A problem, as the rest of a sentence about the host, and the help.
type Problem = (String, &'static str);

const CHECK_HARDWARE: &str = "check the hardware, or correct the system in the design";

/// Returns the hosts that have a fault.
pub(super) fn check(v: &mut Verifier) -> BTreeSet<HostId> {
    let hosts = &v.c.design.hosts;
    let (mut outcomes, mut health): (Outcomes, Outcomes) =
        (vec![None; hosts.len()], vec![None; hosts.len()]);
    // A missing GPU shows in several tools, so only the first GPU problem of a host is reported.
    let mut reported = BTreeSet::new();
    for fact in v.facts() {
        let host = v.identity.host_of(fact);
        if let Value::Diagnostics { passed, failures } = &fact.value {
            let outcome = host
                .filter(|_| *passed > 0 || !failures.is_empty())
                .map(|id| &mut health[id.index()]);
            outcome.into_iter().for_each(|outcome| record(outcome, failures.is_empty()));
            report_diagnostics(v, failures, fact.at, host);
        }
        let Some(id) = host else { continue };
        let system: &System = &hosts[id].system;
        let (part, problem) = match &fact.value {
            Value::Gpus(gpus) => ("gpu", gpu_problem(system, gpus)),
            Value::Matrix(matrix) => ("gpu", matrix_problem(v, id, matrix)),
            Value::NvLinks { inactive, .. } => ("gpu", nvlink_problem(v, id, *inactive)),
            Value::Threads(count) => ("cpu", thread_problem(system, *count)),
            Value::Memory { bytes } => ("memory", memory_problem(system, *bytes)),
            _ => continue,
        };
        // Without a report about the GPUs, a GPU host has not passed.
        if problem.is_some() || part == "gpu" || system.gpu_model().is_none() {
            record(&mut outcomes[id.index()], problem.is_none());
        }
        if let Some((problem, help)) = problem.filter(|_| reported.insert((id, part))) {
            let diagnostic = Diagnostic::error("AIC2005", format!("{} {problem}", v.name(host)));
            v.report_host(diagnostic.help(help), fact.at, host);
        }
    }
    let nodes = check_nodes(v, &reported);
    check_versions(v);
    let is_node = |id: HostId| v.c.nodes.pool_of_host[id].is_some();
    let of = |all: &Outcomes, is_counted: &dyn Fn(HostId) -> bool| -> Outcomes {
        hosts.with_ids().filter(|(id, _)| is_counted(*id)).map(|(id, _)| all[id.index()]).collect()
    };
    let has_dcgm = |id: HostId| {
        is_node(id)
            && hosts[id].system.gpu_model().is_some_and(|gpu| gpu.compute_capability.is_some())
    };
    let rows = [
        ("hosts", of(&outcomes, &is_node)),
        ("Kubernetes nodes", of(&nodes, &is_node)),
        ("GPU diagnostics", of(&health, &has_dcgm)),
    ];
    rows.into_iter().for_each(|(subject, outcomes)| v.cover(subject, outcomes));
    let has_failed =
        |id: &HostId| [&outcomes, &health].iter().any(|all| all[id.index()] == Some(false));
    hosts.ids().into_iter().filter(has_failed).collect()
}

fn report_diagnostics(v: &mut Verifier, failures: &[String], at: Span, host: Option<HostId>) {
    let Some(first) = failures.first() else { return };
    let diagnostic = Diagnostic::error(
        "AIC2007",
        format!("DCGM diagnostics failed on {}: {first}", v.name(host)),
    );
    let diagnostic = if first.contains("Cannot open library") {
        diagnostic.help("the test could not load the driver; fix its container and repeat it")
    } else if first.contains("memory copy utilization") {
        let help = "let the GPU idle and repeat the test; this is a known false alarm after a \
            load (NVIDIA/DCGM#272)";
        diagnostic.with_severity(crate::base::Severity::Warning).help(help)
    } else {
        diagnostic.help("drain the node and have the GPU serviced")
    };
    v.report_host(diagnostic, at, host);
}

fn count_problem(system: &System, count: usize) -> Option<Problem> {
    let planned = system.gpus().count();
    (count != planned).then(|| {
        (format!("has {}, but the design has {planned}", count_of(count, "GPU")), CHECK_HARDWARE)
    })
}

fn gpu_problem(system: &System, gpus: &[Gpu]) -> Option<Problem> {
    let buses: BTreeSet<&String> = gpus.iter().map(|gpu| &gpu.bus).collect();
    let count = if gpus.iter().any(|gpu| gpu.bus.is_empty()) { gpus.len() } else { buses.len() };
    let of_gpu = |(index, gpu): (usize, &Gpu)| {
        let model = system.gpu_model()?;
        let is_other = !gpu.name.is_empty()
            && model.product_label.iter().all(|label| key(label) != key(&gpu.name));
        if is_other && !model.product_label.is_empty() {
            return Some((
                format!("has GPU model {}, but the design has `{}`", gpu.name, model.name),
                CHECK_HARDWARE,
            ));
        }
        // A slot can have fewer lanes than its GPU.
        let has_narrow_slots =
            system.links.iter().any(|link| link.lanes.is_some_and(|lanes| lanes < 16));
        let has_planned_lanes =
            !has_narrow_slots && system.links.iter().any(|link| link.lanes.is_some());
        if let Some((lanes, max)) =
            gpu.lanes.filter(|(lanes, max)| lanes < max && has_planned_lanes)
        {
            return Some((
                format!("runs GPU {index} with {lanes} of {max} PCIe lanes"),
                "reseat the GPU or its riser",
            ));
        }
        Some((
            format!("reports {} on GPU {index}", gpu.faults.first()?),
            "check cooling and power, and run `dcgmi diag -r 3`",
        ))
    };
    count_problem(system, count).or_else(|| gpus.iter().enumerate().find_map(of_gpu))
}

/// The planned path between each pair of GPUs that NVLink connects.
fn planned_nvlinks(v: &Verifier, host: HostId) -> Vec<(usize, usize, String)> {
    let system = &v.c.design.hosts[host].system;
    let Some(graph) = v.c.topology.graph(system) else { return Vec::new() };
    let gpus = || system.gpus().map(|(id, _)| id).enumerate();
    let pairs = gpus().flat_map(|a| gpus().skip(a.0 + 1).map(move |b| (a, b)));
    pairs
        .map(|(a, b)| (a.0, b.0, graph.path(a.1, b.1).text()))
        .filter(|(.., path)| path.starts_with("NV"))
        .collect()
}

fn matrix_problem(v: &Verifier, host: HostId, matrix: &Matrix) -> Option<Problem> {
    count_problem(&v.c.design.hosts[host].system, matrix.gpus.len()).or_else(|| {
        let mut planned = planned_nvlinks(v, host).into_iter();
        let (a, b, path) = planned.find(|(a, b, path)| matrix.gpus[*a].paths[*b] != *path)?;
        let problem = format!(
            "connects GPU {a} and GPU {b} with {}, but the design has {path}",
            matrix.gpus[a].paths[b]
        );
        Some((problem, "check the NVLink bridges or NVIDIA Fabric Manager"))
    })
}

fn nvlink_problem(v: &Verifier, host: HostId, inactive: usize) -> Option<Problem> {
    (inactive > 0 && !planned_nvlinks(v, host).is_empty()).then(|| {
        (
            format!("has {}", count_of(inactive, "inactive NVLink")),
            "check the NVLink bridges or NVIDIA Fabric Manager",
        )
    })
}

fn thread_problem(system: &System, count: i64) -> Option<Problem> {
    (count != system.threads()).then(|| {
        (
            format!("has {count} CPU threads, but the design has {}", system.threads()),
            "check the SMT setting in the firmware, and the CPU model",
        )
    })
}

/// The tolerance of 4 % still detects one failed DIMM out of 16.
fn memory_problem(system: &System, bytes: f64) -> Option<Problem> {
    let planned = system.usable_memory?.whole() as f64;
    let [real, expected] = [bytes, planned].map(|bytes| bytes / f64::from(1 << 30));
    (bytes < 0.96 * planned).then(|| {
        (
            format!("has {real:.0} GiB of usable memory, but the design expects {expected:.0} GiB"),
            CHECK_HARDWARE,
        )
    })
}

fn check_nodes(v: &mut Verifier, reported: &BTreeSet<(HostId, &str)>) -> Outcomes {
    let mut outcomes = vec![None; v.c.design.hosts.len()];
    // As in `aic import`, the last entry of a node counts.
    let all =
        v.observed.of_kind("Node").map(KubeNode).filter(|node| node.capacity("cpu").is_some());
    let last: BTreeMap<&str, KubeNode> = all.clone().map(|node| (node.name(), node)).collect();
    for node in all.filter(|node| std::ptr::eq(last[node.name()].0, node.0)) {
        let Some(Device::Host(id)) = v.identity.named(node.name()) else { continue };
        let is_down = node
            .0
            .all("status.conditions.*")
            .any(|entry| entry.str("type") == "Ready" && entry.str("status") != "True");
        let planned =
            v.c.nodes.allocatable(id).into_iter().flatten().filter(|(name, _)| name.contains('/'));
        let mut short =
            planned.filter(|(name, amount)| node.allocatable(name).unwrap_or(0) < **amount);
        let problem = match short.next() {
            _ if is_down => Some(("is not Ready".to_owned(), false)),
            Some((name, amount)) => {
                let actual = node.allocatable(name).unwrap_or(0);
                Some((
                    format!("offers {actual} {name}, but the design has {amount}"),
                    is_gpu(name) && reported.contains(&(id, "gpu")),
                ))
            }
            None => None,
        };
        record(&mut outcomes[id.index()], problem.is_none());
        if let Some((problem, false)) = problem {
            let diagnostic =
                Diagnostic::error("AIC2005", format!("node `{}` {problem}", node.name()));
            v.report_host(
                diagnostic.help("check the kubelet and the device plugin on the node"),
                node.0.span_at("metadata.name"),
                Some(id),
            );
        }
    }
    outcomes
}

/// Reports the versions that a minority of equal hosts has.
fn check_versions(v: &mut Verifier) {
    type Hosts = BTreeMap<HostId, Span>;
    let mut versions: BTreeMap<(usize, &str, &str), BTreeMap<&str, Hosts>> = BTreeMap::new();
    for fact in v.facts() {
        let Some(host) = v.identity.host_of(fact) else { continue };
        let (what, version) = match &fact.value {
            Value::Gpus(gpus) => ("the GPU driver", gpus.first().map_or("", |gpu| &gpu.driver)),
            Value::Port(port) => ("the NIC firmware", &*port.firmware),
            _ => continue,
        };
        // The first part of a firmware version identifies the card.
        let card = if what.contains("NIC") { version.split('.').next().unwrap_or("") } else { "" };
        if version.starts_with(|c: char| c.is_ascii_digit()) {
            let key = (v.c.design.hosts[host].system.id.index(), what, card);
            versions
                .entry(key)
                .or_default()
                .entry(version)
                .or_default()
                .entry(host)
                .or_insert(fact.at);
        }
    }
    for ((_, what, _), versions) in versions {
        let Some((common, majority)) = versions.iter().max_by_key(|(_, hosts)| hosts.len()) else {
            continue;
        };
        for (version, hosts) in versions.iter().filter(|(version, _)| *version != common) {
            let names = Vec::from_iter(
                hosts.keys().map(|host| format!("`{}`", v.c.design.hosts[*host].name)),
            );
            let message = format!(
                "{what} on {} is {version}, but {common} on {}",
                some_of(&names),
                count_of(majority.len(), "equal host")
            );
            if let Some((host, at)) = hosts.first_key_value() {
                v.report_host(
                    Diagnostic::warning("AIC2006", message)
                        .help("install the same version on all hosts"),
                    *at,
                    Some(*host),
                );
            }
        }
    }
}
