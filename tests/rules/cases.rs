//! Real-world failures, each reduced to a minimal design.
//!
//! Line 1 of `tests/cases/<id>.txt` has the catalogue IDs and a title. Line 2 has the expected
//! codes, or `derived` if the compiler makes the mistake impossible. Codes after `besides` are true
//! for both designs, because they omit a part of the cluster. The design follows, with a
//! two-column prefix: `- ` marks lines of the wrong design only, and `+ ` marks lines of the right
//! design, which must have no diagnostics. `=== name` starts another file. The bundle of the right
//! design must contain each `> file: text` and no `! file: text`. The file ends with the
//! diagnostics of the wrong design. To regenerate them, run
//! `UPDATE_CASES=1 cargo test --test suite cases::`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use aic::Compilation;
use aic::base::parallel;
use aic::lang::Options;
use aic::rules::levels::Levels;

/// The catalogue IDs, which are not consecutive.
const CATALOGUE: &str = "1 2 4-6 8-11 13 14 16 17 19 20 22-27 29-36 38-40 42-48 50-57 59-67 69-72 \
    74-79 81-88 90-93 95-108 110-115 117-123 125-127 129-133 135-137 139-141 143-147 149-153 155 \
    157-162 164-170 172-176 178-181 183-185";

/// The separator before the expected diagnostics.
const PRINTED: &str = "\n────\n";

type Files = BTreeMap<String, String>;

pub struct Case {
    pub path: PathBuf,
    text: String,
    ids: Vec<u32>,
    codes: BTreeSet<String>,
    besides: Vec<String>,
    pub wrong: Files,
    pub right: Files,
    bundle: Vec<(bool, String, String)>,
}

pub fn cases() -> Vec<Case> {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases");
    let read = |path: &Path| std::fs::read_to_string(path).unwrap();
    let shared: Files = std::fs::read_dir(dir.join("lab"))
        .unwrap()
        .map(|file| file.unwrap())
        .map(|file| (file.file_name().into_string().unwrap(), read(&file.path())))
        .collect();
    let mut paths: Vec<PathBuf> = std::fs::read_dir(&dir)
        .unwrap()
        .map(|file| file.unwrap().path())
        .filter(|path| path.extension().is_some())
        .collect();
    paths.sort();
    paths.iter().map(|path| parse(path, &read(path), &shared)).collect()
}

fn parse(path: &Path, text: &str, shared: &Files) -> Case {
    let text = text.split(PRINTED).next().unwrap().to_owned();
    let mut lines = text.lines();
    let ids = lines
        .next()
        .unwrap()
        .split(':')
        .next()
        .unwrap()
        .split(' ')
        .filter_map(|id| id.strip_prefix('M')?.parse().ok())
        .collect();
    let mut words = lines.next().unwrap().split(' ').skip(1).map(str::to_owned);
    let codes = words.by_ref().take_while(|word| word != "besides").collect();
    let besides = words.collect();
    let (mut wrong, mut right, mut bundle) = (shared.clone(), shared.clone(), Vec::new());
    let mut name = "cluster.aic";
    for line in lines.skip(1) {
        if let Some(file) = line.strip_prefix("=== ") {
            name = file;
            continue;
        }
        let (mark, rest) = line.split_at_checked(2).unwrap_or((line, ""));
        match mark {
            "> " | "! " => {
                let (file, text) = rest.split_once(": ").unwrap();
                bundle.push((mark == "> ", file.to_owned(), text.to_owned()));
            }
            "- " => add(&mut wrong, name, rest),
            "+ " => add(&mut right, name, rest),
            "" | "  " => {
                add(&mut wrong, name, rest);
                add(&mut right, name, rest);
            }
            _ => panic!("{}: unknown line prefix {mark:?}", path.display()),
        }
    }
    Case { path: path.to_owned(), ids, codes, besides, wrong, right, bundle, text }
}

