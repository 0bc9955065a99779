//! Jobs under Volcano, KAI and LeaderWorkerSet. `.ci/e2e controllers 'jobs-*'` runs these designs.

use serde_json::Value;

use crate::common::bundle::Bundle;
use crate::common::{checked, edited, project, reported, some, with_file};

const DESIGNS: &str = "tests/e2e/controllers/jobs/designs";

fn design(name: &str) -> String {
    std::fs::read_to_string(format!("{DESIGNS}/{name}.aic")).unwrap()
}

fn compile(design: &str) -> aic::Compilation {
    let manifest = std::fs::read_to_string(format!("{DESIGNS}/ray-manifest.yaml")).unwrap();
    checked(&with_file(&project(design), "ray-manifest.yaml", manifest))
}

fn bundle(design: &str) -> Bundle {
    Bundle::from_compilation(compile(design))
}

fn codes(design: &str) -> Vec<String> {
    reported(&compile(design)).iter().map(|line| line[..7].to_owned()).collect()
}

fn gpu_quota(bundle: &Bundle, namespace: &str) -> Value {
    let quota = bundle.find("ResourceQuota", Some(namespace), "gpus");
    quota.map_or(Value::Null, |quota| quota["spec"]["hard"]["requests.nvidia.com/gpu"].clone())
}

fn has_membership(bundle: &Bundle, namespace: &str) -> bool {
    let labels = &bundle.find("Namespace", None, namespace).unwrap()["metadata"]["labels"];
    labels.get("aic.local/queue-members").is_some()
}

#[test]
fn a_namespace_has_either_the_membership_policy_or_a_gpu_quota() {
    let unqueued = r#"workload own : service {
        pool = gpus, namespace = "team", image = "example.com/own:1"
        gpus = 1, cpu = 1, memory = 8GiB
    }"#;

    for scheduler in ["volcano", "kai"] {
        let queued = design("quota-deadlock").replace("= volcano", &format!("= {scheduler}"));
        let closed = bundle(&queued);
        assert!(has_membership(&closed, "team") && gpu_quota(&closed, "team").is_null());

        let open = queued + unqueued;
        assert_eq!(codes(&open), ["AIC1110"]);
        assert!(!has_membership(&bundle(&open), "team"));
        assert_eq!(gpu_quota(&bundle(&open), "team"), "18");
    }
}

#[test]
fn an_autoscaler_that_its_queue_cannot_serve_is_reported() {
    let queued = edited(&design("autoscale-quota"), "pool = gpus, model", "queue = team, model");
    assert_eq!(codes(&format!("{queued}queue team {{ gpus = 2 }}")), ["AIC1013"]);
    assert!(codes(&format!("{queued}queue team {{ gpus = 3 }}")).is_empty());
}

#[test]
fn only_kueue_limits_borrowing_to_the_cohort() {
    let with = |scheduler| design("kai-lending").replace("= kai", &format!("= {scheduler}"));
    assert_eq!(codes(&with("kueue")), ["AIC1102"]);

    for scheduler in ["volcano", "kai"] {
        let c = compile(&with(scheduler));
        assert!(reported(&c).is_empty());
        assert_eq!(c.nodes.pods.iter().flatten().map(|pods| pods.placed.len()).sum::<usize>(), 4);
        assert_eq!(codes(&edited(&with(scheduler), "borrow = 12", "borrow = 13")), ["AIC1102"]);
    }
}

#[test]
fn replicas_that_can_take_each_others_rack_need_a_queue() {
    let crowded = design("lws-leaders");
    assert_eq!(codes(&crowded), ["AIC1105"]);

    assert!(codes(&edited(&crowded, "replicas = 3", "replicas = 1")).is_empty());
    assert!(codes(&edited(&crowded, "host n[2]", "host n[6]")).is_empty());
}

#[test]
fn a_kind_that_counts_evictions_is_reported_if_the_scheduler_can_evict_it() {
    let reclaimed = design("kai-evictions");
    assert!(codes(&reclaimed).is_empty());
    assert_eq!(codes(&edited(&reclaimed, "restarts = 1", "form = mpijob")), ["AIC1030"]);
}

