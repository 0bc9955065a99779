use rustc_hash::FxHashSet;

use crate::k8s::manifests::Object;
use crate::k8s::manifests::kinds;
use crate::language::design::{
    AttachmentName, Capability, Fabric, FabricWord, Host, HostId, Pool, Rdma, Suggest as _,
};
use crate::plan::nodes::resources::rail_ports;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, pools, report_all};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0902",
    severity: Severity::Error,
    summary: "pool enables RDMA on a fabric that its hosts cannot use",
    check: Plain(check),
    opposite: By(&super::training_without_rdma::RULE),
    explains: &[
        &crate::rules::workloads::gang_size::RULE,
        &pools::mismatched_devices::RULE,
        &super::training_without_rdma::RULE,
        &super::rail_without_network::RULE,
    ],
    ..rule!("rdma-unattached")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(
        cx.of_kind(&[kinds::SRIOV_NETWORK_NODE_POLICY])
            .filter_map(|policy| no_such_nic(cx, policy)),
    );
    report.extend(network_of_other_project(cx));
    let names = &cx.design.cluster.names;
    for (_, pool) in cx.pools() {
        report.extend(too_few_names(cx, pool, "rdma_resources", &names.rdma_resources));
        report.extend(too_few_names(cx, pool, "rdma_networks", &names.rdma_networks));

        for id in pool.rdma.iter().flat_map(|rdma| &rdma.fabrics) {
            let fabric = &cx.design.fabrics[*id];
            let diagnostics =
                [unattached(cx, pool, fabric), no_rdma(pool, fabric), sriov_off(cx, pool)];
            report_all(report, diagnostics);
        }
    }
}

/// The namespaces whose networks every pod on OpenShift can attach. Source: `globalNamespaces` in
/// the Multus configuration of openshift/cluster-network-operator.
const GLOBAL_NAMESPACES: [&str; 4] =
    ["default", "openshift-multus", "openshift-sriov-network-operator", "openshift-cnv"];

fn network_of_other_project(cx: &Context) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    if !cluster.distribution.has(Capability::Multus) {
        return None;
    }

    let names =
        Vec::from_iter(cluster.names.rdma_networks.iter().map(|it| AttachmentName::parse(it)));
    let project_of = |name: &AttachmentName| {
        name.namespace.clone().filter(|project| !GLOBAL_NAMESPACES.contains(&&**project))
    };
    let (workload, project) = names.iter().filter_map(project_of).find_map(|project| {
        let mut workloads = cx.workloads().map(|(_, workload, _)| workload);
        Some((workloads.find(|it| it.rdma && it.namespace != project)?, project))
    })?;

    let mut relative = Vec::new();
    for (name, written) in names.iter().zip(&cluster.names.rdma_networks) {
        relative.push(match project_of(name) {
            Some(_) => format!("{}{}", AttachmentName::RELATIVE, name.name),
            None => written.clone(),
        });
    }
    let edit = cluster.at.edit("names.rdma_networks", format!("{relative:?}"));

    let message = format!(
        "workload `{}` in project `{}` cannot attach a network of project `{project}`",
        workload.name, workload.namespace
    );
    Some(
        RULE.diagnostic_at(cluster.at.field("names.rdma_networks"), message)
            .with_severity(Severity::Warning)
            .at(workload.at.field("namespace"), "runs here")
            .why("Multus on OpenShift isolates namespaces, so the pods never start")
            .suggest(edit.noting("each project then needs its own networks")),
    )
}

fn too_few_names(cx: &Context, pool: &Pool, field: &str, names: &[String]) -> Option<Diagnostic> {
    if names.len() <= 1 {
        return None;
    }

    let at = cx.design.cluster.at.set(&format!("names.{field}"))?;
    let rails = rail_ports(cx.design, pool, *pool.hosts.first()?).len();
    if names.len() >= rails {
        return None;
    }

    let message =
        format!("`{field}` has {} names, but pool `{}` has {rails} rails", names.len(), pool.name);
    Some(
        RULE.diagnostic_at(at, message)
            .help("list one name for each rail, or one name for all of them"),
    )
}

