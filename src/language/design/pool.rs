//! The `pool` declaration: the Kubernetes configuration of a group of hosts.

use super::*;
use crate::language::design::define::*;
use crate::language::schema::{BYTES, MOST, Type};

pub(crate) const EFA_RESOURCE: &str = "vpc.amazonaws.com/efa";

shape! {
    Pool = "pool", "A group of hosts that share kubelet configuration, labels and taints." {
        required hosts: Several<Host>, "Hosts in the pool. A host can be in only one pool.";
        derived taint: Bool = "true if the pool has GPUs, another pool can run the operators, and \
            Kubernetes is not `existing`",
            "Taint the nodes to keep unrelated pods off them.";
        default labels: Labels = "{}", "Extra node labels.", kubernetes ["nodeLabels"];
        default mixed: Bool = "false", "Allow hosts with different GPU models and counts. A pod \
            can get any model on which it fits. The hosts share one driver version and cannot use \
            MIG. With RDMA, they need the same rails.";
        filled selector: Labels, "Existing labels that match only this pool's nodes. Pods and \
            queues select nodes by these labels instead of a generated label.",
            kubernetes ["nodeSelector"];
        #[serde(skip_serializing_if = "std::collections::BTreeMap::is_empty")]
        default resources: Amounts = "{}", "Extended resources per node that other device plugins \
            advertise, such as `{ \"rdma/ib\" = 63 }`. They override the amounts that aic derives.";
        default max_pods: Int = "110", "Maximum number of pods per node.", in 1..=10_000,
            kubernetes ["maxPods"];
        default runtime: Runtime = "default", "Container runtime. `kata` runs each pod in a \
            virtual machine. `confidential` uses a virtual machine whose memory the host cannot \
            read. `gvisor` uses a user-space kernel. Pods get the pool's RuntimeClass \
            automatically.", kubernetes ["runtimeClassName"];
        default cache_images: Bool = "false", "Cache the images of the pool's workloads on its \
            nodes.";
    }
    groups { many taints: Taint; }
    flat "cpu", "Kubelet CPU Manager settings, per node." {
        default cpu_manager as "manager": Manager = "none",
            "CPU Manager policy. `static` pins whole cores to Guaranteed pods.",
            kubernetes ["cpuManagerPolicy"];
        derived reserved_cores: Int = "2; 1 below 16 cores; 0 below 4 cores without the static \
            manager", "Number of whole cores reserved for the system.",
            in 0..=MOST, kubernetes ["reservedSystemCPUs", "systemReserved.cpu"];
        default full_cores: Bool = "true", "Assign both threads of a core to the same pod.",
            kubernetes ["full-pcpus-only"];
    }
    flat "memory", "Kubelet Memory Manager settings. Amounts are per host, summed over all NUMA \
        nodes." {
        default memory_manager as "manager": Manager = "none",
            "Memory Manager policy. `static` gives Guaranteed pods NUMA-local memory.",
            kubernetes ["memoryManagerPolicy"];
        default reserved: Bytes = "4GiB", "Memory reserved for the system, excluding the eviction \
            threshold.",
            in 0..=MOST, kubernetes ["systemReserved.memory"];
        default eviction: Bytes = "100MiB", "Hard eviction threshold.", in 0..=MOST,
            kubernetes ["evictionHard.memory.available"];
    }
    flat "numa", "Kubelet Topology Manager settings." {
        default numa_policy as "policy": NumaPolicy = "none",
            "How strictly devices must share a NUMA node.", kubernetes ["topologyManagerPolicy"];
        default numa_scope as "scope": NumaScope = "container", "Whether resources are aligned per \
            container or per pod.", kubernetes ["topologyManagerScope"];
    }
    flat "os", "Operating system settings for the pool's hosts." {
        later os as "release": Os = "the cluster's `os`", "Operating system of these hosts. \
            Ubuntu, Debian and RHEL can share a cluster.";
        filled sysctls: TextMap, "Kernel parameters. They take precedence over generated values.";
        filled kernel_args: Texts, "Additional kernel command-line arguments.";
        filled packages: Texts, "Packages to install with apt or dnf.";
        filled files: TextMap, "File contents, by absolute path.";
    }
    then {
        many hugepages: HugePages;
        once gpu: PoolGpu;
        once rdma: PoolRdma;
        once nodes: NodeGroup;
        once keep: Keep;
    }
    computed {
        gpus: Type::Int, "Total number of GPUs in the pool.";
        cpus: Type::Int, "Total number of CPU threads in the pool.";
        memory: BYTES, "Total installed memory in the pool.";
        gpu_model: Type::String, "Name of the GPU model.";
        allocatable: BYTES, "Total memory in the pool that is allocatable to pods.";
    }
    own {
        /// Whether the pool comes from a `pool`, `control_plane` or `storage` declaration.
        role: PoolRole = |_| PoolRole::Declared;
        /// The RDMA resources that another device plugin advertises, for a fabric that the design
        /// does not declare.
        #[serde(skip)]
        provided_rdma: Vec<String> = |_| Vec::new();
        /// How much of each such resource a pod requests.
        #[serde(skip)]
        provided_units: i64 = |_| 1;
        /// Whether the design only describes these nodes of an existing cluster, so that the
        /// bundle neither changes nor needs them.
        #[serde(skip)]
        is_only_described: bool = |_| false;
        /// The name used in the bundle.
        name: String = S::name;
        /// Whether the declaration is complete and valid.
        sound: bool = S::sound;
        /// The source location.
        #[serde(skip)]
        at: Origin = S::at;
    }
}

