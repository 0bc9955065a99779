//! Parses tables exported by spreadsheets and other tools. Accepts various delimiters, titles above
//! the header, empty rows and padded cells. Each cell records its span.

use super::limits::{
    LONGEST_ROW, MOST_CELLS, MOST_ROWS, TOO_LONG_ROW, TOO_MANY_CELLS, TOO_MANY_ROWS,
};
use super::{FileId, Span};

/// A table cell.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cell {
    /// The trimmed content.
    pub text: String,
    /// The span of the content.
    pub at: Span,
}

/// A row that is not empty.
#[derive(Clone, Debug)]
pub struct Row {
    /// The cells, in column order.
    pub cells: Vec<Cell>,
    /// The span of the whole row.
    pub at: Span,
}

/// Common placeholders for an unknown value.
const BLANKS: [&str; 10] = ["", "-", "—", "–", "?", "n/a", "#n/a", "tbd", "none", "无"];
const LONGEST_BLANK: usize = 4;

impl Row {
    /// Returns the cell in `column`, unless it is empty or a placeholder.
    pub fn get(&self, column: impl Into<Option<usize>>) -> Option<&Cell> {
        let cell = self.cells.get(column.into()?)?;
        let is_blank = cell.text.len() <= LONGEST_BLANK
            && BLANKS.iter().any(|blank| cell.text.eq_ignore_ascii_case(blank));
        (!is_blank).then_some(cell)
    }

    /// Returns the cells as normalized column names.
    pub fn keys(&self) -> Vec<String> {
        self.cells.iter().map(|cell| key(&cell.text)).collect()
    }
}

/// Normalizes a column name by removing case and punctuation: `IP-Address` becomes `ipaddress`.
pub fn key(name: &str) -> String {
    if name.is_ascii() {
        let mut out = name.to_ascii_lowercase();
        out.retain(|ch| ch.is_ascii_alphanumeric());
        return out;
    }
    name.chars().filter(|ch| ch.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Whether a cell has the label of a spreadsheet's summary row.
pub(crate) fn is_total(label: &str) -> bool {
    ["total", "totals", "sum", "summe", "合计", "总计"].contains(&&*key(label))
}

/// Fails if a table has too many cells to store them. It counts every possible delimiter.
pub(crate) fn check_size(text: &str) -> Result<(), &'static str> {
    let mut ends = text.bytes().filter(|byte| b",;\t|\n".contains(byte));
    if ends.nth(MOST_CELLS).is_some() { Err(TOO_MANY_CELLS) } else { Ok(()) }
}

/// The limits of a table that is read row by row.
pub(crate) fn check_rows(text: &str) -> Result<(), &'static str> {
    let mut start = 0;
    for (number, end) in memchr::memchr_iter(b'\n', text.as_bytes()).chain([text.len()]).enumerate()
    {
        if number > MOST_ROWS {
            return Err(TOO_MANY_ROWS);
        }
        if end - start > LONGEST_ROW {
            return Err(TOO_LONG_ROW);
        }
        start = end;
    }
    Ok(())
}

/// Parses all rows of a table, including the header.
pub fn rows(file: FileId, text: &str) -> Vec<Row> {
    first_rows(file, text, usize::MAX)
}

/// Like [`rows`], but only whitespace is removed from a cell, because it can be any text.
pub(crate) fn verbatim_rows(file: FileId, text: &str) -> Vec<Row> {
    let reader = RowReader::new(Place::new(file, text), delimiter(text));
    let mut reader = RowReader { is_verbatim: true, ..reader };
    std::iter::from_fn(|| reader.next_row().cloned()).collect()
}

/// Parses at most `limit` non-empty rows.
pub(crate) fn first_rows(file: FileId, text: &str, limit: usize) -> Vec<Row> {
    let mut reader = RowReader::new(Place::new(file, text), delimiter(text));
    std::iter::from_fn(|| reader.next_row().cloned()).take(limit).collect()
}

/// Splits a table into parts that can be parsed in parallel. If a quoted cell may contain a
/// newline, the table remains one part.
pub(crate) fn parts(file: FileId, text: &str) -> Vec<Place<'_>> {
    const PART_BYTES: usize = 1 << 18;

    let is_multiline = |(open, close): (usize, Option<usize>)| {
        close.is_none_or(|close| text[open..close].contains('\n'))
    };
    // The CSV reader also starts a row after a bare CR.
    let is_one_part = text.len() <= PART_BYTES
        || text.contains("\r\"")
        || quoted_cells(text, delimiter(text)).any(is_multiline);
    let size = if is_one_part { text.len() } else { PART_BYTES };

    let (mut parts, mut start) = (Vec::new(), 0);
    while start < text.len() {
        let end = super::text::boundary(text, start + size);
        let end = text[end..].find('\n').map_or(text.len(), |newline| end + newline + 1);
        parts.push(Place { file, start, rest: &text[start..end] });
        start = end;
    }
    parts
}

