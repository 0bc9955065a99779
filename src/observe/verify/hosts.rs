//! Compares the GPUs, CPUs, memory and versions of each host with its system.

use std::collections::{BTreeMap, BTreeSet};

use super::gpus::{self, Plan, Subjects};
use super::problems::{Finding, Part, Problem};
use super::{Outcome, Subject, Verifier, node_hosts, nodes};
use crate::language::design::Architecture;
use crate::language::design::{HostId, System};
use crate::observe::evidence::facts::{Fact, Value};
use crate::support::base::compact::IntoSet as _;
use crate::support::base::names::{count_of, some_of};
use crate::support::base::{Diagnostic, Span};

/// What is known about one host.
#[derive(Clone, Default)]
pub(super) struct Status {
    hardware: Subjects<Outcome>,
    dcgm: Outcome,
    pub node: Outcome,
    /// The parts that have a finding.
    reported: BTreeSet<Part>,
    /// The figures that match. They do not suffice for a host with GPUs to pass.
    matching: BTreeSet<&'static str>,
}

impl Status {
    pub fn has_gpu_finding(&self) -> bool {
        self.reported.contains(&Part::Gpu)
    }

    fn is_faulty(&self) -> bool {
        !self.reported.is_empty() || self.dcgm == Outcome::Failed
    }
}

/// The planned NVLinks, by the index of the system.
type Plans = BTreeMap<usize, Plan>;

/// Returns the hosts that have a fault, including those that already have a finding about their
/// GPU driver.
pub(super) fn check(v: &mut Verifier, without_driver: &BTreeSet<HostId>) -> BTreeSet<HostId> {
    let hosts = &v.c.design.hosts;
    let mut plans = Plans::new();
    for host in hosts.iter() {
        plans.entry(host.system.id.index()).or_insert_with(|| Plan::new(v, &host.system));
    }

    let mut statuses = vec![Status::default(); hosts.len()];
    for id in without_driver {
        let status = &mut statuses[id.index()];
        status.hardware.inventory = Outcome::Failed;
        status.reported.insert(Part::Gpu);
    }

    check_hardware(v, &plans, &mut statuses);
    for id in super::numa::check(v, |id| statuses[id.index()].reported.contains(&Part::Cpu)) {
        statuses[id.index()].hardware.inventory = Outcome::Failed;
    }
    check_diagnostics(v, &mut statuses);
    nodes::check(v, &mut statuses);
    check_versions(v);

    name_matches(v, &statuses);
    cover(v, &plans, &statuses);
    super::affinity::check(v);
    hosts.ids().into_iter().filter(|id| statuses[id.index()].is_faulty()).into_set()
}

/// Compares each report with its host's system, for the four hardware rows of the coverage table.
fn check_hardware(v: &mut Verifier, plans: &Plans, statuses: &mut [Status]) {
    for fact in v.facts() {
        let Some(id) = v.identity.host_of(fact) else { continue };
        let system = &v.c.design.hosts[id].system;
        let mut found = findings(system, &plans[&system.id.index()], fact);

        if let (Value::Gpus(all), Finding::Passed | Finding::Nothing) =
            (&fact.value, &found.inventory)
        {
            let pool = v.c.nodes.pool_of_host[id].map(|pool| &v.c.design.pools[pool]);
            let mig = pool.and_then(|pool| pool.gpu.as_ref()?.mig.as_ref());
            if let Some(finding) = gpus::partitions(all, mig.map_or(&[], |mig| &mig.layout)) {
                found.inventory = finding;
            }
        }

        let Status { hardware, reported, matching, .. } = &mut statuses[id.index()];
        if matches!(found.inventory, Finding::Nothing) && !fact.is_partial {
            matching.extend(figure_in(fact));
        }

        let rows = [
            (found.inventory, &mut hardware.inventory),
            (found.health, &mut hardware.health),
            (found.nvlinks, &mut hardware.nvlinks),
            (found.nvlink_errors, &mut hardware.nvlink_errors),
        ];
        for (finding, outcome) in rows {
            match finding {
                Finding::Nothing => {}
                Finding::Passed => outcome.record_fact(fact, Outcome::Passed),
                Finding::Doubt(reason) => v.skip(fact.at, reason),
                Finding::Failed(problem) => {
                    outcome.record_fact(fact, Outcome::Failed);
                    // Several tools show the same fault, so the GPUs, the CPUs and the memory are
                    // each reported once.
                    if reported.insert(problem.part()) {
                        v.report_host(problem.diagnostic(&v.name(Some(id))), fact.at, Some(id));
                    }
                }
            }
        }
    }
}

