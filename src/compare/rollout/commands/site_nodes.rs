//! The steps on the nodes of a layer. They belong to the site, so no command resets, fences or
//! deletes one.

use super::arguments;
use crate::compare::differences::machines::MIG_LABEL;
use crate::compare::rollout::Action;
use crate::compare::rollout::operation::NodeStep;
use crate::support::base::escape::shell_word;

/// Marks a node that the rollout has cordoned. Its value is the node's name, so that a selector can
/// find the nodes of one batch.
const CORDONED: &str = "aic.local/cordoned";

const FENCE: &str = "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute";
const DRAIN: &str = "kubectl drain --ignore-daemonsets --delete-emptydir-data";

pub(super) fn steps(step: &NodeStep, hosts: &[String]) -> Vec<Action> {
    let by_hand = |text: &str| vec![Action::Do(text.into(), hosts.to_vec())];
    match step {
        // A node that is down stops its drain, and its owner then decides.
        NodeStep::SkipDown => Vec::new(),
        NodeStep::CheckEtcd if hosts.is_empty() => {
            vec![Action::instruction("check that all members of etcd are healthy")]
        }
        NodeStep::CheckEtcd => by_hand("check that etcd keeps its quorum without these hosts:"),
        NodeStep::CheckStorage => {
            by_hand("check that the storage can serve all its data without these hosts:")
        }
        NodeStep::Cordon => cordon(hosts),
        NodeStep::Drain | NodeStep::Leave => drain(hosts),
        NodeStep::Uncordon => uncordon(hosts),
        NodeStep::Fence => by_hand(&format!(
            "if this node is down, switch it off, and give it the taint {FENCE} until it is \
            repaired. That releases its pods and volumes:"
        )),
        NodeStep::StopGpuPods => {
            let text =
                "delete the pods that have a GPU or a claim, except those of DaemonSets, on:";
            [cordon(hosts), by_hand(text)].concat()
        }
        NodeStep::DetachRails => {
            [cordon(hosts), by_hand("delete the pods that have a secondary network on:")].concat()
        }
        NodeStep::AwaitReboot => by_hand("check that these hosts have rebooted since their drain:"),
        NodeStep::AwaitNoFunctions(namespace) => by_hand(&format!(
            "wait until the SriovNetworkNodeState in namespace {namespace} has no virtual \
            functions and the status Succeeded for:"
        )),
        NodeStep::RestartDriver => restart_driver(hosts),
        NodeStep::RestartDriverIfOld => by_hand(
            "if the GPU driver has changed during the maintenance, delete the driver's pod on:",
        ),
        NodeStep::RestartMigManager => for_each(hosts, |host| {
            format!("kubectl delete {}", pods_on(host, "app=nvidia-mig-manager"))
        }),
        NodeStep::AwaitPartitions => {
            let label = format!("{MIG_LABEL}.state").replace('.', r"\.");
            let state = format!("--for=jsonpath={{.metadata.labels.{label}}}=success");
            vec![wait_for_nodes(hosts, &state)]
        }
        NodeStep::Evacuate => by_hand("move the data of Ceph and Longhorn off these hosts:"),
        NodeStep::Forget => by_hand(
            "remove this host with your installer. If it stays in the cluster instead, remove \
            this design's labels and taints from its Node, and uncordon it:",
        ),
        NodeStep::DropEtcdMembers => by_hand("remove these etcd members, if they are down:"),
        NodeStep::AdmitToLonghorn => {
            by_hand("allow scheduling, and turn eviction off, in the Longhorn nodes of:")
        }
        NodeStep::MoveInCrushMap => {
            by_hand("with `ceph osd crush move`, give these hosts the racks of their labels:")
        }
    }
}

/// What a person runs for a node that the design does not name.
pub(in crate::compare::rollout) fn without_name(step: &NodeStep) -> &'static str {
    if *step == NodeStep::Uncordon { "kubectl uncordon" } else { DRAIN }
}

pub(super) fn repartition(selector: &str, layout: Option<&str>) -> Action {
    let change = match layout {
        Some(layout) => format!("set the label {MIG_LABEL}={layout}"),
        None => "delete its MIG manager pod".into(),
    };
    Action::instruction(format!(
        "on one node with {selector} after another: drain it, {change}, and uncordon it after \
        {MIG_LABEL}.state is `success`"
    ))
}

fn for_each(hosts: &[String], command: impl Fn(&str) -> String) -> Vec<Action> {
    hosts.iter().map(|host| Action::verbatim(command(host))).collect()
}

/// A node that the site has already cordoned gets no mark, and so stays cordoned afterwards.
fn mark(hosts: &[String]) -> Action {
    Action::verbatim(format!(
        "(for node in{}; do kubectl label nodes --overwrite --field-selector \
        \"metadata.name=$node,spec.unschedulable=false\" \"{CORDONED}=$node\" || exit; done)",
        arguments(hosts)
    ))
}

fn cordon(hosts: &[String]) -> Vec<Action> {
    vec![mark(hosts), Action::verbatim(format!("kubectl cordon{}", arguments(hosts)))]
}

fn drain(hosts: &[String]) -> Vec<Action> {
    vec![mark(hosts), Action::verbatim(format!("{DRAIN} --timeout=30m{}", arguments(hosts)))]
}

fn uncordon(hosts: &[String]) -> Vec<Action> {
    let selector = format!("{CORDONED} in ({})", hosts.join(","));
    let selector = shell_word(&selector);
    vec![
        wait_for_nodes(hosts, "--for=condition=Ready"),
        Action::verbatim(format!("kubectl uncordon --selector {selector}")),
        Action::verbatim(format!("kubectl label nodes --selector {selector} {CORDONED}-")),
    ]
}

fn wait_for_nodes(hosts: &[String], condition: &str) -> Action {
    let nodes = arguments(hosts.iter().map(|host| format!("node/{host}")));
    Action::verbatim(format!("kubectl wait{nodes} {} --timeout=30m", shell_word(condition)))
}

fn pods_on(host: &str, selector: &str) -> String {
    let node = format!("spec.nodeName={host}");
    format!("pods --all-namespaces --selector {selector} --field-selector {}", shell_word(&node))
}

/// The driver's DaemonSet replaces a pod only after its deletion.
fn restart_driver(hosts: &[String]) -> Vec<Action> {
    let pods = |host: &str| pods_on(host, "app.kubernetes.io/component=nvidia-driver");
    let wait = |host: &str| {
        format!(
            "(for _ in $(seq 60); do found=$(kubectl get {0} -o name) || exit; \
            [ -z \"$found\" ] || break; sleep 5; done; \
            kubectl wait {0} --for=condition=Ready --timeout=30m)",
            pods(host)
        )
    };

    let deletions = for_each(hosts, |host| format!("kubectl delete {}", pods(host)));
    [drain(hosts), deletions, for_each(hosts, wait), uncordon(hosts)].concat()
}
