//! Document, range and on-type formatting with `aic fmt`. Only changed lines are sent, so the
//! cursor does not move.

use std::ops::{Range, RangeInclusive};

use gen_lsp_types::TextEdit;
use serde_json::Value;
use similar::{DiffOp, DiffTag};

use super::positions::{edit, lines, offset, text_range};
use super::{Server, outline};
use crate::support::base::{FileId, Span};

/// Returns the edits that turn `old` into `new`, each with the line range that it replaces.
pub fn edits(old: &str, new: &str) -> Vec<(Range<usize>, TextEdit)> {
    let [before, after]: [Vec<&str>; 2] =
        [old, new].map(|text| text.split_inclusive('\n').collect());
    let diff = crate::support::base::diff::operations(&before, &after);
    let changes = diff.iter().filter(|change| change.tag() != DiffTag::Equal);
    let replaced = |change: &DiffOp| {
        let (lines, new) = (change.old_range(), after[change.new_range()].concat());
        let range = text_range(old, span_of(&before, &lines));
        (lines, edit(range, &new))
    };
    changes.map(replaced).collect()
}

/// The byte span of a line range.
fn span_of(all: &[&str], lines: &Range<usize>) -> Span {
    let start = length(&all[..lines.start]);
    Span { file: FileId::default(), start, end: start + length(&all[lines.clone()]) }
}

fn length(lines: &[&str]) -> u32 {
    lines.iter().map(|line| line.len()).sum::<usize>() as u32
}

/// Returns the formatting edits whose lines satisfy `wanted`.
fn formatted(
    server: &Server,
    params: &Value,
    wanted: impl Fn(&str, &Range<usize>) -> bool,
) -> Option<Vec<TextEdit>> {
    let text = server.text(params)?;
    let changes = edits(&text, &crate::language::format::format(&text)).into_iter();
    Some(changes.filter(|(lines, _)| wanted(&text, lines)).map(|(_, edit)| edit).collect())
}

/// Formats the whole document.
pub fn format_document(server: &Server, params: &Value) -> Option<Vec<TextEdit>> {
    formatted(server, params, |_, _| true)
}

/// Formats the selected lines.
pub fn format_range(server: &Server, params: &Value) -> Option<Vec<TextEdit>> {
    let selected = lines(&params["range"]);
    formatted(server, params, |_, lines| is_selected(lines, &selected))
}

/// Whether an edit overlaps the selection. An insertion counts as part of the following line.
fn is_selected(lines: &Range<usize>, selected: &RangeInclusive<usize>) -> bool {
    lines.start <= *selected.end() && *selected.start() < lines.end.max(lines.start + 1)
}

/// Formats a declaration after the user types `}`, or the previous line after a newline. The new
/// line is left unchanged because the user is still typing it.
pub fn format_on_type(server: &Server, params: &Value) -> Option<Vec<TextEdit>> {
    let cursor = params["position"]["line"].as_u64().unwrap_or(0) as usize;
    if params["ch"] == "\n" {
        return formatted(server, params, |_, lines| lines.end == cursor);
    }
    formatted(server, params, |text, lines| {
        lines.end <= cursor + 1
            && first_line(text, offset(text, &params["position"])) <= lines.start
    })
}

/// The first line of the item that ends at `at`, or else the line that contains `at`.
fn first_line(text: &str, at: u32) -> usize {
    let items = outline::items(text);
    let around = outline::items_around(&items, at);
    let closed = around.iter().find(|item| item.span.end == at);
    text[..closed.map_or(at, |item| item.span.start) as usize].matches('\n').count()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_lines_that_differ_are_sent() {
        let changes = edits("a\nb\nc", "a\nB\nc\n");
        let texts: Vec<&str> = changes.iter().map(|(_, edit)| &*edit.new_text).collect();
        assert_eq!(texts, ["B\nc\n"]);
        assert_eq!(
            crate::app::lsp::to_json(changes[0].1.range),
            json!({ "start": { "line": 1, "character": 0 }, "end": { "line": 2, "character": 1 } })
        );
    }
}
