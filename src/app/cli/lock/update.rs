//! `aic lock --update`: raises the locked versions, and shows what that does to the nodes.

use clap::builder::{PossibleValuesParser, TypedValueParser};

use super::super::{CompileArgs, print_line};
use super::{Arguments, is_complete, report_errors};
use crate::app::sites::side::build_side;
use crate::app::sites::site::{Site, is_bundle, with_planned_versions};
use crate::compare::compare;
use crate::compare::report::text;
use crate::generate::Compilation;
use crate::generate::project::Target;
use crate::language::design::Lock;
use crate::language::design::pinned_versions::PinnedVersion;
use crate::rules::lock::incompatible_locked_version;
use crate::support::base::compact::set_of;
use crate::support::transaction::Transaction;
use crate::support::versions::Pin;

pub(super) fn pin_parser() -> impl TypedValueParser<Value = Pin> {
    let names = PossibleValuesParser::new(Pin::ALL.map(Pin::name));
    names.try_map(|name| Pin::named(&name).ok_or("unknown name"))
}

/// The line in which a build says that updates exist.
pub(in crate::app::cli) fn available_updates(site: &Site, c: &Compilation) -> Option<String> {
    let outdated = c.design.pinned_versions().into_iter().filter(|it| it.update.is_some());
    let pins = set_of(outdated.map(|pinned| pinned.key.pin));
    let names = Vec::from_iter(pins.into_iter().map(Pin::name)).join(", ");

    let command = site.lock_command(&[]);
    (!names.is_empty()).then(|| {
        format!(
            "updates exist for {names}; to see their effects, run `{command} --update --dry-run`"
        )
    })
}

/// Stages the lock file of each site. An empty list of `pins` stands for all of them.
pub(super) fn raise_versions(
    targets: &[Target],
    pins: &[Pin],
    arguments: &Arguments,
    transaction: &mut Transaction,
    lines: &mut Vec<String>,
) -> Result<i32, String> {
    // This command is the remedy for that rule, and must generate the bundle of the old versions.
    let mut common = arguments.common.clone();
    common.warn.push(incompatible_locked_version::RULE.code.to_owned());

    for target in targets {
        let site = Site::new(target, &common)?;
        let before = site.compile()?;
        site.must_exist(&before)?;
        if !is_complete(&before) || !before.design.lock.faults.is_empty() {
            return report_errors(&site, before);
        }
        require_deployed_versions(&site, &before)?;

        let mut selected = before.design.pinned_versions();
        selected.retain(|pinned| pins.is_empty() || pins.contains(&pinned.key.pin));

        let mut lock = with_planned_versions(Lock::clone(&before.design.lock), &before);
        let mut report = reasons_to_keep(pins, &selected);
        for PinnedVersion { key, version, update, .. } in &selected {
            if let Some(update) = update {
                report.push(format!("{key} {version} → {update}"));
                lock.versions.set(key.clone(), update);
            }
        }

        if selected.iter().all(|pinned| pinned.update.is_none()) {
            report.push(format!("{} has nothing to update", site.path));
            print_report(&report, &common)?;
            continue;
        }

        let after = site.with_lock(&lock)?;
        if after.has_errors() && !before.has_errors() {
            return report_errors(&site, after);
        }
        report.push(format!("\n{}\n", effects(target, before, after)?));
        print_report(&report, &common)?;

        if !arguments.dry_run {
            site.stage(transaction, &lock)?;
            if common.shows_status() {
                lines.push(format!("{} is updated; run `aic build`, and roll it out", site.path));
            }
        }
    }
    Ok(0)
}

/// An older lock file has no versions. Only its bundle shows the ones that are not raised.
fn require_deployed_versions(site: &Site, c: &Compilation) -> Result<(), String> {
    let out = &site.target.out;
    if !c.design.lock.version().is_older() || site.previous(out)?.directory().is_some_and(is_bundle)
    {
        return Ok(());
    }

    let how = format!(
        "Only the deployed bundle shows its versions, but {} has none. Restore that bundle. If \
        nothing is deployed, run `{}`",
        out.display(),
        site.lock_command(&["--defaults"])
    );
    Err(site.older_lock(c, &how))
}

/// Says why a program that the command line names is not raised, unless it is the newest.
fn reasons_to_keep(named: &[Pin], selected: &[PinnedVersion]) -> Vec<String> {
    let mut lines = Vec::new();
    for pin in named {
        if selected.iter().all(|pinned| pinned.key.pin != *pin) {
            lines.push(format!(
                "{} is not locked, because the bundle does not install it",
                pin.name()
            ));
        }
    }
    for pinned in selected.iter().filter(|pinned| pinned.is_stated && !named.is_empty()) {
        lines.push(format!("{} stays at {}, which the design states", pinned.key, pinned.version));
    }
    lines
}

fn effects(target: &Target, before: Compilation, after: Compilation) -> Result<String, String> {
    if before.has_errors() || after.has_errors() {
        return Ok(format!("The effects are not checked, because {} has errors.", target.entry));
    }

    let old = build_side("", target.clone(), before)?;
    let new = build_side("", target.clone(), after)?;
    let brief = text::brief(&compare(&old.side(), &new.side())?, false);
    Ok(brief.trim_end_matches(text::HINT_AT_ALL).trim_end().to_owned())
}

fn print_report(report: &[String], common: &CompileArgs) -> Result<(), String> {
    // In other formats, the standard output is one document.
    if common.shows_status() {
        print_line(&report.join("\n"))?;
    } else if !common.quiet {
        notify!("{}", report.join("\n"));
    }
    Ok(())
}
