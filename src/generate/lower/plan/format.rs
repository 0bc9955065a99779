//! The records of `plan.json` that a build writes and a comparison reads. docs/reference/formats.md
//! explains the fields.
//!
//! `S` is `&str` for writing and `String` for reading. A field is optional, or has a default, if an
//! earlier release did not write it. A field that no comparison needs is not parsed.

#![allow(missing_docs, reason = "the fields are documented in docs/reference/formats.md")]

use std::collections::BTreeMap;

use ipnet::IpNet;
use num_traits::ToPrimitive as _;
use serde::{Deserialize, Serialize};

use crate::language::design::disks::{DiskClass, DiskRole};
use crate::support::base::Rational;

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Cluster<S = String> {
    pub name: S,
    pub kubernetes: S,
    pub distribution: S,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Pool<S: Ord = String> {
    pub name: S,
    pub hosts: usize,
    pub gpus: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gpu: Option<S>,
    #[serde(default = "BTreeMap::new", skip_serializing_if = "BTreeMap::is_empty")]
    pub selector: BTreeMap<S, S>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(bound(deserialize = "S: Deserialize<'de> + Default"))]
pub struct Fabric<S = String> {
    pub name: S,
    #[serde(default)]
    pub kind: S,
    #[serde(skip_deserializing)]
    pub topology: &'static str,
    #[serde(skip_deserializing)]
    pub planes: i64,
    pub tiers: Vec<Tier<S>>,
    pub cables: Vec<Cables>,
    pub oversubscription: Option<[i64; 2]>,
    /// Only for an Ethernet fabric with planned switches.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forwarding: Option<Forwarding>,
    /// The number of links to the site, by their description.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub uplinks: BTreeMap<String, u64>,
    #[serde(flatten, skip_deserializing)]
    pub figures: FabricFigures,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Forwarding {
    Bridged,
    Routed,
    Overlay,
    /// An earlier bundle without files for its switches does not tell which.
    #[serde(skip)]
    RoutedOrOverlay,
}

#[derive(Debug, Default, Serialize)]
pub struct FabricFigures {
    pub injection_gbps: Gbps,
    pub max_hops: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bisection_gbps: Option<Gbps>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blocked_links: Option<u64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub domains: Vec<i64>,
    pub ports_free: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub taper: Option<[i64; 2]>,
    /// The number of host-to-host paths that share no cable.
    pub disjoint_paths: i64,
    /// The number of hosts that a host can reach on each rail.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rail_reach: Vec<i64>,
    /// Hosts with one cable to the fabric.
    pub single_cable_hosts: i64,
    /// The worst single-switch failure in each tier.
    pub loss_of_a_switch: Vec<SwitchLoss>,
}

#[derive(Debug, Serialize)]
pub struct SwitchLoss {
    pub tier: &'static str,
    pub switch: String,
    pub hosts_cut_off: i64,
    pub gpus_cut_off: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hosts_losing_rail: Option<i64>,
    pub hosts_degraded: i64,
    pub injection_gbps: Gbps,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bisection_gbps: Option<Gbps>,
    pub switches_that_cut_off: i64,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Tier<S = String> {
    pub tier: S,
    pub model: S,
    pub switches: i64,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Cables {
    #[serde(skip_deserializing)]
    pub from: &'static str,
    #[serde(skip_deserializing)]
    pub to: &'static str,
    pub count: i64,
    #[serde(skip_deserializing)]
    pub gbps: u64,
}

/// A rate that is serialized as an integer if it has no fractional part.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub enum Gbps {
    Whole(i64),
    Part(f64),
}

impl From<Rational> for Gbps {
    fn from(rate: Rational) -> Self {
        let value = rate * Rational::from_integer(8) / Rational::from_integer(1_000_000_000);
        match value.to_integer().to_i64() {
            Some(integer) if value.is_integer() => Self::Whole(integer),
            _ => Self::Part(crate::support::base::quantity::to_f64(value)),
        }
    }
}

impl Default for Gbps {
    fn default() -> Self {
        Self::Whole(0)
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Queue<S = String> {
    pub name: S,
    pub pool: Option<S>,
    pub gpus: Option<i64>,
    #[serde(skip_deserializing)]
    pub borrow: i64,
    #[serde(skip_deserializing)]
    pub lend: i64,
    pub cohort: Option<S>,
    pub namespace: Option<S>,
    #[serde(default = "Vec::new", skip_serializing_if = "Vec::is_empty")]
    pub other_namespaces: Vec<S>,
    /// Whether the users' own jobs must select one of its pools.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_selector: bool,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(bound(deserialize = "S: Deserialize<'de> + Default"))]
pub struct Workload<S = String> {
    pub name: S,
    pub kind: S,
    pub namespace: Option<S>,
    /// The kind of its controller.
    #[serde(default)]
    pub object: S,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queue: Option<S>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checkpoint: Option<Checkpoint>,
    pub pods: Vec<Pods<S>>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Checkpoint {
    pub every_s: Option<u64>,
    /// The write time at the bottleneck of the path to the volume.
    pub write_s: Option<u64>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Pods<S = String> {
    #[serde(skip_deserializing)]
    pub template: S,
    pub count: usize,
    #[serde(default)]
    pub requests: BTreeMap<String, String>,
    /// Devices allocated through DRA claims, keyed by their resource names in quotas.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub claims: BTreeMap<String, String>,
    #[serde(default = "Vec::new")]
    pub candidates: Vec<S>,
    #[serde(default = "Vec::new")]
    pub placed: Vec<S>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(bound(deserialize = "S: Deserialize<'de> + Default"))]
pub struct Storage<S = String> {
    pub name: S,
    #[serde(default)]
    pub kind: S,
    #[serde(skip_deserializing)]
    pub raw_bytes: Option<u64>,
    pub usable_bytes: Option<u64>,
    /// The part of the raw capacity that Ceph must keep free.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reserve_percent: Option<i64>,
    #[serde(skip_deserializing)]
    pub read_bytes_per_s: Option<u64>,
    #[serde(skip_deserializing)]
    pub write_bytes_per_s: Option<u64>,
    #[serde(default = "Vec::new", skip_serializing_if = "Vec::is_empty")]
    pub(crate) disks: Vec<DiskGroup<S>>,
}

/// The hosts of a storage that have equal disks.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct DiskGroup<S = String> {
    #[serde(flatten)]
    pub disks: Disks,
    #[serde(skip_deserializing)]
    pub class: Option<DiskClass>,
    pub hosts: Vec<S>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Disks {
    pub name: String,
    pub role: DiskRole,
    /// Older scripts looked only for NVMe disks, whatever the design said, so theirs is unknown.
    pub bus: Option<String>,
    pub bytes: u64,
    pub count: usize,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(bound(deserialize = "S: Deserialize<'de> + Default"))]
pub struct Volume<S = String> {
    pub name: S,
    pub on: String,
    #[serde(skip_deserializing)]
    pub bytes: Option<u64>,
    /// The throughput available to each workload that mounts the volume.
    #[serde(default = "Vec::new", skip_serializing_if = "Vec::is_empty")]
    pub paths: Vec<StoragePath<S>>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct StoragePath<S = String> {
    pub workload: S,
    #[serde(flatten, skip_deserializing)]
    pub bottlenecks: Bottlenecks,
}

#[derive(Debug, Default, Serialize)]
pub struct Bottlenecks {
    pub transport: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_checked: Option<String>,
    pub read_bytes_per_s: Option<u64>,
    pub read_limit: Option<&'static str>,
    pub write_bytes_per_s: Option<u64>,
    pub write_limit: Option<&'static str>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Material<S = String> {
    pub class: S,
    pub model: String,
    pub count: i64,
}

/// The totals of a rack. They exclude values missing from data sheets, and `lower_bounds` names the
/// affected totals.
#[derive(Debug, Serialize, Deserialize)]
pub struct Rack<S = String> {
    pub name: S,
    pub height_u: Option<i64>,
    #[serde(skip_deserializing)]
    pub used_u: i64,
    pub power_w: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub power_limit_w: Option<u64>,
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub estimated_power_w: Option<u64>,
    #[serde(skip_deserializing)]
    pub heat_btu_h: u64,
    #[serde(skip_deserializing)]
    pub airflow_cfm: u64,
    #[serde(skip_deserializing)]
    pub weight_kg: f64,
    #[serde(default = "Vec::new", skip_serializing_if = "Vec::is_empty")]
    pub lower_bounds: Vec<S>,
    #[serde(skip_deserializing)]
    pub feeds: i64,
    /// The load per feed if one feed fails.
    #[serde(skip_deserializing)]
    pub feed_w: u64,
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub feed_capacity_w: Option<u64>,
    /// The current per phase if one feed fails.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub feed_amps: Option<f64>,
}

/// Devices of one kind whose failures stop the same things.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct SinglePoints {
    pub kind: String,
    pub fabric: Option<String>,
    pub count: usize,
    /// Only the first ones.
    pub devices: Vec<String>,
    pub stops: Vec<String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Gateway {
    pub name: String,
    #[serde(skip_deserializing)]
    pub controller: &'static str,
    #[serde(skip_deserializing)]
    pub balancer: serde_json::Value,
    #[serde(skip_deserializing)]
    pub address: serde_json::Value,
    pub routes: Vec<Route>,
}

/// An exposed port.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Route {
    pub workload: String,
    #[serde(skip_deserializing)]
    pub service: String,
    pub host: Option<String>,
    pub port: Option<i64>,
    pub path: Option<String>,
    #[serde(skip_deserializing)]
    pub models: Vec<String>,
    #[serde(skip_deserializing)]
    pub protocol: &'static str,
    pub auth: String,
    #[serde(skip_deserializing)]
    pub from: Vec<IpNet>,
}
