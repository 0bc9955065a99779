//! Declarations from data, logins, `aic job` and the explanation of pending pods.

use crate::common::{aic, assert_findings, directory, findings};

const LAB: &str = include_str!("../data/review/university/cluster.aic");

fn lab(design: &str, students: &str) -> tempfile::TempDir {
    directory(&[("cluster.aic", design), ("students.csv", students)])
}

#[test]
fn removing_a_student_changes_no_other() {
    assert!(LAB.lines().count() < 60);
    let dir = lab(LAB, "name,gpus\nann,1\nBob.Ray,2\ncy,1\n");
    assert_eq!(aic(dir.path(), &["build", "--deny-warnings"]).0, 0);
    let diff = |students: &str| {
        std::fs::write(dir.path().join("students.csv"), students).unwrap();
        aic(dir.path(), &["diff", "build", "cluster.aic"])
    };
    let (code, out, _) = diff("\u{feff}GPUs;Name\r\n1;cy\r\n\"2\"; Bob.Ray\r\n1;ann\r\n;\r\n");
    assert!(code == 0 && out.contains("not affected") && !out.contains("ann/"), "{out}");
    let (code, out, _) = diff("name,gpus\nann,1\ncy,1\n");
    assert!(code == 1 && out.contains("bob-ray/home-bob-ray") && !out.contains("home-cy"), "{out}");
}

#[test]
fn a_bad_entry_is_an_error_at_its_cell() {
    for (rows, message) in [
        ("ann,1\nAnn,1", "queue `ann` is declared twice"),
        ("ann,1\nzoë,1", "`zoë` is not a valid queue name"),
        ("ann,1\n,1", "`` is not a valid queue name"),
        ("ann,1\nbob,many", "`many` is not a valid Int"),
        ("ann,1\nbob,1,5", "this cell has no column"),
    ] {
        let (code, _, errors) = aic(lab(LAB, &format!("name,gpus\n{rows}\n")).path(), &["check"]);
        assert!(
            code == 1 && errors.contains(message) && errors.contains("students.csv:"),
            "{errors}"
        );
    }
}

#[test]
fn a_row_of_data_is_not_read_as_the_header() {
    let (code, _, errors) = aic(lab(LAB, "ann,1\n").path(), &["check"]);
    assert!(code == 1 && errors.contains("not column names"), "{errors}");
}

#[test]
fn a_title_above_the_header_is_skipped() {
    for title in ["sep=,\n", "Winter term,\n,\n", "Winter term\n"] {
        let dir = lab(LAB, &format!("{title}name,gpus\nann,1\n"));
        assert_eq!(aic(dir.path(), &["job", "notebook-ann"]).0, 0, "{title}");
    }
}

#[test]
fn rows_of_data_are_not_skipped_as_titles() {
    for rows in ["name\nann\nbob,x\n", "name\nbob,x\n", "ann\nbob\nname,gpus\ncy,1\n"] {
        let (code, _, errors) = aic(lab(LAB, rows).path(), &["check"]);
        assert!(code == 1 && errors.contains("this cell has no column"), "{rows}: {errors}");
    }
}

#[test]
fn an_array_keeps_its_claims_when_its_indexes_become_names() {
    let head = LAB.split("for student").next().unwrap();
    let job = "image = \"a:1\", cpu = 1, memory = 1GiB, replicas = 0";
    let array = format!(
        "{head}queue s[2] {{ gpus = 1 }}\nvolume home[2] {{ storage = files, size = 1GB, access = \
            read_write_many }}\n\
        workload w[2] : batch {{ {job}, queue = s[index], mount {{ volume = home[index], path = \
        \"/a\" }} }}\n"
    );
    let named = format!(
        "{head}for id in [\"1\", \"0\"] {{\nqueue \"s-{{id}}\" {{ gpus = 1 }}\n\
        volume \"home-{{id}}\" {{ storage = files, size = 1GB, access = read_write_many }}\n\
        workload \"w-{{id}}\" : batch {{ {job}, queue = \"s-{{id}}\"\n\
        mount {{ volume = \"home-{{id}}\", path = \"/a\" }} }} }}\n"
    );
    let dir = directory(&[("old.aic", &array), ("cluster.aic", &named)]);
    let (code, out, errors) = aic(dir.path(), &["diff", "old.aic", "cluster.aic"]);
    assert!(code == 0 && out.contains("not affected"), "{out}{errors}");
}

