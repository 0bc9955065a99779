//! Generates `plan.json`, the machine-readable plan. docs/reference/formats.md defines the format.
//! Fields may be added but never renamed.

use crate::plan::choices::Choice;
use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};

use num_traits::ToPrimitive as _;
use serde::{Serialize, Serializer};

use crate::generate::Compilation;
use crate::language::design::devices::{Discovered, Gpus};
use crate::language::design::{self, Design, FabricId, HostId, VolumeId};
use crate::plan::nodes::resources::by_claim;
use crate::plan::nodes::{NodeShape, NodeTaint, PodShape, Resources, format_amount, levels};
use crate::plan::simulate::failures::SinglePoint;
use crate::plan::topology::racks::Load;
use crate::plan::topology::storage::planned_figures;
use crate::plan::topology::{FabricPlan, analysis, materials, path};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::quantity::to_f64;
use crate::support::base::{Rational, Table};

pub(crate) mod charts;
mod dra;
pub(crate) mod format;
pub(crate) mod machines;
pub(super) mod rails;

use format::{
    Bottlenecks, Cables, Checkpoint, Cluster, DiskGroup, Disks, Fabric, FabricFigures, Forwarding,
    Gateway, Gbps, Material, Pods, Pool, Queue, Rack, Route, SinglePoints, Storage, StoragePath,
    SwitchLoss, Tier, Volume, Workload,
};

/// Writes `plan.json`.
///
/// # Errors
/// Returns any I/O error from `out`.
pub fn write(compilation: &Compilation, out: &mut dyn Write) -> io::Result<()> {
    write_plan(&plan(compilation), out)
}

/// Analyses the fabrics and failures now, so that [`write`] is faster.
#[cfg(not(target_arch = "wasm32"))]
pub(super) fn prepare(c: &Compilation) {
    c.single_points();
    c.design.fabrics.ids().into_iter().for_each(|id| _ = c.topology.analysis(&c.design, id));
}

fn write_plan(plan: &Plan, out: &mut dyn Write) -> io::Result<()> {
    let mut buffer = io::BufWriter::with_capacity(1 << 16, out);
    serde_json::to_writer_pretty(&mut buffer, plan)?;
    buffer.write_all(b"\n")?;
    buffer.flush()
}

/// The contents of `plan.json`. Large lists are streamed to avoid copying every host in memory.
#[derive(Serialize)]
pub struct Plan<'a> {
    format: u32,
    /// The minor version whose defaults the bundle has.
    aic: String,
    cluster: Cluster<&'a str>,
    /// Whether the bundle is a layer.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    layer: bool,
    /// The components that the cluster has, with those that others imply.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    existing: Vec<design::Existing>,
    /// The stated extras, or else the default ones.
    extras: Vec<design::Extra>,
    /// The versions that a lock file records, by their names in that file.
    versions: BTreeMap<String, String>,
    #[serde(serialize_with = "hosts")]
    hosts: &'a Compilation,
    machines: Vec<machines::Machine>,
    pools: Vec<Pool<&'a str>>,
    fabrics: Vec<Fabric<&'a str>>,
    queues: Vec<Queue<&'a str>>,
    /// The pools of each ResourceFlavor.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    flavors: BTreeMap<String, BTreeSet<String>>,
    #[serde(serialize_with = "workloads")]
    workloads: &'a Compilation,
    storage: Vec<Storage<&'a str>>,
    volumes: Vec<Volume<&'a str>>,
    bill_of_materials: Vec<Material<&'a str>>,
    expected: Vec<Expected<'a>>,
    racks: Vec<Rack<&'a str>>,
    appliances: Vec<Appliance<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    gateways: Vec<Gateway>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    charts: Vec<charts::Chart>,
    #[serde(skip_serializing_if = "Option::is_none")]
    admission_plugins: Option<&'static str>,
    single_points_of_failure: Vec<SinglePoints>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    rail_layouts: Vec<rails::RailLayout<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    rail_networks: Vec<rails::RailNetwork<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    dra_devices: Vec<dra::Published<'a>>,
    choices: &'a [Choice],
}

