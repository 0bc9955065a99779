//! The first sheet, which has all options side by side.

use super::html::{self, KEY, MOST_COLUMNS, Page, badge, colour, options, row};
use super::offer::{Group, Offer, Rate};
use crate::generate::view::power::{Basis, Power};
use crate::language::lang::requirements::{Requirement, Verdict};
use crate::plan::simulate::failures::Failure;
use crate::support::base::escape::markup;
use crate::support::base::names::capitalised;
use crate::support::base::names::{count_of, grouped};
use crate::support::base::quantity::to_f64;

pub(super) fn section(page: &Page) -> String {
    let mut out = format!(
        "<section><header><p>Cluster proposal · Comparison of {}</p><h1>{}</h1></header>\n",
        count_of(page.offers.len(), "option"),
        page.title
    );

    let summary = [about_requirements(page.offers), super::cost::ranking(page)].join(" ");
    if !summary.trim().is_empty() {
        out += &format!("<p class=\"summary\">{}</p>\n", summary.trim());
    }
    out += &super::demand::paragraph(&Vec::from_iter(page.offers));
    out += &format!("<div class=\"charts\">{}</div>\n", charts(page));
    out.extend(page.offers.chunks(MOST_COLUMNS).map(|offers| table(page, offers)));
    out + KEY + &page.footer("Comparison")
}

fn about_requirements(offers: &[Offer]) -> String {
    let having =
        |test: &dyn Fn(&Offer) -> bool| Vec::from_iter(offers.iter().filter(|it| test(it)));
    let with_any = having(&|offer| !offer.c.requirements.is_empty());
    if with_any.is_empty() {
        return String::new();
    }

    let mut meeting = with_any;
    meeting.retain(|offer| offer.count_requirements(Verdict::Met) == offer.c.requirements.len());
    let mut out = match meeting.len() {
        0 => "<b>No option is known to meet all its requirements.</b>".to_owned(),
        all if all == offers.len() => "<b>Every option meets all its requirements.</b>".into(),
        1 => format!("<b>Only {} meets all its requirements.</b>", options(&meeting)),
        _ => format!("<b>{} meet all their requirements.</b>", capitalised(&options(&meeting))),
    };
    if meeting.iter().any(|offer| offer.c.requirements.iter().any(|it| it.is_estimate)) {
        out += " That rests on estimates, and is no guarantee.";
    }

    for offer in having(&|offer| offer.count_requirements(Verdict::Missed) > 0) {
        let count = count_of(offer.count_requirements(Verdict::Missed), "requirement");
        out += &format!(" Option {} misses {count}.", offer.letter());
    }
    let open = having(&|offer| offer.count_requirements(Verdict::NotChecked) > 0);
    if !open.is_empty() {
        out += &format!(" Not every requirement of {} could be checked.", options(&open));
    }
    out
}

/// A bar from zero. An estimate is hatched, and has a dot if it has a range.
struct Bar {
    text: String,
    span: [f64; 2],
    dot: Option<f64>,
    is_exact: bool,
}

fn chart(title: &str, offers: &[Offer], bar: impl Fn(&Offer) -> Option<Bar>) -> String {
    let bars = Vec::from_iter(offers.iter().map(bar));
    let scale = bars.iter().flatten().map(|bar| bar.span[1]).fold(0.0, f64::max);
    if scale <= 0.0 {
        return String::new();
    }

    let percent = |value: f64| format!("{:.1}%", 100.0 * value / scale);
    let mut out = format!("<figure><figcaption>{title}</figcaption>");
    for (offer, bar) in offers.iter().zip(&bars) {
        let text = bar.as_ref().map_or("–", |bar| &bar.text);
        out += &format!(
            "<div class=\"{}\"><p>{}<em>{}</em><span>{text}</span></p><div class=\"track\">",
            colour(offer),
            badge(offer),
            markup(offer.site)
        );
        if let Some(Bar { span: [start, end], dot, is_exact, .. }) = bar {
            let class = if *is_exact { "bar" } else { "bar hatched" };
            let (left, width) = (percent(*start), percent(end - start));
            out += &format!("<span class=\"{class}\" style=\"left:{left};width:{width}\"></span>");
            out.extend(dot.map(|dot| {
                format!("<span class=\"bar dot\" style=\"left:{}\"></span>", percent(dot))
            }));
        }
        out += "</div></div>";
    }
    out + "</figure>"
}

fn rate_of<'a>(offer: &'a Offer, like: &Rate) -> Option<&'a Rate> {
    offer
        .rates
        .iter()
        .find(|rate| rate.workload == like.workload && rate.is_training == like.is_training)
}

