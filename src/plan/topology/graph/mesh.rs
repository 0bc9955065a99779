//! The switches, cables and host ports of one fabric, and how failures partition them.

use std::sync::OnceLock;

use petgraph::algo::articulation_points::articulation_points;
use petgraph::graph::{EdgeIndex, NodeIndex, UnGraph};
use petgraph::unionfind::UnionFind;

use super::Lost;
use crate::language::design::{Design, Fabric, FabricId, Host, HostId, PortRef};
use crate::plan::topology::fabric::SwitchId;
use crate::plan::topology::fabric::auxiliary::is_auxiliary;
use crate::plan::topology::forwarding::{idle_host_links, lacp_system};
use crate::plan::topology::host::Sender;
use crate::plan::topology::ports::{Mbps, mbps};
use crate::plan::topology::{End, Switch, Tier, Topology};
use crate::support::base::{Ids, Table};

/// A host port on one plane of a fabric.
#[derive(Debug)]
pub(crate) struct Port {
    pub at: PortRef,
    pub plane: u8,
    /// `None` if the design plans no cable.
    pub link: Option<u32>,
    pub vertex: u32,
    pub line_rate: Mbps,
    /// The line rate, or less if the PCIe slot is slower.
    pub rate: Mbps,
    /// Whether the port is a spare that carries no traffic.
    pub is_idle: bool,
}

impl Port {
    /// The planned switch at the other end of the port's cable.
    pub fn leaf(&self, topology: &Topology) -> Option<SwitchId> {
        topology.links[self.link? as usize].b.switch()
    }
}

fn cards(ports: &[Port]) -> Vec<Sender> {
    let mut all: Vec<Sender> = Vec::with_capacity(ports.len());
    for port in ports.iter().filter(|port| !port.is_idle) {
        let rate = u64::from(port.line_rate);
        match all.iter_mut().find(|card| card.device == port.at.device) {
            Some(card) => card.rate += rate,
            None => all.push(Sender { device: port.at.device, rate }),
        }
    }
    all
}

/// The uplinks of a leaf to the site, or one uplink to another fabric.
#[derive(Debug)]
pub(crate) struct Exit {
    pub leaf: SwitchId,
    /// The link and its far switch. `None` for uplinks to the site.
    far: Option<(u32, SwitchId)>,
    pub links: u64,
    pub rate: Mbps,
}

impl Exit {
    pub fn is_to_site(&self) -> bool {
        self.far.is_none()
    }

    /// The remaining bandwidth in Mb/s.
    pub fn rate(&self, lost: &Lost) -> u64 {
        let failed = match self.far {
            _ if lost.switches.contains(&self.leaf) => self.links,
            Some((link, far)) => {
                (lost.links.contains(&link) || lost.switches.contains(&far)).into()
            }
            None => lost.uplinks.contains(&self.leaf).into(),
        };
        (self.links - failed) * u64::from(self.rate.max(1))
    }
}

/// The first vertices are the fabric's switches. A cable between two hosts is a vertex, and so are
/// all switches of a fabric that the design does not describe. An edge holds its link's index.
#[derive(Debug)]
pub(crate) struct Mesh {
    pub graph: UnGraph<(), u32>,
    pub exits: Vec<Exit>,
    pub intact: Pieces,
    switches: Ids<Switch>,
    links: std::ops::Range<usize>,
    /// Sorted by host.
    ports: Vec<Port>,
    port_ranges: Table<Host, (u32, u32)>,
    hosts_at: Vec<Vec<HostId>>,
    /// Whether the site forwards between the exits. A single bond forwards nothing.
    joins_exits: bool,
    cut_vertices: OnceLock<Vec<bool>>,
    forests: OnceLock<Forests>,
}

/// The connected pieces of a mesh. A piece is named by its first vertex.
#[derive(Debug, Default)]
pub(crate) struct Pieces {
    of_vertex: Vec<u32>,
    /// The number of host ports in each piece.
    sizes: Vec<u32>,
    /// Whether each piece is the largest remainder of a piece of the intact mesh.
    is_main: Vec<bool>,
    /// The piece that has the uplinks.
    with_exit: Option<u32>,
}

impl Pieces {
    pub fn of(&self, vertex: u32) -> u32 {
        self.of_vertex[vertex as usize]
    }

    pub fn is_main(&self, piece: u32) -> bool {
        self.is_main[piece as usize]
    }

    /// A bond whose ports end in several pieces uses the piece with the highest rank.
    pub fn rank(&self, piece: u32) -> impl Ord + use<> {
        (self.sizes[piece as usize], std::cmp::Reverse(piece))
    }
}

