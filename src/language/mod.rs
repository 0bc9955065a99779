//! The design language.
//!
//! - In: the text of a design, its parameters and its tables.
//! - Out: a `Design`, and the errors of syntax, names and types.
//! - Not here: what must be planned, such as cables, addresses and the hosts of pods.

pub mod design;
pub(crate) mod elaborate;
pub mod format;
pub mod lang;
pub mod schema;
pub mod syntax;
