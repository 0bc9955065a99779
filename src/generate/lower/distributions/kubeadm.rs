//! Generates host and control plane files for kubeadm.

mod install;

use super::super::Artifacts;
use super::super::control_plane::{Files, address, audit, encryption, etcd, flow_control};
use super::super::hosts;
use super::super::hosts::kubelet::Kubelet;
use super::super::kinds::kubeadm::{
    API_PORT, ApiEndpoint, ApiServer, Argument, CRI_SOCKET, ClusterConfiguration, Component,
    Discovery, Etcd, ExternalEtcd, FileDiscovery, HostMount, InitConfiguration, JoinConfiguration,
    JoinControlPlane, KubeletConfiguration, LocalEtcd, Networking, NodeRegistration, PATCHES,
    Patches, Proxy,
};
use super::super::kinds::taints;
use super::super::object::Document;
use super::{Platform, control_plane_count, control_plane_hosts, pools};
use crate::generate::Compilation;
use crate::generate::lower::provision::InstallPlan;
use crate::language::design::{Cluster, Pool, PoolId, PoolRole};
use crate::plan::nodes::NodeTaint;
use crate::plan::nodes::resources::format_bytes;

/// The kubeadm distribution.
pub struct Kubeadm;

impl Platform for Kubeadm {
    fn lower(&self, c: &Compilation, artifacts: &mut Artifacts) -> Option<InstallPlan> {
        pools(c).for_each(|(id, pool)| pool_files(c, id, pool, artifacts));
        if let Some(files) = Files::of(c) {
            control_plane(&files, artifacts);
        }
        Some(install::plan(c, artifacts))
    }
}

fn pool_files(c: &Compilation, id: PoolId, pool: &Pool, artifacts: &mut Artifacts) {
    let dir = format!("hosts/{}", pool.name);
    artifacts.objects(format!("{dir}/kubelet.yaml"), vec![pool_kubelet(c, id)]);
    let dedicated = pool.role == PoolRole::ControlPlane;
    // Control plane hosts in a worker pool need a separate join configuration.
    if !dedicated && joins_control_plane(c, pool) {
        artifacts
            .objects(format!("{dir}/{CONTROL_PLANE_JOIN_FILE}"), vec![join(c, id, pool, true)]);
    }
    if dedicated || control_plane_count(c, pool) < pool.hosts.len() {
        artifacts.objects(format!("{dir}/kubeadm.yaml"), vec![join(c, id, pool, dedicated)]);
    }
    hosts::common(c, id, &["containerd"], artifacts);
}

/// The join configuration for control plane hosts in a worker pool.
const CONTROL_PLANE_JOIN_FILE: &str = "kubeadm-control-plane.yaml";

/// Whether the pool contains a control plane host other than the first.
fn joins_control_plane(c: &Compilation, pool: &Pool) -> bool {
    let servers = control_plane_hosts(c);
    servers.iter().any(|host| *host != servers[0] && pool.hosts.contains(host))
}

/// A pool's KubeletConfiguration, which kubeadm merges over the cluster-wide configuration.
fn pool_kubelet(c: &Compilation, id: PoolId) -> Document {
    let kubelet = Kubelet::of(c, id);
    kubelet.file(
        &kubelet.full_settings(),
        "Install as /etc/kubernetes/aic/patches/kubeletconfiguration0+merge.yaml. kubeadm merges \
        it into the cluster-wide KubeletConfiguration during init, join and upgrade.",
    )
}

/// Where the API server reads the audit policy.
const AUDIT_POLICY: &str = "/etc/kubernetes/aic/audit-policy.yaml";

fn control_plane(files: &Files, artifacts: &mut Artifacts) {
    artifacts.objects("control-plane/kubeadm.yaml", configuration(files));
    address::lower(files, "/etc/kubernetes/admin.conf", "/etc/kubernetes/manifests", artifacts);
    etcd::lower(files, artifacts);
    api_server_files(files, artifacts);
    artifacts.objects("control-plane/flowcontrol.yaml", flow_control::objects(files));
    mount_etcd(files, artifacts);
    artifacts.text("control-plane/discovery.sh", discovery(files));
}

