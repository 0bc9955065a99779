//! Lists the bundle's container images and rewrites references for a registry mirror.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use serde_json::{Map, Value};

use crate::generate::Compilation;
use crate::generate::lower::{Artifacts, Content};
use crate::language::design::{Component, Distribution, Gateway, IssuerWord, Os};
use crate::plan::addons::Release;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::set_of;
use crate::support::base::image::{ImageRef, is_registry};
use crate::support::versions::Chart;

/// Maps each image to the declarations or charts that use it.
pub type Images = BTreeMap<String, Vec<String>>;

/// All images that the bundle's documents and Helm charts make the cluster pull.
pub fn pulled(c: &Compilation, artifacts: &Artifacts) -> Images {
    let mut images = Images::new();
    for (image, sources) in list(artifacts) {
        images.extend(with_suffixes(c, image).into_iter().map(|image| (image, sources.clone())));
    }
    for release in c.addons.releases.iter().filter(|release| release.catalogued.is_none()) {
        for image in of_release(release)
            .filter(|image| is_pulled(c, release, image, &images))
            .collect::<Vec<_>>()
        {
            images.entry(image.to_owned()).or_default().push(release.chart.name.to_owned());
        }
    }
    images.extend(kubeadm_images(c).into_iter().map(|image| (image, vec!["kubeadm".into()])));
    images
}

/// The last part of an image's path.
fn short_name(image: &str) -> &str {
    ImageRef::split(image).name()
}

/// The NVIDIA operators append the node's operating system to the tag of a driver. Sources:
/// gpu-operator v26.7.0, object_controls.go; network-operator v26.4.1, state_ofed.go.
fn with_suffixes(c: &Compilation, image: String) -> Vec<String> {
    let mut systems = Vec::from_iter(c.design.nvidia_pools().map(|pool| c.design.os_of(pool)));
    if systems.is_empty() {
        systems.push(c.design.cluster.os);
    }

    let mut images = BTreeSet::new();
    for system in systems {
        images.extend(with_suffixes_of(c, system, image.clone()));
    }
    images.into_iter().collect()
}

fn with_suffixes_of(c: &Compilation, system: Os, image: String) -> Vec<String> {
    let os = system.image_suffix().unwrap_or("OS");
    let release = if matches!(system, Os::Rhel9 | Os::Rhel10) { ".MINOR" } else { "" };
    match short_name(&image) {
        _ if !image.starts_with("nvcr.io/nvidia/") || image.contains('@') => vec![image],
        "driver" | "nvidia-fs" | "gdrdrv" => vec![format!("{image}-{os}")],
        "doca-driver" => {
            let pools = c.design.pools.iter().filter(|pool| pool.rdma.is_some());
            let hosts = pools.flat_map(|pool| &pool.hosts).map(|id| &c.design.hosts[*id]);
            let all = set_of(hosts.map(|host| host.system.architecture().as_str()));
            all.iter().map(|architecture| format!("{image}-{os}{release}-{architecture}")).collect()
        }
        _ => vec![image],
    }
}

/// Whether a chart's image is used. A chart also names the images of features that are off.
/// `documents` has the images that are known so far. Source: the templates of the pinned charts.
fn is_pulled(c: &Compilation, release: &Release, image: &str, documents: &Images) -> bool {
    let is_set = |pointer: &str| {
        release.values.pointer(pointer).is_some_and(|value| !value.is_null() && *value != false)
    };
    let is_acme = |gateway: &Gateway| gateway.issuer() == Some(IssuerWord::Acme);
    let has = |name: &str| documents.keys().any(|image| short_name(image) == name);
    let sriov = |feature: &str| is_set(&format!("/sriov-network-operator/{feature}"));

    match (&*release.chart.name, short_name(image)) {
        (_, "thanos") => is_set("/prometheus/prometheusSpec/thanos") || is_set("/thanosRuler"),
        (_, "cluster-autoscaler") => {
            release.values["image"]["tag"].as_str() == ImageRef::split(image).tag
        }
        (_, "cert-manager-acmesolver") => c.design.gateways.iter().any(is_acme),
        ("csi-driver-nfs", "csi-snapshotter") => is_set("/controller/enableSnapshotter"),
        (_, "backing-image-manager" | "support-bundle-kit") => false,
        (_, "k8s-driver-manager") => has("k8s-driver-manager"),
        ("network-operator", name) => match name {
            "network-operator" => true,
            "maintenance-operator" => is_set("/maintenanceOperator/enabled"),
            "network-operator-init-container" => has("doca-driver"),
            "network-resources-injector" | "sriov-network-operator-webhook" => {
                sriov("operator/admissionControllers/enabled")
            }
            "kube-rbac-proxy" | "dra-driver-sriov" => sriov("sriovOperatorConfig/featureGates"),
            _ => is_set("/sriovNetworkOperator/enabled"),
        },
        _ => true,
    }
}