/// The edges, ordered so that a few of them show that the mesh is still connected.
#[derive(Debug)]
struct Forests {
    /// Several disjoint spanning forests, followed by all other edges.
    order: Vec<EdgeIndex>,
    /// The links of the first forest, sorted.
    first: Vec<u32>,
    /// Whether each vertex has at most one edge of the first forest. No path in it passes these.
    is_tip: Vec<bool>,
}

impl Mesh {
    pub fn new(design: &Design, topology: &Topology, id: FabricId) -> Self {
        let (fabric, plan) = (&design.fabrics[id], &topology.fabrics[id]);
        let mut mesh = Self {
            graph: UnGraph::default(),
            exits: site_exits(design, topology, id),
            intact: Pieces::default(),
            switches: plan.switches,
            links: plan.links.clone(),
            ports: Vec::new(),
            port_ranges: design.hosts.map(|_| (0, 0)),
            hosts_at: Vec::new(),
            joins_exits: false,
            cut_vertices: OnceLock::new(),
            forests: OnceLock::new(),
        };

        for _ in plan.switches {
            mesh.graph.add_node(());
        }
        if plan.links.is_empty() {
            mesh.add_unplanned_ports(design, fabric);
        }
        mesh.add_links(design, topology, id);
        mesh.index_ports();
        mesh.limit_to_slots(design, topology);

        let system = |exit: &Exit| lacp_system(design, topology, exit.leaf);
        mesh.joins_exits = mesh.exits.windows(2).any(|pair| system(&pair[0]) != system(&pair[1]));

        let mut sets = mesh.join_exits(&Lost::default()).0;
        for edge in mesh.graph.raw_edges() {
            sets.union(edge.source().index(), edge.target().index());
        }
        mesh.intact = mesh.pieces(sets, &Lost::default());
        mesh
    }

    fn add_unplanned_ports(&mut self, design: &Design, fabric: &Fabric) {
        let vertex = self.graph.add_node(()).index() as u32;
        for at in &fabric.attach {
            let Some(port) = design.nic_port(*at) else { continue };
            let rate = fabric.link_rate.map_or(Mbps::MAX, mbps).min(mbps(port.rate));
            self.ports.push(Port {
                at: *at,
                plane: 0,
                link: None,
                vertex,
                line_rate: rate,
                rate,
                is_idle: false,
            });
        }
    }

    fn add_links(&mut self, design: &Design, topology: &Topology, id: FabricId) {
        let idle = idle_host_links(design, topology, id);
        let planned = topology.fabrics.iter().map(|plan| plan.links.end).max().unwrap_or(0);

        for index in self.links.clone().chain(planned..topology.links.len()) {
            let link = &topology.links[index];
            let port = |at: PortRef, vertex: usize| Port {
                at,
                plane: link.plane,
                link: Some(index as u32),
                vertex: vertex as u32,
                line_rate: link.rate,
                rate: link.rate,
                // An auxiliary port does not lead to the BMC of its host.
                is_idle: idle.contains_key(&(index - self.links.start))
                    || design.fabrics[id].management && is_auxiliary(design, at),
            };

            match (link.a, link.b) {
                _ if link.fabric() != id => {}
                (End::Host(a), End::Host(b)) => {
                    let cable = self.graph.add_node(()).index();
                    self.ports.extend([port(a, cable), port(b, cable)]);
                }
                (End::Host(at), End::Switch(leaf, _)) => {
                    let new = self.vertex(leaf).map(|vertex| port(at, vertex));
                    self.ports.extend(new);
                }
                (End::Switch(a, _), End::Switch(b, _)) => self.add_trunk(a, b, index, link.rate),
                _ => {}
            }
        }
    }

    fn add_trunk(&mut self, a: SwitchId, b: SwitchId, link: usize, rate: Mbps) {
        let exit = |leaf, far| Exit { leaf, far: Some((link as u32, far)), links: 1, rate };
        match (self.vertex(a), self.vertex(b)) {
            (Some(a), Some(b)) => {
                self.graph.add_edge(NodeIndex::new(a), NodeIndex::new(b), link as u32);
            }
            (Some(_), None) => self.exits.push(exit(a, b)),
            (None, Some(_)) => self.exits.push(exit(b, a)),
            (None, None) => {}
        }
    }

    /// The ports of a card share its PCIe slot.
    fn limit_to_slots(&mut self, design: &Design, topology: &Topology) {
        for ports in self.ports.chunk_by_mut(|a, b| a.at.host == b.at.host) {
            let Some(graph) = topology.graph(&design.hosts[ports[0].at.host].system) else {
                continue;
            };

            for card in cards(ports) {
                let usable = graph.usable_rate(card);
                for port in ports
                    .iter_mut()
                    .filter(|port| usable < card.rate && port.at.device == card.device)
                {
                    port.rate = (u64::from(port.line_rate) * usable / card.rate) as Mbps;
                }
            }
        }
    }

