//! `aic review`: one verdict for the checks, the tests, the bundles and the changes of a project.

mod comment;
mod overview;
mod setup;
mod source;

use std::path::PathBuf;

use clap::Args;
use serde_json::{Value, json};

use super::annotations::{Finding, in_repository, sarif_with_losses};
use super::check::{all_sites, parts, report, verdict};
use super::diff::is_known;
use super::sides::report_invalid;
use super::{CompileArgs, Format, build, options, print_json, print_line, test};
use crate::app::sites::accept::{Accepted, refused_removal};
use crate::app::sites::allowance::{Allowance, split_allowed_impacts};
use crate::app::sites::changes::Changes;
use crate::app::sites::helm::Helm;
use crate::app::sites::sides::Sides;
use crate::app::sites::site::Site;
use crate::compare::Comparison;
use crate::generate::Compilation;
use crate::generate::bundle::local;
use crate::generate::bundle::write::has_bundle;
use crate::generate::project::Target;
use crate::support::base::compact::Order as _;
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Severity};

#[derive(Args)]
pub struct Arguments {
    /// Branch that the pull request is merged into, such as `origin/main`.
    #[arg(default_value = "HEAD")]
    base: String,
    /// Review only this site [default: all sites]
    #[arg(long, value_name = "FILE", conflicts_with = "init")]
    design: Option<PathBuf>,
    /// Write the pull request comment as Markdown.
    #[arg(long, value_name = "FILE")]
    comment: Option<PathBuf>,
    /// Write the diagnostics of all sites as one SARIF document.
    #[arg(long, value_name = "FILE")]
    sarif: Option<PathBuf>,
    /// Write the test results as JUnit XML.
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Create a GitHub workflow, pre-commit hooks, `.gitattributes` and a first test. The workflow
    /// installs aic from SOURCE: a Git URL with an optional `#COMMIT`, `#TAG` or `#BRANCH`, or a
    /// release archive or wheel, as a committed file or as `URL#SHA256`.
    #[arg(long, value_name = "SOURCE", conflicts_with_all = ["base", "comment", "sarif", "junit"])]
    init: Option<String>,
    #[command(flatten)]
    helm: Helm,
    #[command(flatten)]
    common: CompileArgs,
}

#[derive(Clone, Copy, PartialEq)]
enum Verdict {
    Passed,
    Failed,
    NotChecked,
}

const CHECKS: &str = "Checks of";
const CHANGES: &str = "Changes to";
const BUNDLE: &str = "Bundle of";
const TESTS: &str = "Tests";

/// One row of the review.
struct Step {
    kind: &'static str,
    /// The entry file, or nothing for a step of the whole project.
    site: String,
    verdict: Verdict,
    summary: String,
    /// One line for each reason why the step fails.
    reasons: Vec<String>,
    /// Plain text that explains the summary.
    details: String,
    changes: Option<Comparison>,
    findings: Vec<Finding>,
    /// The diagnostics that the change introduces, or that fail the review.
    diagnostics: Vec<Diagnostic>,
    edits: Vec<String>,
    wider_access: Vec<String>,
    /// The command that applies the changes.
    rollout: Option<String>,
}

impl Step {
    fn new(kind: &'static str, site: &str, verdict: Verdict, summary: impl Into<String>) -> Self {
        Self {
            kind,
            site: site.into(),
            verdict,
            summary: summary.into(),
            reasons: Vec::new(),
            details: String::new(),
            changes: None,
            findings: Vec::new(),
            diagnostics: Vec::new(),
            edits: Vec::new(),
            wider_access: Vec::new(),
            rollout: None,
        }
    }

    fn title(&self) -> String {
        format!("{} {}", self.kind, self.site).trim_end().to_owned()
    }

    fn is_of_changes(&self) -> bool {
        self.kind == CHANGES
    }

    fn json(&self) -> Value {
        let losses = self.changes.as_ref().map_or(&[][..], |changes| &changes.losses);
        json!({
            "title": self.title(), "result": self.verdict.as_str(), "summary": self.summary,
            "details": self.details, "losses": losses, "edits": self.edits,
            "wider_access": self.wider_access,
        })
    }

    /// A step that could not run.
    fn broken(kind: &'static str, site: &str, message: String) -> Self {
        Self { details: message, ..Self::new(kind, site, Verdict::Failed, "could not run") }
    }
}

impl Verdict {
    fn of(passes: bool) -> Self {
        if passes { Self::Passed } else { Self::Failed }
    }