/// The tags of etcd, pause and CoreDNS by Kubernetes release. They can change in a patch release.
/// A row stays after its pin is raised, because lock files keep the release.
/// Source: kubernetes/kubernetes, cmd/kubeadm/app/constants/constants.go.
const KUBEADM_TAGS: &[(&str, [&str; 3])] = &[
    ("v1.33.13", ["3.5.24-0", "3.10", "v1.12.0"]),
    ("v1.34.3", ["3.6.5-0", "3.10.1", "v1.12.1"]),
    ("v1.34.9", ["3.6.5-0", "3.10.1", "v1.12.1"]),
    ("v1.34.13", ["3.6.5-0", "3.10.1", "v1.12.1"]),
    ("v1.35.12", ["3.6.6-0", "3.10.1", "v1.13.1"]),
    ("v1.36.4", ["3.6.8-0", "3.10.2", "v1.14.2"]),
    ("v1.36.8", ["3.6.8-0", "3.10.2", "v1.14.2"]),
    ("v1.37.4", ["3.7.0-0", "3.10.2", "v1.14.6"]),
    ("v1.38.0", ["3.7.3-0", "3.10.2", "v1.15.0"]),
];

/// The images of kubeadm. Empty for other distributions, and if the tags are not known.
fn kubeadm_images(c: &Compilation) -> Vec<String> {
    let cluster = &c.design.cluster;
    let release = c.design.kubernetes_release();
    let is_kubeadm = cluster.distribution == Distribution::Kubeadm
        && cluster.supplier(Component::Kubernetes).is_bundle();
    let known = KUBEADM_TAGS.iter().find(|row| is_kubeadm && row.0 == release);
    let Some((_, [etcd, pause, dns])) = known else { return Vec::new() };
    let names = [
        ("kube-apiserver", &*release, true),
        ("kube-controller-manager", &release, true),
        ("kube-scheduler", &release, true),
        ("kube-proxy", &release, !cluster.replaces_kube_proxy()),
        ("etcd", etcd, !c.design.control_plane.as_ref().is_some_and(|p| p.has_etcd_elsewhere())),
        ("pause", pause, true),
        ("coredns/coredns", dns, true),
    ];
    let used = names.iter().filter(|row| row.2);
    used.map(|(name, tag, _)| format!("registry.k8s.io/{name}:{tag}")).collect()
}

/// What the list of [`pulled`] lacks, and how to find it.
pub(crate) fn gaps(c: &Compilation) -> Vec<String> {
    let cluster = &c.design.cluster;
    let kubernetes = c.design.kubernetes_release();
    let has_nodes =
        cluster.supplier(Component::Kubernetes).is_bundle() && kubeadm_images(c).is_empty();
    let of_nodes = has_nodes.then(|| {
        format!(
            "Also mirror the images for Kubernetes {kubernetes} (run kubeadm config images list, \
            or see the image list of your distribution's release)."
        )
    });
    of_nodes.into_iter().chain(c.addons.releases.iter().filter_map(unlisted)).collect()
}

/// The images in the bundle's documents, each with the declarations that use it.
#[doc(hidden)]
pub fn list(artifacts: &Artifacts) -> Images {
    let mut out = Images::new();
    for (_, document) in artifacts.documents_under("") {
        add_images(document.value.clone(), &document.source, &mut out);
    }
    for object in artifacts.users_objects() {
        let workload = BundlePath(&object.file).workload().unwrap_or_default().replace('-', "_");
        add_images(Value::clone(&object.value), &format!("workload.{workload}"), &mut out);
    }
    out
}

fn add_images(mut value: Value, source: &str, out: &mut Images) {
    remove_disabled(&mut value);
    let mut images = Vec::new();
    walk(&mut value, &mut |reference| images.push(reference.text()));
    operand_images(&value, &mut images);

    for image in images {
        let sources = out.entry(image).or_default();
        if !sources.iter().any(|known| known == source) {
            sources.push(source.into());
        }
    }
}

