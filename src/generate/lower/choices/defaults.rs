//! The defaults that shape a cluster, and that its owner is likely to have an opinion on.

use std::fmt::Display;

use crate::generate::Compilation;
use crate::language::design::PoolRole;
use crate::language::design::{Component, Extra, Origin, ShapeWord};
use crate::plan::addons::operators::kueue;
use crate::plan::choices::{Choice, Kind};
use crate::plan::topology::Tier;
use crate::support::base::compact::set_of;
use crate::support::base::names::{count_of, list_of, some_of};
use crate::support::versions;

pub(super) fn all(c: &Compilation) -> Vec<Choice> {
    let mut list = Defaults { c, items: Vec::new() };
    list.of_queues();
    list.of_unready_jobs();
    list.of_recovery();
    list.of_fabrics();
    list.of_ceph();
    list.of_cluster();
    list.of_pools();
    list.of_servers();
    list.items
}

struct Defaults<'a> {
    c: &'a Compilation,
    items: Vec<Choice>,
}

impl Defaults<'_> {
    /// `value` is the source text that states the same, if one field can.
    fn add(
        &mut self,
        subject: &'static str,
        (at, field): (&Origin, &str),
        text: String,
        value: Option<String>,
    ) {
        if at.set(field).is_none() {
            let choice = Choice::assumption(text).stated_by(&at.source, field);
            self.items.push(Choice {
                kind: Kind::Default,
                subject: Some(subject),
                value,
                ..choice
            });
        }
    }

    fn word(&mut self, subject: &'static str, field: (&Origin, &str), word: impl Display) {
        self.add(subject, field, format!("`{word}`"), Some(word.to_string()));
    }

    fn string(&mut self, subject: &'static str, field: (&Origin, &str), text: impl Display) {
        self.add(subject, field, format!("`{text}`"), Some(format!("\"{text}\"")));
    }

    fn of_queues(&mut self) {
        let (design, quotas) = (&self.c.design, &self.c.nodes.admission.quotas);
        for (id, queue) in design.queues.with_ids() {
            let divided = quotas.of_queue[id].iter().filter(|quota| quotas.has_gpus(quota));
            let parts = Vec::from_iter(divided.map(|quota| {
                format!("{} in `{}`", quota.share.gpus, design.pools[quota.share.pool].name)
            }));
            if queue.gpus.is_some() && queue.quotas.is_empty() && parts.len() > 1 {
                self.add("GPU quota", (&queue.at, "quota"), list_of(&parts, "and"), None);
            }
        }
    }

    /// Kueue does this even in a queue that preempts nothing.
    fn of_unready_jobs(&mut self) {
        const EDIT: &str = "`@allow(addon-override, \"slow starts\") addon kueue { values { \
            managerConfig { controllerManagerConfigYaml { waitForPodsReady { timeout = \"2h\", \
            recoveryTimeout = \"2h\" } } } } }`";

        let Some(release) = self.c.addons.find(versions::KUEUE.name) else { return };
        let is_stated = release.fields.iter().any(|(path, _)| path.contains("/waitForPodsReady"));
        let Some([start, recovery]) = kueue::ready_timeouts(release) else { return };
        if is_stated || release.catalogued.is_some() {
            return;
        }

        self.items.push(Choice {
            kind: Kind::Default,
            subject: Some("Unready jobs"),
            remedy: Some(EDIT.into()),
            ..Choice::assumption(format!(
                "Kueue evicts them after {start} at their start, and after {recovery} later on"
            ))
        });
    }

    fn of_recovery(&mut self) {
        for job in self.c.design.workloads.iter().filter(|job| job.restarts_for_faults() > 0) {
            let text = format!(
                "{}, of which {} cover a month of hardware faults at [Llama 3's \
                rate](https://arxiv.org/abs/2407.21783)",
                job.restarts,
                job.restarts_for_faults()
            );
            self.add("Restarts", (&job.at, "restarts"), text, Some(job.restarts.to_string()));
        }
    }

    fn of_fabrics(&mut self) {
        let (design, topology) = (&self.c.design, &self.c.topology);
        for (id, fabric) in design.fabrics.with_ids().filter(|(_, it)| it.rows.is_empty()) {
            let plan = &topology.fabrics[id];
            let spines = plan.count(Tier::Spine);
            if spines > 0 {
                let text = format!(
                    "{}. `aic capacity` says how many more hosts fit without recabling.",
                    count_of(spines as usize, "spine")
                );
                match fabric.at.set("topology") {
                    Some(_) if fabric.topology.word() == ShapeWord::DragonflyPlus => {}
                    Some(_) => {
                        let value = Some(spines.to_string());
                        self.add("Fabric size", (&fabric.at, "topology.spines"), text, value);
                    }
                    None => self.add("Fabric size", (&fabric.at, "topology"), text, None),
                }
            }

            let switches = topology.switches[plan.switches].iter();
            let free = switches.filter(|switch| {
                let placement = fabric.placement[switch.tier as usize].as_ref();
                placement.is_none_or(|placement| placement.racks.is_none())
            });
            let racks = set_of(free.filter_map(|switch| switch.rack));
            if !racks.is_empty() && design.racks.len() > 1 {
                let names = racks.iter().map(|rack| format!("`{}`", design.racks[*rack].name));
                let text = format!("In {}", some_of(&Vec::from_iter(names)));
                let paths = Vec::from_iter(racks.iter().map(|rack| design.racks[*rack].path()));
                let value = Some(format!("[{}]", paths.join(", ")));
                self.add("Switch positions", (&fabric.at, "racks"), text, value);
            }
        }
    }

    fn of_ceph(&mut self) {
        let c = self.c;
        for storage in &c.design.storages {
            for part in storage.parts() {
                let field = format!("{}.failure_domain", part.key);
                self.word("Ceph's failure domain", (&storage.at, &field), part.failure_domain);
            }
        }
    }

    fn of_cluster(&mut self) {
        let design = &self.c.design;
        let (cluster, at) = (&design.cluster, &design.cluster.at);

        if design.installs_cluster() {
            self.word("Distribution", (at, "distribution"), cluster.distribution);
            if let Some(pods) = &cluster.pods {
                self.word("CNI plugin", (at, "pods.cni"), pods.cni);
                self.word("Pod network", (at, "pods.cidr"), pods.cidr);
            }
            if let Some(cidr) = cluster.services {
                self.word("Service network", (at, "services.cidr"), cidr);
            }
        }
        if !design.queues.is_empty() && cluster.supplier(Component::Scheduler).is_bundle() {
            self.word("Scheduler", (at, "scheduler"), cluster.scheduler);
        }

        let names = Vec::from_iter(cluster.allowed_extras().into_iter().map(Extra::as_str));
        let quoted = Vec::from_iter(names.iter().map(|name| format!("`{name}`")));
        let (text, all) = (quoted.join(", "), Some(format!("[{}]", names.join(", "))));
        self.add("Extras", (at, "extras"), text, all);
    }

    fn of_pools(&mut self) {
        let design = &self.c.design;
        let installs_driver = design.cluster.supplier(Component::GpuOperator).is_bundle();
        for pool in design.pools.iter().filter(|pool| !pool.hosts.is_empty()) {
            if installs_driver && let Some(gpu) = &pool.gpu {
                self.string("GPU driver", (&pool.at, "gpu.driver"), &gpu.driver);
            }

            if design.installs_cluster()
                && pool.role == PoolRole::Declared
                && pool.reserved_cores > 0
            {
                let cores = pool.reserved_cores;
                let text = format!("{} of each host", count_of(cores as usize, "core"));
                let field = (&pool.at, "cpu.reserved_cores");
                self.add("Reserved for the system", field, text, Some(cores.to_string()));
            }

            if let Some(count) = pool.rdma.as_ref().and_then(|rdma| rdma.mode.functions()) {
                let pods = count_of(count as usize, "RDMA pod");
                let text = format!("{count} per port, so {pods} with all rails per host");
                let value = Some(count.to_string());
                self.add("Virtual functions", (&pool.at, "rdma.vfs"), text, value);
            }
        }
    }

    fn of_servers(&mut self) {
        let design = &self.c.design;
        for gateway in &design.gateways {
            self.word("Gateway controller", (&gateway.at, "controller"), gateway.controller);
        }
        for workload in &design.workloads {
            if workload.inference().is_some_and(|server| server.engine.is_some()) {
                self.string("Model server", (&workload.at, "image"), &workload.image);
            }
        }
    }
}
