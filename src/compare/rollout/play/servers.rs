//! Reads from a bundle's objects how each server behaves in a drain and in an update.

use std::collections::BTreeMap;

use serde_json::Value;

use super::writing::{Volumes, Writing};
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

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Update {
    /// All old pods stop before a new pod is ready.
    StopsAll,
    /// An old pod stops only when an extra pod is ready.
    NeedsSurge,
    Rolls,
}

#[derive(Debug)]
pub(super) struct Budget {
    /// Its name for `install/owned.sh`.
    pub key: String,
    pub max_unavailable: Value,
    pub min_available: Value,
}

impl Budget {
    /// How many of the pods may be unavailable. Kubernetes rounds both percentages up.
    pub fn allows(&self, pods: usize) -> usize {
        match self.max_unavailable.is_null() {
            true => pods.saturating_sub(share(&self.min_available, pods, true).unwrap_or(0)),
            false => share(&self.max_unavailable, pods, true).unwrap_or(0),
        }
    }
}

/// A number, or a percentage of `total`.
fn share(value: &Value, total: usize, rounds_up: bool) -> Option<usize> {
    let Some(text) = value.as_str() else { return value.as_u64().map(|number| number as usize) };
    let percent: usize = text.strip_suffix('%')?.parse().ok()?;
    Some(percent.saturating_mul(total).saturating_add(if rounds_up { 99 } else { 0 }) / 100)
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

        if let Some(target) = spec["scaleTargetRef"]["name"].as_str() {
            let minimum = spec["minReplicas"].as_u64().or(spec["minReplicaCount"].as_u64());
            self.minimums.insert([namespace, target], minimum.unwrap_or(1));
        }
    }

    fn budget(&self, namespace: &'a str, pod_labels: &'a Value) -> Option<Budget> {
        let keys = labels(pod_labels).map(Some).chain([None]);
        let mut near = keys.filter_map(|key| self.budgets.get(&(namespace, key))).flatten();
        let found = near.find(|budget| {
            selectors::selects(&budget.spec()["selector"], |key| pod_labels[key].as_str())
        })?;

        Some(Budget {
            key: format!("poddisruptionbudget/{namespace}/{}", found.name()),
            max_unavailable: found.spec()["maxUnavailable"].clone(),
            min_available: found.spec()["minAvailable"].clone(),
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
            update: Update::of(object, fewest as usize),
            max_unavailable: spec["strategy"]["rollingUpdate"]["maxUnavailable"].clone(),
        })
    }
}

impl Update {
    fn of(object: &Object, replicas: usize) -> Self {
        let spec = object.spec();
        let (surge, unavailable) = match object.kind() {
            "Deployment" if spec["strategy"]["type"] == "Recreate" => (0, replicas),
            "Deployment" => Self::limits(
                &spec["strategy"]["rollingUpdate"],
                "25%".into(),
                "25%".into(),
                replicas,
            ),
            _ => Self::limits(
                &spec["rolloutStrategy"]["rollingUpdateConfiguration"],
                0.into(),
                1.into(),
                replicas,
            ),
        };

        // Without a surge, the controller stops at least one pod.
        match if surge == 0 { unavailable.max(1) } else { unavailable } {
            _ if replicas == 0 => Self::Rolls,
            0 => Self::NeedsSurge,
            stopped if stopped < replicas => Self::Rolls,
            _ if surge > 0 && object.kind() != "Deployment" => Self::Rolls,
            _ => Self::StopsAll,
        }
    }

    /// The extra and the unavailable pods of a rolling update, with the defaults of its kind.
    fn limits(
        settings: &Value,
        surge: Value,
        unavailable: Value,
        replicas: usize,
    ) -> (usize, usize) {
        let surge = share(settings.get("maxSurge").unwrap_or(&surge), replicas, true);
        let unavailable =
            share(settings.get("maxUnavailable").unwrap_or(&unavailable), replicas, false);
        (surge.unwrap_or(0), unavailable.unwrap_or(0))
    }
}
