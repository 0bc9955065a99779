//! Keeps two commands from changing one directory at once.
#![allow(clippy::disallowed_methods, reason = "the locks are on disk")]

use std::collections::BTreeMap;
use std::fs::{File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::support::disk::path_error;

const PAUSE: Duration = Duration::from_millis(20);
/// Ten minutes, which is longer than the build of the largest cluster.
const ATTEMPTS: u32 = 30_000;

/// Half a second, in which most commands end.
const SILENT_ATTEMPTS: u32 = 25;

/// The locked directories, by their real paths. Dropping it releases them.
#[derive(Default)]
pub(super) struct Locks(BTreeMap<PathBuf, File>);

impl Locks {
    pub fn has(&self, directory: &Path) -> bool {
        directory.canonicalize().is_ok_and(|real| self.0.contains_key(&real))
    }

    /// Waits for another command that has locked the directory.
    pub fn acquire(&mut self, directory: &Path) -> Result<(), String> {
        let real = directory.canonicalize().map_err(|error| path_error(directory, &error))?;
        if self.0.contains_key(&real) {
            return Ok(());
        }

        let file = open(&real).map_err(|error| path_error(directory, &error))?;
        for attempt in 0..ATTEMPTS {
            if attempt == SILENT_ATTEMPTS {
                notify!(
                    "note: waiting for another `aic` command that writes to {}",
                    real.display()
                );
            }
            match file.try_lock() {
                Err(TryLockError::WouldBlock) => std::thread::sleep(PAUSE),
                // Some network file systems do not support locks.
                Ok(()) | Err(TryLockError::Error(_)) => {
                    self.0.insert(real, file);
                    return Ok(());
                }
            }
        }
        Err(format!(
            "another `aic` command has been writing to {} for ten minutes; stop it",
            directory.display()
        ))
    }
}

/// Only Unix can open the directory itself.
fn open(directory: &Path) -> io::Result<File> {
    if cfg!(unix) { File::open(directory) } else { File::create(directory.join(".aic-lock")) }
}
