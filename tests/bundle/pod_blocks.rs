//! The `pod` block of workloads and roles.

use serde_json::{Value, json};

use super::extras::{TENANT, built, objects};
use crate::common::{aic, checked, directory, edited, items, project, reported};

fn with_pod(block: &str) -> String {
    edited(TENANT, "  gpus      = 1\n", &format!("  gpus      = 1\n{block}\n"))
}

fn pod_specs(value: &Value) -> Vec<Value> {
    if value["containers"].is_array() {
        return vec![value.clone()];
    }

    let children = value.as_object().into_iter().flat_map(|fields| fields.values());
    children.chain(items(value)).flat_map(pod_specs).collect()
}

fn pods(design: &str) -> Vec<Value> {
    objects(&built(design)).iter().flat_map(pod_specs).collect()
}

#[test]
fn the_block_reaches_every_template_of_every_form() {
    let block = r#"pod { priorityClassName = "research", container { stdin = true } }"#;
    for (form, templates) in
        [("jobset", 1), ("trainjob", 1), ("mpijob", 2), ("pytorchjob", 2), ("rayjob", 2)]
    {
        let training = format!(": training {{ form = {form}, nodes = 2, command = [\"python\"]");
        let pods = pods(&edited(&with_pod(block), ": batch {", &training));

        assert_eq!(pods.len(), templates, "{form}");
        for pod in pods {
            assert_eq!(pod["priorityClassName"], "research", "{form}");
            assert_eq!(pod["containers"][0]["stdin"], true, "{form}");
        }
    }
}

#[test]
fn lists_keep_what_the_pod_needs() {
    let block = r#"pod {
      tolerations = [{ key = "spot", operator = "Exists" }]
      containers  = [{ name = "logs", image = "example.com/logs:1" }]
      volumes     = [{ name = "shm", emptyDir { medium = "Memory", sizeLimit = 1GiB } }]
      nodeSelector { zone = "a" }
    }"#;
    let design = edited(&with_pod(block), "hosts = gpu,", "hosts = gpu, taints { key = \"gpu\" },");
    let pod = &pods(&design)[0];

    let names = |list: &str, key: &str| {
        Value::from_iter(items(&pod[list]).iter().map(|element| element[key].clone()))
    };
    assert_eq!(names("tolerations", "key"), json!(["gpu", "spot"]));
    assert_eq!(names("containers", "name"), json!(["worker", "logs"]));
    assert_eq!(pod["volumes"][0]["emptyDir"]["sizeLimit"], "1Gi");
    assert_eq!(pod["nodeSelector"], json!({ "example.com/type": "h100", "zone": "a" }));
}

#[test]
fn a_role_adds_to_its_workload() {
    let design = TENANT.to_owned()
        + r#"workload model : inference {
          namespace = "vision", image = "example.com/server:1"
          pod { priorityClassName = "low", hostUsers = false }
          port http { number = 8000 }
          role prefill { gpus = 1, cpu = 8, memory = 64GiB, pod { priorityClassName = "high" } }
          role decode { gpus = 1, cpu = 8, memory = 64GiB }
        }"#;

    let mut pods = pods(&design);
    pods.retain(|pod| pod["hostUsers"] == false);
    let classes = Value::from_iter(pods.iter().map(|pod| pod["priorityClassName"].clone()));
    assert_eq!(classes, json!(["low", "high"]));
}

#[test]
fn a_pod_without_the_pools_class_still_selects_the_pool() {
    let design = edited(&with_pod("pod { runtimeClassName = null }"), ", namespaces]", "]");
    let design = edited(&design, "workload ", "@allow(AIC1604, \"the queue exists\")\nworkload ");
    let pod = &pods(&design)[0];
    assert_eq!(pod["runtimeClassName"], Value::Null);
    assert!(!built(&design)["install/needs.tsv"].contains("Handler"));
    assert_eq!(pod["nodeSelector"]["example.com/type"], "h100");
}

#[test]
fn a_block_adds_a_field_to_a_mount() {
    let mount = r#"{ name = "data", mountPath = "/data", mountPropagation = "HostToContainer" }"#;
    let design = with_pod(&format!(
        "mount {{ volume = data, path = \"/data\", read_only = true }}\n\
        pod {{ container {{ volumeMounts = [{mount}] }} }}"
    )) + "storage site : external { class = \"shared\" }\n\
        volume data { storage = site, size = 1TiB, access = read_write_once, existing = \"data\" }";

    let mount = &pods(&design)[0]["containers"][0]["volumeMounts"][0];
    assert_eq!(
        [&mount["readOnly"], &mount["mountPropagation"]],
        [&json!(true), &json!("HostToContainer")]
    );
}

#[test]
fn a_variable_precedes_those_that_refer_to_it() {
    let block = r#"env { ADDRESS = "$(POD_IP):80" }
      pod { container { env = [
        { name = "POD_IP", valueFrom { fieldRef { fieldPath = "status.podIP" } } }] } }"#;

    let expected = json!([
        { "name": "POD_IP", "valueFrom": { "fieldRef": { "fieldPath": "status.podIP" } } },
        { "name": "ADDRESS", "value": "$(POD_IP):80" }
    ]);
    assert_eq!(pods(&with_pod(block))[0]["containers"][0]["env"], expected);
}

