//! The pieces that all sheets of a proposal share. Every function returns escaped HTML.

use super::money;
use super::offer::{Cost, Offer, Rate};
use super::prices::PriceList;
use crate::app::cli::capacity::growth::Growth;
use crate::generate::view::power::{Basis, Power};
use crate::generate::view::stores::{self, size_text};
use crate::language::lang::requirements::{Requirement, Verdict};
use crate::plan::simulate::failures::{Dependencies, Failure};
use crate::plan::topology::racks::Load;
use crate::support::base::Rational;
use crate::support::base::escape::markup;
use crate::support::base::names::{grouped, list_of};
use crate::support::base::quantity::decimal;

/// More options than this do not fit side by side on a sheet.
pub(super) const MOST_COLUMNS: usize = 6;

pub(super) const EXCLUDED: &str = "No total includes undeclared PDUs, power cords, rails, cooling, \
    patch panels, external storage, spare parts, licenses, support, installation or electricity.";

pub(super) const KEY: &str = "<p class=\"key\"><span><span class=\"mark met\">✓</span> met</span>\
    <span><span class=\"mark likely\">✓</span> met by an estimate</span>\
    <span><span class=\"mark missed\">✕</span> not met</span>\
    <span><span class=\"mark open\">?</span> not checked</span>\
    <span><i>≈&nbsp;estimate</i></span></p>\n";

pub(super) struct Page<'a> {
    pub title: String,
    pub offers: &'a [Offer<'a>],
    pub prices: Option<&'a PriceList>,
    /// About the price list, as plain text.
    pub remarks: Vec<String>,
    /// The decimals of every amount of money.
    pub decimals: usize,
}

impl Page<'_> {
    pub fn footer(&self, place: &str) -> String {
        let prices =
            self.prices.map(|list| format!(" The prices are from {}.", markup(&list.name)));
        format!(
            "<footer><span>Calculated by aic {}. Nothing was measured.{}</span><span>{place}</span>\
            </footer></section>\n",
            env!("CARGO_PKG_VERSION"),
            prices.unwrap_or_default()
        )
    }

    /// The currency after a space, if the list names one.
    pub fn currency(&self) -> String {
        let named = self.prices.filter(|list| !list.currency.is_empty());
        named.map_or(String::new(), |list| format!(" {}", markup(&list.currency)))
    }

    pub fn cost(&self, cost: Cost) -> String {
        let amount = money::text(cost.known, self.decimals);
        if cost.unpriced > 0 { doubt(&format!("at least {amount}")) } else { amount }
    }

    pub fn remarks(&self) -> String {
        String::from_iter(self.remarks.iter().map(|text| format!("<p>{}.</p>", markup(text))))
    }
}

pub(super) fn colour(offer: &Offer) -> String {
    format!("c{}", offer.index % MOST_COLUMNS)
}

pub(super) fn badge(offer: &Offer) -> String {
    format!("<b class=\"badge {}\">{}</b>", colour(offer), offer.letter())
}

/// Such as `options A and B`.
pub(super) fn options(offers: &[&Offer]) -> String {
    let noun = if offers.len() == 1 { "option" } else { "options" };
    format!("{noun} {}", list_of(&Vec::from_iter(offers.iter().map(|offer| offer.letter())), "and"))
}

pub(super) fn table_head(corner: &str, offers: &[Offer]) -> String {
    let class = if offers.len() > 3 { "compared narrow" } else { "compared" };
    let mut out = format!("<table class=\"{class}\"><thead><tr><th>{corner}</th>");
    for offer in offers {
        out += &format!(
            "<th class=\"{}\"><a href=\"#option-{}\">{} {}</a><small>{}</small></th>",
            colour(offer),
            offer.letter(),
            badge(offer),
            markup(offer.site),
            markup(&offer.hardware())
        );
    }
    out + "</tr></thead>\n"
}

pub(super) fn row(label: &str, offers: &[Offer], cell: impl Fn(&Offer) -> String) -> String {
    let cell = |offer| format!("<td class=\"{}\">{}</td>", colour(offer), cell(offer));
    format!("<tr><th>{label}</th>{}</tr>\n", String::from_iter(offers.iter().map(cell)))
}

pub(super) fn estimate(text: &str) -> String {
    format!("<i>≈&nbsp;{text}</i>")
}

pub(super) fn doubt(text: &str) -> String {
    format!("<b class=\"doubt\">{text}</b>")
}

