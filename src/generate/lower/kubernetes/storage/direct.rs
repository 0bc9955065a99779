//! Generates `cufile.json` for pods that use GPUDirect Storage. Without this file, cuFile silently
//! falls back to copying through CPU memory.
//!
//! Source: docs.nvidia.com/gpudirect-storage, "Configuration and Troubleshooting", parameters of
//! cufile.json.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

use super::super::super::object::Document;
use super::super::Input;
use super::super::pods::file_config_map;
use crate::language::design::{Design, Storage};
use crate::plan::pods::storage::{DIRECT_CONFIGURATION, is_direct};
use crate::support::base::compact::{IntoSet as _, Order as _};

fn content(design: &Design) -> Value {
    let mut drivers = Vec::from_iter(design.storages.iter().filter(|s| s.gds).map(Storage::driver));
    drivers.order_by_key(|driver| driver.word);
    let settings = drivers.into_iter().filter_map(|driver| (driver.cufile)());
    let systems: Map<String, Value> = settings.map(|(name, value)| (name.into(), value)).collect();
    json!({
        "properties": {
            "allow_compat_mode": false, "use_poll_mode": false, "max_direct_io_size_kb": 16384
        },
        "fs": systems
    })
}

/// One ConfigMap per namespace that uses GPUDirect Storage.
pub(super) fn configurations(input: &Input) -> Vec<Document> {
    let d = input.design();
    let Some(storage) = d.storages.iter().find(|s| s.gds) else { return Vec::new() };
    let text = format!("{:#}\n", content(d));
    let namespaces = namespaces(d).into_iter();
    namespaces.map(|name| configuration(input, storage, name, &text)).collect()
}

fn namespaces(design: &Design) -> BTreeSet<&str> {
    design
        .workloads
        .iter()
        .filter(|w| is_direct(design, w))
        .map(|w| w.namespace.as_str())
        .into_set()
}

fn configuration(input: &Input, storage: &Storage, namespace: &str, text: &str) -> Document {
    let map = file_config_map("cufile.json", text);
    input.maker.namespaced((&storage.at, "gds"), namespace, DIRECT_CONFIGURATION, map).because(
        "/data",
        "`allow_compat_mode` is off, so I/O without a direct path fails instead of silently \
        copying through CPU memory.",
    )
}
