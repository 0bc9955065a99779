//! Reads and writes the lock file format: one `path key=value …` line per device.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::sync::Arc;

use compact_str::CompactString;
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};

use super::conflicts::{self, IsDeclared};
use super::{Clash, clashes, flavors, jobs, merge_device, migrate, rails, versions};
use crate::language::design::{Lock, LockFault, LockedDevice, Minor, Plug, Remedy};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::names::in_numbers;
use crate::support::base::text::split_at_byte;
use crate::support::base::{FileId, Span, parallel};

/// The start of the header line, which ends with the version whose defaults were last accepted.
const HEADER: &str = "aic-lock 4 aic ";

const SEPARATORS: &AsciiSet = &CONTROLS.add(b' ').add(b'=').add(b'%');

/// The minimum number of lines for using threads.
const PARALLEL_THRESHOLD: usize = 200;

/// Serializes a lock. Paths sort numerically, so `train[10]` follows `train[9]`.
pub fn write(lock: &Lock) -> String {
    let mut out = header(lock.version());
    // These lines come first, so that a truncated file never lacks only them.
    versions::write(&lock.versions, &mut out);
    rails::write(&lock.rails, &mut out);
    flavors::write(&lock.flavors, &mut out);
    jobs::write(&lock.jobs, &mut out);

    let mut devices: Vec<(&String, &Arc<LockedDevice>)> = lock.things.iter().collect();
    devices.sort_by_cached_key(|&(path, _)| in_numbers(path));
    let lines = parallel::each(&devices, PARALLEL_THRESHOLD, |(path, device)| {
        let mut line = String::with_capacity(200 + 60 * device.cables.len()) + path;
        for (key, value) in pairs_without_cables(device) {
            let _ = write!(line, " {}={}", escaped(&key), escaped(&value));
        }

        // Cables are most of the file, so they share one buffer.
        let mut value = String::new();
        for (port, plug) in &device.cables {
            value.clear();
            write_plug(plug, &mut value);
            line += " to.";
            push_escaped(port, &mut line);
            line.push('=');
            push_escaped(&value, &mut line);
        }
        line + "\n"
    });
    out.extend(lines);
    out
}

pub(crate) fn header(version: Minor) -> String {
    format!("{HEADER}{version}\n")
}

/// Percent-encodes separators, which can occur in user-defined switch and port names.
pub(super) fn escaped(text: &str) -> impl std::fmt::Display {
    utf8_percent_encode(text, SEPARATORS)
}

fn push_escaped(text: &str, out: &mut String) {
    out.extend(utf8_percent_encode(text, SEPARATORS));
}

/// Whether `text` is an aic lock file, as opposed to a package manager's lock file.
pub fn is_lock(text: &str) -> bool {
    text.lines().any(|line| line.starts_with("aic-lock "))
}

/// Represents an unreadable lock file. Planning must not continue as if the file did not exist.
pub fn unreadable(message: String) -> Lock {
    let fix = Remedy::ByHand(
        "restore the lock file, or delete it and run `aic lock` to recreate it from the bundle",
    );
    Lock { faults: vec![LockFault { at: Vec::new(), message, mend: fix }], ..Lock::of([]) }
}

/// The key-value pairs of a device, in output order.
fn pairs(device: &LockedDevice) -> impl Iterator<Item = (String, String)> + '_ {
    let cables = device.cables.iter().map(|(port, plug)| {
        let mut value = String::new();
        write_plug(plug, &mut value);
        (format!("to.{port}"), value)
    });
    pairs_without_cables(device).chain(cables)
}

fn pairs_without_cables(device: &LockedDevice) -> impl Iterator<Item = (String, String)> + '_ {
    let text = |key: &str, value: Option<String>| value.map(|value| (key.to_owned(), value));
    let height = (device.unit.is_some() && device.height > 1).then_some(device.height);
    let scalars = [
        text("name", device.name.clone()),
        text("rack", device.rack.clone()),
        text("unit", device.unit.map(|unit| unit.to_string())),
        text("height", height.map(|height| height.to_string())),
        text("plane", (device.plane > 0).then(|| device.plane.to_string())),
        text("pair", device.pair.map(|number| number.to_string())),
        text("loopback", device.loopback.map(|ip| ip.to_string())),
        text("as", device.system.map(|number| number.to_string())),
    ];

    let addresses = device.addresses.iter().map(|(net, ip)| (format!("ip.{net}"), ip.to_string()));
    let bonds = device.bonds.iter().map(|(fabric, n)| (format!("bond.{fabric}"), n.to_string()));
    scalars.into_iter().flatten().chain(addresses).chain(bonds)
}

