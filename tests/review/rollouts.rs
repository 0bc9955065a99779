//! `aic rollout`: the order of the steps, and the script.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use aic::internal::compare::rollout::{self, Step};
use serde_json::Value;

use super::field_sweep::diff;
use crate::common::{
    EXAMPLES, StringMap, aic, build_bundle, bundle_of, checked, directory, edited, example,
    is_nightly, reported, some, with_file, write_files,
};
use crate::topology::lock::locked;

const DESIGN: &str = r#"use std
cluster lab { kubernetes = "1.36", distribution = kubeadm }
rack r { power = 90kW, host cp[3] : cpu_1u, host app[4] : cpu_1u, host gpu[4] : l40s_2u }
fabric lan : ethernet { attach = all, leaf = sn5610 }
network lan { cidr = 10.10.0.0/24, reserved = 10.10.0.1..=10.10.0.19 }
control_plane { hosts = r.cp, endpoint = 10.10.0.10 }
pool apps { hosts = r.app }
pool gpus { hosts = r.gpu, gpu { driver = "580" } }
storage disks : longhorn { hosts = r.app, capacity = 1TB }
storage files : nfs { server = "10.10.0.5:/data", capacity = 9TB }
volume saved { storage = files, size = 1TB, access = read_write_many }
queue team { pool = gpus }
workload job : training {
  image = "example.com/job:1", command = ["torchrun", "t.py"], nodes = 2, cpu = 16, memory = 64GiB
  mount { volume = saved, path = "/saved" }
  checkpoint { volume = saved, size = 10GB, every = 20min }
}
"#;

/// Everyday changes of `DESIGN`.
const EDITS: &[(&str, &str)] = &[
    ("gpu[4]", "gpu[3]"),
    ("gpu[4]", "gpu[6]"),
    ("app[4]", "app[3]"),
    ("cp[3]", "cp[5]"),
    ("hosts = r.cp,", "hosts = [r.cp[1], r.cp[2], r.app[3]],"),
    ("\"580\"", "\"595\""),
    ("\"1.36\",", "\"1.36\", maintenance = [r.gpu[1], r.cp[0]],"),
    ("\"1.36\",", "\"1.36\", ntp = \"10.10.0.2\","),
    ("\"1.36\",", "\"1.36\", proxy { url = \"http://10.10.0.3:3128\" },"),
    ("\"1.36\"", "\"1.35\""),
    ("hosts = r.gpu,", "hosts = r.gpu, os { kernel_args = \"quiet\" },"),
    ("hosts = r.app }", "hosts = r.app, os { kernel_args = \"quiet\" } }"),
    ("10.10.0.10 }", "10.10.0.10, etcd { quota = 4GiB } }"),
    ("10.10.0.10 }", "10.10.0.10, etcd { backup { storage = files } } }"),
    ("leaf = sn5610", "leaf = sn5610, mtu = 1500"),
    ("job:1", "job:2"),
    ("workload job", "workload other"),
    ("queue team { pool = gpus", "queue team { pool = gpus, gpus = 8"),
    ("size = 1TB", "size = 2TB"),
];

fn files(design: &str) -> StringMap {
    with_file(&StringMap::new(), "cluster.aic", design)
}

fn bundle(files: &StringMap) -> StringMap {
    let c = checked(files);
    assert!(!c.has_errors(), "{:#?}", reported(&c));
    build_bundle(&c)
}

/// The steps of a change to a locked design.
fn steps(design: &str, edits: &[(&str, &str)]) -> Vec<Step> {
    let old = locked(&files(design));
    let new = edits.iter().fold(design.to_owned(), |text, (old, new)| edited(&text, old, new));
    rollout::steps(&diff(&bundle(&old), &bundle(&with_file(&old, "cluster.aic", new))))
}

#[track_caller]
fn assert_order(steps: &[Step], phrases: &[&str]) {
    let text = rollout::markdown(steps, "");
    let mut rest = text.as_str();
    for phrase in phrases {
        rest =
            rest.split_once(phrase).unwrap_or_else(|| panic!("no `{phrase}` in order:\n{text}")).1;
    }
}

#[test]
fn a_host_leaves_before_its_ports() {
    let steps = steps(DESIGN, &[("app[4]", "app[3]")]);
    assert_order(
        &steps,
        &["remove.yml -e aic_remove=r-app-3", "to remove:", "r-app-3 ", "load these"],
    );
    assert!(!rollout::markdown(&steps, "").contains("--limit r-app-3"));
}

