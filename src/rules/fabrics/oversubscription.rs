use crate::language::design::{Fabric, FabricId, ShapeWord, Suggest as _};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, report_all};
use crate::support::base::sheet::Cell;
use crate::support::base::{Diagnostic, Dimension, Quantity, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0503",
    severity: Severity::Error,
    summary: "leaf exceeds the fabric's `oversubscription` limit",
    since: "0.1.0",
    check: Plain(check),
    in_yaml: Unwritable("oversubscription"),
    ..rule!("oversubscription")
};

fn check(cx: &Context, report: &mut Report) {
    report_all(report, cx.fabrics().map(|(id, fabric)| check_fabric(cx, id, fabric)));
}

fn check_fabric(cx: &Context, id: FabricId, fabric: &Fabric) -> Option<Diagnostic> {
    // AIC0515 reports the bandwidth that is lost to spanning tree.
    let real = Some(&cx.topology.fabrics[id]).filter(|plan| plan.blocked_links == 0)?.ratio?;
    let real = Some(Quantity::new(real, Dimension::Ratio))
        .filter(|_| real > fabric.oversubscription.value)?;
    Some(match &cx.topology.fabrics[id].as_built.narrowest {
        Some(leaf) => cabled_ratio_exceeded(fabric, real, leaf),
        None => ratio_exceeded(fabric, real),
    })
}

fn cabled_ratio_exceeded(fabric: &Fabric, real: Quantity, leaf: &Cell) -> Diagnostic {
    let (name, max) = (&leaf.text, fabric.oversubscription);
    RULE.diagnostic(format!(
        "leaf `{name}` is oversubscribed {real} according to the cable list, but the limit is {max}"
    ))
    .at(leaf.at, "first uplink of this leaf")
    .at(fabric.at.field("oversubscription"), "limit set here")
    .help("add any missing uplinks to the cable list")
    .suggest(
        fabric
            .at
            .edit("oversubscription", format!("{}:{}", real.value.numer(), real.value.denom())),
    )
}

fn ratio_exceeded(fabric: &Fabric, real: Quantity) -> Diagnostic {
    RULE.diagnostic(format!(
        "the leaves of fabric `{}` are oversubscribed {real}, but the limit is {}",
        fabric.name, fabric.oversubscription
    ))
    .at(fabric.at.field("oversubscription"), "limit set here")
    .at(fabric.at.field("topology"), "switch counts set here")
    .why("the slowest hop limits the bandwidth of collective operations")
    .help(match fabric.topology.word() {
        ShapeWord::LeafOnly => "increase `inter_leaf`, or remove it so that `aic` calculates it",
        _ => "add spines, or remove the switch counts so that `aic` calculates them",
    })
}
