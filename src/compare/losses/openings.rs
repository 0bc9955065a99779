//! Finds the access that only the new revision allows.

use std::collections::BTreeMap;

use super::facts::Facts;
use super::world::{self, Object, World, text};
use super::{access, limits, privileges, protections, routes, services};
use crate::compare::differences::subject::Setting;
use crate::compare::impact::install_plan::added_effects;
use crate::compare::reading::List;
use crate::compare::reading::releases::AddonNamespaces;
use crate::compare::{Change, ChangeKind, Comparison, Plan, Side};
use crate::language::design::Extra;
use crate::language::design::effects::Risk;
use crate::plan::flows::Reason;
use crate::support::base::compact::set_of;
use crate::support::base::names::some_of;

const NAME: &str = "app.kubernetes.io/name";

/// From the most to the least restrictive.
pub const LEVELS: [&str; 3] = ["restricted", "baseline", "privileged"];

impl Comparison {
    /// One sentence for each new or wider access.
    pub(crate) fn wider_access(&self, sides: [&Side; 2]) -> Vec<String> {
        if self.changes.is_empty() {
            return Vec::new();
        }

        let objects = self.bundled_objects();
        let plans = [&self.before, &self.after];
        let worlds = [0, 1].map(|age| World::new(&objects[age], sides[age], plans[age]));

        let mut lines = of_objects(&worlds);
        lines.extend(of_flows(sides, &self.before));
        lines.extend(of_hosts(&self.changes));
        lines
    }
}

/// The openings that are neither connections nor changes to hosts.
pub fn of_objects(worlds: &[World; 2]) -> Vec<String> {
    let [before, after] = worlds.each_ref().map(|world| {
        let mut facts = Facts::default();
        services::add(world, &mut facts);
        access::add(world, &mut facts);
        facts
    });

    let mut lines = routes::opened(worlds.each_ref());
    lines.extend(after.gained_since(&before));
    lines.extend(of_extras(worlds.each_ref().map(|world| world.plan)));
    lines.extend(of_namespaces(worlds));
    lines.extend(limits::removed(worlds));
    lines.extend(privileges::gained(worlds));
    lines
}

/// The new changes to the hosts that weaken their security.
pub fn of_hosts(changes: &[Change]) -> Vec<String> {
    let mut pools = BTreeMap::<&str, Vec<String>>::new();
    for change in changes {
        if let Some(Setting::InstallPlan(pool)) = change.setting()
            && let ChangeKind::Fields { fields, .. } = &change.what
        {
            for effect in added_effects(fields) {
                if effect.risk == Some(Risk::WeakensSecurity) {
                    pools.entry(effect.text).or_default().push(format!("pool `{pool}`"));
                }
            }
        }
    }
    pools.iter().map(|(text, pools)| format!("{}: {text}", some_of(pools))).collect()
}

fn of_extras([old, new]: [&Plan; 2]) -> Vec<String> {
    let line = |extra: Extra| format!("the extra `{extra}` is removed: {}", extra.summary());
    protections::removed(old, new).into_iter().map(line).collect()
}

fn of_namespaces([old, new]: &[World; 2]) -> Vec<String> {
    let rank = |namespace: &Object| {
        let level =
            text(&namespace.value["metadata"]["labels"]["pod-security.kubernetes.io/enforce"]);
        LEVELS.iter().position(|known| *known == level)
    };

    let of_addons = AddonNamespaces::of(new.side, new.plan).all;

    let mut lines = Vec::new();
    for namespace in new.all("Namespace") {
        let name = namespace.name();
        // Only the add-on's own pods run in its new namespace.
        if of_addons.contains(name) && old.get("Namespace", "", name).is_none() {
            continue;
        }

        let before = old.get("Namespace", "", name).map_or(Some(1), rank);
        match (before, rank(namespace)) {
            (Some(before), Some(after)) if after > before => {
                let mut line =
                    format!("namespace `{name}` gets the Pod Security level `{}`", LEVELS[after]);
                if let Some(policy) = pod_policy(new, name) {
                    line += &format!(", but the admission policy `{policy}` restricts its pods");
                }
                lines.push(line);
            }
            (Some(0 | 1), None) if old.get("Namespace", "", name).is_some() => {
                lines.push(format!("namespace `{name}` loses its Pod Security level"));
            }
            _ => {}
        }

        let [had_policies, has_policies] =
            [old, new].map(|world| world.all_in("NetworkPolicy", name).next().is_some());
        if had_policies && !has_policies {
            lines.push(format!("no NetworkPolicy restricts namespace `{name}` any more"));
        } else if restricts_all_pods(old, name) && !restricts_all_pods(new, name) {
            lines.push(format!(
                "the NetworkPolicies of namespace `{name}` restrict only this design's pods now"
            ));
        }
    }
    lines
}

/// The bundle's admission policy that lists what the pods of a namespace may use.
fn pod_policy(world: &World, namespace: &str) -> Option<String> {
    let policy = world
        .all("ValidatingAdmissionPolicy")
        .find(|policy| policy.name().ends_with("-tenants"))?;
    let variables = policy.spec()["variables"].as_array()?;

    let quoted = format!("{namespace:?}");
    let mut conditions =
        variables.iter().filter_map(|variable| text(&variable["expression"]).split_once('?'));
    conditions.any(|(namespaces, _)| namespaces.contains(&quoted)).then(|| policy.name().to_owned())
}

fn restricts_all_pods(world: &World, namespace: &str) -> bool {
    let mut policies = world.all_in("NetworkPolicy", namespace);
    policies.any(|policy| world::keys_of(&policy.spec()["podSelector"]).is_empty())
}

/// The connections that the design asks for, and those that existing pods did not have.
fn of_flows(sides: [&Side; 2], before: &Plan) -> Vec<String> {
    let [old, new] = sides.map(|side| {
        let table = side.list(List::Flows);
        let rows = table.columns(["source", "destination", "ports", "reason"]);
        set_of(rows.map(|row| row.map(|cell| cell.to_string())))
    });
    if old.is_empty() {
        return Vec::new();
    }

    // A port that nobody could call had no flow.
    let deployed = set_of(before.workloads.iter().filter_map(|workload| {
        Some(format!("pods {} {NAME}={}", workload.namespace.as_ref()?, workload.name))
    }));

    let mut lines = Vec::new();
    for [source, destination, ports, reason] in new.difference(&old) {
        let earlier = || old.iter().filter(|[other, ..]| other == source);
        let is_new_for_old_pods = match &**reason {
            Reason::OPEN_PORT | Reason::PORT_NAMESPACES => {
                let mut to_it = old.iter().filter(|[_, other, ..]| other == destination).peekable();
                let is_deployed = to_it.peek().is_some() || deployed.contains(destination);
                let is_new_port = reason == Reason::PORT_NAMESPACES;
                is_deployed
                    && to_it
                        .all(|[other, _, old, _]| other != source || is_new_port && old != ports)
            }
            Reason::STORAGE => earlier().next().is_some(),
            _ => false,
        };

        if reason.starts_with(Reason::REACHES) || is_new_for_old_pods {
            lines.push(format!("`{source}` can reach `{destination}` (ports: {ports})"));
        } else if reason == Reason::INTERNET
            && earlier().next().is_some()
            && earlier().all(|[.., old_reason]| old_reason != Reason::INTERNET)
        {
            lines.push(format!("`{source}` can reach the internet"));
        }
    }
    lines
}
