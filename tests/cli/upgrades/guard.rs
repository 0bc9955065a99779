//! Only a comparison with the deployed bundle converts an older lock file.

use super::{CURRENT_HEADER, Project};

/// A project whose upgrade has losses.
fn with_losses() -> Project {
    Project::released("cases", "routed")
}

#[test]
fn a_refused_upgrade_writes_nothing_and_an_accepted_one_keeps_the_old_bundle() {
    let project = with_losses();
    let files = || ["cluster.lock", "build/plan.json"].map(|file| project.read(file));
    let before = files();

    let said = project.run("build", false);
    project.run("build -o elsewhere", false);
    project.run("lock --defaults", false);
    assert_eq!(files(), before);

    project.accept(&said);
    project.run("lock --defaults --dry-run", true);
    assert_eq!(files(), before);

    let said = project.run("build", true);
    assert!(said.contains("aic rollout build.backup/1 build"), "{said}");
    assert_eq!(project.read("build.backup/1/plan.json"), before[1]);
    assert_eq!(project.header(), CURRENT_HEADER);
    assert!(project.run("rollout build.backup/1 build", true).contains("install"));
    assert!(!project.run("build --locked", true).contains("upgrade"));
}

#[test]
fn a_committed_acceptance_counts_in_an_upgrade() {
    let project = with_losses();
    project.accept(&project.run("diff build", false));
    project.commit();

    for command in ["diff build", "rollout build", "lock --defaults", "build"] {
        project.run(command, true);
    }
}

#[test]
fn no_other_command_raises_the_version() {
    let project = with_losses();

    for command in ["lock", "lock --from build", "lock --prune", "mv gpu node", "replan lan"] {
        project.run(command, true);
        assert!(
            project.header().ends_with(" 2") || project.header().ends_with(" 0.2"),
            "{command}"
        );
    }
    assert!(project.run("build", false).contains("the upgrade from aic 0.2"));
}

#[test]
fn a_partial_or_locked_build_names_the_step() {
    let project = Project::released("0.11.0", "cloud");

    for command in ["build --locked", "build --only kubernetes"] {
        assert!(project.run(command, false).contains("To upgrade it, run `aic build` without"));
    }
}

#[test]
fn without_a_bundle_only_the_lock_command_converts_the_file() {
    let project = with_losses();
    project.remove("build");

    assert!(project.run("build", false).contains("build the deployed commit with the old aic"));
    assert!(project.run("lock --defaults", true).contains("nothing was compared"));
    project.run("build --locked", true);
}

#[test]
fn an_older_bundle_is_compared_even_without_a_lock_file() {
    let project = with_losses();
    project.remove("cluster.lock");
    project.remove("build/.aic-state");

    assert!(project.run("build", false).contains("from bridged to an EVPN overlay"));
}

#[test]
fn one_refused_site_stops_all() {
    let project = Project::released("0.11.0", "cloud");
    let other = with_losses();
    project.remove("build");
    project.add_bundle("build/cluster", "0.11.0", "cloud");
    project.add_bundle("build/other", "cases", "routed");
    project.write("other.aic", &other.read("cluster.aic"));
    project.write("other.lock", &other.read("cluster.lock"));
    project.write("aic.toml", "[project]\nsites = [\"cluster.aic\", \"other.aic\"]\n");
    for file in ["aic.map.json", "plan.json"].map(|name| format!("build/other/{name}")) {
        project.write(&file, &project.read(&file).replace("cluster.aic", "other.aic"));
    }

    let said = project.run("build", false);
    assert!(said.contains("other.aic: the upgrade from aic 0.2"), "{said}");
    assert_ne!(project.header(), CURRENT_HEADER);
}

#[test]
fn a_revision_without_its_bundle_does_not_check_the_upgrade() {
    let project = with_losses();
    project.commit();

    for command in ["diff", "review main", "rollout main"] {
        let (has_succeeded, said) = project.attempt(command);
        assert!(said.contains("the upgrade from aic 0.2 is not checked"), "{command}: {said}");
        assert!(command != "rollout main" || !has_succeeded && said.contains("aic rollout build"));
    }
}

#[test]
fn the_older_side_of_a_conflict_in_the_header_counts() {
    let project = with_losses();
    project.remove("build");
    let header = project.header();
    let conflict = format!("<<<<<<< HEAD\n{header}\n=======\n{CURRENT_HEADER}\n>>>>>>> other");
    project.edit("cluster.lock", &header, &conflict);

    project.run("lock", true);
    assert!(project.run("build", false).contains("has the defaults of aic 0.2"));
}

#[test]
fn a_bundle_without_its_plan_is_still_compared() {
    let project = with_losses();
    project.remove("build/plan.json");

    assert!(project.run("build", false).contains("plan.json: the file is missing"));
    assert!(project.run("lock --defaults", false).contains("Old bundle"));
}

#[test]
fn a_refusal_prints_no_clean_report_and_repeats_the_options() {
    let project = with_losses();
    project.edit("cluster.aic", "host cp", "param unused : Int = 1\nhost cp");

    let said = project.run("build --format json --set unused=2", false);
    assert!(!said.contains("\"errors\": 0"), "{said}");
    assert!(said.contains("`aic diff build --set unused=2 --lock cluster.lock`"), "{said}");
}
