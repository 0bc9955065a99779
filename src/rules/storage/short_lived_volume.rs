use crate::language::design::{Design, Edit, Holds, Suggest as _, Volume, VolumeId};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1234",
    severity: Severity::Error,
    summary: "data that must last is in a volume that is deleted with its pod",
    check: Plain(check),
    in_yaml: Unwritable("holds"),
    ..rule!("short-lived-volume")
};

fn check(cx: &Context, report: &mut Report) {
    for (id, volume) in cx.volumes().filter(|(_, volume)| volume.per_host) {
        report.extend(short_lived(cx.design, id, volume));
    }
}

fn short_lived(design: &Design, id: VolumeId, volume: &Volume) -> Option<Diagnostic> {
    let (data, user) = (lasting_data(design, volume)?, design.short_lived_user(id)?);
    // AIC1207 reports the volume of a `checkpoint` block.
    if is_named_in_checkpoint(design, id) {
        return None;
    }

    let message = format!(
        "volume `{}` holds {data}, but is deleted with each pod of {}",
        volume.name,
        user.subject()
    );
    let found = RULE
        .diagnostic(message)
        .at(volume.at.field("per_host"), "gives each pod a new, empty volume")
        .at(volume.at.field("holds"), "must outlive the pod")
        .at(user.mount_span(|mounted| mounted == id), "mounted here")
        .why("a restarted pod can run on another host, so it never gets its old volume")
        .help("use a `read_write_many` volume on a shared file system, without `per_host`");
    Some(match volume.holds {
        Some(Holds::Dataset) => found.or("set `filled_from` to a volume that has the dataset"),
        _ => found,
    })
}

/// The data of which the volume has the only copy.
fn lasting_data(design: &Design, volume: &Volume) -> Option<&'static str> {
    // A `per_host` source starts empty too.
    let is_copy = volume.filled_from.is_some_and(|source| !design.volumes[source].per_host);
    match volume.holds? {
        Holds::Checkpoint => Some("checkpoints"),
        _ if is_copy => None,
        Holds::Dataset => Some("a dataset"),
        Holds::Log => Some("logs"),
        Holds::Model | Holds::Image | Holds::Scratch => None,
    }
}

fn is_named_in_checkpoint(design: &Design, id: VolumeId) -> bool {
    design.workloads_mounting(id).any(|job| job.checkpoint().is_some_and(|it| it.volume == id))
}

/// Offers `per_host`, with the lifetime that the data then has. `edit` has the other changes that
/// it needs. A fix never shortens the life of data, unless the design says that it is a copy.
pub(super) fn suggest_per_host(
    found: Diagnostic,
    design: &Design,
    volume: &Volume,
    edit: Option<Edit<'_>>,
) -> Diagnostic {
    let Some(id) = design.volumes.position(|other| other.name == volume.name) else { return found };
    if is_named_in_checkpoint(design, id) {
        return found;
    }

    let edit = volume.at.edit("per_host", true).and(edit);
    if design.short_lived_user(id).is_none() {
        return found.suggest(edit.noting("each pod then keeps a volume of its own"));
    }
    if lasting_data(design, volume).is_some() {
        return found;
    }

    let edit = edit.noting("each pod then gets an empty volume, which is deleted with the pod");
    if volume.filled_from.is_some() || volume.holds == Some(Holds::Scratch) {
        return found.suggest(edit);
    }
    found.or(format!("only for scratch data, {}", edit.title(false)))
}
