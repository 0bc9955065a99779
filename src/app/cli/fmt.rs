//! `aic fmt`: formats designs in the standard style.

use std::path::{Path, PathBuf};

use clap::Args;

use super::fix::show_difference;
use super::{paths_in, print_line, print_with};
use crate::generate::project::FileKind;
use crate::language::format::format;
use crate::support::base::limits::Kind;
use crate::support::base::text::{Form, decode};

#[derive(Args)]
pub struct Arguments {
    /// Files or directories to format recursively, or `-` for standard input [default: the current
    /// directory]
    paths: Vec<PathBuf>,
    /// List unformatted files without changing them, and fail if there are any.
    #[arg(long)]
    check: bool,
    /// Show the formatting changes without writing them.
    #[arg(long)]
    diff: bool,
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    if arguments.paths == [Path::new("-")] {
        return format_stdin(arguments);
    }
    let mut changed = false;
    for file in files(&arguments.paths)? {
        changed |= rewrite(&file, arguments)?;
    }
    Ok(i32::from(arguments.check && changed))
}

/// Formats standard input to standard output.
fn format_stdin(arguments: &Arguments) -> Result<i32, String> {
    let (text, form) = standard_input()?;
    let formatted = format(&text);
    if arguments.check || arguments.diff {
        show(arguments, "standard input", &text, &formatted)?;
        return Ok(i32::from(arguments.check && text != formatted));
    }
    print_with(|out| out.write_all(&form.encode(&formatted)))
}

fn standard_input() -> Result<(String, Form), String> {
    let bytes = crate::support::disk::read_standard_input(Kind::Design)?;
    decode(&bytes).map_err(|e| format!("standard input: {e}"))
}

/// Expands `paths` to files. Defaults to the current directory.
fn files(paths: &[PathBuf]) -> Result<Vec<PathBuf>, String> {
    let mut files = Vec::new();
    let here = [PathBuf::from(".")];
    for path in if paths.is_empty() { &here[..] } else { paths } {
        if path.is_dir() {
            collect_designs(path, &mut files)?;
        } else if !path.is_file() {
            return Err(format!("{} does not exist", path.display()));
        } else if FileKind::on_disk(path).is_design() {
            files.push(path.clone());
        } else {
            notify!("note: {} is not a design, so it is not formatted", path.display());
        }
    }
    Ok(files)
}

/// Formats a file or shows the changes. Returns whether the file needed formatting.
fn rewrite(file: &Path, arguments: &Arguments) -> Result<bool, String> {
    // A record cannot be completed over a reformatted file.
    let path = std::path::absolute(file).unwrap_or_default();
    path.ancestors().skip(1).try_for_each(crate::support::transaction::require_complete)?;

    let text = crate::support::disk::read(file)?;
    let formatted = format(&text);
    if text == formatted {
        return Ok(false);
    }
    let name = file.display().to_string();
    if arguments.check || arguments.diff {
        show(arguments, &name, &text, &formatted)?;
    } else {
        crate::support::disk::edit(file, &text, &formatted)?;
        print_line(&name)?;
    }
    Ok(true)
}

fn show(arguments: &Arguments, name: &str, text: &str, formatted: &str) -> Result<(), String> {
    if arguments.diff {
        show_difference(name, text, formatted)?;
    } else if text != formatted {
        print_line(name)?;
    }
    Ok(())
}

/// Collects `.aic` files recursively, in sorted order. Skips hidden directories.
fn collect_designs(folder: &Path, files: &mut Vec<PathBuf>) -> Result<(), String> {
    for path in paths_in(folder)? {
        if path.is_dir() && !is_hidden(&path) && !path.is_symlink() {
            collect_designs(&path, files)?;
        } else if path.is_file() && FileKind::of(&path, folder, &[]).is_design() {
            files.push(path);
        }
    }
    Ok(())
}

fn is_hidden(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.to_string_lossy().starts_with('.'))
}
