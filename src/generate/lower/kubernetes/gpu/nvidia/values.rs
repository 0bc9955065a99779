//! The ClusterPolicy of a layer, as values of the GPU Operator's chart. They have only what differs
//! from the chart's defaults, and the versions whose change would drain the nodes.
//!
//! Source: NVIDIA/gpu-operator 25.10 to 26.7, deployments/gpu-operator.

use serde_json::{Value, json};

use super::super::{mig, plugin};
use super::{Input, Policy};
use crate::generate::Compilation;
use crate::generate::lower::object::Document;
use crate::plan::addons::Release;
use crate::plan::addons::operators::gpu_operator::{self, tolerations_beside_gpus};
use crate::plan::objects::merge;

/// The fields that have the same path in the values, if the ClusterPolicy has them.
const COPIED: [&str; 12] = [
    "/cdi",
    "/hostPaths",
    "/validator/cuda",
    "/validator/plugin",
    "/validator/driver",
    "/driver/env",
    "/driver/kernelModuleConfig",
    "/toolkit/env",
    "/devicePlugin/env",
    "/migManager/env",
    "/sandboxWorkloads",
    "/ccManager/defaultMode",
];

/// The switches of operands, each with the chart's default.
const SWITCHES: [(&str, bool); 6] = [
    ("/driver/enabled", true),
    ("/toolkit/enabled", true),
    ("/devicePlugin/enabled", true),
    ("/migManager/enabled", true),
    ("/gdrcopy/enabled", false),
    ("/gds/enabled", false),
];

/// The operands that have an image.
const OPERANDS: [&str; 14] = [
    "/validator",
    "/driver",
    "/driver/manager",
    "/toolkit",
    "/devicePlugin",
    "/gfd",
    "/migManager",
    "/dcgmExporter",
    "/gdrcopy",
    "/gds",
    "/vfioManager",
    "/vfioManager/driverManager",
    "/ccManager",
    "/kataSandboxDevicePlugin",
];

/// The values file. The release has the user's values, which take precedence.
pub(in crate::generate::lower) fn chart_values(c: &Compilation, release: &Release) -> Document {
    let input = Input::new(c);
    let policy = Policy::new(&input);
    let mut values = Values { spec: json!(policy.spec()), chart: json!({}) };

    values.add_driver(&policy);
    values.add_operands(&policy);
    values.add_config_maps(&policy);
    // The toolkit of the pinned chart has a fault. Another chart keeps its own toolkit.
    let is_pinned = release.chart.version == gpu_operator::OPERATOR.chart.version;
    if is_pinned && values.spec["toolkit"]["enabled"] == true {
        values.copy("/toolkit/version");
    }
    // The mirror must have the images, so the chart may not choose others.
    if !policy.cluster().mirrors().is_empty() {
        values.pin_images();
    }
    merge::values(&mut values.chart, &release.values);

    let at = &policy.first.at;
    let document = Document::file(&values.chart, &release.source, at.head);
    explain(document.from("/driver/version", at.set("gpu.driver")))
}

struct Values {
    /// The ClusterPolicy that a bundle with an installer would have.
    spec: Value,
    chart: Value,
}

impl Values {
    fn set(&mut self, pointer: &str, value: Value) {
        let keys = pointer.rsplit('/').filter(|key| !key.is_empty());
        let nested = keys.fold(value, |inner, key| json!({ key: inner }));
        merge::values(&mut self.chart, &nested);
    }

    fn copy(&mut self, pointer: &str) {
        if let Some(value) = self.spec.pointer(pointer).cloned() {
            self.set(pointer, value);
        }
    }

