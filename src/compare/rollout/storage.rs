//! The steps for disks, and for the changes that Rook does not make by itself.

use super::operation::{NodeStep, Operation, OsdCount, StorageStep};
use super::stages::Stage;
use super::{Action, Rollout, Task, select};
use crate::compare::impact::disks::crush_moves;
use crate::compare::reading::plan::Disks;
use crate::compare::{Change, ChangeKind, Impact};
use crate::k8s::manifests::kinds;
use crate::language::design::HostRole;
use crate::language::design::disks::DiskRole;
use crate::support::base::compact::set_of;

impl Rollout<'_> {
    /// Changes the hardware, before the host scripts count the disks.
    pub(super) fn disks(&self) -> Task {
        let mut task = Task::new("Add or remove disks", &self.changes(&[Stage::Disks]));
        for change in &self.comparison.disks {
            if change.new.count > change.old.count {
                let text =
                    format!("add empty disks, so that each of these hosts has {}:", change.new);
                task.ask_for(&text, change.hosts.clone());
            } else if change.new.role == DiskRole::Osds {
                for host in &change.hosts {
                    remove_osds(&mut task, host, &change.old, change.new.count);
                }
            }
        }
        task
    }

    /// Deletes the OSDs of a host that stays in the cluster, but leaves Ceph.
    pub(super) fn release_osds(&self, task: &mut Task, host: &String) {
        let Some(ceph) = self.before.ceph() else { return };

        match ceph.disks.iter().find(|group| group.hosts.contains(host)) {
            Some(group) => remove_osds(task, host, &group.disks, 0),
            None if ceph.disks.is_empty() => task.ask(format!(
                "run `operate.sh ceph-evacuate-disks {host} osd.ID` for each OSD of {host}, \
                pull its disks, and run `operate.sh ceph-purge-disks {host}`"
            )),
            None => {}
        }
    }

    /// The commands that follow the apply of `changes`.
    pub(super) fn settle_ceph(&self, changes: &[&Change]) -> Vec<Action> {
        if self.before.ceph().is_none() || self.after.ceph().is_none() {
            return Vec::new();
        }
        let moved = Vec::from_iter(
            crush_moves(self.before, self.after).into_iter().map(|moved| moved.host),
        );

        // Rook does nothing else while a monitor is Pending.
        let mut actions = Vec::new();
        if !moved.is_empty() || changes.iter().any(|change| moves_monitors(change)) {
            actions.push(Action::storage(StorageStep::SpreadMonitors));
        }
        if !moved.is_empty() {
            actions.push(Action::on_nodes(NodeStep::MoveInCrushMap, &moved));
        }
        actions.extend(self.await_osds());

        let rebuilt = select(changes.to_vec(), |change| {
            change.group() == "ceph.rook.io" && change.impact == Impact::Rebuild
        });
        let moves_data = !actions.is_empty() || !rebuilt.is_empty();

        // Placement groups stay degraded while a host is off.
        if moves_data && !self.has_maintenance() {
            actions.push(Action::storage(StorageStep::AwaitCleanCeph));
        }
        actions
    }

    /// Waits for the OSDs of new disks and new hosts.
    pub(super) fn await_osds(&self) -> Option<Action> {
        let deployed = self.before.hosts_with(HostRole::Storage);
        let mut settled = set_of(deployed.map(|index| &self.before.hosts[index].name));
        // The hosts of a plan without disks may never have got their OSDs.
        if self.before.ceph()?.disks.is_empty() {
            settled.clear();
        }
        for change in &self.comparison.disks {
            if change.new.role == DiskRole::Osds && change.new.count > change.old.count {
                settled.retain(|host| !change.hosts.contains(host));
            }
        }
        settled
            .extend(self.after.hosts.iter().filter(|host| host.maintenance).map(|host| &host.name));

        let mut counts = Vec::new();
        for group in &self.after.ceph()?.disks {
            for host in group.hosts.iter().filter(|host| !settled.contains(host)) {
                counts.push(OsdCount { host: host.clone(), count: group.disks.count });
            }
        }
        (!counts.is_empty()).then(|| Action::storage(StorageStep::AwaitOsds(counts)))
    }
}

/// A disk is pulled before its OSD is purged, because Rook would otherwise adopt it again.
fn remove_osds(task: &mut Task, host: &str, old: &Disks, kept: usize) {
    let disks = Vec::from_iter((kept..old.count).map(|index| format!("{}-{index}", old.name)));
    let paths = Vec::from_iter(disks.iter().map(|name| format!("/dev/disk/by-aic/{name}")));

    task.run(Operation::Storage(StorageStep::EvacuateDisks { host: host.into(), disks }));
    task.ask_for(&format!("pull these disks out of {host}:"), paths);
    task.run(Operation::Storage(StorageStep::PurgeDisks { host: host.into() }));
}

fn moves_monitors(change: &Change) -> bool {
    let ChangeKind::Fields { fields, .. } = &change.what else { return false };
    change.is(kinds::CEPH_CLUSTER)
        && fields.iter().any(|field| field.path.starts_with("spec.placement.mon"))
}
