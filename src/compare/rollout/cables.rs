//! Instructions for cables, ordered so that a link stays until its replacement carries traffic.

use crate::compare::reading::List;
use std::collections::{BTreeMap, BTreeSet};

use super::machines::{Work, has_new_nics, moves_with_machine};
use super::network::configurations;
use super::stages::{Stage, is_cabling};
use super::{Action, Rollout, Task, names, select};
use crate::compare::differences::fields::Field;
use crate::compare::differences::tables::{Rows, moved_switch, name};
use crate::compare::{Change, ChangeKind, Comparison, Side};
use crate::support::base::compact::set_of;

fn rows(change: &Change) -> Rows<'_> {
    match &change.what {
        ChangeKind::Lines { rows, .. } if is_cabling(change) => Rows::of(rows),
        _ => Rows::default(),
    }
}

/// Describes the old and new far end of each changed cable. Switch moves are not listed.
pub(crate) fn moved_cables(changes: &[Change], [old, new]: [&Side; 2]) -> Vec<String> {
    let mut moved = BTreeSet::new();
    for cells in changes.iter().flat_map(|change| rows(change).changed) {
        if moved_switch(&cells[0]).is_none() {
            moved.insert(name(&cells[0]));
        }
    }
    if moved.is_empty() {
        return Vec::new();
    }

    let new_ends = far_ends(new, &moved);
    let mut lines = Vec::new();
    for (near, old) in far_ends(old, &moved) {
        if let Some(new) = new_ends.get(&near)
            && *new != old
        {
            lines.push(format!("{near} – {old} becomes {near} – {new}"));
        }
    }
    lines
}

/// The switch, the port and the new peer of each Ethernet port for which the bundle has no file.
pub(crate) fn manual_ports(comparison: &Comparison, sides: [&Side; 2]) -> Vec<[String; 3]> {
    if !comparison.changes.iter().any(is_cabling) {
        return Vec::new();
    }

    let tables = sides.map(|side| side.list(List::Cables));
    let columns = ["fabric", "a_device", "a_port", "b_device", "b_port"];
    let installed = set_of(tables[0].columns(columns).map(|[_, ends @ ..]| ends));
    let planned = Vec::from_iter(tables[1].columns(columns));
    let renamed =
        crate::compare::differences::machines::renamed(&comparison.before, &comparison.after);

    let mut switches = BTreeSet::new();
    for fabric in comparison.after.fabrics.iter().filter(|fabric| fabric.is_ethernet()) {
        switches
            .extend(planned.iter().filter(|row| row[0] == fabric.name).map(|[.., far, _]| *far));
    }
    for host in &comparison.after.hosts {
        switches.remove(&*host.name);
    }
    for file in sides[1].paths.iter().filter_map(|path| path.strip_prefix("network/switches/")) {
        switches.remove(file.split('.').next().unwrap_or(file));
    }

    let mut ports = Vec::new();
    for [_, ends @ ..] in planned {
        let [near, near_port, far, far_port] = ends;
        if installed.contains(&ends) || renamed.values().any(|name| *name == near) {
            continue;
        }
        for [switch, port, peer, peer_port] in [ends, [far, far_port, near, near_port]] {
            if switches.contains(switch) {
                ports.push([switch.into(), port.into(), format!("{peer} {peer_port}")]);
            }
        }
    }
    ports
}

/// Describes where the cables from the given devices and ports lead.
fn far_ends(bundle: &Side, near_ends: &BTreeSet<[&str; 2]>) -> BTreeMap<String, String> {
    let text = bundle.list(List::Cables);
    let columns = [
        "a_device",
        "a_port",
        "b_device",
        "b_port",
        "label",
        "speed_gbps",
        "medium",
        "b_rack",
        "length_m",
    ];

    let mut ends = BTreeMap::new();
    for row in text.columns(columns) {
        let [device, port, peer, peer_port, label, speed, medium, rack, length] = row;
        if !near_ends.contains(&[device, port]) {
            continue;
        }

        let rack = if rack.is_empty() { String::new() } else { format!(" in {rack}") };
        let length = if length.is_empty() { String::new() } else { format!(", {length} m") };
        let far = format!("{peer} {peer_port}{rack} ({label}, {speed} Gb/s {medium}{length})");
        ends.insert(format!("{device} {port}"), far);
    }
    ends
}

/// The device and the port at the far end of a new or removed row.
pub(super) fn far_end(row: &Field) -> [&str; 2] {
    let cells = row.new.as_ref().or(row.old.as_ref()).and_then(|value| value.as_str());
    let mut cells = cells.unwrap_or_default().split(' ');
    [cells.next(), cells.next()].map(Option::unwrap_or_default)
}

/// A new or removed row, with both ends.
fn cable(row: &Field) -> String {
    format!("{} – {}", name(row).join(" "), far_end(row).join(" "))
}

/// Describes a changed rack of a switch.
fn switch_move(cell: &Field) -> Option<String> {
    let from = cell.old.as_ref()?.as_str()?;
    let to = cell.new.as_ref()?.as_str()?;
    Some(format!("{} in {from} moves to {to}", moved_switch(cell)?))
}

/// The device at the near end of a cable.
pub(super) fn device(row: &Field) -> &str {
    let [device, _port] = name(row);
    device
}

