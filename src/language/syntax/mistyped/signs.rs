//! Detects invalid characters, unsupported quotes and non-ASCII names.

use super::fields::{formatted_number, yaml_assignment};
use super::{Mistake, prefix_len};
use crate::language::syntax::lexer::code_bytes;
use crate::language::syntax::{is_word_char, lines};

/// Commonly mistyped characters, each with its replacement and description. Other full-width forms
/// of ASCII are recognized by code point.
const CHARACTERS: &[(&str, &str, &str)] = &[
    ("，", ",", "a full-width comma"),
    ("、", ",", "an ideographic comma"),
    ("；", ",", "a full-width semicolon"),
    ("。", ".", "an ideographic full stop"),
    ("【", "[", "a lenticular bracket"),
    ("】", "]", "a lenticular bracket"),
    ("〔", "[", "a tortoise-shell bracket"),
    ("〕", "]", "a tortoise-shell bracket"),
    ("–", "--", "an en dash"),
    ("—", "--", "an em dash"),
    ("−", "-", "a Unicode minus sign"),
    ("‐", "-", "a typographic hyphen"),
    ("‑", "-", "a non-breaking hyphen"),
    ("×", "*", "a multiplication sign"),
    ("≤", "<=", "a Unicode math symbol"),
    ("≥", ">=", "a Unicode math symbol"),
    ("≠", "!=", "a Unicode math symbol"),
    ("\u{a0}", " ", "a non-breaking space"),
    ("\u{2007}", " ", "a figure space"),
    ("\u{2009}", " ", "a thin space"),
    ("\u{202f}", " ", "a narrow non-breaking space"),
    ("\u{3000}", " ", "an ideographic space"),
    ("\u{2028}", "\n", "a line separator"),
    ("\u{2029}", "\n", "a paragraph separator"),
    ("\u{85}", "\n", "a next-line character"),
    ("\u{ad}", "", "a soft hyphen"),
    ("\u{200b}", "", "a zero-width space"),
    ("\u{200c}", "", "a zero-width non-joiner"),
    ("\u{200d}", "", "a zero-width joiner"),
    ("\u{200e}", "", "a left-to-right mark"),
    ("\u{200f}", "", "a right-to-left mark"),
    ("\u{2060}", "", "a word joiner"),
    ("\u{feff}", "", "a byte-order mark"),
    ("\u{0}", "", "a NUL byte"),
    ("\u{1a}", "", "a Ctrl-Z character"),
];

/// Unsupported opening quotes and their possible closing quotes.
const QUOTES: &[(char, &str)] = &[
    ('“', "”“\""),
    ('”', "”"),
    ('„', "“”"),
    ('«', "»"),
    ('»', "«"),
    ('「', "」"),
    ('『', "』"),
    ('＂', "＂"),
    ('‘', "’"),
    ('’', "’"),
    ('\'', "'"),
    ('`', "`"),
];

/// Pairs of a non-Latin letter and the Latin letter that it resembles.
const LOOKALIKES: &str = "аaеeоoрpсcхxуyіiјjѕsԁdһhԛqԝwαaοoνvρp";

/// Returns the replacement and description of a commonly mistyped character.
pub(super) fn replacement_for(c: char) -> Option<(String, String)> {
    if let Some((_, symbol, name)) = CHARACTERS.iter().find(|(typed, ..)| typed.starts_with(c)) {
        return Some(((*symbol).to_owned(), (*name).to_owned()));
    }
    let ascii = full_width_to_ascii(c)?;
    Some((ascii.to_string(), format!("a full-width `{ascii}`")))
}

fn full_width_to_ascii(c: char) -> Option<char> {
    ('！'..='～').contains(&c).then(|| char::from_u32(c as u32 - 0xfee0)).flatten()
}

/// Whether `c` is a non-ASCII character other than whitespace, a quote or a known typo.
fn is_foreign(c: char) -> bool {
    !c.is_ascii()
        && !c.is_whitespace()
        && replacement_for(c).is_none()
        && closing_quotes(c).is_none()
}

fn closing_quotes(c: char) -> Option<&'static str> {
    QUOTES.iter().find(|(quote, _)| *quote == c).map(|(_, closing)| *closing)
}

/// A possibly mistyped character and the bounds of its line.
struct SuspectChar<'a> {
    text: &'a str,
    at: usize,
    c: char,
    line_start: usize,
    line_end: usize,
}

/// Returns the character-level mistakes outside strings and comments.
pub(super) fn invalid_chars(text: &str) -> Vec<Mistake> {
    let mut mistakes: Vec<Mistake> = Vec::new();
    let (mut line_start, mut line_end) = (0, 0);
    for (at, byte) in code_bytes(text, 0, text.len()) {
        let last_end = mistakes.last().map_or(0, |mistake| mistake.end);
        if is_plain(byte) || at < last_end || !text.is_char_boundary(at) {
            continue;
        }
        let Some(c) = text[at..].chars().next() else { break };
        if at >= line_end {
            (line_start, line_end) = (lines::start(text, at), lines::end(text, at));
        }
        mistakes.extend(SuspectChar { text, at, c, line_start, line_end }.mistake());
    }
    mistakes
}

/// Whether `byte` can never start a mistake.
fn is_plain(byte: u8) -> bool {
    let may_be_wrong = matches!(byte, b'\'' | b'`' | b';' | b':' | b'0'..=b'9' | 0 | 0x1a | 0x1b);
    byte.is_ascii() && !may_be_wrong
}

