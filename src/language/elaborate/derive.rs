//! Derives implicit pools and defaults that depend on several declarations.

use super::*;

/// Completes a design after all declarations are read. Fills in network settings, adds the control
/// plane and storage pools, and marks declarations that refer to an unsound declaration. `defaults`
/// is a pool with only default settings.
pub(super) fn derive(design: &mut Design, defaults: &Pool) {
    node_network::derive(design);
    number_rails(design);
    number_ports_of_planes(design);
    derive_gateway_networks(design);
    for interface in design.workloads.iter().filter(|w| w.sound).flat_map(|w| &w.interface) {
        design.networks[interface.network].kept.push((interface.address, interface.address));
    }
    for ip in design.cluster.proxy.iter().flat_map(Proxy::ips) {
        design.networks.iter_mut().for_each(|network| network.kept.push((ip, ip)));
    }
    keep_declared_addresses(design);
    leaf_addresses::reserve(design);
    derive_pools(design, defaults);
    design.blank_pool = Some(defaults.clone());
    derive_queue_gpus(design);
    for job in design.workloads.iter_mut().filter(|workload| workload.sound) {
        job.restarts += job.restarts_for_faults();
    }
    design.cluster.observability &= design.adds(Addition::Metrics);
    soundness::propagate(design);
}

/// Reserves the addresses of each announced gateway in its network. If the design names no network,
/// this is the network of the gateway's first BGP peer or address, or else the node network.
fn derive_gateway_networks(design: &mut Design) {
    let main = design.node_network().or_else(|| design.sole_routed_network());
    for id in design.gateways.ids() {
        let gateway = &design.gateways[id];
        let on_link = match &gateway.bgp {
            Some(bgp) => bgp.peers.first(),
            None => gateway.addresses.first().map(|(first, _)| first),
        };
        let network = gateway.network.or_else(|| design.network_of(*on_link?)).or(main);
        if let Some(network) = network
            && gateway.balancer.announces()
        {
            design.networks[network].kept.extend(gateway.kept());
            design.gateways[id].network = Some(network);
        }
    }
}

/// Assigns rails to networks in declaration order, if pods need one network per rail and no network
/// sets `rail` or `plane`.
fn number_rails(design: &mut Design) {
    let pools = design.pools.iter().filter_map(|pool| pool.rdma.as_ref());
    let needing = pools.filter(|rdma| rdma.fabrics.len() == 1 && rdma.needs_networks(design));
    let fabrics = Vec::from_iter(needing.map(|rdma| rdma.fabrics[0]));

    for fabric in fabrics {
        let is_front = design.node_network().is_some_and(|id| design.networks[id].fabric == fabric);
        let networks: Vec<_> =
            design.networks.iter_mut().filter(|network| network.fabric == fabric).collect();
        let is_numbered =
            networks.iter().any(|network| network.rail.is_some() || network.plane.is_some());
        if is_front || is_numbered {
            continue;
        }

        for (network, rail) in networks.into_iter().zip(0..) {
            network.rail = Some(rail);
        }
    }
}

/// With one port per plane, each port is a rail of the host. A network can name that port by its
/// card and `plane`, or by its own position.
fn number_ports_of_planes(design: &mut Design) {
    for (id, fabric) in design.fabrics.with_ids().filter(|(_, fabric)| fabric.has_port_per_plane) {
        let networks =
            Vec::from_iter(design.networks.iter_mut().filter(|network| network.fabric == id));
        let first = networks.iter().filter_map(|network| network.rail).min().unwrap_or(0);

        for network in networks {
            let Some(position) = network.rail.map(|rail| rail - first) else { continue };
            match network.plane {
                None => network.plane = Some(position % fabric.planes),
                Some(plane) if plane < fabric.planes => {
                    network.rail = Some(first + position * fabric.planes + plane);
                }
                Some(_) => {}
            }
        }
    }
}

/// If the design has only one queue, its quota defaults to all GPUs in its pools.
fn derive_queue_gpus(design: &mut Design) {
    let Some(id) = find_unique(&design.queues, |_| true) else { return };
    let mut pools = Vec::from_iter(design.queues[id].pools.iter().map(|pool| &design.pools[*pool]));
    pools.retain(|pool| pool.gpu.is_some());
    if pools.is_empty() {
        return;
    }

    let all: Option<i64> = pools.iter().map(|pool| unshared_gpu_count(design, pool)).sum();
    let queue = &mut design.queues[id];
    if let (None, Some(all)) = (queue.gpus, all) {
        queue.gpus = Some(all);
        queue.lend = queue.at.set("lend").map_or(all, |_| queue.lend);
    }
}

