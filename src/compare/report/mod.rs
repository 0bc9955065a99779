//! Prepares a comparison for display: sorts changes by impact and groups similar changes.

pub(crate) mod causes;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod digest;
mod free_text;
pub mod html;
pub mod markdown;
mod programs;
pub(super) mod secrets;
pub mod text;
mod verdict;

pub use super::differences::values::shown;
use std::collections::BTreeSet;

use rustc_hash::FxHashMap;
use serde_json::Value;

use super::differences::fields::Field;
use super::differences::objects::kind_of;
use super::impact::Impact;
use super::{Change, ChangeKind, Comparison, Piece};
use crate::support::base::compact::{IntoSet as _, Order as _};

use crate::support::base::names::count_of;

/// All changes with the same impact.
pub struct Section<'a> {
    /// The impact.
    pub impact: Impact,
    /// The changes, grouped by similarity.
    pub groups: Vec<Group<'a>>,
}

/// Similar changes that are displayed once.
pub struct Group<'a> {
    /// The first change, which represents the group.
    pub change: &'a Change,
    /// The names of all objects or files in the group.
    pub names: Vec<&'a str>,
    /// Whether the changes have the same values as well as the same fields.
    pub alike: bool,
    /// The source location, if all changes have the same.
    line: Option<&'a String>,
}

/// Returns the report sections, most disruptive first.
pub fn sections(comparison: &Comparison) -> Vec<Section<'_>> {
    let impacts: BTreeSet<Impact> =
        comparison.changes.iter().map(|change| change.impact).into_set();
    let mut all =
        Vec::from_iter(impacts.into_iter().rev().filter_map(|impact| section(comparison, impact)));
    all.order_by_key(|section| (section.impact == Impact::None, section.is_unchecked()));
    all
}

/// The changes of one impact, if there are any.
fn section(comparison: &Comparison, impact: Impact) -> Option<Section<'_>> {
    // Derived changes add no information.
    let is_listed = |change: &&Change| {
        change.impact == impact && (impact > Impact::None || !is_derived(change))
    };
    let changes: Vec<&Change> = comparison.changes.iter().filter(is_listed).collect();
    (!changes.is_empty()).then(|| Section { impact, groups: groups(&changes) })
}

fn groups<'a>(changes: &[&'a Change]) -> Vec<Group<'a>> {
    let (mut groups, mut known): (Vec<Group>, FxHashMap<String, usize>) = Default::default();
    for change in changes {
        let index = *known.entry(group_key(change)).or_insert(groups.len());
        match groups.get_mut(index) {
            Some(group) => group.add(change),
            None => groups.push(Group::new(change)),
        }
    }
    groups
}

/// Returns whether a change only reflects other changes, such as a Kustomize resource list.
fn is_derived(change: &Change) -> bool {
    let listed = |field: &Field| field.path.starts_with("resources");
    match &change.what {
        ChangeKind::Derived => true,
        ChangeKind::Fields { fields, .. } => {
            change.path().is_kustomization() && fields.iter().all(listed)
        }
        _ => change.path().is_kustomization(),
    }
}

/// Changes share a key if they affect the same fields of one kind, or the same lines of files with
/// the same name.
fn group_key(change: &Change) -> String {
    let what = match &change.what {
        ChangeKind::Added { value } => format!("+{}", kind_of(value)),
        ChangeKind::Removed => "-".into(),
        // A group would show the version of only one release.
        _ if matches!(change.setting(), Some(super::differences::subject::Setting::Release(_))) => {
            change.name().into()
        }
        ChangeKind::Fields { renamed_from, fields } => {
            format!("{}{}", renamed_from.is_some(), paths(fields))
        }
        // The file name is enough to identify a table.
        ChangeKind::Lines { rows, .. } if !rows.is_empty() => String::new(),
        ChangeKind::Lines { pieces, .. } => texts(pieces),
        ChangeKind::Derived => String::new(),
    };
    format!("{} {what}", kind_or_file_name(change))
}

fn paths(fields: &[Field]) -> String {
    fields.iter().map(|field| field.path.to_string()).collect::<Vec<_>>().join("\n")
}

fn texts(pieces: &[Piece]) -> String {
    pieces.iter().flat_map(|piece| [piece.old.as_str(), "→", &piece.new]).collect()
}

fn kind_or_file_name(change: &Change) -> &str {
    change.subject.category().unwrap_or(change.path().file_name())
}

/// How a field differs.
pub enum Difference {
    /// The old and new value.
    Values(String, String),
    /// The items removed from and added to a list.
    Members(Vec<String>, Vec<String>),
    /// The changed lines of a multi-line string.
    Lines(Vec<String>),
}

/// A changed field, prepared for display.
pub struct Told {
    /// The field path.
    pub path: String,
    /// A suffix such as ` and 3 similar`. Empty if no other field has the same change.
    pub more: String,
    /// The change to the value.
    pub difference: Difference,
}

impl Told {
    /// `more` is the number of other fields with the same change.
    fn new((field, more): (&Field, usize)) -> Self {
        let more = if more > 0 { format!(" and {more} similar") } else { String::new() };
        Self { path: field.path.to_string(), more, difference: difference(field) }
    }
}

/// The maximum number of fields or lines shown per change.
const MAX_SHOWN: usize = 20;

