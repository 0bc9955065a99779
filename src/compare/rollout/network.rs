//! Instructions for switches and addresses. A host keeps its port until it has left.

use crate::compare::reading::{ADDRESSES, List};
use std::collections::{BTreeMap, BTreeSet};

use super::cables::{device, far_end};
use super::effect::{Effect, Rank};
use super::machines::change_of;
use super::stages::{Stage, stops_pods};
use super::{Rollout, Task, names, select};
use crate::compare::differences::fields::Field;
use crate::compare::differences::tables::{Rows, name};
use crate::compare::{Change, ChangeKind, Side};
use crate::support::base::compact::{map_of, set_of};
use crate::support::base::escape::shell_word;

/// Describes each subnet that grows around its old range.
pub(crate) fn wider_subnets(changes: &[Change], sides: [&Side; 2]) -> Vec<String> {
    if changes.iter().all(|change| change.file != ADDRESSES) {
        return Vec::new();
    }

    let [old, new] = sides.map(subnets);
    let mut lines = Vec::new();
    for (network, old) in old {
        if let Some(new) = new.get(&network)
            && *new != old
            && new.contains(&old)
        {
            lines.push(format!("{network}: {old} becomes {new}"));
        }
    }
    lines
}

fn subnets(bundle: &Side) -> BTreeMap<String, ipnet::IpNet> {
    let text = bundle.list(List::Addresses);
    let mut subnets = BTreeMap::new();
    for [network, address, prefix] in text.columns(["network", "address", "prefix_length"]) {
        if !subnets.contains_key(network)
            && let Ok(subnet) = format!("{address}/{prefix}").parse::<ipnet::IpNet>()
        {
            subnets.insert(network.to_owned(), subnet.trunc());
        }
    }
    subnets
}

/// The end of the file that names the root switches of an InfiniBand fabric.
const ROOTS: &str = "-roots.txt";

/// The routing settings refer to a list that only the running fabric can give.
fn list_root_switches(task: &mut Task, changes: &[&Change]) {
    for change in changes.iter().filter(|change| change.what != ChangeKind::Removed) {
        let Some(fabric) = change.file.strip_suffix(ROOTS) else { continue };
        task.ask(format!(
            "give the switches in {} those names. Run `sh {}` on a host in each subnet, and save \
             all output as the `root_guid_file` of {fabric}-opensm.conf",
            change.file,
            shell_word(&format!("{fabric}-roots.sh"))
        ));
    }
}

/// The new or changed configuration files.
pub(super) fn configurations(changes: &[&Change]) -> BTreeSet<String> {
    let mut files = BTreeSet::new();
    for change in changes.iter().filter(|change| change.what != ChangeKind::Removed) {
        let is_loaded = [".csv", ROOTS, "-roots.sh"].iter().all(|end| !change.file.ends_with(end));
        if change.path().is_switch_configuration() && is_loaded {
            files.insert(change.file.clone());
        }
    }
    files
}

fn move_subnet_managers(task: &mut Task, changes: &[&Change]) {
    for change in changes.iter().filter(|change| change.file.ends_with("-managers.csv")) {
        let ChangeKind::Lines { pieces, .. } = &change.what else { continue };
        let started = pieces.iter().flat_map(|piece| piece.new.lines());
        task.ask_for(
            "start a subnet manager on each of these (plane, device, port):",
            started.map(str::to_owned),
        );

        let stopped =
            Vec::from_iter(pieces.iter().flat_map(|piece| piece.old.lines()).map(str::to_owned));
        if !stopped.is_empty() {
            task.ask_for("then stop these subnet managers:", stopped);
            let text = "RDMA traffic may pause while another subnet manager takes over";
            task.effects.push(Effect::new(Rank::Risk, text, Vec::new()));
        }
    }
}

const LOAD: &str = "load these files as network/README.md describes, on one device at a time:";

