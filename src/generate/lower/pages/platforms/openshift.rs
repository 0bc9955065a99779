//! `cluster/README.md` for OpenShift.

use crate::generate::Compilation;
use crate::generate::lower::distributions::openshift::release;
use crate::generate::lower::distributions::pools;

/// The README table row for the hosts file, and the first installation step.
fn hosts_instructions(has_macs: bool) -> [&'static str; 2] {
    if has_macs {
        [
            "| agent-config.yaml | MAC addresses, roles and network configuration of the hosts | \
            before installation; the installer also deletes this file |",
            "Copy `install-config.yaml` and `agent-config.yaml` to an empty directory outside the \
            bundle.",
        ]
    } else {
        [
            "| hosts/*.yaml | one nmstate document per host, for the host's `networkConfig` in \
            agent-config.yaml | before installation |",
            "`agent-config.yaml` identifies hosts by MAC address. To generate it, give each host \
            a `mac`, or fill in `../hosts/nics.csv` if it exists. Then run `aic build` again.",
        ]
    }
}

pub(super) fn page(c: &Compilation, has_macs: bool) -> String {
    let disk = c.design.control_plane.as_ref().and_then(|cp| cp.etcd_disk.as_deref());
    files_section(c, has_macs) + STEPS + &disk.map(etcd_disk_note).unwrap_or_default()
}

/// The README's file table and first step.
fn files_section(c: &Compilation, has_macs: bool) -> String {
    let pools: Vec<&str> = pools(c).map(|(_, pool)| pool.name.as_str()).collect();
    let [hosts, first] = hosts_instructions(has_macs);
    format!(
        "# Install cluster {} on OpenShift {}\n\n| File | Contents | When to use it |\n\
        |---|---|---|\n| install-config.yaml | installer configuration; in a copy, add your pull \
        secret and SSH key | before installation; keep a copy, because the installer deletes the \
        file |\n{hosts}\n| manifests/*.yaml | MachineConfigs for the pools {}; auditing, \
        encryption, API Priority and Fairness | copy to `openshift/` in the installer's directory, \
        or run `oc apply -f manifests/` after installation |\n\n1. {first}\n",
        c.design.cluster.name,
        release(c),
        pools.join(", ")
    )
}

const STEPS: &str = "2. Run `openshift-install agent create image --dir <folder>` and boot every \
    host from the image.\n3. Run `../kubernetes/nodes/apply.sh` to label each node for its \
    MachineConfigPool. OpenShift then drains and **reboots** the node.\n4. Follow \
    `../install/README.md`.\n\nA change in `manifests/` drains and reboots the pool's nodes, one \
    eighth of the pool at a time. Run `oc get mcp` to see the progress.\n";

fn etcd_disk_note(disk: &str) -> String {
    format!(
        "\nBefore the first boot, format the disk `{disk}` on each control plane host with the \
        label etcd (`mkfs.ext4 -L etcd`). The systemd unit in manifests/control-plane.yaml mounts \
        it.\n"
    )
}
