//! Runs each file of `tests/cases` as a named test: `cargo test --test cases D0301-slot`.
#![allow(clippy::disallowed_methods, reason = "tests read and update the repository")]

#[path = "common/cases.rs"]
mod cases;
#[path = "common/edits.rs"]
mod edits;
#[path = "common/recorded.rs"]
mod recorded;

use std::collections::BTreeSet;

use aic::Compilation;
use aic::internal::lang::Options;
use aic::internal::rules::levels::Levels;
use cases::{Case, Files, PRINTED};
use libtest_mimic::{Arguments, Failed, Trial};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    let arguments = Arguments::from_args();
    let mut trials = Vec::new();
    for case in cases::cases() {
        let name = case.path.file_stem().unwrap().display().to_string();
        trials.push(Trial::test(name, move || run(&case)));
    }

    libtest_mimic::run(&arguments, trials).exit()
}

fn run(case: &Case) -> Result<(), Failed> {
    let mut failures = Vec::new();
    let mut text = case.text.clone();
    if !case.codes.is_empty() {
        let printed = check_wrong(case, &mut failures);
        text = format!("{}\n{PRINTED}{}", text.trim_end(), printed.trim_end());
    }
    check_right(case, &mut failures);

    let text: String = text.lines().map(|line| format!("{}\n", line.trim_end())).collect();
    failures.extend(recorded::difference(&case.path, &text, "UPDATE_CASES"));
    if failures.is_empty() { Ok(()) } else { Err(failures.join("\n").into()) }
}

/// Compiles the `wrong` or the `right` design, and takes out the diagnostics of its `also` lines.
fn without_others(case: &Case, design: &str, failures: &mut Vec<String>) -> Compilation {
    let mut c = compile(case, if design == "wrong" { &case.wrong } else { &case.right });
    for line in &case.others {
        let (designs, expected) = line.split_once(' ').unwrap();
        assert!(["wrong", "right", "both"].contains(&designs), "also {line}");
        if designs != design && designs != "both" {
            continue;
        }

        match c.diagnostics.iter().position(|diagnostic| {
            format!("{}: {}", diagnostic.code, diagnostic.message) == expected
        }) {
            Some(index) => drop(c.diagnostics.remove(index)),
            None => failures.push(format!("the {design} design does not report {expected}")),
        }
    }
    c
}

fn compile(case: &Case, files: &Files) -> Compilation {
    let mut levels = Levels::default();
    // The shared design has a volume that only some cases mount.
    if !case.codes.contains("AIC1229") {
        for rule in ["missing-crd-schema", "unused-volume"] {
            levels.set(aic::internal::rules::levels::Level::Allow, rule).unwrap();
        }
    }
    // The shared hall has GPUs that only some cases put in a pool.
    if !case.codes.contains("AIC0721") {
        levels.set(aic::internal::rules::levels::Level::Allow, "unpooled-gpus").unwrap();
    }
    // The cases of existing clusters are about what the default extras generate.
    levels.set(aic::internal::rules::levels::Level::Allow, "unrequested-additions").unwrap();
    aic::check(files, "cluster.aic", Options::default(), &levels).compilation
}

/// Returns the diagnostics of the wrong design, as the terminal shows them.
fn check_wrong(case: &Case, failures: &mut Vec<String>) -> String {
    let c = without_others(case, "wrong", failures);
    for found in c.diagnostics.iter().filter(|diagnostic| !case.codes.contains(diagnostic.code)) {
        failures.push(format!("the wrong design reports {}: {}", found.code, found.message));
    }
    let codes: BTreeSet<String> = c.diagnostics.iter().map(|d| d.code.to_owned()).collect();
    if codes != case.codes {
        failures.push(format!("reported {codes:?}, expected {:?}", case.codes));
    }

    if c.diagnostics.iter().any(|found| !found.fixes.is_empty()) {
        edits::try_every_edit("an edit", &case.wrong, failures);
    }
    c.diagnostics
        .iter()
        .map(|d| aic::internal::cli::render::human(d, &c.sources, false, true))
        .collect()
}

fn check_right(case: &Case, failures: &mut Vec<String>) {
    let c = without_others(case, "right", failures);
    for found in &c.diagnostics {
        failures.push(format!("the right design reports {}: {}", found.code, found.message));
    }
    if case.bundle.is_empty() || !failures.is_empty() {
        return;
    }

    let mut artifacts = aic::internal::lower::lower(&c);
    artifacts.files.retain(|path, _| case.bundle.iter().any(|(_, file, _)| file == path));
    let files = aic::internal::bundle::texts(aic::internal::bundle::render(artifacts, &c), &c);
    for (is_expected, file, text) in &case.bundle {
        match files.get(file).map(|content| content.contains(text)) {
            None => failures.push(format!("the bundle has no {file}")),
            Some(false) if *is_expected => failures.push(format!("{file} lacks `{text}`")),
            Some(true) if !is_expected => failures.push(format!("{file} contains `{text}`")),
            Some(_) => {}
        }
    }
}
