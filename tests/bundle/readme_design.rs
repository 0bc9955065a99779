//! A design of three workstations and its variants. The hosts lab runs it with real programs.

use serde_json::{Value, json};

use crate::common::bundle::Bundle;
use crate::common::{StringMap, build_bundle, checked, reported, with_edits, with_file};

const README: &str = include_str!("../designs/readme/cluster.aic");
const LONGHORN: &str = "longhorn { hosts = ws, capacity = 1TB }";
const NFS: &str = "nfs { server = \"192.168.1.5:/export\", capacity = 9TB }";

fn design(edits: &[(&str, &str)]) -> StringMap {
    with_edits(&with_file(&StringMap::new(), "cluster.aic", README), edits)
}

fn notebook(files: &StringMap) -> Value {
    let bundle = Bundle::from_compilation(checked(files));
    bundle.find("Deployment", None, "notebook").unwrap()["spec"]["template"]["spec"].clone()
}

#[test]
fn the_design_has_no_warning() {
    assert_eq!(reported(&checked(&design(&[]))), [""; 0]);
}

#[test]
fn only_volumes_that_belong_to_root_get_a_group() {
    let group = json!({ "fsGroup": 65532, "fsGroupChangePolicy": "OnRootMismatch" });
    for (storage, expected) in [
        (LONGHORN, &group),
        ("external { class = \"gp3\" }", &group),
        ("local_path", &Value::Null),
        (NFS, &Value::Null),
    ] {
        assert_eq!(
            notebook(&design(&[(LONGHORN, storage)]))["securityContext"],
            *expected,
            "{storage}"
        );
    }
}

#[test]
fn a_new_volume_is_writable() {
    for (storage, setting) in [(LONGHORN, "fsGroup: 65532"), (NFS, "mountPermissions")] {
        let compilation = checked(&design(&[(LONGHORN, storage)]));
        assert!(compilation.diagnostics.iter().all(|found| found.code != "AIC1224"));
        assert!(build_bundle(&compilation).values().any(|text| text.contains(setting)));
    }
}

#[test]
fn a_default_group_never_touches_foreign_data() {
    let archive = "storage site : external { class = \"filer\", access = [read_write_many] }\n\
        volume archive { storage = site, size = 1TB, access = read_write_many }\nvolume home";
    let pod = |read_only: bool| {
        let mount = format!(
            "mount {{ volume = archive, path = \"/a\", read_only = {read_only} }}\nport http"
        );
        notebook(&design(&[("volume home", archive), ("port http", &mount)]))
    };

    assert_eq!(pod(false)["securityContext"], Value::Null);

    let reader = pod(true);
    assert_eq!(reader["securityContext"]["fsGroup"], 65532);
    assert_eq!(
        reader["volumes"][1]["persistentVolumeClaim"],
        json!({ "claimName": "archive", "readOnly": true })
    );
}

#[test]
fn workloads_that_share_a_volume_need_one_group() {
    let other = "workload sync : service { namespace = \"notebook\", group = 7, cpu = 1, \
        memory = 1GiB, image = \"example.com/a:1\", mount { volume = home, path = \"/a\" } }\n\
        volume home";
    let files = design(&[("volume home", other)]);
    assert_eq!(notebook(&files)["securityContext"]["fsGroup"], 7);

    let conflict = with_edits(&files, &[("port http", "group = 100\nport http")]);
    assert!(reported(&checked(&conflict)).concat().contains("with different groups"));
}

#[test]
fn ubuntu_26_04_gets_a_driver_that_has_an_image() {
    let files = design(&[("dns =", "os = ubuntu_26_04, dns =")]);
    assert!(build_bundle(&checked(&files)).values().any(|text| text.contains("595.112.13")));

    let old = with_edits(&files, &[("pool gpus {", "pool gpus { gpu { driver = \"580\" },")]);
    assert!(reported(&checked(&old)).concat().contains("no image of driver 580"));
}

#[test]
fn a_partial_build_lists_the_objects_that_it_lacks() {
    let directory = crate::common::directory(&[("cluster.aic", README)]);
    let notes = |part| crate::common::aic(directory.path(), &["build", "--only", part]).2;

    let text = notes("kubernetes/workloads");
    for object in
        ["PriorityClass aic-service", "RuntimeClass", "Namespace notebook", "StorageClass disks"]
    {
        assert!(text.contains(object), "{object}: {text}");
    }
    assert!(!notes("kubernetes").contains("need these objects"));
}
