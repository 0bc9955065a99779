//! The sheet of one option, with its parts.

use super::html::{self, EXCLUDED, KEY, Page, badge, colour};
use super::offer::{Offer, Part, metres};
use super::{cost, demand, money, racks};
use crate::generate::view::fabrics;
use crate::language::lang::requirements::Verdict;
use crate::plan::nodes::placement::Proof;
use crate::plan::simulate::failures::Failure;
use crate::support::base::escape::markup;
use crate::support::base::names::{count_of, grouped};

const LAST_ROWS: usize = 5;

pub(super) fn section(page: &Page, offer: &Offer) -> String {
    let is_alone = page.offers.len() == 1;
    let heading = match is_alone {
        true => page.title.clone(),
        false => format!("{} {}", badge(offer), markup(offer.site)),
    };
    let context = if is_alone { String::new() } else { format!(" · {}", page.title) };
    let mut out = format!(
        "<section id=\"option-{}\" class=\"sheet {}\"><header><p>Cluster proposal{context}</p>\
        <h1>{heading} <span>{}</span></h1></header>\n",
        offer.letter(),
        colour(offer),
        markup(&offer.hardware())
    );

    out += &format!("<p class=\"lead\">{}</p>\n", lead(page, offer));
    out += &demand::paragraph(&[offer]);
    out += &format!("<div class=\"tiles\">{}</div>\n", tiles(page, offer));
    out += &racks::figure(offer.c);
    out += &format!("<div class=\"columns\">{}{}</div>\n", requirements(offer), facts(offer));
    out += &parts(page, offer);
    if is_alone && !page.remarks.is_empty() {
        out += &format!("<div class=\"note\">{}</div>\n", page.remarks());
    }

    let place = if is_alone { String::new() } else { format!("Option {}", offer.letter()) };
    out + KEY + &fine_print(page, offer) + &page.footer(&place)
}

fn lead(page: &Page, offer: &Offer) -> String {
    let (all, met) = (offer.c.requirements.len(), offer.count_requirements(Verdict::Met));
    let mut out = match all {
        0 => "The design asserts no requirement.".to_owned(),
        _ => format!("<b>This design meets {met} of {}.</b>", count_of(all, "requirement")),
    };

    let estimated =
        offer.c.requirements.iter().filter(|it| it.is_estimate && it.verdict == Verdict::Met);
    for (count, text) in [
        (estimated.count(), "Met only by an estimate"),
        (offer.count_requirements(Verdict::Missed), "Not met"),
        (offer.count_requirements(Verdict::NotChecked), "Not checked"),
    ] {
        out.extend((count > 0).then(|| format!(" {text}: {count}.")));
    }
    if offer.c.nodes.proof != Proof::Fits {
        out += &format!(" {}", html::doubt("Its workloads are not known to fit at once."));
    }
    if page.prices.is_some() && offer.cost(None).unpriced > 0 {
        out += " Its cost is a lower bound.";
    }
    out
}

fn tiles(page: &Page, offer: &Offer) -> String {
    let totals = &offer.totals;
    let mut tiles = vec![(
        grouped(totals.gpus as i128),
        format!(
            "GPUs, in {} of {}",
            grouped(totals.gpu_hosts as i128),
            count_of(totals.hosts, "host")
        ),
    )];
    if let Some((rate, Ok(tokens))) = offer.rates.first().map(|rate| (rate, &rate.tokens)) {
        let [low, middle, high] = tokens.map(html::rounded);
        let verb = if rate.is_training { "trained" } else { "served" };
        tiles.push((html::estimate(&middle), format!("tokens/s {verb} (range {low} to {high})")));
    }

    let racks = if totals.racks > 0 {
        format!(", in {}", count_of(totals.racks, "rack"))
    } else {
        String::new()
    };
    tiles.push((html::power(&totals.load), format!("at full load{racks}")));
    if page.prices.is_some() {
        tiles.push((page.cost(offer.cost(None)), format!("{} for the hardware", page.currency())));
    }
    String::from_iter(
        tiles.iter().map(|(value, text)| format!("<p><strong>{value}</strong>{}</p>", text.trim())),
    )
}

fn block(title: &str, rows: &[(String, String)]) -> String {
    if rows.is_empty() {
        return String::new();
    }
    let rows =
        rows.iter().map(|(label, cell)| format!("<tr><th>{label}</th><td>{cell}</td></tr>\n"));
    format!("<h2>{title}</h2><table>{}</table>", String::from_iter(rows))
}

