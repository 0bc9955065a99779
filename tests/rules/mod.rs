//! The built-in rules and the diagnostic pipeline.

mod applications;
mod edits;
mod escape_hatches;
pub mod field_paths;
mod first_messages;
pub mod front_ends;
pub mod mistakes;
pub mod models;
pub mod named_checks;
pub mod pages;
pub mod pipeline;
mod platform_settings;
pub mod queues;
mod reuse;
mod schedulers;
pub mod scope;
mod servers;
pub mod shared_scheduling;
mod silent_settings;
pub mod spellings;
mod suggestions;
