//! Recognizes a pool's script whose code has changed between releases, but whose task has not.

use crate::compare::reading::scripts::DiskTask;

/// Whether both versions of a file are a pool's script that does the same to a host.
pub(crate) fn have_same_task(path: &str, old: &str, new: &str) -> bool {
    let ["hosts", _, name] = path.split('/').collect::<Vec<_>>()[..] else { return false };
    match name {
        // The only setting of this script is the list of hosts that it skips.
        "peers.sh" => {
            let skips_hosts = |line: &&str| line.ends_with(") exit 0 ;;");
            old.lines().find(skips_hosts) == new.lines().find(skips_hosts)
        }
        "services.sh" => stopped_units(old) == stopped_units(new),
        // The udev rules of releases before 0.6 created no names.
        "osd-names.sh" if !old.contains("\nbus=") => false,
        _ if name.ends_with(".sh") => {
            DiskTask::read(old).is_some_and(|task| DiskTask::read(new) == Some(task))
        }
        _ => false,
    }
}

fn stopped_units(script: &str) -> Vec<&str> {
    let mut units = Vec::new();
    for line in script.lines() {
        if let ["turn_off", _, unit] | ["systemctl", _, "--now", unit, ..] =
            line.split(' ').collect::<Vec<_>>()[..]
        {
            units.push(unit);
        }
    }
    units
}
