//! The operators that a bundle can install, and their installation order.

pub(crate) mod alertmanager;
mod amd_gpu_operator;
mod autoscaling;
pub mod calico;
mod ceph_csi;
mod cert_manager;
pub mod cilium;
mod dranet;
mod efa;
pub(crate) mod gateways;
pub mod gpu_operator;
mod jobset;
mod k3s_metrics;
mod kai;
mod kata;
pub mod kueue;
mod lws;
mod memory;
mod multus;
mod network_operator;
mod node_autoscaler;
mod node_feature_discovery;
mod node_readiness;
pub(crate) mod nvidia_dra_driver;
mod on_hosts;
pub(crate) mod prometheus;
mod rook;
mod snapshots;
pub mod sriov_network_operator;
mod topolvm;
mod training;
mod volcano;
mod whereabouts;

use std::sync::LazyLock;

use k8s_openapi::api::core::v1::Toleration;
use serde_json::{Value, json};

use crate::language::design::drivers::{DRIVERS, Driver, DriverNodes};
use crate::language::design::effects::Effect;
use crate::language::design::{
    Cluster, Component, Distribution, Existing, Gateway, GpuVendor, Rdma, Scheduler, Storage,
};
use crate::language::design::{Design, Pool};
use crate::plan::addons::Context;
use crate::plan::nodes::PodShape;
use crate::plan::objects::kinds::agent_tolerations;
use crate::plan::objects::object::{Document, ObjectBuilder};
use crate::support::base::folder::Folder;
use crate::support::versions::Chart;
use crate::support::versions::packages::Package;

/// An installation phase. Each wave must be healthy before the next wave starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs, reason = "the variant names are self-explanatory")]
pub enum Wave {
    PodNetwork,
    Certificates,
    Monitoring,
    Hardware,
    Storage,
    Drivers,
    Jobs,
    Queues,
    User,
}

type Effects = fn(&Design, &Pool) -> Vec<&'static Effect>;

/// Describes how to install an operator.
pub struct Operator {
    /// The chart to install.
    pub chart: &'static Chart,
    /// The installation phase.
    pub wave: Wave,
    /// Returns the declaration that requires the operator, if any.
    pub wanted: fn(&Context) -> Option<String>,
    /// Returns the values that override the chart's defaults.
    pub values: fn(&Context) -> Value,
    /// Returns comments for the values, each with its JSON pointer.
    pub reasons: fn(&Context) -> &'static [(&'static str, &'static str)],
    /// The OpenShift catalog entry, if any.
    pub catalogued: Option<Catalogued>,
    /// The `kubernetes/` directories that depend on the operator.
    pub serves: &'static [Folder],
    /// A directory that is applied after the operator, but that its pods need to become ready.
    pub after: Option<Folder>,
    /// The `existing` value that replaces the operator, and the CRD that detects it, if any.
    pub existing: Option<(Existing, &'static str)>,
    /// Whether the chart may install CRDs. Deleting a CRD deletes all objects of its kind.
    pub owns_crds: bool,
    /// The kinds and names of CRDs that appear only after the operator is configured.
    pub late_crds: &'static [(&'static str, &'static str)],
    /// The kind of the CRD in `existing`, if the catalog's operator creates it late.
    pub late_in_catalog: &'static str,
    /// The Secrets whose data a controller fills in, or that differ at every rendering.
    pub generated_secrets: &'static [&'static str],
    /// The objects to delete before the installation if they are ours, as `TYPE/NAME`.
    pub obstacles: &'static [&'static str],
    /// Returns what the operator changes on the hosts of a pool.
    pub effects: Effects,
    /// The storage driver that the operator installs. It replaces `wanted`, `values` and `reasons`.
    pub driver: Option<&'static Driver>,
}

/// An operator's entry in an OpenShift catalog.
pub struct Catalogued {
    /// The package to subscribe to.
    pub package: &'static Package,
    /// Returns the custom resources that configure the operator.
    pub operands: fn(&Context, &ObjectBuilder) -> Vec<Document>,
}

impl Operator {
    /// The other fields of an operator that changes hosts.
    const fn changing(effects: Effects) -> Self {
        Self { effects, ..Self::WITHOUT_EFFECTS }
    }

    /// The other fields of an operator that changes no host.
    const WITHOUT_EFFECTS: Self = Self {
        effects: |_, _| Vec::new(),
        chart: crate::support::versions::CHARTS[0],
        wave: Wave::Jobs,
        wanted: |_| None,
        values: |_| json!({}),
        reasons: |_| &[],
        catalogued: None,
        serves: &[],
        after: None,
        existing: None,
        owns_crds: true,
        late_crds: &[],
        late_in_catalog: "",
        generated_secrets: &[],
        obstacles: &[],
        driver: None,
    };

