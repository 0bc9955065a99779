//! Finds the test cases below `tests/`.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use toml::de::{DeTable, DeValue};

use super::super::paths_in;
use crate::generate::bundle::Part;
use crate::generate::project::{self, FileKind};
use crate::language::syntax::ast::ItemKind;
use crate::support::disk;

/// A TOML file of test cases.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    /// The entry file.
    #[serde(default = "entry")]
    design: String,
    #[serde(default)]
    case: Vec<Row>,
}

fn entry() -> String {
    "cluster.aic".into()
}

#[derive(Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Row {
    pub name: String,
    /// Only validates the key, because serde loses the digits of numbers.
    #[serde(default, rename = "set")]
    _set: toml::Table,
    /// Parameter overrides.
    #[serde(skip)]
    pub settings: Vec<(String, String)>,
    #[serde(default)]
    pub expect: Expected,
    /// Expressions that must be true.
    #[serde(default)]
    pub assert: Vec<String>,
    /// The part of the bundle to compare with the accepted snapshot.
    #[serde(default)]
    snapshot: Option<Snapshot>,
}

#[derive(Clone, Deserialize)]
#[serde(untagged, expecting = "`expect` must be a list of rules, or \"any\"")]
pub(super) enum Expected {
    /// The exact set of diagnostics.
    Rules(Vec<String>),
    /// Only an error fails the case.
    AnyWarning(Any),
}

#[derive(Clone, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Any {
    Any,
}

impl Default for Expected {
    fn default() -> Self {
        Self::Rules(Vec::new())
    }
}

#[derive(Clone, Deserialize)]
#[serde(untagged, expecting = "`snapshot` must be `true`, `false` or a list of bundle paths")]
enum Snapshot {
    Whole(bool),
    Paths(Vec<String>),
}

impl Row {
    pub fn snapshot(&self) -> Option<Part> {
        match self.snapshot.as_ref()? {
            Snapshot::Whole(is_set) => is_set.then(Part::default),
            Snapshot::Paths(paths) => (!paths.is_empty()).then(|| Part::new(paths)),
        }
    }
}

pub(super) struct Case {
    pub name: String,
    pub design: String,
    /// The file that defines the case, with the line if it can define several.
    pub place: String,
    pub row: Row,
    /// Whether the expected diagnostics come from `//~` comments in the design.
    pub marked: bool,
}

/// All cases of the project at `root`, in the order of their paths.
pub(super) fn find(root: &Path) -> Result<Vec<Case>, String> {
    let (folder, mut files) = (root.join("tests"), Vec::new());
    if folder.exists() {
        collect_files(&folder, &folder.join("snapshots"), &mut files)?;
    }

    let mut cases = Vec::new();
    for file in files {
        let path = file.strip_prefix(&folder).unwrap_or(&file).to_string_lossy().replace('\\', "/");
        let Some((name, extension)) = path.rsplit_once('.') else { continue };

        if FileKind::of(&file, root, &[]) == FileKind::Test {
            cases.push(Case {
                name: name.into(),
                design: format!("tests/{path}"),
                place: format!("tests/{path}"),
                row: Row::default(),
                marked: true,
            });
        } else if extension.eq_ignore_ascii_case("toml") {
            cases.extend(listed_cases(&file, name)?);
        }
    }

    // In a subdirectory, a design that another test uses is a part of that test.
    let used = used_designs(root, &cases)?;
    cases.retain(|case| !(case.marked && case.name.contains('/') && used.contains(&case.design)));

    let with_snapshot = Vec::from_iter(
        cases.iter().filter(|case| case.row.snapshot().is_some()).map(|case| &case.name),
    );
    if let Some(at) =
        (0..with_snapshot.len()).find(|at| with_snapshot[..*at].contains(&with_snapshot[*at]))
    {
        return Err(format!(
            "two cases named `{}` would share one snapshot; rename one",
            with_snapshot[at]
        ));
    }
    Ok(cases)
}

fn collect_files(folder: &Path, snapshots: &Path, files: &mut Vec<PathBuf>) -> Result<(), String> {
    for path in paths_in(folder)? {
        let is_hidden =
            path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
        if !path.is_dir() {
            files.push(path);
        } else if path.is_symlink() || path.join("aic.toml").exists() {
            notify!("not run: {} is a link or another project", path.display());
        } else if path != snapshots && !is_hidden && !path.join(".aic-files").exists() {
            collect_files(&path, snapshots, files)?;
        }
    }
    Ok(())
}

/// The files that test designs import, and those that TOML cases compile.
fn used_designs(root: &Path, cases: &[Case]) -> Result<Vec<String>, String> {
    let mut used = Vec::new();
    for case in cases.iter().filter(|case| case.marked) {
        let text = disk::read(&root.join(&case.design))?;
        if !text.contains('~')
            && cases.iter().any(|other| !other.marked && other.design == case.design)
        {
            used.push(case.design.clone());
        }

        for item in crate::language::syntax::parse_part(Default::default(), &text, 0).0.items.iter()
        {
            if let ItemKind::Use { module, .. } = &item.kind {
                used.push(Vec::from_iter(module.iter().map(|name| &*name.text)).join("/") + ".aic");
            }
        }
    }
    Ok(used)
}

/// Reads the cases in a TOML file.
fn listed_cases(file: &Path, name: &str) -> Result<Vec<Case>, String> {
    let text = disk::read(file)?;
    let in_file = |error| format!("{}: {error}", file.display());
    let written = DeValue::Table(DeTable::parse(&text).map_err(in_file)?.into_inner());

    // A subdirectory can have the parameter files of the cases.
    let has_tables = |value: &DeValue| value.get(0).is_some_and(|first| first.get_ref().is_table());
    let has_cases = written.get("case").is_some()
        || written.as_table().into_iter().flatten().any(|(_, value)| has_tables(value.get_ref()));
    if !has_cases && name.contains('/') {
        notify!("not run: {} has no `[[case]]`", file.display());
        return Ok(Vec::new());
    }

    let table: Table = toml::from_str(&text).map_err(in_file)?;
    if table.case.is_empty() {
        notify!("not run: {} has no `[[case]]`", file.display());
    }

    let mut cases = Vec::new();
    for (at, mut row) in table.case.into_iter().enumerate() {
        let set = written["case"].get_ref()[at].get_ref().get("set");
        if let Some(set) = set.and_then(|set| set.get_ref().as_table()) {
            project::flatten("", set, &mut row.settings);
        }

        let line = 1 + text[..written["case"].get_ref()[at].span().start].matches('\n').count();
        cases.push(Case {
            place: format!("tests/{name}.toml:{line}"),
            name: format!("{name}/{}", row.name),
            design: table.design.clone(),
            row,
            marked: false,
        });
    }
    Ok(cases)
}
