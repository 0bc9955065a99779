//! Builds `queue` and `workload` declarations.

use super::needs::Missing;
use super::*;
use crate::language::design::define::{Shaped as _, Source as _};
use crate::language::design::devices::Gpus;
use crate::language::design::gpu_choice;
use crate::support::base::compact::Order as _;

/// The default size of `/dev/shm`, which NCCL and data loaders use to exchange data. The container
/// runtime default of 64 MiB is too small for them.
const SHM: i128 = 16 << 30;

impl Builder<'_, '_> {
    pub(super) fn queue(&self, design: &Design, r: &Reader<'_, '_>) -> Queue {
        let names_pools = r.is_set("pool") || !r.groups("quota").is_empty();
        let default_pools = if names_pools { Vec::new() } else { gpu_pools(design, r) };
        let derived = [
            ("queue", "lend", Value::Int(r.int("gpus").unwrap_or(0))),
            ("queue", "namespace", Value::Text(r.name().into())),
        ];
        let mut queue = Queue::read(&r.with_derived(&derived));
        queue.pools.extend(default_pools);
        drop_empty_subjects(&mut queue, r);
        tidy_namespaces(&mut queue, r);
        if queue.sound && !queue.quotas.is_empty() {
            sum_quotas(&mut queue);
        }
        queue
    }

    pub(super) fn workload(&self, design: &Design, r: &Reader<'_, '_>) -> Workload {
        let (queue, pool) = queue_and_pool(design, r);
        let is_placed = queue.is_some() || pool.is_some();
        let choices = if is_placed { Vec::new() } else { places(design, r) };
        r.require_one_of(&missing_fields(r, is_placed), &choices);

        let mut workload = self.workload_in(design, r, queue, pool);
        let mut used = self.gpus_in_pool.borrow_mut();
        if let Some(choices) = queue.and_then(|id| design.queues.get(id))
            && choices.pools.len() > 1
            && pool.is_none()
            && workload.sound
            && workload.word() != WorkloadWord::Manifest
        {
            let chosen = gpu_choice::pool(design, &workload, choices, |id| {
                used.get(&id).copied().unwrap_or(0)
            });
            if chosen.is_some() && chosen != design.pool_of(&workload) {
                // Several defaults depend on the pool.
                workload = self.workload_in(design, r, queue, chosen);
            }
        }

        if design.pools.len() > 1
            && let Some(pool) = design.pool_of(&workload)
        {
            let gpus = used.entry(pool).or_default();
            *gpus = gpus.saturating_add(gpu_choice::total_gpus(&workload));
        }

        start_at_minimum(&mut workload);
        workload
    }

    fn workload_in(
        &self,
        design: &Design,
        r: &Reader<'_, '_>,
        queue: Option<QueueId>,
        pool_id: Option<PoolId>,
    ) -> Workload {
        let pool = pool_id
            .or_else(|| design.queues.get(queue?)?.pools.first().copied())
            .map(|id| &design.pools[id]);
        let derived = derived_fields(design, r, queue, pool);

        let mut workload =
            Workload { queue, pool: pool_id, ..Workload::read(&r.with_derived(&derived)) };
        if let Some(seconds) = design.grace_for_responses(&workload) {
            workload.grace.get_or_insert(Quantity::new(seconds.into(), Dimension::Time));
        }
        super::engine::complete(design, &mut workload, r);
        read_files(&mut workload, r);

        let needs_disk =
            design.adds(Addition::DiskLimits) || design.scratch_cache(&workload).is_some();
        if !r.is_set("ephemeral") && !needs_disk {
            workload.ephemeral = Quantity::bytes(0);
        }

        // A GPU without memory of its own takes it from the pod's request.
        let shares =
            pool.is_some_and(|pool| design.gpu_models(pool).iter().any(|gpu| gpu.shared_memory));
        if shares && let Some(taken) = workload.gpu_memory {
            workload.memory.value += taken.value;
        }

        workload.shm = shm_size(design, &workload, pool);
        workload
    }
}

