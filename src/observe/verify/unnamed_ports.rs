//! Counts the working ports of a host whose RDMA device names the design does not know.
//!
//! The kernel numbers these devices in PCI order, among the host's other NICs. A name therefore
//! identifies no rail and no cable.

use std::collections::BTreeMap;

use super::identity::Device;
use super::ports::Report;
use super::{Outcome, Verifier};
use crate::language::design::DeviceKind;
use crate::observe::evidence::facts::Port;
use crate::plan::topology::End;
use crate::support::base::Diagnostic;
use crate::support::base::names::{count_of, some_of};

const TOO_FEW: &str = "the output lists only some ports, and the design does not name them; \
    set `devices` on the NICs";
const AMBIGUOUS: &str = "a port is down or slow, but may be unused; \
    set `devices` on the NICs to identify the rails";

/// The unnamed rails of one link type on a host, and the reported ports that can be those rails.
struct Count<'a> {
    host: Device,
    is_infiniband: bool,
    rails: Vec<usize>,
    ports: Vec<&'a Report<'a>>,
}

/// Records the outcomes of the rails, which are indexed by link.
pub(super) fn check(
    v: &mut Verifier,
    reports: &[Report],
    outcomes: &mut [Outcome],
    has_cable_finding: &dyn Fn(usize) -> bool,
) {
    let mut by_host = BTreeMap::<Device, BTreeMap<&str, &Report>>::new();
    for report in reports.iter().filter(|report| report.link.is_none()) {
        // Several tools can report the same port, and not all of them give its rate.
        let known =
            by_host.entry(report.host).or_default().entry(&report.port.name).or_insert(report);
        if report.port.state != "active"
            || known.port.state == "active" && known.port.gbps.is_none()
        {
            *known = report;
        }
    }

    for (host, reported) in by_host {
        for is_infiniband in [true, false] {
            let mut rails = unnamed_links(v, host, is_infiniband);
            rails.retain(|link| v.fabric_of(*link).is_training() && !outcomes[*link].is_checked());
            let ports = Vec::from_iter(
                reported
                    .values()
                    .copied()
                    .filter(|report| report.port.is_ethernet == Some(!is_infiniband)),
            );
            if rails.is_empty() || ports.is_empty() {
                continue;
            }

            let count = Count { host, is_infiniband, rails, ports };
            count.judge(v, outcomes, has_cable_finding);
        }
    }
}

/// The planned links of one type whose NIC has no `devices`.
fn unnamed_links(v: &Verifier, host: Device, is_infiniband: bool) -> Vec<usize> {
    let mut links = Vec::new();
    for plug in v.identity.plugs_of(host) {
        if let End::Host(port) = plug.end(v.c)
            && let DeviceKind::Nic(nic) =
                &v.c.design.hosts[port.host].system.devices[port.device as usize].kind
            && nic.devices.is_empty()
            && v.fabric_of(plug.link).is_infiniband() == is_infiniband
        {
            links.push(plug.link);
        }
    }
    links
}

impl Count<'_> {
    fn judge(
        &self,
        v: &mut Verifier,
        outcomes: &mut [Outcome],
        has_cable_finding: &dyn Fn(usize) -> bool,
    ) {
        let at = self.ports[0].fact.at;
        let rate =
            self.rails.iter().map(|link| v.planned_gbps(*link)).fold(f64::INFINITY, f64::min);
        let works = |port: &Port| {
            port.state == "active" && port.gbps.is_none_or(|gbps| gbps >= 0.95 * rate)
        };
        let (working, faulty): (Vec<&Report>, Vec<&Report>) =
            self.ports.iter().partition(|report| works(report.port));

        if working.len() >= self.rails.len() {
            // Another fast link of the host can make up for a rail in the count.
            let mut fast = unnamed_links(v, self.host, self.is_infiniband);
            fast.retain(|link| v.planned_gbps(*link) >= rate && !outcomes[*link].is_checked());
            if working.len() < fast.len() && !faulty.is_empty() {
                return v.skip(at, AMBIGUOUS);
            }

            for (link, report) in self.rails.iter().zip(working) {
                outcomes[*link].record_fact(report.fact, Outcome::Passed);
            }
            return;
        }

        // A list that lacks more than a quarter of the rails is an excerpt.
        let is_excerpt = 4 * self.ports.len() < 3 * self.rails.len()
            || self.ports.len() < self.rails.len()
                && self.ports.iter().any(|report| report.fact.is_partial);
        if is_excerpt {
            return v.skip(at, TOO_FEW);
        }

        let missing = self.rails.len() - working.len();
        for (index, link) in self.rails.iter().enumerate() {
            outcomes[*link].record(Outcome::passed_if(index >= missing));
        }
        if self.rails.iter().filter(|link| has_cable_finding(**link)).count() < missing {
            let at = faulty.first().map_or(at, |report| report.fact.at);
            v.report_host(self.diagnostic(v, working.len(), rate, &faulty), at, self.host.host());
        }
    }

    fn diagnostic(
        &self,
        v: &Verifier,
        working: usize,
        rate: f64,
        faulty: &[&Report],
    ) -> Diagnostic {
        let noun =
            if self.is_infiniband { "active InfiniBand port" } else { "active Ethernet port" };
        let message = format!(
            "{} has {} at {rate} Gb/s, but the design has {}",
            v.name(self.host.host()),
            count_of(working, noun),
            self.rails.len()
        );
        let is_slow =
            !faulty.is_empty() && faulty.iter().all(|report| report.port.state == "active");
        let diagnostic = Diagnostic::error(if is_slow { "AIC2004" } else { "AIC2003" }, message)
            .help(
                "check the other ports and their cables; to have the cable named, set \
            `devices` on the system's NICs",
            );
        if faulty.is_empty() {
            return diagnostic;
        }

        diagnostic.note(some_of(&Vec::from_iter(faulty.iter().map(|report| state(report.port)))))
    }
}

fn state(port: &Port) -> String {
    match (&*port.state, port.gbps) {
        ("active", Some(gbps)) => format!("{} runs at {gbps} Gb/s", port.name),
        ("init", _) => format!("{} waits for a subnet manager", port.name),
        (state, _) => format!("{} is {state}", port.name),
    }
}
