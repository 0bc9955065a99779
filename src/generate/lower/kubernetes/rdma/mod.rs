//! Generates `network/`, which gives pods access to RDMA ports. This module has the shared code.
//! Each RDMA mode has a submodule that configures the device plugin and the secondary network of
//! each rail.

mod chain;
mod dra;
mod firmware;
mod gke;
mod host_device;
mod ipam;
mod policy;
mod shared;
mod shared_plugin;
mod sriov;

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::Toleration;
use serde_json::{Value, json};

use super::super::kinds::network_operator::{
    DevicePlugin, Image, NicNodePolicy, NicNodePolicySpec,
};
use super::super::{Artifacts, object::Document};
use super::Input;
use crate::language::design::devices::layouts::{self, Selector};
use crate::language::design::devices::{Chain, Ports};
use crate::language::design::{Component, Fabric, Network, Nic, Pool, PoolId, PoolRdma, Rdma};
use crate::plan::nodes::levels::rail_layout_label;
use crate::plan::nodes::resources::RailPort;
use crate::plan::pods::rails;
use crate::plan::topology::rails::{PodNetwork, User};
use crate::support::base::folder::Folder;
use crate::support::base::names::shortened;
use crate::support::versions;

pub use sriov::drained_at_once;

const NAMESPACE: &str = "nvidia-network-operator";

/// The file name for the pod IP address pools.
const IP_POOLS_FILE: &str = "ippools.yaml";

/// Documents by file.
type Files = BTreeMap<&'static str, Vec<Document>>;

/// Generates the RDMA network objects.
pub fn lower(input: &Input, artifacts: &mut Artifacts) {
    // An existing Network Operator already provides the devices, networks and address pools.
    let is_new = |file: &str| {
        input.supplier(Component::NetworkOperator).is_bundle() || file == "deviceclass.yaml"
    };
    for (file, documents) in files(input).into_iter().filter(|(file, _)| is_new(file)) {
        artifacts.objects(format!("kubernetes/{}/{file}", folder(file)), documents);
    }
}

fn files(input: &Input) -> Files {
    let mut files = Files::new();
    let mut networks = Networks::default();
    for pool_rails in input.rdma_pools().flat_map(|(id, pool)| PoolRails::of(input, id, pool)) {
        pool_rails.lower(&mut files);
        pool_rails.rails.iter().for_each(|rail| networks.add(rail, &mut files));
    }
    firmware::lower(input, &mut files);
    policy::lower(input, networks.partitioned, &mut files);
    files
}

/// Some CRDs exist only after the Network Operator has reconciled its NicClusterPolicy, so their
/// objects go in a directory that is applied later.
fn folder(file: &str) -> Folder {
    if matches!(file, IP_POOLS_FILE | firmware::TEMPLATES) {
        Folder::Rails
    } else {
        Folder::Network
    }
}

/// The secondary networks generated so far. Pools on the same fabrics share networks.
#[derive(Default)]
struct Networks {
    /// The names of the network objects.
    attached: BTreeSet<String>,
    /// The design networks that already have an address pool.
    with_ip_pool: BTreeSet<*const Network>,
    /// Whether any of the networks uses an InfiniBand partition.
    partitioned: bool,
}

impl Networks {
    /// Adds the secondary network of a rail, unless it is unused or was already added.
    fn add(&mut self, rail: &Rail, files: &mut Files) {
        if let Some(network) = rail.attached_network()
            && self.attached.insert(rail.attachment_name())
        {
            self.attach(rail, network, files);
        }
    }

    fn attach(&mut self, rail: &Rail, network: &Network, files: &mut Files) {
        self.partitioned |= sriov::partition(rail, network).is_some();
        let (file, document) = rail.attachment(network);
        files.entry(file).or_default().push(document);
        self.add_ip_pool(rail, network, files);
    }

    /// Adds at most one address pool per network.
    fn add_ip_pool(&mut self, rail: &Rail, network: &Network, files: &mut Files) {
        if self.with_ip_pool.insert(std::ptr::from_ref(network)) {
            files.entry(IP_POOLS_FILE).or_default().extend(ipam::address_pool(rail, network));
        }
    }
}