/// The defaults that depend on the queue, the pool or other fields: schema, field and value.
fn derived_fields(
    design: &Design,
    r: &Reader<'_, '_>,
    queue: Option<QueueId>,
    pool: Option<&Pool>,
) -> Vec<(&'static str, &'static str, Value)> {
    let namespace = match (queue, &design.cluster.namespaces[..]) {
        (Some(id), _) => design.queues[id].default_namespace().to_owned(),
        (None, [only]) => only.clone(),
        (None, _) => r.name(),
    };
    let gpus = r.int("gpus").unwrap_or_else(|| default_gpus(design, pool, r));
    let replicas = r.group("parallel").map_or(1, |parallel| data_parallelism(r, &parallel, gpus));
    let uses_rdma = wants_rdma(r) && pool.is_some_and(|pool| pool.implies_rdma());

    let mut derived = vec![
        ("workload", "nodes", Value::Int(1)),
        ("workload", "gpus", Value::Int(gpus)),
        ("parallel", "data", Value::Int(replicas)),
        ("workload", "rdma", Value::Bool(uses_rdma)),
        ("workload", "namespace", Value::Text(namespace.as_str().into())),
        ("checkpoint", "readers", Value::Int(replicas)),
        ("disruption", "max_unavailable", Value::Int(1)),
    ];
    derived.extend(r.group("model").iter().flat_map(trained_model));

    if has_engine(r) {
        let share = gpus.clamp(1, 1024);
        let memory = Quantity::gibibytes(i128::from(24 * share) << 30);
        derived.push(("workload", "cpu", Value::Int(4 * share)));
        derived.push(("workload", "memory", Value::Quantity(memory)));
    }
    derived
}

/// The size of the pod's `/dev/shm` volume, if it gets one.
fn shm_size(design: &Design, workload: &Workload, pool: Option<&Pool>) -> Option<Quantity> {
    let has_gpu = workload.slice.is_some()
        || pool.is_some_and(|pool| workload.may_request_renamed_gpus(pool))
        || workload.gpus > 0
        || workload.roles().iter().any(|role| role.gpus > 0);

    // A volume would hide the shared memory through which the pod reaches the MPS daemon.
    if has_gpu && pool.and_then(|pool| Gpus::of(design, pool)).is_some_and(Gpus::uses_mps) {
        return None;
    }
    if workload.shm.is_some() {
        return workload.shm;
    }

    let is_ray = workload.training().is_some_and(|job| job.form == TrainingForm::Rayjob);
    if workload.word() != WorkloadWord::Manifest
        && (is_ray || has_gpu && !needs_shared_memory(workload))
    {
        let largest = workload.roles().iter().map(|role| role.memory.whole()).max();
        return Some(Quantity::bytes(largest.unwrap_or(workload.memory.whole()) / 2));
    }
    needs_shared_memory(workload).then(|| Quantity::bytes(SHM))
}

/// An autoscaler never runs fewer replicas than its `min`.
fn start_at_minimum(workload: &mut Workload) {
    let WorkloadKind::Inference(inference) = &mut workload.kind else { return };
    for scale in inference.autoscale.iter().filter(|scale| scale.min <= scale.max) {
        if inference.roles.is_empty() {
            workload.replicas = workload.replicas.max(scale.min);
        }
        for role in &mut inference.roles {
            if scale.role.as_ref().is_none_or(|name| *name == role.name) {
                role.replicas = role.replicas.max(scale.min);
            }
        }
    }
}

/// The pools of a queue that names none.
fn gpu_pools(design: &Design, r: &Reader<'_, '_>) -> Vec<PoolId> {
    let with_gpus = design.pools.with_ids().filter(|(_, pool)| pool.gpu.is_some());
    let mut pools = Vec::from_iter(with_gpus.map(|(id, _)| id));

    // A pool without hosts runs no job. If all are empty, AIC0722 names one.
    let has_hosts = |id: &PoolId| !design.pools[*id].hosts.is_empty();
    if pools.iter().any(has_hosts) {
        pools.retain(has_hosts);
    }
    pools.order_by_key(|id| design.pools[*id].is_reserved());
    if !pools.is_empty() {
        return pools;
    }

    let candidates = design.pools.with_ids().map(|(id, pool)| (id, pool.at.path())).collect();
    Vec::from_iter(r.id_or_only("pool", || needs::Choice { path: "pool", candidates }))
}

/// Adds the pools of the `quota` blocks to the queue, and sets its totals.
fn sum_quotas(queue: &mut Queue) {
    for quota in &queue.quotas {
        if !queue.pools.contains(&quota.pool) {
            queue.pools.push(quota.pool);
        }
    }
    queue.gpus = Some(queue.quotas.iter().map(|quota| quota.gpus).sum());
    queue.borrow = queue.quotas.iter().map(|quota| quota.borrow).sum();
    queue.lend = queue.quotas.iter().map(|quota| quota.lend.unwrap_or(quota.gpus)).sum();
}

/// The queues that a job can name, or the pools that a server can.
fn places<'a>(design: &'a Design, r: &Reader<'_, '_>) -> Vec<(&'static str, &'a str)> {
    let is_job = matches!(r.kind(), Some(WorkloadWord::Training | WorkloadWord::Batch));
    if is_job && !design.queues.is_empty() {
        return design.queues.iter().map(|queue| ("queue", queue.at.path())).collect();
    }

    let needs_gpus = r.kind() != Some(WorkloadWord::Service) || r.int("gpus") > Some(0);
    let mut pools =
        Vec::from_iter(design.pools.iter().filter(|pool| pool.at.source.starts_with("pool.")));
    if needs_gpus || pools.iter().any(|pool| pool.gpu.is_none()) {
        pools.retain(|pool| pool.gpu.is_some() == needs_gpus);
    }
    pools.into_iter().map(|pool| ("pool", pool.at.path())).collect()
}

