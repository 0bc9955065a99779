//! Decides whether a storage driver that fences may delete the pods of a dead host.

use super::volumes::{access_of, storage_of_claim};
use super::yaml::Node;
use super::{Manifest, Object, Pods};
use crate::language::design::{Access, Component, Design, StorageId, Volume};

/// The storage and the access mode of a pod's volume. `None` if the design does not know them.
type Claim = Option<(StorageId, Access)>;

/// The drivers do so for Deployments and StatefulSets, but not for Jobs. The setting is global.
pub(crate) fn deletes_dead_pods(design: &Design, manifests: &[Manifest]) -> bool {
    let has_fencing_driver = design.storages.iter().any(|it| it.driver().lifecycle.fences);
    if !has_fencing_driver || !design.cluster.supplier(Component::StorageDrivers).is_bundle() {
        return false;
    }

    // The pods of a chart are unknown, so one of them can mount a volume of each storage.
    let mut storages = design.storages.ids().into_iter();
    if design.own_charts().next().is_some() && storages.any(|id| lacks_fence(design, id)) {
        return false;
    }

    let generated = design.workloads.iter().map(|workload| {
        Vec::from_iter(workload.mounts.iter().map(|it| of_volume(&design.volumes[it.volume])))
    });
    let written = manifests.iter().flat_map(Manifest::started);
    let written = written.map(|(object, pods)| of_template(design, manifests, object, pods));

    !generated.chain(written).any(|claims| is_partly_fenced(design, &claims))
}

/// The deletion of such a pod would also release a volume that nobody fences.
fn is_partly_fenced(design: &Design, claims: &[Claim]) -> bool {
    let fences = |storage: StorageId| design.storages[storage].driver().lifecycle.fences;
    let needs_fence = |(storage, access): (StorageId, Access)| {
        access.is_single_node() && lacks_fence(design, storage)
    };

    claims.iter().flatten().any(|(storage, _)| fences(*storage))
        && claims.iter().any(|claim| claim.is_none_or(needs_fence))
}

/// Whether a pod on another host can mount a volume that the pod of a dead host still writes to.
fn lacks_fence(design: &Design, id: StorageId) -> bool {
    let storage = &design.storages[id];
    !storage.driver().lifecycle.fences && !storage.is_of_one_host()
}

fn of_volume(volume: &Volume) -> Claim {
    Some((volume.storage, volume.access))
}

fn of_spec(design: &Design, spec: &Node) -> Claim {
    let (storage, _) = storage_of_claim(design, spec.get("storageClassName"))?;
    Some((storage, access_of(spec)))
}

fn of_template(
    design: &Design,
    manifests: &[Manifest],
    object: &Object,
    pods: &Pods,
) -> Vec<Claim> {
    let by_name = |name: &str| {
        let mut named = manifests.iter().flat_map(|manifest| manifest.named(name));
        match named.find(|it| it.kind == "PersistentVolumeClaim" && it.home == object.home) {
            Some(claim) => of_spec(design, claim.claims().next()?),
            None => of_volume(design.volumes.iter().find(|volume| volume.name == name)?),
        }
    };

    let mounted = pods.node.all("spec.volumes.*.persistentVolumeClaim.claimName");
    let templates = object.claims().map(|spec| of_spec(design, spec));
    mounted.map(|name| by_name(name.as_str())).chain(templates).collect()
}
