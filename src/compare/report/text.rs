//! Renders a comparison for a terminal.

use std::fmt::Write as _;

use similar::ChangeTag;

use super::{Difference, Group, Section, Told, changed_lines, differences, sections};
use crate::compare::differences::fields::Field;
use crate::compare::differences::tables;
use crate::compare::{Change, ChangeKind, Comparison, Figure, Impact, words};
use crate::support::base::names::count_of;

const RED: u32 = 31;
const GREEN: u32 = 32;
const BOLD: u32 = 1;
const FAINT: u32 = 2;

/// Renders the full comparison as text, optionally in colour.
pub fn text(comparison: &Comparison, colour: bool) -> String {
    let [all] = render(comparison, colour, [false]);
    all
}

/// The assumed terminal height.
const SCREEN_LINES: usize = 50;

/// Renders the full comparison if it fits on one screen. Otherwise, shows only counts for materials
/// and harmless changes.
pub fn brief(comparison: &Comparison, colour: bool) -> String {
    let [all, brief] = render(comparison, colour, [false, true]);
    if all.lines().count() <= SCREEN_LINES || brief == all { all } else { brief + HINT_AT_ALL }
}

/// Renders one text per value of `is_brief`. The texts share the disruptive changes.
fn render<const N: usize>(
    comparison: &Comparison,
    colour: bool,
    is_brief: [bool; N],
) -> [String; N] {
    if comparison.changes.is_empty()
        && comparison.cluster.is_empty()
        && comparison.losses.is_empty()
    {
        return is_brief.map(|_| "no difference".into());
    }

    let (harmless, disruptive): (Vec<_>, Vec<_>) =
        sections(comparison).into_iter().partition(|section| section.impact == Impact::None);

    let mut shared = TextWriter { out: String::new(), colour, is_brief: false };
    shared.edits(&comparison.edits);
    shared.losses(comparison);
    for section in &disruptive {
        shared.section(comparison, section);
    }
    shared.not_checked(comparison);

    is_brief.map(|is_brief| {
        let mut text = TextWriter { out: shared.out.clone(), colour, is_brief };
        if !comparison.cluster.is_empty() {
            text.line("");
            text.metrics(&comparison.cluster);
        }
        for section in &harmless {
            text.section(comparison, section);
        }

        match text.out.trim() {
            "" => "only scripts, pages or other derived files change".into(),
            all => all.replace("\n\n\n", "\n\n"),
        }
    })
}

struct TextWriter {
    out: String,
    colour: bool,
    is_brief: bool,
}

impl TextWriter {
    fn paint(&self, code: u32, text: &str) -> String {
        if self.colour { format!("\x1b[{code}m{text}\x1b[0m") } else { text.to_owned() }
    }

    fn line(&mut self, text: &str) {
        let _ = writeln!(self.out, "{text}");
    }

    fn edits(&mut self, edits: &[String]) {
        if edits.is_empty() {
            return;
        }

        self.line(&self.paint(BOLD, "What changes"));
        edits.iter().for_each(|edit| self.line(&format!("  {edit}")));
        self.line("");
    }

    fn losses(&mut self, comparison: &Comparison) {
        for loss in &comparison.losses {
            let line = loss.line.as_ref().map_or(String::new(), |line| format!("  ({line})"));
            self.line(&format!(
                "{} {}{}",
                self.paint(RED, loss.label()),
                loss.text(),
                self.paint(FAINT, &line)
            ));
        }
        for effect in comparison.effects() {
            self.line(&(self.paint(BOLD, &effect.text) + &effect.scope(&comparison.before)));
        }
    }

    fn not_checked(&mut self, comparison: &Comparison) {
        let names = comparison.unexplained();
        if !names.is_empty() {
            self.line(&format!(
                "\nThe effects of the changes to {} were not checked.",
                crate::support::base::names::some_of(&names)
            ));
        }
    }

    /// Writes an indented line below a change's title.
    fn detail(&mut self, text: &str) {
        let _ = writeln!(self.out, "      {text}");
    }

    fn metrics(&mut self, metrics: &[Figure]) {
        let is_counted = |metric: &&Figure| self.is_brief && metric.what.starts_with("material: ");
        let (counted, metrics): (Vec<_>, Vec<_>) = metrics.iter().partition(is_counted);
        let width = metrics.iter().map(|metric| metric.what.chars().count()).max().unwrap_or(0);
        for Figure { what, old, new, change } in metrics {
            let change = change.map_or(String::new(), |change| format!("  ({change:+})"));
            self.line(&format!("{what:width$}  {old} → {new}{change}"));
        }
        if !counted.is_empty() {
            self.line(&format!("{:width$}  {}", "materials", count_of(counted.len(), "item")));
        }
    }

