//! Shared test helpers.

pub mod briefs;
pub mod bundle;
pub mod cases;
pub mod edits;
pub mod recorded;
pub mod releases;
pub mod schemas;
mod sweeps;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Mutex, OnceLock};

use aic::Compilation;
use aic::internal::base::Severity;
use aic::internal::lang::Options;
use proptest::test_runner::{Config as ProptestConfig, RngSeed};

pub use sweeps::is_whole;

/// File contents by file name.
pub type StringMap = BTreeMap<String, String>;

/// The examples.
pub const EXAMPLES: &[&str] = &[
    "atlas",
    "starter",
    "inference",
    "disaggregated",
    "workstations",
    "sparks",
    "server",
    "training",
    "cloud",
    "addons",
    "jupyterhub",
    "hami",
    "volcano",
    "ray",
    "lustre",
    "amd",
    "nvl72",
    "rke2",
    "eks",
    "talos",
    "openshift",
    "existing",
    "university",
    "production",
    "serving",
    "layer",
];

/// Reads the source files of an example.
pub fn example(name: &str) -> StringMap {
    files_of("examples", name)
}

/// The files of a publicly documented cluster.
pub fn site(name: &str) -> StringMap {
    files_of("tests/sites", name)
}

pub fn files_of(parent: &str, name: &str) -> StringMap {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(parent).join(name);
    let entries =
        |dir: &Path| std::fs::read_dir(dir).into_iter().flatten().map(|e| e.unwrap().path());
    let mut paths = Vec::from_iter(entries(&folder).chain(entries(&folder.join("params"))));
    if parent != "examples" {
        paths.extend(entries(&folder.join("tests")));
    }

    let files = paths.into_iter().filter(|path| path.is_file());
    let name = |path: &Path| path.strip_prefix(&folder).unwrap().to_str().unwrap().to_owned();
    files.map(|path| (name(&path), std::fs::read_to_string(path).unwrap())).collect()
}

/// The bundle of an example, built once for all tests.
pub fn bundle_of(example: &str) -> &'static StringMap {
    static BUNDLES: Cache<StringMap> = Cache::new();
    BUNDLES.get(example, || {
        build_bundle(&aic::compile(&self::example(example), "cluster.aic", Options::default()))
    })
}

/// The bundle of a design without errors.
pub fn build_bundle(c: &Compilation) -> StringMap {
    aic::internal::bundle::texts(aic::internal::bundle::render(artifacts(c), c), c)
}

/// One file of that bundle. The others are not rendered.
pub fn build_file(c: &Compilation, path: &str) -> String {
    let mut artifacts = artifacts(c);
    // The source map describes all other files.
    artifacts.files.retain(|file, _| file == path || path == "aic.map.json");

    let mut files = aic::internal::bundle::texts(aic::internal::bundle::render(artifacts, c), c);
    files.remove(path).unwrap_or_else(|| panic!("the bundle has no {path}"))
}

fn artifacts(c: &Compilation) -> aic::internal::lower::Artifacts {
    let errors: Vec<String> = c
        .diagnostics
        .iter()
        .filter(|d| d.severity == Severity::Error)
        .map(|d| format!("{} {}", d.code, d.message))
        .collect();
    assert!(errors.is_empty(), "{errors:#?}");
    aic::internal::lower::lower(c)
}

/// Asserts that a generated file is current. `UPDATE_BUNDLES=1` rewrites it.
pub fn assert_file(path: impl AsRef<Path>, text: &str) {
    if let Some(difference) = recorded::difference(path.as_ref(), text, "UPDATE_BUNDLES") {
        panic!("{difference}");
    }
}

/// The 64-bit FNV-1a digest of a text.
pub fn digest(text: &str) -> u64 {
    text.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    })
}

/// Values that are computed once per name and live until the test process exits.
pub struct Cache<T: 'static>(Mutex<BTreeMap<String, &'static OnceLock<T>>>);

impl<T> Cache<T> {
    /// Creates an empty cache.
    pub const fn new() -> Self {
        Self(Mutex::new(BTreeMap::new()))
    }

    /// Returns the value for `name`. Computing it blocks only callers that use the same name.
    pub fn get(&self, name: &str, make: impl FnOnce() -> T) -> &'static T {
        let cell = *self
            .0
            .lock()
            .unwrap()
            .entry(name.to_owned())
            .or_insert_with(|| Box::leak(Box::default()));
        cell.get_or_init(make)
    }
}

