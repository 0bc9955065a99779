mod order;

use std::collections::BTreeMap;

use crate::language::design::{HostId, Manager, NumaPolicy, NumaScope, Pool, Suggest as _};
use crate::plan::nodes::containers::{Author, Containers};
use crate::plan::nodes::resources::{format_amount, is_gpu};
use crate::plan::nodes::{PodShape, Resources};
use crate::plan::simulate::topology_manager::{Admission, Demand, is_strict};
use crate::rules::pods::{Pod, Source};
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::names::{count_of, list_of};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0704",
    severity: Severity::Error,
    summary: "kubelet's Topology Manager rejects the pod",
    check: Plain(check),
    on_manifests: &[FinalPods],
    explains: &[&super::numa_fragmentation::RULE],
    ..rule!("single-numa-node")
};

/// The requests that the Topology Manager aligns together: those of a container or of a pod.
struct Unit<'a> {
    subject: String,
    shape: &'a PodShape,
    requests: Resources,
    is_guaranteed: bool,
    /// Finds the line that requests a resource.
    span: Box<dyn Fn(&str) -> Span + 'a>,
}

fn check(cx: &Context, report: &mut Report) {
    let can_reject =
        |pool: &Pool| is_strict(pool.numa_policy) || pool.memory_manager == Manager::Static;
    if !cx.pools().any(|(_, pool)| can_reject(pool)) {
        return;
    }

    for pod in cx.pods().iter().filter(|pod| can_reject(pod.pool)) {
        let variants = pod.containers(cx);
        let mut found = Vec::new();
        for containers in &variants {
            found.extend(units(pod, containers).iter().filter_map(|unit| check_unit(cx, unit)));
            found.extend(order::check(cx, pod, containers));
        }

        // An error says that no pod starts, which matters more than that some do not.
        let first_error = found.iter().position(|found| found.severity == Severity::Error);
        report.extend(found.into_iter().nth(first_error.unwrap_or(0)));
    }
}

/// One unit for the pod or one per container, depending on the scope of the pool.
fn units<'a>(pod: &'a Pod, containers: &Containers) -> Vec<Unit<'a>> {
    let unit = |subject, requests, in_block: Option<Span>| Unit {
        subject,
        shape: pod.shape,
        requests,
        is_guaranteed: containers.can_be_pinned(),
        span: Box::new(move |resource| in_block.unwrap_or_else(|| request_span(pod, resource))),
    };

    if pod.pool.numa_scope == NumaScope::Pod {
        return vec![unit(pod.subject(), containers.aligned_together(), None)];
    }

    let mut units = Vec::new();
    for container in &containers.all {
        let (subject, requests) = (pod.subject_of(container), container.aligned());
        match container.author {
            Author::Fields | Author::Manifest => units.push(unit(subject, requests, None)),
            Author::Block => units.push(unit(subject, requests, container.at)),
            // These are small, or as large as the main container.
            Author::Bundle | Author::Operator => {}
        }
    }
    units
}

fn request_span(pod: &Pod, resource: &str) -> Span {
    if let Source::Written(group) = &pod.source {
        return group.pods.asked_at(|name| name == resource);
    }

    match resource.split('-').next() {
        _ if is_gpu(resource) => pod.span("gpus"),
        Some(field) if !resource.contains('/') => pod.span(field),
        _ => pod.span("rdma"),
    }
}

/// The most of the pods that the scheduler places on one node, and that node.
fn fullest_host(shape: &PodShape) -> Option<(usize, HostId)> {
    let mut hosts = shape.placed.clone();
    hosts.sort_unstable();
    hosts.chunk_by(|a, b| a == b).map(|run| (run.len(), run[0])).max()
}

/// One host of each shape that can run the pods.
fn sample_hosts(cx: &Context, shape: &PodShape) -> Vec<HostId> {
    let hosts = shape.candidates.iter();
    let samples: BTreeMap<_, _> =
        hosts.map(|host| (cx.nodes.shape_of_host[*host], *host)).into_map();
    samples.into_values().collect()
}

fn admission<'a>(cx: &Context<'a>, unit: &Unit, host: HostId) -> Option<(&'a Pool, Admission)> {
    let pool = &cx.design.pools[cx.nodes.pool_of_host[host]?];
    let graph = cx.topology.graph(&cx.host(host).system)?;
    Some((
        pool,
        Admission::new(cx.design, pool, (host, graph), &unit.requests, unit.is_guaranteed)?,
    ))
}

fn check_unit(cx: &Context, unit: &Unit) -> Option<Diagnostic> {
    let samples = sample_hosts(cx, unit.shape).into_iter();
    let all: Vec<_> = samples.map(|host| admission(cx, unit, host)).collect::<Option<_>>()?;
    match all.first()? {
        (pool, first) if all.iter().all(|(_, admission)| admission.admitted(1) == 0) => {
            Some(rejected(unit, pool, first))
        }
        (pool, _) => split_hugepages(cx, unit, pool).or_else(|| crowded(cx, unit)),
    }
}

