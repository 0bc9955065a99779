//! The containers of a pod in the order in which the kubelet admits them, with those that a `pod`
//! block or an operator adds.

use serde_json::Value;

use crate::k8s::manifests::pods::{Amounts, quantity};
use crate::k8s::manifests::tree::Tree as _;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, Pods};
use crate::language::design::{
    Addition, Component, Controller, Design, Existing, Manager, NumaPolicy, NumaScope, PodBlock,
    Pool, Role, Workload,
};
use crate::plan::nodes::resources::is_gpu;
use crate::plan::nodes::{PodShape, Resources, SIDECAR_MEMORY, SIDECAR_MILLICORES};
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
    Block,
    Manifest,
}

/// The name, value and source location of an environment variable.
pub type Variable<'a> = (&'a str, &'a str, Span);

/// Its amounts are in thousandths.
#[derive(Clone)]
pub(crate) struct Container {
    pub name: String,
    pub stage: Stage,
    pub author: Author,
    /// Where a block or a manifest defines the container, or changes its resources.
    pub at: Option<Span>,
    pub requests: Amounts,
    pub limits: Amounts,
}

impl Container {
    fn new(name: &str, stage: Stage, author: Author) -> Self {
        let (requests, limits) = (Amounts::new(), Amounts::new());
        Self { name: name.into(), stage, author, at: None, requests, limits }
    }

    /// The container of a workload's own fields, before any `pod` block.
    pub fn main(design: &Design, pool: &Pool, part: Part, shape: &PodShape) -> Self {
        let routing = if part.has_router() { SIDECAR_MILLICORES } else { 0 };
        let part = part.part;

        let mut main = Self::new(&part.name, Stage::Main, Author::Fields);
        for (name, amount) in shape.requests.iter().chain(&shape.of_charts) {
            main.requests.insert(name.clone(), amount * 1000);
        }
        let millicores = main.request("cpu") + shape.thousandths - routing;
        main.requests.insert("cpu".into(), millicores);

        main.limits = main.requests.clone();
        main.limits.insert("memory".into(), part.memory_limit().whole() * 1000);
        if !design.adds(Addition::DiskLimits) && part.at.set("ephemeral").is_none() {
            main.limits.remove("ephemeral-storage");
        }

        // A claim can raise the request. Without pinned CPUs, a limit would only cause throttling.
        if let Some(limit) = part.limits.as_ref().and_then(|limits| limits.cpu) {
            main.limits.insert("cpu".into(), millicores.max(limit.into()));
        } else if pool.cpu_manager != Manager::Static || part.can_burst() {
            main.limits.remove("cpu");
        }
        main
    }

