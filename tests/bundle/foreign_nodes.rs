//! A user of somebody else's cluster knows neither the names of its nodes nor its default runtime.

use serde_json::Value;

use crate::common::{
    StringMap, build_bundle, checked, commands, compared, documents, project, with_edits, with_file,
};

const TENANT: &str = r#"use std
cluster lab {
  kubernetes    = "1.36"
  distribution  = k3s
  scheduler     = kube
  existing      = [kubernetes, gpu_operator, namespaces, priority_classes]
  observability { enabled = false }
}
host node[2] : server_2u { gpu = l40s, gpus = 2 }
pool gpus { hosts = node, selector = { accelerator = "l40s" } }
workload own : manifest { file = "own.yaml", pool = gpus }
"#;

fn built(files: &StringMap) -> StringMap {
    build_bundle(&checked(files))
}

fn locked(files: &StringMap) -> StringMap {
    with_file(files, "cluster.lock", "aic-lock 1 defaults 5\n")
}

/// A manifest with one pod template. `spec` has further fields of the pod.
fn manifest(kind: &str, spec: &str, gpus: u32) -> String {
    format!(
        "apiVersion: apps/v1
kind: {kind}
metadata: {{name: own}}
spec:
  selector: {{matchLabels: {{app: own}}}}
  template:
    metadata: {{labels: {{app: own}}}}
    spec:
      {spec}
      tolerations: [{{operator: Exists}}]
      containers:
        - name: main
          image: example.com/app:1
          resources: {{limits: {{cpu: 1, memory: 1Gi, nvidia.com/gpu: {gpus}}}}}
"
    )
}

fn runtime_class(edits: &[(&str, &str)], manifest: String) -> Value {
    let files = with_file(&with_edits(&project(TENANT), edits), "own.yaml", manifest);
    let objects = documents(&built(&files), "kubernetes/workloads/own/own.yaml");
    objects[0]["spec"]["template"]["spec"]["runtimeClassName"].clone()
}

/// Source: the section "NVIDIA Container Runtime" of the k3s manual.
#[test]
fn every_gpu_pod_of_a_manifest_gets_the_installed_runtime_class() {
    let selector = "nodeSelector: {accelerator: l40s}";
    for kind in ["Deployment", "DaemonSet"] {
        for spec in ["", selector] {
            for edits in [&[][..], &[(", pool = gpus", "")]] {
                let class = runtime_class(edits, manifest(kind, spec, 1));
                assert_eq!(class, "nvidia", "{kind} {spec} {edits:?}");
            }
        }
    }
}

#[test]
fn other_pods_of_a_manifest_keep_their_runtime() {
    let selector = "nodeSelector: {accelerator: l40s}";
    assert_eq!(runtime_class(&[], manifest("Deployment", selector, 0)), Value::Null);
    assert_eq!(runtime_class(&[], manifest("Deployment", "runtimeClassName: own", 1)), "own");

    let kubeadm = [("k3s", "kubeadm")];
    assert_eq!(runtime_class(&kubeadm, manifest("Deployment", selector, 1)), Value::Null);
}

const RENTED: &str = r#"use std
cluster rented { kubernetes = "1.36", existing = [kubernetes], observability { enabled = false } }
host gpu[2] : workstation { gpu = t4, gpus = 1 }
host cpu[1] : server_1u
pool services { hosts = cpu, selector = { group = "cpu" } }
pool gpus { hosts = gpu, selector = { group = "gpu" }, gpu { sharing : time_slicing { replicas = 4 } } }
"#;
const APPLY: &str = "kubernetes/nodes/apply.sh";

/// `.ci/e2e cluster selected-nodes` runs this script with an API server.
#[test]
fn unnamed_nodes_get_their_labels_through_the_selector() {
    let bundle = built(&project(RENTED));
    assert!(bundle[APPLY].contains("\nselect_nodes group=gpu gpu-0 gpu-1\n"), "{}", bundle[APPLY]);
    assert!(!bundle["README.md"].contains("has nodes named"));
}

#[test]
fn a_selector_that_cannot_tell_the_nodes_apart_gives_no_labels() {
    let unequal = ("gpus = 1 }", "gpus = 1, labels = { slot = \"s{index}\" } }");
    let overlapping = ("group = \"cpu\"", "group = \"gpu\", kind = \"cpu\"");

    for edit in [unequal, overlapping] {
        let bundle = built(&with_edits(&project(RENTED), &[edit]));
        assert!(!bundle[APPLY].contains("select_nodes"), "{edit:?}");
        assert!(bundle["README.md"].contains("has nodes named `gpu-0`"), "{edit:?}");
    }
}

#[test]
fn named_hosts_and_older_defaults_are_labelled_by_name() {
    let files = project(RENTED);
    let named = with_edits(&files, &[("gpus = 1 }", "gpus = 1, hostname = \"n{index}\" }")]);

    for files in [named, locked(&files)] {
        assert!(!built(&files)[APPLY].contains("select_nodes"));
    }
}

#[test]
fn a_changed_label_of_unnamed_nodes_is_rolled_out() {
    let old = project(RENTED);
    let new = with_edits(&old, &[("hosts = gpu,", "hosts = gpu, labels = { team = \"a\" },")]);
    assert!(commands(&compared(&old, &new)).contains(APPLY));
}
