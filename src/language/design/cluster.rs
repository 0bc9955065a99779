//! The `cluster` and `control_plane` declarations.

use super::Capability;
use super::*;
use crate::language::design::define::*;
use crate::language::schema::{Models, Type, model};

shape! {
    #[derive(Default)]
    Cluster = "cluster", "The Kubernetes cluster. A design declares exactly one." {
        required kubernetes: Version, "Kubernetes minor version, 1.33 to 1.38, with an optional \
            patch version. For k3s and RKE2, a revision can follow, as in `1.36.4+k3s2`.",
            kubernetes ["kubernetesVersion"];
        default distribution: Distribution = "kubeadm", "Kubernetes distribution or managed \
            service.";
        default gitops: Gitops = "none",
            "Deployment tool that `install/` is generated for. `none` generates Helm values and \
            commands.";
        default scheduler: Scheduler = "kueue", "Scheduler for job queueing and gang scheduling.";
        default bundle_path: Text = "\"build\"",
            "Path of the bundle in the Git repository that Argo CD or Flux reads. With `--params`, \
            the default is the bundle directory of that site.";
        optional region: Text, "Cloud region. Required for `eks`, `gke` and `aks`.";
        default domain: Text = "\"cluster.local\"", "DNS domain of the cluster.",
            kubernetes ["clusterDomain", "dnsDomain"];
        derived os: Os = "talos on Talos, rhcos on OpenShift, otherwise ubuntu_24_04",
            "Operating system of the hosts, unless a pool sets `os { release }`. Cloud hosts use \
            the provider's image.";
        default host_gpu_driver: Bool = "false", "The hosts provide the GPU driver, so the GPU \
            operator installs none. Set it for Secure Boot, or to keep an installed driver.";
        default dns: Ips = "[]", "DNS servers that the hosts use. If unset, the playbooks keep \
            each host's current servers.";
        default ntp: Texts = "[]", "NTP servers that the hosts use.";
        #[serde(skip_serializing_if = "Option::is_none")]
        optional ca: Text, "PEM file of the project with CA certificates. All hosts and their \
            container runtime trust them.";
        #[serde(skip_serializing_if = "Vec::is_empty")]
        filled maintenance: Several<Host>, "Hosts that are out of service, such as `gpu[3]`. They \
            keep their names, addresses and cables, but run no pods and add nothing to quotas. \
            Errors, assertions and the objects of workloads still count them.";
        default label_domain: Text = "\"aic.local\"",
            "Prefix of the label keys that aic generates. Use your company's domain.";
        default topology_labels: TopologyLabels = "own", "Node label keys to use for the topology \
            levels.";
        filled existing: Words<Existing>, "Components that are already installed. The bundle uses \
            them, but does not install or change them. `kubernetes` covers the hosts, the control \
            plane and the pod network.";
        #[serde(skip_serializing_if = "Option::is_none")]
        later extras: StatedWords<Extra> = "network_policies, hardening, limits and tuning; all \
            but monitoring if the bundle installs Kubernetes",
            "What the bundle may add although the design does not ask for it. With `[]`, it has \
            only what the design states, and what that needs in order to work.";
        #[serde(skip_serializing_if = "Vec::is_empty")]
        filled namespaces: Texts, "The only namespaces that you may change, if you are a tenant. \
            Extras stay inside them, and anything else outside them is an error.";
        filled inventory: Texts, "Files that list hosts with their addresses and serial numbers: \
            CSV from a spreadsheet or NetBox, or an Ansible inventory.";
        filled columns: TextMap, "Column headers in inventories and cable lists that aic does not \
            recognize, for example `{ name = \"Rechner\", bmc = \"Mgmt IP\" }`.";
    }
    groups {
        always names: SiteNames;
        once login: Login;
        once proxy: Proxy;
        once alerts: Alerts;
        once keep: Keep;
    }
    rows [once::<Pods>(), once::<Services>()]
    flat "autoscaling", "Workload autoscaling." {
        default autoscaler as "controller": Autoscaler = "hpa", "Controller that scales workloads.";
    }
    flat "images", "Source of container images." {
        optional mirror: Text, "Registry prefix for air-gapped sites. A mirror without TLS starts \
            with `http://`.";
        filled registry_logins as "logins": Texts, "Registries that need a login, such as \
            `\"mirror.example.com:5000\"`. The playbook gives the credentials to the hosts.";
        filled registry_mirrors as "registries": TextMap, "Mirror for each registry, such as \
            `\"docker.io\" = \"mirror.example.com/docker\"`. Takes precedence over `mirror`.";
        filled chart_mirrors as "charts": TextMap, "Mirror URL for each chart or Git repository, \
            by URL prefix. The key `\"*\"` matches all other chart repositories.";
    }
    flat "models", "Source of the model weights that `engine` workloads download." {
        default model_hub as "hub": ModelHub = "huggingface", "Model hub.";
        optional model_mirror as "mirror": Text, "URL of a Hugging Face mirror.";
    }
    flat "security", "Cluster security settings." {
        default pod_security: PodSecurity = "baseline", "Pod Security level of workload \
            namespaces. With RDMA, an admission policy enforces it and also allows `IPC_LOCK`. \
            If you set the level, it also applies to your charts. \
            Operator namespaces are `privileged`, and that of the gateways is `baseline`.";
        default audit: Bool = "true", "Enable the API server audit log.";
        default encryption: Bool = "true", "Encrypt Secrets in etcd.";
    }
    last [once::<Observability>()]
    computed {
        single_points_of_failure: Type::List(&Type::String), "The devices whose failure causes an \
            outage, such as `rack.infra`. `aic capacity --failures` explains them.";
        survives_host_loss: Type::Bool, "Whether no host is a single point of failure.";
        survives_rack_loss: Type::Bool, "Whether no rack or host is a single point of failure.";
    }
    own {
        /// The pod network, if its CIDR is valid.
        pods: Option<Pods> = |s| {
            let pods = s.group("pods")?;
            pods.cidr("cidr").map(|_| Pods::read(&pods))
        };
        /// The Service CIDR.
        services: Option<IpNet> = |s| s.group("services")?.cidr("cidr");
        /// Whether metrics and alerts are enabled.
        observability: bool = |s| {
            Observability::read(&s.group_or(&Observability::SHAPE)).enabled
        };
        /// The metrics retention period, if the design has an `observability` block.
        retention: Option<Quantity> = |s| s.group("observability")?.quantity("retention");
        /// The certificates in `ca`.
        #[serde(skip)]
        ca_certificates: Option<String> = |_| None;
        /// The hosts of the mirrors without TLS. `mirror` and `registry_mirrors` have no scheme.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        http_mirrors: Vec<String> = |_| Vec::new();
        /// Whether the user installs Kubernetes, because the design has no control plane, cloud or
        /// existing cluster. It configures the GPU layer of a cluster that the site installs.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        is_layer: bool = |_| false;
        /// The namespaces that a layer's design names, which belong to the site.
        #[serde(skip)]
        site_namespaces: std::collections::BTreeSet<String> = |_| Default::default();
        /// The cluster name.
        name: String = S::written_name;
        /// Whether the design has a valid `cluster` declaration.
        sound: bool = S::sound;
        /// The source location.
        #[serde(skip)]
        at: Origin = S::at;
    }
}

