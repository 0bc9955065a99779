//! The input of a reader.

use std::sync::LazyLock;

use serde_json::Value as Json;

use super::facts::{Fact, Value};
use crate::support::base::{FileId, Span};

/// A file, or a part of a file.
#[derive(Clone, Copy)]
pub struct Input<'a> {
    pub file: FileId,
    pub name: &'a str,
    /// The contents of the whole file.
    pub whole: &'a str,
    /// The part to read.
    pub text: &'a str,
    /// The host and the label of a section.
    pub host: &'a str,
    pub label: &'a str,
    /// The command after the prompt, if the file has it.
    pub command: &'a str,
    /// If prefixes were removed from `whole`, where its pieces are in the file.
    pub origins: &'a [Origin],
    /// Whether to keep only what `aic verify` needs.
    pub is_brief: bool,
}

/// Starts the lines `host NAME`, `run LABEL` and `exit STATUS` that the acceptance scripts write.
pub const MARKER: &str = "### aic 1 ";

pub(super) use crate::support::base::text::regex;

/// The number at the start of a text. Accepts a decimal comma.
pub fn number(text: &str) -> Option<f64> {
    let mut parts = text.trim().split(|c: char| !c.is_ascii_digit() && c != '.' && c != ',');
    parts.next()?.replace(',', ".").parse().ok()
}

/// The value of the first line of the form `key: value`.
pub fn field<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    text.lines().find_map(|line| {
        Some(line.trim_start().strip_prefix(key)?.trim_start().strip_prefix(':')?.trim())
    })
}

impl<'a> Input<'a> {
    pub fn new(file: FileId, name: &'a str, text: &'a str) -> Self {
        let (host, label, command, origins, is_brief) = Default::default();
        Self { file, name, whole: text, text, host, label, command, origins, is_brief }
    }

    /// The sections of a script's output.
    pub fn sections(&self) -> Vec<Section<'a>> {
        let mut sections = Vec::<Section>::new();
        let mut host = "";
        for part in self.text.split(MARKER) {
            let (line, text) = part.split_once('\n').unwrap_or((part, &part[part.len()..]));
            match line.trim_end().split_once(' ') {
                Some(("host", name)) => host = name,
                Some(("run", label)) => sections
                    .push(Section { input: Self { text, host, label, ..*self }, exit_code: None }),
                // Without its line break, the code may have lost digits.
                Some(("exit", code)) if part.contains('\n') => {
                    if let Some(section) = sections.last_mut() {
                        section.exit_code = code.parse().ok();
                    }
                }
                _ => {}
            }
        }
        sections
    }

    /// A fact that the slice `at` of this input shows.
    pub fn fact(&self, at: &str, value: Value) -> Fact {
        Fact {
            host: self.host.into(),
            label: self.label.into(),
            at: self.span(at),
            value,
            is_partial: false,
            may_be_cut: false,
            is_mirrored: false,
        }
    }

    /// Whether the output was shortened, filtered or limited to some GPUs.
    pub fn may_omit_gpus(&self) -> bool {
        self.is_shortened() || contains_any(self.command, &["|", " -i", "--id"])
    }

    /// Whether some line stands for omitted lines.
    pub fn is_shortened(&self) -> bool {
        static MARKS: LazyLock<regex::Regex> = LazyLock::new(|| regex(r"\.\.\.|…|truncated|snip"));
        MARKS.is_match(self.text) && self.text.lines().any(is_elision)
    }

    /// Whether the section is a test instead of a query for facts.
    pub fn is_test(&self) -> bool {
        !self.label.starts_with("facts")
    }

    /// The first line that contains one of the texts.
    pub fn line_with(&self, texts: &[&str]) -> Option<&'a str> {
        let at = texts.iter().filter_map(|text| self.text.find(text)).min()?;
        let start = self.text[..at].rfind('\n').map_or(0, |newline| newline + 1);
        self.text[start..].lines().next().map(str::trim)
    }

    /// The first JSON object, and the line that contains `key`. Records an error if it is
    /// incomplete.
    pub fn json(&self, key: &str, observed: &mut super::Observed) -> Option<(Json, &'a str)> {
        let at = self.text.matches(key).next()?;
        let opening = if self.text.trim_start().starts_with('[') { '[' } else { '{' };
        let text = &self.text[self.text.find(opening)?..];

        let Ok(value) = serde_json::Deserializer::from_str(text).into_iter().next()? else {
            observed.doubt(self, at, "the JSON is truncated or invalid");
            return None;
        };
        Some((value, at))
    }

    /// The span of a slice of the file.
    pub fn span(&self, part: &str) -> Span {
        let start = (part.as_ptr() as usize).saturating_sub(self.whole.as_ptr() as usize);
        let start = start.min(self.whole.len());
        let end = (start + part.len()).min(self.whole.len());

        // The end follows the last byte, so that it excludes a removed prefix after it.
        let first = self.offset_in_file(start as u32);
        let end = if end > start { self.offset_in_file(end as u32 - 1) + 1 } else { first };
        Span { file: self.file, start: first, end }
    }

    fn offset_in_file(&self, offset: u32) -> u32 {
        let before = self.origins.partition_point(|origin| origin.in_text <= offset);
        match self.origins[..before].last() {
            Some(origin) => offset - origin.in_text + origin.in_file,
            None => offset,
        }
    }
}

/// A whole text as a number, with an optional unit.
pub fn measure(text: &str, units: &[&str]) -> Option<f64> {
    let digits = units.iter().find_map(|unit| text.strip_suffix(unit)).unwrap_or(text).trim();
    digits.starts_with(|c: char| c.is_ascii_digit()).then(|| digits.parse().ok())?
}

/// Whether a line stands for omitted lines.
pub fn is_elision(line: &str) -> bool {
    let text = line.trim().trim_matches(['[', ']', '<', '>', '(', ')', '#', ' ']);
    text.starts_with("...") || text.starts_with('…') || text.contains("truncated") || text == "snip"
}

/// Where a piece of a cleaned text starts.
pub struct Origin {
    pub in_text: u32,
    pub in_file: u32,
}

/// The output of one command of the acceptance scripts.
pub struct Section<'a> {
    pub input: Input<'a>,
    /// It is missing if the file is truncated.
    pub exit_code: Option<i32>,
}

pub fn contains_any(text: &str, parts: &[&str]) -> bool {
    parts.iter().any(|part| text.contains(part))
}

pub fn starts_with_digit(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_digit())
}

/// The lines with their line breaks. A last line without one may be truncated, and is left out.
pub fn whole_lines(text: &str) -> impl Iterator<Item = &str> {
    text.split_inclusive('\n').filter(|line| line.ends_with('\n'))
}

/// The elements of a JSON array. Other values have none.
pub fn elements(value: &Json) -> &[Json] {
    value.as_array().map_or(&[], Vec::as_slice)
}
