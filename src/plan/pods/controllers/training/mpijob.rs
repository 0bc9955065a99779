//! Generates an MPIJob. The launcher also acts as a worker, and starts ranks on the other pods over
//! SSH. Source: kubeflow/mpi-operator v0.8.0, README and examples/v2beta1.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Container, EnvVar};

use super::{processes_per_node, replicas, run_policy, torchrun};
use crate::language::design::launch::{Launch, Launcher};
use crate::language::design::{Scheduler, Workload};
use crate::plan::objects::kinds::kubeflow::{MPIJob, MpiJobSpec, ReplicaSpec};
use crate::plan::objects::kinds::strings;
use crate::plan::objects::object::Document;
use crate::plan::pods::Template;
use crate::plan::pods::blocks::merged_container;
use crate::plan::pods::queues;
use crate::support::base::compact::map_of;

/// The SSH key directory of `mpiuser`, the user in the operator's images.
const SSH_DIR: &str = "/home/mpiuser/.ssh";

/// A worker that still pulls its image has no DNS name, and ssh does not repeat a lookup. The
/// operator's `WaitForWorkersReady` cannot help, because a gang includes the launcher. getent exits
/// with 2 for an unknown name.
const AWAIT_WORKERS: &str = r#"left=900
while read -r host _; do
  while getent hosts "$host" >/dev/null; [ $? = 2 ] && [ $((left -= 1)) -gt 0 ]; do sleep 2; done
done <"${OMPI_MCA_orte_default_hostfile:-/dev/null}"
exec "$0" "$@"
"#;

fn is_root(workload: &Workload) -> bool {
    workload.user == Some(0)
}

/// `torchrun` uses the launcher for rendezvous and gets its node rank from `mpirun`.
pub(super) fn rendezvous(template: &Template) -> Vec<EnvVar> {
    if template.workload.launch().launcher() != Some(Launcher::Torchrun) {
        return Vec::new();
    }
    torchrun(template)
}

fn mpirun_options(template: &Template, variables: impl Iterator<Item = String>) -> Vec<String> {
    // Remote ranks get the environment of sshd, not that of the container.
    let mut options = Vec::new();
    for name in variables.chain(strings(["PATH", "LD_LIBRARY_PATH"])) {
        options.extend(["-x".to_owned(), name]);
    }

    if is_root(template.workload) {
        options.push("--allow-run-as-root".into());
    }
    if let Some(of_ssh) = client_options(template) {
        options.extend(strings(["--mca", "plm_rsh_args", &of_ssh]));
    }
    options
}

/// An ordinary image would ask whether to trust a worker, whose key is new for each job.
const TRUST_WORKERS: &str = "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null";

/// Extends the SSH options of the command. With a space in them, a script has them in quotes.
fn trust_workers(template: &Template, launcher: &mut Container) {
    let Some(stated) = template.workload.ssh_options() else { return };
    let is_extensible = !stated.is_variable && stated.text.contains(' ');
    if !is_extensible || !is_root(template.workload) {
        return;
    }

    for item in launcher.command.iter_mut().chain(&mut launcher.args).flatten() {
        let start = if *item == stated.text { Some(0) } else { item.find("plm_rsh_args") };
        let Some(start) = start else { continue };
        if let Some(offset) = item[start..].find(&stated.text) {
            item.insert_str(start + offset + stated.text.len(), &format!(" {TRUST_WORKERS}"));
        }
    }
}

/// Only the command line overrides the operator's variable, and it can have the option only once.
fn client_options(template: &Template) -> Option<String> {
    let stated = template.workload.ssh_options();
    if stated.as_ref().is_some_and(|options| !options.is_variable) {
        return None;
    }

    let mut options = Vec::from_iter(stated.as_ref().map(|options| options.text.clone()));
    if is_root(template.workload) {
        options.push(TRUST_WORKERS.into());
    }
    (!options.is_empty()).then(|| options.join(" ") + " -o ConnectionAttempts=10")
}

/// Gives the options to the command's own `mpirun`, or wraps a command that has no MPI launcher.
fn add_mpirun(container: &mut Container, launch: &Launch, options: Vec<String>) {
    let Some(command) = &mut container.command else { return };

    match launch {
        Launch::Item(Launcher::Mpirun, index) => {
            let (items, index) = item_list(command, &mut container.args, *index);
            items.splice(index + 1..index + 1, options);
        }
        Launch::Script(Launcher::Mpirun, index, ends) => {
            let words = options.iter().map(|word| shlex::try_quote(word).unwrap_or_default());
            let text = format!(" {}", Vec::from_iter(words).join(" "));
            let (items, index) = item_list(command, &mut container.args, *index);
            for end in ends.iter().rev() {
                items[index].insert_str(*end, &text);
            }
        }
        _ => {
            let wrapper = match launch.launcher() {
                Some(Launcher::Mpirun | Launcher::OtherMpi) => return,
                Some(Launcher::Torchrun) => [strings(ONCE_PER_NODE), options, strings(NODE_RANK)],
                None => [Vec::new(), options, Vec::new()],
            };
            let mpirun = strings(["mpirun", "--bind-to", "none"]);
            command.splice(..0, mpirun.into_iter().chain(wrapper.concat()));
        }
    }
}

