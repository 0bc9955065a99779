//! The lines of a lock file that describe rails: `network:PATH` and `pool:NAME`.

use std::fmt::Write as _;

use percent_encoding::percent_decode_str;

use super::text::{escaped, invalid_entry};
use crate::language::design::locked_rails::{LockedNetwork, LockedPool, LockedRails};
use crate::language::design::{Lock, LockFault, Remedy};
use crate::support::base::Span;
use crate::support::base::names::{dns_label_fault, in_numbers};

const NETWORK: &str = "network:";
const POOL: &str = "pool:";

pub(super) fn is_entry(line: &str) -> bool {
    line.starts_with(NETWORK) || line.starts_with(POOL)
}

pub(super) fn write(rails: &LockedRails, out: &mut String) {
    let mut networks = Vec::from_iter(&rails.networks);
    networks.sort_by_cached_key(|&(path, _)| in_numbers(path));
    for (path, network) in networks {
        _ = write!(out, "{NETWORK}{path}");
        write_pair(out, "ippool", network.address_pool.as_ref());
        write_pair(out, "block", network.block);
        for (users, name) in &network.attachments {
            write_pair(out, &format!("attachment.{users}"), Some(name));
        }
        out.push('\n');
    }

    for (name, pool) in &rails.pools {
        _ = write!(out, "{POOL}{name}");
        write_pair(out, "system", pool.system.as_ref());
        write_pair(out, "prefixed", pool.prefixed);
        out.push('\n');
    }
}

fn write_pair(out: &mut String, key: &str, value: Option<impl ToString>) {
    if let Some(value) = value {
        _ = write!(out, " {}={}", escaped(key), escaped(&value.to_string()));
    }
}

enum Fault {
    Invalid,
    /// An earlier line has another value, as after a merge.
    Conflict,
}

pub(super) fn read(line: &str, at: Span, lock: &mut Lock) {
    let mut tokens = line.split_whitespace();
    let subject = tokens.next().unwrap_or_default();

    for token in tokens {
        match read_pair(subject, token, &mut lock.rails) {
            Ok(()) => {}
            Err(Fault::Invalid) => lock.faults.push(invalid_entry(format!("`{token}`"), at)),
            Err(Fault::Conflict) => lock.faults.push(LockFault {
                at: vec![at],
                message: format!("`{token}` conflicts with an earlier line for `{subject}`"),
                mend: Remedy::Choose,
            }),
        }
    }
}

fn read_pair(subject: &str, token: &str, rails: &mut LockedRails) -> Result<(), Fault> {
    let (key, value) = token.split_once('=').ok_or(Fault::Invalid)?;
    let [key, value] = [key, value].map(|text| percent_decode_str(text).decode_utf8_lossy());

    match subject.strip_prefix(NETWORK) {
        Some(path) => set_network(rails.networks.entry(path.into()).or_default(), &key, &value),
        None => {
            set_pool(rails.pools.entry(subject[POOL.len()..].into()).or_default(), &key, &value)
        }
    }
}

fn set_network(network: &mut LockedNetwork, key: &str, value: &str) -> Result<(), Fault> {
    let name = dns_label_fault(value, 253).is_none().then(|| value.to_owned());
    if let Some(users) = key.strip_prefix("attachment.") {
        let known = network.attachments.entry(users.into()).or_insert(name.ok_or(Fault::Invalid)?);
        return if known == value { Ok(()) } else { Err(Fault::Conflict) };
    }

    match key {
        "ippool" => set(&mut network.address_pool, name),
        "block" => set(&mut network.block, value.parse().ok().filter(|size| *size > 0)),
        _ => Err(Fault::Invalid),
    }
}

fn set_pool(pool: &mut LockedPool, key: &str, value: &str) -> Result<(), Fault> {
    match key {
        "system" => set(&mut pool.system, Some(value.to_owned())),
        "prefixed" => set(&mut pool.prefixed, value.parse().ok()),
        _ => Err(Fault::Invalid),
    }
}

fn set<T: PartialEq>(slot: &mut Option<T>, parsed: Option<T>) -> Result<(), Fault> {
    let value = parsed.ok_or(Fault::Invalid)?;
    if slot.as_ref().is_some_and(|known| *known != value) {
        return Err(Fault::Conflict);
    }
    *slot = Some(value);
    Ok(())
}
