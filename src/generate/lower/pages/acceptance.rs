//! `acceptance/README.md`.

use super::{Bundle, unexecuted};
use crate::generate::lower::Content;
use crate::support::base::compact::set_of;

pub(super) const PATH: &str = "acceptance/README.md";

/// Each stage with what it does, in order. Bandwidth tests come before the burn-in, because DCGM
/// reports false alarms on hot GPUs.
const STAGES: [(&str, &str); 10] = [
    (
        "collect",
        "Reads the facts of each host over SSH, and the nodes with `kubectl`. Changes nothing.",
    ),
    ("hosts", "Runs DCGM diagnostics or `amd-smi`, and an all-reduce inside each GPU host."),
    ("disks", "Measures the kubelet's disk on each GPU host with a file of 1 GiB."),
    ("rails", "Measures each RDMA port between pairs of hosts."),
    ("units", "Runs an all-reduce in each leaf group."),
    ("fabric", "Runs an all-reduce on all hosts of each pool."),
    (
        "storage",
        "Writes and reads scratch files from all hosts on each shared volume's StorageClass.",
    ),
    ("checkpoint", "Writes and reads as much data as a checkpoint has."),
    ("etcd", "Measures fdatasync next to the data of etcd. Writes 22 MiB."),
    (
        "burn-in",
        "Repeats DCGM level 4 and the all-reduce for `HOURS` (default 24). Runs only if named.",
    ),
];

pub(super) fn page(bundle: &Bundle) -> Option<String> {
    let Content::Text(tests) = bundle.artifacts.files.get("acceptance/tests.txt")? else {
        return None;
    };

    let used = set_of(tests.lines().filter_map(|line| line.split(' ').next()));
    let rows = STAGES.iter().filter(|(stage, _)| used.contains(stage));
    let rows: String = rows.map(|(stage, what)| format!("| `{stage}` | {what} |\n")).collect();

    let mut out = include_str!("acceptance.md").replace("STAGES\n", &rows);
    out.extend(unexecuted::section(&bundle.c.design, bundle.artifacts));
    Some(out)
}