impl SuspectChar<'_> {
    fn mistake(&self) -> Option<Mistake> {
        if let Some(closing) = closing_quotes(self.c) {
            return Some(self.quoted(closing));
        }
        match self.c {
            '／' if self.rest_of_line().starts_with('／') => Some(self.slashes()),
            '−' if self.rest_of_line().starts_with('−') => Some(self.dashes()),
            ';' => Some(self.semicolon()),
            '\u{1b}' => Some(self.ansi_escape()),
            ':' => yaml_assignment(self.text, self.line_start, self.at, self.line_end),
            c if c.is_ascii_digit() => formatted_number(self.text, self.at, self.line_end),
            c if is_foreign(c) => Some(non_ascii_word(self.text, self.at)),
            _ => self.other_char(),
        }
    }

    fn end(&self) -> usize {
        self.at + self.c.len_utf8()
    }

    fn rest_of_line(&self) -> &str {
        &self.text[self.end()..self.line_end]
    }

    /// Reports a string in unsupported quotes, up to its closing quote.
    fn quoted(&self, closing: &str) -> Mistake {
        let message = format!("`{}` is not a valid quote character", self.c);
        let help = "enclose strings in `\"`";
        let Some((inner, rest)) = self.rest_of_line().split_once(|c: char| closing.contains(c))
        else {
            return Mistake::new(self.at, self.end(), message, help, "\"");
        };
        let end = self.line_end - rest.len();
        let fix = format!("\"{inner}\"");
        // Put the padding before the string so that its value does not change.
        let parse_as = " ".repeat(end - self.at - fix.len()) + &fix;
        Mistake { parse_as, ..Mistake::new(self.at, end, message, help, &fix) }
    }

    fn slashes(&self) -> Mistake {
        let message = "`／／` are full-width slashes".into();
        let comment = format!("//{}", &self.rest_of_line()['／'.len_utf8()..]);
        let help = "start comments with `//`";
        let mistake = Mistake::new(self.at, self.line_end, message, help, &comment);
        Mistake { parse_as: String::new(), ..mistake }
    }

    fn dashes(&self) -> Mistake {
        let message = "`−−` are Unicode minus signs".into();
        Mistake::new(self.at, self.at + "−−".len(), message, "write `--`", "--")
    }

    fn semicolon(&self) -> Mistake {
        let message = "unexpected semicolon".into();
        let fix = if self.rest_of_line().trim().is_empty() { "" } else { "," };
        Mistake::new(self.at, self.end(), message, "separate items with a newline or a comma", fix)
    }

    fn ansi_escape(&self) -> Mistake {
        let letter = self.rest_of_line().find(|c: char| c.is_ascii_alphabetic());
        let end = self.end() + letter.map_or(0, |letter| letter + 1);
        let message = "unexpected terminal color code".into();
        Mistake::new(self.at, end, message, "delete the invisible escape sequence", "")
    }

    fn other_char(&self) -> Option<Mistake> {
        let (symbol, name) = replacement_for(self.c)?;
        let message = if self.c.is_whitespace() || symbol.is_empty() {
            format!("unexpected character U+{:04X} ({name})", self.c as u32)
        } else {
            format!("`{}` is {name}", self.c)
        };
        Some(Mistake::new(self.at, self.end(), message, &replacement_help(&symbol), &symbol))
    }
}

fn replacement_help(symbol: &str) -> String {
    match symbol.trim() {
        "" if symbol.is_empty() => "delete the invisible character".to_owned(),
        "" => "replace it with an ASCII space or newline".to_owned(),
        symbol => format!("write `{symbol}`"),
    }
}

/// Reports the word that contains the non-ASCII character at `at`.
fn non_ascii_word(text: &str, at: usize) -> Mistake {
    let start = text[..at].trim_end_matches(is_word_char).len();
    let end = at + prefix_len(&text[at..], |c| is_word_char(c) || is_foreign(c));
    let word = &text[start..end];
    if !word.chars().any(char::is_alphabetic) {
        return stray_symbols(word, start);
    }
    let message = format!("invalid name `{word}`: names can contain only a–z, 0–9 and _");
    if let Some(fixed) = to_latin(word) {
        return Mistake::new(start, end, message, &lookalike_help(word, &fixed), &fixed);
    }
    let help = "use an ASCII name, and put other text in a `///` comment above the declaration or \
        in a double-quoted string";
    Mistake { parse_as: placeholder_name(word), ..Mistake::blank(start, end, &message, help, None) }
}

fn stray_symbols(symbols: &str, start: usize) -> Mistake {
    let message = format!("unexpected `{symbols}`");
    let help = "enclose strings in `\"` and start comments with `//`";
    Mistake::blank(start, start + symbols.len(), &message, help, None)
}

fn lookalike_help(word: &str, fixed: &str) -> String {
    let other = word.chars().find(|c| !is_word_char(*c)).unwrap_or(' ');
    format!("write `{fixed}` in ASCII letters (`{other}` is U+{:04X})", other as u32)
}

/// Replaces lookalike letters with a–z. Returns `None` if a letter has no Latin lookalike.
fn to_latin(word: &str) -> Option<String> {
    word.chars().map(|c| if is_word_char(c) { Some(c) } else { latin(c) }).collect()
}

fn latin(c: char) -> Option<char> {
    let mut pairs = LOOKALIKES.chars().zip(LOOKALIKES.chars().skip(1)).step_by(2);
    pairs.find(|(other, _)| *other == c).map(|(_, latin)| latin)
}

/// Maps `word` deterministically to a valid name with the same byte length.
pub(crate) fn placeholder_name(word: &str) -> String {
    word.bytes().map(|byte| char::from(letter_for(byte))).collect()
}

fn letter_for(byte: u8) -> u8 {
    if is_word_char(byte.into()) { byte.to_ascii_lowercase() } else { b'a' + byte % 26 }
}
