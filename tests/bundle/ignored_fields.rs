//! Removes or changes each field that a design sets. A deployed file, a calculated result or a
//! diagnostic must change. `AIC_TESTS=night` tries all fields, and other runs a seeded sample.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use aic::internal::base::{FileId, Severity, Span};
use aic::internal::schema::{Field, Model, Shape};
use aic::internal::syntax::ast::{Item, ItemKind};

use super::combinations::generator::{self, Dice};
use crate::common::{
    EXAMPLES, StringMap, build_bundle, checked, example, is_nightly, is_whole, project, site,
    with_file,
};
use crate::review::field_sweep::candidates;

/// A field that a design sets.
struct Setting {
    /// The kinds, models and name, such as `storage:nfs.capacity`.
    path: String,
    field: &'static Field,
    item: Range<usize>,
    value: Range<usize>,
}

#[derive(Clone, Copy)]
struct Block {
    shape: &'static Shape,
    model: Option<&'static Model>,
}

fn collect(items: &[Item], path: &str, block: Option<Block>, out: &mut Vec<Setting>) {
    let range = |span: Span| span.start as usize..span.end as usize;
    for item in items {
        match &item.kind {
            ItemKind::Field { key, value } => {
                if let Some(field) =
                    block.and_then(|parent| parent.shape.field(parent.model, &key.text))
                {
                    let (item, value) = (range(item.span), range(value.span));
                    out.push(Setting { path: format!("{path}{}", key.text), field, item, value });
                }
            }
            ItemKind::Block(inner) => {
                let group =
                    block.and_then(|parent| parent.shape.group(parent.model, &inner.kind.text));
                let shape = group
                    .map(|group| group.shape)
                    .or(aic::internal::design::catalog::kind(&inner.kind.text));
                let (Some(shape), Some(body)) = (shape, &inner.body) else { continue };

                let model = inner.model.iter().flatten().find_map(|name| shape.model(&name.text));
                let suffix = model.map(|model| format!(":{}", model.name)).unwrap_or_default();
                let path =
                    format!("{}{}{suffix}.", if group.is_some() { path } else { "" }, shape.name);
                collect(&body.items, &path, Some(Block { shape, model }), out);
            }
            ItemKind::For { body, .. } => collect(&body.items, path, block, out),
            ItemKind::If { then, otherwise, .. } => {
                for body in [then].into_iter().chain(otherwise) {
                    collect(&body.items, path, block, out);
                }
            }
            _ => {}
        }
    }
}

/// What a design produces. The bundle is empty after an error.
struct Output {
    diagnostics: String,
    bundle: StringMap,
}

impl Output {
    /// `None` if the language, or a rule about the form of text, refuses the design.
    fn of(files: &StringMap) -> Option<Self> {
        let c = checked(files);
        let mut diagnostics = String::new();
        for found in &c.diagnostics {
            match aic::internal::rules::find(found.code) {
                Some(rule) if rule.name != "invalid-string-format" => {
                    diagnostics += &format!("{} {}\n", found.code, found.message)
                }
                _ if found.code == "AIC0120" => diagnostics += &found.message,
                _ if found.severity == Severity::Error => return None,
                _ => {}
            }
        }

        let mut bundle = if c.has_errors() { StringMap::new() } else { build_bundle(&c) };
        bundle.retain(|path, _| !["aic.map.json", ".aic-state"].contains(&path.as_str()));
        Some(Self { diagnostics, bundle })
    }

