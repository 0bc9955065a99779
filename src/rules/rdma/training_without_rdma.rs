use crate::language::design::{Fabric, HostId, Pool, Suggest as _, Workload};
use crate::plan::nodes::grants::requested_gpus;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests, report_all, workloads};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0901",
    severity: Severity::Error,
    summary: "multi-node workload does not use the available RDMA fabric",
    check: Plain(check),
    in_yaml: By(&manifests::manifest_incomplete::RULE),
    // If a pool does not advertise its RDMA ports, unit placement fails.
    explains: &[&workloads::gang_exceeds_topology_domain::RULE],
    ..rule!("training-without-rdma")
};

fn check(cx: &Context, report: &mut Report) {
    report_all(report, cx.workloads().map(|(_, workload, pool)| over_tcp(cx, workload, pool)));
}

fn over_tcp(cx: &Context, workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    let mut parts = workload.parts().into_iter();
    let part = parts.find(|part| is_without_rdma(part))?;
    if let Some(resource) = pool.provided_rdma.first()
        && workload.at.set("rdma").is_none()
    {
        let message = format!(
            "workload `{}` runs on {} hosts without their `{resource}`",
            part.name, part.nodes
        );
        return Some(
            RULE.diagnostic_at(workload.at.head, message)
                .with_severity(Severity::Warning)
                .suggest(workload.at.edit("rdma", true)),
        );
    }

    let (_, fabric) = cx.fabrics().find(|(_, fabric)| is_training_fabric(fabric, pool))?;
    let found = diagnostic(workload, &part, pool, fabric);
    Some(found)
}

fn is_without_rdma(part: &Workload) -> bool {
    part.nodes > 1 && requested_gpus(part) > 0 && !part.rdma
}

/// Whether this is the pool's training fabric, to which each host connects multiple ports.
fn is_training_fabric(fabric: &Fabric, pool: &Pool) -> bool {
    let ports = |host: HostId| fabric.attach.iter().filter(|port| port.host == host).count();
    fabric.is_training() && pool.hosts.first().is_some_and(|host| ports(*host) >= 2)
}

fn diagnostic(workload: &Workload, part: &Workload, pool: &Pool, fabric: &Fabric) -> Diagnostic {
    let verb = match workload.inference() {
        Some(_) => "serves",
        None if workload.is_training() => "trains",
        None => "runs",
    };
    let diagnostic = RULE.diagnostic(format!(
        "workload `{}` {verb} on {} hosts without RDMA, although fabric `{}` connects them",
        part.name, part.nodes, fabric.name
    ));
    with_cause(diagnostic, workload, pool, verb)
        .at(fabric.at.head, "this fabric would stay idle")
        .why(
            "NCCL silently falls back to TCP over the pod network, at a tenth of the bandwidth or \
            less",
        )
        .suggest(enabling(workload, pool, fabric))
}

/// Labels the place where RDMA is disabled or not requested.
fn with_cause(diagnostic: Diagnostic, workload: &Workload, pool: &Pool, verb: &str) -> Diagnostic {
    match workload.at.set("rdma") {
        Some(span) => diagnostic.at(span, "disabled here"),
        None if pool.rdma.is_some() => diagnostic.at(workload.at.head, "does not request RDMA"),
        None => diagnostic
            .at(pool.at.head, format!("pool `{}` does not enable RDMA", pool.name))
            .at(workload.at.head, format!("{verb} here")),
    }
}

fn enabling<'a>(
    workload: &'a Workload,
    pool: &'a Pool,
    fabric: &Fabric,
) -> crate::language::design::Edit<'a> {
    match pool.rdma {
        Some(_) => workload.at.edit("rdma", true),
        // The pool's file may not import the fabric, which is also the default.
        None if fabric.at.head.file != pool.at.head.file => pool.at.add_group("rdma", ": sriov"),
        None => pool.at.add_group("rdma", format!(": sriov {{ fabric = {} }}", fabric.at.path())),
    }
}
