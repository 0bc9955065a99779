//! Builds `pool` declarations.

use super::*;
use crate::language::design::EFA_RESOURCE;
use crate::language::design::define::{Shaped as _, Source as _};
use crate::support::versions::Feature;

const RESERVED_CORES: i64 = 2;

/// The default reservation takes at most a quarter of the smallest host. The static CPU manager
/// does not start without one.
pub(super) fn reserved_cores(design: &Design, hosts: &[HostId], is_static: bool) -> i64 {
    let systems = hosts.iter().map(|host| &design.hosts[*host].system);
    let cores = systems.map(|system| system.threads() / system.threads_per_core().max(1)).min();
    match cores {
        Some(1..4) => i64::from(is_static),
        Some(4..16) => 1,
        _ => RESERVED_CORES,
    }
}

/// The most nodes that Kubernetes supports.
const MOST_NODES: i64 = 5000;

/// Fills each autoscaled pool up to its maximum, so that every later stage counts those nodes.
pub(super) fn add_hosts_on_demand(design: &mut Design) {
    for id in design.pools.ids() {
        let pool = &design.pools[id];
        let Some(group) = &pool.nodes else { continue };
        if !pool.sound || !design.scales(pool) {
            continue;
        }

        // The new nodes are spread over the same zones as the declared hosts.
        let (name, declared) = (pool.name.clone(), pool.hosts.clone());
        let attached = design.fabrics.map(|fabric| fabric.attach.clone());
        let numbers = declared.len()..group.max.clamp(0, MOST_NODES) as usize;
        for (number, model) in numbers.zip(declared.iter().cycle()) {
            let mut host =
                Host { is_on_demand: true, standing: None, ..design.hosts[*model].clone() };
            host.name = format!("{name}-on-demand-{number}");
            host.at.source = format!("pool.{name}.on_demand[{number}]").into();

            let host = design.hosts.push(host);
            design.pools[id].hosts.push(host);
            for (fabric, ports) in design.fabrics.iter_mut().zip(&attached) {
                let of_model = ports.iter().filter(|port| port.host == *model);
                fabric.attach.extend(of_model.map(|port| PortRef { host, ..*port }));
            }
        }
    }
}

/// Enables IMEX in each NVLink rack whose pool does not decide, where it can work.
pub(super) fn enable_imex_in_racks(design: &mut Design) {
    let cluster = &design.cluster;
    let has_driver = Feature::Claims.is_in(&cluster.kubernetes)
        && !cluster.supplier(Component::GpuOperator).is_owner();
    if !has_driver {
        return;
    }

    for id in design.pools.ids() {
        let pool = &design.pools[id];
        let is_open = pool.sound && pool.at.set("gpu.imex").is_none();
        let has_whole_gpus = pool.runtime == Runtime::Default
            && pool.gpu.as_ref().is_some_and(|gpu| !gpu.own_plugin_config());
        let is_in_rack = pool.hosts.first().is_some_and(|host| design.is_in_nvlink_rack(*host));

        if is_open
            && has_whole_gpus
            && is_in_rack
            && design.gpu_vendor(pool) == Some(GpuVendor::Nvidia)
            && let Some(gpu) = &mut design.pools[id].gpu
        {
            gpu.imex = true;
        }
    }
}

/// One unit of a shared resource has all ports. Any other unit is one port.
fn provided_units(design: &Design, pool: &Pool, mode: Rdma, names: &[String]) -> i64 {
    let ([name], Some(host)) = (names, pool.hosts.first()) else { return 1 };
    match (mode, pool.resources.get(name)) {
        (Rdma::Shared { .. }, _) => 1,
        (Rdma::HostDevice, Some(Amount::Count(ports))) => *ports,
        _ => design.hosts[*host].system.gpus().count().max(1) as i64,
    }
}

