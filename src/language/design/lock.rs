//! The deployed hardware recorded in a lock file. The planner preserves these assignments and gives
//! new hardware the next free numbers.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use compact_str::CompactString;
use litemap::LiteMap;
use rustc_hash::FxHashMap;

use super::locked_flavors::LockedFlavors;
use super::locked_jobs::LockedJobs;
use super::locked_rails::LockedRails;
use super::locked_versions::LockedVersions;
use crate::support::base::Span;
use crate::support::base::compact::{IntoMap as _, Order as _};

/// The contents of a lock file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lock {
    /// Hosts, switches and PDUs by their path in the design: `train[3].h100[0]`, `compute.leaf[2]`.
    pub things: BTreeMap<String, Arc<LockedDevice>>,
    /// Errors in the lock file.
    pub faults: Vec<LockFault>,
    /// Whether the lock file exists, even if it is empty.
    pub exists: bool,
    /// The version whose defaults were last accepted. `None` means this version.
    pub accepted: Option<Minor>,
    /// The address blocks and object names of the rails. Its contents are private.
    #[doc(hidden)]
    pub rails: LockedRails,
    /// The names of the ResourceFlavors. Its contents are private.
    #[doc(hidden)]
    pub flavors: LockedFlavors,
    /// The forms of the Jobs' names. Its contents are private.
    #[doc(hidden)]
    pub jobs: LockedJobs,
    /// The versions whose change drains a node. Its contents are private.
    #[doc(hidden)]
    pub versions: LockedVersions,
}

/// A version of `aic` without its patch number. Only a new minor version changes defaults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Minor(pub u32, pub u32);

impl Minor {
    /// The version of this program.
    pub const CURRENT: Self = match (
        u32::from_str_radix(env!("CARGO_PKG_VERSION_MAJOR"), 10),
        u32::from_str_radix(env!("CARGO_PKG_VERSION_MINOR"), 10),
    ) {
        (Ok(major), Ok(minor)) => Self(major, minor),
        _ => panic!("the crate's version has no numbers"),
    };

    /// Reads `0.12` or `0.12.1`.
    pub fn parse(text: &str) -> Option<Self> {
        let mut numbers = text.split('.').map(|part| part.parse().ok());
        Some(Self(numbers.next()??, numbers.next()??))
    }

    /// Whether this version precedes that of this program.
    pub fn is_older(self) -> bool {
        self < Self::CURRENT
    }
}

impl std::fmt::Display for Minor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{}", self.0, self.1)
    }
}

/// An error in a line of a lock file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LockFault {
    /// The span of the line, and of any line that assigns the same number.
    pub at: Vec<Span>,
    /// The error message.
    pub message: String,
    /// How to fix the error.
    pub mend: Remedy,
}

/// A fix for a lock file error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remedy {
    /// Rewrite the lock file without the invalid entry.
    Rewrite,
    /// Keep one of two lines for the same device.
    Choose,
    /// Replan one of the devices at these paths.
    Replan(Vec<String>),
    /// Follow this manual instruction, because no command fixes the error.
    ByHand(&'static str),
}

impl Remedy {
    /// The help text for a diagnostic.
    pub fn help(&self) -> String {
        match self {
            Self::Rewrite => "run `aic lock` to remove the entry; missing assignments are then \
                read from the bundle or planned again"
                .to_owned(),
            Self::Choose => {
                "run `aic lock` to keep the line that matches the design; if both match, the first \
                is kept"
                    .to_owned()
            }
            Self::Replan(paths) => {
                let commands: Vec<String> =
                    paths.iter().map(|p| format!("`{}`", replan(p))).collect();
                format!(
                    "run {} to assign the next free address, position or port to the \
                    device",
                    commands.join(" or ")
                )
            }
            Self::ByHand(help) => (*help).to_owned(),
        }
    }
}

/// The shell-quoted `aic replan` command for a path.
pub fn replan(path: &str) -> String {
    format!("aic replan {}", crate::support::base::escape::shell_word(path))
}

