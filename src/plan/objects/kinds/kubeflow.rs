//! Kubeflow API types: TrainJob, TrainingRuntime, MPIJob and PyTorchJob.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::PodTemplateSpec;

use super::jobset::JobSetSpec;
use super::{custom_resources, parts};

custom_resources! {
    "trainer.kubeflow.org" / "v1alpha1" {
        NamespaceResourceScope TrainJob { spec: TrainJobSpec }
        NamespaceResourceScope TrainingRuntime { spec: TrainingRuntimeSpec }
    }
}

custom_resources! {
    "kubeflow.org" / "v2beta1" {
        NamespaceResourceScope MPIJob { spec: MpiJobSpec }
    }
}

custom_resources! {
    "kubeflow.org" / "v1" {
        NamespaceResourceScope PyTorchJob { spec: PytorchJobSpec }
    }
}

parts! {
    TrainJobSpec { runtime_ref: RuntimeRef, trainer: Trainer }
    RuntimeRef { api_group: &'static str, kind: &'static str, name: String }
    Trainer { num_nodes: i64, num_proc_per_node: i64 }
    TrainingRuntimeSpec { ml_policy: MlPolicy, template: JobSetTemplate }
    MlPolicy { num_nodes: i64, torch: Torch }
    Torch {}
    JobSetTemplate { spec: JobSetSpec }
    MpiJobSpec {
        slots_per_worker: i64,
        run_launcher_as_worker: bool,
        ssh_auth_mount_path: &'static str,
        run_policy: RunPolicy,
        mpi_replica_specs: BTreeMap<&'static str, ReplicaSpec>,
    }
    PytorchJobSpec {
        nproc_per_node: String, run_policy: RunPolicy,
        pytorch_replica_specs: BTreeMap<&'static str, ReplicaSpec>
    }
    RunPolicy { clean_pod_policy: &'static str, backoff_limit: i64 }
    ReplicaSpec { replicas: i64, restart_policy: &'static str, template: PodTemplateSpec }
}
