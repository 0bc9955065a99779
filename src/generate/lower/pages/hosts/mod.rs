//! `hosts/README.md` and `control-plane/README.md`.

pub(crate) mod effects;
mod hardware;
pub(super) mod site;
mod steps;

use super::Bundle;
use super::platforms::talos;
use crate::generate::lower::control_plane::Files;
use crate::language::design::Distribution;

pub(super) const PATH: &str = "hosts/README.md";

/// Whether the page tells how to set up a host, and not only what changes on it.
pub(super) fn has_steps(bundle: &Bundle) -> bool {
    bundle.plan.is_some() || bundle.installed_distribution() == Some(Distribution::Talos)
}

pub(super) fn page(bundle: &Bundle) -> Option<String> {
    let c = bundle.c;
    let changes = effects::section(c, bundle.effects);

    let [introduction, steps] = match bundle.plan {
        Some(plan) => steps::hosts_page(c, plan),
        None if has_steps(bundle) => talos::page(c),
        None => {
            let settings = super::table::section("Host settings", &site::settings(bundle));
            if changes.is_empty() && settings.is_empty() {
                return None;
            }
            [format!("# Hosts of {}\n", c.design.cluster.name), settings]
        }
    };
    Some(introduction + &changes + &steps)
}

pub(super) fn control_plane_page(bundle: &Bundle) -> Option<String> {
    Some(steps::control_plane_page(&Files::of(bundle.c)?, bundle.plan?))
}
