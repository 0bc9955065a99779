//! Parses source text into a syntax tree. [`parse`] never fails: an invalid item becomes
//! [`ast::ItemKind::Broken`] with exactly one diagnostic.

pub mod ast;
pub(crate) mod lexer;
pub(crate) mod lines;
pub mod mentions;
pub mod mistyped;
mod parser;
mod recover;
pub(crate) mod trees;

use crate::support::base::{Diagnostic, FileId};

/// The grammar shown in the language reference. It contains no error recovery.
mod grammar {
    #![allow(missing_docs, reason = "the derive makes an enum of the grammar's rules")]

    #[derive(pest_derive::Parser)]
    #[grammar = "../grammar/aic.pest"]
    pub struct Grammar;
}

use grammar::{Grammar, Rule};
pub(crate) use parser::invalid_literals;

/// Maximum nesting depth. Bounds the recursion in all later stages.
const MAX_DEPTH: usize = 64;
/// Maximum length of an operator chain. Each operator adds one level to the tree.
const MAX_CHAIN: usize = 1000;

/// Maximum number of items per file. A design with a million GPUs needs a tenth of this.
const MAX_ITEMS: usize = 250_000;
/// Maximum file size in bytes. Real designs are smaller, and any file of this size is parsed within
/// a second.
pub const LONGEST_FILE: usize = crate::support::base::limits::Kind::Design.bytes() as usize;

/// Parses one file.
pub fn parse(file: FileId, text: &str) -> (ast::File, Vec<Diagnostic>) {
    recover::parse(file, text, 0)
}

/// Parses one declaration that starts at byte `base` of a file. Spans are relative to the file.
pub fn parse_part(file: FileId, text: &str, base: u32) -> (ast::File, Vec<Diagnostic>) {
    recover::parse(file, text, base)
}

/// Parses a standalone expression, such as a schema default or a `--set` value.
pub fn parse_expression(file: FileId, text: &str) -> Option<ast::Expr> {
    parser::expression(file, text)
}

/// Whether `c` can appear in a name, keyword or number.
pub(crate) fn is_word_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}