fn figure_in(fact: &Fact) -> Option<&'static str> {
    match fact.value {
        Value::Threads(_) => Some("CPU count"),
        Value::Memory { .. } => Some("memory size"),
        Value::Matrix(_) => Some("GPU count"),
        _ => None,
    }
}

/// Says what matches on the hosts that have too little evidence to pass.
fn name_matches(v: &mut Verifier, statuses: &[Status]) {
    let mut hosts = BTreeMap::<&str, usize>::new();
    for status in statuses.iter().filter(|status| !status.hardware.inventory.is_checked()) {
        for figure in &status.matching {
            *hosts.entry(figure).or_default() += 1;
        }
    }

    for (figure, count) in hosts {
        let hosts = count_of(count, "host");
        v.out.remarks.push(format!(
            "the {figure} matches on {hosts}; the GPU model is not checked \
            without `nvidia-smi` or `amd-smi`"
        ));
    }
}

fn findings<'a>(system: &'a System, plan: &'a Plan, fact: &'a Fact) -> Subjects<Finding<'a>> {
    let problem = match &fact.value {
        Value::Gpus(gpus) => return gpus::of_report(system, plan, fact, gpus),
        Value::Matrix(matrix) => return gpus::of_matrix(system, plan, fact, matrix),
        Value::Threads(count) => thread_problem(system, *count),
        Value::Memory { bytes } => memory_problem(system, *bytes),
        Value::Architecture(found) => {
            let planned =
                if system.architecture() == Architecture::Arm64 { "aarch64" } else { "x86_64" };
            if found == planned {
                return Subjects::default();
            }
            Some(Problem::Architecture { found, planned })
        }
        _ => return Subjects::default(),
    };

    Subjects::only_inventory(match problem {
        Some(problem) => Finding::Failed(problem),
        // Without a report about the GPUs, a GPU host has not passed.
        None if system.gpu_model().is_some() => Finding::Nothing,
        None => Finding::Passed,
    })
}

/// Adds the coverage rows about hosts. Each row counts only the nodes that have its hardware.
fn cover(v: &mut Verifier, plans: &Plans, statuses: &[Status]) {
    let mut hardware = Subjects::<Vec<_>>::default();
    let mut nodes = Vec::new();
    let mut dcgm = Vec::new();
    for id in node_hosts(v.c) {
        let status = &statuses[id.index()];
        let system = &v.c.design.hosts[id].system;
        hardware.inventory.push((id, status.hardware.inventory));
        nodes.push((id, status.node));

        let Some(gpu) = system.gpu_model() else { continue };
        hardware.health.push((id, status.hardware.health));
        // Only NVIDIA GPUs have a compute capability.
        if gpu.compute_capability.is_some() {
            dcgm.push((id, status.dcgm));
        }
        if plans[&system.id.index()].has_links() {
            hardware.nvlinks.push((id, status.hardware.nvlinks));
            hardware.nvlink_errors.push((id, status.hardware.nvlink_errors));
        }
    }

    v.cover_hosts(Subject::Hosts, hardware.inventory);
    v.cover_hosts(Subject::GpuHealth, hardware.health);
    v.cover_hosts(Subject::NvLinks, hardware.nvlinks);
    v.cover_hosts(Subject::NvLinkErrors, hardware.nvlink_errors);
    v.cover_hosts(Subject::Nodes, nodes);
    v.cover_hosts(Subject::GpuDiagnostics, dcgm);
}

