//! Generates Talos machine configuration patches for the control plane, each pool and each host,
//! and the image schematics.
//!
//! Sources: talos.dev, v1alpha1 configuration reference (machine.kubelet, machine.network,
//! machine.baseRuntimeSpecOverrides, cluster), VolumeConfig, and factory.talos.dev (schematics,
//! system extension names), for Talos 1.12 and later.

use serde_json::{Value, json};

use super::super::control_plane::{Files, audit, flow_control, pod_security};
use super::super::hosts::HardwareNeeds;
use super::super::hosts::kubelet::Kubelet;
use super::super::hosts::{self, netplan};
use super::super::kinds::host::{Link, Network, Route};
use super::super::kinds::{non_empty, taints};
use super::super::kubernetes::gpu::{ANY_TOPOLOGY, Modules};
use super::super::object::Document;
use super::super::{Artifacts, Content};
use super::{Platform, node_ranges, pools, set};
use crate::generate::Compilation;
use crate::generate::lower::control_plane::address::VipFile;
use crate::generate::lower::provision::InstallPlan;
use crate::language::design::DeviceKind;
use crate::language::design::disks::Disks;
use crate::language::design::effects;
use crate::language::design::install_disk::SizeLimit;
use crate::language::design::registries::Redirect;
use crate::language::design::{
    Cluster, GpuVendor, HostId, Pool, PoolId, PoolRdma, PoolRole, Runtime,
};
use crate::plan::nodes::registration::Registration;

/// The Talos distribution.
pub struct Talos;

impl Platform for Talos {
    fn lower(&self, c: &Compilation, artifacts: &mut Artifacts) -> Option<InstallPlan> {
        for (id, pool) in pools(c) {
            pool_files(c, id, pool, artifacts);
            artifacts
                .declare(pool, &[effects::OPERATING_SYSTEM, effects::KUBERNETES, effects::SYSCTLS]);
            artifacts.declare(pool, &[effects::HOST_NAME, effects::NETWORK]);
            artifacts.declare(pool, &[effects::MODULES, effects::LIMITS]);
            artifacts.declare(pool, &hosts::kernel_effects(c, pool));

            if let Some(plane) = &c.design.control_plane
                && pool.hosts.iter().any(|host| plane.hosts.contains(host))
            {
                artifacts.declare(pool, &[effects::METRICS_PORTS]);
            }
            if c.design.cluster.ca.is_some() {
                artifacts.declare(pool, &[effects::CA]);
            }
        }

        let shared = [cluster_patch(c)]
            .into_iter()
            .chain(environment(c))
            .chain(trusted_roots(&c.design.cluster));
        artifacts.objects("control-plane/cluster.yaml", shared.collect());

        if let Some(files) = Files::of(c) {
            artifacts.objects("control-plane/patch.yaml", vec![control_plane_patch(&files)]);
            artifacts.objects("control-plane/flowcontrol.yaml", flow_control::objects(&files));
            if let [all] = &c.design.etcd_disks()[..] {
                let volume = etcd_volume(&files, all.facts);
                artifacts.objects("control-plane/volumes.yaml", Vec::from_iter(volume));
            }
        }
        None
    }
}

fn pool_files(c: &Compilation, id: PoolId, pool: &Pool, artifacts: &mut Artifacts) {
    let dir = format!("hosts/{}", pool.name);
    artifacts.objects(format!("{dir}/patch.yaml"), vec![pool_patch(c, id, pool)]);
    artifacts.objects(format!("{dir}/schematic.yaml"), vec![schematic(c, pool)]);
    let machines = pool.hosts.iter().flat_map(|host| machine(c, *host)).collect();
    artifacts.files.insert(format!("{dir}/machines.yaml"), Content::Documents(machines));
}

/// The patch that applies to all machines.
fn cluster_patch(c: &Compilation) -> Document {
    let cluster = &c.design.cluster;
    let value = json!({
        "machine": common_machine_config(c),
        "cluster": {
            "network": cluster_network(cluster),
            "proxy": { "disabled": cluster.replaces_kube_proxy() }
        },
    });
    Document::file(&value, "cluster", cluster.at.head)
        .because(
            "",
            "Apply to every machine with `talosctl gen config … --config-patch @cluster.yaml`.",
        )
        .because("/cluster/network/cni", "The CNI plugin is installed from install/.")
        .because_if_set(
            "/machine/kubelet/nodeIP",
            "Prevent the kubelet from selecting a rail address as the node IP.",
        )
}

