//! The distribution-independent files and steps of the install plan.

use std::collections::BTreeSet;

use super::super::control_plane::{Files, etcd};
use super::super::hosts::{self, HostFile, Target};
use super::{ALL, Builder, Disruption, Phase, SERVERS, Step};
use crate::generate::Compilation;
use crate::language::design::effects::{self, Effect};
use crate::language::design::{Addition, Capability, Design, Family, Os, Pool, Provisioner, Vip};
use crate::support::base::compact::{IntoSet as _, set_of};
use crate::support::base::escape::shell_word;

/// Where the playbook stages a host's netplan or nmstate document.
pub(super) const NETWORK: &str = "/etc/aic/network.yaml";

/// The step that activates a changed file, by a part of the file's path.
const ACTIVATIONS: [(&str, &str); 10] = [
    ("/90-aic.crt", "trust"),
    (hosts::registries::LOGINS, "runtime"),
    ("/90-aic-nvidia.toml", "runtime"),
    ("/etc/sysctl.d/", "sysctl"),
    ("/etc/modprobe.d/", "initramfs"),
    ("/etc/modules-load.d/", "initramfs"),
    ("/etc/systemd/timesyncd.conf", "time"),
    ("/etc/chrony.conf", "time"),
    ("/etc/systemd/logind.conf", "logind"),
    (".service.d/", "runtime"),
];

pub(super) fn add(builder: &mut Builder) {
    // Ignition has already configured a Flatcar host.
    if builder.c.design.cluster.os.family() != Family::Flatcar {
        let scripts = add_files(builder);
        add_steps(builder);
        scripts.into_iter().for_each(|step| builder.step(step));
    }
}

/// Returns the steps that run the pools' scripts and start their services.
fn add_files(builder: &mut Builder) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    builder.script("aic-network", &network_script());
    for pool in builder.pools() {
        let (source, effects) =
            (format!("hosts/{}/kernel-cmdline", pool.name), hosts::kernel_effects(builder.c, pool));
        builder.file(&effects, &source, "/etc/aic/kernel-cmdline", ALL, "kernel");
    }
    builder.pool_file(effects::NETWORK, "netplan.yaml", NETWORK, ALL, "network");
    builder.pool_file(effects::NETWORK, "nmstate.yaml", NETWORK, ALL, "network");
    builder.pool_file(effects::SHUTDOWN_DELAY, "logind.conf", hosts::LOGIND, ALL, "logind");
    for pool in builder.pools() {
        for HostFile { name, target, effects, .. } in hosts::files(builder.c, pool, builder.units) {
            let script = name.trim_end_matches(".sh");
            let program = format!("/opt/aic/bin/{script}");
            let step = |title: String, run: String| Step {
                effects: effects.clone(),
                ..Step::new(effects[0], script, title, run)
            };
            let service =
                |unit: &str| step(format!("Start {unit}"), format!("aic-host service {unit}"));
            let (path, step) = match target {
                Target::At(path) if name == "cni-dhcp.service" => (path, Some(service(&name))),
                Target::At(path) => (path, None),
                // The step that installs packages covers this script.
                Target::Once if name == "packages.sh" => continue,
                Target::Once => (program.clone(), Some(step(format!("Run {name}"), program))),
                Target::Boot => {
                    let mut step = service(&format!("aic-boot@{script}.service"));
                    // This script has no settings, so a new version can wait for the next boot.
                    if script == "peers" {
                        step = step.checked();
                    }
                    (program, Some(step.disrupts(Disruption::Drain)))
                }
            };
            let by_path = ACTIVATIONS.iter().find(|(part, _)| path.contains(part));
            let activation = step.as_ref().map_or(by_path.map_or("", |row| row.1), |_| script);
            builder.file(&effects, &format!("hosts/{}/{name}", pool.name), &path, ALL, activation);
            steps.extend(step.map(|step| Step { pool: Some(pool.name.clone()), ..step }));
        }
    }
    if steps.iter().any(|step| step.run.contains("aic-boot@")) {
        builder.artifacts.text("hosts/aic-boot.service", include_str!("scripts/aic-boot.service"));
        builder.file(
            &[effects::PROGRAMS],
            "hosts/aic-boot.service",
            "/etc/systemd/system/aic-boot@.service",
            ALL,
            "",
        );
    }
    steps
}

