//! Reads and edits the CSV table of MAC addresses. Edits preserve every other byte.

use std::collections::BTreeMap;

use crate::support::base::sheet::{self, Row};
use crate::support::base::{FileId, Span};

/// Required columns of the MAC address table.
pub const COLUMNS: [&str; 3] = ["host", "interface", "mac"];

/// MAC addresses by host and interface.
pub type Macs = BTreeMap<(String, String), String>;

/// A parsed table.
pub struct MacTable<'a> {
    text: &'a str,
    /// The header, then the entries.
    rows: Vec<Row>,
    /// The index of each of [`COLUMNS`].
    columns: [usize; 3],
}

impl<'a> MacTable<'a> {
    pub fn parse(text: &'a str) -> Result<Self, String> {
        if let Some(start) = sheet::unclosed_quote(text) {
            return Err(format!(
                "line {}: {}",
                text[..=start].lines().count(),
                sheet::UNCLOSED_QUOTE
            ));
        }
        sheet::check_size(text).map_err(|reason| format!("the table {reason}"))?;
        let mut rows = sheet::rows(FileId(0), text);
        let header = rows.iter().position(|row| row.keys().iter().any(|key| key == COLUMNS[0]));
        rows.drain(..header.unwrap_or(0));
        Ok(Self { text, columns: columns(&rows.first().map(Row::keys).unwrap_or_default())?, rows })
    }

    /// The cells of each entry, and the offset of its row.
    pub fn entries(&self) -> impl Iterator<Item = ([String; 3], usize)> {
        self.rows[1..].iter().map(|row| {
            (
                self.columns.map(|column| row.get(column).cloned().unwrap_or_default().text),
                row.at.start as usize,
            )
        })
    }

    pub fn read_cells(&self) -> Vec<Span> {
        sheet::spans_of(&self.rows, &self.columns)
    }

    /// Returns the table's text with these addresses replaced or appended.
    #[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only `aic build` edits it"))]
    pub fn with(&self, mut macs: Macs) -> String {
        let (mut out, mut copied) = (String::new(), 0);
        for (([host, interface, _], _), row) in self.entries().zip(&self.rows[1..]) {
            if let Some(cell) = row.get(self.columns[2])
                && let Some(mac) = macs.remove(&(host, interface))
            {
                out.extend([&self.text[copied..cell.at.start as usize], &mac]);
                copied = cell.at.end as usize;
            }
        }
        out += &self.text[copied..];
        if !out.ends_with('\n') {
            out.push('\n');
        }
        let delimiter = char::from(sheet::delimiter(self.text)).to_string();
        for ((host, interface), mac) in &macs {
            let mut cells = vec!["".into(); self.rows[0].cells.len()];
            for (column, text) in self.columns.into_iter().zip([host, interface, mac]) {
                cells[column] = crate::support::base::escape::cell(text);
            }
            out += &(cells.join(&*delimiter) + "\n");
        }
        out
    }
}

/// Returns the indices of the required columns.
fn columns(names: &[String]) -> Result<[usize; 3], String> {
    let mut columns = [0; 3];
    for (column, wanted) in columns.iter_mut().zip(COLUMNS) {
        let index = names.iter().position(|name| name == wanted);
        *column = index.ok_or_else(|| format!("column `{wanted}` is missing"))?;
    }
    Ok(columns)
}
