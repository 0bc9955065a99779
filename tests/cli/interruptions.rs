//! A command that changes several files leaves the old ones or the new ones, wherever it stops.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use crate::common::{releases, *};

const DESIGN: &str = r#"use std
cluster lab { kubernetes = "1.36", dns = 192.168.1.1 }
host head : server_1u
host node[2] : server_2u { gpu = l40s, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = head }
pool gpus { hosts = node }
"#;

const RECORDS: [&str; 2] = [".aic-pending", "build/.aic-pending"];

static STOPPER: LazyLock<PathBuf> = LazyLock::new(|| {
    let library = Path::new(env!("CARGO_TARGET_TMPDIR")).join("stop_at_write.so");
    let mut rustc = Command::new("rustc");
    rustc.args(["--edition=2024", "--crate-type=cdylib", "tests/data/stop_at_write.rs", "-o"]);
    assert!(rustc.arg(&library).status().unwrap().success());
    library
});

/// All files below a directory, with the hidden ones.
fn state(directory: &Path) -> StringMap {
    let mut files = StringMap::new();
    for entry in ignore::WalkBuilder::new(directory).standard_filters(false).build() {
        let path = entry.unwrap().into_path();
        if path.is_file() {
            let name = path.strip_prefix(directory).unwrap().to_str().unwrap();
            files.insert(name.into(), std::fs::read_to_string(&path).unwrap());
        }
    }
    files
}

fn differences(actual: &StringMap, expected: &StringMap) -> Vec<String> {
    let names = actual.keys().chain(expected.keys());
    names.filter(|name| actual.get(*name) != expected.get(*name)).cloned().collect()
}

fn on_disk(files: &StringMap) -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    write_files(directory.path(), files);
    for script in files.keys().filter(|name| name.ends_with(".sh")) {
        let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        std::fs::set_permissions(directory.path().join(script), mode).unwrap();
    }
    directory
}

/// The files after some commands, which must succeed.
fn after(files: &StringMap, commands: &[&[&str]]) -> StringMap {
    let directory = on_disk(files);
    for arguments in commands {
        let (status, _, errors) = aic(directory.path(), arguments);
        assert_eq!(status, 0, "{arguments:?}: {errors}");
    }
    state(directory.path())
}

/// Returns whether the command has made that many changes.
fn stop(directory: &Path, arguments: &[&str], change: usize, means: &str) -> bool {
    let mut command = Command::new(env!("CARGO_BIN_EXE_aic"));
    command.current_dir(directory).args(arguments);
    command.env("LD_PRELOAD", &*STOPPER);
    let output = command.env("STOP_AT", change.to_string()).env("STOP_BY", means).output().unwrap();

    let errors = String::from_utf8(output.stderr).unwrap();
    assert!(!errors.contains("panicked"), "{errors}");
    errors.contains("[stopped]")
}

/// Stops a command at each change to the file system, or at every n-th, and then repeats it.
/// Plain `cargo test` makes a third of these stops. Returns how many of them have left a record.
fn stop_everywhere(old: &StringMap, arguments: &[&str], every: usize) -> usize {
    let every = if is_whole() { every } else { 3 * every };
    let reference = on_disk(old);
    let (status, _, usual_errors) = aic(reference.path(), arguments);
    assert_eq!(status, 0, "{usual_errors}");
    let new = state(reference.path());
    assert_ne!(*old, new, "the command must change something");

    let mut records = 0;
    for (first, means) in [(0, "kill"), (every / 2, "failure")] {
        for change in (first..).step_by(every) {
            let directory = on_disk(old);
            if !stop(directory.path(), arguments, change, means) {
                assert!(change > first, "the command was never stopped");
                break;
            }

            let trial = format!("{means} at change {change}");
            let mut stopped = state(directory.path());
            stopped.retain(|name, _| !name.contains(".aic-new"));
            if RECORDS.iter().any(|record| stopped.contains_key(*record)) {
                records += 1;
                let (status, _, errors) = aic(directory.path(), &["check"]);
                assert!(status != 0 && errors.contains(".aic-pending"), "{trial}: {errors}");
            } else if stopped != new {
                assert_eq!(differences(&stopped, old), [""; 0], "{trial}");
            }

            let (status, _, errors) = aic(directory.path(), arguments);
            assert!(status == 0 || stopped == new, "{trial}: {errors}");
            assert_eq!(differences(&state(directory.path()), &new), [""; 0], "{trial}: {errors}");
            for line in errors.lines().filter(|line| line.starts_with("warning:")) {
                let warning = line.split("; copies are in").next().unwrap();
                assert!(usual_errors.contains(warning), "{trial}: {line}");
            }
        }
    }
    records
}

