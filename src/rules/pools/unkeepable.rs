use crate::language::design::devices::Ports;
use crate::language::design::{Component, Design, Family, GpuVendor, Kept, Pool, Rdma};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0718",
    severity: Severity::Error,
    summary: "bundle cannot keep what the hosts have",
    check: Plain(check),
    in_yaml: Unwritable("keep"),
    ..rule!("unkeepable")
};

/// Why something cannot be kept, and what to do instead.
type Obstacle = (&'static str, &'static str);

fn check(cx: &Context, report: &mut Report) {
    let design = cx.design;

    // All pools share the cluster's group, whose mistakes are reported once.
    let mut reported = Vec::new();
    let mut refuse = |pool: &Pool, at: Span, subject: &str, (reason, help): Obstacle| {
        if !reported.contains(&(at, reason)) {
            reported.push((at, reason));
            let message = format!("pool `{}` cannot keep {subject}, because {reason}", pool.name);
            report.push(RULE.diagnostic(message).at(at, "kept here").help(help));
        }
    };

    for (_, pool) in cx.pools().filter(|(_, pool)| !pool.hosts.is_empty()) {
        for kept in Kept::ALL {
            if let Some(at) = design.kept_at(pool, kept)
                && let Some(obstacle) = obstacle(design, pool, kept)
            {
                refuse(pool, at, &format!("`{}`", kept.field()), obstacle);
            }
        }
        for (port, at) in design.kept_ports(pool) {
            if let Some(obstacle) = port_obstacle(design, pool, port) {
                refuse(pool, at, &format!("the port `{port}`"), obstacle);
            }
        }
    }
    report.extend(cx.pools().filter_map(|(_, pool)| foreign_release(design, pool)));
}

fn is_installed_from_image(design: &Design) -> bool {
    let is_image = !matches!(design.cluster.os.family(), Family::Ubuntu | Family::Rhel);
    let hosts = design.cluster.supplier(Component::Hosts);
    !hosts.is_owner() && (is_image || hosts.is_distribution())
}

const NEW_IMAGE: Obstacle = (
    "its hosts are installed from an image",
    "remove this entry, or use `existing = [kubernetes]`",
);

fn obstacle(design: &Design, pool: &Pool, kept: Kept) -> Option<Obstacle> {
    match kept {
        Kept::NicFirmware => firmware_obstacle(design, pool),
        _ if is_installed_from_image(design) => Some(NEW_IMAGE),
        Kept::Selinux => None,
        Kept::Toolkit => toolkit_obstacle(design, pool),
        Kept::Kernel => kernel_obstacle(design, pool),
        Kept::Firewall => {
            let has_firewalld = design.os_of(pool).family() == Family::Rhel;
            let installs_cilium = design.installs_cluster() && design.cluster.replaces_kube_proxy();
            (has_firewalld && installs_cilium).then_some((
                "firewalld drops the traffic of Cilium",
                "set `pods { cni = calico }` in the cluster",
            ))
        }
    }
}

fn toolkit_obstacle(design: &Design, pool: &Pool) -> Option<Obstacle> {
    if pool.gpu.is_none() || design.gpu_vendor(pool) != Some(GpuVendor::Nvidia) {
        return None;
    }
    if design.cluster.supplier(Component::GpuOperator).is_owner() {
        return None;
    }

    if !design.cluster.host_gpu_driver {
        return Some((
            "a host's toolkit does not find the operator's driver",
            "install the driver on the hosts, and set `host_gpu_driver = true` in the cluster",
        ));
    }
    design.nvidia_pools().any(|other| !design.keeps(other, Kept::Toolkit)).then_some((
        "the GPU Operator installs its toolkit on all NVIDIA nodes or on none",
        "move `keep { toolkit = true }` to the cluster",
    ))
}

fn firmware_obstacle(design: &Design, pool: &Pool) -> Option<Obstacle> {
    let rdma = pool.rdma.as_ref()?;
    if rdma.write_firmware {
        return Some(("it sets `write_firmware`", "remove one of the two fields"));
    }

    let is_foreign = design.cluster.supplier(Component::NetworkOperator).is_owner();
    (is_foreign && rdma.mode.functions().is_some()).then_some((
        "the existing SR-IOV operator decides whether it writes firmware",
        "ask its owner to set `disablePlugins: [mellanox]`, and remove this entry",
    ))
}

fn kernel_obstacle(design: &Design, pool: &Pool) -> Option<Obstacle> {
    let cluster = &design.cluster;
    let operator_has_driver = design.operator_has_driver(pool);
    let installs_operator = !cluster.supplier(Component::GpuOperator).is_owner();
    if pool.gpu.is_some() && installs_operator && operator_has_driver && !cluster.has_gpu_driver() {
        return Some((
            "the GPU operator loads a driver",
            "install the driver on the hosts, and set `host_gpu_driver = true` in the cluster",
        ));
    }
    if pool.passes_gpus() {
        return Some(("its GPUs are bound to vfio-pci", "remove this entry, or `runtime`"));
    }

    let sets_mode = |ports: Ports| ports.mode.functions().is_some() && ports.has_mode_of_operator();
    if Ports::each(design, pool).any(sets_mode) {
        return Some((
            "the SR-IOV operator adds a kernel argument",
            "use `rdma : shared`, or remove this entry",
        ));
    }

    let has_arguments = !pool.hugepages.is_empty() || !pool.kernel_args.is_empty();
    (has_arguments && design.installs_cluster()).then_some((
        "`hugepages` and `os.kernel_args` are kernel arguments",
        "remove these fields, or this entry",
    ))
}

fn port_obstacle(design: &Design, pool: &Pool, port: &str) -> Option<Obstacle> {
    if is_installed_from_image(design) {
        return Some(NEW_IMAGE);
    }

    for ports in Ports::each(design, pool) {
        if ports.layout.rails.iter().all(|rail| rail.identity.interface != port) {
            continue;
        }
        if !matches!(ports.mode, Rdma::Shared { .. }) {
            return Some((
                "the pool's `rdma` mode reconfigures it, or gives it to pods",
                "use `rdma : shared`, or remove the port from `keep`",
            ));
        }
        if ports.is_lossless_ethernet() && design.installs_cluster() {
            return Some((
                "the bundle sets its PFC and its traffic class",
                "remove the port from `keep`",
            ));
        }
    }
    None
}

fn foreign_release(design: &Design, pool: &Pool) -> Option<Diagnostic> {
    let release = pool.os.filter(|os| *os != design.cluster.os)?;
    let has_packages = matches!(release.family(), Family::Ubuntu | Family::Rhel);
    if has_packages && !is_installed_from_image(design) {
        return None;
    }

    let message = format!("pool `{}` cannot run `{release}` in this cluster", pool.name);
    Some(
        RULE.diagnostic(message)
            .at(pool.at.field("os.release"), "set here")
            .why("only Ubuntu, Debian and RHEL can share a cluster, and a cloud has its own images")
            .help("remove `release`"),
    )
}
