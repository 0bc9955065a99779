//! Grants OpenShift's SecurityContextConstraints to the ServiceAccounts of our pods.
//!
//! Admission tries `restricted-v2` first, because ours have no priority and allow more. Sources:
//! openshift/apiserver-library-go, pkg/securitycontextconstraints;
//! openshift/cluster-kube-apiserver-operator, bindata/bootkube/scc-manifests.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::rbac::v1::{ClusterRole, PolicyRule, RoleBinding, RoleRef, Subject};

use super::workloads::own_account;
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::kinds::openshift::{SecurityContextConstraints, Strategy};
use crate::generate::lower::kinds::strings;
use crate::generate::lower::object::{Document, ObjectBuilder};
use crate::language::design::{Capability, Component, Design, Origin, Queue};
use crate::plan::nodes::privileges::{DevicePrivileges, LOW_PORTS, Privileges};
use crate::support::base::compact::set_of;

/// The constraint for RDMA pods, and the ServiceAccount for those of a queue's users.
pub(crate) const RDMA: &str = "aic-rdma";

const RBAC: &str = "rbac.authorization.k8s.io";

/// What `restricted-v2` allows.
const VOLUMES: [&str; 9] = [
    "configMap",
    "csi",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "image",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

/// Privileges that the pods of one ServiceAccount need beyond `restricted-v2`.
pub(crate) struct Grant<'a> {
    pub namespace: String,
    pub account: String,
    /// If false, the cluster's owner must grant them.
    pub is_generated: bool,
    pub at: &'a Origin,
    privileges: Privileges,
    /// The name of the constraint, its ClusterRole and its RoleBinding.
    name: String,
}

impl Grant<'_> {
    /// The settings that `restricted-v2` refuses, for a message.
    pub fn settings(&self) -> Vec<String> {
        let Privileges { user, group, escalates, .. } = self.privileges;
        let mut all = Vec::from_iter(user.map(|id| format!("the user {id}")));
        all.extend(group.map(|id| format!("the `fsGroup` {id}")));
        for name in self.privileges.all_capabilities().iter().filter(|name| **name != LOW_PORTS) {
            all.push(format!("the capability `{name}`"));
        }
        all.extend(escalates.then(|| "privilege escalation".to_owned()));
        all
    }
}

fn is_in_catalog(c: &Compilation) -> bool {
    c.addons.releases.iter().any(|release| release.catalogued.is_some())
}

/// A tenant has neither namespaces nor operators to install, and cannot create a constraint.
fn can_grant(c: &Compilation) -> bool {
    c.design.cluster.supplier(Component::Namespaces).is_bundle() || is_in_catalog(c)
}

/// Whether the queue's users get the ServiceAccount [`RDMA`].
pub(crate) fn has_account(c: &Compilation, queue: &Queue) -> bool {
    let design = &c.design;
    design.cluster.distribution.has(Capability::PodConstraints)
        && can_grant(c)
        && queue
            .pools
            .iter()
            .any(|id| DevicePrivileges::of_pool(design, &design.pools[*id]).locks_memory)
}

pub(crate) fn grants(c: &Compilation) -> Vec<Grant<'_>> {
    if !c.design.cluster.distribution.has(Capability::PodConstraints) {
        return Vec::new();
    }

    let mut all = Vec::new();
    for queue in c.design.queues.iter().filter(|queue| has_account(c, queue)) {
        let devices = DevicePrivileges { locks_memory: true, ..Default::default() };
        for namespace in queue.namespaces.iter().filter(|name| !c.design.is_left_to_owner(name)) {
            all.push(Grant {
                namespace: namespace.clone(),
                account: RDMA.into(),
                is_generated: true,
                privileges: Privileges { devices, ..Default::default() },
                at: &queue.at,
                name: RDMA.into(),
            });
        }
    }

    for (workload, pod) in c.nodes.grants(&c.design, &c.manifests) {
        let Some(account) = pod.account.name() else { continue };

        // The owner of an existing ServiceAccount decides which users it may run.
        let is_ours = workload.service_account.is_none() || pod.privileges.devices.are_needed();
        let grant = Grant {
            name: name(&pod.namespace, &workload.name, &pod.privileges),
            account: account.into(),
            namespace: pod.namespace,
            is_generated: is_ours && can_grant(c),
            privileges: pod.privileges,
            at: &workload.at,
        };
        if grant.privileges.need_constraint() {
            all.push(grant);
        }
    }
    all
}