/// Whether to run random and exhaustive tests in full. `.ci/nightly` sets `AIC_TESTS=night`.
pub fn is_nightly() -> bool {
    std::env::var("AIC_TESTS").is_ok_and(|when| when == "night")
}

/// Configures proptest with a fixed seed. Plain `cargo test` uses an eighth of the cases, and the
/// nightly run 500 times as many.
pub fn proptest_cases(cases: u32) -> ProptestConfig {
    let cases = match (is_nightly(), is_whole()) {
        (true, _) => cases * 500,
        (_, true) => cases,
        _ => cases.div_ceil(8),
    };
    ProptestConfig {
        cases,
        max_global_rejects: 1024.max(cases * 10),
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

/// Returns every n-th trial, or all trials in the nightly run. Plain `cargo test` takes a quarter
/// of that sample.
pub fn sample<T>(trials: Vec<T>, n: usize) -> Vec<T> {
    let n = if is_nightly() { 1 } else { n };
    some(trials.into_iter().step_by(n), 4)
}

/// Returns every n-th trial in plain `cargo test`, and otherwise all of them.
pub fn some<T>(trials: impl IntoIterator<Item = T>, n: usize) -> Vec<T> {
    trials.into_iter().step_by(if is_whole() { 1 } else { n }).collect()
}

/// Compares the report of a sample with the snapshot of the whole sweep, which has more lines.
pub fn assert_part_of(snapshot: &str, report: &str) {
    let mut recorded = snapshot.lines();
    for line in report.lines() {
        assert!(recorded.any(|other| other == line), "the snapshot lacks `{line}`");
    }
}

/// Replaces the first occurrence of `old`, ignoring differences in whitespace.
pub fn edited(text: &str, old: &str, new: &str) -> String {
    let words = Vec::from_iter(old.split_whitespace());
    let first = words.first().copied().unwrap_or_default();

    // Matches of the first word can overlap.
    let mut from = 0;
    while let Some(start) = text[from..].find(first).map(|offset| from + offset) {
        if let Some(rest) = after_words(&text[start..], &words) {
            return format!("{}{}{rest}", &text[..start], new.trim());
        }
        from = text.ceil_char_boundary(start + 1);
    }
    panic!("`{old}` not found")
}

/// The rest of a text that starts with the words, with any whitespace between them.
fn after_words<'a>(mut text: &'a str, words: &[&str]) -> Option<&'a str> {
    for (index, word) in words.iter().enumerate() {
        let trimmed = text.trim_start();
        if index > 0 && trimmed.len() == text.len() {
            return None;
        }
        text = trimmed.strip_prefix(word)?;
    }
    Some(text)
}

/// Returns a copy of `files` with one file added or replaced.
pub fn with_file(files: &StringMap, file: &str, text: impl Into<String>) -> StringMap {
    let mut files = files.clone();
    files.insert(file.into(), text.into());
    files
}

/// Returns a copy of `files` with the replacements applied to `cluster.aic`.
pub fn with_edits(files: &StringMap, edits: &[(&str, &str)]) -> StringMap {
    let text =
        edits.iter().fold(files["cluster.aic"].clone(), |text, (old, new)| edited(&text, old, new));
    with_file(files, "cluster.aic", text)
}

/// Runs the equivalent of `aic check` on in-memory files. Most designs for existing clusters test
/// the default extras, so the rule about those is allowed.
pub fn checked(files: &StringMap) -> Compilation {
    checked_despite(files, &[])
}

/// Like [`checked`], for a design with mistakes that the test is not about.
pub fn checked_despite(files: &StringMap, rules: &[&str]) -> Compilation {
    let mut levels = aic::internal::rules::levels::Levels::default();
    levels.set(aic::internal::rules::levels::Level::Allow, "unrequested-additions").unwrap();
    rules
        .iter()
        .for_each(|rule| levels.set(aic::internal::rules::levels::Level::Warn, rule).unwrap());
    aic::check(files, "cluster.aic", Options::default(), &levels).compilation
}

