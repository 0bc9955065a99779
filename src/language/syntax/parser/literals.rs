//! Parses literals: numbers, quantities, IP addresses and strings.

use super::super::ast::{Expr, ExprKind, Piece};
use super::Parser;
use crate::support::base::quantity::{arithmetic, parse_number, parse_scientific};
use crate::support::base::{Diagnostic, Rational, Span};

/// The delimiter of a multiline string.
const TRIPLE_QUOTE: &str = "\"\"\"";

/// The kind and end offset of a numeric literal. `Quantity` stores the end of the number and the
/// end of the unit.
enum LiteralKind {
    Int(usize),
    Address(usize),
    Ratio(usize),
    Quantity(usize, usize),
    Float(usize),
}

/// Scans a literal at the start of the remaining input. The scanning methods take the start offset
/// of a component and return its exclusive end offset.
struct NumberLexer<'a>(&'a [u8]);

impl NumberLexer<'_> {
    fn byte(&self, at: usize) -> u8 {
        self.0.get(at).copied().unwrap_or(0)
    }

    /// Identifies the literal, trying longer forms first.
    fn classify(&self) -> Option<LiteralKind> {
        let plain = self.int().filter(|end| !matches!(self.byte(*end), b'.' | b':' | b'%'));
        let address = || self.ip6().or_else(|| self.ip4()).map(LiteralKind::Address);
        let quantity = || self.quantity().map(|(unit, end)| LiteralKind::Quantity(unit, end));
        plain
            .map(LiteralKind::Int)
            .or_else(address)
            .or_else(|| self.ratio().map(LiteralKind::Ratio))
            .or_else(|| self.scientific().map(LiteralKind::Float))
            .or_else(quantity)
            .or_else(|| self.float().map(LiteralKind::Float))
            .or_else(|| self.int().map(LiteralKind::Int))
    }

    /// Whether a word character or a fraction continues the token at `at`.
    fn continues(&self, at: usize) -> bool {
        self.word_continues(at) || self.byte(at) == b'.' && self.byte(at + 1).is_ascii_digit()
    }

    fn word_continues(&self, at: usize) -> bool {
        self.byte(at).is_ascii_alphanumeric() || self.byte(at) == b'_'
    }

    /// Skips up to `max_len` bytes that match `predicate`.
    fn scan_while(&self, at: usize, max_len: usize, predicate: fn(&u8) -> bool) -> usize {
        at + self.0[at.min(self.0.len())..]
            .iter()
            .take(max_len)
            .take_while(|byte| predicate(byte))
            .count()
    }

    /// `1_000`.
    fn digits(&self, at: usize) -> Option<usize> {
        let mut end = self.scan_while(at, usize::MAX, u8::is_ascii_digit);
        while end > at && self.byte(end) == b'_' && self.byte(end + 1).is_ascii_digit() {
            end = self.scan_while(end + 1, usize::MAX, u8::is_ascii_digit);
        }
        (end > at).then_some(end)
    }

    /// `1_000.5`.
    fn number(&self, at: usize) -> Option<usize> {
        let int_end = self.digits(at)?;
        let fraction = if self.byte(int_end) == b'.' { self.digits(int_end + 1) } else { None };
        Some(fraction.unwrap_or(int_end))
    }

    /// Skips an optional prefix length such as `/22`.
    fn prefix(&self, at: usize, max_len: usize) -> usize {
        let end = self.scan_while(at + 1, max_len, u8::is_ascii_digit);
        if self.byte(at) == b'/' && end > at + 1 { end } else { at }
    }

    /// Scans `fd00::/8`. Each of the first two colons must follow at most four hex digits.
    fn ip6(&self) -> Option<usize> {
        let first = self.scan_while(0, 4, u8::is_ascii_hexdigit);
        let second = self.scan_while(first + 1, 4, u8::is_ascii_hexdigit);
        if self.byte(first) != b':' || self.byte(second) != b':' {
            return None;
        }
        let end = self.prefix(
            self.scan_while(0, usize::MAX, |byte| byte.is_ascii_hexdigit() || *byte == b':'),
            3,
        );
        (!self.word_continues(end)).then_some(end)
    }

    /// `10.0.0.0/8`.
    fn ip4(&self) -> Option<usize> {
        let mut end = self.scan_while(0, 3, u8::is_ascii_digit);
        for _ in 0..3 {
            end = self.octet(end)?;
        }
        let end = self.prefix(end, 2);
        (!self.continues(end)).then_some(end)
    }

    /// Scans a dot and the IPv4 octet after it.
    fn octet(&self, point: usize) -> Option<usize> {
        let end = self.scan_while(point + 1, 3, u8::is_ascii_digit);
        (self.byte(point) == b'.' && end > point + 1).then_some(end)
    }

    /// `3:1`.
    fn ratio(&self) -> Option<usize> {
        let colon = self.number(0).filter(|colon| self.byte(*colon) == b':')?;
        self.number(colon + 1).filter(|end| !self.word_continues(*end))
    }

    /// Scans `80GiB`, `400Gb/s` or `95%`. Returns the start and end offsets of the unit.
    fn quantity(&self) -> Option<(usize, usize)> {
        let unit = self.number(0)?;
        if self.byte(unit) == b'%' {
            return Some((unit, unit + 1));
        }
        let end = self.skip_rate_suffix(self.scan_while(unit, usize::MAX, u8::is_ascii_alphabetic));
        (end > unit && !self.word_continues(end)).then_some((unit, end))
    }

    /// Skips an optional `/s`.
    fn skip_rate_suffix(&self, at: usize) -> usize {
        let is_rate =
            self.byte(at) == b'/' && self.byte(at + 1) == b's' && !self.word_continues(at + 2);
        if is_rate { at + 2 } else { at }
    }

    /// `2e-5`.
    fn scientific(&self) -> Option<usize> {
        let mark = self.number(0).filter(|mark| matches!(self.byte(*mark), b'e' | b'E'))?;
        let digits = mark + 1 + usize::from(matches!(self.byte(mark + 1), b'+' | b'-'));
        let end = self.scan_while(digits, usize::MAX, u8::is_ascii_digit);
        (end > digits && !self.continues(end)).then_some(end)
    }

    /// `0.5`.
    fn float(&self) -> Option<usize> {
        let point = self.digits(0).filter(|point| self.byte(*point) == b'.')?;
        self.digits(point + 1).filter(|end| !self.continues(*end))
    }

    fn int(&self) -> Option<usize> {
        let end = if self.0.starts_with(b"0x") && self.byte(2).is_ascii_hexdigit() {
            self.scan_while(2, usize::MAX, u8::is_ascii_hexdigit)
        } else {
            self.digits(0)?
        };
        (!self.word_continues(end)).then_some(end)
    }
}

