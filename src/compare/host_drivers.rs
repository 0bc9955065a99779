//! Finds the pools whose hosts need another AMD driver from the user.
//!
//! No Kubernetes object names such a driver. Only the install plan does, for the preflight checks.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::Side;
use crate::lower::provision::PATH;

const MODULE: &str = "amdgpu";

pub(super) struct Upgrade {
    pub pool: String,
    pub from: String,
    pub to: String,
}

#[derive(Deserialize)]
struct Plan {
    /// By pool, and then by system.
    #[serde(default)]
    hardware: BTreeMap<String, BTreeMap<String, Hardware>>,
}

#[derive(Deserialize)]
struct Hardware {
    gpu_driver: Option<Driver>,
}

#[derive(Deserialize)]
struct Driver {
    module: String,
    version: String,
    from_host: bool,
}

pub(super) fn upgrades(old: &Side, new: &Side) -> Result<Vec<Upgrade>, String> {
    let mut before = versions(old)?;

    let mut upgrades = Vec::new();
    for (pool, to) in versions(new)? {
        if let Some(from) = before.remove(&pool).filter(|from| *from != to) {
            upgrades.push(Upgrade { pool, from, to });
        }
    }
    Ok(upgrades)
}

/// The driver version that the hosts must provide, by pool.
fn versions(side: &Side) -> Result<BTreeMap<String, String>, String> {
    // The install plan of a large cluster is slow to parse.
    let mut versions = BTreeMap::new();
    if !side.try_read(PATH)?.is_some_and(|text| text.contains(MODULE)) {
        return Ok(versions);
    }

    for (pool, systems) in side.json::<Plan>(PATH)?.hardware {
        for driver in systems.into_values().filter_map(|system| system.gpu_driver) {
            if driver.module == MODULE && driver.from_host {
                versions.insert(pool.clone(), driver.version);
            }
        }
    }
    Ok(versions)
}
