//! Compares the host networks that OpenShift's installer got, which it never applies again.
//!
//! The node's own interfaces have moved to the bridge `br-ex`, which Kubernetes NMState cannot
//! change. Source: docs.redhat.com, "Kubernetes NMState Operator".

use serde_json::{Value, json};

use super::{Fact, Impact};
use crate::compare::Side;
use crate::compare::reading::plan::Plan;
use crate::k8s::manifests::tree::Tree as _;

const AGENT_CONFIG: &str = "cluster/agent-config.yaml";
const BY_POOL: &str = "cluster/hosts/";
const SOURCE: &str = super::REVIEW_RULES;

static NODE_NETWORK: &Fact = &Fact::new(
    &[],
    "",
    Impact::Rebuild,
    "OpenShift cannot change the interfaces or routes of a running node's own network",
    SOURCE,
);
static NODE_MTU: &Fact =
    &Fact::new(&[], "", Impact::Reboot, "an MTU migration reboots each node three times", SOURCE);
static OTHER_NETWORK: &Fact = &Fact::new(
    &[],
    "",
    Impact::Drain,
    "Kubernetes NMState restarts the changed interfaces, which interrupts their traffic",
    SOURCE,
);

#[derive(Clone, Debug)]
pub(crate) struct HostChange {
    pub host: String,
    /// Whether the node's own network changes in more than its MTU.
    pub needs_new_node: bool,
    /// The new MTU of the node's own interface.
    pub mtu: Option<u64>,
    /// The `desiredState` that applies the changes of all other interfaces.
    pub state: Option<Value>,
}

impl HostChange {
    pub fn fact(&self) -> &'static Fact {
        match self.mtu {
            _ if self.needs_new_node => NODE_NETWORK,
            Some(_) => NODE_MTU,
            None => OTHER_NETWORK,
        }
    }
}

pub(crate) fn is_file(path: &str) -> bool {
    path == AGENT_CONFIG || path.starts_with(BY_POOL)
}

pub(crate) fn changes([old, new]: [&Side; 2], before: &Plan) -> Vec<HostChange> {
    let (old, new) = (old.network_states(is_file), new.network_states(is_file));

    let mut all = Vec::new();
    for host in &before.hosts {
        let (Some(old), Some(new)) = (old.get(&host.name), new.get(&host.name)) else { continue };
        if old != new {
            all.extend(compare(&host.name, host.address.as_deref().unwrap_or_default(), old, new));
        }
    }
    all
}

fn interface<'a>(state: &'a Value, name: &str) -> Option<&'a Value> {
    state["interfaces"].items().find(|interface| interface["name"] == name)
}

/// The interface with the node's address, followed by all that it is built on.
fn node_interfaces<'a>(state: &'a Value, address: &str) -> Vec<&'a Value> {
    let has_address = |interface: &&Value| {
        interface["ipv4"]["address"].items().any(|assigned| assigned["ip"] == address)
    };
    let mut all = Vec::from_iter(state["interfaces"].items().find(has_address));

    let mut index = 0;
    while let Some(upper) = all.get(index) {
        let mut names = Vec::from_iter(upper["link-aggregation"]["port"].items());
        names.push(&upper["vlan"]["base-iface"]);
        for lower in names.iter().filter_map(|name| interface(state, name.as_str()?)) {
            if !all.contains(&lower) {
                all.push(lower);
            }
        }
        index += 1;
    }
    all
}

fn without_mtu(interface: &Value) -> Value {
    let mut rest = interface.clone();
    rest["mtu"] = Value::Null;
    rest
}

fn compare(host: &str, address: &str, old: &Value, new: &Value) -> Option<HostChange> {
    let [was, is] = [old, new].map(|state| node_interfaces(state, address));
    let is_of_node =
        |name: &Value| was.iter().chain(&is).any(|interface| interface["name"] == *name);

    let mut routes = differences(&old["routes"]["config"], &new["routes"]["config"], |_, _| false);
    let count = routes.len();
    routes.retain(|route| !is_of_node(&route["next-hop-interface"]));

    // Without the node's address, any of the interfaces can be its own.
    let needs_new_node = was.is_empty()
        || routes.len() != count
        || !was.iter().copied().map(without_mtu).eq(is.iter().copied().map(without_mtu));
    let has_new_mtu = was.iter().zip(&is).any(|(old, new)| old["mtu"] != new["mtu"]);
    let mtu = if has_new_mtu { is[0]["mtu"].as_u64() } else { None };

    let mut interfaces =
        differences(&old["interfaces"], &new["interfaces"], |old, new| old["name"] == new["name"]);
    interfaces.retain(|interface| !is_of_node(&interface["name"]));

    let mut state = serde_json::Map::new();
    if !interfaces.is_empty() {
        state.insert("interfaces".into(), interfaces.into());
    }
    if !routes.is_empty() {
        state.insert("routes".into(), json!({ "config": routes }));
    }
    if old["dns-resolver"] != new["dns-resolver"] {
        let servers = Vec::from_iter(new["dns-resolver"]["config"]["server"].items());
        state.insert("dns-resolver".into(), json!({ "config": { "server": servers } }));
    }

    let state = (!state.is_empty()).then(|| state.into());
    let differs = needs_new_node || mtu.is_some() || state.is_some();
    differs.then(|| HostChange { host: host.into(), needs_new_node, mtu, state })
}

/// The new and changed entries. Removed ones are `absent`, because NMState keeps what is omitted.
fn differences(old: &Value, new: &Value, replaces: fn(&Value, &Value) -> bool) -> Vec<Value> {
    let (old, new) = (Vec::from_iter(old.items()), Vec::from_iter(new.items()));

    let mut all = Vec::new();
    for &gone in old
        .iter()
        .filter(|earlier| !new.iter().any(|other| other == *earlier || replaces(earlier, other)))
    {
        let mut entry = gone.clone();
        entry["state"] = "absent".into();
        all.push(entry);
    }
    all.extend(new.iter().filter(|later| !old.contains(later)).map(|later| (*later).clone()));
    all
}