/// An image from the Network Operator release.
fn image(name: &'static str) -> Image {
    Image {
        repository: versions::NETWORK.0,
        image: name,
        version: versions::NETWORK.2.to_owned(),
        image_pull_secrets: Vec::new(),
    }
}

/// The rails of those hosts in a pool that one set of selectors fits.
struct PoolRails<'a> {
    input: &'a Input<'a>,
    id: PoolId,
    pool: &'a Pool,
    rdma: &'a PoolRdma,
    ports: Ports<'a>,
    /// Distinguishes the names of the policies. Empty for the pool's original server model.
    suffix: String,
    rails: Vec<Rail<'a>>,
}

impl<'a> PoolRails<'a> {
    fn of(input: &'a Input<'a>, id: PoolId, pool: &'a Pool) -> Vec<Self> {
        let Some(rdma) = &pool.rdma else { return Vec::new() };

        let mut groups: Vec<Self> = Vec::new();
        for ports in Ports::each(input.design(), pool) {
            let label = &ports.layout.label;
            if groups.iter().any(|group| group.ports.layout.label == *label) {
                continue;
            }

            let suffix = match label {
                Some(label) if !groups.is_empty() => format!("-{label}"),
                _ => String::new(),
            };
            let rail = |planned| Rail { input, pool, rdma, planned, port: RailPort::of(planned) };
            let rails = ports.layout.rails.iter().map(rail).collect();
            groups.push(Self { input, id, pool, rdma, ports, suffix, rails });
        }
        groups
    }

    fn node_selector(&self) -> BTreeMap<String, String> {
        let mut labels = crate::plan::nodes::lasting_selector(self.input.design(), self.pool);
        if let Some(layout) = &self.ports.layout.label {
            labels.insert(rail_layout_label(self.input.design(), self.pool), layout.clone());
        }
        labels
    }

    /// Generates the objects that allocate ports to pods.
    fn lower(&self, files: &mut Files) {
        match self.rdma.mode {
            Rdma::Sriov { vfs } => sriov::lower(self, vfs, files),
            Rdma::Shared { per_host } => shared::lower(self, per_host, files),
            Rdma::HostDevice => host_device::lower(self, files),
            Rdma::Dra => dra::lower(self, files),
            Rdma::Gke => gke::lower(self, files),
            // The AWS device plugin allocates EFA adapters.
            Rdma::Efa => {}
        }
    }

    fn tolerations(&self) -> Vec<Toleration> {
        self.input.agent_tolerations(self.id)
    }

    /// The node selector and tolerations for the pool's device plugin.
    fn base_policy_spec(&self) -> NicNodePolicySpec {
        NicNodePolicySpec {
            node_selector: self.node_selector(),
            tolerations: self.tolerations(),
            ..Default::default()
        }
    }

    /// A NicNodePolicy for the pool's device plugin. Pools advertise different resources, but a
    /// NicClusterPolicy allows only one configuration.
    fn node_policy(&self, spec: NicNodePolicySpec) -> Document {
        // The operator appends the name to a label value of at most 63 characters. Source:
        // network-operator v26.4.1, the DaemonSets in manifests/.
        let label_prefix = match spec.sriov_device_plugin {
            Some(_) => "network-operator-sriov-device-plugin-",
            None => "rdma-shared-dp-",
        };
        let name =
            shortened(&format!("{}{}", self.pool.name, self.suffix), 63 - label_prefix.len());

        let policy = NicNodePolicy { spec, ..Default::default() };
        self.input.maker.cluster((&self.pool.at, "rdma"), &name, policy).because(
            "",
            "Configures the device plugin for this pool. Shared settings are in \
            nicclusterpolicy.yaml.",
        )
    }
}

/// A device plugin with its configuration as a JSON string.
fn device_plugin(name: &'static str, config: &Value) -> Option<DevicePlugin> {
    Some(DevicePlugin { image: image(name), config: format!("{config:#}\n") })
}

