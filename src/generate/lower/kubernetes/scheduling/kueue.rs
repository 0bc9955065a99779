//! Generates Kueue topologies, flavors, quotas and queues.

mod policies;

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::api::resource::Quantity;

use super::super::super::kinds::kueue::{
    Check, Checks, ClusterQueue, ClusterQueueSpec, Cohort, CohortSpec, FairSharing, FlavorQuotas,
    Level, LocalQueue, LocalQueueSpec, Preemption, ResourceFlavor, ResourceFlavorSpec,
    ResourceGroup, ResourceQuota, Topology, TopologySpec,
};
use super::super::super::kinds::{non_empty, string_map};
use super::super::super::{Artifacts, object::Document};
use super::super::Input;
use super::{Backend, cohorts, level_keys};
use crate::language::design::{self, Origin, Queue, QueueId, Reclaim};
use crate::plan::nodes::format_amount;
use crate::plan::nodes::queues::quotas::{Flavor, Quota, Quotas, can_label, flavor_label};
use crate::plan::objects::kinds::agent_tolerations;
use crate::support::base::compact::{IntoSet as _, map_of};

/// Kueue admits whole workloads, and kube-scheduler binds the pods to the nodes that Kueue assigns.
pub(super) const MODE: Backend =
    Backend { queues: lower, gang: |_, _, _| None, priorities: [1000, 500, 2000] };

fn lower(input: &Input, artifacts: &mut Artifacts) {
    let flavors = input.compilation.nodes.admission.quotas.flavors.iter();
    let flavors = map_of(flavors.map(|flavor| (&flavor.pools, flavor))).into_values();
    let flavors =
        flavors.flat_map(|each| topology(input, each).into_iter().chain([flavor(input, each)]));
    artifacts.objects("kubernetes/scheduling/topology.yaml", flavors.collect());
    artifacts.objects("kubernetes/scheduling/queues.yaml", queues(input));
    artifacts.objects("kubernetes/scheduling/policies.yaml", policies::all(input));
}

fn queues(input: &Input) -> Vec<Document> {
    let (d, namespaces) = (input.design(), &input.compilation.nodes.admission.namespaces);
    let mut out: Vec<Document> = cohorts(d, Queue::cohorts)
        .into_iter()
        .map(|(entry, at)| cohort(input, entry, at))
        .collect();

    let mut homes = d.queues.map(|_| Vec::new());
    for (name, namespace) in namespaces {
        for queue in namespace.queues.iter() {
            homes[*queue].push(name.as_str());
        }
    }
    out.extend(homes.with_ids().map(|(id, homes)| cluster_queue(input, id, homes)));
    for (queue, homes) in d.queues.iter().zip(&homes) {
        out.extend(homes.iter().map(|home| local_queue(input, queue, home, &queue.name)));
    }

    for (home, namespace) in namespaces {
        let is_free = namespace.queues.iter().all(|queue| d.queues[*queue].name != "default");
        if is_free && let Some(queue) = namespace.default {
            let reason = "Kueue submits jobs and pods that name no queue here.";
            let default = local_queue(input, &d.queues[queue], home, "default");
            out.push(default.because("/metadata/name", reason));
        }
    }
    out
}

fn cohort(input: &Input, (name, parent_name): super::Cohort, at: &Origin) -> Document {
    let spec = CohortSpec { parent_name };
    input.maker.cluster(at, &name, Cohort { spec, ..Default::default() })
}

/// A LocalQueue, which connects a namespace to the ClusterQueue.
fn local_queue(input: &Input, queue: &Queue, namespace: &str, name: &str) -> Document {
    let spec = LocalQueueSpec { cluster_queue: queue.name.clone() };
    input.maker.namespaced(&queue.at, namespace, name, LocalQueue { spec, ..Default::default() })
}

fn flavor(input: &Input, flavor: &Flavor) -> Document {
    let (d, mut tolerations) = (input.design(), Vec::new());
    for toleration in flavor.pools.iter().flat_map(|pool| input.tolerations(*pool)) {
        if !tolerations.contains(&toleration) {
            tolerations.push(toleration);
        }
    }

    // Tolerations are immutable, so they must not change if the flavor gains a pool.
    let is_labelled = flavor.pools.len() > 1 && can_label(d, &flavor.pools);
    if is_labelled {
        tolerations = agent_tolerations(flavor.pools.iter().flat_map(|pool| input.taints(*pool)));
    }

    let first = &d.pools[flavor.pools[0]];
    let node_labels = match flavor.pools[..] {
        [_] => input.selector(first),
        _ if is_labelled => string_map([(flavor_label(d, flavor), "true")]),
        // Topology-aware scheduling needs at least one label.
        _ => string_map([("kubernetes.io/os", "linux")]),
    };
    let topology_name = (!d.admits_by_quota_alone()).then(|| flavor.name.clone());
    let spec = ResourceFlavorSpec { topology_name, node_labels, tolerations };
    let object = ResourceFlavor { spec, ..Default::default() };
    input.maker.cluster(&first.at, &flavor.name, object).because(
        "/spec/tolerations",
        "Set instead of nodeTaints, because Kueue reads the pod template before the RuntimeClass \
        adds its tolerations.",
    )
}

