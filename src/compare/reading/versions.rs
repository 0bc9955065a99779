//! Reads the versions whose change drains a node. Since 0.14, the plan lists them. In an earlier
//! bundle, they are in the files that install the programs.

use serde_json::Value;

use super::Side;
use super::plan::Plan;
use super::releases::releases;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::locked_versions::{LockedVersions, PinKey};
use crate::support::versions::{GPU_OPERATOR, Pin};

/// The images of the driver's pod, with their versions' places in a ClusterPolicy and in the values
/// of the GPU Operator's chart.
const POLICY_IMAGES: [(Pin, &str); 3] = [
    (Pin::DriverManager, "/driver/manager/version"),
    (Pin::Gdrcopy, "/gdrcopy/version"),
    (Pin::Gds, "/gds/version"),
];

/// The defaults of the charts that a layer of 0.13 can name, in the order of [`POLICY_IMAGES`].
/// Source: NVIDIA/gpu-operator, deployments/gpu-operator/values.yaml at each tag.
const CHART_DEFAULTS: [(&str, [&str; 3]); 10] = [
    ("25.10.0", ["v0.9.0", "v2.5.1", "2.26.6"]),
    ("25.10.1", ["v0.9.1", "v2.5.1", "2.26.6"]),
    ("26.3.0", ["v0.10.0", "v2.5.1", "2.27.3"]),
    ("26.3.1", ["v0.10.0", "v2.5.2", "2.27.3"]),
    ("26.3.2", ["v0.11.0", "v2.5.2", "2.27.3"]),
    ("26.3.3", ["v0.11.0", "v2.5.2", "2.27.3"]),
    ("26.7.0", ["v0.12.0", "v2.6", "2.29.4"]),
    ("26.7.1", ["v0.12.1", "v2.6", "2.29.4"]),
    ("26.7.2", ["v0.12.1", "v2.6", "2.29.4"]),
    ("26.7.3", ["v0.12.1", "v2.6", "2.29.4"]),
];

impl Side<'_> {
    /// A damaged file gives no version. The comparison with the bundle reports that file.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn deployed_versions(&self) -> LockedVersions {
        self.plan().map(|plan| self.versions_with(&plan)).unwrap_or_default()
    }

    pub(in crate::compare) fn versions_with(&self, plan: &Plan) -> LockedVersions {
        let mut found = LockedVersions::default();
        if let Some(listed) = &plan.versions {
            for (name, version) in listed {
                if let Some(key) = PinKey::parse(name) {
                    found.set(key, version);
                }
            }
            return found;
        }

        self.read_host_versions(&mut found);
        self.read_shared_driver(plan, &mut found);
        self.read_pool_drivers(plan, &mut found);
        for policy in self.objects("kubernetes/network/nicclusterpolicy.yaml") {
            let version = policy.spec()["ofedDriver"].string_of("version");
            found.set(PinKey::for_cluster(Pin::NicDriver), version);
        }
        found
    }

    fn read_host_versions(&self, found: &mut LockedVersions) {
        let Ok(plan) = self.install_plan() else { return };
        if let Some(release) = self.installed_release(&plan) {
            // The revision of k3s or RKE2 is not a pin.
            let patch = release.split_once('+').map_or(&*release, |(patch, _)| patch);
            found.set(PinKey::for_cluster(Pin::Kubernetes), patch);
        }

        let pins = [Pin::Containerd, Pin::Runc];
        for (pin, version) in pins.into_iter().zip(plan.kubeadm_arguments("services")) {
            found.set(PinKey::for_cluster(pin), version);
        }
    }

    /// The driver of the ClusterPolicy, which a layer's chart creates from its values.
    fn read_shared_driver(&self, plan: &Plan, found: &mut LockedVersions) {
        let policies = self.objects("kubernetes/gpu/clusterpolicy.yaml");
        let settings = match policies.first() {
            Some(policy) => policy.spec().clone(),
            None => {
                let Some(chart) = releases(self).remove(GPU_OPERATOR.name) else { return };
                read_chart_defaults(&chart.version, found);
                self.values(GPU_OPERATOR.name).unwrap_or_default()
            }
        };

        for (pin, pointer) in POLICY_IMAGES {
            if let Some(version) = settings.pointer(pointer).and_then(Value::as_str) {
                found.set(PinKey::for_cluster(pin), version);
            }
        }
        for pool in plan.pools.iter().filter(|pool| pool.gpus > 0) {
            found.set(PinKey::for_driver(&pool.name), settings["driver"].string_of("version"));
        }
    }

    fn read_pool_drivers(&self, plan: &Plan, found: &mut LockedVersions) {
        for driver in self.objects("kubernetes/gpu/nvidiadrivers.yaml") {
            let spec = driver.spec();
            found.set(PinKey::for_driver(driver.name()), spec.string_of("version"));
            for (pin, key) in [(Pin::DriverManager, "manager"), (Pin::Gdrcopy, "gdrcopy")] {
                found.set(PinKey::for_cluster(pin), spec[key].string_of("version"));
            }
        }

        for config in self.objects("kubernetes/gpu/deviceconfigs.yaml") {
            let in_object = config.spec()["driver"]["version"].as_str();
            let host = plan.hosts.iter().find(|host| host.pool == config.name());
            let machine = host.and_then(|host| plan.machines.get(host.machine?));
            let on_host = machine.and_then(|machine| machine.host_driver.as_deref());
            if let Some(version) = in_object.or(on_host) {
                found.set(PinKey::for_driver(config.name()), version);
            }
        }
    }
}

/// The images of an unknown chart stay unknown, so the comparison reports a drain for them.
fn read_chart_defaults(chart: &str, found: &mut LockedVersions) {
    let chart = chart.trim_start_matches('v');
    let Some((_, defaults)) = CHART_DEFAULTS.iter().find(|(known, _)| *known == chart) else {
        return;
    };
    for ((pin, _), version) in POLICY_IMAGES.into_iter().zip(defaults) {
        found.set(PinKey::for_cluster(pin), version);
    }
}

/// The pin and its version, if a value of the chart at `pointer` has nothing else.
pub(in crate::compare) fn only_version<'a>(
    pointer: &str,
    value: &'a Value,
) -> Option<(Pin, &'a str)> {
    let (pin, rest) = POLICY_IMAGES
        .into_iter()
        .find_map(|(pin, whole)| Some((pin, whole.strip_prefix(pointer)?)))?;
    let has_other_keys = value.as_object().is_some_and(|map| map.len() > 1);
    if has_other_keys { None } else { Some((pin, value.pointer(rest)?.as_str()?)) }
}