/// Collects the images in fields such as `devicePluginImage`. Like the images of charts, they reach
/// a mirror through the container runtime.
fn operand_images(value: &Value, images: &mut Vec<String>) {
    for (key, inner) in value.as_object().into_iter().flatten() {
        let image = inner.as_str().filter(|text| {
            text.split_once('/').is_some_and(|(host, _)| is_registry(host) && !host.ends_with(':'))
        });
        if key.ends_with("Image") {
            images.extend(image.map(str::to_owned));
        }
        operand_images(inner, images);
    }
}

/// Removes the operands that an operator does not start.
fn remove_disabled(value: &mut Value) {
    if let Value::Object(map) = value {
        map.retain(|_, inner| inner["enabled"] != false);
        map.values_mut().for_each(remove_disabled);
    }
}

/// The images of the pinned charts, as CSV: chart, version, image, digest. `.ci/charts` generates
/// the file by rendering the charts.
const CHARTS: &str = include_str!("../../../support/versions/images.csv");

/// The images of a chart. Empty if this chart version has not been rendered.
pub fn of_chart(chart: &Chart) -> impl Iterator<Item = &'static str> {
    let key = [chart.name, chart.version.trim_start_matches('v')];
    CHARTS
        .lines()
        .skip(1)
        .map(|row| row.split(',').collect::<Vec<_>>())
        .filter(move |row| [row[0], row[1].trim_start_matches('v')] == key)
        .map(|row| row[2])
}

/// The name of an image in the mirror of its registry, if the registry has one.
pub(crate) fn in_mirror(image: &str, mirrors: &[(&str, &str)]) -> String {
    let (registry, path) =
        image.split_once('/').filter(|(name, _)| is_registry(name)).unwrap_or(("docker.io", image));
    let is_mirror = mirrors.iter().any(|(_, mirror)| mirror.split('/').next() == Some(registry));
    match mirrors.iter().find(|(name, _)| !is_mirror && [registry, "*"].contains(name)) {
        // Docker Hub keeps its official images under `library/`.
        Some(("docker.io", mirror)) if path.contains(':') => mirrored(path, mirror),
        Some((_, mirror)) => mirrored(image, mirror),
        None => image.into(),
    }
}

pub(crate) fn use_mirrors(artifacts: &mut Artifacts, mirrors: &[(&str, &str)]) {
    for content in artifacts.files.values_mut() {
        if let Content::Documents(documents) = content {
            documents.iter_mut().for_each(|document| {
                walk(&mut document.value, &mut |reference| reference.mirror(mirrors))
            });
        }
    }
}

/// Replaces an image's registry with `mirror`. Images already on the mirror's host are unchanged.
pub fn mirrored(image: &str, mirror: &str) -> String {
    let host = mirror.split('/').next().unwrap_or(mirror);
    match image.split_once('/') {
        Some((registry, _)) if registry == host => image.to_owned(),
        Some((registry, path)) if is_registry(registry) => format!("{mirror}/{path}"),
        // Docker Hub. Its official images are under `library/`.
        Some(_) => format!("{mirror}/{image}"),
        None => format!("{mirror}/library/{image}"),
    }
}

/// An image reference: one string, or separate repository, name and version fields.
enum Reference<'a> {
    Full(&'a mut String),
    Parts { repository: &'a mut String, name: String, version: String },
}

impl Reference<'_> {
    fn text(&self) -> String {
        match self {
            Reference::Full(text) => (*text).clone(),
            Reference::Parts { repository, name, version } => {
                let path = if name.is_empty() {
                    (*repository).clone()
                } else {
                    format!("{repository}/{name}")
                };
                if version.is_empty() { path } else { format!("{path}:{version}") }
            }
        }
    }

    fn mirror(self, mirrors: &[(&str, &str)]) {
        match self {
            Reference::Full(text) => *text = in_mirror(text, mirrors),
            Reference::Parts { repository, .. } => *repository = in_mirror(repository, mirrors),
        }
    }
}

fn text(map: &Map<String, Value>, key: &str) -> Option<String> {
    map.get(key).and_then(Value::as_str).map(str::to_owned)
}

fn walk(value: &mut Value, visit: &mut impl FnMut(Reference)) {
    match value {
        Value::Object(map) => {
            if let Some(reference) = reference(map) {
                visit(reference);
            }
            for (key, inner) in map {
                match (key.as_str(), inner) {
                    ("containers" | "initContainers", Value::Array(list)) => {
                        list.iter_mut().for_each(|container| walk_container(container, visit))
                    }
                    (_, inner) => walk(inner, visit),
                }
            }
        }
        Value::Array(list) => list.iter_mut().for_each(|inner| walk(inner, visit)),
        _ => {}
    }
}

