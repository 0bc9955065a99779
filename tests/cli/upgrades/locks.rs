//! Lock files that are lost, merged, or lack an entry.

use super::{POOLS, Project};
use crate::common::releases::RELEASES;
use crate::common::{directory, edited, some};

fn newest_first() -> Vec<&'static str> {
    some(RELEASES[1..].iter().copied().rev(), 6)
}

/// The sizes of the rails' address blocks.
fn blocks(project: &Project) -> Vec<String> {
    project
        .read(POOLS)
        .lines()
        .filter(|line| line.contains("BlockSize"))
        .map(String::from)
        .collect()
}

#[test]
fn a_lost_lock_is_restored_from_the_bundle_with_its_version() {
    for release in newest_first() {
        let project = Project::released(release, "rke2");
        let before = blocks(&project);
        project.remove("cluster.lock");

        project.run("lock --from build", true);
        assert!(!project.header().ends_with("0.14"), "{release}");
        project.upgrade("build");
        assert_eq!(blocks(&project), before, "{release}");
    }
}

#[test]
fn upgrading_and_editing_at_once_gives_the_result_of_two_commits() {
    for release in newest_first() {
        let [one, two] = [(); 2].map(|()| Project::released(release, "rke2"));
        two.upgrade("build");
        for project in [&one, &two] {
            project.edit("cluster.aic", "vfs = 1", "vfs = 2");
            project.upgrade("build");
        }

        assert_eq!(one.read(POOLS), two.read(POOLS));
        assert_eq!(one.read("cluster.lock"), two.read("cluster.lock"));
    }
}

#[test]
fn a_pool_that_is_added_in_an_upgrade_keeps_the_name_of_a_running_flavor() {
    let project = Project::released("0.9.0", "cloud");
    let flavors = || project.read("build/kubernetes/scheduling/topology.yaml");
    assert!(
        flavors().contains("  name: gpus\n") && !project.read("cluster.lock").contains("flavor:")
    );

    let pool = "host more : p4d_24xlarge { zone = \"us-east-2a\" }\n\
                pool extra { hosts = more, nodes { group = managed, root_volume = 500GiB } }\n";
    project.write("cluster.aic", &(project.read("cluster.aic") + pool));
    project.upgrade("build");

    assert!(project.read("cluster.lock").contains("\nflavor:gpus "));
    assert!(flavors().contains("  name: gpus\n") && !flavors().contains("extra.gpus"));
}

#[test]
fn a_new_gpu_model_is_seen_against_an_older_bundle() {
    let project = Project::released("0.5.0", "university");
    project.edit("cluster.aic", "rtx_3090", "rtx_4090");
    let (_, plan) = project.attempt("rollout build");
    assert!(plan.contains("hardware"), "{plan}");
}

#[test]
fn a_removed_site_beside_the_configuration_fails_the_review() {
    let project = Project::released("0.11.0", "workstations");
    project.upgrade("build");
    project
        .write("other.aic", &edited(&project.read("cluster.aic"), "cluster lab", "cluster other"));
    project.write("aic.toml", "[project]\nsites = [\"cluster.aic\", \"other.aic\"]\n");
    project.commit();
    project.run("diff", true);

    project.edit("aic.toml", ", \"other.aic\"", "");
    assert!(project.run("diff", false).contains("other"));
    assert!(project.run("rollout", true).contains("`other.aic` is no longer"));
}

#[test]
fn a_merged_lock_keeps_a_rename() {
    let design = include_str!("../../data/manifest/cluster.aic").split("workload").next().unwrap();
    let project = Project(directory(&[("cluster.aic", design)]));
    project.run("lock", true);
    project.commit();

    assert!(project.git("checkout -b other"));
    let network = "fabric oob : ethernet { attach = all.management, existing = true }\n\
        network oob { cidr = 10.30.0.0/24 }\n";
    project.write("cluster.aic", &format!("{design}{network}"));
    project.run("lock", true);
    project.commit();

    assert!(project.git("checkout main"));
    project.run("mv head control", true);
    project.commit();
    assert!(!project.git("-c merge.conflictStyle=diff3 merge other"));

    project.run("lock", true);
    let lock = project.read("cluster.lock");
    let renamed = lock.lines().find(|line| line.starts_with("control[0] ")).expect(&lock);
    assert!(
        renamed.contains("name=head-0") && renamed.contains("10.30.0.") && !lock.contains("head["),
        "{lock}"
    );
}
