//! `aic images`.

use std::collections::BTreeSet;

use clap::Args;
use serde_json::{Value, json};

use super::check::report_failure;
use super::options::compile;
use super::{CompileArgs, Format, print_json, print_line};
use crate::generate::Compilation;
use crate::generate::lower::passes::images;
use crate::generate::lower::{self};
use crate::generate::project;
use crate::support::base::compact::set_of;

#[derive(Args)]
pub struct Arguments {
    #[command(flatten)]
    design: super::line::DesignFile,
    #[command(flatten)]
    common: CompileArgs,
}

/// Prints each image that the cluster pulls, with its name in the `images { mirror = … }` registry.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let common = &arguments.common;
    let mut compilations = Vec::new();
    for target in project::targets(arguments.design.path())? {
        let compilation = compile(&target, common)?;
        compilations.push((target, compilation));
    }
    if let Some(code) = report_failure(&compilations, common)? {
        return Ok(code);
    }
    for gap in set_of(compilations.iter().flat_map(|(_, c)| images::gaps(c))) {
        notify!("not listed: {gap}");
    }
    let pulled = compilations.iter().flat_map(|(_, c)| images_of(c)).collect();
    print(&pulled, common.format)
}

fn print(images: &BTreeSet<(String, String)>, format: Format) -> Result<i32, String> {
    match format {
        Format::Json => print_json(&json(images)),
        _ => print_line(&table(images)),
    }
}

/// Returns the cluster's images as (original name, mirrored name).
fn images_of(c: &Compilation) -> Vec<(String, String)> {
    let pulled = images::pulled(c, &lower::unmirrored(c));
    pulled.keys().map(|image| (image.clone(), name_of(image, c))).collect()
}

/// Returns the image's name in the mirror, or its original name if there is no mirror.
fn name_of(image: &str, c: &Compilation) -> String {
    images::in_mirror(image, &c.design.cluster.mirrors())
}

fn table(images: &BTreeSet<(String, String)>) -> String {
    let lines = images.iter().map(|(image, name)| format!("{image}\t{name}"));
    lines.collect::<Vec<_>>().join("\n")
}

fn json(images: &BTreeSet<(String, String)>) -> Value {
    images.iter().map(|(image, name)| json!({ "image": image, "mirror": name })).collect()
}
