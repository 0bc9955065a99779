//! The command-line interface, with one file per command. Disk, terminal and environment access
//! belongs here, not in the compiler core.
#![allow(clippy::disallowed_methods, reason = "the CLI performs I/O")]

mod annotations;
mod build;
mod capacity;
mod check;
mod diff;
mod doc;
mod eval;
mod explain;
mod export;
mod fit;
mod fix;
mod fmt;
mod graph;
mod help;
mod images;
mod import;
mod job;
mod line;
mod lock;
mod mv;
mod new;
mod output;
pub mod render;
mod replan;
mod review;
mod rollout;
mod sides;
mod skipped;
mod test;
mod tips;
mod topo;
mod upgrade;
mod verify;
mod why;
mod writing;

use std::fmt::Display;
use std::path::{Path, PathBuf};

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use serde::Serialize;

use crate::app::compiling::{Color, CompileArgs, Format, options, passed_strings, progress};

/// Exit code of a usage or I/O error.
pub const FAILED: i32 = 2;

#[derive(Parser)]
#[command(
    name = "aic",
    version,
    max_term_width = 100,
    about = "Compile a GPU cluster design into Kubernetes, host and switch configuration"
)]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Run the command in this directory.
    #[arg(short = 'C', global = true, value_name = "DIR", display_order = 100)]
    directory: Option<PathBuf>,
}

#[derive(Subcommand)]
enum Command {
    /// Check a design and generate its bundle.
    Build(build::Arguments),
    /// Simulate pod placement and show resource usage.
    Capacity(capacity::Arguments),
    /// Show how many GPUs a language model needs for serving.
    Fit(fit::Arguments),
    /// Check a design or Kubernetes manifests for errors.
    Check(check::Arguments),
    /// Generate offline HTML documentation for aic and your design.
    Doc(doc::Arguments),
    /// Evaluate an expression against a design and its plan.
    Eval(eval::Arguments),
    /// Explain a rule, field, product or guide, or search the manual.
    Explain(explain::Arguments),
    /// Print a shell completion script.
    Completions {
        /// Shell to generate completions for.
        shell: clap_complete::Shell,
    },
    /// Generate man pages.
    Man {
        /// Output directory.
        dir: std::path::PathBuf,
    },
    /// Show how a change affects the cluster, its objects and running workloads.
    Diff(diff::Arguments),
    /// Review a pull request: checks, tests, bundles and the changes to every site.
    Review(review::Arguments),
    /// Format design files without changing their meaning.
    Fmt(fmt::Arguments),
    /// Create a directory with a working example design.
    New(new::Arguments),
    /// Create a design from a running cluster, an inventory or a cable list.
    Import(import::Arguments),
    /// Export fabrics to NetBox, Graphviz or containerlab.
    Export(export::Arguments),
    /// Draw a fabric, racks or a system as SVG.
    Graph(graph::Arguments),
    /// Print the rollout steps for a change, with host batches, checks and rollback.
    Rollout(rollout::Arguments),
    /// Compare a real cluster with its design, using the output of tests and tools.
    Verify(verify::Arguments),
    /// Run a project's tests.
    Test(test::Arguments),
    /// Show the bundle output that a declaration generates.
    Trace(why::Arguments),
    /// Show the design line that a bundle field comes from.
    Why(why::Arguments),
    /// Print one run of a job, for `kubectl create -f -`.
    Job(job::Arguments),
    /// List the bundle's container images and their names in your registry mirror.
    Images(images::Arguments),
    /// Show the connections between a host's devices, like `nvidia-smi topo -m`.
    Topo(topo::Arguments),
    /// Record names, rack positions, addresses and cabling for later builds.
    Lock(lock::Arguments),
    /// Rename a rack, host, fabric or network in the design and lock file, keeping node names.
    Mv(mv::Arguments),
    /// Allow locked assignments to change, and show the work required.
    Replan(replan::Arguments),
    /// Run the language server on standard input and output.
    Lsp {
        /// Has no effect. Many LSP clients pass this flag.
        #[arg(long, hide = true)]
        stdio: bool,
    },
    /// Print the schema of all declaration kinds and fields.
    Schema {
        /// Print the Markdown reference instead of JSON.
        #[arg(long)]
        markdown: bool,
    },
}