impl Pool {
    /// Representative hosts: all hosts of a `mixed` pool, otherwise only the first.
    pub fn unlike_hosts(&self) -> &[HostId] {
        if self.mixed { &self.hosts } else { &self.hosts[..self.hosts.len().min(1)] }
    }

    /// Whether pods can get RDMA devices, from a declared fabric or from the provider.
    pub(crate) fn offers_rdma(&self) -> bool {
        self.rdma.is_some() || !self.provided_rdma.is_empty()
    }

    /// Whether the owner of the cluster provides EFA adapters.
    pub(crate) fn has_foreign_efa(&self) -> bool {
        self.provided_rdma.iter().any(|name| name == EFA_RESOURCE)
    }

    /// Whether jobs get these devices without asking.
    pub(crate) fn implies_rdma(&self) -> bool {
        self.rdma.is_some() || self.offers_rdma()
    }

    /// A cluster can advertise each GPU model as a resource of its own, such as `nvidia.com/a100`.
    pub(crate) fn may_rename_gpus_to(&self, resource: &str) -> bool {
        matches!(self.resources.get("nvidia.com/gpu"), Some(super::Amount::Count(0)))
            && resource.starts_with("nvidia.com/")
            && !self.provided_rdma.iter().any(|name| name == resource)
    }

    /// Whether the user's taints keep out the pods that do not name the pool.
    pub(crate) fn is_reserved(&self) -> bool {
        !self.taints.is_empty()
    }

    /// Whether a device plugin of the cluster's owner decides an RDMA resource's count, and the
    /// design does not repeat it.
    pub(crate) fn has_unknown_count(&self, cluster: &Cluster, resource: &str) -> bool {
        let is_foreign = cluster.supplier(Component::NetworkOperator).is_owner()
            && self.rdma.as_ref().is_some_and(|rdma| rdma.mode.by_network_operator());
        let is_stated = self.resources.contains_key(resource)
            || self.at.set("rdma.per_host").or(self.at.set("rdma.vfs")).is_some();
        (is_foreign || !self.provided_rdma.is_empty()) && !is_stated
    }

    /// Whether whole GPUs are passed through to pod VMs, so the host does not use them.
    pub fn passes_gpus(&self) -> bool {
        self.gpu.is_some() && matches!(self.runtime, Runtime::Kata | Runtime::Confidential)
    }
}

/// The kind of declaration that created a pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "the names are self-explanatory")]
pub enum PoolRole {
    Declared,
    ControlPlane,
    Storage,
}

shape! {
    Taint = "taints", "An additional node taint." {
        required key: Text, "Taint key.", kubernetes ["registerWithTaints.key"];
        optional value: Text, "Taint value.", kubernetes ["registerWithTaints.value"];
        default effect: TaintEffect = "no_schedule", "Taint effect.",
            kubernetes ["registerWithTaints.effect"];
    }
}

shape! {
    HugePages = "hugepages", "Huge pages that the kernel reserves at boot. They are split evenly \
        across each host's NUMA nodes." {
        required size: Bytes, "Page size: 2MiB or 1GiB.";
        required count: Int, "Number of pages per host.";
    }
}

shape! {
    PoolGpu = "gpu", "GPU settings of the pool. Optional for NVIDIA and AMD GPUs." {
        derived driver: Version =
            "580 for NVIDIA (595 on Ubuntu 26.04, 620 for Rubin), 7.0 for AMD; a locked \
            pool keeps its driver",
            "Driver branch (`580`) or \
            version.";
        default allocation: Allocation = "device_plugin", "Mechanism that allocates GPUs to pods.";
        default imex: Bool = "false", "Enable IMEX channels for multi-node NVLink. In an NVLink \
            rack, the default is `true` if the bundle can install their driver.";
    }
    groups {
        once mig: Mig;
        once sharing: Sharing;
        once partition: Partition;
    }
}

impl PoolGpu {
    /// The number of Kubernetes devices per GPU that AMD compute partitioning creates.
    pub fn partitions(&self) -> i64 {
        match self.partition.map(|p| p.compute) {
            None | Some(ComputePartition::Spx) => 1,
            Some(ComputePartition::Dpx) => 2,
            Some(ComputePartition::Qpx) => 4,
            Some(ComputePartition::Cpx) => 8,
        }
    }

    /// Whether the device plugin needs a pool-specific configuration for MIG or GPU sharing.
    pub fn own_plugin_config(&self) -> bool {
        self.sharing.is_some() || self.mig.is_some()
    }
}