/// torchrun starts the ranks within each node.
const ONCE_PER_NODE: [&str; 2] = ["--map-by", "ppr:1:node"];
const NODE_RANK: [&str; 3] = ["sh", "-c", "PET_NODE_RANK=$OMPI_COMM_WORLD_RANK exec \"$0\" \"$@\""];

/// The list that has an item of `command` and `args`, and the item's index in that list.
fn item_list<'a>(
    command: &'a mut Vec<String>,
    args: &'a mut Option<Vec<String>>,
    index: usize,
) -> (&'a mut Vec<String>, usize) {
    match index.checked_sub(command.len()) {
        Some(index) => (args.get_or_insert_default(), index),
        None => (command, index),
    }
}

/// Builds the MPIJob for a training workload.
pub(super) fn lower(template: &Template) -> Document {
    let w = template.workload;
    let spec = MpiJobSpec {
        slots_per_worker: processes_per_node(template),
        run_launcher_as_worker: true,
        ssh_auth_mount_path: if is_root(w) { "/root/.ssh" } else { SSH_DIR },
        run_policy: run_policy(w.restarts),
        mpi_replica_specs: roles(template),
    };
    let mut job = template.cluster.workload_object(w, MPIJob { spec, ..Default::default() });

    // Without this size, KAI gives no PodGroup to a job that has no Worker. Source: KAI Scheduler
    // 0.17.0, pkg/podgrouper/podgrouper/plugins/kubeflow.
    if w.nodes == 1 && template.cluster.design.cluster.scheduler == Scheduler::Kai {
        job.value["spec"]["runPolicy"]["schedulingPolicy"]["minAvailable"] = 1.into();
    }

    let job = queues::with_queue_labels(template.cluster, w, job)
        .from("/spec/mpiReplicaSpecs/Worker/replicas", w.at.set("nodes"))
        .from("/spec/runPolicy/backoffLimit", w.at.set("restarts"));
    template.explain(explain(job), "/spec/mpiReplicaSpecs/Launcher/template")
}

fn explain(job: Document) -> Document {
    job.because(
        "/spec/runLauncherAsWorker",
        "The launcher runs rank 0, so every pod has GPUs and takes part in training.",
    )
    .because(
        "/spec/sshAuthMountPath",
        "The image must include Open MPI and an SSH server for the pod's user, like the \
        operator's base images.",
    )
    .because("/spec/slotsPerWorker", "Runs one process per GPU.")
}

fn roles(template: &Template) -> BTreeMap<&'static str, ReplicaSpec> {
    let workers = template.workload.nodes - 1;
    let launcher = replicas(template, "launcher", 1, "Never", launcher(template));
    let mut roles = map_of([("Launcher", launcher)]);
    if workers > 0 {
        let worker = replicas(template, "worker", workers, "OnFailure", worker(template));
        roles.insert("Worker", worker);
    }
    roles
}

fn launcher(template: &Template) -> Container {
    let mut launcher = template.container("launcher");
    let merged = merged_container(template.workload, launcher.clone());
    let variables = merged.env.into_iter().flatten().map(|variable| variable.name);
    let options = mpirun_options(template, variables);
    add_mpirun(&mut launcher, &template.workload.launch(), options);
    trust_workers(template, &mut launcher);

    let waits = template.workload.nodes > 1;
    if waits && let Some(command) = &mut launcher.command {
        command.splice(..0, strings(["sh", "-c", AWAIT_WORKERS]));
    }

    // A script may connect to every host of the host file, which lists the launcher too.
    let serves = template.workload.nodes > 1;
    if serves && let Some(command) = &mut launcher.command {
        let sshd = sshd(template);
        let sshd = shlex::try_join(sshd.iter().map(String::as_str)).unwrap_or_default();
        command.splice(..0, strings(["sh", "-c", &format!("{sshd} &\nexec \"$0\" \"$@\"")]));
    }
    launcher
}

/// A worker runs sshd, through which the launcher starts its ranks.
fn worker(template: &Template) -> Container {
    Container { command: Some(sshd(template)), args: None, ..template.container("worker") }
}

fn sshd(template: &Template) -> Vec<String> {
    // The directory of a Secret is writable for all, which sshd refuses by default.
    let options = if is_root(template.workload) {
        ["-o", "StrictModes=no"]
    } else {
        ["-f", "/home/mpiuser/.sshd_config"]
    };
    let mut command = strings(["/usr/sbin/sshd", "-De"].into_iter().chain(options));

    // On the host's network, port 22 belongs to the node.
    let port = template.workload.ssh_options().and_then(|options| options.port());
    if let Some(port) = port {
        command.extend(["-p".into(), port.to_string()]);
    }

    // An ordinary image has neither this directory nor a host key.
    if is_root(template.workload) {
        command.splice(..0, strings(["sh", "-c", "mkdir -p /run/sshd; exec \"$0\" \"$@\""]));
        command.extend(strings(["-h", "/root/.ssh/id_rsa"]));
    }
    command
}
