//! The Kubernetes kinds that rules inspect, with their API groups.
//!
//! A kind name alone is ambiguous. For example, Knative also has a `Service`, and Calico also has a
//! `NetworkPolicy`.

use super::tree::Tree;

/// A kind, and the API groups in which the rules understand it. The core group is `""`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct GroupKind {
    pub groups: &'static [&'static str],
    pub kind: &'static str,
}

macro_rules! kinds {
    ($($name:ident = $kind:literal in $groups:expr;)*) => {
        $(pub(crate) const $name: GroupKind = GroupKind { groups: &$groups, kind: $kind };)*
        const ALL: &[GroupKind] = &[$($name),*];
    };
}

kinds! {
    ADMISSION_CHECK = "AdmissionCheck" in ["kueue.x-k8s.io"];
    BGP_ADVERTISEMENT = "BGPAdvertisement" in ["metallb.io"];
    CEPH_BLOCK_POOL = "CephBlockPool" in ["ceph.rook.io"];
    CEPH_CLUSTER = "CephCluster" in ["ceph.rook.io"];
    CEPH_FILESYSTEM = "CephFilesystem" in ["ceph.rook.io"];
    CEPH_OBJECT_STORE = "CephObjectStore" in ["ceph.rook.io"];
    CERTIFICATE = "Certificate" in ["cert-manager.io"];
    CIDR_POOL = "CIDRPool" in ["nv-ipam.nvidia.com"];
    CILIUM_CLUSTERWIDE_NETWORK_POLICY = "CiliumClusterwideNetworkPolicy" in ["cilium.io"];
    CILIUM_LOAD_BALANCER_IP_POOL = "CiliumLoadBalancerIPPool" in ["cilium.io"];
    CILIUM_NETWORK_POLICY = "CiliumNetworkPolicy" in ["cilium.io"];
    CILIUM_POD_IP_POOL = "CiliumPodIPPool" in ["cilium.io"];
    CLUSTER_POLICY = "ClusterPolicy" in ["nvidia.com"];
    CLUSTER_QUEUE = "ClusterQueue" in ["kueue.x-k8s.io"];
    CLUSTER_ROLE = "ClusterRole" in ["rbac.authorization.k8s.io"];
    CLUSTER_ROLE_BINDING = "ClusterRoleBinding" in ["rbac.authorization.k8s.io"];
    COHORT = "Cohort" in ["kueue.x-k8s.io"];
    COMPUTE_DOMAIN = "ComputeDomain" in ["resource.nvidia.com"];
    CONFIG_MAP = "ConfigMap" in [""];
    CRON_JOB = "CronJob" in ["batch"];
    DAEMON_SET = "DaemonSet" in ["apps"];
    DEPLOYMENT = "Deployment" in ["apps"];
    DEVICE_CONFIG = "DeviceConfig" in ["amd.com"];
    GATEWAY = "Gateway" in ["gateway.networking.k8s.io"];
    GATEWAY_CLASS = "GatewayClass" in ["gateway.networking.k8s.io"];
    GRPC_ROUTE = "GRPCRoute" in ["gateway.networking.k8s.io"];
    HORIZONTAL_POD_AUTOSCALER = "HorizontalPodAutoscaler" in ["autoscaling"];
    HOST_DEVICE_NETWORK = "HostDeviceNetwork" in ["mellanox.com"];
    HTTP_ROUTE = "HTTPRoute" in ["gateway.networking.k8s.io"];
    INFERENCE_SERVICE = "InferenceService" in ["serving.kserve.io"];
    INGRESS = "Ingress" in ["networking.k8s.io"];
    INGRESS_CLASS = "IngressClass" in ["networking.k8s.io"];
    INSTALLATION = "Installation" in ["operator.tigera.io"];
    IPOIB_NETWORK = "IPoIBNetwork" in ["mellanox.com"];
    IP_ADDRESS_POOL = "IPAddressPool" in ["metallb.io"];
    IP_POOL = "IPPool" in [
        "crd.projectcalico.org",
        "nv-ipam.nvidia.com",
        "projectcalico.org",
        "whereabouts.cni.cncf.io"
    ];
    JOB = "Job" in ["batch"];
    JOB_SET = "JobSet" in ["jobset.x-k8s.io"];
    KUBELET_CONFIG = "KubeletConfig" in ["machineconfiguration.openshift.io"];
    L2_ADVERTISEMENT = "L2Advertisement" in ["metallb.io"];
    LEADER_WORKER_SET = "LeaderWorkerSet" in ["leaderworkerset.x-k8s.io"];
    LIMIT_RANGE = "LimitRange" in [""];
    LOCAL_QUEUE = "LocalQueue" in ["kueue.x-k8s.io"];
    MACVLAN_NETWORK = "MacvlanNetwork" in ["mellanox.com"];
    MPI_JOB = "MPIJob" in ["kubeflow.org"];
    NAMESPACE = "Namespace" in [""];
    NETWORK_ATTACHMENT_DEFINITION = "NetworkAttachmentDefinition" in ["k8s.cni.cncf.io"];
    NETWORK_POLICY = "NetworkPolicy" in ["networking.k8s.io"];
    NIC_CLUSTER_POLICY = "NicClusterPolicy" in ["mellanox.com"];
    NODE = "Node" in [""];
    NODE_FEATURE_RULE = "NodeFeatureRule" in ["nfd.k8s-sigs.io"];
    NODE_POOL = "NodePool" in ["karpenter.sh"];
    NVIDIA_DRIVER = "NVIDIADriver" in ["nvidia.com"];
    PERFORMANCE_PROFILE = "PerformanceProfile" in ["performance.openshift.io"];
    PERSISTENT_VOLUME = "PersistentVolume" in [""];
    PERSISTENT_VOLUME_CLAIM = "PersistentVolumeClaim" in [""];
    POD = "Pod" in [""];
    POD_DISRUPTION_BUDGET = "PodDisruptionBudget" in ["policy"];
    POD_MONITOR = "PodMonitor" in ["monitoring.coreos.com"];
    POD_GROUP = "PodGroup" in [
        "scheduling.k8s.io",
        "scheduling.run.ai",
        "scheduling.volcano.sh",
        "scheduling.x-k8s.io"
    ];
    PRIORITY_CLASS = "PriorityClass" in ["scheduling.k8s.io"];
PY_TORCH_JOB = "PyTorchJob" in ["kubeflow.org"];
    QUEUE = "Queue" in ["scheduling.run.ai", "scheduling.volcano.sh"];
    RAY_CLUSTER = "RayCluster" in ["ray.io"];
    RAY_JOB = "RayJob" in ["ray.io"];
    RAY_SERVICE = "RayService" in ["ray.io"];
    REPLICA_SET = "ReplicaSet" in ["apps"];
    RESOURCE_CLAIM = "ResourceClaim" in ["resource.k8s.io"];
    RESOURCE_CLAIM_TEMPLATE = "ResourceClaimTemplate" in ["resource.k8s.io"];
    RESOURCE_FLAVOR = "ResourceFlavor" in ["kueue.x-k8s.io"];
    RESOURCE_QUOTA = "ResourceQuota" in [""];
    ROLE = "Role" in ["rbac.authorization.k8s.io"];
    ROLE_BINDING = "RoleBinding" in ["rbac.authorization.k8s.io"];
    SCALED_OBJECT = "ScaledObject" in ["keda.sh"];
    SECRET = "Secret" in [""];
    SERVICE = "Service" in [""];
    SERVICE_ACCOUNT = "ServiceAccount" in [""];
    SERVICE_CIDR = "ServiceCIDR" in ["networking.k8s.io"];
    SERVICE_MONITOR = "ServiceMonitor" in ["monitoring.coreos.com"];
    SPARK_APPLICATION = "SparkApplication" in ["sparkoperator.k8s.io"];
    SRIOV_IB_NETWORK = "SriovIBNetwork" in ["sriovnetwork.openshift.io"];
    SRIOV_NETWORK = "SriovNetwork" in ["sriovnetwork.openshift.io"];
    SRIOV_NETWORK_NODE_POLICY = "SriovNetworkNodePolicy" in ["sriovnetwork.openshift.io"];
    STATEFUL_SET = "StatefulSet" in ["apps"];
    STORAGE_CLASS = "StorageClass" in ["storage.k8s.io"];
    VOLUME_SNAPSHOT = "VolumeSnapshot" in ["snapshot.storage.k8s.io"];
    WORKFLOW = "Workflow" in ["argoproj.io"];
}

