//! `aic fit`: the GPU counts on which a model can be served.

use std::path::{Path, PathBuf};

use clap::Args;
use serde::Serialize;

use super::capacity::serving;
use super::options::{compile, options, single_target};
use super::{CompileArgs, Format, check, print_json, print_line};
use crate::generate::Compilation;
use crate::language::design::devices::Gpus;
use crate::language::design::model_fit::{
    Serving, Verdict, gib, missing_capability, visible_memory,
};
use crate::language::design::{DataType, Engine, FormFactor, Gpu, LanguageModel, Load};
use crate::language::elaborate::checkpoint::Directory;
use crate::language::elaborate::models_and_gpus;
use crate::language::lang::{Lang, Options};
use crate::plan::simulate::ranks;
use crate::plan::simulate::serving::{Servers, Speed, pcie_ring};
use crate::support::base::compact::map_of;
use crate::support::base::names::{grouped, nearest};

#[derive(Args)]
pub struct Arguments {
    /// Model name, such as `qwen3_32b` or `Qwen/Qwen3-32B-FP8`, or a checkpoint directory.
    model: String,
    /// GPU from the library, in nodes with 8 GPUs. Defaults to the pools of the design.
    #[arg(long)]
    gpu: Option<String>,
    /// Context length in tokens, such as 32768 or 32K. Defaults to the model's maximum.
    #[arg(long, value_name = "N", value_parser = token_count)]
    context: Option<i64>,
    /// Estimate the speed of one replica with this many concurrent requests.
    #[arg(long, value_name = "N", value_parser = token_count, requires_all = ["input", "output"])]
    requests: Option<i64>,
    /// Input tokens per request, for `--requests`.
    #[arg(long, value_name = "N", value_parser = token_count, requires = "requests")]
    input: Option<i64>,
    /// Output tokens per request, for `--requests`.
    #[arg(long, value_name = "N", value_parser = token_count, requires = "requests")]
    output: Option<i64>,
    /// Design that declares the pools and your own models.
    #[arg(long, value_name = "FILE")]
    design: Option<PathBuf>,
    #[command(flatten)]
    common: CompileArgs,
}

impl Arguments {
    fn load(&self) -> Option<Load> {
        Some(Load { requests: self.requests?, input: self.input?, output: self.output? })
    }
}

#[derive(Serialize)]
struct Table {
    gpu: String,
    pool: Option<String>,
    /// The compute capability that vLLM needs, if the GPU is too old.
    missing_capability: Option<&'static str>,
    sizes: Vec<Row>,
}

#[derive(Serialize)]
struct Row {
    gpus: i64,
    tensor: i64,
    pipeline: i64,
    /// Whether vLLM needs `--enable-expert-parallel`.
    expert_parallel: bool,
    fits: &'static str,
    weight_bytes_per_gpu: u64,
    /// `None` if only the size of the weights is known.
    kv_tokens: Option<[i64; 2]>,
    shorter_context: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "serialize_speed")]
    speed: Option<Speed>,
}

fn serialize_speed<S: serde::Serializer>(speed: &Option<Speed>, out: S) -> Result<S::Ok, S::Error> {
    speed.as_ref().map(serving::speed_json).serialize(out)
}

pub fn run(arguments: &Arguments) -> Result<i32, String> {
    if arguments.gpu.is_some() && arguments.design.is_none() {
        let sources = map_of([("fit.aic".to_owned(), "use std".to_owned())]);
        return print(
            arguments,
            &Lang::elaborate(&sources, "fit.aic", Options::default(), false),
            None,
        );
    }
    let target = single_target(arguments.design.as_deref())
        .map_err(|error| format!("{error}; use `--gpu` to run without a design"))?;
    let compilation = compile(&target, &arguments.common)?;
    let lang =
        Lang::elaborate(&target.disk, &target.entry, options(&target, &arguments.common)?, false);
    // Rule errors do not matter here: the user may be fixing a model that does not fit.
    if compilation.diagnostics.iter().any(|diagnostic| {
        diagnostic.severity == crate::support::base::Severity::Error
            && crate::rules::find(diagnostic.code).is_none()
            // With `--gpu`, a file that declares only models needs no cluster.
            && !(diagnostic.code == "AIC0119" && arguments.gpu.is_some())
    }) {
        drop(lang);
        check::report(&[(target, compilation)], &arguments.common)?;
        return Ok(1);
    }
    print(arguments, &lang, Some(&compilation))
}