/// Like [`checked`], with every rule.
pub fn checked_fully(files: &StringMap) -> Compilation {
    aic::check(files, "cluster.aic", Options::default(), &Default::default()).compilation
}

/// Errors and warnings, each as `AIC1802 compute.csv:17: message`. The designs of labs and real
/// sites keep their version of Kubernetes, so its end of life is left out.
pub fn reported(c: &Compilation) -> Vec<String> {
    let all = c.diagnostics.iter().filter(|diagnostic| {
        diagnostic.severity != Severity::Advice && !diagnostic.message.contains("its end of life")
    });
    all.map(|diagnostic| {
        format!(
            "{} {}: {}",
            diagnostic.code,
            diagnostic.span().map_or_else(String::new, |span| c.sources.location(span)),
            diagnostic.message
        )
    })
    .collect()
}

/// Extracts the integers from a message, so that tests do not depend on its wording.
pub fn numbers(message: &str) -> Vec<u64> {
    message.split(|c: char| !c.is_ascii_digit()).filter_map(|part| part.parse().ok()).collect()
}

/// Runs `aic` in `dir` and returns its exit code, stdout and stderr.
pub fn aic(dir: &Path, arguments: &[&str]) -> (i32, String, String) {
    let out = std::process::Command::new(env!("CARGO_BIN_EXE_aic"))
        .current_dir(dir)
        .args(arguments)
        .output()
        .unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (out.status.code().unwrap(), text(out.stdout), text(out.stderr))
}

/// Writes `files` to `dir`.
pub fn write_files(dir: &Path, files: &StringMap) {
    for (name, text) in files {
        std::fs::create_dir_all(dir.join(name).parent().unwrap()).unwrap();
        std::fs::write(dir.join(name), text).unwrap();
    }
}

/// Creates a temporary directory with the given files.
pub fn directory(files: &[(&str, &str)]) -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    write_files(
        dir.path(),
        &files.iter().map(|(name, text)| ((*name).into(), (*text).into())).collect(),
    );
    dir
}

/// Runs `aic` with `--format json`, and returns `severity code message` for each diagnostic.
pub fn findings(dir: &Path, arguments: &[&str]) -> Vec<String> {
    let (_, out, errors) = aic(dir, &[arguments, &["--format", "json"]].concat());
    let json: serde_json::Value = serde_json::from_str(&out).expect(&errors);
    let line = |d: &serde_json::Value| {
        ["severity", "code", "message"].map(|key| d[key].as_str().unwrap()).join(" ")
    };
    json["diagnostics"].as_array().unwrap().iter().map(line).collect()
}

/// Asserts that there is one finding for each expected text, in order.
#[track_caller]
pub fn assert_findings(found: &[String], expected: &[&str]) {
    let all_match = found.iter().zip(expected).all(|(line, text)| line.contains(text));
    assert!(found.len() == expected.len() && all_match, "{found:#?}");
}

/// The YAML documents of a file in a bundle. A missing file has none.
pub fn documents(bundle: &StringMap, path: &str) -> Vec<serde_json::Value> {
    bundle.get(path).map_or_else(Vec::new, |text| serde_saphyr::from_multiple(text).unwrap())
}

/// The elements of a JSON array, or none for any other value.
pub fn items(value: &serde_json::Value) -> &[serde_json::Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// A project with only this design.
pub fn project(design: &str) -> StringMap {
    with_file(&StringMap::new(), "cluster.aic", design)
}

/// Compares the bundles of two projects.
pub fn compared(old: &StringMap, new: &StringMap) -> aic::internal::compare::Comparison {
    let bundles = [old, new].map(|files| build_bundle(&checked(files)));
    let [old, new] = bundles.each_ref().map(|texts| aic::internal::compare::Side {
        paths: texts.keys().cloned().collect(),
        texts,
    });
    aic::internal::compare::compare(&old, &new).unwrap()
}

/// The commands and instructions of a rollout, one per line.
pub fn commands(comparison: &aic::internal::compare::Comparison) -> String {
    let steps = aic::internal::compare::rollout::steps(comparison).into_iter();
    Vec::from_iter(steps.flat_map(|step| step.commands)).join("\n")
}

/// A declaration that asks for monitoring, and gives Prometheus its volume.
pub const METRICS: &str = "storage node_disk : local_path { metrics = true, default = false }";
