//! Renders a rollout as Markdown.

use std::fmt::Write as _;

use super::{Part, Step, losses};
use crate::support::base::bundle_path::KUSTOMIZATION;
use crate::support::base::compact::Order as _;
use crate::support::base::escape::prose;
use crate::support::base::names::{count_of, in_numbers};

/// Starts the comment above the commands of a batch.
pub(super) const BATCH: &str = "Batch ";

/// Starts the comment that states an effect of a step.
pub(super) const EFFECT: &str = "Effect: ";

const START: &str = "Run `aic build`, then run the commands in the bundle's directory, in order. \
    Stop at the first failure. With `--script`, `aic rollout` prints the same plan as a script.";
const ANSIBLE: &str = "Give Ansible your settings first:\n\n```sh\nexport \
    ANSIBLE_INVENTORY=\"inventory.ini,$HOME/hosts.yml\" ANSIBLE_REMOTE_USER=USER \
    ANSIBLE_BECOME_ASK_PASS=true\n```";

/// Renders the steps as Markdown.
pub fn markdown(steps: &[Step], title: &str) -> String {
    let mut out = format!("# {title}\n");
    if steps.is_empty() {
        return out + "\nNo action is required.\n";
    }
    let _ = writeln!(out, "\n{START}");
    if steps.iter().any(|step| step.uses_ansible) {
        let _ = writeln!(out, "\n{ANSIBLE}");
    }

    out.extend(steps.iter().zip(1..).map(|(step, number)| section(step, number)));
    out
}

fn section(step: &Step, number: usize) -> String {
    let mut out = format!("\n## {number}. {}\n\n", step.title);
    if step.title == losses::TITLE {
        return out + &format!("```text\n{}\n```\n", step.commands.join("\n"));
    }
    for effect in &step.effects {
        out += &format!("**{}**\n\n", prose(&effect.replace(char::is_control, " ")));
    }
    let commands = &step.commands[step.effects.len()..];

    // The lists of Kustomize are files, and never reach the cluster.
    let mut changes = step.changes.clone();
    changes.retain(|name| !name.ends_with(KUSTOMIZATION));
    if !changes.is_empty() {
        let _ = writeln!(out, "This step changes {}.\n", shortened(&changes));
    }
    if !step.parts.is_empty() {
        out.extend(step.parts.iter().map(item));
        out.push('\n');
    }

    let _ = writeln!(out, "```sh\n{}\n```\n", commands.join("\n"));

    if !step.check.is_empty() {
        let checks = Vec::from_iter(step.check.iter().map(|line| inline(line)));
        let _ = writeln!(out, "Before the next step: {}.", checks.join("; "));
    }
    out + &format!("Rollback: {}.\n", step.back)
}

/// Shows an instruction as text, and a command as code.
fn inline(line: &str) -> String {
    line.strip_prefix("# ").map_or(format!("`{line}`"), str::to_owned)
}

/// Lists the first names and counts the rest.
fn shortened(names: &[String]) -> String {
    /// The comparison has the full list.
    const MAX_NAMES: usize = 12;
    let shown: Vec<String> = names.iter().take(MAX_NAMES).map(|name| format!("`{name}`")).collect();
    match names.len().saturating_sub(MAX_NAMES) {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

/// Renders a batch as a list item.
fn item(part: &Part) -> String {
    let waiting = |s: u64| format!(" Wait up to {} min for a checkpoint.", s.div_ceil(60));
    format!(
        "- {} ({}), {} at a time: {}.{}\n",
        count_of(part.hosts.len(), "host"),
        host_range(&part.hosts),
        part.at_once,
        part.why,
        part.wait_s.map_or(String::new(), waiting)
    )
}

/// Lists host names. A long list is shortened to the first and last name.
pub(super) fn host_range(hosts: &[String]) -> String {
    let mut hosts = hosts.to_vec();
    hosts.order_by(|a, b| in_numbers(a).cmp(&in_numbers(b)));
    match &hosts[..] {
        [first, _, _, _, .., last] => format!("{first} … {last}"),
        few => few.join(", "),
    }
}
