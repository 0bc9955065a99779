//! Everything that a pod needs to use its devices. A manifest gets the same as a generated pod.

use k8s_openapi::api::core::v1::{EnvVar, Volume, VolumeMount};
use serde_json::{Value, json};

use super::Template;
use super::collectives;
use super::volumes::{memory, shared_memory};
use crate::language::design::{Ipam, NetworkId, WorkloadId};
use crate::plan::nodes::rack_nvlink::RackNvlink;
use crate::plan::nodes::resources::RailPort;
use crate::plan::objects::kinds::containers::{host_path_volume, mount};
use crate::plan::objects::kinds::{StringMap, env_var, string_map};
use crate::plan::objects::object::Document;
use crate::plan::pods::claims::{Claims, claims};
use crate::plan::pods::rails::{
    GKE_PLUGIN_HOST_PATH, GKE_PLUGIN_MOUNT_PATH, attached_ports, attachment, attachments,
    workload_address,
};
use crate::plan::simulate::fabric_variables::without_rack_nvlink;

/// The Multus annotation that lists a pod's secondary networks.
const NETWORKS: &str = "k8s.v1.cni.cncf.io/networks";

pub struct Devices {
    pub claims: Claims,
    /// The pod's networks.
    pub annotations: StringMap,
    pub env: Vec<EnvVar>,
    pub hugepages: Option<Mounted>,
    /// Google's NCCL plugin, from the host.
    pub plugin: Option<Mounted>,
    pub topology: Option<Mounted>,
    /// The objects that the pod refers to.
    pub documents: Vec<Document>,
}

#[derive(Clone)]
pub struct Mounted {
    pub volume: Volume,
    pub mount: VolumeMount,
}

impl Mounted {
    fn writable(volume: Volume, path: &str) -> Self {
        Self { mount: mount(&volume.name, path), volume }
    }

    pub fn shared_memory(bytes: i128) -> Self {
        Self::writable(shared_memory(bytes), "/dev/shm")
    }

    pub(super) fn read_only(volume: Volume, path: &str) -> Self {
        let mount = VolumeMount { read_only: Some(true), ..mount(&volume.name, path) };
        Self { volume, mount }
    }
}

impl Template<'_> {
    pub fn devices(&self) -> &Devices {
        self.devices
            .get_or_init(|| self.devices_with(claims(self.cluster, self.in_bundle, self.pool)))
    }

    /// The devices for a pod that already has its GPUs. `has_claims` says that it claims more.
    pub fn devices_beside_own(&self, has_claims: bool) -> Devices {
        if has_claims {
            return self.devices_with(Claims::default());
        }
        self.devices_with(Claims::beside_gpus(self.cluster, self.in_bundle, self.pool))
    }

    fn devices_with(&self, mut claims: Claims) -> Devices {
        let mut documents = Vec::from_iter(self.topology_config_map());
        documents.append(&mut claims.documents);

        let mut env = Vec::new();
        if self.uses_rdma() {
            env.extend(collectives::environment(self));
            env.extend(self.topology_env());
        }
        if self.rack_nvlink() == RackNvlink::Disabled {
            env.extend(without_rack_nvlink().map(|(name, value)| env_var(name, value)));
        }

        Devices {
            claims,
            annotations: self.network_annotations(),
            env,
            hugepages: self.hugepages(),
            plugin: self.on_gke().then(gke_plugin),
            topology: self.topology_volume(),
            documents,
        }
    }

    fn hugepages(&self) -> Option<Mounted> {
        let size = self.shape.requests.keys().find_map(|name| name.strip_prefix("hugepages-"))?;
        let volume = memory("hugepages", format!("HugePages-{size}"), None);
        Some(Mounted::writable(volume, "/dev/hugepages"))
    }

    fn network_annotations(&self) -> StringMap {
        let mut annotations = if self.on_gke() { self.gke_annotations() } else { StringMap::new() };
        if let Some(networks) = self.networks() {
            annotations.insert(NETWORKS.into(), networks);
        }
        annotations
    }

    fn gke_annotations(&self) -> StringMap {
        string_map([
            ("networking.gke.io/default-interface", "eth0".to_owned()),
            ("networking.gke.io/interfaces", format!("{:#}\n", self.gke_interfaces())),
        ])
    }

    /// The pod's interfaces on GKE: the default interface, then one per rail.
    fn gke_interfaces(&self) -> Value {
        let rails = (0..self.ports().len()).map(|rail| {
            json!({
                "interfaceName": format!("eth{}", rail + 2), "network": format!("rdma-{rail}")
            })
        });
        std::iter::once(json!({ "interfaceName": "eth0", "network": "default" }))
            .chain(rails)
            .collect()
    }

    /// The Multus networks annotation, in rail order. If any network uses static IPAM, the
    /// annotation uses the JSON form, which includes the pod's IP addresses.
    fn networks(&self) -> Option<String> {
        if self.workload.interface.is_some() {
            return Some(format!("{}/{}", self.workload.namespace, self.in_bundle.name));
        }
        let ports = self.workload.rdma.then(|| self.attached_ports())?;
        let has_static_ips = ports.iter().any(|port| self.static_network(port).is_some());
        if has_static_ips {
            self.with_addresses(&ports)
        } else {
            Some(attachments(self.cluster, self.pool, &ports))
                .filter(|networks| !networks.is_empty())
        }
    }

    fn attached_ports(&self) -> Vec<RailPort> {
        if self.workload.rdma { attached_ports(self.cluster, self.pool) } else { Vec::new() }
    }

    fn with_addresses(&self, ports: &[RailPort]) -> Option<String> {
        let workloads = &self.cluster.design.workloads;
        let id = workloads.position(|w| std::ptr::eq(w, self.declared))?;
        let entries = ports.iter().map(|port| self.with_address(id, port));
        Some(Value::from_iter(entries).to_string())
    }

    /// The network of a port, if it uses static IPAM.
    fn static_network(&self, port: &RailPort) -> Option<NetworkId> {
        let d = self.cluster.design;
        port.network(d).filter(|network| d.networks[*network].ipam == Ipam::Static)
    }

    /// The Multus entry for a port, with the pod's static IP address if it has one.
    fn with_address(&self, workload: WorkloadId, port: &RailPort) -> Value {
        let d = self.cluster.design;
        let network = attachment(self.cluster, self.pool, port);
        let namespace = network.namespace.as_ref().unwrap_or(&self.workload.namespace);
        let mut entry = json!({ "namespace": namespace, "name": network.name });
        if let Some(network) = self.static_network(port)
            && let Some(address) = workload_address(self.cluster, workload, network)
        {
            let range = &d.networks[network].cidr;
            entry["ips"] = json!([format!("{address}/{}", range.prefix_len())]);
        }
        entry
    }
}

fn gke_plugin() -> Mounted {
    Mounted::read_only(host_path_volume("gib", GKE_PLUGIN_HOST_PATH, None), GKE_PLUGIN_MOUNT_PATH)
}
