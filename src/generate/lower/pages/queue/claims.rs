//! Tells users how their own jobs get devices through DRA.

use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::generate::lower::kubernetes::gpu::user_claims::UserClaim;
use crate::language::design::Queue;
use crate::plan::nodes::pods::millicores_for_claim;

/// The whole CPUs that a pod with this claim must request.
pub(super) fn least_cpus(c: &Compilation, template: &UserClaim) -> u128 {
    let UserClaim { pool, claim, .. } = template;
    let (pool, rdma) = (&c.design.pools[*pool], !claim.rails.is_empty());
    millicores_for_claim(&c.design, &c.nodes, pool, claim.gpus, rdma).unsigned_abs().div_ceil(1000)
}

pub(super) fn section(c: &Compilation, queue: &Queue) -> Option<String> {
    let templates = UserClaim::all(&c.design, queue);
    let mut out = format!(
        "\n## Claim devices\n\nA pod gets these devices from a ResourceClaimTemplate, and not from \
        a resource limit. Add the claim to the pod and to its container:\n\n```yaml\n\
        resourceClaims: [{{ name: devices, resourceClaimTemplateName: {} }}]\ncontainers:\n  \
        - resources: {{ claims: [{{ name: devices }}] }}\n```\n\nRequest at least the listed CPUs. \
        Otherwise, the queue can send jobs to a node whose devices are in use.\n\n\
        | Template | GPUs | RDMA | CPUs |\n|---|---|---|---|\n",
        templates.first()?.name
    );

    for template in &templates {
        let rdma = if template.claim.rails.is_empty() { "no" } else { "yes" };
        let cpus = least_cpus(c, template);
        let _ =
            writeln!(out, "| `{}` | {} | {rdma} | {cpus} |", template.name, template.claim.gpus);
    }
    Some(out)
}
