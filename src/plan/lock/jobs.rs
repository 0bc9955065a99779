//! The lines of a lock file that keep the name of a Job: `job:WORKLOAD name=plain`, `name=hashed`,
//! or `name=plain-HASH` for a plain name that lasts until the job is edited.

use std::fmt::Write as _;

use super::text::invalid_entry;
use crate::language::design::Lock;
use crate::language::design::locked_jobs::{JobName, LockedJobs};
use crate::support::base::Span;

const JOB: &str = "job:";

pub(super) fn is_entry(line: &str) -> bool {
    line.starts_with(JOB)
}

pub(super) fn write(jobs: &LockedJobs, out: &mut String) {
    for (workload, name) in &jobs.0 {
        _ = match name {
            JobName::Plain => writeln!(out, "{JOB}{workload} name=plain"),
            JobName::Hashed => writeln!(out, "{JOB}{workload} name=hashed"),
            JobName::PlainUntilEdited(hash) => {
                writeln!(out, "{JOB}{workload} name=plain-{hash:08x}")
            }
        };
    }
}

pub(super) fn read(line: &str, at: Span, lock: &mut Lock) {
    match parse(line) {
        Some((workload, name)) => _ = lock.jobs.0.insert(workload.into(), name),
        None => lock.faults.push(invalid_entry("this line".to_owned(), at)),
    }
}

fn parse(line: &str) -> Option<(&str, JobName)> {
    let (workload, pair) = line.strip_prefix(JOB)?.split_once(char::is_whitespace)?;
    let name = match pair.trim().strip_prefix("name=")? {
        "plain" => JobName::Plain,
        "hashed" => JobName::Hashed,
        other => {
            let hash = other.strip_prefix("plain-").filter(|digits| digits.len() == 8)?;
            JobName::PlainUntilEdited(u32::from_str_radix(hash, 16).ok()?)
        }
    };
    Some((workload, name))
}
