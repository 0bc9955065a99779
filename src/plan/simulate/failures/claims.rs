//! Links the pods of workloads, user manifests and add-ons to the storage that they use.

use std::collections::BTreeMap;
use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::k8s::manifests::fencing;
use crate::k8s::manifests::volumes::{access_of, storage_of_claim};
use crate::k8s::manifests::writers::Writers;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Manifest, Object, Pods, volumes};
use crate::language::design::{Component, Design, FabricId, HostId, PoolRole, StorageId, Workload};
use crate::plan::nodes::AddonClaim;
use crate::plan::nodes::placement::restart::Owner;
use crate::plan::nodes::{Nodes, PodShape, resources};
use crate::plan::topology::graph::{Gap, Graph, Server};
use crate::support::base::Span;

/// Data on a storage: a volume, a PVC, or a whole storage that has no volume.
pub(crate) struct Claim {
    /// The kind and name, such as ``volume `data` ``.
    pub subject: String,
    pub name: String,
    pub storage: StorageId,
    pub part: Option<usize>,
    /// Whether each pod or host has its own copy.
    pub is_per_pod: bool,
    /// Whether the pod of a dead host keeps other pods from mounting it.
    pub is_exclusive: bool,
    /// The hosts whose pods can use it, sorted.
    pub hosts: Vec<HostId>,
}

/// A set of equal pods.
pub(crate) struct User {
    /// `None` for pods that placement does not count.
    pub owner: Option<Owner>,
    pub kind: &'static str,
    pub name: String,
    pub hosts: Arc<[HostId]>,
    /// Indices into [`Claims::all`].
    pub claims: Vec<usize>,
    /// The storage that the pods connect to without a volume.
    pub manages: Vec<StorageId>,
    pub is_job: bool,
    /// See [`Design::is_single_writer`].
    pub is_single_writer: bool,
    /// Whether the pods need all RDMA ports of their hosts.
    pub needs_rails: bool,
    /// Whether each pod keeps data on its host, and therefore cannot restart elsewhere.
    pub is_pinned: bool,
    /// Whether a user's StatefulSet has the pods. Its wait for a fence counts as an outage.
    pub is_stateful: bool,
    /// Whether the pods have a volume that is on no storage of the design.
    pub has_other_volume: bool,
    /// The fabric of a secondary interface.
    pub fabric: Option<FabricId>,
    pub at: Option<Span>,
}

impl User {
    pub fn subject(&self) -> String {
        format!("{} `{}`", self.kind, self.name)
    }

    /// Notes the volumes of a template that are on its host, or outside the design.
    fn note_volumes(
        &mut self,
        design: &Design,
        manifests: &[Manifest],
        object: &Object,
        pods: &Pods,
    ) {
        for source in volumes::sources(manifests, object, pods) {
            let is_declared =
                design.volumes.iter().any(|volume| source.claim == Some(&volume.name));
            if source.is_local() {
                self.is_pinned = true;
            } else if !is_declared && design.storage_of_class(source.class).is_none() {
                self.has_other_volume = true;
            }
        }
    }

    fn new(kind: &'static str, name: &str, hosts: &Arc<[HostId]>) -> Self {
        Self {
            owner: None,
            kind,
            name: name.into(),
            hosts: hosts.clone(),
            claims: Vec::new(),
            manages: Vec::new(),
            is_job: false,
            is_single_writer: false,
            needs_rails: false,
            is_pinned: false,
            is_stateful: false,
            has_other_volume: false,
            fabric: None,
            at: None,
        }
    }
}

/// The first claims are the design's volumes, in order.
#[derive(Default)]
pub(crate) struct Claims {
    pub all: Vec<Claim>,
    pub users: Vec<User>,
    /// See [`fencing::deletes_dead_pods`].
    deletes_dead_pods: bool,
}

/// Pods that can run on a host without a path to their storage.
pub(crate) struct Unreachable {
    /// An index into [`Claims::users`].
    pub user: usize,
    pub storage: StorageId,
    /// The first such host.
    pub host: HostId,
    /// The number of such hosts.
    pub hosts: usize,
    pub gap: Gap,
}

