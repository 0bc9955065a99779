//! Paths to storage: reachability, transports and times.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::common::{build_bundle, checked, edited, reported};

pub const SMALL: &str = r#"use std
cluster lab { kubernetes = "1.36" }
host ws[3] : workstation { gpu = rtx_4090, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = ws, endpoint = 192.168.1.210 }
pool gpus { hosts = ws }
"#;

/// Only the storage hosts are on Ceph's public network.
const CEPH: &str = r#"use std
cluster lab { kubernetes = "1.36", pods { network = lan, cidr = 10.244.0.0/16 } }
system filer : storage_2u { nic lan : ethernet_10g, link cpu[0] -- lan : pcie }
system box : server_2u { nic san : ethernet_10g_dual, link cpu[0] -- san : pcie }
host head : server_1u
host app : box
host gpu[2] : box { gpu = l40s, gpus = 4 }
host osd[4] : filer
fabric lan : ethernet { attach = [head.lan, app.lan, gpu.lan, osd.lan], existing = true }
fabric san : ethernet { attach = [osd.data], existing = true }
network lan { cidr = 10.10.0.0/24 }
network san { cidr = 10.20.0.0/24 }
control_plane { hosts = head }
pool gpus { hosts = gpu }
pool apps { hosts = app }
storage ceph : ceph {
  hosts = osd, disks = osd, network = san
  filesystem shared { replicas = 3 }
  block disks { replicas = 3 }
}
volume data { storage = ceph.shared, size = 1TB, access = read_write_many }
workload job : batch {
  image = "example.com/job:1", gpus = 1, cpu = 4, memory = 16GiB
  mount { volume = data, path = "/data" }
}
"#;

/// H100 hosts with their own addresses on a RoCE fabric for storage.
const RDMA: &str = r#"use std
cluster lab { kubernetes = "1.36", pods { network = lan, cidr = 10.244.0.0/16 } }
host head : control_plane_1u
host gpu[2] : dgx_h100
fabric lan : ethernet { attach = [head.data, gpu.storage[0].port[0]], existing = true }
fabric san : roce { attach = gpu.storage[1].port[0], existing = true, congestion { ecn = true } }
network lan { cidr = 10.10.0.0/24 }
network san { cidr = 10.20.0.0/24 }
control_plane { hosts = head }
pool gpus { hosts = gpu }
"#;

const CHECKPOINTS: &str = r#"
storage fs : lustre {
  server = "192.168.1.200@tcp:/fs", capacity = 1PB, throughput { read = 100GB/s, write = 100GB/s }
}
volume d { storage = fs, size = 10TB, access = read_write_many }
workload j : training {
  image = "example.com/t:1", command = ["torchrun", "t.py"], nodes = 2, cpu = 4, memory = 64GiB
  mount { volume = d, path = "/d" }
  checkpoint { volume = d, size = 500GB, every = 3min, readers = 2, restore_within = 30s }
}
"#;

pub fn compile(design: &str) -> aic::Compilation {
    checked(&BTreeMap::from([("cluster.aic".into(), design.into())]))
}

/// The messages and notes of one rule.
fn found(design: &str, code: &str) -> Vec<String> {
    let c = compile(design);
    let mut broken = c.diagnostics.iter().filter(|d| d.code < "AIC0300" && d.code != code);
    assert!(broken.next().is_none(), "{:#?}", reported(&c));
    let matching = c.diagnostics.iter().filter(|found| found.code == code);
    matching.map(|found| format!("{} {}", found.message, found.notes.join(" "))).collect()
}

#[track_caller]
fn assert_one(design: &str, code: &str, parts: &[&str]) {
    let found = found(design, code);
    assert!(found.len() == 1 && parts.iter().all(|part| found[0].contains(part)), "{found:#?}");
}

#[track_caller]
fn assert_none(design: &str, code: &str) {
    assert_eq!(found(design, code), [""; 0]);
}