#[test]
#[ignore = "slow"]
fn a_job_gets_a_name_from_its_content_and_keeps_the_bundles_account() {
    let design = format!(
        "{LAB}param lr : String = \"1\"\nworkload train : training {{ queue = ann, replicas = 0, \
        image = \"a:1\", nodes = 1, gpus = 1, cpu = 1, memory = 4GiB, args = [lr] }}\n\
        patch p {{ target = \"JobSet/train\", merge {{ metadata {{ labels {{ own = \"x\" }} }} }} \
        }}\n"
    );
    let dir = lab(&design, "name,gpus\nann,1\n");
    let job = |options: &[&str]| aic(dir.path(), &[&["job", "train"], options].concat());
    let ((_, first, errors), (_, second, _)) =
        (job(&["--set", "lr=1e-4"]), job(&["--set", "lr=adam"]));
    let name = |text: &str| {
        text.lines().find(|line| line.starts_with("  name: train-")).map(str::to_owned)
    };
    assert!(name(&first).is_some() && name(&first) != name(&second), "{first}{errors}");
    for text in ["1e-4", "serviceAccountName: train\n", "app.kubernetes.io/name: train\n", "own: x"]
    {
        assert!(first.contains(text) && !first.contains("kind: ServiceAccount"), "{text}: {first}");
    }
    assert!(job(&["--name", "mine"]).1.contains("  name: mine\n"));
    assert_eq!([job(&["--name", "My Job"]).0, aic(dir.path(), &["job", "chat"]).0], [2, 2]);
    aic(dir.path(), &["build"]);
    let exists = |path: &str| dir.path().join("build").join(path).exists();
    assert!(exists("users/ann/train.yaml") && exists("users/ann/README.md"));
}

#[test]
fn a_template_that_exceeds_its_quota_is_not_printed() {
    let dir = lab(LAB, "name,gpus\nann,1\nbob,0\n");
    assert_eq!(aic(dir.path(), &["job", "notebook-ann"]).0, 0);
    let (code, out, errors) = aic(dir.path(), &["job", "notebook-bob"]);
    assert!(code == 2 && out.is_empty() && errors.contains("allows at most 0"), "{errors}");
}

#[test]
fn why_and_trace_follow_a_computed_name() {
    let dir = lab(LAB, "name,gpus\nann,1\nbob,2\n");
    let (_, out, _) = aic(dir.path(), &["why", "ClusterQueue/bob.spec.resourceGroups"]);
    assert!(out.contains("students.csv:3  bob,2") && !out.contains("ann"), "{out}");
    let (_, out, errors) = aic(dir.path(), &["trace", "notebook-bob"]);
    assert!(out.contains("Job notebook-bob"), "{out}{errors}");
}

#[test]
fn names_from_a_token_have_a_prefix() {
    let design = LAB.replace("login {}", "login { issuer = \"https://login.example.com\" }");
    let design = design.replace("dns =", "distribution = k3s, pods { cni = cilium }, dns =");
    let design = format!("{design}queue staff {{ gpus = 1, groups = [\"system:masters\"] }}\n");
    let dir = lab(&design, "name,gpus\n");
    let c = aic::compile(
        &aic::internal::disk::Disk { root: dir.path().into() },
        "cluster.aic",
        Default::default(),
    );
    let all = String::from_iter(crate::common::build_bundle(&c).into_values());
    for text in ["oidc-groups-prefix=oidc:", "oidc:system:masters", "WHEN_UNPRIVILEGED"] {
        assert!(all.contains(text), "{text}");
    }
    let plain = lab(&design.replace("https://login", "http://login"), "name,gpus\n");
    assert!(aic(plain.path(), &["check"]).2.contains("refuse the OIDC settings"));
}

#[test]
fn a_waiting_job_respects_borrowing_and_lending_limits() {
    let object = |kind: &str, name: &str, rest: &str| {
        format!(
            "---\n{{apiVersion: kueue.x-k8s.io/v1beta2, kind: {kind},\n\
            metadata: {{name: {name}, uid: a{}}}, {rest}}}\n",
            if kind == "ClusterQueue" { "" } else { ", namespace: n1" }
        )
    };
    let queue = |name: &str, limits: &str| {
        let quota = format!("[{{name: f, resources: [{{name: cpu, nominalQuota: 4, {limits}}}]}}]");
        let groups = format!("[{{coveredResources: [cpu], flavors: {quota}}}]");
        object("ClusterQueue", name, &format!("spec: {{cohortName: c, resourceGroups: {groups}}}"))
    };
    let job = |name: &str, cpu: &str, admitted: &str| {
        let pod = format!(
            "{{spec: {{containers: [{{name: c, resources: {{requests: {{cpu: {cpu}}}}}}}]}}}}"
        );
        let usage = format!("[{{flavors: {{cpu: f}}, resourceUsage: {{cpu: {cpu}}}}}]");
        let status = format!(
            "admission: {{clusterQueue: {admitted}, podSetAssignments: {usage}}},\n\
            conditions: [{{type: Admitted, status: \"True\"}}]"
        );
        let status = if admitted.is_empty() { "" } else { &status };
        let spec = format!("queueName: q, podSets: [{{count: 1, template: {pod}}}]");
        object("Workload", name, &format!("spec: {{{spec}}}, status: {{{status}}}"))
    };
    let dump = queue("a", "borrowingLimit: 3")
        + &queue("b", "lendingLimit: 2")
        + &object("LocalQueue", "q", "spec: {clusterQueue: a}")
        + &job("small", "500m", "a")
        + &job("other", "3", "b");
    for (cpu, expected) in
        [("7", "at most 6"), ("5", "is used by `n1/small`"), ("5500m", "by `n1/other`")]
    {
        let text = dump.clone() + &job("mine", cpu, "");
        let found = findings(directory(&[("a.yaml", &text)]).path(), &["check", "a.yaml"]);
        assert!(found.iter().any(|line| line.contains(expected)), "{found:?}");
    }
}

