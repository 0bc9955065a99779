//! Generates the ResourceQuota for all PVCs of a namespace with Roles.
//!
//! Users cannot create PVCs, but the controllers of JobSets, StatefulSets and LeaderWorkerSets
//! create them from a user's templates. A quota covers every such kind.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{ResourceQuota, ResourceQuotaSpec};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;

use super::super::Input;
use super::super::namespaces::Tenancy;
use super::super::tenants::is_tenant_only;
use crate::generate::lower::Artifacts;
use crate::plan::nodes::resources::format_bytes;
use crate::plan::objects::object::Document;
use crate::support::base::k8s_quantity::quantity;

/// A renamed volume keeps its old PVC, which must not block the new one.
const HEADROOM: i128 = 2;

/// The runs of one job that can wait, run, or keep their claims after they have finished.
const RUNS: i128 = 10;

#[derive(Clone, Copy, Default)]
struct Total {
    claims: i128,
    bytes: i128,
}

/// The PVCs that the design needs, by namespace.
#[derive(Default)]
pub(super) struct Declared(BTreeMap<String, Total>);

impl Declared {
    /// Needs the objects of `storage/`.
    pub fn find(input: &Input, artifacts: &Artifacts) -> Self {
        let (design, mut all) = (input.design(), Self::default());
        if !design.has_users() {
            return all;
        }

        for (_, document) in artifacts.documents_under("kubernetes/storage/") {
            let object = &document.value;
            if object["kind"] == "PersistentVolumeClaim" {
                let size = object["spec"]["resources"]["requests"]["storage"].as_str();
                all.add(
                    object["metadata"]["namespace"].as_str().unwrap_or_default(),
                    bytes(size),
                    1,
                );
            }
        }

        for workload in &design.workloads {
            let runs = if workload.is_served() { 1 } else { RUNS };
            let parts = if workload.is_served() {
                workload.parts()
            } else {
                vec![std::borrow::Cow::Borrowed(workload)]
            };
            let pods: i64 = parts.iter().map(|part| part.pods_with_claims()).sum();

            for mount in &workload.mounts {
                let volume = &design.volumes[mount.volume];
                if volume.per_host {
                    all.add(&workload.namespace, volume.size.whole(), runs * i128::from(pods));
                }
            }
        }

        for object in input.compilation.manifests.iter().flat_map(|manifest| &manifest.objects) {
            let pods: i64 = object.pods.iter().map(|pods| pods.count).sum();
            for claim in object.claims() {
                let size = claim.get_path("resources.requests.storage").map(|size| size.as_str());
                all.add(&object.home, bytes(size), pods.max(1).into());
            }
        }
        all
    }

    fn add(&mut self, namespace: &str, bytes: i128, claims: i128) {
        let total = self.0.entry(namespace.to_owned()).or_default();
        total.claims += claims;
        total.bytes = total.bytes.saturating_add(bytes.saturating_mul(claims));
    }

    pub fn quota(&self, input: &Input, namespace: &str, tenancy: Tenancy) -> Option<Document> {
        let is_wanted = tenancy.queued && input.design().has_users();
        if !is_wanted || !is_tenant_only(input, namespace) || has_operated_objects(input, namespace)
        {
            return None;
        }

        let total = self.0.get(namespace).copied().unwrap_or_default();
        let hard = [
            ("persistentvolumeclaims", (total.claims * HEADROOM).to_string()),
            ("requests.storage", format_bytes(total.bytes.saturating_mul(HEADROOM))),
        ];
        let hard = hard.map(|(name, amount)| (name.to_owned(), Quantity(amount)));
        let spec = Some(ResourceQuotaSpec { hard: Some(hard.into()), ..Default::default() });

        let object = ResourceQuota { spec, ..Default::default() };
        Some(input.maker.namespaced(tenancy.at, namespace, "claims", object).because(
            "/spec/hard",
            "Twice the declared PVCs, so that a job cannot claim storage through its templates.",
        ))
    }
}

/// The operator of a declared object, such as a database, creates an unknown number of PVCs. JobSet
/// 0.12 creates its PVCs again at every reconcile, and the quota counts each attempt.
fn has_operated_objects(input: &Input, namespace: &str) -> bool {
    let mut objects = input.compilation.manifests.iter().flat_map(|manifest| &manifest.objects);
    objects.any(|object| {
        object.home == namespace
            && (!object.is_read() || object.root.has("spec.volumeClaimPolicies"))
    })
}

/// A size that is not a quantity is an error of its manifest.
fn bytes(size: Option<&str>) -> i128 {
    size.and_then(quantity).map_or(0, |thousandths| (thousandths + 999) / 1000)
}