fn bundle(design: &str) -> BTreeMap<String, String> {
    let c = compile(design);
    assert!(!c.has_errors(), "{:#?}", reported(&c));
    build_bundle(&c)
}

#[test]
fn pods_and_addons_need_a_port_on_the_storage_network() {
    let all = found(CEPH, "AIC1221");
    assert!(all[0].contains("workload `job`") || all[1].contains("workload `job`"), "{all:#?}");
    assert!(all.iter().any(|text| text.contains("host `gpu-0` has no port on fabric `san`")));

    let monitored = edited(CEPH, "cluster lab {", "cluster lab { observability {},");
    let usual = edited(&monitored, "[osd.data]", "[osd.data, gpu.san]");
    assert_one(&usual, "AIC1221", &["`app`", "rook-ceph-operator", "stack/prometheus"]);
    assert_none(&edited(CEPH, "[osd.data]", "[osd.data, gpu.san, app.san]"), "AIC1221");
}

#[test]
fn a_chart_uses_the_storage_class_that_its_values_name() {
    let chart = r#"addon db {
      chart = "db", repository = "https://example.com", version = "1", pool = gpus
      values { persistence { "storageClass" = "ceph-disks" } }
    }"#;
    let design = edited(CEPH, "[osd.data]", "[osd.data, app.san]");
    let design = edited(&design, "  mount { volume = data, path = \"/data\" }\n", "") + chart;
    assert_one(&design, "AIC1221", &["add-on `db`", "`gpu-0`"]);
}

#[test]
fn a_routed_path_is_not_checked() {
    let design = edited(CEPH, "10.20.0.0/24", "10.20.0.0/24, gateway = 10.20.0.1");
    assert_none(&design, "AIC1221");
    let plan = &bundle(&design)["storage/plan.md"];
    assert!(plan.contains("Not checked: the switches of fabric `lan` and the router."), "{plan}");
}

