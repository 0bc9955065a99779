//! Control plane configuration that distributions share: auditing, encryption, API Priority and
//! Fairness, and the virtual IP.

pub mod address;
pub mod audit;
pub mod encryption;
pub mod etcd;
pub mod flow_control;
pub mod pod_security;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::{Metadata, Resource};
use serde::Serialize;

use super::kinds::Configuration;
use super::object::Document;
use crate::generate::Compilation;
use crate::language::design::{Cluster, ControlPlane};

const SOURCE: &str = "control_plane";

/// The context for generating control plane files.
#[derive(Clone, Copy)]
pub struct Files<'a> {
    /// The compilation.
    pub c: &'a Compilation,
    /// The self-managed control plane.
    pub control_plane: &'a ControlPlane,
}

impl<'a> Files<'a> {
    /// Returns `None` unless the design has a self-managed control plane.
    pub fn of(c: &'a Compilation) -> Option<Self> {
        c.design
            .control_plane
            .as_ref()
            .filter(|cp| !cp.managed)
            .map(|control_plane| Self { c, control_plane })
    }

    /// The cluster that the control plane belongs to.
    pub fn cluster(&self) -> &'a Cluster {
        &self.c.design.cluster
    }

    /// Creates a typed configuration document attributed to `control_plane`.
    pub fn document<C: Configuration>(&self, configuration: &C) -> Document {
        Document::configuration(configuration, SOURCE, self.control_plane.at.head)
    }

    /// Creates a plain YAML document attributed to `control_plane`.
    pub fn file(&self, content: &impl Serialize) -> Document {
        Document::file(content, SOURCE, self.control_plane.at.head)
    }

    /// Creates an object with only a name and namespace as metadata. These objects are applied
    /// before the rest of the bundle.
    pub fn object<K: Resource + Metadata<Ty = ObjectMeta> + Serialize>(
        &self,
        name: &str,
        namespace: Option<&str>,
        mut object: K,
    ) -> Document {
        *object.metadata_mut() = ObjectMeta {
            name: Some(name.to_owned()),
            namespace: namespace.map(str::to_owned),
            ..Default::default()
        };
        Document::new(&object, K::API_VERSION, K::KIND, SOURCE.into(), self.control_plane.at.head)
    }

    /// The API endpoint. Defaults to the first API server.
    pub fn endpoint(&self) -> String {
        self.c.topology.api_server(&self.c.design)
    }

    /// Whether several hosts share the endpoint, or the endpoint is an address that no host has.
    pub fn has_virtual_ip(&self) -> bool {
        if self.control_plane.api_name().is_some()
            && !self.control_plane.resolves_vip(&self.c.design)
        {
            return false;
        }

        self.control_plane.hosts.len() > 1
            || self.c.topology.virtual_api_address(&self.c.design).is_some()
    }

    /// The SANs of the API server certificate: the endpoint, if set, and the host addresses.
    pub fn cert_sans(&self) -> Vec<String> {
        let endpoint = self.control_plane.endpoint.as_ref();
        let others = self.addresses().into_iter().filter(|address| Some(address) != endpoint);
        endpoint.cloned().into_iter().chain(others).collect()
    }

    /// The IP addresses of the control plane hosts.
    pub fn addresses(&self) -> Vec<String> {
        self.c.topology.node_addresses(&self.c.design, &self.control_plane.hosts)
    }

    /// The etcd backend quota in bytes.
    pub fn etcd_quota(&self) -> i128 {
        self.control_plane.etcd_quota.whole()
    }

    /// The prefix length of each node's pod CIDR.
    pub fn host_prefix(&self) -> String {
        let pods = self.cluster().pods.as_ref();
        pods.map_or(24, |pods| pods.host_prefix).to_string()
    }

    /// The names of the control plane hosts.
    pub fn hosts(&self) -> Vec<&'a str> {
        self.control_plane.hosts.iter().map(|h| self.c.design.hosts[*h].name.as_str()).collect()
    }

    /// The systemd unit that mounts the dedicated etcd disk before the unit `before` starts.
    pub fn etcd_mount(&self, data: &str, installer: &str, before: &str) -> Option<String> {
        let disk = self.control_plane.etcd_disk.as_ref()?;
        Some(format!(
            "# Install as /etc/systemd/system/{}.mount on the control plane hosts, before you run \
            {installer}.\n# Only etcd uses the disk `{disk}`, so that other writes cannot delay \
            fsync. `aic-host etcd-disk` formats it.\n\
            # Target: WAL fsync p99 below 10 ms (etcd documentation, hardware).\n[Unit]\n\
            Description=etcd data\nBefore={before}\n[Mount]\nWhat=/dev/disk/by-label/etcd\n\
            Where={data}\nType=ext4\nOptions=noatime,nodiratime\n[Install]\n\
            WantedBy=multi-user.target\nRequiredBy={before}\n",
            data.trim_start_matches('/').replace('/', "-"),
        ))
    }
}
