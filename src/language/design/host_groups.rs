//! Groups hosts by the facts that an output needs, so that no host stands for a different one.

use super::HostId;

/// Hosts that have equal facts.
#[derive(Clone, Debug)]
pub(crate) struct HostGroup<Facts> {
    pub facts: Facts,
    /// Never empty.
    pub hosts: Vec<HostId>,
}

/// The groups are in the order of their first hosts.
pub(crate) fn group_hosts<Facts: PartialEq>(
    hosts: &[HostId],
    mut facts_of: impl FnMut(HostId) -> Facts,
) -> Vec<HostGroup<Facts>> {
    let mut groups: Vec<HostGroup<Facts>> = Vec::new();
    for host in hosts {
        let facts = facts_of(*host);
        // Neighbors are usually alike, so the search starts at the end.
        match groups.iter_mut().rev().find(|group| group.facts == facts) {
            Some(group) => group.hosts.push(*host),
            None => groups.push(HostGroup { facts, hosts: vec![*host] }),
        }
    }
    groups
}