/// The groups of devices that cause an outage.
fn single_points(c: &Compilation) -> Vec<SinglePoints> {
    let group = |point: &SinglePoint| {
        // A review compares these lists between two bundles.
        let stops = point.outages.iter().filter(|effect| !effect.follows_api);
        SinglePoints {
            kind: point.kind.into(),
            fabric: point.fabric.map(|id| c.design.fabrics[id].name.clone()),
            count: point.count,
            devices: point.devices.clone(),
            stops: stops.map(|effect| effect.subject.clone()).collect(),
        }
    };
    c.single_points().iter().map(group).collect()
}

fn gateway(design: &Design, gateway: &design::Gateway) -> Gateway {
    let route = |route: &design::Route| Route {
        workload: route.workload.name.clone(),
        service: route.service.to_string(),
        host: route.port.host.clone(),
        port: Some(route.outer_port()),
        path: Some(route.port.path.clone()),
        models: route.port.models.clone(),
        protocol: route.port.protocol.as_str(),
        auth: route.port.auth.as_str().into(),
        from: route.callers().to_vec(),
    };
    Gateway {
        name: gateway.name.clone(),
        controller: gateway.controller.as_str(),
        balancer: serde_json::json!(gateway.balancer),
        address: serde_json::json!(gateway.address()),
        routes: design.routes_of(gateway).iter().map(route).collect(),
    }
}

/// A host that is not in a pool and is therefore not a Kubernetes node.
#[derive(Serialize)]
struct Appliance<'a> {
    name: &'a str,
    system: &'a str,
    rack: Option<&'a str>,
    bottom_u: Option<i64>,
    height_u: Option<i64>,
}

#[derive(Serialize)]
struct Host<'a> {
    name: &'a str,
    path: &'a str,
    machine: usize,
    system: &'a str,
    pool: &'a str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    roles: Vec<design::HostRole>,
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<std::net::IpAddr>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    maintenance: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unnamed: bool,
    rack: Option<&'a str>,
    bottom_u: Option<i64>,
    height_u: Option<i64>,
    labels: BTreeMap<Cow<'a, str>, Cow<'a, str>>,
    taints: Vec<Taint<'a>>,
    capacity: &'a BTreeMap<String, String>,
    allocatable: &'a BTreeMap<String, String>,
    /// What the add-ons and gateways that the plan places on the host request.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    addons: Amounts,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    gpu_labels: &'a Discovered,
}

/// The parts of a host that all nodes of one pool and system share.
struct Shape {
    capacity: Amounts,
    allocatable: Amounts,
    gpu_labels: OnceCell<Discovered>,
}

#[derive(Serialize)]
struct Taint<'a> {
    key: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<&'a str>,
    effect: &'a str,
}

fn host_disks<'a>(design: &'a Design, storage: &'a design::Storage) -> Vec<DiskGroup<&'a str>> {
    let Some((_, name)) = storage.on_disks() else { return Vec::new() };
    let role = design::disks::DiskRole::of(storage);

    let mut all = Vec::new();
    for group in design.disks_of(storage) {
        let hosts = group.hosts.iter().map(|host| &*design.hosts[*host].name).collect();
        let design::disks::Disks { bus, bytes, count, class, .. } = group.facts;
        let (bus, bytes) = (Some(bus.as_str().into()), bytes.to_u64().unwrap_or(u64::MAX));
        let disks = Disks { name: name.into(), role, bus, bytes, count };
        all.push(DiskGroup { disks, class, hosts });
    }
    all
}

#[derive(Serialize)]
struct Expected<'a> {
    test: &'static str,
    scope: &'static str,
    target: &'a str,
    value: Number,
    unit: &'static str,
    bound: &'static str,
    tolerance: f64,
    source: &'static str,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Number {
    Whole(u64),
    Decimal(f64),
}

/// Resource amounts, formatted as Kubernetes quantities.
type Amounts = BTreeMap<String, String>;

fn quantities(resources: &Resources) -> Amounts {
    resources.iter().map(|(name, amount)| (name.clone(), format_amount(name, *amount))).into_map()
}

fn floor_u64(value: Option<Rational>) -> Option<u64> {
    value.and_then(|v| v.floor().to_integer().to_u64())
}

