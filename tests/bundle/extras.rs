//! What a bundle contains with and without its extras.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use serde_json::Value;

use crate::common::{
    StringMap, aic, build_bundle, checked, checked_fully, directory, documents, edited, items,
    project, reported, some,
};

/// A researcher's namespace in a shared cluster.
pub const TENANT: &str = r#"use std
cluster campus {
  kubernetes = "1.35"
  existing   = [kubernetes, gpu_operator, scheduler, jobset, namespaces]
  extras     = []
}
host gpu[12] : hgx_h100_8u
pool gpus { hosts = gpu, selector = { "example.com/type" = "h100" } }
workload evaluate : batch {
  namespace = "vision"
  image     = "registry.example.com/evaluate:1"
  gpus      = 1
  cpu       = 8
  memory    = 64GiB
  labels    { "kueue.x-k8s.io/queue-name" = "shared" }
}
"#;

const ALL: &str = "extras = [network_policies, hardening, limits, priorities, monitoring, tuning, \
    acceptance, users, health]";

pub fn built(design: &str) -> StringMap {
    // The extra `monitoring` must add nothing but its own objects, so no volume comes with it.
    let accepted = "@allow(ephemeral-metrics, \"no history\")\ncluster ";
    let design = match design.contains("monitoring") {
        true => design.replacen("cluster ", accepted, 1),
        false => design.to_owned(),
    };
    let c = checked(&project(&design));
    assert!(!c.has_errors(), "{:#?}\n{design}", reported(&c));
    build_bundle(&c)
}

/// The objects that a bundle gives to the API server.
pub fn objects(bundle: &StringMap) -> Vec<Value> {
    let paths = bundle.keys().filter(|path| path.starts_with("kubernetes/"));
    let all = paths.filter(|path| path.ends_with(".yaml")).flat_map(|path| documents(bundle, path));
    all.filter(|object| object["metadata"]["name"].is_string()).collect()
}

fn of_kind(bundle: &StringMap, kind: &str) -> Vec<Value> {
    objects(bundle).into_iter().filter(|object| object["kind"] == kind).collect()
}

fn checks(design: &str) -> Vec<&'static str> {
    let c = checked_fully(&project(design));
    c.diagnostics
        .iter()
        .filter(|diagnostic| diagnostic.code == "AIC1423")
        .filter_map(|diagnostic| diagnostic.check)
        .collect()
}

#[test]
fn one_job_is_one_short_object() {
    let bundle = built(TENANT);
    assert_eq!(reported(&checked_fully(&project(TENANT))), [""; 0]);

    let [job] = &objects(&bundle)[..] else { panic!("{:?}", bundle.keys()) };
    assert_eq!(job["metadata"]["labels"]["kueue.x-k8s.io/queue-name"], "shared");
    assert!(bundle["kubernetes/workloads/evaluate/job.yaml"].lines().count() <= 45);

    let installed = bundle["install/contents.tsv"].lines().filter(|row| row.contains("\tscript\t"));
    assert!(installed.map(|row| row.split('\t').nth(1).unwrap()).eq(["kubernetes/workloads"]));

    let directories =
        BTreeSet::from_iter(bundle.keys().filter_map(|path| Some(path.split_once('/')?.0)));
    assert_eq!(directories, BTreeSet::from(["install", "kubernetes", "network"]));
}

const HOSTS: &str = r#"host cp[3] : cpu_1u
host gpu[2] : hgx_h100_8u
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.8.0.0/24, gateway = 10.8.0.1 }
control_plane { hosts = cp, endpoint = "10.8.0.5" }
pool services { hosts = cp }
pool gpus { hosts = gpu }
"#;

fn cloud(machine: &str, zone: &str) -> String {
    format!(
        "host gpu[2] : {machine} {{ zone = \"{zone}\" }}\ncontrol_plane : managed\n\
            pool gpus {{ hosts = gpu, nodes {{ group = managed }} }}\n\
            pool services {{ hosts = gpu_twin, nodes {{ group = managed }} }}\n\
            system plain {{ instance_type = \"general\", vcpus = 32, memory = 128GiB }}\n\
            host gpu_twin[2] : plain {{ zone = \"{zone}\" }}\n"
    )
}