fn missing_fields(r: &Reader<'_, '_>, is_placed: bool) -> Vec<Missing> {
    let Some(kind) = r.kind::<WorkloadWord>() else { return Vec::new() };
    if r.node.broken || !r.sound() {
        return Vec::new();
    }

    let mut missing = Vec::new();
    if kind != WorkloadWord::Manifest && !is_placed {
        missing.push(Missing::new("`queue` or `pool`", "queue = …"));
    }
    for field in required_fields(r, kind) {
        if !r.is_set(field) {
            missing.push(missing_field(r, field));
        }
    }
    missing
}

/// Returns the workload's queue and pool. If neither is set, uses the only candidate.
fn queue_and_pool(design: &Design, r: &Reader<'_, '_>) -> (Option<QueueId>, Option<PoolId>) {
    if r.is_set("queue") || r.is_set("pool") || r.kind() == Some(WorkloadWord::Manifest) {
        return (r.id("queue"), r.id("pool"));
    }

    let is_job = matches!(r.kind(), Some(WorkloadWord::Training | WorkloadWord::Batch));
    if is_job && !design.queues.is_empty() {
        return (find_unique(&design.queues, |_| true), None);
    }

    let with_gpus = r.kind() == Some(WorkloadWord::Training)
        || r.int("gpus") > Some(0)
        || has_engine(r)
        || r.node.group("role").is_some()
        || r.node.group("gpu").is_some();
    let only_pool = find_unique(&design.pools, |_| true);
    let only_suitable_pool = || find_unique(&design.pools, |pool| pool.gpu.is_some() == with_gpus);
    (None, only_pool.or_else(only_suitable_pool))
}

fn missing_field(r: &Reader<'_, '_>, field: &str) -> Missing {
    let missing = Missing::field(field);
    if field != "nodes" || !r.is_set("replicas") {
        return missing;
    }

    missing.with_help(
        "rename `replicas` to `nodes` for one job on several hosts, or add `nodes = …` for \
        separate copies of the job",
    )
}

fn required_fields(r: &Reader<'_, '_>, kind: WorkloadWord) -> Vec<&'static str> {
    if kind == WorkloadWord::Manifest || has_engine(r) {
        return Vec::new();
    }

    let mut fields = vec!["image"];
    // If a workload has roles, each role sets `cpu` and `memory`.
    if r.node.group("role").is_none() {
        fields.extend(["cpu", "memory"]);
    }
    if kind == WorkloadWord::Training {
        fields.push("nodes");
    }
    fields
}

/// Returns the default GPUs per pod: all GPUs of a node for training, and 0 for other workloads.
fn default_gpus(design: &Design, pool: Option<&Pool>, r: &Reader<'_, '_>) -> i64 {
    let sliced = r.group("gpu").is_some_and(|slice| slice.text("mig").is_some());
    let hosts = pool.iter().flat_map(|pool| pool.unlike_hosts());
    if r.kind() != Some(WorkloadWord::Training) || sliced {
        return (has_engine(r) && !sliced).into();
    }
    hosts.map(|host| design.hosts[*host].system.gpus().count() as i64).min().unwrap_or(0)
}

/// Returns the data-parallel degree. For training, it defaults to the total GPU count divided by
/// the product of the other degrees.
fn data_parallelism(r: &Reader<'_, '_>, parallel: &Reader<'_, '_>, gpus: i64) -> i64 {
    let degrees = ["tensor", "pipeline", "context", "expert"].into_iter();
    let per_replica =
        degrees.filter_map(|degree| parallel.int(degree)).fold(1, i64::saturating_mul);
    let total = r.int("nodes").unwrap_or(1).saturating_mul(gpus);
    let divides =
        r.kind() == Some(WorkloadWord::Training) && total.checked_rem(per_replica) == Some(0);
    parallel.int("data").unwrap_or_else(|| if divides { (total / per_replica).max(1) } else { 1 })
}

/// Returns whether the workload's pods communicate with each other over the fabric.
fn wants_rdma(r: &Reader<'_, '_>) -> bool {
    let is_multi_node = |part: &Reader<'_, '_>| part.int("nodes").unwrap_or(0) > 1;
    let uses_rdma = |transfer: Reader<'_, '_>| {
        transfer.text("network").as_deref() == Some(KvNetwork::Rdma.as_str())
    };
    match r.kind().unwrap_or_default() {
        WorkloadWord::Training => true,
        WorkloadWord::Inference => {
            is_multi_node(r)
                || r.groups("role").iter().any(is_multi_node)
                || r.group("kv_transfer").is_some_and(uses_rdma)
        }
        WorkloadWord::Batch | WorkloadWord::Service | WorkloadWord::Manifest => false,
    }
}

