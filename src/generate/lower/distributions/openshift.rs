//! Generates OpenShift files: the installer configuration, each host's network configuration, and
//! one MachineConfig per pool.
//!
//! Sources: docs.redhat.com, OpenShift Container Platform 4.2x: "Installing an on-premise cluster
//! with the Agent-based Installer" (install-config.yaml), "Machine configuration"
//! (MachineConfigPool, MachineConfig, KubeletConfig), "Low latency tuning" (PerformanceProfile),
//! "Mirroring images for a disconnected installation by using the oc-mirror plugin v2".

mod agent;
mod site;

pub(in crate::generate::lower) use site::lower as lower_for_site;

use std::net::IpAddr;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use serde_json::{Value, json};

use super::super::Artifacts;
use super::super::control_plane::{Files, flow_control};
use super::super::hosts::kubelet::Kubelet;
use super::super::hosts::{self, HostFile, Target, flatcar, nmstate};
use super::super::kinds::openshift::{
    APIServer, ApiServerSpec, ClusterNetworkSpec, Cpu, DefaultNetwork, Enabled, Encryption,
    HugePages, KubeletConfig, KubeletConfigSpec, MachineConfig, MachineConfigPool,
    MachineConfigPoolSpec, MachineConfigSpec, Network as ClusterNetwork, Numa, OvnKubernetesConfig,
    Pages, PerformanceProfile, PerformanceProfileSpec, Profile, WorkloadHints, pool_label,
};
use super::super::kinds::{StringMap, non_empty, string_map, strings};
use super::super::kubernetes::drained_at_once;
use super::super::object::{Document, ObjectBuilder};
use super::{Platform, control_plane_hosts, node_ranges, pools, set};
use crate::generate::Compilation;
use crate::generate::lower::provision::InstallPlan;
use crate::language::design::effects;
use crate::language::design::{
    self, Component, ControlPlane, Manager, NumaPolicy, Pods, Pool, PoolId, PoolRole, Vip,
};
use crate::support::versions;
use crate::support::versions::packages::{OPENSHIFT, Package};

/// The OpenShift distribution.
pub struct Openshift;

impl Platform for Openshift {
    fn lower(&self, c: &Compilation, artifacts: &mut Artifacts) -> Option<InstallPlan> {
        artifacts.objects("cluster/install-config.yaml", vec![install_config(c)]);
        for (id, pool) in pools(c) {
            let path = format!("cluster/manifests/{}.yaml", pool.name);
            artifacts.objects(path, machines(c, id, pool));

            artifacts.declare(pool, &[effects::OPERATING_SYSTEM, effects::KUBERNETES]);
            artifacts.declare(pool, &hosts::kernel_effects(c, pool));
            for file in hosts::files(c, pool, &[]) {
                artifacts.declare(pool, &file.effects);
            }
        }
        let has_macs = agent::has_all_macs(c);
        hosts_files(c, has_macs, artifacts);
        artifacts.objects("cluster/manifests/apiserver.yaml", vec![api_server(c)]);
        artifacts.objects("cluster/manifests/network.yaml", network(c).into_iter().collect());
        if let Some(files) = Files::of(c) {
            artifacts.objects("cluster/manifests/flowcontrol.yaml", flow_control::objects(&files));
        }
        if c.design.cluster.mirror.is_some() {
            artifacts.objects("cluster/imageset.yaml", vec![image_set(c)]);
        }
        None
    }
}

/// Writes `agent-config.yaml` if all MAC addresses are known, or else one nmstate file per pool.
fn hosts_files(c: &Compilation, has_macs: bool, artifacts: &mut Artifacts) {
    if has_macs {
        artifacts.objects("cluster/agent-config.yaml", vec![agent::configuration(c)]);
        return;
    }
    for pool in &c.design.pools {
        let destination = "use as the host's `networkConfig` in agent-config.yaml";
        let networks = nmstate::documents(c, &pool.hosts, destination);
        artifacts.objects(format!("cluster/hosts/{}.yaml", pool.name), networks);
    }
}

