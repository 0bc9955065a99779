//! Reads the output of nccl-tests and rccl-tests.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value as Json;

use super::facts::{Collective, Value};
use super::records::WRONG_COLUMNS;
use super::split::without_tags;
use super::text::{contains_any, elements, measure, regex};
use super::{Input, Observed};

static RANGE: LazyLock<Regex> =
    LazyLock::new(|| regex(r"maxBytes ([0-9]+) step: ([0-9]+)\(factor\)"));

const NAMES: [&str; 10] = [
    "all_reduce",
    "all_gather",
    "reduce_scatter",
    "alltoall",
    "sendrecv",
    "broadcast",
    "hypercube",
    "scatter",
    "gather",
    "reduce",
];

const ERRORS: [&str; 7] = [
    "NCCL ERROR",
    "Test NCCL failure",
    "Test CUDA failure",
    "Test failure",
    "not enough slots",
    "exited with non-zero status",
    "Watchdog caught",
];

struct Row<'a> {
    line: &'a str,
    bytes: u64,
    algorithm: f64,
    bus: f64,
    is_reduction: bool,
    has_wrong_values: bool,
}

/// The names of the columns from `time` on. The columns before them vary, and can be empty.
fn columns(input: &Input) -> Vec<String> {
    let usual = "time algbw busbw #wrong time algbw busbw #wrong";
    let header = input.line_with(&["busbw"]).filter(|line| line.matches("algbw").count() == 2);
    let header = without_tags(header.unwrap_or(usual));
    let names = header.split_whitespace().skip_while(|name| !name.ends_with("time"));
    let names = Vec::from_iter(names.filter(|name| *name != "timestamp").map(str::to_owned));
    if names.len() < 8 { usual.split(' ').map(str::to_owned).collect() } else { names }
}

/// The faster of the out-of-place and in-place rates counts, unless the other is a fifth slower.
fn is_in_place_judged([outside, inside]: [f64; 2]) -> bool {
    let least = outside.min(inside);
    (inside > outside) != (least > 0.0 && least < 0.8 * outside.max(inside))
}

impl<'a> Row<'a> {
    /// Parses a result row. `text` is `line` without launcher tags. `columns` names only the last
    /// cells, from `time` on.
    fn parse(line: &'a str, text: &str, columns: &[String]) -> Option<Self> {
        let words = Vec::from_iter(text.split_whitespace().filter(|word| !is_timestamp(word)));
        let (head, cells) = words.split_at(words.len().checked_sub(columns.len())?);
        let [size, count, _data_type, operation @ ..] = head else { return None };
        if count.parse::<u64>().is_err() || !is_operation_and_root(operation) {
            return None;
        }

        // Each column occurs twice: out of place, and then in place.
        let algorithm = numbers_in("algbw", columns, cells)?;
        let bus = numbers_in("busbw", columns, cells)?;
        let wrong = numbers_in("#wrong", columns, cells)?;
        let judged =
            if is_in_place_judged([*bus.first()?, *bus.last()?]) { bus.len() - 1 } else { 0 };

        Some(Self {
            line: line.trim(),
            bytes: size.parse().ok()?,
            algorithm: *algorithm.get(judged)?,
            bus: bus[judged],
            // A sum with the root 0 is a plain reduce.
            is_reduction: operation.contains(&"sum") && operation.last() != Some(&"0"),
            has_wrong_values: wrong.iter().any(|count| *count >= 1.0),
        })
    }

    /// The bus bandwidth divided by the algorithm bandwidth, unless rounding hides it. For an
    /// all-reduce with n ranks, it is 2 (n - 1) / n.
    fn bus_factor(&self) -> Option<f64> {
        (self.algorithm > 1.0).then(|| self.bus / self.algorithm)
    }

    fn is_like_all_reduce(&self, ranks: usize) -> bool {
        let fits = |factor: f64| factor > 1.01 || (factor > 0.995 && ranks <= 2);
        self.is_reduction && self.bus_factor().is_none_or(fits)
    }

