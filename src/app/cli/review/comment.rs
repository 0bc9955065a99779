//! Renders a review for the terminal, and as one pull request comment that fits a screen.

use std::collections::BTreeSet;

use super::{Step, Verdict, overview};
use crate::compare::report::digest;
use crate::compare::report::markdown::{MARK, MAX_COMMENT_LEN};
use crate::compare::report::text::brief;
use crate::support::base::compact::Order as _;
use crate::support::base::escape::{code, markup, prose};
use crate::support::base::names::{count_of, some_of};
use crate::support::base::text::boundary;

/// With more steps, the table lists the failures first and counts the rest.
const MAX_ROWS: usize = 100;
/// The changed objects get the lines that the rest of the comment leaves of these.
const SCREEN_LINES: usize = 40;
/// The job log has the rest of a step's diagnostics or failed tests.
const MAX_DETAIL_LINES: usize = 12;
/// A section with less space would show nothing useful.
const MIN_SECTION_LEN: usize = 1500;

pub fn text(passes: bool, steps: &[Step]) -> String {
    let mut out = overview::first_reasons(steps).join("\n");
    if !out.is_empty() {
        out += "\n\n";
    }

    for step in steps {
        out += &format!("{:<12}{}: {}\n", step.verdict.as_str(), step.title(), step.summary);
        out += &indented(&step.edits.join("\n"), usize::MAX);
        out.extend(step.wider_access.iter().map(|line| format!("    wider access: {line}\n")));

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
    let mut out = format!("{mark}\n## The aic review{name} {}\n", Verdict::of(passes).as_str());
    out += &overview::reasons(steps);
    out += &overview::markdown(steps);
    out += &overview::rollout(steps);

    let rows = rows(steps);
    out += "\n| Step | Result | Summary |\n|---|---|---|\n";
    out.extend(rows.iter().take(MAX_ROWS).map(String::as_str));

    let space = MAX_COMMENT_LEN.saturating_sub(out.len());
    let mut sections = sections(steps);
    let is_cut = rows.len() > MAX_ROWS || sections.len() > space / MIN_SECTION_LEN;
    sections.truncate(space / MIN_SECTION_LEN);
    for section in &sections {
        out += &section.render(space / sections.len());
    }
    if is_cut {
        out += "\nThe job log has the steps that do not fit in this comment.\n";
    }

    let changes = changed_objects(steps, &out);
    out + &changes
}

/// A folded list of the changes to the bundles, as far as it fits below `above`.
fn changed_objects(steps: &[Step], above: &str) -> String {
    /// The lines that open and close the list.
    const FRAME_LINES: usize = 4;

    let all = overview::lines_of_sites(steps, |step| {
        step.changes.iter().flat_map(digest::lines).collect()
    });
    let free_lines = SCREEN_LINES.saturating_sub(above.lines().count() + FRAME_LINES);

    let (mut list, mut listed) = (String::new(), 0);
    for line in all.iter().take(free_lines) {
        if above.len() + list.len() + line.len() > MAX_COMMENT_LEN {
            break;
        }
        list += &format!("- {line}\n");
        listed += 1;
    }
    if listed == 0 {
        return String::new();
    }

    let mut title = "Changes to the bundle".to_owned();
    if listed < all.len() {
        title += &format!(": the first {listed} of {}", all.len());
    }
    format!("\n<details><summary>{title}</summary>\n\n{list}</details>\n")
}

/// One row for the sites with the same result, with the failures first.
fn rows(steps: &[Step]) -> Vec<String> {
    let mut groups: Vec<Vec<&Step>> = Vec::new();
    let result = |step: &Step| (step.kind, step.verdict, summary(step));
    for step in steps {
        match groups.iter_mut().find(|group| result(group[0]) == result(step)) {
            Some(group) => group.push(step),
            None => groups.push(vec![step]),
        }
    }
    groups.order_by_key(|group| group[0].verdict != Verdict::Failed);

    let mut rows = Vec::new();
    for group in groups {
        let (kind, verdict, summary) = result(group[0]);
        let sites = some_of(&Vec::from_iter(group.iter().map(|step| step.site.clone())));
        let bold = if verdict == Verdict::Passed { "" } else { "**" };
        let [title, summary] = [format!("{kind} {sites}"), summary]
            .map(|text| prose(text.trim_end()).replace('|', "\\|"));
        rows.push(format!("| {title} | {bold}{}{bold} | {summary} |\n", verdict.as_str()));
    }
    rows
}

/// The overview already has the effects of the changes.
fn summary(step: &Step) -> String {
    match step
        .changes
        .as_ref()
        .filter(|comparison| !comparison.changes.is_empty())
        .map(|comparison| comparison.losses.len())
    {
        None => step.summary.clone(),
        Some(_) if step.verdict == Verdict::NotChecked => "the base has errors".into(),
        Some(0) if step.verdict == Verdict::Failed => "see below".into(),
        Some(0) => "nothing to accept".into(),
        Some(losses) if step.verdict == Verdict::Failed => count_of(losses, "loss"),
        Some(losses) => count_of(losses, "loss") + " (accepted)",
    }
}

/// What a step adds to the steps before it.
struct Section {
    title: String,
    details: String,
}

fn sections(steps: &[Step]) -> Vec<Section> {
    let messages = Vec::from_iter(
        steps.iter().flat_map(|step| &step.diagnostics).map(|diagnostic| &diagnostic.message),
    );
    let reasons = overview::reasons(steps);
    let mut steps = Vec::from_iter(steps);
    steps.order_by_key(|step| step.verdict != Verdict::Failed);

    let (mut sections, mut lines) = (Vec::new(), BTreeSet::new());
    for step in steps {
        let mut details = Vec::from_iter(step.details.lines());
        match step.kind {
            super::CHECKS => details.retain(|line| lines.insert(*line)),
            super::TESTS => {
                details.retain(|line| !messages.iter().any(|message| line.contains(*message)))
            }
            _ => {}
        }

        // The top of the comment has the message, so the place and the rule suffice here.
        for line in &mut details {
            if let Some(end) = line.find("]: ")
                && reasons.contains(&prose(line).to_string())
            {
                *line = &line[..=end];
            }
        }

        // Every line for `aic.accept` is needed.
        if !step.is_of_changes() && details.len() > MAX_DETAIL_LINES {
            details.truncate(MAX_DETAIL_LINES);
            details.push("… the job log has the rest");
        }
        let details = details.join("\n");
        if !details.trim().is_empty() {
            sections.push(Section { title: step.title(), details });
        }
    }
    sections
}

impl Section {
    /// Takes about `limit` bytes at most.
    fn render(&self, limit: usize) -> String {
        let head = format!("\n### {}\n\n", markup(&self.title));
        // The rest is for the note about omitted lines.
        let limit = limit.saturating_sub(head.len() + 100);
        head + &indented(&self.details, limit)
    }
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
