//! Prints the result of an upgrade of `aic`.

use std::path::Path;

use super::{CompileArgs, print_line};
use crate::app::sites::upgrade::Compared;
use crate::compare::report::text;
use crate::language::design::Minor;
use crate::support::base::escape::shell_word;

/// Prints what is not accepted, and how to continue. Returns whether everything is accepted.
pub fn passes(upgrade: &Compared) -> bool {
    let Compared { entry, from, changes, .. } = upgrade;
    changes.warnings.iter().for_each(|warning| notify!("{warning}"));
    if changes.passes() {
        return true;
    }

    notify!(
        "error: {entry}: the upgrade from aic {from} to {} has losses, so nothing was written",
        Minor::CURRENT
    );
    let needed = changes.accepted.needed_lines();
    changes.design.objections(&needed).iter().for_each(|line| notify!("  {line}"));
    changes.advice().iter().for_each(|line| notify!("{line}"));
    notify!("To see all changes, run `aic diff {}`.", upgrade.sides);
    false
}

pub fn print_impact(upgrade: &Compared, common: &CompileArgs) -> Result<(), String> {
    let Compared { entry, from, changes, .. } = upgrade;
    let brief = text::brief(&changes.design, false);
    let impact = brief.trim_end_matches(text::HINT_AT_ALL).trim_end();
    let report =
        format!("{entry}: the upgrade from aic {from} to {}\n\n{impact}\n", Minor::CURRENT);

    // In other formats, the standard output is one document.
    if common.shows_status() {
        print_line(&report)?;
    } else if !common.quiet {
        notify!("{report}");
    }
    Ok(())
}

/// Prints the rollout command, unless the build replaces the bundle and names its backup.
pub fn print_rollout(upgrade: &Compared, out: &Path) {
    if upgrade.bundle != out {
        let [old, new] = [&upgrade.bundle, out].map(|path| path.to_string_lossy());
        let (old, new) = (shell_word(&old), shell_word(&new));
        notify!("note: to plan the upgrade, run `aic rollout {old} {new}`");
    }
}
