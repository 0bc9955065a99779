//! Detects YAML-style fields and numbers with locale-specific formatting.

use super::{Mistake, prefix_len};
use crate::language::syntax::is_word_char;
use crate::support::base::quantity::{find_unit, spoken_unit};

/// Detects a colon before an unambiguous value, as in `kubernetes: "1.36"`.
pub(super) fn yaml_assignment(
    text: &str,
    line_start: usize,
    at: usize,
    line_end: usize,
) -> Option<Mistake> {
    let item = text[line_start..at].rsplit(['{', ',', '\n']).next().unwrap_or("").trim();
    if !is_name(item) || !begins_value(text[at + 1..line_end].trim_start()) {
        return None;
    }
    let message = format!("`{item}:` is YAML syntax");
    let mistake =
        Mistake::new(at, at + 1, message, &format!("write `{item} = …` to set a field"), " =");
    // With a space before it, the colon can also introduce a kind, as in `topology : "fat_tree"`.
    let is_safe = !text[..at].ends_with(char::is_whitespace);
    Some(Mistake { parse_as: "=".into(), is_safe, ..mistake })
}

fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_lowercase()) && text.chars().all(is_word_char)
}

fn begins_value(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_digit() || matches!(c, '"' | '\'' | '“' | '['))
        || text.starts_with("true")
        || text.starts_with("false")
}

/// Detects a formatted quantity after `=`, such as `1,000kg`, `1 000 kg`, `10,5kW` or `48 U`.
pub(super) fn formatted_number(text: &str, at: usize, line_end: usize) -> Option<Mistake> {
    if !text[..at].trim_end_matches(' ').ends_with('=') {
        return None;
    }
    let line = &text[at..line_end];
    let number = Number::read(line);
    let (end, unit) = unit(line, number.length)?;
    let (written, fix) = (&line[..end], format!("{}{unit}", number.normalized));
    // If only the unit is wrong, field validation reports it.
    if !written.contains([',', ' ', '\'']) || fix.len() > written.len() {
        return None;
    }
    let help = format!("write `{fix}`");
    let mistake = Mistake::new(at, at + written.len(), number.message.into(), &help, &fix);
    // `1,600kW` means 1.6 or 1600, depending on the locale.
    Some(Mistake { is_safe: !written.contains(','), ..mistake })
}

/// Returns the end offset and canonical spelling of the unit after a number.
fn unit(line: &str, number: usize) -> Option<(usize, &'static str)> {
    let rest = line[number..].trim_start_matches(' ');
    let name = &rest[..prefix_len(rest, |c| c.is_ascii_alphabetic() || c == '%' || c == '/')];
    let known = find_unit(name).map(|unit| unit.name).or_else(|| spoken_unit(name))?;
    Some((line.len() - rest.len() + name.len(), known))
}

/// A number at the beginning of a line.
struct Number {
    length: usize,
    /// The number in valid syntax.
    normalized: String,
    /// The error message for the number or its unit.
    message: &'static str,
}

impl Number {
    fn read(line: &str) -> Self {
        let length = digits(line);
        let message = "unexpected space between a number and its unit";
        let mut number = Self { length, normalized: line[..length].to_owned(), message };
        number.read_thousands(line);
        number.read_fraction(line);
        number
    }

    /// Reads groups of three digits. `.` is always a decimal point, never a thousands separator.
    fn read_thousands(&mut self, line: &str) {
        while line[self.length..].starts_with([',', ' ', '\''])
            && digits(&line[self.length + 1..]) == 3
        {
            let group = &line[self.length + 1..self.length + 4];
            self.normalized += &format!("_{group}");
            self.length += 4;
            self.message = "only `_` is allowed as a thousands separator";
        }
    }

    fn read_fraction(&mut self, line: &str) {
        let rest = &line[self.length..];
        let fraction = if rest.starts_with([',', '.']) { digits(&rest[1..]) } else { 0 };
        if fraction == 0 {
            return;
        }
        if rest.starts_with(',') {
            self.message = "the decimal separator must be `.`";
        }
        self.normalized += &format!(".{}", &rest[1..=fraction]);
        self.length += 1 + fraction;
    }
}

fn digits(text: &str) -> usize {
    prefix_len(text, |c| c.is_ascii_digit())
}
