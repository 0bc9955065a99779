//! Compares two bundles at three levels: cluster metrics, object fields and file contents. Also
//! classifies the impact of each change on a running cluster.
//!
//! - In: two bundles, or a bundle and a dump of a cluster.
//! - Out: changes with their impacts, losses, reports and the steps of a rollout.
//! - Not here: reading Git or `aic.accept`, or applying a change.

mod differences;
pub mod impact;
pub mod live;
mod losses;
pub(crate) mod reading;
pub mod report;
pub mod rollout;

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use serde::{Serialize, Serializer};
use serde_json::Value;
use similar::{ChangeTag, DiffOp, DiffTag, DiffableStr as _};

pub use differences::cluster::Figure;
use differences::fields::Field;
use differences::subject::{Setting, Subject};
pub use differences::{fields, objects};
pub use impact::Impact;
pub use impact::scope::Touched;
use impact::{analyzer, disks, hand_over};
pub use losses::Loss;
pub(crate) use losses::Topic;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use losses::has_facts;
pub use reading::Side;
pub use reading::plan::Plan;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use report::secrets::hide;

use crate::generate::lower::provision::InstallPlan;
use crate::k8s::manifests::identity::ObjectId;
use crate::k8s::manifests::kinds::GroupKind;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::Order as _;
use crate::support::base::parallel;

/// The differences between two bundles.
#[derive(Debug, Serialize)]
pub struct Comparison {
    /// The changed cluster metrics.
    pub cluster: Vec<Figure>,
    /// The changed objects and files, most disruptive first.
    pub changes: Vec<Change>,
    /// What the old bundle provides and the new one does not.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub losses: Vec<Loss>,
    /// The old plan, which is assumed to be deployed.
    #[serde(skip)]
    pub before: Plan,
    /// The install plan of the new bundle. It is empty if the platform manages the hosts.
    #[serde(skip)]
    install: InstallPlan,
    #[serde(skip)]
    after: Plan,
    /// The GitOps controller of the new bundle.
    #[serde(skip)]
    controller: &'static str,
    /// Whether the GPU Operator of the new bundle installs NVIDIA's driver.
    #[serde(skip)]
    installs_driver: bool,
    #[serde(skip)]
    disks: Vec<disks::DiskChange>,
    #[serde(skip)]
    work: rollout::Work,
    #[serde(skip)]
    servers: [rollout::Servers; 2],
    /// The objects of the old and the new bundle. Empty if nothing has changed.
    #[serde(skip)]
    objects: [Vec<crate::k8s::manifests::bundled::Object>; 2],
    /// Played on first use.
    #[serde(skip)]
    forecast: OnceLock<rollout::Forecast>,
    /// The edits of the design, if a report starts with them.
    #[serde(skip)]
    pub(crate) edits: Vec<String>,
    #[serde(skip)]
    pub(crate) causes: Vec<report::causes::Cause>,
}

/// A changed object or text file.
#[derive(Debug, Serialize)]
pub struct Change {
    /// The path in the bundle.
    pub file: String,
    /// The object name. `None` for a text file.
    pub object: Option<String>,
    /// The source declaration, such as `pool.training`.
    pub declaration: Option<String>,
    /// The source location in the design, such as `cluster.aic:102:3`.
    pub line: Option<String>,
    /// The type and details of the change.
    #[serde(flatten)]
    pub what: ChangeKind,
    /// The impact on the running cluster.
    pub impact: Impact,
    /// The reason for the impact.
    pub why: Option<&'static str>,
    /// The documentation that supports `why`.
    pub source: Option<&'static str>,
    /// The affected hosts and workloads.
    pub touches: Arc<Touched>,
    #[serde(skip)]
    subject: Subject,
    /// The identity of a renamed object in the old bundle.
    #[serde(skip)]
    former_id: Option<ObjectId>,
    /// The rule that gives the impact and `why`.
    #[serde(skip)]
    fact: Option<&'static impact::Fact>,
    /// The indices of the changed fields that have this rule. Empty if the rule is of no field.
    #[serde(skip)]
    decisive: Vec<usize>,
    /// The consequences that the impact does not express.
    #[serde(skip)]
    notices: Vec<&'static str>,
    #[serde(skip)]
    pub(crate) alias: Alias,
    /// Whether the impact is unknown, and the change does not fail for that.
    #[serde(skip)]
    is_unchecked: bool,
    /// Whether the setting applies only at creation, so that no command can change it.
    #[serde(skip)]
    is_refused: bool,
    /// Whether the object or release becomes `existing`, and so stays in the cluster.
    #[serde(skip)]
    is_released: bool,
    /// Whether the change is to Helm values that the user wrote.
    #[serde(skip)]
    has_user_values: bool,
    /// Whether the change is to a manifest of the user, or to a patched field.
    #[serde(skip)]
    is_handwritten: bool,
    /// Like [`Loss::extent`], for a change that fails by itself. It includes the hidden values.
    #[serde(skip)]
    pub(crate) extent: String,
}

