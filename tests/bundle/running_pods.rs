//! The rules and the generators follow the pod that really runs.

use std::collections::BTreeSet;

use proptest::prelude::*;

use crate::common::{
    StringMap, build_bundle, checked, project, proptest_cases, reported, with_edits, with_file,
};

const SITE: &str = r#"use std
cluster lab { kubernetes = "1.35", extras = [] }
system box : hgx_h100_8u {
  nic rail[8] : connectx_7 { address = ["0000:{index + 1}a:00.0"], interfaces = ["rdma{index}"] }
}
host node[2] : box
host head : control_plane_1u
host util : cpu_1u
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.10.0.0/24, gateway = 10.10.0.1 }
control_plane { hosts = head }
pool cpus { hosts = util }
"#;

const ROCE: &str = r#"
fabric fast : roce { attach = node.rail, leaf = sn5610, congestion { dscp = 59, pfc_priority = 5 } }
network rail[8] { fabric = fast, rail = index, cidr = "172.16.{index}.0/24" }
"#;

const PINNED: &str = "cpu { manager = static }";

fn design(pool: &str, kind: &str, fields: &str) -> StringMap {
    let fabric = if pool.contains("rdma") { ROCE } else { "" };
    project(&format!(
        "{SITE}{fabric}pool gpus {{ hosts = node\n{pool} }}\n\
        workload w : {kind} {{ pool = gpus, image = \"example.com/app:1\"\n{fields} }}\n"
    ))
}

fn job(pool: &str, fields: &str) -> StringMap {
    design(pool, "training", &format!("nodes = 2, cpu = 16, memory = 64GiB\n{fields}"))
}

fn objects(files: &StringMap) -> String {
    let mut bundle = build_bundle(&checked(files));
    bundle.retain(|path, _| path.starts_with("kubernetes/workloads/w/"));
    bundle.into_values().collect()
}

#[track_caller]
fn assert_reports(files: &StringMap, text: &str, expected: bool) {
    let found = reported(&checked(files)).join("\n");
    assert_eq!(found.contains(text), expected, "{text} in:\n{found}");
}

#[test]
fn an_added_container_can_unpin_the_pod() {
    let fetch = r#"pod { initContainers = [{ name = "fetch", image = "busybox:1.37" }] }"#;
    assert_reports(&job(PINNED, fetch), "container `fetch` makes the pod Burstable", true);
    assert_reports(&job(PINNED, ""), "AIC0720", false);
    assert_reports(&job("", fetch), "AIC0720", false);

    let pytorch = job(PINNED, "form = pytorchjob");
    assert_reports(&pytorch, "AIC0720", false);
    let bundle = build_bundle(&checked(&pytorch));
    assert!(bundle["install/training-operator/kustomization.yaml"].contains("initContainer.yaml"));
}

#[test]
fn an_init_container_can_split_the_memory_of_a_worker() {
    let ray = |scope: &str| {
        let numa = format!("numa {{ policy = best_effort, scope = {scope} }}");
        let pool = format!("{PINNED}, memory {{ manager = static }}, {numa}");
        let fields = r#"form = rayjob, nodes = 2, cpu = 160, memory = 1500GiB, command = ["ray"]"#;
        design(&pool, "training", fields)
    };
    assert_reports(&ray("container"), "`wait-gcs-ready` takes its NUMA nodes first", true);
    assert_reports(&ray("pod"), "AIC0704", false);
}

#[test]
fn a_launcher_in_a_script_starts_once() {
    let mpi = |script: &str| {
        let command = format!("command = [\"bash\", \"-c\", {script:?}]");
        job("", &format!("form = mpijob, {command}"))
    };

    for script in ["mpirun app", "cd /w && A=1 exec /opt/bin/mpirun app", "# mpirun\nmpirun app"] {
        let text = objects(&mpi(script));
        assert!(text.contains("mpirun -x ") && !text.contains("--bind-to"), "{text}");
    }
    assert!(objects(&mpi("cd /w; torchrun main.py")).contains("ppr:1:node"));
    assert!(objects(&mpi("echo 'a; mpirun'; python main.py")).contains("--bind-to"));

    assert_reports(&mpi("bash /opt/start.sh"), "runs `/opt/start.sh` once per GPU", true);
    assert_reports(&mpi("mpirun --allow-run-as-root app"), "expects root", true);
    assert_reports(&mpi("conda run -n x mpirun app"), "runs `mpirun` once per GPU", true);
    assert_reports(&mpi("mpirun app"), "AIC1035", false);
}

