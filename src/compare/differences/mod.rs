//! Finds the values of the same identity that differ between two bundles.

pub(super) mod allocators;
pub(super) mod blocks;
pub(super) mod cluster;
pub(super) mod embedded_files;
pub mod fields;
pub(super) mod files;
pub(super) mod machines;
pub(super) mod needs;
pub mod objects;
pub(super) mod rail_policies;
pub(super) mod renames;
pub(super) mod scripts;
pub(super) mod subject;
pub(super) mod tables;
pub(super) mod values;
