//! Declarations that are named from data: `csv(path)`, and strings as names and as references.

use std::rc::Rc;

use super::Lang;
use super::modules::Module;
use super::types::wanted_kinds;
use super::value::{Env, RecordValue, Value};
use crate::language::schema::Type;
use crate::language::syntax::ast::{Block, Expr, ExprKind, Item, ItemKind, Name, Operator, Piece};
use crate::support::base::names::kubernetes_name;
use crate::support::base::sheet::{self, Cell};
use crate::support::base::workbook;
use crate::support::base::{Diagnostic, Span};

pub type Key = (String, Rc<str>, Rc<str>);

/// `Ann.Lee` and `ann-lee` both name the declaration `ann_lee`.
pub(super) fn identifier(text: &str) -> Rc<str> {
    kubernetes_name(text).replace('-', "_").into()
}

fn is_valid(name: &str) -> bool {
    name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        && (1..=63).contains(&name.len())
        && !name.starts_with('_')
        && !name.ends_with('_')
}

fn error(message: String, at: Span, help: &str) -> Diagnostic {
    Diagnostic::error("AIC0202", message).at(at, "here").help(help)
}

/// Skips Excel's `sep=;`, or one title above several column names. Data must follow these names, so
/// that a wrong guess ends in a missing field instead of an empty table.
fn without_title(rows: &[sheet::Row]) -> &[sheet::Row] {
    let filled = |row: &sheet::Row| row.cells.iter().filter(|cell| !cell.text.is_empty()).count();
    let is_text = |cell: &Cell| cell.text.parse::<f64>().is_err();
    match rows {
        [first, ..] if first.cells.first().is_some_and(|cell| cell.text == "sep=") => &rows[1..],
        [title, header, _, ..]
            if filled(title) == 1 && filled(header) > 1 && header.cells.iter().all(is_text) =>
        {
            &rows[1..]
        }
        _ => rows,
    }
}

