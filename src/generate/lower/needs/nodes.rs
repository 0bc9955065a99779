//! What the final pods and schedulers need from nodes that the bundle does not set up.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::super::Artifacts;
use super::groupings::{Grouping, groupings};
use super::{Applied, Due, Need};
use crate::generate::Compilation;
use crate::k8s::manifests::templates;
use crate::k8s::manifests::tree::Tree;
use crate::language::design::{Component, Design, HostId, Pool};
use crate::plan::addons::operators::Wave;
use crate::plan::nodes::{is_discovered_label, resources, selector};
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::folder::Folder;
use crate::support::base::k8s_quantity::quantity;
use crate::support::base::names::list_of;
use crate::support::versions;

/// The values that each label of a node may have. Without values, any value will do.
type Labels = BTreeMap<String, BTreeSet<String>>;

/// The needs of pods and schedulers, one per distinct combination of labels and devices.
pub(super) fn of_placement(
    c: &Compilation,
    artifacts: &Artifacts,
    applied: &[Applied],
) -> Vec<Need> {
    if c.design.cluster.supplier(Component::Kubernetes).is_bundle() {
        return Vec::new();
    }

    let supply = Supply::new(c, artifacts, applied);
    let mut needs = BTreeMap::<[String; 2], Need>::new();
    let mut add = |need: Need, user: &Applied| {
        let (key, due) = ([need.name.clone(), need.value.clone()], need.due);
        let known = needs.entry(key).or_insert(need);
        known.users.insert(user.key());
        if due == Due::Before {
            known.due = due;
        }
    };

    for object in applied {
        let has_pods = object.value["kind"] != "DaemonSet" && object.value["spec"]["replicas"] != 0;
        if !has_pods || !BundlePath(object.file).is_in(Folder::Workloads) {
            continue;
        }

        for template in templates::all(object.value) {
            if let Some(need) = supply.needs_of_pod(&template["spec"]) {
                add(need, object);
            }
        }
    }

    for grouping in groupings(&c.design, applied) {
        if let Some(need) = supply.needs_of_grouping(&grouping) {
            add(need, grouping.object);
        }
    }
    needs.into_values().collect()
}

/// What the bundle gives to the nodes of an existing cluster.
struct Supply<'a> {
    c: &'a Compilation,
    /// The labels that `apply.sh` sets, by the name of the host.
    labels: BTreeMap<&'a str, &'a Value>,
    label_keys: BTreeSet<&'a str>,
    /// The `scheduling` of each RuntimeClass.
    classes: BTreeMap<&'a str, &'a Value>,
    has_discovery: bool,
    has_gpus: bool,
    has_ports: bool,
}

