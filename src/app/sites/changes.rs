//! The verdict on a change, which `aic diff`, `aic review` and `aic rollout` all print.

use serde_json::{Value, json};

use super::accept::{Accepted, BY_OPTION};
use super::allowance::{Allowance, is_allowed};
use super::helm::Helm;
use super::side::LoadedSide;
use crate::compare::reading::charts;
use crate::compare::{Comparison, Impact, Loss, Side};

/// The differences between two sides, and what is accepted of them.
pub struct Changes {
    pub design: Comparison,
    /// In an upgrade of `aic`, the edits that avoid failing changes.
    remedies: Vec<String>,
    /// Releases that were not rendered, and problems of the lock file and of `aic.accept`.
    pub warnings: Vec<String>,
    pub accepted: Accepted,
}

impl Changes {
    pub fn between(
        old: &LoadedSide,
        new: &LoadedSide,
        helm: &Helm,
        allowed: &[Allowance],
    ) -> Result<Self, String> {
        let mut accepted = new.accepted_since(old);

        let base = if old.has_errors { new } else { old };
        let (mut design, mut warnings) = compare([base.side(), new.side()], helm)?;
        if old.has_errors {
            let mut loss = Loss::of_invalid_base(&new.side());
            loss.accepted = is_allowed(allowed, Impact::Unknown, [&accepted.site, ""])
                .then(|| BY_OPTION.into());
            design.losses.push(loss);
        }

        let mut remedies = Vec::new();
        if new.is_upgrade_of(old) && !design.changes.is_empty() {
            let sides = [&old.side(), &new.side()];
            design.add_losses_of_upgrade(sides)?;
            remedies = design.remedies(sides);
        }
        accepted.settle(&mut design, allowed);

        let edited = Some(new.side().texts.altered()).filter(|files| !files.is_empty());
        let edited = edited.map(|files| {
            format!(
                "{} was edited after its build: {}",
                new.name,
                crate::support::base::names::some_of(&files)
            )
        });

        // The lines for the losses of an unchecked upgrade are not unused.
        let remaining = match old.unchecked_upgrade() {
            Some(unchecked) => vec![unchecked],
            None => accepted.unused_lines().collect(),
        };
        let problems = edited.into_iter().chain(new.lock_problem(old)).chain(remaining);
        warnings.extend(problems.map(|text| format!("warning: {text}")));
        Ok(Self { design, remedies, warnings, accepted })
    }

    pub fn losses(&self) -> impl Iterator<Item = &Loss> {
        self.design.losses.iter()
    }

    pub fn passes(&self) -> bool {
        self.accepted.needed_lines().is_empty()
    }

    /// The warnings, and how to accept what fails.
    pub fn remarks(&self) -> Vec<String> {
        [self.warnings.clone(), self.advice()].concat()
    }

    /// How to avoid or accept what fails.
    pub fn advice(&self) -> Vec<String> {
        if self.passes() {
            return Vec::new();
        }

        let edits = self.remedies.iter().map(|edit| format!("To keep what is deployed, {edit}."));
        edits.chain(self.accepted.instructions()).collect()
    }

    pub fn json(&self, old: &LoadedSide, new: &LoadedSide) -> Value {
        let mut value = json!({
            "format": 1,
            "old": old.name,
            "new": new.name,
            "impact": self.design.worst(),
            "cluster": self.design.cluster,
            "changes": self.design.changes,
            "losses": self.design.losses,
            "not_checked": self.design.not_checked(),
            "passed": self.passes(),
            "warnings": self.warnings,
            "accept": self.accepted.needed_lines(),
        });
        if let (Value::Object(all), Value::Object(more)) =
            (&mut value, json!(self.design.forecast()))
        {
            all.extend(more);
        }
        value
    }
}

/// Also returns why `--render` did not render some releases.
fn compare(sides: [Side; 2], helm: &Helm) -> Result<(Comparison, Vec<String>), String> {
    if !helm.render {
        return Ok((crate::compare::compare(&sides[0], &sides[1])?, Vec::new()));
    }

    let ([old, new], failures) = charts::rendered(sides.each_ref(), &|side, name, release| {
        helm.template(side, name, release)
    });
    Ok((crate::compare::compare(&old.side(), &new.side())?, failures))
}
