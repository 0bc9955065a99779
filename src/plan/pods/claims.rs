//! The claims by which a pod gets GPUs, rail ports and an NVLink channel through Dynamic Resource
//! Allocation (DRA). Source: kubernetes-sigs/dra-driver-nvidia-gpu 0.4 (device classes, attributes,
//! ComputeDomain v1beta1).

use k8s_openapi::api::core::v1::{PodResourceClaim, ResourceClaim};
use k8s_openapi::api::resource::v1::{
    CELDeviceSelector, DeviceClaim, DeviceConstraint, DeviceRequest, DeviceSelector,
    ExactDeviceRequest, ResourceClaimSpec, ResourceClaimTemplate, ResourceClaimTemplateSpec,
};

use super::Cluster;
use crate::language::design::{Design, Pool, Workload};
use crate::plan::nodes::dra::{Claim, ClaimedRail, PCIE_ROOT, PORT_DRIVER, PortChoice};
use crate::plan::nodes::grants::requested_gpus;
use crate::plan::nodes::rack_nvlink::RackNvlink;
use crate::plan::nodes::resources::{GPU_CLASS, PORT_CLASS, gpu_class};
use crate::plan::objects::kinds::non_empty;
use crate::plan::objects::kinds::nvidia::{
    ClaimTemplate, ComputeDomain, ComputeDomainSpec, DomainChannel,
};
use crate::plan::objects::object::Document;

/// The resource claims of a workload. Both the pod spec and the container must list each claim.
#[derive(Default)]
pub struct Claims {
    /// The ResourceClaimTemplates and ComputeDomains to write with the workload.
    pub documents: Vec<Document>,
    /// Pairs of the claim name in the pod and the template name.
    names: Vec<(&'static str, String)>,
}

impl Claims {
    /// The claims for a pod that has its own GPUs. A constraint cannot span two claims, so its
    /// ports are not paired with them.
    pub(crate) fn beside_gpus(cluster: Cluster, workload: &Workload, pool: &Pool) -> Self {
        let mut out = Self::default();
        let claim = Claim::of(cluster.design, pool, requested_gpus(workload), workload.rdma);
        if let Some(claim) = claim.filter(|claim| !claim.rails.is_empty()) {
            let mut requests = devices(cluster.design, pool, &claim).requests.unwrap_or_default();
            requests.retain(|request| {
                request.exactly.iter().any(|exact| exact.device_class_name == PORT_CLASS)
            });
            let ports = DeviceClaim { requests: Some(requests), ..Default::default() };
            out.add_devices(cluster, workload, ports);
        }
        if spans_hosts(cluster.design, workload, pool) {
            out.add_channel(cluster, workload);
        }
        out
    }

    fn add(&mut self, name: &'static str, template: String, document: Document) {
        self.names.push((name, template));
        self.documents.push(document);
    }

    fn add_devices(&mut self, cluster: Cluster, workload: &Workload, devices: DeviceClaim) {
        let mut name = format!("{}-devices", workload.name);
        let content = serde_json::to_vec(&devices).unwrap_or_default();
        name += &format!("-{:08x}", xxhash_rust::xxh3::xxh3_64(&content) >> 32);
        let document = cluster
            .maker()
            .namespaced(&workload.at, &workload.namespace, &name, template(devices))
            .because_if_set(
                "/spec/spec/devices/constraints",
                "Pairs each GPU with a port on the same PCIe root, so RDMA traffic does not cross \
                CPU sockets.",
            );
        self.add("devices", name, document);
    }

    fn add_channel(&mut self, cluster: Cluster, workload: &Workload) {
        let name = format!("{}-channel", workload.name);
        let document = compute_domain(cluster, workload, &name);
        self.add("channel", name, document);
    }

    /// The entries for the pod's `spec.resourceClaims`.
    pub fn of_pod(&self) -> Vec<PodResourceClaim> {
        let claim = |(name, template): &(&str, String)| PodResourceClaim {
            name: (*name).to_owned(),
            resource_claim_template_name: Some(template.clone()),
            ..Default::default()
        };
        self.names.iter().map(claim).collect()
    }

