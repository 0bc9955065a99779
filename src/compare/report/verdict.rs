//! Joins what is lost with how it is applied: what fails a review, and what it does not check.

use crate::compare::differences::subject::Setting;
use crate::compare::losses::checksum;
use crate::compare::rollout::effect::Effect;
use crate::compare::{Change, ChangeKind, Comparison, Impact};
use crate::support::base::bundle_path::Area;
use crate::support::base::names::{count_of, some_of};

impl Change {
    /// Sets the extents. It must precede the hiding of values.
    pub(crate) fn measure(&mut self) {
        let mut what = serde_json::to_value(&self.what).unwrap_or_default();
        self.extent = checksum(&what.to_string());

        if let Some(name) = &self.alias.renamed_from {
            what["renamed_from"] = name.as_str().into();
            self.alias.extent = Some(checksum(&what.to_string()));
        }
    }

    /// The fields that give the impact, in parentheses, for a rule that does not name them.
    pub(crate) fn field_list(&self) -> String {
        let ChangeKind::Fields { fields, .. } = &self.what else { return String::new() };
        let paths = match &self.decisive[..] {
            [] => Vec::from_iter(fields.iter().map(|field| field.path.to_string())),
            indices => Vec::from_iter(indices.iter().map(|index| fields[*index].path.to_string())),
        };
        if paths.is_empty() { String::new() } else { format!(" ({})", some_of(&paths)) }
    }

    /// The object's name, or else the file's path.
    pub(crate) fn name(&self) -> &str {
        self.object.as_deref().unwrap_or(&self.file)
    }

    /// Whether the effect depends on what a program does with its image, arguments or
    /// configuration.
    fn is_up_to_a_program(&self) -> bool {
        match &self.what {
            _ if self.is_unchecked => true,
            ChangeKind::Fields { fields, .. } => {
                let is_of_program = |step: &str| {
                    [
                        "image",
                        "command",
                        "args",
                        "env",
                        "envFrom",
                        "configMap",
                        "securityContext",
                        "limits",
                    ]
                    .contains(&step)
                        || step.ends_with("Probe")
                };
                matches!(self.setting(), Some(Setting::Release(_) | Setting::InstallPlan(_)))
                    || self.has_user_values
                    || fields.iter().any(|field| field.path.pointer().split('/').any(is_of_program))
            }
            ChangeKind::Lines { .. } => {
                self.path().is_under(Area::Hosts)
                    && self.why.is_some()
                    && !self.file.ends_with(".json")
            }
            ChangeKind::Added { .. } | ChangeKind::Removed | ChangeKind::Derived => false,
        }
    }
}

impl Comparison {
    /// The changed objects and files whose effect is outside the promise of a review.
    pub fn not_checked(&self) -> Vec<String> {
        self.changes
            .iter()
            .filter(|change| !change.fails() && change.is_up_to_a_program())
            .map(|change| change.name().to_owned())
            .collect()
    }

    /// The changes of [`Self::not_checked`] about which a report says nothing else.
    pub(super) fn unexplained(&self) -> Vec<String> {
        let mut names = Vec::new();
        for change in &self.changes {
            if !change.fails() && change.is_up_to_a_program() && !self.explains(change) {
                names.push(change.name().to_owned());
            }
        }
        names
    }

    fn explains(&self, change: &Change) -> bool {
        let has_known_effect =
            |change: &Change| !matches!(change.impact, Impact::None | Impact::Unknown);
        let is_lost = self.losses.iter().any(|loss| loss.subject.contains(change.name()));
        if has_known_effect(change) || is_lost {
            return true;
        }

        // An install plan repeats the checksums and the arguments of its pool's files.
        let Some(Setting::InstallPlan(pool)) = change.setting() else { return false };

        // The firewall follows the ports and the clients, which the report lists.
        if let ChangeKind::Fields { fields, .. } = &change.what
            && fields.iter().all(|field| field.path.starts_with("steps.firewall"))
        {
            return true;
        }

        let mut of_pool = self.changes.iter().filter(|other| other.path().pool() == Some(pool));
        of_pool.any(has_known_effect)
    }

    /// What is not accepted, each with the edited line. `aic.accept` lacks the `needed` lines.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn objections(&self, needed: &[String]) -> Vec<String> {
        let at = |result: &str, declared: &Option<String>, text: &str| match (
            self.cause_of(&[result]),
            declared,
        ) {
            (Some(cause), _) => format!("{}: {text}", cause.line),
            (_, Some(line)) => format!("{line}: {text}"),
            _ => text.to_owned(),
        };

        let [mut refusals, mut lines] = [Vec::new(), Vec::new()];
        for loss in self.losses.iter().filter(|loss| loss.accepted.is_none()) {
            lines.push(at(&loss.subject, &loss.line, &loss.message));
        }

        for (index, change) in self.changes.iter().enumerate().filter(|(_, change)| change.fails())
        {
            let loss = self.losses.iter().find(|loss| loss.change == Some(index));
            let is_open = match loss {
                Some(loss) => loss.accepted.is_none(),
                None => needed.iter().any(|line| line.contains(&change.extent)),
            };
            if !is_open {
                continue;
            }

            // What cannot be applied at all matters more than what it would lose.
            let (name, why) = (change.name(), change.why.unwrap_or(change.impact.title()));
            if crate::compare::rollout::is_impossible(change) {
                refusals.push(at(
                    name,
                    &change.line,
                    &format!("{name}{} cannot be applied: {why}", change.field_list()),
                ));
            } else if loss.is_none() {
                lines.push(at(name, &change.line, &format!("{}: {why}", change.deployed_name())));
            }
        }
        [refusals, lines].concat()
    }

    /// What the rollout does to the hosts and the running workloads.
    pub(crate) fn effects(&self) -> &[Effect] {
        &self.forecast().effects
    }

    /// The most important thing to say about the change.
    pub fn headline(&self) -> String {
        let unchecked = self.unexplained().len();
        match &self.losses[..] {
            [only] => only.message.clone(),
            [first, rest @ ..] => format!("{} ({} more)", first.message, rest.len()),
            [] if self.changes.is_empty() => "No changes to the bundle".into(),
            [] if let Some(effect) = self.effects().first() => effect.sentence(&self.before),
            [] if unchecked > 0 => {
                format!("Nothing declared is lost; not checked: {}", count_of(unchecked, "change"))
            }
            [] => Impact::None.title().into(),
        }
    }
}
