use crate::k8s::manifests::{Manifest, Object, Pods};
use crate::language::design::{Mig, MigStrategy, Pool, Suggest as _, Workload};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::grants::requested_gpus;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests, report_all, workloads};
use crate::support::base::compact::set_of;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0802",
    severity: Severity::Error,
    summary: "workload's GPU request does not match the pool's MIG layout",
    check: Plain(check),
    in_yaml: By(&manifests::unschedulable_manifest::RULE),
    opposite: Yes,
    explains: &[&workloads::host_fit::RULE],
    ..rule!("mig-slice")
};

fn check(cx: &Context, report: &mut Report) {
    let diagnostics = cx.manifests.iter().flat_map(|manifest| check_manifest(cx, manifest));
    report_all(report, diagnostics);
    report_all(report, cx.workloads().map(|(_, workload, pool)| check_workload(workload, pool)));
}

fn check_manifest(cx: &Context, manifest: &Manifest) -> impl Iterator<Item = Option<Diagnostic>> {
    let groups = manifest.started().zip(&cx.nodes.pods[manifest.workload]);
    groups.map(move |((object, pods), shape)| check_fraction(cx, object, pods, shape))
}

fn mig(pool: &Pool) -> Option<&Mig> {
    pool.gpu.as_ref()?.mig.as_ref()
}

fn check_workload(workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    let slice = workload.slice.as_ref().map(|(profile, _)| profile);
    match (slice, mig(pool)) {
        (Some(profile), None) => Some(no_slices(workload, pool, profile)),
        (Some(profile), Some(mig)) => (!mig.layout.contains(profile))
            .then(|| profile_not_in_layout(workload, pool, profile, &mig.layout)),
        (None, Some(mig)) => (requested_gpus(workload) > 0 && mig.strategy == MigStrategy::Mixed)
            .then(|| whole_gpus(workload, pool)),
        (None, None) => None,
    }
}

fn no_slices(workload: &Workload, pool: &Pool, profile: &str) -> Diagnostic {
    RULE.diagnostic(format!(
        "workload `{}` requests MIG profile `{profile}`, but pool `{}` does not enable MIG",
        workload.name, pool.name
    ))
    .at(workload.at.field("gpu.mig"), "requested here")
    .at(pool.at.field("gpu"), "`mig` is not set")
    .help(format!("add `mig {{ layout = [\"{profile}\"] }}` to the pool, or request `gpus = 1`"))
}

fn profile_not_in_layout(
    workload: &Workload,
    pool: &Pool,
    profile: &str,
    layout: &[String],
) -> Diagnostic {
    let first = layout.first().map_or("", String::as_str);
    RULE.diagnostic(format!(
        "workload `{}` requests MIG profile `{profile}`, but pool `{}` provides only {}",
        workload.name,
        pool.name,
        Vec::from_iter(set_of(layout.iter().map(String::as_str))).join(", ")
    ))
    .at(workload.at.field("gpu.mig"), "requested here")
    .at(pool.at.field("gpu.mig.layout"), "available profiles")
    .suggest(workload.at.edit("gpu.mig", format!("\"{first}\"")))
}

fn whole_gpus(workload: &Workload, pool: &Pool) -> Diagnostic {
    RULE.diagnostic(format!(
        "workload `{}` requests whole GPUs, but all GPUs in pool `{}` use MIG",
        workload.name, pool.name
    ))
    .at(workload.at.field("gpus"), "requested here")
    .at(pool.at.field("gpu.mig"), "MIG enabled here")
    .help("request a MIG instance with `gpu { mig = \"…\", count = 1 }`")
}

/// Reports a KAI fractional GPU request on GPUs that use MIG.
fn check_fraction(
    cx: &Context,
    object: &Object,
    pods: &Pods,
    shape: &PodShape,
) -> Option<Diagnostic> {
    let annotations = pods.node.at(&["metadata", "annotations"])?;
    let request = annotations.get("gpu-fraction").or(annotations.get("gpu-memory"))?;
    Some(fraction_on_mig(object, request.span, mig_pool(cx, shape)?))
}

/// The first MIG pool that has eligible nodes for the pods.
fn mig_pool<'a>(cx: &Context<'a>, shape: &PodShape) -> Option<&'a Pool> {
    let pools = shape.candidates.iter().filter_map(|host| cx.nodes.pool_of_host[*host]);
    pools.map(|pool| &cx.design.pools[pool]).find(|pool| mig(pool).is_some())
}

fn fraction_on_mig(object: &Object, request: Span, pool: &Pool) -> Diagnostic {
    RULE.diagnostic(format!(
        "{} `{}` requests a fractional GPU, but the GPUs in pool `{}` use MIG",
        object.kind, object.name, pool.name
    ))
    .at(request, "requested here")
    .at(pool.at.field("gpu.mig"), "MIG enabled here")
    .why("fractional GPUs and MIG cannot be combined, so the pod sees no GPU")
    .help("request a MIG resource, or use a pool without `mig`")
}
