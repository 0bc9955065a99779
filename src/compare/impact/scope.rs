//! Finds the hosts, GPUs and workloads that a change affects.

use crate::compare::reading::List;
use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rustc_hash::FxHashMap;
use serde::Serialize;

use super::Impact;
use crate::compare::Side;
use crate::compare::differences::fields::{Field, Step};
use crate::compare::differences::subject::Subject;
use crate::compare::reading::plan::{Host, Plan, Volume, Workload};
use crate::generate::lower::provision::{self, PlanFile};
use crate::language::design::HostRole;
use crate::support::base::bundle_path::{Area, BundlePath, PLAN};
use crate::support::base::compact::{IntoMap as _, IntoSet as _, set_of};
use crate::support::base::folder::Folder;

/// The resources that a change affects. Based on the old plan, which describes the running cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Touched {
    /// The plan indices of the affected hosts.
    #[serde(skip)]
    pub places: BTreeSet<usize>,
    /// The number of affected hosts.
    pub hosts: usize,
    /// The number of GPUs in the affected hosts.
    pub gpus: usize,
    /// The workloads that the plan places on the affected hosts.
    pub workloads: BTreeSet<String>,
}

/// An index of a plan, used to look up the resources that a change affects.
pub struct Scope<'a> {
    plan: &'a Plan,
    old: &'a Side<'a>,
    new: &'a Side<'a>,
    /// The host files of both install plans, which are read on first use.
    files: OnceCell<Vec<PlanFile>>,
    /// Read on first use, because most changes do not involve the network.
    cabling: OnceCell<Cabling>,
    by_name: FxHashMap<&'a str, usize>,
    workloads_by_host: BTreeMap<usize, BTreeSet<&'a str>>,
    /// Results are cached because thousands of documents affect the same hosts.
    cache: RefCell<BTreeMap<[String; 3], Arc<Touched>>>,
}

/// The hosts that are connected to each device and fabric.
struct Cabling {
    by_device: FxHashMap<String, BTreeSet<usize>>,
    by_fabric: FxHashMap<String, BTreeSet<usize>>,
}

/// Returns the union of the hosts and workloads that the changes affect.
pub fn combine<'a>(
    changes: impl IntoIterator<Item = &'a Arc<Touched>>,
) -> (BTreeSet<usize>, BTreeSet<&'a str>) {
    let different: BTreeMap<*const Touched, &Touched> =
        changes.into_iter().map(|touched| (Arc::as_ptr(touched), &**touched)).into_map();
    let indices = different.values().flat_map(|touched| &touched.places).copied().collect();
    let workloads = different.values().flat_map(|touched| &touched.workloads);
    (indices, workloads.map(String::as_str).collect())
}

impl<'a> Scope<'a> {
    /// Indexes the plan of the running cluster, whose bundle is `old`.
    pub fn new(plan: &'a Plan, [old, new]: [&'a Side<'a>; 2]) -> Self {
        let mut scope = Self {
            plan,
            old,
            new,
            files: OnceCell::new(),
            cabling: OnceCell::new(),
            by_name: by_name(plan),
            workloads_by_host: BTreeMap::new(),
            cache: RefCell::default(),
        };
        plan.workloads.iter().for_each(|workload| scope.add_workload(workload));
        scope
    }

    fn cabling(&self) -> &Cabling {
        self.cabling.get_or_init(|| {
            let text = self.old.list(List::Cables);
            let [mut by_device, mut by_fabric]: [FxHashMap<&str, Vec<usize>>; 2] =
                Default::default();
            let columns = ["fabric", "a_device", "a_port", "b_device", "b_port"];
            for [fabric, a, a_port, b, b_port] in text.columns(columns) {
                for (device, host, port) in [(a, b, b_port), (b, a, a_port)] {
                    let Some(index) = self.by_name.get(host) else { continue };
                    // A host keeps working without the link of its BMC.
                    if self.plan.is_bmc(&self.plan.hosts[*index], port) {
                        continue;
                    }

                    by_device.entry(device).or_default().push(*index);
                    by_fabric.entry(fabric).or_default().push(*index);
                }
            }
            let [by_device, by_fabric] = [by_device, by_fabric].map(|hosts| {
                hosts.into_iter().map(|(name, all)| (name.to_owned(), set_of(all))).collect()
            });
            Cabling { by_device, by_fabric }
        })
    }

    /// Records the hosts that a workload runs on.
    fn add_workload(&mut self, workload: &'a Workload) {
        for host in self.plan.placed(workload) {
            if let Some(index) = self.by_name.get(host) {
                self.workloads_by_host.entry(*index).or_default().insert(&workload.name);
            }
        }
    }

