//! A lock file keeps the versions whose change drains a node, until `aic lock --update`.

use std::collections::BTreeMap;

use aic::internal::base::parallel;
use aic::internal::versions::Pin;
use serde_json::Value;

use super::Project;
use crate::common::{directory, example, is_whole, releases, some, write_files};

/// An older version of the same line as `newest`, for an entry of the lock file.
fn older_version(key: &str, newest: &str) -> String {
    let pin = key.split('/').next().unwrap();
    let older = match pin {
        "kubernetes" => return format!("{}.4", newest.rsplit_once('.').unwrap().0),
        "gpu-driver" if newest.starts_with("580.") => "580.173.02",
        "gpu-driver" if newest.starts_with("595.") => "595.91.07",
        "containerd" => "2.3.4",
        "runc" => "1.4.3",
        "driver-manager" => "v0.12.0",
        "gdrcopy" => "v2.5.2",
        "gds" => "2.27.3",
        "nic-driver" => "doca3.4.0-26.04-0.8.6.0-0",
        _ => panic!("no older version of {key} {newest}"),
    };
    older.to_owned()
}

const AKS: &str = include_str!("../../data/aks.aic");

impl Project {
    fn locked(name: &str) -> Self {
        let project = Self(directory(&[]));
        match name {
            "aks" => project.write("cluster.aic", AKS),
            _ => write_files(project.0.path(), &example(name)),
        }
        project.run("lock", true);
        project
    }

    fn versions(&self) -> BTreeMap<String, String> {
        let lock = self.read("cluster.lock");
        let entries =
            lock.lines().filter_map(|line| line.strip_prefix("version:")?.split_once(" is="));
        entries.map(|(name, version)| (name.to_owned(), version.to_owned())).collect()
    }

    fn set_version(&self, name: &str, version: &str) {
        let old = format!("version:{name} is={}\n", self.versions()[name]);
        self.edit("cluster.lock", &old, &format!("version:{name} is={version}\n"));
    }

    /// The files that install something.
    fn installed_text(&self) -> String {
        let index = self.read("build/.aic-files");
        let is_data = |path: &&str| !path.ends_with(".sh") && *path != "README.md";
        let files = index.lines().filter(|path| *path != "plan.json").filter(is_data);
        files.map(|path| self.read(&format!("build/{path}"))).collect()
    }

    fn json(&self, command: &str) -> Value {
        let (_, out, errors) = super::aic(self.0.path(), &Vec::from_iter(command.split(' ')));
        serde_json::from_str(&out).expect(&errors)
    }

    /// The changes since the bundle that drain or reboot nodes.
    fn drains(&self) -> Vec<Value> {
        let diff = self.json("diff build --format json");
        let changes = diff["changes"].as_array().unwrap().iter();
        changes.filter(|it| it["impact"] == "drain" || it["impact"] == "reboot").cloned().collect()
    }
}

#[test]
fn every_project_of_0_13_upgrades_without_a_drain_a_reboot_or_a_stop() {
    let names = releases::bundles("0.13.0").keys().filter(|name| is_whole() || *name != "atlas");
    parallel::each(&some(names, 7), 2, |name| {
        let project = Project::released("0.13.0", name);
        assert_eq!(project.drains(), [] as [Value; 0], "{name}");

        let rollout = project.run("rollout build", true);
        for word in ["Stop here", "drain", "Drain", "reboot", "Reboot"] {
            assert!(!rollout.contains(word), "{name}: {rollout}");
        }
        project.run("build", true);
        project.run("build --locked", true);
    });
}

#[test]
fn a_bundle_keeps_each_lowered_version_until_the_update() {
    let examples = ["lustre", "layer", "aks", "rke2", "talos"];
    let mut tested = Vec::new();
    for name in some(examples, 2) {
        let project = Project::locked(name);
        let newest = project.versions();
        let lower = |key: &str| older_version(key, &newest[key]);

        // Talos has its driver in its image.
        let mut keys = Vec::from_iter(newest.keys());
        keys.retain(|key| name != "talos" || *key == "kubernetes");
        keys.iter().for_each(|key| project.set_version(key, &lower(key)));

        let said = project.run("build --warn AIC1707", true);
        assert_eq!(said.matches("updates exist for").count(), 1, "{said}");
        let text = project.installed_text();
        for key in &keys {
            let (old, new) = (lower(key), &newest[*key]);
            assert!(text.contains(&old) && !text.contains(new), "{name}: {key}");
            tested.push(key.split('/').next().unwrap().to_owned());
        }

        let said = project.run("lock --update", true);
        assert!(said.contains("Impact drain") || said.contains("Impact reboot"), "{said}");
        assert_eq!(project.versions(), newest);
        assert!(!project.run("build", true).contains("updates exist"));
        let text = project.installed_text();
        assert!(keys.iter().all(|key| text.contains(&newest[*key])), "{name}");
    }
    assert!(
        !is_whole() || Pin::ALL.iter().all(|pin| tested.contains(&pin.name().to_owned())),
        "{tested:?}"
    );
}

