//! Compares the disks and the CRUSH locations of the hosts that stay in a storage.

use crate::compare::reading::plan::{Disks, Host, Storage};
use std::collections::BTreeMap;
use std::fmt;

use super::{Fact, creation, storage as facts};
use crate::compare::reading::earlier;
use crate::compare::{Plan, Side};
use crate::language::design::disks::DiskRole;
use crate::support::base::compact::map_of;

impl Disks {
    /// Whether the disk scripts take both for the same kind of disk, in the same role.
    fn are_like(&self, other: &Self) -> bool {
        self.role == other.role
            && (self.bus == other.bus || self.bus.is_none() || other.bus.is_none())
            && self.bytes.abs_diff(other.bytes) <= other.bytes / 20
            && (self.role != DiskRole::Osds || self.name == other.name)
    }
}

impl fmt::Display for Disks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let role = match self.role {
            DiskRole::Osds => format!("OSDs `{}`", self.name),
            DiskRole::VolumeGroup => "a volume group".into(),
            DiskRole::FileSystems => "file systems".into(),
            DiskRole::StripedFileSystem => "a striped file system".into(),
        };
        let bus = self.bus.as_deref().unwrap_or("disks");
        write!(f, "{} × {:.0} GB {bus} as {role}", self.count, self.bytes as f64 / 1e9)
    }
}

/// Hosts whose disks change in the same way.
#[derive(Debug)]
pub(crate) struct DiskChange {
    pub storage: String,
    pub hosts: Vec<String>,
    pub old: Disks,
    pub new: Disks,
}

impl DiskChange {
    pub fn fact(&self) -> &'static Fact {
        let grows = self.new.count > self.old.count;
        match (self.old.role, self.old.are_like(&self.new)) {
            (DiskRole::Osds, false) => &creation::OTHER_OSDS,
            (DiskRole::Osds, true) if grows => facts::MORE_OSDS,
            (DiskRole::Osds, true) => facts::FEWER_OSDS,
            (DiskRole::VolumeGroup | DiskRole::FileSystems, true) if grows => {
                facts::MORE_LOCAL_DISKS
            }
            _ => &creation::OTHER_LOCAL_DISKS,
        }
    }
}

pub(crate) fn changes([old, new]: [&Side; 2], [before, after]: [&Plan; 2]) -> Vec<DiskChange> {
    let mut changes: Vec<DiskChange> = Vec::new();
    for storage in &after.storage {
        let Some(deployed) = before.storage.iter().find(|earlier| earlier.name == storage.name)
        else {
            continue;
        };

        let old_disks = of_bundle(old, before, deployed, storage);
        let new_disks = of_bundle(new, after, storage, deployed);

        for (host, new) in new_disks {
            let Some(old) =
                old_disks.get(host).filter(|old| old.count != new.count || !old.are_like(&new))
            else {
                continue;
            };
            let is_same = |known: &&mut DiskChange| {
                known.storage == storage.name && known.old == *old && known.new == new
            };
            match changes.iter_mut().find(is_same) {
                Some(change) => change.hosts.push(host.into()),
                None => changes.push(DiskChange {
                    storage: storage.name.clone(),
                    hosts: vec![host.into()],
                    old: old.clone(),
                    new,
                }),
            }
        }
    }
    changes
}

fn of_plan(storage: &Storage) -> BTreeMap<&str, Disks> {
    let mut by_host = BTreeMap::new();
    for group in &storage.disks {
        by_host.extend(group.hosts.iter().map(|host| (host.as_str(), group.disks.clone())));
    }
    by_host
}

/// `other` is the storage in the other bundle.
fn of_bundle<'a>(
    side: &Side,
    plan: &'a Plan,
    storage: &'a Storage,
    other: &Storage,
) -> BTreeMap<&'a str, Disks> {
    if !storage.disks.is_empty() {
        return of_plan(storage);
    }

    earlier::disks_in_scripts(side, plan, storage, &of_plan(other))
}

/// A Ceph host whose zone or rack changes.
pub(crate) struct CrushMove<'a> {
    pub host: &'a Host,
    pub locations: [String; 2],
}

pub(crate) fn crush_moves<'a>(before: &Plan, after: &'a Plan) -> Vec<CrushMove<'a>> {
    let Some(ceph) = before.ceph().and(after.ceph()) else { return Vec::new() };
    let members = of_plan(ceph);
    let location = |host: &Host| {
        let keys = ["topology.kubernetes.io/zone", "topology.rook.io/rack"];
        Vec::from_iter(keys.into_iter().filter_map(|key| host.labels.get(key))).join("/")
    };

    let deployed = before
        .hosts_with(crate::language::design::HostRole::Storage)
        .map(|index| &before.hosts[index]);
    let old = map_of(deployed.map(|host| (&host.name, location(host))));

    let mut moves = Vec::new();
    for host in after.hosts.iter().filter(|host| members.contains_key(&*host.name)) {
        if let Some(old) = old.get(&host.name).filter(|old| **old != location(host)) {
            moves.push(CrushMove { host, locations: [old.clone(), location(host)] });
        }
    }
    moves
}
