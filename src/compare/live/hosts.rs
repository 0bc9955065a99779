//! Compares live nodes with the design's hosts: addresses, labels, taints, capacity and versions.
//! The bundle does not set most of these values, so reapplying it does not fix them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::drift::Drift;
use crate::compare::differences::fields::{Path, Step};
use crate::compare::differences::objects::kind_of;
use crate::generate::Compilation;
use crate::generate::lower::existing;
use crate::k8s::manifests::pods::quantity;
use crate::language::design::{Component, HostId, Pool, PoolId, PoolRole};
use crate::plan::nodes::format_amount;
use crate::support::base::compact::{IntoMap as _, IntoSet as _};
use crate::support::versions;

/// Returns the drift of the nodes in a dump and of the components declared as existing.
pub fn compare(c: &Compilation, objects: &[Value]) -> Vec<Drift> {
    let mut out = missing_objects(c, objects);
    out.extend(installed_by_others(c, objects));
    let mut nodes = by_name(objects, "Node");
    if nodes.is_empty() {
        return out;
    }
    for (id, pool) in c.design.pools.with_ids() {
        for (host, name, node) in members(c, pool, &mut nodes) {
            match node {
                Some(node) => {
                    NodeComparison { c, host, pool: id, name, node, out: &mut out }.compare()
                }
                None => out.push(Drift::for_object(
                    &format!("Node {name}"),
                    Some(&name.into()),
                    None,
                    JOIN,
                )),
            }
        }
    }
    out.extend(nodes.into_keys().map(|name| {
        Drift::for_object(&format!("Node {name}"), None, Some(&name.into()), UNKNOWN_NODE)
    }));
    out
}

/// A node's version that no design can state, if the design of an existing cluster has the nearest.
pub(crate) fn unsupported_version<'a>(c: &Compilation, node: &'a Value) -> Option<&'a str> {
    let cluster = &c.design.cluster;
    let version = node["status"]["nodeInfo"]["kubeletVersion"].as_str()?;
    let minor = versions::minor(version)?;
    let nearest = versions::minor(versions::nearest_kubernetes(minor));

    let is_described = cluster.supplier(Component::Kubernetes).is_owner()
        && nearest == versions::minor(&cluster.kubernetes);
    (is_described && nearest != Some(minor)).then_some(version)
}

const JOIN: &str = "join the host to the cluster, or set `hostname` to its node name";
const UNKNOWN_NODE: &str = "is not in any pool in the design; add a host with this `hostname`";

type ObjectsByName<'a> = BTreeMap<&'a str, &'a Value>;

fn by_name<'a>(objects: &'a [Value], kind: &str) -> ObjectsByName<'a> {
    let matching = objects.iter().filter(|object| kind_of(object) == kind);
    matching.filter_map(|object| Some((object["metadata"]["name"].as_str()?, object))).into_map()
}

/// Reports objects that the design declares as existing but that are missing from the dump.
fn missing_objects(c: &Compilation, objects: &[Value]) -> Vec<Drift> {
    let absent = existing::objects(c).into_iter().filter(|(kind, name)| {
        let all = by_name(objects, kind);
        !all.is_empty() && !all.contains_key(name.rsplit('/').next().unwrap_or(name))
    });
    let repair = "the design declares it as existing, so the bundle does not create it";
    absent
        .map(|(kind, name)| {
            Drift::for_object(&format!("{kind} {name}"), Some(&name.into()), None, repair)
        })
        .collect()
}

/// Reports operators that the bundle would install but that exist before the first installation.
fn installed_by_others(c: &Compilation, objects: &[Value]) -> Vec<Drift> {
    let crds = by_name(objects, "CustomResourceDefinition");
    let is_new = !by_name(objects, "Namespace").is_empty()
        && !objects.iter().any(super::drift::is_managed_by_aic);
    let installed =
        existing::brought(c).into_iter().filter(|(_, name)| is_new && crds.contains_key(name));
    let repair = "is already installed, and the bundle would install it again; add the component \
        to `existing`";
    installed
        .map(|(component, name)| {
            Drift::for_object(&format!("{component} ({name})"), None, Some(&name.into()), repair)
        })
        .collect()
}

