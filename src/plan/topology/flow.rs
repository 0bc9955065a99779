//! Maximum flow between switches, or between the devices of a host.

use petgraph::algo::dinics;
use petgraph::graph::{DiGraph, NodeIndex};
use rustc_hash::FxHashMap;

/// A graph of switches and link capacities for computing maximum flow.
#[derive(Clone)]
pub(super) struct FlowNetwork {
    graph: DiGraph<(), u64>,
    source: NodeIndex,
    sink: NodeIndex,
    nodes: FxHashMap<u32, NodeIndex>,
}

impl FlowNetwork {
    pub fn new() -> Self {
        let mut graph = DiGraph::new();
        let (source, sink) = (graph.add_node(()), graph.add_node(()));
        Self { graph, source, sink, nodes: FxHashMap::default() }
    }

    fn node(&mut self, switch: u32) -> NodeIndex {
        *self.nodes.entry(switch).or_insert_with(|| self.graph.add_node(()))
    }

    pub fn join(&mut self, a: u32, b: u32, capacity: u64) {
        let (a, b) = (self.node(a), self.node(b));
        self.graph.add_edge(a, b, capacity);
        self.graph.add_edge(b, a, capacity);
    }

    pub fn connect_source(&mut self, leaf: u32, capacity: u64) {
        let leaf = self.node(leaf);
        self.graph.add_edge(self.source, leaf, capacity);
    }

    pub fn connect_sink(&mut self, leaf: u32, capacity: u64) {
        let leaf = self.node(leaf);
        self.graph.add_edge(leaf, self.sink, capacity);
    }

    pub fn max_flow(&self) -> u64 {
        dinics(&self.graph, self.source, self.sink).0
    }
}
