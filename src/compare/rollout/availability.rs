//! The effects on clients and on spare capacity, which the two plans show.

use std::collections::BTreeSet;

use super::effect::{Effect, Rank};
use super::play::{Event, Outcome};
use super::{Rollout, Task};
use crate::compare::reading::plan::{Host, Plan, Route};
use crate::language::design::HostRole;
use crate::support::base::compact::set_of;
use crate::support::base::names::list_of;

fn risk(text: &str, subject: &str) -> Effect {
    Effect::new(Rank::Risk, text, vec![subject.into()])
}

fn routes(plan: &Plan) -> impl Iterator<Item = &Route> {
    plan.gateways.iter().flat_map(|gateway| &gateway.routes)
}

/// Each kind of device, with something that its failure stops.
fn single_failures(plan: &Plan) -> Option<BTreeSet<(&String, &String)>> {
    let points = plan.single_points_of_failure.as_ref()?.iter();
    Some(set_of(points.flat_map(|point| point.stops.iter().map(|what| (&point.kind, what)))))
}

impl Rollout<'_> {
    fn may_hold_metrics(&self, host: &Host) -> bool {
        self.comparison.work.addon_steps.has_local_metrics && host.taints.is_empty()
    }

    /// The pod of Prometheus would stay pending after the host of its local volume has left.
    pub(super) fn move_metrics(&self, task: &mut Task, leaving: &[&Host]) {
        let holders = super::select(leaving.to_vec(), |host| self.may_hold_metrics(host));
        let names = super::listed_names(&holders);
        if names.is_empty() {
            return;
        }

        let text = format!(
            "if the first command shows a pod of Prometheus on {}, run the others with that pod \
             and with the PVC whose name ends with the pod's name:",
            list_of(&names, "or")
        );
        let commands = [
            "kubectl -n monitoring get pods,pvc -o wide",
            &format!("kubectl cordon {}", names.join(" ")),
            "kubectl -n monitoring delete pvc PVC --wait=false",
            "kubectl -n monitoring delete pod POD",
        ];
        task.ask_for(&text, commands.map(str::to_owned));

        let text = "Prometheus loses its metrics, if its local volume is on a host that leaves";
        task.effects.push(Effect::new(Rank::Risk, text, Vec::new()));
    }

    /// What a task's drains disturb, apart from the workloads that lose all their pods.
    pub(super) fn evictions(&self, task: &Task, outcome: &Outcome) -> Vec<Effect> {
        let drained = set_of(task.events.iter().flat_map(Event::drained).map(String::as_str));
        if drained.is_empty() {
            return Vec::new();
        }

        let mut effects = Vec::new();
        let stopped = set_of(outcome.stops.iter().map(|stop| stop.workload.title()));
        for workload in &self.before.workloads {
            let title = workload.title();
            let is_server = self.comparison.servers[0].get(&title).is_some();
            if is_server
                && !stopped.contains(&title)
                && !workload.candidates().is_disjoint(&drained)
            {
                effects
                    .push(risk("Any pods on a drained host are evicted, and start again", &title));
            }
        }

        let hosts = super::select(&self.before.hosts, |host| drained.contains(&*host.name));
        let has_gpus = hosts.iter().any(|host| self.before.gpus(host) > 0);
        let is_away = |host: &Host| {
            host.maintenance
                && drained.contains(&*host.name)
                && self.after.has_role(host, HostRole::Storage)
        };
        let stops_metrics = hosts.iter().any(|host| self.may_hold_metrics(host));
        for (applies, text) in [
            (
                has_gpus && !self.before.queues.is_empty(),
                "A drain also evicts any jobs that users have submitted to the host",
            ),
            (
                stops_metrics,
                "Metrics and alerts stop if the host with the volume of Prometheus is drained",
            ),
            (
                self.after.hosts.iter().any(is_away),
                "Data may have fewer copies while the storage host is off",
            ),
        ] {
            effects.extend(applies.then(|| Effect::new(Rank::Risk, text, Vec::new())));
        }

        effects.extend(self.waits_for_copies(&drained));
        effects
    }

    /// `operate.sh storage` stops a drain until other running hosts have all data.
    fn waits_for_copies(&self, drained: &BTreeSet<&str>) -> Option<Effect> {
        let all = self.after.hosts.iter().filter(|it| self.after.has_role(it, HostRole::Storage));
        let (away, running): (Vec<&Host>, Vec<&Host>) = all.partition(|host| host.maintenance);
        if away.is_empty() || !running.iter().any(|host| drained.contains(&*host.name)) {
            return None;
        }

        let (rank, text) = match running.len() {
            1 => (
                Rank::Obstacle,
                "The last storage host cannot stop until one of these returns from maintenance",
            ),
            _ => (
                Rank::Risk,
                "A drain waits for these hosts in maintenance, if they have the other copies",
            ),
        };
        Effect::of_hosts(rank, text, super::listed_names(&away))
    }

    /// What stays different for clients and workloads after the rollout.
    pub(super) fn lasting_effects(&self) -> Vec<Effect> {
        let mut effects = self.of_routes();

        if let [Some(old), Some(new)] = [self.before, self.after].map(single_failures) {
            let running =
                set_of(self.before.workloads.iter().map(|w| format!("workload `{}`", w.name)));
            for (kind, what) in new.difference(&old).filter(|(_, what)| running.contains(*what)) {
                effects.push(risk(&format!("The failure of one {kind} can now stop"), what));
            }
        }

        effects
    }

    fn of_routes(&self) -> Vec<Effect> {
        let mut effects = Vec::new();
        for new in routes(self.after) {
            let is_same = |old: &&Route| {
                (&old.host, &old.path, &old.workload) == (&new.host, &new.path, &new.workload)
            };
            let Some(old) = routes(self.before).find(is_same) else { continue };

            let [host, path] = [&new.host, &new.path].map(Option::as_deref);
            let route = format!("route {}{}", host.unwrap_or("*"), path.unwrap_or_default());
            if old.auth != new.auth && new.auth != "none" && !old.auth.is_empty() {
                effects.push(risk("Clients are refused unless they use the new login", &route));
            }
            match (old.port, new.port) {
                (Some(443), Some(80)) => {
                    effects.push(risk("Served without TLS, on port 80", &route))
                }
                (Some(80), Some(443)) => effects.push(risk("Clients must use HTTPS", &route)),
                _ => {}
            }
        }
        effects
    }
}
