//! The CNI plugins that run after a RoCE interface is added to a pod.

use serde_json::{Value, json};

use super::Rail;
use crate::generate::lower::kinds::multus::{
    NetworkAttachmentDefinition, NetworkAttachmentDefinitionSpec,
};
use crate::generate::lower::object::Document;
use crate::language::design::{Capability, Ipam, Network};
use crate::plan::pods::rails::ports_of;
use crate::plan::topology::rails::pod_router;

/// The plugins, in order. `sbr` sends the traffic of each address through the router of its rail.
/// Source: containernetworking/plugins, plugins/meta/sbr.
pub(super) fn plugins(rail: &Rail, network: &Network) -> Vec<Value> {
    let mut all = Vec::from_iter(rail_isolation(rail, network));
    all.extend(pod_router(rail.input.design(), network).map(|_| json!({ "type": "sbr" })));
    all
}

/// The plugin that keeps the rails of a pod apart, if it has several. By default, Linux answers ARP
/// on every interface, and RHEL drops packets that arrive from another rail.
fn rail_isolation(rail: &Rail, network: &Network) -> Option<Value> {
    let design = rail.input.design();
    let mut users =
        rail.pods().users.iter().filter(|user| user.attachment == rail.attachment_name());
    if rail.infiniband() || users.all(|user| ports_of(design, &design.pools[user.pool]).len() < 2) {
        return None;
    }
    // OpenShift allows only a few sysctls in `tuning`. Routed rails need only source routing.
    if design.cluster.distribution.has(Capability::Multus) {
        return network.has_links().then(|| json!({ "type": "sbr" }));
    }
    let sysctl = json!({
        "net.ipv4.conf.all.arp_ignore": "1",
        "net.ipv4.conf.all.arp_announce": "2",
        "net.ipv4.conf.all.rp_filter": "2",
    });
    Some(json!({ "type": "tuning", "sysctl": sysctl }))
}

/// A NetworkAttachmentDefinition for `plugin` and [`plugins`], which HostDeviceNetwork and
/// MacvlanNetwork cannot express.
pub(super) fn attachment(
    rail: &Rail,
    network: &Network,
    mut plugin: Value,
    ipam: &str,
) -> Option<Document> {
    let mut chain = plugins(rail, network);
    if chain.is_empty() {
        return None;
    }

    plugin["ipam"] = serde_json::from_str(ipam).ok()?;
    if network.ipam == Ipam::Static {
        plugin["capabilities"] = json!({ "ips": true });
    }
    chain.insert(0, plugin);

    let name = rail.attachment_name();
    let config = json!({ "cniVersion": "0.3.1", "name": name, "plugins": chain });
    let spec = NetworkAttachmentDefinitionSpec { config: format!("{config:#}\n") };
    let object = NetworkAttachmentDefinition { spec, ..Default::default() };
    let document = rail.input.maker.namespaced(&network.at, "default", &name, object);
    Some(document.because(
        "/spec/config",
        "The second plugin keeps the traffic of each rail on its own interface.",
    ))
}
