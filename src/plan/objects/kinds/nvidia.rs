//! API types for the NVIDIA GPU Operator and DRA driver.

use k8s_openapi::api::core::v1::Toleration;

use super::{StringMap, custom_resources, parts};
use crate::support::versions::Image;
use k8s_openapi::api::core::v1::EnvVar;

custom_resources! {
    "nvidia.com" / "v1" {
        ClusterResourceScope ClusterPolicy { spec: ClusterPolicySpec }
    }
}

custom_resources! {
    "nvidia.com" / "v1alpha1" {
        ClusterResourceScope NVIDIADriver { spec: NVIDIADriverSpec }
    }
}

custom_resources! {
    "resource.nvidia.com" / "v1beta1" {
        NamespaceResourceScope ComputeDomain { spec: ComputeDomainSpec }
    }
}

parts! {
    ComputeDomainSpec { num_nodes: i64, channel: DomainChannel }
    DomainChannel { resource_claim_template: ClaimTemplate }
    ClaimTemplate { name: String }
    HostPaths { driver_install_dir: &'static str }
    NVIDIADriverSpec {
        default: Option<bool>,
        driver_type: &'static str,
        repository: &'static str,
        image: &'static str,
        version: String,
        kernel_module_type: &'static str,
        use_precompiled: bool,
        env: Option<Vec<EnvVar>>,
        kernel_module_config: Option<ModuleParameters>,
        rdma: PeerMemory,
        gdrcopy: Operand,
        manager: Operand,
        node_selector: StringMap,
        tolerations: Vec<Toleration>,
    }
    ClusterPolicySpec {
        operator: Operator,
        daemonsets: Daemonsets,
        cdi: Switch,
        host_paths: Option<HostPaths>,
        validator: Validator,
        driver: Driver,
        gdrcopy: Operand,
        gds: Operand,
        toolkit: Operand,
        device_plugin: Operand,
        gfd: Operand,
        mig: Option<Mig>,
        mig_manager: Operand,
        dcgm: Switch,
        dcgm_exporter: Operand,
        node_status_exporter: Switch,
        sandbox_workloads: Option<SandboxWorkloads>,
        vfio_manager: Option<VfioManager>,
        kata_sandbox_device_plugin: Option<Operand>,
        cc_manager: Option<CcManager>,
    }
    SandboxWorkloads { enabled: bool, default_workload: &'static str, mode: &'static str }
    VfioManager {
        #[serde(flatten)]
        operand: Operand,
        driver_manager: Operand,
    }
    CcManager {
        #[serde(flatten)]
        operand: Operand,
        default_mode: &'static str,
    }
    Operator {
        runtime_class: &'static str,
        #[serde(rename = "use_ocp_driver_toolkit")]
        use_ocp_driver_toolkit: Option<bool>,
    }
    Daemonsets { priority_class_name: &'static str, tolerations: Vec<Toleration> }
    Switch { enabled: bool }
    PeerMemory { enabled: bool, use_host_mofed: Option<bool> }
    ModuleParameters { name: &'static str }
    /// A component that the operator runs. The image must be set here, because aic generates the
    /// ClusterPolicy instead of using the chart's.
    Operand {
        enabled: Option<bool>,
        repository: Option<&'static str>,
        image: Option<&'static str>,
        version: Option<String>,
        config: Option<OperandConfig>,
        env: Option<Vec<Variable>>,
        service_monitor: Option<ServiceMonitor>,
    }
    Validator {
        #[serde(flatten)]
        operand: Operand,
        driver: Option<ValidatedPart>,
        plugin: Option<ValidatedPart>,
        cuda: Option<ValidatedPart>,
    }
    ValidatedPart { env: Vec<Variable> }
    Variable { name: &'static str, value: &'static str }
    OperandConfig { name: &'static str, default: &'static str }
    ServiceMonitor { enabled: bool, interval: &'static str }
    Driver {
        enabled: bool,
        repository: &'static str,
        image: &'static str,
        version: String,
        kernel_module_type: &'static str,
        use_precompiled: bool,
        env: Option<Vec<EnvVar>>,
        #[serde(rename = "useNvidiaDriverCRD")]
        use_nvidia_driver_crd: bool,
        kernel_module_config: Option<ModuleParameters>,
        rdma: PeerMemory,
        manager: Operand,
        upgrade_policy: UpgradePolicy,
    }
    UpgradePolicy { auto_upgrade: bool }
    Mig { strategy: &'static str }
}

impl Operand {
    /// An operand that always runs and has no `enabled` field.
    pub fn always(image: Image) -> Self {
        Self {
            repository: Some(image.0),
            image: Some(image.1),
            version: Some(image.2.to_owned()),
            ..Default::default()
        }
    }

    /// An enabled operand.
    pub fn on(image: Image) -> Self {
        Self { enabled: Some(true), ..Self::always(image) }
    }

    /// A disabled operand.
    pub fn off() -> Self {
        Self { enabled: Some(false), ..Default::default() }
    }
}
