//! How a pod claims and mounts the volumes of a design.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{PersistentVolumeClaimSpec, VolumeResourceRequirements};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;

use crate::language::design::{Access, Design, StorageKind, Volume, Workload};
use crate::plan::nodes::resources::format_bytes;
use crate::plan::objects::kinds::strings;
use crate::support::base::compact::map_of;

/// The ConfigMap with `cufile.json`, and its volume in a pod.
pub const DIRECT_CONFIGURATION: &str = "cufile";

/// The mount path of the ConfigMap.
pub const DIRECT_FOLDER: &str = "/etc/cufile";

/// Whether a workload mounts a volume that uses GPUDirect Storage.
pub fn is_direct(design: &Design, workload: &Workload) -> bool {
    workload.mounts.iter().any(|mount| design.storages[design.volumes[mount.volume].storage].gds)
}

/// The PVC spec for a volume.
pub fn claim(design: &Design, volume: &Volume) -> PersistentVolumeClaimSpec {
    PersistentVolumeClaimSpec {
        storage_class_name: Some(design.storages[volume.storage].class(volume.part)),
        access_modes: Some(strings([access_mode(volume.access)])),
        resources: Some(VolumeResourceRequirements {
            requests: Some(storage_size(volume.size.whole())),
            ..Default::default()
        }),
        ..Default::default()
    }
}

/// A `storage` resource list, used for PersistentVolume capacity and PVC requests.
pub fn storage_size(bytes: i128) -> BTreeMap<String, Quantity> {
    map_of([("storage".to_owned(), Quantity(format_bytes(bytes)))])
}

pub(crate) fn access_mode(access: Access) -> &'static str {
    match access {
        Access::ReadWriteMany => "ReadWriteMany",
        Access::ReadOnlyMany => "ReadOnlyMany",
        Access::ReadWriteOncePod => "ReadWriteOncePod",
        Access::ReadWriteOnce => "ReadWriteOnce",
    }
}

/// The `subPath` of a volume in a file system that is mounted whole. The kubelet creates it.
pub fn directory<'a>(design: &Design, volume: &'a Volume) -> Option<&'a str> {
    matches!(design.storages[volume.storage].kind, StorageKind::Lustre(_))
        .then(|| volume.existing_directory().unwrap_or(&volume.name))
        .filter(|directory| !directory.is_empty())
}
