//! Changes the network of running OpenShift hosts. Sources: docs.redhat.com, "Changing the MTU for
//! the cluster network"; nmstate/kubernetes-nmstate, docs/content/user-guide.

use serde_json::{Value, json};

use super::platforms::{NOT_EXECUTED, fields};
use super::stages::Stage;
use super::{Rollout, Task};
use crate::compare::Change;
use crate::compare::differences::fields::Field;
use crate::compare::impact::host_networks::is_file;
use crate::support::base::escape::shell_word;

const WAIT_FOR_POOLS: &str = "wait until `oc get machineconfigpools` shows that the update has \
    begun, and then that every pool is updated";

fn overlay_mtu(change: &Change) -> Option<&Field> {
    fields(change)
        .iter()
        .find(|field| field.path.starts_with("spec.defaultNetwork.ovnKubernetesConfig.mtu"))
}

impl Rollout<'_> {
    /// Whether [`Self::host_networks`] applies a change.
    pub(super) fn is_of_host_networks(&self, change: &Change) -> bool {
        let is_explained = is_file(&change.file)
            && !self.comparison.work.host_networks.is_empty()
            && change.impact != crate::compare::Impact::Unknown;
        is_explained || overlay_mtu(change).is_some()
    }

    /// The hosts whose own network changes. A new address has its own message.
    pub(super) fn hosts_with_new_network(&self) -> Vec<String> {
        let address = |plan: &super::Plan, name: &str| {
            plan.hosts.iter().find(|host| host.name == name).and_then(|host| host.address.clone())
        };

        let mut hosts = Vec::new();
        for change in
            self.comparison.work.host_networks.iter().filter(|change| change.needs_new_node)
        {
            if address(self.before, &change.host) == address(self.after, &change.host) {
                hosts.push(change.host.clone());
            }
        }
        hosts
    }

    pub(super) fn host_networks(&self) -> Task {
        let mut changes = self.changes(&[Stage::Platform]);
        changes.retain(|change| self.is_of_host_networks(change));
        let mut task = Task::new("The hosts' networks", &changes);
        if changes.is_empty() {
            return task;
        }

        task.note(NOT_EXECUTED);
        self.migrate_mtu(&mut task, changes.iter().find_map(|change| overlay_mtu(change)));
        self.apply_policies(&mut task, &changes);
        task
    }

    fn migrate_mtu(&self, task: &mut Task, overlay: Option<&Field>) {
        let hosts = &self.comparison.work.host_networks;
        let machine = hosts.iter().filter_map(|change| change.mtu).min();
        let items =
            hosts.iter().filter_map(|change| Some(format!("{}: {}", change.host, change.mtu?)));
        let by_hand = "give the node's interface, and its bond and ports, this MTU with a \
            MachineConfig for their NetworkManager profiles:";

        let Some(overlay) = overlay else {
            if machine.is_some() {
                task.ask_for(by_hand, items);
                task.ask(WAIT_FOR_POOLS);
            }
            return;
        };

        let patch = |spec: Value| {
            let body = json!({ "spec": spec }).to_string();
            format!(
                "oc patch network.operator.openshift.io cluster --type=merge --patch {}",
                shell_word(&body)
            )
        };

        // OVN-Kubernetes needs 100 bytes for its headers.
        let least = overlay.new.as_ref().and_then(Value::as_u64).map(|mtu| mtu + 100);
        let network = json!({ "from": overlay.old, "to": overlay.new });
        let mtu = json!({ "network": network, "machine": { "to": machine.or(least) } });
        task.run_verbatim(patch(json!({ "migration": { "mtu": mtu } })));
        task.ask(WAIT_FOR_POOLS);

        if machine.is_some() {
            task.ask_for(by_hand, items);
            task.ask(WAIT_FOR_POOLS);
        }

        let settings = json!({ "ovnKubernetesConfig": { "mtu": overlay.new } });
        task.run_verbatim(patch(json!({ "migration": null, "defaultNetwork": settings })));
        task.ask(WAIT_FOR_POOLS);
    }

    /// One host at a time, so that a wrong setting stops at the first.
    fn apply_policies(&self, task: &mut Task, changes: &[&Change]) {
        let hosts = self.comparison.work.host_networks.iter();
        let states =
            Vec::from_iter(hosts.filter_map(|change| Some((&change.host, change.state.as_ref()?))));
        if states.is_empty() {
            return;
        }

        task.ask(
            "unless the cluster has it, subscribe to `kubernetes-nmstate-operator` in namespace \
            `openshift-nmstate`, and create an `NMState` named `nmstate`",
        );
        if changes.iter().any(|change| change.file.starts_with("cluster/hosts/")) {
            task.ask("check in `oc get nns` that the hosts have the port names of these policies");
        }

        for (host, state) in states {
            let name = format!("aic-{host}");
            let selector = json!({ "kubernetes.io/hostname": host });
            let policy = json!({
                "apiVersion": "nmstate.io/v1", "kind": "NodeNetworkConfigurationPolicy",
                "metadata": { "name": name },
                "spec": { "nodeSelector": selector, "desiredState": state }
            });

            // A policy that is created again has no status from an earlier rollout, and its
            // deletion leaves the host as it is.
            let name = shell_word(&name);
            task.run_verbatim(format!("oc delete nncp {name} --ignore-not-found"));
            task.run_verbatim(format!(
                "printf '%s\\n' {} | oc create -f -",
                shell_word(&policy.to_string())
            ));
            task.run_verbatim(format!(
                "oc wait nncp {name} --for=condition=Available --timeout=5m"
            ));
        }
    }
}