#[test]
fn variables_follow_the_fabric_and_the_network_of_the_pod() {
    let rdma = "rdma : shared { fabric = fast }";
    assert!(objects(&job(rdma, "")).contains("NVSHMEM_IB_TRAFFIC_CLASS"));

    // DSCP 59 is 236 to 239, and UCX reads no hexadecimal class.
    for (name, value, conflicts) in [
        ("NCCL_IB_TC", "236", false),
        ("NCCL_IB_TC", "0xec", false),
        ("NCCL_IB_TC", "106", true),
        ("NVSHMEM_IB_TRAFFIC_CLASS", "0", true),
        ("UCX_IB_TRAFFIC_CLASS", "0xec", true),
        ("UCX_IB_TRAFFIC_CLASS", "auto", false),
    ] {
        assert_reports(
            &job(rdma, &format!("env {{ {name} = \"{value}\" }}")),
            "AIC0904",
            conflicts,
        );
    }

    let on_host = job(rdma, "pod { hostNetwork = true }");
    let text = objects(&on_host);
    assert!(!text.contains("eth0") && text.contains("ClusterFirstWithHostNet"), "{text}");
    assert_reports(&on_host, "nothing configures the rails", true);
}

#[test]
fn pods_on_several_trays_get_a_channel_or_do_without_nvlink() {
    let rack = |gpu: &str| {
        project(&format!(
            r#"use std
            cluster lab {{ kubernetes = "1.36" }}
            rack nvl : gb200_nvl72 {{ height = 48U, power = 150kW }}
            host head : server_1u
            fabric lan : ethernet {{ attach = all, existing = true }}
            network lan {{ cidr = 10.10.0.0/24 }}
            control_plane {{ hosts = head }}
            pool gpus {{ hosts = nvl.tray, gpu {{ {gpu} }} }}
            workload w : training {{ image = "own:1", nodes = 2, cpu = 32, memory = 9GiB }}
            "#
        ))
    };

    assert!(objects(&rack("")).contains("kind: ComputeDomain"));
    assert_reports(&rack(""), "AIC0807", false);
    assert!(objects(&rack("imex = false")).contains("NCCL_MNNVL_ENABLE"));
    assert_reports(&rack("imex = false"), "does not use NVLink between hosts", true);
}

#[test]
fn jobs_do_what_their_fields_say() {
    let batch = |fields: &str| design("", "batch", &format!("cpu = 1, memory = 1GiB, {fields}"));
    assert!(objects(&batch("completions = 4")).contains("completionMode: Indexed"));

    assert!(objects(&batch("restarts = 1")).contains("action: Ignore"));
    assert!(!objects(&batch("restarts = 0")).contains("action: Ignore"));
    assert!(!objects(&job("", "restarts = 0")).contains("IgnoreMaxRestarts"));
    assert!(objects(&job("", "form = pytorchjob")).contains("cleanPodPolicy: Running"));

    let label = r#"labels = { "app.kubernetes.io/name" = "etl" }"#;
    assert!(objects(&batch(label)).contains("app.kubernetes.io/name: etl"));
    assert_reports(&batch(label), "selectors", false);
    assert_reports(
        &design("", "service", &format!("cpu = 1, memory = 1GiB, {label}")),
        "selectors",
        true,
    );
}

fn verdict(files: &StringMap) -> BTreeSet<String> {
    let found = reported(&checked(files));
    found.iter().map(|line| line[..7].to_owned()).collect()
}

