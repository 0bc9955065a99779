//! Generates `hosts/<pool>/`, the files to install on hosts. Each pool keeps its per-host data in
//! one CSV file and one multi-document YAML file.

pub mod flatcar;
mod hardware_needs;
pub mod kubelet;
pub(super) mod lnet;
pub mod netplan;
pub mod nics;
pub mod nmstate;
mod peers;
pub(super) mod prerequisites;
mod proxy;
pub(super) mod registries;
mod roce;
mod scripts;
pub(crate) mod site;

use std::fmt::Write as _;

use serde::Serialize;

use super::Artifacts;
use super::kinds::{StringMap, string_map};
use super::object::Document;
use crate::generate::Compilation;
use crate::language::design::devices::Ports;
use crate::language::design::effects::{self, Effect};
use crate::language::design::{Capability, Component, Kept};
use crate::language::design::{
    DeviceKind, Family, GpuVendor, HostId, HugePages, Iommu, Ipam, Network, NetworkId, Nic, Os,
    Pool, PoolId, PoolRole, PortRef, Rdma, System,
};
use crate::plan::nodes::resources::RailPort;
use crate::support::base::Quantity;
pub(crate) use hardware_needs::HardwareNeeds;

/// A file to install on each host in a pool.
pub struct HostFile {
    /// The file name in the pool's directory.
    pub name: String,
    /// How the file is installed.
    pub target: Target,
    /// The file contents.
    pub text: String,
    /// What the file changes on a host.
    pub(crate) effects: Vec<&'static Effect>,
}

impl HostFile {
    fn new(effect: &'static Effect, name: &str, target: Target, text: String) -> Self {
        Self { name: name.to_owned(), target, text, effects: vec![effect] }
    }

    fn at(effect: &'static Effect, name: &str, path: &str, text: String) -> Self {
        Self::new(effect, name, Target::At(path.to_owned()), text)
    }

    fn boot(effect: &'static Effect, name: &str, text: impl Into<String>) -> Self {
        Self::new(effect, name, Target::Boot, text.into())
    }

    fn once(effect: &'static Effect, name: &str, text: impl Into<String>) -> Self {
        Self::new(effect, name, Target::Once, text.into())
    }
}

/// How a file is installed on a host.
pub enum Target {
    /// The file is copied to this path.
    At(String),
    /// A script that runs once, before the host joins.
    Once,
    /// A script that runs at every boot, before pods start.
    Boot,
}

/// Writes a pool's distribution-independent host files. `units` are the systemd units that start
/// containerd, whose limits pods inherit.
pub fn common(c: &Compilation, id: PoolId, units: &[&str], artifacts: &mut Artifacts) {
    let pool = &c.design.pools[id];
    let dir = format!("hosts/{}", pool.name);
    artifacts.text(format!("{dir}/hosts.csv"), table(c, pool));
    let files = files(c, pool, units);
    for file in &files {
        artifacts.declare(pool, &file.effects);
    }
    artifacts.declare(pool, &kernel_effects(c, pool));

    match c.design.os_of(pool).family() {
        // The Talos and OpenShift modules write their own host configuration.
        Family::Ubuntu | Family::Talos | Family::Rhcos => {
            artifacts.objects(format!("{dir}/netplan.yaml"), netplan::netplan(c, pool))
        }
        Family::Rhel => artifacts.objects(format!("{dir}/nmstate.yaml"), nmstate::nmstate(c, pool)),
        Family::Flatcar => return flatcar::lower(c, pool, &files, artifacts),
    }
    if !c.design.keeps(pool, Kept::Kernel) {
        artifacts.text(format!("{dir}/kernel-cmdline"), kernel(&kernel_arguments(c, pool)));
    }
    for HostFile { name, text, .. } in files {
        artifacts.text(format!("{dir}/{name}"), text);
    }
    let seconds = kubelet::Kubelet::of(c, id).shutdown_grace_period();
    let logind = format!(
        "# {LOGIND}\n# Lets the kubelet delay a shutdown until its pods have stopped.\n\
        [Login]\nInhibitDelayMaxSec={seconds}\n"
    );
    artifacts.text(format!("{dir}/logind.conf"), logind);
}

