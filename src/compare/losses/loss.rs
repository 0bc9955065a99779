//! A loss as reviews and rollouts state it.

use serde::Serialize;

use super::{Lost, Source};
use crate::compare::reading::provenance::Provenance;
use crate::compare::{Change, ChangeKind, Topic, impact};
#[cfg(not(target_arch = "wasm32"))]
use crate::support::base::bundle_path::{Area, BundlePath, PLAN};

/// Something that the old revision provides and the new one does not.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Loss {
    /// What is lost. A line of `aic.accept` names it.
    pub subject: String,
    /// One sentence that describes the loss.
    pub message: String,
    /// The source location, in the old design if the declaration is gone.
    pub line: Option<String>,
    /// A checksum of all that is lost, so that a line of `aic.accept` covers no larger loss.
    pub(crate) extent: String,
    /// The reason for which the loss is accepted.
    pub(crate) accepted: Option<String>,
    /// The index of the change that fails for the same reason. `--allow` accepts both together.
    #[serde(skip)]
    pub(crate) change: Option<usize>,
    #[serde(skip)]
    pub(crate) topic: crate::compare::Topic,
    #[serde(skip)]
    is_certain: bool,
}

impl Source {
    pub(crate) fn is_changed_by(&self, change: &Change) -> bool {
        self.id.is_some() && self.id.as_ref() == change.deployed_id()
    }
}

pub(crate) fn checksum(text: &str) -> String {
    format!("{:08x}", xxhash_rust::xxh3::xxh3_64(text.as_bytes()) >> 32)
}

fn sentence(subject: &str, event: &str) -> String {
    let text = format!("{subject} {event}.").replace(char::is_control, " ");
    let mut text = crate::support::base::redact::urls(&text, "***").into_owned();
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}

impl Loss {
    pub(crate) fn label(&self) -> &'static str {
        if self.is_certain { "Lost:" } else { "At risk:" }
    }

    /// The message with its acceptance, as every report prints it.
    pub(crate) fn text(&self) -> String {
        match &self.accepted {
            Some(reason) => format!("{} (accepted: {reason})", self.message),
            None => self.message.clone(),
        }
    }

    /// Stands for the unknown losses since a revision that cannot be compiled.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn of_invalid_base(new: &crate::compare::Side) -> Self {
        let files = new
            .paths
            .iter()
            .filter(|path| *path == PLAN || BundlePath(path).is_under(Area::Kubernetes));
        Self {
            subject: "the comparison with the old revision".into(),
            message: "The old revision has errors, so its losses are not checked.".into(),
            line: None,
            extent: new.checksum(files.map(String::as_str), checksum),
            accepted: None,
            change: None,
            topic: crate::compare::Topic::Other,
            is_certain: false,
        }
    }
    pub(crate) fn new(
        lost: Lost,
        changes: &[Change],
        [old_map, new_map]: &[Provenance; 2],
    ) -> Self {
        let change = changes.iter().position(|change| lost.old.is_changed_by(change));
        let cause = change.or_else(|| changes.iter().position(|change| blocks(change, &lost)));

        let line = |map: &Provenance, source: &Source| {
            let of_object = map.lookup(&source.file, source.index, "").and_then(|(_, line)| line);
            of_object.or_else(|| map.line_of_folder(&source.file)).map(str::to_owned)
        };
        let declared = lost
            .new
            .as_ref()
            .and_then(|source| line(new_map, source))
            .or_else(|| line(old_map, &lost.old))
            .unwrap_or_else(|| lost.old.file.clone());

        let stored = sentence(&lost.subject, &lost.event.stored());

        Self {
            subject: lost.subject.replace(char::is_control, " "),
            extent: checksum(&format!("{stored}\n{}", lost.items.join("\n"))),
            accepted: None,
            message: sentence(&lost.subject, &lost.event.to_string()),
            topic: lost.topic,
            is_certain: lost.event.is_certain(),
            line: change.and_then(|index| changes[index].line.clone()).or(Some(declared)),
            change: cause.filter(|index| changes[*index].fails()),
        }
    }
}

/// Whether a change adds a policy for all pods, or a quota, that causes the loss.
fn blocks(change: &Change, loss: &Lost) -> bool {
    let ChangeKind::Added { value } = &change.what else { return false };
    let spec = &value["spec"];

    match value["kind"].as_str() {
        Some("NetworkPolicy") => {
            let selects_all =
                spec["podSelector"].as_object().is_none_or(|selector| selector.is_empty());
            selects_all && loss.old.is_changed_by(change)
        }
        Some("ResourceQuota") => {
            let namespace = value["metadata"]["namespace"].as_str();
            let mut limits = spec["hard"].as_object().into_iter().flatten();
            limits.any(|(_, limit)| impact::amount(limit) == Some(0))
                && namespace.is_none_or(|name| name == loss.old.namespace())
                && loss.topic == Topic::Capacity
        }
        _ => false,
    }
}
