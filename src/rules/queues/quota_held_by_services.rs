//! Services never release the GPUs of their minimum replicas. This rule reports a queue whose
//! services exceed its quota. Otherwise, it reports each job that does not fit in the remaining
//! quota and cannot preempt a service.

use std::collections::BTreeMap;

use crate::language::design::{Preemption, Queue, QueueId, Workload};
use crate::plan::nodes::queues::Share;
use crate::plan::nodes::resources::is_gpu;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule, workloads};
use crate::support::base::names::{count_of, grouped};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1109",
    aliases: &["quota-held"],
    severity: Severity::Error,
    summary: "services permanently use the quota that a job needs",
    since: "0.1.0",
    check: Plain(check),
    explains: &[&workloads::insufficient_capacity::RULE],
    on_manifests: &[Projected, SharedCapacity],
    ..rule!("quota-held-by-services")
};

fn check(cx: &Context, report: &mut Report) {
    let mut by_quota: BTreeMap<(QueueId, usize), (Share, Vec<&Workload>)> = BTreeMap::new();
    for (_, workload, _) in cx.workloads() {
        let Some((queue, pool)) = workload.queue.zip(cx.design.pool_of(workload)) else { continue };
        if let Some(quota) = cx.nodes.admission.quotas.in_pool(queue, pool) {
            by_quota
                .entry((queue, quota.flavor))
                .or_insert((quota.share, Vec::new()))
                .1
                .push(workload);
        }
    }
    for ((id, _), (share, workloads)) in by_quota {
        let queue = &cx.design.queues[id];
        if queue.gpus.is_some() {
            let mut held =
                HeldQuota::new(queue, share.gpus + share.borrow, workloads.iter().copied());
            held.is_whole_pool = held.limit >= gpus_in_pools(cx, queue);
            held.check(workloads.into_iter(), report);
        }
    }
}

/// The GPUs that the nodes of a queue's pools advertise.
fn gpus_in_pools(cx: &Context, queue: &Queue) -> i64 {
    let hosts = queue.pools.iter().flat_map(|pool| &cx.design.pools[*pool].hosts);
    let resources = hosts.filter_map(|host| cx.nodes.allocatable(*host)).flatten();
    resources.filter(|(name, _)| is_gpu(name)).map(|(_, count)| *count as i64).sum()
}

/// Counts the GPUs that a service uses at its minimum replica count.
fn held_gpus(service: &Workload) -> i64 {
    service.parts().iter().map(|part| gpus(part).saturating_mul(min_replicas(part))).sum()
}

/// GPUs of one replica.
fn gpus(part: &Workload) -> i64 {
    part.nodes.saturating_mul(part.gpus)
}

fn min_replicas(part: &Workload) -> i64 {
    part.autoscale().first().map_or(part.replicas, |scale| scale.min)
}

/// The part of a queue's quota that services use. Services never finish, so jobs cannot use it.
struct HeldQuota<'a> {
    queue: &'a Queue,
    /// The queue's GPU limit, including borrowed GPUs.
    limit: i64,
    /// Whether the limit already includes every GPU of the queue's pools.
    is_whole_pool: bool,
    taken: i64,
    services: Vec<&'a Workload>,
}

impl<'a> HeldQuota<'a> {
    /// Sums the GPUs of a queue's services. Stops at the first service that exceeds the limit,
    /// which the diagnostic then points to.
    fn new(queue: &'a Queue, limit: i64, workloads: impl Iterator<Item = &'a Workload>) -> Self {
        let mut all = Self { queue, limit, is_whole_pool: false, taken: 0, services: Vec::new() };
        for service in workloads.filter(|workload| workload.is_served() && held_gpus(workload) > 0)
        {
            all.taken += held_gpus(service);
            all.services.push(service);
            if all.taken > limit {
                break;
            }
        }
        all
    }

    fn check(&self, jobs: impl Iterator<Item = &'a Workload>, report: &mut Report) {
        match self.services_exceed_quota() {
            Some(diagnostic) => report.push(diagnostic),
            None => jobs
                .filter(|job| self.blocks(job))
                .for_each(|job| report.push(self.job_without_quota(job))),
        }
    }

    fn services_exceed_quota(&self) -> Option<Diagnostic> {
        let last = self.services.last().filter(|_| self.taken > self.limit)?;
        let (taken, limit) = (grouped(self.taken.into()), grouped(self.limit.into()));
        let name = &self.queue.name;
        let message = format!(
            "services in queue `{name}` need {taken} GPUs, but the queue's limit is {limit}"
        );
        Some(self.diagnostic(last, message))
    }

    /// Whether the services prevent a job from ever starting. Another rule reports jobs that exceed
    /// the whole quota.
    fn blocks(&self, job: &Workload) -> bool {
        if job.is_served() || self.services.is_empty() {
            return false;
        }
        let needed = gang_gpus(job);
        (self.limit - self.taken < needed && needed <= self.limit) && !self.is_preempted_by(job)
    }

    /// Whether the job can preempt a service with a lower priority.
    fn is_preempted_by(&self, job: &Workload) -> bool {
        self.queue.preemption != Preemption::Never
            && self.services.iter().any(|service| service.priority < job.priority)
    }

    fn job_without_quota(&self, job: &Workload) -> Diagnostic {
        let message = format!(
            "{} needs a GPU quota of {}, but services in queue `{}` leave only {} of {} free",
            job.subject(),
            grouped(gang_gpus(job).into()),
            self.queue.name,
            grouped((self.limit - self.taken).into()),
            grouped(self.limit.into())
        );
        self.diagnostic(job, message)
    }

    fn diagnostic(&self, requester: &Workload, message: String) -> Diagnostic {
        let limit = count_of(self.limit as usize, "GPU");
        let diagnostic = RULE
            .diagnostic(message)
            .at(requester.at.head, "exceeds the remaining quota")
            .at(self.queue.at.field("gpus"), format!("{limit}, including borrowed GPUs"))
            .why("services never finish, so workloads that wait for their quota are never admitted")
            .help(match self.is_whole_pool {
                true => {
                    "request fewer GPUs or add hosts, because the quota already covers all GPUs"
                }
                false => "move the services to a separate queue, or increase the quota",
            });
        self.label_services(diagnostic, requester)
    }

    fn label_services(&self, diagnostic: Diagnostic, requester: &Workload) -> Diagnostic {
        let others = self.services.iter().filter(|service| !std::ptr::eq(**service, requester));
        others.take(3).fold(diagnostic, |diagnostic, service| {
            diagnostic.at(service.at.head, format!("uses {} of the quota", held_gpus(service)))
        })
    }
}

/// Counts the GPUs that a job needs to start as a gang.
fn gang_gpus(job: &Workload) -> i64 {
    job.parts().first().map_or(0, |part| gpus(part))
}
