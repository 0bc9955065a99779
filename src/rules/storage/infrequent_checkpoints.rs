use crate::language::design::{Checkpoint, Suggest as _, Workload};
use crate::plan::nodes::grants::requested_gpus;
use crate::rules::{Calculation, Check::Computed, Context, Coverage::*, Rule};
use crate::support::base::quantity::to_f64;
use crate::support::base::{Diagnostic, Quantity, Severity};

use super::{checkpoints, gbs};

pub static RULE: Rule = Rule {
    code: "AIC1217",
    severity: Severity::Advice,
    summary: "checkpoint interval is too long for the expected GPU failure rate",
    check: Computed(calculate),
    in_yaml: Unwritable("checkpoint"),
    opposite: By(&super::checkpoint_interval::RULE),
    ..rule!("infrequent-checkpoints")
};

/// GPU hours between job interruptions, based on 419 interruptions in 54 days on 16,384 H100 GPUs.
/// Source: "The Llama 3 Herd of Models", table 5.
const GPU_HOURS: f64 = 54.0 * 24.0 * 16_384.0 / 419.0;
/// Report an interval only if it loses this much more run time than the optimal interval.
const MIN_EXCESS_LOSS: f64 = 0.05;

fn calculate(cx: &Context) -> Vec<Calculation> {
    let checkpoints = checkpoints(cx)
        .filter_map(|(workload, checkpoint)| Checkpoints::new(cx, workload, checkpoint));
    checkpoints.map(|checkpoints| checkpoints.calculation()).collect()
}

/// The checkpoints of a job; times are in seconds.
struct Checkpoints<'a> {
    workload: &'a Workload,
    checkpoint: &'a Checkpoint,
    gpus: f64,
    /// The write throughput of the path to the storage.
    rate: Quantity,
}

impl<'a> Checkpoints<'a> {
    fn new(cx: &Context, workload: &'a Workload, checkpoint: &'a Checkpoint) -> Option<Self> {
        let gpus = workload.nodes.saturating_mul(requested_gpus(workload)) as f64;
        let limit = cx.topology.intact(cx.design).checkpoint_path(workload)?.write()?;
        // The best interval depends on the real write time, not on a lower bound.
        if gpus <= 0.0 || limit.is_partial {
            return None;
        }

        let rate = gbs(limit.rate);
        Some(Self { workload, checkpoint, gpus, rate })
    }

    fn write_time(&self) -> f64 {
        to_f64(self.checkpoint.size.value / self.rate.value)
    }

    /// Mean time between failures.
    fn mtbf(&self) -> f64 {
        GPU_HOURS * 3600.0 / self.gpus
    }

    fn interval(&self) -> f64 {
        to_f64(self.checkpoint.every.value).max(1.0)
    }

    /// The Young/Daly formula. The job blocks while writing and loses half an interval per failure.
    fn best_interval(&self) -> f64 {
        (2.0 * self.write_time() * self.mtbf()).sqrt().max(self.write_time())
    }

    /// Returns the fraction of run time that the job loses with this interval.
    fn lost(&self, interval: f64) -> f64 {
        (self.write_time() / interval + interval / (2.0 * self.mtbf())).min(1.0)
    }

    fn is_rare(&self) -> bool {
        self.lost(self.interval()) > self.lost(self.best_interval()) + MIN_EXCESS_LOSS
    }

    fn calculation(&self) -> Calculation {
        let mut calculation =
            Calculation::new(format!("checkpoints of workload `{}`", self.workload.name));
        calculation.steps =
            vec![self.mtbf_step(), self.write_step(), self.declared_step(), self.ideal_step()];
        calculation.fault = self.is_rare().then(|| self.diagnostic());
        calculation
    }

    fn mtbf_step(&self) -> String {
        format!(
            "{GPU_HOURS:.0} GPU hours between failures / {:.0} GPUs = {}",
            self.gpus,
            time(self.mtbf())
        )
    }

    fn write_step(&self) -> String {
        format!("{} written at {} = {}", self.checkpoint.size, self.rate, time(self.write_time()))
    }

    fn declared_step(&self) -> String {
        let (write, every, mtbf) =
            (time(self.write_time()), time(self.interval()), time(self.mtbf()));
        format!(
            "declared interval of {}: {write} / {every} + {every} / (2 × {mtbf}) = {:.1}% lost",
            self.checkpoint.every,
            self.lost(self.interval()) * 100.0
        )
    }

    fn ideal_step(&self) -> String {
        format!(
            "optimal interval: √(2 × {} × {}) = {}, with {:.1}% lost",
            time(self.write_time()),
            time(self.mtbf()),
            time(self.best_interval()),
            self.lost(self.best_interval()) * 100.0
        )
    }

    fn diagnostic(&self) -> Diagnostic {
        let at = &self.workload.at;
        let better = format!("{}min", (self.best_interval() / 60.0).round().max(1.0));
        RULE.diagnostic(self.message())
            .at(at.field("checkpoint.every"), self.best_label())
            .at(at.field("nodes"), self.failure_label())
            .suggest(at.edit("checkpoint.every", better))
    }

    fn message(&self) -> String {
        format!(
            "workload `{}` loses {:.0}% of its run time with a checkpoint every {}",
            self.workload.name,
            self.lost(self.interval()) * 100.0,
            self.checkpoint.every
        )
    }

    fn best_label(&self) -> String {
        let best = self.best_interval();
        format!("would lose {:.0}% with an interval of {}", self.lost(best) * 100.0, time(best))
    }

    fn failure_label(&self) -> String {
        format!("one of {:.0} GPUs fails every {}", self.gpus, time(self.mtbf()))
    }
}

fn time(seconds: f64) -> String {
    match seconds {
        s if s < 120.0 => format!("{s:.0}s"),
        s if s < 7200.0 => format!("{:.0}min", s / 60.0),
        s if s < 172_800.0 => format!("{:.1}h", s / 3600.0),
        s => format!("{:.0} days", s / 86_400.0),
    }
}
