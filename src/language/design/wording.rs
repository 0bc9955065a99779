//! Names objects and fields in the syntax that the user wrote: a design or a Kubernetes manifest.

use std::fmt::Display;

use super::{Access, Origin, Workload};

pub const ACCESS_MODES: [(&str, Access); 4] = [
    ("ReadWriteMany", Access::ReadWriteMany),
    ("ReadOnlyMany", Access::ReadOnlyMany),
    ("ReadWriteOnce", Access::ReadWriteOnce),
    ("ReadWriteOncePod", Access::ReadWriteOncePod),
];

impl Origin {
    /// Selects the wording for the syntax of this declaration.
    pub(crate) fn by_syntax<T>(&self, design: T, manifest: T) -> T {
        if self.manifest_kind.is_some() { manifest } else { design }
    }

    /// Formats a field and its value: `cpu = 4` in a design, `cpu: 4` in a manifest.
    pub(crate) fn setting(&self, field: &str, value: impl Display) -> String {
        let key = if field == "shm" { "sizeLimit" } else { field };
        self.by_syntax(format!("{field} = {value}"), format!("{key}: {value}"))
    }

    /// Formats an access mode: `read_write_once` in a design, `ReadWriteOnce` in a manifest.
    pub(crate) fn access_mode(&self, access: Access) -> &'static str {
        let mode = ACCESS_MODES.into_iter().find(|(_, mode)| *mode == access);
        self.by_syntax(access.as_str(), mode.map_or(access.as_str(), |(name, _)| name))
    }
}

impl Workload {
    /// Names the workload in a message. A manifest object is named by its kind.
    pub(crate) fn subject(&self) -> String {
        self.part_subject(&self.name)
    }

    /// Names one role of the workload in a message.
    pub(crate) fn part_subject(&self, name: &str) -> String {
        format!("{} `{name}`", self.at.manifest_kind.as_deref().unwrap_or("workload"))
    }
}
