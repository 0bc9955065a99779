//! The containers of a pod in the order in which the kubelet admits them, with those that an
//! operator adds.

use crate::k8s::manifests::pods::{Amounts, quantity};
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, Pods};
use crate::language::design::GENERATED;
use crate::language::design::{
    Component, Controller, Design, Existing, Manager, NumaPolicy, NumaScope, Pool,
};
use crate::plan::nodes::resources::by_claim;
use crate::plan::nodes::{PodShape, Resources};
use crate::support::base::Span;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    /// It ends before the next container starts.
    Init,
    Sidecar,
    Main,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Author {
    /// The fields of a workload.
    Fields,
    Bundle,
    Operator,
    /// A `pod` block or a patch.
    Block,
    Manifest,
}

/// Its amounts are in thousandths.
#[derive(Clone)]
pub(crate) struct Container {
    pub name: String,
    pub stage: Stage,
    pub author: Author,
    /// Where a block, a patch or a manifest defines the container, or changes its resources.
    pub at: Option<Span>,
    pub requests: Amounts,
    pub limits: Amounts,
}

impl Container {
    fn new(name: &str, stage: Stage, author: Author) -> Self {
        let (requests, limits) = (Amounts::new(), Amounts::new());
        Self { name: name.into(), stage, author, at: None, requests, limits }
    }

    fn limited(mut self, millicores: i128, bytes: i128) -> Self {
        self.limits = cpu_and_memory(millicores, bytes);
        self
    }

    /// A missing request defaults to the limit.
    pub fn request(&self, resource: &str) -> i128 {
        self.requests.get(resource).or(self.limits.get(resource)).copied().unwrap_or(0)
    }

    pub fn limit(&self, resource: &str) -> Option<i128> {
        self.limits.get(resource).copied()
    }

    pub fn is_guaranteed(&self) -> bool {
        ["cpu", "memory"].iter().all(|name| {
            self.limit(name).is_some_and(|limit| limit > 0 && limit == self.request(name))
        })
    }

    /// The CPU Manager pins no fraction of a CPU, and does not round it.
    pub fn whole_cpus(&self) -> Option<i64> {
        let millicores = self.request("cpu");
        (millicores > 0 && millicores % 1000 == 0).then_some((millicores / 1000) as i64)
    }

    /// The requests that the kubelet can align, in whole units.
    pub fn aligned(&self) -> Resources {
        let mut all = Resources::new();
        for name in self.limits.keys().chain(self.requests.keys()) {
            if name != "cpu" || self.whole_cpus().is_some() {
                all.insert(name.clone(), self.request(name) / 1000);
            }
        }
        all
    }

    fn of_generated(node: &Node, stage: Stage) -> Self {
        let mut container = Self::of_manifest(node, stage);
        let edited = |field: &str| node.get(field).map(|it| it.span).filter(|at| *at != GENERATED);
        (container.author, container.at) = match (edited("name"), stage) {
            (Some(_), _) => (Author::Block, Some(node.span)),
            (None, Stage::Main) => (Author::Fields, edited("resources")),
            (None, _) => (Author::Bundle, edited("resources")),
        };
        container
    }

    fn of_manifest(node: &Node, stage: Stage) -> Self {
        let is_sidecar = stage == Stage::Init && node.str("restartPolicy") == "Always";
        let stage = if is_sidecar { Stage::Sidecar } else { stage };
        let mut container = Self::new(node.str("name"), stage, Author::Manifest);
        container.at = Some(node.span_at(if node.has("resources") { "resources" } else { "name" }));

        for (path, amounts) in [
            ("resources.requests", &mut container.requests),
            ("resources.limits", &mut container.limits),
        ] {
            for (name, value) in node.get_path(path).into_iter().flat_map(|map| map.entries()) {
                amounts.extend(quantity(value.as_str()).map(|amount| (name.to_owned(), amount)));
            }
        }
        container
    }
}

fn cpu_and_memory(millicores: i128, bytes: i128) -> Amounts {
    Amounts::from([("cpu".into(), millicores), ("memory".into(), bytes * 1000)])
}

#[derive(Clone)]
pub(crate) struct Containers {
    pub all: Vec<Container>,
    /// Where the pod has `resources` of its own. The CPU and Memory Managers skip such a pod.
    pub pod_resources: Option<Span>,
    /// Whether a controller can change the containers in ways that we do not know.
    pub are_partial: bool,
}

