//! The units that Flux and Argo CD deliver, and their review. `.ci/e2e gitops` runs both
//! controllers.

use std::collections::BTreeSet;

use aic::internal::compare::Impact;
use serde_json::{Value, json};

use super::install_sim::install::charts;
use crate::common::*;

const KUSTOMIZATIONS: &str = "install/flux/kustomizations.yaml";
const UNITS: &str = "install/argocd/units.yaml";
const OPTIONS: &str = "argocd.argoproj.io/sync-options";
const CONTROLLERS: [&str; 2] = ["flux", "argocd"];

const WEB: &str = r#"workload web : service {
    pool = system, image = "example.com/web:1", cpu = 1, memory = 1GiB, port http { number = 8080 }
}"#;
const PREP: &str = r#"workload prep : batch {
    queue = team, image = "example.com/prep:1", gpus = 1, cpu = 2, memory = 8GiB
}"#;
const FIT: &str = r#"workload fit : training {
    form = trainjob, queue = team, image = "example.com/fit:1", command = ["torchrun", "t.py"]
    nodes = 1, gpus = 2, cpu = 4, memory = 8GiB
}"#;

const OWN: &str = r#"workload own : manifest { file = "own.yaml", pool = system }"#;
const OWN_YAML: &str = r#"apiVersion: v1
kind: Secret
metadata:
  name: key
  annotations: { argocd.argoproj.io/sync-options: Prune=false, argocd.argoproj.io/sync-wave: "1" }
---
apiVersion: batch/v1
kind: Job
metadata: { name: once }
spec:
  ttlSecondsAfterFinished: 60
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: main, image: "example.com/once:1" }]
"#;

fn design(controller: &str, declarations: &[&str]) -> StringMap {
    let text = format!(
        r#"use std
        cluster lab {{ kubernetes = "1.34", dns = 192.168.1.1, gitops = {controller} }}
        host head : cpu_1u
        host ws[2] : workstation {{ gpu = rtx_4090, gpus = 2 }}
        fabric lan : ethernet {{ attach = all, existing = true }}
        network lan {{ cidr = 192.168.1.0/24 }}
        control_plane {{ hosts = head }}
        pool system {{ hosts = head }}
        pool gpus {{ hosts = ws }}
        queue team {{ pool = gpus, gpus = 4, users = ["ann"] }}
        storage files : nfs {{ server = "192.168.2.11:/export", capacity = 9TB }}
        {}"#,
        declarations.join("\n")
    );
    with_file(&project(&text), "own.yaml", OWN_YAML)
}

fn built(design: &StringMap) -> StringMap {
    build_bundle(&checked(design))
}

fn named(bundle: &StringMap, file: &str, name: &str) -> Value {
    let found =
        documents(bundle, file).into_iter().find(|object| object["metadata"]["name"] == name);
    found.unwrap_or_else(|| panic!("{file} has no {name}"))
}

/// Everything that a Flux object waits for, directly or not.
fn ancestors(bundle: &StringMap, file: &str, name: &str) -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    for need in items(&named(bundle, file, name)["spec"]["dependsOn"]) {
        let need = need["name"].as_str().unwrap();
        all.extend(ancestors(bundle, file, need));
        all.insert(need.to_owned());
    }
    all
}

fn patches(list: &Value) -> Vec<Value> {
    let patch = |entry: &Value| serde_json::from_str(entry["patch"].as_str().unwrap()).unwrap();
    items(list).iter().map(patch).collect()
}

#[test]
fn access_rules_and_workloads_wait_only_for_what_they_need() {
    let bundle = built(&design("flux", &[WEB, PREP]));
    let needs = |name| Vec::from_iter(ancestors(&bundle, KUSTOMIZATIONS, name));

    assert_eq!(needs("aic-policy"), ["aic-namespaces"]);
    assert_eq!(needs("aic-workload-web"), ["aic-namespaces", "aic-policy", "aic-runtime"]);
    assert_eq!(
        needs("aic-workload-prep"),
        ["aic-namespaces", "aic-operators", "aic-policy", "aic-runtime", "aic-scheduling"]
    );
    assert!(documents(&bundle, KUSTOMIZATIONS).iter().all(|unit| unit["spec"]["wait"] == false));

    let releases = ancestors(&bundle, "install/flux/operators/releases.yaml", "kueue");
    assert!(!releases.contains("csi-driver-nfs") && !releases.contains("gpu-operator"));
}

