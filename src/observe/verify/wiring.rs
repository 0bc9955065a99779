//! Finds cables that end at another device or port than planned.

use std::collections::{BTreeMap, BTreeSet};

use petgraph::unionfind::UnionFind;

use super::Outcome;
use super::cables::{Cables, LISTED_CABLES, LinkGroup, label, lower_device, planned_devices};
use super::identity::{Device, Socket};
use super::links::Seen;
use crate::generate::Compilation;
use crate::support::base::Diagnostic;
use crate::support::base::names::{count_of, list_of, some_of};

pub(super) fn check(cables: &mut Cables, mut seen: Vec<Seen>) {
    report_exchanged_hosts(cables, &mut seen);
    let wrong = match_planned(cables, seen);

    for mix_up in mix_ups(&wrong, &cables.outcomes) {
        let diagnostic = mix_up.diagnostic(cables.v.c);
        cables.report(diagnostic, &Vec::from_iter(mix_up.planned));
    }
}

/// Where the cables of a host end.
struct Place {
    cables: LinkGroup,
    /// The device for which all of those ports are planned, if there is one.
    planned_for: Option<Device>,
}

/// The places of the hosts that have more than one reported cable.
fn places(c: &Compilation, seen: &[Seen]) -> BTreeMap<Device, Place> {
    let mut places = BTreeMap::new();
    for link in seen {
        let candidates = link.candidates();
        // The first candidate is planned for the host's port, and the second for the switch's port.
        let own_cable = candidates[0];
        let Some(host) = lower_device(c, own_cable) else { continue };
        if !host.is_host() || !link.touches(host) {
            continue;
        }

        let planned_for = candidates.get(1).and_then(|other| lower_device(c, *other));
        let place = places
            .entry(host)
            .or_insert(Place { cables: LinkGroup::new(link.fact.at), planned_for });
        place.cables.links.push(own_cable);
        if place.planned_for != planned_for {
            place.planned_for = None;
        }
    }

    places.retain(|_, place| place.cables.links.len() > 1);
    places
}

/// If all cables of two hosts end at each other's ports, the hosts have each other's name.
/// Removes those cables from `seen`.
fn report_exchanged_hosts(cables: &mut Cables, seen: &mut Vec<Seen>) {
    let c = cables.v.c;
    let places = places(c, seen);

    for (&host, place) in &places {
        let Some(other) = place.planned_for else { continue };
        let Some(other_place) = places.get(&other) else { continue };
        // Each pair is reported once.
        if other <= host || other_place.planned_for != Some(host) {
            continue;
        }

        let message = format!(
            "hosts `{}` and `{}` have each other's name or place",
            host.name(c),
            other.name(c)
        );
        let diagnostic = Diagnostic::error("AIC2002", message)
            .at(place.cables.at, "reported here")
            .help("exchange the host names instead of the cables");
        cables.report(diagnostic, &[&place.cables.links[..], &other_place.cables.links].concat());
        seen.retain(|link| !link.touches(host) && !link.touches(other));
    }
}

/// Marks the links that connect the planned devices as present, and returns the others. Also checks
/// their rates, and reports the cables that are only on another port than planned.
fn match_planned<'a>(cables: &mut Cables, seen: Vec<Seen<'a>>) -> Vec<Seen<'a>> {
    let mut wrong = Vec::new();
    let mut moved = BTreeMap::new();
    for link in seen {
        let Some(planned) = planned_link(cables.v.c, &link) else {
            wrong.push(link);
            continue;
        };
        cables.absent.remove(&planned);

        // The wiring passes here. A slow link gets its own finding later.
        let rate = cables.check_rate(planned, link.gbps, link.fact.at);
        let is_rate_unreadable = link.fact.is_partial && link.gbps.is_none();
        if rate.is_checked() && !is_rate_unreadable {
            cables.outcomes[planned].record(Outcome::Passed);
        }

        if is_on_other_port(&link, planned) {
            // Switches sort after hosts.
            let switch = link.local.device.max(link.remote.device);
            moved.entry(switch).or_insert(LinkGroup::new(link.fact.at)).links.push(planned);
        }
    }

    for (switch, group) in moved {
        report_moved(cables, switch, &group);
    }
    wrong
}

