//! The steps for a layer. It has only `apply.sh` and the check of owners, so each operation becomes
//! plain kubectl commands, or a step by hand.

use std::collections::BTreeSet;

use super::kubectl::namespace_option;
use super::{arguments, scripts, site_nodes};
use crate::compare::rollout::Action;
use crate::compare::rollout::layer::LayerWork;
use crate::compare::rollout::operation::{Deletion, Operation, OwnerCheck, StorageStep, Target};
use crate::generate::lower::artifacts::owner::MARK;
use crate::generate::lower::artifacts::protect;
use crate::generate::lower::install::layer::{self, wait_for};
use crate::generate::lower::kubernetes::nodes::TAINTS;
use crate::support::base::escape::shell_word;

pub(in crate::compare::rollout) fn steps(operation: &Operation, work: &LayerWork) -> Vec<Action> {
    let run = |command: String| vec![Action::verbatim(command)];
    match operation {
        Operation::CheckOwners(check) => run(check_owners(check, work)),
        Operation::Apply { unit, .. } => run(apply(unit)),
        Operation::InstallCharts => run(call(layer::SCRIPT, " --no-workloads", work)),
        Operation::UpgradeChart(name) => run(call(layer::SCRIPT, &format!(" --only {name}"), work)),
        Operation::Prepare(directories) => prepare(directories, work),
        Operation::SetTaints => set_taints(work),
        Operation::Delete(deletion) => delete(deletion, work),
        Operation::DeleteParts { release, resource, .. } => vec![Action::instruction(format!(
            "delete each {resource} of the Helm release {}, and wait until it is gone",
            release.name
        ))],
        Operation::Release(targets) => {
            targets.iter().map(|target| Action::verbatim(release(target, work))).collect()
        }
        Operation::SetSpec { target, spec } => {
            let patch = serde_json::json!({ "spec": spec }).to_string();
            run(patch_ours(target, &patch, work))
        }
        // Only their owners know which jobs can stop.
        Operation::StopJobs { namespace, queue, .. } => vec![Action::instruction(format!(
            "wait for the jobs of queue {queue} in namespace {namespace}, or delete them. That \
            includes the jobs that its users have submitted"
        ))],
        Operation::OnNodes(step, hosts) => site_nodes::steps(step, hosts),
        Operation::Repartition { selector, layout, .. } => {
            vec![site_nodes::repartition(selector, layout.as_deref())]
        }
        Operation::AwaitCheckpoints { seconds, places } => {
            let text = format!(
                "wait up to {} min until the jobs here have written their next checkpoint:",
                seconds.div_ceil(60)
            );
            vec![Action::Do(text, places.clone())]
        }
        Operation::AwaitAddressBlocks => vec![Action::instruction(
            "wait until the status of each IPPool has a block of the new size for each node",
        )],
        Operation::Storage(step) => vec![Action::instruction(storage(step))],
        // The site changes its hosts.
        Operation::OnHost { command, .. } => {
            vec![Action::Do(
                "run this, or its like in your installer:".into(),
                vec![command.clone()],
            )]
        }

        // Helm waits for the charts, and the servers have checks of their own.
        Operation::AwaitReady { .. } => Vec::new(),
        // The instruction that follows it says what to look for.
        Operation::ListRefused => Vec::new(),

        // A layer has the files that these commands need.
        Operation::HandOverReplicas
        | Operation::LabelNodes(_)
        | Operation::Kubectl(_)
        | Operation::Verbatim(_) => run(scripts::command(operation)),

        // Only the bundle that the layer replaces can have had playbooks or a GitOps controller.
        Operation::CheckOwner(target) => {
            vec![Action::instruction(format!(
                "check that {target} has the label {MARK}={}",
                work.mark
            ))]
        }
        Operation::ReplaceArgoRoot(_)
        | Operation::Playbook(_)
        | Operation::RemoveKernelArgument { .. } => {
            let text = "run this in the earlier bundle:";
            vec![Action::Do(text.into(), vec![scripts::command(operation)])]
        }
    }
}

/// Calls a script that checks the owners. A taint that the old bundle has set is not the site's.
fn call(script: &str, options: &str, work: &LayerWork) -> String {
    if work.changed_taints.is_empty() {
        return format!("sh {script}{options}");
    }
    let adopted = String::from_iter(work.changed_taints.iter().map(|key| format!(" taint/{key}")));
    format!("AIC_ADOPT=\"${{AIC_ADOPT:-}}\"{} sh {script}{options}", shell_word(&adopted))
}

fn check_owners(check: &OwnerCheck, work: &LayerWork) -> String {
    let releases = check.unmarked.iter().filter(|target| target.is_release());
    let mut options = String::new();
    if let Some(name) = &check.former_name {
        options += &format!(" --renamed-from {}", shell_word(name));
    }
    options += &arguments(releases);

    if !options.is_empty() {
        options.insert_str(0, " --mark");
    }
    call(layer::OWNER_CHECK, &options, work)
}

/// The check has shown that the objects are ours, so another field manager is only a hotfix.
fn apply(unit: &str) -> String {
    let form = if unit.ends_with(".yaml") { "-f" } else { "-k" };
    format!("kubectl apply --server-side --force-conflicts {form} {}", shell_word(unit))
}

/// The taints select their nodes by the labels.
fn set_taints(work: &LayerWork) -> Vec<Action> {
    let mut commands = vec![call(layer::OWNER_CHECK, "", work)];
    commands.extend(work.labels_nodes.then(|| scripts::command(&Operation::LabelNodes(None))));
    commands.push(format!("sh {TAINTS}"));
    commands.into_iter().map(Action::verbatim).collect()
}

