//! Compares output with a committed file.

use std::path::Path;

/// Returns a unified diff if the file differs from `text`. If the environment variable `update` is
/// set, writes the file instead.
pub fn difference(path: &Path, text: &str, update: &str) -> Option<String> {
    let old = std::fs::read_to_string(path).ok();
    if old.as_deref() == Some(text) {
        return None;
    }
    if std::env::var_os(update).is_some() {
        std::fs::write(path, text).unwrap();
        return None;
    }

    let diff = similar::TextDiff::from_lines(old.as_deref().unwrap_or_default(), text);
    Some(format!(
        "{} differs; to accept this, set {update}=1\n{}",
        path.display(),
        diff.unified_diff()
    ))
}
