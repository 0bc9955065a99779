//! A command that cannot do what the user meant names the next step.

use crate::bundle::data_safety::Project;
use crate::common::{aic, directory};

const DESIGN: &str = r#"use std
cluster lab { kubernetes = "1.36", distribution = k3s, dns = 192.168.1.1 }
host ws[3] : workstation { gpu = rtx_4090, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = ws, endpoint = 192.168.1.210 }
pool gpus { hosts = ws }
"#;

#[track_caller]
fn assert_prints(project: &Project, command: &str, code: i32, expected: &str) {
    let printed = project.run(command, code);
    let words = printed.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains(expected), "{printed}");
}

#[test]
fn fit_lists_all_matching_gpus_and_accepts_suffixes() {
    let project = Project::new("");
    for gpu in ["h100_nvl", "h100_pcie", "h100_sxm"] {
        assert_prints(&project, "fit Qwen/Qwen3-32B --gpu H100", 2, gpu);
    }
    assert_prints(&project, "fit Qwen/Qwen3-32B --gpu l40s --context 8K", 0, "8,192 tokens");
    assert_prints(&project, "fit Qwen/Qwen3-32B --gpu l40s --context 8k", 0, "8,000 tokens");
    assert_prints(&project, "fit Qwen/Qwen3-32B --gpu l40s --context 0", 2, "positive number");
    assert_prints(&project, "fit acme/mine --gpu l40s", 2, "directory of its checkpoint");
}

#[test]
fn fit_reads_a_file_that_declares_only_a_model() {
    let project = Project::new("use std\nmodel mine : qwen3_32b { hub = \"acme/mine\" }\n");
    assert_prints(&project, "fit mine --gpu l40s --design cluster.aic", 0, "acme/mine on vLLM");
}

#[test]
fn helm_key_mistakes_show_the_correct_form() {
    let with =
        |values| Project::new(&format!("{DESIGN}addon gpu_operator {{ values {{ {values} }} }}\n"));
    assert_prints(&with(r#"nameOverride = "gpu""#), "check", 0, "no errors, no warnings");
    let nested = r#"values { "operator" { "upgradeCRD" = true } }"#;
    assert_prints(&with(r#""operator.upgradeCRD" = true"#), "check", 0, nested);
    assert!(!with(r#""app.ini" { a = 1 }"#).run("check", 0).contains("dots"));
}

#[test]
fn a_directory_means_its_design() {
    let project = Project::new("");
    project.write("lab/cluster.aic", DESIGN);
    assert_prints(&project, "build lab", 0, "existing, no switches are planned");
    assert!(project.path("build/plan.json").is_file());
    assert_prints(&project, "build build", 2, "has no cluster.aic");
}

#[test]
fn diff_before_the_first_commit_says_to_commit() {
    let project = Project::new(DESIGN);
    let git = std::process::Command::new("git").arg("init").arg(project.path("")).output();
    assert!(git.unwrap().status.success());
    assert_prints(&project, "diff", 2, "commit the design first");
}

#[test]
fn verify_names_the_nodes_that_it_cannot_match() {
    let project = Project::new(DESIGN);
    let node = "apiVersion: v1\nkind: Node\nmetadata: {name: other}\nstatus: {capacity: {cpu: 8}}";
    project.write("nodes.yaml", node);
    assert_prints(&project, "verify nodes.yaml", 2, "such as `other`, match no host name");
    project.write("nodes.yaml", "apiVersion: v1\nkind: Node\nmetadata: {name: ws-0}\n");
    assert_prints(&project, "verify nodes.yaml", 2, "no check has all the values");
}

#[test]
fn verify_does_not_call_a_known_format_unsupported() {
    let project = Project::new(DESIGN);
    project.write("ws-0.txt", "DCGM_FI_DEV_GPU_TEMP{gpu=\"0\",Hostname=\"ws-0\"} 40\n");
    assert_prints(&project, "verify ws-0.txt", 2, "the files have supported formats");

    project.write("ws-0.txt", "a shopping list\n");
    assert_prints(&project, "verify ws-0.txt", 2, "for the supported formats");
}

#[test]
fn secret_values_are_not_printed() {
    let design = format!("{DESIGN}workload s : manifest {{ file = \"secret.yaml\" }}\n");
    let project = Project::new(&design);
    let secret = |value| {
        format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{ name: db, namespace: default }}\n\
            stringData: {{ password: {value} }}\n"
        )
    };
    project.write("secret.yaml", secret("CANARY-one"));
    project.write("live.yaml", secret("CANARY-three"));
    project.run("build", 0);
    project.write("secret.yaml", secret("CANARY-two"));
    for (command, code) in [
        ("diff build cluster.aic --all --allow unknown", 0),
        ("diff build cluster.aic --markdown --allow unknown", 0),
        ("diff build cluster.aic --format json --html diff.html --allow unknown", 0),
        ("build --check", 1),
        ("diff --live live.yaml", 1),
    ] {
        let printed = project.run(command, code);
        assert!(printed.contains("password") && !printed.contains("CANARY"), "{printed}");
    }
    assert!(!project.read("diff.html").contains("CANARY"));
    project.write("secret.yaml", secret("postgres, url: postgres@CANARY, port: 5432"));
    let printed = project.run("check secret.yaml", 1);
    assert!(printed.contains("password") && !printed.contains("CANARY"), "{printed}");
}

#[test]
fn a_gpu_has_no_more_nvlinks_than_its_model() {
    let design = DESIGN
        .replace("workstation { gpu = rtx_4090, gpus = 2 }", "hgx_h100_8u { gpu = h800_sxm }");
    let dir = directory(&[("cluster.aic", &design)]);
    let (_, out, errors) = aic(dir.path(), &["topo", "ws-0"]);
    assert!(out.contains("NV8") && !out.contains("NV18"), "{out}{errors}");
}

const SWITCHED: &str = r#"use std
cluster c { kubernetes = "1.36", images { mirror = "registry.example.com" } }
rack a[2] { height = 48U, power = 60kW, host g[2] : dgx_h100 }
rack net[2] { height = 48U, power = 30kW, host cp : management_server }
fabric lan : ethernet {
  attach = [a.g.storage.port[0], net.cp.data], leaf = sn5610, racks = net[0]
}
network lan { fabric = lan, cidr = 10.0.0.0/24 }
control_plane { hosts = net[0].cp }
pool gpus { hosts = a.g, gpu { driver = "580" } }
"#;

fn after(command: &str, old: &str, new: &str) -> String {
    let dir = directory(&[("old.aic", SWITCHED), ("cluster.aic", &SWITCHED.replace(old, new))]);
    let (_, out, errors) = aic(dir.path(), &[command, "old.aic", "cluster.aic"]);
    out + &errors
}

#[test]
fn moving_a_switch_to_another_rack_disturbs_its_hosts() {
    let moved = after("rollout", "racks = net[0]", "racks = net[1]");
    assert!(moved.contains("Links may go down"), "{moved}");
    assert!(moved.contains(" in net-0 moves to net-1"), "{moved}");
}

#[test]
fn an_upgrade_first_fills_the_mirror() {
    let plan = after("rollout", "\"580\"", "\"595\"");
    assert!(plan.contains("1. Registry mirror") && plan.contains("driver:595"), "{plan}");
}

#[test]
fn the_command_of_another_tool_leads_to_ours() {
    let project = Project::new(DESIGN);
    assert_prints(&project, "validate", 2, "'check'");
    assert_prints(&project, "apply", 2, "run `aic build`");
    assert_prints(&project, "check -f cluster.aic", 2, "`--design FILE`");
}
