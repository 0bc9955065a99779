//! Generates `peers.sh`, which disables PCIe ACS so that GPU-to-NIC traffic bypasses the CPU.

use super::HostFile;
use crate::generate::Compilation;
use crate::language::design::effects;
use crate::language::design::{Pool, group_hosts};
use crate::plan::topology::peer_traffic::PeerTraffic;
use crate::support::base::escape::shell_word;

/// Returns the script if pods use GPUs and RDMA ports directly and the design disables ACS.
pub(super) fn script(c: &Compilation, pool: &Pool) -> Option<HostFile> {
    if c.topology.peer_traffic(&c.design, pool) != Some(PeerTraffic::GpuToNic) {
        return None;
    }
    let groups = group_hosts(&pool.hosts, |host| c.design.hosts[host].firmware.acs);
    groups.iter().find(|group| !group.facts)?;

    let mut text = TEXT.to_owned();
    if let Some(keeping) = groups.iter().find(|group| group.facts) {
        let names =
            Vec::from_iter(keeping.hosts.iter().map(|id| shell_word(&c.design.hosts[*id].name)));
        let exception = format!(
            "set -eu\n\n# These hosts keep ACS.\nhost=$(uname -n)\ncase $host in\n  {}) \
            exit 0 ;;\nesac\n",
            names.join(" | ")
        );
        text = text.replacen("set -eu\n", &exception, 1);
    }
    Some(HostFile::boot(effects::ACS, "peers.sh", text))
}

/// Firmware without an ACS option re-enables ACS at every boot. Source: docs.nvidia.com, NCCL,
/// "Troubleshooting", PCI Access Control Services.
const TEXT: &str = include_str!("scripts/peers.sh");