shape! {
    #[derive(Default)]
    SiteNames = "names", "Names of resources that already exist in the cluster." {
        default monitoring: Text = "\"monitoring\"", "Namespace of an existing Prometheus.";
        later prometheus: Text = "the Prometheus Operator's Service in the namespace set by \
            `monitoring`",
            "Prometheus URL that autoscalers query, such as \
                `http://thanos.metrics.svc:9090`.";
        default monitor_labels: Labels = "{ release = \"kube-prometheus-stack\" }",
            "Labels that the existing Prometheus uses to select monitors and rules.";
        #[serde(skip_serializing_if = "Option::is_none")]
        optional git_source: Text, "Existing Flux GitRepository in the namespace `flux-system` \
            that has the bundle. If unset, it is `flux-system`, which `flux bootstrap` creates.";
        filled rdma_resources: Texts, "Resource name of each rail in an existing network operator, \
            or one name for all rails, such as `[\"rdma/ib\"]`.";
        filled rdma_networks: Texts, "Network name of each rail in an existing network operator, \
            such as `[\"sriov/ib0\", …]`, or one name for all rails. `./NAME` is in the pod's \
            own namespace.";
        filled storage_classes: Texts, "Existing StorageClasses that user manifests can reference.";
        filled priority_classes: TextMap, "Existing PriorityClasses. The keys `training`, `batch` \
            and `service` apply to generated workloads. Use any other key for a class that only \
            user manifests reference.";
    }
}

