//! Says what a change does, in the terms of the design.

use std::collections::{BTreeMap, BTreeSet};

use crate::app::compiling::{CompileArgs, options};
use crate::app::revision::Revision;
use crate::generate::Compilation;
use crate::generate::project::Target;
use crate::language::lang::outline::{Declarations, Outline, Setting, Settings};
use crate::support::base::Sources;
use crate::support::base::compact::{IntoMap as _, Order as _, set_of};
use crate::support::base::names::{count_of, plural_ending, some_of};

/// A site in a revision, or else in the working tree.
pub struct Version<'a> {
    pub revision: Option<Revision>,
    pub target: &'a Target,
}

impl Version<'_> {
    pub fn sources(&self) -> &dyn Sources {
        self.revision.as_ref().map_or(&self.target.disk, |revision| revision)
    }

    pub fn read(&self, name: &str) -> Option<String> {
        self.sources().read(name)
    }

    pub fn outline(&self, common: &CompileArgs) -> Result<Outline, String> {
        match &self.revision {
            Some(revision) => {
                options::outline(Some(revision), &self.target.as_of(revision)?, common)
            }
            None => options::outline(None, self.target, common),
        }
    }
}

/// One line for each changed setting or data file.
pub struct Edits {
    pub all: Vec<String>,
    /// Without the values that only follow from other edits, such as the size of a pool.
    pub written: Vec<String>,
    /// Whether a version in the lock file changes.
    pub has_new_versions: bool,
}

/// `c` is the new design.
pub fn of_site(
    [old, new]: &[Version; 2],
    c: &Compilation,
    common: &CompileArgs,
) -> Result<Edits, String> {
    let mut edits = between(&old.outline(common)?, &new.outline(common)?);

    let locks = [old, new].map(|side| side.read(&new.target.lock).unwrap_or_default());
    let raised = changed_versions(&locks[0], &locks[1]);
    edits.has_new_versions = !raised.is_empty();

    // No declaration shows the edit of a manifest or a table.
    let has_declarations = !edits.all.is_empty();
    for name in set_of(c.sources.iter().map(|(_, source)| &source.name)) {
        let is_explained = match *name == new.target.lock {
            true => has_declarations || edits.has_new_versions,
            false => has_declarations && name.ends_with(".aic"),
        };
        if !is_explained && old.read(name).is_some_and(|text| new.read(name) != Some(text)) {
            edits.all.push(of_file(name));
            edits.written.push(of_file(name));
        }
    }
    edits.all.extend(raised);
    Ok(edits)
}

/// One line for each version that differs between the texts of two lock files.
fn changed_versions(old: &str, new: &str) -> Vec<String> {
    let [before, after] = [old, new].map(crate::plan::lock::versions::in_text);
    let mut lines = Vec::new();
    for (key, version) in &after.0 {
        if let Some(former) = before.get(key).filter(|former| former != version) {
            lines.push(format!("lock file: {key} `{former}` → `{version}`"));
        }
    }
    lines
}

pub fn of_file(name: &str) -> String {
    format!("file `{name}` changes")
}

pub fn between(old: &Outline, new: &Outline) -> Edits {
    let mut lines = changes(&old.declarations, &new.declarations);
    let all = grouped(&lines);

    // The edit of a loop or of a parameter file changes the text of no declaration.
    let is_written =
        |title: &String| old.code.get(title).is_none_or(|code| new.code.get(title) != Some(code));
    if lines.iter().any(|(title, _)| is_written(title)) {
        lines.retain(|(title, _)| is_written(title));
    }
    Edits { all, written: grouped(&lines), has_new_versions: false }
}

/// Each change with the title of its declaration.
fn changes<'a>(old: &'a Declarations, new: &'a Declarations) -> Vec<(&'a String, String)> {
    // Parameters and new hardware explain the changes to pools and fabrics.
    let mut titles = Vec::from_iter(set_of(old.keys().chain(new.keys())));
    titles.order_by_key(|title| match kind_of(title) {
        "param" | "let" => 0,
        "rack" => 1,
        "host" => 2,
        "fabric" => 4,
        _ => 3,
    });

    let mut lines = Vec::new();
    for title in titles {
        let changes = match (old.get(title), new.get(title)) {
            (Some(old), Some(new)) => of_elements(title, old, new),
            _ if matches!(kind_of(title), "param" | "let") => continue,
            (None, Some(new)) if is_override(title, new) => of_elements(title, &unset(new), new),
            (Some(old), None) if is_override(title, old) => of_elements(title, old, &unset(old)),
            (None, Some(new)) if new.len() > 1 => vec![format!("{} new", new.len())],
            (None, _) => vec!["new".into()],
            (_, None) => vec!["removed".into()],
        };
        lines.extend(changes.into_iter().map(|change| (title, change)));
    }
    lines
}

