//! Pod shapes of workloads.

use std::sync::{Arc, OnceLock};

use super::grants::requested_gpus;
use super::rack_nvlink::RackNvlink;
use super::resources::{
    CHANNELS, CLAIMED_PORTS, EFA_POD_PAGES, Resources, amount, by_claim, efa, hugepage_resource,
    is_extended, mig_resource, ports, satisfies,
};
use super::{Nodes, gpu_resource, sandbox};
use crate::k8s::manifests::pods::Amounts;
use crate::k8s::manifests::{Manifest, Object, Pods};
use crate::language::design::GENERATED;
use crate::language::design::devices::Gpus;
use crate::language::design::{
    Addition, Controller, Design, HostId, Manager, Pool, Scheduler, Workload, WorkloadKind,
};
use crate::support::base::Span;
use crate::support::base::compact::{IntoMap as _, map_of};

/// The identical pods of a workload or of one of its roles.
#[derive(Clone, Debug)]
pub struct PodShape {
    /// The controller that creates the pods.
    pub controller: Controller,
    /// The name of the controller object.
    pub name: String,
    /// The namespace, if a manifest sets it.
    pub namespace: Option<String>,
    /// The template name, for pods from a manifest.
    pub template: Option<String>,
    /// The total number of pods.
    pub count: usize,
    /// The number of pods that must be placed together.
    pub gang: usize,
    /// The resource requests of one pod.
    pub requests: Resources,
    /// The requests that only a user's chart can serve. They are not in `requests`.
    pub(crate) of_charts: Resources,
    /// The millicores requested in addition to the whole CPUs in `requests`.
    pub thousandths: i128,
    /// The per-pod overhead if the pod runs in a virtual machine.
    pub overhead: Resources,
    /// The hosts on which one pod fits.
    pub candidates: Arc<[HostId]>,
    /// The host of each pod when all declared workloads run at the same time.
    pub placed: Vec<HostId>,
    /// `None` if neither a `pod` block nor a patch applies to the pods of a workload.
    pub(crate) edited: Option<Arc<Edited>>,
    /// The final controller of a workload's pods, which `plan::pods` builds at most once.
    pub(crate) object: Arc<OnceLock<Option<Object>>>,
}

/// What the `pod` blocks and patches of a workload have started from, and where they lead.
#[derive(Debug)]
pub(crate) struct Edited {
    /// What the workload's own fields ask for.
    pub asked: PodShape,
    /// The last block or patch.
    pub at: Span,
    /// The hosts that admit the pods, unless these are the hosts of the workload's pool.
    pub hosts: Option<Arc<[HostId]>>,
}

impl PodShape {
    /// The pods as the fields of their workload ask for them.
    pub(crate) fn asked(&self) -> &Self {
        self.edited.as_ref().map_or(self, |edited| &edited.asked)
    }

    /// The hosts that a block or a patch selects instead of the pool's.
    pub(crate) fn other_hosts(&self) -> Option<&[HostId]> {
        self.edited.as_ref()?.hosts.as_deref()
    }

    /// The final templates of pods that a block or a patch applies to.
    pub(crate) fn edited_templates(&self) -> &[Pods] {
        match self.object.get() {
            Some(Some(object)) if self.edited.is_some() => &object.pods,
            _ => &[],
        }
    }

    /// Where a block or a patch changes the request for the matching resources.
    pub(crate) fn edited_request(&self, is_match: impl Fn(&str) -> bool) -> Option<Span> {
        let edited = self.edited.as_ref()?;
        if self.need_of(&is_match) == edited.asked.need_of(&is_match) {
            return None;
        }

        let containers = self.edited_templates().iter().flat_map(Pods::all_containers);
        let lists = containers.flat_map(|container| container.all("resources.*"));
        let mut amounts = lists.flat_map(|list| list.pairs());
        let stated =
            amounts.find(|(name, amount)| is_match(name.as_str()) && amount.span != GENERATED);
        Some(stated.map_or(edited.at, |(_, amount)| amount.span))
    }