impl Claims {
    /// Collects the claims and the pods that use them. `Claim::hosts` is empty until `complete`.
    pub fn new(design: &Design, nodes: &Nodes, manifests: &[Manifest]) -> Self {
        let deletes_dead_pods = fencing::deletes_dead_pods(design, manifests);
        let mut claims = Self { deletes_dead_pods, ..Self::default() };
        for volume in &design.volumes {
            let index =
                claims.add("volume", &volume.name, (volume.storage, volume.part), volume.per_host);
            claims.all[index].is_exclusive =
                !volume.per_host && design.storages[volume.storage].is_exclusive(volume.access);
        }
        let named = claims.add_named(design, manifests);

        for (id, workload) in design.workloads.with_ids().filter(|(_, workload)| workload.sound) {
            // The pods of a user manifest are in the order of its templates.
            let manifest = Manifest::of(manifests, id);
            let mut templates = manifest.into_iter().flat_map(Manifest::started);
            for (index, shape) in nodes.pods[id].iter().enumerate() {
                let mut user =
                    workload_user(design, nodes, Owner::Workload(id, index), workload, shape);
                if let Some((object, pods)) = templates.next() {
                    claims.add_template(design, &named, object, pods, &mut user);
                    user.note_volumes(design, manifests, object, pods);

                    let is_fenced = manifest.is_some_and(|it| it.is_delivered(design));
                    let writers = Writers { design, manifests };
                    user.is_single_writer = is_fenced && !writers.guarded_claims(object).is_empty();
                }
                claims.users.push(user);
            }
        }

        claims.add_addons(design, nodes);
        claims
    }

    fn add(
        &mut self,
        kind: &str,
        name: &str,
        (storage, part): (StorageId, Option<usize>),
        is_per_pod: bool,
    ) -> usize {
        let (subject, name, hosts) = (format!("{kind} `{name}`"), name.to_owned(), Vec::new());
        self.all.push(Claim {
            subject,
            name,
            storage,
            part,
            is_per_pod,
            is_exclusive: false,
            hosts,
        });
        self.all.len() - 1
    }