fn deployed() -> &'static StringMap {
    static FILES: LazyLock<StringMap> =
        LazyLock::new(|| after(&project(DESIGN), &[&["lock"], &["build"]]));
    &FILES
}

/// A build that changes the lock file, adds, replaces and removes files, and makes a backup.
fn grown() -> StringMap {
    let job = r#"workload old : batch { image = "example.com/app:1", cpu = 1, memory = 1GiB }"#;
    let built = after(&project(&format!("{DESIGN}{job}")), &[&["lock"], &["build"]]);

    let design = format!("{}{}", edited(DESIGN, "[2]", "[3]"), edited(job, "old", "new"));
    with_file(&with_file(&built, "cluster.aic", design), "build/README.md", "edited")
}

/// A project of an earlier release, with its bundle and an earlier backup.
fn released() -> StringMap {
    let mut files = state(&releases::designs("0.11.0").join("existing"));
    for (path, text) in &releases::bundles("0.11.0")["existing"] {
        files.insert(format!("build/{path}"), text.clone());
    }
    with_file(&files, "build.backup/1/README.md", "an earlier edit")
}

#[test]
fn a_sample_of_stopped_builds_leaves_no_mix() {
    assert!(stop_everywhere(&grown(), &["build"], 23) > 0);
    assert!(stop_everywhere(&released(), &["build"], 23) > 0);
}

#[test]
#[ignore = "slow"]
fn no_stopped_build_leaves_a_mix() {
    stop_everywhere(&grown(), &["build"], 1);
    stop_everywhere(&project(DESIGN), &["build"], if is_nightly() { 1 } else { 7 });
}

#[test]
#[ignore = "slow"]
fn no_stopped_upgrade_leaves_a_mix() {
    stop_everywhere(&released(), &["build"], 1);
}

#[test]
fn no_stopped_lock_leaves_a_mix() {
    let built = after(&project(DESIGN), &[&["build"]]);
    assert!(stop_everywhere(&built, &["lock"], 1) > 0);
}

#[test]
fn no_stopped_rename_leaves_a_mix() {
    let locked = after(&project(DESIGN), &[&["lock"]]);
    assert!(stop_everywhere(&locked, &["mv", "node", "worker"], 1) > 0);
}

#[test]
fn no_stopped_replan_leaves_a_mix() {
    let locked = after(&project(DESIGN), &[&["lock"]]);
    let moved = with_edits(&locked, &[("192.168.1.0/24", "192.168.2.0/24")]);
    stop_everywhere(&moved, &["replan", "lan"], 1);
}

#[test]
fn no_stopped_fix_leaves_a_mix() {
    let design = edited(DESIGN, "use std", "use std\nuse sizes.{per_host}");
    let files = project(&edited(&design, "gpus = 2", "gpuss = per_host"));
    let files = with_file(&files, "sizes.aic", "let double = 2\nlet per_host = doubel\n");
    assert!(stop_everywhere(&files, &["check", "--fix=all"], 1) > 0);
}

/// Saves a file after each change that a command makes, or after every n-th. The saved line must be
/// in that file or in its backup. Returns how often the command has refused to go on.
fn save_everywhere(old: &StringMap, arguments: &[&str], file: &str, every: usize) -> usize {
    let every = if is_whole() { every } else { 3 * every };
    let mut refusals = 0;
    for change in (0..).step_by(every) {
        let directory = on_disk(old);
        if !stop(directory.path(), arguments, change, &format!("save:{file}")) {
            break;
        }

        let files = state(directory.path());
        let name = file.trim_start_matches("build/");
        let is_kept =
            files.iter().any(|(path, text)| path.ends_with(name) && text.contains("// saved"));
        assert!(is_kept, "{arguments:?} has lost a save of {file} at change {change}");

        refusals += usize::from(differences(&files, old).iter().all(|changed| changed == file));
    }
    refusals
}

