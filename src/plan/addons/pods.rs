//! The pods of add-ons, gateways and the bundle's own DaemonSets, for placement.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use serde::Deserialize;
use serde_json::Value;

use super::{Addons, Context, Release};
use crate::language::design::ceph_daemons::{
    Daemon, MANAGER, METADATA_SERVER, MONITOR, OBJECT_GATEWAY, OSD, PAIR,
};
use crate::language::design::{
    Addon, AddonRequests, Ceph, Controller, Design, GatewayController, HostId, PartKind, Pool,
    PoolId, Storage,
};
use crate::plan::nodes::placement::addons::DAEMON_SET;
use crate::plan::nodes::placement::label;
use crate::plan::nodes::{Nodes, PodShape, gpu_resource, resources};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::k8s_quantity::quantity;

/// The CPU and memory requests of an agentgateway pod.
pub const GATEWAY_REQUESTS: [(&str, &str); 2] = [("cpu", "100m"), ("memory", "128Mi")];
/// The CPU and memory requests of an endpoint picker.
pub const PICKER_REQUESTS: [(&str, &str); 2] = [("cpu", "500m"), ("memory", "1Gi")];
/// The requests of the container of `gpu-health` that follows the kernel's log.
pub const KERNEL_LOG_REQUESTS: [(&str, &str); 2] = [("cpu", "10m"), ("memory", "16Mi")];
/// The requests of the container of `gpu-health` that sets the node's condition.
pub const DETECTOR_REQUESTS: [(&str, &str); 2] = [("cpu", "10m"), ("memory", "80Mi")];
/// The requests of the pod that keeps a pool's images on a node.
pub const IMAGE_CACHE_REQUESTS: [(&str, &str); 2] = [("cpu", "10m"), ("memory", "16Mi")];

/// The nodes on which a pod can run.
#[derive(Clone, Copy, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
#[serde(rename_all = "lowercase")]
enum Scope {
    All,
    Gpu,
    Rdma,
    /// Nodes without a taint.
    Services,
    #[serde(skip)]
    Pool(PoolId),
    /// GPU nodes that accept a pod with a GPU request and no toleration of its own.
    #[serde(skip)]
    OpenGpus,
}

/// A row of `pods.csv`: the defaults of a chart. Paths are JSON pointers into the Helm values.
#[derive(Deserialize)]
struct Row {
    chart: String,
    pod: String,
    runs_on: Scope,
    replicas: u64,
    replicas_path: Option<String>,
    /// A quantity, or a percentage of the node's allocatable CPU.
    cpu: String,
    memory: String,
    requests_path: Option<String>,
    /// The map that contains `nodeSelector` and `tolerations`.
    pool_path: Option<String>,
    /// The pod does not run if this value is false.
    enabled_path: Option<String>,
}

fn rows(chart: &str) -> impl Iterator<Item = &'static Row> {
    static ROWS: LazyLock<Vec<Row>> = LazyLock::new(|| {
        csv::Reader::from_reader(&include_bytes!("pods.csv")[..])
            .into_deserialize()
            .flatten()
            .collect()
    });
    ROWS.iter().filter(move |row| row.chart == chart)
}

/// The Helm values that get the pool's `nodeSelector` and `tolerations`, as JSON pointers.
pub fn pool_paths(addon: &Addon) -> Vec<String> {
    match (&addon.pool_keys[..], addon.pinned()) {
        ([], Some(_)) => rows(&addon.name).filter_map(|row| row.pool_path.clone()).collect(),
        ([], None) => vec!["/".into()],
        (keys, _) => keys.iter().map(|key| format!("/{}", key.replace('.', "/"))).collect(),
    }
}

/// The pods of a built-in chart that the value at `pointer` belongs to.
pub(super) fn configured_by(chart: &str, pointer: &str) -> Option<String> {
    let is_inside = |path: &&String| pointer.starts_with(path.trim_end_matches('/'));
    let paths =
        rows(chart).filter_map(|row| Some((row.pool_path.as_ref().filter(is_inside)?, row)));
    paths.max_by_key(|(path, _)| path.len()).map(|(_, row)| format!("{chart}/{}", row.pod))
}