/// Without the Memory Manager, the kubelet admits a pod whose HugePages span NUMA nodes.
fn split_hugepages(cx: &Context, unit: &Unit, pool: &Pool) -> Option<Diagnostic> {
    let host = *unit.shape.candidates.first()?;
    let (name, bytes) = unit.requests.iter().find(|(name, _)| name.starts_with("hugepages-"))?;
    let share =
        cx.nodes.allocatable(host)?.get(name)? / i128::from(cx.host(host).system.numa_nodes());
    (pool.numa_policy == NumaPolicy::SingleNumaNode && *bytes > share).then(|| {
        let [bytes, share] = [*bytes, share].map(|amount| format_amount(name, amount));
        RULE.diagnostic(format!(
            "{} requests {bytes} {name}, but one NUMA node in pool `{}` has only {share}",
            unit.subject, pool.name
        ))
        .at((unit.span)(name), "must come from one NUMA node")
        .at(pool.at.field("numa.policy"), "requires a single NUMA node")
        .why("the pod starts, but the program cannot map this much memory on one NUMA node")
        .help(format!("request {share} or less"))
        .suggest(pool.at.edit("numa.policy", "best_effort"))
    })
}

fn amount(demand: &Demand, amount: i128) -> String {
    format!("{} {}", format_amount(&demand.resource, amount), demand.resource)
}

fn most(amounts: &[i128]) -> i128 {
    amounts.iter().copied().max().unwrap_or(0)
}

fn rejected(unit: &Unit, pool: &Pool, admission: &Admission) -> Diagnostic {
    let is_single = pool.numa_policy == NumaPolicy::SingleNumaNode;
    let too_large = too_large(admission, is_single);
    let diagnostic = match too_large {
        Some(demand) => exceeds_one_node(unit, pool, demand),
        None => needs_different_nodes(unit, pool, admission),
    };

    with_policy(diagnostic, pool).why("the kubelet rejects every pod with TopologyAffinityError")
}

/// The clearest request that must come from one NUMA node, but fits on none.
fn too_large(admission: &Admission, is_single: bool) -> Option<&Demand> {
    let mut demands = Vec::new();
    for group in &admission.managers {
        if is_single || admission.preferred_size(group) == 1 {
            demands.extend(group.iter().filter(|demand| demand.amount > most(&demand.free)));
        }
    }
    demands
        .into_iter()
        .max_by_key(|demand| (demand.amount > most(&demand.total), is_gpu(&demand.resource)))
}

fn exceeds_one_node(unit: &Unit, pool: &Pool, demand: &Demand) -> Diagnostic {
    let message = format!(
        "{} requests {}, but one NUMA node in pool `{}` has only {} for pods",
        unit.subject,
        amount(demand, demand.amount),
        pool.name,
        format_amount(&demand.resource, most(&demand.free)),
    );
    RULE.diagnostic(message).at((unit.span)(&demand.resource), "must come from one NUMA node")
}

fn needs_different_nodes(unit: &Unit, pool: &Pool, admission: &Admission) -> Diagnostic {
    let mut needs = Vec::new();
    for group in &admission.managers {
        let nodes = count_of(admission.preferred_size(group) as usize, "NUMA node");
        let amounts = Vec::from_iter(group.iter().map(|demand| amount(demand, demand.amount)));
        needs.push(format!("{nodes} for {}", amounts.join(" with ")));
    }

    let widest = admission.managers.iter().max_by_key(|group| admission.preferred_size(group));
    let message = format!(
        "pool `{}` cannot allocate the requests of {} from the same NUMA nodes",
        pool.name, unit.subject
    );
    RULE.diagnostic(message)
        .at((unit.span)(widest.map_or("cpu", |group| &group[0].resource)), "requested here")
        .note(format!("the kubelet prefers {}", list_of(&needs, "and")))
}

/// Reports a node on which the scheduler, which ignores NUMA nodes, can place too many of the pods.
fn crowded(cx: &Context, unit: &Unit) -> Option<Diagnostic> {
    let (wanted, host) = fullest_host(unit.shape)?;
    let (pool, admission) = admission(cx, unit, host)?;
    let admitted = Some(admission.admitted(wanted)).filter(|count| *count < wanted)?;
    let message = format!(
        "the scheduler can place {wanted} pods of {} on node `{}`, but its NUMA nodes fit only \
        {admitted}",
        unit.subject,
        cx.host(host).name
    );
    let diagnostic = RULE.diagnostic(message).at((unit.span)("cpu"), "requested here");

    Some(
        with_policy(diagnostic.with_severity(Severity::Warning), pool)
            .why("the kubelet rejects the other pods with TopologyAffinityError"),
    )
}

fn with_policy(diagnostic: Diagnostic, pool: &Pool) -> Diagnostic {
    diagnostic
        .at(pool.at.field("numa.policy"), format!("the policy is `{}`", pool.numa_policy))
        .suggest(pool.at.edit("numa.policy", "best_effort").noting("it aligns resources if it can"))
        .or("change the requests")
}