    fn for_driver(driver: &'static Driver) -> Option<Self> {
        Some(Self {
            chart: driver.chart?,
            wave: Wave::Drivers,
            serves: &[Folder::Storage],
            existing: Some((Existing::StorageDrivers, driver.crd)),
            driver: Some(driver),
            ..Self::changing(on_hosts::volumes)
        })
    }

    /// The Helm values, and the reasons for them.
    pub fn configure(&self, c: &Context) -> (Value, &'static [(&'static str, &'static str)]) {
        let Some(driver) = self.driver else {
            let mut values = (self.values)(c);
            memory::raise_limits(c.design, self.chart, &mut values);
            return (values, (self.reasons)(c));
        };

        // Longhorn changes its tolerations only while all volumes are detached. A wildcard would
        // also tolerate a cordon. Source: longhorn-manager 1.12.1, `updateTaintToleration`.
        let possible = crate::plan::nodes::possible_taints(c.design);
        let taints = possible.iter();
        let nodes = DriverNodes {
            tolerations: json!(all_tolerations(c)),
            taints: taints.map(|taint| format!("{}:{}", taint.key, taint.effect)).collect(),
            replicas: spread_replicas(c),
            deletes_dead_pods: crate::k8s::manifests::fencing::deletes_dead_pods(
                c.design,
                c.manifests,
            ),
        };
        ((driver.values)(c.design, &nodes), driver.reasons)
    }

    /// If the cluster has the operator, returns the CRD that detects it, or an empty string.
    pub fn exists_in(&self, cluster: &Cluster) -> Option<&'static str> {
        self.existing
            .filter(|(component, _)| cluster.supplier(Component::Addon(*component)).is_owner())
            .map(|(_, crd)| crd)
    }

    /// The catalog entry for this distribution, or `None` if the operator is installed with Helm.
    #[expect(clippy::disallowed_methods, reason = "the released signature has no cluster")]
    pub fn catalogued(&self, distribution: Distribution) -> Option<&Catalogued> {
        if distribution.is_platform() { self.catalogued.as_ref() } else { None }
    }

    /// The operator's namespace on this distribution.
    pub fn namespace(&self, distribution: Distribution) -> &'static str {
        self.catalogued(distribution)
            .map_or(self.chart.namespace, |catalogued| catalogued.package.namespace)
    }
}

/// The operators, sorted by wave. The storage drivers come before the snapshot scheduler.
const ORDER: &[&Operator] = &[
    &gateways::API,
    &gateways::EXPERIMENTAL_API,
    &gateways::INFERENCE,
    &cilium::OPERATOR,
    &calico::CRDS,
    &calico::OPERATOR,
    &node_autoscaler::OPERATOR,
    &cert_manager::OPERATOR,
    &gateways::AGENTGATEWAY_CRDS,
    &multus::CRDS,
    &prometheus::OPERATOR,
    &node_feature_discovery::OPERATOR,
    &network_operator::MAINTENANCE,
    &network_operator::OPERATOR,
    &sriov_network_operator::OPERATOR,
    &whereabouts::OPERATOR,
    &multus::OPERATOR,
    &node_readiness::OPERATOR,
    &gpu_operator::OPERATOR,
    &amd_gpu_operator::OPERATOR,
    &kata::OPERATOR,
    &dranet::OPERATOR,
    &efa::OPERATOR,
    &rook::OPERATOR,
    &snapshots::CONTROLLER,
    &ceph_csi::OPERATOR,
    &topolvm::OPERATOR,
    &snapshots::SCHEDULER,
    &nvidia_dra_driver::OPERATOR,
    &jobset::OPERATOR,
    &training::TRAINER,
    &training::MPI,
    &training::PYTORCH,
    &training::RAY,
    &lws::OPERATOR,
    &autoscaling::KEDA,
    &autoscaling::ADAPTER,
    &gateways::METALLB,
    &gateways::AGENTGATEWAY,
    &kueue::OPERATOR,
    &volcano::OPERATOR,
    &kai::OPERATOR,
];

/// Returns `cluster.scheduler` if the design selects this scheduler and has queues.
fn for_scheduler(c: &Context, scheduler: Scheduler) -> Option<String> {
    (c.design.cluster.scheduler == scheduler && !c.design.queues.is_empty())
        .then(|| "cluster.scheduler".into())
}

