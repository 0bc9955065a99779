//! Checks conditionally required fields, which the schema cannot express. For example, a training
//! job requires `nodes`, but a service does not.

use super::*;
use crate::language::design::define::Source as _;
use crate::support::base::names::list_of;

/// A required field or group that a declaration does not set.
pub(super) struct Missing {
    /// The name in the message, such as "`queue` or `pool`".
    name: String,
    /// The code that the help suggests, such as "queue = …".
    snippet: String,
    /// Replaces the usual help, if another field was probably meant as this one.
    help: Option<&'static str>,
}

impl Missing {
    pub fn field(field: &str) -> Self {
        Self::new(&format!("`{field}`"), &format!("{field} = …"))
    }

    /// Describes a requirement other than a single field, with custom message and help text.
    pub fn new(name: &str, snippet: &str) -> Self {
        Self { name: name.to_owned(), snippet: snippet.to_owned(), help: None }
    }

    pub fn with_help(self, help: &'static str) -> Self {
        Self { help: Some(help), ..self }
    }
}

/// Returns the ID of the row that matches `predicate`, if exactly one row matches.
pub(super) fn find_unique<T>(all: &Table<T>, predicate: impl Fn(&T) -> bool) -> Option<Id<T>> {
    let mut matches = all.with_ids().filter(|(_, row)| predicate(row)).map(|(id, _)| id);
    let first = matches.next()?;
    matches.next().is_none().then_some(first)
}

impl Reader<'_, '_> {
    /// Returns the declaration that `field` refers to, or else the only candidate.
    pub(super) fn id_or_only<'a, T>(
        &self,
        field: &str,
        choice: impl FnOnce() -> Choice<'a, T>,
    ) -> Option<Id<T>> {
        let id = if self.is_set(field) { self.id(field) } else { self.only(field, &choice()) };
        if id.is_none() {
            self.mark_unsound();
        }
        id
    }

    fn only<T>(&self, field: &str, Choice { path, candidates }: &Choice<T>) -> Option<Id<T>> {
        if let [(id, _)] = candidates[..] {
            return Some(id);
        }
        // Another error may be the reason why there is no single candidate.
        if !self.sound() || self.lang.has_errors() {
            return None;
        }

        let at = self.at();
        let mut diagnostic = Diagnostic::error(
            "AIC0108",
            format!("{} needs `{field}`", at.source.replacen('.', " ", 1)),
        )
        .at(at.field(path), format!("missing `{field}`"))
        .suggest_any(candidates.iter().map(|(_, name)| at.edit(path, name)));
        diagnostic
            .help
            .get_or_insert(format!("declare a suitable {field}, and name it in `{path}`"));
        self.lang.error(diagnostic);
        None
    }
    /// Reports all missing fields in one error and marks the declaration unsound.
    pub(super) fn require(&self, missing: &[Missing]) {
        self.require_one_of(missing, &[]);
    }

    /// Like [`Self::require`], but offers each field and value if only one thing is missing.
    pub(super) fn require_one_of(&self, missing: &[Missing], choices: &[(&str, &str)]) {
        if missing.is_empty() {
            return;
        }
        self.mark_unsound();
        let at = self.at();
        let names: Vec<String> = missing.iter().map(|part| part.name.clone()).collect();
        let snippets: Vec<&str> = missing.iter().map(|part| part.snippet.as_str()).collect();
        let all = list_of(&names, "and");
        let subject = at.source.replacen('.', " ", 1);

        let mut diagnostic = Diagnostic::error("AIC0108", format!("{subject} needs {all}"))
            .at(at.head, format!("missing {all}"));
        if missing.len() == 1 {
            let edits = choices.iter().map(|(field, value)| at.edit(field, value));
            diagnostic = diagnostic.suggest_any(edits);
        }
        if let [Missing { help: Some(help), .. }] = missing {
            diagnostic = diagnostic.help(*help);
        }
        diagnostic.help.get_or_insert(format!("add `{}`", snippets.join("`, `")));

        for part in missing {
            if let Some(field) = self.node.known_field(part.name.trim_matches('`')) {
                diagnostic =
                    diagnostic.note(format!("{} ({}): {}", part.name, field.ty.text(), field.doc));
            }
        }
        self.lang.error(diagnostic);
    }
}

/// A field that can name any of several declarations.
pub(super) struct Choice<'a, T> {
    /// The full path of the field.
    pub path: &'a str,
    /// Each candidate with its name in the source.
    pub candidates: Vec<(Id<T>, &'a str)>,
}

impl<'a> Choice<'a, Fabric> {
    /// The fabrics that can carry rails. Those with NICs named `rail` exclude the others.
    pub fn of_rails(design: &'a Design, path: &'a str, is_user: impl Fn(HostId) -> bool) -> Self {
        let mut fabrics =
            Vec::from_iter(design.fabrics.with_ids().filter(|(_, fabric)| fabric.is_training()));
        let has_rails = |(_, fabric): &(FabricId, &Fabric)| {
            fabric.attach.iter().any(|port| {
                design.hosts[port.host].system.devices[port.device as usize].name == "rail"
                    && is_user(port.host)
            })
        };
        if fabrics.len() > 1 && fabrics.iter().any(has_rails) {
            fabrics.retain(has_rails);
        }
        Self {
            path,
            candidates: fabrics.into_iter().map(|(id, fabric)| (id, fabric.at.path())).collect(),
        }
    }
}
