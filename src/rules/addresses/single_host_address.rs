use std::net::IpAddr;

use crate::language::design::{ControlPlane, HostId, Storage};
use crate::rules::manifest_query::ManifestPods;
use crate::rules::programs::Program;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::endpoint::Endpoint;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0615",
    severity: Severity::Error,
    summary: "host-specific address or name is used for several hosts or pods",
    check: Plain(check),
    on_manifests: &[Standalone],
    ..rule!("single-host-address")
};

fn check(cx: &Context, report: &mut Report) {
    if let Some(plane) = cx.hosted_control_plane() {
        report.extend(check_endpoint(cx, plane));
    }
    report.extend(cx.storages().filter_map(|(_, storage)| check_storage_server(cx, storage)));

    cx.check_programs(report, |program| {
        check_rendezvous(program)
            .or_else(|| cx.has_design().then(|| check_api_server(cx, program))?)
            .or_else(|| check_pod_ip_env(program))
    });

    report.extend(cx.manifest_pods().filter_map(|group| check_static_address(&group)));
    if cx.has_design() {
        report.extend(check_dns_names(cx));
    }
}

fn is_loopback(text: &str) -> bool {
    Endpoint::parse(text).is_some_and(Endpoint::is_loopback)
}

/// The host whose name or address is `text`. Returns `None` if there is only one host.
fn find_named_host<'a>(cx: &Context<'a>, hosts: &[HostId], text: &str) -> Option<&'a str> {
    if hosts.len() <= 1 {
        return None;
    }

    let is_called = |id: HostId| {
        let names = [
            Some(cx.host(id).name.clone()),
            cx.design.dns_name(id, cx.design.node_network()),
            cx.topology.node_address(cx.design, id).map(|ip| ip.to_string()),
        ];
        names
            .iter()
            .flatten()
            .any(|name| text.eq_ignore_ascii_case(name) || text.starts_with(&format!("{name}.")))
    };

    hosts.iter().find(|id| is_called(**id)).map(|id| &*cx.host(*id).name)
}

/// Checks DNS names only. AIC0610 reports an endpoint that is a host's IP address.
fn check_endpoint(cx: &Context, plane: &ControlPlane) -> Option<Diagnostic> {
    let text = plane.api_name()?;
    let host = find_named_host(cx, &plane.hosts, text)?;
    let network = cx
        .design
        .node_network()
        .map_or(String::new(), |id| format!(" in network `{}`", cx.design.networks[id].name));
    Some(
        RULE.diagnostic_at(
            plane.at.field("endpoint"),
            format!(
                "the API endpoint points to host `{host}`, which is only one of {} control plane \
                hosts",
                plane.hosts.len()
            ),
        )
        .why(
            "if that host fails, all nodes lose API access even though the other API servers are \
            healthy",
        )
        .help(format!(
            "use a free address{network}, or a separate DNS name that reaches all API \
            servers"
        )),
    )
}

fn check_api_server(cx: &Context, program: &Program) -> Option<Diagnostic> {
    let (_, text, at) = program.env.iter().find(|var| var.0 == "KUBERNETES_SERVICE_HOST")?;
    let host = find_named_host(cx, &cx.self_managed_control_plane()?.hosts, text)?;
    Some(
        RULE.diagnostic_at(
            *at,
            format!("{} connects only to the API server on host `{host}`", program.name),
        )
        .help(format!("use `{}`", cx.topology.api_server(cx.design))),
    )
}

fn check_storage_server(cx: &Context, storage: &Storage) -> Option<Diagnostic> {
    (is_loopback(&storage.file_server()?.server) && cx.node_count() > 1).then(|| {
        RULE.diagnostic_at(
            storage.at.field("server"),
            format!(
                "the server of storage `{}` is a loopback address, so each node connects to itself",
                storage.name
            ),
        )
        .help("set `server` to an address that all nodes can reach")
    })
}

fn check_rendezvous(program: &Program) -> Option<Diagnostic> {
    let command = &program.command;
    let pods = program.gang?;
    if pods <= 1
        || !program.is_repeated
        || command.number(&["--nnodes"]).is_some_and(|(nodes, _)| nodes <= 1)
    {
        return None;
    }

    let master_address = program.variable("MASTER_ADDR").map(|(_, value, at)| (value, at));
    let loopback = command
        .options(&["--master-addr", "--rdzv-endpoint", "--dist-init-addr"])
        .chain(master_address)
        .find(|(text, _)| is_loopback(text));
    let (problem, at) = match loopback {
        Some((_, at)) => ("uses a loopback address for rendezvous".to_owned(), at),
        None => {
            let (rank, at) = command.number(&["--node-rank"])?;
            (format!("uses node rank {rank}"), at)
        }
    };

    Some(
        RULE.diagnostic_at(at, format!("{} {problem} in all {pods} pods", program.name))
            .why("the ranks cannot complete the rendezvous")
            .help("use the first pod's DNS name as the address, and each pod's index as its rank"),
    )
}

/// Reports a fixed IP address in a variable that each pod uses to advertise itself.
fn check_pod_ip_env(program: &Program) -> Option<Diagnostic> {
    let is_shared = program.is_repeated && program.gang != Some(1);
    if !is_shared {
        return None;
    }

    let names = ["VLLM_HOST_IP", "SGLANG_HOST_IP", "POD_IP"];
    let (name, ip, at) = program.env.iter().find(|(name, value, _)| {
        names.contains(name) && value.parse().is_ok_and(|ip: IpAddr| !ip.is_unspecified())
    })?;

    Some(
        RULE.diagnostic_at(*at, format!("{} sets `{name}` to {ip} in every pod", program.name))
            .help("use `valueFrom: { fieldRef: { fieldPath: status.podIP } }`"),
    )
}

fn check_static_address(group: &ManifestPods) -> Option<Diagnostic> {
    let (_, list) = group.pods.networks().filter(|(_, list)| {
        group.pods.count > 1 && ["\"ips\"", "\"mac\""].iter().any(|key| list.as_str().contains(key))
    })?;
    Some(
        RULE.diagnostic_at(
            list.span,
            format!(
                "{} pods of {} request the same static address",
                group.pods.count, group.object
            ),
        )
        .help("remove the static address so that the network's IPAM plugin assigns addresses"),
    )
}

fn check_dns_names(cx: &Context) -> Option<Diagnostic> {
    let mut known = rustc_hash::FxHashMap::default();
    cx.design.hosts.iter().find_map(|host| {
        let name = host.dns_name.as_ref()?;
        let first = known.insert(name, &host.name)?;
        Some(
            RULE.diagnostic_at(
                host.at.field("dns_name"),
                format!("hosts `{first}` and `{}` have the same DNS name, `{name}`", host.name),
            )
            .help("give each host a unique name, such as `\"node{index}.example.com\"`"),
        )
    })
}
