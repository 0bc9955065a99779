//! Decodes text files. The rest of the compiler sees only UTF-8 and `\n`.

/// What an edited file keeps: its line endings, and the byte order mark by which Excel knows UTF-8.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Form {
    has_bom: bool,
    crlf: bool,
}

/// Compiles a pattern that is part of the program.
pub(crate) fn regex(pattern: &str) -> regex::Regex {
    regex::Regex::new(pattern).unwrap_or_else(|error| unreachable!("invalid pattern: {error}"))
}

/// Decodes UTF-8, or UTF-16 with a byte order mark. Returns the text and its original form.
///
/// # Errors
/// Fails on other bytes. The message includes the line number.
pub fn decode(bytes: &[u8]) -> Result<(String, Form), String> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    if is_malformed {
        let before = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
        let line = unix(before.to_owned()).0.matches('\n').count() + 1;
        return Err(format!("not UTF-8 at line {line}; save it as UTF-8"));
    }

    let (text, crlf_count) = unix(text.into_owned());
    let crlf = crlf_count > 0 && crlf_count * 2 > text.matches('\n').count();
    let has_bom = encoding_rs::Encoding::for_bom(bytes).is_some();
    Ok((text, Form { has_bom, crlf }))
}

/// Decodes a file according to its name. A workbook becomes CSV.
pub(crate) fn decode_file(path: &str, bytes: &[u8]) -> Result<(String, Form), String> {
    let (file, sheet) = super::workbook::split(path);
    match &*file.rsplit('.').next().unwrap_or_default().to_lowercase() {
        "xlsx" => decode(&super::workbook::to_csv(bytes, sheet)?),
        "csv" | "tsv" => decode_without_nul(bytes).map_err(|why| format!("{why} or .xlsx")),
        "yaml" | "yml" | "json" => decode_without_nul(bytes),
        _ => decode(bytes),
    }
}

/// ASCII text in a wider encoding is valid UTF-8, with a NUL character beside each letter.
fn decode_without_nul(bytes: &[u8]) -> Result<(String, Form), String> {
    let (text, form) = decode(bytes)?;
    if text.contains('\0') {
        Err("has NUL characters; save it as UTF-8".into())
    } else {
        Ok((text, form))
    }
}

/// Converts line endings to `\n`. Also returns the number of CRLF endings.
pub fn unix(text: String) -> (String, usize) {
    if !text.contains('\r') {
        return (text, 0);
    }
    if !text.contains('\n') {
        // Classic Mac OS used a bare CR, and some exports still do.
        return (text.replace('\r', "\n"), 0);
    }
    let unix = text.replace("\r\n", "\n");
    let crlf_count = text.len() - unix.len();
    (unix, crlf_count)
}

/// Like `str::split_once` with an ASCII separator, but several times faster on short strings.
#[inline]
pub(crate) fn split_at_byte(text: &str, separator: u8) -> Option<(&str, &str)> {
    let at = text.bytes().position(|byte| byte == separator)?;
    Some((text.get(..at)?, text.get(at + 1..)?))
}

/// Returns the last character boundary at or before `at`. Offsets can point inside a character if
/// characters were substituted before parsing.
pub fn boundary(text: &str, at: usize) -> usize {
    (0..=at.min(text.len())).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0)
}

impl Form {
    /// Encodes `text` as UTF-8 in this form.
    pub fn encode(self, text: &str) -> Vec<u8> {
        let bom = if self.has_bom { "\u{feff}" } else { "" };
        let line_end = if self.crlf { "\r\n" } else { "\n" };
        [bom, &text.replace('\n', line_end)].concat().into_bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_and_line_endings_round_trip() {
        let text = "// 机架 🚀\nrack a {}\n";
        for has_bom in [false, true] {
            for crlf in [false, true] {
                let form = Form { has_bom, crlf };
                assert_eq!(decode(&form.encode(text)).unwrap(), (text.to_owned(), form));
            }
        }

        let marked = format!("\u{feff}{text}");
        let utf16 = Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes));
        assert_eq!(decode(&utf16).unwrap().0, text);
    }

    #[test]
    fn unsupported_encoding_error_has_line_number() {
        // 机架 in GBK.
        let gbk = [b"// a\n// ".as_slice(), &[0xbb, 0xfa, 0xbc, 0xdc], b"\n"].concat();
        assert_eq!(decode(&gbk).unwrap_err(), "not UTF-8 at line 2; save it as UTF-8");
    }
}