#[test]
fn a_ray_entrypoint_expands_variables_as_kubernetes_does() {
    let arguments = r#"["--out=$(OUT)/a b", "$$(OUT)", "$(UNKNOWN)", "$OUT", ""]"#;
    let design = edited(&design("variables"), r#"["--out=$(OUT)"]"#, arguments);
    let c = crate::common::checked_despite(&crate::common::project(&design), &["AIC1027"]);
    let bundle = Bundle::from_compilation(c);
    let entrypoint = &bundle.find("RayJob", Some("team"), "tune").unwrap()["spec"]["entrypoint"];

    assert_eq!(
        entrypoint,
        r#"python main.py '--out='"${OUT}"'/a b' '$(OUT)' '$(UNKNOWN)' '$OUT' ''"#
    );
}

#[test]
fn a_variable_that_a_pytorchjob_defines_too_late_is_reported() {
    assert!(codes(&design("variables")).is_empty());
    assert_eq!(codes(&edited(&design("variables"), "trainjob", "pytorchjob")), ["AIC1027"]);
}

#[test]
fn a_batch_job_in_one_rack_is_a_gang_or_is_reported() {
    let placed = edited(
        &design("batch-reclaim"),
        "parallelism = 4",
        "parallelism = 2, place { within = rack }",
    );
    assert_eq!(bundle(&placed).find("PodGroup", Some("a"), "a1").unwrap()["spec"]["minMember"], 2);

    // KAI would never start the last pods of such a gang.
    assert_eq!(codes(&placed.replace("= volcano", "= kai")), ["AIC1108"]);
}

/// The rows of one part of the lab, for all schedulers. Volcano and KAI must have some.
fn recorded(part: &str) -> Vec<Value> {
    const RECORDS: &str = "tests/data/scheduler-verdicts";

    let mut rows = Vec::new();
    for scheduler in ["volcano", "kai", "kueue", "kube"] {
        let text = std::fs::read_to_string(format!("{RECORDS}/{part}-{scheduler}.jsonl"));
        let text = text.unwrap_or_default();
        assert!(!text.is_empty() || !["volcano", "kai"].contains(&scheduler), "{part}-{scheduler}");

        rows.extend(text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()));
    }
    rows
}

fn report(files: &[(&str, &str)], command: &str) -> Value {
    let dir = crate::common::directory(files);
    let (_, out, errors) = crate::common::aic(dir.path(), &[command, "--format", "json"]);
    serde_json::from_str(&out).expect(&errors)
}

/// The lab has judged each case together with these errors and warnings.
#[test]
fn the_cases_have_the_diagnostics_that_the_lab_saw() {
    let manifest = std::fs::read_to_string(format!("{DESIGNS}/ray-manifest.yaml")).unwrap();
    let scheduler = regex::Regex::new(r"scheduler = \w+").unwrap();

    for row in some(recorded("cases"), 4) {
        let setting = format!("scheduler = {}", row["scheduler"].as_str().unwrap());
        let text = design(row["case"].as_str().unwrap());
        let text = scheduler.replace_all(&text, &setting);

        let found = report(&[("cluster.aic", &text), ("ray-manifest.yaml", &manifest)], "check");
        let found = found["diagnostics"].as_array().unwrap().iter();
        // The warning about unasked additions says nothing about scheduling.
        let found = found.filter(|diagnostic| {
            diagnostic["severity"] != "advice" && diagnostic["code"] != "AIC1423"
        });
        let codes = std::collections::BTreeSet::from_iter(
            found.map(|diagnostic| diagnostic["code"].as_str()),
        );
        assert_eq!(serde_json::json!(codes), row["codes"], "{row}");
    }
}

#[test]
fn the_real_schedulers_started_every_pod_that_capacity_places() {
    for row in some(recorded("seeds"), 6) {
        let capacity = report(&[("cluster.aic", row["design"].as_str().unwrap())], "capacity");
        for workload in capacity["workloads"].as_array().unwrap() {
            let started = row["started"][workload["name"].as_str().unwrap()].as_u64().unwrap();
            let placed = workload["placed"].as_array().unwrap().len() as u64;
            assert!(placed <= started, "seed {}: {workload}", row["seed"]);
        }
    }
}
