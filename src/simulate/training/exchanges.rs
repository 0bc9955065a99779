//! The communication in one training step, over the planned links.

use num_traits::One as _;

use super::Step;
use crate::base::Rational;
use crate::base::quantity::to_f64;
use crate::design::{Design, Gpu, HostId, Pool};
use crate::topology::Topology;
use crate::topology::ports;

/// Fixed latencies of a collective in seconds, for NCCL's ring algorithm with the Simple protocol
/// over NVLink and the network. Source: github.com/NVIDIA/nccl, src/graph/tuning.cc,
/// `ncclTunerConstantsDefaults`.
const BASE_LATENCY: f64 = 8.4e-6;
const HOP_NVLINK: f64 = 3.4e-6;
const HOP_NETWORK: f64 = 14e-6;
/// The fraction of link bandwidth that a large ring achieves over NVLink (370 of 450 GB/s on H100)
/// and the network (387 of 400 GB/s on eight NDR ports). Source: github.com/NVIDIA/nccl-tests,
/// issue 212; github.com/coreweave/nccl-tests, README.
const NVLINK_EFFICIENCY: f64 = 0.82;
const NETWORK_EFFICIENCY: f64 = 0.97;
/// Bytes of an activation or a gradient in BF16.
const BF16: f64 = 2.0;

/// An interconnect, with its bandwidth per GPU in bytes per second and its hop latency in seconds.
#[derive(Clone, Copy)]
struct Path {
    name: &'static str,
    rate: f64,
    hop: f64,
}

impl Path {
    /// GPUs without a direct interconnect. The rate is a planning value: 16 lanes of PCIe 4.
    const PCIE: Self = Self { name: "PCIe", rate: 31.5e9 * NVLINK_EFFICIENCY, hop: HOP_NVLINK };

    fn nvlink(gpu: &Gpu) -> Option<Self> {
        let xgmi = || {
            gpu.xgmi.as_ref().and_then(|link| {
                Some(("Infinity Fabric", to_f64(link.rate?.value) * link.links? as f64))
            })
        };
        let (name, rate) =
            gpu.nvlink.as_ref().map(|link| ("NVLink", to_f64(link.bandwidth()))).or_else(xgmi)?;
        Some(Self { name, rate: rate * NVLINK_EFFICIENCY, hop: HOP_NVLINK })
    }

    /// A host's links to the pool's RDMA fabrics, or else to the node network. The scheduler can
    /// choose any hosts, so all traffic is assumed to cross the oversubscribed tiers.
    fn network(design: &Design, topology: &Topology, pool: &Pool, host: HostId) -> Option<Self> {
        let graph = topology.intact(design);
        let mut links = Vec::new();
        for &fabric in pool.rdma.iter().flat_map(|rdma| &rdma.fabrics) {
            links.extend(
                graph.mesh(fabric).ports_of(host).iter().map(|port| (fabric, u64::from(port.rate))),
            );
        }

        let name = if links.is_empty() { "the node network" } else { "the fabric" };
        if links.is_empty() {
            let via = graph.node_attachment(host)?;
            links.push((via.fabric, graph.rate(host, via)));
        }

        let mut rate = 0.0;
        for (fabric, mbps) in links {
            let plan = &topology.fabrics[fabric];
            let [leaves, spines] = [plan.ratio, plan.taper]
                .map(|ratio| ratio.unwrap_or_default().max(Rational::one()));
            rate += to_f64(ports::bytes(mbps) / leaves / spines);
        }

        let gpus = design.hosts[host].system.gpus().count().max(1) as f64;
        (rate > 0.0).then_some(Self {
            name,
            rate: rate / gpus * NETWORK_EFFICIENCY,
            hop: HOP_NETWORK,
        })
    }

    /// Returns the time to send `bytes` around a ring of `n` GPUs `passes` times. An all-reduce
    /// needs two passes.
    fn ring(self, n: f64, bytes: f64, passes: f64) -> f64 {
        if n <= 1.0 {
            0.0
        } else {
            BASE_LATENCY
                + passes * (n - 1.0) * self.hop
                + passes * (n - 1.0) / n * bytes / self.rate
        }
    }
}

/// The interconnects between the GPUs of a job.
pub(super) struct Paths {
    local: Path,
    /// The number of the job's GPUs that `local` joins.
    domain: i64,
    network: Option<Path>,
}

impl Paths {
    pub fn new(
        design: &Design,
        topology: &Topology,
        pool: &Pool,
        gpu: &Gpu,
        gpus_per_pod: i64,
    ) -> Self {
        let host = pool.hosts[0];
        let mut domain = gpus_per_pod;
        for (id, fabric) in design.fabrics.with_ids().filter(|(_, fabric)| fabric.joins_racks()) {
            if fabric.attach.iter().any(|port| port.host == host) {
                domain = topology.fabrics[id].domains.iter().copied().min().unwrap_or(domain);
            }
        }

        let network = Path::network(design, topology, pool, host);
        Self { local: Path::nvlink(gpu).unwrap_or(Path::PCIE), domain, network }
    }

    /// Whether the design describes the links between so many GPUs.
    pub fn are_known(&self, gpus: i64) -> bool {
        self.across(gpus).is_some()
    }

