//! API types for the NVIDIA Network Operator, nv-ipam and the SR-IOV operator.

use k8s_openapi::api::core::v1::{NodeAffinity, NodeSelector, Toleration};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

use super::{StringMap, custom_resources, parts};

custom_resources! {
    "mellanox.com" / "v1alpha1" {
        ClusterResourceScope NicClusterPolicy { spec: NicClusterPolicySpec }
        ClusterResourceScope NicNodePolicy { spec: NicNodePolicySpec }
        ClusterResourceScope MacvlanNetwork { spec: MacvlanNetworkSpec }
        ClusterResourceScope IPoIBNetwork { spec: IPoIBNetworkSpec }
        ClusterResourceScope HostDeviceNetwork { spec: HostDeviceNetworkSpec }
    }
}

custom_resources! {
    "configuration.net.nvidia.com" / "v1alpha1" {
        NamespaceResourceScope NicConfigurationTemplate { spec: NicConfigurationTemplateSpec }
    }
}

custom_resources! {
    "nv-ipam.nvidia.com" / "v1alpha1" {
        NamespaceResourceScope IPPool { spec: IPPoolSpec }
        NamespaceResourceScope CIDRPool { spec: CIDRPoolSpec }
    }
}

custom_resources! {
    "sriovnetwork.openshift.io" / "v1" {
        NamespaceResourceScope SriovOperatorConfig { spec: SriovOperatorConfigSpec }
        NamespaceResourceScope SriovNetworkPoolConfig { spec: SriovNetworkPoolConfigSpec }
        NamespaceResourceScope SriovNetworkNodePolicy { spec: SriovNetworkNodePolicySpec }
        NamespaceResourceScope SriovNetwork { spec: SriovNetworkSpec }
    }
}

parts! {
    NicClusterPolicySpec {
        node_affinity: NodeAffinity,
        tolerations: Vec<Toleration>,
        deployment_node_affinity: Option<NodeAffinity>,
        nv_ipam: Option<NvIpam>,
        ofed_driver: Option<Image>,
        ib_kubernetes: Option<IbKubernetes>,
        nic_configuration_operator: Option<NicConfigurationOperator>,
        secondary_network: Option<SecondaryNetwork>,
    }
    NvIpam {
        #[serde(flatten)]
        image: Image,
        enable_webhook: bool,
    }
    IbKubernetes {
        #[serde(flatten)]
        image: Image,
        #[serde(rename = "pKeyGUIDPoolRangeStart")]
        first_guid: &'static str,
        #[serde(rename = "pKeyGUIDPoolRangeEnd")]
        last_guid: &'static str,
        periodic_update_seconds: i64,
        ufm_secret: &'static str,
    }
    NicConfigurationOperator {
        operator: Image, configuration_daemon: Image, env: Option<Vec<Setting>>
    }
    Setting { name: &'static str, value: &'static str }
    NicConfigurationTemplateSpec {
        node_selector: StringMap, nic_selector: NicTypes, template: NicTemplate
    }
    NicTypes { nic_type: String, pci_addresses: Option<Vec<String>> }
    NicTemplate {
        num_vfs: i64,
        link_type: &'static str,
        pci_performance_optimized: Option<Optimised>,
        raw_nv_config: Option<Vec<Setting>>,
        roce_optimized: Option<Roce>,
        spectrum_x_optimized: Option<SpectrumX>,
    }
    Optimised { enabled: bool }
    Roce { enabled: bool, qos: Option<Qos> }
    Qos { trust: &'static str, pfc: String, tos: i64 }
    SpectrumX {
        enabled: bool, version: &'static str, platform_type: String, overlay: &'static str,
        multiplane_mode: Option<&'static str>, number_of_planes: Option<i64>
    }
    SecondaryNetwork { cni_plugins: Option<Image>, multus: Option<Image>, ipoib: Option<Image> }
    NicNodePolicySpec {
        node_selector: StringMap,
        tolerations: Vec<Toleration>,
        rdma_shared_device_plugin: Option<DevicePlugin>,
        sriov_device_plugin: Option<DevicePlugin>,
    }
    DevicePlugin {
        #[serde(flatten)]
        image: Image,
        config: String,
    }
    MacvlanNetworkSpec {
        network_namespace: &'static str, master: String, mode: &'static str, mtu: i64, ipam: String
    }
    IPoIBNetworkSpec { network_namespace: &'static str, master: String, ipam: String }
    HostDeviceNetworkSpec { network_namespace: &'static str, resource_name: String, ipam: String }
    Image {
        repository: &'static str, image: &'static str, version: String,
        image_pull_secrets: Vec<String>
    }
    IPPoolSpec {
        subnet: String, per_node_block_size: i64, exclusions: Option<Vec<Exclusion>>,
        gateway: Option<String>,
        node_selector: NodeSelector
    }
    CIDRPoolSpec {
        cidr: String,
        per_node_network_prefix: i64,
        gateway_index: i64,
        routes: Vec<PoolRoute>,
        static_allocations: Vec<StaticAllocation>,
        node_selector: NodeSelector,
    }
    PoolRoute { dst: String }
    StaticAllocation { node_name: String, prefix: String, gateway: String }
    Exclusion {
        #[serde(rename = "startIP")]
        start: String,
        #[serde(rename = "endIP")]
        end: String,
    }
    SriovOperatorConfigSpec {
        enable_injector: bool,
        enable_operator_webhook: bool,
        log_level: i64,
        disable_plugins: Option<Vec<&'static str>>,
        config_daemon_node_selector: Option<StringMap>,
    }
    SriovNetworkPoolConfigSpec {
        node_selector: LabelSelector, max_unavailable: i64, rdma_mode: Option<&'static str>
    }
    SriovNetworkNodePolicySpec {
        resource_name: String,
        node_selector: StringMap,
        nic_selector: NicSelector,
        device_type: &'static str,
        link_type: &'static str,
        is_rdma: bool,
        num_vfs: i64,
        mtu: Option<i64>,
        priority: i64,
    }
    NicSelector {
        vendor: Option<String>,
        #[serde(rename = "deviceID")]
        device_id: Option<String>,
        root_devices: Option<Vec<String>>,
        pf_names: Option<Vec<String>>,
    }
    /// `ipam` and `metaPlugins` are JSON strings. The operator copies them unchanged into the CNI
    /// configuration.
    SriovNetworkSpec {
        network_namespace: &'static str, resource_name: String, link_state: &'static str,
        ipam: String, meta_plugins: String,
        vlan: Option<i64>, capabilities: Option<&'static str>
    }
}
