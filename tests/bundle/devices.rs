//! The devices that pods get. Expected values come from upstream programs and their sources.

use serde_json::Value;

use crate::common::bundle::Bundle;
use crate::common::*;

fn design(name: &str) -> StringMap {
    let text = std::fs::read_to_string(format!("tests/data/devices/{name}.aic")).unwrap();
    [("cluster.aic".into(), text)].into()
}

fn built(files: &StringMap) -> StringMap {
    build_bundle(&checked(files))
}

/// The text of all files below a directory.
fn below(bundle: &StringMap, directory: &str) -> String {
    bundle
        .iter()
        .filter(|(path, _)| path.starts_with(directory))
        .map(|(_, text)| text.as_str())
        .collect()
}

fn object(files: &StringMap, kind: &str) -> Value {
    let objects = Bundle::from_compilation(checked(files)).objects;
    objects.into_iter().find(|object| object["kind"] == kind).unwrap()
}

fn reports(files: &StringMap, text: &str) -> bool {
    checked(files).diagnostics.iter().any(|diagnostic| diagnostic.message.contains(text))
}

#[test]
fn only_a_chain_that_moves_the_rdma_device_uses_exclusive_mode() {
    assert!(below(bundle_of("talos"), "").contains("netns_mode=1"));
    assert!(below(bundle_of("training"), "hosts/").contains("options ib_core netns_mode=0"));

    let networks = &bundle_of("training")["kubernetes/network/sriov-ib-networks.yaml"];
    assert!(networks.contains("\"rdmaIsolation\": true") && !networks.contains("\"rdma\""));
}

/// Google's manifests for A3 Ultra leave `eth1` to the second gVNIC. The rails follow it.
#[test]
fn gke_pods_get_the_interfaces_of_googles_manifests() {
    let files = with_file(&StringMap::new(), "cluster.aic", include_str!("../data/gke.aic"));
    let job = &object(&files, "JobSet")["spec"]["replicatedJobs"][0]["template"];
    let annotations = &job["spec"]["template"]["metadata"]["annotations"];
    let text = annotations["networking.gke.io/interfaces"].as_str().unwrap();

    let mut interfaces = Vec::new();
    for interface in serde_json::from_str::<Vec<Value>>(text).unwrap() {
        let [name, network] = ["interfaceName", "network"].map(|key| interface[key].as_str());
        interfaces.push(format!("{}={}", name.unwrap(), network.unwrap()));
    }

    assert_eq!(annotations["networking.gke.io/default-interface"], "eth0");
    assert_eq!(
        interfaces.join(" "),
        "eth0=default eth2=rdma-0 eth3=rdma-1 eth4=rdma-2 eth5=rdma-3 eth6=rdma-4 eth7=rdma-5 \
        eth8=rdma-6 eth9=rdma-7"
    );
}

#[test]
fn a_server_stays_within_its_share() {
    let large = design("shared-vllm");
    assert!(reports(&large, "does not fit"));

    let halved = with_edits(
        &large,
        &[
            ("time_slicing { replicas = 4", "time_slicing { replicas = 2"),
            ("model = qwen3_8b, replicas = 4", "context = 4096, model = qwen3_8b"),
        ],
    );
    assert!(!reports(&halved, "does not fit"));
    assert!(
        below(&built(&halved), "kubernetes/workloads").contains("--gpu-memory-utilization=0.46")
    );

    let sglang = with_edits(&halved, &[("context = 4096", "engine = sglang")]);
    assert!(below(&built(&sglang), "kubernetes/workloads").contains("--max-total-tokens="));
}

#[test]
fn mps_pods_keep_the_shared_memory_of_the_daemon() {
    let c = crate::common::checked_despite(&design("mps-vllm"), &["AIC1023"]);
    assert!(!below(&crate::common::build_bundle(&c), "kubernetes/workloads").contains("/dev/shm"));
}

