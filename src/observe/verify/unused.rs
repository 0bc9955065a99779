//! Names the evidence that no check has used, because the design has nothing to compare it with.

use std::collections::{BTreeMap, BTreeSet};

use super::{Subject, Verifier};
use crate::observe::evidence::facts::{Fact, Value};
use crate::support::base::Diagnostic;
use crate::support::base::names::some_of;

/// What a fact is called, and the checks that can use it.
fn checks_of(value: &Value) -> Option<(&'static str, &'static [Subject])> {
    use Subject::*;

    Some(match value {
        Value::Port(_) => ("port states", &[HostPorts]),
        Value::Interfaces(_) => ("addresses", &[Addresses]),
        Value::Routes(_) => ("routes", &[Routes]),
        Value::Link(_) => ("links", &[Cables]),
        Value::PortErrors { .. } => ("error counters", &[PortErrors]),
        Value::Rdma { .. } => ("RDMA results", &[RdmaBandwidth, OtherRdmaLogs]),
        Value::Matrix(_) => ("topology matrices", &[GpuToNicPaths, NvLinks]),
        Value::Diagnostics { .. } => ("diagnostics", &[GpuDiagnostics]),
        Value::Disk(_) => {
            ("fio results", &[EtcdLatency, LocalDisks, VolumeThroughput, Checkpoints])
        }
        _ => return None,
    })
}

fn is_used(v: &Verifier, fact: &Fact, subjects: &[Subject]) -> bool {
    let is_about_ports = matches!(fact.value, Value::Port(_) | Value::Rdma { .. });
    let host = v.identity.host_of(fact);
    if is_about_ports && host.is_some_and(|host| v.identity.ports_of(host).next().is_none()) {
        return false;
    }

    let mut rows = subjects.iter().filter_map(|subject| v.coverage.get(subject));
    rows.any(|row| row.passed + row.failed > 0)
}

/// Must run after all other diagnostics, whose files need no second one.
pub(super) fn report(v: &mut Verifier) {
    let labels = v.out.diagnostics.iter().flat_map(|diagnostic| &diagnostic.labels);
    let mentioned = BTreeSet::from_iter(labels.map(|label| label.span.file));

    let mut unused = BTreeMap::new();
    for fact in v.facts().filter(|fact| !mentioned.contains(&fact.at.file)) {
        if let Some((noun, subjects)) = checks_of(&fact.value)
            && !is_used(v, fact, subjects)
        {
            let (_, files) = unused.entry(noun).or_insert((fact, BTreeSet::new()));
            files.insert(v.c.sources.get(fact.at.file).name.clone());
        }
    }

    for (noun, (first, files)) in unused {
        let message = format!("no check used the {noun} in {}", some_of(&Vec::from_iter(files)));
        let help = format!("{}, or leave out the output", missing_part(&first.value));
        v.report(Diagnostic::advice("AIC2001", message).at(first.at, "here").help(help), []);
    }
}

/// An imported design declares its NICs, but only the ports of a fabric are compared.
fn missing_part(value: &Value) -> &'static str {
    match value {
        Value::Diagnostics { .. } | Value::Disk(_) => "declare this hardware in the design",
        Value::Interfaces(_) | Value::Routes(_) => "declare the hosts' networks in the design",
        _ => "attach the hosts' NICs to a fabric in the design",
    }
}
