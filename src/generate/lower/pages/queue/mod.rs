//! `users/QUEUE/README.md`, the guide for the users of a queue.

mod claims;
mod shell;

use std::collections::BTreeMap;
use std::fmt::Write as _;

use super::cluster::codes;
use super::quotas;
use crate::generate::Compilation;
use crate::generate::lower::kubernetes::admission::{defaults, secrets};
use crate::generate::lower::kubernetes::{Input, constraints};
use crate::generate::lower::settings::Settings;
use crate::generate::view::queues::{Allowance, QueueView, Scope};
use crate::language::design::schedulers::Membership;
use crate::language::design::{Addition, Queue, QueueId, Route, Scheduler, Workload, WorkloadKind};
use crate::plan::nodes::resources::format_bytes;
use crate::plan::pods::queues::TIME_LIMIT_LABEL;
use crate::support::base::compact::set_of;
use crate::support::base::names::list_of;

/// The path and the text of each guide.
pub(super) fn pages(c: &Compilation, settings: &Settings) -> Vec<(String, String)> {
    let design = &c.design;
    if !design.adds(Addition::UserAccess) || !design.adds(Addition::UserPages) {
        return Vec::new();
    }

    let mut workloads = BTreeMap::<_, Vec<&Workload>>::new();
    for workload in design.workloads.iter() {
        workloads.entry(workload.queue).or_default().push(workload);
    }

    let (scopes, views) = quotas::stated(c, settings);
    let exposed = exposed(c);
    let mut pages = Vec::new();
    for view in &views {
        let (id, queue, gpus) = (view.id, view.queue, quota(c, view, &scopes));
        let of_queue = workloads.get(&Some(id)).map_or(&[][..], Vec::as_slice);
        pages.push((
            format!("users/{}/README.md", queue.name),
            page(c, settings, id, of_queue, &gpus, &exposed),
        ));
    }
    pages
}

fn page(
    c: &Compilation,
    settings: &Settings,
    id: QueueId,
    workloads: &[&Workload],
    gpus: &str,
    exposed: &[(Route, String)],
) -> String {
    let queue = &c.design.queues[id];
    let (name, namespace) = (&queue.name, queue.default_namespace());
    let others = match queue.namespaces.get(1..).unwrap_or_default() {
        [] => String::new(),
        names => format!(" Its quota also covers {}.", list_of(&codes(names), "and")),
    };
    let login = match c.design.cluster.issuer() {
        Some(_) => format!(
            "Install [kubelogin](https://github.com/int128/kubelogin). Your administrator creates \
            the file `{name}.kubeconfig` with `users/login.sh {name}`. The first request opens a \
            browser."
        ),
        None => format!(
            "Your administrator creates the file `{name}.kubeconfig` with `users/login.sh {name} \
            YOUR_NAME`. Keep it private, and ask for a new one when it expires, by default after \
            24 hours."
        ),
    };
    let mut out = format!(
        "# Queue `{name}`\n\nYour jobs run in namespace `{namespace}`.{others}\n\n\
        ## Log in\n\n{login}\n\n\
        ```sh\nexport KUBECONFIG=$PWD/{name}.kubeconfig\nkubectl auth whoami\n```\n\n\
        ## Quota\n\n{gpus}{}",
        limits(c, settings, id)
    );
    let mounts = workloads.iter().flat_map(|workload| &workload.mounts);
    let mounts = set_of(mounts.map(|mount| (mount.volume, &mount.path)));
    out.extend((!mounts.is_empty()).then_some("\n## Volumes\n\n"));
    for (volume, path) in mounts {
        let (volume, path) = (&c.design.volumes[volume], path.replace(['`', '\n'], " "));
        if let Some(size) = settings.size_of(volume) {
            let _ = writeln!(out, "- `{}` has {size}, and is mounted at `{path}`.", volume.name);
        }
    }
    out += &services(c, queue, exposed);
    let mut classes = Vec::new();
    for pool in &queue.pools {
        let class = c.nodes.placement(&c.design, *pool, Some(queue), None).class;
        classes.extend(class.map(|name| format!("`runtimeClassName: {name}`")));
    }
    classes.dedup();
    let mut class = match classes.is_empty() {
        true => String::new(),
        false => format!(" Pods with GPUs need {}.", classes.join(" or ")),
    };
    if constraints::has_account(c, queue) {
        class += &format!(" Pods with RDMA need `serviceAccountName: {}`.", constraints::RDMA);
    }
    let has_imex = |pool: &crate::language::design::PoolId| {
        c.design.pools[*pool].gpu.as_ref().is_some_and(|gpu| gpu.imex)
    };
    if queue.pools.iter().any(has_imex) {
        class += " A job on several NVLink trays needs the IMEX channel of a ComputeDomain, or \
            `NCCL_MNNVL_ENABLE=0`.";
    }
    let (label, kinds) = match c.design.cluster.scheduler {
        Scheduler::Kueue => (
            format!(" Give your own Job the label `kueue.x-k8s.io/queue-name: {name}`."),
            ",workloads",
        ),
        _ => (membership(c, name), ""),
    };
    let _ = write!(
        out,
        "\n## Submit, watch and cancel a job\n\nIf you have the design, `aic job WORKLOAD --set \
        NAME=VALUE > job.yaml` writes one of its jobs.{label}{class}\n\n```sh\n\
        kubectl create -f job.yaml\nkubectl get jobs,pods{kinds}\nkubectl logs -f job/NAME\n\
        kubectl delete -f job.yaml\n```\n\nWith the design, `aic check job.yaml` lists the reasons \
        for which the cluster would refuse a job.\n"
    );
    if c.design.cluster.scheduler == Scheduler::Kueue {
        out += "\nIf a job waits, `kubectl describe workloads` gives the reason.\n";
    }
    if queue.pools.iter().any(|pool| c.design.scales(&c.design.pools[*pool])) {
        out += "\nGive the pods of your own jobs the annotation \
            `cluster-autoscaler.kubernetes.io/safe-to-evict: \"false\"`. Otherwise, the autoscaler \
            can stop them to remove a node.\n";
    }
    out += &pool_selectors(c, id);
    out.extend(claims::section(c, queue));
    out += &own_secrets(c, queue);
    out.extend(shell::section(&Input::new(c), queue));
    workloads.iter().filter(|workload| workload.is_template()).for_each(|w| out += &template(w));
    out
}