/// Writes only the disk scripts, for hosts that the bundle does not install.
pub(super) fn disk_scripts(c: &Compilation, artifacts: &mut Artifacts) {
    for pool in c.design.pools.iter() {
        for HostFile { name, text, effects, .. } in scripts::disk_scripts(c, pool) {
            artifacts.declare(pool, &effects);
            artifacts.text(format!("hosts/{}/{name}", pool.name), text);
        }
    }
}

/// The name sorts after the file of unattended-upgrades, which limits the delay to 30 seconds.
pub const LOGIND: &str = "/etc/systemd/logind.conf.d/zz-aic.conf";

/// A pool's host files, except the kernel arguments and network configuration.
pub fn files(c: &Compilation, pool: &Pool, units: &[&str]) -> Vec<HostFile> {
    let os = c.design.os_of(pool);
    let mut out = vec![
        sysctl_file(sysctl(c, pool)),
        modprobe_file(c, pool),
        HostFile::at(
            effects::LIMITS,
            "limits",
            "/etc/security/limits.d/90-aic.conf",
            login_limits(pool, units),
        ),
    ];
    out.extend(units.iter().map(|unit| limits(pool, unit)));
    out.extend(registries::files(&c.design.cluster));
    out.extend(registries::ca_files(&c.design.cluster, os, units));
    out.extend(proxy::files(c, os, units));
    out.extend(ntp_config(c, os));
    out.extend(nvidia_handler(c, pool));
    out.extend(driver_upgrades(c, pool));
    out.extend(roce::script(c, pool));
    out.extend(dhcp_unit(c, pool));
    out.extend(modules(c, pool));
    out.extend(storage_modules(c));
    out.extend(lnet::file(c, pool));
    out.extend(sysctl_modules(pool));
    out.extend(peers::script(c, pool));
    out.extend(scripts::services(c, pool));
    out.extend(scripts::disk_scripts(c, pool));
    out.extend(user_files(c, pool));

    out.retain(|file| !file.effects.iter().any(|effect| effect.is_kept(&c.design, pool)));
    out
}

const SYSCTL_PATH: &str = "/etc/sysctl.d/90-aic.conf";

fn sysctl_file(text: String) -> HostFile {
    HostFile::at(effects::SYSCTLS, "sysctl.conf", SYSCTL_PATH, text)
}

fn modprobe_file(c: &Compilation, pool: &Pool) -> HostFile {
    let path = "/etc/modprobe.d/90-aic.conf";
    HostFile::at(effects::MODULES, "modprobe.conf", path, modprobe(c, pool))
}

/// The modules that the files of a pool load, which a kept kernel must have without them.
pub(super) fn needed_modules(c: &Compilation, pool: &Pool) -> Vec<String> {
    let files = [modules(c, pool), storage_modules(c), sysctl_modules(pool)];
    let lines = files.iter().flatten().flat_map(|file| file.text.lines());
    lines.filter(|line| !line.starts_with('#')).map(str::to_owned).collect()
}

/// What the kernel arguments of a pool change.
pub(super) fn kernel_effects(c: &Compilation, pool: &Pool) -> Vec<&'static Effect> {
    let arguments = kernel_arguments(c, pool);
    let mut found = vec![effects::KERNEL_ARGUMENTS];
    if arguments.iter().any(|argument| argument == "iommu=pt" || argument == "iommu=off") {
        found.push(effects::IOMMU);
    }
    found
}