/// The plan of a compilation.
pub fn plan(c: &Compilation) -> Plan<'_> {
    let d = &c.design;
    Plan {
        format: 1,
        layer: d.cluster.is_layer,
        existing: existing(&c.design.cluster),
        extras: c.design.cluster.allowed_extras(),
        versions: d
            .pinned_versions()
            .into_iter()
            .map(|it| (it.key.to_string(), it.version))
            .into_map(),
        aic: crate::language::design::Minor::CURRENT.to_string(),
        single_points_of_failure: single_points(c),
        choices: super::choices_of(c),
        rail_layouts: rails::layouts(c),
        rail_networks: rails::networks(c),
        dra_devices: dra::devices(d),
        gateways: c.design.gateways.iter().map(|entry| gateway(&c.design, entry)).collect(),
        cluster: Cluster {
            name: &d.cluster.name,
            kubernetes: &d.cluster.kubernetes,
            distribution: d.cluster.distribution.as_str(),
        },
        hosts: c,
        charts: charts::all(c),
        admission_plugins: c.design.admission_plugins(),
        machines: machines::all(c),
        pools: d.pools.iter().map(|p| pool(d, p)).collect(),
        fabrics: d.fabrics.ids().into_iter().map(|id| fabric(c, id)).collect(),
        queues: d.queues.iter().map(|q| queue(d, q)).collect(),
        flavors: c.nodes.admission.quotas.locked(d).0,
        workloads: c,
        storage: d.storages.iter().map(|s| storage(c, s)).collect(),
        volumes: d.volumes.ids().into_iter().map(|id| volume(c, id)).collect(),
        bill_of_materials: c.topology.materials(d).iter().map(material).collect(),
        expected: expected(c),
        racks: d.racks.iter().zip(c.topology.loads(d)).map(|(r, load)| rack(r, load)).collect(),
        appliances: d.hosts.ids().into_iter().filter_map(|id| appliance(c, id)).collect(),
    }
}

fn pool<'a>(d: &'a Design, p: &'a design::Pool) -> Pool<&'a str> {
    let first = p.hosts.first().map(|h| &d.hosts[*h].system);
    let gpu = match first.and_then(|system| system.gpu_model()) {
        Some(gpu) if d.gpu_models(p).len() == 1 => Some(gpu.name.as_str()),
        _ => None,
    };

    Pool {
        name: &p.name,
        hosts: p.hosts.len(),
        gpus: p.hosts.iter().map(|h| d.hosts[*h].system.gpus().count()).sum(),
        gpu,
        selector: p.selector.iter().map(|(key, value)| (key.as_str(), value.as_str())).into_map(),
    }
}

fn queue<'a>(d: &'a Design, q: &'a design::Queue) -> Queue<&'a str> {
    Queue {
        name: &q.name,
        pool: q.pools.first().map(|p| d.pools[*p].name.as_str()),
        gpus: q.gpus,
        borrow: q.borrow,
        lend: q.lend,
        cohort: q.cohort.as_deref(),
        namespace: Some(q.default_namespace()),
        needs_selector: d.needs_pool_selector(q),
        other_namespaces: q.namespaces.iter().skip(1).map(String::as_str).collect(),
    }
}

fn storage<'a>(c: &'a Compilation, s: &'a design::Storage) -> Storage<&'a str> {
    let d = &c.design;
    let f = planned_figures(d, &c.topology, s);
    Storage {
        name: &s.name,
        kind: s.word().as_str(),
        raw_bytes: floor_u64(f.raw),
        usable_bytes: floor_u64(f.usable),
        reserve_percent: s.ceph().is_some().then(|| 100 - (f.share * 100).to_integer() as i64),
        read_bytes_per_s: floor_u64(f.read),
        write_bytes_per_s: floor_u64(f.write),
        disks: host_disks(d, s),
    }
}

fn volume(c: &Compilation, id: VolumeId) -> Volume<&str> {
    let d = &c.design;
    let v = &d.volumes[id];
    let s = &d.storages[v.storage];
    let part = v.part.and_then(|p| s.parts().get(p));
    Volume {
        name: &v.name,
        on: part.map_or(s.name.clone(), |p| format!("{}.{}", s.name, p.name)),
        bytes: v.size.whole().to_u64(),
        paths: d.workloads_mounting(id).filter_map(|w| storage_path(c, w, s, v.part)).collect(),
    }
}

