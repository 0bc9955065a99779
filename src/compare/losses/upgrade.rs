//! The losses that count only in an upgrade of `aic`. In an ordinary edit, somebody has asked for
//! these changes.

use std::collections::BTreeMap;

use serde_json::Value;

use super::event::Event;
use super::facts::{Lost, Topic};
use super::world::{World, descendants, items};
use super::{Loss, extras, flows, openings, reruns};
use crate::compare::Plan;
use crate::compare::reading::releases::releases;
use crate::compare::reading::{ADDRESSES, EKSCTL, TERRAFORM};
use crate::compare::{Comparison, Side};
use crate::generate::lower::plan::format::Forwarding;
use crate::support::base::bundle_path::PLAN;
use crate::support::versions::NODE_AUTOSCALER;

impl Comparison {
    pub(crate) fn add_losses_of_upgrade(&mut self, sides: [&Side; 2]) -> Result<(), String> {
        let objects = self.bundled_objects();
        let plans = [&self.before, &self.after];
        let worlds = [0, 1].map(|age| World::new(&objects[age], sides[age], plans[age]));

        let mut found = Vec::from_iter(wider_access(&worlds, self));
        found.extend(extras::dropped_by_upgrade(&worlds));
        found.extend(reruns::of_upgrade(&worlds[0], &worlds[1]));
        found.extend(longhorn_tolerations(sides));
        found.extend(billed_nodes(sides));
        found.extend(forwarding_modes(plans));

        let maps = [sides[0].provenance()?, sides[1].provenance()?];
        let losses =
            Vec::from_iter(found.into_iter().map(|it| Loss::new(it, &self.changes, &maps)));
        self.losses.extend(losses);
        Ok(())
    }
}

fn changed(subject: String, how: String, remedy: Option<String>, file: &str) -> Lost {
    Lost {
        topic: Topic::Other,
        subject,
        event: Event::Changes { how, remedy },
        items: Vec::new(),
        old: file.into(),
        new: Some(file.into()),
    }
}

fn wider_access(worlds: &[World; 2], comparison: &Comparison) -> Option<Lost> {
    let mut lines = openings::of_objects(worlds);
    lines.extend(openings::of_hosts(&comparison.changes));

    // The rows of flows.csv differ between releases, so this reads the policies themselves.
    for gained in flows::losses(&worlds[1], &worlds[0]) {
        if let Event::LosesFlows(flows) = &gained.event {
            lines.extend(flows.iter().map(|flow| format!("the policies allow {}", flow.shown())));
        }
    }

    let how = format!("becomes wider: {}", lines.join("; "));
    (!lines.is_empty()).then(|| changed("access".into(), how, None, PLAN))
}

/// Longhorn applies new tolerations only while no pod uses one of its volumes.
fn longhorn_tolerations(sides: [&Side; 2]) -> Option<Lost> {
    const VALUES: &str = "install/longhorn/values.yaml";

    let [deployed, planned] = sides.map(|side| {
        let values = side.values("longhorn")?;
        Some(values["defaultSettings"]["taintToleration"].as_str()?.to_owned())
    });
    let (deployed, planned) = (deployed?, planned?);
    if deployed == planned {
        return None;
    }

    let remedy = format!(
        "add `@allow(addon-override, \"deployed\") addon longhorn {{ values {{ defaultSettings {{ \
        taintToleration = {deployed:?} }} }} }}`, or add that value to your `addon longhorn`"
    );
    let how = "change, which needs a stop of all pods that use its volumes".into();
    Some(changed("the tolerations of Longhorn".into(), how, Some(remedy), VALUES))
}

fn billed_nodes(sides: [&Side; 2]) -> Vec<Lost> {
    let [before, after] = sides.map(most_nodes);

    let mut losses = Vec::new();
    for (machine, most) in after {
        let old = before.get(&machine).copied().unwrap_or(0);
        if most > old {
            losses.push(changed(
                format!("the limit of billed {machine} nodes"),
                format!("rises from {old} to {most}"),
                Some("lower `max` in the pool's `nodes` block to its current size".into()),
                if sides[1].paths.contains(EKSCTL) { EKSCTL } else { TERRAFORM },
            ));
        }
    }
    losses
}

/// How many nodes of each machine type a cloud can start.
fn most_nodes(side: &Side) -> BTreeMap<String, u64> {
    let config = side.eksctl_config().or_else(|| side.terraform_config()).unwrap_or_default();

    // An EKS node group grows only if an autoscaler runs.
    let has_autoscaler = releases(side).contains_key(NODE_AUTOSCALER.name);
    let size = |group: &Value| {
        let zones = items(&group["node_locations"]).len().max(1) as u64;
        let limits = [
            &group[if has_autoscaler { "maxSize" } else { "desiredCapacity" }],
            &group["autoscaling"]["total_max_node_count"],
            &group["max_count"],
        ];
        let fixed = group["node_count"].as_u64().map(|count| count * zones);
        limits.into_iter().find_map(Value::as_u64).or(fixed)
    };

    let mut all = BTreeMap::new();
    for group in descendants(&config) {
        let names =
            [&group["instanceType"], &group["node_config"]["machine_type"], &group["vm_size"]];
        if let Some((machine, size)) = names.into_iter().find_map(Value::as_str).zip(size(group)) {
            *all.entry(machine.to_owned()).or_default() += size;
        }
    }
    all
}

fn forwarding_modes([before, after]: [&Plan; 2]) -> Vec<Lost> {
    let mut losses = Vec::new();
    for old in &before.fabrics {
        let new = after.fabrics.iter().find(|new| new.name == old.name);
        let Some((from, to)) = old.forwarding.zip(new.and_then(|new| new.forwarding)) else {
            continue;
        };

        let may_be_same = from == Forwarding::RoutedOrOverlay && to != Forwarding::Bridged;
        if from != to && !may_be_same {
            let subject = format!("the forwarding of fabric {}", old.name);
            let how = format!("changes from {} to {}", described(from), described(to));
            losses.push(changed(subject, how, None, ADDRESSES));
        }
    }
    losses
}

fn described(forwarding: Forwarding) -> &'static str {
    match forwarding {
        Forwarding::Bridged => "bridged",
        Forwarding::Routed | Forwarding::RoutedOrOverlay => "routed",
        Forwarding::Overlay => "an EVPN overlay",
    }
}