    /// Where a block or a patch changes anything that placement counts.
    pub(crate) fn edited_placement(&self) -> Option<Span> {
        let edited = self.edited.as_ref()?;
        let mut names = self.requests.keys().chain(edited.asked.requests.keys());
        let of_request = names.find_map(|resource| self.edited_request(|name| name == resource));
        let has_others = self.count != edited.asked.count || edited.hosts.is_some();
        of_request.or(has_others.then_some(edited.at))
    }

    /// The sum of the matching resources, in thousandths.
    fn need_of(&self, is_match: impl Fn(&str) -> bool) -> i128 {
        let all = self.requests.iter().chain(&self.overhead).chain(&self.of_charts);
        let whole: i128 = all.filter(|(name, _)| is_match(name)).map(|(_, amount)| amount).sum();
        whole * 1000 + if is_match("cpu") { self.thousandths } else { 0 }
    }

    /// The CPU that a pod needs, including overhead.
    pub(crate) fn millicores(&self) -> i128 {
        amount(&self.needs(), "cpu") * 1000 + self.thousandths
    }

    /// The host of all replicas, if there are several, and other hosts could run them.
    pub(crate) fn shared_host(&self) -> Option<HostId> {
        let (first, others) = self.placed.split_first()?;
        let is_shared = !others.is_empty() && others.iter().all(|host| host == first);
        (is_shared && self.gang == 1 && self.candidates.len() > 1).then_some(*first)
    }

    /// `amounts` are in thousandths of their units.
    pub(crate) fn with_amounts(
        controller: Controller,
        name: &str,
        size: (usize, usize),
        amounts: Amounts,
    ) -> Self {
        let thousandths = amounts.get("cpu").map_or(0, |amount| amount.rem_euclid(1000));
        Self { thousandths, ..Self::new(controller, name, size, whole_units(amounts)) }
    }

    /// Creates a shape of `count` pods in gangs of size `gang`.
    fn new(
        controller: Controller,
        name: &str,
        (count, gang): (usize, usize),
        requests: Resources,
    ) -> Self {
        Self {
            controller,
            name: name.to_owned(),
            namespace: None,
            template: None,
            count,
            gang,
            requests,
            of_charts: Resources::new(),
            thousandths: 0,
            overhead: Resources::new(),
            candidates: Arc::default(),
            placed: Vec::new(),
            edited: None,
            object: Arc::default(),
        }
    }

    /// Kueue assigns nodes without counting the devices that pods claim through DRA. This raises
    /// the CPU request so that a node runs out of CPUs no later than out of those devices.
    fn cover_claims(&mut self, design: &Design, pool: &Pool, nodes: &Nodes) {
        let claims = |name: &str| self.requests.contains_key(name) && by_claim(design, pool, name);
        let claims_gpus = claims(gpu_resource(design, pool));
        let claimed = self.requests.iter().filter(|(name, _)| *name != CHANNELS && claims(name));

        let minimums = claimed.flat_map(|(name, count)| {
            let all = pool.unlike_hosts().iter().filter_map(|host| nodes.allocatable(*host));
            all.filter(move |node| amount(node, name) >= *count).map(move |node| {
                // Without claimed GPUs, each pod claims all ports.
                let (count, total) =
                    if claims_gpus { (*count, amount(node, name)) } else { (1, 1) };
                // One more device than the node has must need more CPUs than it has.
                count * (amount(node, "cpu") * 1000 / (total + 1) + 1)
            })
        });

        let Some(least) = minimums.max() else { return };
        if least <= amount(&self.requests, "cpu") * 1000 + self.thousandths {
            return;
        }

        // Pinned CPUs need a whole number of cores.
        let step = match pool.cpu_manager {
            Manager::Static => {
                1000 * i128::from(design.hosts[pool.hosts[0]].system.threads_per_core().max(1))
            }
            _ => 100,
        };
        let least = (least + step - 1) / step * step;
        self.requests.insert("cpu".into(), least / 1000);
        self.thousandths = least % 1000;
    }

