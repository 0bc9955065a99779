//! Reads and writes amounts of money exactly, with either decimal mark.

use super::currency::Currency;
use crate::support::base::Rational;
use crate::support::base::names::grouped;

const MOST_DIGITS: usize = 15;
const MOST_DECIMALS: usize = 6;

/// A cell without its currency and its spaces.
pub(super) struct Written {
    pub currency: Option<Currency>,
    number: String,
    /// 1,000 after a `k`.
    pub factor: i128,
}

impl Written {
    /// The error is the text beside the number that is no currency, if there is one.
    pub fn parse(text: &str) -> Result<Self, Option<String>> {
        let is_digit = |letter: char| letter.is_ascii_digit();
        let (mut start, end) = text.find(is_digit).zip(text.rfind(is_digit)).ok_or(None)?;
        if text[..start]
            .strip_suffix(['.', ','])
            .is_some_and(|it| !it.ends_with(char::is_alphabetic))
        {
            start -= 1;
        }

        let mut number = text[start..=end].to_owned();
        number.retain(|letter| !letter.is_whitespace() && !"'’".contains(letter));
        number = without_exponent(&number).unwrap_or(number);
        let is_number = number.bytes().all(|byte| byte.is_ascii_digit() || b".,".contains(&byte));
        if !is_number || text[..start].contains(['-', '−', '(']) {
            return Err(None);
        }

        // In 1.500,- the dash stands for the cents.
        let mut after = &text[end + 1..];
        if let Some(rest) =
            after.strip_prefix(['.', ',']).and_then(|it| it.strip_prefix(['-', '–']))
        {
            number = format!("{number}{}00", &after[..1]);
            after = rest;
        }

        let after = after.trim();
        let (factor, after) = match after.strip_prefix(['k', 'K']) {
            Some(rest) if Currency::parse(after).is_none() && Self::currency_of(rest).is_some() => {
                (1000, rest)
            }
            _ => (1, after),
        };
        let beside = format!("{} {after}", &text[..start]);
        let currency = Self::currency_of(&beside).ok_or_else(|| Some(beside.trim().to_owned()))?;
        Ok(Self { currency, number, factor })
    }

    /// `None` unless all words name one currency.
    fn currency_of(words: &str) -> Option<Option<Currency>> {
        let mut found: Option<Currency> = None;
        for word in words.split_whitespace() {
            let next = Currency::parse(word).or_else(|| Currency::of_word(word))?;
            found = Some(found.as_ref().unwrap_or(&next).and(&next)?);
        }
        Some(found)
    }

    /// The decimal mark that the currency implies for an ambiguous number. A cell that is formatted
    /// as money has no third decimal. `of_list` says only how such prices are usually written.
    pub fn mark_by_currency(&self, of_list: Option<&Currency>) -> Option<char> {
        let has_comma = self.number.contains(',');
        let groups = match (&self.currency, of_list) {
            (Some(stated), _) => {
                !stated.has_thousandths() && (has_comma || !stated.has_decimal_point())
            }
            (None, Some(currency)) => has_comma && currency.has_decimal_point(),
            (None, None) => false,
        };
        (groups && self.factor == 1).then_some(if has_comma { '.' } else { ',' })
    }

    /// The decimal mark that this number proves.
    pub fn decimal_mark(&self) -> Option<char> {
        let position = self.number.rfind(['.', ','])?;
        let (whole, rest) = self.number.split_at(position);
        let (mark, other) = if rest.starts_with('.') { ('.', ',') } else { (',', '.') };

        if whole.contains(mark) {
            return (rest.len() == 4).then_some(other);
        }
        let could_group =
            rest.len() == 4 && (1..=3).contains(&whole.len()) && !whole.starts_with('0');
        (whole.contains(other) || !could_group).then_some(mark)
    }

    /// Whether it reads differently with each mark, as `1,500` does.
    pub fn is_ambiguous(&self) -> bool {
        self.number.matches(['.', ',']).count() == 1 && self.decimal_mark().is_none()
    }

    pub fn value(&self, mark: char) -> Option<Rational> {
        let (whole, decimals) = self.number.split_once(mark).unwrap_or((&self.number, ""));
        let groups = Vec::from_iter(whole.split(['.', ',']));
        if !decimals.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }

        let is_calculated = decimals.len() > MOST_DECIMALS;
        let decimals = &decimals[..decimals.len().min(MOST_DECIMALS)];
        let digits = groups.concat() + decimals;

        let is_grouped = groups.len() == 1 || groups.last().is_some_and(|last| last.len() == 3);
        let is_small = digits.len() - decimals.len() <= MOST_DIGITS;
        if !is_grouped
            || !is_small
            || groups.iter().skip(1).any(|group| !(2..=3).contains(&group.len()))
        {
            return None;
        }

        let value =
            Rational::new(digits.parse().ok()?, 10_i128.pow(decimals.len() as u32)) * self.factor;
        Some(if is_calculated { (value * 100).round() / 100 } else { value })
    }
}

/// Writes out a number such as `3.125005E+05`, which a spreadsheet saves for a narrow column.
fn without_exponent(number: &str) -> Option<String> {
    let (mantissa, exponent) = number.split_once(['E', 'e'])?;
    let places: usize = exponent.strip_prefix('+')?.parse().ok().filter(|it| *it <= MOST_DIGITS)?;
    let mark = if mantissa.contains(',') { ',' } else { '.' };
    let (whole, decimals) = mantissa.split_once(mark).unwrap_or((mantissa, ""));
    if whole.len() != 1 {
        return None;
    }

    let padded = format!("{decimals:0<places$}");
    let (moved, rest) = padded.split_at_checked(places)?;
    // With four decimals, the mark cannot be taken for a separator of thousands.
    Some(match rest {
        "" => format!("{whole}{moved}"),
        _ => format!("{whole}{moved}{mark}{rest:0<4}"),
    })
}

/// The decimals that show an amount exactly, but never only one.
pub(super) fn decimals(amount: Rational) -> usize {
    let is_exact = |digits: &usize| (amount * 10_i128.pow(*digits as u32)).is_integer();
    [0].into_iter().chain(2..MOST_DECIMALS).find(is_exact).unwrap_or(MOST_DECIMALS)
}

pub(super) fn text(amount: Rational, decimals: usize) -> String {
    let whole = grouped(amount.to_integer());
    if decimals == 0 {
        return whole;
    }

    let fraction = (amount.fract() * 10_i128.pow(decimals as u32)).to_integer();
    format!("{whole}.{fraction:0decimals$}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exponent_is_written_out() {
        for (text, expected) in
            [("3.125005E+05", "312500.5000"), ("3,1E+03", "3100"), ("2e+2", "200")]
        {
            assert_eq!(Written::parse(text).ok().unwrap().number, expected);
        }
        assert!(Written::parse("1E+99").is_err() && Written::parse("12E5").is_err());
    }
}
