//! `aic test`: runs a project's tests. A test is either a design with expected diagnostics in
//! comments, or a TOML case with parameters and assertions.

mod cases;
mod marks;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Args;

use super::options::options;
use super::passed_strings::PassedStrings;
use super::{CompileArgs, paths_in, print_line};
use crate::app::sites::side::load_bundle;
use crate::compare::report::text;
use crate::compare::{Side, compare};
use crate::generate::bundle::Part;
use crate::generate::project::{self, Target};
use crate::generate::{Compilation, bundle, lower};
use crate::rules;
use crate::support::base::escape::markup;
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Severity, parallel};
use cases::{Case, Expected};

#[derive(Args)]
pub struct Arguments {
    /// Run only tests whose name contains this string.
    filter: Option<String>,
    /// Run only the tests of this design.
    #[arg(long, value_name = "FILE")]
    design: Option<PathBuf>,
    /// Create or update the bundle snapshots.
    #[arg(long)]
    accept: bool,
    /// Write the results as JUnit XML.
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    #[command(flatten)]
    common: CompileArgs,
}

pub struct Outcome {
    pub name: String,
    pub place: String,
    pub failure: Option<String>,
    elapsed: Duration,
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let Arguments { filter, design, accept, junit, common } = arguments;
    let outcomes =
        outcomes(filter.as_deref(), design.as_deref(), *accept, junit.as_deref(), common)?;
    if outcomes.is_empty() {
        return Err(no_tests(&project::targets(None)?[0].disk.root.join("tests")));
    }
    outcomes.iter().try_for_each(|outcome| print_outcome(outcome, common.quiet))?;
    print_summary(&outcomes)
}

/// Runs the tests that match `filter`, and writes the JUnit `report`.
pub fn outcomes(
    filter: Option<&str>,
    design: Option<&Path>,
    accept: bool,
    report: Option<&Path>,
    common: &CompileArgs,
) -> Result<Vec<Outcome>, String> {
    let sites = project::targets(design)?;
    let folder = sites[0].disk.root.join("tests");
    let mut cases = cases::find(&sites[0].disk.root)?;
    cases.retain(|case| filter.is_none_or(|filter| case.name.contains(filter)));
    cases.retain(|case| design.is_none() || case.design == sites[0].entry);

    let started = Instant::now();
    let outcomes = parallel::each(&cases, 2, |case| {
        let site = sites.iter().find(|site| site.entry == case.design).unwrap_or(&sites[0]);
        let started = Instant::now();
        let failure = run_case(case, site, accept, common).unwrap_or_else(Some);
        Outcome {
            name: case.name.clone(),
            place: case.place.clone(),
            failure,
            elapsed: started.elapsed(),
        }
    });
    if let Some(file) = report
        && !cases.is_empty()
    {
        super::output::write(file, &junit(&outcomes, started.elapsed()))?;
    }
    if filter.is_none() && design.is_none() {
        remove_unused_snapshots(&folder.join("snapshots"), &cases, accept)?;
    }
    Ok(outcomes)
}

/// Deletes the snapshots that belong to no case or, without `accept`, only names them.
fn remove_unused_snapshots(folder: &Path, cases: &[Case], accept: bool) -> Result<(), String> {
    let used = cases.iter().filter(|case| case.row.snapshot().is_some());
    let used = Vec::from_iter(used.map(|case| folder.join(&case.name)));
    let mut pending = paths_in(folder).unwrap_or_default();
    while let Some(snapshot) = pending.pop() {
        if used.contains(&snapshot) || snapshot.is_symlink() {
            continue;
        }
        if !snapshot.join(".aic-files").is_file()
            || used.iter().any(|inner| inner.starts_with(&snapshot))
        {
            pending.extend(paths_in(&snapshot).unwrap_or_default());
            continue;
        }

        if accept {
            std::fs::remove_dir_all(&snapshot).map_err(super::path_error(&snapshot))?;
        } else {
            let snapshot = snapshot.display();
            notify!("note: no test uses {snapshot}; run `aic test --accept` to delete it");
        }
    }
    Ok(())
}

fn no_tests(folder: &Path) -> String {
    format!("no tests found in {}; see docs/review.md for examples", folder.display())
}

/// Prints the test counts and returns the exit code.
fn print_summary(outcomes: &[Outcome]) -> Result<i32, String> {
    let failed = count_failed(outcomes);
    print_line(&format!("{}, {failed} failed", count_of(outcomes.len(), "test")))?;
    Ok(i32::from(failed > 0))
}

