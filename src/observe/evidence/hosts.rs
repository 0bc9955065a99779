//! Reads the CPUs, memory and port states of a host.

use std::collections::BTreeMap;

use super::facts::{Port, Value};
use super::records::blocks;
use super::text::{contains_any, field, measure, number, whole_lines};
use super::{Input, Observed, infiniband};

/// Reads `lscpu` and `/proc/meminfo`. Returns whether a CPU count or a memory size was found.
pub(super) fn read(input: &Input, observed: &mut Observed) -> bool {
    let known = observed.facts.len();

    if let Some(at) = field(input.text, "CPU(s)")
        && let Some(count) = number(at)
        && contains_any(input.text, &["Vendor ID", "NUMA node"])
    {
        observed.add(input, at, Value::Threads(count as i64));

        if let Some(at) = field(input.text, "Architecture") {
            observed.add(input, at, Value::Architecture(at.to_owned()));
        }
        if let Some(at) = field(input.text, "Thread(s) per core")
            && let Some(count) = number(at)
        {
            observed.add(input, at, Value::ThreadsPerCore(count as i64));
        }
    }
    if let Some(at) = field(input.text, "NUMA node(s)") {
        let lines =
            whole_lines(input.text).filter(|line| line.trim_start().starts_with("NUMA node"));
        let lists = Vec::from_iter(
            lines.filter_map(|line| Some(line.split_once("CPU(s):")?.1.trim().to_owned())),
        );
        if number(at) == Some(lists.len() as f64) {
            observed.add(input, at, Value::NumaNodes(lists));
        }
    }
    if let Some(at) = field(input.text, "MemTotal")
        && at.ends_with("kB")
        && let Some(kibibytes) = number(at)
    {
        observed.add(input, at, Value::Memory { bytes: kibibytes * 1024.0 });
    }

    observed.facts.len() > known
}

/// Whether a line names the machine as the first line of `lscpu` does, in any language. Other tools
/// also print `Architecture`, but with values such as `amd64` or `Hopper`.
pub(super) fn is_lscpu_header(line: &str) -> bool {
    let machines = ["x86_64", "aarch64", "ppc64le", "s390x", "riscv64"];
    let Some(start) = machines.iter().find_map(|machine| line.trim_end().strip_suffix(machine))
    else {
        return false;
    };
    let Some(key) = start.trim_end().strip_suffix([':', '：']) else { return false };

    !key.is_ascii() || ["Archite", "Arquite", "Arkite"].iter().any(|stem| key.starts_with(stem))
}

/// Whether the text comes from `lscpu` in another language than English.
pub(super) fn is_translated(text: &str) -> bool {
    let text = text.trim_start();
    text.lines().next().is_some_and(is_lscpu_header)
        && !(text.starts_with("Architecture:") && text.is_ascii())
}

/// A port, and the text that has its state.
struct Listed<'a> {
    at: &'a str,
    port: Port,
}

/// Reads `ibstat`, `ibstatus`, `ibv_devinfo`, `rdma link`, `ethtool`, and `grep` of files in sysfs,
/// including error counters. Returns whether any port or counter was found.
pub(super) fn read_ports(input: &Input, observed: &mut Observed) -> bool {
    let text = input.text;
    let mut ports = of_ibstat(text);
    ports.extend(text.split("Infiniband device '").skip(1).map(of_ibstatus));
    ports.extend(of_devinfo(text));
    ports.extend(text.lines().filter_map(of_rdma_link));
    ports.extend(text.split("Settings for ").skip(1).filter_map(of_ethtool));
    ports.extend(of_sysfs(text));

    let is_found = super::counters::read_sysfs(input, observed) || !ports.is_empty();
    for Listed { at, port } in ports {
        // `state` and `with_rate` use an empty state for a value that they cannot parse.
        if port.state.is_empty() {
            observed.doubt(input, at, "the state or rate of this port is not understood");
        } else {
            observed.add(input, at, Value::Port(port));
        }
    }
    is_found
}

/// Returns an empty text for a state that is not understood.
fn state(text: &str) -> String {
    let word = text.rsplit([':', '_']).next().unwrap_or("").split(['(', ',']).next().unwrap_or("");
    match &*word.trim().to_lowercase() {
        "active" | "yes" | "up" => "active",
        "init" | "initializing" | "armed" => "init",
        "unknown" => "unknown",
        "down" | "no" | "lowerlayerdown" | "dormant" | "notpresent" | "testing" | "nop" => "down",
        _ => "",
    }
    .into()
}

/// A port of an RDMA device, without its rate. `card` is the text about the whole device, from its
/// name on.
fn rdma_port<'a>(card: &'a str, number: &str, state_text: Option<&'a str>) -> Listed<'a> {
    let device = card.trim_start().split(['\'', '\n']).next().unwrap_or("").trim();
    let firmware = field(card, "Firmware version").or(field(card, "fw_ver"));
    let chip = field(card, "CA type").or(field(card, "vendor_part_id"));
    let mut port = Port {
        name: format!("{device}/P{number}"),
        chip: chip.unwrap_or("").trim_start_matches("MT").into(),
        state: state(state_text.unwrap_or("")),
        firmware: firmware.unwrap_or("").into(),
        guid: field(card, "Node GUID").or(field(card, "node_guid")).and_then(guid),
        ..Port::default()
    };

    // The first port has the name of its device, and the first link layer in the text.
    if number == "1" {
        port.name = device.into();
        let layer = field(card, "Link layer").or(field(card, "link_layer"));
        port.is_ethernet = layer.map(|layer| layer == "Ethernet");
    }
    Listed { at: state_text.unwrap_or(device), port }
}

