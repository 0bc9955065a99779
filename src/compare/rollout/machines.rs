//! Changes the parts, the position and the driver of machines while they are drained.

use std::collections::BTreeMap;

use serde_json::Value;

use super::effect::{Effect, Rank};
use super::operation::{NodeStep, ReadyScope};
use super::platforms::fields;
use super::stages::Stage;
use super::{Action, Rollout, Task};
use crate::compare::differences::fields::Field;
use crate::compare::differences::machines::{DRIVER, POSITION};
use crate::compare::reading::plan::Host;
use crate::language::design::Extra;

/// Describes a changed value, such as `gpus: 4 × l40s becomes 4 × h100_pcie`.
pub(super) fn change_of(name: &str, field: &Field) -> String {
    let [old, new] = [&field.old, &field.new].map(|value| {
        value.as_ref().and_then(Value::as_str).filter(|text| !text.is_empty()).unwrap_or("none")
    });
    format!("{name}: {old} becomes {new}")
}

/// What changes in each machine, by its old name.
pub(super) type Work<'a> = BTreeMap<&'a str, &'a [Field]>;

/// Whether a cable starts at a machine that is moved.
pub(super) fn moves_with_machine(work: &Work, cable: &str) -> bool {
    let fields = cable.split(' ').next().and_then(|host| work.get(host));
    fields.is_some_and(|all| all.iter().any(|field| field.path.starts_with(POSITION)))
}

pub(super) fn has_new_nics(work: &Work, host: &str) -> bool {
    work.get(host).is_some_and(|all| all.iter().any(|field| field.path.starts_with("nics")))
}

impl<'a> Rollout<'a> {
    pub(super) fn machine_work(&self) -> Work<'a> {
        let changes = self.changes(&[Stage::Machine]).into_iter();
        changes.filter_map(|change| Some((change.subject.node()?, fields(change)))).collect()
    }

    /// The instruction for machines that run no pods.
    pub(super) fn work_on(&self, work: &Work, hosts: &[&Host]) -> Option<Action> {
        let mut items = Vec::new();
        let mut has_hardware = false;
        for host in hosts {
            for field in work.get(&*host.name).copied().unwrap_or_default() {
                items.push(change_of(&format!("{} {}", host.name, field.path), field));
                has_hardware |= !field.path.starts_with(DRIVER);
            }

            let start = format!("{} ", host.name);
            let cables =
                self.comparison.work.moved_cables.iter().filter(|cable| cable.starts_with(&start));
            items.extend(cables.filter(|cable| moves_with_machine(work, cable)).cloned());
        }

        let text = match has_hardware {
            true => "switch these machines off, make these changes, and start them again:",
            false => "install the new driver, and reboot:",
        };
        (!items.is_empty()).then(|| Action::Do(text.into(), items))
    }

    pub(super) fn machines(&self) -> Task {
        let changes = self.changes(&[Stage::Machine]);
        let work = self.machine_work();
        let mut task = Task::new("Change the machines", &changes);

        let mut with_new_disks = self.touched(changes.clone());
        with_new_disks.retain(|host| {
            work.get(&*host.name)
                .is_some_and(|fields| fields.iter().any(|field| field.path.starts_with("disks")))
        });
        let names = super::listed_names(&with_new_disks);
        task.ask_for(
            "confirm that these hosts keep their boot disks. Otherwise, remove each from the \
             design and add it again, because this step installs nothing:",
            names.clone(),
        );
        task.effects.extend(Effect::of_hosts(
            Rank::Risk,
            "Any data on a removed disk is lost",
            names,
        ));

        let resting = super::select(&self.after.hosts, |host| host.maintenance);
        task.actions.extend(self.work_on(&work, &resting));

        let cables = self.cables_of_nics(&work);
        self.in_batches(&mut task, &self.touched(changes), |hosts| {
            let mut actions = Vec::from_iter(self.work_on(&work, hosts));

            // The new ports have no address until the host has its new files.
            let items = Vec::from_iter(
                hosts.iter().filter_map(|host| cables.get(&*host.name)).flatten().cloned(),
            );
            if !items.is_empty() {
                actions.push(Action::Do("change these cables:".into(), items));
                actions.extend(self.has_playbooks().then(|| self.configure(hosts, "")));
            }

            actions.push(Action::on_nodes(NodeStep::AwaitReboot, hosts));
            self.drained(hosts, actions)
        });
        task
    }

    /// Runs after the operators have their new configuration.
    pub(super) fn verify_machines(&self) -> Task {
        let changes = self.changes(&[Stage::Machine]);
        let mut task = Task {
            impact: super::Impact::None,
            ..Task::new("Verify the changed machines", &changes)
        };
        let hosts = self.touched(changes);
        if !hosts.is_empty() {
            task.actions.push(self.ready(ReadyScope::Infrastructure));
            let text = match self.after.allows(Extra::Acceptance) {
                true => {
                    "collect evidence as acceptance/README.md describes, and run `aic verify` for:"
                }
                false => "collect evidence, and run `aic verify` for:",
            };
            task.ask_for(text, super::listed_names(&hosts));
        }
        task
    }
}
