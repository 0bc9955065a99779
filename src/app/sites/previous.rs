//! Decides whether the bundle in an output directory is a design's own past. Every command that
//! takes addresses, MAC addresses or PVCs from that bundle, or replaces it, asks here first.

use std::path::Path;

use crate::app::compiling::CompileArgs;
use crate::app::compiling::options::compile;
use crate::generate::bundle::owner;
use crate::generate::bundle::saved::SavedBundle;
use crate::generate::bundle::state::State;
use crate::generate::bundle::write::INDEX;
use crate::generate::project::Target;
use crate::support::disk::{self, Disk};
use crate::support::transaction::require_complete;

/// Fails if a directory has a bundle that is half changed, or whose index cannot be read.
pub fn require_readable(dir: &Path) -> Result<(), String> {
    // The record is in the project's root if the command has also changed a file there.
    if let Ok(real) = dir.canonicalize() {
        real.ancestors().try_for_each(require_complete)?;
    }

    let index = dir.join(INDEX);
    if index.is_file() { disk::read(&index).map(drop) } else { Ok(()) }
}

/// Whether the bundle comes from another file of the same name. `project` is its recorded root.
fn is_of_other_project(target: &Target, dir: &Path, project: Option<&str>) -> bool {
    let design_in = |root: &Path| root.join(&target.entry).canonicalize().ok();
    let source = match project {
        Some(root) => design_in(Path::new(root)),
        None => dir.canonicalize().unwrap_or_default().ancestors().find_map(design_in),
    };
    // Without that file, the project has moved.
    source.is_some() && source != design_in(&target.disk.root)
}

pub enum Previous<'a> {
    /// The directory has the design's bundle, or none.
    Ours(&'a Path),
    /// Why the directory is not the design's.
    Foreign(String),
}

impl<'a> Previous<'a> {
    /// A bundle is another cluster's if both its design file and its cluster's name differ. So a
    /// cluster or its file can be renamed, one at a time.
    pub fn open(target: &Target, common: &CompileArgs, dir: &'a Path) -> Result<Self, String> {
        let entry = &target.entry;
        let State { design, project, .. } = State::read(dir);
        // The name is in the plan, which can be large.
        if design.as_ref() == Some(entry) && !is_of_other_project(target, dir, project.as_deref()) {
            return Ok(Self::Ours(dir));
        }

        let Some(cluster) = owner(&Disk { root: dir.to_owned() }) else {
            return Ok(Self::Ours(dir));
        };
        if design.is_none() && SavedBundle::open(dir).is_some_and(|saved| saved.is_of(entry)) {
            return Ok(Self::Ours(dir));
        }

        let c = compile(target, common)?;
        let name = &c.design.cluster.name;
        if *name == cluster {
            return Ok(Self::Ours(dir));
        }

        let source = design.map(|file| format!(" from {file}")).unwrap_or_default();
        Ok(Self::Foreign(format!(
            "{} has the bundle of cluster `{cluster}`{source}, but {entry} is cluster `{name}`. \
            Choose another directory with `-o`, or list both designs as `sites` in aic.toml",
            dir.display()
        )))
    }

    /// `None` if nothing may be read from the directory.
    pub fn directory(&self) -> Option<&'a Path> {
        match self {
            Self::Ours(dir) => Some(dir),
            Self::Foreign(_) => None,
        }
    }

    pub fn disk(&self) -> Option<Disk> {
        self.directory().map(|dir| Disk { root: dir.to_owned() })
    }
}
