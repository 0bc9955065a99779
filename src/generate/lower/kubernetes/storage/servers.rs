//! Supports external file systems and object stores. The CSI driver either creates one directory
//! per PVC or mounts the whole store as a static volume.

use k8s_openapi::api::core::v1::{
    CSIPersistentVolumeSource, HostPathVolumeSource, ObjectReference, PersistentVolume,
    PersistentVolumeClaimSpec, PersistentVolumeSpec,
};
use k8s_openapi::api::storage::v1::StorageClass;

use super::super::super::kinds::{StringMap, non_empty, string_map};
use super::super::super::object::Document;
use super::super::Input;
use super::static_class;
use crate::language::design::drivers::NewVolume;
use crate::language::design::split_server;
use crate::language::design::{Access, Design, FileServer, Storage, StorageKind, Volume};

/// How a storage backend provisions volumes.
enum Provisioning {
    /// The driver creates one directory per PVC.
    Dynamic { driver: &'static str, parameters: StringMap, options: Vec<String> },
    /// The driver mounts an existing file system or bucket.
    Static { source: Source, options: Vec<String> },
}

/// The CSI source of a static volume.
struct Source {
    driver: &'static str,
    handle: String,
    file_system: Option<&'static str>,
    attributes: Option<StringMap>,
}

fn provisioning(design: &Design, storage: &Storage) -> Option<Provisioning> {
    let mut provisioning = basic_provisioning(design, storage)?;

    match (&mut provisioning, (storage.driver().new_volume)(storage, Access::ReadWriteMany)) {
        (Provisioning::Dynamic { parameters, .. }, NewVolume::NeedsParameter { name, value }) => {
            parameters.insert(name.into(), value.into());
        }
        (Provisioning::Static { options, .. }, NewVolume::NeedsOptions(more)) => {
            options.extend(more.iter().map(ToString::to_string));
        }
        _ => {}
    }
    Some(provisioning)
}

fn basic_provisioning(design: &Design, storage: &Storage) -> Option<Provisioning> {
    let driver = storage.driver();
    let is_packaged = design.cluster.distribution.packages_driver(driver.word);

    Some(match &storage.kind {
        StorageKind::Lustre(server) if is_packaged => fsx(server),
        StorageKind::Lustre(server) => lustre(driver.csi, server),
        StorageKind::S3 { bucket, region, endpoint, .. } => {
            s3(driver.csi, bucket, region.as_deref(), endpoint.as_deref())
        }
        _ => {
            let server = storage.file_server()?;
            let mut parameters = string_map(driver.parameters?(&design.cluster, server));
            let operations = driver.secret.iter().flat_map(|secret| secret.operations);
            parameters.extend(operations.flat_map(|name| driver.secret_parameters(storage, name)));

            let defaults = driver.mount_options.iter().map(|option| (*option).to_owned());
            let options = defaults.chain(server.options.iter().cloned()).collect();
            Provisioning::Dynamic { driver: driver.csi, parameters, options }
        }
    })
}

/// Amazon FSx for Lustre.
fn fsx(server: &FileServer) -> Provisioning {
    let (host, path) = split_server(&server.server);
    let name = host.split('@').next().unwrap_or(host);
    let source = Source {
        driver: "fsx.csi.aws.com",
        handle: name.split('.').next().unwrap_or(name).to_owned(),
        file_system: None,
        attributes: Some(string_map([("dnsname", name), ("mountname", path)])),
    };
    Provisioning::Static { source, options: server.options.clone() }
}

fn lustre(driver: &'static str, server: &FileServer) -> Provisioning {
    let source = Source {
        driver,
        handle: server.server.clone(),
        file_system: Some("lustre"),
        attributes: None,
    };
    Provisioning::Static { source, options: server.options.clone() }
}

fn s3(
    driver: &'static str,
    bucket: &str,
    region: Option<&str>,
    endpoint: Option<&str>,
) -> Provisioning {
    let mut options: Vec<String> = vec!["allow-delete".into()];
    options.extend(region.map(|region| format!("region {region}")));
    if let Some(endpoint) = endpoint {
        options.extend([format!("endpoint-url {endpoint}"), "force-path-style".into()]);
    }
    let source = Source {
        driver,
        handle: bucket.to_owned(),
        file_system: None,
        attributes: Some(string_map([("bucketName", bucket)])),
    };
    Provisioning::Static { source, options }
}

/// The StorageClass for an external file system or object store.
pub(super) fn class(input: &Input, storage: &Storage) -> Option<Document> {
    let (class, pointer, reason) = match provisioning(input.design(), storage) {
        None if storage.mount_point().is_none() => return None,
        Some(Provisioning::Dynamic { driver, parameters, options }) => (
            dynamic_class(driver, parameters, options),
            "/reclaimPolicy",
            "Keeps the data if the PVC or its namespace is deleted.",
        ),
        Some(Provisioning::Static { .. }) | None => (
            static_class(),
            "/provisioner",
            "Volumes are provisioned statically. volumes.yaml defines the PersistentVolumes.",
        ),
    };
    let class = StorageClass {
        // Source: kubernetes-csi/csi-driver-nfs, deploy/storageclass.yaml.
        allow_volume_expansion: (class.provisioner == "nfs.csi.k8s.io").then_some(true),
        reclaim_policy: Some("Retain".into()),
        volume_binding_mode: Some("Immediate".into()),
        ..class
    };
    Some(input.maker.cluster(&storage.at, &storage.name, class).because(pointer, reason))
}

fn dynamic_class(driver: &str, parameters: StringMap, options: Vec<String>) -> StorageClass {
    StorageClass {
        provisioner: driver.to_owned(),
        parameters: Some(parameters),
        mount_options: non_empty(options),
        ..Default::default()
    }
}

/// The name of a static PersistentVolume. Each binds to one PVC, so there is one per namespace.
pub(super) fn volume_name(volume: &Volume, namespace: &str) -> String {
    format!("{namespace}-{}", volume.name)
}

/// The PersistentVolume for a PVC, if provisioning is static.
pub(super) fn volume(
    input: &Input,
    volume: &Volume,
    namespace: &str,
    claim: &PersistentVolumeClaimSpec,
) -> Option<Document> {
    let storage = &input.design().storages[volume.storage];
    let name = volume_name(volume, namespace);
    let spec = PersistentVolumeSpec {
        claim_ref: Some(claim_ref(volume, namespace)),
        ..spec_from_claim(claim)
    };

    let spec = match (provisioning(input.design(), storage), volume.existing_directory()) {
        (_, Some(directory)) if let Some(host) = volume.host => {
            super::local::on_host(&input.design().hosts[host].name, format!("/{directory}"), spec)
        }
        (_, Some(directory)) if let Some(mount_point) = storage.mount_point() => {
            // With this type, a pod does not start while the directory is missing.
            let path = format!("{}/{directory}", mount_point.trim_end_matches('/'));
            let path = path.trim_end_matches('/').into();
            let source = HostPathVolumeSource { path, type_: Some("Directory".into()) };
            PersistentVolumeSpec { host_path: Some(source), ..spec }
        }
        (_, Some(directory)) if let Some(part) = input.design().ceph_file_system(volume) => {
            PersistentVolumeSpec {
                csi: Some(super::existing::in_ceph(part, directory, &name)),
                ..spec
            }
        }
        (Some(Provisioning::Static { source, mut options }), directory) => {
            let prefix =
                directory.filter(|path| !path.is_empty() && storage.file_server().is_none());
            options.extend(prefix.map(|path| format!("prefix {path}/")));
            PersistentVolumeSpec {
                mount_options: non_empty(options),
                csi: Some(source.into_csi_source(&name)),
                ..spec
            }
        }
        (_, directory) => super::existing::source(storage, directory?, &name, spec)?,
    };
    let object = PersistentVolume { spec: Some(spec), ..Default::default() };
    Some(input.maker.cluster(&volume.at, &name, object))
}

/// A PersistentVolume spec that matches the PVC and retains data after the PVC is deleted.
fn spec_from_claim(claim: &PersistentVolumeClaimSpec) -> PersistentVolumeSpec {
    PersistentVolumeSpec {
        capacity: claim.resources.as_ref().and_then(|r| r.requests.clone()),
        access_modes: claim.access_modes.clone(),
        storage_class_name: claim.storage_class_name.clone(),
        persistent_volume_reclaim_policy: Some("Retain".into()),
        ..Default::default()
    }
}

/// Reserves the PersistentVolume for one PVC.
fn claim_ref(volume: &Volume, namespace: &str) -> ObjectReference {
    ObjectReference {
        kind: Some("PersistentVolumeClaim".into()),
        api_version: Some("v1".into()),
        name: Some(volume.name.clone()),
        namespace: Some(namespace.to_owned()),
        ..Default::default()
    }
}

impl Source {
    fn into_csi_source(self, volume: &str) -> CSIPersistentVolumeSource {
        CSIPersistentVolumeSource {
            driver: self.driver.into(),
            // If the attributes identify the file system, the driver uses the handle to distinguish
            // its volumes.
            volume_handle: if self.attributes.is_some() {
                format!("{}-{volume}", self.handle)
            } else {
                self.handle
            },
            fs_type: self.file_system.map(str::to_owned),
            volume_attributes: self.attributes,
            ..Default::default()
        }
    }
}
