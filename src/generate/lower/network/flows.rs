//! Generates `network/flows.csv`. docs/gateways.md describes its notation.

use std::io::{self, Write};

use crate::generate::Compilation;
use crate::plan::flows::{Flow, Peer};
use crate::support::base::escape::cell;

pub(super) fn table(c: &Compilation, out: &mut dyn Write) -> io::Result<()> {
    let flows = c.flows();
    writeln!(out, "source,destination,ports,reason")?;

    for flow in flows.all().iter().filter(|flow| flow.source != Peer::Callers) {
        write_rows(c, &flow.source.to_string(), flow, out)?;
    }
    for caller in flows.callers() {
        for flow in flows.open_to(caller) {
            write_rows(c, &caller.to_string(), flow, out)?;
        }
    }
    Ok(())
}

fn write_rows(c: &Compilation, source: &str, flow: &Flow, out: &mut dyn Write) -> io::Result<()> {
    let ports = Vec::from_iter(flow.ports.iter().map(ToString::to_string)).join(" ");
    let ports = if ports.is_empty() { "all" } else { &ports };
    let reason = flow.reason.describe(&c.design);

    for destination in &flow.destinations {
        let destination = destination.to_string();
        writeln!(out, "{}", [source, &destination, ports, &reason].map(cell).join(","))?;
    }
    Ok(())
}
