//! Checks that the simulator detects random mutations of valid bundles.

use std::collections::BTreeMap;

use aic::Compilation;
use serde_json::json;

use super::bundle::{Bundle, Document, list, text};
use super::simulate_install;
use crate::common::{StringMap, build_bundle, edited, example, is_whole};

/// A deterministic random number generator.
struct Rng(u64);

impl Rng {
    fn next_below(&mut self, bound: usize) -> usize {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % bound
    }

    fn pick<'a, T>(&mut self, among: &'a [T]) -> &'a T {
        &among[self.next_below(among.len())]
    }
}

/// Kinds that are not required for installation, such as monitors and quotas.
const OPTIONAL_KINDS: &[&str] = &[
    "PrometheusRule",
    "PodMonitor",
    "ServiceMonitor",
    "ConfigMap",
    "ResourceQuota",
    "PodDisruptionBudget",
    "Kustomization",
    "RoleBinding",
    "Service",
];

/// Mutates a bundle and describes the change. Returns `None` if the mutation does not apply.
type Mutation = fn(&mut Bundle, &mut Rng) -> Option<String>;

const MUTATIONS: [Mutation; 6] = [remove, reorder, relabel, rename, drop_policy_rule, drop_routes];

/// Returns the file and index of each matching object in `kubernetes/`, except nodes.
fn objects(bundle: &Bundle, wanted: impl Fn(&Document) -> bool) -> Vec<(String, usize)> {
    let files = bundle.documents.iter().filter(|(path, _)| {
        path.starts_with("kubernetes/") && !path.starts_with("kubernetes/nodes/")
    });
    files
        .flat_map(|(path, docs)| {
            docs.iter()
                .enumerate()
                .filter(|(_, doc)| wanted(doc))
                .map(|(at, _)| (path.clone(), at))
                .collect::<Vec<_>>()
        })
        .collect()
}

/// Removes an object. Picks the kind first, so that rare kinds are also covered.
fn remove(bundle: &mut Bundle, rng: &mut Rng) -> Option<String> {
    let mut kinds: Vec<String> = bundle
        .documents
        .iter()
        .filter(|(path, _)| {
            path.starts_with("kubernetes/") && !path.starts_with("kubernetes/nodes/")
        })
        .flat_map(|(_, docs)| docs)
        .map(Document::kind)
        .collect();
    kinds.sort();
    kinds.dedup();
    kinds.retain(|kind| !OPTIONAL_KINDS.iter().any(|quiet| kind.ends_with(&format!("/{quiet}"))));
    let kind = rng.pick(&kinds).clone();
    let all = objects(bundle, |doc| doc.kind() == kind);
    let (path, at) = rng.pick(&all).clone();
    let gone = bundle.documents.get_mut(&path)?.remove(at);
    Some(format!("{kind} {} was removed", gone.name()))
}

/// Moves a command or dependency so that a directory is applied before its CRDs.
fn reorder(bundle: &mut Bundle, rng: &mut Rng) -> Option<String> {
    if let Some(docs) = bundle.documents.get_mut("install/flux/kustomizations.yaml") {
        // Flux retries a directory that comes too early, so only a cycle stops it.
        let mut waiting = Vec::from_iter(0..docs.len());
        waiting.retain(|at| docs[*at].value["spec"]["dependsOn"].is_array());
        let name = docs[*rng.pick(&waiting)].name().to_owned();

        docs[0].value["spec"]["dependsOn"] = serde_json::json!([{ "name": name }]);
        return Some(format!("{} depends on {name}", docs[0].name()));
    }
    let readme = bundle.texts.get_mut("install/README.md")?;
    let lines: Vec<String> = readme.lines().map(str::to_owned).collect();
    let served: Vec<usize> = (0..lines.len())
        .filter(|at| {
            ["/gpu", "/network", "/rails", "/scheduling"].iter().any(|folder| {
                lines[*at].starts_with("sh owned.sh apply")
                    && lines[*at].split(" #").next().unwrap().trim_end().ends_with(folder)
            })
        })
        .collect();
    let from = *served.get(rng.next_below(served.len().max(1)))?;
    let first = lines.iter().position(|line| line.starts_with("cd install"))? + 1;
    let mut lines = lines;
    let moved = lines.remove(from);
    lines.insert(first, moved.clone());
    *readme = lines.join("\n");
    Some(format!("`{moved}` comes first"))
}

/// Removes the labels of a pool's nodes, or adds an untolerated taint.
fn relabel(bundle: &mut Bundle, rng: &mut Rng) -> Option<String> {
    let pools: Vec<String> = list(&bundle.plan["hosts"])
        .filter(|host| host["allocatable"]["nvidia.com/gpu"].is_string())
        .map(|host| text(&host["pool"]).to_owned())
        .collect();
    let pool = pools.get(rng.next_below(pools.len().max(1)))?.clone();
    let taint = rng.next_below(2) == 0;
    for host in
        bundle.plan["hosts"].as_array_mut()?.iter_mut().filter(|host| host["pool"] == pool.as_str())
    {
        if taint {
            host["taints"] = json!([{ "key": "example.com/broken", "effect": "NoSchedule" }]);
        } else {
            host["labels"] = json!({ "kubernetes.io/hostname": host["name"] });
        }
    }
    Some(format!("the hosts of {pool} have {}", if taint { "another taint" } else { "no labels" }))
}

