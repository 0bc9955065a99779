//! Settings of a pool that reach no file, because another setting is missing or the hosts belong to
//! somebody else.

use super::{IGNORED_KEEP, IGNORED_POOL_SETTING, omitted};
use crate::language::design::devices::Ports;
use crate::language::design::{Component, Design, Kept, Manager, NumaPolicy, Pool};
use crate::rules::Context;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub(super) fn check(cx: &Context, report: &mut Report) {
    // All pools share the cluster's `keep`, which is reported once.
    let mut reported = Vec::new();

    for (_, pool) in cx.pools().filter(|(_, pool)| !pool.hosts.is_empty()) {
        report.extend(full_cores(pool));
        report.extend(numa_scope(pool));
        report.extend(firmware(cx.design, pool));

        for (field, at) in needless_keeps(cx.design, pool) {
            if !reported.contains(&at) {
                reported.push(at);
                report.extend(needless_keep(field, at));
            }
        }
    }
}

fn full_cores(pool: &Pool) -> Option<Diagnostic> {
    let at = pool.at.set("cpu.full_cores")?;
    if pool.cpu_manager == Manager::Static {
        return None;
    }

    let message = format!("`full_cores` has no effect, because pool `{}` pins no CPUs", pool.name);
    omitted(IGNORED_POOL_SETTING, at, message, "set `manager = static`, or remove the field")
}

fn numa_scope(pool: &Pool) -> Option<Diagnostic> {
    let at = pool.at.set("numa.scope")?;
    if pool.numa_policy != NumaPolicy::None {
        return None;
    }

    let message = format!("`scope` has no effect, because pool `{}` has no NUMA policy", pool.name);
    omitted(IGNORED_POOL_SETTING, at, message, "set `policy`, or remove the field")
}

fn firmware(design: &Design, pool: &Pool) -> Option<Diagnostic> {
    let at = pool.at.set("rdma.write_firmware")?;
    let ports = Ports::of(design, pool)?;
    let has_settings = ports.mode.functions().is_some() || ports.runs_no_pfc_script();
    if has_settings || !ports.may_write_firmware() {
        return None;
    }

    let message = format!(
        "`write_firmware` has no effect, because pool `{}` needs no virtual functions",
        pool.name
    );
    omitted(IGNORED_POOL_SETTING, at, message, "remove the field")
}

/// The entries of `keep` that only a playbook reads. The others also configure operators.
fn needless_keeps(design: &Design, pool: &Pool) -> Vec<(&'static str, Span)> {
    if !design.cluster.supplier(Component::Hosts).is_owner() {
        return Vec::new();
    }

    let mut entries = Vec::new();
    for kept in [Kept::Firewall, Kept::Selinux, Kept::NicFirmware] {
        entries.extend(design.kept_at(pool, kept).map(|at| (kept.field(), at)));
    }

    let is_rail = |name: &str| {
        let mut rails = Ports::each(design, pool).flat_map(|ports| &ports.layout.rails);
        rails.any(|rail| rail.identity.interface == name)
    };
    let ports = design.kept_ports(pool);
    if !ports.iter().any(|(name, _)| is_rail(name)) {
        entries.extend(ports.iter().map(|(_, at)| ("ports", *at)));
    }
    entries
}

/// It is only advice, because the hosts stay as the design asks.
fn needless_keep(field: &str, at: Span) -> Option<Diagnostic> {
    let message = format!("`keep.{field}` has no effect, because the bundle installs no hosts");
    let found = omitted(IGNORED_KEEP, at, message, "remove the field")?;
    Some(found.with_severity(Severity::Advice))
}
