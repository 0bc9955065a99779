use crate::k8s::manifests::autoscalers::{self, Autoscaler};
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, Pods};
use crate::language::design::{Autoscale, Pool, Workload};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::queues::ledger::Ledger;
use crate::rules::manifest_query::ManifestPods;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule, report_all};
use crate::support::base::names::{count_of, grouped};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1013",
    severity: Severity::Error,
    summary: "autoscaling settings are invalid or exceed the available capacity",
    check: Plain(check),
    opposite: Yes,
    on_manifests: &[Standalone],
    ..rule!("autoscale-bounds")
};

const FIXED_SIZE: &str = "Kueue does not scale a StatefulSet, so added pods stay gated";

fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.of_kind(&autoscalers::KINDS).filter_map(|scaler| check_manifest(cx, scaler)));
    report.extend(cx.of_kind(&autoscalers::KINDS).filter_map(|scaler| stated_replicas(cx, scaler)));
    for (id, workload, pool) in cx.workloads() {
        for (index, scale) in workload.autoscale().iter().enumerate() {
            Bounds { workload, scale, index }.check(cx, &cx.nodes.pods[id], pool, report);
        }
    }
}

/// Counts the replicas of a workload part that fit on its eligible nodes.
fn replica_capacity(cx: &Context, part: &Workload, shape: &PodShape) -> i64 {
    cx.nodes.capacity(&shape.candidates, &shape.needs()) / part.nodes.max(1)
}

/// The replica limits of one `autoscale` block.
struct Bounds<'a> {
    workload: &'a Workload,
    scale: &'a Autoscale,
    /// The index of the block in the workload.
    index: usize,
}

