use crate::language::design::devices::Ports;
use crate::language::design::devices::identity::Naming;
use crate::language::design::{Cluster, Component, Distribution, Rdma};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0907",
    severity: Severity::Error,
    summary: "rail ports cannot be selected on the hosts",
    check: Plain(check),
    in_yaml: Unwritable("rail"),
    reads_only_plan: true,
    ..rule!("unidentified-rail")
};

const NO_RAIL: &str =
    "a node whose ports have other names advertises no rail, so RDMA pods stay Pending";

fn check(cx: &Context, report: &mut Report) {
    let cluster = &cx.design.cluster;
    for (_, pool) in cx.pools() {
        let Some(original) = Ports::of(cx.design, pool) else { continue };

        // An existing operator has its own selectors, and other rules report the remaining cases.
        let is_foreign = original.mode.by_network_operator()
            && cluster.supplier(Component::NetworkOperator).is_owner();
        let is_supported = original.distributions().contains(&cluster.distribution);
        if is_foreign || !is_supported || original.fabrics().any(|fabric| !fabric.sound) {
            continue;
        }

        for ports in Ports::each(cx.design, pool).filter(|ports| ports.obstacle().is_none()) {
            let found = unknown_name(cluster, ports).or_else(|| unlike_rails(cx, original, ports));
            report.extend(found);
        }
    }
}

fn unknown_name(cluster: &Cluster, ports: Ports) -> Option<Diagnostic> {
    let mut rails = ports.layout.rails.iter();
    let rail = rails
        .find(|rail| rail.needs_name(ports.mode) && rail.identity.naming == Naming::Unknown)?;
    let system = ports.system();
    let nic = &system.devices[usize::from(rail.port.device)].name;

    let field = if matches!(ports.mode, Rdma::Sriov { .. }) { "address" } else { "interfaces" };
    let command = match (cluster.distribution, field) {
        (Distribution::Talos, _) => "talosctl get links",
        (_, "address") => "lspci -D",
        _ => "ls -d /sys/class/infiniband/*/device/net/*",
    };
    let entries = if rail.plane.is_some() { ", with one entry per plane" } else { "" };
    let (pool, interface) = (&ports.pool.name, &rail.identity.interface);

    // The site can name its ports, or can have done so.
    if cluster.supplier(Component::Kubernetes).is_owner() {
        let names = ports.assumed_names().join("` to `");
        let message = format!("the RDMA ports of pool `{pool}` must be named `{names}`");
        let group = nic.split('[').next().unwrap_or(nic);
        return Some(
            RULE.diagnostic(message)
                .with_severity(Severity::Warning)
                .at(ports.pool.at.field("rdma"), "selects ports by name")
                .why(NO_RAIL)
                .help(format!(
                    "derive a system from `{}` that sets `{field}` on `nic {group}`{entries}, as \
                    `aic explain layer` shows; `{command}` prints the values",
                    system.title
                ))
                .or("rename the ports and allow this rule"),
        );
    }

    let message = format!(
        "pool `{pool}` selects the interface `{interface}`, but the bundle cannot rename ports on \
        `{}`",
        cluster.distribution
    );
    Some(
        RULE.diagnostic(message)
            .at(ports.pool.at.field("rdma"), "selects ports by name")
            .why(NO_RAIL)
            .help(format!(
                "set `{field}` on `nic {nic}` of system `{}`{entries}; `{command}` prints \
                the values",
                system.title
            )),
    )
}

/// All pods of a pool name the same secondary networks. AIC0715 reports other numbers of rails.
fn unlike_rails(cx: &Context, original: Ports, other: Ports) -> Option<Diagnostic> {
    let layouts = [original.layout, other.layout];
    if !other.layout.has_rails_of(original.layout) {
        return None;
    }

    let mut pairs = original.layout.rails.iter().zip(&other.layout.rails);
    let (a, b) = pairs.find(|(a, b)| {
        a.needs_common_name(other.mode)
            && a.identity.naming != Naming::Unknown
            && a.identity.interface != b.identity.interface
    })?;
    let [first, second] =
        [a, b].map(|rail| format!("`{}` on rail {}", rail.identity.interface, rail.index));

    let [a, b] = layouts.map(|layout| &cx.host(layout.hosts[0]).name);
    let message = format!(
        "the hosts of pool `{}` have different rails: `{a}` has {first}, and `{b}` has {second}",
        other.pool.name
    );
    Some(
        RULE.diagnostic(message)
            .at(other.pool.at.field("hosts"), "selects both hosts")
            .why("all pods of a pool request the same rails and attach to the same interfaces")
            .help("create one pool for each kind of host"),
    )
}
