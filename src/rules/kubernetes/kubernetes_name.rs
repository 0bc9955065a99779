use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use crate::language::design::devices::identity::renames_ports;
use crate::language::design::{
    Component, Controller, Design, GATEWAYS, Host, Origin, Queue, Workload, WorkloadId,
};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests, report_all};
use crate::support::base::compact::set_of;
use crate::support::base::names::{Grammar, dns_label_fault};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1402",
    severity: Severity::Error,
    summary: "name is not a valid or unique Kubernetes name",
    check: Plain(check),
    in_yaml: By(&manifests::manifest_name::RULE),
    ..rule!("kubernetes-name")
};

fn check(cx: &Context, report: &mut Report) {
    report_all(report, names(cx).map(check_name));
    report_all(report, cx.workloads().map(|(id, workload, _)| check_job_name(cx, id, workload)));
    check_duplicate_hosts(cx.design, report);
    let mut seen = BTreeSet::new();
    let namespaces = namespaces(cx.design).filter(|(name, _)| seen.insert(*name));
    report_all(report, namespaces.map(|(name, at)| check_namespace(name, at)));
    let queues = set_of(cx.queues().map(|(_, queue)| &*queue.name));
    report_all(report, cx.queues().map(|(_, queue)| check_queue(cx.design, queue, &queues)));
}

/// A queue's name selects the namespace and the groups that get its rights.
fn check_queue(design: &Design, queue: &Queue, queues: &BTreeSet<&str>) -> Option<Diagnostic> {
    let name = &queue.name;
    let is_system = |namespace: &&String| {
        namespace.starts_with("kube-")
            || namespace.ends_with("-system")
            || [design.cluster.monitoring(), GATEWAYS].contains(&namespace.as_str())
            || ["gpu-operator", "network-operator", "cert-manager", "rook-ceph"]
                .contains(&namespace.as_str())
    };
    let system = queue.namespaces.iter().find(is_system);
    let administered = name.strip_suffix("-admins").filter(|prefix| queues.contains(prefix));

    let (message, help) = match administered {
        _ if let Some(namespace) = system => (
            format!("the users of queue `{name}` get rights in the system namespace `{namespace}`"),
            "rename the queue, or set its `namespace`",
        ),
        Some(other) => (
            format!("the users of queue `{name}` are also the administrators of queue `{other}`"),
            "rename the queue",
        ),
        None => return None,
    };
    Some(RULE.diagnostic_at(queue.at.head, message).help(help))
}

/// (kind, name, declaration, longest affix that generated objects add to the name).
type Name<'a> = (&'static str, &'a String, &'a Origin, &'static str);

fn names<'a>(cx: &Context<'a>) -> impl Iterator<Item = Name<'a>> {
    host_names(cx.design)
        .chain(cx.pools().map(|(_, pool)| ("pool", &pool.name, &pool.at, "nvidia-")))
        .chain(workload_names(cx.design))
        .chain(cx.queues().map(|(_, queue)| ("queue", &queue.name, &queue.at, "")))
        .chain(
            cx.storages().map(|(_, storage)| ("storage", &storage.name, &storage.at, "-cluster")),
        )
        .chain(cx.volumes().map(|(_, volume)| ("volume", &volume.name, &volume.at, "")))
        .chain(cx.networks().map(|(_, network)| ("network", &network.name, &network.at, "")))
        .chain(
            cx.design
                .gateways
                .iter()
                .map(|gateway| ("gateway", &gateway.name, &gateway.at, "cilium-gateway-")),
        )
}

fn host_names(design: &Design) -> impl Iterator<Item = Name<'_>> {
    // The name is also a label value. The scripts for Ceph use it as the name of a CRUSH bucket.
    let takes_dots = !design.cluster.sound || renames_ports(design) && !design.has_ceph();
    let is_node_name = move |host: &Host| {
        (design.cluster.supplier(Component::Kubernetes).is_owner()
            || takes_dots && host.name.len() <= 63)
            && Grammar::Subdomain.holds(&host.name)
    };
    let hosts = design.hosts.iter().filter(move |host| host.sound && !is_node_name(host));
    hosts.map(|host| ("host", &host.name, &host.at, ""))
}

