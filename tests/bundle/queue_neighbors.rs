//! What a queue shares with the workloads beside it, and the helps that lead to queues.

use aic::internal::base::Severity;

use crate::common::*;

const LAB: &str = r#"use std
cluster lab { kubernetes = "1.36", dns = 192.168.1.1 }
host head : server_1u
host node[3] : server_2u { gpu = l40s, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = head }
pool gpus { hosts = node }
storage nas : nfs { server = "192.168.1.250:/export", capacity = 9TB }
volume whole { storage = nas, size = 1TB, access = read_write_many, existing = "." }
"#;

const JOB: &str = r#"image = "example.com/job:1", gpus = 1, cpu = 1, memory = 8GiB"#;

fn with_job(fields: &str) -> StringMap {
    project(&format!(
        "{LAB}queue students {{ gpus = 6 }}\nworkload job : batch {{ {JOB}, {fields} }}"
    ))
}

fn finding(files: &StringMap, code: &str) -> Option<aic::internal::base::Diagnostic> {
    checked(files).diagnostics.into_iter().find(|found| found.code == code)
}

#[test]
fn nothing_private_enters_a_namespace_with_roles_by_default() {
    for private in [
        r#"secret { name = "db" }"#,
        r#"pull_secrets = ["registry"]"#,
        r#"service_account = "cleaner""#,
        "reaches { networks = 10.9.0.0/24 }",
        r#"pod { imagePullSecrets = [{ name = "registry" }] }"#,
        r#"mount { volume = whole, path = "/all" }"#,
    ] {
        let files = with_job(private);
        let found = finding(&files, "AIC1117").expect(private);

        let [apart, joined] = &found.fixes[..] else { panic!("{found:?}") };
        for (fix, namespace) in [(apart, "job"), (joined, "students")] {
            let bundle = build_bundle(&checked(&edits::apply(&files, &checked(&files), fix)));
            let job = &documents(&bundle, "kubernetes/workloads/job/job.yaml")[0];
            assert_eq!(job["metadata"]["namespace"], namespace, "{private}");
        }
    }
}

