//! The tables of what `aic` has chosen.

use rustc_hash::FxHashMap;

use super::table::{Files, Table};
use crate::plan::choices::{Choice, Kind};
use crate::support::base::compact::set_of;
use crate::support::base::names::{count_of, list_of};

pub(super) fn text(choices: &[Choice], files: &Files) -> String {
    let mut assumed = Table::new(["Assumption", "Field"]);
    let assumptions = grouped(choices, Kind::Assumption);
    for alike in &assumptions {
        assumed.push(format!("{}.", alike[0].text), vec![fields(alike)]);
    }

    let mut defaults = Table::new(["Subject", "Choice", "Field"]);
    let mut rows = grouped(choices, Kind::Default);
    let subjects = Vec::from_iter(rows.iter().map(|alike| alike[0].subject));
    rows.sort_by_cached_key(|alike| subjects.iter().position(|it| *it == alike[0].subject));
    for alike in rows {
        let subject = alike[0].subject.unwrap_or_default().to_owned();
        defaults.push(subject, vec![alike[0].text.clone(), fields(&alike)]);
    }
    defaults.shorten(files);

    let mut out = String::new();
    if !assumptions.is_empty() {
        let subject = match assumptions.len() {
            1 => "this assumption".to_owned(),
            count => format!("these {}", count_of(count, "assumption")),
        };
        out +=
            &format!("\n**Check {subject}.** The bundle relies on facts that it cannot change.\n");
        out += &assumed.text("assumption");
    }
    out += &defaults.text("choice");
    if out.is_empty() {
        return out;
    }

    format!(
        "\nThe design does not state these values. To change or confirm one, set its field. Its \
        row then disappears.\n{out}"
    )
}

/// The number of rows in the table of assumptions.
pub(crate) fn count_assumptions(choices: &[Choice]) -> usize {
    grouped(choices, Kind::Assumption).len()
}

/// The choices of one kind that say the same.
fn grouped(choices: &[Choice], kind: Kind) -> Vec<Vec<&Choice>> {
    let (mut groups, mut positions) = (Vec::<Vec<&Choice>>::new(), FxHashMap::default());
    for choice in choices.iter().filter(|choice| choice.kind == kind) {
        let key = (choice.subject, &choice.text, &choice.remedy);
        let position = *positions.entry(key).or_insert(groups.len());
        match groups.get_mut(position) {
            Some(group) => group.push(choice),
            None => groups.push(vec![choice]),
        }
    }
    groups
}

fn fields(alike: &[&Choice]) -> String {
    if let Some(remedy) = &alike[0].remedy {
        return remedy.clone();
    }

    let fields = set_of(alike.iter().filter_map(|choice| choice.field.as_ref()));
    let fields = Vec::from_iter(fields.iter().map(|field| format!("`{field}`")));
    let places = set_of(alike.iter().filter_map(|choice| choice.declaration.as_ref()));
    let places = Vec::from_iter(places.iter().map(|it| format!("`{}`", it.replacen('.', " ", 1))));
    let places = match &places[..] {
        [first, _, _, _, ..] => format!("{first} and {} more", places.len() - 1),
        _ => list_of(&places, "and"),
    };
    format!("{} in {places}", list_of(&fields, "and"))
}
