//! Lets one rule about volumes check both designs and user manifests. PVCs and the pods that mount
//! them are added to a copy of the design, and each field keeps its YAML source location. Rules
//! that are `Projected` check this copy. It has no resources of the pods, which `pods` provides.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Context;
use super::manifest_query::ManifestPods;
use super::pods::manifest_origin;
use crate::k8s::manifests::volumes::storage_of_claim;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, Pods};
use crate::language::design::wording::ACCESS_MODES;
use crate::language::design::{
    Access, Design, Mount, Origin, Served, Volume, VolumeId, Workload, WorkloadKind,
};
use crate::plan::nodes::admission::queue_of;
use crate::plan::nodes::{Nodes, PodShape};
use crate::support::base::compact::{IntoMap as _, Order as _};
use crate::support::base::version::Version;
use crate::support::base::{Diagnostic, Quantity, Span};

/// A copy of the design that includes the pods and PVCs of user manifests.
pub struct Projection {
    design: Design,
    nodes: Nodes,
    /// The volume for each PVC, keyed by namespace and name.
    volumes: BTreeMap<(String, String), VolumeId>,
}

impl Projection {
    /// Builds the projection. Returns `None` if the design has no manifests.
    pub fn new(cx: &Context) -> Option<Self> {
        cx.manifests.first()?;
        let mut nodes = Nodes { pods: cx.nodes.pods.clone(), ..cx.nodes.without_pods() };
        nodes.admission.quotas = cx.nodes.admission.quotas.clone();
        let mut projection = Self { design: cx.design.clone(), nodes, volumes: BTreeMap::new() };
        cx.manifests
            .iter()
            .for_each(|manifest| projection.design.workloads[manifest.workload].sound = false);
        cx.objects().for_each(|object| projection.add_volumes(object));
        for group in cx.manifest_pods().filter(|group| !group.shape.candidates.is_empty()) {
            projection.add_workload(cx, &group);
        }
        Some(projection)
    }

    pub fn context<'a>(&'a self, cx: &Context<'a>) -> Context<'a> {
        Context { design: &self.design, nodes: &self.nodes, manifests: &[], ..*cx }
    }

    fn add_volumes(&mut self, object: &Object) {
        for claim in object.claims() {
            let id =
                volume(&self.design, object, claim).map(|volume| self.design.volumes.push(volume));
            let named = id.filter(|_| object.pods.is_empty());
            self.volumes.extend(named.map(|id| ((object.home.clone(), object.name.clone()), id)));
        }
    }

    fn add_workload(&mut self, cx: &Context, group: &ManifestPods) {
        let workload = self.workload(cx, group);
        let shape = PodShape { name: group.object.name.clone(), ..group.shape.clone() };
        self.design.workloads.push(workload);
        self.nodes.pods.push(vec![shape]);
    }

    fn workload(&self, cx: &Context, group: &ManifestPods) -> Workload {
        let ManifestPods { workload, object, pods, shape } = *group;
        let count = pods.count.max(1);
        let claims = pods.node.all("spec.volumes.*.persistentVolumeClaim");
        Workload {
            name: object.name.clone(),
            kind: kind(pods),
            queue: queue_of(cx.design, workload, object),
            pool: cx.nodes.pool_of_host[shape.candidates[0]],
            nodes: if pods.together { count } else { 1 },
            replicas: if pods.together || pods.end() { 1 } else { count },
            env: variables(pods).collect(),
            mounts: claims.filter_map(|claim| self.mount(group, claim)).collect(),
            at: manifest_origin(group),
            ..workload.clone()
        }
    }

    /// Returns `None` if the pods can share the volume because they all run on the same node.
    fn mount(&self, group: &ManifestPods, claim: &Node) -> Option<Mount> {
        let id =
            *self.volumes.get(&(group.object.home.clone(), claim.str("claimName").to_owned()))?;
        let volume = &self.design.volumes[id];
        let share = are_colocated(group) || self.design.storages[volume.storage].is_of_one_host();
        (!share || volume.access == Access::ReadWriteOncePod).then(|| Mount {
            volume: id,
            path: String::new(),
            read_only: true,
        })
    }
}

fn kind(pods: &Pods) -> WorkloadKind {
    let at_once = if pods.together { 1 } else { pods.count };
    match pods.end() || pods.together {
        true => WorkloadKind::Batch {
            completions: at_once,
            parallelism: at_once,
            at_least: None,
            deadline: None,
        },
        false => WorkloadKind::Service(Served { ports: Vec::new(), max_unavailable: 1 }),
    }
}

fn are_colocated(group: &ManifestPods) -> bool {
    group.shape.candidates.len() == 1 || group.spec().has("affinity.podAffinity")
}

