//! The command line.

pub mod commands;
mod fixes;
pub mod new_user;
mod projects;
mod sizing;
mod skipped;
mod users;
