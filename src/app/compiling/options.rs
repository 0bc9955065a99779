//! Converts command-line arguments to compiler options and runs the compiler.

use std::path::{Path, PathBuf};

use super::passed_strings::PassedStrings;
use super::{CompileArgs, progress};
use crate::app::revision::Revision;
use crate::generate::check::check_for;
use crate::generate::compile::{Request, run};
use crate::generate::project::{Target, targets};
use crate::generate::{Checked, Compilation};
use crate::language::design::{Remedy, replan};
use crate::language::lang::Options;
use crate::language::lang::outline::Outline;
use crate::observe::pending;
use crate::rules::levels::{Level, Levels};
use crate::support::base::Sources;
use crate::support::base::escape::shell_word;
use crate::support::transaction::require_complete;

/// Returns the compiler options for a target. `--set` takes precedence over `--params` files.
pub fn options(target: &Target, common: &CompileArgs) -> Result<Options, String> {
    options_at(None, target, common)
}

/// The options, with parameter files from `revision` or, without one, from the working tree.
fn options_at(
    revision: Option<&Revision>,
    target: &Target,
    common: &CompileArgs,
) -> Result<Options, String> {
    let sources: &dyn Sources = revision.map_or(&target.disk, |revision| revision);
    options_from(sources, revision, target, common)
}

fn options_from(
    sources: &dyn Sources,
    revision: Option<&Revision>,
    target: &Target,
    common: &CompileArgs,
) -> Result<Options, String> {
    // Every command compiles, and a writing one has completed any record before.
    require_complete(&target.disk.root)?;
    require_complete(&target.out)?;

    let mut set = target.parameters(sources)?;
    for file in &common.params {
        let text = match revision {
            Some(revision) => revision.read_argument(file)?,
            None => crate::support::disk::read(file)?,
        };
        set.extend(crate::generate::project::parse_parameters(file, &text)?);
    }
    for pair in &common.set {
        set.push(assignment(pair)?);
    }
    let definitions = common.schemas.as_deref().map(read_crds).transpose()?.unwrap_or_default();
    Ok(Options { set, definitions, lock: Some(lock_of(target, common)?), ..Options::default() })
}

pub(super) fn assignment(pair: &str) -> Result<(String, String), String> {
    let Some((name, value)) = pair.split_once('=') else {
        // Without its name, the argument may be a credential.
        return Err("`--set` expects `name=value`, but an argument has no `=`".into());
    };
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}

/// Reads a CRD file, or all CRD files under a directory.
pub fn read_crds(path: &Path) -> Result<Vec<(String, String)>, String> {
    if !path.is_dir() {
        return Ok(vec![(path.display().to_string(), crate::support::disk::read(path)?)]);
    }
    let entries = std::fs::read_dir(path)
        .and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<PathBuf> = entries.map_err(|e| format!("{}: {e}", path.display()))?;
    paths.sort();
    let mut out = Vec::new();
    for path in paths.iter().filter(|path| path.is_dir() || is_yaml_or_json(path)) {
        out.extend(read_crds(path)?);
    }

    fn is_yaml_or_json(path: &Path) -> bool {
        path.extension().is_some_and(|e| e == "yaml" || e == "yml" || e == "json")
    }
    Ok(out)
}

/// Merges rule levels from the project and the command line. The command line takes precedence.
pub fn levels(target: &Target, common: &CompileArgs) -> Result<Levels, String> {
    let mut levels = target.levels.clone();
    levels.extend(&cli_levels(common)?);
    levels.hides_advice = common.hides_advice;
    Ok(levels)
}

fn cli_levels(common: &CompileArgs) -> Result<Levels, String> {
    let mut levels = Levels::default();
    for (level, rules) in
        [(Level::Allow, &common.allow), (Level::Warn, &common.warn), (Level::Deny, &common.deny)]
    {
        rules.iter().try_for_each(|rule| levels.set(level, rule))?;
    }
    Ok(levels)
}

/// Returns the path of a target's lock file, relative to the project root.
pub fn lock_of(target: &Target, common: &CompileArgs) -> Result<String, String> {
    match &common.lock {
        Some(file) => crate::generate::project::entry(&target.disk.root, file),
        None => Ok(target.lock.clone()),
    }
}