#[test]
fn a_pending_pod_gets_its_cause() {
    let node = |name: &str, spec: &str| {
        format!(
            "---\n{{apiVersion: v1, kind: Node, metadata: {{name: {name}}}, spec: {{{spec}}},\n\
            status: {{allocatable: {{nvidia.com/gpu: 8}}}}}}\n"
        )
    };
    let pod = |name: &str, gpus: u8, spec: &str| {
        format!(
            "---\n{{apiVersion: v1, kind: Pod, metadata: {{name: {name}, namespace: n1, uid: a}},\n\
            spec: {{containers: [{{name: c, image: a, resources: {{limits: {{nvidia.com/gpu: \
            {gpus}}}}}}}], {spec}}}, status: {{phase: Pending}}}}\n"
        )
    };
    let pods = pod("other", 6, "nodeName: b") + &pod("mine", 4, "") + &pod("huge", 9, "");
    let check = |text: &str| findings(directory(&[("a.yaml", text)]).path(), &["check", "a.yaml"]);
    assert_findings(
        &check(&(node("a", "unschedulable: true") + &node("b", "") + &pods)),
        &[
            "`n1/huge` can never run: no node is large enough",
            "must wait: node `a` is cordoned, and the nvidia.com/gpu of node `b` is held by \
                `n1/other`",
        ],
    );
    assert_findings(&check(&pods), &["not checked why", "not checked why"]);
}

#[test]
fn a_student_reaches_the_gateways_pods_but_not_the_file_server() {
    let dir = lab(LAB, "name,gpus\nann,1\n");
    assert_eq!(aic(dir.path(), &["build"]).0, 0);
    let read = |path: &str| std::fs::read_to_string(dir.path().join("build").join(path)).unwrap();
    let peers = egress_peers(&read("kubernetes/policy/ann.yaml"));
    assert!(allows(&peers, "10.12.0.200") && !allows(&peers, "10.12.0.11"));
    let is_gateway = |peer: &serde_json::Value| {
        peer["namespaceSelector"]["matchLabels"]["kubernetes.io/metadata.name"] == "aic-gateways"
            && peer["podSelector"]["matchLabels"]["gateway.networking.k8s.io/gateway-name"]
                == "campus"
    };
    assert!(peers.iter().any(is_gateway));
    let page = read("users/ann/README.md");
    for text in ["https://llm.lab.example.edu", "runtimeClassName: nvidia-gpus", "localhost:8888"] {
        assert!(page.contains(text), "{page}");
    }
}

#[test]
fn a_name_that_would_grant_more_rights_is_reported() {
    for (name, message) in [
        ("kube-system", "system namespace `kube-system`"),
        ("monitoring", "system namespace `monitoring`"),
        ("ann-admins", "administrators of queue `ann`"),
    ] {
        let dir = lab(LAB, &format!("name,gpus\nann,1\n{name},1\n"));
        assert!(
            findings(dir.path(), &["check"]).iter().any(|line| line.contains(message)),
            "{name}"
        );
    }
}

const SHARED: &str = r#"use std
cluster shared { kubernetes = "1.36", existing = [kubernetes, gpu_operator] }
host g[2] : dgx_h100
pool gpus { hosts = g, selector = { "example.com/gpu" = "h100" }, taints { key = "gpu" } }
"#;

