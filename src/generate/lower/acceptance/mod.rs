//! Generates `acceptance/`: jobs and scripts that measure a cluster. GitOps never applies them.

mod pods;
pub(super) mod rdma_test;
mod stages;

use k8s_openapi::api::batch::v1::{
    Job, JobSpec, PodFailurePolicy, PodFailurePolicyOnExitCodesRequirement, PodFailurePolicyRule,
};
use k8s_openapi::api::core::v1::Namespace;

use super::Artifacts;
use super::kinds::strings;
use super::kubernetes::workloads::test_pod;
use super::object::{Document, ObjectBuilder};
use crate::generate::Compilation;
use crate::language::design::{
    Access, Addition, Component, Design, HostId, Pool, PoolId, Rdma, Volume, Workload,
};
use crate::support::versions;

const NAMESPACE: &str = "aic-acceptance";
pub(super) const NAMESPACE_FILE: &str = "acceptance/namespace.yaml";
pub(super) const SMOKE_TEST: &str = "acceptance/smoke.yaml";
pub(super) const RDMA_TEST: &str = "acceptance/rdma.yaml";

pub(super) fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    if !c.design.adds(Addition::AcceptanceTests) {
        return;
    }

    let pools = c.design.pools.with_ids();
    let gpu_pools = pools.filter(|(_, pool)| pool.gpu.is_some() && !pool.hosts.is_empty());
    artifacts.objects(SMOKE_TEST, gpu_pools.flat_map(|(id, _)| smoke_test(c, id)).collect());
    if artifacts.files.contains_key(SMOKE_TEST) {
        pods::lower(c, artifacts);
        artifacts.objects(RDMA_TEST, rdma_test::documents(c));
        let builder = ObjectBuilder { design: &c.design };
        let namespace = builder.cluster(&c.design.cluster.at, NAMESPACE, Namespace::default());
        let namespace = namespace.label("pod-security.kubernetes.io/enforce", "privileged");
        artifacts.objects(NAMESPACE_FILE, vec![namespace]);
        artifacts.text("acceptance/all_reduce.py", include_str!("all_reduce.py"));
    }
    artifacts.text("acceptance/collect.sh", include_str!("collect.sh"));
    artifacts.text("acceptance/run.sh", include_str!("run.sh"));
    stages::lower(c, artifacts);
}

/// The hosts of the etcd members that the bundle installs.
pub(crate) fn etcd_hosts(design: &Design) -> &[HostId] {
    if !design.cluster.supplier(Component::Kubernetes).is_bundle() {
        return &[];
    }

    match &design.control_plane {
        Some(plane) if plane.etcd_hosts.is_empty() => &plane.hosts,
        Some(plane) => &plane.etcd_hosts,
        None => &[],
    }
}

/// Whether perftest can measure the pool's ports. EFA has no reliable connections.
pub(crate) fn has_verbs(pool: &Pool) -> bool {
    pool.rdma.as_ref().is_some_and(|rdma| rdma.mode != Rdma::Efa)
}

fn is_shared(volume: &Volume) -> bool {
    volume.access == Access::ReadWriteMany && !volume.per_host
}

pub(crate) fn tests_checkpoint(design: &Design, workload: &Workload) -> bool {
    workload.checkpoint().is_some_and(|checkpoint| is_shared(&design.volumes[checkpoint.volume]))
}

/// The pools that get test pods. MIG instances and shared GPUs cannot run collectives.
fn tested_pools(design: &Design) -> impl Iterator<Item = (PoolId, &Pool)> {
    design.pools.with_ids().filter(|(_, pool)| {
        let is_whole = pool.gpu.as_ref().is_some_and(|gpu| !gpu.own_plugin_config());
        is_whole && design.vendor_facts(pool).is_some_and(|vendor| vendor.uses_nccl)
    })
}

/// Allows another attempt only if the test has not run.
fn fail_on_exit_code() -> PodFailurePolicy {
    let codes = PodFailurePolicyOnExitCodesRequirement {
        container_name: None,
        operator: "NotIn".into(),
        values: vec![0],
    };
    let rule = PodFailurePolicyRule {
        action: "FailJob".into(),
        on_exit_codes: Some(codes),
        ..Default::default()
    };
    PodFailurePolicy { rules: vec![rule] }
}

/// A job that succeeds if a pod of the pool can use a GPU.
fn smoke_test(c: &Compilation, id: PoolId) -> Vec<Document> {
    let pool = &c.design.pools[id];
    let Some(vendor) = c.design.vendor_facts(pool) else { return Vec::new() };
    let workload = test_pod::workload(c, id, NAMESPACE, &format!("smoke-{}", pool.name));
    let workload = Workload {
        image: versions::GPU_TEST.into(),
        command: strings(["sh", "-c", vendor.smoke_test]),
        ..test_pod::with_one_gpu(c, workload)
    };
    let Some((template, mut documents)) = test_pod::pod(c, &workload) else { return Vec::new() };
    let spec = JobSpec {
        // A kubelet rejects the pod if it has not yet seen the new labels of its node.
        backoff_limit: Some(4),
        pod_failure_policy: Some(fail_on_exit_code()),
        template,
        ..Default::default()
    };
    let job = Job { spec: Some(spec), ..Default::default() };
    let builder = ObjectBuilder { design: &c.design };
    documents.push(builder.namespaced(&workload.at, NAMESPACE, &workload.name, job));
    documents
}
