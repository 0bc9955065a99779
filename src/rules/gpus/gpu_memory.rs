use crate::language::design::WorkloadId;
use crate::language::design::devices::{Division, Gpus};
use crate::language::design::model_fit::{VLLM_UTILIZATION, fraction_for};
use crate::language::design::{Engine, Gpu, Pool, Suggest as _, Workload, gpu_choice};
use crate::rules::programs::Program;
use crate::rules::{Check::Plain, Context, Rule, workloads};
use crate::support::base::{Diagnostic, Quantity, Rational, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0811",
    severity: Severity::Error,
    summary: "workload needs more GPU memory than is available",
    check: Plain(check),
    explains: &[&workloads::host_fit::RULE],
    ..rule!("gpu-memory")
};

fn check(cx: &Context, report: &mut Report) {
    cx.check_programs(report, |program| check_memory_fraction(cx, program));
    cx.check_programs(report, |program| check_host_memory(cx, program));
    for (id, workload, pool) in cx.workloads() {
        report.extend(check_request(cx, id));
        if let Some(memory) = Memory::new(cx, workload, pool)
            && memory.is_too_small()
        {
            report.push(memory.diagnostic(workload, pool));
        }
    }
}

/// `gpu { memory }` describes the use of a device, but requests none.
fn check_request(cx: &Context, id: WorkloadId) -> Option<Diagnostic> {
    let workload = &cx.design.workloads[id];
    let memory = workload.gpu_memory?;
    if !cx.requests_no_gpu(id) {
        return None;
    }

    let message =
        format!("workload `{}` needs {memory} of GPU memory, but requests no GPU", workload.name);
    Some(
        RULE.diagnostic_at(workload.at.field("gpu.memory"), message)
            .help("set `gpus = 1`; to let several pods use one GPU, add `sharing` to the pool"),
    )
}

/// The memory of a GPU or MIG instance, and the amount that each pod requests.
struct Memory {
    request: Quantity,
    have: Quantity,
    /// The display name of the GPU model or MIG profile.
    label: String,
    /// The number of pods that share the device.
    programs: i64,
}

impl Memory {
    /// Describes the smallest GPU that the workload's pods can get, or the largest if all GPUs are
    /// too small.
    fn new(cx: &Context, workload: &Workload, pool: &Pool) -> Option<Self> {
        let request = workload.gpu_memory?;
        let gpus = Gpus::of(cx.design, pool)?;
        let models = gpu_choice::models(cx.design, workload, pool)
            .unwrap_or_else(|| cx.design.gpu_models(pool));
        let smallest = models.iter().min_by_key(|model| model.memory.value)?;
        let largest = models.iter().max_by_key(|model| model.memory.value)?;

        let best = Self::of_model(workload, request, gpus, largest);
        if best.is_too_small() {
            return Some(best);
        }
        Some(Self::of_model(workload, request, gpus, smallest))
    }

    fn of_model(workload: &Workload, request: Quantity, gpus: Gpus, model: &Gpu) -> Self {
        let label = match (gpus.profile(workload.mig_profile()), gpus.division) {
            (Some(profile), _) => format!("MIG profile `{profile}`"),
            (None, Division::Partitions(2..)) => format!("a partition of `{}`", model.name),
            (None, _) => format!("GPU `{}`", model.name),
        };

        // Designs state the advertised size, which is a little larger than what a program sees.
        let memory = gpus.memory(model, workload.mig_profile());
        let bytes = (model.memory.whole() as f64 * memory.fraction).round() as i128;
        let have = Quantity { value: Rational::from_integer(bytes), ..model.memory };
        Self { request, have, label, programs: memory.pods }
    }

    fn is_too_small(&self) -> bool {
        self.request.value > self.share().value
    }

    fn share(&self) -> Quantity {
        Quantity {
            value: self.have.value / Rational::from_integer(self.programs.into()),
            ..self.have
        }
    }

