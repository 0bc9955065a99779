//! Changes the address pools of rails, whose running pods keep their addresses.

use super::operation::{NodeStep, Operation};
use super::stages::Stage;
use super::{Action, Rollout, Task, select, subject};
use crate::compare::reading::plan::Host;
use crate::compare::{Change, ChangeKind, Impact};
use crate::support::base::compact::set_of;
use crate::support::base::folder::Folder;

const POOLS: &str = "kubernetes/rails/ippools.yaml";

fn changes_pool(change: &Change, impact: Impact) -> bool {
    change.file == POOLS
        && matches!(change.what, ChangeKind::Fields { .. })
        && change.impact == impact
}

impl<'a> Rollout<'a> {
    /// The hosts whose pods get new addresses, including the hosts that have just joined.
    fn renumbered_hosts(&self, changes: &[&Change]) -> Vec<&'a Host> {
        let mut pools = select(changes.to_vec(), |change| changes_pool(change, Impact::JobRestart));

        // A new pool or plugin on the same network knows nothing of the addresses in use.
        for old in self.changes(&[Stage::Removal]) {
            if old.file == POOLS && changes.iter().any(|new| new.declaration == old.declaration) {
                pools.push(old);
            }
        }

        let names = set_of(self.touched(pools).into_iter().map(|host| &host.pool));
        select(&self.after.hosts, |host| !host.maintenance && names.contains(&host.pool))
    }

    pub(super) fn detach_pods(&self, task: &mut Task, changes: &[&Change]) {
        let hosts = self.renumbered_hosts(changes);
        if hosts.is_empty() {
            return;
        }
        task.note("stop the pods on the rails first, so that no address is used twice");
        task.actions.push(Action::on_nodes(NodeStep::SkipDown, &hosts));
        task.actions.extend(self.checkpoints(&hosts));
        task.actions.push(Action::on_nodes(NodeStep::DetachRails, &hosts));
    }

    pub(super) fn attach_pods(&self, task: &mut Task, changes: &[&Change]) {
        let hosts = self.renumbered_hosts(changes);
        if !hosts.is_empty() {
            task.actions.push(Action::Run(Operation::AwaitAddressBlocks));
            task.actions.push(Action::on_nodes(NodeStep::Uncordon, &hosts));
        }

        let narrowed =
            select(changes.to_vec(), |change| changes_pool(change, Impact::RollingRestart));
        task.ask_for(
            "restart each pod whose annotation k8s.v1.cni.cncf.io/network-status has an address \
            in the `exclusions` of:",
            narrowed.into_iter().map(subject),
        );

        let networks = select(changes.to_vec(), |change| {
            change.path().is_in(Folder::Network)
                && change.file.ends_with("-networks.yaml")
                && change.impact == Impact::RollingRestart
        });
        if hosts.is_empty() {
            task.ask_for(
                "restart the pods that are attached to:",
                networks.into_iter().map(subject),
            );
        }
    }
}
