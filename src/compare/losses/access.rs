//! Every permission of a user or a group, and the login settings.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rustc_hash::FxHashMap;
use serde_json::Value;

use super::facts::{Facts, Guarantee, Permission};
use super::world::{Object, World, entries, items, selects, text};

/// Each of these built-in roles includes those before it.
const BUILT_IN: [&str; 3] = ["view", "edit", "admin"];

/// The permissions of the roles that were read, by their rules.
type Known<'a> = FxHashMap<&'a Value, Arc<BTreeSet<Permission>>>;

pub fn add(world: &World, facts: &mut Facts) {
    let mut known = Known::default();
    for binding in world.all("RoleBinding").chain(world.all("ClusterRoleBinding")) {
        let granted = permissions(world, binding, &mut known);
        for subject in items(&binding.value["subjects"])
            .iter()
            .filter(|subject| subject["kind"] != "ServiceAccount")
        {
            let who = format!(
                "the access of {} {}",
                text(&subject["kind"]).to_lowercase(),
                text(&subject["name"])
            );
            let everywhere = format!("{who} to the cluster");
            let subject = if binding.kind() == "RoleBinding" {
                format!("{who} to namespace {}", binding.namespace())
            } else {
                everywhere.clone()
            };
            facts.add(subject, Guarantee::Permissions(granted.clone()), binding).wider =
                Some(everywhere);
        }
    }
    add_login(world, facts);
}

fn permission([group, resource, verb, name]: [&str; 4]) -> Permission {
    Permission {
        group: group.into(),
        resource: resource.into(),
        verb: verb.into(),
        name: name.into(),
    }
}

fn permissions<'a>(
    world: &World<'a>,
    binding: &Object,
    known: &mut Known<'a>,
) -> Arc<BTreeSet<Permission>> {
    let reference = &binding.value["roleRef"];
    let (kind, name) = (text(&reference["kind"]), text(&reference["name"]));
    let namespace = if kind == "Role" { binding.namespace() } else { "" };

    let role = world.get(kind, namespace, name);
    let expand = || {
        let mut all = BTreeSet::new();
        match role {
            Some(role) => add_role(world, role, &mut BTreeSet::new(), &mut all),
            None => add_undeclared_role(world, kind, name, &mut all),
        }
        Arc::new(all)
    };

    match role.filter(|role| role.value["aggregationRule"].is_null()) {
        Some(role) => known.entry(&role.value["rules"]).or_insert_with(expand).clone(),
        None => expand(),
    }
}

/// The rules of such a role are unknown, except for those that the bundle aggregates into it.
fn add_undeclared_role(world: &World, kind: &str, name: &str, all: &mut BTreeSet<Permission>) {
    if name == "cluster-admin" {
        all.insert(permission(["*"; 4]));
        return;
    }

    let rank = BUILT_IN.iter().position(|role| *role == name);
    for role in rank.map_or(&[name][..], |rank| &BUILT_IN[..=rank]) {
        all.insert(permission([kind, role, "the role", "*"]));
        if rank.is_none() {
            continue;
        }

        let label = format!("rbac.authorization.k8s.io/aggregate-to-{role}");
        for part in world.all("ClusterRole") {
            if part.value["metadata"]["labels"][&label] == "true" {
                add_role(world, part, &mut BTreeSet::new(), all);
            }
        }
    }
}

/// Adds a role's rules, and those of the roles that it aggregates. `seen` ends a cycle.
fn add_role<'a>(
    world: &World<'a>,
    role: &'a Object,
    seen: &mut BTreeSet<&'a str>,
    all: &mut BTreeSet<Permission>,
) {
    if !seen.insert(role.name()) {
        return;
    }

    for selector in items(&role.value["aggregationRule"]["clusterRoleSelectors"]) {
        for part in world.all("ClusterRole") {
            if selects(selector, &part.value["metadata"]["labels"]) {
                add_role(world, part, seen, all);
            }
        }
    }

    for rule in items(&role.value["rules"]) {
        let list = |key: &str| Vec::from_iter(items(&rule[key]).iter().map(text));
        let names =
            Some(list("resourceNames")).filter(|names| !names.is_empty()).unwrap_or(vec!["*"]);
        for verb in list("verbs") {
            all.extend(
                list("nonResourceURLs").into_iter().map(|url| permission(["", url, verb, "*"])),
            );
            for group in list("apiGroups") {
                for resource in list("resources") {
                    all.extend(names.iter().map(|name| permission([group, resource, verb, name])));
                }
            }
        }
    }
}

fn add_login(world: &World, facts: &mut Facts) {
    for document in world.side.control_plane_documents() {
        let mut options = BTreeMap::new();
        find_options(&document.value, &mut options);
        options.retain(|name, _| name.starts_with("oidc-"));
        if !options.is_empty() {
            facts.add("the login", Guarantee::Entries(options), &document);
        }
    }
}

/// Distributions spell an option as `name=value`, as a map entry, or with `name` and `value`.
fn find_options(value: &Value, options: &mut BTreeMap<String, String>) {
    let pair = text(value).split_once('=').or(value["name"].as_str().zip(value["value"].as_str()));
    let fields = entries(value).filter_map(|(key, value)| Some((key.as_str(), value.as_str()?)));
    options.extend(fields.chain(pair).map(|(name, value)| (name.to_owned(), value.to_owned())));

    for child in entries(value).map(|(_, child)| child).chain(items(value)) {
        find_options(child, options);
    }
}
