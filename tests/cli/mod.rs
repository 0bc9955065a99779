//! The command line.

pub mod commands;
mod estimates;
mod fixes;
mod grow_to;
mod helps;
mod inputs;
mod interruptions;
mod next_steps;
mod orders;
mod outputs;
mod places;
mod previous_bundle;
mod prices;
mod projects;
mod proposal;
mod quiet;
mod serving_speed;
mod side_commands;
mod sizing;
mod skipped;
mod stated_defaults;
mod template_sizes;
mod test_files;
mod topo;
mod upgrades;
mod users;
