//! A pod gets the same plan, however its requests are written.

use std::collections::BTreeSet;

use proptest::prelude::*;
use serde_json::Value;

use crate::common::{
    StringMap, aic, build_bundle, checked, documents, project, proptest_cases, reported,
    write_files,
};

const SITE: &str = r#"use std
cluster c { kubernetes = "1.35", existing = [kubernetes, gpu_operator], extras = [] }
host node : hgx_h100_8u
pool gpus { hosts = node }
workload api : service { image = "example.com/api:1", gpus = 4, cpu = 4, memory = 64GiB }
"#;

#[derive(Clone, Copy, Debug)]
struct Requests {
    gpus: u32,
    cpu: u32,
    gibibytes: u32,
}

/// The requests that the main container has in each spelling.
const MAIN: Requests = Requests { gpus: 1, cpu: 4, gibibytes: 64 };

impl Requests {
    fn plus(self, more: Self) -> Self {
        let Self { gpus, cpu, gibibytes } = self;
        Self { gpus: gpus + more.gpus, cpu: cpu + more.cpu, gibibytes: gibibytes + more.gibibytes }
    }

    fn fields(self) -> String {
        format!("gpus = {}, cpu = {}, memory = {}GiB", self.gpus, self.cpu, self.gibibytes)
    }

    fn resources(self) -> String {
        let Self { gpus, cpu, gibibytes } = self;
        let amounts =
            format!("cpu = \"{cpu}\", memory = \"{gibibytes}Gi\", \"nvidia.com/gpu\" = {gpus}");
        format!("resources = {{ requests = {{ {amounts} }}, limits = {{ {amounts} }} }}")
    }
}

fn web(fields: &str, rest: &str) -> StringMap {
    project(&format!(
        "{SITE}workload web : service {{ image = \"example.com/web:1\", {fields} }}\n{rest}"
    ))
}

fn patch(container: &str) -> String {
    let spec = format!("spec {{ template {{ spec {{ containers = [{{ {container} }}] }} }} }}");
    format!("patch p {{ target = \"Deployment/web\", merge {{ {spec} }} }}")
}

