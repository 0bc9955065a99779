//! The guard of an upgrade of `aic`. New defaults reach a deployed cluster only after a comparison
//! with its bundle.

use std::path::{Path, PathBuf};

use super::allowance::Allowance;
use super::changes::Changes;
use super::helm::Helm;
use super::side::beside_bundle;
use super::site::Site;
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
    pub entry: String,
    pub from: Minor,
    pub bundle: PathBuf,
    /// The arguments with which `aic diff` shows the same changes.
    pub sides: String,
    pub changes: Changes,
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
        let saved = site.previous(bundle)?.directory().and_then(SavedBundle::open);
        let built = match saved.as_ref().map_or(Ok(None), SavedBundle::version) {
            // Only a build repairs such a bundle, and it warns that nothing was compared.
            Err(_) if !lock.is_older() => None,
            built => built.map_err(|error| format!("{}: {error}", bundle.display()))?,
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

fn diff_arguments(site: &Site, bundle: &Path) -> String {
    let mut words = vec![shell_word(&bundle.to_string_lossy()).into_owned()];
    if site.target.entry != "cluster.aic" {
        words.push(shell_word(&site.target.entry).into_owned());
    }
    words.extend(site.options());
    words.join(" ")
}
