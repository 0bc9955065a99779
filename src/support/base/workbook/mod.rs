//! Converts one sheet of an Excel workbook to CSV. Line numbers equal the sheet's row numbers.

#[cfg(not(target_arch = "wasm32"))]
mod cells;
#[cfg(not(target_arch = "wasm32"))]
mod formats;

// A cell that cannot be read becomes one of these texts, followed by its name. It is an error only
// in a column that is used.
const NO_RESULT: &str = "#NO-RESULT:";
const UNNAMED_CURRENCY: &str = "#UNNAMED-CURRENCY:";
const UNKNOWN_FORMAT: &str = "#UNKNOWN-FORMAT:";

const FORMULA_ERRORS: [&str; 9] =
    ["#N/A", "#REF!", "#VALUE!", "#NAME?", "#DIV/0!", "#NUM!", "#NULL!", "#SPILL!", "#CALC!"];

/// Why a cell has no value, and the remedy.
pub(crate) fn cell_fault(text: &str) -> Option<(String, &'static str)> {
    if FORMULA_ERRORS.contains(&text) {
        let message = format!("the formula of this cell failed with {text}");
        return Some((message, "correct the formula, or clear the cell"));
    }

    let (marker, cell) = text.split_at(text.starts_with('#').then(|| text.find(':'))?? + 1);
    Some(match marker {
        NO_RESULT => (
            format!("the formula of cell {cell} has no stored result"),
            "open the workbook in a spreadsheet program and save it",
        ),
        UNNAMED_CURRENCY => (
            format!("cell {cell} shows the currency of whoever opens the workbook"),
            "choose a currency symbol in the cell's format, or format it as a number",
        ),
        UNKNOWN_FORMAT => (
            format!("aic cannot tell what cell {cell} shows in its number format"),
            "format the cell as text or as a number",
        ),
        _ => return None,
    })
}

/// Adds to the path of a workbook the only sheet that has a table. `read` loads a path. Other
/// paths stay as they are, and so does one without any such sheet.
pub(crate) fn with_sheet(
    path: &str,
    read: impl Fn(&str) -> Option<String>,
    mut has_table: impl FnMut(&str) -> bool,
) -> Result<String, String> {
    if !path.to_ascii_lowercase().ends_with(".xlsx") {
        return Ok(path.into());
    }

    let listed = read(&format!("{path}#")).unwrap_or_default();
    let names = Vec::from_iter(listed.lines());
    if names.len() < 2 {
        return Ok(path.into());
    }

    let mut tables = names.clone();
    tables.retain(|name| read(&format!("{path}#{name}")).is_some_and(|text| has_table(&text)));
    match tables[..] {
        [only] if only != names[0] => Ok(format!("{path}#{only}")),
        [first, _, ..] => Err(format!(
            "several sheets of {path} have the table's columns: `{}`; name each that counts, as in \
            `{path}#{first}`",
            tables.join("`, `")
        )),
        _ => Ok(path.into()),
    }
}

/// Splits `hosts.xlsx#Servers` into the file and the sheet name.
pub fn split(path: &str) -> (&str, Option<&str>) {
    match path.to_ascii_lowercase().find(".xlsx#") {
        Some(index) => (&path[..index + 5], Some(&path[index + 6..])),
        None => (path, None),
    }
}

#[cfg(target_arch = "wasm32")]
pub fn to_csv(_: &[u8], _: Option<&str>) -> Result<Vec<u8>, String> {
    Err("the playground cannot read workbooks; save the sheet as CSV".into())
}

/// Converts the named sheet, or the first visible sheet. For an empty name, this lists the visible
/// sheets instead.
#[cfg(not(target_arch = "wasm32"))]
pub fn to_csv(bytes: &[u8], sheet: Option<&str>) -> Result<Vec<u8>, String> {
    use calamine::{Reader, SheetVisible};

    let mut workbook = cells::open(bytes)?;
    let sheets = workbook.sheets_metadata().iter();
    let mut visible = sheets.clone().filter(|known| known.visible == SheetVisible::Visible);
    let found = match sheet {
        Some("") => return Ok(String::from_iter(visible.map(|it| it.name.clone() + "\n")).into()),
        Some(name) => sheets.clone().find(|known| known.name == name),
        None => visible.next(),
    };

    let Some(name) = found.map(|known| known.name.clone()) else {
        let names = workbook.sheet_names().join(", ");
        return Err(format!("no such sheet; the workbook has {names}"));
    };
    cells::to_csv(&mut workbook, &name).map(String::into_bytes)
}

/// The names of the sheets. The first is the one that a path without `#` selects.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn sheets(bytes: &[u8]) -> Vec<String> {
    use calamine::{Reader, SheetVisible};

    let Ok(workbook) = cells::open(bytes) else { return Vec::new() };
    let mut names = workbook.sheet_names();
    let sheets = workbook.sheets_metadata();
    if let Some(first) = sheets.iter().position(|sheet| sheet.visible == SheetVisible::Visible) {
        names[..=first].rotate_right(1);
    }
    names
}
