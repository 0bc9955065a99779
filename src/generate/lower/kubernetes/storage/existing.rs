//! The source of a PersistentVolume for an existing directory, for drivers that otherwise create
//! one. The forms are those of each driver's example of static provisioning.

use k8s_openapi::api::core::v1::{
    CSIPersistentVolumeSource, NFSVolumeSource, PersistentVolumeSpec, SecretReference,
};

use super::ceph;
use crate::generate::lower::kinds::{non_empty, string_map};
use crate::language::design::{Storage, StoragePart, StorageWord, split_server};

/// Completes `spec`. `None` for a storage whose volumes are always static.
pub(super) fn source(
    storage: &Storage,
    directory: &str,
    name: &str,
    mut spec: PersistentVolumeSpec,
) -> Option<PersistentVolumeSpec> {
    let (driver, server) = (storage.driver(), storage.file_server()?);
    let (host, export) = split_server(&server.server);
    let path = format!("{}/{directory}", export.trim_end_matches('/')).trim_matches('/').to_owned();

    let defaults = driver.mount_options.iter().map(ToString::to_string);
    spec.mount_options = non_empty(defaults.chain(server.options.iter().cloned()).collect());

    let secret = driver.secret.as_ref().zip(driver.chart).map(|(secret, chart)| SecretReference {
        name: Some(secret.name.unwrap_or(&storage.name).into()),
        namespace: Some(chart.namespace.into()),
    });

    // Only a driver's controller reads this flag. The admission policy keeps pods from writing.
    let read_only =
        spec.access_modes.iter().flatten().all(|mode| mode == "ReadOnlyMany").then_some(true);
    let mut csi =
        CSIPersistentVolumeSource { driver: driver.csi.into(), read_only, ..Default::default() };
    match storage.word() {
        // The kubelet never applies an `fsGroup` to its built-in NFS volumes.
        StorageWord::Nfs | StorageWord::Vast => {
            let server = host.trim_matches(['[', ']']).into();
            spec.nfs = Some(NFSVolumeSource { server, path: format!("/{path}"), read_only });
            return Some(spec);
        }
        StorageWord::Smb => {
            csi.volume_handle = name.into();
            csi.volume_attributes =
                Some(string_map([("source", &*server.server), ("subDir", directory)]));
            csi.node_stage_secret_ref = secret;
        }
        StorageWord::Weka => {
            csi.volume_handle = format!("dir/v1/{path}");
            csi.node_publish_secret_ref = secret;
        }
        StorageWord::Beegfs => csi.volume_handle = format!("beegfs://{host}/{path}"),
        _ => return None,
    }
    Some(PersistentVolumeSpec { csi: Some(csi), ..spec })
}

/// Source: Rook 1.20.6, Shared-Filesystem-CephFS/filesystem-storage.md, and ceph-csi,
/// docs/static-pvc.md.
pub(super) fn in_ceph(
    part: &StoragePart,
    directory: &str,
    name: &str,
) -> CSIPersistentVolumeSource {
    let attributes = string_map([
        ("clusterID", ceph::NAMESPACE),
        ("fsName", &ceph::name_of(part)),
        ("rootPath", &format!("/{directory}")),
        ("staticVolume", "true"),
    ]);
    let secret = SecretReference {
        name: Some("rook-csi-cephfs-node".into()),
        namespace: Some(ceph::NAMESPACE.into()),
    };

    CSIPersistentVolumeSource {
        driver: ceph::provisioner(part.kind).into(),
        volume_handle: name.into(),
        volume_attributes: Some(attributes),
        node_stage_secret_ref: Some(secret),
        ..Default::default()
    }
}
