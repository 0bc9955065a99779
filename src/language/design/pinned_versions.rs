//! Chooses the version of each program whose change drains a node: the one that the design states,
//! or else the locked one, or else the newest one. Rules and generators only ask here.

use super::locked_versions::{LockedVersions, PinKey};
use super::{Capability, Component, Design, Distribution, GpuVendor, HostId, Os, Pool, PoolGpu};
use crate::support::base::version::Version;
use crate::support::versions::{self, Image, Pin};

/// The last branch of NVIDIA's driver for Maxwell, Pascal and Volta, and the only one that supports
/// all GPUs from Pascal to Blackwell. Source: docs.nvidia.com, "Data Center Drivers".
pub(crate) const LEGACY_BRANCH: u32 = 580;

/// The last AMD driver whose version number matches ROCm's.
const AMD_DRIVER: &str = "7.0";

/// Only NVIDIA's drivers have major versions from this number on.
pub(crate) const FIRST_NVIDIA_BRANCH: u32 = 400;

/// A version that the bundle names.
pub(crate) struct PinnedVersion {
    pub key: PinKey,
    pub version: String,
    /// Whether the design states the full version, so that the lock file has no effect.
    pub is_stated: bool,
    /// The newer version that `aic lock --update` would record.
    pub update: Option<String>,
}

impl PinnedVersion {
    fn new(key: PinKey, version: &str, newest: &str) -> Self {
        let update = key.pin.is_before(version, newest).then(|| newest.to_owned());
        Self { key, version: version.to_owned(), is_stated: false, update }
    }

    fn stated(key: PinKey, version: &str) -> Self {
        Self { key, version: version.to_owned(), is_stated: true, update: None }
    }

    /// A version that a file names, but that no node runs, is not worth an update.
    fn updated_if(self, is_installed: bool) -> Self {
        if is_installed { self } else { Self { update: None, ..self } }
    }
}

/// The versions that generators write.
impl Design {
    /// The release of Kubernetes that the bundle installs, such as `v1.36.8`.
    pub(crate) fn kubernetes_release(&self) -> String {
        format!("v{}", self.pinned_kubernetes().version)
    }

    pub(crate) fn containerd_version(&self) -> &str {
        self.locked_or(Pin::Containerd, versions::CONTAINERD)
    }

    pub(crate) fn runc_version(&self) -> &str {
        self.locked_or(Pin::Runc, versions::RUNC)
    }

    pub(crate) fn driver_manager_image(&self) -> Image<'_> {
        self.locked_image(Pin::DriverManager, versions::DRIVER_MANAGER)
    }

    pub(crate) fn gdrcopy_image(&self) -> Image<'_> {
        self.locked_image(Pin::Gdrcopy, versions::GDRCOPY)
    }

    pub(crate) fn gds_image(&self) -> Image<'_> {
        self.locked_image(Pin::Gds, versions::GDS)
    }

    pub(crate) fn nic_driver_image(&self) -> Image<'_> {
        self.locked_image(Pin::NicDriver, versions::DOCA_DRIVER)
    }

    /// The full version of a pool's GPU driver. An unknown branch is returned as it is.
    pub(crate) fn driver_version(&self, pool: &Pool, gpu: &PoolGpu) -> String {
        if is_full_version(&gpu.driver) {
            return gpu.driver.clone();
        }

        let branch = branch_of(&gpu.driver);
        let of_pool = self.lock.versions.get(&PinKey::for_driver(&pool.name));
        let locked = of_pool.filter(|version| branch_of(version) == branch);
        let locked = locked.or_else(|| self.driver_of_other_pools(branch?));
        locked.map_or_else(|| versions::driver(&gpu.driver), str::to_owned)
    }

    /// A new or renamed pool joins the others on their patch. With two versions, the GPU Operator
    /// would need a driver for each pool, and would replace the running ones.
    fn driver_of_other_pools(&self, branch: u32) -> Option<&str> {
        let mut newest: Option<&str> = None;
        for (key, locked) in &self.lock.versions.0 {
            let Some(name) = &key.pool else { continue };
            let has_own_version =
                self.pools.iter().any(|pool| pool.name == *name && states_driver(pool));
            let is_newer = newest.is_none_or(|known| key.pin.is_before(known, locked));
            if branch_of(locked) == Some(branch) && !has_own_version && is_newer {
                newest = Some(locked);
            }
        }
        newest
    }

    fn locked_or(&self, pin: Pin, newest: &'static str) -> &str {
        self.lock.versions.get(&PinKey::for_cluster(pin)).unwrap_or(newest)
    }

    fn locked_image(&self, pin: Pin, (repository, name, newest): Image<'static>) -> Image<'_> {
        (repository, name, self.locked_or(pin, newest))
    }

    fn pinned_kubernetes(&self) -> PinnedVersion {
        let key = PinKey::for_cluster(Pin::Kubernetes);
        let stated = &self.cluster.kubernetes;
        let release = versions::kubernetes_patch(stated);
        let newest = release.trim_start_matches('v');
        if stated.split('.').count() > 2 {
            return PinnedVersion::stated(key, newest);
        }

        let locked = self.lock.versions.get(&key);
        let locked = locked.filter(|locked| versions::minor(locked) == versions::minor(newest));
        PinnedVersion::new(key, locked.unwrap_or(newest), newest)
    }
}