/// Parses the command line, runs the command and returns the exit code.
pub fn main() -> i32 {
    let words = line::with_command_first(std::env::args_os().collect());
    let command = || Cli::command().mut_subcommands(line::with_output_options);
    let matches = command().try_get_matches_from(&words);
    if let Some(note) = matches.as_ref().ok().and_then(line::unused_format) {
        notify!("{note}");
    }

    let cli = match matches.and_then(|matches| Cli::from_arg_matches(&matches)) {
        Ok(cli) => cli,
        Err(error) => {
            // Build the grouped help only when it may be shown.
            let mut error = help::with_grouped_help(command())
                .try_get_matches_from(&words)
                .err()
                .unwrap_or(error);
            tips::add_to(&mut error);

            let code = if error.use_stderr() { FAILED } else { 0 };
            let _ = error.print();
            return code;
        }
    };
    let entered =
        cli.directory.as_deref().map(|dir| std::env::set_current_dir(dir).map_err(path_error(dir)));
    entered.transpose().and_then(|_| run(cli.command)).unwrap_or_else(|message| {
        notify!("aic: {message}");
        FAILED
    })
}

fn run(command: Command) -> Result<i32, String> {
    match command {
        Command::Build(arguments) => build::run(&arguments),
        Command::Capacity(arguments) => capacity::run(&arguments),
        Command::Fit(arguments) => fit::run(&arguments),
        Command::Export(arguments) => export::run(&arguments),
        Command::Job(arguments) => job::run(&arguments),
        Command::Images(arguments) => images::run(&arguments),
        Command::Graph(arguments) => graph::run(&arguments),
        Command::Topo(arguments) => topo::run(&arguments),
        Command::Lock(arguments) => lock::run(&arguments),
        Command::Mv(arguments) => mv::run(&arguments),
        Command::Replan(arguments) => replan::run(&arguments),
        Command::Lsp { .. } => crate::app::lsp::run(),
        Command::Diff(arguments) => diff::run(&arguments),
        Command::Review(arguments) => review::run(&arguments),
        Command::Rollout(arguments) => rollout::run(&arguments),
        Command::Verify(arguments) => verify::run(&arguments),
        Command::Test(arguments) => test::run(&arguments),
        Command::Trace(arguments) => why::trace(&arguments),
        Command::Why(arguments) => why::why(&arguments),
        Command::Fmt(arguments) => fmt::run(&arguments),
        Command::Completions { shell } => completions(shell),
        Command::Man { dir } => write_man_pages(&dir),
        Command::Import(arguments) => import::run(&arguments),
        Command::New(arguments) => new::run(&arguments),
        Command::Check(arguments) => check::run(&arguments),
        Command::Doc(arguments) => doc::run(&arguments),
        Command::Eval(arguments) => eval::run(&arguments),
        Command::Explain(arguments) => explain::run(&arguments),
        Command::Schema { markdown: false } => print_json(&crate::language::design::print::json()),
        Command::Schema { markdown: true } => {
            print_line(crate::language::design::print::markdown().trim_end())
        }
    }
}

fn completions(shell: clap_complete::Shell) -> Result<i32, String> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Cli::command(), "aic", &mut script);
    print_with(|out| out.write_all(&script))
}

fn write_man_pages(dir: &Path) -> Result<i32, String> {
    let staged = tempfile::tempdir().map_err(path_error(dir))?;
    clap_mangen::generate_to(Cli::command(), &staged).map_err(path_error(dir))?;

    let mut pages = Vec::new();
    for entry in std::fs::read_dir(&staged).map_err(path_error(dir))?.flatten() {
        pages.push((dir.join(entry.file_name()), crate::support::disk::read(&entry.path())?));
    }
    output::write_all(&Vec::from_iter(pages.iter().map(|(path, text)| (path.clone(), &**text))))?;
    Ok(0)
}

/// Returns a function that prefixes an error with `path`.
fn path_error<E: Display>(path: &Path) -> impl Fn(E) -> String {
    move |error| format!("{}: {error}", path.display())
}

/// Returns a directory's entries in sorted order.
fn paths_in(folder: &Path) -> Result<Vec<PathBuf>, String> {
    let entries = std::fs::read_dir(folder).map_err(path_error(folder))?;
    let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    paths.sort();
    Ok(paths)
}

fn print_json(value: &impl Serialize) -> Result<i32, String> {
    print_line(&serde_json::to_string_pretty(value).map_err(|e| e.to_string())?)
}

/// Prints a line to standard output. A closed pipe is not an error.
pub fn print_line(text: &str) -> Result<i32, String> {
    print_with(|out| writeln!(out, "{text}"))
}

/// Streams the output of `make` to standard output.
pub fn print_with(
    make: impl FnOnce(&mut dyn std::io::Write) -> std::io::Result<()>,
) -> Result<i32, String> {
    match make(&mut std::io::stdout().lock()) {
        Ok(()) => Ok(0),
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(0),
        Err(error) => Err(format!("cannot write to standard output: {error}")),
    }
}
