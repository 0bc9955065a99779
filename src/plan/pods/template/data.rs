//! Secrets, ConfigMaps and project files in a pod.

use k8s_openapi::api::core::v1::{
    ConfigMap, ConfigMapEnvSource, ConfigMapKeySelector, ConfigMapVolumeSource, EnvFromSource,
    EnvVar, EnvVarSource, KeyToPath, SecretEnvSource, SecretKeySelector, SecretVolumeSource,
    Volume, VolumeMount,
};

use super::Template;
use crate::plan::objects::object::Document;
use crate::support::base::compact::IntoMap as _;

pub(super) const PROJECT: &str = "/project";

impl Template<'_> {
    pub(super) fn referenced_env(&self) -> Vec<EnvVar> {
        let mut env = Vec::new();
        for (is_secret, data) in self.workload.data_refs() {
            for (variable, key) in &data.env {
                let (name, key, mut source) =
                    (data.name.clone(), key.clone(), EnvVarSource::default());
                if is_secret {
                    source.secret_key_ref = Some(SecretKeySelector { name, key, optional: None });
                } else {
                    source.config_map_key_ref =
                        Some(ConfigMapKeySelector { name, key, optional: None });
                }
                env.push(EnvVar { name: variable.clone(), value: None, value_from: Some(source) });
            }
        }
        env
    }

    pub(super) fn env_from(&self) -> Vec<EnvFromSource> {
        let whole = self
            .workload
            .data_refs()
            .filter(|(_, data)| data.env.is_empty() && data.path.is_none());
        whole
            .map(|(is_secret, data)| EnvFromSource {
                secret_ref: is_secret
                    .then(|| SecretEnvSource { name: data.name.clone(), optional: None }),
                config_map_ref: (!is_secret)
                    .then(|| ConfigMapEnvSource { name: data.name.clone(), optional: None }),
                prefix: None,
            })
            .collect()
    }

    pub(super) fn data_volumes(&self) -> (Vec<Volume>, Vec<VolumeMount>) {
        let referenced = self.workload.data_refs().filter_map(|(is_secret, data)| {
            Some((
                data.path.as_deref()?,
                Volume {
                    secret: is_secret.then(|| SecretVolumeSource {
                        secret_name: Some(data.name.clone()),
                        ..Default::default()
                    }),
                    config_map: (!is_secret).then(|| ConfigMapVolumeSource {
                        name: data.name.clone(),
                        ..Default::default()
                    }),
                    ..Default::default()
                },
            ))
        });
        let project = self.files_name().map(|name| {
            let items = self.workload.files.iter().enumerate().map(|(index, path)| KeyToPath {
                key: file_key(index),
                path: path.clone(),
                ..Default::default()
            });
            let source = ConfigMapVolumeSource {
                name,
                items: Some(items.collect()),
                default_mode: Some(0o555),
                ..Default::default()
            };
            (PROJECT, Volume { config_map: Some(source), ..Default::default() })
        });
        referenced
            .chain(project)
            .chain(
                self.devices()
                    .topology
                    .iter()
                    .map(|file| (&*file.mount.mount_path, file.volume.clone())),
            )
            .enumerate()
            .map(|(index, (path, volume))| {
                let name = format!("aic-data-{index}");
                (
                    Volume { name: name.clone(), ..volume },
                    VolumeMount {
                        name,
                        mount_path: path.into(),
                        read_only: Some(true),
                        ..Default::default()
                    },
                )
            })
            .unzip()
    }

    /// The name depends on the contents, so that a change restarts services and leaves running jobs
    /// alone.
    fn files_name(&self) -> Option<String> {
        self.workload.files.first()?;
        let hash = xxhash_rust::xxh3::xxh3_64(&Vec::from_iter(self.workload.file_bytes()).join(&0));
        Some(format!("{}-files-{:08x}", self.workload.name, hash >> 32))
    }

    pub fn files_config_map(&self) -> Option<Document> {
        let workload = self.workload;
        let data = workload
            .file_contents
            .iter()
            .enumerate()
            .filter(|(index, _)| !workload.binary_files.contains_key(index))
            .map(|(index, text)| (file_key(index), text.to_string()));
        let binary = workload.binary_files.iter();
        let binary =
            binary.map(|(n, bytes)| (file_key(*n), k8s_openapi::ByteString(bytes.clone())));
        Some(self.cluster.maker().namespaced(
            (&workload.at, "files"),
            &workload.namespace,
            &self.files_name()?,
            ConfigMap {
                data: Some(data.into_map()),
                binary_data: (!workload.binary_files.is_empty()).then(|| binary.into_map()),
                ..Default::default()
            },
        ))
    }
}

fn file_key(index: usize) -> String {
    format!("file-{index}")
}
