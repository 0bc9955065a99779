use crate::language::design::{Host, Pool, Suggest as _};
use crate::plan::nodes::grants::Written;
use crate::plan::nodes::rack_nvlink::RackNvlink;
use crate::rules::manifest_query::ManifestPods;
use crate::rules::pods::{Pod, Source};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, kubernetes, manifests};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0807",
    severity: Severity::Error,
    summary: "`gpu.imex` does not match the pool's NVLink topology or workloads",
    check: Plain(check),
    in_yaml: By(&manifests::missing_companion_object::RULE),
    other_vendors: By(&kubernetes::unsupported_platform_feature::RULE),
    opposite: Yes,
    ..rule!("unsupported-imex")
};

fn check(cx: &Context, report: &mut Report) {
    for (_, pool) in cx.pools().filter(|(_, pool)| pool.gpu.as_ref().is_some_and(|gpu| gpu.imex)) {
        let outside = pool.hosts.first().filter(|host| !cx.design.is_in_nvlink_rack(**host));
        report.extend(outside.map(|host| not_joined(pool, cx.host(*host))));
    }

    for pod in cx.pods().iter().filter(|pod| pod.gpus > 0) {
        let per_host = cx.first_host(pod.pool).map_or(0, |host| host.system.gpus().count() as i64);
        match RackNvlink::of(cx.design, pod.pool, pod.gang(cx), pod.gpus) {
            RackNvlink::Absent => {}
            RackNvlink::Channel if pod.gpus < per_host && pod.part().is_some() => {
                report.push(shared_daemon(pod, per_host));
            }
            RackNvlink::Channel if pod.part().is_some() => {}
            nvlink => report.extend(without_channel(cx, pod, nvlink)),
        }
    }
}

fn not_joined(pool: &Pool, host: &Host) -> Diagnostic {
    RULE.diagnostic(format!(
        "pool `{}` enables IMEX, but its `{}` hosts are not connected to each other by NVLink",
        pool.name, host.system.title
    ))
    .at(pool.at.field("gpu.imex"), "enabled here")
    .at(pool.at.field("hosts"), "no NVLink between hosts")
    .why("the ComputeDomain never becomes ready, so its pods stay in ContainerCreating")
    .suggest(pool.at.removal("gpu.imex"))
    .or("attach the GPUs of a rack-scale system to `fabric … : nvlink { domain = rack }`")
}

fn shared_daemon(pod: &Pod, per_host: i64) -> Diagnostic {
    RULE.diagnostic(format!(
        "{} requests only {} of {per_host} GPUs per node, so two jobs could share a node's IMEX \
        daemon",
        pod.subject(),
        pod.gpus
    ))
    .at(pod.span("gpus"), "less than a whole node")
    .at(pod.pool.at.field("gpu.imex"), "a node can be in only one IMEX domain at a time")
    .why("the daemons of the first domain stop when the second starts, and both jobs hang")
    .help(format!("set `gpus = {per_host}` and use fewer nodes"))
}

fn without_channel(cx: &Context, pod: &Pod, nvlink: RackNvlink) -> Option<Diagnostic> {
    const SWITCH: &str = "NCCL_MNNVL_ENABLE";
    let (stated, is_generated) = match &pod.source {
        Source::Generated(part) => {
            (part.env.iter().find(|(name, _)| name == SWITCH).map(|(_, value)| &**value), true)
        }
        Source::Written(group) if may_claim_channel(cx, group) => return None,
        Source::Written(group) => {
            let containers = group.pods.containers().0.iter();
            let mut variables = containers.flat_map(|main| cx.environment(group.object, main));
            (variables.find(|var| var.0 == SWITCH).map(|var| var.1), group.workload.is_completed())
        }
    };

    let effect = match stated {
        Some("0") => return None,
        None if is_generated && nvlink == RackNvlink::Disabled => {
            "does not use NVLink between hosts"
        }
        _ => "cannot start NCCL on hosts that NVLink joins",
    };
    let message = format!("{} has no IMEX channel, so it {effect}", pod.subject());
    let (pool, host) = (pod.pool, *pod.pool.hosts.first()?);
    let diagnostic = RULE
        .diagnostic_at(pool.at.field("gpu"), message)
        .at(pod.span("nodes"), "spans the trays of a rack")
        .with_severity(Severity::Warning);

    let diagnostic = if nvlink == RackNvlink::Channel {
        diagnostic.help("add a ComputeDomain, and name its template in the pod's `resourceClaims`")
    } else if pool.gpu.as_ref().is_some_and(|gpu| gpu.imex) {
        diagnostic.help("request all GPUs of each node")
    } else if cx.design.is_in_nvlink_rack(host) {
        diagnostic.suggest(pool.at.edit("gpu.imex", true))
    } else {
        diagnostic.help("declare the trays in a rack-scale system, such as `gb200_nvl72`")
    };
    Some(diagnostic.or(format!("set `{SWITCH}=0`")))
}

/// A ComputeDomain creates its own template, so any claim but one for GPUs can be the channel.
fn may_claim_channel(cx: &Context, group: &ManifestPods) -> bool {
    let Some(manifest) = cx.manifests.first() else { return true };
    let ManifestPods { object, pods, .. } = *group;
    pods.partial || Written { manifests: cx.manifests, manifest, object, pods }.has_other_claims()
}
