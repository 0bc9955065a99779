//! Settings that other programs require, and pins that must reach the hosts.

use serde_json::Value;

use crate::common::*;

const DESIGN: &str = "use std
cluster c { kubernetes = \"1.36\", dns = 192.168.7.1 }
host head : server_1u { address = 192.168.7.10 }
host box[2] : server_2u { gpu = l40s, gpus = 2, address = 192.168.7.20 + index }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.7.0/24, gateway = 192.168.7.1 }
control_plane { hosts = head }
pool system { hosts = head }
pool gpus { hosts = box }
";

/// The design with more fields in its cluster and in the pool `gpus`.
fn design(cluster: &str, pool: &str) -> String {
    DESIGN
        .replace("dns = ", &format!("{cluster}\ndns = "))
        .replace("hosts = box", &format!("hosts = box\n{pool}"))
}

fn built(design: &str) -> StringMap {
    build_bundle(&checked(&project(design)))
}

fn first_document(bundle: &StringMap, path: &str) -> Value {
    documents(bundle, path).remove(0)
}

const PLAN: &str = "hosts/install-plan.json";

fn step(bundle: &StringMap, name: &str) -> Value {
    let plan: Value = serde_json::from_str(&bundle[PLAN]).unwrap();
    items(&plan["steps"]).iter().find(|step| step["name"] == name).unwrap().clone()
}

/// The change to `bundle` from one like those of 0.12, which installed other releases.
fn from_runtime(releases: &str, bundle: &StringMap) -> aic::internal::compare::Comparison {
    let mut plan: Value = serde_json::from_str(&bundle[PLAN]).unwrap();
    let steps = plan["steps"].as_array_mut().unwrap();
    steps.retain(|step| step["name"] != "upgrade-runtime");
    for step in steps.iter_mut().filter(|step| step["name"] == "services") {
        step["run"] = format!("aic-kubeadm services {releases} --keep-selinux").into();
    }

    let old = with_file(bundle, PLAN, plan.to_string());
    let [old, new] = [&old, bundle].map(|texts| aic::internal::compare::Side {
        paths: texts.keys().cloned().collect(),
        texts,
    });
    aic::internal::compare::compare(&old, &new).unwrap()
}

#[test]
fn a_newer_container_runtime_drains_every_node() {
    use aic::internal::compare::Impact;

    let bundle = built(DESIGN);
    assert_eq!(step(&bundle, "upgrade-runtime")["disruption"], "drain");

    for releases in ["2.2.10 99.0.0", "99.0.0 1.3.10"] {
        let comparison = from_runtime(releases, &bundle);
        let mut changes = comparison.changes.iter();
        let change = changes.find(|it| it.object.as_deref() == Some("Container runtime")).unwrap();
        assert_eq!((change.impact, change.touches.hosts), (Impact::Drain, 3));
        assert!(comparison.headline().to_lowercase().contains("drain"), "{releases}");

        let commands = commands(&comparison);
        let plays = Vec::from_iter(commands.lines().filter(|line| line.contains("site.yml")));
        for host in ["head", "box-0", "box-1"] {
            assert!(plays.iter().any(|play| play.contains(host)), "{host}: {commands}");
        }
        assert!(!commands.contains("no playbook installs"), "{commands}");
    }

    // The playbook keeps a newer release.
    assert!(!commands(&from_runtime("99.0.0 99.0.0", &bundle)).contains("site.yml"));
}

#[test]
fn all_releases_of_k3s_and_rke2_share_a_verified_install_script() {
    let pinned = r" (https://\S+/[0-9a-f]{40}/install\.sh [0-9a-f]{64})$";
    let pinned = regex::Regex::new(pinned).unwrap();

    for distribution in ["k3s", "rke2"] {
        let scripts = ["1.35", "1.36"].map(|version| {
            let text = design(&format!("distribution = {distribution}"), "");
            let install = step(&built(&text.replace("1.36", version)), "install");
            pinned.captures(install["run"].as_str().unwrap()).unwrap()[1].to_owned()
        });
        assert_eq!(scripts[0], scripts[1]);
        assert!(scripts[0].contains(&format!("/{distribution}/")), "{scripts:?}");
    }
}

