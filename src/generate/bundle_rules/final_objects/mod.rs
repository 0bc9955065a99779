//! Applies the manifest rules to the generated objects, as the cluster receives them.
//!
//! The design's rules have already judged the declarations. This stage adds what they have not
//! reported, and withdraws what a patch has corrected.

mod selection;
mod verdict;

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::mem::take;

use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::object::Document;
use crate::generate::lower::passes::patches::Change;
use crate::k8s::manifests::identity::ObjectKey;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Manifest, Object};
use crate::language::design::GENERATED;
use crate::rules::OnManifests::{FinalPods, OnlyWritten, SharedCapacity};
use crate::rules::levels::Levels;
use crate::rules::{self, has};
use crate::support::base::compact::set_of;
use crate::support::base::{Diagnostic, Severity, Span};
use selection::Selection;
use verdict::Verdict;

/// What the rules on the final objects need besides the compilation.
#[derive(Clone, Copy)]
pub(crate) struct Input<'a> {
    pub bundle: &'a Artifacts,
    pub changes: &'a [Change],
    /// The diagnostics that this stage has found without the generated objects.
    pub known: &'a [Diagnostic],
    pub levels: &'a Levels,
}

pub(crate) fn examine(c: &mut Compilation, input: Input) -> Vec<Diagnostic> {
    let running = Selection::new(c, input.bundle, input.changes);
    let mut found = examine_selection(c, input, running);

    let templates = Selection::of_templates(c, input.bundle, input.changes);
    found.extend(examine_selection(c, input, templates));
    found
}

fn examine_selection(c: &mut Compilation, input: Input, selection: Selection) -> Vec<Diagnostic> {
    let Input { changes, known, .. } = input;
    if selection.declared.is_empty() {
        return selection.duplicates;
    }

    let changed = set_of(changes.iter().map(|change| ObjectKey::of(&change.before.value)));
    let is_changed = |object: &Object| changed.contains(&ObjectKey::of_manifest(object));
    let design = c.design.clone();
    let read = |all: &[&Document]| {
        Manifest::generated(&design, all.iter().map(|document| &document.value), &is_changed)
    };
    let (declared, applied) =
        (LazyCell::new(|| read(&selection.declared)), read(&selection.applied));

    let origins = Origins { manifest: &applied, documents: &selection.applied, changes };
    let mut after = Verdict::of(c, input, &origins);
    let mut found = take(&mut after.diagnostics);

    let reported = set_of(
        c.diagnostics.iter().chain(known).map(|diagnostic| (diagnostic.code, diagnostic.span())),
    );
    found.retain(|diagnostic| {
        !reported.contains(&(diagnostic.code, diagnostic.span())) && is_about_objects(c, diagnostic)
    });
    found.retain(|diagnostic| !is_said_of_workload(c, &origins, diagnostic));
    found.retain(|diagnostic| selection.is_running || !has(diagnostic, SharedCapacity));

    let may_correct = !c.design.patches.is_empty() && has_warning_in_workload(c);
    if may_correct || !found.is_empty() {
        let origins = Origins { manifest: &declared, documents: &selection.declared, changes };
        let manifests = take(&mut c.manifests);
        let before = Verdict::of(c, input, &origins);
        c.manifests = manifests;

        drop_repeated(c, &mut found, &before.diagnostics);
        after.withdraw_corrected(c, &before);
    }

    // A patch can select many objects, which then share one diagnostic.
    let mut places = BTreeSet::new();
    let mut all = selection.duplicates;
    for diagnostic in found.into_iter().map(|diagnostic| origins.attribute(diagnostic)) {
        if reported.contains(&(diagnostic.code, diagnostic.span())) {
            continue;
        }
        if places.insert((diagnostic.code, diagnostic.span(), diagnostic.help.clone())) {
            all.push(diagnostic);
        }
    }
    all
}

/// Whether the design's rules, which read the final pods, have had their say about an object.
fn is_said_of_workload(c: &Compilation, origins: &Origins, diagnostic: &Diagnostic) -> bool {
    if has(diagnostic, FinalPods) {
        return true;
    }
    let Some((code, workload)) = origins.subject(c, diagnostic) else { return false };
    has(diagnostic, SharedCapacity)
        && c.diagnostics.iter().any(|known| known.code == code && known.points_into(workload))
}

fn has_warning_in_workload(c: &Compilation) -> bool {
    let mut places = c.diagnostics.iter().filter_map(Diagnostic::span);
    places.any(|at| c.design.workloads.iter().any(|it| it.at.whole.touches(at.file, at.start)))
}