/// The HTTP proxy variables for all services on a machine.
fn environment(c: &Compilation) -> Option<Document> {
    c.design.cluster.proxy.as_ref()?;
    let variables = Value::from_iter(crate::generate::lower::proxy::variables(&c.design));
    let value =
        json!({ "apiVersion": "v1alpha1", "kind": "EnvironmentConfig", "variables": variables });
    let document = Document::file(&value, "cluster.proxy", c.design.cluster.at.field("proxy"));
    Some(document.because("", "Requires Talos 1.13 or later."))
}

fn cluster_network(cluster: &Cluster) -> Value {
    let mut value = json!({ "dnsDomain": cluster.domain, "cni": { "name": "none" } });
    set(&mut value, "podSubnets", cluster.pods.as_ref().map(|pods| json!([pods.cidr])));
    set(&mut value, "serviceSubnets", cluster.services.map(|range| json!([range])));
    value
}

fn common_machine_config(c: &Compilation) -> Value {
    let cluster = &c.design.cluster;
    let mut machine = json!({});
    if !cluster.ntp.is_empty() {
        machine["time"] = json!({ "servers": cluster.ntp });
    }
    if !cluster.dns.is_empty() {
        machine["network"] = json!({ "nameservers": cluster.dns });
    }
    set(&mut machine, "registries", non_empty(cluster.redirects()).map(registries));
    let node_ip = node_ranges(c).map(|ranges| json!({ "nodeIP": { "validSubnets": ranges } }));
    set(&mut machine, "kubelet", node_ip);
    machine
}

fn registries(redirects: Vec<Redirect>) -> Value {
    let mut mirrors = json!({});
    for redirect in redirects {
        let has_path = !redirect.path.is_empty();
        mirrors[redirect.registry] =
            json!({ "endpoints": [redirect.endpoint()], "overridePath": has_path });
    }
    json!({ "mirrors": mirrors })
}

fn trusted_roots(cluster: &Cluster) -> Option<Document> {
    let value = json!({
        "apiVersion": "v1alpha1", "kind": "TrustedRootsConfig", "name": "aic",
        "certificates": cluster.ca_certificates.as_ref()?,
    });
    Some(Document::file(&value, "cluster", cluster.at.field("ca")))
}

fn control_plane_patch(files: &Files) -> Document {
    let mut value = json!({ "cluster": control_plane(files) });
    if let Some(address) = common_vip(files) {
        value["machine"] = json!({ "network": { "interfaces": [address] } });
    }
    files
        .file(&value)
        .because(
            "",
            "Apply to control plane machines with `--config-patch-control-plane @patch.yaml`. \
            `talosctl gen secrets` generates the key that encrypts Secrets.",
        )
        .because_if_set(
            "/machine/network/interfaces/0",
            "Talos manages the virtual IP through etcd, so kube-vip and keepalived are not \
            installed on the hosts.",
        )
        .because(
            "/cluster/controllerManager/extraArgs/node-cidr-mask-size",
            "The size of each \
            node's pod CIDR, from `pods.host_prefix`.",
        )
}

fn control_plane(files: &Files) -> Value {
    // If the control plane hosts are in a worker pool, that pool's taints control scheduling.
    let shared = !files.c.design.pools.iter().any(|pool| pool.role == PoolRole::ControlPlane);

    let mut manager = json!({
        "node-cidr-mask-size": files.host_prefix(), "bind-address": "0.0.0.0", "profiling": "false"
    });
    for (name, rate) in files.c.design.controller_rate() {
        manager[name] = (*rate).into();
    }

    json!({
        "apiServer": api_server(files),
        "controllerManager": { "extraArgs": manager },
        "scheduler": { "extraArgs": { "bind-address": "0.0.0.0", "profiling": "false" } },
        "etcd": etcd(files),
        "allowSchedulingOnControlPlanes": shared,
    })
}

