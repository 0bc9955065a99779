//! Each duty that the installer performs is also in the bundle for a site's own installer.

use aic::internal::lower::needs::Duty;

use crate::common::*;

const HARDWARE: &str = r#"
system box : server_2u { gpu[2] : l40s, nic rail[1] : connectx_7 { interfaces = ["rdma0"] } }
host node[2] : box
host head : server_1u
fabric lan : ethernet { attach = all, existing = true }
network lan { fabric = lan, cidr = 10.0.0.0/24 }
"#;

const RAILS: &str = "
fabric fast : roce { attach = node.rail, leaf = sn5610, congestion {} }
network rail { fabric = fast, rail = 0, cidr = 172.16.0.0/24 }
";

const PINNED: &str =
    "pool gpus { hosts = node, cpu { manager = static }, memory { manager = static } }";

/// A file of a bundle, and a text in it.
type Evidence = [&'static str; 2];

struct Case {
    installed: StringMap,
    of_site: StringMap,
    when_installed: Evidence,
    for_site: Evidence,
}

fn case(distribution: &str, body: &str, when_installed: Evidence, for_site: Evidence) -> Case {
    let cluster = format!("kubernetes = \"1.36\", dns = 10.0.0.1, distribution = {distribution}");
    let layer = format!("use std\ncluster lab {{ {cluster} }}{HARDWARE}{body}\n");
    let installed = project(&format!("{layer}control_plane {{ hosts = head }}"));
    Case { installed, of_site: project(&layer), when_installed, for_site }
}

/// A new duty does not compile until it has a case.
fn case_of(duty: Duty) -> Case {
    const GPU_VALUES: &str = "install/gpu-operator/values.yaml";
    match duty {
        Duty::KubeletState => case(
            "kubeadm",
            PINNED,
            ["hosts/aic-host.sh", "cpu_manager_state"],
            ["hosts/gpus/kubelet-state.sh", "cpu_manager_state"],
        ),
        Duty::DiskThresholds => case(
            "talos",
            PINNED,
            ["hosts/gpus/patch.yaml", "nodefs.available"],
            ["hosts/gpus/kubelet.conf", "nodefs.available"],
        ),
        Duty::KubeletMounts => case(
            "talos",
            "pool gpus { hosts = node }\nstorage scratch : local_path { path = \"/var/mnt/a\" }",
            ["hosts/gpus/patch.yaml", "extraMounts"],
            ["README.md", "`/var/mnt/a` in the `extraMounts`"],
        ),
        // OpenShift without a control plane is an existing cluster, and no layer.
        Duty::MachineConfigs => Case {
            installed: example("openshift"),
            of_site: project(&format!(
                "use std\ncluster lab {{ kubernetes = \"1.35\", distribution = openshift, \
                existing = [kubernetes, gpu_operator] }}\n\
                host node[2] : server_2u {{ gpu = l40s, gpus = 2 }}\n{PINNED}"
            )),
            when_installed: ["cluster/README.md", "manifests/*.yaml"],
            for_site: ["README.md", "`cluster/manifests` reboots"],
        },
        Duty::SharedCni => case(
            "kubeadm",
            &format!("{RAILS}pool gpus {{ hosts = node, rdma : sriov }}"),
            ["install/cilium/values.yaml", "exclusive: false"],
            ["README.md", "`cni.exclusive=false`"],
        ),
        Duty::NvidiaFixes => case(
            "kubeadm",
            "pool gpus { hosts = node, gpu { allocation = dra } }",
            ["kubernetes/gpu/clusterpolicy.yaml", "version: v1.20.3"],
            [GPU_VALUES, "version: v1.20.3"],
        ),
        Duty::FeatureDiscovery => case(
            "kubeadm",
            "pool gpus { hosts = node }",
            ["install/contents.tsv", "node-feature-discovery"],
            [GPU_VALUES, "nfd:\n  enabled: true"],
        ),
        Duty::RailAddresses => case(
            "kubeadm",
            &format!(
                "{RAILS}pool gpus {{ hosts = node, rdma : shared }}\n\
                workload sync : batch {{ image = \"example.com/sync:1\", gpus = 2, rdma = true, \
                cpu = 4, memory = 8GiB, pod {{ hostNetwork = true }} }}"
            ),
            // The installer gives a host no rail address, so the design gets a warning.
            ["README.md", "AIC0908"],
            ["README.md", "An address on each rail port"],
        ),
    }
}

#[test]
fn each_duty_of_an_installed_design_is_in_its_layer() {
    for duty in Duty::ALL {
        let Case { installed, of_site, when_installed, for_site } = case_of(duty);
        for (design, [file, text]) in [(installed, when_installed), (of_site, for_site)] {
            let found = build_bundle(&checked(&design)).remove(file).expect(file);
            assert!(found.contains(text), "{duty:?}: {file} lacks {text}");
        }
    }
}

#[test]
fn dra_waits_for_the_driver_in_a_layer_too() {
    let Case { installed, of_site, .. } = case_of(Duty::NvidiaFixes);
    for design in [installed, of_site] {
        let values = build_file(&checked(&design), "install/nvidia-dra-driver-gpu/values.yaml");
        assert!(values.contains("nvidia.com/gpu.deploy.client"));
    }
}

#[test]
fn talos_needs_extensions_instead_of_packages() {
    let body =
        "pool gpus { hosts = node }\nstorage disks : longhorn { hosts = node, capacity = 1TB }";
    let design = case("talos", body, [""; 2], [""; 2]).of_site;
    let page = build_file(&checked_despite(&design, &["storage"]), "README.md");
    assert!(page.contains("`siderolabs/iscsi-tools`") && !page.contains("Debian"), "{page}");
}
