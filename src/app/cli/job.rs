//! `aic job`: prints one run of a job.

use std::path::PathBuf;

use clap::Args;
use serde_json::Value;

use super::check::compile_valid;
use super::options::single_target;
use super::{CompileArgs, print_line};
use crate::generate::Compilation;
use crate::generate::lower::kubernetes::workloads::is_shared;
use crate::generate::lower::object::Document;
use crate::generate::lower::{self, yaml};
use crate::k8s::manifests::identity::ObjectId;
use crate::k8s::manifests::templates;
use crate::language::design::{Component, WorkloadId, WorkloadKind, WorkloadWord};
use crate::plan::nodes::queues::ledger::Ledger;
use crate::support::base::names::{Grammar, kubernetes_name, list_of, nearest};

#[derive(Args)]
pub struct Arguments {
    /// Training or batch workload of the design.
    workload: String,
    /// Name of the job [default: the workload's name and a hash of the job]
    #[arg(long)]
    name: Option<String>,
    /// Entry file of the design [default: cluster.aic]
    #[arg(long, value_name = "FILE")]
    design: Option<PathBuf>,
    #[command(flatten)]
    common: CompileArgs,
}

/// Controllers append a role, two indexes and a random suffix, within the 63 characters of a label.
const LONGEST_NAME: usize = 40;

pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let target = single_target(arguments.design.as_deref())?;
    let c = match compile_valid(target, &arguments.common)? {
        Ok(c) => c,
        Err(code) => return Ok(code),
    };
    let id = find(&c, &kubernetes_name(&arguments.workload))?;
    let at = c.design.workloads[id].at.whole;
    for diagnostic in c.diagnostics.iter().filter(|d| d.points_into(at) && !arguments.common.quiet)
    {
        notify!("{}", super::render::human(diagnostic, &c.sources, false, true));
    }
    check_quota(&c, id)?;

    let name = match &arguments.name {
        Some(name) => name.clone(),
        None => default_name(&c, id)?,
    };
    check_name(&c, id, &name)?;

    let mut job = lower::job::run(&c, id, &name)?;
    lower::job::use_queue_template(&c, id, &mut job);
    let shared = Vec::from_iter(job.extract_if(.., |document| is_shared(document)));
    detach_from_bundle(&c, id, &mut job)?;
    check_needs(arguments, &c, &job, &shared)?;
    print_line(Vec::from_iter(job.iter().map(yaml::document)).join("---\n").trim_end())
}

/// A run brings only its own objects, so the bundle must have all others that it needs.
fn check_needs(
    arguments: &Arguments,
    c: &Compilation,
    job: &[Document],
    shared: &[Document],
) -> Result<(), String> {
    if arguments.common.set.is_empty() {
        return Ok(());
    }

    let common = CompileArgs { set: Vec::new(), ..arguments.common.clone() };
    let built = super::options::compile(&single_target(arguments.design.as_deref())?, &common)?;
    if built.has_errors() {
        notify!("not checked: the objects that this run needs, because the design needs `--set`");
        return Ok(());
    }

    let [wanted, present] = [c, &built].map(|compilation| lower::lower(compilation).all_objects());
    let run = Vec::from_iter(job.iter().map(|document| &document.value));
    let mut candidates = Vec::from_iter(shared.iter().map(|document| &document.value));
    candidates.extend(wanted.iter().map(|object| &*object.value));
    candidates.retain(|other| run.iter().all(|of_run| ObjectId::of(of_run) != ObjectId::of(other)));

    let mut missing = Vec::new();
    for at in lower::artifacts::references::needed(run, &candidates) {
        let Some(id) = ObjectId::of(candidates[at]) else { continue };
        let found = present.iter().find(|object| object.id().as_ref() == Some(&id));

        // Other devices or other traffic would stop the run. Another quota or size would not.
        let must_match = id.kind.ends_with("NetworkPolicy")
            || shared.iter().any(|common| common.value == *candidates[at]);
        if found.is_none_or(|object| must_match && *object.spec() != candidates[at]["spec"]) {
            missing.push(id.to_string());
        }
    }

    if missing.is_empty() {
        return Ok(());
    }
    Err(format!(
        "this run needs {}, which the bundle does not have in this form without `--set`; put these \
        values into the design or a `--params` file, and apply that bundle first",
        list_of(&missing, "and")
    ))
}

/// The name changes with the job, so that only a changed job starts another run.
fn default_name(c: &Compilation, id: WorkloadId) -> Result<String, String> {
    let declared = &c.design.workloads[id].name;
    let text = String::from_iter(lower::job::run(c, id, declared)?.iter().map(yaml::document));
    let suffix = format!("-{:08x}", xxhash_rust::xxh3::xxh3_64(text.as_bytes()) >> 32);
    let stem = &declared[..declared.len().min(LONGEST_NAME - suffix.len())];
    Ok(format!("{}{suffix}", stem.trim_end_matches('-')))
}

fn check_name(c: &Compilation, id: WorkloadId, name: &str) -> Result<(), String> {
    if !Grammar::Label.holds(name)
        || name.len() > LONGEST_NAME
        || !name.starts_with(|c: char| c.is_ascii_lowercase())
    {
        return Err(format!(
            "`{name}` is not a valid job name; use up to {LONGEST_NAME} lowercase letters, \
            digits and hyphens, starting with a letter"
        ));
    }
    if c.design.workloads.with_ids().any(|(other, workload)| other != id && workload.name == name) {
        return Err(format!("the design has another workload `{name}`"));
    }
    Ok(())
}

