//! Which pods the NetworkPolicies isolate, and in which direction.
//!
//! The extra `network_policies` isolates whole namespaces. Without it, a stated protection isolates
//! only the pods and the direction that it is about.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{NAME, PART_OF, Pods, member_label};
use crate::k8s::manifests::selectors::selects;
use crate::language::design::{Addition, Auth, Design, Route, Workload};
use crate::plan::namespaces::Namespace;

#[derive(Clone, Default, PartialEq)]
pub(crate) struct Isolation {
    pub ingress: Isolated,
    pub egress: Isolated,
}

#[derive(Clone, PartialEq)]
pub(crate) enum Isolated {
    /// Only these pods, which can be none.
    Pods(Vec<IsolatedPods>),
    Namespace,
}

impl Default for Isolated {
    fn default() -> Self {
        Self::Pods(Vec::new())
    }
}

/// The pods of one controller.
#[derive(Clone, PartialEq)]
pub(crate) struct IsolatedPods {
    pub name: String,
    /// The labels by which a generated policy can select them.
    labels: BTreeMap<String, String>,
}

impl IsolatedPods {
    pub fn are_selected(&self, selector: &Value) -> bool {
        selects(selector, |key| match key {
            "app.kubernetes.io/managed-by" => Some("aic"),
            _ => self.labels.get(key).map(String::as_str),
        })
    }
}

impl Isolation {
    pub fn of(design: &Design, name: &str, namespace: &Namespace) -> Self {
        if namespace.restrictions.is_isolated {
            return Self { ingress: Isolated::Namespace, egress: Isolated::Namespace };
        }

        // The extra isolates every namespace that has a workload.
        if design.adds(Addition::Isolation) && !design.has_only_stated_policies(name) {
            return Self::default();
        }

        let (mut ingress, mut egress) = (Vec::new(), Vec::new());
        for workload in
            design.workloads.iter().filter(|workload| workload.sound && workload.namespace == name)
        {
            if limits_callers(design, workload) {
                ingress.extend(pods_of(design, workload));
                ingress.extend(picker_of(workload));
            }
            if workload.reaches.is_some() {
                egress.extend(pods_of(design, workload));
            }
        }

        let egress = match design.queues_in(name).any(|queue| queue.reaches.is_some()) {
            true => Isolated::Namespace,
            false => Isolated::Pods(egress),
        };
        Self { ingress: Isolated::Pods(ingress), egress }
    }

    pub fn is_whole(&self) -> bool {
        self.ingress == Isolated::Namespace && self.egress == Isolated::Namespace
    }

    pub fn is_none(&self) -> bool {
        self.ingress.is_none() && self.egress.is_none()
    }
}

impl Isolated {
    pub fn is_none(&self) -> bool {
        matches!(self, Self::Pods(pods) if pods.is_empty())
    }

    /// Whether some of these pods of the namespace are isolated.
    pub(super) fn overlaps(&self, pods: &Pods) -> bool {
        let Self::Pods(isolated) = self else { return true };
        let selector = json!(pods.selector);
        isolated.iter().any(|group| group.are_selected(&selector))
    }

    pub fn includes(&self, workload: &Workload) -> bool {
        match self {
            Self::Namespace => true,
            Self::Pods(all) => {
                all.iter().any(|pods| pods.labels.get(PART_OF) == Some(&workload.name))
            }
        }
    }
}

/// Whether a port lists its callers, or has a protection that a direct call would bypass.
fn limits_callers(design: &Design, workload: &Workload) -> bool {
    let is_protected = |route: &Route| {
        matches!(route.port.auth, Auth::Keys | Auth::Login)
            || route.guarding_engine().is_some()
            || !route.callers().is_empty()
    };
    workload.all_ports().iter().any(|(_, port)| port.names_callers)
        || design.routes_to(workload).iter().any(is_protected)
}

fn pods_of(design: &Design, workload: &Workload) -> Vec<IsolatedPods> {
    let mut all = Vec::new();
    for part in workload.parts() {
        let labels = BTreeMap::from([
            (NAME.to_owned(), part.name.clone()),
            (PART_OF.to_owned(), workload.name.clone()),
            (member_label(design), workload.name.clone()),
        ]);
        all.push(IsolatedPods { name: part.name.clone(), labels });
    }
    all
}

fn picker_of(workload: &Workload) -> Option<IsolatedPods> {
    workload.picked_port()?;

    let name = workload.picker();
    Some(IsolatedPods { labels: BTreeMap::from([(NAME.to_owned(), name.clone())]), name })
}