    fn as_str(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::NotChecked => "not checked",
        }
    }
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    if let Some(source) = &arguments.init {
        return setup::run(source, &arguments.common);
    }
    let (allowed, common) = split_allowed_impacts(&arguments.common);
    let (mut steps, mut sites) = match checked_sites(arguments, &common) {
        Ok(sites) => (Vec::new(), sites),
        Err(message) => (vec![Step::broken("Project", "", message)], Vec::new()),
    };
    if common.format == Format::Human {
        report(&sites, &common)?;
    }

    if !sites.is_empty() {
        let quiet = CompileArgs { format: Format::Human, quiet: true, ..common.clone() };
        for (target, c) in &sites {
            steps.extend(site_steps(target, c, arguments, &allowed, &quiet));
        }
        steps.extend(removed_sites(&arguments.base, &allowed));
        steps.extend(bundles(&mut sites, &quiet));
        steps.extend(tests(arguments, &common));
    }
    let passes = steps.iter().all(|step| step.verdict != Verdict::Failed);
    if let Some(file) = &arguments.comment {
        super::output::write(file, &comment::markdown(&project_name(&common), passes, &steps))?;
    }
    let findings = || steps.iter().flat_map(|step| &step.findings);
    if let Some(file) = &arguments.sarif {
        super::output::write(
            file,
            &format!("{:#}\n", sarif_with_losses(parts(&sites), findings())),
        )?;
    }

    match common.format {
        Format::Human => {}
        Format::Json => _ = print_json(&document(&sites, passes, &steps))?,
        Format::Sarif => _ = print_json(&sarif_with_losses(parts(&sites), findings()))?,
        Format::Github => annotate(&sites, &steps)?,
    }

    let text = comment::text(passes, &steps);
    match common.format {
        Format::Human | Format::Github => drop(print_line(&text)?),
        Format::Json | Format::Sarif => notify!("{text}"),
    }
    Ok(i32::from(!passes))
}

/// Prints what the pull request introduces, once for all sites.
fn annotate(sites: &[(Target, Compilation)], steps: &[Step]) -> Result<(), String> {
    let checks = steps.iter().filter(|step| step.kind == CHECKS);
    let reports = parts(sites)
        .zip(checks)
        .map(|((root, _, sources), step)| (root, &step.diagnostics[..], sources));
    let mut lines = Vec::from_iter(super::annotations::github(reports).lines().map(str::to_owned));
    lines.extend(steps.iter().flat_map(|step| &step.findings).map(Finding::github));

    let mut printed = std::collections::BTreeSet::new();
    for line in lines.iter().filter(|line| printed.insert(*line)) {
        print_line(line)?;
    }
    Ok(())
}

/// The JSON of `aic check`, with the verdict and its steps.
fn document(sites: &[(Target, Compilation)], passes: bool, steps: &[Step]) -> Value {
    let diagnostics = sites.iter().map(|(_, c)| (c.diagnostics.as_slice(), &c.sources));
    let mut document = json!(super::render::json(diagnostics));
    document["passed"] = passes.into();
    document["steps"] = steps.iter().map(Step::json).collect();
    document
}

fn checked_sites(
    arguments: &Arguments,
    common: &CompileArgs,
) -> Result<Vec<(Target, Compilation)>, String> {
    let check = |target: Target| {
        options::check(&target.disk, &target, common).map(|done| (target, done.compilation))
    };
    let sites = arguments
        .design
        .as_deref()
        .map_or_else(all_sites, |file| crate::generate::project::targets(Some(file)));
    sites?.into_iter().map(check).collect()
}

/// The project's directory in the repository, and the parameter files of this review.
fn project_name(common: &CompileArgs) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    let root = here.ancestors().find(|dir| dir.join("aic.toml").is_file()).unwrap_or(&here);
    let files = common.params.iter().map(|file| in_repository(file));
    let names = Vec::from_iter(std::iter::once(in_repository(root)).chain(files));
    names.join(" ").trim().to_owned()
}

/// The checks of a site, and its changes.
fn site_steps(
    target: &Target,
    c: &Compilation,
    arguments: &Arguments,
    allowed: &[Allowance],
    common: &CompileArgs,
) -> [Step; 2] {
    let fails = c.has_errors() || common.deny_warnings && c.count(Severity::Warning) > 0;
    let (entry, passes) = (&target.entry, !fails);
    let mut checks = Step::new(CHECKS, entry, Verdict::of(passes), verdict(c));

    let mut listed = Vec::from_iter(&c.diagnostics);
    let sides = Sides::since(&arguments.base, Some(target.disk.root.join(entry)));
    let mut compare = || {
        let mut pairs = sides.read(common)?;
        report_invalid(&sides, common)?;
        let (old, new) = pairs.pop().flatten().ok_or("the design has errors")?;
        let added =
            listed.iter().filter(|d| d.severity > Severity::Advice && !is_known(d, &old)).count();
        checks.summary += &if added > 0 { format!(" ({added} new)") } else { String::new() };
        listed.retain(|d| !passes && d.severity > Severity::Advice || !is_known(d, &old));

        let mut changes = Changes::between(&old, &new, &arguments.helm, allowed)?;
        let is_accepted = changes.passes() && !changes.design.losses.is_empty();
        let mut summary = changes.design.headline() + if is_accepted { " (accepted)" } else { "" };
        let is_unchecked_upgrade = old.unchecked_upgrade().is_some();
        if is_unchecked_upgrade {
            summary = format!("The upgrade of aic is not checked. Apart from it: {summary}");
        }
        let verdict = match changes.passes() {
            true if old.has_errors || is_unchecked_upgrade => Verdict::NotChecked,
            passes => Verdict::of(passes),
        };

        let mut step = Step::new(CHANGES, entry, verdict, summary);
        if !changes.design.changes.is_empty() && !old.has_errors {
            step.edits = match old.compiled {
                Some(_) => sides.edits([&old, &new], &mut changes.design, common)?,
                None => vec!["the site is new".into()],
            };
            step.wider_access = changes.design.wider_access([&old.side(), &new.side()]);
            step.rollout = Some(super::rollout::command(Some(target)));
        }
        Ok(Step {
            reasons: changes.design.objections(&changes.accepted.needed_lines()),
            details: changes.remarks().join("\n"),
            findings: Finding::of_losses(&changes, &new),
            changes: Some(changes.design),
            ..step
        })
    };
    let changes = match c.has_errors() {
        true => Step::new(CHANGES, entry, Verdict::NotChecked, "the design has errors"),
        false => compare().unwrap_or_else(|message| Step::broken(CHANGES, entry, message)),
    };

    // Without a comparison, only the errors are certain to matter.
    listed.retain(|d| !c.has_errors() || d.severity == Severity::Error);
    checks.diagnostics = listed.iter().copied().cloned().collect();
    listed.retain(|d| d.severity > Severity::Advice);
    listed.order_by_key(|d| std::cmp::Reverse(d.severity));
    checks.details = listed.iter().map(|d| diagnostic_line(d, target, c)).collect();
    for diagnostic in
        listed.iter().filter(|d| d.severity == Severity::Error || common.deny_warnings)
    {
        checks.reasons.push(diagnostic_line(diagnostic, target, c));
    }
    [checks, changes]
}

