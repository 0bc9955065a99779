//! `aic import`.

use std::path::PathBuf;

use clap::Args;

use super::{path_error, print_line, render};
use crate::app::inputs;
use crate::observe::evidence::Observed;
use crate::observe::import::{Imported, import};
use crate::support::base::names::count_of;
use crate::support::base::{Severity, SourceMap};

#[derive(Args)]
pub struct Arguments {
    /// Output of `kubectl get nodes,sc,pc,crd -o json` or `nvidia-smi topo -m`, inventories and
    /// cable lists: files, `FILE.xlsx#SHEET`, directories, or `-` for standard input.
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// Directory for the new design. Existing files are never overwritten.
    #[arg(long, short, value_name = "DIR", default_value = ".")]
    out: PathBuf,
}

/// Runs the command.
pub fn run(Arguments { paths, out }: &Arguments) -> Result<i32, String> {
    let mut sources = SourceMap::default();
    let found = inputs::find(paths, inputs::Purpose::Evidence)?;
    let files = inputs::read(&found, inputs::Purpose::Evidence)?;
    let mut skipped = inputs::skipped_sheets(&files);
    let ids: Vec<_> = files.into_iter().map(|file| sources.add(file.name, file.text)).collect();
    let observed = Observed::read(&sources, &ids);
    skipped.extend(observed.skipped.iter().cloned());
    for id in ids.iter().filter(|id| observed.formats.iter().all(|(file, _)| file != *id)) {
        skipped.push(format!("{} has an unknown format", sources.get(*id).name));
    }

    let absolute = std::path::absolute(out).map_err(path_error(out))?;
    let name = absolute.file_name().map_or("imported".into(), |name| name.to_string_lossy());
    let mut imported = import(&name, &observed, &sources).map_err(|mut error| {
        error.extend(skipped.iter().map(|note| format!("\nnote: {note}")));
        error
    })?;
    imported.notes.extend(skipped);

    let mut files: Vec<_> =
        imported.files.iter().map(|(name, text)| (out.join(name), text.clone())).collect();
    files.extend(super::new::project_file(out));
    if let Some((file, _)) = files.iter().find(|(file, _)| file.symlink_metadata().is_ok()) {
        return Err(format!(
            "{} already exists; choose another directory with `-o`",
            file.display()
        ));
    }

    std::fs::create_dir_all(out).map_err(path_error(out))?;
    for (index, (file, text)) in files.iter().enumerate() {
        crate::support::disk::replace(file, text).inspect_err(|_| {
            for (written, _) in &files[..index] {
                _ = std::fs::remove_file(written);
            }
        })?;
    }

    report(&imported, &out.join("cluster.aic").display().to_string())
}

fn report(imported: &Imported, design: &str) -> Result<i32, String> {
    let c = &imported.compilation;
    for error in c.diagnostics.iter().filter(|d| d.severity == Severity::Error) {
        notify!("{}", render::human(error, &c.sources, false, true));
    }
    let notes: String = imported.notes.iter().map(|note| format!("note: {note}\n")).collect();
    print_line(&format!(
        "{notes}created {design}: {}, {} and {}\n{}, each marked with `// Assumed:`\nto check \
        manifests against it, run: aic check DIR --design {design}",
        count_of(c.design.hosts.len(), "host"),
        count_of(c.design.hosts.iter().map(|host| host.system.gpus().count()).sum(), "GPU"),
        count_of(c.design.pools.len(), "pool"),
        count_of(imported.assumptions, "assumption"),
    ))?;
    Ok(i32::from(c.has_errors()))
}
