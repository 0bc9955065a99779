//! `addon` and `patch` declarations, add-on capacity, mirrors and host settings.

use serde_json::{Value, json};

use crate::bundle::data_safety::Project;
use crate::common::some;

const LAB: &str = include_str!("../../examples/workstations/cluster.aic");
const CHART: &str = r#"chart = "db", repository = "oci://example.com/charts", version = "1.0.0""#;

pub fn lab(extra: &str) -> Project {
    Project::new(&format!("{LAB}\n{}\n", extra.replace("CHART", CHART)))
}

pub fn documents(project: &Project, path: &str) -> Vec<Value> {
    serde_saphyr::from_multiple(&project.read(&format!("build/{path}"))).unwrap()
}

#[track_caller]
pub fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "`{part}` is not in:\n{text}");
}

fn set_cluster(project: &Project, fields: &str) {
    project.edit("cluster.aic", "distribution = k3s", fields);
}

#[test]
fn values_merge_like_helm_for_every_installer() {
    for (installer, path, pointer) in [
        ("none", "db/values.yaml", ""),
        ("helmfile", "db/values.yaml", ""),
        ("argocd", "argocd/applications.yaml", "/spec/source/helm/valuesObject"),
        ("flux", "flux/addons/releases.yaml", "/spec/values"),
    ] {
        let project = lab("addon db { CHART, values_files = [\"a.yaml\", \"b.yaml\"]
            values { map { c = 1GiB, gone = null }, text = \"no\" } }");
        set_cluster(&project, &format!("distribution = k3s, gitops = {installer}"));
        project.write("a.yaml", "map: {a: 1, b: 1}\nlist: [1, 2]\n");
        project.write("b.yaml", "map: {b: 2, c: 2}\nlist: [3]\n");
        project.run("build", 0);
        let release = documents(&project, &format!("install/{path}")).pop().unwrap();
        let map = json!({ "a": 1, "b": 2, "c": "1Gi", "gone": null });
        assert_eq!(
            release.pointer(pointer),
            Some(&json!({ "map": map, "list": [3], "text": "no" }))
        );
    }
}

#[test]
fn bad_input_gives_one_error_and_no_bundle() {
    for (declaration, message) in some(
        [
            ("addon db { CHART, values_files = \"none.yaml\" }", "none.yaml"),
            ("addon db { CHART, values_files = \"bad.yaml\" }", "is not valid YAML"),
            ("addon db { CHART, values = \"a: [\" }", "invalid YAML"),
            ("addon db { CHART, values = 3 }", "not a map"),
            ("let r = { a = r, b = r }\naddon db { CHART, values = r }", "32 levels"),
            ("addon a { CHART, after = b }\naddon b { CHART, after = a }", "cycle"),
            ("addon gpu_operater { version = \"1\" }", "did you mean `gpu_operator`"),
            ("addon db { chart = \"./../db\" }", "Chart.yaml"),
            ("addon db { CHART, namespace = \"everyone\" }", "belongs to a queue"),
            ("addon kueue { version = \"1; reboot\" }", "exact version"),
            ("addon traefik { version = \"1\" }", "only its values"),
            ("patch p { target = \"Deployment/notebok\", merge {} }", "`Deployment/notebook`"),
            ("patch p { target = \"Service/*\" }", "exactly one"),
            (
                "patch p { target = \"Namespace/everyone\"\n\
                merge { metadata { annotations { \"a b\" = \"x\" } } } }",
                "`a b` is not a valid annotation key",
            ),
            (
                "patch p { target = \"Service/*\", merge { spec { selector = 1 } } }",
                "spec.selector",
            ),
            (
                "patch p { target = \"Service/*\", json = [{ op = \"remove\", path = \"/x\" }] }",
                "/x",
            ),
        ],
        4,
    ) {
        let project = lab(declaration);
        project.write("bad.yaml", "a: 1\nb: [\n");
        let output = project.run("build --format json", 1);
        assert_has(&output, message);
        assert_eq!(output.matches("\"severity\": \"error\"").count(), 1, "{output}");
        assert!(!project.path("build").exists());
    }
}

#[test]
fn every_built_in_name_is_known() {
    let all = aic::internal::versions::CHARTS
        .iter()
        .map(|chart| format!("addon {} {{}}\n", chart.name.replace('-', "_")));
    let output = lab(&all.collect::<String>()).run("check --format json", 1);
    assert_has(&output, "`cilium` is not used by this design");
    assert!(!output.contains("not a built-in"), "{output}");
}

#[test]
fn charts_are_ordered_exposed_reached_and_counted() {
    let project = lab("addon web { CHART, after = db, service = \"ui\"
          port http { number = 80, expose = office, host = \"lab.example.com\"
            path = \"/ui\", auth = own } }
        addon db { CHART, pool = gpus, pool_keys = \"primary\"
          requests { cpu = 0.5, memory = 1GiB } }");
    project.edit("cluster.aic", "gpus = 6", "gpus = 6, reaches { addons = db }");
    project.run("build", 0);
    let steps = project.read("build/install/README.md");
    assert!(
        ["kubernetes/storage", "--install db", "--install web"]
            .map(|step| steps.find(step).unwrap())
            .is_sorted()
    );
    let route = documents(&project, "kubernetes/workloads/ui/routes.yaml").pop().unwrap();
    assert_eq!(route["metadata"]["namespace"], "web");
    assert_eq!(route["spec"]["rules"][0]["backendRefs"][0], json!({ "name": "ui", "port": 80 }));
    assert_has(&project.read("build/kubernetes/policy/everyone.yaml"), "metadata.name: db");
    assert!(
        documents(&project, "install/db/values.yaml")[0]["primary"]["nodeSelector"].is_object()
    );
    let capacity: Value = serde_json::from_str(&project.run("capacity --format json", 0)).unwrap();
    assert_eq!(capacity["not_counted"], json!(["web"]));
    assert_eq!(
        capacity["addons"].as_array().unwrap().last().unwrap()["requests"],
        json!({ "cpu": "500m", "memory": "1Gi" })
    );
}

#[test]
fn overridden_requests_take_part_in_placement() {
    let project = lab("addon kube_prometheus_stack {
        values { prometheus { \"prometheusSpec\" {
            resources { requests { memory = 1TiB } } } } } }");
    assert_has(&project.run("check", 0), "AIC1412");
    assert_has(&project.run("capacity", 1), "1 pod could not be placed");
}

#[test]
fn the_daemon_sets_of_the_bundle_take_part_in_placement() {
    let project = Project::new(
        r#"use std
        cluster lab { kubernetes = "1.36", dns = 192.168.1.1 }
        host head : server_1u
        host gpu[2] : server_2u { gpu = l40s, gpus = 4 }
        fabric lan : ethernet { attach = all, existing = true }
        network lan { cidr = 192.168.1.0/24 }
        control_plane { hosts = head }
        pool gpus { hosts = gpu, cache_images = true }
        workload job : batch {
          image = "example.com/job:1", pool = gpus, gpus = 1, cpu = 1, memory = 1GiB
        }"#,
    );
    let capacity: Value = serde_json::from_str(&project.run("capacity --format json", 0)).unwrap();
    let addons = capacity["addons"].as_array().unwrap();

    for (name, cpu, memory) in [("gpu-health", "20m", "96Mi"), ("image-cache", "10m", "16Mi")] {
        let addon = addons.iter().find(|addon| addon["name"] == name).unwrap();
        assert_eq!(addon["requests"], json!({ "cpu": cpu, "memory": memory }));
        assert_eq!(addon["placed"], json!(["gpu-0", "gpu-1"]));
    }
}

#[test]
fn why_and_diff_show_customizations() {
    let project = lab("addon kueue { values { extra = 1 } }
        addon traefik { values { logs { access { enabled = true } } } }
        patch history { target = \"Deployment/notebook\", file = \"p.yaml\" }");
    project.write("p.yaml", "spec: {revisionHistoryLimit: 2}");
    project.write("old.aic", LAB);
    assert_has(&project.run("why install/kueue/values.yaml#extra", 0), "addon kueue");
    assert_has(
        &project.run("why Deployment/notebook.spec.revisionHistoryLimit", 0),
        "patch history",
    );
    let (_, diff, _) = crate::common::aic(
        &project.path(""),
        &["diff", "old.aic", "cluster.aic", "--format", "json"],
    );
    ["revisionHistoryLimit", "extra", "valuesContent"]
        .iter()
        .for_each(|part| assert_has(&diff, part));
}

#[test]
fn mirrors_alerts_and_host_settings_reach_the_bundle() {
    for (distribution, runtime) in
        [("k3s", "control-plane/registries.yaml"), ("kubeadm", "hosts/gpus/hosts-quay.io.toml")]
    {
        let project = lab("");
        set_cluster(
            &project,
            &format!(
                r#"distribution = {distribution}, alerts {{ secret = "pager" }}
            images {{ registries {{ "quay.io" = "m.example/quay" }}
              charts {{ "*" = "oci://m.example/all"
                "oci://registry.k8s.io" = "oci://m.example/k8s" }} }}"#
            ),
        );
        if distribution == "kubeadm" {
            project.edit("cluster.aic", "office {", "office { addresses = 192.168.1.200,");
        }
        project.edit(
            "cluster.aic",
            "gpus { hosts = ws",
            r#"gpus { hosts = ws, os { sysctls { "vm.swappiness" = "1" }, packages = "htop"
                kernel_args = "pcie_aspm=off", files { "/etc/motd" = "hello" } }"#,
        );
        project.run("build", 0);
        for (path, text) in [
            (runtime, "m.example"),
            ("kubernetes/workloads/notebook/deployment.yaml", "m.example/quay/jupyter/"),
            ("install/README.md", "oci://m.example/all/longhorn"),
            ("install/README.md", "oci://m.example/k8s/kueue/charts/kueue"),
            ("install/kube-prometheus-stack/values.yaml", "secrets/pager/url"),
            ("hosts/gpus/sysctl.conf", "vm.swappiness = 1"),
            ("hosts/gpus/kernel-cmdline", "pcie_aspm=off"),
            ("hosts/gpus/packages.sh", "install -y htop"),
            ("hosts/gpus/files/etc/motd", "hello"),
        ] {
            assert_has(&project.read(&format!("build/{path}")), text);
        }
    }
}

#[test]
fn tenants_are_isolated_from_operators_and_gpus() {
    let project =
        lab("workload cpu : batch { image = \"example.com/cuda:1\", cpu = 1, memory = 1GiB }");
    set_cluster(&project, "distribution = k3s, observability {}");
    project.run("build", 0);
    for (path, text) in [
        ("kubernetes/policy/everyone.yaml", "10.42.0.0/16"),
        ("kubernetes/policy/everyone.yaml", "system-node-critical"),
        ("kubernetes/policy/longhorn.api.yaml", "longhorn-ui"),
        ("kubernetes/workloads/cpu/job.yaml", "value: void"),
        ("kubernetes/workloads/notebook/deployment.yaml", "type: Recreate"),
        ("install/kube-prometheus-stack/values.yaml", "namespaced: true"),
        ("install/kube-prometheus-stack/values.yaml", "storageClassName: disks"),
    ] {
        assert_has(&project.read(&format!("build/{path}")), text);
    }
}

#[test]
fn diff_reports_chart_changes() {
    let project = lab("addon db { CHART }\naddon app { chart = \"./app\" }");
    project.write("app/Chart.yaml", "{name: app, version: 1.0.0}");
    project.write("app/templates/a.yaml", "name: {{ .Release.Name }}");
    project.write(
        "new.aic",
        project.read("cluster.aic").replace("1.0.0", "2.0.0").replace("addon app", "//"),
    );
    let (code, diff, error) = crate::common::aic(
        &project.path(""),
        &["diff", "cluster.aic", "new.aic", "--format", "json"],
    );
    assert_eq!(code, 1, "{error}");
    ["2.0.0", "data-loss"].iter().for_each(|part| assert_has(&diff, part));
}

#[test]
fn argo_cd_ignores_only_named_secrets() {
    let files = crate::common::example("addons");
    let design = regex::Regex::new(r"gitops\s*= \w+").unwrap();
    let design = design.replace(&files["cluster.aic"], "gitops = argocd");
    let design = format!("{design}\n{}", crate::common::METRICS);
    let files = crate::common::with_file(&files, "cluster.aic", design);
    let bundle = crate::common::build_bundle(&crate::common::checked(&files));
    let text = &bundle["install/argocd/applications.yaml"];
    let mut ignored = Vec::new();
    for application in serde_saphyr::from_multiple::<serde_json::Value>(text).unwrap() {
        let entries = application["spec"]["ignoreDifferences"].as_array().into_iter().flatten();
        let secrets = entries.filter(|entry| entry["kind"] == "Secret");
        ignored.extend(secrets.map(|entry| entry["name"].as_str().unwrap().to_owned()));
    }
    assert!(ignored.contains(&"kube-prometheus-stack-grafana".into()), "{ignored:?}");
    assert!(!ignored.iter().any(|name| name.contains("postgres")), "{ignored:?}");
}