fn mount_etcd(files: &Files, artifacts: &mut Artifacts) {
    if let Some(unit) = files.etcd_mount("/var/lib/etcd", "kubeadm", "kubelet.service") {
        artifacts.text("control-plane/var-lib-etcd.mount", unit);
    }
}

/// Writes the audit and encryption files that the API servers read at startup.
fn api_server_files(files: &Files, artifacts: &mut Artifacts) {
    if files.cluster().audit {
        let policy = audit::policy(files, AUDIT_POLICY);
        artifacts.objects("control-plane/audit-policy.yaml", vec![policy]);
    }
    if files.cluster().encryption {
        artifacts.objects("control-plane/encryption.yaml", vec![encryption::configuration(files)]);
    }
}

/// The script that writes the `kubeadm join` discovery file: CA, endpoint and bootstrap token.
fn discovery(files: &Files) -> String {
    let endpoint = files.endpoint();
    format!(
        "#!/bin/sh\n# Run on the first control plane host after `kubeadm init`. Run it again if \
        the token has expired.\nset -eu\numask 077\nfile=/etc/kubernetes/aic/discovery.conf\n\
        export KUBECONFIG=/etc/kubernetes/admin.conf\ntoken=$(kubeadm token create)\nexport \
        KUBECONFIG=$file\nkubectl config set-cluster aic --server=https://{endpoint}:{API_PORT} \
        --certificate-authority=/etc/kubernetes/pki/ca.crt --embed-certs\nkubectl config \
        set-credentials join --token=\"$token\"\nkubectl config set-context join --cluster=aic \
        --user=join\nkubectl config use-context join\n"
    )
}

fn argument(name: &'static str, value: impl Into<String>) -> Argument {
    Argument { name, value: value.into() }
}

fn configuration(files: &Files) -> Vec<Document> {
    let kubelet = KubeletConfiguration { cgroup_driver: Some("systemd"), ..Default::default() };
    vec![
        files.document(&init(files)).because(
            "/patches",
            "kubeadm merges each pool's kubelet.yaml over the KubeletConfiguration at the end of \
            this file.",
        ),
        with_comments(files, files.document(&cluster(files))),
        files.document(&kubelet),
    ]
}

fn init(files: &Files) -> InitConfiguration {
    InitConfiguration {
        local_api_endpoint: api_endpoint(files.addresses().into_iter().next()),
        node_registration: first_host(files),
        patches: Patches { directory: PATCHES },
    }
}

fn api_endpoint(advertise_address: Option<String>) -> ApiEndpoint {
    ApiEndpoint { advertise_address, bind_port: API_PORT }
}

/// The node registration of the host that runs `kubeadm init`.
fn first_host(files: &Files) -> NodeRegistration {
    let host = files.control_plane.hosts.first().copied();
    let pool = host.and_then(|host| files.c.nodes.pool_of_host[host]);
    let name = host.map(|host| files.c.design.hosts[host].name.clone());
    registration(name, pool.map_or(&[][..], |pool| &files.c.nodes.taints[pool]))
}

fn registration(name: Option<String>, node_taints: &[NodeTaint]) -> NodeRegistration {
    NodeRegistration { name, cri_socket: CRI_SOCKET, taints: taints(node_taints) }
}

fn cluster(files: &Files) -> ClusterConfiguration {
    let cluster = files.cluster();
    ClusterConfiguration {
        cluster_name: cluster.name.clone(),
        kubernetes_version: files.c.design.kubernetes_release(),
        control_plane_endpoint: format!("{}:{API_PORT}", files.endpoint()),
        networking: networking(cluster),
        proxy: Proxy { disabled: cluster.replaces_kube_proxy() },
        api_server: api_server(files),
        controller_manager: controller_manager(files),
        scheduler: scheduler(),
        etcd: if etcd::is_external(files) { external_etcd(files) } else { local_etcd(files) },
    }
}