fn charts(page: &Page) -> String {
    let mut out = String::new();
    if let Some(first) = page.offers.iter().flat_map(|offer| &offer.rates).next() {
        let title = format!("<b>{}</b> tokens/s, with the range", html::rate_title(first));
        out += &chart(&title, page.offers, |offer| {
            let [low, middle, high] = rate_of(offer, first)?.tokens.clone().ok()?;
            let text = html::estimate(&html::rounded(middle));
            Some(Bar { text, span: [low, high], dot: Some(middle), is_exact: false })
        });
    }

    out += &chart("<b>Power</b> at full load", page.offers, |offer| {
        let load = &offer.totals.load;
        let Power { watts, basis } = Power::of(load);
        Some(Bar {
            text: html::power(load),
            span: [0.0, to_f64(watts)],
            dot: None,
            is_exact: basis == Basis::Rated,
        })
    });
    if page.prices.is_some() {
        out += &chart(&format!("<b>Hardware cost</b>{}", page.currency()), page.offers, |offer| {
            let cost = offer.cost(None);
            let span = [0.0, to_f64(cost.known)];
            Some(Bar { text: page.cost(cost), span, dot: None, is_exact: cost.unpriced == 0 })
        });
    }
    out
}

/// Requirements with the same label are the same in all options. A repeated label counts on.
fn labelled<'a>(offer: &'a Offer) -> Vec<((&'a str, usize), &'a Requirement)> {
    let all = &offer.c.requirements;
    let key = |index: usize| {
        let label = all[index].label.as_str();
        (label, all[..index].iter().filter(|earlier| earlier.label == label).count())
    };
    (0..all.len()).map(|index| (key(index), &all[index])).collect()
}

fn table(page: &Page, offers: &[Offer]) -> String {
    let heading = |title: &str| {
        format!("<tr class=\"group\"><th colspan=\"{}\">{title}</th></tr>\n", offers.len() + 1)
    };
    let mut out = html::table_head("", offers);

    let mut keys = Vec::new();
    for (key, _) in offers.iter().flat_map(labelled) {
        keys.extend((!keys.contains(&key)).then_some(key));
    }
    out.extend((!keys.is_empty()).then(|| heading("Requirements")));
    for key in keys {
        out += &row(&markup(key.0), offers, |offer| {
            let found = labelled(offer).into_iter().find(|(other, _)| *other == key);
            found.map_or("not required".into(), |(_, requirement)| html::requirement(requirement))
        });
    }

    let mut rates = Vec::<&Rate>::new();
    for rate in offers.iter().flat_map(|offer| &offer.rates) {
        let is_new = rates.iter().all(|known| html::rate_title(known) != html::rate_title(rate));
        rates.extend(is_new.then_some(rate));
    }
    out.extend((!rates.is_empty()).then(|| heading("Rates, in tokens per second")));
    for rate in rates {
        let cell = |offer: &Offer| rate_of(offer, rate).map_or("–".into(), html::rate);
        out += &row(&html::rate_title(rate), offers, cell);
    }

    out += &heading("Hardware");
    out += &hardware(page, offers);
    out += &heading("Room to grow, in GPU hosts");
    out += &row("Without recabling", offers, |offer| html::growth(offer.growth[0]));
    out += &row("Within these racks", offers, |offer| html::growth(offer.growth[1]));
    out += &heading("Survives the loss of");
    for failure in Failure::ALL {
        let label = format!("Any one {}", failure.noun);
        out += &row(&label, offers, |offer| html::survives(offer, failure));
    }
    out + "</table>\n"
}

fn hardware(page: &Page, offers: &[Offer]) -> String {
    let counted = |label: &str, count: &dyn Fn(&Offer) -> usize| {
        let most = page.offers.iter().map(count).max().unwrap_or(0).max(1);
        row(label, offers, |offer| {
            format!(
                "<div class=\"count\"><b>{}</b><div class=\"track\"><span class=\"bar\" \
                style=\"width:{}%\"></span></div></div>",
                grouped(count(offer) as i128),
                100 * count(offer) / most
            )
        })
    };

    [
        counted("GPUs", &|offer| offer.totals.gpus),
        counted("GPU hosts", &|offer| offer.totals.gpu_hosts),
        counted("All hosts", &|offer| offer.totals.hosts),
        counted("Racks", &|offer| offer.totals.racks),
        counted("Switches", &|offer| offer.totals.switches),
        counted("Cables", &|offer| offer.count(Group::Cables)),
        counted("Transceivers", &|offer| offer.count(Group::Transceivers)),
        row("Power at full load", offers, |offer| html::power(&offer.totals.load)),
        row("Storage", offers, html::storage),
    ]
    .concat()
}
