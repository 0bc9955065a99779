//! Derives what each namespace may use, from its queues and from the pods that the design declares.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::controls::{self, READ_ONLY_CLAIMS, RUNTIME_CLASSES, text};
use super::jobs::NETWORK_ANNOTATIONS;
use crate::generate::lower::Artifacts;
use crate::generate::lower::artifacts::patch;
use crate::generate::lower::kubernetes::Input;
use crate::generate::lower::kubernetes::workloads::completed_objects;
use crate::k8s::manifests::kinds::states_only_rules;
use crate::k8s::manifests::security::CAPABILITIES;
use crate::k8s::manifests::templates::{self, containers};
use crate::k8s::manifests::tree::At as _;
use crate::language::design::{Design, PodSecurity, Queue, Runtime};
use crate::plan::nodes::privileges::{DevicePrivileges, IPC_LOCK};
use crate::plan::nodes::queues::requests::priority;
use crate::plan::nodes::resources::format_bytes;
use crate::plan::nodes::{runtime, selector};
use crate::plan::pods::queues::{gang_priority, priority_name};
use crate::support::base::compact::IntoMap as _;

/// The grace period that every user can ask for.
const GRACE_SECONDS: i64 = 300;

/// The lists of one namespace, by name.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Allowances(BTreeMap<String, BTreeSet<String>>);

impl Allowances {
    pub fn add(&mut self, list: &str, value: impl Into<String>) {
        self.0.entry(list.into()).or_default().insert(value.into());
    }

    pub fn extend(&mut self, list: &str, values: impl IntoIterator<Item = String>) {
        for value in values {
            self.add(list, value);
        }
    }

    pub fn has(&self, list: &str) -> bool {
        self.0.contains_key(list)
    }

    /// Some of the lists. `None` if all of those are empty.
    pub fn only(&self, is_wanted: fn(&str) -> bool) -> Option<Self> {
        let mut kept = self.0.clone();
        kept.retain(|name, _| is_wanted(name));
        (!kept.is_empty()).then_some(Self(kept))
    }

    /// A CEL map with one list per line. JSON strings are also CEL strings.
    pub fn expression(&self) -> String {
        let lines =
            self.0.iter().map(|(name, values)| format!("  {}: {}", json!(name), json!(values)));
        format!("{{\n{}\n}}", Vec::from_iter(lines).join(",\n"))
    }
}

/// What the design puts into a namespace.
#[derive(Default)]
struct Contents<'a> {
    queues: Vec<&'a Queue>,
    pods: Vec<Cow<'a, Value>>,
    allowances: Allowances,
}

/// The allowances of the namespaces that have the policy's label.
pub fn all(input: &Input, artifacts: &Artifacts) -> BTreeMap<String, Allowances> {
    let design = input.design();
    let label = super::label(design);
    let mut namespaces = BTreeMap::<String, Contents>::new();
    for (_, document) in artifacts.documents_under("kubernetes/namespaces/") {
        let metadata = &document.value["metadata"];
        if metadata["labels"].get(&label).is_some() {
            namespaces.insert(text(&metadata["name"]), Contents::default());
        }
    }
    if namespaces.is_empty() {
        return BTreeMap::new();
    }

    add_generated_pods(input, artifacts, &mut namespaces);
    add_declarations(input, &mut namespaces);
    namespaces.into_iter().map(|(name, contents)| (name, contents.finish(design))).into_map()
}

fn add_generated_pods<'a>(
    input: &Input,
    artifacts: &'a Artifacts,
    namespaces: &mut BTreeMap<String, Contents<'a>>,
) {
    for (path, document) in artifacts.documents_under("") {
        if states_only_rules(&document.value) {
            continue;
        }

        let namespace = document.value.at("metadata").at("namespace").as_str();
        let Some(contents) = namespace.and_then(|name| namespaces.get_mut(name)) else { continue };
        match patch::preview(input.compilation, path, document) {
            Cow::Owned(patched) => find_pods(&patched, &mut contents.pods),
            Cow::Borrowed(object) => {
                contents.pods.extend(templates::all(object).into_iter().map(Cow::Borrowed))
            }
        }
    }
}

