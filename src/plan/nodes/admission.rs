//! Decides whether a pod from a user manifest can run on a node, based on its node selector, node
//! affinity and tolerations.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::filter::{NodeFilter, REQUIRED};
use super::levels::{kubelet_labels, provider_labels};
use super::queues::namespaces::DEFAULT_QUEUE;
use super::queues::namespaces::DefaultQueue;
use super::{NodeTaint, Nodes, is_discovered_label, runtime};
use crate::k8s::manifests::pods::requests_of;
use crate::k8s::manifests::tolerations::Taint;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, Pods};
use crate::language::design::devices::{Discovered, Gpus};
use crate::language::design::{
    Component, Design, HostId, Pool, PoolId, PoolRole, QueueId, Scheduler, Workload,
};
use crate::support::base::Span;

/// The reason that a pod cannot run on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The node lacks this label, formatted as `key=value`.
    Label(String),
    /// The node does not match the pod's required node affinity.
    Affinity,
    /// The pod does not tolerate this taint.
    Taint(String),
    /// The pod claims GPUs through DRA, but the node allocates GPUs with a device plugin.
    NoClaims,
}

/// Pods from a manifest, with the scheduling constraints that the design and their queue add.
pub struct Applicant<'a> {
    design: &'a Design,
    pods: &'a Pods,
    /// The allowed pools. Empty means all pools.
    pools: Vec<PoolId>,
    /// Whether `aic` or a controller adds the required tolerations.
    tolerant: bool,
    /// The namespace and name of a LocalQueue that the design does not declare.
    foreign_queue: Option<(String, String)>,
    /// The names of the requested resources, which select that queue's flavors.
    requests: BTreeSet<String>,
}

impl<'a> Applicant<'a> {
    /// Collects the constraints. Kueue adds the node selector and tolerations of one of the queue's
    /// pools.
    pub fn new(design: &'a Design, workload: &Workload, object: &Object, pods: &'a Pods) -> Self {
        Self::with_default(design, workload, object, pods, None)
    }

    /// Like [`Self::new`]. An object that names no queue gets the default queue of its namespace.
    pub(crate) fn in_namespace(
        design: &'a Design,
        nodes: &Nodes,
        workload: &Workload,
        object: &Object,
        pods: &'a Pods,
    ) -> Self {
        let default = nodes.default_queue(design, workload, object, pods);
        Self::with_default(design, workload, object, pods, default)
    }

    fn with_default(
        design: &'a Design,
        workload: &Workload,
        object: &Object,
        pods: &'a Pods,
        default: Option<DefaultQueue>,
    ) -> Self {
        let is_queued = design.cluster.scheduler == Scheduler::Kueue
            && (object.queue().is_some()
                || default.is_some()
                || workload.queue.is_some() && pods.controller.is_queued());
        let queue = match default {
            _ if !is_queued => None,
            Some(DefaultQueue::Declared(queue)) => Some(queue),
            _ => queue_of(design, workload, object),
        };
        let pinned =
            if is_placed(pods) { design.pool_of(workload).map(|pool| vec![pool]) } else { None };
        let pools = pinned.or(queue.map(|id| design.queues[id].pools.clone())).unwrap_or_default();
        let tolerant = !pools.is_empty() || is_queued || pods.may_gain_tolerations();

        let name = object.queue().map_or(DEFAULT_QUEUE, |name| name.as_str());
        let is_foreign = is_queued && queue.is_none();
        let foreign_queue = is_foreign.then(|| (object.home.clone(), name.to_owned()));
        let mut requests = BTreeSet::new();
        if foreign_queue.is_some() {
            requests.extend(pods.claimed.map(|(name, _)| name.to_owned()));
            for container in pods.all_containers() {
                requests.extend(requests_of(container).into_keys());
            }
        }
        Self { design, pods, pools, tolerant, foreign_queue, requests }
    }

    /// A key that is equal for pods with equal requests if the same nodes refuse them.
    pub(crate) fn constraints(&self) -> String {
        let fields = ["nodeSelector", "affinity.nodeAffinity", "tolerations", "runtimeClassName"];
        let values = fields.map(|field| Some(self.pods.spec()?.get_path(field)?.json()));
        let Self { pools, tolerant, foreign_queue, .. } = self;
        format!("{pools:?} {tolerant} {foreign_queue:?} {:?} {values:?}", self.pods.claimed)
    }

