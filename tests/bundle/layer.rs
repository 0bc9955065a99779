//! Bundles that do not install Kubernetes, and the settings of hosts that somebody else installs.

use aic::internal::compare::Impact;
use serde_json::{Value, json};

use crate::common::{releases, *};

const EXISTING: &str = ", existing = [kubernetes, gpu_operator], extras = []";

fn case(name: &str) -> StringMap {
    project(&files_of("tests/data", "layer")[&format!("{name}.aic")])
}

fn mig_layer() -> StringMap {
    with_edits(&case("mig"), &[(EXISTING, "")])
}

fn built(design: &StringMap) -> StringMap {
    build_bundle(&checked(design))
}

fn template(edits: &[(&str, &str)]) -> StringMap {
    with_edits(&example("layer"), edits)
}

fn drop_in(bundle: &StringMap, pool: &str) -> Value {
    let mut settings = documents(bundle, &format!("hosts/{pool}/kubelet.conf")).remove(0);
    settings.as_object_mut().unwrap().retain(|key, _| !["apiVersion", "kind"].contains(&&**key));
    settings
}

fn lines(bundle: &StringMap, suffix: &str) -> usize {
    let files = bundle.iter().filter(|(path, _)| path.ends_with(suffix) && !path.starts_with('.'));
    files.map(|(_, text)| text.lines().count()).sum()
}

#[test]
fn a_layer_is_small_and_names_no_script_that_it_lacks() {
    let script = regex::Regex::new(r"(install|acceptance|ansible)/[\w-]+\.(sh|yml)").unwrap();
    for design in [case("training"), case("server"), case("roce"), mig_layer()] {
        let bundle = built(&design);
        let files = bundle.keys().filter(|path| !path.starts_with('.')).count();
        assert!(files <= 62 && lines(&bundle, "") <= 4800 && lines(&bundle, ".sh") <= 1100);

        for (path, text) in bundle.iter().filter(|(path, _)| !path.starts_with("install/")) {
            let mut named = script.find_iter(text).map(|found| found.as_str());
            assert_eq!(named.find(|name| !bundle.contains_key(*name)), None, "{path}");
        }
    }
}

#[test]
fn the_script_for_the_design_of_the_readme_is_short() {
    let design = std::fs::read_to_string(releases::designs("0.13.0").join("readme/cluster.aic"));
    let bundle = built(&project(&design.unwrap()));
    assert!(bundle["apply.sh"].lines().count() <= 150);
    assert!(!bundle["README.md"].contains("helm ") && bundle["README.md"].contains("sh apply.sh"));
}

#[test]
fn a_layer_with_acceptance_tests_has_their_scripts_and_their_page() {
    let bundle = built(&template(&[("\"1.36\"", "\"1.36\", extras = [acceptance]")]));
    for path in
        ["acceptance/run.sh", "acceptance/README.md", "install/owned.sh", "install/survey.sh"]
    {
        assert!(bundle.contains_key(path), "{path}");
    }
    assert!(!bundle.contains_key("install/install.sh"));
}

#[test]
fn the_template_has_a_queue_a_taint_and_hugepages_without_a_warning() {
    assert_eq!(reported(&checked_fully(&example("layer"))), [""; 0]);

    let bundle = bundle_of("layer");
    assert!(bundle["kubernetes/scheduling/queues.yaml"].contains("kind: ClusterQueue"));
    assert!(bundle["kubernetes/nodes/taints.sh"].contains("nvidia.com/gpu=gpus:NoSchedule"));
    assert!(bundle["hosts/gpus/kernel-cmdline"].contains("hugepagesz=1G hugepages=64"));
    assert!(bundle["README.md"].contains("Nothing in this bundle alerts"));
}

#[test]
fn a_layer_and_an_existing_cluster_get_only_the_stated_kubelet_settings() {
    for design in [case("mig"), mig_layer()] {
        let bundle = built(&design);
        let stated = json!({ "maxPods": 60, "systemReserved": { "memory": "12Gi" } });
        assert_eq!(drop_in(&bundle, "small"), stated);
        assert!(bundle["kubernetes/nodes/taints.sh"].contains("team=vision:NoSchedule"));
        assert!(!bundle.contains_key("hosts/small/kubelet.yaml"));
    }

    let unstated = built(&case("server"));
    assert!(!unstated.keys().any(|path| path.starts_with("hosts/")), "{:?}", unstated.keys());
}

#[test]
fn an_existing_cluster_keeps_its_scripts() {
    let bundle = built(&case("mig"));
    assert!(bundle.contains_key("install/install.sh") && bundle.contains_key("install/owned.sh"));
}

