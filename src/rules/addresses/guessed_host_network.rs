use crate::language::design::{Addressing, HostId, Storage, Suggest as _};
use crate::plan::topology::nics::configures_hosts;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0618",
    severity: Severity::Warning,
    summary: "node addresses, the default route or the trusted networks rest on a guess",
    check: Plain(check),
    in_yaml: Unwritable("attach"),
    reads_only_plan: true,
    ..rule!("guessed-host-network")
};

fn check(cx: &Context, report: &mut Report) {
    if !cx.whole || !cx.topology.is_complete() || !configures_hosts(cx.design) {
        return;
    }

    if cx.design.host_networks().count() > 1 {
        report.extend(cx.design.node_hosts().find_map(|host| default_route(cx, host)));
    }
    report.extend(unreachable_resolver(cx));
    report.extend(cx.storages().filter_map(|(_, storage)| unknown_server(cx, storage)));
}

fn default_route(cx: &Context, host: HostId) -> Option<Diagnostic> {
    let (design, name) = (cx.design, &cx.host(host).name);
    let id = cx.topology.default_network(design, host)?;
    let chosen = &design.networks[id];
    let route = format!("the default route of host `{name}` goes to {}", chosen.gateway?);

    let declared = cx.topology.site_networks(design, host);
    let Some(other) = declared.iter().find(|other| **other != id) else {
        return leased_router(cx, host, &route);
    };
    let other = &design.networks[*other];

    if chosen.has_declared_router() {
        let message = format!("{route}, but network `{}` also has a router", other.written_name());
        return Some(
            RULE.diagnostic(message)
                .at(chosen.at.field("gateway"), "has the default route")
                .at(other.at.field("gateway"), "is not used")
                .help("set `gateway` on the node network, or on only one of the other networks"),
        );
    }

    let message = format!(
        "{route}, which is a guess, although network `{}` declares a router",
        other.written_name()
    );
    Some(
        RULE.diagnostic(message)
            .at(chosen.at.head, "has no `gateway`")
            .at(other.at.field("gateway"), "is not used")
            .suggest(chosen.at.edit("gateway", "none").noting("the hosts reboot"))
            .suggest(
                chosen
                    .at
                    .edit("gateway", chosen.gateway?.to_string())
                    .noting("if that router exists"),
            ),
    )
}

/// A static default route is preferred to that of a DHCP lease.
fn leased_router(cx: &Context, host: HostId, route: &str) -> Option<Diagnostic> {
    let design = cx.design;
    let chosen = &design.networks[cx.topology.default_network(design, host)?];
    if chosen.has_declared_router() || chosen.addresses == Addressing::Dhcp {
        return None;
    }

    let leased = cx
        .topology
        .networks_of_host(design, host)
        .into_iter()
        .find(|id| design.leases_router(*id))?;
    let leased = &design.networks[leased];
    let message = format!(
        "{route}, which is a guess and overrides the lease of network `{}`",
        leased.written_name()
    );
    Some(
        RULE.diagnostic(message)
            .at(chosen.at.head, "has no `gateway`")
            .at(leased.at.field("addresses"), "can supply a router")
            .suggest(chosen.at.edit("gateway", "none"))
            .or("set `gateway` on the network that has the router"),
    )
}

fn unreachable_resolver(cx: &Context) -> Option<Diagnostic> {
    let design = cx.design;
    let nodes = design.node_network().filter(|id| design.networks[*id].has_no_router())?;
    let server = design.cluster.dns.iter().find(|server| design.network_of(**server).is_none())?;
    let host = design
        .node_hosts()
        .find(|host| cx.topology.default_network(design, *host) == Some(nodes))?;

    let message = format!(
        "host `{}` has no router in the design, but its name server {server} is in another subnet",
        cx.host(host).name
    );
    Some(
        RULE.diagnostic(message)
            .at(design.networks[nodes].at.field("gateway"), "no default route")
            .help(
                "declare the network that has the router, or remove `dns` if an interface \
                outside the design has it",
            ),
    )
}

/// A route needs the address of the server.
fn unknown_server(cx: &Context, storage: &Storage) -> Option<Diagnostic> {
    let design = cx.design;
    let id = storage.network().filter(|id| {
        design.node_network() != Some(*id) && design.networks[*id].has_declared_router()
    })?;
    if storage.address().is_some() {
        return None;
    }

    let name = storage.server_name()?;
    if cx.topology.host_of_server(design, storage).is_some() {
        return None;
    }

    let message = format!(
        "the hosts get no route to `{name}`, so it must be inside {}",
        design.networks[id].cidr
    );
    Some(
        RULE.diagnostic(message)
            .with_severity(Severity::Advice)
            .at(storage.at.field("network"), "has a router")
            .help("if the server is behind that router, write its address instead of its name"),
    )
}
