//! Compares the plan with the recorded results of NVIDIA's programs, and the support page with the
//! diagnostics.

use std::path::Path;

use serde_json::{Map, Value};
use sha2::{Digest as _, Sha256};

use crate::common::some;
use crate::common::*;

pub fn digest(text: &str) -> String {
    // No recorded program reads comments or the owner's label.
    let is_ignored = |line: &str| line.starts_with('#') || line.starts_with("aic.local/design: ");
    let lines = text.lines().filter(|line| !is_ignored(line.trim_start()));
    let text = String::from_iter(lines.flat_map(|line| [line, "\n"]));

    // Only Prometheus reads the ServiceMonitor of the GPU Operator.
    let monitor = "serviceMonitor:\n      enabled:";
    let text = text.replace(&format!("{monitor} false"), &format!("{monitor} true"));
    Sha256::digest(text).iter().map(|byte| format!("{byte:02x}")).collect()
}

fn with_keys(object: &Value, is_wanted: fn(&str) -> bool) -> Value {
    let mut entries = object.as_object().unwrap().clone();
    entries.retain(|key, _| is_wanted(key));
    entries.into()
}

#[test]
fn the_plan_equals_what_the_real_programs_advertise() {
    let text = std::fs::read_to_string("tests/data/device-results/results.json").unwrap();
    let results: Map<String, Value> = serde_json::from_str(&text).unwrap();
    assert!(results.len() >= 80);

    for (design, result) in some(results, 25) {
        let out = tempfile::tempdir().unwrap();
        let arguments = [
            "build",
            &design,
            "--only",
            "kubernetes/gpu,plan.json",
            "-o",
            out.path().to_str().unwrap(),
        ];
        let (code, _, errors) = aic(Path::new("."), &arguments);
        assert_eq!(code, 0, "{errors}");

        let read = |path: &str| std::fs::read_to_string(out.path().join(path)).unwrap();
        for (path, recorded) in result["inputs"].as_object().unwrap() {
            assert!(*recorded == digest(&read(path)), "{design}: the record of {path} is stale");
        }

        let plan: Value = serde_json::from_str(&read("plan.json")).unwrap();
        for node in result["nodes"].as_array().unwrap() {
            let host =
                plan["hosts"].as_array().unwrap().iter().find(|host| host["name"] == node["host"]);
            compare(&design, host.unwrap(), node);
        }
    }
}

fn compare(design: &str, host: &Value, node: &Value) {
    assert_eq!(
        with_keys(&host["labels"], |key| key.starts_with("nvidia.com/")),
        node["given"],
        "{design}: stale"
    );
    assert_eq!(
        with_keys(&host["allocatable"], aic::internal::nodes::resources::is_gpu),
        node["resources"],
        "{design}"
    );

    // The lab runs GPU Feature Discovery, but not the MIG manager.
    let labels = host["gpu_labels"].as_object().unwrap();
    for (key, planned) in labels.iter().filter(|(key, _)| *key != "nvidia.com/mig.config.state") {
        let planned = planned.as_array().unwrap();
        let agrees =
            node["labels"].get(key).map_or(planned.is_empty(), |found| planned.contains(found));
        assert!(agrees, "{design}: {key} is {}, not {planned:?}", node["labels"][key]);
    }
}

/// A design with one row of the support table.
fn combination(vendor: &str, mode: &str, distribution: &str) -> StringMap {
    let system = match vendor {
        "AMD" => "mi300x_xe9680 {}",
        "Intel" => "server_4u { gpu[2] : gaudi3 }",
        _ => "dgx_h100 {}",
    };
    let setting = match mode {
        "Whole GPUs" if vendor == "Intel" => "gpu { driver = \"1.22\" }",
        "Whole GPUs" => "gpu {}",
        "MIG, single" => "gpu { mig { layout = [\"3g.40gb\"] } }",
        "MIG, mixed" => "gpu { mig { strategy = mixed, layout = [\"3g.40gb\"] } }",
        "Time slicing" => "gpu { sharing : time_slicing { replicas = 2 } }",
        "MPS" => "gpu { sharing : mps { replicas = 2 } }",
        "DRA" => "gpu { allocation = dra }",
        "Kata" => "runtime = kata",
        "Partitions" => "gpu { partition { compute = cpx } }",
        rdma => &format!("rdma : {} {{ fabric = f }}", rdma.trim_matches('`')),
    };
    let fabric = if vendor == "RDMA" {
        "fabric f : infiniband { attach = g.rail, leaf = qm9700 }"
    } else {
        ""
    };
    let nodes = if ["eks", "gke", "aks"].contains(&distribution) { ", nodes {}" } else { "" };

    let text = format!(
        "use std\nsystem s : {system}\ncluster c {{ kubernetes = \"1.35\", distribution = \
        {distribution}, domain = \"example.com\" }}\nhost g[2] : s\nhost h[2] : \
        server_1u\n{fabric}\npool other {{ hosts = h{nodes} }}\npool p {{ hosts = \
        g{nodes}, {setting} }}\n"
    );
    [("cluster.aic".into(), text)].into()
}

#[test]
fn only_the_combinations_of_the_support_page_have_no_diagnostic() {
    let page = std::fs::read_to_string("docs/reference/limits.md").unwrap();
    let table = page.lines().skip_while(|line| !line.starts_with("| Vendor | Mode |")).skip(2);
    let rows = Vec::from_iter(table.take_while(|line| line.starts_with('|')));
    assert_eq!(rows.len(), 16);

    for row in some(rows, 12) {
        let cells = Vec::from_iter(row.split('|').map(str::trim));
        for distribution in ["kubeadm", "k3s", "rke2", "talos", "openshift", "eks", "gke", "aks"] {
            let found = reported(&checked(&combination(cells[1], cells[2], distribution)));
            let is_reported =
                found.iter().any(|line| line.starts_with("AIC1406") || line.starts_with("AIC1409"));
            assert_ne!(
                cells[3].contains(&format!("`{distribution}`")),
                is_reported,
                "{row} on {distribution}: {found:?}"
            );
        }
    }
}
