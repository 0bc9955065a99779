//! Every flow that the NetworkPolicies allowed between two parties that remain.
//!
//! Listing all flows would take quadratic time. Only a party whose grants or labels have changed
//! can lose one, so only its peers are tried, at the boundaries of the address and port ranges.

use crate::compare::reading::List;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use ipnet::IpNet;
use serde_json::{Value, json};

use super::event::Event;
use super::event::Flow;
use super::facts::{Facts, Guarantee, Lost, Source, Topic};
use super::grants::{API_SERVER, Direction, Grant, Grants, Peer, api_servers};
use super::world::{NAMESPACE_NAME, Pods, World, entries, items, keys_of, selects, text};
use crate::language::lang::builtins::offset_address;
use crate::support::base::bundle_path::PLAN;
use crate::support::base::compact::set_of;
use crate::support::base::names::matches;

/// The indices of the two revisions.
const OLD: usize = 0;
const NEW: usize = 1;

/// A documentation address, which stands for the internet.
const PUBLIC: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(203, 0, 113, 1));

/// Pods that exist in both revisions. Each array has the old and the new state.
struct Party<'a> {
    name: String,
    namespace: String,
    labels: [Value; 2],
    namespace_labels: [Value; 2],
    /// `None` for pods that the bundle does not declare.
    pods: Option<[&'a Pods<'a>; 2]>,
    /// By revision and direction.
    grants: OnceCell<[[Grants<'a>; 2]; 2]>,
}

enum End<'p, 'a> {
    Pods(&'p Party<'a>),
    Address(IpAddr),
    Name(&'p str),
    Entity(&'p str),
}

struct Network<'a> {
    worlds: [&'a World<'a>; 2],
    parties: BTreeMap<String, Vec<Party<'a>>>,
    /// The ranges that only the new cluster uses for its hosts, pods or Services.
    claimed: OnceCell<Vec<IpNet>>,
}

/// Cilium allows a DNS name only if it sees the lookup, so that rule must keep its servers.
pub fn add_name_lookups(world: &World, facts: &mut Facts) {
    for policy in world.all("CiliumNetworkPolicy") {
        let rules = items(&policy.spec()["egress"]);
        if rules.iter().all(|rule| rule["toFQDNs"].is_null()) {
            continue;
        }

        let lookups = rules.iter().filter(|rule| !rule["toPorts"][0]["rules"]["dns"].is_null());
        let servers = lookups.flat_map(|rule| items(&rule["toEndpoints"]));
        let servers = Guarantee::names(
            servers.map(|pods| format!("the DNS servers {}", pods["matchLabels"])),
        );

        let names = format!("the names in {}", policy.title());
        facts.add(&names, Guarantee::Anchor, policy);
        facts.add(format!("the lookup of {names}"), servers, policy).below(&names);
    }
}

pub fn losses<'a>(old: &'a World<'a>, new: &'a World<'a>) -> Vec<Lost> {
    let network = Network::new([old, new]);
    let mut read = BTreeSet::new();
    for grant in network
        .parties
        .values()
        .flatten()
        .flat_map(|party| network.grants(party).iter().flatten())
        .flat_map(|grants| &grants.all)
    {
        if let Peer::Pods { namespaces, pods } = &grant.peer {
            read.extend(keys_of(namespaces).into_iter().chain(keys_of(pods)));
        }
    }

    let mut seen = BTreeSet::new();
    let mut losses = Vec::new();
    for (namespace, parties) in &network.parties {
        for direction in Direction::BOTH {
            let mut flows = Vec::new();
            let mut sources = None;
            for party in parties {
                let is_relabelled = read.iter().any(|key| {
                    [&party.labels, &party.namespace_labels]
                        .iter()
                        .any(|[old, new]| old[key] != new[key])
                });
                flows.extend(
                    network
                        .lost_flows(party, direction, is_relabelled)
                        .into_iter()
                        .filter(|flow| seen.insert(flow.stored())),
                );
                if !flows.is_empty() && sources.is_none() {
                    sources = Some(network.sources(party, direction));
                }
            }

            let Some((old, new)) = sources else { continue };
            let subject = format!(
                "the traffic {} namespace {namespace}",
                if direction == Direction::Ingress { "into" } else { "out of" }
            );
            losses.push(Lost {
                topic: Topic::Other,
                subject,
                items: flows.iter().map(Flow::stored).collect(),
                event: Event::LosesFlows(flows),
                old,
                new,
            });
        }
    }
    losses
}

impl<'a> Network<'a> {
    fn new(worlds: [&'a World<'a>; 2]) -> Self {
        let mut network = Self { worlds, parties: BTreeMap::new(), claimed: OnceCell::new() };
        for (namespace, all) in &worlds[OLD].pods {
            for old in all {
                let is_same = |new: &&Pods| {
                    (new.owner.kind(), new.owner.name(), new.index)
                        == (old.owner.kind(), old.owner.name(), old.index)
                };
                if let Some(new) = worlds[NEW].pods_in(namespace).iter().find(is_same) {
                    network.add(
                        old.owner.title(),
                        namespace,
                        [old.labels.clone(), new.labels.clone()],
                        Some([old, new]),
                    );
                }
            }
        }

        // Users and charts create pods that the bundle does not list.
        for namespace in worlds[OLD].plan.queues.iter().flat_map(|queue| queue.namespaces()) {
            network.add_undeclared(namespace, &Value::Null);
        }
        for namespace in worlds[OLD]
            .all("Namespace")
            .filter(|namespace| worlds[OLD].pods_in(namespace.name()).is_empty())
        {
            network.add_undeclared(namespace.name(), &Value::Null);
        }
        network.add_named_peers();
        network
    }

    fn add(
        &mut self,
        name: String,
        namespace: &str,
        labels: [Value; 2],
        pods: Option<[&'a Pods<'a>; 2]>,
    ) {
        let namespace_labels = self.worlds.map(|world| world.namespace_labels(namespace));
        let party = Party {
            name,
            namespace: namespace.into(),
            labels,
            namespace_labels,
            pods,
            grants: OnceCell::new(),
        };
        self.parties.entry(namespace.into()).or_default().push(party);
    }

    fn add_undeclared(&mut self, namespace: &str, labels: &Value) {
        let [existed, exists] =
            self.worlds.map(|world| world.get("Namespace", "", namespace).is_some());
        let pairs = String::from_iter(
            entries(labels).map(|(key, value)| format!(" {key}={}", text(value))),
        );
        let name = format!("pods{pairs} in {namespace}");
        let is_known = self
            .parties
            .get(namespace)
            .is_some_and(|all| all.iter().any(|party| party.name == name));
        if !is_known && (exists || !existed) {
            self.add(name, namespace, [labels.clone(), labels.clone()], None);
        }
    }

    /// Adds a party for each old selector that matches no declared pod, such as that of the DNS
    /// server.
    fn add_named_peers(&mut self) {
        let parties = self.parties.values().flatten();
        let old_grants = parties.flat_map(|party| &self.grants(party)[OLD]);

        let mut peers = Vec::new();
        for grant in old_grants.flat_map(|grants| &grants.all) {
            let Peer::Pods { namespaces, pods } = &grant.peer else { continue };
            for namespace in names_in(namespaces).unwrap_or_default() {
                let declared = self.worlds[OLD].pods_in(namespace);
                if !declared.iter().any(|group| selects(pods, group.labels)) {
                    peers.push((namespace.to_owned(), example(pods)));
                }
            }
        }

        for (namespace, labels) in peers {
            // The pods of a removed gateway are gone, and its routes are compared separately.
            let gateway = text(&labels["gateway.networking.k8s.io/gateway-name"]);
            let [existed, exists] =
                self.worlds.map(|world| world.get("Gateway", &namespace, gateway).is_some());
            if exists || !existed {
                self.add_undeclared(&namespace, &labels);
            }
        }
    }

    fn grants<'p>(&self, party: &'p Party<'a>) -> &'p [[Grants<'a>; 2]; 2] {
        party.grants.get_or_init(|| {
            [OLD, NEW].map(|age| {
                Direction::BOTH.map(|direction| {
                    Grants::of(self.worlds[age], &party.namespace, &party.labels[age], direction)
                })
            })
        })
    }

    /// The first policy that differs, or else the owner of the pods.
    fn sources(&self, party: &Party<'a>, direction: Direction) -> (Source, Option<Source>) {
        let [before, after] =
            [OLD, NEW].map(|age| &self.grants(party)[age][direction as usize].policies);
        let [old, new] = [(before, after), (after, before)].map(|(policies, others)| {
            policies
                .iter()
                .copied()
                .find(|policy| others.iter().all(|other| other.spec() != policy.spec()))
        });

        let is_unchanged = old.is_none() && new.is_none();
        let new = if is_unchanged { party.pods.map(|pods| pods[NEW].owner) } else { new };

        let namespace = self.worlds[OLD].get("Namespace", "", &party.namespace);
        let old_source = old.or(new).or(namespace).map_or(PLAN.into(), Source::from);
        (old_source, new.map(Source::from))
    }

    fn lost_flows(
        &self,
        party: &Party<'a>,
        direction: Direction,
        is_relabelled: bool,
    ) -> Vec<Flow> {
        let [old, new] = [OLD, NEW].map(|age| &self.grants(party)[age][direction as usize].all);
        let denies_more = new.iter().any(|grant| grant.is_denial && !old.contains(grant));
        let has_other_ports = party.pods.is_some_and(|[old, new]| !old.ports().eq(new.ports()));
        let is_in_doubt = |grant: &&Grant| {
            !grant.is_denial
                && (is_relabelled || denies_more || has_other_ports || !new.contains(grant))
        };

        let this_end = End::Pods(party);
        let mut flows = Vec::new();
        for grant in old.iter().filter(is_in_doubt) {
            for other in self.ends(&grant.peer, new) {
                let [client, server] = if direction == Direction::Ingress {
                    [&other, &this_end]
                } else {
                    [&this_end, &other]
                };
                flows.extend(self.lost_flow(client, server));
            }
        }
        flows
    }

    /// The parties that a peer may have matched. `new` has the boundaries of the new address
    /// ranges.
    fn ends<'p>(&'p self, peer: &'p Peer, new: &[Grant]) -> Vec<End<'p, 'a>> {
        let all = || self.parties.values().flatten().map(End::Pods);
        let addresses = || {
            let peers = new.iter().map(|grant| &grant.peer).chain([peer]);
            self.addresses(peers).into_iter().map(End::Address)
        };

        match peer {
            Peer::Any => all().chain(addresses()).collect(),
            Peer::Pods { namespaces, .. } => match names_in(namespaces) {
                Some(names) => names
                    .iter()
                    .filter_map(|name| self.parties.get(*name))
                    .flatten()
                    .map(End::Pods)
                    .collect(),
                None => all().collect(),
            },
            Peer::Block { .. } => addresses().collect(),
            Peer::Name(name) => vec![End::Name(name)],
            // Its addresses have their own grants.
            Peer::Entity(name)
                if name == API_SERVER && api_servers(self.worlds[OLD]).next().is_some() =>
            {
                Vec::new()
            }
            Peer::Entity(name) => vec![End::Entity(name)],
        }
    }

    fn addresses<'p>(&self, peers: impl Iterator<Item = &'p Peer>) -> Vec<IpAddr> {
        let mut boundaries = BTreeSet::new();
        for peer in peers {
            let Peer::Block { cidr, except } = peer else { continue };
            for range in except.iter().chain([cidr]) {
                boundaries.extend(
                    [Some(range.network()), offset_address(range.broadcast(), 1)]
                        .into_iter()
                        .flatten(),
                );
            }
        }

        // The address of a host that has left, or has moved, belongs to no remaining party.
        let is_host = |age: usize, address: &str| {
            self.worlds[age].plan.hosts.iter().any(|host| host.address.as_deref() == Some(address))
        };
        boundaries.retain(|address| {
            !is_host(OLD, &address.to_string()) || is_host(NEW, &address.to_string())
        });
        // The API server is reached at its new addresses, even if another host takes an old one.
        let [old_servers, new_servers] = self.worlds.map(|world| set_of(api_servers(world)));
        boundaries
            .retain(|address| !old_servers.contains(address) || new_servers.contains(address));
        // No outside party can have been in a range that the cluster now takes for itself.
        let claimed = self.claimed.get_or_init(|| {
            let [old, new] = self.worlds.map(own_ranges);
            new.difference(&old).copied().collect()
        });
        boundaries.retain(|address| !claimed.iter().any(|range| range.contains(address)));

        [PUBLIC].into_iter().chain(boundaries).collect()
    }

    /// The grants of the client and of the server that concern the other one.
    fn between<'p>(
        &self,
        client: &End<'p, 'a>,
        server: &End<'p, 'a>,
        age: usize,
    ) -> Vec<Vec<&'p Grant>> {
        let mut sides = Vec::new();
        for (end, other, direction) in
            [(client, server, Direction::Egress), (server, client, Direction::Ingress)]
        {
            if let End::Pods(party) = end {
                sides.push(
                    self.grants(party)[age][direction as usize]
                        .all
                        .iter()
                        .filter(|grant| other.is(&grant.peer, age))
                        .collect(),
                );
            }
        }
        sides
    }

    fn lost_flow<'p>(&self, client: &End<'p, 'a>, server: &End<'p, 'a>) -> Option<Flow> {
        let grants = [OLD, NEW].map(|age| self.between(client, server, age));
        // `file_ports` reports this once, and names its cause.
        if super::file_ports::are_all_that_closes(&grants) {
            return None;
        }

        let pods = if let End::Pods(party) = server { party.pods } else { None };
        let servers = pods.map_or([None, None], |pods| pods.map(Some));
        let declared = servers.map(declared_ports);
        let ports = sample_ports(&grants, servers, &declared);

        let mut first_lost = None;
        let (mut allowed_all, mut allows_any) = (true, false);
        for protocol in ["TCP", "UDP", "SCTP"] {
            for &port in &ports {
                let was_allowed = allows_port(&grants[OLD], OLD, protocol, port, servers[OLD]);
                let is_allowed = allows_port(&grants[NEW], NEW, protocol, port, servers[NEW]);
                allowed_all &= was_allowed;
                allows_any |= is_allowed;
                if was_allowed && !is_allowed && first_lost.is_none() {
                    first_lost = Some((protocol, port));
                }
            }
        }
        let (protocol, port) = first_lost?;

        let is_sample = allowed_all && !declared[OLD].contains(&port);
        let extent = is_sample.then_some(if allows_any { "some ports" } else { "all ports" });
        let ends = format!("{} → {}", client.name(), server.name());
        Some(Flow { ends, port: format!("{protocol} {port}"), extent })
    }
}

