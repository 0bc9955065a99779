//! The owner of each namespace, which decides its quota, Pod Security level and NetworkPolicies.
//!
//! aic restricts the namespaces of queues and workloads. Everywhere else, a chart's quick start
//! works, unless the design asks for a restriction.

use crate::k8s::manifests::Object;
use std::collections::{BTreeMap, BTreeSet};

use crate::k8s::manifests::{Manifest, kinds};
use crate::language::design::{Addition, Design, Origin, PodSecurity, WorkloadId};
use crate::support::base::compact::set_of;

/// If several declarations use a namespace, the first kind in this list owns it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    Queue,
    Workload,
    /// A volume lists the namespace in `namespaces`.
    Volume,
    /// One of the user's charts.
    Chart,
    /// An object of a manifest names the namespace, which is not that of its workload.
    Manifest,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Restrictions {
    /// Whether NetworkPolicies deny all traffic by default.
    pub is_isolated: bool,
    pub has_quota: bool,
    /// The enforced level. Without one, Pod Security only warns.
    pub level: Option<PodSecurity>,
}

#[derive(Clone, Copy)]
pub(crate) struct Namespace<'a> {
    pub owner: Owner,
    /// The first declaration of the owner's kind.
    pub at: &'a Origin,
    pub restrictions: Restrictions,
}

pub(crate) type Owners<'a> = BTreeMap<&'a str, Namespace<'a>>;

impl Owner {
    fn restrictions(self, design: &Design, name: &str) -> Restrictions {
        // Allow rules add up, so they could open what the owner of a namespace has closed.
        let keeps_policies = design.cluster.has_namespace(name) && design.cluster.login.is_none();
        let adds = |addition| match self {
            Self::Queue if !keeps_policies => design.adds_to_queues(addition),
            _ => design.adds(addition),
        };

        let (is_isolated, has_quota) = match self {
            Self::Queue => (!design.has_only_stated_policies(name), true),
            Self::Workload => (true, false),
            Self::Volume => (false, false),
            Self::Chart | Self::Manifest => (false, false),
        };
        let level = match self {
            Self::Queue | Self::Workload | Self::Manifest => Some(design.cluster.pod_security),
            Self::Volume | Self::Chart => default_level(design),
        };

        Restrictions {
            is_isolated: is_isolated && adds(Addition::Isolation),
            // The quota of a queue is stated.
            has_quota: has_quota && (self == Self::Queue || adds(Addition::Quotas)),
            level: if adds(Addition::SecurityLevel) { level } else { None },
        }
    }
}

/// The level that is enforced outside the namespaces of queues and workloads.
pub(crate) fn default_level(design: &Design) -> Option<PodSecurity> {
    let is_stated = design.cluster.at.set("security.pod_security").is_some();
    // Talos enforces `baseline` by itself.
    let is_talos =
        design.cluster.distribution.has(crate::language::design::Capability::MachineConfiguration);
    (is_stated || is_talos && design.installs_cluster()).then_some(design.cluster.pod_security)
}

/// The namespaces of the user's declarations. Those of built-in add-ons are not restricted.
pub(crate) fn owners<'a>(design: &'a Design, manifests: &'a [Manifest]) -> Owners<'a> {
    let mut table = Owners::new();
    let mut add = |name: &'a str, owner: Owner, at: &'a Origin| {
        table.entry(name).or_insert_with(|| Namespace {
            owner,
            at,
            restrictions: owner.restrictions(design, name),
        });
    };

    for queue in &design.queues {
        queue.namespaces.iter().for_each(|name| add(name, Owner::Queue, &queue.at));
    }
    for (id, workload) in design.workloads.with_ids() {
        if workload.sound && uses_own_namespace(design, manifests, id) {
            add(&workload.namespace, Owner::Workload, &workload.at);
        }
    }
    for volume in &design.volumes {
        volume.namespaces.iter().for_each(|name| add(name, Owner::Volume, &volume.at));
    }
    for addon in design.own_charts() {
        add(addon.namespace(), Owner::Chart, &addon.at);
    }
    for manifest in manifests {
        for name in undeclared(manifest) {
            add(name, Owner::Manifest, &design.workloads[manifest.workload].at);
        }
    }

    // Of several stated levels, the strictest applies.
    for (name, namespace) in &mut table {
        let charts = design.own_charts().filter(|chart| chart.namespace() == *name);
        let stated = charts.filter_map(|chart| chart.pod_security).max();
        namespace.restrictions.level = stated.or(namespace.restrictions.level);
    }
    table
}

/// False for a user manifest that has all its objects in other namespaces.
fn uses_own_namespace(design: &Design, manifests: &[Manifest], workload: WorkloadId) -> bool {
    let Some(manifest) = Manifest::of(manifests, workload) else {
        return true;
    };
    let namespace = &design.workloads[workload].namespace;

    let is_written =
        manifest.objects.iter().any(|object| object.namespace.as_ref() == Some(namespace));
    let is_defaulted = |object: &Object| {
        let has_none = kinds::is_cluster_wide(&object.api_version, &object.kind);
        object.namespace.is_none() && !has_none
    };
    manifest.objects.iter().any(is_defaulted) || is_written
}

/// The namespaces that a manifest uses but does not define, apart from the built-in ones.
pub(crate) fn undeclared(manifest: &Manifest) -> BTreeSet<&str> {
    let mut names =
        set_of(manifest.objects.iter().filter_map(|object| object.namespace.as_deref()));
    let declared = manifest.all_of(kinds::NAMESPACE).map(|object| object.name.as_str());
    for name in declared.chain(["default", "kube-system"]) {
        names.remove(name);
    }
    names
}
