use serde_json::Value;

use crate::k8s::manifests::{Manifest, Object, kinds, references};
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
        let queue = unstated_queue(design, workload, &workload.namespace);
        if let Some((queue, private)) = queue.zip(first_private(design, workload)) {
            report.push(shared(design, workload, queue, private));
        }
    }

    // A file that is only checked is a member's own job.
    for manifest in cx.manifests.iter().filter(|manifest| manifest.is_delivered(design)) {
        report.extend(of_manifest(design, manifest));
    }
}

/// A queue of the namespace, unless the workload states one of them. Queues that share a namespace
/// also share its contents.
fn unstated_queue<'a>(design: &'a Design, workload: &Workload, name: &str) -> Option<&'a Queue> {
    let stated = workload.at.set("queue").and(workload.queue).map(|id| &design.queues[id]);
    let is_stated = stated.is_some_and(|queue| queue.namespaces.iter().any(|it| it == name));
    if is_stated { None } else { design.queues_in(name).next() }
}

/// The objects of a manifest choose their namespaces, so no edit of the design moves them.
fn of_manifest(design: &Design, manifest: &Manifest) -> Option<Diagnostic> {
    let workload = &design.workloads[manifest.workload];
    if !workload.sound {
        return None;
    }

    for object in &manifest.objects {
        let Some(queue) = unstated_queue(design, workload, &object.home) else { continue };
        // The label states the queue, as the field does.
        let is_queued =
            manifest.objects.iter().any(|it| it.home == object.home && it.queue().is_some());
        if !is_queued && let Some(private) = private_part(object) {
            let found = exposure(workload, queue, &object.home, private);
            return Some(
                joining(found, workload, queue).or("move the object to another namespace"),
            );
        }
    }
    None
}

fn private_part(object: &Object) -> Option<Private> {
    if object.is(kinds::SECRET) || object.is(kinds::SERVICE_ACCOUNT) {
        let subject = format!("the {} `{}`", object.kind, object.name);
        return Some(Private { subject, at: object.root.span_at("metadata.name") });
    }

    let secret = references::any_secret(&*object.root)?;
    Some(Private { subject: format!("the Secret `{}`", secret.as_str()), at: secret.span })
}

/// What the members of a queue could use if the workload joined it.
pub(super) fn exposed_by_joining(design: &Design, workload: &Workload) -> Option<String> {
    let private = first_private(design, workload)?;
    design.adds(Addition::UserAccess).then_some(private.subject)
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
    if let Some(private) = in_pod_blocks(workload) {
        return Some(private);
    }
    // The gateway reads the keys of its clients from the workload's namespace.
    if let Some(name) = design.routes_to(workload).iter().find_map(|route| route.secret()) {
        return private(format!("the Secret `{name}`"), "namespace");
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

/// A `pod` block can name them in every way that Kubernetes has.
fn in_pod_blocks(workload: &Workload) -> Option<Private> {
    let parts = workload.parts();
    for block in parts.iter().flat_map(|part| part.pod_blocks()) {
        let private = |subject| Some(Private { subject, at: block.span("") });
        if let Some(name) = references::any_secret(block.value).and_then(Value::as_str) {
            return private(format!("the Secret `{name}`"));
        }
        if let Some(name) = block.value["serviceAccountName"].as_str() {
            return private(format!("the ServiceAccount `{name}`"));
        }
    }
    None
}

fn shared(design: &Design, workload: &Workload, queue: &Queue, private: Private) -> Diagnostic {
    let (at, name) = (&workload.at, &workload.name);

    // A job that names its pool has no default queue.
    let pool = if at.set("pool").is_none() { design.pool_of(workload) } else { None };
    let pool = pool.map(|id| at.edit("pool", design.pools[id].at.path()));
    let namespace =
        if design.has_queue_in(name) { format!("{name}-private") } else { name.clone() };
    let apart = at.edit("namespace", format!("\"{namespace}\"")).and(pool);

    let found = exposure(workload, queue, &workload.namespace, private);
    joining(found.suggest(apart.noting("it then runs outside the queue")), workload, queue)
        .or("give it a queue of its own")
}

fn exposure(workload: &Workload, queue: &Queue, namespace: &str, private: Private) -> Diagnostic {
    let message = format!(
        "the members of queue `{}` could use {} of workload `{}`",
        queue.name, private.subject, workload.name
    );
    RULE.diagnostic(message)
        .at(private.at, format!("in namespace `{namespace}`"))
        .at(queue.at.head, "gives its members a Role there")
        .why("whoever can submit a job can mount the Secrets and volumes of its namespace")
}

fn joining(found: Diagnostic, workload: &Workload, queue: &Queue) -> Diagnostic {
    let edit = workload.at.edit("queue", queue.at.path());
    found.suggest(edit.noting("it then shares them with the members"))
}
