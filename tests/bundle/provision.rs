//! The install plan, the playbooks and pod admission. `.ci/e2e hosts` and `boot` run them.

use std::process::Command;

use serde_json::Value;

use crate::common::{
    EXAMPLES, StringMap, build_bundle, build_file, bundle_of, checked, example, reported, some,
    with_edits,
};

fn lab() -> StringMap {
    [("cluster.aic".into(), include_str!("../e2e/boot/cluster.aic").into())].into()
}

fn plan(bundle: &StringMap) -> Option<Value> {
    Some(serde_json::from_str(bundle.get("hosts/install-plan.json")?).unwrap())
}

#[test]
fn admission_agrees_with_recorded_kubelet_verdicts() {
    let rows: Vec<&str> = include_str!("../data/kubelet-verdicts.csv").lines().skip(1).collect();
    assert_eq!(rows.len(), 40);
    for row in some(rows, 8) {
        let [policy, gpus, millicores, memory, pages, verdict] =
            row.split(',').collect::<Vec<_>>()[..]
        else {
            panic!("{row}")
        };
        let cpu = millicores.parse::<f64>().unwrap() / 1000.0;
        let requests = format!(
            "gpus = {gpus}, cpu = {cpu}, memory = {memory}MiB, hugepages = {pages}MiB, shm = 0B"
        );
        let files = with_edits(
            &lab(),
            &[
                ("policy = single_numa_node", &format!("policy = {policy}")),
                ("gpus = 1 cpu = 2 memory = 1GiB hugepages = 64MiB", &requests),
            ],
        );
        let found = reported(&checked(&files));
        let rejects = |code| found.iter().any(|line| line.starts_with(code));
        // The node has only 256 MiB of HugePages.
        if pages == "384" {
            assert!(verdict != "Running" && checked(&files).has_errors(), "{row}: {found:?}");
            continue;
        }
        assert_eq!(rejects("AIC0704"), verdict == "TopologyAffinityError", "{row}: {found:?}");
        assert_eq!(rejects("AIC0710"), verdict == "SMTAlignmentError", "{row}: {found:?}");
    }
}

#[test]
fn replicas_that_fit_the_node_but_not_its_numa_nodes_are_reported() {
    let codes = |memory: &str| {
        let edits =
            [("memory = 1GiB hugepages = 64MiB", &*format!("replicas = 3, memory = {memory}"))];
        reported(&checked(&with_edits(&lab(), &edits)))
            .iter()
            .any(|line| line.starts_with("AIC0704"))
    };
    assert!(codes("2GiB") && !codes("1GiB"));
}

#[test]
fn reserved_cpus_follow_the_thread_numbering() {
    for (numbering, list) in [("adjacent", "0-1,6-7"), ("cores_first", "0,3,6,9")] {
        let files = with_edits(&lab(), &[("= adjacent", &format!("= {numbering}"))]);
        assert!(build_file(&checked(&files), "hosts/gpus/kubelet.yaml").contains(list), "{list}");
    }
}

#[test]
fn a_small_cluster_can_run_workloads_on_its_control_plane_host() {
    for (distribution, system) in [("k3s", "cpu_1u"), ("kubeadm", "cpu_1u"), ("rke2", "l40s_2u")] {
        let design = format!(
            "use std\ncluster lab {{ kubernetes = \"1.36\", distribution = {distribution} }}
            host node[3] : {system}\ncontrol_plane {{ hosts = node[0] }}\npool all_hosts {{ hosts \
            = node }}"
        );
        let bundle = build_bundle(&checked(&[("cluster.aic".into(), design)].into()));
        assert!(bundle["ansible/inventory.ini"].contains("\n[control_plane]\nnode-0\n"));
    }
}

#[test]
fn the_plan_installs_every_host_file() {
    let not_installed =
        ["/hosts.csv", "/nics.csv", ".md", ".json", "/packages.sh", "/flowcontrol.yaml"];
    for name in EXAMPLES {
        let bundle = bundle_of(name);
        let Some(plan) = plan(bundle) else { continue };
        let (files, steps) = (plan["files"].as_array().unwrap(), plan["steps"].as_array().unwrap());
        for path in bundle
            .keys()
            .filter(|path| path.starts_with("hosts/") || path.starts_with("control-plane/"))
        {
            let is_planned = files.iter().any(|file| file["source"] == **path);
            assert!(
                is_planned || not_installed.iter().any(|end| path.ends_with(end)),
                "{name}: {path}"
            );
        }
        for file in files.iter().filter(|file| file["step"].is_string()) {
            assert!(steps.iter().any(|step| step["name"] == file["step"]), "{name}: {file}");
        }
    }
}

