//! What the options must do: their workloads' loads, and the parameters of their requirements.

use super::html::options;
use super::offer::Offer;
use crate::generate::Compilation;
use crate::generate::view::queues::Devices;
use crate::support::base::Rational;
use crate::support::base::escape::markup;
use crate::support::base::names::{count_of, grouped};
use crate::support::base::quantity::decimal;

/// With more workloads, the paragraph would displace the figures.
const MOST_WORKLOADS: usize = 4;

/// A demand that not all options have names those that do.
pub(super) fn paragraph(offers: &[&Offer]) -> String {
    let mut demands = Vec::<(String, Vec<&Offer>)>::new();
    for offer in offers {
        let mut stated = [of_workloads(offer.c), of_parameters(offer.c)].concat();
        if stated.is_empty() {
            stated.extend(requested_gpus(offer.c));
        }

        for demand in stated {
            match demands.iter_mut().find(|(known, _)| *known == demand) {
                Some((_, having)) => having.push(offer),
                None => demands.push((demand, vec![offer])),
            }
        }
    }
    if demands.is_empty() {
        return String::new();
    }

    let mut texts = Vec::new();
    for (demand, having) in demands {
        let is_common = having.len() == offers.len();
        texts.push(if is_common { demand } else { format!("{demand} ({})", options(&having)) });
    }
    format!("<p class=\"demand\"><b>Demand:</b> {}.</p>\n", texts.join("; "))
}

fn of_workloads(c: &Compilation) -> Vec<String> {
    let mut texts = Vec::new();
    for workload in &c.design.workloads {
        let name = markup(&workload.name);
        if let Some(model) = workload.model() {
            let billions = decimal(Rational::new(model.parameters.into(), 1_000_000_000), 2);
            texts.push(format!("<code>{name}</code> trains {billions} billion parameters"));
        }
        if let Some(load) = workload.inference().and_then(|inference| inference.load) {
            texts.push(format!(
                "<code>{name}</code> serves {} at once, each with {} input and {} output tokens",
                count_of(load.requests as usize, "request"),
                grouped(load.input.into()),
                grouped(load.output.into()),
            ));
        }
    }

    if texts.len() > MOST_WORKLOADS {
        let others = texts.drain(MOST_WORKLOADS - 1..).count();
        texts.push(format!("{others} more workloads"));
    }
    texts
}

fn requested_gpus(c: &Compilation) -> Option<String> {
    let mut devices = Devices::default();
    c.design.workloads.ids().into_iter().for_each(|id| devices.add_pods(c, &c.nodes.pods[id]));
    (!devices.is_empty()).then(|| format!("the workloads request {}", devices.text()))
}

fn of_parameters(c: &Compilation) -> Vec<String> {
    let mut texts = Vec::new();
    for (name, value) in c.requirements.iter().flat_map(|requirement| &requirement.parameters) {
        let text = format!("{}: {}", markup(&name.replace('_', " ")), markup(value));
        if !texts.contains(&text) {
            texts.push(text);
        }
    }
    texts
}
