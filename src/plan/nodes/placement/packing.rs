//! Decides which servers share hosts, and how many replicas one host may have.

use std::collections::{BTreeMap, BTreeSet};

use super::Model;
use super::orders::Trials;
use crate::language::design::{Addition, Design, HostId, PoolId, QueueId, Workload, WorkloadId};
use crate::plan::nodes::resources::{amount, is_gpu};
use crate::plan::nodes::{Nodes, PodShape};

/// The packed servers, by their workload and pod shape.
pub(crate) type Packing = BTreeMap<(WorkloadId, usize), Packed>;

/// A server whose replicas prefer the hosts of other small servers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Packed {
    /// The number of replicas that fit on a host.
    pub room: usize,
    /// The most replicas that share a host. Less than `room` keeps them on two hosts.
    pub limit: usize,
    pub reason: Reason,
}

/// The pods for which whole hosts stay free.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Reason {
    Queue(QueueId),
    Workload(WorkloadId),
}

impl Reason {
    pub fn describe(self, design: &Design) -> String {
        match self {
            Self::Queue(id) => format!("the jobs of queue `{}`", design.queues[id].name),
            Self::Workload(id) => format!("the pods of workload `{}`", design.workloads[id].name),
        }
    }
}

impl Packed {
    /// Two replicas only prefer two hosts, so they still start if jobs fill all others. The
    /// scheduler cannot express a preference for a larger limit.
    pub fn prefers_own_host(self) -> bool {
        self.limit == 1 && self.room > 1
    }
}

/// The number of replicas that fit on a host, if they should share hosts with other servers.
fn room_if_packed(
    design: &Design,
    nodes: &Nodes,
    workload: &Workload,
    shape: &PodShape,
) -> Option<usize> {
    let pool = &design.pools[design.pool_of(workload)?];
    let place = &workload.place;
    let is_free =
        workload.queue.is_none() && place.spread.or(place.within).or(place.prefer).is_none();
    if !workload.is_served() || shape.gang > 1 || !is_free {
        return None;
    }

    // Replicas on shares of a GPU would slow each other down.
    pool.gpu.as_ref().filter(|gpu| !gpu.own_plugin_config())?;
    let (resource, gpus) = shape.requests.iter().find(|(name, gpus)| is_gpu(name) && **gpus > 0)?;
    let on_host = |host: &HostId| Some(amount(nodes.allocatable(*host)?, resource));
    let most = pool.unlike_hosts().iter().filter_map(on_host).max()?;
    (*gpus < most).then(|| (most / gpus) as usize)
}

/// A limit that puts the replicas on two hosts. It is part of the pod template, so it changes only
/// when their number doubles.
fn for_two_hosts(replicas: usize) -> usize {
    (replicas.next_power_of_two() / 2).max(1)
}

/// Queued jobs may exceed the pool, so the other workloads are also tried alone.
fn queue_choices(design: &Design) -> impl Iterator<Item = bool> {
    [false, true].into_iter().take(1 + usize::from(!design.queues.is_empty()))
}

/// The pools in which the default spread of kube-scheduler can leave a pod without room.
fn crowded_pools(design: &Design, nodes: &Nodes, model: &Model) -> BTreeSet<Option<PoolId>> {
    let mut crowded = BTreeSet::new();
    for with_queued in queue_choices(design) {
        let blocked = Trials::new(design, nodes, model, &Packing::new(), with_queued).blocked();
        crowded.extend(blocked.into_keys().map(Some));
    }
    crowded
}

fn gpus(shape: &PodShape) -> i128 {
    shape.requests.iter().filter(|(name, _)| is_gpu(name)).map(|(_, amount)| amount).sum()
}

/// The largest pod of a pool, in GPUs.
struct Largest {
    gpus: i128,
    of: Reason,
}

/// The users of a queue can submit any pod.
fn largest_pods(design: &Design, nodes: &Nodes) -> BTreeMap<Option<PoolId>, Largest> {
    let mut largest = BTreeMap::<_, Largest>::new();
    let mut add = |pool, gpus, of| {
        if largest.get(&pool).is_none_or(|known| known.gpus < gpus) {
            largest.insert(pool, Largest { gpus, of });
        }
    };

    for (id, workload) in design.in_stable_order(&design.workloads) {
        for shape in &nodes.pods[id] {
            add(design.pool_of(workload), gpus(shape), Reason::Workload(id));
        }
    }
    for (id, queue) in design.in_stable_order(&design.queues) {
        for pool in &queue.pools {
            add(Some(*pool), i128::MAX, Reason::Queue(id));
        }
    }
    largest
}