/// The OpenShift release for the design's Kubernetes version. A rule checks that one exists.
pub(crate) fn release(c: &Compilation) -> &'static str {
    let minor = versions::minor(&c.design.cluster.kubernetes);
    OPENSHIFT
        .iter()
        .find(|(kubernetes, _)| Some(*kubernetes) == minor)
        .map_or("4", |(_, release)| release)
}

fn install_config(c: &Compilation) -> Document {
    let at = &c.design.cluster.at;
    let comment = format!(
        "Input for `openshift-install` {}.x. In a copy outside the bundle, add your pull secret \
        and SSH key, which are not in the bundle.",
        release(c)
    );
    Document::file(&installation(c), "cluster", at.head)
        .from("/networking/clusterNetwork", at.set("pods.cidr"))
        .because("", comment)
        .because(
            "/networking/networkType",
            "OVN-Kubernetes implements the pod network, Services and NetworkPolicies.",
        )
        .because_if_set(
            "/platform/baremetal/ingressVIPs",
            "The next IP address after the API endpoint. It serves *.apps in the cluster's domain.",
        )
}

fn installation(c: &Compilation) -> Value {
    let cluster = &c.design.cluster;
    let mut value = json!({
        "apiVersion": "v1", "baseDomain": cluster.domain,
        "metadata": { "name": cluster.name.replace('_', "-") },
        "controlPlane": { "name": "master", "replicas": control_plane_hosts(c).len() },
        "compute": [{ "name": "worker", "replicas": workers(c) }],
        "networking": networking(c), "platform": platform(c),
        "pullSecret": "FROM_THE_SITE", "sshKey": "FROM_THE_SITE",
    });
    if let Some(proxy) = &cluster.proxy {
        let no_proxy = crate::generate::lower::proxy::no_proxy(&c.design).join(",");
        value["proxy"] =
            json!({ "httpProxy": proxy.url, "httpsProxy": proxy.url, "noProxy": no_proxy });
    }
    if let Some(certificates) = &cluster.ca_certificates {
        value["additionalTrustBundlePolicy"] = "Always".into();
        value["additionalTrustBundle"] = certificates.as_str().into();
    }

    let mut sources = cluster
        .mirror
        .as_deref()
        .and_then(|mirror| mirrored_release(mirror).as_array().cloned())
        .unwrap_or_default();
    sources.extend(
        cluster
            .registry_mirrors
            .iter()
            .map(|(registry, mirror)| json!({ "source": registry, "mirrors": [mirror] })),
    );
    set(&mut value, "imageDigestSources", non_empty(sources).map(Value::from));
    value
}

fn workers(c: &Compilation) -> usize {
    let pools = c.design.pools.iter().filter(|pool| pool.role != PoolRole::ControlPlane);
    pools.flat_map(|pool| &pool.hosts).filter(|host| !control_plane_hosts(c).contains(host)).count()
}

fn networking(c: &Compilation) -> Value {
    let cluster = &c.design.cluster;
    let pods = |pods: &Pods| json!([{ "cidr": pods.cidr, "hostPrefix": pods.host_prefix }]);
    let mut value = json!({ "networkType": "OVNKubernetes" });
    set(&mut value, "clusterNetwork", cluster.pods.as_ref().map(pods));
    set(&mut value, "serviceNetwork", cluster.services.map(|range| json!([range])));
    let machines =
        |all: Vec<_>| all.iter().map(|range| json!({ "cidr": range })).collect::<Value>();
    set(&mut value, "machineNetwork", node_ranges(c).map(machines));
    value
}

