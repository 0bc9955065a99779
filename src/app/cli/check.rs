//! `aic check`.

mod manifests;
mod roots;

use crate::observe::pending::is_answer;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::PathBuf;

use clap::Args;

use super::fix::{self, Fixes};
use super::options::{check, compile};
use super::skipped;
use super::{CompileArgs, Format, annotations, print_json, print_line, render};
use crate::generate::Compilation;
use crate::generate::project::{self, Target};
use crate::language::lang::Counters;
use crate::rules::{self, Calculation};
use crate::support::base::compact::Order as _;
use crate::support::base::{Diagnostic, Severity, SourceMap, names};

#[derive(Args)]
pub struct Arguments {
    /// Entry files of designs, or Kubernetes manifests: YAML or JSON files, directories, or `-` for
    /// standard input [default: cluster.aic, or all sites in aic.toml]
    #[arg(value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// Design to validate the manifests against [default: cluster.aic, if it exists]
    #[arg(long, value_name = "FILE")]
    design: Option<PathBuf>,
    /// Check the manifests without a design, even if there is one.
    #[arg(long, conflicts_with = "design")]
    no_design: bool,
    /// Kubernetes version to validate against. Implies `--no-design` [default: 1.36]
    #[arg(long, value_name = "VERSION", conflicts_with = "design")]
    kubernetes: Option<String>,
    /// Check the output of each kustomization and local Helm chart. Downloads nothing.
    #[arg(long, requires = "paths")]
    render: bool,
    /// Also print the advice.
    #[arg(long)]
    advice: bool,
    /// List the rules, files and objects that were not checked, with the reasons.
    #[arg(long)]
    list_skipped: bool,
    /// Apply suggested fixes that preserve meaning, or all suggested fixes with `--fix=all`.
    #[arg(
        long,
        value_enum,
        value_name = "WHICH",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "safe"
    )]
    fix: Option<Fixes>,
    /// Show the changes that `--fix` would make without writing them.
    #[arg(long, requires = "fix")]
    diff: bool,
    /// Show a rule's calculations for this design, step by step.
    #[arg(long, value_name = "CODE", conflicts_with = "fix")]
    why: Option<String>,
    #[command(flatten)]
    common: CompileArgs,
}

impl Arguments {
    fn report(&self, compilations: &[(Target, Compilation)]) -> Result<(), String> {
        let least = if self.advice { Severity::Advice } else { Severity::Warning };
        report_from(least, compilations, &self.common)
    }

    /// Tells how to see the advice that the last line counts.
    fn advice_hint(&self, c: &Compilation) -> &'static str {
        let is_hidden = |d: &Diagnostic| d.severity == Severity::Advice && !is_answer(d);
        if !self.advice && c.diagnostics.iter().any(is_hidden) { " (see `--advice`)" } else { "" }
    }
}

/// The sites of the current project. Warns about a misspelled site, which nothing would check.
pub(super) fn all_sites() -> Result<Vec<Target>, String> {
    let targets = project::targets(None)?;

    let root = targets.first().map(|target| &target.disk.root);
    if let Some(root) = root.filter(|root| root.join("aic.toml").is_file()) {
        for warning in project::unmatched_sites(root)? {
            notify!("warning: aic.toml: {warning}");
        }
    }
    Ok(targets)
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    if arguments.paths.iter().any(|path| manifests::is_input(path)) {
        return manifests::run(arguments);
    }
    let mut targets = match arguments.paths[..] {
        [] if arguments.design.is_none() => all_sites()?,
        [] => project::targets(arguments.design.as_deref())?,
        _ => Vec::new(),
    };
    for path in &arguments.paths {
        targets.extend(project::targets(Some(path))?);
    }
    if let Some(fixes) = arguments.fix {
        apply_fixes(fixes, &targets, arguments)?;
        if arguments.diff {
            return Ok(0);
        }
    }
    match &arguments.why {
        Some(code) => explain_rule(code, &targets, &arguments.common),
        None => check_targets(targets, arguments),
    }
}

/// Applies suggested fixes or, with `--diff`, prints them.
fn apply_fixes(fixes: Fixes, targets: &[Target], arguments: &Arguments) -> Result<(), String> {
    let mut applied = 0;
    for sites in targets.chunk_by(|a, b| a.disk.root == b.disk.root) {
        applied += fix::apply(sites, &arguments.common, fixes, arguments.diff)?;
    }
    if arguments.common.shows_status() && !arguments.diff {
        print_line(&format!("{} applied", names::count_of(applied, "edit")))?;
    }
    Ok(())
}

