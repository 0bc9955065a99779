use crate::k8s::manifests::Object;
use crate::language::design::{
    Capability, Cluster, Cni, Component, ControlPlane, Distribution, Encapsulation, GpuVendor, Os,
    Pods, Pool, Storage, Word as _,
};
use crate::rules::checks::named_checks;
use crate::rules::{Check::Plain, Context, Rule};
use crate::support::base::version::Version;
use crate::support::base::{Diagnostic, Report, Severity, Span};

mod addresses;
mod clouds;
mod devices;
mod families;
mod gpus;
mod runtimes;

pub static RULE: Rule = Rule {
    code: "AIC1406",
    severity: Severity::Error,
    summary: "distribution, runtime or GPU vendor does not support a setting",
    check: Plain(check),
    checks: CHECKS,
    ..rule!("unsupported-platform-feature")
};

named_checks! {
    FOREIGN_API_GROUP = "foreign-api-group", "an object's kind belongs to another distribution";
    UNSUPPORTED_OS = "unsupported-os", "the distribution does not run this operating system";
    MISSING_BASE_DOMAIN = "missing-base-domain", "OpenShift has no base domain";
    UNSUPPORTED_CNI = "unsupported-cni", "the distribution does not run this CNI plugin";
    UNSUPPORTED_ENCAPSULATION = "unsupported-encapsulation",
        "the CNI plugin lacks this encapsulation";
    UNSUPPORTED_EXTERNAL_ETCD = "unsupported-external-etcd",
        "the distribution has no external etcd";
    UNSUPPORTED_ETCD_QUOTA = "unsupported-etcd-quota", "the distribution has a fixed etcd quota";
    REMOVED_INGRESS = "removed-ingress", "RKE2 no longer offers ingress-nginx alone";
    DISKS_WITHOUT_SHELL = "disks-without-shell", "the hosts cannot run a storage's disk script";
    MISSING_DRIVER_IMAGE = "missing-driver-image",
        "NVIDIA has no driver image for the operating system";
    FEATURE_OF_OTHER_VENDOR = "feature-of-other-vendor", "a GPU feature belongs to another vendor";
    DRA_WITH_PLUGIN_SETTINGS = "dra-with-plugin-settings", "MIG or sharing is combined with DRA";
    UNSUPPORTED_GPUS = "unsupported-gpus",
        "the bundle cannot configure these GPUs on the distribution";
    UNSUPPORTED_RAILS = "unsupported-rails",
        "the bundle cannot configure this RDMA mode for the distribution or the NICs";
    UNSUPPORTED_RUNTIME = "unsupported-runtime", "the distribution does not run this sandbox";
    UNSUPPORTED_IN_SANDBOX = "unsupported-in-sandbox",
        "a sandbox does not support a device or its mode";
    UNSUPPORTED_PASSTHROUGH = "unsupported-passthrough",
        "a host cannot pass its GPUs to a virtual machine";
    UNSUPPORTED_BY_PLUGIN = "unsupported-by-plugin",
        "a provider's device plugin does not support a GPU mode";
    UNSUPPORTED_IPAM = "unsupported-ipam", "an IPAM plugin does not support a rail network";
    UNSUPPORTED_IPV6 = "unsupported-ipv6", "a range must be IPv4";
    MISSING_SYSTEM_POOL = "missing-system-pool", "AKS has no pool without GPUs";
    EXCEEDED_EKS_LIMIT = "exceeded-eks-limit",
        "a Service network or a root volume exceeds a limit of EKS";
    UNSUPPORTED_NODE_GROUP = "unsupported-node-group",
        "a pool needs a node group, or cannot have one";
    RESTRICTED_NODE_LABEL = "restricted-node-label", "a node group cannot set a label";
    UNSUPPORTED_MEMORY_SETTING = "unsupported-memory-setting",
        "a provider's image has no static memory manager or HugePages";
    UNSUPPORTED_RESERVATION = "unsupported-reservation",
        "a provider derives the system reservations";
    EXCEEDED_POD_LIMIT = "exceeded-pod-limit", "`max_pods` exceeds the provider's limit";
}

