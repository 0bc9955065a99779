//! An object gets the same checks, whether it is generated, patched, included or given as a file.

use std::collections::{BTreeMap, BTreeSet};

use aic::internal::base::{FileId, Severity, parallel};
use serde_json::{Value, json};

use crate::bundle::combinations::generator;
use crate::common::{
    EXAMPLES, StringMap, aic, assert_findings, checked, compared, directory, example, is_nightly,
    items, project, reported, sample, some, with_file, write_files,
};

const CLUSTER: &str = r#"use std
cluster lab { kubernetes = "1.36", dns = 192.168.1.1, pods { cni = calico } }
host head : control_plane_1u
host node[2] : server_2u { gpu = l40s, gpus = 2, memory = 512GiB }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = head }
pool gpus { hosts = node }
"#;
const WEB: &str = "workload web : service { image = \"a:1\", cpu = 2, memory = 4GiB, gpus = 1 }\n";
const PATCH: &str = "patch change { target = \"Deployment/web\", file = \"own.yaml\" }\n";
const INCLUDE: &str = "workload own : manifest { file = \"own.yaml\" }\n";

fn design(declarations: &[&str], file: &Value) -> StringMap {
    with_file(
        &project(&format!("{CLUSTER}{}", declarations.concat())),
        "own.yaml",
        file.to_string(),
    )
}

fn patched(pod: Value) -> StringMap {
    design(&[WEB, PATCH], &json!({ "spec": { "template": { "spec": pod } } }))
}

/// The errors and warnings of `aic check`.
fn problems(files: &StringMap, arguments: &[&str]) -> Vec<Value> {
    let dir = directory(&[]);
    write_files(dir.path(), files);
    let (_, out, errors) = aic(dir.path(), &[&["check", "--format", "json"], arguments].concat());
    let report: Value = serde_json::from_str(&out).expect(&errors);
    items(&report["diagnostics"])
        .iter()
        .filter(|diagnostic| diagnostic["severity"] != "advice")
        .cloned()
        .collect()
}

/// The pod specifications in the wrong versions of the rules' cases.
fn faulty_pods() -> Vec<Value> {
    let mut pods = BTreeMap::new();
    for text in crate::common::cases::wrong_manifests() {
        for document in aic::internal::manifests::yaml::parse(FileId(0), &text).0 {
            for spec in
                document.everywhere("spec").into_iter().filter(|spec| spec.has("containers"))
            {
                let mut spec = spec.json();
                spec.as_object_mut().unwrap().remove("restartPolicy");
                pods.insert(spec.to_string(), spec);
            }
        }
    }
    pods.into_values().collect()
}

#[test]
fn a_pod_gets_the_same_rules_from_every_origin() {
    let bundle = crate::common::build_bundle(&checked(&design(&[WEB], &Value::Null)));
    let generated = crate::common::documents(&bundle, "kubernetes/workloads/web/deployment.yaml");
    let namespace = "workload idle : batch { namespace = \"web\", image = \"a:1\", cpu = 1, \
        memory = 1GiB, gpus = 1, replicas = 0 }\n";

    let pods = faulty_pods();
    assert!(pods.len() > 100);
    let verdicts = parallel::each(&some(sample(pods, 4), 4), 2, |pod| {
        let patch = json!([{ "op": "replace", "path": "/spec/template/spec", "value": pod }]);
        let mut object = generated[0].clone();
        object["spec"]["template"]["spec"] = pod.clone();

        let found = [
            problems(&design(&[namespace, WEB, PATCH], &patch), &[]),
            problems(&design(&[namespace, INCLUDE], &object), &[]),
            problems(&design(&[namespace], &object), &["own.yaml", "--design", "cluster.aic"]),
        ];
        let codes = found.map(|all| {
            BTreeSet::from_iter(all.iter().map(|diagnostic| diagnostic["code"].to_string()))
        });
        (codes, pod.clone())
    });

    let different = verdicts.iter().filter(|([patch, included, file], _)| {
        // An error in the design ends the check before the rules that need the bundle.
        let is_later = |code: &String| {
            aic::internal::rules::find(code.trim_matches('"')).unwrap().is_of_bundle()
        };
        let is_cut_short =
            !included.is_empty() && included.symmetric_difference(file).all(is_later);
        // A patched pod that fits no host is the same error as such a workload, and ends the check.
        let fits_no_host = patch.iter().eq(["\"AIC1004\""]) && !file.is_empty();
        patch != file && !fits_no_host || included != file && !is_cut_short
    });
    let different = Vec::from_iter(different.map(|(codes, pod)| format!("{codes:?}: {pod}")));
    assert!(different.is_empty(), "of {}:\n{}", verdicts.len(), different.join("\n"));
    assert!(verdicts.iter().any(|(codes, _)| !codes[0].is_empty()));
}

