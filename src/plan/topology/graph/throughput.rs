//! The stages of the path from a workload's hosts to a storage, and the narrowest of them.

use std::sync::{Mutex, PoisonError};

use num_traits::{One as _, Zero as _};
use rustc_hash::FxHashMap;

use super::storage::Approach;
use super::{Attachment, Gap, Graph, Health, Server};
use crate::language::design::drivers::Transport;
use crate::language::design::{FabricId, HostId, PoolId, Storage, StorageWord, Volume, Workload};
use crate::plan::topology::Tier;
use crate::plan::topology::flow::FlowNetwork;
use crate::plan::topology::path::Step;
use crate::plan::topology::ports::bytes;
use crate::plan::topology::storage::{efficiencies, factor, figures};
use crate::support::base::Rational;
use crate::support::base::compact::Order as _;

/// The path from some hosts to a storage.
#[derive(Clone, Debug)]
pub(crate) struct Path {
    pub transport: Transport,
    /// The stages, from the hosts to the storage.
    pub steps: Vec<Step>,
    /// The part of the path that the design does not describe.
    pub unchecked: Option<String>,
}

/// The narrowest stage whose rate is known.
#[derive(Clone, Copy)]
pub(crate) struct Limit {
    pub stage: &'static str,
    /// Bytes per second.
    pub rate: Rational,
    /// Whether another stage has an unknown rate, which may be lower.
    pub is_partial: bool,
}

impl Path {
    pub fn read(&self) -> Option<Limit> {
        self.limit(|step| step.read)
    }

    pub fn write(&self) -> Option<Limit> {
        self.limit(|step| step.write)
    }

    fn limit(&self, rate: fn(&Step) -> Option<Rational>) -> Option<Limit> {
        let is_partial = self.steps.iter().any(|step| rate(step).is_none());
        let known = self.steps.iter().filter_map(|step| Some((step.name, rate(step)?)));
        let (stage, rate) = known.min_by_key(|(_, rate)| *rate)?;
        (!rate.is_zero()).then_some(Limit { stage, rate, is_partial })
    }
}

/// The paths of the intact graph, by pool, number of hosts, storage and part.
#[derive(Debug, Default)]
pub(crate) struct Paths(Mutex<FxHashMap<PathKey, Result<Path, Gap>>>);
type PathKey = (PoolId, usize, String, Option<usize>);

fn symmetric(name: &'static str, rate: Rational) -> Step {
    Step { name, read: Some(rate), write: Some(rate) }
}

/// The number of connections of a host to a storage. Source: nfs(5), `nconnect`.
fn connections(storage: &Storage, transport: Transport) -> usize {
    let is_nfs = matches!(storage.word(), StorageWord::Nfs | StorageWord::Vast);
    let Some(server) = storage.file_server().filter(|_| is_nfs && transport == Transport::Tcp)
    else {
        return usize::MAX;
    };
    let mut options = server.options.iter().flat_map(|text| text.split(','));
    options.find_map(|option| option.strip_prefix("nconnect=")?.parse().ok()).unwrap_or(1).max(1)
}

impl<'a> Graph<'a> {
    /// The path from the hosts of one replica to a volume.
    pub fn replica_path(&self, workload: &Workload, volume: &Volume) -> Option<Path> {
        let storage = &self.design.storages[volume.storage];
        self.path(self.design.pool_of(workload)?, workload.nodes, storage, volume.part).ok()
    }

    pub fn checkpoint_path(&self, workload: &Workload) -> Option<Path> {
        self.replica_path(workload, &self.design.volumes[workload.checkpoint()?.volume])
    }

    /// The path from the hosts of all replicas to a storage.
    pub fn workload_path(
        &self,
        workload: &Workload,
        storage: &'a Storage,
        part: Option<usize>,
    ) -> Option<Path> {
        let parts = workload.parts();
        let pods = parts.iter().map(|part| part.nodes.saturating_mul(part.replicas));
        let pods = pods.fold(0, i64::saturating_add);
        self.path(self.design.pool_of(workload)?, pods, storage, part).ok()
    }

    /// The path from `count` hosts of a pool to a storage. The scheduler can choose any hosts, so
    /// these are the slowest that are connected, on as few leaves as possible.
    pub fn path(
        &self,
        pool: PoolId,
        count: i64,
        storage: &'a Storage,
        part: Option<usize>,
    ) -> Result<Path, Gap> {
        let hosts = &self.design.pools[pool].hosts;
        let count = usize::try_from(count).unwrap_or(1).min(hosts.len()).max(1);
        let find = || self.find_path(hosts, count, &self.server(storage), part);
        if !self.lost.is_empty() {
            return find();
        }
        let mut known = self.topology.graph.paths.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.entry((pool, count, storage.name.clone(), part)).or_insert_with(find).clone()
    }

