//! Places all declared workloads at the same time, largest gangs first. If they do not all fit,
//! workloads without a queue take priority.
//!
//! For pods without a queue, the result proves that the design has enough capacity, and does not
//! predict the choices of kube-scheduler. Queued workloads are then admitted as Kueue admits them.

pub(crate) mod addons;
pub(crate) mod claims;
mod orders;
pub(crate) mod packing;
mod queued;
pub(crate) mod restart;
pub(crate) mod room;
pub mod search;
pub(crate) mod surge;
pub(crate) mod volumes;

use crate::plan::nodes::NodeShape;
use crate::plan::nodes::grants::{Grants, Written};
use crate::support::base::compact::{IntoMap as _, IntoSet as _, Order as _};
use crate::support::base::{Id, Table};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::k8s::manifests::Manifest;
use crate::language::design::{
    Design, Gpu, Host, HostId, Level, Pool, PoolId, Workload, WorkloadId, gpu_choice,
};
use crate::plan::nodes::admission::{Applicant, is_among};
use crate::plan::nodes::resources::{amount, satisfies};
use crate::plan::nodes::{Nodes, PodShape, Resources, format_amount, levels};
use crate::support::base::names::count_of;
pub(crate) use queued::{displaced_by_jobs, fragmented};
use search::{Outcome, Placement, Problem, Task};

/// The step limit of the search, which corresponds to at most 0.1 seconds.
const BUDGET: usize = 4_000_000;

/// The conclusion of the placement search.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Proof {
    /// All declared pods fit at the same time.
    #[default]
    Fits,
    /// The pods cannot all fit.
    Short(Scarcity),
    /// The search stopped without finding a placement, but one may exist.
    Unknown,
}

/// The shortage that prevents a placement.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scarcity {
    /// The insufficient resource, the affected hosts and the missing amount. `None` if total
    /// capacity is sufficient but fragmented.
    pub resource: Option<(String, Vec<HostId>, i64)>,
}

impl Scarcity {
    /// Describes the shortage and how many more hosts would fix it.
    pub fn text(&self, design: &Design, nodes: &Nodes) -> String {
        if let Some(claim) = nodes.unbound_claims.first() {
            return claim.message.clone();
        }
        if let Some(claim) = nodes.shared_claims.iter().find(|claim| claim.is_impossible()) {
            return format!("the pods that mount PVC `{}` cannot all attach it", claim.name);
        }

        if nodes.admission.fits_nodes {
            for request in &nodes.admission.requests {
                if let Some(obstacle) = &request.obstacle {
                    return obstacle.text(design, nodes, request);
                }
            }
        }

        let mut patched =
            nodes.pods.iter().flatten().filter(|shape| shape.edited_placement().is_some());
        if let Some(shape) = patched.find(|shape| shape.count > 0 && shape.candidates.is_empty()) {
            return format!("no node can run a patched pod of `{}`", shape.name);
        }

        let Some((name, hosts, missing)) = &self.resource else {
            let cause = spread_server(design, nodes).unwrap_or_default();
            return format!(
                "total capacity is sufficient, but it is too fragmented to fit every pod or \
                    gang{cause}"
            );
        };
        let pool = hosts
            .first()
            .and_then(|host| nodes.pool_of_host[*host])
            .map_or("", |pool| design.pools[pool].name.as_str());
        format!(
            "the pods need {} more {name} than is available on {} in pool `{pool}`{}",
            format_amount(name, i128::from(*missing)),
            count_of(hosts.len(), "host"),
            more_hosts(nodes, name, hosts, i128::from(*missing))
        )
    }
}

/// Names a GPU server that keeps hosts from other pods by its hard spread.
fn spread_server(design: &Design, nodes: &Nodes) -> Option<String> {
    let shapes =
        valid_shapes(design, &nodes.pods).map(|(id, _, shape)| (&design.workloads[id], shape));
    let spread = shapes.filter(|(workload, shape)| {
        workload.gpus > 0 && shape.count > 1 && needs_anti_affinity(workload, shape)
    });
    let (_, shape) = spread.min_by_key(|(workload, _)| workload.gpus)?;

    Some(format!("; `{}` has one replica per host, so remove its `spread`", shape.name))
}