/// Reads one row at a time and reuses its memory, because a cable list can have millions of cells.
pub(crate) struct RowReader<'a> {
    part: Place<'a>,
    reader: csv::Reader<&'a [u8]>,
    record: csv::StringRecord,
    row: Row,
    is_verbatim: bool,
}

impl<'a> RowReader<'a> {
    pub fn new(part: Place<'a>, delimiter: u8) -> Self {
        let mut reader = csv::ReaderBuilder::new();
        reader.delimiter(delimiter).flexible(true).has_headers(false);
        let (reader, row) = (
            reader.from_reader(part.rest.as_bytes()),
            Row { cells: Vec::new(), at: Span::default() },
        );
        Self { part, reader, record: csv::StringRecord::new(), row, is_verbatim: false }
    }

    /// Returns the next non-empty row.
    pub fn next_row(&mut self) -> Option<&Row> {
        loop {
            let start = self.reader.position().byte() as usize;
            // Reading cannot fail: the input is in memory, and rows may have any length.
            self.reader.read_record(&mut self.record).ok()?.then_some(())?;
            let rest = self.part.rest.get(start..self.reader.position().byte() as usize);
            self.fill(Place {
                start: self.part.start + start,
                rest: rest.unwrap_or(""),
                ..self.part
            });
            if self.row.cells.iter().any(|cell| !cell.text.is_empty()) {
                return Some(&self.row);
            }
        }
    }

    fn fill(&mut self, mut cursor: Place) {
        self.row.at = cursor.clone().find(cursor.rest.trim());
        self.row.cells.resize_with(self.record.len(), Cell::default);
        let is_kept = self.is_verbatim || cursor.rest.is_ascii();
        let trim = if self.is_verbatim { trim_spaces } else { trim_cell };
        for (cell, text) in self.row.cells.iter_mut().zip(self.record.iter().map(trim)) {
            cell.at = cursor.find(text);
            cell.text.clear();
            if is_kept {
                cell.text.push_str(text);
            } else {
                cell.text.extend(text.chars().map(to_half_width));
            }
        }
    }
}

fn trim_spaces(text: &str) -> &str {
    text.trim_matches(|ch: char| ch.is_whitespace() || "\u{200b}\u{feff}".contains(ch))
}

/// Strips whitespace and the quotes that make a spreadsheet treat a cell as a string.
fn trim_cell(text: &str) -> &str {
    let is_plain = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);
    if is_plain(text.as_bytes().first()) && is_plain(text.as_bytes().last()) {
        return text;
    }
    let text = trim_spaces(text);
    let quoted =
        text.trim_start_matches('=').strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    quoted.unwrap_or(text).trim_start_matches('\'')
}

/// Converts a full-width character to its ASCII equivalent.
fn to_half_width(ch: char) -> char {
    match ch {
        '！'..='～' => char::from((u32::from(ch) - 0xfee0) as u8),
        '。' => '.',
        _ => ch,
    }
}

/// A cursor that finds the spans of consecutive substrings.
#[derive(Clone)]
pub struct Place<'a> {
    file: FileId,
    start: usize,
    rest: &'a str,
}

impl<'a> Place<'a> {
    /// Creates a cursor at the start of a file's text.
    pub fn new(file: FileId, rest: &'a str) -> Self {
        Self { file, start: 0, rest }
    }

    /// Advances past the next occurrence of `piece` and returns its span. The span is empty if
    /// `piece` does not occur literally.
    pub fn find(&mut self, piece: &str) -> Span {
        // The piece usually follows one delimiter, and starting a search is slow.
        let is_at = |at: &usize| self.rest.get(*at..).is_some_and(|rest| rest.starts_with(piece));
        let found = [0, 1].into_iter().find(is_at).or_else(|| self.rest.find(piece));
        let (before, length) = found.map_or((0, 0), |at| (at, piece.len()));

        let start = self.start + before;
        self.start = start + length;
        self.rest = &self.rest[before + length..];
        Span { file: self.file, start: start as u32, end: self.start as u32 }
    }

    /// Advances past `piece` and returns a separate cursor over it.
    pub fn part(&mut self, piece: &'a str) -> Self {
        Self { file: self.file, start: self.find(piece).start as usize, rest: piece }
    }
}

/// Picks the delimiter that occurs in most of the first lines. The total count breaks ties.
pub(crate) fn delimiter(text: &str) -> u8 {
    let count = |candidate: &u8| {
        let (mut lines, mut total) = (0, 0);
        for line in text.lines().take(40) {
            let unquoted = line.split('"').step_by(2).flat_map(str::bytes);
            let in_line = unquoted.filter(|byte| byte == candidate).count();
            lines += in_line.min(1);
            total += in_line;
        }
        (lines, total)
    };

    (*b"|\t;,").into_iter().max_by_key(count).unwrap_or(b',')
}

