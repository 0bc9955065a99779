use std::net::IpAddr;

use ipnet::IpNet;

use crate::language::design::{Cluster, Network, Storage};
use crate::plan::topology::Address;
use crate::plan::topology::addresses::Owner;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests, report_all};
use crate::support::base::endpoint::Endpoint;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0610",
    severity: Severity::Error,
    summary: "IP address is already in use",
    check: Plain(check),
    in_yaml: By(&manifests::manifest_network_conflict::RULE),
    opposite: By(&super::address_outside_network::RULE),
    ..rule!("address-conflict")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(leased_endpoint(cx));
    let machines = machines(cx);
    let diagnostics =
        machines.iter().enumerate().map(|(n, machine)| machine.check(cx, &machines[..n]));
    report_all(report, diagnostics);
}

/// A server, router or endpoint whose IP address `aic` does not allocate.
struct Machine {
    name: String,
    ip: IpAddr,
    at: Span,
    /// Whether the address is a virtual IP, such as the API endpoint.
    is_virtual: bool,
}

impl Machine {
    fn new(name: impl Into<String>, ip: IpAddr, at: Span) -> Self {
        Self { name: name.into(), ip, at, is_virtual: false }
    }
}

fn machines(cx: &Context) -> Vec<Machine> {
    let cluster = &cx.design.cluster;
    name_servers(cluster)
        .chain(time_servers(cluster))
        .chain(endpoint(cx))
        .chain(cx.networks().filter_map(|(_, network)| gateway(network)))
        .chain(cx.storages().filter_map(|(_, storage)| server(storage)))
        .collect()
}

fn name_servers(cluster: &Cluster) -> impl Iterator<Item = Machine> {
    let at = cluster.at.field("dns");
    cluster.dns.iter().map(move |ip| Machine::new("a DNS server", *ip, at))
}

fn time_servers(cluster: &Cluster) -> impl Iterator<Item = Machine> {
    let at = cluster.at.field("ntp");
    let addresses = cluster.ntp.iter().filter_map(|server| server.parse::<IpAddr>().ok());
    addresses.map(move |ip| Machine::new("an NTP server", ip, at))
}

fn gateway(network: &Network) -> Option<Machine> {
    let (ip, at) = (network.gateway?, network.at.set("gateway")?);
    Some(Machine::new(format!("the gateway of network `{}`", network.name), ip, at))
}

fn endpoint(cx: &Context) -> Option<Machine> {
    let control_plane = cx.design.control_plane.as_ref()?;
    let name = "the API endpoint";
    let machine =
        Machine::new(name, control_plane.api_address()?, control_plane.at.field("endpoint"));
    Some(Machine { is_virtual: true, ..machine })
}

fn server(storage: &Storage) -> Option<Machine> {
    let ip = Endpoint::parse(&storage.file_server()?.server)?.address()?;
    let name = format!("the server of storage `{}`", storage.name);
    Some(Machine::new(name, ip, storage.at.field("server")))
}

/// The pod or service CIDR that contains `ip`, with its field and display name.
fn containing_range(cluster: &Cluster, ip: IpAddr) -> Option<(&'static str, &'static str, IpNet)> {
    let pods = cluster.pods.as_ref().map(|pods| ("pods.cidr", "pod", pods.cidr));
    let services = cluster.services.map(|range| ("services.cidr", "service", range));
    pods.into_iter().chain(services).find(|(.., range)| range.contains(&ip))
}

fn owner(cx: &Context, owner: Owner) -> String {
    match owner {
        Owner::Host(host) => format!("host `{}`", cx.host(host).name),
        Owner::Switch(switch) => format!("switch `{}`", cx.topology.switches[switch].name),
        Owner::Pdu(rack, pdu) => cx.design.racks[rack].pdu_name(pdu),
    }
}

impl Machine {
    fn check(&self, cx: &Context, earlier: &[Machine]) -> Option<Diagnostic> {
        let conflict = earlier.iter().find(|first| self.clashes_with(first));
        conflict
            .map(|first| self.duplicate(first))
            .or_else(|| self.check_cluster_ranges(&cx.design.cluster))
            .or_else(|| self.check_assigned(cx))
    }

