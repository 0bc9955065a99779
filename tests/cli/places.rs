//! Each site has one bundle directory, wherever a command runs and whichever other sites exist.

use std::path::Path;
use std::process::Command;

use crate::common::*;

const DESIGN: &str = r#"use std
cluster lab { kubernetes = "1.36", dns = 192.168.1.1 }
host head : server_1u
host node[2] : server_2u { gpu = l40s, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = head }
pool gpus { hosts = node }
"#;

const ONE_SITE: &str = "[project]\n";
const TWO_SITES: &str = "[project]\nsites = [\"cluster.aic\", \"test.aic\"]\n";

#[track_caller]
fn run(directory: &Path, command: &str, succeeds: bool) -> String {
    let (code, out, errors) = aic(directory, &Vec::from_iter(command.split(' ')));
    assert_eq!(code == 0, succeeds, "{command}: {out}{errors}");
    out + &errors
}

fn deployed(settings: &str) -> tempfile::TempDir {
    let other = edited(DESIGN, "cluster lab", "cluster test");
    let files =
        [("aic.toml", settings), ("cluster.aic", DESIGN), ("test.aic", &other), ("notes/a", "")];
    let project = directory(&files);
    run(project.path(), "lock", true);
    run(project.path(), "build", true);
    project
}

fn write(directory: &Path, name: &str, text: &str) {
    std::fs::write(directory.join(name), text).unwrap();
}

fn files_below(directory: &Path) -> StringMap {
    let mut files = StringMap::new();
    for entry in ignore::WalkBuilder::new(directory).standard_filters(false).build() {
        let path = entry.unwrap().into_path();
        if let Ok(text) = std::fs::read_to_string(&path) {
            files.insert(path.strip_prefix(directory).unwrap().to_str().unwrap().into(), text);
        }
    }
    files
}

/// Runs the commands on the last line of a message.
fn follow(directory: &Path, message: &str) {
    let commands = message.trim_end().lines().last().unwrap();
    let status = Command::new("sh").args(["-ec", commands]).current_dir(directory).status();
    assert!(status.unwrap().success(), "{message}");
}

fn git(directory: &Path, command: &str) {
    let mut git = Command::new("git");
    git.args(["-c", "user.name=test", "-c", "user.email=test@example.com"]);
    assert!(git.args(command.split(' ')).current_dir(directory).output().unwrap().status.success());
}

#[test]
fn commands_write_the_same_files_from_every_directory() {
    let commands = [
        "check --fix",
        "build",
        "lock",
        "lock --update",
        "lock --prune",
        "mv node worker",
        "build",
        "build --check --locked",
        "test",
    ];
    for (settings, bundle) in [(ONE_SITE, "build"), (TWO_SITES, "build/test")] {
        let [from_root, others @ ..] = [".", "notes", bundle].map(|place| {
            let project = deployed(settings);
            write(project.path(), "cluster.aic", &edited(DESIGN, "[2]", "[3]"));
            let outcomes = commands.map(|command| {
                aic(&project.path().join(place), &Vec::from_iter(command.split(' '))).0
            });
            (outcomes, files_below(project.path()))
        });

        assert_eq!(from_root.0[1..5], [0; 4]);
        for other in others {
            assert_eq!(other.0, from_root.0);
            assert!(other.1 == from_root.1, "{:?}", other.1.keys());
        }
    }
}

#[test]
fn a_design_that_is_named_from_outside_builds_into_the_current_directory() {
    let (project, outside) = (deployed(ONE_SITE), directory(&[]));
    let design = project.path().join("cluster.aic");
    run(outside.path(), &format!("build {}", design.display()), true);
    assert!(outside.path().join("build/plan.json").is_file());
}

