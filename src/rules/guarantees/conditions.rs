//! The ways in which a design defeats the enforcers of a promise.

use std::path::Path;

use super::promises::{Promise, limit_on_users};
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::selectors::selects;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::shutdown::PRE_STOP;
use crate::language::design::{
    Access, Capability, Component, Distribution, Engine, GatewayController, PodSecurity, Queue,
    Scheduler, Suggest as _,
};
use crate::plan::addons::operators::{kueue, prometheus};
use crate::plan::flows::Isolated;
use crate::plan::simulate::shutdown;
use crate::rules::Context;
use crate::rules::connectivity::unauthenticated_endpoint::RULE as UNAUTHENTICATED;
use crate::rules::kubernetes::weakened_security::RULE as WEAKENED;
use crate::rules::programs::Command;
use crate::support::base::k8s_quantity::quantity;
use crate::support::base::{Diagnostic, Severity};

pub fn missing_key(_: &Context, promise: &Promise) -> Option<Diagnostic> {
    let route = promise.route.as_ref()?;
    let workload = route.workload;
    let record = route.guarding_engine()?.record();

    // A script or an entrypoint can add the key itself.
    let is_plain = record
        .command
        .split(' ')
        .eq(workload.command.iter().take(record.command.split(' ').count()));
    if workload.generated_engine().is_none() && !is_plain {
        return None;
    }

    let may_have_key = |arg: &String| {
        ["--api-key", "--config", "--middleware"]
            .iter()
            .any(|option| arg.replace('_', "-").starts_with(option))
    };
    if workload.command.iter().chain(&workload.args).any(may_have_key)
        || record.key_variable.is_some_and(|variable| workload.may_set(variable))
    {
        return None;
    }

    let variable = record.key_variable.unwrap_or("API_KEY");
    let mut help = format!("add `secret {{ name = \"api\", env {{ {variable} = \"key\" }} }}`");
    if record.key_variable.is_none() {
        help += " and `args = [\"--api-key=$(API_KEY)\"]`";
    }

    let message =
        format!("`{}` sets `auth = own`, but {} has no API key", route.service, record.name);
    Some(UNAUTHENTICATED.diagnostic_at(route.at("auth"), message).help(help))
}

pub fn unprotected_path(_: &Context, promise: &Promise) -> Option<Diagnostic> {
    let route = promise.route.as_ref()?;
    let path = route.paths().into_iter().find(|path| route.is_unprotected(path))?;

    let broken = promise.doubted(&format!("its image may serve `{path}` without the key"));
    Some(
        broken
            .at(route.at("path"), "published here")
            .help("publish only `/v1`, or use `auth = keys`"),
    )
}

/// Internet access is an address range that excludes the pod and Service CIDRs, if they are known.
pub fn unknown_pod_range(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let (design, cluster) = (cx.design, &cx.design.cluster);
    if cluster.supplier(Component::Kubernetes).is_bundle() || design.inner_ranges()[0].is_some() {
        return None;
    }

    // The answer is the same for all promises, so only the first one gets it.
    let reaches = cx.queues().find_map(|(_, queue)| queue.at.set("reaches"));
    let reaches =
        reaches.or_else(|| cx.workloads().find_map(|(_, workload, _)| workload.at.set("reaches")));
    let setting = reaches.or(cluster.at.set("login")).filter(|first| *first == promise.at)?;

    let flows = cx.flows();
    let is_limited = |name| {
        flows.isolation(name).is_some_and(|isolation| isolation.egress == Isolated::Namespace)
    };
    let has_internet =
        design.queue_namespaces().any(|name| is_limited(name.as_str()) && design.is_open(name))
            || cx.workloads().any(|(_, workload, _)| {
                flows.limits_egress(workload) && design.has_internet(workload)
            });

    has_internet.then(|| {
        let message = "pods with internet access can also connect to pods in other namespaces";
        WEAKENED
            .diagnostic_at(cluster.at.field("existing"), message)
            .at(setting, "relies on the NetworkPolicies")
            .why("the pod CIDR of this cluster is unknown, so the policies cannot exclude it")
            .help(
                "add `pods { cidr = … }` and `services { cidr = … }` with the cluster's \
                ranges",
            )
    })
}

pub fn unselected_pods(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let namespace = promise.queue.and(Some(promise.namespace))?;
    if !cx.design.cluster.has_namespace(namespace) {
        return None;
    }

    let reason = format!(
        "only the bundle's pods get NetworkPolicies in the existing namespace `{namespace}`"
    );
    Some(
        promise
            .broken(&reason)
            .help("move `reaches` to the workloads, or let the bundle create the namespace"),
    )
}