    fn ranks_of_all_reduce(&self) -> Option<usize> {
        let factor = self.bus_factor().filter(|factor| (0.99..1.999).contains(factor))?;
        Some((2.0 / (2.0 - factor)).round() as usize)
    }
}

fn is_timestamp(word: &str) -> bool {
    word.matches(':').count() == 2 || word.matches('-').count() == 2
}

/// The columns `redop` and `root`, of which each can be missing.
fn is_operation_and_root(words: &[&str]) -> bool {
    let is_name = |word: &str| word.chars().all(char::is_alphabetic);
    match words {
        [] => true,
        [first, _] if !is_name(first) => false,
        [last] | [_, last] => is_name(last) || last.parse::<i32>().is_ok(),
        _ => false,
    }
}

/// The values of all columns with this name. Returns `None` if one is not a number.
fn numbers_in(name: &str, columns: &[String], cells: &[&str]) -> Option<Vec<f64>> {
    let mut numbers = Vec::new();
    for (column, cell) in columns.iter().zip(cells) {
        let is_unchecked = column == "#wrong" && *cell == "N/A";
        if column == name && !is_unchecked {
            numbers.push(measure(cell, &[])?);
        }
    }
    Some(numbers)
}

/// The parts of a text log.
struct Log<'a> {
    input: Input<'a>,
    rows: Vec<Row<'a>>,
    /// The first line that starts like a row but is none.
    odd_line: Option<&'a str>,
    failure: Option<&'a str>,
    host_by_rank: BTreeMap<usize, &'a str>,
    /// The different lines that describe rank 0.
    first_ranks: BTreeSet<&'a str>,
}

/// Whether a table has the largest size that its header announces.
#[derive(PartialEq)]
enum Extent {
    Complete,
    Short,
    Unknown,
}

impl<'a> Log<'a> {
    fn new(input: &Input<'a>) -> Self {
        let mut log = Self {
            input: *input,
            rows: Vec::new(),
            odd_line: None,
            failure: failure(input),
            host_by_rank: BTreeMap::new(),
            first_ranks: BTreeSet::new(),
        };

        let columns = columns(input);
        for line in input.text.lines() {
            log.add_row(line, &columns);
            if let Some((rank, host)) = rank_and_host(line) {
                log.host_by_rank.insert(rank, host);
                if rank == 0 {
                    log.first_ranks.insert(line);
                }
            }
        }
        log
    }

    /// Adds the line if it is a result row. Keeps the first malformed row in `odd_line`.
    fn add_row(&mut self, line: &'a str, columns: &[String]) {
        let text = without_tags(line);
        let is_number = |word: &str| word.bytes().all(|b| b.is_ascii_digit());
        if text.trim_start().starts_with('#') || !text.split_whitespace().take(2).any(is_number) {
            return;
        }
        if let Some(row) = Row::parse(line, &text, columns) {
            self.rows.push(row);
            return;
        }

        // NCCL's log messages interrupt rows.
        let has_data_type = contains_any(&text, &["float", "half", "int", "double"]);
        if has_data_type && !contains_any(&text, &["NCCL ", "..."]) {
            self.odd_line.get_or_insert(line);
        }
    }

