mod placement;
mod settings;
mod setup;

use std::collections::BTreeSet;

use crate::language::design::{
    Capability, Component, Fabric, FabricId, FabricKind, KvNetwork, Pool, PoolId, PoolRole,
    Provisioner, Raid, Scheduler, Storage, StorageWord, TrainingForm, Volume, VolumeId, Workload,
    WorkloadWord, group_hosts,
};
use crate::rules::checks::named_checks;
use crate::rules::workloads::invalid_container_field::REFUSED_FOR_MANIFESTS;
use crate::rules::{Check::Plain, Context, Coverage::*, NamedCheck, Rule};
use crate::support::base::compact::set_of;
use crate::support::base::names::list_of;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1417",
    severity: Severity::Warning,
    summary: "bundle omits a declaration or a field",
    check: Plain(check),
    checks: CHECKS,
    in_yaml: Unwritable("pool"),
    ..rule!("omitted-declaration")
};

named_checks! {
    IGNORED_FEWEST_SWITCHES = "ignored-fewest-switches", "`fewest_switches` has no effect";
    UNUSED_RDMA_NAMES = "unused-rdma-names",
        "no pool uses the RDMA resources or networks of `names`";
    IGNORED_PLACEMENT_GROUP = "ignored-placement-group", "`placement_group` has no effect";
    STORAGE_WITHOUT_HOSTS = "storage-without-hosts", "a local storage has no hosts";
    IGNORED_RAID = "ignored-raid", "OpenShift's LVM Storage does not stripe disks";
    UNPREPARED_DISKS = "unprepared-disks", "no installation step prepares a storage's disks";
    MISSING_VOLUME_GROUP = "missing-volume-group",
        "TopoLVM runs on a host without the storage's disks";
    DUPLICATE_STORAGE_CLASS = "duplicate-storage-class", "two StorageClasses have one name";
    IGNORED_VOLUME_NAMESPACES = "ignored-volume-namespaces",
        "a volume with `per_host` gets no PVC in its `namespaces`";
    UNFILLED_VOLUME = "unfilled-volume", "no pod fills a volume";
    MISSING_NODE_GROUP = "missing-node-group", "a pool's hosts do not form one node group";
    UNGROWN_POOL = "ungrown-pool", "Volcano's jobs do not grow a pool";
    EMPTY_IMAGE_CACHE = "empty-image-cache", "a pool has no image to cache";
    IGNORED_MANIFEST_FIELD = "ignored-manifest-field", "a field has no effect on a manifest";
    RESERVED_FILE_NAME = "reserved-file-name", "the bundle's kustomization.yaml replaces a file";
    IGNORED_ENCRYPTION = "ignored-encryption", "RKE2 always encrypts Secrets";
    RDMA_WITHOUT_DEVICE = "rdma-without-device", "a workload asks for RDMA in a pool without it";
    UNFORWARDED_VARIABLES = "unforwarded-variables",
        "MPI ranks do not get the variables of a Secret or ConfigMap";
    MANAGED_ETCD_SETTING = "managed-etcd-setting", "the provider configures etcd";
    UNMOUNTED_ETCD_DISK = "unmounted-etcd-disk", "no installation step mounts the etcd disk";
    MISSING_RUNTIME_CLASS = "missing-runtime-class",
        "the bundle cannot give GPU pods their RuntimeClass";
    UNLABELED_NODES = "unlabeled-nodes", "the bundle cannot label the nodes of a pool";
    OVERLAPPING_SELECTOR = "overlapping-selector", "a pool's selector also matches another pool";
    LATE_POD_NETWORK = "late-pod-network", "no add-on can provide the pod network";
    OMITTED_FEATURE_DISCOVERY = "omitted-feature-discovery",
        "the bundle omits Node Feature Discovery";
    IGNORED_METRICS_STORAGE = "ignored-metrics-storage",
        "OpenShift's Prometheus does not use a storage's `metrics`";
    UNROUTED_RAIL_GATEWAY = "unrouted-rail-gateway", "pods get no route through a rail's gateway";
    UNUSABLE_SETUID = "unusable-setuid", "`su` and `sudo` fail without privilege escalation";
    KFD_WITHOUT_ACCESS = "kfd-without-access", "a user without root cannot open `/dev/kfd`";
    IGNORED_INTERNAL_ADDRESS = "ignored-internal-address", "a gateway's `internal` has no effect";
    REFUSED_SECCOMP_PROFILE = "refused-seccomp-profile",
        "OpenShift's `anyuid` refuses a seccomp profile";
    TIME_SERVER_AS_CLIENT = "time-server-as-client", "the bundle makes an NTP server a client";
    LOSSY_STORAGE_PORTS = "lossy-storage-ports", "a storage uses RoCE on ports without PFC or ECN";
    UNERASED_STORAGE = "unerased-storage", "a reset cannot erase a storage";
    LIMITED_LOCKED_MEMORY = "limited-locked-memory",
        "a user without root cannot lock enough memory on AKS";
    IGNORED_ROLE_GPUS = "ignored-role-gpus", "a role's `gpus` has no effect beside `gpu { mig }`";
    UNCLAIMED_GPUS = "unclaimed-gpus", "a manifest asks a device plugin for the GPUs of a DRA pool";
    IGNORED_RESTARTS = "ignored-restarts", "`restarts` has no effect on a server";
    IGNORED_STARTUP = "ignored-startup", "`startup` has no effect on a job";
    IGNORED_POOL_SETTING = "ignored-pool-setting", "a pool's field has no effect without another";
    IGNORED_KEEP = "ignored-keep", "`keep` names what the bundle never changes";
    IGNORED_EXTRA = "ignored-extra", "the bundle cannot add an extra to this cluster";
}

