//! Adds hosts to the cluster, removes them, and takes them out of service.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use super::effect::{Effect, Rank};
use super::hosts::limit;
use super::operation::{KubectlStep, NodeStep, Operation, ReadyScope};
use super::stages::Stage;
use super::{Action, Event, HOSTS_PER_PLAY, Rollout, Task, any_in, listed_names, names, select};
use crate::compare::reading::plan::{Host, Plan};
use crate::compare::{Change, ChangeKind, Impact};
use crate::generate::lower::kubernetes::API_POLICY;
use crate::k8s::manifests::kinds;
use crate::language::design::Capability;
use crate::language::design::{Existing, HostRole};
use crate::support::base::compact::{IntoSet as _, Order as _, set_of};
use crate::support::base::folder::Folder;
use crate::support::base::names::count_of;

/// A leaving host, and the joining host that takes its name or address.
struct Succession<'a> {
    old: &'a Host,
    new: &'a Host,
}

/// The hosts of a pool. A pool that only has another name in `plan` is found by its selector.
fn size_of_pool(plan: &Plan, other: &Plan, name: &str) -> usize {
    if let Some(pool) = plan.pools.iter().find(|pool| pool.name == name) {
        return pool.hosts;
    }

    let Some(named) = other.pools.iter().find(|pool| pool.name == name) else { return 0 };
    let mut renamed =
        plan.pools.iter().filter(|pool| other.pools.iter().all(|known| known.name != pool.name));
    let same = renamed.find(|pool| !pool.selector.is_empty() && pool.selector == named.selector);
    same.map_or(0, |pool| pool.hosts)
}

impl<'a> Rollout<'a> {
    fn on_unnamed_node(&self, step: NodeStep, Host { name, pool, .. }: &Host) -> Action {
        let command = match self.after.is_layer {
            true => super::commands::site_nodes::without_name(&step).to_owned(),
            false => super::commands::on_nodes(&step),
        };
        Action::instruction(format!(
            "run `{command} NODE` for the node of pool {pool} that the design calls {name}"
        ))
    }

    pub(super) fn label_nodes(&self) -> Option<Action> {
        self.comparison.work.labels_nodes.then_some(Action::Run(Operation::LabelNodes(None)))
    }

    /// Grows or shrinks the pools whose nodes only the owner of the cluster can add and name.
    pub(super) fn resize_pools(&self, direction: Ordering) -> Task {
        let mut task = Task::new(if direction.is_gt() { "Add nodes" } else { "Remove nodes" }, &[]);
        if !self.changes(&[Stage::Platform]).is_empty() {
            return task;
        }

        for name in self.unnamed_pools() {
            let old = size_of_pool(self.before, self.after, name);
            let new = size_of_pool(self.after, self.before, name);
            let is_old_name = self.after.pools.iter().all(|pool| pool.name != name) && new > 0;
            if new.cmp(&old) != direction || is_old_name {
                continue;
            }

            task.changes.push(format!("pool {name}"));
            if direction.is_gt() {
                task.ask(format!(
                    "let pool {name} grow from {old} to {new} nodes with the provider's tools"
                ));
            } else {
                task.impact = Impact::Drain;
                task.effects = self.fewer_nodes();
                task.ask(format!(
                    "shrink pool {name} from {old} to {new} nodes with the \
                    provider's tools. Drain each node first"
                ));
            }
        }

        if task.has_work() && direction.is_gt() {
            task.actions.extend(self.label_nodes());
            task.checks.push(self.run_ready(ReadyScope::Devices));
        }
        task
    }

