//! `aic rollout`: prints the steps to move a cluster from the old design to the new design.

use clap::Args;

use super::{CompileArgs, Format, print_json, print_line, sides};
use crate::app::sites::allowance::split_allowed_impacts;
use crate::app::sites::changes::Changes;
use crate::app::sites::helm::Helm;
use crate::app::sites::sides::Sides;
use crate::compare::{compare, rollout};
use crate::generate::project::Target;
use crate::support::base::escape::shell_word;

#[derive(Args)]
pub struct Arguments {
    #[command(flatten)]
    sides: Sides,
    /// Print the steps as a shell script that asks before each disruptive step and can resume
    #[arg(long)]
    script: bool,
    #[command(flatten)]
    helm: Helm,
    #[command(flatten)]
    common: CompileArgs,
}

/// The command that plans a site's rollout from its deployed revision.
pub(super) fn command(target: Option<&Target>) -> String {
    match target.filter(|target| target.entry != "cluster.aic") {
        Some(target) => format!(
            "aic rollout {} {}",
            shell_word(&format!("deployed-{}", target.site)),
            shell_word(&target.entry)
        ),
        None => "aic rollout deployed".into(),
    }
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let (allowed, common) = split_allowed_impacts(&arguments.common);
    let pairs = arguments.sides.read(&common)?;
    sides::annotate(&sides::report_invalid(&arguments.sides, &common)?, &[], &common)?;
    if arguments.script && (pairs.len() > 1 || common.format == Format::Json) {
        return Err(
            "--script prints one shell script; select a site with --design, and omit --format"
                .into(),
        );
    }
    for (old, new) in pairs.iter().flatten() {
        if old.has_errors {
            notify!("plan the rollout from the last revision that was applied to the cluster");
            return Ok(1);
        }

        // Both sides have the new defaults, so the steps would leave out the upgrade.
        if let Some(problem) = old.unchecked_upgrade() {
            notify!("error: {problem}");
            return Ok(1);
        }

        let changes = Changes::between(old, new, &arguments.helm, &allowed)?;
        changes.warnings.iter().for_each(|warning| notify!("{warning}"));

        // The steps leave a chart's objects to Helm.
        let sides = [&old.side(), &new.side()];
        let losses = changes.losses().cloned().collect();
        let mut comparison = match arguments.helm.render {
            true => compare(sides[0], sides[1])?,
            false => changes.design,
        };
        comparison.losses = losses;
        if comparison.changes.is_empty() {
            notify!(
                "note: {} and {} are the same build. To roll out a change that is already \
                merged or built, tag the commit that the cluster runs, and run `{}`; see `aic \
                explain operations`",
                old.name,
                new.name,
                command(new.compiled.as_ref().map(|(target, _)| target))
            );
        }

        if arguments.script {
            print_line(rollout::script(&comparison, &new.side()).trim_end())?;
            continue;
        }
        let steps = rollout::steps(&comparison);
        match common.format {
            Format::Json => print_json(&steps)?,
            _ => {
                let title = format!("{} → {}", old.name, new.name);
                let text = rollout::markdown(&steps, &title);
                print_line(text.trim_end())?
            }
        };
    }

    for removed in arguments.sides.removed_sites()? {
        notify!(
            "warning: site `{}` is no longer part of the project; no step removes its cluster",
            removed.site
        );
    }
    Ok(i32::from(pairs.iter().any(Option::is_none)))
}