/// Judges DCGM's results. A failure is not reported if another tool has shown a GPU fault.
fn check_diagnostics(v: &mut Verifier, statuses: &mut [Status]) {
    for fact in v.facts() {
        let host = v.identity.host_of(fact);

        if let Value::Diagnostics { failures, .. } = &fact.value
            && !failures.is_empty()
        {
            if let Some(id) = host {
                let status = &mut statuses[id.index()];
                status.dcgm.record(Outcome::Failed);
                if status.has_gpu_finding() {
                    continue;
                }
            }
            report_diagnostics(v, failures, fact.at, host);
        }

        if let Value::TestedGpus(tested) = fact.value
            && let Some(id) = host
        {
            let planned = v.c.design.hosts[id].system.gpus().count();
            if tested.is_some_and(|tested| tested < planned) {
                v.skip(fact.at, "DCGM tested fewer GPUs than the host must have");
            } else {
                statuses[id.index()].dcgm.record_fact(fact, Outcome::Passed);
            }
        }
    }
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
        diagnostic.with_severity(crate::support::base::Severity::Warning).help(help)
    } else {
        diagnostic.help("drain the node and have the GPU serviced")
    };
    v.report_host(diagnostic, at, host);
}

fn thread_problem(system: &System, found: i64) -> Option<Problem<'static>> {
    let planned = system.threads();
    (found != planned).then_some(Problem::Threads { found, planned })
}

/// The tolerance of 4 % still detects one failed DIMM out of 16.
fn memory_problem(system: &System, bytes: f64) -> Option<Problem<'static>> {
    let gibibyte = f64::from(1 << 30);
    let planned = system.usable_memory?.whole() as f64 / gibibyte;
    let found = bytes / gibibyte;
    (found < 0.96 * planned).then_some(Problem::Memory { found, planned })
}

/// Software that should have one version on all hosts of a system.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Software<'a> {
    GpuDriver,
    NicFirmware { card: &'a str, chip: &'a str },
}

/// The hosts that have each version, and where they report it.
type Installations<'a> = BTreeMap<&'a str, BTreeMap<HostId, Span>>;

fn version_in(fact: &Fact) -> Option<(Software<'_>, &str)> {
    match &fact.value {
        Value::Gpus(gpus) => Some((Software::GpuDriver, &gpus.first()?.driver)),
        Value::Port(port) => {
            // The first part of a firmware version identifies most cards, but ConnectX-9 and
            // BlueField-4 share theirs.
            let card = port.firmware.split('.').next()?;
            Some((Software::NicFirmware { card, chip: &port.chip }, &port.firmware))
        }
        _ => None,
    }
}

/// Reports the versions that a minority of equal hosts has.
fn check_versions(v: &mut Verifier) {
    let mut all = BTreeMap::<_, Installations>::new();
    for fact in v.facts() {
        let Some((software, version)) = version_in(fact) else { continue };
        let Some(host) = v.identity.host_of(fact) else { continue };
        if version.starts_with(|c: char| c.is_ascii_digit()) {
            let system = v.c.design.hosts[host].system.id.index();
            let installations = all.entry((system, software)).or_default();
            installations.entry(version).or_default().entry(host).or_insert(fact.at);
        }
    }

    for ((_, software), installations) in all {
        report_rare_versions(v, software, &installations);
    }
}

fn report_rare_versions(v: &mut Verifier, software: Software, installations: &Installations) {
    let Some((common, majority)) = installations.iter().max_by_key(|(_, hosts)| hosts.len()) else {
        return;
    };

    let what = match software {
        Software::GpuDriver => "the GPU driver",
        Software::NicFirmware { .. } => "the NIC firmware",
    };

    for (version, hosts) in installations.iter().filter(|(version, _)| *version != common) {
        let Some((first, at)) = hosts.first_key_value() else { continue };
        let names =
            Vec::from_iter(hosts.keys().map(|id| format!("`{}`", v.c.design.hosts[*id].name)));
        let others = match majority.keys().filter(|host| !hosts.contains_key(host)).count() {
            0 => "another device of the same host".into(),
            count => count_of(count, "equal host"),
        };
        let message =
            format!("{what} on {} is {version}, but {common} on {others}", some_of(&names));
        let diagnostic =
            Diagnostic::warning("AIC2006", message).help("install the same version on all hosts");
        v.report_host(diagnostic, *at, Some(*first));
    }
}
