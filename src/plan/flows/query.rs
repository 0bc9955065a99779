//! Questions that generators and rules ask about the list of flows.

use std::collections::BTreeMap;

use ipnet::IpNet;

use super::gateways::gateway_pods;
use super::{Flow, Flows, Isolated, Isolation, Peer, Pods, Reason, Server};
use crate::language::design::{Design, Gateway, Route, Workload, WorkloadId};

/// Positions in the list, so that a question about one namespace does not read all flows.
#[derive(Default)]
pub(super) struct Index {
    by_namespace: BTreeMap<String, Vec<usize>>,
    from_callers: Vec<usize>,
    to_gateways: Vec<usize>,
}

impl Index {
    pub(super) fn of(list: &[Flow]) -> Self {
        let mut index = Self::default();
        for (position, flow) in list.iter().enumerate() {
            if flow.source == Peer::Callers {
                index.from_callers.push(position);
                continue;
            }
            if let [Peer::Gateway(_) | Peer::Route(_)] = flow.destinations[..] {
                index.to_gateways.push(position);
            }

            for namespace in flow.destinations.iter().chain([&flow.source]).filter_map(Peer::home) {
                let positions = index.by_namespace.entry(namespace.to_owned()).or_default();
                if positions.last() != Some(&position) {
                    positions.push(position);
                }
            }
        }
        index
    }
}

impl Flow {
    /// Whether the flow includes a port. An unknown port is included only if all ports are, apart
    /// from those of the file protocols.
    pub fn has_port(&self, number: Option<u16>) -> bool {
        let Some(number) = number else { return self.ports.iter().all(|port| port.last.is_some()) };
        self.ports.is_empty() || self.ports.iter().any(|port| port.includes(number))
    }

    /// Whether the flow leads to pods of a manifest, other than through the Service in `reaches`.
    pub fn enters_manifest(&self, pods: &Pods) -> bool {
        match self.reason {
            Reason::Entrance(..) => true,
            Reason::Reaches(_) => pods.selector == Some(super::calls::not_generated()),
            _ => false,
        }
    }

    /// The destination, if it is one server.
    pub fn server(&self) -> Option<&Server> {
        match &self.destinations[..] {
            [Peer::Server(server)] => Some(server),
            _ => None,
        }
    }
}

impl Flows {
    pub fn all(&self) -> &[Flow] {
        &self.list
    }

    /// `None` if no policy selects a pod of the namespace.
    pub fn isolation(&self, namespace: &str) -> Option<&Isolation> {
        self.isolation.get(namespace)
    }

    pub fn isolates_any_pod(&self) -> bool {
        !self.isolation.is_empty()
    }

    pub fn limits_egress(&self, workload: &Workload) -> bool {
        self.isolation(&workload.namespace)
            .is_some_and(|isolation| isolation.egress.includes(workload))
    }

    pub fn limits_ingress(&self, workload: &Workload) -> bool {
        self.isolation(&workload.namespace)
            .is_some_and(|isolation| isolation.ingress.includes(workload))
    }

    /// Whether a policy or a gateway's allow list has a rule for the flow.
    pub fn is_enforced(&self, flow: &Flow) -> bool {
        let is_isolated = |peer: &Peer, direction: fn(&Isolation) -> &Isolated| {
            let Some(pods) = peer.pods() else { return false };
            let isolation = pods.home().and_then(|namespace| self.isolation(namespace));
            isolation.is_some_and(|isolation| direction(isolation).overlaps(pods))
        };

        let limits_source = match &flow.source {
            Peer::Callers => self.isolation.values().any(|isolation| !isolation.egress.is_none()),
            source => is_isolated(source, |isolation| &isolation.egress),
        };
        let limits_destination = |peer: &Peer| {
            matches!(peer, Peer::Gateway(_) | Peer::Route(_))
                || is_isolated(peer, |isolation| &isolation.ingress)
        };
        limits_source || flow.destinations.iter().any(limits_destination)
    }

    pub fn servers(&self) -> impl Iterator<Item = &Server> {
        self.servers.values().flatten()
    }

    pub fn servers_of(&self, workload: WorkloadId) -> &[Server] {
        self.servers.get(&workload).map_or(&[], Vec::as_slice)
    }

    /// The pods that may call open ports.
    pub fn callers(&self) -> &[Pods] {
        &self.callers
    }

