//! Lists the defaults that describe equipment and software which the bundle does not configure.

use crate::plan::choices::Choice;
use std::collections::BTreeSet;
use std::fmt::Display;

use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::hosts::lnet;
use crate::generate::lower::kubernetes::gpu::Modules;
use crate::generate::lower::kubernetes::node_selection;
use crate::language::design::devices::AMD_PARTITIONING;
use crate::language::design::devices::identity::renames_ports;
use crate::language::design::{
    Addition, Balancer, Capability, Cluster, Cni, Component, Distribution, Existing, Gateway,
    GatewayController, GpuVendor, Host, Network, NetworkId, Origin, Pool, PoolRole, StorageKind,
    Vip,
};
use crate::plan::addons::operators::gateways::cilium_brings_api;
use crate::plan::nodes::{clouds, dra, resources};
use crate::plan::objects::metrics;
use crate::plan::topology::Address;
use crate::plan::topology::addresses::Basis;
use crate::support::base::compact::set_of;
use crate::support::base::names::some_of;
use crate::support::versions::METALLB;

pub(super) fn all(c: &Compilation, artifacts: &Artifacts) -> Vec<Choice> {
    let (design, mut list) = (&c.design, Assumptions { c, items: Vec::new() });

    list.of_installation(artifacts);
    list.of_existing_cluster();
    list.of_tenant(artifacts);
    list.of_monitoring();
    list.of_login();
    for storage in design.storages.iter().filter(|storage| {
        matches!(storage.kind, StorageKind::S3 { .. }) && storage.at.set("endpoint").is_some()
    }) {
        list.without_field(format!(
            "The endpoint of storage `{}` accepts path-style requests",
            storage.name
        ));
    }
    list.of_hosts();
    list.of_toolkit(artifacts);
    list.of_later_mounts();
    list.of_lustre();
    for (id, network) in design.networks.with_ids() {
        list.of_network(id, network);
    }
    for pool in design.pools.iter().filter(|it| !it.hosts.is_empty() && !it.is_only_described) {
        list.of_nodes(pool, artifacts);
        list.of_images(pool);
        list.of_kernel(pool);
        list.of_rails(pool);
        list.of_pcie_roots(pool, artifacts);
        list.of_provided_rdma(pool);
    }
    for gateway in design.gateways.iter() {
        list.of_gateway(gateway);
    }

    list.items
}

struct Assumptions<'a> {
    c: &'a Compilation,
    items: Vec<Choice>,
}

fn quoted(names: impl IntoIterator<Item = impl Display>) -> String {
    some_of(&Vec::from_iter(names.into_iter().map(|name| format!("`{name}`"))))
}