/// The planned link on one of the two ports that connects the same devices.
fn planned_link(c: &Compilation, seen: &Seen) -> Option<usize> {
    let (local, remote) = (seen.local.device, seen.remote.device);
    if local == remote {
        return None;
    }

    // Any cable between two switches will do, but each port of a host must have its own cable. That
    // one is the first candidate, whichever end has reported the link.
    let mut candidates = seen.candidates();
    if local.is_host() || remote.is_host() {
        candidates.truncate(1);
    }

    candidates.into_iter().find(|link| {
        let planned = planned_devices(c, *link);
        planned.contains(&Some(local)) && planned.contains(&Some(remote))
    })
}

/// A host port with an unknown name may be the planned one.
fn is_on_other_port(seen: &Seen, planned: usize) -> bool {
    let is_known = |socket: Socket| socket.plug.is_some() || !socket.device.is_host();
    is_known(seen.local) && is_known(seen.remote) && seen.candidates() != [planned, planned]
}

fn report_moved(cables: &mut Cables, switch: Device, group: &LinkGroup) {
    let count = count_of(group.links.len(), "cable");
    let message =
        format!("switch `{}` has {count} on other ports than planned", switch.name(cables.v.c));
    let diagnostic = Diagnostic::advice("AIC2002", message)
        .at(group.at, "reported here")
        .why("the labels are wrong, and port settings such as VLANs or breakout may not match")
        .help("move the cables, or import the actual cabling with `cabling`");
    cables.report(diagnostic, &group.links);
}

/// Cables that have taken each other's ports.
#[derive(Default)]
struct MixUp<'a> {
    planned: BTreeSet<usize>,
    seen: Vec<&'a Seen<'a>>,
}

/// Groups the wrong links that use the ports of the same planned links.
fn mix_ups<'a>(wrong: &'a [Seen], outcomes: &[Outcome]) -> Vec<MixUp<'a>> {
    // A port with several neighbours is right if the planned one is among them.
    let unmatched = |link: &Seen| {
        let mut planned = link.candidates();
        planned.retain(|link| !outcomes[*link].is_checked());
        planned
    };

    let mut groups = UnionFind::new(outcomes.len());
    for link in wrong {
        if let [first, second] = unmatched(link)[..] {
            groups.union(first, second);
        }
    }

    let mut by_group = BTreeMap::<usize, MixUp>::new();
    for link in wrong {
        let planned = unmatched(link);
        let Some(first) = planned.first() else { continue };
        let mix_up = by_group.entry(groups.find(*first)).or_default();
        mix_up.planned.extend(planned);
        mix_up.seen.push(link);
    }
    by_group.into_values().collect()
}

impl MixUp<'_> {
    fn diagnostic(&self, c: &Compilation) -> Diagnostic {
        let labels = Vec::from_iter(self.planned.iter().map(|link| label(c, *link)));
        let (message, help) = match &labels[..] {
            [only] => (
                format!("cable {only} ends at the wrong device"),
                "move the cable to its planned port",
            ),
            [_, _] if self.seen.len() == 2 => (
                format!("cables {} are swapped", list_of(&labels, "and")),
                "exchange the two cables at one end",
            ),
            _ => (
                format!("cables {} are mixed up", some_of(&labels)),
                "move each cable to its planned port",
            ),
        };

        let mut diagnostic = Diagnostic::error("AIC2002", message).help(help);
        for link in self.seen.iter().take(LISTED_CABLES) {
            let local = format!("{} {}", link.local.device.name(c), link.local_port);
            let remote = format!("{} {}", link.remote.device.name(c), link.remote_port);
            diagnostic = diagnostic.at(link.fact.at, format!("{local} is connected to {remote}"));
        }
        diagnostic
    }
}
