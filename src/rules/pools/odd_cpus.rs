use super::threads_per_core;
use crate::language::design::{Manager, Pool, Suggest as _, Workload};
use crate::plan::nodes::PodShape;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule, report_all};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0710",
    severity: Severity::Error,
    summary: "CPU request is not a whole number of cores, but the pool sets full_cores",
    since: "0.1.0",
    check: Plain(check),
    on_manifests: &[Projected],
    ..rule!("odd-cpus")
};

fn check(cx: &Context, report: &mut Report) {
    for (id, workload, pool) in cx.workloads().filter(|(.., pool)| gives_whole_cores(pool)) {
        let threads = threads_per_core(cx, pool);
        for (index, shape) in cx.nodes.pods[id].iter().enumerate() {
            report_all(report, [Pods { workload, index, shape, pool, threads }.check()]);
        }
    }
}

fn gives_whole_cores(pool: &Pool) -> bool {
    pool.cpu_manager == Manager::Static && pool.full_cores
}

/// The identical pods of a workload or of one role.
struct Pods<'a> {
    workload: &'a Workload,
    /// The index of the role.
    index: usize,
    shape: &'a PodShape,
    pool: &'a Pool,
    /// Threads per core.
    threads: i64,
}

impl Pods<'_> {
    fn cpus(&self) -> i64 {
        self.workload.roles().get(self.index).map_or(self.workload.cpu, |role| role.cpu)
    }

    fn check(&self) -> Option<Diagnostic> {
        // The CPU Manager does not pin a pod that requests a fraction of a CPU.
        let has_partial_core = self.cpus() % self.threads != 0 && self.shape.thousandths == 0;
        has_partial_core.then(|| self.with_whole_cores(self.diagnostic()))
    }

    /// Returns the path of the field that sets the CPU request.
    fn field(&self) -> String {
        let role = self.workload.roles().get(self.index);
        role.map_or("cpu".to_owned(), |role| format!("role.{}.cpu", role.name))
    }

    fn diagnostic(&self) -> Diagnostic {
        RULE.diagnostic(self.message())
            .at(self.workload.at.field(&self.field()), "requested here")
            .at(self.pool.at.field("cpu.manager"), "pins whole cores")
            .why("the kubelet rejects the pod with SMTAlignmentError")
    }

    fn message(&self) -> String {
        format!(
            "{} requests {}, but pool `{}` allocates only whole cores of {} threads",
            self.workload.part_subject(&self.shape.name),
            count_of(self.cpus() as usize, "CPU"),
            self.pool.name,
            self.threads
        )
    }

    fn with_whole_cores(&self, diagnostic: Diagnostic) -> Diagnostic {
        let rounded = self.cpus() + self.threads - self.cpus() % self.threads;
        diagnostic.suggest(self.workload.at.edit(&self.field(), rounded))
    }
}
