//! Impact of changes to other Kubernetes objects, mostly to immutable fields.

use super::{Fact, Impact};

/// The name of this ConfigMap contains a checksum of the files.
pub static FILES: &Fact = &Fact::harmless(&[], "", "the workload's pods are reported separately");

pub static NEW_MARK: &Fact = &Fact::new(
    &[],
    "",
    Impact::None,
    "each object and release gets a label with the name of the design, and no pod template changes",
    "docs/reference/bundle.md",
);

pub static RELEASED: &Fact = &Fact::new(
    &[],
    "",
    Impact::None,
    "the bundle releases it, so it stays in the cluster and loses only the mark of this design",
    "docs/reference/bundle.md",
);

pub static RELEASED_BEFORE_MERGE: &Fact = &Fact::new(
    &[],
    "",
    Impact::Rebuild,
    "it should stay, but the GitOps controller deletes it unless you release it before you \
    merge; `aic rollout` prints the step",
    "docs/reference/bundle.md",
);

pub static NEW_ALLOCATOR: &Fact = &Fact::derived(
    &[],
    "",
    Impact::Drain,
    "all GPU pods must stop at once, because the new allocator does not know which GPUs are in use",
);

pub const FACTS: &[Fact] = &[
    Fact::new(
        &["RuntimeClass"],
        "handler",
        Impact::Recreate,
        "the handler of a RuntimeClass is immutable",
        "https://kubernetes.io/docs/reference/kubernetes-api/node-resources/runtime-class-v1/",
    ),
    Fact::new(
        &["RoleBinding", "ClusterRoleBinding"],
        "roleRef",
        Impact::Recreate,
        "the `roleRef` of a binding is immutable",
        "https://kubernetes.io/docs/reference/access-authn-authz/rbac/#clusterrolebinding-example",
    ),
    Fact::new(
        &["ResourceClaimTemplate", "ComputeDomain"],
        "spec",
        Impact::Recreate,
        "claims are created from this spec once and are not updated, so their pods must restart",
        "https://kubernetes.io/docs/reference/kubernetes-api/workload-resources/\
        resource-claim-template-v1/",
    ),
    Fact::new(
        &["Service"],
        "spec.clusterIP",
        Impact::Recreate,
        "the `clusterIP` of a Service is immutable",
        "https://kubernetes.io/docs/reference/kubernetes-api/service-resources/service-v1/",
    ),
    Fact::new(
        &["NetworkPolicy", "CiliumNetworkPolicy"],
        "spec",
        Impact::None,
        "the new rules apply at once, and no pod restarts",
        "https://kubernetes.io/docs/concepts/services-networking/network-policies/",
    ),
    Fact::derived(
        &["Service"],
        "",
        Impact::RollingRestart,
        "clients can no longer use the old Service",
    )
    .if_removed(),
];