fn check(cx: &Context, report: &mut Report) {
    if !cx.whole || !cx.has_design() {
        return;
    }

    for (_, storage) in cx.storages() {
        report.extend(check_disks(cx, storage));
    }
    for (id, volume) in cx.volumes() {
        report.extend(check_volume(cx, id, volume));
    }
    for (id, pool) in cx.pools() {
        report.extend(check_node_group(cx, pool));
        report.extend(check_scaling(cx, id, pool));
        report.extend(check_image_cache(cx, id, pool));
    }
    for (_, fabric) in
        cx.fabrics().filter(|(_, fabric)| fabric.fewest_switches && !fabric.chooses_topology())
    {
        let message = "`fewest_switches` has no effect with `topology` or `cabling`, without \
            `leaf`, or for management ports";
        report.extend(omitted(
            IGNORED_FEWEST_SWITCHES,
            fabric.at.field("fewest_switches"),
            message,
            "remove the field",
        ));
    }
    settings::check(cx, report);
    setup::check(cx, report);
    placement::check(cx, report);
    check_classes(cx, report);
    check_rdma_names(cx, report);
    report.extend(cx.fabrics().filter_map(|(id, fabric)| check_placement_group(cx, id, fabric)));
    check_manifests(cx, report);
    check_file_names(cx, report);
    report.extend(check_extras(cx));
    report.extend(check_etcd(cx));
    report.extend(check_encryption(cx));
    for (_, workload, pool) in cx.workloads() {
        report.extend(check_mpi_variables(workload));
        report.extend(check_rdma(workload, pool));
        report.extend(check_restarts(workload));
        report.extend(check_startup(workload));
        report.extend(check_role_gpus(workload));
    }
}

fn omitted(
    check: NamedCheck,
    at: Span,
    message: impl Into<String>,
    help: &str,
) -> Option<Diagnostic> {
    Some(check.tag(RULE.diagnostic(message)).at(at, "declared here").help(help))
}

fn check_extras(cx: &Context) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    let available = cx.design.available_extras();
    let ignored = cluster.extras.as_ref()?.iter().filter(|extra| !available.contains(extra));
    let names = Vec::from_iter(ignored.map(|extra| format!("`{extra}`")));
    if names.is_empty() {
        return None;
    }

    let names = list_of(&names, "or");
    let message = format!("the bundle cannot add {names} to this cluster");
    let found = omitted(IGNORED_EXTRA, cluster.at.field("extras"), message, "shorten `extras`")?;
    Some(found.why(
        "`health` needs hosts that the bundle installs, and a distribution other than OpenShift; \
        a design with `namespaces` gets nothing that acts on the whole cluster",
    ))
}

fn check_rdma_names(cx: &Context, report: &mut Report) {
    let cluster = &cx.design.cluster;
    let reads_names = |pool: &Pool| {
        !pool.provided_rdma.is_empty()
            || pool.rdma.is_some() && cluster.supplier(Component::NetworkOperator).is_owner()
    };
    if cx.design.pools.iter().any(reads_names) {
        return;
    }

    for (field, names) in [
        ("rdma_resources", &cluster.names.rdma_resources),
        ("rdma_networks", &cluster.names.rdma_networks),
    ] {
        if !names.is_empty() {
            let help = "add an `rdma` block to the pool, and `network_operator` to `existing`";
            report.extend(omitted(
                UNUSED_RDMA_NAMES,
                cluster.at.field(&format!("names.{field}")),
                format!("no pool uses `{field}`"),
                help,
            ));
        }
    }
}

