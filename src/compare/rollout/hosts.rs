//! Applies host settings and Kubernetes upgrades.

use std::collections::{BTreeMap, BTreeSet};

use super::super::plan::Host;
use super::super::{Change, ChangeKind, Impact};
use super::stages::{Stage, stops_pods};
use super::{Action, Rollout, Task, names};
use crate::lower::provision::{self, Phase, Role, Step};

/// The value of Ansible's `--limit`.
pub(super) fn limit(hosts: &[&Host]) -> String {
    Vec::from_iter(hosts.iter().map(|host| host.name.as_str())).join(",")
}

fn in_parallel(hosts: &[&Host]) -> String {
    if hosts.len() > 1 { format!(" -e aic_batch={}", hosts.len()) } else { String::new() }
}

fn describe(step: &Step) -> String {
    format!("on {}: {}", step.hosts(), step.run)
}

/// The packages, services and firewall rules that `steps` give a host, each with its step's name.
fn settings<'s>(steps: &'s [Step], pool: &str, is_server: bool) -> BTreeSet<[&'s str; 2]> {
    let applies = |step: &&Step| {
        let is_checked = step.phase == Phase::Host && step.unless.is_some();
        (is_checked && step.run.starts_with("aic-host "))
            && step.pool.as_ref().is_none_or(|own| own == pool)
            && (is_server || step.roles.contains(&Role::Worker))
    };
    let words = |step: &'s Step| step.run.split(' ').map(move |word| [&*step.name, word]);
    steps.iter().filter(applies).flat_map(words).collect()
}

impl<'a> Rollout<'a> {
    /// Runs site.yml, which checks etcd and the storage before it stops a host.
    pub(super) fn configure(&self, hosts: &[&Host], options: &str) -> Action {
        Action::playbook(&format!("site.yml --skip-tags addons --limit {}{options}", limit(hosts)))
    }

    fn is_upgraded_by_playbook(&self) -> bool {
        self.has_playbooks() && !self.changes(&[Stage::Upgrade]).is_empty()
    }

    pub(super) fn upgrade(&self) -> Task {
        let mut changes = self.changes(&[Stage::Upgrade]);
        let Some(version) = changes.first().copied() else { return Task::new("", &[]) };
        changes.extend(self.changes(&[Stage::Hosts]).iter().filter(|_| self.has_playbooks()));
        let mut task = Task::new("Upgrade Kubernetes", &changes);
        task.back = "a minor upgrade cannot be undone; restore a backup or recreate the cluster";
        task.checks.extend(self.etcd_check());
        let out = |plan: &'a super::Plan| plan.hosts.iter().filter(|host| host.maintenance);
        let servers = out(self.after).filter(|host| self.after.is_server(host));
        let servers = Vec::from_iter(servers.map(|host| host.name.clone()));
        if !servers.is_empty() {
            let text = "an upgrade needs all control plane hosts. Return these from maintenance:";
            task.actions.push(Action::Stop(text.into(), servers));
            return task;
        }
        let staying = names(&self.staying);
        let back = out(self.before).filter(|host| staying.contains(&*host.name));
        let back = Vec::from_iter(back.map(|host| host.name.clone()));
        task.actions
            .extend((!back.is_empty()).then(|| Action::Do("start these hosts:".into(), back)));
        let steps = self.comparison.install.steps.iter().filter(|s| s.phase == Phase::Upgrade);
        let steps = Vec::from_iter(steps.map(describe));
        if steps.is_empty() {
            task.actions.extend(self.platform_upgrade(version));
        } else if self.has_playbooks() {
            task.actions
                .extend(steps.iter().map(|step| Action::Note(format!("upgrade.yml runs {step}"))));
            let (servers, workers): (Vec<_>, Vec<_>) =
                self.staying.iter().copied().partition(|host| self.after.is_server(host));
            task.actions.push(Action::Batch("the control plane, one host at a time".into()));
            let note = "The API server, and the pods that only this host can run, stop meanwhile.";
            task.actions.extend((servers.len() == 1).then(|| Action::Note(note.into())));
            task.actions.extend(self.checkpoints(&servers));
            task.actions
                .push(Action::playbook(&format!("upgrade.yml --limit {}", limit(&servers))));
            self.in_batches(&mut task, &workers, |hosts| {
                vec![Action::playbook(&format!(
                    "upgrade.yml --limit {}{}",
                    limit(hosts),
                    in_parallel(hosts)
                ))]
            });
        } else {
            self.in_batches(&mut task, &self.staying, |hosts| {
                let text = format!("upgrade {} (see control-plane/README.md):", limit(hosts));
                self.drained(hosts, vec![Action::Do(text, steps.clone())])
            });
        }
        task
    }

    /// Surrounds actions with the checks, the drain and the return to service.
    pub(super) fn drained(&self, hosts: &[&Host], actions: Vec<Action>) -> Vec<Action> {
        let start = self.guards(hosts).into_iter().chain([Action::operate("drain", hosts)]);
        start.chain(actions).chain([Action::operate("uncordon", hosts)]).collect()
    }

    /// A member in maintenance can be off.
    fn etcd_check(&self) -> Option<Action> {
        let is_out = |host: &Host| host.maintenance && self.after.is_server(host);
        (!self.after.cluster.is_cloud() && !self.after.hosts.iter().any(is_out))
            .then(|| Action::operate("etcd", &[]))
    }

