//! Changes the taints of the staying nodes. `kubernetes/nodes/apply.sh` only adds taints.

use std::collections::BTreeMap;

use super::effect::{Effect, Rank};
use super::operation::{KubectlStep, Operation};
use super::{Rollout, Task, listed_names};
use crate::compare::differences::machines::{Pair, pairs};
use crate::compare::reading::plan::Host;
use crate::language::design::{Capability, Existing};
use crate::support::base::compact::set_of;

/// The hosts that gain or lose each taint, by its key and effect.
type Hosts<'a> = BTreeMap<[&'a str; 2], Vec<&'a Host>>;

fn taints(host: &Host) -> Vec<[&str; 2]> {
    host.taints.iter().filter_map(|taint| Some([taint.get("key")?, taint.get("effect")?])).collect()
}

impl<'a> Rollout<'a> {
    fn changed_taints(&self) -> [Hosts<'a>; 2] {
        let [mut removed, mut added] = [Hosts::new(), Hosts::new()];
        let joining = super::names(&self.joining);
        for Pair { old, new } in pairs(self.before, self.after) {
            if joining.contains(&*new.name) {
                continue;
            }

            let [before, after] = [old, new].map(taints);
            for taint in before.iter().filter(|taint| !after.contains(taint)) {
                removed.entry(*taint).or_default().push(new);
            }
            for taint in after.iter().filter(|taint| !before.contains(taint)) {
                added.entry(*taint).or_default().push(new);
            }
        }
        [removed, added]
    }

    /// In an existing cluster, the design only describes the taints. `apply.sh` sets a layer's.
    fn has_taints_of_site(&self) -> bool {
        let stays_layer = self.before.is_layer && self.after.is_layer;
        self.after.has_existing(Existing::Kubernetes) && !stays_layer
    }

    /// Comes early, because the pods of a leaving host may need these nodes, and because the new
    /// objects lack the tolerations.
    pub(super) fn remove_taints(&self) -> Task {
        let [removed, _] = self.changed_taints();
        let mut task = Task::new("Remove taints", &[]);
        if self.has_taints_of_site() {
            task.ask_for("remove these taints, which new pods do not tolerate:", by_pool(&removed));
        } else if !self.after.cluster.has(Capability::Cloud) {
            for ([key, effect], hosts) in removed {
                let (key, effect, hosts) = (key.into(), effect.into(), listed_names(&hosts));
                task.run(Operation::Kubectl(KubectlStep::RemoveTaint { key, effect, hosts }));
            }
        }
        task
    }

    /// Helm waits for the pods of an add-on, so the rollout would hang halfway.
    pub(super) fn check_open_nodes(&self, task: &mut Task) {
        let [had_one, has_one] = [self.before, self.after].map(|plan| {
            plan.hosts.iter().any(|host| !host.pool.is_empty() && host.taints.is_empty())
        });
        if !had_one || has_one {
            return;
        }

        task.ask(
            "continue only if `aic check` reports no add-on that cannot be scheduled. Otherwise, \
             first add a pool without taints, or set `tolerations` in each `addon`",
        );
        let text = "Every node has a taint, so an add-on without a toleration cannot start";
        task.effects.push(Effect::new(Rank::Outage, text, Vec::new()));
    }

    pub(super) fn has_new_taints(&self) -> bool {
        !self.changed_taints()[1].is_empty()
    }

    pub(super) fn add_taints(&self, task: &mut Task) {
        let [_, added] = self.changed_taints();
        for ([key, effect], hosts) in &added {
            let result = match *effect {
                "NoExecute" => {
                    task.actions.extend(self.checkpoints(hosts));
                    "are evicted"
                }
                "NoSchedule" => "cannot start there again, even if their local volume is there",
                _ => continue,
            };
            let text = format!("Pods that do not tolerate the new taint {key}:{effect} {result}");
            task.effects.extend(Effect::of_hosts(Rank::Risk, &text, listed_names(hosts)));
        }

        let has_new_values = !self.comparison.work.layer.changed_taints.is_empty();
        if self.has_taints_of_site() {
            task.ask_for("set these taints, unless the nodes have them:", by_pool(&added));
        } else if self.after.is_layer && (!added.is_empty() || has_new_values) {
            task.run(Operation::SetTaints);
        }
        if !added.is_empty() && self.comparison.work.addon_steps.has_local_metrics {
            task.ask(
                "if the local volume of Prometheus is on a node that gets a taint, delete its PVC \
                 and its pod after this step. That loses the stored metrics",
            );
            let text = "Prometheus loses its metrics, if a new taint closes the node of its volume";
            task.effects.push(Effect::new(Rank::Risk, text, Vec::new()));
        }
    }

    /// In a cluster that the bundle does not install, no script sets the taints of a new node.
    pub(super) fn taint_new_hosts_of_site(&self, task: &mut Task, hosts: &[&Host]) {
        if self.after.has_existing(Existing::Kubernetes) {
            let tainted = hosts.iter().filter(|host| !host.taints.is_empty());
            let names = tainted.map(|host| host.name.clone());
            task.ask_for("run `sh kubernetes/nodes/taints.sh`, which taints these hosts:", names);
        }
    }

    /// A DaemonSet that selects a pool removes its pod until its selector has changed too.
    pub(super) fn new_pool_labels(&self) -> Option<Effect> {
        if !self.comparison.work.labels_nodes {
            return None;
        }

        let mut moved = pairs(self.before, self.after);
        moved.retain(|pair| pair.old.pool != pair.new.pool && !self.is_unnamed(pair.new));
        let text = "The pool label changes, which restarts any DaemonSet pods that select it";
        Effect::of_hosts(Rank::Risk, text, moved.iter().map(|pair| pair.old.name.clone()).collect())
    }
}

fn by_pool(taints: &Hosts) -> Vec<String> {
    let mut items = Vec::new();
    for ([key, effect], hosts) in taints {
        for pool in set_of(hosts.iter().map(|host| &host.pool)) {
            items.push(format!("{key}:{effect} on the nodes of pool {pool}"));
        }
    }
    items
}