/// Returns `None` for node-local storage.
fn storage_path<'a>(
    c: &Compilation,
    w: &'a design::Workload,
    s: &design::Storage,
    part: Option<usize>,
) -> Option<StoragePath<&'a str>> {
    let found = c.topology.intact(&c.design).workload_path(w, s, part)?;
    let [read, write] = path::narrowest(&found.steps);
    (!s.is_of_one_host()).then(|| StoragePath {
        workload: w.name.as_str(),
        bottlenecks: Bottlenecks {
            transport: found.transport.as_str().to_lowercase(),
            not_checked: found.unchecked,
            read_bytes_per_s: floor_u64(read.map(|(_, rate)| rate)),
            read_limit: read.map(|(name, _)| name),
            write_bytes_per_s: floor_u64(write.map(|(_, rate)| rate)),
            write_limit: write.map(|(name, _)| name),
        },
    })
}

fn material(m: &materials::Material) -> Material<&'static str> {
    Material { class: m.class.as_str(), model: m.text(), count: m.count as i64 }
}

fn appliance(c: &Compilation, id: HostId) -> Option<Appliance<'_>> {
    let h = &c.design.hosts[id];
    c.nodes.pool_of_host[id].is_none().then(|| Appliance {
        name: &h.name,
        system: &h.system.name,
        rack: h.rack.map(|r| c.design.racks[r].name.as_str()),
        bottom_u: c.topology.host_units[id],
        height_u: h.height,
    })
}

fn round_to_tenths(value: f64) -> f64 {
    (value * 10.0).round() / 10.0
}

fn rack<'a>(r: &'a design::Rack, load: &Load) -> Rack<&'a str> {
    let power = to_f64(load.power.value);
    let feed = power / (r.feeds - 1).max(1) as f64;
    Rack {
        name: &r.name,
        height_u: Some(r.height),
        used_u: load.units,
        power_w: Some(power.round() as u64),
        power_limit_w: r.power.map(|limit| to_f64(limit.value).round() as u64),
        estimated_power_w: load.estimated_power().map(|watts| to_f64(watts).round() as u64),
        heat_btu_h: load.heat().round() as u64,
        airflow_cfm: to_f64(load.airflow.value).round() as u64,
        weight_kg: round_to_tenths(to_f64(load.weight.value)),
        lower_bounds: lower_bounds(load),
        feeds: r.feeds,
        feed_w: feed.round() as u64,
        feed_capacity_w: r.supply.as_ref().map(|s| s.feed_capacity().floor() as u64),
        feed_amps: r.supply.as_ref().map(|s| round_to_tenths(s.amperes(feed))),
    }
}

/// Names the rack totals for which a device's value is unknown.
fn lower_bounds(load: &Load) -> Vec<&'static str> {
    let sums = [
        ("power_w", load.power),
        ("heat_btu_h", load.power),
        ("airflow_cfm", load.airflow),
        ("weight_kg", load.weight),
    ];
    sums.into_iter().filter(|(_, sum)| sum.at_least).map(|(name, _)| name).collect()
}

fn hosts<S: Serializer>(c: &&Compilation, serializer: S) -> Result<S::Ok, S::Error> {
    // Thousands of hosts share a shape: its amounts are formatted once.
    let shapes = c.nodes.shapes.map(|s| Shape {
        capacity: quantities(&s.capacity),
        allocatable: quantities(&s.allocatable),
        gpu_labels: OnceCell::new(),
    });
    let mut roles = c.design.host_roles();
    let (pods, mut sums) = (addon_pods(c), BTreeMap::new());
    let complete = |id: HostId| {
        let addons = sums.entry(&pods[id]).or_insert_with(|| addon_requests(c, &pods[id])).clone();
        Some(Host { roles: std::mem::take(&mut roles[id]), addons, ..host(c, id, &shapes)? })
    };
    serializer.collect_seq(c.design.hosts.ids().into_iter().filter_map(complete))
}

/// The add-on pods on each host, as indices into `addon_pods`.
fn addon_pods(c: &Compilation) -> Table<crate::language::design::Host, Vec<usize>> {
    let mut pods = c.design.hosts.map(|_| Vec::new());
    for (index, shape) in c.nodes_in_service().addon_pods.iter().enumerate() {
        for host in &shape.placed {
            pods[*host].push(index);
        }
    }
    pods
}

