//! Exports the inputs of the tests, so that `.ci/bundles` can run two binaries on them.
//!
//! Each input is a directory with a file `commands`, which has the arguments of one `aic` command
//! per line. `OUT` stands for the directory that receives the results.

use std::path::{Path, PathBuf};

use crate::bundle::enum_values as sweep;
use crate::common::{EXAMPLES, StringMap, example, with_edits, write_files};

const CHECK: &str = "check --format json\n";
const BUILD: &str = "check --format json\nbuild --quiet -o OUT/bundle\ncapacity\n";
const COMPARE: &str = "diff old/cluster.aic cluster.aic --format json
diff cluster.aic old/cluster.aic --markdown
rollout old/cluster.aic cluster.aic
rollout cluster.aic old/cluster.aic --format json
";

fn export(name: &str, files: &StringMap, commands: &str) {
    let name: String =
        name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).take(120).collect();
    let root = PathBuf::from(std::env::var_os("AIC_INPUTS_TO").expect("AIC_INPUTS_TO is set"));
    let mut free = (1..).map(|n| root.join(format!("{name}-{n}"))).filter(|path| !path.exists());
    let directory = free.next().unwrap();
    write_files(&directory, files);
    std::fs::write(directory.join("commands"), commands).unwrap();
}

fn export_pair(name: &str, old: &StringMap, mut new: StringMap) {
    new.extend(old.iter().map(|(name, text)| (format!("old/{name}"), text.clone())));
    export(name, &new, &format!("{BUILD}{COMPARE}"));
}

/// The commands that check a project's manifests as loose files, with and without the design.
fn manifest_commands(files: &StringMap) -> &'static str {
    match files.keys().any(|name| name.ends_with(".yaml")) {
        true => "check .\ncheck . --no-design\n",
        false => "",
    }
}

fn entries(directory: &str) -> Vec<PathBuf> {
    let all = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(directory)).unwrap();
    let mut paths: Vec<PathBuf> = all.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

fn name(path: &Path) -> String {
    path.file_name().unwrap().to_str().unwrap().to_owned()
}

fn files_in(directory: &Path) -> StringMap {
    let files = entries(directory.to_str().unwrap()).into_iter().filter(|path| path.is_file());
    files.map(|path| (name(&path), std::fs::read_to_string(path).unwrap())).collect()
}

#[test]
#[ignore = "writes files for .ci/bundles into the directory AIC_INPUTS_TO"]
fn export_inputs() {
    for name in EXAMPLES {
        export(&format!("example-{name}"), &example(name), &format!("{BUILD}images\n"));
    }
    for release in entries("tests/released") {
        for design in entries(release.to_str().unwrap()) {
            export(&format!("{}-{}", name(&release), name(&design)), &files_in(&design), BUILD);
        }
    }
    for file in entries("tests/data").iter().filter(|path| name(path).ends_with(".aic")) {
        let files = [("cluster.aic".into(), std::fs::read_to_string(file).unwrap())].into();
        export(&format!("data-{}", name(file)), &files, BUILD);
    }
    for directory in entries("tests/data/correct").iter().chain(&["tests/data/manifests".into()]) {
        let mut files = example("atlas");
        files.extend(files_in(directory));
        export(&format!("manifests-{}", name(directory)), &files, manifest_commands(&files));
    }
    for case in sweep::CASES
        .iter()
        .chain(crate::bundle::connectivity::CASES)
        .chain(crate::bundle::small_clusters::CASES)
    {
        let old = sweep::sources(&(case.0, case.1, &[]));
        export_pair(&format!("sweep-{}", sweep::name_of(case)), &old, sweep::sources(case));
    }
    for (name, base, edits, ..) in crate::review::impacts::PAIRS {
        export_pair(&format!("edit-{name}"), &example(base), with_edits(&example(base), edits));
    }
    for case in crate::common::cases::cases() {
        let commands = format!("{CHECK}{}", manifest_commands(&case.wrong));
        export(&format!("case-{}-wrong", name(&case.path)), &case.wrong, &commands);
        export(&format!("case-{}-right", name(&case.path)), &case.right, BUILD);
    }
    for rule in aic::internal::rules::all() {
        for (files, _) in
            ["Wrong", "Right"].iter().flat_map(|s| crate::rules::pages::examples(rule, s))
        {
            let commands = format!("{CHECK}{}", manifest_commands(&files));
            export(&format!("rule-{}", rule.code), &files, &commands);
        }
    }
}