    fn add_driver(&mut self, policy: &Policy) {
        if policy.host_driver {
            return;
        }

        if policy.per_pool_drivers {
            // The default NVIDIADriver would also select the nodes of nvidiadrivers.yaml.
            let per_pool = json!({ "enabled": true, "deployDefaultCR": false });
            self.set("/driver/nvidiaDriverCRD", per_pool);
        } else {
            self.copy("/driver/version");
            self.copy("/driver/kernelModuleType");
            // Otherwise, a newer chart would change these images, and so reinstall the driver.
            for operand in ["/driver/manager", "/gdrcopy", "/gds"] {
                self.copy(&format!("{operand}/version"));
            }
        }
        if policy.modules.peer_memory {
            self.copy("/driver/rdma");
        }
        self.copy("/driver/upgradePolicy");
    }

    fn add_operands(&mut self, policy: &Policy) {
        for pointer in COPIED {
            self.copy(pointer);
        }
        for (pointer, default) in SWITCHES {
            if self.spec.pointer(pointer).is_some_and(|enabled| *enabled != default) {
                self.copy(pointer);
            }
        }

        let nodes = &policy.input.compilation.nodes;
        let taints = policy.pools.iter().flat_map(|(id, ..)| &nodes.agent_taints[*id]);
        if let Some(tolerations) = tolerations_beside_gpus(taints) {
            self.set("/daemonsets/tolerations", tolerations.into());
        }
        // With sandboxes, the chart would switch every GPU to confidential computing.
        if policy.passes_gpus() {
            self.set("/ccManager/enabled", policy.is_confidential().into());
            self.copy("/vfioManager/version");
            self.copy("/vfioManager/driverManager/version");
        }
        if policy.cluster().observability {
            self.copy("/dcgmExporter/serviceMonitor/enabled");
        }
    }

    fn add_config_maps(&mut self, policy: &Policy) {
        let has_own_config = policy.pools.iter().any(|(.., gpu)| gpu.own_plugin_config());
        if has_own_config && policy.has_plugin() {
            self.copy("/devicePlugin/config");
            let data = plugin::plugin_configs(policy.input);
            self.set("/devicePlugin/config", json!({ "create": true, "data": data }));
        }

        if policy.uses_mig() {
            let strategy = gpu_operator::common_mig_strategy(policy.input.design());
            self.set("/mig/strategy", strategy.unwrap_or_default().into());
            self.copy("/migManager/config");
            let data = json!({ mig::FILE: mig::layouts_file(policy.input) });
            self.set("/migManager/config", json!({ "create": true, "data": data }));
        }
    }

    fn pin_images(&mut self) {
        for operand in OPERANDS {
            for field in ["repository", "image", "version"] {
                self.copy(&format!("{operand}/{field}"));
            }
        }

        // The operator has the same image as its validator.
        for field in ["repository", "image", "version"] {
            self.set(&format!("/operator/{field}"), self.spec["validator"][field].clone());
        }
    }
}

fn explain(document: Document) -> Document {
    let comments = [
        ("/driver/version", "The images of the workloads were checked against this driver."),
        (
            "/toolkit/version",
            "With the chart's version, a GPU pod in a user namespace does not start.",
        ),
        ("/driver/manager/version", "Another version of this image reinstalls the driver."),
        (
            "/driver/upgradePolicy",
            "A driver upgrade deletes every GPU pod on the node, so start it by hand.",
        ),
        ("/daemonsets/tolerations", "This list replaces the chart's, so it repeats that entry."),
        ("/migManager/env", super::REBOOT_COMMENT),
        (
            "/mig/strategy",
            "This overrides the strategy of each pool. If they differ, it is empty, and Helm 4 \
            needs `--server-side=false`.",
        ),
        (
            "/toolkit/env/ACCEPT_NVIDIA_VISIBLE_DEVICES_ENVVAR_WHEN_UNPRIVILEGED",
            "A container gets only the GPUs that it requests.",
        ),
        (
            "/toolkit/env/RUNTIME_CONFIG_SOURCE",
            "containerd does not start if a drop-in has a higher version than its main file.",
        ),
    ];
    comments.into_iter().fold(document, |it, (pointer, text)| it.because_if_set(pointer, text))
}