/// Source: eksctl 0.230.0, pkg/cfn/builder/managed_launch_template.go.
fn check_placement_group(cx: &Context, id: FabricId, fabric: &Fabric) -> Option<Diagnostic> {
    let at = fabric.at.set("placement_group")?;
    let is_asked = matches!(fabric.kind, FabricKind::Managed { placement_group: true, .. });
    let has_pool =
        cx.design.pools.iter().flat_map(|pool| &pool.rdma).any(|rdma| rdma.fabrics.contains(&id));

    let reason = match (is_asked, has_pool) {
        (true, false) => "no pool has `rdma` on this fabric",
        (false, true) if cx.design.creates_eks() => "eksctl creates one for a node group with EFA",
        _ => return None,
    };
    omitted(
        IGNORED_PLACEMENT_GROUP,
        at,
        format!("`placement_group` has no effect, because {reason}"),
        "remove the field",
    )
}

fn check_disks(cx: &Context, storage: &Storage) -> Option<Diagnostic> {
    let (hosts, _) = storage.on_disks()?;
    let (cluster, name) = (&cx.design.cluster, &storage.name);
    if hosts.is_empty() && storage.local().is_some() {
        let message = format!("storage `{name}` has no hosts, so it provides no volume");
        return omitted(
            STORAGE_WITHOUT_HOSTS,
            storage.at.field("hosts"),
            message,
            "select at least one host",
        );
    }

    let lvm = storage.local().filter(|local| local.provisioner == Provisioner::Topolvm);
    if let Some(local) = lvm
        && cluster.distribution.has(Capability::OperatorCatalog)
    {
        if local.raid != Raid::Raid0 {
            return None;
        }

        let at = storage.at.set("raid")?;
        let message = format!("OpenShift's LVM Storage does not stripe storage `{name}`");
        return omitted(IGNORED_RAID, at, message, "remove `raid`, or set `provisioner = static`");
    }
    if !cluster.supplier(Component::Hosts).is_bundle() {
        let message = format!("no installation step prepares the disks of storage `{name}`");
        let help = "run the disk script in hosts/POOL on each node, and then allow this check";
        return omitted(UNPREPARED_DISKS, storage.at.field("disks"), message, help);
    }

    // TopoLVM's daemons select whole pools.
    lvm?;
    let members = set_of(hosts);
    let mut pools = cx.pools().filter(|(_, pool)| pool.hosts.iter().any(|id| members.contains(id)));
    let other = pools.find_map(|(_, pool)| pool.hosts.iter().find(|id| !members.contains(id)))?;
    let message = format!(
        "TopoLVM also runs on `{}`, where it finds no volume group of storage `{name}`",
        cx.host(*other).name
    );
    omitted(
        MISSING_VOLUME_GROUP,
        storage.at.field("hosts"),
        message,
        "give the hosts of the storage a pool of their own",
    )
}

fn check_classes(cx: &Context, report: &mut Report) {
    let mut names = BTreeSet::new();
    for (_, storage) in cx.storages().filter(|(_, storage)| storage.word() != StorageWord::External)
    {
        for index in 0..storage.parts().len().max(1) {
            let class = storage.class(Some(index));
            if !names.insert(class.clone()) {
                let message = format!("two StorageClasses are named `{class}`");
                report.extend(omitted(
                    DUPLICATE_STORAGE_CLASS,
                    storage.at.head,
                    message,
                    "rename a storage or one of its parts",
                ));
            }
        }
    }
}

fn check_volume(cx: &Context, id: VolumeId, volume: &Volume) -> Option<Diagnostic> {
    let name = &volume.name;
    if let Some(at) = volume.at.set("namespaces")
        && volume.per_host
    {
        let message = format!(
            "volume `{name}` gets no PVC in its `namespaces`, because each pod claims its own"
        );
        return omitted(
            IGNORED_VOLUME_NAMESPACES,
            at,
            message,
            "remove `namespaces` or `per_host`",
        );
    }

    let mut mounts = cx.design.workloads.iter().flat_map(|workload| &workload.mounts);
    if mounts.any(|mount| mount.volume == id) {
        return None;
    }
    omitted(
        UNFILLED_VOLUME,
        volume.at.set("filled_from")?,
        format!("no pod fills volume `{name}`"),
        "mount it in a workload",
    )
}

