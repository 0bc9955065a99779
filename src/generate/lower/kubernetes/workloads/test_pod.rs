//! Builds the pods of acceptance tests with the code that builds workloads, so that a test gets the
//! same devices, networks and variables as a real job.

use k8s_openapi::api::core::v1::PodTemplateSpec;

use crate::generate::Compilation;
use crate::generate::lower::kinds::tolerations;
use crate::generate::lower::object::Document;
use crate::language::design::{MigStrategy, Origin, PoolId, Workload, WorkloadKind};
use crate::plan::nodes::health_taint;
use crate::plan::nodes::pods::Part;
use crate::plan::pods::Template;
use crate::support::base::Quantity;

/// A batch job in `pool` that requests one core and little memory. Tests add to these requests.
pub(crate) fn workload(c: &Compilation, pool: PoolId, namespace: &str, name: &str) -> Workload {
    let spec = &c.design.pools[pool];
    let system = &c.design.hosts[spec.hosts[0]].system;
    Workload {
        queue: None,
        pool: Some(pool),
        namespace: namespace.into(),
        image: String::new(),
        command: Vec::new(),
        args: Vec::new(),
        env: Default::default(),
        nodes: 1,
        replicas: 1,
        gpus: 0,
        cpu: system.threads_per_core(),
        memory: Quantity::bytes(512 << 20),
        hugepages: Quantity::bytes(0),
        shm: None,
        ephemeral: Quantity::bytes(1 << 30),
        rdma: false,
        priority: 0,
        grace: None,
        startup: None,
        group: None,
        user: None,
        capabilities: Vec::new(),
        service_account: None,
        after: Vec::new(),
        pull_secrets: Vec::new(),
        files: Vec::new(),
        working_dir: None,
        labels: Default::default(),
        annotations: Default::default(),
        pod: None,
        as_role: None,
        restarts: 0,
        heterogeneous: None,
        kind: WorkloadKind::Batch {
            completions: 1,
            parallelism: 1,
            at_least: None,
            deadline: None,
        },
        place: Default::default(),
        mounts: Vec::new(),
        secrets: Vec::new(),
        config_maps: Vec::new(),
        reaches: None,
        interface: None,
        limits: None,
        resources: Default::default(),
        slice: None,
        gpu_memory: None,
        cpu_fraction: 0,
        file_contents: Vec::new(),
        binary_files: Default::default(),
        name: name.into(),
        sound: true,
        at: Origin { fields: Default::default(), docs: Default::default(), ..spec.at.clone() },
    }
}

/// Requests one GPU, or one MIG instance if the pool offers no whole GPUs.
pub(crate) fn with_one_gpu(c: &Compilation, workload: Workload) -> Workload {
    let pool = workload.pool.map(|id| &c.design.pools[id]);
    let mig = pool.and_then(|pool| pool.gpu.as_ref()?.mig.as_ref());
    match mig.filter(|mig| mig.strategy == MigStrategy::Mixed).and_then(|mig| mig.layout.first()) {
        Some(profile) => Workload { slice: Some((profile.clone(), 1)), ..workload },
        None => Workload { gpus: 1, ..workload },
    }
}

/// Returns the pod template and the objects that it refers to.
pub(crate) fn pod(
    c: &Compilation,
    workload: &Workload,
) -> Option<(PodTemplateSpec, Vec<Document>)> {
    let pool_id = workload.pool?;
    let shape = &Part { declared: workload, part: workload }.asked(&c.design, &c.nodes)?;
    let template = Template::new(c.cluster(), workload, workload, pool_id, shape);
    let mut pod = template.job_pod("batch", "test");
    // Tests must not preempt pods, and must not depend on a batch scheduler.
    (pod.priority_class_name, pod.scheduler_name, pod.service_account_name) = (None, None, None);

    // An operator tests a host before its reboot.
    if c.design.watches_gpus(pool_id) {
        pod.tolerations.get_or_insert_default().extend(tolerations(&[health_taint()]));
    }
    Some((template.with_metadata(None, pod), template.devices().documents.clone()))
}
