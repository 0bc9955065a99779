//! Configures KV cache transfers between the roles of a model: producer, consumer and transport.

use k8s_openapi::api::core::v1::EnvVar;

use super::Template;
use crate::language::design::{KvNetwork, KvTransfer, Rdma};
use crate::plan::objects::kinds::env_var;

/// The variables that set a pod's transfer role, its peer's DNS name and the allowed UCX
/// transports.
pub(super) fn environment(template: &Template) -> Vec<EnvVar> {
    variables(template).map_or_else(Vec::new, Vec::from)
}

fn variables(template: &Template) -> Option<[EnvVar; 3]> {
    let transfer = template.declared.inference()?.kv_transfer.as_ref()?;
    let (role, peer) = role_and_peer(template, transfer)?;
    let served = template
        .declared
        .parts()
        .into_iter()
        .find(|part| part.name == peer && !part.ports().is_empty());
    let peer = served.map_or(peer, |part| part.service_name());
    Some([
        env_var("AIC_KV_ROLE", role),
        env_var("AIC_KV_PEERS", format!("{peer}.{}", template.workload.namespace)),
        env_var("UCX_TLS", transports(template, transfer.network)),
    ])
}

/// Without an RDMA device, UCX fails instead of silently falling back to TCP. Source: openucx/ucx
/// 1.22.0, ucp_context.c.
fn transports(template: &Template, network: KvNetwork) -> String {
    let (design, pool) = (template.cluster.design, template.pool);

    let between_hosts = match (network, pool.rdma.as_ref().map(|rdma| rdma.mode)) {
        (KvNetwork::Tcp, _) => "tcp",
        (KvNetwork::Rdma, Some(Rdma::Efa)) => "srd",
        (KvNetwork::Rdma, _) => "rc",
    };
    match design.vendor_facts(pool) {
        Some(vendor) => format!("{between_hosts},{}", vendor.ucx_transports),
        None => between_hosts.into(),
    }
}

/// The transfer role (`producer` or `consumer`) and the name of the peer.
fn role_and_peer(template: &Template, transfer: &KvTransfer) -> Option<(&'static str, String)> {
    let name = |role: &str| format!("{}-{}", template.declared.name, role.replace('_', "-"));
    let (from, to) = (name(&transfer.from), name(&transfer.to));
    match &template.workload.name {
        current if *current == from => Some(("producer", to)),
        current if *current == to => Some(("consumer", from)),
        _ => None,
    }
}
