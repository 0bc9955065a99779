use crate::k8s::manifests::{Pods, kinds};
use crate::language::design::{GENERATED, PoolRole};
use crate::plan::nodes::{gpu_resource, runtime};
use crate::rules::manifest_query::ManifestPods;
use crate::rules::pods::Pod;
use crate::rules::programs::gpus;
use crate::support::base::{Diagnostic, Report, Severity};

use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests};

pub static RULE: Rule = Rule {
    code: "AIC1303",
    severity: Severity::Warning,
    summary: "workload, add-on or gateway runs on GPU nodes but requests no GPU",
    check: Plain(check),
    opposite: By(&manifests::unschedulable_manifest::RULE),
    ..rule!("services-on-gpus")
};

fn check(cx: &Context, report: &mut Report) {
    // If all nodes have GPUs, the workload cannot run anywhere else.
    let has_choice =
        cx.pools().any(|(_, pool)| pool.gpu.is_none() && pool.role == PoolRole::Declared);
    for pod in cx.pods().iter().filter(|pod| pod.is_first() && requests_no_device(pod)) {
        if (has_choice || expects_gpus(cx, pod)) && runs_only_on_gpu_nodes(cx, pod) {
            report.push(diagnostic(cx, pod));
        }
    }

    let addons = cx.design.addons.iter().filter(|addon| {
        // A chart with only a DaemonSet belongs on its pool.
        let is_daemon =
            !addon.requests.is_empty() && addon.requests.iter().all(|pod| pod.every_node);
        addon.sound && addon.enabled && !is_daemon && addon.requests.iter().all(|pod| pod.gpus == 0)
    });
    let addons = addons.map(|addon| ("add-on", &addon.name, &addon.at, addon.pool));
    let gateways =
        cx.design.gateways.iter().filter(|gateway| gateway.sound && !gateway.controller.is_sites());
    let gateways = gateways.map(|gateway| ("gateway", &gateway.name, &gateway.at, gateway.pool));

    for (kind, name, at, pool) in addons.chain(gateways) {
        let pool = pool.map(|id| &cx.design.pools[id]);
        let gpu_pool = pool.filter(|pool| has_choice && pool.gpu.is_some());
        report.extend(gpu_pool.map(|pool| {
            let message = format!("{kind} `{name}` runs on the GPU nodes of pool `{}`", pool.name);
            RULE.diagnostic_at(at.field("pool"), message)
                .help("use a pool without GPUs, unless the pods need the GPUs")
        }));
    }
}

/// Excludes DaemonSets, and launchers whose workers request devices.
fn requests_no_device(pod: &Pod) -> bool {
    let Some(ManifestPods { object, .. }) = pod.written() else {
        return pod.workload.uses_no_gpu() && pod.siblings.iter().all(|shape| gpus(shape) == 0);
    };

    let has_devices = |pods: &Pods| {
        pods.partial
            || pods.node.has("spec.resourceClaims")
            || pods.requests().iter().any(|(name, amount)| name.contains('/') && *amount > 0)
    };
    !object.is(kinds::DAEMON_SET)
        && !object.root.has("spec.draResources")
        && !object.pods.iter().any(has_devices)
}

/// A user names a RuntimeClass to get GPUs. The bundle names the pool's class to select the pool.
fn expects_gpus(cx: &Context, pod: &Pod) -> bool {
    let Some(spec) = pod.written().map(|group| group.spec()) else { return false };
    let Some(class) = runtime::stated_class(spec) else { return false };
    if spec.span.file != GENERATED.file {
        return true;
    }

    let of_pool = runtime::class(cx.design, pod.pool).map(|(name, _)| name);
    of_pool.as_deref().or(runtime::provided_class(cx.design, pod.pool)) != Some(class)
}

fn runs_only_on_gpu_nodes(cx: &Context, pod: &Pod) -> bool {
    let mut pools = pod.shape.candidates.iter().map(|host| cx.nodes.pool_of_host[*host]);
    pod.pool.gpu.is_some() && pools.all(|id| id.is_some_and(|id| cx.design.pools[id].gpu.is_some()))
}

fn diagnostic(cx: &Context, pod: &Pod) -> Diagnostic {
    let (pool, subject) = (pod.pool, pod.whole_subject());
    let message =
        format!("{subject} runs on the GPU nodes of pool `{}` but requests no GPU", pool.name);

    // In a manifest, the likely cause is a missing request.
    let diagnostic = match pod.written() {
        Some(group) => RULE
            .diagnostic(message)
            .at(group.spec().span, "selectors and tolerations do not allocate GPUs")
            .why("without a GPU request, the container sees either no GPUs or all GPUs of the node")
            .help(format!(
                "add `limits: {{ {}: 1 }}`, or run the pods on nodes without GPUs",
                gpu_resource(cx.design, pool)
            )),
        None => RULE
            .diagnostic(message)
            .at(pod.workload.at.head, "no GPU requested")
            .why(
                "the workload uses CPU and memory that GPU pods need, and its node cannot be \
                drained for them",
            )
            .help("move the workload to a pool without GPUs"),
    };
    diagnostic.at(pool.at.field("gpu"), "GPU nodes")
}