    fn find_path(
        &self,
        hosts: &[HostId],
        count: usize,
        server: &Server,
        part: Option<usize>,
    ) -> Result<Path, Gap> {
        let health = self.health(server);
        let (mut clients, mut gap) = (Vec::new(), None);
        for host in hosts {
            match self.approach(*host, server) {
                Ok(approach) if self.connects(*host, server, &health) == Some(true) => {
                    let links = connections(server.storage, approach.transport);
                    let rate = approach.via.map(|via| self.rate_of(links, *host, via));
                    clients.push((rate, *host, approach));
                }
                Ok(_) => {}
                Err(missing) => gap = gap.or(Some(missing)),
            }
        }
        clients.order_by_key(|(rate, host, _)| (rate.unwrap_or(u64::MAX), *host));
        clients.truncate(count);
        let Some((_, _, first)) = clients.first().copied() else {
            let steps = vec![symmetric("ports of its hosts", Rational::zero())];
            return gap.map_or(Ok(Path { transport: Transport::Tcp, steps, unchecked: None }), Err);
        };
        let mut steps = Vec::new();
        // A host that has the data itself needs no port.
        if let Some(rate) = clients.iter().map(|(rate, ..)| *rate).sum::<Option<u64>>() {
            let clients = Vec::from_iter(clients.iter().map(|(_, host, way)| (*host, *way)));
            steps.push(symmetric("ports of its hosts", bytes(rate)));
            steps.extend(self.machine_step(&clients).filter(|step| step.read < Some(bytes(rate))));
            steps.extend(self.fabric_step(&clients, server, &health, bytes(rate)));
        }
        steps.extend(self.storage_steps(server, part, &health, !steps.is_empty()));
        steps.extend(self.replication_step(server, part, &health));
        Ok(Path { transport: first.transport, steps, unchecked: self.unchecked(first, server) })
    }

    /// The bandwidth of an interface in Mb/s.
    pub fn rate(&self, host: HostId, via: Attachment) -> u64 {
        self.rate_of(usize::MAX, host, via)
    }

    /// A connection uses one link of a bond.
    fn rate_of(&self, connections: usize, host: HostId, via: Attachment) -> u64 {
        self.carriers(host, via).take(connections).map(|port| u64::from(port.rate)).sum()
    }

    /// Virtual machines share the ports of their machine.
    fn machine_step(&self, clients: &[(HostId, Approach)]) -> Option<Step> {
        let mut machines = FxHashMap::default();
        for (host, via) in clients.iter().filter_map(|(host, way)| Some((*host, way.via?))) {
            let (machine, shared) = self.bridge(host, via.fabric).unwrap_or((host, via));
            machines.entry(machine).or_insert((0, self.rate(machine, shared))).0 +=
                self.rate(host, via);
        }
        let rate = machines.values().map(|(guests, own)| guests.min(own)).sum();
        (rate > 0).then(|| symmetric("ports of its machines", bytes(rate)))
    }

    /// The equipment on a path that the design does not describe.
    pub fn unchecked(&self, approach: Approach, server: &Server) -> Option<String> {
        let storage = server.storage;
        let unplanned =
            approach.via.filter(|via| self.topology.fabrics[via.fabric].links.is_empty());
        let parts = [
            unplanned.map(|via| {
                format!("the switches of fabric `{}`", self.design.fabrics[via.fabric].name)
            }),
            (approach.via.is_none() && server.hosts.len() > 1).then(|| "the network".into()),
            approach.is_routed.then(|| "the router".into()),
            server.hosts.is_empty().then(|| format!("the servers of storage `{}`", storage.name)),
        ];
        let parts =
            Vec::from_iter(parts.into_iter().flatten().filter(|_| !storage.is_of_one_host()));
        (!parts.is_empty()).then(|| crate::support::base::names::list_of(&parts, "and"))
    }

    /// The links between switches, if they carry less than the `ports` of the clients.
    fn fabric_step(
        &self,
        clients: &[(HostId, Approach)],
        server: &Server,
        health: &Health,
        ports: Rational,
    ) -> Option<Step> {
        let first = clients[0].1;
        let fabric = first.via?.fabric;
        let (mesh, plan) = (self.mesh(fabric), &self.topology.fabrics[fabric]);
        // A flow would also use the links that spanning tree blocks.
        if let Some(ratio) = plan.ratio.filter(|r| plan.blocked_links > 0 && *r > Rational::one()) {
            return Some(symmetric("fabric, oversubscribed", ports / ratio));
        }
        let uses_exits = first.is_routed && !mesh.exits.is_empty();
        let sinks = if uses_exits {
            let exits = mesh.exits.iter();
            exits.filter_map(|exit| Some((mesh.vertex(exit.leaf)?, exit.rate(self.lost)))).collect()
        } else {
            self.ends(fabric, server, health, first.is_routed)
        };
        if sinks.is_empty() || !uses_exits && mesh.graph.edge_count() == 0 {
            return None;
        }
        let mut network = FlowNetwork::new();
        self.trunks(fabric).for_each(|(a, b, rate)| network.join(a as u32, b as u32, rate));
        sinks.into_iter().for_each(|(vertex, rate)| network.connect_sink(vertex as u32, rate));
        let mut elsewhere = 0;
        for (host, via) in clients.iter().filter_map(|(host, way)| Some((*host, way.via?))) {
            for port in self.carriers(host, via) {
                match via.fabric == fabric {
                    true => network.connect_source(port.vertex, port.rate.into()),
                    false => elsewhere += u64::from(port.rate),
                }
            }
        }
        let name = if uses_exits { "uplinks of the fabric" } else { "fabric, oversubscribed" };
        let flow = bytes(network.max_flow() + elsewhere);
        (flow < ports).then(|| symmetric(name, flow))
    }