/// Returns the target for a command that needs exactly one design.
pub fn single_target(file: Option<&Path>) -> Result<Target, String> {
    let mut targets = targets(file)?;
    let target = if targets.len() == 1 { targets.pop() } else { None };
    target.ok_or_else(|| "the project has several designs; select one with `--design`".to_owned())
}

/// Returns whether a design was specified or exists in the current directory.
pub fn has_design(file: Option<&Path>) -> bool {
    let here = std::env::current_dir().unwrap_or_default();
    let is_in_project = here.ancestors().any(|directory| directory.join("aic.toml").is_file());
    file.is_some() || is_in_project || Path::new("cluster.aic").is_file()
}

/// Compiles a target and applies the rule levels from the project and the command line.
pub fn compile(target: &Target, common: &CompileArgs) -> Result<Compilation, String> {
    compile_from(&target.disk, target, common)
}

/// Like [`compile`], but reads files from `sources`.
pub fn compile_from(
    sources: &dyn Sources,
    target: &Target,
    common: &CompileArgs,
) -> Result<Compilation, String> {
    let _progress = progress::begin("checking the design");
    let mut compilation = compile_with(sources, target, common, options(target, common)?, false)?;
    default_bundle_path(&mut compilation, target);
    blame_later_devices(&mut compilation, target, &lock_of(target, common)?);
    add_flags_to_help(&mut compilation, target, common);
    report_settings(&mut compilation, target, common);
    Ok(compilation)
}

/// Compiles with the rule levels of the project and the command line, and checks the patches.
pub fn compile_with(
    sources: &dyn Sources,
    target: &Target,
    common: &CompileArgs,
    options: Options,
    references: bool,
) -> Result<Compilation, String> {
    let levels = levels(target, common)?;
    let request = Request { levels: Some(&levels), references, ..Request::default() };
    let mut compilation = run(sources, &target.entry, options, request).0;
    compilation.check_patches(&levels);
    Ok(compilation)
}

/// Checks a target, reading files from `sources`.
pub fn check(
    sources: &dyn Sources,
    target: &Target,
    common: &CompileArgs,
) -> Result<Checked, String> {
    let _progress = progress::begin("checking the design");
    let options = options(target, common)?;
    let levels = levels(target, common)?;
    let mut checked = check_for(None, sources, &target.entry, options, &levels, pending::explain);
    if common.lock.is_some() {
        require_lock(&lock_of(target, common)?, &checked.compilation)?;
    }
    blame_later_devices(&mut checked.compilation, target, &lock_of(target, common)?);
    add_flags_to_help(&mut checked.compilation, target, common);
    report_settings(&mut checked.compilation, target, common);
    if default_bundle_path(&mut checked.compilation, target) {
        checked.bundle = None;
    }
    Ok(checked)
}

/// If two merged branches assign one value twice, the earlier device may be installed already. The
/// help therefore names the later one, and `aic replan` prefers it.
fn blame_later_devices(c: &mut Compilation, target: &Target, lock_file: &str) {
    if c.design.lock.faults.is_empty() {
        return;
    }

    let mut faults = c.design.lock.faults.clone();
    for fault in &mut faults {
        let Remedy::Replan(paths) = &mut fault.mend else { continue };
        let [first, second] = &paths[..] else { continue };

        let starts = [&*format!("{first} "), &format!("{second} ")];
        let Some(order) =
            crate::app::revision::order_of_lines(&target.disk.root, lock_file, starts)
        else {
            continue;
        };
        if order.is_lt() {
            paths.reverse();
        }

        let help = format!(
            "run `{}`, because `{}` was merged first and may be installed",
            replan(&paths[0]),
            paths[1]
        );
        for diagnostic in
            c.diagnostics.iter_mut().filter(|diagnostic| diagnostic.message == fault.message)
        {
            diagnostic.help = Some(help.clone());
        }
    }
    std::sync::Arc::make_mut(&mut c.design_mut().lock).faults = faults;
}

/// Points the diagnostics at the files of the settings, and hides the strings that were passed.
fn report_settings(c: &mut Compilation, target: &Target, common: &CompileArgs) {
    let passed = PassedStrings::new(common, &c.sources);
    passed.hide_in_messages(c);
    blame_parameter_files(c, target, common);
    passed.hide_in_excerpts(&mut c.sources);
}

