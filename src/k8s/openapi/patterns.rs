//! Compiles and caches the Go regular expressions in schemas.

use std::collections::HashMap;
use std::iter::Peekable;
use std::str::Chars;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use regex::{Regex, RegexBuilder};

/// A cache of compiled patterns. CRDs repeat the same patterns thousands of times.
#[derive(Default)]
pub struct Patterns(Mutex<Cache>);

/// Maps each pattern to its regex or compilation error.
type Cache = HashMap<String, Result<Arc<Regex>, String>>;

impl Patterns {
    /// Whether `text` matches the pattern.
    ///
    /// # Errors
    ///
    /// Returns the reason if the pattern does not compile.
    pub fn matches(&self, pattern: &str, text: &str) -> Result<bool, String> {
        let cached = self.cache().get(pattern).cloned();
        let regex = cached.unwrap_or_else(|| self.add(pattern))?;
        Ok(regex.is_match(text))
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn add(&self, pattern: &str) -> Result<Arc<Regex>, String> {
        let compiled = compile(pattern);
        self.cache().insert(pattern.to_owned(), compiled.clone());
        compiled
    }
}

/// Enables octal escapes because Go supports `\0`. Raises the size limit for long repetitions, such
/// as 253-character names.
fn compile(pattern: &str) -> Result<Arc<Regex>, String> {
    let compiled = RegexBuilder::new(&translate(pattern)).octal(true).size_limit(1 << 26).build();
    // The last line describes the error. The preceding lines show its position.
    compiled.map(Arc::new).map_err(|e| {
        e.to_string().lines().last().unwrap_or("").trim_start_matches("error: ").to_owned()
    })
}

/// Translates Go syntax for the `regex` crate. In Go, `[` is a literal inside a character class,
/// and `\d`, `\s` and `\w` match only ASCII.
fn translate(pattern: &str) -> String {
    let mut out = String::with_capacity(pattern.len());
    let mut chars = pattern.chars().peekable();
    while let Some(ch) = chars.next() {
        match ch {
            '\\' => escape(&mut chars, &mut out),
            '[' => brackets(&mut chars, &mut out),
            _ => out.push(ch),
        }
    }
    out
}

/// The unread characters of a pattern.
type PatternChars<'a> = Peekable<Chars<'a>>;

/// Translates the character after a backslash.
fn escape(chars: &mut PatternChars, out: &mut String) {
    match chars.next() {
        Some(class @ ('d' | 's' | 'w' | 'D' | 'S' | 'W')) => out.push_str(&ascii_class(class)),
        Some(other) => out.extend(['\\', other]),
        None => out.push('\\'),
    }
}

/// The ASCII equivalent of `\d`, `\s`, `\w` or their negations.
fn ascii_class(class: char) -> String {
    let negation = if class.is_uppercase() { "^" } else { "" };
    let ranges = match class.to_ascii_lowercase() {
        'd' => "0-9",
        's' => r"\t\n\f\r ",
        _ => "0-9A-Za-z_",
    };
    format!("[{negation}{ranges}]")
}

/// Translates a character class, including its closing bracket.
fn brackets(chars: &mut PatternChars, out: &mut String) {
    open_brackets(chars, out);
    while let Some(ch) = chars.next() {
        within_brackets(ch, chars, out);
        if ch == ']' {
            break;
        }
    }
}

fn within_brackets(ch: char, chars: &mut PatternChars, out: &mut String) {
    match ch {
        '\\' => escape(chars, out),
        '[' if chars.peek() == Some(&':') => named_class(chars, out),
        '[' | '&' | '~' => out.extend(['\\', ch]),
        _ => out.push(ch),
    }
}

/// Starts a character class. A leading `]` is a literal.
fn open_brackets(chars: &mut PatternChars, out: &mut String) {
    out.push('[');
    out.extend(chars.next_if_eq(&'^'));
    if chars.next_if_eq(&']').is_some() {
        out.push_str(r"\]");
    }
}

/// Copies a nested class such as `[:alpha:]`, including its closing bracket.
fn named_class(chars: &mut PatternChars, out: &mut String) {
    out.push('[');
    for ch in chars {
        out.push(ch);
        if ch == ']' {
            break;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_follow_go_syntax() {
        let patterns = Patterns::default();
        let matches = |pattern, text| patterns.matches(pattern, text).unwrap();
        assert!(matches(r"^[^[\]]+$", "a") && !matches(r"^[^[\]]+$", "a["));
        assert!(matches(r"^[]a]+$", "a]"));
        assert!(matches(r"^\d[\w-]*$", "1a-b") && !matches(r"^\d$", "٣"));
        assert!(matches(r"^(/[^/\0]+)+$", "/a/b") && !matches(r"^(/[^/\0]+)+$", "a"));
        assert!(
            matches("^[[:alpha:]&&x]$", "&")
                && matches("^(?i)ab$", "AB")
                && matches(r"^\PC*$", "ab")
        );
        assert!(matches(r"^\\d$", r"\d") && matches("^[^ ]{1,253}$", "a"));
        assert_eq!(
            patterns.matches("a(?=b)", "ab").unwrap_err(),
            "look-around, including look-ahead and look-behind, is not supported"
        );
    }
}
