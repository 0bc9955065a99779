use super::unsatisfiable_pod_affinity::exclusive_domain_count;
use crate::k8s::manifests::availability::{Strategy, Update};
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::volumes::storage_of_claim;
use crate::rules::manifest_query::ManifestPods;
use crate::rules::programs::gpus;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1620",
    severity: Severity::Warning,
    summary: "rolling update needs resources that the old pods still use",
    check: Plain(check),
    in_design: Unwritable("max_surge"),
    on_manifests: &[SharedCapacity],
    ..rule!("blocked-rollout")
};

fn check(cx: &Context, report: &mut Report) {
    let running = cx
        .manifest_pods()
        .filter(|group| group.shape.count > 0 && group.shape.placed.len() == group.shape.count);
    report.extend(
        running
            .filter(needs_surge)
            .filter_map(|group| Some(diagnostic(&group, &surge_blocker(cx, &group)?))),
    );
}

/// Whether a new pod must be ready before any old pod is removed.
fn needs_surge(group: &ManifestPods) -> bool {
    let root = &*group.object.root;
    let strategy = Strategy::read(root, root.int("spec.replicas").unwrap_or(1));
    strategy.is_some_and(|strategy| strategy.update() == Update::NeedsSurge)
}

/// Describes the resource that is not available for one extra pod.
fn surge_blocker(cx: &Context, group: &ManifestPods) -> Option<String> {
    let claims: Vec<_> = group
        .spec()
        .all("volumes.*.persistentVolumeClaim.claimName")
        .filter_map(|name| {
            cx.resolve_ref(group.object, kinds::PERSISTENT_VOLUME_CLAIM, name.as_str())
        })
        .collect();
    let is_block = |claim: &&crate::k8s::manifests::Object| {
        let storage = storage_of_claim(cx.design, claim.root.get_path("spec.storageClassName"))
            .map(|(id, part)| (&cx.design.storages[id], part));
        claim.root.has_value("spec.accessModes.*", "ReadWriteOnce")
            && storage.is_some_and(|(storage, part)| storage.is_block(part.unwrap_or(0)))
    };

    if let Some(claim) = claims.iter().copied().find(is_block)
        && group.shape.candidates.len() > 1
    {
        return Some(format!("{claim}, which only one node can attach at a time"));
    }
    if let Some(claim) =
        claims.iter().find(|claim| claim.root.has_value("spec.accessModes.*", "ReadWriteOncePod"))
    {
        return Some(format!("{claim}, which only one pod can use at a time"));
    }

    if group.may_grow(cx) {
        return None;
    }
    if !cx.nodes.has_room(group.shape) {
        let needed = devices(group);
        return Some(format!("{needed} for an extra pod, but no node has enough free capacity"));
    }
    (exclusive_domain_count(cx, group) == Some(group.shape.count))
        .then(|| "a node or topology domain without one of its pods, but all are occupied".into())
}

fn devices(group: &ManifestPods) -> String {
    let count = gpus(group.shape);
    if count > 0 { count_of(count as usize, "GPU") } else { "devices".into() }
}

fn diagnostic(group: &ManifestPods, missing: &str) -> Diagnostic {
    let root = &group.object.root;
    let field = ["spec.strategy", "spec.rolloutStrategy"].into_iter().find(|path| root.has(path));
    RULE.diagnostic_at(
        root.span_at(field.unwrap_or("spec.replicas")),
        format!("a rolling update of {} needs {missing}", group.object),
    )
    .why(
        "the new pod cannot start until an old pod stops, and no old pod stops until the new pod \
        is ready",
    )
    .help("set `maxSurge: 0` and `maxUnavailable: 1`, or use `type: Recreate`")
}
