//! Charts and manifests get ordinary defaults, and the traffic that they ask for.

use serde_json::{Value, json};

use crate::common::{
    StringMap, build_bundle, checked, compared, documents, items, project, reported, with_edits,
};

const BASE: &str = r#"use std
cluster lab { kubernetes = "1.36", distribution = k3s, dns = 10.0.0.1 }
host head : server_1u
host node[3] : server_2u { gpu = l40s, gpus = 2 }
fabric lan : ethernet { existing = true }
network lan { cidr = 10.0.0.0/24 }
control_plane { hosts = head }
pool gpus { hosts = node }
pool system { hosts = head }
"#;
const CHART: &str = r#"chart = "db", repository = "https://charts.example.com", version = "1.0.0""#;
const SERVICE: &str = r#"image = "registry.example.com/app:1.0", cpu = 1, memory = 1GiB"#;
const NFS: &str = r#"storage files : nfs { server = "10.0.0.250:/export", capacity = 10TB }"#;

/// `CHART`, `SERVICE` and `NFS` stand for the constants.
fn design(text: &str) -> StringMap {
    let text = text.replace("CHART", CHART).replace("SERVICE", SERVICE).replace("NFS", NFS);
    let mut files = project(&format!("{BASE}{text}"));
    for entry in std::fs::read_dir("tests/data/other-software").unwrap() {
        let entry = entry.unwrap();
        files.insert(
            entry.file_name().into_string().unwrap(),
            std::fs::read_to_string(entry.path()).unwrap(),
        );
    }
    files
}

fn built(files: &StringMap) -> StringMap {
    build_bundle(&crate::common::checked_despite(files, &["AIC1914"]))
}

fn count(files: &StringMap, code: &str) -> usize {
    reported(&checked(files)).iter().filter(|line| line.starts_with(code)).count()
}

fn level(bundle: &StringMap, namespace: &str) -> Value {
    let object = &documents(bundle, &format!("kubernetes/namespaces/{namespace}.yaml"))[0];
    object["metadata"]["labels"]["pod-security.kubernetes.io/enforce"].clone()
}