pub fn unlimited_namespace(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let namespace = promise.namespace;
    let mut queues = cx.of_kind(&[kinds::LOCAL_QUEUE]);
    // A guest promises a quota only for the jobs that name it, and the first page says so.
    let is_guest =
        cx.design.is_left_to_owner(namespace) && cx.design.cluster.scheduler != Scheduler::Kube;
    if is_guest
        || cx.design.may_limit_namespace(namespace)
        || queues.any(|queue| queue.name == "default" && queue.home == namespace)
    {
        return None;
    }

    let reason =
        format!("a job that names no queue is not counted in the existing namespace `{namespace}`");
    let help = "give the queue a namespace of its own";
    Some(promise.broken(&reason).help(help))
}

/// Volcano and KAI need the pods of waiting jobs, so the ResourceQuota leaves room for them.
pub fn room_for_waiting_pods(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let (design, namespace) = (cx.design, promise.namespace);
    design.scheduler().membership()?;
    if !design.cluster.has_namespace(namespace) || !design.may_limit_namespace(namespace) {
        return None;
    }
    cx.workloads().find(|(id, job, _)| {
        job.queue.is_some() && job.namespace == namespace && !cx.requests_no_gpu(*id)
    })?;

    let reason = format!(
        "a job without a queue can also take the GPUs of the waiting jobs in `{namespace}`"
    );
    Some(promise.broken(&reason).help("let the bundle create the namespace, or use Kueue"))
}

pub fn unmanaged_jobs(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let configuration = &cx.nodes.addon_settings.kueue;
    if configuration.is_null() {
        return None;
    }

    let queued = kueue::namespace_label(cx.design);
    let label = |key: &str| match key {
        "kubernetes.io/metadata.name" => Some(promise.namespace),
        _ if cx.design.is_foreign_namespace(promise.namespace) => None,
        _ => (Some(key) == queued.as_deref()).then_some("true"),
    };
    let selector = configuration.field("managedJobsNamespaceSelector");
    if selector.is_none_or(|selector| selects(selector, label))
        && configuration.holds("integrations.frameworks.*", "batch/job")
    {
        return None;
    }

    let broken = promise.broken("Kueue's configuration may not manage the Jobs of its namespace");
    Some(broken.help("keep the generated `managedJobsNamespaceSelector` and `integrations`"))
}

pub fn ignored_resource(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let settings = &cx.nodes.addon_settings;
    if settings.kueue.is_null() {
        return None;
    }

    let name = &promise.queue?.name;
    let (id, _) = cx.queues().find(|(_, queue)| queue.name == *name)?;
    let mut limited =
        cx.nodes.admission.quotas.of_queue.get(id)?.iter().flat_map(|quota| quota.limits.keys());
    let resource = limited.find(|resource| settings.kueue_ignores(resource))?;

    let broken = promise.broken(&format!("Kueue's configuration ignores `{resource}`"));
    Some(broken.help("remove its prefix from `excludeResourcePrefixes`"))
}

pub fn foreign_namespace(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let queue = promise.queue?;
    if !cx.design.is_foreign_namespace(promise.namespace) {
        return None;
    }

    let setting = limit_on_users(cx).or(queue.at.set("time_limit"));

    let message = format!(
        "no admission policy limits the users of queue `{}`, because namespace `{}` exists \
        already or belongs to an add-on",
        queue.name, promise.namespace
    );
    let found = WEAKENED
        .diagnostic(message)
        .at(queue.at.field("namespace"), "not limited")
        .at(setting.unwrap_or(promise.at), "set here")
        .help("let the bundle create a namespace for the queue, or limit its pods yourself");
    Some(found)
}

pub fn privileged_level(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    if cluster.pod_security != PodSecurity::Privileged {
        return None;
    }

    let broken = promise.broken("the Pod Security level is `privileged`");
    Some(
        broken
            .at(cluster.at.field("security.pod_security"), "set here")
            .help("use `baseline`, unless you trust them with the nodes"),
    )
}

/// The admission policy enforces the loosest limit of a namespace, because a user can choose any
/// of its queues.
pub fn looser_queue(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let queue = promise.queue?;
    let limit = queue.time_limit?.whole();
    let mut neighbors = cx.design.queues_in(promise.namespace);
    let looser = neighbors.find(|other| other.time_limit.is_none_or(|it| it.whole() > limit))?;

    let message = format!(
        "users can exceed the `time_limit` of queue `{}`, because it shares namespace `{}` with \
        queue `{}`",
        queue.name, promise.namespace, looser.name
    );
    Some(
        WEAKENED
            .diagnostic(message)
            .at(queue.at.field("time_limit"), "not enforced")
            .at(looser.at.field("time_limit"), "allows more time")
            .help("give the queues the same `time_limit`, or separate namespaces"),
    )
}