#[test]
fn an_added_container_sees_no_gpu() {
    let pod = &pods(&with_pod(r#"pod { containers = [{ name = "b", image = "b:1" }] }"#))[0];

    let hidden = json!([{ "name": "NVIDIA_VISIBLE_DEVICES", "value": "void" }]);
    assert_eq!(pod["containers"][1]["env"], hidden);
    assert_eq!(pod["containers"][0]["env"], Value::Null);
}

#[test]
fn the_user_of_the_pod_replaces_a_generated_one() {
    let training = ": training { form = mpijob, nodes = 2, command = [\"python\"]";
    let design = with_pod("pod { securityContext { runAsUser = 2000 } }");

    for pod in pods(&edited(&design, ": batch {", training)) {
        assert_eq!(pod["securityContext"]["runAsUser"], 2000);
        assert_eq!(pod["containers"][0]["securityContext"]["runAsUser"], Value::Null);
    }
}

#[test]
fn mpi_forwards_the_variables_of_the_block() {
    let block = r#"pod { container { env = [{ name = "SITE", value = "a" }] } }"#;
    let training = ": training { form = mpijob, nodes = 2, command = [\"python\"]";
    let pods = pods(&edited(&with_pod(block), ": batch {", training));

    assert!(pods[0]["containers"][0]["command"].to_string().contains(r#""-x","SITE""#));
}

#[test]
fn each_mistake_is_reported_at_its_line() {
    // The block starts in line 13, and the mistake is in the line after it.
    for (before, mistake, expected) in [
        ("", "hostUser = false", "AIC1034 cluster.aic:14: a pod has no field `hostUser`"),
        ("", "hostUsers = \"no\"", "AIC1034 cluster.aic:14: `hostUsers` of the `pod` block"),
        ("", "container { image = \"a:1\" }", "AIC1034 cluster.aic:14: a `pod` block cannot set"),
        ("", "nodeSelector { \"example.com/type\" = \"a100\" }", "AIC1034 cluster.aic:14"),
        ("", "container { resources = null }", "AIC1034 cluster.aic:14: a `pod` block cannot set"),
        ("", "container { resources { limits = null } }", "AIC1034 cluster.aic:14"),
        ("", "nodeSelector = null", "AIC1034 cluster.aic:14"),
        ("env { A = \"1\" }, ", "container { env = null }", "AIC1034 cluster.aic:14"),
        ("", "containers = [{ name = \"worker\", image = \"b:1\" }]", "AIC1602 cluster.aic:14"),
        ("grace = 1min, ", "terminationGracePeriodSeconds = 5", "AIC1034 cluster.aic:14"),
        (
            "env { A = \"1\" }, ",
            "container { env = [{ name = \"A\", value = \"2\" }] }",
            "AIC1034 cluster.aic:14: workload `evaluate` sets the variable `A` twice",
        ),
        (
            "",
            "container { volumeMounts = [{ name = \"none\", mountPath = \"/a\" }] }",
            "AIC1602 cluster.aic:14: Job `evaluate` mounts volume `none`",
        ),
        (
            "replicas = 0, ",
            "container { volumeMounts = [{ name = \"none\", mountPath = \"/a\" }] }",
            "AIC1602 cluster.aic:14: Job `evaluate` mounts volume `none`",
        ),
        (
            "",
            "containers = [{ name = \"b\", image = \"b:1\", \
                resources { requests { cpu = 900 } } }]",
            "AIC1004 cluster.aic:14",
        ),
    ] {
        let found =
            reported(&checked(&project(&with_pod(&format!("{before}pod {{\n{mistake}\n}}")))));
        assert!(matches!(&found[..], [one] if one.starts_with(expected)), "{mistake}: {found:#?}");
    }
}

#[test]
fn capacity_and_runs_see_the_block() {
    let sidecar = r#"pod {
      containers = [{ name = "b", image = "b:1", resources { requests { cpu = 40 } } }]
    }"#;
    let [plain, changed] = [TENANT.to_owned(), with_pod(sidecar)].map(|design| {
        let dir = directory(&[("cluster.aic", &design)]);
        [&["capacity"][..], &["job", "evaluate"]].map(|command| aic(dir.path(), command).1)
    });

    assert_ne!(plain[0], changed[0]);
    assert!(changed[1].contains("image: b:1") && !plain[1].contains("image: b:1"));
}

#[test]
fn the_editor_completes_the_fields_of_a_pod() {
    for (block, offered, absent) in [
        ("pod { aic_cursor = 0 }", ["container", "affinity"], "image"),
        ("pod { container { aic_cursor = 0 } }", ["volumeMounts", "stdin"], "affinity"),
        ("pod { volumes = [{ aic_cursor = 0 }] }", ["name", "persistentVolumeClaim"], "stdin"),
        ("pod = { affinity = { aic_cursor = 0 } }", ["nodeAffinity", "podAffinity"], "name"),
    ] {
        let choices = aic::internal::compile::choices(
            &project(&with_pod(block)),
            "cluster.aic",
            Default::default(),
            None,
        );
        let has = |word: &str| choices.iter().any(|choice| choice.word == word);
        assert!(offered.into_iter().all(has) && !has(absent), "{block}: {choices:?}");
    }
}
