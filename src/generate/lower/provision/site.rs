//! What a design needs from its site, apart from hardware: free space, free addresses, interface
//! names, file servers and download locations. The preflight playbook checks these needs.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

use super::super::{Artifacts, Content};
use crate::generate::Compilation;
use crate::generate::lower::control_plane::address::VipFile;
use crate::generate::lower::hosts::lnet;
use crate::k8s::manifests::kinds::states_only_rules;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::{Pool, PoolId, Storage, StorageId, Vip};
use crate::support::base::bundle_path::{Area, BundlePath};
use crate::support::base::compact::{IntoMap as _, set_of};
use crate::support::base::folder::Folder;
use crate::support::base::k8s_quantity::quantity;

const GIB: i128 = 1 << 30;
/// The kubelet evicts pods if less than 15% of the file system with the images is free.
const EVICTION_PERCENT: u8 = 15;

#[derive(Debug, Default, Serialize)]
pub(crate) struct Site {
    space: Vec<Space>,
    virtual_addresses: Vec<VirtualAddress>,
    /// The interface names that the bundle uses, each with a file that uses it.
    interfaces: BTreeMap<String, String>,
    servers: Vec<Server>,
    /// The pod and Service CIDRs, by the field that sets them.
    ranges: BTreeMap<&'static str, String>,
    excludes_multipath: bool,
    pub downloads: Vec<Download>,
}

/// Free space that the hosts of a pool, or the listed hosts, need under a path.
#[derive(Debug, Default, Serialize)]
struct Space {
    path: String,
    bytes: i128,
    /// The space that the design declares, which later volumes can use.
    #[serde(skip_serializing_if = "Option::is_none")]
    capacity: Option<i128>,
    /// The share of the file system that must stay free.
    reserved_percent: u8,
    what: String,
    remedy: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pool: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    hosts: Vec<String>,
}

#[derive(Debug, Serialize)]
struct VirtualAddress {
    address: String,
    what: String,
    field: &'static str,
    is_virtual: bool,
}

#[derive(Debug, Serialize)]
struct Server {
    host: String,
    port: u16,
    what: String,
    /// The name of the server if it is also a node, or an empty string.
    node: String,
    /// Whether hosts reach the server through the node network.
    is_routed: bool,
}

/// A location from which the steps download `program`, and the variable that replaces it.
#[derive(Debug, Serialize)]
pub(crate) struct Download {
    pub program: &'static str,
    pub variable: &'static str,
    pub url: String,
    /// The path of the program below the URL. `ARCH` stands for the host's architecture.
    pub path: String,
}

impl Site {
    /// `runtime` is the data directory of containerd.
    pub(super) fn describe(&mut self, c: &Compilation, runtime: &str, artifacts: &Artifacts) {
        let design = &c.design;
        let pools = design.pools.iter().filter(|pool| !pool.hosts.is_empty());
        self.space = pools.flat_map(|pool| node_space(c, pool, runtime)).collect();
        for (id, storage) in design.storages.with_ids() {
            let mut sizes = claims(c, storage, artifacts);
            sizes.extend(c.nodes.addon_bytes(id));
            self.space.extend(storage_space(c, id, &sizes));
        }
        let ranges = ["pods.cidr", "services.cidr"].into_iter().zip(design.inner_ranges());
        self.ranges =
            ranges.filter_map(|(field, cidr)| Some((field, cidr?.to_string()))).into_map();
        self.virtual_addresses = virtual_addresses(c);
        self.interfaces = interfaces(c, artifacts);
        self.servers = design.storages.iter().filter_map(|storage| server(c, storage)).collect();
        self.excludes_multipath = design.storages.iter().any(|s| s.driver().excludes_multipath);
    }
}

/// Calls `visit` with every key and value in `value`.
fn each_field<'a>(value: &'a Value, visit: &mut impl FnMut(&'a str, &'a Value)) {
    match value {
        Value::Object(map) => map.iter().for_each(|(key, inner)| {
            visit(key, inner);
            each_field(inner, visit);
        }),
        Value::Array(list) => list.iter().for_each(|inner| each_field(inner, visit)),
        _ => {}
    }
}

