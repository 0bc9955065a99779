//! Configures AMD GPUs with one DeviceConfig per pool and Device Config Manager profiles. Sources:
//! ROCm/gpu-operator v1.5 (DeviceConfig reference) and ROCm/device-config-manager (profiles, the
//! label `dcm.amd.com/gpu-config-profile`).

use k8s_openapi::api::core::v1::Toleration;
use serde_json::{Map, Value, json};

use super::super::super::kinds::amd::{
    ConfigManager, DeviceConfig, DeviceConfigSpec, DevicePlugin, Driver, MetricsExporter, Named,
    Prometheus, ServiceMonitor,
};
use super::super::super::{Artifacts, object::Document};
use super::super::Input;
use super::super::pods::file_config_map;
use super::{GpuPool, vendor_pools};
use crate::language::design::{Cluster, Design, GpuVendor, Partition, Pool};
use crate::plan::objects::kinds::non_empty;
use crate::support::versions;

const NAMESPACE: &str = "kube-amd-gpu";
const PROFILES: &str = "config-manager-config";

/// Generates the configuration for the AMD GPU Operator.
pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    let configs = vendor_pools(input, GpuVendor::Amd).map(|pool| device_config(input, &pool));
    artifacts.objects("kubernetes/gpu/deviceconfigs.yaml", configs.collect());
    artifacts.objects(
        "kubernetes/gpu/partition-profiles.yaml",
        partition_profiles(input).into_iter().collect(),
    );
}

/// The ConfigMap of partition profiles, if any pool partitions its GPUs.
fn partition_profiles(input: &Input) -> Option<Document> {
    let partitioned = vendor_pools(input, GpuVendor::Amd).find(|(.., gpu)| gpu.partition.is_some());
    partitioned.map(|(_, pool, _)| profiles_from(input, pool))
}

/// The profiles of all pools. `first`, the first partitioned pool, is recorded as the source.
fn profiles_from(input: &Input, first: &Pool) -> Document {
    let map = file_config_map("config.json", format!("{:#}\n", partitions(input)));
    input.maker.namespaced((&first.at, "gpu.partition"), NAMESPACE, PROFILES, map).because(
        "/data",
        "One profile per pool, selected by the node label \
        dcm.amd.com/gpu-config-profile.\nA GPU in use cannot be partitioned. Taint each \
        node with amd-dcm=up:NoExecute until it has applied its profile.",
    )
}

fn partitions(input: &Input) -> Value {
    json!({
        "gpu-config-profiles": profiles(input),
        // A GPU cannot be partitioned while a process has it open.
        "gpuClientSystemdServices": { "names": ["amd-metrics-exporter", "gpuagent"] },
    })
}

fn profiles(input: &Input) -> Map<String, Value> {
    vendor_pools(input, GpuVendor::Amd)
        .filter_map(|(_, pool, gpu)| {
            Some((pool.name.clone(), profile(input.design(), pool, gpu.partition?)))
        })
        .collect()
}

fn profile(design: &Design, pool: &Pool, partition: Partition) -> Value {
    let profile = json!({
        "computePartition": partition.compute.as_str().to_uppercase(),
        "memoryPartition": partition.memory.as_str().to_uppercase(),
        "numGPUsAssigned": gpus_per_host(design, pool),
    });
    json!({ "skippedGPUs": { "ids": [] }, "profiles": [profile] })
}

fn gpus_per_host(design: &Design, pool: &Pool) -> usize {
    pool.hosts.first().map_or(0, |h| design.hosts[*h].system.gpus().count())
}

fn device_config(input: &Input, pool: &GpuPool) -> Document {
    let object = DeviceConfig { spec: spec(input, pool), ..Default::default() };
    let (_, pool, _) = pool;
    input
        .maker
        .namespaced((&pool.at, "gpu"), NAMESPACE, &pool.name, object)
        .because("/spec/driver", driver_comment(&input.design().cluster))
        .because_if_set(
            "/spec/configManager/config",
            "The partition modes are defined in partition-profiles.yaml.",
        )
}

fn spec(input: &Input, (id, pool, gpu): &GpuPool) -> DeviceConfigSpec {
    let cluster = &input.design().cluster;
    let tolerations = input.tolerations(*id);
    let mirror = if cluster.host_gpu_driver { None } else { cluster.mirror.as_deref() };

    DeviceConfigSpec {
        driver: driver(mirror, &gpu.driver, &tolerations),
        device_plugin: device_plugin(&tolerations),
        metrics_exporter: metrics_exporter(cluster.observability, &tolerations),
        config_manager: config_manager(gpu.partition.is_some(), tolerations),
        selector: crate::plan::nodes::lasting_selector(input.design(), pool),
    }
}

/// The operator builds the driver only if there is a mirror registry to store the image.
fn driver(mirror: Option<&str>, version: &str, tolerations: &[Toleration]) -> Driver {
    Driver {
        enable: mirror.is_some(),
        blacklist: mirror.is_some().then_some(true),
        version: mirror.map(|_| version.to_owned()),
        image: mirror.map(|mirror| format!("{mirror}/amdgpu_kmod")),
        // Kernel Module Management skips a node whose taints the driver does not tolerate.
        tolerations: mirror.and(non_empty(tolerations.to_vec())),
    }
}

fn driver_comment(cluster: &Cluster) -> &'static str {
    if cluster.host_gpu_driver {
        "The hosts provide amdgpu."
    } else if cluster.mirror.is_some() {
        "Kernel Module Management builds the driver for each node's kernel and stores the image in \
        your registry."
    } else {
        "The host OS image must include amdgpu. To let Kernel Module \
        Management build the driver instead, set a writable registry with `images { mirror = … }`."
    }
}

fn device_plugin(tolerations: &[Toleration]) -> DevicePlugin {
    // The default is `latest`.
    let [plugin, labeller] = versions::AMD_PLUGIN;

    DevicePlugin {
        enable_device_plugin: true,
        device_plugin_image: plugin,
        node_labeller_image: labeller,
        enable_node_labeller: true,
        device_plugin_tolerations: tolerations.to_vec(),
        node_labeller_tolerations: tolerations.to_vec(),
    }
}

fn metrics_exporter(observed: bool, tolerations: &[Toleration]) -> MetricsExporter {
    let service_monitor = ServiceMonitor { enable: true, interval: "15s" };
    MetricsExporter {
        enable: observed,
        port: 5000,
        prometheus: observed.then_some(Prometheus { service_monitor }),
        tolerations: tolerations.to_vec(),
    }
}

fn config_manager(partitioned: bool, tolerations: Vec<Toleration>) -> ConfigManager {
    ConfigManager {
        enable: partitioned,
        config: partitioned.then_some(Named { name: PROFILES }),
        config_manager_tolerations: partitioned.then_some(tolerations),
    }
}