impl Listed<'_> {
    /// For a format that has rates. An active port without one is not understood.
    fn with_rate(mut self, gbps: Option<f64>) -> Self {
        self.port.gbps = gbps;
        if gbps.is_none() && self.port.state == "active" {
            self.port.state.clear();
        }
        self
    }
}

fn guid(text: &str) -> Option<u64> {
    u64::from_str_radix(&text.trim_start_matches("0x").replace(':', ""), 16).ok()
}

fn rate(text: Option<&str>) -> Option<f64> {
    measure(text?.split(' ').next()?, &[])
}

fn of_ibstat(text: &str) -> Vec<Listed<'_>> {
    let mut ports = Vec::new();
    for card in text.split("CA '").skip(1) {
        for block in card.split("Port ") {
            let number = block.split(':').next().unwrap_or(block);
            // The split also yields the device header and the `Port GUID:` lines.
            if number.parse::<u8>().is_err() {
                continue;
            }

            // A rate at the end of the text may have lost digits.
            let is_whole = field(block, "Base lid").is_some() || block.ends_with('\n');
            let gbps = if is_whole { rate(field(block, "Rate")) } else { None };
            ports.push(rdma_port(card, number, field(block, "State")).with_rate(gbps));
        }
    }
    ports
}

fn of_ibstatus(card: &str) -> Listed<'_> {
    let number = card.split_whitespace().nth(2).unwrap_or("1");
    let gbps = rate(field(card, "rate").filter(|text| text.contains("Gb/sec")));
    rdma_port(card, number, field(card, "state")).with_rate(gbps)
}

fn of_devinfo(text: &str) -> Vec<Listed<'_>> {
    let mut ports = Vec::new();
    for card in text.split("hca_id:").skip(1) {
        for lines in blocks(card, |line| line.trim_start().starts_with("port:")) {
            let get = |key| lines.iter().find_map(|line| field(line, key));
            let mut port = rdma_port(card, get("port").unwrap_or("1"), get("state"));

            // Only `-v` prints the rate.
            if let Some(width) = get("active_width") {
                port = port.with_rate(
                    get("active_speed").and_then(|speed| infiniband::gbps(width, speed)),
                );
            }
            ports.push(port);
        }
    }
    ports
}

/// `link mlx5_0/1 state ACTIVE physical_state LINK_UP`
fn of_rdma_link(line: &str) -> Option<Listed<'_>> {
    let words: Vec<&str> = line.strip_prefix("link ")?.split_whitespace().collect();
    let start = words.iter().position(|word| *word == "state")?;
    // A state at the end of the line may be truncated.
    let [_, value, _, ..] = words[start..] else { return None };

    let name = words[0].trim_end_matches("/1").into();
    Some(Listed { at: line, port: Port { name, state: state(value), ..Port::default() } })
}

fn of_ethtool(block: &str) -> Option<Listed<'_>> {
    let at =
        field(block, "Link detected").filter(|at| at.starts_with("yes") || at.starts_with("no"))?;
    let name = block.split(':').next()?.into();
    let gbps = field(block, "Speed").and_then(number).map(|mbps| mbps / 1000.0);
    Some(Listed { at, port: Port { name, state: state(at), gbps, ..Port::default() } })
}

/// Reads lines of the form `/sys/class/CLASS/NAME/FILE:VALUE`.
fn of_sysfs(text: &str) -> Vec<Listed<'_>> {
    let mut by_name = BTreeMap::<&str, Listed>::new();
    for line in whole_lines(text) {
        let Some(rest) = line.strip_prefix("/sys/class/") else { continue };
        let Some((path, value)) = rest.trim_end().split_once(':') else { continue };
        let [_class, name, file] = Vec::from_iter(path.splitn(3, '/'))[..] else { continue };

        let Listed { at, port } = by_name.entry(name).or_insert_with(|| Listed {
            at: line,
            port: Port { name: name.into(), ..Port::default() },
        });
        match file {
            "operstate" | "ports/1/state" => {
                *at = line.trim_end();
                port.state = state(value.rsplit([' ', ':']).next().unwrap_or(""));
            }
            "speed" => port.gbps = number(value).map(|mbps| mbps / 1000.0),
            "ports/1/rate" => port.gbps = number(value),
            // Other vendors' drivers print a description here.
            "hca_type" => port.chip = value.trim().strip_prefix("MT").unwrap_or("").into(),
            "fw_ver" => port.firmware = value.trim().into(),
            "node_guid" => port.guid = guid(value.trim()),
            _ => {}
        }
    }

    // `at` is the state line if the port has one. An empty state stays for the caller to report.
    by_name.retain(|_, Listed { at, port }| at.contains("state:") && port.state != "unknown");
    by_name.into_values().collect()
}
