use super::model_does_not_fit::largest_gpu;
use crate::language::design::model_fit::gib;
use crate::language::design::{Model, Sharding, Workload};
use crate::plan::simulate::training::state;
use crate::rules::Calculation;
use crate::rules::{Check, Context, Coverage::*, Rule};
use crate::support::base::Severity;

pub static RULE: Rule = Rule {
    code: "AIC1024",
    severity: Severity::Error,
    summary: "weights, gradients and optimizer state exceed GPU memory",
    since: "0.3.0",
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
            calculation.fault = calculation.fault.map(|fault| device.dated(&program, fault));
            Some(calculation)
        })
        .collect()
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
    calculation.step("activations are not included");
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
            (sum(Sharding::Fsdp) / usable * (workload.nodes * workload.gpus.max(1)) as f64).ceil()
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
        .help(help),
    );
    calculation
}