/// The first workload whose job kind needs the operator in `chart`.
fn for_jobs(c: &Context, chart: &Chart) -> Option<String> {
    let uses_controller = |shapes: &[PodShape]| {
        let mut charts = shapes.iter().flat_map(|shape| shape.controller.job_kind().operators);
        charts.any(|needed| needed.name == chart.name)
    };
    c.design
        .workloads
        .iter()
        .zip(&c.nodes.pods)
        .find(|(_, shapes)| uses_controller(shapes))
        .map(|(workload, _)| workload.at.source.to_string())
}

/// The first pool with a matching RDMA mode.
fn for_rdma(c: &Context, matches: impl Fn(Rdma) -> bool) -> Option<String> {
    let pool = c.design.pools.iter().find(|p| p.rdma.as_ref().is_some_and(|r| matches(r.mode)))?;
    Some(format!("{}.rdma", pool.at.source))
}

/// The first pool with GPUs from `vendor`.
fn for_gpu(c: &Context, vendor: GpuVendor) -> Option<String> {
    c.design
        .pools
        .iter()
        .find(|p| p.gpu.is_some() && c.design.gpu_vendor(p) == Some(vendor))
        .map(|p| format!("{}.gpu", p.at.source))
}

/// The first matching `storage`.
fn for_storage(c: &Context, matches: impl Fn(&Storage) -> bool) -> Option<String> {
    c.design.storages.iter().find(|s| matches(s)).map(|s| s.at.source.to_string())
}

/// The first matching gateway.
fn for_gateway(c: &Context, matches: impl Fn(&Gateway) -> bool) -> Option<String> {
    c.design
        .gateways
        .iter()
        .find(|gateway| matches(gateway))
        .map(|gateway| gateway.at.source.to_string())
}

/// All operators, in installation order.
pub fn all() -> impl Iterator<Item = &'static Operator> {
    static STORAGE: LazyLock<Vec<Operator>> =
        LazyLock::new(|| DRIVERS.into_iter().filter_map(Operator::for_driver).collect());
    let early = ORDER.iter().take_while(|o| o.chart.name != snapshots::SCHEDULER.chart.name);
    let (early, late) = ORDER.split_at(early.count());
    early.iter().copied().chain(STORAGE.iter()).chain(late.iter().copied())
}

/// The operators that a design needs, each with the declaration that requires it.
pub fn wanted(c: &Context) -> impl Iterator<Item = (&'static Operator, String)> {
    let source = |operator: &Operator| match operator.driver {
        Some(driver) if c.design.cluster.distribution.packages_driver(driver.word) => {
            c.design.local_path_replacement().map(|storage| storage.at.source.to_string())
        }
        Some(driver) => for_storage(c, |storage| {
            storage.word() == driver.word && c.design.needs_driver(storage)
        }),
        None => (operator.wanted)(c),
    };
    all().filter_map(move |operator| Some((operator, source(operator)?)))
}

fn control_plane_toleration() -> Value {
    json!({
        "key": "node-role.kubernetes.io/control-plane", "operator": "Exists", "effect": "NoSchedule"
    })
}

/// Returns 2 if at least two nodes accept pods without tolerations, or else 1. With anti-affinity,
/// a second replica would stay pending on a single node.
fn spread_replicas(c: &Context) -> usize {
    let schedulable = c
        .design
        .pools
        .iter()
        .zip(&c.nodes.taints)
        .filter(|(_, taints)| taints.iter().all(|taint| taint.effect == "PreferNoSchedule"));
    schedulable.map(|(pool, _)| c.design.initial_size(pool)).sum::<usize>().clamp(1, 2)
}

/// An operator's replica count. On a single node, a second replica wastes memory and its
/// PodDisruptionBudget blocks draining.
fn replicas(c: &Context) -> usize {
    spread_replicas(c)
}

/// Tolerations for pods that must run on every node.
fn all_tolerations(c: &Context) -> Vec<Toleration> {
    agent_tolerations(c.nodes.agent_taints.iter().flatten())
}

/// Finds an operator by its release name.
pub fn named(name: &str) -> Option<&'static Operator> {
    all().nth(position(name))
}

/// The installation order of a release. User charts come last.
pub fn position(name: &str) -> usize {
    all().take_while(|operator| operator.chart.name != name).count()
}

/// The size class of the add-ons. There are few classes, so that growth rarely restarts them.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Size {
    Small,
    Medium,
    Large,
    Huge,
}

fn size(c: &Context) -> Size {
    match c.design.count_nodes() {
        0..=16 => Size::Small,
        17..=128 => Size::Medium,
        129..=1024 => Size::Large,
        _ => Size::Huge,
    }
}
