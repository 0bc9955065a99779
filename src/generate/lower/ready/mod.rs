//! Generates `install/ready.sh`, which waits until the installed bundle works.

mod claims;
mod devices;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use serde_json::Value;

use super::Artifacts;
use crate::generate::Compilation;
use crate::generate::lower::needs::secrets::{Required, Use};
use crate::k8s::manifests::identity::ObjectKey;
use crate::k8s::manifests::{Object, references};
use crate::language::design::{
    Component, Design, Protocol, Route, StorageId, Workload, WorkloadKind,
};
use crate::plan::addons::Release;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::escape::shell_word;
use crate::support::base::folder::Folder;
use claims::Claims;

/// The API group and kind of each object that the script waits for, and the function that reads
/// its state.
const KINDS: [(&str, &str, &str); 15] = [
    ("", "PersistentVolumeClaim", "volume"),
    ("apps", "Deployment", "pods"),
    ("apps", "StatefulSet", "pods"),
    ("apps", "DaemonSet", "pods"),
    ("leaderworkerset.x-k8s.io", "LeaderWorkerSet", "available"),
    ("serving.kserve.io", "InferenceService", "ready"),
    ("ray.io", "RayService", "ready"),
    ("ray.io", "RayCluster", "operator"),
    ("nvidia.com", "ClusterPolicy", "operator"),
    ("nvidia.com", "NVIDIADriver", "operator"),
    ("mellanox.com", "NicClusterPolicy", "operator"),
    ("cert-manager.io", "Certificate", "ready"),
    ("gateway.networking.k8s.io", "Gateway", "programmed"),
    ("gateway.networking.k8s.io", "HTTPRoute", "route"),
    ("gateway.networking.k8s.io", "GRPCRoute", "route"),
];

/// Writes the script. Must run after the patches, which can rename and delete objects.
pub(super) fn lower(c: &Compilation, required: &[Required], artifacts: &mut Artifacts) {
    let mut checks = ObjectChecks::of(&c.design, artifacts, required);
    for manifest in &c.manifests {
        checks.workloads.extend(manifest.objects.iter().filter_map(manifest_line));
    }
    for route in &c.design.routes() {
        checks.workloads.push(request_line(&c.design, route, required));
    }

    // A private load balancer in a cloud is usually out of reach for the administrator's machine.
    let unreachable = if c.design.cluster.supplier(Component::CloudServices).is_distribution() {
        "unchecked"
    } else {
        "waiting"
    };
    let mut out = format!(
        "unreachable={unreachable}\nworkload_namespaces={}\n",
        shell_word(&Vec::from_iter(checks.workload_namespaces).join(" "))
    );

    for (name, lines) in [
        ("prerequisites", required.iter().map(prerequisite_line).collect()),
        ("addons", addon_lines(c, required)),
        ("infrastructure", checks.infrastructure),
        ("devices", devices::lines(c)),
        ("workloads", checks.workloads),
    ] {
        let body = if lines.is_empty() { ":".into() } else { lines.join("\n  ") };
        let _ = writeln!(out, "{name}() {{\n  {body}\n}}");
    }
    artifacts.text("install/ready.sh", include_str!("ready.sh").replace("# @DESIGN@", &out));
}

/// The lines that wait for the generated objects.
#[derive(Default)]
struct ObjectChecks<'a> {
    infrastructure: Vec<String>,
    workloads: Vec<String>,
    workload_namespaces: BTreeSet<&'a str>,
}

impl<'a> ObjectChecks<'a> {
    fn of(design: &Design, artifacts: &'a Artifacts, required: &[Required]) -> Self {
        let claims = Claims::of(design, artifacts);
        let mut checks = Self::default();
        for (path, document) in artifacts.documents_under("kubernetes/") {
            let object = &document.value;
            let Some(line) = object_line(&claims, object, required) else { continue };

            if BundlePath(path).is_in(Folder::Workloads) {
                checks.workload_namespaces.extend(object["metadata"]["namespace"].as_str());
                checks.workloads.push(line);
            } else {
                checks.infrastructure.push(line);
            }
        }
        checks
    }
}

fn prerequisite_line(entry: &Required) -> String {
    let kind = entry.kind.split(' ').next().unwrap_or_default();
    words(["needs", kind, &entry.namespace, &entry.name, &entry.command()])
}

/// One line per namespace of a Helm release.
fn addon_lines(c: &Compilation, required: &[Required]) -> Vec<String> {
    let mut namespaces: BTreeMap<&str, Vec<&Release>> = BTreeMap::new();
    for release in &c.addons.releases {
        if release.catalogued.is_none() && !release.chart.namespace.is_empty() {
            namespaces.entry(&release.chart.namespace).or_default().push(release);
        }
    }

    let mut lines = Vec::new();
    for (namespace, releases) in namespaces {
        let needs = names(required, |entry| match entry.usage {
            Use::Alertmanager | Use::Chart => entry.namespace == namespace,
            Use::Storage(id) => {
                entry.namespace == namespace
                    || releases.iter().any(|release| release.may_claim(&c.design, id))
            }
            _ => false,
        });
        lines.push(words(["addon", namespace, &needs]));
    }
    lines
}

