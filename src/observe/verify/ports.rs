//! Compares the states, rates and error counters of ports with their planned cables.

use std::collections::{BTreeMap, BTreeSet};

use super::cables::{Cables, LinkGroup, label};
use super::identity::{Device, Socket};
use super::{Outcome, Subject, Verifier};
use crate::language::design::Fabric;
use crate::observe::evidence::facts::{Endpoint, Fact, Port, Value};
use crate::plan::topology::End;
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Severity, Span};

/// What a host reports about one of its ports.
pub(super) struct Report<'a> {
    pub fact: &'a Fact,
    pub port: &'a Port,
    pub host: Device,
    /// The planned link on this port.
    pub link: Option<usize>,
}

fn reports<'a>(v: &Verifier<'a>) -> Vec<Report<'a>> {
    let mut out = Vec::new();
    for fact in v.facts() {
        if let Value::Port(port) = &fact.value
            && let Some(host) = v.identity.device_of(fact)
        {
            let link = v.identity.plug(host, &port.name).map(|plug| plug.link);
            out.push(Report { fact, port, host, link });
        }
    }
    out
}

/// Judges what hosts report about their own ports. Returns the links whose host port is up. Absent
/// and slow links are only recorded in `cables`, for the caller to report.
pub(super) fn check(cables: &mut Cables) -> BTreeSet<usize> {
    let reports = reports(cables.v);
    let mut states = States { infiniband: infiniband_ports(&reports), ..States::default() };

    // A port has its own row in the coverage table, apart from its cable. Both are indexed by link.
    let mut outcomes = vec![Outcome::NotChecked; cables.outcomes.len()];
    for report in &reports {
        if let Some(link) = report.link {
            let outcome = states.record(cables, report, link);
            outcomes[link].record_fact(report.fact, outcome);
        }
    }

    // A NIC that has failed is missing from its host's list, instead of being down.
    for list in device_lists(&reports) {
        for link in list.lost_rails(cables.v) {
            cables.absent.insert(link, list.at);
            outcomes[link].record(Outcome::Failed);
        }
    }
    for group in states.without_subnet_manager.into_values() {
        report_missing_subnet_manager(cables, group);
    }

    let has_finding = |link: usize| {
        cables.outcomes[link] == Outcome::Failed
            || cables.absent.contains_key(&link)
            || cables.slow.contains_key(&link)
    };
    super::unnamed_ports::check(cables.v, &reports, &mut outcomes, &has_finding);

    cover(cables.v, Subject::HostPorts, &outcomes, |fabric| !fabric.management);
    states.active
}

fn infiniband_ports<'a>(reports: &[Report<'a>]) -> BTreeMap<Device, BTreeSet<&'a str>> {
    let mut by_host = BTreeMap::<_, BTreeSet<&str>>::new();
    for Report { port, host, .. } in reports {
        let names = by_host.entry(*host).or_default();
        if port.is_ethernet == Some(false) {
            names.insert(&port.name);
        }
    }
    by_host
}

#[derive(Default)]
struct States<'a> {
    /// The ports of each host that run InfiniBand.
    infiniband: BTreeMap<Device, BTreeSet<&'a str>>,
    /// The links whose host port is up.
    active: BTreeSet<usize>,
    /// The links that wait for a subnet manager, by fabric.
    without_subnet_manager: BTreeMap<crate::language::design::FabricId, LinkGroup>,
}

impl States<'_> {
    /// Notes the link as active, absent or without a subnet manager. Returns the port's outcome.
    fn record(&mut self, cables: &mut Cables, report: &Report, link: usize) -> Outcome {
        let Report { port, fact, .. } = report;
        let has_wrong_mode =
            port.is_ethernet == Some(true) && cables.v.fabric_of(link).is_infiniband();
        let has_finding = cables.outcomes[link] == Outcome::Failed;

        match &*port.state {
            "active" if has_wrong_mode => self.judge_ethernet_mode(cables, report, link),
            "active" => {
                self.active.insert(link);
                cables.check_rate(link, port.gbps, fact.at)
            }
            "down" | "init" if has_finding => Outcome::Failed,
            "down" => {
                cables.absent.insert(link, fact.at);
                Outcome::Failed
            }
            "init" => {
                let fabric = cables.v.c.topology.links[link].fabric();
                self.without_subnet_manager
                    .entry(fabric)
                    .or_insert(LinkGroup::new(fact.at))
                    .links
                    .push(link);
                Outcome::Failed
            }
            _ => Outcome::NotChecked,
        }
    }

    /// Reports a port that runs Ethernet on an InfiniBand link. The port is skipped if the host has
    /// enough other InfiniBand ports, because then only their names differ from the design.
    fn judge_ethernet_mode(&self, cables: &mut Cables, report: &Report, link: usize) -> Outcome {
        let v = &mut *cables.v;
        let planned =
            v.links_of(report.host).filter(|link| v.fabric_of(*link).is_infiniband()).count();
        if self.infiniband[&report.host].len() >= planned {
            v.skip(
                report.fact.at,
                "the host names its ports differently; set `devices` in the design",
            );
            return Outcome::NotChecked;
        }

        let message = format!("the port of InfiniBand cable {} runs Ethernet", label(v.c, link));
        let diagnostic = Diagnostic::error("AIC2004", message).at(report.fact.at, "reported here");
        cables.report(diagnostic.help("set `LINK_TYPE_P1=IB` with mlxconfig"), &[link]);
        Outcome::Failed
    }
}