/// Parses a context length. As in vLLM, `k` means 1,000 and `K` means 1,024.
fn token_count(text: &str) -> Result<i64, String> {
    let units = [("k", 1000), ("K", 1 << 10), ("m", 1_000_000), ("M", 1 << 20), ("", 1)];
    let count = units.into_iter().find_map(|(suffix, factor)| {
        text.strip_suffix(suffix)?.parse::<i64>().ok()?.checked_mul(factor)
    });
    count
        .filter(|count| (1..1 << 32).contains(count))
        .ok_or_else(|| "expected a positive number below 2^32, such as 32768 or 32K".to_owned())
}

fn unknown(kind: &str, name: &str, known: Vec<&str>) -> String {
    let wanted = name.to_lowercase();
    let mut like: Vec<&str> =
        known.iter().copied().filter(|other| other.to_lowercase().contains(&wanted)).collect();
    if like.is_empty() {
        like.extend(nearest(name, known.iter().copied()));
    }
    let like: Vec<String> = like.iter().map(|other| format!("`{other}`")).collect();
    match like.is_empty() {
        true => format!(
            "unknown {kind} `{name}`; use one of {}",
            crate::support::base::names::choices_for(name, &known)
        ),
        false => format!(
            "unknown {kind} `{name}`; did you mean {}?",
            crate::support::base::names::list_of(&like, "or")
        ),
    }
}

fn print(arguments: &Arguments, lang: &Lang, c: Option<&Compilation>) -> Result<i32, String> {
    let (models, gpus) = models_and_gpus(lang);
    let model = find_model(&arguments.model, &models, lang)?;

    let missing = model.missing_field().map(|field| format!("its `{field}` is unknown"));
    if let Some(reason) = model.doubt().or(missing)
        && !model.has_only_size()
    {
        // The index gives the size of the weights, whatever their architecture is.
        let next_step = match model.doubt() {
            Some(_) => {
                "; to check the weights alone, pass a directory that also has the checkpoint's \
                `model.safetensors.index.json`"
            }
            None => "",
        };
        return Err(format!("{} was not checked, because {reason}{next_step}", model.hub));
    }
    if arguments.context > Some(model.context) {
        notify!("note: a context above {} tokens needs RoPE scaling", model.context);
    }
    let model = LanguageModel { context: arguments.context.unwrap_or(model.context), ..model };

    let tables = match &arguments.gpu {
        Some(name) => {
            // Without a server, it is unknown whether bridges link the cards.
            let gpu = find_gpu(name, &gpus)?;
            let ring = |count| match count > 1 && gpu.form_factor == Some(FormFactor::Pcie) {
                true => {
                    Err("the rate over PCIe depends on the server; omit `--gpu` in a project"
                        .into())
                }
                false => Ok(None),
            };
            vec![table(&model, gpu, 8, i64::MAX).with_speeds(&model, gpu, arguments.load(), ring)]
        }
        None => c.map_or(Vec::new(), |c| pool_tables(&model, c, arguments.load())),
    };
    if tables.is_empty() {
        return Err("the design has no pool with whole GPUs; use `--gpu`".into());
    }

    if matches!(arguments.common.format, Format::Json) {
        print_json(
            &serde_json::json!({ "model": model.hub, "context": model.context, "gpus": tables }),
        )?;
    } else {
        print_line(&heading(&model))?;
        for table in &tables {
            print_line(&table.text())?;
        }
    }

    let mut rows = tables.iter().flat_map(|table| &table.sizes);
    Ok(rows.all(|row| row.fits == "no").into())
}

