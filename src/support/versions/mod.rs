//! Pinned versions of Kubernetes, GPU drivers, operators, Helm charts and images.
//!
//! Operator versions come from the chart in each upstream repository, at the release tag.

pub mod clouds;
pub(crate) mod cuda;
mod derived;
mod kubernetes;
pub mod packages;
mod pins;

pub use kubernetes::*;
pub use pins::Pin;

/// Maps GPU driver branches to full versions. The 575 version comes from the CUDA 12.9.1 installer
/// (cuda_12.9.1_575.57.08_linux.run), and the others from the life cycle policy of GPU
/// Operator 26.7.
pub const DRIVERS: &[(&str, &str)] = &[
    ("575", "575.57.08"),
    ("580", "580.196.11"),
    ("595", "595.112.13"),
    ("610", "610.57.04"),
    ("615", "615.71.10"),
    ("620", "620.70.10"),
];

/// The branches that the pinned GPU Operator supports, with the versions of a new design.
pub(crate) fn offered_drivers() -> impl Iterator<Item = (&'static str, &'static str)> {
    DRIVERS.iter().copied().filter(|(branch, _)| *branch != "575")
}

/// The vLLM image for NVIDIA GPUs.
pub const VLLM: &str = "docker.io/vllm/vllm-openai:v0.33.0";
/// The vLLM image for AMD GPUs.
pub const VLLM_ROCM: &str = "docker.io/vllm/vllm-openai-rocm:v0.33.0";
/// The SGLang image for NVIDIA GPUs. Its ROCm images depend on the GPU generation.
pub const SGLANG: &str = "docker.io/lmsysorg/sglang:v0.5.23";

/// The newest release of Cluster Autoscaler that is not newer than a Kubernetes version. Source:
/// the tags of kubernetes/autoscaler.
pub(crate) fn node_autoscaler(kubernetes: &str) -> &'static str {
    const TAGS: [&str; 8] =
        ["v1.30.7", "v1.31.5", "v1.32.7", "v1.33.6", "v1.34.6", "v1.35.3", "v1.36.2", "v1.37.0"];
    TAGS.into_iter().rfind(|tag| minor(&tag[1..]) <= minor(kubernetes)).unwrap_or(TAGS[0])
}

/// The major releases of NVIDIA's operators, of which an upgrade must skip none. Source: the pages
/// "Platform Support" of both operators.
pub(crate) const REQUIRED_RELEASES: [(&str, &[&str]); 2] = [
    ("gpu-operator", &["24.9", "25.3", "25.10", "26.3", "26.7"]),
    (
        "network-operator",
        &["24.10", "25.1", "25.4", "25.7", "25.10", "26.1", "26.4", "26.7", "26.10"],
    ),
];

/// Expands a driver branch to its full version. A full version is returned unchanged.
pub fn driver(version: &str) -> String {
    DRIVERS
        .iter()
        .find(|(branch, _)| *branch == version)
        .map_or_else(|| version.to_owned(), |(_, full)| (*full).to_owned())
}

/// A Helm release of the bundle.
#[derive(Debug)]
pub struct Chart {
    /// The release name, which is also the directory name.
    pub name: &'static str,
    /// The chart name. For a project without a chart, the path of a Kustomize directory in its Git
    /// repository.
    pub chart: &'static str,
    /// The repository URL, starting with `oci://` or `https://`.
    pub repository: &'static str,
    /// Chart version.
    pub version: &'static str,
    /// Namespace.
    pub namespace: &'static str,
    /// Whether the chart's DaemonSets need host access.
    pub privileged: bool,
    /// The oldest and newest supported Kubernetes minor versions, if documented upstream. 0 means
    /// that the oldest is unknown.
    pub kubernetes: Option<(u32, u32)>,
    pub(crate) packaging: Packaging,
    runs_pods: bool,
}

