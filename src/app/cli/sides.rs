//! Prints the errors of the designs that `aic diff`, `aic review` and `aic rollout` cannot compare.

use super::annotations::{Finding, sarif_with_losses};
use super::check::{parts, report, verdict};
use super::{CompileArgs, Format, print_json, print_line};
use crate::app::sites::sides::{InvalidSide, Sides};
use crate::generate::Compilation;
use crate::generate::project::Target;

/// Prints the errors that loading has found. Returns the designs that belong in the one SARIF
/// document of the command instead.
pub fn report_invalid(
    sides: &Sides,
    common: &CompileArgs,
) -> Result<Vec<(Target, Compilation)>, String> {
    let mut for_sarif = Vec::new();
    for InvalidSide { name, design, is_old_revision } in sides.take_invalid() {
        notify!("{name}: {}; a design with errors cannot be compared", verdict(&design.1));
        if is_old_revision {
            report(&[design], &CompileArgs { format: Format::Human, ..common.clone() })?;
        } else if common.format == Format::Sarif {
            for_sarif.push(design);
        } else {
            report(&[design], common)?;
        }
    }
    Ok(for_sarif)
}

/// Prints the SARIF or GitHub annotations of some designs.
pub fn annotate(
    designs: &[(Target, Compilation)],
    losses: &[Finding],
    common: &CompileArgs,
) -> Result<(), String> {
    if designs.is_empty() {
        return Ok(());
    }
    if common.format == Format::Sarif {
        return print_json(&sarif_with_losses(parts(designs), losses)).map(drop);
    }

    report(designs, common)?;
    losses.iter().try_for_each(|loss| print_line(&loss.github()).map(drop))
}