/// On an existing cluster with GPUs, a job without a queue needs nothing of the bundle.
fn detach_from_bundle(c: &Compilation, id: WorkloadId, job: &mut [Document]) -> Result<(), String> {
    let cluster = &c.design.cluster;
    let workload = &c.design.workloads[id];
    if workload.queue.is_some()
        || cluster.supplier(Component::Kubernetes).is_bundle()
        || !cluster.supplier(Component::GpuOperator).is_owner()
    {
        return Ok(());
    }

    let mut classes = lower::job::documents(lower::lower(c));
    classes.retain(|document| {
        matches!(document.value["kind"].as_str(), Some("RuntimeClass" | "PriorityClass"))
    });

    // OpenShift admits some pods only with the ServiceAccount that has their privileges.
    let mut grants = lower::kubernetes::constraints::grants(c).into_iter();
    let has_account =
        workload.service_account.is_some() || grants.any(|grant| grant.at.head == workload.at.head);
    for document in job {
        detach(&mut document.value, &classes, has_account)?;
    }
    Ok(())
}

fn find(c: &Compilation, name: &str) -> Result<WorkloadId, String> {
    let workloads = &c.design.workloads;
    let Some(id) = workloads.position(|workload| workload.name == name) else {
        let near = nearest(name, workloads.iter().map(|workload| &*workload.name));
        let hint = near.map_or(String::new(), |near| format!("; did you mean `{near}`?"));
        return Err(format!("the design has no workload `{name}`{hint}"));
    };
    match workloads[id].word() {
        WorkloadWord::Training | WorkloadWord::Batch if workloads[id].replicas > 1 => {
            Err(format!("workload `{name}` has several replicas; set `replicas` to 0 or 1"))
        }
        WorkloadWord::Training | WorkloadWord::Batch => Ok(id),
        _ => Err(format!("workload `{name}` is not a training or batch job")),
    }
}

/// A template counts against no quota, so the design's own check does not cover it.
fn check_quota(c: &Compilation, id: WorkloadId) -> Result<(), String> {
    let (workload, quotas) = (&c.design.workloads[id], &*c.nodes.admission.quotas);
    if workload.replicas != 0 {
        return Ok(());
    }

    let Some(queue) = workload.queue else { return Ok(()) };
    let Some(pool) = c.design.pool_of(workload) else { return Ok(()) };

    let pods = match workload.kind {
        WorkloadKind::Batch { completions, parallelism, at_least, .. } => {
            at_least.unwrap_or(parallelism).min(completions)
        }
        _ => workload.nodes,
    };
    let charge = quotas.charge(c.nodes.pods[id].iter().map(|shape| (shape, pods as usize)));
    let Some(quota) = quotas.in_pool(queue, pool) else { return Ok(()) };
    let Some(short) = Ledger::new(quotas).shortfall(quotas, queue, quota, &charge) else {
        return Ok(());
    };

    let [needed, most] = short.amounts();
    let queue = &c.design.queues[queue].name;
    Err(format!(
        "workload `{}` needs {needed} {} at once, but queue `{queue}` allows at most {most}",
        workload.name, short.resource
    ))
}

/// Replaces a pod's references to the bundle, which a user of an existing cluster may not apply.
fn detach(job: &mut Value, classes: &[Document], has_account: bool) -> Result<(), String> {
    for template in templates::pointers(&*job) {
        if let Some(spec) = job.pointer_mut(&format!("{template}/spec")) {
            detach_pod(spec, classes, has_account)?;
        }
    }
    Ok(())
}

fn detach_pod(spec: &mut Value, classes: &[Document], has_account: bool) -> Result<(), String> {
    let class_in = |field: &str| {
        let mut all = classes.iter().map(|class| &class.value);
        all.find(|class| class["metadata"]["name"] == spec[field])
    };
    let (priority, runtime) = (class_in("priorityClassName"), class_in("runtimeClassName"));

    if let Some(fields) = spec.as_object_mut() {
        if !has_account {
            fields.shift_remove("serviceAccountName");
        }
        if priority.is_some() {
            fields.shift_remove("priorityClassName");
        }
    }

    // The GPU Operator has a class for the same handler, which selects no pool.
    if let Some(class) = runtime.filter(|class| class["handler"] == "nvidia") {
        spec["runtimeClassName"] = "nvidia".into();
        add_scheduling(spec, &class["scheduling"])?;
    }
    Ok(())
}

/// Merges the `scheduling` of a RuntimeClass into a pod, as the API server does.
fn add_scheduling(pod: &mut Value, scheduling: &Value) -> Result<(), String> {
    for (label, wanted) in scheduling["nodeSelector"].as_object().into_iter().flatten() {
        let selected = &mut pod["nodeSelector"][label];
        if !selected.is_null() && selected != wanted {
            return Err(format!(
                "the job selects {selected} for `{label}`, but its pool has {wanted}"
            ));
        }
        *selected = wanted.clone();
    }

    for toleration in scheduling["tolerations"].as_array().into_iter().flatten() {
        match pod["tolerations"].as_array_mut() {
            Some(tolerations) if tolerations.contains(toleration) => {}
            Some(tolerations) => tolerations.push(toleration.clone()),
            None => pod["tolerations"] = vec![toleration.clone()].into(),
        }
    }
    Ok(())
}