impl Rollout<'_> {
    /// The changed cables, without those whose machine only gets another name.
    pub(super) fn cabling<'c>(&self, changes: &[&'c Change]) -> Rows<'c> {
        let mut all =
            changes.iter().copied().find(|change| is_cabling(change)).map(rows).unwrap_or_default();

        let renamed = |row: &Field| {
            let new_name = self.renamed.get(device(row))?;
            Some(cable(row).replacen(device(row), new_name, 1))
        };
        let added = set_of(all.new.iter().copied().map(cable));
        let kept = &set_of(all.removed.iter().copied().filter_map(renamed)) & &added;

        all.removed.retain(|row| renamed(row).is_none_or(|cable| !kept.contains(&cable)));
        all.new.retain(|row| !kept.contains(&cable(row)));
        all
    }

    /// Removes, adds and moves cables. Those of leaving hosts stay.
    pub(super) fn recable(&self, task: &mut Task, changes: &[&Change]) {
        let work = self.machine_work();
        let staying = names(&self.staying);
        let Rows { mut new, mut removed, changed } = self.cabling(changes);
        for rows in [&mut new, &mut removed] {
            rows.retain(|row| !has_new_nics(&work, device(row)) || !staying.contains(device(row)));
        }

        let leaving = names(&self.leaving);
        let (still_used, unused): (Vec<&Field>, Vec<&Field>) =
            removed.iter().partition(|row| leaving.contains(device(row)));
        self.unplug(task, unused);

        // The new paths must carry traffic before an installed cable is unplugged.
        let links = &self.comparison.work.switch_links;
        let (waiting, free): (Vec<&Field>, Vec<&Field>) =
            new.iter().partition(|row| links.is_reused(name(row)) || links.is_reused(far_end(row)));
        self.configure_ports(task, false);
        let action = "plug in, after you have mounted the new hardware";
        self.plug_in(task, action, self.new_cables(free));

        let moved = self.moved_cables(&work);
        if !moved.is_empty() && !new.is_empty() {
            let added =
                select(changes.to_vec(), |change| matches!(change.what, ChangeKind::Added { .. }));
            let text = "start and configure any new switches before you move a cable";
            task.actions.push(Action::Do(text.into(), Vec::from_iter(configurations(&added))));
        }
        links.prepare_moves(task);
        let text = "move these switches with their cables, whose new lengths are in cables.csv:";
        task.ask_for(text, changed.iter().filter_map(|cells| switch_move(&cells[0])));
        let action = "move one at a time, after the previous link has come up. If a port gets \
            another role, give it its new settings as you move its cable";
        self.plug_in(task, action, moved);

        let needs_used_port =
            waiting.iter().any(|row| still_used.iter().any(|used| used.old == row.new));
        let action = if needs_used_port {
            "plug in; if a leaving host has the port, wait until a later step removes it"
        } else {
            "plug into the freed ports"
        };
        self.configure_ports(task, true);
        self.plug_in(task, action, self.new_cables(waiting));
    }

    pub(super) fn unplug(&self, task: &mut Task, rows: Vec<&Field>) {
        let lines = self.old_cables(rows);
        let count = self.comparison.work.breakouts.count(&lines, false);
        task.ask_for(&format!("{count} to remove:"), lines);
    }

    fn plug_in(&self, task: &mut Task, action: &str, lines: Vec<String>) {
        let count = self.comparison.work.breakouts.count(&lines, true);
        task.ask_for(&format!("{count} to {action}:"), lines);
    }

    fn old_cables(&self, rows: Vec<&Field>) -> Vec<String> {
        rows.iter()
            .map(|row| self.comparison.work.breakouts.unplug(name(row), cable(row)))
            .collect()
    }

    fn new_cables(&self, rows: Vec<&Field>) -> Vec<String> {
        rows.iter()
            .map(|row| self.comparison.work.breakouts.plug_in(name(row), cable(row)))
            .collect()
    }

    /// The cables that get another far end, unless their machine moves too.
    fn moved_cables(&self, work: &Work) -> Vec<String> {
        let breakouts = &self.comparison.work.breakouts;
        let mut lines = Vec::new();
        for line in
            self.comparison.work.moved_cables.iter().filter(|at| !moves_with_machine(work, at))
        {
            let near_end = super::breakouts::near_end(line);
            lines.push(breakouts.plug_in(near_end, breakouts.unplug(near_end, line.clone())));
        }
        lines
    }

    /// Asks for the settings of the ports that were free, or else of those that had a cable.
    fn configure_ports(&self, task: &mut Task, are_reused: bool) {
        let mut items = Vec::new();
        for [switch, port, peer] in &self.comparison.work.manual_ports {
            if self.comparison.work.switch_links.is_reused([switch, port]) == are_reused {
                items.push(format!("{switch} {port}, for {peer}"));
            }
        }

        let text = "configure the VLANs, MTU and bonds of these ports as network/README.md \
            describes, because the bundle has no files for their switches. Mount any new switch \
            first:";
        task.ask_for(text, items);
    }

    /// The cables that change together with the NICs of each host.
    pub(super) fn cables_of_nics(&self, work: &Work) -> BTreeMap<&str, Vec<String>> {
        let Rows { new, removed, .. } = self.cabling(&self.changes(&[Stage::Network]));
        let mut items = BTreeMap::<_, Vec<_>>::new();
        for (verb, rows) in [("remove", removed), ("plug in", new)] {
            for row in rows.into_iter().filter(|row| has_new_nics(work, device(row))) {
                let lines = match row.new {
                    Some(_) => self.new_cables(vec![row]),
                    None => self.old_cables(vec![row]),
                };
                items.entry(device(row)).or_default().push(format!("{verb} {}", lines.concat()));
            }
        }
        items
    }
}