fn addon_requests(c: &Compilation, pods: &[usize]) -> Amounts {
    let (mut requests, mut thousandths) = (Resources::default(), 0);
    for shape in pods.iter().map(|index| &c.nodes_in_service().addon_pods[*index]) {
        thousandths += shape.thousandths;
        for (name, amount) in &shape.requests {
            *requests.entry(name.clone()).or_default() += amount;
        }
    }
    with_fraction(&requests, thousandths)
}

/// The quantities of requests that have some more thousandths of a core.
fn with_fraction(requests: &Resources, thousandths: i128) -> Amounts {
    let mut amounts = quantities(requests);
    if thousandths > 0 {
        let cores = requests.get("cpu").copied().unwrap_or(0);
        amounts.insert("cpu".into(), format!("{}m", cores * 1000 + thousandths));
    }
    amounts
}

fn host<'a>(
    c: &'a Compilation,
    id: HostId,
    shapes: &'a Table<NodeShape, Shape>,
) -> Option<Host<'a>> {
    let (d, nodes) = (&c.design, &c.nodes);
    let h = &d.hosts[id];
    let pool = nodes.pool_of_host[id]?;
    let Shape { capacity, allocatable, gpu_labels } = &shapes[nodes.shape_of_host[id]?];
    let gpu_labels = gpu_labels.get_or_init(|| match Gpus::of(d, &d.pools[pool]) {
        Some(gpus) if gpus.has_discovery() => gpus.discovered_labels(&h.system),
        _ => Discovered::new(),
    });

    Some(Host {
        name: &h.name,
        path: h.path(),
        machine: nodes.shape_of_host[id]?.index(),
        system: &h.system.name,
        pool: &d.pools[pool].name,
        roles: Vec::new(),
        address: c.topology.node_address(d, id),
        maintenance: !d.is_in_service(id),
        unnamed: d.is_unnamed(&d.pools[pool], id),
        rack: h.rack.map(|r| d.racks[r].name.as_str()),
        bottom_u: c.topology.host_units[id],
        height_u: h.height,
        labels: labels(c, id, &d.pools[pool]),
        taints: nodes.taints[pool].iter().map(taint).collect(),
        capacity,
        allocatable,
        addons: Amounts::new(),
        gpu_labels,
    })
}

/// The labels that the kubelet and the bundle set on a host.
fn labels<'a>(
    c: &'a Compilation,
    host: HostId,
    pool: &design::Pool,
) -> BTreeMap<Cow<'a, str>, Cow<'a, str>> {
    let kubelet = levels::kubelet_labels(&c.design, pool, host).into_iter();
    let mut labels: BTreeMap<Cow<str>, Cow<str>> =
        kubelet.map(|(k, v)| (k.into(), v.into())).into_map();
    labels.extend(c.nodes.labels[host].iter().map(|(k, v)| (k.into(), v.into())));
    labels
}

fn taint(t: &NodeTaint) -> Taint<'_> {
    Taint { key: &t.key, value: t.value.as_deref(), effect: t.effect }
}

fn fabric(c: &Compilation, id: FabricId) -> Fabric<&str> {
    let (f, plan) = (&c.design.fabrics[id], &c.topology.fabrics[id]);
    let analysis = c.topology.analysis(&c.design, id);
    let ratio = |r: Rational| Some([r.numer().to_i64()?, r.denom().to_i64()?]);
    Fabric {
        name: &f.name,
        kind: f.word().as_str(),
        topology: if f.is_planned() { f.topology.word().as_str() } else { "" },
        planes: f.planes,
        tiers: tiers(plan),
        cables: cables(plan),
        oversubscription: Some(plan.ratio.and_then(ratio).unwrap_or([1, 1])),
        forwarding: forwarding(f, plan),
        uplinks: materials::uplinks_of(&c.design, &c.topology, id),
        figures: FabricFigures {
            injection_gbps: plan.injection.into(),
            max_hops: plan.max_hops,
            bisection_gbps: plan.bisection.map(Gbps::from),
            blocked_links: Some(plan.blocked_links).filter(|links| *links > 0),
            domains: plan.domains.clone(),
            ports_free: plan.ports_free,
            taper: plan.taper.and_then(ratio),
            disjoint_paths: analysis.disjoint_paths,
            rail_reach: analysis.rail_reach.clone(),
            single_cable_hosts: analysis.single_cable,
            loss_of_a_switch: analysis.losses.iter().map(|loss| loss_of(c, loss)).collect(),
        },
    }
}