/// Returns whether a workload needs more shared memory than the container runtime default. NCCL
/// uses shared memory with multiple GPUs and with RDMA.
fn needs_shared_memory(workload: &Workload) -> bool {
    let is_multi_gpu = workload.gpus > 1 || workload.roles().iter().any(|role| role.gpus > 1);
    (workload.rdma || is_multi_gpu) && workload.word() != WorkloadWord::Manifest
}

fn has_engine(r: &Reader<'_, '_>) -> bool {
    r.kind() == Some(WorkloadWord::Inference) && (r.is_set("model") || r.is_set("engine"))
}

/// The defaults of a training job's `model` block.
fn trained_model(r: &Reader<'_, '_>) -> Vec<(&'static str, &'static str, Value)> {
    let base = r.language_model("base").unwrap_or_default();
    let has_shape = r.is_set("base") && !base.doubts.iter().any(|(_, field)| *field == "config");
    let missing = ["parameters", "layers", "hidden"]
        .into_iter()
        .filter(|field| !r.node.broken && !has_shape && !r.is_set(field));
    r.require(&missing.map(Missing::field).collect::<Vec<_>>());
    let parameters = r.int("parameters").unwrap_or(base.parameters);
    let active = r.int("parameters").or(base.active).unwrap_or(base.parameters);
    let sizes = [
        ("parameters", base.parameters),
        ("active", active),
        ("layers", base.layers),
        ("hidden", base.hidden),
        ("experts", base.active_experts()),
    ];
    let mut defaults = Vec::from(sizes.map(|(field, number)| ("model", field, Value::Int(number))));

    // Both are fitted to published runs. docs/reference/methods.md has the sources.
    let percent = if r.int("active").unwrap_or(active) < parameters { 31 } else { 52 };
    let efficiency = Quantity {
        unit: crate::support::base::quantity::find_unit("%"),
        ..Quantity::new(Rational::new(percent, 100), Dimension::Ratio)
    };
    defaults.push(("model", "efficiency", Value::Quantity(efficiency)));
    defaults
}

fn read_files(workload: &mut Workload, r: &Reader<'_, '_>) {
    for path in &mut workload.files {
        *path = path.trim_start_matches("./").into();
        match r.lang.include_bytes(path, 2 << 20).map(String::from_utf8) {
            Ok(Ok(text)) => workload.file_contents.push(text.into()),
            Ok(Err(binary)) => {
                workload.binary_files.insert(workload.file_contents.len(), binary.into_bytes());
                workload.file_contents.push("".into());
            }
            Err(missing) => r.lang.error(
                crate::support::base::Diagnostic::error("AIC1022", missing.why.clone())
                    .at(workload.at.field("files"), "listed here")
                    .help(missing.help()),
            ),
        }
    }
}

/// A RoleBinding cannot name an empty subject, so it is left out.
fn drop_empty_subjects(queue: &mut Queue, r: &Reader<'_, '_>) {
    for (field, noun, names) in
        [("users", "user", &mut queue.users), ("groups", "group", &mut queue.groups)]
    {
        names.retain(|name| !name.trim().is_empty());
        for value in r.list(field) {
            if matches!(&value, Value::Text(name) if name.trim().is_empty()) {
                let at = r.lang.origin(&value).unwrap_or(queue.at.field(field));
                let message =
                    format!("a {noun} of queue `{}` has no name, and gets no access", queue.name);
                r.lang.error(
                    crate::support::base::Diagnostic::warning("AIC0202", message)
                        .at(at, "empty")
                        .help("fill in the name"),
                );
            }
        }
    }
}

/// Leaves the queue with at least one namespace, and with each only once.
fn tidy_namespaces(queue: &mut Queue, r: &Reader<'_, '_>) {
    let mut seen = std::collections::BTreeSet::new();
    queue.namespaces.retain(|name| seen.insert(name.clone()));
    if !queue.namespaces.is_empty() {
        return;
    }

    // An invalid value has its own error.
    if queue.sound && matches!(r.value("namespace"), Some(Value::List(names)) if names.is_empty()) {
        let message = format!("queue `{}` has no namespace", queue.name);
        r.lang.error(
            crate::support::base::Diagnostic::error("AIC0202", message)
                .at(queue.at.field("namespace"), "empty list")
                .help("list at least one namespace, or remove the field to use the queue's name"),
        );
    }
    queue.namespaces.push(queue.name.clone());
}
