//! Generates `install/contents.md`, which says what to read and what to skip.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::generate::lower::install::script::TOOLS;
use crate::generate::lower::{Artifacts, Content};
use crate::support::base::bundle_path::{BundlePath, KUSTOMIZATION};
use crate::support::base::folder::Folder;
use crate::support::base::names::{count_of, list_of};

/// The other directories that depend on the design, with their contents.
const DIRECTORIES: [(&str, &str); 5] = [
    ("network/", "The plan of the networks and their traffic"),
    ("storage/", "Capacity and throughput"),
    ("hosts/", "The files and settings of each host"),
    ("control-plane/", "The API servers and etcd"),
    ("cluster/", "The cluster's own definition"),
];

pub(super) fn page(c: &Compilation, artifacts: &Artifacts) -> String {
    let mut out = String::from(
        "# Contents of the bundle\n\n`plan.json` contains the calculated values, and \
        `aic.map.json` maps each object to its source line in the design.\n\n## What to review\n\n\
        | Path | Contents |\n|---|---|\n",
    );
    for folder in Folder::ALL {
        if let Some(contents) = objects_in(c, artifacts, folder) {
            let _ = writeln!(out, "| `kubernetes/{folder}/` | {contents} |");
        }
    }

    let releases =
        Vec::from_iter(c.addons.releases.iter().map(|release| release.chart.name.clone()));
    if !releases.is_empty() {
        let _ =
            writeln!(out, "| `install/README.md` | The add-ons {} |", list_of(&releases, "and"));
    }
    for (directory, contents) in DIRECTORIES {
        // The storage plan is a page, so it is not among the artifacts yet.
        let is_storage_plan = directory == "storage/" && !c.design.storages.is_empty();
        if is_storage_plan || artifacts.has_path(directory) {
            let _ = writeln!(out, "| `{directory}` | {contents} |");
        }
    }

    let _ = writeln!(out, "\n{} {}", extras(c), tools(artifacts));
    write_suppressions(c, &mut out);
    out
}

fn write_suppressions(c: &Compilation, out: &mut String) {
    if c.allowed.iter().any(|a| a.used) {
        out.push_str("\n## Suppressed rules\n\n");
    }
    for allow in c.allowed.iter().filter(|a| a.used) {
        let _ = writeln!(
            out,
            "- {}: {}",
            allow.code,
            crate::support::base::escape::prose(&allow.reason)
        );
    }
}

/// Counts the objects by kind. `None` if the directory has none.
fn objects_in(c: &Compilation, artifacts: &Artifacts, folder: Folder) -> Option<String> {
    let mut kinds = BTreeMap::<&str, usize>::new();
    for (path, content) in &artifacts.files {
        let Content::Documents(documents) = content else { continue };
        let path = BundlePath(path);
        if !path.is_in(folder) || path.file_name() == KUSTOMIZATION {
            continue;
        }

        for kind in documents.iter().filter_map(|document| document.value["kind"].as_str()) {
            *kinds.entry(kind).or_default() += 1;
        }
    }

    let mut parts = Vec::from_iter(kinds.iter().map(|(kind, count)| format!("{count} {kind}")));
    if folder == Folder::Workloads && !c.manifests.is_empty() {
        parts.push(format!("{} of yours", count_of(c.manifests.len(), "manifest")));
    }
    (!parts.is_empty()).then(|| parts.join(", "))
}

fn extras(c: &Compilation) -> String {
    let extras = c.design.available_extras();
    if extras.is_empty() {
        return "The bundle has only what the design states or needs.".into();
    }

    let names = Vec::from_iter(extras.iter().map(|extra| format!("`{extra}`")));
    format!("Besides what the design states or needs, the bundle adds {}.", list_of(&names, "and"))
}

fn tools(artifacts: &Artifacts) -> String {
    let names = TOOLS.iter().map(|(path, _)| format!("`{}`", BundlePath(path).file_name()));
    let mut text = format!(
        "These files in `install/` are tools that are the same in every bundle of this `aic` \
            version: {}.",
        list_of(&Vec::from_iter(names), "and")
    );
    if artifacts.files.keys().any(|path| path.starts_with("ansible/")) {
        text += " So are the playbooks and their plugins in `ansible/`.";
    }
    text
}
