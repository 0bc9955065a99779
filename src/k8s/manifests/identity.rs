//! What makes a Kubernetes object the same object in a cluster, however it is written.

use std::fmt;

use serde_json::Value;

use super::Object;
use super::kinds::{GroupKind, group_of, is_cluster_wide};
use super::tree::{At as _, Tree as _};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct ObjectId {
    pub kind: String,
    /// `None` for a cluster-wide object.
    pub namespace: Option<String>,
    pub name: String,
    pub group: String,
}

impl ObjectId {
    /// `None` for a document without a kind or a name, such as Helm values.
    pub fn of(object: &Value) -> Option<Self> {
        if !object.at("kind").is_string() || !object.at("metadata").at("name").is_string() {
            return None;
        }

        let ObjectKey { name, namespace, kind, group } = ObjectKey::of(object);
        let namespace = (!namespace.is_empty()).then(|| namespace.into());
        Some(Self { kind: kind.into(), namespace, name: name.into(), group: group.into() })
    }

    pub fn is(&self, kind: GroupKind) -> bool {
        self.kind == kind.kind && kind.groups.contains(&&*self.group)
    }

    /// The name, if the object has this kind.
    pub fn name_if(&self, kind: GroupKind) -> Option<&str> {
        self.is(kind).then_some(&self.name)
    }

    /// The type for kubectl. A custom kind gets its group, because `job` is ambiguous.
    pub fn resource(&self) -> String {
        let kind = self.kind.to_lowercase();
        if crate::k8s::openapi::is_built_in(&self.group) {
            kind
        } else {
            format!("{kind}.{}", self.group)
        }
    }
}

/// Such as `Deployment chat/chat`.
impl fmt::Display for ObjectId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.namespace {
            Some(namespace) => write!(f, "{} {namespace}/{}", self.kind, self.name),
            None => write!(f, "{} {}", self.kind, self.name),
        }
    }
}

/// Like [`ObjectId`], but borrowed, for code that indexes every object of a bundle.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ObjectKey<'a> {
    pub name: &'a str,
    /// Empty for a cluster-wide object.
    pub namespace: &'a str,
    pub kind: &'a str,
    pub group: &'a str,
}

impl<'a> ObjectKey<'a> {
    pub fn of(object: &'a Value) -> Self {
        let metadata = object.at("metadata");
        Self {
            name: metadata.string_of("name"),
            namespace: metadata.string_of("namespace"),
            kind: object.string_of("kind"),
            group: group_of(object.string_of("apiVersion")),
        }
    }

    /// A manifest can leave out the namespace, or name one for a cluster-wide object.
    pub fn of_manifest(object: &'a Object) -> Self {
        let is_cluster_wide = is_cluster_wide(&object.api_version, &object.kind);
        let namespace = if is_cluster_wide { "" } else { &object.home };
        Self { name: &object.name, namespace, kind: &object.kind, group: object.group() }
    }
}
