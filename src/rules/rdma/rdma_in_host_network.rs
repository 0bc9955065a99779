use crate::language::design::{Pool, Rdma};
use crate::plan::nodes::resources::ports;
use crate::rules::pods::Pod;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0908",
    severity: Severity::Warning,
    summary: "RDMA pod in the host network lacks its rails or its interface",
    check: Plain(check),
    on_manifests: &[AsPods, FinalPods],
    ..rule!("rdma-in-host-network")
};

fn check(cx: &Context, report: &mut Report) {
    for pod in cx.pods().iter().filter(|pod| has_rails_in_host_network(cx, pod)) {
        report.extend(unconfigured_rails(cx, pod));
    }
}

fn has_rails_in_host_network(cx: &Context, pod: &Pod) -> bool {
    if !pod.uses_host_network() {
        return false;
    }
    let Some(host) = pod.pool.hosts.first() else { return false };
    let rails = ports(cx.design, pod.pool, *host);
    pod.shape.requests.keys().any(|name| rails.contains_key(name))
}

/// The pods that need rail addresses on hosts which the bundle does not configure.
pub(crate) fn with_unknown_addresses(cx: &Context) -> Vec<String> {
    let is_shared_roce = |pool: &Pool| {
        pool.rdma.as_ref().is_some_and(|rdma| {
            let is_ethernet = rdma.fabrics.iter().any(|id| cx.design.fabrics[*id].is_ethernet());
            is_ethernet && matches!(rdma.mode, Rdma::Shared { .. })
        })
    };
    if cx.design.installs_cluster() || !cx.design.pools.iter().any(is_shared_roce) {
        return Vec::new();
    }

    let mut pods = cx.pods();
    pods.retain(|pod| is_shared_roce(pod.pool) && has_rails_in_host_network(cx, pod));
    pods.iter().map(Pod::subject).collect()
}

fn host_network_span(pod: &Pod) -> Span {
    pod.host_network().unwrap_or(pod.at().head)
}

/// No CNI plugin runs for such a pod. A physical InfiniBand port works without one, and so does a
/// RoCE port on which the host has an address.
fn unconfigured_rails(cx: &Context, pod: &Pod) -> Option<Diagnostic> {
    let rdma = pod.pool.rdma.as_ref()?;
    let is_ethernet = rdma.fabrics.iter().any(|id| cx.design.fabrics[*id].is_ethernet());
    let needs_plugin = match rdma.mode {
        Rdma::Sriov { .. } => true,
        Rdma::HostDevice | Rdma::Dra => is_ethernet,
        Rdma::Shared { .. } => is_ethernet && lacks_rail_addresses(cx, pod),
        _ => false,
    };
    if !needs_plugin {
        return None;
    }

    let message = format!("nothing configures the rails of {} in the host network", pod.subject());
    Some(
        RULE.diagnostic(message)
            .at(host_network_span(pod), "no CNI plugin runs for this pod")
            .at(pod.pool.at.field("rdma"), "sets up the ports only for the pod network")
            .help("remove `hostNetwork`"),
    )
}

/// The addresses of hosts that the bundle does not install are unknown.
fn lacks_rail_addresses(cx: &Context, pod: &Pod) -> bool {
    let mut rails = cx.networks().filter(|(_, network)| network.rail.is_some());
    cx.design.installs_cluster()
        && rails.all(|(id, _)| cx.topology.address_on(pod.pool.hosts[0], id).is_none())
}