#[test]
fn new_hosts_join_before_the_old_ones_leave() {
    let steps = steps(DESIGN, &[("host cp[3]", "host head[3]"), ("r.cp", "r.head")]);
    assert_order(
        &steps,
        &[
            "keep the ports",
            "drop-members r-cp-0 r-cp-1 r-cp-2",
            "--limit r-head-0,r-head-1,r-head-2 -e aic_old_servers=10.10.0.",
            "aic_remove=r-cp-0",
            "aic_remove=r-cp-2",
            "load these files",
        ],
    );
}

#[test]
fn hosts_get_new_ports_and_packages_before_the_objects_that_need_them() {
    let web = "gateway office { addresses = 10.10.0.9 }\n\
        workload web : service { pool = apps, image = \"example.com/a:1\", cpu = 1, memory = 1GiB\n\
        port db { number = 5432, protocol = tcp, expose = office, auth = own } }\n";
    let design = format!("{DESIGN}{web}");
    let phrases = ["site.yml --skip-tags addons --limit r-cp-0", "kubernetes/workloads"];
    assert_order(&steps(&design, &[("5432", "5433")]), &phrases);
    assert!(!format!("{:?}", steps(&design, &[("a:1", "a:2")])).contains("site.yml"));

    let nfs = "storage files : nfs { server = \"10.10.0.5:/data\", capacity = 9TB }";
    let plain = DESIGN.split("storage disks").next().unwrap();
    let added = steps(plain, &[("pool apps", &format!("{nfs}\npool apps"))]);
    assert_order(&added, &["site.yml --skip-tags addons --limit r-cp-0", "install"]);
}

#[test]
fn a_host_leaves_before_another_takes_its_address() {
    let renamed = DESIGN.replace("app[4]", "web[4]").replace("r.app", "r.web");
    let comparison = diff(&bundle(&files(DESIGN)), &bundle(&files(&renamed)));
    assert!(!serde_json::to_string(&comparison).unwrap().contains("renamed_from"));
    let phrases =
        ["aic_remove=r-app-0", "takes its address", "--limit r-web-0", "aic_remove=r-app-1"];
    assert_order(&rollout::steps(&comparison), &phrases);
}

#[test]
fn a_host_in_maintenance_keeps_its_place_and_leaves_the_quota() {
    let design = edited(DESIGN, "\"1.36\",", "\"1.36\", maintenance = r.gpu[0],");
    let [old, new] = [DESIGN, &design].map(|design| bundle(&files(design)));
    for file in ["network/cables.csv", "network/addresses.csv", "hosts/gpus/netplan.yaml"] {
        assert_eq!(old[file], new[file]);
    }
    let plan: Value = serde_json::from_str(&new["plan.json"]).unwrap();
    assert_eq!(plan["workloads"][0]["pods"][0]["candidates"].as_array().unwrap().len(), 3);
    assert!(old["kubernetes/scheduling/queues.yaml"] != new["kubernetes/scheduling/queues.yaml"]);
    assert!(new["ansible/inventory.ini"].contains("[maintenance]\nr-gpu-0\n"));
    let phrases = ["checkpoints 15", "drain r-gpu-0", "apply.sh", "kubernetes/scheduling"];
    assert_order(&rollout::steps(&diff(&old, &new)), &phrases);
    assert_order(
        &rollout::steps(&diff(&new, &old)),
        &["--limit r-gpu-0", "kubectl uncordon r-gpu-0"],
    );
}

#[test]
fn a_job_that_needs_a_host_in_maintenance_does_not_block_the_build() {
    let design = DESIGN
        .replace("nodes = 2", "nodes = 4")
        .replace("pool = gpus }", "pool = gpus, gpus = 16 }");
    bundle(&files(&design));
    bundle(&files(&edited(&design, "\"1.36\",", "\"1.36\", maintenance = r.gpu[0],")));
}

#[test]
fn a_driver_restarts_in_batches() {
    let phrases = [
        "apply kubernetes/gpu",
        "checkpoints",
        "driver r-gpu-0\n",
        "driver r-gpu-1 r-gpu-2 r-gpu-3",
        "ready.sh",
    ];
    assert_order(&steps(DESIGN, &[("\"580\"", "\"595\"")]), &phrases);
}

