//! `aic test` runs or refuses every file and expectation.

use crate::common::{aic, directory};

const DESIGN: &str = r#"use std
cluster lab { kubernetes = "1.36", existing = [kubernetes, gpu_operator], extras = [] }
host node[2] : server_4u { gpu = l40s, gpus = 4 }
pool small { hosts = node }
param quota : Int = 8
queue q { gpus = quota }"#;

fn passes(file: &str, text: &str) -> bool {
    let dir = directory(&[
        ("cluster.aic", DESIGN),
        ("tests/fine.toml", "[[case]]\nname = \"fine\"\n"),
        (file, text),
    ]);
    aic(dir.path(), &["test"]).0 == 0
}

#[test]
fn every_mark_is_an_expectation() {
    let too_large = DESIGN.replace("= 8", "= 80");
    for mark in ["//~ AIC1101", "//~ overcommitted-quota", "//~aic1101"] {
        assert!(passes("tests/a.aic", &format!("{too_large} {mark}\n")), "{mark}");
        assert!(!passes("tests/a.aic", &format!("{DESIGN} {mark}\n")), "{mark}");
    }
    assert!(!passes("tests/a.aic", &format!("{DESIGN} //~ no-such-rule\n")));

    for (more, is_slip) in
        [("ACI1102", true), ("overcommitted_quota", true), ("H100 is full", false)]
    {
        let marked = format!("{too_large} //~ AIC1101 {more}\n");
        assert_eq!(passes("tests/a.aic", &marked), !is_slip, "{more}");
    }
}

#[test]
fn cases_in_subdirectories_run() {
    let case = |condition| format!("[[case]]\nname = \"a\"\nassert = [\"{condition}\"]\n");
    assert!(passes("tests/prod/a.toml", &case("quota == 8")));
    assert!(!passes("tests/prod/a.toml", &case("quota == 9")));
}

#[test]
fn a_snapshot_of_a_failing_design_is_refused() {
    let case = "[[case]]\nname = \"a\"\nset = { quota = 80 }\nexpect = [\"AIC1101\"]\n";
    assert!(passes("tests/a.toml", case));
    assert!(!passes("tests/a.toml", &format!("{case}snapshot = true\n")));
}

#[test]
fn an_unexpected_warning_fails_a_test_whatever_the_minimum_version() {
    let design = DESIGN.replace("extras = []", "extras = [network_policies]")
        + "\nworkload w : batch { image = \"example.com/a:1\", namespace = \"default\", \
        gpus = 1, cpu = 1, memory = 1GiB }";
    let run = |settings: &str, expect: &str| {
        let dir = directory(&[
            ("aic.toml", &format!("[project]\n{settings}\n")),
            ("cluster.aic", &design),
            ("tests/old.toml", &format!("[[case]]\nname = \"old\"\nexpect = [{expect}]\n")),
            ("tests/marked.aic", &design),
        ]);
        let (code, output, errors) = aic(dir.path(), &["test"]);
        (code, output + &errors)
    };

    let (code, output) = run("aic = \">=0.7.0\"", "");
    assert_eq!((code, output.matches("AIC1423").count()), (1, 2), "{output}");
    assert_eq!(run("[lint]\nallow = [\"AIC1423\"]", "").0, 0);
}