#[test]
fn the_root_waits_for_no_workload() {
    let bundle = built(&design("argocd", &[WEB, PREP]));
    let wave = |object: &Value| {
        let wave = &object["metadata"]["annotations"]["argocd.argoproj.io/sync-wave"];
        wave.as_str().unwrap().parse::<u32>().unwrap()
    };
    let unit = |name| wave(&named(&bundle, UNITS, name));

    let operators = documents(&bundle, "install/argocd/applications.yaml");
    let last = documents(&bundle, UNITS).iter().chain(&operators).map(wave).max().unwrap();
    assert_eq!([unit("aic-workload-web"), unit("aic-workload-prep")], [last; 2]);
    assert!(unit("aic-scheduling") < last);
    assert!(operators.iter().all(|operator| wave(operator) >= unit("aic-policy")));
}

#[test]
fn a_directory_without_objects_keeps_its_unit() {
    let unit = named(&built(&design("argocd", &[])), UNITS, "aic-gateways");
    assert_eq!(unit["spec"]["syncPolicy"]["automated"]["allowEmpty"], true);
}

#[test]
fn a_job_is_submitted_once_and_does_not_expire() {
    let removes_expiry =
        |patch: &Value| patch["spec"] == json!({ "ttlSecondsAfterFinished": null });

    let flux = named(&built(&design("flux", &[OWN])), KUSTOMIZATIONS, "aic-workload-own");
    let flux = patches(&flux["spec"]["patches"]);
    assert!(removes_expiry(&flux[0]));
    assert_eq!(
        flux[1]["metadata"]["annotations"]["kustomize.toolkit.fluxcd.io/ssa"],
        "IfNotPresent"
    );

    let argo = named(&built(&design("argocd", &[OWN])), UNITS, "aic-workload-own");
    assert_eq!(argo["spec"]["ignoreDifferences"][0]["kind"], "Job");
    assert!(patches(&argo["spec"]["source"]["kustomize"]["patches"]).iter().any(removes_expiry));
}

#[test]
fn a_runtime_exists_before_its_trainjob() {
    let trains = design("flux", &[FIT]);
    let needs = ancestors(&built(&trains), KUSTOMIZATIONS, "aic-workload-fit");
    assert!(needs.contains("aic-prepare-workload-fit"));
}

#[test]
fn a_users_sync_options_are_kept() {
    let again = r#"patch again { target = "Job/prep", merge { metadata { annotations {
        "argocd.argoproj.io/sync-options" = "Force=true,Replace=true"
    } } } }"#;
    let design = design("argocd", &[PREP, OWN, again]);

    let bundle = built(&design);
    let unit = named(&bundle, UNITS, "aic-workload-own");
    let unit_patches = patches(&unit["spec"]["source"]["kustomize"]["patches"]);
    assert_eq!(unit_patches[1]["metadata"]["annotations"][OPTIONS], "Prune=false,Delete=false");
    assert!(named(&bundle, UNITS, "aic-workload-prep")["spec"]["source"]["kustomize"].is_null());
}

#[test]
fn a_release_with_crds_is_never_pruned_and_keeps_its_source() {
    let is_protected = |object: &Value| {
        object["metadata"]["annotations"]["kustomize.toolkit.fluxcd.io/prune"] == "disabled"
    };

    let mut with_crds = 0;
    for bundle in [&built(&design("flux", &[FIT])), bundle_of("rke2"), bundle_of("nvl72")] {
        for release in documents(bundle, "install/flux/operators/releases.yaml") {
            let name = release["metadata"]["name"].as_str().unwrap();
            if release["kind"] != "HelmRelease" || charts()[name].kinds.is_empty() {
                continue;
            }

            let source = release["spec"]["chart"]["spec"]["sourceRef"]["name"].as_str().unwrap();
            let source = named(bundle, "install/flux/operators/sources.yaml", source);
            assert!(is_protected(&release) && is_protected(&source), "{name}");
            with_crds += 1;
        }
    }
    assert!(with_crds > 15);
}

