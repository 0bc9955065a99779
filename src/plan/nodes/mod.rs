//! The Kubernetes view of a design: node labels, taints and resources, the pod shapes of each
//! workload, and the hosts on which they are admitted and placed.

pub mod admission;
mod chart_resources;
pub(crate) mod clouds;
pub(crate) mod containers;
pub(crate) mod defaults;
pub(crate) mod described;
pub(crate) mod dra;
pub(crate) mod filter;
pub(crate) mod grants;
pub mod levels;
pub mod placement;
pub(crate) mod pods;
pub(crate) mod privileges;
pub mod queues;
pub(crate) mod rack_nvlink;
pub(crate) mod registration;
pub mod resources;
pub mod runtime;
pub mod sandbox;

use crate::support::base::{Id, Table};
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::k8s::manifests::Manifest;
use crate::language::design::{
    Component, Design, GpuVendor, Host, HostId, Level, Pool, PoolId, PoolRole, StorageId, System,
    Taint, TaintEffect, Word as _, Workload, devices,
};
use crate::plan::topology::Topology;

pub use pods::PodShape;
pub(crate) use pods::{SIDECAR_MEMORY, SIDECAR_MILLICORES};
use resources::amount;
pub use resources::{Resources, format_amount};

/// A Kubernetes node taint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeTaint {
    /// The taint key.
    pub key: String,
    /// The taint value, if any.
    pub value: Option<String>,
    /// The effect, such as `NoSchedule`.
    pub effect: &'static str,
}

impl NodeTaint {
    fn new(taint: &Taint) -> Self {
        let (key, value) = (taint.key.clone(), taint.value.clone());
        Self { key, value, effect: effect(taint.effect) }
    }

    /// Formats the taint as `key=value:Effect`.
    pub fn text(&self) -> String {
        match &self.value {
            Some(value) => format!("{}={value}:{}", self.key, self.effect),
            None => format!("{}:{}", self.key, self.effect),
        }
    }
}

/// The resources of each node that has a given pool and system.
#[derive(Clone, Debug, Default)]
pub struct NodeShape {
    /// Every resource that the node advertises.
    pub capacity: Resources,
    /// The resources available to pods.
    pub allocatable: Resources,
}

/// A storage that the pods of an add-on connect to.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct AddonClaim {
    /// The name of the pods, such as `kube-prometheus-stack/prometheus`.
    pub pods: String,
    /// The hosts on which they can run.
    pub hosts: Arc<[HostId]>,
    /// The storage.
    pub storage: StorageId,
    /// The part of the storage.
    pub part: Option<usize>,
    /// Whether the pods have a volume. If not, they only manage the storage.
    pub has_volume: bool,
    /// The bytes that all of the pods request, if the Helm values state a size.
    pub(crate) bytes: Option<i128>,
}

/// The cluster's nodes and the pods placed on them.
#[derive(Debug, Default)]
pub struct Nodes {
    /// The pool of each host.
    pub pool_of_host: Table<Host, Option<PoolId>>,
    /// The shape of each host, as an index into `shapes`.
    pub shape_of_host: Table<Host, Option<Id<NodeShape>>>,
    pub(crate) shared_claims: Vec<placement::volumes::SharedClaim>,
    pub(crate) unbound_claims: Vec<placement::claims::Unbound>,
    /// Whether the pods that do not fit might do so without their local volumes.
    pub(crate) lacks_only_volumes: bool,
    /// The final pods of each workload that is no manifest, before any placement.
    pub(crate) generated: Arc<Table<Workload, Vec<PodShape>>>,
    /// The first placement chooses this, and a failure does not change it.
    pub(crate) packing: Option<placement::packing::Packing>,
    /// Calculated on first use, after the last placement.
    pub(crate) surges: std::sync::OnceLock<placement::surge::Surges>,
    /// Distinct shapes.
    pub shapes: Table<NodeShape>,
    /// Labels that the bundle sets, by host.
    pub labels: Arc<Table<Host, BTreeMap<String, String>>>,
    /// Taints, by pool.
    pub taints: Table<Pool, Vec<NodeTaint>>,
    /// What the agents, drivers and storage of a pool tolerate: its taints, and [`health_taint`].
    pub(crate) agent_taints: Table<Pool, Vec<NodeTaint>>,
    /// Topology levels, by pool: level and key, widest first.
    pub levels: Table<Pool, Vec<(Level, String)>>,
    /// Pods, by workload.
    pub pods: Table<Workload, Vec<PodShape>>,
    /// Whether all pods fit at the same time.
    pub proof: placement::Proof,
    /// The pods of add-ons and gateways.
    pub addon_pods: Vec<PodShape>,
    /// The storage that the pods of add-ons connect to.
    pub addon_claims: Vec<AddonClaim>,
    /// The Helm values that the design sets and that can move pods or replicas of data.
    pub(crate) unread_values: Vec<String>,
    pub(crate) chart_values: Vec<ChartValue>,
    pub(crate) addon_settings: Arc<AddonSettings>,
    /// The quotas, and what the queues admit.
    pub admission: queues::Admission,
}