fn scheduler() -> Component {
    let extra_args = vec![argument("bind-address", "0.0.0.0"), argument("profiling", "false")];
    Component { extra_args }
}

fn networking(cluster: &Cluster) -> Networking {
    Networking {
        dns_domain: cluster.domain.clone(),
        pod_subnet: cluster.pods.as_ref().map(|p| p.cidr.to_string()),
        service_subnet: cluster.services.map(|s| s.to_string()),
    }
}

fn controller_manager(files: &Files) -> Component {
    let mut extra_args = vec![
        argument("node-cidr-mask-size", files.host_prefix()),
        argument("bind-address", "0.0.0.0"),
        argument("profiling", "false"),
    ];
    extra_args
        .extend(files.c.design.controller_rate().iter().map(|(name, rate)| argument(name, *rate)));
    Component { extra_args }
}

fn external_etcd(files: &Files) -> Etcd {
    let [ca_file, cert_file, key_file] = etcd::CLIENT_TLS_FILES;
    let endpoints = etcd::endpoints(files);
    Etcd { local: None, external: Some(ExternalEtcd { endpoints, ca_file, cert_file, key_file }) }
}

fn local_etcd(files: &Files) -> Etcd {
    let design = &files.c.design;
    let mut extra_args = vec![argument("quota-backend-bytes", files.etcd_quota().to_string())];
    let mut extra_envs = None;

    // All hosts share this configuration, and the kubelet expands the variable. kubeadm derives the
    // probes from the first URL. Source: kubeadm, `GetEtcdProbeEndpoint`.
    if design.monitors_platform() {
        let is_ipv6 =
            design.node_network().is_some_and(|id| design.networks[id].cidr.addr().is_ipv6());
        let urls = match is_ipv6 {
            true => "http://[::1]:2381,http://[$(HOST_IP)]:2381",
            false => "http://127.0.0.1:2381,http://$(HOST_IP):2381",
        };
        extra_args.push(argument("listen-metrics-urls", urls));

        let source = serde_json::json!({ "fieldRef": { "fieldPath": "status.hostIP" } });
        extra_envs = Some(serde_json::json!([{ "name": "HOST_IP", "valueFrom": source }]));
    }

    let local = LocalEtcd { data_dir: "/var/lib/etcd", extra_args, extra_envs };
    Etcd { local: Some(local), external: None }
}

/// Adds explanatory comments to the ClusterConfiguration.
fn with_comments(files: &Files, configuration: Document) -> Document {
    let cluster = files.cluster();
    let document = configuration
        .from("/kubernetesVersion", cluster.at.set("kubernetes"))
        .from("/networking/podSubnet", cluster.at.set("pods.cidr"))
        .because("/controlPlaneEndpoint", endpoint_comment(files))
        .because("/proxy", proxy_comment(cluster))
        .because(
            "/controllerManager/extraArgs/node-cidr-mask-size",
            "The size of each node's pod CIDR, from `pods.host_prefix`.",
        )
        .because(
            "/controllerManager/extraArgs/bind-address",
            "Listen on all interfaces so that Prometheus can scrape metrics from another node.",
        );
    if etcd::is_external(files) { document } else { with_etcd_comments(files, document) }
}

fn proxy_comment(cluster: &Cluster) -> &'static str {
    if cluster.replaces_kube_proxy() {
        "Cilium replaces kube-proxy."
    } else {
        "The CNI plugin relies on kube-proxy for Services."
    }
}

fn endpoint_comment(files: &Files) -> &'static str {
    if files.control_plane.endpoint.is_some() {
        "Certificates and join configurations use this endpoint. It does not depend on any single \
        host."
    } else {
        "Certificates and join configurations use the first host as the endpoint. To be able to \
        replace that host, set `control_plane.endpoint` to a DNS name."
    }
}

