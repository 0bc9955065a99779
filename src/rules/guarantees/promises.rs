//! Finds the promises that a design states.

use std::collections::BTreeSet;

use super::RULE;
use crate::language::design::{
    Access, Auth, PodSecurity, Queue, Route, ServedPort, Volume, Workload,
};
use crate::plan::simulate::shutdown;
use crate::rules::Context;
use crate::support::base::{Diagnostic, Span};

/// One stated field of a workload, a queue or the cluster.
pub struct Promise<'a> {
    /// What fails, as the start of a message.
    pub failure: String,
    pub at: Span,
    pub namespace: &'a str,
    pub workload: Option<&'a Workload>,
    pub queue: Option<&'a Queue>,
    pub volume: Option<&'a Volume>,
    pub route: Option<Route<'a>>,
    /// The port that clients must not reach directly.
    pub port: Option<ServedPort>,
    /// The time that a stopping pod needs, if it is known.
    pub seconds: Option<i64>,
    /// The directory that must be on a volume.
    pub directory: Option<&'a str>,
}

impl<'a> Promise<'a> {
    fn new(field: &str, subject: &str, at: Span) -> Self {
        Self {
            failure: format!("`{field}` of {subject} does not hold"),
            at,
            namespace: "",
            workload: None,
            queue: None,
            volume: None,
            route: None,
            port: None,
            seconds: None,
            directory: None,
        }
    }

    fn of_workload(workload: &'a Workload, field: &str, at: Span) -> Self {
        Self {
            namespace: &workload.namespace,
            workload: Some(workload),
            ..Self::new(field, &workload.subject(), at)
        }
    }

    fn of_queue(queue: &'a Queue, namespace: &'a str, field: &str, at: Span) -> Self {
        Self {
            namespace,
            queue: Some(queue),
            ..Self::new(field, &format!("queue `{}`", queue.name), at)
        }
    }

    fn of_route(route: Route<'a>, field: &str, at: Span) -> Self {
        let promise = Self::of_workload(route.workload, field, at);
        Self { port: Some(route.port.clone()), route: Some(route), ..promise }
    }

    /// The promise fails for certain. Its guarantee decides whether that stays an error.
    pub(super) fn broken(&self, reason: &str) -> Diagnostic {
        self.doubted(reason).with_severity(crate::support::base::Severity::Error)
    }

    /// The promise fails unless the user's program differs from what `aic` assumes.
    pub(super) fn doubted(&self, reason: &str) -> Diagnostic {
        RULE.diagnostic(format!("{}, because {reason}", self.failure)).at(self.at, "stated here")
    }
}

pub fn auth<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    let mut all = Vec::new();
    for route in cx.design.routes() {
        // Any other application with `auth = own` checks every client itself.
        if matches!(route.port.auth, Auth::Keys | Auth::Login) || route.guarding_engine().is_some()
        {
            let at = route.at("auth");
            all.push(Promise::of_route(route, "auth", at));
        }
    }
    all
}

pub fn callers<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    let mut all = Vec::new();
    for route in cx.design.routes() {
        if !route.callers().is_empty() {
            let at = route.at(if route.port.from.is_empty() { "expose" } else { "from" });
            all.push(Promise::of_route(route, "from", at));
        }
    }

    for (_, workload, _) in cx.workloads() {
        for (_, port) in workload.all_ports() {
            if port.names_callers {
                let at = workload.at.field(&format!("{}.namespaces", port.key));
                all.push(Promise {
                    port: Some(port),
                    ..Promise::of_workload(workload, "namespaces", at)
                });
            }
        }
    }
    all
}

pub fn reaches<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    let mut all = of_queues(cx, &["reaches"]);
    for (_, workload, _) in cx.workloads() {
        all.extend(
            workload.at.set("reaches").map(|at| Promise::of_workload(workload, "reaches", at)),
        );
    }

    // `login` isolates the queues.
    all.extend(
        cx.design.cluster.at.set("login").map(|at| Promise::new("login", "the cluster", at)),
    );
    all
}

pub fn quota<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    of_queues(cx, &["gpus", "quota", "resources"])
}

pub fn time_limit<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    of_queues(cx, &["time_limit"])
}

