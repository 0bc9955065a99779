//! The lines of a lock file that keep a version: `version:NAME is=VERSION`.

use std::fmt::Write as _;

use super::text::invalid_entry;
use crate::language::design::Lock;
use crate::language::design::locked_versions::{LockedVersions, PinKey};
use crate::support::base::Span;

const VERSION: &str = "version:";

pub(crate) fn is_entry(line: &str) -> bool {
    line.starts_with(VERSION)
}

pub(super) fn write(versions: &LockedVersions, out: &mut String) {
    for (key, version) in &versions.0 {
        _ = writeln!(out, "{VERSION}{key} is={version}");
    }
}

pub(super) fn read(line: &str, at: Span, lock: &mut Lock) {
    let Some((key, text)) = parse(line) else {
        lock.faults.push(invalid_entry("this line".to_owned(), at));
        return;
    };

    // After a merge conflict, the newer of two lines is an update that a branch has made.
    let known = lock.versions.get(&key);
    if known.is_none_or(|known| key.pin.is_before(known, text)) {
        lock.versions.set(key, text);
    }
}

fn parse(line: &str) -> Option<(PinKey, &str)> {
    let (name, pair) = line.strip_prefix(VERSION)?.split_once(char::is_whitespace)?;
    let key = PinKey::parse(name)?;
    let text = pair.trim().strip_prefix("is=")?;
    key.pin.parse(text).map(|_| (key, text))
}

/// The entries in the text of a lock file.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn in_text(text: &str) -> LockedVersions {
    let mut lock = Lock::default();
    for line in text.lines().map(str::trim).filter(|line| is_entry(line)) {
        read(line, Span::default(), &mut lock);
    }
    lock.versions
}

/// The lines for those of the `deployed` versions that the text of a lock file lacks.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn missing_lines(text: &str, deployed: &LockedVersions) -> String {
    let known = in_text(text);
    let mut missing = deployed.clone();
    missing.0.retain(|key, _| known.get(key).is_none());

    let mut lines = String::new();
    write(&missing, &mut lines);
    lines
}
