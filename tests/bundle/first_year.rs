//! A small cluster on real hardware: storage events, old GPUs, company networks and host faults.
//! The expected values come from the upstream sources that the descriptors cite.

use serde_json::{Value, json};

use crate::common::{
    StringMap, aic, build_bundle, checked, commands, compared, documents, project, reported,
    with_edits, with_file,
};

const LONGHORN: &str = "longhorn { hosts = ws, capacity = 1TB }";
const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----\nTUlJQg==\n-----END CERTIFICATE-----\n";

fn case(name: &str) -> StringMap {
    project(&std::fs::read_to_string(format!("tests/data/first-year/{name}.aic")).unwrap())
}

fn lab(edits: &[(&str, &str)]) -> StringMap {
    with_edits(&case("three-replicas"), edits)
}

fn built(files: &StringMap) -> StringMap {
    build_bundle(&checked(files))
}

fn found(files: &StringMap, code: &str) -> Vec<String> {
    reported(&checked(files)).into_iter().filter(|line| line.starts_with(code)).collect()
}

fn settings(files: &StringMap) -> Value {
    documents(&built(files), "install/longhorn/values.yaml")[0]["defaultSettings"].clone()
}

fn without_first_host(files: &StringMap) -> String {
    let dir = tempfile::tempdir().unwrap();
    crate::common::write_files(dir.path(), files);
    aic(dir.path(), &["capacity", "--without", "ws-0"]).1
}

#[test]
fn longhorn_stops_after_its_users() {
    let bundle = built(&lab(&[]));
    let kubelet = &documents(&bundle, "hosts/gpus/kubelet.yaml")[0];
    let groups = kubelet["shutdownGracePeriodByPodPriority"].as_array().unwrap();

    assert_eq!(
        Vec::from_iter(groups.iter().map(|own| own["priority"].clone())),
        [0, 1_000_000_000, 2_000_000_000]
    );
    assert_eq!(kubelet["shutdownGracePeriod"], "0s");

    let total: i64 =
        groups.iter().map(|own| own["shutdownGracePeriodSeconds"].as_i64().unwrap()).sum();
    assert!(bundle["hosts/gpus/logind.conf"].contains(&format!("InhibitDelayMaxSec={total}\n")));
}

#[test]
fn a_pod_leaves_a_dead_host_only_if_its_volume_lets_it() {
    assert_eq!(
        settings(&lab(&[]))["nodeDownPodDeletionPolicy"],
        "delete-both-statefulset-and-deployment-pod"
    );

    for (storage, effect) in [
        (LONGHORN, "restarts"),
        ("nfs { server = \"192.168.1.5:/x\", capacity = 1TB }", "restarts"),
        ("external { class = \"san\" }", "stops, because the old pod keeps its volume"),
    ] {
        let report = without_first_host(&lab(&[(LONGHORN, storage)]));
        assert!(report.contains(&format!("`notebook` {effect}")), "{report}");
    }
}

#[test]
fn no_pod_is_deleted_with_a_volume_that_nobody_fences() {
    let other = "storage san : external { class = \"san\" }
        volume other { storage = san, size = 1GB, access = read_write_once }\nvolume home";
    let files = lab(&[
        ("volume home", other),
        ("mount ", "mount { volume = other, path = \"/b\" }, mount "),
    ]);
    assert_eq!(settings(&files)["nodeDownPodDeletionPolicy"], "do-nothing");
}

#[test]
fn longhorn_follows_the_changes_of_a_design() {
    let one = lab(&[("1TB }", "1TB, replicas = 1 }")]);
    assert_eq!(settings(&one)["nodeDrainPolicy"], "block-for-eviction-if-contains-last-replica");
    assert!(commands(&compared(&one, &lab(&[]))).contains("longhorn-replicas disks 3"));
    assert!(!commands(&compared(&lab(&[]), &one)).contains("longhorn-replicas"));

    let two_hosts = with_edits(&one, &[("hosts = ws, capacity", "hosts = ws[0..2], capacity")]);
    assert!(commands(&compared(&two_hosts, &one)).contains("longhorn-admit ws-2"));

    let with_cpus =
        lab(&[("pool gpus", "host web : server_1u\npool cpus { hosts = web }\npool gpus")]);
    assert_eq!(settings(&with_cpus)["taintToleration"], settings(&one)["taintToleration"]);
}

