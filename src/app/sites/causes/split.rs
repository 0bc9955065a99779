//! Divides the pieces of a line diff into edits that can be tried separately.

use crate::compare::Piece;

/// Neighboring lines can be unrelated edits. Splits off each line that is replaced by its like.
pub fn separate(piece: Piece) -> Vec<Piece> {
    let [old, new] =
        [&piece.old, &piece.new].map(|text| Vec::from_iter(text.split_inclusive('\n')));
    let is_alike = |[before, after]: [&str; 2]| {
        old.len() == new.len()
            || before.split_whitespace().take(2).eq(after.split_whitespace().take(2))
    };

    let mut pieces = Vec::new();
    for ((before, after), line) in old.iter().zip(&new).zip(piece.line..) {
        if !is_alike([before, after]) {
            break;
        }
        pieces.push(Piece { line, old: (*before).into(), new: (*after).into() });
    }

    let paired = pieces.len();
    if paired < old.len().max(new.len()) {
        let [old, new] = [old, new].map(|lines| lines[paired..].concat());
        pieces.push(Piece { line: piece.line + paired, old, new });
    }
    pieces
}

/// Splits off each whole declaration that a piece adds or removes before its last one.
pub fn by_declaration(piece: Piece) -> Vec<Piece> {
    let [mut old, mut new] = [&piece.old, &piece.new].map(|text| declarations(text));
    let is_one_for_one = old.len() == new.len();
    let [mut last_old, last_new] = [old.pop(), new.pop()].map(Option::unwrap_or_default);

    // The diff also pairs declarations that are neither the same one nor its renamed self.
    if let (Some([old_kind, old_name]), Some([kind, name])) = (head(&last_old), head(&last_new))
        && (old_kind != kind || old_name != name && !is_one_for_one)
    {
        old.push(std::mem::take(&mut last_old));
    }

    let (mut pieces, mut line) = (Vec::new(), piece.line);
    for text in old {
        let count = text.lines().count();
        pieces.push(Piece { line, old: text, new: String::new() });
        line += count;
    }
    pieces.extend(new.into_iter().map(|text| Piece { line, old: String::new(), new: text }));
    pieces.push(Piece { line, old: last_old, new: last_new });
    pieces
}

/// The kind and the name of the top-level declaration with which some lines start.
fn head(lines: &str) -> Option<[&str; 2]> {
    let first = lines.lines().find(|line| !line.is_empty() && !line.starts_with(['/', '@']))?;
    let mut words = first.split([' ', '[']).filter(|word| !word.is_empty());
    first.starts_with(char::is_alphabetic).then_some([words.next()?, words.next()?])
}

/// Divides lines before each declaration of the top level, or before its comments and annotations.
fn declarations(lines: &str) -> Vec<String> {
    let (mut texts, mut text) = (Vec::new(), String::new());
    let mut has_declaration = false;
    for line in lines.split_inclusive('\n') {
        let is_declaration = line.starts_with(char::is_alphabetic);
        if has_declaration && (is_declaration || line.starts_with(['/', '@'])) {
            texts.push(std::mem::take(&mut text));
            has_declaration = false;
        }
        has_declaration |= is_declaration;
        text += line;
    }
    texts.push(text);
    texts
}