impl Containers {
    /// The containers of a template that `plan::pods` has built for pods of this shape.
    pub fn generated(
        design: &Design,
        pool: &Pool,
        shape: &PodShape,
        object: &Object,
        pods: &Pods,
    ) -> Self {
        let mut containers = Self::read(design, object, pods, Container::of_generated);
        containers.are_partial = false;

        // The kubelet aligns claimed devices too, but a template names only their claims.
        let mut all = containers.all.iter_mut();
        if let Some(main) = all.find(|container| container.author == Author::Fields) {
            for (name, count) in &shape.asked().requests {
                if by_claim(design, pool, name) {
                    main.limits.insert(name.clone(), count * 1000);
                }
            }
        }
        containers
    }

    pub fn written(design: &Design, object: &Object, pods: &Pods) -> Self {
        Self::read(design, object, pods, Container::of_manifest)
    }

    fn read(
        design: &Design,
        object: &Object,
        pods: &Pods,
        container: fn(&Node, Stage) -> Container,
    ) -> Self {
        let (running, init) = pods.containers();
        let mut all = Vec::new();
        all.extend(init.iter().map(|node| container(node, Stage::Init)));
        all.extend(running.iter().map(|node| container(node, Stage::Main)));

        let pod_resources = pods.node.get_path("spec.resources").map(|node| node.span);
        let containers = Self { all, pod_resources, are_partial: pods.pointer.is_none() };

        let pointer = pods.pointer.as_deref().unwrap_or_default();
        let is_worker = pointer.contains("/workerGroupSpecs/")
            || pointer.contains("/pytorchReplicaSpecs/Worker/")
                && object.root.has("spec.pytorchReplicaSpecs.Master");
        match of_operator(design, pods.controller) {
            Some(container) if is_worker => containers.with_last_init(container),
            _ => containers,
        }
    }

    fn with_last_init(mut self, container: Container) -> Self {
        let position = self.all.iter().take_while(|other| other.stage != Stage::Main).count();
        self.all.insert(position, container);
        self
    }

    /// Whether static CPU and Memory Managers pin the pod's containers.
    pub fn can_be_pinned(&self) -> bool {
        !self.are_partial
            && self.pod_resources.is_none()
            && self.all.iter().all(Container::is_guaranteed)
    }

    /// The containers that get exclusive CPUs from a static CPU Manager, with their number.
    pub fn pinned(&self) -> Vec<(&Container, i64)> {
        if !self.can_be_pinned() {
            return Vec::new();
        }
        self.all.iter().filter_map(|container| Some((container, container.whole_cpus()?))).collect()
    }

    /// The container that does the work, which is the one with the most CPUs in a manifest.
    pub fn main(&self) -> Option<&Container> {
        let running = self.all.iter().filter(|container| container.stage == Stage::Main);
        running.rev().max_by_key(|main| (main.author == Author::Fields, main.request("cpu")))
    }

    /// What the Topology Manager aligns in the scope `pod`: the most that runs at any one time.
    pub fn aligned_together(&self) -> Resources {
        let (mut running, mut peak) = (Resources::new(), Resources::new());
        for container in &self.all {
            for (name, amount) in container.aligned() {
                let together = running.get(&name).unwrap_or(&0) + amount;
                if container.stage != Stage::Init {
                    running.insert(name.clone(), together);
                }
                let most = peak.entry(name).or_default();
                *most = together.max(*most);
            }
        }
        peak
    }
}

/// The limits of the init container that the Training Operator adds to each worker.
pub(crate) const PYTORCH_INIT: (i128, i128) = (100, 20 << 20);

/// Source: Training Operator 1.9.3, pytorch/initcontainer.go, and KubeRay 1.7.0, common/pod.go.
fn of_operator(design: &Design, controller: Controller) -> Option<Container> {
    if controller.group() == "ray.io" {
        let waiter = Container::new("wait-gcs-ready", Stage::Init, Author::Operator);
        return Some(waiter.limited(200, 256 << 20));
    }
    if controller.kind() != "PyTorchJob" {
        return None;
    }

    let (millicores, bytes) = PYTORCH_INIT;
    let mut waiter =
        Container::new("init-pytorch", Stage::Init, Author::Operator).limited(millicores, bytes);
    if !guarantees_pytorch_init(design) {
        waiter.requests = cpu_and_memory(millicores / 2, bytes / 2);
    }
    Some(waiter)
}

/// Whether the bundle configures the Training Operator so that its workers can be pinned.
pub(crate) fn guarantees_pytorch_init(design: &Design) -> bool {
    // Such a pool would give the init container one NUMA node, and then refuse a larger worker.
    let splits_memory = |pool: &Pool| {
        pool.memory_manager == Manager::Static
            && (pool.numa_scope != NumaScope::Pod || pool.numa_policy == NumaPolicy::None)
    };

    !design.cluster.supplier(Component::Addon(Existing::Kubeflow)).is_owner()
        && design.pools.iter().any(|pool| pool.cpu_manager == Manager::Static)
        && !design.pools.iter().any(splits_memory)
}
