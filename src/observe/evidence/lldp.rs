//! Reads LLDP neighbours: `lldpctl` as text or JSON, and the tables of SONiC, Cumulus Linux and
//! EOS.

use serde_json::Value as Json;

use super::facts::{Endpoint, Link, Value};
use super::text::{elements, field};
use super::{Input, Observed};

struct Neighbour<'a> {
    local_port: &'a str,
    name: &'a str,
    port: &'a str,
    port_description: &'a str,
}

impl Neighbour<'_> {
    fn link(&self) -> Value {
        let local = Endpoint { port: self.local_port.into(), ..Endpoint::default() };
        let remote = Endpoint {
            device: self.name.into(),
            port: self.port.into(),
            description: self.port_description.into(),
            guid: None,
        };
        Value::Link(Box::new(Link { local, remote: Some(remote), ..Link::default() }))
    }
}

/// Records one link per neighbour. Returns whether the input has neighbours or is LLDP JSON.
/// Invalid JSON also counts, and `Input::json` records the error.
pub(super) fn read(input: &Input, observed: &mut Observed) -> bool {
    let key = ["\"lldp\"", "\"lldpNeighbors\""].into_iter().find(|key| input.text.contains(key));
    if let Some(key) = key
        && let Some((json, start)) = input.json(key, observed)
    {
        for neighbour in of_lldpd(&json).into_iter().chain(of_eos(&json)) {
            // Parsed JSON has no positions, so the port's name is searched in the text.
            let at = input.text.matches(&format!("\"{}\"", neighbour.local_port)).next();
            observed.add(input, at.unwrap_or(start), neighbour.link());
        }
        return true;
    }

    let neighbours = if input.text.contains("via: LLDP") {
        input.text.split("Interface:").skip(1).filter_map(of_text).collect()
    } else {
        of_table(input.text)
    };
    for neighbour in &neighbours {
        observed.add(input, neighbour.local_port, neighbour.link());
    }
    key.is_some() || !neighbours.is_empty()
}

/// `lldpctl` writes one value as itself, and several as a list.
fn each(value: &Json) -> &[Json] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// Follows a path through both JSON forms of `lldpctl`.
fn text<'a>(value: &'a Json, path: &[&str]) -> &'a str {
    let first = |value: &'a Json| each(value).first().unwrap_or(&Json::Null);
    let value = first(path.iter().fold(value, |value, key| &first(value)[key]));
    value.as_str().or(value["value"].as_str()).unwrap_or("")
}

/// The format `json0` has names as fields, and the format `json` has them as keys.
fn of_lldpd(json: &Json) -> Vec<Neighbour<'_>> {
    let mut out = Vec::new();
    for interface in each(&json["lldp"]).iter().flat_map(|lldp| each(&lldp["interface"])) {
        if let Some(name) = interface["name"].as_str() {
            out.push(of_interface(name, interface));
        } else if let Some(by_name) = interface.as_object() {
            out.extend(by_name.iter().map(|(name, entry)| of_interface(name, entry)));
        }
    }
    out
}

fn of_interface<'a>(local_port: &'a str, entry: &'a Json) -> Neighbour<'a> {
    let name = match entry["chassis"].as_object().and_then(|chassis| chassis.keys().next()) {
        Some(key) if key != "id" => key,
        _ => text(entry, &["chassis", "name"]),
    };
    Neighbour {
        local_port,
        name,
        port: text(entry, &["port", "id"]),
        port_description: text(entry, &["port", "descr"]),
    }
}

fn of_eos(json: &Json) -> Vec<Neighbour<'_>> {
    let Some(ports) = json["lldpNeighbors"].as_object() else { return Vec::new() };

    let mut out = Vec::new();
    for (local_port, port) in ports {
        for entry in elements(&port["lldpNeighborInfo"]) {
            let remote = |key| text(entry, &["neighborInterfaceInfo", key]).trim_matches('"');
            out.push(Neighbour {
                local_port,
                name: text(entry, &["systemName"]),
                port: remote("interfaceId"),
                port_description: remote("interfaceDescription"),
            });
        }
    }
    out
}

fn of_text(block: &str) -> Option<Neighbour<'_>> {
    let (_kind, port) = field(block, "PortID")?.split_once(' ')?;
    Some(Neighbour {
        local_port: block.split(',').next()?.trim(),
        name: field(block, "SysName").unwrap_or(""),
        port,
        port_description: field(block, "PortDescr").unwrap_or(""),
    })
}

/// Where the columns of a table start.
struct Columns {
    local_port: usize,
    name: usize,
    port: usize,
}

impl Columns {
    fn of_header(line: &str) -> Option<Self> {
        if !line.contains("Port") {
            return None;
        }
        let find = |names: &[&str]| names.iter().find_map(|name| line.find(name));
        Some(Self {
            local_port: find(&["LocalPort", "Local Port", "Port  "])?,
            name: find(&["RemoteDevice", "RemoteHost", "Remote  Host", "Neighbor Device ID"])?,
            port: find(&["RemotePortID", "RemotePort", "Remote Port", "Neighbor Port ID"])?,
        })
    }

    fn read<'a>(&self, row: &'a str) -> Option<Neighbour<'a>> {
        let local_port = cell(row, self.local_port)?;
        if row.starts_with(['-', ' ']) || local_port.contains(' ') {
            return None;
        }
        Some(Neighbour {
            local_port,
            name: cell(row, self.name)?,
            port: cell(row, self.port)?,
            port_description: "",
        })
    }
}

/// Two spaces end a cell.
fn cell(row: &str, start: usize) -> Option<&str> {
    row.get(start..)?.split("  ").next().map(str::trim).filter(|cell| !cell.is_empty())
}

fn of_table(text: &str) -> Vec<Neighbour<'_>> {
    let mut lines = text.lines().take(10_000);
    let Some(columns) = lines.find_map(Columns::of_header) else { return Vec::new() };
    lines.filter_map(|row| columns.read(row)).collect()
}