const SHARED_VOLUME: &str = "NFS\naddon db { CHART }\nworkload web : service { SERVICE }
    volume data { storage = files, size = 1TB, access = read_write_many, namespaces = [\"db\"] }";

#[test]
fn only_the_namespaces_of_workloads_are_restricted() {
    let bundle = built(&design(SHARED_VOLUME));
    assert_eq!([level(&bundle, "db"), level(&bundle, "web")], [Value::Null, json!("baseline")]);
    assert!(bundle["control-plane/pod-security.yaml"].contains("enforce: privileged"));

    assert!(!bundle.contains_key("kubernetes/policy/db.yaml"));
    let policies = &bundle["kubernetes/policy/web.yaml"];
    assert!(policies.contains("default-deny") && !policies.contains("ResourceQuota"));
}

#[test]
fn a_stated_level_always_applies() {
    for name in ["tools", "default"] {
        let text = "addon a { CHART, namespace = \"X\" }
            addon b { CHART, namespace = \"X\", pod_security = restricted, after = a }";
        assert_eq!(level(&built(&design(&text.replace('X', name))), name), "restricted");
    }

    let files = with_edits(
        &design("addon db { CHART }"),
        &[("dns =", "security { pod_security = baseline }, dns =")],
    );
    assert_eq!(level(&built(&files), "db"), "baseline");
}

fn default_classes(files: &StringMap) -> Vec<Value> {
    let mut classes = documents(&built(files), "kubernetes/storage/storageclasses.yaml");
    classes.retain(|class| class.to_string().contains("is-default-class"));
    classes.iter().map(|class| class["metadata"]["name"].clone()).collect()
}

#[test]
fn the_declared_storage_is_the_only_default() {
    let one = design("NFS\naddon db { CHART }");
    assert_eq!(default_classes(&one), ["files"]);
    assert!(
        default_classes(&with_edits(&one, &[("dns =", "existing = [kubernetes], dns =")]))
            .is_empty()
    );

    let bundle = built(&one);
    assert_eq!(
        documents(&bundle, "control-plane/config.yaml")[0]["disable"],
        json!(["local-storage"])
    );
    assert!(bundle["kubernetes/storage/storageclasses.yaml"].contains("name: local-path"));
    assert!(bundle["install/local-path-provisioner/values.yaml"].contains("/k3s/storage"));

    let two = design(
        "NFS\naddon db { CHART }\nstorage disks : longhorn { hosts = node, capacity = 1TB }",
    );
    assert_eq!(count(&two, "AIC1232"), 1);
    assert_eq!(
        default_classes(&with_edits(&two, &[("= 1TB", "= 1TB, default = true")])),
        ["disks"]
    );
}

#[test]
fn a_gpu_pod_needs_no_toleration() {
    let files = design("workload test : manifest { file = \"gpu-pod.yaml\" }");
    assert_eq!(count(&files, "AIC1603"), 0);
    assert!(
        built(&files)["control-plane/config.yaml"]
            .contains("NodeRestriction,ExtendedResourceToleration")
    );
}

#[test]
fn the_gpus_of_a_chart_count() {
    let text = "addon db { CHART, requests { cpu = 1, memory = 1GiB, gpus = 2, pods = 3 } }";
    assert_eq!(reported(&checked(&design(text))), [""; 0]);
    assert_eq!(count(&design(&text.replace("= 3", "= 4")), "AIC1412"), 1);
}

#[test]
fn the_review_names_a_chart_that_a_new_taint_can_strand() {
    let new = design("addon db { CHART }\naddon bound { CHART, pool = gpus }");
    let old = with_edits(&new, &[("pool system { hosts = head }", "")]);
    let report = serde_json::to_string(&compared(&old, &new)).unwrap();
    assert!(report.contains("a host of chart db") && !report.contains("a host of chart bound"));
}

/// Each rule that a manifest opens, as its namespace and ports.
fn callers(bundle: &StringMap, namespace: &str) -> Vec<String> {
    let mut rules = Vec::new();
    let mut policies = documents(bundle, &format!("kubernetes/policy/{namespace}.yaml"));
    policies.retain(|policy| policy["metadata"]["name"].to_string().contains("allow-callers"));
    for rule in policies.iter().flat_map(|policy| items(&policy["spec"]["ingress"])) {
        let from =
            &rule["from"][0]["namespaceSelector"]["matchLabels"]["kubernetes.io/metadata.name"];
        rules.push(format!("{} {}", from.as_str().unwrap_or("*"), rule["ports"][0]["port"]));
    }
    rules
}

#[test]
fn a_manifest_opens_only_what_its_objects_need() {
    let files = design(
        "addon cnpg { CHART }
        storage disk : local_path { metrics = true }
        workload demo : manifest { file = \"demo.yaml\" }
        workload hook : manifest { file = \"hook.yaml\" }
        workload serve : manifest { file = \"serve.yaml\" }
        workload pg : manifest { file = \"pg.yaml\" }
        workload app : service { SERVICE, reaches { workloads = [pg] } }",
    );
    let bundle = built(&files);
    assert_eq!(callers(&bundle, "demo"), ["kube-system 7860", "* 7860", "monitoring 7860"]);
    assert_eq!(callers(&bundle, "hook"), ["* 9443"]);
    assert_eq!(callers(&bundle, "pg"), ["cnpg null", "monitoring null", "app null"]);
    assert!(bundle["kubernetes/policy/serve.yaml"].contains("port: 8000"));
}

#[test]
fn a_manifest_opens_nothing_in_a_queue() {
    let files = design(
        "queue team {}\nworkload demo : manifest { file = \"demo.yaml\", namespace = \"team\" }",
    );
    assert_eq!(count(&files, "AIC1914"), 3);
    assert!(callers(&built(&files), "team").is_empty());
}

const EXPOSED: &str = "gateway office { from = 10.0.0.0/24 }
    workload web : service { SERVICE, port http { number = 80, expose = office, auth = none } }";

#[test]
fn a_blocked_url_in_helm_values_is_reported() {
    let files = design(
        &(EXPOSED.to_owned() + "\naddon ui { CHART, values { urls = [\"{web.url}/v1\"] } }"),
    );
    assert_eq!(count(&files, "AIC1913"), 1);
    assert_eq!(
        count(
            &with_edits(&files, &[("auth = none", "auth = own, namespaces = [\"ui\"]")]),
            "AIC1913"
        ),
        0
    );
}

#[test]
fn entry_points_that_nothing_serves_are_reported() {
    let files =
        design(&(EXPOSED.to_owned() + "\nworkload ui : manifest { file = \"unserved.yaml\" }"));
    let files =
        with_edits(&files, &[("k3s", "kubeadm"), ("from =", "addresses = 10.0.0.200, from =")]);
    assert_eq!([count(&files, "AIC1627"), count(&files, "AIC1909")], [1, 2]);
}

#[test]
fn a_new_service_changes_no_other_policy() {
    let bundle = |n: usize| {
        built(&design(&format!(
            "workload s[{n}] : service {{ SERVICE, port http {{ number = 80 }} }}"
        )))
    };
    let [two, three, four] = [2, 3, 4].map(bundle);
    assert_eq!(two["kubernetes/policy/s-0.yaml"], four["kubernetes/policy/s-0.yaml"]);

    let rows = [two, three, four].map(|bundle| bundle["network/flows.csv"].lines().count());
    assert_eq!(rows[1] - rows[0], rows[2] - rows[1]);
}

/// The labs `apps` and `packets` record these results with the real programs.
#[test]
fn the_labs_have_run_the_charts_and_sent_the_packets() {
    let apps = std::fs::read_to_string("tests/data/apps/results.csv").unwrap();
    for design in ["workstations", "university", "starter"] {
        let classes = &crate::common::bundle_of(design)["kubernetes/storage/storageclasses.yaml"];
        let rows =
            Vec::from_iter(apps.lines().filter(|row| row.starts_with(&format!("{design},"))));
        for way in ["helm", "addon"] {
            let scheduled = rows.iter().filter(|row| row.contains(&format!(",{way},scheduled,")));
            assert!(scheduled.count() >= 11, "{design} with {way}");
        }
        for class in rows.iter().filter_map(|row| row.rsplit(',').next()) {
            assert!(classes.contains(&format!("name: {class}")), "{design} lacks {class}");
        }
    }

    let packets = std::fs::read_to_string("tests/data/packets/verdicts.csv").unwrap();
    for row in ["manifests,apiserver,hook/hook,9443,open", "manifests,box-0,demo.test@box-1,80,200"]
    {
        assert!(packets.lines().any(|line| line == row), "{row}");
    }
}
