//! Upgrades Kubernetes.

use super::effect::{Effect, Rank};
use super::hosts::{in_parallel, limit};
use super::stages::Stage;
use super::{Action, Impact, Rollout, Task, listed_names, names, select};
use crate::compare::reading::plan::Host;
use crate::generate::lower::provision::Phase;
use crate::language::design::Capability;

impl Rollout<'_> {
    /// Upgrades Kubernetes with the steps of the install plan, or else with the platform's
    /// procedure. The task is empty if there is no upgrade.
    pub(super) fn upgrade(&self) -> Task {
        let mut changes = self.changes(&[Stage::Upgrade]);
        let Some(&version_change) = changes.first() else { return Task::new("No upgrade", &[]) };
        // upgrade.yml also applies the host settings.
        if self.has_playbooks() {
            changes.extend(self.changes(&[Stage::Hosts]));
        }

        let mut task = Task::new("Upgrade Kubernetes", &changes);
        task.back = "follow the platform's procedure if it has one, or else restore a backup";
        task.checks.extend(self.etcd_check());

        let absent = self.servers_in_maintenance();
        if !absent.is_empty() {
            let text = "an upgrade needs all control plane hosts. Return these from maintenance:";
            task.stop_for(text, listed_names(&absent));
            return task;
        }

        for chart in &self.comparison.work.addon_steps.undocumented {
            let text = "Not documented for the new Kubernetes version, so test these first";
            task.effects.push(Effect::new(Rank::Risk, text, vec![chart.clone()]));
        }

        task.ask_for("start these hosts:", listed_names(&self.returning_hosts()));

        let steps = self.upgrade_steps();
        if steps.is_empty() {
            task.actions.extend(self.platform_upgrade(version_change));
            task.drainer = super::Drainer::Installer;
            task.drains_each(&self.staying);
            task.effects.extend(self.replaced_cloud_nodes());
            return task;
        }

        task.back = "a minor upgrade cannot be undone; restore a backup or recreate the cluster";
        let text = "The bundle cannot undo the upgrade, except by a restore or a new cluster";
        task.effects.push(Effect::new(Rank::Risk, text, Vec::new()));
        if self.has_playbooks() {
            self.upgrade_by_playbook(&mut task, &steps);
        } else {
            self.upgrade_by_hand(&mut task, &steps);
        }
        task
    }

    /// The rollout cannot name the nodes of a cloud, so no drain of them is played.
    fn replaced_cloud_nodes(&self) -> Option<Effect> {
        if !self.after.cluster.has(Capability::Cloud) {
            return None;
        }

        let text = "Drained and replaced, which evicts their pods and any jobs of users";
        let hosts = self.before.hosts.iter().map(|host| host.name.clone()).collect();
        Effect::of_hosts(Impact::Drain, text, hosts)
    }

    fn returning_hosts(&self) -> Vec<&Host> {
        let staying = names(&self.staying);
        select(&self.before.hosts, |host| host.maintenance && staying.contains(&*host.name))
    }

    fn upgrade_steps(&self) -> Vec<String> {
        let steps =
            self.comparison.install.steps.iter().filter(|step| step.phase == Phase::Upgrade);
        steps.map(|step| format!("on {}: {}", step.hosts(), step.run)).collect()
    }

    fn upgrade_by_playbook(&self, task: &mut Task, steps: &[String]) {
        for step in steps {
            task.note(format!("upgrade.yml runs {step}"));
        }
        let (servers, workers): (Vec<&Host>, Vec<&Host>) =
            self.staying.iter().partition(|host| self.after.is_server(host));

        task.actions.push(Action::Batch("the control plane, one host at a time".into()));

        task.drains_each(&servers);
        task.actions.extend(self.checkpoints(&servers));
        task.actions.push(Action::playbook(&format!("upgrade.yml --limit {}", limit(&servers))));

        self.in_batches(task, &workers, |hosts| {
            let arguments = format!("upgrade.yml --limit {}{}", limit(hosts), in_parallel(hosts));
            vec![Action::playbook(&arguments)]
        });
    }

    fn upgrade_by_hand(&self, task: &mut Task, steps: &[String]) {
        self.in_batches(task, &self.staying, |hosts| {
            let text = format!("upgrade {} (see control-plane/README.md):", limit(hosts));
            self.drained(hosts, vec![Action::Do(text, steps.to_vec())])
        });
    }
}
