//! The CSV files of a bundle.

use super::{ADDRESSES, CABLES, Side};
use crate::support::base::text::split_at_byte;

/// A CSV file of a bundle.
#[derive(Clone, Copy)]
pub(in crate::compare) enum List {
    Addresses,
    Cables,
    Flows,
    Images,
    Nics,
    Parts,
    Ports,
}

/// The rows of a list. They can be too large to keep, so a bundle reads them when it is asked.
#[derive(PartialEq)]
pub(in crate::compare) struct Listing(String);

impl Side<'_> {
    /// A list that the bundle lacks has no rows.
    pub(in crate::compare) fn list(&self, list: List) -> Listing {
        let path = match list {
            List::Addresses => ADDRESSES,
            List::Cables => CABLES,
            List::Flows => "network/flows.csv",
            List::Images => "images.csv",
            List::Nics => "hosts/nics.csv",
            List::Parts => "network/bom.csv",
            List::Ports => "network/ports.csv",
        };
        Listing(self.read(path).unwrap_or_default())
    }
}

impl Listing {
    /// The cells of the named columns in each row. A missing column yields empty strings.
    pub fn columns<const N: usize>(
        &self,
        names: [&'static str; N],
    ) -> impl Iterator<Item = [&str; N]> {
        columns(&self.0, names)
    }

    pub(super) fn has_column(&self, name: &str) -> bool {
        column_indices(self.0.lines().next().unwrap_or(""), [name]) != [usize::MAX]
    }
}

/// Returns the cells of a line at `indices`. `cells` is a reusable buffer.
pub(in crate::compare) fn select<'a, const N: usize>(
    line: &'a str,
    indices: [usize; N],
    cells: &mut Vec<&'a str>,
) -> [&'a str; N] {
    let mut rest = line;
    cells.clear();
    while let Some((cell, after)) = split_at_byte(rest, b',') {
        cells.push(cell);
        rest = after;
    }
    cells.push(rest);
    indices.map(|index| cells.get(index).copied().unwrap_or(""))
}

/// The index of each named column in the header, or `usize::MAX` if it is missing.
pub(in crate::compare) fn column_indices<const N: usize>(
    header: &str,
    names: [&str; N],
) -> [usize; N] {
    let header: Vec<&str> = header.trim_start_matches('\u{feff}').split(',').collect();
    names.map(|name| header.iter().position(|column| *column == name).unwrap_or(usize::MAX))
}

/// Like [`Listing::columns`], for a string that is being compared.
pub(in crate::compare) fn columns<'a, const N: usize>(
    text: &'a str,
    names: [&'static str; N],
) -> impl Iterator<Item = [&'a str; N]> {
    let mut lines = text.lines();
    let indices = column_indices(lines.next().unwrap_or(""), names);
    let mut cells = Vec::new();
    lines.map(move |line| select(line, indices, &mut cells))
}