/// A Helm value that the user sets for one of their charts.
#[derive(Clone, Debug)]
pub(crate) struct ChartValue {
    pub chart: String,
    /// The strings in the value, on separate lines.
    pub text: String,
    pub at: crate::support::base::Span,
}

impl Nodes {
    /// Places the workloads and add-ons again, without some hosts.
    pub(crate) fn after_losing(
        &self,
        design: &Design,
        manifests: &[Manifest],
        removed: &[HostId],
    ) -> Self {
        let mut nodes = Self {
            addon_pods: self.addon_pods.clone(),
            packing: self.packing.clone(),
            ..self.without_pods()
        };
        nodes.admission.quotas = self.admission.quotas.clone();
        removed.iter().for_each(|host| nodes.shape_of_host[*host] = None);
        for pod in &mut nodes.addon_pods {
            pod.candidates = pod
                .candidates
                .iter()
                .copied()
                .filter(|host| nodes.shape_of_host[*host].is_some())
                .collect();
            if pod.controller == placement::addons::DAEMON_SET {
                pod.count = pod.candidates.len();
            }
        }
        nodes.with_pods(design, manifests)
    }

    /// Derives the quotas and places the pods again, for a design from [`Design::in_service`].
    pub(crate) fn in_service(&self, design: &Design, manifests: &[Manifest]) -> Self {
        let mut whole = Self {
            addon_pods: self.addon_pods.clone(),
            packing: self.packing.clone(),
            ..self.without_pods()
        };
        whole.admission.quotas = Arc::new(queues::quotas::Quotas::derive(design, self));

        Self {
            addon_claims: self.addon_claims.clone(),
            unread_values: self.unread_values.clone(),
            ..whole.after_losing(design, manifests, &design.switched_off)
        }
    }

    /// Places the pods again, for a design with another manifest.
    pub(crate) fn placed_again(&self, design: &Design, manifests: &[Manifest]) -> Self {
        Self {
            addon_claims: self.addon_claims.clone(),
            unread_values: self.unread_values.clone(),
            ..self.after_losing(design, manifests, &[])
        }
    }

    /// The hosts that can run CoreDNS, if the bundle installs Kubernetes. Its pods tolerate only
    /// the taint of the control plane.
    pub(crate) fn dns_hosts(&self, design: &Design) -> Vec<HostId> {
        if !design.installs_cluster() {
            return Vec::new();
        }

        let is_tolerated = |taint: &NodeTaint| {
            taint.key.starts_with("node-role.kubernetes.io/") || taint.effect == "PreferNoSchedule"
        };
        let pools = design.pools.with_ids();
        let open = pools.filter(|(id, _)| self.taints[*id].iter().all(is_tolerated));
        open.flat_map(|(_, pool)| pool.hosts.iter().copied()).collect()
    }

