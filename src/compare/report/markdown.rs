//! Renders a pull request comment. The most disruptive changes come first, details are collapsible,
//! and the output fits the comment size limit.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::causes::Cause;
use super::{Difference, Group, Section, Told, changed_lines, differences, sections};
use crate::compare::differences::fields::Field;
use crate::compare::{ChangeKind, Comparison, Figure, Impact};
use crate::support::base::escape::{code, markup, prose};
use crate::support::base::names::{count_of, some_of};

/// Lets CI find and update an earlier comment. GitHub limits comments to 65,536 characters, and
/// GitLab allows more.
pub const MARK: &str = "<!-- aic diff -->";
pub(crate) const MAX_COMMENT_LEN: usize = 60_000;

/// Renders the comparison as Markdown.
pub fn markdown(comparison: &Comparison, title: &str) -> String {
    format!("{MARK}\n## {title}\n\n{}", body(comparison, MAX_COMMENT_LEN))
}

/// Renders the changes that fit in about `limit` bytes.
fn body(comparison: &Comparison, limit: usize) -> String {
    if comparison.changes.is_empty()
        && comparison.cluster.is_empty()
        && comparison.losses.is_empty()
    {
        return "No changes to the bundle.\n".into();
    }

    let (mut out, lines) = (edits(&comparison.edits, limit / 6), statements(comparison).concat());
    for (index, line) in lines.iter().enumerate() {
        if out.len() > limit / 3 {
            let _ = writeln!(out, "- {} more", lines.len() - index);
            break;
        }
        let _ = writeln!(out, "- {line}");
    }
    if lines.is_empty() {
        out += "Running workloads are not affected.\n";
    }

    let rest = objects(comparison, limit.saturating_sub(out.len()));
    out + &rest
}

/// The list of the design's edits, and the heading of what follows it.
fn edits(edits: &[String], limit: usize) -> String {
    if edits.is_empty() {
        return String::new();
    }

    let mut out = "### What changes\n\n".to_owned();
    for (index, edit) in edits.iter().enumerate() {
        if out.len() + edit.len() > limit {
            let _ = writeln!(out, "- {} more", edits.len() - index);
            break;
        }
        let _ = writeln!(out, "- {}", prose(edit));
    }
    out + "\n### Losses and restarts\n\n"
}

/// Renders the figures and the changed objects.
fn objects(comparison: &Comparison, limit: usize) -> String {
    let sections = sections(comparison);

    let mut out = String::new();
    let (disruptive, harmless) =
        sections.split_at(sections.partition_point(|section| section.impact > Impact::None));
    let mut omitted: usize =
        disruptive.iter().map(|section| add(comparison, section, &mut out, limit)).sum();
    out += &metrics_table(&comparison.cluster);
    omitted +=
        harmless.iter().map(|section| add(comparison, section, &mut out, limit)).sum::<usize>();

    if omitted > 0 {
        let _ = writeln!(
            out,
            "\n{omitted} more changes do not fit in this comment. Run `aic diff` to see all \
            changes."
        );
    }
    out
}

/// The lines for the losses, and those for the effects and for what was not checked.
pub(crate) fn statements(comparison: &Comparison) -> [Vec<String>; 2] {
    let mut found = Vec::new();
    for loss in &comparison.losses {
        let cause = comparison.cause_of(&[&loss.subject]);
        let mut text = format!("**{}** {}", loss.label(), prose(&loss.text()));
        if let (Some(line), None) = (&loss.line, cause) {
            text += &format!(" ({})", code(line));
        }
        found.push((text, cause));
    }
    for effect in comparison.effects() {
        let [text, scope] =
            [&effect.text, &effect.scope(&comparison.before)].map(|text| prose(text));
        found.push((format!("**{text}**{scope}."), comparison.cause_of(&effect.results())));
    }

    let mut losses = with_causes(found);
    let mut others = losses.split_off(comparison.losses.len());
    let unchecked = comparison.unexplained();
    if !unchecked.is_empty() {
        let names = markup(&some_of(&unchecked));
        others.push(format!("**Not checked:** the effects of the changes to {names}"));
    }
    [losses, others]
}

/// Names each cause once. Its later results refer to its line.
fn with_causes(found: Vec<(String, Option<&Cause>)>) -> Vec<String> {
    if let [(_, Some(first)), _, ..] = found[..]
        && found.iter().all(|(_, cause)| *cause == Some(first))
    {
        let last = format!("Cause of all these: {}.", prose(&first.to_string()));
        return found.into_iter().map(|(line, _)| line).chain([last]).collect();
    }

    let (mut lines, mut named) = (Vec::new(), BTreeSet::new());
    for (line, cause) in found {
        lines.push(match cause {
            None => line,
            Some(cause) if named.insert(cause.to_string()) => {
                format!("{line} Cause: {}.", prose(&cause.to_string()))
            }
            Some(cause) => format!("{line} ({})", code(&cause.line)),
        });
    }
    lines
}

