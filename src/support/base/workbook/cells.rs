//! Writes the cells of a sheet as they are shown.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Cursor;

use calamine::{Data, Dimensions, Reader as _, Xlsx, XlsxError};
use zip::ZipArchive;

use super::NO_RESULT;
use super::formats::Format;
use crate::support::base::limits::{Kind, MOST_CELLS, TOO_MANY_CELLS};

const MAX_BYTES: usize = Kind::Table.bytes() as usize;

/// A small file can unpack to gigabytes, so the limit also applies to its contents.
pub(super) fn open(bytes: &[u8]) -> Result<Xlsx<Cursor<&[u8]>>, String> {
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(|error| invalid(error.into()))?;
    let mut unpacked: u64 = 0;
    for index in 0..archive.len() {
        let entry = archive.by_index_raw(index).map_err(|error| invalid(error.into()))?;
        unpacked = unpacked.saturating_add(entry.size());
    }

    if unpacked > Kind::Table.bytes() {
        return Err(format!("the unpacked workbook {}", Kind::Table.refusal()));
    }
    Xlsx::new(Cursor::new(bytes)).map_err(invalid)
}

fn invalid(error: XlsxError) -> String {
    format!("not a readable .xlsx workbook: {error}")
}

/// The text of each cell that shows one, by its row and column.
type Cells = BTreeMap<(u32, u32), String>;

pub(super) fn to_csv(workbook: &mut Xlsx<Cursor<&[u8]>>, sheet: &str) -> Result<String, String> {
    let mut cells = shown_cells(workbook, sheet)?;
    let merged = workbook.merge_cells_by_sheet_name(sheet).map_err(invalid)?;
    repeat_down(&merged, &mut cells).map_err(|reason| format!("sheet `{sheet}` {reason}"))?;

    let (mut csv, mut last) = (String::new(), (0, 0));
    for (position @ (row, column), text) in cells {
        if csv.len() + row as usize + column as usize > MAX_BYTES {
            return Err(too_long(sheet));
        }
        csv += &"\n".repeat((row - last.0) as usize);
        csv += &",".repeat((column - if row == last.0 { last.1 } else { 0 }) as usize);
        csv += &match text.contains([';', '|', '\t']) {
            true => format!("\"{}\"", text.replace('"', "\"\"")),
            false => crate::support::base::escape::cell(&text).to_string(),
        };
        last = position;
    }
    Ok(csv + "\n")
}

fn too_long(sheet: &str) -> String {
    format!("sheet `{sheet}` {}", Kind::Table.refusal())
}

fn shown_cells(workbook: &mut Xlsx<Cursor<&[u8]>>, sheet: &str) -> Result<Cells, String> {
    let (formulas, is_1904) = (formulas(workbook, sheet)?, workbook.has_1904_epoch());
    let mut reader = workbook.worksheet_cells_reader(sheet).map_err(invalid)?;
    let styles = reader.styles().iter();
    let formats = Vec::from_iter(styles.map(|style| Format::of(style.number_format.as_ref())));

    let (mut cells, mut bytes) = (Cells::new(), 0);
    while let Some((cell, style)) = reader.next_cell_with_style_id().map_err(invalid)? {
        let position = cell.get_position();
        let format = formats.get(style).unwrap_or(&Format::Stored);
        let shown = match Data::from(cell.get_value().clone()) {
            Data::Empty if formulas.contains(&position) => Err(NO_RESULT),
            Data::Float(number) => format.text(number, is_1904),
            Data::Int(number) => format.text(number as f64, is_1904),
            Data::DateTime(date) => format.text(date.as_f64(), is_1904),
            Data::Bool(value) => Ok(value.to_string().to_uppercase()),
            value => Ok(value.to_string().replace(['\n', '\r'], " ")),
        };
        let text = shown.unwrap_or_else(|marker| format!("{marker}{}", cell_name(position)));
        if text.is_empty() {
            continue;
        }

        // Many cells can share one long string of the file.
        bytes += text.len();
        if bytes > MAX_BYTES {
            return Err(too_long(sheet));
        }
        if cells.insert(position, text).is_some() {
            return Err(format!("sheet `{sheet}` is damaged, because it has a cell twice"));
        }
    }
    Ok(cells)
}

/// A merged cell counts in each of its rows. The file has its value only in the first.
fn repeat_down(merged: &[Dimensions], cells: &mut Cells) -> Result<(), String> {
    // A row without a value of its own only makes the row above it taller.
    let used_rows = BTreeSet::from_iter(cells.keys().map(|(row, _)| *row));

    let (mut count, mut bytes) = (cells.len(), 0_usize);
    for Dimensions { start, end } in merged {
        let Some(text) = cells.get(start).cloned() else { continue };
        let rows = Vec::from_iter(used_rows.range(start.0..=end.0.max(start.0)).skip(1).copied());

        count += rows.len();
        bytes = bytes.saturating_add(text.len().saturating_mul(rows.len()));
        if count > MOST_CELLS {
            return Err(TOO_MANY_CELLS.into());
        }
        if bytes > MAX_BYTES {
            return Err(Kind::Table.refusal());
        }

        for row in rows {
            cells.insert((row, start.1), text.clone());
        }
    }
    Ok(())
}

/// The positions of the cells that have a formula. This first pass also counts the cells.
fn formulas(
    workbook: &mut Xlsx<Cursor<&[u8]>>,
    sheet: &str,
) -> Result<BTreeSet<(u32, u32)>, String> {
    let mut cells = workbook.worksheet_cells_reader(sheet).map_err(invalid)?;
    let (mut all, mut count) = (BTreeSet::new(), 0);
    while let Some(cell) = cells.next_formula().map_err(invalid)? {
        count += 1;
        if count > MOST_CELLS {
            return Err(format!("sheet `{sheet}` {TOO_MANY_CELLS}"));
        }
        all.extend((!cell.get_value().is_empty()).then(|| cell.get_position()));
    }
    Ok(all)
}

/// Such as `AB12`.
fn cell_name((row, column): (u32, u32)) -> String {
    let digits = std::iter::successors(Some(column), |rest| (rest / 26).checked_sub(1));
    let letters = Vec::from_iter(digits.map(|rest| char::from(b'A' + (rest % 26) as u8)));
    format!("{}{}", String::from_iter(letters.iter().rev()), u64::from(row) + 1)
}
