//! What the operators change on the hosts of a pool.

use crate::language::design::devices::{Gpus, Ports, sriov_writes_firmware};
use crate::language::design::effects::{self, Effect};
use crate::language::design::{
    Capability, Design, Distribution, GpuVendor, Pool, Runtime, Storage,
};

type Effects = Vec<&'static Effect>;

fn when(applies: bool, effect: &'static Effect) -> Effects {
    Vec::from_iter(applies.then_some(effect))
}

pub(super) fn agents(_: &Design, _: &Pool) -> Effects {
    vec![effects::NODE_AGENT]
}

pub(super) fn pod_network(_: &Design, _: &Pool) -> Effects {
    vec![effects::POD_NETWORK]
}

pub(super) fn secondary_networks(_: &Design, _: &Pool) -> Effects {
    vec![effects::SECONDARY_NETWORKS]
}

pub(super) fn announcements(_: &Design, _: &Pool) -> Effects {
    vec![effects::ANNOUNCEMENTS]
}

pub(super) fn node_exporter(_: &Design, _: &Pool) -> Effects {
    vec![effects::NODE_EXPORTER]
}

pub(super) fn volumes(_: &Design, _: &Pool) -> Effects {
    vec![effects::VOLUMES]
}

pub(super) fn sandbox(_: &Design, pool: &Pool) -> Effects {
    when(matches!(pool.runtime, Runtime::Kata | Runtime::Confidential), effects::SANDBOX)
}

fn has_disks_in(storage: &Storage, pool: &Pool) -> bool {
    storage.hosts().iter().any(|host| pool.hosts.contains(host))
}

pub(super) fn osds(design: &Design, pool: &Pool) -> Effects {
    let mut clusters = design.storages.iter().filter(|storage| storage.ceph().is_some());
    when(clusters.any(|storage| has_disks_in(storage, pool)), effects::OSDS)
}

/// OpenShift's LVM Storage creates the volume group itself.
pub(super) fn logical_volumes(design: &Design, pool: &Pool) -> Effects {
    let mut local = design.storages.iter().filter(|storage| storage.local().is_some());
    if !local.any(|storage| has_disks_in(storage, pool)) {
        return Vec::new();
    }

    let takes_disks = design.cluster.distribution.has(Capability::OperatorCatalog);
    [vec![effects::VOLUMES], when(takes_disks, effects::ALL_EMPTY_DISKS)].concat()
}

pub(super) fn nvidia_gpus(design: &Design, pool: &Pool) -> Effects {
    if pool.gpu.is_none() || design.gpu_vendor(pool) != Some(GpuVendor::Nvidia) {
        return Vec::new();
    }
    if pool.passes_gpus() {
        return vec![effects::NODE_AGENT, effects::GPU_PASSTHROUGH];
    }

    let cluster = &design.cluster;
    let has_mig = design.nvidia_pools().flat_map(|other| &other.gpu).any(|gpu| gpu.mig.is_some());
    [
        vec![effects::NODE_AGENT],
        when(!cluster.has_gpu_driver(), effects::GPU_DRIVER),
        when(!cluster.distribution.brings_gpu_driver(), effects::TOOLKIT),
        when(has_mig, effects::GPU_PARTITIONS),
        when(Gpus::of(design, pool).is_some_and(Gpus::reboots_for_mig), effects::MIG_REBOOT),
    ]
    .concat()
}

/// The operator builds a driver only if a mirror can store its image.
pub(super) fn amd_gpus(design: &Design, pool: &Pool) -> Effects {
    let Some(gpu) = &pool.gpu else { return Vec::new() };
    if design.gpu_vendor(pool) != Some(GpuVendor::Amd) {
        return Vec::new();
    }

    let cluster = &design.cluster;
    [
        vec![effects::NODE_AGENT],
        when(cluster.mirror.is_some() && !cluster.host_gpu_driver, effects::GPU_DRIVER),
        when(gpu.partition.is_some(), effects::GPU_PARTITIONS),
    ]
    .concat()
}

pub(super) fn virtual_functions(design: &Design, pool: &Pool) -> Effects {
    if pool.rdma.as_ref().and_then(|rdma| rdma.mode.functions()).is_none() {
        return Vec::new();
    }

    let writes = sriov_writes_firmware(design);
    [vec![effects::VIRTUAL_FUNCTIONS], when(writes, effects::NIC_FIRMWARE)].concat()
}

pub(super) fn rails(design: &Design, pool: &Pool) -> Effects {
    if !pool.rdma.as_ref().is_some_and(|rdma| rdma.mode.by_network_operator()) {
        return Vec::new();
    }

    let configures_nics = Ports::each(design, pool).any(Ports::has_nic_operator);
    [
        vec![effects::NODE_AGENT, effects::SECONDARY_NETWORKS],
        virtual_functions(design, pool),
        when(configures_nics, effects::NIC_FIRMWARE),
        when(design.cluster.distribution == Distribution::Aks, effects::NIC_DRIVER),
    ]
    .concat()
}
