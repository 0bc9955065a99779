//! `aic check` for Kubernetes manifests.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::roots::{self, Root};
use super::{Arguments, MAX_SHOWN, counts, exit_code};
use crate::app::cli::options::{check, levels, options, single_target};
use crate::app::cli::print_line;
use crate::app::inputs::{self, Purpose, add_kustomizations, is_manifest};
use crate::generate::Compilation;
use crate::generate::check::{
    check_for,
    files::{DEFAULT_KUBERNETES, WithFiles},
};
use crate::generate::project::{self, Disk, Target};
use crate::k8s::manifests::files::Skipped;
use crate::k8s::manifests::placeholders::PLACEHOLDER;
use crate::k8s::manifests::{Manifest, Object, Pods};
use crate::language::design::HostId;
use crate::observe::pending;
use crate::plan::nodes::PodShape;
use crate::rules;
use crate::support::base::Span;
use crate::support::base::compact::{IntoSet as _, map_of};
use crate::support::base::names::{count_of, grouped, list_of};
use crate::support::base::source::{CheckedFile, CheckedFiles, Selected};
use crate::support::versions;

/// Whether a path is a source of manifests instead of a design.
pub fn is_input(path: &Path) -> bool {
    let is_only_design = || {
        ["cluster.aic", "aic.toml"].iter().any(|name| path.join(name).is_file())
            && inputs::walk(path, Purpose::Manifests).is_ok_and(|walked| walked.files.is_empty())
    };
    let is_file = inputs::is_stdin(path) || is_manifest(path) || path.starts_with("/dev/fd");
    is_file || path.is_dir() && !is_only_design()
}

pub fn run(arguments: &Arguments) -> Result<i32, String> {
    if arguments.fix.is_some() || arguments.why.is_some() {
        return Err("`--fix` and `--why` apply only to designs".into());
    }
    let is_design = |path: &&PathBuf| path.extension().is_some_and(|extension| extension == "aic");
    if let Some(design) = arguments.paths.iter().find(is_design) {
        return Err(format!(
            "to check manifests against a design, write `--design {}`",
            design.display()
        ));
    }
    let mut found = inputs::find(&arguments.paths, Purpose::Manifests)?;
    let here = std::env::current_dir().unwrap_or_default();
    let settings = project::for_manifests(&here)?;
    found.retain(|(path, selected)| {
        *selected == Selected::ByName || !settings.excludes(&inputs::name(path))
    });
    let mut files = inputs::read(&found, Purpose::Manifests)?;
    let label = match &arguments.paths[..] {
        _ if files.is_empty() => return Err(no_files(&arguments.paths)),
        [path] if path.is_dir() => path.display().to_string(),
        [_] => files[0].name.clone(),
        _ => count_of(files.len(), "file"),
    };
    add_kustomizations(&mut files)?;
    let roots = roots::find(&mut files, arguments.render);
    let (mut target, mut compilation) = compile(arguments, files, settings)?;
    let faults = roots::faults(&roots, &compilation.sources);
    compilation.report(
        crate::rules::pipeline::Stage::Command,
        faults,
        &levels(&target, &arguments.common)?,
    );
    // File names are relative to the current directory.
    target.disk.root = ".".into();
    let compilations = [(target, compilation)];
    arguments.report(&compilations)?;
    let c = &compilations[0].1;
    let checked = c.manifests.iter().find(|manifest| manifest.survey.is_some());
    if arguments.list_skipped
        && let Some(manifest) = checked
    {
        for line in list(c, manifest, &roots) {
            match arguments.common.shows_status() {
                true => _ = print_line(&line)?,
                false => notify!("{line}"),
            }
        }
    }
    if arguments.common.shows_status() {
        let lines = checked.into_iter().flat_map(|checked| {
            [pods(c, checked), roots::summary(&roots, arguments.render), omissions(c, checked)]
        });
        let summary: String = lines.flatten().map(|line| line + "\n").collect();
        print_line(&format!("{summary}{label}: {}", counts(c, arguments.advice_hint(c))))?;
    }
    Ok(exit_code(&compilations, &arguments.common))
}

fn no_files(paths: &[PathBuf]) -> String {
    let paths: Vec<String> = paths.iter().map(|path| path.display().to_string()).collect();
    format!("found no YAML or JSON files in `{}` (ignored files are skipped)", paths.join("`, `"))
}

fn compile(
    arguments: &Arguments,
    files: Vec<CheckedFile>,
    settings: project::ForManifests,
) -> Result<(Target, Compilation), String> {
    let has_design = arguments.design.is_some()
        || settings.has_design && !arguments.no_design && arguments.kubernetes.is_none();
    let files = CheckedFiles { files, has_design };
    let common = &arguments.common;
    if files.has_design {
        let target = single_target(arguments.design.as_deref())?;
        let checked = check(&WithFiles { design: &target.disk, files }, &target, common)?;
        return Ok((target, checked.compilation));
    }
    let target = target_without_design(settings.levels);
    let design = &map_of([(target.entry.clone(), String::new())]);
    let (version, sources) = (Some(kubernetes(arguments)?), WithFiles { design, files });
    let (options, levels) = (options(&target, common)?, levels(&target, common)?);
    let checked = check_for(version, &sources, &target.entry, options, &levels, pending::explain);
    Ok((target, checked.compilation))
}

fn kubernetes(arguments: &Arguments) -> Result<&'static str, String> {
    let wanted = arguments.kubernetes.as_deref().unwrap_or(DEFAULT_KUBERNETES);
    versions::kubernetes(wanted).map(|version| version.minor).ok_or_else(|| {
        let known = Vec::from_iter(versions::KUBERNETES.iter().map(|known| known.minor.to_owned()));
        format!("Kubernetes {wanted} is not supported; use {}", list_of(&known, "or"))
    })
}