/// Maps the OpenShift release images to the registry mirror.
fn mirrored_release(mirror: &str) -> Value {
    let source = |name: &str| {
        json!({
            "source": format!("quay.io/openshift-release-dev/{name}"),
            "mirrors": [format!("{mirror}/openshift-release-dev/{name}")]
        })
    };
    json!([source("ocp-release"), source("ocp-v4.0-art-dev")])
}

/// OpenShift manages the API and ingress VIPs, unless the cluster has an external load balancer or
/// only one control plane host.
fn platform(c: &Compilation) -> Value {
    let vips = c.design.control_plane.as_ref().and_then(addresses);
    vips.map_or_else(|| json!({ "none": {} }), |vips| json!({ "baremetal": vips }))
}

fn addresses(control_plane: &ControlPlane) -> Option<Value> {
    let [api, ingress] = virtual_ips(control_plane)?;
    let mut value = json!({ "apiVIPs": [api], "ingressVIPs": [ingress] });
    if control_plane.vip == Vip::External {
        value["loadBalancer"] = json!({ "type": "UserManaged" });
    }
    Some(value)
}

/// The API VIP and the ingress VIP, which is the next address.
fn virtual_ips(control_plane: &ControlPlane) -> Option<[IpAddr; 2]> {
    let api = control_plane.api_address()?;
    (control_plane.hosts.len() > 1).then_some([api, next_ip(api)?])
}

fn next_ip(ip: IpAddr) -> Option<IpAddr> {
    match ip {
        IpAddr::V4(ip) => u32::from(ip).checked_add(1).map(|n| IpAddr::V4(n.into())),
        IpAddr::V6(ip) => u128::from(ip).checked_add(1).map(|n| IpAddr::V6(n.into())),
    }
}

/// The MachineConfig role of a pool. OpenShift requires `master` for the control plane.
fn role(pool: &Pool) -> &str {
    if pool.role == PoolRole::ControlPlane { "master" } else { &pool.name }
}

/// The objects that configure a pool's machines.
fn machines(c: &Compilation, id: PoolId, pool: &Pool) -> Vec<Document> {
    let builder = ObjectBuilder { design: &c.design };
    let mut out = Vec::from_iter(own_machine_pool(c, &builder, pool));
    let kubelet_document = if is_pinned(pool) { profile } else { kubelet_config };
    out.push(kubelet_document(c, &builder, id, pool));
    out.push(machine_config(c, &builder, pool));
    out
}

/// OpenShift has the MachineConfigPool of the control plane.
fn own_machine_pool(c: &Compilation, builder: &ObjectBuilder, pool: &Pool) -> Option<Document> {
    (pool.role != PoolRole::ControlPlane).then(|| machine_pool(c, builder, pool))
}

/// Whether containers get exclusive CPUs.
fn is_pinned(pool: &Pool) -> bool {
    pool.cpu_manager == Manager::Static
}

/// The label that selects a pool's nodes.
fn node_labels(c: &Compilation, pool: &Pool) -> StringMap {
    // The bundle does not label the nodes that a selector of their owner finds.
    if c.design.cluster.supplier(Component::Kubernetes).is_owner() {
        return crate::plan::nodes::lasting_selector(&c.design, pool);
    }
    string_map([(crate::plan::nodes::pool_label(&c.design, pool), &pool.name)])
}

fn label_selector(labels: StringMap) -> LabelSelector {
    LabelSelector { match_labels: Some(labels), ..Default::default() }
}

fn machine_pool(c: &Compilation, builder: &ObjectBuilder, pool: &Pool) -> Document {
    let spec = MachineConfigPoolSpec {
        machine_config_selector: role_selector(pool),
        node_selector: label_selector(node_labels(c, pool)),
        max_unavailable: drained_at_once(pool),
    };
    let mut document =
        builder.cluster(&pool.at, &pool.name, MachineConfigPool { spec, ..Default::default() });
    for (key, value) in pool_label(&pool.name) {
        document = document.label(&key, &value);
    }
    document
        .because(
            "/spec/machineConfigSelector",
            "Apply the worker MachineConfigs and this pool's MachineConfigs.",
        )
        .because(
            "/spec/maxUnavailable",
            "After a configuration change, drain and reboot one eighth of the pool at a time.",
        )
}