    /// The switches at which a path ends, without a limit. A server outside the design is assumed
    /// to be behind the spines.
    fn ends(
        &self,
        fabric: FabricId,
        server: &Server,
        health: &Health,
        is_routed: bool,
    ) -> Vec<(usize, u64)> {
        let mesh = self.mesh(fabric);
        let mut vertices: Vec<usize> = if server.hosts.is_empty() || is_routed {
            let switches = self.topology.fabrics[fabric].switches.into_iter();
            let spines = switches.filter(|id| self.topology.switches[*id].tier == Tier::Spine);
            spines.filter_map(|id| mesh.vertex(id)).collect()
        } else {
            let own =
                self.server_interfaces(server, health).filter(|(_, via)| via.fabric == fabric);
            own.flat_map(|(host, via)| self.carriers(host, via))
                .map(|p| p.vertex as usize)
                .collect()
        };
        vertices.sort_unstable();
        vertices.dedup();
        vertices.into_iter().map(|vertex| (vertex, u64::from(u32::MAX) << 8)).collect()
    }

    fn server_interfaces(
        &self,
        server: &Server,
        health: &Health,
    ) -> impl Iterator<Item = (HostId, Attachment)> {
        let hosts = server.hosts.iter().filter(|host| !health.missing.contains(host));
        hosts.filter_map(|host| Some((*host, self.serving(*host, server)?)))
    }

    /// Ceph's primary OSD sends the other copies or chunks over the cluster network. Reads are
    /// limited by another stage.
    fn replication_step(
        &self,
        server: &Server,
        part: Option<usize>,
        health: &Health,
    ) -> Option<Step> {
        let ceph = server.storage.ceph().filter(|ceph| ceph.cluster_network != ceph.network)?;
        let part = server.storage.part(part)?;
        let own =
            part.erasure.map_or(Rational::one(), |(data, _)| Rational::new(1, data.max(1).into()));
        let hosts = server.hosts.iter().filter(|host| !health.missing.contains(host));
        let rate =
            |host: &HostId| Some(self.rate(*host, self.attachment(*host, ceph.cluster_network)?));
        let ports = bytes(hosts.filter_map(rate).sum());
        let write = Some(factor(part) - own).filter(|sent| *sent > Rational::zero())?;
        let read = self.storage_steps(server, None, health, true).iter().find_map(|step| step.read);
        let step =
            Step { name: "cluster network of the storage", read, write: Some(ports / write) };
        (!ports.is_zero()).then_some(step)
    }

    fn storage_steps(
        &self,
        server: &Server,
        part: Option<usize>,
        health: &Health,
        is_remote: bool,
    ) -> Vec<Step> {
        let (storage, all) = (server.storage, server.hosts.len().max(1) as i128);
        let figures = figures(self.design, storage);
        let copies = |part| storage.part(part).map_or(Rational::one(), factor);
        let left = Rational::new(all - health.missing.len() as i128, all);
        let mut own = Step {
            name: "storage, as declared",
            read: figures.read.map(|rate| rate * left),
            write: figures.write.map(|rate| rate * left * copies(None) / copies(part)),
        };
        let interfaces = self.server_interfaces(server, health);
        let ports = bytes(interfaces.map(|(host, via)| self.rate(host, via)).sum());
        let ports = (is_remote && !ports.is_zero()).then(|| Step {
            write: Some(ports / copies(part)),
            ..symmetric("ports of the storage hosts", ports)
        });
        if !storage.hosts().is_empty() {
            own.name = "disks and ports of the storage";
            if let Some(ports) = ports.filter(|_| own.read.and(own.write).is_some()) {
                let [read, write] = efficiencies(storage);
                return vec![Step {
                    read: own.read.min(ports.read.map(|rate| rate * read)),
                    write: own.write.min(ports.write.map(|rate| rate * write)),
                    ..own
                }];
            }
        }
        ports.into_iter().chain([own]).collect()
    }
}