/// Writes a cable as `compute-leaf-0:IB1/1/1#12,fibre,8m`. Any link address follows a `~`.
fn write_plug(plug: &Plug, out: &mut String) {
    let mut number = itoa::Buffer::new();
    out.extend([&plug.device, ":", &plug.port, "#", number.format(plug.cable)]);

    match &plug.made {
        Some((medium, centimetres)) if centimetres % 100 == 0 => {
            out.extend([",", medium, ",", number.format(centimetres / 100), "m"]);
        }
        Some((medium, centimetres)) => {
            let _ = write!(out, ",{medium},{}m", f64::from(*centimetres) / 100.0);
        }
        None => {}
    }
    if let Some(address) = plug.pair {
        let _ = write!(out, "~{address}");
    }
}

/// Parses a lock file. Records invalid lines in `faults`, and reads both sides of merge conflicts.
pub fn read(file: FileId, text: &str) -> Lock {
    let mut lock = read_lines(file, text, &|_| true);
    lock.faults.extend(clash_faults(&lock));
    lock
}

/// The errors for devices that share an assignment.
pub(crate) fn clash_faults(lock: &Lock) -> Vec<LockFault> {
    clashes(lock).into_iter().map(|clash| clash_error(lock, clash)).collect()
}

/// Like [`read`], but without [`clash_faults`].
pub(crate) fn read_lines(file: FileId, text: &str, is_declared: IsDeclared<'_>) -> Lock {
    let mut lock = Lock { exists: true, ..Lock::default() };
    let lines = conflicts::resolve(file, text, is_declared);

    let mut entries = Vec::new();
    for (line, at) in lines.iter().map(|line| (&*line.text, line.at)) {
        match line {
            _ if line.starts_with("aic-lock ") => {
                check_header(line, at, &mut lock);
            }
            _ if versions::is_entry(line) => versions::read(line, at, &mut lock),
            _ if rails::is_entry(line) => rails::read(line, at, &mut lock),
            _ if flavors::is_entry(line) => flavors::read(line, at, &mut lock),
            _ if jobs::is_entry(line) => jobs::read(line, at, &mut lock),
            _ => entries.push((line, at)),
        }
    }
    for entry in parallel::each(&entries, PARALLEL_THRESHOLD, |(line, at)| read_line(line, *at)) {
        add_entry(entry, &mut lock);
    }
    // The lines of another kind of file are no entries to remove.
    if !is_lock(text) {
        lock.faults = vec![missing_header(file, text)];
    }
    lock
}

/// Like [`read`], but the last line wins if a device has several lines.
pub fn read_backwards(text: &str) -> Lock {
    let lines = conflicts::resolve(FileId(0), text, &|_| true);
    read(FileId(0), &Vec::from_iter(lines.into_iter().rev().map(|line| line.text)).join("\n"))
}

/// An empty or truncated file must not be mistaken for a cluster without hosts.
fn missing_header(file: FileId, text: &str) -> LockFault {
    let at = Span { file, start: 0, end: text.lines().next().unwrap_or("").len() as u32 };
    LockFault {
        at: vec![at],
        message: format!("the lock file is missing its header line `{HEADER}…`"),
        mend: match text.trim() {
            "" => Remedy::Rewrite,
            _ => Remedy::ByHand("if this is the lock file, restore it from Git"),
        },
    }
}

/// Whether a new lock file can take the place of `text` without losing anything else.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn is_replaceable(text: &str) -> bool {
    let lines = conflicts::resolve(FileId(0), text, &|_| true);
    let is_known = |line: &str| version_of(line).is_some_and(|version| version <= Minor::CURRENT);

    // A sorted file has its header elsewhere.
    lines.first().is_none_or(|line| is_known(&line.text)) || read(FileId(0), text).faults.is_empty()
}

/// The version that a header line records.
pub(super) fn version_of(line: &str) -> Option<Minor> {
    match line.strip_prefix(HEADER) {
        Some(version) => Minor::parse(version.trim()),
        None => migrate::version_of_header(line),
    }
}