/// The script and preflight share one program that finds the competing netplan definitions.
fn network_script() -> String {
    let program = include_str!("ansible/module_utils/aic_netplan.py");
    include_str!("scripts/aic-network.sh").replace("@aic_netplan.py@\n", program)
}

fn add_steps(builder: &mut Builder) {
    let c = builder.c;
    let design = &c.design;
    let checked = |effect, name: &str, title: &str, arguments: &str| {
        let run = format!("aic-host {name} {arguments}");
        Step::new(effect, name, title, run.trim_end()).checked()
    };

    builder.step(checked(effects::HOST_NAME, "hostname", "Set the host name", ""));
    if !design.cluster.distribution.has(Capability::OwnRuntime) {
        builder.step(checked(effects::SWAP, "swap", "Disable swap", ""));
    }
    // Every plan has this step, because it must also run after `ca` is removed.
    let title = "Update the trusted certificates";
    builder.step(Step::new(effects::TRUST, "trust", title, "aic-host trust"));

    builder.pool_step(|pool| Some(install_packages(c, pool)));
    for (name, title) in set_of(design.storages.iter().filter_map(|s| s.driver().service)) {
        let run = format!("aic-host service {name}");
        let step = Step::new(effects::STORAGE_SERVICE, name, title, run);
        builder.step(step.unless(format!("systemctl is-enabled --quiet {name}")));
    }

    builder.pool_step(|pool| {
        let title = "Allow kernel updates if DKMS builds the NVIDIA driver";
        hosts::holds_kernel(c, pool)
            .then(|| checked(effects::DRIVER_HOLD, "kernel-updates", title, ""))
    });

    let rules = super::firewall::rules(design, &c.topology).join(" ");
    let title = "Open the ports in ufw or firewalld";
    builder.pool_step(|_| Some(checked(effects::FIREWALL_RULES, "firewall", title, &rules)));

    let title = "Keep NetworkManager away from the pod network";
    builder.step(checked(effects::NETWORK_MANAGER, "network-manager", title, ""));
    if design.storages.iter().any(|storage| storage.driver().excludes_multipath) {
        let title = "Keep multipathd away from volumes";
        builder.step(checked(effects::MULTIPATH, "multipath", title, ""));
    }
    builder.pool_step(|pool| {
        let directories = labeled_directories(design, pool).join(" ");
        let title = "Let containers write to the directories of volumes";
        (!directories.is_empty())
            .then(|| checked(effects::SELINUX_LABELS, "selinux-labels", title, &directories))
    });

    add_activations(builder);
}

/// Adds the steps that a changed file needs, if the plan has such a file.
fn add_activations(builder: &mut Builder) {
    let design = &builder.c.design;
    let steps = |pool: &Pool| {
        let (time, initramfs) = match design.os_of(pool).family() {
            Family::Rhel => ("aic-host service chronyd", "dracut --force"),
            _ => ("aic-host service systemd-timesyncd", "update-initramfs -u"),
        };
        let sysctl = "systemctl restart systemd-sysctl";
        let logind = "systemctl kill --signal=HUP systemd-logind";
        let kernel = "aic-host kernel-args";
        let network = "aic-host network";
        [
            Step::new(effects::SYSCTLS, "sysctl", "Apply kernel parameters", sysctl),
            Step::new(effects::TIME, "time", "Restart time synchronization", time),
            Step::new(effects::SHUTDOWN_DELAY, "logind", "Reload logind", logind),
            Step::new(effects::MODULES, "initramfs", "Rebuild the initramfs", initramfs)
                .disrupts(Disruption::Reboot),
            Step::new(effects::KERNEL_ARGUMENTS, "kernel", "Set the kernel arguments", kernel)
                .disrupts(Disruption::Reboot),
            Step::new(effects::NETWORK, "network", "Install the network configuration", network)
                .disrupts(Disruption::Reboot),
        ]
    };

    let Some(first) = builder.pools().next() else { return };
    for (index, step) in steps(first).iter().enumerate() {
        if builder.plan.files.iter().any(|file| file.step == step.name) {
            builder.pool_step(|pool| Some(steps(pool)[index].clone()));
        }
    }
}

