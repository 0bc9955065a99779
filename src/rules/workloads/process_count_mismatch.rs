use crate::k8s::manifests::Object;
use crate::k8s::manifests::kinds;
use crate::language::design::Workload;
use crate::plan::nodes::grants::GpuKind;
use crate::rules::manifest_query::ManifestPods;
use crate::rules::programs::{Command, Program, gpus, is_gpu};
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1020",
    severity: Severity::Error,
    summary: "process count in a command does not match the GPU or pod count",
    check: Plain(check),
    opposite: Yes,
    on_manifests: &[Standalone],
    ..rule!("process-count-mismatch")
};

/// Process count options of torchrun and DeepSpeed, and parallelism options of vLLM, SGLang and
/// TGI.
const PER_POD_OPTIONS: &[&str] = &["--nproc-per-node", "--num-gpus"];
const NODE_OPTIONS: &[&str] = &["--nnodes", "--num-nodes", "--num-machines"];
pub(super) const TENSOR: &[&str] =
    &["--tensor-parallel-size", "-tp", "--tp", "--tp-size", "--num-shard"];
const PIPELINE: &[&str] = &["--pipeline-parallel-size", "-pp", "--pp-size"];

const VISIBLE: [&str; 3] = ["CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES"];

fn check(cx: &Context, report: &mut Report) {
    cx.check_programs(report, check_program);
    report.extend(cx.manifest_pods().filter_map(|group| check_spec_field(&group)));
    report.extend(cx.of_kind(&[kinds::MPI_JOB]).filter_map(check_mpi_slots));
}

fn check_program(program: &Program) -> Vec<Diagnostic> {
    if program.gpus == 0 {
        return Vec::new();
    }

    let declared = program.command.number(PER_POD_OPTIONS);
    let found = [
        check_mig(program),
        declared.and_then(|declared| check_gpu_count(&program.name, declared, program.gpus)),
        check_node_count(program),
        check_parallelism(program),
        check_visible_devices(program),
    ];
    found.into_iter().flatten().collect()
}

/// Sources: NVIDIA's MIG User Guide, "Deployment Considerations"; NVIDIA/nccl, issue 1716.
fn check_mig(program: &Program) -> Option<Diagnostic> {
    let pods = program.gang.unwrap_or(1);
    if program.gpu_kind != GpuKind::MigInstance || program.gpus * pods < 2 {
        return None;
    }

    let (at, message) = if program.gpus > 1 {
        let message = format!(
            "each pod of {} gets {} MIG instances, which do not work together like GPUs",
            program.name, program.gpus
        );
        (gpu_request(program, &["gpu.count", "gpus"]), message)
    } else {
        let message = format!(
            "{} spans {pods} pods with MIG instances, which do not work together like GPUs",
            program.name
        );
        (gpu_request(program, &["nodes"]), message)
    };

    // Independent processes can each use an instance, but the parts of one model cannot.
    let has_parts =
        program.workload.and_then(Workload::parallel).is_some_and(|parallel| parallel.tensor > 1)
            || program.command.number(TENSOR).is_some_and(|(size, _)| size > 1);
    let severity = if has_parts && program.gpus > 1 { Severity::Error } else { Severity::Warning };
    Some(
        RULE.diagnostic_at(at, message)
            .with_severity(severity)
            .why("NCCL does not support MIG, so the program fails or leaves instances idle")
            .help(
                "request one larger instance or whole GPUs, unless the processes are independent",
            ),
    )
}

/// The first of a workload's fields that is set, or a container's request for GPUs.
fn gpu_request(program: &Program, fields: &[&str]) -> Span {
    match (program.workload, program.pods) {
        (Some(workload), _) => {
            fields.iter().find_map(|field| workload.at.set(field)).unwrap_or(workload.at.head)
        }
        (_, Some(pods)) => pods.asked_at(is_gpu),
        _ => program.image.1,
    }
}

fn check_gpu_count(subject: &str, (processes, at): (i128, Span), gpus: i128) -> Option<Diagnostic> {
    let diagnostic = RULE
        .diagnostic_at(
            at,
            format!(
                "{subject} starts processes for {} but requests {gpus}",
                count_of(processes as usize, "GPU")
            ),
        )
        .help(format!("change this value to {gpus}, or request a matching number of GPUs"));
    match processes.cmp(&gpus) {
        std::cmp::Ordering::Greater => {
            Some(diagnostic.why(
                "the program fails with \"invalid device ordinal\", or two ranks share one GPU",
            ))
        }
        // A single process may use all GPUs.
        std::cmp::Ordering::Less if processes > 1 => Some(
            diagnostic
                .with_severity(Severity::Warning)
                .why("the other GPUs are allocated but stay idle"),
        ),
        _ => None,
    }
}

