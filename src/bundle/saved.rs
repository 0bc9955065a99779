//! A bundle on disk, which someone may have changed since it was built.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value;

use super::state::{self, State};
use super::write::{INDEX, is_inside};
use crate::base::{Sources, parallel};
use crate::project::Disk;

/// Users enter MAC addresses in this file, and the next build imports them.
const FORM: &str = "hosts/nics.csv";

pub struct SavedBundle {
    disk: Disk,
    /// The paths in the index.
    pub paths: BTreeSet<String>,
    /// The version of `aic` that wrote the bundle.
    pub written_by: Option<String>,
}

impl SavedBundle {
    /// Returns `None` if the directory contains no bundle.
    pub fn open(dir: &Path) -> Option<Self> {
        let index = crate::disk::read(&dir.join(INDEX)).ok()?;
        Some(Self {
            disk: Disk { root: dir.to_owned() },
            paths: index.lines().map(str::to_owned).collect(),
            written_by: version_of(dir),
        })
    }
}

impl Sources for SavedBundle {
    fn read(&self, path: &str) -> Option<String> {
        self.disk.read(path)
    }

    fn fault(&self, path: &str) -> Option<String> {
        self.disk.fault(path)
    }

    /// Returns the files that the build recorded, and that were edited or left the index since.
    fn altered(&self) -> Vec<String> {
        let dir = &self.disk.root;
        let state = State::read(dir);
        if state.is_unreadable(dir) {
            return vec![state::FILE.to_owned()];
        }

        let recorded = Vec::from_iter(state.files.keys().filter(|path| is_inside(path)));
        let altered = parallel::each(&recorded, 2, |&path| {
            let is_edited = || path != FORM && state.is_edited(dir, path, None);
            (!self.paths.contains(path) || is_edited()).then(|| path.clone())
        });
        altered.into_iter().flatten().collect()
    }
}

/// Version 0.1.0 did not record its version.
fn version_of(dir: &Path) -> Option<String> {
    let map = crate::disk::read(&dir.join("aic.map.json")).ok()?;
    let map: Value = serde_json::from_str(&map).ok()?;
    Some(map["aic"].as_str().unwrap_or("0.1.0").to_owned())
}
