//! Repartitions GPUs and restarts their drivers.

use super::operation::{KubectlStep, NodeStep, Operation, ReadyScope};
use super::platforms::fields;
use super::stages::Stage;
use super::{Action, Rollout, Task, any_in, select};
use crate::compare::differences::fields::{Field, Step};
use crate::compare::differences::machines::{MIG_LABEL, MIG_LAYOUTS, repartitioned};
use crate::compare::impact::hosts::MIG_SWITCHED;
use crate::compare::impact::{gpu_driver, gpu_values};
use crate::compare::reading::plan::Host;
use crate::compare::{Change, ChangeKind, Impact};
use crate::k8s::manifests::kinds;
use crate::language::design::Capability;
use crate::support::base::folder::Folder;
use crate::support::base::names::count_of;
use crate::support::versions::GPU_OPERATOR;

/// The layout without MIG.
pub(super) const NO_PARTITIONS: &str = "all-disabled";

/// Whether only a restart of the driver pods applies the change.
pub(super) fn restarts_driver(change: &Change) -> bool {
    let is_setting = |field: &Field| {
        gpu_driver::is_of_driver(field) && !field.path.starts_with("spec.driver.enabled")
    };
    let is_in_policy = change.is(kinds::CLUSTER_POLICY) && fields(change).iter().any(is_setting);
    let is_in_driver = change.is(kinds::NVIDIA_DRIVER) && !fields(change).is_empty();
    let is_in_module = change.file.ends_with("/kernel-module-params.yaml");
    let is_in_values =
        change.file == gpu_values::FILE && fields(change).iter().any(gpu_driver::is_of_driver);
    change.impact == Impact::Drain && (is_in_policy || is_in_driver || is_in_module || is_in_values)
}

/// The new MIG layout of a Node.
fn layout(change: &Change) -> Option<&str> {
    if !change.is(kinds::NODE) {
        return None;
    }

    let new = match &change.what {
        ChangeKind::Added { value } if change.follows(MIG_SWITCHED) => {
            value["metadata"]["labels"].get(MIG_LABEL)
        }
        ChangeKind::Removed if change.follows(MIG_SWITCHED) => None,
        _ => fields(change).iter().find(|field| is_layout(field))?.new.as_ref(),
    };
    Some(new.and_then(|value| value.as_str()).unwrap_or(NO_PARTITIONS))
}

fn is_layout(field: &Field) -> bool {
    matches!(field.path.0.last(), Some(Step::Key(key)) if key == MIG_LABEL)
}

fn layout_of<'a>(host: &Host, changes: &[&'a Change]) -> Option<&'a str> {
    layout(changes.iter().find(|change| change.name_if(kinds::NODE) == Some(&host.name))?)
}

/// Whether a node also gets another label, such as its pool or its plugin's configuration.
fn has_other_labels(host: &Host, changes: &[&Change]) -> bool {
    let nodes = changes.iter().filter(|change| change.name_if(kinds::NODE) == Some(&host.name));
    let mut changed = nodes.flat_map(|node| fields(node));
    changed.any(|field| field.path.starts_with("metadata.labels") && !is_layout(field))
}

/// Sets the layout of a node, and waits until the MIG manager reports a new success.
fn relabel(host: &Host, layout: Option<&str>) -> Vec<Action> {
    let step =
        KubectlStep::SetMigLayout { host: host.name.clone(), layout: layout.map(Into::into) };
    let mut actions = vec![Action::kubectl(step)];

    // The manager reads a changed layout of the same name only when it starts.
    if layout.is_none() {
        actions.push(Action::on_nodes(NodeStep::RestartMigManager, &[host]));
    }
    actions.push(Action::on_nodes(NodeStep::AwaitPartitions, &[host]));
    actions
}

/// Repartitions the nodes that match a selector, one at a time.
pub(super) fn relabel_selected(
    selector: &str,
    layout: Option<&str>,
    stops_gpu_pods: bool,
) -> Action {
    let (selector, layout) = (selector.to_owned(), layout.map(str::to_owned));
    Action::Run(Operation::Repartition { selector, layout, stops_gpu_pods })
}

