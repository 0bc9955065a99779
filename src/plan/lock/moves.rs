//! Finds the locked assignments that a plan would change.

use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::sync::Arc;

use crate::language::design::{Lock, LockedDevice, Plug};
use crate::support::base::compact::IntoSet as _;
use crate::support::base::names::{count_of, grouped, list_of};

/// Identifies one locked value of a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// The device name.
    Name,
    /// The rack and rack unit.
    Place,
    /// An IP address, identified by its key.
    Address(String),
    /// The cable at a port.
    Cable(String),
    /// The addresses of the link at a port.
    Pair(String),
    /// The loopback of a switch.
    Loopback,
    /// The autonomous system of a switch.
    System,
}

/// A change to a locked value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// The device path.
    pub path: String,
    /// The value that changes.
    pub value: Value,
    /// The path of the network or the fabric that the value belongs to.
    pub on: Option<String>,
    /// The locked value, such as `unit 9` or `10.1.0.4 on management`.
    pub old: String,
    /// The planned value.
    pub new: String,
    /// Whether the device is a host, which must be drained.
    pub drains: bool,
}

impl Move {
    /// Whether the change moves a cable that is not connected to a host.
    pub fn is_trunk(&self) -> bool {
        !self.drains && matches!(self.value, Value::Cable(_))
    }
}

/// Lists the changes between two locks. Ignores devices that are in only one lock.
pub fn moves(old: &Lock, new: &Lock) -> Vec<Move> {
    let (fabrics, mut out) = (old.fabrics(), Vec::new());
    for (path, old) in &old.things {
        if let Some(new) = new.get(path).filter(|new| !Arc::ptr_eq(old, new)) {
            DeviceDiff { path, old, new, out: &mut out }.compare(&fabrics);
        }
    }
    out
}

/// Compares one device in two locks.
struct DeviceDiff<'a> {
    path: &'a str,
    old: &'a LockedDevice,
    new: &'a LockedDevice,
    out: &'a mut Vec<Move>,
}

impl DeviceDiff<'_> {
    fn compare(&mut self, fabrics: &BTreeMap<&str, &str>) {
        self.diff_value(Value::Name, None, |device| device.name.clone());
        self.diff_value(Value::Place, None, location);
        self.diff_value(Value::Loopback, None, |device| device.loopback);
        self.diff_value(Value::System, None, |device| Some(format!("AS {}", device.system?)));
        for key in self.old.addresses.keys() {
            self.address(key);
        }
        for (port, plug) in &self.old.cables {
            self.cable(port, plug, fabrics.get(&*plug.device).copied());
        }
    }

    fn address(&mut self, key: &str) {
        if self.old.addresses.get(key) != self.new.addresses.get(key) {
            let network = LockedDevice::network(key);
            let describe = |device: &LockedDevice| {
                Some(format!("{} on {network}", device.addresses.get(key)?))
            };
            self.diff_value(Value::Address(key.to_owned()), Some(network), describe);
        }
    }

    fn cable(&mut self, port: &str, old: &Plug, fabric: Option<&str>) {
        let end = |plug: &Plug| format!("{} {}", plug.device, plug.port);
        let is_trunk = self.old.is_switch() && self.path.rsplit_once('.').map(|p| p.0) == fabric;
        let new = match self.new.cables.get(port) {
            Some(new) if !new.ends_as(old) => end(new),
            Some(new) if new.pair != old.pair => {
                return self.diff_value(Value::Pair(port.to_owned()), fabric, |device| {
                    device.cables.get(port)?.pair
                });
            }
            None if let Some(new) = self.in_other_planes(port) => end(new),
            // The cable of a removed NIC remains reserved, like the entry of a removed host.
            None if is_trunk => "no cable".to_owned(),
            _ => return,
        };
        self.add(Value::Cable(port.to_owned()), fabric, format!("{port} at {}", end(old)), new);
    }

    /// The new cable of a port that is split over planes, or is no longer split.
    fn in_other_planes(&self, port: &str) -> Option<&Plug> {
        let is_part = |part: &str, whole: &str| {
            part.rsplit_once('p')
                .is_some_and(|(name, plane)| name == whole && plane.parse::<u8>().is_ok())
        };
        let mut cables = self.new.cables.iter();
        cables.find(|(new, _)| is_part(new, port) || is_part(port, new)).map(|(_, plug)| plug)
    }

    /// Records a move if both locks have the value and it differs.
    fn diff_value<T: PartialEq + Display>(
        &mut self,
        value: Value,
        on: Option<&str>,
        get: impl Fn(&LockedDevice) -> Option<T>,
    ) {
        if let Some((old, new)) = get(self.old).zip(get(self.new)).filter(|(old, new)| old != new) {
            self.add(value, on, old.to_string(), new.to_string());
        }
    }

    fn add(&mut self, value: Value, on: Option<&str>, old: String, new: String) {
        let (path, on) = (self.path.to_owned(), on.map(str::to_owned));
        let drains = !self.new.is_switch() && self.new.name.is_some();
        self.out.push(Move { path, value, on, old, new, drains });
    }
}

fn location(device: &LockedDevice) -> Option<String> {
    let rack = device.rack.as_ref().map_or_else(String::new, |rack| format!(" of {rack}"));
    Some(format!("unit {}{rack}", device.unit?))
}

/// The impact of a set of moves.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Price {
    /// Cables between switches.
    pub trunks: usize,
    /// Cables connected to hosts.
    pub cables: usize,
    /// Switches and PDUs that are relocated or renumbered.
    pub others: usize,
    /// Hosts that must be drained.
    pub hosts: usize,
}

impl Price {
    /// Counts the cables and devices that `moves` affects.
    pub fn of(moves: &[Move]) -> Self {
        let count_devices = |predicate: fn(&&Move) -> bool| {
            moves.iter().filter(predicate).map(|change| &change.path).into_set().len()
        };
        let cables = moves.iter().filter(|change| matches!(change.value, Value::Cable(_))).count();
        let trunks = moves.iter().filter(|change| change.is_trunk()).count();
        let others = count_devices(|change| !change.drains && !change.is_trunk());
        Self {
            trunks,
            cables: cables - trunks,
            others,
            hosts: count_devices(|change| change.drains),
        }
    }

    /// Describes the impact on hosts, such as `3 hosts may need a drain`.
    pub fn drained(&self) -> String {
        match self.hosts {
            0 => "no hosts need to be drained".to_owned(),
            1 => "1 host may need a drain".to_owned(),
            hosts => format!("{} hosts may need a drain", grouped(hosts as i128)),
        }
    }
}

impl Display for Price {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let all = [
            (self.trunks, "cable", "between switches"),
            (self.cables, "cable", "to hosts"),
            (self.others, "device", "in the network"),
        ];
        let nonzero = all.into_iter().filter(|(count, ..)| *count > 0);
        let parts: Vec<String> =
            nonzero.map(|(n, noun, suffix)| format!("{} {suffix}", count_of(n, noun))).collect();
        if !parts.is_empty() {
            write!(f, "{} must move; ", list_of(&parts, "and"))?;
        }
        f.write_str(&self.drained())
    }
}