    /// The nodes that leave a pool whose provider names and chooses them.
    pub(super) fn fewer_nodes(&self) -> Vec<Effect> {
        let mut effects = Vec::new();
        for pool in &self.before.pools {
            let mut hosts = self.before.hosts.iter().filter(|host| host.pool == pool.name);
            let leaving =
                pool.hosts.saturating_sub(size_of_pool(self.after, self.before, &pool.name));
            let is_unnamed =
                self.after.cluster.has(Capability::Cloud) || hosts.any(|host| host.unnamed);
            if leaving == 0 || !is_unnamed {
                continue;
            }

            let mut nodes = format!("{} of pool {}", count_of(leaving, "node"), pool.name);
            if pool.gpus > 0 {
                nodes += &format!(" ({})", count_of(pool.gpus * leaving / pool.hosts, "GPU"));
            }
            let text = "Removed, which stops their pods; a pod stays pending if no other node \
                        can attach its volume";
            effects.push(Effect::new(Rank::LostCapacity, text, vec![nodes]));
        }
        effects
    }

    pub(super) fn installation(&self) -> Task {
        let mut task = Task::new("Install the cluster", &[]);
        task.changes.push(self.after.cluster.name.clone());
        task.actions.push(match self.has_playbooks() {
            true => Action::playbook("site.yml"),
            false => Action::instruction("follow README.md"),
        });
        task
    }