#[test]
fn adding_and_removing_a_site_keeps_what_was_typed_into_the_bundle() {
    let project = deployed(ONE_SITE);
    let root = project.path();
    let table = std::fs::read_to_string(root.join("build/hosts/nics.csv")).unwrap();
    write(root, "build/hosts/nics.csv", &table.replacen(",,", ",02:00:00:00:00:01,", 1));

    for (settings, bundle) in [(TWO_SITES, "build/cluster"), (ONE_SITE, "build")] {
        write(root, "aic.toml", settings);
        let before = files_below(root);
        let message = run(root, "build", false);
        assert!(message.contains(&format!("but it belongs in {bundle},")), "{message}");
        assert_eq!(run(root, "lock", false), message);
        assert!(files_below(root) == before);

        // The comparison has only this site, although the bundle is not moved yet.
        let diff = run(root, "diff build", true);
        assert!(!diff.contains("test.aic"), "{diff}");

        follow(root, &message);
        run(root, "build", true);
        let files = files_below(root);
        assert!(files[&format!("{bundle}/hosts/nics.csv")].contains("02:00:00:00:00:01"));
        let plans =
            files.keys().filter(|path| path.starts_with("build/") && path.ends_with("/.aic-files"));
        assert_eq!(plans.count(), if settings == TWO_SITES { 2 } else { 1 });
    }
}

#[test]
fn a_bundle_that_an_older_version_wrote_in_a_subdirectory_is_found() {
    for (place, has_two) in [("notes", false), ("notes", true), ("build", true)] {
        let project = deployed(ONE_SITE);
        let (root, here) = (project.path(), project.path().join(place));
        write_files(&here.join("build"), &files_below(&root.join("build")));
        if !has_two {
            std::fs::remove_dir_all(root.join("build")).unwrap();
        }

        let message = run(&here, "build", false);
        assert_eq!(message.contains("has two bundles"), has_two, "{message}");
        follow(&here, &message);
        run(&here, "build", true);
        assert!(!here.join("build").exists() && root.join("build/plan.json").is_file());
    }
}

#[test]
fn a_bundle_follows_a_new_output_directory() {
    let project = deployed(ONE_SITE);
    write(project.path(), "aic.toml", "[build]\nout = \"deploy/{site}\"\n");
    follow(project.path(), &run(project.path(), "build", false));

    assert!(run(project.path(), "build", true).contains("0 new or changed"));
    assert!(!project.path().join("build").exists());
}

#[test]
fn a_bundle_follows_its_renamed_design() {
    let project = deployed(TWO_SITES);
    let root = project.path();
    for ending in ["aic", "lock"] {
        let [old, new] = ["test", "stage"].map(|name| root.join(name).with_extension(ending));
        std::fs::rename(old, new).unwrap();
    }
    write(root, "aic.toml", &TWO_SITES.replace("test", "stage"));
    assert_eq!(run(root, "diff build", true).matches("no difference").count(), 2);

    let message = run(root, "build", false);
    assert!(message.contains("mv build/test build/stage"), "{message}");
    follow(root, &message);
    run(root, "build", true);
}

#[test]
fn no_bundle_is_written_inside_or_around_another() {
    let project = deployed(ONE_SITE);
    assert!(run(project.path(), "build test.aic -o build/more", false).contains("would be inside"));

    run(project.path(), "build -o sites/first", true);
    assert!(run(project.path(), "build test.aic -o sites", false).contains("would be around"));
    run(project.path(), "build test.aic -o sites/second", true);
}

#[test]
fn a_review_pairs_each_site_with_its_own_bundle() {
    let project = deployed("[project]\nsites = [\"c*.aic\"]\n");
    let root = project.path();
    for command in ["init -b main", "add .", "commit -m first"] {
        git(root, command);
    }
    write(root, "copy.aic", &edited(DESIGN, "cluster lab", "cluster copy"));

    let review = run(root, "review main", false);
    assert!(review.contains("it belongs in build/cluster"), "{review}");

    follow(root, &run(root, "build", false));
    // The new site has no bundle yet.
    let diff = run(root, "diff build", true);
    assert!(
        diff.contains("== cluster.aic\nno difference") && diff.contains("== copy.aic"),
        "{diff}"
    );

    run(root, "build", true);
    let review = run(root, "review main", true);
    assert!(review.contains("Changes to cluster.aic: No changes"), "{review}");
}

#[test]
fn a_directory_with_a_plan_of_another_tool_is_checked() {
    let service = "{apiVersion: v1, kind: Service, metadata: {name: b}, spec: {portz: []}}";
    let files = [("infra/b.yaml", service), ("infra/README.md", ""), ("infra/plan.json", "{}")];
    assert!(run(directory(&files).path(), "check . --no-design", false).contains("portz"));
}
