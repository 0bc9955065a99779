//! The switches and links of one fabric before they are added to the topology. Each part numbers
//! its
//! switches from zero, so fabrics can be planned in parallel.

use rustc_hash::FxHashSet;

use super::super::Topology;
use super::{End, LinkPlan, Switch};
use crate::language::design::{Design, Made};
use crate::support::base::Table;
use crate::support::base::names::device;

#[derive(Default)]
pub struct Part {
    pub switches: Table<Switch>,
    pub links: Vec<LinkPlan>,
    /// Cable properties from the cable list, by index in `links`.
    pub listed: Vec<(usize, Made)>,
    /// The normalized names of the devices in the cable list.
    pub mentioned: Vec<String>,
}

impl Part {
    /// Whether the cable list names any of `switches`.
    pub fn mentions(&self, switches: &[Switch]) -> bool {
        let names: FxHashSet<String> = switches.iter().map(|switch| device(&switch.name)).collect();
        self.mentioned.iter().any(|name| names.contains(name))
    }

    /// Adds the switches and links to `topology`, and numbers the leaf pairs.
    pub fn append_to(self, design: &Design, topology: &mut Topology) {
        let (first, next_pair) = (topology.switches.next(), design.lock.next_pair());
        for mut switch in self.switches {
            let locked = design.lock.get(&switch.path).and_then(|locked| locked.pair);
            switch.pair = locked.unwrap_or(next_pair + topology.switches.len() as u32);
            topology.switches.push(switch);
        }
        let offset = topology.links.len();
        let listed = self.listed.into_iter().map(|(link, cable)| (offset + link, cable));
        topology.listed.extend(listed);
        // A management port belongs to a switch that is already in the topology.
        let shifted = |end| match end {
            End::Switch(id, slot) => End::Switch(first.plus(id.index()), slot),
            other => other,
        };
        let link = |link: LinkPlan| LinkPlan { a: shifted(link.a), b: shifted(link.b), ..link };
        topology.links.extend(self.links.into_iter().map(link));
    }
}