    /// The entries for the container's `resources.claims`.
    pub fn of_container(&self) -> Vec<ResourceClaim> {
        self.names
            .iter()
            .map(|(name, _)| ResourceClaim { name: (*name).to_owned(), ..Default::default() })
            .collect()
    }
}

/// Builds a workload's claims for GPUs, rail ports and an NVLink domain channel.
pub fn claims(cluster: Cluster, workload: &Workload, pool: &Pool) -> Claims {
    let mut out = Claims::default();
    if let Some(claim) = Claim::of(cluster.design, pool, requested_gpus(workload), workload.rdma) {
        out.add_devices(cluster, workload, devices(cluster.design, pool, &claim));
    }
    if spans_hosts(cluster.design, workload, pool) {
        out.add_channel(cluster, workload);
    }
    out
}

/// Whether a workload needs NVLink between hosts, for which its pods claim a channel.
fn spans_hosts(design: &Design, workload: &Workload, pool: &Pool) -> bool {
    RackNvlink::of(design, pool, workload.nodes, requested_gpus(workload)) == RackNvlink::Channel
}

pub fn template(devices: DeviceClaim) -> ResourceClaimTemplate {
    let spec = Some(ResourceClaimSpec { devices: Some(devices) });
    ResourceClaimTemplate {
        spec: Some(ResourceClaimTemplateSpec { metadata: None, spec }),
        ..Default::default()
    }
}

pub fn named(name: &str, request: ExactDeviceRequest) -> DeviceRequest {
    DeviceRequest { name: name.to_owned(), exactly: Some(request), ..Default::default() }
}

pub fn devices(design: &Design, pool: &Pool, claim: &Claim) -> DeviceClaim {
    let gpus = |count| exact_request(gpu_class(design, pool), count, product_selector(claim));
    let ports = |count, rails| exact_request(PORT_CLASS, count, Some(rail_selector(claim, rails)));

    let mut requests = Vec::new();
    let mut constraints = Vec::new();
    match claim.ports {
        PortChoice::EveryRail => {
            requests.extend((claim.gpus > 0).then(|| named("gpus", gpus(claim.gpus))));
            for rail in &claim.rails {
                requests.push(named(&rail.name, ports(1, std::slice::from_ref(rail))));
            }
        }
        PortChoice::Paired => {
            for index in 0..claim.gpus {
                requests.push(named(&format!("gpu{index}"), gpus(1)));
                requests.push(named(&format!("port{index}"), ports(1, &claim.rails)));
                constraints.push(on_one_pcie_root(index));
            }
        }
        PortChoice::Any => {
            requests.push(named("gpus", gpus(claim.gpus)));
            requests.push(named("ports", ports(claim.gpus, &claim.rails)));
        }
    }
    DeviceClaim {
        requests: Some(requests),
        constraints: non_empty(constraints),
        ..Default::default()
    }
}

fn on_one_pcie_root(i: i64) -> DeviceConstraint {
    DeviceConstraint {
        requests: Some(vec![format!("gpu{i}"), format!("port{i}")]),
        match_attribute: Some(PCIE_ROOT.into()),
        ..Default::default()
    }
}

/// Reading an attribute that any device of the class lacks would fail the whole claim.
fn rail_selector(claim: &Claim, rails: &[ClaimedRail]) -> String {
    let attributes = format!("device.attributes[\"{PORT_DRIVER}\"]");
    let name = claim.attribute;
    let values = cel_list(rails.iter().map(|rail| rail.value));
    format!("\"{name}\" in {attributes} && {attributes}.{name} in {values}")
}

fn cel_list<'a>(strings: impl Iterator<Item = &'a str>) -> String {
    let quoted = strings.map(|text| serde_json::Value::from(text).to_string());
    format!("[{}]", Vec::from_iter(quoted).join(", "))
}

/// The ComputeDomain that connects a workload's nodes over NVLink. The DRA driver creates the claim
/// template named by `channel`.
fn compute_domain(cluster: Cluster, workload: &Workload, channel: &str) -> Document {
    let resource_claim_template = ClaimTemplate { name: channel.to_owned() };
    let channel = DomainChannel { resource_claim_template };
    let spec = ComputeDomainSpec { num_nodes: 0, channel };
    explain_domain(cluster.workload_object(workload, ComputeDomain { spec, ..Default::default() }))
}

fn explain_domain(domain: Document) -> Document {
    domain
        .because(
            "",
            "The nodes that run the workload's pods form one IMEX domain per NVLink clique. The \
            domain is removed when the pods terminate.",
        )
        .because(
            "/spec/numNodes",
            "The domain grows as pods are scheduled. Each pod starts when the domain is ready on \
            its node.",
        )
        .because("/spec/channel/resourceClaimTemplate", "The DRA driver creates this template.")
}

/// A request for `count` devices of a class, optionally filtered by a CEL expression.
fn exact_request(class: &str, count: i64, expression: Option<String>) -> ExactDeviceRequest {
    ExactDeviceRequest {
        device_class_name: class.into(),
        allocation_mode: Some("ExactCount".into()),
        count: Some(count),
        selectors: expression.map(|expression| vec![cel_selector(expression)]),
        ..Default::default()
    }
}

/// A CEL expression that matches a GPU model. The DRA driver reports the product name with spaces,
/// but the hardware library stores the node label value, which uses `-`.
fn product_selector(claim: &Claim) -> Option<String> {
    if claim.products.is_empty() {
        return None;
    }
    let names = cel_list(claim.products.iter().copied());
    Some(format!("device.attributes[\"{GPU_CLASS}\"].productName.replace(\" \", \"-\") in {names}"))
}

/// Selects the devices that match a CEL expression.
pub fn cel_selector(expression: impl Into<String>) -> DeviceSelector {
    DeviceSelector { cel: Some(CELDeviceSelector { expression: expression.into() }) }
}
