//! `aic diff`: shows changes and their impact on a running cluster.

use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::json;

use super::annotations::Finding;
use super::{CompileArgs, Format, path_error, print_json, print_line, sides};
use crate::app::sites::accept::{WHOLE_SITE, refused_removal};
use crate::app::sites::allowance::split_allowed_impacts;
use crate::app::sites::changes::Changes;
use crate::app::sites::helm::Helm;
use crate::app::sites::side::LoadedSide;
use crate::app::sites::sides::Sides;
use crate::compare::live::Drift;
use crate::compare::report::{html, markdown, text};
use crate::compare::{Comparison, Impact, live};
use crate::generate::Compilation;
use crate::generate::project::Target;
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Severity};

#[derive(Args)]
pub struct Arguments {
    #[command(flatten)]
    sides: Sides,
    /// List every changed object and file, even if the output is longer than one screen.
    #[arg(long)]
    all: bool,
    /// Print Markdown for a pull request comment.
    #[arg(long)]
    markdown: bool,
    /// Write an HTML report with diagrams of the old and new design.
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    /// Compare the design with a running cluster, using a dump from `kubectl get … -A -o json`.
    #[arg(long, value_name = "DUMP", conflicts_with_all = ["old", "base", "html"])]
    live: Option<PathBuf>,
    #[command(flatten)]
    helm: Helm,
    #[command(flatten)]
    common: CompileArgs,
}

/// Runs the command. Fails on losses and on gated impacts, unless they are accepted.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let (allowed, common) = split_allowed_impacts(&arguments.common);
    if let Some(dump) = &arguments.live {
        return diff_live(dump, arguments, &common);
    }
    let pairs = arguments.sides.read(&common)?;
    let invalid = sides::report_invalid(&arguments.sides, &common)?;
    let removed_sites = arguments.sides.removed_sites()?;
    let is_multi_site = pairs.len() + removed_sites.len() > 1;
    let (mut passes, mut pages) = (pairs.iter().all(Option::is_some), String::new());
    let mut annotated = Vec::new();
    let mut findings = Vec::new();
    for (old, mut new) in pairs.into_iter().flatten() {
        let mut changes = Changes::between(&old, &new, &arguments.helm, &allowed)?;
        if !changes.design.changes.is_empty() {
            changes.design.edits =
                arguments.sides.edits([&old, &new], &mut changes.design, &common)?;
        }

        findings.extend(Finding::of_losses(&changes, &new));
        if let Some(file) = &arguments.html {
            let title = format!("{} → {}", old.name, new.name);
            html::append(
                &mut pages,
                &html::html(&changes.design, &old.side(), &new.side(), &title),
            );
            super::output::write(file, &pages)?;
        }
        if is_multi_site && common.format == Format::Human && !arguments.markdown {
            print_line(&format!("== {}", new.name))?;
        }
        match common.format {
            Format::Json => drop(print_json(&changes.json(&old, &new))?),
            Format::Sarif | Format::Github => annotated.push(with_new_diagnostics(&old, &mut new)?),
            Format::Human => {
                print(
                    &changes.design,
                    &format!("{} → {}", old.name, new.name),
                    arguments,
                    &common,
                )?;
                note_new_warnings(&old, &new);
            }
        }
        changes.remarks().iter().for_each(|remark| notify!("{remark}"));
        passes &= changes.passes();
    }
    annotated.extend(invalid);
    sides::annotate(&annotated, &findings, &common)?;

    for mut removed in removed_sites {
        let refusal = refused_removal(&mut removed, &allowed).inspect(|text| notify!("{text}"));
        passes &= refusal.is_none();

        let site = &removed.site;
        match common.format {
            Format::Human => {
                print_line(&format!("\nSite `{site}` is no longer part of the project."))
            }
            Format::Json => print_json(&json!({
                "format": 1, "old": site, "new": "", "impact": Impact::DataLoss, "cluster": [],
                "changes": [], "not_checked": [],
                "passed": refusal.is_none(), "accept": removed.needed_lines(),
                "losses": [{
                    "subject": WHOLE_SITE, "message": "The whole site is removed.", "line": null
                }]
            })),
            Format::Sarif | Format::Github => Ok(0),
        }?;
    }
    Ok(i32::from(!passes))
}

fn print(
    comparison: &Comparison,
    title: &str,
    arguments: &Arguments,
    common: &CompileArgs,
) -> Result<i32, String> {
    let text = if arguments.markdown {
        markdown::markdown(comparison, title)
    } else {
        let text = if arguments.all { text::text } else { text::brief };
        text(comparison, common.color.is_on(&std::io::stdout()))
    };
    print_line(text.trim_end())
}

/// The new design, with only the diagnostics that the change introduces.
fn with_new_diagnostics(
    old: &LoadedSide,
    new: &mut LoadedSide,
) -> Result<(Target, Compilation), String> {
    let needs = "this format reports diagnostics, so it needs a design instead of a bundle";
    let mut design = new.compiled.take().ok_or(needs)?;
    design.1.diagnostics.retain(|diagnostic| !is_known(diagnostic, old));
    Ok(design)
}

/// Counts the warnings that the change introduces. The warnings of a bundle on disk are unknown.
fn note_new_warnings(old: &LoadedSide, new: &LoadedSide) {
    let all = new.compiled.iter().flat_map(|(_, c)| &c.diagnostics);
    let count = all.filter(|d| d.severity == Severity::Warning && !is_known(d, old)).count();
    if count > 0 && old.compiled.is_some() {
        let warnings = count_of(count, "new warning");
        notify!("note: {} has {warnings}; run `aic check` for details", new.name);
    }
}

pub fn is_known(diagnostic: &Diagnostic, old: &LoadedSide) -> bool {
    let mut all = old.compiled.iter().flat_map(|(_, c)| &c.diagnostics);
    all.any(|other| (other.code, &other.message) == (diagnostic.code, &diagnostic.message))
}

/// Reports drift between the design and a running cluster.
fn diff_live(dump: &Path, arguments: &Arguments, common: &CompileArgs) -> Result<i32, String> {
    let text = crate::support::disk::read_as(dump, crate::support::base::limits::Kind::Evidence)?;
    let designs = arguments.sides.designs(common)?;
    sides::annotate(&sides::report_invalid(&arguments.sides, common)?, &[], common)?;
    let mut code = i32::from(designs.iter().any(Option::is_none));
    for design in designs.into_iter().flatten() {
        let Some((_, c)) = &design.compiled else { continue };
        let (drift, coverage) =
            live::compare_with_coverage(c, &design.side(), &text).map_err(path_error(dump))?;
        code = code.max(i32::from(!drift.is_empty()));
        print_drift(&drift, common.format)?;
        if common.format == Format::Json {
            notify!("{coverage}");
        } else {
            print_line(&coverage)?;
        }
    }
    Ok(code)
}

fn print_drift(drift: &[Drift], format: Format) -> Result<i32, String> {
    match format {
        Format::Json => print_json(&drift),
        _ => print_line(live::text(drift).trim_end()),
    }
}