#[test]
fn space_counts_the_addons_and_the_disks() {
    assert!(found(&lab(&[("200GB", "980GB")]), "AIC1203")[0].contains("for add-ons"));
    assert!(found(&lab(&[("1TB", "4TB")]), "AIC1203")[0].contains("provide at most"));
    assert!(found(&lab(&[("200GB", "900GB")]), "AIC1203").is_empty());

    let plan = &built(&lab(&[(LONGHORN, "local_path")]))["hosts/install-plan.json"];
    assert!(
        plan.contains("erase /var/lib/rancher/k3s/storage") && !plan.contains("/var/lib/disks")
    );
}

#[test]
fn old_gpus_get_images_that_run() {
    assert_eq!(found(&case("1-images"), "AIC0809").len(), 2);

    let bundle = built(&case("1-validator"));
    let policy = bundle.iter().find(|(path, text)| {
        path.starts_with("kubernetes/gpu/") && text.contains("kind: ClusterPolicy")
    });
    let objects = documents(&bundle, policy.unwrap().0);
    let skip = json!([{ "name": "WITH_WORKLOAD", "value": "false" }]);
    assert!(objects.iter().any(|own| own["spec"]["validator"]["cuda"]["env"] == skip));
    assert!(bundle["acceptance/pods/gpus.yaml"].contains("cuda12.6"));
}

#[test]
fn a_geforce_card_has_no_forward_compatibility() {
    let geforce = lab(&[
        ("quay.io/jupyter/pytorch-notebook:cuda12-2026-07-20", "nvcr.io/nvidia/pytorch:25.10-py3"),
        ("gpus { hosts = ws", "gpus { hosts = ws, gpu { driver = \"575\" }"),
    ]);
    assert_eq!(found(&geforce, "AIC0809").len(), 1);
    assert!(found(&with_edits(&geforce, &[("rtx_4090", "l40s")]), "AIC0809").is_empty());
}

#[test]
fn acs_matters_between_gpus() {
    assert_eq!(found(&case("2-acs-declared"), "AIC0302").len(), 1);
    assert!(built(&case("2-acs-default"))["README.md"].contains("ACS disabled"));
    assert!(!built(&lab(&[]))["README.md"].contains("ACS"));
}

#[test]
fn a_ca_file_has_only_certificates() {
    let design = lab(&[("dns =", "ca = \"ca.pem\", dns =")]);
    let bundle = built(&with_file(&design, "ca.pem", format!("subject=x\r\n{CERTIFICATE}")));
    assert_eq!(bundle["hosts/gpus/ca.crt"], CERTIFICATE);

    let with_key = format!("{CERTIFICATE}{}", CERTIFICATE.replace("CERTIFICATE", "PRIVATE KEY"));
    for (text, problem) in
        [(&*with_key, "private key"), ("", "no PEM"), (&CERTIFICATE[..35], "without an end")]
    {
        assert!(found(&with_file(&design, "ca.pem", text), "AIC0111")[0].contains(problem));
    }
}

#[test]
fn an_http_mirror_also_serves_its_own_name() {
    let bundle =
        built(&lab(&[("dns =", "images { mirror = \"http://hub.example.com:5000/all\" }, dns =")]));
    let mirrors = &documents(&bundle, "control-plane/registries.yaml")[0]["mirrors"];
    assert_eq!(
        mirrors["hub.example.com:5000"],
        json!({ "endpoint": ["http://hub.example.com:5000"] })
    );
    assert!(!bundle["images.csv"].contains("http:"));
}

#[test]
fn hosts_get_what_their_system_lacks() {
    for (cluster, path, text) in [
        ("k3s, os = rhel_10,", "hosts/install-plan.json", "kernel-modules-extra"),
        ("rke2, os = rhel_9,", "hosts/install-plan.json", "selinux-labels /var/lib/disks"),
        ("k3s, os = ubuntu_26_04,", "hosts/gpus/modprobe.conf", "blacklist nova_core"),
        ("k3s, host_gpu_driver = true,", "hosts/gpus/apt-nvidia.conf", "Package-Blacklist"),
    ] {
        let files = lab(&[
            ("k3s,", cluster),
            (LONGHORN, "local_path"),
            ("gateway office { from = 192.168.1.0/24 }", ""),
            (", expose = office, auth = own", ""),
        ]);
        assert!(built(&files)[path].contains(text), "{cluster}");
    }
}

