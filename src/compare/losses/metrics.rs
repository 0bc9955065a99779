//! Finds the change that takes the volume away from the bundle's Prometheus.

use serde_json::Value;

use super::event::Event;
use super::facts::{Lost, Topic};
use super::world::{World, entries};
use crate::compare::reading::releases::releases;
use crate::compare::reading::values_file;
use crate::support::base::compact::set_of;
use crate::support::versions::PROMETHEUS;

/// Parts of the names of the settings that an extent in `aic.accept` leaves out.
const OUTSIDE_EXTENT: [&str; 9] = [
    "Selector",
    "ScrapeConfigs",
    "AlertRelabelConfigs",
    "AlertManagerConfigs",
    "Interval",
    "externalLabels",
    "remoteRead",
    "remoteWrite",
    "replicas",
];

struct Server {
    chart_version: String,
    spec: Value,
}

impl Server {
    fn of(world: &World) -> Option<Self> {
        let release = releases(world.side).remove(PROMETHEUS.name)?;
        let values: Value = serde_saphyr::from_str(&release.values).ok()?;
        let spec = values["prometheus"]["prometheusSpec"].clone();
        Some(Self { chart_version: release.version, spec })
    }

    fn class(&self) -> Option<&str> {
        self.spec["storageSpec"]["volumeClaimTemplate"]["spec"]["storageClassName"].as_str()
    }

    fn has_volume(&self) -> bool {
        let storage = &self.spec["storageSpec"];
        storage["emptyDir"].is_null() && !storage["volumeClaimTemplate"].is_null()
    }

    /// The input of the loss's extent, which is a stored format.
    fn extent(&self) -> Vec<String> {
        let is_included = |key: &str| {
            key == "nodeSelector" || !OUTSIDE_EXTENT.iter().any(|part| key.contains(part))
        };
        let settings = entries(&self.spec).filter(|(key, _)| is_included(key));
        let settings = settings.map(|(key, value)| format!("{key}: {value}"));
        set_of(settings.chain([self.chart_version.clone()])).into_iter().collect()
    }
}

pub fn loss(old: &World, new: &World) -> Option<Lost> {
    let (before, after) = (Server::of(old)?, Server::of(new)?);
    let has_copy = !before.spec["remoteWrite"].is_null();
    if has_copy || !before.has_volume() {
        return None;
    }

    let how = match after.class() {
        _ if !after.has_volume() => "stays behind on its PVC, because the new pod has no volume",
        class if class != before.class() => "cannot move to another StorageClass with its PVC",
        _ => return None,
    };
    let remedy = before
        .class()
        .map(|class| format!("set `metrics = true` on the storage of StorageClass `{class}`"));
    let file = values_file(PROMETHEUS.name);
    Some(Lost {
        topic: Topic::Other,
        subject: "the history of Prometheus".into(),
        event: Event::Changes { how: how.into(), remedy },
        items: before.extent(),
        old: file.as_str().into(),
        new: Some(file.as_str().into()),
    })
}