impl Bounds<'_> {
    fn check(&self, cx: &Context, shapes: &[PodShape], pool: &Pool, report: &mut Report) {
        if let Some(diagnostic) = self.too_low().or_else(|| self.inverted()) {
            report.push(diagnostic);
            return;
        }

        let parts = self.workload.parts().into_iter().zip(shapes);
        let diagnostics = parts.map(|(part, shape)| {
            self.fixed_size(cx, &part).or_else(|| self.too_high(cx, &part, shape, pool))
        });
        report_all(report, diagnostics);
    }

    /// Reports the first `autoscale` block of a part that its queue cannot scale.
    fn fixed_size(&self, cx: &Context, part: &Workload) -> Option<Diagnostic> {
        let is_first = part.autoscale().first() == Some(self.scale);
        if !is_first || self.scale.max < 2 || !cx.design.stays_at_one_replica(part) {
            return None;
        }

        let message = format!(
            "workload `{}` scales up to {} replicas, but Kueue starts at most one pod",
            part.name,
            grouped(self.scale.max.into())
        );
        let mount = self.workload.mount_span(|volume| cx.design.volumes[volume].per_host);
        Some(
            RULE.diagnostic_at(self.field("max"), message)
                .at(mount, "a `per_host` volume makes the workload a StatefulSet")
                .why(FIXED_SIZE)
                .help("remove `autoscale`, use a shared volume, or replace `queue` with `pool`"),
        )
    }

    /// Validates `max` against the pool's capacity. Another rule reports pods that fit on no node.
    fn too_high(
        &self,
        cx: &Context,
        part: &Workload,
        shape: &PodShape,
        pool: &Pool,
    ) -> Option<Diagnostic> {
        let scales = part.autoscale().contains(self.scale);
        let capacity = if scales { replica_capacity(cx, part, shape) } else { 0 };
        if capacity == 0 {
            return None;
        }
        if self.scale.max > capacity {
            return Some(self.with_max_fix(
                self.exceeds_capacity(part, pool, capacity),
                pool,
                capacity,
            ));
        }
        self.exceeds_quota(cx, part, shape)
    }

    /// Another rule reports a minimum that exceeds the quota.
    fn exceeds_quota(&self, cx: &Context, part: &Workload, shape: &PodShape) -> Option<Diagnostic> {
        let (id, quotas) = (part.queue?, &*cx.nodes.admission.quotas);
        let quota = quotas.in_pool(id, cx.design.pool_of(part)?)?;

        let charge = quotas.charge([(shape, part.most_pods() as usize)]);
        let short = Ledger::new(quotas).shortfall(quotas, id, quota, &charge)?;
        let most = (short.available * i128::from(self.scale.max) / short.needed) as i64;
        if most < self.scale.min {
            return None;
        }

        let queue = &cx.design.queues[id];
        let message = format!(
            "workload `{}` scales up to {} replicas, but queue `{}` has quota for {most}",
            part.name, self.scale.max, queue.name
        );
        Some(
            RULE.diagnostic_at(self.field("max"), message)
                .with_severity(Severity::Warning)
                .at(queue.at.head, format!("limits {}", short.resource))
                .help(format!("set `max` to {most} or less, or increase the quota")),
        )
    }

    fn path(&self, name: &str) -> String {
        match self.index {
            0 => format!("autoscale.{name}"),
            index => format!("autoscale[{index}].{name}"),
        }
    }

    fn field(&self, name: &str) -> Span {
        self.workload.at.field(&self.path(name))
    }

    fn edit(&self, name: &str) -> Option<Span> {
        self.workload.at.set(&format!("{}=", self.path(name)))
    }

    fn too_low(&self) -> Option<Diagnostic> {
        let (name, min) = (&self.workload.name, self.scale.min);
        (min < 1).then(|| {
            RULE.diagnostic(format!(
                "workload `{name}` scales down to {min} replicas, but the minimum is 1"
            ))
            .at(self.field("min"), "here")
            .help("set `min = 1`, because only running replicas report the metric")
            .fix(self.edit("min"), "1")
        })
    }

    fn inverted(&self) -> Option<Diagnostic> {
        let (name, Autoscale { min, max, .. }) = (&self.workload.name, self.scale);
        (max < min).then(|| {
            RULE.diagnostic(format!(
                "workload `{name}` sets `max = {max}`, which is less than `min = {min}`"
            ))
            .at(self.field("max"), "here")
            .help(format!("set `max` to at least {min}"))
            .fix(self.edit("max"), min.to_string())
        })
    }

    fn exceeds_capacity(&self, part: &Workload, pool: &Pool, capacity: i64) -> Diagnostic {
        let (max, hosts) = (grouped(self.scale.max.into()), count_of(pool.hosts.len(), "host"));
        RULE.diagnostic(format!(
            "workload `{}` scales up to {max} replicas, but pool `{}` has capacity for {capacity}",
            part.name, pool.name
        ))
        .at(self.field("max"), "set here")
        .at(pool.at.field("hosts"), format!("{hosts}, assuming no other workloads"))
        .why("the extra replicas stay Pending while the request queue grows")
    }

    fn with_max_fix(&self, diagnostic: Diagnostic, pool: &Pool, max: i64) -> Diagnostic {
        let growth = match &pool.nodes {
            Some(_) => "raise the pool's `nodes.max`",
            None => "add hosts",
        };
        diagnostic
            .help(format!("set `max` to {max} or less, or {growth}"))
            .fix(self.edit("max"), max.to_string())
    }
}

/// Checks an autoscaler in a user manifest.
fn check_manifest(cx: &Context, scaler: &Object) -> Option<Diagnostic> {
    let spec = scaler.root.get_path("spec")?;
    let target = scale_target(cx, scaler)?;
    if let Some(diagnostic) = check_queued_target(cx, scaler, target) {
        return Some(diagnostic);
    }

    let scaled = pods_of(cx, target)?;
    let has_defaults = cx.of_kind(&[kinds::LIMIT_RANGE]).any(|range| range.home == scaler.home);
    match spec.all("metrics.*.resource").find(|metric| lacks_request(metric, scaled.pods)) {
        Some(share) if !has_defaults => Some(unrequested(scaler, scaled.object, share)),
        _ if cx.has_design() => check_max_replicas(cx, scaler, &scaled),
        _ => None,
    }
}

