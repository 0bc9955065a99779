use super::model_does_not_fit::largest_gpu;
use crate::language::design::model_fit::gib;
use crate::language::design::{Model, Offload, Precision, Sharding, Workload};
use crate::plan::nodes::grants::requested_gpus;
use crate::plan::simulate::training::state;
use crate::rules::Calculation;
use crate::rules::{Check, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1024",
    severity: Severity::Error,
    summary: "weights, gradients and optimizer state exceed GPU memory",
    check: Check::Computed(calculate),
    in_yaml: Unwritable("model"),
    ..rule!("training-state-too-large")
};

fn calculate(cx: &Context) -> Vec<Calculation> {
    cx.programs()
        .filter_map(|program| {
            let workload = program.workload.filter(|workload| workload.model().is_some())?;
            let device = largest_gpu(cx, &program)?;
            let mut calculation = check(workload, workload.model()?, device.memory.share());
            calculation.fault = calculation.fault.or_else(|| check_offload(workload));
            Some(calculation)
        })
        .collect()
}

/// What leaves the GPUs must fit in the memory of the pods, even if it is fully sharded.
fn check_offload(workload: &Workload) -> Option<Diagnostic> {
    let model = workload.model()?;
    let sum = |model: &Model| state(workload, model, Sharding::Fsdp).iter().sum::<f64>();
    let per_gpu = sum(&Model { offload: Offload::None, ..model.clone() }) - sum(model);
    let per_pod = per_gpu * requested_gpus(workload).max(1) as f64;

    let memory = workload.memory_limit();
    if per_pod <= memory.whole() as f64 {
        return None;
    }

    let message = format!(
        "{} offloads {} per pod, but each pod has {memory} of memory",
        workload.subject(),
        gib(per_pod)
    );
    Some(
        RULE.diagnostic_at(workload.at.field("model.offload"), message)
            .at(workload.at.field("memory"), "holds the offloaded state")
            .help(
                "raise `memory`, add nodes or declare `lora`; if the job offloads to NVMe, \
                allow this rule",
            ),
    )
}

fn check(workload: &Workload, model: &Model, memory: f64) -> Calculation {
    let [weights, gradients, optimizer] =
        state(workload, model, model.sharding.unwrap_or(Sharding::Fsdp));
    let total = weights + gradients + optimizer;

    let mut calculation = Calculation::new(workload.subject());
    calculation.step(format!(
        "per GPU: {} of weights + {} of gradients + {} of optimizer state = {} of {}",
        gib(weights),
        gib(gradients),
        gib(optimizer),
        gib(total),
        gib(memory)
    ));
    calculation.step("activations are not included, so `recompute` changes nothing");
    if model.precision != Precision::Bf16 {
        calculation.step("assumes that the weights and gradients stay in BF16");
    }

    let usable = 0.9 * memory;
    if total <= usable {
        return calculation;
    }

    let sum = |sharding| state(workload, model, sharding).iter().sum::<f64>();
    let help = match [Sharding::Zero1, Sharding::Zero2, Sharding::Fsdp]
        .into_iter()
        .find(|sharding| sum(*sharding) <= usable)
    {
        Some(sharding) => format!("use `sharding = {sharding}`"),
        None => format!(
            "use at least {} GPUs in total with `sharding = fsdp`, or declare `lora`, `offload` or \
            `optimizer_bytes`",
            (sum(Sharding::Fsdp) / usable
                * (workload.nodes * requested_gpus(workload).max(1)) as f64)
                .ceil()
        ),
    };

    // Without `sharding`, the design may not describe its optimizer.
    let certain = if model.sharding.is_some() { total } else { weights + gradients };
    calculation.fault = Some(
        RULE.diagnostic(format!(
            "{} needs {} per GPU before activations, and each GPU has {}",
            workload.subject(),
            gib(total),
            gib(memory)
        ))
        .with_severity(if certain > memory { Severity::Error } else { Severity::Warning })
        .at(workload.at.field("model"), "this model")
        .note("this assumes weights and gradients in BF16, at every `precision`")
        .help(help),
    );
    calculation
}
