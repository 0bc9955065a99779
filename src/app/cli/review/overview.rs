//! The top of a review: why it fails, what changes, what opens, and what is lost or restarts.

use std::collections::BTreeMap;

use super::Step;
use crate::compare::report::markdown::statements;

use crate::support::base::escape::{code, prose};
use crate::support::base::names::{count_of, some_of};

/// Four such lists leave most of a comment for the details.
const MAX_LIST_LEN: usize = 6000;
const MAX_ALIKE: usize = 5;
const MAX_REASONS: usize = 5;

pub fn reasons(steps: &[Step]) -> String {
    let items =
        String::from_iter(first_reasons(steps).iter().map(|line| format!("- {}\n", prose(line))));
    if items.is_empty() { items } else { format!("\n{items}") }
}

/// The first reason of each failed step. The sections below have the others.
pub fn first_reasons(steps: &[Step]) -> Vec<String> {
    let mut lines = Vec::new();
    for step in steps.iter().filter(|step| step.verdict == super::Verdict::Failed) {
        let of_step = format!("{}: {}: {}", step.title(), step.summary, step.details);
        let reason = step.reasons.first().unwrap_or(&of_step).lines().next().unwrap_or_default();

        // An error of the design also fails its tests.
        let failed = steps.iter().filter(|step| step.verdict == super::Verdict::Failed);
        let mut errors = failed.flat_map(|step| &step.diagnostics);
        if step.kind == super::TESTS && errors.any(|error| reason.contains(&error.message)) {
            continue;
        }

        let mut line = format!("{reason:.400}");
        if step.reasons.len() > 1 {
            line += &format!(" ({} below)", count_of(step.reasons.len() - 1, "more reason"));
        }
        if lines.len() < MAX_REASONS && !lines.contains(&line) {
            lines.push(line);
        }
    }
    lines
}

pub fn markdown(steps: &[Step]) -> String {
    let sentences =
        |lines: &[String]| Vec::from_iter(lines.iter().map(|line| prose(line).to_string()));
    let mut out = section("What changes", list(steps, |step| sentences(&step.edits)));
    out += &section("New or wider access", list(steps, |step| sentences(&step.wider_access)));

    // Many losses must not push the restarts out of the comment.
    let [losses, others] = [0, 1].map(|part| {
        list(steps, |step| {
            step.changes.iter().flat_map(|it| statements(it)[part].clone()).collect()
        })
    });
    let disruptions = section("Losses and restarts", losses + &others);
    let is_compared =
        |step: &Step| step.changes.is_some() && step.verdict != super::Verdict::NotChecked;
    if disruptions.is_empty()
        && !out.is_empty()
        && steps.iter().filter(|step| step.is_of_changes()).all(is_compared)
    {
        return out + "\nRunning workloads are not affected.\n";
    }
    out + &disruptions
}

fn section(title: &str, items: String) -> String {
    if items.is_empty() { items } else { format!("\n### {title}\n\n{items}") }
}

fn list(steps: &[Step], lines_of: impl Fn(&Step) -> Vec<String>) -> String {
    shortened(&lines_of_sites(steps, lines_of))
}

/// Has each line once, and names its sites unless it applies to all.
pub fn lines_of_sites(steps: &[Step], lines_of: impl Fn(&Step) -> Vec<String>) -> Vec<String> {
    let sites = Vec::from_iter(steps.iter().filter(|step| step.is_of_changes()));
    let (mut lines, mut owners) = (Vec::new(), BTreeMap::<String, Vec<String>>::new());
    for step in &sites {
        for line in lines_of(step) {
            let names = owners.entry(line.clone()).or_default();
            lines.extend(names.is_empty().then_some(line));
            names.push(code(&step.site));
            names.dedup();
        }
    }

    for line in &mut lines {
        let names = &owners[line];
        if names.len() < sites.len() {
            *line += &format!(" (in {})", some_of(names));
        }
    }
    lines
}

/// Lists the lines that fit, and only the first of many that differ in nothing but numbers.
fn shortened(lines: &[String]) -> String {
    let (mut out, mut omitted) = (String::new(), 0);
    let mut counts = BTreeMap::<String, usize>::new();
    for line in lines {
        let count = counts.entry(line.replace(char::is_numeric, "")).or_default();
        *count += 1;
        if *count > MAX_ALIKE || out.len() + line.len() > MAX_LIST_LEN {
            omitted += 1;
        } else {
            out += &format!("- {line}\n");
        }
    }

    if omitted > 0 {
        out += &format!("- {}; see the job log\n", count_of(omitted, "more line"));
    }
    out
}

/// The commands that apply the changes.
pub fn rollout(steps: &[Step]) -> String {
    let commands =
        Vec::from_iter(steps.iter().filter_map(|step| step.rollout.as_deref()).map(code));
    if commands.is_empty() {
        return String::new();
    }

    let mut manual = Vec::new();
    for title in steps
        .iter()
        .flat_map(|step| &step.changes)
        .flat_map(|changes| &changes.forecast().manual_steps)
    {
        let title = format!("“{}”", prose(title));
        if !manual.contains(&title) {
            manual.push(title);
        }
    }
    let manual = if manual.is_empty() {
        String::new()
    } else {
        format!(" It has manual work in {}.", some_of(&manual))
    };

    format!(
        "\n**Rollout:** plan it with {}. The tag marks the commit that the cluster runs; see \
        `aic explain operations`.{manual} `aic diff --all` lists every change.\n",
        some_of(&commands)
    )
}
