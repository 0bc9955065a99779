//! Generates `policy/`, with NetworkPolicies, ResourceQuotas and RBAC.

mod claims;
mod network;
mod quota;
mod rights;

use super::super::{Artifacts, object::Document};
use super::Input;
use super::namespaces::{Tenancy, namespace_file, workload_namespaces};
use super::tenants::namespace_exists;
use crate::language::design::Addition;

/// Generates `policy/`.
pub fn lower(input: &Input, artifacts: &mut Artifacts) {
    artifacts.objects(
        "kubernetes/policy/longhorn.api.yaml",
        Vec::from_iter(network::longhorn_policy(input)),
    );

    let claims = claims::Declared::find(input, artifacts);
    let mut rights = rights::by_namespace(input);
    let mut claim_quotas = Vec::new();
    for (name, tenancy) in workload_namespaces(input) {
        let mut objects = restrictions(input, &name, tenancy);
        objects.extend(rights.remove(&*name).unwrap_or_default());
        artifacts.objects(namespace_file("policy", &name), objects);
        claim_quotas.extend(claims.quota(input, &name, tenancy));
    }

    // A quota must grow before its PVCs do, and `storage/` is applied before `policy/`.
    artifacts.objects("kubernetes/namespaces/claims.policy.yaml", claim_quotas);
}

/// The NetworkPolicies and ResourceQuotas of a namespace.
fn restrictions(input: &Input, namespace: &str, tenancy: Tenancy) -> Vec<Document> {
    let mut objects = Vec::new();
    objects.extend(network::policies(input, namespace, tenancy));

    // A manifest can submit to a queue from another namespace.
    let uses_queue = input.compilation.nodes.admission.namespaces.contains_key(namespace);
    if (tenancy.restrictions.has_quota || uses_queue) && !namespace_exists(input, namespace) {
        objects.extend(quota::quota(input, namespace, tenancy));
        if tenancy.queued && input.design().adds_to_queues(Addition::Quotas) {
            objects.push(quota::system_priorities(input, namespace, tenancy));
        }
    } else if uses_queue && input.design().may_limit_namespace(namespace) {
        objects.extend(quota::quota(input, namespace, tenancy));
    }
    objects
}
