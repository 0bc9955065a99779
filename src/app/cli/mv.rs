//! `aic mv`: renames a declaration in the design and its lock files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use clap::Args;

use super::options::options;
use super::{CompileArgs, print_line, writing};
use crate::app::sites::site;
use crate::generate::Compilation;
use crate::generate::project::{self, Target};
use crate::language::design::Origin;
use crate::plan::lock::{Kind, Rename, declared, is_below};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::names::list_of;
use crate::support::base::{Changed, Severity, Sources, Span};

#[derive(Args)]
pub struct Arguments {
    /// Current path, such as `infra.cpu` or `compute`. If the name is ambiguous, add the kind, as
    /// in `network.lab`.
    old: String,
    /// New path or new name.
    new: String,
    /// Entry file of the design [default: cluster.aic, or the first site in aic.toml that has the
    /// declaration]
    #[arg(long, value_name = "FILE")]
    design: Option<PathBuf>,
    /// Overwrite lock entries that a build has already created for the new name.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    common: CompileArgs,
}

/// File contents by path.
type FileContents = BTreeMap<String, String>;

/// Renames a declaration. Node names are preserved, because a renamed node must rejoin the cluster.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let targets = targets(arguments)?;
    let mut transaction = writing::begin(&targets, &[])?;

    let sites = sites(targets, arguments)?;
    if !transaction.completion_notes().is_empty() && is_renamed(&sites, arguments) {
        return print_line(&format!("renamed `{}` to `{}`", arguments.old, arguments.new));
    }

    let (disk, resolved) = (&sites[0].0.disk, find(&sites, arguments)?);
    let mut texts = project::renamed_locks(&disk.root, disk, (&resolved.rename, &resolved.file))?;
    texts.extend(renamed_sources(&sites, &resolved));
    let Rename { old, new, .. } = &resolved.rename;
    if texts.is_empty() {
        return Err(format!("`{old}` is not in the design or in any lock file"));
    }
    sites.iter().try_for_each(|site| check_no_new_errors(site, &texts, arguments))?;
    for (path, text) in &texts {
        transaction.replace(&disk.root.join(path), text)?;
    }
    writing::commit(transaction, &disk.root)?;

    for site in &sites {
        warn_of_renamed_nodes(site, arguments)?;
    }

    let names: Vec<String> = texts.into_keys().collect();
    print_line(&format!("renamed `{old}` to `{new}` in {}", list_of(&names, "and")))
}

type Site = (Target, Compilation);

/// Whether the design has only the new name, as after an interrupted rename.
fn is_renamed(sites: &[Site], Arguments { old, new, .. }: &Arguments) -> bool {
    let has = |name: &str| sites.iter().any(|(_, c)| matches!(declaration(c, name), Ok(Some(_))));
    let (old, new) = (declared(old), declared(new));
    !has(&old) && (has(&new) || has(&Rename::beside(&old, &new)))
}

/// Only a lock file keeps the names of nodes. `site` is from before the rename.
fn warn_of_renamed_nodes((target, before): &Site, arguments: &Arguments) -> Result<(), String> {
    if before.design.lock.exists {
        return Ok(());
    }

    let after = compile(&target.disk, target, arguments)?;
    let names = rustc_hash::FxHashSet::from_iter(after.design.hosts.iter().map(|host| &host.name));
    let renamed = before.design.hosts.iter().filter(|host| !names.contains(&host.name)).count();
    if renamed > 0 {
        notify!(
            "warning: {} has no lock file, so this renames {}\n  help: if the cluster is deployed, \
            undo the rename, run `aic lock`, and rename again",
            target.entry,
            crate::support::base::names::count_of(renamed, "node")
        );
    }
    Ok(())
}

/// The selected design, then the project's other sites, which may share the declaration.
fn targets(arguments: &Arguments) -> Result<Vec<Target>, String> {
    let mut targets = project::targets(arguments.design.as_deref())?;
    let root = targets[0].disk.root.clone();
    for entry in project::entries(&root).unwrap_or_default() {
        if targets.iter().all(|known| known.entry != entry) {
            targets.extend(project::targets(Some(&root.join(entry))).unwrap_or_default());
        }
    }
    Ok(targets)
}

fn sites(targets: Vec<Target>, arguments: &Arguments) -> Result<Vec<Site>, String> {
    let site = |target: Target| {
        if let Some(reason) = target.disk.fault(&target.entry) {
            return Err(reason);
        }
        let site = site::Site::new(&target, &arguments.common)?;
        let sources = site.sources(&site.bundle_directory()?)?;
        let c = compile(&sources, &target, arguments)?;
        Ok((target, c))
    };
    targets.into_iter().map(site).collect()
}

fn compile(
    sources: &dyn Sources,
    target: &Target,
    arguments: &Arguments,
) -> Result<Compilation, String> {
    let options = options(target, &arguments.common)?;
    super::options::compile_with(sources, target, &arguments.common, options, true)
}

/// The declaration that is renamed.
struct ResolvedRename {
    rename: Rename,
    /// The file that contains the declaration.
    file: String,
    /// The span of the declaration's head. `None` if the source already uses the new name.
    head: Option<Span>,
}

