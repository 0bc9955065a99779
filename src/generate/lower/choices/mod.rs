//! Records what `aic` has chosen. The bundle's first page and `plan.json` read this one list.

mod assumptions;
mod defaults;
mod pools;

use super::Artifacts;
use crate::generate::Compilation;
use crate::plan::choices::Choice;
use crate::support::base::compact::set_of;

pub(super) fn collect(c: &Compilation, artifacts: &Artifacts) -> Vec<Choice> {
    let assumed = assumptions::all(c, artifacts);

    // On a cluster that others run, a default only describes what is there.
    let known = set_of(assumed.iter().map(|choice| (&choice.declaration, &choice.field)));
    let mut defaults = defaults::all(c);
    defaults.retain(|choice| {
        choice.field.is_none() || !known.contains(&(&choice.declaration, &choice.field))
    });

    [assumed, defaults, pools::all(&c.design)].concat()
}