/// The operator's toolkit would register this handler. k3s and RKE2 need no help.
/// Source: NVIDIA/nvidia-container-toolkit, `nvidia-ctk runtime configure`.
pub(super) fn nvidia_handler(c: &Compilation, pool: &Pool) -> Option<HostFile> {
    let design = &c.design;
    let has_nvidia = pool.gpu.is_some() && design.gpu_vendor(pool) == Some(GpuVendor::Nvidia);
    let finds_toolkit = design.cluster.distribution.has(Capability::OwnRuntime);
    if !has_nvidia || !design.keeps(pool, Kept::Toolkit) || finds_toolkit {
        return None;
    }

    let path = "/etc/containerd/conf.d/90-aic-nvidia.toml";
    let runtime = "plugins.\"io.containerd.cri.v1.runtime\".containerd.runtimes.nvidia";
    let text = format!(
        "# {path}\nversion = 3\n[{runtime}]\n  runtime_type = \"io.containerd.runc.v2\"\n\
        [{runtime}.options]\n  BinaryName = \"/usr/bin/nvidia-container-runtime\"\n  \
        SystemdCgroup = true\n"
    );
    Some(HostFile::at(effects::NVIDIA_HANDLER, "nvidia-handler.toml", path, text))
}

/// Creates a document for one host. `comment` explains how to install it.
fn document(c: &Compilation, host: HostId, content: &impl Serialize, comment: &str) -> Document {
    let h = &c.design.hosts[host];
    let comment = format!("host: {}; {comment}", h.name);
    Document::file(content, &h.at.source, h.at.head).because("", comment)
}

const MEMLOCK: &str =
    "# RDMA registration pins memory; pods inherit this limit\nLimitMEMLOCK=infinity\n";

fn limits_path(unit: &str) -> String {
    format!("/etc/systemd/system/{unit}.service.d/90-aic.conf")
}

/// The drop-in that sets a systemd unit's resource limits, which pods inherit.
fn limits(pool: &Pool, unit: &str) -> HostFile {
    let path = limits_path(unit);
    let text = format!(
        "# {path}\n[Service]\nLimitNOFILE=1048576\nLimitNPROC=infinity\nTasksMax=infinity\n{}",
        if pool.rdma.is_some() { MEMLOCK } else { "" }
    );
    HostFile::at(effects::LIMITS, &format!("{unit}-limits.conf"), &path, text)
}

/// The files and packages of a pool's `os` block.
fn user_files(c: &Compilation, pool: &Pool) -> Vec<HostFile> {
    let mut files = Vec::new();
    for (path, text) in pool.files.iter() {
        files.push(HostFile::at(effects::USER_FILES, &format!("files{path}"), path, text.clone()));
    }

    if !pool.packages.is_empty() {
        let install = if c.design.os_of(pool).family() == Family::Rhel {
            "dnf"
        } else {
            "apt-get update\napt-get"
        };
        let packages: Vec<_> = pool
            .packages
            .iter()
            .map(|name| crate::support::base::escape::shell_word(name))
            .collect();
        files.push(HostFile::once(
            effects::USER_PACKAGES,
            "packages.sh",
            format!(
                "#!/bin/sh\n# Installs the packages in `os.packages`.\nset -eu\n{install} install \
                -y {}\n",
                packages.join(" ")
            ),
        ));
    }
    files
}

fn modules(c: &Compilation, pool: &Pool) -> Option<HostFile> {
    let modules = HardwareNeeds::of(c, pool).modules;
    let reason = if pool.rdma.is_some() {
        "a device without one of these is left out by the device plugin (\"missing RDMA device \
        spec\")"
    } else {
        "Fabric Manager reaches the NVSwitches through InfiniBand"
    };

    let path = "/etc/modules-load.d/90-aic.conf";
    let text = format!("# {path}: {reason}\n{}\n", modules.join("\n"));
    (!modules.is_empty()).then(|| HostFile::at(effects::MODULES, "modules.conf", path, text))
}

