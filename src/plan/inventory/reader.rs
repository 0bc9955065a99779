//! Parses an inventory in any supported format into entries.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::LazyLock;

use regex::Regex;

use super::columns::{self, Column, HEADER_SEARCH_ROWS, HOST_COLUMNS};
use super::{File, ansible};
use crate::language::design::{Design, NetworkId, RowFault};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::sheet::{self, Cell, Place, Row, RowReader};
use crate::support::base::{FileId, Span};

/// A parsed inventory.
pub struct Inventory {
    pub entries: Vec<Entry>,
    /// The column or variable names.
    pub header: Vec<String>,
}

/// The inventory data for one host.
pub struct Entry {
    pub cells: BTreeMap<Column, Cell>,
    /// The addresses from columns that are named after a network.
    pub networks: Vec<(NetworkId, Cell)>,
    /// The gateway and the VLAN of the row's address, which must agree with its rail.
    pub facts: [Option<Cell>; 2],
    pub at: Span,
}

/// Reads an inventory. The format is detected from the file name and contents.
pub fn read(design: &Design, file: &File) -> Result<Inventory, RowFault> {
    let (header, rows) = match ansible::read(file) {
        Some(parsed) => parsed?,
        None => table(design, file)?,
    };
    let layout = Layout::from_header(design, &header);
    layout.unread_addresses(design, &header, &rows).map_or(Ok(()), Err)?;
    let entries: Vec<Entry> = rows.iter().map(|row| layout.entry(row)).collect();
    let cells = entries
        .iter()
        .flat_map(|entry| entry.cells.values().chain(entry.networks.iter().map(|(_, cell)| cell)));
    file.show(cells.map(|cell| cell.at).collect());
    Ok(Inventory { entries, header })
}

/// The columns that describe a host if no design has racks for it.
pub(super) fn listed_columns(design: &Design, header: &[String]) -> Vec<usize> {
    let mut listed = Vec::new();
    for (column, indices) in Layout::from_header(design, header).columns {
        if !matches!(column, Column::Rack | Column::Position) {
            listed.extend(indices);
        }
    }
    listed
}

/// Whether a row names two columns of an inventory, which one of a cover sheet hardly does.
pub(super) fn is_header(design: &Design, row: &Row) -> bool {
    let layout = Layout::from_header(design, &row.keys());
    layout.known_count() > 0 && layout.known_count() + layout.networks.len() > 1
}

/// The header of a table, and the rows below it.
fn table(design: &Design, file: &File) -> Result<(Vec<String>, Vec<Row>), RowFault> {
    let mut rows = file.rows()?;
    let scores = rows
        .iter()
        .take(HEADER_SEARCH_ROWS)
        .map(|row| Layout::from_header(design, &row.keys()).known_count());
    let best =
        scores.enumerate().rev().max_by_key(|(_, known)| *known).filter(|(_, known)| *known > 0);
    let missing = "column for host names, serial numbers or MAC addresses";
    let (head, _) = best.ok_or_else(|| columns::no_header(file, &rows, missing, "name = \"…\""))?;

    let (header, mut rows) = (rows[head].keys(), rows.split_off(head + 1));
    let layout = Layout::from_header(design, &header);
    let hosts = layout.columns.iter().flat_map(|(_, indices)| indices);
    let used = Vec::from_iter(hosts.chain(layout.networks.iter().map(|(_, n)| n)).copied());
    // An error value in the first column would make its row a comment.
    columns::check_formulas(&rows, if used.contains(&0) { &[0] } else { &[] })?;
    rows.retain(|row| !row.cells[0].text.starts_with('#') && row.keys() != header);
    columns::check_formulas(&rows, &used)?;
    columns::check_repeats(&header, &rows, &used)?;
    Ok((header, rows))
}

/// The column layout of an inventory. If several columns map to the same property, each row uses
/// the first non-empty cell.
struct Layout {
    columns: Vec<(Column, Vec<usize>)>,
    networks: Vec<(NetworkId, usize)>,
    facts: [Option<usize>; 2],
}

impl Layout {
    fn from_header(design: &Design, header: &[String]) -> Self {
        let columns = HOST_COLUMNS.iter().map(|(column, field, aliases)| {
            let names = columns::names(design, field, aliases);
            (*column, names.chunks(1).filter_map(|name| columns::find(header, name)).collect())
        });
        let networks = design.networks.with_ids().filter_map(|(id, network)| {
            let aliases = format!("{0} {0}ip {0}address", network.name);
            Some((
                id,
                columns::find(header, &columns::names(design, network.written_name(), &aliases))?,
            ))
        });
        let facts = [["gateway", "gw"], ["vlan", "vlanid"]]
            .map(|names| header.iter().position(|column| names.contains(&&**column)));
        Self { columns: columns.collect(), networks: networks.collect(), facts }
    }

