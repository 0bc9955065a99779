//! Finds the declared ServiceAccounts that the admission policy treats as users (AIC1630).

use std::collections::BTreeSet;

use crate::generate::Compilation;
use crate::generate::lower::kubernetes::admission::{
    controller_annotation, is_trusted, job_resources,
};
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, kinds};
use crate::support::base::Diagnostic;
use crate::support::base::names::list_of;

/// The built-in ClusterRoles that can write every kind of job.
const WRITING_ROLES: [&str; 3] = ["admin", "cluster-admin", "edit"];

pub(crate) fn examine(c: &Compilation) -> Vec<Diagnostic> {
    if !c.design.restricts_users() {
        return Vec::new();
    }

    let declared = c.manifests.iter().filter(|manifest| manifest.survey.is_none());
    let objects = Vec::from_iter(declared.flat_map(|manifest| &manifest.objects));
    let has_users =
        |name: &str| c.design.has_queue_in(name) && !c.design.cluster.has_namespace(name);

    let (mut found, mut known) = (Vec::new(), BTreeSet::new());
    for binding in
        objects.iter().filter(|object| object.is(kinds::ROLE_BINDING) && has_users(&object.home))
    {
        let written = written_kinds(&objects, binding);
        for subject in
            binding.root.all("subjects.*").filter(|subject| subject.str("kind") == "ServiceAccount")
        {
            let account = Account::of(binding, subject);
            if !written.is_empty()
                && !account.is_controller(c, &objects, binding)
                && known.insert(account)
            {
                found.push(account.diagnostic(c, subject, binding, &written));
            }
        }
    }
    found
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Account<'a> {
    namespace: &'a str,
    name: &'a str,
}

impl<'a> Account<'a> {
    fn of(binding: &'a Object, subject: &'a Node) -> Self {
        let namespace = subject.text_at(&["namespace"]).unwrap_or(&binding.home);
        Self { namespace, name: subject.str("name") }
    }

    /// The policy trusts an annotated account, and one that can write in all namespaces.
    fn is_controller(self, c: &Compilation, objects: &[&Object], binding: &Object) -> bool {
        objects.iter().any(|object| {
            if object.is(kinds::CLUSTER_ROLE_BINDING) {
                let is_bound = object
                    .root
                    .all("subjects.*")
                    .any(|subject| Account::of(object, subject) == self);
                return is_bound
                    && written_kinds(objects, object)
                        .is_superset(&written_kinds(objects, binding));
            }
            is_trusted(&c.design, object) && object.name == self.name && object.home == binding.home
        })
    }

    fn diagnostic(
        self,
        c: &Compilation,
        subject: &Node,
        binding: &Object,
        written: &BTreeSet<&str>,
    ) -> Diagnostic {
        let written = Vec::from_iter(written.iter().map(|name| (*name).to_owned()));
        let message = format!(
            "the admission policy restricts the {} of ServiceAccount `{}` like those of a user",
            list_of(&written, "and"),
            self.name
        );

        Diagnostic::warning("AIC1630", message)
            .at(subject.span, format!("can write them in namespace `{}`", binding.home))
            .why(
                "it cannot create or change objects that have an owner, or delete a Job \
                without a propagation policy",
            )
            .help(format!(
                "declare the ServiceAccount in that namespace with the annotation `{}: \"true\"`",
                controller_annotation(&c.design)
            ))
            .note(
                "the users of the namespace can run pods with this ServiceAccount, and then \
                avoid the same restrictions",
            )
    }
}

/// The restricted resources that the role of a binding can write.
fn written_kinds(objects: &[&Object], binding: &Object) -> BTreeSet<&'static str> {
    let (kind, name) = (binding.root.str("roleRef.kind"), binding.root.str("roleRef.name"));
    if kind == "ClusterRole" && WRITING_ROLES.contains(&name) {
        return ["jobs", "pods"].into();
    }

    let is_role = |object: &&&Object| {
        object.kind == kind
            && object.name == name
            && (kind != "Role" || object.home == binding.home)
    };
    let mut written = BTreeSet::new();
    for rule in objects.iter().filter(is_role).flat_map(|role| role.root.all("rules.*")) {
        let lists = |field: &str, wanted: &str| {
            rule.list(&[field]).iter().any(|listed| [wanted, "*"].contains(&listed.as_str()))
        };

        for (group, resources) in job_resources().filter(|(group, _)| lists("apiGroups", group)) {
            // The policy does not judge the deletion of a pod.
            let deletes = !group.is_empty() && lists("verbs", "delete");
            if deletes || ["create", "update", "patch"].iter().any(|verb| lists("verbs", verb)) {
                written.extend(
                    resources
                        .into_iter()
                        .filter(|name| !name.contains('/') && lists("resources", name)),
                );
            }
        }
    }
    written
}
