//! Generates `mig-parted-config.yaml`, which defines the MIG layout of each pool.

use std::collections::BTreeMap;

use serde::Serialize;

use super::super::super::{Artifacts, yaml};
use super::super::Input;
use super::super::pods::file_config_map;
use super::for_operator;
use crate::language::design::devices::Gpus;
use crate::language::design::{GpuVendor, Mig};
use crate::support::base::compact::map_of;

/// Generates the mig-parted ConfigMap if any pool uses MIG.
pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    let Some((Gpus { pool, .. }, _)) = pools(input).next() else { return };
    let map = file_config_map(FILE, layouts_file(input));
    let document = for_operator(input, (&pool.at, "gpu.mig"), "mig-parted-config", map);
    artifacts.objects("kubernetes/gpu/mig-parted-config.yaml", vec![document]);
}

/// The key of the layouts in the ConfigMap.
pub(super) const FILE: &str = "config.yaml";

pub(super) fn layouts_file(input: &Input) -> String {
    yaml::text(&mig_layouts(input))
}

fn pools<'a>(input: &'a Input<'a>) -> impl Iterator<Item = (Gpus<'a>, &'a Mig)> {
    Gpus::of_vendor(input.design(), GpuVendor::Nvidia).filter_map(|gpus| Some((gpus, gpus.mig()?)))
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct MigLayouts<'a> {
    version: &'static str,
    mig_configs: BTreeMap<&'a str, [MigLayout<'a>; 1]>,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct MigLayout<'a> {
    devices: &'static str,
    mig_enabled: bool,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    mig_devices: BTreeMap<&'a str, usize>,
}

/// One mig-parted layout per pool, selected by the node label `nvidia.com/mig.config`.
fn mig_layouts<'a>(input: &'a Input<'a>) -> MigLayouts<'a> {
    let disabled = MigLayout { devices: "all", mig_enabled: false, mig_devices: BTreeMap::new() };
    let mut mig_configs = map_of([("all-disabled", [disabled])]);
    mig_configs.extend(pools(input).map(|(gpus, mig)| (gpus.mig_config(), [layout(mig)])));
    MigLayouts { version: "v1", mig_configs }
}

fn layout(mig: &Mig) -> MigLayout<'_> {
    let mut mig_devices = BTreeMap::new();
    for profile in &mig.layout {
        *mig_devices.entry(profile.as_str()).or_insert(0) += 1;
    }
    MigLayout { devices: "all", mig_enabled: true, mig_devices }
}
