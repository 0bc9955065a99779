//! Derives the container of a vLLM or SGLang server. Explicit fields and options take precedence.

use super::Reader;
use super::needs::Missing;
use super::server::Server;
use crate::language::design::define::Source;
use crate::language::design::devices::Gpus;
use crate::language::design::model_fit::{Verdict, fraction_for, visible_memory};
use crate::language::design::{
    Design, Engine, GpuVendor, Inference, ServedPort, Workload, WorkloadKind, gpu_choice,
};
use crate::support::base::compact::Order as _;
use crate::support::base::{Diagnostic, Quantity};

pub(super) fn complete(design: &Design, workload: &mut Workload, r: &Reader<'_, '_>) {
    let WorkloadKind::Inference(inference) = &mut workload.kind else { return };
    inference.engine = inference.engine.or(inference.model.as_ref().map(|_| Engine::Vllm));
    let Some(engine) = inference.engine else { return };
    let ports = &mut inference.served.ports;
    if ports.is_empty() {
        ports.push(ServedPort {
            number: 8000,
            name: "http".into(),
            key: "port.http".into(),
            ..r.default_group()
        });
    }
    ports.order_by_key(|port| port.name != "http");
    ports[0].health.get_or_insert_with(|| "/health".into());
    let inference = inference.clone();
    if workload.image.is_empty()
        && let Some(pool) = design.pool_of(workload)
    {
        let record = engine.record();
        match (design.gpu_vendor(&design.pools[pool]), record.rocm_image) {
            // Another rule reports a pool without GPUs, so the image must not be missed too.
            (Some(GpuVendor::Nvidia) | None, _) => workload.image = record.image.into(),
            (Some(GpuVendor::Amd), Some(image)) => workload.image = image.into(),
            _ => r.require(&[Missing::field("image")]),
        }
    }

    let server = Server::resolve(design, workload, &inference, engine);
    server.set_limits(workload, r.says("ephemeral"));
    if workload.command.is_empty() {
        if workload.args.is_empty() && !r.says("model") {
            r.require(&[Missing::field("model")]);
        }
        set_command(workload, &inference, engine, &server);
        take_host_memory(design, workload, engine, r.says("memory"));
        workload.args.extend(share_option(design, workload, &inference, engine));
    } else if let Some(span) = workload.at.set("context") {
        let message =
            format!("`context` has no effect, because workload `{}` sets `command`", workload.name);
        let help = format!("add `{}` to the command, or remove `command`", engine.context_option());
        r.lang.error(Diagnostic::error("AIC1022", message).at(span, "set here").help(help));
    }
    server.set_environment(workload);
}

/// The options that the design writes into `args`.
struct Stated<'a> {
    args: &'a [String],
    /// The arguments, split at `=`.
    words: Vec<&'a str>,
}

impl<'a> Stated<'a> {
    fn new(args: &'a [String]) -> Self {
        Self { args, words: args.iter().flat_map(|arg| arg.split('=')).collect() }
    }

    fn has(&self, names: &[&str]) -> bool {
        self.args.iter().any(|arg| names.contains(&&*option_name(arg).replace('_', "-")))
    }

    fn has_model(&self) -> bool {
        self.has(&["--model", "--model-path"])
            || self.args.first().is_some_and(|arg| !arg.starts_with('-'))
    }

    /// The value of `--model`, or else the first word.
    fn model(&self) -> Option<&'a str> {
        if let Some(pair) = self.words.windows(2).find(|pair| pair[0] == "--model") {
            return Some(pair[1]);
        }

        let first = *self.words.first()?;
        self.has_model().then_some(first)
    }

    fn degree(&self, names: &[&str]) -> Option<i64> {
        let mut pairs = self.words.windows(2);
        let pair = pairs.find(|pair| names.contains(&&*pair[0].replace('_', "-")))?;
        pair[1].parse().ok().filter(|degree| *degree > 0)
    }
}

fn option_name(option: &str) -> &str {
    option.split('=').next().unwrap_or(option)
}

