//! The extended resources that a user's chart may provide, such as those of HAMi. Their amounts are
//! unknown, so placement and the rules run without them.

use super::Nodes;
use super::PodShape;
use super::resources::{CHANNELS, is_extended};
use crate::language::design::{Design, PodSecurity, Scheduler};

/// The resources of the add-ons that `aic` installs, apart from those that a design names itself.
const MODELLED: [&str; 6] = [
    "nvidia.com/gpu",
    "nvidia.com/gpu.shared",
    "amd.com/gpu",
    "habana.ai/gaudi",
    "vpc.amazonaws.com/efa",
    CHANNELS,
];

/// The RDMA resources that the bundle generates start like this.
const RDMA_PREFIXES: [&str; 2] = ["rdma/", "nvidia.com/rail"];

/// A name with at most this many wrong letters is a misspelling.
const NEAR: usize = 2;

impl Nodes {
    /// Whether a resource can only come from a device plugin or a scheduler in a user's chart.
    pub(crate) fn may_come_from_chart(&self, design: &Design, resource: &str) -> bool {
        let mut charts = design.own_charts();
        if !is_extended(resource)
            || RDMA_PREFIXES.iter().any(|prefix| resource.starts_with(prefix))
            || !charts.any(|chart| chart.pod_security == Some(PodSecurity::Privileged))
        {
            return false;
        }

        let advertised = self.shapes.iter().flat_map(|shape| shape.allocatable.keys());
        let mut known = advertised.map(String::as_str).chain(MODELLED);
        !known.any(|name| strsim::damerau_levenshtein(name, &resource.to_lowercase()) <= NEAR)
    }

    /// Moves these resources out of the requests of all pods.
    pub(super) fn set_chart_resources_aside(&mut self, design: &Design) {
        let has_edits = self.pods.iter().flatten().any(|shape| shape.edited.is_some());
        if design.own_charts().next().is_none() && !has_edits {
            return;
        }

        let mut pods = std::mem::take(&mut self.pods);
        for (workload, shapes) in design.workloads.iter().zip(&mut pods) {
            for shape in shapes {
                let namespace = shape.namespace.as_deref().unwrap_or(&workload.namespace);
                let is_unknown = |name: &String, _: &mut i128| {
                    self.may_come_from_chart(design, name) && !has_kueue_quota(design, namespace)
                };
                let unknown = Vec::from_iter(shape.requests.extract_if(.., is_unknown));
                shape.of_charts.extend(unknown);
                self.drop_unknown_edits(shape);
            }
        }
        self.pods = pods;
    }

    /// AIC1603 reports an unknown resource of a block or a patch, and can be allowed. The other
    /// rules must then still find the pod's place.
    fn drop_unknown_edits(&self, shape: &mut PodShape) {
        let Some(edited) = shape.edited.clone() else { return };
        let is_advertised =
            |name: &String| self.shapes.iter().any(|node| node.allocatable.contains_key(name));

        shape.requests.retain(|name, _| {
            let is_known = is_advertised(name) || MODELLED.contains(&name.as_str());
            !is_extended(name) || is_known || edited.asked.requests.contains_key(name)
        });
    }
}

/// Kueue admits no pod with a resource that its queue lacks, and a queue has those of its pools.
fn has_kueue_quota(design: &Design, namespace: &str) -> bool {
    design.cluster.scheduler == Scheduler::Kueue && design.has_queue_in(namespace)
}