#[test]
fn small_hosts_reserve_less() {
    let small = lab(&[("gpus = 2", "gpus = 2, cores = 8")]);
    let locked = with_file(&small, "cluster.lock", "aic-lock 1 defaults 5\n");
    let reserved = [small, locked]
        .map(|files| checked(&files).design.pools.iter().next().unwrap().reserved_cores);
    assert_eq!(reserved, [1, 2]);
}

#[test]
fn a_workload_mounts_a_directory_of_a_host() {
    let files = lab(&[
        (LONGHORN, "local_path"),
        ("size =", "host = ws[1], existing = \"/data/images\", size ="),
    ]);
    let bundle = built(&files);
    let volume = &documents(&bundle, "kubernetes/storage/volumes.yaml")[0]["spec"];

    assert_eq!(volume["local"]["path"], "/data/images");
    assert_eq!(volume["persistentVolumeReclaimPolicy"], "Retain");
    assert!(volume["nodeAffinity"].to_string().contains("ws-1"));

    let pods = &bundle["kubernetes/workloads/notebook/deployment.yaml"];
    assert!(pods.contains("kubernetes.io/hostname: ws-1") && !pods.contains("fsGroup"));
}

#[test]
fn a_directory_on_another_host_is_a_loss() {
    let on = |host: &str| {
        let volume = format!("host = {host}, existing = \"/data/images\", size =");
        lab(&[(LONGHORN, "local_path"), ("size =", &volume)])
    };
    let losses = compared(&on("ws[1]"), &on("ws[2]")).losses;
    assert!(losses.iter().any(|loss| loss.message.contains("moves to another node")), "{losses:?}");
}

#[test]
fn an_export_names_only_the_nodes_that_read_it() {
    let server = "nfs { server = \"192.168.1.211:/x\", capacity = 1TB }";
    let files = lab(&[
        (LONGHORN, server),
        ("gpus = 2", "gpus = 2, address = \"192.168.1.{211 + index}\""),
        ("size =", "existing = \"a\", size ="),
        ("path =", "read_only = true, path ="),
    ]);
    let readme = &built(&files)["README.md"];
    assert!(readme.contains("192.168.1.212(ro,"), "{readme}");
    assert!(!readme.contains("no_root_squash") && !readme.contains("0777"));
}

#[test]
fn a_storage_can_hold_the_metrics() {
    for (storage, has_volume) in [("local_path", false), ("local_path { metrics = true }", true)] {
        let bundle = built(&lab(&[(LONGHORN, storage)]));
        let values = &bundle["install/kube-prometheus-stack/values.yaml"];
        assert_eq!(values.contains("volumeClaimTemplate"), has_volume);
        assert_eq!(bundle["README.md"].contains("loses its metrics"), !has_volume);
    }
}

#[test]
fn readers_see_no_internal_model_name() {
    for (path, text) in built(&lab(&[])) {
        let is_for_readers = [".md", ".svg", "bom.csv"].iter().any(|end| path.ends_with(end));
        assert!(!is_for_readers || !text.contains("workstation_2x"), "{path}");
    }
}

#[test]
fn an_unmaintained_kubernetes_is_reported() {
    for (version, count) in [("1.34", 1), ("1.35", 0)] {
        let diagnostics = checked(&lab(&[("1.36", version)])).diagnostics;
        assert_eq!(diagnostics.iter().filter(|own| own.code == "AIC1403").count(), count);
    }
}

#[test]
fn an_older_lock_keeps_its_vllm_and_the_options_of_that_version() {
    let server =
        "workload old : inference { model = qwen3_8b, args = [\"--calculate-kv-scales\"] }";
    let new = project(&format!("{}\n{server}", lab(&[])["cluster.aic"]));
    assert_eq!(found(&new, "AIC1029").len(), 1);

    let old = with_file(&new, "cluster.lock", "aic-lock 1 defaults 5\n");
    assert_eq!(found(&old, "AIC1029"), [""; 0]);
    assert!(checked(&old).design.workloads.iter().any(|own| own.image.ends_with(":v0.26.0")));
}

