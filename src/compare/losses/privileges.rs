//! Finds what only the new revision allows its pods to do.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::openings::LEVELS;
use super::world::{Pods, World, descendants, items, text};
use crate::support::base::names::{list_of, some_of};

const GPU_TOLERATION: &str = "ExtendedResourceToleration";

/// One sentence for each new privilege.
pub fn gained([old, new]: &[World; 2]) -> Vec<String> {
    let mut lines = Vec::new();

    if let Some(before) = default_level(old)
        && let after = default_level(new).unwrap_or(level_of_distribution(new))
        && after > before
    {
        lines.push(format!("namespaces without a Pod Security label get `{}`", LEVELS[after]));
    }

    let tolerates = |world: &World| world.plan.admission_plugins.contains(GPU_TOLERATION);
    if tolerates(new) && !tolerates(old) && old.plan.hosts.iter().any(|it| !it.taints.is_empty()) {
        lines.push("a pod that requests a GPU tolerates the GPU taint of every pool".into());
    }

    let has_quota =
        |world: &World, name: &str| world.all_in("ResourceQuota", name).next().is_some();
    let names = new.all("Namespace").map(|namespace| namespace.name());
    let unlimited = names.filter(|name| has_quota(old, name) && !has_quota(new, name));
    let unlimited = Vec::from_iter(unlimited.map(|name| format!("`{name}`")));
    if !unlimited.is_empty() {
        lines.push(format!("no quota limits {} any more", some_of(&unlimited)));
    }

    lines.extend(of_pods(old, new));
    lines
}

/// The position in [`LEVELS`] of the level that the API server's configuration enforces.
fn default_level(world: &World) -> Option<usize> {
    for document in world.side.control_plane_documents() {
        let mut values = descendants(&document.value).into_iter();
        if let Some(config) = values.find(|value| value["kind"] == "PodSecurityConfiguration") {
            return LEVELS.iter().position(|level| config["defaults"]["enforce"] == *level);
        }
    }
    None
}

fn level_of_distribution(world: &World) -> usize {
    if world.plan.cluster.distribution == "talos" { 1 } else { 2 }
}

fn of_pods(old: &World, new: &World) -> Vec<String> {
    let [before, after] = [old, new].map(|world| {
        let mut all = BTreeMap::<String, BTreeSet<String>>::new();
        for pods in world.pods.values().flatten() {
            all.entry(pods.owner.title()).or_default().extend(privileges(pods));
        }
        all
    });

    let mut owners = BTreeMap::<Vec<String>, Vec<String>>::new();
    for (owner, privileges) in after {
        let Some(known) = before.get(&owner) else { continue };
        let gained = Vec::from_iter(privileges.difference(known).cloned());
        if !gained.is_empty() {
            owners.entry(gained).or_default().push(owner);
        }
    }

    let line = |(gained, owners): (&Vec<String>, &Vec<String>)| {
        format!("the pods of {} get {}", some_of(owners), list_of(gained, "and"))
    };
    owners.iter().map(line).collect()
}

fn privileges(pods: &Pods) -> Vec<String> {
    let is_on = |value: &Value, field: &str| (value[field] == true).then(|| format!("`{field}`"));

    let mut all = Vec::new();
    all.extend(["hostNetwork", "hostPID", "hostIPC"].iter().filter_map(|it| is_on(pods.spec, it)));
    for context in pods.containers().map(|container| &container["securityContext"]) {
        all.extend(is_on(context, "privileged"));
        if context["allowPrivilegeEscalation"] != false {
            all.push("privilege escalation".into());
        }

        let capabilities = &context["capabilities"];
        all.extend(items(&capabilities["add"]).iter().map(|name| format!("`{}`", text(name))));
        if !items(&capabilities["drop"]).iter().any(|name| name == "ALL") {
            all.push("the runtime's default capabilities".into());
        }
    }
    all
}