/// How a release is packaged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Packaging {
    /// A Helm chart in an HTTP or OCI repository.
    #[default]
    Helm,
    /// A project directory, which is copied into the bundle.
    Local,
    /// A Helm chart with CRDs that Helm does not upgrade.
    Crds,
    /// A Kustomize directory in a Git repository.
    Kustomize,
}

impl Chart {
    /// Whether the chart contains only CRDs that Helm does not upgrade automatically.
    pub fn is_definitions(&self) -> bool {
        self.packaging == Packaging::Crds
    }

    /// Whether the chart runs pods, as opposed to only installing CRDs.
    pub fn has_pods(&self) -> bool {
        self.runs_pods
    }

    /// Whether the source is a directory in a Git repository instead of a Helm chart.
    pub fn is_folder(&self) -> bool {
        self.packaging == Packaging::Kustomize
    }
}

macro_rules! charts {
    (
        $(
            $name:ident $release:literal $chart:literal $repository:literal $version:literal
                $namespace:literal $privileged:literal $kubernetes:expr
                $(, $packaging:ident, pods: $pods:literal)?;
        )*
    ) => {
        /// All charts.
        pub const CHARTS: &[&Chart] = &[$(&$name),*];
        $(
            #[allow(missing_docs, reason = "each constant is named after its release")]
            pub const $name: Chart = Chart {
                name: $release,
                chart: $chart,
                repository: $repository,
                version: $version,
                namespace: $namespace,
                privileged: $privileged,
                kubernetes: $kubernetes,
                packaging: [$(Packaging::$packaging,)? Packaging::Helm][0],
                runs_pods: [$($pods,)? true][0],
            };
        )*
    };
}