#[test]
fn an_amd_driver_of_the_hosts_is_replaced_in_batches() {
    let amd = "server_2u { gpu = mi210, gpus = 2 }";
    let design = edited(&edited(DESIGN, "l40s_2u", amd), "\"580\"", "\"6.4.1\"");
    let steps = steps(&design, &[("6.4.1", "6.4.3")]);

    assert_order(&steps, &["Change the machines", "r-gpu-0", "install the new driver", "r-gpu-3"]);
    assert!(!rollout::markdown(&steps, "").contains("r-app-0"));
}

#[test]
fn a_host_that_can_hold_a_local_volume_leaves_only_after_a_confirmation() {
    let design = DESIGN.to_owned()
        + "storage local : local_path\n\
        volume home { storage = local, size = 9GB, access = read_write_once }\n\
        workload web : service {\n\
          image = \"example.com/web:1\", pool = apps, cpu = 1, memory = 1GiB\n\
          mount { volume = home, path = \"/home\" }\n\
        }\n";

    let steps = steps(&design, &[("app[4]", "app[3]")]);
    assert_order(&steps, &["node-local volume", "the only copy", "r-app-3"]);
}

#[test]
fn a_backup_needs_storage_outside_the_cluster() {
    for (storage, is_accepted) in [
        ("nfs { server = \"10.10.0.5:/b\", capacity = 1TB }", true),
        ("s3 { bucket = \"backups\", region = \"eu-west-1\" }", true),
        ("nfs { server = \"r-app-1:/b\", capacity = 1TB }", false),
        ("s3 { bucket = \"backups\", endpoint = \"http://minio.data.svc:9000\" }", false),
        ("local_path", false),
    ] {
        let design =
            edited(DESIGN, "10.10.0.10 }", "10.10.0.10, etcd { backup { storage = b } } }");
        let c = checked(&files(&format!("{design}storage b : {storage}")));
        assert_eq!(c.diagnostics.iter().all(|d| d.code != "AIC1223"), is_accepted, "{storage}");
    }
}

fn hosts(bundle: &StringMap) -> Vec<Value> {
    serde_json::from_str::<Value>(&bundle["plan.json"]).unwrap()["hosts"]
        .as_array()
        .unwrap()
        .clone()
}

fn name(host: &Value) -> String {
    host["name"].as_str().unwrap().to_owned()
}

/// Follows the commands, and keeps track of the nodes and the etcd members.
fn assert_can_be_followed(old: &StringMap, new: &StringMap) {
    let steps = rollout::steps(&diff(old, new));
    let text = rollout::markdown(&steps, "");
    let is_member = |host: &&Value| host["roles"].to_string().contains("etcd");
    let [before, after] = [old, new].map(hosts);
    let mut nodes = BTreeSet::from_iter(before.iter().map(name));
    let mut members = BTreeSet::from_iter(before.iter().filter(is_member).map(name));
    for line in steps.iter().flat_map(|step| step.commands.iter().chain(&step.check)) {
        let words = Vec::from_iter(line.trim_end_matches(')').split(' '));
        let value = |flag: &str| words.windows(2).find(|pair| pair[0] == flag).map(|pair| pair[1]);
        let mut stopped = Vec::new();
        if line.starts_with("# ") {
            continue;
        }
        for word in &words {
            let path =
                if word.ends_with(".yml") { format!("ansible/{word}") } else { word.to_string() };
            assert!(!word.ends_with("kustomization.yaml"), "{text}");
            let is_path = ["ansible/", "install/", "kubernetes/", "control-plane/"];
            let exists =
                new.contains_key(&path) || new.contains_key(&format!("{path}/kustomization.yaml"));
            assert!(
                exists || !is_path.iter().any(|start| path.starts_with(start)),
                "{path}\n{text}"
            );
        }
        if let Some(limit) = value("--limit") {
            for host in limit.split(',') {
                let planned = after.iter().find(|other| other["name"] == host).expect(&text);
                assert!(planned["maintenance"].is_null(), "{host}\n{text}");
                assert!(nodes.contains(host) || line.contains("site.yml"), "{host}\n{text}");
                nodes.insert(host.into());
                members.extend(Some(planned).filter(is_member).map(name));
                stopped.extend(line.contains("aic_batch").then_some(host));
            }
        } else if let Some(host) =
            value("-e").and_then(|v| v.strip_prefix("aic_remove=")).or(value("forget"))
        {
            members.remove(host);
            assert!(nodes.remove(host) && !members.is_empty(), "{host}\n{text}");
        } else if words[1] == "install/operate.sh" {
            let named = words[3..].iter().filter(|w| w.parse::<u32>().is_err() && !w.contains('/'));
            for host in named {
                // Without playbooks, a person joins a host before this command waits for it.
                let joins =
                    words[2] == "uncordon" && after.iter().any(|other| other["name"] == *host);
                assert!(nodes.contains(*host) || joins, "{host}\n{text}");
                nodes.insert(host.to_string());
                members.extend(
                    after.iter().filter(is_member).map(name).filter(|n| joins && n == host),
                );
                stopped.extend(["drain", "driver"].contains(&words[2]).then_some(*host));
            }
        }
        assert!(stopped.iter().filter(|host| members.contains(**host)).count() <= 1, "{text}");
    }
    let is_cloud =
        new.contains_key("cluster/README.md") && !new.contains_key("cluster/install-config.yaml");
    let missing = after.iter().filter(|h| h["maintenance"].is_null() && !nodes.contains(&name(h)));
    assert!(is_cloud || text.contains("# Stop here") || missing.count() == 0, "{text}");
}

