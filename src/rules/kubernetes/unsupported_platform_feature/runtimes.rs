//! Checks sandboxed runtimes: which distributions support them, and which devices can be passed
//! through.

use super::{RULE, UNSUPPORTED_IN_SANDBOX, UNSUPPORTED_PASSTHROUGH, UNSUPPORTED_RUNTIME};
use crate::language::design::devices::combinations::Mode;
use crate::language::design::{
    Architecture, Capability, Cluster, Component, Distribution, GpuVendor, Host, Iommu, Pool,
    Runtime,
};
use crate::rules::Context;
use crate::support::base::{Diagnostic, Report, Severity};

pub(super) fn check(cx: &Context, report: &mut Report) {
    for (_, pool) in cx.pools().filter(|(_, pool)| pool.runtime != Runtime::Default) {
        if let Some(found) = no_runtime(&cx.design.cluster, pool) {
            report.push(UNSUPPORTED_RUNTIME.tag(found));
            continue;
        }

        let modes = Mode::refused_by_runtime(cx.design, pool);
        if uses_vms(pool) {
            UNSUPPORTED_IN_SANDBOX.report(in_virtual_machines(pool, &modes), report);
            UNSUPPORTED_PASSTHROUGH.report(check_passthrough(cx, pool), report);
        } else {
            UNSUPPORTED_IN_SANDBOX.report(modes.iter().map(|mode| in_gvisor(pool, *mode)), report);
            UNSUPPORTED_RUNTIME.report(gvisor_without_gpus(&cx.design.cluster, pool), report);
        }
    }
}

fn no_runtime(cluster: &Cluster, pool: &Pool) -> Option<Diagnostic> {
    check_managed_runtime(cluster, pool).or_else(|| check_talos_runtime(cluster.distribution, pool))
}

fn unsupported(pool: &Pool, field: &str, role: &str, message: String, help: &str) -> Diagnostic {
    let diagnostic = RULE.diagnostic(message).at(pool.at.field(field), role).help(help);
    if field == "runtime" {
        diagnostic
    } else {
        diagnostic.at(pool.at.field("runtime"), pool.runtime.as_str())
    }
}

fn check_managed_runtime(cluster: &Cluster, pool: &Pool) -> Option<Diagnostic> {
    let distribution = cluster.distribution;
    let is_managed = cluster.supplier(Component::Hosts).is_distribution()
        || cluster.distribution.has(Capability::OwnInstaller);
    is_managed.then(|| {
        let message = format!(
            "pool `{}` sets `runtime = {}`, but `{distribution}` supports only its built-in \
            sandbox runtimes",
            pool.name, pool.runtime
        );
        unsupported(pool, "runtime", "set here", message, "set `runtime = default`")
    })
}

fn uses_vms(pool: &Pool) -> bool {
    matches!(pool.runtime, Runtime::Kata | Runtime::Confidential)
}

fn check_talos_runtime(distribution: Distribution, pool: &Pool) -> Option<Diagnostic> {
    let plain = pool.runtime != Runtime::Confidential && pool.gpu.is_none();
    (distribution.has(Capability::Kata) && uses_vms(pool) && !plain).then(|| {
        let message = format!(
            "pool `{}` needs VMs with GPUs or encrypted memory, but the Talos Kata extension \
            supports neither",
            pool.name
        );
        let help = "use `runtime = kata` in a pool without GPUs, or choose a different \
            distribution";
        unsupported(pool, "runtime", "set here", message, help)
    })
}

/// Sources: google/gvisor, g3doc/user_guide/gpu.md and rdma.md, and pkg/sentry/devices.
fn in_gvisor(pool: &Pool, mode: Mode) -> Diagnostic {
    let reason = match mode {
        Mode::SingleMig | Mode::MixedMig => Some("gVisor does not support `/dev/nvidia-caps`"),
        Mode::Rdma => Some("gVisor gives no RDMA devices to the containers of a pod"),
        Mode::OtherVendor => {
            Some("gVisor has a proxy only for the drivers of NVIDIA GPUs and TPUs")
        }
        _ => None,
    };

    let limit = if reason.is_some() { "does not work" } else { "is not known to work" };
    let message = format!("pool `{}` uses {}, which {limit} with gVisor", pool.name, mode.name());
    let help = "remove the setting, or set `runtime = default`";
    let found = unsupported(pool, mode.field(), "set here", message, help);
    match reason {
        Some(reason) => found.why(reason),
        None => found.with_severity(Severity::Warning),
    }
}