    /// Builds the nodes without pods.
    pub(crate) fn hosts(design: &Design, topology: &Topology) -> Self {
        let mut nodes = Nodes {
            pool_of_host: design.pools_of_hosts(),
            shape_of_host: design.hosts.map(|_| None),
            taints: design.pools.map(|pool| taints(design, pool)),
            agent_taints: design.pools.map(|pool| agent_taints(design, pool)),
            levels: design.pools.map(|pool| levels::of_pool(design, topology, pool)),
            ..Nodes::default()
        };
        nodes.set_shapes(design);
        let hosts = design.hosts.ids().into_iter();
        nodes.labels = Arc::new(hosts.map(|host| nodes.label(design, topology, host)).collect());
        nodes
    }

    /// The labels that the bundle sets on a host. Empty if the host is not in a pool.
    fn label(
        &self,
        design: &Design,
        topology: &Topology,
        host: HostId,
    ) -> BTreeMap<String, String> {
        let Some(pool) = self.pool_of_host[host] else { return BTreeMap::new() };
        levels::labels(design, topology, &self.levels[pool], pool, host)
    }

    /// Hosts with the same pool and system share a shape.
    fn set_shapes(&mut self, design: &Design) {
        let mut known: BTreeMap<(PoolId, Id<System>), Id<NodeShape>> = BTreeMap::new();
        for (id, host) in design.hosts.with_ids() {
            let Some(pool) = self.pool_of_host[id] else { continue };
            let shape = *known.entry((pool, host.system.id)).or_insert_with(|| {
                self.shapes.push(resources::shape(design, &design.pools[pool], id))
            });
            self.shape_of_host[id] = Some(shape);
        }
    }

    /// Copies the nodes without their pods.
    pub fn without_pods(&self) -> Self {
        Self {
            pool_of_host: self.pool_of_host.clone(),
            shape_of_host: self.shape_of_host.clone(),
            shared_claims: self.shared_claims.clone(),
            generated: self.generated.clone(),
            addon_settings: self.addon_settings.clone(),
            shapes: self.shapes.clone(),
            labels: self.labels.clone(),
            taints: self.taints.clone(),
            agent_taints: self.agent_taints.clone(),
            levels: self.levels.clone(),
            ..Self::default()
        }
    }

    fn with_pods(mut self, design: &Design, manifests: &[Manifest]) -> Self {
        self.add_pods(design, manifests);
        placement::place(design, manifests, &mut self);
        self
    }

    /// Adds the pods of all workloads, without placing them.
    pub(crate) fn add_pods(&mut self, design: &Design, manifests: &[Manifest]) {
        let generated = |id| self.generated.get(id).cloned().unwrap_or_default();
        self.pods = design.workloads.ids().into_iter().map(generated).collect();
        for manifest in manifests {
            self.drop_replaced_pods(design, manifest);
        }
        manifests
            .iter()
            .for_each(|manifest| self.pods[manifest.workload] = pods::of_manifest(manifest));
        self.set_chart_resources_aside(design);
        self.add_queues(design, manifests);
    }

    /// A file passed to `aic check` may contain a new version of a generated object. Its pods then
    /// replace the workload's pods.
    fn drop_replaced_pods(&mut self, design: &Design, checked: &Manifest) {
        if design.workloads[checked.workload].at.path() != crate::k8s::manifests::ASKED {
            return;
        }

        for (workload, shapes) in design.workloads.iter().zip(&mut self.pods) {
            let is_replaced = |shape: &PodShape| {
                checked.named(&shape.name).any(|object| {
                    (object.group(), &*object.kind)
                        == (shape.controller.group(), shape.controller.kind())
                        && object.home == workload.namespace
                })
            };
            shapes.iter_mut().filter(|shape| is_replaced(shape)).for_each(|shape| shape.count = 0);
        }
    }

    /// Whether one more pod of this shape fits on any node while all declared pods run. Only
    /// devices are counted, not CPU or memory.
    pub fn has_room(&self, shape: &PodShape) -> bool {
        self.has_room_beside(shape, 0)
    }