/// The fields of the cluster and the hosts, for each distribution and for existing clusters.
fn platforms() -> Vec<(String, String)> {
    let mut all = Vec::new();
    for name in ["kubeadm", "k3s", "rke2", "talos"] {
        all.push((format!("distribution = {name}, dns = 10.8.0.1"), HOSTS.to_owned()));
    }
    let openshift = "distribution = openshift, domain = \"example.com\", dns = 10.8.0.1, \
        pods { cidr = 10.128.0.0/14 }, services { cidr = 172.30.0.0/16 }";
    all.push((openshift.into(), HOSTS.into()));

    for (name, region, machine, zone) in [
        ("eks", "us-east-2", "p4d_24xlarge", "us-east-2a"),
        ("gke", "us-central1", "a3_ultragpu_8g", "us-central1-a"),
        ("aks", "westus3", "nd96isr_h100_v5", "1"),
    ] {
        all.push((format!("distribution = {name}, region = \"{region}\""), cloud(machine, zone)));
    }

    let selected = "host gpu[2] : hgx_h100_8u\n\
        pool gpus { hosts = gpu, selector = { \"example.com/type\" = \"h100\" } }\n";
    for existing in ["kubernetes, gpu_operator", "kubernetes, gpu_operator, namespaces"] {
        all.push((format!("existing = [{existing}]"), selected.into()));
    }
    all
}

const SIZE: &str = r#"image = "example.com/app:1", cpu = 8, memory = 64GiB"#;

/// One workload of each form.
fn forms() -> Vec<String> {
    let mut all = Vec::new();
    for form in ["jobset", "trainjob", "mpijob", "pytorchjob", "rayjob", "volcano"] {
        let program = if ["mpijob", "rayjob"].contains(&form) { "python" } else { "torchrun" };
        all.push(format!(
            "training {{ form = {form}, {SIZE}, nodes = 2, command = [\"{program}\", \"a.py\"]"
        ));
    }
    all.push(format!("batch {{ {SIZE}, gpus = 1"));
    all.push(format!("service {{ {SIZE}, replicas = 2, port http {{ number = 80 }}"));
    all.push("inference { model = qwen3_8b, replicas = 2".into());
    all.push("inference { model = qwen3_8b, nodes = 2, gpus = 8".into());
    all
}

/// Fields that a workload can also state.
const STATED: [&str; 7] = [
    "user = 1000",
    "grace = 2min",
    "ephemeral = 50GiB",
    "shm = 8GiB",
    "reaches { internet = false, networks = 10.99.0.0/24 }",
    "service_account = \"own\"",
    "env { A = \"b\" }",
];

/// A design for each platform and form, with a seeded choice of a queue and further fields.
fn designs() -> Vec<String> {
    let choices = (any::<bool>(), proptest::sample::subsequence(STATED.to_vec(), 0..=2));
    let mut runner = TestRunner::deterministic();

    let mut all = Vec::new();
    for (cluster, hosts) in platforms() {
        for form in forms() {
            let (has_queue, stated) = choices.new_tree(&mut runner).unwrap().current();
            let is_volcano = form.contains("volcano");
            let scheduler = if is_volcano { ", scheduler = volcano" } else { "" };
            let (queue, place) = match has_queue || is_volcano {
                true => ("queue team { pool = gpus }\n", "queue = team"),
                false => ("", "pool = gpus"),
            };

            all.push(format!(
                "use std\ncluster lab {{ kubernetes = \"1.35\", {cluster}{scheduler}, \
                    extras = [] }}\n{hosts}{queue}workload app : {form}\n{place}\n{}\n}}\n",
                stated.join("\n")
            ));
        }
    }
    all
}

/// A row of the table in the reference: what is generated, and the fields that cause it.
struct Kept {
    patterns: Vec<String>,
    causes: Vec<String>,
}

fn kept() -> Vec<Kept> {
    let page = std::fs::read_to_string("tests/EVIDENCE.md").unwrap();
    let section = page.split_once("## What stays without extras").unwrap().1;
    let code = |cell: &str| Vec::from_iter(cell.split('`').skip(1).step_by(2).map(str::to_owned));

    let rows = section.lines().filter(|line| line.starts_with("| `"));
    let cells = rows.map(|row| Vec::from_iter(row.split('|')));
    cells.map(|cells| Kept { patterns: code(cells[1]), causes: code(cells[2]) }).collect()
}

impl Kept {
    fn allows(&self, design: &str, generated: &str) -> bool {
        let words = Vec::from_iter(design.split(|c: char| !c.is_alphanumeric() && c != '_'));
        let matches = |pattern: &String| match pattern.strip_suffix('*') {
            Some(start) => generated.starts_with(start),
            None => generated == pattern || generated.starts_with(&format!("{pattern}.")),
        };

        self.patterns.iter().any(matches)
            && (self.causes.is_empty()
                || self.causes.iter().any(|cause| words.contains(&cause.as_str())))
    }
}