/// The manifests and the Helm values, each with its path.
fn documents<'a>(c: &'a Compilation, artifacts: &'a Artifacts) -> Vec<(String, &'a Value)> {
    let releases = c.addons.releases.iter();
    let values = releases.map(|r| (format!("install/{}/values.yaml", r.chart.name), &r.values));
    let mut out = Vec::from_iter(values);
    for (path, content) in &artifacts.files {
        let is_applied =
            BundlePath(path).is_under(Area::Kubernetes) && !BundlePath(path).is_in(Folder::Nodes);
        if let (true, Content::Documents(documents)) = (is_applied, content) {
            let objects = documents.iter().map(|document| &document.value);
            out.extend(objects.filter(|it| !states_only_rules(*it)).map(|it| (path.clone(), it)));
        }
    }
    out
}

fn bytes(value: &Value) -> Option<i128> {
    Some(quantity(value.as_str()?)? / 1000)
}

/// Space for the images, and for the pod with the largest ephemeral storage. The image sizes are
/// estimates, because a design does not state them.
fn node_space(c: &Compilation, pool: &Pool, runtime: &str) -> Vec<Space> {
    let design = &c.design;
    let is_in_pool = |id: PoolId| design.pools[id].name == pool.name;
    let workloads = design.workloads.iter().filter(|w| design.pool_of(w).is_some_and(is_in_pool));
    let mut requests = Vec::from_iter(workloads.map(|workload| workload.ephemeral.whole()));
    if !pool.taint {
        for release in &c.addons.releases {
            each_field(&release.values, &mut |key, value| {
                if key == "requests" {
                    requests.extend(bytes(&value["ephemeral-storage"]));
                }
            });
        }
    }

    let space = |path: &str, bytes, what: &str| Space {
        path: path.into(),
        bytes,
        reserved_percent: EVICTION_PERCENT,
        what: what.into(),
        pool: Some(pool.name.clone()),
        ..Default::default()
    };
    let images = space(runtime, if pool.gpu.is_some() { 20 * GIB } else { 5 * GIB }, "images");
    let largest = requests.into_iter().max();
    let pods = largest.map(|bytes| space("/var/lib/kubelet", bytes, "ephemeral storage"));
    [images].into_iter().chain(pods).collect()
}

/// The sizes of the new volumes that the manifests claim on a storage.
fn claims(c: &Compilation, storage: &Storage, artifacts: &Artifacts) -> Vec<i128> {
    let (class, mut sizes) = (storage.class(None), Vec::new());
    let is_manifest = |path: &str| BundlePath(path).is_under(Area::Kubernetes);
    if storage.folder().is_none() {
        return sizes;
    }

    for (_, document) in documents(c, artifacts).iter().filter(|(path, _)| is_manifest(path)) {
        each_field(document, &mut |_, spec| {
            if spec.string_of("storageClassName") == class && spec["volumeName"].is_null() {
                sizes.extend(bytes(&spec["resources"]["requests"]["storage"]));
            }
        });
    }
    sizes
}

