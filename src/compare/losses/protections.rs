//! Finds the protective extras that an edit removes.

use super::event::Event;
use super::facts::{Lost, Topic};
use crate::compare::Plan;
use crate::language::design::{Extra, Word as _};
use crate::support::base::bundle_path::PLAN;

pub(super) fn removed(old: &Plan, new: &Plan) -> Vec<Extra> {
    // Without pods, they protect nothing.
    if old.workloads.is_empty() && old.queues.is_empty() {
        return Vec::new();
    }

    let mut extras = Extra::ALL.to_vec();
    extras.retain(|extra| extra.is_protective() && old.allows(*extra) && !new.allows(*extra));
    extras
}

pub(super) fn losses(old: &Plan, new: &Plan) -> Vec<Lost> {
    // The loss of the installer names the extras that go with it.
    if new.becomes_layer(old) {
        return Vec::new();
    }

    let mut losses = Vec::new();
    for extra in removed(old, new) {
        let how = format!("is removed, so the bundle drops {}", extra.summary());
        losses.push(Lost {
            topic: Topic::Other,
            subject: format!("the extra {extra}"),
            event: Event::Changes { how, remedy: Some("list it in `extras`".into()) },
            items: Vec::new(),
            old: PLAN.into(),
            new: Some(PLAN.into()),
        });
    }
    losses
}
