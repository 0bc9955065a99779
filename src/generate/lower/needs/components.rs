//! Lists what the workloads need from each component that the bundle omits.

use super::{DEVICES, HOST_SETTINGS, Need};
use crate::generate::Compilation;
use crate::generate::lower::hosts::prerequisites::Prerequisite;
use crate::generate::lower::hosts::site;
use crate::generate::lower::kubernetes::constraints::grants;
use crate::language::design::devices::{Agent, Gpus, Ports};
use crate::language::design::{
    Addition, Capability, Cluster, Component, Existing, GpuVendor, Os, Pool, PoolId, Rdma,
    Scheduler, StorageKind,
};
use crate::plan::addons::operators::gpu_operator;
use crate::plan::nodes::privileges::DevicePrivileges;
use crate::plan::nodes::{Resources, has_own_selector, resources, runtime};
use crate::plan::pods::rails::planned_attachments;
use crate::support::base::compact::set_of;
use crate::support::base::escape::code;
use crate::support::base::names::list_of;

pub(super) fn all(c: &Compilation) -> Vec<Need> {
    let mut needs = Vec::new();
    for component in c.design.cluster.components_of_site() {
        let source = format!("existing.{component}");
        for text in of_cluster(c, component) {
            needs.push(Need::manual("Setting", "", &source, text));
        }

        for (id, pool) in c.design.pools.with_ids() {
            if pool.hosts.is_empty() || pool.is_only_described && !configures(pool, component) {
                continue;
            }

            let devices =
                devices_of_pool(c, component, pool).into_iter().map(|text| (DEVICES, text));
            let settings = of_pool(c, component, id).into_iter().map(|text| ("Setting", text));
            for (kind, text) in devices.chain(settings) {
                let advice = format!("Pool `{}`: {text}", pool.name);
                needs.push(Need::manual(kind, &pool.name, &source, advice));
            }
        }
    }
    needs.extend(constraints(c));
    if c.design.cluster.is_layer {
        needs.extend(of_layer(c).into_iter().map(|text| Need::manual("Setting", "", "", text)));
    }
    needs
}

/// What the scripts of another bundle would check or create.
fn of_layer(c: &Compilation) -> Vec<String> {
    let cluster = &c.design.cluster;
    let mut needs = Vec::new();

    let has_untainted_pool = c.nodes.taints.iter().any(Vec::is_empty);
    if !has_untainted_pool && !c.addons.releases.is_empty() {
        needs.push("A node without a taint, for the controllers of the charts".into());
    }

    // The bundle's objects find the nodes by these labels, and nothing in it sets them.
    for pool in c.design.pools.iter().filter(|pool| has_own_selector(&c.design, pool)) {
        let labels = pool.selector.iter().map(|(key, value)| code(&format!("{key}={value}")));
        let labels = list_of(&Vec::from_iter(labels), "and");
        needs.push(format!("Pool `{}`: its nodes, and no others, have {labels}", pool.name));
    }

    // Older charts have no mode for Kata, and an init container that a mirror would miss.
    let needs_new_chart =
        !cluster.mirrors().is_empty() || c.design.pools.iter().any(Pool::passes_gpus);
    let mut charts = c.addons.releases.iter().map(|release| &release.chart.name);
    if needs_new_chart && charts.any(|name| name == gpu_operator::OPERATOR.chart.name) {
        needs.push("GPU Operator 26.3 or newer".into());
    }

    // The bundle sets the level only in its own namespaces.
    if cluster.supplier(Component::Namespaces).is_bundle() {
        for (name, privileges) in c.device_privileges() {
            if cluster.has_namespace(name) {
                needs.push(privileged_namespace(name, *privileges));
            }
        }
    }
    needs
}

fn privileged_namespace(name: &str, privileges: DevicePrivileges) -> String {
    let reason = if privileges.shares_ipc { privileges.reason() } else { "RDMA pods lock memory" };
    format!("Set the Pod Security level of namespace `{name}` to `privileged`, because {reason}")
}

