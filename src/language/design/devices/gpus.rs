//! The GPU resources that a pool advertises, and what a pod gets with one of them.

use std::collections::BTreeMap;

use crate::language::design::model_fit::visible_memory;
use crate::language::design::{
    Allocation, Capability, Component, Design, Gpu, GpuVendor, Mig, MigStrategy, Pool, Sharing,
    SharingMode, System,
};

/// The GPUs of one pool.
#[derive(Clone, Copy)]
pub struct Gpus<'a> {
    pub(super) design: &'a Design,
    pub pool: &'a Pool,
    pub vendor: GpuVendor,
    pub allocator: Allocator,
    pub division: Division<'a>,
    /// Applies to each part of the division.
    pub sharing: Option<&'a Sharing>,
}

/// The program that assigns GPUs to pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Allocator {
    DevicePlugin,
    Dra,
    /// The sandbox device plugin, which passes PCI devices to virtual machines.
    Passthrough,
}

/// How the hardware divides a GPU.
#[derive(Clone, Copy)]
pub enum Division<'a> {
    Whole,
    Mig(&'a Mig),
    /// The number of compute partitions of an AMD GPU.
    Partitions(i64),
}

/// The GPU memory behind one unit of a pool's resource.
#[derive(Clone, Copy)]
pub struct PodMemory {
    /// The bytes that a program sees on its GPU, MIG instance or partition.
    pub device: f64,
    /// The same device, as a fraction of the GPU.
    pub fraction: f64,
    /// The pods that use the device at the same time.
    pub pods: i64,
    /// Whether an allocation beyond the pod's share fails, even on an idle GPU.
    pub is_enforced: bool,
}

impl PodMemory {
    /// The bytes that one pod can rely on.
    pub fn share(self) -> f64 {
        self.device / self.pods as f64
    }
}

impl<'a> Gpus<'a> {
    pub fn of(design: &'a Design, pool: &'a Pool) -> Option<Self> {
        let settings = pool.gpu.as_ref()?;
        let allocator = match settings.allocation {
            _ if pool.passes_gpus() => Allocator::Passthrough,
            Allocation::DevicePlugin => Allocator::DevicePlugin,
            Allocation::Dra => Allocator::Dra,
        };
        let division = match (&settings.mig, settings.partition) {
            (Some(mig), _) => Division::Mig(mig),
            (None, Some(_)) => Division::Partitions(settings.partitions()),
            (None, None) => Division::Whole,
        };

        let vendor = design.gpu_vendor(pool)?;
        Some(Self { design, pool, vendor, allocator, division, sharing: settings.sharing.as_ref() })
    }

    /// The GPUs of all pools of one vendor.
    pub fn of_vendor(design: &'a Design, vendor: GpuVendor) -> impl Iterator<Item = Self> {
        design
            .pools
            .iter()
            .filter_map(|pool| Self::of(design, pool))
            .filter(move |gpus| gpus.vendor == vendor)
    }

    /// Whether the bundle installs the vendor's operator, and so knows its configuration.
    pub fn are_configured(self) -> bool {
        let cluster = &self.design.cluster;
        !cluster.distribution.brings_gpu_plugin()
            && !cluster.supplier(Component::GpuOperator).is_owner()
    }

