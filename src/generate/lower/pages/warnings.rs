//! The first page's list of the warnings that the design neither fixes nor allows.

use std::collections::BTreeMap;

use super::table::{Files, Table, section as titled};
use crate::generate::Compilation;
use crate::rules;
use crate::support::base::Severity;
use crate::support::base::escape::{self, prose};
use crate::support::base::names::capitalised;

/// The rows have no line numbers, so that moving a declaration does not change the page.
pub(super) fn section(c: &Compilation, files: &Files) -> String {
    let mut by_rule = BTreeMap::<&str, Vec<&str>>::new();
    for warning in c.diagnostics.iter().filter(|found| found.severity == Severity::Warning) {
        by_rule.entry(warning.code).or_default().push(&warning.message);
    }

    let mut table = Table::new(["Rule", "Warning"]);
    for (code, mut messages) in by_rule {
        messages.sort_unstable();
        let mut text = as_text(&capitalised(messages[0])) + ".";
        if messages.len() > 1 {
            text += &format!(" The rule reports {} more.", messages.len() - 1);
        }

        let name = rules::find(code).map(|rule| format!(" `{}`", rule.name));
        table.push(code.to_owned() + &name.unwrap_or_default(), vec![text]);
    }
    table.shorten(files);

    let text = table.text("rule");
    if text.is_empty() {
        return text;
    }
    titled(
        "Open warnings",
        &format!("\n`aic check` shows where each is, and how to fix it.\n{text}"),
    )
}

/// A message can quote the user's text, which must not become a link or markup.
fn as_text(message: &str) -> String {
    let mut out = String::new();
    for (index, part) in message.split('`').enumerate() {
        out += &if index % 2 == 0 || part.is_empty() { prose(part) } else { escape::code(part) };
    }
    out
}
