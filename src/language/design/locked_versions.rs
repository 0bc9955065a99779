//! The versions that a lock file records.

use std::collections::BTreeMap;

use crate::support::versions::Pin;

/// The name of a recorded version, such as `runc` or `gpu-driver/POOL`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PinKey {
    pub pin: Pin,
    /// Only the GPU driver has a pool.
    pub pool: Option<String>,
}

impl PinKey {
    pub fn for_cluster(pin: Pin) -> Self {
        Self { pin, pool: None }
    }

    pub fn for_driver(pool: &str) -> Self {
        Self { pin: Pin::GpuDriver, pool: Some(pool.to_owned()) }
    }

    pub fn parse(text: &str) -> Option<Self> {
        match text.split_once('/') {
            Some((name, pool)) => {
                (name == Pin::GpuDriver.name() && !pool.is_empty()).then(|| Self::for_driver(pool))
            }
            None => Pin::named(text).filter(|pin| *pin != Pin::GpuDriver).map(Self::for_cluster),
        }
    }
}

impl std::fmt::Display for PinKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.pool {
            Some(pool) => write!(f, "{}/{pool}", self.pin.name()),
            None => f.write_str(self.pin.name()),
        }
    }
}

/// The deployed versions of the programs whose change drains a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LockedVersions(pub(crate) BTreeMap<PinKey, String>);

impl LockedVersions {
    pub(crate) fn get(&self, key: &PinKey) -> Option<&str> {
        self.0.get(key).map(String::as_str)
    }

    /// Records a version. A design or a patch can state any text, such as the tag of a custom
    /// image. It is left out, because it stays in the design and a lock file could not be read.
    pub(crate) fn set(&mut self, key: PinKey, text: &str) {
        if key.pin.parse(text).is_some() {
            self.0.insert(key, text.to_owned());
        }
    }

    /// Adds the entries of `other` that are missing.
    pub(crate) fn complete_from(&mut self, other: &Self) {
        for (key, version) in &other.0 {
            self.0.entry(key.clone()).or_insert_with(|| version.clone());
        }
    }
}