    /// The nodes in the allowed pools.
    pub fn hosts(&self, nodes: &Nodes) -> impl Iterator<Item = HostId> {
        let is_open = |pool: PoolId| self.pools.is_empty() || self.pools.contains(&pool);
        self.design
            .hosts
            .ids()
            .into_iter()
            .filter(move |host| nodes.pool_of_host[*host].is_some_and(is_open))
    }

    /// The reason, if any, that the pods cannot run on `host`.
    pub fn refusal(&self, nodes: &Nodes, host: HostId) -> Option<Refusal> {
        let pool = &self.design.pools[nodes.pool_of_host[host]?];
        if self
            .pods
            .claimed
            .is_some_and(|(name, _)| !super::resources::by_claim(self.design, pool, name))
        {
            return Some(Refusal::NoClaims);
        }

        if let Some((namespace, name)) = &self.foreign_queue {
            let missing = |labels: &Node| missing_label(self.design, nodes, labels, host);
            let written = &nodes.admission.written;
            if let Some(label) = written.missing_label((namespace, name), &self.requests, missing) {
                return Some(Refusal::Label(label));
            }
        }
        refusal(
            self.design,
            nodes,
            self.pods.spec()?,
            host,
            self.tolerant && pool.role == PoolRole::Declared,
        )
    }
}

/// Whether `aic` can write the workload's `pool` placement into the pod template.
pub fn is_placed(pods: &Pods) -> bool {
    pods.pointer.is_some() && pods.controller.kind() != "DaemonSet"
}

/// The queue in the design to which the object is submitted.
pub fn queue_of(design: &Design, workload: &Workload, object: &Object) -> Option<QueueId> {
    match object.queue() {
        Some(name) => design.queues.position(|queue| queue.name == name.as_str()),
        None => workload.queue,
    }
}

/// Whether a node matches any of the node selector terms. An empty list matches every node.
pub fn is_among(design: &Design, nodes: &Nodes, terms: &[Arc<Node>], host: HostId) -> bool {
    nodes.pool_of_host[host]
        .is_some_and(|pool| Labels::new(design, nodes, pool, host).match_terms(terms))
}

/// The reason, if any, that a pod with this `spec` cannot run on `host`. If `placed` is true, the
/// design assigns the pod to the pool, so the pool's taints are ignored.
pub fn refusal(
    design: &Design,
    nodes: &Nodes,
    spec: &Node,
    host: HostId,
    placed: bool,
) -> Option<Refusal> {
    let pool = nodes.pool_of_host[host]?;
    if spec.get("nodeSelector").or(spec.get("affinity")).is_some() {
        let labels = Labels::new(design, nodes, pool, host);
        if let Some(label) = spec.get("nodeSelector").and_then(|wanted| labels.missing(wanted)) {
            return Some(Refusal::Label(label));
        }
        if !labels.match_affinity(spec) {
            return Some(Refusal::Affinity);
        }
    }
    // A RuntimeClass adds the node selector and tolerations of its pool.
    match spec.text_at(&["runtimeClassName"]).and_then(|class| pool_of_class(design, class)) {
        Some((owner, class)) if owner != pool => {
            Some(Refusal::Label(format!("the pool label of RuntimeClass {class}")))
        }
        None if !placed => {
            let taint = untolerated(design, &nodes.taints[pool], spec).next()?;
            Some(Refusal::Taint(taint.text()))
        }
        _ => None,
    }
}

/// The first of some labels that a node certainly lacks, as `key=value`.
pub(crate) fn missing_label(
    design: &Design,
    nodes: &Nodes,
    labels: &Node,
    host: HostId,
) -> Option<String> {
    Labels::new(design, nodes, nodes.pool_of_host[host]?, host).missing(labels)
}

/// Whether the node selector and the node affinity match `host`, whatever labels it also has.
pub(crate) fn certainly_selects(design: &Design, nodes: &Nodes, spec: &Node, host: HostId) -> bool {
    nodes.pool_of_host[host].is_some_and(|pool| {
        let labels = Labels { is_strict: true, ..Labels::new(design, nodes, pool, host) };
        spec.get("nodeSelector").and_then(|wanted| labels.missing(wanted)).is_none()
            && labels.match_affinity(spec)
    })
}

