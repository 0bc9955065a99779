//! Classifies the impact of changes on a running cluster, using a table of facts with sources. Each
//! submodule covers one topic.

pub(super) mod analyzer;
mod cloud;
mod control_plane;
pub(super) mod creation;
pub(super) mod disks;
mod gateways;
pub(super) mod gitops;
pub(super) mod gpu_driver;
pub(super) mod gpu_values;
pub(super) mod hand_over;
pub(super) mod harmless;
pub(super) mod holders;
pub(super) mod host_networks;
pub(super) mod hosts;
pub(super) mod install_plan;
pub(super) mod manifest_releases;
mod network;
pub(super) mod node_labels;
pub(super) mod notices;
pub(super) mod objects;
mod operators;
pub(super) mod overrides;
pub(super) mod pool_moves;
mod queues;
mod release_risks;
pub(super) mod releases;
#[cfg(not(target_arch = "wasm32"))]
mod remedies;
mod runtime;
pub(super) mod scope;
mod server_settings;
pub(super) mod storage;
pub(super) mod versions;
mod workloads;

use serde::Serialize;

use super::differences::fields::Field;
use crate::k8s::manifests::pods::quantity;
use crate::language::design::Controller;
use crate::support::base::names::matches;
use crate::support::base::version::Version;

/// The disruption that a change causes, from harmless to irreversible.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Impact {
    /// Running workloads are not affected.
    #[default]
    None,
    /// Pods are replaced one at a time.
    RollingRestart,
    /// Jobs restart from their last checkpoint.
    JobRestart,
    /// The API server rejects the update, so the object must be deleted and recreated.
    Recreate,
    /// Hosts must be drained.
    Drain,
    /// Hosts must be drained and rebooted.
    Reboot,
    /// No rule describes the change, so it may be harmful.
    Unknown,
    /// The cluster or a storage backend must be rebuilt, or data must move to other disks.
    Rebuild,
    /// Data is lost.
    DataLoss,
}

impl Impact {
    /// All impacts except [`Impact::Unknown`], from least to most disruptive.
    pub const ALL: [Impact; 8] = [
        Impact::None,
        Impact::RollingRestart,
        Impact::JobRestart,
        Impact::Recreate,
        Impact::Drain,
        Impact::Reboot,
        Impact::Rebuild,
        Impact::DataLoss,
    ];

    /// Returns the name used in command-line options and JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            Impact::None => "none",
            Impact::RollingRestart => "rolling-restart",
            Impact::JobRestart => "job-restart",
            Impact::Recreate => "recreate",
            Impact::Drain => "drain",
            Impact::Reboot => "reboot",
            Impact::Unknown => "unknown",
            Impact::Rebuild => "rebuild",
            Impact::DataLoss => "data-loss",
        }
    }

    /// Parses an impact name.
    pub fn named(word: &str) -> Option<Self> {
        Self::ALL.into_iter().chain([Self::Unknown]).find(|impact| impact.as_str() == word)
    }

    /// Returns the heading used in reports.
    pub fn title(self) -> &'static str {
        match self {
            Impact::None => "Running workloads are not affected",
            Impact::RollingRestart => "Pods are replaced",
            Impact::JobRestart => "Jobs restart from their last checkpoint",
            Impact::Recreate => "Objects are deleted and recreated",
            Impact::Drain => "Hosts are drained",
            Impact::Reboot => "Hosts are rebooted",
            Impact::Unknown => "Impact unknown",
            Impact::Rebuild => "Data is moved, or a component is rebuilt",
            Impact::DataLoss => "Data is lost",
        }
    }

    /// Returns whether a change with this impact can fail `aic diff`.
    pub fn is_gated(self) -> bool {
        self >= Impact::Unknown
    }
}

/// The type of change that a fact applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// A field of an existing object changed.
    Changed,
    /// A numeric field decreased.
    Less,
    /// A numeric field increased.
    More,
    /// An object was added, or exactly the field that the fact names.
    Added,
    /// An object was removed.
    Removed,
}

pub(super) const ADDON_UPGRADE: &str =
    "the add-on's own pods restart, if the new settings change them";

/// In [`Fact::of`], this stands for each kind that runs once.
const ANY_JOB: &str = "any job";

/// The known impact of one type of change.
#[derive(Debug)]
pub struct Fact {
    /// The object kinds or file patterns to match. `*` matches part of a file name.
    pub of: &'static [&'static str],
    /// The field prefix, in the syntax of [`Path::starts_with`]. An empty prefix matches any field.
    ///
    /// [`Path::starts_with`]: super::differences::fields::Path::starts_with
    pub field: &'static str,
    /// The type of change to match.
    pub when: When,
    /// The resulting disruption.
    pub impact: Impact,
    /// A one-sentence explanation.
    pub why: &'static str,
    /// The documentation that supports this fact.
    pub source: &'static str,
}

impl Fact {
    /// A named fact is a `static`, so its address identifies it.
    pub(super) fn is(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }

