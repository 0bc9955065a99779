//! Instructions for cables and switches, ordered so that a host keeps its port until it has left.

use std::collections::BTreeSet;

use super::super::fields::Field;
use super::super::tables::{self, CABLES, Rows, moved_switch, name};
use super::super::{Change, ChangeKind, Side};
use super::stages::{Stage, is_cabling, stops_pods};
use super::{Action, Rollout, Task, names};
use crate::base::compact::map_of;
use crate::base::names::count_of;

fn rows(change: &Change) -> Rows<'_> {
    match &change.what {
        ChangeKind::Lines { rows, .. } if is_cabling(change) => Rows::of(rows),
        _ => Rows::default(),
    }
}

/// Describes each changed cable with its old and new ends. The changed cells do not have all ends.
pub(in crate::compare) fn moved_cables(changes: &[Change], sides: [&Side; 2]) -> Vec<String> {
    let changed = changes.iter().flat_map(|change| rows(change).changed);
    let cables = changed.map(|cells| &cells[0]).filter(|cell| moved_switch(cell).is_none());
    let moved = BTreeSet::from_iter(cables.map(name));
    if moved.is_empty() {
        return Vec::new();
    }
    let [old, new] = sides.map(|side| {
        let text = side.read(CABLES).unwrap_or_default();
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
        let own = tables::columns(&text, columns).filter(|row| moved.contains(&[row[0], row[1]]));
        map_of(own.map(|[a, port, b, peer, label, speed, medium, rack, length]| {
            let rack = if rack.is_empty() { String::new() } else { format!(" in {rack}") };
            let length = if length.is_empty() { String::new() } else { format!(", {length} m") };
            (
                format!("{a} {port}"),
                format!("{b} {peer}{rack} ({label}, {speed} Gb/s {medium}{length})"),
            )
        }))
    });
    let line = |(end, old): (&String, &String)| {
        let new = new.get(end).filter(|new| *new != old)?;
        Some(format!("{end} – {old} becomes {end} – {new}"))
    };
    old.iter().filter_map(line).collect()
}

/// A new or removed row, with both ends.
fn cable(row: &Field) -> String {
    let far = row.new.as_ref().or(row.old.as_ref()).and_then(|value| value.as_str());
    let far = Vec::from_iter(far.unwrap_or_default().split(' ').take(2));
    format!("{} – {}", name(row).join(" "), far.join(" "))
}

fn listed(action: &str, cables: Vec<String>) -> Option<Action> {
    let text = format!("{} to {action}:", count_of(cables.len(), "cable"));
    (!cables.is_empty()).then_some(Action::Do(text, cables))
}

impl Rollout<'_> {
    pub(super) fn lowers_mtu(&self) -> bool {
        let is_lower = |field: &Field| {
            let [old, new] = [&field.old, &field.new].map(|value| value.as_ref()?.as_u64());
            let is_mtu = field.path.pointer().to_lowercase().ends_with("mtu");
            is_mtu && old.zip(new).is_some_and(|(old, new)| new < old)
        };
        let changes = self.changes(&[Stage::Hosts, Stage::Network]);
        changes.iter().flat_map(|change| super::platforms::fields(change)).any(is_lower)
    }

    /// The work before hosts join, or after hosts have left.
    pub(super) fn network(&self, is_late: bool) -> Task {
        let changes = self.changes(&[Stage::Network]);
        let title =
            if is_late { "Cables and ports of the removed hosts" } else { "Switches and cables" };
        let mut task = Task::new(title, &changes);
        let Rows { new, removed, changed } =
            changes.iter().find(|c| is_cabling(c)).map(|c| rows(c)).unwrap_or_default();
        let leaving = names(&self.leaving);
        let (theirs, others): (Vec<&Field>, Vec<_>) =
            removed.iter().partition(|row| leaving.contains(name(row)[0]));
        let files = changes.iter().filter(|c| !c.file.ends_with(".csv"));
        let files = files.filter(|c| c.what != ChangeKind::Removed).map(|c| c.file.clone());
        let files = Vec::from_iter(BTreeSet::from_iter(files));
        let load = |text: &str| (!files.is_empty()).then(|| Action::Do(text.into(), files.clone()));
        let whole = "load these files as network/README.md describes, on one switch of a pair at \
            a time:";
        // The new files lack the ports of the hosts that leave.
        let is_deferred = !self.leaving.is_empty();
        if is_late {
            if changes.iter().all(|change| change.touches.hosts <= self.leaving.len()) {
                task.impact = super::Impact::None;
            }
            task.actions.extend(listed("remove", theirs.into_iter().map(cable).collect()));
            task.actions.extend(load(whole).filter(|_| is_deferred));
            return task;
        }
        let disturbed = self.touched(changes.iter().copied().filter(|change| stops_pods(change)));
        if !disturbed.is_empty() {
            let hosts = count_of(disturbed.len(), "host");
            task.actions.push(Action::Note(format!("{hosts} can lose their links for a moment.")));
            task.actions.extend(self.checkpoints(&disturbed));
        }
        let reuses_ports = theirs.iter().any(|old| new.iter().any(|row| row.new == old.old));
        task.actions.extend(listed("remove", others.into_iter().map(cable).collect()));
        if !self.comparison.moved_cables.is_empty() && !new.is_empty() {
            let added = changes.iter().filter(|c| matches!(c.what, ChangeKind::Added { .. }));
            let added = added.map(|c| c.file.clone()).filter(|file| files.contains(file));
            let first = "mount, start and configure any new switches before you move a cable";
            task.actions.push(Action::Do(first.into(), added.collect()));
        }
        let switches = Vec::from_iter(changed.iter().filter_map(|cells| {
            let [from, to] = [&cells[0].old, &cells[0].new].map(|rack| rack.as_ref()?.as_str());
            Some(format!("{} in {} moves to {}", moved_switch(&cells[0])?, from?, to?))
        }));
        let text = "move these switches with their cables, whose new lengths are in cables.csv:";
        task.actions.extend((!switches.is_empty()).then(|| Action::Do(text.into(), switches)));
        let how = "move one at a time, after the previous link has come up";
        task.actions.extend(listed(how, self.comparison.moved_cables.clone()));
        let plug = match reuses_ports {
            true => "plug in; if a leaving host has the port, wait until a later step removes it",
            false => "plug in, after you have mounted the new hardware",
        };
        task.actions.extend(listed(plug, new.into_iter().map(cable).collect()));
        let partly = "configure the ports of the new hosts from these files, but keep the ports of \
            the hosts that leave:";
        task.actions.extend(match is_deferred {
            true => load(partly).filter(|_| !self.joining.is_empty()),
            false => load(whole),
        });
        if !task.actions.iter().any(|action| matches!(action, Action::Do(..))) {
            task.actions.clear();
        }
        task
    }
}
