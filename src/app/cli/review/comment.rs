//! Renders a review for the terminal, and as one pull request comment within GitHub's size limit.

use super::{Step, Verdict};
use crate::compare::report::markdown::{MARK, MAX_COMMENT_LEN, body};
use crate::compare::report::text::brief;
use crate::support::base::compact::Order as _;
use crate::support::base::escape::{code, markup, prose};
use crate::support::base::text::boundary;

/// With more steps, the table lists the failures first and counts the rest.
const MAX_ROWS: usize = 100;
/// A section with less space would show nothing useful.
const MIN_SECTION_LEN: usize = 1500;

pub fn text(passes: bool, steps: &[Step]) -> String {
    let mut out = String::new();
    for step in steps {
        out += &format!("{:<12}{}: {}\n", step.verdict.as_str(), step.title, step.summary);
        let changes = step.changes.iter().filter(|comparison| !comparison.changes.is_empty());
        let changes = changes.map(|comparison| brief(comparison, false)).collect::<String>();
        out += &indented(format!("{changes}\n{}", step.details).trim_matches('\n'), usize::MAX);
    }
    out + &format!("The review {}.", Verdict::of(passes).as_str())
}

/// `project` is empty at the root of the repository.
pub fn markdown(project: &str, passes: bool, steps: &[Step]) -> String {
    let (mark, name) = match project {
        "" => (MARK.to_owned(), String::new()),
        _ => {
            (format!("<!-- aic diff: {:?} -->", markup(project)), format!(" of {}", code(project)))
        }
    };
    let mut steps = Vec::from_iter(steps);
    steps.order_by_key(|step| step.verdict != Verdict::Failed);
    let rows: String = steps.iter().take(MAX_ROWS).map(|step| row(step)).collect();
    let mut out = format!(
        "{mark}\n## The aic review{name} {}\n\n| Step | Result | Summary \
        |\n|---|---|---|\n{rows}",
        Verdict::of(passes).as_str()
    );
    let space = MAX_COMMENT_LEN.saturating_sub(out.len());
    let mut sections = Vec::from_iter(steps.iter().map(|step| (*step, section(step, space))));
    sections.retain(|(_, text)| !text.is_empty());
    let is_cut = steps.len() > MAX_ROWS || sections.len() > space / MIN_SECTION_LEN;
    sections.truncate(space / MIN_SECTION_LEN);
    share(space, &mut sections);
    out.extend(sections.into_iter().map(|(_, text)| text));
    out + if is_cut { "\nThe job log has the steps that do not fit in this comment.\n" } else { "" }
}

/// Shortens the longest sections until all fit.
fn share(mut space: usize, sections: &mut [(&Step, String)]) {
    let mut by_length = Vec::from_iter(sections);
    by_length.order_by_key(|(_, text)| std::cmp::Reverse(text.len()));
    while let Some((step, text)) = by_length.pop() {
        let limit = space / (by_length.len() + 1);
        if text.len() > limit {
            *text = section(step, limit);
        }
        space = space.saturating_sub(text.len());
    }
}

fn row(step: &Step) -> String {
    let bold = if step.verdict == Verdict::Passed { "" } else { "**" };
    let [title, summary] = [&step.title, &step.summary].map(|text| prose(text).replace('|', "\\|"));
    format!("| {title} | {bold}{}{bold} | {summary} |\n", step.verdict.as_str())
}

fn section(step: &Step, limit: usize) -> String {
    let changes = step.changes.as_ref().filter(|c| !c.changes.is_empty() || !c.cluster.is_empty());
    if changes.is_none() && step.details.is_empty() {
        return String::new();
    }
    let head = format!("\n### {}\n\n", markup(&step.title));
    // The rest is for the notes about omitted lines.
    let limit = limit.saturating_sub(head.len() + 200);
    let details = indented(&step.details, if changes.is_some() { limit / 2 } else { limit });
    let mut out = head;
    if let Some(changes) = changes {
        let left = limit.saturating_sub(out.len() + details.len());
        let text = Some(body(changes, left * 9 / 10)).filter(|text| text.len() <= left + 100);
        out +=
            &format!("{}\n", text.unwrap_or_else(|| "Run `aic diff` to see the changes.\n".into()));
    }
    out + &details
}

/// Markdown shows indented lines as they are.
fn indented(text: &str, limit: usize) -> String {
    let all: String = text
        .trim_end()
        .split_terminator(['\n', '\r'])
        .map(|line| format!("    {line}\n"))
        .collect();
    match all.len() > limit {
        true => format!("{}\n    … the job log has the rest\n", &all[..boundary(&all, limit)]),
        false => all,
    }
}
