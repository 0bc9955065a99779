//! Everything that follows from a design.
//!
//! - In: a `Design`, its manifests, its inventories and its lock file.
//! - Out: cables, addresses, nodes, placed pods, Helm releases and allowed connections.
//! - Not here: the rules that judge a finished plan, or writing a bundle.

pub(crate) mod addons;
pub(crate) mod choices;
pub(crate) mod flows;
pub mod inventory;
pub mod lock;
pub(crate) mod namespaces;
pub mod nodes;
pub(crate) mod objects;
pub(crate) mod pods;
pub(crate) mod simulate;
pub mod topology;