/// One rail of a pool, or one plane of that rail.
struct Rail<'a> {
    input: &'a Input<'a>,
    pool: &'a Pool,
    rdma: &'a PoolRdma,
    planned: &'a layouts::Rail,
    port: RailPort,
}

impl<'a> Rail<'a> {
    fn name(&self) -> String {
        self.port.name()
    }

    fn fabric(&self) -> &'a Fabric {
        &self.input.design().fabrics[self.port.fabric]
    }

    fn infiniband(&self) -> bool {
        self.fabric().is_infiniband()
    }

    /// The IP network on the rail.
    fn network(&self) -> Option<&'a Network> {
        self.port.network(self.input.design()).map(|id| &self.input.design().networks[id])
    }

    fn nic(&self) -> Option<&'a Nic> {
        self.planned.nic(self.input.design())
    }

    /// The PCI vendor ID and device ID.
    fn pci_id(&self) -> (Option<String>, Option<String>) {
        let id =
            self.nic().and_then(|nic| nic.product.pci_id.first()).and_then(|id| id.split_once(':'));
        id.map_or((None, None), |(vendor, device)| {
            (Some(vendor.to_owned()), Some(device.to_owned()))
        })
    }

    /// The PCI address of the port, if the mode selects by it.
    fn pci_address(&self) -> Option<String> {
        match self.planned.selector(self.rdma.mode) {
            Selector::PciAddress(address) => Some(address.to_owned()),
            Selector::Interface(_) | Selector::Provider => None,
        }
    }

    fn interface(&self) -> String {
        self.planned.identity.interface.clone()
    }

    fn attachment_name(&self) -> String {
        self.user().map(|user| user.attachment.clone()).unwrap_or_default()
    }

    fn user(&self) -> Option<&'a User> {
        rails::user(self.input.compilation.cluster(), self.pool, &self.port)
    }

    /// The plan of [`Self::attached_network`].
    fn pods(&self) -> &'a PodNetwork {
        let network = self.planned.network.expect("an attached rail has a network");
        &self.input.compilation.topology.rails.networks[&network]
    }

    /// The resource name that pods request to get the port.
    fn resource(&self) -> String {
        self.port.resource(self.input.design(), self.rdma.mode)
    }

    /// The network that pods attach to.
    fn attached_network(&self) -> Option<&'a Network> {
        let network = self.network()?;
        self.user().is_some().then_some(network)
    }

    /// The file name and object for the rail's secondary network.
    fn attachment(&self, network: &Network) -> (&'static str, Document) {
        let ipam = ipam::configuration(self, network);
        match Chain::of(self.rdma.mode, self.infiniband()) {
            Some(Chain::SriovAndRdma) => {
                ("sriov-networks.yaml", sriov::ethernet(self, network, ipam))
            }
            Some(Chain::IbSriov) => {
                ("sriov-ib-networks.yaml", sriov::infiniband(self, network, ipam))
            }
            Some(Chain::Macvlan) => ("macvlan-networks.yaml", shared::macvlan(self, network, ipam)),
            Some(Chain::Ipoib) => (shared::INFINIBAND_NETWORKS, shared::ipoib(self, network, ipam)),
            Some(Chain::HostDevice) => host_device::attachment(self, network, ipam),
            None => unreachable!("no secondary network"),
        }
    }

    /// Selectors for sriov-network-device-plugin. Only the PCI address matches a whole port, so
    /// AIC1406 reports a rail without one. The interface name then keeps other ports from matching.
    fn selectors(&self) -> Value {
        let (vendor, _) = self.pci_id();
        let mut selectors = json!({ "isRdma": true });
        if let Some(vendor) = vendor {
            selectors["vendors"] = json!([vendor]);
        }
        match self.pci_address() {
            Some(address) => selectors["pciAddresses"] = json!([address]),
            None => selectors["pfNames"] = json!([self.interface()]),
        }
        selectors
    }
}