impl Assumptions<'_> {
    fn push(&mut self, choice: Choice) {
        if !self.items.contains(&choice) {
            self.items.push(choice);
        }
    }

    fn add(&mut self, fact: impl Display, remedy: impl Display) {
        let remedy = Some(remedy.to_string());
        self.push(Choice { remedy, ..Choice::assumption(fact.to_string()) });
    }

    fn unless_set(&mut self, at: &Origin, field: &str, fact: impl Display) {
        if at.set(field).is_none() {
            self.push(Choice::assumption(fact.to_string()).stated_by(&at.source, field));
        }
    }

    fn without_field(&mut self, fact: impl Display) {
        self.add(fact, "no field; use a `patch`");
    }

    fn of_toolkit(&mut self, artifacts: &Artifacts) {
        let design = &self.c.design;
        let has_policy = artifacts.has_path("kubernetes/gpu/clusterpolicy.yaml")
            || design.cluster.is_layer
                && artifacts.has_path(crate::plan::addons::operators::gpu_operator::VALUES);
        if design.toolkit_reads_file() && has_policy {
            // The playbook writes a complete file, but keeps one that already works.
            let article = if design.installs_cluster() { "An existing" } else { "The nodes'" };
            self.without_field(format!(
                "{article} `/etc/containerd/config.toml` states its `version` and runc's options"
            ));
        }
    }

    fn of_later_mounts(&mut self) {
        let design = &self.c.design;
        for storage in &design.storages {
            let Some(path) = storage.mount_point() else { continue };
            if design
                .mounts_of(storage)
                .any(|(workload, mount)| !design.sees_later_mounts(workload, mount))
            {
                self.without_field(format!(
                    "The hosts mount nothing below `{path}` after a pod has started"
                ));
            }
        }
    }

    /// Source: GoogleCloudPlatform/container-engine-accelerators, cmd/nvidia_gpu.
    fn of_images(&mut self, pool: &Pool) {
        if pool.gpu.is_some() && self.c.design.cluster.distribution == Distribution::Gke {
            self.add(
                "The images of GPU pods look for libraries in `/usr/local/nvidia/lib64`",
                "`LD_LIBRARY_PATH` in the image or in `env`",
            );
        }
    }

    fn of_kernel(&mut self, pool: &Pool) {
        if !self.c.design.has_arm_hosts(pool) {
            return;
        }

        for pages in &pool.hugepages {
            if let Some(base) = pages.arm_base_page() {
                let fact = format!(
                    "The kernel of pool `{}` has {base} pages, as HugePages of {} need",
                    pool.name, pages.size
                );
                self.add(fact, format!("`hugepages` in `pool {}`", pool.name));
            }
        }
    }

    /// The LNet networks that no host file binds to an interface.
    fn of_lustre(&mut self) {
        let design = &self.c.design;
        if design.cluster.supplier(Component::Hosts).is_distribution() {
            return;
        }

        let pools = design.pools.iter().filter(|pool| pool.role == PoolRole::Declared);
        let pools = Vec::from_iter(pools.filter(|pool| !lnet::is_stated(pool)));
        for name in design.storages.iter().filter_map(lnet::network_name) {
            let is_bound = |pool: &&Pool| {
                lnet::interfaces(self.c, pool)
                    .is_some_and(|interfaces| interfaces.contains_key(name))
            };
            if !pools.iter().all(is_bound) {
                self.add(
                    format!("The hosts have an LNet network `{name}` on the storage's interface"),
                    "`options lnet networks=…` in the pool's `os.files`",
                );
            }
        }
    }

    fn of_installation(&mut self, artifacts: &Artifacts) {
        let design = &self.c.design;
        let cluster = &design.cluster;

        if artifacts.files.contains_key("kubernetes/gpu/partition-profiles.yaml") {
            self.add(format!("To partition an AMD node, you {AMD_PARTITIONING}"), "no field");
        }

        if cluster.proxy.is_some() && !cluster.mirrors().is_empty() {
            let fact = "The registry mirrors are reached without the proxy";
            self.unless_set(&cluster.at, "proxy.includes_mirrors", fact);
        }

        let installs_driver = design.pools.iter().any(|pool| pool.gpu.is_some())
            && !cluster.supplier(Component::GpuOperator).is_owner();
        let has_own_os = !cluster.distribution.has(Capability::Playbooks);
        if !has_own_os && (design.installs_cluster() || installs_driver) {
            self.unless_set(&cluster.at, "os", format!("The hosts run `{}`", cluster.os));
        }
        let has_unknown_port = |host: &Host| {
            host.macs.is_empty() && host.system.nics().all(|(_, _, nic)| nic.interfaces.is_empty())
        };
        if artifacts.files.contains_key("hosts/nics.csv")
            && renames_ports(design)
            && design.hosts.iter().any(has_unknown_port)
        {
            self.add(
                "The hosts' ports get the names in `hosts/nics.csv` once their MAC \
                addresses are known",
                "`interfaces` of each NIC keeps their names",
            );
        }
        if !design.installs_cluster() && !design.creates_eks() {
            return;
        }

        match cluster.distribution {
            Distribution::Openshift => {
                self.unless_set(
                    &cluster.at,
                    "domain",
                    format!("Your DNS serves the base domain `{}`", cluster.domain),
                );
                self.without_field(
                    "The address after the API's virtual IP is free for the ingress",
                );
            }
            Distribution::Talos => {
                for path in design.storages.iter().filter_map(|storage| storage.folder()) {
                    self.add(
                        format!("`{path}` can share the EPHEMERAL partition"),
                        "otherwise, give talosctl a UserVolumeConfig before you install",
                    );
                }
                for (id, host) in design.hosts.with_ids() {
                    if let Some(disk) = design.boot_disk_name(id).filter(|name| *name != "boot") {
                        self.add(
                            format!(
                                "Talos can erase disk `{disk}` of each `{}`",
                                host.system.title
                            ),
                            "a disk named `boot`",
                        );
                    }
                }
            }
            Distribution::Eks => {
                for zone in clouds::eks_zones(design) {
                    if design.hosts.iter().all(|host| host.zone.as_deref() != Some(&zone)) {
                        self.add(format!("Your account has the zone `{zone}`"), "`zone` of a host");
                    }
                }
                for class in design.storages.iter().filter_map(|storage| design.ebs_class(storage))
                {
                    self.add(
                        format!("StorageClass `{class}` provides EBS volumes"),
                        "another driver needs an `addon`",
                    );
                }
            }
            _ => {}
        }

        let backup = design.control_plane.as_ref().and_then(|plane| plane.backup.as_ref());
        if let Some(storage) = backup.map(|backup| &design.storages[backup.storage])
            && matches!(storage.kind, StorageKind::S3 { .. })
            && cluster.region.is_none()
        {
            self.unless_set(&storage.at, "region", "The bucket for backups is in `us-east-1`");
        }
    }

    /// What the hosts need from you, although the bundle installs them.
    fn of_hosts(&mut self) {
        let design = &self.c.design;
        let cluster = &design.cluster;
        if !design.installs_cluster() {
            return;
        }

        if cluster.pods.as_ref().is_some_and(|pods| pods.cni == Cni::None)
            && !cluster.supplier(Component::Cni).is_owner()
        {
            self.add(
                "You install a CNI plugin that enforces NetworkPolicies, before `install.sh`",
                "`cni` in `existing`",
            );
        }
        if design
            .control_plane
            .as_ref()
            .is_some_and(|plane| plane.vip == Vip::External && plane.hosts.len() > 1)
        {
            let ports = if cluster.distribution == Distribution::Rke2 {
                "ports 6443 and 9345"
            } else {
                "port 6443"
            };
            self.add(
                format!("Your load balancer forwards {ports} of the endpoint to all API servers"),
                "`vip` in control_plane",
            );
        }
        if cluster.distribution == Distribution::Rke2
            && !design.keeps_rke2_ingress()
            && design.own_charts().next().is_some()
        {
            self.add(
                "No chart needs the ingress controller of RKE2, which is turned off",
                "a gateway with `controller = ingress`",
            );
        }
        if design.node_network().is_some_and(|id| design.networks[id].gateway.is_none()) {
            self.add(
                "The hosts need no default route, or keep the provider's network files",
                "the playbook's `aic_manage_network=false`",
            );
        }

        for pool in
            design.pools.iter().filter(|pool| design.gpu_vendor(pool) == Some(GpuVendor::Nvidia))
        {
            if pool.gpu.as_ref().is_some_and(|gpu| Modules::of(design, pool, gpu).peer_memory) {
                let module =
                    if cluster.host_gpu_driver { ", and load `nvidia-peermem`" } else { "" };
                self.add(
                    format!(
                        "For GPUDirect RDMA, the hosts of pool `{}` have DOCA-OFED{module}",
                        pool.name
                    ),
                    "no field; use your OS image",
                );
            }
        }
    }

    fn of_existing_cluster(&mut self) {
        let design = &self.c.design;
        let cluster @ Cluster { at, .. } = &design.cluster;

        if cluster.supplier(Component::Scheduler).is_owner() && !design.queues.is_empty() {
            self.unless_set(
                at,
                "scheduler",
                format!("The installed scheduler is `{}`", cluster.scheduler),
            );
        }
        if let Some(pods) = &cluster.pods
            && cluster.supplier(Component::Cni).is_owner()
        {
            self.unless_set(at, "pods.cni", format!("The CNI plugin is `{}`", pods.cni));
        }
        if cluster.supplier(Component::NodeFeatureDiscovery).is_owner()
            && !cluster.existing.contains(&Existing::NodeFeatureDiscovery)
        {
            self.add(
                "The installed operators include `node_feature_discovery`",
                format!("`existing` in `cluster {}`", cluster.name),
            );
        }
        if cluster.supplier(Component::StorageDrivers).is_owner() && design.has_ceph() {
            self.without_field("Rook watches the namespace `rook-ceph`");
        }
        if cluster.supplier(Component::Kubernetes).is_bundle() {
            return;
        }

        self.unless_set(
            at,
            "distribution",
            "DNS and the container runtime are set up as by kubeadm",
        );
        self.unless_set(at, "domain", format!("The cluster's DNS domain is `{}`", cluster.domain));
        let has_policies = design.adds(Addition::Isolation) || self.c.flows().isolates_any_pod();
        if has_policies
            && !cluster.supplier(Component::ControlPlane).is_distribution()
            && design.control_plane.as_ref().is_none_or(|plane| !plane.managed)
        {
            let remedy = match cluster.is_layer {
                true => "no field; use a `patch`",
                false => "`control_plane : managed` selects 443",
            };
            self.add("The API servers listen on port 6443", remedy);
        }

        let absent = set_of(
            crate::generate::lower::needs::existing::brought(self.c)
                .into_iter()
                .map(|(name, _)| name),
        );
        for component in absent {
            let is_scheduler = component == Existing::Scheduler;
            let component =
                if is_scheduler { cluster.scheduler.to_string() } else { component.to_string() };
            let fact = format!("The cluster has no `{component}`, so the bundle installs it");
            let word = if is_scheduler { "`scheduler` among " } else { "" };
            self.add(fact, format!("{word}`existing` in `cluster {}`", cluster.name));
        }
    }

    /// A user who was given namespaces often has no rights outside them.
    fn of_tenant(&mut self, artifacts: &Artifacts) {
        if self.c.design.cluster.supplier(Component::Namespaces).is_bundle() {
            return;
        }

        let mut kinds = BTreeSet::new();
        for (_, document) in ["kubernetes/", "install/olm/"]
            .iter()
            .flat_map(|folder| artifacts.documents_under(folder))
        {
            let object = &document.value;
            if object["metadata"]["name"].is_string() && object["metadata"]["namespace"].is_null() {
                kinds.extend(object["kind"].as_str());
            }
        }
        if !kinds.is_empty() {
            self.add(
                format!(
                    "You may write these cluster-wide kinds: {}",
                    Vec::from_iter(kinds).join(", ")
                ),
                "no field; otherwise, ask the administrator to apply them",
            );
        }
    }

    fn of_monitoring(&mut self) {
        let design = &self.c.design;
        let cluster @ Cluster { at, .. } = &design.cluster;
        let scales = design.workloads.iter().any(|workload| !workload.autoscale().is_empty());
        if !cluster.supplier(Component::Prometheus).is_owner() || !cluster.observability && !scales
        {
            return;
        }

        let labels = quoted(
            cluster.names.monitor_labels.iter().map(|(key, value)| format!("{key}={value}")),
        );
        self.unless_set(
            at,
            "names.monitoring",
            format!("Prometheus runs in namespace `{}`", cluster.monitoring()),
        );
        self.unless_set(
            at,
            "names.monitor_labels",
            format!("Prometheus selects the label {labels}"),
        );
        if scales {
            self.unless_set(
                at,
                "names.prometheus",
                format!("Prometheus answers at `{}`", metrics::prometheus(cluster)),
            );
        }
        if design.has_alert_rules() {
            self.without_field("Grafana loads the ConfigMaps with the label `grafana_dashboard=1`");
        }
    }

    fn of_login(&mut self) {
        let cluster @ Cluster { at, .. } = &self.c.design.cluster;
        let Some((_, login)) = cluster.issuer() else { return };

        self.unless_set(
            at,
            "login.client",
            format!("The identity provider has the client `{}`", login.client),
        );
        self.add(
            "The client has no secret, and gets its claims without further scopes",
            "otherwise, as with Dex, set `OIDC_OPTIONS` for `users/login.sh`",
        );
        if cluster.supplier(Component::Kubernetes).is_owner() {
            return self.without_field(format!(
                "The API server gives users and groups the prefix `{}`",
                Cluster::OIDC_PREFIX
            ));
        }
        self.unless_set(
            at,
            "login.user_claim",
            format!("Tokens name the user in `{}`", login.user_claim),
        );
        self.unless_set(
            at,
            "login.groups_claim",
            format!("Tokens list the groups in `{}`", login.groups_claim),
        );
    }

    fn of_network(&mut self, id: NetworkId, network: &Network) {
        let design = &self.c.design;
        let fabric = &design.fabrics[network.fabric];
        if !design.installs_cluster()
            && (network.rail.is_none()
                || design.cluster.supplier(Component::NetworkOperator).is_owner())
        {
            return;
        }

        let is_foreign = fabric.existing
            || fabric.is_ethernet()
                && fabric.leaf.as_ref().is_some_and(|leaf| !fabric.configures(leaf));
        // A bridged uplink extends the site's VLANs to planned switches.
        let is_bridged_out = fabric.uplink.is_some() && fabric.routed_uplink().is_none();

        let mtu = network.ip_mtu(&design.fabrics);
        if network.at.set("mtu").is_none() && (is_foreign || is_bridged_out && mtu > 1500) {
            let carriers = if is_foreign { "The switches" } else { "Your switches and router" };
            self.unless_set(&fabric.at, "mtu", format!("{carriers} carry packets of {mtu} bytes"));
        }
        if network.rail.is_some() || network.has_links() {
            if fabric.existing {
                self.of_unstated_ports(id, network);
            }
            return;
        }

        let is_guess = !network.has_declared_router() && network.leaf_addresses.is_empty();
        if is_guess && let Some(router) = network.gateway {
            self.unless_set(
                &network.at,
                "gateway",
                format!("The router of {} is {router}", network.cidr),
            );
        }
        if fabric.existing || is_bridged_out {
            self.of_chosen_addresses(id, network);
        }
    }

    /// One item stands for all rails of a declaration.
    fn of_unstated_ports(&mut self, id: NetworkId, network: &Network) {
        let mut addresses = self.c.topology.addresses.iter();
        if !addresses.any(|entry| entry.network == id && entry.basis != Basis::Stated) {
            return;
        }

        let name = network.written_name().split('[').next().unwrap_or_default();
        let fact = match network.has_links() {
            true => format!("Your leaves have the gateways of `{name}` in `network/addresses.csv`"),
            false => format!("No other device uses the addresses that aic chose in `{name}`"),
        };
        self.add(fact, "each port's address in the `inventory`");
    }

    /// The addresses that the design does not state.
    fn of_chosen_addresses(&mut self, id: NetworkId, network: &Network) {
        let is_chosen = |entry: &&Address| entry.network == id && entry.basis != Basis::Stated;
        let chosen = self.c.topology.addresses.iter().filter(is_chosen);
        let chosen = set_of(chosen.map(|entry| entry.address));

        let addresses = match (chosen.first(), chosen.last()) {
            (Some(first), Some(last)) if first != last => {
                format!("addresses from {first} to {last}")
            }
            (Some(only), _) => format!("address {only}"),
            _ => return,
        };
        let name = network.written_name();
        let fact =
            format!("No other device uses the {addresses}, which aic chose in network `{name}`");
        self.unless_set(&network.at, "ranges", fact);
    }

    fn of_nodes(&mut self, pool: &Pool, artifacts: &Artifacts) {
        let design = &self.c.design;
        let cluster = &design.cluster;

        let has_driver =
            cluster.supplier(Component::GpuOperator).is_owner() || cluster.has_gpu_driver();
        if has_driver && let Some(gpu) = &pool.gpu {
            let mut fact = format!("The installed GPU driver is {}", gpu.driver);
            if design.gpu_vendor(pool) == Some(GpuVendor::Amd) {
                fact += ", or the kernel's own if it supports the GPUs";
            }
            self.unless_set(&pool.at, "gpu.driver", fact);
        }
        if cluster.supplier(Component::Kubernetes).is_bundle() {
            return;
        }

        let needs_driver = design.host_driver(pool).is_some();
        if pool.gpu.is_some() && !has_driver && !needs_driver {
            self.unless_set(&cluster.at, "host_gpu_driver", "The hosts have no GPU driver");
        }
        if design.scales(pool) {
            self.add("An autoscaler resizes the pool", format!("`nodes` in {}", pool.at.source));
        }

        let unnamed = Vec::from_iter(pool.hosts.iter().filter(|host| !design.states_name(**host)));
        let is_selected = artifacts.files.contains_key(&node_selection::selector_file(&pool.name));
        if is_selected {
            self.add(
                format!(
                    "All nodes with the labels `{}` belong to pool `{}`, and you run \
                    `kubernetes/nodes/apply.sh` after the provider adds or replaces one",
                    node_selection::selector(pool),
                    pool.name
                ),
                "`hostname` of each host limits the script to those nodes",
            );
        }
        if !unnamed.is_empty()
            && (!is_selected || node_selection::hosts_differ(pool, artifacts))
            && artifacts.files.contains_key(&format!("kubernetes/nodes/{}.yaml", pool.name))
        {
            let names = quoted(unnamed.iter().map(|host| &design.hosts[**host].name));
            self.add(format!("The cluster has nodes named {names}"), "`hostname` of each host");
        }
        if pool.nodes.is_some() {
            self.of_node_group(pool);
        }
    }

    /// The bundle cannot label the nodes of an existing cluster's node group.
    fn of_node_group(&mut self, pool: &Pool) {
        let domain = &self.c.design.cluster.label_domain;
        let imported = &self.c.design.hosts[pool.hosts[0]].present_labels;

        let mut labels = Vec::new();
        for (key, value) in &self.c.nodes.labels[pool.hosts[0]] {
            let is_unused = key.contains(domain) && !pool.selector.is_empty();
            let is_imported =
                imported.contains_key(key) || key.starts_with("topology.kubernetes.io/");
            if !is_unused && !is_imported && !pool.selector.contains_key(key) {
                labels.push(format!("`{key}={value}`"));
            }
        }

        if !labels.is_empty() {
            self.add(
                format!(
                    "The node group of pool `{}` sets the labels {}",
                    pool.name,
                    labels.join(", ")
                ),
                "no field; use your provider's tools",
            );
        }
    }

    fn of_pcie_roots(&mut self, pool: &Pool, artifacts: &Artifacts) {
        if !dra::has_guessed_pairs(&self.c.design, pool) {
            return;
        }

        let mut documents = artifacts.documents_under("kubernetes/").into_iter();
        if documents.any(|(_, it)| !it.value["spec"]["spec"]["devices"]["constraints"].is_null()) {
            self.add(
                format!(
                    "Each GPU of pool `{}` shares a PCIe root with a rail, or pods that claim some \
                    GPUs stay Pending",
                    pool.name
                ),
                "the `link`s of its system, which `aic import` writes",
            );
        }
    }

    fn of_provided_rdma(&mut self, pool: &Pool) {
        let [name] = &pool.provided_rdma[..] else { return };
        // The count of EFA adapters is stated.
        if pool.has_foreign_efa() {
            return;
        }

        if pool.provided_units > 1 {
            let fact = format!("A pod needs {} of `{name}`, one for each GPU", pool.provided_units);
            return self.unless_set(&pool.at, "resources", fact);
        }
        self.unless_set(
            &pool.at,
            "rdma",
            format!("One unit of `{name}` gives a pod all RDMA ports of its host"),
        );
    }

    fn of_rails(&mut self, pool: &Pool) {
        let design = &self.c.design;
        let Some(rdma) = pool.rdma.as_ref().filter(|rdma| rdma.mode.by_network_operator()) else {
            return;
        };

        for fabric in
            rdma.fabrics.iter().map(|id| &design.fabrics[*id]).filter(|fabric| fabric.existing)
        {
            let Some(marks) = fabric.congestion() else { continue };
            self.unless_set(
                &fabric.at,
                "congestion.dscp",
                format!("The switches treat DSCP {} as RoCE", marks.dscp),
            );
            self.unless_set(
                &fabric.at,
                "congestion.pfc_priority",
                format!("The switches use PFC on priority {}", marks.pfc_priority),
            );
        }

        let rails = design.layouts.of(pool).iter().flat_map(|layout| &layout.rails);
        if design.cluster.supplier(Component::NetworkOperator).is_bundle() {
            let names = set_of(
                rails
                    .filter(|rail| {
                        rail.needs_name(rdma.mode)
                            || design.cluster.supplier(Component::HostNetwork).is_distribution()
                    })
                    .map(|rail| &rail.identity.interface),
            );
            if !names.is_empty() && !renames_ports(design) {
                self.add(
                    format!("The hosts have ports named {}", quoted(names)),
                    "`interfaces` of each NIC",
                );
            }
            return;
        }

        let at = &design.cluster.at;
        let names = quoted(resources::ports(design, pool, pool.hosts[0]).keys());
        self.unless_set(at, "names.rdma_resources", format!("The nodes advertise {names}"));

        let networks = crate::plan::pods::rails::planned_attachments(design, &self.c.topology);
        if !networks.is_empty() {
            if design.installs_cluster() {
                self.add(
                    "Your rail networks assign the pods' addresses, because the hosts get none",
                    "no field",
                );
            }
            self.unless_set(
                at,
                "names.rdma_networks",
                format!("The rails have the networks {}", quoted(networks)),
            );
        }
    }

    fn of_gateway(&mut self, gateway: &Gateway) {
        let (design, at) = (&self.c.design, &gateway.at);

        if gateway.certificate.as_ref().is_some_and(|certificate| certificate.issuer.is_public()) {
            self.add(
                format!(
                    "The host names of gateway `{}` have public addresses that lead to its port 80",
                    gateway.name
                ),
                "for DNS-01, `patch` the ClusterIssuer",
            );
        }
        if gateway.controller == GatewayController::Cilium
            && cilium_brings_api(design)
            && design.cluster.supplier(Component::GatewayApi).is_bundle()
        {
            self.add("Cilium serves Gateways, and has their CRDs", "`gateway_api` in `existing`");
        }
        if let Some(bgp) = &gateway.bgp {
            match self.c.topology.peers_of(design, gateway).iter().any(|peer| peer.leaf.is_some()) {
                true => self.unless_set(
                    at,
                    "bgp.site_asn",
                    format!("Your routers have ASN {}", bgp.site_asn),
                ),
                false => self.unless_set(
                    at,
                    "bgp.peer_asn",
                    format!("The BGP peers have ASN {}", bgp.peer_asn),
                ),
            }
        }
        if design.cluster.supplier(Component::LoadBalancer).is_owner()
            && gateway.balancer == Balancer::Metallb
        {
            self.without_field(format!("MetalLB runs in namespace `{}`", METALLB.namespace));
        }
        if design.cluster.supplier(Component::Kubernetes).is_owner()
            && design.cluster.distribution.has(Capability::Traefik)
        {
            self.unless_set(at, "controller", "k3s runs its Traefik");
            self.unless_set(at, "balancer", format!("The load balancer is `{}`", gateway.balancer));
        }
        if !gateway.controller.is_sites() {
            if gateway.balancer == Balancer::Site
                && !design.cluster.supplier(Component::LoadBalancer).is_owner()
            {
                self.add(
                    "You provide addresses for Services of type LoadBalancer",
                    "`load_balancer` in `existing`",
                );
            }
            return;
        }
        if gateway.controller == GatewayController::Ingress {
            self.unless_set(
                at,
                "certificate",
                "The ingress controller serves an Ingress without `tls` over HTTP",
            );
        }

        if gateway.controller == GatewayController::Site && gateway.certificate.is_none() {
            let fact = "The routes may attach to every listener of the Gateway, also to plain HTTP";
            self.unless_set(at, "listener", fact);
        }
        if let Some(namespace) = &gateway.namespace {
            self.unless_set(
                at,
                "namespace",
                format!("The ingress controller runs in namespace `{namespace}`"),
            );
        }
        if gateway.controller.reads_ingresses() {
            let class = gateway.class.as_ref().map_or("a default IngressClass".into(), |name| {
                format!("the IngressClass `{name}`")
            });
            self.unless_set(at, "class", format!("The cluster has {class}"));
        }
    }
}
