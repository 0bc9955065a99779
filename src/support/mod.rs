//! Types and tables that all parts use.
//!
//! - In: text and file names.
//! - Out: spans, diagnostics, quantities, bundle paths, pinned versions and atomic writes.
//! - Not here: anything that reads a design.

pub mod base;
pub mod disk;
pub mod transaction;
pub mod versions;
