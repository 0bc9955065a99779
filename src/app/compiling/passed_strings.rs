//! Keeps the strings of `--set` and `--params` out of diagnostics and test failures.
//!
//! They are not in Git, so they can be credentials. Numbers, quantities and names of the design are
//! no strings, and stay.

use std::sync::LazyLock;

use regex::Regex;

use super::CompileArgs;
use crate::generate::Compilation;
use crate::generate::project::{parse_parameters, setting_at};
use crate::support::base::compact::Order as _;
use crate::support::base::text::regex;
use crate::support::base::{Diagnostic, SourceMap, Span, redact};

const HIDDEN: &str = "(hidden)";

/// A longer string is hidden even inside a word, where an interpolation can put it.
const LONGEST_WORD: usize = 5;

pub struct PassedStrings {
    /// The parameters that got a string.
    keys: Vec<String>,
    /// With the longest first, because one can contain another.
    strings: Vec<String>,
}

impl PassedStrings {
    pub fn new(common: &CompileArgs, sources: &SourceMap) -> Self {
        let mut passed = Self { keys: Vec::new(), strings: Vec::new() };
        for (key, text) in settings(common) {
            if !redact::is_amount(&text) && !sources.settings_without_text.contains(&key) {
                passed.strings.extend(strings_in(&text));
                passed.keys.push(key);
            }
        }
        passed.strings.order_by_key(|text| std::cmp::Reverse(text.len()));
        passed
    }

    pub fn hidden_in(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for string in &self.strings {
            text = match string.len() {
                // Such a string can be a word of the sentence itself, unless it is quoted.
                ..=2 => without_quoted(&text, string),
                3..=LONGEST_WORD => without_word(&text, string),
                _ => text.replace(string, HIDDEN),
            };
        }
        text
    }

    /// Must run while the diagnostics still point at the settings, and not at their files.
    pub fn hide_in_messages(&self, c: &mut Compilation) {
        for diagnostic in &mut c.diagnostics {
            // The text of an invalid setting is read as an expression, and its parts are quoted.
            let setting = diagnostic.span().map(|span| c.sources.get(span.file));
            let setting = setting.filter(|source| self.is_setting(&source.name));
            let is_part = |c: char| c.is_alphanumeric() || c == '_';
            let parts = setting.iter().flat_map(|source| source.text.split(|c| !is_part(c)));
            let parts = Vec::from_iter(parts.filter(|part| !redact::is_amount(part)));

            for text in texts_of(diagnostic) {
                *text = self.hidden_in(text);
                for part in &parts {
                    *text = without_quoted(text, part);
                }
            }

            // An edit with a hidden part would damage the design.
            let is_public = |text: &String| self.hidden_in(text) == *text;
            diagnostic.fixes.retain(|fix| {
                is_public(&fix.title) && fix.edits.iter().all(|(_, text)| is_public(text))
            });
        }
    }

    pub fn hide_in_excerpts(&self, sources: &mut SourceMap) {
        let mut spans = Vec::new();
        for (file, source) in sources.iter() {
            if self.is_setting(&source.name) {
                spans.push(Span { file, start: 0, end: source.text.len() as u32 });
            }
            if !source.name.ends_with(".toml") {
                continue;
            }
            for [_, value] in self.keys.iter().filter_map(|key| setting_at(&source.text, key)) {
                spans.push(Span { file, start: value.start as u32, end: value.end as u32 });
            }
        }
        spans.into_iter().for_each(|span| sources.conceal(span));
    }

    fn is_setting(&self, source_name: &str) -> bool {
        let key = source_name.strip_prefix("--set ");
        self.keys.iter().any(|passed| Some(passed.as_str()) == key)
    }
}

/// The settings of the command line. The compilation has reported the unreadable ones.
fn settings(common: &CompileArgs) -> Vec<(String, String)> {
    let mut all = Vec::new();
    for file in &common.params {
        let text = crate::support::disk::read(file).unwrap_or_default();
        all.extend(parse_parameters(file, &text).unwrap_or_default());
    }
    all.extend(common.set.iter().flat_map(|pair| super::options::assignment(pair)));
    all
}

/// The text of a setting, and the strings of the list or the map that it can be.
fn strings_in(text: &str) -> Vec<String> {
    static ITEM: LazyLock<Regex> =
        LazyLock::new(|| regex(r#""((?:[^"\\]|\\.)*)"|([^\s\[\]{}(),="]+)"#));

    let mut strings = vec![text.to_owned()];
    if text.starts_with(['"', '[', '{', '(']) {
        let items = ITEM.captures_iter(text).map(|found| found.extract::<1>().1[0].to_owned());
        strings.extend(items.filter(|item| !redact::is_amount(item)));
    }

    // A message can print a string with its escapes or without them.
    for string in strings.clone() {
        strings.push(string.escape_debug().to_string());
        strings.push(string.replace("\\\"", "\"").replace("\\\\", "\\"));
    }
    strings.retain(|string| !string.is_empty());
    strings
}

fn texts_of(diagnostic: &mut Diagnostic) -> Vec<&mut String> {
    let mut texts = vec![&mut diagnostic.message];
    texts.extend(diagnostic.labels.iter_mut().map(|label| &mut label.text));
    texts.extend(&mut diagnostic.notes);
    texts.extend(&mut diagnostic.help);
    texts
}

fn without_quoted(text: &str, string: &str) -> String {
    let mut text = text.to_owned();
    for [start, end] in [["`", "`"], ["\"", "\""], ["=", "`"]] {
        text = text.replace(&[start, string, end].concat(), &[start, HIDDEN, end].concat());
    }
    text
}

fn without_word(text: &str, word: &str) -> String {
    let whole = regex(&format!(r"\b{{start-half}}{}\b{{end-half}}", regex::escape(word)));
    whole.replace_all(text, HIDDEN).into_owned()
}