/// A deployed host, switch or PDU.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LockedDevice {
    /// The span of the line in the lock file.
    pub at: Span,
    /// The device name.
    pub name: Option<String>,
    /// For a fabric switch, the path of its rack, or `-` if it has no rack.
    pub rack: Option<String>,
    /// The lowest rack unit that the device occupies.
    pub unit: Option<i64>,
    /// The height in rack units.
    pub height: i64,
    /// The plane of a switch.
    pub plane: i64,
    /// The IP addresses, keyed by network, such as `management`. The key `pairs/1` is the second
    /// port on the network `pairs`.
    pub addresses: BTreeMap<String, IpAddr>,
    /// The cables whose lower end is on this device, keyed by port. Each plan reads all of them
    /// several times, which is faster in a sorted list than in a tree.
    pub cables: LiteMap<CompactString, Plug>,
    /// The bond numbers of a host, keyed by fabric.
    pub bonds: BTreeMap<String, u32>,
    /// The number that identifies a leaf's pair.
    pub pair: Option<u32>,
    /// The loopback address of a switch.
    pub loopback: Option<IpAddr>,
    /// The autonomous system number of a switch.
    pub system: Option<u32>,
}

/// The upper end of a deployed cable. A lock file can have millions, so short names are inline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plug {
    /// The switch name.
    pub device: CompactString,
    /// The switch port.
    pub port: CompactString,
    /// The number on the cable's label.
    pub cable: u32,
    /// The medium and the length in centimetres, if known.
    pub made: Option<(CompactString, u32)>,
    /// The lower of the link's two addresses, if the fabric is routed.
    pub pair: Option<IpAddr>,
}

impl LockedDevice {
    /// Whether this is a fabric switch. Other devices have their rack in their path.
    pub fn is_switch(&self) -> bool {
        self.rack.is_some()
    }

    /// Adds an address. In a routed fabric, a host has one address per port on the same network.
    pub fn add_address(&mut self, network: &str, address: IpAddr) {
        let more = (1..).map(|n| format!("{network}/{n}"));
        let mut keys = std::iter::once(network.to_owned()).chain(more);
        let key = keys.find(|key| !self.addresses.contains_key(key));
        self.addresses.extend(key.map(|key| (key, address)));
    }

    /// Extracts the network name from a key of `addresses`.
    pub fn network(key: &str) -> &str {
        key.split_once('/').map_or(key, |(network, _)| network)
    }
}

impl Plug {
    /// Whether two cables end at the same port.
    pub fn ends_as(&self, other: &Self) -> bool {
        self.device == other.device && self.port == other.port
    }
}

/// The empty lock of a cluster that has no lock file.
pub static NO_LOCK: Lock = Lock {
    things: BTreeMap::new(),
    faults: Vec::new(),
    exists: false,
    accepted: None,
    rails: LockedRails::NONE,
    flavors: LockedFlavors(BTreeMap::new()),
    jobs: LockedJobs(BTreeMap::new()),
    versions: LockedVersions(BTreeMap::new()),
};

impl Lock {
    /// Creates a lock from the given devices.
    pub fn of(devices: impl IntoIterator<Item = (String, LockedDevice)>) -> Self {
        let devices = devices.into_iter().map(|(path, locked)| (path, Arc::new(locked)));
        Self { things: devices.into_map(), exists: true, ..Self::default() }
    }

    /// Creates a lock that differs only in its devices.
    pub fn with(&self, devices: impl IntoIterator<Item = (String, LockedDevice)>) -> Self {
        let (rails, flavors, jobs) = (self.rails.clone(), self.flavors.clone(), self.jobs.clone());
        let versions = self.versions.clone();
        Self { accepted: self.accepted, rails, flavors, jobs, versions, ..Self::of(devices) }
    }

