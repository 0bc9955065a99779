//! Rust types for the objects in a bundle. Built-in kinds come from k8s-openapi. This module
//! defines custom resources and configuration files, with one file per API group and only the
//! fields that lowering sets. tests/bundle/openapi.rs validates each kind against its upstream
//! schema and rejects unknown fields.
//!
//! Field names match the upstream API. See the upstream documentation for their meaning.

pub mod amd;
pub mod argocd;
pub mod ceph;
pub mod containers;
pub mod flux;
pub mod gateways;
pub mod gke;
pub mod host;
pub mod jobset;
pub mod kai;
pub mod keda;
pub mod kubeadm;
pub mod kubeflow;
pub mod kueue;
pub mod leader_worker_set;
pub mod monitoring;
pub mod multus;
pub mod network_operator;
pub mod nvidia;
pub mod openshift;
pub mod rancher;
pub mod ray;
pub mod readiness;
pub mod snapshots;
pub mod volcano;

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    EnvVar, EnvVarSource, NodeAffinity, NodeSelector, NodeSelectorRequirement, NodeSelectorTerm,
    ObjectFieldSelector, Taint, Toleration,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use serde::Serialize;

use crate::language::design::{Design, Pool};
use crate::plan::nodes::{NodeTaint, Resources, format_amount, has_own_selector, pool_label};
use crate::support::base::compact::IntoMap as _;