/// New libraries do not work with the loaded module. Source: kubespray, issue 8540.
fn holds_driver(c: &Compilation, pool: &Pool) -> bool {
    let has_nvidia = pool.gpu.is_some() && c.design.gpu_vendor(pool) == Some(GpuVendor::Nvidia);
    has_nvidia
        && c.design.cluster.host_gpu_driver
        && c.design.os_of(pool).family() == Family::Ubuntu
}

/// Signed modules are packaged for each kernel, so a new kernel would start without the held
/// driver. `aic-host kernel-updates` lifts the hold on a host whose driver DKMS builds.
pub(super) fn holds_kernel(c: &Compilation, pool: &Pool) -> bool {
    holds_driver(c, pool) && !c.design.keeps(pool, Kept::Kernel)
}

fn driver_upgrades(c: &Compilation, pool: &Pool) -> Option<HostFile> {
    if !holds_driver(c, pool) {
        return None;
    }

    let path = "/etc/apt/apt.conf.d/91aic-nvidia";
    let mut text = format!(
        "# {path}: after a driver upgrade, new GPU pods fail until the next reboot.\n\
        Unattended-Upgrade::Package-Blacklist {{ \".*nvidia\"; \"cuda-drivers\"; }};\n"
    );
    if holds_kernel(c, pool) {
        text += "# A new kernel would have no module of the held driver. With DKMS, 92aic-dkms \
            replaces this entry.\n\
            Unattended-Upgrade::Package-Blacklist::aic-kernel \
            \"linux-(?!base|firmware|libc-dev)\";\n";
    }
    Some(HostFile::at(effects::DRIVER_HOLD, "apt-nvidia.conf", path, text))
}

/// A sysctl exists only while its module is loaded. Source: sysctl.d(5).
fn sysctl_modules(pool: &Pool) -> Option<HostFile> {
    let mut modules = String::new();
    for (prefix, module) in
        [("net.netfilter.", "nf_conntrack\n"), ("net.bridge.", "br_netfilter\n")]
    {
        modules.extend(pool.sysctls.keys().any(|key| key.starts_with(prefix)).then_some(module));
    }

    let path = "/etc/modules-load.d/92-aic-sysctl.conf";
    (!modules.is_empty()).then(|| {
        HostFile::at(effects::MODULES, "sysctl-modules.conf", path, format!("# {path}\n{modules}"))
    })
}

/// NVMe-oF CSI drivers expect the node to load the transport's module.
fn storage_modules(c: &Compilation) -> Option<HostFile> {
    let (path, modules) = ("/etc/modules-load.d/91-aic-storage.conf", c.design.storage_modules());
    let text = format!("# {path}: NVMe over Fabrics\n{}\n", modules.join("\n"));
    (!modules.is_empty())
        .then(|| HostFile::at(effects::MODULES, "storage-modules.conf", path, text))
}

fn has_infiniband(c: &Compilation, ports: &[RailPort]) -> bool {
    ports.iter().any(|port| c.design.fabrics[port.fabric].is_infiniband())
}

/// Whether a port is on an NVIDIA NIC. The vendor defaults to NVIDIA.
fn is_nvidia(c: &Compilation, port: PortRef) -> bool {
    let vendor = nic(c, port).map(|nic| nic.product.vendor.as_deref().unwrap_or("nvidia"));
    vendor == Some("nvidia")
}

fn nic(c: &Compilation, port: PortRef) -> Option<&Nic> {
    match &c.design.hosts[port.host].system.devices[port.device as usize].kind {
        DeviceKind::Nic(nic) => Some(nic),
        _ => None,
    }
}

/// The configuration for the host's NTP client, if the design lists NTP servers.
fn ntp_config(c: &Compilation, os: Os) -> Option<HostFile> {
    let servers = &c.design.cluster.ntp;
    let file = match os.family() {
        Family::Ubuntu | Family::Flatcar | Family::Talos => timesyncd,
        Family::Rhel | Family::Rhcos => chrony,
    };
    (!servers.is_empty()).then(|| file(servers))
}