    /// The remaining hosts whose `maintenance` changes to this value.
    pub(super) fn hosts_changed_to(&self, maintenance: bool) -> Vec<&'a Host> {
        let old = names(&select(&self.before.hosts, |host| host.maintenance != maintenance));
        let candidates = &old - &names(&self.leaving);
        select(&self.after.hosts, |host| {
            host.maintenance == maintenance && candidates.contains(&*host.name)
        })
    }

    /// Drains the hosts that enter maintenance. An earlier task has fenced those that are off.
    pub(super) fn start_maintenance(&self) -> Task {
        let hosts = self.hosts_changed_to(true);
        let mut task = Task::of_hosts("Take hosts out of service", Impact::Drain, &hosts);

        // The guards count all hosts that are off at the same time.
        let were_in_service = names(&select(&self.before.hosts, |host| !host.maintenance));
        let mut off = select(&self.after.hosts, |host| {
            host.maintenance && !were_in_service.contains(&*host.name)
        });

        // Stop before the first drain if the cluster cannot spare all hosts together.
        let named = Vec::from_iter(hosts.iter().copied().filter(|host| !self.is_unnamed(host)));
        if named.len() > 1 {
            task.actions.extend(self.guards(&[&off[..], &named].concat()));
        }

        for host in hosts {
            task.events.push(Event::Leave(host.name.clone()));
            if self.is_unnamed(host) {
                task.actions.push(self.on_unnamed_node(NodeStep::Drain, host));
                continue;
            }

            off.push(host);
            task.actions.push(Action::Batch(host.name.clone()));
            task.actions.extend(self.guards(&off));
            task.actions.push(Action::on_nodes(NodeStep::Cordon, &[host]));
            if let Some(wait) = self.checkpoints(&[host]) {
                // The answers of the guards can change during this long wait.
                task.actions.push(wait);
                task.actions.extend(self.guards(&off));
            }
            task.actions.push(Action::on_nodes(NodeStep::Drain, &[host]));
        }

        task.note("The hosts can now be switched off.");
        task
    }

    pub(super) fn end_maintenance(&self) -> Task {
        let hosts = self.hosts_changed_to(false);
        let mut task = Task::of_hosts("Return hosts to service", Impact::None, &hosts);
        task.events.push(Event::Join(listed_names(&hosts)));
        for host in hosts {
            if self.is_unnamed(host) {
                task.actions.push(self.on_unnamed_node(NodeStep::Uncordon, host));
                continue;
            }

            let name = &host.name;
            task.note(format!("{name} must be on."));

            // The host may have missed an upgrade or a new driver.
            if self.has_playbooks() {
                task.actions.push(Action::playbook(&format!("upgrade.yml --limit {name}")));
                task.actions.push(self.configure(&[host], ""));
            }
            task.run(Operation::Kubectl(KubectlStep::AwaitNode(name.clone())));
            if self.comparison.installs_driver && self.after.gpus(host) > 0 {
                task.actions.push(Action::on_nodes(NodeStep::RestartDriverIfOld, &[host]));
            }

            task.actions.push(Action::on_nodes(NodeStep::Uncordon, &[host]));
            task.run(Operation::Kubectl(KubectlStep::ReturnNode(name.clone())));
        }
        task
    }

    /// The pairs of hosts that cannot run at the same time.
    fn successions(&self) -> Vec<Succession<'a>> {
        let mut successions = Vec::new();
        for &old in &self.leaving {
            let successor = self.joining.iter().find(|new| {
                new.name == old.name
                    || self.renamed.get(&*old.name) == Some(&&*new.name)
                    || (new.address.is_some() && new.address == old.address)
            });
            if let Some(new) = successor {
                successions.push(Succession { old, new });
            }
        }
        successions
    }

    fn replaced(&self) -> BTreeSet<&'a str> {
        self.successions().iter().map(|pair| &*pair.old.name).into_set()
    }

    /// The hosts that join without a predecessor.
    fn added(&self) -> Vec<&'a Host> {
        let successors = set_of(self.successions().iter().map(|pair| &pair.new.name));
        select(self.joining.iter().copied(), |host| !successors.contains(&host.name))
    }

    /// The hosts that leave without a successor.
    pub(super) fn removed(&self) -> Vec<&'a Host> {
        let replaced = self.replaced();
        select(self.leaving.iter().copied(), |host| !replaced.contains(&*host.name))
    }

    /// The option that tells a playbook where the cluster is, if the inventory has none of its
    /// control plane hosts. `gone` have left already.
    fn old_servers(&self, gone: &BTreeSet<&str>) -> String {
        let is_old = |host: &&&Host| self.before.is_server(host) && !gone.contains(&*host.name);
        let old = self.leaving.iter().filter(is_old);
        let old = Vec::from_iter(old.map(|host| host.address.as_deref().unwrap_or(&host.name)));
        match self.staying.iter().any(|host| self.after.is_server(host)) || old.is_empty() {
            true => String::new(),
            false => format!(" -e aic_old_servers={}", old.join(",")),
        }
    }

    /// Removes each host whose name or address a joining host takes, and then adds that successor.
    pub(super) fn replacement(&self) -> Task {
        let pairs = self.successions();
        let hosts = Vec::from_iter(pairs.iter().flat_map(|pair| [pair.old, pair.new]));
        let mut task = Task::of_hosts("Replace hosts, one at a time", Impact::Drain, &hosts);
        task.changes.dedup();

        let has_one_server = self.before.hosts_with(HostRole::ControlPlane).count() == 1;
        let work = self.machine_work();
        self.move_metrics(&mut task, &Vec::from_iter(pairs.iter().map(|pair| pair.old)));

        let mut gone = BTreeSet::new();
        for Succession { old, new } in pairs {
            task.actions.push(Action::Batch(format!("{} becomes {}", old.name, new.name)));
            if has_one_server && self.before.is_server(old) {
                task.actions.push(only_member(&old.name, &new.name));
                continue;
            }

            gone.insert(&*old.name);
            task.events.extend([Event::Leave(old.name.clone()), Event::Join(listed_names(&[new]))]);
            task.actions.push(Action::on_nodes(NodeStep::Fence, &[old]));
            task.actions.extend(self.remove(old, &self.old_servers(&gone)));
            task.actions.extend(self.work_on(&work, &[old]));
            if self.renamed.get(&*old.name) == Some(&&*new.name) {
                task.ask(format!("reinstall {} as {}; it is the same machine", old.name, new.name));
            } else if old.name != new.name {
                task.ask(format!(
                    "reinstall {} or switch it off, because {} takes its address",
                    old.name, new.name
                ));
            }
            task.actions.extend(self.add(&[new], &self.old_servers(&gone)));
            task.actions.extend(self.label_nodes());
        }
        task
    }

    /// Adds the hosts without a predecessor. `drop-members` removes only etcd members that are
    /// down.
    pub(super) fn join(&self) -> Task {
        let added = self.added();
        let mut task = Task::of_hosts("Add hosts", Impact::None, &added);
        if added.is_empty() {
            return task;
        }

        let leaving_servers = select(self.removed(), |host| self.before.is_server(host));
        if added.iter().any(|host| self.after.is_server(host)) && !leaving_servers.is_empty() {
            task.note("etcd accepts a new member only while all other members are healthy.");
            task.actions.push(Action::on_nodes(NodeStep::DropEtcdMembers, &leaving_servers));
        }

        if added.iter().any(|host| self.after.is_server(host)) {
            self.admit_new_servers(&mut task);
        }

        task.events.push(Event::Join(listed_names(&added)));
        let options = self.old_servers(&self.replaced());
        for hosts in added.chunks(HOSTS_PER_PLAY) {
            task.actions.extend(self.add(hosts, &options));
        }

        // The script also sets the new taints, whose tolerations come with a later step.
        if !self.has_new_taints() || !self.leaving.is_empty() {
            task.actions.extend(self.label_nodes());
        }
        self.taint_new_hosts_of_site(&mut task, &added);
        task
    }

    /// A new API server receives connections as soon as it runs, but the NetworkPolicies list the
    /// servers' addresses.
    fn admit_new_servers(&self, task: &mut Task) {
        let changes = self.changes(&[Stage::Objects, Stage::Removal]);
        let is_of_api = |change: &Change| {
            change.name_if(kinds::NETWORK_POLICY) == Some(API_POLICY)
                && matches!(change.what, ChangeKind::Fields { renamed_from: None, .. })
        };

        // A policy that drops an address, or that shares its file with other changes, must wait.
        let keeps_servers = !self.leaving.iter().any(|host| self.before.is_server(host));
        let others = set_of(changes.iter().filter(|change| !is_of_api(change)).map(|at| &at.file));
        for change in changes.iter().filter(|change| is_of_api(change)) {
            if keeps_servers && !self.has_gitops() && !others.contains(&change.file) {
                task.actions.push(Action::apply(&change.file));
                continue;
            }

            let text = "Pods cannot reach the new API servers until a later step applies";
            task.effects.push(Effect::new(Rank::Risk, text, vec![change.name().into()]));
        }
    }

    fn add(&self, hosts: &[&Host], options: &str) -> Vec<Action> {
        let listed = listed_names(hosts).join(", ");
        let procedure = self.after.cluster.profile().join;
        if !procedure.is_empty() && hosts.iter().all(|host| !self.after.is_server(host)) {
            let actions = hosts.iter().flat_map(|host| self.for_host(procedure, host));
            return actions.chain([Action::on_nodes(NodeStep::Uncordon, hosts)]).collect();
        }
        if !self.has_playbooks() {
            let join =
                format!("install {listed} and join the cluster in the same way as the other nodes");
            return vec![Action::instruction(join), Action::on_nodes(NodeStep::Uncordon, hosts)];
        }

        let prepare = format!(
            "connect {listed} to the network, and provide an operating system, your SSH key and \
            an entry in ~/hosts.yml (see ansible/README.md). The prerequisites in README.md apply \
            to new hosts too"
        );
        let mut actions = vec![Action::Remind(prepare, Vec::new())];

        let unnamed = &self.comparison.work.prerequisites.unnamed_ports;
        if hosts.iter().any(|host| unnamed.contains(&host.name)) {
            let text = "if the playbook cannot tell the ports of a host apart, as with several \
                rails, it stops and lists them. Enter their MAC addresses in hosts/nics.csv, run \
                `aic build` in the project's directory, and repeat the command";
            actions.push(Action::Remind(text.into(), Vec::new()));
        }

        let arguments = format!("site.yml --skip-tags addons --limit {}{options}", limit(hosts));
        actions.push(Action::playbook(&arguments));
        actions
    }

    pub(super) fn leave(&self) -> Task {
        // The control plane leaves last, because it serves the other removals.
        let mut leaving = self.removed();
        leaving.order_by_key(|host| self.before.is_server(host));
        let mut task = Task::of_hosts("Remove hosts, one at a time", Impact::Drain, &leaving);
        task.back = "add the hosts to the design again; they join as new hosts";

        let has_data = leaving.iter().any(|host| self.before.has_role(host, HostRole::Storage));
        if has_data && any_in(&self.changes(&[Stage::Objects]), Folder::Storage) {
            task.note("The remaining hosts must accept the data.");
            task.actions.extend(self.label_nodes());
            task.actions.push(self.apply("kubernetes/storage"));
            if !self.joining.is_empty() && self.comparison.disks.is_empty() {
                task.actions.extend(self.await_osds());
            }
        }

        let holders = select(leaving.clone(), |host| self.before.has_role(host, HostRole::Storage));
        task.effects.extend(Effect::of_hosts(
            Rank::Risk,
            "The storage moves its data off",
            listed_names(&holders),
        ));

        self.move_metrics(&mut task, &leaving);
        for host in leaving {
            task.actions.push(Action::Batch(host.name.clone()));
            task.actions.extend(self.remove(host, ""));
            task.events.push(Event::Leave(host.name.clone()));
        }
        task
    }

    /// Moves the data of the hosts that stay in the cluster, but leave its storage.
    pub(super) fn evacuation(&self) -> Task {
        let old = self.before.hosts_with(HostRole::Storage).map(|index| &self.before.hosts[index]);
        let old = names(&Vec::from_iter(old));
        let is_released = |host: &&Host| {
            old.contains(&*host.name) && !self.after.has_role(host, HostRole::Storage)
        };
        let mut hosts = Vec::from_iter(self.staying.iter().copied().filter(is_released));
        hosts.retain(|_| self.after.hosts_with(HostRole::Storage).next().is_some());
        let mut task =
            Task::of_hosts("Move data to the remaining storage hosts", Impact::Rebuild, &hosts);
        task.effects.extend(Effect::of_hosts(
            Rank::Risk,
            "The storage moves its data off",
            listed_names(&hosts),
        ));
        for host in hosts {
            task.actions.push(Action::on_nodes(NodeStep::Evacuate, &[host]));
            self.release_osds(&mut task, &host.name);
        }
        task
    }

    /// Removes a host from the cluster. `options` is appended to the playbook's arguments.
    fn remove(&self, host: &Host, options: &str) -> Vec<Action> {
        let mut actions = Vec::from_iter(self.checkpoints(&[host]));
        if self.has_playbooks() {
            let name = &host.name;
            let arguments =
                format!("remove.yml -e aic_remove={name} -e aic_if_present=true{options}");
            actions.push(Action::playbook(&arguments));
            return actions;
        }

        actions.push(Action::on_nodes(NodeStep::Leave, &[host]));
        let profile = self.before.cluster.profile();
        if self.before.is_server(host)
            && let Some(procedure) = profile.remove_member
        {
            actions.extend(self.for_host(procedure, host));
        }
        // The bundle has not installed the hosts of an existing cluster.
        if !self.before.has_existing(Existing::Kubernetes) {
            actions.extend(self.for_host(profile.reset, host));
        }
        actions.push(Action::on_nodes(NodeStep::Forget, &[host]));
        actions
    }
}

fn only_member(old: &str, new: &str) -> Action {
    let text = format!(
        "{old} is the only etcd member, so it cannot leave. Give {new} another name and \
        address, or save a backup, switch {old} off and restore the backup on {new}"
    );
    Action::Stop(text, Vec::new())
}
