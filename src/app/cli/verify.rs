//! `aic verify`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use clap::Args;

use super::check::{compile_valid, exit_code, report, verdict};
use super::options::{levels, single_target};
use super::{CompileArgs, Format, print_json, print_line, progress, render};
use crate::app::inputs;
use crate::generate::Compilation;
use crate::language::design::Addition;
use crate::observe::evidence::Observed;
use crate::observe::evidence::kubernetes::KubeNode;
use crate::observe::verify::{Options, Verification, html, verify};
use crate::rules::pipeline::Stage;
use crate::support::base::Severity;
use crate::support::base::compact::{IntoMap as _, Order as _, set_of};
use crate::support::base::names::{count_of, device, some_of};
use crate::support::base::{FileId, SourceMap, parallel, sheet};

#[derive(Args)]
pub struct Arguments {
    /// The design [default: cluster.aic], then the evidence: files, directories, or `-` for
    /// standard input.
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// Entry file of the design [default: cluster.aic]
    #[arg(long, value_name = "FILE")]
    design: Option<PathBuf>,
    /// Fail if a check has no usable evidence.
    #[arg(long)]
    complete: bool,
    /// Print the test runs that isolate a slow host.
    #[arg(long)]
    next: bool,
    /// Also write a printable report.
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    /// CSV file with the name of a device in the design and its real name in each row.
    #[arg(long, value_name = "FILE")]
    map: Option<PathBuf>,
    /// Measured seconds per training step of a workload (can be repeated).
    #[arg(long, value_name = "WORKLOAD=SECONDS")]
    step_time: Vec<String>,
    #[command(flatten)]
    common: CompileArgs,
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let common = &arguments.common;
    let design =
        arguments.paths.first().filter(|path| path.extension().is_some_and(|e| e == "aic"));
    if design.is_some() && arguments.design.is_some() {
        return Err("the design is named twice; remove the argument or --design".into());
    }
    let target = single_target(design.or(arguments.design.as_ref()).map(PathBuf::as_path))?;
    let mut c = match compile_valid(target.clone(), common)? {
        Ok(c) => c,
        Err(code) => return Ok(code),
    };
    let options = options(arguments, &c)?;
    let mut files = Files::new(&mut c, &arguments.paths[usize::from(design.is_some())..])?;
    let observed = files.read(&mut c)?;
    let (mut result, unknown) = (verify(&c, &observed, &options), files.unknown(&c, &observed));
    files.load_cited(&mut c, &result)?;
    c.diagnostics.clear();
    c.report(Stage::Command, result.diagnostics.clone(), &levels(&target, common)?);
    c.diagnostics.order_by_key(|d| std::cmp::Reverse(d.severity));
    let mut compilations = [(target, c)];
    compilations[0].0.disk.root = ".".into();
    let c = &compilations[0].1;
    if !result.has_results() {
        report(&compilations, common)?;
        return Err(no_evidence(c, &observed, &unknown));
    }
    if !unknown.is_empty() {
        result.remarks.push(format!(
            "{} with an unknown format: {}",
            count_of(unknown.len(), "file"),
            some_of(&unknown)
        ));
    }
    result.remarks.extend(observed.skipped.iter().cloned());
    if let Some(file) = &arguments.html {
        write_report(file, c, &result)?;
    }
    match common.format {
        _ if arguments.next && result.next.is_empty() => {
            _ = print_line("# No further tests are needed.")?
        }
        _ if arguments.next => {
            if !c.design.adds(Addition::AcceptanceTests) {
                return Err(format!("the bundle has no tests to run next; {ADD_TESTS}"));
            }
            let script = compilations[0].0.out.join("acceptance/run.sh").display().to_string();
            let script = crate::support::base::escape::shell_word(&script);
            let commands = result.next.iter().map(|test| format!("sh {script} {test}"));
            print_line(&Vec::from_iter(commands).join("\n"))?;
        }
        Format::Json => {
            let mut json = serde_json::json!(render::json([(&c.diagnostics[..], &c.sources)]));
            json["coverage"] = serde_json::json!(result.coverage);
            json["remarks"] = serde_json::json!(result.remarks);
            print_json(&json)?;
        }
        _ => super::check::report_from(Severity::Advice, &compilations, common)?,
    }
    if common.shows_status() && !arguments.next {
        print_line(&summary(&result, c))?;
    }
    // Freeing millions of values would only delay the exit.
    std::mem::forget(observed);
    Ok(exit_code(&compilations, common))
}