impl Lang<'_> {
    /// The rows of a table, as records whose fields are located at their cells.
    pub(super) fn table(&self, path: &str, at: Span, env: &Env) -> Value {
        let with_sheet = match self.sheet_of_table(path.trim_start_matches("./")) {
            Ok(path) => path,
            Err(message) => {
                return self.poison(error(message, at, "call `csv` once for each sheet"));
            }
        };
        let (file, text) = match self.include(&with_sheet) {
            Ok(found) => found,
            Err(missing) => {
                return self.poison(error(missing.why.clone(), at, missing.help()));
            }
        };
        let whole = |start: usize| Span { file, start: start as u32, end: start as u32 };
        if let Err(reason) = sheet::check_size(&text) {
            return self.poison(error(format!("{path} {reason}"), at, "split the table"));
        }
        if let Some(quote) = sheet::unclosed_quote(&text) {
            return self.poison(error("this quote is not closed".into(), whole(quote), "close it"));
        }
        self.tables.borrow_mut().insert(file);
        let rows = sheet::verbatim_rows(file, &text);
        let mut cells = rows.iter().flat_map(|row| &row.cells);
        if let Some((cell, (message, help))) =
            cells.find_map(|cell| Some((cell, workbook::cell_fault(&cell.text)?)))
        {
            return self.poison(error(message, cell.at, help));
        }

        let Some((header, rows)) = without_title(&rows).split_first() else {
            return self.poison(error(
                format!("{path} is empty"),
                at,
                "add a row with the column names",
            ));
        };
        let keys = Vec::from_iter(header.cells.iter().map(|cell| identifier(&cell.text)));
        if let Some(n) = (0..keys.len().min(1000))
            .find(|n| !keys[*n].is_empty() && keys[..*n].contains(&keys[*n]))
        {
            let message = format!("two columns are named `{}`", keys[n]);
            return self.poison(error(message, header.cells[n].at, "rename one of them"));
        }
        if rows.is_empty()
            && let Some(cell) = header.cells.iter().find(|cell| cell.text.parse::<u64>().is_ok())
        {
            let message = format!("the only row of {path} contains data, not column names");
            return self.poison(error(message, cell.at, "add a row with the column names"));
        }
        if rows.is_empty() {
            let warning = Diagnostic::warning("AIC0202", format!("{path} has no rows"));
            self.error(
                warning
                    .at(header.at, "read as the column names")
                    .help("check that the file is the table that you meant to save"),
            );
        }
        self.warn_about_total(rows);

        let mut extra = rows.iter().flat_map(|row| row.cells.iter().skip(keys.len()));
        if let Some(cell) = extra.find(|cell| !cell.text.is_empty()) {
            let help =
                "name the column in the first row, or quote a cell that contains the delimiter";
            return self.poison(error("this cell has no column".into(), cell.at, help));
        }
        let record = |row: &sheet::Row| {
            let empty = Cell { text: String::new(), at: Span { start: row.at.end, ..row.at } };
            let field = |(index, key): (usize, &Rc<str>)| {
                let Cell { text, at } = row.cells.get(index).unwrap_or(&empty);
                let value = Expr {
                    span: *at,
                    kind: Rc::new(ExprKind::Text(vec![Piece::Text(text.as_str().into())])),
                };
                let kind = ItemKind::Field { key: Name { text: key.clone(), span: *at }, value };
                Item { span: *at, docs: Vec::new(), allows: Vec::new(), kind }
            };
            let items = keys.iter().enumerate().map(field).collect();
            Value::Record(Rc::new(RecordValue { items, env: env.clone() }))
        };
        match self.spend_steps(rows.len().saturating_mul(keys.len()), at) {
            true => Value::list(rows.iter().map(record).collect()),
            false => Value::Poison,
        }
    }

    /// The first sheet with a table counts, unless another has the same columns. A cover has fewer
    /// than two rows, only a column of sentences, or pairs of cells below a title.
    fn sheet_of_table(&self, path: &str) -> Result<String, String> {
        let mut first = None;
        let has_table = |text: &str| {
            let rows = sheet::first_rows(Default::default(), text, 20);
            let [header, _, ..] = without_title(&rows) else { return false };
            let is_cover = matches!(&header.cells[..], [only] if only.text.contains(' '))
                || header.at != rows[0].at && rows.iter().all(|row| row.cells.len() <= 2);
            !is_cover && *first.get_or_insert_with(|| header.keys()) == header.keys()
        };
        let read = |path: &str| self.include(path).ok().map(|(_, text)| text.to_string());
        workbook::with_sheet(path, read, has_table)
    }

    /// The row stays in the table, because its label can also be a real name.
    fn warn_about_total(&self, rows: &[sheet::Row]) {
        let [_, .., last] = rows else { return };
        let label = last.cells.iter().find(|cell| !cell.text.is_empty());
        let Some(label) = label.filter(|cell| sheet::is_total(&cell.text)) else { return };

        let message = format!("the last row, `{}`, looks like a summary", label.text);
        self.error(
            Diagnostic::warning("AIC0202", message)
                .at(label.at, "read like any other row")
                .help("delete the row, or move it up if it contains data"),
        );
    }

    /// The list entry or cell that names each declaration, by its path such as `queue.ann`.
    pub(crate) fn named_entries(&self) -> Vec<(String, Span)> {
        if !self.record_references {
            return Vec::new();
        }

        let all = self.computed_names.borrow();
        all.iter().map(|((_, kind, name), at)| (format!("{kind}.{name}"), *at)).collect()
    }

    /// Remembers where a string in a list or a table is written.
    pub(super) fn record_origin(&self, value: &Value, at: Span) {
        if let Value::Text(text) = value {
            self.origins.borrow_mut().entry(text.as_ptr()).or_insert_with(|| (text.clone(), at));
        }
    }

    /// Where a string of a list or a table is written.
    pub(crate) fn origin(&self, value: &Value) -> Option<Span> {
        let Value::Text(text) = value else { return None };
        self.origins.borrow().get(&text.as_ptr()).map(|(_, at)| *at)
    }

    /// Reads a string as the declaration that it names, and a cell as the number that it contains.
    pub(super) fn interpret(
        &self,
        value: Value,
        expr: &Expr,
        env: &Env,
        want: Option<&Type>,
    ) -> Value {
        let (Value::Text(text), Some(ty)) = (&value, want) else { return value };

        if let Type::Ref(_) | Type::List(Type::Ref(_)) = ty {
            // For `pool = "gpus"`, the type error says to remove the quotes.
            let is_plain = |pieces: &[Piece]| matches!(pieces, [Piece::Text(_)]);
            let is_quoted = matches!(&*expr.kind, ExprKind::Text(pieces) if is_plain(pieces));
            let name = identifier(text);
            let kinds = wanted_kinds(want);
            let is_computed =
                ["queue", "volume", "workload", "addon"].iter().any(|kind| kinds.contains(kind));

            if (!is_quoted || is_computed && name != *text) && !name.is_empty() {
                // An invalid entry was reported where it declares the name.
                let is_invalid = !is_valid(&name) && self.report.borrow().has_errors();
                let scope = Env::module(env.module_id());
                return if is_invalid {
                    Value::Poison
                } else {
                    self.name(&name, expr.span, &scope, want)
                };
            }
        }

        let is_literal = matches!(
            ty,
            Type::Int | Type::Float | Type::Bool | Type::Quantity(_) | Type::Amount | Type::Ip
        );
        if !is_literal {
            return value;
        }

        let Some(at) = self.cell(&value) else { return value };
        match literal(text, at) {
            Some(literal) => self.convert(self.eval(&literal, env, want), ty, at),
            None => self.poison(error(
                format!("`{text}` is not a valid {}", ty.text()),
                at,
                cell_help(text),
            )),
        }
    }

    /// The declaration with the value of its label. `None` if that is invalid or taken.
    pub(super) fn with_computed_name(
        &self,
        module: &Module,
        block: &Rc<Block>,
        env: &Env,
    ) -> Option<Rc<Block>> {
        let Some(label) = block.label.as_ref().filter(|label| label.text.starts_with('"')) else {
            return Some(block.clone());
        };
        // A spread is the shortest item that has an expression.
        let (file, _) = crate::language::syntax::parse_part(
            label.span.file,
            &format!("..{}", label.text),
            label.span.start - 2,
        );
        let ItemKind::Spread(string) = &file.items.first()?.kind else { return None };
        let (Value::Text(text), ExprKind::Text(pieces)) =
            (self.require_known(label.span, || self.eval(string, env, None)), &*string.kind)
        else {
            return None;
        };

        let mut holes = pieces.iter().filter_map(|piece| match piece {
            Piece::Hole(hole, _) => self.origin(&self.eval(hole, env, None)),
            Piece::Text(_) => None,
        });
        let (at, name, kind) =
            (holes.next().unwrap_or(label.span), identifier(&text), &*block.kind.text);
        let key = (module.name.clone(), block.kind.text.clone(), name.clone());
        let first = self.computed_names.borrow_mut().insert(key, at);
        let fault = match first {
            _ if !is_valid(&name) => {
                // One cell often names several declarations.
                let names = self.computed_names.borrow();
                if names
                    .iter()
                    .filter(|((_, _, other), span)| **span == at && !is_valid(other))
                    .count()
                    > 1
                {
                    return None;
                }
                let help = if self.tables.borrow().contains(&at.file) {
                    "name the declaration from an `id` column with up to 63 ASCII letters, \
                    digits and hyphens"
                } else {
                    "use up to 63 ASCII letters and digits, with `-`, `_` or `.` \
                        between them"
                };
                error(format!("`{text}` is not a valid {kind} name"), at, help)
                    .at(label.span, "used here")
            }
            Some(first) => {
                let message = format!("{kind} `{}` is declared twice", kubernetes_name(&name));
                error(message, at, "remove or rename one entry").at(first, "first declared here")
            }
            None => {
                let label = Some(Name { text: name, span: label.span });
                return Some(Rc::new(Block { label, ..Block::clone(block) }));
            }
        };
        self.error(fault);
        None
    }
}

