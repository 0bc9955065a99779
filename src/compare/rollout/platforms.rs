//! The work that depends on the platform or on a person's judgment. The commands follow each
//! platform's upgrade guide, and the Flux FAQ on moving objects. The tests do not execute them.

use super::objects::reasons;
use super::operation::{Operation, Target};
use super::stages::Stage;
use super::{Action, Rollout, Task};
use crate::compare::differences::fields::Field;
use crate::compare::differences::subject::Setting;
use crate::compare::reading::List;
use crate::compare::reading::plan::Host;
use crate::compare::{Change, ChangeKind, Impact};
use crate::generate::lower::install::units::prefixed;
use crate::language::design::{Capability, Existing, Line};
use crate::support::base::bundle_path::PLAN;
use crate::support::base::compact::{map_of, set_of};
use crate::support::base::escape::shell_word;
use crate::support::versions::{Pin, kubernetes_patch, minor};

const OPENSHIFT_OBJECTS: &str = "cluster/manifests/";

const NO_PROCEDURE: &str = "Changes without a known procedure";
pub(super) const NOT_EXECUTED: &str =
    "These commands of the platform have not been executed in a test.";

pub(super) fn fields(change: &Change) -> &[Field] {
    if let ChangeKind::Fields { fields, .. } = &change.what { fields } else { &[] }
}

/// The old and new value of a changed cluster setting.
pub(super) fn values(change: &Change) -> [&str; 2] {
    fields(change).first().map_or([""; 2], |field| {
        [&field.old, &field.new]
            .map(|value| value.as_ref().and_then(|value| value.as_str()).unwrap_or(""))
    })
}

fn action(line: &Line, fill: impl Fn(&str) -> String) -> Action {
    match line {
        Line::Run(text) => {
            Action::Run(Operation::OnHost { command: fill(text), unless_left_out: None })
        }
        Line::Do(text) => Action::instruction(fill(text)),
    }
}

fn address(host: &Host) -> &str {
    host.address.as_deref().unwrap_or(&host.name)
}