/// The exceptions to a Pod Security level that the pods of an object need only after its patches.
pub(crate) fn added_by_patches(level: PodSecurity, [before, after]: [&Value; 2]) -> Vec<String> {
    let [before, after] = [before, after].map(|object| {
        let (mut pods, mut allowances) = (Vec::new(), Allowances::default());
        find_pods(object, &mut pods);
        controls::add_exceptions(level, &pods, &mut allowances);
        allowances
    });

    let mut added = Vec::new();
    for (list, values) in after.0.iter().filter(|(list, _)| *list != RUNTIME_CLASSES) {
        let is_new = |value: &&String| before.0.get(list).is_none_or(|old| !old.contains(*value));
        for value in values.iter().filter(is_new) {
            added.push(match list.as_ref() {
                "waived" => format!("a container without the required `{value}`"),
                _ => format!("`{}: {value}`", list.replace(".*", "")),
            });
        }
    }
    added
}

fn find_pods(object: &Value, pods: &mut Vec<Cow<Value>>) {
    pods.extend(templates::all(object).into_iter().cloned().map(Cow::Owned));
}

fn add_declarations<'a>(input: &Input<'a>, namespaces: &mut BTreeMap<String, Contents<'a>>) {
    let design = input.design();
    for (name, contents) in &mut *namespaces {
        let claims = design.guarded_claims(name).into_iter().map(str::to_owned);
        contents.allowances.extend(READ_ONLY_CLAIMS, claims);
    }

    if design.restricts_users() {
        for queue in design.queues.iter() {
            for name in &queue.namespaces {
                let Some(contents) = namespaces.get_mut(name) else { continue };
                contents.queues.push(queue);
                if super::members::adopts_all_pods(input, name) {
                    contents.allowances.add("schedulerName", "default-scheduler");
                }
            }
        }

        for workload in design.workloads.iter().filter(|workload| workload.queue.is_some()) {
            let Some(contents) = namespaces.get_mut(&workload.namespace) else { continue };
            contents.allowances.add("priorities", priority_name(priority(design, workload)));
            contents.allowances.extend("priorityClassName", gang_priority(design, workload));
        }
    }

    // A file that is only checked must pass the policy that the cluster has without it.
    for manifest in input.compilation.manifests.iter().filter(|manifest| manifest.survey.is_none())
    {
        // The bundle adds this class to the manifest's pods.
        let pool = design.pool_of(&design.workloads[manifest.workload]);
        let class =
            pool.and_then(|pool| runtime::class(design, &design.pools[pool])).map(|(name, _)| name);
        for object in &manifest.objects {
            let Some(contents) = namespaces.get_mut(&*object.home) else { continue };
            if super::is_trusted(design, object) {
                let name = format!("system:serviceaccount:{}:{}", object.home, object.name);
                contents.allowances.add("controllers", name);
            }
            contents.pods.extend(object.pods.iter().map(|pods| Cow::Owned(pods.node.json())));
            find_pods(&object.root.json(), &mut contents.pods);
            contents.allowances.extend(RUNTIME_CLASSES, class.clone());
        }
        for (namespace, object) in completed_objects(input, manifest) {
            if let Some(contents) = namespaces.get_mut(namespace) {
                find_pods(&object, &mut contents.pods);
            }
        }
    }
}

