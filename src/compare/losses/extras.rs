//! Finds the extras that an earlier release added by default, and that an upgrade drops.

use super::event::Event;
use super::facts::{Lost, Topic};
use super::world::World;
use crate::compare::Side;
use crate::compare::reading::releases::releases;
use crate::language::design::{Existing, Extra, Word as _};
use crate::support::base::bundle_path::PLAN;
use crate::support::versions::PROMETHEUS;

pub fn dropped_by_upgrade([old, new]: &[World; 2]) -> Vec<Lost> {
    if !old.plan.has_all_extras_unasked() {
        return Vec::new();
    }

    let mut dropped = dropped(old, new);
    // The edit that keeps the installer also restores the other defaults.
    if new.plan.becomes_layer(old.plan) {
        dropped.retain(|extra| *extra == Extra::Monitoring);
    }
    let remedy = edit_that_keeps(&dropped, old, new);

    let mut losses = Vec::new();
    for extra in &dropped {
        let how = format!("is no longer a default, so the bundle drops {}", extra.summary());
        losses.push(Lost {
            topic: Topic::Other,
            subject: format!("the extra {extra}"),
            event: Event::Changes { how, remedy: Some(remedy.clone()) },
            items: Vec::new(),
            old: PLAN.into(),
            new: Some(PLAN.into()),
        });
    }
    losses
}

/// The extras that the old bundle used, and that the new one lacks.
pub(super) fn dropped(old: &World, new: &World) -> Vec<Extra> {
    let mut all = Extra::ALL.to_vec();
    all.retain(|extra| !new.plan.allows(*extra) && is_missed(*extra, old, new));
    all
}

/// Whether the old bundle has something of the extra that the new one lacks.
fn is_missed(extra: Extra, old: &World, new: &World) -> bool {
    let loses_files = |directory: &str| {
        let has_files = |side: &Side| side.paths.iter().any(|path| path.starts_with(directory));
        has_files(old.side) && !has_files(new.side)
    };
    let loses_objects = |kind| old.all(kind).next().is_some() && new.all(kind).next().is_none();
    let loses_pages = || {
        let mut pages = old.side.paths.iter().filter(|path| path.starts_with("users/"));
        pages.any(|path| path.ends_with("/README.md") && !new.side.paths.contains(path))
    };

    match extra {
        Extra::Monitoring => {
            loses_prometheus(old, new)
                || loses_files("kubernetes/observability/")
                // An autoscaler keeps the directory, but not the alerts.
                || loses_files("kubernetes/observability/rules.yaml")
        }
        Extra::Priorities => {
            loses_objects("PriorityClass") || loses_objects("WorkloadPriorityClass")
        }
        Extra::Acceptance => loses_files("acceptance/"),
        Extra::Users => loses_pages() || loses_objects("RoleBinding"),
        Extra::Health => loses_files("kubernetes/gpu/health.yaml"),
        // These are still defaults, so somebody has removed them on purpose.
        Extra::NetworkPolicies | Extra::Hardening | Extra::Limits | Extra::Tuning => false,
    }
}

fn loses_prometheus(old: &World, new: &World) -> bool {
    let [had_chart, has_chart] =
        [old, new].map(|world| releases(world.side).contains_key(PROMETHEUS.name));
    had_chart && !has_chart && !new.plan.has_existing(Existing::Prometheus)
}

/// One edit for all extras, which changes no pod.
fn edit_that_keeps(dropped: &[Extra], old: &World, new: &World) -> String {
    let mut edit = if dropped == [Extra::Monitoring] {
        "add `observability {}` to the cluster".to_owned()
    } else {
        let mut kept = Extra::ALL.to_vec();
        kept.retain(|extra| new.plan.allows(*extra) || dropped.contains(extra));
        let names = Vec::from_iter(kept.into_iter().map(Extra::as_str));
        format!("set `extras = [{}]` in the cluster", names.join(", "))
    };

    let Some(deployed) = releases(old.side).remove(PROMETHEUS.name) else { return edit };
    if dropped.contains(&Extra::Monitoring) && old.side.metrics_class().is_none() {
        // A new volume would replace the pod, and so erase the history.
        edit += ", and write `@allow(ephemeral-metrics, \"deployed without a volume\")` above it";
        if deployed.version != PROMETHEUS.version {
            edit += "; the newer chart restarts Prometheus, which erases its history";
        }
    }
    edit
}