charts! {
    CILIUM "cilium" "cilium" "https://helm.cilium.io/" "1.20.6" "kube-system" true Some((33, 36));
    GATEWAY_API "gateway-api" "config/crd" "https://github.com/kubernetes-sigs/gateway-api"
        "v1.6.3" "kube-system" false None, Kustomize, pods: false;
    GATEWAY_API_EXPERIMENTAL "gateway-api-experimental" "config/crd/experimental"
        "https://github.com/kubernetes-sigs/gateway-api" "v1.6.3" "kube-system" false None,
        Kustomize, pods: false;
    INFERENCE_EXTENSION "inference-extension" "config/crd"
        "https://github.com/kubernetes-sigs/gateway-api-inference-extension" "v1.6.2" "kube-system"
        false None, Kustomize, pods: false;
    AGENTGATEWAY_CRDS "agentgateway-crds" "agentgateway-crds" "oci://cr.agentgateway.dev/charts"
        "v1.9.0" "agentgateway-system" false None, Helm, pods: false;
    AGENTGATEWAY "agentgateway" "agentgateway" "oci://cr.agentgateway.dev/charts" "v1.9.0"
        "agentgateway-system" false Some((32, 37));
    METALLB "metallb" "metallb" "https://metallb.github.io/metallb" "0.16.2" "metallb-system" true
        None;
    CALICO_CRDS "calico-crds" "crd.projectcalico.org.v1" "https://docs.tigera.io/calico/charts"
        "v3.32.4" "tigera-operator" true None, Crds, pods: false;
    CALICO "calico" "tigera-operator" "https://docs.tigera.io/calico/charts" "v3.32.4"
        "tigera-operator" true None;
    CERT_MANAGER "cert-manager" "cert-manager" "oci://quay.io/jetstack/charts" "v1.21.4"
        "cert-manager" false Some((33, 36));
    PROMETHEUS "kube-prometheus-stack" "kube-prometheus-stack"
        "https://prometheus-community.github.io/helm-charts" "97.3.1" "monitoring" true None;
    NFD "node-feature-discovery" "node-feature-discovery" "oci://registry.k8s.io/nfd/charts"
        "0.20.1" "node-feature-discovery" true None;
    GPU_OPERATOR "gpu-operator" "gpu-operator" "https://helm.ngc.nvidia.com/nvidia" "v26.7.3"
        "gpu-operator" true Some((33, 37));
    AMD_GPU_OPERATOR "amd-gpu-operator" "gpu-operator-charts" "https://rocm.github.io/gpu-operator"
        "v1.5.1" "kube-amd-gpu" true None;
    NVIDIA_DRA "nvidia-dra-driver-gpu" "dra-driver-nvidia-gpu"
        "oci://registry.k8s.io/dra-driver-nvidia/charts" "0.5.1" "nvidia-dra-driver-gpu" true None;
    DRANET "dranet" "dranet" "oci://registry.k8s.io/networking/charts" "v1.6.0" "kube-system" true
        None;
    NODE_AUTOSCALER "node-autoscaler" "cluster-autoscaler"
        "https://kubernetes.github.io/autoscaler" "9.61.0" "kube-system" true None;
    EFA_PLUGIN "aws-efa-k8s-device-plugin" "aws-efa-k8s-device-plugin"
        "https://aws.github.io/eks-charts" "v0.5.37" "kube-system" true None;
    NETWORK_OPERATOR "network-operator" "network-operator" "https://helm.ngc.nvidia.com/nvidia"
        "26.10.1" "nvidia-network-operator" true Some((33, 37));
    MAINTENANCE_OPERATOR "maintenance-operator" "maintenance-operator-chart"
        "oci://ghcr.io/mellanox" "0.4.0" "maintenance-operator" false None;
    SRIOV_OPERATOR "sriov-network-operator" "sriov-network-operator-chart"
        "oci://ghcr.io/k8snetworkplumbingwg" "1.7.0" "sriov-network-operator" true None;
    WHEREABOUTS "whereabouts" "whereabouts-chart" "oci://ghcr.io/k8snetworkplumbingwg" "0.9.4"
        "kube-system" true None;
    KATA "kata-deploy" "kata-deploy" "oci://ghcr.io/kata-containers/kata-deploy-charts" "4.5.0"
        "kata-system" true None;
    ROOK "rook-ceph" "rook-ceph" "https://charts.rook.io/release" "v1.20.11" "rook-ceph" true
        Some((31, 37));
    CEPH_CSI "ceph-csi-drivers" "ceph-csi-drivers" "https://ceph.github.io/ceph-csi-operator"
        "1.0.5" "rook-ceph" true Some((31, 37));
    SNAPSHOT_CONTROLLER "snapshot-controller" "snapshot-controller"
        "https://piraeus.io/helm-charts/" "5.4.1" "kube-system" false None;
    SNAPSCHEDULER "snapscheduler" "snapscheduler" "https://backube.github.io/helm-charts" "3.5.0"
        "backube-snapscheduler" false None;
    CSI_NFS "csi-driver-nfs" "csi-driver-nfs"
        "https://raw.githubusercontent.com/kubernetes-csi/csi-driver-nfs/master/charts" "4.13.6"
        "kube-system" true None;
    CSI_LUSTRE "lustre-csi-driver" "deploy/kubernetes/base"
        "https://github.com/HewlettPackard/lustre-csi-driver" "v0.1.13" "lustre-csi-system" true
        Some((29, 34)), Kustomize, pods: true;
    CSI_WEKA "csi-wekafs" "csi-wekafsplugin" "https://weka.github.io/csi-wekafs" "2.9.8"
        "csi-wekafs" true None;
    CSI_VAST "vast-csi" "vastcsi" "https://vast-data.github.io/vast-csi" "2.6.8" "vast-csi" true
        None;
    CSI_BEEGFS "beegfs-csi-driver" "deploy/k8s/overlays/default"
        "https://github.com/ThinkParQ/beegfs-csi-driver" "v1.8.0" "beegfs-csi" true None,
        Kustomize, pods: true;
    CSI_S3 "aws-mountpoint-s3-csi-driver" "aws-mountpoint-s3-csi-driver"
        "https://awslabs.github.io/mountpoint-s3-csi-driver" "2.10.0" "kube-system" true None;
    CSI_SMB "csi-driver-smb" "csi-driver-smb" "https://kubernetes-csi.github.io/csi-driver-smb"
        "1.20.4" "kube-system" true None;
    LONGHORN "longhorn" "longhorn" "https://charts.longhorn.io" "1.12.2" "longhorn-system" true
        None;
    LOCAL_PATH "local-path-provisioner" "local-path-provisioner"
        "oci://ghcr.io/rancher/local-path-provisioner/charts" "0.0.39" "local-path-storage" true
        None;
    OPENEBS "openebs-localpv" "localpv-provisioner"
        "https://openebs.github.io/dynamic-localpv-provisioner" "4.6.0" "openebs" true None;
    MULTUS_CRDS "multus-crds" "rke2-multus-crd" "https://rke2-charts.rancher.io" "4.3.215"
        "kube-system" false None, Helm, pods: false;
    MULTUS "multus" "rke2-multus" "https://rke2-charts.rancher.io" "4.3.215" "kube-system" true
        None;
    TOPOLVM "topolvm" "topolvm" "https://topolvm.github.io/topolvm" "17.4.0" "topolvm-system" true
        Some((34, 36));
    JOBSET "jobset" "jobset" "oci://registry.k8s.io/jobset/charts" "0.13.1" "jobset-system" false
        None;
    LWS "lws" "lws" "oci://registry.k8s.io/lws/charts" "1.1.0" "lws-system" false None;
    NODE_READINESS "node-readiness-controller" "node-readiness-controller"
        "oci://registry.k8s.io/node-readiness-controller/charts" "0.7.0" "nrr-system" false None;
    TRAINER "kubeflow-trainer" "kubeflow-trainer" "oci://ghcr.io/kubeflow/charts" "2.4.0"
        "kubeflow-system" false None;
    MPI_OPERATOR "mpi-operator" "manifests/overlays/standalone"
        "https://github.com/kubeflow/mpi-operator" "v0.8.2" "mpi-operator" false None,
        Kustomize, pods: true;
    TRAINING_OPERATOR "training-operator" "manifests/overlays/standalone"
        "https://github.com/kubeflow/training-operator" "v1.9.4" "kubeflow" false None,
        Kustomize, pods: true;
    KUBERAY "kuberay-operator" "kuberay-operator" "https://ray-project.github.io/kuberay-helm/"
        "1.7.3" "kuberay-operator" false None;
    KAI "kai-scheduler" "kai-scheduler" "oci://ghcr.io/kai-scheduler/kai-scheduler" "v0.18.13"
        "kai-scheduler" false None;
    VOLCANO "volcano" "volcano" "https://volcano-sh.github.io/helm-charts" "1.15.4" "volcano-system"
        false Some((23, 35));
    KEDA "keda" "keda" "https://kedacore.github.io/charts" "2.21.2" "keda" false None;
    PROMETHEUS_ADAPTER "prometheus-adapter" "prometheus-adapter"
        "https://prometheus-community.github.io/helm-charts" "5.5.0" "monitoring" false None;
    KUEUE "kueue" "kueue" "oci://registry.k8s.io/kueue/charts" "0.21.2" "kueue-system" false None;
}