#[test]
fn argo_cd_gets_the_defaults_of_lists_and_static_targets() {
    let exposed = edited(WEB, "8080", "8080, expose = office, auth = none");
    let gateway = "gateway office { addresses = 192.168.1.200, from = 192.168.1.0/24 }";
    let bundle = built(&design("argocd", &[&exposed, gateway, METRICS]));

    let route = &documents(&bundle, "kubernetes/workloads/web/routes.yaml")[0]["spec"];
    assert_eq!(route["parentRefs"][0]["kind"], "Gateway");
    assert_eq!(route["rules"][0]["backendRefs"][0]["weight"], 1);

    let stack = named(&bundle, "install/argocd/applications.yaml", "kube-prometheus-stack");
    let values = &stack["spec"]["source"]["helm"]["valuesObject"];
    let jobs = items(&values["prometheus"]["prometheusSpec"]["additionalScrapeConfigs"]);
    let names = Vec::from_iter(jobs.iter().map(|job| job["job_name"].as_str().unwrap()));
    assert_eq!(names, ["kube-etcd", "kube-controller-manager", "kube-scheduler"]);
}

#[test]
fn a_bundle_without_charts_lists_only_its_files() {
    let existing = "existing = [kubernetes, cni, gpu_operator, node_feature_discovery, prometheus, \
        scheduler, storage_drivers], dns =";
    let design = with_edits(&design("argocd", &[WEB]), &[("dns =", existing)]);

    let bundle = built(&design);
    assert!(!bundle.contains_key("install/argocd/applications.yaml"));
    assert!(!bundle["install/argocd/kustomization.yaml"].contains("applications.yaml"));
}

#[test]
fn an_edited_job_is_deleted_after_the_push() {
    for controller in CONTROLLERS {
        let old = design(controller, &[WEB, PREP]);
        let comparison = compared(&old, &with_edits(&old, &[("prep:1", "prep:2")]));

        let change =
            comparison.changes.iter().find(|change| change.impact != Impact::None).unwrap();
        assert!(change.why.unwrap().contains("leaves the existing job"), "{:?}", change.why);

        let script = commands(&comparison);
        let steps = ["push the bundle", "delete job/team/prep"];
        assert!(steps.map(|step| script.find(step).expect(&script)).is_sorted(), "{script}");
    }
}

#[test]
fn removing_a_workloads_unit_loses_no_data() {
    for controller in CONTROLLERS {
        let comparison = compared(&design(controller, &[WEB, FIT]), &design(controller, &[]));
        for change in comparison.changes.iter().filter(|change| change.file.starts_with("install/"))
        {
            assert!(change.impact <= Impact::JobRestart, "{:?}: {:?}", change.object, change.why);
        }

        let script = commands(&comparison);
        assert!(script.contains("does not uninstall") && script.contains("kubeflow-trainer"));
    }
}

#[test]
fn an_object_that_moves_to_another_unit_is_handed_over() {
    let original = edited(OWN, "pool = system", "pool = system, namespace = \"apps\"");
    let renamed = edited(&original, "workload own", "workload other");

    for controller in CONTROLLERS {
        let comparison =
            compared(&design(controller, &[&original]), &design(controller, &[&renamed]));
        let script = commands(&comparison);
        assert!(script.contains("workload-own") && script.contains("workload-other"), "{script}");
    }
}

#[test]
fn flux_units_have_a_prefix_and_objects() {
    let files = design("flux, names { git_source = \"platform\" }", &[WEB]);
    let bundle = built(&files);

    for unit in documents(&bundle, KUSTOMIZATIONS) {
        let name = unit["metadata"]["name"].as_str().unwrap();
        assert!(name.starts_with("aic-"), "{name}");
        assert_eq!(unit["spec"]["sourceRef"]["name"], "platform");

        let (_, directory) = unit["spec"]["path"].as_str().unwrap().split_once("build/").unwrap();
        let listing = documents(&bundle, &format!("{directory}/kustomization.yaml"));
        assert!(!items(&listing[0]["resources"]).is_empty(), "{name} is empty");
    }
}
