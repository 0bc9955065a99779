//! Reads assignments from a bundle, to create a lock file or recover a lost one.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::plan::{Devices, placed};
use super::{migrate, pdus};
use crate::language::design::locked_flavors::LockedFlavors;
use crate::language::design::locked_rails::{LockedNetwork, LockedPool, LockedRails};
use crate::language::design::{Design, Lock, LockedDevice, Minor, Plug};
use crate::plan::topology::{Tier, Topology, racks};
use crate::support::base::Sources;
use crate::support::base::compact::IntoMap as _;
use crate::support::base::records::{self, Address, Record};

/// Builds a lock from a bundle. Skips hosts whose names cannot be mapped to a design path.
///
/// # Errors
/// Fails if a bundle file cannot be parsed, or is from a later release.
pub fn of_bundle(design: &Design, bundle: &dyn Sources) -> Result<Lock, String> {
    read(design, bundle).map(|(lock, _)| lock)
}

/// Also returns the node address of each host, by name. Plans before 0.4.0 have none.
pub(super) fn read(
    design: &Design,
    bundle: &dyn Sources,
) -> Result<(Lock, BTreeMap<String, IpAddr>), String> {
    // Before 0.7.0, only the map had the names.
    let renamed = match json(bundle, ".aic-state") {
        Ok(Map { renamed: Some(names) }) => names,
        _ => json::<Map>(bundle, "aic.map.json")?.renamed.unwrap_or_default(),
    };
    let mut builder = LockBuilder::new(design, renamed);
    let plan: Plan = json(bundle, "plan.json")?;
    let accepted = plan.version()?;
    if let Some(newer) = accepted.filter(|version| *version > Minor::CURRENT) {
        return Err(format!("plan.json: the bundle is from aic {newer}; upgrade aic"));
    }
    let (rails, flavors) = plan.pod_entries(bundle)?;

    let Plan { hosts, appliances, .. } = plan;
    hosts.iter().chain(&appliances).for_each(|host| builder.host(host));
    rows(bundle, "network/cables.csv", |row| builder.cable(row))?;
    rows(bundle, "network/addresses.csv", |row| _ = builder.address(&row))?;
    builder.configurations(bundle)?;

    let nodes = hosts.into_iter().filter_map(|host| Some((host.name, host.address?))).into_map();
    Ok((Lock { accepted, rails, flavors, ..Lock::of(builder.devices) }, nodes))
}

/// Maps the names of renamed hosts and switches to their paths. The bundle stores this map so that
/// a lost lock file can be recovered after a rename.
pub fn renamed_things(design: &Design, topology: &Topology) -> BTreeMap<String, String> {
    let hosts = design.hosts.iter().filter(|host| host.is_renamed).map(|h| (&h.name, h.path()));
    let switches = topology.switches.iter().filter(|switch| {
        design.lock.exists && switch_path(design, &switch.name).as_ref() != Some(&switch.path)
    });
    let all = hosts.chain(switches.map(|switch| (&switch.name, &*switch.path)));
    all.map(|(name, path)| (name.clone(), path.to_owned())).into_map()
}