/// Images of the GPU and network stack: repository, image, version.
pub type Image<'tag> = (&'static str, &'static str, &'tag str);

#[allow(missing_docs, reason = "each constant is named after its component")]
mod images {
    use super::derived::prefixed;
    use super::{GPU_OPERATOR, Image, JOBSET, KUEUE, LWS, NETWORK_OPERATOR, NODE_READINESS};

    pub const VALIDATOR: Image = ("nvcr.io/nvidia", "gpu-operator", GPU_OPERATOR.version);
    /// The chart has v0.12.1, but DRA and passthrough need this release. Source: the known issues
    /// of GPU Operator 26.7.3.
    pub const DRIVER_MANAGER: Image =
        ("nvcr.io/nvidia/cloud-native", "k8s-driver-manager", "v0.13.0");
    /// The chart has v1.20.2, with which a pod in a user namespace does not start. Source: the
    /// release notes of the NVIDIA Container Toolkit.
    pub const TOOLKIT: Image = ("nvcr.io/nvidia/k8s", "container-toolkit", "v1.20.3");
    pub const DEVICE_PLUGIN: Image = ("nvcr.io/nvidia", "k8s-device-plugin", "v0.20.2");
    pub const DCGM_EXPORTER: Image =
        ("nvcr.io/nvidia/k8s", "dcgm-exporter", "4.7.0-4.9.0-distroless");
    pub const MIG_MANAGER: Image = ("nvcr.io/nvidia/cloud-native", "k8s-mig-manager", "v0.15.2");
    /// Source for this image and the next: gpu-operator v26.7.3, values.yaml
    /// (kataSandboxDevicePlugin, ccManager).
    pub const PASSTHROUGH_PLUGIN: Image =
        ("nvcr.io/nvidia/cloud-native", "nvidia-sandbox-device-plugin", "v0.0.7");
    pub const CONFIDENTIAL_MANAGER: Image =
        ("nvcr.io/nvidia/cloud-native", "k8s-cc-manager", "v0.4.5");
    pub const GDRCOPY: Image = ("nvcr.io/nvidia/cloud-native", "gdrdrv", "v2.6");
    pub const GDS: Image = ("nvcr.io/nvidia/cloud-native", "nvidia-fs", "2.29.4");
    pub const NETWORK: Image =
        ("nvcr.io/nvidia/mellanox", "", prefixed!("network-operator-v", NETWORK_OPERATOR.version));
    pub const DOCA_DRIVER: Image =
        ("nvcr.io/nvidia/mellanox", "doca-driver", "doca3.6.1-26.10-016000-0");
    pub const CEPH: &str = "quay.io/ceph/ceph:v20.2.4";
    /// Source: docs.habana.ai, release notes 1.22 (the plugin has the version of the SynapseAI
    /// release).
    pub const GAUDI_PLUGIN: &str =
        "vault.habana.ai/docker-k8s-device-plugin/docker-k8s-device-plugin:1.22.0";
    /// AMD's device plugin and node labeller. Source: ROCm/k8s-device-plugin, chart amd-gpu 0.21.0.
    pub(crate) const AMD_PLUGIN: [&str; 2] = [
        "docker.io/rocm/k8s-device-plugin:1.31.0.9",
        "docker.io/rocm/k8s-device-plugin:labeller-1.31.0.9",
    ];
    pub(crate) const NODE_READINESS_IMAGE: (&str, &str) = (
        "registry.k8s.io/node-readiness-controller/node-readiness-controller",
        prefixed!("v", NODE_READINESS.version),
    );
    /// It also has `sh`, `grep` and `dmesg`. Source: kubernetes/node-problem-detector, Dockerfile.
    pub(crate) const PROBLEM_DETECTOR: &str =
        "registry.k8s.io/node-problem-detector/node-problem-detector:v1.36.1";
    /// Its `ca-certificates` needs `openssl`. Source: docker-library/buildpack-deps, Dockerfile.
    pub(crate) const OPENSSL: &str = "docker.io/library/buildpack-deps:noble-curl";
    /// The base image of the users' shell.
    pub(crate) const SHELL: &str = "docker.io/library/ubuntu:24.04";
    /// The images of the acceptance tests. Sources: catalog.ngc.nvidia.com; hub.docker.com.
    pub const NVIDIA_PYTORCH: &str = "nvcr.io/nvidia/pytorch:25.10-py3";
    /// For the GPUs before Turing. It has CUDA 12.4, and code for compute capability 5.2 and later.
    pub(crate) const CUDA_12_PYTORCH: &str = "nvcr.io/nvidia/pytorch:24.05-py3";
    /// See [`NVIDIA_PYTORCH`].
    pub const AMD_PYTORCH: &str =
        "docker.io/rocm/pytorch:rocm7.0_ubuntu24.04_py3.12_pytorch_release_2.8.0";
    /// Sources: gpu-operator v26.7.3, values.yaml; NVIDIA/DCGM, docker/.
    pub(crate) const DCGM: &str = "nvcr.io/nvidia/cloud-native/dcgm:4.7.0-ubuntu24.04";
    /// Source: openeuler-docker-images, Others/fio/3.42/24.03-lts-sp3/Dockerfile.
    pub(crate) const FIO: &str = "docker.io/openeuler/fio:3.42-oe2403sp3";
    /// Source: coreweave/nccl-tests, Dockerfile at 2eedd7c.
    pub(crate) const NVIDIA_PERFTEST: &str =
        "ghcr.io/coreweave/nccl-tests:12.9.1-devel-ubuntu24.04-nccl2.30.4-1-2eedd7c";
    /// Source: ROCm/gpu-operator, example/gpu-validation-cluster.
    pub(crate) const AMD_PERFTEST: &str =
        "docker.io/rocm/roce-workload:ubuntu24_rocm-7.0.2_rccl-7.0.2_anp-v1.2.0_ainic-1.117.5-a-56";
    /// The smoke test only needs a shell and glibc. The container toolkit mounts `nvidia-smi`.
    pub const GPU_TEST: &str = "docker.io/library/ubuntu:24.04";
    /// Source: kubernetes/kubernetes, build/pause/CHANGELOG.md.
    pub const PAUSE: &str = "registry.k8s.io/pause:3.10";
    /// Source for this image and the next: llm-d/llm-d-router v0.10.0, deploy/.
    pub const PICKER: &str = "ghcr.io/llm-d/llm-d-router-endpoint-picker:v0.10.0";
    pub const DECODE_SIDECAR: &str = "ghcr.io/llm-d/llm-d-router-disagg-sidecar:v0.10.0";
    pub const KUBE_VIP: &str = "ghcr.io/kube-vip/kube-vip:v1.2.4";
    pub const KUEUE_IMAGE: (&str, &str) =
        ("registry.k8s.io/kueue/kueue", prefixed!("v", KUEUE.version));
    pub const LWS_IMAGE: (&str, &str) = ("registry.k8s.io/lws/lws", prefixed!("v", LWS.version));
    pub const JOBSET_IMAGE: (&str, &str) =
        ("registry.k8s.io/jobset/jobset", prefixed!("v", JOBSET.version));
}
pub use images::*;

