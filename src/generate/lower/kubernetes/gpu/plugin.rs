//! Generates `device-plugin-config.yaml`. MIG and GPU sharing are set in a named configuration per
//! pool, never in the cluster-wide default.

use k8s_openapi::api::core::v1::ConfigMap;
use serde::Serialize;

use super::super::super::kinds::{StringMap, string_map};
use super::super::super::{Artifacts, yaml};
use super::super::Input;
use super::{for_operator, pools_using};
use crate::language::design::devices::Gpus;
use crate::language::design::{self, Allocation, GpuVendor, Origin, SharingMode};

/// Generates the ConfigMap if any pool uses the device plugin.
pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    let Some(origin) = origin(input) else { return };
    let map = ConfigMap { data: Some(plugin_configs(input)), ..Default::default() };
    let document = for_operator(input, origin, "device-plugin-config", map);
    artifacts.objects("kubernetes/gpu/device-plugin-config.yaml", vec![document]);
}

/// The source of the ConfigMap: the first pool that shares GPUs, or else the first pool that uses
/// the device plugin.
fn origin<'a>(input: &'a Input<'a>) -> Option<(&'a Origin, &'static str)> {
    let (_, first, _) = pools_using(input, Allocation::DevicePlugin).next()?;
    let sharing =
        pools_using(input, Allocation::DevicePlugin).find(|(.., gpu)| gpu.sharing.is_some());
    Some(sharing.map_or((&first.at, "gpu"), |(_, pool, _)| (&pool.at, "gpu.sharing")))
}

/// A device plugin configuration, stored as a YAML string in the ConfigMap.
#[derive(Serialize)]
struct PluginConfig<'a> {
    version: &'static str,
    flags: Flags<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sharing: Option<Sharing>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Flags<'a> {
    mig_strategy: &'a str,
}

/// Exactly one field is set.
#[serde_with::skip_serializing_none]
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Sharing {
    time_slicing: Option<Slots>,
    mps: Option<Slots>,
}

#[serde_with::skip_serializing_none]
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Slots {
    rename_by_default: bool,
    fail_requests_greater_than_one: Option<bool>,
    resources: Vec<SharedResource>,
}

#[derive(Serialize)]
struct SharedResource {
    name: String,
    replicas: i64,
}

impl Sharing {
    fn of(gpus: Gpus, sharing: &design::Sharing) -> Self {
        // The plugin shares only the resources that are listed.
        let names = gpus.devices_per_gpu().into_keys();
        let slots = Slots {
            rename_by_default: sharing.rename,
            // Requesting several replicas does not give a pod more GPU time. MPS always rejects
            // such requests.
            fail_requests_greater_than_one: (sharing.mode == SharingMode::TimeSlicing)
                .then_some(true),
            resources: names
                .map(|name| SharedResource { name, replicas: sharing.replicas })
                .collect(),
        };
        match sharing.mode {
            SharingMode::TimeSlicing => Self { time_slicing: Some(slots), mps: None },
            SharingMode::Mps => Self { time_slicing: None, mps: Some(slots) },
        }
    }
}

/// The default configuration and the per-pool configurations, keyed by pool name.
pub(super) fn plugin_configs(input: &Input) -> StringMap {
    let mut configs = string_map([("default", plugin_config("none", None))]);
    for gpus in Gpus::of_vendor(input.design(), GpuVendor::Nvidia) {
        let Some(name) = gpus.plugin_config() else { continue };
        let sharing = gpus.sharing.map(|sharing| Sharing::of(gpus, sharing));
        configs.insert(name.to_owned(), plugin_config(gpus.mig_strategy(), sharing));
    }
    configs
}

fn plugin_config(mig_strategy: &str, sharing: Option<Sharing>) -> String {
    yaml::text(&PluginConfig { version: "v1", flags: Flags { mig_strategy }, sharing })
}
