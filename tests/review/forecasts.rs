//! What a review says about a rollout, and the steps that let the rollout finish.
//!
//! `.ci/e2e drains` runs such rollouts on a real control plane.

use aic::internal::compare::report::text::text;
use aic::internal::compare::{Comparison, Impact};

use crate::common::{commands, compared, edited, project, with_file};

/// Six replicas fill six GPUs.
const FULL: &str = r#"use std
cluster lab { kubernetes = "1.36", extras = [tuning] }
host head : server_1u { address = 192.168.1.210 }
host gpu[3] : server_2u { gpu = l40s, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24, ranges = 192.168.1.211..=192.168.1.219 }
control_plane { hosts = head }
pool gpus { hosts = gpu }
workload chat : inference { model = qwen3_8b, gpus = 1, replicas = 6 }
"#;

const UPGRADE: [&str; 2] = ["\"1.36\"", "\"1.37\""];
const CHAT: &str = "workload chat : inference { model = qwen3_8b, gpus = 1, replicas = 6 }";

fn after(design: &str, edits: &[[&str; 2]]) -> Comparison {
    let new = edits.iter().fold(design.to_owned(), |text, [old, new]| edited(&text, old, new));
    let [old, new] = [design, &new].map(project);
    compared(&old, &new)
}

#[track_caller]
fn assert_order(comparison: &Comparison, parts: &[&str]) {
    let all = commands(comparison);
    let mut rest = &all[..];
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("no `{part}` in order:\n{all}")).1;
    }
}

#[test]
fn a_full_pool_is_scaled_down_before_the_irreversible_step() {
    let upgrade = after(FULL, &[UPGRADE]);

    assert!(upgrade.headline().contains("PodDisruptionBudget of `chat`"));
    assert_order(
        &upgrade,
        &[r#"{"replicas":5}"#, "upgrade.yml --limit head", "--limit gpu-2", r#"{"replicas":6}"#],
    );
}

#[test]
fn a_pool_with_a_spare_host_needs_no_remedy() {
    let upgrade = after(&edited(FULL, "replicas = 6", "replicas = 4"), &[UPGRADE]);

    assert_eq!(upgrade.headline(), "Drained: head, gpu-0, gpu-1 and gpu-2 (6 GPUs)");
    assert!(!commands(&upgrade).contains("owned.sh set"));
}

#[test]
fn memory_can_fill_a_pool_too() {
    let server = |memory| {
        format!(
            r#"workload db : service {{ image = "a:1", pool = gpus, cpu = 1, memory = {memory}
                replicas = 6 }}"#
        )
    };
    let design = edited(FULL, "gpus = 2 }", "gpus = 2, memory = 256GiB }");

    for (memory, is_stuck) in [("100GiB", true), ("10GiB", false)] {
        let upgrade = after(&edited(&design, CHAT, &server(memory)), &[UPGRADE]);
        assert_eq!(upgrade.headline().contains("cannot finish"), is_stuck, "{memory}");
    }
}

/// In the lab, the second drain evicted the last ready pod while the others were starting.
#[test]
fn a_server_without_its_budget_may_stop_at_the_next_drain() {
    let mut services = String::new();
    for (name, cpu, replicas) in [("chat", 43, 3), ("one", 62, 1), ("two", 21, 1), ("three", 43, 1)]
    {
        services += &format!(
            "workload {name} : service {{ image = \"a:1\", pool = gpus, cpu = {cpu}, \
            memory = 8GiB, replicas = {replicas} }}\n"
        );
    }

    let upgrade = after(&edited(FULL, CHAT, &services), &[UPGRADE]);
    assert_order(&upgrade, &["100%", "may stop these if they run on its hosts: Deployment chat"]);
}

#[test]
fn reductions_precede_drains_and_additions_follow_hosts() {
    let fewer = ["replicas = 6", "replicas = 4"];

    let shrunk = after(FULL, &[["gpu[3]", "gpu[2]"], fewer]);
    assert_order(&shrunk, &["apply kubernetes/workloads/chat", "remove.yml"]);
    assert!(!shrunk.headline().contains("cannot finish"));

    let repaired = after(FULL, &[["\"1.36\"", "\"1.36\", maintenance = [gpu[2]]"], fewer]);
    assert_order(&repaired, &["apply kubernetes/workloads/chat", "operate.sh drain"]);

    let grown = after(FULL, &[["gpu[3]", "gpu[4]"], ["replicas = 6", "replicas = 8"]]);
    assert_order(&grown, &["--limit gpu-3", "apply kubernetes/workloads/chat"]);
}

