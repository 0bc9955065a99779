//! The commands for a bundle that has the scripts in `install/`.

use std::fmt::Write as _;

use super::{arguments, kubectl};
use crate::compare::rollout::operation::{
    Deletion, NodeStep, Operation, OwnerCheck, ReadyScope, StorageStep,
};
use crate::generate::lower::install::replicas;
use crate::generate::lower::kubernetes::nodes::TAINTS;
use crate::support::base::escape::shell_word;

/// It checks the owner of each object that it changes.
const OWNED: &str = "sh install/owned.sh";
const OPERATE: &str = "sh install/operate.sh";

pub(in crate::compare::rollout) fn command(operation: &Operation) -> String {
    match operation {
        Operation::CheckOwners(check) => plan(check),
        Operation::CheckOwner(target) => format!("{OWNED} check{}", arguments([target])),
        Operation::Apply { unit, forces } => {
            format!("{OWNED} apply{}{}", arguments([unit]), option(*forces, "--force-conflicts"))
        }
        Operation::InstallCharts | Operation::UpgradeChart(_) => {
            "sh install/install.sh --yes --no-workloads --no-wait".into()
        }
        Operation::SetTaints => format!("sh {TAINTS}"),
        Operation::Prepare(directories) => format!("{OWNED} prepare{}", arguments(directories)),
        Operation::Delete(Deletion { target, contents, awaits_dependents, .. }) => {
            let targets = arguments([target].into_iter().chain(contents));
            format!("{OWNED} delete{targets}{}", option(*awaits_dependents, FOREGROUND))
        }
        Operation::DeleteParts { release, resource, awaits_dependents } => {
            let words = arguments([&release.to_string(), resource]);
            format!("{OWNED} delete-parts{words}{}", option(*awaits_dependents, FOREGROUND))
        }
        Operation::Release(targets) => format!("{OWNED} release{}", arguments(targets)),
        Operation::SetSpec { target, spec } => {
            format!("{OWNED} set{}", arguments([target.to_string(), spec.to_string()]))
        }
        Operation::StopJobs { namespace, queue, has_default, scheduler } => {
            let scheduler = arguments(scheduler.map(|name| format!("--scheduler={name}")));
            let all = option(*has_default, "--all");
            format!("{OWNED} stop-jobs{}{all}{scheduler}", arguments([namespace, queue]))
        }
        Operation::HandOverReplicas => format!("sh {}", replicas::PATH),
        Operation::ListRefused => format!("{OPERATE} refused"),
        Operation::ReplaceArgoRoot(name) => {
            format!("sh install/argocd/connect.sh --replace {}", shell_word(name))
        }
        Operation::LabelNodes(host) => format!("sh kubernetes/nodes/apply.sh{}", arguments(host)),
        Operation::OnNodes(step, hosts) => format!("{}{}", on_nodes(step), arguments(hosts)),
        Operation::Repartition { selector, layout, stops_gpu_pods } => {
            repartition(selector, layout.as_deref(), *stops_gpu_pods)
        }
        Operation::AwaitCheckpoints { seconds, places } => {
            format!("{OPERATE} checkpoints {seconds}{}", arguments(places))
        }
        Operation::AwaitAddressBlocks => format!("{OPERATE} blocks"),
        Operation::AwaitReady { changed, scope } => ready(changed, *scope),
        Operation::Storage(step) => format!("{OPERATE} {}", storage(step)),
        Operation::Kubectl(step) => kubectl::command(step),
        Operation::Playbook(arguments) => format!("(cd ansible && ansible-playbook {arguments})"),
        Operation::RemoveKernelArgument { argument, hosts } => format!(
            "(cd ansible && ansible {} --become -m shell -a 'sed -i s/{argument}// \
            /etc/aic/kernel-cmdline && /opt/aic/bin/aic-host kernel-args && \
            mkdir -p /var/lib/aic/pending && touch /var/lib/aic/pending/kernel')",
            hosts.join(",")
        ),
        // A platform's own command does not know that `skip-down` has left a host out.
        Operation::OnHost { command, unless_left_out: Some(host) } => {
            format!("grep -qsFx {} \"${{AIC_LEFT_OUT:-}}\" || {command}", shell_word(host))
        }
        Operation::OnHost { command, unless_left_out: None } | Operation::Verbatim(command) => {
            command.clone()
        }
    }
}

const FOREGROUND: &str = "--cascade=foreground";

fn option(is_set: bool, name: &str) -> String {
    if is_set { format!(" {name}") } else { String::new() }
}