impl Rollout<'_> {
    /// Fills in a procedure of the distribution.
    pub(super) fn for_host(&self, lines: &[Line], host: &Host) -> Vec<Action> {
        let fill =
            |text: &str| text.replace("{host}", &host.name).replace("{address}", address(host));
        let has_command = lines.iter().any(|line| matches!(line, Line::Run(_)));
        let note = has_command.then(|| Action::Note(NOT_EXECUTED.into()));
        note.into_iter().chain(lines.iter().map(|line| action(line, fill))).collect()
    }

    /// The upgrade on a platform that manages its hosts.
    pub(super) fn platform_upgrade(&self, change: &Change) -> Vec<Action> {
        let [_, version] = values(change);
        let mut actions = self.comparison.work.eks_steps.upgrade.clone();
        let lines = if actions.is_empty() { self.after.cluster.profile().upgrade } else { &[] };
        for line in lines {
            let (Line::Run(template) | Line::Do(template)) = line;
            let text = self.fill_upgrade(template, version);
            if !template.contains("{pool}") {
                actions.push(action(line, |_| text.clone()));
                continue;
            }
            for pool in self.after.pools.iter().filter(|pool| pool.hosts > 0) {
                actions.push(action(line, |_| text.replace("{pool}", &pool.name)));
            }
        }

        if actions.is_empty() {
            return vec![Action::instruction(
                "upgrade the cluster with the tool that installed it",
            )];
        }
        actions.insert(0, Action::Note(NOT_EXECUTED.into()));
        actions
    }

    fn fill_upgrade(&self, template: &str, version: &str) -> String {
        let server = self.staying.iter().find(|host| self.after.is_server(host));
        let pinned = self.after.versions.as_ref().and_then(|all| all.get(Pin::Kubernetes.name()));
        template
            .replace(
                "{version}",
                kubernetes_patch(pinned.map_or(version, |it| it)).trim_start_matches('v'),
            )
            .replace("{minor}", &format!("1.{}", minor(version).unwrap_or_default()))
            .replace("{name}", &shell_word(&self.after.cluster.name))
            .replace("{address}", server.map_or("", |host| address(host)))
    }

    pub(super) fn platform(&self) -> Task {
        let mut changes = self.changes(&[Stage::Platform]);
        if self.after.cluster.has(Capability::Cloud) {
            changes.extend(self.changes(&[Stage::Allocation]));
        }
        changes.retain(|change| !self.is_of_host_networks(change));
        let mut task = Task::new("The platform's configuration", &changes);

        let eks = &self.comparison.work.eks_steps;
        task.actions.extend(eks.early.iter().cloned());
        if eks.late.is_empty() {
            task.effects = self.fewer_nodes();
        }
        task.effects.extend(eks.effects.clone());
        changes.retain(|change| !(eks.is_complete && change.file == super::eks::FILE));

        // Only a cluster that the bundle installs has the page of its platform.
        let is_of_site = self.after.is_layer || self.after.has_existing(Existing::Kubernetes);
        if is_of_site && changes.iter().all(|change| change.file.starts_with(OPENSHIFT_OBJECTS)) {
            let (removed, kept): (Vec<_>, Vec<_>) =
                changes.into_iter().partition(|change| matches!(change.what, ChangeKind::Removed));
            let text = "apply these objects from cluster/manifests with `oc apply -f`:";
            task.ask_for(text, reasons(&kept));
            let text = "delete these objects. Delete a MachineConfigPool last, after its nodes \
                have lost the label of its role:";
            task.ask_for(text, reasons(&removed));
            return task;
        }

        let text = match self.after.cluster.has(Capability::Cloud) {
            true if changes.iter().any(|change| change.file == "cluster/main.tf.json") => {
                "run `terraform apply` in cluster/, with the state and the variables that created \
                the cluster. Its plan shows whether these changes replace a node pool:"
            }
            true => "apply the other changed settings with your provider's tools:",
            false if changes.iter().all(|change| change.impact == Impact::None) => {
                "apply these changes as cluster/README.md describes, unless only the installer \
                reads them:"
            }
            false => {
                "apply these changes as cluster/README.md describes; the platform restarts \
                the nodes:"
            }
        };
        task.ask_for(text, reasons(&changes));
        task
    }

    pub(super) fn shrink_node_groups(&self) -> Task {
        let actions = self.comparison.work.eks_steps.late.clone();
        Task {
            actions,
            effects: self.fewer_nodes(),
            ..Task::new("Remove nodes and settings", &self.changes(&[Stage::Platform]))
        }
    }

    pub(super) fn mirror(&self) -> Task {
        let mut task = Task::new("Registry mirror", &[]);
        let text = "copy these images, and any new charts and host programs, to your mirrors:";
        let images = self.comparison.work.unmirrored.clone();
        task.ask_for(text, images);

        let mut changed = self.changes(&[Stage::Hosts]).into_iter().flat_map(fields);
        if changed
            .any(|field| field.path.starts_with("system-default-registry") && field.new.is_some())
        {
            task.ask(
                "copy the distribution's own images to the mirror. Its release lists them in \
                 k3s-images.txt or rke2-images-all.linux-ARCH.txt",
            );
        }
        task
    }

    /// What a person must decide before anything changes.
    pub(super) fn review(&self) -> Task {
        let manual = self.changes(&[Stage::Manual]);
        let risky = self.risky_changes();
        let mut task = Task::new(NO_PROCEDURE, &[&manual[..], &risky].concat());

        let text = "no command can apply these changes to the running cluster:";
        task.stop_for(text, reasons(&manual));
        let text = "a node cannot change its address. Revert an edited address, keep the assigned \
            ones with `aic lock --from OLD_BUNDLE`, or remove these hosts and add them again:";
        task.stop_for(text, self.moved_addresses());
        let text = "OpenShift cannot change the VLAN, bond or routes of a node's own network. \
            Revert that change, or remove these hosts and add them again:";
        task.stop_for(text, self.hosts_with_new_network());
        task.ask_for(
            "confirm that these changes are safe now, because later steps apply them:",
            reasons(&risky),
        );
        let text = "no step moves a node-local volume. Confirm that its data is safe:";
        task.ask_for(text, self.stranded_data());

        if !task.stops() && risky.iter().all(|change| change.impact == Impact::Rebuild) {
            task.title = "Changes that move data".into();
        }
        // Without such changes, only moved addresses and local volumes can give the task work.
        if task.changes.is_empty() {
            task.impact = Impact::Rebuild;
            task.changes.push(PLAN.into());
        }
        task
    }

    /// The changes that later steps apply, although they can do harm.
    fn risky_changes(&self) -> Vec<&Change> {
        let released = self.released_rails();
        let mut risky = Vec::new();
        for &(stage, change) in &self.stages {
            if !matches!(stage, Stage::Manual | Stage::HandOver)
                && !released.iter().any(|known| std::ptr::eq(*known, change))
                && matches!(change.disruption(), Impact::Unknown | Impact::Rebuild)
            {
                risky.push(change);
            }
        }
        risky
    }

    fn stranded_data(&self) -> Vec<String> {
        let losses = self.comparison.losses.iter();
        let local = losses.filter(|loss| loss.topic == crate::compare::Topic::LocalData);
        local.map(|loss| loss.message.clone()).collect()
    }

    fn moved_addresses(&self) -> Vec<String> {
        let before = map_of(self.before.hosts.iter().map(|host| (&host.name, &host.address)));
        let mut moved = Vec::new();
        for host in &self.staying {
            if let Some(Some(old)) = before.get(&host.name)
                && let Some(new) = &host.address
                && old != new
            {
                moved.push(format!("{}: {old} becomes {new}", host.name));
            }
        }
        moved
    }

    /// Stops a GitOps controller from pruning objects that get a new owner.
    pub(super) fn hand_over(&self) -> Task {
        let changes = self.changes(&[Stage::HandOver]);
        let mut task = Task::new("Hand over GitOps ownership before you merge", &changes);

        let named = |setting| changes.iter().find(|change| change.setting() == Some(&setting));
        if let Some(change) = named(Setting::Gitops) {
            let [old_controller, _] = values(change);
            detach_controller(&mut task, old_controller);
            return task;
        }

        if !self.comparison.work.renamed_units.is_empty() {
            suspend_units(&mut task, &self.comparison.work.renamed_units);
            task.actions.push(self.push());
            return task;
        }

        let controller = self.comparison.controller;
        match named(Setting::Layout).map(|change| change.impact) {
            Some(Impact::None) => replace_root(&mut task),
            Some(_) => {
                detach_controller(&mut task, controller);
                return task;
            }
            None => {}
        }

        let mut moves = changes.clone();
        moves.retain(|change| change.setting() != Some(&Setting::Layout));
        if !moves.is_empty() && controller == "flux" {
            move_between_kustomizations(&mut task, &moves, self.comparison.work.has_prefixed_units);
        } else if !moves.is_empty() {
            move_between_applications(&mut task, &moves);
        }
        task
    }
}

