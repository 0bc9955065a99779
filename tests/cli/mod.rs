//! The command line.

mod briefs;
pub mod commands;
mod fixes;
pub mod new_user;
mod projects;
mod serving_speed;
mod sizing;
mod skipped;
mod users;
