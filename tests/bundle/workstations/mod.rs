//! A cluster of three workstations. The expected values come from the upstream sources that the
//! descriptors cite.

mod gpus;
mod hosts;
mod storage;
mod versions;

use crate::common::{StringMap, build_bundle, checked, project, reported, with_edits};

const LONGHORN: &str = "longhorn { hosts = ws, capacity = 1TB }";

fn case(name: &str) -> StringMap {
    project(&std::fs::read_to_string(format!("tests/data/workstations/{name}.aic")).unwrap())
}

fn lab(edits: &[(&str, &str)]) -> StringMap {
    with_edits(&case("three-replicas"), edits)
}

fn built(files: &StringMap) -> StringMap {
    build_bundle(&checked(files))
}

fn found(files: &StringMap, code: &str) -> Vec<String> {
    reported(&checked(files)).into_iter().filter(|line| line.starts_with(code)).collect()
}