/// The evidence of a large cluster has more text than should be in memory at once. A regular file
/// is therefore dropped after it is parsed, and read again if a finding cites it.
struct Files(BTreeMap<FileId, PathBuf>);

impl Files {
    fn new(c: &mut Compilation, paths: &[PathBuf]) -> Result<Self, String> {
        let found = inputs::find(paths, inputs::Purpose::Evidence)?.into_iter();
        Ok(Self(found.map(|(path, _)| (c.sources.add(inputs::name(&path), ""), path)).into_map()))
    }

    fn read(&self, c: &mut Compilation) -> Result<Observed, String> {
        let size = |path: &Path| {
            let metadata = path.metadata().ok()?;
            (metadata.is_file() && !inputs::is_stdin(path)).then_some(metadata.len())
        };

        let all = Vec::from_iter(self.0.iter().map(|(id, path)| (*id, size(path))));
        let bar = Mutex::new(progress::Bar::new("reading evidence", all.len()));
        let read = |sources: &SourceMap, files: Vec<&(FileId, Option<u64>)>| {
            let parts = parallel::each(&files, 2, |(id, size)| {
                let text = inputs::contents(&self.0[id], inputs::Purpose::Evidence)?;
                let part = Observed::read_briefly(*id, &sources.get(*id).name, &text);
                if let Ok(mut bar) = bar.lock() {
                    bar.advance(1);
                }

                // A stream cannot be read again, so its text is kept.
                let stream_text = size.is_none().then_some(text);
                Ok::<_, String>((*id, (part, stream_text)))
            });
            parts.into_iter().collect::<Result<BTreeMap<_, _>, _>>()
        };

        // The large dumps and scans need the most temporary memory, so they come first. The other
        // files are merged in batches, so that their facts are never in memory twice.
        let is_large = |file: &&(FileId, Option<u64>)| file.1 > Some(1 << 20);
        let mut parts = read(&c.sources, all.iter().filter(is_large).collect())?;
        let mut observed = Observed::default();

        for (index, batch) in all.chunks(512).enumerate() {
            parts.extend(read(&c.sources, batch.iter().filter(|file| !is_large(file)).collect())?);
            for (id, (part, text)) in batch.iter().filter_map(|(id, _)| parts.remove_entry(id)) {
                if let Some(text) = text {
                    c.sources.fill(id, text.into());
                }
                observed = observed.merge(part);
            }
            if index == 0 {
                // Growing would copy the facts. Capacity that stays unused takes no memory.
                _ = observed.facts.try_reserve(observed.facts.len() * (all.len() / 512) * 2);
            }
        }

        Ok(observed)
    }

    /// The names of the files that have an unknown format.
    fn unknown(&self, c: &Compilation, observed: &Observed) -> Vec<String> {
        let known = set_of(observed.formats.iter().map(|(file, _)| file));
        let unknown = self.0.keys().filter(|id| !known.contains(id));
        unknown.map(|id| c.sources.get(*id).name.clone()).collect()
    }

    fn load_cited(&mut self, c: &mut Compilation, result: &Verification) -> Result<(), String> {
        for id in result.diagnostics.iter().flat_map(|d| &d.labels).map(|label| label.span.file) {
            if let Some(path) = self.0.remove(&id)
                && c.sources.get(id).text.is_empty()
            {
                c.sources.fill(id, inputs::contents(&path, inputs::Purpose::Evidence)?.into());
            }
        }
        Ok(())
    }
}