fn set_command(workload: &mut Workload, inference: &Inference, engine: Engine, server: &Server) {
    workload.command = engine.record().command.split(' ').map(str::to_owned).collect();
    let stated = Stated::new(&workload.args);

    let model = match &inference.model {
        Some(model) if !stated.has_model() => Some(match engine {
            Engine::Vllm => model.hub.clone(),
            Engine::Sglang => format!("--model-path={}", model.hub),
        }),
        _ => None,
    };

    let mut options = server.options(workload);
    options.extend(missing_degrees(workload, inference, &stated));
    options.extend(expert_option(inference, engine, &stated, &options));
    options.retain(|option| !stated.has(&[option_name(option)]));

    if let Some(hub) = model.as_deref().or(stated.model())
        && !stated.has(&["--served-model-name"])
    {
        options.extend(server.names(hub));
    }
    workload.args = model.into_iter().chain(workload.args.drain(..)).chain(options).collect();
}

/// If `args` sets one degree of parallelism, another degree uses the remaining GPUs.
fn missing_degrees(workload: &Workload, inference: &Inference, stated: &Stated) -> Vec<String> {
    let kinds = [Engine::TENSOR, Engine::PIPELINE, Engine::DATA];
    let (given, other) = match kinds.map(|names| stated.has(names)) {
        [false, false, false] => return parallel_options(workload, inference),
        [true, false, false] => (Engine::TENSOR, Engine::PIPELINE),
        [false, true, false] => (Engine::PIPELINE, Engine::TENSOR),
        [false, false, true] => (Engine::DATA, Engine::TENSOR),
        _ => return Vec::new(),
    };

    let Some(degree) = stated.degree(given) else { return Vec::new() };
    let rest = workload.gpus.saturating_mul(workload.nodes) / degree;
    Vec::from_iter((rest > 1).then(|| format!("{}={rest}", other[0])))
}

/// Turns on expert parallelism if the design asks for it or the model's experts need it.
fn expert_option(
    inference: &Inference,
    engine: Engine,
    stated: &Stated,
    derived: &[String],
) -> Option<String> {
    if stated.has(Engine::EXPERT) || stated.has(Engine::ALL_EXPERTS) {
        return None;
    }

    let degree = |names: &[&str]| {
        let value =
            derived.iter().find_map(|option| option.strip_prefix(names[0])?[1..].parse().ok());
        stated.degree(names).or(value).unwrap_or(1)
    };
    let data = if engine == Engine::Vllm { degree(Engine::DATA) } else { 1 };
    let ranks = degree(Engine::TENSOR).saturating_mul(data);

    let least = inference.model.as_ref().map_or(1, |model| model.least_expert_parallelism(ranks));
    let groups = inference.parallel.as_ref().map_or(1, |parallel| parallel.expert).max(least);
    (groups > 1).then(|| match engine {
        Engine::Vllm => Engine::ALL_EXPERTS[0].to_owned(),
        Engine::Sglang => format!("{}={groups}", Engine::EXPERT[0]),
    })
}

fn parallel_options(workload: &Workload, inference: &Inference) -> Vec<String> {
    // A server uses only one of its MIG instances.
    let gpus = if workload.slice.is_some() { 1 } else { workload.gpus };
    let (tensor, pipeline) = match &inference.model {
        Some(model) => model.parallelism(gpus, workload.nodes),
        None => (gpus, workload.nodes),
    };

    let degrees = match &inference.parallel {
        None => [tensor, pipeline, 1],
        Some(parallel) => {
            // The engines divide the experts between GPUs that another degree has already counted.
            let all_gpus = workload.gpus.saturating_mul(workload.nodes);
            let rest = (all_gpus / parallel.dense().max(1)).clamp(1, parallel.expert.max(1));
            [parallel.tensor.saturating_mul(rest), parallel.pipeline, parallel.data]
        }
    };

    let mut options = Vec::new();
    for (names, degree) in [Engine::TENSOR, Engine::PIPELINE, Engine::DATA].into_iter().zip(degrees)
    {
        if degree > 1 {
            options.push(format!("{}={degree}", names[0]));
        }
    }
    options
}