    /// Like [`Self::has_room`], but wherever further jobs take `taken` GPUs.
    pub(crate) fn has_room_beside(&self, shape: &PodShape, taken: i128) -> bool {
        let mut devices = shape.needs();
        devices.retain(|name, amount| name.contains('/') && *amount > 0);
        if devices.is_empty() {
            return true;
        }
        let allocated = self.allocated(&devices);
        let free = |host: HostId, name: &str| {
            self.amount(host, name) - allocated.get(&(host, name)).copied().unwrap_or(0)
        };
        let fits = |host: &HostId| devices.iter().all(|(name, n)| free(*host, name) >= *n);
        let mut open = shape.candidates.iter().copied().filter(fits);
        match devices.iter().find(|(name, _)| resources::is_gpu(name)) {
            // Other jobs block a node once it has one GPU less than the pod needs.
            Some((name, needed)) => {
                open.map(|host| free(host, name) - needed + 1).sum::<i128>() > taken
            }
            None => open.next().is_some(),
        }
    }

    /// The number of each device that the declared pods use on each host.
    fn allocated<'a>(&self, devices: &'a Resources) -> BTreeMap<(HostId, &'a str), i128> {
        let mut allocated: BTreeMap<(HostId, &str), i128> = BTreeMap::new();
        for pods in self.pods.iter().flatten() {
            for host in &pods.placed {
                for name in devices.keys() {
                    *allocated.entry((*host, name.as_str())).or_default() +=
                        amount(&pods.requests, name);
                }
            }
        }
        allocated
    }

    /// The allocatable amount of one resource on a host.
    fn amount(&self, host: HostId, name: &str) -> i128 {
        self.allocatable(host).map_or(0, |all| amount(all, name))
    }

    /// The allocatable resources of a host.
    pub fn allocatable(&self, host: HostId) -> Option<&Resources> {
        self.shape_of_host[host].map(|s| &self.shapes[s].allocatable)
    }

    /// The number of pods with these requests that fit on the hosts if the hosts are empty.
    pub fn capacity(&self, hosts: &[HostId], needs: &Resources) -> i64 {
        hosts.iter().filter_map(|host| capacity(self.allocatable(*host)?, needs)).sum::<i128>()
            as i64
    }

    /// The number of pods of a shape that fit on its empty candidate hosts. Accounts for fractional
    /// CPUs and the per-node pod limit.
    pub fn capacity_for(&self, shape: &PodShape) -> i64 {
        self.capacity_on(&shape.candidates, shape)
    }

    /// Like [`Self::capacity_for`], but only on the given hosts.
    pub fn capacity_on(&self, hosts: &[HostId], shape: &PodShape) -> i64 {
        let mut needs = shape.needs();
        needs.insert("pods".into(), 1);
        let cpu = (amount(&needs, "cpu") * 1000 + shape.thousandths).max(1);
        let capacities = self.shapes.map(|node| {
            capacity(&node.allocatable, &needs)
                .unwrap_or(0)
                .min(amount(&node.allocatable, "cpu") * 1000 / cpu)
        });
        hosts.iter().filter_map(|host| Some(capacities[self.shape_of_host[*host]?])).sum::<i128>()
            as i64
    }

    /// The allocatable resources of a pool's first host, which represents all hosts in the pool.
    pub fn pool_allocatable(&self, pool: &Pool) -> Option<&Resources> {
        pool.hosts.first().and_then(|h| self.allocatable(*h))
    }
}

/// The label key that identifies a node's pool. NodeRestriction prevents kubelets from setting it.
/// Cloud node groups cannot set restricted labels, so they use an unrestricted key.
pub fn pool_label(design: &Design, pool: &Pool) -> String {
    let domain = &design.cluster.label_domain;
    if pool.nodes.is_some() {
        format!("{domain}/pool")
    } else {
        format!("{domain}.node-restriction.kubernetes.io/pool")
    }
}

/// The labels that select exactly the nodes of a pool.
pub fn selector(design: &Design, pool: &Pool) -> BTreeMap<String, String> {
    if pool.selector.is_empty() {
        [(pool_label(design, pool), pool.name.clone())].into()
    } else {
        pool.selector.clone()
    }
}