shape! {
    Services = "services", "The Service network. Defaults to 10.96.0.0/16 on kubeadm and Talos." {
        required cidr: Cidr, "ClusterIP range.", kubernetes ["serviceSubnet"];
    }
}

shape! {
    Observability = "observability", "Asks for metrics and alerts." {
        default enabled: Bool = "true", "Install Prometheus, exporters and alert rules.";
        default retention: Time = "15d", "How long metrics are kept.";
    }
}

shape! {
    Alerts = "alerts", "Where Alertmanager sends alerts." {
        default receiver: AlertReceiver = "webhook", "Type of the receiver.";
        required secret: Text, "Secret in the monitoring namespace with the receiver's URL.";
        default key: Text = "\"url\"", "Key of the URL in the Secret.";
    }
}

shape! {
    Pods = "pods", "The pod network. Defaults to 10.244.0.0/16 on kubeadm and Talos. Cloud \
        providers, k3s and RKE2 use their own defaults." {
        derived cni: Cni = "ovn_kubernetes on OpenShift, gke on GKE, calico if hosts run RHEL, \
            otherwise cilium",
            "CNI plugin.";
        later network: Of<Network> = "the only network that is not for rails or BMCs, or the only \
            such network with all nodes; none in a cloud",
            "Network that carries node addresses and pod traffic. If `pods` sets only this field, \
            the distribution keeps its own CNI plugin.";
        derived cidr: Cidr = "10.244.0.0/16; 10.42.0.0/16 on k3s and RKE2", "Pod CIDR of the \
            cluster. A cloud, OpenShift and an existing cluster have no default.",
            kubernetes ["podSubnet"];
        default host_prefix: Prefix = "24", "Prefix length of each node's pod CIDR.", in 0..=128;
        later mtu: Int = "the path MTU minus the encapsulation overhead", "Pod MTU in bytes.",
            in 576..=65_535;
        default encapsulation: Encapsulation = "vxlan",
            "Encapsulation of pod traffic between nodes.";
    }
}

/// A family of operating systems that are configured in the same way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are self-explanatory")]
pub enum Family {
    Ubuntu,
    Rhel,
    Flatcar,
    Talos,
    Rhcos,
}

impl Os {
    /// The OS family, which determines how hosts are configured.
    pub fn family(self) -> Family {
        match self {
            Self::Ubuntu2604
            | Self::Ubuntu2404
            | Self::Ubuntu2204
            | Self::Debian12
            | Self::Debian13 => Family::Ubuntu,
            Self::Rhel9 | Self::Rhel10 => Family::Rhel,
            Self::Flatcar => Family::Flatcar,
            Self::Talos => Family::Talos,
            Self::Rhcos => Family::Rhcos,
        }
    }
}

impl Gitops {
    /// Whether an in-cluster controller applies the bundle.
    pub fn controlled(self) -> bool {
        match self {
            Self::None | Self::Helmfile => false,
            Self::Argocd | Self::Flux => true,
        }
    }
}

impl Cluster {
    /// The minor version of Kubernetes. An unreadable one has an error, and counts as the newest.
    pub(crate) fn minor(&self) -> u32 {
        crate::support::versions::minor(&self.kubernetes).unwrap_or(u32::MAX)
    }

    /// Whether the hosts have the GPU driver before the GPU operator starts.
    pub(crate) fn has_gpu_driver(&self) -> bool {
        self.host_gpu_driver || self.distribution.brings_gpu_driver()
    }

    /// Each registry with its mirror. `*` stands for all other registries.
    pub(crate) fn mirrors(&self) -> Vec<(&str, &str)> {
        let named = self.registry_mirrors.iter().map(|(registry, mirror)| (&**registry, &**mirror));
        named.chain(self.mirror.as_deref().map(|mirror| ("*", mirror))).collect()
    }

