//! What a rollout does to a cluster, as types. The tasks choose and order these operations, and
//! only the renderers in `commands` turn them into text.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::k8s::manifests::identity::ObjectId;

/// An object or a Helm release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Target {
    /// The type for kubectl, such as `deployment` or `jobset.jobset.x-k8s.io`.
    pub(super) resource: String,
    pub(super) namespace: Option<String>,
    pub(super) name: String,
}

impl Target {
    const RELEASE: &str = "release";

    pub(super) fn object(id: &ObjectId) -> Self {
        Self { resource: id.resource(), namespace: id.namespace.clone(), name: id.name.clone() }
    }

    pub(super) fn namespaced(resource: &str, namespace: &str, name: &str) -> Self {
        Self { resource: resource.into(), namespace: Some(namespace.into()), name: name.into() }
    }

    pub(super) fn release(namespace: &str, name: &str) -> Self {
        Self::namespaced(Self::RELEASE, namespace, name)
    }

    pub(super) fn whole_namespace(name: &str) -> Self {
        Self { resource: "namespace".into(), namespace: None, name: name.into() }
    }

    pub(super) fn is_release(&self) -> bool {
        self.resource == Self::RELEASE
    }
}

/// The name by which the scripts know it, such as `deployment/shop/api`.
impl std::fmt::Display for Target {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.namespace {
            Some(namespace) => write!(f, "{}/{namespace}/{}", self.resource, self.name),
            None => write!(f, "{}/{}", self.resource, self.name),
        }
    }
}

