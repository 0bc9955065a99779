//! The kubelet settings for hosts that somebody else installs. The installer has chosen everything
//! else, so these are only the stated settings, and those that they need.

use serde_json::json;

use super::{Kubelet, KubeletConfiguration, StringMap, string_map};
use crate::language::design::{Capability, Manager};

impl Kubelet<'_> {
    /// `None` if the installer's configuration is enough.
    pub fn stated_settings(&self) -> Option<KubeletConfiguration> {
        let pool = self.pool;
        let managers = self.managers();
        let pins_memory = pool.memory_manager == Manager::Static;

        // The Memory Manager starts only if `reservedMemory` is the sum of all three reservations.
        let mut eviction = super::eviction(pool);
        // Talos writes the fields to the kubelet's main file, where a partial map would remove the
        // thresholds of the disks. Elsewhere, the drop-in keeps those of the installer.
        if !self.c.design.cluster.distribution.has(Capability::ImmutableHosts) {
            eviction.retain(|signal, _| signal == "memory.available");
        }
        let sets_eviction = pins_memory || self.states("memory.eviction");
        let kube_reserved = pins_memory.then(|| string_map([("memory", "0")]));

        // The kubelet refuses `reservedSystemCPUs` beside these cgroups, which Kubespray can set.
        let no_cgroup = managers.reserved_system_cpus.is_some().then_some("");

        // A stated `none` must replace the policy of the installer.
        let or_none = |field| self.states(field).then_some("none");
        let states_memory_policy = self.states("memory.manager");
        let topology_policy = or_none("numa.policy").map(str::to_owned);

        let settings = KubeletConfiguration {
            max_pods: self.states("max_pods").then_some(pool.max_pods),
            cpu_manager_policy: managers.cpu_manager_policy.or(or_none("cpu.manager")),
            memory_manager_policy: managers
                .memory_manager_policy
                .filter(|it| *it != "None" || states_memory_policy),
            topology_manager_policy: managers.topology_manager_policy.clone().or(topology_policy),
            kube_reserved,
            kube_reserved_cgroup: no_cgroup,
            system_reserved_cgroup: no_cgroup,
            system_reserved: self.stated_reservations(),
            eviction_hard: sets_eviction.then_some(eviction),
            feature_gates: Some(self.gates()).filter(|gates| !gates.is_empty()),
            ..managers
        };
        let [stated, nothing] = [&settings, &Default::default()].map(|it| json!(it));
        (stated != nothing).then_some(settings)
    }

    fn states(&self, field: &str) -> bool {
        self.pool.at.set(field).is_some()
    }

    fn stated_reservations(&self) -> Option<StringMap> {
        let pins_memory = self.pool.memory_manager == Manager::Static;
        let mut reserved = self.system_reserved();
        if !pins_memory && !self.states("memory.reserved") {
            reserved.remove("memory");
        }
        if !self.states("cpu.reserved_cores") {
            reserved.remove("cpu");
        }
        (!reserved.is_empty()).then_some(reserved)
    }
}
