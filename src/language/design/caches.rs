//! Volumes that a pod fills from other volumes before it starts.

use std::collections::BTreeSet;

use super::{Design, Mount, VolumeId, Workload};
use crate::support::base::compact::Order as _;

impl Design {
    /// The source of a volume, the source of that source, and so on. It ends even in a cycle.
    pub(crate) fn sources_of(&self, cache: VolumeId) -> impl Iterator<Item = VolumeId> {
        let source = |id: &VolumeId| self.volumes.get(*id)?.filled_from;
        std::iter::successors(source(&cache), source).take(self.volumes.len())
    }

    /// The mounts of the source and of the cache, for each cache that a workload fills. A source
    /// that is a cache itself comes first.
    pub(crate) fn filled_caches<'a>(&self, workload: &'a Workload) -> Vec<[&'a Mount; 2]> {
        let (mut caches, mut filled) = (Vec::new(), BTreeSet::new());
        for cache in &workload.mounts {
            let Some(source) = self.volumes[cache.volume].filled_from else { continue };
            if let Some(source) = workload.mounts.iter().find(|mount| mount.volume == source)
                && filled.insert(cache.volume)
            {
                caches.push([source, cache]);
            }
        }

        caches.order_by_key(|[_, cache]| self.sources_of(cache.volume).count());
        caches
    }
}
