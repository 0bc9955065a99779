//! Generates Volcano queues, gangs and network topology. Source: volcano.sh (Queue, PodGroup,
//! HyperNode; capacity plugin), v1.15.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

use super::super::super::kinds::volcano::{
    Exact, Guarantee, HyperNode, HyperNodeSpec, Member, MemberSelector, PodGroup, PodGroupSpec,
    Queue, QueueSpec, SubGroupPolicy,
};
use super::super::super::kinds::{labelled, quantities};
use super::super::super::{Artifacts, object::Document};
use super::super::Input;
use super::{Backend, gang_size, keeps_borrowed, queued_pools};
use crate::language::design::{Controller, Design, HostId, Level, Pool, PoolId, QueueId, Workload};
use crate::plan::nodes::queues::quotas::Limit;
use crate::plan::nodes::resources::{by_claim, device_class};
use crate::plan::nodes::{PodShape, Resources, agent_selector};
use crate::plan::pods::queues::{gang_priority, network_topology, tiers};
use crate::support::base::compact::{IntoMap as _, IntoSet as _, set_of};

/// Volcano binds pods itself, one PodGroup at a time.
pub(super) const MODE: Backend = Backend { queues: lower, gang, priorities: [1000, 500, 2000] };

/// Writes the Queues and HyperNodes.
fn lower(input: &Input, artifacts: &mut Artifacts) {
    let d = input.design();
    artifacts.objects(
        "kubernetes/scheduling/queues.yaml",
        d.queues.ids().into_iter().map(|id| queue(input, id)).collect(),
    );
    artifacts.objects(
        "kubernetes/scheduling/hypernodes.yaml",
        queued_pools(d).into_iter().flat_map(|pool| tree(input, pool)).collect(),
    );
}

/// A Queue with its deserved, maximum and guaranteed resources. Volcano does not limit the others.
fn queue(input: &Input, id: QueueId) -> Document {
    let (d, quotas) = (input.design(), &input.compilation.nodes_in_service().admission.quotas);
    let (queue, of_queue) = (&d.queues[id], &quotas.of_queue[id]);
    let mut names =
        set_of(of_queue.iter().flat_map(|quota| quota.limits.keys().map(String::as_str)));
    if names.is_empty() {
        names = ["cpu", "memory"].into();
    }

    let has_gpus = names.iter().any(|name| quotas.counts_gpus(name));
    let [mut deserved, mut most, mut kept] = [(); 3].map(|()| Resources::new());
    let mut borrows = false;
    for name in names {
        let limits = Vec::from_iter(of_queue.iter().map(|quota| quotas.limit(quota, name)));
        let nominal: i128 = limits.iter().map(|limit| limit.nominal).sum();
        let sum = |part: fn(&Limit) -> Option<i128>| match queue.cohort {
            Some(_) => limits.iter().map(part).sum::<Option<i128>>(),
            None => Some(0),
        };
        let (borrow, lend) = (sum(|limit| limit.borrow), sum(|limit| limit.lend));

        // Volcano counts claimed devices by class, and never reclaims them.
        if let Some(class) =
            queue.pools.iter().find_map(|pool| device_class(d, &d.pools[*pool], name))
        {
            most.insert(format!("deviceclass/{class}"), nominal + borrow.unwrap_or(0));
        }
        most.extend(borrow.map(|borrow| (name.to_owned(), nominal + borrow)));

        // A queue can reclaim while it is below any deserved amount, and is protected while it is
        // below any guarantee. Only GPUs must decide that.
        if quotas.counts_gpus(name) || !has_gpus {
            borrows |= borrow != Some(0);
            deserved.insert(name.to_owned(), nominal);
            let lend = lend.filter(|lend| *lend < nominal && has_gpus);
            kept.extend(lend.map(|lend| (name.to_owned(), nominal - lend)));
        }
    }

    let spec = QueueSpec {
        reclaimable: borrows && !keeps_borrowed(d, queue),
        priority: (queue.priority > 0).then_some(queue.priority),
        capability: Some(quantities(&most)),
        deserved: quantities(&deserved),
        guarantee: (!kept.is_empty()).then(|| Guarantee { resource: quantities(&kept) }),
    };
    input
        .maker
        .cluster(&queue.at, &queue.name, Queue { spec, ..Default::default() })
        .from("/spec/deserved", queue.at.set("gpus"))
        .because(
            "/spec/deserved",
            "Volcano reclaims up to this amount from queues that borrowed it.",
        )
        .because("/spec/capability", "The quota plus the borrowing limit.")
        .because_if_set("/spec/guarantee", "The part of the quota that other queues cannot borrow.")
}

/// One HyperNode per topology domain. Tier 1 is the narrowest level.
fn tree(input: &Input, id: PoolId) -> Vec<Document> {
    let pool = &input.design().pools[id];
    let tree = Tree { input, pool, levels: tiers(input.compilation.cluster(), id).collect() };
    (0..tree.levels.len()).flat_map(|tier| tree.hypernodes(tier)).collect()
}

/// The network topology of a pool.
struct Tree<'a> {
    input: &'a Input<'a>,
    pool: &'a Pool,
    /// The topology levels and their label keys, narrowest first.
    levels: Vec<&'a (Level, String)>,
}