fn api_server(files: &Files) -> Value {
    let mut value = json!({ "certSANs": files.cert_sans(), "extraArgs": { "profiling": "false" } });
    set(
        &mut value["extraArgs"],
        "enable-admission-plugins",
        files.c.design.admission_plugins().map(Value::from),
    );
    if files.c.design.cluster.audit {
        value["auditPolicy"] = audit::policy(files, "").value;
    }
    // Talos appends this list to its own, and the API server refuses a duplicate.
    let mut admission =
        pod_security::configuration(files, "").value["plugins"][0]["configuration"].take();
    if let Some(namespaces) = admission["exemptions"]["namespaces"].as_array_mut() {
        namespaces.retain(|name| name != "kube-system");
    }
    value["admissionControl"] = json!([{ "name": "PodSecurity", "configuration": admission }]);
    value
}

fn etcd(files: &Files) -> Value {
    let mut value = json!({
        "extraArgs": {
            "quota-backend-bytes": files.etcd_quota().to_string()
        }
    });
    set(&mut value, "advertisedSubnets", node_ranges(files.c).map(|ranges| json!(ranges)));
    value
}

/// The interface with the virtual IP, if it has the same name on all control plane hosts.
fn common_vip(files: &Files) -> Option<Value> {
    let endpoint = files.control_plane.endpoint.as_ref()?;
    match &VipFile::all(files.c, files.control_plane.vip)[..] {
        [only] if !only.interface.is_empty() => Some(virtual_address(only.interface, endpoint)),
        _ => None,
    }
}

/// Adds the virtual IP to the interfaces of one host, if [`common_vip`] cannot.
fn add_own_vip(c: &Compilation, host: HostId, interfaces: &mut Value) -> Option<()> {
    let plane = c.design.control_plane.as_ref().filter(|plane| plane.hosts.contains(&host))?;
    let mut files = VipFile::all(c, plane.vip).into_iter();
    let name = files.find(|file| file.hosts.contains(&c.design.hosts[host].name))?.interface;
    let (base, vlan) = name.split_once('.').unwrap_or((name, ""));

    let mut link = interfaces.as_array_mut()?.iter_mut().find(|link| link["interface"] == base)?;
    if let Ok(id) = vlan.parse::<i64>() {
        link = link["vlans"].as_array_mut()?.iter_mut().find(|link| link["vlanId"] == id)?;
    }
    link["vip"] = json!({ "ip": plane.endpoint });
    Some(())
}

/// Assigns the virtual IP to the interface, or to its VLAN if the node network uses one.
fn virtual_address(interface: &str, endpoint: &str) -> Value {
    match interface.split_once('.') {
        Some((base, vlan)) => {
            json!({
                "interface": base,
                "vlans": [{ "vlanId": vlan.parse::<i64>().unwrap_or(0), "vip": { "ip": endpoint } }]
            })
        }
        None => json!({ "interface": interface, "vip": { "ip": endpoint } }),
    }
}

/// Puts the EPHEMERAL volume, which contains the etcd data, on the dedicated etcd disk.
fn etcd_volume(files: &Files, disks: Disks) -> Option<Document> {
    let disk = files.control_plane.etcd_disk.as_ref()?;
    let std::ops::Range { start, end } = disks.sizes();
    let selector = format!("!system_disk && disk.size > {start:.0}u && disk.size < {end:.0}u");
    let value = json!({
        "apiVersion": "v1alpha1", "kind": "VolumeConfig", "name": "EPHEMERAL",
        "provisioning": { "diskSelector": { "match": selector },
        "grow": true }
    });
    Some(files.file(&value).because(
        "",
        format!(
            "Selects the disk `{disk}` by size. etcd shares it only with container images and logs."
        ),
    ))
}

fn pool_patch(c: &Compilation, id: PoolId, pool: &Pool) -> Document {
    let role = if pool.role == PoolRole::ControlPlane {
        "--config-patch-control-plane"
    } else {
        "--config-patch-worker"
    };
    let comment = format!(
        "Apply to pool `{}` with `talosctl gen config … {role} @patch.yaml`. For running machines, \
        follow hosts/README.md.",
        pool.name
    );
    let value = json!({ "machine": pool_machine(c, id, pool) });
    let document = Document::file(&value, &pool.at.source, pool.at.head)
        .because("", comment)
        .because_if_set(
            "/machine/baseRuntimeSpecOverrides",
            "RDMA registration pins memory; pods inherit this limit.",
        )
        .because_if_set(
            "/machine/kernel/modules",
            "The system extensions in schematic.yaml provide the drivers.",
        );
    Kubelet::of(c, id).explain(document, "/machine/kubelet/extraConfig")
}

