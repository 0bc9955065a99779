//! Applies host settings.

use std::collections::{BTreeMap, BTreeSet};

use super::effect::{Effect, Rank};
use super::operation::{NodeStep, Operation};
use super::stages::{Stage, stops_pods};
use super::{Action, HOSTS_PER_PLAY, Rollout, Task, names, select};
use crate::compare::differences::subject::Setting;
use crate::compare::reading::plan::Host;
use crate::compare::{Change, ChangeKind, Impact};
use crate::generate::lower::hosts::site::DELETE_KUBELET_STATE;
use crate::generate::lower::provision::{self, Role, Step};
use crate::language::design::{Capability, Existing};
use crate::support::base::bundle_path::{Area, KUBELET_DROP_IN};
use crate::support::base::compact::{map_of, set_of};

/// The value of Ansible's `--limit`.
pub(super) fn limit(hosts: &[&Host]) -> String {
    Vec::from_iter(hosts.iter().map(|host| host.name.as_str())).join(",")
}

pub(super) fn in_parallel(hosts: &[&Host]) -> String {
    if hosts.len() > 1 { format!(" -e aic_batch={}", hosts.len()) } else { String::new() }
}

/// The changes of host files, and the hosts that get them.
#[derive(Default)]
struct Delivery<'a> {
    changes: Vec<&'a Change>,
    hosts: BTreeSet<&'a str>,
    /// The hosts whose pods must stop.
    drained: BTreeSet<&'a str>,
}

/// The packages, services and firewall rules that `steps` give a host, each with its step's name.
fn settings<'s>(steps: &'s [Step], pool: &str, is_server: bool) -> BTreeSet<[&'s str; 2]> {
    let applies =
        |step: &&Step| step.prepares(pool) && (is_server || step.roles.contains(&Role::Worker));
    let words = |step: &'s Step| step.run.split(' ').map(move |word| [&*step.name, word]);
    steps.iter().filter(applies).flat_map(words).collect()
}

/// A step of the playbook applies this change on all hosts, without a file.
fn is_of_runtime(change: &Change) -> bool {
    change.setting() == Some(&Setting::Runtime)
}

impl<'a> Rollout<'a> {
    /// Runs site.yml, which checks etcd and the storage before it stops a host.
    pub(super) fn configure(&self, hosts: &[&Host], options: &str) -> Action {
        Action::playbook(&format!("site.yml --skip-tags addons --limit {}{options}", limit(hosts)))
    }

    pub(super) fn is_upgraded_by_playbook(&self) -> bool {
        self.has_playbooks() && !self.changes(&[Stage::Upgrade]).is_empty()
    }

    /// Surrounds actions with the checks, the drain and the return to service.
    pub(super) fn drained(&self, hosts: &[&Host], actions: Vec<Action>) -> Vec<Action> {
        let start =
            self.guards(hosts).into_iter().chain([Action::on_nodes(NodeStep::Drain, hosts)]);
        start.chain(actions).chain([Action::on_nodes(NodeStep::Uncordon, hosts)]).collect()
    }

    /// A member in maintenance can be off.
    pub(super) fn etcd_check(&self) -> Option<Action> {
        if self.after.cluster.has(Capability::Cloud) || !self.servers_in_maintenance().is_empty() {
            return None;
        }
        Some(Action::on_nodes(NodeStep::CheckEtcd, &[]))
    }

