//! Container fields of workloads, and the Services of user manifests.

use serde_json::json;

use crate::bundle::addons::{assert_has, documents, lab};

const JOB: &str = r#"workload job : batch { image = "example.com/job:1", memory = 1GiB, cpu = 0.5"#;

#[test]
fn container_fields_reach_the_pod() {
    let project = lab(&format!(
        r#"{JOB}, files = "./src/a.py", user = 999, capabilities = "CHOWN", pull_secrets = "ngc"
        service_account = "robot", labels {{ team = "a" }}, annotations {{ note = "b: c" }}
        secret {{ name = "hf", env {{ "HF_TOKEN" = "token" }} }}, secret {{ name = "all" }}
        config_map {{ name = "settings", path = "/etc/job" }}, queue = everyone }}"#
    ));
    project.write("src/a.py", "print('{x}')\n");
    project.run("build --warn AIC1604", 0);
    let objects = documents(&project, "kubernetes/workloads/job/job.yaml");
    assert_eq!(objects[1]["data"]["file-0"], "print('{x}')\n");
    for (pointer, value) in [
        ("/metadata/labels/team", json!("a")),
        ("/metadata/annotations/note", json!("b: c")),
        ("/spec/serviceAccountName", json!("robot")),
        ("/spec/enableServiceLinks", json!(false)),
        ("/spec/imagePullSecrets/0/name", json!("ngc")),
        ("/spec/volumes/0/configMap/name", json!("settings")),
        ("/spec/volumes/1/configMap/items/0/path", json!("src/a.py")),
        ("/spec/containers/0/workingDir", json!("/project")),
        ("/spec/containers/0/resources/requests/cpu", json!("500m")),
        ("/spec/containers/0/securityContext/runAsUser", json!(999)),
        ("/spec/containers/0/securityContext/capabilities/add", json!(["CHOWN"])),
        ("/spec/containers/0/envFrom/0/secretRef/name", json!("all")),
        ("/spec/containers/0/env/1/valueFrom/secretKeyRef/key", json!("token")),
    ] {
        assert_eq!(objects[0]["spec"]["template"].pointer(pointer), Some(&value), "{pointer}");
    }
    assert_has(
        &project.read("build/install/README.md"),
        "secret generic hf -n everyone --from-file=token=",
    );
}

#[test]
fn literal_token_is_reported_but_not_printed() {
    let project = lab(&format!(r#"{JOB}, env {{ "HF_TOKEN" = "hf_private0123456789" }} }}"#));
    for format in ["human", "json", "sarif", "github"] {
        let output = project.run(&format!("check --format {format}"), 0);
        assert!(output.contains("AIC1026") && !output.contains("hf_private"), "{output}");
    }
}

#[test]
fn services_of_a_manifest_can_be_reached() {
    let project = lab(&format!(
        "{JOB}, queue = everyone, reaches {{ workloads = m }} }}
        workload m : manifest {{ file = \"m.yaml\" }}"
    ));
    project.write(
        "m.yaml",
        "{apiVersion: v1, kind: Service, metadata: {name: m},
        spec: {selector: {app: m}, ports: [{port: 80, targetPort: 5000}]}}",
    );
    project.run("build", 0);
    for (namespace, text) in [("m", "port: 5000"), ("everyone", "port: 5000")] {
        assert_has(&project.read(&format!("build/kubernetes/policy/{namespace}.yaml")), text);
    }
}

#[test]
fn new_templates_report_nothing() {
    let project = lab("");
    for name in ["starter", "workstations", "training", "inference", "cloud", "existing"] {
        project.run(&format!("new {name} --like {name}"), 0);
        let output = project.run(&format!("check {name}/cluster.aic --format json"), 0);
        assert!(!output.contains("\"code\""), "{output}");
    }
}

#[test]
fn a_role_can_request_a_fraction_of_a_cpu() {
    let files = crate::common::example("disaggregated");
    let roles = regex::Regex::new(r"(role decode\s*\{[^}]*?cpu\s*= )\d+").unwrap();
    let design = roles.replace(&files["cluster.aic"], "${1}2.25").into_owned();
    let c = crate::common::checked(&crate::common::with_file(&files, "cluster.aic", design));
    let bundle = crate::common::build_bundle(&c);
    let with_fraction = bundle.iter().filter(|(_, text)| text.contains("cpu: 2250m"));
    let paths = Vec::from_iter(with_fraction.map(|(path, _)| path));
    assert!(paths.len() == 1 && paths[0].contains("decode"), "{paths:?}");
}
