//! Finds the servers that write to a ReadWriteOnce PVC, and the fence that keeps their pods apart.
//!
//! Kubernetes limits such a PVC to one node only if its driver attaches it, and never to one pod.
//! So each writer has a label for the PVC, and an anti-affinity to that label. The scheduler counts
//! a terminating pod, so a new pod waits until the old one is gone, whatever its name is.

use k8s_openapi::api::core::v1::PodAffinityTerm;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

use super::autoscalers::{self, Autoscaler};
use super::availability::Strategy;
use super::tree::Tree;
use super::volumes::access_of;
use super::yaml::Node;
use super::{Manifest, Object, kinds};
use crate::language::design::{Access, Design, Volume, Workload};
use crate::support::base::compact::set_of;
use crate::support::base::names::shortened;

/// All nodes have the same value of this label. Source: kubernetes/kubernetes,
/// pkg/scheduler/framework/plugins/interpodaffinity.
pub(crate) const ALL_NODES: &str = "kubernetes.io/os";

/// The label of a PVC's writer. No two pods with this label run at once.
pub(crate) struct Fence {
    pub key: String,
    pub value: String,
}

impl Fence {
    pub fn term(&self) -> PodAffinityTerm {
        let labels = [(self.key.clone(), self.value.clone())].into();
        PodAffinityTerm {
            topology_key: ALL_NODES.into(),
            label_selector: Some(LabelSelector {
                match_labels: Some(labels),
                ..Default::default()
            }),
            ..Default::default()
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Writers<'a> {
    pub design: &'a Design,
    pub manifests: &'a [Manifest],
}

impl<'a> Writers<'a> {
    /// The fences of a generated server, or of one of its roles.
    pub fn fences_of_workload(self, part: &Workload) -> Vec<Fence> {
        if !self.design.is_single_writer(part) {
            return Vec::new();
        }

        let claims = set_of(self.design.guarded_volumes(part).map(|it| self.claim_name(it)));
        claims.into_iter().map(|claim| self.fence(&part.namespace, claim, &part.name)).collect()
    }

    /// The fences that the bundle inserts into a manifest's object.
    pub fn fences_of_object(self, object: &'a Object) -> Vec<Fence> {
        // The design has allowed AIC1233. With a fence, each pod would wait for the other.
        if surges(object) {
            return Vec::new();
        }

        let claims = set_of(self.guarded_claims(object).into_iter().map(|name| name.as_str()));
        claims.into_iter().map(|claim| self.fence(&object.home, claim, &object.name)).collect()
    }

    /// The `claimName` of each ReadWriteOnce PVC that a Deployment with one pod writes to. Whoever
    /// states more replicas has a program that can share its files.
    pub fn guarded_claims(self, object: &'a Object) -> Vec<&'a Node> {
        let [pods] = &object.pods[..] else { return Vec::new() };
        if !object.is(kinds::DEPLOYMENT) || pods.count > 1 {
            return Vec::new();
        }

        let mut claims = written_claims(&*pods.node);
        claims
            .retain(|name| self.access(&object.home, name.as_str()) == Some(Access::ReadWriteOnce));
        if !claims.is_empty() && self.most_pods(object, 1) > 1 {
            return Vec::new();
        }
        claims
    }

    /// Several declared writers of one PVC must not block each other, so each has its own value.
    fn fence(self, namespace: &str, claim: &str, writer: &str) -> Fence {
        let name = shortened(&format!("writes-{claim}"), 63);
        let is_shared = self.count_writers(namespace, claim) > 1;
        Fence {
            key: format!("{}/{name}", self.design.cluster.label_domain),
            value: if is_shared { shortened(writer, 63).to_string() } else { "true".into() },
        }
    }

    fn count_writers(self, namespace: &str, claim: &str) -> usize {
        let mut count = 0;
        let volumes = self.design.volumes.with_ids().filter(|(_, it)| self.claim_name(it) == claim);
        for (id, volume) in volumes {
            for workload in self.design.workloads_mounting(id) {
                let writes = self.design.guarded_volumes(workload).any(|it| it.name == volume.name);
                if writes && workload.is_served() && workload.namespace == namespace {
                    count += workload.parts().len();
                }
            }
        }

        // A file that is only checked must not change the bundle.
        for manifest in self.manifests.iter().filter(|manifest| manifest.is_delivered(self.design))
        {
            for (object, pods) in manifest.started() {
                let is_neighbor = object.home == namespace && !pods.end();
                if is_neighbor
                    && written_claims(&*pods.node).iter().any(|name| name.as_str() == claim)
                {
                    count += 1;
                }
            }
        }
        count
    }

    fn claim_name(self, volume: &'a Volume) -> &'a str {
        self.design.existing_claim(volume).unwrap_or(&volume.name)
    }

    /// The PVC comes from a manifest, or from a volume of the design.
    fn access(self, namespace: &str, claim: &str) -> Option<Access> {
        let mut named = self.manifests.iter().flat_map(|manifest| manifest.named(claim));
        match named.find(|it| it.is(kinds::PERSISTENT_VOLUME_CLAIM) && it.home == namespace) {
            Some(object) => Some(access_of(object.claims().next()?)),
            None => {
                let mut volumes = self.design.volumes.iter();
                Some(volumes.find(|volume| self.claim_name(volume) == claim)?.access)
            }
        }
    }

    /// The number of pods that an autoscaler can give an object, or else the `stated` number.
    pub fn most_pods(self, object: &Object, stated: i64) -> i64 {
        let mut most = stated;
        for kind in autoscalers::KINDS {
            let scalers = self.manifests.iter().flat_map(|manifest| manifest.all_of(kind));
            for neighbor in scalers.filter(|scaler| scaler.home == object.home) {
                let Some(scaler) = Autoscaler::read(&*neighbor.root) else { continue };
                if scaler.scales(&object.kind, &object.name) {
                    most = most.max(scaler.maximum().unwrap_or(stated));
                }
            }
        }
        most
    }
}

/// Whether an update of a Deployment creates the new pod before it deletes the old one.
pub(crate) fn surges(deployment: &Object) -> bool {
    Strategy::read(&*deployment.root, 1).is_none_or(|strategy| strategy.surge > 0)
}

/// The `claimName` of each PVC that some container of a pod template can write to.
pub(crate) fn written_claims<T: Tree>(template: &T) -> Vec<&T> {
    let mut mounts = Vec::new();
    for containers in ["initContainers", "containers"] {
        for list in ["volumeMounts", "volumeDevices"] {
            mounts.extend(template.find(&format!("spec.{containers}.*.{list}.*")));
        }
    }
    mounts.retain(|mount| !mount.holds("readOnly", "true"));

    let mut claims = Vec::new();
    for volume in template.find("spec.volumes.*") {
        let is_written = mounts.iter().any(|it| it.string_of("name") == volume.string_of("name"));
        if is_written && !volume.holds("persistentVolumeClaim.readOnly", "true") {
            claims.extend(volume.find("persistentVolumeClaim.claimName"));
        }
    }
    claims
}