pub fn shorter_history(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let Some(server) = &cx.nodes.addon_settings.prometheus else {
        let broken = promise.broken("the bundle does not install Prometheus");
        return Some(broken.help("configure your Prometheus, and remove the field"));
    };
    // AIC1420 reports a Prometheus without a volume.
    if !server["remoteWrite"].is_null() || server["storageSpec"]["emptyDir"].is_object() {
        return None;
    }

    let seconds = server["retention"].as_str().and_then(super::enforcers::seconds);
    if seconds.map(i128::from) < cx.design.cluster.retention.map(|stated| stated.whole()) {
        return Some(
            promise.broken("a Helm value shortens it").help("remove the value `retention`"),
        );
    }

    // The units of Prometheus are powers of two, and 0 means no limit.
    let limit = server["retentionSize"].as_str()?;
    let bytes = quantity(&format!("{}i", limit.trim_end_matches(['i', 'B'])))? / 1000;
    let needed = prometheus::history_size(cx.design)?;
    if bytes == 0 || bytes >> 30 >= needed {
        return None;
    }

    let reason = format!("they take about {needed} GiB, and Prometheus keeps only {limit}");
    let help = "raise the Helm values `retentionSize` and `storageSpec`";
    Some(promise.broken(&reason).help(help))
}

/// The Ingress API has no timeout, so each controller has an annotation of its own.
pub fn unknown_controller(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let routes = cx.design.routes_to(promise.workload?);
    let gateway = routes.iter().find(|route| route.at("timeout") == promise.at)?.gateway;
    if gateway.controller != GatewayController::Ingress
        || cx.design.cluster.distribution.has(Capability::Router)
        || gateway
            .annotations
            .iter()
            .any(|(key, value)| key.contains("timeout") || value.contains("timeout"))
    {
        return None;
    }

    let broken =
        promise.broken(&format!("the controller of gateway `{}` is unknown", gateway.name));
    Some(broken.help("add the controller's timeout to the gateway's `annotations`"))
}

/// Another value of the design that replaces a generated time limit.
pub fn shorter_setting(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let server = promise.workload?;
    let mut limits = Vec::new();
    for route in cx.design.routes_to(server) {
        for (key, value) in &route.gateway.annotations {
            if key.ends_with("/proxy-read-timeout") || key.ends_with("openshift.io/timeout") {
                limits.push((
                    super::enforcers::seconds(value),
                    route.gateway.at.field("annotations"),
                ));
            }
        }
    }

    match Command::from_workload(server).number(&["--shutdown-timeout"]) {
        // A generated option ends with the grace period.
        Some((seconds, _))
            if seconds + PRE_STOP >= server.grace.map_or(30, |grace| grace.whole()) => {}
        Some((seconds, at)) => limits.push((i64::try_from(seconds).ok(), at)),
        None if server.engine() == Some(Engine::Vllm) => {
            const SLEEP: &str = "/container/lifecycle/preStop/sleep/seconds";
            for block in server.pod_blocks() {
                limits.push((
                    block.value.pointer(SLEEP).and_then(|value| value.as_i64()),
                    block.span(SLEEP),
                ));
            }
        }
        None => {}
    }

    let (seconds, at) =
        limits.into_iter().find(|(limit, _)| limit.is_some() && *limit < promise.seconds)?;
    let broken = promise.broken(&format!("another setting ends a response after {} s", seconds?));
    Some(broken.at(at, "set here").help("remove that setting, or raise it"))
}

pub fn cut_responses(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let (server, timeout) = (promise.workload?, promise.seconds?);

    let grace = shutdown::extended_grace(cx.design, cx.topology, server);
    if grace >= timeout {
        return None;
    }

    // Whoever states both values prefers quick rollouts to the longest responses.
    let severity =
        if server.at.set("grace").is_some() { Severity::Advice } else { Severity::Warning };
    let broken = promise.broken(&format!("a stopping pod is killed after {grace} s"));
    let edit = server.at.edit("grace", format!("{}s", i128::from(timeout) + PRE_STOP));
    Some(broken.with_severity(severity).suggest(edit))
}

pub fn cut_checkpoint(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let (job, write) = (promise.workload?, promise.seconds?);
    let grace = shutdown::extended_grace(cx.design, cx.topology, job);
    if grace >= write {
        return None;
    }

    let reason =
        format!("a stopping pod is killed after {grace} s, and a write can take {write} s");
    let safe = shutdown::safe_grace(cx.design, cx.topology, job)?;
    Some(promise.broken(&reason).suggest(job.at.edit("grace", format!("{}min", safe / 60))))
}

