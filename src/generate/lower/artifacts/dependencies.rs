//! Finds the files that other files of a bundle need, for `aic build --only`.

use std::collections::{BTreeMap, BTreeSet};

use super::{Artifacts, Content};
use crate::k8s::manifests::tree::Tree as _;
use crate::support::base::bundle_path::{BundlePath, KUSTOMIZATION};

/// The programs that read whole directories, with those directories.
const READERS: [(&str, &[&str]); 5] = [
    ("kubernetes/nodes/apply.sh", &["kubernetes/nodes/"]),
    ("acceptance/run.sh", &["acceptance/"]),
    ("install/install.sh", &["install/", "kubernetes/"]),
    ("users/login.sh", &["users/login.txt"]),
    ("ansible/site.yml", &["ansible/", "hosts/", "control-plane/", "install/install.sh"]),
];

impl Artifacts {
    /// The other files that the selected ones need, also indirectly. Each has the first file that
    /// needs it.
    pub(crate) fn needed_files(&self, is_selected: impl Fn(&str) -> bool) -> BTreeMap<&str, &str> {
        let paths = self.files.keys().map(String::as_str);
        let mut unread = Vec::from_iter(paths.filter(|path| is_selected(path)));

        let mut needed = BTreeMap::new();
        while let Some(reader) = unread.pop() {
            for path in self.read_by(reader) {
                if !is_selected(path) && !needed.contains_key(path) {
                    needed.insert(path, reader);
                    unread.push(path);
                }
            }
        }
        needed
    }

    fn read_by(&self, reader: &str) -> BTreeSet<&str> {
        let path = BundlePath(reader);
        let mut names = Vec::new();
        match &self.files[reader] {
            Content::Text(script) if reader.ends_with(".sh") => names.extend(paths_in(script)),
            Content::Documents(documents) => {
                for object in documents.iter().map(|document| &document.value) {
                    names.extend(files_of_document(path, object));
                }
            }
            _ => {}
        }

        // A script can run in its own directory, or in that of the bundle.
        let mut found = BTreeSet::new();
        for name in names {
            for candidate in [resolved(&path.sibling(&name)), name] {
                found.extend(self.files.get_key_value(&candidate).map(|(path, _)| path.as_str()));
            }
        }

        let directories = READERS.iter().filter(|(program, _)| *program == reader);
        for directory in directories.flat_map(|(_, directories)| *directories) {
            let inside = self.files.keys().filter(|path| path.starts_with(directory));
            // A script names the other scripts that it calls.
            let is_read = |path: &&String| {
                !path.ends_with(".md") && !(reader.ends_with("apply.sh") && path.ends_with(".sh"))
            };
            found.extend(inside.filter(is_read).map(String::as_str));
        }
        found
    }
}

/// The words of a script's commands that can be paths, without a variable for their directory.
fn paths_in(script: &str) -> impl Iterator<Item = String> {
    let is_separator = |c: char| !c.is_ascii_alphanumeric() && !"$./_-".contains(c);
    let commands = script.lines().filter(|line| !line.trim_start().starts_with('#'));
    let words = commands.flat_map(move |line| line.split(is_separator));

    words.filter(|word| word.contains('.') && !word.ends_with(".md")).map(|word| {
        let variable = word.split_once('/').filter(|(start, _)| start.starts_with('$'));
        variable.map_or(word, |(_, rest)| rest).trim_start_matches('/').to_owned()
    })
}

fn files_of_document(path: BundlePath, object: &serde_json::Value) -> Vec<String> {
    let mut names = Vec::new();
    if path.is_kustomization() {
        for resource in object["resources"].items().map(|name| name.string()) {
            names.extend([resource.to_owned(), format!("{resource}/{KUSTOMIZATION}")]);
        }
        names.extend(object["patches"].items().map(|patch| patch.string_of("path").to_owned()));
    }

    // The kubelet does not start without these sysctls, and logind cuts its grace period short.
    if object["protectKernelDefaults"] == true {
        names.extend(["sysctl.conf".to_owned(), "logind.conf".to_owned()]);
    }
    names
}

/// The path without its steps `.` and `..`.
fn resolved(path: &str) -> String {
    let mut steps = Vec::new();
    for step in path.split('/') {
        match step {
            ".." => _ = steps.pop(),
            "." => {}
            name => steps.push(name),
        }
    }
    steps.join("/")
}