/// What version 0.6 printed for an object that gets its namespace from a kustomization. `--allow`
/// and `aic.accept` can still contain that.
#[derive(Debug, Default)]
pub(crate) struct Alias {
    pub name: Option<String>,
    pub extent: Option<String>,
    renamed_from: Option<String>,
}

/// How an object or text file changed.
#[derive(Debug, PartialEq, Serialize)]
#[serde(tag = "change", rename_all = "kebab-case")]
pub enum ChangeKind {
    /// The object or file was added.
    Added {
        /// The new object, or the file contents as a string.
        #[serde(skip)]
        value: Value,
    },
    /// The object or file was removed.
    Removed,
    /// An object's fields changed.
    Fields {
        /// The old name, if the object was renamed.
        #[serde(skip_serializing_if = "Option::is_none")]
        renamed_from: Option<String>,
        /// The changed fields.
        fields: Vec<Field>,
    },
    /// A text file's lines changed.
    Lines {
        /// For a table, the changed cells by device and port.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        rows: Vec<Field>,
        /// The diff hunks. Empty if too many lines changed.
        pieces: Vec<Piece>,
        /// Whether too many lines changed.
        #[serde(skip)]
        is_too_long: bool,
    },
    /// A derived file, such as a diagram or plan.json, changed. Its line diff is not useful.
    Derived,
}

/// A diff hunk.
#[derive(Debug, PartialEq, Serialize)]
pub struct Piece {
    /// The 1-based start line in the old text.
    pub line: usize,
    /// The removed lines.
    #[serde(serialize_with = "as_lines")]
    pub old: String,
    /// The added lines.
    #[serde(serialize_with = "as_lines")]
    pub new: String,
}

fn as_lines<S: Serializer>(text: &str, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(text.lines())
}

/// Compares two bundles, and hides what can be a credential.
pub fn compare(old: &Side, new: &Side) -> Result<Comparison, String> {
    let mut comparison = compare_files(old, new)?;
    for change in &mut comparison.changes {
        if change.fails() {
            change.measure();
        }
        report::secrets::hide_in_change(change);
    }

    if !comparison.changes.is_empty() {
        comparison.work = rollout::Work::between(&comparison, [old, new]);
    }
    Ok(comparison)
}

fn compare_files(old: &Side, new: &Side) -> Result<Comparison, String> {
    let [before, after] = parallel::both(&[old, new], |side| side.plan());
    let (before, after) = (before?, after?);
    if let format @ 2.. = before.format.max(after.format) {
        return Err(format!("plan.json: this version does not know format {format}; upgrade aic"));
    }
    let maps = [old.provenance()?, new.provenance()?];

    let mut changes = analyzer::changes(old, new, [&before, &after], &maps)?;
    hand_over::release(&mut changes, [old, new], [&before, &after]);
    let objects =
        if changes.is_empty() { Default::default() } else { losses::read_objects([old, new])? };
    let lost = losses::between([old, new], [&before, &after], &objects, &changes);
    changes.order_by(|a, b| b.impact.cmp(&a.impact).then_with(|| a.file.cmp(&b.file)));

    Ok(Comparison {
        disks: disks::changes([old, new], [&before, &after]),
        cluster: differences::cluster::compare(&before, &after),
        losses: lost.into_iter().map(|lost| Loss::new(lost, &changes, &maps)).collect(),
        install: new.install_plan()?,
        controller: new.controller(),
        installs_driver: new.installs_driver(),
        work: rollout::Work::default(),
        servers: objects.each_ref().map(|objects| rollout::Servers::of(objects)),
        objects,
        forecast: OnceLock::new(),
        edits: Vec::new(),
        causes: Vec::new(),
        changes,
        before,
        after,
    })
}

/// The maximum size of the changed region for a line diff. Larger diffs take minutes to compute and
/// are too long to read.
const MAX_DIFF_LINES: usize = 4000;

/// Returns the diff hunks, or `None` if too many lines differ.
pub fn pieces(old: &str, new: &str) -> Option<Vec<Piece>> {
    let [before, after] = [old, new].map(lines_of);
    if before.len().max(after.len()) - common_affix_len(&before, &after) > MAX_DIFF_LINES {
        return None;
    }
    let diff = crate::support::base::diff::operations(&before, &after);
    let changes = diff.iter().filter(|change| change.tag() != DiffTag::Equal);
    Some(changes.map(|change| piece(change, &before, &after)).collect())
}