/// Pairs of old and new designs: an edit of each example, and seeded edits in both directions.
fn changes() -> Vec<[StringMap; 2]> {
    let mut out = Vec::new();
    let pool = regex::Regex::new(r"(?m)^pool \w+ +\{").unwrap();
    for name in crate::common::sample(EXAMPLES.to_vec(), 7) {
        let old = example(name);
        let edit = "$0 labels { \"example.com/team\" = \"a\" }\n os { kernel_args = \"quiet\" }\n";
        let candidates = [edit, "$0 labels { \"example.com/team\" = \"a\" }\n", "$0"];
        let new = candidates.map(|edit| {
            with_file(&old, "cluster.aic", pool.replace_all(&old["cluster.aic"], edit))
        });
        out.push([old, new.into_iter().find(|new| !checked(new).has_errors()).unwrap()]);
    }
    let (mut seed, wanted) = (61_u64, out.len() + if is_nightly() { 200 } else { 8 });
    let mut pick = |count: usize| {
        seed = seed.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        (seed >> 33) as usize % count
    };
    while out.len() < wanted {
        let design = on(["kubeadm", "k3s", "rke2", "talos, dns = 10.10.0.2"][pick(4)]);
        let mut text = design.clone();
        for _ in 0..=pick(3) {
            let (old, new) = EDITS[pick(EDITS.len())];
            text = text.replacen(old, new, 1);
        }
        let base = if pick(3) > 0 { locked(&files(&design)) } else { files(&design) };
        let new = with_file(&base, "cluster.aic", text);
        if !checked(&new).has_errors() {
            out.push(if pick(2) == 0 { [base, new] } else { [new, base] });
        }
    }
    out
}

#[test]
fn every_host_and_path_exists_at_its_step_and_etcd_keeps_its_quorum() {
    for [old, new] in some(changes(), 16) {
        assert_can_be_followed(&bundle(&old), &bundle(&new));
    }
}

/// Builds the old design, saves the script, and builds the new design.
fn prepare(dir: &Path, [old, new]: &[StringMap; 2]) {
    for (name, design) in [("old", old), ("build", new)] {
        let files = bundle(design);
        let index = String::from_iter(files.keys().map(|path| format!("{path}\n")));
        write_files(&dir.join(name), &with_file(&files, ".aic-files", index));
    }
    let (code, script, error) = aic(dir, &["rollout", "old", "build", "--script"]);
    assert_eq!(code, 0, "{error}");
    std::fs::write(dir.join("rollout.sh"), script).unwrap();
}

#[test]
#[ignore = "needs shellcheck"]
fn scripts_pass_shellcheck() {
    for change in changes() {
        let dir = directory(&[]);
        prepare(dir.path(), &change);
        let result =
            Command::new("shellcheck").arg(dir.path().join("rollout.sh")).output().unwrap();
        assert!(result.status.success(), "{}", String::from_utf8_lossy(&result.stdout));
    }
}