    /// Whether a component is already installed.
    #[expect(clippy::disallowed_methods, reason = "it calls itself")]
    pub fn has(&self, component: Existing) -> bool {
        let comes_with = match component {
            Existing::Kubernetes | Existing::Cni | Existing::Namespaces if self.is_of_tenant() => {
                return true;
            }
            Existing::Kubernetes | Existing::Cni if self.is_layer => return true,
            Existing::Cni => Existing::Kubernetes,
            // The GPU and network operators require Node Feature Discovery.
            Existing::NodeFeatureDiscovery if self.has(Existing::NetworkOperator) => return true,
            Existing::NodeFeatureDiscovery => Existing::GpuOperator,
            _ => component,
        };
        self.existing.contains(&component) || self.existing.contains(&comes_with)
    }

    /// The components that the design lists in `existing`, and the cluster below a layer.
    pub(crate) fn components_of_site(&self) -> Vec<Existing> {
        let below_layer = self.is_layer.then_some(Existing::Kubernetes);
        below_layer.into_iter().chain(self.existing.iter().copied()).collect()
    }

    /// Whether the design's user has only some namespaces of an existing cluster.
    pub(crate) fn is_of_tenant(&self) -> bool {
        !self.namespaces.is_empty()
    }

    pub(crate) fn may_write_to(&self, namespace: &str) -> bool {
        !self.is_of_tenant() || self.namespaces.iter().any(|name| name == namespace)
    }

    /// Whether a namespace already exists and may contain pods from outside the design.
    pub fn has_namespace(&self, name: &str) -> bool {
        self.supplier(Component::Namespaces).is_owner()
            || self.site_namespaces.contains(name)
            || self.supplier(Component::Kubernetes).is_owner()
                && (name == "default" || name.starts_with("kube-"))
    }

    /// The namespace of Prometheus.
    pub fn monitoring(&self) -> &str {
        if self.supplier(Component::Prometheus).is_owner() {
            &self.names.monitoring
        } else {
            "monitoring"
        }
    }

    /// The PriorityClass for a kind of pod, or `None` to use the cluster's default.
    pub fn priority_class(&self, kind: &str) -> Option<String> {
        if let Some(stated) = self.names.priority_classes.get(kind) {
            return Some(stated.clone());
        }

        let is_generated = self.supplier(Component::PriorityClasses).is_bundle()
            && self.allows(Addition::PodPriorities)
            && (kind != "default" || self.supplier(Component::Kubernetes).is_bundle());
        is_generated.then(|| format!("aic-{kind}"))
    }

    /// Whether the cluster supports Cilium network policies.
    pub fn has_cilium(&self) -> bool {
        self.pods.as_ref().is_some_and(|pods| pods.cni == Cni::Cilium)
    }

    /// Whether the bundle installs this CNI with a Helm release.
    pub fn installs(&self, cni: Cni) -> bool {
        self.pods.as_ref().is_some_and(|p| p.cni == cni) && !self.distribution.packages(cni)
    }

    /// Whether the CNI replaces kube-proxy.
    pub fn replaces_kube_proxy(&self) -> bool {
        self.pods.as_ref().is_some_and(|p| match p.cni {
            Cni::Cilium | Cni::Gke | Cni::OvnKubernetes => true,
            Cni::Calico | Cni::AwsVpc | Cni::None => false,
        })
    }
}

impl Pods {
    /// The number of usable addresses in a node's pod CIDR.
    pub fn addresses_per_host(&self) -> u128 {
        let bits = self.cidr.max_prefix_len().saturating_sub(self.host_prefix).min(100);
        (1_u128 << bits).saturating_sub(2)
    }

    /// The encapsulation overhead per packet on `network`, in bytes: the outer IP, UDP and tunnel
    /// headers.
    pub fn overhead(&self, network: &IpNet) -> i64 {
        if self.cni == Cni::OvnKubernetes {
            // Geneve with OVN's options. Source: docs.redhat.com, OpenShift, "Changing the cluster
            // network MTU".
            return 100;
        }
        match (self.encapsulation, network) {
            (Encapsulation::None, _) => 0,
            (Encapsulation::Vxlan | Encapsulation::Geneve, IpNet::V4(_)) => 50,
            (Encapsulation::Vxlan | Encapsulation::Geneve, IpNet::V6(_)) => 70,
        }
    }
}