#[test]
fn an_existing_openshift_gets_its_own_objects() {
    let bundle =
        built(&with_edits(&case("mig"), &[("\"1.36\"", "\"1.35\", distribution = openshift")]));

    let objects = documents(&bundle, "cluster/manifests/small.yaml");
    let config = objects.iter().find(|object| object["kind"] == "KubeletConfig").unwrap();
    assert_eq!(config["spec"]["kubeletConfig"]["maxPods"], 60);
    assert!(!bundle.contains_key("hosts/small/kubelet.conf"));
}

#[test]
fn a_host_in_no_pool_changes_no_node() {
    let with = |host: &str| template(&[("queue research", &format!("{host}\nqueue research"))]);
    let deployed = |design: &StringMap| {
        let mut bundle = built(design);
        let areas = ["hosts/", "kubernetes/", "install/"];
        bundle.retain(|path, _| areas.iter().any(|area| path.starts_with(area)));
        bundle
    };

    let [login, spare] = ["host login[20] : server_1u", "host spare : dgx_a100"].map(with);
    assert_eq!(deployed(&login), deployed(&with("")));
    assert_eq!(deployed(&spare), deployed(&with("")));

    assert_eq!(reported(&checked(&login)), [""; 0]);
    assert!(reported(&checked(&spare)).concat().starts_with("AIC0721"));
}

#[test]
fn a_partial_build_names_the_files_that_it_needs() {
    let dir = directory(&[]);
    write_files(dir.path(), &example("layer"));
    let notes = |selection| aic(dir.path(), &["build", "--only", selection]).2;

    let workloads = notes("kubernetes/workloads");
    for file in
        ["runtime/runtimeclasses.yaml", "scheduling/queues.yaml", "namespaces/research.yaml"]
    {
        assert!(workloads.contains(&format!("kubernetes/{file}")), "{workloads}");
    }

    let labels = notes("kubernetes/nodes/apply.sh");
    assert!(labels.contains("kubernetes/nodes/gpus.yaml") && !labels.contains("taints.sh"));
}