#[test]
fn servers_outside_the_hosts_reach_are_reported() {
    let bmc = "fabric oob : ethernet { attach = all.management, existing = true }
        network oob { cidr = 10.30.0.0/24 }";
    for (base, storage, reason) in [
        (RDMA, r#"nfs { server = "10.30.0.200:/a""#, "connects only the BMC"),
        (SMALL, r#"lustre { server = "mgs.example.com@o2ib:/a""#, "on no RDMA fabric"),
        (SMALL, r#"lustre { server = "192.168.1.9@o2ib:/a""#, "no RDMA NIC on fabric `lan`"),
        (RDMA, r#"nfs { network = san, server = "10.77.0.9:/a""#, "outside network `san`"),
    ] {
        let bmc = if base == RDMA { bmc } else { "" };
        let design = format!("{base}{bmc}\nstorage s : {storage}, capacity = 1TB }}");
        assert_one(&design, "AIC1221", &[reason]);
    }
}

#[test]
fn checkpoint_times_follow_the_ports_of_the_hosts() {
    for distribution in ["kubeadm", "k3s"] {
        let cluster = format!("\"1.36\", distribution = {distribution}");
        let design = edited(SMALL, "\"1.36\"", &cluster) + CHECKPOINTS;
        assert_one(&design, "AIC1211", &["at least 400s", "ports of its hosts"]);
        assert_one(&design, "AIC1212", &["at least 200s"]);
        let files = bundle(&design);
        let plan = &files["storage/plan.md"];
        assert!(plan.contains("| 200 s |") && plan.contains("| 400 s |"), "{plan}");
        assert!(files.values().any(|text| text.contains("terminationGracePeriodSeconds: 660")));
    }
}

#[test]
fn the_ports_bound_a_storage_without_throughput() {
    let throughput = ", throughput { read = 100GB/s, write = 100GB/s }";
    let design = SMALL.to_owned() + &edited(CHECKPOINTS, throughput, "");
    assert_one(&design, "AIC1211", &["at least 400s"]);
    assert_one(&edited(&design, "30s", "7min"), "AIC1211", &["is not checked"]);
}

#[test]
fn data_loading_must_fit_the_path() {
    let design = edited(CHECKPOINTS, "read_write_many", "read_write_many, holds = dataset");
    let design = edited(&design, "every = 3min", "every = 1h");
    let loading = |epoch: &str| {
        SMALL.to_owned() + &edited(&design, "nodes = 2", &format!("nodes = 2, epoch = {epoch}"))
    };
    assert_one(&loading("1h"), "AIC1210", &["reads 2.7", "only 2.5GB/s"]);
    assert_none(&loading("2h"), "AIC1210");
}

#[test]
fn gpudirect_storage_is_judged_along_the_path() {
    let with = |base: &str, storage: &str| format!("{base}storage s : {storage}, gds = true }}");
    let server = r#"server = "10.20.0.200:/a", capacity = 1TB"#;
    let tcp = r#"lustre { server = "192.168.1.200@tcp:/a", capacity = 1TB"#;
    for (design, reason) in [
        (with(SMALL, tcp), "uses TCP"),
        (with(RDMA, &format!("vast {{ {server}, options = \"proto=tcp\"")), "uses TCP"),
        (with(RDMA, "external { class = \"c\", nvme_of = tcp"), "uses TCP"),
        (with(RDMA, "external { class = \"c\""), "does not support it"),
        (with(SMALL, &format!("weka {{ {server}")), "`rtx_4090` GPUs"),
        (with(&edited(SMALL, "rtx_4090", "l40s"), &format!("weka {{ {server}")), "only over TCP"),
    ] {
        assert_one(&design, "AIC1208", &[reason]);
    }
    for storage in [
        format!("nfs {{ {server}, options = \"proto=rdma\""),
        format!("beegfs {{ {server}"),
        "external { class = \"c\", nvme_of = rdma, network = san".into(),
    ] {
        assert_none(&with(RDMA, &storage), "AIC1208");
        assert_none(&with(RDMA, &storage), "AIC1221");
    }
}

#[test]
fn nvme_over_fabrics_prepares_the_hosts_without_gpudirect_storage() {
    let files = bundle(&format!("{RDMA}storage s : external {{ class = \"c\", nvme_of = rdma }}"));
    assert!(files["hosts/gpus/storage-modules.conf"].ends_with("\nnvme_rdma\n"));
    assert!(files["hosts/install-plan.json"].contains("nvme-cli"));
    assert!(!files.values().any(|text| text.contains("cufile") || text.contains("nvidia-fs")));
}

const SECOND_SUBNET: &str = r#"use std
cluster lab { kubernetes = "1.36", pods { network = lan, cidr = 10.244.0.0/16, cni = calico } }
host ws[3] : workstation { gpu = rtx_4090, gpus = 2 }
host far : workstation { gpu = rtx_4090, gpus = 2 }
fabric lan : ethernet { attach = ws.lan, existing = true }
fabric lan2 : ethernet { attach = far.lan, existing = true }
network lan { cidr = 192.168.1.0/24 }
network lan2 { cidr = 192.168.2.0/24, gateway = 192.168.2.1 }
control_plane { hosts = ws, endpoint = 192.168.1.210 }
pool gpus { hosts = [ws, far] }
"#;

#[test]
fn a_node_in_a_second_subnet_gets_its_address_and_route() {
    assert_none(SECOND_SUBNET, "AIC0617");
    let files = bundle(SECOND_SUBNET);
    let far = files["hosts/gpus/netplan.yaml"].split("# host: far").nth(1).unwrap();
    assert!(far.contains("to: default") && far.contains("192.168.2.1"), "{far}");
    let inventory = files.iter().find(|(path, _)| path.ends_with("inventory.ini")).unwrap().1;
    assert!(inventory.lines().any(|l| l.starts_with("far ") && l.contains("=192.168.2.2")));
    let calico = files.iter().find(|(path, _)| path.contains("tigera") || path.contains("calico"));
    assert!(calico.is_some() && files.values().any(|text| text.contains("- 192.168.2.0/24")));

    for (old, new, reason) in [
        (", gateway = 192.168.2.1", "", "no port on fabric `lan`"),
        ("cni = calico", "encapsulation = none", "not encapsulated"),
        ("hosts = ws,", "hosts = [ws[0], ws[1], far],", "cannot move to host `far`"),
        ("192.168.2.1 }", "192.168.2.1, mtu = 1400 }", "carries only 1350"),
    ] {
        assert_one(&edited(SECOND_SUBNET, old, new), "AIC0617", &[reason]);
    }
}

#[test]
fn each_fabric_of_a_host_has_its_own_bond() {
    let design = r#"use std
        cluster lab { kubernetes = "1.36", pods { network = lan, cidr = 10.244.0.0/16 } }
        host gpu : dgx_h100
        fabric san : ethernet { attach = gpu.storage[0], existing = true, redundancy = mlag }
        fabric lan : ethernet { attach = gpu.storage[1], existing = true, redundancy = mlag }
        network san { cidr = 10.20.0.0/24 }
        network lan { cidr = 10.10.0.0/24 }
        control_plane { hosts = gpu }
        pool gpus { hosts = gpu }"#;
    let netplan: Value =
        serde_saphyr::from_str(&bundle(design)["hosts/gpus/netplan.yaml"]).unwrap();
    for (bond, address) in [("bond0", "10.10.0.2/24"), ("bond1", "10.20.0.1/24")] {
        let bond = &netplan["network"]["bonds"][bond];
        assert_eq!(bond["addresses"][0], address);
        assert_eq!(bond["interfaces"].as_array().unwrap().len(), 2);
    }
}

#[test]
fn settings_that_cannot_work_are_reported() {
    let service = "workload s : service { image = \"a.example/s:1\", cpu = 1, memory = 1GiB";
    let design = format!("{SMALL}{service}, gpu {{ memory = 8GiB }} }}");
    assert_one(&design, "AIC0811", &["requests no GPU"]);
    let read_only = edited(CHECKPOINTS, "\"/d\"", "\"/d\", read_only = true");
    assert_one(&(SMALL.to_owned() + &read_only), "AIC1207", &["can only read it"]);
    let burst =
        edited(SMALL, "hosts = ws, endpoint", "api { burst = 50000 }, hosts = ws, endpoint");
    assert_one(
        &edited(&burst, "gpus = 2", "gpus = 2, memory = 32GiB"),
        "AIC1308",
        &["50,000 pods"],
    );
    let disk = "disk hdd { interface = sata, capacity = 1TB, write = 150MB/s }
        system slow : server_1u { disk spin : hdd, link cpu[0] -- spin : pcie }
        host head : slow";
    let design =
        edited(RDMA, "host head : control_plane_1u", disk).replace("head.data", "head.lan");
    let design = edited(&design, "hosts = head", "hosts = head, etcd { disk = spin }");
    assert_one(&design, "AIC1305", &["only 150MB/s"]);
    for extra in [
        "addon kube_prometheus_stack { pool = gpus }",
        "gateway g { pool = gpus, addresses = 10.10.0.99 }",
    ] {
        assert_one(&format!("{CEPH}{extra}"), "AIC1303", &["GPU nodes of pool `gpus`"]);
    }
    assert_none(RDMA, "AIC1303");
    let three = edited(RDMA, "host head", "host head[3]");
    let three = edited(&three, "hosts = head", "hosts = head, endpoint = 10.10.0.200");
    assert_none(&three, "AIC1303");
}

#[test]
fn existing_components_keep_their_risks_and_lose_the_limits_of_the_generator() {
    let existing = |components: &str| {
        edited(SMALL, "\"1.36\"", &format!("\"1.36\", existing = [kubernetes, {components}]"))
    };
    let amd = |components| {
        let design = edited(&existing(components), "rtx_4090", "mi300x");
        edited(&design, "gpus { hosts = ws }", "gpus { hosts = ws, gpu { allocation = dra } }")
            + "workload j : batch { image = \"a.example/j:1\", gpus = 1, cpu = 1, memory = 1GiB }"
    };
    assert_one(&amd("jobset"), "AIC1406", &["the bundle does not install"]);
    let files = bundle(&amd("gpu_operator"));
    assert!(files.values().any(|text| text.contains("deviceClassName: gpu.amd.com")));
    assert!(!files.values().any(|text| text.contains("gpu.nvidia.com")));

    let shared = |components| {
        let design = edited(&existing(components), "lan : ethernet", "lan : roce");
        edited(&design, "gpus { hosts = ws }", "gpus { hosts = ws, rdma : shared }")
    };
    assert_one(&shared("gpu_operator"), "AIC0903", &["add `network_operator` to `existing`"]);
    assert_none(&shared("network_operator"), "AIC0903");

    let machines = "host big : server_1u\nhost vm[3] : server_1u { machine = big }\nfabric";
    let design = edited(&existing("gpu_operator"), "fabric", machines);
    assert_one(&edited(&design, "hosts = ws,", "hosts = vm,"), "AIC1310", &["machine `big`"]);
}

/// A Deployment whose pods have the volume `SOURCE`.
pub const DEPLOYMENT: &str = r#"apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec:
      containers: [{name: app, image: "example.com/app:1", resources: {requests: {cpu: "1"}}}]
      volumes: [{name: d, SOURCE}]
"#;

pub const CLAIM: &str = r#"---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: d}
spec: {accessModes: [ReadWriteOnce], storageClassName: own, resources: {requests: {storage: 1Gi}}}
---
"#;

pub const VOLUME: &str = r#"apiVersion: v1
kind: PersistentVolume
metadata: {name: v}
spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, claimRef: {name: d}, SOURCE}
"#;

#[test]
fn the_volumes_of_user_manifests_need_a_path() {
    let design = CEPH.split("storage ceph").next().unwrap().to_owned()
        + "workload app : manifest { file = \"app.yaml\", pool = apps }";
    let (nfs, claimed) = ("nfs: {server: HOST, path: /x}", "persistentVolumeClaim: {claimName: d}");
    let class = "apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata: {name: own}\n\
        provisioner: nfs.csi.k8s.io\nparameters: {server: HOST, share: /x}\n";
    let with_claim = DEPLOYMENT.replace("SOURCE", claimed) + CLAIM;
    for manifest in [
        DEPLOYMENT.replace("SOURCE", nfs),
        with_claim.clone() + &VOLUME.replace("SOURCE", nfs),
        with_claim + class,
    ] {
        for (server, count) in [("10.20.0.200", 1), ("10.10.0.200", 0)] {
            let files =
                [("cluster.aic", design.clone()), ("app.yaml", manifest.replace("HOST", server))];
            let c = checked(&files.map(|(name, text)| (name.to_owned(), text)).into());
            assert_eq!(
                c.diagnostics.iter().filter(|d| d.code == "AIC0617").count(),
                count,
                "{manifest}"
            );
        }
    }
}

#[test]
fn nodes_need_a_path_to_the_services_of_the_site() {
    for setting in ["dns = HOST", "ntp = \"HOST\"", "images { mirror = \"HOST:5000/all\" }"] {
        let design = |host| edited(CEPH, "pods {", &(setting.replace("HOST", host) + ", pods {"));
        assert_one(&design("10.20.0.200"), "AIC0617", &["at 10.20.0.200", "no port on fabric"]);
        assert_none(&design("10.10.0.200"), "AIC0617");
    }
    assert_none(&edited(CEPH, "pods {", "dns = [10.20.0.200, 10.10.0.200], pods {"), "AIC0617");
}

fn write_path(design: &str) -> (String, u64) {
    let plan: Value = serde_json::from_str(&bundle(design)["plan.json"]).unwrap();
    let path = &plan["volumes"][0]["paths"][0];
    (path["write_limit"].as_str().unwrap().into(), path["write_bytes_per_s"].as_u64().unwrap())
}

#[test]
fn shared_links_limit_throughput() {
    let machines = edited(
        SMALL,
        "host ws[3] : workstation { gpu = rtx_4090, gpus = 2 }",
        "system big : server_4u { memory = 1TiB, nic lan : ethernet_1g }\n\
        host pve : big { gpu = rtx_4090, gpus = 6 }\n\
        host ws[3] : workstation { gpu = rtx_4090, gpus = 2, machine = pve }",
    );
    let job = CHECKPOINTS.replace(", restore_within = 30s", "").replace("3min", "9h");
    assert_eq!(write_path(&(machines + &job)), ("ports of its machines".into(), 125_000_000));

    let slow_replication = edited(CEPH, "network = san", "network = lan, cluster_network = san")
        .replace("disks = osd", "disks = quick")
        .replace("filer : storage_2u {", "filer : storage_2u { disk quick[4] : fast\n")
        .replace("host head", "disk fast : nvme_1920 { read = 5GB/s, write = 3GB/s }\nhost head")
        .replace("attach = [osd.data],", "attach = [osd.data.port[0]], link_rate = 1Gb/s,");
    // Four hosts send two more copies over 1 Gb/s each.
    assert_eq!(
        write_path(&slow_replication),
        ("cluster network of the storage".into(), 250_000_000)
    );

    let bonded = |options: &str| {
        let storage = format!(
            "storage fs : nfs {{ server = \"10.10.0.9:/x\", capacity = 9TB{options}\nthroughput \
                {{ read = 9TB/s, write = 9TB/s }} }}"
        );
        let design = super::failures::REDUNDANT.replace("ceph.shared", "fs") + &storage;
        write_path(&design.replace("r.gpu.storage.port[0]", "r.gpu.storage[0]")).1
    };
    assert_eq!(bonded("") * 8, bonded(", options = \"nconnect=8\""));
}

#[test]
fn images_and_models_need_a_source() {
    let mirror =
        edited(CEPH, "pods {", "images { mirror = \"hub.hub.svc.cluster.local:80\" }, pods {");
    assert_one(&mirror, "AIC0617", &["cannot resolve"]);
    assert_one(&edited(CEPH, "example.com/job", "10.20.0.9:5000/job"), "AIC0617", &["cannot pull"]);
    let chat =
        |fields: &str| format!("{SMALL}workload chat : inference {{ gpus = 1, {fields} }}\n");
    assert_one(&chat("model = qwen3_4b, reaches { internet = false }"), "AIC0617", &["download"]);
    assert_none(&chat("model = qwen3_4b"), "AIC0617");
    let slow = |startup: &str| {
        chat(&format!("model = own, startup = {startup}, mount {{ volume = v, path = \"/d\" }}"))
            + "model own : qwen3_4b { hub = \"/d/qwen\" }
            storage fs : nfs { server = \"nas:/x\", capacity = 1TB, throughput { read = 10MB/s } }
            volume v { storage = fs, size = 100GB, access = read_write_many }"
    };
    assert_one(&slow("5min"), "AIC1621", &["reading its model"]);
    assert_none(&slow("30min"), "AIC1621");
}

#[test]
fn a_server_is_found_by_its_name_and_needs_the_address_family_of_the_nodes() {
    let design = |server: &str| {
        CEPH.split("storage ceph").next().unwrap().replace("osd.lan]", "]")
            + &format!("storage fs : nfs {{ server = \"{server}:/x\", capacity = 1TB }}")
    };
    assert_one(&design("osd-0"), "AIC1221", &["no port on fabric `san`"]);
    assert_one(&design("[fd00::5]"), "AIC1221", &["outside network `lan`"]);
}
