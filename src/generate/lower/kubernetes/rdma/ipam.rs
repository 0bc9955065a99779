//! IP address management (IPAM) for pods on rails: the `ipam` section of each CNI configuration,
//! and the nv-ipam address pools.

use std::net::IpAddr;

use ipnet::{IpNet, IpSubnets, Ipv4Subnets, Ipv6Subnets};
use k8s_openapi::api::core::v1::NodeSelector;
use serde_json::{Value, json};

use super::super::super::kinds::network_operator::{
    CIDRPool, CIDRPoolSpec, Exclusion, IPPool, IPPoolSpec, PoolRoute, StaticAllocation,
};
use super::super::super::kinds::nodes_of;
use super::super::super::object::Document;
use super::super::Namespaced;
use super::{NAMESPACE, Rail};
use crate::language::design::devices::CniDirectories;
use crate::language::design::{Design, Ipam, Network};
use crate::plan::topology::addresses::{Address, Owner};
use crate::plan::topology::rails::{pod_router, routes};

/// The `ipam` section of the network's CNI configuration.
pub(super) fn configuration(rail: &Rail, network: &Network) -> String {
    match network.ipam {
        Ipam::NvIpam => nv_ipam(rail, network),
        Ipam::Whereabouts => whereabouts(rail, network).to_string(),
        Ipam::Static => json!({ "type": "static" }).to_string(),
        Ipam::Dhcp => json!({ "type": "dhcp" }).to_string(),
    }
}

fn nv_ipam(rail: &Rail, network: &Network) -> String {
    let kind = if network.has_links() { "cidrpool" } else { "ippool" };
    let pool = &rail.pods().address_pool;
    let directory = match CniDirectories::of(rail.input.design()) {
        Some(directories) => format!(r#", "confDir": "{}/nv-ipam.d""#, directories.configuration),
        None => String::new(),
    };
    format!(r#"{{"type": "nv-ipam", "poolName": "{pool}", "poolType": "{kind}"{directory}}}"#)
}

fn whereabouts(rail: &Rail, network: &Network) -> Value {
    let reserved = rail.pods().excluded.iter().flat_map(|(from, to)| subnets(*from, *to));
    let reserved: Vec<_> = reserved.collect();
    let mut configuration = json!({ "type": "whereabouts", "range": network.cidr });
    if let Some(directories) = CniDirectories::of(rail.input.design()) {
        let path = format!("{}/whereabouts.d/whereabouts.conf", directories.configuration);
        configuration["configuration_path"] = json!(path);
    }
    if let Some(router) = pod_router(rail.input.design(), network) {
        configuration["gateway"] = json!(router);
    }
    if !reserved.is_empty() {
        configuration["exclude"] = json!(reserved);
    }
    configuration
}

/// The subnets that cover exactly the range from `from` to `to`.
fn subnets(from: IpAddr, to: IpAddr) -> Vec<IpNet> {
    match (from, to) {
        (IpAddr::V4(from), IpAddr::V4(to)) => {
            IpSubnets::V4(Ipv4Subnets::new(from, to, 0)).collect()
        }
        (IpAddr::V6(from), IpAddr::V6(to)) => {
            IpSubnets::V6(Ipv6Subnets::new(from, to, 0)).collect()
        }
        _ => Vec::new(),
    }
}

/// The nv-ipam address pool. Other IPAM plugins do not need a pool object.
pub(super) fn address_pool(rail: &Rail, network: &Network) -> Option<Document> {
    match network.ipam {
        Ipam::NvIpam if network.has_links() => Some(cidr_pool(rail, network)),
        Ipam::NvIpam => ip_pool(rail, network),
        Ipam::Whereabouts | Ipam::Static | Ipam::Dhcp => None,
    }
}

/// Assigns each host the link that is configured on its leaf switch port.
fn cidr_pool(rail: &Rail, network: &Network) -> Document {
    let object = CIDRPool { spec: cidr_pool_spec(rail, network), ..Default::default() };
    explain_cidr_pool(pool(rail, network, "/spec/cidr", object))
}

/// An address pool document. `range` is the JSON pointer to its CIDR field.
fn pool(rail: &Rail, network: &Network, range: &str, object: impl Namespaced) -> Document {
    rail.input
        .maker
        .namespaced(&network.at, NAMESPACE, &rail.pods().address_pool, object)
        .from(range, network.at.set("cidr"))
}

fn cidr_pool_spec(rail: &Rail, network: &Network) -> CIDRPoolSpec {
    // `routes` needs an index, which must be that of a usable address.
    let prefix = network.interface_prefix();
    let is_pair = prefix + 1 == network.cidr.max_prefix_len();
    CIDRPoolSpec {
        cidr: network.cidr.to_string(),
        per_node_network_prefix: prefix.into(),
        gateway_index: (!is_pair).into(),
        routes: routes(rail.input.design(), network)
            .iter()
            .map(|range| PoolRoute { dst: range.to_string() })
            .collect(),
        static_allocations: allocations(rail, network),
        node_selector: selector(rail),
    }
}

fn explain_cidr_pool(pool: Document) -> Document {
    pool.because(
        "/spec/gatewayIndex",
        "Required for `routes`. The gateway of a static allocation takes precedence.",
    )
    .because(
        "/spec/routes",
        "Routes to this rail and to the fabric's other rails, which connect above the leaf \
        switches.",
    )
    .because(
        "/spec/staticAllocations",
        "The links of network/addresses.csv. By default, nv-ipam assigns them in node order.",
    )
}

/// The links that the plan assigns to pods.
fn allocations(rail: &Rail, network: &Network) -> Vec<StaticAllocation> {
    let d = rail.input.design();
    let addresses = rail.input.compilation.topology.addresses.iter();
    addresses
        .filter(|a| a.of_pods && std::ptr::eq(&d.networks[a.network], network))
        .filter_map(|a| allocation(d, a))
        .collect()
}

fn allocation(design: &Design, address: &Address) -> Option<StaticAllocation> {
    let Owner::Host(host) = address.owner else { return None };
    let prefix = IpNet::new(address.address, address.prefix).ok()?.trunc();
    Some(StaticAllocation {
        node_name: design.hosts[host].name.clone(),
        prefix: prefix.to_string(),
        gateway: address.gateway?.to_string(),
    })
}

/// Selects the hosts of the pools that attach to the network.
fn selector(rail: &Rail) -> NodeSelector {
    let design = rail.input.design();
    nodes_of(design, rail.pods().users.iter().map(|user| &design.pools[user.pool]))
}

/// Assigns one block of the subnet per host.
fn ip_pool(rail: &Rail, network: &Network) -> Option<Document> {
    let pods = rail.pods();
    let blocks = pods.blocks.as_ref()?;

    let mut exclusions = Vec::new();
    for (first, last) in &pods.excluded {
        exclusions.push(Exclusion { start: first.to_string(), end: last.to_string() });
    }
    let spec = IPPoolSpec {
        subnet: network.cidr.to_string(),
        per_node_block_size: blocks.size.into(),
        gateway: pod_router(rail.input.design(), network).map(|router| router.to_string()),
        exclusions: (!exclusions.is_empty()).then_some(exclusions),
        node_selector: selector(rail),
    };

    let size_reason = format!(
        "The subnet has blocks for {} hosts. Stop all attached pods before this size changes.",
        blocks.nodes
    );
    let document = pool(rail, network, "/spec/subnet", IPPool { spec, ..Default::default() })
        .because("/spec/perNodeBlockSize", size_reason)
        .because_if_set(
            "/spec/exclusions",
            "Reserved and assigned addresses, and blocks in which they leave too few for a node.",
        );
    Some(document)
}
