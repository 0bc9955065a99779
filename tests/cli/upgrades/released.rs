//! Upgrades every released project against the bundle that its release built.

use std::collections::BTreeSet;

use aic::internal::base::parallel;

use super::{CURRENT_HEADER, POOLS, Project};
use crate::common::releases::{self, MISTAKES, RELEASES};
use crate::common::{assert_file, assert_part_of, is_whole, some};

const RECORD: &str = "tests/data/upgrade-acceptances.txt";

/// Each value in the lock file, with its device. A later release can add a detail to a cable.
fn locked_values(project: &Project) -> BTreeSet<String> {
    let mut values = BTreeSet::new();
    for line in project.read("cluster.lock").lines().skip(1) {
        let mut words = line.split_whitespace();
        let device = words.next().unwrap_or_default();
        values.extend(words.map(|word| format!("{device} {}", word.split(',').next().unwrap())));
    }
    values
}

fn columns(project: &Project, table: &str, names: &[&str]) -> Vec<String> {
    let text = project.read(table);
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    let header = reader.headers().unwrap().clone();
    let cell = |row: &csv::StringRecord, name: &str| {
        row[header.iter().position(|it| it == name).expect(name)].to_owned()
    };

    let rows = reader.records().map(Result::unwrap);
    rows.map(|row| Vec::from_iter(names.iter().map(|name| cell(&row, name))).join(" ")).collect()
}

/// The cables, addresses, IP pools and flavors, as the bundle has them.
fn deployed_values(project: &Project) -> BTreeSet<String> {
    let ends = ["a_device", "a_port", "b_device", "b_port"];
    let mut values = BTreeSet::from_iter(columns(project, "build/network/cables.csv", &ends));
    values.extend(columns(project, "build/network/addresses.csv", &["device", "address"]));

    for file in [POOLS, "build/kubernetes/scheduling/topology.yaml"] {
        let objects: Vec<serde_json::Value> =
            serde_saphyr::from_multiple(&project.read(file)).unwrap();
        for object in objects.iter().filter(|object| object["kind"] != "Topology") {
            let (kind, name, spec) =
                (&object["kind"], &object["metadata"]["name"], &object["spec"]);
            let ranges = ["subnet", "cidr", "perNodeBlockSize"].map(|key| spec[key].to_string());
            values.insert(format!("{kind} {name} {ranges:?}"));
        }
    }
    values
}

/// Returns the losses that the upgrade had to accept.
fn upgrade(release: &str, name: &str) -> Vec<String> {
    let project = Project::released(release, name);
    let values = || &locked_values(&project) | &deployed_values(&project);
    let before = values();

    let build = format!("build --warn {}", MISTAKES.join(" --warn "));
    let mut accepted = Vec::new();
    // An old version may be too old for today's add-ons. The error names the command.
    while let Some((_, rest)) =
        project.attempt(&format!("{build} --check")).1.split_once("error[AIC1707]")
    {
        let command = rest.split_once("run `aic ").unwrap().1.split('`').next().unwrap();
        project.run(command, true);
        accepted.push(format!("after `aic {command}`"));
    }
    accepted.extend(project.upgrade(&build));

    // Routed rails have another kind of IP pool.
    let is_rerouted = accepted.iter().any(|loss| loss.starts_with("the forwarding of fabric"));
    let mut changed = &before - &values();
    changed.retain(|value| !(is_rerouted && value.starts_with("\"IPPool\"")));
    assert!(changed.is_empty(), "{release}/{name} no longer has {changed:#?}");
    assert_eq!(project.header(), CURRENT_HEADER);
    accepted
}

#[test]
fn every_project_upgrades_and_keeps_its_assignments() {
    let projects = RELEASES.into_iter().chain(["cases"]).flat_map(|release| {
        releases::bundles(release).keys().map(move |name| (release, name.as_str()))
    });
    // The largest example takes as long as all others.
    let projects = projects.filter(|(_, name)| is_whole() || *name != "atlas");

    let records = parallel::each(&some(projects, 37), 2, |(release, name)| {
        let mut record = format!("{release}/{name}\n");
        record.extend(upgrade(release, name).iter().map(|loss| format!("  {loss}\n")));
        record
    });
    let record = records.concat();

    let path = format!("{}/{RECORD}", env!("CARGO_MANIFEST_DIR"));
    if is_whole() {
        assert_file(path, &record);
    } else {
        assert_part_of(&std::fs::read_to_string(path).unwrap(), &record);
    }
}

#[test]
fn a_newer_patch_release_of_kubernetes_is_an_upgrade_step() {
    let commands = [("training", "upgrade.yml"), ("chat", "upgrade.yml"), ("talos", "upgrade-k8s")];
    for (name, command) in some(commands, 3) {
        let project = Project::released("0.12.0", name);
        // NVIDIA allows no upgrade that skips a release.
        if project.read("cluster.aic").contains("rdma") {
            let step = "\naddon network_operator { version = \"26.7.1\" }\n";
            project.write("cluster.aic", &(project.read("cluster.aic") + step));
        }

        assert!(!project.run("rollout build", true).contains("Upgrade Kubernetes"));
        project.run("lock --update kubernetes", true);
        let rollout = project.run("rollout build", true);
        assert!(rollout.contains("Upgrade Kubernetes") && rollout.contains(command), "{rollout}");

        project.upgrade("build");
        assert!(!project.run("rollout build", true).contains("Upgrade Kubernetes"));
    }
}

#[test]
fn every_locked_project_has_a_bundle() {
    for release in RELEASES {
        for folder in std::fs::read_dir(releases::designs(release)).unwrap().flatten() {
            let name = folder.file_name().into_string().unwrap();
            let is_locked = folder.path().join("cluster.lock").exists();
            assert_eq!(
                releases::bundles(release).contains_key(&name),
                is_locked,
                "{release}/{name}"
            );
        }
    }
}
