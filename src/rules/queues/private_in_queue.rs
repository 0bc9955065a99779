use crate::language::design::{Addition, Design, Queue, Suggest as _, Workload};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1117",
    severity: Severity::Error,
    summary: "workload shares something private with a queue that it does not state",
    check: Plain(check),
    in_yaml: Unwritable("queue"),
    ..rule!("private-in-queue")
};

/// Something that every member could use, if the workload ran in their namespace.
struct Private {
    subject: String,
    at: Span,
}

fn check(cx: &Context, report: &mut Report) {
    let design = cx.design;
    if !design.adds(Addition::UserAccess) {
        return;
    }

    for (_, workload, _) in cx.workloads() {
        if workload.at.set("queue").is_some() || !design.has_queue_in(&workload.namespace) {
            continue;
        }

        let queue = design.queues_in(&workload.namespace).next();
        if let Some((queue, private)) = queue.zip(first_private(design, workload)) {
            report.push(shared(design, workload, queue, private));
        }
    }
}

/// Whether the workload has followed this rule's help, and taken a namespace of its own.
pub(super) fn is_kept_apart(design: &Design, workload: &Workload) -> bool {
    design.adds(Addition::UserAccess)
        && workload.at.set("namespace").is_some()
        && first_private(design, workload).is_some()
}

fn first_private(design: &Design, workload: &Workload) -> Option<Private> {
    let private = |subject: String, field| Some(Private { subject, at: workload.at.field(field) });

    if let Some(secret) = workload.secrets.first() {
        return private(format!("the Secret `{}`", secret.data.name), "secret");
    }
    if let Some(name) = workload.pull_secrets.first() {
        return private(format!("the Secret `{name}`"), "pull_secrets");
    }
    if let Some(account) = &workload.service_account {
        return private(format!("the ServiceAccount `{account}`"), "service_account");
    }
    // A member's pod can take the labels by which the NetworkPolicies know the workload.
    if workload.reaches.is_some() {
        return private("the network access".into(), "reaches");
    }

    // A volume that lists the namespace is meant for the members.
    let mut volumes = workload.mounts.iter().map(|mount| &design.volumes[mount.volume]);
    let volume = volumes.find(|volume| {
        volume.existing.is_some() && !volume.namespaces.contains(&workload.namespace)
    })?;
    private(format!("the volume `{}`", volume.name), "mount")
}

fn shared(design: &Design, workload: &Workload, queue: &Queue, private: Private) -> Diagnostic {
    let (at, name) = (&workload.at, &workload.name);
    let message = format!(
        "the members of queue `{}` could use {} of workload `{name}`",
        queue.name, private.subject
    );

    // A job that names its pool has no default queue.
    let pool = if at.set("pool").is_none() { design.pool_of(workload) } else { None };
    let pool = pool.map(|id| at.edit("pool", design.pools[id].at.path()));
    let namespace =
        if design.has_queue_in(name) { format!("{name}-private") } else { name.clone() };
    let apart = at.edit("namespace", format!("\"{namespace}\"")).and(pool);

    RULE.diagnostic(message)
        .at(private.at, format!("in namespace `{}`", workload.namespace))
        .at(queue.at.head, "gives its members a Role there")
        .why("whoever can submit a job can mount the Secrets and volumes of its namespace")
        .suggest(apart.noting("it then runs outside the queue"))
        .suggest(at.edit("queue", queue.at.path()).noting("it then shares them with the members"))
        .or("give it a queue of its own")
}