fn timesyncd(servers: &[String]) -> HostFile {
    let path = "/etc/systemd/timesyncd.conf.d/90-aic.conf";
    let text = format!("# {path}\n[Time]\nNTP={}\n", servers.join(" "));
    HostFile::at(effects::TIME, "timesyncd.conf", path, text)
}

fn chrony(servers: &[String]) -> HostFile {
    let path = "/etc/chrony.conf";
    let lines: String = servers.iter().map(|server| format!("server {server} iburst\n")).collect();
    let text = format!(
        "# {path}, in place of the distribution's\n{lines}\
        driftfile /var/lib/chrony/drift\nmakestep 1.0 3\nrtcsync\nlogdir /var/log/chrony\n"
    );
    HostFile::at(effects::TIME, "chrony.conf", path, text)
}

fn login_limits(pool: &Pool, units: &[&str]) -> String {
    let files: Vec<String> = units.iter().map(|unit| format!("{unit}-limits.conf")).collect();
    let login = format!(
        "# /etc/security/limits.d/90-aic.conf: applies only to login sessions. Pods inherit \
        containerd's limits, which are set in {}.\n*    soft nofile  1048576\n*    hard nofile  \
        1048576\nroot soft nofile  1048576\nroot hard nofile  1048576\n",
        files.join(", ")
    );
    let lock = "*    soft memlock unlimited\n*    hard memlock unlimited\n";
    format!("{login}{}", if pool.rdma.is_some() { lock } else { "" })
}

/// The `dhcp` CNI plugin needs a host daemon that maintains the leases. Source: cni.dev,
/// plugins/current/ipam/dhcp.
const DHCP_UNIT: &str = "# /etc/systemd/system/cni-dhcp.service: holds the leases of pods on the \
    rails. The plugin's binary comes with the secondary network's plugins.\n[Unit]\n\
    Description=DHCP of the CNI plugins\nBefore=kubelet.service\n\
    StartLimitIntervalSec=0\n[Service]\n\
    ExecStartPre=/usr/bin/rm -f /run/cni/dhcp.sock\nExecStart=/opt/cni/bin/dhcp daemon\n\
    Restart=always\nRestartSec=5\n[Install]\nWantedBy=multi-user.target\n";

/// The unit for the CNI DHCP daemon, if the pool's pods use DHCP.
fn dhcp_unit(c: &Compilation, pool: &Pool) -> Option<HostFile> {
    let rdma = pool.rdma.as_ref().filter(|rdma| rdma.mode.by_network_operator())?;
    let mut networks = c.design.networks.iter().filter(|n| rdma.fabrics.contains(&n.fabric));
    let path = "/etc/systemd/system/cni-dhcp.service";
    networks
        .any(uses_dhcp)
        .then(|| HostFile::at(effects::DHCP_DAEMON, "cni-dhcp.service", path, DHCP_UNIT.into()))
}

/// Whether pods get their addresses on this network from DHCP.
fn uses_dhcp(network: &Network) -> bool {
    network.rail.is_some() && network.ipam == Ipam::Dhcp
}

fn kernel(arguments: &[String]) -> String {
    format!(
        "# Append to the existing kernel arguments (GRUB_CMDLINE_LINUX_DEFAULT). Reboot after a \
        change.\n# HugePages are divided equally between the NUMA nodes. 1 GiB pages must be \
        allocated at boot.\n{}\n",
        arguments.join(" ")
    )
}

fn iommu(mode: Iommu, system: &System) -> Vec<String> {
    if mode == Iommu::Off {
        return vec!["iommu=off".into()];
    }
    let mut args = Vec::new();
    if system.cpus().any(|(_, cpu)| cpu.name.starts_with("xeon")) {
        args.push("intel_iommu=on".into());
    }
    if mode == Iommu::Passthrough {
        args.push("iommu=pt".into());
    }
    args
}