fn workload_names(design: &Design) -> impl Iterator<Item = Name<'_>> {
    let workloads = design.workloads.iter().filter(|workload| workload.sound);
    workloads.map(|workload| ("workload", &workload.name, &workload.at, POD_SUFFIX))
}

fn check_name((kind, name, at, suffix): Name) -> Option<Diagnostic> {
    let limit = 63 - suffix.len();
    let reason = dns_label_fault(name, limit)?;
    if kind == "host" && name.len() <= limit && Grammar::Subdomain.holds(name) {
        let message =
            format!("host name `{name}` has dots, which this installation does not support");
        let help = "use a short name; dots need kubeadm, k3s or RKE2, without Ceph";
        return Some(RULE.diagnostic(message).at(at.field("hostname"), "here").help(help));
    }

    let diagnostic =
        RULE.diagnostic(format!("{kind} name `{name}` is not valid in Kubernetes: {reason}"));
    let at = at.field(if kind == "host" { "hostname" } else { "namespace_" });
    let help = match name.len() > limit {
        true => "use a shorter name",
        false => "use only lowercase letters, digits and `_` (which becomes `-`)",
    };
    Some(diagnostic.at(at, "here").help(help))
}

/// The limits of the JobSet 0.12 webhook, which depend on the pod count, and of KubeRay 1.7.
fn check_job_name(cx: &Context, id: WorkloadId, workload: &Workload) -> Option<Diagnostic> {
    let shape = cx.nodes.pods[id].last()?;
    let limit = match shape.controller {
        Controller::JobSet | Controller::TrainJob => {
            let job = shape.controller.templates().1?;
            63 - format!("-{job}-0-{}-abcde", (workload.nodes - 1).max(0)).len()
        }
        Controller::RayJob => 47,
        _ => return None,
    };
    let is_reported = dns_label_fault(&workload.name, 63 - POD_SUFFIX.len()).is_some();
    let (name, kind) = (&shape.name, shape.controller.kind());
    let message = format!(
        "{kind} name `{name}` has {} characters, but at most {limit} are allowed",
        name.len()
    );
    (name.len() > limit && !is_reported)
        .then(|| RULE.diagnostic_at(workload.at.head, message).help("shorten the workload's name"))
}

const POD_SUFFIX: &str = "-worker-0-00000";

fn check_duplicate_hosts(design: &Design, report: &mut Report) {
    let mut seen = FxHashMap::default();
    for host in design.hosts.iter().filter(|host| host.sound) {
        // DNS records and evidence use the first label. An existing cluster cannot choose its
        // names.
        let short = if design.installs_cluster() { host.name.split('.').next() } else { None };
        let name = short.unwrap_or(&host.name);
        if let Some(first) = seen.insert(name, host) {
            report.push(duplicate_host(name, first, host));
        }
    }
}

fn duplicate_host(name: &str, first: &Host, host: &Host) -> Diagnostic {
    RULE.diagnostic(format!("two hosts have the hostname `{name}`"))
        .at(host.at.field("hostname"), "used again here")
        .at(first.at.field("hostname"), "first used here")
        .help("give each host a unique name, such as `hostname = \"gpu-{index:03}\"`")
}

/// Lists queues first, because a workload's namespace defaults to that of its queue.
fn namespaces(design: &Design) -> impl Iterator<Item = (&str, &Origin)> {
    let queues = design.queues.iter().filter(|queue| queue.sound);
    let workloads = design.workloads.iter().filter(|workload| workload.sound);
    let of_queues =
        queues.flat_map(|queue| queue.namespaces.iter().map(|name| (name.as_str(), &queue.at)));
    let of_volumes = design
        .volumes
        .iter()
        .flat_map(|volume| volume.namespaces.iter().map(|name| (name.as_str(), &volume.at)));
    of_queues
        .chain(of_volumes)
        .chain(workloads.map(|workload| (workload.namespace.as_str(), &workload.at)))
}

fn check_namespace(name: &str, at: &Origin) -> Option<Diagnostic> {
    let reason = dns_label_fault(name, 63)?;
    let diagnostic =
        RULE.diagnostic(format!("namespace name `{name}` is not valid in Kubernetes: {reason}"));
    let entry = at.set(&format!("namespace {name}"));
    Some(
        diagnostic
            .at(entry.unwrap_or(at.field("namespace")), "here")
            .help("use only lowercase letters, digits and `-`"),
    )
}
