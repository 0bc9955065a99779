//! Declarations that need a setup which the bundle does not perform, or which it would undo.

use std::path::Path;

use super::omitted;
use serde_json::Value;

use crate::language::design::StorageWord;
use crate::language::design::{
    Capability, Cni, Component, Existing, GpuVendor, Pool, Storage, Volume, Workload,
};
use crate::plan::nodes::grants::most_gpus;
use crate::plan::topology::rails::pod_router;
use crate::rules::Context;
use crate::support::base::names::matches;
use crate::support::base::{Diagnostic, Report};

const USE_BASELINE: &str = "use the Pod Security level `baseline`";

pub(super) fn check(cx: &Context, report: &mut Report) {
    report.extend(pod_network(cx));
    report.extend(time_server(cx));
    report.extend(private_address(cx));
    report.extend(cx.workloads().filter_map(|(_, workload, _)| any_user(cx, workload)));
    report.extend(rail_router(cx));
    report
        .extend(cx.workloads().filter_map(|(_, workload, pool)| without_root(cx, workload, pool)));
    report.extend(feature_discovery(cx));
    report.extend(cx.storages().filter_map(|(_, storage)| platform_metrics(cx, storage)));
    report.extend(cx.storages().filter_map(|(_, storage)| lossless_storage(cx, storage)));
    report.extend(cx.volumes().filter_map(|(_, volume)| erased_directory(cx, volume)));
    report.extend(cx.workloads().filter_map(|(_, workload, _)| locked_memory(cx, workload)));
}

fn pod_network(cx: &Context) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    cluster
        .pods
        .as_ref()
        .filter(|pods| pods.cni == Cni::None && !cluster.supplier(Component::Cni).is_owner())?;
    cx.design.addons.iter().find(|addon| addon.enabled && addon.pinned().is_none())?;

    omitted(
        super::LATE_POD_NETWORK,
        cluster.at.set("pods.cni")?,
        "no `addon` can provide the pod network, because your charts are installed last",
        "install your CNI plugin and its kernel modules before `install.sh`, and add `cni` to \
        `existing`",
    )
}

/// A new cluster has no operator yet, so the user installs it, and must know what comes with it.
fn feature_discovery(cx: &Context) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    let is_implied = cluster.supplier(Component::NodeFeatureDiscovery).is_owner()
        && !cluster.existing.contains(&Existing::NodeFeatureDiscovery);
    let has_own_chart =
        cx.design.addons.iter().any(|addon| addon.enabled && addon.pinned().is_none());
    if !is_implied || !has_own_chart || !cx.design.installs_cluster() {
        return None;
    }

    let at = cluster.at.set("existing")?;

    let help = "install it before `install.sh`, and add `node_feature_discovery` to `existing`";
    omitted(
        super::OMITTED_FEATURE_DISCOVERY,
        at,
        "the bundle omits Node Feature Discovery, because `existing` lists an operator",
        help,
    )
}

fn platform_metrics(cx: &Context, storage: &Storage) -> Option<Diagnostic> {
    let at = storage.at.set("metrics")?;
    if !storage.holds_metrics || !cx.design.cluster.distribution.has(Capability::MonitoringStack) {
        return None;
    }

    omitted(
        super::IGNORED_METRICS_STORAGE,
        at,
        "`metrics` has no effect, because OpenShift runs its own Prometheus",
        "configure its volume in OpenShift, and remove the field",
    )
}

fn rail_router(cx: &Context) -> Option<Diagnostic> {
    let has_pods = |fabric| {
        cx.design.pools.iter().flat_map(|pool| &pool.rdma).any(|rdma| rdma.fabrics.contains(fabric))
    };
    let (_, rail) = cx.networks().find(|(_, network)| {
        network.rail.is_some()
            && !network.has_links()
            && network.has_declared_router()
            && cx.design.fabrics[network.fabric].existing
            && has_pods(&network.fabric)
            && pod_router(cx.design, network).is_none()
    })?;
    omitted(
        super::UNROUTED_RAIL_GATEWAY,
        rail.at.set("gateway")?,
        "the pods get no route through the `gateway` of a rail",
        "remove the field; it needs Ethernet, nv-ipam or Whereabouts, and no DRA",
    )
}

fn without_root(cx: &Context, workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    if workload.may_run_as_root() || has_patched_security(cx, workload) {
        return None;
    }

    let at = workload.at.field("user");
    if workload.capabilities.iter().any(|capability| capability == "SETUID")
        && !cx.design.allows_stated_privileges()
    {
        let message =
            format!("workload `{}` cannot use `SETUID`, so `su` and `sudo` fail", workload.name);
        return omitted(super::UNUSABLE_SETUID, at, message, USE_BASELINE);
    }

    // A container gets the device with the owner and mode that it has on the host.
    let has_rule = pool.files.values().any(|text| text.contains("kfd"));
    if most_gpus(workload) == 0
        || cx.design.gpu_vendor(pool) != Some(GpuVendor::Amd)
        || !cx.design.installs_cluster()
        || cx.design.cluster.distribution.has(Capability::ImmutableHosts)
        || has_rule
    {
        return None;
    }
    let message = format!(
        "the bundle gives the user of workload `{}` no access to `/dev/kfd`",
        workload.name
    );
    omitted(
        super::KFD_WITHOUT_ACCESS,
        at,
        message,
        "add a udev rule for `kfd` and `renderD*` to the pool's `os.files`, or set `user = 0`",
    )
}

