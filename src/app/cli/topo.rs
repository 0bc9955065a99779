//! `aic topo`: predicts the output of `nvidia-smi topo -m` for a system.

use std::collections::BTreeMap;
use std::path::Path;

use clap::Args;

use super::options::{compile, compile_from, has_design};
use super::{CompileArgs, print_line};
use crate::generate::Compilation;
use crate::generate::project;
use crate::language::design::{Host, SystemRow};
use crate::language::lang::{Options, stdlib};
use crate::plan::topology::DeviceGraph;
use crate::plan::topology::host::matrix;
use crate::plan::topology::nccl;
use crate::support::base::compact::map_of;
use crate::support::base::names::{choices_for, nearest};
use crate::support::base::source::{Changed, Sources as _};
use crate::support::base::{Diagnostic, Severity};

#[derive(Args)]
pub struct Arguments {
    /// Name or path of a host, or the name of a system in the design or hardware library.
    system: String,
    #[command(flatten)]
    design: super::line::DesignFile,
    /// Print the NCCL topology file instead of the matrix.
    #[arg(long)]
    nccl: bool,
    #[command(flatten)]
    common: CompileArgs,
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let system =
        find(&arguments.system, arguments.design.path(), &arguments.common, "system or host")?;
    let graph = DeviceGraph::new(&system);
    let text =
        if arguments.nccl { nccl::text(&system, &graph) } else { matrix::text(&system, &graph) };
    print_line(text.trim_end())
}

/// Finds a system by system or host name. Searches the design first, then the library.
pub fn find(
    name: &str,
    file: Option<&Path>,
    common: &CompileArgs,
    kinds: &str,
) -> Result<SystemRow, String> {
    if has_design(file) {
        for target in project::targets(file)? {
            let used = declared(name, &compile(&target, common)?);
            if let Some(system) = used.or_else(|| unused(name, &target, common)) {
                return Ok(system);
            }
        }
    }
    if stdlib::is_kind(name, "system") {
        library(name)
    } else {
        Err(unknown_name_error(kinds, name))
    }
}

/// Finds a system in the design by system or host name.
fn declared(name: &str, c: &Compilation) -> Option<SystemRow> {
    let is_in_array = |host: &&Host| {
        host.at.source.strip_prefix("host.").and_then(|path| path.split('[').next()) == Some(name)
    };

    let with_system = c.design.hosts.iter().find(|host| host.system.name == name);
    let host = with_system
        .or_else(|| c.design.host_called(name))
        .or_else(|| c.design.hosts.iter().find(is_in_array))?;
    Some(host.system.clone())
}

/// Finds a system that no host uses, by compiling the design with one more host.
fn unused(name: &str, target: &project::Target, common: &CompileArgs) -> Option<SystemRow> {
    let text = format!("{}\nhost {name}_sample : {name}\n", target.disk.read(&target.entry)?);
    let sources = Changed { rest: &target.disk, texts: map_of([(target.entry.clone(), text)]) };

    let c = compile_from(&sources, target, common).ok()?;
    declared(name, &c).filter(|system| !system.devices.is_empty())
}

fn unknown_name_error(kinds: &str, name: &str) -> String {
    let known: Vec<String> = stdlib::of_kind("system").map(str::to_owned).collect();
    let hint = match nearest(name, known.iter().map(String::as_str)) {
        Some(close) => format!("did you mean `{close}`?"),
        None => format!("the hardware library contains {}", choices_for(name, &known)),
    };
    format!("no {kinds} is named `{name}`; {hint}")
}

/// Loads a library system. For a rack-scale system, returns the system of its first host.
fn library(name: &str) -> Result<SystemRow, String> {
    first_host(name, "host", "{}")
        .or_else(|| first_host(name, "rack", "{ height = 100U }"))
        .ok_or_else(|| format!("library system `{name}` has no hosts"))
}

/// Compiles a minimal design with one instance of `name` and returns its first host's system.
fn first_host(name: &str, kind: &str, body: &str) -> Option<SystemRow> {
    let text = format!(
        "use std.{{{name}}}\ncluster one {{ kubernetes = \"1.36\", distribution = k3s }}\n\
        {kind} h : {name} {body}\n"
    );
    let sources: BTreeMap<String, String> = map_of([("cluster.aic".to_owned(), text)]);
    let compilation = crate::generate::compile(&sources, "cluster.aic", Options::default());
    if compilation.diagnostics.iter().any(is_language_error) {
        return None;
    }
    let host = compilation.design.hosts.first().filter(|host| !host.system.devices.is_empty())?;
    Some(host.system.clone())
}

fn is_language_error(diagnostic: &Diagnostic) -> bool {
    diagnostic.severity == Severity::Error && diagnostic.code.starts_with("AIC01")
}
