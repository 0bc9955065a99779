//! Generates StorageClasses for volumes stored in host directories. Sources: the examples in
//! longhorn/longhorn 1.12, rancher/local-path-provisioner 0.0.37 and
//! openebs/dynamic-localpv-provisioner 4.0.

use k8s_openapi::api::storage::v1::StorageClass;

use super::super::Input;
use crate::generate::lower::kinds::{StringMap, string_map};
use crate::generate::lower::object::Document;
use crate::language::design::distributions::K3S_CLASS;
use crate::language::design::{Longhorn, Storage};

fn class(input: &Input, storage: &Storage, parameters: Option<StringMap>) -> Document {
    let is_local = storage.is_of_one_host();
    let class = StorageClass {
        provisioner: storage.driver().csi.into(),
        parameters,
        reclaim_policy: Some("Retain".into()),
        volume_binding_mode: Some(
            if is_local { "WaitForFirstConsumer" } else { "Immediate" }.into(),
        ),
        // Nothing enforces the size of a directory, but the API server needs this to accept one.
        allow_volume_expansion: Some(true),
        ..Default::default()
    };
    input
        .maker
        .cluster(&storage.at, &storage.name, class)
        .because("/reclaimPolicy", "Keeps the data if the PVC or its namespace is deleted.")
}

pub fn longhorn(input: &Input, storage: &Storage, config: &Longhorn) -> Document {
    let replicas = config.replicas.to_string();
    let parameters = string_map([
        ("numberOfReplicas", &*replicas),
        ("staleReplicaTimeout", "30"),
        ("fsType", "ext4"),
    ]);
    class(input, storage, Some(parameters))
}

/// k3s includes this provisioner, with a preset directory and the `local-path` StorageClass.
pub fn local_path(input: &Input, storage: &Storage) -> Option<Document> {
    let is_k3s = input.design().cluster.distribution.packages_driver(storage.word());
    if is_k3s {
        let class = class(input, storage, None);
        if storage.name != K3S_CLASS {
            return Some(class);
        }
        let is_replaced = input.design().replaces_local_path();
        return is_replaced.then(|| class.annotation("defaultVolumeType", "local"));
    }

    let parameters = storage.folder().map(|path| string_map([("nodePath", path)]));
    Some(class(input, storage, parameters))
}

/// The class of k3s, without its mark as the default. Source: k3s-io/k3s, local-storage.yaml.
pub fn k3s_class(input: &Input) -> Option<Document> {
    let storage = input.design().local_path_replacement().filter(|it| it.name != K3S_CLASS)?;

    let class = StorageClass {
        provisioner: "rancher.io/local-path".into(),
        reclaim_policy: Some("Retain".into()),
        volume_binding_mode: Some("WaitForFirstConsumer".into()),
        allow_volume_expansion: Some(true),
        ..Default::default()
    };
    let document =
        input.maker.cluster(&storage.at, K3S_CLASS, class).annotation("defaultVolumeType", "local");
    Some(document.because("", "Replaces the class of k3s, which would be a second default."))
}

pub fn openebs(input: &Input, storage: &Storage) -> Document {
    let path = storage.folder().unwrap_or_default();
    class(input, storage, None).annotation("openebs.io/cas-type", "local").annotation(
        "cas.openebs.io/config",
        format!("- name: StorageType\n  value: hostpath\n- name: BasePath\n  value: {path}\n"),
    )
}
