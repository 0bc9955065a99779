//! The reaction to a failed GPU, and what the first page says about it.

use regex::Regex;

use crate::common::*;

const DESIGN: &str = r#"use std
cluster lab { kubernetes = "1.36" }
host head : control_plane_1u
host gpu[3] : hgx_h100_8u
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.10.0.0/24 }
control_plane { hosts = head }
pool gpus { hosts = gpu }
queue team { pool = gpus, gpus = 24 }
workload tune : training { image = "example.com/train:1", nodes = 2, cpu = 8, memory = 64GiB }
"#;

const HEALTH: &str = "kubernetes/gpu/health.yaml";
const JOB: &str = "kubernetes/workloads/tune/jobset.yaml";
const TAINT: &str = "readiness.k8s.io/gpu-failed";

fn bundle(edits: &[(&str, &str)]) -> StringMap {
    build_bundle(&checked(&with_edits(&project(DESIGN), edits)))
}

#[test]
fn agents_tolerate_the_taint_and_jobs_do_not() {
    let bundle = bundle(&[]);
    assert!(bundle[HEALTH].contains(TAINT));
    assert!(bundle["README.md"].contains("it restarts on another host"));

    for (path, text) in bundle.iter().filter(|(path, _)| path.starts_with("kubernetes/")) {
        let is_of_jobs =
            ["runtime/", "scheduling/", "workloads/"].iter().any(|it| path.contains(it));
        let is_of_agents =
            text.contains("\nkind: ClusterPolicy") || text.contains("kind: NVIDIADriver");
        assert!(!is_of_jobs || !text.contains(TAINT), "{path}");
        assert!(!is_of_agents || text.contains(TAINT), "{path}");
    }
}

#[test]
fn removing_the_extra_deletes_the_rule_first_and_restarts_nothing() {
    let extras = |list| project(&DESIGN.replace("36\"", &format!("36\", extras = [{list}]")));
    let (with, without) = (extras("health"), extras(""));
    let bundle = build_bundle(&checked(&without));
    assert!(!bundle.contains_key(HEALTH));
    assert!(bundle["README.md"].contains("It can use up its `restarts` on that host"));

    let commands = commands(&compared(&with, &without));
    let [rule, release] = ["delete nodereadinessrule", "delete release/nrr-system/"]
        .map(|text| commands.find(text).unwrap_or_else(|| panic!("{commands}")));
    assert!(rule < release && !commands.contains("drain"), "{commands}");
}

#[test]
fn a_single_host_is_never_tainted() {
    let edits = [("gpu[3]", "gpu"), ("nodes = 2", "nodes = 1"), ("gpus = 24", "gpus = 8")];
    assert!(!bundle(&edits).contains_key(HEALTH));
}

#[test]
fn a_pool_with_only_servers_is_watched() {
    let bundle = bundle(&[
        ("queue team { pool = gpus, gpus = 24 }\n", ""),
        ("tune : training", "chat : inference"),
        ("nodes = 2", "gpus = 1, replicas = 2, port http { number = 8000 }"),
    ]);
    assert!(bundle[HEALTH].contains(TAINT));
    assert!(bundle.contains_key("install/node-readiness-controller/values.yaml"));
}

#[test]
fn a_pool_that_passes_its_gpus_to_virtual_machines_is_not_watched() {
    let (without_job, _) = DESIGN.split_once("queue team").unwrap();
    let design = edited(without_job, "hosts = gpu", "hosts = gpu, runtime = kata");
    assert!(!build_bundle(&checked(&project(&design))).contains_key(HEALTH));
}

#[test]
fn the_page_reads_tolerations() {
    assert!(bundle(&[])[JOB].contains("tolerationSeconds: 110"));

    let tolerant = bundle(&[("64GiB", "64GiB, pod { tolerations = [{ operator = \"Exists\" }] }")]);
    assert!(!tolerant[JOB].contains("tolerationSeconds"));
    assert!(tolerant["README.md"].contains("because it tolerates every taint"));
    assert!(!tolerant["README.md"].contains("it restarts on another host"));
}

/// The pattern with which the detector's pod searches the kernel's log.
fn fatal_lines() -> Regex {
    let objects = documents(&bundle(&[]), HEALTH);
    let detectors = objects.iter().find(|object| object["kind"] == "DaemonSet").unwrap();
    let script = &detectors["spec"]["template"]["spec"]["containers"][0]["command"][2];
    Regex::new(script.as_str().unwrap().split('\'').nth(1).unwrap()).unwrap()
}

fn log_line(message: &str) -> String {
    format!("2027-01-09T00:00:00,000000+00:00 NVRM: Xid (PCI:0000:06:00): {message}")
}

/// Source: `gpu.c` of the drivers 580 and 610, which have different names for the actions.
#[test]
fn xid_154_taints_a_host_by_its_new_action() {
    let pattern = fatal_lines();
    for (change, is_fatal) in [
        ("0x0 (None) to 0x1 (GPU Reset Required)", true),
        ("0x0 (None) to 0x1 (PF FLR)", true),
        ("0x0 (None) to 0x2 (Node Reboot Required)", true),
        ("0x3 (Drain P2P) to 0x2 (OS Reboot)", true),
        ("0x0 (None) to 0x4 (Drain and Reset)", true),
        ("0x0 (None) to 0x6 (Bus Reset)", true),
        ("0x0 (None) to 0x7 (System Reboot)", true),
        ("0x0 (None) to 0x3 (Drain P2P)", false),
        ("0x0 (None) to 0x5 (Recover IMEX Domain)", false),
        ("0x1 (GPU Reset Required) to 0x0 (None)", false),
    ] {
        for process in ["", "pid='<unknown>', name=<unknown>, ", "pid=79, name=a to 0x1 b, "] {
            let line =
                log_line(&format!("154, {process}GPU recovery action changed from {change}"));
            assert_eq!(pattern.is_match(&line), is_fatal, "{line}");
        }
    }
}

#[test]
fn other_xids_taint_a_host_by_their_code() {
    let pattern = fatal_lines();
    assert!(pattern.is_match(&log_line("79, GPU has fallen off the bus.")));
    assert!(!pattern.is_match(&log_line("31, pid=79, name=python3, MMU Fault")));
}
