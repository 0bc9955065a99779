//! The text that a cell shows for its number. Source: ECMA-376, part 1, 18.8.30 and 18.8.31.

use calamine::NumberFormat;
use ssfmt::ast::FormatPart;
use ssfmt::{DateSystem, FormatOptions};

use super::{UNKNOWN_FORMAT, UNNAMED_CURRENCY};

pub(super) enum Format {
    /// It only rounds or groups the digits.
    Stored,
    Shown(ssfmt::NumberFormat),
    /// The start of the text that stands for such a cell.
    Unreadable(&'static str),
}

impl Format {
    pub fn of(format: Option<&NumberFormat>) -> Self {
        let Some(format) = format else { return Self::Stored };

        // The meaning of these numbers depends on the reader's country, unless the file has a code.
        let code = match (format.format_id.unwrap_or(0), &*format.format_code) {
            (5..=8 | 63..=66, "General") => return Self::Unreadable(UNNAMED_CURRENCY),
            (42 | 44, code) if code.starts_with("_($*") => {
                return Self::Unreadable(UNNAMED_CURRENCY);
            }
            (14, "mm-dd-yy") => "yyyy-mm-dd",
            (22, "m/d/yy h:mm") => "yyyy-mm-dd hh:mm",
            (27..=36 | 50..=58 | 67..=81, "General") => return Self::Unreadable(UNKNOWN_FORMAT),
            (_, "" | "@") => return Self::Stored,
            (_, code) if code.eq_ignore_ascii_case("general") => return Self::Stored,
            (_, code) => code,
        };

        match ssfmt::NumberFormat::parse(code) {
            Ok(parsed) if is_plain(&parsed) => Self::Stored,
            Ok(parsed) => Self::Shown(parsed),
            Err(_) => Self::Unreadable(UNKNOWN_FORMAT),
        }
    }

    /// An error is the start of the text that stands for the cell.
    pub fn text(&self, number: f64, is_1904: bool) -> Result<String, &'static str> {
        let format = match self {
            Self::Stored => return Ok(with_15_digits(number).to_string()),
            Self::Unreadable(marker) => return Err(marker),
            Self::Shown(format) => format,
        };

        let date_system = if is_1904 { DateSystem::Date1904 } else { DateSystem::Date1900 };
        let options = FormatOptions { date_system, ..Default::default() };
        let text = format.try_format(number, &options).map_err(|_| UNKNOWN_FORMAT)?;
        Ok(text.trim().to_owned())
    }
}

/// A spreadsheet shows 15 significant digits, which hides the binary error of a formula's result.
fn with_15_digits(number: f64) -> f64 {
    // A program can store a serial number with 16 digits.
    if number.fract() == 0.0 {
        return number;
    }
    format!("{number:.14e}").parse().unwrap_or(number)
}

/// Whether a format adds no text to a positive number, and neither pads nor scales it.
fn is_plain(format: &ssfmt::NumberFormat) -> bool {
    let Some(first) = format.sections().first() else { return true };
    let is_layout = |part: &&FormatPart| match part {
        FormatPart::Literal(text) | FormatPart::EscapedLiteral(text) => text.trim().is_empty(),
        FormatPart::Locale(locale) => locale.currency.as_deref().is_none_or(str::is_empty),
        FormatPart::Fill(_) | FormatPart::Skip(_) => true,
        _ => false,
    };
    let parts = Vec::from_iter(first.parts.iter().filter(|part| !is_layout(part)));

    let is_number = |part: &&FormatPart| {
        use FormatPart::{DecimalPoint, Digit, GeneralNumber, ThousandsSeparator};
        matches!(part, Digit(_) | DecimalPoint | ThousandsSeparator | GeneralNumber)
    };
    let whole =
        parts.split(|part| matches!(part, FormatPart::DecimalPoint)).next().unwrap_or_default();
    let zeros =
        whole.iter().filter(|part| matches!(part, FormatPart::Digit(it) if it.is_required()));
    let scales =
        |parts: &[&FormatPart]| matches!(parts.last(), Some(FormatPart::ThousandsSeparator));

    !format.has_condition()
        && parts.iter().all(is_number)
        && zeros.count() <= 1
        && !scales(whole)
        && !scales(&parts)
}