    /// A router, DNS server and NTP server may share an address, but a virtual IP must be unique.
    fn clashes_with(&self, other: &Machine) -> bool {
        other.ip == self.ip && (self.is_virtual || other.is_virtual)
    }

    fn duplicate(&self, first: &Machine) -> Diagnostic {
        let (name, other) = (&self.name, &first.name);
        RULE.diagnostic(format!("{name} and {other} have the same IP address, {}", self.ip))
            .at(self.at, "used again here")
            .at(first.at, "first used here")
            .help("change one of the addresses")
    }

    fn check_cluster_ranges(&self, cluster: &Cluster) -> Option<Diagnostic> {
        let (field, name, range) = containing_range(cluster, self.ip)?;
        let message =
            format!("the address of {}, {}, is inside the {name} CIDR {range}", self.name, self.ip);
        let diagnostic =
            RULE.diagnostic(message).at(self.at, "this address must be outside the CIDR");
        let diagnostic = diagnostic.at(cluster.at.field(field), range.to_string());
        let why =
            "traffic from pods to this address is routed inside the cluster and never arrives";
        Some(diagnostic.why(why).help(format!("use a different {name} CIDR")))
    }

    fn check_assigned(&self, cx: &Context) -> Option<Diagnostic> {
        let assigned = cx.topology.addresses.iter().find(|assigned| assigned.address == self.ip)?;
        let host = assigned.owner.host().map(|host| cx.host(host));
        if let Some(host) = host
            && let Some((network, _)) = host.address.iter().find(|(_, ip)| **ip == self.ip)
        {
            // A host that explicitly sets a server's address is assumed to be that server.
            if !self.is_floating(cx) {
                return None;
            }

            let at = host.at.field(&format!("address.{network}"));
            let machine = Machine::new(format!("host `{}`", host.name), self.ip, at);
            return Some(self.duplicate(&machine));
        }

        Some(self.assignment_conflict(cx, assigned))
    }

    /// Whether the address is a virtual IP shared by several API servers.
    fn is_floating(&self, cx: &Context) -> bool {
        self.is_virtual
            && cx
                .self_managed_control_plane()
                .is_some_and(|control_plane| control_plane.hosts.len() > 1)
    }

    fn assignment_conflict(&self, cx: &Context, assigned: &Address) -> Diagnostic {
        let (network, ip) = (&cx.design.networks[assigned.network], self.ip);
        let role =
            format!("network `{}` allocates all addresses that are not reserved", network.name);

        let is_locked = assigned.owner.host().is_some_and(|host| cx.host(host).standing.is_some());
        let help = if is_locked {
            format!(
                "use an address other than {ip} here, or add {ip} to `reserved` and renumber the \
                host with `aic replan`"
            )
        } else {
            format!("add a range in {} that contains {ip} to `reserved`", network.cidr)
        };

        RULE.diagnostic(self.conflict_message(&owner(cx, assigned.owner)))
            .at(self.at, "already in use")
            .at(network.at.field("reserved"), role)
            .why("connections fail intermittently if two machines have the same IP address")
            .help(help)
    }

    fn conflict_message(&self, owner: &str) -> String {
        format!("{owner} would be assigned {}, which is the address of {}", self.ip, self.name)
    }
}

fn leased_endpoint(cx: &Context) -> Option<Diagnostic> {
    let control_plane = cx.self_managed_control_plane()?;
    let ip = control_plane.api_address()?;
    let (_, network) = cx
        .networks()
        .find(|(_, network)| network.leases.iter().any(|(a, b)| (*a..=*b).contains(&ip)))?;
    Some(
        RULE.diagnostic_at(
            control_plane.at.field("endpoint"),
            format!("API endpoint {ip} is inside the DHCP range of network `{}`", network.name),
        )
        .help("use an address outside `leases`"),
    )
}
