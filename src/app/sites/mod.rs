//! Compares the sites of a project with their past: a bundle on disk, or a Git revision. The
//! commands call this module, and print its results.
#![allow(clippy::disallowed_methods, reason = "bundles and revisions are on disk")]

// Each module imports only those above it. The blank lines stop rustfmt from sorting them.
pub mod allowance;

pub mod accept;

pub mod previous;

pub mod places;

pub mod site;

pub mod side;

mod edits;

mod causes;

pub mod sides;

pub mod helm;

pub mod changes;

pub mod upgrade;