fn metrics_table(metrics_table: &[Figure]) -> String {
    if metrics_table.is_empty() {
        return String::new();
    }
    let mut out = "\n| cluster | before | after | |\n|---|---|---|---|\n".to_owned();
    for metric in metrics_table {
        let [name, old, new] = [&metric.what, &metric.old, &metric.new].map(|text| markup(text));
        let change = metric.change.map_or(String::new(), |change| format!("{change:+}"));
        let _ = writeln!(out, "| {name} | {old} | {new} | {change} |");
    }
    out
}

/// Appends the changes that fit the size limit and returns the number omitted.
fn add(comparison: &Comparison, section: &Section, out: &mut String, limit: usize) -> usize {
    let head = head(section, &section.title(comparison));
    let parts: Vec<String> = section.groups.iter().map(part).collect();
    if out.len() + head.len() + parts.first().map_or(0, String::len) > limit {
        return parts.len();
    }
    *out += &head;
    let mut omitted = 0;
    for part in parts {
        if out.len() + part.len() > limit {
            omitted += 1;
        } else {
            *out += &part;
        }
    }
    *out += "\n</details>\n";
    omitted
}

fn head(section: &Section, title: &str) -> String {
    let open = if section.impact >= Impact::Recreate { " open" } else { "" };
    let changes = match section.groups.len() {
        1 => "1 change".to_owned(),
        more => format!("{more} changes"),
    };
    format!("\n<details{open}><summary><b>{title}</b>, {changes}</summary>\n")
}

fn part(group: &Group) -> String {
    let change = group.change;
    let line = group.line.map_or(String::new(), |line| format!(" from `{line}`"));
    if matches!(change.what, ChangeKind::Added { .. }) && change.impact == Impact::None {
        return format!("\nadded: {}{line}\n", markup(&group.title()));
    }

    let mut out = format!("\n**{}{}**{line}\n", verb(&change.what), markup(&group.title()));
    if let ChangeKind::Fields { renamed_from: Some(before), .. } = &change.what {
        let _ = writeln!(out, "\nrenamed from {}", markup(before));
    }
    out += &details(&change.what, group.alike);
    if let (Some(why), Some(source)) = (change.why, change.source) {
        let _ = writeln!(out, "\n{why}{}", linked(source));
    }
    out
}

/// Renders the changed fields or lines of a modified object or file.
fn details(kind: &ChangeKind, alike: bool) -> String {
    match kind {
        ChangeKind::Fields { fields, .. } | ChangeKind::Lines { rows: fields, .. }
            if !fields.is_empty() =>
        {
            field_diffs(fields, alike)
        }
        ChangeKind::Lines { pieces, .. } => diff(&changed_lines(pieces)),
        ChangeKind::Added { .. }
        | ChangeKind::Removed
        | ChangeKind::Derived
        | ChangeKind::Fields { .. } => String::new(),
    }
}

fn verb(kind: &ChangeKind) -> &'static str {
    match kind {
        ChangeKind::Added { .. } => "added: ",
        ChangeKind::Removed => "removed: ",
        _ => "",
    }
}

/// The reader's repository does not have the manual.
fn linked(source: &str) -> String {
    if source.starts_with("docs/") {
        return String::new();
    }
    if source.starts_with("https://") {
        format!(" ([source]({source}))")
    } else {
        format!(" ({source})")
    }
}

/// Renders changed fields as a table, followed by diffs of multi-line values.
fn field_diffs(fields: &[Field], alike: bool) -> String {
    let (diffs, omitted) = differences(fields);
    let mut out = table(&diffs);
    for field in &diffs {
        if let Difference::Lines(lines) = &field.difference {
            let _ = write!(out, "\n`{}`:\n{}", field.path, diff(lines));
        }
    }
    if omitted > 0 {
        let _ = writeln!(out, "\n… {}", count_of(omitted, "more field"));
    }
    if !alike {
        out.push_str("\nThe other objects change the same fields. Their values can differ.\n");
    }
    out
}

fn table(fields: &[Told]) -> String {
    let rows: String = fields.iter().filter_map(row).collect();
    if rows.is_empty() {
        return rows;
    }
    format!("\n| field | before | after |\n|---|---|---|\n{rows}")
}

fn row(field: &Told) -> Option<String> {
    let [old, new] = match &field.difference {
        Difference::Members(removed, added) => [list('-', removed), list('+', added)],
        Difference::Values(old, new) => [old, new].map(String::clone),
        Difference::Lines(_) => return None,
    };
    Some(format!("| {}{} | {} | {} |\n", code(&field.path), field.more, cell(&old), cell(&new)))
}

/// The signs show that the other items of the list stay.
fn list(sign: char, items: &[String]) -> String {
    Vec::from_iter(items.iter().map(|item| format!("{sign} {item}"))).join(", ")
}

fn diff(lines: &[String]) -> String {
    format!("\n```diff\n{}\n```\n", lines.join("\n"))
}

/// Formats a table cell as code, so that Markdown syntax is not interpreted. The dash for a missing
/// value stays plain.
fn cell(text: &str) -> String {
    if text.is_empty() || text == "–" {
        text.to_owned()
    } else {
        text.lines().map(code).collect::<Vec<_>>().join("<br>")
    }
}
