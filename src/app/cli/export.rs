//! `aic export`.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};

use super::check::compile_valid;
use super::{CompileArgs, path_error, print_line};
use crate::generate::project;
use crate::generate::{Compilation, export};
use crate::support::base::names::count_of;

#[derive(Args)]
pub struct Arguments {
    /// Export format.
    #[arg(value_enum)]
    format_of_export: Format,
    #[command(flatten)]
    design: super::line::DesignFile,
    /// Output directory [default: standard output, if the export is a single file]
    #[arg(short, long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    common: CompileArgs,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    /// CSV files to import into NetBox.
    Netbox,
    /// A Graphviz DOT graph.
    Dot,
    /// A containerlab topology of the Ethernet fabrics.
    Containerlab,
    /// NVIDIA's point-to-point cable list, with one CSV file per fabric.
    P2p,
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let targets = project::targets(arguments.design.path())?;
    let multi_site = targets.len() > 1;
    for target in targets {
        let site = multi_site.then(|| std::ffi::OsString::from(&target.site));
        match compile_valid(target, &arguments.common)? {
            Ok(compilation) => export_design(&compilation, site.as_deref(), arguments)?,
            Err(code) => return Ok(code),
        }
    }
    Ok(0)
}

fn export_design(
    c: &Compilation,
    site: Option<&OsStr>,
    arguments: &Arguments,
) -> Result<(), String> {
    let files = match arguments.format_of_export {
        Format::Netbox => export::files(c, export::Format::Netbox),
        Format::Dot => export::files(c, export::Format::Dot),
        Format::Containerlab => {
            for omission in export::containerlab::omissions(c) {
                notify!("warning: {omission}");
            }
            if !export::containerlab::has_nodes(c) {
                return Err("no switch of the design can run in containerlab".into());
            }
            export::files(c, export::Format::Containerlab)
        }
        Format::P2p if c.topology.links.is_empty() => {
            return Err(format!("cluster `{}` has no planned cables", c.design.cluster.name));
        }
        Format::P2p => export::point_to_point::files(c),
    };
    if files.is_empty() {
        return Err(format!(
            "cluster `{}` has no cabled Ethernet fabric, so the containerlab topology would be \
            empty",
            c.design.cluster.name
        ));
    }
    write_output(&files, site, arguments)
}

/// Prints a single file or writes to a directory. With several sites, each gets a subdirectory.
fn write_output(
    files: &BTreeMap<String, String>,
    site: Option<&OsStr>,
    arguments: &Arguments,
) -> Result<(), String> {
    match (&arguments.out, site) {
        (None, None) if files.len() == 1 => {
            files.values().try_for_each(|text| print_line(text.trim_end()).map(drop))
        }
        (None, _) => Err("this export has several files; choose a directory with `-o`".into()),
        (Some(dir), Some(site)) => write(&dir.join(site), files),
        (Some(dir), None) => write(dir, files),
    }
}

fn write(dir: &Path, files: &BTreeMap<String, String>) -> Result<(), String> {
    std::fs::create_dir_all(dir).map_err(path_error(dir))?;
    let paths = files.iter().map(|(name, text)| (dir.join(name), text.as_str()));
    super::output::write_all(&Vec::from_iter(paths))?;

    print_line(&format!("{} in {}", count_of(files.len(), "file"), dir.display())).map(drop)
}
