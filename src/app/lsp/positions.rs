//! Converts between byte offsets and LSP positions, which use 0-based lines and UTF-16 columns.

use std::ops::RangeInclusive;

use gen_lsp_types::{Position, Range, TextEdit};
use serde_json::Value;

use crate::support::base::{SourceMap, Span};

/// Converts a span to an LSP range.
pub fn range(sources: &SourceMap, span: Span) -> Range {
    let position = |offset: u32| {
        let start = sources.line_start(span.file, offset);
        let column = utf16(sources.text(Span { start, end: offset, ..span }));
        Position::new(sources.position(span.file, start).line as u32 - 1, column as u32)
    };
    Range::new(position(span.start), position(span.end.max(span.start)))
}

/// Converts a span in `text` to an LSP range, without a source map.
pub fn text_range(text: &str, span: Span) -> Range {
    Range::new(position(text, span.start as usize), position(text, span.end as usize))
}

fn position(text: &str, offset: usize) -> Position {
    let before = text.get(..offset.min(text.len())).unwrap_or("");
    // Counting bytes instead of characters allows vectorization.
    let line = before.bytes().filter(|byte| *byte == b'\n').count();
    let column = utf16(before.rsplit('\n').next().unwrap_or(""));
    Position::new(line as u32, column as u32)
}

/// The length of a string in UTF-16 code units.
pub fn utf16(text: &str) -> usize {
    text.chars().map(char::len_utf16).sum()
}

/// Converts an LSP position to a byte offset.
pub fn offset(text: &str, position: &Value) -> u32 {
    let number = |name: &str| position[name].as_u64().unwrap_or(0) as usize;
    let start: usize = text.split_inclusive('\n').take(number("line")).map(str::len).sum();
    let line = text[start.min(text.len())..].split('\n').next().unwrap_or("");
    (start + bytes_of(line, number("character"))) as u32
}

/// The byte length of the first `units` UTF-16 code units of a line.
fn bytes_of(line: &str, units: usize) -> usize {
    let mut passed = 0;
    let begins_before = |c: &char| {
        let before = passed < units;
        passed += c.len_utf16();
        before
    };
    line.chars().take_while(begins_before).map(char::len_utf8).sum()
}

/// The start and end byte offsets of an LSP range.
pub fn offsets(text: &str, range: &Value) -> [usize; 2] {
    ["start", "end"].map(|end| offset(text, &range[end]) as usize)
}

/// The lines that an LSP range covers.
pub fn lines(range: &Value) -> RangeInclusive<usize> {
    let line = |end: &str| range[end]["line"].as_u64().unwrap_or(0) as usize;
    line("start")..=line("end")
}

/// Builds an LSP `TextEdit`.
pub fn edit(range: Range, new: &str) -> TextEdit {
    TextEdit::new(range, new.to_owned())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn columns_are_utf_16() {
        let text = "a\n😀b = 1\n";
        let at = text.find('b').unwrap();
        assert_eq!(position(text, at), Position::new(1, 2));
        assert_eq!(offset(text, &json!({ "line": 1, "character": 2 })), at as u32);
        assert_eq!(offset(text, &json!({ "line": 9, "character": 9 })), text.len() as u32);
    }
}
