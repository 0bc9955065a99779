//! The grants of the pods of manifests, with what `complete = true` adds to them.

use super::{Account, Grants, PodGpus, Rails};
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Manifest, Object, Pods};
use crate::language::design::{Capability, Design, Pool, Rdma, Workload};
use crate::plan::nodes::privileges::{DevicePrivileges, IPC_LOCK, Privileges};
use crate::plan::nodes::resources::{is_gpu, ports};
use crate::plan::nodes::{Nodes, PodShape, Resources, gpu_resource, pods};

/// A pod template of a manifest.
#[derive(Clone, Copy)]
pub(crate) struct Written<'a> {
    /// All manifests, which can define the pod's claims.
    pub manifests: &'a [Manifest],
    pub manifest: &'a Manifest,
    pub object: &'a Object,
    pub pods: &'a Pods,
}

impl Grants {
    pub fn written(design: &Design, nodes: &Nodes, written: Written, shape: &PodShape) -> Self {
        let completes = design.workloads[written.manifest.workload].is_completed();
        written.describe(design, nodes, shape, completes)
    }

    /// The pod as it would be with `complete = true`.
    pub fn completed(design: &Design, nodes: &Nodes, written: Written, shape: &PodShape) -> Self {
        written.describe(design, nodes, shape, true)
    }
}

