//! Keeps the PVCs of a volume after its last workload is removed.

use crate::generate::Compilation;
use crate::language::design::{Design, Volume};
use crate::support::base::{Id, Sources};

/// Gives each unmounted volume the namespaces of its PVCs in the previous bundle, because the
/// design no longer names them. Returns whether the design changed.
pub fn retain(c: &mut Compilation, previous: &dyn Sources) -> bool {
    let unmounted = unmounted(&c.design);
    if unmounted.is_empty() {
        return false;
    }

    let files = |path: &str| Ok(previous.read(path));
    let objects = crate::k8s::manifests::bundled::read(&files, "kubernetes/storage/volumes.yaml")
        .unwrap_or_default();

    let mut changed = false;
    for id in unmounted {
        let name = &c.design.volumes[id].name;
        let claims = objects
            .iter()
            .map(|object| &object.value["metadata"])
            .filter(|metadata| metadata["name"] == **name);
        let namespaces: Vec<String> = claims
            .filter_map(|metadata| metadata["namespace"].as_str())
            .filter(|namespace| {
                crate::support::base::names::dns_label_fault(namespace, 63).is_none()
            })
            .map(str::to_owned)
            .collect();

        if !namespaces.is_empty() {
            c.design_mut().volumes[id].namespaces = namespaces;
            changed = true;
        }
    }
    changed
}

/// The volumes for which [`retain`] reads the previous bundle.
pub fn unmounted(design: &Design) -> Vec<Id<Volume>> {
    let is_mounted = |id| design.workloads_mounting(id).next().is_some();
    let is_implicit = |volume: &Volume| !volume.per_host && volume.at.set("namespaces").is_none();
    let all = design.volumes.with_ids();
    all.filter(|(id, volume)| is_implicit(volume) && !is_mounted(*id)).map(|(id, _)| id).collect()
}