fn requirements(offer: &Offer) -> String {
    let required = offer.c.requirements.iter().map(|it| (markup(&it.label), html::requirement(it)));
    let rates = offer.rates.iter().map(|rate| (html::rate_title(rate), html::rate(rate)));
    let growth = [
        ("Without recabling".into(), html::growth(offer.growth[0])),
        ("Within these racks".into(), html::growth(offer.growth[1])),
    ];
    format!(
        "<div>{}{}{}</div>",
        block("Requirements", &Vec::from_iter(required)),
        block("Rates, in tokens per second", &Vec::from_iter(rates)),
        block("Room to grow, in GPU hosts", &growth)
    )
}

fn facts(offer: &Offer) -> String {
    let mut rows = Vec::new();
    for view in fabrics::all(offer.c) {
        let switches = fabrics::switches(view.plan);
        let parts = [view.technology(), switches].into_iter().filter(|part| !part.is_empty());
        rows.push((markup(&view.fabric.name), markup(&Vec::from_iter(parts).join("; "))));
    }
    rows.push(("Storage capacity".into(), html::storage(offer)));

    let failures = Failure::ALL
        .map(|failure| (format!("Any one {}", failure.noun), html::survives(offer, failure)));
    format!(
        "<div>{}{}</div>",
        block("Networks and storage", &rows),
        block("Survives the loss of", &failures)
    )
}

/// Cables that differ only in their length share a row.
fn parts(page: &Page, offer: &Offer) -> String {
    let mut out = String::from(
        "<h2>Parts</h2><table class=\"parts\"><thead><tr><td></td><td></td><th>Count</th>",
    );
    if page.prices.is_some() {
        out += &format!("<th>Each{0}</th><th>Total{0}</th>", page.currency());
    }
    out += "</tr></thead><tbody>\n";

    let is_alike = |a: &Part, b: &Part| (a.group, &a.name, a.price) == (b.group, &b.name, b.price);
    let rows = Vec::from_iter(offer.parts.chunk_by(is_alike));

    let mut group = None;
    for (index, alike) in rows.iter().enumerate() {
        // A page break must not part the total from the last rows.
        if index == rows.len().saturating_sub(LAST_ROWS) {
            out += "</tbody><tbody class=\"last\">";
        }

        let (part, count) = (&alike[0], alike.iter().map(|part| part.count).sum::<usize>());
        let (class, title) = match group.replace(part.group) == Some(part.group) {
            true => ("", ""),
            false => (" class=\"first\"", part.group.title()),
        };
        let name = markup(&part.name) + &lengths(alike);
        out += &format!(
            "<tr{class}><th>{title}</th><td>{name}</td><td>{}</td>",
            grouped(count as i128)
        );

        match part.price {
            Some(price) => {
                let [each, total] =
                    [price, price * count as i128].map(|amount| money::text(amount, page.decimals));
                out += &format!("<td>{each}</td><td>{total}</td>");
            }
            None if page.prices.is_some() => {
                out += &format!("<td colspan=\"2\">{}</td>", html::doubt("no price"))
            }
            None => {}
        }
        out += "</tr>\n";
    }

    if page.prices.is_some() {
        let total = page.cost(offer.cost(None));
        out += &format!(
            "<tr class=\"total\"><th>Total</th><td></td><td colspan=\"3\">{total}</td></tr>\n"
        );
    }
    out + "</tbody></table>\n"
}

fn lengths(cables: &[Part]) -> String {
    let lengths = cables.iter().map(|cable| cable.centimetres);
    match (lengths.clone().min().unwrap_or(0), lengths.max().unwrap_or(0)) {
        (_, 0) => String::new(),
        (shortest, longest) if shortest == longest => format!(", {}&nbsp;m", metres(longest)),
        (shortest, longest) => format!(", {} to {}&nbsp;m", metres(shortest), metres(longest)),
    }
}

fn fine_print(page: &Page, offer: &Offer) -> String {
    let mut sentences = Vec::new();
    for rate in offer.rates.iter().filter(|rate| rate.tokens.is_ok()).take(4) {
        let assumptions = html::message(&rate.assumptions.join("; "));
        sentences.push(format!("{}: {assumptions}.", html::rate_title(rate)));
    }
    if offer.totals.load.estimated_power().is_some() {
        let known = html::kilowatts(offer.totals.load.power.value);
        sentences.push(format!("The parts with a known rating draw {known}."));
    }
    sentences.extend(cost::open_points(offer));
    sentences.extend(page.prices.map(|_| EXCLUDED.to_owned()));
    format!("<p class=\"fine\">{}</p>\n", sentences.join(" "))
}
