//! Names what the files of `aic build --only` need from the rest of the bundle.

use std::collections::BTreeMap;

use crate::generate::bundle::Part;
use crate::generate::lower::Artifacts;
use crate::generate::lower::artifacts::references;

pub(super) fn print_missing(artifacts: &Artifacts, part: &Part) {
    let files = artifacts.needed_files(|path| part.has(path));
    if !files.is_empty() {
        notify!("note: the selected files read these files; add them to `--only`");
    }
    for (path, reader) in &files {
        notify!("  {path}: for {reader}");
    }

    let objects = missing_objects(artifacts, |path| part.has(path) || files.contains_key(path));
    if !objects.is_empty() {
        notify!(
            "note: the selected files need these objects; add their files to `--only`, unless the \
            cluster already has them"
        );
    }
    for (path, names) in objects {
        notify!("  {path}: {}", names.join(", "));
    }
}

/// The names of the objects that the selected ones need, by their file.
fn missing_objects(
    artifacts: &Artifacts,
    is_selected: impl Fn(&str) -> bool,
) -> BTreeMap<String, Vec<String>> {
    let all = artifacts.all_objects();
    let (selected, others): (Vec<_>, Vec<_>) =
        all.iter().partition(|object| is_selected(&object.file));
    let [objects, candidates] =
        [&selected, &others].map(|list| Vec::from_iter(list.iter().map(|object| &*object.value)));

    let mut needed: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for at in references::needed(objects, &candidates) {
        let names = needed.entry(others[at].file.to_string()).or_default();
        names.extend(others[at].id().map(|id| id.to_string()));
    }
    needed
}