fn pool_machine(c: &Compilation, id: PoolId, pool: &Pool) -> Value {
    // Talos manages the kernel defaults and rejects this setting.
    let kubelet = Kubelet::of(c, id).settings_without(&["protectKernelDefaults"]);
    let mut machine =
        json!({ "kubelet": { "extraConfig": kubelet }, "sysctls": hosts::sysctls(c, pool) });
    // Talos would apply `nodeTaints` after registration, which NodeRestriction refuses.
    let node = Registration::of(&c.design, &c.nodes, id);
    let taints = non_empty(taints(node.taints)).map(|all| json!(all));
    set(&mut machine["kubelet"]["extraConfig"], "registerWithTaints", taints);
    set(&mut machine, "nodeLabels", (!node.labels.is_empty()).then(|| json!(node.labels)));

    set(&mut machine["kubelet"], "extraMounts", extra_mounts(c));
    if !gpu_modules(c, pool).is_empty() {
        machine["sysctls"]["net.core.bpf_jit_harden"] = "1".into();
    }
    // Talos disables user namespaces. Source: siderolabs/extensions, container-runtime/gvisor.
    if pool.runtime == Runtime::Gvisor
        && machine["sysctls"].get("user.max_user_namespaces").is_none()
    {
        machine["sysctls"]["user.max_user_namespaces"] = "11255".into();
    }
    let process = || json!({ "process": { "rlimits": limits() } });
    set(&mut machine, "baseRuntimeSpecOverrides", pool.rdma.is_some().then(process));
    let modules = non_empty(modules(c, pool)).map(|modules| json!({ "modules": modules }));
    set(&mut machine, "kernel", modules);
    machine
}

/// The kubelet runs in a container, so volume directories must be bind-mounted into it.
fn extra_mounts(c: &Compilation) -> Option<Value> {
    let paths = c.design.host_directories();
    let options = ["bind", "rshared", "rw"];
    let mount =
        |path| json!({ "source": path, "destination": path, "type": "bind", "options": options });
    non_empty(paths.iter().map(mount).collect()).map(Value::Array)
}

fn module(name: &str) -> Value {
    json!({ "name": name })
}

/// The kernel modules for GPUs and RDMA devices.
fn modules(c: &Compilation, pool: &Pool) -> Vec<Value> {
    let mut names = HardwareNeeds::of(c, pool).modules;
    names.extend(c.design.storage_modules());

    let mut modules = gpu_modules(c, pool);
    modules.extend(pool.rdma.as_ref().map(rdma_core));
    modules.extend(names.into_iter().map(module));
    modules
}

fn gpu_modules(c: &Compilation, pool: &Pool) -> Vec<Value> {
    let Some(gpu) = &pool.gpu else { return Vec::new() };
    if c.design.gpu_vendor(pool) != Some(GpuVendor::Nvidia) {
        return Vec::new();
    }

    let mut out = ["nvidia", "nvidia_uvm", "nvidia_drm", "nvidia_modeset"].map(module);
    let mut options = HardwareNeeds::of(c, pool).nvidia_options;
    if options.is_empty() && Modules::of(&c.design, pool, gpu).any_topology {
        options.push(ANY_TOPOLOGY);
    }
    if !options.is_empty() {
        out[0]["parameters"] = json!(options);
    }
    out.into()
}

fn rdma_core(rdma: &PoolRdma) -> Value {
    json!({
        "name": "ib_core",
        "parameters": [format!("netns_mode={}", i32::from(!rdma.mode.exclusive()))]
    })
}

/// The locked memory and open file limits for pods.
fn limits() -> Value {
    json!([
        { "type": "RLIMIT_MEMLOCK", "soft": i64::MAX, "hard": i64::MAX },
        { "type": "RLIMIT_NOFILE", "soft": 1_048_576, "hard": 1_048_576 },
    ])
}

/// The image schematic. Extensions and kernel arguments can only be set in the installer image.
fn schematic(c: &Compilation, pool: &Pool) -> Document {
    let mut customization = json!({});
    let arguments = hosts::kernel_arguments(c, pool);
    if !arguments.is_empty() {
        customization["extraKernelArgs"] = json!(arguments);
    }
    let extensions = extensions(c, pool);
    if !extensions.is_empty() {
        customization["systemExtensions"] = json!({ "officialExtensions": extensions });
    }
    Document::file(&json!({ "customization": customization }), &pool.at.source, pool.at.head)
        .because(
            "",
            "To get the image ID for this pool, run `curl -X POST --data-binary @schematic.yaml \
            https://factory.talos.dev/schematics`.",
        )
}

