//! What a change is about. Decisions read this, and only reports read the name of a change.

use std::fmt;

use crate::k8s::manifests::identity::ObjectId;
use crate::k8s::manifests::kinds;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum Subject {
    /// A file that is compared as text.
    #[default]
    File,
    Object(ObjectId),
    /// A YAML document that is not applied by name, such as Helm values or a netplan file.
    Document {
        /// Empty if it has none.
        kind: String,
        /// The only host that gets the document.
        host: Option<String>,
    },
    Setting(Setting),
}

/// A value that belongs to no single file. Its change is listed under `plan.json`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Setting {
    Version,
    Distribution,
    Os,
    PoolOs(String),
    /// What the playbook does to the hosts of a pool.
    InstallPlan(String),
    /// The releases of containerd and runc.
    Runtime,
    Gitops,
    /// The name with which the design marks its objects.
    Mark,
    /// How the GitOps controller divides the bundle.
    Layout,
    /// Missing or edited files.
    OldBundle,
    /// The hosts that hold etcd or a storage.
    Holders(String),
    Machine(String),
    /// The GPU allocator of a pool.
    Allocation(String),
    Release(String),
    Disks(String),
    /// The Kustomization or Application that applies an object.
    Owner(ObjectId),
}

/// `--allow` and `aic.accept` contain these names, so they cannot change.
impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Version => f.write_str("Cluster version"),
            Self::Distribution => f.write_str("Cluster distribution"),
            Self::Os => f.write_str("Cluster os"),
            Self::PoolOs(pool) => write!(f, "Operating system of pool {pool}"),
            Self::InstallPlan(pool) => write!(f, "Install plan of pool {pool}"),
            Self::Runtime => f.write_str("Container runtime"),
            Self::Gitops => f.write_str("Cluster gitops"),
            Self::Mark => f.write_str("Cluster owner"),
            Self::Layout => f.write_str("Cluster gitops layout"),
            Self::OldBundle => f.write_str("Old bundle"),
            Self::Holders(held) => write!(f, "Hosts of {held}"),
            Self::Machine(host) => write!(f, "Machine {host}"),
            Self::Allocation(pool) => write!(f, "GPU allocation of pool {pool}"),
            Self::Release(name) => write!(f, "Release {name}"),
            Self::Disks(which) => write!(f, "Disks {which}"),
            Self::Owner(id) => write!(f, "{id} (moved)"),
        }
    }
}

impl Subject {
    pub fn id(&self) -> Option<&ObjectId> {
        if let Self::Object(id) = self { Some(id) } else { None }
    }

    /// The kind of an object or document. Empty for all others.
    pub fn kind(&self) -> &str {
        match self {
            Self::Object(ObjectId { kind, .. }) | Self::Document { kind, .. } => kind,
            Self::File | Self::Setting(_) => "",
        }
    }

    /// The word that reports use for several such subjects.
    pub fn category(&self) -> Option<&str> {
        let Self::Setting(setting) = self else {
            return Some(self.kind()).filter(|kind| !kind.is_empty());
        };

        Some(match setting {
            Setting::Holders(_) | Setting::PoolOs(_) | Setting::InstallPlan(_) => "Hosts",
            Setting::Runtime => "Runtime",
            Setting::Machine(_) => "Machine",
            Setting::Allocation(_) => "GPU",
            Setting::Release(_) => "Release",
            Setting::Disks(_) => "Disks",
            Setting::Owner(id) => &id.kind,
            _ => "Cluster",
        })
    }

    /// The host that a Node or a changed machine stands for.
    pub fn node(&self) -> Option<&str> {
        match self {
            Self::Setting(Setting::Machine(host)) => Some(host),
            _ => self.id()?.name_if(kinds::NODE),
        }
    }

    /// The only host that gets a document.
    pub fn host(&self) -> Option<&str> {
        if let Self::Document { host, .. } = self { host.as_deref() } else { None }
    }
}