#[test]
fn only_a_closed_os_gets_the_nic_configuration_operator() {
    assert!(!below(&built(&design("firmware")), "kubernetes/").contains("icConfiguration"));

    let openshift = below(bundle_of("openshift"), "");
    assert!(
        openshift.contains("NicConfigurationTemplate")
            && openshift.contains("nvidia-maintenance-operator")
    );
    assert!(openshift.contains("disablePlugins"));

    // A DGX H100 has two more ConnectX-7 cards, and one of them carries the node's address.
    let roce = [
        ("infiniband", "roce"),
        ("leaf = qm9700", "leaf = sn5610, congestion { pfc_priority = 3, dscp = 26 }"),
        ("kubeadm", "talos, dns = 192.0.2.53"),
        ("sriov", "shared { write_firmware = true }"),
    ];
    let template = object(&with_edits(&design("firmware"), &roce), "NicConfigurationTemplate");
    assert_eq!(template["spec"]["nicSelector"]["pciAddresses"].as_array().unwrap().len(), 8);
}

#[test]
fn agents_reach_their_nodes() {
    let sriov = with_edits(&design("broadcom"), &[("rdma : shared", "rdma : sriov")]);
    assert!(reports(&sriov, "has no NVIDIA NIC"));
    assert!(!reports(&design("broadcom"), "has no NVIDIA NIC"));
    assert!(reports(
        &with_edits(&example("amd"), &[(": xe9680 {", ": mi300x_xe9680 {")]),
        "PCI addresses"
    ));

    let config = object(&design("amd-mirror"), "DeviceConfig");
    assert_eq!(config["spec"]["driver"]["tolerations"][0]["key"], "amd.com/gpu");

    let values = below(&built(&design("k3s-rdma")), "install/network-operator");
    assert!(values.contains("cniNetworkDirectory: /var/lib/rancher/k3s/agent/etc/cni/net.d"));

    let policy = object(&design("interface-beside-rdma"), "NicClusterPolicy");
    let affinity = &policy["spec"]["nodeAffinity"];
    let terms = &affinity["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"];
    assert_eq!(terms[0]["matchExpressions"][0]["values"].as_array().unwrap().len(), 2);
}

#[test]
fn selectors_match_exact_labels() {
    let cases = [
        ("time-slicing", "gpu.product: NVIDIA-L40S", false),
        ("time-slicing", "gpu.product: NVIDIA-L40S-SHARED", true),
        ("time-slicing", "gpu.sharing-strategy: mps", false),
        ("time-slicing", "mig-1g.10gb.count: '7'", false),
        ("mig-single", "gpu.count: '14'", true),
        ("mig-single", "gpu.count: '2'", false),
    ];
    for (name, label, matches) in cases {
        let pod = format!(
            "apiVersion: v1\nkind: Pod\nmetadata: {{name: a}}\nspec:\n  nodeSelector: \
            {{nvidia.com/{label}}}\n  tolerations: [{{operator: Exists}}]\n  containers: \
            [{{name: a, image: 'a:1', resources: {{limits: {{nvidia.com/gpu: 1}}}}}}]\n"
        );
        let dir = directory(&[("cluster.aic", &design(name)["cluster.aic"]), ("pod.yaml", &pod)]);
        let found = findings(dir.path(), &["check", "--design", "cluster.aic", "pod.yaml"]);
        assert_eq!(
            !found.iter().any(|line| line.contains("AIC1603")),
            matches,
            "{label}: {found:?}"
        );
    }
}

#[test]
fn gpu_memory_selects_the_larger_gpus() {
    let files = example("university");
    let job = "workload big : batch { image = \"a:1\", pool = gpus, gpus = 1, cpu = 4, memory = \
        8GiB, gpu { memory = 30GiB } }";
    let files = with_file(&files, "cluster.aic", format!("{}\n{job}", files["cluster.aic"]));
    assert!(!reports(&files, "of GPU memory"));
    assert!(reports(&with_edits(&files, &[("30GiB", "300GiB")]), "of GPU memory"));
}

#[test]
fn existing_clusters_get_their_requirements_and_no_labels() {
    assert!(
        built(&design("memlock"))["hosts/gpus/containerd-limits.conf"]
            .contains("LimitMEMLOCK=infinity")
    );

    let bundle = built(&design("selectors"));
    assert!(!below(&bundle, "kubernetes/").contains("node-restriction"));
    assert!(bundle["install/README.md"].contains("`nvidia.com/gpu: 14`"));
}

#[test]
fn a_single_etcd_member_is_warned_of_busy_disks() {
    assert!(reports(&design("etcd"), "etcd stores its data on the boot disk"));
}