    /// The requests plus the overhead of one pod.
    pub fn needs(&self) -> Resources {
        let mut out = self.requests.clone();
        for (name, amount) in &self.overhead {
            *out.entry(name.clone()).or_default() += amount;
        }
        out
    }

    /// Whether one pod fits in the `free` resources of a host.
    pub fn fits(&self, free: &Resources) -> bool {
        let needs = self.needs();
        let cpus = amount(&needs, "cpu") + i128::from(self.thousandths > 0);
        cpus <= amount(free, "cpu") && satisfies(free, &needs)
    }
}

/// A workload, and the one of its parts that has the pods.
#[derive(Clone, Copy)]
pub(crate) struct Part<'a> {
    pub declared: &'a Workload,
    pub part: &'a Workload,
}

impl Part<'_> {
    pub fn has_router(self) -> bool {
        let Self { declared, part } = self;
        declared.picked_port().is_some()
            && declared.prefill_and_decode().is_some_and(|[_, decode]| decode == part.name)
    }

    /// What the fields ask for. `None` for a manifest, and for a workload without a pool.
    pub fn asked(self, design: &Design, nodes: &Nodes) -> Option<PodShape> {
        let Self { declared, part } = self;
        let pool = &design.pools[design.pool_of(declared)?];
        let (controller, requests) = (Controller::of(design, part)?, requests(design, pool, part));

        let mut shape = PodShape::new(controller, &part.name, count_and_gang(part), requests);
        shape.overhead = overhead(design, pool);
        shape.thousandths = part.cpu_fraction.into();
        if is_seen_by_kueue(design, declared) {
            shape.cover_claims(design, pool, nodes);
        }
        if self.has_router() {
            shape.thousandths += SIDECAR_MILLICORES;
            *shape.overhead.entry("memory".into()).or_default() += SIDECAR_MEMORY;
        }
        Some(shape)
    }
}

/// What the virtual machine of a sandboxed pod takes.
pub(crate) fn overhead(design: &Design, pool: &Pool) -> Resources {
    sandbox::shim(design, pool).map(sandbox::Shim::resources).unwrap_or_default()
}

/// Whether Kueue chooses nodes by the CPUs that a workload's pods leave free.
fn is_seen_by_kueue(design: &Design, workload: &Workload) -> bool {
    let has_queue = |pool| design.queues.iter().any(|queue| queue.pools.contains(&pool));
    let shares_pool = || design.pool_of(workload).is_some_and(has_queue);
    design.cluster.scheduler == Scheduler::Kueue && (workload.queue.is_some() || shares_pool())
}

/// The CPU request that a user's own pod needs for its claim. See [`PodShape::cover_claims`].
pub(crate) fn millicores_for_claim(
    design: &Design,
    nodes: &Nodes,
    pool: &Pool,
    gpus: i64,
    rdma: bool,
) -> i128 {
    let mut requests = map_of([(gpu_resource(design, pool).to_owned(), i128::from(gpus))]);
    if rdma {
        add_rdma(&mut requests, design, pool);
    }

    let mut shape = PodShape::new(Controller::Job, "", (1, 1), requests);
    if design.cluster.scheduler == Scheduler::Kueue {
        shape.cover_claims(design, pool, nodes);
    }
    shape.millicores()
}

/// Returns the total pod count and the gang size.
fn count_and_gang(part: &Workload) -> (usize, usize) {
    let (count, gang) = match part.kind {
        WorkloadKind::Batch { completions, parallelism, .. } => {
            (parallelism.min(completions) * part.replicas.min(1), 1)
        }
        _ => (part.nodes * part.replicas, part.nodes),
    };
    (count.max(0) as usize, gang.max(1) as usize)
}

