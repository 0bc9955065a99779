//! Alerts for one faulty GPU or port. Each leads to its place in `network/cables.csv`.

use std::collections::BTreeMap;

use super::{PoolAlerts, Rule, alert, pattern};
use crate::language::design::health::CONDITION;
use crate::language::design::{Capability, Component, Design, FabricId, HostId, PortRef, Rdma};
use crate::plan::nodes::resources;
use crate::plan::topology::{End, addresses, names};
use crate::support::base::dcgm;
use crate::support::base::xid::{IGNORE, RESET, RESTART_APPLICATION};

/// The device plugins keep advertising a port that is down.
const DRAIN: &str = " Jobs fail on this node until you run `sh install/operate.sh drain NODE`.";

fn located(mut rule: Rule, text: String) -> Rule {
    rule.annotations.insert("location".into(), text);
    rule
}

/// Leaves out the virtual functions, whose state follows their pods. Source: Linux, the PCI IDs of
/// mlx5.
const WITHOUT_FUNCTIONS: &str = "unless on (namespace, pod, device) \
    node_infiniband_info{hca_type=~\"MT41(14|16|18|20|22|24|26|683)\"}";

/// `ports` are the Linux device and the port of each cable that the alert covers. For another
/// device, the command finds all cables of the node.
fn of_port(rule: Rule, design: &Design, ports: impl Iterator<Item = (String, PortRef)>) -> Rule {
    let name = |(device, port): (String, PortRef)| {
        let name = names::host_port(&design.hosts[port.host].system, port) + ",";
        format!("{{{{ if eq $labels.device {device:?} }}}}{{{{ {name:?} }}}}{{{{ end }}}}")
    };
    let port: String = ports.map(name).collect();
    located(
        rule,
        format!(
            "To find the rack, unit, switch port and cable label, run `grep \
            ',{{{{ $labels.node }}}},[^,]*,[^,]*,{port}' network/cables.csv` in the bundle."
        ),
    )
}