/// The first requirement of a pod's node selector or node affinity that no node satisfies.
pub(crate) fn unmet_requirement<'s>(
    design: &Design,
    nodes: &Nodes,
    spec: &'s Node,
) -> Option<(&'s str, Span)> {
    let mut all = Vec::new();
    for (id, pool) in design.pools.with_ids() {
        all.extend(pool.hosts.iter().map(|host| Labels::new(design, nodes, id, *host)));
    }

    for (key, value) in spec.get("nodeSelector").map(|it| it.entries()).unwrap_or_default() {
        let has = |node: &Labels| {
            node.label(key) == Some(value.as_str()) || node.may_have(key, value.as_str())
        };
        if !all.iter().any(has) {
            return Some((key, value.span));
        }
    }

    // The terms are alternatives.
    if all.iter().any(|node| node.match_affinity(spec)) {
        return None;
    }
    let path = format!("affinity.nodeAffinity.{REQUIRED}.nodeSelectorTerms.*.matchExpressions.*");
    let unmet = spec.all(&path).find(|rule| !all.iter().any(|node| node.match_label(rule)))?;
    Some((unmet.str("key"), unmet.span_at("key")))
}

impl Nodes {
    /// The labels of a node that the design or its inventory states.
    pub(crate) fn stated_labels(&self, design: &Design, host: HostId) -> BTreeMap<String, String> {
        let Some(pool) = self.pool_of_host[host] else { return BTreeMap::new() };

        let mut labels = kubelet_labels(design, &design.pools[pool], host);
        labels.extend(design.hosts[host].present_labels.clone());
        labels.extend(self.labels[host].clone());
        labels
    }

    /// Another pool that has a host with all labels of this pool's `selector`.
    pub(crate) fn also_selected<'a>(&self, design: &'a Design, pool: &Pool) -> Option<&'a Pool> {
        let matches = |host: &HostId| {
            pool.selector.iter().all(|(key, value)| self.labels[*host].get(key) == Some(value))
        };
        design.pools.iter().find(|other| other.name != pool.name && other.hosts.iter().any(matches))
    }
}

/// Returns the pool that uses a RuntimeClass, and the class name.
pub(crate) fn pool_of_class(design: &Design, class: &str) -> Option<(PoolId, String)> {
    design.pools.with_ids().find_map(|(id, pool)| {
        let (name, _) = runtime::class(design, pool)?;
        (name == class).then_some((id, name))
    })
}

/// The effect of the ExtendedResourceToleration admission plugin.
fn is_tolerated_on_admission(design: &Design, spec: &Node, taint: &NodeTaint) -> bool {
    design.tolerates_requested_resources()
        && taint.effect == "NoSchedule"
        && taint.key.contains('/')
        && spec.all("*.*.resources.*").any(|amounts| amounts.get(&taint.key).is_some())
}

/// The taints that keep a pod off a node.
pub(crate) fn untolerated<'t>(
    design: &Design,
    taints: &'t [NodeTaint],
    spec: &Node,
) -> impl Iterator<Item = &'t NodeTaint> {
    taints.iter().filter(move |taint| {
        taint.effect != "PreferNoSchedule"
            && !is_tolerated_on_admission(design, spec, taint)
            && !tolerates(spec, taint)
    })
}

pub(crate) fn tolerates(spec: &Node, taint: &NodeTaint) -> bool {
    let value = taint.value.as_deref().unwrap_or_default();
    Taint { key: &taint.key, value, effect: taint.effect }.toleration_in(spec).is_some()
}

/// The domains of the label keys that cloud providers set.
const PROVIDER_DOMAINS: [&str; 9] = [
    "amazonaws.com",
    "k8s.aws",
    "aws.com",
    "eksctl.io",
    "google.com",
    "gke.io",
    "azure.com",
    "topology.kubernetes.io",
    "beta.kubernetes.io",
];

/// The labels that the bundle, the kubelet and feature discovery set on a node.
struct Labels<'a> {
    design: &'a Design,
    pool: &'a Pool,
    host: HostId,
    nodes: &'a Nodes,
    bundle: &'a BTreeMap<String, String>,
    kubelet: BTreeMap<String, String>,
    gpus: Option<Gpus<'a>>,
    discovered: OnceCell<Discovered>,
    /// Whether an unknown label fails every test, instead of passing it.
    is_strict: bool,
}

