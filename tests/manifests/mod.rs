//! User manifests, inside and outside a design.

pub mod api_server;
mod budgets;
pub mod containers;
pub mod documents;
mod final_objects;
mod included;
pub mod loose_files;
mod schemas;
mod without_design;
mod without_nodes;