fn kind_of(title: &str) -> &str {
    title.split(' ').next().unwrap_or_default()
}

/// One edit in a loop changes many declarations alike, and gets one line.
fn grouped(changes: &[(&String, String)]) -> Vec<String> {
    let mut alike = BTreeMap::<_, Vec<String>>::new();
    for (title, change) in changes {
        let (kind, name) = title.split_once(' ').unwrap_or((title, ""));
        alike.entry((kind, change)).or_default().push(name.to_owned());
    }

    let mut lines = Vec::new();
    for (title, change) in changes {
        let kind = kind_of(title);
        match alike.remove(&(kind, change)).as_deref() {
            None => {}
            Some([_]) => lines.push(format!("{title}: {change}")),
            Some(names) => {
                lines.push(format!("{kind}{} {}: {change}", plural_ending(kind), some_of(names)));
            }
        }
    }
    lines
}

/// Whether a declaration only changes the settings of a built-in add-on.
fn is_override(title: &str, elements: &BTreeMap<String, Settings>) -> bool {
    let Some(name) = title.strip_prefix("addon `") else { return false };
    crate::plan::addons::operators::named(&name.trim_end_matches('`').replace('_', "-")).is_some()
        && elements.values().all(|settings| !settings.is_empty() && !settings.contains_key("chart"))
}

fn unset(elements: &BTreeMap<String, Settings>) -> BTreeMap<String, Settings> {
    elements.keys().map(|path| (path.clone(), Settings::new())).into_map()
}

fn of_elements(
    title: &str,
    old: &BTreeMap<String, Settings>,
    new: &BTreeMap<String, Settings>,
) -> Vec<String> {
    let mut lines = Vec::new();
    if old.len() != new.len() {
        let kind = kind_of(title);
        lines.push(format!("{} → {}", old.len(), count_of(new.len(), kind)));
    }

    let (mut kept, mut changes) = (0, BTreeMap::<String, Vec<String>>::new());
    for (path, after) in new {
        let Some(before) = old.get(path) else { continue };
        kept += 1;
        for field in compared_fields(before, after) {
            if let Some(text) = of_field(field, before.get(field), after.get(field)) {
                changes.entry(text).or_default().push(format!("`{path}`"));
            }
        }
    }

    for (text, paths) in changes {
        lines.push(if paths.len() == kept {
            text
        } else {
            format!("{text} for {}", some_of(&paths))
        });
    }
    lines
}

/// A new or removed block with a name is one edit. For any other, its fields say more.
fn compared_fields<'a>(old: &'a Settings, new: &'a Settings) -> BTreeSet<&'a String> {
    let mut fields = set_of(old.keys().chain(new.keys()));
    for (block, setting) in old.iter().chain(new) {
        if *setting != Setting::Block || old.get(block) == new.get(block) {
            continue;
        }

        let prefix = format!("{block}.");
        if block.rsplit('.').next().is_some_and(|last| last.contains(' ')) {
            fields.retain(|field| !field.starts_with(&prefix));
        } else if fields.iter().any(|field| field.starts_with(&prefix)) {
            fields.remove(block);
        }
    }
    fields
}

fn of_field(field: &str, old: Option<&Setting>, new: Option<&Setting>) -> Option<String> {
    if old == new {
        return None;
    }

    if let (Some(Setting::Members(old)), Some(Setting::Members(new))) = (old, new)
        && old.len() != new.len()
    {
        match field {
            "hosts" => return Some(format!("{} → {}", old.len(), count_of(new.len(), "host"))),
            "attach" => return Some(format!("{} → {} ports", old.len(), new.len())),
            _ => {}
        }
    }

    let [before, after] = [old, new].map(|setting| match setting? {
        Setting::Shown(text) if text.is_empty() => Some("empty".into()),
        Setting::Shown(text) => Some(format!("`{}`", text.replace('`', "'"))),
        Setting::Members(names) => {
            Some(some_of(&Vec::from_iter(names.iter().map(|name| format!("`{name}`")))))
        }
        Setting::Hidden(_) | Setting::Block => None,
    });
    Some(match (before, after) {
        (Some(before), Some(after)) if before != after => format!("{field} {before} → {after}"),
        (_, Some(after)) if old.is_none() => format!("{field} is set to {after}"),
        _ if new == Some(&Setting::Block) => format!("{field} is new"),
        _ if old == Some(&Setting::Block) => format!("{field} is removed"),
        _ if old.is_none() => format!("{field} is set"),
        _ if new.is_none() => format!("{field} is no longer set"),
        _ => format!("{field} changes"),
    })
}