#[test]
fn the_checkpoint_bounds_the_weights_of_an_unknown_architecture() {
    let text =
        edited(&design("unknown-model")["cluster.aic"], ", parameters = 377_000_000_000", "");
    for (gigabytes, finding, fit) in
        [(755, "weights alone need 703.1GiB", "no  "), (5, "the KV cache of", "maybe")]
    {
        let index = format!(r#"{{"metadata": {{"total_size": {gigabytes}000000000}}}}"#);
        let dir = directory(&[
            ("cluster.aic", &text),
            ("big/config.json", r#"{"model_type": "new"}"#),
            ("big/model.safetensors.index.json", &index),
        ]);

        let found = findings(dir.path(), &["check"]);
        assert!(found.iter().any(|line| line.contains(finding)), "{found:?}");
        let (_, table, errors) = aic(dir.path(), &["fit", "big"]);
        assert!(
            table.contains(fit) && table.contains("The KV cache was not checked"),
            "{table}{errors}"
        );
    }
}

const RAILS: &str = "use std\n\
    cluster c { kubernetes = \"1.36\" }\nhost g[2] : hgx_h100_8u\nfabric compute \
    : infiniband { attach = g.rail, leaf = qm9700 }\npool gpus { hosts = g }";

fn verified(evidence: &str) -> Vec<String> {
    let dir = directory(&[("cluster.aic", RAILS), ("g-0.txt", evidence)]);
    let mut found = findings(dir.path(), &["verify", "g-0.txt"]);
    found.retain(|line| line.starts_with("error"));
    found
}

#[test]
fn verify_counts_ports_without_known_names() {
    let ibstat = |down: &[u8]| -> String {
        let card = |number: u8| {
            let state = if down.contains(&number) { "Down" } else { "Active" };
            let layer = if [2, 3].contains(&number) { "Ethernet" } else { "InfiniBand" };
            format!(
                "CA 'mlx5_{number}'\n\tNumber of ports: 1\n\tPort 1:\n\t\tState: \
                {state}\n\t\tRate: 400\n\t\tLink layer: {layer}\n"
            )
        };
        (0..10).map(card).collect()
    };
    assert_findings(&verified(&ibstat(&[2, 3])), &[]);
    assert_findings(&verified(&ibstat(&[9])), &["7 active InfiniBand ports"]);
}

#[test]
fn verify_compares_the_paths_to_the_nics() {
    let (_, matrix, _) = aic(directory(&[("cluster.aic", RAILS)]).path(), &["topo", "hgx_h100_8u"]);
    assert_findings(&verified(&matrix), &[]);
    assert_findings(
        &verified(&matrix.replace("\tPIX", "\tSYS").replace("\tPXB", "\tSYS")),
        &["to its nearest NIC"],
    );
}

#[test]
fn verify_names_the_evidence_for_the_paths_to_the_nics() {
    let dir = directory(&[("cluster.aic", RAILS), ("g-0.txt", "CPU(s): 224\nVendor ID: Intel\n")]);
    let (code, out, errors) = aic(dir.path(), &["verify", "g-0.txt", "--complete"]);

    let report = out + &errors;
    let row = report.lines().find(|line| line.starts_with("  GPU-to-NIC paths")).unwrap();
    assert!(code == 1 && row.ends_with("`nvidia-smi topo -m`"), "{report}");
}

#[test]
fn a_rollout_checks_the_devices_while_a_host_is_in_maintenance() {
    let design = "use std
        cluster lab { kubernetes = \"1.36\", maintenance = gpu[1] }
        host head : server_1u
        host gpu[2] : server_4u { gpu = l40s, gpus = 2 }
        fabric lan : ethernet { attach = all, existing = true }
        network lan { cidr = 10.10.0.0/24 }
        control_plane { hosts = head }
        pool system { hosts = head }
        pool gpus { hosts = gpu }";
    let dir = directory(&[("cluster.aic", design)]);
    assert_eq!(aic(dir.path(), &["build"]).0, 0);

    let shared = "hosts = gpu, gpu { sharing : time_slicing { replicas = 2 } }";
    std::fs::write(dir.path().join("cluster.aic"), edited(design, "hosts = gpu", shared)).unwrap();
    let (_, steps, errors) = aic(dir.path(), &["rollout", "build"]);
    assert!(steps.contains("--only devices"), "{steps}{errors}");
}
