//! The pods in which `run.sh` starts the tests: one idle pod on each GPU node, with all of its GPUs
//! and RDMA ports. Each tool has its own image, so one kind of pod runs at a time.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::{DaemonSet, DaemonSetSpec};
use k8s_openapi::api::core::v1::{
    PersistentVolumeClaim, PersistentVolumeClaimSpec, PersistentVolumeClaimVolumeSource, PodSpec,
    SecurityContext, Volume, VolumeMount, VolumeResourceRequirements,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity as Amount;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

use super::{NAMESPACE, has_verbs, is_shared, tested_pools};
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::kinds::strings;
use crate::generate::lower::kubernetes::constraints::privileged_account;
use crate::generate::lower::kubernetes::workloads::test_pod;
use crate::generate::lower::object::{Document, ObjectBuilder};
use crate::language::design::{self, Capability, GpuVendor, Pool, PoolId, Workload};
use crate::support::base::Quantity;
use crate::support::versions;
use crate::support::versions::cuda::Contents;

/// The bytes that each host writes in a storage test.
pub(super) const FILE_BYTES: i128 = 4 << 30;

pub(super) fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    for (id, pool) in tested_pools(&c.design) {
        // The directory of each kind of pod, and its images for NVIDIA and AMD.
        let kinds = [
            ("pods", [pytorch_image(&c.design, pool); 2]),
            ("health", [versions::DCGM, versions::AMD_PYTORCH]),
            ("disks", [versions::FIO; 2]),
            ("rails", [versions::NVIDIA_PERFTEST, versions::AMD_PERFTEST]),
        ];
        let has_rails = pool.hosts.len() > 1 && has_verbs(pool);
        for (kind, images) in kinds.into_iter().filter(|(kind, _)| has_rails || *kind != "rails") {
            let image = images[usize::from(c.design.gpu_vendor(pool) == Some(GpuVendor::Amd))];
            let path = format!("acceptance/{kind}/{}.yaml", pool.name);
            artifacts.objects(path, daemon_set(c, id, pool, kind, image));
        }
    }
}

/// The shared volumes that the workloads of a pool use.
pub(super) fn volumes(
    design: &design::Design,
    pool: PoolId,
) -> impl Iterator<Item = &design::Volume> {
    let mut used = BTreeSet::new();
    for workload in design.workloads.iter().filter(|it| design.pool_of(it) == Some(pool)) {
        used.extend(workload.mounts.iter().map(|mount| mount.volume));
        used.extend(workload.checkpoint().map(|checkpoint| checkpoint.volume));
    }
    used.into_iter().map(|id| &design.volumes[id]).filter(|volume| is_shared(volume))
}

pub(super) fn pytorch_image(design: &design::Design, pool: &Pool) -> &'static str {
    if design.gpu_vendor(pool) == Some(GpuVendor::Amd) {
        return versions::AMD_PYTORCH;
    }

    let mut releases = [versions::NVIDIA_PYTORCH, versions::CUDA_12_PYTORCH].into_iter();
    let is_usable =
        |image: &&str| design.runs_image(pool, image) && !Contents::of(image).lacks_verbs;
    releases.find(is_usable).unwrap_or(versions::NVIDIA_PYTORCH)
}

/// A workload with all GPUs and rails of a host.
pub(super) fn with_whole_host(c: &Compilation, id: PoolId, name: &str) -> Workload {
    let pool = &c.design.pools[id];
    let hosts = pool.unlike_hosts().iter().map(|host| &c.design.hosts[*host].system);
    let gpus = hosts.map(|system| system.gpus().count() as i64).min().unwrap_or(1).max(1);
    Workload {
        gpus,
        cpu: c.design.hosts[pool.hosts[0]].system.threads_per_core() * 2 * gpus,
        memory: Quantity::bytes(i128::from(gpus) * (8 << 30)),
        shm: Some(Quantity::bytes(i128::from(gpus) << 30)),
        rdma: pool.offers_rdma(),
        env: provider_variables(&c.design, id).collect(),
        ..test_pod::workload(c, id, NAMESPACE, name)
    }
}

/// OpenShift admits a pod with privileges only under an account that has them.
pub(super) fn grant_privileges(
    c: &Compilation,
    workload: &Workload,
    spec: &mut PodSpec,
) -> Vec<Document> {
    if !c.design.cluster.distribution.has(Capability::PodConstraints) {
        return Vec::new();
    }

    spec.service_account_name = Some(workload.name.clone());
    Vec::from_iter(privileged_account(&c.design, &workload.at, NAMESPACE, &workload.name))
}

