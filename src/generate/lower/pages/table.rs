//! A Markdown table that stays short, and links that always lead to a file.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use rustc_hash::FxHashMap;

use crate::support::base::names::{count_of, grouped, list_of};

const MOST_ROWS: usize = 25;

/// The files to which a page may link. Outside a bundle, there are none.
#[derive(Default)]
pub(crate) struct Files(pub BTreeSet<String>);

impl Files {
    pub fn has(&self, target: &str) -> bool {
        self.0.contains(target.split('#').next().unwrap_or(target))
    }

    /// The text alone if the bundle lacks the file.
    pub fn link(&self, text: &str, target: &str) -> String {
        if self.has(target) {
            format!("[{text}]({})", target.replace(' ', "%20"))
        } else {
            text.to_owned()
        }
    }

    /// The first file of a directory that says something about its contents.
    pub fn first_in(&self, directory: &str) -> &str {
        let inside = self.0.range(directory.to_owned()..);
        let mut inside = inside.take_while(|path| path.starts_with(directory));
        inside.find(|path| !path.ends_with("/kustomization.yaml")).map_or("", String::as_str)
    }
}

/// The first cell names a row. A heading that starts with `>` is aligned to the right.
pub(crate) struct Table {
    headings: Vec<String>,
    /// The names of the equal rows, and their other cells.
    rows: Vec<(Vec<String>, Vec<String>)>,
    positions: FxHashMap<Vec<String>, usize>,
}

impl Table {
    pub fn new<S: ToString>(headings: impl IntoIterator<Item = S>) -> Self {
        let headings = headings.into_iter().map(|heading| heading.to_string()).collect();
        Self { headings, rows: Vec::new(), positions: FxHashMap::default() }
    }

    /// Adds a row, or only its name to an equal row.
    pub fn merge(&mut self, name: String, cells: Vec<String>) {
        match self.positions.get(&cells) {
            Some(position) => self.rows[*position].0.push(name),
            None => {
                self.positions.insert(cells.clone(), self.rows.len());
                self.push(name, cells);
            }
        }
    }

    pub fn push(&mut self, name: String, cells: Vec<String>) {
        self.rows.push((vec![name], cells));
    }

    /// Replaces the last rows of a long table with their number.
    pub fn shorten(&mut self, files: &Files) {
        if self.rows.len() <= MOST_ROWS {
            return;
        }

        let omitted: usize = self.rows.drain(MOST_ROWS - 1..).map(|(names, _)| names.len()).sum();
        let source = files.link("plan.json", "plan.json");
        let name = format!("{} more, in {source}", grouped(omitted as i128));
        self.push(name, vec![String::new(); self.headings.len() - 1]);
    }

    /// `noun` names what the rows are. A table without rows has no text, and an empty column is
    /// omitted.
    pub fn text(&self, noun: &str) -> String {
        if self.rows.is_empty() {
            return String::new();
        }

        let is_filled = |column: &usize| self.rows.iter().any(|(_, it)| !it[*column].is_empty());
        let columns = Vec::from_iter((0..self.headings.len() - 1).filter(is_filled));

        let mut out = String::from("\n|");
        let mut rule = String::from("|");
        for heading in [0].into_iter().chain(columns.iter().map(|column| column + 1)) {
            let heading = &self.headings[heading];
            let _ = write!(out, " {} |", heading.trim_start_matches('>'));
            rule += if heading.starts_with('>') { "---:|" } else { "---|" };
        }
        let _ = writeln!(out, "\n{rule}");

        for (names, cells) in &self.rows {
            let _ = write!(out, "| {} |", cell(&names_text(names, noun)));
            for column in &columns {
                let _ = write!(out, " {} |", cell(&cells[*column]));
            }
            out.push('\n');
        }
        out
    }
}

fn names_text(names: &[String], noun: &str) -> String {
    match names {
        [first, _, _, _, .., last] => {
            format!("Each of {}: {first} … {last}", count_of(names.len(), noun))
        }
        [_, _, ..] => format!("Each of {}", list_of(names, "and")),
        _ => names.concat(),
    }
}

fn cell(text: &str) -> String {
    if text.is_empty() {
        return "–".into();
    }
    text.replace("\\|", "|").replace('|', "\\|").replace(char::is_control, " ")
}

/// A section, unless it has no text.
pub(crate) fn section(title: &str, text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("\n## {title}\n{text}") }
}
