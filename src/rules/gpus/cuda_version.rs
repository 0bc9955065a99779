use crate::language::design::{Gpu, GpuVendor, Pool, PoolGpu, Suggest as _};
use crate::rules::programs::Program;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::image::ImageRef;
use crate::support::base::version::Version;
use crate::support::base::{Diagnostic, Report, Severity};
use crate::support::versions::driver;

pub static RULE: Rule = Rule {
    code: "AIC0809",
    severity: Severity::Error,
    summary: "image's CUDA or ROCm version is incompatible with the GPU or driver",
    since: "0.1.0",
    check: Plain(check),
    opposite: Yes,
    ..rule!("cuda-version")
};

/// The minimum CUDA version per compute capability, newest GPUs first. Source: the CUDA Toolkit
/// release notes.
const KERNELS: [((u32, u32), (u32, u32)); 5] = [
    ((12, 0), (12, 8)),
    ((10, 3), (12, 9)),
    ((10, 0), (12, 8)),
    ((9, 0), (11, 8)),
    ((8, 0), (11, 0)),
];
/// The minimum driver per CUDA major version. Minor versions are compatible. Source:
/// docs.nvidia.com/deploy/cuda-compatibility.
const DRIVERS: [(u32, &str); 3] = [(13, "580.65.06"), (12, "525.60.13"), (11, "450.80.02")];

/// Parses the CUDA version from an image tag, such as `2.6.0-cuda12.4-cudnn9`, `cu128` or
/// `nvidia/cuda:12.4.1-devel`.
fn image_cuda(image: &str) -> Option<(u32, u32)> {
    let image = ImageRef::split(image);
    let tag = image.tag?;
    let version = if image.name() == "cuda" {
        dotted(tag)
    } else if let Some((_, rest)) = tag.split_once("cuda") {
        dotted(rest)
    } else {
        undotted(tag.split_once("cu")?.1)
    };
    version.filter(|(major, _)| (8..20).contains(major))
}

/// Whether the tag of an image has a CUDA or ROCm version.
#[cfg(not(target_arch = "wasm32"))]
pub(in crate::rules) fn names_toolkit(image: &str) -> bool {
    image_cuda(image).or_else(|| image_rocm(image)).or_else(|| engine_cuda(image)).is_some()
}

fn image_rocm(image: &str) -> Option<(u32, u32)> {
    dotted(ImageRef::split(image).tag?.split_once("rocm")?.1)
}

fn dotted(text: &str) -> Option<(u32, u32)> {
    let mut parts = text.split(|c: char| !c.is_ascii_digit()).filter(|part| !part.is_empty());
    Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
}

/// Parses a version without a dot: `128` means 12.8.
fn undotted(text: &str) -> Option<(u32, u32)> {
    let digits: String = text.chars().take_while(char::is_ascii_digit).collect();
    let (major, minor) = digits.split_at_checked(2)?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}

fn check(cx: &Context, report: &mut Report) {
    report.extend(
        cx.init_programs()
            .filter(|program| program.gpus > 0)
            .filter_map(|program| {
                check_vendor(cx, &program).or_else(|| check_program(cx, &program))
            })
            .map(|diagnostic| diagnostic.since("0.2.0")),
    );
    for program in cx.programs().filter(|program| program.gpus > 0) {
        report.extend(
            check_vendor(cx, &program)
                .or_else(|| old_rocm(cx, &program))
                .or_else(|| old_ngc_release(cx, &program)),
        );
        if cx.design.gpu_vendor(program.pool) == GpuVendor::Nvidia
            && let Some(diagnostic) = check_program(cx, &program)
        {
            report.push(diagnostic);
        }
    }
}

fn check_vendor(cx: &Context, program: &Program) -> Option<Diagnostic> {
    let (image, vendor) = (program.image.0, cx.design.gpu_vendor(program.pool));
    let built_for = match image_cuda(image) {
        _ if image.split(['/', ':', '-', '_']).any(|part| part.starts_with("rocm")) => {
            GpuVendor::Amd
        }
        _ if image.contains("habana") || image.contains("gaudi") => GpuVendor::Intel,
        None if !image.starts_with("nvcr.io/") => return None,
        _ => GpuVendor::Nvidia,
    };
    (built_for != vendor).then(|| {
        RULE.diagnostic_since(
            "0.2.0",
            program.image.1,
            format!(
                "the image of {} is built for `{built_for}` GPUs, but pool `{}` has `{vendor}` \
                GPUs",
                program.name, program.pool.name
            ),
        )
        .why("the application finds no GPU and may silently fall back to the CPU")
        .help(format!("use an image built for `{vendor}` GPUs"))
    })
}

fn old_rocm(cx: &Context, program: &Program) -> Option<Diagnostic> {
    let (major, minor) = image_rocm(program.image.0)?;
    let model = cx.first_host(program.pool)?.system.gpu_model()?;
    let first = super::first_rocm(model, &format!("{major}.{minor}"))?;
    Some(
        RULE.diagnostic_since(
            "0.2.0",
            program.image.1,
            format!(
                "the image of {} uses ROCm {major}.{minor}, which does not support GPU `{}`",
                program.name, model.name
            ),
        )
        .help(format!("use an image with ROCm {first} or newer")),
    )
}