fn check(cx: &Context, report: &mut Report) {
    FOREIGN_API_GROUP.report(cx.objects().filter_map(|object| check_api_group(cx, object)), report);
    let cluster = &cx.design.cluster;
    if !cluster.sound {
        return;
    }

    check_cluster(cluster, report);
    if let Some(plane) = cx.self_managed_control_plane() {
        UNSUPPORTED_EXTERNAL_ETCD.report(check_external_etcd(cluster, plane), report);
        UNSUPPORTED_ETCD_QUOTA.report(etcd_quota(cluster, plane), report);
    }
    REMOVED_INGRESS.report(removed_ingress(cx), report);
    DISKS_WITHOUT_SHELL.report(disks_by_script(cx).map(|disks| no_shell(cluster, disks)), report);

    gpus::check(cx, report);
    devices::check(cx, report);
    for (_, pool) in cx.pools() {
        MISSING_DRIVER_IMAGE.report(check_driver_image(cx, pool), report);
    }
    runtimes::check(cx, report);
    UNSUPPORTED_IPAM.report(addresses::check(cx), report);
    UNSUPPORTED_IPV6.report(families::check(cx), report);
    clouds::check(cx, report);
}

/// Reports a setting that the distribution does not support.
fn unsupported(
    cluster: &Cluster,
    at: Span,
    role: &str,
    message: impl Into<String>,
    help: impl Into<String>,
) -> Diagnostic {
    RULE.diagnostic(message)
        .at(at, role)
        .at(cluster.at.field("distribution"), cluster.distribution.as_str())
        .help(help)
}

fn check_cluster(cluster: &Cluster, report: &mut Report) {
    UNSUPPORTED_OS.report(os_mismatch(cluster, Os::Talos), report);
    UNSUPPORTED_OS.report(os_mismatch(cluster, Os::Rhcos), report);
    UNSUPPORTED_OS.report(os_on_cloud(cluster), report);
    MISSING_BASE_DOMAIN.report(no_domain(cluster), report);

    let Some(pods) = &cluster.pods else { return };
    for check in [check_aws_cni, check_gke_cni, check_openshift_cni] {
        UNSUPPORTED_CNI.report(check(cluster, pods), report);
    }
    UNSUPPORTED_ENCAPSULATION.report(geneve(cluster, pods), report);
}

/// Checks an OS and a distribution that require each other.
fn os_mismatch(cluster: &Cluster, os: Os) -> Option<Diagnostic> {
    let distribution =
        *Distribution::ALL.iter().find(|distribution| distribution.own_os() == os)?;
    ((cluster.os == os) != (cluster.distribution == distribution)).then(|| {
        let message =
            format!("`os = {os}` and `distribution = {distribution}` must be used together");
        let help = "change `os` or `distribution` so that they match";
        unsupported(cluster, cluster.at.field("os"), cluster.os.as_str(), message, help)
    })
}

/// Source: rancher/rke2, pull request 11156.
fn removed_ingress(cx: &Context) -> Option<Diagnostic> {
    let (design, cluster) = (cx.design, &cx.design.cluster);
    let is_removed = cluster.distribution == Distribution::Rke2 && cluster.minor() >= 37;
    if !is_removed || !design.installs_cluster() || !design.keeps_rke2_ingress() {
        return None;
    }

    let gateway = design
        .rke2_ingress_gateway()
        .filter(|gateway| gateway.class.as_deref() == Some("nginx"))?;
    let message = "RKE2 1.37 and later refuse `ingress-controller: ingress-nginx`";
    let help =
        "use `controller = ingress, class = \"traefik\"`, or a controller that the bundle installs";
    let at = gateway.at.field("controller");
    Some(unsupported(cluster, at, "needs ingress-nginx", message, help))
}