fn declared_ports(server: Option<&Pods>) -> Vec<u64> {
    let Some(server) = server else { return Vec::new() };

    let mut ports = Vec::new();
    for port in server.ports() {
        ports.extend(port["containerPort"].as_u64());
    }
    ports
}

/// The ports at which the old and the new grants can differ, starting with the declared ones.
fn sample_ports(
    grants: &[Vec<Vec<&Grant>>; 2],
    servers: [Option<&Pods>; 2],
    declared: &[Vec<u64>; 2],
) -> Vec<u64> {
    let mut ports = declared[OLD].clone();
    ports.push(443);
    for age in [OLD, NEW] {
        for entry in grants[age].iter().flatten().flat_map(|grant| &grant.ports) {
            if let Some([first, last]) = port_range(entry, servers[age]) {
                ports.extend([first, last.saturating_add(1).min(65_535)]);
            }
        }
    }
    ports.push(1);

    // A port that the server gives up is judged by its Service.
    if !declared[NEW].is_empty() {
        ports.retain(|port| !declared[OLD].contains(port) || declared[NEW].contains(port));
    }
    ports
}

/// Whether each side of a connection grants the port, and none denies it.
fn allows_port(
    sides: &[Vec<&Grant>],
    age: usize,
    protocol: &str,
    port: u64,
    server: Option<&Pods>,
) -> bool {
    for side in sides {
        let mut is_granted = false;
        for grant in side {
            // Cilium's `ANY` on a port is no sign that anything uses SCTP there.
            let is_incidental = age == OLD
                && protocol == "SCTP"
                && !grant.ports.is_empty()
                && has_port(grant, "ANY", port, server);
            if is_incidental || !has_port(grant, protocol, port, server) {
                continue;
            }
            if grant.is_denial {
                return false;
            }
            is_granted = true;
        }

        if !is_granted {
            return false;
        }
    }
    true
}