pub fn weights_in_container(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let (server, directory) = (promise.workload?, promise.directory?);
    if server.has_volume_at(directory) || cx.design.scratch_cache(server).is_some() {
        return None;
    }

    let help = "mount a volume there";
    Some(promise.broken(&format!("`{directory}` is on no volume")).help(help))
}

pub fn writable_claim(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    if !cx.design.is_foreign_namespace(promise.namespace) {
        return None;
    }

    let broken = promise.broken("no admission policy limits the pods of an existing namespace");
    let other = "make the data read-only on the storage, and allow this check";
    Some(broken.help("let the bundle create the queue's namespace").or(other))
}

/// A writable volume of the same namespace that contains the data of the read-only one.
pub fn writable_neighbor(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let (design, volume) = (cx.design, promise.volume?);
    let directory = volume.existing_directory().map(Path::new);

    for other in design.claims_in(promise.namespace) {
        let is_beside = other.storage == volume.storage && other.host == volume.host;
        if other.access == Access::ReadOnlyMany || !is_beside {
            continue;
        }

        // The PVCs of such a driver all contain the whole file system.
        let is_whole = design.shared_handle(other).is_some();
        let directories = directory.zip(other.existing_directory());
        let overlaps = directories.is_some_and(|(read, written)| {
            read.starts_with(written) || Path::new(written).starts_with(read)
        });
        if is_whole || overlaps {
            let reason = format!("the writable volume `{}` reaches the same data", other.name);
            return Some(
                promise
                    .broken(&reason)
                    .at(other.at.field("access"), "writable")
                    .help("make the data read-only on the storage, and allow this check"),
            );
        }
    }
    None
}

pub fn default_groups(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let (design, queue) = (cx.design, promise.queue?);

    // Without an issuer, a cluster that the bundle installs accepts only certificates.
    let has_provider =
        design.cluster.issuer().is_some() || cx.self_managed_control_plane().is_none();
    if !has_provider || !design.default_group_prefixes(queue).contains(&design.provider_prefix()) {
        return None;
    }

    let name = &queue.name;
    let reason =
        format!("the identity provider's groups `{name}` and `{name}-admins` also get access");
    let help = "set `login.issuer`, so that its groups differ from those of certificates";
    Some(promise.broken(&reason).help(help).or("allow this check if it has no such groups"))
}

/// These plugins filter a pod only after it has started. Sources: kube-router, issue 1652; k3s,
/// issue 13432; the standard mode of network policies in the Amazon EKS User Guide.
pub fn late_policies(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    let has_kube_router = cluster.distribution.has(Capability::Flannel) && cluster.pods.is_none();
    // The owner of an existing cluster can have chosen the strict mode.
    let has_standard_mode = cluster.distribution == Distribution::Eks
        && cluster.supplier(Component::Kubernetes).is_bundle();

    let (plugin, help) = match (has_kube_router, has_standard_mode) {
        (true, _) => ("k3s", "set `pods { cni = cilium }`, if the cluster is new"),
        (_, true) => (
            "the VPC CNI",
            "set its `NETWORK_POLICY_ENFORCING_MODE` to `strict`, and allow this check",
        ),
        _ => return None,
    };
    Some(
        promise
            .broken(&format!("{plugin} applies NetworkPolicies only after a pod has started"))
            .at(promise.queue?.at.head, "gives its members a Role")
            .why("an open connection survives, and NFS trusts the user ID that a client sends")
            .help(help)
            .or(format!("{}, if nobody needs a Role", without_roles(cx)))
            .or("allow this check if the server authenticates its clients, as with Kerberos"),
    )
}

/// The edit after which the bundle grants no Role.
fn without_roles(cx: &Context) -> &'static str {
    let has_members = |queue: &Queue| !queue.groups.is_empty() || !queue.users.is_empty();
    if cx.design.cluster.login.is_some() {
        "remove `login`"
    } else if cx.design.queues.iter().any(has_members) {
        "remove the queues' `groups` and `users`"
    } else {
        "list the cluster's `extras` without `users`"
    }
}

pub fn unselected_members(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let mut namespaces = cx.design.queue_namespaces();
    let name = namespaces.find(|name| cx.design.cluster.has_namespace(name))?;

    // The owner can have policies that the design does not know.
    let reason = format!("no NetworkPolicy selects their pods in the existing namespace `{name}`");
    Some(
        promise
            .doubted(&reason)
            .with_severity(Severity::Warning)
            .at(cx.design.queues_in(name).next()?.at.field("namespace"), "exists already")
            .help("let the bundle create the namespace")
            .or("close the ports of the file protocols there yourself, and allow this check"),
    )
}