/// Whether a pool states a setting that the component must have.
fn configures(pool: &Pool, component: Existing) -> bool {
    let fields: &[&str] = match component {
        Existing::Kubernetes => &["max_pods", "cpu", "memory", "os", "hugepages", "resources"],
        Existing::GpuOperator => &["gpu"],
        Existing::NetworkOperator => &["rdma"],
        _ => &[],
    };
    fields.iter().any(|field| pool.at.set(field).is_some())
}

/// The privileges that OpenShift must grant, because the bundle cannot.
fn constraints(c: &Compilation) -> Vec<Need> {
    let is_tenant = c.design.cluster.supplier(Component::Namespaces).is_owner();

    let mut needs = Vec::<Need>::new();
    for grant in grants(c).iter().filter(|grant| !grant.is_generated) {
        let advice = format!(
            "ServiceAccount `{}` in namespace `{}` must be allowed to use \
            SecurityContextConstraints that admit {}",
            grant.account,
            grant.namespace,
            list_of(&grant.settings(), "and")
        );
        let source = if is_tenant { "existing.namespaces" } else { &*grant.at.source };
        if needs.iter().all(|known| known.advice != advice) {
            needs.push(Need::manual("Setting", "", source, advice));
        }
    }
    needs
}

fn devices_of_pool(c: &Compilation, component: Existing, pool: &Pool) -> Vec<String> {
    match component {
        Existing::GpuOperator => gpu_devices(c, pool),
        Existing::NetworkOperator => Vec::from_iter(port_devices(c, pool)),
        _ => Vec::new(),
    }
}

fn of_cluster(c: &Compilation, component: Existing) -> Vec<String> {
    let design = &c.design;
    let has_policies = design.adds(Addition::Isolation) || c.flows().isolates_any_pod();
    let mut needs = Vec::new();
    for operator in &c.addons.existing {
        if operator.existing.is_some_and(|(existing, _)| existing == component) {
            needs.push(format!(
                "The bundle is written for `{}` {}",
                operator.chart.name, operator.chart.version
            ));
        }
    }

    if component == Existing::Kubernetes {
        needs.extend(of_installer(&design.cluster));
    }

    match component {
        Existing::Kubernetes | Existing::Cni if has_policies => needs.push(
            "The CNI must enforce NetworkPolicies, or the bundle's policies have no effect".into(),
        ),
        Existing::GpuOperator if design.has_alert_rules() => needs.push(
            "Prometheus must scrape your GPU exporter, such as DCGM's, or no GPU alert fires"
                .into(),
        ),
        Existing::Namespaces => {
            if has_policies {
                needs.push(
                    "Set your own ResourceQuotas. The bundle creates none, and its \
                    NetworkPolicies apply only to its own pods"
                        .into(),
                );
            }
            for (name, privileges) in c.device_privileges() {
                needs.push(privileged_namespace(name, *privileges));
            }
        }
        Existing::Scheduler
            if design.cluster.scheduler == Scheduler::Kueue && !design.queues.is_empty() =>
        {
            needs.push(
                "Kueue's `integrations.frameworks` must list the kinds used in \
                `kubernetes/workloads`"
                    .into(),
            );
        }
        Existing::Prometheus if design.cluster.observability => needs.push(
            "Prometheus must select the monitors and rules in `kubernetes/observability`".into(),
        ),
        _ => {}
    }
    needs
}

/// The stated settings that only the cluster's installer can apply.
fn of_installer(cluster: &Cluster) -> Vec<String> {
    let mut needs = Vec::new();
    let addresses = Vec::from_iter(cluster.dns.iter().map(ToString::to_string));
    for (protocol, servers) in [("DNS", &addresses), ("NTP", &cluster.ntp)] {
        let quoted = Vec::from_iter(servers.iter().map(|server| code(server)));
        if !quoted.is_empty() {
            needs.push(format!("The hosts must use {} for {protocol}", list_of(&quoted, "and")));
        }
    }
    if !cluster.mirrors().is_empty() {
        let need = "The container runtime must pull the images of charts from the mirrors in \
            `images.csv`";
        needs.push(need.into());
    }
    if cluster.proxy.is_some() {
        needs.push("The container runtime must pull images through the design's `proxy`".into());
    }

    if cluster.audit && cluster.at.set("security.audit").is_some() {
        needs.push("The API servers must write an audit log".into());
    }
    if cluster.encryption && cluster.at.set("security.encryption").is_some() {
        needs.push("The API servers must encrypt Secrets in etcd".into());
    }
    needs
}