/// RDMA pods without further capabilities share one constraint.
fn name(namespace: &str, workload: &str, privileges: &Privileges) -> String {
    let is_plain = privileges.capabilities.iter().all(|name| name == LOW_PORTS);
    if privileges.devices.locks_memory && is_plain {
        return RDMA.into();
    }
    format!("aic-{namespace}.{workload}")
}

/// With operators from the catalog, the objects are among their operands.
pub(super) fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    if !is_in_catalog(c) {
        artifacts.objects("kubernetes/policy/security.constraints.yaml", documents(c));
    }
}

pub(crate) fn documents(c: &Compilation) -> Vec<Document> {
    let builder = ObjectBuilder { design: &c.design };
    let mut grants = grants(c);
    grants.retain(|grant| grant.is_generated);

    let mut out = Vec::new();
    let mut names = BTreeSet::new();
    let mut by_binding = BTreeMap::<_, Vec<&Grant>>::new();
    for grant in &grants {
        if names.insert(&grant.name) {
            out.push(explained(builder.cluster(
                grant.at,
                &grant.name,
                constraint(&grant.privileges),
            )));
            out.push(builder.cluster(grant.at, &grant.name, role(&grant.name)));
        }
        by_binding.entry((&grant.namespace, &grant.name)).or_default().push(grant);
    }

    for ((namespace, name), grants) in by_binding {
        let accounts = set_of(grants.iter().map(|grant| &*grant.account));
        if accounts.contains(RDMA) {
            out.push(builder.namespaced(grants[0].at, namespace, RDMA, own_account()));
        }
        out.push(builder.namespaced(
            grants[0].at,
            namespace,
            name,
            binding(name, namespace, accounts),
        ));
    }
    out
}

fn constraint(privileges: &Privileges) -> SecurityContextConstraints {
    let strategy = |kind| Strategy { kind };
    let mut capabilities = privileges.all_capabilities();
    capabilities.insert(LOW_PORTS);

    // IPC_LOCK takes effect only for root, so an RDMA pod keeps the user of its image.
    let keeps_user = privileges.devices.locks_memory;
    let user = match privileges.user {
        _ if keeps_user => "RunAsAny",
        Some(0) => "RunAsAny",
        Some(_) => "MustRunAsNonRoot",
        None => "MustRunAsRange",
    };
    let group = if keeps_user || privileges.group.is_some() { "RunAsAny" } else { "MustRunAs" };

    SecurityContextConstraints {
        allow_privilege_escalation: keeps_user || privileges.escalates,
        allowed_capabilities: strings(capabilities),
        required_drop_capabilities: if keeps_user { Vec::new() } else { vec!["ALL"] },
        fs_group: strategy(group),
        run_as_user: strategy(user),
        seccomp_profiles: vec!["runtime/default"],
        selinux_context: strategy("MustRunAs"),
        supplemental_groups: strategy("RunAsAny"),
        volumes: VOLUMES.into(),
        ..Default::default()
    }
}

fn explained(constraint: Document) -> Document {
    constraint.because("/priority", "A pod that `restricted-v2` admits keeps that constraint.")
}

/// The ClusterRole that allows the use of a constraint.
fn role(name: &str) -> ClusterRole {
    let rule = PolicyRule {
        api_groups: Some(strings(["security.openshift.io"])),
        resources: Some(strings(["securitycontextconstraints"])),
        resource_names: Some(strings([name])),
        verbs: strings(["use"]),
        ..Default::default()
    };
    ClusterRole { rules: Some(vec![rule]), ..Default::default() }
}

fn binding<'a>(
    role: &str,
    namespace: &str,
    accounts: impl IntoIterator<Item = &'a str>,
) -> RoleBinding {
    let subject = |name: &str| Subject {
        kind: "ServiceAccount".into(),
        name: name.into(),
        namespace: Some(namespace.into()),
        api_group: None,
    };
    RoleBinding {
        role_ref: RoleRef {
            api_group: Some(RBAC.into()),
            kind: "ClusterRole".into(),
            name: role.into(),
        },
        subjects: Some(accounts.into_iter().map(subject).collect()),
        ..Default::default()
    }
}

/// A ServiceAccount for one kind of acceptance test, which may use any privilege.
pub(crate) fn privileged_account(
    design: &Design,
    at: &Origin,
    namespace: &str,
    name: &str,
) -> [Document; 2] {
    let builder = ObjectBuilder { design };
    let binding = binding("system:openshift:scc:privileged", namespace, [name]);
    [
        builder.namespaced(at, namespace, name, own_account()),
        builder.namespaced(at, namespace, name, binding),
    ]
}
