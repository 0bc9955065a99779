//! `aic diff`, `aic rollout` and pull request review.

mod access;
mod credentials;
mod damaged_bundles;
mod effects;
pub mod field_sweep;
mod forecasts;
mod gate;
mod generated_objects;
pub mod git;
mod host_networks;
mod identity;
pub mod impacts;
mod local_data;
mod losses;
mod machines;
mod maintenance;
mod ordinary_edits;
mod pool_moves;
mod pull_requests;
mod reasons;
pub mod revisions;
mod rollouts;
mod round_trip;
mod spellings;
mod teams;
mod verdicts;
mod versions;