/// The minimum NGC release (`YY.MM`) per major compute capability. Source: NVIDIA, "Frameworks
/// Support Matrix".
const MIN_NGC_RELEASES: [(u32, &str); 3] = [(10, "25.01"), (9, "22.09"), (8, "20.06")];

fn old_ngc_release(cx: &Context, program: &Program) -> Option<Diagnostic> {
    let image = ImageRef::split(program.image.0);
    let (tag, _) = image.tag.filter(|_| image.is_from_ngc())?.split_once("-py3")?;
    let model = cx.first_host(program.pool)?.system.gpu_model()?;
    let (_, first) = MIN_NGC_RELEASES
        .iter()
        .find(|entry| model.generation() >= Some((entry.0, 0)))
        .filter(|entry| dotted(tag).is_some() && dotted(tag) < dotted(entry.1))?;
    Some(
        RULE.diagnostic_since(
            "0.2.0",
            program.image.1,
            format!("the NGC image of {} is too old for GPU `{}`", program.name, model.name),
        )
        .help(format!("use release {first} or newer")),
    )
}

fn check_program(cx: &Context, program: &Program) -> Option<Diagnostic> {
    let in_tag = image_cuda(program.image.0);
    let cuda = in_tag.or_else(|| engine_cuda(program.image.0))?;
    let gpu = program.pool.gpu.as_ref()?;

    let found = cx
        .on_any_host(program.pool, |host| no_kernels(program, cuda, host.system.gpu_model()?))
        .or_else(|| old_driver(program, cuda, gpu))?;
    Some(if in_tag.is_some() { found } else { found.since("0.6.0") })
}

fn engine_cuda(image: &str) -> Option<(u32, u32)> {
    let record = crate::language::design::Engine::of_image(image)?.record();
    record.is_pinned(image).then_some(record.cuda)
}

/// Reports an incompatible CUDA version. `why` completes the sentence.
fn incompatible_image(program: &Program, (major, minor): (u32, u32), why: String) -> Diagnostic {
    RULE.diagnostic(format!("the image of {} uses CUDA {major}.{minor}, {why}", program.name))
        .at(program.image.1, format!("CUDA {major}.{minor}"))
}

fn no_kernels(program: &Program, cuda: (u32, u32), model: &Gpu) -> Option<Diagnostic> {
    let generation = model.generation()?;
    let (_, first) = KERNELS.iter().find(|(first, _)| generation >= *first)?;
    (cuda < *first).then(|| too_old_for(program, cuda, &model.name, *first))
}

fn too_old_for(
    program: &Program,
    cuda: (u32, u32),
    gpu: &str,
    (major, minor): (u32, u32),
) -> Diagnostic {
    let newer = format!("CUDA {major}.{minor} or newer");
    incompatible_image(program, cuda, format!("which does not support GPU `{gpu}`"))
        .at(program.pool.at.field("hosts"), format!("`{gpu}` requires {newer}"))
        .why(
            "the application fails with \"no kernel image is available for execution on the \
            device\"",
        )
        .help(format!("use an image with {newer}"))
}

fn old_driver(program: &Program, cuda: (u32, u32), gpu: &PoolGpu) -> Option<Diagnostic> {
    let driver = driver(&gpu.driver);
    let (_, needed) = DRIVERS.iter().find(|(major, _)| *major == cuda.0)?;
    Version::parse(&driver)?.is_before(needed).then(|| {
        let why = format!("but driver {driver} in pool `{}` is too old for it", program.pool.name);
        with_driver_fix(incompatible_image(program, cuda, why), program.pool, cuda.0, needed)
    })
}

fn with_driver_fix(diagnostic: Diagnostic, pool: &Pool, major: u32, needed: &str) -> Diagnostic {
    diagnostic
        .at(pool.at.field("gpu.driver"), format!("CUDA {major} requires driver {needed}"))
        .why("the container does not start: \"unsatisfied condition: cuda>=…\"")
        .suggest(pool.at.edit("gpu.driver", format!("\"{needed}\"")))
        .or("use an image with an older CUDA version")
}

#[cfg(test)]
mod tests {
    #[test]
    fn cuda_version_parsed_from_image_tag() {
        let cases = [
            ("nvcr.io/nvidia/cuda:12.4.1-devel-ubuntu22.04", Some((12, 4))),
            ("pytorch/pytorch:2.6.0-cuda12.4-cudnn9-runtime", Some((12, 4))),
            ("registry.example.com:5000/vllm:0.9-cu128", Some((12, 8))),
            ("registry.example.com/train/llama:2026.11", None),
            ("registry.example.com/curator:1.2", None),
            ("registry.example.com/cuda", None),
        ];
        for (image, expected) in cases {
            assert_eq!(super::image_cuda(image), expected, "{image}");
        }
    }
}