/// The paths of all values. An item of a list is named by its `name`.
fn paths(value: &Value, path: &str, all: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            fields.iter().for_each(|(key, inner)| paths(inner, &format!("{path}.{key}"), all));
        }
        Value::Array(list) if list.iter().any(|item| item["name"].is_string()) => {
            for item in list {
                match path {
                    ".containers" => paths(item, ".container", all),
                    _ => paths(item, &format!("{path}.{}", item["name"].as_str().unwrap()), all),
                }
            }
        }
        _ => drop(all.insert(path[1..].to_owned())),
    }
}

fn pod_fields(value: &Value, all: &mut BTreeSet<String>) {
    if value["spec"]["containers"].is_array() {
        paths(&value["spec"], "", all);
        paths(&value["metadata"], ".metadata", all);
        return;
    }

    let children = value.as_object().into_iter().flat_map(|fields| fields.values());
    children.chain(items(value)).for_each(|child| pod_fields(child, all));
}

/// The kinds, the pod fields of workloads, the add-ons and the top directories of a bundle.
fn generated(bundle: &StringMap) -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    for object in objects(bundle) {
        all.insert(object["kind"].as_str().unwrap().to_owned());
        if object["metadata"]["name"] == "app" {
            pod_fields(&object, &mut all);
        }
    }

    for path in bundle.keys() {
        all.extend(path.split_once('/').map(|(directory, _)| format!("{directory}/")));
    }
    for row in bundle["install/contents.tsv"].lines().map(|row| Vec::from_iter(row.split('\t'))) {
        if ["release", "remote", "overlay", "definitions"].contains(&row[0]) {
            all.insert(row[1].to_owned());
        }
    }
    all
}

#[test]
fn without_extras_everything_is_stated_or_needed() {
    let kept = kept();
    let mut unexplained = StringMap::new();

    for design in some(designs(), 20) {
        let bundle = built(&design);
        for name in generated(&bundle) {
            if !kept.iter().any(|row| row.allows(&design, &name)) {
                unexplained.entry(name).or_insert_with(|| design.clone());
            }
        }
    }
    assert!(unexplained.is_empty(), "{unexplained:#?}");
}

#[test]
fn listing_the_default_extras_changes_no_object() {
    for design in some(designs(), 8).into_iter().step_by(2) {
        let defaults = match design.contains("existing = [kubernetes") {
            // A queue isolates an existing namespace only on request.
            true if design.contains("namespaces]") && design.contains("queue team") => {
                "extras = [hardening, limits, tuning]".to_owned()
            }
            true => "extras = [network_policies, hardening, limits, tuning]".to_owned(),
            false => ALL.replace("monitoring, ", ""),
        };
        let [listed, unset] =
            [&*defaults, ""].map(|extras| built(&edited(&design, "extras = []", extras)));
        assert_eq!(objects(&listed), objects(&unset), "{design}");
    }
}

#[test]
fn each_extra_adds_its_own_objects() {
    let design = format!(
        "use std\ncluster lab {{ kubernetes = \"1.35\", extras = [] }}\n{HOSTS}queue team\n\
            workload app : service {{ queue = team, {SIZE}, replicas = 2
              port http {{ number = 80 }} }}"
    );
    let plain = generated(&built(&design));

    for (extra, expected) in [
        ("network_policies", "NetworkPolicy"),
        ("hardening", "ServiceAccount"),
        ("limits", "container.resources.limits.ephemeral-storage"),
        ("priorities", "PriorityClass"),
        ("monitoring", "kube-prometheus-stack"),
        ("tuning", "PodDisruptionBudget"),
        ("acceptance", "acceptance/"),
        ("users", "RoleBinding"),
    ] {
        let with =
            generated(&built(&edited(&design, "extras = []", &format!("extras = [{extra}]"))));
        assert!(with.contains(expected) && !plain.contains(expected), "{extra}");
        assert!(with.is_superset(&plain), "{extra}: {:?}", plain.difference(&with));
    }
}