#[cfg(unix)]
#[test]
fn a_script_asks_stops_at_a_failure_and_resumes() {
    use std::os::unix::fs::PermissionsExt;
    let stub = "#!/bin/sh\necho \"$*\" >>\"$HOME/calls\"\n! echo \"$*\" | grep -qF -- \"$FAILS\"\n";
    let dir = directory(&[("bin/kubectl", stub), ("bin/ansible-playbook", stub)]);
    for program in ["bin/kubectl", "bin/ansible-playbook"] {
        std::fs::set_permissions(dir.path().join(program), PermissionsExt::from_mode(0o755))
            .unwrap();
    }
    let (old, new) = EDITS[11];
    prepare(dir.path(), &[files(DESIGN), files(&edited(DESIGN, old, new))]);
    let run = |command: &str, fails: &str| {
        let result = Command::new("sh")
            .args(["-c", &format!(": >calls; export PATH=$HOME/bin:$PATH; {command} 2>&1")])
            .envs([("HOME", dir.path().to_str().unwrap()), ("FAILS", fails)])
            .current_dir(dir.path())
            .output()
            .unwrap();
        let calls = std::fs::read_to_string(dir.path().join("calls")).unwrap();
        let hosts = calls.lines().filter_map(|line| line.split_once("--limit r-app-"));
        let hosts = String::from_iter(hosts.map(|(_, number)| number));
        (result.status.success(), hosts, String::from_utf8(result.stdout).unwrap())
    };
    let wrong = run("sh rollout.sh --yes old", "never");
    assert!(!wrong.0 && wrong.1.is_empty() && wrong.2.contains("not the new bundle"), "{wrong:?}");
    for (command, fails, succeeds, hosts) in [
        ("printf 'y\\ny\\nn\\n' | sh rollout.sh", "never", false, "0"),
        ("sh rollout.sh --yes", "r-app-2", false, "12"),
        ("sh rollout.sh --yes", "never", true, "23"),
    ] {
        let result = run(command, fails);
        assert_eq!((result.0, &*result.1), (succeeds, hosts), "{}", result.2);
    }
}

#[test]
fn running_hosts_keep_the_old_mount_of_their_etcd_disk() {
    let new = bundle_of("rke2");
    let moved = |(path, text): (&String, &String)| {
        (path.replace("-db.mount", "-db-etcd.mount"), text.clone())
    };
    let comparison = diff(&new.iter().map(moved).collect(), new);
    assert!(
        comparison.changes.len() == 2 && comparison.worst() == aic::internal::compare::Impact::None
    );
}

#[test]
fn a_lower_mtu_reaches_the_pods_before_the_switches() {
    let [small, large] = ["mtu = 1500", "mtu = 9000"].map(|mtu| format!("leaf = sn5610, {mtu}"));
    let design = edited(DESIGN, "leaf = sn5610", &large);
    assert_order(&steps(&design, &[(&large, &small)]), &["install.sh", "site.yml", "load these"]);
    let design = edited(DESIGN, "leaf = sn5610", &small);
    assert_order(&steps(&design, &[(&small, &large)]), &["load these", "site.yml", "install.sh"]);
}

#[test]
fn a_change_that_the_cluster_refuses_stops_the_rollout() {
    let k3s = on("k3s");
    for steps in [
        steps(DESIGN, &[("size = 1TB", "size = 500GB")]),
        steps(&k3s, &[("endpoint = 10.10.0.10", "endpoint = 10.10.0.11")]),
    ] {
        assert!(
            steps
                .iter()
                .filter(|step| step.title != "Losses")
                .map(|step| &step.commands[0][..11])
                .eq(["# Stop here"]),
            "{steps:#?}"
        );
    }
}

#[test]
fn changes_that_need_preparation_say_so_first() {
    let moved = steps(DESIGN, &[("capacity = 1TB", "capacity = 1TB, path = \"/mnt/fast\"")]);
    assert_order(&moved, &["evict the old disks", "install.sh"]);
    let pods = "\"1.36\", pods { network = lan, cidr = 10.244.0.0/16, mtu = 1400 },";
    let values = &bundle(&files(&edited(DESIGN, "\"1.36\",", pods)))["install/cilium/values.yaml"];
    assert!(values.contains("MTU: 1450"), "{values}");
}

#[test]
fn a_host_that_leaves_a_storage_gives_up_its_data() {
    let edit = ("longhorn { hosts = r.app,", "longhorn { hosts = r.app[0..3],");
    assert_order(&steps(DESIGN, &[edit]), &["apply.sh", "evacuate r-app-3"]);
}

#[test]
fn a_returning_host_takes_part_in_an_upgrade() {
    let design = edited(DESIGN, "\"1.36\",", "\"1.35\", maintenance = r.cp[0],");
    let both = steps(&design, &[("\"1.35\", maintenance = r.cp[0],", "\"1.36\",")]);
    assert_order(&both, &["start these hosts", "upgrade.yml --limit r-cp-0,r-cp-1,r-cp-2"]);
    assert_order(&steps(&design, &[("1.35", "1.36")]), &["Stop here", "r-cp-0"]);
}

