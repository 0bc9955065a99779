//! Annotations for layer 4 cloud load balancers, which preserve the client IP address. Sources:
//! cloud-provider-aws, "Service Controller"; GKE, "LoadBalancer Service parameters";
//! cloud-provider-azure, "Azure LoadBalancer".

use crate::language::design::Distribution::{self, Aks, Eks, Gke};

type Annotation = (&'static str, &'static str);

const NLB: Annotation = ("service.beta.kubernetes.io/aws-load-balancer-type", "nlb");
/// The idle timeout in minutes. By default, Azure drops idle connections after four minutes.
const IDLE: Annotation = ("service.beta.kubernetes.io/azure-load-balancer-tcp-idle-timeout", "30");

pub fn annotations(distribution: Distribution, internal: bool) -> &'static [Annotation] {
    match (distribution, internal) {
        (Eks, true) => &[NLB, ("service.beta.kubernetes.io/aws-load-balancer-internal", "true")],
        (Eks, false) => &[NLB],
        (Gke, true) => &[("networking.gke.io/load-balancer-type", "Internal")],
        (Gke, false) => &[("cloud.google.com/l4-rbs", "enabled")],
        (Aks, true) => &[IDLE, ("service.beta.kubernetes.io/azure-load-balancer-internal", "true")],
        (Aks, false) => &[IDLE],
        _ => &[],
    }
}
