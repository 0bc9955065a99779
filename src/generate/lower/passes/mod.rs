//! The passes that rewrite the generated files.

pub(super) mod empty_tables;
pub mod images;
pub(super) mod marks;
pub(crate) mod patches;
pub(super) mod release;
