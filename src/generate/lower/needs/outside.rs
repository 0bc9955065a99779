//! What the bundle needs outside Kubernetes: programs, exports, DNS records, firmware and logins.

use super::connectivity;
use super::exports::{nfs_export, nfs_value, write_access};
use super::{DNS, Due, EXPORT, Need};
use crate::generate::Compilation;
use crate::generate::lower::hosts::prerequisites::Prerequisite;
use crate::language::design::devices::Ports;
use crate::language::design::{
    Addition, Design, FabricId, Pool, Storage, StorageKind, SubnetManager, SwitchOs,
};
use crate::plan::topology::addresses::Owner;
use crate::plan::topology::forwarding::lacp_peer;
use crate::plan::topology::peer_traffic::PeerTraffic;

pub(super) fn all(c: &Compilation, programs: &[&str]) -> Vec<Need> {
    let design = &c.design;
    let mut needs = Vec::new();

    for program in programs {
        let runs = if design.cluster.is_layer { "`apply.sh`" } else { "`install.sh`" };
        let advice = format!("`{program}` on the machine that runs {runs}");
        needs.push(Need { due: Due::Before, ..Need::manual("Program", program, "", advice) });
    }
    for registry in &design.cluster.registry_logins {
        let advice = format!(
            "The line `{registry} USER:PASSWORD` in `~/.aic/{}.registries`, for the playbook. For \
            charts from that registry, also run `helm registry login`",
            design.cluster.name
        );
        needs.push(Need::manual("Login", registry, "cluster.images", advice));
    }

    for storage in &design.storages {
        needs.extend(of_storage(c, storage));
    }
    needs.extend(of_hosts(c));
    for id in design.fabrics.ids() {
        needs.extend(subnet_manager(c, id).into_iter().chain(switch_image(c, id)));
        needs.extend(mlag_backup(c, id));
    }
    needs.extend(of_queues(design));

    for (name, target) in connectivity::records(c) {
        let advice = format!("A DNS record that points `{name}` to {target}");
        needs.push(Need { value: target, ..Need::manual(DNS, &name, "", advice) });
    }
    for advice in connectivity::settings(c) {
        needs.push(Need::manual("Setting", "", "", advice));
    }
    needs
}

fn of_storage(c: &Compilation, storage: &Storage) -> Vec<Need> {
    let (design, source) = (&c.design, &*storage.at.source);
    let need =
        |kind, text: &str| Need::manual(kind, &storage.name, source, format!("{text} ({source})"));

    let mut needs = Vec::new();
    if let Some((text, value)) = nfs_export(c, storage).zip(nfs_value(c, storage)) {
        needs.push(Need { value, ..need(EXPORT, &text) });
    }
    needs.extend(write_access(design, storage).map(|text| need(EXPORT, &text)));

    if let Some(path) = storage.mount_point() {
        let mut text = format!("On every host: the file system, mounted at `{path}`");
        if design
            .mounts_of(storage)
            .any(|(workload, mount)| design.sees_later_mounts(workload, mount))
        {
            text += " as a shared or slave mount (see `findmnt -o PROPAGATION`)";
        }
        needs.push(need("Setting", &text));
    }
    if design.needs_driver(storage) {
        let of_driver = (storage.driver().prerequisite)(design.cluster.distribution);
        let software = of_driver.into_iter().chain(transport_software(storage));
        needs.extend(software.map(|text| need("Software", text)));
    }
    needs
}

/// Source: docs.nvidia.com/gpudirect-storage, "NVMe and NVMe-oF Troubleshooting".
fn transport_software(storage: &Storage) -> Vec<&'static str> {
    let is_rdma = storage.transports() == [crate::language::design::drivers::Transport::Rdma];
    let module = match storage.kind {
        StorageKind::Nfs(_) | StorageKind::Vast(_) if is_rdma => {
            "On every host: `rdma-core` and the kernel module `rpcrdma`. The server must accept \
            NFS over RDMA on port 20049"
        }
        StorageKind::External { nvme_of: Some(_), .. } => {
            "On every host: a kernel with the NVMe-oF modules, which Ubuntu's cloud images have in \
            `linux-modules-extra`, and a unique `/etc/nvme/hostnqn`"
        }
        _ => return Vec::new(),
    };
    let direct = "For GPUDirect Storage: the NFS and NVMe drivers of NVIDIA DOCA on the GPU hosts";
    [module].into_iter().chain(storage.gds.then_some(direct)).collect()
}

fn of_hosts(c: &Compilation) -> Vec<Need> {
    let design = &c.design;
    let mut needs = Vec::new();

    for volume in &design.volumes {
        if let Some((host, path)) = volume.host.zip(volume.existing.as_ref()) {
            let (host, source) = (&design.hosts[host].name, &*volume.at.source);
            let advice = format!("The directory `{path}` on host `{host}` ({source})");
            needs.push(Need::manual("Directory", path, source, advice));
        }

        if let Some(path) = design.ceph_file_system(volume).and(volume.existing_directory())
            && design.subvolume_group(volume).is_none()
        {
            let source = &*volume.at.source;
            let advice = format!(
                "The directory `/{path}` in Ceph, with access for the images' users ({source})"
            );
            needs.push(Need::manual("Directory", &format!("/{path}"), source, advice));
        }
    }

    for pool in design.pools.iter().filter(|pool| !pool.hosts.is_empty()) {
        needs.extend(of_virtual_functions(design, pool));
        needs.extend(display_mode(design, pool));
    }

    if !design.installs_cluster() {
        return needs;
    }

    for pool in design.pools.iter() {
        if !pool.hosts.is_empty() {
            for Prerequisite { text, .. } in Prerequisite::of_pool(c, pool) {
                let advice = format!("On the hosts of pool `{}`: {text}", pool.name);
                needs.push(Need::manual("Host software", &pool.name, &pool.at.source, advice));
            }
        }

        if c.topology.peer_traffic(design, pool) == Some(PeerTraffic::GpuToGpu) {
            let advice = format!(
                "PCIe ACS disabled in the firmware of the hosts of pool `{}`. Otherwise, a pod \
                with several GPUs can hang",
                pool.name
            );
            needs.push(Need::manual("Firmware", &pool.name, &pool.at.source, advice));
        }
    }
    needs
}