    /// Returns the resources affected by a change to a file or object. `source` is the declaration
    /// that generated it, such as `pool.training`. `named` lists the devices in the changed lines.
    pub fn affected_by(
        &self,
        impact: Impact,
        source: &str,
        file: &str,
        subject: &Subject,
        named: &BTreeSet<&str>,
    ) -> Arc<Touched> {
        // A class is read only when a volume or a snapshot is created.
        if impact == Impact::Recreate
            && matches!(subject.kind(), "StorageClass" | "VolumeSnapshotClass")
        {
            return Arc::default();
        }

        // An object named after a host affects only that host.
        let node = subject.node().or(subject.host()).unwrap_or_default();
        let key = [format!("{source} {}", impact.as_str()), file.to_owned(), node.to_owned()];
        if let Some(known) = self.cache.borrow().get(&key) {
            return known.clone();
        }
        let touched = Arc::new(if impact == Impact::None {
            Touched::default()
        } else {
            self.find(impact, source, file, subject, named)
        });
        self.cache.borrow_mut().insert(key, touched.clone());
        touched
    }

    fn find(
        &self,
        impact: Impact,
        source: &str,
        file: &str,
        subject: &Subject,
        named: &BTreeSet<&str>,
    ) -> Touched {
        if let Some(node) = subject.node() {
            return self.touched(self.host_indices([node]));
        }

        let path = BundlePath(file);
        let is_of_release = path.is_under(Area::Install) || path.is_rendered() || file == PLAN;
        // These values stand for the objects that other bundles have in that folder.
        let drains_gpus = file == super::gpu_values::FILE && impact == Impact::Drain;
        let folder = if drains_gpus { Some(Folder::Gpu) } else { path.folder() };
        match (path.area(), folder) {
            (Area::Hosts, _) if subject.host().is_some() => {
                self.touched(self.host_indices(subject.host()))
            }
            (Area::Hosts, _) => {
                self.touched(path.pool().map(|pool| self.users(pool, file)).unwrap_or_default())
            }
            (_, Some(Folder::Rails)) if source.starts_with("network.") => {
                let pools = self.plan.pools_on_rail(source.split('.').nth(1).unwrap_or_default());
                self.touched(self.hosts(|host| pools.contains(&*host.pool)))
            }
            _ if subject.kind() == "NVIDIADriver" => self.declared(impact, source),
            (_, Some(Folder::Gpu)) if !named.is_empty() => {
                self.touched(self.host_indices(named.iter().copied()))
            }
            // One policy applies to all GPUs.
            (_, Some(Folder::Gpu)) => self.touched(self.hosts(|host| self.plan.gpus(host) > 0)),
            _ if path.is_switch_configuration() && named.is_empty() => {
                self.touched(self.attached_hosts(device_of(file)))
            }
            // Only a drain is known to reach the hosts and their workloads.
            _ if is_of_release && (impact < Impact::Drain || impact == Impact::Unknown) => {
                Touched::default()
            }
            (Area::Network, _) => self.touched(self.host_indices(named.iter().copied())),
            _ => self.declared(impact, source),
        }
    }

    /// The resources affected by a change to a declaration, such as `pool.training`.
    fn declared(&self, impact: Impact, source: &str) -> Touched {
        let mut words = source.split('.');
        let (kind, name) = (words.next().unwrap_or(""), words.next().unwrap_or(""));
        let name = &*name.replace(['_', '['], "-").replace(']', "");

        let indices = match kind {
            "workload" => return self.running(name),
            "queue" => return self.queue(name),
            "gateway" => {
                let gateways = self.plan.gateways.iter().filter(|gateway| gateway.name == name);
                let routes = gateways.flat_map(|gateway| &gateway.routes);
                return self.sum(routes.map(|route| self.running(&route.workload)));
            }
            "storage" | "volume" => return self.storage(name),
            "pool" => self.pool(name),
            "rack" => self.rack(name),
            "fabric" | "network" => self.cabling().by_fabric.get(name).cloned().unwrap_or_default(),
            // The pods on a host keep running while its control plane restarts.
            _ if impact < Impact::Drain => {
                let hosts = self.touched(self.plan.hosts_with(HostRole::ControlPlane).collect());
                return Touched { workloads: BTreeSet::new(), ..hosts };
            }
            _ => self.hosts(|_| true),
        };
        self.touched(indices)
    }

    /// The hosts of the changed EKS node groups. `None` if a field belongs to no known pool.
    pub(crate) fn node_groups(&self, fields: &[Field]) -> Option<Arc<Touched>> {
        let mut indices = BTreeSet::new();
        for field in fields {
            let [Step::Key(list), steps @ ..] = &field.path.0[..] else { return None };
            if list != "managedNodeGroups" && list != "nodeGroups" {
                return None;
            }

            let hosts = match steps {
                [Step::Order(_)] => continue,
                [Step::Element(..)] if field.old.is_none() => continue,
                [Step::Element(_, name, _), ..] => self.pool(name),
                _ => return None,
            };
            if hosts.is_empty() {
                return None;
            }
            indices.extend(hosts);
        }
        Some(Arc::new(self.touched(indices)))
    }

