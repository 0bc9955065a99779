//! Services never release the GPUs of their minimum replicas. This rule reports a queue whose
//! services exceed its quota. Otherwise, it reports each job that does not fit in the remaining
//! quota and cannot preempt a service.

use std::collections::BTreeMap;

use crate::language::design::{Preemption, Queue, QueueId};
use crate::rules::pods::Pod;

use crate::plan::nodes::queues::Share;
use crate::plan::nodes::resources::is_gpu;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule, workloads};
use crate::support::base::names::{count_of, grouped};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1109",
    severity: Severity::Error,
    summary: "services permanently use the quota that a job needs",
    check: Plain(check),
    explains: &[&workloads::insufficient_capacity::RULE],
    on_manifests: &[AsPods, FinalPods, SharedCapacity],
    ..rule!("quota-held-by-services")
};

fn check(cx: &Context, report: &mut Report) {
    let pods = cx.pods();
    let mut by_quota: BTreeMap<(QueueId, usize), (Share, Vec<User>)> = BTreeMap::new();
    for roles in pods.chunk_by(|a, b| a.part().is_some() && std::ptr::eq(a.workload, b.workload)) {
        let Some(queue) = roles[0].queue(cx) else { continue };
        if let Some(quota) =
            roles[0].pool_id.and_then(|pool| cx.nodes.admission.quotas.in_pool(queue, pool))
        {
            let (_, users) = by_quota.entry((queue, quota.flavor)).or_insert((quota.share, vec![]));
            users.push(User::of(roles));
        }
    }

    for ((id, _), (share, users)) in by_quota {
        let queue = &cx.design.queues[id];
        if queue.gpus.is_some() {
            let mut held = HeldQuota::new(queue, share.gpus + share.borrow, &users);
            held.is_whole_pool = held.limit >= gpus_in_pools(cx, queue);
            held.check(&users, report);
        }
    }
}

/// The GPUs that the nodes of a queue's pools advertise.
fn gpus_in_pools(cx: &Context, queue: &Queue) -> i64 {
    let hosts = queue.pools.iter().flat_map(|pool| &cx.design.pools[*pool].hosts);
    let resources = hosts.filter_map(|host| cx.nodes.allocatable(*host)).flatten();
    resources.filter(|(name, _)| is_gpu(name)).map(|(_, count)| *count as i64).sum()
}

/// A workload with all its roles, or one template of a manifest.
struct User<'a> {
    first: &'a Pod<'a>,
    is_service: bool,
    /// The GPUs that a service uses at its fewest replicas, or that a job needs to start.
    quota: i64,
}

impl<'a> User<'a> {
    fn of(roles: &'a [Pod<'a>]) -> Self {
        let mut gpus: i64 = 0;
        for pod in roles {
            let pods = pod.nodes.saturating_mul(pod.lasting_replicas().unwrap_or(1));
            gpus = gpus.saturating_add(pods.saturating_mul(pod.gpus));
        }
        Self { first: &roles[0], is_service: roles[0].lasting_replicas().is_some(), quota: gpus }
    }

    fn priority(&self) -> i64 {
        self.first.workload.priority
    }
}

/// The part of a queue's quota that services use. Services never finish, so jobs cannot use it.
struct HeldQuota<'a> {
    queue: &'a Queue,
    /// The queue's GPU limit, including borrowed GPUs.
    limit: i64,
    /// Whether the limit already includes every GPU of the queue's pools.
    is_whole_pool: bool,
    taken: i64,
    services: Vec<&'a User<'a>>,
}

impl<'a> HeldQuota<'a> {
    /// Sums the GPUs of a queue's services. Stops at the first service that exceeds the limit,
    /// which the diagnostic then points to.
    fn new(queue: &'a Queue, limit: i64, users: &'a [User<'a>]) -> Self {
        let mut all = Self { queue, limit, is_whole_pool: false, taken: 0, services: Vec::new() };
        for service in users.iter().filter(|user| user.is_service && user.quota > 0) {
            all.taken += service.quota;
            all.services.push(service);
            if all.taken > limit {
                break;
            }
        }
        all
    }

    fn check(&self, jobs: &[User], report: &mut Report) {
        match self.services_exceed_quota() {
            Some(diagnostic) => report.push(diagnostic),
            None => jobs
                .iter()
                .filter(|job| self.blocks(job))
                .for_each(|job| report.push(self.job_without_quota(job))),
        }
    }

    fn services_exceed_quota(&self) -> Option<Diagnostic> {
        if self.taken <= self.limit {
            return None;
        }

        let last = self.services.last()?;
        let (taken, limit) = (grouped(self.taken.into()), grouped(self.limit.into()));
        let name = &self.queue.name;
        let message = format!(
            "services in queue `{name}` need {taken} GPUs, but the queue's limit is {limit}"
        );
        Some(self.diagnostic(last, message))
    }

    /// Whether the services prevent a job from ever starting. Another rule reports jobs that exceed
    /// the whole quota.
    fn blocks(&self, job: &User) -> bool {
        if job.is_service || self.services.is_empty() {
            return false;
        }
        let needed = job.quota;
        (self.limit - self.taken < needed && needed <= self.limit) && !self.is_preempted_by(job)
    }

    /// Whether the job can preempt a service with a lower priority.
    fn is_preempted_by(&self, job: &User) -> bool {
        self.queue.preemption != Preemption::Never
            && self.services.iter().any(|service| service.priority() < job.priority())
    }

    fn job_without_quota(&self, job: &User) -> Diagnostic {
        let message = format!(
            "{} needs a GPU quota of {}, but services in queue `{}` leave only {} of {} free",
            job.first.subject(),
            grouped(job.quota.into()),
            self.queue.name,
            grouped((self.limit - self.taken).into()),
            grouped(self.limit.into())
        );
        self.diagnostic(job, message)
    }

    fn diagnostic(&self, requester: &User, message: String) -> Diagnostic {
        let limit = count_of(self.limit as usize, "GPU");
        let diagnostic = RULE
            .diagnostic(message)
            .at(requester.first.at().head, "exceeds the remaining quota")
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

    fn label_services(&self, diagnostic: Diagnostic, requester: &User) -> Diagnostic {
        let others = self
            .services
            .iter()
            .filter(|service| !std::ptr::eq(service.first.shape, requester.first.shape));
        others.take(3).fold(diagnostic, |diagnostic, service| {
            diagnostic.at(service.first.at().head, format!("uses {} of the quota", service.quota))
        })
    }
}