fn daemon_set(c: &Compilation, id: PoolId, pool: &Pool, kind: &str, image: &str) -> Vec<Document> {
    let base = with_whole_host(c, id, &format!("{}-{}", kind.replace("pods", "test"), pool.name));
    let workload = Workload {
        image: image.into(),
        ephemeral: Quantity::bytes(if kind == "disks" { 2 << 30 } else { 1 << 30 }),
        command: strings(["sleep", "infinity"]),
        // Only the collectives span hosts, and so need an IMEX channel.
        nodes: if kind == "pods" { pool.hosts.len() as i64 } else { 1 },
        rdma: base.rdma && kind != "health",
        ..base
    };
    let Some((mut template, mut documents)) = test_pod::pod(c, &workload) else {
        return Vec::new();
    };
    let builder = ObjectBuilder { design: &c.design };
    let spec = template.spec.get_or_insert_default();
    (spec.restart_policy, spec.termination_grace_period_seconds) = (None, Some(1));
    if kind == "health" {
        // As in the GPU operator's own DCGM pod, the diagnostics need all rights on the devices.
        let rights = SecurityContext { privileged: Some(true), ..Default::default() };
        spec.containers.iter_mut().for_each(|c| c.security_context = Some(rights.clone()));
    } else if kind == "disks" {
        mount(
            spec,
            "/local".into(),
            Volume { empty_dir: Some(Default::default()), ..Default::default() },
        );
    }

    if kind == "health" || workload.rdma {
        documents.extend(grant_privileges(c, &workload, spec));
    }

    if kind == "disks" {
        for volume in volumes(&c.design, id) {
            let name = format!("{}-{}", pool.name, volume.name);
            let source =
                PersistentVolumeClaimVolumeSource { claim_name: name.clone(), read_only: None };
            let source = Volume { persistent_volume_claim: Some(source), ..Default::default() };
            mount(spec, format!("/scratch/{}", volume.name), source);
            documents.push(builder.namespaced(
                &volume.at,
                NAMESPACE,
                &name,
                claim(c, pool, volume),
            ));
        }
    }

    let labels = template.metadata.get_or_insert_default().labels.get_or_insert_default();
    labels.insert("aic-acceptance".into(), pool.name.clone());
    let match_labels = Some([("aic-acceptance".into(), pool.name.clone())].into());
    let spec = DaemonSetSpec {
        selector: LabelSelector { match_labels, ..Default::default() },
        template,
        ..Default::default()
    };
    let set = DaemonSet { spec, ..Default::default() };
    documents.push(builder.namespaced(&workload.at, NAMESPACE, &workload.name, set));
    documents
}

/// aic knows no NCCL settings for a provider's ports, so the tests take those of the first job.
fn provider_variables(
    design: &design::Design,
    pool: PoolId,
) -> impl Iterator<Item = (String, String)> {
    let job = match design.pools[pool].rdma {
        Some(_) => None,
        None => design.workloads.iter().find(|job| job.rdma && design.pool_of(job) == Some(pool)),
    };
    let all = job.into_iter().flat_map(|job| job.env.clone());

    // Other variables can name files and plugins of the job's image.
    all.filter(|(name, _)| name.starts_with("NCCL_IB_"))
}

fn mount(spec: &mut PodSpec, mount_path: String, volume: Volume) {
    let name = format!("scratch-{}", spec.volumes.as_ref().map_or(0, Vec::len));
    let mount = VolumeMount { name: name.clone(), mount_path, ..Default::default() };
    spec.volumes.get_or_insert_default().push(Volume { name, ..volume });
    spec.containers
        .iter_mut()
        .take(1)
        .for_each(|container| container.volume_mounts.get_or_insert_default().push(mount.clone()));
}

/// A new PVC in the volume's StorageClass, so that tests never touch the volume's data.
fn claim(c: &Compilation, pool: &Pool, volume: &design::Volume) -> PersistentVolumeClaim {
    let checkpoints = c.design.workloads.iter().filter_map(Workload::checkpoint);
    let largest = checkpoints
        .filter(|checkpoint| c.design.volumes[checkpoint.volume].name == volume.name)
        .map(|checkpoint| checkpoint.size.whole())
        .max();
    let bytes = largest.unwrap_or(0).max(FILE_BYTES * pool.hosts.len() as i128) * 11 / 10;
    let requests = Some([("storage".into(), Amount(format!("{}Gi", (bytes >> 30) + 1)))].into());
    let spec = PersistentVolumeClaimSpec {
        access_modes: Some(strings(["ReadWriteMany"])),
        storage_class_name: Some(c.design.storages[volume.storage].class(volume.part)),
        resources: Some(VolumeResourceRequirements { requests, limits: None }),
        ..Default::default()
    };
    PersistentVolumeClaim { spec: Some(spec), ..Default::default() }
}
