//! Copies MAC addresses that the user typed into the bundle's `hosts/nics.csv` to the table next to
//! the design, before a build overwrites the bundle.

use std::path::Path;

use crate::app::cli::options::compile;
use crate::app::cli::{CompileArgs, path_error};
use crate::generate::bundle::state::State;
use crate::generate::project::Target;
use crate::language::design::Design;
use crate::plan::topology::mac_table::{MacTable, Macs};
use crate::plan::topology::nics;
use crate::support::base::Sources as _;
use crate::support::base::compact::IntoMap as _;
use crate::support::disk;

/// The table next to the design, with the new addresses.
pub struct Imported {
    pub name: String,
    pub text: String,
    /// What to print after the table is written.
    pub message: String,
}

/// Imports the cells that were edited since the last build.
pub fn import_macs(
    target: &Target,
    dir: &Path,
    common: &CompileArgs,
) -> Result<Option<Imported>, String> {
    let (name, in_bundle) = (nics::table(&target.entry), dir.join("hosts/nics.csv"));
    let text = read_table(target, &name)?;
    let table = parse(name.as_ref(), &text)?;

    let state = State::read(dir);
    if !in_bundle.is_file() || !state.differs(dir, "hosts/nics.csv", None) {
        return Ok(None);
    }

    let known = Known { table: &name, stored: macs(&table), state };
    let mut edited = macs(&parse(&in_bundle, &disk::read(&in_bundle)?)?);
    edited.retain(|port, mac| {
        known.last_built(port) != Some(mac) && known.is_replaced(known.stored.get(port), mac)
    });
    if edited.is_empty() {
        return Ok(None);
    }

    let current = macs_of_design(&compile(target, common)?.design);
    edited.retain(|port, mac| known.is_replaced(current.get(port), mac));
    for (port @ (host, interface), mac) in &edited {
        if let Some(problem) = known.problem(port, mac, current.get(port)) {
            let path = in_bundle.display();
            return Err(format!("{path}: port `{interface}` of `{host}` has {mac}, {problem}"));
        }
    }

    let count = edited.len();
    if count == 0 {
        return Ok(None);
    }

    let plural = if count == 1 { "" } else { "es" };
    let message = format!(
        "copied {count} MAC address{plural} from {} to {name}; commit that file with the design",
        in_bundle.display()
    );
    Ok(Some(Imported { text: table.with(edited), name: name.clone(), message }))
}

/// A host's name and the name of one of its interfaces.
type Port = (String, String);

/// The addresses that the project had before the user edited the bundle.
struct Known<'a> {
    /// The name of the table next to the design.
    table: &'a str,
    stored: Macs,
    state: State,
}

impl Known<'_> {
    fn last_built(&self, (host, interface): &Port) -> Option<&String> {
        self.state.macs.get(host)?.get(interface)
    }

    /// Without a record of the last build, the old address wins and the bundle is backed up.
    fn is_replaced(&self, old: Option<&String>, edited: &String) -> bool {
        let has_record = !self.state.files.is_empty() || self.state.has_local_checksums();
        old.is_none_or(|old| old != edited && has_record)
    }

    /// Why an edited address cannot replace the address that the port has in the design.
    fn problem(&self, port: &Port, edited: &str, current: Option<&String>) -> Option<String> {
        if nics::address(edited).is_none() {
            return Some("which is not a valid MAC address".to_owned());
        }

        let other = current?;
        let source = if self.stored.get(port) != Some(other) {
            "the design or its inventory sets".to_owned()
        } else if self.last_built(port) != Some(other) {
            format!("{} has", self.table)
        } else {
            return None;
        };
        Some(format!("but {source} {other}; use the same address in both"))
    }
}

/// The table next to the design, or only a header if it is missing or empty.
fn read_table(target: &Target, name: &str) -> Result<String, String> {
    if let Some(fault) = target.disk.fault(name) {
        return Err(fault);
    }

    let text = target.disk.read(name).filter(|text| !text.trim().is_empty());
    Ok(text.unwrap_or_else(|| nics::COLUMNS.join(",")))
}

fn macs_of_design(design: &Design) -> Macs {
    let mut out = Macs::new();
    for host in design.hosts.iter() {
        for (interface, mac) in &host.macs {
            out.insert((host.name.clone(), interface.clone()), mac.clone());
        }
    }
    out
}

fn parse<'a>(path: &Path, text: &'a str) -> Result<MacTable<'a>, String> {
    MacTable::parse(text).map_err(path_error(path))
}

/// The filled cells of a table. Valid addresses are normalised.
fn macs(table: &MacTable) -> Macs {
    let filled = table.entries().filter(|([.., mac], _)| !mac.is_empty());
    filled
        .map(|([host, interface, mac], _)| ((host, interface), nics::address(&mac).unwrap_or(mac)))
        .into_map()
}