#[test]
fn login_keeps_every_protection_of_a_queue() {
    let design = format!(
        "use std\ncluster lab {{ kubernetes = \"1.36\", login {{}}, extras = [] }}\n{HOSTS}\
            queue a {{ gpus = 8 }}\nqueue b {{ gpus = 8 }}"
    );
    let [plain, full] =
        ["extras = []", ALL].map(|extras| built(&edited(&design, "extras = []", extras)));

    for kind in ["NetworkPolicy", "CiliumNetworkPolicy", "ResourceQuota", "Role", "RoleBinding"] {
        let of_queues = |bundle| {
            let mut all = of_kind(bundle, kind);
            all.retain(|object| {
                ["a", "b"].iter().any(|name| object["metadata"]["namespace"] == *name)
            });
            all
        };
        assert!(!of_queues(&plain).is_empty(), "{kind}");
        assert_eq!(of_queues(&plain), of_queues(&full), "{kind}");
    }
    assert_eq!(plain["kubernetes/namespaces/a.yaml"], full["kubernetes/namespaces/a.yaml"]);

    let policies = |bundle| of_kind(bundle, "ValidatingAdmissionPolicyBinding");
    assert_eq!(policies(&plain), policies(&full));
}

#[test]
fn a_protection_isolates_only_its_own_pods_and_direction() {
    let service = |name: &str, rest: &str| {
        format!("workload {name} : service {{ namespace = \"vision\", {SIZE}, {rest} }}\n")
    };
    let design = TENANT.to_owned()
        + &service("open", "port http { number = 80 }")
        + &service("guarded", "port http { number = 80, namespaces = [\"lab\"] }")
        + &service("offline", "reaches { internet = false }");

    let mut isolated = BTreeSet::new();
    for policy in of_kind(&built(&design), "NetworkPolicy") {
        let selector = &policy["spec"]["podSelector"];
        let name = match &selector["matchLabels"]["app.kubernetes.io/name"] {
            Value::Null => selector["matchExpressions"][0]["values"].to_string(),
            name => format!("[{name}]"),
        };
        isolated.insert(format!("{} {name}", policy["spec"]["policyTypes"]));
    }

    let expected = [r#"["Egress"] ["offline"]"#, r#"["Ingress"] ["guarded"]"#];
    assert!(isolated.iter().eq(expected), "{isolated:?}");
    assert_eq!(checks(&design), ["added-allow-rules"]);
}

#[test]
fn the_protection_of_one_workload_keeps_no_other_from_its_model() {
    let design = edited(TENANT, "  gpus      = 1\n", "  gpus = 1, reaches { internet = false }\n")
        + "workload chat : inference { model = qwen3_8b, namespace = \"vision\" }";
    assert_eq!(reported(&checked(&project(&design))), [""; 0]);
}

#[test]
fn servers_are_packed_only_if_a_pod_needs_the_room() {
    for (hosts, is_packed) in [("gpu[12]", false), ("gpu[2]", true)] {
        let design = edited(&edited(TENANT, "gpu[12]", hosts), "gpus      = 1", "gpus = 8")
            + &format!(
                "workload app : service {{ namespace = \"vision\", {SIZE}, gpus = 1, \
                replicas = 4 }}"
            );
        let pod = &of_kind(&built(&design), "Deployment")[0]["spec"]["template"]["spec"];
        assert_eq!(pod["affinity"].is_object(), is_packed, "{hosts}");
    }
}

#[test]
fn an_autoscaler_gets_prometheus_without_alerts() {
    let design = format!(
        "use std\ncluster lab {{ kubernetes = \"1.35\", extras = [] }}\n{HOSTS}\
            workload app : inference {{ model = qwen3_8b\n\
            autoscale {{ min = 1, max = 2, metric = queue_depth, target = 4 }} }}"
    );
    let all = generated(&built(&design));

    assert!(all.contains("kube-prometheus-stack") && all.contains("PodMonitor"));
    assert!(!all.contains("PrometheusRule"));
}

#[test]
fn an_existing_cluster_gets_one_warning_about_its_additions() {
    let with = |extras: &str| edited(TENANT, "extras     = []", extras);

    assert_eq!(checks(&with("")), ["added-allow-rules"]);
    assert_eq!(checks(&with("extras = [network_policies]")), ["added-allow-rules"]);
    assert_eq!(checks(&with("extras = [priorities]")), ["no-preemption"]);
    assert_eq!(checks(&with("extras = [hardening, limits, tuning]")), [""; 0]);
    assert_eq!(
        checks(&format!("use std\ncluster lab {{ kubernetes = \"1.35\" }}\n{HOSTS}")),
        [""; 0]
    );
}

#[test]
fn no_fix_removes_the_extras() {
    let design = edited(TENANT, "  extras     = []\n", "");
    let dir = directory(&[("cluster.aic", &design)]);

    aic(dir.path(), &["check", "--fix=all"]);
    assert_eq!(std::fs::read_to_string(dir.path().join("cluster.aic")).unwrap(), design);
}