/// Whether a `pod` block, or a patch of the workload's own objects, can add a missing permission.
fn has_patched_security(cx: &Context, workload: &Workload) -> bool {
    let sets_security = |block: &Value| {
        block["securityContext"].is_object() || block["container"]["securityContext"].is_object()
    };
    if workload.pod.as_ref().is_some_and(sets_security) {
        return true;
    }

    cx.design.patches.iter().any(|patch| {
        let mut steps = patch.target.split('/').skip(1);
        let is_of_workload = steps.any(|step| matches(step, &workload.name));
        let body = serde_json::to_string(&[&patch.merge, &patch.json]).unwrap_or_default();
        is_of_workload && (patch.file.is_some() || body.contains("securityContext"))
    })
}

/// Each provider has its own annotation for a private address, but all use one of these words.
fn asks_for_private_address((key, value): (&String, &String)) -> bool {
    let text = format!("{key} {value}").to_lowercase();
    ["internal", "intranet", "private", "public", "pool", "subnet"]
        .iter()
        .any(|word| text.contains(word))
}

fn private_address(cx: &Context) -> Option<Diagnostic> {
    let gateways = cx.design.gateways.iter().filter(|gateway| gateway.internal);
    let mut gateways =
        gateways.filter(|gateway| !gateway.annotations.iter().any(asks_for_private_address));
    let at = gateways.find_map(|gateway| gateway.at.set("internal"))?;
    if cx.design.cluster.supplier(Component::CloudServices).is_distribution() {
        return None;
    }

    let found = omitted(
        super::IGNORED_INTERNAL_ADDRESS,
        at,
        "`internal` works only on EKS, GKE and AKS, so the address may be public",
        "put your provider's setting into the gateway's `annotations`",
    )?;
    Some(found.with_severity(crate::support::base::Severity::Error))
}

/// Source: openshift/cluster-kube-apiserver-operator, the SecurityContextConstraints `anyuid`.
fn any_user(cx: &Context, workload: &Workload) -> Option<Diagnostic> {
    // The bundle's own constraints admit the profile.
    let cluster = &cx.design.cluster;
    let is_granted_by_owner =
        workload.service_account.is_some() || cluster.supplier(Component::Namespaces).is_owner();
    let has_profile = !cx.design.allows_stated_privileges() && !has_patched_security(cx, workload);
    if !cluster.distribution.has(Capability::PodConstraints)
        || !is_granted_by_owner
        || !has_profile
        || workload.user != Some(0)
    {
        return None;
    }

    let at = workload.at.set("user")?;
    let message = format!(
        "OpenShift's `anyuid` does not admit the seccomp profile of workload `{}`",
        workload.name
    );
    omitted(super::REFUSED_SECCOMP_PROFILE, at, message, USE_BASELINE)
}

fn time_server(cx: &Context) -> Option<Diagnostic> {
    let design = cx.design;
    let at = design.cluster.at.set("ntp")?;
    if !design.installs_cluster() {
        return None;
    }

    let addresses = Vec::from_iter(
        design.cluster.ntp.iter().filter_map(|server| server.parse::<std::net::IpAddr>().ok()),
    );
    let server = design.pools.iter().flat_map(|pool| &pool.hosts).find(|id| {
        design.cluster.ntp.contains(&cx.host(**id).name)
            || cx
                .topology
                .node_address(design, **id)
                .is_some_and(|address| addresses.contains(&address))
    })?;

    let message = format!(
        "host `{}` is an NTP server, but the bundle makes it a client",
        cx.host(*server).name
    );
    omitted(
        super::TIME_SERVER_AS_CLIENT,
        at,
        message,
        "use a server outside the cluster, or remove `ntp` to keep the hosts' own settings",
    )
}

fn lossless_storage(cx: &Context, storage: &Storage) -> Option<Diagnostic> {
    if storage.file_server().is_none()
        || !cx.design.installs_cluster()
        || !cx.topology.is_complete()
    {
        return None;
    }

    let graph = cx.topology.intact(cx.design);
    let fabric = cx.pools().find_map(|(_, pool)| {
        let id = graph.roce_storage_fabric(pool, storage)?;
        (!graph.configures_storage_ports(pool, id)).then(|| &cx.design.fabrics[id])
    })?;

    let message = format!(
        "storage `{}` uses RoCE, but the bundle sets no PFC or ECN on the host ports of \
            fabric `{}`",
        storage.name, fabric.name
    );
    let help = "for NVIDIA NICs, declare a `roce` fabric with `congestion {}`, which needs \
        the playbook; otherwise, configure the ports yourself or mount over TCP";
    let at =
        storage.at.field(if storage.word() == StorageWord::Lustre { "server" } else { "options" });
    omitted(super::LOSSY_STORAGE_PORTS, at, message, help)
}

fn erased_directory(cx: &Context, volume: &Volume) -> Option<Diagnostic> {
    let directory = volume.host.and(volume.existing.as_ref())?;
    let owner = cx.design.storages.iter().find(|storage| {
        storage.folder().is_some_and(|folder| Path::new(directory).starts_with(folder))
    })?;

    let message =
        format!("a reset cannot erase storage `{}`, because it contains `{directory}`", owner.name);
    omitted(
        super::UNERASED_STORAGE,
        volume.at.field("existing"),
        message,
        "give the storage a `path` of its own",
    )
}

/// `IPC_LOCK` lifts the limit only for root. Source: github.com/Azure/AKS, issue 4893.
fn locked_memory(cx: &Context, workload: &Workload) -> Option<Diagnostic> {
    if !cx.design.cluster.distribution.has(Capability::ImageWithoutRdma)
        || !workload.rdma
        || workload.may_run_as_root()
    {
        return None;
    }

    let message = format!(
        "workload `{}` does not run as root, and the bundle cannot raise the memlock limit on AKS",
        workload.name
    );
    omitted(
        super::LIMITED_LOCKED_MEMORY,
        workload.at.head,
        message,
        "set `user = 0`, or set `LimitMEMLOCK=infinity` for containerd on the nodes and allow \
            this check",
    )
}