impl Rollout<'_> {
    /// The new addresses that no file of the bundle sets.
    fn manual_addresses(&self, changes: &[&Change]) -> Vec<String> {
        let table = changes.iter().find(|change| change.file == ADDRESSES);
        let Some(ChangeKind::Lines { rows, .. }) = table.map(|change| &change.what) else {
            return Vec::new();
        };

        let cells = crate::compare::differences::machines::addresses_set_by_hand(self.after, rows);
        cells
            .into_iter()
            .map(|cell| change_of(&cell.path.pointer()[1..].replace('/', " "), cell))
            .collect()
    }

    /// The addresses of the new BMCs, switches and PDUs.
    fn new_management_addresses(&self) -> Vec<String> {
        let table = self.comparison.changes.iter().find(|change| change.file == ADDRESSES);
        let Some(ChangeKind::Lines { rows, .. }) = table.map(|change| &change.what) else {
            return Vec::new();
        };

        let hosts = map_of(self.after.hosts.iter().map(|host| (&*host.name, host)));
        let renamed = set_of(self.renamed.values().copied());
        let mut items = Vec::new();
        for row in Rows::of(rows).new {
            let ([device, interface], [_network, address]) = (name(row), far_end(row));
            let is_manual = hosts.get(device).is_none_or(|host| self.after.is_bmc(host, interface));
            if is_manual && !renamed.contains(device) {
                items.push(format!("{device} {interface}: {address}"));
            }
        }
        items
    }

    pub(super) fn lowers_mtu(&self) -> bool {
        let is_lower = |field: &Field| {
            let [old, new] = [&field.old, &field.new].map(|value| value.as_ref()?.as_u64());
            let is_mtu = field.path.pointer().to_lowercase().ends_with("mtu");
            is_mtu && old.zip(new).is_some_and(|(old, new)| new < old)
        };
        let changes = self.changes(&[Stage::Hosts, Stage::Network, Stage::Platform]);
        changes.iter().flat_map(|change| super::platforms::fields(change)).any(is_lower)
    }

    /// Whether every machine stays, perhaps under another name.
    fn only_renames(&self) -> bool {
        self.leaving.iter().all(|host| self.renamed.contains_key(&*host.name))
    }

    /// The work before hosts join.
    pub(super) fn network(&self) -> Task {
        let changes = self.changes(&[Stage::Network]);
        let mut task = Task::new("Switches and cables", &changes);
        self.comparison.work.site_steps.add_to(&mut task);
        self.recable(&mut task, &changes);
        let text =
            "set the new prefix on your router, DHCP server and other devices in these subnets:";
        task.ask_for(text, self.comparison.work.wider_subnets.clone());

        let text =
            "give these BMCs and other devices their new settings, or update their DHCP server:";
        task.ask_for(text, self.manual_addresses(&changes));
        let text = "give these new devices their addresses, or add them to your DHCP server:";
        task.remind(text, self.new_management_addresses());

        list_root_switches(&mut task, &changes);

        // The new files lack the ports of the hosts that leave.
        if self.only_renames() {
            task.ask_for(LOAD, configurations(&changes));
        } else if !self.joining.is_empty() {
            let text = "configure the ports of the new hosts from these files, but keep the ports \
                of the hosts that leave:";
            task.ask_for(text, configurations(&changes));
        }

        self.comparison.work.switch_links.finish_moves(&mut task);
        move_subnet_managers(&mut task, &changes);

        self.announce_lost_links(&mut task, changes);
        task
    }

    fn announce_lost_links(&self, task: &mut Task, changes: Vec<&Change>) {
        if !task.has_work() {
            return;
        }

        let disturbed =
            self.touched(select(changes, |change| stops_pods(change) && change.file != ADDRESSES));
        let text = "Links may go down while their switches or cables change";
        task.effects.extend(Effect::of_hosts(Rank::Risk, text, super::listed_names(&disturbed)));
        task.actions.splice(..0, self.checkpoints(&disturbed));
    }

    /// The work after hosts have left.
    pub(super) fn network_of_removed_hosts(&self) -> Task {
        let changes = self.changes(&[Stage::Network]);
        let mut task = Task::new("Cables and ports of the removed hosts", &changes);
        if self.only_renames() && self.cabling(&changes).removed.is_empty()
            || self.leaving.is_empty()
        {
            return task;
        }
        if changes.iter().all(|change| change.touches.hosts <= self.leaving.len()) {
            task.impact = super::Impact::None;
        }

        let leaving = names(&self.leaving);
        let unused = select(self.cabling(&changes).removed, |row| leaving.contains(device(row)));
        self.unplug(&mut task, unused);
        task.ask_for(LOAD, configurations(&changes));
        self.announce_lost_links(&mut task, changes);
        task
    }
}
