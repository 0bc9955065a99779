//! Planning of fabrics, cables and addresses, and its exports.

pub mod exports;
pub mod failures;
pub mod forwarding;
mod host_links;
mod links;
pub mod lock;
pub mod materials;
pub mod paths;
pub mod planning;
pub mod switches;