/// Finds a model by its declared name, by the path of its checkpoint, or by its name on the Hub.
fn find_model(name: &str, models: &[LanguageModel], lang: &Lang) -> Result<LanguageModel, String> {
    let is_declared = models.iter().any(|model| model.name == name);
    let local = if is_declared { None } else { checkpoint(Path::new(name))? };
    if let Some(model) = local.or_else(|| LanguageModel::find(models, name)) {
        return Ok(model);
    }

    let faults = lang.reported().into_iter().filter(|fault| fault.code == "AIC1022");
    let faults = String::from_iter(faults.map(|fault| format!("{}\n", fault.message)));
    if !faults.is_empty() {
        return Err(format!("a model of the design is invalid: {}", faults.trim_end()));
    }

    let known =
        models.iter().map(|model| if name.contains('/') { &*model.hub } else { &model.name });
    Err(format!(
        "{}\nTo size another model, pass the directory of its checkpoint. It needs only \
        config.json and, if there is one, model.safetensors.index.json.",
        unknown("model", name, known.collect())
    ))
}

fn find_gpu<'a>(name: &str, gpus: &'a [Gpu]) -> Result<&'a Gpu, String> {
    let found = gpus.iter().find(|gpu| gpu.name.eq_ignore_ascii_case(name));
    found.ok_or_else(|| unknown("GPU", name, gpus.iter().map(|gpu| &*gpu.name).collect()))
}

fn heading(model: &LanguageModel) -> String {
    let (name, weights) = (&model.hub, gib(model.weights(model.dtype)));
    match model.doubt() {
        Some(reason) => format!(
            "{name} on vLLM: {weights} of weights\nThe KV cache was not checked, because {reason}."
        ),
        None => format!(
            "{name} on vLLM: {weights} of {} weights, context of {} tokens",
            model.dtype,
            grouped(model.context.into())
        ),
    }
}

/// The model in a directory or in a `config.json`, if the path exists.
fn checkpoint(path: &Path) -> Result<Option<LanguageModel>, String> {
    let (directory, config) = match path.file_name() {
        _ if path.is_dir() => (path, "config.json".into()),
        Some(name) if path.is_file() => (path.parent().unwrap_or(path), name.to_string_lossy()),
        _ => return Ok(None),
    };

    let entries = Path::new(".").join(directory).read_dir().into_iter().flatten().flatten();
    let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
    let names = if config == "config.json" { names.collect() } else { Vec::new() };

    let read = |name: &str, limit| {
        let file = directory.join(name);
        crate::support::disk::read_start(&file, limit)
            .map_err(|error| format!("{}: {error}", file.display()))
    };
    let model = Directory { names, read: &read }.model(&config)?;
    Ok(Some(LanguageModel { hub: path.display().to_string(), ..model }))
}

fn pool_tables(model: &LanguageModel, c: &Compilation, load: Option<Load>) -> Vec<Table> {
    let design = &c.design;
    let mut tables = Vec::new();
    for pool in design.pools.iter().filter(|pool| {
        pool.gpu.as_ref().is_some_and(|gpu| gpu.mig.is_none() && gpu.partition.is_none())
    }) {
        if Gpus::of(design, pool).is_some_and(|gpus| gpus.replicas() > 1) {
            notify!(
                "note: pool `{}` shares its GPUs, but its table is for whole GPUs; to check a \
                share, declare the workload and run `aic check`",
                pool.name
            );
        }

        for gpu in design.gpu_models(pool) {
            if gpu.product.is_assumed() {
                notify!("note: the memory of GPU `{}` is assumed", gpu.name);
            }
            let systems =
                pool.hosts.iter().map(|host| &design.hosts[*host].system).filter(|system| {
                    system.gpu_model().is_some_and(|other| other.name == gpu.name)
                });
            let counts = systems.map(|system| system.gpus().count() as i64);
            let ring = |count| pcie_ring(design, &c.topology, pool, gpu, count);
            let sizes = table(model, gpu, counts.clone().max().unwrap_or(1), counts.sum());
            tables.push(Table {
                pool: Some(pool.name.clone()),
                ..sizes.with_speeds(model, gpu, load, ring)
            });
        }
    }
    tables
}

