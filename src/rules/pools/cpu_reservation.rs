use std::collections::BTreeSet;

use crate::language::design::{Host, Manager, Pool, PoolRole, Suggest as _};
use crate::plan::simulate::topology_manager::reserved_cores;
use crate::plan::topology::host::cpus;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, cores, manifests, report_all};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0701",
    severity: Severity::Error,
    summary: "reserved_cores is zero with the static CPU manager, or does not fit a host",
    check: Plain(check),
    in_yaml: By(&manifests::bundle_config_conflict::RULE),
    opposite: Yes,
    ..rule!("cpu-reservation")
};

fn check(cx: &Context, report: &mut Report) {
    for (_, pool) in cx.pools() {
        let diagnostics = [
            pins_all(pool).then(|| nothing_reserved(pool)),
            over_reserved(cx, pool).or_else(|| split_core(cx, pool)),
        ];
        report_all(report, diagnostics);
    }
}

fn pins_all(pool: &Pool) -> bool {
    pool.cpu_manager == Manager::Static && pool.reserved_cores <= 0
}

fn nothing_reserved(pool: &Pool) -> Diagnostic {
    RULE.diagnostic(format!(
        "pool `{}` uses the static CPU manager but reserves no cores for the system",
        pool.name
    ))
    .at(pool.at.field("cpu.reserved_cores"), "nothing reserved")
    .at(pool.at.field("cpu.manager"), "pins whole cores")
    .why(
        "the kubelet does not start: the static policy requires a CPU reservation greater than \
            zero",
    )
    .suggest(pool.at.edit("cpu.reserved_cores", 8))
}

fn over_reserved(cx: &Context, pool: &Pool) -> Option<Diagnostic> {
    cx.on_any_host(pool, |host| reserves_all(pool, host).then(|| nothing_left(pool, host)))
}

fn reserves_all(pool: &Pool, host: &Host) -> bool {
    host.system.threads() > 0 && pool.reserved_cores >= cores(host)
}

fn nothing_left(pool: &Pool, host: &Host) -> Diagnostic {
    let (cores, at) = (cores(host), pool.at.field("cpu.reserved_cores"));
    let help = match pool.role {
        _ if cores == 1 => "use hosts with at least 2 cores".into(),
        PoolRole::Declared => {
            format!("set `cpu {{ reserved_cores = {} }}` or less", (cores / 4).max(1))
        }
        // The other pools have no declaration in which to set the field.
        _ => format!("use hosts with more than {}", count_of(pool.reserved_cores as usize, "core")),
    };

    let cores = count_of(cores as usize, "core");
    RULE.diagnostic(format!(
        "pool `{}` reserves {} of {cores}, which leaves none for pods",
        pool.name, pool.reserved_cores
    ))
    .at(at, format!("system `{}` has {cores}", host.system.title))
    .help(help)
}

/// The hosts of a pool share one list of reserved CPUs, which is that of the first host.
fn split_core(cx: &Context, pool: &Pool) -> Option<Diagnostic> {
    if pool.cpu_manager != Manager::Static {
        return None;
    }

    let first = cx.first_host(pool)?;
    let ranges = reserved_cores(&first.system, pool.reserved_cores).into_iter();
    let reserved = cpus::threads_of(&first.system, ranges.flat_map(|(from, to)| from..=to));

    let mut systems = BTreeSet::from([first.system.id]);
    let mut hosts = pool.hosts.iter().map(|id| cx.host(*id));
    let other =
        hosts.find(|host| systems.insert(host.system.id) && !are_whole_cores(&reserved, host))?;

    let message = format!(
        "pool `{}` reserves the CPUs {}, which are not whole cores of host `{}`",
        pool.name,
        cpus::list(&reserved),
        other.name
    );
    let diagnostic = RULE
        .diagnostic(message)
        .at(pool.at.field("cpu.manager"), "reserves the same CPU numbers on every host")
        .help("create one pool for each CPU model and socket count")
        .why("the preflight check refuses a reserved CPU that shares a core with pods");
    Some(diagnostic)
}

fn are_whole_cores(threads: &BTreeSet<i64>, host: &Host) -> bool {
    let all = (0..cores(host))
        .take(cpus::MAX_THREADS)
        .map(|core| cpus::threads_of(&host.system, core..=core));
    let covered: usize = all.filter(|core| core.is_subset(threads)).map(|core| core.len()).sum();
    covered == threads.len()
}