    fn diagnostic(&self, workload: &Workload, pool: &Pool) -> Diagnostic {
        let diagnostic = RULE
            .diagnostic(self.message(&workload.name))
            .at(workload.at.field("gpu.memory"), "requested here");
        if self.programs > 1 {
            return self.with_sharing_help(diagnostic, pool);
        }
        diagnostic.at(pool.at.field("hosts"), self.label.clone()).help(
            "use a GPU or MIG profile with more memory, or spread the workload over more devices",
        )
    }

    fn message(&self, workload: &str) -> String {
        let Self { request, have, label, programs, .. } = self;
        match programs {
            1 => format!(
                "workload `{workload}` needs {request} of GPU memory, but {label} has {have}"
            ),
            n => format!(
                "workload `{workload}` needs {request} of GPU memory per pod, but {n} pods share \
                the {have} of {label}"
            ),
        }
    }

    fn with_sharing_help(&self, diagnostic: Diagnostic, pool: &Pool) -> Diagnostic {
        let share = self.share();
        let fitting = (self.have.value / self.request.value).to_integer();
        let fewer = match fitting {
            0 => None,
            1 => pool.at.removal("gpu.sharing"),
            _ => Some(pool.at.edit("gpu.sharing.replicas", fitting)),
        };

        diagnostic
            .at(pool.at.field("gpu.sharing.replicas"), format!("{} pods per GPU", self.programs))
            .why(
                "shared GPUs have no memory isolation, so the last pod to start fails with \"out \
                of memory\"",
            )
            .note("the shares are equal, because the scheduler counts pods and not their memory")
            .help(format!("make each pod need at most {share}"))
            .suggest(fewer)
    }
}

/// Source: vllm-project/recipes, issue 632.
fn check_host_memory(cx: &Context, program: &Program) -> Option<Diagnostic> {
    cx.design.gpu_models(program.pool).iter().find(|gpu| gpu.shared_memory && program.gpus > 0)?;
    program
        .engine()
        .filter(|(engine, words)| *engine == Engine::Vllm && !words.contains(&"--config"))?;
    if program.command.options(Engine::MEMORY_FRACTION).next().is_some() {
        return None;
    }

    let message = format!(
        "{} allocates {VLLM_UTILIZATION} of the memory that its GPU shares \
        with the host",
        program.name
    );
    let help = format!("set `{}` to 0.85 or less", Engine::MEMORY_FRACTION[0]);
    Some(RULE.diagnostic_at(program.image.1, message).with_severity(Severity::Warning).help(help))
}

/// Checks servers that allocate a fraction of the total GPU memory, regardless of other pods.
fn check_memory_fraction(cx: &Context, program: &Program) -> Option<Diagnostic> {
    let pods = Gpus::of(cx.design, program.pool)?.replicas();
    if pods == 1 || program.gpus == 0 {
        return None;
    }

    let option = Engine::MEMORY_FRACTION[0];
    let (fraction, at) = match program.command.options(Engine::MEMORY_FRACTION).next() {
        Some((text, at)) => (text.parse::<f64>().ok()?, at),
        None if has_default_fraction(program) => (VLLM_UTILIZATION, program.image.1),
        None => return None,
    };
    if fraction * pods as f64 <= 1.0 {
        return None;
    }

    let message = format!(
        "{} allocates {fraction} of the GPU's memory, but pool `{}` shares each GPU among \
        {pods} pods",
        program.name, program.pool.name
    );
    let option =
        if program.command.mentions("sglang") { Engine::MEMORY_FRACTION[1] } else { option };
    let help = format!("set `{option}` to {} or less", fraction_for(pods));
    Some(RULE.diagnostic_at(at, message).with_severity(Severity::Warning).help(help))
}

/// Whether a hand-written command starts vLLM without a limit. A generated command lacks the limit
/// only if the model is too large, which AIC1023 reports.
fn has_default_fraction(program: &Program) -> bool {
    let is_generated = program.workload.is_some_and(|workload| {
        workload.at.set("command").is_none() && workload.at.set("model").is_some()
    });
    let is_hidden = |word: &&str| *word == "--config" || word.starts_with('$');
    !is_generated
        && matches!(program.engine(), Some((Engine::Vllm, words)) if !words.iter().any(is_hidden))
}
