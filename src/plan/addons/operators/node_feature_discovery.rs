//! Node Feature Discovery: sets the hardware labels that other operators use to select nodes.

use serde_json::{Value, json};

use crate::plan::objects::kinds::openshift::{
    NfdOperand, NodeFeatureDiscovery, NodeFeatureDiscoverySpec, WorkerConfig,
};
use crate::plan::objects::object::{Document, ObjectBuilder};
use crate::plan::objects::yaml;

use super::{Catalogued, Existing, Operator, Wave, all_tolerations};
use crate::language::design::{Component, GpuVendor};
use crate::plan::addons::Context;
use crate::plan::objects::kinds::pool_affinity;
use crate::support::versions::{self, packages};

/// The Node Feature Discovery release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::NFD,
    wave: Wave::Monitoring,
    wanted,
    values,
    reasons: |_| {
        &[
            (
                "",
                "Installed as a separate release, because the GPU Operator and Network Operator \
                charts would otherwise each install a copy.",
            ),
            (
                "/worker/tolerations",
                "Run on every node, because other operators use these labels to place their pods.",
            ),
        ]
    },
    catalogued: Some(Catalogued { package: &packages::NFD, operands }),
    existing: Some((Existing::NodeFeatureDiscovery, "")),
    ..Operator::changing(super::on_hosts::agents)
};

fn wanted(c: &Context) -> Option<String> {
    if c.design.cluster.distribution.brings_gpu_plugin() {
        return None; // No operator needs the labels.
    }
    if super::gpu_operator::brings_feature_discovery(c.design) {
        return None;
    }
    let pools = &c.design.pools;
    pools
        .iter()
        .find(|p| p.gpu.is_some())
        .or_else(|| pools.iter().find(|p| p.rdma.is_some()))
        .map(|p| p.at.source.to_string())
}

/// Configures the OpenShift Node Feature Discovery operator.
fn operands(c: &Context, builder: &ObjectBuilder) -> Vec<Document> {
    let spec = NodeFeatureDiscoverySpec {
        worker_config: WorkerConfig { config_data: yaml::text(&json!({ "sources": sources(c) })) },
        operand: NfdOperand { service_port: 12000, worker_tolerations: all_tolerations(c) },
    };
    let discovery = NodeFeatureDiscovery { spec, ..Default::default() };
    vec![builder.namespaced(
        &c.design.cluster.at,
        packages::NFD.namespace,
        "nfd-instance",
        discovery,
    )]
}

/// The PCI device classes to label.
fn sources(c: &Context) -> Value {
    let d = &c.design;
    let mut classes = vec!["02", "0200", "0207", "0300", "0302"];
    // AMD Instinct and Gaudi are processing accelerators. Older Instincts are display controllers.
    if d.pools.iter().any(|p| {
        p.gpu.is_some() && d.gpu_vendor(p).is_some_and(|vendor| vendor != GpuVendor::Nvidia)
    }) {
        classes.extend(["0380", "12", "1200"]);
    }
    json!({ "pci": { "deviceClassWhitelist": classes, "deviceLabelFields": ["vendor"] } })
}

fn values(c: &Context) -> Value {
    let mut values = json!({
        "master": { "config": { "extraLabelNs": ["nvidia.com"] } },
        "worker": {
            "config": { "sources": sources(c) },
            "tolerations": all_tolerations(c),
        },
        "prometheus": { "enable": false },
    });

    // The GPU Operator installs its driver and its toolkit on every node that gets these labels.
    let design = c.design;
    if design.cluster.supplier(Component::Kubernetes).is_owner() {
        let affinity = pool_affinity(design, design.pools.iter());
        values["worker"]["affinity"] = json!({ "nodeAffinity": affinity });
    }
    values
}