/// Finds the RDMA resources of a pool whose fabric only the provider knows.
fn take_provided_rdma(design: &Design, pool: &mut Pool) {
    let mut names = design.cluster.names.rdma_resources.clone();
    let has_fabric =
        design.fabrics.iter().any(Fabric::is_training) || pool.at.set("rdma.fabric").is_some();

    match pool.rdma.as_ref().map(|rdma| rdma.mode) {
        Some(mode) if mode.by_network_operator() && !has_fabric && !names.is_empty() => {
            let is_counted = pool.at.set("rdma.per_host").or(pool.at.set("rdma.vfs")).is_some();
            pool.provided_units = provided_units(design, pool, mode, &names);
            if is_counted || mode == Rdma::HostDevice {
                for name in names.iter() {
                    let count = pool.provided_units.saturating_mul(mode.pods_per_port());
                    pool.resources.entry(name.clone()).or_insert(Amount::Count(count));
                }
            }
            pool.rdma = None;
        }
        Some(_) => return,
        // This is the default prefix of the RDMA shared device plugin. Several such resources can
        // be rails or separate networks, so the design must name them.
        None if names.is_empty() => {
            names.extend(pool.resources.keys().filter(|name| name.starts_with("rdma/")).cloned());
            if names.len() > 1 {
                return;
            }
        }
        None => names.retain(|name| pool.resources.contains_key(name)),
    }
    pool.provided_rdma = names;

    // As with `rdma : efa`, a pod gets all adapters of its host.
    if pool.provided_rdma == [EFA_RESOURCE]
        && let Some(Amount::Count(adapters @ 1..)) = pool.resources.get(EFA_RESOURCE)
    {
        pool.provided_units = *adapters;
    }
}

impl Builder<'_, '_> {
    /// Returns a pool with only schema defaults, as a template for implicit pools.
    pub(super) fn default_pool(&self) -> Pool {
        let node = Rc::new(Node::empty(&Pool::SHAPE, Span::default(), "".into()));
        let derived = [("cpu", "reserved_cores", Value::Int(RESERVED_CORES))];
        Pool::read(&self.reader(node, &Cell::new(true)).with_derived(&derived))
    }

    pub(super) fn pool(&self, design: &Design, r: &Reader<'_, '_>) -> Pool {
        let hosts: Vec<HostId> = r.ids("hosts").unwrap_or_default();
        let model = hosts.first().and_then(|host| design.hosts[*host].system.gpu_model());

        let release = r.group("os").and_then(|os| Os::parse(&os.text("release")?));
        let name = r.name();
        let os = release.unwrap_or(design.cluster.os);
        let nvidia = design.default_nvidia_branch(&name, &hosts, os).to_string();
        let driver = match model.and_then(|gpu| gpu.vendor()) {
            Some(GpuVendor::Nvidia) => Some(nvidia.as_str()),
            Some(GpuVendor::Amd) => Some(design.default_amd_driver(&name)),
            Some(GpuVendor::Intel) | None => None,
        };
        if driver.is_none()
            && model.is_some()
            && r.group("gpu").is_some_and(|group| !group.is_set("driver"))
        {
            r.require(&[needs::Missing::new("a `driver`", "gpu { driver = … }")]);
        }

        let is_implied = driver.is_some();
        let manager = r.group("cpu").and_then(|cpu| cpu.text("manager"));
        let cores = reserved_cores(design, &hosts, manager.as_deref() == Some("static"));

        let hosts = Value::Int(hosts.len() as i64);
        let derived = [
            ("cpu", "reserved_cores", Value::Int(cores)),
            ("pool", "taint", Value::Bool(is_implied || r.node.group("gpu").is_some())),
            ("gpu", "driver", Value::Text(driver.unwrap_or(&nvidia).into())),
            ("nodes", "min", hosts.clone()),
            ("nodes", "max", hosts),
        ];

        let r = r.with_derived(&derived);
        let mut pool = Pool::read(&r);
        pool.gpu = pool.gpu.or_else(|| is_implied.then(|| r.default_group()));

        if design.cluster.supplier(Component::Hosts).is_distribution() {
            pool.nodes.get_or_insert_with(|| r.default_group());
        }

        take_provided_rdma(design, &mut pool);
        if let Some((rdma, group)) =
            pool.rdma.as_mut().zip(r.group("rdma")).filter(|(_, group)| !group.is_set("fabric"))
        {
            rdma.fabrics.extend(group.id_or_only("fabric", || {
                needs::Choice::of_rails(design, "rdma.fabric", |host| {
                    pool.hosts.first() == Some(&host)
                })
            }));
        }
        // Most rules read the pool's first host. AIC0722 reports the users of an empty pool.
        Pool { sound: r.sound() && !pool.hosts.is_empty(), ..pool }
    }
}