/// The directories of local volumes that the SELinux policy of k3s or RKE2 does not cover. kubeadm
/// hosts are permissive. Source: rancher/rke2-selinux, rke2.fc.
fn labeled_directories(design: &Design, pool: &Pool) -> Vec<String> {
    let cluster = &design.cluster;
    let is_enforcing = design.os_of(pool).family() == Family::Rhel
        && cluster.distribution.has(Capability::OwnRuntime);
    let local = design.storages.iter().filter(|storage| {
        is_enforcing
            && storage.is_of_one_host()
            && !cluster.distribution.packages_driver(storage.word())
    });
    local
        .filter_map(|storage| Some(shell_word(storage.folder()?.trim_end_matches('/')).to_string()))
        .collect()
}

fn install_packages(c: &Compilation, pool: &Pool) -> Step {
    let mut names = packages(c, pool);
    let mut more = Vec::from_iter((!pool.packages.is_empty()).then_some(effects::USER_PACKAGES));

    // The package has `br_netfilter`. Source: k3s-io/k3s-ansible, the role `prereq`.
    if c.design.os_of(pool) == Os::Rhel10 && !effects::KERNEL_PACKAGE.is_kept(&c.design, pool) {
        names.insert("kernel-modules-extra".into());
        more.push(effects::KERNEL_PACKAGE);
    }
    more.into_iter().fold(install(effects::PACKAGES, "packages", &names), Step::also)
}

pub(super) fn install(effect: &'static Effect, name: &str, packages: &BTreeSet<String>) -> Step {
    let words: Vec<_> = packages.iter().map(|package| shell_word(package)).collect();
    Step::new(effect, name, "Install packages", format!("aic-host packages {}", words.join(" ")))
        .checked()
}

/// The packages that a pool's scripts and storage drivers need.
fn packages(c: &Compilation, pool: &Pool) -> BTreeSet<String> {
    let design = &c.design;
    let has_local_disks = design.storages.iter().any(|storage| {
        storage.local().is_some() && pool.hosts.iter().any(|host| storage.hosts().contains(host))
    });
    let has_etcd = crate::generate::lower::acceptance::etcd_hosts(design)
        .iter()
        .any(|id| pool.hosts.contains(id));
    let has_tests = design.adds(Addition::AcceptanceTests);
    let is_cabled = |is_infiniband: bool| {
        design.fabrics.with_ids().any(|(id, fabric)| {
            let is_attached = |host: &_| !c.topology.ports_of_host(id, *host).is_empty();
            fabric.is_infiniband() == is_infiniband
                && !fabric.existing
                && !fabric.management
                && pool.unlike_hosts().iter().any(is_attached)
        })
    };
    // Whether the packages are needed, their Debian names and their RHEL names.
    let rows = [
        (
            true,
            "ca-certificates curl iptables procps",
            "curl diffutils iptables nmstate procps-ng tar",
        ),
        (!design.cluster.ntp.is_empty(), "systemd-timesyncd", "chrony"),
        (!labeled_directories(design, pool).is_empty(), "", "policycoreutils-python-utils"),
        (has_local_disks, "lvm2 xfsprogs", "lvm2 xfsprogs"),
        (!design.storage_modules().is_empty(), "nvme-cli", "nvme-cli"),
        (design.storage_modules().contains(&"nvme_rdma"), "rdma-core", "rdma-core"),
        (has_tests && has_etcd, "fio", "fio"),
        (has_tests && is_cabled(true), "infiniband-diags", "infiniband-diags"),
        (has_tests && is_cabled(false), "lldpd", "lldpd"),
    ];
    let is_rhel = design.os_of(pool).family() == Family::Rhel;
    let needed = rows.into_iter().filter(|row| row.0).map(|(_, debian, rhel)| [debian, rhel]);
    // The hosts mount an existing directory of VAST themselves.
    let on_vast = design.volumes.iter().any(|volume| {
        volume.existing.is_some()
            && design.storages[volume.storage].word() == crate::language::design::StorageWord::Vast
    });
    let lists = needed
        .chain(on_vast.then_some(crate::language::design::drivers::NFS.packages))
        .chain(design.storages.iter().map(|storage| storage.driver().packages));
    let names = lists.flat_map(|list| list[usize::from(is_rhel)].split_whitespace());
    let names = names.chain(hosts::HardwareNeeds::of(c, pool).packages);
    names.map(str::to_owned).chain(pool.packages.iter().cloned()).into_set()
}

