//! The part of AIC1022 that checks a workload's `resources` and `limits`.

use super::invalid_container_field::RULE;
use crate::language::design::{Manager, Pool, Suggest as _, Workload};
use crate::plan::nodes::resources::is_extended;
use crate::support::base::{Diagnostic, Report, Severity};

pub(super) fn check(workload: &Workload, pool: &Pool, report: &mut Report) {
    for (name, amount) in &workload.resources {
        let (problem, help) = if !is_extended(name) {
            ("cannot be in `resources`", "use `cpu`, `memory`, `ephemeral`, `hugepages` or `gpus`")
        } else if amount.whole() <= 0 {
            ("needs a positive amount", "remove the entry, or request at least 1")
        } else {
            continue;
        };
        let diagnostic = RULE.diagnostic(format!("`{name}` {problem}"));
        report.push(diagnostic.at(workload.at.field("resources"), "requested here").help(help));
    }

    if workload.limits.is_some() {
        let parts = workload.parts();
        report.extend(parts.iter().find_map(|part| too_low(part).or_else(|| unpinned(part, pool))));
    }
}

fn too_low(part: &Workload) -> Option<Diagnostic> {
    let limits = part.limits.as_ref()?;
    let (millicores, memory) = part.stated_requests();
    let (field, request) = if limits.cpu.is_some_and(|limit| limit < millicores) {
        ("cpu", format!("{millicores}m"))
    } else if limits.memory.is_some_and(|limit| limit.value < memory.value) {
        ("memory", format!("{memory}, with any host memory that its GPU uses"))
    } else {
        return None;
    };

    Some(
        RULE.diagnostic(format!(
            "the `{field}` limit of workload `{}` is below its request",
            part.name
        ))
        .at(part.at.field(&format!("limits.{field}")), "the limit")
        .at(part.at.field(field), format!("the pod requests {request}"))
        .help(format!("raise the limit, or lower `{field}`")),
    )
}

fn unpinned(part: &Workload, pool: &Pool) -> Option<Diagnostic> {
    if pool.cpu_manager != Manager::Static || !part.can_burst() {
        return None;
    }

    Some(
        RULE.diagnostic(format!("workload `{}` gets no pinned CPUs", part.name))
            .with_severity(Severity::Warning)
            .at(part.at.field("limits"), "above the requests")
            .at(pool.at.field("cpu.manager"), "pins only pods whose limits equal their requests")
            .suggest(part.at.removal("limits")),
    )
}