fn diagnostic_line(d: &Diagnostic, target: &Target, c: &Compilation) -> String {
    let place = d.span().map_or(String::new(), |span| {
        let line = c.sources.position(span.file, span.start).line;
        let (root, name) = (in_repository(&target.disk.root), &c.sources.get(span.file).name);
        format!("{}:{line}: ", format!("{root}/{name}").trim_start_matches('/'))
    });
    let line = format!("{place}{}[{}]: {}\n", d.severity.as_str(), d.code, d.message);
    match &d.help {
        Some(help) if d.severity == Severity::Error => format!("{line}  help: {help}\n"),
        _ => line,
    }
}

fn removed_sites(base: &str, allowed: &[Allowance]) -> Vec<Step> {
    let step = |mut removed: Accepted| {
        let refusal = refused_removal(&mut removed, allowed);
        let site = &removed.site;
        let verdict = Verdict::of(refusal.is_none());
        let step = Step::new(CHANGES, site, verdict, "The site is removed");
        Step {
            details: refusal.unwrap_or_default(),
            edits: vec!["the site is removed".into()],
            ..step
        }
    };
    match Sides::since(base, None).removed_sites() {
        Ok(sites) => sites.into_iter().map(step).collect(),
        Err(message) => vec![Step::broken("Sites", "", message)],
    }
}

/// A project that has the bundle of one site must have all of them.
fn bundles(sites: &mut [(Target, Compilation)], common: &CompileArgs) -> Vec<Step> {
    let is_built =
        |target: &Target| target.possible_bundle_directories().iter().any(|it| has_bundle(it));
    if !sites.iter().any(|(target, _)| is_built(target)) {
        return Vec::new();
    }
    let step = |(target, c): &mut (Target, Compilation)| {
        let site = &target.entry;
        if c.has_errors() {
            return Step::new(BUNDLE, site, Verdict::NotChecked, "the design has errors");
        }
        let locked = Site::new(target, common);
        match locked.and_then(|site| build::outdated_bundle(&site, c)) {
            Ok(None) if local::committed(&target.out).contains(local::MAP) => {
                let file = in_repository(&target.out.join(local::MAP));
                let details =
                    format!("branches can conflict in {file}; remove it with `git rm --cached`");
                Step { details, ..Step::new(BUNDLE, site, Verdict::Passed, "up to date") }
            }
            Ok(None) => Step::new(BUNDLE, site, Verdict::Passed, "up to date"),
            Ok(Some(details)) => {
                Step { details, ..Step::new(BUNDLE, site, Verdict::Failed, "out of date") }
            }
            Err(message) => Step::broken(BUNDLE, site, message),
        }
    };
    sites.iter_mut().map(step).collect()
}

fn tests(arguments: &Arguments, common: &CompileArgs) -> Option<Step> {
    let outcomes = match test::outcomes(
        None,
        arguments.design.as_deref(),
        false,
        arguments.junit.as_deref(),
        common,
    ) {
        Ok(outcomes) => Some(outcomes).filter(|outcomes| !outcomes.is_empty())?,
        Err(message) => return Some(Step::broken(TESTS, "", message)),
    };
    let failed = outcomes
        .iter()
        .filter_map(|o| Some(format!("{}: test `{}`: {}", o.place, o.name, o.failure.as_ref()?)));
    let failed = Vec::from_iter(failed);
    let summary = format!("{}, {} failed", count_of(outcomes.len(), "test"), failed.len());
    let step = Step::new(TESTS, "", Verdict::of(failed.is_empty()), summary);
    Some(Step { details: failed.join("\n"), reasons: failed, ..step })
}