/// Reports a wrong parameter in the last file that sets it.
fn blame_parameter_files(c: &mut Compilation, target: &Target, common: &CompileArgs) {
    let assignments = common.set.iter().flat_map(|pair| assignment(pair));
    let overridden = Vec::from_iter(assignments.map(|(name, _)| name));

    let given = common.params.iter().rev().filter_map(|file| {
        let name = crate::generate::project::entry(&target.disk.root, file);
        let name = name.unwrap_or_else(|_| file.display().to_string());
        let text = crate::support::disk::read(file).ok()?;
        Some((name, text))
    });
    let from_files =
        target.params.iter().filter_map(|file| Some((file.clone(), target.disk.read(file)?)));

    for (name, text) in given.chain(from_files) {
        crate::generate::project::blame_parameter_file(c, (&name, &text), &overridden);
    }
}

/// Adds the current site and environment flags to the commands suggested in help messages.
fn add_flags_to_help(c: &mut Compilation, target: &Target, common: &CompileArgs) {
    let flag = |name: &str, value: &str| format!(" --{name} {}", shell_word(value));
    let mut flags = String::new();
    flags.extend(common.lock.iter().map(|file| flag("lock", &file.to_string_lossy())));
    flags.extend(common.params.iter().map(|file| flag("params", &file.to_string_lossy())));
    flags.extend(common.set.iter().map(|pair| flag("set", pair)));
    let design =
        if target.entry == "cluster.aic" { String::new() } else { flag("design", &target.entry) };

    for help in c.diagnostics.iter_mut().filter_map(|d| d.help.as_mut()) {
        *help = help
            .replace("`aic replan", &format!("`aic replan{design}{flags}"))
            .replace("`aic lock", &format!("`aic lock{flags}"));
    }
}

/// Fails if the design has no lock file at `path`.
pub fn require_lock(path: &str, c: &Compilation) -> Result<(), String> {
    let missing = || format!("{path} does not exist; run `aic lock` to create it");
    c.design.lock.exists.then_some(()).ok_or_else(missing)
}

/// Compiles a target as it is in a Git revision, with that revision's aic.toml and parameters.
pub fn compile_revision(
    revision: &Revision,
    sources: &dyn Sources,
    target: &Target,
    common: &CompileArgs,
) -> Result<Compilation, String> {
    let target = target.as_of(revision)?;
    let options = options_at(Some(revision), &target, common)?;
    let request = Request { levels: Some(&levels(&target, common)?), ..Request::default() };
    let mut compilation = run(sources, &target.entry, options, request).0;
    compilation.check_patches(&levels(&target, common)?);
    let passed = PassedStrings::new(common, &compilation.sources);
    passed.hide_in_messages(&mut compilation);
    passed.hide_in_excerpts(&mut compilation.sources);
    default_bundle_path(&mut compilation, &target);
    Ok(compilation)
}

/// Compiles and outlines a target whose files, including its parameter file, are edited in memory.
pub fn try_edit(
    sources: &dyn Sources,
    target: &Target,
    common: &CompileArgs,
) -> Result<(Compilation, Outline), String> {
    let edited = || options_from(sources, None, target, common);
    let mut compilation = compile_with(sources, target, common, edited()?, false)?;
    default_bundle_path(&mut compilation, target);
    Ok((compilation, crate::generate::compile::outline(sources, &target.entry, &edited()?)))
}

/// The declarations of a target, in a revision or in the working tree.
pub fn outline(
    revision: Option<&Revision>,
    target: &Target,
    common: &CompileArgs,
) -> Result<Outline, String> {
    let sources: &dyn Sources = revision.map_or(&target.disk, |revision| revision);
    Ok(crate::generate::compile::outline(
        sources,
        &target.entry,
        &options_at(revision, target, common)?,
    ))
}

/// Points GitOps at the directory of the selected site, unless the design sets `bundle_path`.
fn default_bundle_path(c: &mut Compilation, target: &Target) -> bool {
    let applies = c.design.cluster.at.set("bundle_path").is_none()
        && target.out.ends_with(Path::new(&c.design.cluster.bundle_path).join(&target.site));
    if applies {
        c.design_mut().cluster.bundle_path += &format!("/{}", target.site);
    }
    applies
}