/// Suggests how many hosts to add to cover the shortage.
fn more_hosts(nodes: &Nodes, resource: &str, hosts: &[HostId], missing: i128) -> String {
    let first = hosts.first().and_then(|host| nodes.allocatable(*host));
    match first.and_then(|first| first.get(resource)) {
        Some(each) if *each > 0 => {
            let more = (missing + each - 1).div_euclid(*each) as usize;
            format!(
                "; adding {} would fix this, unless another resource also runs out",
                count_of(more, "host")
            )
        }
        _ => String::new(),
    }
}

/// The pod shapes of all workloads, converted to a search problem.
struct Model {
    problem: Problem,
    /// Workload and shape of each task.
    owners: Vec<(WorkloadId, usize)>,
    /// The names of the resources.
    resources: Vec<String>,
}

impl Model {
    /// Orders tasks by descending gang size, because large gangs have the fewest options.
    fn order(&self, pods: &Table<Workload, Vec<PodShape>>) -> Vec<usize> {
        let largest = pods.map(|shapes| shapes.iter().map(|shape| shape.gang).max().unwrap_or(0));
        let mut order: Vec<usize> = (0..self.owners.len()).collect();
        order.order_by_key(|task| std::cmp::Reverse(largest[self.owners[*task].0]));
        order
    }

    fn solve(&self, design: &Design, mut order: Vec<usize>) -> (Proof, Placement) {
        let outcome = search::solve(&self.problem, &order, BUDGET);
        if let Outcome::Placed(placement) = outcome {
            return (Proof::Fits, placement);
        }
        // Queued workloads can wait, and manifests without a pool must not displace other pods.
        order.order_by_key(|task| {
            let workload = &design.workloads[self.owners[*task].0];
            (design.pool_of(workload).is_none(), workload.queue.is_some())
        });
        let proof = if matches!(outcome, Outcome::GaveUp(_)) {
            Proof::Unknown
        } else {
            Proof::Short(Scarcity { resource: self.shortage(&order) })
        };
        (proof, search::first_fit(&self.problem, &order))
    }

    /// The insufficient resource, with the amount converted back from search units.
    fn shortage(&self, order: &[usize]) -> Option<(String, Vec<HostId>, i64)> {
        let (resource, hosts, missing) =
            search::shortage(&self.problem, &self.problem.free, order)?;
        let name = self.resources[resource].clone();
        let missing = missing.saturating_add(unit(&name) - 1) / unit(&name);
        Some((name, hosts, missing))
    }
}

/// Places every pod that fits.
pub fn place(design: &Design, manifests: &[Manifest], nodes: &mut Nodes) {
    if manifests.iter().any(Manifest::has_no_design) {
        return;
    }
    nodes.surges.take();
    let mut pods = std::mem::take(&mut nodes.pods);
    candidates(design, nodes, &mut pods);
    manifests.iter().for_each(|manifest| {
        candidates_of_manifest(design, nodes, (manifest, manifests), &mut pods[manifest.workload])
    });
    let mut model = model(design, nodes, &pods);
    if nodes.packing.is_none() {
        nodes.pods = pods;
        let chosen = packing::choose(design, nodes, &model);
        packing::constrain(&chosen, &mut model);
        (nodes.packing, pods) = (Some(chosen), std::mem::take(&mut nodes.pods));
    }

    let node_resources = model.resources.len();
    nodes.unbound_claims = claims::constrain(design, manifests, &mut model);
    let has_local_volumes = model.resources.len() > node_resources;
    let constraints = volumes::constrain(design, manifests, &mut model);
    nodes.shared_claims = constraints.claims;

    let order = model.order(&pods);
    let empty = (!nodes.admission.requests.is_empty()).then(|| model.problem.free.clone());
    let alone = model.solve(design, order.clone());
    let (proof, placement) = model.add_addons(design, &mut nodes.addon_pods, order, alone);
    for ((workload, shape), hosts) in model.owners.iter().zip(placement) {
        pods[*workload][*shape].placed = hosts;
    }
    nodes.pods = pods;
    nodes.proof = if constraints.has_chosen && proof != Proof::Fits {
        proof_without_volumes(design, nodes)
    } else {
        proof
    };
    nodes.lacks_only_volumes = has_local_volumes
        && nodes.proof != Proof::Fits
        && proof_without_volumes(design, nodes) == Proof::Unknown;
    if let Some(free) = empty {
        queued::admit(design, nodes, &model, free);
    }
    if !nodes.unbound_claims.is_empty() && nodes.proof == Proof::Fits {
        nodes.proof = Proof::Short(Scarcity::default());
    }
}

