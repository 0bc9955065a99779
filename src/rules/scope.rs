//! The properties that say where a rule applies, and how it treats user manifests.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::Rule;
use crate::support::base::compact::IntoMap as _;

/// Whether a rule's mistake is detected in one kind of input.
#[derive(Clone, Copy)]
pub(super) enum Coverage {
    /// The rule detects it.
    Yes,
    /// Another rule detects it.
    By(&'static Rule),
    /// The language error with this code detects it.
    ByLanguage(&'static str),
    /// The mistake needs this term, which is an error in this kind of input.
    Unwritable(&'static str),
    /// This case is not detected.
    Open(&'static str),
    /// The opposite of the mistake causes no problem.
    Harmless,
}

/// How a rule treats user manifests.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OnManifests {
    /// The rule reads all pods or volumes, so its labels can be in a manifest.
    AsPods,
    /// The rule reads the final pods of workloads, so it skips their generated objects.
    FinalPods,
    /// The rule compares the user's objects with the bundle, so it skips generated objects.
    OnlyWritten,
    /// The rule reports an object that takes what the bundle uses, so it skips the bundle's files.
    Competes,
    /// The rule also runs without a design.
    Standalone,
    /// The API server rejects the object.
    Rejection,
    /// It is the scheduler that rejects the pods. The API server accepts the object.
    Pending,
    /// The rule skips rejected objects, because their mistake can cause its diagnostic.
    FollowsRejection,
    /// The rule assumes that all objects exist at once, so it skips files in several directories.
    SharedCapacity,
    /// The rule reports two definitions that conflict only if they are applied together.
    Conflict,
    /// A placeholder such as `$NAME` does not explain the diagnostic, as in a script.
    NoPlaceholders,
    /// The rule reports field names instead of values.
    FieldNames,
}

impl Coverage {
    fn text(self) -> String {
        match self {
            Self::Yes => "yes".into(),
            Self::By(&Rule { code, .. }) | Self::ByLanguage(code) => code.into(),
            Self::Unwritable(term) => format!("unwritable {term}"),
            Self::Open(gap) => format!("open: {gap}"),
            Self::Harmless => "harmless".into(),
        }
    }

    fn sentence(self, input: Option<&str>) -> Option<String> {
        Some(match (self, input) {
            (Self::Open(gap), None) => format!("Not detected: {gap}."),
            (Self::Open(gap), Some(input)) => format!("Not detected in {input}: {gap}."),
            (Self::Yes, Some(input)) => format!("Applies to {input}."),
            (Self::By(_) | Self::ByLanguage(_), Some(input)) => {
                format!("{} covers {input}.", self.text())
            }
            _ => return None,
        })
    }
}

impl Rule {
    /// Whether `aic check` skips the rule if it has manifests but no design.
    pub fn needs_design(&self) -> bool {
        !self.is(OnManifests::Standalone)
    }

    pub(crate) fn is(&self, property: OnManifests) -> bool {
        self.on_manifests.contains(&property)
    }

    /// Returns the rule's `(column, cell)` pairs. The columns cover designs, manifests, vendors
    /// and the opposite mistake.
    pub fn scope(&self) -> impl Iterator<Item = (&'static str, &'static str)> + use<> {
        static CELLS: LazyLock<BTreeMap<&str, [String; 4]>> = LazyLock::new(|| {
            let row = |r: &Rule| [r.in_design, r.in_yaml, r.other_vendors, r.opposite];
            super::all().map(|rule| (rule.code, row(rule).map(Coverage::text))).into_map()
        });
        let columns = ["design", "yaml", "vendors", "opposite"];
        columns.into_iter().zip(CELLS[self.code].iter().map(String::as_str))
    }

    /// Describes the scope in sentences for the documentation.
    pub(super) fn describe_scope(&self) -> String {
        let sentences = [
            self.in_design.sentence(Some("designs")),
            self.in_yaml.sentence(Some("user manifests")),
            self.other_vendors.sentence(None),
            self.opposite.sentence(None),
            (!self.needs_design()).then(|| "Also runs without a design.".into()),
        ];
        Vec::from_iter(sentences.into_iter().flatten()).join(" ")
    }
}