fn extensions(c: &Compilation, pool: &Pool) -> Vec<&'static str> {
    let mut out = gpu_extensions(c, pool);
    out.extend(sandbox(pool.runtime));
    out.extend(c.design.storages.iter().flat_map(|storage| storage.driver().talos_extensions));
    out.sort_unstable();
    out.dedup();
    out
}

fn sandbox(runtime: Runtime) -> Option<&'static str> {
    match runtime {
        Runtime::Default => None,
        Runtime::Kata | Runtime::Confidential => Some("siderolabs/kata-containers"),
        Runtime::Gvisor => Some("siderolabs/gvisor"),
    }
}

fn gpu_extensions(c: &Compilation, pool: &Pool) -> Vec<&'static str> {
    let Some(vendor) = pool.gpu.as_ref().and(c.design.gpu_vendor(pool)) else { return Vec::new() };
    let system = &c.design.hosts[pool.hosts[0]].system;
    let is_old = vendor == GpuVendor::Nvidia
        && system.gpu_model().is_some_and(|gpu| !gpu.has_open_modules());
    let is_lts = vendor == GpuVendor::Nvidia
        && pool.gpu.as_ref().is_some_and(|gpu| gpu.driver.starts_with("580"));
    let mut out = if is_old {
        PRE_TURING_EXTENSIONS
    } else if is_lts {
        LTS_EXTENSIONS
    } else {
        vendor.facts().talos_extensions
    }
    .to_vec();
    if system.needs_fabric_manager() {
        out.push(if is_old || is_lts {
            "siderolabs/nvidia-fabricmanager-lts"
        } else {
            "siderolabs/nvidia-fabricmanager-production"
        });
    }
    out
}

/// The proprietary kernel modules from the LTS driver branch. Source: siderolabs/extensions.
const PRE_TURING_EXTENSIONS: &[&str] =
    &["siderolabs/nvidia-container-toolkit-lts", "siderolabs/nonfree-kmod-nvidia-lts"];

/// The open kernel modules from the LTS branch, which is 580 in Talos 1.13 and 1.14. Source: the
/// Talos support matrix.
const LTS_EXTENSIONS: &[&str] =
    &["siderolabs/nvidia-container-toolkit-lts", "siderolabs/nvidia-open-gpu-kernel-modules-lts"];

/// A host's documents: its hostname and network patch, and its link aliases.
fn machine(c: &Compilation, host: HostId) -> Vec<Document> {
    let h = &c.design.hosts[host];
    let network = netplan::network_of_host(c, host);
    let mut settings = json!({ "hostname": h.name });
    set(&mut settings, "interfaces", network.as_ref().map(|network| interfaces(network).into()));
    if let Some(interfaces) = settings.get_mut("interfaces") {
        add_own_vip(c, host, interfaces);
    }

    let install = json!({ "diskSelector": disk_selector(c, host) });
    let mut patch = json!({ "machine": { "network": settings, "install": install } });
    if let Some(url) = etcd_metrics(c, host) {
        patch["cluster"]["etcd"]["extraArgs"]["listen-metrics-urls"] = url.into();
    }
    let document = |value: Value| {
        Document::file(&value, &h.at.source, h.at.head).because("", format!("host: {}", h.name))
    };
    let aliases = network.iter().flat_map(aliases);
    std::iter::once(patch).chain(aliases).chain(own_etcd_volume(c, host)).map(document).collect()
}

/// Prometheus knows an etcd member only by the address of its node.
fn etcd_metrics(c: &Compilation, host: HostId) -> Option<String> {
    let plane = c.design.control_plane.as_ref()?;
    let is_scraped = c.design.monitors_platform() && plane.hosts.contains(&host);
    let address = c.topology.node_address(&c.design, host)?;
    is_scraped.then(|| format!("http://{}", std::net::SocketAddr::new(address, 2381)))
}

/// No disk has this serial number, so the installation fails instead of erasing another disk.
pub(crate) const UNKNOWN_SERIAL: &str = "SERIAL-OF-THE-BOOT-DISK";