/// Source: siderolabs/extensions, container-runtime/gvisor/runsc.toml.
fn gvisor_without_gpus(cluster: &Cluster, pool: &Pool) -> Option<Diagnostic> {
    let is_from_extension = cluster.distribution.has(Capability::ImmutableHosts)
        && cluster.supplier(Component::Hosts).is_bundle();
    if !is_from_extension || pool.gpu.is_none() {
        return None;
    }

    let message =
        format!("the pods of pool `{}` get no GPU from the gVisor extension of Talos", pool.name);
    let help = "enable `nvproxy` in the hosts' runsc.toml and allow this check, or set \
        `runtime = default`";
    Some(
        unsupported(pool, "runtime", "set here", message, help)
            .with_severity(Severity::Warning)
            .why("its configuration does not enable `nvproxy`"),
    )
}

fn in_virtual_machines(pool: &Pool, modes: &[Mode]) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    if modes.contains(&Mode::Rdma) {
        let message = format!(
            "pods in pool `{}` run in VMs, which do not support RDMA passthrough",
            pool.name
        );
        let help = "remove `rdma`, or set `runtime = default`";
        let error = unsupported(pool, "rdma", "set here", message, help);
        found.push(error);
    }

    // The check of the hardware reports another vendor.
    if let Some(mode) = modes.iter().find(|mode| !matches!(mode, Mode::Rdma | Mode::OtherVendor)) {
        let message = format!(
            "pods in pool `{}` run in VMs, which support only whole GPUs from the device plugin",
            pool.name
        );
        let help = "remove the setting, or set `runtime = default`";
        found.push(unsupported(pool, mode.field(), "set here", message, help));
    }
    found
}

/// Reports GPUs that the hosts cannot pass to the pool's VMs.
fn check_passthrough(cx: &Context, pool: &Pool) -> Vec<Diagnostic> {
    if !pool.passes_gpus() {
        return Vec::new();
    }

    let Some(host) = cx.first_host(pool) else { return Vec::new() };
    let found = [
        check_gpu_platform(cx, pool, host),
        no_iommu(pool, host),
        check_confidential_gpu(pool, host),
    ];
    found.into_iter().flatten().collect()
}

fn check_gpu_platform(cx: &Context, pool: &Pool, host: &Host) -> Option<Diagnostic> {
    let passed = cx.design.gpu_vendor(pool) == Some(GpuVendor::Nvidia)
        && host.system.architecture() == Architecture::Amd64;
    (!passed).then(|| {
        let message = format!(
            "Kata Containers cannot pass through the GPUs of system `{}`: it supports only NVIDIA \
            GPUs on amd64",
            host.system.title
        );
        unsupported(pool, "runtime", "set here", message, "set `runtime = default`")
    })
}

fn no_iommu(pool: &Pool, host: &Host) -> Option<Diagnostic> {
    (host.firmware.iommu == Iommu::Off).then(|| {
        let message = format!(
            "GPU passthrough requires the IOMMU, but it is disabled on the hosts of pool `{}`",
            pool.name
        );
        unsupported(pool, "hosts", "iommu = off", message, "set `firmware { iommu = on }`")
    })
}

/// Confidential computing requires a Hopper or newer GPU. Source: docs.nvidia.com, "Confidential
/// Containers", supported platforms.
fn check_confidential_gpu(pool: &Pool, host: &Host) -> Option<Diagnostic> {
    if pool.runtime != Runtime::Confidential {
        return None;
    }

    let gpu = host.system.gpu_model()?;
    (gpu.generation()? < (9, 0)).then(|| {
        let message = format!(
            "pool `{1}` requires confidential computing, which GPU `{0}` does not support",
            gpu.name, pool.name
        );
        unsupported(pool, "hosts", "older than Hopper", message, "set `runtime = kata`")
    })
}
