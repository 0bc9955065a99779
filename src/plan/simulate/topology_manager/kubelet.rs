//! Admits the containers of pods one after the other, so that each one limits those after it.
//!
//! The CPUs and devices of an init container are reused, and a later container's hints must include
//! their NUMA nodes. The Memory Manager uses a NUMA node either alone or in one fixed group, under
//! every policy. Source: kubernetes/kubernetes 1.34, `policy_static.go` of both managers.

use std::collections::BTreeMap;

use super::{Admission, Demand, is_strict};
use crate::language::design::{Design, HostId, NumaPolicy, NumaScope, Pool};
use crate::plan::nodes::containers::{Containers, Stage};
use crate::plan::topology::DeviceGraph;

/// A set of NUMA nodes, with one bit for each.
type Mask = u32;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The managers prefer different NUMA nodes.
    Affinity,
    /// No NUMA node, and no permitted group, has the memory.
    Memory,
}

pub(crate) struct Rejection {
    /// The number of pods that the kubelet admits before it.
    pub admitted: usize,
    /// The index of the container, unless the pod is rejected as a whole.
    pub container: Option<usize>,
    pub cause: Cause,
}

/// The first of `wanted` equal pods that an empty node rejects.
pub(crate) fn first_rejection(
    design: &Design,
    pool: &Pool,
    host: (HostId, &DeviceGraph),
    containers: &Containers,
    wanted: usize,
) -> Option<Rejection> {
    let is_pinned = containers.can_be_pinned();
    let demands = |requests| Admission::with_any_policy(design, pool, host, &requests, is_pinned);

    let whole = demands(containers.aligned_together())?;
    let mut steps = Vec::new();
    for container in &containers.all {
        steps.push((container.stage, demands(container.aligned())?));
    }

    let mut node = Node::empty(&whole);
    let has_one_hint = pool.numa_scope == NumaScope::Pod;
    for admitted in 0..wanted {
        if let Err((container, cause)) = node.admit(has_one_hint.then_some(&whole), &steps) {
            return Some(Rejection { admitted, container, cause });
        }
    }
    None
}

struct Node {
    /// What each NUMA node has left of each resource, including what init containers have used.
    free: BTreeMap<String, Vec<i128>>,
    /// The group in which each NUMA node gives memory, or 0 if it has given none.
    groups: Vec<Mask>,
    /// The NUMA nodes on which the init containers of the current pod have used each resource.
    reusable: BTreeMap<String, Mask>,
}

fn is_memory(demands: &[Demand]) -> bool {
    demands.iter().any(|demand| demand.resource == "memory")
}

fn members(mask: Mask) -> impl Iterator<Item = usize> {
    (0..Mask::BITS as usize).filter(move |node| mask >> node & 1 == 1)
}

impl Node {
    fn empty(pod: &Admission) -> Self {
        let mut free = BTreeMap::new();
        for demand in pod.managers.iter().flatten() {
            free.insert(demand.resource.clone(), demand.free.clone());
        }
        Self { free, groups: vec![0; pod.nodes], reusable: BTreeMap::new() }
    }

    /// `whole` is set if the scope is the pod.
    fn admit(
        &mut self,
        whole: Option<&Admission>,
        containers: &[(Stage, Admission)],
    ) -> Result<(), (Option<usize>, Cause)> {
        let of_pod = whole.map(|pod| self.hint(pod)).transpose().map_err(|cause| (None, cause))?;

        // The memory of an init container is released when the pod starts.
        let mut lasting_groups = self.groups.clone();
        for (index, (stage, container)) in containers.iter().enumerate() {
            let hint = match of_pod {
                Some(hint) => hint,
                None => self.hint(container).map_err(|cause| (Some(index), cause))?,
            };

            for demands in &container.managers {
                let mut mask = hint;
                if is_memory(demands) {
                    let offered = self.offers(container, demands);
                    let around = offered.into_iter().find(|offer| offer & hint == hint);
                    mask = around.ok_or((Some(index), Cause::Memory))?;

                    for node in members(mask) {
                        self.groups[node] = mask;
                        if *stage != Stage::Init {
                            lasting_groups[node] = mask;
                        }
                    }
                }
                for demand in demands {
                    self.allocate(demand, mask, *stage);
                }
            }
        }

        self.groups = lasting_groups;
        self.reusable.clear();
        Ok(())
    }

    /// The hints of one manager, narrowest first.
    fn offers(&self, unit: &Admission, demands: &[Demand]) -> Vec<Mask> {
        let is_offered = |mask: &Mask| {
            let has_room = demands.iter().all(|need| need.fits(&self.free[&need.resource], *mask));
            if is_memory(demands) {
                return has_room && members(*mask).all(|n| [0, *mask].contains(&self.groups[n]));
            }

            let reusable = self.reusable.get(&demands[0].resource).copied().unwrap_or(0);
            has_room && mask & reusable == reusable
        };

        let mut masks = Vec::from_iter(unit.masks().filter(is_offered));
        masks.sort_by_key(|mask| mask.count_ones());
        masks
    }

    /// The merged hint, or 0 if there is none.
    fn hint(&self, unit: &Admission) -> Result<Mask, Cause> {
        if unit.policy == NumaPolicy::None || unit.managers.is_empty() {
            return Ok(0);
        }

        let mut offers = Vec::new();
        let mut of_memory = None;
        for demands in &unit.managers {
            let masks = self.offers(unit, demands);
            if is_memory(demands) {
                if masks.is_empty() {
                    return Err(Cause::Memory);
                }
                of_memory = Some(offers.len());
            }
            offers.push((unit.preferred_size(demands), masks));
        }

        let is_preferred = |mask: &Mask| {
            (unit.policy != NumaPolicy::SingleNumaNode || mask.count_ones() == 1)
                && offers.iter().all(|(size, all)| *size == mask.count_ones() && all.contains(mask))
        };
        if let Some(mask) = unit.masks().find(is_preferred) {
            return Ok(mask);
        }
        if is_strict(unit.policy) {
            return Err(Cause::Affinity);
        }

        // `best_effort` takes a hint as wide as the widest need. Only that of the memory matters,
        // because the other managers can allocate outside it.
        let Some((_, masks)) = of_memory.map(|index| &offers[index]) else { return Ok(0) };
        let narrowest = offers.iter().filter_map(|(_, all)| Some(all.first()?.count_ones()));
        let width = narrowest.max().unwrap_or(1);
        let within = masks.iter().rev().filter(|mask| mask.count_ones() <= width);
        Ok(within.max_by_key(|mask| mask.count_ones()).copied().unwrap_or(0))
    }

    /// Takes from the NUMA nodes of the mask first.
    fn allocate(&mut self, demand: &Demand, mask: Mask, stage: Stage) {
        let Some(free) = self.free.get_mut(&demand.resource) else { return };
        let mut order = Vec::from_iter(0..free.len());
        order.sort_by_key(|node| mask >> node & 1 == 0);

        let (mut left, mut used) = (demand.amount, 0);
        for node in order {
            let taken = left.min(free[node]);
            left -= taken;
            used |= Mask::from(taken > 0) << node;
            if stage != Stage::Init {
                free[node] -= taken;
            }
        }

        match stage {
            Stage::Init => *self.reusable.entry(demand.resource.clone()).or_default() |= used,
            Stage::Sidecar => {}
            Stage::Main => _ = self.reusable.remove(&demand.resource),
        }
    }
}
