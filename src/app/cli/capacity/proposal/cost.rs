//! The second sheet: the cost, and how far to trust the figures.

use super::html::{self, EXCLUDED, MOST_COLUMNS, Page, badge, options, row};
use super::offer::{Group, Offer};
use crate::plan::topology::materials::Class;
use crate::support::base::escape::markup;
use crate::support::base::names::capitalised;
use crate::support::base::names::{count_of, grouped};

const BASIS: [(&str, &str); 6] = [
    (
        "Rates",
        "The range allows 0.5 to 1.5 times the estimated rate, and is not a confidence interval. \
        Each option’s sheet lists its assumptions.",
    ),
    ("Power", "The total adds the maximum ratings of all hosts and switches. It excludes cooling."),
    (
        "Storage",
        "An estimated capacity allows for redundancy, and for recovery after the loss of a host. \
        The other sizes are those that the design states.",
    ),
    ("Parts", "The counts come from a plan in which every cable has two ports and a length."),
    (
        "Room to grow",
        "The first row counts the GPU hosts that fit before a cable or an address must change. The \
        second counts those for which the racks have units and power. Neither row considers the \
        requirements.",
    ),
    (
        "Failures",
        "A simulation removed each host, switch, cable, rack and power feed, one at a time.",
    ),
];

pub(super) fn section(page: &Page) -> String {
    let subject = if page.prices.is_some() { "Cost, and how" } else { "How" };
    let mut out = format!(
        "<section><header><p>Cluster proposal · {}</p><h1>{subject} far to trust the \
        figures</h1></header>\n",
        page.title
    );
    if page.prices.is_some() {
        out += "<h2>Hardware cost</h2>\n";
        out.extend(page.offers.chunks(MOST_COLUMNS).map(|offers| table(page, offers)));

        let notes = String::from_iter(page.offers.iter().map(missing_prices)) + &page.remarks();
        out.extend((!notes.is_empty()).then(|| format!("<div class=\"note\">{notes}</div>\n")));
        out += &format!("<p>{EXCLUDED}</p>\n");
    }

    out += &questions(page.offers);
    out += "<h2>Basis of the figures</h2><dl>";
    let has_rates = page.offers.iter().any(|offer| !offer.rates.is_empty());
    for (term, text) in BASIS.into_iter().skip(usize::from(!has_rates)) {
        out += &format!("<dt>{term}</dt><dd>{text}</dd>");
    }
    out + "</dl>\n" + &page.footer("Basis")
}

/// A lower bound is never ranked as the smallest.
pub(super) fn ranking(page: &Page) -> String {
    let costs = Vec::from_iter(page.offers.iter().map(|offer| (offer, offer.cost(None))));
    let Some(least) = page.prices.and(costs.iter().map(|(_, cost)| cost.known).min()) else {
        return String::new();
    };

    let cheapest = costs.iter().filter(|(_, cost)| cost.known == least);
    if cheapest.clone().any(|(_, cost)| cost.unpriced > 0) {
        let incomplete = costs.iter().filter(|(_, cost)| cost.unpriced > 0);
        let incomplete = Vec::from_iter(incomplete.map(|(offer, _)| *offer));
        return format!(
            "It is unknown which option costs the least, because prices are missing for {}.",
            options(&incomplete)
        );
    }

    let cheapest = Vec::from_iter(cheapest.map(|(offer, _)| *offer));
    let verb = if cheapest.len() == 1 { "costs" } else { "cost" };
    format!("{} {verb} the least.", capitalised(&options(&cheapest)))
}

fn table(page: &Page, offers: &[Offer]) -> String {
    let mut out = html::table_head(page.currency().trim(), offers).replacen(
        "compared",
        "compared amounts",
        1,
    );
    for group in Group::ALL {
        out += &row(group.title(), offers, |offer| page.cost(offer.cost(Some(group))));
    }
    out += &row("Total", offers, |offer| page.cost(offer.cost(None))).replacen(
        "<tr>",
        "<tr class=\"total\">",
        1,
    );
    out += &row("Parts without a price", offers, |offer| match offer.cost(None).unpriced {
        0 => "none".into(),
        count => html::doubt(&grouped(count as i128)),
    });
    out + "</table>\n"
}

fn missing_prices(offer: &Offer) -> String {
    match offer.cost(None).unpriced {
        0 => String::new(),
        count => format!(
            "<p><b>The total of option {} is a lower bound.</b> Its sheet marks {} without a \
            price.</p>",
            offer.letter(),
            count_of(count, "part")
        ),
    }
}

/// What an option's figures leave open.
pub(super) fn open_points(offer: &Offer) -> Vec<String> {
    let design = &offer.c.design;
    let mut points = Vec::new();
    if offer.rates.iter().any(|rate| rate.tokens.is_ok()) {
        points.push("Ask the vendor for a measured run of your model.".to_owned());
    }
    if design.racks.iter().any(|rack| rack.supply.is_none() || rack.weight.is_none()) {
        points.push(
            "Ask your facility for the rating of the power feeds and the weight limit of the \
            racks. They were not checked for every rack."
                .into(),
        );
    }

    for line in offer.c.topology.materials(design) {
        let has_gpus = line.parts.as_ref().is_some_and(|parts| !parts.gpus.is_empty());
        let basis = match line.power {
            _ if line.class != Class::System || !has_gpus => continue,
            Some((_, "stated")) => continue,
            Some((watts, "planning")) => {
                format!("a planning value of {} for each", html::kilowatts(watts.into()))
            }
            Some((watts, _)) => {
                format!("an estimate of {} for each", html::kilowatts(watts.into()))
            }
            None => "no figure for it".into(),
        };
        let model = markup(&line.model);
        points.push(format!("Ask for the maximum power of {model}. The total has {basis}."));
    }
    points
}

fn questions(offers: &[Offer]) -> String {
    let mut questions = Vec::<(String, Vec<&Offer>)>::new();
    for offer in offers {
        for point in open_points(offer) {
            match questions.iter_mut().find(|(known, _)| *known == point) {
                Some((_, askers)) => askers.push(offer),
                None => questions.push((point, vec![offer])),
            }
        }
    }
    if questions.is_empty() {
        return String::new();
    }

    let mut out = String::from("<h2>Ask before you order</h2>\n<table class=\"questions\">");
    for (question, askers) in questions {
        let badges = Vec::from_iter(askers.iter().map(|offer| badge(offer)));
        let askers = if askers.len() >= offers.len() { "All".into() } else { badges.join(" ") };
        out += &format!("<tr><th>{askers}</th><td>{question}</td></tr>\n");
    }
    out + "</table>\n"
}