fn plan(check: &OwnerCheck) -> String {
    let mut line = "sh install/plan.sh".to_owned();
    line += &option(check.skips_dry_run, "--skip dry-run");
    line += &option(check.skips_nodes, "--skip nodes");
    repeat_option(&mut line, "--recreate", &check.recreated);
    repeat_option(&mut line, "--remove", &check.removed);
    line += &option(check.marks, "--mark");
    repeat_option(&mut line, "--renamed-from", &check.former_name);
    repeat_option(&mut line, "--earlier", &check.unmarked);
    line += &option(check.applied.is_empty(), "--applies nothing");
    repeat_option(&mut line, "--applies", &check.applied);
    line
}

fn repeat_option<T: ToString>(line: &mut String, name: &str, values: impl IntoIterator<Item = T>) {
    for value in values {
        let _ = write!(line, " {name} {}", shell_word(&value.to_string()));
    }
}

fn ready(changed: &[String], scope: ReadyScope) -> String {
    let only = match scope {
        ReadyScope::Everything => "",
        ReadyScope::Infrastructure => " --only infrastructure",
        ReadyScope::Devices => " --only devices",
    };
    format!("sh install/ready.sh --changed '{}'{only}", changed.join(" "))
}

/// The command without its hosts.
pub(in crate::compare::rollout) fn on_nodes(step: &NodeStep) -> String {
    let name = match step {
        NodeStep::SkipDown => "skip-down",
        NodeStep::CheckEtcd => "etcd",
        NodeStep::CheckStorage => "storage",
        NodeStep::Cordon => "cordon",
        NodeStep::Drain => "drain",
        NodeStep::Uncordon => "uncordon",
        NodeStep::Fence => "fence",
        NodeStep::StopGpuPods => "release-gpus",
        NodeStep::DetachRails => "detach",
        NodeStep::AwaitReboot => "rebooted",
        NodeStep::AwaitNoFunctions(namespace) => &format!("no-functions {}", shell_word(namespace)),
        NodeStep::RestartDriver => "driver",
        NodeStep::RestartDriverIfOld => "old-driver",
        NodeStep::RestartMigManager => "mig-manager",
        NodeStep::AwaitPartitions => "partitioned",
        NodeStep::Evacuate => "evacuate",
        NodeStep::Leave => "leave",
        NodeStep::Forget => "forget",
        NodeStep::DropEtcdMembers => "drop-members",
        NodeStep::AdmitToLonghorn => "longhorn-admit",
        NodeStep::MoveInCrushMap => "ceph-move",
    };
    format!("{OPERATE} {name}")
}

fn repartition(selector: &str, layout: Option<&str>, stops_gpu_pods: bool) -> String {
    const NODE: &str = "\"$node\"";
    let on_node = |step: NodeStep| format!("{} {NODE}", on_nodes(&step));

    let mut steps = vec![on_node(NodeStep::SkipDown)];
    steps.extend(stops_gpu_pods.then(|| on_node(NodeStep::StopGpuPods)));
    steps.push(on_node(NodeStep::Drain));
    steps.push(kubectl::set_mig_layout(NODE, layout));
    steps.extend(layout.is_none().then(|| on_node(NodeStep::RestartMigManager)));
    steps.push(on_node(NodeStep::AwaitPartitions));
    steps.push(on_node(NodeStep::Uncordon));

    format!(
        "(nodes=$(kubectl get nodes -l {} -o 'jsonpath={{.items[*].metadata.name}}') && \
        for node in $nodes; do {} || exit; done)",
        shell_word(selector),
        steps.join(" && ")
    )
}

fn storage(step: &StorageStep) -> String {
    match step {
        StorageStep::Retain { class } => format!("retain {}", shell_word(class)),
        StorageStep::RaiseReplicas { class, count } => {
            format!("longhorn-replicas {} {count}", shell_word(class))
        }
        StorageStep::KeepCephGroup { name } => format!("ceph-keep-group {}", shell_word(name)),
        StorageStep::SpreadMonitors => "ceph-monitors".into(),
        StorageStep::AwaitOsds(counts) => {
            let pairs =
                counts.iter().map(|osds| format!(" {}={}", shell_word(&osds.host), osds.count));
            format!("ceph-osds{}", String::from_iter(pairs))
        }
        StorageStep::AwaitCleanCeph => "ceph-clean".into(),
        StorageStep::EvacuateDisks { host, disks } => {
            format!("ceph-evacuate-disks {}{}", shell_word(host), arguments(disks))
        }
        StorageStep::PurgeDisks { host } => format!("ceph-purge-disks {}", shell_word(host)),
    }
}