impl<'a> Supply<'a> {
    fn new(c: &'a Compilation, artifacts: &'a Artifacts, applied: &[Applied<'a>]) -> Self {
        let mut labels = BTreeMap::new();
        let mut label_keys = BTreeSet::new();
        for (_, document) in artifacts.documents_under("kubernetes/nodes/") {
            let metadata = &document.value["metadata"];
            label_keys.extend(metadata["labels"].fields().map(|(key, _)| key));
            labels.insert(metadata.string_of("name"), &metadata["labels"]);
        }

        let mut classes = BTreeMap::new();
        for class in applied.iter().filter(|object| object.value["kind"] == "RuntimeClass") {
            classes.insert(class.value["metadata"].string_of("name"), &class.value["scheduling"]);
        }

        // The cluster's own operator also reacts to the bundle's labels and policies.
        let releases = &c.addons.releases;
        let has_folder =
            |folder| applied.iter().any(|object| BundlePath(object.file).is_in(folder));
        let has_charts = releases.iter().any(|release| release.wave == Wave::User);
        let has_gpus = has_folder(Folder::Gpu)
            || releases.iter().any(|release| release.serves.contains(&Folder::Gpu))
            || label_keys.iter().any(|key| is_discovered_label(key));

        Self {
            c,
            has_discovery: has_gpus || has_charts || c.addons.find(versions::NFD.name).is_some(),
            has_gpus: has_gpus
                || has_charts && !c.design.cluster.supplier(Component::GpuOperator).is_owner(),
            has_ports: has_folder(Folder::Network)
                || has_charts
                || c.addons.find(versions::EFA_PLUGIN.name).is_some(),
            labels,
            label_keys,
            classes,
        }
    }

    /// Returns nothing if any node will do, or if an autoscaler adds nodes that fit.
    fn needs_of_pod(&self, pod: &Value) -> Option<Need> {
        let wanted = self.wanted_labels(pod);
        let pools = self.pools_with(&wanted);
        let keys = self.unset(required_topology_keys(pod), &pools);
        if keys.is_empty() && self.scales(&pools) {
            return None;
        }
        self.need(wanted, &keys, &self.devices(pod, &pools), &pools)
    }

    /// Returns nothing if the bundle sets the labels of all levels.
    fn needs_of_grouping(&self, grouping: &Grouping) -> Option<Need> {
        let mut wanted = Labels::new();
        add_labels(&mut wanted, &grouping.selector);
        let pools = self.pools_with(&wanted);
        let keys = self.unset(grouping.keys.iter().copied(), &pools);
        if keys.is_empty() {
            return None;
        }

        let mut need = self.need(wanted, &keys, &BTreeMap::new(), &pools)?;
        let keys = Vec::from_iter(keys.iter().map(|key| format!("`{key}`")));
        need.advice += &format!(
            ". To place jobs by topology, the scheduler reads {} on each such node",
            list_of(&keys, "and")
        );
        if !grouping.is_required {
            need.due = Due::Later;
        }
        Some(need)
    }

    fn scales(&self, pools: &[&Pool]) -> bool {
        pools.iter().any(|pool| self.c.design.scales(pool))
    }

    /// Of some label keys, those that neither the kubelet nor `apply.sh` sets in the pools.
    fn unset<'k>(&self, keys: impl Iterator<Item = &'k str>, pools: &[&Pool]) -> Vec<&'k str> {
        let is_set = |key: &str| {
            let hosts = pools.iter().flat_map(|pool| &pool.hosts);
            let mut nodes = hosts.filter_map(|id| self.labels.get(&*self.c.design.hosts[*id].name));
            key.starts_with("kubernetes.io/") || nodes.any(|labels| labels[key].is_string())
        };
        keys.filter(|key| !key.is_empty() && !is_set(key)).collect()
    }

    /// A node with the wanted labels and the devices. The labels of `keys` may have any value.
    fn need(
        &self,
        mut wanted: Labels,
        keys: &[&str],
        devices: &BTreeMap<String, i128>,
        pools: &[&Pool],
    ) -> Option<Need> {
        // The nodes do not have the bundle's labels yet, so their hosts stand for these.
        let bundle_labels =
            Labels::from_iter(wanted.extract_if(.., |key, _| self.label_keys.contains(&**key)));
        let mut hosts = Vec::new();
        if !bundle_labels.is_empty() {
            match pools {
                [pool] if !pool.selector.is_empty() => add_labels(&mut wanted, &pool.selector),
                _ if pools.iter().any(|pool| !pool.selector.is_empty()) => {}
                _ => hosts = self.hosts_with(&bundle_labels),
            }
        }
        for key in keys {
            wanted.entry((*key).to_owned()).or_default();
        }
        wanted.retain(|key, _| !(self.has_discovery && is_discovered_label(key)));

        if wanted.is_empty() && hosts.is_empty() && devices.is_empty() {
            return None;
        }

        // A pool that scales may have no node yet.
        let due = if self.scales(pools) { Due::Later } else { Due::Before };
        Some(Need { due, ..node_need(&wanted, &hosts, devices) })
    }

    /// Alternative terms of an affinity and its other operators are left to the scheduler.
    fn wanted_labels(&self, pod: &Value) -> Labels {
        let class = self.classes.get(pod.string_of("runtimeClassName"));
        let selectors = [pod].into_iter().chain(class.copied()).map(|spec| &spec["nodeSelector"]);

        let mut labels = Labels::new();
        for (key, value) in selectors.flat_map(Tree::fields) {
            labels.insert(key.to_owned(), [value.scalar().into_owned()].into());
        }

        let path = "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.\
            nodeSelectorTerms.*";
        if let [term] = pod.find(path)[..] {
            for rule in term["matchExpressions"].items().filter(|rule| rule["operator"] == "In") {
                let values = rule["values"].items().map(|value| value.scalar().into_owned());
                labels.entry(rule.string_of("key").to_owned()).or_insert(values.collect());
            }
        }
        labels
    }

    /// The pools that the labels do not rule out.
    fn pools_with(&self, wanted: &Labels) -> Vec<&'a Pool> {
        let design = &self.c.design;
        let may_match = |pool: &Pool, host: HostId| {
            wanted.iter().all(|(key, values)| {
                let known = self.c.nodes.labels[host].get(key).or(pool.selector.get(key));
                known.map_or(!self.label_keys.contains(&**key), |value| values.contains(value))
            })
        };

        let pools = design.pools.iter();
        pools.filter(|pool| pool.hosts.iter().any(|host| may_match(pool, *host))).collect()
    }

    fn hosts_with(&self, wanted: &Labels) -> Vec<&'a str> {
        let mut hosts = Vec::new();
        for (host, labels) in &self.labels {
            if wanted.iter().all(|(key, values)| values.contains(labels.string_of(key))) {
                hosts.push(*host);
            }
        }
        hosts
    }

    /// The extended resources of a pod that nothing in the bundle advertises.
    fn devices(&self, pod: &Value, pools: &[&Pool]) -> BTreeMap<String, i128> {
        let mut devices = BTreeMap::new();
        for container in pod["containers"].items() {
            for (name, amount) in container["resources"]["limits"].fields() {
                if name.contains('/')
                    && !self.advertises(name, pools)
                    && !self.c.nodes.may_come_from_chart(&self.c.design, name)
                    && let Some(thousandths @ 1..) = quantity(&amount.scalar())
                {
                    *devices.entry(name.to_owned()).or_default() += thousandths / 1000;
                }
            }
        }
        devices
    }

    fn advertises(&self, resource: &str, pools: &[&Pool]) -> bool {
        let design = &self.c.design;
        let is_gpu = |pool: &&Pool| {
            // Hosts of the same system advertise the same resources.
            let mut systems = BTreeSet::new();
            let mut hosts =
                pool.hosts.iter().filter(|host| systems.insert(design.hosts[**host].system.id));
            hosts.any(|host| resources::gpus(design, pool, *host).contains_key(resource))
        };
        if pools.iter().any(is_gpu) { self.has_gpus } else { self.has_ports }
    }
}

