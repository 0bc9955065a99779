//! `rdma : gke` uses one network per rail, which GKE attaches to pods. The networks are defined in
//! cluster/networks.yaml. This module installs Google's NCCL plugin on the nodes. Source:
//! docs.cloud.google.com/ai-hypercomputer, "Create an AI-optimized GKE cluster" with A3 Ultra and
//! A4.

use k8s_openapi::api::core::v1::{Container, PodSpec};

use super::super::super::kinds::strings;
use super::super::pods::daemon_set;
use super::{Files, PoolRails};
use crate::plan::objects::kinds::containers::{host_path_volume, mount};
use crate::plan::pods::rails::{GKE_PLUGIN_HOST_PATH, GKE_PLUGIN_MOUNT_PATH};
use crate::support::versions::clouds::GIB;

const NAME: &str = "nccl-rdma-installer";

/// Generates the plugin installer DaemonSet for a pool.
pub(super) fn lower(rails: &PoolRails, files: &mut Files) {
    let name = format!("{NAME}-{}", rails.pool.name);
    let set = daemon_set("app.kubernetes.io/name", &name, pod(rails));
    let document =
        rails.input.maker.namespaced((&rails.pool.at, "rdma"), "kube-system", &name, set);
    files.entry("nccl-installer.yaml").or_default().push(document.because(
        "",
        "Installs Google's plugin for NCCL over RoCE. Pods in the pool mount the plugin from the \
        host.",
    ));
}

/// A pod that installs the plugin and then sleeps.
fn pod(rails: &PoolRails) -> PodSpec {
    PodSpec {
        priority_class_name: Some("system-node-critical".into()),
        node_selector: Some(rails.input.selector(rails.pool)),
        tolerations: Some(rails.tolerations()),
        init_containers: Some(vec![install()]),
        containers: vec![pause()],
        volumes: Some(vec![host_path_volume(
            "library",
            GKE_PLUGIN_HOST_PATH,
            Some("DirectoryOrCreate"),
        )]),
        ..Default::default()
    }
}

fn pause() -> Container {
    Container {
        name: "pause".into(),
        image: Some("gke.gcr.io/pause:3.8".into()),
        ..Default::default()
    }
}

fn install() -> Container {
    Container {
        name: "install".into(),
        image: Some(GIB.into()),
        command: Some(strings(["/bin/sh", "-c"])),
        args: Some(strings([
            "/scripts/container_entry.sh install --install-nccl && chmod --recursive a+rX \
            /usr/local/gib",
        ])),
        volume_mounts: Some(vec![mount("library", GKE_PLUGIN_MOUNT_PATH)]),
        ..Default::default()
    }
}
