//! The tokens that the formatter works on.

pub use crate::language::syntax::lexer::{KEYWORDS, Kind, Token, tokens};
