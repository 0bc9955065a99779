//! The command line.

mod briefs;
pub mod commands;
mod fixes;
pub mod new_user;
mod projects;
mod serving_speed;
mod side_commands;
mod sizing;
mod skipped;
mod test_files;
mod upgrades;
mod users;