/// Removes a pool's nodes from `nodes` and pairs them with their hosts. Cloud providers choose the
/// names in a node group, so those nodes are matched by label and compared with the first host.
fn members<'a>(
    c: &'a Compilation,
    pool: &Pool,
    nodes: &mut ObjectsByName<'a>,
) -> Vec<(HostId, &'a str, Option<&'a Value>)> {
    let Some(first) = pool.hosts.first().filter(|host| c.design.is_unnamed(pool, **host)) else {
        let hosts = pool.hosts.iter().map(|host| (*host, &*c.design.hosts[*host].name));
        return hosts.map(|(host, name)| (host, name, nodes.remove(name))).collect();
    };

    let selector = crate::plan::nodes::selector(&c.design, pool);
    let is_member = |node: &Value| {
        selector.iter().all(|(key, value)| node["metadata"]["labels"][key] == **value)
    };

    let matched = nodes
        .iter()
        .filter(|(_, node)| is_member(node))
        .map(|(name, node)| (*first, *name, Some(*node)))
        .collect();
    nodes.retain(|_, node| !is_member(node));
    matched
}

/// A host and its node.
struct NodeComparison<'a> {
    c: &'a Compilation,
    host: HostId,
    pool: PoolId,
    name: &'a str,
    node: &'a Value,
    out: &'a mut Vec<Drift>,
}

