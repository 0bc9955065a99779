//! Environment variables for collective communication libraries such as NCCL, with YAML comments.

use k8s_openapi::api::core::v1::EnvVar;

use super::Template;
use crate::language::design::{Addition, Component, Design, Pool, Rdma};
use crate::plan::objects::kinds::env_var;
use crate::plan::simulate::collectives;

/// The environment variables for an RDMA pod.
pub(super) fn environment(template: &Template) -> Vec<EnvVar> {
    let design = template.cluster.design;
    let mut variables = collectives::environment(design, template.pool, &template.ports());
    if template.workload.uses_host_network() && !template.on_gke() {
        use_host_interface(template, &mut variables);
    }

    variables
        .into_iter()
        // A plugin has a name of its own, which `NCCL_NET` would exclude.
        .filter(|(name, value)| !(*name == "NCCL_NET" && value == "IB" && names_plugin(template)))
        .filter(|(name, value)| {
            template.adds(Addition::Variables) || is_needed(template, name, value)
        })
        .map(|(name, value)| env_var(name, value))
        .collect()
}

/// Without one known name for all hosts, the libraries choose.
fn use_host_interface(template: &Template, variables: &mut Vec<collectives::Variable>) {
    let is_interface = |name: &str| name.ends_with("_SOCKET_IFNAME");
    let Some(interface) = node_interface(template) else {
        return variables.retain(|(name, _)| !is_interface(name));
    };

    for (_, value) in variables.iter_mut().filter(|(name, _)| is_interface(name)) {
        *value = value.replace("eth0", interface);
    }
}

fn node_interface<'a>(template: &Template<'a>) -> Option<&'a str> {
    let c = template.cluster;
    if !c.design.cluster.supplier(Component::Hosts).is_bundle() {
        return None;
    }

    let mut names = template.pool.hosts.iter().map(|host| {
        let network = c.topology.node_network_of(c.design, *host)?;
        Some(c.topology.address_on(*host, network)?.interface.as_str())
    });
    let first = names.next()??;
    names.all(|name| name == Some(first)).then_some(first)
}

/// Whether a job can fail without the variable. It would override the same one from `envFrom`.
fn is_needed(template: &Template, name: &str, value: &str) -> bool {
    match (name, value) {
        // These values only repeat what the library does by default, or make a failure visible.
        ("NCCL_DEBUG" | "FI_PROVIDER", _)
        | ("NCCL_NET", "IB")
        | ("NCCL_CROSS_NIC" | "NCCL_IB_ROCE_VERSION_NUM", "2")
        | ("NCCL_IB_ADDR_FAMILY", "AF_INET") => false,

        // The rails must not carry the bootstrap. Whoever sets up their networks knows the names.
        _ if name.ends_with("_SOCKET_IFNAME") => {
            let cluster = &template.cluster.design.cluster;
            template.pool.rdma.is_some() && cluster.supplier(Component::NetworkOperator).is_bundle()
        }
        _ => true,
    }
}

fn names_plugin(template: &Template) -> bool {
    template.workload.env.iter().any(|(name, value)| name == "NCCL_NET_PLUGIN" && value != "none")
}

/// A variable name and its YAML comment.
type Reason = (&'static str, &'static str);

const SHARP: Reason = (
    "NCCL_COLLNET_ENABLE",
    "Enables in-network reduction (SHARP) through the image's nccl-rdma-sharp plugin. Setting \
    NCCL_NET would disable the plugin.",
);
const GKE: Reason = (
    "NCCL_NET",
    "Uses Google's plugin from the host. If it is missing, NCCL fails instead of silently falling \
    back to TCP.",
);
const EFA: Reason = (
    "FI_PROVIDER",
    "If EFA is unavailable, libfabric fails instead of silently falling back to TCP.",
);

/// The YAML comments for variables that need an explanation. Empty if the design overrides them.
pub(super) fn reasons(template: &Template) -> Vec<Reason> {
    let (design, pool) = (template.cluster.design, template.pool);
    if omits_reasons(template) {
        return Vec::new();
    }
    let cross = ("NCCL_CROSS_NIC", cross_nic_reason(design, pool));
    if collectives::reduces(design, pool) {
        return vec![SHARP, cross];
    }
    match pool.rdma.as_ref().map(|r| r.mode) {
        Some(Rdma::Gke) => vec![GKE],
        Some(Rdma::Efa) => vec![EFA],
        mode => vec![("NCCL_NET", net_reason(mode)), cross],
    }
}

/// Comments are omitted if the design sets the variables or the GPUs do not use NCCL.
fn omits_reasons(template: &Template) -> bool {
    template.cluster.design.vendor_facts(template.pool).is_some_and(|vendor| !vendor.uses_nccl)
        || !template.adds(Addition::Variables)
        || template.pool.rdma.is_none()
        || template.sets_env("NCCL_NET")
        || names_plugin(template)
        || template.sets_env("NCCL_CROSS_NIC")
}

fn cross_nic_reason(design: &Design, pool: &Pool) -> &'static str {
    if collectives::separation_of_rails(design, pool).is_some() {
        "The rails are not connected to each other, so traffic must stay on one rail."
    } else {
        "The rails are connected to each other above the leaf switches."
    }
}

fn net_reason(mode: Option<Rdma>) -> &'static str {
    match mode {
        Some(Rdma::HostDevice | Rdma::Dra) => {
            "Without an RDMA device, NCCL fails instead of silently falling back to TCP.\n\
            NCCL_IB_HCA is not set, because the pod sees only its allocated ports."
        }
        Some(Rdma::Sriov { .. }) => {
            "Without an RDMA device, NCCL fails instead of silently falling back to TCP.\n\
            NCCL_IB_HCA is not set, because the pod sees only its virtual functions, whose names \
            differ from the host's devices."
        }
        _ => "Without an RDMA device, NCCL fails instead of silently falling back to TCP.",
    }
}