/// The scheduler excludes a node that lacks one of these labels.
fn required_topology_keys(pod: &Value) -> impl Iterator<Item = &str> {
    let spreads = pod["topologySpreadConstraints"].items();
    let spreads = spreads.filter(|spread| spread["whenUnsatisfiable"] == "DoNotSchedule");
    let terms = pod.find("affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution.*");

    spreads.chain(terms).map(|rule| rule.string_of("topologyKey"))
}

fn add_labels(labels: &mut Labels, more: &BTreeMap<String, String>) {
    for (key, value) in more {
        labels.insert(key.clone(), [value.clone()].into());
    }
}

/// In the syntax of kubectl.
fn selector_text(labels: &Labels) -> String {
    let mut terms = Vec::new();
    for (key, values) in labels {
        let values = Vec::from_iter(values.iter().map(String::as_str));
        terms.push(match values[..] {
            [] => key.clone(),
            [value] => format!("{key}={value}"),
            _ => format!("{key} in ({})", values.join(",")),
        });
    }
    terms.join(",")
}

fn node_need(labels: &Labels, hosts: &[&str], devices: &BTreeMap<String, i128>) -> Need {
    let name = selector_text(labels);
    let mut words = Vec::from_iter(devices.iter().map(|(name, count)| format!("{name}={count}")));

    let mut parts =
        Vec::from_iter(devices.iter().map(|(name, count)| format!("`{name}: {count}`")));
    if !name.is_empty() {
        parts.insert(0, format!("the labels `{name}`"));
    }
    if let Some(first) = hosts.first() {
        parts.insert(0, format!("the name of a host of its pool (such as `{first}`)"));
    }
    words.extend(hosts.iter().map(|host| format!("node/{host}")));

    Need {
        kind: "Nodes".into(),
        name,
        value: words.join(" "),
        advice: format!("A node with {}", list_of(&parts, "and")),
        ..Need::default()
    }
}

