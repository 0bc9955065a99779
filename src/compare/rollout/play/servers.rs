//! Reads from a bundle's objects how each server behaves in a drain and in an update.

use std::collections::BTreeMap;

use serde_json::Value;

use super::writing::{Volumes, Writing};
use crate::compare::rollout::operation::Target;
use crate::k8s::manifests::autoscalers::Autoscaler;
use crate::k8s::manifests::availability::{self, Strategy, Update};
use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::tree::Tree as _;
use crate::k8s::manifests::{selectors, templates};
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::folder::Folder;

const HOSTNAME: &str = "kubernetes.io/hostname";
const KINDS: [&str; 3] = ["Deployment", "StatefulSet", "LeaderWorkerSet"];

/// The servers of a bundle, by their titles, such as `Deployment chat/chat`.
#[derive(Debug, Default)]
pub(crate) struct Servers(BTreeMap<String, Server>);

#[derive(Debug)]
pub(crate) struct Server {
    /// `None` if an autoscaler sets the number.
    pub replicas: Option<u64>,
    /// The number of pods that stop together.
    pub(super) gang: usize,
    pub(super) budget: Option<Budget>,
    pub(super) is_packed: bool,
    /// How many more pods a host may have than the emptiest one.
    pub(super) skew: Option<usize>,
    pub(super) has_one_per_host: bool,
    pub(super) has_own_volumes: bool,
    pub writing: Writing,
    pub update: Update,
    /// The `maxUnavailable` of a Deployment's update.
    pub(super) max_unavailable: Value,
}

#[derive(Debug)]
pub(super) struct Budget {
    /// Its name for `install/owned.sh`.
    pub target: Target,
    pub max_unavailable: Value,
    pub min_available: Value,
    limit: Option<availability::Budget>,
}

impl Budget {
    /// How many of the pods may be unavailable.
    pub fn allows(&self, pods: usize) -> usize {
        self.limit.map_or(pods, |limit| limit.allowed_evictions(pods as i64).max(0) as usize)
    }
}

/// The objects that refer to servers. The indices keep a namespace with many servers linear.
#[derive(Default)]
struct Neighbors<'a> {
    /// By namespace and the first label that they select. A budget without one is under `None`.
    budgets: BTreeMap<(&'a str, Option<[&'a str; 2]>), Vec<&'a Object>>,
    /// The fewest replicas of each autoscaler, by the namespace and the name of its target.
    minimums: BTreeMap<[&'a str; 2], u64>,
}

impl<'a> Neighbors<'a> {
    fn add(&mut self, object: &'a Object) {
        let (namespace, spec) = (object.namespace(), object.spec());
        if object.kind() == "PodDisruptionBudget" && spec["selector"].is_object() {
            let first = labels(&spec["selector"]["matchLabels"]).next();
            self.budgets.entry((namespace, first)).or_default().push(object);
        }

        if let Some(scaler) = Autoscaler::read(&*object.value) {
            let minimum = scaler.minimum().unwrap_or(1).max(0) as u64;
            self.minimums.insert([namespace, scaler.target_name()], minimum);
        }
    }

    fn budget(&self, namespace: &'a str, pod_labels: &'a Value) -> Option<Budget> {
        let keys = labels(pod_labels).map(Some).chain([None]);
        let mut near = keys.filter_map(|key| self.budgets.get(&(namespace, key))).flatten();
        let found = near.find(|budget| {
            selectors::selects(&budget.spec()["selector"], |key| pod_labels[key].as_str())
        })?;

        Some(Budget {
            target: Target::namespaced("poddisruptionbudget", namespace, found.name()),
            max_unavailable: found.spec()["maxUnavailable"].clone(),
            min_available: found.spec()["minAvailable"].clone(),
            limit: availability::Budget::read(&*found.value),
        })
    }
}

fn labels(map: &Value) -> impl Iterator<Item = [&str; 2]> {
    map.fields().filter_map(|(key, value)| Some([key, value.as_str()?]))
}

impl Servers {
    pub fn of(objects: &[Object]) -> Self {
        let volumes = Volumes::of(objects);
        let has_servers = |object: &&Object| {
            let path = BundlePath(&object.file);
            path.is_in(Folder::Workloads) || path.is_rendered()
        };
        let objects = Vec::from_iter(objects.iter().filter(has_servers));

        let mut neighbors = Neighbors::default();
        objects.iter().for_each(|object| neighbors.add(object));

        let servers = objects.iter().filter(|object| KINDS.contains(&object.kind()));
        Self(
            servers
                .filter_map(|object| {
                    Some((object.title(), Server::of(object, &neighbors, &volumes)?))
                })
                .collect(),
        )
    }

    pub fn get(&self, title: &str) -> Option<&Server> {
        self.0.get(title)
    }
}

impl Server {
    fn of<'a>(object: &'a Object, neighbors: &Neighbors<'a>, volumes: &Volumes) -> Option<Self> {
        let (spec, template) = (object.spec(), *templates::all(&*object.value).first()?);
        let (pod, pod_labels) = (&template["spec"], &template["metadata"]["labels"]);

        let minimum = neighbors.minimums.get(&[object.namespace(), object.name()]).copied();
        let fewest = spec["replicas"].as_u64().unwrap_or(minimum.unwrap_or(1).max(1));

        let strategy = Strategy::read(&*object.value, fewest as i64);

        let mut constraints = pod["topologySpreadConstraints"].items();
        let by_host = constraints.find(|constraint| {
            constraint["topologyKey"] == HOSTNAME
                && constraint["whenUnsatisfiable"] == "DoNotSchedule"
        });
        let apart = &pod["affinity"]["podAntiAffinity"];
        let apart = &apart["requiredDuringSchedulingIgnoredDuringExecution"];

        Some(Self {
            replicas: minimum.is_none().then_some(fewest),
            gang: spec["leaderWorkerTemplate"]["size"].as_u64().unwrap_or(1).max(1) as usize,
            budget: neighbors.budget(object.namespace(), pod_labels),
            is_packed: pod["affinity"]["podAffinity"].is_object(),
            skew: by_host
                .and_then(|constraint| constraint["maxSkew"].as_u64())
                .map(|skew| skew as usize),
            has_one_per_host: apart.items().any(|term| {
                term["topologyKey"] == HOSTNAME
                    && selectors::selects(&term["labelSelector"], |key| pod_labels[key].as_str())
            }),
            has_own_volumes: spec["volumeClaimTemplates"].is_array(),
            writing: Writing::of(object, template, volumes),
            update: strategy.map_or(Update::Rolls, |strategy| strategy.update()),
            max_unavailable: spec["strategy"]["rollingUpdate"]["maxUnavailable"].clone(),
        })
    }
}