fn of_pool(c: &Compilation, component: Existing, id: PoolId) -> Vec<String> {
    let pool = &c.design.pools[id];
    let mut needs = match component {
        Existing::Kubernetes => of_hosts(c, id),
        Existing::GpuOperator => of_gpus(c, pool),
        Existing::NetworkOperator => of_ports(c, pool),
        _ => Vec::new(),
    };

    let mut agents = Agent::of_pool(&c.design, id);
    agents.retain(|agent| agent.component() == component);
    let mut programs = Vec::from_iter(agents.iter().map(|agent| agent.name().to_owned()));
    programs.extend(storage_plugins(c, component));
    if programs.is_empty() {
        return needs;
    }

    let mut need = format!("{} must run on its nodes", list_of(&programs, "and"));
    let taints =
        Vec::from_iter(c.nodes.taints[id].iter().map(|taint| format!("`{}`", taint.text())));
    if !taints.is_empty() {
        need += &format!(", and tolerate {}", list_of(&taints, "and"));
    }
    if !agents.is_empty() || !taints.is_empty() && pool.gpu.is_some() {
        needs.push(need);
    }
    needs
}

/// The CSI node plugins that a component provides.
fn storage_plugins(c: &Compilation, component: Existing) -> Option<String> {
    let design = &c.design;
    let has_classes = !design.cluster.names.storage_classes.is_empty()
        || design
            .storages
            .iter()
            .any(|storage| matches!(storage.kind, StorageKind::External { .. }));
    let provides =
        component == Existing::StorageDrivers || component == Existing::Kubernetes && has_classes;
    provides.then(|| "the node plugin of each storage driver".into())
}

/// The files with the settings of a pool's hosts, and what no file can provide.
fn of_hosts(c: &Compilation, id: PoolId) -> Vec<String> {
    let pool = &c.design.pools[id];
    let mut needs = Vec::new();
    needs.extend(pool.os.map(|os| format!("each host must run `{}`", os.as_str())));
    if site::has_settings(c, id) {
        needs.push(match c.design.cluster.distribution.has(Capability::OperatorCatalog) {
            true => {
                format!("apply `cluster/manifests/{}.yaml`, which reboots its hosts", pool.name)
            }
            false => format!("{HOST_SETTINGS} `hosts/{}/`", pool.name),
        });
    }

    if let Some(ports) = Ports::of(&c.design, pool) {
        if ports.mode.by_network_operator() || ports.mode == Rdma::Dra {
            needs.push("each host must have the RDMA driver of its NICs".into());
        }
        let names = ports.assumed_names().join("` to `");
        if !names.is_empty() && c.design.cluster.supplier(Component::NetworkOperator).is_bundle() {
            needs.push(format!("the RDMA ports must be named `{names}`"));
        }
        for congestion in ports.fabrics().filter_map(|fabric| fabric.congestion()) {
            needs.push(format!(
                "configure the rails for DSCP {} and PFC on priority {}",
                congestion.dscp, congestion.pfc_priority
            ));
        }
    }

    needs.extend(host_software(c, pool));
    for script in site::disk_scripts(c, pool) {
        needs.push(format!("run `hosts/{}/{}` once on each host", pool.name, script.name));
    }

    for name in pool
        .resources
        .keys()
        .filter(|name| name.contains('/') && !pool.provided_rdma.contains(name))
    {
        needs.push(format!("run the device plugin for `{name}`"));
    }

    if c.design.cluster.distribution.has(Capability::ImmutableHosts) {
        let drivers = c.design.storages.iter().map(|storage| storage.driver());
        let extensions = set_of(drivers.flat_map(|driver| driver.talos_extensions));
        let names = Vec::from_iter(extensions.into_iter().map(|name| code(name)));
        if !names.is_empty() {
            needs.push(format!("add the system extensions {}", list_of(&names, "and")));
        }
        return needs;
    }

    let packages = set_of(
        c.design
            .storages
            .iter()
            .flat_map(|storage| storage.driver().packages[0].split_whitespace()),
    );
    if !packages.is_empty() {
        let names = Vec::from_iter(packages.iter().map(|name| format!("`{name}`")));
        needs.push(format!(
            "install {} (the Debian names) to mount volumes",
            list_of(&names, "and")
        ));
    }
    needs
}