/// The mirrored images that only the new bundle lists.
pub(crate) fn unmirrored(sides: [&crate::compare::Side; 2]) -> Vec<String> {
    let [old, new] = sides.map(|side| {
        let text = side.list(List::Images);
        let rows = text.columns(["image", "mirror"]);
        let mirrored = rows.filter(|[image, mirror]| {
            !image.starts_with('#') && !mirror.is_empty() && image != mirror
        });
        Vec::from_iter(mirrored.map(|[image, mirror]| format!("{image} to {mirror}")))
    });
    new.into_iter().filter(|image| !old.contains(image)).collect()
}

fn detach_controller(task: &mut Task, controller: &str) {
    if controller == "flux" {
        task.note("Workloads and Helm releases keep running without Flux.");
        task.run_verbatim("flux uninstall");
    } else {
        task.ask(
            "delete the root Application, then each Application in the old \
            install/argocd/applications.yaml and units.yaml, with \
            `argocd app delete NAME --cascade=false`",
        );
    }
    task.actions.push(Action::Push { wait: "follow install/README.md".into() });
}

fn replace_root(task: &mut Task) {
    task.note("The new root Application reports an error until you push the new bundle.");
    task.ask("run `sh install/argocd/connect.sh REPOSITORY` with the URL of your Git repository");
}

fn move_between_applications(task: &mut Task, changes: &[&Change]) {
    task.ask("stop the root Application with `argocd app set ROOT --sync-policy none`");

    let moves = set_of(changes.iter().copied().map(values));
    for old in set_of(moves.iter().map(|[old, _]| old)) {
        task.run_verbatim(format!("argocd app delete aic-{old} --cascade=false --yes"));
    }

    task.actions.push(Action::Push { wait: "merge the change".into() });
    for new in set_of(moves.iter().map(|[_, new]| new)) {
        let root = format!("argocd app sync ROOT --resource argoproj.io:Application:aic-{new}");
        task.ask(format!("run `{root}`"));
        task.run_verbatim(format!("argocd app wait aic-{new} --sync"));
    }
    task.ask("run `sh install/argocd/connect.sh REPOSITORY`, which starts the root again");
}

/// Flux prunes nothing when it deletes a suspended Kustomization. Source:
/// fluxcd/kustomize-controller, `finalizerShouldDeleteResources`.
fn suspend_units(task: &mut Task, units: &[String]) {
    for unit in units {
        let kind = "kustomization.kustomize.toolkit.fluxcd.io";
        task.run(Operation::CheckOwner(Target::namespaced(kind, "flux-system", unit)));
        let unit = shell_word(unit);
        task.run_verbatim(format!(
            "kubectl patch {kind} {unit} -n flux-system --field-manager=aic-owner --type merge \
            --patch '{{\"spec\":{{\"suspend\":true}}}}'"
        ));
    }
}

fn move_between_kustomizations(task: &mut Task, changes: &[&Change], has_prefix: bool) {
    let name = |unit: &str| if has_prefix { prefixed(unit) } else { unit.to_owned() };
    let moves = set_of(changes.iter().map(|change| values(change).map(name)));
    for [old, _] in &moves {
        task.ask(format!(
            "in a separate commit, set `prune: false` on Kustomization `{old}`, and \
            confirm it with `flux export kustomization {old}`"
        ));
    }
    task.actions
        .push(Action::Push { wait: "merge the change with `prune: false` still set".into() });

    for [old, new] in moves {
        task.run_verbatim(format!("flux reconcile kustomization {old} --with-source"));
        task.run_verbatim(format!("flux reconcile kustomization {new}"));
    }
    task.ask("run `aic build` and commit it, to prune again");
}