    /// Returns the interconnect for `width` adjacent ranks. Tensor ranks are closest, followed by
    /// context, expert and data ranks. Pipeline stages are furthest apart.
    fn across(&self, width: i64) -> Option<Path> {
        if width <= self.domain { Some(self.local) } else { self.network }
    }

    /// The path of a ring whose members are `stride` ranks apart. NCCL runs one ring through the
    /// NIC of each member on a host.
    fn of_ring(&self, stride: i64, members: i64) -> Option<Path> {
        let path = self.across(stride.saturating_mul(members))?;
        let rings = parts(self.domain / stride.max(1));
        Some(Path { rate: (path.rate * rings).min(self.local.rate), ..path })
    }
}

/// The communication per step for one parallelism dimension.
pub struct Exchange {
    dimension: &'static str,
    path: Path,
    /// Duration in seconds.
    pub time: f64,
    detail: String,
}

impl Exchange {
    pub fn line(&self) -> String {
        format!(
            "{}: {}, over {} at {:.0} GB/s = {}",
            self.dimension,
            self.detail,
            self.path.name,
            self.path.rate / 1e9,
            seconds(self.time)
        )
    }
}

/// Returns the number of shards for a parallelism degree.
fn parts(degree: i64) -> f64 {
    degree.max(1) as f64
}

impl Step<'_> {
    pub fn exchanges(&self) -> impl Iterator<Item = Exchange> {
        [self.tensor(), self.context(), self.expert(), self.pipeline(), self.data()]
            .into_iter()
            .flatten()
            .filter(|exchange| exchange.time > 0.0)
    }

    /// Layers per pipeline stage.
    fn layers(&self) -> f64 {
        self.model.layers as f64 / parts(self.parallel.pipeline)
    }

    /// Bytes of the activations between two layers.
    fn activations(&self) -> f64 {
        let replicas = parts(self.parallel.data) * parts(self.parallel.context);
        self.model.tokens as f64 / replicas * self.model.hidden as f64 * BF16
    }

    /// Bytes of activations per GPU in a tensor group.
    fn activations_per_gpu(&self) -> f64 {
        self.activations() / parts(self.parallel.tensor)
    }

    /// Counts the GPUs that share one sequence.
    fn sequence_width(&self) -> i64 {
        self.parallel.tensor.saturating_mul(self.parallel.context)
    }

    /// Each layer needs two all-reduces in the forward pass and two in the backward pass.
    fn tensor(&self) -> Option<Exchange> {
        let path = self.paths.of_ring(1, self.parallel.tensor)?;
        let (layers, activations) = (self.layers(), self.activations());
        let time = layers * 4.0 * path.ring(parts(self.parallel.tensor), activations, 2.0);
        let detail =
            format!("4 all-reduces of {} in each of {layers:.0} layers", bytes(activations));
        Some(Exchange { dimension: "tensor", path, time, detail })
    }

    fn context(&self) -> Option<Exchange> {
        let path = self.paths.of_ring(self.parallel.tensor, self.parallel.context)?;
        let (layers, context) = (self.layers(), parts(self.parallel.context));
        let keys_and_values = self.activations() * 2.0 / parts(self.parallel.tensor);
        let time = layers * 3.0 * path.ring(context, keys_and_values, context);
        let detail = format!("ring exchange of keys and values in each of {layers:.0} layers");
        Some(Exchange { dimension: "context", path, time, detail })
    }

    fn expert(&self) -> Option<Exchange> {
        let width = self.sequence_width().saturating_mul(self.parallel.expert);
        let path = self.paths.across(width)?;
        let (layers, routed) =
            (self.layers(), self.activations_per_gpu() * self.model.experts as f64);
        let time = layers * 4.0 * path.ring(parts(self.parallel.expert), routed, 1.0);
        let detail = format!("4 all-to-alls of {} in each of {layers:.0} layers", bytes(routed));
        Some(Exchange { dimension: "expert", path, time, detail })
    }

    fn pipeline(&self) -> Option<Exchange> {
        let path = self.paths.across(self.gpus).filter(|_| self.parallel.pipeline > 1)?;
        let sent = self.activations_per_gpu();
        let time = 2.0 * (path.hop + sent / path.rate);
        let detail = format!("{} to the next stage and back", bytes(sent));
        Some(Exchange { dimension: "pipeline", path, time, detail })
    }

    fn data(&self) -> Option<Exchange> {
        let path = self.paths.of_ring(self.sequence_width(), self.parallel.data)?;
        let cuts = parts(self.parallel.tensor)
            * parts(self.parallel.pipeline)
            * parts(self.parallel.expert);
        let gradients = self.model.parameters as f64 * BF16 / cuts;
        let time = path.ring(parts(self.parallel.data), gradients, 2.0);
        let detail = format!("an all-reduce of {} of gradients", bytes(gradients));
        Some(Exchange { dimension: "data", path, time, detail })
    }
}

pub fn seconds(time: f64) -> String {
    if time >= 1.0 { format!("{time:.2}s") } else { format!("{:.1}ms", time * 1e3) }
}

fn bytes(amount: f64) -> String {
    if amount >= 1e9 { format!("{:.1}GB", amount / 1e9) } else { format!("{:.0}MB", amount / 1e6) }
}