#[test]
fn a_job_for_a_foreign_queue_needs_nothing_from_the_bundle() {
    let design = format!(
        "{SHARED}workload ft : batch {{ namespace = \"ml\", image = \"a:1\", gpus = 2, cpu = 1, \
        memory = 4GiB, labels {{ \"kueue.x-k8s.io/queue-name\" = \"main\" }} }}\n"
    );
    let dir = directory(&[("cluster.aic", &design), ("plain.aic", SHARED)]);
    let (_, job, errors) = aic(dir.path(), &["job", "ft"]);
    let (head, spec) = job.split_once("\nspec:").expect(&errors);
    assert!(head.contains("queue-name: main") && !spec.contains("serviceAccountName"), "{job}");
    assert!(!spec.contains("priorityClassName"), "{job}");
    for text in ["runtimeClassName: nvidia\n", "example.com/gpu: h100", "key: gpu"] {
        assert!(spec.contains(text), "{job}");
    }
    std::fs::write(dir.path().join("job.yaml"), job).unwrap();
    let found = findings(dir.path(), &["check", "job.yaml", "--design", "plain.aic"]);
    assert!(!found.iter().any(|line| line.starts_with("error")), "{found:?}");
    assert!(found.iter().any(|line| line.starts_with("advice AIC1604 LocalQueue")), "{found:?}");
}

#[test]
fn a_live_comparison_names_what_the_bundle_would_add_or_take_over() {
    let object = |api: &str, kind: &str, place: &str| {
        format!("---\n{{ apiVersion: {api}, kind: {kind}, metadata: {{ {place} }}, spec: {{}} }}\n")
    };
    let dump = object("v1", "Namespace", "name: default")
        + &object("node.k8s.io/v1", "RuntimeClass", "name: nvidia")
        + &object("kueue.x-k8s.io/v1beta2", "LocalQueue", "name: main, namespace: main");
    let design = format!("{SHARED}queue main {{ pool = gpus, gpus = 8 }}\n");
    let dir = directory(&[("cluster.aic", &design), ("dump.yaml", &dump)]);
    let (_, out, errors) = aic(dir.path(), &["diff", "--live", "dump.yaml"]);
    assert!(out.contains("`install.sh` stops") && !out.contains("delete"), "{out}{errors}");
    assert!(out.contains("would add") && out.contains("nvidia-gpus"), "{out}");
}

#[test]
fn a_job_has_the_patches_of_the_bundle() {
    let design = crate::rules::spellings::LAB.to_owned()
        + r#"
workload train : batch { image = "a:1", gpus = 1, cpu = 4, memory = 16GiB }
patch by_file {
  target = "kubernetes/workloads/train/job.yaml", kind = "Job"
  merge { spec { "activeDeadlineSeconds" = 777 } }
}
patch by_name {
  target = "Job/train"
  merge { metadata { annotations { "app.kubernetes.io/name" = "chat" } } }
}"#;
    let dir = lab(&design, "");
    let (code, out, err) = aic(dir.path(), &["job", "train", "--name", "t"]);
    assert_eq!(code, 0, "{err}");

    let job: serde_json::Value = serde_saphyr::from_str(&out).unwrap();
    assert_eq!(job["metadata"]["name"], "t");
    assert_eq!(job["metadata"]["annotations"]["app.kubernetes.io/name"], "chat");
    assert_eq!(job["spec"]["activeDeadlineSeconds"], 777);
    assert_eq!(job["spec"]["template"]["spec"]["serviceAccountName"], "train");
    assert_eq!(job["spec"]["template"]["metadata"]["labels"]["app.kubernetes.io/name"], "train");
}

/// The peers that the NetworkPolicies in a file allow. All pods must be limited to them.
fn egress_peers(file: &str) -> Vec<serde_json::Value> {
    let mut is_isolated = false;
    let mut peers = Vec::new();
    for document in file.split("\n---\n") {
        let policy: serde_json::Value = serde_saphyr::from_str(document).unwrap();
        if policy["kind"] != "NetworkPolicy" {
            continue;
        }

        let spec = &policy["spec"];
        is_isolated |= spec["podSelector"].as_object().unwrap().is_empty()
            && spec["policyTypes"].as_array().unwrap().contains(&"Egress".into());
        for rule in spec["egress"].as_array().into_iter().flatten() {
            let to = rule["to"].as_array().filter(|to| !to.is_empty());
            peers.extend(to.expect("a rule without peers allows everything").clone());
        }
    }
    assert!(is_isolated);
    peers
}

fn allows(peers: &[serde_json::Value], address: &str) -> bool {
    let address: std::net::IpAddr = address.parse().unwrap();
    let covers = |cidr: &serde_json::Value| {
        cidr.as_str().unwrap().parse::<ipnet::IpNet>().unwrap().contains(&address)
    };
    let mut blocks = peers.iter().filter_map(|peer| peer.get("ipBlock"));
    blocks.any(|block| {
        covers(&block["cidr"]) && !block["except"].as_array().into_iter().flatten().any(covers)
    })
}