const SERVICE: &str = r#"
gateway office { addresses = 10.10.0.9, certificate : secret { secret = "tls" } }
workload llm : service {
  pool = gpus, image = "example.com/a:1", cpu = 1, memory = 1GiB, gpus = 4, replicas = 2
  port http { number = 8000, expose = office, host = "llm.example.com", auth = keys }
}
"#;

#[test]
fn a_renamed_service_starts_before_the_gateway_switches() {
    let steps = steps(&format!("{DESIGN}{SERVICE}"), &[("workload llm", "workload chat")]);
    assert_order(
        &steps,
        &[
            "apply kubernetes/namespaces/chat.yaml",
            "kubectl create secret generic chat-keys -n chat",
            "kubectl get secret chat-keys -n chat",
            "apply kubernetes/workloads/chat",
            "kubectl rollout status deployment/chat -n chat",
            "apply kubernetes/gateways",
            "ready.sh",
            "delete deployment/llm/llm",
        ],
    );

    let text = rollout::markdown(&steps, "");
    assert_eq!(text.matches("apply kubernetes/gateways").count(), 1, "{text}");
    assert!(!text.contains("Unavailable") && !text.contains("too few GPUs"), "{text}");
}

#[test]
fn an_outage_that_cannot_be_avoided_is_announced() {
    let design = format!("{DESIGN}{SERVICE}");
    let rename = [("workload llm", "workload chat")];

    let full = design.replace("replicas = 2", "replicas = 3");
    assert_order(
        &steps(&full, &rename),
        &["may find no room", "set deployment/llm/llm", "workloads/chat"],
    );

    let flux = design.replace("kubeadm", "kubeadm, gitops = flux");
    assert_order(&steps(&flux, &rename), &["The gateway", "push the bundle"]);

    let readme = include_str!("../designs/readme/cluster.aic");
    assert_order(
        &steps(readme, &[("07-20", "07-27")]),
        &["new pod is ready: Deployment notebook/notebook", "owned.sh apply"],
    );
    assert!(!rollout::markdown(&steps(&design, &[("a:1", "a:2")]), "").contains("Unavailable"));
}

#[test]
fn changed_workloads_are_checked_during_maintenance() {
    let design =
        format!("{DESIGN}{SERVICE}").replace("kubeadm", "kubeadm, maintenance = [r.app[0]]");
    assert_order(
        &steps(&design, &[("a:1", "a:2")]),
        &["workloads/llm", "rollout status deployment/llm -n llm"],
    );
}

#[test]
fn maintenance_that_takes_the_only_replica_is_reported() {
    let design = include_str!("../designs/readme/cluster.aic")
        .replace("1TB", "1TB, replicas = 1")
        .replace("k3s,", "k3s, maintenance = [ws[2]],");
    let found = reported(&checked(&files(&design))).concat();
    assert!(found.contains("AIC1311") && found.contains("volume `home`"), "{found}");
}

#[test]
fn new_code_in_a_pools_script_has_no_impact_but_new_settings_do() {
    let new = bundle_of("atlas");
    let impact = |path: &str, text: &str| {
        assert_ne!(new[path], text);

        // The plan of such a bundle has no disks.
        let old =
            with_file(new, "plan.json", new["plan.json"].replace("\"disks\": [", "\"unread\": ["));
        diff(&with_file(&old, path, text), new).worst()
    };

    let lvm = include_str!("../data/scripts-0.4.0/lvm.txt");
    for (path, text) in [
        ("hosts/training/lvm.sh", lvm),
        ("hosts/training/peers.sh", include_str!("../data/scripts-0.4.0/peers.txt")),
    ] {
        assert_eq!(impact(path, text), aic::internal::compare::Impact::None, "{path}");
    }
    assert_eq!(
        impact("hosts/training/lvm.sh", &lvm.replace("-eq ", "-eq 1")),
        aic::internal::compare::Impact::DataLoss
    );
}

fn on(distribution: &str) -> String {
    let design = DESIGN.replace("kubeadm", distribution);
    match distribution {
        "k3s" => design.replace("storage files", "@allow(unkept-mounts, \"lab\")\nstorage files"),
        _ => design,
    }
}
