//! Compares the conditions and resources of Node objects with their hosts.

use std::collections::BTreeMap;

use super::hosts::Status;
use super::{Outcome, Verifier, causes};
use crate::language::design::HostId;
use crate::observe::evidence::kubernetes::KubeNode;
use crate::plan::nodes::resources::is_gpu;
use crate::support::base::{Diagnostic, Span};

#[derive(PartialEq)]
enum Readiness {
    Ready,
    NotReady,
    NotReported,
}

enum Problem<'a> {
    NotReady,
    TooFew { resource: &'a str, found: i128, planned: i128 },
    Condition(&'a str),
    UnhealthyGpus { resource: &'a str, healthy: i128, all: i128 },
}

/// Sets `node` in `statuses`, which is indexed by host, and reports the problems that no earlier
/// finding explains. Nodes that are down together get one finding and are added to `v.offline`.
pub(super) fn check(v: &mut Verifier, statuses: &mut [Status]) {
    let nodes = nodes_by_host(v);

    let mut down = BTreeMap::new();
    for (&id, &node) in &nodes {
        if readiness(node) == Readiness::NotReady && !v.offline.contains(&id) {
            down.insert(id, span(node));
        }
    }
    causes::report_hosts(v, &down);

    for (id, node) in nodes {
        let status = &mut statuses[id.index()];
        match problem(v, id, node) {
            Some(problem) => {
                status.node = Outcome::Failed;
                if !problem.is_explained(v, id, status) {
                    v.report_host(problem.diagnostic(node), span(node), Some(id));
                }
            }
            None if readiness(node) == Readiness::NotReported => {
                v.skip(span(node), "the Node has no Ready condition")
            }
            None => status.node = Outcome::Passed,
        }
    }
}

/// The Node of each host. Nodes without a CPU capacity or a matching host are ignored.
fn nodes_by_host<'a>(v: &Verifier<'a>) -> BTreeMap<HostId, KubeNode<'a>> {
    // As in `aic import`, the last entry of a node counts.
    let mut by_name = BTreeMap::new();
    for node in v.observed.of_kind("Node").map(KubeNode) {
        if node.capacity("cpu").is_some() {
            by_name.insert(node.name(), node);
        }
    }

    let mut by_host = BTreeMap::new();
    for (name, node) in by_name {
        if let Some(id) = v.identity.host_named(name) {
            by_host.insert(id, node);
        }
    }
    by_host
}

fn span(node: KubeNode) -> Span {
    node.0.span_at("metadata.name")
}

fn readiness(node: KubeNode) -> Readiness {
    match node.0.all("status.conditions.*").find(|condition| condition.str("type") == "Ready") {
        Some(condition) if condition.str("status") == "True" => Readiness::Ready,
        Some(_) => Readiness::NotReady,
        None => Readiness::NotReported,
    }
}

/// The most important problem of a node.
fn problem<'a>(v: &Verifier<'a>, host: HostId, node: KubeNode<'a>) -> Option<Problem<'a>> {
    if readiness(node) == Readiness::NotReady {
        return Some(Problem::NotReady);
    }

    for (resource, &planned) in v.c.nodes.allocatable(host).into_iter().flatten() {
        let found = node.allocatable(resource).unwrap_or(0);
        let is_device = resource.contains('/');
        if is_device && found < planned {
            return Some(Problem::TooFew { resource, found, planned });
        }
    }

    for condition in node.0.all("status.conditions.*") {
        let name = condition.str("type");
        let is_fault = name.ends_with("Pressure") || name == "NetworkUnavailable";
        if is_fault && condition.str("status") == "True" {
            return Some(Problem::Condition(name));
        }
    }

    for resource in node.resource_names() {
        if is_gpu(resource)
            && let Some(healthy) = node.allocatable(resource)
            && let Some(all) = node.capacity(resource)
            && healthy < all
        {
            return Some(Problem::UnhealthyGpus { resource, healthy, all });
        }
    }
    None
}

impl Problem<'_> {
    /// Whether an earlier finding has the cause.
    fn is_explained(&self, v: &Verifier, host: HostId, status: &Status) -> bool {
        match self {
            Self::NotReady => v.offline.contains(&host),
            Self::TooFew { resource, .. } => is_gpu(resource) && status.has_gpu_finding(),
            Self::UnhealthyGpus { .. } => status.has_gpu_finding(),
            Self::Condition(_) => false,
        }
    }

    fn diagnostic(&self, node: KubeNode) -> Diagnostic {
        let problem = match self {
            Self::NotReady => "is not Ready".to_owned(),
            Self::TooFew { resource, found, planned } => {
                format!("offers {found} {resource}, but the design has {planned}")
            }
            Self::Condition(name) => format!("has {name}"),
            Self::UnhealthyGpus { resource, healthy, all } => {
                format!("has {all} {resource}, but only {healthy} are healthy")
            }
        };
        Diagnostic::error("AIC2005", format!("node `{}` {problem}", node.name()))
            .help("check the kubelet and the device plugin on the node")
    }
}
