//! Reads the lock formats 1 to 3, and the bundles of the releases that wrote them.
//!
//! They name a generation of defaults instead of a version, and only this module knows what that
//! means. They also leave out some facts, which running pods depend on.

pub(super) mod bundled_rails;

use std::sync::Arc;

use crate::language::design::locked_flavors::LockedFlavors;
use crate::language::design::{Cni, Design, Lock, Minor};
use crate::plan::topology::addresses::capacity;
use crate::plan::topology::rails::{RailPlan, User};
use crate::support::base::Sources;

/// The first version that recorded the rails.
const RECORDED_RAILS: Minor = Minor(0, 6);

/// The first version that chose Calico for hosts with firewalld.
const CALICO_BESIDE_FIREWALLD: Minor = Minor(0, 9);

/// The version that introduced a generation. Version 0.4 kept the defaults of 0.3.
pub(super) fn version_of_generation(generation: u32) -> Option<Minor> {
    match generation {
        1..=3 => Some(Minor(0, generation)),
        4..=10 => Some(Minor(0, generation + 1)),
        _ => None,
    }
}

/// Reads a header such as `aic-lock 2 defaults 7`.
pub(super) fn version_of_header(line: &str) -> Option<Minor> {
    let ["aic-lock", "1" | "2" | "3", "defaults", generation] =
        Vec::from_iter(line.split_whitespace())[..]
    else {
        return None;
    };
    version_of_generation(generation.parse().ok()?)
}

/// Whether the plan of such a bundle lacks the rails, so that only its objects have them.
pub(super) fn omits_rails(version: Minor) -> bool {
    version < RECORDED_RAILS
}

fn implies_rails(lock: &Lock) -> bool {
    omits_rails(lock.version()) && lock.rails.is_empty()
}

/// Adds the rails that the locked hosts imply. This assumes that the design is the deployed one.
pub(crate) fn add_implied_rails(design: &mut Design) {
    if !implies_rails(&design.lock) {
        return;
    }

    let plan = RailPlan::with_users(design);
    let mut rails = plan.default_names_of_locked_hosts(design);
    for (id, pods) in &plan.networks {
        let network = &design.networks[*id];
        let deployed = || pods.users.iter().filter(|user| user.deployed_hosts > 0);
        let Some(advertised) = deployed().map(User::advertised).max() else { continue };

        let share = capacity(network) / deployed().map(|user| user.deployed_hosts).sum::<u128>();
        let entry = rails.networks.entry(network.written_name().into()).or_default();
        entry.block = Some((4 * advertised).min(share) as u32).filter(|size| *size > 0);
    }
    Arc::make_mut(&mut design.lock).rails = rails;
}

/// Whether the text is that of a lock file from an older minor version.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn is_older(text: &str) -> bool {
    version_in(text).is_some_and(Minor::is_older)
}

#[cfg(not(target_arch = "wasm32"))]
fn version_in(text: &str) -> Option<Minor> {
    super::text::version_of(text.lines().find(|line| line.starts_with("aic-lock "))?)
}

/// The text of an older lock file, with the entries that it lacks and that the deployed bundle
/// shows. The design can have changed since, so the bundle is the better source.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn completed(
    text: &str,
    bundle: &dyn Sources,
    deployed: &crate::language::design::locked_versions::LockedVersions,
) -> Result<String, String> {
    let (rails, flavors) = super::bundle::pod_entries(bundle)?;
    let mut added = super::versions::missing_lines(text, deployed);
    if version_in(text).is_some_and(omits_rails) && !text.lines().any(super::rails::is_entry) {
        super::rails::write(&rails, &mut added);
    }
    if !text.lines().any(super::flavors::is_entry) {
        super::flavors::write(&flavors, &mut added);
    }

    // At the end, the entries move no line that a diagnostic can name.
    Ok(format!("{}\n{added}", text.trim_end()))
}

/// The ResourceFlavors of a bundle before version 0.10, in which each name listed its pools.
pub(super) fn flavors_of_objects(bundle: &dyn Sources) -> LockedFlavors {
    let objects = bundle.read("kubernetes/scheduling/topology.yaml").unwrap_or_default();

    let mut flavors = LockedFlavors::default();
    for object in objects.split("\nkind: ").filter(|text| text.starts_with("ResourceFlavor\n")) {
        if let Some(name) = object.lines().find_map(|line| line.strip_prefix("  name: ")) {
            let name = name.trim_matches('"');
            flavors.0.insert(name.to_owned(), name.split('.').map(str::to_owned).collect());
        }
    }
    flavors
}

/// Fails if the locked cluster runs another CNI plugin than the design now gets by default.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn keep_pod_network(design: &Design) -> Result<(), String> {
    let is_implied_calico = design.cluster.at.set("pods.cni").is_none()
        && design.cluster.pods.as_ref().is_some_and(|pods| pods.cni == Cni::Calico);
    if is_implied_calico && design.lock.version() < CALICO_BESIDE_FIREWALLD {
        return Err("the upgrade would replace the CNI plugin `cilium` with `calico`; first set \
                    `pods { cni = cilium }` in the cluster"
            .into());
    }
    Ok(())
}
