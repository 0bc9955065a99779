//! The RDMA shared device plugin for hosts without an NVIDIA NIC. The plugin serves every vendor,
//! but the Network Operator starts it only on nodes with the label `pci-15b3.present`.

use k8s_openapi::api::core::v1::{
    ConfigMapVolumeSource, Container, PodSpec, SecurityContext, Volume,
};
use serde_json::Value;

use super::{NAMESPACE, PoolRails};
use crate::generate::lower::kubernetes::pods::{daemon_set, file_config_map};
use crate::generate::lower::object::Document;
use crate::plan::objects::kinds::containers::{host_path_volume, mount};
use crate::support::base::names::shortened;
use crate::support::versions;

pub(super) const IMAGE: &str = "k8s-rdma-shared-dev-plugin";

/// The volumes and the host directories that the plugin uses.
const HOST_PATHS: [(&str, &str); 3] = [
    ("device-plugins", "/var/lib/kubelet/device-plugins"),
    ("plugins-registry", "/var/lib/kubelet/plugins_registry"),
    ("devices", "/dev"),
];

pub(super) fn objects(rails: &PoolRails, config: &Value) -> [Document; 2] {
    let name = shortened(&format!("rdma-shared-{}{}", rails.pool.name, rails.suffix), 50);
    let (maker, origin) = (&rails.input.maker, (&rails.pool.at, "rdma"));

    // The plugin reads its configuration once, so a change must replace the pods.
    let text = format!("{config:#}\n");
    let config_name = format!("{name}-{:08x}", xxhash_rust::xxh3::xxh3_64(text.as_bytes()) >> 32);

    let set = daemon_set("app.kubernetes.io/name", &name, pod(rails, &config_name));
    [
        maker.namespaced(origin, NAMESPACE, &config_name, file_config_map("config.json", text)),
        maker.namespaced(origin, NAMESPACE, &name, set).because(
            "",
            "Advertises one resource per rail. The Network Operator runs this plugin only on \
            nodes with an NVIDIA NIC.",
        ),
    ]
}

fn pod(rails: &PoolRails, config_name: &str) -> PodSpec {
    let config_map =
        Some(ConfigMapVolumeSource { name: config_name.to_owned(), ..Default::default() });
    let mut volumes = vec![Volume { name: "config".into(), config_map, ..Default::default() }];
    let mut mounts = vec![mount("config", "/k8s-rdma-shared-dev-plugin")];
    for (name, path) in HOST_PATHS {
        volumes.push(host_path_volume(name, path, None));
        mounts.push(mount(name, path));
    }

    let (repository, _, version) = versions::NETWORK;
    let container = Container {
        name: "plugin".into(),
        image: Some(format!("{repository}/{IMAGE}:{version}")),
        command: Some(vec!["/bin/k8s-rdma-shared-dp".into()]),
        security_context: Some(SecurityContext { privileged: Some(true), ..Default::default() }),
        volume_mounts: Some(mounts),
        ..Default::default()
    };
    PodSpec {
        automount_service_account_token: Some(false),
        containers: vec![container],
        host_network: Some(true),
        node_selector: Some(rails.node_selector()),
        priority_class_name: Some("system-node-critical".into()),
        tolerations: Some(rails.tolerations()),
        volumes: Some(volumes),
        ..Default::default()
    }
}