impl PoolAlerts<'_> {
    /// Adds the command that finds a host, if a file of the bundle has its rack.
    pub(super) fn of_host(&self, rule: Rule, node: &str) -> Rule {
        let (design, topology) = (self.input.design(), &self.input.compilation.topology);
        let is_cabled = |host: &HostId| {
            design.fabrics.with_ids().any(|(id, fabric)| {
                !fabric.existing && !topology.ports_of_host(id, *host).is_empty()
            })
        };
        let lists_hosts = design.cluster.supplier(Component::Kubernetes).is_bundle()
            && design.cluster.distribution.has(Capability::Playbooks);

        let command = if self.pool.hosts.iter().all(is_cabled) {
            format!("grep -m 1 ',{node},' network/cables.csv")
        } else if lists_hosts {
            format!("grep '^{node},' hosts/{}/hosts.csv", self.pool.name)
        } else {
            return rule;
        };
        located(rule, format!("To find the rack and unit, run `{command}` in the bundle."))
    }

    pub(super) fn xids(&self) -> Vec<Rule> {
        let series = self.dcgm_series(dcgm::Metric::LastXid);
        let codes = format!("count_values by (Hostname, hostname, gpu) (\"xid\", {series})");
        let with = |operator: &str, list: &str| {
            format!(
                "label_replace({codes}, \"listed\", \"yes\", \"xid\", \"{list}\") {operator} on \
                    (listed) \
                label_replace(vector(1), \"listed\", \"yes\", \"\", \"\")"
            )
        };
        let classes = [
            ("GpuXidApplication", "info", with("and", RESTART_APPLICATION)),
            ("GpuXidReset", "critical", with("and", RESET)),
            ("GpuXid", "warning", with("unless", &[RESTART_APPLICATION, IGNORE, RESET].join("|"))),
        ];
        let rule = |(name, severity, expr): (&str, &str, String)| {
            let summary = "GPU {{ $labels.gpu }} reports Xid {{ $labels.xid }}.";
            self.gpu_error(name, severity, expr, summary)
        };
        classes.map(rule).into()
    }

    pub(super) fn tainted_host(&self) -> Rule {
        let filter = format!("condition=\"{CONDITION}\", status=\"true\", ");
        let expr = format!("{} == 1", self.series("kube_node_status_condition", &filter, "node"));
        let summary = "Node {{ $labels.node }} takes no new jobs, because a GPU reported an Xid \
            that needs a reset. `kubectl describe node {{ $labels.node }}` shows it.";

        let name = format!("{}GpuFailed", self.title);
        let rule = alert(name, expr, "1m", "critical", summary, &self.pool.at.source);
        self.of_host(rule, "{{ $labels.node }}")
    }

    /// The hosts in service, grouped by their system.
    pub(super) fn equal_hosts(&self) -> Vec<(HostId, PoolAlerts<'_>)> {
        let (d, mut groups) = (self.input.design(), BTreeMap::<_, Vec<HostId>>::new());
        for host in self.pool.hosts.iter().filter(|host| d.is_in_service(**host)) {
            groups.entry(d.hosts[*host].system.id.index()).or_default().push(*host);
        }
        let alerts_of = |hosts: &[HostId]| PoolAlerts {
            hosts: pattern(d, hosts),
            count: hosts.len(),
            title: self.title.clone(),
            ..*self
        };
        groups.into_values().map(|hosts| (hosts[0], alerts_of(&hosts))).collect()
    }

    pub(super) fn node_gpus_missing(&self) -> Option<Rule> {
        let (d, mut parts) = (self.input.design(), Vec::new());
        for (host, group) in self.equal_hosts() {
            let resources = resources::gpus(d, self.pool, host).into_iter();
            for (name, amount) in
                resources.filter(|(name, _)| !resources::by_claim(d, self.pool, name))
            {
                let filter = format!("resource=\"{}\", ", name.replace(['.', '/', '-'], "_"));
                parts.push(format!(
                    "{} < {amount}",
                    group.series("kube_node_status_allocatable", &filter, "node")
                ));
            }
        }
        let summary =
            "Node {{ $labels.node }} offers {{ $value }} GPUs, which is fewer than in the design.";
        let name = format!("{}NodeGpusMissing", self.title);
        let rule =
            alert(name, parts.join(" or "), "10m", "critical", summary, &self.pool.at.source);
        (!parts.is_empty()).then(|| self.of_host(rule, "{{ $labels.node }}"))
    }

    /// Counts the working RDMA ports of each node, because the operating system can rename them.
    pub(super) fn slow_rails(&self) -> Option<Rule> {
        let (d, topology) = (self.input.design(), &self.input.compilation.topology);

        // In the other modes, a pod takes the whole device away from its host.
        let mode = self.pool.rdma.as_ref()?.mode;
        if !matches!(mode, Rdma::Shared { .. } | Rdma::Sriov { .. }) {
            return None;
        }

        let mut parts = Vec::new();
        for (host, group) in self.equal_hosts() {
            let rails = resources::rails(d, self.pool, host);
            let Some((fabric, _)) = rails.first() else { continue };
            let Some(gbps) = topology.fabrics[*fabric].host_gbps() else { continue };
            let is_alike = |(other, _): &&(FabricId, PortRef)| other == fabric;
            if d.fabrics[*fabric].links_per_port() > 1 {
                continue;
            }

            parts.push(format!(
                "sum by (node) (((node_infiniband_rate_bytes_per_second >= bool {}) * \
                (node_infiniband_state_id == bool 4) {WITHOUT_FUNCTIONS}) * on (namespace, pod) \
                group_left (node) {}) < {}",
                gbps * 125_000_000,
                group.series("kube_pod_info", "", "node"),
                rails.iter().filter(is_alike).count()
            ));
        }

        let summary = "Node {{ $labels.node }} has only {{ $value }} active RDMA ports at the rate \
            of its rails.";
        let name = format!("{}RailSlow", self.title);
        let rule = alert(name, parts.join(" or "), "5m", "critical", summary, &self.pool.at.source);
        (!parts.is_empty()).then(|| of_port(rule, d, std::iter::empty()))
    }

    /// An Ethernet port is compared with its planned cable. An RDMA device has no lasting name, so
    /// it is compared with its own last week.
    pub(super) fn ports(&self) -> Vec<Rule> {
        let (d, topology) = (self.input.design(), &self.input.compilation.topology);
        let (mut down, mut slow, mut ports) = (Vec::new(), Vec::new(), BTreeMap::new());
        for (host, group) in self.equal_hosts() {
            let nodes = group.series("kube_pod_info", "", "node");
            let by_node = |series: &str| {
                format!("({series}) * on (namespace, pod) group_left (node) {nodes}")
            };

            let (mut names_by_rate, mut has_rdma) = (BTreeMap::<_, Vec<String>>::new(), false);
            for link in &topology.links {
                let (End::Host(port), fabric) = (link.a, &d.fabrics[link.fabric()]) else {
                    continue;
                };
                if port.host != host || fabric.management {
                    continue;
                }

                if fabric.is_infiniband() || fabric.is_training() {
                    has_rdma = true;
                } else if fabric.links_per_port() <= 1 {
                    let name = addresses::interface(d, fabric, port);
                    ports.insert(name.clone(), port);
                    names_by_rate.entry(link.rate).or_default().push(name);
                }
            }

            for (mbps, names) in names_by_rate {
                let of = |metric| by_node(&format!("{metric}{{device=~{:?}}}", names.join("|")));
                let bytes = u64::from(mbps) * 125_000;
                down.push(format!("{} != 1", of("node_network_up")));
                slow.push(format!("{} < {bytes} > 0", of("node_network_speed_bytes")));
            }
            if has_rdma {
                let state = "node_infiniband_state_id";
                let rate = "node_infiniband_rate_bytes_per_second";
                down.push(by_node(&format!(
                    "{state} != 4 and max_over_time({state}[7d]) >= 4 {WITHOUT_FUNCTIONS}"
                )));
                slow.push(by_node(&format!(
                    "{rate} < max_over_time({rate}[7d]) and {state} == 4 {WITHOUT_FUNCTIONS}"
                )));
            }
        }

        let rules =
            [("PortDown", down, "is down"), ("PortSlow", slow, "runs below its planned rate")];
        let rules = rules.into_iter().filter(|(_, parts, _)| !parts.is_empty()).map(
            |(name, parts, state)| {
                let summary = format!(
                    "Port {{{{ $labels.device }}}} of node {{{{ $labels.node }}}} {state}."
                );
                let mut rule = alert(
                    format!("{}{name}", self.title),
                    parts.join(" or "),
                    "5m",
                    "critical",
                    summary,
                    &self.pool.at.source,
                );
                if name == "PortDown" {
                    rule.annotations.entry("runbook".into()).or_default().push_str(DRAIN);
                }
                of_port(rule, d, ports.clone().into_iter())
            },
        );
        rules.collect()
    }
}
