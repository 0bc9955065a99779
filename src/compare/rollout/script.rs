//! Renders a rollout as a shell script that can resume.

use std::fmt::Write as _;

use super::operation::Operation;
use super::{Action, Rollout, Task, commands};
use crate::compare::{ChangeKind, Comparison, Impact, Side};
use crate::support::base::bundle_path::{Area, PLAN};
use crate::support::base::compact::set_of;
use crate::support::base::escape::shell_word;

/// The script for the changes that lead to the bundle `new`.
#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI prints scripts"))]
pub(crate) fn script(comparison: &Comparison, new: &Side) -> String {
    let rollout = Rollout::new(comparison);
    let body = body(&rollout.tasks());

    // The checksum shows whether the script runs in the right bundle. The ID names its saved
    // progress.
    let files = sample_files(&rollout);
    let checksum = settings_checksum(new, &files);
    let id = xxhash_rust::xxh3::xxh3_64(format!("{checksum}{body}").as_bytes());

    let cluster = shell_word(&comparison.after.cluster.name);
    let files = String::from_iter(files.iter().map(|file| format!(" {}", shell_word(file))));
    let head = format!(
        "cluster={cluster}\nplan={id:016x}\nchecksum={checksum}\nchanged_files() {{ cat \
        /dev/null{files}; }}"
    );
    let option = if comparison.after.is_layer { SKIP_CHART } else { SKIP_DOWN };
    let frame = include_str!("script.sh")
        .replace("@OPTION@", option.usage)
        .replace("@HELP@", option.help)
        .replace("# @CASE@", option.case)
        .replace("# @PLAN@", &head);
    frame + &body + "\ncomplete_rollout\n"
}

/// An option that only one kind of bundle can honor.
struct BundleOption {
    usage: &'static str,
    help: &'static str,
    case: &'static str,
}

const SKIP_DOWN: BundleOption = BundleOption {
    usage: "--skip-down HOST",
    help: "--skip-down  Leave out a host that went down in the middle of its batch.",
    case: r#"--skip-down) down_hosts="$down_hosts ${2:?needs a host}" && shift ;;"#,
};

const SKIP_CHART: BundleOption = BundleOption {
    usage: "--skip-chart NAME",
    help: "--skip-chart  Leave out a chart that you install yourself.",
    case: "--skip-chart) \
        export AIC_SKIP_CHARTS=\"${AIC_SKIP_CHARTS:-} ${2:?needs a chart}\" && shift ;;",
};

/// Renders the tasks. Action numbers continue across tasks, so that a second run can skip the
/// finished actions.
fn body(tasks: &[Task]) -> String {
    let mut out = String::new();
    let mut number = 0;
    for (task, index) in tasks.iter().zip(1..) {
        let title = format!("{index}/{}: {}.", tasks.len(), task.title);
        let function = if task.impact == Impact::None { "step" } else { "disruptive_step" };
        let _ = writeln!(out, "\n{function} {}", shell_word(&title));

        for (position, action) in task.actions.iter().chain(&task.checks).enumerate() {
            number += 1;
            let text = match action {
                // An old checkpoint does not protect the job, so the wait repeats with its batch.
                Action::Run(operation @ Operation::AwaitCheckpoints { .. }) => {
                    let command = commands::command(operation);
                    let last =
                        number + steps_after(task.actions.get(position..).unwrap_or_default());
                    format!("if begin_wait {number} {last}; then\n  {command}\n  finish\nfi")
                }
                _ => statement(action, number),
            };
            let _ = writeln!(out, "{text}");
        }
    }
    out
}

/// The distance from the first action to the last one of its batch that records its progress.
fn steps_after(actions: &[Action]) -> usize {
    let end = actions.iter().position(|action| matches!(action, Action::Batch(_)));
    actions[..end.unwrap_or(actions.len())].iter().rposition(records_progress).unwrap_or(0)
}

fn records_progress(action: &Action) -> bool {
    match action {
        Action::Precondition(action) => records_progress(action),
        Action::Run(_) | Action::Do(..) | Action::Lose { .. } | Action::Push { .. } => true,
        Action::Remind(..) | Action::Stop(..) | Action::Note(_) | Action::Batch(_) => false,
    }
}

fn statement(action: &Action, number: usize) -> String {
    match action {
        Action::Run(operation) => {
            format!("if begin {number}; then\n  {}\n  finish\nfi", commands::command(operation))
        }
        Action::Do(text, items) => format!("by_hand {number} {}", arguments(text, items)),
        Action::Remind(text, items) => {
            let items = items.iter().map(|item| format!("\nnote {}", quoted(&format!("  {item}"))));
            format!("note {}{}", quoted(&format!("By hand: {text}")), String::from_iter(items))
        }
        Action::Stop(text, items) => format!("refuse {}", arguments(text, items)),
        Action::Lose { text, is_accepted } => {
            let state = if *is_accepted { "accepted" } else { "open" };
            format!("loss {number} {state} {}", quoted(text))
        }
        Action::Push { wait } => statement(&Action::push_instruction(wait), number),
        Action::Precondition(action) => statement(action, number),
        Action::Note(text) => format!("note {}", quoted(text)),
        Action::Batch(text) => format!("batch {}", quoted(text)),
    }
}

fn arguments(text: &str, items: &[String]) -> String {
    let mut out = quoted(text);
    for item in items {
        let _ = write!(out, " \\\n  {}", quoted(item));
    }
    out
}

/// Some small files that only the new bundle has in this form.
fn sample_files<'a>(rollout: &Rollout<'a>) -> Vec<&'a str> {
    let is_built_again = rollout.comparison.work.prerequisites.needs_mac_addresses();
    let mut files = set_of(is_built_again.then_some(PLAN));
    for (_, change) in &rollout.stages {
        let is_large = change.file.ends_with(".csv") || change.file == PLAN;
        let can_change = is_built_again
            && matches!(change.path().area(), Area::Hosts | Area::ControlPlane | Area::Cluster);
        if change.what != ChangeKind::Removed && !is_large && !can_change {
            files.insert(change.file.as_str());
        }
    }
    files.into_iter().take(20).collect()
}

/// The checksum of the files without their comments.
fn settings_checksum(bundle: &Side, files: &[&str]) -> u32 {
    bundle.checksum(files.iter().copied(), cksum_without_comments)
}

fn cksum_without_comments(text: &str) -> u32 {
    let mut settings = String::new();
    for line in text.split_terminator('\n') {
        if !line.trim_start_matches(' ').starts_with('#') {
            let _ = writeln!(settings, "{line}");
        }
    }
    cksum(&settings)
}

fn quoted(text: &str) -> String {
    shell_word(&text.replace(char::is_control, " ")).into_owned()
}

/// The checksum that POSIX `cksum` prints.
fn cksum(text: &str) -> u32 {
    // The length follows the text, in as few bytes as possible.
    let length = text.len().to_le_bytes();
    let used = length.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);

    crc::Crc::<u32>::new(&crc::CRC_32_CKSUM).checksum(&[text.as_bytes(), &length[..used]].concat())
}
