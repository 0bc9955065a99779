use crate::language::design::pinned_versions::LEGACY_BRANCH;
use crate::language::design::{Gpu, GpuVendor, Pool, PoolGpu, Suggest as _};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests, report_all};
use crate::support::base::version::Version;
use crate::support::base::{Diagnostic, Report, Severity};
use crate::support::versions::{DRIVERS, offered_drivers};

pub static RULE: Rule = Rule {
    code: "AIC0808",
    severity: Severity::Error,
    summary: "`gpu.driver` version does not support the pool's GPUs",
    check: Plain(check),
    in_yaml: By(&manifests::bundle_config_conflict::RULE),
    other_vendors: Open("outdated Intel drivers"),
    opposite: Yes,
    ..rule!("outdated-gpu-driver")
};

const FOR_MIG: &str = "for MIG";

fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.pools().filter_map(|(_, pool)| check_amd(cx, pool)));
    report_all(report, cx.pools().map(|(_, pool)| check_nvidia(cx, pool)));
}

fn check_nvidia(cx: &Context, pool: &Pool) -> Option<Diagnostic> {
    let gpu = pool.gpu.as_ref()?;
    if cx.design.gpu_vendor(pool) != Some(GpuVendor::Nvidia) {
        return None;
    }

    let driver = cx.design.driver_version(pool, gpu);
    let Some(version) = Version::parse(&driver) else {
        return unreadable(pool, gpu);
    };

    for model in cx.design.gpu_models(pool).into_iter().filter(|model| model.generation().is_some())
    {
        if !model.has_open_modules() && version.major() > LEGACY_BRANCH {
            return Some(too_new(pool, gpu, model));
        }
        if let Some((first, purpose)) = required_upgrade(&version, gpu, model) {
            return Some(too_old(pool, &driver, model, &first, purpose));
        }
    }
    None
}

fn unreadable(pool: &Pool, gpu: &PoolGpu) -> Option<Diagnostic> {
    let message = format!(
        "not checked whether driver `{}` supports the GPUs and images of pool `{}`",
        gpu.driver, pool.name
    );
    let warning =
        Diagnostic::warning(RULE.code, message).at(pool.at.set("gpu.driver")?, "not a version");
    Some(warning.help("write a branch or a full version, such as `\"580\"`"))
}

fn too_new(pool: &Pool, gpu: &PoolGpu, model: &Gpu) -> Diagnostic {
    RULE.diagnostic(format!(
        "driver {} no longer supports GPU `{}`; the last supported branch is {LEGACY_BRANCH}",
        gpu.driver, model.name
    ))
    .at(pool.at.field("gpu.driver"), "set here")
    .at(pool.at.field("hosts"), format!("`{}` is older than Turing", model.name))
    .why("RmInitAdapter fails, so the node has no usable GPUs")
    .suggest(pool.at.edit("gpu.driver", format!("\"{LEGACY_BRANCH}\"")))
}

/// If the pool's driver is too old, returns the minimum version and the reason for it.
fn required_upgrade(
    version: &Version,
    gpu: &PoolGpu,
    model: &Gpu,
) -> Option<(String, &'static str)> {
    let running = model.oldest_nvidia_branch().map(|branch| (branch.to_string(), "to run"));
    let slicing = gpu.mig.as_ref().and(model.mig_driver.clone());
    let slicing = slicing.map(|first| (first, FOR_MIG));
    running.into_iter().chain(slicing).find(|(first, _)| version.is_before(first))
}

fn too_old(pool: &Pool, driver: &str, model: &Gpu, first: &str, purpose: &str) -> Diagnostic {
    let (name, branch) = (&model.name, branch(first));
    RULE.diagnostic(format!(
        "driver {driver} is too old for GPU `{name}`, which needs {first} or newer {purpose}"
    ))
    .at(pool.at.field("gpu.driver"), "set here")
    .at(pool.at.field("hosts"), name.clone())
    .why(if purpose == FOR_MIG {
        "the driver may fail to create the MIG instances"
    } else {
        "the driver finds no device, so the node advertises no GPUs"
    })
    .suggest(pool.at.edit("gpu.driver", format!("\"{branch}\"")))
}

/// The first known branch that is at least as new as `driver`, or else the newest branch.
fn branch(driver: &str) -> &'static str {
    let (newest, _) = DRIVERS[DRIVERS.len() - 1];
    let mut branches = offered_drivers().map(|(branch, _)| branch);
    branches.find(|branch| Version::parse(branch) >= Version::parse(driver)).unwrap_or(newest)
}

fn check_amd(cx: &Context, pool: &Pool) -> Option<Diagnostic> {
    let (version, mut models) =
        (&pool.gpu.as_ref()?.driver, cx.design.gpu_models(pool).into_iter());
    let (model, first) =
        models.find_map(|model| Some((model, super::first_rocm(model, version)?)))?;
    Some(
        RULE.diagnostic_at(
            pool.at.field("gpu.driver"),
            format!(
                "driver {version} is too old for GPU `{}`, which needs {first} or newer to run",
                model.name
            ),
        )
        .suggest(pool.at.edit("gpu.driver", format!("\"{first}\""))),
    )
}