/// Of the faults that the objects have without any patch, keeps those that no rule has reported
/// for the declarations.
fn drop_repeated(c: &Compilation, found: &mut Vec<Diagnostic>, unpatched: &[Diagnostic]) {
    let unpatched = set_of(unpatched.iter().map(|it| (it.code, &it.message)));
    let allowed = c.allowed.iter().filter_map(|allow| Some(rules::resolve(&allow.code)?.code));
    let reported = set_of(c.diagnostics.iter().map(|it| it.code).chain(allowed));

    found.retain(|diagnostic| {
        if !unpatched.contains(&(diagnostic.code, &diagnostic.message)) {
            return true;
        }
        diagnostic.severity != Severity::Advice
            && !reported.iter().any(|code| rules::find_the_same(code, diagnostic.code))
    });
}

/// Checks the manifests against the classes and the entry points of the bundle.
pub(crate) fn against_installed(c: &Compilation, bundle: &Artifacts) -> Vec<Diagnostic> {
    let objects =
        bundle.documents_under("kubernetes/").into_iter().map(|(_, document)| &document.value);
    rules::installed::Installed(objects.collect()).examine(&c.context())
}

fn is_about_objects(c: &Compilation, diagnostic: &Diagnostic) -> bool {
    // Without a patch, the capacity has already been checked with all pods and volumes.
    if has(diagnostic, SharedCapacity) {
        return c.design.changes_objects();
    }

    let is_in_object = |at: Span| {
        at.file == GENERATED.file && at != GENERATED
            || c.manifests.iter().any(|manifest| manifest.object_at(at).is_some())
    };
    !has(diagnostic, OnlyWritten) && diagnostic.labels.iter().any(|label| is_in_object(label.span))
}

/// Where the parts of generated objects were written.
pub(super) struct Origins<'a> {
    pub manifest: &'a Manifest,
    pub documents: &'a [&'a Document],
    pub changes: &'a [Change],
}

impl Origins<'_> {
    /// Moves the labels to the patches and declarations.
    pub fn attribute(&self, mut diagnostic: Diagnostic) -> Diagnostic {
        diagnostic.fixes.clear();

        for label in take(&mut diagnostic.labels) {
            if label.span.file != GENERATED.file {
                diagnostic = diagnostic.at(label.span, label.text);
            } else if let Some((at, text)) = self.cause(label.span) {
                diagnostic = diagnostic.at(at, text);
            }
        }
        diagnostic
    }

    /// The code of a diagnostic about a generated object, and the workload that declares it.
    pub fn subject(
        &self,
        c: &Compilation,
        diagnostic: &Diagnostic,
    ) -> Option<(&'static str, Span)> {
        let at = self.document(self.manifest.object_at(diagnostic.span()?)?)?.span;
        let mut workloads = c.design.workloads.iter().map(|workload| workload.at.whole);
        Some((diagnostic.code, workloads.find(|whole| whole.touches(at.file, at.start))?))
    }

    fn document(&self, object: &Object) -> Option<&Document> {
        let identity = ObjectKey::of_manifest(object);
        self.documents.iter().copied().find(|document| ObjectKey::of(&document.value) == identity)
    }

    /// The last patch that changed the value at a span, or else its object, or else the
    /// declaration.
    fn cause(&self, at: Span) -> Option<(Span, String)> {
        let object = self.manifest.object_at(at)?;
        let (identity, document) = (ObjectKey::of_manifest(object), self.document(object)?);

        let mut changes =
            self.changes.iter().filter(|change| ObjectKey::of(&change.before.value) == identity);
        let pointer = pointer_to(&object.root, at);
        let direct = changes.clone().rfind(|change| {
            change.before.value.pointer(&pointer) != document.value.pointer(&pointer)
        });
        Some(match direct.or(changes.next_back()) {
            Some(change) => (change.edits().place(&pointer), format!("changes {object}")),
            None => (document.span, format!("generates {object}")),
        })
    }
}

/// The JSON pointer of a generated node. Their spans grow in the order of the document.
fn pointer_to(node: &Node, at: Span) -> String {
    if let Some((key, value)) = node.pairs().iter().rfind(|(key, _)| key.span <= at) {
        return format!(
            "/{}{}",
            key.as_str().replace('~', "~0").replace('/', "~1"),
            pointer_to(value, at)
        );
    }
    match node.elements().iter().rposition(|item| item.span <= at) {
        Some(index) => format!("/{index}{}", pointer_to(&node.elements()[index], at)),
        None => String::new(),
    }
}