    fn largest(&self) -> Option<&Row<'a>> {
        self.rows.iter().max_by_key(|row| row.bytes)
    }

    /// Why the test has failed, as the rest of a sentence about it.
    fn error(&self) -> Option<String> {
        if let Some(line) = self.failure {
            return Some(format!("failed: {line:.200}"));
        }
        if self.first_ranks.len() > 1 {
            return Some(
                "has several ranks 0, so each host tested only itself; build nccl-tests \
                with MPI=1"
                    .into(),
            );
        }
        if self.rows.is_empty() && self.odd_line.is_none() && !self.input.text.contains("Avg bus") {
            return Some("printed no result after its header, so it hung or was stopped".into());
        }

        let summary = self.input.line_with(&["Out of bounds values"]);
        let is_wrong = self.rows.iter().any(|row| row.has_wrong_values)
            || summary.is_some_and(|line| line.contains("FAILED"));
        is_wrong.then(|| "returned wrong values".into())
    }

    /// Compares the largest row with `maxBytes` in the header. The result is `Unknown` if the sizes
    /// do not grow by a factor, or if the test has lowered that limit.
    fn extent(&self) -> Extent {
        let text = self.input.text;
        let (Some(range), Some(row)) = (RANGE.captures(text), self.largest()) else {
            return Extent::Unknown;
        };
        let (Ok(max), Ok(factor)) = (range[1].parse::<f64>(), range[2].parse::<f64>()) else {
            return Extent::Unknown;
        };
        if factor <= 1.0 || text.contains("Reducing maxBytes") {
            return Extent::Unknown;
        }

        let next_size = row.bytes as f64 * factor;
        if next_size > max { Extent::Complete } else { Extent::Short }
    }

    fn is_finished(&self) -> bool {
        let ends = ["Avg bus bandwidth", "Collective test concluded", "Out of bounds values"];
        self.extent() == Extent::Complete || contains_any(self.input.text, &ends)
    }

    fn doubt_table(&self, observed: &mut Observed, marker: &str) {
        let input = &self.input;
        if let Some(line) = self.odd_line {
            return observed.doubt_health(input, line, WRONG_COLUMNS);
        }
        let Some(largest) = self.largest() else {
            let is_interrupted = |line: &str| {
                line.contains("NCCL INFO")
                    && line.trim_start().starts_with(|c: char| c.is_ascii_digit())
                    && contains_any(line, &[" float ", " half ", " double "])
            };
            let reason = match input.text.lines().any(is_interrupted) {
                true => {
                    "NCCL's messages interrupt every row; send them elsewhere with NCCL_DEBUG_FILE"
                }
                false => "the table has no rows",
            };
            return observed.doubt_health(input, marker, reason);
        };
        if !self.is_finished() || (self.extent() == Extent::Short && !input.is_shortened()) {
            observed.doubt_health(
                input,
                largest.line,
                "the table ends before its largest message size",
            );
        }
    }

    fn listed_ranks(&self) -> usize {
        self.host_by_rank.last_key_value().map_or(0, |(rank, _)| rank + 1)
    }

    fn name(&self) -> &'static str {
        let is_like_all_reduce =
            self.largest().is_some_and(|row| row.is_like_all_reduce(self.listed_ranks()));
        name(&self.input).unwrap_or(if is_like_all_reduce { "all_reduce" } else { "" })
    }

    /// The rates give an estimate, which counts if the list is missing or clearly too short.
    fn ranks_of_all_reduce(&self) -> usize {
        let listed = self.listed_ranks();
        let Some(inferred) = self.largest().and_then(Row::ranks_of_all_reduce) else {
            return listed;
        };
        let is_list_short = 4 * inferred > 5 * listed && self.input.is_shortened();
        if listed == 0 || is_list_short { inferred } else { listed }
    }

    fn gpu(&self) -> Option<&'a str> {
        self.input.line_with(&["] AMD ", "] NVIDIA ", "] Tesla ", "] A100"])?.rsplit("] ").next()
    }

    fn run(&self) -> Collective {
        let name = self.name();
        let is_all_reduce = name == "all_reduce";
        let rows = self.rows.iter().filter(|row| row.bytes > 0);

        Collective {
            hosts: self.host_by_rank.values().copied().map(str::to_owned).collect(),
            ranks: if is_all_reduce { self.ranks_of_all_reduce() } else { self.listed_ranks() },
            gpu: self.gpu().unwrap_or("").to_owned(),
            series: rows.map(|row| (row.bytes, row.bus)).collect(),
            is_all_reduce,
            name,
            is_finished: self.is_finished(),
            uses_sockets: self.input.text.contains("Using network Socket"),
            error: self.error(),
        }
    }
}

/// `#  Rank  3 Group  0 Pid  7 on gpu-1 device  3 [0x5d] NVIDIA H100`
fn rank_and_host(line: &str) -> Option<(usize, &str)> {
    let head = line.split_once("Rank ")?.1.split_once(" device")?.0;
    let mut words = head.split_ascii_whitespace();
    let (rank, host) = (words.next()?.parse().ok()?, words.next_back()?);
    (words.next_back()? == "on" && rank < 1 << 24).then_some((rank, host))
}