/// Defines API structs that serialize in camelCase and omit `None` fields.
macro_rules! parts {
    (
        $(
            $(#[$about:meta])* $name:ident {
                $($(#[$field_about:meta])* $field:ident: $kind:ty),* $(,)?
            }
        )*
    ) => {
        $(
            $(#[$about])*
            #[serde_with::skip_serializing_none]
            #[derive(Clone, Debug, Default, serde::Serialize)]
            #[serde(rename_all = "camelCase")]
            pub struct $name { $($(#[$field_about])* pub $field: $kind,)* }
        )*
    };
}
pub(crate) use parts;

/// Defines the custom resource kinds of an API group and version.
macro_rules! custom_resources {
    (
        $group:literal / $version:literal {
            $(
                $(#[$about:meta])* $scope:ident $name:ident {
                    $($(#[$field_about:meta])* $field:ident: $kind:ty),* $(,)?
                }
            )*
        }
    ) => {
        $(
            $(#[$about])*
            #[serde_with::skip_serializing_none]
            #[derive(Clone, Debug, Default, serde::Serialize)]
            #[serde(rename_all = "camelCase")]
            pub struct $name {
                pub metadata: k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta,
                $($(#[$field_about])* pub $field: $kind,)*
            }

            impl k8s_openapi::Resource for $name {
                const API_VERSION: &'static str = concat!($group, "/", $version);
                const GROUP: &'static str = $group;
                const KIND: &'static str = stringify!($name);
                const VERSION: &'static str = $version;
                // Unused, because aic never calls the API server.
                const URL_PATH_SEGMENT: &'static str = "";
                type Scope = k8s_openapi::$scope;
            }

            impl k8s_openapi::Metadata for $name {
                type Ty = k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

                fn metadata(&self) -> &Self::Ty {
                    &self.metadata
                }

                fn metadata_mut(&mut self) -> &mut Self::Ty {
                    &mut self.metadata
                }
            }
        )*
    };
}
pub(crate) use custom_resources;

/// A configuration file kind without object metadata, such as KubeletConfiguration.
pub trait Configuration: Serialize {
    /// The API version, such as `kubelet.config.k8s.io/v1beta1`.
    const API_VERSION: &'static str;
    /// The kind, such as `KubeletConfiguration`.
    const KIND: &'static str;
}

/// Implements `Configuration` for the listed types with the given API version.
macro_rules! configurations {
    ($($api:literal: $($name:ident),*;)*) => {
        $($(impl $crate::plan::objects::kinds::Configuration for $name {
            const API_VERSION: &'static str = $api;
            const KIND: &'static str = stringify!($name);
        })*)*
    };
}
pub(crate) use configurations;

parts! {
    /// Lists the objects that `kubectl apply -k` applies from a directory.
    Kustomization {
        namespace: Option<String>, resources: Vec<String>, transformers: Option<Vec<String>>,
        patches: Option<Vec<KustomizePatch>>
    }
    /// A patch file for one object.
    KustomizePatch { path: String, target: PatchTarget }
    /// The object that a patch applies to.
    PatchTarget { kind: String, name: String }
    /// A patch for all objects of a kind.
    InlinePatch { patch: String, target: PatchSelector }
    /// The group, kind, name and namespace are regular expressions that must match completely.
    PatchSelector {
        group: Option<String>,
        kind: Option<String>,
        name: Option<String>,
        namespace: Option<String>,
        label_selector: Option<String>,
        annotation_selector: Option<String>,
    }
}
configurations! { "kustomize.config.k8s.io/v1beta1": Kustomization; }

/// A map of strings, used for labels, selectors and parameters.
pub type StringMap = BTreeMap<String, String>;

/// Builds a `StringMap` from key-value pairs.
pub fn string_map<K: Into<String>, V: Into<String>>(
    pairs: impl IntoIterator<Item = (K, V)>,
) -> StringMap {
    pairs.into_iter().map(|(k, v)| (k.into(), v.into())).into_map()
}

/// Returns `None` for an empty list, so that the field is omitted.
pub fn non_empty<T>(list: Vec<T>) -> Option<Vec<T>> {
    Some(list).filter(|l| !l.is_empty())
}

/// Collects the items as owned strings.
pub fn strings<S: Into<String>>(list: impl IntoIterator<Item = S>) -> Vec<String> {
    list.into_iter().map(Into::into).collect()
}

/// Converts a count for a 32-bit API field. The design schema keeps counts within range.
pub fn int(count: i64) -> i32 {
    i32::try_from(count).unwrap_or(i32::MAX)
}

/// Formats resource amounts as Kubernetes quantities.
pub fn quantities(resources: &Resources) -> BTreeMap<String, Quantity> {
    resources
        .iter()
        .map(|(name, amount)| (name.clone(), Quantity(format_amount(name, *amount))))
        .into_map()
}

/// Builds a resource list from literal quantities.
pub fn amounts<const N: usize>(pairs: [(&str, &str); N]) -> BTreeMap<String, Quantity> {
    pairs
        .into_iter()
        .map(|(name, amount)| (name.to_owned(), Quantity(amount.to_owned())))
        .into_map()
}

/// An environment variable with a literal value.
pub fn env_var(name: &str, value: impl Into<String>) -> EnvVar {
    EnvVar { name: name.to_owned(), value: Some(value.into()), value_from: None }
}

/// An environment variable that reads a pod field through the downward API.
pub fn env_from_field(name: &str, path: &str) -> EnvVar {
    let field = ObjectFieldSelector { field_path: path.to_owned(), api_version: None };
    EnvVar {
        name: name.to_owned(),
        value: None,
        value_from: Some(EnvVarSource { field_ref: Some(field), ..Default::default() }),
    }
}

/// A selector that matches one label.
pub fn labelled(key: &str, value: &str) -> LabelSelector {
    LabelSelector { match_labels: Some(string_map([(key, value)])), ..Default::default() }
}

/// Converts planned taints to the API type that the kubelet registers.
pub fn taints(taints: &[NodeTaint]) -> Vec<Taint> {
    taints
        .iter()
        .map(|t| Taint {
            key: t.key.clone(),
            value: t.value.clone(),
            effect: t.effect.to_owned(),
            time_added: None,
        })
        .collect()
}

/// A toleration. If `value` is `None`, it matches any taint value.
fn toleration(key: &str, value: Option<&str>, effect: &str) -> Toleration {
    Toleration {
        key: Some(key.to_owned()),
        operator: Some(if value.is_some() { "Equal" } else { "Exists" }.to_owned()),
        value: value.map(str::to_owned),
        effect: Some(effect.to_owned()),
        ..Default::default()
    }
}

/// Tolerations that match a pool's taints.
pub fn tolerations(taints: &[NodeTaint]) -> Vec<Toleration> {
    taints.iter().map(|t| toleration(&t.key, t.value.as_deref(), t.effect)).collect()
}

/// Tolerations that match each taint key with any value, for agents that run on every node.
pub fn agent_tolerations<'a>(taints: impl IntoIterator<Item = &'a NodeTaint>) -> Vec<Toleration> {
    let mut keys: Vec<(&str, &str)> =
        taints.into_iter().map(|t| (t.key.as_str(), t.effect)).collect();
    keys.sort_unstable();
    keys.dedup();
    keys.into_iter().map(|(key, effect)| toleration(key, None, effect)).collect()
}

/// Selects nodes whose label `key` has one of `values`.
pub fn nodes_with(key: &str, values: &[&str]) -> NodeSelector {
    NodeSelector {
        node_selector_terms: vec![NodeSelectorTerm {
            match_expressions: Some(vec![NodeSelectorRequirement {
                key: key.to_owned(),
                operator: "In".into(),
                values: Some(strings(values.iter().copied())),
            }]),
            ..Default::default()
        }],
    }
}

/// A required affinity for nodes whose label `key` has one of `values`.
pub fn affinity(key: &str, values: &[&str]) -> NodeAffinity {
    NodeAffinity {
        required_during_scheduling_ignored_during_execution: Some(nodes_with(key, values)),
        ..Default::default()
    }
}

/// Selects the nodes of some pools.
pub(crate) fn nodes_of<'a>(
    design: &Design,
    pools: impl IntoIterator<Item = &'a Pool>,
) -> NodeSelector {
    let (selected, labelled): (Vec<&Pool>, Vec<&Pool>) =
        pools.into_iter().partition(|pool| has_own_selector(design, pool));

    let mut terms = Vec::new();
    if let Some(first) = labelled.first() {
        let names = Vec::from_iter(labelled.iter().map(|pool| pool.name.as_str()));
        terms = nodes_with(&pool_label(design, first), &names).node_selector_terms;
    }
    for pool in selected {
        let labels = pool.selector.iter().map(|(key, value)| NodeSelectorRequirement {
            key: key.clone(),
            operator: "In".into(),
            values: Some(vec![value.clone()]),
        });
        terms.push(NodeSelectorTerm {
            match_expressions: Some(labels.collect()),
            ..Default::default()
        });
    }
    NodeSelector { node_selector_terms: terms }
}

/// A required affinity for the nodes of some pools.
pub(crate) fn pool_affinity<'a>(
    design: &Design,
    pools: impl IntoIterator<Item = &'a Pool>,
) -> NodeAffinity {
    NodeAffinity {
        required_during_scheduling_ignored_during_execution: Some(nodes_of(design, pools)),
        ..Default::default()
    }
}