/// Reports an NVIDIA driver that has no image for the operating system.
fn check_driver_image(cx: &Context, pool: &Pool) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    let driver = &pool.gpu.as_ref()?.driver;
    let is_provided =
        cluster.has_gpu_driver() || cluster.supplier(Component::GpuOperator).is_owner();
    if is_provided || cx.design.gpu_vendor(pool) != Some(GpuVendor::Nvidia) {
        return None;
    }

    let os = cx.design.os_of(pool);
    os.image_suffix()?;
    let Some(oldest) = os.oldest_nvidia_branch() else {
        // It is only a warning, because a mirror can hold an image that the user has built.
        return Some(
            RULE.diagnostic(format!("NVIDIA has no driver image for `{os}`"))
                .with_severity(Severity::Warning)
                .at(pool.at.set("os.release").unwrap_or(cluster.at.field("os")), "set here")
                .at(pool.at.head, "needs the driver")
                .help(
                    "install the driver on the hosts, and set `host_gpu_driver = true` in \
                the cluster",
                ),
        );
    };
    if Version::parse(driver)?.major() >= oldest {
        return None;
    }

    let message = format!("NVIDIA has no image of driver {driver} for `{os}`");
    Some(RULE.diagnostic_at(pool.at.field("gpu.driver"), message).help(format!(
        "set `driver = \"{oldest}\"`, or install the driver on the hosts and set \
        `host_gpu_driver = true` in the cluster"
    )))
}

fn os_on_cloud(cluster: &Cluster) -> Option<Diagnostic> {
    if !cluster.supplier(Component::Hosts).is_distribution() {
        return None;
    }

    let at = cluster.at.set("os")?;
    let message = format!(
        "`os` cannot be set on `{}`, because nodes run the provider's image",
        cluster.distribution
    );
    Some(unsupported(cluster, at, cluster.os.as_str(), message, "remove `os`"))
}

fn no_domain(cluster: &Cluster) -> Option<Diagnostic> {
    let message = "OpenShift requires a base `domain` for its API and application hostnames";
    let help = "set your DNS domain, such as `domain = \"example.com\"`";
    let is_installed = cluster.distribution.has(Capability::OwnInstaller)
        && cluster.supplier(Component::Kubernetes).is_bundle();
    (is_installed && cluster.at.set("domain").is_none())
        .then(|| unsupported(cluster, cluster.at.head, "`domain` is not set", message, help))
}

fn unsupported_cni(cluster: &Cluster, role: &str, message: String, help: &str) -> Diagnostic {
    unsupported(cluster, cluster.at.field("pods.cni"), role, message, help)
}

fn check_aws_cni(cluster: &Cluster, pods: &Pods) -> Option<Diagnostic> {
    let other = cluster.distribution;
    (pods.cni == Cni::AwsVpc && !other.packages(Cni::AwsVpc)).then(|| {
        let message = format!("the AWS VPC CNI requires `eks`, but the distribution is `{other}`");
        unsupported_cni(cluster, "AWS VPC CNI", message, "set `cni = cilium`")
    })
}

fn check_gke_cni(cluster: &Cluster, pods: &Pods) -> Option<Diagnostic> {
    let (message, help) = match (pods.cni, cluster.distribution) {
        (Cni::Gke, distribution) if distribution.packages(Cni::Gke) => return None,
        (other, distribution) if distribution.packages(Cni::Gke) => (
            format!("GKE supports only its built-in CNI, but `cni` is `{other}`"),
            "set `cni = gke`",
        ),
        (Cni::Gke, other) => (
            format!("the GKE CNI requires `gke`, but the distribution is `{other}`"),
            "set `cni = cilium`",
        ),
        _ => return None,
    };
    Some(unsupported_cni(cluster, pods.cni.as_str(), message, help))
}

