//! The extra `health`: which pools react to a failed GPU, and how many faults a job expects.

use super::gpu_choice::total_gpus;
use super::{Addition, Capability, Cluster, Component, Design, GpuVendor, Pool, PoolId, Workload};

/// The key of the taint. The controller requires this prefix.
pub(crate) const TAINT: &str = "readiness.k8s.io/gpu-failed";

/// The node condition that the detector sets.
pub(crate) const CONDITION: &str = "GPUFailed";

/// 419 unexpected interruptions in 54 days on 16,384 GPUs. Source: "The Llama 3 Herd of Models",
/// arXiv:2407.21783, section 3.3.4.
const FAULTS_PER_GPU_IN_30_DAYS: f64 = 419.0 / 54.0 / 16_384.0 * 30.0;

impl Cluster {
    /// Whether the bundle can add the extra to any pool of this cluster.
    pub(super) fn supports_health(&self) -> bool {
        self.supplier(Component::Hosts).is_bundle()
            && !self.distribution.has(Capability::OperatorCatalog)
    }
}

impl Design {
    /// Whether a host of the pool is tainted after its GPU has failed. Servers need this too,
    /// or their new pods keep landing on the faulty host.
    pub(crate) fn watches_gpus(&self, id: PoolId) -> bool {
        let pool = &self.pools[id];
        // With passthrough, the driver runs in the guest, so the host's kernel logs no Xid.
        let logs_xids = !pool.passes_gpus();
        self.adds(Addition::GpuHealth)
            && self.may_watch_gpus(pool)
            && logs_xids
            && pool.hosts.len() > 1
    }

    /// Whether an edit of `extras` or of the pool's size can add the taint. The agents of such a
    /// pool always tolerate it, so that the edit restarts no driver.
    pub(crate) fn may_watch_gpus(&self, pool: &Pool) -> bool {
        let mut servers = self.control_plane.iter().flat_map(|plane| &plane.hosts);

        self.cluster.supports_health()
            && pool.gpu.is_some()
            && self.gpu_vendor(pool) == Some(GpuVendor::Nvidia)
            && !servers.any(|server| pool.hosts.contains(server))
    }
}

impl Workload {
    /// The restarts that the default adds for a month of hardware faults. One fault can cost two,
    /// because Kueue also fails a pod that waits for the faulty host.
    pub(crate) fn restarts_for_faults(&self) -> i64 {
        if self.checkpoint().is_none() || self.at.set("restarts").is_some() {
            return 0;
        }
        (2.0 * FAULTS_PER_GPU_IN_30_DAYS * total_gpus(self) as f64).ceil().min(1e6) as i64
    }
}
