//! The numbers that Linux gives to the CPU threads of a host.

use std::collections::BTreeSet;

use crate::language::design::{System, ThreadNumbering};

/// The threads of cores, which are counted socket by socket.
pub(crate) fn threads_of(system: &System, cores: impl Iterator<Item = i64>) -> BTreeSet<i64> {
    let total: i64 = system.cpus().map(|(_, cpu)| cpu.cores).sum();
    let sockets = system.cpus().count().max(1) as i64;
    let (per_socket, per_core) = ((total / sockets).max(1), system.threads_per_core());

    let mut all = BTreeSet::new();
    for core in cores.take(MAX_THREADS) {
        all.extend((0..per_core).take(MAX_THREADS - all.len()).map(|thread| {
            match system.thread_numbering {
                ThreadNumbering::CoresFirst => core + thread * total,
                ThreadNumbering::Adjacent => core * per_core + thread,
                ThreadNumbering::Alternating => {
                    core % per_socket * sockets + core / per_socket + thread * total
                }
            }
        }));
    }
    all
}

/// Bounds the work for a mistyped number of cores.
pub(crate) const MAX_THREADS: usize = 1 << 16;

/// The threads of each NUMA node that has CPUs.
pub(crate) fn by_numa_node(system: &System) -> Vec<BTreeSet<i64>> {
    let (mut nodes, mut first) = (Vec::new(), 0);
    for (_, cpu) in system.cpus() {
        let size = cpu.cores / cpu.numa_nodes.max(1);
        for node in 0..cpu.numa_nodes.max(1) {
            nodes.push(threads_of(system, first + node * size..first + (node + 1) * size));
        }
        first += cpu.cores;
    }
    nodes
}

/// Formats a CPU list as the kernel does, such as `0-3,64-67`.
pub(crate) fn list(threads: &BTreeSet<i64>) -> String {
    let threads = Vec::from_iter(threads.iter().copied());
    let runs = threads.chunk_by(|a, b| a + 1 == *b).map(|run| match run {
        [first, .., last] => format!("{first}-{last}"),
        _ => run[0].to_string(),
    });
    Vec::from_iter(runs).join(",")
}
