//! The owner's mark, the needs of a bundle, and what a rollout releases. `.ci/e2e ownership` runs
//! the scripts.

use aic::internal::compare::Impact;
use serde_json::{Value, json};

use crate::common::*;

const MARK: &str = "aic.local/design";

fn case(name: &str) -> StringMap {
    project(&std::fs::read_to_string(format!("tests/data/ownership/{name}.aic")).unwrap())
}

fn built(files: &StringMap) -> StringMap {
    build_bundle(&crate::common::checked_despite(files, &["AIC0907"]))
}

fn objects(bundle: &StringMap) -> Vec<Value> {
    let is_manifest = |path: &&String| {
        path.starts_with("kubernetes/")
            && path.ends_with(".yaml")
            && !path.contains("kustomization")
    };
    bundle.keys().filter(is_manifest).flat_map(|path| documents(bundle, path)).collect()
}

/// The kind, name and due date of each need.
fn needs(files: &StringMap) -> Vec<String> {
    let table = build_file(&checked(files), "install/needs.tsv");
    let rows = table.lines().map(|line| Vec::from_iter(line.split('\t')));
    rows.map(|cells| format!("{} {} {}", cells[0], cells[2], cells[4])).collect()
}

#[test]
fn each_object_names_its_design_and_no_pod_template_does() {
    let all = objects(bundle_of("starter"));
    assert!(all.len() > 50);

    for object in all {
        assert_eq!(object["metadata"]["labels"][MARK], "starter", "{object}");
        assert!(!object["spec"].to_string().contains(MARK), "{object}");
    }
}

#[test]
fn a_new_name_moves_the_marks_and_disturbs_nothing() {
    let old = case("namespace");
    let comparison = compared(&old, &with_edits(&old, &[("cluster lab", "cluster campus")]));

    assert_eq!(comparison.worst(), Impact::None);
    assert!(commands(&comparison).contains("--mark --renamed-from lab"));
}

#[test]
fn a_namespace_that_becomes_existing_is_released() {
    for gitops in ["none", "flux", "argocd"] {
        let setting = format!("scheduler = kube, gitops = {gitops}");
        let old = with_edits(&case("namespace"), &[("scheduler = kube", &setting)]);
        let new = with_edits(&old, &[("gpu_operator]", "gpu_operator, namespaces]")]);

        let comparison = compared(&old, &new);
        let script = commands(&comparison);
        assert!(script.contains("owned.sh release namespace/billing"), "{script}");
        assert!(!script.contains("delete namespace"), "{script}");
        assert!(comparison.losses.is_empty(), "{:?}", comparison.losses);
    }
}

#[test]
fn an_operator_that_becomes_existing_is_released() {
    let old = case("operators");
    let new = with_edits(&old, &[("[kubernetes]", "[kubernetes, gpu_operator, prometheus]")]);

    let script = commands(&compared(&old, &new));
    let released = script.lines().find(|line| line.contains("owned.sh release")).expect(&script);
    for key in [
        "release/gpu-operator/gpu-operator",
        "release/monitoring/kube-prometheus-stack",
        "namespace/monitoring",
        "/cluster-policy",
    ] {
        assert!(released.contains(key), "{key}: {released}");
    }
    assert!(!script.contains("delete release") && !script.contains("delete namespace"), "{script}");
}

#[test]
fn a_deleted_namespace_is_a_loss() {
    let old = case("namespace");
    let comparison = compared(&old, &with_edits(&old, &[("\"billing\"", "\"sales\"")]));

    assert!(format!("{:?}", comparison.losses).contains("billing"));
    assert!(commands(&comparison).contains("owned.sh delete namespace/billing"));
}

#[test]
fn needs_come_from_the_final_objects() {
    let has = |files: &StringMap, need: &str| {
        let all = needs(files);
        assert!(all.iter().any(|listed| listed == need), "{need}: {all:#?}");
    };
    has(&case("gke"), "Network rdma-7 before");
    has(&case("handler"), "Handler runsc before");
    has(&case("only-job"), "Namespace team before");

    let patch = r#"patch p { target = "Job/run", merge { spec { template { spec {
        priorityClassName = "theirs" } } } } }
        patch none"#;
    has(&with_edits(&case("only-job"), &[("patch none", patch)]), "PriorityClass theirs before");
}

#[test]
fn an_existing_operators_namespace_gets_no_claim_template() {
    let all = objects(&built(&case("dra")));
    assert!(all.iter().any(|object| object["kind"] == "ResourceClaimTemplate"));
    assert!(all.iter().all(|object| object["metadata"]["name"] != "all-gpus"));
}