/// Another host for a shared PVC may help, unless the pods also fail to fit without that limit.
fn proof_without_volumes(design: &Design, nodes: &Nodes) -> Proof {
    let mut model = model(design, nodes, &nodes.pods);
    let order = model.order(&nodes.pods);
    let alone = model.solve(design, order.clone());
    let (proof, _) = model.add_addons(design, &mut nodes.addon_pods.clone(), order, alone);
    if proof == Proof::Fits { Proof::Unknown } else { proof }
}

/// Finds the hosts in each workload's pool on which one pod fits. The lists are cached because most
/// hosts and pods are identical.
fn candidates(design: &Design, nodes: &Nodes, pods: &mut Table<Workload, Vec<PodShape>>) {
    let samples = design.pools.map(|pool| host_per_shape(nodes, pool));
    // The key is the pool and the node shapes on which the pod fits.
    type CacheKey = (PoolId, Vec<Id<NodeShape>>);
    let mut known: BTreeMap<CacheKey, Arc<[HostId]>> = BTreeMap::new();

    for (workload, shapes) in design.workloads.iter().zip(pods) {
        let Some(id) = design.pool_of(workload) else { continue };
        let pool = &design.pools[id];
        let parts = if pool.mixed { workload.parts() } else { Vec::new() };
        let host_with_data = design.hosts_with_data(workload).next();

        for (index, shape) in shapes.iter_mut().enumerate() {
            if let Some(hosts) = shape.other_hosts() {
                let fits = nodes.shapes.map(|node| shape.fits(&node.allocatable));
                let has_room =
                    |host: &HostId| nodes.shape_of_host[*host].is_some_and(|id| fits[id]);
                shape.candidates = hosts.iter().copied().filter(has_room).collect();
                continue;
            }

            let mut eligible = eligible_shapes(nodes, &samples[id], &shape.needs());
            let models = parts.get(index).and_then(|part| gpu_choice::models(design, part, pool));
            if let Some(models) = models {
                eligible.retain(|node| has_gpu_among(design, samples[id][node], &models));
            }

            let hosts = known.entry((id, eligible)).or_insert_with_key(|(_, eligible)| {
                hosts_with_shapes(nodes, &pool.hosts, eligible)
            });
            shape.candidates = match host_with_data {
                Some(only) => hosts.iter().copied().filter(|host| *host == only).collect(),
                None => hosts.clone(),
            };
        }
    }
}

fn has_gpu_among(design: &Design, host: HostId, models: &[&Gpu]) -> bool {
    let Some(installed) = design.hosts[host].system.gpu_model() else { return false };
    models.iter().any(|gpu| gpu.name == installed.name)
}

/// The first host of each shape in a pool.
fn host_per_shape(nodes: &Nodes, pool: &Pool) -> BTreeMap<Id<NodeShape>, HostId> {
    let shaped = |host: &HostId| Some((nodes.shape_of_host[*host]?, *host));
    pool.hosts.iter().rev().filter_map(shaped).into_map()
}

/// The node shapes on which a pod fits.
fn eligible_shapes(
    nodes: &Nodes,
    samples: &BTreeMap<Id<NodeShape>, HostId>,
    needs: &Resources,
) -> Vec<Id<NodeShape>> {
    samples
        .keys()
        .copied()
        .filter(|shape| satisfies(&nodes.shapes[*shape].allocatable, needs))
        .collect()
}

fn hosts_with_shapes(nodes: &Nodes, hosts: &[HostId], shapes: &[Id<NodeShape>]) -> Arc<[HostId]> {
    hosts
        .iter()
        .copied()
        .filter(|host| nodes.shape_of_host[*host].is_some_and(|shape| shapes.contains(&shape)))
        .collect()
}