impl<'a> Parser<'a> {
    fn rest(&self) -> NumberLexer<'a> {
        NumberLexer(&self.text.as_bytes()[self.at..])
    }

    /// Returns the length of the IPv6 address at the current position, if any.
    pub(super) fn address(&self) -> Option<usize> {
        self.rest().ip6()
    }

    /// Parses a number, quantity, ratio or IP address.
    pub(super) fn numeric_literal(&mut self) -> Option<Expr> {
        let start = self.at;
        let kind = match self.rest().classify()? {
            LiteralKind::Int(end) => self.integer(end),
            LiteralKind::Address(end) => ExprKind::Address(self.token(end).0.into()),
            LiteralKind::Ratio(end) => self.ratio(end),
            LiteralKind::Quantity(unit, end) => self.quantity(unit, end),
            LiteralKind::Float(end) => self.float(end),
        };
        Some(self.make_expr(start, kind))
    }

    fn integer(&mut self, length: usize) -> ExprKind {
        let (text, span) = self.token(length);
        let value = match text.strip_prefix("0x") {
            Some(digits) => i64::from_str_radix(digits, 16),
            None if text.contains('_') => text.replace('_', "").parse(),
            None => text.parse(),
        };
        value.map_or_else(|_| self.too_large(span), ExprKind::Int)
    }

    fn ratio(&mut self, length: usize) -> ExprKind {
        let (text, span) = self.token(length);
        let Some((a, b)) = text.split_once(':') else { return ExprKind::Broken };
        match (self.number(a, span), self.number(b, span)) {
            (Some(_), Some(b)) if b == Rational::from_integer(0) => self.ratio_to_zero(span),
            (Some(a), Some(b)) => arithmetic(a, '/', b).map_or(ExprKind::Broken, ExprKind::Ratio),
            _ => ExprKind::Broken,
        }
    }

    fn ratio_to_zero(&mut self, span: Span) -> ExprKind {
        self.diagnostics.push(
            Diagnostic::error("AIC0207", "the second number of a ratio cannot be 0")
                .at(span, "here")
                .help("write `1:1` for no oversubscription"),
        );
        ExprKind::Broken
    }

    /// Parses a quantity whose unit starts at byte `unit`.
    fn quantity(&mut self, unit: usize, length: usize) -> ExprKind {
        let (text, span) = self.token(length);
        let (number, unit) = text.split_at(unit);
        let quantity = |number| ExprKind::Quantity(number, unit.into());
        self.number(number, span).map_or(ExprKind::Broken, quantity)
    }

    fn float(&mut self, length: usize) -> ExprKind {
        let (text, span) = self.token(length);
        if let Some(number) = parse_scientific(text) {
            return ExprKind::Float(number);
        }

        self.diagnostics.push(
            Diagnostic::error("AIC0207", "this number has too many digits")
                .at(span, "here")
                .help("write a string; without its exponent, a number can have at most 38 digits"),
        );
        ExprKind::Broken
    }

    fn number(&mut self, text: &str, span: Span) -> Option<Rational> {
        // With at most 30 digits, the number times any unit factor fits in an i128.
        let number =
            parse_number(text).filter(|n| text.len() <= 30 && n.numer().unsigned_abs() < 1 << 100);
        if number.is_none() {
            self.too_large(span);
        }
        number
    }

    fn too_large(&mut self, span: Span) -> ExprKind {
        self.diagnostics.push(
            Diagnostic::error("AIC0207", "this number is too large")
                .at(span, "here")
                .help("use a smaller number; an `Int` must fit in 63 bits"),
        );
        ExprKind::Broken
    }

    /// Parses a single-line string.
    pub(super) fn string(&mut self) -> Option<Expr> {
        if self.starts("\"") && !self.starts("\"\"\"") { self.text() } else { None }
    }

    /// Parses a single-line or multiline string.
    pub(super) fn text(&mut self) -> Option<Expr> {
        let start = self.at;
        let quote = self.open_text()?;
        let mut pieces: Vec<Piece> = Vec::new();
        while !self.starts(quote) {
            let piece = self.piece(quote)?;
            join(&mut pieces, piece);
        }
        self.token(quote.len());
        if quote == TRIPLE_QUOTE {
            remove_indentation(&mut pieces);
        }
        Some(self.make_expr(start, ExprKind::Text(pieces)))
    }

    /// Consumes and returns the opening delimiter. A newline must follow `"""`.
    fn open_text(&mut self) -> Option<&'static str> {
        let quote = if self.starts(TRIPLE_QUOTE) { TRIPLE_QUOTE } else { "\"" };
        self.at += quote.len();
        if quote == TRIPLE_QUOTE {
            // An editor does not show these.
            while matches!(self.byte(0), b' ' | b'\t') {
                self.at += 1;
            }
            (self.byte(0) == b'\n').then(|| self.at += 1)?;
        }
        Some(quote)
    }

    fn piece(&mut self, quote: &str) -> Option<Piece> {
        let text = match (self.byte(0), self.byte(1)) {
            (b'\\', _) => self.escape()?,
            (b'{', b'{') | (b'}', b'}') => {
                self.at += 2;
                self.text[self.at - 1..self.at].to_owned()
            }
            (b'{', _) => return self.hole(),
            _ => self.chunk(quote)?.to_owned(),
        };
        Some(Piece::Text(text))
    }

    /// Consumes literal text up to the next special character. Returns `None` if there is no such
    /// text, for example at a newline in a single-line string.
    fn chunk(&mut self, quote: &str) -> Option<&'a str> {
        let rest = &self.text[self.at..];
        let chunk = &rest[..plain_length(rest, quote)];
        let control = chunk.char_indices().find(|(_, c)| c.is_control() && *c != '\n');
        if let Some((at, c)) = control {
            let span = self.span(self.at + at, self.at + at + c.len_utf8());
            self.diagnostics.push(control_character(c, span));
        }
        self.at += chunk.len();
        (!chunk.is_empty()).then_some(chunk)
    }

    fn escape(&mut self) -> Option<String> {
        let start = self.at;
        self.at += 2;
        Some(match self.text.as_bytes().get(start + 1)? {
            b'n' => "\n".into(),
            b't' => "\t".into(),
            b'"' => "\"".into(),
            b'\\' => "\\".into(),
            b'u' => self.code_point(start)?,
            _ => return None,
        })
    }

    /// Parses the rest of the `\u` escape that begins at `start`.
    fn code_point(&mut self, start: usize) -> Option<String> {
        let end = self.rest().scan_while(1, 6, u8::is_ascii_hexdigit);
        if self.byte(0) != b'{' || end == 1 || self.byte(end) != b'}' {
            return None;
        }
        let digits = &self.text[self.at + 1..self.at + end];
        self.at += end + 1;
        let decoded = u32::from_str_radix(digits, 16).ok().and_then(char::from_u32);
        if decoded.is_none() {
            self.diagnostics.push(invalid_code_point(digits, self.span(start, self.at)));
        }
        Some(decoded.map_or(String::new(), String::from))
    }

    /// `{e:03}`.
    fn hole(&mut self) -> Option<Piece> {
        self.eat("{")?;
        let value = self.nested(Self::expression)?;
        let width = self.optional_after(":", Self::width)?.unwrap_or(0);
        // Do not skip whitespace after the brace, because it is part of the string.
        (self.byte(0) == b'}').then(|| self.at += 1)?;
        Some(Piece::Hole(value, width))
    }

    /// `03`.
    fn width(&mut self) -> Option<usize> {
        let length = self.rest().scan_while(0, 3, u8::is_ascii_digit);
        let (text, _) = self.token(length);
        text.strip_prefix('0')?.parse().ok()
    }
}