    pub fn mig(self) -> Option<&'a Mig> {
        match self.division {
            Division::Mig(mig) => Some(mig),
            Division::Whole | Division::Partitions(_) => None,
        }
    }

    /// Whether the MIG manager must reboot the pool's hosts to turn MIG on or off. An A100 or A30
    /// needs a reset for that, which a virtual machine cannot do. The manager also turns MIG off in
    /// pools without it. Sources: NVML, `nvmlDeviceSetMigMode`; gpu-operator-mig.rst in
    /// NVIDIA/cloud-native-docs.
    pub(crate) fn reboots_for_mig(self) -> bool {
        let (design, pool) = (self.design, self.pool);
        let has_ampere = design.gpu_models(pool).iter().any(|gpu| gpu.generation() == Some((8, 0)));
        if !has_ampere || pool.passes_gpus() || !self.are_configured() {
            return false;
        }

        let mut hosts = pool.hosts.iter().map(|host| &design.hosts[*host]);
        let is_virtual = design.cluster.distribution.has(Capability::Cloud)
            || hosts.any(|host| host.machine.is_some() || host.system.instance_type.is_some());
        is_virtual && Self::of_vendor(design, GpuVendor::Nvidia).any(|gpus| gpus.mig().is_some())
    }

    /// The device plugin's name for the pool's MIG strategy.
    pub fn mig_strategy(self) -> &'static str {
        self.mig().map_or("none", |mig| mig.strategy.as_str())
    }

    /// The number of pods that use one device at the same time.
    pub fn replicas(self) -> i64 {
        self.sharing.map_or(1, |sharing| sharing.replicas.max(1))
    }

    /// With MPS, the device plugin also mounts the daemon's `/dev/shm` in each pod.
    pub fn uses_mps(self) -> bool {
        self.sharing.is_some_and(|sharing| sharing.mode == SharingMode::Mps)
    }

    /// The resource that a pod requests for a GPU, or for an instance of a MIG profile.
    pub fn resource(self, profile: Option<&str>) -> String {
        self.shared_name(self.device_name(profile))
    }

    /// The resources that a node advertises.
    pub fn resources(self, system: &System) -> BTreeMap<String, i128> {
        let gpus = system.gpus().count() as i128;
        if gpus == 0 {
            return BTreeMap::new();
        }

        let mut resources = BTreeMap::new();
        for (name, count) in self.devices_per_gpu() {
            resources.insert(
                self.shared_name(name),
                gpus * i128::from(count) * i128::from(self.replicas()),
            );
        }
        resources
    }

    /// The devices that one GPU has before sharing, by resource name.
    pub fn devices_per_gpu(self) -> BTreeMap<String, i64> {
        let layout = match self.division {
            Division::Whole => return [(self.device_name(None), 1)].into(),
            Division::Partitions(count) => return [(self.device_name(None), count)].into(),
            Division::Mig(mig) => &mig.layout,
        };

        let mut devices = BTreeMap::new();
        for profile in layout {
            *devices.entry(self.device_name(Some(profile))).or_default() += 1;
        }
        devices
    }

    pub(super) fn device_name(self, profile: Option<&str>) -> String {
        match profile {
            Some(profile) if self.only_profile().is_none() => mig_resource(profile),
            _ => whole_resource(self.design, self.pool).to_owned(),
        }
    }

    fn shared_name(self, name: String) -> String {
        match self.sharing {
            Some(sharing) if sharing.rename => name + ".shared",
            _ => name,
        }
    }

    /// With the single MIG strategy, a request for a GPU gives an instance of this profile.
    fn only_profile(self) -> Option<&'a str> {
        let mig = self.mig().filter(|mig| mig.strategy == MigStrategy::Single)?;
        mig.layout.first().map(String::as_str)
    }

    /// The MIG profile that a pod gets if it requests `profile`, or a GPU.
    pub fn profile(self, profile: Option<&'a str>) -> Option<&'a str> {
        profile.or(self.only_profile())
    }

    /// The MIG profile behind a resource name.
    pub fn profile_of(self, resource: &str) -> Option<&'a str> {
        let mut profiles = self.mig()?.layout.iter().map(String::as_str);
        profiles.find(|profile| self.resource(Some(profile)) == resource)
    }

    /// The memory of a pod that requests one GPU, or one instance of a MIG profile.
    pub fn memory(self, model: &Gpu, profile: Option<&str>) -> PodMemory {
        let whole = visible_memory(model, None);
        let device = match self.division {
            Division::Partitions(count) => whole / count as f64,
            Division::Whole | Division::Mig(_) => visible_memory(model, self.profile(profile)),
        };
        PodMemory {
            device,
            fraction: device / whole.max(1.0),
            pods: self.replicas(),
            is_enforced: self.uses_mps(),
        }
    }

    /// The name of the pool's MIG layout. Pools without MIG use the one named `all-disabled`.
    pub fn mig_config(self) -> &'a str {
        if self.pool.name == "all-disabled" { "pool.all-disabled" } else { &self.pool.name }
    }

    /// The most replicas with which the MPS daemon starts. Source: NVIDIA/k8s-device-plugin,
    /// cmd/mps-control-daemon/mps/device.go.
    pub fn most_mps_replicas(self) -> i64 {
        let is_old = |gpu: &&Gpu| gpu.generation().is_some_and(|generation| generation < (7, 5));
        if self.design.gpu_models(self.pool).iter().any(is_old) { 16 } else { 48 }
    }

    /// The name of the pool's own device plugin configuration, if it needs one.
    pub fn plugin_config(self) -> Option<&'a str> {
        if self.sharing.is_none() && self.mig().is_none() {
            return None;
        }

        // Pools without a configuration of their own read the one named `default`.
        let is_taken = self.pool.name == "default"
            && Self::of_vendor(self.design, self.vendor)
                .any(|other| other.sharing.is_none() && other.mig().is_none());
        Some(if is_taken { "pool.default" } else { &self.pool.name })
    }
}

/// The resource name of an undivided GPU.
pub fn whole_resource(design: &Design, pool: &Pool) -> &'static str {
    match design.vendor_facts(pool) {
        _ if pool.passes_gpus() => "nvidia.com/pgpu",
        Some(vendor) => vendor.resource,
        // No node of the pool advertises a GPU. The error about a request needs a name for it.
        None => GpuVendor::Nvidia.facts().resource,
    }
}

/// The resource name of a MIG profile, such as `nvidia.com/mig-1g.10gb.me` for `1g.10gb+me`.
pub fn mig_resource(profile: &str) -> String {
    format!("nvidia.com/mig-{}", profile.replace('+', "."))
}

/// The manual steps for one node. Source: ROCm/gpu-operator, docs/dcm.
pub(crate) const AMD_PARTITIONING: &str = "let the system pods tolerate `amd-dcm=up:NoExecute`, \
    set that taint, which evicts all other pods, and remove it when the profile is applied";