    /// `echo` has the words that only repeat the edit.
    fn differs(&self, other: &Self, field: &str, echo: &BTreeSet<&str>) -> bool {
        if self.diagnostics != other.diagnostics || !self.bundle.keys().eq(other.bundle.keys()) {
            return true;
        }

        let key = format!("\"{field}");
        for (path, old) in self.bundle.iter().filter(|(path, old)| other.bundle[*path] != **old) {
            let is_report = path == "plan.json" || path.ends_with(".md") || path.ends_with(".svg");
            let [old, new] = [old, &other.bundle[path]].map(|text| {
                let mut kept = Vec::from_iter(text.lines().map(str::trim_start));
                kept.retain(|line| !line.starts_with(if is_report { &key } else { "#" }));
                if is_report {
                    kept = kept
                        .into_iter()
                        .flat_map(words)
                        .filter(|word| !echo.contains(word))
                        .collect();
                }
                kept
            });
            if old != new {
                return true;
            }
        }
        false
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    // A report can put a space between a number and its unit.
    let parts = text.split(|c: char| !c.is_alphanumeric());
    let halves = parts.flat_map(|part| {
        <[&str; 2]>::from(part.split_at(part.find(char::is_alphabetic).unwrap_or(0)))
    });
    halves.filter(|word| !word.is_empty())
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Effective,
    /// The field is required or restates a default, and the test knows no other valid value.
    NoOtherValue,
    /// The field is in a branch or declaration that the design does not use.
    NotEvaluated,
    Ignored,
}

/// Other values. The last ones are far away, so that they reach a limit.
fn other_values(field: &Field, current: &str) -> Vec<String> {
    let mut values = candidates(&field.ty, Some(current));
    values.truncate(6);

    if current.starts_with(|c: char| c.is_ascii_digit()) {
        let unit = current.trim_start_matches(|c: char| c.is_ascii_digit() || "._".contains(c));
        values.extend(["0.001", "1", "100000"].map(|number| format!("{number}{unit}")));
        values.extend((unit.is_empty() && current != "0").then(|| format!("{current}000")));
    }
    if let Some(text) = current.strip_suffix('"') {
        values.push(format!("{text}x\""));
    }
    values.retain(|value| value != current);
    values
}

fn judge(files: &StringMap, before: &Output, setting: &Setting) -> Verdict {
    let text = &files["cluster.aic"];
    let current = &text[setting.value.clone()];
    let replaced = |range: &Range<usize>, new: &str| {
        with_file(files, "cluster.aic", [&text[..range.start], new, &text[range.end..]].concat())
    };
    let effect = |files: StringMap, value: &str| {
        let echo =
            BTreeSet::from_iter([current, value, setting.field.name].into_iter().flat_map(words));
        Some(before.differs(&Output::of(&files)?, setting.field.name, &echo))
    };

    let end = setting.item.end + usize::from(text[setting.item.end..].starts_with(','));
    if effect(replaced(&(setting.item.start..end), ""), "") == Some(true) {
        return Verdict::Effective;
    }

    let mut verdict = Verdict::NoOtherValue;
    for value in other_values(setting.field, current) {
        match effect(replaced(&setting.value, &value), &value) {
            Some(true) => return Verdict::Effective,
            Some(false) if !checked(&replaced(&setting.value, "[][0]")).has_errors() => {
                return Verdict::NotEvaluated;
            }
            Some(false) => verdict = Verdict::Ignored,
            None => {}
        }
    }
    verdict
}

/// Whether a field may have no effect in a design.
fn is_exempt(design: &str, path: &str) -> bool {
    let rows = include_str!("../data/fields-without-effect.txt").lines();
    let mut patterns =
        rows.filter_map(|line| line.split_once(" | ")).flat_map(|row| row.0.split(' '));

    patterns.any(|pattern| match pattern.split_once('/') {
        Some((only, field)) => only == design && field == path,
        None => aic::internal::base::names::matches(pattern, path),
    })
}

fn sweep(mut designs: Vec<(String, StringMap)>) {
    let mut dice = Dice::new(130);
    let mut left = designs.len();
    if !is_nightly() {
        dice.shuffle(&mut designs);
        designs.retain(|(_, files)| files["cluster.aic"].len() < 4000);
        left = if is_whole() { 2 } else { 1 };
    }

    let (mut counts, mut ignored) = (BTreeMap::<_, usize>::new(), Vec::new());
    for (name, files) in designs {
        let Some(before) = Output::of(&files).filter(|output| !output.bundle.is_empty()) else {
            assert!(name.starts_with("seed"), "{name} has errors");
            continue;
        };

        let (text, mut settings) = (&files["cluster.aic"], Vec::new());
        collect(&aic::internal::syntax::parse(FileId(0), text).0.items, "", None, &mut settings);
        if !is_nightly() {
            dice.shuffle(&mut settings);
            settings.truncate(5);
        }

        for setting in settings {
            let verdict = judge(&files, &before, &setting);
            if verdict == Verdict::Ignored && !is_exempt(&name, &setting.path) {
                ignored.push(format!("{name}: {} = {}", setting.path, &text[setting.value]));
                println!("{}", ignored.last().unwrap());
            }
            *counts.entry(verdict).or_default() += 1;
        }

        // A random design with errors does not count.
        left -= 1;
        if left == 0 {
            break;
        }
    }

    println!("{counts:?}");
    assert!(counts.contains_key(&Verdict::Effective));
    assert!(ignored.is_empty(), "{} fields have no effect", ignored.len());
}

#[test]
fn examples_have_no_ignored_field() {
    sweep(EXAMPLES.iter().map(|name| (name.to_string(), example(name))).collect());
}

#[test]
fn sites_have_no_ignored_field() {
    sweep(super::sites::names().into_iter().map(|name| (name.clone(), site(&name))).collect());
}

#[test]
fn random_designs_have_no_ignored_field() {
    sweep(
        (0..24).map(|seed| (format!("seed {seed}"), project(&generator::design(seed)))).collect(),
    );
}
