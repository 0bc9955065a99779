use super::checkpoints;
use crate::language::design::{Checkpoint, Suggest as _, Volume, Workload};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::compact::set_of;
use crate::support::base::{Diagnostic, Quantity, Rational, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1204",
    severity: Severity::Error,
    summary: "retained checkpoints exceed the volume size",
    check: Plain(check),
    in_yaml: Unwritable("checkpoint"),
    ..rule!("checkpoint-size")
};

fn check(cx: &Context, report: &mut Report) {
    let written = set_of(checkpoints(cx).map(|(_, checkpoint)| checkpoint.volume));
    let volumes = cx.volumes().filter(|(id, _)| written.contains(id));
    report.extend(volumes.filter_map(|(id, volume)| check_total(cx, id, volume)));

    for (workload, checkpoint) in checkpoints(cx) {
        report.extend(below_weights(workload, checkpoint));

        let volume = &cx.design.volumes[checkpoint.volume];
        if needed(checkpoint).value > volume.size.value {
            report.push(diagnostic(workload, checkpoint, volume));
        }
    }
}

/// Only an adapter is smaller than the weights at 16 bits. The margin allows for a rounded size.
fn below_weights(workload: &Workload, checkpoint: &Checkpoint) -> Option<Diagnostic> {
    let model = workload.model().filter(|model| !model.lora)?;
    let [weights, all] =
        [2, 2 + model.optimizer_bytes].map(|bytes| model.parameters as f64 * bytes as f64 / 1e9);
    if checkpoint.size.whole() as f64 / 1e9 >= 0.9 * weights {
        return None;
    }

    let message = format!(
        "a checkpoint of {} cannot hold the {weights:.0}GB of weights of \
        workload `{}`",
        checkpoint.size, workload.name
    );
    Some(
        RULE.diagnostic_at(workload.at.field("checkpoint.size"), message)
            .with_severity(Severity::Warning)
            .help(format!(
                "state the real size, which is about {all:.0}GB with the optimizer \
                state"
            )),
    )
}

/// All retained checkpoints still exist while the next checkpoint is written.
fn needed(checkpoint: &Checkpoint) -> Quantity {
    let count = Rational::from_integer((checkpoint.keep + 1).into());
    Quantity { value: checkpoint.size.value * count, ..checkpoint.size }
}

/// Returns how many checkpoints the volume can retain in addition to the one being written.
fn max_keep(checkpoint: &Checkpoint, volume: &Volume) -> i128 {
    ((volume.size.value / checkpoint.size.value).floor().to_integer() - 1).max(0)
}

fn diagnostic(workload: &Workload, checkpoint: &Checkpoint, volume: &Volume) -> Diagnostic {
    let label = format!("{} × {}", checkpoint.keep + 1, checkpoint.size);
    let diagnostic = RULE
        .diagnostic(message(workload, checkpoint, volume))
        .at(workload.at.field("checkpoint.keep"), label)
        .at(volume.at.field("size"), volume.size.to_string())
        .why("the job fails when the volume fills up during a checkpoint write");
    with_keep_fix(diagnostic, workload, max_keep(checkpoint, volume))
}

fn with_keep_fix(diagnostic: Diagnostic, workload: &Workload, max: i128) -> Diagnostic {
    diagnostic
        .suggest((max > 0).then(|| workload.at.edit("checkpoint.keep", max)))
        .or("use a larger volume")
}

fn message(workload: &Workload, checkpoint: &Checkpoint, volume: &Volume) -> String {
    format!(
        "workload `{1}` needs {2} for checkpoints ({0} retained and 1 being written), but volume \
        `{3}` has {4}",
        checkpoint.keep,
        workload.name,
        needed(checkpoint),
        volume.name,
        volume.size
    )
}

/// Reports jobs whose checkpoints fit on the volume separately, but not together.
fn check_total(
    cx: &Context,
    id: crate::language::design::VolumeId,
    volume: &Volume,
) -> Option<Diagnostic> {
    let fitting = checkpoints(cx).filter(|(_, checkpoint)| {
        checkpoint.volume == id && needed(checkpoint).value <= volume.size.value
    });
    let value: Rational = fitting
        .map(|(workload, checkpoint)| {
            needed(checkpoint).value * Rational::from_integer(workload.replicas.into())
        })
        .sum();
    (value > volume.size.value).then(|| {
        let total = Quantity { value, ..volume.size };
        let gigabytes = (value / 1_000_000_000).ceil();
        RULE.diagnostic_at(
            volume.at.field("size"),
            format!(
                "the checkpoints of all jobs need {total}, but volume `{}` has {}",
                volume.name, volume.size
            ),
        )
        .suggest(volume.at.edit("size", format!("{gigabytes}GB")).noting("or more"))
    })
}