/// The designs in which `web` requests `more` beside [`MAIN`]. The first one uses only fields.
fn spellings(more: Requests) -> [(&'static str, StringMap); 5] {
    let (main, all) = (MAIN.fields(), MAIN.plus(more));
    let added = format!("name = \"cache\", image = \"example.com/cache:1\", {}", more.resources());
    let sidecar = format!("pod {{ initContainers = [{{ {added}, restartPolicy = \"Always\" }}] }}");
    [
        ("fields", web(&all.fields(), "")),
        ("second container", web(&format!("{main}, pod {{ containers = [{{ {added} }}] }}"), "")),
        ("sidecar", web(&format!("{main}, {sidecar}"), "")),
        ("patched container", web(&main, &patch(&added))),
        ("patched requests", web(&main, &patch(&format!("name = \"web\", {}", all.resources())))),
    ]
}

#[derive(Debug, Default, PartialEq)]
struct Outcome {
    codes: BTreeSet<String>,
    strategy: Value,
    planned: Value,
    capacity: String,
}

fn outcome(files: &StringMap) -> Outcome {
    let c = checked(files);
    let codes = reported(&c).iter().map(|line| line[..7].to_owned()).collect();
    if c.has_errors() {
        return Outcome { codes, ..Outcome::default() };
    }

    let bundle = build_bundle(&c);
    let deployment = &documents(&bundle, "kubernetes/workloads/web/deployment.yaml")[0];
    let directory = tempfile::tempdir().unwrap();
    write_files(directory.path(), files);
    let (status, capacity, errors) = aic(directory.path(), &["capacity", "--format", "json"]);
    assert_eq!(status, 0, "{errors}");

    let strategy = deployment["spec"]["strategy"].clone();
    Outcome { codes, strategy, planned: planned_workloads(&bundle), capacity }
}

fn planned_workloads(bundle: &StringMap) -> Value {
    serde_json::from_str::<Value>(&bundle["plan.json"]).unwrap()["workloads"].take()
}

/// The outcome that all spellings have.
fn common_outcome(more: Requests) -> Outcome {
    let [(_, plain), others @ ..] = spellings(more);
    let expected = outcome(&plain);
    for (name, files) in others {
        assert_eq!(outcome(&files), expected, "{name}, with {more:?}");
    }
    expected
}

#[test]
fn a_large_sidecar_leaves_no_room_for_a_surge() {
    let surge = |gibibytes| {
        let strategy = common_outcome(Requests { gpus: 0, cpu: 4, gibibytes }).strategy;
        strategy["rollingUpdate"]["maxSurge"].clone()
    };
    assert_eq!(surge(1000), 0);
    assert_eq!(surge(100), 1);
}

#[test]
fn too_many_gpus_are_the_same_error_in_each_container() {
    let codes = |gpus| common_outcome(Requests { gpus, cpu: 8, gibibytes: 8 }).codes;
    assert!(codes(4).contains("AIC1010"));
    assert!(codes(8).contains("AIC1004"));
    assert_eq!(codes(3), BTreeSet::new());
}

proptest! {
    #![proptest_config(proptest_cases(6))]

    #[test]
    fn each_spelling_of_a_pod_gets_the_same_plan(
        gpus in prop::sample::select(vec![0, 1, 3, 4, 8]),
        cpu in prop::sample::select(vec![8, 120, 400]),
        gibibytes in prop::sample::select(vec![8, 1000, 3000]),
    ) {
        common_outcome(Requests { gpus, cpu, gibibytes });
    }
}

/// The plan builds no template for a pod without edits, and must get what that template requests.
#[test]
fn a_block_without_requests_changes_no_plan() {
    let forms = ["jobset", "trainjob", "mpijob", "pytorchjob", "rayjob"];
    let jobs =
        forms.map(|form| ("training", format!("form = {form}, nodes = 2, command = [\"a\"]")));
    let others = [
        ("batch", "completions = 3, parallelism = 2"),
        ("inference", "nodes = 2"),
        ("service", "replicas = 2"),
    ];

    for (kind, fields) in jobs.into_iter().chain(others.map(|(kind, text)| (kind, text.into()))) {
        for pool in ["", "gpu { allocation = dra }", "runtime = kata"] {
            let planned = |block: &str| {
                let c = checked(&project(&format!(
                    r#"use std
                    cluster c {{ kubernetes = "1.35", existing = [kubernetes], extras = [] }}
                    host node[4] : hgx_h100_8u
                    pool gpus {{ hosts = node, {pool} }}
                    workload w : {kind} {{
                      image = "example.com/a:1", gpus = 8, cpu = 16.5, memory = 64GiB, {fields}
                      {block}
                    }}"#
                )));
                assert!(!c.has_errors(), "{:?}", reported(&c));
                planned_workloads(&build_bundle(&c))
            };
            assert_eq!(planned("pod { dnsPolicy = \"Default\" }"), planned(""), "{fields}, {pool}");
        }
    }
}

#[test]
fn a_gpu_of_an_unknown_vendor_is_not_taken_for_nvidias() {
    let errors = |vendor: &str| {
        let design = format!(
            r#"use std
            cluster c {{ kubernetes = "1.35", existing = [kubernetes, gpu_operator], extras = [] }}
            gpu chip {{ memory = 64GiB, {vendor} }}
            system box : cpu_1u {{ gpu card : chip }}
            host node : box
            pool gpus {{ hosts = node, gpu {{ driver = "580" }} }}"#
        );
        reported(&checked(&project(&design))).join("\n")
    };
    assert!(errors("vendor = acme").contains("no GPU operator for vendor `acme`"));
    assert!(errors("").contains("the vendor of GPU `chip` is unknown"));
    assert!(!errors("vendor = nvidia").contains("vendor"));
    assert!(!errors("compute_capability = \"9.0\"").contains("vendor"));
}

#[test]
fn a_patched_service_counts_once_against_its_quota() {
    let design = r#"use std
        cluster lab { kubernetes = "1.36", existing = [kubernetes, gpu_operator] }
        host node[2] : l40s_2u
        pool gpus { hosts = node }
        queue q { gpus = 1 }
        workload app : service { queue = q, image = "example.com/a:1", gpus = 1, cpu = 1
          memory = 2GiB, port http { number = 80 } }
        patch p { target = "Deployment/app", merge { spec { revisionHistoryLimit = 2 } } }"#;
    let exit_code = |design: &str| {
        let dir = crate::common::directory(&[("cluster.aic", design)]);
        crate::common::aic(dir.path(), &["build"]).0
    };
    assert_eq!(exit_code(design), 0);
    assert_eq!(exit_code(&design.replace("revisionHistoryLimit = 2", "replicas = 2")), 1);
}