fn with_etcd_comments(files: &Files, document: Document) -> Document {
    let quota = format_bytes(files.etcd_quota());
    let document = document.because(
        "/etcd/local/extraArgs/quota-backend-bytes",
        format!(
            "{quota}, from `etcd.quota`. The cluster becomes read-only when etcd reaches the quota."
        ),
    );
    if !files.c.design.monitors_platform() {
        return document;
    }
    document.because(
        "/etcd/local/extraArgs/listen-metrics-urls",
        "Serve metrics without a client certificate. The client port still requires a certificate.",
    )
}

/// API server flags for audit logging.
const AUDIT_ARGS: [(&str, &str); 5] = [
    ("audit-policy-file", AUDIT_POLICY),
    ("audit-log-path", "/var/log/kubernetes/audit.log"),
    ("audit-log-maxage", "30"),
    ("audit-log-maxbackup", "10"),
    ("audit-log-maxsize", "200"),
];

/// API server flags for encrypting Secrets at rest.
const ENCRYPTION_ARGS: [(&str, &str); 2] = [
    ("encryption-provider-config", "/etc/kubernetes/aic/encryption.yaml"),
    ("encryption-provider-config-automatic-reload", "true"),
];

fn api_server(files: &Files) -> ApiServer {
    let cluster = files.cluster();
    let mut extra_args = api_arguments(cluster);
    extra_args.extend(
        files.c.design.admission_plugins().map(|all| argument("enable-admission-plugins", all)),
    );
    ApiServer { cert_sans: cert_sans(files), extra_args, extra_volumes: host_mounts(cluster) }
}

fn api_arguments(cluster: &Cluster) -> Vec<Argument> {
    let mut all = Vec::new();
    if cluster.audit {
        all.extend(AUDIT_ARGS);
    }
    if cluster.encryption {
        all.extend(ENCRYPTION_ARGS);
    }
    all.push(("profiling", "false"));

    let oidc = cluster.oidc_options().into_iter().map(|(name, value)| argument(name, value));
    all.into_iter().map(|(name, value)| argument(name, value)).chain(oidc).collect()
}

/// The host directories that the API server mounts.
fn host_mounts(cluster: &Cluster) -> Vec<HostMount> {
    let mut out = vec![host_mount("aic", "/etc/kubernetes/aic", Some(true))];
    if cluster.audit {
        out.push(host_mount("audit", "/var/log/kubernetes", None));
    }
    out
}

/// Mounts a host directory at the same path in the API server pod.
fn host_mount(name: &'static str, path: &'static str, read_only: Option<bool>) -> HostMount {
    HostMount { name, host_path: path, mount_path: path, read_only, path_type: "DirectoryOrCreate" }
}

/// Like [`Files::cert_sans`], but includes the first host's name if no host has an address.
fn cert_sans(files: &Files) -> Vec<String> {
    let endpoint = files.endpoint();
    let mut names = files.addresses();
    names.retain(|name| *name != endpoint);
    names.insert(0, endpoint);
    names
}

fn join(c: &Compilation, id: PoolId, pool: &Pool, control_plane: bool) -> Document {
    let configuration = JoinConfiguration {
        node_registration: registration(None, &c.nodes.taints[id]),
        discovery: discovery_by_file(),
        patches: Patches { directory: PATCHES },
        control_plane: control_plane
            .then(|| JoinControlPlane { local_api_endpoint: api_endpoint(None) }),
    };
    Document::configuration(&configuration, &pool.at.source, pool.at.head).because(
        "/discovery",
        "Create this file on the first control plane host and copy it here. It contains the \
        cluster CA and an expiring token, so it is not in the bundle.",
    )
}

fn discovery_by_file() -> Discovery {
    let file = FileDiscovery { kube_config_path: "/etc/kubernetes/aic/discovery.conf" };
    Discovery { file }
}