    /// The number of recognized columns, or 0 if none of them identifies a host.
    fn known_count(&self) -> usize {
        let known = self.columns.iter().filter(|(_, indices)| !indices.is_empty());
        let identifies_host = |(column, _): &(Column, _)| {
            matches!(column, Column::Name | Column::Serial | Column::Mac)
        };
        if known.clone().any(identifies_host) { known.count() } else { 0 }
    }

    /// Returns an error if the addresses are in an unrecognized column. Ignoring the column would
    /// assign different addresses to the hosts.
    fn unread_addresses(
        &self,
        design: &Design,
        header: &[String],
        rows: &[Row],
    ) -> Option<RowFault> {
        let has_addresses = self
            .columns
            .iter()
            .any(|(column, indices)| *column == Column::Address && !indices.is_empty());
        if has_addresses
            || !self.networks.is_empty()
            || design.cluster.columns.contains_key("address")
        {
            return None;
        }

        let is_read =
            |index: &usize| self.columns.iter().any(|(_, indices)| indices.contains(index));
        (0..header.len()).filter(|index| !is_read(index)).find_map(|index| {
            let cells: Vec<&Cell> = rows
                .iter()
                .filter_map(|row| row.get(index))
                .filter(|cell| ip(cell).is_ok())
                .collect();

            // A gateway or netmask column has the same value in every row.
            let first = cells.first()?;
            if rows.len() != 1 && cells.iter().all(|cell| cell.text == first.text) {
                return None;
            }

            let help = format!(
                "set `cluster {{ columns = {{ address = \"{}\" }} }}`, or set `address = \"\"` if \
                these are not host addresses",
                header[index]
            );
            Some(RowFault::new(
                first.at,
                format!(
                    "column `{}` contains IP addresses, but its header is not \
                    recognized",
                    header[index]
                ),
                help,
            ))
        })
    }

    fn entry(&self, row: &Row) -> Entry {
        let cells = self.columns.iter().filter_map(|(column, indices)| {
            Some((*column, indices.iter().find_map(|index| row.get(*index))?.clone()))
        });
        let networks =
            self.networks.iter().filter_map(|(id, index)| Some((*id, row.get(*index)?.clone())));
        let facts = self.facts.map(|column| row.get(column).cloned());
        Entry { cells: cells.into_map(), networks: networks.collect(), facts, at: row.at }
    }
}

/// Masks passwords with asterisks, because diagnostics quote rows and can appear in CI logs.
pub fn without_secrets(mut text: String) -> String {
    if !is_secret(&text) {
        return text;
    }
    let mut spans = secret_cells(&text);
    spans.extend(ansible::values(&text).filter(|(name, _)| is_secret(name)).map(|(_, at)| at));
    for Span { start, end, .. } in spans {
        text.replace_range(start as usize..end as usize, &"*".repeat((end - start) as usize));
    }
    text
}

fn is_secret(name: &str) -> bool {
    static MARKER: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new("(?i-u:passw|_pass|pwd|secret|token|kennwort)|密码").expect("a valid pattern")
    });
    MARKER.is_match(name)
}

/// It stores no rows, because the size of the table has not been checked yet.
fn secret_cells(text: &str) -> Vec<Span> {
    let is_name = |key: &String| {
        HOST_COLUMNS.iter().any(|(.., names)| names.split(' ').any(|name| name == key))
    };

    let mut rows = RowReader::new(Place::new(FileId(0), text), sheet::delimiter(text));
    let header = loop {
        match rows.next_row() {
            Some(row) if row.keys().iter().any(is_name) => break row.clone(),
            Some(_) => {}
            None => return Vec::new(),
        }
    };

    let has_secrets = Vec::from_iter(header.cells.iter().map(|column| is_secret(&column.text)));
    let mut spans = Vec::new();
    while let Some(row) = rows.next_row() {
        let cells = row.cells.iter().zip(&has_secrets);
        spans.extend(cells.filter(|(_, is_secret)| **is_secret).map(|(cell, _)| cell.at));
    }
    spans
}

/// Parses an IP address, without its prefix length.
pub(super) fn ip(cell: &Cell) -> Result<IpAddr, RowFault> {
    cell.text.split('/').next().unwrap_or("").parse().map_err(|_| {
        let is_number = cell.text.replace([',', ' '], "").parse::<f64>().is_ok();
        let help = if is_number {
            FORMAT_AS_TEXT_HELP
        } else {
            "write four numbers from 0 to 255 without leading zeros, such as `10.0.0.21`"
        };
        RowFault::new(cell.at, format!("`{}` is not a valid IP address", cell.text), help)
    })
}

pub(super) const FORMAT_AS_TEXT_HELP: &str = "format the column as text and enter the value again, \
    because the spreadsheet converted it to a number";
