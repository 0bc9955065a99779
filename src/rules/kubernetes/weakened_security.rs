use crate::k8s::manifests::security::{BASELINE_CAPABILITIES, Violation};
use crate::language::design::GpuVendor;
use crate::language::design::{Component, Existing, PodSecurity, Rdma, Workload, WorkloadWord};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::names::list_of;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1416",
    severity: Severity::Warning,
    summary: "security setting does not hold in a namespace",
    check: Plain(check),
    in_yaml: Unwritable("login"),
    ..rule!("weakened-security")
};

const ROOT_USER: &str = "the root user";

fn check(cx: &Context, report: &mut Report) {
    let cluster = &cx.design.cluster;
    report.extend(unapplied_settings(cx));
    report.extend(visible_gpus(cx));

    if cluster.pod_security == PodSecurity::Privileged {
        return;
    }

    let level = cluster.at.set("security.pod_security");
    let Some(setting) = level.or(cluster.at.set("login")) else {
        return;
    };

    for workload in cx
        .design
        .workloads
        .iter()
        .filter(|workload| workload.sound && workload.word() != WorkloadWord::Manifest)
    {
        report.extend(exception(
            cx,
            &workload.subject(),
            &workload.namespace,
            of_workload(cx, workload),
            setting,
        ));
    }
    report.extend(level.and_then(|at| memory_locking(cx, at)));
}

/// Only the toolkit that the bundle installs gets the setting that hides unrequested GPUs.
fn visible_gpus(cx: &Context) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    let has_own_toolkit = cluster.distribution.brings_gpu_driver()
        && !cluster.distribution.brings_gpu_plugin()
        || cluster.supplier(Component::GpuOperator).is_owner();
    if !has_own_toolkit {
        return None;
    }

    let at = cluster.at.set("login")?;
    cx.pools().find(|(_, pool)| {
        pool.gpu.is_some() && cx.design.gpu_vendor(pool) == Some(GpuVendor::Nvidia)
    })?;

    Some(
        RULE.diagnostic("users may see GPUs that they did not request")
            .at(at, "cannot configure the NVIDIA toolkit that the nodes already have")
            .help(
                "set `accept-nvidia-visible-devices-envvar-when-unprivileged = false` in the \
                toolkit, use CDI in the device plugin, and allow this code",
            ),
    )
}

/// The settings that belong to a component that the bundle omits.
fn unapplied_settings(cx: &Context) -> Vec<Diagnostic> {
    let cluster = &cx.design.cluster;
    let has_level = cluster.pod_security != PodSecurity::Privileged && cx.design.queues.is_empty();
    let settings = [
        ("audit", cluster.audit, Existing::Kubernetes),
        ("encryption", cluster.encryption, Existing::Kubernetes),
        ("pod_security", has_level, Existing::Namespaces),
    ];

    let mut found = Vec::new();
    for (field, is_on, component) in settings {
        if let Some(at) = cluster.at.set(&format!("security.{field}"))
            && is_on
            && cluster.supplier(Component::Addon(component)).is_owner()
        {
            // This level also shapes the generated pods.
            if field == "pod_security" && cluster.pod_security == PodSecurity::Restricted {
                let found_here = RULE
                    .diagnostic("`pod_security` applies only to the generated pods")
                    .with_severity(Severity::Advice);
                found.push(
                    found_here
                        .at(at, "set here")
                        .help("enforce the level in the existing namespaces yourself"),
                );
                continue;
            }

            let reason = match cluster.is_layer && component == Existing::Kubernetes {
                true => "the design has no `control_plane`".to_owned(),
                false => format!("`existing` lists `{component}`"),
            };
            let message = format!("`{field}` has no effect, because {reason}");
            found.push(
                RULE.diagnostic(message)
                    .at(at, "set here")
                    .help("configure it in the cluster yourself, and remove the field"),
            );
        }
    }
    found
}

/// What a generated pod needs beyond the level. AIC1022 reports capabilities in pools without RDMA.
fn of_workload(cx: &Context, workload: &Workload) -> Vec<Violation> {
    let is_restricted = cx.design.cluster.pod_security == PodSecurity::Restricted;
    let mut found = Vec::new();
    if is_restricted && workload.user.is_none_or(|user| user == 0) {
        found.push(Violation::new(ROOT_USER, workload.at.field("user")));
    }

    let Some(rdma) =
        cx.design.pool_of(workload).and_then(|pool| cx.design.pools[pool].rdma.as_ref())
    else {
        return found;
    };
    let standard = if is_restricted { "NET_BIND_SERVICE" } else { BASELINE_CAPABILITIES };
    for name in &workload.capabilities {
        if name != "IPC_LOCK" && !standard.split(' ').any(|allowed| allowed == name) {
            found.push(Violation::new(
                format!("the capability `{name}`"),
                workload.at.field("capabilities"),
            ));
        }
    }
    if workload.rdma && rdma.mode == Rdma::Gke {
        found.push(Violation::new("a `hostPath` volume for GKE's NCCL plugin", workload.at.head));
    }
    found
}

fn exception(
    cx: &Context,
    subject: &str,
    namespace: &str,
    found: Vec<Violation>,
    setting: Span,
) -> Option<Diagnostic> {
    let at = found.first()?.at;
    let mut needs = Vec::from_iter(found.into_iter().map(|violation| violation.setting));
    needs.dedup();

    let help = if needs[0] == ROOT_USER {
        "set `user = 1000`, or another user of the image"
    } else {
        "remove the setting, or use a namespace without a queue"
    };
    let level = cx.design.cluster.pod_security;
    Some(
        RULE.diagnostic(format!(
            "{subject} needs {}, which the level `{level}` forbids",
            list_of(&needs, "and")
        ))
        .at(at, "needed here")
        .at(setting, "set here")
        .why(format!(
            "if namespace `{namespace}` has RDMA, all of its pods get this exception; \
        otherwise, the pods are refused"
        ))
        .help(help),
    )
}

fn memory_locking(cx: &Context, setting: Span) -> Option<Diagnostic> {
    let (_, pool) = cx.pools().find(|(_, pool)| pool.implies_rdma())?;
    Some(
        RULE.diagnostic(format!(
            "namespaces that use pool `{}` also allow the capability `IPC_LOCK`",
            pool.name
        ))
        .with_severity(Severity::Advice)
        .at(setting, "set here")
        .at(pool.at.field("rdma"), "RDMA pins memory")
        .help("keep pods that must not lock memory in namespaces that do not use this pool")
        .note(
            "their label is `privileged`, and the admission policy `aic-tenants` enforces the \
        rest of the level",
        ),
    )
}