fn count_failed(outcomes: &[Outcome]) -> usize {
    outcomes.iter().filter(|outcome| outcome.failure.is_some()).count()
}

fn print_outcome(outcome: &Outcome, quiet: bool) -> Result<(), String> {
    let name = &outcome.name;
    let text = match &outcome.failure {
        None if quiet => return Ok(()),
        None => format!("ok      {name}"),
        Some(failure) => format!("FAILED  {name}\n{}", failure.trim()),
    };

    print_line(&text.replace('\n', "\n        ")).map(drop)
}

/// Runs a case and returns its failure message, if any.
fn run_case(
    case: &Case,
    project: &Target,
    accept: bool,
    common: &CompileArgs,
) -> Result<Option<String>, String> {
    let compilation = compile_case(case, project, common)?;
    let Mismatches { unexpected, others } = wrong_diagnostics(case, &compilation);

    let mut failures = Vec::new();
    for (diagnostic, text) in unexpected {
        if diagnostic.severity != Severity::Advice {
            failures.push(text);
        }
    }
    failures.extend(others);
    failures.extend(failed_assertions(&case.row.assert, &compilation.answers));
    if case.row.snapshot().is_some() && compilation.has_errors() {
        failures.push(
            "the snapshot cannot be compared, because a design with errors has no bundle".into(),
        );
    } else if let Some(part) = case.row.snapshot() {
        let folder = project.disk.root.join("tests/snapshots").join(&case.name);
        failures.extend(snapshot(&folder, &part, &compilation, accept)?);
    }
    if failures.is_empty() {
        return Ok(None);
    }
    let passed = PassedStrings::new(common, &compilation.sources);
    Ok(Some(passed.hidden_in(&failures.join("\n"))))
}

/// Compiles a case's design with its parameters and evaluates its assertions.
fn compile_case(
    case: &Case,
    project: &Target,
    common: &CompileArgs,
) -> Result<Compilation, String> {
    let mut options = options(project, common)?;
    if common.lock.is_none() {
        options.lock = Some(crate::generate::project::lock(&project.disk.root, &case.design));
    }
    if case.design != project.entry && project.params.is_some() {
        // A test design need not import the modules that the site's parameter file sets.
        let known = crate::language::lang::Lang::read(
            &project.disk,
            &case.design,
            Default::default(),
            false,
        )
        .parameter_keys();
        let of_site = project.parameters(&project.disk)?;
        options.set.retain(|pair| !of_site.contains(pair) || known.contains(&pair.0));
    }
    options.set.extend_from_slice(&case.row.settings);
    options.ask.clone_from(&case.row.assert);
    options.ask.extend(case.row.assert.iter().filter_map(|assertion| left_operand(assertion)));
    Ok(crate::generate::check(&project.disk, &case.design, options, &project.levels).compilation)
}

/// How the diagnostics of a design differ from those that its test expects.
#[derive(Default)]
struct Mismatches<'a> {
    /// Each diagnostic with its description.
    unexpected: Vec<(&'a Diagnostic, String)>,
    /// Missing diagnostics, and invalid expectations.
    others: Vec<String>,
}

fn wrong_diagnostics<'a>(case: &Case, c: &'a Compilation) -> Mismatches<'a> {
    if case.marked {
        return marks::check(c, &case.design);
    }
    if let Expected::Rules(rules) = &case.row.expect {
        return check_expected_codes(c, rules);
    }

    let mut found = check_expected_codes(c, &[]);
    found.unexpected.retain(|(diagnostic, _)| diagnostic.severity == Severity::Error);
    found
}

fn failed_assertions(assertions: &[String], answers: &[Option<String>]) -> Vec<String> {
    // The values of the left operands follow the answers to the assertions.
    let mut operands = answers.iter().skip(assertions.len());

    let mut failures = Vec::new();
    for (index, assertion) in assertions.iter().enumerate() {
        let mut actual = String::new();
        if let Some(operand) = left_operand(assertion)
            && let Some(Some(value)) = operands.next()
        {
            actual = format!(": {operand} is {value}");
        }

        let answer = answers.get(index).unwrap_or(&None);
        if let Some(failure) = failed_assertion((assertion, answer)) {
            failures.push(failure + &actual);
        }
    }
    failures
}