    /// Adds the PVCs of user manifests, and returns them by namespace and name.
    fn add_named<'m>(
        &mut self,
        design: &Design,
        manifests: &'m [Manifest],
    ) -> BTreeMap<(&'m str, &'m str), usize> {
        let mut named = BTreeMap::new();
        for object in manifests.iter().flat_map(|manifest| &manifest.objects) {
            if object.kind == "PersistentVolumeClaim"
                && let Some(spec) = object.claims().next()
                && let Some(class) = class_of(design, spec)
            {
                let index = self.add("PVC", &object.name, class, false);
                self.all[index].is_exclusive =
                    design.storages[class.0].is_exclusive(access_of(spec));
                named.insert((&*object.home, &*object.name), index);
            }
        }
        named
    }

    /// Fills in `user` from a pod template, and adds a claim per claim template of `object`.
    /// `named` has the claim index of each PVC, by namespace and name.
    fn add_template(
        &mut self,
        design: &Design,
        named: &BTreeMap<(&str, &str), usize>,
        object: &Object,
        pods: &Pods,
        user: &mut User,
    ) {
        user.is_job = pods.end();
        user.is_stateful = object.kind == "StatefulSet";
        user.at = Some(object.root.span_at("metadata.name"));

        // A mounted PVC comes from a manifest, or from a volume of the design.
        for claim in pods.node.all("spec.volumes.*.persistentVolumeClaim") {
            let name = claim.str("claimName");
            if let Some(index) = named.get(&(&*object.home, name)) {
                user.claims.push(*index);
            } else if let Some(volume) = design.volumes.position(|volume| volume.name == name) {
                user.claims.push(volume.index());
            }
        }

        // A claim template gives each pod its own volume.
        for (storage, part) in object.claims().filter_map(|claim| class_of(design, claim)) {
            user.claims.push(self.add("the volume of", &object.name, (storage, part), true));
            user.is_pinned |= design.storages[storage].is_of_one_host() && !user.is_job;
        }
    }

    fn add_addons(&mut self, design: &Design, nodes: &Nodes) {
        let mut users = Vec::new();
        for (index, pods) in nodes.addon_pods.iter().enumerate() {
            let user = User::new("add-on", &pods.name, &pods.candidates);
            users.push(User { owner: Some(Owner::Addon(index)), ..user });
        }

        for claim in &nodes.addon_claims {
            // Pods that placement does not count can also need storage.
            if !users.iter().any(|user| user.name == claim.pods) {
                users.push(User::new("add-on", &claim.pods, &claim.hosts));
            }
            self.add_addon_claim(design, claim, &mut users);
        }

        for user in &mut users {
            user.manages.retain(|storage| !self.is_static(design, *storage));
        }
        self.users.extend(users);
    }

    /// Whether a storage has only directories that exist, so that no controller creates any.
    fn is_static(&self, design: &Design, storage: StorageId) -> bool {
        let claims = self.all.iter().filter(|claim| claim.storage == storage).count();
        let volumes = design.volumes.iter().filter(|volume| volume.storage == storage);
        let existing = volumes.filter(|volume| volume.existing.is_some()).count();

        let storage = &design.storages[storage];
        existing > 0
            && existing == claims
            && storage.is_default != Some(true)
            && storage.ceph().is_none()
    }

    /// Links the `users` named by `claim.pods` to the storage. Adds a claim if they have a volume.
    fn add_addon_claim(&mut self, design: &Design, claim: &AddonClaim, users: &mut [User]) {
        let release = claim.pods.split('/').next();
        let addon = design.addons.iter().find(|addon| Some(&*addon.name) == release);
        let mut volume = None;
        if claim.has_volume {
            volume =
                Some(self.add("the volume of", &claim.pods, (claim.storage, claim.part), true));
        }

        for user in users.iter_mut().filter(|user| user.name == claim.pods) {
            user.at = addon.map(|addon| addon.at.head);
            if let Some(volume) = volume {
                user.claims.push(volume);
                user.is_pinned |= design.storages[claim.storage].is_of_one_host();
            } else {
                user.manages.push(claim.storage);
            }
        }
    }

    /// Adds the shared storage that has no claim, and the hosts of each claim.
    pub fn complete(&mut self, design: &Design) {
        self.add_unused_storage(design);

        // Many users share one list of hosts, which is added only once.
        let mut added = FxHashSet::default();
        for user in &self.users {
            for &claim in &user.claims {
                if added.insert((claim, user.hosts.as_ptr())) {
                    self.all[claim].hosts.extend(user.hosts.iter());
                }
            }
        }

        for claim in &mut self.all {
            claim.settle_hosts(design);
        }
    }

    /// Adds a claim for each part of a shared storage that has none, so that its failure is
    /// reported. A storage without parts counts as part 0.
    fn add_unused_storage(&mut self, design: &Design) {
        // Nothing stops without the storage of backups.
        let backups = design.control_plane.as_ref().and_then(|p| Some(p.backup.as_ref()?.storage));

        for (id, storage) in design.storages.with_ids() {
            if storage.is_of_one_host() || Some(id) == backups {
                continue;
            }
            for part in 0..storage.parts().len().max(1) {
                if self
                    .all
                    .iter()
                    .any(|claim| claim.storage == id && claim.part.unwrap_or(0) == part)
                {
                    continue;
                }

                let name = match storage.parts().get(part) {
                    Some(part) => format!("{}.{}", storage.name, part.name),
                    None => storage.name.clone(),
                };
                self.add("storage", &name, (id, Some(part)), false);
            }
        }
    }

    /// Whether the pods mount a volume whose only copy is on one host.
    pub fn has_local_data(&self, design: &Design, user: &User) -> bool {
        let mut claims = user.claims.iter().map(|claim| &self.all[*claim]);
        claims.any(|claim| !claim.is_per_pod && design.storages[claim.storage].is_of_one_host())
    }

    /// Whether a storage driver deletes these pods when their host dies.
    pub fn is_released(&self, design: &Design, user: &User) -> bool {
        let fences =
            |claim: &usize| design.storages[self.all[*claim].storage].driver().lifecycle.fences;
        self.deletes_dead_pods && !user.is_job && user.claims.iter().any(fences)
    }

    /// Whether the pod of a dead host keeps a volume that its replacement needs. A cloud provider
    /// deletes the Node of a dead machine, which detaches the volume.
    pub fn is_held(&self, design: &Design, user: &User) -> bool {
        (user.is_single_writer || user.claims.iter().any(|claim| self.all[*claim].is_exclusive))
            && !self.is_released(design, user)
            && !design.cluster.supplier(Component::CloudServices).is_distribution()
    }

    /// The storage that a set of pods connects to.
    pub fn storages(&self, user: &User) -> std::collections::BTreeSet<StorageId> {
        let mounted = user.claims.iter().map(|claim| self.all[*claim].storage);
        mounted.chain(user.manages.iter().copied()).collect()
    }

    /// Finds the pods that have a candidate host without a path to their storage. The scheduler can
    /// choose any candidate host, so each of them needs a path.
    pub fn unreachable(&self, graph: &Graph) -> Vec<Unreachable> {
        let servers =
            Vec::from_iter(graph.design.storages.iter().map(|storage| graph.server(storage)));

        // Many users share one list of hosts, which is checked only once for each storage.
        let mut checked = FxHashMap::default();
        let mut out = Vec::new();
        for (index, user) in self.users.iter().enumerate() {
            for storage in self.storages(user) {
                let gaps = checked
                    .entry((user.hosts.as_ptr(), storage))
                    .or_insert_with(|| Gaps::find(graph, &user.hosts, &servers[storage.index()]));
                if let Some(Gaps { host, gap, count }) = *gaps {
                    out.push(Unreachable { user: index, storage, host, hosts: count, gap });
                }
            }
        }
        out
    }
}