/// Lists the sizes within one node, and larger sizes until one fits.
fn table(model: &LanguageModel, gpu: &Gpu, per_node: i64, total: i64) -> Table {
    let dtype = if model.dtype == DataType::Bf16 { DataType::Fp16 } else { model.dtype };
    let missing_capability = missing_capability(gpu, Engine::Vllm, dtype);

    let mut sizes: Vec<Row> = Vec::new();
    for size in Serving::new(model, visible_memory(gpu, None)).sizes(per_node) {
        let gpus = size.tensor * size.pipeline;
        if gpus > total || gpus > per_node && sizes.iter().any(|row| row.fits == "yes") {
            break;
        }

        let fits = match size.verdict() {
            _ if missing_capability.is_some() => "no",
            _ if model.has_only_size() && size.kv_memory()[1] > 0.0 => "maybe",
            _ if model.has_only_size() => "no",
            Verdict::Fits => "yes",
            Verdict::Uncertain => "maybe",
            Verdict::TooLarge => "no",
        };

        let may_shorten = fits != "yes" && !model.has_only_size() && missing_capability.is_none();
        sizes.push(Row {
            speed: None,
            gpus,
            tensor: size.tensor,
            pipeline: size.pipeline,
            expert_parallel: !model.can_slice_experts(size.tensor),
            fits,
            weight_bytes_per_gpu: size.weights() as u64,
            kv_tokens: (!model.has_only_size()).then(|| size.kv_tokens()),
            shorter_context: if may_shorten { size.shorter_context() } else { None },
        });
    }

    Table { gpu: gpu.name.clone(), pool: None, missing_capability, sizes }
}

impl Table {
    fn with_speeds(
        mut self,
        model: &LanguageModel,
        gpu: &Gpu,
        load: Option<Load>,
        ring: impl Fn(i64) -> Result<Option<ranks::Path>, String>,
    ) -> Self {
        let Some(load) = load else { return self };
        let one_gpu = Serving::new(model, visible_memory(gpu, None));

        for row in self.sizes.iter_mut().filter(|row| row.fits != "no") {
            let serving = Serving { tensor: row.tensor, pipeline: row.pipeline, ..one_gpu };
            let servers = |ring| Servers {
                serving,
                gpu,
                ring,
                replicas: 1,
                most_running: None,
                efficiency: None,
            };
            row.speed = Some(ring(row.tensor).and_then(|ring| servers(ring).speed(load)));
        }
        self
    }

    fn speeds_text(&self) -> String {
        let mut out = String::new();
        let mut common: Option<Vec<String>> = None;
        for row in &self.sizes {
            let Some(speed) = &row.speed else { continue };
            out += &format!("\n{:>6}  {}", row.gpus, serving::summary(speed));
            if let Ok(estimate) = speed {
                let assumptions = &estimate.assumptions;
                common
                    .get_or_insert_with(|| assumptions.clone())
                    .retain(|text| assumptions.contains(text));
            }
        }
        if out.is_empty() {
            return out;
        }

        out.extend(common.into_iter().flatten().map(|text| format!("\n  {text}")));
        format!("\n\n  GPUs  speed of one replica{out}")
    }
    fn text(&self) -> String {
        let mut out = format!("\n{}", self.gpu);
        if let Some(pool) = &self.pool {
            out += &format!(" in pool `{pool}`");
        }
        if let Some(needed) = self.missing_capability {
            out += &format!(" (too old: the vLLM image needs compute capability {needed})");
        }

        out += "\n  GPUs  tensor  pipeline  fits   weights/GPU  KV cache tokens";
        for row @ Row { gpus, tensor, pipeline, fits, .. } in &self.sizes {
            let tokens = match row.kv_tokens.map(|range| range.map(|tokens| grouped(tokens.into())))
            {
                None => "not checked".into(),
                Some([least, most]) if least == most => least,
                Some([least, most]) => format!("{least} to {most}"),
            };
            out += &format!(
                "\n{gpus:>6}{tensor:>8}{pipeline:>10}  {fits:<5}{:>13}  {tokens}",
                gib(row.weight_bytes_per_gpu as f64)
            );

            if row.expert_parallel {
                out += " (with --enable-expert-parallel)";
            }
            if let Some(tokens) = row.shorter_context {
                out += &format!(" (fits with --context {tokens})");
            }
        }

        out + &self.speeds_text()
    }
}
