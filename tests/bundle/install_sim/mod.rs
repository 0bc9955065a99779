//! Simulates the installation of a bundle: host configuration, installer steps and pod traffic.

pub mod bundle;
mod hosts;
pub mod install;
mod packets;
mod saboteur;

use crate::common::bundle::existing_objects;
use aic::Compilation;
use aic::internal::design::{Existing, Scheduler, WorkloadWord};

use crate::common::bundle::Bundle as References;
use crate::common::{EXAMPLES, StringMap, build_bundle, build_file, bundle_of, example, some};
use bundle::{Bundle, list, text};
use serde_json::Value;

/// Returns all errors that would prevent an installation.
pub fn simulate_install(c: &Compilation, bundle: &Bundle) -> Vec<String> {
    let mut out = if c.design.cluster.has(Existing::Kubernetes) {
        Vec::new()
    } else {
        hosts::check(c, bundle)
    };
    out.extend(reference_errors(c, bundle));
    out.extend(install::check(c, bundle));
    out.extend(packets::check(c, bundle));
    out
}

/// Checks that references in `kubernetes/` resolve and that each workload has a pod template.
fn reference_errors(c: &Compilation, bundle: &Bundle) -> Vec<String> {
    let applied = bundle
        .documents
        .iter()
        .filter(|(path, _)| path.starts_with("kubernetes/"))
        .flat_map(|(_, docs)| docs);
    let objects = References {
        objects: applied.map(|doc| doc.value.clone()).chain(existing_objects(c)).collect(),
        plan: bundle.plan.clone(),
        external: References::external_classes(c),
    };
    let mut out = objects.errors();
    for workload in
        c.design.workloads.iter().filter(|w| w.word() != WorkloadWord::Manifest && w.replicas > 0)
    {
        for part in workload.parts() {
            let is_owner = |owner: &Value| {
                owner["metadata"]["namespace"] == workload.namespace.as_str()
                    && text(&owner["metadata"]["name"]).starts_with(&part.name)
            };
            let has_pods = objects.pods().iter().any(|(owner, _)| is_owner(owner));
            if !has_pods {
                out.push(format!("workload {}: no object creates its pods", part.name));
            }
        }
    }
    // A device plugin must advertise each requested resource.
    for (resource, kind) in [("nvidia.com/gpu", "ClusterPolicy"), ("amd.com/gpu", "DeviceConfig")] {
        let requested = objects.pods().iter().any(|(_, template)| {
            !template["spec"]["containers"][0]["resources"]["limits"][resource].is_null()
        });
        if requested
            && !c.design.cluster.has(Existing::GpuOperator)
            && !c.design.cluster.distribution.brings_gpu_plugin()
            && !objects.objects.iter().any(|o| o["kind"] == kind)
        {
            out.push(format!("pods request {resource}, but no {kind} provides it"));
        }
    }
    for (owner, template) in objects.pods() {
        let id = format!("{} {}", text(&owner["kind"]), text(&owner["metadata"]["name"]));
        for resource in template["spec"]["containers"][0]["resources"]["limits"]
            .as_object()
            .into_iter()
            .flat_map(|map| map.keys())
        {
            let (group, name) = resource.split_once('/').unwrap_or_default();
            let offers = |o: &Value| {
                DEVICE_PLUGIN_KINDS.contains(&text(&o["kind"]))
                    && o["spec"].to_string().contains(name)
            };
            // The sandbox device plugin advertises passthrough GPUs automatically.
            let is_passthrough = |o: &Value| {
                name == "pgpu"
                    && o["kind"] == "ClusterPolicy"
                    && o["spec"]["sandboxWorkloads"]["enabled"] == true
            };
            let by_plugin =
                name.starts_with("gpu") || name.starts_with("mig-") || group.ends_with("k8s.aws");
            if !name.is_empty()
                && !by_plugin
                && !c.design.cluster.has(Existing::NetworkOperator)
                && !objects.objects.iter().any(|o| offers(o) || is_passthrough(o))
            {
                out.push(format!("{id}: no device plugin advertises {resource}"));
            }
        }
        let ephemeral = list(&template["spec"]["volumes"])
            .map(|volume| &volume["ephemeral"]["volumeClaimTemplate"]["spec"]["storageClassName"]);
        let templated = list(&owner["spec"]["volumeClaimTemplates"])
            .map(|claim| &claim["spec"]["storageClassName"]);
        for class in ephemeral.chain(templated).filter_map(Value::as_str) {
            if !objects.external.contains(class)
                && objects.find("StorageClass", None, class).is_none()
            {
                out.push(format!("{id}: no StorageClass {class}"));
            }
        }
    }
    for class in objects.objects.iter().filter(|o| o["kind"] == "StorageClass") {
        for (parameter, kind) in [
            ("objectStoreName", "CephObjectStore"),
            ("pool", "CephBlockPool"),
            ("fsName", "CephFilesystem"),
            ("clusterID", "CephCluster"),
        ] {
            let driver = if parameter == "pool" { ".rbd." } else { "ceph" };
            if text(&class["provisioner"]).contains(driver)
                && let Some(name) = class["parameters"][parameter].as_str()
                && !objects.objects.iter().any(|o| {
                    o["kind"] == kind
                        && (parameter == "clusterID"
                            || name.starts_with(text(&o["metadata"]["name"])))
                })
            {
                out.push(format!(
                    "StorageClass {}: no {kind} {name}",
                    text(&class["metadata"]["name"])
                ));
            }
        }
    }
    for queue in &c.design.queues {
        let submits = |o: &Value| {
            matches!(text(&o["kind"]), "LocalQueue" | "Queue")
                && o["metadata"]["name"] == queue.name.as_str()
        };
        if c.design.cluster.scheduler != Scheduler::Kube && !objects.objects.iter().any(submits) {
            out.push(format!("queue {}: no LocalQueue or Queue exists", queue.name));
        }
    }
    out
}

