//! Generates `hosts/POOL/` for hosts that somebody else installs. It has only the settings that the
//! design states or needs, in a form that every installer can take. No script applies them.

use super::kubelet::Kubelet;
use super::{HardwareNeeds, HostFile, MEMLOCK, SYSCTL_PATH, peers, roce};
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::language::design::{Capability, Kept, Pool, PoolId, Rdma, effects};
use crate::support::base::bundle_path::KUBELET_DROP_IN;

pub(in crate::generate::lower) const KERNEL_ARGUMENTS: &str = "kernel-cmdline";

const DROP_IN_COMMENT: &str = "Copy this file to the kubelet's `--config-dir`. Its name must end \
    in `.conf`. The kubelet merges it into the installer's configuration.";

pub(in crate::generate::lower) fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    for (id, pool) in c.design.pools.with_ids().filter(|(_, pool)| !pool.hosts.is_empty()) {
        let path = |name: &str| format!("hosts/{}/{name}", pool.name);

        let kubelet = Kubelet::of(c, id);
        if let Some(settings) = kubelet.stated_settings() {
            let document = kubelet.file(&settings, DROP_IN_COMMENT);
            artifacts.objects(path(KUBELET_DROP_IN), vec![document]);
        }

        let arguments = kernel_arguments(c, pool);
        if !arguments.is_empty() {
            artifacts.text(path(KERNEL_ARGUMENTS), super::kernel(&arguments));
        }
        for HostFile { name, text, .. } in files(c, pool) {
            artifacts.text(path(&name), text);
        }
    }
}

/// Whether the hosts of a pool need any setting.
pub(in crate::generate::lower) fn has_settings(c: &Compilation, id: PoolId) -> bool {
    let pool = &c.design.pools[id];
    !pool.hosts.is_empty()
        && (Kubelet::of(c, id).stated_settings().is_some()
            || pool.offers_rdma()
            || !kernel_arguments(c, pool).is_empty()
            || !files(c, pool).is_empty())
}

fn kernel_arguments(c: &Compilation, pool: &Pool) -> Vec<String> {
    if c.design.keeps(pool, Kept::Kernel) { Vec::new() } else { super::kernel_arguments(c, pool) }
}

/// The files of a pool, except the kubelet's and the kernel arguments.
pub(in crate::generate::lower) fn files(c: &Compilation, pool: &Pool) -> Vec<HostFile> {
    let mut out = Vec::new();

    let sysctls = super::stated_sysctls(c, pool);
    if !sysctls.is_empty() {
        out.push(super::sysctl_file(format!("# {SYSCTL_PATH}\n{sysctls}")));
    }

    // A cloud's image has the modules of its own adapters.
    let has_own_rails =
        pool.rdma.as_ref().is_some_and(|rdma| !matches!(rdma.mode, Rdma::Efa | Rdma::Gke));
    let has_driver_options =
        c.design.cluster.host_gpu_driver && !HardwareNeeds::of(c, pool).nvidia_options.is_empty();
    if has_own_rails || has_driver_options {
        out.push(super::modprobe_file(c, pool));
    }

    out.extend(memlock_limits(c, pool));
    out.extend(super::modules(c, pool));
    out.extend(super::storage_modules(c));
    out.extend(super::sysctl_modules(pool));
    out.extend(super::dhcp_unit(c, pool));
    out.extend(roce::script(c, pool));
    out.extend(peers::script(c, pool));
    out.extend(kubelet_state_script(c, pool));
    out.extend(super::user_files(c, pool));

    out.retain(|file| !file.effects.iter().any(|effect| effect.is_kept(&c.design, pool)));
    out
}

pub(crate) const DELETE_KUBELET_STATE: &str =
    "rm -f /var/lib/kubelet/cpu_manager_state /var/lib/kubelet/memory_manager_state";

/// The site's kubelet has run with other policies. No container runs at boot, so the state has
/// nothing to lose. Talos deletes such a state itself. Source: its package `kubeletstate`.
fn kubelet_state_script(c: &Compilation, pool: &Pool) -> Option<HostFile> {
    let states_policy =
        ["cpu.manager", "memory.manager"].iter().any(|it| pool.at.set(it).is_some());
    let distribution = c.design.cluster.distribution;
    let is_managed = distribution.has(Capability::ImmutableHosts)
        || distribution.has(Capability::OperatorCatalog);
    if !states_policy || is_managed {
        return None;
    }

    let text = format!(
        "#!/bin/sh\n# The kubelet refuses to start with the state of another policy, or of other \
        CPUs or memory.\n# Run this at each boot, before the kubelet.\n{DELETE_KUBELET_STATE}\n"
    );
    Some(HostFile::boot(effects::KUBELET_STATE, "kubelet-state.sh", &text))
}

/// The scripts that prepare the disks of the storages. OpenShift's operators do that themselves.
pub(in crate::generate::lower) fn disk_scripts(c: &Compilation, pool: &Pool) -> Vec<HostFile> {
    match c.design.cluster.distribution.has(Capability::OperatorCatalog) {
        true => Vec::new(),
        false => super::scripts::disk_scripts(c, pool),
    }
}

/// RDMA pins memory, and `IPC_LOCK` lifts the limit only for root.
fn memlock_limits(c: &Compilation, pool: &Pool) -> Option<HostFile> {
    // OpenShift runs CRI-O, whose limits are in the MachineConfig.
    let distribution = c.design.cluster.distribution;
    if !pool.offers_rdma() || distribution.has(Capability::OperatorCatalog) {
        return None;
    }

    // k3s and RKE2 start their own containerd.
    let unit = match distribution.containerd_socket() {
        Some(_) => format!("{distribution}-agent"),
        None => "containerd".to_owned(),
    };
    let path = super::limits_path(&unit);
    let text = format!("# {path}\n[Service]\n{MEMLOCK}");
    Some(HostFile::at(effects::LIMITS, &format!("{unit}-limits.conf"), &path, text))
}