shape! {
    ControlPlane = "control_plane", "The hosts that run the API servers and etcd. In a cloud, use \
        `control_plane : managed`. Without one, you install Kubernetes yourself." {
        filled hosts: Several<Host>,
            "Control-plane hosts. Use an odd number. Required unless the control plane is \
            `managed`.";
        optional endpoint: Text,
            "Virtual IP address or DNS name of the API servers. Required if there is more than one \
            host.", kubernetes ["controlPlaneEndpoint"];
        default vip: Vip = "kube_vip", "Component that provides the virtual IP address.";
    }
    chooses Models::Choice(&[model("managed", "The cloud provider runs the control \
        plane.", &[])], false);
    flat "etcd", "Settings for etcd." {
        optional etcd_disk as "disk": DeviceName,
            "Dedicated NVMe disk for etcd. If unset, etcd uses the boot disk.";
        default etcd_quota as "quota": Bytes = "8GiB", "Size limit of the etcd database.";
        filled etcd_hosts as "hosts": Several<Host>,
            "Hosts for external etcd members. Defaults to the control-plane hosts.";
    } with [once::<Backup>()]
    flat "api", "Expected load on the API servers." {
        later burst: Int = "the pod count of the largest job",
            "Number of pods created at the same time. Used to size API Priority and \
                Fairness.";
    }
    own {
        /// The scheduled backups of etcd and the cluster's keys.
        #[serde(skip_serializing_if = "Option::is_none")]
        backup: Option<Backup> = |s| Some(Backup::read(&s.group("etcd")?.group("backup")?));
        /// Whether the cloud provider runs the control plane.
        managed: bool = |s| s.model().is_some();
        /// Whether the declaration is complete and valid.
        sound: bool = S::sound;
        /// The source location.
        #[serde(skip)]
        at: Origin = S::at;
    }
}

shape! {
    Backup = "backup", "Scheduled, encrypted backups of etcd and the cluster's keys." {
        required storage: Of<Storage>, "An `nfs` or `s3` storage outside the cluster.";
        default every: Time = "6h", "Interval between backups. The minimum is 10 minutes.";
        default keep: Int = "28", "Number of backups to keep.", in 1..=500;
    }
}

/// What a host does besides running workloads. Its pool does not tell, because pools can be shared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum HostRole {
    /// Runs an API server.
    ControlPlane,
    /// Is an etcd member.
    Etcd,
    /// Stores data for other hosts.
    Storage,
}

impl Design {
    /// Whether a host can run pods.
    pub(crate) fn is_in_service(&self, host: HostId) -> bool {
        !self.cluster.maintenance.contains(&host)
    }

    /// The design as it runs while the hosts in maintenance are off.
    pub(crate) fn in_service(&self) -> Self {
        Self { switched_off: self.cluster.maintenance.clone(), ..self.clone() }
    }

    pub(crate) fn host_roles(&self) -> Table<Host, Vec<HostRole>> {
        let mut roles = self.hosts.map(|_| Vec::new());
        let mut add = |hosts: &[HostId], role| {
            for host in hosts {
                if !roles[*host].contains(&role) {
                    roles[*host].push(role);
                }
            }
        };

        if let Some(plane) = &self.control_plane {
            add(&plane.hosts, HostRole::ControlPlane);
            add(&plane.etcd_hosts, HostRole::Etcd);
        }

        for ceph in self.storages.iter().filter_map(Storage::ceph) {
            add(&ceph.hosts, HostRole::Storage);
        }
        for longhorn in self.storages.iter().filter_map(Storage::longhorn) {
            add(&longhorn.hosts, HostRole::Storage);
        }
        for pool in self.pools.iter().filter(|pool| pool.role == PoolRole::Storage) {
            add(&pool.hosts, HostRole::Storage);
        }
        roles
    }
}

impl ControlPlane {
    /// Whether any etcd member runs on a host that has no API server.
    pub fn has_etcd_elsewhere(&self) -> bool {
        let api_hosts: std::collections::BTreeSet<&HostId> = self.hosts.iter().collect();
        self.etcd_hosts.iter().any(|host| !api_hosts.contains(host))
    }
}

shape! {
    Login = "login", "How the users of queues log in. With this block, the NVIDIA container \
        toolkit also ignores `NVIDIA_VISIBLE_DEVICES` in unprivileged containers." {
        optional issuer: Text, "HTTPS URL of an OIDC issuer. Without it, users get client \
            certificates.";
        default client: Text = "\"kubernetes\"", "OIDC client ID.";
        default user_claim: Text = "\"sub\"", "Claim with the user name.";
        default groups_claim: Text = "\"groups\"", "Claim with the groups.";
    }
}