/// The hosts on which the pods of a user's chart can run.
pub(super) fn hosts_of(c: &Context, name: &str) -> Arc<[HostId]> {
    let pool = c.design.addons.iter().find(|addon| addon.name == name).and_then(|addon| addon.pool);
    let builder = Builder { c, hosts: BTreeMap::new(), pods: Vec::new() };
    let pools = builder.pools(pool.map_or(Scope::Services, Scope::Pool)).into_iter();
    pools.flat_map(|id| &c.design.pools[id].hosts).copied().collect()
}

/// The pools in which the pods of a chart can get GPUs.
pub(crate) fn gpu_pools(design: &Design, nodes: &Nodes, addon: &Addon) -> Vec<PoolId> {
    let mut pools = Vec::from_iter(design.pools.ids());
    pools.retain(|id| has_whole_gpus(design, &design.pools[*id]));
    pools.retain(|id| {
        addon.pool.map_or_else(|| admits_gpu_pods(design, nodes, *id), |pinned| pinned == *id)
    });
    pools
}

fn has_whole_gpus(design: &Design, pool: &Pool) -> bool {
    let resource = gpu_resource(design, pool);
    pool.hosts
        .first()
        .is_some_and(|host| resources::gpus(design, pool, *host).contains_key(resource))
}

fn admits_gpu_pods(design: &Design, nodes: &Nodes, id: PoolId) -> bool {
    let resource = gpu_resource(design, &design.pools[id]);
    nodes.taints[id].iter().all(|taint| match taint.effect {
        "NoSchedule" => taint.key == resource && design.tolerates_requested_resources(),
        effect => effect == "PreferNoSchedule",
    })
}

struct Builder<'a> {
    c: &'a Context<'a>,
    hosts: BTreeMap<Scope, Arc<[HostId]>>,
    pods: Vec<PodShape>,
}