fn target_without_design(levels: rules::levels::Levels) -> Target {
    Target {
        disk: Disk { root: ".".into() },
        entry: "cluster.aic".into(),
        lock: "cluster.lock".into(),
        out: "build".into(),
        site: "cluster".into(),
        params: None,
        levels,
    }
}

/// The skipped files and documents, each with its noun.
fn skipped(checked: &Manifest) -> impl Iterator<Item = (Span, String)> {
    let files = checked.survey.iter().flat_map(|survey| &survey.files);
    files.filter(|(_, info)| info.selected != Selected::AsContext).flat_map(|(file, info)| {
        // The summary counts the roots, and a kustomization's own fields are checked.
        let whole =
            info.skipped.filter(|s| ![Skipped::Rendered, Skipped::Kustomization].contains(s));
        let whole =
            whole.map(|why| (Span { file: *file, start: 0, end: 0 }, why.noun().to_owned()));
        let documents =
            if info.skipped.is_none() { info.skipped_documents.iter() } else { Default::default() };
        whole.into_iter().chain(documents.map(|(at, why)| (*at, why.document())))
    })
}

/// One line for everything that was not checked.
fn list(c: &Compilation, checked: &Manifest, roots: &[Root]) -> Vec<String> {
    let has_schema = |object: &Object| {
        matches!(object.verdict, crate::k8s::manifests::validate::Verdict::Read { .. })
    };
    let unread = checked.objects.iter().filter(|object| !has_schema(object)).map(|object| {
        (object.root.span, format!("no schema for {} in {}", object.kind, object.api_version))
    });
    let line = |(at, reason)| format!("{}: not checked: {reason}", c.sources.location(at));
    let roots = roots.iter().filter_map(|Root { file, failure }| {
        Some(format!("{file}: not rendered: {}", failure.as_ref()?.reason()))
    });
    skipped(checked).chain(unread).map(line).chain(roots).collect()
}

/// States what was not checked.
fn omissions(c: &Compilation, checked: &Manifest) -> Vec<String> {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for (_, noun) in skipped(checked) {
        *counts.entry(noun).or_default() += 1;
    }

    let mut lines = Vec::new();
    if !counts.is_empty() {
        let counts = Vec::from_iter(counts.iter().map(|(noun, count)| count_of(*count, noun)));
        lines.push(format!("skipped {}; `--list-skipped` lists them", list_of(&counts, "and")));
    }

    let charts = checked.objects.iter().filter(|object| installs_chart(object)).count();
    if charts > 0 {
        lines.push(format!(
            "did not see the pods of {}; pipe the output of `helm template` to `aic check -`",
            count_of(charts, "Helm release"),
        ));
    }

    if checked.has_no_design() && !checked.objects.is_empty() {
        lines.push(format!(
            "checked {} for Kubernetes {} without a design; skipped scheduling, capacity, GPU, \
            network and storage checks, and references to other objects ({} rules); create a \
            design with `aic import` and pass `--design`",
            count_of(checked.objects.len(), "object"),
            c.design.cluster.kubernetes,
            rules::all().filter(|rule| rule.needs_design()).count()
        ));
    } else if !checked.objects.is_empty() {
        lines.push(format!("checked {}", count_of(checked.objects.len(), "object")));
    }
    lines
}

fn installs_chart(object: &Object) -> bool {
    ["HelmRelease", "HelmChart"].contains(&&*object.kind)
        || object.kind == "Application" && !object.root.everywhere("chart").is_empty()
}

/// Lists the pods with their eligible nodes.
fn pods(c: &Compilation, checked: &Manifest) -> Vec<String> {
    let survey = checked.survey.as_ref().filter(|survey| survey.has_design);
    let is_checked =
        |object: &Object| survey.is_some_and(|s| s.files.contains_key(&object.root.span.file));

    let all = c.manifests.iter().flat_map(|m| m.started().zip(&c.nodes.pods[m.workload]));
    let mut all = all.filter(|((object, _), _)| is_checked(object));
    let shown = all.by_ref().take(MAX_SHOWN);
    let mut lines: Vec<_> =
        shown.map(|((object, pods), shape)| pod_line(object, pods, shape, c)).collect();

    let more = all.count();
    if more > 0 {
        lines.push(format!("  and {} more", grouped(more as i128)));
    }
    lines
}

fn pod_line(object: &Object, pods: &Pods, shape: &PodShape, c: &Compilation) -> String {
    let count = if shape.count == 0 {
        "pods created on demand".into()
    } else {
        count_of(shape.count, "pod")
    };

    let mut selectors = pods.node.all("spec.nodeSelector").chain(pods.node.all("spec.affinity"));
    if shape.candidates.is_empty()
        && selectors.any(|it| PLACEHOLDER.is_match(&it.json().to_string()))
    {
        return format!("  {object} ({count}): its nodes depend on a placeholder");
    }
    format!("  {object} ({count}): {}", eligible_nodes(&shape.candidates, c))
}

/// Formats the number of nodes that can run a pod, and their pools.
fn eligible_nodes(hosts: &[HostId], c: &Compilation) -> String {
    let pools = hosts.iter().filter_map(|host| c.nodes.pool_of_host[*host]);
    let names: BTreeSet<&String> = pools.map(|pool| &c.design.pools[pool].name).into_set();
    if names.is_empty() {
        return "no eligible nodes".to_owned();
    }
    let pools: Vec<String> = names.iter().map(|pool| format!("pool `{pool}`")).collect();
    format!("{} in {}", count_of(hosts.len(), "eligible node"), list_of(&pools, "and"))
}