#[test]
fn other_jobs_stay_in_the_only_queue() {
    let without_roles = ("dns =", "extras = [], dns =");
    let shared = ("existing = \".\"", "existing = \".\", namespaces = [\"students\"]");
    for files in [
        with_job("args = [\"--fast\"]"),
        with_edits(&with_job(r#"secret { name = "db" }"#), &[without_roles]),
        with_edits(&with_job(r#"mount { volume = whole, path = "/all" }"#), &[shared]),
    ] {
        let bundle = build_bundle(&checked(&files));
        let job = &documents(&bundle, "kubernetes/workloads/job/job.yaml")[0];
        assert_eq!(job["metadata"]["namespace"], "students");
    }
}

#[test]
fn the_first_page_has_kueues_timeouts_and_an_edit_that_changes_them() {
    let files = with_job("args = []");
    let page = build_file(&checked(&files), "README.md");
    let row = page.lines().find(|line| line.starts_with("| Unready jobs")).expect(&page);
    assert!(row.contains("after 15m") && row.contains("after 30m"), "{row}");

    let edit = row.split('`').nth(1).unwrap();
    let changed = checked(&project(&format!("{}\n{edit}", files["cluster.aic"])));
    assert_eq!(reported(&changed), reported(&checked(&files)));

    let bundle = build_bundle(&changed);
    let values = &bundle["install/kueue/values.yaml"];
    assert!(values.contains("timeout: 2h") && values.contains("recoveryTimeout: 2h"), "{values}");
    assert!(!bundle["README.md"].contains("Unready jobs"));
}

#[test]
fn the_help_for_a_gang_ends_its_warning() {
    let job = format!("workload job : training {{ {JOB}, nodes = 2 }}");
    let help = |design: &str| finding(&project(design), "AIC1105").and_then(|found| found.help);

    let design = format!("{LAB}{job}");
    assert!(help(&design).unwrap().starts_with("declare `queue jobs { pool = gpus }`"));
    let queued = edited(&design, "nodes = 2", "nodes = 2, queue = jobs");
    assert_eq!(help(&format!("{queued}\nqueue jobs {{ pool = gpus }}")), None);

    let plain = edited(&design, "dns =", "scheduler = kube, dns =");
    assert!(help(&plain).unwrap().starts_with("set the cluster's `scheduler`"));
}

#[test]
fn a_queue_without_a_lender_is_told_to_get_one() {
    let borrower = format!("{LAB}queue guest {{ gpus = 0, borrow = 4, cohort = \"all\" }}");
    let help = finding(&project(&borrower), "AIC1102").unwrap().help.unwrap();
    assert!(help.starts_with("declare a queue that owns the GPUs"), "{help}");

    let owner = format!("{borrower}\nqueue owner {{ gpus = 6, cohort = \"all\" }}");
    assert!(finding(&project(&owner), "AIC1102").is_none());
}

#[test]
fn the_sites_gateway_and_an_unused_traefik_get_their_fix() {
    let route = "{ apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, \
        metadata: { name: r }, spec: { parentRefs: [{ name: main, namespace: edge }] } }";
    let gateway = r#"gateway edge { controller = site, class = "edge/main" }
        workload routes : manifest { file = "route.yaml" }"#;
    let files = with_file(&project(&format!("{LAB}{gateway}")), "route.yaml", route);
    assert!(finding(&files, "AIC1604").unwrap().help.unwrap().contains("`gateway_api`"));

    let existing = with_edits(&files, &[("dns =", "existing = [gateway_api], dns =")]);
    assert!(finding(&existing, "AIC1604").is_none());

    let traefik = finding(&project(&format!("{LAB}addon traefik {{}}")), "AIC1410").unwrap();
    assert!(traefik.message.contains("is not used by this design"), "{}", traefik.message);
}

/// The names of the objects of a kind, with their namespaces.
fn all_of(bundle: &StringMap, kind: &str) -> Vec<String> {
    let mut names = Vec::new();
    for path in bundle.keys().filter(|it| it.starts_with("kubernetes/") && it.ends_with(".yaml")) {
        for object in documents(bundle, path).iter().filter(|object| object["kind"] == kind) {
            let [namespace, name] = ["namespace", "name"].map(|key| &object["metadata"][key]);
            names.push(format!("{}/{}", namespace.as_str().unwrap_or(""), name.as_str().unwrap()));
        }
    }
    names.sort();
    names
}

fn with_list(scheduler: &str, namespaces: &str) -> StringMap {
    let design = format!(
        "{LAB}queue both {{ gpus = 6, namespace = {namespaces} }}\n\
        workload first : batch {{ {JOB} }}\n\
        workload second : batch {{ {JOB}, namespace = \"speech\" }}"
    );
    with_edits(&project(&design), &[("dns =", &format!("scheduler = {scheduler}, dns ="))])
}

#[test]
fn the_namespaces_of_a_list_share_one_quota() {
    for (scheduler, kind) in [("kueue", "ClusterQueue"), ("volcano", "Queue"), ("kai", "Queue")] {
        let files = with_list(scheduler, r#"["vision", "speech", "vision"]"#);
        let bundle = build_bundle(&checked(&files));

        assert!(all_of(&bundle, kind).contains(&"/both".into()), "{scheduler}");
        assert_eq!(all_of(&bundle, "Job"), ["speech/second", "vision/first"]);
        assert_eq!(
            all_of(&bundle, "RoleBinding"),
            ["speech/both-admin", "speech/both-user", "vision/both-admin", "vision/both-user"]
        );
        // A limit on GPUs in each namespace would not be shared.
        for namespace in ["speech", "vision"] {
            let policies = &bundle[&format!("kubernetes/policy/{namespace}.yaml")];
            assert!(!policies.contains("requests.nvidia.com/gpu"), "{scheduler}");
        }
    }
}

#[test]
fn a_list_needs_a_name_and_a_scheduler_that_shares_quota() {
    assert!(finding(&with_list("kube", r#"["vision", "speech"]"#), "AIC1108").is_some());
    assert!(finding(&with_list("kube", r#"["speech"]"#), "AIC1108").is_none());
    assert!(finding(&with_list("kueue", "[]"), "AIC0202").is_some());
}

#[test]
fn a_single_namespace_is_still_read_as_a_string() {
    let files = with_edits(
        &with_list("kueue", r#""vision""#),
        &[(r#"namespace = "speech""#, r#"namespace = "{both.namespace}-two""#)],
    );
    assert!(all_of(&build_bundle(&checked(&files)), "Job").contains(&"vision-two/second".into()));
}

const LAYER: &str = r#"use std
cluster research { kubernetes = "1.36", scheduler = kueue }
host node[2] : server_2u { gpu = l40s, gpus = 2 }
pool gpus { hosts = node }
queue everyone { gpus = 4, namespace = "vision" }
"#;

/// The kinds of the objects that are in the namespace `vision`, or that select it.
fn kinds_for_vision(files: &StringMap) -> Vec<String> {
    let bundle = build_bundle(&checked(files));
    let mut kinds = std::collections::BTreeSet::new();
    for path in bundle.keys().filter(|it| it.starts_with("kubernetes/") && it.ends_with(".yaml")) {
        for object in documents(&bundle, path) {
            if object["kind"] != "Kustomization" && object.to_string().contains("vision") {
                kinds.extend(object["kind"].as_str().map(str::to_owned));
            }
        }
    }
    Vec::from_iter(kinds)
}

#[test]
fn a_queue_without_roles_adds_only_its_schedulers_objects_to_an_existing_namespace() {
    for (scheduler, kinds) in [
        ("kueue", &["ClusterQueue", "LocalQueue"][..]),
        ("volcano", &[]),
        ("kai", &[]),
        ("kube", &["ResourceQuota"]),
    ] {
        let files = with_edits(&project(LAYER), &[("kueue", scheduler)]);
        assert_eq!(kinds_for_vision(&files), kinds, "{scheduler}");

        let page = build_file(&checked(&files), "README.md");
        assert_eq!(page.contains("can be bypassed in `vision`"), scheduler != "kube", "{page}");
        assert_eq!(finding(&files, "AIC1115").is_some(), scheduler == "kube");
    }

    let bundle = build_bundle(&checked(&project(LAYER)));
    assert_eq!(all_of(&bundle, "LocalQueue"), ["vision/everyone"]);
}

#[test]
fn whoever_gets_a_role_stays_under_the_quota() {
    let files = with_edits(&project(LAYER), &[("scheduler", "extras = [users], scheduler")]);
    assert!(kinds_for_vision(&files).contains(&"ValidatingAdmissionPolicy".into()));
    assert!(!build_file(&checked(&files), "README.md").contains("can be bypassed"));
}

#[test]
fn the_quota_on_claims_comes_only_with_roles() {
    let without_roles =
        with_edits(&with_job("args = []"), &[("dns =", "extras = [limits], dns =")]);
    for (files, has_quota) in [(with_job("args = []"), true), (without_roles, false)] {
        let quotas = all_of(&build_bundle(&checked(&files)), "ResourceQuota");
        assert_eq!(quotas.contains(&"students/claims".into()), has_quota);
    }
}

/// Whether a rule for internet access in the namespace `students` includes the port.
fn is_open(files: &StringMap, protocol: &str, port: i64) -> bool {
    let policies = documents(&build_bundle(&checked(files)), "kubernetes/policy/students.yaml");
    let outside = policies.iter().find(|it| it["metadata"]["name"] == "allow-outside").unwrap();
    let ports = items(&outside["spec"]["egress"][0]["ports"]);
    ports.is_empty()
        || ports.iter().any(|range| {
            let [first, last] = ["port", "endPort"].map(|key| range[key].as_i64().unwrap());
            range["protocol"] == protocol && (first..=last).contains(&port)
        })
}

#[test]
fn a_member_reaches_no_file_port_of_a_server_that_has_only_a_name() {
    let files = with_edits(&with_job("args = []"), &[("192.168.1.250", "nas.example.com")]);
    for port in [111, 139, 445, 988, 2049, 20048, 20049] {
        assert!(!is_open(&files, "TCP", port), "{port}");
    }
    assert!(!is_open(&files, "UDP", 2049));
    for port in [1, 22, 80, 443, 444, 446, 2048, 2050, 5432, 8003, 65535] {
        assert!(is_open(&files, "TCP", port), "{port}");
    }

    let moved = with_edits(&files, &[("9TB", r#"9TB, options = ["port=12049,mountport=65535"]"#)]);
    assert!(!is_open(&moved, "TCP", 12049) && is_open(&moved, "TCP", 12050));

    let without_roles = with_edits(&files, &[("dns =", "extras = [network_policies], dns =")]);
    assert!(is_open(&without_roles, "TCP", 2049));
}

#[test]
fn reaches_opens_all_ports_of_the_addresses_that_it_names() {
    let reaches = ("gpus = 6", "gpus = 6, reaches { networks = 10.9.0.7/32 }");
    let bundle = build_bundle(&checked(&with_edits(&with_job("args = []"), &[reaches])));
    assert!(bundle["network/flows.csv"].contains("range 10.9.0.7/32,all,reaches"));
}

#[test]
fn a_file_server_beside_roles_needs_a_cni_plugin_that_filters_from_the_start() {
    for (settings, is_refused) in [
        ("distribution = k3s", true),
        ("distribution = k3s, pods { cni = cilium }", false),
        ("distribution = k3s, extras = [network_policies]", false),
    ] {
        let files = with_edits(&with_job("args = []"), &[("dns =", &format!("{settings}, dns ="))]);
        let all = checked(&files).diagnostics;
        let found = all.iter().find(|found| found.message.contains("outside a mount"));
        assert_eq!(
            found.is_some_and(|it| it.severity == Severity::Error),
            is_refused,
            "{settings}"
        );
    }
}

#[test]
fn a_manifests_secret_needs_the_queue_too() {
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: { name: db, namespace: students }\n";
    for (fields, is_refused) in [("", true), (", queue = students", false)] {
        let design = format!(
            "{LAB}queue students {{ gpus = 6 }}\n\
            workload db : manifest {{ file = \"db.yaml\"{fields} }}"
        );
        let files = with_file(&project(&design), "db.yaml", secret);
        assert_eq!(finding(&files, "AIC1117").is_some(), is_refused, "{fields}");
    }
}

const PROJECTS: &str = r#"use std
cluster site {
  kubernetes = "1.35", distribution = openshift, extras = []
  existing = [kubernetes, gpu_operator, network_operator, scheduler, jobset, namespaces]
  names { rdma_resources = ["openshift.io/rail"], rdma_networks = ["first/rail"] }
}
host node[2] : hgx_h100_8u
pool gpus { hosts = node, selector { "gpu" = "h100" }, rdma : sriov }
workload train : training {
  namespace = "second", image = "example.com/train:1", nodes = 2, cpu = 8, memory = 64GiB
  labels { "kueue.x-k8s.io/queue-name" = "main" }
}
"#;

#[test]
fn a_pod_on_openshift_attaches_the_network_of_its_own_project() {
    let files = project(PROJECTS);
    let found = finding(&files, "AIC0902").expect("the network of another project");
    let fixed = edits::apply(&files, &checked(&files), &found.fixes[0]);
    assert!(finding(&fixed, "AIC0902").is_none());

    let bundle = build_bundle(&checked(&fixed));
    let job = &bundle["kubernetes/workloads/train/jobset.yaml"];
    assert!(job.contains("k8s.v1.cni.cncf.io/networks: rail"), "{job}");
    assert!(bundle.values().any(|text| text.contains("`rail` in namespace `second`")));

    for allowed in ["second/rail", "rail"] {
        assert!(finding(&with_edits(&files, &[("first/rail", allowed)]), "AIC0902").is_none());
    }
}

fn packed_server(replicas: u32, job: &str) -> StringMap {
    project(&format!(
        "use std\ncluster lab {{ kubernetes = \"1.36\" }}\nhost node[3] : hgx_h100_8u\n\
        pool gpus {{ hosts = node }}\nqueue everyone\n{job}\n\
        workload chat : service {{ {JOB}, replicas = {replicas} }}"
    ))
}

#[test]
fn packed_replicas_take_two_hosts_if_there_is_room() {
    let pod = |replicas| {
        let files = packed_server(replicas, "");
        assert!(finding(&files, "AIC1037").is_none());

        let bundle = build_bundle(&checked(&files));
        let path = "kubernetes/workloads/chat/deployment.yaml";
        assert!(bundle[path].contains("whole hosts for the jobs of queue `everyone`"));
        assert!(bundle[path].contains("The jobs of a queue can take all free GPUs"));
        documents(&bundle, path)[0]["spec"]["template"]["spec"].clone()
    };

    // Two replicas still start if jobs fill the other hosts.
    let two = pod(2);
    assert_eq!(two["topologySpreadConstraints"][0]["maxSkew"], 8);
    assert!(two["affinity"]["podAntiAffinity"].to_string().contains("preferredDuringScheduling"));
    assert_eq!(pod(4)["topologySpreadConstraints"][0]["maxSkew"], 2);
}

#[test]
fn replicas_on_one_host_are_told_the_planners_reason() {
    let job = r#"workload train : training { image = "a:1", nodes = 2, cpu = 8, memory = 64GiB }"#;
    let found = finding(&packed_server(2, job), "AIC1037").expect("the job needs two hosts");
    assert!(format!("{found:?}").contains("no room for the jobs of queue `everyone`"), "{found:?}");
}

#[test]
fn a_guests_workloads_keep_their_volumes_and_their_stated_protections() {
    let design = format!(
        "{LAYER}storage nas : nfs {{ server = \"nas.example.com:/export\", capacity = 9TB }}\n\
        volume data {{ storage = nas, size = 1TB, access = read_write_many }}\n\
        workload job : batch {{ {JOB}, mount {{ volume = data, path = \"/data\" }} }}"
    );
    let plain = build_bundle(&checked(&project(&design)));
    assert_eq!(all_of(&plain, "PersistentVolumeClaim").last().unwrap(), "vision/data");
    assert_eq!(all_of(&plain, "NetworkPolicy"), [""; 0]);

    for (old, new) in [
        ("mount {", "reaches { internet = false }, mount {"),
        ("scheduler", "extras = [network_policies], scheduler"),
    ] {
        let stated = build_bundle(&checked(&with_edits(&project(&design), &[(old, new)])));
        let policies = all_of(&stated, "NetworkPolicy");
        assert!(policies.iter().any(|it| it.starts_with("vision/aic-default-deny")), "{new}");
    }
}

#[test]
fn a_stated_queue_does_not_cover_the_namespace_of_another() {
    let job = with_job(r#"queue = students, namespace = "guests", secret { name = "db" }"#);
    let files = with_edits(&job, &[("{ gpus = 6 }", "{ gpus = 4 }\nqueue guests { gpus = 2 }")]);
    assert!(finding(&files, "AIC1117").unwrap().message.contains("queue `guests`"));
}

#[test]
fn no_automatic_fix_shares_a_secret() {
    for fields in ["", r#", pool = gpus, namespace = "apart""#] {
        let job = format!("training {{ nodes = 2, secret {{ name = \"db\" }}{fields},");
        let files = with_edits(&with_job("args = []"), &[("batch {", &job)]);

        let dir = directory(&[]);
        write_files(dir.path(), &files);
        aic(dir.path(), &["check", "--fix=all"]);
        let fixed = std::fs::read_to_string(dir.path().join("cluster.aic")).unwrap();
        assert!(!fixed.contains("queue = students"), "{fixed}");
    }
}

#[test]
fn a_members_copy_of_a_template_passes_the_check() {
    let dir = directory(&[]);
    write_files(dir.path(), &with_job("replicas = 0"));
    let (_, job, _) = aic(dir.path(), &["job", "job"]);
    std::fs::write(dir.path().join("job.yaml"), job).unwrap();

    let (code, out, errors) = aic(dir.path(), &["check", "job.yaml"]);
    assert_eq!(code, 0, "{out}{errors}");
}

#[test]
fn roles_in_an_existing_namespace_leave_a_file_server_open() {
    let design = format!(
        "{LAYER}storage nas : nfs {{ server = \"nas.example.com:/export\", capacity = 9TB }}"
    );
    let has_warning = |files: &StringMap| {
        checked(files).diagnostics.iter().any(|found| found.message.contains("outside a mount"))
    };
    let with_roles = ("scheduler", "extras = [users], scheduler");
    assert!(has_warning(&with_edits(&project(&design), &[with_roles])));
    assert!(!has_warning(&project(&design)));
}

#[test]
fn granting_roles_reports_the_closed_ports_once() {
    let with_roles = with_job("args = []");
    let without = with_edits(&with_roles, &[("dns =", "extras = [network_policies], dns =")]);

    let losses = serde_json::to_string(&compared(&without, &with_roles).losses).unwrap();
    assert!(losses.contains("the ports of NFS") && !losses.contains("some ports"), "{losses}");
}
