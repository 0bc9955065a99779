//! The questions about whole files, whatever they configure.

use super::Side;

impl Side<'_> {
    /// A file that both bundles lack is the same too.
    pub(in crate::compare) fn has_same(&self, other: &Side, path: &str) -> bool {
        self.read(path) == other.read(path)
    }

    /// The lines of a file without its comments. A missing file has none.
    pub(in crate::compare) fn settings(&self, path: &str) -> Vec<String> {
        let text = self.read(path).unwrap_or_default();
        let is_setting = |line: &&str| !line.is_empty() && !line.trim_start().starts_with('#');
        text.lines().filter(is_setting).map(str::to_owned).collect()
    }

    /// Applies a checksum to some files, one after the other.
    pub(in crate::compare) fn checksum<'p, T>(
        &self,
        paths: impl Iterator<Item = &'p str>,
        sum: impl FnOnce(&str) -> T,
    ) -> T {
        sum(&String::from_iter(paths.filter_map(|path| self.read(path))))
    }

    /// An SVG file, for a report that shows it. It is empty if the bundle lacks it.
    pub(in crate::compare) fn picture(&self, path: &str) -> String {
        self.read(path).unwrap_or_default()
    }
}
