//! Attaches a pod directly to one of its host's networks. Source: cni.dev, the macvlan and static
//! plugins.

use serde_json::json;

use crate::generate::lower::kinds::multus::{
    NetworkAttachmentDefinition, NetworkAttachmentDefinitionSpec,
};
use crate::generate::lower::object::Document;
use crate::plan::pods::Template;

/// The NetworkAttachmentDefinition for the workload's `interface`.
pub fn attachment(template: &Template) -> Option<Document> {
    let (c, interface) = (template.cluster, template.workload.interface.as_ref()?);
    let host = c.topology.address_on(*template.pool.hosts.first()?, interface.network)?;
    let address = format!("{}/{}", interface.address, host.prefix);
    let config = json!({
        "cniVersion": "0.3.1", "type": "macvlan", "mode": "bridge", "master": host.interface,
        "ipam": { "type": "static", "addresses": [{ "address": address }] },
    });
    let spec = NetworkAttachmentDefinitionSpec { config: format!("{config:#}\n") };
    let object = NetworkAttachmentDefinition { spec, ..Default::default() };
    Some(template.cluster.workload_object(template.in_bundle, object).because(
        "/spec",
        "The pod and its node cannot reach each other over this macvlan network.",
    ))
}
