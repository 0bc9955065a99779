//! Compares the CSV tables of a bundle row by row. A renumbered cable counts as unchanged.

use super::machines::is_renamed_rack;
use crate::compare::Plan;
use crate::compare::reading::CABLES;
use crate::compare::reading::lists::{column_indices, columns, select};
use std::net::Ipv4Addr;

use rustc_hash::{FxHashMap, FxHashSet};
use serde_json::Value;
use xxhash_rust::xxh3::xxh3_128;

use super::fields::{Field, Path, Step};
use crate::support::base::names::count_of;
use crate::support::base::parallel;

/// A CSV table in the bundle.
pub struct Table {
    /// The path in the bundle.
    file: &'static str,
    /// The columns that identify a row, starting with the device.
    key: [&'static str; 2],
    /// The columns to compare. Cable numbers and lengths are omitted because they depend on the
    /// endpoints. The last column is reported only if it changes.
    compared: [&'static str; 5],
}

/// Replaces the port in the path of a switch that is in another rack.
const POSITION: &str = "position";

const TABLES: [Table; 2] = [
    Table {
        file: CABLES,
        key: ["a_device", "a_port"],
        compared: ["b_device", "b_port", "speed_gbps", "medium", "a_u"],
    },
    Table {
        file: "network/addresses.csv",
        key: ["device", "interface"],
        compared: ["network", "address", "gateway", "vlan", "prefix_length"],
    },
];

/// A device, a port and an occurrence number, because an interface can have several addresses.
type Key<'a> = (&'a str, &'a str, usize);

/// Counts the occurrences of `byte`. One-byte sums let the compiler use vector instructions.
fn count_byte(text: &str, byte: u8) -> usize {
    let count = |chunk: &[u8]| chunk.iter().fold(0, |n: u8, b| n.wrapping_add((*b == byte).into()));
    text.as_bytes().chunks(128).map(|chunk| usize::from(count(chunk))).sum()
}

impl Table {
    /// Returns the table stored at `path`, if any.
    pub fn of(path: &str) -> Option<&'static Self> {
        TABLES.iter().find(|table| table.file == path)
    }

    fn names(&self) -> [&'static str; 7] {
        let ([device, port], [a, b, c, d, e]) = (self.key, self.compared);
        [device, port, a, b, c, d, e]
    }

    /// Rejects a table without a compared column, or with an incomplete row. Its rows would
    /// otherwise count as added or removed, which affects no host.
    pub(crate) fn validate(&self, text: &str) -> Result<(), String> {
        let header = text.lines().next().unwrap_or("");
        let mut indices = self.names().into_iter().zip(column_indices(header, self.names()));
        if let Some((name, _)) = indices.find(|(_, index)| *index == usize::MAX) {
            return Err(format!("the header has no column `{name}`"));
        }

        // Counting the separators is much faster than parsing, and suffices for a generated table.
        let cells = count_byte(header, b',') + 1;
        if text.lines().all(|line| count_byte(line, b',') + 1 == cells) {
            return Ok(());
        }

        let mut reader = csv::ReaderBuilder::new().flexible(true).from_reader(text.as_bytes());
        match reader.byte_records().flatten().find(|row| row.len() != cells) {
            Some(row) => Err(format!(
                "line {} has {}, but the header has {cells}",
                row.position().map_or(0, csv::Position::line),
                count_of(row.len(), "cell"),
            )),
            None => Ok(()),
        }
    }

    /// Hashes the key and the compared cells of each row.
    fn hashes(&self, text: &str) -> Vec<u128> {
        let mut joined = String::new();
        let hash = |cells: [&str; 7]| {
            joined.clear();
            cells.iter().for_each(|cell| joined.extend([cell, ","]));
            xxh3_128(joined.as_bytes())
        };
        columns(text, self.names()).map(hash).collect()
    }

    /// Parses the rows for which `wanted` is true.
    fn rows<'a>(&self, text: &'a str, wanted: Vec<bool>) -> Vec<(Key<'a>, [&'a str; 5])> {
        let (mut lines, mut buffer) = (text.lines(), Vec::new());
        let indices = column_indices(lines.next().unwrap_or(""), self.names());
        let mut seen: FxHashMap<(&str, &str), usize> = FxHashMap::default();
        let row = |(line, _)| {
            let [device, port, cells @ ..] = select(line, indices, &mut buffer);
            let nth = seen.entry((device, port)).or_default();
            *nth += 1;
            ((device, port, *nth), cells)
        };
        lines.zip(wanted).filter(|(_, is_wanted)| *is_wanted).map(row).collect()
    }

    /// Returns the changed cells and the added and removed rows.
    pub fn compare(&self, old: &str, new: &str, plans: [&Plan; 2]) -> Vec<Field> {
        // A table can have hundreds of thousands of cables, so parse both sides in parallel.
        let hashes = parallel::both(&[old, new], |text| self.hashes(text));
        let [before, after] = parallel::both(&[(old, 0), (new, 1)], |(text, side)| {
            self.rows(text, missing(&hashes[*side], &hashes[1 - side]))
        });
        drop(hashes);

        let new_rows: FxHashMap<Key, [&str; 5]> = after.iter().copied().collect();
        let old_keys: FxHashSet<Key> = before.iter().map(|(key, _)| *key).collect();
        let mut out = Vec::new();
        for (key, cells) in &before {
            match new_rows.get(key) {
                Some(others) => out.extend(self.changed(*key, cells, others)),
                None => out.push(row(*key, Some(cells), None)),
            }
        }

        let added = after.iter().filter(|(key, _)| !old_keys.contains(key));
        out.extend(added.map(|(key, cells)| row(*key, None, Some(cells))));
        if self.file == CABLES {
            out.extend(moved_switches(old, new, plans));
        }
        out
    }

    /// The cells of a row that differ.
    fn changed(&self, key: Key, old: &[&str; 5], new: &[&str; 5]) -> Vec<Field> {
        let cells = self.compared.iter().zip(old.iter().zip(new));
        cells
            .filter(|(column, (from, to))| from != to && !only_spells_out(column, old, to))
            .map(|(column, (old, new))| Field {
                path: path(key, Some(column)),
                old: Some((*old).into()),
                new: Some((*new).into()),
            })
            .collect()
    }
}

