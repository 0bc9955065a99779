//! Gives each task its effects: those of its drains, and those of the changes that it applies.

use std::collections::BTreeSet;

use rustc_hash::{FxHashMap, FxHashSet};

use super::effect::{Effect, Rank};
use super::forecast::{Stop, effect_of};
use super::play::{Event, Outcome};
use super::stages::Stage;
use super::{Action, Drainer, Rollout, Task, objects};
use crate::compare::impact::scope;
use crate::compare::{Change, Impact};
use crate::language::design::HostRole;
use crate::support::base::bundle_path::Area;

/// The deletion of these objects matters only if it causes a loss, which is listed separately.
const ENDPOINTS: [&str; 5] = ["Service", "HTTPRoute", "GRPCRoute", "TCPRoute", "Ingress"];

/// Finds the task in which a change takes effect.
#[derive(Default)]
struct Schedule {
    /// The last task that lists each object or file.
    by_name: FxHashMap<String, usize>,
    /// The first task that deletes each object.
    by_deletion: FxHashMap<String, usize>,
    drained: FxHashSet<String>,
    first_leave: Option<usize>,
}

impl Schedule {
    fn of(tasks: &[Task]) -> Self {
        let mut schedule = Self::default();
        for (index, task) in tasks.iter().enumerate() {
            schedule.by_name.extend(task.changes.iter().map(|name| (name.clone(), index)));
            schedule.drained.extend(task.events.iter().flat_map(Event::drained).cloned());
            if task.events.iter().any(|event| matches!(event, Event::Leave(_))) {
                schedule.first_leave.get_or_insert(index);
            }
            for target in task.actions.iter().filter_map(Action::deleted) {
                schedule.by_deletion.entry(target.to_string()).or_insert(index);
            }
        }
        schedule
    }

    fn task_of(&self, change: &Change) -> Option<usize> {
        if let Some(deletion) = objects::delete(change)
            && let Some(index) = self.by_deletion.get(&deletion.deleted()?.to_string())
        {
            return Some(*index);
        }
        self.by_name.get(change.deployed_name()).or(self.by_name.get(change.name())).copied()
    }
}