fn forwarding(fabric: &design::Fabric, plan: &FabricPlan) -> Option<Forwarding> {
    let is_ethernet =
        matches!(fabric.word(), design::FabricWord::Ethernet | design::FabricWord::Roce);
    if !is_ethernet || plan.tiers.is_empty() {
        return None;
    }
    Some(match fabric.routed() {
        Some(_) if fabric.is_overlaid() => Forwarding::Overlay,
        Some(_) => Forwarding::Routed,
        None => Forwarding::Bridged,
    })
}

fn tiers(plan: &FabricPlan) -> Vec<Tier<&str>> {
    plan.tiers
        .iter()
        .map(|(tier, model, switches)| Tier {
            tier: tier.as_str(),
            model: &model.name,
            switches: *switches,
        })
        .collect()
}

fn cables(plan: &FabricPlan) -> Vec<Cables> {
    let kinds = plan.cables.iter();
    kinds.map(|((from, to, gbps), count)| Cables { from, to, count: *count, gbps: *gbps }).collect()
}

fn loss_of(c: &Compilation, loss: &analysis::Loss) -> SwitchLoss {
    SwitchLoss {
        tier: loss.tier.as_str(),
        switch: c.topology.switches[loss.switch].name.to_string(),
        hosts_cut_off: loss.hosts_cut,
        gpus_cut_off: loss.gpus_cut,
        hosts_losing_rail: Some(loss.hosts_losing_rail).filter(|hosts| *hosts > 0),
        hosts_degraded: loss.hosts_degraded,
        injection_gbps: loss.injection.into(),
        bisection_gbps: loss.bisection.map(Gbps::from),
        switches_that_cut_off: loss.single_points,
    }
}

/// Writes one entry per controller. Each inference role and each manifest object has a controller.
fn workloads<S: Serializer>(c: &&Compilation, serializer: S) -> Result<S::Ok, S::Error> {
    let workloads = c.design.workloads.iter().zip(&c.nodes_in_service().pods);
    serializer.collect_seq(workloads.flat_map(|(w, shapes)| {
        let controllers =
            shapes.chunk_by(|a, b| (a.controller, &a.name) == (b.controller, &b.name));
        controllers
            .filter(|shapes| shapes.iter().any(|shape| shape.count > 0))
            .map(move |shapes| workload(c, w, shapes))
    }))
}

/// Builds the entry for the pods of one controller.
fn workload<'a>(
    c: &'a Compilation,
    w: &'a design::Workload,
    shapes: &'a [PodShape],
) -> Workload<&'a str> {
    Workload {
        name: &shapes[0].name,
        kind: w.word().as_str(),
        namespace: Some(shapes[0].namespace.as_deref().unwrap_or(&w.namespace)),
        object: shapes[0].controller.kind(),
        queue: w.queue.map(|queue| c.design.queues[queue].name.as_str()),
        checkpoint: w.checkpoint().map(|config| checkpoint(c, w, config)),
        pods: shapes.iter().flat_map(|shape| pods(c, w, shape)).collect(),
    }
}

fn checkpoint(c: &Compilation, w: &design::Workload, config: &design::Checkpoint) -> Checkpoint {
    let limit = c.topology.intact(&c.design).checkpoint_path(w).and_then(|path| path.write());
    let seconds = limit.map(|limit| config.size.value / limit.rate);
    Checkpoint {
        every_s: config.every.whole().to_u64(),
        write_s: seconds.and_then(|seconds| u64::try_from(seconds.ceil().to_integer()).ok()),
    }
}

/// Groups the pods of a shape by template. A gang of one pod uses only the first template.
fn pods<'a>(c: &'a Compilation, w: &design::Workload, shape: &'a PodShape) -> Vec<Pods<&'a str>> {
    let (first, rest) = shape.controller.templates();
    let mut out = match (&shape.template, first) {
        (Some(name), _) => vec![template(c, w, shape, name, |_| true)],
        (None, None) => vec![template(c, w, shape, rest.unwrap_or(&shape.name), |_| true)],
        (None, Some(first)) => {
            let rest = rest.unwrap_or(&shape.name);
            vec![
                template(c, w, shape, first, |pod| pod % shape.gang == 0),
                template(c, w, shape, rest, |pod| pod % shape.gang != 0),
            ]
        }
    };
    out.retain(|pods| pods.count > 0);
    out
}