pub(crate) fn group_of(api_version: &str) -> &str {
    api_version.split_once('/').map_or("", |(group, _)| group)
}

/// Whether an object only has the name of a kind that `aic` models, in another API group.
pub(crate) fn is_namesake(object: &impl Tree) -> bool {
    let (group, kind) = (group_of(object.string_of("apiVersion")), object.string_of("kind"));
    let is_controller = crate::language::design::Controller::ALL
        .iter()
        .any(|controller| (controller.group(), controller.kind()) == (group, kind));
    !is_controller
        && object.field("apiVersion").is_some()
        && ALL.iter().any(|known| known.kind == kind && !known.groups.contains(&group))
}

/// Whether `aic` knows which fields of a kind take free text. A CRD can have it in any default.
pub(crate) fn is_understood(group: &str, kind: &str) -> bool {
    let is_controller = crate::language::design::Controller::ALL
        .iter()
        .any(|controller| (controller.group(), controller.kind()) == (group, kind));
    is_controller || crate::k8s::openapi::is_built_in(group) && group != "apiextensions.k8s.io"
}

/// Whether an object has no pod template, and names no other object than its namespace. These kinds
/// are most of a bundle with many teams.
pub(crate) fn states_only_rules(object: &impl Tree) -> bool {
    let kind = object.string_of("kind");
    [ROLE, NETWORK_POLICY, RESOURCE_QUOTA].iter().any(|known| {
        known.kind == kind && known.groups.contains(&group_of(object.string_of("apiVersion")))
    })
}

