//! Describes each change of a comparison in one line of Markdown, for a pull request comment.

use super::{Difference, Group, Told, changed_lines, differences, sections};
use crate::compare::differences::fields::Field;
use crate::compare::{Change, ChangeKind, Comparison, Figure, Impact, Piece};
use crate::support::base::escape::{code, prose};
use crate::support::base::names::{count_of, some_of};

/// How many fields, or lines of a file, one line shows.
const MAX_ITEMS: usize = 4;
const MAX_FIGURES: usize = 8;
/// In characters.
const MAX_VALUE_LEN: usize = 80;

/// The figures of the cluster, and then the changes, with the most disruptive one first.
pub(crate) fn lines(comparison: &Comparison) -> Vec<String> {
    let mut lines = Vec::from_iter(figures(&comparison.cluster));
    let mut added = Vec::new();
    for section in sections(comparison) {
        for group in &section.groups {
            let is_added = matches!(group.change.what, ChangeKind::Added { .. });
            if is_added && section.impact == Impact::None {
                added.push(prose(&group.title()) + &place(group));
            } else {
                lines.push(of_group(comparison, group));
            }
        }
    }

    if !added.is_empty() {
        lines.push(format!("**Added:** {}", some_of(&added)));
    }
    lines
}

fn figures(all: &[Figure]) -> Option<String> {
    let (materials, others): (Vec<_>, Vec<_>) =
        all.iter().partition(|figure| figure.what.starts_with("material: "));

    let mut parts = Vec::new();
    for Figure { what, old, new, .. } in others.iter().take(MAX_FIGURES) {
        let values = if old == "–" { format!(": {new}") } else { format!(" {old} → {new}") };
        parts.push(prose(&format!("{what}{values}")));
    }
    if others.len() > MAX_FIGURES {
        parts.push(count_of(others.len() - MAX_FIGURES, "more figure"));
    }
    if !materials.is_empty() {
        parts.push(format!("{} of the bill of materials", count_of(materials.len(), "item")));
    }
    (!parts.is_empty()).then(|| format!("**Cluster:** {}", parts.join("; ")))
}

fn of_group(comparison: &Comparison, group: &Group) -> String {
    let change = group.change;
    let mut line = format!("**{}**", prose(&group.title()));
    if change.impact != Impact::None && !change.is_unchecked {
        line += &format!(" ({})", change.impact.as_str());
    }
    line += &place(group);

    // The top of the comment has the reasons that are effects of the rollout.
    let is_new = |why: &&str| {
        !comparison.effects().iter().any(|effect| effect.text.eq_ignore_ascii_case(why))
    };
    let mut details = details(change);
    details.extend(change.why.filter(is_new).map(prose));
    if details.is_empty() { line } else { format!("{line}: {}", details.join("; ")) }
}

fn place(group: &Group) -> String {
    group.line.map_or(String::new(), |line| format!(" from {}", code(line)))
}

fn details(change: &Change) -> Vec<String> {
    match &change.what {
        ChangeKind::Added { .. } => vec!["added".into()],
        ChangeKind::Removed => vec!["removed".into()],
        ChangeKind::Derived => Vec::new(),
        ChangeKind::Fields { renamed_from: Some(name), fields } => {
            [vec![format!("renamed from {}", prose(name))], of_fields(fields)].concat()
        }
        ChangeKind::Fields { fields, .. } if change.id().is_some() => of_fields(fields),
        ChangeKind::Fields { fields, .. } if !change.path().is_switch_configuration() => {
            of_fields(fields)
        }
        ChangeKind::Fields { fields: rows, .. } => of_rows(rows),
        ChangeKind::Lines { rows, .. } if !rows.is_empty() => of_rows(rows),
        ChangeKind::Lines { pieces, .. } => vec![of_pieces(pieces)],
    }
}

/// The rows that a table or a switch gains or loses are only counted.
fn of_rows(rows: &[Field]) -> Vec<String> {
    let new = rows.iter().filter(|row| row.old.is_none()).count();
    let removed = rows.iter().filter(|row| row.new.is_none()).count();
    let is_changed = |row: &&Field| row.old.is_some() && row.new.is_some();
    let changed = Vec::from_iter(rows.iter().filter(is_changed).cloned());

    [counts(new, removed, "row"), of_fields(&changed)].concat()
}