fn topology(input: &Input, flavor: &Flavor) -> Option<Document> {
    if input.design().admits_by_quota_alone() {
        return None;
    }

    let first = flavor.pools[0];
    let levels = level_keys(input, first).map(|node_label| Level { node_label }).collect();
    let topology = Topology { spec: TopologySpec { levels }, ..Default::default() };
    Some(input.maker.cluster(&input.design().pools[first].at, &flavor.name, topology).because(
        "/spec/levels",
        "Ordered from the widest level to the narrowest. This field is immutable, so a change \
        requires a new Topology and ResourceFlavor.",
    ))
}

fn cluster_queue(input: &Input, id: QueueId, namespaces: &[&str]) -> Document {
    let queue = &input.design().queues[id];
    let spec = ClusterQueueSpec {
        cohort_name: queue.cohorts().pop().map(|(name, _)| name),
        fair_sharing: (queue.weight != 1).then_some(FairSharing { weight: queue.weight }),
        admission_checks_strategy: checks(queue),
        namespace_selector: policies::in_namespaces(namespaces),
        queueing_strategy: "BestEffortFIFO",
        preemption: preemption(queue),
        resource_groups: vec![resources(
            &input.compilation.nodes_in_service().admission.quotas,
            id,
        )],
    };
    input
        .maker
        .cluster(&queue.at, &queue.name, ClusterQueue { spec, ..Default::default() })
        .from("/spec/resourceGroups/0", queue.at.set("gpus"))
        .because(
            "/spec/resourceGroups/0/coveredResources",
            "Lists every resource that pods can request. Kueue does not admit jobs that request \
            other resources.",
        )
        .because(
            "/spec/resourceGroups/0/flavors",
            "A resource that the design does not limit gets all that the nodes have.",
        )
}

fn checks(queue: &Queue) -> Option<Checks> {
    let checks = queue.checks.iter().map(|name| Check { name: name.clone() }).collect();
    Some(Checks { admission_checks: non_empty(checks)? })
}

fn preemption(queue: &Queue) -> Preemption {
    Preemption {
        within_cluster_queue: preemption_policy(queue.preemption),
        reclaim_within_cohort: reclaim_policy(queue.reclaim),
    }
}

/// The policy for preempting workloads in the same queue.
fn preemption_policy(policy: design::Preemption) -> &'static str {
    match policy {
        design::Preemption::Never => "Never",
        design::Preemption::LowerOrNewerEqual => "LowerOrNewerEqualPriority",
        design::Preemption::LowerPriority => "LowerPriority",
    }
}

/// The policy for preempting workloads that have borrowed this queue's quota.
fn reclaim_policy(reclaim: Reclaim) -> &'static str {
    match reclaim {
        Reclaim::Never => "Never",
        Reclaim::LowerPriority => "LowerPriority",
        Reclaim::Any => "Any",
    }
}

/// Kueue tries the flavors in the order in which the design lists their pools.
fn resources(quotas: &Quotas, queue: QueueId) -> ResourceGroup {
    let of_queue = &quotas.of_queue[queue];
    let names = of_queue
        .iter()
        .flat_map(|quota| quotas.flavors[quota.flavor].total.keys().chain(quota.limits.keys()));
    let covered: BTreeSet<&String> = names.into_set();
    let flavor = |quota: &Quota| FlavorQuotas {
        name: quotas.flavors[quota.flavor].name.clone(),
        resources: covered.iter().map(|name| resource(quotas, queue, quota, name)).collect(),
    };
    ResourceGroup {
        flavors: of_queue.iter().map(flavor).collect(),
        covered_resources: covered.into_iter().cloned().collect(),
    }
}

fn resource(quotas: &Quotas, queue: QueueId, quota: &Quota, name: &str) -> ResourceQuota {
    let limit = quotas.limit(quota, name);
    let quantity = |amount| Quantity(format_amount(name, amount));
    // Kueue accepts these limits only in a cohort.
    let in_cohort = |amount: Option<i128>| quotas.cohorts[queue].and(amount).map(quantity);
    ResourceQuota {
        name: name.to_owned(),
        nominal_quota: quantity(limit.nominal),
        borrowing_limit: in_cohort(limit.borrow),
        lending_limit: in_cohort(limit.lend),
    }
}