/// An `install.sh` on GitHub. One script serves all releases, because those in the release branches
/// miss fixes.
pub(crate) struct InstallScript {
    pub repository: &'static str,
    pub commit: &'static str,
    pub sha256: &'static str,
}

/// The script of 2026-12-22. Source: k3s-io/k3s, install.sh.sha256sum.
pub(crate) const K3S_SCRIPT: InstallScript = InstallScript {
    repository: "k3s-io/k3s",
    commit: "9c065849737a9fb87e82cb63b242531f35c644aa",
    sha256: "458e9226b72420fb539266cb4bed47f1c8f2d0332ce17da5aff4811ba4bd6985",
};
/// The script of 2026-11-13. Source: `sha256sum` of rancher/rke2, install.sh.
pub(crate) const RKE2_SCRIPT: InstallScript = InstallScript {
    repository: "rancher/rke2",
    commit: "46715094030535bad132da828fa8e7e17d495a3a",
    sha256: "45f5c14cd04aa3de4b164d5a7412113ab415bebbe5cbaa952448a5dabb57876a",
};

/// The containerd release for kubeadm hosts. Source: containerd/containerd, RELEASES.md.
pub(crate) const CONTAINERD: &str = "2.3.9";
/// The latest patch of the runc that this containerd is tested with. Source: containerd/containerd,
/// script/setup/runc-version.
pub(crate) const RUNC: &str = "1.5.4";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_lower_to_patches() {
        assert_eq!(driver("580"), "580.196.11");
        assert_eq!(driver("580.65.06"), "580.65.06");
    }
}
