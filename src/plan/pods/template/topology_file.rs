//! Gives NCCL the PCIe switches that Azure's virtual machines hide.

use k8s_openapi::api::core::v1::{ConfigMap, ConfigMapVolumeSource, EnvVar, Volume};

use super::Template;
use super::devices::Mounted;
use crate::language::design::Distribution;
use crate::plan::objects::kinds::{env_var, string_map};
use crate::plan::objects::object::Document;
use crate::plan::topology::nccl::{Addresses, with_addresses};
use crate::support::versions::clouds::azure_pci_domains;

const DIRECTORY: &str = "/etc/nccl-topology";

impl Template<'_> {
    fn topology_file(&self) -> Option<String> {
        let design = self.cluster.design;
        let is_wanted = design.cluster.distribution == Distribution::Aks
            && self.uses_rdma()
            && !self.sets_env("NCCL_TOPO_FILE");
        if !is_wanted {
            return None;
        }

        let system = &design.hosts[*self.pool.hosts.first()?].system;
        if system.links.is_empty() {
            return None;
        }

        let graph = self.cluster.topology.graph(system)?;
        let [gpus, nics] = azure_pci_domains(system.instance_type.as_ref()?)?;
        let rails = self.ports().into_iter().map(|rail| rail.port.device);

        let devices = graph.gpus().iter().copied().zip(gpus).chain(rails.zip(nics));
        let addresses =
            Addresses::from_iter(devices.map(|(id, domain)| (id, format!("{domain:04x}:00:00.0"))));
        Some(with_addresses(system, graph, &addresses))
    }

    fn topology_name(&self) -> String {
        format!("{}-nccl-topology", self.workload.name)
    }

    pub(super) fn topology_env(&self) -> Option<EnvVar> {
        self.topology_file().map(|_| env_var("NCCL_TOPO_FILE", format!("{DIRECTORY}/topo.xml")))
    }

    pub(super) fn topology_volume(&self) -> Option<Mounted> {
        self.topology_file()?;
        let source = ConfigMapVolumeSource { name: self.topology_name(), ..Default::default() };
        let volume =
            Volume { name: "nccl-topology".into(), config_map: Some(source), ..Default::default() };
        Some(Mounted::read_only(volume, DIRECTORY))
    }

    pub(super) fn topology_config_map(&self) -> Option<Document> {
        let data = Some(string_map([("topo.xml", self.topology_file()?)]));
        Some(self.cluster.maker().namespaced(
            (&self.workload.at, "rdma"),
            &self.workload.namespace,
            &self.topology_name(),
            ConfigMap { data, ..Default::default() },
        ))
    }
}
