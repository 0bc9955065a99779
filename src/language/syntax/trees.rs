//! Keeps syntax trees between the compilations of an editor. A keystroke changes one file, and
//! nothing before the cursor.

use std::cell::RefCell;

use rustc_hash::FxHashMap;

use super::ast::File;
use super::parser::Prefix;
use super::recover;
use crate::support::base::{Diagnostic, FileId};

/// The last version of each parsed text, by its file and its offset in that file.
#[derive(Default)]
pub(crate) struct Trees(RefCell<FxHashMap<(FileId, u32), Parsed>>);

#[derive(Default)]
struct Parsed {
    text: String,
    valid: Prefix,
}

impl Trees {
    /// Like [`super::parse_part`], but reuses the items before the first change of the text.
    pub fn parse(&self, file: FileId, text: &str, base: u32) -> (File, Vec<Diagnostic>) {
        let mut all = self.0.borrow_mut();
        let last = all.entry((file, base)).or_default();

        if last.text != text {
            let same = last.text.bytes().zip(text.bytes()).take_while(|(old, new)| old == new);
            last.valid.truncate(same.count());
            text.clone_into(&mut last.text);
        }
        recover::resume(file, text, base, &mut last.valid)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "//! A file.\nuse std\nlet a = 1, let b = \"x\\q\"\n/// Doc.\n\
        @allow(AIC0401, \"é\")\nrack r[2] {\n  host h : x\n}\nif a > 0 { let c = 1 }\n\
        else { let c = 2 }\nlet d = a\n  + 2\nqueue q { gpus = 1 }\nlet e = 5\n";

    #[test]
    fn every_edit_gives_the_tree_of_a_new_parse() {
        for text in [TEXT, &TEXT.replace("\\q", "")] {
            let trees = Trees::default();
            for (at, old) in text.char_indices() {
                for new in ["", "\n", "{", "}", "\"", "+", "，", "else ", "// "] {
                    let edited = [&text[..at], new, &text[at + old.len_utf8()..]].concat();
                    for version in [&edited, &edited, text] {
                        let reused = trees.parse(FileId(1), version, 0);
                        let fresh = crate::language::syntax::parse(FileId(1), version);
                        assert_eq!(format!("{reused:?}"), format!("{fresh:?}"), "{version}");
                    }
                }
            }
        }
    }
}