/// The extended resource name of a pool's GPUs.
pub fn gpu_resource(design: &Design, pool: &Pool) -> &'static str {
    devices::whole_resource(design, pool)
}

/// Whether node agents select a pool by its `selector`.
pub(crate) fn has_own_selector(design: &Design, pool: &Pool) -> bool {
    !pool.selector.is_empty() && !needs_lasting_label(design, pool)
}

/// Whether an operator sets the label, and so withdraws it when its agent stops.
pub(crate) fn is_discovered_label(key: &str) -> bool {
    let domain = key.split_once('/').map_or("", |(domain, _)| domain);
    ["nvidia.com", "amd.com", "habana.ai", "feature.node.kubernetes.io"].iter().any(|known| {
        domain.strip_suffix(known).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    })
}

/// Only the bundle's own drivers and SR-IOV policies need such a label. The bundle cannot label the
/// nodes of a cloud's node group.
fn needs_lasting_label(design: &Design, pool: &Pool) -> bool {
    let cluster = &design.cluster;
    let has_driver = pool.gpu.is_some() && !cluster.supplier(Component::GpuOperator).is_owner();
    let has_functions = pool.rdma.as_ref().is_some_and(|rdma| rdma.mode.functions().is_some())
        && cluster.supplier(Component::NetworkOperator).is_bundle();

    (has_driver || has_functions)
        && pool.nodes.is_none()
        && pool.selector.keys().any(|key| is_discovered_label(key))
}

/// Like [`selector`], for an operator that reboots or drains a node which no longer matches.
pub(crate) fn lasting_selector(design: &Design, pool: &Pool) -> BTreeMap<String, String> {
    if needs_lasting_label(design, pool) {
        return [(pool_label(design, pool), pool.name.clone())].into();
    }
    selector(design, pool)
}

/// The labels that keep the SR-IOV daemon in the design's pools. The daemon drains and reboots any
/// node whose kernel arguments it does not expect. Its selector cannot list alternatives.
pub(crate) fn sriov_daemon_selector(design: &Design) -> BTreeMap<String, String> {
    let is_limited = design.cluster.supplier(Component::Kubernetes).is_owner();
    if !is_limited {
        return BTreeMap::new();
    }

    match Vec::from_iter(devices::Agent::SriovConfigDaemon.pools(design))[..] {
        [] => BTreeMap::new(),
        [(_, only)] => lasting_selector(design, only),
        [(_, first), ..] => [(levels::sriov_label(design, first), "true".into())].into(),
    }
}

/// The labels by which node agents select a pool.
pub(crate) fn agent_selector(design: &Design, pool: &Pool) -> BTreeMap<String, String> {
    if has_own_selector(design, pool) {
        return pool.selector.clone();
    }
    [(pool_label(design, pool), pool.name.clone())].into()
}

/// The number of pods with these requests that fit in `free`.
fn capacity(free: &Resources, needs: &Resources) -> Option<i128> {
    let needs = needs.iter().filter(|(_, need)| **need > 0);
    needs.map(|(name, need)| amount(free, name) / need).min()
}

fn taints(design: &Design, pool: &Pool) -> Vec<NodeTaint> {
    let extra = pool.taints.iter().map(NodeTaint::new);
    let is_declared =
        |taint: &NodeTaint| pool.taints.iter().any(|declared| declared.key == taint.key);
    let spot = clouds::spot_taint(design, pool).filter(|taint| !is_declared(taint));
    role_taint(design, pool).into_iter().chain(extra).chain(spot).collect()
}

/// The automatic taint for a pool's role.
fn role_taint(design: &Design, pool: &Pool) -> Option<NodeTaint> {
    match pool.role {
        PoolRole::ControlPlane => Some(control_plane_taint(design)),
        _ => pool.taint.then(|| pool_taint(design, pool)),
    }
}