#[test]
fn a_renamed_server_frees_a_full_pool_first() {
    let renamed = after(FULL, &[["workload chat", "workload talk"]]);
    assert_order(&renamed, &[r#"chat '{"replicas":0}'"#, "apply kubernetes/workloads/talk"]);
}

#[test]
fn more_replicas_replace_no_pod() {
    let alone = edited(FULL, "gpus = 2 }", "gpus = 4 }").replace("server_2u", "server_4u");
    let mixed = alone.clone() + "workload big : inference { model = qwen3_8b, gpus = 4 }";

    // The limit that keeps packed replicas on two hosts changes after each power of two.
    for (design, counts) in [(alone, [1, 2, 4]), (mixed, [3, 5, 6])] {
        for replicas in counts {
            let [old, new] = [replicas, replicas + 1].map(|count| format!("replicas = {count}"));
            let scaled = after(&edited(&design, "replicas = 6", &old), &[[&old, &new]]);
            assert_eq!(scaled.worst(), Impact::None, "{}", text(&scaled, false));
        }
    }
}

#[test]
fn a_job_without_a_checkpoint_is_not_promised_one() {
    let job = r#"workload tune : training { image = "a:1", nodes = 2, cpu = 8, memory = 16GiB }"#;
    let design = edited(FULL, CHAT, job);

    for edit in [["cpu = 8", "cpu = 6"], UPGRADE] {
        let report = text(&after(&design, &[edit]), false);
        assert!(report.contains("progress is lost: JobSet"), "{report}");
        assert!(!report.contains("last checkpoint"), "{report}");
    }
}

#[test]
fn a_removed_host_counts_with_its_own_gpus() {
    let big = "host big : server_4u { gpu = l40s, gpus = 8 }\n";
    let design = edited(FULL, "hosts = gpu }", "hosts = [gpu, big], mixed = true }") + big;

    let removal = after(&design, &[[big, ""], ["[gpu, big]", "gpu"]]);
    assert!(text(&removal, false).contains("removed from the cluster: big (8 GPUs)"));
}

#[test]
fn a_file_for_workers_leaves_the_control_plane_alone() {
    let design = edited(FULL, "\"1.36\"", "\"1.36\", distribution = k3s");
    let design = edited(&design, "host head : server_1u { address = 192.168.1.210 }\n", "");
    let design = edited(&design, "hosts = head", "hosts = gpu[0..3], endpoint = 192.168.1.210");

    let report = text(&after(&design, &[["gpu[3]", "gpu[4]"]]), false);
    assert!(report.contains("k3s-agent-limits.conf") && !report.contains("Impact rolling-restart"));
}

#[test]
fn an_export_follows_its_clients_and_its_path() {
    for server in ["192.168.1.210", "192.168.1.9"] {
        let design = edited(FULL, "replicas = 6", "replicas = 2")
            + &format!(
                r#"storage nas : nfs {{ server = "{server}:/export", capacity = 20TB }}
                volume data {{ storage = nas, size = 1TB, access = read_write_many
                  namespaces = ["chat"] }}"#
            );

        let grown = after(&design, &[["gpu[3]", "gpu[4]"]]);
        assert_order(&grown, &["New clients: 192.168.1.214", "--limit gpu-3"]);

        let shrunk = after(&design, &[["gpu[3]", "gpu[2]"]]);
        assert_order(&shrunk, &["remove.yml", "The access of 192.168.1.213"]);

        let moved = after(&design, &[[":/export", ":/tank"]]);
        assert_order(&moved, &["/tank", "apply kubernetes/storage"]);

        let scaled = after(&design, &[["replicas = 2", "replicas = 3"]]);
        assert!(!commands(&scaled).contains("NFS"));
    }
}

#[test]
fn a_new_host_name_needs_its_record_first() {
    let server = r#"gateway office {
      from = 192.168.1.0/24, addresses = 192.168.1.230, certificate : secret { secret = "tls" }
    }
    workload web : service {
      image = "a:1", cpu = 1, memory = 1GiB
      port http { number = 80, expose = office, host = "a.example.com", auth = own }
    }"#;

    let renamed = after(&edited(FULL, CHAT, server), &[["a.example", "b.example"]]);
    assert_order(&renamed, &["points `b.example.com`", "owned.sh apply", "record `a.example.com`"]);
}

#[test]
fn the_pods_of_a_removed_host_may_not_fit_into_the_gaps() {
    let servers = r#"
        workload small : service {
          image = "a:1", pool = gpus, cpu = 1, memory = 58GiB, replicas = 4
        }
        workload big : service {
          image = "a:1", pool = gpus, cpu = 1, memory = 116GiB, replicas = 4
        }"#;
    let design = edited(&edited(FULL, CHAT, servers), "gpu[3]", "gpu[4]");

    let crowded = after(&design, &[["gpu[4]", "gpu[3]"]]);
    assert_order(&crowded, &["remove.yml", "If pods of `big` stay pending"]);

    let roomy = after(&edited(&design, "gpu[4]", "gpu[8]"), &[["gpu[8]", "gpu[7]"]]);
    assert!(!commands(&roomy).contains("stay pending"));
}

#[test]
fn large_pods_may_not_fit_between_small_ones() {
    let servers = r#"
        workload big : service {
          image = "a:1", pool = gpus, cpu = 1, memory = 220GiB, replicas = 2
        }
        workload small : service {
          image = "a:1", pool = gpus, cpu = 1, memory = 55GiB, replicas = 4
        }"#;
    let design = edited(&edited(FULL, CHAT, servers), "gpu[3]", "gpu[4]");

    let crowded = after(&design, &[["replicas = 2", "replicas = 3"]]);
    assert!(crowded.headline().contains("`big` may find no room"), "{}", crowded.headline());
    assert_order(&crowded, &["workloads/big", "#   sh install/owned.sh set deployment/small"]);

    let roomy = after(&edited(&design, "gpu[4]", "gpu[8]"), &[["replicas = 2", "replicas = 3"]]);
    assert!(!roomy.headline().contains("room"), "{}", roomy.headline());
}

#[test]
fn a_host_that_is_left_out_gets_no_reboot() {
    let old = crate::common::example("talos");
    let design = edited(&old["cluster.aic"], "count = 32 }", "count = 16 }");
    let all = commands(&compared(&old, &with_file(&old, "cluster.aic", design)));

    let reboot = all.lines().find(|line| line.ends_with(" reboot")).expect(&all);
    assert!(reboot.contains(r#""${AIC_LEFT_OUT:-}" || talosctl --nodes"#), "{reboot}");
}