/// Returns one pod shape per template in a user manifest.
pub fn of_manifest(manifest: &Manifest) -> Vec<PodShape> {
    let shape = |object: &Object, pods: &Pods| {
        let amounts = pods.requests();
        let count = pods.count.max(0) as usize;
        let gang = if pods.together { count.max(1) } else { 1 };
        PodShape {
            namespace: object.namespace.clone(),
            template: Some(pods.template.clone()),
            ..PodShape::with_amounts(pods.controller, &object.name, (count, gang), amounts)
        }
    };
    manifest.started().map(|(object, pods)| shape(object, pods)).collect()
}

/// Rounds thousandths down to whole units and drops zero amounts.
fn whole_units(amounts: Amounts) -> Resources {
    let units = amounts.into_iter().map(|(name, amount)| (name, amount.div_euclid(1000)));
    units.filter(|(_, amount)| *amount > 0).into_map()
}

fn requests(design: &Design, pool: &Pool, workload: &Workload) -> Resources {
    let mut out = map_of([
        ("cpu".to_owned(), i128::from(workload.cpu)),
        ("memory".to_owned(), workload.memory.whole()),
    ]);
    if workload.ephemeral.whole() > 0 || design.adds(Addition::DiskLimits) {
        out.insert("ephemeral-storage".to_owned(), workload.ephemeral.whole());
    }
    out.extend(hugepages(pool, workload));
    out.extend(gpus(design, pool, workload));
    out.extend(channel(design, pool, workload));
    if workload.rdma {
        add_rdma(&mut out, design, pool);
    }

    // AIC1022 reports the other entries.
    for (name, amount) in &workload.resources {
        if is_extended(name) && amount.whole() > 0 {
            out.insert(name.clone(), amount.whole());
        }
    }
    out
}

fn hugepages(pool: &Pool, workload: &Workload) -> Option<(String, i128)> {
    let amount = workload.hugepages.whole();
    (amount > 0).then(|| (hugepage_resource(page_size(pool)), amount))
}

fn page_size(pool: &Pool) -> i128 {
    pool.hugepages.first().map_or(1 << 30, |pages| pages.size.whole())
}

/// The IMEX channel through which GPUs in different pods share memory.
fn channel(design: &Design, pool: &Pool, workload: &Workload) -> Option<(String, i128)> {
    let nvlink = RackNvlink::of(design, pool, workload.nodes, requested_gpus(workload));
    (nvlink == RackNvlink::Channel).then(|| (CHANNELS.to_owned(), 1))
}

pub(super) fn add_rdma(requests: &mut Resources, design: &Design, pool: &Pool) {
    let Some(host) = pool.hosts.first() else { return };
    requests.extend(ports(design, pool, *host));
    // A pod that claims some of a node's GPUs claims one port for each.
    let gpus = gpu_resource(design, pool);
    if let Some(count) = requests.get(gpus).copied()
        && by_claim(design, pool, gpus)
    {
        requests.entry(CLAIMED_PORTS.into()).and_modify(|ports| *ports = count.min(*ports));
    }
    if efa(pool) {
        requests.entry(hugepage_resource(2 << 20)).or_insert(EFA_POD_PAGES);
    }
}

/// The request for GPUs or MIG instances.
fn gpus(design: &Design, pool: &Pool, workload: &Workload) -> Option<(String, i128)> {
    let (profile, count) = match &workload.slice {
        Some((profile, count)) => (Some(profile.as_str()), *count),
        None if workload.gpus > 0 => (None, workload.gpus),
        None => return None,
    };
    let name = match Gpus::of(design, pool) {
        Some(gpus) => gpus.resource(profile),
        // The request cannot be met, which a rule reports.
        None => profile.map_or(gpu_resource(design, pool).to_owned(), mig_resource),
    };
    Some((name, count.into()))
}

/// The CPU request of the routing sidecar in a decode pod.
pub const SIDECAR_MILLICORES: i128 = 500;
/// The memory request of that sidecar.
pub const SIDECAR_MEMORY: i128 = 512 << 20;
