//! Reads the error counters of InfiniBand ports: sysfs, `perfquery` and `ibqueryerrors`.

use std::collections::BTreeMap;

use super::facts::{Endpoint, Value};
use super::infiniband::endpoint;
use super::records::blocks;
use super::text::whole_lines;
use super::{Input, Observed};
use crate::support::base::sheet::key;

/// The start of each counter's name, and its limit. docs/reference/methods.md has the sources.
const LIMITS: [(&str, &str, f64); 6] = [
    ("linkdowned", "link_downed", 10.0),
    ("linkerrorrecovery", "link_error_recovery", 10.0),
    ("portrcverrors", "port_rcv_errors", 10.0),
    ("locallinkintegrity", "local_link_integrity_errors", 10.0),
    ("excessivebufferoverrun", "excessive_buffer_overrun_errors", 10.0),
    ("symbolerror", "symbol_error", 2880.0),
];

struct Counter<'a> {
    name: &'a str,
    value: &'a str,
    line: &'a str,
}

/// Whether a tool prints the counters that are zero.
#[derive(PartialEq)]
enum Zeros {
    Listed,
    Omitted,
}

/// Records the counters of a port that exceed their limit. A healthy port gets an empty list.
fn add(input: &Input, observed: &mut Observed, port: Endpoint, all: &[Counter], zeros: Zeros) {
    let mut exceeded = Vec::new();
    let mut within_limit = 0;
    let mut at = all.first().map_or("", |counter| counter.line);
    for (start, name, limit) in LIMITS {
        let Some(counter) = all.iter().find(|counter| key(counter.name).starts_with(start)) else {
            continue;
        };
        match counter.value.trim().parse::<u64>() {
            Ok(count) if count as f64 > limit => {
                exceeded.push((name, count as f64, limit));
                at = counter.line;
            }
            Ok(_) => within_limit += 1,
            Err(_) => observed.doubt_health(input, counter.line, "this counter is not a number"),
        }
    }

    // A port can pass only if all of its counters are known.
    if !exceeded.is_empty() || within_limit == LIMITS.len() || zeros == Zeros::Omitted {
        observed.add(input, at.trim(), Value::PortErrors { port, counters: exceeded });
    }
}

fn own_port(device: &str) -> Endpoint {
    Endpoint { port: device.into(), ..Endpoint::default() }
}

/// Reads the lines of `grep -H` below /sys/class/infiniband. Returns whether they include a counter
/// of port 1. Other ports are ignored.
pub(super) fn read_sysfs(input: &Input, observed: &mut Observed) -> bool {
    let mut by_device = BTreeMap::<&str, Vec<Counter>>::new();
    for line in whole_lines(input.text) {
        if let Some(rest) = line.strip_prefix("/sys/class/infiniband/")
            && let Some((device, rest)) = rest.split_once("/ports/1/counters/")
            && let Some((name, value)) = rest.split_once(':')
        {
            by_device.entry(device).or_default().push(Counter { name, value, line });
        }
    }

    for (device, counters) in &by_device {
        add(input, observed, own_port(device), counters, Zeros::Listed);
    }
    !by_device.is_empty()
}

pub(super) fn read(input: &Input, observed: &mut Observed) -> bool {
    let ports = blocks(input.text, |line| line.starts_with("# Port ") && line.contains("counters"));
    for lines in &ports {
        read_perfquery(input, observed, lines);
    }

    let nodes = blocks(input.text, |line| line.trim_start().starts_with("Errors for "));
    for lines in &nodes {
        read_ibqueryerrors(input, observed, lines);
    }
    !ports.is_empty() || !nodes.is_empty()
}

/// Reads lines such as `LinkDownedCounter:......0`.
fn read_perfquery(input: &Input, observed: &mut Observed, lines: &[&str]) {
    let mut counters = Vec::new();
    for line in lines {
        if let Some((name, value)) = line.split_once(':') {
            counters.push(Counter { name, value: value.trim_start_matches('.'), line });
        }
    }

    // Only the command names the device.
    let device = input.command.split_once("-C ").and_then(|(_, rest)| rest.split(' ').next());
    add(input, observed, own_port(device.unwrap_or("")), &counters, Zeros::Listed);
}

/// Reads `Errors for "NODE"`, and then lines such as `GUID 0x1 port 3: [LinkDownedCounter == 2]`.
fn read_ibqueryerrors(input: &Input, observed: &mut Observed, lines: &[&str]) {
    let node = lines[0].split('"').nth(1).unwrap_or("");
    for line in lines {
        let Some((_, rest)) = line.split_once(" port ") else { continue };
        let Some((port, list)) = rest.split_once(": [") else { continue };
        // This line has the totals of all ports of the node.
        if port == "ALL" {
            continue;
        }

        let mut counters = Vec::new();
        for entry in list.split('[') {
            if let Some(entry) = entry.split([']', '(']).next()
                && let Some((name, value)) = entry.split_once(" == ")
            {
                counters.push(Counter { name, value, line });
            }
        }
        add(input, observed, endpoint(node, port, None), &counters, Zeros::Omitted);
    }
}
