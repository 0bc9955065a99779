//! Deploys the Intel Gaudi device plugin. Sources: HabanaAI/habanalabs-k8s-device-plugin and
//! docs.habana.ai, Kubernetes installation.

use k8s_openapi::api::core::v1::{Affinity, Container, PodSpec, SecurityContext};

use super::super::super::Artifacts;
use super::super::super::kinds::pool_affinity;
use super::super::Input;
use super::super::pods::daemon_set;
use super::{GpuPool, pool_tolerations, vendor_pools};
use crate::language::design::GpuVendor;
use crate::plan::objects::kinds::containers::{host_path_volume, mount};
use crate::support::versions;

const NAME: &str = "habanalabs-device-plugin";
/// The kubelet's device plugin directory.
const PLUGINS: &str = "/var/lib/kubelet/device-plugins";

/// Generates one device plugin DaemonSet for all Gaudi pools.
pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    let pools: Vec<GpuPool> = vendor_pools(input, GpuVendor::Intel).collect();
    let Some((_, first, _)) = pools.first() else { return };
    let set = daemon_set("name", NAME, pod(input, &pools));
    let document = input.maker.namespaced((&first.at, "gpu"), "kube-system", NAME, set).because(
        "",
        "Advertises habana.ai/gaudi on every Gaudi node. The host OS image must include the \
        driver, firmware and habana-container-runtime.",
    );
    artifacts.objects("kubernetes/gpu/gaudi-device-plugin.yaml", vec![document]);
}

fn pod(input: &Input, pools: &[GpuPool]) -> PodSpec {
    let nodes = pool_affinity(input.design(), pools.iter().map(|(_, pool, _)| *pool));
    PodSpec {
        priority_class_name: Some("system-node-critical".into()),
        affinity: Some(Affinity { node_affinity: Some(nodes), ..Default::default() }),
        tolerations: Some(pool_tolerations(input, pools)),
        containers: vec![plugin(image(pools))],
        volumes: Some(vec![host_path_volume("device-plugins", PLUGINS, None)]),
        ..Default::default()
    }
}

/// The plugin for driver 1.19.1-26 has the tag 1.19.1. Source:
/// intel/intel-technology-enabling-for-openshift, gaudi_cluster_policy.yaml.
fn image(pools: &[GpuPool]) -> String {
    let (Some((repository, _)), Some((_, _, gpu))) =
        (versions::GAUDI_PLUGIN.rsplit_once(':'), pools.first())
    else {
        return versions::GAUDI_PLUGIN.into();
    };

    let driver = gpu.driver.to_string();
    let release = driver.split('-').next().unwrap_or_default();
    let numbers = Vec::from_iter(release.split('.').chain(["0", "0"]).take(3));
    format!("{repository}:{}", numbers.join("."))
}

fn plugin(image: String) -> Container {
    Container {
        name: "plugin".into(),
        image: Some(image),
        security_context: Some(SecurityContext { privileged: Some(true), ..Default::default() }),
        volume_mounts: Some(vec![mount("device-plugins", PLUGINS)]),
        ..Default::default()
    }
}