/// Each operation can be repeated after an interruption.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Operation {
    /// Fails if the bundle would overwrite what belongs to somebody else.
    CheckOwners(OwnerCheck),
    /// The same for one object.
    CheckOwner(Target),
    /// Applies a directory or a file of the bundle.
    Apply {
        unit: String,
        /// Whether an operator rewrites fields that the bundle must take back.
        forces: bool,
    },
    /// Installs or upgrades the charts, and applies all objects except the workloads.
    InstallCharts,
    /// Upgrades one chart of a layer, whose values have what other bundles apply as objects.
    UpgradeChart(&'static str),
    /// Sets the taints that a layer states.
    SetTaints,
    /// Runs the jobs and awaits the Secrets that these workload directories need.
    Prepare(Vec<String>),
    Delete(Deletion),
    /// Deletes the objects of one type that a release has installed.
    DeleteParts {
        release: Target,
        resource: String,
        awaits_dependents: bool,
    },
    /// Removes the design's mark, and leaves the objects in the cluster.
    Release(Vec<Target>),
    /// Merges JSON into the `spec` of a live object, until the next apply.
    SetSpec {
        target: Target,
        spec: Value,
    },
    /// Deletes the jobs of a queue, also those of its users.
    StopJobs {
        namespace: String,
        queue: String,
        /// Whether Kueue's default LocalQueue is a second name of the queue.
        has_default: bool,
        scheduler: Option<&'static str>,
    },
    /// Passes the number of replicas between the bundle and the autoscalers.
    HandOverReplicas,
    /// Lists the running workloads that the new admission policy would refuse.
    ListRefused,
    ReplaceArgoRoot(String),
    /// Applies the labels of one node, or of all.
    LabelNodes(Option<String>),
    OnNodes(NodeStep, Vec<String>),
    /// Gives the nodes that match a selector their MIG layout, one at a time.
    Repartition {
        selector: String,
        layout: Option<String>,
        stops_gpu_pods: bool,
    },
    /// Waits for the next checkpoint of the jobs on some hosts, or in the pods `NAMESPACE/PREFIX`.
    AwaitCheckpoints {
        seconds: u64,
        places: Vec<String>,
    },
    /// Waits until nv-ipam has given each node a block of the current size.
    AwaitAddressBlocks,
    AwaitReady {
        /// The hosts whose devices can change. `pool/NAME` stands for all hosts of a pool.
        changed: Vec<String>,
        scope: ReadyScope,
    },
    Storage(StorageStep),
    Kubectl(KubectlStep),
    /// The arguments of `ansible-playbook`.
    Playbook(String),
    /// Takes a kernel argument out of the files of hosts that the playbooks manage.
    RemoveKernelArgument {
        argument: &'static str,
        hosts: Vec<String>,
    },
    /// A command of the distribution that changes a host, such as a reboot with talosctl.
    OnHost {
        command: String,
        /// The host, if the command must not run after the rollout has left it out.
        unless_left_out: Option<String>,
    },
    /// A command from the procedure of a platform or an add-on, such as eksctl's or Calico's. It
    /// needs no script, so it is the same in every bundle.
    Verbatim(String),
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct OwnerCheck {
    /// Whether a dry run would fail until a step of this rollout has run.
    pub skips_dry_run: bool,
    /// Whether nodes are still to join.
    pub skips_nodes: bool,
    pub recreated: Vec<Target>,
    pub removed: Vec<Target>,
    /// Whether the deployed objects first get the design's mark.
    pub marks: bool,
    pub former_name: Option<String>,
    /// What an earlier bundle has deployed without a mark.
    pub unmarked: Vec<Target>,
    /// The units that later steps apply. Only there does a conflict fail.
    pub applied: BTreeSet<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Deletion {
    pub target: Target,
    /// For a namespace, the deployed objects that only go with it.
    pub contents: Vec<Target>,
    pub awaits_dependents: bool,
    /// Whether a later step applies an object of the same name.
    pub is_created_again: bool,
}

impl Deletion {
    pub fn new(target: Target) -> Self {
        Self { target, contents: Vec::new(), awaits_dependents: false, is_created_again: false }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum NodeStep {
    /// Leaves the nodes that are down out of the later steps.
    SkipDown,
    CheckEtcd,
    CheckStorage,
    Cordon,
    Drain,
    /// Waits until the nodes are Ready, and undoes the rollout's own cordons.
    Uncordon,
    /// Releases the pods and volumes of a node that is off.
    Fence,
    StopGpuPods,
    /// Deletes the pods that have a secondary network.
    DetachRails,
    AwaitReboot,
    /// Waits until the SR-IOV operator in this namespace has removed the virtual functions.
    AwaitNoFunctions(String),
    /// Drains the nodes, and restarts the GPU driver. Without nodes, it takes all, one at a time.
    RestartDriver,
    RestartDriverIfOld,
    RestartMigManager,
    AwaitPartitions,
    /// Moves the data of Ceph and Longhorn to other hosts.
    Evacuate,
    /// Drains a node, moves its data and removes its etcd member.
    Leave,
    /// Deletes the Node of a host that has left.
    Forget,
    DropEtcdMembers,
    AdmitToLonghorn,
    MoveInCrushMap,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum ReadyScope {
    Everything,
    Infrastructure,
    Devices,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum StorageStep {
    /// Keeps the existing volumes of a StorageClass if their PVCs are deleted.
    Retain {
        class: String,
    },
    RaiseReplicas {
        class: String,
        count: u32,
    },
    /// Lets a CephFilesystemSubVolumeGroup be deleted without its directory.
    KeepCephGroup {
        name: String,
    },
    SpreadMonitors,
    AwaitOsds(Vec<OsdCount>),
    AwaitCleanCeph,
    EvacuateDisks {
        host: String,
        disks: Vec<String>,
    },
    PurgeDisks {
        host: String,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct OsdCount {
    pub host: String,
    pub count: usize,
}

/// The operations that are plain kubectl commands in every bundle.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum KubectlStep {
    Restart(Target),
    RestartDevicePlugin {
        namespace: String,
    },
    AwaitRollout(Target),
    AwaitAvailable(Target),
    AwaitPodsGone {
        namespace: String,
        selector: String,
    },
    RequireObject(Target),
    AwaitNode(String),
    /// Also undoes the cordon of a person.
    ReturnNode(String),
    RemoveLabels {
        nodes: NodeChoice,
        keys: Vec<String>,
    },
    RemoveTaint {
        key: String,
        effect: String,
        hosts: Vec<String>,
    },
    /// Sets the MIG layout of a node, if it changes, and resets the manager's state.
    SetMigLayout {
        host: String,
        layout: Option<String>,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum NodeChoice {
    Named(String),
    Selected(String),
}
