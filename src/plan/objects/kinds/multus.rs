//! Multus API types for secondary networks.

use super::{custom_resources, parts};

custom_resources! {
    "k8s.cni.cncf.io" / "v1" {
        NamespaceResourceScope NetworkAttachmentDefinition { spec: NetworkAttachmentDefinitionSpec }
    }
}

parts! {
    /// `config` is the CNI plugin configuration as a JSON string.
    NetworkAttachmentDefinitionSpec { config: String }
}