impl Rollout<'_> {
    /// The plugin watches only its node's label. Source: NVIDIA/k8s-device-plugin,
    /// cmd/config-manager.
    pub(super) fn restart_device_plugin(&self, change: &Change) -> Option<Action> {
        let (settings, namespace) = match &*change.file {
            "kubernetes/gpu/device-plugin-config.yaml" => ("data", change.namespace()?),
            gpu_values::FILE => {
                let namespace = self.comparison.work.layer.gpu_operator_namespace.as_deref()?;
                ("devicePlugin.config.data", namespace)
            }
            _ => return None,
        };

        let is_edited = fields(change).iter().any(|field| field.path.starts_with(settings));
        let namespace = namespace.to_owned();
        is_edited.then(|| Action::kubectl(KubectlStep::RestartDevicePlugin { namespace }))
    }

    /// A layer has its MIG layouts in the values of the chart.
    fn layouts_in_values(&self) -> Vec<&Change> {
        select(self.changes(&[Stage::Operators]), |change| {
            change.file == gpu_values::FILE && fields(change).iter().any(gpu_values::is_of_layouts)
        })
    }

    /// Without any layout, the new values would stop the manager that must remove the partitions.
    fn upgrade_layouts_in_values(&self) -> Option<Action> {
        let mut layouts = self.after.hosts.iter().filter_map(|host| host.labels.get(MIG_LABEL));
        let keeps_manager = layouts.any(|layout| layout != NO_PARTITIONS);
        (self.after.is_layer && keeps_manager && !self.layouts_in_values().is_empty())
            .then_some(Action::Run(Operation::UpgradeChart(GPU_OPERATOR.name)))
    }

    pub(super) fn changes_mig_labels(&self) -> bool {
        self.changes(&[Stage::Objects]).into_iter().any(|change| layout(change).is_some())
    }

    /// The MIG manager tries a label only once, so the layout must exist before a new node gets it.
    /// The first GPU hosts have no manager until the GPU Operator is installed.
    pub(super) fn layouts_of_new_nodes(&self) -> Task {
        let changes = select(self.changes(&[Stage::Objects]), |change| change.file == MIG_LAYOUTS);
        let has_operator = self.before.hosts.iter().any(|host| self.before.gpus(host) > 0);

        let mut task = Task::new("Add the MIG layouts", &[]);
        if !changes.is_empty() && has_operator && self.gains_nodes() {
            task.changes.push(MIG_LAYOUTS.into());
            task.actions.push(self.apply("kubernetes/gpu"));
        }
        if has_operator && self.gains_nodes() {
            task.actions.extend(self.upgrade_layouts_in_values());
        }
        task
    }

    /// The MIG manager repartitions a node as soon as its label changes.
    pub(super) fn partitions(&self) -> Task {
        let all = self.changes(&[Stage::Objects]);
        let has_edited_layout = !repartitioned(self.before, self.after).is_empty();
        let mut changes = select(all.clone(), |change| {
            layout(change).is_some() || has_edited_layout && change.file == MIG_LAYOUTS
        });

        if has_edited_layout || !changes.is_empty() {
            changes.extend(self.layouts_in_values());
        }
        let hosts = self.touched(changes.clone());
        let unnamed = self.touched_without_names(&changes);

        let updates = self.changes(&[Stage::Workloads]);
        let updated =
            [self.touched(updates.clone()), self.touched_without_names(&updates)].concat();
        let updated_pools = Vec::from_iter(updated.iter().map(|host| &host.pool));

        // Without layouts, the new ClusterPolicy stops the manager that must remove the partitions.
        let mut removed = self.changes(&[Stage::Removal]).into_iter();
        let keeps_manager = removed.all(|change| change.file != MIG_LAYOUTS);
        let has_nodes = !hosts.is_empty() || !unnamed.is_empty();

        let mut task = Task::new("Partition the GPUs", &changes);
        if has_nodes && keeps_manager && any_in(&all, Folder::Gpu) {
            task.actions.push(self.apply("kubernetes/gpu"));
        }
        if has_nodes {
            task.actions.extend(self.upgrade_layouts_in_values());
        }

        for host in unnamed {
            let Some(selector) = self.comparison.work.label_steps.selector(&host.pool) else {
                task.ask(format!(
                    "on one node of pool {} after another: drain it, set a changed label \
                    {MIG_LABEL} or else delete its MIG manager pod, and uncordon it after \
                    {MIG_LABEL}.state is `success`",
                    host.pool
                ));
                continue;
            };
            let releases_gpus = updated_pools.contains(&&host.pool);
            task.actions.push(relabel_selected(selector, layout_of(host, &changes), releases_gpus));
        }

        self.in_batches(&mut task, &hosts, |hosts| {
            let mut actions = Vec::new();
            for host in hosts {
                actions.extend(relabel(host, layout_of(host, &changes)));

                // With the old labels, pods could return and request GPUs that no longer exist.
                if self.comparison.work.labels_nodes && has_other_labels(host, &changes) {
                    actions.push(Action::Run(Operation::LabelNodes(Some(host.name.clone()))));
                }
            }

            // The old pods fit on fewer and fewer nodes, so their budget would block a drain.
            let mut all = vec![
                Action::Note(
                    "Outage: pods that need a removed profile wait for their update.".into(),
                ),
                Action::on_nodes(NodeStep::StopGpuPods, hosts),
            ];
            if hosts.iter().all(|host| !updated_pools.contains(&&host.pool)) {
                all.clear();
            }
            all.extend(self.drained(hosts, actions));
            all
        });
        task
    }

    /// A GitOps controller starts new pods at the push, before any driver has restarted.
    pub(super) fn driver_before_workloads(&self) -> Task {
        let mut task = Task::new("Check the order of the driver and the workloads", &[]);
        let is_pushed = matches!(self.apply("kubernetes/gpu"), Action::Push { .. });
        if is_pushed
            && self.changes(&[Stage::Objects]).into_iter().any(restarts_driver)
            && !self.changes(&[Stage::Workloads]).is_empty()
        {
            task.ask(
                "confirm that the changed workloads run on the old GPU driver. Otherwise, roll \
                out the driver in a commit of its own first",
            );
        }
        task
    }

    /// Restarts the GPU driver on the affected hosts.
    pub(super) fn driver(&self) -> Task {
        let stages = [Stage::Operators, Stage::Objects, Stage::Removal];
        let changes = select(self.changes(&stages), restarts_driver);
        let mut task = Task::new("Restart the GPU driver", &changes);
        task.checks.push(self.ready(ReadyScope::Infrastructure));

        // The design does not name the nodes of a cloud, so the script finds them.
        if self.after.cluster.has(Capability::Cloud)
            && !changes.is_empty()
            && self.comparison.installs_driver
        {
            task.actions.push(Action::on_nodes(NodeStep::RestartDriver, &[]));
        }

        let hosts = self.touched(changes);
        self.in_batches(&mut task, &hosts, |hosts| self.restart_driver(hosts));
        task
    }

    fn restart_driver(&self, hosts: &[&Host]) -> Vec<Action> {
        if self.comparison.installs_driver {
            let mut actions = self.guards(hosts);
            actions.push(Action::on_nodes(NodeStep::RestartDriver, hosts));
            return actions;
        }
        self.install_driver(hosts)
    }

    fn install_driver(&self, hosts: &[&Host]) -> Vec<Action> {
        let text =
            format!("install the new driver on {}, and reboot", count_of(hosts.len(), "host"));
        self.drained(
            hosts,
            vec![Action::instruction(text), Action::on_nodes(NodeStep::AwaitReboot, hosts)],
        )
    }
}
