//! The commands that need only kubectl, and are the same in every bundle.

use super::arguments;
use crate::compare::differences::machines::MIG_LABEL;
use crate::compare::rollout::operation::{KubectlStep, NodeChoice, Target};
use crate::support::base::escape::shell_word;

pub(super) fn command(step: &KubectlStep) -> String {
    match step {
        KubectlStep::Restart(target) => format!("kubectl rollout restart {}", object(target)),
        KubectlStep::RestartDevicePlugin { namespace } => format!(
            "kubectl rollout restart -n {} daemonset/nvidia-device-plugin-daemonset",
            shell_word(namespace)
        ),
        KubectlStep::AwaitRollout(target) => {
            format!("kubectl rollout status {} --timeout=30m", object(target))
        }
        KubectlStep::AwaitAvailable(target) => {
            format!("kubectl wait {} --for=condition=Available --timeout=30m", object(target))
        }
        KubectlStep::AwaitPodsGone { namespace, selector } => format!(
            "kubectl wait pod -n {} --selector {} --for=delete --timeout=30m",
            shell_word(namespace),
            shell_word(selector)
        ),
        KubectlStep::RequireObject(target) => {
            let words = arguments([&target.resource, &target.name]);
            format!("kubectl get{words}{}", namespace_option(target))
        }
        KubectlStep::AwaitNode(host) => {
            format!("kubectl wait --for=condition=Ready node/{host} --timeout=30m")
        }
        KubectlStep::ReturnNode(host) => format!("kubectl uncordon {host}"),
        KubectlStep::RemoveLabels { nodes, keys } => {
            let removals = arguments(keys.iter().map(|key| format!("{key}-")));
            format!("kubectl label nodes {}{removals}", node_options(nodes))
        }
        KubectlStep::RemoveTaint { key, effect, hosts } => remove_taint(key, effect, hosts),
        KubectlStep::SetMigLayout { host, layout } => set_mig_layout(host, layout.as_deref()),
    }
}

/// The arguments that name an object.
pub(in crate::compare::rollout) fn object(target: &Target) -> String {
    let name = format!("{}/{}", target.resource, target.name);
    format!("{}{}", shell_word(&name), namespace_option(target))
}

pub(super) fn namespace_option(target: &Target) -> String {
    target.namespace.as_ref().map_or(String::new(), |name| format!(" -n {}", shell_word(name)))
}

fn node_options(nodes: &NodeChoice) -> String {
    match nodes {
        NodeChoice::Named(host) => format!("--field-selector metadata.name={}", shell_word(host)),
        NodeChoice::Selected(selector) => format!("-l {}", shell_word(selector)),
    }
}

/// `node` is a shell word.
pub(super) fn set_mig_layout(node: &str, layout: Option<&str>) -> String {
    match layout.map(shell_word) {
        Some(layout) => {
            format!("kubectl label node {node} --overwrite {MIG_LABEL}={layout} {MIG_LABEL}.state-")
        }
        None => format!("kubectl label node {node} {MIG_LABEL}.state-"),
    }
}

/// kubectl fails on a missing taint, and a second run must pass.
fn remove_taint(key: &str, effect: &str, hosts: &[String]) -> String {
    let nodes = arguments(hosts);
    let query = format!("jsonpath={{.spec.taints[?(@.key==\"{key}\")].effect}}");
    let [query, pattern, taint] = [query, format!(" {effect} "), format!("{key}:{effect}-")]
        .map(|word| shell_word(&word).into_owned());
    format!(
        "(for node in{nodes}; do effects=$(kubectl get node \"$node\" -o {query}) || exit; \
         case \" $effects \" in *{pattern}*) kubectl taint node \"$node\" {taint} || exit ;; esac; \
         done)"
    )
}
