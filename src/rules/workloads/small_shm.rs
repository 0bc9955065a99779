use crate::language::design::devices::Gpus;
use crate::plan::nodes::resources::size_at;
use crate::rules::pods::Pod;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule};
use crate::support::base::{Diagnostic, Quantity, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1019",
    severity: Severity::Error,
    summary: "/dev/shm is too small for multiple GPUs or exceeds the memory limit",
    check: Plain(check),
    opposite: Yes,
    on_manifests: &[AsPods, Standalone],
    ..rule!("small-shm")
};

/// The shared memory that NCCL requires in a container. Data loader workers also use it. Source:
/// github.com/NVIDIA/nccl, docs/userguide, "Shared memory" (`--shm-size=1g`).
const MIN_SHM_BYTES: i128 = 1 << 30;
const USUAL_SHM_BYTES: i128 = 16 << 30;

fn check(cx: &Context, report: &mut Report) {
    // The roles of a workload share its `shm`.
    let mut reported = Vec::new();
    for pod in cx.pods() {
        let uses_mps = pod.gpus > 0 && Gpus::of(cx.design, pod.pool).is_some_and(Gpus::uses_mps);
        let found = if uses_mps { beside_mps(&pod) } else { check_size(cx, &pod) };

        if let Some(diagnostic) = found
            && !reported.contains(&diagnostic.span())
        {
            reported.push(diagnostic.span());
            report.push(diagnostic);
        }
    }
}

fn beside_mps(pod: &Pod) -> Option<Diagnostic> {
    let (subject, pool) = (pod.subject(), &pod.pool.name);
    let message = format!("{subject} cannot have its own /dev/shm, because pool `{pool}` uses MPS");
    let diagnostic = RULE
        .diagnostic_at(pod.at().set("shm")?, message)
        .why("the device plugin mounts the /dev/shm of the MPS daemon, and CUDA needs that mount")
        .help(pod.at().by_syntax("remove `shm`", "remove the volume"));
    Some(diagnostic)
}

fn check_size(cx: &Context, pod: &Pod) -> Option<Diagnostic> {
    let (shm, at) = pod.shared_memory()?;
    let memory = pod.memory_limit(cx).filter(|limit| limit.whole() > 0);

    let diagnostic = if shm.whole() < MIN_SHM_BYTES && pod.gpus > 1 {
        too_small(pod, shm, at, memory)
    } else {
        let exceeded = memory.filter(|limit| shm.whole() >= limit.whole())?;
        too_large(pod, shm, at, exceeded)
    };

    // Helm charts often set a /dev/shm size that their pods never use in full.
    Some(diagnostic.with_severity(pod.at().by_syntax(Severity::Error, Severity::Warning)))
}

fn too_small(pod: &Pod, shm: Quantity, at: Span, memory: Option<Quantity>) -> Diagnostic {
    // /dev/shm counts towards the memory limit.
    let size = Quantity::gibibytes(match memory {
        Some(limit) => half_of(limit).whole().clamp(MIN_SHM_BYTES, USUAL_SHM_BYTES),
        None => USUAL_SHM_BYTES,
    });
    let setting = pod.at().by_syntax(
        format!("`shm = {size}`, or remove `shm`"),
        format!("`sizeLimit: {}`", size_at(pod.at(), size)),
    );

    let gpus = pod.gpus;
    RULE.diagnostic(format!("{} has only {shm} of /dev/shm for {gpus} GPUs", pod.subject()))
        .at(at, "here")
        .at(pod.span("gpus"), format!("{gpus} GPUs exchange data through /dev/shm"))
        .why(
            "NCCL fails with \"error while creating shared memory segment\", and data loaders fail \
            with a bus error",
        )
        .help(format!("set {setting}"))
        .fix(pod.at().set("shm="), size.to_string())
}

fn half_of(memory: Quantity) -> Quantity {
    let half = memory.whole() / 2;
    match half >> 30 {
        0 => Quantity::bytes(half >> 20 << 20),
        gibibytes => Quantity::gibibytes(gibibytes << 30),
    }
}

fn too_large(pod: &Pod, shm: Quantity, at: Span, memory: Quantity) -> Diagnostic {
    let (name, half) = (pod.subject(), size_at(pod.at(), half_of(memory)));
    let limit = pod.at().set("limits.memory").unwrap_or(pod.span("memory"));
    RULE.diagnostic(format!("{name} can use {shm} of /dev/shm, but its memory limit is {memory}"))
        .at(at, "stored in memory")
        .at(limit, "this limit includes /dev/shm")
        .why("the container is OOM-killed if /dev/shm and the program together exceed the limit")
        .help(format!("set `{}` or less", pod.at().setting("shm", half)))
}
