use std::collections::BTreeMap;

use crate::k8s::manifests::pods::{Amounts, requests_of};
use crate::language::design::{
    HostId, Manager, NumaPolicy, NumaScope, Pool, Suggest as _, Workload, WorkloadWord,
};
use crate::plan::nodes::resources::{format_amount, is_gpu};
use crate::plan::nodes::{PodShape, Resources};
use crate::plan::simulate::topology_manager::{Admission, Demand};
use crate::rules::manifest_query::ManifestPods;
use crate::rules::{Check::Plain, Context, Rule};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::names::{count_of, list_of};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0704",
    severity: Severity::Error,
    summary: "kubelet's Topology Manager rejects the pod",
    since: "0.1.0",
    check: Plain(check),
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
    if !cx.pools().any(|(_, pool)| is_strict(pool)) {
        return;
    }

    for (id, workload, pool) in cx.workloads() {
        if workload.word() == WorkloadWord::Manifest {
            continue;
        }
        let mut shapes = cx.nodes.pods[id].iter();
        report.extend(
            shapes.find_map(|shape| check_unit(cx, &generated_unit(workload, pool, shape))),
        );
    }

    for group in cx.manifest_pods() {
        let units = manifest_units(cx, &group);
        let Some(diagnostic) = units.iter().find_map(|unit| check_unit(cx, unit)) else { continue };
        report.push(match diagnostic.since {
            Some(_) => diagnostic,
            None => diagnostic.since("0.2.0"),
        });
    }
}

fn generated_unit<'a>(workload: &'a Workload, pool: &Pool, shape: &'a PodShape) -> Unit<'a> {
    // The CPU Manager aligns only whole CPUs.
    let mut requests = shape.requests.clone();
    requests.retain(|name, _| name != "cpu" || shape.thousandths == 0);

    let span = |resource: &str| {
        let field = resource.split('-').next().filter(|_| !resource.contains('/'));
        workload.at.field(field.unwrap_or(if is_gpu(resource) { "gpus" } else { "rdma" }))
    };

    // Generated pods have a CPU limit only if the pool pins CPUs.
    let is_guaranteed = pool.cpu_manager == Manager::Static && !workload.can_burst();
    let subject = workload.part_subject(&shape.name);
    Unit { subject, shape, requests, is_guaranteed, span: Box::new(span) }
}

/// One unit for the pod or one per container, as the scope of the pools says.
fn manifest_units<'a>(cx: &Context, group: &'a ManifestPods) -> Vec<Unit<'a>> {
    let all: Vec<Amounts> = if group.pools(cx).all(|pool| pool.numa_scope == NumaScope::Pod) {
        vec![group.pods.requests()]
    } else {
        group.pods.all_containers().map(requests_of).collect()
    };

    let mut units = Vec::new();
    for mut amounts in all {
        amounts.retain(|name, thousandths| name != "cpu" || *thousandths % 1000 == 0);
        units.push(Unit {
            subject: group.object.to_string(),
            shape: group.shape,
            requests: amounts.into_iter().map(|(name, amount)| (name, amount / 1000)).into_map(),
            is_guaranteed: group.pods.are_guaranteed(),
            span: Box::new(|resource| group.pods.asked_at(|name| name == resource)),
        });
    }
    units
}

fn is_strict(pool: &Pool) -> bool {
    matches!(pool.numa_policy, NumaPolicy::Restricted | NumaPolicy::SingleNumaNode)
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
    let hosts = unit.shape.candidates.iter();
    let samples: BTreeMap<_, _> =
        hosts.map(|host| (cx.nodes.shape_of_host[*host], *host)).into_map();
    let all: Vec<_> =
        samples.values().map(|host| admission(cx, unit, *host)).collect::<Option<_>>()?;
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
    let mut diagnostic = match too_large {
        Some(demand) => exceeds_one_node(unit, pool, demand),
        None => needs_different_nodes(unit, pool, admission),
    };

    // Older releases reported only a request that exceeds an empty NUMA node.
    if !too_large.is_some_and(|demand| is_single && demand.amount > most(&demand.total)) {
        diagnostic = diagnostic.since("0.3.0");
    }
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
    demands.into_iter().max_by_key(|own| (own.amount > most(&own.total), is_gpu(&own.resource)))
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
    let runs = unit.shape.placed.chunk_by(|a, b| a == b);
    let (wanted, host) = runs.map(|run| (run.len(), run[0])).max()?;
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
        with_policy(diagnostic.with_severity(Severity::Warning).since("0.3.0"), pool)
            .why("the kubelet rejects the other pods with TopologyAffinityError"),
    )
}

fn with_policy(diagnostic: Diagnostic, pool: &Pool) -> Diagnostic {
    diagnostic
        .at(pool.at.field("numa.policy"), format!("the policy is `{}`", pool.numa_policy))
        .suggest(pool.at.edit("numa.policy", "best_effort").noting("it aligns resources if it can"))
        .or("change the requests")
}
