//! Changes each field of a pool and a workload, in a layer, an existing cluster and a cluster that
//! the bundle installs. A file for another program, a requirement or a diagnostic must change.

use std::collections::BTreeSet;

use aic::internal::base::parallel;
use aic::internal::schema::{Models, Need, Shape};
use regex::Regex;

use crate::common::*;

const ROWS: &str = include_str!("../data/stated-fields/rows.txt");

/// A kind of bundle: its name, the fields of the cluster, and another declaration.
const KINDS: [[&str; 3]; 3] = [
    ["layer", "", ""],
    ["existing", "existing = [kubernetes]", ""],
    ["installed", "dns = 10.10.0.1", "control_plane { hosts = head }"],
];

const POOL: &str =
    "pool gpus { hosts = train.node, rdma : sriov, hugepages { size = 1GiB, count = 8 } }";
const WORKLOAD: &str = r#"workload app : batch {
    image = "example.com/app:1", pool = gpus, gpus = 1, cpu = 8, memory = 8GiB
}"#;

struct Row {
    /// `pool`, or the model of the workload.
    kind: &'static str,
    field: &'static str,
    is_estimate: bool,
    /// The declarations before and after the change.
    texts: [String; 2],
}

fn rows() -> Vec<Row> {
    let change = Regex::new("«(?:([^»]*)→)?([^»]*)»").unwrap();
    let (mut rows, mut words, mut heading) = (Vec::new(), Vec::new(), ("", ""));

    for line in ROWS.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(definition) = line.strip_prefix('$') {
            words.push(definition.split_once(' ').unwrap());
        } else if let Some(text) = line.strip_prefix("== ") {
            heading = text.split_once(" | ").unwrap();
        } else {
            let (field, rest) = line.split_once(" | ").unwrap();
            let rest = words.iter().fold(rest.to_owned(), |text, it| text.replace(it.0, it.1));
            let (block, more) = rest.split_once(" | ").unwrap_or((&rest, ""));
            let texts = ["$1", "$2"].map(|side| {
                more.replace("; ", "\n") + &declaration(heading, &change.replace_all(block, side))
            });

            let is_estimate = field.starts_with('~');
            let field = field.trim_start_matches('~');
            rows.push(Row { kind: heading.0, field, is_estimate, texts });
        }
    }
    rows
}

fn declaration((kind, defaults): (&str, &str), block: &str) -> String {
    let inner = Regex::new(r"\{([^{}]|\{[^{}]*\})*\}").unwrap();
    let stated = format!(" {}", inner.replace_all(block, ""));
    let is_unset = |field: &&str| {
        let (name, _) = field.split_once(" = ").unwrap();
        !stated.contains(&format!(" {name} ="))
    };

    let mut fields = Vec::from_iter(defaults.split("; ").filter(is_unset));
    let block = block.replace(", ,", ",");
    fields.push(&block);

    let body = fields.join("\n");
    match kind {
        "pool" => format!("\npool gpus {{\n{body}\n}}\n{WORKLOAD}"),
        _ => format!("\n{POOL}\nworkload app : {kind} {{\n{body}\n}}"),
    }
}

#[derive(PartialEq)]
struct Output {
    diagnostics: Vec<String>,
    /// The files for other programs, and the requirements. It is empty after an error.
    files: StringMap,
}

fn output(row: &Row, text: &str, [_, cluster, declaration]: [&str; 3]) -> Output {
    let mut project = files_of("tests/data", "stated-fields");
    let base = project.remove("base.aic").unwrap().replace("CLUSTER", cluster);
    project.insert("cluster.aic".into(), format!("{base}{declaration}\n{text}"));

    let c = checked(&project);
    let diagnostics = Vec::from_iter(c.diagnostics.iter().map(|found| found.message.clone()));
    for found in &c.diagnostics {
        let is_of_rule = aic::internal::rules::find(found.code).is_some();
        assert!(is_of_rule, "{}: {}", row.field, found.message);
    }
    if c.has_errors() {
        return Output { diagnostics, files: StringMap::new() };
    }

    let mut files = StringMap::new();
    for (path, text) in build_bundle(&c) {
        let is_report = [".md", ".svg"].iter().any(|suffix| path.ends_with(suffix))
            || ["plan.json", "aic.map.json"].contains(&&*path)
            || path.starts_with('.');
        if !is_report {
            let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
            files.insert(path, String::from_iter(lines));
        }
    }
    if row.is_estimate {
        let dir = directory(&[]);
        write_files(dir.path(), &project);
        files.insert("estimates".into(), aic(dir.path(), &["capacity"]).1);
    }
    Output { diagnostics, files }
}

#[test]
fn each_change_alters_a_file_a_requirement_or_a_diagnostic() {
    let rows = some(rows(), 16);
    let faults = parallel::each(&rows, 2, |row| {
        let is_ignored = |kind: &[&str; 3]| {
            let [before, after] = row.texts.each_ref().map(|text| output(row, text, *kind));
            before == after
        };
        let kinds = KINDS.iter().filter(|kind| is_ignored(kind));
        String::from_iter(kinds.map(|[name, ..]| format!("{} {}: {name}\n", row.kind, row.field)))
    });
    assert!(faults.concat().is_empty(), "{}", faults.concat());
}

/// The paths of the fields that a design can set. A group that occurs again is skipped.
fn paths(shape: &'static Shape, prefix: &str, seen: &mut BTreeSet<&str>) -> Vec<String> {
    let models = match &shape.models {
        Models::Choice(models, _) => *models,
        _ => &[],
    };
    let fields = shape.fields.iter().chain(models.iter().flat_map(|model| model.fields));
    let fields = fields.filter(|field| field.need != Need::Computed);
    let mut all = Vec::from_iter(fields.map(|field| format!("{prefix}{}", field.name)));

    let groups = shape.groups.iter().chain(models.iter().flat_map(|model| model.groups));
    for group in Vec::from_iter(groups.filter(|group| seen.insert(group.shape.name))) {
        all.extend(paths(group.shape, &format!("{prefix}{}.", group.shape.name), seen));
    }
    all
}

#[test]
fn every_field_has_a_change() {
    let rows = rows();
    for kind in ["pool", "workload"] {
        let of_kind = rows.iter().filter(|row| (row.kind == "pool") == (kind == "pool"));
        let changed = BTreeSet::from_iter(of_kind.map(|row| row.field));

        let shape = aic::internal::design::catalog::kind(kind).unwrap();
        let mut missing = paths(shape, "", &mut BTreeSet::new());
        assert!(missing.len() > 40);
        missing.retain(|path| !changed.contains(&**path));
        assert!(missing.is_empty(), "{kind}: {missing:?}");
    }
}