    /// The NICs of a host, each with the line rate of its active ports.
    pub fn cards_of(&self, host: HostId) -> Vec<Sender> {
        cards(self.ports_of(host))
    }

    fn index_ports(&mut self) {
        self.ports.sort_by_key(|port| port.at.host);
        self.hosts_at = vec![Vec::new(); self.graph.node_count()];
        let mut start = 0;
        for ports in self.ports.chunk_by(|a, b| a.at.host == b.at.host) {
            self.port_ranges[ports[0].at.host] = (start, start + ports.len() as u32);
            start += ports.len() as u32;
            for port in ports.iter().filter(|port| !port.is_idle) {
                self.hosts_at[port.vertex as usize].push(port.at.host);
            }
        }
    }

    #[inline]
    pub fn vertex(&self, switch: SwitchId) -> Option<usize> {
        self.switches.contains(switch).then(|| switch.index() - self.switches.first.index())
    }

    #[inline]
    pub fn switch(&self, vertex: usize) -> Option<SwitchId> {
        (vertex < self.switches.len()).then(|| self.switches.first.plus(vertex))
    }

    pub fn ports(&self) -> &[Port] {
        &self.ports
    }

    #[inline]
    pub fn ports_of(&self, host: HostId) -> &[Port] {
        let (start, end) = self.port_ranges[host];
        &self.ports[start as usize..end as usize]
    }

    /// The host of each port that is connected to a switch.
    pub fn hosts_on(&self, switch: SwitchId) -> &[HostId] {
        self.vertex(switch).map_or(&[], |vertex| &self.hosts_at[vertex])
    }

    #[inline]
    pub fn is_lost(&self, vertex: usize, lost: &Lost) -> bool {
        self.switch(vertex).is_some_and(|switch| lost.switches.contains(&switch))
    }

    /// Whether a piece reaches equipment outside the design. That equipment is assumed to be behind
    /// the uplinks, or in the main piece if the fabric has none.
    pub fn reaches_outside(&self, pieces: &Pieces, piece: u32) -> bool {
        if self.exits.is_empty() { pieces.is_main(piece) } else { pieces.with_exit == Some(piece) }
    }

    /// The pieces that remain. `None` if the remaining switches are connected as before.
    pub fn split(&self, lost: &Lost) -> Option<Pieces> {
        let switches = lost.switches.range(self.switches.first..self.switches.end);
        let dead = Vec::from_iter(switches.filter_map(|switch| self.vertex(*switch)));
        let mut links = lost.links.range(self.links.start as u32..self.links.end as u32);
        let loses_exit = self.exits.iter().any(|exit| exit.rate(lost) == 0);

        let may_split = match dead[..] {
            [vertex] => links.next().is_some() || self.joins_others() || self.is_cut(vertex),
            _ => {
                dead.iter().any(|vertex| !self.forests().is_tip[*vertex])
                    || links.any(|link| self.forests().first.binary_search(link).is_ok())
            }
        };
        if !may_split && !loses_exit {
            return None;
        }

        let mut is_dead = vec![false; self.graph.node_count()];
        for vertex in dead {
            is_dead[vertex] = true;
        }

        let (mut sets, joined) = self.join_exits(lost);
        let mut missing = self.unions_needed(&is_dead) - joined;
        for edge in &self.forests().order {
            if missing == 0 {
                break;
            }
            let edge = &self.graph.raw_edges()[edge.index()];
            let (a, b) = (edge.source().index(), edge.target().index());
            if !is_dead[a] && !is_dead[b] && !lost.links.contains(&edge.weight) {
                missing -= usize::from(sets.union(a, b));
            }
        }

        (missing > 0 || loses_exit).then(|| self.pieces(sets, lost))
    }

    fn joins_others(&self) -> bool {
        self.joins_exits && self.exits.len() > 1
    }

    /// The number of unions that connect the remaining vertices as they are in the intact mesh.
    fn unions_needed(&self, is_dead: &[bool]) -> usize {
        let mut seen = vec![false; is_dead.len()];
        let alive = self.intact.of_vertex.iter().zip(is_dead).filter(|(_, is_dead)| !**is_dead);
        alive.filter(|(piece, _)| std::mem::replace(&mut seen[**piece as usize], true)).count()
    }

