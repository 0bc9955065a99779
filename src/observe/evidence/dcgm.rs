//! Reads the output of `dcgmi diag`.

use crate::support::base::compact::set_of;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

use super::facts::Value;
use super::text::contains_any;
use super::{Input, Observed};

/// The tests that load a GPU, by a word in their name. The others only inspect the software.
const HARDWARE: [&str; 10] = [
    "memory",
    "memtest",
    "pcie",
    "diagnostic",
    "stress",
    "power",
    "bandwidth",
    "pulse",
    "eud",
    "perf",
];

/// Words in the rows of the table that are not tests.
const REMARKS: [&str; 6] = ["Warning", "Info", "Error", "Version", "Detected", "Serial"];

#[derive(Clone, Copy, PartialEq)]
enum Status {
    Pass,
    Fail,
    Skip,
    Warn,
    Unknown,
}

impl Status {
    fn parse(text: &str) -> Self {
        match text {
            "Pass" => Self::Pass,
            "Fail" => Self::Fail,
            "Skip" => Self::Skip,
            "Warn" => Self::Warn,
            _ => Self::Unknown,
        }
    }
}

/// A test's status for some GPUs. Without a list, it applies to all of them.
struct Outcome<'a> {
    test: &'a str,
    status: Status,
    gpus: Vec<usize>,
    details: &'a str,
    at: &'a str,
}

impl<'a> Outcome<'a> {
    /// The names of the fields differ between versions.
    fn of_json(test: &'a str, result: &'a Json, at: &'a str) -> Self {
        let warnings = &result["warnings"];
        let details =
            [warnings, &warnings[0], &warnings[0]["warning"]].into_iter().find_map(Json::as_str);
        let ids = ["gpu_ids", "gpu_id", "entity_id"].map(|key| numbers(&result[key].to_string()));
        let status = result["status"].as_str().map_or(Status::Unknown, Status::parse);
        Self { test, status, gpus: ids.concat(), details: details.unwrap_or(""), at }
    }

    fn describe(&self) -> String {
        let mut text = self.test.to_owned();
        if let Some(index) = self.gpus.first() {
            text += &format!(" on GPU {index}");
        }
        if !self.details.is_empty() {
            text += &format!(": {}", self.details);
        }
        text
    }
}

fn numbers(text: &str) -> Vec<usize> {
    text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok()).collect()
}

#[derive(Default)]
struct Report<'a> {
    outcomes: Vec<Outcome<'a>>,
    /// The number of GPUs that DCGM has detected.
    detected: Option<usize>,
}

impl<'a> Report<'a> {
    /// Adds the results at any depth below `value`, because the nesting differs between versions.
    /// `test` is the name of the nearest enclosing object that has a name.
    fn add_json(&mut self, value: &'a Json, test: &'a str, at: &'a str) {
        let test = value["name"].as_str().unwrap_or(test);
        match value {
            Json::Object(fields) if fields.contains_key("status") => {
                self.outcomes.push(Outcome::of_json(test, value, at))
            }
            Json::Object(fields) => {
                for (key, inner) in fields {
                    if key != "test_summary" {
                        self.add_json(inner, test, at);
                    }
                }
            }
            Json::Array(list) => {
                for inner in list {
                    self.add_json(inner, test, at);
                }
            }
            _ => {}
        }
    }

    /// Parses the text table. A row without a name continues the test above it.
    fn of_table(text: &'a str) -> Self {
        let mut report = Self::default();
        let mut test = "";
        for row in text.lines().skip_while(|line| !is_header(line)).skip(1).filter_map(Row::parse) {
            let heading = if row.name.is_empty() { test } else { row.name };
            if heading.contains("Device IDs") {
                let ids = row.result.split(',').filter(|id| !id.trim().is_empty());
                *report.detected.get_or_insert(0) += ids.count();
            }

            // A remark about one GPU does not end the results of its test.
            let follows_gpu = report.outcomes.last().is_some_and(|last| !last.gpus.is_empty());
            if !(row.is_remark() && follows_gpu) {
                test = heading;
            }
            report.outcomes.extend(row.outcome(test));
        }
        report
    }

