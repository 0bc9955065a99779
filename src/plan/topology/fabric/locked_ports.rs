//! Indexes the cables of a lock file by switch. The lock file records each cable only at its lower
//! end, so finding the ports of a switch requires a scan of all cables.

use compact_str::CompactString;
use rustc_hash::FxHashMap;

use crate::language::design::Lock;

/// The cabled ports of each locked switch, by switch name.
pub struct LockedPorts<'a>(FxHashMap<&'a str, SwitchPorts>);

#[derive(Default)]
struct SwitchPorts {
    /// The ports that either end of a cable uses. Copies are faster to read than the cables.
    ports: Vec<CompactString>,
    /// The number of devices that record a cable to the switch.
    devices: usize,
    /// The index of the last device that was counted.
    last_device: Option<usize>,
}

impl<'a> LockedPorts<'a> {
    pub fn new(lock: &'a Lock) -> Self {
        let mut switches: FxHashMap<&str, SwitchPorts> = FxHashMap::default();
        for (index, locked) in lock.things.values().enumerate() {
            if let Some(name) = locked.name.as_deref()
                && locked.is_switch()
            {
                switches.entry(name).or_default().ports.extend(locked.cables.keys().cloned());
            }
            for plug in locked.cables.values() {
                let switch = switches.entry(&plug.device).or_default();
                switch.ports.push(plug.port.clone());
                switch.devices += usize::from(switch.last_device.replace(index) != Some(index));
            }
        }
        Self(switches)
    }

    /// The cabled ports of a switch.
    pub fn of(&self, switch: &str) -> &[CompactString] {
        self.0.get(switch).map_or(&[], |switch| &switch.ports)
    }

    /// The number of devices that record a cable to a switch.
    pub fn devices_of(&self, switch: &str) -> usize {
        self.0.get(switch).map_or(0, |switch| switch.devices)
    }
}