#[test]
fn no_save_during_a_command_is_lost() {
    let locked = after(&project(DESIGN), &[&["lock"]]);
    for file in ["cluster.aic", "cluster.lock"] {
        assert!(save_everywhere(&locked, &["mv", "node", "worker"], file, 1) > 0);
    }

    let moved = with_edits(&locked, &[("192.168.1.0/24", "192.168.2.0/24")]);
    assert!(save_everywhere(&moved, &["replan", "lan"], "cluster.lock", 1) > 0);

    let misspelled = with_edits(&project(DESIGN), &[("gpus = 2", "gpuss = 2")]);
    assert!(save_everywhere(&misspelled, &["check", "--fix=all"], "cluster.aic", 1) > 0);

    let untidy = with_edits(&project(DESIGN), &[("gpus = 2", "gpus   = 2")]);
    assert!(save_everywhere(&untidy, &["fmt"], "cluster.aic", 1) > 0);

    assert!(save_everywhere(&project(DESIGN), &["lock"], "cluster.lock", 1) > 0);
    for file in ["cluster.lock", "build/README.md", "build/hosts/nics.csv"] {
        assert!(save_everywhere(&grown(), &["build"], file, 7) > 0);
    }
}

#[test]
fn the_command_that_completes_a_record_names_the_backup() {
    let old = grown();
    for change in (0..).step_by(5) {
        let directory = on_disk(&old);
        assert!(stop(directory.path(), &["build"], change, "kill"));
        if directory.path().join(RECORDS[0]).exists() {
            let (_, _, errors) = aic(directory.path(), &["build"]);
            assert!(errors.contains("README.md; copies are in"), "{errors}");
            return;
        }
    }
}

#[test]
fn a_record_of_0_13_is_completed() {
    let record = r#"{"format":1,"steps":[
        {"target":"notes.txt","staged":".a.aic-new","old":null,"new":1},
        {"target":"gone.txt","staged":null,"old":null,"new":null}]}"#;
    let files = [("cluster.aic", DESIGN), (".a.aic-new", "text"), (".aic-pending", record)];
    let files = StringMap::from_iter(files.map(|(name, text)| (name.into(), text.into())));
    assert_eq!(after(&files, &[&["lock"]])["notes.txt"], "text");
}

#[test]
fn a_bundle_in_a_read_only_directory_keeps_its_backups_inside() {
    let directory = on_disk(&after(&project(DESIGN), &[&["build", "-o", "fixed/out"]]));
    let set_mode = |mode| {
        let mode = std::os::unix::fs::PermissionsExt::from_mode(mode);
        std::fs::set_permissions(directory.path().join("fixed"), mode).unwrap();
    };
    std::fs::write(directory.path().join("fixed/out/README.md"), "mine").unwrap();

    set_mode(0o555);
    let (status, _, errors) = aic(directory.path(), &["build", "-o", "fixed/out"]);
    set_mode(0o755);
    assert_eq!(status, 0, "{errors}");
    assert_eq!(state(directory.path())["fixed/out/.aic.backup/1/README.md"], "mine");
}

/// A rename that was killed after it had written its record.
fn with_record() -> tempfile::TempDir {
    for change in 0.. {
        let directory = on_disk(deployed());
        assert!(stop(directory.path(), &["mv", "node", "worker"], change, "kill"));
        if directory.path().join(RECORDS[0]).exists() {
            return directory;
        }
    }
    unreachable!()
}

#[test]
fn another_command_completes_the_record_of_a_moved_project() {
    let moved = on_disk(&state(with_record().path()));
    let (status, _, errors) = aic(moved.path(), &["lock"]);
    assert!(status == 0 && errors.contains("completed the changes"), "{errors}");

    let renamed = after(deployed(), &[&["mv", "node", "worker"]]);
    assert_eq!(differences(&state(moved.path()), &renamed), [""; 0]);
}

#[test]
fn a_record_never_replaces_a_later_edit() {
    let directory = with_record();
    std::fs::write(directory.path().join("cluster.aic"), format!("{DESIGN}// mine\n")).unwrap();
    let before = state(directory.path());

    let (status, _, errors) = aic(directory.path(), &["build"]);
    assert!(status != 0 && errors.contains("cluster.aic has changed since"), "{errors}");
    assert_eq!(differences(&state(directory.path()), &before), [""; 0]);
}

