//! Every pod of the design, whether a form, a role or a manifest describes it.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::sync::Arc;

use super::Context;
use super::manifest_query::{ManifestPods, gpus, origin};
use crate::k8s::manifests::Pods;
use crate::k8s::manifests::yaml::Node;
use crate::language::design::WorkloadId;
use crate::language::design::{Origin, Pool, PoolId, QueueId, Role, Workload, WorkloadWord};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::admission::queue_of;
use crate::plan::nodes::containers::{Author, Container, Containers};
use crate::plan::nodes::grants::Written;
use crate::plan::nodes::pods::Part;
use crate::plan::nodes::resources::is_gpu;
use crate::plan::pods::Cluster;
use crate::support::base::{Quantity, Span};

/// Equal pods: those of a workload, of one of its roles, or of one template of a manifest.
pub(super) struct Pod<'a> {
    /// The declaration of the pods, or of their manifest.
    pub workload: &'a Workload,
    pub shape: &'a PodShape,
    /// The shapes of all roles or equal jobs of a generated workload.
    pub siblings: &'a [PodShape],
    /// For a manifest, the pool of the first node that can run the pods.
    pub pool_id: Option<PoolId>,
    pub pool: &'a Pool,
    /// The GPUs, MIG instances or shares of one pod.
    pub gpus: i64,
    /// The number of these pods that start together.
    pub nodes: i64,
    pub source: Source<'a>,
    of_manifest: OnceCell<Origin>,
}

/// Where the user has written the pods, for messages and edits. Their facts are in the templates.
#[expect(clippy::large_enum_variant, reason = "a box would cost every pod an allocation")]
pub(super) enum Source<'a> {
    /// The workload, or the part of it that runs one role.
    Generated(Cow<'a, Workload>),
    Written(ManifestPods<'a>),
}

impl<'a> Context<'a> {
    pub(super) fn pods(&self) -> Vec<Pod<'a>> {
        let mut all = self.generated_pods();
        for group in self.manifest_pods().filter(|group| group.workload.sound) {
            let pool = match group.shape.candidates.first() {
                Some(host) => self.nodes.pool_of_host[*host],
                None if !self.has_design() => self.design.pools.ids().into_iter().next(),
                None => None,
            };
            if pool.is_none() && !(self.sees_all_pods && self.design.blank_pool.is_some()) {
                continue;
            }

            let nodes = if group.pods.together { group.pods.count.max(1) } else { 1 };
            all.push(self.pod(group.workload, group.shape, pool, nodes, Source::Written(group)));
        }
        all
    }

    /// For a rule whose counterpart checks the manifests.
    pub(super) fn generated_pods(&self) -> Vec<Pod<'a>> {
        let mut all = Vec::with_capacity(self.design.workloads.len());
        for (id, workload, _) in self.workloads() {
            let Some(pool) = self.design.pool_of(workload) else { continue };
            if workload.word() == WorkloadWord::Manifest {
                continue;
            }

            // The other shapes of a workload without roles are equal jobs.
            let has_roles = !workload.roles().is_empty();
            let parts = if has_roles { workload.parts() } else { vec![Cow::Borrowed(workload)] };
            for (part, shape) in parts.into_iter().zip(&self.nodes.pods[id]) {
                // A patch can move the pods to another pool.
                let moved = shape.other_hosts().and(shape.candidates.first());
                let pool = moved.and_then(|host| self.nodes.pool_of_host[*host]).unwrap_or(pool);
                let pod =
                    self.pod(workload, shape, Some(pool), part.nodes, Source::Generated(part));
                all.push(Pod { siblings: &self.nodes.pods[id], ..pod });
            }
        }
        all
    }

    /// Whether no container of a workload requests GPUs or MIG instances. False for a manifest.
    pub(super) fn requests_no_gpu(&self, id: WorkloadId) -> bool {
        self.design.workloads[id].uses_no_gpu()
            && self.nodes.pods[id].iter().all(|shape| gpus(shape) == 0)
    }

    fn pod(
        &self,
        workload: &'a Workload,
        shape: &'a PodShape,
        pool_id: Option<PoolId>,
        nodes: i64,
        source: Source<'a>,
    ) -> Pod<'a> {
        let pool = pool_id.map(|id| &self.design.pools[id]).or(self.design.blank_pool.as_ref());
        let pool = pool.expect("the callers check that there is a pool");
        let gpus = gpus(shape) as i64;
        Pod {
            workload,
            shape,
            siblings: &[],
            pool_id,
            pool,
            gpus,
            nodes,
            source,
            of_manifest: OnceCell::new(),
        }
    }
}