/// Kinds that deploy or configure a device plugin.
const DEVICE_PLUGIN_KINDS: [&str; 6] = [
    "NicNodePolicy",
    "NicClusterPolicy",
    "SriovNetworkNodePolicy",
    "ClusterPolicy",
    "DeviceConfig",
    "DaemonSet",
];

/// What the simulation cannot know, because it reads no user's chart. The `installer` lab does.
const FROM_USER_CHARTS: [(&str, &str); 3] = [
    ("hami", "advertises nvidia.com/gpumem"),
    ("hami", "InterceptorRoute is not served yet"),
    ("hami", "rare-http: no backend"),
];

#[test]
fn every_example_can_be_installed() {
    let mut out = Vec::new();
    // A layer has no installer. The lab `layer` runs the commands of its first page.
    for name in some(EXAMPLES, 10).into_iter().filter(|name| **name != "layer") {
        let c =
            aic::compile(&example(name), "cluster.aic", aic::internal::lang::Options::default());
        for error in simulate_install(&c, &Bundle::read(bundle_of(name))) {
            let is_unknown =
                |(example, end): &(&str, &str)| example == name && error.ends_with(end);
            if !FROM_USER_CHARTS.iter().any(is_unknown) {
                out.push(format!("{name}: {error}"));
            }
        }
    }
    assert!(out.is_empty(), "{}", out.join("\n"));
}

/// Covers each host configuration format with MAC addresses filled in.
#[test]
fn hosts_with_mac_addresses_can_be_installed() {
    for (name, edit) in some(
        [
            ("starter", ("", "")),
            ("starter", ("distribution = kubeadm", "distribution = kubeadm, os = rhel_9")),
            (
                "starter",
                (
                    "distribution = kubeadm",
                    "distribution = kubeadm, os = flatcar, dns = 192.0.2.53",
                ),
            ),
            ("talos", ("", "")),
            ("openshift", ("", "")),
        ],
        4,
    ) {
        let mut sources = example(name);
        let text = sources.get_mut("cluster.aic").unwrap();
        *text = crate::common::edited(text, edit.0, edit.1);
        let compile = |sources: &StringMap| {
            aic::compile(sources, "cluster.aic", aic::internal::lang::Options::default())
        };
        let table = build_file(&compile(&sources), "hosts/nics.csv");
        let filled = table.lines().enumerate().map(|(row, line)| {
            let cells: Vec<&str> = line.split(',').collect();
            if row == 0 {
                line.to_owned()
            } else {
                format!("{},{},b8:3f:d2:00:{:02x}:{:02x}", cells[0], cells[1], row / 256, row % 256)
            }
        });
        sources.insert("cluster.nics.csv".into(), filled.collect::<Vec<_>>().join("\n"));
        let c = compile(&sources);
        let files = build_bundle(&c);
        let errors = simulate_install(&c, &Bundle::read(&files));
        assert!(errors.is_empty(), "{name} {edit:?}: {}", errors.join("\n"));
        assert!(!files["hosts/nics.csv"].contains(",,"), "{name}: a port has no MAC address");
    }
}
