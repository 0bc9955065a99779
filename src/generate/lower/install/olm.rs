//! Generates `install/olm/` for operators from OpenShift catalogs. Subscriptions are applied first.
//! Operands follow after the operators have installed their CRDs.

use k8s_openapi::api::rbac::v1::{ClusterRole, PolicyRule, RoleBinding, RoleRef, Subject};

use super::super::Artifacts;
use super::super::kinds::openshift::{
    OperatorGroup, OperatorGroupSpec, SecurityContextConstraints, Strategy, Subscription,
    SubscriptionSpec,
};
use super::super::kinds::{Kustomization, strings};
use super::super::kubernetes::locking_namespaces;
use super::super::object::{Document, ObjectBuilder};
use crate::generate::Compilation;
use crate::plan::addons::Release;
use crate::plan::addons::operators::Catalogued;
use crate::support::versions::packages::Package;

/// The subdirectories, in the order in which they are applied.
pub const FOLDERS: [&str; 2] = ["subscriptions", "operands"];

/// Writes the subscriptions and operands for operators that come from a catalog.
pub fn lower(c: &Compilation, releases: &[&Release], artifacts: &mut Artifacts) {
    let builder = ObjectBuilder { design: &c.design };
    let packages: Vec<(&Release, &Catalogued)> =
        releases.iter().filter_map(|r| Some((*r, r.catalogued?))).collect();
    let [subscriptions, operands] = FOLDERS;
    let subscribed =
        packages.iter().flat_map(|(release, entry)| subscription(&builder, release, entry));
    folder(subscriptions, vec![("operators.yaml", subscribed.collect())], artifacts);
    let documents = packages
        .iter()
        .flat_map(|(_, entry)| (entry.operands)(&c.addon_context(), &builder))
        .collect();
    let files = vec![("operands.yaml", documents), ("security.yaml", constraints(c, &builder))];
    folder(operands, files, artifacts);
}

/// Writes the non-empty files and their `kustomization.yaml`.
fn folder(name: &str, files: Vec<(&str, Vec<Document>)>, artifacts: &mut Artifacts) {
    let mut resources = Vec::new();
    for (file, documents) in files.into_iter().filter(|(_, documents)| !documents.is_empty()) {
        artifacts.objects(format!("install/olm/{name}/{file}"), documents);
        resources.push(file);
    }
    if !resources.is_empty() {
        let listing = Kustomization { resources: strings(resources), ..Default::default() };
        let listing = Document::configuration(&listing, "cluster", Default::default());
        artifacts.objects(format!("install/olm/{name}/kustomization.yaml"), vec![listing]);
    }
}

fn subscription(
    builder: &ObjectBuilder,
    release: &Release,
    catalogued: &Catalogued,
) -> [Document; 2] {
    let package = catalogued.package;
    let at = &builder.design.cluster.at;
    let target_namespaces = (!package.everywhere).then(|| vec![package.namespace]);
    let group =
        OperatorGroup { spec: OperatorGroupSpec { target_namespaces }, ..Default::default() };
    let subscription = Subscription { spec: channel(package), ..Default::default() };
    let mut documents = [
        builder.namespaced(at, package.namespace, package.name, group),
        builder.namespaced(at, package.namespace, package.name, subscription).because(
            "/spec/channel",
            "Updates within this channel are automatic. The aic version determines the channel.",
        ),
    ];
    documents.iter_mut().for_each(|document| document.source.clone_from(&release.source));
    documents
}

/// Subscribes to a package's update channel.
fn channel(package: &Package) -> SubscriptionSpec {
    SubscriptionSpec {
        name: package.name,
        channel: package.channel,
        source: package.catalogue,
        source_namespace: "openshift-marketplace",
        install_plan_approval: "Automatic",
    }
}

/// RDMA pods lock memory. No built-in SCC allows that without granting additional privileges.
fn constraints(c: &Compilation, builder: &ObjectBuilder) -> Vec<Document> {
    let namespaces = locking_namespaces(c);
    let Some(pool) = c.design.pools.iter().find(|p| p.rdma.is_some()) else { return Vec::new() };
    if namespaces.is_empty() {
        return Vec::new();
    }
    let origin = (&pool.at, "rdma");
    let mut out = vec![
        builder
            .cluster(origin, RDMA, ipc_lock_scc())
            .because("/allowedCapabilities", "RDMA registration pins memory.")
            .because("/runAsUser", "ML framework images run as root or as a fixed user."),
        builder.cluster(origin, RDMA, role()),
    ];
    let users = namespaces.iter();
    out.extend(users.map(|user| builder.namespaced(origin, user, RDMA, binding(user))));
    out
}

fn ipc_lock_scc() -> SecurityContextConstraints {
    let any = || Strategy { kind: "RunAsAny" };
    SecurityContextConstraints {
        priority: 5,
        allow_privilege_escalation: true,
        allowed_capabilities: vec!["IPC_LOCK"],
        fs_group: any(),
        run_as_user: any(),
        selinux_context: Strategy { kind: "MustRunAs" },
        supplemental_groups: any(),
        volumes: vec![
            "configMap",
            "downwardAPI",
            "emptyDir",
            "ephemeral",
            "persistentVolumeClaim",
            "projected",
            "secret",
        ],
        ..Default::default()
    }
}

/// The ClusterRole that allows use of the SCC.
fn role() -> ClusterRole {
    let rule = PolicyRule {
        api_groups: Some(strings(["security.openshift.io"])),
        resources: Some(strings(["securitycontextconstraints"])),
        resource_names: Some(strings([RDMA])),
        verbs: strings(["use"]),
        ..Default::default()
    };
    ClusterRole { rules: Some(vec![rule]), ..Default::default() }
}

/// Binds the role to all ServiceAccounts in a namespace.
fn binding(namespace: &str) -> RoleBinding {
    RoleBinding {
        role_ref: role_ref(),
        subjects: Some(vec![service_accounts(namespace)]),
        ..Default::default()
    }
}

fn role_ref() -> RoleRef {
    RoleRef { api_group: Some(GROUP.into()), kind: "ClusterRole".into(), name: RDMA.into() }
}

fn service_accounts(namespace: &str) -> Subject {
    Subject {
        kind: "Group".into(),
        name: format!("system:serviceaccounts:{namespace}"),
        api_group: Some(GROUP.into()),
        ..Default::default()
    }
}

const GROUP: &str = "rbac.authorization.k8s.io";

/// The name of the SCC, its ClusterRole and its RoleBindings.
const RDMA: &str = "aic-rdma";