/// What the hosts need from their installer, because no chart brings it.
fn host_software(c: &Compilation, pool: &Pool) -> Vec<String> {
    let driver = pool.gpu.as_ref().map(|gpu| &gpu.driver);
    let mut texts = Vec::from_iter(Prerequisite::of_pool(c, pool).into_iter().map(|it| it.text));
    if c.design.cluster.os == Os::Talos && c.design.gpu_vendor(pool) == Some(GpuVendor::Nvidia) {
        let extensions = |version| {
            format!("the system extensions with NVIDIA driver {version} and the container toolkit")
        };
        texts.extend(driver.map(extensions));
    }

    let mut hosts = pool.hosts.iter().map(|host| &c.design.hosts[*host]);
    if let Some(host) = hosts.find(|host| host.at.set("firmware.acs").is_some()) {
        let state = if host.firmware.acs { "on" } else { "off" };
        texts.push(format!("PCIe Access Control Services {state}, where `firmware` says so"));
    }

    let sentence = |text: String| match driver.is_some_and(|version| text.contains(version)) {
        true => format!("{}{text}", super::HOST_DRIVER),
        false => format!("each host must have {text}"),
    };
    texts.into_iter().map(sentence).collect()
}

fn gpu_devices(c: &Compilation, pool: &Pool) -> Vec<String> {
    let Some(gpus) = Gpus::of(&c.design, pool) else { return Vec::new() };
    let mut needs = Vec::new();

    if !pool.mixed {
        needs.extend(advertised(&resources::gpus(&c.design, pool, pool.hosts[0])));
    }
    if let Some(mig) = gpus.mig() {
        needs.push(format!(
            "each GPU must have the MIG instances {}, with the strategy `{}`",
            mig.layout.join(", "),
            mig.strategy
        ));
    }
    needs
}

fn of_gpus(c: &Compilation, pool: &Pool) -> Vec<String> {
    let (Some(_), Some(settings)) = (Gpus::of(&c.design, pool), &pool.gpu) else {
        return Vec::new();
    };
    let mut needs = vec![format!("{}{}", super::CHECKED_DRIVER, settings.driver)];

    // The handler of the pool's own class is derived from that object.
    if runtime::class(&c.design, pool).is_some() {
        return needs;
    }
    if let Some(class) = runtime::provided_class(&c.design, pool) {
        needs.push(format!("the cluster must have the RuntimeClass `{class}`"));
    } else if pool.gpu.is_some() && runtime::is_tenant(&c.design) {
        needs.push("pods must get their GPUs without a RuntimeClass".into());
    }
    needs
}

fn port_devices(c: &Compilation, pool: &Pool) -> Option<String> {
    let mut amounts = Vec::new();
    for name in resources::ports(&c.design, pool, pool.hosts[0]).keys() {
        let count = c.nodes.pool_allocatable(pool).and_then(|all| all.get(name));
        amounts.push(match count {
            Some(count) if !pool.has_unknown_count(&c.design.cluster, name) => {
                format!("`{name}: {count}`")
            }
            _ => format!("`{name}`"),
        });
    }
    (!amounts.is_empty()).then(|| format!("each node must provide {}", list_of(&amounts, "and")))
}

fn of_ports(c: &Compilation, pool: &Pool) -> Vec<String> {
    let Some(ports) = Ports::of(&c.design, pool) else { return Vec::new() };
    if planned_attachments(&c.design, &c.topology).is_empty() {
        return Vec::new();
    }

    let mut needs = Vec::new();
    for chain in ports.fabrics().filter_map(|fabric| ports.chain(fabric)) {
        needs.push(format!("the networks of the rails must use {}", chain.description()));
    }
    needs.dedup();
    needs
}

fn advertised(resources: &Resources) -> Option<String> {
    let amounts =
        Vec::from_iter(resources.iter().map(|(name, amount)| format!("`{name}: {amount}`")));
    (!amounts.is_empty()).then(|| format!("each node must provide {}", list_of(&amounts, "and")))
}