fn check_openshift_cni(cluster: &Cluster, pods: &Pods) -> Option<Diagnostic> {
    let (message, help) = match (pods.cni, cluster.distribution) {
        (Cni::None | Cni::Gke, _) => return None,
        (Cni::OvnKubernetes, distribution) if distribution.packages(Cni::OvnKubernetes) => {
            return None;
        }
        (other, distribution) if distribution.packages(Cni::OvnKubernetes) => (
            format!("OpenShift is installed with OVN-Kubernetes, but `cni` is `{other}`"),
            "set `cni = ovn_kubernetes`",
        ),
        (Cni::OvnKubernetes, other) => (
            format!("OVN-Kubernetes requires `openshift`, but the distribution is `{other}`"),
            "set `cni = cilium`",
        ),
        _ => return None,
    };
    Some(unsupported_cni(cluster, pods.cni.as_str(), message, help))
}

fn geneve(cluster: &Cluster, pods: &Pods) -> Option<Diagnostic> {
    let at = cluster.at.field("pods.encapsulation");
    let message = "Calico supports VXLAN and IP-in-IP, but not Geneve";
    let help = "set `encapsulation = vxlan` or `cni = cilium`";
    (pods.cni == Cni::Calico && pods.encapsulation == Encapsulation::Geneve)
        .then(|| unsupported(cluster, at, "Geneve", message, help))
}

fn check_external_etcd(cluster: &Cluster, plane: &ControlPlane) -> Option<Diagnostic> {
    let distribution = cluster.distribution;
    (plane.has_etcd_elsewhere() && !distribution.has(Capability::ExternalEtcd)).then(|| {
        let at = plane.at.field("etcd.hosts");
        let message = format!("distribution `{distribution}` does not support external etcd");
        let role = "differs from the control plane hosts";
        unsupported(cluster, at, role, message, "remove `hosts` from `etcd`")
    })
}

fn etcd_quota(cluster: &Cluster, plane: &ControlPlane) -> Option<Diagnostic> {
    const OPENSHIFT_QUOTA: i128 = 8 << 30;
    let (at, quota) = (plane.at.field("etcd.quota"), plane.etcd_quota);
    (cluster.distribution.has(Capability::OwnInstaller) && quota.whole() != OPENSHIFT_QUOTA).then(
        || {
            let message =
                format!("the etcd quota is {quota}, but OpenShift uses a fixed quota of 8GiB");
            unsupported(cluster, at, "set here", message, "remove `quota`")
        },
    )
}

/// The storages that need a disk discovery script, if the hosts have no shell to run it.
fn disks_by_script<'a>(cx: &Context<'a>) -> impl Iterator<Item = &'a Storage> {
    let no_shell = cx.design.cluster.distribution.has(Capability::ImmutableHosts);
    let storages = cx.storages().map(|(_, storage)| storage);
    storages.filter(move |storage| no_shell && storage.on_disks().is_some())
}

fn no_shell(cluster: &Cluster, storage: &Storage) -> Diagnostic {
    RULE.diagnostic(format!(
        "storage `{}` needs a script to identify disks on each host, but Talos cannot run scripts",
        storage.name
    ))
    .at(storage.at.head, "uses host disks")
    .at(cluster.at.field("distribution"), "no shell")
    .help(
        "install the storage yourself and declare it as `external { class = …, access = \
    […] }`, or choose a different distribution",
    )
}

/// Hive and the SR-IOV operator use `openshift.io` groups on all distributions.
fn check_api_group(cx: &Context, object: &Object) -> Option<Diagnostic> {
    let (distribution, group) = (cx.design.cluster.distribution, object.group());
    let provides =
        |d: &&Distribution| d.profile().api_groups.iter().any(|end| group.ends_with(end));
    let is_available =
        provides(&&distribution) || group.starts_with("sriov") || group.starts_with("hive");
    if is_available {
        return None;
    }

    let owner = Distribution::ALL.iter().find(provides)?;
    Some(
        RULE.diagnostic_at(
            object.root.span_at("apiVersion"),
            format!(
                "{object} is available only on `{owner}`, but the distribution is \
                `{distribution}`"
            ),
        )
        .help("use the equivalent standard Kubernetes kind"),
    )
}
