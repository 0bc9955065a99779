//! Reads the buyer's price list, and finds the row of each part.

use std::path::Path;

use super::currency::Currency;
use super::heading::{self, Heading, price_columns};
use super::money::Written;
use super::offer::{Offer, Part};
use crate::support::base::compact::set_of;
use crate::support::base::names::{count_of, some_of};
use crate::support::base::sheet::{self, Cell, Row};
use crate::support::base::{FileId, Rational, workbook};
use crate::support::disk;

/// The columns of bom.csv that select parts, as [`sheet::key`] writes them.
pub(super) const SELECTORS: [&str; 7] =
    ["class", "model", "medium", "lengthm", "side", "part", "base"];
const LENGTH: usize = 3;

const CURRENCY_COLUMNS: [&str; 5] = ["currency", "ccy", "währung", "币种", "货币"];

/// The columns that say what a price is for.
const UNIT_COLUMNS: [&str; 9] =
    ["unit", "uom", "per", "basis", "period", "billing", "einheit", "unité", "单位"];

pub(super) struct PriceList {
    /// The file's name, without its directory.
    pub name: String,
    /// Empty if the list names none.
    pub currency: String,
    entries: Vec<Entry>,
}

struct Entry {
    line: usize,
    /// An empty cell matches any value.
    selectors: [String; 7],
    price: Rational,
}

/// The text of a list, for the lines in its errors.
struct Source<'a> {
    name: &'a str,
    line_starts: Vec<usize>,
    /// A spreadsheet separates cells with semicolons if its decimal mark is the comma.
    has_semicolons: bool,
}

impl Source<'_> {
    fn line_at(&self, offset: usize) -> usize {
        self.line_starts.partition_point(|start| *start <= offset) + 1
    }

    fn line(&self, row: &Row) -> usize {
        self.line_at(row.at.start as usize)
    }

    fn error(&self, row: &Row, problem: &str) -> String {
        format!("{}:{}: {problem}", self.name, self.line(row))
    }
}

impl PriceList {
    pub fn read(path: &Path) -> Result<Self, String> {
        let shown = path.display().to_string();
        if [".ods", ".xls", ".numbers"].iter().any(|end| shown.to_lowercase().ends_with(end)) {
            return Err(format!("{shown}: aic cannot read this format; save it as .xlsx or CSV"));
        }

        let file = Path::new(workbook::split(&shown).0);
        let bytes = disk::read_bytes(file, crate::support::base::limits::Kind::Table)
            .map_err(|error| format!("{shown}: {error}"))?;
        let decode =
            |path: &str| crate::support::base::text::decode_file(path, &bytes).map(|it| it.0);
        let has_prices =
            |text: &str| sheet::first_rows(FileId::default(), text, 50).iter().any(is_header);
        let shown = workbook::with_sheet(&shown, |path| decode(path).ok(), has_prices)?;
        let text = decode(&shown).map_err(|error| format!("{shown}: {error}"))?;

        sheet::check_size(&text).map_err(|reason| format!("{shown} {reason}"))?;

        let has_semicolons = text.lines().take(20).any(|line| line.contains(';'));
        let line_starts = text.match_indices('\n').map(|(offset, _)| offset + 1).collect();
        let source = Source { name: &shown, line_starts, has_semicolons };
        if let Some(offset) = sheet::unclosed_quote(&text) {
            return Err(format!("{shown}:{}: {}", source.line_at(offset), sheet::UNCLOSED_QUOTE));
        }

        let (currency, entries) = entries(&source, &sheet::rows(FileId::default(), &text))?;
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Self { name, currency, entries })
    }

    /// The lines that match a part, and their price. It is an error if they disagree.
    pub fn find(&self, part: &Part) -> Result<(Vec<usize>, Option<Rational>), String> {
        let selectors = part.selectors.each_ref().map(|value| value.to_lowercase());
        let matches = |entry: &&Entry| {
            entry
                .selectors
                .iter()
                .zip(&selectors)
                .all(|(cell, value)| cell.is_empty() || cell == value)
        };
        let found = Vec::from_iter(self.entries.iter().filter(matches));

        if let Some(other) = found.iter().find(|entry| entry.price != found[0].price) {
            return Err(format!(
                "{}: lines {} and {} give different prices to the {} `{}`; delete one, or fill in \
                a column that tells them apart, such as `base` or `length_m`",
                self.name, found[0].line, other.line, part.selectors[0], part.selectors[1]
            ));
        }
        Ok((found.iter().map(|entry| entry.line).collect(), found.first().map(|entry| entry.price)))
    }

    /// The rows that match nothing, and those that repeat another.
    pub fn remarks(&self, offers: &[Offer]) -> Vec<String> {
        let parts = || offers.iter().flat_map(|offer| &offer.parts);
        let used = set_of(parts().flat_map(|part| &part.lines));
        let repeated =
            set_of(parts().filter(|part| part.lines.len() > 1).flat_map(|part| &part.lines));

        let unused = self.entries.iter().filter(|entry| !used.contains(&entry.line));
        let (inside, unmatched): (Vec<&Entry>, Vec<&Entry>) =
            unused.partition(|entry| ["gpu", "nic"].contains(&&*entry.selectors[0]));
        let lines = |entries: Vec<&Entry>| Vec::from_iter(entries.iter().map(|entry| entry.line));

        let mut remarks = Vec::new();
        for (lines, problem) in [
            (lines(unmatched), "matching no part"),
            (
                lines(inside),
                "for GPUs or NICs, which are not added, because the servers include them",
            ),
            (
                repeated.into_iter().copied().collect(),
                "giving a part the same price as another row",
            ),
        ] {
            let numbers = Vec::from_iter(lines.iter().map(usize::to_string));
            let noun = if lines.len() == 1 { "line" } else { "lines" };
            if !lines.is_empty() {
                let rows = count_of(lines.len(), "row");
                remarks.push(format!(
                    "{} has {rows} {problem}: {noun} {}",
                    self.name,
                    some_of(&numbers)
                ));
            }
        }
        remarks
    }
}

