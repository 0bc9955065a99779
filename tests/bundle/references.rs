//! Checks references between bundle objects, for the examples and for pools that share fabrics.

use std::collections::BTreeMap;
use std::path::Path;

use crate::common::bundle::Bundle;
use crate::common::some;
use aic::internal::lang::Options;
use serde_json::Value;

#[test]
fn all_bundle_references_resolve() {
    for example in some(crate::common::EXAMPLES, 8) {
        let bundle = Bundle::build(example);
        let has_only_charts = ["addons", "jupyterhub"].contains(example);
        assert!(!bundle.pods().is_empty() || has_only_charts, "{example}");

        // Only HAMi's chart provides this resource.
        let mut errors = bundle.errors();
        errors.retain(|error| *example != "hami" || !error.ends_with("nvidia.com/gpumem"));
        // The first page of a layer creates the namespaces of its charts.
        let of_chart = "namespace nvidia-network-operator does not exist";
        errors.retain(|error| *example != "layer" || !error.ends_with(of_chart));
        assert_eq!(errors, Vec::<String>::new(), "{example}");
    }
}

/// Two pools use the rails of one shared fabric, then of two separate fabrics.
#[test]
fn pools_with_rdma_share_networks_or_have_their_own() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/atlas");
    let read = |name: &str| (name.to_owned(), std::fs::read_to_string(dir.join(name)).unwrap());
    let sources = BTreeMap::from([read("cluster.aic"), read("hardware.aic")]);
    let cut = |text: &str| {
        let text = text.replace("power  = 20kW", "power  = 30kW");
        text.replace("hosts     = train.h100", "hosts     = train[0..6].h100")
            .replace("gpus = 192, borrow = 64", "gpus = 128, borrow = 64")
            .replace("hosts = train.h100, disks", "hosts = train[0..6].h100, disks")
            .lines()
            .filter(|line| !line.starts_with("assert"))
            .map(|line| format!("{line}\n"))
            .collect::<String>()
    };
    let workload = "workload other : training { pool = more, namespace = \"other\", image = \
        \"registry.example.com/other:1\", nodes = 2, cpu = 64, memory = 512GiB, place { within = \
        rack } }\n";
    let same = cut(&sources["cluster.aic"])
        + "pool more { hosts = train[6..8].h100, gpu { driver = \"580\" }, rdma : sriov { fabric = \
            compute } }\n"
        + workload;
    let apart = cut(&sources["cluster.aic"])
        .replace("attach           = train.h100.rail", "attach           = train[0..6].h100.rail")
        + "fabric second : infiniband { attach = train[6..8].h100.rail, topology : rail_optimized \
            { unit = 8 }, leaf = qm9700, spine = qm9700, racks = infra }\n"
        + "network second_rail[8] { fabric = second, rail = index, cidr = \"172.17.{index}.0/24\" \
            }\n"
        + "pool more { hosts = train[6..8].h100, gpu { driver = \"580\" }, rdma : sriov { fabric = \
            second } }\n"
        + workload;
    for (text, networks) in [(same, 8), (apart, 16)] {
        let mut sources = sources.clone();
        sources.insert("cluster.aic".to_owned(), text);
        let bundle =
            Bundle::from_compilation(aic::compile(&sources, "cluster.aic", Options::default()));
        assert_eq!(bundle.errors(), Vec::<String>::new());
        assert_eq!(
            bundle.objects.iter().filter(|o| o["kind"] == "NetworkAttachmentDefinition").count(),
            networks
        );
        // A gang without a queue is co-located by pod affinity.
        let job = bundle.find("JobSet", Some("other"), "other").unwrap().to_string();
        assert!(job.contains("podAffinity") && job.contains("topology.aic.local/rack"), "{job}");
    }
}

/// Every kind of reference is checked: removing the referenced object causes an error.
#[test]
fn missing_object_is_detected() {
    let complete = Bundle::build("atlas");
    let kinds = [
        "Namespace",
        "RuntimeClass",
        "PriorityClass",
        "ServiceAccount",
        "PersistentVolumeClaim",
        "StorageClass",
        "LocalQueue",
        "ClusterQueue",
        "ResourceFlavor",
        "Topology",
        "Cohort",
        "WorkloadPriorityClass",
        "NetworkAttachmentDefinition",
        "SriovNetworkNodePolicy",
        "IPPool",
        "Role",
        "JobSet",
    ];
    for kind in kinds {
        let mut bundle = complete.clone();
        bundle.objects.retain(|o| o["kind"] != kind);
        assert!(bundle.objects.len() < complete.objects.len(), "atlas has no {kind}");
        // No object references a JobSet. Only its pods are checked.
        assert_eq!(bundle.errors().is_empty(), kind == "JobSet", "{kind}");
    }
    type Mutation = fn(&mut Value);
    let mutations: [(&str, Mutation); 3] = [
        ("taint", |host| {
            host["taints"] = serde_json::json!([{ "key": "other", "effect": "NoSchedule" }])
        }),
        ("label", |host| host["labels"] = serde_json::json!({})),
        ("resource", |host| host["allocatable"] = serde_json::json!({})),
    ];
    for (description, mutate) in mutations {
        let mut bundle = complete.clone();
        bundle.plan["hosts"].as_array_mut().unwrap().iter_mut().for_each(mutate);
        assert!(!bundle.errors().is_empty(), "{description}");
    }
}