/// One promise for each namespace of each queue that states one of the fields.
fn of_queues<'a>(cx: &Context<'a>, fields: &[&str]) -> Vec<Promise<'a>> {
    let mut all = Vec::new();
    for (_, queue) in cx.queues() {
        let stated = fields.iter().find_map(|field| Some((field, queue.at.set(field)?)));
        let Some((field, at)) = stated else { continue };
        all.extend(queue.namespaces.iter().map(|name| Promise::of_queue(queue, name, field, at)));
    }
    all
}

/// The cluster's setting that limits the users of all queues.
pub fn limit_on_users(cx: &Context) -> Option<Span> {
    let cluster = &cx.design.cluster;
    match cluster.at.set("security.pod_security") {
        Some(level) if cluster.pod_security != PodSecurity::Privileged => Some(level),
        _ => cluster.at.set("login"),
    }
}

pub fn members<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    let mut all = Vec::new();
    for (_, queue) in cx.queues() {
        let Some(at) = queue.at.set("groups").or(queue.at.set("users")).or(limit_on_users(cx))
        else {
            continue;
        };
        for namespace in &queue.namespaces {
            all.push(Promise {
                failure: format!("the members of queue `{}` can start privileged pods", queue.name),
                ..Promise::of_queue(queue, namespace, "users", at)
            });
        }
    }
    all
}

pub fn retention<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    match cx.design.cluster.at.set("observability.retention") {
        // An incomplete design has no Helm values.
        Some(at) if cx.whole && !cx.design.pools.is_empty() => {
            vec![Promise::new("retention", "the metrics", at)]
        }
        _ => Vec::new(),
    }
}

pub fn timeout<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    let mut all = Vec::new();
    for (_, workload, _) in cx.workloads() {
        if let Some((seconds, at)) = workload.stated_timeout() {
            let seconds = i64::try_from(seconds).ok();
            all.push(Promise { seconds, ..Promise::of_workload(workload, "timeout", at) });
        }
    }
    all
}

pub fn checkpoints<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    let mut all = Vec::new();
    for (job, checkpoint) in crate::rules::storage::checkpoints(cx) {
        let mount = job.mounts.iter().find(|mount| mount.volume == checkpoint.volume);
        all.push(Promise {
            failure: format!("{} can lose a checkpoint", job.subject()),
            seconds: shutdown::likely_write(cx.design, cx.topology, job),
            directory: mount.map(|mount| &*mount.path),
            ..Promise::of_workload(job, "checkpoint", job.at.field("checkpoint"))
        });
    }
    all
}

pub fn weights<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    let mut all = Vec::new();
    for (_, server, _) in cx.workloads() {
        let Some(directory) = cx.design.download_directory(server) else { continue };
        all.push(Promise {
            failure: format!("{} downloads its weights at each restart", server.subject()),
            directory: Some(directory),
            ..Promise::of_workload(server, "model", server.at.field("model"))
        });
    }
    all
}

/// One promise for each `read_only_many` volume and each namespace in which users can mount it.
pub fn read_only_volumes<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    if !cx.design.has_read_only_volumes() || !cx.design.restricts_users() {
        return Vec::new();
    }

    let (mut all, mut seen) = (Vec::new(), BTreeSet::new());
    for (_, queue) in cx.queues() {
        for namespace in queue.namespaces.iter().filter(|name| seen.insert(*name)) {
            let claims = cx.design.claims_in(namespace);
            for volume in claims.filter(|volume| volume.access == Access::ReadOnlyMany) {
                all.push(Promise {
                    failure: format!("users can write to the read-only volume `{}`", volume.name),
                    volume: Some(volume),
                    ..Promise::of_queue(queue, namespace, "access", volume.at.field("access"))
                });
            }
        }
    }
    all
}

pub fn groups<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    let mut all = of_queues(cx, &["groups"]);
    all.retain(|promise| promise.queue.is_some_and(|queue| !queue.groups.is_empty()));
    all
}

/// The members of all queues use a file server only through their mounts. One cause breaks this for
/// all servers, so only the first gets a promise.
pub fn file_servers<'a>(cx: &Context<'a>) -> Vec<Promise<'a>> {
    let server = cx.storages().find(|(_, storage)| storage.file_server().is_some());
    let (Some((_, storage)), Some((_, queue))) = (server, cx.queues().next()) else {
        return Vec::new();
    };
    if !cx.design.has_users() {
        return Vec::new();
    }

    let failure = format!(
        "the members of a queue can reach the server of storage `{}` outside a mount",
        storage.name
    );
    let promise = Promise::of_queue(queue, queue.default_namespace(), "", storage.at.head);
    vec![Promise { failure, ..promise }]
}