/// Adds keepalived and the etcd disk, whose systemd unit is `mount`.
pub(super) fn add_control_plane(builder: &mut Builder, mount: &str) {
    let Some(files) = Files::of(builder.c) else { return };
    if etcd::is_external(&files) {
        builder.plan.server_prerequisites = etcd::CLIENT_TLS_FILES.map(Into::into).into();
    }
    if builder.has("control-plane/keepalived.conf") {
        builder.vip_files(Vip::Keepalived, "/etc/keepalived/keepalived.conf", "keepalived");
        let script = "/etc/keepalived/check-apiserver.sh";
        builder.file(
            &[effects::VIP],
            "control-plane/check-apiserver.sh",
            script,
            SERVERS,
            "keepalived",
        );
        builder.step(
            install(effects::VIP, "keepalived-package", &["keepalived".into()].into()).on(SERVERS),
        );
        let step = Step::new(
            effects::VIP,
            "keepalived",
            "Start keepalived",
            "aic-host service keepalived",
        );
        builder.step(step.on(SERVERS));
    }
    let design = &builder.c.design;
    let groups = design.etcd_disks();
    let source = format!("control-plane/{mount}");
    if !groups.is_empty() && builder.has(&source) && !etcd::is_external(&files) {
        // systemd would mount a known unit below the older mount of a k3s or RKE2 host.
        let directory = if mount.contains("rancher") { "/etc/aic" } else { "/etc/systemd/system" };
        builder.file(&[effects::ETCD_DISK], &source, &format!("{directory}/{mount}"), SERVERS, "");
        for group in &groups {
            let run = format!("aic-host etcd-disk {mount} {}", group.facts.bytes);
            let mut step = Step::new(effects::ETCD_DISK, "etcd-disk", "Mount the etcd disk", run)
                .checked()
                .on(SERVERS);
            if groups.len() > 1 {
                step.hosts = group.hosts.iter().map(|id| design.hosts[*id].name.clone()).collect();
            }
            builder.step(step);
        }
    }
}

/// Adds the steps that delete the data of each storage on the hosts.
pub(super) fn add_erasure(builder: &mut Builder) {
    for storage in &builder.c.design.storages {
        let name = &storage.name;
        let existing = builder
            .c
            .design
            .volumes
            .iter()
            .filter_map(|volume| volume.host.and(volume.existing.as_ref()));
        let has_foreign_data = |folder: &str| {
            existing.clone().any(|path| std::path::Path::new(path).starts_with(folder))
        };

        let run = match (storage.folder(), storage.local(), storage.ceph()) {
            (Some(path), ..) if has_foreign_data(&path) => continue,
            (Some(path), ..) if storage.longhorn().is_some() => {
                format!("aic-host erase-longhorn {}", shell_word(&path))
            }
            (Some(path), ..) => format!("aic-host erase-volumes {}", shell_word(&path)),
            (_, Some(local), _) if local.provisioner == Provisioner::Static => {
                let path = format!("/mnt/aic/{name}");
                format!("aic-host erase {path} {path}-[0-9] {path}-[0-9][0-9]")
            }
            (_, Some(_), _) => format!("aic-host erase-volume-group {name}"),
            (.., Some(ceph)) => format!("aic-host erase-osds {}", ceph.disks),
            _ => continue,
        };
        let title = format!("Delete the data of storage `{name}`");
        let hosts =
            storage.hosts().iter().map(|id| builder.c.design.hosts[*id].name.clone()).collect();
        builder.step(Step {
            hosts,
            ..Step::new(effects::ERASE, "erase", title, run).during(Phase::Erase)
        });
    }
}
