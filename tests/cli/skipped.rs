//! A summary counts the checks that lack a fact.

use crate::common::{aic, directory, edited};

const WIDGETS: &str = "apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: widgets.example.com }
spec:
  group: example.com
  names: { kind: Widget, plural: widgets }
  scope: Namespaced
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties: { link: { type: string } }
        x-kubernetes-validations: [{ rule: isURL(self.link) }]
---
{ apiVersion: example.com/v1, kind: Widget, metadata: { name: one }, link: none }
";

const DESIGN: &str = r#"use std
cluster lab { kubernetes = "1.36", dns = 10.1.0.1 }
host head : control_plane_1u
host node[2] : l40s_2u
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.1.0.0/24 }
control_plane { hosts = head }
pool gpus { hosts = node }
storage disk : local_path { capacity = 1TB }
volume data { storage = disk, size = 1GB, access = read_write_once }
workload chat : inference {
  image = "example.com/a:cuda12.8", cpu = 2, memory = 8GiB, gpus = 1, gpu { memory = 20GiB }
  mount { volume = data, path = "/data" }
}
"#;

fn run(design: &str, arguments: &[&str]) -> String {
    let (status, out, errors) = aic(directory(&[("cluster.aic", design)]).path(), arguments);
    assert_eq!(status, 0, "{errors}");
    out
}

#[test]
fn a_design_with_all_facts_passes_without_a_qualification() {
    assert!(!run(DESIGN, &["check", "--list-skipped"]).contains("not checked"));
    assert!(run(DESIGN, &["capacity"]).starts_with("lab: all workloads fit at once\n"));
}

#[test]
fn a_rule_that_cannot_be_evaluated_is_listed() {
    let design = format!("{DESIGN}workload widgets : manifest {{ file = \"widgets.yaml\" }}");
    let project = directory(&[("cluster.aic", &design), ("widgets.yaml", WIDGETS)]);
    let (_, out, _) = aic(project.path(), &["check", "--list-skipped"]);
    assert!(out.contains("aic cannot evaluate `isURL(self.link)`"), "{out}");
}

#[test]
fn each_missing_fact_is_counted_and_listed() {
    for (fact, listed) in [
        (" { capacity = 1TB }", "no `capacity`"),
        ("cuda", "no CUDA"),
        (", gpu { memory = 20GiB }", "`gpu.memory`"),
    ] {
        let design = edited(DESIGN, fact, "");
        for command in ["check", "build", "capacity"] {
            let out = run(&design, &[command]);
            assert!(out.contains("; 1 not checked (see `aic check --list-skipped`)"), "{out}");
        }
        assert!(run(&design, &["check", "--list-skipped"]).contains(listed));
    }
}

const EMPTY_POOL: &str = r#"
host later[0] : l40s_2u
pool next { hosts = later, gpu { driver = "580" } }
"#;

#[test]
fn a_workload_in_an_allowed_empty_pool_is_not_checked() {
    let design =
        edited(DESIGN, "workload chat : inference {", "workload chat : inference { pool = next,");
    let out = run(&(design + EMPTY_POOL), &["check", "--list-skipped", "--allow", "AIC0722"]);
    assert!(out.contains("AIC0722") && out.contains("workload `chat`"), "{out}");
}

#[test]
fn a_queue_takes_no_empty_pool_by_default() {
    let design =
        edited(DESIGN, "workload chat : inference {", "workload chat : inference { pool = gpus,");
    let out = run(&format!("{design}{EMPTY_POOL}queue team {{}}"), &["check", "--list-skipped"]);
    assert!(!out.contains("AIC0722"), "{out}");
}