/// The handlers that neither the bundle's host files nor its operators configure.
pub(super) fn of_runtime_classes(c: &Compilation, applied: &[Applied]) -> Vec<Need> {
    let cluster = &c.design.cluster;

    let mut needs = Vec::new();
    for class in applied.iter().filter(|object| object.value["kind"] == "RuntimeClass") {
        let handler = class.value.string_of("handler");
        let is_supplied = match handler {
            _ if handler.starts_with("nvidia") => {
                !cluster.supplier(Component::GpuOperator).is_owner()
            }
            _ if handler.starts_with("kata") => c.addons.find(versions::KATA.name).is_some(),
            _ => cluster.supplier(Component::Kubernetes).is_bundle() && !class.is_copied,
        };
        if is_supplied {
            continue;
        }

        let mut labels = Labels::new();
        for (key, value) in class.value["scheduling"]["nodeSelector"].fields() {
            labels.insert(key.to_owned(), [value.scalar().into_owned()].into());
        }
        needs.push(Need {
            kind: "Handler".into(),
            name: handler.into(),
            value: selector_text(&labels),
            due: Due::Before,
            users: [class.key()].into(),
            advice: format!(
                "The handler `{handler}` in the container runtime of the nodes of RuntimeClass \
                `{}`",
                class.value["metadata"].string_of("name")
            ),
            ..Need::default()
        });
    }
    needs
}

/// The GPU Operator has no node selector. It sets up every node that has this label of Node Feature
/// Discovery, unless the node opts out. Source: gpu-operator, controllers/state_manager.go.
pub(super) fn reach(c: &Compilation) -> Option<Need> {
    const OPT_OUT: &str = "nvidia.com/gpu.deploy.operands";

    let design = &c.design;
    if design.cluster.supplier(Component::Kubernetes).is_bundle() {
        return None;
    }
    let release = c.addons.find(versions::GPU_OPERATOR.name)?;

    Some(Need {
        kind: "Reach".into(),
        name: format!("feature.node.kubernetes.io/pci-10de.present=true,{OPT_OUT}!=false"),
        value: Vec::from_iter(design.pools.iter().flat_map(|pool| members(design, pool))).join(" "),
        due: Due::Before,
        users: ["clusterpolicy.nvidia.com/cluster-policy".to_owned()].into(),
        advice: format!(
            "The label `{OPT_OUT}=false` on each node outside the design that Node Feature \
            Discovery labels as having an NVIDIA GPU, so that the GPU Operator leaves it alone"
        ),
        source: release.source.clone(),
        ..Need::default()
    })
}

/// The selector of a pool, or else its hosts.
fn members(design: &Design, pool: &Pool) -> Vec<String> {
    if pool.selector.is_empty() && pool.nodes.is_none() {
        return pool
            .hosts
            .iter()
            .map(|host| format!("node/{}", design.hosts[*host].name))
            .collect();
    }

    let mut labels = Labels::new();
    add_labels(&mut labels, &selector(design, pool));
    vec![selector_text(&labels)]
}
