use crate::k8s::manifests::Object;
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::yaml::Node;
use crate::language::design::{Component, HostId, Pool, Storage, Workload};
use crate::plan::nodes::admission::is_among;
use crate::rules::checks::named_checks;
use crate::rules::manifest_query::ManifestPods;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1626",
    severity: Severity::Error,
    summary: "volume is unreachable from its pods or does not match its PVC",
    check: Plain(check),
    checks: CHECKS,
    on_manifests: &[Standalone],
    ..rule!("volume-binding-conflict")
};

named_checks! {
    VOLUME_NODE_CONFLICT = "volume-node-conflict",
        "pods cannot run on the node of their volume";
    MISMATCHED_VOLUME = "mismatched-volume",
        "PVC does not match its PersistentVolume";
    IMMEDIATE_VOLUME_BINDING = "immediate-volume-binding",
        "StorageClass binds local volumes before pods are scheduled";
    STORAGE_OUTSIDE_POOL = "storage-outside-pool",
        "no node in the workload's pool has its storage";
    SHARED_VOLUME_HANDLE = "shared-volume-handle",
        "pod mounts two PVCs that have the same CSI volume handle";
}

fn check(cx: &Context, report: &mut Report) {
    report.extend(
        cx.workloads().filter_map(|(_, workload, pool)| check_workload(cx, workload, pool)),
    );
    report.extend(
        cx.manifest_pods()
            .filter(|group| !group.shape.candidates.is_empty())
            .filter_map(|group| check_node_affinity(cx, &group)),
    );
    report.extend(
        cx.of_kind(&[kinds::PERSISTENT_VOLUME_CLAIM]).filter_map(|claim| check_binding(cx, claim)),
    );
    report.extend(cx.of_kind(&[kinds::STORAGE_CLASS]).filter_map(immediate_binding));
    report.extend(cx.manifest_pods().filter_map(|group| shared_handle(cx, &group)));
}

fn shared_handle(cx: &Context, group: &ManifestPods) -> Option<Diagnostic> {
    let handle = |name: &str| {
        let Some(claim) = cx.resolve_ref(group.object, kinds::PERSISTENT_VOLUME_CLAIM, name) else {
            return cx.design.shared_handle(cx.volumes().find(|(_, v)| v.name == name)?.1);
        };
        let volume =
            cx.resolve_ref(claim, kinds::PERSISTENT_VOLUME, claim.root.str("spec.volumeName"))?;
        volume.root.text_at(&["spec", "csi", "volumeHandle"])
    };
    let mut claims = std::collections::BTreeMap::new();
    let mut names = group.spec().all("volumes.*.persistentVolumeClaim.claimName");
    names.find_map(|name| {
        let second = name.as_str();
        let first = claims.insert(handle(second)?, second).filter(|first| *first != second)?;
        let message = format!(
            "{} mounts PVCs `{first}` and `{second}`, which have the same volume handle",
            group.object
        );
        let diagnostic = SHARED_VOLUME_HANDLE.diagnostic(name.span, message);
        Some(
            diagnostic
                .why("the kubelet mounts only one of them, and the pod stays in ContainerCreating")
                .help(format!("mount PVC `{first}` twice, with a different `subPath` each time")),
        )
    })
}

/// Returns the PersistentVolumes in the project that can bind to a PVC.
fn volumes<'a>(cx: &Context<'a>, claim: &Object) -> Vec<&'a Object> {
    let class = claim.root.str("spec.storageClassName");
    match claim.root.get_path("spec.volumeName") {
        Some(name) => {
            Vec::from_iter(cx.resolve_ref(claim, kinds::PERSISTENT_VOLUME, name.as_str()))
        }
        None if is_static_class(cx, claim, class) => cx
            .of_kind(&[kinds::PERSISTENT_VOLUME])
            .filter(|volume| volume.root.str("spec.storageClassName") == class)
            .collect(),
        None => Vec::new(),
    }
}

fn is_static_class(cx: &Context, claim: &Object, class: &str) -> bool {
    if class.is_empty() || cx.design.storage_of_class(class).is_some() {
        return false;
    }
    if let Some(object) = cx.resolve_ref(claim, kinds::STORAGE_CLASS, class) {
        return provisions_nothing(object);
    }

    // Otherwise, the provisioner is unknown, unless the cluster has no such class.
    let cluster = &cx.design.cluster;
    let listed = &cluster.names.storage_classes;
    let knows_all = cluster.supplier(Component::Kubernetes).is_bundle() || !listed.is_empty();
    cx.has_design() && knows_all && listed.iter().all(|name| name != class)
}

fn provisions_nothing(class: &Object) -> bool {
    class.root.str("provisioner").ends_with("no-provisioner")
}

/// Returns the subset of `hosts` that can mount the PVC, and whether the PVC is node-local.
fn hosts_of(cx: &Context, claim: &Object, mut hosts: Vec<HostId>) -> (Vec<HostId>, bool) {
    let (volumes, storage) = (volumes(cx, claim), cx.storage_of(claim));
    if !volumes.is_empty() {
        hosts.retain(|host| volumes.iter().any(|volume| is_reachable(cx, volume, *host)));
    }
    if let Some(local) = storage.and_then(|storage| storage.local()) {
        hosts.retain(|host| local.hosts.contains(host));
    }

    let is_node_local = volumes.is_empty() && is_k3s_local_path(cx, claim)
        || storage.is_some_and(|storage| storage.is_of_one_host())
        || volumes.iter().any(|volume| volume.root.has("spec.local"));
    (hosts, is_node_local)
}

