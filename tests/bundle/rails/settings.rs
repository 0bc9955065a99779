//! Other settings that depend on the ports of a host.

use super::{bundle, case, with_code};
use crate::common::{assert_findings, documents, example, items, with_edits};

#[test]
fn each_control_plane_host_holds_the_vip_on_its_own_interface() {
    for name in ["vip-worker", "vip-grow", "vip-mixed"] {
        for (program, path) in [("kube_vip", "kube-vip.yaml"), ("keepalived", "keepalived.conf")] {
            let bundle =
                bundle(&case(name, &[("endpoint =", &format!("vip = {program}, endpoint ="))]));
            let plan: serde_json::Value =
                serde_json::from_str(&bundle["hosts/install-plan.json"]).unwrap();

            for host in items(&plan["servers"]) {
                let files = Vec::from_iter(items(&plan["files"]).iter().filter(|file| {
                    file["path"].as_str().unwrap().ends_with(path)
                        && (file["hosts"].is_null() || items(&file["hosts"]).contains(host))
                }));
                let [file] = files[..] else { panic!("{host} gets {files:?}") };
                let interface = if host == "old" { " lan\n" } else { " lanp0\n" };
                assert!(
                    bundle[file["source"].as_str().unwrap()].contains(interface),
                    "{name} {host}"
                );
            }
        }
    }
}

#[test]
fn different_talos_hosts_get_the_vip_in_their_own_patch() {
    let bundle = bundle(&case("vip-mixed", &[("dns =", "distribution = talos, dns =")]));
    assert!(!bundle["control-plane/patch.yaml"].contains("vip:"));
    assert_eq!(bundle["hosts/control-plane/machines.yaml"].matches("10.10.0.100").count(), 3);
}

#[test]
fn pods_get_the_mtu_of_their_network() {
    for (mode, path) in [
        ("rdma : sriov", "kubernetes/network/sriov-policies.yaml"),
        ("rdma : shared", "kubernetes/network/macvlan-networks.yaml"),
        ("rdma : host_device", "hosts/gpus/netplan.yaml"),
    ] {
        let files = case("network-mtu", &[("rdma : sriov", mode), ("hgx_h100_8u", "dgx_h100")]);
        assert!(bundle(&files)[path].matches(": 4200").count() >= 8, "{mode}");
    }
}

#[test]
fn nccl_uses_the_address_family_of_the_rails() {
    assert!(bundle(&case("ipv6", &[]))["kubernetes/workloads/t0/jobset.yaml"].contains("AF_INET6"));
}

#[test]
fn the_policy_of_a_long_pool_name_fits_into_a_label() {
    let policies =
        documents(&bundle(&case("long-pool-name", &[])), "kubernetes/network/nicnodepolicies.yaml");
    assert!(policies[0]["metadata"]["name"].as_str().unwrap().len() <= 26);
}

#[test]
fn a_mirror_lists_the_images_of_the_amd_device_plugin() {
    let mirror = "distribution = kubeadm, images { mirror = \"mirror.example.com\" }";
    let bundle = bundle(&with_edits(&example("amd"), &[("distribution = kubeadm", mirror)]));
    let (_, images) = bundle.iter().find(|(path, _)| path.ends_with("images.csv")).unwrap();

    let plugin =
        &documents(&bundle, "kubernetes/gpu/deviceconfigs.yaml")[0]["spec"]["devicePlugin"];
    for field in ["devicePluginImage", "nodeLabellerImage"] {
        assert!(images.contains(plugin[field].as_str().unwrap()), "{images}");
    }
}

#[test]
fn planes_can_declare_their_names() {
    let existing = case("plane-names", &[("\"1.36\"", "\"1.36\", existing = [kubernetes]")]);
    assert_findings(
        &with_code(&existing, "AIC0907"),
        &["must be named `enp24s0np0p0` to `enp220s0np0p1`"],
    );

    let system = "system split : dgx_b200 { nic rail[8] : connectx_7 { interfaces = \
        [\"a{index}\", \"b{index}\"] } }\nrack gpu";
    let named = with_edits(&existing, &[("dgx_b200", "split"), ("rack gpu", system)]);
    assert_findings(&with_code(&named, "AIC0907"), &[]);
    let policies = documents(&bundle(&named), "kubernetes/network/sriov-policies.yaml");
    assert_eq!(policies[3]["spec"]["nicSelector"]["pfNames"][0], "b1");
}