/// Finds the hosts that match the selectors and tolerations of a manifest's pods. If the design
/// assigns a pool, only that pool is searched.
fn candidates_of_manifest(
    design: &Design,
    nodes: &Nodes,
    (manifest, all): (&Manifest, &[Manifest]),
    shapes: &mut [PodShape],
) {
    let workload = &design.workloads[manifest.workload];
    // A dump of a large cluster has many pods with the same constraints.
    let mut known: BTreeMap<(String, Resources), Arc<[HostId]>> = BTreeMap::new();
    for (shape, (object, pods)) in shapes.iter_mut().zip(manifest.started()) {
        let Some(spec) = pods.spec() else { continue };
        let pool =
            crate::plan::nodes::admission::pool_of_class(design, spec.str("runtimeClassName"))
                .map(|(id, _)| id)
                .or(design.pool_of(workload));
        let shim = pool.and_then(|id| crate::plan::nodes::sandbox::shim(design, &design.pools[id]));
        shape.overhead = match shim {
            Some(shim) if !spec.has("overhead") => shim.resources(),
            _ => Default::default(),
        };
        let (applicant, fits) = (
            Applicant::in_namespace(design, nodes, workload, object, pods),
            nodes.shapes.map(|node| shape.fits(&node.allocatable)),
        );
        let key = (format!("{} {}", applicant.constraints(), shape.thousandths), shape.needs());
        let hosts = known.entry(key).or_insert_with(|| {
            let large = applicant
                .hosts(nodes)
                .filter(|host| nodes.shape_of_host[*host].is_some_and(|id| fits[id]));
            large.filter(|host| applicant.refusal(nodes, *host).is_none()).collect()
        });
        shape.candidates = hosts.clone();
        // The rules for volumes report a PersistentVolume that matches none of the hosts.
        for source in crate::k8s::manifests::volumes::sources(all, object, pods) {
            let has_volume = |host: &HostId| is_among(design, nodes, source.terms(), *host);
            if !source.terms().is_empty() && shape.candidates.iter().any(has_volume) {
                shape.candidates = shape.candidates.iter().copied().filter(has_volume).collect();
            }
        }

        if workload.is_completed() {
            let written = Written { manifests: all, manifest, object, pods };
            let added = Grants::written(design, nodes, written, shape).added;
            add_requests(nodes, shape, added);
        }
    }
}

/// Placement and quotas also count the devices that the bundle adds to a manifest.
fn add_requests(nodes: &Nodes, shape: &mut PodShape, added: Resources) {
    if added.is_empty() {
        return;
    }
    shape.requests.extend(added);

    let fits = nodes.shapes.map(|node| shape.fits(&node.allocatable));
    let has_room = |host: &HostId| nodes.shape_of_host[*host].is_some_and(|id| fits[id]);
    shape.candidates = shape.candidates.iter().copied().filter(has_room).collect();
}

fn model(design: &Design, nodes: &Nodes, pods: &Table<Workload, Vec<PodShape>>) -> Model {
    let resources = resources(design, pods, &nodes.addon_pods);
    let index: BTreeMap<&str, usize> =
        resources.iter().enumerate().map(|(position, name)| (name.as_str(), position)).into_map();
    let mut problem = Problem {
        free: free(nodes, &resources),
        groups: design.hosts.map(group),
        tasks: Vec::new(),
    };
    let mut owners = Vec::new();
    // Most shapes share their list of candidates.
    let mut sorted: BTreeMap<*const [HostId], Arc<[HostId]>> = BTreeMap::new();
    for (workload, position, shape) in valid_shapes(design, pods) {
        let hosts = sorted
            .entry(Arc::as_ptr(&shape.candidates))
            .or_insert_with(|| ascending(&shape.candidates));
        let (needs, declared) = (needs(shape, &index), &design.workloads[workload]);
        problem.tasks.push(task(design, nodes, declared, shape, needs, hosts.clone()));
        owners.push((workload, position));
    }

    let mut model = Model { problem, owners, resources };
    nodes.packing.as_ref().inspect(|chosen| packing::constrain(chosen, &mut model));
    model
}

/// Groups hosts by rack. Hosts without a rack form one group.
fn group(host: &Host) -> usize {
    host.rack.map_or(0, |rack| rack.index() + 1)
}

/// The pod shapes of valid workloads, each with its workload and its index in that workload.
fn valid_shapes<'a>(
    design: &'a Design,
    pods: &'a Table<Workload, Vec<PodShape>>,
) -> impl Iterator<Item = (WorkloadId, usize, &'a PodShape)> {
    pods.with_ids()
        .filter(move |(workload, _)| design.workloads[*workload].sound)
        .flat_map(|(w, shapes)| shapes.iter().enumerate().map(move |(s, shape)| (w, s, shape)))
}

