//! Volumes and their drivers, also when a host fails or the design changes.

use serde_json::Value;

use super::{LONGHORN, built, found, lab};
use crate::common::{StringMap, aic, commands, compared, documents, with_edits};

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
        Vec::from_iter(groups.iter().map(|group| group["priority"].clone())),
        [0, 1_000_000_000, 2_000_000_000]
    );
    assert_eq!(kubelet["shutdownGracePeriod"], "0s");

    let total: i64 =
        groups.iter().map(|group| group["shutdownGracePeriodSeconds"].as_i64().unwrap()).sum();
    assert!(bundle["hosts/gpus/logind.conf"].contains(&format!("InhibitDelayMaxSec={total}\n")));
}

#[test]
fn a_pod_leaves_a_dead_host_only_if_its_volume_lets_it() {
    assert_eq!(
        settings(&lab(&[]))["nodeDownPodDeletionPolicy"],
        "delete-both-statefulset-and-deployment-pod"
    );

    for (storage, effect) in [
        (LONGHORN, "is down until its replicas restart automatically"),
        (
            "nfs { server = \"192.168.1.5:/x\", capacity = 1TB }",
            "stops, because the old pod keeps its volume",
        ),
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
    assert!(
        found(&lab(&[("200GB", "980GB"), ("= k3s", "= k3s, observability {}")]), "AIC1203")[0]
            .contains("for add-ons")
    );
    assert!(found(&lab(&[("1TB", "4TB")]), "AIC1203")[0].contains("provide at most"));
    assert!(found(&lab(&[("200GB", "900GB")]), "AIC1203").is_empty());

    let plan = &built(&lab(&[(LONGHORN, "local_path")]))["hosts/install-plan.json"];
    assert!(
        plan.contains("erase-volumes /var/lib/rancher/k3s/storage")
            && !plan.contains("/var/lib/disks")
    );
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
    let readme = &built(&files)["install/README.md"];
    assert!(readme.contains("192.168.1.212(ro,"), "{readme}");
    assert!(!readme.contains("no_root_squash") && !readme.contains("0777"));
}

#[test]
fn a_storage_that_holds_the_metrics_asks_for_monitoring() {
    const VALUES: &str = "install/kube-prometheus-stack/values.yaml";

    let without = built(&lab(&[(LONGHORN, "local_path")]));
    assert!(
        !without.contains_key(VALUES)
            && without["README.md"].contains("Nothing in this bundle alerts")
    );

    let with = built(&lab(&[(LONGHORN, "local_path { metrics = true }")]));
    assert!(with[VALUES].contains("volumeClaimTemplate"));
    assert!(!with["README.md"].contains("Nothing in this bundle alerts"));
}

#[test]
fn every_template_with_monitoring_keeps_its_metrics() {
    for name in ["starter", "training", "cloud", "university", "production", "serving"] {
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
        let paths = ["install/README.md", "install/ready.sh"];
        let asks = paths.map(|path| bundle[path].contains("aws-secret"));

        assert_eq!(asks, [bundle["install/install.sh"].contains("mountpoint-s3"); 2]);
        asks[0]
    };

    assert!(!has_driver(&files));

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
        let line = lines.find(|line| line.starts_with(['o', 'a']) && line.contains(name)).unwrap();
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