/// Turns the quotes of a message into code.
pub(super) fn message(text: &str) -> String {
    let mut out = String::new();
    for (index, part) in markup(text).split('`').enumerate() {
        out += &if index % 2 == 0 { part.to_owned() } else { format!("<code>{part}</code>") };
    }
    out
}

pub(super) fn requirement(requirement: &Requirement) -> String {
    let mut value = requirement.value.as_deref().map(markup);
    if requirement.is_estimate {
        value = value.map(|value| estimate(&value));
    }

    let text = match (requirement.verdict, value) {
        (Verdict::Met, value) => {
            let class = if requirement.is_estimate { "likely" } else { "met" };
            format!("<span class=\"mark {class}\">✓</span> {}", value.unwrap_or("Yes".into()))
        }
        (Verdict::Missed, value) => format!(
            "<span class=\"mark missed\">✕</span> <b class=\"miss\">Not met{}</b>",
            value.map(|value| format!(": {value}")).unwrap_or_default()
        ),
        (Verdict::NotChecked, _) => {
            format!("<span class=\"mark open\">?</span> {}", doubt("Not checked"))
        }
    };
    let limit = requirement.limit.as_ref().map(|limit| format!("<small>{}</small>", markup(limit)));
    text + &limit.unwrap_or_default()
}

/// An estimate has three significant digits at most.
pub(super) fn rounded(value: f64) -> String {
    let step = 10_f64.powf((value.max(1.0).log10().floor() - 2.0).max(0.0));
    grouped(((value / step).round() * step) as i128)
}

pub(super) fn rate_title(rate: &Rate) -> String {
    let verb = if rate.is_training { "Training" } else { "Serving" };
    format!("{verb} <code>{}</code>", markup(&rate.workload))
}

pub(super) fn rate(rate: &Rate) -> String {
    match &rate.tokens {
        Ok(tokens) => {
            let [low, middle, high] = tokens.map(rounded);
            format!("{}<small>range {low} to {high}</small>", estimate(&middle))
        }
        Err(reason) => format!("{}<small>{}</small>", doubt("Not checked"), message(reason)),
    }
}

pub(super) fn kilowatts(watts: Rational) -> String {
    let text = decimal(watts / 1000, 1);
    let (whole, fraction) = text.split_at(text.find('.').unwrap_or(text.len()));
    format!("{}{fraction}&nbsp;kW", grouped(whole.parse().unwrap_or_default()))
}

pub(super) fn power(load: &Load) -> String {
    let Power { watts, basis } = Power::of(load);
    match basis {
        Basis::Rated => kilowatts(watts),
        Basis::Estimated => estimate(&kilowatts(watts)),
        Basis::LowerBound => format!("at least {}", kilowatts(watts)),
    }
}

pub(super) fn growth(growth: Option<Growth>) -> String {
    let Some(Growth { hosts, at_least, is_estimate }) = growth else { return doubt("Not checked") };
    let text = grouped(hosts as i128);
    match (at_least, is_estimate) {
        (true, _) => format!("at least {text}"),
        (_, true) => estimate(&text),
        _ => text,
    }
}

/// One line for each storage. The stores of Ceph share their disks, so the first stands for all.
pub(super) fn storage(offer: &Offer) -> String {
    let mut lines = Vec::new();
    for parts in stores::all(offer.c).chunk_by(|a, b| a.storage.name == b.storage.name) {
        let store = &parts[0];
        let usable = match store.usable.map(size_text) {
            Some(size) if store.is_estimated() => format!("{} usable", estimate(&size)),
            Some(size) => format!("{size} usable"),
            None => "unknown size".into(),
        };
        let raw = if store.is_estimated() { store.raw } else { None };
        let raw = raw.map(|raw| format!(", of {} raw", size_text(raw))).unwrap_or_default();
        lines.push(format!("{}: {usable}{raw}", markup(&store.name())));
    }
    if lines.is_empty() { "none".into() } else { lines.join("<br>") }
}

/// Whether the option has no outage if any one such device fails.
pub(super) fn survives(offer: &Offer, failure: Failure) -> String {
    let c = offer.c;
    if c.single_points().iter().any(|point| failure.kinds.contains(&point.kind)) {
        return "no".into();
    }

    let model = Dependencies::new(&c.design, &c.topology, &c.nodes, &c.manifests);
    if model.unchecked(failure.topics).is_empty() { "yes" } else { "not checked" }.into()
}