/// The names of all requested resources. GPUs come first so that they are reported if several
/// resources are equally scarce.
fn resources(
    design: &Design,
    pods: &Table<Workload, Vec<PodShape>>,
    addons: &[PodShape],
) -> Vec<String> {
    let shapes = valid_shapes(design, pods).map(|(.., shape)| shape).chain(addons);

    // GPUs sort before the other resources.
    let needed = shapes
        .flat_map(|shape| shape.requests.keys().chain(shape.overhead.keys()))
        .map(|name| (!name.contains("/gpu"), name.clone()));
    let names: BTreeSet<(bool, String)> = needed
        .chain([PODS, CPU, "memory", "ephemeral-storage"].map(|name| (true, name.to_owned())))
        .into_set();
    names.into_iter().map(|(_, name)| name).collect()
}

/// The allocatable amount of each resource on each host.
fn free(nodes: &Nodes, resources: &[String]) -> Table<Host, Vec<i64>> {
    let of_shape = nodes.shapes.map(|shape| offered(shape, resources));
    nodes.shape_of_host.map(|shape| match shape {
        Some(shape) => of_shape[*shape].clone(),
        None => vec![0; resources.len()],
    })
}

fn offered(shape: &NodeShape, resources: &[String]) -> Vec<i64> {
    resources.iter().map(|name| count(name, amount(&shape.allocatable, name))).collect()
}

/// The requests of one pod, keyed by resource index.
fn needs(shape: &PodShape, index: &BTreeMap<&str, usize>) -> Vec<(usize, i64)> {
    let mut needs: Vec<(usize, i64)> = shape
        .needs()
        .iter()
        .map(|(name, amount)| (index[name.as_str()], count(name, *amount)))
        .collect();
    needs.extend((shape.thousandths > 0).then(|| (index[CPU], shape.thousandths as i64)));
    needs.push((index[PODS], 1));
    needs
}

const CPU: &str = "cpu";

/// CPUs are counted in millicores because user manifests can request fractional CPUs.
fn unit(resource: &str) -> i64 {
    if resource == CPU { 1000 } else { 1 }
}

/// Converts an amount to search units. The cap exceeds the capacity of any host.
fn count(resource: &str, amount: i128) -> i64 {
    const MAX: i128 = 1 << 56;
    (amount.clamp(0, MAX) * i128::from(unit(resource))).min(MAX) as i64
}

/// The resource for the per-node pod limit. Each pod uses one unit.
const PODS: &str = "pods";

fn task(
    design: &Design,
    nodes: &Nodes,
    workload: &Workload,
    shape: &PodShape,
    needs: Vec<(usize, i64)>,
    hosts: Arc<[HostId]>,
) -> Task {
    let placement = levels::place(design, nodes, workload);
    let level = placement.within.or(placement.prefer);
    let domains = level.map(|level| domains(design, nodes, &hosts, level));
    let replicas = shape.count / shape.gang.max(1);
    let apart = needs_anti_affinity(workload, shape);
    Task {
        gangs: replicas,
        size: shape.gang,
        slice: placement.slice.map_or(shape.gang, |slice| (slice.max(1) as usize).min(shape.gang)),
        needs,
        domains,
        required: placement.within.is_some(),
        most: if apart { 1 } else { usize::MAX },
        hosts,
    }
}

/// Whether a server has a hard spread, and enough hosts for one replica on each.
fn needs_anti_affinity(workload: &Workload, shape: &PodShape) -> bool {
    let is_spread = workload.place.spread == Some(Level::Host);
    is_spread
        && workload.is_served()
        && workload.queue.is_none()
        && shape.gang == 1
        && shape.count <= shape.candidates.len()
}

fn ascending(hosts: &Arc<[HostId]>) -> Arc<[HostId]> {
    if hosts.is_sorted() {
        return hosts.clone();
    }
    let mut sorted = hosts.to_vec();
    sorted.sort_unstable();
    sorted.into()
}

pub(crate) fn label<'a>(
    design: &'a Design,
    nodes: &'a Nodes,
    host: HostId,
    key: &str,
) -> Option<&'a str> {
    match key {
        "kubernetes.io/hostname" => Some(design.hosts[host].name.as_str()),
        _ => nodes.labels[host].get(key).map(String::as_str),
    }
}

/// The index of each host's topology domain at `level`.
fn domains(design: &Design, nodes: &Nodes, hosts: &[HostId], level: Level) -> Vec<usize> {
    let key = levels::key(design, level);
    let name = |host: &HostId| label(design, nodes, *host, &key);
    let mut ids: BTreeMap<Option<&str>, usize> =
        hosts.iter().map(|host| (name(host), 0)).into_map();
    ids.values_mut().enumerate().for_each(|(id, value)| *value = id);
    hosts.iter().map(|host| ids[&name(host)]).collect()
}