#[test]
fn each_update_alone_drains_nodes_and_a_review_shows_it() {
    for pin in some(Pin::ALL.map(Pin::name), 4) {
        let project = Project::locked(if pin == "nic-driver" { "aks" } else { "lustre" });
        let newest = project.versions();
        let keys = Vec::from_iter(newest.keys().filter(|key| key.starts_with(pin)));
        let older = older_version(keys[0], &newest[keys[0]]);
        keys.iter().for_each(|key| project.set_version(key, &older));
        project.commit();

        let other = if pin == "runc" { "gds" } else { "runc" };
        assert!(project.run(&format!("lock --update {other}"), true).contains("nothing to update"));
        project.run(&format!("lock --update {pin} --dry-run"), true);
        assert_eq!(project.versions()[keys[0]], older);

        project.run(&format!("lock --update {pin}"), true);
        let said = project.run("review main", true);
        let edit = format!("lock file: {} `{older}` → `{}`", keys[0], newest[keys[0]]);
        assert!(said.contains(&edit) && said.contains("Impact drain"), "{said}");
    }
}

#[test]
fn a_stated_version_wins_and_a_minor_version_keeps_its_patch() {
    let project = Project::locked("starter");
    let state = |old: &str, new: &str| {
        project.edit("cluster.aic", &format!("\"{old}\""), &format!("\"{new}\""));
        project.run("build", true);
        project.versions()["kubernetes"].clone()
    };

    assert_eq!(state("1.36", "1.36.2"), "1.36.2");
    assert!(project.run("lock --update kubernetes", true).contains("which the design states"));
    assert_eq!(state("1.36.2", "1.36"), "1.36.2");
    assert_eq!(state("1.36", "1.37"), "1.37.4");

    // A later patch release of aic can have written the file.
    project.set_version("kubernetes", "1.37.99");
    assert!(project.run("lock --update", true).contains("nothing to update"));
}

const TWO_HOSTS: &str = "use std\ncluster lab { kubernetes = \"1.36\" }\n\
    host a : dgx_h100\nhost b : dgx_h100\npool first { hosts = a }\n";

#[test]
fn a_new_or_renamed_pool_gets_the_locked_driver_and_another_branch_the_newest() {
    let project = Project(directory(&[("cluster.aic", TWO_HOSTS)]));
    project.run("lock", true);
    project.set_version("gpu-driver/first", "580.173.02");

    project.edit(
        "cluster.aic",
        "pool first { hosts = a }",
        "pool one { hosts = a }\npool two { hosts = b }",
    );
    project.run("build", true);
    assert_eq!(project.read("build/kubernetes/gpu/nvidiadrivers.yaml"), "");
    assert_eq!(project.versions()["gpu-driver/two"], "580.173.02");
    assert!(!project.versions().contains_key("gpu-driver/first"));

    project.edit("cluster.aic", "hosts = b }", "hosts = b, gpu { driver = \"615\" } }");
    project.run("build", true);
    assert_eq!(project.versions()["gpu-driver/one"], "580.173.02");
    assert_eq!(project.versions()["gpu-driver/two"], "615.71.10");
}

#[test]
fn only_a_new_rubin_pool_gets_branch_620() {
    let design = "use std\ncluster lab { kubernetes = \"1.36\" }\nrack nvl : vera_rubin_nvl72\n\
        fabric nvlink : nvlink { attach = nvl.tray.gpu, domain = rack }\n\
        pool gpus { hosts = nvl.tray }\n";
    let project = Project(directory(&[("cluster.aic", design)]));
    project.run("lock", true);
    assert_eq!(project.versions()["gpu-driver/gpus"], "620.70.10");

    project.set_version("gpu-driver/gpus", "610.57.04");
    project.run("build", true);
    assert!(project.read("build/install/gpu-operator/values.yaml").contains("610.57.04"));
    assert!(project.run("lock --update", true).contains("610.57.04 → 620.70.10"));
}