fn is_header(row: &Row) -> bool {
    row.keys().iter().any(|key| SELECTORS.contains(&&**key)) && !price_columns(row).is_empty()
}

/// The currency and the rows that have a price.
fn entries(source: &Source, rows: &[Row]) -> Result<(String, Vec<Entry>), String> {
    let Some(position) = rows.iter().position(is_header) else {
        return Err(format!(
            "{} has no header with a price and a part; copy the rows of bom.csv, and add a column \
            such as `price_usd`",
            source.name
        ));
    };

    let (header, keys) = (&rows[position], rows[position].keys());
    let [price] = price_columns(header)[..] else {
        return Err(source.error(header, "the list has several columns of prices; keep one"));
    };
    let title = &header.cells[price].text;
    let heading = Heading::parse(title).map_err(|problem| source.error(header, &problem))?;
    let columns = SELECTORS.map(|name| keys.iter().position(|key| key == name));

    let mut priced = Vec::new();
    for row in &rows[position + 1..] {
        if (keys.len()..row.cells.len()).any(|column| row.get(column).is_some()) {
            let problem = "the row has more cells than the header; quote a price that has a comma";
            return Err(source.error(row, problem));
        }

        let is_total = row.cells.iter().take(2).any(|cell| sheet::is_total(&cell.text));
        let Some(Cell { text, .. }) = row.get(price) else { continue };
        let is_header = text == title || heading::starts_with_price(&sheet::key(text));
        if is_total || is_header || is_remark(text) {
            continue;
        }

        match Written::parse(text) {
            Ok(written) if written.factor == 1 || heading.factor == 1 => {
                priced.push((row, written))
            }
            Err(Some(unit)) => {
                let problem = format!(
                    "`{text}` is not a price, because of `{unit}`; write the purchase price of \
                    one part"
                );
                return Err(source.error(row, &problem));
            }
            _ => return Err(not_a_price(source, row, price)),
        }
    }

    check_units(source, &keys, &priced)?;

    // Under any other heading, a column of currencies is known by its cells.
    let has_currencies = |column: &usize| {
        let mut cells = priced.iter().map(|(row, _)| row.get(*column));
        !columns.contains(&Some(*column))
            && cells.all(|cell| cell.is_some_and(|cell| Currency::of_word(&cell.text).is_some()))
    };
    let of_rows = keys.iter().position(|key| CURRENCY_COLUMNS.contains(&&**key));
    let of_rows = of_rows.or_else(|| (0..keys.len()).find(has_currencies));
    let currency = currency(source, heading.currency, of_rows, &priced)?;
    let mark = decimal_mark(source, &priced, price, currency.as_ref())?;

    let mut entries = Vec::new();
    for (row, written) in &priced {
        let price = written.value(mark).ok_or_else(|| not_a_price(source, row, price))?;
        entries.push(Entry {
            line: source.line(row),
            selectors: selectors(source, row, columns)?,
            price: price * heading.factor,
        });
    }
    Ok((currency.map(|currency| currency.text).unwrap_or_default(), entries))
}

