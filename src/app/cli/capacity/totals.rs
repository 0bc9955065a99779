//! The size of a design in one line.

use serde::Serialize;

use crate::generate::Compilation;
use crate::support::base::names::count_of;
use crate::support::base::quantity::to_f64;

#[derive(Serialize)]
pub(super) struct Totals {
    hosts: usize,
    gpus: usize,
    switches: usize,
    racks: usize,
    power_w: f64,
    /// Whether the draw of some equipment is unknown.
    power_is_lower_bound: bool,
    /// With estimates for the devices whose draw is unknown.
    estimated_power_w: f64,
}

impl Totals {
    pub fn of(c: &Compilation) -> Self {
        let load = c.topology.total_load(&c.design);
        let power = load.power;
        let estimated_power_w = to_f64(load.estimated_power().unwrap_or(power.value));

        Self {
            hosts: c.design.hosts.len(),
            estimated_power_w,
            gpus: c.design.hosts.iter().map(|host| host.system.gpus().count()).sum(),
            switches: c.topology.switches.len() + c.design.rack_switches.len(),
            racks: c.design.racks.len(),
            power_w: to_f64(power.value),
            power_is_lower_bound: power.at_least,
        }
    }

    pub fn text(&self) -> String {
        let counts = [
            (self.hosts, "host"),
            (self.gpus, "GPU"),
            (self.switches, "switch"),
            (self.racks, "rack"),
        ];
        let bound = if self.power_is_lower_bound { "at least " } else { "" };
        let estimate = match self.estimated_power_w > self.power_w {
            true => format!(" ({:.1}kW estimated)", self.estimated_power_w / 1e3),
            false => String::new(),
        };
        format!(
            "{}, {bound}{:.1}kW{estimate}",
            counts.map(|(count, noun)| count_of(count, noun)).join(", "),
            self.power_w / 1e3
        )
    }
}
