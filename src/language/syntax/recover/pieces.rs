//! Splits invalid source text into pieces that can be parsed separately.

use super::Part;
use crate::language::syntax::is_word_char;
use crate::language::syntax::lexer::{code_bytes, depth_after};

/// Splits `part` at separators outside brackets. At the top level, also splits before each
/// declaration that starts in column one.
pub(super) fn pieces(text: &str, part: Part) -> Vec<(usize, usize)> {
    let mut state = State { text, part, depth: 0, continues: false };
    let bytes = code_bytes(text, part.from, part.to);
    let ends = bytes.filter(|(at, byte)| state.ends_at(*at, *byte)).map(|(at, _)| at);
    let mut pieces = Vec::new();
    let (mut from, mut scanned) = (part.from, part.from);
    for end in ends.chain([part.to]) {
        // Resume at `scanned` so that long runs of empty lines take linear time.
        if has_item(&text[scanned..end]) {
            pieces.push((from, end));
            from = end;
        }
        scanned = end;
    }
    pieces
}

/// The splitter's state at the current byte.
struct State<'a> {
    text: &'a str,
    part: Part,
    /// Number of open brackets.
    depth: usize,
    /// Whether the item continues on the next line.
    continues: bool,
}

impl State<'_> {
    /// Advances over one byte and returns whether an item can end there.
    fn ends_at(&mut self, at: usize, byte: u8) -> bool {
        self.depth = depth_after(self.depth, byte);
        let is_unclosed = self.depth > 0 && byte == b'\n' && ends_at_top(self.text, at, self.part);
        if is_unclosed {
            self.depth = 0;
        }
        if !byte.is_ascii_whitespace() {
            self.continues = self.depth == 0 && continues_on_next_line(self.text, at, self.part.to);
        }
        let ends_line = byte == b'\n' && (is_unclosed || !self.continues);
        self.depth == 0 && (byte == b',' || ends_line)
    }
}

/// Whether a top-level declaration starts after `line_end`, regardless of open brackets.
fn ends_at_top(text: &str, line_end: usize, part: Part) -> bool {
    part.parent.is_none() && line_end + 1 < part.to && starts_declaration(text, line_end + 1)
}

/// Whether the line at `at` starts a declaration in column one: a doc comment, an `@allow`, or a
/// word followed by another word, `{` or `:`.
fn starts_declaration(text: &str, at: usize) -> bool {
    let line = text[at..].lines().next().unwrap_or("");
    line.starts_with("@allow") || line.starts_with("///") || starts_head(line)
}

fn starts_head(line: &str) -> bool {
    let rest = line.trim_start_matches(is_word_char).trim_start();
    starts_word(line) && (starts_word(rest) || rest.starts_with(['{', ':']))
}

fn starts_word(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_lowercase() || c == '_')
}

/// Whether the piece contains anything except comments and `@allow` attributes.
fn has_item(piece: &str) -> bool {
    piece.lines().map(str::trim).any(|line| !line.is_empty() && !is_comment_or_allow(line))
}

fn is_comment_or_allow(line: &str) -> bool {
    line.starts_with("//") || line.starts_with("@allow") && line.ends_with(')')
}

/// Whether the item continues on the next line if the symbol at `at` ends the current line.
fn continues_on_next_line(text: &str, at: usize, end: usize) -> bool {
    let bytes = text.as_bytes();
    match bytes[at] {
        b'=' => starts_value_on_next_line(text, at + 1, end),
        b'+' | b'*' | b'/' | b'-' => bytes.get(at + 1).is_none_or(|next| *next != b'/'),
        _ => false,
    }
}

/// Whether the line after a trailing `=` looks like a value and not like the next item.
fn starts_value_on_next_line(text: &str, at: usize, end: usize) -> bool {
    let Some((rest, below)) = text[at..end].split_once('\n') else { return false };
    let next = below.lines().next().unwrap_or("").trim();
    rest.trim().is_empty() && !next.is_empty() && !next.starts_with('}') && !is_item(next)
}

fn is_item(line: &str) -> bool {
    line.contains(" = ") || line.contains('{') || line.contains(" : ")
}

/// The first `{` of a piece outside strings and other brackets.
pub(super) fn body_start(text: &str, from: usize, to: usize) -> Option<usize> {
    let mut depth = 0_usize;
    for (at, byte) in code_bytes(text, from, to) {
        match byte {
            b'{' if depth == 0 => return Some(at),
            b'[' | b'(' => depth += 1,
            b']' | b')' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    None
}

/// The `}` that closes the `{` at `open`.
pub(super) fn closing(text: &str, open: usize, to: usize) -> Option<usize> {
    let mut depth = 0;
    let closes = |(_, byte): &(usize, u8)| {
        depth = depth_after(depth, *byte);
        depth == 0 && *byte == b'}'
    };
    code_bytes(text, open, to).find(closes).map(|(at, _)| at)
}

/// Whether there are more `{` than `}`, including braces in strings and parentheses.
pub(super) fn braces_are_open(text: &str) -> bool {
    let code = text.lines().map(|line| line.split("//").next().unwrap_or(""));
    code.map(opened_braces).sum::<i64>() > 0
}

fn opened_braces(line: &str) -> i64 {
    line.matches('{').count() as i64 - line.matches('}').count() as i64
}

/// Returns the closing character for the innermost bracket that is open at the end of `text`.
pub(super) fn open_bracket(text: &str) -> Option<char> {
    let mut open = Vec::new();
    for (_, byte) in code_bytes(text, 0, text.len()) {
        match byte {
            b'(' => open.push(')'),
            b'[' => open.push(']'),
            b'{' => open.push('}'),
            b')' | b']' | b'}' => drop(open.pop()),
            _ => {}
        }
    }
    open.pop()
}

/// Whether more brackets open than close.
pub(super) fn unbalanced(text: &str) -> bool {
    code_bytes(text, 0, text.len()).map(|(_, byte)| depth_delta(byte)).sum::<i32>() > 0
}

fn depth_delta(byte: u8) -> i32 {
    match byte {
        b'{' | b'[' | b'(' => 1,
        b'}' | b']' | b')' => -1,
        _ => 0,
    }
}