const SELECT_A_POOL: &str = "Give the pods of your own jobs the `nodeSelector` of their \
    pool. Otherwise, Kueue can reserve nodes of another pool, and the pods stay Pending.";

fn pool_selectors(c: &Compilation, id: QueueId) -> String {
    let pools = &c.design.queues[id].pools;
    if !c.design.needs_pool_selector(&c.design.queues[id]) {
        return String::new();
    }

    let mut out = format!("\n{SELECT_A_POOL}\n\n");
    for pool in pools.iter().map(|id| &c.design.pools[*id]) {
        let labels = crate::plan::nodes::selector(&c.design, pool);
        let labels =
            Vec::from_iter(labels.iter().map(|(key, value)| format!("`{key}: {value:?}`")));
        let _ = writeln!(out, "- Pool `{}`: {}", pool.name, labels.join(", "));
    }
    out
}

fn own_secrets(c: &Compilation, queue: &Queue) -> String {
    if !secrets::are_allowed(&Input::new(c), queue.default_namespace()) {
        return String::new();
    }

    let prefix = secrets::PREFIX;
    format!(
        "\n## Use a private token or registry\n\nYou can create Secrets whose names start with \
        `{prefix}`. You cannot read, change or delete them, so give a new value a new name. Every \
        user of this namespace can mount them.\n\n```sh\n\
        kubectl create secret generic {prefix}token --from-literal=HF_TOKEN=\"$HF_TOKEN\"\n\
        kubectl create secret docker-registry {prefix}registry --docker-server=\"$REGISTRY\" \\\n  \
        --docker-username=\"$NAME\" --docker-password=\"$PASSWORD\"\n```\n\n\
        In your job, name the first Secret in `envFrom`, and the second in `imagePullSecrets`.\n"
    )
}

/// Says how the pods of a user's own Job join the queue.
fn membership(c: &Compilation, queue: &str) -> String {
    let scheduler = c.design.scheduler();
    let Some(Membership { map, key, .. }) = scheduler.membership() else { return String::new() };
    format!(
        " In the pod template of your own Job, set `schedulerName: {}`, and add `{key}: {queue}` \
        to `metadata.{map}`.",
        scheduler.name
    )
}

