//! The part of AIC0704 in which an earlier container or pod causes the rejection.

use super::{RULE, fullest_host, sample_hosts};
use crate::language::design::{HostId, NumaPolicy, NumaScope, Suggest as _};
use crate::plan::nodes::containers::{Author, Containers};
use crate::plan::simulate::topology_manager::kubelet::{Cause, Rejection, first_rejection};
use crate::rules::Context;
use crate::rules::pods::Pod;
use crate::support::base::{Diagnostic, Severity};

pub(super) fn check(cx: &Context, pod: &Pod, containers: &Containers) -> Option<Diagnostic> {
    let rejection_on = |host: HostId, wanted: usize| {
        let pool = &cx.design.pools[cx.nodes.pool_of_host[host]?];
        let graph = cx.topology.graph(&cx.host(host).system)?;
        first_rejection(cx.design, pool, (host, graph), containers, wanted)
    };

    let samples = sample_hosts(cx, pod.shape).into_iter();
    let everywhere: Option<Vec<_>> = samples.map(|host| rejection_on(host, 1)).collect();
    if let Some(rejection) = everywhere.and_then(|mut all| all.pop()) {
        return Some(rejected(pod, containers, &rejection));
    }

    let (wanted, host) = fullest_host(pod.shape)?;
    let rejection = rejection_on(host, wanted)?;
    let message = format!(
        "the scheduler can place {wanted} pods of {} on node `{}`, but its NUMA nodes fit only {}",
        pod.subject(),
        cx.host(host).name,
        rejection.admitted
    );
    let diagnostic = explained(message, pod, containers, &rejection);
    Some(diagnostic.with_severity(Severity::Warning))
}

fn rejected(pod: &Pod, containers: &Containers, rejection: &Rejection) -> Diagnostic {
    let earlier = rejection.container.and_then(|index| containers.all.get(index.checked_sub(1)?));
    let reason = match earlier {
        Some(container) => format!("container `{}` takes its NUMA nodes first", container.name),
        None => "its containers do not fit on the same NUMA nodes".into(),
    };

    let message = format!("the kubelet rejects the pods of {}, because {reason}", pod.subject());
    let diagnostic = explained(message, pod, containers, rejection);
    match earlier {
        Some(added) if added.author == Author::Operator => {
            diagnostic.note(format!("the job's operator adds `{}` to each worker", added.name))
        }
        _ => diagnostic,
    }
}

fn explained(
    message: String,
    pod: &Pod,
    containers: &Containers,
    rejection: &Rejection,
) -> Diagnostic {
    let pool = pod.pool;
    let diagnostic = match rejection.cause {
        Cause::Memory => RULE
            .diagnostic_at(pod.span("memory"), message)
            .at(pool.at.field("memory.manager"), "pins the memory of each container")
            .why("a NUMA node gives memory either alone or in one fixed group"),
        Cause::Affinity => RULE
            .diagnostic_at(pod.span("cpu"), message)
            .at(pool.at.field("numa.policy"), format!("the policy is `{}`", pool.numa_policy))
            .why("the kubelet rejects the pod with TopologyAffinityError"),
    };

    let has_one_hint = pool.numa_scope == NumaScope::Pod && pool.numa_policy != NumaPolicy::None;
    if has_one_hint || containers.all.len() == 1 {
        return diagnostic.help("change the requests, or the pool's `numa` and `memory`");
    }

    let has_no_policy = pool.numa_policy == NumaPolicy::None;
    let policy = has_no_policy.then(|| pool.at.edit("numa.policy", "best_effort"));
    diagnostic.suggest(pool.at.edit("numa.scope", "pod").and(policy))
}
