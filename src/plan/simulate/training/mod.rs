//! Estimates the time and the memory of a training job.

mod exchanges;

use super::ranks::{Job, Medium, Ranks, TCP_EFFICIENCY};
use crate::language::design::{Design, Gpu, Model, Offload, Parallel, Sharding, Workload};
use crate::plan::topology::Topology;
use crate::support::base::names::grouped;
use crate::support::base::quantity::to_f64;
pub use exchanges::seconds;

/// The planning value for a design that sets no sequence length.
const SEQUENCE: i64 = 4096;

/// The range of the estimate allows a utilization that is this much higher or lower.
const UNCERTAINTY: f64 = 0.5;

/// A step of a training job.
pub struct Step<'a> {
    model: &'a Model,
    parallel: Parallel,
    ranks: Ranks<'a>,
    gpus: i64,
    /// Achieved FLOPS per GPU.
    peak: f64,
    /// `None` if the ranks divide the batch, or if the length of a sequence is unknown.
    pub uneven_batch: Option<Batch>,
}

/// The sequences of one step, and the data-parallel ranks that share them.
#[derive(Clone, Copy)]
pub struct Batch {
    pub sequences: u64,
    pub ranks: u64,
}

impl Batch {
    /// The sequences for which a step has time, because all ranks wait for the fullest.
    pub fn padded(self) -> u64 {
        self.sequences.next_multiple_of(self.ranks)
    }
}

impl<'a> Step<'a> {
    /// `None` without a `model` block, or without the GPUs' rates in BF16 and in its precision.
    pub fn new(design: &'a Design, topology: &'a Topology, workload: &'a Workload) -> Option<Self> {
        let model = workload.model()?;
        let pool = design.pools.get(design.pool_of(workload)?)?;
        let gpu = gpu_of(design, workload)?;
        let peak = gpu.model_rate(model.precision)? * to_f64(model.efficiency.value);

        let gpus = workload.nodes.saturating_mul(workload.gpus);
        let replicas = Parallel { tensor: 1, pipeline: 1, data: gpus, context: 1, expert: 1 };
        let mut parallel = workload.parallel().cloned().unwrap_or(replicas);
        let per_sequence = Parallel { data: 1, ..parallel }.dense().max(1);

        // Expert ranks hold different tokens too, whether or not the stated `data` counts them.
        if parallel.expert > 1 && parallel.fits(gpus) {
            parallel.data = gpus / per_sequence;
        }

        let job = Job {
            gpus_per_pod: workload.gpus,
            uses_rdma: workload.rdma,
            place: Some(&workload.place),
        };
        let ranks = Ranks::new(design, topology, pool, pool.hosts[0], job)?;
        let batch = model.sequence.map(|length| Batch {
            sequences: model.tokens.unsigned_abs().div_ceil(length.unsigned_abs().max(1)),
            ranks: (gpus / per_sequence).unsigned_abs().max(1),
        });
        let uneven_batch = batch.filter(|batch| batch.padded() != batch.sequences);
        (gpus > 0 && peak > 0.0).then_some(Self {
            model,
            parallel,
            ranks,
            gpus,
            peak,
            uneven_batch,
        })
    }

    /// The forward pass is a third of the work.
    fn passes(&self) -> f64 {
        if self.model.recompute { 4.0 / 3.0 } else { 1.0 }
    }

    /// The tokens of a step if every rank had as many as the fullest.
    fn padded_tokens(&self) -> f64 {
        match self.uneven_batch {
            Some(batch) => batch.padded() as f64 * self.sequence() as f64,
            None => self.model.tokens as f64,
        }
    }

    fn sequence(&self) -> i64 {
        self.model.sequence.unwrap_or(SEQUENCE)
    }

    /// The seconds of computation. The operation count is that of github.com/mosaicml/llm-foundry,
    /// scripts/train/benchmarking.
    pub fn compute(&self) -> f64 {
        let Model { active, layers, hidden, .. } = *self.model;
        let attention = 12.0 * layers as f64 * hidden as f64 * self.sequence() as f64;
        let operations = (6.0 * active as f64 + attention) * self.passes();
        operations * self.padded_tokens() / (self.gpus as f64 * self.peak)
    }

    pub fn communication(&self) -> f64 {
        self.exchanges().fold(0.0, |all, exchange| all + exchange.time)
    }

    /// The utilization includes ordinary communication, but no step is faster than its traffic.
    pub fn seconds(&self) -> f64 {
        let exposed: f64 = self.exchanges().map(|exchange| exchange.exposed()).sum();
        (self.compute() + exposed).max(self.communication())
    }

    pub fn range(&self) -> [f64; 2] {
        [1.0 + UNCERTAINTY, 1.0 - UNCERTAINTY].map(|factor| self.seconds() / factor)
    }

    pub fn tokens_per_second(&self) -> f64 {
        self.model.tokens as f64 / self.seconds()
    }

