//! Warns if a build gives another address to a host of the previous bundle.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;

use serde::Deserialize;

use crate::base::names::{count_of, some_of};
use crate::{Compilation, compare};

const PLAN: &str = "plan.json";

/// The part of `plan.json` that has the addresses.
#[derive(Deserialize)]
pub struct Plan {
    hosts: Vec<Host>,
}

#[derive(Deserialize)]
struct Host {
    name: String,
    address: Option<IpAddr>,
}

/// Parses the plan of the previous bundle, if there is one.
pub fn read_plan(bundle: &Path) -> Option<serde_json::Result<Plan>> {
    let text = crate::disk::read(&bundle.join(PLAN)).ok()?;
    Some(serde_json::from_str(&text))
}

/// Whether the plan is so large that parsing it is worth a thread.
pub fn has_large_plan(bundle: &Path) -> bool {
    bundle.join(PLAN).metadata().is_ok_and(|file| file.len() > 256 << 10)
}

pub fn warning(bundle: &Path, plan: serde_json::Result<Plan>, c: &Compilation) -> Option<String> {
    let plan = match plan {
        Ok(plan) => plan,
        Err(error) => {
            return Some(format!(
                "warning: the previous addresses were not checked: {}: {error}",
                bundle.join(PLAN).display()
            ));
        }
    };
    let mut before = BTreeMap::from_iter(
        plan.hosts.into_iter().filter_map(|host| Some((host.name, host.address?))),
    );
    if before.is_empty() {
        before = from_table(bundle, c)?;
    }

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

/// Plans before 0.4.0 have no addresses, but the address table has.
fn from_table(bundle: &Path, c: &Compilation) -> Option<BTreeMap<String, IpAddr>> {
    let network = &c.design.networks[c.design.node_network()?];
    let table = crate::disk::read(&bundle.join(compare::ADDRESSES)).ok()?;

    let addresses = compare::addresses_on(&table, &network.name).into_iter();
    Some(addresses.filter_map(|(host, address)| Some((host, address.parse().ok()?))).collect())
}