/// Turns `80 GiB` into `80GiB`. Any other space stays, so that `1 2` is not a number.
fn join_unit(cell: &str) -> String {
    match cell.trim().split_once(' ') {
        Some((number, unit))
            if crate::support::base::quantity::find_unit(unit.trim()).is_some() =>
        {
            format!("{number}{}", unit.trim())
        }
        _ => cell.trim().to_owned(),
    }
}

impl Lang<'_> {
    /// The location of the table cell that a string comes from.
    fn cell(&self, value: &Value) -> Option<Span> {
        self.origin(value).filter(|at| self.tables.borrow().contains(&at.file))
    }

    /// The number, quantity, Boolean or address in a table cell.
    pub(super) fn cell_content(&self, value: &Value) -> Option<Value> {
        let (Value::Text(text), at) = (value, self.cell(value)?) else { return None };
        let literal = literal(text, at)?;

        let (content, _) = self.capture(|| self.eval(&literal, &Env::module(0), None));
        Some(content).filter(|content| !content.is_quiet())
    }

    /// Reads a cell as the number, quantity or address that it contains. Other values do not
    /// change.
    pub(super) fn cell_as_number(&self, value: Value, env: &Env) -> Value {
        let (Value::Text(text), Some(at)) = (&value, self.cell(&value)) else { return value };
        match literal(text, at) {
            // Some programs save every number of a column with a decimal point.
            Some(literal) => match self.eval(&literal, env, None) {
                Value::Float(number)
                    if number.is_integer()
                        && let Ok(n) = number.to_integer().try_into() =>
                {
                    Value::Int(n)
                }
                other => other,
            },
            None => self.poison(error(format!("`{text}` is not a number"), at, cell_help(text))),
        }
    }
}

/// Parses data that is a single number, quantity, Boolean or address.
pub(super) fn literal(cell: &str, at: Span) -> Option<Expr> {
    // Spreadsheets save a Boolean as `TRUE`.
    if let Ok(boolean) = cell.to_lowercase().parse() {
        return Some(Expr { span: at, kind: Rc::new(ExprKind::Bool(boolean)) });
    }

    let text = join_unit(cell);
    let parsed = crate::language::syntax::parse_expression(
        at.file,
        text.strip_prefix(['-', '+']).unwrap_or(&text),
    )?;
    let is_known = match &*parsed.kind {
        ExprKind::Quantity(_, unit) => crate::support::base::quantity::find_unit(unit).is_some(),
        ExprKind::Int(_) | ExprKind::Float(_) | ExprKind::Ratio(_) | ExprKind::Address(_) => true,
        _ => false,
    };

    let unsigned = is_known.then_some(Expr { span: at, ..parsed })?;
    if text.starts_with('-') {
        return Some(Expr { span: at, kind: Rc::new(ExprKind::Unary(Operator::Negate, unsigned)) });
    }
    Some(unsigned)
}

fn cell_help(text: &str) -> &'static str {
    if text.contains(',') {
        "write a decimal point, and no thousands separator"
    } else {
        "correct the cell"
    }
}
