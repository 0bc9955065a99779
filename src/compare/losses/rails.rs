//! Finds the rail networks whose pods get addresses in another range.

use ipnet::IpNet;
use serde_json::Value;

use super::event::Event;
use super::facts::{Lost, Topic};
use crate::compare::{Change, ChangeKind};
use crate::support::base::names::some_of;

pub(super) fn renumbered(changes: &[Change]) -> Option<Lost> {
    let (mut moves, mut file) = (Vec::new(), None);
    for change in changes.iter().filter(|change| change.subject.kind() == "IPPool") {
        let ChangeKind::Fields { fields, .. } = &change.what else { continue };
        for field in fields.iter().filter(|field| field.path.starts_with("spec.subnet")) {
            let (Some(old), Some(new)) = (range(&field.old), range(&field.new)) else { continue };

            // A larger range keeps every address.
            if !new.contains(&old) {
                moves.push(format!("{old} → {new}"));
                file = Some(change.file.as_str());
            }
        }
    }

    let how = format!("change ({}), so all pods on them must stop together", some_of(&moves));
    Some(Lost {
        topic: Topic::Addresses,
        subject: "the addresses of the rails".into(),
        event: Event::Changes { how, remedy: None },
        items: moves,
        old: file?.into(),
        new: Some(file?.into()),
    })
}

fn range(value: &Option<Value>) -> Option<IpNet> {
    value.as_ref()?.as_str()?.parse().ok()
}
