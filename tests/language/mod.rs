//! The design language, its formatter and its standard library.

pub mod diagnostics;
pub mod edits;
pub mod format;
pub mod fuzz;
pub mod grammar;
pub mod library;
mod mistakes;
pub mod policies;
mod unknown_values;