fn words<'a>(words: impl IntoIterator<Item = &'a str>) -> String {
    let quoted = |word: &str| if word.is_empty() { "''".into() } else { shell_word(word).into() };
    words.into_iter().map(quoted).collect::<Vec<String>>().join(" ")
}

/// The matching Secrets and ConfigMaps, as `namespace/name`.
fn names(required: &[Required], matches: impl Fn(&Required) -> bool) -> String {
    let matching = required.iter().filter(|entry| matches(entry));
    Vec::from_iter(matching.map(|entry| format!("{}/{}", entry.namespace, entry.name))).join(" ")
}

/// Whether the workload, or a chart in its namespace, can have a volume of the storage.
fn may_use(design: &Design, workload: &Workload, storage: StorageId) -> bool {
    let mut volumes = workload.mounts.iter().map(|mount| &design.volumes[mount.volume]);
    if volumes.any(|volume| volume.storage == storage) {
        return true;
    }

    let has_own_objects = matches!(workload.kind, WorkloadKind::Manifest { .. })
        || design.guest_chart(&workload.namespace).is_some();
    has_own_objects && design.storages[storage].dynamic_class().is_some()
}

/// The function that reads the state of this kind, and the name of its resource for kubectl.
fn reader(group: &str, kind: &str) -> Option<(&'static str, String)> {
    let controller = crate::language::design::Controller::named(group, kind);
    let function = match controller {
        Some(controller) if controller.job_kind().runs_once => "job",
        _ => KINDS.iter().find(|row| row.0 == group && row.1 == kind)?.2,
    };

    let resource = format!("{}.{group}", kind.to_lowercase());
    Some((function, resource.trim_end_matches('.').into()))
}

fn manifest_line(object: &Object) -> Option<String> {
    let (function, resource) = reader(object.group(), &object.kind)?;
    let name = object.root.get("metadata")?.get("name")?.text()?;

    // A job is only followed until its containers start, so it waits for no other service.
    let check = if function == "job" { "object" } else { "copied" };
    Some(words([check, function, &object.home, &format!("{resource}/{name}")]))
}

/// Waits for a generated object. `None` if its kind has no state to wait for.
fn object_line(claims: &Claims, object: &Value, required: &[Required]) -> Option<String> {
    let ObjectKey { name, namespace, kind, group } = ObjectKey::of(object);
    let (function, resource) = reader(group, kind)?;
    // A template for users has only a prefix.
    if name.is_empty() {
        return None;
    }

    let needs = awaited_by(claims, object, required);
    Some(words(["object", function, namespace, &format!("{resource}/{name}"), &needs]))
}

/// The user's Secrets and ConfigMaps without which an object cannot become ready.
fn awaited_by(claims: &Claims, object: &Value, required: &[Required]) -> String {
    if required.is_empty() {
        return String::new();
    }

    let ObjectKey { namespace, group, .. } = ObjectKey::of(object);
    let is_gateway = matches!(group, "gateway.networking.k8s.io" | "cert-manager.io");
    let read_by_pods = references::data_names(object);
    names(required, |entry| match entry.usage {
        Use::Alertmanager | Use::Chart => false,
        Use::Storage(id) => claims.storages_of(object).contains(&id),
        Use::Certificate => is_gateway,
        Use::Login => is_gateway && entry.namespace == namespace,
        Use::Pod => entry.namespace == namespace && read_by_pods.contains(&entry.name.as_str()),
    })
}

fn request_line(design: &Design, route: &Route, required: &[Required]) -> String {
    let Route { gateway, workload, port, .. } = route;
    let (namespace, object) = if gateway.controller.reads_ingresses() {
        (&*workload.namespace, format!("ingress/{}", route.name()))
    } else {
        let (namespace, name) = gateway.parent();
        (namespace, format!("gateway.gateway.networking.k8s.io/{name}"))
    };
    let scheme = match (port.protocol, &gateway.certificate) {
        (Protocol::Grpc | Protocol::Tcp, _) => "tcp",
        (Protocol::Http, Some(_)) => "https",
        (Protocol::Http, None) => "http",
    };

    // The gateway forwards only the paths under the prefix.
    let paths = route.paths();
    let prefix = paths[0].trim_end_matches('/');
    let is_routed = |path: &&str| path.starts_with(&format!("{prefix}/"));
    let health =
        if port.models.is_empty() { port.health.as_deref().filter(is_routed) } else { None };

    let needs = names(required, |entry| match entry.usage {
        _ if entry.namespace == workload.namespace => true,
        Use::Storage(id) => may_use(design, workload, id),
        usage => usage == Use::Certificate,
    });
    let title = format!("port {} of {}", port.name, route.service);
    let host = port.host.as_deref().unwrap_or_default();
    let number = route.outer_port().to_string();
    let callers: Vec<String> = route.callers().iter().map(ToString::to_string).collect();

    let start = ["check", &title, &needs, namespace, "request", &object, scheme, host, &number];
    let end = [prefix, health.unwrap_or_default()];
    words(start.into_iter().chain(end).chain(callers.iter().map(String::as_str)))
}
