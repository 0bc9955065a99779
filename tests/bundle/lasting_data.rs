//! A volume has one writer, data lives as long as it must, and a finished job stays finished.

use aic::internal::base::{Diagnostic, Severity};
use proptest::prelude::*;
use serde_json::Value;

use crate::common::*;

const LAB: &str = r#"use std
cluster lab { kubernetes = "1.36", dns = 192.168.1.1 }
host head : server_1u
host node[3] : server_2u { gpu = l40s, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = head }
pool gpus { hosts = node }
"#;

const NFS: &str = r#"storage nas : nfs { server = "192.168.1.250:/export", capacity = 9TB }"#;
const BLOCK: &str = r#"storage nas : external { class = "nas", access = [read_write_once] }"#;
const LOCAL: &str = "storage nas : local_path";
const LONGHORN: &str = "storage disks : longhorn { hosts = node, capacity = 1TB }";

const SMALL: &str = r#"image = "example.com/app:1", cpu = 1, memory = 1GiB"#;

const DATABASE: &str = "apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: nas
  resources: { requests: { storage: 10Gi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: db }
spec:
  replicas: 1
  selector: { matchLabels: { app: db } }
  template:
    metadata:
      labels: { app: db }
    spec:
      # The user's comment.
      containers:
      - name: db
        image: example.com/db:1
        resources: { requests: { cpu: 1, memory: 1Gi } }
        volumeMounts: [{ name: data, mountPath: /data }]
      volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
";

const RECREATE: (&str, &str) = ("replicas: 1", "strategy: { type: Recreate }");

fn lab(declarations: &[&str]) -> StringMap {
    project(&format!("{LAB}{}\n", declarations.join("\n")))
}

fn with_database(storage: &str, edits: &[(&str, &str)]) -> StringMap {
    let yaml = edits.iter().fold(DATABASE.to_owned(), |text, (old, new)| edited(&text, old, new));
    with_file(&lab(&[storage, r#"workload db : manifest { file = "db.yaml" }"#]), "db.yaml", yaml)
}

fn with_service(name: &str) -> StringMap {
    let volume = "volume data { storage = nas, size = 20GB, access = read_write_once }";
    let mount = r#"namespace = "shop", mount { volume = data, path = "/data" }"#;
    lab(&[NFS, volume, &format!("workload {name} : service {{ {SMALL}, {mount} }}")])
}

fn finding(files: &StringMap, code: &str) -> Option<Diagnostic> {
    checked(files).diagnostics.into_iter().find(|found| found.code == code)
}

fn built(files: &StringMap) -> StringMap {
    build_bundle(&checked(files))
}

/// The labels that keep the pod waiting, and that the pod has itself.
fn fences(deployment: &Value) -> Vec<String> {
    let pod = &deployment["spec"]["template"];
    let apart = &pod["spec"]["affinity"]["podAntiAffinity"];

    let mut labels = Vec::new();
    for term in items(&apart["requiredDuringSchedulingIgnoredDuringExecution"]) {
        for (key, value) in term["labelSelector"]["matchLabels"].as_object().into_iter().flatten() {
            if term["topologyKey"] == "kubernetes.io/os" && pod["metadata"]["labels"][key] == *value
            {
                labels.push(format!("{key}={}", value.as_str().unwrap()));
            }
        }
    }
    labels
}

#[test]
fn a_rolling_update_of_a_writer_is_an_error_on_every_driver() {
    for storage in [NFS, BLOCK, LOCAL] {
        let found = finding(&with_database(storage, &[]), "AIC1233").expect(storage);
        assert!(
            found.severity == Severity::Error && found.help.unwrap().contains("type: Recreate")
        );

        for edit in [
            RECREATE,
            ("replicas: 1", "strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }"),
            ("replicas: 1", "replicas: 2"),
            ("mountPath: /data", "mountPath: /data, readOnly: true"),
            ("claimName: data", "claimName: data, readOnly: true"),
        ] {
            assert!(finding(&with_database(storage, &[edit]), "AIC1233").is_none(), "{edit:?}");
        }
    }
}

#[test]
fn a_manifests_writer_waits_for_a_fence() {
    const PATH: &str = "kubernetes/workloads/db/db.yaml";
    let zone = "affinity:\n        podAntiAffinity:\n          \
        requiredDuringSchedulingIgnoredDuringExecution:\n          \
        - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { a: b } } }\n      \
        containers:";

    for edits in [&[RECREATE][..], &[RECREATE, ("containers:", zone)]] {
        let bundle = built(&with_database(NFS, edits));
        assert_eq!(fences(&documents(&bundle, PATH)[1]), ["aic.local/writes-data=true"]);
        assert!(bundle[PATH].contains("# The user's comment."), "{}", bundle[PATH]);
        assert!(bundle["README.md"].contains("fence"));
    }

    let reader = with_database(NFS, &[("claimName: data", "claimName: data, readOnly: true")]);
    assert_eq!(fences(&documents(&built(&reader), PATH)[1]), [""; 0]);
}

#[test]
fn a_patch_cannot_add_a_second_writer() {
    for change in [
        r#"merge { spec { strategy { type = "RollingUpdate" } } }"#,
        r#"json = [{ op = "remove", path = "/spec/template/spec/affinity" }]"#,
    ] {
        let patch = format!("patch fast {{ target = \"Deployment/db\", {change} }}\nworkload db");
        let files = with_edits(&with_service("db"), &[("workload db", &patch)]);
        assert!(finding(&files, "AIC1233").is_some(), "{change}");
    }
}

#[test]
fn a_renamed_writer_starts_after_the_old_one_is_gone() {
    let [old, new] = ["db", "postgres"].map(with_service);
    for (files, name) in [(&old, "db"), (&new, "postgres")] {
        let path = format!("kubernetes/workloads/{name}/deployment.yaml");
        assert_eq!(fences(&documents(&built(files), &path)[0]), ["aic.local/writes-data=true"]);
    }

    let script = commands(&compared(&old, &new));
    let position = |text| script.find(text).unwrap_or_else(|| panic!("{text}: {script}"));
    assert!(position("delete deployment/shop/db") < position("--for=delete"));
    assert!(position("--for=delete") < position("apply kubernetes/workloads/postgres"));
    assert!(!script.contains("The old pods keep running"));
}

#[test]
fn two_declared_writers_do_not_block_each_other() {
    let second = format!(
        "workload backup : service {{ {SMALL}, namespace = \"shop\", \
        mount {{ volume = data, path = \"/data\" }} }}\nworkload db"
    );
    let bundle = built(&with_edits(&with_service("db"), &[("workload db", &second)]));
    for name in ["db", "backup"] {
        let path = format!("kubernetes/workloads/{name}/deployment.yaml");
        assert_eq!(
            fences(&documents(&bundle, &path)[0]),
            [format!("aic.local/writes-data={name}")]
        );
    }
}

fn with_objects(text: &str) -> StringMap {
    with_file(&with_database(NFS, &[]), "db.yaml", text)
}

#[track_caller]
fn assert_stops_first(old: &StringMap, new: &StringMap, server: &str) {
    let script = commands(&compared(old, new));
    let position = |text: &str| script.find(text).unwrap_or_else(|| panic!("{text}: {script}"));
    assert!(position(&format!("delete {server}")) < position("--for=delete"), "{script}");
    assert!(position("--for=delete") < position("owned.sh apply kubernetes/workloads/"));
}

#[test]
fn the_old_writer_stops_first_wherever_no_fence_sees_it() {
    let recreated = with_database(NFS, &[RECREATE]);
    let set = with_database(NFS, &[("kind: Deployment", "kind: StatefulSet")]);
    assert_stops_first(&recreated, &set, "deployment/db/db");

    // A second writer changes the label of the first one's fence.
    let strategy = "strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }";
    let text = edited(DATABASE, "replicas: 1", strategy);
    let (_, server) = text.split_once("---").unwrap();
    let both = format!("{text}---{}", server.replace(": db", ": backup"));
    assert_stops_first(&with_objects(&text), &with_objects(&both), "deployment/db/db");

    let updated = with_objects(&text.replace("db:1", "db:1.1"));
    assert!(!commands(&compared(&with_objects(&text), &updated)).contains("--for=delete"));
}

#[test]
fn an_existing_directory_keeps_one_writer_in_another_namespace() {
    let [old, new] = ["web", "site"].map(|name| {
        let volume = "access = read_write_once, existing = \"data\"";
        let files = with_volume(NFS, volume, "service { replicas = 1");
        with_edits(&files, &[("workload user", &format!("workload {name}"))])
    });
    assert_stops_first(&old, &new, "deployment/web/web");
}

#[test]
fn an_autoscaler_cannot_add_a_writer() {
    let scaler = "---\napiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\n\
        metadata: { name: db }\nspec:\n  maxReplicas: 3\n  \
        scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: db }\n";
    let found = finding(&with_objects(&format!("{DATABASE}{scaler}")), "AIC1201").unwrap();
    assert!(found.message.contains("in 3 pods"), "{found:?}");
}

#[test]
fn kept_tolerations_of_longhorn_must_cover_its_pools() {
    for (taint, is_refused) in [("amd.com/gpu", true), ("nvidia.com/gpu", false)] {
        let addon = format!(
            "addon longhorn {{ values {{ defaultSettings {{ \
            taintToleration = \"{taint}:NoSchedule\" }} }} }}"
        );
        let services = "host cpu : server_1u\npool services { hosts = cpu }";
        let files = lab(&[LONGHORN, services, &addon]);
        assert_eq!(finding(&files, "AIC1219").is_some(), is_refused, "{taint}");
    }
}

#[test]
fn sonic_switches_form_no_loop_through_the_site() {
    for (fields, is_refused) in [
        ("topology : leaf_spine { leaves = 2, spines = 1 }, redundancy = none", true),
        ("topology : leaf_only { leaves = 1 }, redundancy = none", false),
    ] {
        let fabric = format!("leaf = as7726_32x, uplink {{ links = 2 }}, {fields}");
        let files = with_edits(&lab(&[]), &[("existing = true", &fabric)]);
        let is_loop = reported(&checked(&files)).iter().any(|it| it.contains("form a loop"));
        assert_eq!(is_loop, is_refused, "{:?}", reported(&checked(&files)));
    }
}

fn longhorn_settings(files: &StringMap) -> Value {
    documents(&built(files), "install/longhorn/values.yaml")[0]["defaultSettings"].clone()
}

#[test]
fn longhorn_deletes_no_pod_if_a_chart_can_mount_another_storage() {
    let chart =
        r#"addon app { chart = "app", repository = "https://example.com", version = "1.0.0" }"#;
    for (declarations, deletes) in
        [(&[LONGHORN, chart, NFS][..], false), (&[LONGHORN, chart], true), (&[LONGHORN, NFS], true)]
    {
        let policy = &longhorn_settings(&lab(declarations))["nodeDownPodDeletionPolicy"];
        assert_eq!(policy != "do-nothing", deletes, "{declarations:?}");
    }
}

#[test]
fn longhorns_tolerations_depend_on_neither_the_hosts_nor_health() {
    let tolerations = |edits: &[(&str, &str)]| {
        longhorn_settings(&with_edits(&lab(&[LONGHORN]), edits))["taintToleration"].clone()
    };
    let amd = "host amd : server_2u { gpu = mi210, gpus = 1 }\npool amd { hosts = amd }\npool gpus";

    for edit in [
        ("control_plane { hosts = head }", "control_plane { hosts = node[0] }"),
        ("dns =", "extras = [], dns ="),
        ("pool gpus", amd),
    ] {
        assert_eq!(tolerations(&[edit]), tolerations(&[]), "{edit:?}");
    }
}

fn with_volume(storage: &str, volume: &str, workload: &str) -> StringMap {
    lab(&[
        storage,
        &format!("volume state {{ storage = nas, size = 20GB, {volume} }}"),
        &format!(
            "workload user : {workload}, {SMALL}, mount {{ volume = state, path = \"/s\" }} }}"
        ),
    ])
}

const USERS: [&str; 5] = [
    "batch { gpus = 1",
    "training { nodes = 2",
    "service { gpus = 1",
    "service { replicas = 2",
    "service { nodes = 2",
];

#[test]
fn lasting_data_is_refused_in_a_volume_that_dies_with_its_pod() {
    for (holds, lasts) in
        [("checkpoint", true), ("dataset", true), ("log", true), ("scratch", false)]
    {
        for user in USERS {
            let volume = format!("access = read_write_once, per_host = true, holds = {holds}");
            let dies = !user.starts_with("service") || user.contains("nodes");
            let found = finding(&with_volume(BLOCK, &volume, user), "AIC1234");
            assert_eq!(found.is_some(), lasts && dies, "{holds}, {user}");
        }
    }
}

/// Read from the final objects, which a design with errors also has.
fn is_deleted_with_pod(files: &StringMap) -> bool {
    let c = checked_despite(files, &["AIC1201", "AIC1234"]);
    let bundle = build_bundle(&c);
    let mut workloads = bundle.iter().filter(|(path, _)| path.starts_with("kubernetes/workloads/"));
    workloads.any(|(_, text)| text.contains("volumeClaimTemplate:"))
}

proptest! {
    #![proptest_config(proptest_cases(40))]

    #[test]
    fn no_suggested_edit_makes_data_shorter_lived(
        storage in prop::sample::select(&[NFS, BLOCK, LOCAL][..]),
        access in prop::sample::select(&["read_write_once", "read_write_many"][..]),
        holds in prop::sample::select(&["", ", holds = checkpoint", ", holds = dataset"][..]),
        user in prop::sample::select(&USERS[..]),
    ) {
        let files = with_volume(storage, &format!("access = {access}{holds}"), user);
        let c = checked(&files);
        for found in c.diagnostics.iter().filter(|found| found.code.starts_with("AIC12")) {
            for fix in &found.fixes {
                let fixed = edits::apply(&files, &c, fix);
                prop_assert!(!is_deleted_with_pod(&fixed), "{}", fix.title);
            }
        }
    }
}

#[test]
fn the_help_for_a_jobs_shared_disk_states_the_lifetime() {
    let files = with_volume(BLOCK, "access = read_write_once", "training { nodes = 2");
    let found = finding(&files, "AIC1201").unwrap();
    assert!(found.help.unwrap().contains("deleted with the pod"));

    // The opposite: scratch data gets the edit, and its volume is ephemeral.
    let scratch =
        with_edits(&files, &[("read_write_once }", "read_write_once, holds = scratch }")]);
    let fix = finding(&scratch, "AIC1201").unwrap().fixes.remove(0);
    assert!(is_deleted_with_pod(&edits::apply(&scratch, &checked(&scratch), &fix)));
}

/// Builds each design in turn in one locked project, and returns the names of the Job.
fn names_of_seed(designs: &[StringMap]) -> Vec<String> {
    let dir = directory(&[]);
    let mut names = Vec::new();
    for (step, files) in designs.iter().enumerate() {
        write_files(dir.path(), files);
        for command in ["lock", "build"].into_iter().skip(usize::from(step > 0)) {
            let (code, out, errors) = aic(dir.path(), &[command]);
            assert_eq!(code, 0, "{out}{errors}");
        }

        let path = dir.path().join("build/kubernetes/workloads/seed/job.yaml");
        let text = std::fs::read_to_string(path).unwrap();
        let objects: Vec<Value> = serde_saphyr::from_multiple(&text).unwrap();
        names.push(objects[0]["metadata"]["name"].as_str().unwrap().to_owned());
    }
    names
}

fn with_seed(after: &str, args: &str) -> StringMap {
    lab(&[
        &format!("workload seed : batch {{ {SMALL}, args = [\"{args}\"] }}"),
        &format!("workload app : service {{ {SMALL}, after = [{after}] }}"),
    ])
}

#[test]
fn adding_or_removing_after_keeps_the_name_of_a_job() {
    let steps = [("", "a"), ("seed", "a"), ("", "a"), ("seed", "a"), ("seed", "b"), ("", "b")];
    let names = names_of_seed(&steps.map(|(after, args)| with_seed(after, args)));

    assert_eq!(names[..4], ["seed"; 4]);
    assert!(names[4].starts_with("seed-"), "an edit must run the awaited job again");
    assert_eq!(names[5], names[4]);
}

#[test]
fn a_rollout_keeps_a_locked_job_that_gains_a_waiter() {
    let project = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| {
        let (status, out, errors) = aic(project.path(), arguments);
        assert_eq!(status, 0, "{errors}");
        out
    };

    write_files(project.path(), &with_seed("", "a"));
    run(&["lock"]);
    let lock = std::fs::read_to_string(project.path().join("cluster.lock")).unwrap();
    assert!(lock.contains("job:seed name=plain\n"), "{lock}");

    run(&["build", "-o", "deployed"]);
    write_files(project.path(), &with_seed("seed", "a"));
    let steps = run(&["rollout", "deployed"]);
    assert!(!steps.contains("delete job"), "{steps}");
}

#[test]
fn without_a_lock_file_the_second_run_is_a_loss() {
    let losses = |old: StringMap, new: StringMap| compared(&old, &new).losses.len();
    assert_eq!(losses(with_seed("seed", "a"), with_seed("", "a")), 1);
    assert_eq!(losses(with_seed("seed", "a"), with_seed("seed", "b")), 0);
}

#[test]
fn an_inline_merge_cannot_rename_its_target() {
    let patch = |name: &str| {
        let merge = format!("merge {{ metadata {{ name = \"{name}\", labels {{ a = \"b\" }} }} }}");
        let patch = format!("patch rename {{ target = \"Deployment/db\", {merge} }}\nworkload db");
        reported(&checked(&with_edits(&with_service("db"), &[("workload db", &patch)])))
    };
    assert!(patch("other").len() > patch("db").len());
}

#[test]
fn a_read_only_directory_of_the_host_has_read_only_submounts() {
    let storage = r#"storage nas : mounted { path = "/shared" }"#;
    for (access, is_recursive) in [("read_only_many", true), ("read_write_many", false)] {
        let volume = format!("access = {access}, existing = \"models\"");
        let files = with_volume(storage, &volume, "service { gpus = 1");
        let read_only = format!("\"/s\", read_only = {is_recursive}");

        let bundle = built(&with_edits(&files, &[("\"/s\"", &read_only)]));
        let text = &bundle["kubernetes/workloads/user/deployment.yaml"];
        assert_eq!(text.contains("recursiveReadOnly: IfPossible"), is_recursive);
    }
}

fn regression(name: &str) -> StringMap {
    project(&files_of("tests/data", "regressions")[&format!("{name}.aic")])
}

#[test]
fn numbered_devices_of_the_host_are_not_those_of_a_pod() {
    for (list, is_wrong) in [("rdma0,rdma1", true), ("mlx5_0", true), ("mlx5", false)] {
        let files = with_edits(&regression("device-names"), &[("rdma0,rdma1", list)]);
        assert_eq!(finding(&files, "AIC0904").is_some(), is_wrong, "{list}");
    }
}

#[test]
fn the_rail_addresses_of_existing_hosts_are_not_checked() {
    let dir = directory(&[]);
    write_files(dir.path(), &regression("host-network"));
    let (_, out, errors) = aic(dir.path(), &["check", "--list-skipped"]);
    assert!((out + &errors).contains("AIC0908"));
}
