//! Compares cluster-wide metrics, such as host count, GPU count and power.

use std::collections::BTreeSet;

use serde::Serialize;

use crate::compare::reading::plan::{Fabric, Named, Plan};
use crate::support::base::compact::IntoSet as _;
use crate::support::base::names::{count_of, grouped, some_of};

/// A cluster metric that changed.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Figure {
    /// The metric name, such as `hosts` or `fabric compute: oversubscription`.
    pub what: String,
    /// The old value, or `–` if there was none.
    pub old: String,
    /// The new value.
    pub new: String,
    /// The difference, if the metric is numeric.
    pub change: Option<i64>,
}

/// Returns all changed metrics, starting with the cluster-wide totals.
pub fn compare(old: &Plan, new: &Plan) -> Vec<Figure> {
    let mut metrics = MetricDiff { plans: [old, new], changed: Vec::new() };
    metrics.cluster();
    metrics.totals();
    metrics.single_points();
    metrics.pools();
    metrics.fabrics();
    metrics.queues();
    metrics.storage();
    metrics.workloads();
    metrics.materials();
    metrics.changed
}

/// Collects the metrics that differ between two plans.
struct MetricDiff<'a> {
    plans: [&'a Plan; 2],
    changed: Vec<Figure>,
}

/// An item in the old and the new plan.
type Pair<'a, T> = [Option<&'a T>; 2];

impl<'a> MetricDiff<'a> {
    /// Pairs the items of both plans by name.
    fn pair_by_name<T: Named + 'a>(
        &self,
        list: fn(&'a Plan) -> &'a Vec<T>,
    ) -> Vec<(&'a str, Pair<'a, T>)> {
        let names = names(self.plans.map(|plan| list(plan).iter().map(T::name).collect()));
        let find =
            |name: &str| self.plans.map(|plan| list(plan).iter().find(|item| item.name() == name));
        names.into_iter().map(|name| (name, find(name))).collect()
    }

    fn cluster(&mut self) {
        self.diff_strings("cluster", self.plans.map(|plan| non_empty(&plan.cluster.name)));
        self.diff_strings("Kubernetes", self.plans.map(|plan| non_empty(&plan.cluster.kubernetes)));
        self.diff_strings(
            "distribution",
            self.plans.map(|plan| non_empty(&plan.cluster.distribution)),
        );
    }

    fn totals(&mut self) {
        self.diff_numbers("hosts", self.plans.map(|plan| plan.hosts.len() as i64), "");
        self.diff_numbers("GPUs", self.plans.map(gpus), "");

        let is_partial = |plan: &Plan| {
            let mut lower_bounds = plan.racks.iter().flat_map(|rack| &rack.lower_bounds);
            plan.hosts.iter().any(|host| host.rack.is_none())
                || lower_bounds.any(|name| name == "power_w")
        };
        let power =
            if self.plans.into_iter().any(is_partial) { "power, at least" } else { "power" };
        self.diff_numbers(power, self.plans.map(kilowatts), "kW");
        self.diff_numbers("racks", self.plans.map(|plan| plan.racks.len() as i64), "");
    }

    /// Names the devices whose failure stops something that it did not stop before.
    fn single_points(&mut self) {
        let [Some(old), Some(new)] = self.plans.map(|plan| plan.single_points_of_failure.as_ref())
        else {
            return;
        };
        for group in new {
            let is_known = |device: &String, subject: &String| {
                let mut alike = old.iter().filter(|old| {
                    (&old.kind, &old.fabric) == (&group.kind, &group.fabric)
                        && old.stops.contains(subject)
                });
                alike.any(|old| old.count > old.devices.len() || old.devices.contains(device))
            };
            let new_for = |device: &String| {
                Vec::from_iter(group.stops.iter().filter(|s| !is_known(device, s)).cloned())
            };
            let mut devices = group.devices.iter().filter(|device| !new_for(device).is_empty());
            let Some(first) = devices.next() else { continue };
            let more = match devices.count() + group.count.saturating_sub(group.devices.len()) {
                0 => String::new(),
                more => format!(" and {} more", grouped(more as i128)),
            };

            let was_single =
                old.iter().any(|old| old.kind == group.kind && old.devices.contains(first));
            let stopped = new_for(first);
            let verb = match (stopped.iter().any(|subject| is_scheduled(subject)), was_single) {
                (true, _) => "depending on placement, may stop",
                (false, true) => "now stops",
                (false, false) => "stops",
            };

            let age = if was_single { "known" } else { "new" };
            let what = format!("{age} single point of failure: {} {first}{more}", group.kind);
            self.diff_strings(&what, [None, Some(format!("{verb} {}", some_of(&stopped)))]);
        }
    }

    fn pools(&mut self) {
        for (name, pools) in self.pair_by_name(|plan| &plan.pools) {
            let hosts = pools.map(|pool| Some(count_of(pool?.hosts, "host")));
            self.diff_strings(&format!("pool {name}"), hosts);
        }
    }

    fn fabrics(&mut self) {
        for (name, fabrics) in self.pair_by_name(|plan| &plan.fabrics) {
            self.fabric(name, fabrics);
        }
    }