    /// The flows from one of the [callers](Self::callers) to the open ports of other pods.
    pub fn open_to<'a>(&'a self, caller: &'a Pods) -> impl Iterator<Item = &'a Flow> {
        let is_other =
            move |flow: &&Flow| flow.server().is_some_and(|server| server.pods != *caller);
        self.at(&self.index.from_callers).filter(is_other)
    }

    /// The flows that start or end in a namespace, except those of [`Self::open_to`].
    pub fn touching(&self, namespace: &str) -> impl Iterator<Item = &Flow> + use<'_> {
        self.at(self.index.by_namespace.get(namespace).map_or(&[], Vec::as_slice))
    }

    fn at<'a>(&'a self, positions: &'a [usize]) -> impl Iterator<Item = &'a Flow> {
        positions.iter().map(|position| &self.list[*position])
    }

    /// The flows that a workload's pods can use. All parts of a workload have the same egress.
    pub fn leaving(&self, workload: &Workload) -> Vec<&Flow> {
        let parts = workload.parts();
        let Some(part) = parts.first() else { return Vec::new() };
        let is_source = |pods: &Pods| pods.include(&workload.namespace, &workload.name, &part.name);

        let mut flows = Vec::from_iter(self.touching(&workload.namespace));
        flows.retain(|flow| flow.source.pods().is_some_and(is_source));
        if let Some(caller) = self.callers.iter().find(|pods| is_source(pods)) {
            flows.extend(self.open_to(caller));
        }
        flows
    }

    /// The flows that every pod of a namespace can use, apart from open ports.
    pub fn leaving_namespace(&self, namespace: &str) -> Vec<&Flow> {
        let is_source = |pods: &Pods| pods.home() == Some(namespace) && pods.is_whole_namespace();
        self.touching(namespace).filter(|flow| flow.source.pods().is_some_and(is_source)).collect()
    }

    /// The client ranges that a gateway's Service accepts. An empty list accepts all clients.
    pub fn gateway_clients(&self, gateway: &Gateway) -> Vec<IpNet> {
        self.clients(&Peer::Gateway(gateway.name.clone()))
    }

    /// The client ranges that a route accepts. An empty list accepts all clients.
    pub fn route_clients(&self, route: &Route) -> Vec<IpNet> {
        self.clients(&Peer::Route(route.name()))
    }

    /// The translated addresses of the nodes, which a filter behind the Service must accept too.
    pub fn host_clients(&self, destination: &Peer) -> Vec<IpNet> {
        self.sources(destination, |reason| *reason == Reason::HostClient)
    }

    fn clients(&self, destination: &Peer) -> Vec<IpNet> {
        self.sources(destination, |reason| *reason != Reason::HostClient)
    }

    fn sources(&self, destination: &Peer, counts: fn(&Reason) -> bool) -> Vec<IpNet> {
        let mut ranges = Vec::new();
        for flow in self.at(&self.index.to_gateways) {
            if let Peer::Range { cidr, .. } = flow.source
                && flow.destinations.contains(destination)
                && counts(&flow.reason)
            {
                ranges.push(cidr);
            }
        }
        ranges
    }

    /// Whether pods with the flows `egress` can reach a route's gateway and pass its allow lists.
    pub fn can_use_route(&self, design: &Design, egress: &[&Flow], route: &Route) -> bool {
        let Some(proxy) = gateway_pods(design, route.gateway) else { return false };
        if !egress.iter().any(|flow| flow.destinations.contains(&proxy)) {
            return false;
        }

        let [pods, _] = design.inner_ranges();
        let has_pods = |range: &IpNet| pods.is_some_and(|pods| range.contains(&pods));
        let lists = [self.gateway_clients(route.gateway), self.route_clients(route)];
        lists.iter().all(|ranges| ranges.is_empty() || ranges.iter().any(has_pods))
    }
}

/// Whether an entry of `reaches.names` matches a name. `*.` stands for one label, and `**.` for one
/// or more.
pub(crate) fn matches_name(pattern: &str, name: &str) -> bool {
    if let Some(suffix) = pattern.strip_prefix("**") {
        return name.ends_with(suffix);
    }
    match pattern.strip_prefix("*.") {
        Some(domain) => name.split_once('.').is_some_and(|(_, rest)| rest == domain),
        None => pattern == name,
    }
}