/// Returns the file and index of each netplan document.
fn networks(bundle: &Bundle) -> Vec<(String, usize)> {
    let files = bundle.documents.iter().filter(|(path, _)| path.ends_with("/netplan.yaml"));
    files
        .flat_map(|(path, docs)| (0..docs.len()).map(|at| (path.clone(), at)).collect::<Vec<_>>())
        .collect()
}

/// Renames an interface.
fn rename(bundle: &mut Bundle, rng: &mut Rng) -> Option<String> {
    let all = networks(bundle);
    let (path, at) = all.get(rng.next_below(all.len().max(1)))?.clone();
    let doc = &mut bundle.documents.get_mut(&path)?[at];
    let host = doc.host()?.to_owned();
    let ports = doc.value["network"]["ethernets"].as_object_mut()?;
    let name = rng.pick(&ports.keys().cloned().collect::<Vec<_>>()).clone();
    let port = ports.remove(&name)?;
    ports.insert("eth7".into(), port);
    Some(format!("{name} of {host} was renamed to eth7"))
}

/// Removes a rule from a network policy.
fn drop_policy_rule(bundle: &mut Bundle, rng: &mut Rng) -> Option<String> {
    let all = objects(bundle, |doc| {
        text(&doc.value["kind"]).ends_with("NetworkPolicy")
            && ["ingress", "egress"]
                .iter()
                .any(|direction| list(&doc.value["spec"][direction]).count() > 0)
    });
    let (path, at) = all.get(rng.next_below(all.len().max(1)))?.clone();
    let doc = &mut bundle.documents.get_mut(&path)?[at];
    let directions: Vec<&str> = ["ingress", "egress"]
        .into_iter()
        .filter(|direction| list(&doc.value["spec"][direction]).count() > 0)
        .collect();
    let direction = *rng.pick(&directions);
    let rules = doc.value["spec"][direction].as_array_mut()?;
    let at = rng.next_below(rules.len());
    rules.remove(at);
    Some(format!("policy {} of {} has no rule {at} for {direction}", doc.name(), doc.namespace()?))
}

/// Removes the routes of a host.
fn drop_routes(bundle: &mut Bundle, rng: &mut Rng) -> Option<String> {
    let all = networks(bundle);
    let (path, at) = all.get(rng.next_below(all.len().max(1)))?.clone();
    let doc = &mut bundle.documents.get_mut(&path)?[at];
    let host = doc.host()?.to_owned();
    let mut gone = false;
    for kind in ["ethernets", "bonds", "vlans"] {
        for link in
            doc.value["network"][kind].as_object_mut().into_iter().flat_map(|map| map.values_mut())
        {
            gone |= link.as_object_mut()?.remove("routes").is_some();
        }
    }
    gone.then(|| format!("{host} has no route"))
}

/// Builds designs with different sizes and installers.
fn sites() -> BTreeMap<&'static str, (Compilation, Bundle)> {
    let with = |name: &str, gitops: &str| -> StringMap {
        let mut files = example(name);
        let text = files.get_mut("cluster.aic").unwrap();
        *text = edited(
            text,
            "distribution = kubeadm",
            &format!("distribution = kubeadm, gitops = {gitops}"),
        );
        files
    };
    let designs = [
        ("starter", example("starter")),
        ("atlas", example("atlas")),
        ("amd", example("amd")),
        ("rke2", example("rke2")),
        ("disaggregated", example("disaggregated")),
        ("inference", with("inference", "flux")),
    ];
    let build = |(name, files): (&'static str, StringMap)| {
        let c = aic::compile(&files, "cluster.aic", aic::internal::lang::Options::default());
        let bundle = Bundle::read(&build_bundle(&c));
        (name, (c, bundle))
    };
    // The largest example takes as long as all others.
    designs.into_iter().filter(|(name, _)| is_whole() || *name != "atlas").map(build).collect()
}

#[test]
fn simulation_detects_mutated_bundles() {
    let sites = sites();
    let mut rng = Rng(30);
    for (name, (c, bundle)) in &sites {
        assert_eq!(simulate_install(c, bundle), Vec::<String>::new(), "{name} before mutation");
    }
    let names: Vec<&str> = sites.keys().copied().collect();
    let (mut tried, mut missed) = (0, Vec::new());
    while tried < if is_whole() { 100 } else { MUTATIONS.len() } {
        let name = *rng.pick(&names);
        let (c, intact) = &sites[name];
        let mut bundle = intact.clone();
        let Some(description) = MUTATIONS[tried % MUTATIONS.len()](&mut bundle, &mut rng) else {
            continue;
        };
        tried += 1;
        if simulate_install(c, &bundle).is_empty() {
            missed.push(format!("{name}: {description}"));
        }
    }
    assert!(
        missed.len() <= 5,
        "missed {} of {tried} mutations:\n{}",
        missed.len(),
        missed.join("\n")
    );
    println!("missed {} of {tried} mutations: {missed:#?}", missed.len());
}
