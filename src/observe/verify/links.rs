//! Translates the reported links into devices and ports of the design.

use std::collections::BTreeMap;

use rustc_hash::{FxHashMap, FxHashSet};

use super::Verifier;
use super::identity::{Device, GuidOwner, Socket};
use crate::observe::evidence::facts::{Endpoint, Fact, Link, Value};
use crate::support::base::Span;
use crate::support::base::compact::Order as _;

/// A link as one of its ends reports it.
struct Report<'a> {
    fact: &'a Fact,
    link: &'a Link,
    local: &'a Endpoint,
    remote: Option<&'a Endpoint>,
}

fn for_each_report<'a>(v: &Verifier<'a>, mut visit: impl FnMut(Report<'a>)) {
    for fact in v.facts() {
        let Value::Link(link) = &fact.value else { continue };
        visit(Report { fact, link, local: &link.local, remote: link.remote.as_ref() });

        if fact.is_mirrored
            && let Some(remote) = &link.remote
        {
            visit(Report { fact, link, local: remote, remote: Some(&link.local) });
        }
    }
}

/// A reported link between two devices of the design. At least one port has a planned link.
pub struct Seen<'a> {
    pub local: Socket,
    pub remote: Socket,
    pub local_port: &'a str,
    pub remote_port: &'a str,
    pub gbps: Option<f64>,
    pub fact: &'a Fact,
}

impl Seen<'_> {
    /// The planned links on both ports. The end nearer to the hosts comes first.
    pub fn candidates(&self) -> Vec<usize> {
        let mut plugs = Vec::from_iter(self.local.plug.into_iter().chain(self.remote.plug));
        plugs.order_by_key(|plug| plug.side);
        plugs.into_iter().map(|plug| plug.link).collect()
    }

    pub fn touches(&self, device: Device) -> bool {
        self.local.device == device || self.remote.device == device
    }
}

/// All reported links.
#[derive(Default)]
pub struct Scan<'a> {
    pub seen: Vec<Seen<'a>>,
    /// The planned links that are down or absent, unless they are among the seen ones.
    pub absent: BTreeMap<usize, Span>,
    /// The reported devices that the design does not have.
    pub strangers: BTreeMap<&'a str, Span>,
    /// The devices for which a report lists all links.
    complete: FxHashMap<Device, Span>,
    /// The planned links whose port leads to a stranger.
    occupied: FxHashSet<usize>,
    /// The sorted ends of each seen link.
    known: FxHashSet<[Socket; 2]>,
}

impl<'a> Scan<'a> {
    /// Collects all reported links. Also adds the GUIDs of unnamed switches to `v.identity`.
    pub fn new(v: &mut Verifier<'a>) -> Self {
        // Spines are identified by their leaves, and those by their hosts.
        for _tier in 0..3 {
            if !identify_switches(v) {
                break;
            }
        }

        let mut scan = Self::default();
        for_each_report(v, |report| scan.add(v, &report));
        scan.expect_links_of_complete_switches(v);
        scan
    }

    /// Records a link as seen, or as absent if it has no remote end. A device that is not in the
    /// design is added to `strangers` instead.
    fn add(&mut self, v: &Verifier, report: &Report<'a>) {
        let at = report.fact.at;
        let Some(local) = v.identity.local_socket(report.fact, report.local) else {
            self.strangers.entry(&report.local.device).or_insert(at);
            return;
        };
        if report.link.is_complete {
            self.complete.entry(local.device).or_insert(at);
        }

        let Some(remote_end) = report.remote else {
            if let Some(link) = local.link() {
                self.absent.insert(link, at);
            }
            return;
        };
        let Some(remote) = v.identity.remote_socket(remote_end) else {
            self.occupied.extend(local.link());
            self.strangers.entry(&remote_end.device).or_insert(at);
            return;
        };

        // Both ends can report the same link.
        let is_planned = local.plug.is_some() || remote.plug.is_some();
        if is_planned && self.known.insert([local.min(remote), local.max(remote)]) {
            self.seen.push(Seen {
                local,
                remote,
                local_port: &report.local.port,
                remote_port: &remote_end.port,
                gbps: report.link.gbps,
                fact: report.fact,
            });
        }
    }

    /// A complete InfiniBand scan of a switch must have each of its planned links.
    fn expect_links_of_complete_switches(&mut self, v: &Verifier) {
        for (index, link) in v.c.topology.links.iter().enumerate() {
            if !v.fabric_of(index).is_infiniband() || self.occupied.contains(&index) {
                continue;
            }

            for end in [link.a, link.b] {
                if end.switch().is_some()
                    && let Some(switch) = Device::of(end)
                    && let Some(at) = self.complete.get(&switch)
                {
                    self.absent.entry(index).or_insert(*at);
                }
            }
        }
    }
}

/// Adds switches with unknown names, such as unmanaged ones, to `v.identity.by_guid`. Each is the
/// switch that most of its known neighbours expect. Returns whether any switch was added.
fn identify_switches(v: &mut Verifier) -> bool {
    let mut votes: BTreeMap<u64, BTreeMap<Device, usize>> = BTreeMap::new();
    for_each_report(v, |report| {
        if let Some(guid) = report.local.guid
            && v.identity.named(&report.local.device).is_none()
            && !v.identity.by_guid.contains_key(&guid)
            && let Some(switch) = switch_expected_by_neighbour(v, &report)
        {
            *votes.entry(guid).or_default().entry(switch).or_default() += 1;
        }
    });

    let mut has_found = false;
    for (guid, votes) in votes {
        let total: usize = votes.values().sum();
        if let Some((device, _)) = votes.into_iter().find(|(_, count)| 2 * count > total) {
            v.identity.by_guid.insert(guid, GuidOwner { device, port: "" });
            has_found = true;
        }
    }
    has_found
}

fn switch_expected_by_neighbour(v: &Verifier, report: &Report) -> Option<Device> {
    let plug = v.identity.remote_socket(report.remote?)?.plug?;
    Device::of(plug.other_end(v.c)).filter(|device| !device.is_host())
}