fn class_of(design: &Design, claim: &Node) -> Option<(StorageId, Option<usize>)> {
    storage_of_claim(design, claim.get("storageClassName"))
}

/// The first host without a path to a storage, and the number of such hosts.
struct Gaps {
    host: HostId,
    gap: Gap,
    count: usize,
}

impl Gaps {
    fn find(graph: &Graph, hosts: &[HostId], server: &Server) -> Option<Self> {
        let mut found = None;
        for &host in hosts {
            if let Err(gap) = graph.approach(host, server) {
                found.get_or_insert(Self { host, gap, count: 0 }).count += 1;
            }
        }
        found
    }
}

impl Claim {
    /// Any node can use a claim that has no user, but a local volume needs a host with disks.
    fn settle_hosts(&mut self, design: &Design) {
        if self.hosts.is_empty() {
            let pools = design.pools.iter().filter(|pool| pool.role == PoolRole::Declared);
            self.hosts.extend(pools.flat_map(|pool| &pool.hosts));
        }
        self.hosts.sort_unstable();
        self.hosts.dedup();

        if let Some(local) = design.storages[self.storage].local() {
            let with_disks = FxHashSet::from_iter(&local.hosts);
            self.hosts.retain(|host| with_disks.contains(host));
        }
    }
}

/// Whether the pods of a user manifest request the RDMA ports of their pool.
fn requests_ports(design: &Design, nodes: &Nodes, shape: &PodShape) -> bool {
    let Some(&host) = shape.candidates.first() else { return false };
    let Some(pool) = nodes.pool_of_host[host] else { return false };
    shape.template.is_some()
        && resources::ports(design, &design.pools[pool], host)
            .keys()
            .any(|name| shape.requests.contains_key(name))
}

fn workload_user(
    design: &Design,
    nodes: &Nodes,
    owner: Owner,
    workload: &Workload,
    shape: &PodShape,
) -> User {
    let mounted = workload.mounts.iter().map(|mount| mount.volume);
    let sources = mounted.clone().filter_map(|volume| design.volumes[volume].filled_from);
    let pods_communicate = shape.gang > 1 || workload.prefill_and_decode().is_some();

    User {
        owner: Some(owner),
        is_pinned: design.hosts_with_data(workload).next().is_some(),
        claims: mounted.chain(sources).map(|volume| volume.index()).collect(),
        is_job: !workload.is_served(),
        is_single_writer: workload
            .parts()
            .iter()
            .any(|part| part.name == shape.name && design.is_single_writer(part)),
        needs_rails: pods_communicate && (workload.rdma || requests_ports(design, nodes, shape)),
        fabric: workload
            .interface
            .as_ref()
            .map(|interface| design.networks[interface.network].fabric),
        at: Some(workload.at.field("mount")),
        ..User::new("workload", &shape.name, &shape.candidates)
    }
}
