//! Finds the host files that only get another name.

use std::collections::BTreeSet;

use super::files::differs_in_comments;
use crate::compare::{Plan, Side};
use crate::support::base::compact::set_of;

/// The old host files that only move to another directory, because their pool has a new name.
pub(crate) fn files_of_renamed_pools(
    old: &Side,
    new: &Side,
    [before, after]: [&Plan; 2],
) -> BTreeSet<String> {
    let has_pool = |plan: &Plan, name: &str| plan.pools.iter().any(|pool| pool.name == name);

    let mut files = BTreeSet::new();
    for pool in before.pools.iter().filter(|pool| !has_pool(after, &pool.name)) {
        let successors = pools_of_former_hosts(&pool.name, [before, after]);
        let prefix = format!("hosts/{}/", pool.name);

        for path in old.paths.iter().filter(|path| path.starts_with(&prefix)) {
            let text = old.try_read(path).ok().flatten().unwrap_or_default();
            let path_in = |name: &str| path.replacen(&prefix, &format!("hosts/{name}/"), 1);
            let is_same_in = |name: &&str| {
                let Ok(Some(moved)) = new.try_read(&path_in(name)) else { return false };
                moved == text
                    || differs_in_comments(path, [&text.replace(&pool.name, name), &moved])
            };

            // If the hosts leave the cluster, the removal of their Nodes is reported instead.
            if successors.iter().all(is_same_in) {
                let new_pools = successors.iter().filter(|name| !has_pool(before, name));
                files.extend(new_pools.map(|name| path_in(name)));
                files.insert(path.clone());
            }
        }
    }
    files
}

/// The pools of the new plan that have hosts of an old pool.
fn pools_of_former_hosts<'a>(pool: &str, [before, after]: [&'a Plan; 2]) -> BTreeSet<&'a str> {
    let members = before.hosts.iter().filter(|host| host.pool == pool);
    let names = set_of(members.map(|host| &host.name));

    let staying = after.hosts.iter().filter(|host| names.contains(&host.name));
    staying.map(|host| host.pool.as_str()).collect()
}