#[test]
fn a_change_drains_each_node_once() {
    let layout = r#"layout = ["3g.20gb", "3g.20gb"]"#;
    let driver = r#"gpu { driver = "595" }, rdma "#;
    let pinned = ("= box", "= box, cpu { manager = static }");
    for (old, edit, impact, work) in [
        (template(&[]), ("count = 64", "count = 96"), Impact::Reboot, "By hand: reboot"),
        (case("server"), pinned, Impact::Drain, "rm -f /var/lib/kubelet/cpu_manager_state"),
        (template(&[]), ("rdma ", driver), Impact::Drain, "component=nvidia-driver"),
        (mig_layer(), (layout, r#"layout = ["7g.40gb"]"#), Impact::Drain, "nvidia-mig-manager"),
    ] {
        let comparison = compared(&old, &with_edits(&old, &[edit]));
        assert_eq!(comparison.worst(), impact, "{edit:?}");

        let steps = commands(&comparison);
        let drains = steps.lines().filter_map(|line| line.split_once("kubectl drain "));
        let words = drains.flat_map(|(_, arguments)| arguments.split(' '));
        let drained = words.filter(|word| !word.starts_with('-')).count();
        assert_eq!(
            drained,
            checked(&old).design.pools.iter().next().unwrap().hosts.len(),
            "{steps}"
        );
        assert!(steps.contains(work) && !steps.contains("must have the settings"), "{steps}");
    }
}

#[test]
fn a_new_host_joins_before_it_gets_its_labels() {
    let steps = commands(&compared(&template(&[]), &template(&[("train[2]", "train[3]")])));
    let position = |text| steps.find(text).expect(&steps);
    assert!(position("join the cluster") < position("kubernetes/nodes/apply.sh"));
    assert!(position("join the cluster") < position("kubernetes/nodes/taints.sh"));
}

#[test]
fn the_rollout_of_a_layer_is_also_a_script() {
    let old = &example("layer")["cluster.aic"];
    let new = edited(old, "count = 64", "count = 96");
    let dir = directory(&[("old.aic", old), ("new.aic", &new)]);

    let (code, out, errors) = aic(dir.path(), &["rollout", "old.aic", "new.aic", "--script"]);
    assert!(code == 0 && out.starts_with("#!/bin/sh"), "{errors}");
    assert!(out.contains("hosts/gpus/kernel-cmdline") && out.contains("kubectl drain "));
}

fn first_page(design: &StringMap) -> String {
    build_bundle(&checked_despite(design, &["AIC1417"]))["README.md"].clone()
}

#[test]
fn a_driver_that_no_chart_installs_is_required() {
    let server = |edits: &[(&str, &str)]| first_page(&with_edits(&case("server"), edits));
    let talos = ("\"1.36\"", "\"1.36\", distribution = talos");
    for (edit, requirement) in [
        (("\"1.36\"", "\"1.36\", host_gpu_driver = true"), "must have NVIDIA driver 580"),
        (("l40s", "mi210"), "must have the amdgpu driver"),
        (talos, "must have the system extensions with NVIDIA driver 580"),
    ] {
        let page = server(&[edit]);
        assert!(page.contains(requirement) && !page.contains("have no GPU driver"), "{page}");
    }
    assert!(server(&[]).contains("have no GPU driver"));

    let old = with_edits(&case("server"), &[talos]);
    let new = with_edits(&old, &[("hosts = box", "hosts = box, gpu { driver = \"595\" }")]);
    assert!(compared(&old, &new).worst() >= Impact::Drain);
}

#[test]
fn the_disk_scripts_and_the_secrets_have_their_place() {
    let storage =
        "storage scratch : local_nvme { hosts = train.node, disks = data, metrics = true }";
    let design = template(&[
        ("\"1.36\"", "\"1.36\", alerts { secret = \"pager\" }"),
        ("queue research", &format!("{storage}\nqueue research")),
    ]);
    let bundle = build_bundle(&checked_despite(&design, &["AIC1417"]));
    let page = &bundle["README.md"];
    assert!(page.contains("run `hosts/gpus/lvm.sh` once"), "{page}");

    let script = &bundle["apply.sh"];
    let steps = ["\nnamespace monitoring", "\nrequire secret monitoring pager", "\nchart "];
    assert!(steps.map(|step| script.find(step).expect(step)).is_sorted(), "{script}");
}

#[test]
fn a_patch_changes_the_drop_in() {
    let patch =
        "patch logs { target = \"hosts/*/kubelet.conf\", merge { containerLogMaxFiles = 9 } }";
    let design = template(&[("queue research", &format!("{patch}\nqueue research"))]);
    assert_eq!(drop_in(&built(&design), "gpus")["containerLogMaxFiles"], 9);
}

#[test]
fn a_rollout_says_what_stays_and_what_goes() {
    let steps = |edit| commands(&compared(&template(&[]), &template(&[edit])));

    let resting = steps(("\"1.36\"", "\"1.36\", maintenance = train[0].node[0]"));
    assert!(
        resting.contains("kubectl cordon train-0-node-0") && !resting.contains("kubectl delete")
    );

    let unpinned = steps(("cpu       { manager = static }", ""));
    let (_, removed) =
        unpinned.split_once("take the settings of these files off").expect(&unpinned);
    assert!(
        removed.contains("kubelet.conf") && removed.contains("cpu_manager_state"),
        "{unpinned}"
    );

    let scripted = steps(("\"1.36\"", "\"1.36\", existing = [kubernetes]"));
    assert!(scripted.contains("helm.sh/resource-policy=keep"), "{scripted}");
}

#[test]
fn a_rollout_keeps_what_belongs_to_the_site() {
    let pin =
        "@allow(addon-override, \"test\") addon kueue { version = \"0.20.11\" }\nqueue research";
    let unpinned = commands(&compared(&template(&[("queue research", pin)]), &template(&[])));
    assert!(unpinned.contains("sh apply.sh") && !unpinned.contains("uninstall"), "{unpinned}");

    let renamed = commands(&compared(&template(&[]), &template(&[("pool gpus", "pool big")])));
    assert!(!renamed.contains("delete node") && renamed.contains("taints.sh"), "{renamed}");

    let smaller = commands(&compared(&template(&[("train[2]", "train[3]")]), &template(&[])));
    assert!(
        smaller.contains("By hand: remove this host") && !smaller.contains("reset"),
        "{smaller}"
    );
}

#[test]
fn a_volume_is_deleted_by_hand_after_its_data_is_copied() {
    let renamed = [("volume data", "volume kept"), ("volume = data", "volume = kept")];
    let steps = commands(&compared(&case("roce"), &with_edits(&case("roce"), &renamed)));

    let (before, _) = steps.split_once("kubectl delete persistentvolumeclaim").expect(&steps);
    let line = before.lines().last().unwrap();
    assert!(before.contains("copy the data") && line.starts_with('#'), "{steps}");
}

#[test]
fn a_layer_on_openshift_waits_for_its_own_operators_and_deletes_its_old_settings() {
    let platform = ("\"1.36\"", "\"1.35\", distribution = openshift");
    let plain = with_edits(&case("server"), &[platform]);
    let pinned = with_edits(&plain, &[("= box", "= box, cpu { manager = static }")]);
    assert!(built(&plain)["apply.sh"].contains("coreos.com --selector aic.local/design="));

    let steps = commands(&compared(&pinned, &plain));
    assert!(steps.contains("delete these objects") && !steps.contains("README.md"), "{steps}");
}