#[test]
fn a_lost_line_stops_the_build_and_comes_back_from_the_bundle() {
    let project = Project::locked("starter");
    project.set_version("kubernetes", "1.36.4");
    project.run("build", true);

    for command in ["lock", "lock --from build"] {
        project.edit("cluster.lock", "version:kubernetes is=1.36.4\n", "");
        let said = project.run("build", false);
        assert!(said.contains("kubernetes changes from 1.36.4 to 1.36.8"), "{said}");
        project.run(command, true);
    }

    project.remove("cluster.lock");
    assert!(project.run("build", false).contains("is missing: kubernetes changes"));
    project.run("lock", true);
    assert_eq!(project.versions()["kubernetes"], "1.36.4");
}

#[test]
fn an_invalid_version_is_an_error_and_a_merge_keeps_the_update() {
    let project = Project::locked("starter");
    for text in ["1.36", "v1.36.4", "1.36.4;reboot"] {
        project.set_version("kubernetes", text);
        assert!(project.run("check", false).contains("AIC1702"), "{text}");
    }

    let line = |version: &str| format!("version:kubernetes is={version}\n");
    let conflict =
        format!("<<<<<<< HEAD\n{}=======\n{}>>>>>>> b\n", line("1.36.6"), line("1.36.4"));
    project.edit("cluster.lock", &line("1.36.4;reboot"), &conflict);
    project.run("lock", true);
    assert_eq!(project.versions()["kubernetes"], "1.36.6");
}

#[test]
fn an_older_project_keeps_the_versions_of_its_bundle() {
    let project = Project::released("0.12.0", "starter");
    let said = project.run("diff build", false);
    assert!(!said.contains("Drained: "), "{said}");

    project.upgrade("build");
    let expected = ["1.36.4", "2.3.4", "1.4.3", "580.173.02", "v0.12.0"];
    let mut found = Vec::from_iter(project.versions().into_values());
    found.retain(|version| !expected.contains(&version.as_str()));
    assert_eq!((found, project.versions().len()), (Vec::new(), 5));
    assert!(project.run("check", true).contains("AIC1706"));
}

#[test]
fn a_layer_of_0_13_keeps_the_images_of_its_chart_also_in_a_review() {
    let project = Project::released("0.13.0", "readme");
    project.commit();
    project.run("build", true);

    assert_eq!(project.versions()["driver-manager"], "v0.12.1");
    let values = project.read("build/install/gpu-operator/values.yaml");
    assert!(values.contains("v0.12.1") && values.contains("v2.6"), "{values}");
    assert!(!project.run("review main", true).contains("rained"));

    let said = project.run("lock --update", true);
    assert!(said.contains("v0.12.1 → v0.13.0") && said.contains("Drained: "), "{said}");
}

#[test]
fn a_version_that_cannot_work_is_raised_before_the_upgrade() {
    let project = Project::released("0.12.0", "nvl72");
    let said = project.run("build", false);
    assert!(said.contains("run `aic lock --update driver-manager`"), "{said}");

    project.run("lock --update driver-manager", true);
    assert!(project.header().ends_with("0.12"));
    assert_eq!(project.versions()["kubernetes"], "1.36.4");
    assert!(!project.attempt("build").1.contains("AIC1707"));
}

#[test]
fn without_its_bundle_an_older_lock_file_gets_no_version() {
    let project = Project::released("0.13.0", "readme");
    project.remove("build");

    assert!(project.run("lock --update", false).contains("Only the deployed bundle shows"));
    project.run("build", false);
    project.run("lock", true);
    assert!(project.versions().is_empty());
}

#[test]
fn the_printed_edit_raises_no_warning_and_our_script_takes_one_line() {
    let project = Project::released("0.12.0", "rke2");
    let said = project.run("diff build --all", false);
    assert!(said.contains("(script) → (changed script)"), "{said}");

    let (_, edit) = said.split_once("first roll out `").unwrap();
    let (edit, _) = edit.split_once('`').unwrap();
    project.write("cluster.aic", &format!("{}\n{edit}\n", project.read("cluster.aic")));
    assert!(!project.attempt("check").1.contains("AIC1411"));
}
