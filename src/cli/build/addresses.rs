//! Warns if a build gives another address to a host of the previous bundle.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;

use serde::Deserialize;

use crate::base::names::{count_of, some_of};
use crate::base::records;
use crate::bundle::saved::SavedBundle;
use crate::{Compilation, compare, disk};

const PLAN: &str = "plan.json";

/// The node address of each host, by name.
type Addresses = BTreeMap<String, IpAddr>;

/// The part of `plan.json` that has the addresses.
#[derive(Default, Deserialize)]
pub struct Plan {
    hosts: Vec<Host>,
}

#[derive(Deserialize)]
struct Host {
    name: String,
    address: Option<IpAddr>,
}

/// Parses the plan of the previous bundle. It has no hosts if no build has written a plan.
pub fn read_plan(bundle: &Path) -> Result<Plan, String> {
    let Some(text) = read_previous(bundle, PLAN)? else {
        return Ok(Plan::default());
    };
    serde_json::from_str(&text).map_err(|error| format!("{}: {error}", bundle.join(PLAN).display()))
}

/// Reads a file of the previous bundle. A missing file is an error only if a build wrote it.
fn read_previous(bundle: &Path, file: &str) -> Result<Option<String>, String> {
    let path = bundle.join(file);
    let was_written = || SavedBundle::open(bundle).is_some_and(|saved| saved.paths.contains(file));
    if !path.exists() && !was_written() {
        return Ok(None);
    }
    disk::read(&path).map(Some)
}

/// Whether the plan is so large that parsing it is worth a thread.
pub fn has_large_plan(bundle: &Path) -> bool {
    bundle.join(PLAN).metadata().is_ok_and(|file| file.len() > 256 << 10)
}

pub fn warning(bundle: &Path, plan: Result<Plan, String>, c: &Compilation) -> Option<String> {
    let before = match plan.and_then(|plan| previous_addresses(bundle, plan, c)) {
        Ok(addresses) => addresses,
        Err(error) => {
            return Some(format!("warning: the previous addresses were not checked: {error}"));
        }
    };

    let mut moves = Vec::new();
    for (id, host) in c.design.hosts.with_ids() {
        if let (Some(from), Some(to)) =
            (before.get(&host.name), c.topology.node_address(&c.design, id))
            && *from != to
        {
            moves.push(format!("{} from {from} to {to}", host.name));
        }
    }

    let remedy = match c.design.lock.exists {
        true => "undo your edit of the design or the lock file, and run `aic build` again",
        false => "undo your edit, run `aic build` and `aic lock`, and make the edit again",
    };
    (!moves.is_empty()).then(|| {
        format!(
            "warning: this build changes the address of {}: {}\n  help: if the cluster is \
            installed, {remedy}",
            count_of(moves.len(), "host"),
            some_of(&moves)
        )
    })
}

fn previous_addresses(bundle: &Path, plan: Plan, c: &Compilation) -> Result<Addresses, String> {
    let planned = Addresses::from_iter(
        plan.hosts.into_iter().filter_map(|host| Some((host.name, host.address?))),
    );
    if !planned.is_empty() {
        return Ok(planned);
    }

    // Plans before 0.4.0 have no addresses, and a partial bundle may have no plan.
    from_table(bundle, c)
}

fn from_table(bundle: &Path, c: &Compilation) -> Result<Addresses, String> {
    let mut addresses = Addresses::new();
    let Some(network) = c.design.node_network() else {
        return Ok(addresses);
    };
    let Some(table) = read_previous(bundle, compare::ADDRESSES)? else {
        return Ok(addresses);
    };

    let network = &c.design.networks[network].name;
    let read = records::read(&table, |row: records::Address| {
        if row.network == *network {
            addresses.entry(row.device).or_insert(row.address);
        }
    });
    read.map_err(|error| format!("{}: {error}", bundle.join(compare::ADDRESSES).display()))?;
    Ok(addresses)
}