/// Derives a switch's path from its default name, such as `compute-leaf-3`.
fn switch_path(design: &Design, name: &str) -> Option<String> {
    let (rest, number) = name.rsplit_once('-')?;
    let (fabric, tier) = rest.rsplit_once('-')?;
    let fabric = design.fabrics.iter().find(|known| known.name == fabric)?;
    Tier::ALL.iter().find(|known| known.as_str() == tier)?;
    Some(format!("{}.{tier}[{}]", fabric.at.path(), number.parse::<u32>().ok()?))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Map {
    renamed: Option<BTreeMap<String, String>>,
}

/// The rails and the ResourceFlavors of a bundle.
#[cfg(not(target_arch = "wasm32"))]
pub(super) fn pod_entries(bundle: &dyn Sources) -> Result<(LockedRails, LockedFlavors), String> {
    json::<Plan>(bundle, "plan.json")?.pod_entries(bundle)
}

/// The version whose defaults a bundle has. `None` if the directory has no plan.
pub(crate) fn version_of_bundle(bundle: &dyn Sources) -> Result<Option<Minor>, String> {
    json::<Plan>(bundle, "plan.json")?.version()
}

#[derive(Default, Deserialize)]
struct Plan {
    /// 0 for a directory that has no bundle yet.
    format: u32,
    aic: Option<String>,
    defaults: Option<u32>,
    hosts: Vec<Host>,
    #[serde(default)]
    appliances: Vec<Host>,
    #[serde(default)]
    rail_networks: Vec<RailNetwork>,
    #[serde(default)]
    rail_layouts: Vec<RailLayout>,
    #[serde(default)]
    flavors: BTreeMap<String, BTreeSet<String>>,
}

#[derive(Deserialize)]
struct RailNetwork {
    path: String,
    address_pool: String,
    block_size: Option<std::num::NonZeroU32>,
    attachments: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct RailLayout {
    pool: String,
    system: String,
    prefixed_policies: Option<bool>,
}

impl Plan {
    const FORMAT: u32 = 1;

    /// The name of each pool, and the system of its first host.
    fn pools(&self) -> Vec<[&str; 2]> {
        let mut pools: Vec<[&str; 2]> = Vec::new();
        for host in &self.hosts {
            if let Some(pool) =
                host.pool.as_deref().filter(|pool| pools.iter().all(|[name, _]| name != pool))
            {
                pools.push([pool, &host.system]);
            }
        }
        pools
    }

    fn rails(&self) -> LockedRails {
        let mut rails = LockedRails::default();
        for network in &self.rail_networks {
            let entry = LockedNetwork {
                address_pool: Some(network.address_pool.clone()),
                block: network.block_size.map(u32::from),
                attachments: network.attachments.clone(),
            };
            rails.networks.insert(network.path.clone(), entry);
        }

        // The first layout of a pool has its original server model.
        for layout in &self.rail_layouts {
            let entry = LockedPool {
                system: Some(layout.system.clone()),
                prefixed: layout.prefixed_policies,
            };
            rails.pools.entry(layout.pool.clone()).or_insert(entry);
        }
        rails
    }

    /// Fails for a plan that only a later release understands.
    fn version(&self) -> Result<Option<Minor>, String> {
        let unknown = |what| format!("plan.json: this version does not know {what}; upgrade aic");
        let version = match (self.format, &self.aic) {
            (0, _) => return Ok(None),
            (Self::FORMAT, Some(version)) => Minor::parse(version),
            (Self::FORMAT, None) => migrate::version_of_generation(self.defaults.unwrap_or(1)),
            (format, _) => return Err(unknown(format!("format {format}"))),
        };
        version.map(Some).ok_or_else(|| unknown("its defaults".into()))
    }

    fn pod_entries(&self, bundle: &dyn Sources) -> Result<(LockedRails, LockedFlavors), String> {
        let mut rails = self.rails();
        if rails.is_empty() && self.version()?.is_some_and(migrate::omits_rails) {
            rails = migrate::bundled_rails::read(&|path| read_file(bundle, path), &self.pools())?;
        }

        let mut flavors = LockedFlavors(self.flavors.clone());
        if flavors.0.is_empty() && self.aic.is_none() {
            flavors = migrate::flavors_of_objects(bundle);
        }
        Ok((rails, flavors))
    }
}

#[derive(Deserialize)]
struct Host {
    name: String,
    pool: Option<String>,
    #[serde(default)]
    system: String,
    address: Option<IpAddr>,
    bottom_u: Option<i64>,
    height_u: Option<i64>,
}

#[derive(Deserialize)]
struct Cable {
    plane: i64,
    a_device: String,
    a_rack: String,
    a_u: Option<i64>,
    a_port: String,
    b_device: String,
    b_rack: String,
    b_u: Option<i64>,
    b_port: String,
    medium: String,
    length_m: f64,
    label: String,
}

impl Record for Cable {
    const KEY: &str = "a_device";
}

/// Collects the assignments read from a bundle.
struct LockBuilder<'a> {
    design: &'a Design,
    /// Design paths by device name.
    paths: BTreeMap<String, String>,
    devices: Devices,
}

impl<'a> LockBuilder<'a> {
    fn new(design: &'a Design, renamed: BTreeMap<String, String>) -> Self {
        let hosts = design.hosts.iter().map(|host| (host.name.clone(), host.path().to_owned()));
        Self {
            design,
            paths: hosts.chain(pdus(design)).chain(renamed).into_map(),
            devices: Devices::new(),
        }
    }

    fn path(&self, name: &str) -> Option<String> {
        self.paths.get(name).cloned().or_else(|| switch_path(self.design, name))
    }

    fn device_mut(&mut self, name: &str) -> Option<&mut LockedDevice> {
        let path = self.path(name)?;
        Some(self.devices.entry(path).or_default())
    }

    fn host(&mut self, host: &Host) {
        if let Some(device) = self.device_mut(&host.name) {
            *device = placed(&host.name, None, host.bottom_u, host.height_u.unwrap_or(1));
        }
    }

    fn cable(&mut self, row: Cable) {
        self.switch(&row.a_device, (&row.a_rack, row.a_u), row.plane);
        self.switch(&row.b_device, (&row.b_rack, row.b_u), row.plane);
        let cable =
            row.label.rsplit('-').next().and_then(|number| number.parse().ok()).unwrap_or(0);
        let made = Some((row.medium.into(), (row.length_m * 100.0).round() as u32));
        let (device, port) = (row.b_device.into(), row.b_port.into());
        let plug = Plug { device, port, cable, made, pair: None };
        if let Some(device) = self.device_mut(&row.a_device) {
            device.cables.insert(row.a_port.into(), plug);
        }
    }

    /// Records a switch's position from its first cable, which belongs to the switch's fabric.
    fn switch(&mut self, name: &str, (rack, unit): (&str, Option<i64>), plane: i64) -> Option<()> {
        let path = self.path(name).filter(|path| !self.devices.contains_key(path))?;
        let (fabric, segment) = path.rsplit_once('.')?;
        let fabric = self.design.fabrics.iter().find(|known| known.at.path() == fabric)?;
        let tier = Tier::ALL.into_iter().find(|tier| segment.starts_with(tier.as_str()))?;
        let height = tier.model(fabric).map_or(1, |model| racks::height(model));

        let rack = self.design.racks.iter().find(|known| known.name == rack);
        let rack = Some(rack.map_or("-", |rack| rack.path()).to_owned());
        self.devices.insert(path, LockedDevice { plane, ..placed(name, rack, unit, height) });
        Some(())
    }

    fn address(&mut self, row: &Address) -> Option<()> {
        let network = self.design.networks.iter().find(|known| known.name == row.network);
        let device = self.device_mut(&row.device)?;
        match network {
            Some(network) => device.add_address(network.written_name(), row.address),
            None if row.interface == "lo" => device.loopback = Some(row.address),
            None if row.network.ends_with("-links") => {
                device.cables.get_mut(&*row.interface)?.pair = Some(row.address);
            }
            None => {}
        }
        Some(())
    }

    /// Reads the IDs that appear only in switch configurations.
    fn configurations(&mut self, bundle: &dyn Sources) -> Result<(), String> {
        let mut bonds = BTreeMap::new();
        for (path, device) in self.devices.iter_mut().filter(|(_, device)| device.is_switch()) {
            let name = device.name.clone().unwrap_or_default();
            let ids = SwitchIds::read(bundle, &name)?;
            (device.system, device.pair) = (ids.asn, ids.pair);
            let fabric = path.rsplit_once('.').map_or("", |(fabric, _)| fabric).to_owned();
            bonds.insert(name, (fabric, ids.bonds));
        }
        for device in self.devices.values_mut().filter(|device| !device.is_switch()) {
            for to in device.cables.values() {
                let Some((fabric, bonds)) = bonds.get(&*to.device) else { continue };
                let Some(&number) = bonds.get(&*to.port) else { continue };

                // The bonds of further rails have higher numbers, which follow from their ports.
                let lowest = device.bonds.entry(fabric.clone()).or_insert(number);
                *lowest = number.min(*lowest);
            }
        }
        Ok(())
    }
}

/// The AS number, leaf pair ID and bond IDs in a switch configuration.
#[derive(Default)]
struct SwitchIds {
    asn: Option<u32>,
    pair: Option<u32>,
    /// The bond that each port is in.
    bonds: BTreeMap<String, u32>,
}

impl SwitchIds {
    /// A switch without a generated configuration has no IDs.
    fn read(bundle: &dyn Sources, switch: &str) -> Result<Self, String> {
        let nvue = format!("network/switches/{switch}.nvue.yaml");
        if let Some(text) = read_file(bundle, &nvue)? {
            if !text.lines().any(|line| line.starts_with("- set:")) {
                return Err(format!("{nvue}: not an NVUE configuration, because `set` is missing"));
            }
            return Ok(Self::from_nvue(&text));
        }

        let tables = json(bundle, &format!("network/switches/{switch}.config_db.json"))?;
        Ok(Self::from_sonic(&tables))
    }

    /// Scans lines instead of parsing YAML: aic generated the file, and there can be thousands.
    fn from_nvue(text: &str) -> Self {
        let (mut ids, mut bond) = (Self::default(), None);
        for (key, value) in text.lines().filter_map(|line| line.trim().split_once(':')) {
            match (key, value.trim().trim_matches('"')) {
                ("autonomous-system", number) => ids.asn = ids.asn.or(number.parse().ok()),
                ("mac-address", address) => ids.pair = ids.pair.or(pair_of(address)),
                ("bridge" | "router" | "vrf" | "peerlink", _) => bond = None,
                (port, "{}") => ids.bonds.extend(bond.map(|bond| (port.to_owned(), bond))),
                _ => bond = key.strip_prefix("bond").and_then(|n| n.parse().ok()).or(bond),
            }
        }
        ids
    }

    fn from_sonic(tables: &Value) -> Self {
        let asn = tables["DEVICE_METADATA"]["localhost"]["bgp_asn"].as_str();
        let members =
            tables["PORTCHANNEL_MEMBER"].as_object().into_iter().flat_map(|all| all.keys());
        let bonds = members.filter_map(|member| {
            let (bond, port) = member.strip_prefix("PortChannel")?.split_once('|')?;
            Some((port.to_owned(), bond.parse().ok()?))
        });
        Self { asn: asn.and_then(|text| text.parse().ok()), pair: None, bonds: bonds.into_map() }
    }
}

/// The ID of a leaf pair: the last two bytes of its shared MAC address.
fn pair_of(address: &str) -> Option<u32> {
    u32::from_str_radix(&address.strip_prefix("44:38:39:ff:")?.replace(':', ""), 16).ok()
}

/// Reads a file of the bundle. A partial bundle may lack it, but an unreadable file is an error.
fn read_file(bundle: &dyn Sources, path: &str) -> Result<Option<String>, String> {
    match bundle.read(path) {
        Some(text) => Ok(Some(text)),
        None => bundle.fault(path).map_or(Ok(None), Err),
    }
}

/// Parses a JSON file in the bundle. A missing file yields the default value.
fn json<T: DeserializeOwned + Default>(bundle: &dyn Sources, path: &str) -> Result<T, String> {
    let Some(text) = read_file(bundle, path)? else { return Ok(T::default()) };
    serde_json::from_str(&text).map_err(|error| format!("{path}: {error}"))
}

/// Calls `take` for each row of a CSV file in the bundle.
fn rows<T: Record>(bundle: &dyn Sources, path: &str, take: impl FnMut(T)) -> Result<(), String> {
    let Some(table) = read_file(bundle, path)? else { return Ok(()) };
    records::read(&table, take).map_err(|error| format!("{path}: {error}"))
}
