use super::process_count_mismatch::TENSOR;
use crate::language::design::{GpuVendor, Parallel, Suggest as _, System, Workload};
use crate::plan::nodes::grants::GpuKind;
use crate::plan::simulate::ranks::{Job, Medium, Ranks};
use crate::rules::programs::Program;
use crate::rules::{Check::Plain, Context, Rule};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1008",
    severity: Severity::Error,
    summary: "tensor-parallel group does not lie in one NVLink domain",
    check: Plain(check),
    ..rule!("tensor-parallel-exceeds-nvlink")
};

/// The option of Megatron-LM.
const TRAINING_OPTION: &[&str] = &["--tensor-model-parallel-size"];

fn check(cx: &Context, report: &mut Report) {
    // AIC1020 reports a group of MIG instances.
    for program in cx.programs().filter(|program| program.gpu_kind != GpuKind::MigInstance) {
        report.extend(check_program(cx, &program));
    }
}

fn check_program(cx: &Context, program: &Program) -> Option<Diagnostic> {
    let degree = Degree::of(program).filter(|degree| degree.size > 1)?;
    let job = Job {
        gpus_per_pod: program.gpus.try_into().ok()?,
        uses_rdma: program.rdma,
        place: program.workload.map(|workload| &workload.place),
    };

    let eligible = program
        .shape
        .map(|shape| &shape.candidates[..])
        .filter(|candidates| !candidates.is_empty());
    for (host, _) in cx.graphs(eligible.unwrap_or(&program.pool.hosts).iter().copied()) {
        let Some(ranks) = Ranks::new(cx.design, cx.topology, program.pool, host, job) else {
            continue;
        };
        let medium = ranks.medium(1, degree.size);
        // Gaudi cards have Ethernet ports between them, which no system describes.
        if medium != Medium::Direct && cx.design.gpu_vendor(program.pool) == Some(GpuVendor::Intel)
        {
            let message =
                format!("the links between the Gaudi cards of {} are not checked", program.name);
            let advice = RULE.diagnostic(message).with_severity(Severity::Advice);
            return Some(
                advice
                    .at(degree.at, "uses these links")
                    .help("keep each group on cards that are connected directly"),
            );
        }
        if medium != Medium::Direct {
            return Some(
                Group { program, degree, system: &cx.host(host).system, ranks, medium }
                    .diagnostic(),
            );
        }
    }
    None
}

/// The tensor parallelism of a program.
struct Degree<'a> {
    size: i64,
    at: Span,
    /// The block that sets it, unless an option does.
    field: Option<&'a Parallel>,
}

impl<'a> Degree<'a> {
    fn of(program: &Program<'a>) -> Option<Self> {
        let option = program.command.number(TENSOR).or(program.command.number(TRAINING_OPTION));
        if let Some(workload) = program.workload
            && let Some(parallel) = workload.parallel()
            && option.is_none_or(|(size, _)| size == parallel.tensor.into())
        {
            return Some(Self {
                size: parallel.tensor,
                at: workload.at.field("parallel.tensor"),
                field: Some(parallel),
            });
        }

        // AIC1020 reports a size that does not suit the number of GPUs.
        let total = program.gang? * program.gpus;
        let (size, at) = option.filter(|(size, _)| total.checked_rem(*size) == Some(0))?;
        Some(Self { size: size as i64, at, field: None })
    }
}

/// A tensor group that needs other links than NVLink.
struct Group<'a> {
    program: &'a Program<'a>,
    degree: Degree<'a>,
    system: &'a System,
    ranks: Ranks<'a>,
    medium: Medium,
}