fn effect(effect: TaintEffect) -> &'static str {
    match effect {
        TaintEffect::PreferNoSchedule => "PreferNoSchedule",
        TaintEffect::NoExecute => "NoExecute",
        TaintEffect::NoSchedule => "NoSchedule",
    }
}

fn control_plane_taint(design: &Design) -> NodeTaint {
    let role = design.cluster.distribution.profile().control_plane_role;
    NodeTaint { key: format!("node-role.kubernetes.io/{role}"), value: None, effect: "NoSchedule" }
}

/// The taint of a host whose GPU needs a reset.
pub(crate) fn health_taint() -> NodeTaint {
    let key = crate::language::design::health::TAINT.into();
    NodeTaint { key, value: None, effect: "NoSchedule" }
}

fn agent_taints(design: &Design, pool: &Pool) -> Vec<NodeTaint> {
    let mut all = taints(design, pool);
    all.extend(design.may_watch_gpus(pool).then(health_taint));
    all
}

/// The declared taints, and every taint that `aic` can add itself. Neither the hosts nor `health`
/// change this list.
pub(crate) fn possible_taints(design: &Design) -> Vec<NodeTaint> {
    let of_gpus = GpuVendor::ALL.iter().map(|vendor| vendor.facts().resource.to_owned());
    let keys = of_gpus.chain([format!("{}/pool", design.cluster.label_domain)]);

    let mut all =
        Vec::from_iter(keys.map(|key| NodeTaint { key, value: None, effect: "NoSchedule" }));
    all.extend([control_plane_taint(design), health_taint()]);
    all.extend(design.pools.iter().flat_map(|pool| taints(design, pool)));
    all
}

fn has_gpus(design: &Design, pool: &Pool) -> bool {
    pool.hosts.iter().any(|host| design.hosts[*host].system.gpu_model().is_some())
}

/// The taint that reserves a pool's nodes. GPU pools use the GPU resource name as the key.
fn pool_taint(design: &Design, pool: &Pool) -> NodeTaint {
    let has_gpus = has_gpus(design, pool);
    let key = match design.gpu_models(pool).into_iter().find_map(|gpu| gpu.vendor()) {
        Some(vendor) => vendor.facts().resource.to_owned(),
        None => format!("{}/pool", design.cluster.label_domain),
    };
    // GKE taints GPU nodes automatically.
    let by_provider = has_gpus && design.cluster.distribution.brings_gpu_plugin();
    let value = if by_provider { "present" } else { &pool.name };

    let is_foreign =
        design.cluster.supplier(Component::Kubernetes).is_owner() && has_own_selector(design, pool);
    NodeTaint {
        key,
        value: (by_provider || !is_foreign).then(|| value.to_owned()),
        effect: "NoSchedule",
    }
}

impl Nodes {
    /// The known sizes of the add-ons' volumes on a storage.
    pub(crate) fn addon_bytes(&self, storage: StorageId) -> impl Iterator<Item = i128> {
        self.addon_claims
            .iter()
            .filter(move |claim| claim.storage == storage)
            .filter_map(|claim| claim.bytes)
    }
}

/// The final Helm values that rules read.
#[derive(Debug, Default)]
pub(crate) struct AddonSettings {
    /// Kueue's Configuration. It is null unless the design sets values of that chart.
    pub kueue: serde_json::Value,
    /// The `spec` of the bundle's Prometheus.
    pub prometheus: Option<serde_json::Value>,
}

impl AddonSettings {
    /// Source: Kueue v0.19.2, `configuration_types.go`.
    pub fn kueue_ignores(&self, resource: &str) -> bool {
        let prefixes = self.kueue["resources"]["excludeResourcePrefixes"].as_array();
        let mut prefixes = prefixes.into_iter().flatten().filter_map(serde_json::Value::as_str);
        prefixes.any(|prefix| resource.starts_with(prefix))
    }

    pub fn kueue_needs_quota_for(&self, resource: &str) -> bool {
        self.kueue["resources"]["quotaCheckStrategy"] != "IgnoreUndeclared"
            && !self.kueue_ignores(resource)
    }
}
