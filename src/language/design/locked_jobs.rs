//! What a lock file records about the names of `batch` jobs.

use std::collections::BTreeMap;

/// How each Job is named in the cluster, by the name of its workload.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LockedJobs(pub(crate) BTreeMap<String, JobName>);

/// A Job of another name runs again, so a job keeps its form of name until it is edited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JobName {
    /// The workload's name. No `after` names the job.
    Plain,
    /// The workload's name, as long as the job has this hash. An `after` was added later.
    PlainUntilEdited(u32),
    /// The workload's name and the job's hash.
    Hashed,
}

impl JobName {
    /// The name of an awaited job with this hash, if `locked` is its deployed name.
    pub fn next(locked: Option<Self>, hash: u32) -> Self {
        match locked {
            Some(Self::Plain) => Self::PlainUntilEdited(hash),
            Some(Self::PlainUntilEdited(deployed)) if deployed == hash => {
                Self::PlainUntilEdited(hash)
            }
            Some(Self::PlainUntilEdited(_) | Self::Hashed) | None => Self::Hashed,
        }
    }
}