/// Each host must hold its share of all replicas, and the largest volume.
fn storage_space(c: &Compilation, id: StorageId, claims: &[i128]) -> Vec<Space> {
    let design = &c.design;
    let storage = &design.storages[id];
    let Some(path) = storage.folder() else { return Vec::new() };
    if claims.is_empty() && storage.longhorn().is_none() {
        return Vec::new();
    }

    let largest = claims.iter().copied().max().unwrap_or(0);
    let space = |replicas: i64, hosts: usize| Space {
        path: path.clone(),
        bytes: largest.max(claims.iter().sum::<i128>() * i128::from(replicas) / hosts as i128),
        reserved_percent: storage.driver().reserved_percent,
        what: format!("the volumes of storage `{}`", storage.name),
        remedy: "; you can also change `path` in the storage, or `size` in its volumes".into(),
        ..Default::default()
    };
    if let Some(longhorn) = storage.longhorn() {
        let hosts = Vec::from_iter(longhorn.hosts.iter().map(|id| design.hosts[*id].name.clone()));
        let space = space(longhorn.replicas, hosts.len().max(1));
        return vec![Space { hosts, capacity: Some(longhorn.capacity.whole()), ..space }];
    }
    let users = design.workloads.iter().filter(|workload| {
        workload.mounts.iter().any(|mount| design.volumes[mount.volume].storage == id)
    });
    let mut pools = set_of(users.filter_map(|workload| design.pool_of(workload)));
    for claim in c.nodes.addon_claims.iter().filter(|claim| claim.storage == id && claim.has_volume)
    {
        pools.extend(claim.hosts.iter().filter_map(|host| c.nodes.pool_of_host[*host]));
    }

    let hosts = pools.iter().map(|id| design.pools[*id].hosts.len()).sum::<usize>().max(1);
    let of_pool =
        |id: PoolId| Space { pool: Some(design.pools[id].name.clone()), ..space(1, hosts) };
    pools.into_iter().map(of_pool).collect()
}

fn virtual_addresses(c: &Compilation) -> Vec<VirtualAddress> {
    let entry = |address: String, what: String, field| VirtualAddress {
        address,
        what,
        field,
        is_virtual: true,
    };
    let api = c.topology.virtual_api_address(&c.design).map(|address| {
        entry(address.to_string(), "the API address".into(), "`endpoint` in `control_plane`")
    });
    let announced = c.design.gateways.iter().filter(|gateway| gateway.balancer.announces());
    let gateways = announced.filter_map(|gateway| {
        let what = format!("the address of gateway `{}`", gateway.name);
        Some(entry(gateway.address()?.to_string(), what, "`addresses` in the gateway"))
    });
    api.into_iter().chain(gateways).collect()
}

fn interfaces(c: &Compilation, artifacts: &Artifacts) -> BTreeMap<String, String> {
    let mut names = BTreeMap::new();
    for (path, document) in documents(c, artifacts) {
        each_field(document, &mut |key, value| {
            let is_variable = |item: &&Value| {
                item["name"].as_str().is_some_and(|name| name.ends_with("_SOCKET_IFNAME"))
            };
            let lists = match key {
                "interface" | "interfaces" | "devices" | "master" | "pfNames" => vec![value],
                "env" => {
                    let variables = value.as_array().into_iter().flatten().filter(is_variable);
                    variables.map(|variable| &variable["value"]).collect()
                }
                _ => return,
            };

            for text in lists.into_iter().map(Value::to_string) {
                let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"._-".contains(c));
                names.extend(words.filter(|w| !w.is_empty()).map(|w| (w.into(), path.clone())));
            }
        });
    }

    for pool in c.design.pools.iter() {
        for interface in lnet::interfaces(c, pool).into_iter().flat_map(BTreeMap::into_values) {
            names.entry(interface.into()).or_insert(format!("hosts/{}/lnet.conf", pool.name));
        }
    }

    for program in [Vip::KubeVip, Vip::Keepalived] {
        for file in VipFile::all(c, program).into_iter().filter(|file| !file.interface.is_empty()) {
            names.entry(file.interface.into()).or_insert(file.path);
        }
    }
    names
}

fn server(c: &Compilation, storage: &Storage) -> Option<Server> {
    let design = &c.design;
    let port = storage.driver().port?;
    let (host, _) = crate::language::design::split_server(&storage.file_server()?.server);
    let is_node = |id: &_| design.pools.iter().any(|pool| pool.hosts.contains(id));
    let node = c.topology.host_of_server(design, storage).filter(is_node);

    Some(Server {
        host: host.trim_matches(['[', ']']).into(),
        port,
        what: format!("the server of storage `{}`", storage.name),
        node: node.map_or(String::new(), |id| design.hosts[id].name.clone()),
        is_routed: design
            .storage_network(storage)
            .is_none_or(|id| Some(id) == design.node_network()),
    })
}