fn is_reachable(cx: &Context, volume: &Object, host: HostId) -> bool {
    let terms = volume.root.list(&["spec", "nodeAffinity", "required", "nodeSelectorTerms"]);
    is_among(cx.design, cx.nodes, terms, host)
}

fn is_k3s_local_path(cx: &Context, claim: &Object) -> bool {
    let local_class = cx.design.cluster.distribution.local_class();
    match claim.root.str("spec.storageClassName") {
        "" => local_class.is_some() && !cx.design.replaces_local_path(),
        class => local_class == Some(class),
    }
}

fn check_node_affinity(cx: &Context, group: &ManifestPods) -> Option<Diagnostic> {
    let mut names = group.spec().all("volumes.*.persistentVolumeClaim.claimName").peekable();
    let mut remaining = names.peek().map(|_| group.shape.candidates.to_vec())?;
    for name in names {
        let Some(claim) =
            cx.resolve_ref(group.object, kinds::PERSISTENT_VOLUME_CLAIM, name.as_str())
        else {
            continue;
        };
        let (hosts, is_node_local) = hosts_of(cx, claim, remaining);
        if hosts.is_empty() {
            return Some(conflict(group, name, claim, "not available on any node that can run"));
        }
        if is_node_local && fits_no_single_host(cx, group, &hosts) {
            let location =
                format!("local to one node, which cannot fit all {} pods of", group.pods.count);
            return Some(conflict(group, name, claim, &location));
        }
        remaining = hosts;
    }
    None
}

fn fits_no_single_host(cx: &Context, group: &ManifestPods, hosts: &[HostId]) -> bool {
    !group.may_wait()
        && hosts.iter().all(|host| cx.nodes.capacity_on(&[*host], group.shape) < group.pods.count)
}

fn conflict(group: &ManifestPods, name: &Node, claim: &Object, location: &str) -> Diagnostic {
    VOLUME_NODE_CONFLICT
        .diagnostic(name.span, format!("{claim} is {location} {}", group.object))
        .why("pods stay Pending: \"volume node affinity conflict\"")
        .help("use a StorageClass that all nodes can access, or run the pods on the volume's nodes")
}

fn check_binding(cx: &Context, claim: &Object) -> Option<Diagnostic> {
    let requested = claim.root.get_path("spec")?;
    let diagnose = |volume: &&Object| {
        let (field, problem) = mismatch(requested, volume.root.get_path("spec")?)?;
        Some(
            MISMATCHED_VOLUME
                .diagnostic(
                    requested.span_at(field),
                    format!("{claim} cannot be bound: {volume} {problem}"),
                )
                .help("use the same value in the PVC and the PersistentVolume"),
        )
    };
    volumes(cx, claim).iter().map(diagnose).collect::<Option<Vec<_>>>()?.pop()
}

/// Returns the PVC field that the volume does not satisfy, and the reason.
fn mismatch(requested: &Node, offered: &Node) -> Option<(&'static str, &'static str)> {
    if requested.amount("resources.requests.storage") > offered.amount("capacity.storage") {
        return Some(("resources.requests.storage", "is smaller than the request"));
    }
    if lacks_a_mode(requested, offered) {
        return Some(("accessModes", "has different access modes"));
    }
    classes_differ(requested, offered)
        .then_some(("storageClassName", "has a different StorageClass"))
}

fn lacks_a_mode(requested: &Node, offered: &Node) -> bool {
    requested.all("accessModes.*").any(|mode| !offered.has_value("accessModes.*", mode.as_str()))
}

fn classes_differ(requested: &Node, offered: &Node) -> bool {
    requested.has("storageClassName")
        && requested.str("storageClassName") != offered.str("storageClassName")
}

/// Provisioners whose volumes are restricted to one node or zone.
const TOPOLOGY_PROVISIONERS: [&str; 6] = [
    "topolvm.io",
    "rancher.io/local-path",
    "openebs.io/local",
    "ebs.csi.aws.com",
    "pd.csi.storage.gke.io",
    "disk.csi.azure.com",
];

fn immediate_binding(class: &Object) -> Option<Diagnostic> {
    let root = &class.root;
    (TOPOLOGY_PROVISIONERS.contains(&root.str("provisioner"))
        && root.str("volumeBindingMode") != "WaitForFirstConsumer"
        && !root.has("allowedTopologies"))
    .then(|| {
        IMMEDIATE_VOLUME_BINDING
            .diagnostic(
                root.span_at("provisioner"),
                format!("{class} binds volumes before their pods are scheduled"),
            )
            .with_severity(Severity::Warning)
            .help("set `volumeBindingMode: WaitForFirstConsumer`")
    })
}

fn check_workload(cx: &Context, workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    let mut storages = workload
        .mounts
        .iter()
        .map(|mount| &cx.design.storages[cx.design.volumes[mount.volume].storage]);
    let storage = storages.find(|storage| is_outside_pool(cx, storage, workload))?;
    Some(
        STORAGE_OUTSIDE_POOL
            .diagnostic(
                workload.at.field("mount"),
                format!(
                    "workload `{}` runs in pool `{}`, but no node in that pool has storage `{}`",
                    workload.name, pool.name, storage.name
                ),
            )
            .help("add the pool's hosts to the storage"),
    )
}

pub(in crate::rules) fn is_outside_pool(
    cx: &Context,
    storage: &Storage,
    workload: &Workload,
) -> bool {
    let pool = cx.design.pool_of(workload);
    storage
        .local()
        .is_some_and(|local| local.hosts.iter().all(|host| cx.nodes.pool_of_host[*host] != pool))
}