/// Requests in thousandths of their units.
type Requests = Vec<(&'static str, i128)>;

/// The requests of a pod with these containers.
fn total_requests(containers: &[[(&'static str, &str); 2]]) -> Requests {
    let mut sums = BTreeMap::new();
    for (name, amount) in containers.iter().flatten() {
        *sums.entry(*name).or_default() += quantity(amount).unwrap_or(0);
    }
    sums.into_iter().collect()
}

impl Builder<'_> {
    fn pools(&self, scope: Scope) -> Vec<PoolId> {
        let pools = self.c.design.pools.with_ids().filter(|(id, pool)| match scope {
            Scope::All => true,
            Scope::Gpu => pool.gpu.is_some(),
            Scope::Rdma => pool.rdma.is_some(),
            Scope::Services => {
                self.c.nodes.taints[*id].iter().all(|taint| taint.effect == "PreferNoSchedule")
            }
            Scope::Pool(only) => *id == only,
            Scope::OpenGpus => {
                has_whole_gpus(self.c.design, pool)
                    && admits_gpu_pods(self.c.design, self.c.nodes, *id)
            }
        });
        pools.map(|(id, _)| id).collect()
    }

    /// Adds a DaemonSet if `replicas` is `None`.
    fn add(&mut self, name: &str, scope: Scope, replicas: Option<usize>, requests: Requests) {
        let pools = self.pools(scope).into_iter();
        let hosts = self.hosts.entry(scope).or_insert_with(|| {
            pools.flat_map(|id| &self.c.design.pools[id].hosts).copied().collect()
        });

        // A design without such nodes describes only a part of its cluster.
        if hosts.is_empty() {
            return;
        }

        let controller = if replicas.is_some() { Controller::Deployment } else { DAEMON_SET };
        let count = replicas.unwrap_or(hosts.len());
        let amounts =
            requests.into_iter().map(|(name, amount)| (name.to_owned(), amount.max(0))).into_map();
        self.pods.push(PodShape {
            candidates: hosts.clone(),
            ..PodShape::with_amounts(controller, name, (count, 1), amounts)
        });
    }

    fn add_requests(&mut self, addon: &Addon, pod: &AddonRequests) {
        let mut requests =
            vec![("cpu", pod.millicores.into()), ("memory", pod.memory.whole() * 1000)];
        let mut scope = addon
            .pool
            .map_or(if pod.every_node { Scope::All } else { Scope::Services }, Scope::Pool);

        // AIC1412 reports a chart that has no pool with GPUs.
        let pools = gpu_pools(self.c.design, self.c.nodes, addon);
        if pod.gpus > 0
            && let Some(first) = pools.first()
        {
            let resource = gpu_resource(self.c.design, &self.c.design.pools[*first]);
            requests.push((resource, i128::from(pod.gpus) * 1000));
            scope = addon.pool.map_or(Scope::OpenGpus, Scope::Pool);
        }
        self.add(&addon.name, scope, (!pod.every_node).then_some(pod.pods as usize), requests);
    }

    fn add_row(&mut self, row: &Row, release: &Release, addon: Option<&Addon>) {
        let value = |path: &Option<String>| {
            path.as_ref().and_then(|path| release.values.pointer(path)).unwrap_or(&Value::Null)
        };
        if value(&row.enabled_path) == false {
            return;
        }

        let request = |(name, default)| {
            Some((
                name,
                match &value(&row.requests_path)[name] {
                    Value::Null => quantity(default)?,
                    Value::String(text) => quantity(text)?,
                    number => quantity(&number.to_string())?,
                },
            ))
        };
        let requests = [("cpu", &*row.cpu), ("memory", &row.memory), ("ephemeral-storage", "0")]
            .into_iter()
            .filter_map(request)
            .collect();

        let name = format!("{}/{}", row.chart, row.pod);
        if let Some(percent) =
            row.cpu.strip_suffix('%').and_then(|number| number.parse::<i128>().ok())
        {
            for id in self.pools(row.runs_on) {
                let cpus = self
                    .c
                    .nodes
                    .pool_allocatable(&self.c.design.pools[id])
                    .map_or(0, |all| all["cpu"]);
                self.add(&name, Scope::Pool(id), None, vec![("cpu", cpus * 10 * percent)]);
            }
        } else if row.runs_on == Scope::Services {
            let moved = addon.filter(|addon| {
                row.pool_path
                    .as_ref()
                    .map_or(!addon.pool_keys.is_empty(), |path| pool_paths(addon).contains(path))
            });
            let scope = moved.and_then(|addon| addon.pool).map_or(Scope::Services, Scope::Pool);
            let replicas = value(&row.replicas_path).as_u64().unwrap_or(row.replicas).min(10_000);
            self.add(&name, scope, Some(replicas as usize), requests);

            let path = row.pool_path.as_deref().map(|path| path.trim_end_matches('/'));
            self.select(&name, value(&path.map(|path| format!("{path}/nodeSelector"))));
        } else {
            self.add(&name, row.runs_on, None, requests);
        }
    }

    /// Narrows the hosts of the last pods to a `nodeSelector`, unless it matches none of them.
    fn select(&mut self, name: &str, selector: &Value) {
        let Context { design, nodes, .. } = self.c;
        let Some(pods) = self.pods.last_mut().filter(|pods| pods.name == name) else { return };
        let Some(selector) = selector.as_object() else { return };
        let matches = |host: &HostId| {
            let has = |(key, value): (&String, &Value)| {
                key == "kubernetes.io/os" || label(design, nodes, *host, key) == value.as_str()
            };
            selector.iter().all(has)
        };
        if pods.candidates.iter().any(matches) && !pods.candidates.iter().all(matches) {
            pods.candidates = pods.candidates.iter().copied().filter(matches).collect();
        }
    }

    fn add_ceph(&mut self, storage: &Storage, ceph: &Ceph) {
        let design = self.c.design;
        let is_node = |host: &HostId| self.c.nodes.shape_of_host[*host].is_some();
        let hosts: Arc<[HostId]> = ceph.hosts.iter().copied().filter(is_node).collect();
        let shape = |daemon: Daemon, controller, count, per_pod: usize| {
            let requests = [("cpu", daemon.cpus), ("memory", daemon.gibibytes << 30)];
            let amounts = requests.map(|(name, amount)| {
                (name.to_owned(), i128::from(amount) * 1000 * per_pod as i128)
            });
            PodShape::with_amounts(
                controller,
                &format!("ceph/{}", daemon.name),
                (count, 1),
                amounts.into(),
            )
        };

        // The OSDs of a host cannot move, so they count as one pod of a DaemonSet.
        let mut by_disks = BTreeMap::<usize, Vec<HostId>>::new();
        for host in hosts.iter() {
            by_disks
                .entry(design.hosts[*host].system.disks(&ceph.disks).count())
                .or_default()
                .push(*host);
        }
        for (disks, hosts) in by_disks {
            let osds = shape(OSD, DAEMON_SET, hosts.len(), disks);
            self.pods.push(PodShape { candidates: hosts.into(), ..osds });
        }

        let parts = |kind| storage.parts().iter().filter(|part| part.kind == kind).count();
        let others = [
            (MONITOR, (ceph.monitors as usize).min(hosts.len())),
            (MANAGER, PAIR),
            (METADATA_SERVER, PAIR * parts(PartKind::Filesystem)),
            (OBJECT_GATEWAY, design.object_gateways(ceph) * parts(PartKind::Object)),
        ];
        for (daemon, count) in
            others.into_iter().filter(|(_, count)| *count > 0 && !hosts.is_empty())
        {
            let owner = Controller::Other("ceph.rook.io/v1", "CephCluster");
            self.pods
                .push(PodShape { candidates: hosts.clone(), ..shape(daemon, owner, count, 1) });
        }
    }

    /// Adds the DaemonSets with requests that belong to no chart.
    fn add_own_agents(&mut self) {
        let design = self.c.design;
        for pool in design.pools.ids().into_iter().filter(|pool| design.watches_gpus(*pool)) {
            let requests = total_requests(&[KERNEL_LOG_REQUESTS, DETECTOR_REQUESTS]);
            self.add("gpu-health", Scope::Pool(pool), None, requests);
        }
        for pool in design.pools.ids().into_iter().filter(|pool| design.caches_images(*pool)) {
            let requests = total_requests(&[IMAGE_CACHE_REQUESTS]);
            self.add("image-cache", Scope::Pool(pool), None, requests);
        }
    }

    fn add_gateways(&mut self) {
        let design = self.c.design;
        for gateway in design.gateways.iter() {
            if gateway.controller != GatewayController::Agentgateway {
                continue;
            }

            let scope = gateway.pool.map_or(Scope::Services, Scope::Pool);
            let name = format!("gateway/{}", gateway.name);
            self.add(&name, scope, gateway.replicas(design), total_requests(&[GATEWAY_REQUESTS]));

            for route in
                design.routes_of(gateway).iter().filter(|route| !route.port.models.is_empty())
            {
                let name = format!("gateway/{}", route.workload.picker());
                self.add(&name, scope, Some(1), total_requests(&[PICKER_REQUESTS]));
            }
        }
    }
}

impl Addons {
    /// The pods whose requests are known.
    pub fn pods(&self, c: &Context) -> Vec<PodShape> {
        let mut builder = Builder { c, hosts: BTreeMap::new(), pods: Vec::new() };
        let releases = self.releases.iter().chain(&self.packaged);
        for release in releases.filter(|release| release.catalogued.is_none()) {
            let addon = c.design.addons.iter().find(|addon| addon.name == release.chart.name);
            rows(&release.chart.name).for_each(|row| builder.add_row(row, release, addon));
        }
        builder.add_own_agents();

        for addon in c.design.addons.iter().filter(|addon| addon.enabled) {
            for pod in &addon.requests {
                builder.add_requests(addon, pod);
            }
        }

        builder.add_gateways();
        for storage in &c.design.storages {
            if let Some(ceph) = storage.ceph() {
                builder.add_ceph(storage, ceph);
            }
        }
        builder.pods
    }

    /// The releases that have no pods in placement.
    pub fn uncounted(&self, pods: &[PodShape]) -> Vec<&str> {
        let running = self
            .releases
            .iter()
            .filter(|release| release.pinned.is_none_or(|chart| chart.has_pods()));
        running
            .map(|release| release.chart.name.as_str())
            .filter(|name| !pods.iter().any(|pod| pod.name.split('/').next() == Some(name)))
            .collect()
    }
}