    fn live_exits(&self, lost: &Lost) -> impl Iterator<Item = usize> {
        let exits = self.exits.iter().filter(|exit| exit.rate(lost) > 0);
        exits.filter_map(|exit| self.vertex(exit.leaf))
    }

    /// Connects the leaves that the site forwards between, and counts the unions.
    fn join_exits(&self, lost: &Lost) -> (UnionFind<usize>, usize) {
        let mut sets = UnionFind::new(self.graph.node_count());
        if !self.joins_exits {
            return (sets, 0);
        }

        let exits = Vec::from_iter(self.live_exits(lost));
        let unions = exits.windows(2).filter(|pair| sets.union(pair[0], pair[1])).count();
        (sets, unions)
    }

    fn pieces(&self, sets: UnionFind<usize>, lost: &Lost) -> Pieces {
        let count = self.graph.node_count();
        let mut pieces =
            Pieces { sizes: vec![0; count], is_main: vec![false; count], ..Pieces::default() };

        let mut names = vec![None; count];
        for (vertex, set) in sets.into_labeling().into_iter().enumerate() {
            let piece = *names[set].get_or_insert(vertex as u32);
            pieces.of_vertex.push(piece);
            pieces.sizes[piece as usize] += self.hosts_at[vertex].len() as u32;
        }

        let mut largest: Vec<Option<u32>> = vec![None; count];
        for vertex in (0..count).filter(|vertex| !self.is_lost(*vertex, lost)) {
            let piece = pieces.of_vertex[vertex];
            let known = &mut largest[*self.intact.of_vertex.get(vertex).unwrap_or(&piece) as usize];
            if known.is_none_or(|known| pieces.rank(known) <= pieces.rank(piece)) {
                *known = Some(piece);
            }
        }
        for piece in largest.into_iter().flatten() {
            pieces.is_main[piece as usize] = true;
        }

        let exits = self.live_exits(lost).map(|vertex| pieces.of_vertex[vertex]);
        pieces.with_exit = exits.max_by_key(|piece| pieces.rank(*piece));
        pieces
    }

    fn is_cut(&self, vertex: usize) -> bool {
        self.cut_vertices.get_or_init(|| {
            let mut is_cut = vec![false; self.graph.node_count()];
            articulation_points(&self.graph).iter().for_each(|node| is_cut[node.index()] = true);
            is_cut
        })[vertex]
    }

    fn forests(&self) -> &Forests {
        self.forests.get_or_init(|| {
            let mut rest = Vec::from_iter(self.graph.edge_indices());
            let mut order = self.take_forest(&mut rest);
            let first = order.iter().map(|edge| self.graph[*edge]).collect();
            let is_tip = self.tips(&order);

            for _ in 0..3 {
                order.extend(self.take_forest(&mut rest));
            }
            order.extend(rest);
            Forests { order, first, is_tip }
        })
    }

    /// Removes a spanning forest from the edges.
    fn take_forest(&self, edges: &mut Vec<EdgeIndex>) -> Vec<EdgeIndex> {
        let mut sets = UnionFind::new(self.graph.node_count());
        let joins_pieces = |edge: &mut EdgeIndex| {
            let edge = &self.graph.raw_edges()[edge.index()];
            sets.union(edge.source().index(), edge.target().index())
        };
        edges.extract_if(.., joins_pieces).collect()
    }

    fn tips(&self, forest: &[EdgeIndex]) -> Vec<bool> {
        let mut degrees = vec![0_u32; self.graph.node_count()];
        for edge in forest {
            let edge = &self.graph.raw_edges()[edge.index()];
            degrees[edge.source().index()] += 1;
            degrees[edge.target().index()] += 1;
        }
        degrees.into_iter().map(|degree| degree <= 1).collect()
    }
}

/// Only the first leaf pair of an EVPN fabric connects to the site.
pub(crate) fn site_exits(design: &Design, topology: &Topology, id: FabricId) -> Vec<Exit> {
    let (fabric, switches) = (&design.fabrics[id], topology.fabrics[id].switches);
    let uplink = fabric.uplink.as_ref().filter(|up| up.fabric.is_none() && up.links > 0);
    let is_spare =
        |leaf| fabric.is_overlaid() && lacp_system(design, topology, leaf) != switches.first;
    let exit = |leaf: SwitchId| {
        let (switch, links) = (&topology.switches[leaf], uplink?.links as u64);
        let rate = topology.fabrics[id].site_rate;
        (switch.tier == Tier::Leaf && !is_spare(leaf)).then_some(Exit {
            leaf,
            far: None,
            links,
            rate,
        })
    };
    switches.into_iter().filter_map(exit).collect()
}
