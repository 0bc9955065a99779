use std::collections::BTreeSet;

use crate::language::design::{Host, Manager, Pool, PoolId, Suggest as _};
use crate::plan::nodes::Resources;
use crate::plan::simulate::topology_manager::is_strict;
use crate::rules::pods::Pod;
use crate::rules::{Calculation, Check::Computed, Context, OnManifests::*, Rule};
use crate::support::base::compact::{IntoSet as _, Order as _};
use crate::support::base::{Diagnostic, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0709",
    severity: Severity::Warning,
    summary: "pod sizes fragment the resources of NUMA nodes",
    check: Computed(calculate),
    on_manifests: &[AsPods],
    ..rule!("numa-fragmentation")
};

/// A pod's request for one resource, with its workload name, source location and total requests.
struct PodSize {
    amount: i64,
    name: String,
    at: Span,
    needs: Resources,
}

/// The amount of one resource per NUMA node in a pool.
struct NumaNodes<'a> {
    pool: &'a Pool,
    resource: &'static str,
    per_node: i64,
    /// NUMA nodes per host.
    count: i64,
}

fn calculate(cx: &Context) -> Vec<Calculation> {
    let pools = cx.pools().filter(|(_, pool)| is_strict(pool.numa_policy));
    pools
        .flat_map(|(id, pool)| [calculate_gpus(cx, id, pool), calculate_cpus(cx, id, pool)])
        .flatten()
        .collect()
}

fn calculate_gpus(cx: &Context, id: PoolId, pool: &Pool) -> Option<Calculation> {
    let system = &cx.first_host(pool)?.system;
    let by_numa = cx.topology.graph(system)?.gpus_by_numa();
    let per_node = by_numa.values().min().map_or(0, |gpus| *gpus as i64);
    let nodes = NumaNodes { pool, resource: "GPUs", per_node, count: system.numa_nodes() };
    nodes.calculation(cx, sizes(cx, id, "gpus", |pod| pod.gpus))
}

fn calculate_cpus(cx: &Context, id: PoolId, pool: &Pool) -> Option<Calculation> {
    if pool.cpu_manager != Manager::Static {
        return None;
    }

    let host = cx.first_host(pool)?;
    let count = host.system.numa_nodes();
    let nodes = NumaNodes {
        pool,
        resource: "CPUs",
        per_node: allocatable_threads(pool, host) / count,
        count,
    };
    nodes.calculation(cx, sizes(cx, id, "cpu", |pod| pinned_cpus(cx, pod)))
}

fn allocatable_threads(pool: &Pool, host: &Host) -> i64 {
    host.system.threads() - pool.reserved_cores * host.system.threads_per_core()
}

fn pinned_cpus(cx: &Context, pod: &Pod) -> i64 {
    let pinned = pod.containers(cx).into_iter().find(|containers| containers.can_be_pinned());
    pinned.and_then(|containers| containers.aligned_together().remove("cpu")).unwrap_or(0) as i64
}

/// Each pod's request for the resource that `field` sets.
fn sizes(cx: &Context, pool: PoolId, field: &str, amount: impl Fn(&Pod) -> i64) -> Vec<PodSize> {
    let mut sizes = Vec::new();
    for pod in cx.pods().iter().filter(|pod| pod.pool_id == Some(pool)) {
        let (name, needs) = (pod.name().to_owned(), pod.shape.needs());
        sizes.push(PodSize { amount: amount(pod), name, at: pod.span(field), needs });
    }
    sizes
}

impl NumaNodes<'_> {
    /// Checks whether a host can have enough free capacity in total, but not on any one NUMA node.
    fn calculation(&self, cx: &Context, sizes: Vec<PodSize>) -> Option<Calculation> {
        let sizes = self.fitting(sizes);
        let (small, large) = (sizes.first()?, sizes.last()?);
        let is_fragmented = self.can_fragment(cx.nodes.pool_allocatable(self.pool)?, small, large);
        let mut calculation =
            Calculation::new(format!("{} of pool `{}`", self.resource, self.pool.name));
        calculation.steps =
            vec![self.describe_sizes(&sizes), self.describe_fill(small.amount, large.amount)];
        calculation.fault = is_fragmented.then(|| self.diagnostic(small, large));
        Some(calculation)
    }

    /// Sorts the sizes that fit on one NUMA node. Another rule reports larger pods.
    fn fitting(&self, mut sizes: Vec<PodSize>) -> Vec<PodSize> {
        sizes.retain(|size| size.amount > 0 && size.amount <= self.per_node);
        sizes.order_by_key(|size| size.amount);
        sizes
    }

    fn can_fragment(&self, allocatable: &Resources, small: &PodSize, large: &PodSize) -> bool {
        let (before, left) = self.filled(small.amount, large.amount);
        left < large.amount && has_capacity(allocatable, small, before * self.count, large)
    }

    fn describe_sizes(&self, sizes: &[PodSize]) -> String {
        let distinct: BTreeSet<i64> = sizes.iter().map(|size| size.amount).into_set();
        let distinct: Vec<String> = distinct.iter().map(i64::to_string).collect();
        format!(
            "a host has {} {} on each of {} NUMA nodes; pod sizes: {}",
            self.per_node,
            self.resource,
            self.count,
            distinct.join(", ")
        )
    }

    /// Spreads the smallest pods evenly before the largest pod arrives. Returns the pod count and
    /// the free amount per NUMA node.
    fn filled(&self, small: i64, large: i64) -> (i64, i64) {
        if small == large {
            (self.per_node / small, self.per_node % small)
        } else {
            (1, self.per_node - small)
        }
    }

    fn describe_fill(&self, small: i64, large: i64) -> String {
        let (before, left) = self.filled(small, large);
        format!(
            "allocating {before} × {small} per NUMA node leaves {left} free on each and {} in \
            total; the next pod needs {large}",
            left * self.count
        )
    }

    fn diagnostic(&self, small: &PodSize, large: &PodSize) -> Diagnostic {
        let takes = |size: &PodSize| format!("`{}` requests {}", size.name, size.amount);
        RULE.diagnostic(self.message(small, large))
            .at(self.pool.at.field("numa.policy"), "aligns each pod with NUMA nodes")
            .at(large.at, takes(large))
            .at(small.at, takes(small))
            .why(
                "the scheduler checks only the host total, so it keeps binding pods that the \
                kubelet rejects with TopologyAffinityError",
            )
            .help("use one pool per pod size, choose sizes that divide a NUMA node evenly")
            .suggest(self.pool.at.edit("numa.policy", "best_effort"))
    }

    fn message(&self, small: &PodSize, large: &PodSize) -> String {
        let (_, left) = self.filled(small.amount, large.amount);
        format!(
            "pods in pool `{}` can leave {} {} free on a host while no single NUMA node has {} \
            free",
            self.pool.name,
            left * self.count,
            self.resource,
            large.amount
        )
    }
}

/// Whether `count` small pods leave enough of every resource for a large pod. Otherwise the
/// scheduler does not select the host.
fn has_capacity(allocatable: &Resources, small: &PodSize, count: i64, large: &PodSize) -> bool {
    let amount_of = |resources: &Resources, name: &str| resources.get(name).copied().unwrap_or(0);
    let taken = |name: &str| amount_of(&small.needs, name) * i128::from(count);
    let mut needs = large.needs.iter();
    needs.all(|(name, amount)| amount + taken(name) <= amount_of(allocatable, name))
}
