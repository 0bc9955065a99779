use crate::language::design::Component;
use crate::language::design::PoolRole;
use crate::language::design::pinned_versions::FIRST_NVIDIA_BRANCH;
use crate::language::design::{GpuVendor, Pool, PoolGpu};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests, report_all};
use crate::support::base::version::Version;
use crate::support::base::{Diagnostic, Report, Severity};
use crate::support::versions::offered_drivers;

pub static RULE: Rule = Rule {
    code: "AIC0804",
    severity: Severity::Error,
    summary: "pool has an unsupported GPU vendor or an unknown `gpu.driver`",
    check: Plain(check),
    in_yaml: By(&manifests::bundle_config_conflict::RULE),
    other_vendors: Open("an AMD driver version that does not exist"),
    ..rule!("gpu-operator")
};

fn check(cx: &Context, report: &mut Report) {
    let has_operator = cx.design.cluster.supplier(Component::GpuOperator).is_owner();
    for (_, pool) in cx.pools() {
        if let Some(unknown) = check_vendor(cx, pool) {
            report.push(unknown);
        } else if let Some(gpu) = &pool.gpu
            && !has_operator
        {
            report_all(report, [no_driver(cx, pool, gpu), foreign_driver(cx, pool, gpu)]);
        }
    }
}

/// Even an existing operator needs pods that request its vendor's resource.
fn check_vendor(cx: &Context, pool: &Pool) -> Option<Diagnostic> {
    let model = cx.first_host(pool)?.system.gpu_model()?;
    // The pods of an implicit pool, such as the control plane's, get no GPU.
    if model.vendor().is_some() || pool.gpu.is_none() && pool.role != PoolRole::Declared {
        return None;
    }

    let name = &model.name;
    let (message, label) = match &model.product.vendor {
        Some(vendor) => (
            format!("`aic` has no GPU operator for vendor `{vendor}`"),
            format!("`{name}` has vendor `{vendor}`"),
        ),
        None => (format!("the vendor of GPU `{name}` is unknown"), format!("has `{name}` GPUs")),
    };
    let diagnostic = RULE
        .diagnostic(message)
        .at(pool.at.field("gpu"), label)
        .why("the vendor decides the driver, the device plugin and the resource that pods request")
        .help("set `vendor` to `nvidia`, `amd` or `intel` in the GPU declaration");
    Some(diagnostic)
}

fn no_driver(cx: &Context, pool: &Pool, gpu: &PoolGpu) -> Option<Diagnostic> {
    let is_nvidia = cx.design.gpu_vendor(pool) == Some(GpuVendor::Nvidia);
    let needs_image = !cx.design.cluster.host_gpu_driver;
    // A lock file can have the full version of a branch that this release no longer lists.
    let is_known = cx.design.driver_version(pool, gpu).contains('.');
    (is_nvidia && needs_image && !is_known).then(|| unknown_branch(pool, &gpu.driver))
}

fn foreign_driver(cx: &Context, pool: &Pool, gpu: &PoolGpu) -> Option<Diagnostic> {
    let is_nvidias = Version::parse(&gpu.driver)?.major() >= FIRST_NVIDIA_BRANCH;
    (is_nvidias && cx.design.gpu_vendor(pool).is_some_and(|vendor| vendor != GpuVendor::Nvidia))
        .then(|| {
            let message = format!(
                "{} is an NVIDIA driver version, but pool `{}` has no NVIDIA GPUs",
                gpu.driver, pool.name
            );
            Diagnostic::warning(RULE.code, message)
                .at(pool.at.field("gpu.driver"), "here")
                .help("use a driver version from the GPU's vendor, such as `\"6.4\"` for AMD")
        })
}

fn unknown_branch(pool: &Pool, branch: &str) -> Diagnostic {
    let known: Vec<&str> = offered_drivers().map(|(branch, _)| branch).collect();
    let known = known.join(", ");
    RULE.diagnostic(format!("unknown NVIDIA driver branch `{branch}`"))
        .at(pool.at.field("gpu.driver"), "here")
        .why(
            "driver images are tagged with full versions, and `aic` has no version for this branch",
        )
        .help(format!("use a known branch ({known}) or a full version, such as `\"580.196.11\"`"))
}