fn counts(new: usize, removed: usize, noun: &str) -> Vec<String> {
    let mut parts = Vec::new();
    for (count, adjective) in [(new, "new"), (removed, "removed")] {
        if count > 0 {
            parts.push(count_of(count, &format!("{adjective} {noun}")));
        }
    }
    parts
}

fn of_pieces(pieces: &[Piece]) -> String {
    let removed: usize = pieces.iter().map(|piece| piece.old.lines().count()).sum();
    let new: usize = pieces.iter().map(|piece| piece.new.lines().count()).sum();

    let only_gains_or_loses = removed == 0 || new == 0;
    match pieces {
        [] => "too many lines change".into(),
        _ if only_gains_or_loses || removed + new > MAX_ITEMS => {
            counts(new, removed, "line").join(", ")
        }
        [Piece { old, new: text, .. }] if (removed, new) == (1, 1) => {
            of_values(old.trim_end(), text.trim_end())
        }
        _ => items(&changed_lines(pieces)),
    }
}

fn of_fields(fields: &[Field]) -> Vec<String> {
    let (told, omitted) = differences(fields);
    let mut parts = Vec::from_iter(told.iter().take(MAX_ITEMS).map(of_field));

    let more = omitted + told.len() - parts.len();
    if more > 0 {
        parts.push(count_of(more, "more field"));
    }
    parts
}

fn of_field(field: &Told) -> String {
    let change = match &field.difference {
        Difference::Values(old, new) if old == "–" && is_long_json(new) => "is added".into(),
        Difference::Values(old, new) if new == "–" && is_long_json(old) => "is removed".into(),
        Difference::Values(old, new) => of_values(old, new),
        Difference::Members(removed, added) => of_members(removed, added),
        Difference::Lines(lines) => items(lines),
    };

    // The way to a container is long, and the same for all of its fields.
    let start = field.path.find(".containers[").map_or(0, |dot| dot + 1);
    format!("{}{} {change}", code(&field.path[start..]), field.more)
}

fn is_long_json(text: &str) -> bool {
    text.starts_with(['{', '[']) && text.len() > MAX_VALUE_LEN
}

/// Of two long values, only the words that differ fit.
fn of_values(old: &str, new: &str) -> String {
    let [before, after] =
        [old, new].map(|text| Vec::from_iter(text.split_whitespace().map(str::to_owned)));
    let (removed, added) = (super::without(&before, &after), super::without(&after, &before));

    if old.len().max(new.len()) <= MAX_VALUE_LEN {
        return format!("{} → {}", value(old), value(new));
    }

    let has_common_words = removed.len() < before.len();
    let differing = Vec::from_iter(removed.iter().chain(&added));
    let fit = !differing.is_empty() && differing.iter().all(|word| word.len() <= MAX_VALUE_LEN);
    if has_common_words && fit {
        return of_members(&removed, &added);
    }

    // A few equal characters show where the difference is.
    let equal = old.chars().zip(new.chars()).take_while(|(a, b)| a == b).count();
    let [old, new] = [old, new].map(|text| match equal.saturating_sub(MAX_VALUE_LEN / 4) {
        0 => value(text),
        skipped => value(&format!("…{}", String::from_iter(text.chars().skip(skipped)))),
    });
    format!("{old} → {new}")
}

fn of_members(removed: &[String], added: &[String]) -> String {
    let mut parts = Vec::new();
    for (verb, members) in [("loses", removed), ("gains", added)] {
        if !members.is_empty() {
            parts.push(format!("{verb} {}", items(members)));
        }
    }
    parts.join(", and ")
}

fn items(all: &[String]) -> String {
    let mut parts = Vec::from_iter(all.iter().take(MAX_ITEMS).map(|item| value(item)));
    if all.len() > MAX_ITEMS {
        parts.push("…".into());
    }
    parts.join(", ")
}

fn value(text: &str) -> String {
    match text.char_indices().nth(MAX_VALUE_LEN) {
        _ if text.is_empty() => "empty".into(),
        // This dash stands for a missing value.
        _ if text == "–" => text.into(),
        Some((end, _)) => code(&format!("{}…", &text[..end])),
        None => code(text),
    }
}