/// Rejects a newer lock file instead of reading it partially, or returning to older defaults.
fn check_header(line: &str, at: Span, lock: &mut Lock) {
    let version = version_of(line).filter(|version| *version <= Minor::CURRENT);
    // After a merge conflict, the upgrade may not have been accepted for the other side.
    lock.accepted = lock.accepted.into_iter().chain(version).min();
    if version.is_none() {
        lock.faults.push(LockFault {
            at: vec![at],
            message: format!(
                "unsupported lock file header `{line}`; this version of aic supports `{HEADER}{}`",
                Minor::CURRENT
            ),
            mend: Remedy::ByHand("upgrade aic to a newer version"),
        });
    }
}

/// A parsed line: the path and device if the line has any valid entry, and the first error.
type Entry = (Option<(String, Arc<LockedDevice>)>, Option<LockFault>);

fn read_line(line: &str, at: Span) -> Entry {
    let line: Cow<str> =
        if line.is_ascii() { line.into() } else { line.replace(char::is_whitespace, " ").into() };
    let mut tokens = line.split_ascii_whitespace();
    let path = tokens.next().unwrap_or_default();
    let mut device = LockedDevice { at, height: 1, ..LockedDevice::default() };
    let (mut cables, is_encoded) = (Vec::with_capacity(line.len() / 40), line.contains('%'));
    let invalid: Vec<&str> = tokens
        .filter(|token| read_pair(&mut device, &mut cables, token, is_encoded).is_none())
        .collect();
    device.cables = cables.into_iter().collect();
    if !is_path(path) || device.name.is_none() && pairs(&device).next().is_none() {
        return (None, Some(invalid_entry("this line".to_owned(), at)));
    }
    let fault = invalid.first().map(|token| invalid_entry(format!("`{token}`"), at));
    (Some((path.to_owned(), Arc::new(device))), fault)
}

fn add_entry((entry, fault): Entry, lock: &mut Lock) {
    lock.faults.extend(fault);
    let Some((path, mut device)) = entry else { return };
    if let Some(before) = lock.things.get(&path) {
        lock.faults.extend(conflicting_lines(&path, before, &device));
        device = Arc::new(merge_device(before, &device));
    }
    lock.things.insert(path, device);
}

/// Whether `token` is a well-formed design path with valid array indexes.
fn is_path(token: &str) -> bool {
    let is_path_char = |c: char| c.is_alphanumeric() || "_.[]".contains(c);
    token.chars().all(is_path_char)
        && token.split('[').skip(1).all(|part| {
            part.split_once(']').is_some_and(|(number, _)| number.parse::<u32>().is_ok())
        })
}

fn read_pair(
    device: &mut LockedDevice,
    cables: &mut Vec<(CompactString, Plug)>,
    token: &str,
    is_encoded: bool,
) -> Option<()> {
    let decode = |text| match is_encoded {
        true => percent_decode_str(text).decode_utf8().ok(),
        false => Some(Cow::Borrowed(text)),
    };
    let (key, value) = split_at_byte(token, b'=').filter(|(_, value)| !value.is_empty())?;
    let (key, value) = (decode(key)?, decode(value)?);
    let Some(port) = key.strip_prefix("to.") else { return set(device, &key, &value) };
    cables.push((port.into(), parse_plug(&value)?));
    Some(())
}

pub(super) fn invalid_entry(subject: String, at: Span) -> LockFault {
    LockFault {
        at: vec![at],
        message: format!("{subject} is not valid in a lock file"),
        mend: Remedy::Rewrite,
    }
}

/// Returns an error if two lines for the same device have different values for a key.
fn conflicting_lines(path: &str, first: &LockedDevice, second: &LockedDevice) -> Option<LockFault> {
    let known: std::collections::BTreeMap<String, String> = pairs(first).into_map();
    let (key, value) =
        pairs(second).find(|(key, new)| known.get(key).is_some_and(|old| old != new))?;
    let message = format!(
        "`{path}` has conflicting values for `{key}` in the lock file: `{value}` and `{}`",
        known[&key]
    );
    Some(LockFault { at: vec![second.at, first.at], message, mend: Remedy::Choose })
}

fn clash_error(lock: &Lock, Clash { paths, number }: Clash) -> LockFault {
    LockFault {
        at: paths.iter().map(|path| lock.things[path].at).collect(),
        message: format!("`{}` and `{}` are both assigned {number}", paths[0], paths[1]),
        mend: Remedy::Replan(paths.into()),
    }
}

