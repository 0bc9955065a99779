//! Provides the space and the power of new and changed racks.

use super::effect::{Effect, Rank};
use super::{Rollout, Task, listed_names, select};
use crate::compare::reading::plan::Rack;
use crate::support::base::compact::{map_of, set_of};

fn kilowatts(watts: u64) -> String {
    format!("{}kW", (watts as f64 / 100.0).round() / 10.0)
}

/// What a rack must offer. A plan of an older release has no limit for the power.
fn requirements(rack: &Rack) -> String {
    let height = rack.height_u.map(|units| format!("{units}U"));
    let power = rack.power_limit_w.map(kilowatts);
    Vec::from_iter(height.into_iter().chain(power)).join(" and ")
}

/// A smaller value needs no work, because the installed rack still suffices.
fn increases(old: &Rack, new: &Rack) -> Vec<String> {
    let mut items = Vec::new();
    if let (Some(from), Some(to)) = (old.height_u, new.height_u)
        && from < to
    {
        items.push(format!("{}: {from}U becomes {to}U", new.name));
    }
    if let (Some(from), Some(to)) = (old.power_limit_w, new.power_limit_w)
        && from < to
    {
        items.push(format!("{}: {} becomes {}", new.name, kilowatts(from), kilowatts(to)));
    }
    items
}

impl Rollout<'_> {
    /// Precedes all work that mounts hardware.
    pub(super) fn racks(&self) -> Task {
        let installed = map_of(self.before.racks.iter().map(|rack| (&rack.name, rack)));
        let is_added = self.after.racks.len() > self.before.racks.len();

        let (mut added, mut enlarged, mut items) = (Vec::new(), Vec::new(), Vec::new());
        for rack in &self.after.racks {
            match installed.get(&rack.name).map(|old| increases(old, rack)) {
                None if is_added => added.push(format!("{}: {}", rack.name, requirements(rack))),
                Some(found) if !found.is_empty() => {
                    enlarged.push(&rack.name);
                    items.extend(found);
                }
                _ => {}
            }
        }

        let enlarged = set_of(enlarged);
        let hosts = select(&self.before.hosts, |host| {
            host.rack.as_ref().is_some_and(|rack| enlarged.contains(rack))
        });

        let mut task = Task::new("Racks and power", &[]);
        task.remind("set up these new racks:", added);
        task.actions.extend(self.checkpoints(&hosts));
        task.ask_for(
            "give these racks their new space and power, unless they have it. If a host must be \
             switched off for that, run `sh install/operate.sh drain HOST` before, and \
             `sh install/operate.sh uncordon HOST` afterwards:",
            items,
        );

        let text = "If their rack or its power feeds must be replaced, these are switched off, so \
                    their pods stop and their jobs lose any unsaved progress";
        task.effects.extend(Effect::of_hosts(Rank::Risk, text, listed_names(&hosts)));
        task
    }
}
