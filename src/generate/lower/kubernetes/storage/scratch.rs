//! Generates the StorageClasses that delete the scratch volumes of jobs. They are separate classes,
//! so no existing volume changes its reclaim policy.

use super::super::Input;
use crate::generate::lower::object::Document;
use crate::language::design::StorageId;
use crate::support::base::compact::{map_of, set_of};

pub(super) fn classes(input: &Input) -> Vec<Document> {
    let design = input.design();
    let volumes = design.volumes.with_ids().filter(|(id, _)| design.is_scratch(*id));
    let mut parts = set_of(volumes.map(|(_, volume)| (volume.storage, volume.part)));

    // Users' own pods also take scratch space from local disks.
    let local = design.storages.with_ids().filter(|(_, storage)| storage.local().is_some());
    parts.extend(local.map(|(id, _)| (id, None)));

    let classes = parts.into_iter().filter_map(|(storage, part)| class(input, storage, part));
    let by_name = map_of(classes.map(|class| (class.value["metadata"]["name"].to_string(), class)));
    by_name.into_values().collect()
}

fn class(input: &Input, id: StorageId, part: Option<usize>) -> Option<Document> {
    let storage = &input.design().storages[id];
    let name = input.design().scratch_class(id, part)?;
    let mut class = super::classes(input, storage).into_iter().nth(part.unwrap_or(0))?;

    class.value["metadata"]["name"] = name.into();
    class.value["reclaimPolicy"] = "Delete".into();
    class.reasons.retain(|(pointer, _)| pointer != "/reclaimPolicy");
    Some(
        class
            .because("/reclaimPolicy", "Frees the scratch space of a job when its pod is deleted."),
    )
}
