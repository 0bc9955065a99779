//! Selects the generated objects that a patch or a user manifest can affect.

use std::collections::{BTreeMap, BTreeSet};

use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::artifacts::owner::MARK;
use crate::generate::lower::artifacts::patch::is_applied;
use crate::generate::lower::object::Document;
use crate::generate::lower::passes::patches::Change;
use crate::k8s::manifests::identity::ObjectKey;
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::tree::{At as _, Tree};
use crate::support::base::compact::{IntoMap as _, map_of, set_of};
use crate::support::base::{Diagnostic, Severity, Span};

pub(super) struct Selection<'a> {
    /// The objects as the declarations ask for them.
    pub declared: Vec<&'a Document>,
    /// The objects as the cluster receives them.
    pub applied: Vec<&'a Document>,
    pub duplicates: Vec<Diagnostic>,
    /// Whether the objects run at the same time, so that they share the cluster's capacity.
    pub is_running: bool,
}

/// The jobs that only their users submit.
fn templates(bundle: &Artifacts) -> BTreeMap<ObjectKey<'_>, &Document> {
    let documents = bundle.documents_under("users/").into_iter();
    documents.map(|(_, document)| (ObjectKey::of(&document.value), document)).into_map()
}

/// Only the final objects show which capabilities these namespaces admit.
fn with_capabilities(c: &Compilation) -> BTreeSet<&str> {
    let workloads = c.design.workloads.iter().filter(|it| !it.capabilities.is_empty());
    set_of(workloads.map(|workload| &*workload.namespace))
}

impl<'a> Selection<'a> {
    /// The templates that a `pod` block changes, or whose namespace has declared limits.
    pub fn of_templates(c: &Compilation, bundle: &'a Artifacts, changes: &'a [Change]) -> Self {
        let originals = map_of(
            changes.iter().map(|change| (ObjectKey::of(&change.before.value), &change.before)),
        );
        let mut limited = with_capabilities(c);
        for kind in [kinds::LIMIT_RANGE, kinds::RESOURCE_QUOTA] {
            limited.extend(
                c.manifests
                    .iter()
                    .flat_map(|manifest| manifest.all_of(kind))
                    .map(|object| &*object.home),
            );
        }

        let (mut declared, mut applied) = (Vec::new(), Vec::new());
        for (identity, document) in templates(bundle) {
            if originals.contains_key(&identity) || limited.contains(identity.namespace) {
                declared.push(originals.get(&identity).copied().unwrap_or(document));
                applied.push(document);
            }
        }
        Self { declared, applied, duplicates: Vec::new(), is_running: false }
    }

    pub fn new(c: &Compilation, bundle: &'a Artifacts, changes: &'a [Change]) -> Self {
        let mut duplicates = Vec::new();
        let mut applied = BTreeMap::new();
        for (path, document) in bundle.documents_under("kubernetes/") {
            let identity = ObjectKey::of(&document.value);
            if is_applied(path, &document.value)
                && let Some(first) = applied.insert(identity, document)
            {
                duplicates.push(duplicate(identity, document.span, first.span));
            }
        }

        // Of several changes to one object, the first one has the declared version.
        let mut originals = map_of(
            changes
                .iter()
                .rev()
                .map(|change| (ObjectKey::of(&change.before.value), &change.before)),
        );
        let templates = templates(bundle);
        originals.retain(|identity, _| !templates.contains_key(identity));

        let visible = originals.iter().filter(|(identity, before)| {
            applied.get(*identity).is_none_or(|after| is_visible_to_neighbors(before, after))
        });
        let mut namespaces = set_of(visible.map(|(identity, _)| identity.namespace));
        let mut tenants = set_of(c.design.workloads.iter().map(|workload| &*workload.namespace));
        tenants.extend(c.design.queue_namespaces().map(String::as_str));
        namespaces.extend(with_capabilities(c));
        if namespaces.remove("") {
            namespaces.extend(&tenants);
        }

        for manifest in &c.manifests {
            for object in &manifest.objects {
                let identity = ObjectKey::of_manifest(object);
                let home =
                    if object.is(kinds::NAMESPACE) { identity.name } else { identity.namespace };
                namespaces.extend(tenants.get(home));

                // A file of the command line can be a new version of a generated object.
                originals.remove(&identity);
                if let Some(generated) = applied.remove(&identity)
                    && manifest.survey.is_none()
                {
                    let included = c.design.workloads[manifest.workload].at.field("file");
                    let found =
                        duplicate(identity, object.root.span_at("metadata.name"), generated.span);
                    duplicates.push(found.at(included, "included here"));
                }
            }
        }

        let is_read_by_pods = |identity: &ObjectKey| {
            identity.kind == kinds::PRIORITY_CLASS.kind && !namespaces.is_empty()
        };
        applied.retain(|identity, _| {
            // No rule compares a Role with its neighbors.
            namespaces.contains(identity.namespace) && identity.kind != kinds::ROLE.kind
                || is_read_by_pods(identity)
                || originals.contains_key(identity)
        });
        let mut declared = applied.clone();
        declared.extend(originals);
        Self {
            declared: declared.into_values().collect(),
            applied: applied.into_values().collect(),
            duplicates,
            is_running: true,
        }
    }
}

/// Whether a change can matter to other objects. They see only the labels of a Namespace.
fn is_visible_to_neighbors(before: &Document, after: &Document) -> bool {
    // The owner's mark is added after the patches.
    let [old, new] = [before, after].map(|document| {
        document.value.at("metadata").at("labels").fields().filter(|(key, _)| *key != MARK)
    });
    before.kind != kinds::NAMESPACE.kind || !old.eq(new)
}

fn duplicate(ObjectKey { kind, name, .. }: ObjectKey, again: Span, generated: Span) -> Diagnostic {
    // Manifests commonly bring their Namespace, which is applied after the generated one.
    let severity = if kind == "Namespace" { Severity::Advice } else { Severity::Warning };
    Diagnostic::warning("AIC1618", format!("{kind} `{name}` is defined twice"))
        .with_severity(severity)
        .at(again, "defined again here")
        .at(generated, "generated for this declaration")
        .why("one object overwrites the other at every apply")
        .help("remove or rename one of them; a `patch` can change the generated object")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::generate::{compile, lower};

    fn selected_by_patch_of(field: &str) -> usize {
        let design = format!(
            r#"use std
            cluster c {{ kubernetes = "1.34", existing = [kubernetes] }}
            host node : hgx_h100_8u
            pool gpus {{ hosts = node }}
            queue team {{ gpus = 8 }}
            patch p {{
              target = "Namespace/team", merge {{ metadata {{ {field} {{ a = "b" }} }} }}
            }}"#
        );
        let files = BTreeMap::from([("cluster.aic".to_owned(), design)]);
        let c = compile(&files, "cluster.aic", Default::default());

        let (bundle, applied) = lower::patched(&c);
        Selection::new(&c, &bundle, &applied.changes).applied.len()
    }

    #[test]
    fn only_the_labels_of_a_namespace_select_its_objects() {
        assert_eq!(selected_by_patch_of("annotations"), 1);
        assert!(selected_by_patch_of("labels") > 1);
    }
}