fn find(sites: &[Site], arguments: &Arguments) -> Result<ResolvedRename, String> {
    let (old, new) = (declared(&old_path(sites, arguments)?), declared(&arguments.new));
    let new = if new.contains('.') { new } else { Rename::beside(&old, &new) };
    for (_, c) in sites {
        let before = declaration(c, &old)?;
        let resolved = if before.is_some() { before } else { declaration(c, &new)? };
        let Some((kind, at)) = resolved else { continue };
        let (old, new) = (without_kind(&old, at), without_kind(&new, at));
        if before.is_some() && Rename::beside(&old, name_of(&new)) != new {
            return Err(format!(
                "`{old}` and `{new}` are in different racks; move the declaration in the design \
                first"
            ));
        }
        if before.is_none()
            && !arguments.force
            && c.design
                .lock
                .things
                .iter()
                .any(|(path, device)| is_below(path, &new) && kind == Kind::of(device))
        {
            return Err(format!(
                "the lock file already has entries for `{new}`; pass `--force` to replace them \
                with the entries for `{old}`"
            ));
        }
        let file = c.sources.get(at.head.file).name.clone();
        return Ok(ResolvedRename {
            rename: Rename { kind, old, new },
            file,
            head: before.map(|_| at.head),
        });
    }
    Err(format!("no rack, host, fabric or network is named `{old}` or `{new}`"))
}

/// The argument, or the path of the host that it names. One host of an array has no declaration.
fn old_path(sites: &[Site], Arguments { old, new, .. }: &Arguments) -> Result<String, String> {
    for (_, c) in sites {
        let Some(host) = c.design.host_called(old) else { continue };
        if host.path().ends_with(']') && !new.ends_with(']') {
            let array = declared(host.path());
            return Err(format!(
                "`{old}` is one host of the array `{array}`; set its `hostname`, or rename the \
                whole array with `aic mv {array} {new}`"
            ));
        }
        if declaration(c, &declared(old))?.is_none() {
            return Ok(host.path().to_owned());
        }
    }
    Ok(old.clone())
}

fn name_of(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}

/// Strips the kind prefix: `network.lab` becomes `lab`.
fn without_kind(path: &str, at: &Origin) -> String {
    let kind = at.source.strip_suffix(at.path()).filter(|kind| !at.path().starts_with(kind));
    kind.and_then(|kind| path.strip_prefix(kind)).unwrap_or(path).to_owned()
}

/// Finds the declaration at `path`. Fails if the path is ambiguous.
fn declaration<'a>(c: &'a Compilation, path: &str) -> Result<Option<(Kind, &'a Origin)>, String> {
    let is_match = |at: &Origin| declared(at.path()) == path || declared(&at.source) == path;
    let all = Kind::all(&c.design).filter(|(_, at)| is_match(at));
    let matches: BTreeMap<String, _> =
        all.map(|entry| (declared(&entry.1.source), entry)).into_map();
    if matches.len() > 1 {
        let names: Vec<String> = matches.into_keys().collect();
        return Err(format!("`{path}` is ambiguous; use {}", list_of(&names, "or")));
    }
    Ok(matches.into_values().next())
}

/// Returns the source files with the declaration and its references renamed in all sites.
fn renamed_sources(sites: &[Site], resolved: &ResolvedRename) -> FileContents {
    let (old, new) = (name_of(&resolved.rename.old), name_of(&resolved.rename.new));
    let (mut texts, mut offsets) = (FileContents::new(), BTreeSet::new());
    for (_, c) in sites {
        for span in mentions(c, resolved)
            .chain(name_span(c, resolved))
            .filter(|span| c.sources.text(*span) == old)
        {
            let source = c.sources.get(span.file);
            texts.entry(source.name.clone()).or_insert_with(|| source.text.to_string());
            offsets.insert((source.name.clone(), span.start as usize));
        }
    }
    for (file, start) in offsets.into_iter().rev() {
        texts.entry(file).or_default().replace_range(start..start + old.len(), new);
    }
    texts
}

/// Returns the spans where a site declares or references the name.
fn mentions(c: &Compilation, resolved: &ResolvedRename) -> impl Iterator<Item = Span> {
    let is_match = |target: &Span| {
        let is_inside =
            resolved.head.is_some_and(|head| (head.start..head.end).contains(&target.start));
        is_inside && c.sources.get(target.file).name == resolved.file
    };
    c.references.iter().filter_map(move |r| Some([r.span, r.target.filter(is_match)?])).flatten()
}

/// Returns the span of the name after the kind keyword. `mentions` misses it if nothing refers to
/// the declaration.
fn name_span(c: &Compilation, resolved: &ResolvedRename) -> Option<Span> {
    let (file, _) = c.sources.iter().find(|(_, source)| source.name == resolved.file)?;
    let head = Span { file, ..resolved.head? };
    let rest = c.sources.text(head).split_once(char::is_whitespace)?.1.trim_start();
    let start = head.end - rest.len() as u32;
    Some(Span { file, start, end: start + name_of(&resolved.rename.old).len() as u32 })
}

/// Fails if the edits increase a site's error count.
fn check_no_new_errors(
    (target, before): &Site,
    texts: &FileContents,
    arguments: &Arguments,
) -> Result<(), String> {
    let after = compile(&Changed { rest: &target.disk, texts: texts.clone() }, target, arguments)?;
    // Ignore lock conflicts, because the next check reports them.
    let errors =
        after.diagnostics.iter().filter(|d| d.severity == Severity::Error && d.code != "AIC1701");
    match errors.map(|error| &error.message).nth(before.count(Severity::Error)) {
        Some(message) => {
            Err(format!("renaming to `{}` would break {}: {message}", arguments.new, target.entry))
        }
        None => Ok(()),
    }
}