impl<'a> Pod<'a> {
    pub fn role(&self) -> Option<&'a Role> {
        let name = &self.part()?.as_role.as_ref()?.name;
        self.workload.roles().iter().find(|role| role.name == *name)
    }

    /// False for all roles but the first. They share their workload's image and variables.
    pub fn is_first(&self) -> bool {
        self.role().is_none_or(|role| role.name == self.workload.roles()[0].name)
    }

    pub fn name(&self) -> &str {
        match &self.source {
            Source::Generated(part) => &part.name,
            Source::Written(group) => &group.object.name,
        }
    }

    pub fn subject(&self) -> String {
        match &self.source {
            Source::Generated(part) => part.subject(),
            Source::Written(group) => format!("{} `{}`", group.object.kind, group.object.name),
        }
    }

    /// Like [`Self::subject`], but names the workload of a role.
    pub fn whole_subject(&self) -> String {
        self.part().map_or_else(|| self.subject(), |_| self.workload.subject())
    }

    pub fn written(&self) -> Option<ManifestPods<'a>> {
        match self.source {
            Source::Generated(_) => None,
            Source::Written(group) => Some(group),
        }
    }

    /// The source locations, under the names of a workload's fields.
    pub fn at(&self) -> &Origin {
        match &self.source {
            Source::Generated(_) => &self.workload.at,
            Source::Written(group) => self.of_manifest.get_or_init(|| manifest_origin(group)),
        }
    }

    /// The path of the field that sets a value for these pods, such as `role.decode.cpu` for `cpu`.
    pub fn path(&self, field: &str) -> String {
        let Source::Generated(part) = &self.source else { return field.into() };
        if field == "gpus" && part.slice.is_some() {
            return "gpu.count".into();
        }

        let role = part.as_role.as_ref().map(|role| role.name.replace('-', "_"));
        let of_role = role.map(|role| format!("role.{role}.{field}"));
        of_role.filter(|path| part.at.set(path).is_some()).unwrap_or_else(|| field.into())
    }

    pub fn span(&self, field: &str) -> Span {
        let edited = match field {
            "gpus" => self.shape.edited_request(is_gpu),
            "cpu" | "memory" => self.shape.edited_request(|name| name == field),
            _ => None,
        };
        edited.unwrap_or_else(|| self.at().field(&self.path(field)))
    }

    /// The workload or the role, unless a manifest has the pods.
    pub fn part(&self) -> Option<&Workload> {
        match &self.source {
            Source::Generated(part) => Some(part),
            Source::Written(_) => None,
        }
    }

    pub fn queue(&self, cx: &Context) -> Option<QueueId> {
        match &self.source {
            Source::Generated(part) => part.queue,
            Source::Written(group) => queue_of(cx.design, group.workload, group.object),
        }
    }

    /// The fewest replicas that a service ever has. `None` for a job.
    pub fn lasting_replicas(&self) -> Option<i64> {
        match &self.source {
            Source::Generated(part) => {
                // A patch can set the replicas.
                let replicas = self.shape.count as i64 / part.nodes.max(1);
                let fewest = part.autoscale().first().map_or(replicas, |scale| scale.min);
                part.is_served().then_some(fewest)
            }
            Source::Written(ManifestPods { pods, .. }) => {
                (!pods.end() && !pods.together).then_some(pods.count.max(1))
            }
        }
    }

    /// The number of GPU pods that run together, in all templates of an object.
    pub fn gang(&self, cx: &Context) -> i64 {
        let Source::Written(ManifestPods { object, pods, .. }) = self.source else {
            return self.nodes;
        };
        if !pods.together {
            return 1;
        }

        let Some(manifest) = cx.manifests.first() else { return 1 };
        Written { manifests: cx.manifests, manifest, object, pods }.gang()
    }

    /// Where the pods ask for the network of their host, if they do.
    pub fn host_network(&self) -> Option<Span> {
        let templates = match &self.source {
            Source::Generated(_) => self.shape.edited_templates(),
            Source::Written(group) => std::slice::from_ref(group.pods),
        };
        let on_host = templates.iter().find(|pods| pods.node.is_on("spec.hostNetwork"))?;
        Some(on_host.node.span_at("spec.hostNetwork"))
    }

    pub fn uses_host_network(&self) -> bool {
        self.host_network().is_some()
    }

    /// The containers of each final template, such as those of a leader and of its workers.
    pub fn containers(&self, cx: &Context) -> Vec<Containers> {
        let Context { design, topology, nodes, manifests, .. } = *cx;
        let part = match &self.source {
            Source::Generated(part) => Part { declared: self.workload, part },
            Source::Written(group) => {
                return vec![Containers::written(design, group.object, group.pods)];
            }
        };

        let cluster = Cluster { design, topology, nodes, manifests };
        let Some(object) = cluster.controller(part, self.shape) else { return Vec::new() };
        let read = |pods| Containers::generated(design, self.pool, self.shape, object, pods);
        object.pods.iter().map(read).collect()
    }

    /// Names a container, or only the workload if that is the one which does its work.
    pub fn subject_of(&self, container: &Container) -> String {
        match container.author {
            Author::Fields | Author::Manifest => self.subject(),
            _ => format!("container `{}` of {}", container.name, self.subject()),
        }
    }

    /// The size of `/dev/shm` and its place, if the pod states one.
    pub fn shared_memory(&self) -> Option<(Quantity, Span)> {
        let at = self.at().set("shm")?;
        let pods = match &self.source {
            Source::Generated(part) => return Some((part.shm?, at)),
            Source::Written(group) => group.pods,
        };

        // Charts often set the size to the limit, which means "no further limit".
        let size = shared_memory(pods)?.amount("emptyDir.sizeLimit")?;
        let is_limit = size > 0 && Some(size) != memory_limit(pods);
        is_limit.then(|| (Quantity::bytes(size / 1000), at))
    }

    pub fn memory_limit(&self, cx: &Context) -> Option<Quantity> {
        let thousandths = match &self.source {
            Source::Written(group) => memory_limit(group.pods)?,
            Source::Generated(_) => self.containers(cx).first()?.main()?.limit("memory")?,
        };
        Some(Quantity::bytes(thousandths / 1000))
    }
}

fn memory_limit(pods: &Pods) -> Option<i128> {
    let (containers, _) = pods.containers();
    containers.iter().map(|container| container.amount("resources.limits.memory")).sum()
}

fn shared_memory(pods: &Pods) -> Option<&Arc<Node>> {
    let mut mounts = pods.node.all("spec.containers.*.volumeMounts.*");
    let mount = mounts.find(|mount| mount.str("mountPath") == "/dev/shm")?;
    pods.node.named("spec.volumes", mount.str("name"))
}

fn manifest_origin(group: &ManifestPods) -> Origin {
    let (spec, count) = (group.spec(), group.count_span());
    let mut fields = vec![
        ("gpus", group.pods.asked_at(is_gpu)),
        ("nodes", count),
        ("replicas", count),
        ("mount", spec.span_at("volumes")),
        ("env", spec.span_at("containers.0.env")),
    ];
    for prefix in ["cpu", "memory", "hugepages"] {
        fields.push((prefix, group.pods.asked_at(|name| name.starts_with(prefix))));
    }
    if let Some(volume) = shared_memory(group.pods) {
        fields.push(("shm", volume.span_at("emptyDir.sizeLimit")));
    }
    origin(group.object, fields)
}