#[test]
fn the_sriov_daemon_runs_only_in_its_pool() {
    let selector = |files: &StringMap| {
        let values = documents(&built(files), "install/network-operator/values.yaml");
        let text = values[0].to_string();
        text.contains("configDaemonNodeSelector") && text.contains("/pool\":\"train\"")
    };

    assert!(selector(&case("sriov")));
}

#[test]
fn sriov_policies_select_a_label_that_stays() {
    let all = objects(&built(&case("discovered-label")));
    let label = "aic.local.node-restriction.kubernetes.io/pool";

    let policy = all.iter().find(|object| object["kind"] == "SriovNetworkNodePolicy").unwrap();
    assert_eq!(policy["spec"]["nodeSelector"], json!({ label: "gpus" }));

    let node = all.iter().find(|object| object["kind"] == "Node").unwrap();
    assert_eq!(node["metadata"]["labels"][label], "gpus");

    let mut of_operator = all.iter().filter(|object| object["kind"].to_string().contains("Sriov"));
    assert!(of_operator.all(|object| !object.to_string().contains("gpu.product")));
}

const ZONED: &str = r#"use std
cluster c { kubernetes = "1.34", existing = [kubernetes, gpu_operator, prometheus, cert_manager] }
host node[2] : hgx_h100_8u { zone = "a" }
pool gpus { hosts = node, selector = { "example.com/type" = "h100" } }
queue team { gpus = 16 }
"#;

const ZONED_JOB: &str = r#"workload job : training {
  queue = team, image = "r.io/t:1", command = ["x"], nodes = 2, cpu = 8, memory = 8GiB
  place { within = zone }
}"#;

fn zone_needs(design: &str) -> Vec<String> {
    let all = needs(&project(design)).into_iter();
    all.filter(|need| need.contains("topology.kubernetes.io/zone")).collect()
}

#[test]
fn a_scheduler_needs_the_zone_label_of_an_existing_cluster() {
    for (scheduler, label, due) in
        [("kueue", "zone", "before"), ("kai", "zone", "later"), ("volcano", "zone=a", "later")]
    {
        let design =
            ZONED.replace("cluster c {", &format!("cluster c {{ scheduler = {scheduler},"));
        let labels = format!("Nodes example.com/type=h100,topology.kubernetes.io/{label}");
        assert_eq!(zone_needs(&design), [format!("{labels} {due}")], "{scheduler}");
        assert_eq!(zone_needs(&(design + ZONED_JOB)), [format!("{labels} before")], "{scheduler}");
    }

    let by_name = ZONED.replace(r#", selector = { "example.com/type" = "h100" }"#, "");
    assert_eq!(zone_needs(&by_name), ["Nodes topology.kubernetes.io/zone before"]);
}

#[test]
fn a_required_spread_needs_the_zone_label_of_an_existing_cluster() {
    let service = r#"host other[2] : hgx_h100_8u { zone = "b" }
workload web : service {
  image = "nginx:1.27", pool = gpus, cpu = 1, memory = 1GiB, replicas = 2, place { spread = zone }
}"#;
    let design = ZONED.replace("queue team { gpus = 16 }", service);

    assert_eq!(
        zone_needs(&design.replace("hosts = node", "hosts = [node, other]")),
        ["Nodes example.com/type=h100,topology.kubernetes.io/zone before"]
    );
}

#[test]
fn an_unused_zone_label_is_no_need() {
    assert!(zone_needs(&ZONED.replace(r#" { zone = "a" }"#, "")).is_empty());
    assert!(zone_needs(&ZONED.replace("queue team { gpus = 16 }", "")).is_empty());
}

#[test]
fn a_need_of_the_scheduler_follows_a_patch() {
    let patched = |target: &str, operation: &str| {
        format!("{ZONED}patch p {{ target = \"{target}/gpus\", json = [{{ {operation} }}] }}")
    };

    let renamed = r#"op = "replace", path = "/spec/levels/0/nodeLabel", value = "example.com/z""#;
    let all = needs(&project(&patched("Topology", renamed)));
    assert!(all.contains(&"Nodes example.com/type=h100,example.com/z before".into()), "{all:?}");

    let unused = patched("ResourceFlavor", r#"op = "remove", path = "/spec/topologyName""#);
    assert!(zone_needs(&unused).is_empty());
}

#[test]
fn a_pool_that_scales_may_get_its_zone_label_later() {
    let design = ZONED.replace("hosts = node", "hosts = node, nodes { min = 0, max = 4 }");
    assert_eq!(
        zone_needs(&(design + ZONED_JOB)),
        ["Nodes example.com/type=h100,topology.kubernetes.io/zone later"]
    );
}
