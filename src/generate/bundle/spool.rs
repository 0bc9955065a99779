//! Stores a generated bundle for comparison. The bundle of 125,000 hosts has 1.3 GB, so a large
//! bundle moves from memory to anonymous temporary files.

use std::collections::BTreeMap;
use std::io::{self, BufWriter, Read as _, Seek as _, SeekFrom, Write as _};
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tempfile::SpooledTempFile;

use super::{Files, Values};
use crate::generate::Compilation;
use crate::support::base::{Sources, parallel};

/// The number of bytes that each thread keeps in memory.
const IN_MEMORY: usize = 4 << 20;

type Store = Arc<Mutex<SpooledTempFile>>;

pub struct Spool {
    /// The store and byte range of each file.
    places: BTreeMap<String, (Store, Range<u64>)>,
    values: Values,
}

impl Spool {
    /// Generates all files in parallel. Each thread appends to a separate store.
    pub fn new(files: &Files, values: Values, c: &Compilation) -> io::Result<Self> {
        // A container with a read-only file system has no temporary directory.
        let limit = if tempfile::tempfile().is_ok() { IN_MEMORY } else { usize::MAX };
        let idle: Mutex<Vec<Store>> = Mutex::default();
        let entries = parallel::each(&super::slowest_first(files), 2, |(path, file)| {
            let store = locked(&idle).pop();
            let store = store.unwrap_or_else(|| Arc::new(SpooledTempFile::new(limit).into()));
            let range = append(&mut locked(&store), file, c)?;
            locked(&idle).push(store.clone());
            Ok(((*path).to_owned(), (store, range)))
        });
        Ok(Self { places: entries.into_iter().collect::<io::Result<_>>()?, values })
    }
}

fn append(
    store: &mut SpooledTempFile,
    file: &super::File,
    c: &Compilation,
) -> io::Result<Range<u64>> {
    let start = store.stream_position()?;
    let mut out = BufWriter::with_capacity(1 << 16, store);
    file.write_to(c, &mut out)?;
    out.flush()?;
    Ok(start..out.stream_position()?)
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn read_range(store: &Store, range: &Range<u64>) -> io::Result<String> {
    let mut bytes = vec![0; (range.end - range.start) as usize];
    let mut store = locked(store);
    store.seek(SeekFrom::Start(range.start))?;
    store.read_exact(&mut bytes)?;
    drop(store);
    String::from_utf8(bytes).map_err(io::Error::other)
}

impl Sources for Spool {
    fn read(&self, path: &str) -> Option<String> {
        let (store, range) = self.places.get(path)?;
        read_range(store, range).ok()
    }

    fn documents(&self, path: &str) -> Option<&[Arc<serde_json::Value>]> {
        self.values.get(path).map(Vec::as_slice)
    }

    fn fault(&self, path: &str) -> Option<String> {
        let (store, range) = self.places.get(path)?;
        let error = read_range(store, range).err()?;
        Some(format!("cannot read {path} from a temporary file: {error}"))
    }
}
