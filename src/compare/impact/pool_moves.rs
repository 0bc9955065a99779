//! Compares the boot settings of two pools for the hosts that move between them. The files of both
//! pools can be unchanged, although these hosts get new settings.

use std::collections::{BTreeMap, BTreeSet};

use super::Fact;
use crate::compare::differences::machines::{Pair, pairs};
use crate::compare::impact;
use crate::compare::reading::plan::Plan;
use crate::compare::{Impact, Side};

/// A host file that differs between the old and the new pool of a host.
pub(crate) struct Reboot<'a> {
    pub pools: [&'a str; 2],
    pub host: &'a str,
    /// The path of the file in the new pool.
    pub path: String,
    pub fact: &'static Fact,
}

pub(crate) fn reboots<'a>(sides: [&Side; 2], [before, after]: [&'a Plan; 2]) -> Vec<Reboot<'a>> {
    let mut moves = BTreeMap::<_, BTreeSet<&str>>::new();
    for Pair { old, new } in pairs(before, after) {
        if old.pool != new.pool && !old.pool.is_empty() && !new.pool.is_empty() {
            moves.entry([&*old.pool, &*new.pool]).or_default().insert(&old.name);
        }
    }

    let mut reboots = Vec::new();
    for (pools, hosts) in moves {
        let directories = pools.map(|pool| format!("hosts/{pool}/"));
        let mut names = BTreeSet::new();
        for (side, directory) in sides.iter().zip(&directories) {
            names.extend(side.paths.iter().filter_map(|path| path.strip_prefix(directory)));
        }

        // These have one document per host, so they differ between any two pools.
        names.retain(|name| !matches!(*name, "netplan.yaml" | "nmstate.yaml"));

        for name in names {
            let [old, path] = directories.each_ref().map(|directory| format!("{directory}{name}"));
            if let Some(fact) = impact::of_text(&path).filter(|fact| fact.impact == Impact::Reboot)
                && sides[0].settings(&old) != sides[1].settings(&path)
            {
                reboots.extend(hosts.iter().map(|host| Reboot {
                    pools,
                    host,
                    path: path.clone(),
                    fact,
                }));
            }
        }
    }
    reboots
}