/// Sets a field. Returns `None` if the key or value is invalid.
fn set(device: &mut LockedDevice, key: &str, value: &str) -> Option<()> {
    match split_at_byte(key, b'.') {
        Some(("ip", network)) => {
            device.addresses.insert(network.to_owned(), value.parse().ok()?);
        }
        Some(("bond", fabric)) => {
            device.bonds.insert(fabric.to_owned(), value.parse().ok()?);
        }
        _ => match key {
            // The name becomes part of file names in the bundle.
            "name" if !value.contains(['/', '\\', '\n']) => device.name = Some(value.to_owned()),
            "rack" => device.rack = Some(value.to_owned()),
            "unit" => device.unit = Some(value.parse::<u16>().ok()?.into()),
            "height" => device.height = value.parse().ok().filter(|n| (1..=100).contains(n))?,
            "plane" => device.plane = value.parse::<u8>().ok()?.into(),
            "pair" => device.pair = Some(value.parse().ok().filter(|n| *n < u32::MAX / 2)?),
            "loopback" => device.loopback = Some(value.parse().ok()?),
            "as" => device.system = Some(value.parse().ok()?),
            _ => return None,
        },
    }
    Some(())
}

/// Parses a cable from its end, because the name of a port can contain any separator.
fn parse_plug(value: &str) -> Option<Plug> {
    let (end, cable) = value.split_at(value.bytes().rposition(|byte| byte == b'#')?);
    let (cable, pair) = match split_at_byte(&cable[1..], b'~') {
        Some((cable, pair)) => (cable, Some(pair.parse().ok()?)),
        None => (&cable[1..], None),
    };
    let (device, port) = split_at_byte(end, b':')?;
    let (cable, made) = match split_at_byte(cable, b',') {
        None => (cable, None),
        Some((cable, made)) => {
            let (medium, rest) = split_at_byte(made, b',')?;
            let length = split_at_byte(rest, b',').map_or(rest, |(length, _)| length);
            (cable, Some((medium.into(), centimetres(length)?)))
        }
    };
    let cable = cable.parse().ok()?;
    Some(Plug { device: device.into(), port: port.into(), cable, made, pair })
}

/// Parses a length such as `2.5m` into centimetres.
fn centimetres(length: &str) -> Option<u32> {
    let number = length.strip_suffix('m')?;
    if let Ok(metres) = number.parse::<u16>() {
        return Some(u32::from(metres) * 100);
    }

    let metres: f64 = number.parse().ok()?;
    (0.0..1e6).contains(&metres).then(|| (metres * 100.0).round() as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "aic-lock 4 aic 0.7\n\
        compute.leaf[0] name=compute-leaf-0 rack=infra[0] unit=48 ip.bmc=10.30.0.64\n\
        train[0].h100[0] name=train-0-h100-0 unit=1 height=8 ip.management=10.10.0.32 \
        to.OSFP4P2=compute-leaf-0:IB1/1/1#1,dac,2.5m~10.0.0.2\n";

    #[test]
    fn lock_text_round_trips() {
        let lock = read(FileId(0), TEXT);
        assert_eq!((write(&lock), lock.faults.len()), (TEXT.to_owned(), 0));
    }

    #[test]
    fn merge_conflict_keeps_both_sides() {
        let both = format!(
            "{}<<<<<<< HEAD\nb unit=1\n||||||| base\nx unit=9\n=======\nc unit=2\n>>>>>>> add\n",
            TEXT
        );
        let lock = read(FileId(0), &both);
        assert_eq!(lock.things.len(), 4);
        assert!(lock.get("x").is_none() && lock.faults.is_empty());
    }

    #[test]
    fn unknown_key_and_duplicate_address_are_reported() {
        let text = format!("{TEXT}train[0].h100[1] ip.management=10.10.0.32 wheels=4\n");
        let errors = read(FileId(0), &text).faults;
        let messages: Vec<&str> = errors.iter().map(|error| &*error.message).collect();
        assert_eq!(
            messages,
            [
                "`wheels=4` is not valid in a lock file",
                "`train[0].h100[1]` and `train[0].h100[0]` are both assigned 10.10.0.32 on \
                management",
            ]
        );
    }

    #[test]
    fn paths_are_sorted_numerically() {
        let paths = ["a[10]", "a[9]", "a[9].b[2]", "a[9].b[10]"];
        let lock = Lock::of(paths.map(|path| (path.to_owned(), LockedDevice::default())));
        let text = write(&lock);
        let order: Vec<&str> = text.lines().skip(1).collect();
        assert_eq!(order, ["a[9]", "a[9].b[2]", "a[9].b[10]", "a[10]"]);
    }
}
