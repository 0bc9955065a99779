//! Finds the finished jobs that run again although nobody has edited them.

use std::collections::BTreeMap;

use super::event::Event;
use super::facts::{Lost, Topic};
use super::world::{Object, World};
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::folder::Folder;

/// The Jobs that get another name and nothing else.
pub(super) fn of_renamed_jobs(old: &World, new: &World) -> Vec<Lost> {
    let mut losses = Vec::new();
    for [before, after] in pairs(old, new) {
        // Between two awaited runs, a new name shows an edit of something that the job reads.
        let is_edit = has_run_label(before) && has_run_label(after);
        if before.name() != after.name() && before.spec() == after.spec() && !is_edit {
            let remedy = "undo the change of `after`, run `aic lock`, and make the change again";
            losses.push(rerun([before, after], "runs again under a new name", remedy));
        }
    }
    losses
}

/// In an upgrade, the design is the same, so every difference of a Job comes from `aic`.
#[cfg(not(target_arch = "wasm32"))]
pub(super) fn of_upgrade(old: &World, new: &World) -> Vec<Lost> {
    let mut losses = Vec::new();
    for [before, after] in pairs(old, new) {
        let has_new_pods = before.spec()["template"] != after.spec()["template"];
        let has_new_hash =
            has_run_label(before) && has_run_label(after) && before.name() != after.name();
        if has_new_pods || has_new_hash {
            let how = "runs again, because this version generates it differently";
            let remedy = "remove a finished job from the design if it must not run twice";
            losses.push(rerun([before, after], how, remedy));
        }
    }
    losses
}

const RUN_OF: &str = "aic.local/run-of";

fn has_run_label(job: &Object) -> bool {
    job.value["metadata"]["labels"][RUN_OF].is_string()
}

fn workload_of(job: &Object) -> &str {
    job.value["metadata"]["labels"][RUN_OF].as_str().unwrap_or(job.name())
}

/// The old and the new Job of each workload.
fn pairs<'a>(old: &World<'a>, new: &World<'a>) -> Vec<[&'a Object; 2]> {
    let [before, after] = [old, new].map(|world| {
        let jobs = world.all("Job").filter(|job| BundlePath(&job.file).is_in(Folder::Workloads));
        BTreeMap::from_iter(jobs.map(|job| ([job.namespace(), workload_of(job)], job)))
    });
    before.iter().filter_map(|(key, job)| Some([*job, *after.get(key)?])).collect()
}

fn rerun([before, after]: [&Object; 2], how: &str, remedy: &str) -> Lost {
    Lost {
        topic: Topic::Other,
        subject: format!("the job {}/{}", before.namespace(), workload_of(before)),
        event: Event::Changes { how: how.into(), remedy: Some(remedy.into()) },
        items: Vec::new(),
        old: before.into(),
        new: Some(after.into()),
    }
}