fn check_node_group(cx: &Context, pool: &Pool) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    if pool.nodes.is_none()
        || !cluster.supplier(Component::Hosts).is_distribution()
        || cluster.supplier(Component::Kubernetes).is_owner()
    {
        return None;
    }

    let kinds = group_hosts(&pool.hosts, |id| {
        let host = cx.host(id);
        (&host.system.instance_type, host.capacity, &host.labels)
    });
    let (problem, help) = match kinds.len() {
        0 => ("has no hosts, so it gets no node group", "declare one host; `min` can stay 0"),
        1 => return None,
        _ => (
            "gets only one instance type, capacity type and set of labels, but its hosts differ",
            "create one pool for each kind of host",
        ),
    };
    omitted(
        MISSING_NODE_GROUP,
        pool.at.field("hosts"),
        format!("pool `{}` {problem}", pool.name),
        help,
    )
}

fn check_scaling(cx: &Context, id: PoolId, pool: &Pool) -> Option<Diagnostic> {
    let (design, name) = (cx.design, &pool.name);
    pool.nodes.as_ref().filter(|group| group.min < group.max)?;

    // Source: volcano-sh/volcano, the `enqueue` action and the `proportion` plugin.
    design.queues.iter().find(|queue| {
        design.cluster.scheduler == Scheduler::Volcano && queue.pools.contains(&id)
    })?;
    let message = format!(
        "queued jobs do not grow pool `{name}`, because Volcano counts only existing nodes"
    );
    omitted(
        UNGROWN_POOL,
        pool.at.field("nodes"),
        message,
        "set `scheduler = kueue`, or a `min` that holds the jobs",
    )
}

fn check_image_cache(cx: &Context, id: PoolId, pool: &Pool) -> Option<Diagnostic> {
    let mut workloads =
        cx.design.workloads.iter().filter(|workload| cx.design.pool_of(workload) == Some(id));
    if !pool.cache_images || workloads.any(|workload| !workload.image.is_empty()) {
        return None;
    }
    let message = format!("pool `{}` has no workload with an image to cache", pool.name);
    omitted(
        EMPTY_IMAGE_CACHE,
        pool.at.field("cache_images"),
        message,
        "remove `cache_images`, which does not cover manifests",
    )
}

/// The fields that have an effect on a manifest. A `mount` creates the PVC that the manifest names.
const MANIFEST_FIELDS: [&str; 11] = [
    "after",
    "file",
    "complete",
    "pool",
    "queue",
    "namespace",
    "priority",
    "rdma",
    "mount",
    "reaches",
    "heterogeneous",
];

fn check_manifests(cx: &Context, report: &mut Report) {
    for workload in
        cx.design.workloads.iter().filter(|workload| workload.word() == WorkloadWord::Manifest)
    {
        let paths = workload.at.fields.keys();
        let fields = set_of(paths.filter_map(|path| path.split(['.', '[', '=']).next()));

        for field in fields {
            // AIC1022 reports some of the other fields as errors.
            if MANIFEST_FIELDS.contains(&field) || REFUSED_FOR_MANIFESTS.contains(&field) {
                continue;
            }
            let message =
                format!("`{field}` does not change the manifest of workload `{}`", workload.name);
            let (at, help) = (workload.at.field(field), "set the value in the YAML file");
            report.extend(omitted(IGNORED_MANIFEST_FIELD, at, message, help));
        }
    }
}

fn check_role_gpus(workload: &Workload) -> Option<Diagnostic> {
    let (profile, count) = workload.slice.as_ref()?;
    workload.roles().iter().find(|role| role.gpus > 0)?;
    let role = workload.roles().iter().find(|role| role.gpus != *count)?;

    let message = format!(
        "role `{}` gets {count} of MIG profile `{profile}` like every role, although its \
        `gpus` is {}",
        role.name, role.gpus
    );
    let at = workload.at.field(&format!("role.{}.gpus", role.name.replace('-', "_")));
    let help = "use a pool with `strategy = single`, in which `gpus` counts instances";
    omitted(IGNORED_ROLE_GPUS, at, message, help)
}

fn check_restarts(workload: &Workload) -> Option<Diagnostic> {
    let at = workload.at.set("restarts")?;
    if !workload.is_served() {
        return None;
    }

    let message =
        format!("`restarts` has no effect, because workload `{}` always restarts", workload.name);
    omitted(IGNORED_RESTARTS, at, message, "remove the field")
}

fn check_startup(workload: &Workload) -> Option<Diagnostic> {
    let at = workload.at.set("startup")?;
    if !matches!(workload.word(), WorkloadWord::Batch | WorkloadWord::Training) {
        return None;
    }

    let message =
        format!("`startup` has no effect, because workload `{}` has no probes", workload.name);
    omitted(IGNORED_STARTUP, at, message, "remove the field")
}

