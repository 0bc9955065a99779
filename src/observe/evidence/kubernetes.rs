//! Reads the JSON or YAML output of `kubectl get`, and lists from the API server.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use super::text::contains_any;
use super::{Input, Observed};
use crate::k8s::manifests::yaml::{self, Node};
use crate::k8s::manifests::{check_size_limits, flatten_list};
use crate::support::base::Span;
use crate::support::base::k8s_quantity::quantity;

/// Records the objects from `kubectl get` or `kubectl describe node`. Returns whether the input is
/// such a dump, even an empty or invalid one.
pub(super) fn read(input: &Input, observed: &mut Observed) -> bool {
    if super::describe::read(input, observed) {
        return true;
    }
    let keys = ["kind:", "\"kind\"", "apiVersion:", "\"apiVersion\""];
    let is_test_output = !input.label.is_empty();
    if is_test_output || !contains_any(input.text, &keys) {
        return false;
    }

    let prune = if input.is_brief { yaml::keep_health } else { yaml::keep_all };
    let (documents, error) =
        yaml::parse_range(input.file, input.text, between_prompts(input.text), prune);
    if let Some((at, reason)) = error {
        observed.errors.push((at, format!("the dump is truncated or invalid: {reason}")));
        return true;
    }

    let mut objects = Vec::from_iter(documents.iter().flat_map(flatten_list));
    if let Some(error) = dump_error(&documents, &objects, input.text.len()) {
        observed.errors.push(error);
        return true;
    }

    objects.retain(|object| object.has("kind"));
    let is_dump = !objects.is_empty() || documents.iter().any(|list| list.has("kind"));
    observed.objects.extend(objects);
    is_dump
}

/// The text without the shell prompts at its start and its end.
fn between_prompts(text: &str) -> Range<usize> {
    let is_prompt = |line: &&str| super::split::heading(line).is_some();
    let lines = text.split_inclusive('\n');
    let before: usize = lines.clone().take_while(is_prompt).map(str::len).sum();
    let after: usize = lines.rev().take_while(is_prompt).map(str::len).sum();
    before..(text.len() - after).max(before)
}

/// Why a dump that is valid YAML cannot be used.
fn dump_error(
    documents: &[Arc<Node>],
    objects: &[Arc<Node>],
    bytes: usize,
) -> Option<(Span, String)> {
    if let Some(error) = check_size_limits(objects, bytes) {
        return Some((error.span, error.message));
    }

    // `kind` is the last key but one in a list, so a truncated YAML list still parses.
    for list in documents {
        if list.has("items") && !list.has("kind") && !list.in_braces() {
            return Some((list.span, "the list is truncated: it has no `kind`".into()));
        }
    }

    let status = objects.iter().find(|object| object.str("kind") == "Status")?;
    Some((status.span, format!("the dump is an API server error: {}", status.str("message"))))
}

/// A resource that has fewer allocatable devices than capacity.
pub(crate) struct Unhealthy<'a> {
    pub resource: &'a str,
    pub healthy: i128,
    pub installed: i128,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct Taint<'a> {
    pub key: &'a str,
    pub value: &'a str,
    pub effect: &'a str,
}

/// A Node object.
#[derive(Clone, Copy)]
pub struct KubeNode<'a>(pub &'a Node);

impl<'a> KubeNode<'a> {
    pub fn name(self) -> &'a str {
        self.0.str("metadata.name")
    }

    pub fn label(self, key: &str) -> Option<&'a str> {
        self.0.label(key).map(|value| value.as_str())
    }

    pub fn labels(self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let labels = self.0.all("metadata.labels").flat_map(|labels| labels.pairs());
        labels.map(|(key, value)| (key.as_str(), value.as_str()))
    }

    /// The node's capacity of a resource, in whole units.
    pub fn capacity(self, name: &str) -> Option<i128> {
        self.amount("capacity", name)
    }

    /// The allocatable amount of a resource, in whole units.
    pub fn allocatable(self, name: &str) -> Option<i128> {
        self.amount("allocatable", name).or_else(|| self.capacity(name))
    }

    fn amount(self, part: &str, name: &str) -> Option<i128> {
        Some(quantity(self.0.at(&["status", part, name])?.as_str())?.clamp(0, 1 << 80) / 1000)
    }

    /// The extended resources and HugePages that pods can use.
    pub fn devices(self) -> BTreeMap<&'a str, i128> {
        let mut devices = BTreeMap::new();
        for name in self.resource_names() {
            if (name.contains('/') || name.starts_with("hugepages-"))
                && let Some(amount @ 1..) = self.allocatable(name)
            {
                devices.insert(name, amount);
            }
        }
        devices
    }

    pub(crate) fn resource_names(self) -> impl Iterator<Item = &'a str> {
        self.0.all("status.capacity").flat_map(|all| all.entries()).map(|(name, _)| name)
    }

    /// Like [`Self::devices`], but with the devices that are unhealthy at the moment.
    pub(crate) fn installed_devices(self) -> BTreeMap<&'a str, i128> {
        let mut all = self.devices();
        for Unhealthy { resource, installed, .. } in self.unhealthy() {
            all.insert(resource, installed);
        }
        all
    }

    /// The extended resources that have unhealthy devices.
    pub(crate) fn unhealthy(self) -> Vec<Unhealthy<'a>> {
        let mut out = Vec::new();
        for resource in self.resource_names().filter(|name| name.contains('/')) {
            let Some(healthy) = self.allocatable(resource) else { continue };
            let Some(installed) = self.capacity(resource) else { continue };

            // A resource that a reconfigured node no longer offers keeps its capacity for a while.
            let is_replaced = healthy == 0 && self.devices().keys().any(|name| name.contains('/'));
            if healthy < installed && !is_replaced {
                out.push(Unhealthy { resource, healthy, installed });
            }
        }
        out
    }

    /// The number of pods that can share one GPU with GKE's time-sharing or MPS.
    pub(crate) fn gke_clients(self) -> Option<i128> {
        let count = self.label("cloud.google.com/gke-max-shared-clients-per-gpu")?;
        count.parse::<u16>().ok().filter(|count| *count > 0).map(i128::from)
    }

    pub fn address(self) -> Option<&'a str> {
        let mut addresses = self.0.all("status.addresses.*");
        addresses.find(|entry| entry.str("type") == "InternalIP").map(|entry| entry.str("address"))
    }

    /// The taints that do not reflect the state of the node.
    pub fn taints(self) -> Vec<Taint<'a>> {
        let mut taints = Vec::new();
        for taint in self.0.all("spec.taints.*") {
            let key = taint.str("key");
            if !is_state_taint(key) {
                taints.push(Taint { key, value: taint.str("value"), effect: taint.str("effect") });
            }
        }
        taints.sort_unstable();
        taints
    }
}

/// Whether a controller sets the taint to reflect the state of a node.
pub fn is_state_taint(key: &str) -> bool {
    key.starts_with("node.") || key.ends_with("ClusterAutoscaler")
}