/// Parses a spreadsheet integer or a rack unit: `31`, `31.0`, `U31`.
pub fn whole(text: &str) -> Option<i64> {
    let number = decimal(text.trim_matches(['U', 'u', ' ']))?;
    (number.fract() == 0.0 && (0.0..1e6).contains(&number)).then_some(number as i64)
}

/// Parses a number with a decimal point or a decimal comma.
pub(crate) fn decimal(text: &str) -> Option<f64> {
    if text.bytes().any(|byte| byte == b',') {
        text.replace(',', ".").parse().ok()
    } else {
        text.parse().ok()
    }
}

/// Finds an opening quote that is not closed at the end of a cell, and so hides later rows.
pub(crate) fn unclosed_quote(text: &str) -> Option<usize> {
    let delimiter = delimiter(text);
    let hides_rows = |open: usize, close: usize| {
        let next = text[close + 1..].trim_start_matches(' ').bytes().next();
        next.is_some_and(|byte| byte != delimiter && byte != b'\n')
            && text[open..close].contains('\n')
    };
    quoted_cells(text, delimiter)
        .find(|(open, close)| close.is_none_or(|close| hides_rows(*open, close)))
        .map(|(open, _)| open)
}

/// The offsets of the opening and closing quote of each quoted cell.
fn quoted_cells(text: &str, delimiter: u8) -> impl Iterator<Item = (usize, Option<usize>)> {
    let starts_cell = move |index: &usize| {
        text[..*index].bytes().next_back().is_none_or(|byte| byte == delimiter || byte == b'\n')
    };
    let mut quotes = text.match_indices('"').map(|(index, _)| index).peekable();
    std::iter::from_fn(move || {
        let open = quotes.find(starts_cell)?;
        // Two consecutive quotes are an escaped quote.
        while let Some(index) = quotes.next() {
            if quotes.next_if_eq(&(index + 1)).is_none() {
                return Some((open, Some(index)));
            }
        }
        Some((open, None))
    })
}

/// The message for [`unclosed_quote`].
pub(crate) const UNCLOSED_QUOTE: &str = "the quote that opens this cell is not closed";
/// The help for [`unclosed_quote`].
pub(crate) const CLOSE_QUOTE: &str = "add `\"` at the end of the cell, or remove the quote";

/// Hides everything outside `visible`, because other columns may contain passwords. Byte offsets
/// and character columns do not change.
pub(crate) fn masked(text: &str, visible: &[Span]) -> String {
    let delimiter = delimiter(text);
    // Without branches, the loop is vectorized.
    let mask =
        |byte: u8| if (byte == b'\n') | (byte == b'"') | (byte == delimiter) { byte } else { b'*' };
    let mut out: Vec<u8> = text.bytes().map(mask).collect();
    if !text.is_ascii() {
        for (index, c) in text.char_indices().filter(|(_, c)| !c.is_ascii()) {
            ['·', '•', '🞄'][c.len_utf8() - 2].encode_utf8(&mut out[index..]);
        }
    }
    for range in visible.iter().map(|span| span.start as usize..span.end as usize) {
        if let Some(shown) = text.get(range.clone()) {
            out[range].copy_from_slice(shown.as_bytes());
        }
    }
    String::from_utf8(out).unwrap_or_default()
}

/// The span of the header, which is the first row, and the spans of the cells in `columns`.
pub(crate) fn spans_of(rows: &[Row], columns: &[usize]) -> Vec<Span> {
    let cells =
        rows.iter().flat_map(|row| columns.iter().filter_map(|column| row.cells.get(*column)));
    cells.map(|cell| cell.at).chain(rows.first().map(|header| header.at)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_have_the_same_rows_as_the_whole_table() {
        let cases = [("\"x,\"\"y\"", true), ("19\" rack", true), ("\"x\ny\"", false)];
        for (cell, is_split) in cases {
            let text = format!("a,{cell},{}\n", "z".repeat(1000)).repeat(600);
            let (parts, mut cells) = (parts(FileId(0), &text), Vec::new());
            assert_eq!(parts.len() > 1, is_split, "{cell}");
            for mut reader in parts.into_iter().map(|part| RowReader::new(part, b',')) {
                cells.extend(std::iter::from_fn(|| Some(reader.next_row()?.cells.clone())));
            }
            let whole: Vec<_> = rows(FileId(0), &text).into_iter().map(|row| row.cells).collect();
            assert_eq!((cells.len(), cells == whole), (600, true), "{cell}");
        }
    }

    #[test]
    fn cell_spans_cover_cell_text() {
        for text in
            ["a,b\n\n,\n gpu1 ,\"x,y\"\n", "sep=;\na;b\n'gpu1;x,y", "a\tb\n=\"gpu1\"\tx,y\n"]
        {
            let last = rows(FileId(0), text).pop().unwrap();
            let shown = |cell: &Cell| &text[cell.at.start as usize..cell.at.end as usize];
            assert_eq!(last.cells.iter().map(shown).collect::<Vec<_>>(), ["gpu1", "x,y"], "{text}");
        }
    }
}