/// Appends a piece, merging adjacent literal text.
fn join(pieces: &mut Vec<Piece>, piece: Piece) {
    if let (Some(Piece::Text(last)), Piece::Text(text)) = (pieces.last_mut(), &piece) {
        last.push_str(text);
    } else {
        pieces.push(piece);
    }
}

/// Returns the length of the literal prefix of `text` in a string delimited by `quote`.
fn plain_length(text: &str, quote: &str) -> usize {
    let ends = |(at, byte): &(usize, u8)| match byte {
        b'\\' | b'{' | b'}' => true,
        b'"' => text[*at..].starts_with(quote),
        b'\n' => quote != TRIPLE_QUOTE,
        _ => false,
    };
    text.bytes().enumerate().find(ends).map_or(text.len(), |(at, _)| at)
}

fn invalid_code_point(digits: &str, span: Span) -> Diagnostic {
    let message = format!("`\\u{{{digits}}}` is not a valid Unicode character");
    Diagnostic::error("AIC0004", message).at(span, "here")
}

fn control_character(c: char, span: Span) -> Diagnostic {
    let code = c as u32;
    let help =
        if c == '\t' { "write `\\t`".to_owned() } else { format!("write `\\u{{{code:x}}}`") };
    let message = format!("strings cannot contain the control character U+{code:04X}");
    Diagnostic::error("AIC0004", message).at(span, "here").help(help)
}