fn role_selector(pool: &Pool) -> LabelSelector {
    LabelSelector { match_expressions: Some(vec![roles(pool)]), ..Default::default() }
}

/// The MachineConfig roles that apply to a pool.
fn roles(pool: &Pool) -> LabelSelectorRequirement {
    LabelSelectorRequirement {
        key: "machineconfiguration.openshift.io/role".into(),
        operator: "In".into(),
        values: Some(strings(["worker", role(pool)])),
    }
}

/// Kubelet fields that the Machine Config Operator manages.
const MCO_MANAGED_FIELDS: [&str; 2] = ["protectKernelDefaults", "enforceNodeAllocatable"];

fn kubelet_config(c: &Compilation, builder: &ObjectBuilder, id: PoolId, pool: &Pool) -> Document {
    let kubelet = Kubelet::of(c, id);
    let spec = KubeletConfigSpec {
        machine_config_pool_selector: label_selector(pool_label(role(pool))),
        kubelet_config: kubelet.settings_without(&MCO_MANAGED_FIELDS),
    };
    let name = format!("aic-{}", role(pool));
    let document = builder.cluster(&pool.at, &name, KubeletConfig { spec, ..Default::default() });
    kubelet.explain(document, "/spec/kubeletConfig")
}

/// Kubelet fields that the Machine Config Operator or a PerformanceProfile manages.
const PROFILE_MANAGED_FIELDS: [&str; 7] = [
    "protectKernelDefaults",
    "enforceNodeAllocatable",
    "cpuManagerPolicy",
    "reservedSystemCPUs",
    "topologyManagerPolicy",
    "memoryManagerPolicy",
    "reservedMemory",
];

/// The PerformanceProfile for a pool with pinned CPUs. It generates the kubelet configuration and
/// takes the remaining kubelet settings from an annotation.
fn profile(c: &Compilation, builder: &ObjectBuilder, id: PoolId, pool: &Pool) -> Document {
    let profile = PerformanceProfile { spec: profile_spec(c, id, pool), ..Default::default() };
    let rest = Kubelet::of(c, id).settings_without(&PROFILE_MANAGED_FIELDS);
    builder
        .cluster(&pool.at, &format!("aic-{}", role(pool)), profile)
        .annotation("kubeletconfig.experimental", format!("{rest:#}\n"))
        .because(
            "/metadata/annotations/kubeletconfig.experimental",
            "Kubelet settings that have no PerformanceProfile field. The profile would override a \
            separate KubeletConfig.",
        )
        .because(
            "/spec/cpu/reserved",
            "Reserve whole cores, including all their threads, spread across the NUMA nodes.",
        )
        .because(
            "/spec/workloadHints",
            "Training needs throughput, so disable real-time tuning and let the firmware manage \
            CPU frequency.",
        )
        .from("/spec/numa/topologyPolicy", pool.at.set("numa.policy"))
}

fn profile_spec(c: &Compilation, id: PoolId, pool: &Pool) -> PerformanceProfileSpec {
    let [reserved, isolated] = Kubelet::of(c, id).cpu_sets();
    PerformanceProfileSpec {
        cpu: Cpu { reserved, isolated },
        hugepages: hugepages(pool),
        numa: numa(pool.numa_policy),
        additional_kernel_args: non_empty(extra_kernel_args(c, pool)),
        real_time_kernel: Enabled { enabled: false },
        workload_hints: WorkloadHints::default(),
        // Otherwise, the operator derives the role from the selector's key, which is not a role.
        machine_config_label: string_map([("machineconfiguration.openshift.io/role", role(pool))]),
        machine_config_pool_selector: pool_label(role(pool)),
        node_selector: node_labels(c, pool),
    }
}