shape! {
    Mig = "mig", "Multi-Instance GPU." {
        default strategy: MigStrategy = "single",
            "MIG strategy. With `single`, all instances have the same profile and are advertised \
            as `nvidia.com/gpu`.", kubernetes ["migStrategy"];
        required layout: Texts, "MIG profiles to create on every GPU.";
    }
}

shape! {
    Sharing = "sharing", "Lets several pods share one GPU, without memory isolation." {
        required replicas: Int, "Number of shared replicas per GPU.";
        default rename: Bool = "false", "Advertise the replicas as `nvidia.com/gpu.shared`.";
    }
    models mode: SharingMode, true;
}

chosen! {
    SharingMode {
        TimeSlicing "Pods take turns on the GPU."
        Mps "Pods use the GPU concurrently through a Multi-Process Service (MPS) server."
    }
}

shape! {
    #[derive(Copy)]
    Partition = "partition", "AMD GPU partitioning." {
        default compute: ComputePartition = "spx", "Compute partition mode.";
        default memory: MemoryPartition = "nps1", "Memory partition mode.";
    }
}

shape! {
    PoolRdma = "rdma", "How pods access the RDMA ports." {
        filled fabrics as "fabric": Several<Fabric>,
            "Fabrics whose ports are allocated to pods. Defaults to the only InfiniBand or RoCE \
            fabric.";
        default write_firmware: Bool = "false", "Let the operators write the number of virtual \
            functions, the link type and, on Talos and OpenShift, the settings for lossless RoCE \
            to the NICs' firmware. Each change reboots the host, and some hosts need a power \
            cycle.";
    }
    models mode: Rdma, true;
}

models! {
    /// The RDMA access mode and its mode-specific fields.
    #[derive(Copy, Eq)]
    Rdma: RdmaMode {
        Sriov "Each pod gets one SR-IOV virtual function per rail." {
            default vfs: Int = "1", "Number of virtual functions per port.", kubernetes ["numVfs"];
        }
        Shared "Pods share the port." {
            default per_host: Int = "63", "Maximum number of pods that share a port \
                (`rdmaHcaMax`).", kubernetes ["rdmaHcaMax"];
        }
        HostDevice "One pod has exclusive use of the port."
        Efa "AWS Elastic Fabric Adapter."
        Gke "GKE networks with one port per rail and Google's NCCL plugin."
        Dra "Dynamic Resource Allocation."
    }
}

impl Rdma {
    /// The number of virtual functions per port.
    pub fn functions(self) -> Option<i64> {
        match self {
            Rdma::Sriov { vfs } => Some(vfs),
            Rdma::Shared { .. } | Rdma::HostDevice | Rdma::Efa | Rdma::Gke | Rdma::Dra => None,
        }
    }

    /// Whether the NVIDIA Network Operator provides the device plugin and secondary networks.
    pub fn by_network_operator(self) -> bool {
        match self {
            Rdma::Sriov { .. } | Rdma::Shared { .. } | Rdma::HostDevice => true,
            Rdma::Efa | Rdma::Gke | Rdma::Dra => false,
        }
    }

    /// Whether an RDMA device belongs to one pod's network namespace. Otherwise, every pod on the
    /// host sees all devices.
    pub fn exclusive(self) -> bool {
        let chains = [false, true].map(|is_infiniband| devices::Chain::of(self, is_infiniband));
        chains.iter().all(|chain| chain.is_some_and(devices::Chain::moves_rdma_device))
    }

    /// Whether ib-kubernetes uses UFM to add each pod's port to its partition. This applies to
    /// virtual functions, which have their own ports.
    pub fn partitioned(self, fabric: &Fabric) -> bool {
        matches!(self, Rdma::Sriov { .. })
            && fabric.subnet().is_some_and(|(manager, _)| manager == SubnetManager::Ufm)
    }

    /// The number of pods that can use a port at the same time.
    pub fn pods_per_port(self) -> i64 {
        match self {
            Rdma::Sriov { vfs } => vfs,
            Rdma::Shared { per_host } => per_host,
            Rdma::HostDevice | Rdma::Efa | Rdma::Gke | Rdma::Dra => 1,
        }
    }
}

shape! {
    NodeGroup = "nodes", "Cloud node group." {
        default group: NodeGroupKind = "managed", "How the node group is managed.";
        derived min: Int = "number of hosts", "Minimum number of nodes.", in 0..=MOST;
        derived max: Int = "number of hosts", "Maximum number of nodes. If it exceeds `min`, an \
            autoscaler resizes the pool, and capacity is checked at this size.";
        default root_volume: Bytes = "200GiB", "Root volume size per node.";
    }
}

impl PoolRdma {
    /// Whether pods attach to one network per rail. InfiniBand verbs need no IP address if the port
    /// stays in the host's namespace.
    pub fn needs_networks(&self, design: &Design) -> bool {
        let is_by_lid = matches!(self.mode, Rdma::Shared { .. })
            && self.fabrics.iter().all(|fabric| design.fabrics[*fabric].is_infiniband());
        self.mode.by_network_operator() && !is_by_lid
    }
}
