//! Generates `storage/`, with StorageClasses, storage backends and workload PVCs.

mod ceph;
mod ceph_directories;
mod direct;
mod existing;
mod folders;
mod images;
mod local;
mod nfs_directory;
mod scratch;
mod servers;
mod snapshots;

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, PersistentVolumeClaimSpec};
use k8s_openapi::api::storage::v1::StorageClass;

use super::super::{Artifacts, object::Document};
use super::Input;
use crate::k8s::manifests::kinds;
use crate::language::design::{Design, Storage, StorageId, StorageKind, Volume, VolumeId};
use crate::plan::pods::storage::{claim, storage_size};
use crate::support::base::compact::map_of;

/// Generates `storage/`.
pub fn lower(input: &Input, artifacts: &mut Artifacts) {
    let d = input.design();
    for storage in d.storages.iter() {
        lower_backend(input, storage, artifacts);
    }

    let classes = d.storages.iter().flat_map(|storage| classes(input, storage));
    let mut classes =
        Vec::from_iter(classes.chain(scratch::classes(input)).chain(folders::k3s_class(input)));
    mark_default(input, &mut classes);
    artifacts.objects("kubernetes/storage/storageclasses.yaml", classes);

    let claims = d.volumes.with_ids().flat_map(|(id, volume)| claims(input, id, volume)).collect();
    artifacts.objects("kubernetes/storage/volumes.yaml", claims);
    artifacts.objects("kubernetes/storage/snapshots.yaml", snapshots::lower(input));
    artifacts.objects("kubernetes/storage/images.yaml", images::lower(input));
    artifacts.objects("kubernetes/storage/direct.yaml", direct::configurations(input));
}

/// A default class in a user's manifest takes precedence over an implied one.
fn mark_default(input: &Input, classes: &mut [Document]) {
    let Some(storage) = input.design().default_storage() else { return };
    let mut written = input
        .compilation
        .manifests
        .iter()
        .flat_map(|manifest| manifest.all_of(kinds::STORAGE_CLASS));
    if storage.is_default.is_none() && written.any(|class| kinds::is_default_class(&*class.root)) {
        return;
    }

    let name = storage.dynamic_class();
    for metadata in classes.iter_mut().map(|class| &mut class.value["metadata"]) {
        if metadata["name"].as_str() == name.as_deref() {
            metadata["annotations"][kinds::DEFAULT_CLASS] = "true".into();
        }
    }
}

/// Generates the Ceph cluster or local PersistentVolumes for storage on the design's hosts.
fn lower_backend(input: &Input, storage: &Storage, artifacts: &mut Artifacts) {
    if let Some(cluster) = storage.ceph() {
        ceph::lower(input, storage, cluster, artifacts);
    }
    if let Some(objects) = nfs_directory::objects(input, storage) {
        artifacts.objects(format!("kubernetes/storage/nfs-{}.yaml", storage.name), objects.into());
    }
    if let Some(nvme) = storage.local() {
        let file = format!("kubernetes/storage/disks-{}.yaml", storage.name);
        artifacts.objects(file, local::volumes(input, storage, nvme));
    }
}

fn classes(input: &Input, storage: &Storage) -> Vec<Document> {
    if let Some(name) = input.design().created_ebs_class(storage) {
        return vec![input.maker.cluster(&storage.at, name, ebs_class(name))];
    }

    match &storage.kind {
        StorageKind::Ceph(cluster) => {
            cluster.parts.iter().map(|part| ceph::class(input, storage, part)).collect()
        }
        StorageKind::LocalNvme(nvme) => vec![local::class(input, storage, nvme)],
        StorageKind::Longhorn(config) => vec![folders::longhorn(input, storage, config)],
        StorageKind::LocalPath(_) => folders::local_path(input, storage).into_iter().collect(),
        StorageKind::Openebs(_) => vec![folders::openebs(input, storage)],
        _ => servers::class(input, storage).into_iter().collect(),
    }
}

/// The StorageClass name for a storage backend or one of its parts.
pub fn class_of(design: &Design, storage: StorageId, part: Option<usize>) -> String {
    design.storages[storage].class(part)
}

/// A new EKS cluster has only the class `gp2`. A volume must be in the zone of its first pod.
fn ebs_class(volume_type: &str) -> StorageClass {
    StorageClass {
        provisioner: "ebs.csi.aws.com".into(),
        parameters: Some(map_of([("type".to_owned(), volume_type.to_owned())])),
        volume_binding_mode: Some("WaitForFirstConsumer".into()),
        reclaim_policy: Some("Retain".into()),
        allow_volume_expansion: Some(true),
        ..Default::default()
    }
}

/// A StorageClass for statically provisioned volumes.
fn static_class() -> StorageClass {
    StorageClass { provisioner: "kubernetes.io/no-provisioner".into(), ..Default::default() }
}

/// The namespaces whose workloads mount a volume.
pub(in crate::generate::lower) fn namespaces(design: &Design, id: VolumeId) -> BTreeSet<&str> {
    design
        .workloads_mounting(id)
        .map(|w| w.namespace.as_str())
        .chain(design.volumes[id].namespaces.iter().map(String::as_str))
        .collect()
}

/// A PVC in each namespace that mounts the volume. Per-host volumes are claimed by each pod
/// instead.
fn claims(input: &Input, id: VolumeId, volume: &Volume) -> Vec<Document> {
    if volume.per_host || input.design().existing_claim(volume).is_some() {
        return Vec::new();
    }
    let namespaces = namespaces(input.design(), id).into_iter();
    namespaces.flat_map(|namespace| claim_documents(input, volume, namespace)).collect()
}

/// The PVC in a namespace, preceded by its PersistentVolume if provisioning is static.
fn claim_documents(input: &Input, volume: &Volume, namespace: &str) -> Vec<Document> {
    let mut spec = claim(input.design(), volume);
    let existing = servers::volume(input, volume, namespace, &spec);
    spec.volume_name = existing.as_ref().map(|_| servers::volume_name(volume, namespace));
    let claim = claim_in(input, volume, namespace, spec);
    existing.into_iter().chain([with_snapshot_label(claim, volume)]).collect()
}

fn claim_in(
    input: &Input,
    volume: &Volume,
    namespace: &str,
    spec: PersistentVolumeClaimSpec,
) -> Document {
    let object = PersistentVolumeClaim { spec: Some(spec), ..Default::default() };
    input
        .maker
        .namespaced(&volume.at, namespace, &volume.name, object)
        .from("/spec/resources/requests/storage", volume.at.set("size"))
        .from("/spec/accessModes/0", volume.at.set("access"))
}

/// Adds the label that the SnapshotSchedule selects, if the volume has snapshots.
fn with_snapshot_label(claim: Document, volume: &Volume) -> Document {
    if volume.snapshots.is_some() { claim.label(snapshots::NAME, &volume.name) } else { claim }
}