#[test]
fn a_patch_that_names_a_runtime_class_expects_a_gpu() {
    let service = "workload web : service { image = \"a:1\", cpu = 2, memory = 4GiB }\n";
    for (class, is_reported) in [("nvidia", true), ("nvidia-gpus", false)] {
        let patch = json!({ "spec": { "template": { "spec": { "runtimeClassName": class } } } });
        let found = problems(&design(&[service, PATCH], &patch), &[]);
        assert_eq!(found.iter().any(|it| it["code"] == "AIC1303"), is_reported, "{found:?}");
    }
}

#[test]
fn the_rules_refuse_the_patches_that_an_api_server_refused() {
    const REFUSALS: [&str; 6] = ["AIC1413", "AIC1602", "AIC1604", "AIC1610", "AIC1618", "AIC1628"];
    let record: Value = serde_json::from_str(include_str!("../data/patch-verdicts.json")).unwrap();
    assert_eq!(items(&record["cases"]).len(), 100);

    let wrong = parallel::each(&some(items(&record["cases"]), 12), 2, |case| {
        let text = record["designs"][case["design"].as_str().unwrap()].as_str().unwrap();
        let c = checked(&with_file(&project(text), "patch.yaml", case["patch"].to_string()));
        let refuses = c.diagnostics.iter().any(|diagnostic| {
            diagnostic.severity > Severity::Advice && REFUSALS.contains(&diagnostic.code)
                || diagnostic.check == Some("priority-without-class")
        });
        (case["refused"] != refuses).then(|| format!("{case}: {:?}", reported(&c)))
    });
    let wrong = Vec::from_iter(wrong.into_iter().flatten());
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn generated_objects_pass_the_manifest_rules() {
    let seeds = 0..if is_nightly() { 100 } else { 8 };
    let mut designs = Vec::from_iter(EXAMPLES.iter().map(|name| (name.to_string(), example(name))));
    designs.extend(seeds.map(|seed| (format!("seed {seed}"), project(&generator::design(seed)))));

    let faults =
        parallel::each(&sample(designs, 3), 2, |(name, files)| {
            let c = checked(files);
            if c.has_errors() {
                assert!(name.starts_with("seed"));
                return Vec::new();
            }

            let mut files = files.clone();
            let bundle = aic::internal::bundle::texts(
                aic::internal::bundle::render(aic::internal::lower::lower(&c), &c),
                &c,
            );
            files.extend(bundle.into_iter().map(|(path, text)| (format!("build/{path}"), text)));
            let found = problems(&files, &["build/kubernetes"]);

            let is_new = |found: &&Value| {
                c.diagnostics.iter().all(|diagnostic| found["code"] != diagnostic.code)
            };
            Vec::from_iter(found.iter().filter(is_new).map(|diagnostic| {
                format!("{name}: {} {}", diagnostic["code"], diagnostic["message"])
            }))
        });
    assert!(faults.concat().is_empty(), "{}", faults.concat().join("\n"));
}

#[test]
fn a_finding_is_reported_at_the_patch_that_caused_it() {
    let harmless =
        "patch label { target = \"Deployment/web\", merge { spec { paused = false } } }\n";
    let patch = json!({ "spec": { "template": { "spec": { "hostIPC": true } } } });

    let c = checked(&design(&[WEB, PATCH, harmless], &patch));
    assert_findings(&reported(&c), &["AIC1628 cluster.aic:10"]);
    assert!(c.has_errors());

    assert_findings(&reported(&checked(&patched(json!({ "priority": 85 })))), &["AIC1622"]);

    let allowed = checked(&design(&[WEB, "@allow(AIC1628, \"exempt\")\n", PATCH], &patch));
    assert_findings(&reported(&allowed), &[]);
}

#[test]
fn the_design_rules_read_patched_models_and_claims() {
    let command = ["vllm", "serve", "meta-llama/Llama-3.1-70B-Instruct"];
    let server = patched(json!({ "containers": [{ "name": "web", "command": command }] }));
    assert!(reported(&checked(&server)).concat().contains("AIC1023"));

    let volume = "storage disk : local_path\nvolume data { storage = disk, size = 1GB, \
        access = read_write_once, namespaces = [\"web\"] }\n";
    let patch = PATCH.replace("Deployment/web", "PersistentVolumeClaim/data");
    let shared =
        design(&[WEB, volume, &patch], &json!({ "spec": { "accessModes": ["ReadWriteMany"] } }));
    assert_findings(&reported(&checked(&shared)), &["AIC1201"]);
}

#[test]
fn the_users_objects_meet_the_generated_ones() {
    for (kind, name, spec, expected) in [
        ("ResourceQuota", "cpus", json!({ "hard": { "limits.cpu": "8" } }), &["AIC1622"][..]),
        ("ResourceQuota", "cpus", json!({ "hard": { "requests.cpu": "8" } }), &[]),
        ("ServiceAccount", "web", Value::Null, &["defined twice"]),
    ] {
        let mut object = json!({ "apiVersion": "v1", "kind": kind });
        object["metadata"] = json!({ "name": name, "namespace": "web" });
        if !spec.is_null() {
            object["spec"] = spec;
        }
        assert_findings(&reported(&checked(&design(&[WEB, INCLUDE], &object))), expected);
    }
}

#[test]
fn patched_pods_are_placed() {
    let more = design(&[WEB, PATCH], &json!({ "spec": { "replicas": 3 } }));
    assert_findings(&reported(&checked(&more)), &[]);

    let web = WEB.replace("gpus = 1", "gpus = 1, replicas = 3");
    for (memory, status) in [("100Gi", 0), ("400Gi", 1)] {
        let amount = json!({ "memory": memory });
        let container =
            json!({ "name": "web", "resources": { "limits": amount, "requests": amount } });
        let files = with_file(
            &patched(json!({ "containers": [container] })),
            "cluster.aic",
            format!("{CLUSTER}{web}{PATCH}"),
        );
        assert_eq!(reported(&checked(&files)).concat().contains("AIC1010"), status == 1);

        let dir = directory(&[]);
        write_files(dir.path(), &files);
        assert_eq!(aic(dir.path(), &["capacity"]).0, status);
    }
}

#[test]
fn the_review_counts_sidecars_and_knows_api_groups() {
    let old = design(&[WEB], &Value::Null);
    let bundles = |new: &StringMap| {
        let allow = new["cluster.aic"]
            .replace("patch ", "@allow(AIC1004, \"test\")\n@allow(AIC1603, \"test\")\npatch ");
        compared(&old, &with_file(new, "cluster.aic", allow))
    };

    let sidecar = json!({
        "name": "side", "image": "a:1", "restartPolicy": "Always",
        "resources": { "limits": { "nvidia.com/gpu": "2" } }
    });
    let losses = bundles(&patched(json!({ "initContainers": [sidecar] }))).losses;
    assert_eq!(losses[0].subject, "the placement of Deployment web/web");

    let policy = json!({
        "apiVersion": "projectcalico.org/v3", "kind": "NetworkPolicy",
        "metadata": { "name": "deny", "namespace": "web" },
        "spec": { "selector": "all()", "ingress": [{ "action": "Deny" }] }
    });
    assert!(bundles(&design(&[WEB, INCLUDE], &policy)).not_checked().concat().contains("deny"));
}

#[test]
fn capacity_names_a_patched_pod_that_is_refused() {
    for is_refused in [true, false] {
        let dir = directory(&[]);
        write_files(dir.path(), &patched(json!({ "hostIPC": is_refused })));
        let (status, _, errors) = aic(dir.path(), &["capacity"]);
        assert_eq!((status, errors.contains("AIC1628")), (is_refused.into(), is_refused));
    }
}