/// Explains why nothing could be verified. The usual cause is that the node names differ.
fn no_evidence(c: &Compilation, observed: &Observed, unknown_files: &[String]) -> String {
    let names = observed.of_kind("Node").map(|node| KubeNode(node).name());
    let nodes: Vec<String> = names.map(str::to_owned).collect();
    let (hosts, keys) = (&c.design.hosts, set_of(nodes.iter().map(|n| device(n))));
    let has_match = hosts.iter().any(|host| keys.contains(&device(&host.name)));
    let reason = match nodes.first().zip(hosts.iter().next()) {
        Some((node, host)) if !has_match => format!(
            "the Node names in the files, such as `{node}`, match no host name, such as `{}`; use \
            `--map` to match them",
            host.name
        ),
        _ if unknown_files.is_empty() && !observed.formats.is_empty() => {
            "the files have supported formats, but no check has all the values that it needs; add \
            the output of `nvidia-smi -q` or `amd-smi static` for each host"
                .to_owned()
        }
        _ => "run `aic explain docs/reference/formats.md` for the supported formats".to_owned(),
    };
    format!("no usable evidence for this design; {reason}")
}

fn options(arguments: &Arguments, c: &Compilation) -> Result<Options, String> {
    let mut options = Options { complete: arguments.complete, ..Options::default() };
    if let Some(file) = &arguments.map {
        let text = crate::support::disk::read(file)?;
        sheet::check_size(&text).map_err(|reason| format!("{} {reason}", file.display()))?;
        for row in sheet::rows(FileId(0), &text).iter() {
            if let (Some(from), Some(to)) = (row.get(0), row.get(1)) {
                options.names.push((from.text.clone(), to.text.clone()));
            }
        }
    }

    for pair in &arguments.step_time {
        let (name, seconds) = pair.split_once('=').unwrap_or((pair, ""));
        let name = crate::support::base::names::kubernetes_name(name);
        let seconds = match seconds.trim_end_matches('s').parse::<f64>() {
            Ok(seconds) if seconds.is_finite() && seconds > 0.0 => seconds,
            _ => return Err(format!("`--step-time` expects `WORKLOAD=SECONDS`, but got `{pair}`")),
        };

        let mut workloads = c.design.workloads.iter();
        if !workloads.any(|workload| workload.name == name && workload.training().is_some()) {
            return Err(format!("the design has no training workload `{name}`"));
        }
        options.step_times.push((name, seconds));
    }
    Ok(options)
}

fn write_report(file: &Path, c: &Compilation, result: &Verification) -> Result<(), String> {
    // An earlier report can be in a directory of evidence, which the command has read.
    let page = html::render(c, result);
    if file.metadata().is_ok_and(|file| file.len() > 0) {
        return super::output::replace_all(&[(file.to_owned(), &page)]);
    }
    super::output::write(file, &page)
}

const ADD_TESTS: &str = "add `acceptance` to `extras` to get `acceptance/run.sh`";

fn summary(result: &Verification, c: &Compilation) -> String {
    let rows = result.coverage.iter().map(|row| {
        format!(
            "  {:<26}{:>7} passed{:>7} failed{:>7} not checked{}\n",
            row.subject,
            row.passed,
            row.failed,
            row.not_checked,
            if row.not_checked > 0 { format!("  from {}", row.evidence) } else { String::new() }
        )
    });
    let lines: String =
        rows.chain(result.remarks.iter().map(|remark| format!("{remark}\n"))).collect();
    let open = match result.not_checked() {
        0 => String::new(),
        count if !c.design.adds(Addition::AcceptanceTests) => {
            format!("; no evidence for {}; {ADD_TESTS}", count_of(count, "planned check"))
        }
        count => format!(
            "; no evidence for {}; run `acceptance/run.sh` of the bundle to collect it",
            count_of(count, "planned check")
        ),
    };
    lines + &verdict(c) + &open
}
