//! Removes the labels of nodes that `kubernetes/nodes/apply.sh` no longer reaches.

use std::collections::{BTreeMap, BTreeSet};

use super::Action;
use super::gpus::{NO_PARTITIONS, relabel_selected};
use super::operation::{KubectlStep, NodeChoice};
use crate::compare::differences::machines::MIG_LABEL;
use crate::compare::impact::hosts::{MIG_SWITCHED, UNLABELLED};
use crate::compare::{Change, ChangeKind, Comparison, Side};
use crate::support::base::compact::set_of;

#[derive(Debug, Default)]
pub(crate) struct LabelSteps {
    /// The selector of each pool whose nodes are labelled without their names.
    selectors: BTreeMap<String, String>,
    actions: Vec<Action>,
}

/// Whether a Node object has left the bundle, although its host stays.
pub(super) fn is_unlabelled(change: &Change) -> bool {
    change.what == ChangeKind::Removed
        && (change.follows(UNLABELLED) || change.follows(MIG_SWITCHED))
}

impl LabelSteps {
    pub(crate) fn between(comparison: &Comparison, [old, new]: [&Side; 2]) -> Self {
        let mut steps = Self::default();
        for pool in &comparison.before.pools {
            let selectors = [old, new].map(|side| side.node_selector(&pool.name));
            steps.remove_labels(comparison, old, &pool.name, &selectors);

            if let [old, new] = selectors
                && let Some(selector) = new.or(old)
            {
                steps.selectors.insert(pool.name.clone(), selector);
            }
        }
        steps
    }

    pub(super) fn selector(&self, pool: &str) -> Option<&str> {
        self.selectors.get(pool).map(String::as_str)
    }

    /// What must happen before `apply.sh` runs.
    pub(super) fn actions(&self) -> impl Iterator<Item = Action> {
        self.actions.iter().cloned()
    }

    fn remove_labels(
        &mut self,
        comparison: &Comparison,
        old: &Side,
        pool: &str,
        selectors: &[Option<String>; 2],
    ) {
        let file = format!("kubernetes/nodes/{pool}.yaml");
        let of_pool = comparison.changes.iter().filter(|change| change.file == file);
        let unlabelled = of_pool.filter(|change| is_unlabelled(change));
        let names = set_of(unlabelled.filter_map(|change| Some(&*change.id()?.name)));

        match selectors {
            [Some(before), Some(after)] if before != after => {
                let keys = set_of(old_labels(old, &file).into_values().flatten());
                for leaving in differences(before, after) {
                    if keys.contains(MIG_LABEL) {
                        self.actions.push(relabel_selected(&leaving, Some(NO_PARTITIONS), false));
                    }
                    self.remove(NodeChoice::Selected(leaving), &keys);
                }

                let host = comparison.after.hosts.iter().find(|host| host.pool == pool);
                if let Some(layout) = host.and_then(|host| host.labels.get(MIG_LABEL)) {
                    for joining in differences(after, before) {
                        self.actions.push(relabel_selected(&joining, Some(layout), false));
                    }
                }
            }
            _ if names.is_empty() => {}
            [selector, _] => {
                let mut labels = old_labels(old, &file);
                for host in comparison.after.hosts.iter().filter(|host| names.contains(&*host.name))
                {
                    let mut keys = labels.remove(&host.name).unwrap_or_default();
                    keys.retain(|key| host.labels.get(key).is_none());

                    let nodes = match selector {
                        Some(selector) => NodeChoice::Selected(selector.clone()),
                        None => NodeChoice::Named(host.name.clone()),
                    };
                    self.remove(nodes, &keys);
                }
            }
        }
    }

    fn remove(&mut self, nodes: NodeChoice, keys: &BTreeSet<String>) {
        // The step that removes the partitions has set that label, and it must stay.
        let keys = Vec::from_iter(keys.iter().filter(|key| *key != MIG_LABEL).cloned());
        if keys.is_empty() {
            return;
        }

        let command = Action::kubectl(KubectlStep::RemoveLabels { nodes, keys });
        if !self.actions.contains(&command) {
            self.actions.push(command);
        }
    }
}

/// Selectors that together find the nodes which match `first`, but lack a label of `second`.
fn differences(first: &str, second: &str) -> Vec<String> {
    let others = second.split(',').filter(|label| first.split(',').all(|shared| shared != *label));
    others.map(|label| format!("{first},{}", label.replacen('=', "!=", 1))).collect()
}

/// The keys of the labels that the old bundle sets, by host.
fn old_labels(old: &Side, file: &str) -> BTreeMap<String, BTreeSet<String>> {
    let mut out = BTreeMap::new();
    for object in old.objects(file) {
        let metadata = &object.value["metadata"];
        let keys = metadata["labels"].as_object().into_iter().flat_map(|all| all.keys().cloned());
        out.insert(metadata["name"].as_str().unwrap_or_default().to_owned(), keys.collect());
    }
    out
}
