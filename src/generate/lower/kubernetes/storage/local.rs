//! Exposes local disks through TopoLVM or static PersistentVolumes.

use k8s_openapi::api::core::v1::{
    LocalVolumeSource, PersistentVolume, PersistentVolumeSpec, VolumeNodeAffinity,
};
use k8s_openapi::api::storage::v1::StorageClass;

use super::super::super::kinds::{nodes_with, string_map, strings};
use super::super::super::object::Document;
use super::super::{Input, explain_first};
use super::{static_class, storage_size};
use crate::language::design::{HostId, LocalNvme, Provisioner, Storage};
use crate::plan::pods::storage::access_mode;
use crate::plan::topology::storage::mounted;

/// The StorageClass for local disks.
pub(super) fn class(input: &Input, storage: &Storage, nvme: &LocalNvme) -> Document {
    let (class, reason) = match nvme.provisioner {
        Provisioner::Topolvm => (
            topolvm_class(storage),
            "Schedules the pod first, then creates the volume on that node's disks.",
        ),
        Provisioner::Static => {
            (static_class(), "Schedules the pod first, then binds a disk on that node.")
        }
    };
    let volume_binding_mode = Some("WaitForFirstConsumer".into());
    let class = StorageClass { volume_binding_mode, ..class };
    input.maker.cluster(&storage.at, &storage.name, class).because("/volumeBindingMode", reason)
}

fn topolvm_class(storage: &Storage) -> StorageClass {
    StorageClass {
        provisioner: "topolvm.io".into(),
        reclaim_policy: Some("Retain".into()),
        allow_volume_expansion: Some(true),
        parameters: Some(string_map([
            ("topolvm.io/device-class", storage.name.as_str()),
            ("csi.storage.k8s.io/fstype", "xfs"),
        ])),
        ..Default::default()
    }
}

/// One PersistentVolume per file system that the host script creates. A file system covers either
/// one disk or all of the host's disks.
pub(super) fn volumes(input: &Input, storage: &Storage, nvme: &LocalNvme) -> Vec<Document> {
    if nvme.provisioner != Provisioner::Static {
        return Vec::new();
    }
    let volumes = nvme.hosts.iter().flat_map(|host| volumes_of_host(input, storage, nvme, *host));
    explain_first(
        volumes.collect(),
        "/spec/persistentVolumeReclaimPolicy",
        "Keeps the data after the PVC is deleted. To reuse a released volume, empty it and delete \
        its claimRef.",
    )
}

fn volumes_of_host(
    input: &Input,
    storage: &Storage,
    nvme: &LocalNvme,
    host: HostId,
) -> Vec<Document> {
    let d = input.design();
    let access = access_mode(d.static_access(storage));
    let host_name = &d.hosts[host].name;
    let disks = mounted(d, storage, nvme, host).into_iter().enumerate();
    disks
        .map(|(n, (path, size))| {
            let access_modes = Some(strings([access]));
            let spec =
                Some(PersistentVolumeSpec { access_modes, ..spec(storage, host_name, path, size) });
            let name = format!("{}-{host_name}-{n}", storage.name);
            let object = PersistentVolume { spec, ..Default::default() };
            input.maker.cluster(&storage.at, &name, object)
        })
        .collect()
}

/// The PersistentVolume spec for a local file system of `size` bytes.
fn spec(storage: &Storage, host: &str, path: String, size: i128) -> PersistentVolumeSpec {
    let spec = PersistentVolumeSpec {
        capacity: Some(storage_size(size)),
        persistent_volume_reclaim_policy: Some("Retain".into()),
        storage_class_name: Some(storage.name.clone()),
        ..Default::default()
    };
    on_host(host, path, spec)
}

pub(super) fn on_host(
    host: &str,
    path: String,
    spec: PersistentVolumeSpec,
) -> PersistentVolumeSpec {
    PersistentVolumeSpec {
        local: Some(LocalVolumeSource { path, fs_type: None }),
        node_affinity: Some(VolumeNodeAffinity {
            required: Some(nodes_with("kubernetes.io/hostname", &[host])),
        }),
        ..spec
    }
}