/// A pool's sysctls, by name.
pub fn sysctls(c: &Compilation, pool: &Pool) -> StringMap {
    let text = sysctl(c, pool);
    string_map(text.lines().filter_map(|line| line.trim_start_matches('-').split_once(" = ")))
}

/// A pool's kernel command-line arguments.
pub fn kernel_arguments(c: &Compilation, pool: &Pool) -> Vec<String> {
    let host = &c.design.hosts[pool.hosts[0]];
    let mut args = iommu(host.firmware.iommu, &host.system);

    // An installer has chosen the mode, so it changes only for a reason.
    let passes_devices = pool.rdma.is_some() || pool.passes_gpus();
    let is_sites = c.design.cluster.supplier(Component::Kubernetes).is_owner();
    if is_sites && !passes_devices && host.at.set("firmware.iommu").is_none() {
        args.clear();
    }

    for HugePages { size, count } in &pool.hugepages {
        args.push(format!("hugepagesz={}", page_size(*size)));
        args.push(format!("hugepages={count}"));
    }
    args.extend(Ports::of(&c.design, pool).and_then(Ports::kernel_argument).map(str::to_owned));
    args.extend(pool.kernel_args.iter().cloned());
    args
}

/// Formats a HugePages size for the kernel command line.
pub fn page_size(size: Quantity) -> &'static str {
    match size.whole() >> 20 {
        16384 => "16G",
        1024.. => "1G",
        512 => "512M",
        _ => "2M",
    }
}

fn sysctl(c: &Compilation, pool: &Pool) -> String {
    let mut out = String::from(
        "# /etc/sysctl.d/90-aic.conf\n# what the kubelet demands with protectKernelDefaults\n\
        vm.overcommit_memory = 1\nvm.panic_on_oom = 0\nkernel.panic = 10\n\
        kernel.panic_on_oops = 1\nkernel.keys.root_maxkeys = 1000000\n\
        kernel.keys.root_maxbytes = 25000000\n# routing of pods\nnet.ipv4.ip_forward = 1\n\
        # the defaults run out at about 100 pods\nfs.inotify.max_user_instances = 8192\n\
        fs.inotify.max_user_watches = 1048576\n",
    );
    if pool.role != PoolRole::ControlPlane {
        out.push_str(
            "# TCP to storage: ceilings only, the kernel still tunes itself\n\
            net.core.rmem_max = 67108864\nnet.core.wmem_max = 67108864\n\
            net.ipv4.tcp_rmem = 4096 131072 67108864\nnet.ipv4.tcp_wmem = 4096 65536 67108864\n\
            net.core.netdev_max_backlog = 30000\n",
        );
    }
    if pool.rdma.is_some() {
        out.push_str(
            "# page migration costs and breaks pinned RDMA regions\nkernel.numa_balancing = 0\n\
            # data loaders map many files\nvm.max_map_count = 1048576\n",
        );
    }
    out + &stated_sysctls(c, pool)
}

/// The sysctls that the design states, or that its rails need.
fn stated_sysctls(c: &Compilation, pool: &Pool) -> String {
    let mut out = loose_rails(c, pool);

    // The last value of a key takes effect.
    out.extend(pool.sysctls.iter().map(|(key, value)| format!("{key} = {value}\n")));
    out
}

fn modprobe(c: &Compilation, pool: &Pool) -> String {
    let mut out = String::from("# /etc/modprobe.d/90-aic.conf\n");
    if pool.gpu.is_some() && c.design.gpu_vendor(pool) == Some(GpuVendor::Nvidia) {
        out.push_str(
            "# the GPU Operator loads NVIDIA's driver from a container: the in-tree driver must \
            not take the GPU\nblacklist nouveau\noptions nouveau modeset=0\n",
        );
        // Source: Ubuntu's bug 2150845.
        if c.design.os_of(pool) == Os::Ubuntu2604 {
            out.push_str("blacklist nova\nblacklist nova_core\nblacklist nova_drm\n");
        }
    }
    let options = HardwareNeeds::of(c, pool).nvidia_options;
    if c.design.cluster.host_gpu_driver && !options.is_empty() {
        let _ = writeln!(out, "options nvidia {}", options.join(" "));
    }
    if !operator_sets_netns_mode(c, pool) {
        out.push_str(pool.rdma.as_ref().map_or("", |rdma| netns_mode(rdma.mode)));
    }
    if out.lines().count() == 1 {
        out.push_str("# nothing to set in this pool\n");
    }
    out
}