    pub(super) fn servers_in_maintenance(&self) -> Vec<&'a Host> {
        select(&self.after.hosts, |host| host.maintenance && self.after.is_server(host))
    }

    /// The staying hosts that get a changed file.
    fn receivers(&self, change: &Change) -> Vec<&'a Host> {
        if is_of_runtime(change) {
            return self.staying.clone();
        }

        let only_host = change.subject.host();
        let pool = change.path().pool();
        let files = &self.comparison.install.files;
        let is_for_workers =
            files.iter().any(|file| file.source == change.file && file.is_for_workers());
        let [workers, servers] =
            [false, true].map(|is_server| provision::is_used_on(files, &change.file, is_server));

        let gets = |host: &&Host| match (only_host, pool) {
            (Some(name), _) => host.name == name,
            (_, Some(pool)) if self.after.is_server(host) => host.pool == pool && servers,
            (_, Some(pool)) => host.pool == pool && workers,
            _ => is_for_workers || self.after.is_server(host),
        };
        self.staying.iter().copied().filter(gets).collect()
    }

    /// The staying hosts that need another package, service, firewall rule or more disk space. Only
    /// the install plan shows these changes.
    fn unprepared(&self) -> BTreeSet<&'a str> {
        let old_steps = &self.comparison.work.installed;
        let new_steps = &self.comparison.install.steps;
        if old_steps.is_empty() || !self.has_playbooks() {
            return BTreeSet::new();
        }

        // Hosts with the same old pool, new pool and role have the same settings.
        let old_pools = map_of(self.before.hosts.iter().map(|h| (&*h.name, &*h.pool)));
        let mut alike = BTreeMap::<_, Vec<&str>>::new();
        for host in &self.staying {
            let old_pool = old_pools.get(&*host.name).copied().unwrap_or(&host.pool);
            alike
                .entry((old_pool, &host.pool, self.after.is_server(host)))
                .or_default()
                .push(&host.name);
        }

        let mut unprepared = names(&self.staying);
        unprepared.retain(|name| self.comparison.work.prerequisites.larger_disks.contains(*name));
        for ((old_pool, pool, is_server), hosts) in alike {
            let present = settings(old_steps, old_pool, is_server);
            if !settings(new_steps, pool, is_server).is_subset(&present) {
                unprepared.extend(hosts);
            }
        }
        unprepared
    }

    fn delivery(&self, changes: Vec<&'a Change>) -> Delivery<'a> {
        let mut delivery = Delivery::default();
        for change in changes {
            let hosts = names(&self.receivers(change));
            let is_comment = change.fact.is_none()
                && change.impact == Impact::None
                && matches!(change.what, ChangeKind::Lines { .. });
            if hosts.is_empty() || is_comment {
                continue;
            }

            // Talos decides by itself whether a change of the control plane needs a reboot.
            let may_reboot = change.path().is_under(Area::ControlPlane) && !self.has_playbooks();
            if stops_pods(change) || may_reboot {
                delivery.drained.extend(&hosts);
            }
            delivery.hosts.extend(hosts);
            delivery.changes.push(change);
        }
        delivery
    }

    /// Applies changed host files, and new packages, services and firewall rules, to the staying
    /// hosts. The user updates external etcd members.
    pub(super) fn host_settings(&self) -> Task {
        let mut changes = self.changes(&[Stage::Hosts]);
        let etcd =
            Vec::from_iter(changes.extract_if(.., |c| c.file.starts_with("control-plane/etcd/")));
        let (mut delivery, unprepared) = if self.is_upgraded_by_playbook() {
            // The upgrade has configured the nodes.
            Default::default()
        } else {
            (self.delivery(changes), self.unprepared())
        };

        let mut task = Task::new("Host settings", &[&etcd[..], &delivery.changes].concat());
        let text = "update the external etcd members one at a time, and wait until `etcdctl \
            endpoint health --cluster` passes after each:";
        task.ask_for(text, etcd.into_iter().map(super::subject));

        if !unprepared.is_subset(&delivery.hosts) {
            task.changes.push(provision::PATH.to_owned());
            delivery.hosts.extend(unprepared);
        }
        let mounts = select(delivery.changes.clone(), |change| {
            change.file.ends_with(".mount") && change.impact > Impact::None
        });
        task.ask_for(
            "on one host at a time, stop etcd, move its data to a file system with the label \
             `etcd`, and start this mount unit and etcd, because the playbook moves no data:",
            mounts.into_iter().map(super::subject),
        );

        self.deliver(&mut task, &delivery);
        self.announce_restarts(&mut task, &delivery);
        self.stop_old_vip(&mut task);
        task
    }

    /// The install plan says which service a changed file restarts. A drain already implies that.
    fn announce_restarts(&self, task: &mut Task, delivery: &Delivery) {
        for change in &delivery.changes {
            if change.impact != Impact::None
                || change.fact.is_none() && super::platforms::fields(change).is_empty()
            {
                continue;
            }

            let file = self.comparison.install.files.iter().find(|file| file.source == change.file);
            let text = match file.map(|file| &*file.step) {
                Some("runtime") => {
                    "The container runtime restarts, and its containers keep running"
                }
                Some("kubelet") => "The kubelet restarts, without a drain",
                _ => continue,
            };
            let hosts =
                select(self.receivers(change), |host| !delivery.drained.contains(&*host.name));
            task.effects.extend(Effect::of_hosts(Rank::Risk, text, super::listed_names(&hosts)));
        }
    }

    /// The playbook runs only the steps of the new plan, so it leaves the old announcer running.
    fn stop_old_vip(&self, task: &mut Task) {
        let has = |steps: &[Step], name: &str| steps.iter().any(|step| step.name == name);
        for (step, command) in [
            ("kube-vip", "rm -f /etc/kubernetes/manifests/kube-vip.yaml"),
            ("keepalived", "systemctl disable --now keepalived"),
        ] {
            if !self.has_playbooks()
                || !has(&self.comparison.work.installed, step)
                || has(&self.comparison.install.steps, step)
            {
                continue;
            }

            task.ask(format!("run `sudo {command}` on each control plane host"));
            let text = "The API's address may be unreachable until its old announcer has stopped";
            task.effects.push(Effect::new(Rank::Risk, text, vec![step.into()]));
        }
    }

    /// Adds the actions that apply the changed files: first for the hosts that need no drain, then
    /// for the other hosts in batches.
    fn deliver(&self, task: &mut Task, delivery: &Delivery) {
        let hosts =
            select(self.staying.iter().copied(), |host| delivery.hosts.contains(&*host.name));
        let (drained, running): (Vec<&Host>, Vec<&Host>) =
            hosts.iter().partition(|host| delivery.drained.contains(&*host.name));

        if self.has_playbooks() {
            task.ask_for(
                "apply the changes of these files, which no playbook installs:",
                self.uncopied(&delivery.changes),
            );
            for hosts in running.chunks(HOSTS_PER_PLAY) {
                task.actions.push(self.configure(hosts, ""));
            }
            self.in_batches(task, &drained, |hosts| {
                vec![self.configure(hosts, &in_parallel(hosts))]
            });
        } else {
            if !running.is_empty() {
                task.actions.extend(self.copy(&running, &delivery.changes));
            }
            self.in_batches(task, &drained, |hosts| self.drain_and_copy(hosts, &delivery.changes));
        }

        if hosts.iter().any(|host| self.after.is_server(host)) {
            task.checks.extend(self.etcd_check());
        }
    }

    fn drain_and_copy(&self, hosts: &[&Host], changes: &[&Change]) -> Vec<Action> {
        let mut actions = self.copy(hosts, changes);
        actions.extend(self.reset_kubelet_state(changes));
        if changes.iter().any(|change| change.impact == Impact::Reboot) {
            for host in hosts {
                let reboot = self.for_host(self.after.cluster.profile().reboot, host);
                actions.extend(reboot.into_iter().map(|action| unless_left_out(host, action)));
            }
            actions.push(Action::on_nodes(NodeStep::AwaitReboot, hosts));
        }
        self.drained(hosts, actions)
    }

    /// The changed files that no playbook installs.
    fn uncopied(&self, changes: &[&Change]) -> BTreeSet<String> {
        let mut files = BTreeSet::new();
        for change in changes {
            let is_installed = change.file.ends_with("/packages.sh")
                || is_of_runtime(change)
                || self.comparison.install.files.iter().any(|file| file.source == change.file);
            if change.what != ChangeKind::Removed && !is_installed {
                files.insert(change.file.clone());
            }
        }
        files
    }

    fn copy(&self, hosts: &[&Host], changes: &[&Change]) -> Vec<Action> {
        let pools = set_of(hosts.iter().map(|host| &*host.pool));
        let has_server = hosts.iter().any(|host| self.after.is_server(host));
        let is_of_site = self.after.has_existing(Existing::Kubernetes);

        let (mut applied, mut withdrawn) = (BTreeSet::new(), BTreeSet::new());
        for change in changes {
            let is_for_hosts = change.path().pool().map_or(has_server, |pool| pools.contains(pool));
            // Only the site's installer can undo a setting that the bundle no longer has.
            let is_withdrawn = is_of_site && change.what == ChangeKind::Removed;
            let files = if is_withdrawn { &mut withdrawn } else { &mut applied };
            files.extend(is_for_hosts.then(|| change.file.clone()));
        }

        let page = if self.after.is_layer { "README.md" } else { "hosts/README.md" };
        let lists = [
            (format!("apply these files to {}, as {page} describes:", limit(hosts)), applied),
            (format!("take the settings of these files off {}:", limit(hosts)), withdrawn),
        ];
        let filled = lists.into_iter().filter(|(_, files)| !files.is_empty());
        filled.map(|(text, files)| Action::Do(text, Vec::from_iter(files))).collect()
    }

    /// A kubelet does not start with the state of another policy or of other HugePages. Talos
    /// deletes that state itself. The bundle's boot script can leave together with its policy.
    fn reset_kubelet_state(&self, changes: &[&Change]) -> Option<Action> {
        let changes_kubelet =
            |change: &&Change| change.file.ends_with(KUBELET_DROP_IN) && stops_pods(change);
        if self.after.cluster.has(Capability::ImmutableHosts)
            || !changes.iter().any(changes_kubelet)
        {
            return None;
        }

        let text = "on these hosts, stop the kubelet, run this command, and start the kubelet \
            again unless the host reboots:";
        Some(Action::Do(text.into(), vec![format!("sudo {DELETE_KUBELET_STATE}")]))
    }
}

fn unless_left_out(host: &Host, mut action: Action) -> Action {
    if let Action::Run(Operation::OnHost { unless_left_out, .. }) = &mut action {
        *unless_left_out = Some(host.name.clone());
    }
    action
}
