//! Makes a built-in add-on with another `version` run the images of that version.

use serde_json::{Value, json};

use super::Release;
use crate::support::base::version::Version;
use crate::support::versions::{GPU_OPERATOR, NETWORK, NETWORK_OPERATOR};

/// If an operand has no image, the GPU Operator takes it from a variable. The keys are the same in
/// the chart's values and in the ClusterPolicy. Source: NVIDIA/gpu-operator, `ImagePath` in
/// api/nvidia/v1/clusterpolicy_types.go.
const GPU_OPERANDS: [(&str, &str); 8] = [
    ("toolkit", "CONTAINER_TOOLKIT_IMAGE"),
    ("devicePlugin", "DEVICE_PLUGIN_IMAGE"),
    ("gfd", "GFD_IMAGE"),
    ("dcgmExporter", "DCGM_EXPORTER_IMAGE"),
    ("migManager", "MIG_MANAGER_IMAGE"),
    ("vfioManager", "VFIO_MANAGER_IMAGE"),
    ("ccManager", "CC_MANAGER_IMAGE"),
    ("kataSandboxDevicePlugin", "KATA_SANDBOX_DEVICE_PLUGIN_IMAGE"),
];

/// The chart itself sets the variables for these parts of a ClusterPolicy or an NVIDIADriver.
const SET_BY_CHART: [&str; 4] =
    ["validator", "driver/manager", "vfioManager/driverManager", "manager"];

/// Older charts cannot set variables for the operator.
const FIRST_CHART_WITH_ENV: &str = "26.7";

const CONFIG_MAP: &str = "aic-operand-images";

impl Release {
    /// The version that the design sets instead of the pinned one, without a `v`.
    pub(crate) fn other_version(&self) -> Option<&str> {
        let [chosen, pinned] =
            [&self.chart.version, self.pinned?.version].map(|text| text.trim_start_matches('v'));
        (chosen != pinned && self.catalogued.is_none()).then_some(chosen)
    }

    /// Whether the other version decides the images. A range names no image.
    pub(super) fn has_own_images(&self) -> bool {
        let exact = self.other_version().filter(|text| text.split('.').count() >= 3);
        let Some(version) = exact.and_then(Version::parse) else { return false };
        self.chart.name != GPU_OPERATOR.name || !version.is_before(FIRST_CHART_WITH_ENV)
    }

    /// Replaces the pinned images in the generated values.
    pub(super) fn adapt_values(&mut self) {
        let Some(pinned) = self.pinned else { return };
        if !self.has_own_images() {
            return;
        }

        let [old, new] = [pinned.version, &self.chart.version]
            .map(|text| format!("v{}", text.trim_start_matches('v')));
        replace_field(&mut self.values, "tag", &old, &new);

        // This value only pins the driver manager.
        if self.chart.name == GPU_OPERATOR.name
            && let Value::Object(all) = &mut self.values
        {
            all.shift_remove("driver");
        }
    }

    /// This follows the user's values, because they replace whole lists.
    pub(super) fn complete_values(&mut self) {
        if self.chart.name == GPU_OPERATOR.name && self.has_own_images() {
            pass_operand_images(&mut self.values);
        }
    }

    /// Replaces the pinned images in an object that configures this operator.
    pub(crate) fn adapt_object(&self, object: &mut Value) {
        let Some(version) = self.other_version() else { return };
        if !self.has_own_images() {
            return;
        }

        match object["kind"].as_str() {
            Some("ClusterPolicy" | "NVIDIADriver") if self.chart.name == GPU_OPERATOR.name => {
                remove_operand_images(object)
            }
            Some("NicClusterPolicy" | "NicNodePolicy")
                if self.chart.name == NETWORK_OPERATOR.name =>
            {
                let (.., pinned) = NETWORK;
                replace_field(
                    object,
                    "version",
                    pinned,
                    &pinned.replace(NETWORK_OPERATOR.version, version),
                );
            }
            _ => {}
        }
    }
}

fn replace_field(value: &mut Value, key: &str, old: &str, new: &str) {
    let Value::Object(fields) = value else { return };
    for (name, inner) in fields {
        if name == key && inner == old {
            *inner = new.into();
        }
        replace_field(inner, key, old, new);
    }
}

/// Only the chart knows its images. Helm writes them to a ConfigMap, which the operator reads.
fn pass_operand_images(values: &mut Value) {
    let mut config_map =
        format!("apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {CONFIG_MAP}\n");
    config_map += "  namespace: {{ .Release.Namespace }}\ndata:\n";

    let mut env = Vec::new();
    for (key, variable) in GPU_OPERANDS {
        let image = "{{ .repository }}/{{ .image }}:{{ .version }}";
        config_map +=
            &format!("  {variable}: '{{{{ with .Values.{key} }}}}{image}{{{{ end }}}}'\n");
        let source = json!({ "configMapKeyRef": { "name": CONFIG_MAP, "key": variable } });
        env.push(json!({ "name": variable, "valueFrom": source }));
    }

    let mut objects = vec![Value::from(config_map)];
    objects.extend(values["extraObjects"].as_array().into_iter().flatten().cloned());
    if let Some(stated) = values["operator"]["env"].as_array() {
        env.retain(|variable| stated.iter().all(|other| other["name"] != variable["name"]));
        env.extend(stated.clone());
    }
    let lists = json!({ "extraObjects": objects, "operator": { "env": env } });
    crate::plan::objects::merge::values(values, &lists);
}

fn remove_operand_images(object: &mut Value) {
    for path in GPU_OPERANDS.map(|(key, _)| key).into_iter().chain(SET_BY_CHART) {
        if let Some(Value::Object(operand)) = object.pointer_mut(&format!("/spec/{path}")) {
            operand
                .retain(|field, _| !matches!(field.as_str(), "repository" | "image" | "version"));
        }
    }
}