/// Builds the entry for one template. `includes` selects the template's pods by index.
fn template<'a>(
    c: &'a Compilation,
    workload: &design::Workload,
    shape: &'a PodShape,
    name: &'a str,
    includes: impl Fn(usize) -> bool,
) -> Pods<&'a str> {
    let name_of = |host: &HostId| c.design.hosts[*host].name.as_str();
    let (claims, requests) = amounts(&c.design, workload, shape);
    let placed = shape.placed.iter().enumerate().filter(|(pod, _)| includes(*pod));
    Pods {
        template: name,
        count: (0..shape.count).filter(|pod| includes(*pod)).count(),
        requests,
        claims,
        candidates: shape.candidates.iter().map(name_of).collect(),
        placed: placed.map(|(_, host)| name_of(host)).collect(),
    }
}

/// Splits a pod's resources into DRA claims and ordinary requests.
fn amounts(d: &Design, workload: &design::Workload, shape: &PodShape) -> (Amounts, Amounts) {
    let pool = d.pool_of(workload).map(|id| &d.pools[id]);
    let claimed = |name: &String| pool.is_some_and(|pool| by_claim(d, pool, name));
    let amounts = with_fraction(&shape.requests, shape.thousandths);
    amounts.into_iter().partition(|(name, _)| claimed(name))
}

/// Published minimum bus bandwidth of a single-host all-reduce: GPU model, GPU count, GB/s and
/// citation. Source: github.com/Azure/azurehpc-health-checks, conf/nd96isr_h100_v5.conf.
pub(crate) const ALL_REDUCE: &[(&str, usize, f64, &str)] =
    &[("h100_sxm", 8, 460.0, "Azure node health checks: H100 x8 floor 460 GB/s, 16 GiB, NVLS")];

/// The thresholds for acceptance tests. They come from published results, not calculations.
fn expected(c: &Compilation) -> Vec<Expected<'_>> {
    let d = &c.design;
    let fabrics = d.fabrics.iter().zip(&c.topology.fabrics).filter(|(f, _)| f.is_training());
    let mut out: Vec<Expected> = d.pools.iter().filter_map(|pool| all_reduce(d, pool)).collect();
    out.extend(fabrics.filter_map(|(f, plan)| Some(port_bandwidth(&f.name, plan.host_gbps()?))));
    if d.control_plane.as_ref().is_some_and(|c| !c.managed) {
        out.push(FSYNC);
    }
    out
}

/// The all-reduce threshold for a pool's hosts, if one is published.
fn all_reduce<'a>(d: &Design, pool: &'a design::Pool) -> Option<Expected<'a>> {
    pool.gpu.as_ref()?;
    let system = &d.hosts[*pool.hosts.first()?].system;
    let model = system.gpu_model()?;
    let (.., floor, source) = ALL_REDUCE
        .iter()
        .find(|(gpu, count, ..)| model.name == *gpu && system.gpus().count() == *count)?;
    Some(Expected {
        test: "nccl_all_reduce",
        scope: "host",
        target: &pool.name,
        value: Number::Decimal(*floor),
        unit: "GB/s",
        bound: "min",
        tolerance: 0.05,
        source,
    })
}

fn port_bandwidth(fabric: &str, gbps: u64) -> Expected<'_> {
    Expected {
        test: "ib_write_bw",
        scope: "port",
        target: fabric,
        value: Number::Whole(gbps),
        unit: "Gb/s",
        bound: "min",
        tolerance: 0.1,
        source: "NVIDIA ngc_multinode_perf: pass at 90 % of the port's rate",
    }
}

const FSYNC: Expected = Expected {
    test: "etcd_fsync_p99",
    scope: "host",
    target: "control-plane",
    value: Number::Decimal(10.0),
    unit: "ms",
    bound: "max",
    tolerance: 0.0,
    source: "etcd documentation: wal_fsync p99 below 10 ms",
};

fn existing(cluster: &design::Cluster) -> Vec<design::Existing> {
    let all = <design::Existing as design::Word>::ALL.iter().copied();
    all.filter(|component| cluster.supplier(design::Component::Addon(*component)).is_owner())
        .collect()
}