fn failed_assertion((assertion, answer): (&String, &Option<String>)) -> Option<String> {
    match answer.as_deref() {
        Some("true") => None,
        Some(other) => Some(format!("{assertion} is {other}")),
        None => Some(format!("{assertion} cannot be evaluated")),
    }
}

fn check_expected_codes<'a>(c: &'a Compilation, expected: &[String]) -> Mismatches<'a> {
    let expected: Vec<String> = match expected.iter().map(|word| marks::selector(word)).collect() {
        Ok(rules) => rules,
        Err(reason) => return Mismatches { others: vec![reason], ..Mismatches::default() },
    };

    let mut found = Mismatches::default();
    for diagnostic in &c.diagnostics {
        if !expected.iter().any(|code| rules::selects(code, diagnostic)) {
            let text = format!("{} {}", diagnostic.code, diagnostic.message);
            found.unexpected.push((diagnostic, text));
        }
    }
    for code in expected.iter().filter(|code| !raises(c, code)) {
        found.others.push(format!("expected {code}, but it was not reported"));
    }
    found
}

fn raises(c: &Compilation, code: &str) -> bool {
    c.diagnostics.iter().any(|diagnostic| rules::selects(code, diagnostic))
}

/// Compares the bundle with its snapshot, or updates the snapshot if `accept` is set.
fn snapshot(
    folder: &Path,
    part: &Part,
    c: &Compilation,
    accept: bool,
) -> Result<Option<String>, String> {
    // The map has line numbers, which a comment in the design changes.
    let is_saved = |path: &str| part.has(path) && path != "aic.map.json";
    let mut files = bundle::render(lower::lower(c), c);
    part.must_exist(files.keys().map(String::as_str))?;

    if accept {
        files.retain(|path, _| is_saved(path));
        return bundle::write(folder, &files, c).map(|_| None);
    }

    let Some(saved) = load_bundle(folder) else {
        return Ok(Some(
            "no snapshot exists; run `aic test --accept` and review the result".into(),
        ));
    };

    let (saved, new) = (saved.side(), bundle::texts(files, c));
    // Files outside the snapshot are the same on both sides.
    let mut old = new.clone();
    old.retain(|path, _| !is_saved(path));
    let paths = saved.paths.iter().filter(|path| is_saved(path));
    old.extend(paths.filter_map(|path| Some((path.clone(), saved.texts.read(path)?))));

    let [old, new] =
        [&old, &new].map(|texts| Side { paths: texts.keys().cloned().collect(), texts });
    let comparison = compare(&old, &new)?;
    if comparison.changes.is_empty() && comparison.cluster.is_empty() {
        return Ok(None);
    }

    Ok(Some(format!(
        "the bundle differs from the snapshot; run `aic test --accept` to update the snapshot\n{}",
        text::text(&comparison, false)
    )))
}

/// Renders the results as JUnit XML.
fn junit(outcomes: &[Outcome], elapsed: Duration) -> String {
    let mut out = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuite name=\"aic\" tests=\"{}\" \
        failures=\"{}\" time=\"{:.3}\">\n",
        outcomes.len(),
        count_failed(outcomes),
        elapsed.as_secs_f64()
    );
    out.extend(outcomes.iter().map(testcase));
    out + "</testsuite>\n"
}

fn testcase(outcome: &Outcome) -> String {
    let (name, elapsed) = (markup(&outcome.name), outcome.elapsed.as_secs_f64());
    let head = format!("  <testcase classname=\"aic\" name=\"{name}\" time=\"{elapsed:.3}\"");
    let Some(failure) = &outcome.failure else { return format!("{head}/>\n") };
    let (first, all) = (markup(failure.lines().next().unwrap_or("")), markup(failure));
    format!("{head}>\n    <failure message=\"{first}\">{all}</failure>\n  </testcase>\n")
}

/// The source of `a` in an assertion such as `a == b`.
fn left_operand(assertion: &str) -> Option<String> {
    let expression = crate::language::syntax::parse_expression(Default::default(), assertion)?;
    let crate::language::syntax::ast::ExprKind::Binary(_, left, ..) = &*expression.kind else {
        return None;
    };
    let source = assertion.get(left.span.start as usize..left.span.end as usize)?;
    crate::language::syntax::parse_expression(Default::default(), source).map(|_| source.to_owned())
}