fn numa(policy: NumaPolicy) -> Option<Numa> {
    let topology_policy = policy.as_str().replace('_', "-");
    (policy != NumaPolicy::None).then_some(Numa { topology_policy })
}

/// Kernel arguments except HugePages arguments, which the PerformanceProfile sets.
fn extra_kernel_args(c: &Compilation, pool: &Pool) -> Vec<String> {
    let mut arguments = hosts::kernel_arguments(c, pool);
    arguments.retain(|argument| !argument.starts_with("hugepages"));
    arguments
}

/// The HugePages of a pool. The first size is the default.
fn hugepages(pool: &Pool) -> Option<HugePages> {
    let pages: Vec<Pages> = pool.hugepages.iter().map(profile_pages).collect();
    let default_hugepages_size = pages.first()?.size;
    Some(HugePages { default_hugepages_size, pages })
}

fn profile_pages(pages: &design::HugePages) -> Pages {
    Pages { size: hosts::page_size(pages.size), count: pages.count }
}

/// Bytes that must be percent-encoded in a `data:` URL.
const DATA_URL_ESCAPES: &AsciiSet = &CONTROLS
    .add(b' ')
    .add(b'"')
    .add(b'#')
    .add(b'%')
    .add(b'<')
    .add(b'>')
    .add(b'?')
    .add(b'`')
    .add(b'{')
    .add(b'}')
    .add(b'\\')
    .add(b'|')
    .add(b'^')
    .add(b'[')
    .add(b']');

fn machine_config(c: &Compilation, builder: &ObjectBuilder, pool: &Pool) -> Document {
    // If the pool has a PerformanceProfile, the profile sets the kernel arguments.
    let arguments =
        if is_pinned(pool) { None } else { non_empty(hosts::kernel_arguments(c, pool)) };
    let spec = MachineConfigSpec { config: ignition(c, pool), kernel_arguments: arguments };
    let name = format!("99-aic-{}", role(pool));
    builder
        .cluster(&pool.at, &name, MachineConfig { spec, ..Default::default() })
        .label("machineconfiguration.openshift.io/role", role(pool))
        .because(
            "/spec/config/storage/files",
            "Sysctls, kernel module options, NTP settings and, for RDMA, the memlock limit that \
            pods inherit. Each `data:` URL contains the percent-encoded file.",
        )
}

fn ignition(c: &Compilation, pool: &Pool) -> Value {
    let (mut files, mut units) = files_and_units(c, pool);
    if pool.offers_rdma() {
        files.push(ignition_file("/etc/crio/crio.conf.d/90-aic.conf", 0o644, LIMITS));
    }
    units.extend(etcd_mount(c, pool).map(|text| unit("var-lib-etcd.mount", &text)));
    let mut config = json!({ "ignition": { "version": "3.4.0" }, "storage": { "files": files } });
    set(&mut config, "systemd", non_empty(units).map(|units| json!({ "units": units })));
    config
}

/// A pool's host files, and the systemd units that run its scripts.
fn files_and_units(c: &Compilation, pool: &Pool) -> (Vec<Value>, Vec<Value>) {
    let (mut files, mut units) = (Vec::new(), Vec::new());
    let host_files = match c.design.cluster.supplier(Component::Kubernetes).is_owner() {
        true => hosts::site::files(c, pool),
        false => hosts::files(c, pool, &[]),
    };
    for HostFile { name, target, text, .. } in host_files {
        match target {
            // OpenShift manages login limits, and the storage operator manages volume groups.
            _ if name == "limits" || name.starts_with("lvm") => {}
            Target::At(path) => files.push(ignition_file(&path, 0o644, &text)),
            Target::Once | Target::Boot => {
                let path = format!("/usr/local/bin/aic-{name}");
                files.push(ignition_file(&path, 0o755, &text));
                units.push(unit(&flatcar::unit_name(&name), &flatcar::unit(&path, &name)));
            }
        }
    }
    (files, units)
}