impl Tree<'_> {
    fn hypernodes(&self, index: usize) -> Vec<Document> {
        let (_, key) = self.levels[index];
        let values = self.values(key).into_iter();
        values.map(|value| self.hypernode(index, value)).collect()
    }

    /// The distinct values of a node label in the pool.
    fn values(&self, key: &str) -> BTreeSet<&String> {
        self.pool.hosts.iter().filter_map(|host| self.label(*host, key)).into_set()
    }

    fn label(&self, host: HostId, key: &str) -> Option<&String> {
        self.input.compilation.nodes.labels[host].get(key)
    }

    fn hypernode(&self, index: usize, value: &str) -> Document {
        let (level, _) = self.levels[index];
        let object = HyperNode { spec: self.spec(index, value), ..Default::default() };
        self.input.maker.cluster(&self.pool.at, &self.name(*level, value), object)
    }

    fn spec(&self, index: usize, value: &str) -> HyperNodeSpec {
        HyperNodeSpec {
            tier: index as i64 + 1,
            tier_name: self.levels[index].0.as_str().replace('_', "-"),
            members: self.members(index, value),
        }
    }

    fn name(&self, level: Level, value: &str) -> String {
        format!(
            "{}-{}-{}",
            self.pool.name,
            level.as_str().replace('_', "-"),
            value.to_lowercase().replace(['_', '.'], "-")
        )
    }

    /// The members of a HyperNode: nodes in tier 1, and child HyperNodes in higher tiers.
    fn members(&self, index: usize, value: &str) -> Vec<Member> {
        if index == 0 {
            return vec![self.hosts(value)];
        }
        self.child_names(index, value).into_iter().map(hypernode_member).collect()
    }

    /// The names of the HyperNodes one tier below the domain `value`.
    fn child_names(&self, index: usize, value: &str) -> BTreeSet<String> {
        let ((_, key), (below, below_key)) = (self.levels[index], self.levels[index - 1]);
        let within = |host: &&HostId| self.label(**host, key).is_some_and(|label| label == value);
        let hosts = self.pool.hosts.iter().filter(within);
        let values = hosts.filter_map(|host| self.label(*host, below_key));
        values.map(|value| self.name(*below, value)).into_set()
    }

    /// Selects the pool's nodes in one tier 1 domain.
    fn hosts(&self, value: &str) -> Member {
        let (_, key) = self.levels[0];
        let mut labels = agent_selector(self.input.design(), self.pool);
        labels.insert(key.clone(), value.to_owned());
        let selector = LabelSelector { match_labels: Some(labels), ..Default::default() };
        Member {
            kind: "Node",
            selector: MemberSelector { label_match: Some(selector), exact_match: None },
        }
    }
}

fn hypernode_member(name: String) -> Member {
    Member {
        kind: "HyperNode",
        selector: MemberSelector { label_match: None, exact_match: Some(Exact { name }) },
    }
}

/// The PodGroup that sets a workload's gang size, queue and topology constraint.
fn gang(input: &Input, workload: &Workload, shape: &PodShape) -> Option<Document> {
    let spec = gang_spec(input, workload, shape)?;
    Some(explain(input.workload_object(workload, PodGroup { spec, ..Default::default() })))
}

/// Returns `None` for a Volcano Job, which creates its PodGroup automatically.
fn gang_spec(input: &Input, workload: &Workload, shape: &PodShape) -> Option<PodGroupSpec> {
    if shape.controller == Controller::VolcanoJob {
        return None;
    }

    let queue = workload.queue?;
    let replicas = replica_gangs(input, workload, shape);
    Some(PodGroupSpec {
        min_member: gang_size(input.design(), workload),
        min_resources: quantities(&gang_requests(input.design(), workload, shape)),
        queue: input.design().queues[queue].name.clone(),
        priority_class_name: gang_priority(input.design(), workload).or_else(|| {
            input.design().cluster.priority_class(workload.priority_kind().unwrap_or("default"))
        }),
        network_topology: if replicas.is_none() {
            network_topology(input.compilation.cluster(), workload)
        } else {
            None
        },
        sub_group_policy: replicas.map(|policy| vec![policy]),
    })
}

/// Makes each replica of a multi-node server a gang with its own topology domain.
fn replica_gangs(input: &Input, workload: &Workload, shape: &PodShape) -> Option<SubGroupPolicy> {
    if !workload.is_served() {
        return None;
    }

    let label = shape.controller.job_kind().gang_label?;
    Some(SubGroupPolicy {
        name: "replica",
        sub_group_size: workload.nodes,
        min_sub_groups: 1,
        label_selector: labelled("leaderworkerset.sigs.k8s.io/name", &workload.name),
        match_label_keys: vec![label],
        network_topology: network_topology(input.compilation.cluster(), workload),
    })
}

fn explain(gang: Document) -> Document {
    gang.because(
        "/spec/minMember",
        "All pods start together. A partial gang would occupy GPUs while it waits for the other \
        pods.",
    )
    .because_if_set(
        "/spec/networkTopology",
        "Derived from `place`. hypernodes.yaml defines the tiers, and tier 1 is the narrowest.",
    )
    .because_if_set("/spec/subGroupPolicy", "Each replica is a separate gang.")
}

/// The total resource requests of a gang. No node advertises the devices that pods claim.
fn gang_requests(design: &Design, workload: &Workload, shape: &PodShape) -> Resources {
    let pool = design.pool_of(workload).map(|pool| &design.pools[pool]);
    let requests = shape
        .requests
        .iter()
        .filter(|(name, _)| pool.is_none_or(|pool| !by_claim(design, pool, name)));
    let pods = i128::from(gang_size(design, workload));
    requests.map(|(name, amount)| (name.clone(), amount * pods)).into_map()
}
