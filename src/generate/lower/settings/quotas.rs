//! Reads the quotas of each queue from the object that enforces them.

use std::collections::BTreeMap;

use serde_json::Value;

use super::Identity;
use crate::generate::Compilation;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::{Queue, Scheduler};
use crate::plan::nodes::format_amount;
use crate::plan::nodes::resources::is_gpu;
use crate::support::base::Table;
use crate::support::base::k8s_quantity::quantity;

/// KAI's value for "no limit".
const UNLIMITED: i128 = -1000;

/// The amounts are in thousandths.
pub(crate) struct Quota {
    /// Only Kueue has a quota for each flavor.
    pub flavor: Option<String>,
    pub resource: String,
    pub nominal: i128,
    /// `None` if the queue can borrow all that its cohort has.
    pub borrow: Option<i128>,
}

impl Quota {
    pub fn amount(&self) -> String {
        match self.nominal % 1000 {
            0 => format_amount(&self.resource, self.nominal / 1000),
            _ => format!("{}m", self.nominal),
        }
    }
}

#[derive(Default)]
pub(crate) struct QueueQuotas {
    /// Whether a patch has deleted the scheduler's queue, so that no job can start in it.
    pub is_deleted: bool,
    pub quotas: Vec<Quota>,
}

impl QueueQuotas {
    /// The GPUs or MIG instances in a flavor, and those that the queue can borrow. `None` if no
    /// quota names them.
    pub fn gpus(&self, c: &Compilation, flavor: &str) -> Option<(i64, Option<i64>)> {
        let mut inside = Vec::from_iter(&self.quotas);
        inside.retain(|quota| quota.flavor.as_ref().is_none_or(|name| name == flavor));

        // One resource can stand for the instances of all MIG profiles.
        let counts_gpus = |name: &str| c.nodes.admission.quotas.counts_gpus(name);
        let is_sum = |quota: &&Quota| counts_gpus(&quota.resource) && !is_gpu(&quota.resource);
        let has_sum = inside.iter().any(|quota| is_sum(quota) && quota.nominal > 0);
        inside.retain(|quota| if has_sum { is_sum(quota) } else { is_gpu(&quota.resource) });
        if inside.is_empty() {
            return None;
        }

        let nominal: i128 = inside.iter().map(|quota| quota.nominal).sum();
        let borrow: Option<i128> = inside.iter().map(|quota| quota.borrow).sum();
        Some(((nominal / 1000) as i64, borrow.map(|borrow| (borrow / 1000) as i64)))
    }
}

pub(super) fn of_queues(
    c: &Compilation,
    objects: &[&Value],
    patched: &BTreeMap<Identity, bool>,
) -> Table<Queue, Option<QueueQuotas>> {
    let (kind, read): (&str, fn(&Value) -> Vec<Quota>) = match c.design.cluster.scheduler {
        Scheduler::Kueue => ("ClusterQueue", of_kueue),
        Scheduler::Volcano => ("Queue", of_volcano),
        Scheduler::Kai => ("Queue", of_kai),
        _ => ("ResourceQuota", of_namespace),
    };
    let of_kind = objects.iter().filter(|object| object["kind"] == kind);
    let specs = BTreeMap::from_iter(of_kind.map(|it| (super::identity(it), &it["spec"])));

    c.design.queues.map(|queue| {
        let is_scheduled = kind != "ResourceQuota";
        let namespace = queue.default_namespace();
        let id = if is_scheduled { [kind, "", &queue.name] } else { [kind, namespace, "gpus"] };
        let id = id.map(str::to_owned);

        // The generated quota of a namespace also covers the pods of other queues, and of none.
        match specs.get(&id) {
            Some(spec) if is_scheduled || patched.contains_key(&id) => {
                Some(QueueQuotas { is_deleted: false, quotas: read(spec) })
            }
            None if patched.contains_key(&id) => {
                Some(QueueQuotas { is_deleted: is_scheduled, quotas: Vec::new() })
            }
            _ => None,
        }
    })
}

fn amount(value: &Value) -> Option<i128> {
    quantity(&value.scalar())
}

fn of_kueue(spec: &Value) -> Vec<Quota> {
    let has_cohort = spec["cohortName"].is_string();

    let mut quotas = Vec::new();
    for flavor in spec["resourceGroups"].items().flat_map(|group| group["flavors"].items()) {
        for resource in flavor["resources"].items() {
            quotas.extend(amount(&resource["nominalQuota"]).map(|nominal| Quota {
                flavor: Some(flavor.string_of("name").into()),
                resource: resource.string_of("name").into(),
                nominal,
                borrow: if has_cohort { amount(&resource["borrowingLimit"]) } else { Some(0) },
            }));
        }
    }
    quotas
}

fn of_volcano(spec: &Value) -> Vec<Quota> {
    let mut limits = BTreeMap::<&str, [Option<i128>; 2]>::new();
    for (index, field) in ["deserved", "capability"].into_iter().enumerate() {
        for (resource, value) in spec[field].fields() {
            limits.entry(resource).or_default()[index] = amount(value);
        }
    }

    let mut quotas = Vec::new();
    for (resource, [deserved, most]) in limits {
        let Some(nominal) = deserved.or(most) else { continue };
        let nominal = most.map_or(nominal, |most| nominal.min(most));
        let borrow = most.map(|most| most - nominal);
        quotas.push(Quota { flavor: None, resource: resource.into(), nominal, borrow });
    }
    quotas
}

/// KAI counts CPUs in millicores and memory in megabytes.
fn of_kai(spec: &Value) -> Vec<Quota> {
    let mut quotas = Vec::new();
    for (field, resource, factor) in
        [("gpu", "nvidia.com/gpu", 1000), ("cpu", "cpu", 1), ("memory", "memory", 1_000_000_000)]
    {
        let [nominal, most] = ["quota", "limit"].map(|key| {
            let stated = spec["resources"][field][key].as_f64().map(|it| (it * 1000.0) as i128);
            stated.filter(|stated| *stated != UNLIMITED).map(|it| it.saturating_mul(factor) / 1000)
        });

        let Some(nominal) = nominal.or(most) else { continue };
        let borrow = most.map(|most| (most - nominal).max(0));
        quotas.push(Quota { flavor: None, resource: resource.into(), nominal, borrow });
    }
    quotas
}

fn of_namespace(spec: &Value) -> Vec<Quota> {
    let mut quotas = Vec::new();
    for (key, value) in spec["hard"].fields() {
        let resource = key.trim_start_matches("requests.").into();
        let quota = |nominal| Quota { flavor: None, resource, nominal, borrow: Some(0) };
        quotas.extend(amount(value).map(quota));
    }
    quotas
}