fn variables(pods: &Pods) -> impl Iterator<Item = (String, String)> {
    let plain = pods.node.all("spec.containers.*.env.*").filter(|entry| entry.has("value"));
    plain.map(|entry| (entry.str("name").to_owned(), entry.str("value").to_owned()))
}

pub(super) fn origin<'a>(
    object: &Object,
    fields: impl IntoIterator<Item = (&'a str, Span)>,
) -> Origin {
    let fields = Arc::new(fields.into_iter().map(|(name, at)| (name.to_owned(), at)).into_map());
    Origin {
        head: object.root.span_at("metadata.name"),
        fields,
        manifest_kind: Some(object.kind.as_str().into()),
        ..Origin::default()
    }
}

/// Converts a PVC to a volume, if the design declares its StorageClass.
fn volume(design: &Design, object: &Object, claim: &Node) -> Option<Volume> {
    let (storage, part) = storage_of_claim(design, claim.get("storageClassName"))?;
    let access = access(claim)?;
    let is_spread = design.storages[storage].is_of_one_host();
    let replicas = object.pods.first().filter(|_| !is_spread).map_or(1, |pods| pods.count.max(1));
    let mut size = claimed_size(claim, replicas)?;

    // The declared volume is already checked, so only what a patch changes is new.
    let declared = declared_volume(design, template_name(object, claim).unwrap_or(&object.name));
    let patched = declared.filter(|own| {
        object.root.span.file == crate::language::design::GENERATED.file
            && (own.storage != storage || own.access != access || own.size.whole() < size.whole())
    });
    if let Some(own) = patched.filter(|own| own.storage == storage) {
        size = Quantity::bytes((size.whole() - own.size.whole()).max(0));
    }

    Some(Volume {
        host: None,
        existing: None,
        storage,
        part,
        access,
        size,
        per_host: false,
        filled_from: None,
        holds: None,
        namespaces: Vec::new(),
        snapshots: None,
        name: object.name.clone(),
        sound: design.storages[storage].sound
            && requests_new_filesystem(claim)
            && (declared.is_none() || patched.is_some()),
        at: claim_origin(object, claim),
    })
}

fn access(claim: &Node) -> Option<Access> {
    ACCESS_MODES
        .into_iter()
        .find_map(|(mode, access)| claim.has_value("accessModes.*", mode).then_some(access))
}

fn claimed_size(claim: &Node, replicas: i64) -> Option<Quantity> {
    let bytes = claim.amount("resources.requests.storage")? / 1000;
    Some(Quantity::bytes((bytes * i128::from(replicas)).clamp(0, 1 << 70)))
}

fn requests_new_filesystem(claim: &Node) -> bool {
    claim.str("volumeMode") != "Block" && !claim.has("volumeName")
}

/// A generated workload names each claim template after its `per_host` volume.
fn template_name<'a>(object: &'a Object, claim: &Node) -> Option<&'a str> {
    object.root.label("app.kubernetes.io/managed-by").filter(|name| name.as_str() == "aic")?;
    let has_claim =
        |node: &Node, path| node.get_path(path).is_some_and(|own| own.span == claim.span);

    let mut volumes = object.pods.iter().flat_map(|pods| pods.node.all("spec.volumes.*"));
    if let Some(volume) = volumes.find(|own| has_claim(own, "ephemeral.volumeClaimTemplate.spec")) {
        return Some(volume.str("name"));
    }

    let mut templates = object.root.all("spec.volumeClaimTemplates.*");
    Some(templates.find(|own| has_claim(own, "spec"))?.str("metadata.name"))
}

fn declared_volume<'a>(design: &'a Design, name: &str) -> Option<&'a Volume> {
    let mut declared = design.volumes.iter().take_while(|volume| !volume.at.source.is_empty());
    declared.find(|volume| volume.name == name)
}

fn claim_origin(object: &Object, claim: &Node) -> Origin {
    let size = claim.span_at("resources.requests.storage");
    origin(object, [("access", claim.span_at("accessModes")), ("size", size)])
}

/// Adapts a diagnostic from the projection so that its primary location is in the manifest.
pub fn map_to_manifest(cx: &Context, mut diagnostic: Diagnostic) -> Diagnostic {
    let object_at = |at: Span| cx.manifests.iter().find_map(|manifest| manifest.object_at(at));
    if diagnostic.labels.iter().all(|label| object_at(label.span).is_none()) {
        return diagnostic;
    }
    diagnostic.labels.order_by_key(|label| object_at(label.span).is_none());

    let of_rule = super::find(diagnostic.code).map(|rule| rule.since);
    let releases = [diagnostic.since.or(of_rule), Some("0.2.0")].into_iter().flatten();
    let since = releases.max_by_key(|release| Version::parse(release));
    Diagnostic { fixes: Vec::new(), since, ..diagnostic }
}