fn of_virtual_functions(design: &Design, pool: &Pool) -> Vec<Need> {
    let Some(ports) = Ports::of(design, pool) else { return Vec::new() };
    let Some(functions) = ports.mode.functions() else { return Vec::new() };
    let need = |kind, advice| Need::manual(kind, &pool.name, &pool.at.source, advice);

    let mut needs = Vec::new();
    if !ports.may_write_firmware() {
        let advice = format!(
            "`SRIOV_EN=True` and `NUM_OF_VFS` of at least {functions} in the NIC firmware of pool \
            `{}`",
            pool.name
        );
        needs.push(need("Firmware", advice));
    }

    // Source: the linux-rdma mailing list, 2020-05-25, on `virt_enabled`.
    for fabric in ports.fabrics().filter(|fabric| fabric.is_infiniband()) {
        let advice = format!(
            "NVIDIA's subnet manager with `virt_enabled 2` on fabric `{}`. Otherwise, the virtual \
            functions of pool `{}` stay down",
            fabric.name, pool.name
        );
        needs.push(need("Setting", advice));
    }
    needs
}

/// Source: NVIDIA/gpu-operator, issue 2249.
fn display_mode(design: &Design, pool: &Pool) -> Option<Need> {
    pool.gpu.as_ref()?.mig.as_ref()?;
    let cards = ["rtx_pro_6000_ws", "rtx_pro_6000_maxq"];
    design.gpu_models(pool).iter().find(|gpu| cards.contains(&&*gpu.name))?;

    let advice = format!(
        "For MIG, the display mode `compute` on the GPUs of pool `{}`. Set it with \
        `displaymodeselector --gpumode compute`, which turns off their display outputs",
        pool.name
    );
    Some(Need::manual("Firmware", &pool.name, &pool.at.source, advice))
}

/// The bundle configures a subnet manager that runs on hosts, but does not install it.
fn subnet_manager(c: &Compilation, id: FabricId) -> Option<Need> {
    let fabric = &c.design.fabrics[id];
    if fabric.existing || c.topology.fabrics[id].switches.is_empty() {
        return None;
    }

    let program = match fabric.subnet()?.0 {
        SubnetManager::Opensm => "NVIDIA's OpenSM",
        SubnetManager::Ufm => "UFM",
        SubnetManager::Switch => return None,
    };
    let (name, source) = (&fabric.name, &*fabric.at.source);
    let advice =
        format!("{program} on the hosts in `network/switches/{name}-managers.csv` ({source})");
    Some(Need::manual("Software", name, source, advice))
}

/// Source: sonic-buildimage, `rules/config`.
fn switch_image(c: &Compilation, id: FabricId) -> Option<Need> {
    let fabric = Some(&c.design.fabrics[id]).filter(|fabric| !fabric.existing)?;
    c.topology.fabrics[id].switches.into_iter().find(|switch| {
        c.topology.switches[*switch].model.operating_system() == SwitchOs::Sonic
            && lacp_peer(&c.design, &c.topology, *switch).is_some()
    })?;

    let source = &*fabric.at.source;
    let advice = format!(
        "A SONiC image with iccpd on the leaves of fabric `{}`, for MC-LAG. Community images have \
        it only if they are built with `INCLUDE_ICCPD=y` ({source})",
        fabric.name
    );
    Some(Need::manual("Software", &fabric.name, source, advice))
}

/// Source: Cumulus Linux 5.15, "Multi-Chassis Link Aggregation".
fn mlag_backup(c: &Compilation, id: FabricId) -> Option<Need> {
    let fabric = &c.design.fabrics[id];
    if fabric.existing || fabric.is_overlaid() {
        return None;
    }

    let leaf = c.topology.fabrics[id].switches.into_iter().find(|switch| {
        c.topology.switches[*switch].model.operating_system() == SwitchOs::Cumulus
            && lacp_peer(&c.design, &c.topology, *switch).is_some()
    })?;
    if c.topology.addresses.iter().any(|address| address.owner == Owner::Switch(leaf)) {
        return None;
    }

    let source = &*fabric.at.source;
    let advice = format!(
        "On each leaf of fabric `{}`, its peer's management address as `mlag backup`. Add it with \
        a `patch`, or declare a management network ({source})",
        fabric.name
    );
    Some(Need::manual("Setting", &fabric.name, source, advice))
}

fn of_queues(design: &Design) -> Vec<Need> {
    let mut needs = Vec::new();
    for queue in &design.queues {
        let (name, source) = (&queue.name, &*queue.at.source);
        if design.adds(Addition::UserAccess) {
            let guide = match design.adds(Addition::UserPages) {
                true => format!("users/{name}/README.md"),
                false => "users/login.sh".to_owned(),
            };
            let advice = format!("A login for the users of queue `{name}`. See {guide}");
            needs.push(Need::manual("Login", name, source, advice));
        }

        for check in &queue.checks {
            let advice = format!(
                "AdmissionCheck `{check}` and its controller. Queue `{name}` admits nothing \
                without them"
            );
            needs.push(Need {
                value: "admissioncheck.kueue.x-k8s.io".into(),
                due: Due::Later,
                ..Need::manual("AdmissionCheck", check, source, advice)
            });
        }
    }
    needs
}
