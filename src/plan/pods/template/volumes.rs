//! Builds a workload's volume mounts, volumes and PVC templates, and the init containers that fill
//! a cache from another volume before the workload starts.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::{
    ConfigMapVolumeSource, Container, EmptyDirVolumeSource, EphemeralVolumeSource,
    PersistentVolumeClaim, PersistentVolumeClaimTemplate, PersistentVolumeClaimVolumeSource,
    ResourceRequirements, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::Template;
use crate::language::design::drivers::NewVolume;
use crate::language::design::{self, Access, Addition, Controller, Design, Mount};
use crate::plan::nodes::resources::format_bytes;
use crate::plan::objects::kinds::containers::mount;
use crate::plan::objects::kinds::strings;
use crate::plan::pods::storage;
use crate::support::base::compact::IntoMap as _;
use crate::support::base::escape::shell_word;

const WEIGHTS: &str = "aic-weights";

impl Template<'_> {
    pub(super) fn mounts(&self) -> Vec<VolumeMount> {
        let declared = self.workload.mounts.iter().map(|entry| self.volume_mount(entry));
        declared.chain(self.extra_mounts()).chain(self.data_volumes().1).collect()
    }

    fn volume_mount(&self, entry: &Mount) -> VolumeMount {
        let (design, claimed) = (self.cluster.design, self.claimed(entry));
        let volume = &design.volumes[entry.volume];
        let is_restricted =
            volume.access == Access::ReadOnlyMany && claimed.access != volume.access;
        let is_read_only = entry.read_only || is_restricted;
        let sees_later_mounts = design.sees_later_mounts(self.workload, entry);
        // A directory of the host can have submounts, which `readOnly` alone leaves writable.
        let is_on_host =
            design.storages[volume.storage].mount_point().is_some() || volume.host.is_some();
        VolumeMount {
            read_only: is_read_only.then_some(true),
            recursive_read_only: (is_read_only && is_on_host && !sees_later_mounts)
                .then(|| "IfPossible".into()),
            mount_propagation: sees_later_mounts.then(|| "HostToContainer".into()),
            sub_path: storage::directory(design, volume).map(str::to_owned),
            ..mount(&claimed.name, &entry.path)
        }
    }

    /// The volume whose PVC provides a mount. The kubelet mounts a volume handle only once per pod,
    /// so volumes with the same handle use one PVC, which is writable if possible.
    fn claimed(&self, entry: &Mount) -> &design::Volume {
        let design = self.cluster.design;
        let volume = &design.volumes[entry.volume];
        let Some(handle) = design.shared_handle(volume) else { return volume };
        let mounted = self.workload.mounts.iter().map(|other| &design.volumes[other.volume]);
        let alike = mounted.filter(|other| design.shared_handle(other) == Some(handle));
        alike.min_by_key(|other| other.access == Access::ReadOnlyMany).unwrap_or(volume)
    }

    /// The mounts for `extra_volumes`.
    fn extra_mounts(&self) -> impl Iterator<Item = VolumeMount> {
        let mounts = [
            self.devices().hugepages.clone().map(|hugepages| hugepages.mount),
            self.workload.shm.map(|_| mount("shm", "/dev/shm")),
            self.uses_gds().then(|| mount(storage::DIRECT_CONFIGURATION, storage::DIRECT_FOLDER)),
            self.devices().plugin.clone().map(|plugin| plugin.mount),
            self.cluster.design.scratch_cache(self.workload).map(|path| mount(WEIGHTS, path)),
        ];
        mounts.into_iter().flatten()
    }

    /// The mounted volumes that are local to each pod if `per_host` is true, or else the shared
    /// volumes.
    fn declared_volumes(&self, per_host: bool) -> impl Iterator<Item = &design::Volume> {
        let mut seen = BTreeSet::new();
        let mounted = self.workload.mounts.iter().map(|entry| self.claimed(entry));
        mounted.filter(move |volume| volume.per_host == per_host && seen.insert(&volume.name))
    }

    /// The `volumeClaimTemplates` for a StatefulSet.
    pub fn claim_templates(&self) -> Vec<PersistentVolumeClaim> {
        let claim = |volume: &design::Volume| PersistentVolumeClaim {
            metadata: ObjectMeta { name: Some(volume.name.clone()), ..Default::default() },
            spec: Some(storage::claim(self.cluster.design, volume)),
            ..Default::default()
        };
        self.declared_volumes(true).map(claim).collect()
    }

    pub(super) fn volumes(&self) -> Vec<Volume> {
        let shared = self
            .declared_volumes(false)
            .map(|volume| pvc_volume(self.cluster.design, volume, self.keeps_group(volume)));
        shared
            .chain(self.ephemeral_volumes())
            .chain(self.extra_volumes())
            .chain(self.data_volumes().0)
            .collect()
    }

    /// Whether the pod's `fsGroup` must skip a volume that it only reads. The kubelet skips a
    /// read-only PVC, but not a read-only mount.
    fn keeps_group(&self, volume: &design::Volume) -> bool {
        let design = self.cluster.design;
        if design.volume_group(self.workload).is_none() {
            return false;
        }

        // A new disk cannot be formatted if it is attached read-only.
        let is_foreign = matches!(design.new_volume(volume), NewVolume::Foreign { .. });
        if volume.access.is_single_node() && !is_foreign {
            return false;
        }

        let mut mounts = self.workload.mounts.iter();
        !mounts.any(|mount| self.claimed(mount).name == volume.name && design.is_writable(mount))
    }

    /// Per-host volumes are ephemeral except in a StatefulSet. A finished pod's local data is not
    /// reused, and a group that loses a node must be able to start on another.
    fn ephemeral_volumes(&self) -> impl Iterator<Item = Volume> {
        let is_stateful = self.shape.controller == Controller::StatefulSet;
        let volumes = if is_stateful { Vec::new() } else { self.declared_volumes(true).collect() };
        volumes.into_iter().map(move |volume| {
            let class = if self.workload.is_served() {
                None
            } else {
                self.cluster.design.scratch_class(volume.storage, volume.part)
            };
            ephemeral(self.cluster.design, volume, class)
        })
    }

    /// The volumes that aic adds for huge pages, shared memory, cuFile, GKE's plugin and weights.
    fn extra_volumes(&self) -> impl Iterator<Item = Volume> {
        let volumes = [
            self.devices().hugepages.clone().map(|hugepages| hugepages.volume),
            self.shm_volume(),
            self.uses_gds().then(cufile_volume),
            self.devices().plugin.clone().map(|plugin| plugin.volume),
            self.cluster.design.scratch_cache(self.workload).map(|_| weights_volume()),
        ];
        volumes.into_iter().flatten()
    }

    /// Without a size, the volume can take as much as the pod's memory limit.
    fn shm_volume(&self) -> Option<Volume> {
        let size = self.workload.shm?;
        if self.workload.at.set("shm").is_some() || self.adds(Addition::DiskLimits) {
            return Some(shared_memory(size.whole()));
        }
        Some(memory("shm", "Memory".into(), None))
    }

    /// Init containers that copy new files into each cache volume.
    pub(super) fn cache_init_containers(&self, container: &Container) -> Vec<Container> {
        let design = self.cluster.design;
        let filler = |[source, cache]: [&Mount; 2]| {
            let mounts = [source, cache].map(|entry| self.volume_mount(entry));
            cache_init_container(container, &design.volumes[cache.volume].name, mounts)
        };
        design.filled_caches(self.workload).into_iter().map(filler).collect()
    }
}