/// The default of `gpu.driver`.
impl Design {
    /// A locked pool keeps its branch, as long as that can run on its hosts.
    pub(crate) fn default_nvidia_branch(&self, pool: &str, hosts: &[HostId], os: Os) -> u32 {
        let locked = self.lock.versions.get(&PinKey::for_driver(pool)).and_then(branch_of);
        let usable = locked.filter(|branch| self.runs_nvidia_branch(*branch, hosts, os));
        usable.unwrap_or_else(|| self.recommended_nvidia_branch(hosts, os))
    }

    pub(crate) fn default_amd_driver(&self, pool: &str) -> &str {
        let locked = self.lock.versions.get(&PinKey::for_driver(pool));
        // The pool can have had NVIDIA's GPUs.
        let is_amds = |version: &&str| branch_of(version) < Some(FIRST_NVIDIA_BRANCH);
        locked.filter(is_amds).unwrap_or(AMD_DRIVER)
    }

    /// A newer operating system can lack an image of the usual branch, and a newer GPU can need a
    /// later one.
    fn recommended_nvidia_branch(&self, hosts: &[HostId], os: Os) -> u32 {
        let models = hosts.iter().filter_map(|host| self.hosts[*host].system.gpu_model());
        let for_gpus = models.filter_map(|gpu| gpu.supported_nvidia_branch());
        for_gpus.chain(os.oldest_nvidia_branch()).fold(LEGACY_BRANCH, u32::max)
    }

    fn runs_nvidia_branch(&self, branch: u32, hosts: &[HostId], os: Os) -> bool {
        let oldest = os.oldest_nvidia_branch().unwrap_or(0).max(FIRST_NVIDIA_BRANCH);
        let mut models = hosts.iter().filter_map(|host| self.hosts[*host].system.gpu_model());
        branch >= oldest
            && models.all(|gpu| {
                let is_legacy = gpu.generation().is_some() && !gpu.has_open_modules();
                gpu.oldest_nvidia_branch() <= Some(branch) && !(is_legacy && branch > LEGACY_BRANCH)
            })
    }
}

/// The versions that a lock file records.
impl Design {
    /// Each version that the bundle names, in the order of a lock file.
    pub(crate) fn pinned_versions(&self) -> Vec<PinnedVersion> {
        let mut all = self.pins_of_hosts();
        all.extend(self.pools.iter().filter_map(|pool| self.pinned_driver(pool)));
        all.extend(self.pins_of_gpu_operator());
        if self.installs_nic_driver() {
            all.push(self.pinned(Pin::NicDriver, versions::DOCA_DRIVER.2));
        }
        all
    }

    pub(crate) fn versions_to_lock(&self) -> LockedVersions {
        let mut versions = LockedVersions::default();
        for pinned in self.pinned_versions() {
            versions.set(pinned.key, &pinned.version);
        }
        versions
    }

    fn pinned(&self, pin: Pin, newest: &'static str) -> PinnedVersion {
        PinnedVersion::new(PinKey::for_cluster(pin), self.locked_or(pin, newest), newest)
    }

    fn pins_of_hosts(&self) -> Vec<PinnedVersion> {
        if !self.installs_cluster() {
            return Vec::new();
        }

        // OpenShift's installer chooses its own patch.
        let distribution = self.cluster.distribution;
        let mut all =
            vec![self.pinned_kubernetes().updated_if(!distribution.has(Capability::OwnInstaller))];
        if distribution == Distribution::Kubeadm {
            // Flatcar's image has its own containerd.
            let has_runtime = self.cluster.os != Os::Flatcar;
            all.push(self.pinned(Pin::Containerd, versions::CONTAINERD).updated_if(has_runtime));
            all.push(self.pinned(Pin::Runc, versions::RUNC).updated_if(has_runtime));
        }
        all
    }