impl End<'_, '_> {
    fn name(&self) -> String {
        match self {
            Self::Pods(party) => party.name.clone(),
            Self::Address(PUBLIC) => "the internet".into(),
            Self::Address(address) => address.to_string(),
            Self::Name(name) | Self::Entity(name) => (*name).into(),
        }
    }

    fn is(&self, peer: &Peer, age: usize) -> bool {
        match (self, peer) {
            (_, Peer::Any) => true,
            (Self::Pods(party), Peer::Pods { namespaces, pods }) => {
                selects(namespaces, &party.namespace_labels[age])
                    && selects(pods, &party.labels[age])
            }
            (Self::Address(address), Peer::Block { cidr, except }) => {
                cidr.contains(address) && !except.iter().any(|range| range.contains(address))
            }
            (Self::Name(_), Peer::Block { .. }) => Self::Address(PUBLIC).is(peer, age),
            (Self::Name(name), Peer::Name(pattern)) => name == pattern || matches(pattern, name),
            (Self::Entity(name), Peer::Entity(other)) => name == other,
            _ => false,
        }
    }
}

/// The subnets of the hosts and rails, and the ranges in the control plane's configuration.
fn own_ranges(world: &World) -> BTreeSet<IpNet> {
    let mut all = set_of(world.plan.rail_ranges());
    for document in world.side.control_plane_documents() {
        all.extend(super::services::ranges(&document.value));
    }
    all.extend(world.side.eksctl_config().iter().flat_map(super::services::ranges));
    // A default route or a listener on all addresses is not a range of the cluster.
    all.retain(|range| range.prefix_len() > 0);

    let table = world.side.list(List::Addresses);
    for [address, prefix] in table.columns(["address", "prefix_length"]) {
        all.extend(format!("{address}/{prefix}").parse().ok().as_ref().map(IpNet::trunc));
    }
    all
}