    fn section(&mut self, comparison: &Comparison, section: &Section) {
        let title = section.title(comparison);
        self.line(&format!("\n{}", self.paint(BOLD, &title)));
        section.groups.iter().for_each(|group| self.group(group));
    }

    fn group(&mut self, group: &Group) {
        let change = group.change;
        let location = group.line.map(|line| format!("  {}", self.paint(FAINT, line)));
        let title = format!("{} {}", group.sign(), group.title());
        if self.is_brief
            && let Some(counted) = count_summary(change)
        {
            return self.line(&format!("  {title}: {counted}{}", location.unwrap_or_default()));
        }
        self.line(&format!("  {title}{}", location.unwrap_or_default()));
        self.details(&change.what, group.alike);
        if let (Some(why), Some(source)) = (change.why, change.source) {
            self.detail(&self.paint(FAINT, &format!("{why} ({source})")));
        }
    }

    /// Writes the changed fields or lines of a modified object or file.
    fn details(&mut self, kind: &ChangeKind, alike: bool) {
        if let ChangeKind::Fields { renamed_from: Some(before), .. } = kind {
            self.detail(&format!("renamed from {before}"));
        }
        match kind {
            ChangeKind::Fields { fields, .. } | ChangeKind::Lines { rows: fields, .. }
                if !fields.is_empty() =>
            {
                self.fields(fields, alike)
            }
            ChangeKind::Lines { pieces, .. } => self.changed(&changed_lines(pieces)),
            ChangeKind::Added { .. }
            | ChangeKind::Removed
            | ChangeKind::Derived
            | ChangeKind::Fields { .. } => {}
        }
    }

    fn fields(&mut self, fields: &[Field], alike: bool) {
        let (diffs, omitted) = differences(fields);
        diffs.iter().for_each(|field| self.field(field));
        if omitted > 0 {
            self.detail(&format!("… {}", count_of(omitted, "more field")));
        }
        if !alike {
            self.detail("the other objects change the same fields; their values can differ");
        }
    }

    fn field(&mut self, field: &Told) {
        let name = format!("{}{}", field.path, field.more);
        match &field.difference {
            Difference::Values(old, new) => {
                self.detail(&format!("{name}: {}", self.values(old, new)));
            }
            Difference::Members(removed, added) => {
                self.detail(&format!("{name}: {}", self.members(removed, added)));
            }
            Difference::Lines(lines) => {
                self.detail(&format!("{name}:"));
                self.changed(lines);
            }
        }
    }

    /// Formats a value change. Long values are shown as a word diff.
    fn values(&self, old: &str, new: &str) -> String {
        if old.len().min(new.len()) > 40 {
            words(old, new, |tag, word| self.marked(tag, word))
        } else {
            format!("{old} → {new}")
        }
    }

    fn marked(&self, tag: ChangeTag, word: &str) -> String {
        match tag {
            ChangeTag::Equal => word.to_owned(),
            ChangeTag::Delete if self.colour => self.paint(RED, word),
            ChangeTag::Insert if self.colour => self.paint(GREEN, word),
            ChangeTag::Delete => format!("[-{word}-]"),
            ChangeTag::Insert => format!("{{+{word}+}}"),
        }
    }

    fn members(&self, removed: &[String], added: &[String]) -> String {
        let removed = self.signed(removed, '-', RED);
        removed.chain(self.signed(added, '+', GREEN)).collect::<Vec<_>>().join(", ")
    }

    fn signed(&self, words: &[String], sign: char, code: u32) -> impl Iterator<Item = String> {
        words.iter().map(move |word| self.paint(code, &format!("{sign} {word}")))
    }

    /// Writes diff lines, coloured by their `+` or `-` prefix.
    fn changed(&mut self, lines: &[String]) {
        for line in lines {
            let code = if line.starts_with('-') { RED } else { GREEN };
            self.detail(&self.paint(code, line));
        }
    }
}

/// Summarizes a harmless change as counts. Returns `None` if the change already fits on one line.
fn count_summary(change: &Change) -> Option<String> {
    match &change.what {
        _ if change.impact != Impact::None => None,
        ChangeKind::Lines { rows, .. } if !rows.is_empty() => {
            Some(tables::Rows::of(rows).to_string())
        }
        ChangeKind::Lines { pieces, .. } if !pieces.is_empty() => {
            let each =
                pieces.iter().map(|piece| piece.old.lines().count().max(piece.new.lines().count()));
            Some(count_of(each.sum(), "line"))
        }
        ChangeKind::Fields { fields, renamed_from: None } if fields.len() > 1 => {
            Some(count_of(fields.len(), "field"))
        }
        _ => None,
    }
}

/// The end of a shortened report.
pub(crate) const HINT_AT_ALL: &str = "\n\nPass `--all` to list every change.";