/// Removes the indentation of the closing `"""` from every line. Newlines are preserved after both
/// literal text and interpolations.
fn remove_indentation(pieces: &mut Vec<Piece>) {
    let Some(indentation) = indentation(pieces) else { return };
    for (i, piece) in pieces.iter_mut().enumerate() {
        if let Piece::Text(text) = piece {
            *text = without_indentation(text, &indentation, i == 0);
        }
    }
    pieces.retain(|piece| !matches!(piece, Piece::Text(text) if text.is_empty()));
}

/// Returns the leading whitespace of the line with the closing delimiter. That line may also
/// contain interpolations.
fn indentation(pieces: &[Piece]) -> Option<String> {
    let ends_line = |piece: &Piece| matches!(piece, Piece::Text(text) if text.contains('\n'));
    let last = pieces.iter().rfind(|piece| ends_line(piece)).or(pieces.first());
    let Piece::Text(text) = last? else { return None };
    Some(text.rsplit('\n').next()?.chars().take_while(|c| c.is_whitespace()).collect())
}

/// Strips `indentation` from each line. The first line is stripped only if `begins_line` is set.
fn without_indentation(text: &str, indentation: &str, begins_line: bool) -> String {
    let lines = text.split('\n').enumerate().map(|(i, line)| {
        let indented = if i > 0 || begins_line { line.strip_prefix(indentation) } else { None };
        indented.unwrap_or(line)
    });
    lines.collect::<Vec<_>>().join("\n")
}