/// Stored bundles leave the gateway of a /31 empty, and use the address before the host's.
fn only_spells_out(column: &str, old: &[&str; 5], new: &str) -> bool {
    let [_, address, "", _, "31"] = *old else { return false };
    let number = |text: &str| text.parse().ok().map(Ipv4Addr::to_bits);
    column == "gateway" && number(new).map(|gateway| gateway.wrapping_add(1)) == number(address)
}

/// One changed cell for each device at the far end of a cable that is now in another rack.
fn moved_switches(old: &str, new: &str, plans: [&Plan; 2]) -> Vec<Field> {
    let [before, after] = parallel::both(&[old, new], |text| {
        let mut switches = FxHashMap::default();
        for [switch, rack] in columns(text, ["b_device", "b_rack"]) {
            // The rows of an edited table can disagree, so keep the lowest and highest rack.
            let [low, high] = switches.entry(switch).or_insert([rack; 2]);
            (*low, *high) = (rack.min(*low), rack.max(*high));
        }
        switches
    });

    let mut moved = Vec::new();
    for (switch, racks) in &before {
        let Some(racks_after) = after.get(switch) else { continue };
        let difference = racks.iter().zip(racks_after).find(|(from, to)| from != to);
        let Some((from, to)) = difference else { continue };

        if !is_renamed_rack(plans, [from, to]) {
            moved.push([*switch, *from, *to]);
        }
    }
    moved.sort_unstable();

    let field = |[switch, from, to]: [&str; 3]| Field {
        path: path((switch, POSITION, 1), Some("rack")),
        old: Some(from.into()),
        new: Some(to.into()),
    };
    moved.into_iter().map(field).collect()
}

/// The name of the switch, if `field` says that it is in another rack.
pub fn moved_switch(field: &Field) -> Option<&str> {
    let [switch, port] = name(field);
    (port == POSITION).then_some(switch)
}

/// Whether each of `hashes` is missing from `others`. Most rows of two tables are equal, and only
/// the remaining rows need to be matched by key.
fn missing(hashes: &[u128], others: &[u128]) -> Vec<bool> {
    let others: FxHashSet<u128> = others.iter().copied().collect();
    hashes.iter().map(|hash| !others.contains(hash)).collect()
}

/// An added or removed row.
fn row(key: Key, old: Option<&[&str; 5]>, new: Option<&[&str; 5]>) -> Field {
    Field { path: path(key, None), old: old.map(row_value), new: new.map(row_value) }
}

/// The path of a row or cell.
fn path((device, port, _): Key, column: Option<&str>) -> Path {
    let steps = [Some(device), Some(port), column].into_iter().flatten();
    Path(steps.map(|step| Step::Key(step.to_owned())).collect())
}

/// Joins the cells of a row into one value.
fn row_value(cells: &[&str; 5]) -> Value {
    let filled: Vec<&str> = cells[..4].iter().copied().filter(|cell| !cell.is_empty()).collect();
    filled.join(" ").into()
}

/// The differences in a table, grouped by row.
#[derive(Default)]
pub struct Rows<'a> {
    /// The added rows.
    pub new: Vec<&'a Field>,
    /// The removed rows.
    pub removed: Vec<&'a Field>,
    /// The changed cells of each row.
    pub changed: Vec<&'a [Field]>,
}

impl<'a> Rows<'a> {
    /// Groups the result of [`Table::compare`].
    pub fn of(fields: &'a [Field]) -> Self {
        let mut rows = Self::default();
        let is_cell = |field: &Field| field.path.0.len() > 2;
        for group in fields.chunk_by(|a, b| is_cell(a) && is_cell(b) && name(a) == name(b)) {
            match (&group[0].old, &group[0].new) {
                (None, _) => rows.new.push(&group[0]),
                (_, None) => rows.removed.push(&group[0]),
                _ => rows.changed.push(group),
            }
        }
        rows
    }
}

impl std::fmt::Display for Rows<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let all = [
            (self.changed.len(), "changed"),
            (self.new.len(), "new"),
            (self.removed.len(), "removed"),
        ];
        let some = all.into_iter().filter(|(count, _)| *count > 0);
        let parts: Vec<String> =
            some.map(|(n, how)| format!("{} {how}", count_of(n, "row"))).collect();
        f.write_str(&parts.join(", "))
    }
}

/// Returns the device and port that identify the row of `field`.
pub fn name(field: &Field) -> [&str; 2] {
    [0, 1].map(|step| if let Some(Step::Key(key)) = field.path.0.get(step) { &**key } else { "" })
}