/// Refuses a price per month, per metre or per hundred.
fn check_units(source: &Source, keys: &[String], priced: &[(&Row, Written)]) -> Result<(), String> {
    let column = keys.iter().position(|key| UNIT_COLUMNS.contains(&&**key));
    for (row, _) in priced {
        if let Some(unit) = row.get(column) {
            Heading::parse(&unit.text).map_err(|problem| source.error(row, &problem))?;
        }
    }
    Ok(())
}

/// Whether a cell has words such as "on request", and not a number or the error of a formula.
fn is_remark(text: &str) -> bool {
    !text.contains(char::is_numeric) && !text.starts_with(['#', '='])
}

fn not_a_price(source: &Source, row: &Row, column: usize) -> String {
    let text = &row.cells[column].text;
    if let Some((problem, remedy)) = workbook::cell_fault(text) {
        return source.error(row, &format!("{problem}; {remedy}"));
    }
    source.error(row, &format!("`{text}` is not a price; write a number such as 1500 or 1500.50"))
}

fn selectors(
    source: &Source,
    row: &Row,
    columns: [Option<usize>; 7],
) -> Result<[String; 7], String> {
    let text = |column| row.get(column).map_or("", |cell| cell.text.trim_start_matches('\''));
    let mut selectors = columns.map(|column| text(column).to_lowercase());
    if selectors.iter().all(String::is_empty) {
        return Err(source.error(row, "the row has a price, but names no part"));
    }

    let length = &mut selectors[LENGTH];
    if !length.is_empty() {
        let metres = sheet::decimal(length.trim_end_matches([' ', 'm']));
        *length = metres
            .ok_or_else(|| source.error(row, &format!("`{length}` is not a length")))?
            .to_string();
    }
    Ok(selectors)
}

/// A spreadsheet writes all numbers of a column with the same mark.
fn decimal_mark(
    source: &Source,
    priced: &[(&Row, Written)],
    column: usize,
    currency: Option<&Currency>,
) -> Result<char, String> {
    let is_proven = priced.iter().any(|(_, price)| price.decimal_mark().is_some());
    let of_list = if source.has_semicolons { None } else { currency };
    let mark_of = |price: &Written| match is_proven || !price.is_ambiguous() {
        true => price.decimal_mark(),
        false => price.mark_by_currency(of_list),
    };

    let mut proofs = priced.iter().filter_map(|(row, price)| Some((*row, mark_of(price)?)));
    let Some((first, mark)) = proofs.next() else {
        let Some((row, _)) = priced.iter().find(|(_, price)| price.is_ambiguous()) else {
            return Ok('.');
        };
        let problem = format!(
            "the mark in `{}` can separate thousands or decimals, and no other price tells which; \
            save the prices without separators for thousands, or with two decimals",
            row.cells[column].text
        );
        return Err(source.error(row, &problem));
    };

    match proofs.find(|(_, other)| *other != mark) {
        Some((row, other)) => Err(source.error(
            row,
            &format!(
                "this price has the decimal mark `{other}`, but line {} has `{mark}`",
                source.line(first)
            ),
        )),
        None => Ok(mark),
    }
}

/// The one currency of the heading, the column of currencies and the prices.
fn currency(
    source: &Source,
    of_heading: Option<Currency>,
    column: Option<usize>,
    priced: &[(&Row, Written)],
) -> Result<Option<Currency>, String> {
    let mut known = of_heading;
    for (row, price) in priced {
        let mut named = Vec::from_iter(price.currency.clone());
        if let Some(Cell { text, .. }) = row.get(column) {
            let stated = Currency::of_word(text).or_else(|| Currency::parse(text));
            named.push(stated.ok_or_else(|| {
                source
                    .error(row, &format!("`{text}` is not a currency; write its code, such as USD"))
            })?);
        }

        for next in named {
            let list = known.as_ref().unwrap_or(&next);
            let problem = format!(
                "this price is in {}, but the list is in {}; convert it",
                next.text, list.text
            );
            known = Some(list.and(&next).ok_or_else(|| source.error(row, &problem))?);
        }
    }
    Ok(known)
}