/// The rest of the quota, the order of waiting jobs and the time limit.
fn limits(c: &Compilation, settings: &Settings, id: QueueId) -> String {
    let (queue, others) = (&c.design.queues[id], quotas::others(c, settings, id));
    let mut out = String::from_iter(others.iter().map(|quota| format!("- {quota}\n")));

    out += "\nA job waits until its quota is free.";
    if c.design.cluster.scheduler == Scheduler::Kueue {
        out += " Jobs that need no borrowed quota start first. The others start by priority, \
            and then in the order of submission. A later job can pass one that does not fit.";
    }

    let has_defaults = defaults::are_supplied(&c.design);
    if ["cpu", "memory"].iter().any(|name| queue.resources.contains_key(*name)) {
        out += " Give each container limits for `cpu` and `memory`, and request no less.";
        if has_defaults && queue.resources.contains_key("memory") {
            let memory = format_bytes(defaults::memory(queue));
            let _ =
                write!(out, " A missing memory limit is set to the request, or else to {memory}.");
        }
    }
    if let Some(limit) = queue.time_limit {
        let verb = if has_defaults { "get" } else { "need" };
        let _ = write!(
            out,
            "\n\nA job stops after {limit}. Your own jobs {verb} the label \
            `{TIME_LIMIT_LABEL}: \"{}\"`, and can set a smaller number.",
            limit.whole()
        );
    }
    out + "\n"
}

/// Each exposed port, with its line in a guide.
fn exposed(c: &Compilation) -> Vec<(Route<'_>, String)> {
    let (d, mut all) = (&c.design, Vec::new());
    for gateway in d.gateways.iter() {
        let addresses = crate::plan::flows::gateway_addresses(d, &c.topology, gateway);
        let Some(address) = addresses.first() else { continue };
        let scheme = if gateway.certificate.is_some() { "https" } else { "http" };
        for route in d.routes_of(gateway) {
            let host = route.port.host.clone().unwrap_or_else(|| address.to_string());
            let line = format!("- `{}` is at `{scheme}://{host}`.\n", route.workload.name);
            all.push((route, line));
        }
    }
    all
}

/// The exposed ports that the queue's pods can call.
fn services(c: &Compilation, queue: &Queue, exposed: &[(Route, String)]) -> String {
    let egress = c.flows().leaving_namespace(queue.default_namespace());
    let open =
        exposed.iter().filter(|(route, _)| c.flows().can_use_route(&c.design, &egress, route));
    let out = String::from_iter(open.map(|(_, line)| line.as_str()));
    let ask = "Ask your administrator for the API key and the CA certificate, if they are needed. \
        To test a model server, run `curl --cacert ca.crt -H \"Authorization: Bearer $KEY\" \
        URL/v1/models`.";
    if out.is_empty() { out } else { format!("\n## Shared services\n\n{out}\n{ask}\n") }
}

/// The GPUs that the queue can use, which can differ between the pools.
fn quota(c: &Compilation, view: &QueueView, scopes: &[Scope]) -> String {
    let mut out = String::new();
    for (allowance, scope) in view.allowances.iter().zip(scopes) {
        let is_used =
            |name: &&&str| view.queue.pools.iter().any(|id| c.design.pools[*id].name == **name);
        let place = codes(scope.pools.iter().filter(is_used)).join(" or ");
        let gpus = |count: i64| scope.amount(count as usize);

        out += &match *allowance {
            Allowance::Closed => continue,
            Allowance::Unlimited => format!("- All GPUs in pool {place}\n"),
            Allowance::Quota { nominal, borrow: Some(0) } => {
                format!("- {} in pool {place}\n", gpus(nominal))
            }
            Allowance::Quota { nominal: 0, borrow: Some(borrow) } => {
                format!("- Up to {} of those that pool {place} shares\n", gpus(borrow))
            }
            Allowance::Quota { nominal, borrow } => {
                let more = borrow.map(|borrow| format!("{borrow} ")).unwrap_or_default();
                format!(
                    "- {} in pool {place}, and {more}more while others do not need them\n",
                    gpus(nominal)
                )
            }
        };
    }
    if out.is_empty() { "- No GPUs\n".into() } else { out }
}

fn template(workload: &Workload) -> String {
    let (name, mut limit, mut watch) = (&workload.name, String::new(), String::new());
    if let WorkloadKind::Batch { deadline, .. } = &workload.kind {
        limit.extend(deadline.map(|time| format!(" It stops after {time}.")));
        watch = format!("kubectl logs job/{name} --pod-running-timeout=1h\n");
        let port = workload
            .command
            .iter()
            .chain(&workload.args)
            .find_map(|word| word.strip_prefix("--port=")?.parse::<u16>().ok());
        limit.extend(port.map(|port| {
            format!(
                " Open `http://localhost:{port}` with the token from its log, if it prints one."
            )
        }));
        watch.extend(port.map(|port| format!("kubectl port-forward job/{name} {port}\n")));
    }
    format!(
        "\n## Start and stop `{name}`\n\nThis job holds its GPUs only while it runs.{limit} Delete \
        it before you start it again.\n\n```sh\nkubectl create -f {name}.yaml\n{watch}\
        kubectl delete -f {name}.yaml\n```\n"
    )
}