fn add(files: &mut Files, name: &str, line: &str) {
    let text = files.entry(name.to_owned()).or_default();
    // `‹1100KiB›` expands to a string of that size.
    let long = line.split_once('‹').and_then(|(before, rest)| {
        let (size, after) = rest.split_once("KiB›")?;
        Some(format!("{before}{}{after}", "x".repeat(size.parse::<usize>().ok()? << 10)))
    });
    text.push_str(long.as_deref().unwrap_or(line));
    text.push('\n');
}

/// The YAML files in which a manifest rule finds a fault.
pub fn wrong_manifests() -> Vec<String> {
    let faulty =
        cases().into_iter().filter(|case| case.codes.iter().any(|code| code.starts_with("AIC16")));
    faulty
        .flat_map(|case| case.wrong)
        .filter(|(path, _)| path.ends_with(".yaml"))
        .map(|(_, text)| text)
        .collect()
}

fn compile(case: &Case, files: &Files) -> Compilation {
    let mut levels = Levels::default();
    // The shared design has a volume that only some cases mount.
    let ignored = ["manifest-unread", "unused-volume"]
        .into_iter()
        .filter(|_| !case.codes.contains("AIC1229"));
    for rule in case.besides.iter().map(String::as_str).chain(ignored) {
        levels.set(aic::rules::levels::Level::Allow, rule).unwrap();
    }
    aic::check(files, "cluster.aic", Options::default(), &levels).compilation
}

fn run_case(case: &Case) -> Vec<String> {
    let mut failures = Vec::new();
    let mut printed = String::new();
    if !case.codes.is_empty() {
        let c = compile(case, &case.wrong);
        let codes: BTreeSet<String> = c.diagnostics.iter().map(|d| d.code.to_owned()).collect();
        if codes != case.codes {
            failures.push(format!("reported {codes:?}, expected {:?}", case.codes));
        }
        if c.diagnostics.iter().any(|found| !found.fixes.is_empty()) {
            super::edits::try_every_edit("an edit", &case.wrong, &mut failures);
        }
        printed = c
            .diagnostics
            .iter()
            .map(|d| aic::cli::render::human(d, &c.sources, false, true))
            .collect();
    }
    let c = compile(case, &case.right);
    failures.extend(
        c.diagnostics.iter().map(|d| format!("the right design reports {}: {}", d.code, d.message)),
    );
    if !case.bundle.is_empty() && failures.is_empty() {
        let files = aic::bundle::texts(aic::bundle::render(aic::lower::lower(&c), &c), &c);
        for (is_expected, file, text) in &case.bundle {
            match files.get(file) {
                None => failures.push(format!("the bundle has no {file}")),
                Some(content) if content.contains(text) != *is_expected => failures.push(format!(
                    "{file}: `{text}` is{} present",
                    if *is_expected { " not" } else { "" }
                )),
                Some(_) => {}
            }
        }
    }
    let updated = if printed.is_empty() {
        case.text.clone()
    } else {
        format!("{}\n{PRINTED}{}", case.text.trim_end(), printed.trim_end())
    };
    let updated: String = updated.lines().map(|line| format!("{}\n", line.trim_end())).collect();
    let old = std::fs::read_to_string(&case.path).unwrap();
    if old != updated {
        if std::env::var_os("UPDATE_CASES").is_some() {
            std::fs::write(&case.path, updated).unwrap();
        } else {
            failures.push(
                "the output changed: run `UPDATE_CASES=1 cargo test --test suite cases::`, and \
                review the diff"
                    .into(),
            );
        }
    }
    failures
        .iter()
        .map(|failure| format!("{}: {failure}", case.path.file_name().unwrap().display()))
        .collect()
}

#[test]
fn cases_report_expected_diagnostics() {
    let failures = parallel::each(&cases(), 2, run_case).concat();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn cases_cover_whole_catalogue() {
    let range = |part: &str| -> Vec<u32> {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        (first.parse().unwrap()..=last.parse().unwrap()).collect()
    };
    let all: BTreeSet<u32> = CATALOGUE.split_whitespace().flat_map(range).collect();
    assert_eq!(all.len(), 155);
    let covered: BTreeSet<u32> = cases().iter().flat_map(|case| case.ids.clone()).collect();
    assert_eq!(covered, all);
}
