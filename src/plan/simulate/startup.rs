//! The time that a server may take to start.

use num_traits::ToPrimitive as _;

use crate::language::design::{Design, Workload};
use crate::plan::topology::Topology;
use crate::support::base::Rational;
use crate::support::base::quantity::to_f64;

/// The startup time of a workload with this many pods, in seconds. By default, it is twice the
/// model load time, clamped to between ten minutes and one hour.
pub fn seconds(design: &Design, topology: &Topology, workload: &Workload, pods: usize) -> i64 {
    if let Some(time) = workload.startup {
        return to_f64(time.value).ceil() as i64;
    }
    // All replicas read the model at the same time.
    let mounts =
        workload.mounts.iter().filter(|mount| mount.read_only && workload.inference().is_some());
    let reads = mounts.filter_map(|mount| {
        let volume = &design.volumes[mount.volume];
        let storage = &design.storages[volume.storage];
        let path = topology.intact(design).workload_path(workload, storage, volume.part)?;
        let read = path.read().filter(|read| !read.is_partial && !storage.is_of_one_host());
        let pods = Rational::from_integer((pods.max(1) as i64).into());
        (volume.size.value * pods / read?.rate).ceil().to_integer().to_i64()
    });
    (reads.max().unwrap_or(0).saturating_mul(2) / 10).clamp(60, 360) * 10
}
