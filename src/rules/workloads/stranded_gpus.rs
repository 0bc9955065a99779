use super::room::Room;
use crate::language::design::Pool;
use crate::rules::pods::Pod;

use crate::plan::nodes::resources::size_at;
use crate::plan::nodes::{Resources, format_amount};
use crate::rules::programs::is_gpu;
use crate::rules::{Calculation, Check::Explained, Context, OnManifests::*, Rule};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Quantity, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1011",
    severity: Severity::Warning,
    summary: "pods exhaust a node's CPU or memory and leave GPUs unusable",
    check: Explained(|cx| calculate(cx, false), |cx| calculate(cx, true)),
    on_manifests: &[AsPods],
    ..rule!("stranded-gpus")
};

fn calculate(cx: &Context, explains_all: bool) -> Vec<Calculation> {
    let mut out = Vec::new();
    for pod in cx.pods().iter().filter(|pod| has_whole_gpus(pod.pool)) {
        if let Some(allocatable) = cx.nodes.pool_allocatable(pod.pool) {
            let pods = Pods { pod, allocatable, needs: pod.shape.needs() };
            out.extend(pods.calculation(cx, explains_all));
        }
    }
    out
}

/// Excludes pools with shared or partitioned GPUs.
fn has_whole_gpus(pool: &Pool) -> bool {
    pool.gpu.as_ref().is_some_and(|gpu| !gpu.own_plugin_config())
}

/// Identical pods and the allocatable resources of their nodes.
struct Pods<'a> {
    pod: &'a Pod<'a>,
    allocatable: &'a Resources,
    needs: Resources,
}

fn value_of(resources: &Resources, name: &str) -> i128 {
    resources.get(name).copied().unwrap_or(0)
}

fn amount(resources: &Resources, name: &str) -> String {
    let amount = value_of(resources, name);
    if name == "memory" {
        Quantity::gibibytes(amount).to_string()
    } else {
        count_of(amount as usize, "CPU")
    }
}

impl Pods<'_> {
    /// Counts the pods that fit on a node, considering only one resource.
    fn capacity(&self, name: &str) -> i128 {
        value_of(self.allocatable, name)
            .checked_div(value_of(&self.needs, name))
            .unwrap_or(i128::MAX)
    }

    /// Returns whichever of CPU and memory runs out first.
    fn bottleneck(&self) -> &'static str {
        if self.capacity("memory") < self.capacity("cpu") { "memory" } else { "cpu" }
    }

    fn calculation(&self, cx: &Context, explains_all: bool) -> Option<Calculation> {
        let (gpu, per_pod) = self.needs.iter().find(|(name, _)| is_gpu(name))?;
        let (by_gpus, fewest) = (self.capacity(gpu), self.capacity(self.bottleneck()));
        let strands = self.strands(fewest, by_gpus);
        if !strands && !explains_all {
            return None;
        }

        let mut calculation = Calculation::new(format!("workload `{}`", self.pod.name()));
        calculation.steps = vec![self.gpu_step(gpu, *per_pod), self.bottleneck_step()];
        calculation.fault =
            strands.then(|| self.diagnostic(cx, by_gpus, (by_gpus - fewest) * per_pod));
        Some(calculation)
    }

    fn gpu_step(&self, gpu: &str, per_pod: i128) -> String {
        let (available, capacity) = (value_of(self.allocatable, gpu), self.capacity(gpu));
        let pods = count_of(capacity as usize, "pod");
        format!("a node has {available} {gpu}: enough for {pods} with {per_pod} each")
    }

    fn bottleneck_step(&self) -> String {
        let resource = self.bottleneck();
        let (available, per_pod) =
            (amount(self.allocatable, resource), amount(&self.needs, resource));
        format!(
            "allocatable {resource} is {available}: enough for {} with {per_pod} each",
            count_of(self.capacity(resource) as usize, "pod")
        )
    }

    /// GPUs are stranded only if CPU or memory runs out first and the pods need more than one node.
    fn strands(&self, fewest: i128, by_gpus: i128) -> bool {
        fewest >= 1 && fewest < by_gpus && self.pod.shape.count as i128 > fewest
    }

    fn diagnostic(&self, cx: &Context, by_gpus: i128, idle: i128) -> Diagnostic {
        let resource = self.bottleneck();
        let (per_pod, available) =
            (amount(&self.needs, resource), amount(self.allocatable, resource));
        RULE.diagnostic(format!(
            "{} leaves {} per node idle, because `{resource}` runs out first",
            self.pod.subject(),
            count_of(idle as usize, "GPU")
        ))
        .at(self.pod.span(resource), format!("{per_pod} per pod"))
        .at(self.pod.pool.at.field("hosts"), format!("{available} allocatable per node"))
        .why("other pods cannot use the idle GPUs without CPU and memory, so the pool appears full")
        .help(
            self.request_help(cx, by_gpus)
                .unwrap_or_else(|| format!("use hosts with more `{resource}` per GPU")),
        )
    }

    /// Suggests the largest request at which `pods` pods fit on one node beside its DaemonSets.
    fn request_help(&self, cx: &Context, pods: i128) -> Option<String> {
        let resource = self.bottleneck();
        let room = Room::on(cx, *self.pod.pool.hosts.first()?)?;
        let free = if resource == "memory" { room.bytes } else { room.millicores / 1000 };
        let per_pod = free / pods.max(1) - value_of(&self.pod.shape.overhead, resource);
        if per_pod <= 0 {
            return None;
        }

        // The field sets only the main container's share.
        let templates = self.pod.containers(cx);
        let requesting = templates.first()?.all.iter().filter(|it| it.request(resource) > 0);
        if requesting.count() > 1 {
            let most = format_amount(resource, per_pod);
            return Some(format!(
                "request at most {most} of `{resource}` in all containers together"
            ));
        }

        let at = self.pod.at();
        let amount = match resource {
            "memory" if per_pod >= 1 << 30 => size_at(at, Quantity::gibibytes(per_pod >> 30 << 30)),
            _ => format_amount(resource, per_pod),
        };
        Some(format!("set `{}` or less", at.setting(resource, amount)))
    }
}