impl Rollout<'_> {
    /// `tasks` are those that gave the outcome.
    pub(super) fn add_effects(&self, tasks: &mut [Task], outcome: &Outcome) {
        // A change without a task of its own is done when the rollout ends.
        let end = tasks.iter().rposition(Task::has_work).filter(|last| !tasks[*last].stops());
        self.add_effects_of_changes(tasks, end);

        for task in tasks.iter_mut() {
            let effects = [self.of_hosts(task), self.evictions(task, outcome)].concat();
            task.effects.extend(effects);
        }

        let apply = tasks.iter().position(|task| task.events.contains(&Event::Apply));
        if let Some(index) = apply.or(end)
            && !self.before.hosts.is_empty()
        {
            tasks[index].effects.extend(self.lasting_effects());
        }

        for stop in &outcome.stops {
            tasks[stop.task].effects.push(effect_of(stop));
        }
    }

    fn add_effects_of_changes(&self, tasks: &mut [Task], end: Option<usize>) {
        let schedule = Schedule::of(tasks);
        let stops = self.stops_by_change();

        for change in &self.comparison.changes {
            if change.impact == Impact::None && change.notices.is_empty() {
                continue;
            }

            let fallback = match Stage::of(change) {
                // No staying host gets the file.
                Some(Stage::Hosts) => None,
                None => schedule.first_leave.or(end),
                _ => end,
            };
            let Some(index) = schedule.task_of(change).or(fallback) else { continue };
            if tasks[index].stops() {
                continue;
            }

            for text in &change.notices {
                tasks[index].effects.push(Effect::new(Rank::Risk, text, vec![title(change)]));
            }

            let stopped = stops.get(change.name()).map_or(&[][..], Vec::as_slice);
            tasks[index].effects.extend(stopped.iter().map(Stop::effect));
            let is_told = stopped.iter().any(|stop| stop.workload == change.deployed_name());
            if !is_told && !self.is_told_by_task(change, &schedule) {
                tasks[index].effects.extend(of_rule(change));
            }
        }
    }

    /// The tasks know better than a rule which hosts they disturb.
    fn is_told_by_task(&self, change: &Change, schedule: &Schedule) -> bool {
        if !matches!(change.impact, Impact::Drain | Impact::Reboot) {
            return false;
        }

        let mut hosts = change.touches.places.iter().map(|index| &self.before.hosts[*index]);
        matches!(Stage::of(change), None | Some(Stage::Network | Stage::Hosts))
            || change.file == super::eks::FILE
            || hosts.any(|host| schedule.drained.contains(&host.name))
    }

    /// What the drains and restarts of a task do to the hosts.
    fn of_hosts(&self, task: &Task) -> Vec<Effect> {
        if task.stops() {
            return Vec::new();
        }

        let listed = FxHashSet::from_iter(task.changes.iter().map(String::as_str));
        let changes = super::select(&self.comparison.changes, |change| {
            change.impact > Impact::None && listed.contains(change.name())
        });
        let reboots = changes.iter().filter(|change| change.impact == Impact::Reboot);
        let (places, _) = scope::combine(reboots.map(|change| &change.touches));
        let mut effects = self.of_drains(task, &places);

        // With three members, the others keep the quorum.
        let servers = Vec::from_iter(self.before.hosts_with(HostRole::ControlPlane));
        let is_rebooted = !effects.is_empty() && servers.iter().any(|at| places.contains(at));
        let is_reconfigured = changes.iter().any(|change| {
            change.path().is_under(Area::ControlPlane) || Stage::of(change) == Some(Stage::Upgrade)
        });
        let remaining = self.after.hosts_with(HostRole::ControlPlane).count();
        if matches!(remaining, 1 | 2) && (is_rebooted || is_reconfigured) {
            let text = "The Kubernetes API is unavailable while the control plane restarts";
            effects.push(Effect::new(Impact::RollingRestart, text, Vec::new()));
        }
        effects
    }

    /// `places` are the indices of the old hosts that reboot.
    fn of_drains(&self, task: &Task, places: &BTreeSet<usize>) -> Vec<Effect> {
        let rebooting = FxHashSet::from_iter(places.iter().map(|at| &self.before.hosts[*at].name));

        let removed = crate::compare::differences::machines::removed(self.before, self.after);
        let [removed, leaving] = [&removed, &self.leaving].map(|hosts| super::names(hosts));
        let mut effects = Vec::new();
        for event in &task.events {
            for host in event.drained() {
                let (rank, text) = match event {
                    Event::Leave(_) if removed.contains(&**host) => {
                        (Rank::LostCapacity, "Drained and removed from the cluster")
                    }
                    Event::Leave(_) if leaving.contains(&**host) => {
                        (Rank::LostCapacity, "Drained, reset and joined again")
                    }
                    Event::Leave(_) => (Rank::LostCapacity, "Drained and taken out of service"),
                    _ if task.drainer == Drainer::Installer => {
                        (Impact::Drain.into(), "Upgraded, and drained if the tool does that")
                    }
                    _ if task.impact >= Impact::Reboot && task.drainer == Drainer::Operator => (
                        Impact::Reboot.into(),
                        "Drained by an operator, and rebooted if the change needs it",
                    ),
                    _ if rebooting.contains(host) => {
                        (Impact::Reboot.into(), "Drained and rebooted")
                    }
                    _ => (Impact::Drain.into(), "Drained"),
                };
                effects.extend(Effect::of_hosts(rank, text, vec![host.clone()]));
            }
        }
        effects
    }
}

/// The effect that the rule of a change states.
fn of_rule(change: &Change) -> Option<Effect> {
    let impact = change.disruption();
    let is_old_endpoint = change.is_gone() && ENDPOINTS.contains(&change.subject.kind());
    if impact == Impact::None || change.is_unchecked || is_old_endpoint {
        return None;
    }

    let why = change.fact?.why;
    let text = match objects::is_recreated(change) {
        true => format!("deleted and recreated, because {why}"),
        false => why.to_owned(),
    };

    // Without a rule, only the fields tell the reader what to check.
    let mut subject = title(change);
    if impact == Impact::Unknown {
        subject += &change.field_list();
    }
    Some(Effect::new(impact, &text, vec![subject]))
}

pub(super) fn title(change: &Change) -> String {
    match change.file.strip_prefix("install/").and_then(|rest| rest.split_once('/')) {
        Some((release, "values.yaml" | "release.yaml")) => format!("Helm release {release}"),
        _ if change.id().is_none() && change.setting().is_none() => change.file.clone(),
        _ => change.deployed_name().to_owned(),
    }
}
