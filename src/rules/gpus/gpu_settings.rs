use crate::language::design::devices::Gpus;
use crate::language::design::{
    ComputePartition, Host, MemoryPartition, Pool, PoolRole, SharingMode, Suggest as _,
};
use crate::rules::{
    Check::Plain, Context, Coverage::*, Rule, manifests, queues, report_all, workloads,
};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0803",
    severity: Severity::Error,
    summary: "pool's `gpu` block is missing, unnecessary or invalid",
    check: Plain(check),
    in_yaml: By(&manifests::bundle_config_conflict::RULE),
    opposite: Yes,
    // If a pool does not advertise its GPUs, all GPU requests and quotas fail.
    explains: &[
        &workloads::host_fit::RULE,
        &queues::overcommitted_quota::RULE,
        &super::mig_slice::RULE,
    ],
    ..rule!("gpu-settings")
};

fn check(cx: &Context, report: &mut Report) {
    for (_, pool) in cx.pools() {
        if let Some(host) = cx.first_host(pool) {
            report_all(
                report,
                [no_settings(cx, pool, host), no_gpus(pool, host), sharing(pool), mps_on_mig(pool)],
            );
            report.extend(partition(pool));
            report.extend(Gpus::of(cx.design, pool).and_then(mps_replicas));
        }
    }
}

fn no_settings(cx: &Context, pool: &Pool, host: &Host) -> Option<Diagnostic> {
    let (gpus, vendor) = (host.system.gpus().count(), cx.design.vendor_facts(pool)?);
    (gpus > 0 && pool.gpu.is_none() && pool.role == PoolRole::Declared)
        .then(|| missing_gpu_block(pool, &host.system.title, gpus).help(vendor.example))
}

fn missing_gpu_block(pool: &Pool, system: &str, gpus: usize) -> Diagnostic {
    let name = &pool.name;
    let gpus = count_of(gpus, "GPU");
    RULE.diagnostic(format!("pool `{name}` has {gpus} per node but no `gpu` block"))
        .at(pool.at.head, "`gpu { … }` is not set")
        .at(pool.at.field("hosts"), format!("`{system}` has {gpus}"))
        .why("no driver or device plugin would be installed on the pool's nodes")
}

fn no_gpus(pool: &Pool, host: &Host) -> Option<Diagnostic> {
    (pool.gpu.is_some() && host.system.gpu_model().is_none()).then(|| {
        RULE.diagnostic(format!(
            "pool `{}` has a `gpu` block, but its hosts have no GPUs",
            pool.name
        ))
        .at(pool.at.field("gpu"), "here")
        .at(pool.at.field("hosts"), host.system.title.clone())
        .suggest(pool.at.removal("gpu"))
    })
}

fn mps_replicas(gpus: Gpus) -> Option<Diagnostic> {
    if !gpus.uses_mps() {
        return None;
    }

    let (replicas, most) = (gpus.replicas(), gpus.most_mps_replicas());
    (replicas > most).then(|| {
        let message = format!(
            "pool `{}` has {replicas} MPS replicas, but the MPS daemon allows {most}",
            gpus.pool.name
        );
        RULE.diagnostic_at(gpus.pool.at.field("gpu.sharing.replicas"), message)
            .suggest(gpus.pool.at.edit("gpu.sharing.replicas", most))
    })
}

fn mps_on_mig(pool: &Pool) -> Option<Diagnostic> {
    let gpu = pool.gpu.as_ref().filter(|gpu| gpu.mig.is_some())?;
    (gpu.sharing.as_ref()?.mode == SharingMode::Mps).then(|| {
        let message = format!("pool `{}` shares MIG instances with MPS", pool.name);
        RULE.diagnostic_at(pool.at.field("gpu.sharing"), message)
            .why("the device plugin does not start with this configuration")
            .suggest(pool.at.edit_model("gpu.sharing", "time_slicing"))
            .suggest(pool.at.removal("gpu.mig"))
    })
}

/// Source: ROCm/gpu-operator, docs/dcm/device-config-manager-configmap.md.
fn partition(pool: &Pool) -> Option<Diagnostic> {
    let modes = pool.gpu.as_ref()?.partition?;
    (modes.compute == ComputePartition::Spx && modes.memory == MemoryPartition::Nps4).then(|| {
        let message =
            format!("pool `{}` combines `spx` with `nps4`, which AMD does not support", pool.name);
        let warning = RULE.diagnostic(message).with_severity(Severity::Warning);
        warning.at(pool.at.field("gpu.partition"), "here").help("use `cpx` or `nps1`")
    })
}

fn sharing(pool: &Pool) -> Option<Diagnostic> {
    let replicas = pool.gpu.as_ref()?.sharing.as_ref()?.replicas;
    (replicas < 2).then(|| {
        RULE.diagnostic(format!(
            "pool `{}` sets `sharing.replicas` to {replicas}, but the minimum is 2",
            pool.name
        ))
        .at(pool.at.field("gpu.sharing.replicas"), "here")
        .suggest(pool.at.edit("gpu.sharing.replicas", 2))
        .suggest(pool.at.removal("gpu.sharing"))
    })
}