    pub fn has_network(&self) -> bool {
        self.gpus == 1 || self.ranks.across(self.gpus).is_some()
    }

    pub fn compute_line(&self) -> String {
        let Model { active, layers, hidden, .. } = *self.model;
        format!(
            "compute: (6 × {:.3e} parameters + 12 × {layers} × {hidden} × {}){} × {:.3e} \
            tokens / ({} GPUs × {:.0} TFLOPS) = {}",
            active as f64,
            self.sequence(),
            if self.model.recompute { " × 4/3" } else { "" },
            self.padded_tokens(),
            self.gpus,
            self.peak / 1e12,
            seconds(self.compute())
        )
    }

    pub fn summary(&self) -> String {
        let [fastest, slowest] = self.range().map(seconds);
        let limit =
            if self.communication() > self.compute() { "communication" } else { "computation" };
        let tokens = grouped(self.tokens_per_second() as i128);
        format!(
            "{} per step ({fastest} to {slowest}), {tokens} tokens per second, limited by \
            {limit}",
            seconds(self.seconds())
        )
    }

    pub fn assumptions(&self) -> Vec<String> {
        let Model { precision, recompute, efficiency, .. } = self.model;
        let mut all = vec![format!(
            "assumes {}, {} recomputation, an `efficiency` of {efficiency} including ordinary \
            communication, and no failures",
            precision.to_string().to_uppercase(),
            if *recompute { "full" } else { "no" },
        )];
        if self.model.lora {
            all.push("assumes that LoRA takes as long as training all weights".into());
        }
        if self.model.sequence.is_none() {
            all.push(format!("assumes sequences of {SEQUENCE} tokens; set `model.sequence`"));
        }
        if self.model.active < self.model.parameters {
            all.push("assumes that the router spreads the tokens evenly over the experts".into());
        } else if self.model.base.as_ref().is_some_and(|base| base.moe) {
            all.push("assumes that every expert is active; set `model.active`".into());
        }
        if let Some(Batch { sequences, ranks }) = self.uneven_batch {
            all.push(format!(
                "includes idle time, because {ranks} ranks do not divide {sequences} sequences"
            ));
        }

        let medium = self.ranks.medium(1, self.gpus);
        if medium == Medium::NodeNetwork && self.has_network() {
            all.push(format!(
                "assumes that TCP reaches {:.0}% of the line rate and overlaps with no computation",
                TCP_EFFICIENCY * 100.0
            ));
        }
        if self.ranks.is_assumed() && medium != Medium::Direct {
            all.push(
                "assumes a guessed PCIe tree; declare the links that `lspci -tv` shows".into(),
            );
        }
        if !self.has_network() && medium < Medium::Fabric {
            all.push(
                "not checked: communication, because the links between the GPUs have no rate"
                    .into(),
            );
        } else if !self.has_network() {
            all.push(
                "not checked: communication, because the design has no network between the \
                hosts"
                    .into(),
            );
        }
        all
    }
}

/// The bytes of weights, gradients and optimizer state on each GPU.
pub fn state(workload: &Workload, model: &Model, sharding: Sharding) -> [f64; 3] {
    let gpus = workload.nodes as f64 * workload.gpus.max(1) as f64;
    let replica = workload.parallel().map_or(1.0, |parallel| {
        parallel.tensor as f64 * parallel.pipeline as f64 * parallel.expert as f64
    });
    let stage = match sharding {
        Sharding::None => 0,
        Sharding::Zero1 => 1,
        Sharding::Zero2 => 2,
        Sharding::Zero3 | Sharding::Fsdp => 3,
    };

    let frozen = model.base.as_ref().map_or(2.0, |base| base.dtype.bytes());
    let [weights, gradients, optimizer] = match model.offload {
        Offload::All => [0.0; 3],
        _ if model.lora => [frozen, 0.0, 0.0],
        Offload::Optimizer => [2.0, 0.0, 0.0],
        Offload::None => [2.0, 2.0, model.optimizer_bytes as f64],
    };

    [(weights, 3), (gradients, 2), (optimizer, 1)].map(|(bytes, sharded_from)| {
        let shards = if stage >= sharded_from { gpus } else { replica.min(gpus) };
        model.parameters as f64 * bytes / shards
    })
}

/// The field that a job's GPUs lack for an estimate.
pub(crate) fn missing_rate(design: &Design, workload: &Workload) -> String {
    let has_bf16 = gpu_of(design, workload).is_some_and(|gpu| gpu.bf16().is_some());
    match workload.model() {
        Some(model) if has_bf16 => format!("flops.{}", model.precision),
        _ => "flops.bf16".into(),
    }
}

fn gpu_of<'a>(design: &'a Design, workload: &Workload) -> Option<&'a Gpu> {
    let pool = design.pools.get(design.pool_of(workload)?)?;
    Some(design.hosts[*pool.hosts.first()?].system.gpu_model()?)
}