/// Applies the changed workloads that others wait for, and waits for what they provide.
fn prepare(changed: &[String], work: &LayerWork) -> Vec<Action> {
    let mut commands = Vec::new();
    let mut prepared = BTreeSet::new();
    for unit in changed {
        await_providers(unit, changed, work, &mut prepared, &mut commands);
    }
    commands.into_iter().map(Action::verbatim).collect()
}

fn await_providers<'a>(
    unit: &'a str,
    changed: &[String],
    work: &'a LayerWork,
    prepared: &mut BTreeSet<&'a str>,
    commands: &mut Vec<String>,
) {
    if !prepared.insert(unit) {
        return;
    }

    for [_, object, provider] in work.waits.iter().filter(|[waiter, ..]| waiter == unit) {
        let mut needed = Vec::new();
        if changed.contains(provider) {
            await_providers(provider, changed, work, prepared, commands);
            needed.push(apply(provider));
        }
        needed.extend(wait_for(object));
        needed.retain(|command| !commands.contains(command));
        commands.extend(needed);
    }
}

/// The arguments that find an object only if it has this design's mark.
fn ours(target: &Target, work: &LayerWork) -> String {
    format!(
        "{}{} --field-selector {} --selector {}",
        shell_word(&target.resource),
        namespace_option(target),
        shell_word(&format!("metadata.name={}", target.name)),
        shell_word(&format!("{MARK}={}", work.mark))
    )
}

fn patch_ours(target: &Target, patch: &str, work: &LayerWork) -> String {
    format!(
        "(found=$(kubectl get {} -o name) || exit; [ -z \"$found\" ] || \
        kubectl patch \"$found\"{} --type merge --patch {})",
        ours(target, work),
        namespace_option(target),
        shell_word(patch)
    )
}

fn delete(deletion: &Deletion, work: &LayerWork) -> Vec<Action> {
    let target = &deletion.target;
    if target.is_release() {
        let text = "unless others use this chart or the objects of its CRDs, uninstall it:";
        let command =
            format!("helm uninstall {}{}", shell_word(&target.name), namespace_option(target));
        return vec![Action::Do(text.into(), vec![command])];
    }

    let mut command = format!("kubectl delete {}", ours(target, work));
    if deletion.awaits_dependents {
        command += " --cascade=foreground";
    }

    // No script of a layer looks for what others have stored there.
    let kind = target.resource.split('.').next().unwrap_or_default();
    if protect::KINDS.iter().any(|known| known.eq_ignore_ascii_case(kind)) {
        let text =
            format!("unless it holds data that somebody needs, delete {kind} {}:", target.name);
        return vec![Action::Do(text, vec![command])];
    }

    // Kueue's finalizer keeps these objects for as long as a queue refers to their name.
    let is_used_by_name = target.resource.ends_with(".kueue.x-k8s.io")
        && ["resourceflavor", "topology"].contains(&kind);
    if is_used_by_name && deletion.is_created_again {
        let patch = patch_ours(target, r#"{"metadata":{"finalizers":null}}"#, work);
        return vec![Action::verbatim(command + " --wait=false"), Action::verbatim(patch)];
    }
    vec![Action::verbatim(command + " --timeout=30m")]
}

fn release(target: &Target, work: &LayerWork) -> String {
    if !target.is_release() {
        return format!(
            "kubectl label {} {MARK}- app.kubernetes.io/managed-by-",
            ours(target, work)
        );
    }

    let selector = format!("owner=helm,name={},{MARK}={}", target.name, work.mark);
    let (namespace, selector) = (namespace_option(target), shell_word(&selector));
    format!("kubectl label \"${{HELM_DRIVER:-secret}}\"{namespace} --selector {selector} {MARK}-")
}

fn storage(step: &StorageStep) -> String {
    match step {
        StorageStep::Retain { class } => format!(
            "set the reclaim policy of each PersistentVolume of StorageClass {class} to Retain"
        ),
        StorageStep::RaiseReplicas { class, count } => format!(
            "set `spec.numberOfReplicas` of each Longhorn volume of StorageClass {class} to {count}"
        ),
        StorageStep::KeepCephGroup { name } => format!(
            "remove the finalizer of CephFilesystemSubVolumeGroup {name} when the next step \
            deletes it, so that Rook keeps its directory"
        ),
        StorageStep::SpreadMonitors => {
            "if two Ceph monitors share a rack, fail one over at a time, as Rook's guide describes"
                .into()
        }
        StorageStep::AwaitOsds(counts) => {
            let hosts = counts.iter().map(|osds| format!("{} on {}", osds.count, osds.host));
            format!(
                "restart Rook's operator, and wait until `ceph osd tree` shows these OSDs: {}",
                Vec::from_iter(hosts).join(", ")
            )
        }
        StorageStep::AwaitCleanCeph => {
            "wait until `ceph status` shows all placement groups as clean".into()
        }
        StorageStep::EvacuateDisks { host, disks } => format!(
            "set the CRUSH weight of the OSDs on the disks {} of {host} to 0, and wait until \
            `ceph osd safe-to-destroy` passes for them",
            disks.join(", ")
        ),
        StorageStep::PurgeDisks { host } => {
            format!(
                "purge the OSDs of {host} that have the CRUSH weight 0, as Rook's guide describes"
            )
        }
    }
}
