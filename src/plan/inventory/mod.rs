//! Reads the host inventories and cable lists of an existing cluster, and adds their data to the
//! design that references them.

mod ansible;
mod cables;
mod columns;
mod hosts;
mod ports;
mod reader;

use std::sync::Arc;

use crate::language::design::{Design, FabricId, RowFault};
use crate::support::base::sheet::{self, Row};
use crate::support::base::{FileId, Missing, Span, workbook};
use std::cell::RefCell;
use std::collections::BTreeMap;

pub(crate) use cables::ListedCable;
pub use reader::without_secrets;

/// Loads a project file.
type Include<'a> = &'a dyn Fn(&str) -> Result<(FileId, Arc<str>), Missing>;

/// The cells that were read, for each table. Diagnostics may show only these cells.
pub(crate) type ReadCells = RefCell<BTreeMap<FileId, Vec<Span>>>;

/// Like [`read`], and records the cells that were read.
pub(crate) fn read_tables(design: &mut Design, include: Include, read_cells: &ReadCells) {
    design.lists.inventory.extend(columns::check_keys(design));
    read_inventories(design, include, read_cells);
    design.label_hosts_on_demand();

    // Several fabrics can share one list, which is read once.
    let mut lists: BTreeMap<String, Vec<FabricId>> = BTreeMap::new();
    for (id, fabric) in design.fabrics.with_ids() {
        fabric.cabling.iter().for_each(|path| lists.entry(path.clone()).or_default().push(id));
    }
    for (path, ids) in lists {
        let mut errors = Vec::new();
        let at = design.fabrics[ids[0]].at.field("cabling");
        let path = with_sheet(include, &path, at, |rows| cables::has_header(design, rows));
        let read = |path: String| {
            cables::read(design, &ids, &open(include, read_cells, &path, at)?, &mut errors)
        };
        match path.and_then(read) {
            Ok(rows) => ids.iter().zip(rows).for_each(|(id, rows)| design.fabrics[*id].rows = rows),
            Err(error) => errors.push(error),
        }
        design.lists.cabling.extend(errors);
    }
}

fn read_inventories(design: &mut Design, include: Include, read_cells: &ReadCells) {
    let at = design.cluster.at.field("inventory");
    let has_hosts = |rows: &[Row]| {
        rows.iter().any(|row| reader::is_header(design, row)) && !cables::has_header(design, rows)
    };
    let read = |path: &String| {
        let path = with_sheet(include, path, at, has_hosts)?;
        reader::read(design, &open(include, read_cells, &path, at)?)
    };
    match design.cluster.inventory.iter().map(read).collect::<Result<Vec<_>, _>>() {
        Ok(lists) if lists.is_empty() => {}
        Ok(lists) => hosts::apply_inventories(design, &lists),
        Err(error) => design.lists.inventory.push(error),
    }
}

/// A host in an inventory.
#[derive(Clone, Debug)]
pub(crate) struct ListedHost {
    pub name: String,
    /// The address, BMC address, MAC address and serial number. Unknown values are empty.
    pub details: [String; 4],
}

/// The contents of a table.
pub(crate) enum Listed {
    Hosts(Vec<ListedHost>),
    Cables(Vec<ListedCable>),
}

/// Reads an inventory or a cable list that no design references. Adds the headers of the other
/// columns to `skipped`.
pub(crate) fn read_list(
    path: &str,
    id: FileId,
    text: &str,
    skipped: &mut Vec<String>,
) -> Result<Listed, RowFault> {
    use columns::Column;
    let (design, read_cells) = (Design::default(), ReadCells::default());
    let named_at = Span { file: id, start: 0, end: 0 };
    let file = File { path, id, read_cells: &read_cells, text: text.into(), named_at };
    if let Some(cables) = cables::read_all(&design, &file, skipped) {
        return cables.map(Listed::Cables);
    }
    let host = |entry: &reader::Entry| {
        let name = entry.cells.get(&Column::Name)?;
        hosts::unmatched_name(entry)?;

        let details = [Column::Address, Column::Bmc, Column::Mac, Column::Serial].map(|column| {
            entry.cells.get(&column).map(|cell| cell.text.clone()).unwrap_or_default()
        });
        Some(ListedHost { name: name.text.clone(), details })
    };

    let inventory = reader::read(&design, &file)?;
    let rows = file.first_rows(columns::HEADER_SEARCH_ROWS).unwrap_or_default();
    if let Some(header) = rows.iter().find(|row| row.keys() == inventory.header) {
        *skipped =
            columns::other_headers(header, &reader::listed_columns(&design, &inventory.header));
    }
    Ok(Listed::Hosts(inventory.entries.iter().filter_map(host).collect()))
}

/// An inventory or cable list file.
struct File<'a> {
    path: &'a str,
    id: FileId,
    read_cells: &'a ReadCells,
    text: Arc<str>,
    /// The span of the field that references the file.
    named_at: Span,
}

fn with_sheet(
    include: Include,
    path: &str,
    at: Span,
    has_header: impl Fn(&[Row]) -> bool,
) -> Result<String, RowFault> {
    let read = |path: &str| include(path).ok().map(|(_, text)| text.to_string());
    let has_table =
        |text: &str| has_header(&sheet::first_rows(FileId(0), text, columns::HEADER_SEARCH_ROWS));
    let help = "an `inventory` can be a list of sheets; copy the rows of a cable list to one sheet";
    workbook::with_sheet(path, read, has_table).map_err(|message| RowFault::new(at, message, help))
}

fn open<'a>(
    include: Include,
    read_cells: &'a ReadCells,
    path: &'a str,
    named_at: Span,
) -> Result<File<'a>, RowFault> {
    if [".xls", ".ods", ".numbers"].iter().any(|end| path.ends_with(end)) {
        return Err(RowFault::new(
            named_at,
            format!("{path} is a spreadsheet workbook, which aic cannot read"),
            "save the sheet as CSV UTF-8",
        ));
    }
    let (id, text) = include(path).map_err(|missing| {
        let help = if missing.absent {
            missing.help()
        } else {
            "save the file as CSV UTF-8, and split it if it is too large"
        };
        RowFault::new(named_at, missing.why, help)
    })?;
    Ok(File { path, id, read_cells, text, named_at })
}

impl File<'_> {
    /// Parses the file as a table. No cell is shown in diagnostics until [`File::show`] is called.
    fn rows(&self) -> Result<Vec<Row>, RowFault> {
        sheet::check_size(&self.text).map_err(|reason| self.too_large(reason))?;
        self.first_rows(usize::MAX)
    }

    fn first_rows(&self, limit: usize) -> Result<Vec<Row>, RowFault> {
        self.show(Vec::new());
        sheet::check_rows(&self.text).map_err(|reason| self.too_large(reason))?;

        let Some(start) = sheet::unclosed_quote(&self.text).map(|start| start as u32) else {
            return Ok(sheet::first_rows(self.id, &self.text, limit));
        };
        Err(RowFault::new(
            Span { file: self.id, start, end: start + 1 },
            sheet::UNCLOSED_QUOTE.to_owned(),
            sheet::CLOSE_QUOTE,
        ))
    }

    fn too_large(&self, reason: &str) -> RowFault {
        RowFault::new(self.named_at, format!("{} {reason}", self.path), "split the table")
    }

    fn show(&self, cells: Vec<Span>) {
        self.read_cells.borrow_mut().insert(self.id, cells);
    }
}
