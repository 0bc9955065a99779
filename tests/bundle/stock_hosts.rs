//! What a bundle needs for the first run on stock hosts. `.ci/e2e hosts` runs the playbooks.

use serde_json::Value;

use crate::common::{
    StringMap, aic, build_bundle, checked, directory, example, reported, with_edits,
};

const VERSION: &str = "kubernetes = \"1.36\"";

fn server(edits: &[(&str, &str)]) -> StringMap {
    with_edits(&example("server"), edits)
}

fn with_setting(setting: &str) -> StringMap {
    server(&[(VERSION, &format!("{VERSION}, {setting}"))])
}

fn built(files: &StringMap) -> StringMap {
    build_bundle(&checked(files))
}

fn plan(files: &StringMap) -> Value {
    serde_json::from_str(&built(files)["hosts/install-plan.json"]).unwrap()
}

/// The output of `aic images`, and what it does not list.
fn images(files: &StringMap) -> (String, String) {
    let dir = directory(&Vec::from_iter(files.iter().map(|(name, text)| (&**name, &**text))));
    let (code, out, err) = aic(dir.path(), &["images"]);
    assert_eq!(code, 0, "{err}");
    (out, err)
}

#[test]
fn one_control_plane_host_gets_a_virtual_ip_for_an_address_that_no_host_has() {
    for (fields, file) in [
        ("endpoint = 192.168.1.209", Some("kube-vip.yaml")),
        ("endpoint = 192.168.1.209, vip = keepalived", Some("keepalived.conf")),
        ("endpoint = 192.168.1.209, vip = external", None),
        ("endpoint = 192.168.1.211", None),
        ("endpoint = \"api.example.com\"", None),
    ] {
        let plane = format!("control_plane {{ hosts = box, {fields} }}");
        let bundle = built(&server(&[("control_plane { hosts = box }", &plane)]));
        let found = ["kube-vip.yaml", "keepalived.conf"]
            .into_iter()
            .find(|name| bundle.contains_key(&format!("control-plane/{name}")));
        assert_eq!(found, file, "{fields}");
    }
    let talos = server(&[
        (VERSION, "kubernetes = \"1.36\", distribution = talos, dns = 192.0.2.53"),
        ("control_plane { hosts = box", "control_plane { endpoint = 192.168.1.209, hosts = box"),
    ]);
    assert!(built(&talos).values().any(|text| text.contains("vip:")));
}

#[test]
fn a_revision_selects_the_release_of_k3s_or_rke2() {
    let files = |version: &str, distribution: &str| {
        let cluster = format!("kubernetes = \"{version}\", distribution = {distribution}");
        server(&[
            (VERSION, &cluster),
            ("gateway office {", "gateway office { controller = agentgateway,"),
        ])
    };
    assert_eq!(plan(&files("1.36.1+k3s2", "k3s"))["release"], "v1.36.1+k3s2");
    assert_eq!(plan(&files("v1.33.13+rke2r2", "rke2"))["release"], "v1.33.13+rke2r2");
    assert_eq!(plan(&files("1.36.1", "k3s"))["release"], "v1.36.1+k3s1");
    for (version, distribution, message) in [
        ("1.36.1+k3s2", "rke2", "is not a revision of rke2"),
        ("1.36.1+k3s2", "kubeadm", "is not a revision of kubeadm"),
        ("1.36+k3s2", "k3s", "is not a valid version"),
        ("1.36.1+k3s", "k3s", "is not a valid version"),
    ] {
        let found = reported(&checked(&files(version, distribution)));
        assert!(found.iter().any(|line| line.contains(message)), "{version}: {found:?}");
    }
}

#[test]
fn the_image_list_has_what_the_cluster_pulls() {
    let (list, gaps) = images(&example("training"));
    for image in [
        "nvidia/driver:580.196.11-ubuntu24.04\t",
        "gdrdrv:v2.6-ubuntu24.04\t",
        "registry.k8s.io/kube-apiserver:v1.36.8\t",
        "registry.k8s.io/etcd:3.6.8-0\t",
    ] {
        assert!(list.contains(image), "{image}: {list}");
    }
    for unused in ["thanos", "kube-proxy", "csi-snapshotter", "dra-driver-sriov"] {
        assert!(!list.contains(unused), "{unused}");
    }
    assert!(!gaps.contains("not listed"), "{gaps}");
    assert!(images(&with_setting("os = rhel_9")).0.contains("driver:580.196.11-rhel9\t"));
    assert!(images(&example("workstations")).1.contains("not listed: Also mirror the images"));
}

#[test]
fn a_host_driver_replaces_only_the_driver_of_the_operator() {
    let files = with_setting("host_gpu_driver = true");
    let policy: Value =
        serde_saphyr::from_str(&built(&files)["kubernetes/gpu/clusterpolicy.yaml"]).unwrap();
    assert_eq!(policy["spec"]["driver"]["enabled"], false);
    assert_eq!(policy["spec"]["toolkit"]["enabled"], true);
    let list = images(&files).0;
    assert!(!list.contains("nvidia/driver") && !list.contains("driver-manager"), "{list}");
}

#[test]
fn longhorn_hosts_need_space_for_the_volumes_of_workloads_and_add_ons() {
    let plan = plan(&crate::common::with_edits(
        &example("workstations"),
        &[("= k3s", "= k3s, observability {}")],
    ));
    let needs = plan["site"]["space"].as_array().unwrap();
    let longhorn = needs.iter().find(|need| need["path"] == "/var/lib/longhorn").unwrap();
    assert_eq!(longhorn["bytes"], 200_000_000_000_i64 + (50 << 30));
    assert_eq!(longhorn["hosts"].as_array().unwrap().len(), 3);
}

#[test]
fn an_nfs_server_in_the_design_is_a_prerequisite() {
    let storage = "storage files : nfs { server = \"192.168.1.211:/srv/data\", capacity = 1TB }
        pool gpus {";
    let files = server(&[("pool gpus {", storage)]);
    let readme = &built(&files)["install/README.md"];
    assert!(readme.contains("An NFS server on host `box`"), "{readme}");
    assert!(readme.contains("`/srv/data 192.168.1.211(rw,"), "{readme}");
    assert_eq!(plan(&files)["site"]["servers"][0]["node"], "box");
}

#[test]
fn only_bundles_without_host_scripts_warn_about_missing_name_servers() {
    for (setting, warns) in
        [("os = flatcar", true), ("distribution = talos", true), ("os = rhel_9", false)]
    {
        let found = reported(&checked(&with_setting(setting)));
        assert_eq!(found.iter().any(|line| line.starts_with("AIC0616")), warns, "{setting}");
    }
}

#[test]
fn ready_script_rejects_invalid_options() {
    let dir = directory(&[("ready.sh", &built(&server(&[]))["install/ready.sh"])]);
    for options in [["--only", "everything"], ["--timeout", "soon"]] {
        let mut shell = std::process::Command::new("sh");
        let output = shell.current_dir(dir.path()).arg("ready.sh").args(options).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{options:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains(options[0]), "{output:?}");
    }
}
