//! `aic capacity --html`: one printable page that compares the sites of a project as options.
//!
//! Every sentence follows from a value, and the page recommends no option.

mod comparison;
mod cost;
mod currency;
mod demand;
mod heading;
mod html;
mod money;
mod offer;
mod prices;
mod racks;
mod sheet;

use std::path::Path;

use super::{Arguments, compile_with_added, missing_paths, print_placement, verdict};
use crate::app::cli::{Format, check, print_line};
use crate::generate::Compilation;
use crate::generate::project::{self, Target};
use crate::language::lang::codes;
use crate::plan::nodes::placement::Proof;
use crate::support::base::Severity;
use crate::support::base::escape::markup;
use crate::support::base::names::count_of;
use offer::Offer;
use prices::PriceList;

pub(super) fn run(file: &Path, arguments: &Arguments) -> Result<i32, String> {
    let prices = arguments.prices.as_deref().map(PriceList::read).transpose()?;
    let mut targets = project::targets(arguments.design.path())?;
    targets.sort_by_cached_key(project::position_in_sites);

    let mut sites = Vec::new();
    for target in targets {
        let compilation = compile_with_added(&target, arguments)?;
        sites.push((target, compilation));
    }

    // An option can miss a requirement. Any other error leaves its figures incomplete.
    let is_planned = |c: &Compilation| {
        let mut errors = c.diagnostics.iter().filter(|found| found.severity == Severity::Error);
        c.is_complete && errors.all(|error| error.code == codes::ASSERT)
    };
    let is_written = sites.iter().all(|(_, c)| is_planned(c));
    if is_written {
        crate::app::cli::output::write(file, &page(&sites, prices.as_ref())?)?;
    }

    let (failed, passed): (Vec<_>, Vec<_>) = sites.into_iter().partition(|(_, c)| c.has_errors());
    let mut fits = true;
    for (target, c) in &passed {
        if matches!(arguments.common.format, Format::Json) {
            fits &= print_placement(c, arguments)?;
            continue;
        }

        let problem = missing_paths(c).into_iter().next();
        fits &= problem.is_none() && c.nodes.proof == Proof::Fits;
        print_line(&format!(
            "{}: {}",
            target.site,
            problem.unwrap_or_else(|| verdict(c, &c.nodes))
        ))?;
    }
    if !failed.is_empty() {
        check::report(&failed, &arguments.common)?;
    }
    for (target, c) in &failed {
        notify!("{}: {}", target.site, count_of(c.count(Severity::Error), "error"));
    }

    match is_written {
        true => notify!(
            "wrote {} to {}",
            count_of(failed.len() + passed.len(), "option"),
            file.display()
        ),
        false => notify!("{} was not written, because a design has errors", file.display()),
    }
    Ok(i32::from(!fits || !failed.is_empty()))
}

fn page(sites: &[(Target, Compilation)], prices: Option<&PriceList>) -> Result<String, String> {
    let mut offers = Vec::new();
    for (index, (target, c)) in sites.iter().enumerate() {
        offers.push(Offer::new(index, &target.site, c, prices)?);
    }

    let remarks = prices.map(|prices| prices.remarks(&offers)).unwrap_or_default();
    remarks.iter().for_each(|remark| notify!("warning: {remark}"));

    let used = offers.iter().flat_map(|offer| &offer.parts).filter_map(|part| part.price);
    let decimals = used.map(money::decimals).max().unwrap_or(0);

    let title = markup(&title(sites));
    let page = html::Page { title, offers: &offers, prices, remarks, decimals };
    let mut sections = Vec::new();
    if offers.len() > 1 {
        sections.extend([comparison::section(&page), cost::section(&page)]);
    }
    sections.extend(offers.iter().map(|offer| sheet::section(&page, offer)));

    Ok(format!(
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\
        <meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\
        <title>Cluster proposal: {}</title>\n<style>\n{}</style></head><body>\n{}</body></html>\n",
        page.title,
        include_str!("style.css"),
        sections.concat()
    ))
}

/// The first line of the clusters' comment if all have the same, or else their names.
fn title(sites: &[(Target, Compilation)]) -> String {
    let comment = |c: &Compilation| {
        Some(c.design.cluster.at.docs.first()?.trim().trim_end_matches('.').to_owned())
    };
    let mut comments = Vec::from_iter(sites.iter().map(|(_, c)| comment(c)));
    comments.dedup();
    if let [Some(comment)] = &comments[..] {
        return comment.clone();
    }

    let mut names = Vec::from_iter(sites.iter().map(|(_, c)| c.design.cluster.name.clone()));
    names.dedup();
    crate::support::base::names::some_of(&names)
}