#[test]
fn a_record_reaches_nothing_outside_the_project() {
    for target in ["../other", "link/other", ".git/hooks/pre-commit", "/other"] {
        let record = format!(
            r#"{{"format": 1, "steps": [{{"target": "{target}", "staged": ".a.aic-new"}}]}}"#
        );
        let outer = directory(&[
            ("project/cluster.aic", DESIGN),
            ("project/.git/hooks/README", ""),
            ("project/.a.aic-new", "text"),
            ("project/.aic-pending", &record),
        ]);
        let project = outer.path().join("project");
        std::os::unix::fs::symlink("..", project.join("link")).unwrap();

        let (status, _, errors) = aic(&project, &["build"]);
        assert!(status != 0 && errors.contains("is outside the project"), "{target}: {errors}");
        assert!(!project.join(target).exists());
    }
}

#[test]
fn two_renames_at_once_lose_no_change() {
    let directory = on_disk(deployed());
    std::thread::scope(|scope| {
        for arguments in [["mv", "node", "worker"], ["mv", "head", "login"]] {
            let path = directory.path();
            scope.spawn(move || assert_eq!(aic(path, &arguments).0, 0));
        }
    });

    let both = after(deployed(), &[&["mv", "node", "worker"], &["mv", "head", "login"]]);
    assert_eq!(differences(&state(directory.path()), &both), [""; 0]);
}

#[test]
fn a_backup_is_in_place_before_the_bundle_changes() {
    let old = released();
    for change in 0.. {
        let directory = on_disk(&old);
        assert!(stop(directory.path(), &["build"], 7 * change, "kill"));

        let mut stopped = state(directory.path());
        stopped.retain(|name, _| !name.contains(".aic-new") && !name.ends_with(RECORDS[0]));
        if differences(&stopped, &old).iter().any(|name| !name.starts_with("build.backup/")) {
            assert_eq!(stopped["build.backup/2/plan.json"], old["build/plan.json"]);
            return;
        }
    }
}

#[test]
fn a_record_is_completed_through_a_link_in_the_repository() {
    for change in 0.. {
        let outer = directory(&[("real.aic", DESIGN), (".git/HEAD", ""), ("site/aic.toml", "")]);
        let site = outer.path().join("site");
        std::os::unix::fs::symlink("../real.aic", site.join("cluster.aic")).unwrap();
        assert_eq!(aic(&site, &["lock"]).0, 0);

        assert!(stop(&site, &["mv", "node", "worker"], change, "kill"));
        if site.join(RECORDS[0]).exists() {
            let (status, _, errors) = aic(&site, &["lock"]);
            assert_eq!(status, 0, "{errors}");
            assert!(state(outer.path())["real.aic"].contains("host worker"));
            return;
        }
    }
}

#[test]
fn a_closed_pipe_does_not_stop_a_build() {
    let directory = on_disk(&project(&format!("{DESIGN}param unused : Int = 1\n")));
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);

    let mut build = Command::new(env!("CARGO_BIN_EXE_aic"));
    build.current_dir(directory.path()).arg("build");
    let status = build.stdout(writer.try_clone().unwrap()).stderr(writer).status().unwrap();
    assert!(status.success() && directory.path().join("build/plan.json").is_file());
}

#[test]
fn a_command_says_that_it_waits_for_another() {
    let directory = on_disk(&project(DESIGN));
    let other = std::fs::File::open(directory.path()).unwrap();
    other.lock().unwrap();

    let mut lock = Command::new(env!("CARGO_BIN_EXE_aic"));
    lock.current_dir(directory.path()).args(["lock", "-q"]).stderr(std::process::Stdio::piped());
    let mut waiting = lock.spawn().unwrap();
    let mut errors =
        std::io::BufRead::lines(std::io::BufReader::new(waiting.stderr.take().unwrap()));
    assert!(errors.next().unwrap().unwrap().contains("waiting for another `aic` command"));

    other.unlock().unwrap();
    assert!(waiting.wait().unwrap().success());
}