fn lines_of(text: &str) -> Vec<&str> {
    text.split_inclusive('\n').collect()
}

fn piece(change: &DiffOp, before: &[&str], after: &[&str]) -> Piece {
    Piece {
        line: change.old_range().start + 1,
        old: before[change.old_range()].concat(),
        new: after[change.new_range()].concat(),
    }
}

/// Counts the lines in the common prefix and suffix.
fn common_affix_len(before: &[&str], after: &[&str]) -> usize {
    let start = before.iter().zip(after).take_while(|(a, b)| a == b).count();
    let ends = before[start..].iter().rev().zip(after[start..].iter().rev());
    start + ends.take_while(|(a, b)| a == b).count()
}

/// Renders a word diff, using `marked` to format each word.
pub fn words(old: &str, new: &str, marked: impl Fn(ChangeTag, &str) -> String) -> String {
    let [old, new] = [old, new].map(|text| text.tokenize_words());
    let operations = crate::support::base::diff::operations(&old, &new);
    let changes = operations.iter().flat_map(|operation| operation.iter_changes(&old, &new));
    changes.map(|change| marked(change.tag(), change.value())).collect()
}

impl Comparison {
    /// Returns the most severe impact.
    pub fn worst(&self) -> Impact {
        self.changes.iter().map(|change| change.impact).max().unwrap_or_default()
    }

    /// Counts the changes for each impact that needs approval but is not in `allowed`.
    pub fn refused(&self, allowed: &[Impact]) -> BTreeMap<Impact, usize> {
        let mut out = BTreeMap::new();
        for change in
            self.changes.iter().filter(|change| change.fails() && !allowed.contains(&change.impact))
        {
            *out.entry(change.impact).or_default() += 1;
        }
        out
    }
}

impl Change {
    /// Whether the change fails a review by itself, whatever is lost.
    pub(crate) fn fails(&self) -> bool {
        self.impact.is_gated() && !self.is_unchecked
    }

    fn path(&self) -> BundlePath<'_> {
        BundlePath(&self.file)
    }

    fn id(&self) -> Option<&ObjectId> {
        self.subject.id()
    }

    /// The identity under which the cluster has the object.
    pub(crate) fn deployed_id(&self) -> Option<&ObjectId> {
        self.former_id.as_ref().or(self.id())
    }

    /// The name under which the cluster has the object, or else the file's path.
    fn deployed_name(&self) -> &str {
        match &self.what {
            ChangeKind::Fields { renamed_from: Some(old), .. } => old,
            _ => self.name(),
        }
    }

    /// Whether the deployed object is removed or renamed.
    fn is_gone(&self) -> bool {
        matches!(self.what, ChangeKind::Removed | ChangeKind::Fields { renamed_from: Some(_), .. })
    }

    /// The impact of applying the change. A loss can raise `impact` to `unknown`.
    fn disruption(&self) -> Impact {
        match self.impact {
            Impact::Unknown => self.fact.map_or(Impact::None, |fact| fact.impact),
            impact => impact,
        }
    }

    fn is(&self, kind: GroupKind) -> bool {
        self.name_if(kind).is_some()
    }

    /// The name of the object, if it has this kind.
    fn name_if(&self, kind: GroupKind) -> Option<&str> {
        self.id()?.name_if(kind)
    }

    fn group(&self) -> &str {
        self.id().map_or("", |id| &id.group)
    }

    pub(crate) fn namespace(&self) -> Option<&str> {
        self.id()?.namespace.as_deref()
    }

    fn deployed_namespace(&self) -> Option<&str> {
        self.deployed_id()?.namespace.as_deref()
    }

    fn setting(&self) -> Option<&Setting> {
        if let Subject::Setting(setting) = &self.subject { Some(setting) } else { None }
    }

    fn follows(&self, fact: &impact::Fact) -> bool {
        self.fact.is_some_and(|cause| cause.is(fact))
    }
}

/// Applies diff hunks to `text`.
pub fn patched(text: &str, pieces: &[Piece]) -> String {
    let mut lines = lines_of(text);
    // Apply hunks in reverse order, so that earlier line numbers stay valid.
    for piece in pieces.iter().rev() {
        let old = piece.old.split_inclusive('\n').count();
        lines.splice(piece.line - 1..piece.line - 1 + old, [piece.new.as_str()]);
    }
    lines.concat()
}
