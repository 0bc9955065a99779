//! Bundles that install nothing, and the settings of hosts that somebody else installs.

use aic::internal::compare::Impact;
use serde_json::{Value, json};

use crate::common::*;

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
        assert!(files <= 55 && lines(&bundle, "") <= 4000 && lines(&bundle, ".sh") <= 300);

        for (path, text) in &bundle {
            assert!(!script.is_match(path) && !script.is_match(text), "{path}");
        }
    }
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
fn a_change_shows_its_drain_or_reboot_once() {
    let layout = r#"layout = ["3g.20gb", "3g.20gb"]"#;
    let driver = r#"gpu { driver = "595" }, rdma "#;
    for (old, edit, impact, work) in [
        (template(&[]), ("count = 64", "count = 96"), Impact::Reboot, "reboot"),
        (case("server"), ("= box", "= box, cpu { manager = static }"), Impact::Drain, "change"),
        (template(&[]), ("rdma ", driver), Impact::Drain, "driver pods"),
        (mig_layer(), (layout, r#"layout = ["7g.40gb"]"#), Impact::Drain, "MIG manager"),
    ] {
        let comparison = compared(&old, &with_edits(&old, &[edit]));
        assert_eq!(comparison.worst(), impact, "{edit:?}");

        let steps = commands(&comparison);
        let drains = Vec::from_iter(steps.lines().filter(|line| line.contains("drain these")));
        assert!(drains.len() == 1 && drains[0].contains(work), "{steps}");
        assert!(steps.lines().all(|line| line.starts_with('#')), "{steps}");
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
fn the_rollout_of_a_layer_has_no_script() {
    let old = &example("layer")["cluster.aic"];
    let new = edited(old, "count = 64", "count = 96");
    let dir = directory(&[("old.aic", old), ("new.aic", &new)]);

    let (code, out, errors) = aic(dir.path(), &["rollout", "old.aic", "new.aic", "--script"]);
    assert!(code != 0 && out.is_empty() && errors.contains("omit --script"), "{errors}");

    let (code, out, _) = aic(dir.path(), &["rollout", "old.aic", "new.aic"]);
    assert!(code == 0 && out.contains("hosts/gpus/kernel-cmdline"), "{out}");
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
fn the_first_page_has_the_disk_scripts_and_the_secrets_in_their_place() {
    let storage =
        "storage scratch : local_nvme { hosts = train.node, disks = data, metrics = true }";
    let page = first_page(&template(&[
        ("\"1.36\"", "\"1.36\", alerts { secret = \"pager\" }"),
        ("queue research", &format!("{storage}\nqueue research")),
    ]));
    assert!(page.contains("run `hosts/gpus/lvm.sh` once"), "{page}");

    let (_, commands) = page.split_once("## Commands").unwrap();
    let steps = ["create namespace monitoring", "create secret generic pager", "helm install"];
    assert!(steps.map(|step| commands.find(step).expect(step)).is_sorted(), "{commands}");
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
    assert!(resting.contains("leave them cordoned") && !resting.contains("delete their Nodes"));

    let unpinned = steps(("cpu       { manager = static }", ""));
    let (_, removed) = unpinned.split_once("out of your installer").expect(&unpinned);
    assert!(removed.contains("kubelet.conf") && removed.contains("state file"), "{unpinned}");

    let scripted = steps(("\"1.36\"", "\"1.36\", existing = [kubernetes]"));
    assert!(scripted.contains("helm.sh/resource-policy=keep"), "{scripted}");
}