    fn with(&self, status: Status) -> impl Iterator<Item = &Outcome<'a>> {
        self.outcomes.iter().filter(move |outcome| outcome.status == status)
    }

    /// DCGM 4 summarizes a test before its GPUs. Such a summary is left out.
    fn failures(&self) -> Vec<&Outcome<'a>> {
        let mut failures = Vec::from_iter(self.with(Status::Fail));
        let by_gpu = failures.iter().filter(|failure| !failure.gpus.is_empty());
        let detailed_tests = set_of(by_gpu.map(|failure| failure.test));
        failures
            .retain(|failure| !failure.gpus.is_empty() || !detailed_tests.contains(failure.test));
        failures
    }

    fn record(&self, input: &Input, observed: &mut Observed, marker: &str) {
        let failed = self.failures();
        if let Some(odd) = self
            .outcomes
            .iter()
            .find(|outcome| matches!(outcome.status, Status::Warn | Status::Unknown))
        {
            observed.doubt_health(input, odd.at, "a DCGM test neither passed nor failed");
        }
        if failed.is_empty()
            && let Some(line) = input.line_with(&["| Warning", "| Error"])
        {
            observed.doubt_health(input, line, "DCGM passed a test with a warning");
        }

        let at = failed.first().map_or(marker, |outcome| outcome.at);
        let failures = failed.iter().map(|outcome| outcome.describe()).collect();
        observed.add(
            input,
            at,
            Value::Diagnostics { passed: self.with(Status::Pass).count(), failures },
        );
        if failed.is_empty() {
            self.record_tested_gpus(input, observed, marker);
        }
    }

    /// Records the lowest GPU count among the passed hardware tests, or an error if none passed.
    fn record_tested_gpus(&self, input: &Input, observed: &mut Observed, marker: &str) {
        let mut gpus_by_test = BTreeMap::<&str, BTreeSet<usize>>::new();
        for outcome in self.with(Status::Pass) {
            if contains_any(&outcome.test.to_lowercase(), &HARDWARE) {
                gpus_by_test.entry(outcome.test).or_default().extend(&outcome.gpus);
            }
        }
        if gpus_by_test.is_empty() {
            observed.doubt_health(
                input,
                marker,
                "DCGM ran no hardware test; use `dcgmi diag -r 2`",
            );
            return;
        }

        // A test without a list has run on all detected GPUs.
        let counts = gpus_by_test.values().map(BTreeSet::len).filter(|count| *count > 0);
        observed.add(input, marker, Value::TestedGpus(counts.chain(self.detected).min()));
    }
}

/// One of the tests is also named `Diagnostic`.
pub(super) fn is_header(line: &str) -> bool {
    line.contains("| Diagnostic ") && line.contains("| Result")
}

/// `| NAME | RESULT |`
struct Row<'a> {
    line: &'a str,
    name: &'a str,
    result: &'a str,
}

impl<'a> Row<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let line = line.trim();
        if !line.contains('|') || line.contains("-----") {
            return None;
        }
        let mut cells = line.trim_start_matches('|').split('|').map(str::trim);
        Some(Self { line, name: cells.next()?, result: cells.next().unwrap_or("") })
    }

    fn is_remark(&self) -> bool {
        contains_any(self.name, &REMARKS)
    }

    /// DCGM 4 prints `GPU0: Pass`, and DCGM 3 prints `Pass - GPUs: 0, 1`.
    fn status_and_gpus(&self) -> (&'a str, &'a str) {
        if let Some(rest) = self.result.strip_prefix("GPU")
            && let Some((index, status)) = rest.split_once(": ")
            && index.parse::<u8>().is_ok()
        {
            return (status, index);
        }
        self.result.split_once(" - ").unwrap_or((self.result, ""))
    }

    fn outcome(&self, test: &'a str) -> Option<Outcome<'a>> {
        let (status, gpus) = self.status_and_gpus();
        let status = Status::parse(status);

        let is_continuation = self.name.is_empty() && gpus.parse::<u8>().is_err();
        if status == Status::Unknown && (self.is_remark() || is_continuation) {
            return None;
        }
        Some(Outcome { test, status, gpus: numbers(gpus), details: "", at: self.line })
    }
}

pub(super) fn read(input: &Input, observed: &mut Observed) -> bool {
    let Some(header) = input.text.lines().find(|line| is_header(line)) else {
        return read_json(input, observed);
    };
    if !has_closing_rule(input.text) {
        observed.doubt_health(input, header, "the DCGM output is truncated");
    }
    Report::of_table(input.text).record(input, observed, header);
    true
}

fn has_closing_rule(table: &str) -> bool {
    let last = table.lines().map(str::trim).rfind(|line| line.starts_with(['|', '+']));
    last.is_some_and(|line| line.ends_with("---+") && !line.contains(char::is_alphabetic))
}

/// Records a JSON report. Returns whether the input is DCGM JSON. Invalid JSON also counts, and
/// `Input::json` records the error.
fn read_json(input: &Input, observed: &mut Observed) -> bool {
    let keys = ["\"DCGM GPU Diagnostic\"", "\"DCGM Diagnostic\""];
    let Some(key) = keys.into_iter().find(|key| input.text.contains(key)) else { return false };
    let Some((json, marker)) = input.json(key, observed) else { return true };

    // Point at the first failure, unless the JSON is on one long line.
    let at = input.line_with(&["\"Fail\""]).filter(|line| line.len() < 200).unwrap_or(marker);
    if let Some(error) = runtime_error(&json) {
        observed.add(input, at, Value::Failure { tool: "DCGM", reason: format!("{error:.200}") });
    }

    let mut report = Report::default();
    report.add_json(&json, "", at);
    report.record(input, observed, marker);
    true
}

fn runtime_error(json: &Json) -> Option<&str> {
    json.as_object()?.values().chain([json]).find_map(|value| value["runtime_error"].as_str())
}
