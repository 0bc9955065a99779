//! The hosts on which the scheduler can place a pod, if nothing else runs there.

use std::sync::Arc;

use serde_json::{Value, json};

use super::world::{Pods, World, entries, text};
use crate::compare::impact::amount;
use crate::compare::reading::plan::Host;
use crate::k8s::manifests::pods::Amounts;
use crate::k8s::manifests::yaml::Node;
use crate::language::design::Capability;
use crate::language::design::Controller;
use crate::plan::nodes::filter::NodeFilter;
use crate::plan::nodes::{NodeTaint, admission};
use crate::plan::pods::queues::QUEUE_LABEL;
use crate::support::base::Span;
use crate::support::base::k8s_quantity::quantity;

/// What the pods of one template need from a host.
pub struct Needs<'a> {
    pub requests: Amounts,
    is_valid: bool,
    node_name: Option<&'a str>,
    /// The pod's specification and the `scheduling` of its RuntimeClass. Both can have a selector
    /// and tolerations.
    specs: [Arc<Node>; 2],
    /// Kueue adds the tolerations of its flavor.
    is_queued: bool,
    /// Whether the API server adds a toleration for each requested resource.
    tolerates_requests: bool,
}

impl<'a> Needs<'a> {
    pub fn of(world: &World<'a>, pods: &Pods<'a>) -> Self {
        let class = world.get("RuntimeClass", "", text(&pods.spec["runtimeClassName"]));
        let added = class.map_or(&Value::Null, |class| &class.value["scheduling"]);
        let node = |value: &Value| Node::from_json(value, &mut Span::default());
        let is_queued = [pods.labels, &pods.owner.value["metadata"]["labels"]]
            .iter()
            .any(|labels| labels[QUEUE_LABEL].is_string());

        let mut template = crate::k8s::manifests::Pods::new(
            Controller::Pod,
            "",
            node(&json!({ "spec": pods.spec })),
            1,
        );
        template.overhead =
            class.and_then(|class| class.value.pointer("/overhead/podFixed")).map(node);
        let mut requests = template.requests();
        requests.retain(|_, amount| *amount > 0);

        Self {
            requests,
            is_valid: pods.containers().all(|container| are_valid(&container["resources"])),
            node_name: pods.spec["nodeName"].as_str(),
            specs: [pods.spec, added].map(node),
            is_queued,
            tolerates_requests: world.plan.cluster.has(Capability::Cloud)
                || world.plan.admission_plugins.contains("ExtendedResourceToleration"),
        }
    }

    pub fn are_met_by(&self, host: &Host) -> bool {
        let specs = &self.specs;
        let is_selected = |spec: &Node| {
            spec.get("nodeSelector").is_none_or(|labels| host.missing_labels(labels).is_empty())
                && host.match_affinity(spec)
        };
        let is_tolerated = |taint: NodeTaint| {
            let is_requested =
                taint.effect == "NoSchedule" && self.requests.contains_key(&taint.key);
            self.tolerates_requests && is_requested
                || specs.iter().any(|spec| admission::tolerates(spec, &taint))
        };
        let allocatable = |name| host.allocatable.get(name).and_then(quantity);

        self.is_valid
            && self.node_name.is_none_or(|name| name == host.name)
            && self.requests.iter().all(|(name, needed)| allocatable(name) >= Some(*needed))
            && specs.iter().all(|spec| is_selected(spec))
            && (self.is_queued || taints(host).all(is_tolerated))
    }
}

impl NodeFilter for Host {
    fn name(&self) -> Option<&str> {
        Some(&self.name)
    }

    fn label(&self, key: &str) -> Option<&str> {
        self.labels.get(key)
    }

    /// Node agents set these labels.
    fn may_have(&self, key: &str, value: &str) -> bool {
        match self.gpu_labels.values(key) {
            Some(mut values) => values.any(|known| value.is_empty() || known == value),
            None => {
                self.labels.get(key).is_none()
                    && ["feature.node.kubernetes.io/", "nvidia.com/", "amd.com/"]
                        .iter()
                        .any(|prefix| key.starts_with(prefix))
            }
        }
    }
}

/// No node gets a pod whose request is unreadable or above its limit.
fn are_valid(resources: &Value) -> bool {
    entries(&resources["limits"]).chain(entries(&resources["requests"])).all(|(name, request)| {
        let limit = amount(&resources["limits"][name]).unwrap_or(i128::MAX);
        amount(request).is_some_and(|request| request <= limit)
    })
}

pub fn taints(host: &Host) -> impl Iterator<Item = NodeTaint> {
    host.taints.iter().filter_map(|taint| {
        let effect = ["NoSchedule", "NoExecute"]
            .into_iter()
            .find(|effect| taint.get("effect") == Some(effect))?;
        Some(NodeTaint {
            key: taint.get("key")?.into(),
            value: taint.get("value").map(str::to_owned),
            effect,
        })
    })
}