fn pvc_volume(design: &Design, volume: &design::Volume, read_only: bool) -> Volume {
    let claim = PersistentVolumeClaimVolumeSource {
        claim_name: design.existing_claim(volume).unwrap_or(&volume.name).to_owned(),
        read_only: read_only.then_some(true),
    };
    Volume { name: volume.name.clone(), persistent_volume_claim: Some(claim), ..Default::default() }
}

/// A generic ephemeral volume, which is deleted with its pod.
fn ephemeral(design: &Design, volume: &design::Volume, class: Option<String>) -> Volume {
    let mut spec = storage::claim(design, volume);
    spec.storage_class_name = class.or(spec.storage_class_name);

    let template = PersistentVolumeClaimTemplate { spec, metadata: None };
    Volume {
        name: volume.name.clone(),
        ephemeral: Some(EphemeralVolumeSource { volume_claim_template: Some(template) }),
        ..Default::default()
    }
}

pub(super) fn memory(name: &str, medium: String, size_limit: Option<Quantity>) -> Volume {
    let source = EmptyDirVolumeSource { medium: Some(medium), size_limit, ..Default::default() };
    Volume { name: name.to_owned(), empty_dir: Some(source), ..Default::default() }
}

pub(super) fn shared_memory(bytes: i128) -> Volume {
    memory("shm", "Memory".into(), Some(Quantity(format_bytes(bytes))))
}

/// Unlike the container's own layer, it survives a restart of the container.
fn weights_volume() -> Volume {
    Volume { name: WEIGHTS.into(), empty_dir: Some(Default::default()), ..Default::default() }
}

/// The ConfigMap volume that contains `cufile.json`.
fn cufile_volume() -> Volume {
    let name = storage::DIRECT_CONFIGURATION;
    Volume {
        name: name.into(),
        config_map: Some(ConfigMapVolumeSource { name: name.into(), ..Default::default() }),
        ..Default::default()
    }
}

/// Copies new files to the cache. Uses the main container's resources to preserve the QoS class.
fn cache_init_container(
    container: &Container,
    name: &str,
    [source, mut cache]: [VolumeMount; 2],
) -> Container {
    // cp cannot copy a directory into itself.
    if cache.mount_path.starts_with(&format!("{}/", source.mount_path.trim_end_matches('/'))) {
        cache.mount_path = "/aic-cache".into();
    }

    let copy =
        format!("cp -ru {}/. {}/", shell_word(&source.mount_path), shell_word(&cache.mount_path));
    Container {
        name: format!("fill-{name}"),
        image: container.image.clone(),
        command: Some(strings(["sh", "-c", &copy])),
        resources: container.resources.as_ref().map(without_devices),
        security_context: container.security_context.clone(),
        volume_mounts: Some(vec![source, VolumeMount { read_only: None, ..cache }]),
        ..Default::default()
    }
}

fn without_devices(resources: &ResourceRequirements) -> ResourceRequirements {
    ResourceRequirements {
        requests: resources.requests.as_ref().map(standard_resources),
        limits: resources.limits.as_ref().map(standard_resources),
        claims: None,
    }
}

fn standard_resources(amounts: &BTreeMap<String, Quantity>) -> BTreeMap<String, Quantity> {
    let names = ["cpu", "memory", "ephemeral-storage"].into_iter();
    names.filter_map(|name| Some((name.to_owned(), amounts.get(name)?.clone()))).into_map()
}