impl Group<'_> {
    fn domain(&self) -> i64 {
        self.ranks.rack_domain.unwrap_or(self.ranks.graph.nvlink_domain as i64)
    }

    fn diagnostic(&self) -> Diagnostic {
        let Degree { size, at, .. } = self.degree;
        let rate = self
            .ranks
            .ring(1, size)
            .map_or(String::new(), |path| format!(" at {:.0} GB/s", (path.rate / 1e9).max(1.0)));
        let message = format!(
            "{} shards each layer across {size} GPUs, which communicate over {}{rate}",
            self.program.name,
            self.ranks.name(self.medium)
        );

        let mut diagnostic = RULE
            .diagnostic(message)
            .at(at, format!("{size} GPUs synchronise at every layer"))
            .at(self.program.pool.at.field("hosts"), self.cause());
        if self.medium >= Medium::Fabric {
            diagnostic = diagnostic.why(
                "the rate is the sum of a host's NICs; every layer also waits for the latency of \
                the network",
            );
        }
        if let Some(route) = self.route() {
            diagnostic = diagnostic.note(route);
        }
        self.with_help(self.rated(diagnostic))
    }

    fn cause(&self) -> String {
        let (name, domain) = (&self.system.title, self.domain());
        match self.medium {
            _ if domain <= 1 => format!("system `{name}` has no NVLink"),
            _ if self.degree.size > domain => {
                format!("NVLink connects {domain} GPUs of system `{name}`")
            }
            Medium::Pcie => format!("NVLink does not connect each group in system `{name}`"),
            _ if self.ranks.rack_domain.is_some() => "nothing keeps a group in one rack".into(),
            _ => format!("a group spans pods of {}", count_of(self.program.gpus as usize, "GPU")),
        }
    }

    /// The longest PCIe path between two neighbours of a group.
    fn route(&self) -> Option<String> {
        let graph = self.ranks.graph;
        let rings = self.ranks.rings(1, self.degree.size);
        let pairs = rings
            .iter()
            .flat_map(|ring| ring.windows(2))
            .filter(|pair| graph.by_domain(pair).len() > 1);
        let route = pairs.map(|pair| graph.route(pair[0], pair[1])).max_by_key(Vec::len)?;

        if self.medium != Medium::Pcie {
            return None;
        }

        let mut text = graph.describe(&route, graph.slowest_hop(&route));
        if graph.is_assumed(&route) {
            text +=
                "\nthis path and its rate are a guess; declare the links that `lspci -tv` shows";
        }
        Some(text)
    }

    fn is_training(&self) -> bool {
        self.program.workload.is_some_and(Workload::is_training)
            || self.program.command.number(TRAINING_OPTION).is_some()
    }

    fn has_nvlink_ports(&self) -> bool {
        self.system.gpu_model().is_some_and(|gpu| gpu.nvlink.is_some())
    }

    fn rated(&self, diagnostic: Diagnostic) -> Diagnostic {
        if !self.is_training() && self.medium != Medium::NodeNetwork {
            return diagnostic.with_severity(Severity::Advice);
        }

        // GPUs without NVLink have no faster alternative.
        if !self.is_training() || self.domain() <= 1 && !self.has_nvlink_ports() {
            return diagnostic.with_severity(Severity::Warning);
        }

        diagnostic
    }

    fn with_help(&self, mut diagnostic: Diagnostic) -> Diagnostic {
        let size = self.degree.size;
        if !self.is_training() {
            return diagnostic.help(
                "if the throughput is too low, use more replicas or pipeline parallelism instead",
            );
        }
        if self.ranks.rack_domain.is_some_and(|domain| size <= domain) {
            let pods = (i128::from(size) / self.program.gpus).max(1);
            return diagnostic
                .help(format!("set `place {{ within = nvlink_domain, slice = {pods} }}`"));
        }
        if self.domain() <= 1 && self.has_nvlink_ports() {
            diagnostic = diagnostic.help(
                "if the GPUs are connected, add their links to the \
                system, as in `link gpu[0] -- gpu[1..4] : nvlink { links = 2 }`",
            );
        }

        let fits =
            |smaller: &i64| size % smaller == 0 && self.ranks.medium(1, *smaller) == Medium::Direct;
        let tensor = (1..=self.domain().min(size)).rfind(fits).unwrap_or(1);
        let Some((parallel, workload)) = self.degree.field.zip(self.program.workload) else {
            return diagnostic.or(format!(
                "set tensor parallelism to {tensor}, and use \
                pipeline parallelism for the remaining GPUs"
            ));
        };

        let (at, pipeline) = (&workload.at, size / tensor * parallel.pipeline);
        let edit = at.edit("parallel.tensor", tensor).and(at.edit("parallel.pipeline", pipeline));
        diagnostic.suggest(edit.noting(format!("the same {} GPUs", parallel.dense())))
    }
}