    pub(super) const fn new(
        of: &'static [&'static str],
        field: &'static str,
        impact: Impact,
        why: &'static str,
        source: &'static str,
    ) -> Self {
        Self { of, field, when: When::Changed, impact, why, source }
    }

    /// A fact that follows from the review's own rules, and needs no upstream source.
    const fn derived(
        of: &'static [&'static str],
        field: &'static str,
        impact: Impact,
        why: &'static str,
    ) -> Self {
        Self::new(of, field, impact, why, REVIEW_RULES)
    }

    const fn harmless(of: &'static [&'static str], field: &'static str, why: &'static str) -> Self {
        Self::derived(of, field, Impact::None, why)
    }

    const fn if_added(self) -> Self {
        self.when(When::Added)
    }

    const fn if_removed(self) -> Self {
        self.when(When::Removed)
    }

    const fn when(mut self, when: When) -> Self {
        self.when = when;
        self
    }
}

const REVIEW_RULES: &str = "docs/reference/review-rules.md";

/// All fact tables. The first fact that matches a field wins.
const TABLES: [&[Fact]; 14] = [
    gitops::FACTS,
    cloud::FACTS,
    workloads::FACTS,
    queues::FACTS,
    storage::FACTS,
    hosts::FACTS,
    gpu_driver::FACTS,
    gpu_values::FACTS,
    operators::FACTS,
    network::FACTS,
    control_plane::FACTS,
    gateways::FACTS,
    objects::FACTS,
    harmless::FACTS,
];

/// All facts.
pub fn facts() -> impl Iterator<Item = &'static Fact> {
    TABLES.into_iter().flatten()
}

fn applies_to(fact: &Fact, kind: &str, file: &str) -> bool {
    fact.of.iter().any(|of| match *of {
        ANY_JOB => Controller::known().any(|job| job.kind() == kind && job.job_kind().runs_once),
        pattern if pattern.contains('/') => matches(pattern, file),
        named => named == kind,
    })
}

/// Finds the fact for an added or removed object.
pub fn of_object(kind: &str, file: &str, when: When) -> Option<&'static Fact> {
    facts().find(|fact| fact.when == when && fact.field.is_empty() && applies_to(fact, kind, file))
}

/// Finds the fact for a changed field.
pub fn of_field(kind: &str, file: &str, field: &Field) -> Option<&'static Fact> {
    first_of_field(&of_subject(kind, file), field)
}

/// Returns the facts about a kind or file. Select them once for all fields of a large table.
pub(super) fn of_subject(kind: &str, file: &str) -> Vec<&'static Fact> {
    facts().filter(|fact| applies_to(fact, kind, file)).collect()
}

/// Like [`of_subject`], but also considers whether Kueue manages the object.
pub(super) fn of_document(object: &serde_json::Value, file: &str) -> Vec<&'static Fact> {
    if crate::k8s::manifests::kinds::is_namesake(object) {
        return Vec::new();
    }

    let kind = object["kind"].as_str().unwrap_or_default();
    let is_queued =
        object["metadata"]["labels"].get(crate::plan::pods::queues::QUEUE_LABEL).is_some();
    let queued = workloads::QUEUED
        .iter()
        .chain(workloads::QUEUED_PODS)
        .filter(|fact| is_queued && applies_to(fact, kind, file));
    queued.chain(of_subject(kind, file)).collect()
}

pub(super) fn first_of_field(facts: &[&'static Fact], field: &Field) -> Option<&'static Fact> {
    let less = std::cell::LazyCell::new(|| is_less(field));
    facts.iter().copied().find(|fact| {
        let is_added = || {
            fact.when == When::Added
                && field.old.is_none()
                && !fact.field.is_empty()
                && field.path.0.len() == fact.field.split('.').count()
        };
        field.path.starts_with(fact.field)
            && (fact.when == When::Changed || is_added() || matches_change(fact.when, *less))
    })
}

/// Returns whether a value decreased, or `None` if it is not numeric.
fn is_less(field: &Field) -> Option<bool> {
    let (old, new) = (field.old.as_ref()?, field.new.as_ref()?);
    Some(amount(new)? < amount(old)?)
}

fn matches_change(when: When, less: Option<bool>) -> bool {
    matches!(
        (when, less),
        (When::Changed, _) | (When::Less, Some(true)) | (When::More, Some(false))
    )
}

/// Finds the fact for a changed text file.
pub fn of_text(file: &str) -> Option<&'static Fact> {
    facts().find(|fact| {
        fact.when == When::Changed && fact.field.is_empty() && applies_to(fact, "", file)
    })
}

/// Converts a Kubernetes quantity to thousandths, or a version to a sortable number.
pub fn amount(value: &serde_json::Value) -> Option<i128> {
    let text = unquoted(value);
    match text.strip_prefix('v') {
        Some(version) => Version::parse(version).map(ordinal),
        None => quantity(&text),
    }
}

/// Formats a value without JSON string quotes.
pub(super) fn unquoted(value: &serde_json::Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Maps a version to a number that preserves version order.
fn ordinal(version: Version) -> i128 {
    (0..3).fold(0, |sum, position| (sum << 32) + i128::from(version.number(position)))
}

/// The result for a change that no rule describes.
pub(super) static UNKNOWN: &Fact =
    &Fact::derived(&[], "", Impact::Unknown, "aic has no rule for this change; review it manually");

pub(super) static INCOMPLETE: &Fact = &Fact::derived(
    &[],
    "",
    Impact::Unknown,
    "files of the old bundle are missing or altered, so losses can be hidden; restore the files, \
    or compare with a Git revision",
);