#[test]
fn cilium_translates_services_in_the_packets_of_sandboxes() {
    const VALUES: &str = "install/cilium/values.yaml";
    assert!(first_document(&built(DESIGN), VALUES)["socketLB"].is_null());

    for runtime in ["runtime = kata", "runtime = gvisor"] {
        let values = first_document(&built(&design("", runtime)), VALUES);
        assert_eq!(values["socketLB"]["hostNamespaceOnly"], true);
        assert_eq!(values["rollOutCiliumPods"], true);

        let rke2 = built(&design("distribution = rke2, pods { cni = cilium }", runtime));
        assert!(rke2["control-plane/pod-network.yaml"].contains("hostNamespaceOnly: true"));
    }
}

#[test]
fn the_gpu_operator_restarts_the_dra_plugin_if_it_can() {
    let selector = |design: &str| {
        let values = first_document(&built(design), "install/nvidia-dra-driver-gpu/values.yaml");
        values["kubeletPlugin"]["nodeSelector"].clone()
    };
    let dra = design("", "gpu { allocation = dra }");
    let with_operator =
        |version: &str| format!("{dra}addon gpu_operator {{ version = {version:?} }}");

    let client = serde_json::json!({ "nvidia.com/gpu.deploy.client": "true" });
    assert_eq!(selector(&dra), client);
    assert_eq!(selector(&with_operator("v26.7.1")), client);
    // This release does not set the label, so the plugin would never start.
    assert!(selector(&with_operator("v26.3.3")).is_null());
}

#[test]
fn rhel_nodes_do_not_inherit_the_resolver_of_ubuntu() {
    let resolver = |bundle: &StringMap, pool: &str| {
        first_document(bundle, &format!("hosts/{pool}/kubelet.yaml"))["resolvConf"].clone()
    };

    let mixed = built(&design("", "os { release = rhel_9 }"));
    assert_eq!(resolver(&mixed, "gpus"), "/etc/resolv.conf");
    // On Ubuntu, that file names a local stub, which pods cannot reach.
    assert!(resolver(&mixed, "system").is_null());
    assert!(resolver(&built(&design("os = rhel_9", "")), "gpus").is_null());
}

const VIRTUAL: &str = "use std
cluster lab { kubernetes = \"1.36\" }
host head  : server_1u
host metal : server_2u { gpu = a100_80_pcie, gpus = 2 }
host vm    : workstation { gpu = a100_80_pcie, cores = 16, memory = 128GiB, machine = metal }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.10.0.0/24 }
control_plane { hosts = head }
pool gpus { hosts = vm, gpu { mig { strategy = mixed, layout = [\"3g.40gb\"] } } }
";

#[test]
fn only_a_virtual_machine_with_ampere_reboots_for_mig() {
    let variables = |bundle: &StringMap| {
        let policy = first_document(bundle, "kubernetes/gpu/clusterpolicy.yaml");
        policy["spec"]["migManager"]["env"].clone()
    };
    let is_announced = |bundle: &StringMap| bundle["README.md"].contains("MIG manager reboots");

    let bundle = built(VIRTUAL);
    assert_eq!(variables(&bundle), serde_json::json!([{ "name": "WITH_REBOOT", "value": "true" }]));
    assert!(is_announced(&bundle));

    for other in [VIRTUAL.replace(", machine = metal", ""), VIRTUAL.replace("a100_80", "h100")] {
        let bundle = built(&other);
        assert!(variables(&bundle).is_null() && !is_announced(&bundle), "{other}");
    }
}

#[test]
fn a_review_names_the_reboot_for_mig() {
    let whole = VIRTUAL.replace(", gpu { mig { strategy = mixed, layout = [\"3g.40gb\"] } }", "");
    let designs = [project(&whole), project(VIRTUAL)];

    for [old, new] in [[0, 1], [1, 0]] {
        let comparison = compared(&designs[old], &designs[new]);
        let review = aic::internal::compare::report::markdown::markdown(&comparison, "");
        assert!(review.contains("virtual machine with Ampere GPUs reboots"), "{review}");
    }
}