impl Written<'_> {
    fn describe(self, design: &Design, nodes: &Nodes, shape: &PodShape, completes: bool) -> Grants {
        let workload = &design.workloads[self.manifest.workload];
        let id = shape.candidates.first().and_then(|host| nodes.pool_of_host[*host]);
        let pool = id.map(|id| &design.pools[id]);

        // A patch needs a template to point to.
        let completes = completes && self.pods.pointer.is_some();
        let gpus = PodGpus::of(design, pool, shape);
        let rails = self.rails(design, workload, pool, gpus, completes);

        let of_pool = pool.map(|pool| DevicePrivileges::of_pool(design, pool)).unwrap_or_default();
        let has_host_ipc = completes || self.pods.node.is_on("spec.hostIPC");
        let devices = DevicePrivileges {
            locks_memory: match rails {
                Rails::None => false,
                Rails::Requested => completes || of_pool.locks_memory,
                Rails::Added | Rails::Prepared => true,
            },
            shares_ipc: of_pool.shares_ipc && gpus.count > 0 && has_host_ipc,
        };

        let needs_grant =
            devices.are_needed() && design.cluster.distribution.has(Capability::PodConstraints);
        let account = match self.stated_account() {
            Some(name) => Account::Named(name.into()),
            None if needs_grant && completes => Account::Added(workload.name.clone()),
            None => Account::Shared,
        };

        let added = match pool {
            Some(pool) if rails == Rails::Added => self.missing_requests(design, pool, gpus),
            _ => Resources::new(),
        };
        let privileges = Privileges { devices, ..Privileges::default() };
        Grants {
            namespace: self.object.home.clone(),
            account,
            pool: id,
            gpus,
            rails,
            added,
            privileges,
        }
    }

    fn stated_account(&self) -> Option<&str> {
        let fields = ["spec.serviceAccountName", "spec.serviceAccount"];
        let mut names = fields.into_iter().map(|field| self.pods.node.str(field));
        names.find(|name| !name.is_empty()).filter(|name| *name != "default")
    }

    fn rails(
        self,
        design: &Design,
        workload: &Workload,
        pool: Option<&Pool>,
        gpus: PodGpus,
        completes: bool,
    ) -> Rails {
        let has_lock = self
            .pods
            .node
            .has_value("spec.containers.*.securityContext.capabilities.add.*", IPC_LOCK);

        if let Some(pool) = pool.filter(|pool| pool.offers_rdma()) {
            if self.requests_ports(design, pool) {
                return Rails::Requested;
            }

            let is_stated = workload.at.set("rdma").is_some();
            let is_for_stated =
                is_stated && workload.rdma && (gpus.count > 0 || !self.has_gpu_pods());
            let wants = is_for_stated || !is_stated && self.could_use_ports(design, pool, gpus);
            if wants && completes && !self.may_have_ports(pool) {
                return Rails::Added;
            }
            if is_for_stated || has_lock && gpus.count > 0 && pool.implies_rdma() {
                return Rails::Prepared;
            }
        }

        // Another object, such as a TrainJob, can give devices to a partial template.
        let may_get_rails = self.pods.partial || self.pods.networks().is_some();

        let has_rdma = design.pools.iter().any(|pool| pool.implies_rdma());
        let has_no_ports = pool.is_none_or(|pool| !pool.offers_rdma());
        if workload.rdma && has_no_ports || has_lock && has_rdma && may_get_rails {
            Rails::Prepared
        } else {
            Rails::None
        }
    }

    fn requests_ports(self, design: &Design, pool: &Pool) -> bool {
        let mut requests = self.pods.requests();
        requests.retain(|name, _| name.contains('/') && !is_gpu(name));
        if requests.is_empty() {
            return false;
        }

        let Some(host) = pool.hosts.first() else { return false };
        ports(design, pool, *host).keys().any(|name| requests.contains_key(name))
    }

    /// Whether the pod has networks or claims of its own, which can be the rails.
    fn may_have_ports(self, pool: &Pool) -> bool {
        match pool.rdma.as_ref().map(|rdma| rdma.mode) {
            Some(Rdma::Gke) => self.pods.node.annotation("networking.gke.io/interfaces").is_some(),
            Some(Rdma::Dra) => self.has_other_claims(),
            _ => false,
        }
    }

    /// Whether the pods would benefit from RDMA. Ray, TensorFlow and XGBoost workers that use only
    /// part of a node rarely use NCCL.
    fn could_use_ports(self, design: &Design, pool: &Pool, gpus: PodGpus) -> bool {
        let controller = self.pods.controller;
        let uses_nccl =
            controller.group() != "ray.io" && !["TFJob", "XGBoostJob"].contains(&controller.kind());
        let of_host = design.hosts[pool.hosts[0]].system.gpus().count() as i128;
        gpus.count > 0 && self.gang() > 1 && (uses_nccl || gpus.count == of_host)
    }

    fn missing_requests(self, design: &Design, pool: &Pool, gpus: PodGpus) -> Resources {
        let gpu = gpu_resource(design, pool);
        let mut requests = Resources::from([(gpu.to_owned(), gpus.count)]);
        requests.retain(|_, count| *count > 0);
        pods::add_rdma(&mut requests, design, pool);

        let written = self.pods.requests();
        requests.retain(|name, _| name != gpu && !written.contains_key(name));
        requests
    }

    /// The number of GPU pods in the object that must run together.
    pub fn gang(self) -> i64 {
        let members = self.object.pods.iter().filter(|pods| pods.together && has_gpus(pods));
        members.map(|pods| pods.count).sum()
    }

    fn has_gpu_pods(self) -> bool {
        self.manifest.started().any(|(_, pods)| has_gpus(pods))
    }

    /// Whether the pod has a claim that is not known to be only for GPUs.
    pub fn has_other_claims(self) -> bool {
        self.pods.node.all("spec.resourceClaims.*").any(|claim| !self.is_for_gpus(claim))
    }

    fn is_for_gpus(self, claim: &Node) -> bool {
        let (kind, name) = match claim.str("resourceClaimName") {
            "" => ("ResourceClaimTemplate", claim.str("resourceClaimTemplateName")),
            name => ("ResourceClaim", name),
        };
        let mut objects = self.manifests.iter().flat_map(|manifest| manifest.named(name));
        let Some(object) = objects.find(|object| object.kind == kind) else { return false };

        let mut classes = object.root.everywhere("deviceClassName").into_iter();
        classes.all(|class| ["gpu.nvidia.com", "gpu.amd.com"].contains(&class.as_str()))
    }
}

fn has_gpus(pods: &Pods) -> bool {
    pods.requests().keys().any(|name| is_gpu(name))
}