/// The locked memory and open file limits for pods.
const LIMITS: &str =
    "[crio.runtime]\ndefault_ulimits = [\"memlock=-1:-1\", \"nofile=1048576:1048576\"]\n";

fn ignition_file(path: &str, mode: u32, text: &str) -> Value {
    json!({
        "path": path, "mode": mode, "overwrite": true,
        "contents": { "source": format!("data:,{}", utf8_percent_encode(text, DATA_URL_ESCAPES)) }
    })
}

fn unit(name: &str, text: &str) -> Value {
    json!({ "name": name, "enabled": true, "contents": text })
}

fn etcd_mount(c: &Compilation, pool: &Pool) -> Option<String> {
    if pool.role != PoolRole::ControlPlane {
        return None;
    }

    let files = Files::of(c)?;
    files.etcd_mount("/var/lib/etcd", "the first boot", "kubelet.service")
}

/// Sets the pod MTU in a manifest, because the installer accepts it only on cloud platforms.
fn network(c: &Compilation) -> Option<Document> {
    let mtu = c.design.cluster.pods.as_ref()?.mtu?;
    let spec = ClusterNetworkSpec {
        default_network: DefaultNetwork {
            r#type: "OVNKubernetes",
            ovn_kubernetes_config: OvnKubernetesConfig { mtu },
        },
    };
    let network = ObjectBuilder { design: &c.design }.cluster(
        (&c.design.cluster.at, "pods"),
        "cluster",
        ClusterNetwork { spec, ..Default::default() },
    );
    Some(network.because(
        "/spec/defaultNetwork/ovnKubernetesConfig/mtu",
        "Applied during installation. A later change requires an MTU migration.",
    ))
}

fn api_server(c: &Compilation) -> Document {
    let cluster = &c.design.cluster;
    let spec = ApiServerSpec {
        audit: Profile { profile: if cluster.audit { "Default" } else { "None" } },
        encryption: cluster.encryption.then_some(Encryption { kind: "aesgcm" }),
    };
    ObjectBuilder { design: &c.design }
        .cluster((&cluster.at, "security"), "cluster", APIServer { spec, ..Default::default() })
        .because_if_set("/spec/encryption", "The cluster generates and rotates the keys.")
}

/// The ImageSetConfiguration from which `oc-mirror` copies the release and the operator packages.
fn image_set(c: &Compilation) -> Document {
    let packages: Vec<&Package> =
        c.addons.releases.iter().filter_map(|r| Some(r.catalogued?.package)).collect();
    let release = release(c);
    let operators: Vec<Value> = ["redhat-operators", "certified-operators"]
        .into_iter()
        .filter_map(|name| catalogue(name, release, &packages))
        .collect();
    let value = json!({
        "apiVersion": "mirror.openshift.io/v2alpha1", "kind": "ImageSetConfiguration",
        "mirror": {
            "platform": { "channels": [{ "name": format!("stable-{release}") }] },
            "operators": operators
        },
    });
    Document::file(&value, "cluster.images", c.design.cluster.at.head).because(
        "",
        "Run `oc-mirror --v2 --config imageset.yaml …`, then apply the CatalogSources that it \
        generates. ../images.csv lists the bundle's other images.",
    )
}

/// The required packages from one catalog, if any.
fn catalogue(name: &str, release: &str, packages: &[&Package]) -> Option<Value> {
    let matching = packages.iter().filter(|package| package.catalogue == name);
    let entries = matching.map(|p| json!({ "name": p.name, "channels": [{ "name": p.channel }] }));
    let packages = non_empty(entries.collect::<Vec<_>>())?;
    let index =
        format!("registry.redhat.io/redhat/{}-index:v{release}", name.trim_end_matches('s'));
    Some(json!({ "catalog": index, "packages": packages }))
}
