//! Which edits of the templates fail a review, and how long their comments are.

use std::fs::{read_to_string, write};

use super::pull_requests::{COMMIT, run, sh};
use crate::common::{directory, edited};

struct Review {
    passes: bool,
    comment: String,
}

/// `before` edits the deployed design. An edit with an empty first text appends.
fn review(template: &str, before: &[[&str; 2]], edits: &[[&str; 2]]) -> Review {
    let parent = directory(&[]);
    let root = parent.path().join("lab");
    run(parent.path(), &format!("aic new lab --like {template}"));

    let apply = |edits: &[[&str; 2]]| {
        let mut design = read_to_string(root.join("cluster.aic")).unwrap();
        for [old, new] in edits {
            design = if old.is_empty() { design + new } else { edited(&design, old, new) };
        }
        write(root.join("cluster.aic"), design).unwrap();
    };
    apply(before);
    run(&root, &format!("aic lock; {COMMIT}"));
    apply(edits);

    let (passes, _) = sh(&root, "aic lock; aic review main --comment c.md", &[]);
    let comment = run(&root, "cat c.md");
    assert!(comment.lines().count() <= 40, "{comment}");
    Review { passes, comment }
}

#[track_caller]
fn passes(review: Review) -> String {
    assert!(review.passes, "{}", review.comment);
    review.comment
}

#[track_caller]
fn loses(review: Review, subject: &str) {
    assert!(!review.passes && review.comment.contains(subject), "{}", review.comment);
}

#[test]
fn the_rows_of_a_new_rack_are_counted() {
    let comment = passes(review("layer", &[], &[["rack train[2]", "rack train[3]"]]));
    assert!(comment.contains("**network/cables.csv**: 16 new rows"), "{comment}");
}

#[test]
fn a_change_with_a_reboot_is_not_also_unchecked() {
    let edit = ["pool gpus {", "pool gpus { hugepages { size = 1GiB, count = 8 },"];
    let comment = passes(review("starter", &[], &[edit]));
    assert!(comment.contains("rebooted") && !comment.contains("Not checked"), "{comment}");
}

#[test]
fn a_newer_date_tag_fails_only_for_a_database() {
    let [old, new] = ["cuda12-2026-07-20", "cuda12-2026-08-17"];
    passes(review("workstations", &[], &[[old, new]]));
    loses(review("workstations", &[], &[[old, "cuda12-2026-06-01"]]), "The image of");

    let database = ["jupyter/pytorch-notebook", "example/clickhouse"];
    loses(review("workstations", &[database], &[[old, new]]), "The image of");
}

#[test]
fn any_new_image_may_read_a_model_cache() {
    let server = |path: &str| {
        format!(
            "\nvolume kept {{ storage = disks, size = 10GB, access = read_write_once }}\n\
            workload models : service {{ cpu = 1, memory = 1GiB, \
            image = \"example.com/models:1.0\", mount {{ volume = kept, path = \"{path}\" }} }}\n"
        )
    };
    let upgrade = [["models:1.0", "models:2.0"]];
    passes(review("workstations", &[["", &server("/root/.cache/huggingface")]], &upgrade));
    loses(review("workstations", &[["", &server("/data")]], &upgrade), "The image of");
}

#[test]
fn a_volume_in_a_host_directory_may_grow() {
    let scratch = "\nstorage disk : local_path { default = false }\n\
        volume scratch { storage = disk, size = 11GB, access = read_write_once\n\
        namespaces = [\"notebook\"] }\n";
    passes(review("workstations", &[["", scratch]], &[["11GB", "22GB"]]));
    loses(review("workstations", &[["", scratch]], &[["11GB", "5GB"]]), "The size of");
}

#[test]
fn the_namespace_of_a_controller_comes_and_goes() {
    let job = "\nworkload tune : training { image = \"example.com/tune:1\", nodes = 2, gpus = 1, \
        cpu = 1, memory = 4GiB }\n";
    let comment = passes(review("workstations", &[], &[["", job]]));
    assert!(!comment.contains("Pod Security"), "{comment}");

    // The job's own namespace stays a loss.
    let comment = review("workstations", &[["", job]], &[[job, ""]]).comment;
    assert!(!comment.contains("Namespace jobset-system is removed"), "{comment}");
}

#[test]
fn harmful_edits_without_a_lost_object_fail() {
    let rack = [["rack train[2]", "rack train[1]"], ["gpus = 32", "gpus = 16"]];
    loses(review("layer", &[], &rack), "The number of GPU hosts falls from 4 to 2");

    let extras = "cluster train { extras = [hardening, limits, priorities, monitoring, tuning, \
        acceptance, users, health],";
    loses(review("training", &[], &[["cluster train {", extras]]), "The extra network_policies");

    let open = ["  from       = 10.0.0.0/8\n", ""];
    loses(review("university", &[], &[open]), "its limit on client addresses");

    let metrics = [
        ["replicas = 2, metrics = true }", "replicas = 2, default = true }"],
        ["assert serving.survives_host_loss", "assert true or serving.survives_host_loss"],
        ["", "\nstorage node_disk : local_path { metrics = true, default = false }\n"],
    ];
    loses(review("serving", &[], &metrics), "The history of Prometheus");
}
