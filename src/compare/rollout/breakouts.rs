//! Finds the changed links that share their physical cable with another link.

use crate::compare::reading::List;
use crate::compare::reading::Listing;
use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::{FxHashMap, FxHashSet};

use super::stages::is_cabling;
use crate::compare::{Comparison, Side};
use crate::support::base::names::count_of;

/// A row of the cable list. Rows with the same `item` are branches of one cable.
struct Link<'a> {
    /// The device and the port of each end.
    ends: [&'a str; 4],
    /// The far device, and the number of the cage on its front panel.
    cage: [&'a str; 2],
    item: &'a str,
    model: &'a str,
}

/// Remarks for the instructions, by the device and the port of a link's near end.
#[derive(Debug, Default)]
pub(crate) struct Breakouts {
    to_unplug: BTreeMap<[String; 2], String>,
    to_plug_in: BTreeMap<[String; 2], String>,
    /// The cable of each changed link, in the old and in the new list.
    items: [BTreeMap<[String; 2], String>; 2],
}

/// A list from before 0.9.0 has no items, and yields no link.
fn links(table: &Listing) -> Vec<Link<'_>> {
    let columns =
        ["a_device", "a_port", "b_device", "b_port", "b_panel_port", "item", "item_model"];

    let mut all = Vec::new();
    for [near, near_port, far, far_port, panel, item, model] in table.columns(columns) {
        if !item.is_empty() {
            let ends = [near, near_port, far, far_port];
            all.push(Link { ends, cage: [far, panel], item, model });
        }
    }
    all
}

impl Link<'_> {
    fn near_end(&self) -> [String; 2] {
        [self.ends[0].into(), self.ends[1].into()]
    }
}

/// One link of each cable that keeps a link.
fn kept_by_item<'a>(
    links: &'a [Link<'a>],
    kept: &FxHashSet<[&str; 4]>,
) -> FxHashMap<&'a str, &'a Link<'a>> {
    let mut items = FxHashMap::default();
    for link in links.iter().filter(|link| kept.contains(&link.ends)) {
        items.entry(link.item).or_insert(link);
    }
    items
}

impl Breakouts {
    pub fn between(comparison: &Comparison, sides: [&Side; 2]) -> Self {
        let mut breakouts = Self::default();
        if !comparison.changes.iter().any(is_cabling) {
            return breakouts;
        }

        let tables = sides.map(|side| side.list(List::Cables));
        let [old, new] = tables.each_ref().map(links);
        let [before, after] =
            [&old, &new].map(|all| FxHashSet::from_iter(all.iter().map(|link| link.ends)));
        let kept = &before & &after;
        let [old_items, new_items] = [&old, &new].map(|all| kept_by_item(all, &kept));

        for (items, all) in breakouts.items.iter_mut().zip([&old, &new]) {
            let changed = all.iter().filter(|link| !kept.contains(&link.ends));
            items.extend(changed.map(|link| (link.near_end(), link.item.to_owned())));
        }

        // A splitter whose last link goes still fills its connector until then.
        let mut splitters = BTreeMap::new();
        for link in old.iter().filter(|link| !kept.contains(&link.ends)) {
            if let Some(other) = old_items.get(link.item) {
                let text = format!(
                    "unplug only this branch, because {} also connects {} {}",
                    link.item, other.ends[0], other.ends[1]
                );
                breakouts.to_unplug.insert(link.near_end(), text);
            } else if link.model.contains("splitter") || link.model.contains('×') {
                splitters.insert(link.cage, link);
            }
        }

        for link in new.iter().filter(|link| !kept.contains(&link.ends)) {
            let text = match (new_items.get(link.item), splitters.get(&link.cage)) {
                (Some(other), _) => {
                    format!("use a spare branch of the cable to {}", other.ends[..2].join(" "))
                }
                (None, Some(other)) => {
                    let Link { item, ends: [host, ..], .. } = other;
                    let keep = format!("keep {item} if {} now uses its other branch", link.ends[0]);
                    breakouts.to_unplug.insert(other.near_end(), keep);
                    format!(
                        "if {item} of {host} fills the connector, use its spare branch. If that \
                         is too short, drain {host} now, and replace the cable"
                    )
                }
                (None, None) => continue,
            };
            breakouts.to_plug_in.insert(link.near_end(), text);
        }
        breakouts
    }

    /// Counts the cables of some lines, which each start with the near end of a link.
    pub(super) fn count(&self, lines: &[String], are_new: bool) -> String {
        let mut cables = BTreeSet::new();
        for line in lines {
            let item = self.items[usize::from(are_new)].get(&near_end(line).map(str::to_owned));
            cables.insert(item.unwrap_or(line));
        }

        let text = count_of(cables.len(), "cable");
        if cables.len() == lines.len() {
            return text;
        }
        format!("{text} ({}; see `item` in cables.csv)", count_of(lines.len(), "link"))
    }

    /// Adds the remark for the old link at a near end to its description.
    pub(super) fn unplug(&self, near_end: [&str; 2], description: String) -> String {
        remarked(description, self.to_unplug.get(&near_end.map(str::to_owned)))
    }

    /// Adds the remark for the new link at a near end to its description.
    pub(super) fn plug_in(&self, near_end: [&str; 2], description: String) -> String {
        remarked(description, self.to_plug_in.get(&near_end.map(str::to_owned)))
    }
}

/// The device and the port with which the description of a link starts.
pub(super) fn near_end(description: &str) -> [&str; 2] {
    let mut words = description.split(' ');
    [words.next(), words.next()].map(Option::unwrap_or_default)
}

fn remarked(description: String, remark: Option<&String>) -> String {
    match remark {
        Some(remark) => format!("{description}; {remark}"),
        None => description,
    }
}
