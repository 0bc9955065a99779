//! Without any option, a bundle erases no volume and no disk.

use crate::common::{
    EXAMPLES, StringMap, build_bundle, bundle_of, checked, commands, compared, documents, example,
    reported, some, with_edits, with_file,
};

const CLASSES: &str = "kubernetes/storage/storageclasses.yaml";

fn with_text(name: &str, text: &str) -> StringMap {
    let files = example(name);
    with_file(&files, "cluster.aic", files["cluster.aic"].clone() + text)
}

#[test]
fn only_a_class_for_scratch_space_deletes_its_volumes() {
    let k3s =
        build_bundle(&checked(&with_text("workstations", "storage local_path : local_path {}\n")));
    assert!(k3s[CLASSES].contains("name: local-path\n"));
    assert!(k3s["control-plane/config.yaml"].contains("local-storage"));

    let bundles = some(EXAMPLES, 5).into_iter().map(|name| bundle_of(name));
    for files in bundles.chain([&k3s]).filter(|files| files.contains_key(CLASSES)) {
        for class in documents(files, CLASSES) {
            let is_scratch = class["metadata"]["name"].as_str().unwrap().ends_with("scratch");
            let is_static = class["provisioner"] == "kubernetes.io/no-provisioner";
            assert!(is_static || is_scratch || class["reclaimPolicy"] == "Retain", "{class}");
        }
    }
}

#[test]
fn the_nfs_driver_sets_no_mode_on_the_export() {
    let files = bundle_of("training");
    let classes = [CLASSES, "kubernetes/storage/nfs-files.yaml"].map(|it| documents(files, it));
    let parameters = classes.iter().flatten().map(|class| &class["parameters"]);
    let shares = Vec::from_iter(parameters.filter(|it| it["share"].is_string()));

    assert_eq!(shares.len(), 2);
    for parameters in shares {
        let is_below_export = parameters["share"].as_str().unwrap().ends_with("/aic-volumes");
        assert_eq!(parameters["mountPermissions"].is_string(), is_below_export, "{parameters}");
    }
}

#[test]
fn another_export_gets_its_own_directory() {
    let old = example("training");
    let (_, rest) = old["cluster.aic"].split_once("server = \"").unwrap();
    let server = rest.split('"').next().unwrap();
    let new = with_edits(&old, &[(server, &format!("{server}-new"))]);

    let comparison = compared(&old, &new);
    assert!(commands(&comparison).contains("delete persistentvolumeclaim/kube-system/files."));
    assert!(comparison.losses.iter().all(|loss| !loss.subject.contains("kube-system")));
}

#[test]
fn talos_selects_only_a_disk_that_the_design_declares() {
    let machines =
        |files: &StringMap| build_bundle(&checked(files))["hosts/services/machines.yaml"].clone();
    assert!(machines(&example("talos")).contains("SERIAL-OF-THE-BOOT-DISK"));

    let stated = with_text("talos", "system own : cpu_1u { disk boot : nvme_960 }\n");
    let stated = with_edits(&stated, &[("use std.{", "use std.{nvme_960,")]);
    let stated = with_edits(&stated, &[("host node : cpu_1u", "host node : own")]);
    assert!(machines(&stated).contains("size:"));
}

#[test]
fn lvm_storage_takes_only_the_listed_disks() {
    let storage = |paths: &str| {
        let text =
            format!("storage disks : local_nvme {{ hosts = gpu.h100, disks = data, {paths} }}\n");
        checked(&with_text("openshift", &text))
    };
    assert!(reported(&storage("")).concat().contains("would take every empty disk"));

    let files = build_bundle(&storage("paths = [\"/dev/disk/by-id/nvme-a\"]"));
    let (_, cluster) = files.iter().find(|(_, text)| text.contains("kind: LVMCluster")).unwrap();
    assert!(cluster.contains("optionalPaths:") && cluster.contains("/dev/disk/by-id/nvme-a"));
}

#[test]
fn the_first_page_names_the_data_without_a_copy() {
    let says = |name, text| bundle_of(name)["README.md"].contains(text);

    assert!(says("production", "snapshots of etcd stay") && !says("lustre", "snapshots of etcd"));
}

#[test]
fn snapshots_cover_the_requested_time() {
    let edit = "access = read_write_many, snapshots { every = 90min, keep = 16 } }";
    let files = with_edits(&example("training"), &[("access = read_write_many }", edit)]);
    let schedule = &build_bundle(&checked(&files))["kubernetes/storage/snapshots.yaml"];

    assert!(schedule.contains("0 */1 * * *") && schedule.contains("maxCount: 24"), "{schedule}");
}
