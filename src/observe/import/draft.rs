//! The text of an imported design. Optional lines are commented out if they do not compile.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::support::base::Severity;

struct Line {
    text: String,
    /// The name of its optional group, or an empty string if the line is required.
    group: String,
}

/// An optional group that causes an error.
struct Failure {
    group: String,
    reason: String,
}

impl Failure {
    /// The second part of a group that is named `POOL SETTING`.
    fn setting(&self) -> Option<&str> {
        self.group.split_once(' ').map(|(_, setting)| setting)
    }
}

#[derive(Default)]
pub struct Draft {
    lines: Vec<Line>,
    /// The lists in `nodes.aic`, by name. They hold the values that differ between hosts.
    pub lists: BTreeMap<String, Vec<String>>,
    /// Other files, by name.
    pub files: BTreeMap<String, String>,
}

impl Draft {
    pub fn line(&mut self, text: impl Into<String>) {
        self.optional("", text);
    }

    pub fn optional(&mut self, group: &str, text: impl Into<String>) {
        self.lines.push(Line { text: text.into(), group: group.to_owned() });
    }

    /// Marks the next line as an assumption.
    pub fn assume(&mut self, what: &str) {
        self.line(format!("// Assumed: {}", one_line(what)));
    }

    pub fn append(&mut self, other: Self) {
        self.lines.extend(other.lines);
        self.lists.extend(other.lists);
        self.files.extend(other.files);
    }

    pub fn sources(&self) -> BTreeMap<String, String> {
        let mut files = self.files.clone();
        let text = self.lines.iter().map(|line| format!("{}\n", line.text)).collect();
        files.insert("cluster.aic".into(), text);
        if !self.lists.is_empty() {
            let list = |(name, values): (_, &Vec<String>)| {
                format!("let {name} = [\n{},\n]\n", values.join(",\n"))
            };
            files.insert("nodes.aic".into(), self.lists.iter().map(list).collect());
        }
        files
    }

    /// Compiles the draft, and comments out optional lines until no error refers to one.
    /// `omitted` has the groups that failed before, with the reason.
    /// New failures are added to it.
    pub fn compile(&mut self, omitted: &mut BTreeMap<String, String>) -> Compilation {
        loop {
            self.comment_out(omitted);
            let c = crate::generate::compile(&self.sources(), "cluster.aic", Default::default());
            let mut failures = self.failures(&c).into_iter();
            let Some(first) = failures.next() else { return c };

            // One error can cause the others, but not the same error for another pool.
            for other in failures {
                if first.setting().is_some() && other.setting() == first.setting() {
                    omitted.entry(other.group).or_insert(other.reason);
                }
            }
            omitted.insert(first.group, first.reason);
        }
    }

    fn comment_out(&mut self, omitted: &BTreeMap<String, String>) {
        for Line { text, group } in &mut self.lines {
            if let Some(reason) = omitted.get(group) {
                *text = format!("// Not imported ({}): {text}", one_line(reason));
                group.clear();
            }
        }
    }

    fn failures(&self, c: &Compilation) -> Vec<Failure> {
        let mut failures = Vec::new();
        for error in c.diagnostics.iter().filter(|d| d.severity == Severity::Error) {
            let named = error.labels.iter().find_map(|label| self.group_at(c, label.span));
            if let Some(group) = named.or_else(|| self.fallback()) {
                failures.push(Failure { group, reason: error.message.clone() });
            }
        }
        failures
    }

    fn group_at(&self, c: &Compilation, at: crate::support::base::Span) -> Option<String> {
        let name = &c.sources.get(at.file).name;
        let line = match name.as_str() {
            "cluster.aic" => self.lines.get(c.sources.position(at.file, at.start).line - 1),
            _ => self.lines.iter().find(|line| line.text.contains(&quoted(name))),
        };
        line.map(|line| line.group.clone()).filter(|group| !group.is_empty())
    }

    /// The distribution changes what is valid on many other lines.
    fn fallback(&self) -> Option<String> {
        self.lines.iter().map(|line| &line.group).find(|group| *group == "distribution").cloned()
    }
}

fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ")
}

/// A string literal with exactly this value.
pub fn quoted(text: &str) -> String {
    let mut out = String::from('"');
    for c in text.chars() {
        if c.is_control() || "{}\"\\".contains(c) {
            let _ = write!(out, "\\u{{{:x}}}", u32::from(c));
        } else {
            out.push(c);
        }
    }
    out + "\""
}

pub fn list<T: AsRef<str>>(texts: impl IntoIterator<Item = T>) -> String {
    format!("[{}]", Vec::from_iter(texts.into_iter().map(|text| quoted(text.as_ref()))).join(", "))
}

pub fn map<'a>(entries: impl IntoIterator<Item = (&'a &'a str, &'a &'a str)>) -> String {
    let entries =
        entries.into_iter().map(|(key, value)| format!("{} = {}", quoted(key), quoted(value)));
    format!("{{ {} }}", Vec::from_iter(entries).join(", "))
}

/// Gives out identifiers that are valid and unique.
#[derive(Default)]
pub struct Names {
    taken: std::collections::BTreeSet<String>,
    /// The last number that was appended to each name.
    numbers: BTreeMap<String, usize>,
}

fn identifier(text: &str) -> String {
    let lower = text.to_ascii_lowercase();
    let words = lower.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let short = format!("{:.40}", Vec::from_iter(words).join("_"));
    let name = short.trim_end_matches('_');
    if name.starts_with(|c: char| c.is_ascii_lowercase()) {
        name.to_owned()
    } else {
        format!("n{name}")
    }
}

fn is_reserved(name: &str) -> bool {
    crate::language::lang::stdlib::find(name).is_some()
        || RESERVED.split(' ').any(|word| word == name)
}

impl Names {
    pub fn take(&mut self, wanted: &str) -> String {
        let base = identifier(wanted);
        let number = self.numbers.entry(base.clone()).or_default();
        loop {
            let name = if *number == 0 { base.clone() } else { format!("{base}_{number}") };
            if !is_reserved(&name) && self.taken.insert(name.clone()) {
                return name;
            }
            *number += 1;
        }
    }
}

/// Keywords, and names that have a meaning in expressions.
const RESERVED: &str = "all and any as assert control_plane else false fn for if in index let link \
    name nodes not or param parent self std then true type use where with";