fn stated_replicas(cx: &Context, scaler: &Object) -> Option<Diagnostic> {
    let target = scale_target(cx, scaler)?;
    let replicas = target.root.get_path("spec.replicas")?;

    // An export has the number that the autoscaler has set.
    if target.root.has("metadata.uid") {
        return None;
    }
    let message = format!("{target} sets `replicas`, although {scaler} scales it");
    Some(
        RULE.diagnostic_at(replicas.span, message)
            .with_severity(Severity::Warning)
            .why("each apply resets the number, and so stops replicas under load")
            .help("remove `replicas`"),
    )
}

fn scale_target<'a>(cx: &Context<'a>, scaler: &Object) -> Option<&'a Object> {
    let settings = Autoscaler::read(&*scaler.root)?;
    let mut named = cx.visible_from(scaler, settings.target_name());
    named.find(|target| target.kind == settings.target_kind())
}

/// Reports an autoscaler that can resize an object whose queue admits a fixed number of pods.
fn check_queued_target(cx: &Context, scaler: &Object, target: &Object) -> Option<Diagnostic> {
    let group = cx.manifest_pods().find(|group| std::ptr::eq(group.object, target))?;
    let is_queued =
        group.queue(cx).is_some() || target.root.label("kueue.x-k8s.io/queue-name").is_some();
    if !is_queued || !cx.design.has_fixed_size(group.pods.controller) {
        return None;
    }

    // Kueue supports zero replicas, so only another positive number is a problem.
    let size = group.pods.count;
    let settings = Autoscaler::read(&*scaler.root)?;
    let (min, max) = (settings.minimum()?.max(1), settings.maximum()?);
    if min == size && max == size {
        return None;
    }

    let message = format!(
        "{scaler} scales {target}, but Kueue admits it only with {}",
        count_of(size.max(1) as usize, "pod")
    );
    Some(
        RULE.diagnostic_at(settings.spec.span_at("scaleTargetRef"), message)
            .why(FIXED_SIZE)
            .help("remove the autoscaler, or use a Deployment"),
    )
}

fn pods_of<'a>(cx: &Context<'a>, target: &Object) -> Option<ManifestPods<'a>> {
    cx.manifest_pods()
        .find(|pods| std::ptr::eq(pods.object, target) && !pods.shape.candidates.is_empty())
}

fn lacks_request(metric: &Node, pods: &Pods) -> bool {
    metric.str("target.type") == "Utilization" && !all_request(pods, metric.str("name"))
}

fn all_request(pods: &Pods, resource: &str) -> bool {
    let (containers, _) = pods.containers();
    containers.iter().all(|container| container.has(&format!("resources.*.{resource}")))
}

fn unrequested(scaler: &Object, target: &Object, share: &Node) -> Diagnostic {
    let message = format!(
        "{scaler} scales on `{}` utilisation, but a container of {target} does not request that \
        resource",
        share.str("name")
    );
    RULE.diagnostic_at(share.span_at("name"), message)
        .help("add a request for the resource to every container")
}

fn check_max_replicas(cx: &Context, scaler: &Object, group: &ManifestPods) -> Option<Diagnostic> {
    let max = Autoscaler::read(&*scaler.root)?.stated_maximum()?;
    let capacity = cx.nodes.capacity_for(group.shape);
    if group.gpus() == 0 || group.may_grow(cx) || max.as_str().parse::<i64>().ok()? <= capacity {
        return None;
    }

    let message = format!(
        "{scaler} scales up to {} pods, but the nodes have capacity for {capacity}",
        max.as_str()
    );
    let Some(pool) = group.group_without_maximum(cx) else {
        let warning = RULE.diagnostic_at(max.span, message);
        let help = format!("reduce the maximum to {capacity} or less");
        return Some(warning.with_severity(Severity::Warning).help(help));
    };

    let advice = RULE.diagnostic_at(max.span, format!("not checked: {message} now"));
    let help = format!("state `nodes {{ max = … }}` in pool `{}`, as the cloud has it", pool.name);
    Some(advice.with_severity(Severity::Advice).help(help))
}