/// The first and the last port of an entry. `None` for a name that the server lacks.
fn port_range(entry: &Value, server: Option<&Pods>) -> Option<[u64; 2]> {
    let Some(port) = entry.get("port") else { return Some([1, 65_535]) };
    let first = port.as_u64().or(text(port).parse().ok()).or_else(|| server?.port(port))?;
    Some([first, entry["endPort"].as_u64().unwrap_or(first)])
}

fn has_port(grant: &Grant, protocol: &str, port: u64, server: Option<&Pods>) -> bool {
    let matches = |entry: &Value| {
        [protocol, "ANY"].contains(&entry["protocol"].as_str().unwrap_or("TCP"))
            && port_range(entry, server).is_some_and(|[first, last]| (first..=last).contains(&port))
    };
    grant.ports.is_empty() || grant.ports.iter().any(matches)
}

/// The namespaces that a selector names, or `None` if it selects by other labels.
fn names_in(selector: &Value) -> Option<Vec<&str>> {
    if let Some(name) = selector["matchLabels"][NAMESPACE_NAME].as_str() {
        return Some(vec![name]);
    }
    let expression = items(&selector["matchExpressions"])
        .iter()
        .find(|expression| expression["key"] == NAMESPACE_NAME && expression["operator"] == "In")?;
    Some(items(&expression["values"]).iter().map(text).collect())
}

/// Labels that a selector matches.
fn example(selector: &Value) -> Value {
    let mut labels = selector["matchLabels"].as_object().cloned().unwrap_or_default();
    for expression in items(&selector["matchExpressions"])
        .iter()
        .filter(|expression| ["In", "Exists"].contains(&text(&expression["operator"])))
    {
        labels.insert(text(&expression["key"]).into(), json!(text(&expression["values"][0])));
    }
    labels.into()
}