    /// The hosts of a pool that use one of its files.
    fn users(&self, pool: &str, file: &str) -> BTreeSet<usize> {
        let files = self.files.get_or_init(|| {
            let plans = [self.old, self.new].map(|side| side.install_plan());
            plans.into_iter().flatten().flat_map(|plan| plan.files).collect()
        });

        // An old plan does not say which hosts of a shared pool are control plane hosts.
        let has_roles = self.plan.hosts.iter().any(|host| !host.roles.is_empty());
        let [workers, servers] = [false, true]
            .map(|is_server| !has_roles || provision::is_used_on(files, file, is_server));
        self.hosts(|host| {
            host.pool == pool && if self.plan.is_server(host) { servers } else { workers }
        })
    }

    fn pool(&self, name: &str) -> BTreeSet<usize> {
        self.hosts(|host| host.pool == name)
    }

    /// The hosts in a rack or in an array of racks. For example, `train` includes `train-0`.
    fn rack(&self, name: &str) -> BTreeSet<usize> {
        self.hosts(|host| {
            host.rack.as_deref().is_some_and(|rack| rack == name || is_element(rack, name))
        })
    }

    /// The hosts connected to a switch. A file that configures a whole fabric is named after the
    /// fabric, such as `compute-opensm.conf`.
    fn attached_hosts(&self, device: &str) -> BTreeSet<usize> {
        let fabric =
            || self.cabling().by_fabric.iter().find(|(fabric, _)| is_element(device, fabric));
        let hosts = self.cabling().by_device.get(device).or_else(|| Some(fabric()?.1));
        hosts.cloned().unwrap_or_default()
    }

    /// The names of the hosts that have a cable to `switch`.
    pub fn hosts_on(&self, switch: &str) -> impl Iterator<Item = &str> {
        let hosts = self.cabling().by_device.get(switch).into_iter().flatten();
        hosts.map(|index| self.plan.hosts[*index].name.as_str())
    }

    fn queue(&self, name: &str) -> Touched {
        let workloads = self.plan.workloads.iter();
        let workloads = workloads.filter(|workload| workload.queue.as_deref() == Some(name));
        self.sum(workloads.map(|workload| self.running(&workload.name)))
    }

    /// The hosts of a storage backend, and the workloads that have volumes on it.
    fn storage(&self, name: &str) -> Touched {
        let is_on =
            |volume: &&Volume| volume.name == name || volume.on.split('.').next() == Some(name);
        let paths = self.plan.volumes.iter().filter(is_on).flat_map(|volume| &volume.paths);
        let users = paths.map(|path| self.running(&path.workload));
        self.sum(users.chain([self.touched(self.pool(name))]))
    }

    /// Returns the union of `parts`.
    pub fn sum(&self, parts: impl Iterator<Item = Touched>) -> Touched {
        let (mut indices, mut workloads) = (BTreeSet::new(), BTreeSet::new());
        for part in parts {
            indices.extend(part.places);
            workloads.extend(part.workloads);
        }
        Touched { workloads, ..self.counted(indices) }
    }

    fn hosts(&self, predicate: impl Fn(&Host) -> bool) -> BTreeSet<usize> {
        let hosts = self.plan.hosts.iter().enumerate();
        hosts.filter(|(_, host)| predicate(host)).map(|(index, _)| index).into_set()
    }

    fn host_indices<'n>(&self, names: impl IntoIterator<Item = &'n str>) -> BTreeSet<usize> {
        names.into_iter().filter_map(|name| self.by_name.get(name)).copied().into_set()
    }

    /// A workload and the hosts that it runs on.
    fn running(&self, name: &str) -> Touched {
        let workloads = self.plan.workloads.iter().filter(|workload| workload.name == name);
        let indices = self.host_indices(workloads.flat_map(|workload| self.plan.placed(workload)));
        Touched { workloads: BTreeSet::from([name.to_owned()]), ..self.counted(indices) }
    }

    /// The given hosts and all workloads on them.
    fn touched(&self, indices: BTreeSet<usize>) -> Touched {
        Touched { workloads: self.running_on(&indices), ..self.counted(indices) }
    }

    fn running_on(&self, indices: &BTreeSet<usize>) -> BTreeSet<String> {
        let names = indices.iter().filter_map(|index| self.workloads_by_host.get(index)).flatten();
        names.map(|name| (*name).to_owned()).into_set()
    }

    fn counted(&self, indices: BTreeSet<usize>) -> Touched {
        Touched {
            hosts: indices.len(),
            gpus: self.plan.gpus_of(&indices),
            places: indices,
            workloads: BTreeSet::new(),
        }
    }
}

/// Maps each host name to its plan index.
fn by_name(plan: &Plan) -> FxHashMap<&str, usize> {
    let hosts = plan.hosts.iter().enumerate();
    hosts.map(|(index, host)| (host.name.as_str(), index)).collect()
}

/// The device that a file configures, such as `leaf-0` for `network/switches/leaf-0.conf`.
fn device_of(file: &str) -> &str {
    file.rsplit('/').next().and_then(|name| name.split('.').next()).unwrap_or("")
}

/// Whether `name` is derived from `of`, as `compute-0` is from `compute`.
fn is_element(name: &str, of: &str) -> bool {
    name.strip_prefix(of).is_some_and(|rest| rest.starts_with('-'))
}
