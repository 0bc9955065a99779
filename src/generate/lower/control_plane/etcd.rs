//! Configures external etcd: one configuration per member, the systemd unit and certificate names.

use serde_json::{Value, json};

use super::super::Artifacts;
use super::super::hosts::netplan;
use super::super::object::Document;
use super::Files;
use crate::language::design::HostId;

/// The paths of the etcd CA, client certificate and client key on control plane hosts.
pub const CLIENT_TLS_FILES: [&str; 3] = [
    "/etc/kubernetes/pki/etcd/ca.crt",
    "/etc/kubernetes/pki/apiserver-etcd-client.crt",
    "/etc/kubernetes/pki/apiserver-etcd-client.key",
];

/// Whether etcd runs on different hosts than the API servers.
pub fn is_external(files: &Files) -> bool {
    files.control_plane.has_etcd_elsewhere()
}

/// The members, each with its address.
fn members(files: &Files) -> Vec<(HostId, String)> {
    let (c, d) = (files.c, &files.c.design);
    let address = |host: HostId| {
        d.node_network().and_then(|_| c.topology.node_address(d, host)).map(|ip| ip.to_string())
    };
    files
        .control_plane
        .etcd_hosts
        .iter()
        .filter_map(|host| Some((*host, address(*host)?)))
        .collect()
}

/// The client URLs of the etcd members.
pub fn endpoints(files: &Files) -> Vec<String> {
    members(files).into_iter().map(|(_, address)| format!("https://{address}:2379")).collect()
}

/// Writes `control-plane/etcd/` if etcd is external.
pub fn lower(files: &Files, artifacts: &mut Artifacts) {
    if is_external(files) {
        artifacts.objects("control-plane/etcd/etcd.yaml", configurations(files));
        artifacts.objects("control-plane/etcd/netplan.yaml", networks(files));
        artifacts.text("control-plane/etcd/etcd.service", SERVICE);
    }
}

fn configurations(files: &Files) -> Vec<Document> {
    let members = members(files);
    let name = |host: HostId| &files.c.design.hosts[host].name;
    let peers = members.iter().map(|(host, ip)| format!("{}=https://{ip}:2380", name(*host)));
    let peers = peers.collect::<Vec<_>>().join(",");
    members.iter().map(|(host, address)| member(files, name(*host), address, &peers)).collect()
}

/// The netplan documents of members outside any pool. Other members use their pool's file.
fn networks(files: &Files) -> Vec<Document> {
    let hosts = members(files).into_iter().map(|(host, _)| host);
    let unpooled = hosts.filter(|host| files.c.nodes.pool_of_host[*host].is_none());
    netplan::documents(files.c, &Vec::from_iter(unpooled))
}

const SERVICE: &str = "# /etc/systemd/system/etcd.service on each etcd host\n[Unit]\n\
    Description=etcd\nAfter=network-online.target\nWants=network-online.target\n[Service]\n\
    Type=notify\nExecStart=/usr/local/bin/etcd --config-file /etc/etcd/etcd.yaml\nRestart=always\n\
    RestartSec=5\nLimitNOFILE=65536\n[Install]\nWantedBy=multi-user.target\n";

fn member(files: &Files, name: &str, address: &str, peers: &str) -> Document {
    files.file(&configuration(files, name, address, peers)).because(
        "",
        format!(
            "host: {name}; install as /etc/etcd/etcd.yaml. The server and peer certificates need \
            the SANs {name}, {address} and 127.0.0.1."
        ),
    )
}

fn configuration(files: &Files, name: &str, address: &str, peers: &str) -> Value {
    let quota = files.control_plane.etcd_quota.whole();
    json!({
        "name": name, "data-dir": "/var/lib/etcd",
        "listen-peer-urls": format!("https://{address}:2380"),
        "initial-advertise-peer-urls": format!("https://{address}:2380"),
        "listen-client-urls": format!("https://127.0.0.1:2379,https://{address}:2379"),
        "advertise-client-urls": format!("https://{address}:2379"),
        "listen-metrics-urls": format!("http://{address}:2381"),
        "initial-cluster": peers, "initial-cluster-state": "new",
        "initial-cluster-token": files.c.design.cluster.name,
        "quota-backend-bytes": i64::try_from(quota).unwrap_or(i64::MAX),
        "client-transport-security": transport_security("server"),
        "peer-transport-security": transport_security("peer"),
    })
}

/// Requires clients to present a certificate from the etcd CA.
fn transport_security(cert_name: &str) -> Value {
    json!({
        "cert-file": format!("/etc/etcd/pki/{cert_name}.crt"),
        "key-file": format!("/etc/etcd/pki/{cert_name}.key"),
        "trusted-ca-file": "/etc/etcd/pki/ca.crt", "client-cert-auth": true
    })
}

/// The external etcd step in the control plane README.
pub fn step(files: &Files) -> Option<String> {
    is_external(files).then(|| {
        format!(
            "Set up etcd first, on {}. Install each host's document from `etcd/etcd.yaml` and the \
            unit `etcd/etcd.service`. Issue certificates from one CA, with the SANs listed in each \
            document (`kubeadm init phase certs etcd-ca`, `etcd-server`, `etcd-peer`, \
            `apiserver-etcd-client`). Copy the CA certificate, client certificate and client key \
            to {} on every control plane host.",
            files
                .control_plane
                .etcd_hosts
                .iter()
                .map(|h| files.c.design.hosts[*h].name.as_str())
                .collect::<Vec<_>>()
                .join(", "),
            CLIENT_TLS_FILES.map(|path| format!("`{path}`")).join(", "),
        )
    })
}