/// On the hosts of others, the SR-IOV operator of the bundle sets the mode with a kernel argument.
fn operator_sets_netns_mode(c: &Compilation, pool: &Pool) -> bool {
    let cluster = &c.design.cluster;
    cluster.supplier(Component::Kubernetes).is_owner()
        && cluster.supplier(Component::NetworkOperator).is_bundle()
        && pool.rdma.as_ref().is_some_and(|rdma| rdma.mode.functions().is_some())
}

/// The module option that controls which network namespaces can see RDMA devices.
fn netns_mode(mode: Rdma) -> &'static str {
    if mode.exclusive() {
        "# RDMA devices live in the pod's network namespace only (rdmaMode exclusive)\n\
        options ib_core netns_mode=0\n"
    } else {
        "# pods share the RDMA devices of the host, which every network namespace sees\n\
        options ib_core netns_mode=1\n"
    }
}

fn table(c: &Compilation, pool: &Pool) -> String {
    let networks = networks(c, pool);
    let names: String =
        networks.iter().map(|n| format!(",{}", c.design.networks[*n].name)).collect();
    let mut out = format!("hostname,system,rack,bottom_u{names}\n");
    pool.hosts.iter().for_each(|host| row(c, *host, &networks, &mut out));
    out
}

/// The networks on which a pool's hosts have addresses. Pod addresses do not count.
fn networks(c: &Compilation, pool: &Pool) -> Vec<NetworkId> {
    let all = c.design.networks.ids().into_iter();
    all.filter(|network| pool.hosts.iter().any(|host| has_address_on(c, *host, *network))).collect()
}

fn has_address_on(c: &Compilation, host: HostId, network: NetworkId) -> bool {
    c.topology.address_on(host, network).is_some_and(|address| !address.of_pods)
}

fn row(c: &Compilation, host: HostId, networks: &[NetworkId], out: &mut String) {
    let h = &c.design.hosts[host];
    let rack = h.rack.map_or("", |rack| &c.design.racks[rack].name);
    let _ =
        write!(out, "{},{},{rack},{}", h.name, h.system.name, cell(c.topology.host_units[host]));
    for network in networks {
        let address = c.topology.address_on(host, *network);
        let _ = write!(out, ",{}", cell(address.map(|address| address.address)));
    }
    out.push('\n');
}

/// Formats an optional CSV value.
fn cell(value: Option<impl ToString>) -> String {
    value.map_or(String::new(), |value| value.to_string())
}

/// A packet from another rail fails the strict check, because the host is on that rail too. The
/// higher of this value and that of `all` applies. Source: Linux, networking/ip-sysctl.rst.
fn loose_rails(c: &Compilation, pool: &Pool) -> String {
    let mut interfaces = std::collections::BTreeSet::new();
    for address in pool.hosts.iter().flat_map(|host| c.topology.addresses_of_host(*host)) {
        let is_routed = !c.topology.rails.host_routes(address.network).is_empty();
        if is_routed && address.address.is_ipv4() && !address.of_pods {
            interfaces.insert(&address.interface);
        }
    }
    if interfaces.is_empty() {
        return String::new();
    }

    let mut out = String::from("# packets from other rails; udev applies this to a later port\n");
    for name in interfaces {
        out += &format!("-net.ipv4.conf.{}.rp_filter = 2\n", name.replace('.', "/"));
    }
    out
}