impl NodeComparison<'_> {
    fn compare(&mut self) {
        self.address();
        self.labels();
        self.taints();
        self.capacity();
        self.versions();
        self.gpu_model();
    }

    fn add(&mut self, field: &[&str], [design, cluster]: [Option<&str>; 2], repair: &'static str) {
        let field = Path(field.iter().map(|key| Step::Key((*key).to_owned())).collect());
        let (design, cluster) = (design.map(Value::from), cluster.map(Value::from));
        self.out.push(Drift {
            object: format!("Node {}", self.name),
            field,
            design,
            cluster,
            by: None,
            repair,
        });
    }

    fn address(&mut self) {
        let Some(expected) = self.c.topology.node_address(&self.c.design, self.host) else {
            return;
        };
        if !self.c.design.has_known_address(self.host) {
            return;
        }

        let all = self.node["status"]["addresses"].as_array().into_iter().flatten();
        let all: Vec<&str> = all
            .filter(|entry| entry["type"] == "InternalIP")
            .filter_map(|entry| entry["address"].as_str())
            .collect();
        if !all.is_empty() && !all.iter().any(|text| text.parse() == Ok(expected)) {
            let repair = "set `address` to the node's current IP address; changing the address \
                requires rejoining the cluster";
            self.add(
                &["status", "addresses", "InternalIP"],
                [Some(&expected.to_string()), Some(&all.join(", "))],
                repair,
            );
        }
    }

    /// Checks that each pool's selector matches its own nodes and no others.
    fn labels(&mut self) {
        if !self.c.design.cluster.supplier(Component::Kubernetes).is_owner() {
            return;
        }

        let labels = &self.node["metadata"]["labels"];
        for (id, pool) in self.c.design.pools.with_ids() {
            let missing = pool.selector.iter().find(|(key, value)| labels[key] != ***value);
            match (id == self.pool, missing, pool.selector.first_key_value()) {
                (true, Some((key, value)), _) => self.add(
                    &["metadata", "labels", key],
                    [Some(value), labels[key].as_str()],
                    "the `selector` of the node's pool does not match the node",
                ),
                (false, None, Some((key, value))) => self.add(
                    &["metadata", "labels", key],
                    [None, Some(value)],
                    "the `selector` of another pool matches the node",
                ),
                _ => {}
            }
        }
    }

    fn taints(&mut self) {
        let exists = self.c.design.cluster.supplier(Component::Kubernetes).is_owner();
        // The design does not declare the taints of an existing control plane.
        if self.node["spec"].is_null()
            || exists && self.c.design.pools[self.pool].role != PoolRole::Declared
        {
            return;
        }

        let expected: BTreeSet<String> =
            self.c.nodes.taints[self.pool].iter().map(|taint| taint.text()).into_set();
        let actual: BTreeSet<String> = self.node["spec"]["taints"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(taint)
            .into_set();

        let missing_help = if exists {
            "remove the taint from the pool, or add it to the node with `kubectl taint`"
        } else {
            "run kubernetes/nodes/apply.sh"
        };
        for taint in expected.difference(&actual) {
            self.add(&["spec", "taints"], [Some(taint), None], missing_help);
        }

        let extra_help = "no pod in the bundle tolerates this taint; add it to the pool's \
            `taints`, or remove it from the node";
        for taint in actual.difference(&expected) {
            self.add(&["spec", "taints"], [None, Some(taint)], extra_help);
        }
    }

    fn capacity(&mut self) {
        let Some((shape, actual)) =
            self.c.nodes.shape_of_host[self.host].zip(self.node["status"]["capacity"].as_object())
        else {
            return;
        };
        let expected = &self.c.nodes.shapes[shape].capacity;
        let names: BTreeSet<&String> =
            expected.keys().chain(actual.keys().filter(|name| is_gpu(name))).into_set();
        // Designs do not declare file system sizes.
        // Nor do they declare the pod limit of an existing control plane.
        let has_pod_limit = self.c.design.cluster.supplier(Component::Kubernetes).is_bundle()
            || self.c.design.pools[self.pool].role == PoolRole::Declared;
        for name in names
            .into_iter()
            .filter(|name| *name != "ephemeral-storage" && (has_pod_limit || *name != "pods"))
        {
            // The capacity also counts unhealthy devices and former MIG instances.
            let allocatable = &self.node["status"]["allocatable"][name];
            let usable = if name.contains('/') { allocatable.as_str() } else { None };
            let installed = actual.get(name).and_then(Value::as_str);
            let field =
                if usable.is_some() && usable != installed { "allocatable" } else { "capacity" };

            let expected = expected.get(name).map(|amount| format_amount(name, *amount));
            let actual = usable.or(installed);
            if !is_within_tolerance(name, [expected.as_deref(), actual]) {
                let repair = "check the host's system and pool in the design, and check for a \
                    failed device or device plugin";
                self.add(&["status", field, name], [expected.as_deref(), actual], repair);
            }
        }
    }

    /// Compares GPU models by memory size, because one model has many product names. MIG instances
    /// and shared GPUs report less memory.
    fn gpu_model(&mut self) {
        let label = |key: &str| self.node["metadata"]["labels"][key].as_str();
        let product = label("nvidia.com/gpu.product").filter(|name| !name.contains("MIG"));
        let memory = label("nvidia.com/gpu.memory").and_then(|text| text.parse::<u32>().ok());
        let Some(mebibytes) = memory else { return };
        let Some(model) = self.c.design.hosts[self.host].system.gpu_model() else { return };

        let expected = model.memory.whole();
        let actual = i128::from(mebibytes) << 20;
        let differs = (expected - actual).abs() > expected / 8;
        if differs && product.is_some() {
            self.add(
                &["metadata", "labels", "nvidia.com/gpu.product"],
                [Some(&model.name), product],
                "update the design to use the node's GPU model",
            );
        }
    }

    fn versions(&mut self) {
        let (design, info) = (&self.c.design, &self.node["status"]["nodeInfo"]);
        let architecture = design.hosts[self.host].system.architecture().as_str();
        if unsupported_version(self.c, self.node).is_none() {
            self.version(
                &["status", "nodeInfo", "kubeletVersion"],
                &design.cluster.kubernetes,
                info["kubeletVersion"].as_str(),
            );
        }
        self.version(
            &["status", "nodeInfo", "architecture"],
            architecture,
            info["architecture"].as_str(),
        );
        let labels = &self.node["metadata"]["labels"];
        let keys = ["nvidia.com/cuda.driver-version.full", "nvidia.com/cuda.driver.major"];
        if let Some((gpu, key)) = design.pools[self.pool]
            .gpu
            .as_ref()
            .zip(keys.into_iter().find(|key| labels[key].is_string()))
        {
            self.version(&["metadata", "labels", key], &gpu.driver, labels[key].as_str());
        }
    }

    /// Compares only the components that both versions have, so `1.36` matches `v1.36.2+k3s1`.
    fn version(&mut self, field: &[&str], expected: &str, actual: Option<&str>) {
        let parts = |text: &str| {
            text.trim_start_matches('v')
                .split(['.', '+', '-'])
                .map(str::to_owned)
                .collect::<Vec<_>>()
        };
        if actual
            .is_some_and(|actual| parts(expected).iter().zip(parts(actual)).any(|(a, b)| *a != b))
        {
            self.add(
                field,
                [Some(expected), actual],
                "update the design to match the node, or the node to match the design",
            );
        }
    }
}

/// Formats a taint. Returns `None` for taints that reflect node state.
fn taint(taint: &Value) -> Option<String> {
    let key = taint["key"]
        .as_str()
        .filter(|key| !crate::observe::evidence::kubernetes::is_state_taint(key))?;
    let value = taint["value"]
        .as_str()
        .filter(|value| !value.is_empty())
        .map_or_else(String::new, |value| format!("={value}"));
    Some(format!("{key}{value}:{}", taint["effect"].as_str()?))
}

fn is_gpu(resource: &str) -> bool {
    ["/gpu", "/mig-", "/gaudi"].iter().any(|part| resource.contains(part))
}

/// Returns whether two amounts match. Memory may differ by 4%, which allows for firmware and kernel
/// reservations but still detects one failed DIMM out of 16.
fn is_within_tolerance(resource: &str, amounts: [Option<&str>; 2]) -> bool {
    let [expected, actual] = amounts.map(|text| text.and_then(quantity).unwrap_or(0));
    (expected - actual).abs() <= if resource == "memory" { expected / 25 } else { 0 }
}
