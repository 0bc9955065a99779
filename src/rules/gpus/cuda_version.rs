use crate::language::design::{Engine, GpuVendor, Pool, Suggest as _};
use crate::rules::programs::Program;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::image::ImageRef;
use crate::support::base::{Diagnostic, Report, Severity};

use crate::support::versions::cuda::{Contents, Mismatch, Numbers, dotted, first_monthly_release};

pub static RULE: Rule = Rule {
    code: "AIC0809",
    severity: Severity::Error,
    summary: "image's CUDA or ROCm version is incompatible with the GPU or driver",
    check: Plain(check),
    opposite: Yes,
    ..rule!("cuda-version")
};

/// Whether the CUDA or ROCm version of an image is known.
#[cfg(not(target_arch = "wasm32"))]
pub(in crate::rules) fn names_toolkit(image: &str) -> bool {
    contents(image).cuda.or_else(|| image_rocm(image)).is_some()
}

fn image_rocm(image: &str) -> Option<(u32, u32)> {
    dotted(ImageRef::split(image).tag?.split_once("rocm")?.1)
}

fn check(cx: &Context, report: &mut Report) {
    report.extend(
        cx.init_programs().filter(|program| program.gpus > 0).filter_map(|program| {
            check_vendor(cx, &program).or_else(|| check_program(cx, &program))
        }),
    );
    cx.check_programs(report, |program| {
        let mut found = Vec::new();
        if program.gpus == 0 {
            return found;
        }

        found.extend(check_vendor(cx, program).or_else(|| old_rocm(cx, program)));
        if cx.design.gpu_vendor(program.pool) == Some(GpuVendor::Nvidia) {
            found.extend(check_program(cx, program));
        }
        found
    });
}

fn check_vendor(cx: &Context, program: &Program) -> Option<Diagnostic> {
    let (image, vendor) = (program.image.0, cx.design.gpu_vendor(program.pool)?);
    let built_for = if image.split(['/', ':', '-', '_']).any(|part| part.starts_with("rocm")) {
        GpuVendor::Amd
    } else if image.contains("habana") || image.contains("gaudi") {
        GpuVendor::Intel
    } else if Contents::of(image).is_in_tag || image.starts_with("nvcr.io/") {
        GpuVendor::Nvidia
    } else {
        return None;
    };

    (built_for != vendor).then(|| {
        RULE.diagnostic_at(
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
    let mut models = cx.design.gpu_models(program.pool).into_iter();
    let (model, first) = models
        .find_map(|model| Some((model, super::first_rocm(model, &format!("{major}.{minor}"))?)))?;
    Some(
        RULE.diagnostic_at(
            program.image.1,
            format!(
                "the image of {} uses ROCm {major}.{minor}, which does not support GPU `{}`",
                program.name, model.name
            ),
        )
        .help(format!("use an image with ROCm {first} or newer")),
    )
}

fn check_program(cx: &Context, program: &Program) -> Option<Diagnostic> {
    let image = contents(program.image.0);
    no_kernels(cx, program, &image).or_else(|| old_driver(cx, program, &image))
}

fn contents(image: &str) -> Contents {
    let mut contents = Contents::of(image);
    contents.cuda = contents.cuda.or_else(|| engine_cuda(image));
    contents
}

fn engine_cuda(image: &str) -> Option<Numbers> {
    let record = Engine::of_image(image)?.record_of(image);
    record.is_pinned(image).then_some(record.cuda)
}

/// Reports an incompatible CUDA version. `why` completes the sentence.
fn incompatible_image(program: &Program, image: &Contents, why: String) -> Option<Diagnostic> {
    let (major, minor) = image.cuda?;
    // The record of an image lists only some minor versions.
    let cuda =
        if image.is_in_tag { format!("CUDA {major}.{minor}") } else { format!("CUDA {major}") };
    Some(
        RULE.diagnostic(format!("the image of {} uses {cuda}, {why}", program.name))
            .at(program.image.1, cuda),
    )
}

const NO_KERNEL: &str =
    "the application fails with \"no kernel image is available for execution on the device\"";

fn no_kernels(cx: &Context, program: &Program, image: &Contents) -> Option<Diagnostic> {
    let (model, mismatch) = cx.design.unsupported_gpu(program.pool, image)?;
    let gpu = &model.name;
    let requires = |cuda: String| {
        let found =
            incompatible_image(program, image, format!("which does not support GPU `{gpu}`"))?;
        let found = found.at(program.pool.at.field("hosts"), format!("`{gpu}` requires {cuda}"));
        Some(found.why(NO_KERNEL).help(format!("use an image with {cuda}")))
    };

    match mismatch {
        Mismatch::TooOld(first) if image.is_monthly => {
            let message = format!("the NGC image of {} is too old for GPU `{gpu}`", program.name);
            let help = format!("use release {} or newer", first_monthly_release(first)?);
            Some(RULE.diagnostic_at(program.image.1, message).help(help))
        }
        Mismatch::TooOld((major, minor)) => requires(format!("CUDA {major}.{minor} or newer")),
        Mismatch::TooNew(major) => Some(requires(format!("CUDA {major} or older"))?),
        Mismatch::NotBuilt((major, minor)) => {
            let message = format!("the image of {} has no code for GPU `{gpu}`", program.name);
            Some(
                RULE.diagnostic_at(program.image.1, message)
                    .note(format!("it needs compute capability {major}.{minor} or higher"))
                    .why(NO_KERNEL)
                    .help("use an image that is built for this GPU, such as one with CUDA 12.6"),
            )
        }
    }
}

fn old_driver(cx: &Context, program: &Program, image: &Contents) -> Option<Diagnostic> {
    let pool = program.pool;
    let needed = cx.design.missing_driver(pool, image)?;

    let why = format!(
        "but driver {} in pool `{}` is too old for it",
        cx.design.driver_version(pool, pool.gpu.as_ref()?),
        pool.name
    );
    Some(with_driver_fix(incompatible_image(program, image, why)?, pool, image.cuda?.0, needed))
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
            assert_eq!(super::contents(image).cuda, expected, "{image}");
        }
    }
}