/// Counts a pool's GPUs. Returns `None` if they are partitioned or shared.
fn unshared_gpu_count(design: &Design, pool: &Pool) -> Option<i64> {
    pool.gpu
        .as_ref()
        .filter(|gpu| gpu.mig.is_none() && gpu.sharing.is_none() && gpu.partitions() == 1)?;
    Some(pool.hosts.iter().map(|host| design.hosts[*host].system.gpus().count() as i64).sum())
}

/// Creates pools for control plane and storage hosts that are in no declared pool. Later stages
/// look up a host's labels and taints through its pool.
fn derive_pools(design: &mut Design, defaults: &Pool) {
    let mut taken = design.hosts.map(|_| false);
    for host in design.pools.iter().flat_map(|pool| &pool.hosts) {
        taken[*host] = true;
    }

    let mut new = Vec::new();
    for mut pool in implicit_pools(design, defaults) {
        pool.hosts.retain(|host| !std::mem::replace(&mut taken[*host], true));
        pool.reserved_cores = super::pool::reserved_cores(design, &pool.hosts, false);

        // These pools have no declaration in which to lower the reservation.
        let systems = pool.hosts.iter().map(|host| &design.hosts[*host].system);
        let cores = systems.map(|system| system.threads() / system.threads_per_core().max(1)).min();
        if cores.is_some_and(|cores| (2..=pool.reserved_cores).contains(&cores)) {
            pool.reserved_cores = 1;
        }

        if !pool.hosts.is_empty() {
            new.push(pool);
        }
    }
    design.pools.extend(new);
    untaint_pools_for_operators(design);

    // Nodes of an existing cluster get only the taints that the design sets explicitly.
    if design.cluster.supplier(Component::Kubernetes).is_owner() {
        design.pools.iter_mut().for_each(|pool| pool.taint &= pool.at.set("taint").is_some());
    }
}

/// Returns one pool for the control plane and one per storage, with all of their hosts. The caller
/// removes hosts that are in a declared pool.
fn implicit_pools(design: &Design, defaults: &Pool) -> Vec<Pool> {
    let control_plane = design.control_plane.iter().map(|plane| Pool {
        name: "control-plane".into(),
        hosts: plane.hosts.iter().chain(&plane.etcd_hosts).copied().collect(),
        role: PoolRole::ControlPlane,
        sound: plane.sound,
        at: plane.at.clone(),
        ..defaults.clone()
    });
    let storages = design.storages.iter().map(|storage| Pool {
        name: storage.name.clone(),
        hosts: storage.hosts().to_vec(),
        role: PoolRole::Storage,
        sound: storage.sound,
        at: storage.at.clone(),
        ..defaults.clone()
    });
    control_plane.chain(storages).map(|pool| Pool { taint: true, ..pool }).collect()
}

/// Operators and monitoring need untainted nodes, but GPU pools are tainted by default. If all
/// declared pools have GPUs, removes the taint from pools that do not set `taint`.
fn untaint_pools_for_operators(design: &mut Design) {
    let mut declared: Vec<&mut Pool> =
        design.pools.iter_mut().filter(|pool| pool.role == PoolRole::Declared).collect();
    if declared.iter().all(|pool| pool.gpu.is_some()) {
        let open = declared.iter_mut().filter(|pool| pool.at.set("taint").is_none());
        open.for_each(|pool| pool.taint = false);
    }
}

/// Keeps the allocator away from the servers that the design names by address.
fn keep_declared_addresses(design: &mut Design) {
    let cluster = &design.cluster;
    let servers = design.storages.iter().filter_map(|storage| Some(&storage.file_server()?.server));
    let mut declared = Vec::from_iter(
        cluster
            .ntp
            .iter()
            .chain(servers)
            .filter_map(|text| crate::language::design::address_in(text)),
    );
    declared.extend(&cluster.dns);
    declared.extend(cluster.site_services().into_iter().flat_map(|service| service.addresses));

    for ip in declared {
        // A deployed host keeps its address, and a rule reports the conflict.
        if let Some(id) = design.network_of(ip)
            && !node_network::is_locked(design, ip)
        {
            design.networks[id].kept.push((ip, ip));
        }
    }
}
