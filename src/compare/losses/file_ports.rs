//! Finds the namespaces whose internet access loses the ports of the file protocols.

use serde_json::Value;

use super::event::Event;
use super::facts::{Lost, Topic};
use super::grants::{Grant, Peer};
use super::world::{Object, World, items};
use crate::support::base::names::some_of;

const POLICY: &str = "allow-outside";

/// Whether a list has the bundle's ranges, which end at the highest port.
fn has_ranges(ports: &[Value]) -> bool {
    ports.iter().any(|entry| entry["endPort"] == u16::MAX)
}

/// Whether a pod's old and new grants for an address differ only in these ports.
pub(super) fn are_all_that_closes([old, new]: &[Vec<Vec<&Grant>>; 2]) -> bool {
    let is_internet = |grant: &Grant| {
        !grant.is_denial && matches!(grant.peer, Peer::Block { cidr, .. } if cidr.prefix_len() == 0)
    };
    let ([old], [new]) = (&old[..], &new[..]) else { return false };

    old.iter().all(|grant| is_internet(grant) && grant.ports.is_empty())
        && new.iter().all(|grant| !grant.is_denial)
        && new.iter().any(|grant| is_internet(grant) && has_ranges(&grant.ports))
}

pub(super) fn loss(old: &World, new: &World) -> Option<Lost> {
    let is_limited = |policy: &Object| has_ranges(items(&policy.spec()["egress"][0]["ports"]));

    let mut narrowed = Vec::new();
    for policy in new.all("NetworkPolicy").filter(|policy| policy.name().ends_with(POLICY)) {
        let before = old.get("NetworkPolicy", policy.namespace(), policy.name());
        if let Some(before) = before.filter(|before| !is_limited(before) && is_limited(policy)) {
            narrowed.push([before, policy]);
        }
    }

    let [before, after] = *narrowed.first()?;
    let names = Vec::from_iter(narrowed.iter().map(|[it, _]| format!("`{}`", it.namespace())));
    let how = format!(
        "loses the ports of NFS, SMB and Lustre, and all protocols except TCP and UDP, in {}",
        some_of(&names)
    );
    let remedy = "list each server that the pods call without a mount in `reaches.networks`";
    Some(Lost {
        topic: Topic::Other,
        subject: "the internet access of queues".into(),
        event: Event::Changes { how, remedy: Some(remedy.into()) },
        items: Vec::new(),
        old: before.into(),
        new: Some(after.into()),
    })
}