fn report_missing_subnet_manager(cables: &mut Cables, LinkGroup { mut links, at }: LinkGroup) {
    links.sort_unstable();
    links.dedup();

    let subject = match links[..] {
        [only] => format!("cable {} is", label(cables.v.c, only)),
        _ => format!("{} are", count_of(links.len(), "cable")),
    };
    let message = format!("{subject} up, but not activated by a subnet manager");
    let diagnostic = Diagnostic::warning("AIC2003", message).at(at, "reported here");
    cables.report(diagnostic.help("check that OpenSM or UFM is running"), &links);
}

/// The RDMA devices that one file lists for a host, and the planned links among them.
struct DeviceList<'a> {
    host: Device,
    at: Span,
    names: BTreeSet<&'a str>,
    links: BTreeSet<usize>,
}

/// Groups the `mlx5_` devices by host and file. Output that was not fully understood is ignored.
fn device_lists<'a>(reports: &[Report<'a>]) -> Vec<DeviceList<'a>> {
    let mut lists = BTreeMap::new();
    for &Report { fact, port, host, link } in reports {
        if !port.name.starts_with("mlx5_") || fact.is_partial {
            continue;
        }

        let empty =
            DeviceList { host, at: fact.at, names: BTreeSet::new(), links: BTreeSet::new() };
        let list = lists.entry((host, fact.at.file)).or_insert(empty);
        list.names.insert(&port.name);
        list.links.extend(link);
    }
    lists.into_values().collect()
}

impl DeviceList<'_> {
    /// The rails that the list lacks, if it has most of them and is too short to have all.
    fn lost_rails(&self, v: &Verifier) -> Vec<usize> {
        let rails =
            Vec::from_iter(v.links_of(self.host).filter(|link| v.fabric_of(*link).is_training()));
        let lost = Vec::from_iter(rails.iter().copied().filter(|link| !self.links.contains(link)));

        let has_most = 4 * lost.len() <= rails.len();
        let unplanned_devices = self.names.len().saturating_sub(self.links.len());
        if has_most && unplanned_devices < lost.len() { lost } else { Vec::new() }
    }
}

/// An error counter that is above its limit.
struct Excess {
    name: &'static str,
    count: f64,
    limit: f64,
}

impl Excess {
    fn factor(&self) -> f64 {
        self.count / self.limit
    }

    /// Counters grow from their last reset, so only a tenfold excess is an error.
    fn diagnostic(&self, subject: &str, at: Span) -> Diagnostic {
        let Self { name, count, limit } = self;
        let severity = if self.factor() > 10.0 { Severity::Error } else { Severity::Warning };
        let message = format!("{subject} has {name} {count}, but the limit is {limit}");
        let help = "reset the counters with `perfquery -R`; if they rise again, clean or replace \
            the cable";
        Diagnostic::error("AIC2004", message)
            .with_severity(severity)
            .at(at, "reported here")
            .help(help)
    }
}

/// Reports the worst error counter of each port, unless its cable already has a finding.
pub(super) fn check_counters(cables: &mut Cables) {
    let mut outcomes = vec![Outcome::NotChecked; cables.outcomes.len()];
    for fact in cables.v.facts() {
        let Value::PortErrors { port, counters } = &fact.value else { continue };
        let excesses = counters.iter().map(|&(name, count, limit)| Excess { name, count, limit });
        let worst = excesses.max_by(|a, b| a.factor().total_cmp(&b.factor()));

        let Some(link) = cables.v.identity.local_socket(fact, port).and_then(Socket::link) else {
            if let Some(worst) = worst {
                report_unplanned_port(cables.v, fact, port, &worst);
            }
            continue;
        };

        outcomes[link].record_fact(fact, Outcome::passed_if(worst.is_none()));
        if let Some(worst) = worst
            && cables.outcomes[link] != Outcome::Failed
        {
            let subject = format!("cable {}", label(cables.v.c, link));
            cables.report(worst.diagnostic(&subject, fact.at), &[link]);
        }
    }
    cover(cables.v, Subject::PortErrors, &outcomes, Fabric::is_infiniband);
}

/// The errors of a port without a known name belong to its host.
fn report_unplanned_port(v: &mut Verifier, fact: &Fact, port: &Endpoint, excess: &Excess) {
    if port.port.is_empty() {
        v.report_host(excess.diagnostic("the port", fact.at), fact.at, v.identity.host_of(fact));
    } else if let Some(host) =
        v.identity.local_socket(fact, port).and_then(|socket| socket.device.host())
    {
        v.report_host(
            excess.diagnostic(&format!("port {} of {}", port.port, v.name(Some(host))), fact.at),
            fact.at,
            Some(host),
        );
    } else if !port.device.is_empty() {
        v.skip(fact.at, "a port with errors is not in the design");
    }
}

/// Counts the host ports on the fabrics that `is_counted` selects. `outcomes` is indexed by link.
fn cover(
    v: &mut Verifier,
    subject: Subject,
    outcomes: &[Outcome],
    is_counted: fn(&Fabric) -> bool,
) {
    let mut ports = Vec::new();
    for (index, link) in v.c.topology.links.iter().enumerate() {
        if let End::Host(port) = link.a
            && is_counted(v.fabric_of(index))
        {
            ports.push((port.host, outcomes[index]));
        }
    }
    v.cover_hosts(subject, ports);
}