impl Contents<'_> {
    fn finish(mut self, design: &Design) -> Allowances {
        let level = design.cluster.pod_security;
        self.allowances.add("level", level.as_str());
        controls::add_exceptions(level, &self.pods, &mut self.allowances);

        if !self.queues.is_empty() {
            self.add_pools(design);
            self.add_scheduling(design);
            self.add_limits(design);
        }
        self.allowances
    }

    fn add_pools(&mut self, design: &Design) {
        let pools = Vec::from_iter(
            self.queues.iter().flat_map(|queue| &queue.pools).map(|id| &design.pools[*id]),
        );
        let are_sandboxes = pools.iter().all(|pool| pool.runtime != Runtime::Default);
        let allowances = &mut self.allowances;

        for pool in pools {
            let labels = Vec::from_iter(
                selector(design, pool).iter().map(|(key, value)| format!("{key}={value}")),
            );
            allowances.add("pools", labels.join(","));
            let privileges = DevicePrivileges::of_pool(design, pool);
            if privileges.shares_ipc {
                allowances.add("hostIPC", "true");
            }
            if privileges.locks_memory {
                allowances.add(CAPABILITIES, IPC_LOCK);
                allowances.add("annotations", NETWORK_ANNOTATIONS[0]);
            }

            let Some((class, handler)) = runtime::class(design, pool) else { continue };
            // The GPU Operator has its own class with the name of this handler.
            if handler == "nvidia" {
                allowances.add(RUNTIME_CLASSES, handler);
            }
            if are_sandboxes {
                allowances.add("sandboxes", &class);
            }
            allowances.add(RUNTIME_CLASSES, class);
        }
    }

    fn add_scheduling(&mut self, design: &Design) {
        let allowances = &mut self.allowances;
        allowances.add("schedulerName", design.scheduler().name);
        allowances.extend("priorityClassName", design.cluster.priority_class("default"));
        allowances
            .extend("priorities", self.queues.iter().map(|queue| priority_name(queue.priority)));

        for pod in &self.pods {
            for field in ["priorityClassName", "schedulerName"] {
                allowances.extend(field, pod["spec"][field].as_str().map(str::to_owned));
            }
            let keys = NETWORK_ANNOTATIONS
                .into_iter()
                .filter(|key| pod["metadata"]["annotations"].get(key).is_some());
            allowances.extend("annotations", keys.map(str::to_owned));
        }
    }

    /// A user can submit to every queue of the namespace, so the loosest limit counts.
    fn add_limits(&mut self, design: &Design) {
        let limits: Option<Vec<i128>> =
            self.queues.iter().map(|queue| Some(queue.time_limit?.whole())).collect();
        let loosest = limits.into_iter().flatten().max();
        self.allowances.extend("timeLimitSeconds", loosest.map(|seconds| seconds.to_string()));

        // The default is still that of the job's own queue.
        if super::defaults::are_supplied(design) {
            for queue in &self.queues {
                let of_queue = queue.time_limit.map(|limit| limit.whole());
                let shorter = of_queue.filter(|seconds| Some(*seconds) < loosest);
                let list = format!("default.time.{}", queue.name);
                self.allowances.extend(&list, shorter.map(|seconds| seconds.to_string()));
            }
        }

        let declared = self
            .pods
            .iter()
            .filter_map(|pod| pod["spec"]["terminationGracePeriodSeconds"].as_i64());
        self.allowances.add("graceSeconds", declared.fold(GRACE_SECONDS, i64::max).to_string());

        for name in ["cpu", "memory"] {
            let is_limited = |container: &Value| {
                let (limit, request) = (
                    &container["resources"]["limits"][name],
                    &container["resources"]["requests"][name],
                );
                !limit.is_null() && (request.is_null() || request == limit)
            };
            let has_quota = self.queues.iter().all(|queue| queue.resources.contains_key(name));
            // Users submit the generated jobs, which can lack only a CPU limit.
            let mut declared = self.pods.iter().flat_map(|pod| containers(&pod["spec"]));
            if has_quota && (name == "memory" || declared.all(is_limited)) {
                self.allowances.add("limited", name);
                if super::defaults::are_supplied(design) {
                    let memory =
                        self.queues.iter().map(|queue| super::defaults::memory(queue)).min();
                    let amount =
                        if name == "cpu" { Some("1".into()) } else { memory.map(format_bytes) };
                    self.allowances.extend(&format!("default.{name}"), amount);
                }
            }
        }
    }
}
