//! The guard of an upgrade of `aic`. New defaults reach a deployed cluster only after a comparison
//! with its bundle.

use std::path::{Path, PathBuf};

use super::CompileArgs;
use super::changes::Changes;
use super::helm::Helm;
use super::lock::Site;
use super::previous::Previous;
use super::print_line;
use super::sides::{Allowance, beside_bundle};
use crate::compare::report::text;
use crate::generate::Compilation;
use crate::generate::bundle::saved::SavedBundle;
use crate::language::design::Minor;
use crate::support::base::escape::shell_word;

/// Whether a build upgrades a site to the defaults of this version.
pub enum Upgrade {
    /// Neither the lock file nor the bundle is older.
    None,
    /// The lock file is older, and there is no bundle.
    Blind,
    Compared(Box<Compared>),
}

pub struct Compared {
    entry: String,
    from: Minor,
    bundle: PathBuf,
    /// The arguments with which `aic diff` shows the same changes.
    sides: String,
    changes: Changes,
}

impl Upgrade {
    /// `out` is the directory that the build replaces.
    pub fn of(
        site: &Site,
        c: &Compilation,
        out: &Path,
        allowed: &[Allowance],
    ) -> Result<Self, String> {
        let lock = c.design.lock.version();
        let bundle = site.deployed_bundle(out, lock.is_older());
        let saved = Previous::open(site, bundle)?.directory().and_then(SavedBundle::open);
        let built = match saved.as_ref().map_or(Ok(None), SavedBundle::version) {
            // Only a build repairs such a bundle, and it warns that nothing was compared.
            Err(_) if !lock.is_older() => None,
            built => built.map_err(super::path_error(bundle))?,
        };
        let Some(built) = built else {
            return Ok(if lock.is_older() { Self::Blind } else { Self::None });
        };
        let from = lock.min(built);
        if !from.is_older() {
            return Ok(Self::None);
        }

        let (old, new) = beside_bundle(bundle, site)?;
        let changes = Changes::between(&old, &new, &Helm::default(), allowed)?;
        let (entry, bundle) = (site.target.entry.clone(), bundle.to_owned());
        let sides = diff_arguments(site, &bundle);
        Ok(Self::Compared(Compared { entry, from, bundle, sides, changes }.into()))
    }
}

impl Compared {
    /// Prints what is not accepted, and how to continue. Returns whether everything is accepted.
    pub fn passes(&self) -> bool {
        let Self { entry, from, changes, .. } = self;
        changes.warnings.iter().for_each(|warning| eprintln!("{warning}"));
        if changes.passes() {
            return true;
        }

        eprintln!(
            "error: {entry}: the upgrade from aic {from} to {} has losses, so nothing was written",
            Minor::CURRENT
        );
        let needed = changes.accepted.needed_lines();
        changes.design.objections(&needed).iter().for_each(|line| eprintln!("  {line}"));
        changes.advice().iter().for_each(|line| eprintln!("{line}"));
        eprintln!("To see all changes, run `aic diff {}`.", self.sides);
        false
    }

    pub fn print_impact(&self, common: &CompileArgs) -> Result<(), String> {
        let Self { entry, from, changes, .. } = self;
        let brief = text::brief(&changes.design, false);
        let impact = brief.trim_end_matches(text::HINT_AT_ALL).trim_end();
        let report =
            format!("{entry}: the upgrade from aic {from} to {}\n\n{impact}\n", Minor::CURRENT);

        // In other formats, the standard output is one document.
        if common.shows_status() {
            print_line(&report)?;
        } else if !common.quiet {
            eprintln!("{report}");
        }
        Ok(())
    }

    /// Prints the rollout command, unless the build replaces the bundle and names its backup.
    pub fn print_rollout(&self, out: &Path) {
        if self.bundle != out {
            let [old, new] = [&self.bundle, out].map(|path| path.to_string_lossy());
            let (old, new) = (shell_word(&old), shell_word(&new));
            eprintln!("note: to plan the upgrade, run `aic rollout {old} {new}`");
        }
    }
}

fn diff_arguments(site: &Site, bundle: &Path) -> String {
    let mut words = vec![shell_word(&bundle.to_string_lossy()).into_owned()];
    if site.target.entry != "cluster.aic" {
        words.push(shell_word(&site.target.entry).into_owned());
    }
    words.extend(site.options());
    words.join(" ")
}