fn name(input: &Input) -> Option<&'static str> {
    let start = input.line_with(&["Collective test starting", "Collective test concluded"]);
    let within = |text: &str| NAMES.into_iter().find(|name| text.contains(&format!("{name}_perf")));
    let named = start.and_then(within).or_else(|| within(input.command));
    named.or_else(|| within(input.text)).or((input.label == "all-reduce").then_some("all_reduce"))
}

/// The line that explains a failure best. A rank that loses its peer only reports the consequence.
fn failure<'a>(input: &Input<'a>) -> Option<&'a str> {
    let error = input.line_with(&ERRORS)?;
    let warnings = Vec::from_iter(input.text.lines().filter(|line| line.contains("NCCL WARN")));
    let cause =
        warnings.iter().find(|line| !contains_any(line, &["Connection ", "remote process"]));
    Some(cause.or(warnings.first()).unwrap_or(&error).trim())
}

/// Whether a line is the settings or the column names that each test prints.
pub(super) fn is_header(line: &str) -> bool {
    let Some(text) = line.trim_start().strip_prefix('#') else { return false };
    let has_words = |all: [&str; 2]| {
        all.iter().all(|wanted| text.split_whitespace().any(|word| word == *wanted))
    };
    has_words(["nThread", "nGpus"]) || has_words(["algbw", "busbw"]) && text.contains("time")
}

/// Records one run from JSON or a text log. Returns whether the format was recognized.
pub(super) fn read(input: &Input, observed: &mut Observed) -> bool {
    if input.text.contains("\"nccl_version\"") {
        read_json(input, observed);
        return true;
    }
    let markers = ["nThread ", "busbw", "Avg bus bandwidth", "_perf", "  float  ", "NCCL WARN"];
    let Some(marker) = input.line_with(&markers) else { return false };

    let log = Log::new(input);
    let has_header = input.text.lines().any(|line| is_header(&without_tags(line)));
    if log.rows.is_empty() && log.failure.is_none() && !has_header {
        return false;
    }

    let run = log.run();
    if run.error.is_none() {
        log.doubt_table(observed, marker);
    }
    let at = log.failure.or(log.largest().map(|row| row.line)).unwrap_or(marker);
    observed.add(input, at, Value::Collective(Box::new(run)));
    true
}

/// The message size and the bus bandwidth of a result.
fn json_point(result: &Json) -> Option<(u64, f64)> {
    let [outside, inside] =
        ["out_of_place", "in_place"].map(|place| result[place]["bus_bw"].as_f64().unwrap_or(0.0));
    let rate = if is_in_place_judged([outside, inside]) { inside } else { outside };
    Some((result["size"].as_u64()?, rate))
}

fn read_json(input: &Input, observed: &mut Observed) {
    let Some((json, at)) = input.json("\"nccl_version\"", observed) else { return };
    let devices = &json["config"]["devices"];
    let hosts = elements(devices).iter().filter_map(|device| device["hostname"].as_str());
    let is_all_reduce = contains_any(input.text, &["all_reduce", "AllReduce"]);
    let has_errors =
        json["out_of_bounds"]["count"].as_u64() > Some(0) || !elements(&json["errors"]).is_empty();

    let run = Collective {
        hosts: hosts.map(str::to_owned).collect(),
        ranks: elements(devices).len(),
        gpu: devices[0]["device_info"].as_str().unwrap_or("").to_owned(),
        series: elements(&json["results"]).iter().filter_map(json_point).collect(),
        is_all_reduce,
        name: if is_all_reduce { "all_reduce" } else { name(input).unwrap_or("") },
        is_finished: json["average_bus_bandwidth"].is_object(),
        uses_sockets: false,
        error: has_errors.then(|| "reported errors".into()),
    };
    observed.add(input, at, Value::Collective(Box::new(run)));
}
