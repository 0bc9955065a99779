//! Shows what a bundle changes on its hosts, in `hosts/README.md` and in the manual.

use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::generate::lower::artifacts::HostEffect;
use crate::language::design::effects;
use crate::support::base::names::some_of;

/// The number of risks that no field has asked for.
pub(crate) fn count_unasked(rows: &[HostEffect]) -> usize {
    rows.iter().filter(|row| row.asked_by.is_none() && row.risk.is_some()).count()
}

fn warnings(c: &Compilation, rows: &[HostEffect]) -> String {
    let mut lines = String::new();
    for row in rows.iter().filter(|row| row.asked_by.is_none() && row.risk.is_some()) {
        let _ = write!(lines, "- {}", row.text);
        if !is_everywhere(c, row) {
            let _ = write!(lines, " ({})", pools(row));
        }
        let prevention =
            row.effect.prevention().map(|setting| format!(" Prevent it with {setting}."));
        let _ = writeln!(lines, ".{}", prevention.unwrap_or_default());
    }
    if lines.is_empty() {
        return lines;
    }

    format!(
        "The design does not ask for these changes, which weaken security or are hard to \
        undo:\n\n{lines}\n"
    )
}

/// The section of `hosts/README.md`.
pub(crate) fn section(c: &Compilation, rows: &[HostEffect]) -> String {
    if rows.is_empty() {
        return String::new();
    }

    let mut out = format!(
        "\n## Changes to the hosts\n\n{}Your patches, Helm values, charts and manifests can add to \
        this list of all changes.\n\n| The bundle | Changes | Risk | Asked for by | Pools |\n\
        |---|---|---|---|---|\n",
        warnings(c, rows)
    );
    for row in rows {
        let [changes, risk] = row.effect.cells();
        let field = row.asked_by.map_or("nothing".into(), |field| format!("`{field}`"));
        let pools = if is_everywhere(c, row) { "all".into() } else { pools(row) };
        let _ = writeln!(out, "| {} | {changes} | {risk} | {field} | {pools} |", row.text);
    }
    out
}

fn is_everywhere(c: &Compilation, row: &HostEffect) -> bool {
    row.pools.len() == c.design.pools.iter().filter(|pool| !pool.hosts.is_empty()).count()
}

fn pools(row: &HostEffect) -> String {
    some_of(&Vec::from_iter(row.pools.iter().map(|name| format!("`{name}`"))))
}

/// The manual's table of all effects.
pub(crate) fn reference() -> String {
    let mut out = String::from(
        "| The bundle | Changes | Risk | Asked for by | Prevented by |\n|---|---|---|---|---|\n",
    );
    for effect in effects::ALL {
        let [changes, risk] = effect.cells();
        let field = effect.field.map_or("nothing".into(), |field| format!("`{field}`"));
        let prevention = effect.prevention().unwrap_or_default();
        let _ = writeln!(out, "| {} | {changes} | {risk} | {field} | {prevention} |", effect.text);
    }
    out
}