/// The part of a host's memory that servers take by default, if the GPU has none of its own.
const OF_SHARED_MEMORY: f64 = 0.75;

/// Derives the engine's option and the pod's request from one number, which the fit then reads.
fn take_host_memory(design: &Design, workload: &mut Workload, engine: Engine, has_memory: bool) {
    let Some(pool) = design.pool_of(workload).map(|id| &design.pools[id]) else { return };
    let Some(gpu) = design.gpu_models(pool).into_iter().find(|gpu| gpu.shared_memory) else {
        return;
    };
    if workload.uses_no_gpu() {
        return;
    }

    let total = visible_memory(gpu, None);
    let words = gpu_choice::words(workload);
    let option = words
        .windows(2)
        .rfind(|pair| Engine::MEMORY_FRACTION.contains(&&*pair[0].replace('_', "-")));
    let fraction = match option.map(|pair| pair[1].parse::<f64>()) {
        Some(Ok(stated)) if (0.0..=1.0).contains(&stated) => stated,
        Some(_) => return,
        None => {
            let default =
                OF_SHARED_MEMORY / Gpus::of(design, pool).map_or(1, Gpus::replicas) as f64;
            let fraction =
                workload.gpu_memory.map_or(default, |memory| memory.whole() as f64 / total);
            let fraction = (fraction * 1000.0).floor() / 1000.0;

            let name = Engine::MEMORY_FRACTION[usize::from(engine == Engine::Sglang)];
            workload.args.push(format!("{name}={fraction}"));
            fraction
        }
    };

    let gibibytes = (fraction * total / f64::from(1 << 30)).ceil() as i128;
    workload.gpu_memory.get_or_insert(Quantity::gibibytes(gibibytes << 30));
    if !has_memory {
        workload.memory = Quantity::gibibytes(8 << 30);
    }
}

/// The option that keeps a server within its share of a shared GPU.
fn share_option(
    design: &Design,
    workload: &Workload,
    inference: &Inference,
    engine: Engine,
) -> Option<String> {
    let pool = &design.pools[design.pool_of(workload)?];
    let gpus = Gpus::of(design, pool).filter(|gpus| gpus.replicas() > 1)?;
    let is_limit = |arg: &String| {
        let mut names = Engine::MEMORY_FRACTION.iter().chain(&[SGLANG_TOKENS]);
        names.any(|name| arg.replace('_', "-").starts_with(name))
    };
    if workload.uses_no_gpu() || workload.args.iter().any(is_limit) {
        return None;
    }

    let models =
        gpu_choice::models(design, workload, pool).unwrap_or_else(|| design.gpu_models(pool));
    let smallest = models.into_iter().min_by_key(|model| model.memory.value)?;
    let memory = gpus.memory(smallest, workload.mig_profile());
    let serving = inference
        .model
        .as_ref()
        .and_then(|model| gpu_choice::serving(workload, engine, model, memory));

    let fraction = fraction_for(memory.pods);
    match (engine, serving) {
        // AIC1023 reports this. A limit would stop a server that still has a GPU to itself.
        (_, Some(serving)) if serving.verdict() == Verdict::TooLarge => None,
        (Engine::Vllm, _) => Some(format!("{}={fraction}", Engine::MEMORY_FRACTION[0])),
        // SGLang takes its fraction of the free memory, which depends on the pods that started
        // earlier.
        (Engine::Sglang, Some(serving)) if serving.kv_tokens()[0] > 0 => {
            Some(format!("{SGLANG_TOKENS}={}", serving.kv_tokens()[0]))
        }
        (Engine::Sglang, _) => Some(format!("{}={fraction}", Engine::MEMORY_FRACTION[1])),
    }
}

/// The option that limits the KV cache of SGLang.
const SGLANG_TOKENS: &str = "--max-total-tokens";
