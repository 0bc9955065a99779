//! Each input is read, refused or named as skipped.

use std::path::Path;

use crate::common::*;

const DESIGN: &str = r#"use std
cluster lab { kubernetes = "1.36", dns = 192.168.1.1 }
host ws[2] : server_2u { gpu = l40s, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = ws[0] }
pool gpus { hosts = ws }
"#;

const MANIFEST: &str = "{apiVersion: v1, kind: ConfigMap, metadata: {name: b}}\n";
const ONE_GPU: &str = "GPU 0: NVIDIA L40S (UUID: GPU-c)\n";
const TWO_GPUS: &str = "GPU 0: NVIDIA L40S (UUID: GPU-a)\nGPU 1: NVIDIA L40S (UUID: GPU-b)\n";

/// The message of a command that must fail.
fn refusal(directory: &Path, arguments: &[&str]) -> String {
    let (status, out, errors) = aic(directory, arguments);
    assert!(matches!(status, 1 | 2), "{arguments:?}: {status} {errors}");
    (out + &errors).replace('│', "").split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn an_undecodable_file_in_a_directory_is_an_error() {
    for (command, file) in [("check", "a.yaml"), ("verify", "ws-1.txt"), ("import", "hosts.csv")] {
        let project = directory(&[("cluster.aic", DESIGN), ("files/b.yaml", MANIFEST)]);
        std::fs::write(project.path().join("files").join(file), b"# caf\xe9\n").unwrap();

        let message = refusal(project.path(), &[command, "files"]);
        assert!(message.contains(file) && message.contains("UTF-8"), "{command}: {message}");
    }
}

#[test]
fn a_manifest_in_utf_16_without_a_mark_is_an_error() {
    let project = directory(&[("files/b.yaml", MANIFEST)]);
    let wide = Vec::from_iter(MANIFEST.encode_utf16().flat_map(u16::to_le_bytes));
    std::fs::write(project.path().join("files/a.yaml"), wide).unwrap();
    assert!(
        refusal(project.path(), &["check", "files", "--no-design"]).contains("save it as UTF-8")
    );
}

#[test]
fn evidence_is_read_although_git_ignores_it() {
    let files = |second| {
        let results = [("results/ws-0.txt", TWO_GPUS), ("results/ws-1.log", second)];
        directory(&[[("cluster.aic", DESIGN), (".gitignore", "*.log\n")], results].concat())
    };
    assert!(refusal(files(ONE_GPU).path(), &["verify", "results"]).contains("ws-1"));

    let complete = files(&TWO_GPUS.replace("GPU-", "GPU-1"));
    assert_eq!(aic(complete.path(), &["verify", "results"]).0, 0);
}

#[test]
fn a_skipped_file_is_named() {
    let project = directory(&[
        ("files/.gitignore", "ignored.yaml\n"),
        ("files/a.yaml", MANIFEST),
        ("files/ignored.yaml", "not: [valid"),
        ("files/vendor/b.yaml", "not: [valid"),
    ]);
    let (status, _, errors) = aic(project.path(), &["check", "files", "--no-design"]);
    assert_eq!(status, 0, "{errors}");
    assert!(errors.contains("skipped files/ignored.yaml and files/vendor;"), "{errors}");
}

#[test]
fn an_oversized_file_is_refused_by_its_length() {
    for (file, limit, arguments) in [
        ("cluster.aic", 4, &["check"][..]),
        ("cluster.aic", 4, &["fmt"]),
        ("cluster.aic", 4, &["mv", "ws", "node"]),
        (".gitignore", 1, &["check", ".", "--no-design"]),
        ("aic.toml", 4, &["check"]),
        ("p.toml", 4, &["check", "--params", "p.toml"]),
        ("cluster.lock", 32, &["check"]),
        ("cluster.nics.csv", 96, &["build"]),
        ("t.csv", 96, &["eval", "csv(\"t.csv\")"]),
        ("t.xlsx", 96, &["eval", "csv(\"t.xlsx\")"]),
        ("a.yaml", 16, &["check", "a.yaml"]),
        ("ws-0.txt", 128, &["verify", "ws-0.txt"]),
        ("ws-0.txt", 128, &["import", "ws-0.txt"]),
    ] {
        let project = directory(&[("cluster.aic", DESIGN)]);
        // The file is sparse.
        std::fs::File::create(project.path().join(file)).unwrap().set_len(3 << 30).unwrap();

        let message = refusal(project.path(), arguments);
        let reason = format!("exceeds the limit of {limit} MiB");
        assert!(message.contains(file) && message.contains(&reason), "{arguments:?}: {message}");
    }
}

#[test]
fn a_table_with_too_many_cells_is_refused() {
    let table = "a,b,c,d\n".to_owned() + &"1,2,3,4\n".repeat(500_000);
    let project = directory(&[("cluster.aic", DESIGN), ("t.csv", &table)]);
    let message = refusal(project.path(), &["eval", "count(csv(\"t.csv\"))"]);
    assert!(message.contains("t.csv exceeds the limit of two million cells"), "{message}");
}

fn with_sheets() -> tempfile::TempDir {
    let project = directory(&[]);
    for entry in std::fs::read_dir("tests/data/merged-cells").unwrap() {
        let entry = entry.unwrap();
        std::fs::copy(entry.path(), project.path().join(entry.file_name())).unwrap();
    }
    project
}

#[test]
fn a_merged_cell_counts_in_each_row_and_a_formula_has_15_digits() {
    let project = with_sheets();
    let cell = |row: usize, column: &str| {
        aic(project.path(), &["eval", &format!("csv(\"cells.xlsx\")[{row}].{column}")]).1
    };
    assert_eq!(cell(1, "team"), cell(0, "team"));
    assert_eq!(cell(1, "rate").trim(), "0.0003");
}

#[test]
fn a_cable_has_a_device_at_each_port() {
    let project = with_sheets();
    assert_eq!(aic(project.path(), &["check"]).0, 0);

    let file = project.path().join("cluster.aic");
    let design = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, edited(&design, "merged.xlsx", "blank.csv")).unwrap();
    assert!(refusal(project.path(), &["check"]).contains("two ports but one device"));
}