fn disk_selector(c: &Compilation, host: HostId) -> Value {
    let Ok(selector) = c.design.install_disk(host) else {
        return json!({ "serial": UNKNOWN_SERIAL });
    };

    let size = match selector.size {
        SizeLimit::AtLeast(bytes) => format!(">= {:.0}MB", bytes / 1e6),
        SizeLimit::AtMost(bytes) => format!("<= {:.0}MB", bytes / 1e6),
    };
    let mut value = json!({ "size": size });
    let declared = &c.design.hosts[host];
    let disks =
        declared.system.devices.iter().filter(|device| matches!(device.kind, DeviceKind::Disk(_)));
    let is_virtual = declared.machine.is_some() && disks.count() == 1;
    set(&mut value, "type", (selector.is_nvme && !is_virtual).then(|| "nvme".into()));
    value
}

/// The etcd volume of one host, if the disks of the control plane hosts differ.
fn own_etcd_volume(c: &Compilation, host: HostId) -> Option<Value> {
    let groups = c.design.etcd_disks();
    let of_host = groups.iter().find(|group| groups.len() > 1 && group.hosts.contains(&host))?;
    Some(etcd_volume(&Files::of(c)?, of_host.facts)?.value)
}

/// A LinkAliasConfig for each port that is matched by MAC address.
fn aliases(network: &Network) -> impl Iterator<Item = Value> {
    network.ethernets.iter().flatten().filter_map(|(name, link)| {
        let mac = &link.r#match.as_ref()?.macaddress;
        let selector = json!({ "match": format!("mac(link.permanent_addr) == \"{mac}\"") });
        Some(json!({
            "apiVersion": "v1alpha1", "kind": "LinkAliasConfig", "name": name, "selector": selector
        }))
    })
}

/// Converts ports, bonds and VLANs to the nested Talos format.
fn interfaces(network: &Network) -> Vec<Value> {
    let bonds = || network.bonds.iter().flatten();
    let members: Vec<&String> =
        bonds().flat_map(|(_, bond)| bond.interfaces.iter().flatten()).collect();

    let ports = network.ethernets.iter().flatten().filter(|(name, _)| !members.contains(name));
    let ports = ports.map(|(name, link)| interface(network, name, link, None));
    let bonds = bonds().map(|(name, link)| interface(network, name, link, Some(bond(link))));
    ports.chain(bonds).collect()
}

/// A port or a bond with its VLANs.
fn interface(network: &Network, name: &str, link: &Link, bond: Option<Value>) -> Value {
    let mut value = json!({ "interface": name });
    set(&mut value, "bond", bond);
    configure(&mut value, link);
    let vlans = network.vlans.iter().flatten();
    let vlans = vlans.filter(|(_, vlan)| vlan.link.as_deref() == Some(name));
    let vlans = vlans.map(|(_, link)| vlan(link)).collect();
    set(&mut value, "vlans", non_empty(vlans).map(Value::from));
    value
}

fn vlan(link: &Link) -> Value {
    let mut value = json!({ "vlanId": link.id });
    configure(&mut value, link);
    value
}

/// Sets the MTU, addresses and routes of an interface.
fn configure(value: &mut Value, link: &Link) {
    set(value, "mtu", link.mtu.map(Value::from));
    value["dhcp"] = [link.dhcp4, link.dhcp6].contains(&Some(true)).into();
    set(
        value,
        "dhcpOptions",
        (link.dhcp6 == Some(true)).then(|| json!({ "ipv4": false, "ipv6": true })),
    );
    set(value, "addresses", link.addresses.as_ref().map(|addresses| json!(addresses)));
    let routes = |routes: &Vec<Route>| routes.iter().map(route).collect();
    set(value, "routes", link.routes.as_ref().map(routes));
}

fn route(route: &Route) -> Value {
    let mut value = json!({ "network": route.destination(), "gateway": route.via });
    set(&mut value, "metric", route.metric.map(Value::from));
    value
}

fn bond(link: &Link) -> Value {
    let mut value = json!({ "interfaces": link.interfaces });
    if let Some(parameters) = &link.parameters {
        value["mode"] = parameters.mode.into();
        value["lacpRate"] = parameters.lacp_rate.into();
        value["xmitHashPolicy"] = parameters.transmit_hash_policy.into();
        value["miimon"] = parameters.mii_monitor_interval.into();
    }
    value
}
