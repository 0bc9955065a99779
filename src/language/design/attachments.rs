//! The names of the secondary networks that pods attach.

/// A NetworkAttachmentDefinition, as `names.rdma_networks` and the Multus annotation name it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AttachmentName {
    /// `None` for the namespace of the pod.
    pub namespace: Option<String>,
    /// It can end with `@INTERFACE`.
    pub name: String,
}

impl AttachmentName {
    /// The start of a name in the pod's own namespace.
    pub const RELATIVE: &str = "./";

    /// Reads `NAMESPACE/NAME`, `./NAME`, or a name in the namespace `default`.
    pub fn parse(text: &str) -> Self {
        if let Some(name) = text.strip_prefix(Self::RELATIVE) {
            return Self { namespace: None, name: name.into() };
        }
        let (namespace, name) = text.split_once('/').unwrap_or(("default", text));
        Self { namespace: Some(namespace.into()), name: name.into() }
    }

    /// The entry of the Multus annotation, in which a bare name means the pod's namespace.
    pub fn for_multus(&self) -> String {
        match &self.namespace {
            Some(namespace) => format!("{namespace}/{}", self.name),
            None => self.name.clone(),
        }
    }

    /// The `NAMESPACE/NAME` of the object that a pod in `namespace` attaches.
    pub fn object_for(&self, namespace: &str) -> String {
        let name = self.name.split('@').next().unwrap_or_default();
        format!("{}/{name}", self.namespace.as_deref().unwrap_or(namespace))
    }
}