#[test]
fn install_script_asks_before_it_changes_anything() {
    let dir = tempfile::tempdir().unwrap();
    let script = dir.path().join("install.sh");
    std::fs::write(&script, &bundle_of("starter")["install/install.sh"]).unwrap();
    std::fs::write(dir.path().join("needs.tsv"), "").unwrap();
    let context = "fix_context() { :; }\nrelease_context() { :; }\n";
    std::fs::write(dir.path().join("context.sh"), context).unwrap();

    // The stand-ins print their names and arguments. `.ci/e2e ownership` runs the real scripts.
    for name in ["plan.sh", "owned.sh"] {
        std::fs::write(dir.path().join(name), "echo \"ran $0 $*\"").unwrap();
    }
    let run = |options: &str| {
        let output = Command::new("sh").arg(&script).args(options.split_whitespace()).output();
        let output = output.unwrap();
        (output.status.success(), String::from_utf8(output.stdout).unwrap())
    };

    let (is_ok, output) = run("");
    assert!(!is_ok && output.contains("Nothing was installed"), "{output}");
    assert_eq!(output.matches("ran ").count(), 1, "{output}");
    assert_eq!(run("--plan --yes"), (true, "ran plan.sh \n".into()));

    let (is_ok, output) = run("--list");
    assert!(
        is_ok && output.contains("kubernetes/workloads") && !output.contains("ran "),
        "{output}"
    );
}

#[test]
fn rollout_of_an_upgrade_lists_the_steps_of_the_plan() {
    for name in ["starter", "workstations", "rke2"] {
        let old = build_bundle(&checked(&with_edits(&example(name), &[("\"1.36\"", "\"1.35\"")])));
        let steps = aic::internal::compare::rollout::steps(&crate::review::field_sweep::diff(
            &old,
            bundle_of(name),
        ));
        let first = steps.iter().find(|step| step.title != "Losses").unwrap();
        let commands = first.commands.join("\n");
        assert!(commands.contains("upgrade.yml") && commands.contains("snapshot"), "{commands}");
        assert!(commands.contains("v1.36.8"), "{commands}");
    }
}

/// The playbooks are equal in all bundles, so one is linted. Each inventory and plan is loaded.
#[test]
#[ignore = "needs ansible-core, ansible-lint and shellcheck"]
fn playbooks_pass_ansible_lint_and_syntax_check() {
    let rhel = with_edits(&example("atlas"), &[("distribution = kubeadm", "os = rhel_9")]);
    let rhel = build_bundle(&checked(&rhel));
    let reference = bundle_of("starter");
    let mut scripts = std::collections::BTreeSet::new();

    for bundle in EXAMPLES.iter().map(|name| bundle_of(name)).chain([&rhel]) {
        let dir = tempfile::tempdir().unwrap();
        for (path, text) in bundle {
            std::fs::create_dir_all(dir.path().join(path).parent().unwrap()).unwrap();
            std::fs::write(dir.path().join(path), text).unwrap();
        }
        let run = |command: &str| {
            let output =
                Command::new("sh").args(["-ec", command]).current_dir(&dir).output().unwrap();
            let text = [output.stdout, output.stderr].concat();
            assert!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&text));
        };
        // A layer has no installer.
        if bundle.get("install/install.sh").is_some_and(|script| scripts.insert(script)) {
            run("shellcheck install/install.sh");
        }
        if !bundle.contains_key("ansible/site.yml") {
            continue;
        }
        for (path, text) in bundle.iter().filter(|(path, _)| path.starts_with("ansible/")) {
            assert!(path.ends_with("inventory.ini") || *text == reference[path], "{path}");
        }
        // `assert` runs on the controller, so no host is contacted.
        run(
            "cd ansible; ansible 'control_plane[0]:nodes[0]' -c local -m assert -e aic_first=none \
            -a '{\"that\": \"aic_host.files | length > 5 and aic_host.steps.join | length == 1\"}' \
            --playbook-dir .",
        );
        if std::ptr::eq(bundle, reference) {
            run("cd ansible; ansible-playbook --syntax-check site.yml upgrade.yml");
            run("cd ansible; ansible-lint --offline --strict");
        }
    }
}
