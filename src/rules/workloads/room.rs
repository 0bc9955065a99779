//! The largest requests that a pod can have on a node beside the node's DaemonSets.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::language::design::{Edit, HostId, Manager, Workload};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::placement::addons::DAEMON_SET;
use crate::rules::Context;
use crate::support::base::compact::Order as _;
use crate::support::base::names::some_of;

pub(in crate::rules) struct Room {
    pub millicores: i128,
    pub bytes: i128,
    /// The step of a suggested request: a whole core if the pool pins CPUs, and otherwise 1.
    cpu_step: i128,
    /// The millicores that each add-on takes.
    taken: BTreeMap<String, i128>,
}

impl Room {
    pub fn on(cx: &Context, host: HostId) -> Option<Self> {
        let node = cx.nodes.allocatable(host)?;
        let pool = cx.nodes.pool_of_host[host].map(|pool| &cx.design.pools[pool]);
        let pins_cpus = pool.is_some_and(|pool| pool.cpu_manager == Manager::Static);
        let cpu_step = if pins_cpus { cx.host(host).system.threads_per_core().max(1) } else { 1 };

        let mut room = Self {
            millicores: node["cpu"] * 1000,
            bytes: node["memory"],
            cpu_step: cpu_step.into(),
            taken: BTreeMap::new(),
        };

        for pod in &cx.nodes.addon_pods {
            if pod.controller == DAEMON_SET && pod.candidates.contains(&host) {
                room.millicores -= pod.millicores();
                room.bytes -= memory(pod);

                let addon = pod.name.split('/').next().unwrap_or_default();
                *room.taken.entry(addon.into()).or_default() += pod.millicores();
            }
        }
        Some(room)
    }

    /// The add-ons with pods on the node, starting with the one that takes the most CPU.
    pub fn takers(&self) -> String {
        let mut addons = Vec::from_iter(&self.taken);
        addons.order_by_key(|(_, millicores)| Reverse(**millicores));
        some_of(&Vec::from_iter(addons.iter().map(|(name, _)| format!("`{name}`"))))
    }

    pub fn holds(&self, pod: &PodShape) -> bool {
        pod.millicores() <= self.millicores && memory(pod) <= self.bytes
    }

    /// The static CPU manager may require whole cores.
    pub fn cpus(&self) -> i128 {
        self.millicores / 1000 / self.cpu_step * self.cpu_step
    }

    /// Lowers the requests that are too large. `role` is the prefix of their fields.
    pub fn edit<'a>(&self, workload: &'a Workload, role: &str, pod: &PodShape) -> Option<Edit<'a>> {
        let overhead = |name: &str| pod.overhead.get(name).copied().unwrap_or(0);
        let (cpus, gibibytes) =
            (self.cpus() - overhead("cpu"), (self.bytes - overhead("memory")) >> 30);
        if cpus <= 0 || gibibytes <= 0 {
            return None;
        }

        let cpu = (pod.millicores() > self.millicores)
            .then(|| workload.at.edit(&format!("{role}cpu"), cpus));
        let memory = (memory(pod) > self.bytes)
            .then(|| workload.at.edit(&format!("{role}memory"), format!("{gibibytes}GiB")));
        let edit = cpu.into_iter().chain(memory).reduce(Edit::and)?;
        Some(edit.noting("the most that fits beside the add-ons"))
    }
}

pub(in crate::rules) fn memory(pod: &PodShape) -> i128 {
    pod.needs().get("memory").copied().unwrap_or(0)
}

/// Returns the field prefix of a role, such as `role.prefill.`, or an empty string without roles.
pub(in crate::rules) fn role_prefix(workload: &Workload, n: usize) -> String {
    workload.roles().get(n).map_or(String::new(), |role| format!("role.{}.", role.name))
}