proptest! {
    #![proptest_config(proptest_cases(12))]

    #[test]
    fn each_spelling_of_a_pod_gets_the_same_verdict(
        gpus in prop::sample::select(vec![1, 2, 8]),
        cpu in prop::sample::select(vec!["7", "7.5", "16", "120"]),
        shm in prop::sample::select(vec![256, 4096]),
        policy in prop::sample::select(vec!["none", "single_numa_node"]),
    ) {
        let pool = format!("{PINNED}, numa {{ policy = {policy} }}");
        let (size, shared) = (format!("cpu = {cpu}, memory = 64GiB"), format!("shm = {shm}MiB"));
        let plain = verdict(&design(&pool, "service", &format!("gpus = {gpus}, {size}, {shared}")));

        let role = format!("{shared}, role main {{ gpus = {gpus}, {size} }}");
        prop_assert_eq!(&verdict(&design(&pool, "inference", &role)), &plain, "role");

        let limits = format!("limits {{ cpu = \"{cpu}\" }}");
        let limit = format!("pod {{ container {{ resources {{ {limits} }} }} }}");
        let block = format!("gpus = {gpus}, {size}, {shared}, {limit}");
        prop_assert_eq!(&verdict(&design(&pool, "service", &block)), &plain, "block");

        let patch = format!("patch p {{ target = \"Deployment/w\", json = [{{ op = \"add\", \
            path = \"/spec/template/spec/containers/0/resources/limits/nvidia.com~1gpu\", \
            value = {gpus} }}] }}");
        let mut patched = design(&pool, "service", &format!("{size}, {shared}"));
        *patched.get_mut("cluster.aic").unwrap() += &patch;
        // A design with errors has no objects to patch.
        if !checked(&patched).has_errors() {
            prop_assert_eq!(&verdict(&patched), &plain, "patch");
        }

        let single = r#"gpu { mig { strategy = single, layout = ["7g.80gb"] } }"#;
        let whole = format!("gpus = {gpus}, {size}, {shared}");
        let of_single = verdict(&design(&format!("{pool}, {single}"), "service", &whole));

        let layout = r#"gpu { mig { strategy = mixed, layout = ["7g.80gb"] } }"#;
        let slices = format!("gpu {{ mig = \"7g.80gb\", count = {gpus} }}, {size}, {shared}");
        let mut of_mig = verdict(&design(&format!("{pool}, {layout}"), "service", &slices));
        prop_assert_eq!(&of_single, &of_mig, "both forms of MIG");
        // Unlike whole GPUs, several instances cannot work together.
        prop_assert_eq!(of_mig.remove("AIC1020"), gpus > 1);
        prop_assert_eq!(&of_mig, &plain, "MIG");

        let of_manifest = |main_gpus: i32, [containers, init]: [&str; 2]| {
            let limits = format!("cpu: '{cpu}', memory: 64Gi, nvidia.com/gpu: {main_gpus}");
            let yaml = format!(
                "apiVersion: v1\nkind: Pod\nmetadata: {{ name: w }}\nspec:\n  \
                volumes: [{{ name: shm, emptyDir: {{ medium: Memory, sizeLimit: {shm}Mi }} }}]\n  \
                initContainers: [{init}]\n  \
                containers:\n  - name: main\n    image: example.com/app:1\n    \
                volumeMounts: [{{ name: shm, mountPath: /dev/shm }}]\n    \
                resources: {{ limits: {{ {limits} }} }}\n{containers}"
            );
            let manifest = project(&format!(
                "{SITE}pool gpus {{ hosts = node, {pool} }}\n\
                workload w : manifest {{ pool = gpus, file = \"w.yaml\" }}\n"
            ));
            verdict(&with_file(&manifest, "w.yaml", yaml))
        };
        prop_assert_eq!(&of_manifest(gpus, ["", ""]), &plain, "manifest");

        // The GPUs are in a second container, or in a sidecar.
        let limits = format!("cpu = \"2\", memory = \"1Gi\", \"nvidia.com/gpu\" = {gpus}");
        let fields = format!(
            "name = \"model\", image = \"example.com/app:1\", \
            resources = {{ limits = {{ {limits} }} }}"
        );
        let second = format!("{{ {fields} }}");
        let sidecar = format!("{{ {fields}, restartPolicy = \"Always\" }}");
        let of_block = |list: &str, item: &str| {
            let fields = format!("{size}, {shared}, pod {{ {list} = [{item}] }}");
            verdict(&design(&pool, "service", &fields))
        };
        let item = format!("  - {}\n", second.replace(" =", ":"));
        prop_assert_eq!(of_block("containers", &second), of_manifest(0, [&item, ""]), "second");
        let item = sidecar.replace(" =", ":");
        let written = of_manifest(0, ["", &item]);
        prop_assert_eq!(of_block("initContainers", &sidecar), written, "sidecar");
    }
}

#[test]
fn a_refused_pod_is_reported_although_its_pool_has_rdma() {
    let server = |capability: &str| {
        let fields =
            format!("gpus = 1, cpu = 4, memory = 16GiB, capabilities = [\"{capability}\"]");
        with_edits(&design("rdma : sriov", "service", &fields), &[(", extras = []", "")])
    };
    assert_reports(&server("SYS_PTRACE"), "AIC1628", true);
    assert_reports(&server("CHOWN"), "AIC1628", false);
}

#[test]
fn gpu_initiated_transfers_need_the_class_of_the_switches() {
    let with =
        |class: &str| job("rdma : sriov", &format!("env {{ NCCL_GIN_IB_TC = \"{class}\" }}"));
    assert_reports(&with("106"), "AIC0904", true);
    assert_reports(&with("236"), "AIC0904", false);
    assert!(!objects(&job("rdma : sriov", "")).contains("NCCL_GIN_IB_TC"));
}

#[test]
fn a_manifest_across_trays_needs_its_channel() {
    let with = |hosts: &str, extra: &str| {
        let design = format!(
            "use std\ncluster lab {{ kubernetes = \"1.35\", existing = [kubernetes] }}\n{hosts}\n\
            workload w : manifest {{ pool = gpus, file = \"w.yaml\" }}\n"
        );
        let yaml = format!(
            "apiVersion: kubeflow.org/v1\nkind: PyTorchJob\nmetadata: {{ name: w }}\nspec:\n  \
            pytorchReplicaSpecs: {{ Worker: {{ replicas: 2, template: {{ spec: {{ {extra} \
            containers: [{{ name: pytorch, image: 'example.com/app:1', \
            resources: {{ limits: {{ nvidia.com/gpu: 4 }} }} }}] }} }} }} }}\n"
        );
        with_file(&project(&design), "w.yaml", yaml)
    };
    let rack = "rack nvl : gb200_nvl72\npool gpus { hosts = nvl.tray, gpu { imex = true } }";
    let imported = "cpu grace_cpu { cores = 72, architecture = arm64 }
        system node { memory = 900GiB, cpu[2] : grace_cpu, gpu[4] : gb200 }
        host tray[2] : node\npool gpus { hosts = tray }";
    let claim = "resourceClaims: [{ name: imex, resourceClaimTemplateName: channel }],";

    for hosts in [rack, imported] {
        assert_reports(&with(hosts, ""), "has no IMEX channel", true);
        assert_reports(&with(hosts, claim), "has no IMEX channel", false);
    }
}
