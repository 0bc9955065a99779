//! NVIDIA GPU Operator.

use serde_json::{Value, json};

use super::{Catalogued, Existing, Operator, Wave, control_plane_toleration, for_gpu};
use crate::language::design::devices::Gpus;
use crate::language::design::{Component, Design, GpuVendor};
use crate::plan::addons::Context;
use crate::plan::nodes::NodeTaint;
use crate::plan::objects::kinds::agent_tolerations;
use crate::support::base::folder::Folder;
use crate::support::base::version::Version;
use crate::support::versions::{self, packages};

/// The NVIDIA GPU Operator release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::GPU_OPERATOR,
    wave: Wave::Hardware,
    wanted: |c| {
        if c.design.cluster.distribution.brings_gpu_plugin() {
            return None;
        }
        for_gpu(c, GpuVendor::Nvidia)
    },
    values,
    reasons: |c| {
        if brings_feature_discovery(c.design) {
            return &[(
                "/nfd",
                "This chart runs Node Feature Discovery for all of the bundle's charts.",
            )];
        }
        if makes_policy(c.design) {
            return &[("/nfd", "Node Feature Discovery has a release of its own.")];
        }
        &[
            (
                "/clusterPolicy",
                "The ClusterPolicy is in kubernetes/gpu/, so you can review it with the other \
                manifests.",
            ),
            ("/nfd", "Node Feature Discovery is installed as a separate release."),
        ]
    },
    catalogued: Some(Catalogued { package: &packages::GPU_OPERATOR, operands: |_, _| Vec::new() }),
    serves: &[Folder::Runtime, Folder::Gpu],
    existing: Some((Existing::GpuOperator, "")),
    ..Operator::changing(super::on_hosts::nvidia_gpus)
};

pub(crate) const VALUES: &str = "install/gpu-operator/values.yaml";

/// The variable that lets the MIG manager reboot a node.
pub(crate) const MIG_REBOOT: &str = "WITH_REBOOT";

/// Whether the chart creates the ClusterPolicy from its values. The site of a layer can have a
/// chart before 26.7, which always creates one. OpenShift's operator has no chart.
pub(crate) fn makes_policy(design: &Design) -> bool {
    design.cluster.is_layer && OPERATOR.catalogued(design.cluster.distribution).is_none()
}

/// Whether the operator is known to set `nvidia.com/gpu.deploy.client`. A pod that selects this
/// label would never start below an older operator. Source: the release notes of 26.7.0.
pub(super) fn restarts_clients(design: &Design) -> bool {
    let addon = design.addons.iter().find(|addon| addon.name == versions::GPU_OPERATOR.name);
    let is_installed = design.cluster.supplier(Component::GpuOperator).is_bundle()
        && addon.is_none_or(|addon| addon.enabled);

    let is_recent = match addon.and_then(|addon| addon.version.as_deref()) {
        Some(stated) => Version::parse(stated).is_some_and(|version| !version.is_before("26.7")),
        None => true,
    };
    is_installed && is_recent
}

/// The strategy that all pools with MIG share, if there is one.
pub(crate) fn common_mig_strategy(design: &Design) -> Option<&'static str> {
    let with_mig = Gpus::of_vendor(design, GpuVendor::Nvidia).filter(|gpus| gpus.mig().is_some());
    let mut strategies = with_mig.map(Gpus::mig_strategy);
    let first = strategies.next()?;
    strategies.all(|strategy| strategy == first).then_some(first)
}

/// Whether the chart's own Node Feature Discovery replaces a separate release.
pub(crate) fn brings_feature_discovery(design: &Design) -> bool {
    let cluster = &design.cluster;
    let mut vendors = design
        .pools
        .iter()
        .filter(|pool| pool.gpu.is_some())
        .filter_map(|it| design.gpu_vendor(it))
        .peekable();

    // It labels only NVIDIA's GPUs, and `images.csv` would lack its image.
    makes_policy(design)
        && vendors.peek().is_some()
        && vendors.all(|vendor| vendor == GpuVendor::Nvidia)
        && cluster.mirrors().is_empty()
        && cluster.supplier(Component::NodeFeatureDiscovery).is_bundle()
        && design.addons.iter().all(|addon| addon.name != versions::NFD.name)
}

/// The values of a layer. The generator adds those of the ClusterPolicy.
fn values_with_policy(c: &Context) -> Value {
    if !brings_feature_discovery(c.design) {
        return json!({ "nfd": { "enabled": false } });
    }

    let taints = c.nodes.agent_taints.iter().flatten();
    // The other charts turn it off, so this one must not rely on a default.
    let mut values = json!({ "nfd": { "enabled": true } });
    if let Some(mut tolerations) = tolerations_beside_gpus(taints) {
        tolerations.insert(0, control_plane_toleration());
        values["node-feature-discovery"] = json!({ "worker": { "tolerations": tolerations } });
    }
    values
}

/// The chart's own toleration and those for the taints, because Helm replaces a list. `None` if the
/// chart's is enough.
pub(crate) fn tolerations_beside_gpus<'a>(
    taints: impl Iterator<Item = &'a NodeTaint>,
) -> Option<Vec<Value>> {
    let gpu_taint =
        json!({ "key": "nvidia.com/gpu", "operator": "Exists", "effect": "NoSchedule" });
    let mut all = Vec::from_iter(agent_tolerations(taints).iter().map(|it| json!(it)));
    all.retain(|toleration| *toleration != gpu_taint);
    if all.is_empty() {
        return None;
    }

    all.insert(0, gpu_taint);
    Some(all)
}

fn values(c: &Context) -> Value {
    if makes_policy(c.design) {
        return values_with_policy(c);
    }

    json!({
        "clusterPolicy": { "deployCR": false }, "gpuCluster": { "deployCR": false },
        "nfd": { "enabled": false, "nodefeaturerules": false }, "psa": { "enabled": false },
        "operator": { "upgradeCRD": true, "tolerations": [control_plane_toleration()] },
        "driver": { "manager": { "version": c.design.driver_manager_image().2 } },
    })
}