fn unattached(cx: &Context, pool: &Pool, fabric: &Fabric) -> Option<Diagnostic> {
    let attached: FxHashSet<HostId> = fabric.attach.iter().map(|port| port.host).collect();
    let mut missing = pool.hosts.iter().filter(|host| !attached.contains(host));
    let first = cx.host(*missing.next()?);
    Some(not_on_fabric(pool, fabric, &describe_hosts(first, missing.count())))
}

fn describe_hosts(host: &Host, others: usize) -> String {
    match others {
        0 => host.name.clone(),
        more => format!("{} (and {more} more)", host.name),
    }
}

fn not_on_fabric(pool: &Pool, fabric: &Fabric, hosts: &str) -> Diagnostic {
    RULE.diagnostic(format!(
        "pool `{}` uses fabric `{}` for RDMA, but the fabric does not connect {hosts}",
        pool.name, fabric.name
    ))
    .at(pool.at.field("rdma.fabric"), "requested here")
    .at(fabric.at.field("attach"), "attached here")
    .help("attach the hosts' NICs to this fabric, or select the fabric that they are attached to")
}

fn no_rdma(pool: &Pool, fabric: &Fabric) -> Option<Diagnostic> {
    let kind = fabric.word();
    (!carries_rdma(kind)).then(|| {
        RULE.diagnostic(format!(
            "fabric `{}` has type `{kind}`, which does not support RDMA",
            fabric.name
        ))
        .at(pool.at.field("rdma.fabric"), "requested here")
        .at(fabric.at.head, format!("{kind} fabric"))
        .help("use an `infiniband` or `roce` fabric")
    })
}

fn carries_rdma(kind: FabricWord) -> bool {
    matches!(kind, FabricWord::Infiniband | FabricWord::Roce | FabricWord::Managed)
}

fn sriov_off(cx: &Context, pool: &Pool) -> Option<Diagnostic> {
    pool.rdma.as_ref().filter(|rdma| matches!(rdma.mode, Rdma::Sriov { .. }))?;
    let mut hosts = pool.hosts.iter().map(|host| cx.host(*host));
    hosts.find(|host| !host.firmware.sriov).map(|host| without_sriov(pool, host))
}

fn without_sriov(pool: &Pool, host: &Host) -> Diagnostic {
    RULE.diagnostic(format!(
        "pool `{}` needs virtual functions, but SR-IOV is disabled on host `{}`",
        pool.name, host.name
    ))
    .at(pool.at.field("rdma:"), "sriov")
    .at(host.at.field("firmware.sriov"), "disabled in the firmware")
    .suggest(host.at.edit("firmware.sriov", true))
}

/// Reports an SriovNetworkNodePolicy that matches none of the NIC PCI IDs in the design.
fn no_such_nic(cx: &Context, policy: &Object) -> Option<Diagnostic> {
    let selector = policy.root.get_path("spec.nicSelector")?;
    let nics = cx.design.systems.iter().flat_map(|system| system.nics());
    let ids: std::collections::BTreeSet<&str> =
        nics.flat_map(|(.., nic)| &nic.product.pci_id).map(|id| &**id).collect();
    let is_selected = |id: &&str| {
        id.starts_with(selector.str("vendor")) && id.ends_with(selector.str("deviceID"))
    };

    // NICs without a PCI ID may be from another vendor.
    let has_vendor = ids.iter().any(|id| id.starts_with(selector.str("vendor")));
    if !has_vendor || ids.iter().any(is_selected) {
        return None;
    }

    let message = format!("{policy} does not select any NIC in the design");
    let help = format!("set `vendor` and `deviceID` to match {}", Vec::from_iter(ids).join(" or "));
    Some(RULE.diagnostic_at(selector.span, message).with_severity(Severity::Warning).help(help))
}
