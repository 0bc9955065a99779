//! Storage backends, and their volumes in generated pods.

mod backends;
mod changes;
mod claims;

use serde_json::{Value, json};

use crate::common::{StringMap, build_bundle, checked, project, reported, with_edits};
use crate::rules::pipeline::LAB;

/// A design of `tests/data/storage`, with edits. Its first line states the right result.
fn case(name: &str, edits: &[(&str, &str)]) -> StringMap {
    let path = format!("{}/tests/data/storage/{name}.aic", env!("CARGO_MANIFEST_DIR"));
    with_edits(&project(&std::fs::read_to_string(path).unwrap()), edits)
}

fn bundle(name: &str) -> StringMap {
    build_bundle(&checked(&case(name, &[])))
}

const VOLUMES: &str = r#"
storage fast : lustre { server = "10.10.0.200@tcp:/fs", capacity = 100TB }
volume data { storage = fast, size = 1TB, access = read_only_many, namespaces = ["own"] }
volume out { storage = fast, size = 1TB, access = read_write_many, namespaces = ["own"] }
"#;

#[test]
fn lustre_volumes_in_one_pod_share_a_claim() {
    let workload = r#"workload web : service {
      image = "example.com/a:1", cpu = 1, memory = 1GiB
      mount { volume = data, path = "/data", read_only = true }
      mount { volume = out, path = "/out" }
    }"#;
    let files = [("cluster.aic".into(), format!("{LAB}{VOLUMES}{workload}"))].into();
    let bundle = build_bundle(&checked(&files));
    let (_, text) = bundle.iter().find(|(path, _)| path.contains("web/deployment")).unwrap();
    let deployment = &serde_saphyr::from_multiple::<Value>(text).unwrap()[0];
    let pod = &deployment["spec"]["template"]["spec"];
    assert_eq!(
        pod["volumes"],
        json!([{ "name": "out", "persistentVolumeClaim": { "claimName": "out" } }])
    );
    assert_eq!(
        pod["containers"][0]["volumeMounts"],
        json!([
            { "name": "out", "mountPath": "/data", "subPath": "data", "readOnly": true },
            { "name": "out", "mountPath": "/out", "subPath": "out" },
        ])
    );
}

#[test]
fn a_workload_that_mounts_a_volume_twice_is_one_user() {
    let workload = r#"workload web : service {
      image = "example.com/a:1", cpu = 1, memory = 1GiB
      mount { volume = out, path = "/a" }
      mount { volume = out, path = "/b" }
    }"#;
    let bundle = build_bundle(&checked(&project(&format!("{LAB}{VOLUMES}{workload}"))));
    let plan: Value = serde_json::from_str(&bundle["plan.json"]).unwrap();

    let users = |volume: usize| plan["volumes"][volume]["paths"].as_array().map(Vec::len);
    assert_eq!([users(0), users(1)], [None, Some(1)]);
}

#[test]
fn each_cache_is_filled_once_and_after_its_source() {
    let declarations = r#"
    storage files : nfs { server = "10.10.0.200:/export", capacity = 100TB }
    volume corpus { storage = files, size = 1TB, access = read_write_many }
    volume near { storage = files, size = 1TB, access = read_write_many, filled_from = corpus }
    volume nearer { storage = files, size = 1TB, access = read_write_many, filled_from = near }
    workload web : service {
      image = "example.com/a:1", cpu = 1, memory = 1GiB
      mount { volume = nearer, path = "/near/a" }
      mount { volume = nearer, path = "/b" }
      mount { volume = near, path = "/near" }
      mount { volume = corpus, path = "/my corpus" }
    }"#;
    let bundle = build_bundle(&checked(&project(&format!("{LAB}{declarations}"))));
    let (_, text) = bundle.iter().find(|(path, _)| path.contains("web/deployment")).unwrap();
    let deployment = &serde_saphyr::from_multiple::<Value>(text).unwrap()[0];

    let fillers = deployment["spec"]["template"]["spec"]["initContainers"].as_array().unwrap();
    let commands = Vec::from_iter(fillers.iter().map(|it| it["command"][2].as_str().unwrap()));
    assert_eq!(commands, ["cp -ru '/my corpus'/. /near/", "cp -ru /near/. /aic-cache/"]);
}

#[test]
fn a_manifest_with_two_lustre_claims_is_reported() {
    let pod = "apiVersion: v1
kind: Pod
metadata: { name: p }
spec:
  containers: [{ name: c, image: example.com/c:1 }]
  volumes:
  - { name: a, persistentVolumeClaim: { claimName: data } }
  - { name: b, persistentVolumeClaim: { claimName: out } }
";
    let design = format!("{LAB}{VOLUMES}workload own : manifest {{ file = \"p.yaml\" }}");
    let found =
        reported(&checked(&[("cluster.aic".into(), design), ("p.yaml".into(), pod.into())].into()));
    assert!(found.len() == 1 && found[0].starts_with("AIC1626 p.yaml:8"), "{found:?}");
}