/// Whether an object is known to create no pods. An operator may create pods for any other kind.
pub(crate) fn creates_no_pods(group: &str, kind: &str) -> bool {
    match group {
        "" => !matches!(kind, "Pod" | "ReplicationController"),
        "apps" | "batch" | "extensions" => false,
        "monitoring.coreos.com" => matches!(
            kind,
            "AlertmanagerConfig"
                | "PodMonitor"
                | "Probe"
                | "PrometheusRule"
                | "ScrapeConfig"
                | "ServiceMonitor"
        ),
        "gateway.networking.k8s.io" => kind.ends_with("Route") || kind == "ReferenceGrant",
        "keda.sh" => kind != "ScaledJob",
        "k8s.cni.cncf.io" | "kueue.x-k8s.io" | "snapshot.storage.k8s.io" => true,
        "cilium.io" => kind.ends_with("NetworkPolicy"),
        _ => crate::k8s::openapi::is_built_in(group),
    }
}

/// Without a schema, the name of the kind decides.
pub(crate) fn is_cluster_wide(api_version: &str, kind: &str) -> bool {
    match crate::k8s::openapi::table().kind(api_version, kind, u32::MAX) {
        Some(known) => known.about.starts_with("Cluster"),
        None => kind.starts_with("Cluster") && kind != "Cluster" || kind.ends_with("Class"),
    }
}

pub(crate) const DEFAULT_CLASS: &str = "storageclass.kubernetes.io/is-default-class";

pub(crate) fn is_default_class(class: &impl Tree) -> bool {
    class.find("metadata.annotations").iter().any(|all| all.string_of(DEFAULT_CLASS) == "true")
}

#[cfg(test)]
mod tests {
    #[test]
    fn kinds_exist_in_the_embedded_schemas() {
        let is_known = |wanted: &&super::GroupKind| {
            let apis = crate::k8s::manifests::validate::apis_of(wanted.kind);
            apis.iter().any(|api| {
                wanted.groups.contains(&api.split_once('/').map_or("", |(group, _)| group))
            })
        };
        let unknown: Vec<&str> =
            super::ALL.iter().filter(|kind| !is_known(kind)).map(|kind| kind.kind).collect();
        // The CRDs of these kinds are not embedded.
        assert_eq!(
            unknown,
            ["InferenceService", "Installation", "NodePool", "SparkApplication", "Workflow"]
        );
    }
}