/// A container's image needs neither a registry nor a tag.
fn walk_container(container: &mut Value, visit: &mut impl FnMut(Reference)) {
    match container.get_mut("image") {
        Some(Value::String(image)) if !image.is_empty() => visit(Reference::Full(image)),
        _ => walk(container, visit),
    }
}

/// The image reference in a map's direct fields, if any.
fn reference(map: &mut Map<String, Value>) -> Option<Reference<'_>> {
    let name = text(map, "image").unwrap_or_default();
    if is_split_reference(map) {
        let version = text(map, "version").or_else(|| text(map, "tag")).unwrap_or_default();
        let repository = string_mut(map, "repository")?;
        Some(Reference::Parts { repository, name, version })
    } else if name.contains('/') || name.contains(':') && map.contains_key("name") {
        string_mut(map, "image").map(Reference::Full)
    } else {
        None
    }
}

fn is_split_reference(map: &Map<String, Value>) -> bool {
    let repository = map.get("repository").and_then(Value::as_str);
    repository.and_then(|repository| repository.split('/').next()).is_some_and(is_registry)
}

fn string_mut<'a>(map: &'a mut Map<String, Value>, key: &str) -> Option<&'a mut String> {
    if let Some(Value::String(text)) = map.get_mut(key) { Some(text) } else { None }
}

pub(crate) fn table(c: &Compilation, artifacts: &Artifacts, mirrors: &[(&str, &str)]) -> String {
    let mut out = String::from("image,mirror,asked_for_by\n");
    for (image, sources) in &pulled(c, artifacts) {
        let _ = writeln!(out, "{image},{},{}", in_mirror(image, mirrors), sources.join(" "));
    }
    out.extend(gaps(c).iter().map(|gap| format!("# {gap}\n")));
    out
}

/// A sentence that explains how to find an operator's images if they are not listed.
fn unlisted(release: &Release) -> Option<String> {
    let chart = &release.chart;
    if let Some(catalogued) = release.catalogued {
        let name = catalogued.package.name;
        return Some(format!("To mirror the images for {name}, use cluster/imageset.yaml."));
    }
    if of_release(release).next().is_some() || release.pinned.is_some_and(|chart| !chart.has_pods())
    {
        return None;
    }
    let (name, arguments) = (&chart.name, chart.helm_arguments());
    Some(format!(
        "To list the images for {name}, run: helm template {arguments} \
        --values install/{name}/values.yaml | grep -o 'image: .*' | sort -u"
    ))
}

/// The images of a release. They are known only for the pinned version of a built-in chart.
fn of_release(release: &Release) -> impl Iterator<Item = &'static str> {
    release
        .pinned
        .filter(|chart| chart.version == release.chart.version)
        .into_iter()
        .flat_map(of_chart)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::support::versions;

    #[test]
    fn the_table_has_the_images_of_every_pinned_chart() {
        // The first two come only from the OpenShift catalog. The others have no pods.
        let is_exempt = |chart: &Chart| {
            !chart.has_pods()
                || [&versions::SRIOV_OPERATOR, &versions::MAINTENANCE_OPERATOR, &versions::CEPH_CSI]
                    .iter()
                    .any(|exempt| exempt.name == chart.name)
        };
        let missing: Vec<String> = versions::CHARTS
            .iter()
            .filter(|chart| !is_exempt(chart) && of_chart(chart).next().is_none())
            .map(|chart| format!("{} {}", chart.name, chart.version))
            .collect();
        assert!(missing.is_empty(), "run `.ci/charts` to record the images of {missing:?}");
    }

    #[test]
    fn names_at_a_mirror_keep_their_path() {
        let mirror = "registry.site.example/mirror";
        assert_eq!(
            mirrored("nvcr.io/nvidia/driver:580", mirror),
            "registry.site.example/mirror/nvidia/driver:580"
        );
        assert_eq!(
            mirrored("registry.site.example/team/app:1", mirror),
            "registry.site.example/team/app:1"
        );
        assert_eq!(mirrored("busybox:1", mirror), "registry.site.example/mirror/library/busybox:1");
        assert_eq!(
            mirrored("grafana/grafana:12", mirror),
            "registry.site.example/mirror/grafana/grafana:12"
        );
    }
}
