//! Rules for pools: kubelet reservations, NUMA, HugePages and membership.

pub(super) mod cpu_reservation;
mod empty_pool;
pub(super) mod host_in_multiple_pools;
pub(super) mod hugepages_missing;
pub(super) mod hugepages_size;
pub(super) mod hugepages_split;
pub(super) mod little_host_memory;
pub(super) mod memory_reservation;
pub(super) mod mismatched_devices;
pub(super) mod mixed_pool;
pub(super) mod node_group_size;
pub(super) mod numa_fragmentation;
pub(super) mod odd_cpus;
pub(super) mod reserved_label;
pub(super) mod shared_cpu_core;
pub(super) mod single_numa_node;
pub(super) mod too_many_numa_nodes;
pub(super) mod uneven_numa;
pub(super) mod unkeepable;
pub(super) mod unpinned_cpus;
mod unpooled_gpus;
pub(super) mod unwritten_firmware;

use super::{Context, Rule};
use crate::language::design::Pool;

/// The pool rules, sorted by code.
pub static RULES: &[&Rule] = &[
    &cpu_reservation::RULE,
    &memory_reservation::RULE,
    &hugepages_size::RULE,
    &single_numa_node::RULE,
    &hugepages_missing::RULE,
    &hugepages_split::RULE,
    &host_in_multiple_pools::RULE,
    &mixed_pool::RULE,
    &numa_fragmentation::RULE,
    &odd_cpus::RULE,
    &reserved_label::RULE,
    &uneven_numa::RULE,
    &shared_cpu_core::RULE,
    &node_group_size::RULE,
    &mismatched_devices::RULE,
    &too_many_numa_nodes::RULE,
    &little_host_memory::RULE,
    &unkeepable::RULE,
    &unwritten_firmware::RULE,
    &unpinned_cpus::RULE,
    &unpooled_gpus::RULE,
    &empty_pool::RULE,
];

fn threads_per_core(cx: &Context, pool: &Pool) -> i64 {
    cx.first_host(pool).map_or(1, |host| host.system.threads_per_core())
}

/// Returns the field path of the pool's `n`th `hugepages` block. Each page size has its own block.
fn pages_key(n: usize) -> String {
    if n == 0 { "hugepages".to_owned() } else { format!("hugepages[{n}]") }
}