impl<'a> Labels<'a> {
    fn new(design: &'a Design, nodes: &'a Nodes, pool: PoolId, host: HostId) -> Self {
        let (pool, bundle) = (&design.pools[pool], &nodes.labels[host]);
        let mut kubelet = kubelet_labels(design, pool, host);
        let of_provider = provider_labels(design, pool, host).into_iter();
        kubelet.extend(of_provider.map(|(key, value)| (key.to_owned(), value)));
        Self {
            design,
            pool,
            host,
            nodes,
            bundle,
            kubelet,
            gpus: Gpus::of(design, pool),
            discovered: OnceCell::new(),
            is_strict: false,
        }
    }

    /// Whether the node may have a label. An empty `value` matches any value.
    fn is_possible(&self, key: &str, value: &str) -> bool {
        // The pod's controller fills in `{{…}}`.
        if value.contains("{{") {
            return true;
        }
        if self.is_exported(key) {
            return false;
        }

        if key.starts_with("feature.node.kubernetes.io/") {
            return true;
        }
        if self.label(key).is_some() {
            return false;
        }

        match self.discovered(key) {
            Some(values) => values.iter().any(|known| value.is_empty() || known == value),
            None => self.gpus.is_some_and(|gpus| gpus.may_discover(key)) || self.is_unknown(key),
        }
    }

    /// Whether the export shows if the node has a label, because the bundle does not change it.
    fn is_exported(&self, key: &str) -> bool {
        let cluster = &self.design.cluster;
        let installs = |component| cluster.supplier(component).is_bundle();
        let has_operator = self.pool.gpu.is_some() && installs(Component::GpuOperator)
            || self.pool.rdma.is_some() && installs(Component::NetworkOperator);

        self.design.hosts[self.host].has_exported_labels()
            && !(has_operator && is_discovered_label(key))
    }

    /// The possible values of a label of GPU Feature Discovery.
    fn discovered(&self, key: &str) -> Option<&[String]> {
        let gpus = self.gpus.filter(|gpus| gpus.may_discover(key))?;
        let system = &self.design.hosts[self.host].system;
        self.discovered.get_or_init(|| gpus.discovered_labels(system)).get(key).map(Vec::as_slice)
    }

    /// Whether a cloud provider or the owner of an existing cluster may set the key.
    fn is_unknown(&self, key: &str) -> bool {
        let cluster = &self.design.cluster;
        let domain = key.split('/').next().unwrap_or("");
        let is_predicted = ["nvidia.com", "amd.com"].contains(&domain)
            || domain.contains(&cluster.label_domain)
            || key == "cloud.google.com/gke-accelerator" && self.pool.gpu.is_none();
        if is_predicted {
            return false;
        }

        let is_of_provider = PROVIDER_DOMAINS.iter().any(|known| domain.ends_with(known))
            || key.starts_with("k8s.io/cloud-provider-");
        let others_may_set = cluster.supplier(Component::Kubernetes).is_owner()
            || cluster.supplier(Component::Hosts).is_distribution() && is_of_provider;
        if !others_may_set {
            return false;
        }

        // If the design sets a key on some pools, it describes the key for all nodes.
        let mut firsts = self.design.pools.iter().filter_map(|pool| pool.hosts.first());
        !firsts.any(|host| self.nodes.labels[*host].contains_key(key))
    }

    /// The first label of a selector that the host does not have.
    fn missing(&self, selector: &Node) -> Option<String> {
        let &(key, value) = self.missing_labels(selector).first()?;
        Some(format!("{key}={value}"))
    }
}

impl NodeFilter for Labels<'_> {
    fn name(&self) -> Option<&str> {
        let cluster = &self.design.cluster;
        let is_named_by_provider = cluster.supplier(Component::NodeNames).is_distribution()
            && cluster.supplier(Component::Kubernetes).is_bundle();
        (!is_named_by_provider).then_some(&self.design.hosts[self.host].name)
    }

    fn label(&self, key: &str) -> Option<&str> {
        if let Some(value) = self.bundle.get(key) {
            return Some(value);
        }
        if self.is_exported(key) {
            let exported = self.design.hosts[self.host].present_labels.get(key);
            return exported.or_else(|| self.kubelet.get(key)).map(String::as_str);
        }

        if let Some(value) = self.kubelet.get(key) {
            return Some(value);
        }
        match self.discovered(key)? {
            [only] if self.gpus?.has_discovery() => Some(only),
            _ => None,
        }
    }

    fn may_have(&self, key: &str, value: &str) -> bool {
        !self.is_strict && self.is_possible(key, value)
    }

    fn may_lack(&self, key: &str) -> bool {
        !self.is_strict || !self.is_possible(key, "")
    }
}