    fn fabric(&mut self, name: &str, pair: Pair<Fabric>) {
        let ratios = pair.map(|fabric| oversubscription(fabric?));
        self.diff_strings(&format!("fabric {name}: oversubscription"), ratios);
        self.diff_strings(
            &format!("fabric {name}: switches"),
            pair.map(|fabric| fabric.map(switches)),
        );
        let links = pair.map(|fabric| fabric.map_or(0, links));
        self.diff_numbers(&format!("fabric {name}: links"), links, "");
    }

    fn queues(&mut self) {
        for (name, queues) in self.pair_by_name(|plan| &plan.queues) {
            let gpus = queues.map(|queue| queue.and_then(|queue| queue.gpus).unwrap_or(0));
            self.diff_numbers(&format!("queue {name}: GPUs"), gpus, "");
        }
    }

    fn storage(&mut self) {
        for (name, pair) in self.pair_by_name(|plan| &plan.storage) {
            let bytes = pair.map(|storage| {
                storage.and_then(|storage| storage.usable_bytes).unwrap_or(0) as f64
            });
            let is_small = bytes.iter().all(|bytes| *bytes < 1e13);
            let (factor, unit) = if is_small { (1e9, "GB") } else { (1e12, "TB") };
            self.diff_numbers(
                &format!("storage {name}: usable"),
                bytes.map(|bytes| (bytes / factor).round() as i64),
                unit,
            );

            // More hosts can lower the usable space, because Ceph can then recover from a lost one.
            if let [Some(old), Some(new)] = pair.map(|storage| storage?.reserve_percent) {
                self.diff_numbers(
                    &format!("storage {name}: kept free for recovery"),
                    [old, new],
                    "%",
                );
            }
        }
    }

    /// Compares simulated placement. Workloads that are already running do not move.
    fn workloads(&mut self) {
        let [old, new] = self.plans;
        for after in &new.workloads {
            if let Some(before) = old.workloads.iter().find(|before| before.name == after.name) {
                self.placement(&after.name, &old.placed(before), &new.placed(after));
            }
        }
    }

    fn placement(&mut self, workload: &str, before: &BTreeSet<&str>, after: &BTreeSet<&str>) {
        let moved = before.difference(after).count();
        if moved > 0 {
            let (before, after) = (count_of(before.len(), "host"), count_of(after.len(), "host"));
            let after = format!("{after}, without {moved} of its former hosts");
            self.diff_strings(
                &format!("workload {workload}: would start on"),
                [Some(before), Some(after)],
            );
        }
    }

    fn materials(&mut self) {
        let [before, after] = self.plans.map(Plan::materials);
        for material in before.keys().chain(after.keys()).into_set() {
            let counts = [&before, &after].map(|all| all.get(material).copied().unwrap_or(0));
            self.diff_numbers(&format!("material: {} {}", material.0, material.1), counts, "");
        }
    }

    fn diff_strings(&mut self, what: &str, [old, new]: [Option<String>; 2]) {
        if old != new {
            let [old, new] = [old, new].map(|value| value.unwrap_or_else(|| "–".into()));
            self.changed.push(Figure { what: what.into(), old, new, change: None });
        }
    }

    fn diff_numbers(&mut self, what: &str, [old, new]: [i64; 2], unit: &str) {
        if old != new {
            let change = Some(new - old);
            let [old, new] = [old, new].map(|value| format!("{}{unit}", grouped(value.into())));
            self.changed.push(Figure { what: what.into(), old, new, change });
        }
    }
}

/// Whether the scheduler chooses the hosts of something that a failure stops. The plan shows only
/// one possible choice.
fn is_scheduled(subject: &str) -> bool {
    ["workload ", "volume ", "the volume ", "add-on ", "gateway "]
        .iter()
        .any(|kind| subject.starts_with(kind))
}

/// Returns the new names in order, followed by the removed names.
fn names([old, new]: [Vec<&str>; 2]) -> Vec<&str> {
    let removed = old.iter().filter(|name| !new.contains(name));
    new.iter().chain(removed).copied().collect()
}

fn non_empty(text: &str) -> Option<String> {
    Some(text.to_owned()).filter(|text| !text.is_empty())
}

fn gpus(plan: &Plan) -> i64 {
    plan.pools.iter().map(|pool| pool.gpus as i64).sum()
}

fn kilowatts(plan: &Plan) -> i64 {
    (plan.racks.iter().filter_map(|rack| rack.power_w).sum::<u64>() as f64 / 1000.0).round() as i64
}

fn oversubscription(fabric: &Fabric) -> Option<String> {
    let [down, up] = fabric.oversubscription?;
    Some(format!("{down}:{up}"))
}

fn switches(fabric: &Fabric) -> String {
    let tiers = fabric.tiers.iter();
    let tiers = tiers.map(|tier| format!("{} × {} {}", tier.switches, tier.model, tier.tier));
    tiers.collect::<Vec<_>>().join(", ")
}

fn links(fabric: &Fabric) -> i64 {
    fabric.cables.iter().map(|cables| cables.count).sum()
}