    fn pinned_driver(&self, pool: &Pool) -> Option<PinnedVersion> {
        let gpu = pool.gpu.as_ref()?;
        let vendor = self.gpu_vendor(pool)?;
        if !self.configures_gpu_operator() {
            return None;
        }

        let key = PinKey::for_driver(&pool.name);
        if states_driver(pool) {
            return Some(PinnedVersion::stated(key, &gpu.driver));
        }
        if vendor != GpuVendor::Nvidia {
            return Some(PinnedVersion::new(key, &gpu.driver, AMD_DRIVER));
        }

        // An update also brings a pool without a stated branch to the one that a new pool gets.
        let mut branch = branch_of(&gpu.driver)?;
        if pool.at.set("gpu.driver").is_none() {
            branch = branch.max(self.recommended_nvidia_branch(&pool.hosts, self.os_of(pool)));
        }
        let newest = versions::driver(&branch.to_string());
        let pinned = PinnedVersion::new(key, &self.driver_version(pool, gpu), &newest);
        Some(pinned.updated_if(self.installs_nvidia_driver(pool)))
    }

    fn pins_of_gpu_operator(&self) -> Vec<PinnedVersion> {
        let is_nvidias =
            |pool: &&Pool| pool.gpu.is_some() && self.gpu_vendor(pool) == Some(GpuVendor::Nvidia);
        let pools = Vec::from_iter(self.pools.iter().filter(is_nvidias));
        if pools.is_empty() || !self.configures_gpu_operator() {
            return Vec::new();
        }

        // The same image binds GPUs to virtual machines.
        let has_driver = pools.iter().any(|pool| self.installs_nvidia_driver(pool));
        let has_manager = has_driver || pools.iter().any(|pool| pool.passes_gpus());
        let manager = self.pinned(Pin::DriverManager, versions::DRIVER_MANAGER.2);

        let mut all = vec![manager.updated_if(has_manager)];
        if has_driver && pools.iter().any(|pool| self.wants_gdrcopy(pool)) {
            all.push(self.pinned(Pin::Gdrcopy, versions::GDRCOPY.2));
        }
        if has_driver && self.wants_gds() {
            all.push(self.pinned(Pin::Gds, versions::GDS.2));
        }
        all
    }

    fn configures_gpu_operator(&self) -> bool {
        !self.cluster.supplier(Component::GpuOperator).is_owner()
            && !self.cluster.distribution.brings_gpu_plugin()
    }

    /// Whether the bundle's GPU Operator loads the driver on the hosts of a pool.
    pub(crate) fn installs_nvidia_driver(&self, pool: &Pool) -> bool {
        self.gpu_vendor(pool) == Some(GpuVendor::Nvidia)
            && self.configures_gpu_operator()
            && !self.cluster.has_gpu_driver()
            && !pool.passes_gpus()
    }

    pub(crate) fn wants_gdrcopy(&self, pool: &Pool) -> bool {
        pool.rdma.is_some() && self.os_of(pool).has_driver_sidecars()
    }

    /// Whether any storage uses GPUDirect Storage.
    pub(crate) fn wants_gds(&self) -> bool {
        self.storages.iter().any(|storage| storage.gds)
    }

    /// The AKS node image has no InfiniBand driver. Source: learn.microsoft.com/azure/aks, "Use
    /// RDMA over InfiniBand".
    pub(crate) fn installs_nic_driver(&self) -> bool {
        let mut modes = self.pools.iter().filter_map(|pool| pool.rdma.as_ref());
        self.cluster.distribution.has(Capability::ImageWithoutRdma)
            && modes.any(|rdma| rdma.mode.by_network_operator())
    }
}

/// Whether the design states a pool's driver as a full version, and not as a branch.
fn states_driver(pool: &Pool) -> bool {
    pool.at.set("gpu.driver").is_some()
        && pool.gpu.as_ref().is_some_and(|gpu| is_full_version(&gpu.driver))
}

fn is_full_version(driver: &str) -> bool {
    driver.contains('.')
}

fn branch_of(driver: &str) -> Option<u32> {
    Version::parse(driver).map(|version| version.major())
}