/// Packs the servers that could otherwise leave no host for a larger pod. Each stays on two hosts,
/// unless that leaves a declared pod without room.
pub(super) fn choose(design: &Design, nodes: &Nodes, model: &Model) -> Packing {
    let pool_of = |id: WorkloadId| design.pool_of(&design.workloads[id]);
    let mut dense = as_dense_as_possible(design, nodes, model);

    let mut apart = dense.clone();
    for (&(id, index), packed) in &mut apart {
        // The limit must not stop an autoscaler.
        let replicas = design.workloads[id].parts()[index].most_pods() as usize;
        if replicas > 1 && nodes.pods[id][index].candidates.len() > 1 {
            packed.limit = for_two_hosts(replicas).min(packed.room);
        }
    }
    if apart == dense {
        return dense;
    }

    let tight = pools_without_room(design, nodes, model, &dense, &apart);
    apart.retain(|(id, _), _| !tight.contains(&pool_of(*id)));
    dense.extend(apart);
    dense
}

fn as_dense_as_possible(design: &Design, nodes: &Nodes, model: &Model) -> Packing {
    let pool_of = |id: WorkloadId| design.pool_of(&design.workloads[id]);
    let largest = largest_pods(design, nodes);

    let mut dense = Packing::new();
    for &(id, index) in &model.owners {
        let shape = &nodes.pods[id][index];
        let larger = largest.get(&pool_of(id)).filter(|pod| pod.gpus > gpus(shape));
        if let Some(larger) = larger
            && let Some(room) = room_if_packed(design, nodes, &design.workloads[id], shape)
        {
            dense.insert((id, index), Packed { room, limit: room, reason: larger.of });
        }
    }

    if !design.adds(Addition::Packing) && !dense.is_empty() {
        let crowded = crowded_pools(design, nodes, model);
        dense.retain(|(id, _), _| crowded.contains(&pool_of(*id)));
    }
    dense
}

/// The pools in which a second host for each server blocks a pod that would otherwise start.
fn pools_without_room(
    design: &Design,
    nodes: &Nodes,
    model: &Model,
    dense: &Packing,
    apart: &Packing,
) -> BTreeSet<Option<PoolId>> {
    let mut tight = BTreeSet::new();
    for with_queued in queue_choices(design) {
        let [if_dense, if_apart] = [dense, apart]
            .map(|packing| Trials::new(design, nodes, model, packing, with_queued).blocked());

        for (pool, blocked) in if_apart {
            // Queued jobs that exceed the pool run in turn, and each may need the second host.
            let is_worse = if_dense.get(&pool).is_none_or(|it| it.trials < blocked.trials);
            if is_worse || with_queued && needs_all_but_one_host(design, nodes, pool) {
                tight.insert(Some(pool));
            }
        }
    }
    tight
}

fn needs_all_but_one_host(design: &Design, nodes: &Nodes, pool: PoolId) -> bool {
    let workloads = design.workloads.iter().zip(&nodes.pods);
    let mut shapes =
        workloads.filter(|(it, _)| design.pool_of(it) == Some(pool)).flat_map(|(_, shapes)| shapes);
    shapes.any(|shape| gpus(shape) > 0 && shape.gang + 1 == design.pools[pool].hosts.len())
}

/// Makes the search fill one host before the next, up to each server's limit.
pub(super) fn constrain(packing: &Packing, model: &mut Model) {
    for (owner, task) in model.owners.iter().zip(&mut model.problem.tasks) {
        let Some(Packed { limit, .. }) = packing.get(owner) else { continue };

        // The limit is a skew, so it rises once every host has a replica.
        task.most = task.most.min((*limit).max(task.gangs.div_ceil(task.hosts.len().max(1))));
        if task.gangs > 1 {
            task.domains.get_or_insert_with(|| vec![0; task.hosts.len()]);
        }
    }
}

impl Nodes {
    /// `None` unless the pods of this shape share hosts with other servers.
    pub(crate) fn packed(&self, name: &str) -> Option<Packed> {
        let mut all = self.packing.iter().flatten();
        all.find(|((id, index), _)| self.pods[*id][*index].name == name).map(|(_, packed)| *packed)
    }
}