impl Cluster {
    /// The prefix of all names from a token. It keeps a token from naming a system group.
    pub(crate) const OIDC_PREFIX: &str = "oidc:";

    pub(crate) fn issuer(&self) -> Option<(&str, &Login)> {
        self.login.as_ref().and_then(|login| Some((login.issuer.as_deref()?, login)))
    }

    /// The options of the API server for OIDC.
    pub(crate) fn oidc_options(&self) -> Vec<(&'static str, &str)> {
        let Some((issuer, login)) = self.issuer() else { return Vec::new() };
        vec![
            ("oidc-issuer-url", issuer),
            ("oidc-client-id", &login.client),
            ("oidc-username-claim", &login.user_claim),
            ("oidc-username-prefix", Self::OIDC_PREFIX),
            ("oidc-groups-claim", &login.groups_claim),
            ("oidc-groups-prefix", Self::OIDC_PREFIX),
        ]
    }
}

impl Design {
    /// Whether a queue is a guest in the namespace, and adds only its scheduler's objects. The
    /// design does not know what else runs there, and lets nobody in who needs a restriction.
    pub(crate) fn is_left_to_owner(&self, name: &str) -> bool {
        self.cluster.has_namespace(name) && !self.has_users()
    }

    /// Whether the bundle may subject all pods of a queue's namespace to the quota. Everybody
    /// shares the built-in namespaces of an existing cluster.
    pub(crate) fn may_limit_namespace(&self, name: &str) -> bool {
        let is_built_in = name == "default" || name.starts_with("kube-");
        if is_built_in && self.cluster.has_namespace(name) {
            return false;
        }

        // Without a scheduler, the queue is nothing but the ResourceQuota.
        !self.is_left_to_owner(name) || self.cluster.scheduler == super::Scheduler::Kube
    }

    /// Whether a namespace exists already or may belong to an add-on, so that the bundle does not
    /// label it for queues.
    pub(crate) fn is_foreign_namespace(&self, name: &str) -> bool {
        self.cluster.has_namespace(name)
            || crate::support::versions::CHARTS.iter().any(|chart| chart.namespace == name)
            || name != "default" && self.addons.iter().any(|addon| addon.namespace() == name)
    }
}

impl super::Design {
    /// Whether a new RKE2 cluster keeps its packaged ingress controller, which runs in
    /// `kube-system`.
    pub(crate) fn keeps_rke2_ingress(&self) -> bool {
        let is_user = |gateway: &super::Gateway| {
            gateway.controller.is_sites() && gateway.namespace.as_deref() == Some("kube-system")
        };
        let is_implied =
            self.gateways.is_empty() && self.cluster.supplier(Component::Ingress).is_owner();
        is_implied || self.gateways.iter().any(is_user)
    }

    /// The gateway whose class selects one of the ingress controllers that RKE2 packages.
    pub(crate) fn rke2_ingress_gateway(&self) -> Option<&super::Gateway> {
        self.gateways
            .iter()
            .find(|gateway| matches!(gateway.class.as_deref(), Some("nginx" | "traefik")))
    }

    /// Whether a pod gets what its `user` and `capabilities` need beyond the level `restricted`.
    pub(crate) fn allows_stated_privileges(&self) -> bool {
        self.cluster.pod_security != PodSecurity::Restricted
    }

    /// OpenShift assigns a user, and refuses the capabilities of root.
    pub(crate) fn allows_root_capabilities(&self) -> bool {
        self.cluster.pod_security != PodSecurity::Restricted
            && !self.cluster.distribution.has(Capability::PodConstraints)
    }

    /// Whether the generated container of a workload gets the capabilities of `baseline`.
    pub(crate) fn gives_baseline_capabilities(&self, workload: &super::Workload) -> bool {
        // The commands that aic writes, for an engine or an acceptance test, need none.
        let is_generated = workload.at.fields.is_empty() || workload.generated_engine().is_some();

        self.adds(Addition::HardenedPods)
            && self.allows_root_capabilities()
            && workload.may_run_as_root()
            && !is_generated
    }
}