/// Returns the fields to display, with identical changes merged, and the number omitted.
pub fn differences(fields: &[Field]) -> (Vec<Told>, usize) {
    let all = distinct_fields(fields);
    let omitted = all.len().saturating_sub(MAX_SHOWN);
    (all.into_iter().take(MAX_SHOWN).map(Told::new).collect(), omitted)
}

/// Returns each distinct field change with its number of duplicates.
fn distinct_fields(fields: &[Field]) -> Vec<(&Field, usize)> {
    let mut out: Vec<(&Field, usize)> = Vec::new();
    let mut known = FxHashMap::default();
    for field in fields {
        let steps = &field.path.0;
        let change = (steps.len(), steps.last(), &field.old, &field.new);
        let index = *known.entry(change).or_insert(out.len());
        match out.get_mut(index) {
            Some((_, more)) => *more += 1,
            None => out.push((field, 0)),
        }
    }
    out
}

fn difference(field: &Field) -> Difference {
    match (&field.old, &field.new) {
        (Some(Value::String(old)), Some(Value::String(new)))
            if old.contains('\n') || new.contains('\n') =>
        {
            Difference::Lines(changed_lines(&super::pieces(old, new).unwrap_or_default()))
        }
        (Some(Value::String(old)), None) if old.contains('\n') => {
            Difference::Lines(changed_lines(&super::pieces(old, "").unwrap_or_default()))
        }
        (None, Some(Value::String(new))) if new.contains('\n') => {
            Difference::Lines(changed_lines(&super::pieces("", new).unwrap_or_default()))
        }
        (Some(old), Some(new)) if let Some((removed, added)) = members(old, new) => {
            Difference::Members(removed, added)
        }
        (old, new) => Difference::Values(shown(old.as_ref()), shown(new.as_ref())),
    }
}

/// Formats diff hunks as `- removed` and `+ added` lines.
pub fn changed_lines(pieces: &[Piece]) -> Vec<String> {
    if pieces.is_empty() {
        return vec!["… too many changed lines to show".into()];
    }
    let mut lines: Vec<String> = pieces.iter().flat_map(signed_lines).take(MAX_SHOWN).collect();
    let count = |piece: &Piece| piece.old.lines().count() + piece.new.lines().count();
    let more = pieces.iter().map(count).sum::<usize>() - lines.len();
    if more > 0 {
        lines.push(format!("… {}", count_of(more, "more line")));
    }
    lines
}

fn signed_lines(piece: &Piece) -> impl Iterator<Item = String> {
    let signed = |sign: char| move |line: &str| format!("{sign} {}", line.trim_end());
    piece.old.lines().map(signed('-')).chain(piece.new.lines().map(signed('+')))
}

impl Section<'_> {
    fn is_unchecked(&self) -> bool {
        self.groups.iter().all(|group| group.change.is_unchecked)
    }

    /// A heading only names the impact, because the effects say what happens.
    fn title(&self, comparison: &Comparison) -> String {
        let is_harmless = comparison.losses.is_empty()
            && comparison.effects().is_empty()
            && comparison.not_checked().is_empty();
        match self.impact {
            Impact::None if is_harmless => self.impact.title().into(),
            Impact::None => "Other changes".into(),
            Impact::Unknown if self.is_unchecked() => "Not checked".into(),
            impact => format!("Impact {}", impact.as_str()),
        }
    }
}

impl<'a> Group<'a> {
    fn new(change: &'a Change) -> Self {
        Self { change, names: vec![change.name()], alike: true, line: change.line.as_ref() }
    }

    fn add(&mut self, change: &'a Change) {
        self.names.push(change.name());
        self.alike &= self.change.what == change.what;
        if self.change.line != change.line {
            self.line = None;
        }
    }

    /// Returns a title such as `32 × Node`, `KubeletConfiguration training` or
    /// `hosts/training/kernel-cmdline`.
    pub fn title(&self) -> String {
        let (first, count) = (self.names[0], self.names.len());
        if count == 1 {
            return first.to_owned();
        }
        match first.split_once(' ') {
            Some((kind, name)) if self.change.id().is_some() => {
                format!("{count} × {kind}: {name} … {}", self.last())
            }
            // The first word of a setting or of a host's document is not a kind.
            Some(_) if self.change.object.is_some() => format!("{first} and {} alike", count - 1),
            _ => {
                let file = first.rsplit('/').next().unwrap_or(first);
                format!("{count} × {file}: {}", self.names.join(", "))
            }
        }
    }

    /// Returns the last object's name without its kind.
    fn last(&self) -> &'a str {
        self.names.last().and_then(|name| name.split_once(' ')).map_or("", |(_, name)| name)
    }

    /// Returns `+` for added, `-` for removed or `~` for modified.
    pub fn sign(&self) -> char {
        match self.change.what {
            ChangeKind::Added { .. } => '+',
            ChangeKind::Removed => '-',
            _ => '~',
        }
    }
}

/// Returns the removed and added items, or `None` if there are none or the values are not lists.
fn members(old: &Value, new: &Value) -> Option<(Vec<String>, Vec<String>)> {
    let (old, new) = (elements(old)?, elements(new)?);
    let (removed, added) = (without(&old, &new), without(&new, &old));
    (!removed.is_empty() || !added.is_empty()).then_some((removed, added))
}

fn elements(list: &Value) -> Option<Vec<String>> {
    Some(list.as_array()?.iter().map(|value| shown(Some(value))).collect())
}

fn without(list: &[String], other: &[String]) -> Vec<String> {
    list.iter().filter(|value| !other.contains(value)).cloned().collect()
}