fn check_node_count(program: &Program) -> Option<Diagnostic> {
    let ((declared, at), pods) = (program.command.number(NODE_OPTIONS)?, program.gang?);
    (declared != pods && (declared > pods || declared > 1)).then(|| {
        RULE.diagnostic_at(
            at,
            format!(
                "{} expects {declared} nodes but runs in {}",
                program.name,
                count_of(pods as usize, "pod")
            ),
        )
        .why("the rendezvous times out")
        .help(format!("change this value to {pods}, or run a matching number of pods"))
    })
}

/// Model replicas may use the remaining GPUs, and a Ray cluster may provide additional GPUs.
fn check_parallelism(program: &Program) -> Option<Diagnostic> {
    let (command, pods) = (&program.command, program.gang?);
    let (tensor, at) = command.number(TENSOR)?;
    let (needed, total) =
        (tensor * command.number(PIPELINE).map_or(1, |(stages, _)| stages), program.gpus * pods);
    let uses_ray = program.env.iter().any(|var| var.0 == "RAY_ADDRESS");
    if total.checked_rem(needed) == Some(0) || uses_ray {
        return None;
    }

    check_gpu_count(&program.name, (needed, at), total)
}

/// GPU indexes in a container always start at 0.
fn check_visible_devices(program: &Program) -> Option<Diagnostic> {
    let (name, list, at) = VISIBLE.iter().find_map(|name| program.variable(name))?;
    let index = list
        .split(',')
        .filter_map(|entry| entry.trim().parse::<i128>().ok())
        .find(|index| *index >= program.gpus)?;
    let message = format!(
        "`{name}` in {} selects GPU index {index}, but the GPU count is {} and indexes start at 0",
        program.name, program.gpus
    );

    // CUDA uses the devices that precede the first invalid index.
    let first = list.split(',').next().and_then(|entry| entry.trim().parse::<i128>().ok());
    let has_device = first.is_none_or(|first| first < program.gpus);
    Some(
        RULE.diagnostic_at(at, message)
            .with_severity(if has_device { Severity::Advice } else { RULE.severity })
            .help("delete the variable; a container sees only its own GPUs"),
    )
}

/// Checks a process count that is set in a controller field, such as `nprocPerNode`.
fn check_spec_field(role: &ManifestPods) -> Option<Diagnostic> {
    let root = &role.object.root;
    let mut groups = ["spec.workerGroupSpecs.*", "spec.*.workerGroupSpecs.*"]
        .into_iter()
        .flat_map(|path| root.all(path));
    let ray_gpus = groups
        .find(|group| group.str("groupName") == role.pods.template)
        .and_then(|group| group.get_path("rayStartParams.num-gpus"));

    let declared =
        ["spec.nprocPerNode", "spec.trainer.numProcPerNode", "spec.elasticPolicy.nProcPerNode"]
            .into_iter()
            .find_map(|path| root.get_path(path))
            .or(ray_gpus)?;

    let processes: u32 = declared.as_str().parse().ok()?;
    let requested = gpus(role.shape);
    if requested <= 0 {
        return None;
    }

    check_gpu_count(&role.object.describe_pod(), (processes.into(), declared.span), requested)
}

fn check_mpi_slots(job: &Object) -> Option<Diagnostic> {
    let spec = job.root.get_path("spec")?;
    let command = Command::from_container(
        spec.get_path("mpiReplicaSpecs.Launcher.template.spec.containers.0")?,
    );
    if command.mentions("oversubscribe") {
        return None;
    }

    let (ranks, at) = command.number(&["-np", "--np"])?;
    let workers = spec.int("mpiReplicaSpecs.Worker.replicas").unwrap_or(0)
        + i64::from(spec.is_on("runLauncherAsWorker"));
    let slots = workers * spec.int("slotsPerWorker").unwrap_or(1);
    (ranks > slots.into() && slots > 0).then(|| {
        RULE.diagnostic_at(
            at,
            format!("{job} starts {ranks} ranks but has only {}", count_of(slots as usize, "slot")),
        )
        .help("set `-np` to the number of workers × `slotsPerWorker`")
    })
}