fn check_targets(targets: Vec<Target>, arguments: &Arguments) -> Result<i32, String> {
    let common = &arguments.common.clone().showing_advice(arguments.advice);
    let checked = targets.into_iter().map(|target| check_target(target, common));
    let compilations = checked.collect::<Result<Vec<_>, _>>()?;
    arguments.report(&compilations)?;
    for (target, compilation) in &compilations {
        print_verdict(target, compilation, arguments)?;
    }
    // The process ends here, and freeing a lock file takes as long as a tenth of the check.
    let code = exit_code(&compilations, common);
    std::mem::forget(compilations);
    Ok(code)
}

fn check_target(target: Target, common: &CompileArgs) -> Result<(Target, Compilation), String> {
    let compilation = check(&target.disk, &target, common)?.compilation;
    Ok((target, compilation))
}

fn print_verdict(target: &Target, c: &Compilation, arguments: &Arguments) -> Result<(), String> {
    let mut lines = if arguments.list_skipped { skipped::lines(c) } else { Vec::new() };
    if !arguments.common.shows_status() {
        lines.iter().for_each(|line| notify!("{line}"));
        return Ok(());
    }

    let verdict = counts(c, arguments.advice_hint(c));
    lines.push(format!("{}: {verdict}{}", target.entry, skipped::summary(c)));
    print_line(&lines.join("\n")).map(drop)
}

/// Prints a rule's calculations, whether or not the rule reports a problem.
fn explain_rule(code: &str, targets: &[Target], common: &CompileArgs) -> Result<i32, String> {
    let Some(rule) = rules::resolve(code) else {
        return Err(rules::levels::unknown(code));
    };
    for target in targets {
        let Some(calculations) = compile(target, common)?.why(rule) else {
            return print_line(&format!(
                "{} prints no calculation besides its diagnostics; run `aic explain {}` for \
                details",
                rule.code, rule.code
            ));
        };
        print_line(&format!("{}: {}, {}", target.entry, rule.code, rule.summary))?;
        print_calculations(&calculations)?;
    }
    Ok(0)
}

fn print_calculations(calculations: &[Calculation]) -> Result<(), String> {
    if calculations.is_empty() {
        print_line("  this rule does not apply to anything in the design")?;
    }
    calculations
        .iter()
        .try_for_each(|calculation| print_line(&format_calculation(calculation)).map(drop))
}

fn format_calculation(calculation: &Calculation) -> String {
    let verdict = calculation.fault.as_ref().map_or("passed".to_owned(), |diagnostic| {
        format!("{}: {}", diagnostic.severity.as_str(), diagnostic.message)
    });
    format!("\n{}\n  {}\n  → {verdict}", calculation.subject, calculation.steps.join("\n  "))
}

/// Formats the diagnostic counts, such as `no errors, 2 warnings`.
pub fn verdict(compilation: &Compilation) -> String {
    counts(compilation, "")
}

/// `hint` follows the count of the advice.
pub fn counts(compilation: &Compilation, hint: &str) -> String {
    let count = |severity, noun: &str| match compilation.count(severity) {
        0 => format!("no {noun}s"),
        n => names::count_of(n, noun),
    };
    format!(
        "{}, {}{}{hint}{}",
        count(Severity::Error, "error"),
        count(Severity::Warning, "warning"),
        advice(compilation.count(Severity::Advice)),
        unchecked_summary(compilation)
    )
}

/// Formats the advice count, which is omitted if it is zero.
fn advice(pieces: usize) -> String {
    match pieces {
        0 => String::new(),
        n => format!(", {}", names::count_of(n, "advice message")),
    }
}

/// Counts unchecked objects, so that users do not assume that these objects passed.
fn unchecked_summary(c: &Compilation) -> String {
    let all = c.manifests.iter().flat_map(|manifest| &manifest.objects);
    let total = names::count_of(all.clone().count(), "object");
    match all.filter(|object| !object.is_read()).count() {
        0 => String::new(),
        n => format!("; {n} of {total} {} not checked", if n == 1 { "was" } else { "were" }),
    }
}

/// Returns 1 if there are errors or denied warnings, otherwise 0.
pub fn exit_code(compilations: &[(Target, Compilation)], common: &CompileArgs) -> i32 {
    i32::from(compilations.iter().any(|(_, compilation)| fails(compilation, common)))
}

fn fails(c: &Compilation, common: &CompileArgs) -> bool {
    c.has_errors() || common.deny_warnings && c.count(Severity::Warning) > 0
}

/// If the check failed, prints the diagnostics and returns the exit code.
pub fn report_failure(
    compilations: &[(Target, Compilation)],
    common: &CompileArgs,
) -> Result<Option<i32>, String> {
    let code = exit_code(compilations, common);
    if code != 0 {
        report(compilations, common)?;
    }
    Ok(Some(code).filter(|code| *code != 0))
}

/// Compiles a design. If the check fails, prints the diagnostics and returns the exit code instead.
pub fn compile_valid(
    target: Target,
    common: &CompileArgs,
) -> Result<Result<Compilation, i32>, String> {
    let compilation = compile(&target, common)?;
    require_valid(target, compilation, common)
}