    /// The version whose defaults were last accepted.
    pub fn version(&self) -> Minor {
        self.accepted.unwrap_or(Minor::CURRENT)
    }

    /// Returns a copy that uses the spelling in `paths` for paths that differ only by `[0]`.
    pub fn respelled<'a>(&self, paths: impl Iterator<Item = &'a str>) -> Self {
        fn bare(path: &str) -> Cow<'_, str> {
            if path.contains("[0]") { path.replace("[0]", "").into() } else { path.into() }
        }

        let known: FxHashMap<Cow<str>, &str> = paths.map(|path| (bare(path), path)).collect();
        let spelled = |path: &str| known.get(&*bare(path)).copied();
        let spelled_in_rack = |path: &str| {
            let (rack, name) = path.rsplit_once('.')?;
            Some(format!("{}.{name}", spelled(rack)?))
        };

        let devices = self.things.iter().map(|(path, locked)| {
            let Some(rack) = &locked.rack else {
                let new = spelled(path).map(str::to_owned).or_else(|| spelled_in_rack(path));
                let new = new.filter(|new| new != path && !self.things.contains_key(new));
                return (new.unwrap_or_else(|| path.clone()), locked.clone());
            };

            let Some(new_rack) = spelled(rack).filter(|spelled| spelled != rack) else {
                return (path.clone(), locked.clone());
            };
            let rack = Some(new_rack.to_owned());
            (path.clone(), Arc::new(LockedDevice { rack, ..LockedDevice::clone(locked) }))
        });

        Self {
            things: devices.into_map(),
            faults: self.faults.clone(),
            rails: self.rails.clone(),
            flavors: self.flavors.clone(),
            jobs: self.jobs.clone(),
            versions: self.versions.clone(),
            ..*self
        }
    }

    /// The switches of a fabric. Excludes the hosts of a rack that has the same name.
    pub fn switches<'a>(
        &'a self,
        fabric: &str,
    ) -> impl Iterator<Item = &'a LockedDevice> + use<'a> {
        let all = self.things.range(format!("{fabric}.")..format!("{fabric}/"));
        all.map(|(_, locked)| &**locked).filter(|locked| locked.is_switch())
    }

    /// The next unused leaf pair number.
    pub fn next_pair(&self) -> u32 {
        self.things.values().filter_map(|locked| locked.pair).max().map_or(0, |last| last + 1)
    }

    /// Maps each switch name to the path of its fabric.
    pub fn fabrics(&self) -> BTreeMap<&str, &str> {
        let switches = self.things.iter().filter(|(_, locked)| locked.is_switch());
        let pairs = switches.map(|(path, locked)| (locked.name.as_deref(), path.rsplit_once('.')));
        pairs.filter_map(|(name, path)| Some((name?, path?.0))).into_map()
    }

    /// The locked device at a path.
    pub fn get(&self, path: &str) -> Option<&Arc<LockedDevice>> {
        self.things.get(path)
    }

    /// The path of the rack that contains a device.
    pub fn rack_of<'a>(path: &'a str, locked: &'a LockedDevice) -> Option<&'a str> {
        locked.rack.as_deref().or_else(|| Some(path.rsplit_once('.')?.0))
    }

    /// The switches in one tier and plane of a fabric with their numbers, in ascending order.
    pub fn tier(&self, fabric: &str, tier: &str, plane: i64) -> Vec<(i64, &Arc<LockedDevice>)> {
        let prefix = format!("{fabric}.{tier}[");
        let all =
            self.things.range(prefix.clone()..).take_while(|(path, _)| path.starts_with(&prefix));
        let number = |path: &str| path[prefix.len()..].strip_suffix(']')?.parse().ok();

        let of_plane = all.filter(|(_, locked)| locked.plane == plane);
        let mut switches: Vec<(i64, &Arc<LockedDevice>)> =
            of_plane.filter_map(|(path, locked)| Some((number(path)?, locked))).collect();
        switches.order_by_key(|(number, _)| *number);
        switches
    }
}
