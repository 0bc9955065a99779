//! API types and helpers that both the add-on stage and the bundle generator use.

pub mod kinds;
pub mod merge;
pub mod metrics;
pub mod object;
pub(crate) mod owners;
pub(crate) mod patch;
pub mod proxy;
pub mod yaml;