/// Like [`compile_valid`], but for a design that is already compiled.
pub fn require_valid(
    target: Target,
    compilation: Compilation,
    common: &CompileArgs,
) -> Result<Result<Compilation, i32>, String> {
    let compiled = [(target, compilation)];
    let code = report_failure(&compiled, common)?;
    let [(_, compilation)] = compiled;
    Ok(code.map_or(Ok(compilation), Err))
}

/// The maximum number of diagnostics or pods in human-readable output.
const MAX_SHOWN: usize = 200;

/// Groups identical diagnostics as (first, duplicates). Machine-readable output is not grouped.
fn group_duplicates<'a>(
    all: impl Iterator<Item = &'a Diagnostic>,
) -> Vec<(&'a Diagnostic, Vec<&'a Diagnostic>)> {
    let mut groups: Vec<(&Diagnostic, Vec<&Diagnostic>)> = Vec::new();
    let mut known: BTreeMap<(&str, &str), usize> = BTreeMap::new();
    for diagnostic in all {
        match known.entry((diagnostic.code, &diagnostic.message)) {
            Entry::Occupied(group) => groups[*group.get()].1.push(diagnostic),
            Entry::Vacant(group) => {
                group.insert(groups.len());
                groups.push((diagnostic, Vec::new()));
            }
        }
    }
    groups
}

fn times(n: usize) -> String {
    if n == 1 { "once more".to_owned() } else { format!("{n} more times") }
}

/// Lists the locations of up to five duplicates.
fn locations(others: &[&Diagnostic], sources: &SourceMap) -> String {
    let shown: Vec<String> =
        others.iter().take(5).filter_map(|other| Some(sources.location(other.span()?))).collect();
    if others.len() > 5 {
        format!("{} and more (use `--format json` to list all)", shown.join(", "))
    } else {
        shown.join(", ")
    }
}

/// Prints the diagnostics of all programs. A person gets no advice.
pub fn report(compilations: &[(Target, Compilation)], common: &CompileArgs) -> Result<(), String> {
    report_from(Severity::Warning, compilations, common)
}

/// Like [`report`], but a person gets the diagnostics from the severity `least` up.
pub fn report_from(
    least: Severity,
    compilations: &[(Target, Compilation)],
    common: &CompileArgs,
) -> Result<(), String> {
    let printed = match common.format {
        Format::Json => {
            let parts = compilations.iter().map(|(_, c)| (c.diagnostics.as_slice(), &c.sources));
            print_json(&render::json(parts))
        }
        Format::Sarif => print_json(&annotations::sarif(parts(compilations))),
        Format::Github => print_line(annotations::github(parts(compilations)).trim_end()),
        Format::Human => {
            compilations.iter().for_each(|(_, c)| show(c, common, least));
            return Ok(());
        }
    };
    printed.map(drop)
}

/// Adds each project's root, because CI annotations need paths relative to the repository.
pub fn parts(
    compilations: &[(Target, Compilation)],
) -> impl Iterator<Item = annotations::ProjectReport<'_>> {
    compilations
        .iter()
        .map(|(target, c)| (target.disk.root.as_path(), c.diagnostics.as_slice(), &c.sources))
}

/// Prints the diagnostics from the severity `least` up, in human-readable form.
fn show(c: &Compilation, common: &CompileArgs, least: Severity) {
    let color = common.color.is_on(&std::io::stderr());
    let least = if common.quiet { Severity::Error } else { least };
    let wanted = |d: &&Diagnostic| d.severity >= least || !common.quiet && is_answer(d);
    let mut groups = group_duplicates(c.diagnostics.iter().filter(wanted));
    groups.order_by_key(|(first, _)| first.severity == Severity::Advice);
    for (diagnostic, others) in groups.iter().take(MAX_SHOWN) {
        notify!("{}", render::human(diagnostic, &c.sources, color, true));
        show_duplicates(others, &c.sources);
    }
    show_rest(groups.len().saturating_sub(MAX_SHOWN));
    if common.timings {
        show_counters(&c.counters);
    }
}

fn show_rest(count: usize) {
    if count > 0 {
        let more = names::grouped(count as i128);
        notify!("and {more} more messages; use `--format json` to list all\n");
    }
}

fn show_duplicates(others: &[&Diagnostic], sources: &SourceMap) {
    if !others.is_empty() {
        notify!("  repeated {}: {}\n", times(others.len()), locations(others, sources));
    }
}

fn show_counters(c: &Counters) {
    notify!(
        "parsed {} bytes and {} of the standard library, evaluated {} expressions, planned {} \
        links, ran {} rules",
        c.bytes,
        c.std_bytes,
        c.expressions,
        c.links,
        c.rules
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_count_is_pluralized() {
        assert_eq!([0, 1, 11].map(advice), ["", ", 1 advice message", ", 11 advice messages"]);
    }
}
