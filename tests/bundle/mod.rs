//! The generated files.

pub mod addons;
mod admission;
mod autoscaling;
pub mod combinations;
pub mod connectivity;
pub mod data_safety;
pub mod device_results;
pub mod devices;
mod dra;
pub mod enum_values;
pub mod examples;
pub mod flows;
mod gitops;
pub mod install_sim;
pub mod openapi;
pub mod other_versions;
mod platforms;
pub mod provision;
pub mod rails;
pub mod readers;
pub mod readme_design;
pub mod references;
pub mod released;
pub mod small_clusters;
pub mod stock_hosts;
pub mod storage;
pub mod tenants;