#[test]
fn every_template_keeps_its_metrics() {
    for name in [
        "starter",
        "workstations",
        "training",
        "server",
        "cloud",
        "university",
        "production",
        "serving",
    ] {
        let values = &crate::common::bundle_of(name)["install/kube-prometheus-stack/values.yaml"];
        assert!(values.contains("volumeClaimTemplate"), "{name}");
    }
}

#[test]
fn a_rollout_asks_for_a_new_login_and_for_detached_volumes() {
    let rollout = |edit| commands(&compared(&lab(&[]), &lab(&[edit])));

    let login =
        rollout(("kubernetes ", "images { logins = [\"registry.example.com\"] }\nkubernetes "));
    assert!(
        login.contains("a login for these registries") && !login.contains("Longhorn"),
        "{login}"
    );

    let taint = rollout((
        "pool gpus {",
        "pool gpus { taints { key = \"slow\", effect = prefer_no_schedule },",
    ));
    assert!(taint.contains("stop all pods that use Longhorn volumes"), "{taint}");
}

const BUCKET: &str = "storage vault : s3 { bucket = \"b\", endpoint = \"https://s3.example.com\" }";

#[test]
fn a_bucket_for_backups_needs_no_driver() {
    let backup = format!("{BUCKET}\ncontrol_plane {{ etcd {{ backup {{ storage = vault }} }},");
    let files = lab(&[("control_plane {", &backup)]);
    let has_driver = |files: &StringMap| {
        let bundle = built(files);
        let paths = ["README.md", "install/ready.sh"];
        let asks = paths.map(|path| bundle[path].contains("aws-secret"));

        assert_eq!(asks, [bundle["install/install.sh"].contains("mountpoint-s3"); 2]);
        asks[0]
    };

    assert!(!has_driver(&files));
    assert!(has_driver(&with_file(&files, "cluster.lock", "aic-lock 1 defaults 5\n")));

    let volume = "volume corpus { storage = vault, size = 1TB, access = read_only_many }";
    assert!(has_driver(&with_edits(&files, &[(BUCKET, &format!("{BUCKET}\n{volume}"))])));
}

#[test]
fn a_drivers_secret_does_not_hold_up_the_checks_of_other_volumes() {
    let volume = "volume corpus { storage = vault, size = 1TB, access = read_only_many, \
        namespaces = [\"data\"] }";
    let others = r#"volume corpus_index { storage = disks, size = 1GB, access = read_write_once }
        workload reader : service { namespace = "data", image = "example.com/a:1", cpu = 1
          memory = 1GiB, mount { volume = corpus, path = "/a", read_only = true } }
        workload indexer : service { namespace = "data", image = "example.com/a:1", cpu = 1
          memory = 1GiB, mount { volume = corpus_index, path = "/a" } }"#;
    let added = format!("{BUCKET}\n{volume}\n{others}\ncontrol_plane {{");
    let script = &built(&lab(&[("control_plane {", &added)]))["install/ready.sh"];

    let waits = |name: &str| {
        let mut lines = script.lines().map(str::trim);
        let line = lines.find(|own| own.starts_with(['o', 'a']) && own.contains(name)).unwrap();
        line.contains("aws-secret")
    };
    assert!(waits("persistentvolumeclaim/corpus ") && waits("deployment.apps/reader"));
    assert!(!waits("persistentvolumeclaim/corpus-index") && !waits("deployment.apps/indexer"));
    assert!(!waits("deployment.apps/notebook") && !waits("addon longhorn-system"));
}

#[test]
fn a_drivers_secret_excuses_only_the_charts_that_can_use_its_storage() {
    let added = r#"storage share : smb { server = "//nas/models", capacity = 20TB }
        addon wiki { chart = "wiki", repository = "https://charts.example.com", version = "1.0.0" }
        control_plane {"#;
    let script = &built(&lab(&[("control_plane {", added)]))["install/ready.sh"];

    let lines = script.lines().map(str::trim).filter(|line| line.starts_with("addon "));
    let excused = Vec::from_iter(lines.filter(|line| line.contains("/share")));
    assert_eq!(excused, ["addon kube-system kube-system/share", "addon wiki kube-system/share"]);
}
