mod caller;
mod charts;
mod edit;
mod mentions;
mod services;

use std::cell::LazyCell;

use ipnet::IpNet;

use crate::language::design::{Balancer, Capability, Reacher, Route, Workload};
use crate::plan::flows::Flows;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::names::list_of;
use crate::support::base::{Diagnostic, Report, Severity, Span};
use caller::{Blocked, Caller};
use edit::{List, ReachesEdit};

pub static RULE: Rule = Rule {
    code: "AIC1913",
    severity: Severity::Warning,
    summary: "workload or chart names a destination that is blocked or does not exist",
    check: Plain(check),
    in_yaml: Unwritable("reaches"),
    ..rule!("blocked-destination")
};

fn check(cx: &Context, report: &mut Report) {
    if !cx.whole {
        return;
    }
    let flows = LazyCell::new(|| cx.flows());
    let routes = cx.design.routes();

    for (_, workload, _) in cx.workloads() {
        let mentions = mentions::of(workload);
        if mentions.is_empty() {
            continue;
        }

        let egress = flows.leaving(workload);
        let caller = Caller { cx, flows: &flows, routes: &routes, workload, egress };
        let mut findings: Vec<Finding> = Vec::new();
        report.extend(caller.check_services(&mentions));
        for mention in mentions.into_iter().filter(|mention| !caller.is_misnamed(mention)) {
            if let Some(blocked) = caller.blocked(&mention)
                && findings.iter().all(|known| known.blocked != blocked)
            {
                findings.push(Finding { blocked, at: mention.at });
            }
        }
        if !findings.is_empty() {
            report.push(diagnostic(cx, workload, &findings));
        }
    }

    for addon in cx.design.own_charts() {
        report.extend(charts::check(cx, &flows, addon));
    }

    if !routes.is_empty() {
        for reacher in cx.design.reachers() {
            report.extend(check_named_gateway(cx, &flows, &routes, &reacher));
        }
    }
}

struct Finding {
    blocked: Blocked,
    at: Span,
}

fn diagnostic(cx: &Context, workload: &Workload, findings: &[Finding]) -> Diagnostic {
    let names = Vec::from_iter(findings.iter().map(|finding| describe(cx, &finding.blocked)));
    let mut diagnostic = RULE.diagnostic(format!(
        "the network policies block workload `{}` from {}",
        workload.name,
        list_of(&names, "and")
    ));

    let mut edit = ReachesEdit::default();
    let mut steps = Vec::new();
    for finding in findings {
        diagnostic = diagnostic.at(finding.at, "names a blocked destination");
        steps.extend(remedy(cx, &finding.blocked, &mut edit));
    }

    // The edit is offered only if it solves the whole problem.
    if steps.is_empty()
        && let Some(insertions) = edit.insertions(&workload.at)
    {
        diagnostic = diagnostic.fix_all(insertions.into_iter().map(|new| (Some(new.at), new.text)));
    }
    if let Some(block) = edit.block() {
        let step = match workload.at.set("reaches") {
            Some(_) => format!("merge `{block}` into the workload's `reaches`"),
            None => format!("add `{block}` to the workload"),
        };
        steps.insert(0, step);
    }
    diagnostic.help(steps.join("; "))
}

/// A URL can contain a password, so messages name only its server.
fn describe(cx: &Context, blocked: &Blocked) -> String {
    match blocked {
        Blocked::Workload(id) => format!("workload `{}`", cx.design.workloads[*id].name),
        Blocked::Route { gateway, .. } => format!("gateway `{gateway}`"),
        Blocked::Namespace(name) => format!("namespace `{name}`"),
        Blocked::Address(address) => address.to_string(),
        Blocked::Name(name) => format!("`{name}`"),
    }
}

/// Extends the edit, and returns what else the user must do.
fn remedy(cx: &Context, blocked: &Blocked, edit: &mut ReachesEdit) -> Option<String> {
    let design = cx.design;
    match blocked {
        Blocked::Workload(id) => {
            edit.add(List::Workloads, reference(design.workloads[*id].at.path()))
        }
        Blocked::Route { workload: Some(id), service, .. } => {
            edit.add(List::Workloads, reference(design.workloads[*id].at.path()));
            return Some(format!(
                "connect to `{service}` instead of the gateway, except in URLs for browsers"
            ));
        }
        Blocked::Route { workload: None, service, .. } => {
            return Some(format!(
                "list the add-on in `reaches.addons`, and connect to `{service}`"
            ));
        }
        Blocked::Namespace(name) => {
            let Some(addon) = design.addons.iter().find(|addon| addon.namespace() == name) else {
                return Some(format!(
                    "check the name of the Service, or declare the `addon` in namespace `{name}` \
                    and list it in `reaches.addons`"
                ));
            };
            edit.add(List::Addons, reference(addon.at.path()));
        }
        Blocked::Address(address) => edit.add(List::Networks, range_of(cx, *address).to_string()),
        Blocked::Name(name) => {
            if !design.cluster.has_cilium()
                || design.cluster.distribution.has(Capability::ManagedCilium)
            {
                return Some(format!("add the addresses of `{name}` to `reaches.networks`"));
            }
            edit.add(List::Names, format!("\"{name}\""));
        }
    }
    None
}

/// The source text that refers to a declaration. A name that is no identifier needs quotes.
fn reference(path: &str) -> String {
    let is_plain = path.starts_with(|c: char| c.is_ascii_alphabetic())
        && path.chars().all(|c| c.is_ascii_alphanumeric() || "_.[]".contains(c));
    if is_plain { path.to_owned() } else { format!("\"{path}\"") }
}

/// The smallest range that opens an address. Cilium can allow only all nodes or none.
fn range_of(cx: &Context, address: std::net::IpAddr) -> IpNet {
    let design = cx.design;
    let mut nodes = design.pools.iter().flat_map(|pool| &pool.hosts);
    let is_node = nodes.any(|host| cx.topology.node_address(design, *host) == Some(address));
    match design.node_network() {
        Some(id) if is_node && design.cluster.has_cilium() => design.networks[id].cidr,
        _ => address.into(),
    }
}

/// The address of a route's backend inside the cluster.
fn service_address(route: &Route) -> String {
    format!("{}.{}.svc:{}", route.backend(), route.workload.namespace, route.port.number)
}

/// Reports a `reaches` block that lists exactly a gateway's address or name, without effect.
fn check_named_gateway(
    cx: &Context,
    flows: &Flows,
    routes: &[Route],
    reacher: &Reacher,
) -> Option<Diagnostic> {
    let reaches = reacher.reaches;
    let mut named = Vec::new();
    for route in routes {
        let has_address =
            route.gateway.address().is_some_and(|ip| reaches.networks.contains(&ip.into()));
        let has_name = route.port.host.as_ref().is_some_and(|host| reaches.names.contains(host));
        let is_external = matches!(route.gateway.balancer, Balancer::Cloud | Balancer::Site);
        if (has_address || has_name) && !is_external {
            named.push(route);
        }
    }
    let first = named.first()?;

    let egress = match reacher.workload {
        Some(workload) => flows.leaving(workload),
        None => flows.leaving_namespace(reacher.namespace),
    };
    if named.iter().any(|route| flows.can_use_route(cx.design, &egress, route)) {
        return None;
    }

    let message = format!(
        "the pods of `{}` are not among the clients of gateway `{}`",
        reacher.name, first.gateway.name
    );
    let help = format!(
        "list `{}` in `reaches.workloads`, and connect to `{}`",
        first.workload.at.path(),
        service_address(first)
    );
    Some(RULE.diagnostic(message).at(reacher.at.field("reaches"), "names the gateway").help(help))
}
