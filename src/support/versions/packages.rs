//! Operator Lifecycle Manager (OLM) packages for OpenShift.
//!
//! Sources: docs.redhat.com, OpenShift Container Platform: cert-manager Operator, Node Feature
//! Discovery Operator, SR-IOV Network Operator, Logical Volume Manager Storage, JobSet Operator,
//! Leader Worker Set Operator, Red Hat build of Kueue; docs.nvidia.com, "GPU Operator on OpenShift"
//! and "Network Operator on OpenShift". Package names and channels match the catalogs as of autumn
//! 2026.

/// An operator package in an OLM catalog.
#[derive(Debug)]
pub struct Package {
    /// The package name.
    pub name: &'static str,
    /// The subscription channel.
    pub channel: &'static str,
    /// The CatalogSource name.
    pub catalogue: &'static str,
    /// The installation namespace.
    pub namespace: &'static str,
    /// Whether the operator watches all namespaces or only its installation namespace.
    pub everywhere: bool,
}

const REDHAT: &str = "redhat-operators";
const CERTIFIED: &str = "certified-operators";
const GPU_CHANNEL: &str = super::derived::without_patch(super::GPU_OPERATOR.version);

macro_rules! packages {
    (
        $(
            $name:ident $package:literal $channel:tt $catalogue:ident $namespace:literal
                $everywhere:literal;
        )*
    ) => {
        $(
            #[allow(missing_docs, reason = "each constant is named after its package")]
            pub const $name: Package = Package {
                name: $package,
                channel: $channel,
                catalogue: $catalogue,
                namespace: $namespace,
                everywhere: $everywhere,
            };
        )*
    };
}

packages! {
    CERT_MANAGER "openshift-cert-manager-operator" "stable-v1" REDHAT "cert-manager-operator" true;
    NFD "nfd" "stable" REDHAT "openshift-nfd" false;
    GPU_OPERATOR "gpu-operator-certified" GPU_CHANNEL CERTIFIED "nvidia-gpu-operator" false;
    NETWORK_OPERATOR "nvidia-network-operator" "stable" CERTIFIED "nvidia-network-operator" false;
    MAINTENANCE_OPERATOR "nvidia-maintenance-operator" "stable" CERTIFIED
        "nvidia-maintenance-operator" false;
    SRIOV "sriov-network-operator" "stable" REDHAT "openshift-sriov-network-operator" false;
    LVMS "lvms-operator" "stable" REDHAT "openshift-lvm-storage" false;
    JOBSET "job-set" "stable-v1.0" REDHAT "openshift-jobset-operator" false;
    LWS "leader-worker-set" "stable-v1.0" REDHAT "openshift-lws-operator" false;
    KUEUE "kueue-operator" "stable-v1.4" REDHAT "openshift-kueue-operator" true;
}

/// Maps Kubernetes minor versions to OpenShift releases. Source: access.redhat.com, solution
/// 4870701.
pub const OPENSHIFT: &[(u32, &str)] = &[(33, "4.20"), (34, "4.21"), (35, "4.22")];