    /// The literal variables of a workload's own container, as the `pod` blocks leave them.
    pub fn variables<'a>(workload: &'a Workload, role: Option<&'a Role>) -> Vec<Variable<'a>> {
        // The entries of a map have no spans of their own.
        let at = workload.at.field("env");
        let mut all =
            Vec::from_iter(workload.env.iter().map(|(name, value)| (&**name, &**value, at)));

        for block in workload.pod_blocks_for(role) {
            let container: &'a Value = &block.value[PodBlock::MAIN_CONTAINER];
            for (index, entry) in container["env"].items().enumerate() {
                let name = entry.string_of("name");
                let at = block.span(&format!("/{}/env/{index}/value", PodBlock::MAIN_CONTAINER));

                all.retain(|(other, ..)| *other != name);
                all.extend(entry["value"].as_str().map(|value| (name, value, at)));
            }
        }
        all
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

    fn merge(&mut self, stated: &Value, at: Span) {
        if stated["restartPolicy"] == "Always" && self.stage == Stage::Init {
            self.stage = Stage::Sidecar;
        }
        let Some(resources) = stated.get("resources") else { return };

        self.at = Some(at);
        for (key, amounts) in [("requests", &mut self.requests), ("limits", &mut self.limits)] {
            if resources.is_null() || resources.get(key).is_some_and(Value::is_null) {
                amounts.clear();
            }
            for (name, value) in resources[key].fields() {
                match quantity(&value.scalar()) {
                    Some(amount) => amounts.insert(name.into(), amount),
                    None => amounts.remove(name),
                };
            }
        }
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
    /// A job's first pod and its workers differ if the operator adds a container to the workers.
    pub fn generated(design: &Design, pool: &Pool, part: Part, shape: &PodShape) -> Vec<Self> {
        let first = Self::declared(design, pool, part, shape);
        match of_operator(design, shape.controller) {
            Some(container) if shape.gang > 1 => {
                vec![first.clone(), first.with_last_init(container)]
            }
            _ => vec![first],
        }
    }

    pub fn declared(design: &Design, pool: &Pool, part: Part, shape: &PodShape) -> Self {
        let (main, has_router) = (Container::main(design, pool, part, shape), part.has_router());
        let part = part.part;

        let mut init = Vec::new();
        for [_, cache] in design.filled_caches(part) {
            init.push(cache_filler(&design.volumes[cache.volume].name, &main));
        }
        if has_router {
            let router = Container::new("routing", Stage::Sidecar, Author::Bundle);
            init.push(router.limited(SIDECAR_MILLICORES, SIDECAR_MEMORY));
        }

        let (mut running, mut pod_resources) = (vec![main], None);
        for block in part.pod_blocks() {
            let at = block.span(&format!("/{}/resources", PodBlock::MAIN_CONTAINER));
            running[0].merge(&block.value[PodBlock::MAIN_CONTAINER], at);
            merge_list(&mut init, &block, "initContainers", Stage::Init);
            merge_list(&mut running, &block, "containers", Stage::Main);
            if block.value["resources"].is_object() {
                pod_resources = Some(block.span("/resources"));
            }
        }

        init.append(&mut running);
        Self { all: init, pod_resources, are_partial: false }
    }

    pub fn written(design: &Design, object: &Object, pods: &Pods) -> Self {
        let (running, init) = pods.containers();
        let mut all = Vec::new();
        all.extend(init.iter().map(|node| Container::of_manifest(node, Stage::Init)));
        all.extend(running.iter().map(|node| Container::of_manifest(node, Stage::Main)));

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

    /// The most GPUs, MIG instances or shares that the containers hold at any one time.
    pub fn gpus(&self) -> i128 {
        self.aligned_together().iter().filter(|(name, _)| is_gpu(name)).map(|(_, n)| n).sum()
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
}

/// Whether no container of a workload requests GPUs or MIG instances. False for a manifest.
pub(crate) fn requests_no_gpu(workload: &Workload) -> bool {
    let mut added = Vec::new();
    if workload.has_pod_block() {
        for part in workload.parts() {
            for block in part.pod_blocks() {
                merge_list(&mut added, &block, "initContainers", Stage::Init);
                merge_list(&mut added, &block, "containers", Stage::Main);
            }
        }
    }

    let added = Containers { all: added, pod_resources: None, are_partial: false };
    workload.uses_no_gpu() && added.gpus() == 0
}

fn cache_filler(volume: &str, main: &Container) -> Container {
    let mut filler = Container::new(&format!("fill-{volume}"), Stage::Init, Author::Bundle);
    (filler.requests, filler.limits) = (main.requests.clone(), main.limits.clone());
    for amounts in [&mut filler.requests, &mut filler.limits] {
        amounts.retain(|name, _| name == "cpu" || name == "memory");
    }
    filler
}

fn merge_list(containers: &mut Vec<Container>, block: &PodBlock, list: &str, stage: Stage) {
    for (index, stated) in block.value[list].items().enumerate() {
        let (name, at) = (stated.string_of("name"), block.span(&format!("/{list}/{index}")));
        let is_same = |known: &Container| known.name == name && known.author != Author::Fields;

        let position = containers.iter().position(is_same).unwrap_or_else(|| {
            containers
                .push(Container { at: Some(at), ..Container::new(name, stage, Author::Block) });
            containers.len() - 1
        });
        containers[position].merge(stated, at);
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