    /// The staying hosts that get a changed file.
    fn receivers(&self, change: &Change) -> Vec<&'a Host> {
        let own = change.object.as_deref().and_then(super::super::scope::host_of);
        let pool = change.file.strip_prefix("hosts/").and_then(|rest| rest.split('/').next());
        let files = &self.comparison.install.files;
        let is_for_workers =
            files.iter().any(|file| file.source == change.file && file.is_for_workers());
        let gets = |host: &&Host| match (own, pool) {
            (Some(name), _) => host.name == name,
            (_, Some(pool)) => host.pool == pool,
            _ => is_for_workers || self.after.is_server(host),
        };
        self.staying.iter().copied().filter(gets).collect()
    }

    /// The staying hosts that need another package, service or firewall rule. Only the install plan
    /// shows these changes.
    fn unprepared(&self) -> BTreeSet<&'a str> {
        let (old, new) = (&self.comparison.installed, &self.comparison.install.steps);
        if old.is_empty() || !self.has_playbooks() || self.is_upgraded_by_playbook() {
            return BTreeSet::new();
        }
        let pools = BTreeMap::from_iter(self.before.hosts.iter().map(|h| (&*h.name, &*h.pool)));
        let mut known = BTreeMap::new();
        let lacks_setting = |host: &&&'a Host| {
            let (pool, is_server) = (&*host.pool, self.after.is_server(host));
            let old_pool = pools.get(&*host.name).copied().unwrap_or(pool);
            *known.entry((old_pool, pool, is_server)).or_insert_with(|| {
                !settings(new, pool, is_server).is_subset(&settings(old, old_pool, is_server))
            })
        };
        self.staying.iter().filter(lacks_setting).map(|host| &*host.name).collect()
    }

    pub(super) fn host_settings(&self) -> Task {
        let (mut all, mut stopped) = (BTreeSet::<&str>::new(), BTreeSet::<&str>::new());
        let mut changes = self.changes(&[Stage::Hosts]);
        let etcd =
            Vec::from_iter(changes.extract_if(.., |c| c.file.starts_with("control-plane/etcd/")));
        changes.retain(|change| {
            let hosts = names(&self.receivers(change));
            // Talos decides by itself whether a change of the control plane needs a reboot.
            let is_server = change.file.starts_with("control-plane/");
            if stops_pods(change) || is_server && !self.has_playbooks() {
                stopped.extend(&hosts);
            }
            all.extend(&hosts);
            !hosts.is_empty() && !self.is_upgraded_by_playbook()
        });
        let mut task = Task::new("Host settings", &[&etcd[..], &changes].concat());
        if !etcd.is_empty() {
            let text = "update the external etcd members one at a time, and wait until `etcdctl \
                endpoint health --cluster` passes after each:";
            task.actions.push(Action::Do(text.into(), task.changes[..etcd.len()].to_vec()));
        }
        let unprepared = self.unprepared();
        if changes.is_empty() && unprepared.is_empty() {
            return task;
        }
        task.changes.extend((!unprepared.is_subset(&all)).then(|| provision::PATH.to_owned()));
        all.extend(unprepared);
        let hosts = self.staying.iter().copied().filter(|host| all.contains(&*host.name));
        let (stopped, quiet): (Vec<_>, Vec<_>) = hosts.partition(|h| stopped.contains(&*h.name));
        let files = BTreeSet::from_iter(changes.iter().map(|change| change.file.as_str()));
        if self.has_playbooks() {
            task.actions.extend(self.uncopied(&changes));
            task.actions.extend(quiet.chunks(200).map(|hosts| self.configure(hosts, "")));
            self.in_batches(&mut task, &stopped, |hosts| {
                vec![self.configure(hosts, &in_parallel(hosts))]
            });
        } else {
            task.actions.extend((!quiet.is_empty()).then(|| self.copy(&quiet, &files)));
            let reboots = changes.iter().any(|change| change.impact == Impact::Reboot);
            self.in_batches(&mut task, &stopped, |hosts| {
                let mut actions = vec![self.copy(hosts, &files)];
                if reboots {
                    let reboot = self.after.cluster.profile().reboot;
                    actions.extend(hosts.iter().flat_map(|host| self.for_host(reboot, host)));
                    actions.push(Action::operate("rebooted", hosts));
                }
                self.drained(hosts, actions)
            });
        }
        let has_servers = stopped.iter().chain(&quiet).any(|host| self.after.is_server(host));
        task.checks.extend(self.etcd_check().filter(|_| has_servers));
        task
    }

    /// The changed files that no playbook installs.
    fn uncopied(&self, changes: &[&Change]) -> Option<Action> {
        let is_copied = |change: &&&Change| {
            let mut files = self.comparison.install.files.iter();
            change.what == ChangeKind::Removed
                || change.file.ends_with("/packages.sh")
                || files.any(|file| file.source == change.file)
        };
        let files = changes.iter().filter(|change| !is_copied(change)).map(|c| c.file.clone());
        let files = Vec::from_iter(BTreeSet::from_iter(files));
        let text = "apply the changes of these files, which no playbook installs:";
        (!files.is_empty()).then(|| Action::Do(text.into(), files))
    }

    fn copy(&self, hosts: &[&Host], files: &BTreeSet<&str>) -> Action {
        let pools = BTreeSet::from_iter(hosts.iter().map(|host| &*host.pool));
        let has_server = hosts.iter().any(|host| self.after.is_server(host));
        let is_own = |file: &&&str| match file.strip_prefix("hosts/") {
            Some(rest) => rest.split('/').next().is_some_and(|pool| pools.contains(pool)),
            None => has_server,
        };
        let text = format!("apply these files to {}, as hosts/README.md describes:", limit(hosts));
        Action::Do(text, files.iter().filter(is_own).map(|file| (*file).to_owned()).collect())
    }
}