/// Each directory of the bundle gets a generated `kustomization.yaml`.
fn check_file_names(cx: &Context, report: &mut Report) {
    const RESERVED: &str = "kustomization";
    let design = cx.design;

    let mut places = Vec::new();
    places
        .extend(design.pools.iter().filter(|pool| pool.name == RESERVED).map(|pool| pool.at.head));
    places.extend(design.queues_in(RESERVED).map(|queue| queue.at.head));
    places.extend(
        design
            .workloads
            .iter()
            .filter(|workload| workload.namespace == RESERVED)
            .map(|workload| workload.at.head),
    );
    for manifest in cx.manifests {
        if manifest.path.rsplit('/').next() == Some("kustomization.yaml") {
            places.extend(design.workloads[manifest.workload].at.set("file"));
        }
    }

    for at in places {
        let message = "the bundle's own kustomization.yaml replaces the file of this declaration";
        report.extend(omitted(RESERVED_FILE_NAME, at, message, "use another name"));
    }
}

fn check_encryption(cx: &Context) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    if cluster.encryption || !cluster.distribution.has(Capability::AlwaysEncrypts) {
        return None;
    }

    let message = "`encryption = false` has no effect, because RKE2 always encrypts Secrets";
    omitted(IGNORED_ENCRYPTION, cluster.at.set("security.encryption")?, message, "remove the field")
}

fn check_rdma(workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    check_stated_rdma(workload, pool).or_else(|| check_transfer(workload, pool))
}

/// The pods of a transfer over RDMA allow no other transport.
fn check_transfer(workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    let transfer = workload.inference()?.kv_transfer.as_ref()?;
    if transfer.network != KvNetwork::Rdma || workload.rdma && pool.offers_rdma() {
        return None;
    }

    let message = format!(
        "workload `{}` transfers its KV cache over RDMA, but gets no RDMA device",
        workload.name
    );
    let remedy = if pool.offers_rdma() { "set `rdma = true`" } else { "add `rdma` to the pool" };
    let help = format!("set `network = tcp` in `kv_transfer`, or {remedy}");
    omitted(RDMA_WITHOUT_DEVICE, workload.at.field("kv_transfer"), message, &help)
}

fn check_stated_rdma(workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    let at = workload.at.set("rdma")?;
    if !workload.rdma || pool.offers_rdma() {
        return None;
    }

    let message = format!(
        "workload `{}` gets no RDMA device, because pool `{}` has none",
        workload.name, pool.name
    );
    let help = "add `rdma : shared` to the pool; for a provider's device plugin, also set the \
        cluster's `names { rdma_resources = […] }`";
    omitted(RDMA_WITHOUT_DEVICE, at, message, help)
}

/// The launcher forwards variables by name, and the keys of a whole Secret are unknown.
fn check_mpi_variables(workload: &Workload) -> Option<Diagnostic> {
    workload.training().filter(|job| job.form == TrainingForm::Mpijob && workload.nodes > 1)?;
    let (_, data) =
        workload.data_refs().find(|(_, data)| data.env.is_empty() && data.path.is_none())?;

    let message = format!(
        "the MPI ranks of workload `{}` do not get the variables of `{}`",
        workload.name, data.name
    );
    omitted(
        UNFORWARDED_VARIABLES,
        workload.at.head,
        message,
        "list each variable in its `env`, or set its `path`",
    )
}

fn check_etcd(cx: &Context) -> Option<Diagnostic> {
    let plane = cx.design.control_plane.as_ref().filter(|plane| plane.sound)?;
    if plane.managed {
        let at = plane.at.set("etcd.disk").or(plane.at.set("etcd.quota"))?;
        return omitted(
            MANAGED_ETCD_SETTING,
            at,
            "the provider configures the etcd of a managed control plane",
            "remove the field",
        );
    }

    let has_own_pool = cx.pools().any(|(_, pool)| pool.role == PoolRole::ControlPlane);
    let is_unmounted = plane.has_etcd_elsewhere()
        || cx.design.cluster.distribution.has(Capability::OwnInstaller) && !has_own_pool;
    if !is_unmounted {
        return None;
    }

    let at = plane.at.set("etcd.disk")?;

    // The other rules still need the field, to check the disk.
    let help = "mount it at etcd's data directory on each etcd host";
    Some(
        omitted(UNMOUNTED_ETCD_DISK, at, "no installation step mounts the etcd disk", help)?
            .with_severity(Severity::Advice),
    )
}
