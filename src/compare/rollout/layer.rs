//! What the rollout of a layer needs besides the operations of every bundle: the facts for its
//! commands, and the steps between a layer and another kind of bundle.

use std::collections::BTreeSet;

use super::operation::{Operation, OwnerCheck, Target};
use super::{Action, Rollout, Task, commands};
use crate::compare::differences::machines::{Pair, pairs};
use crate::compare::impact::gpu_values;
use crate::compare::reading::releases::{mark, releases};
use crate::compare::{Comparison, Side};
use crate::support::base::folder::Folder;
use crate::support::versions::GPU_OPERATOR;

/// Empty unless the new bundle is a layer.
#[derive(Debug, Default)]
pub(crate) struct LayerWork {
    /// The value of the label that names the owner.
    pub(super) mark: String,
    pub(super) labels_nodes: bool,
    /// The rows of `install/waits.tsv`.
    pub(super) waits: Vec<[String; 3]>,
    /// The keys of the taints whose value changes on a node.
    pub(super) changed_taints: BTreeSet<String>,
    pub(super) gpu_operator_namespace: Option<String>,
    /// The releases of a layer of 0.13, whose commands set no label.
    unmarked_releases: Vec<Target>,
}

impl LayerWork {
    pub fn between(comparison: &Comparison, [old, new]: [&Side; 2]) -> Self {
        let Comparison { before, after, .. } = comparison;
        if !after.is_layer {
            return Self::default();
        }

        let mut unmarked_releases = Vec::new();
        if before.is_layer_without_script() {
            // A chart that Helm only renders has no namespace.
            for (name, release) in releases(old).iter().filter(|(_, it)| !it.namespace.is_empty()) {
                unmarked_releases.push(Target::release(&release.namespace, name));
            }
        }

        let mut changed_taints = BTreeSet::new();
        for Pair { old, new } in pairs(before, after) {
            for (was, is) in
                old.taints.iter().flat_map(|was| new.taints.iter().map(move |is| (was, is)))
            {
                if was.get("key") == is.get("key") && was.get("value") != is.get("value") {
                    changed_taints.extend(is.get("key").map(str::to_owned));
                }
            }
        }

        Self {
            mark: mark(new).unwrap_or_default(),
            labels_nodes: new.labels_nodes(),
            waits: new.waits(),
            changed_taints,
            gpu_operator_namespace: releases(new).remove(GPU_OPERATOR.name).map(|it| it.namespace),
            unmarked_releases,
        }
    }
}

impl Rollout<'_> {
    /// Replaces each operation with its steps for a layer.
    pub(super) fn write_for_layer(&self, tasks: &mut Vec<Task>) {
        let written = |action: Action| match action.operation() {
            Some(operation) => commands::layer::steps(operation, &self.comparison.work.layer),
            None => vec![action],
        };

        for task in tasks.iter_mut() {
            task.actions =
                std::mem::take(&mut task.actions).into_iter().flat_map(written).collect();
            task.checks = std::mem::take(&mut task.checks).into_iter().flat_map(written).collect();
        }
        tasks.retain(Task::has_work);
    }

    /// The first page of 0.13 also let a site keep its own release, with our values in it. So only
    /// a person knows whose a release is.
    pub(super) fn take_over_charts(&self) -> Task {
        let releases = &self.comparison.work.layer.unmarked_releases;
        let mut task = Task::new("Give the charts this design's label", &[]);
        if releases.is_empty() {
            return task;
        }

        task.back = "nothing is needed, because only the labels of the releases change";
        task.ask_for(
            "confirm that you installed these charts with the commands of the earlier README.md. \
            If your site manages one, stop, and start again with `--skip-chart NAME`, or with its \
            name in the variable AIC_SKIP_CHARTS:",
            releases.iter().map(|release| release.name.clone()),
        );
        let check = OwnerCheck { marks: true, unmarked: releases.clone(), ..OwnerCheck::default() };
        task.run(Operation::CheckOwners(check));
        task
    }

    /// The first task of a bundle that takes over from a layer.
    pub(super) fn end_of_layer(&self) -> Option<Task> {
        if !self.before.is_layer || self.after.is_layer {
            return None;
        }

        let mut task = Task::new("Hand the charts over to the scripts", &[]);
        task.ask(
            "list each chart that you keep managing in `existing`, and build again. The next \
            steps stop at the others, until you pass the `--adopt` that they print",
        );
        let mut changes = self.comparison.changes.iter();
        if changes.any(|change| change.file == gpu_values::FILE && !change.is_released) {
            task.ask(
                "annotate the ClusterPolicy, and the ConfigMaps that it names, with \
                `helm.sh/resource-policy=keep`. Otherwise, the upgrade of the chart deletes them",
            );
        }
        Some(task)
    }

    /// The earlier bundle has applied the objects that the chart of a layer creates.
    pub(super) fn pass_policy_to_chart(&self) -> Option<Action> {
        let mut released = self.comparison.changes.iter().filter(|change| change.is_released);
        let has_policy = released.any(|change| change.path().is_in(Folder::Gpu));
        let has_chart = self.comparison.work.layer.gpu_operator_namespace.is_some();

        let text = "upgrade the GPU Operator once yourself, with the values in install/ and with \
            `--take-ownership`, because its chart now creates the ClusterPolicy and its \
            ConfigMaps. If you keep the release `node-feature-discovery`, first list \
            `node_feature_discovery` in `existing`";
        (self.after.becomes_layer(self.before) && has_policy && has_chart)
            .then(|| Action::instruction(text))
    }
}
