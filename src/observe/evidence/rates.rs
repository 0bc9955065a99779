//! Reads the results of perftest and fio.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::facts::{Disk, Value};
use super::records::WRONG_COLUMNS;
use super::text::{contains_any, elements, measure, number, starts_with_digit};
use super::{Input, Observed};

fn failure(input: &Input, observed: &mut Observed, tool: &'static str, line: &str) -> bool {
    observed.add(input, line, Value::Failure { tool, reason: line.chars().take(200).collect() });
    true
}

/// A result of perftest.
struct Row<'a> {
    bytes: u64,
    average: f64,
    line: &'a str,
}

impl<'a> Row<'a> {
    /// `--cpu_util` adds a column.
    fn parse(line: &'a str) -> Option<Self> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let ([size, iterations, _, average, _] | [size, iterations, _, average, _, _]) = words[..]
        else {
            return None;
        };
        iterations.parse::<u64>().ok()?;

        let average = measure(&average.replace(',', "."), &[])?;
        Some(Self { bytes: size.parse().ok()?, average, line: line.trim() })
    }

    /// The rate in one direction, if the output names its unit.
    fn gbps(&self, output: &str) -> Option<f64> {
        let total = if output.contains("[Gb/sec]") {
            self.average
        } else if contains_any(output, &["[MB/sec]", "[MiB/sec]"]) {
            // perftest's `MB/sec` are MiB per second.
            self.average * 8.0 * 1_048_576.0 / 1e9
        } else {
            return None;
        };
        Some(if output.contains("Bidirectional") { total / 2.0 } else { total })
    }
}

/// The row with the largest messages, if a rule closes its table. The table of an endless run has
/// no end, but repeats one size. Its slowest row counts, except for a last one that may be cut.
fn largest_row(output: &str) -> Option<Row<'_>> {
    let row = output.lines().filter_map(Row::parse).max_by_key(|row| row.bytes)?;
    let (_, after) = output.rsplit_once(row.line)?;
    if after.contains("-----") {
        return Some(row);
    }

    let complete = output.split_inclusive('\n').filter(|line| line.ends_with('\n'));
    let rows = Vec::from_iter(complete.filter_map(|line| Row::parse(line.trim_end())));
    if rows.len() < 2 || rows.iter().any(|other| other.bytes != row.bytes) {
        return None;
    }
    let rate = |row: &Row| row.gbps(output).unwrap_or(0.0);
    rows.into_iter().min_by(|a, b| rate(a).total_cmp(&rate(b)))
}

/// A line of the only table that starts like a row but is none.
fn odd_row(output: &str) -> Option<&str> {
    if output.matches("#bytes").count() != 1 {
        return None;
    }
    let mut table = output.lines().skip_while(|line| !line.contains("#bytes")).map(str::trim);
    table.find(|line| starts_with_digit(line) && Row::parse(line).is_none())
}

/// The name in `Device : mlx5_0`.
fn device(output: &str) -> Option<&str> {
    output.split("Device").nth(1)?.split_whitespace().nth(1)
}

/// Records the RDMA bandwidth at the largest message size, or the failure of the test. Returns
/// whether the input is perftest output, even if it is unusable.
pub(super) fn read_perftest(input: &Input, observed: &mut Observed) -> bool {
    let Some(marker) = input.line_with(&["BW Test", "BW average["]) else { return false };
    let errors = ["Completion with error", " failed: ", "Couldn't ", "Unable to ", "Failed to "];
    if let Some(line) = input.line_with(&errors) {
        return failure(input, observed, "perftest", line);
    }

    if let Some(line) = odd_row(input.text) {
        observed.doubt_health(input, line, WRONG_COLUMNS);
    }
    let Some(row) = largest_row(input.text) else {
        observed.doubt_health(input, marker, "the perftest output is truncated");
        return true;
    };

    match row.gbps(input.text) {
        Some(gbps) if row.bytes >= 64 << 10 => {
            let device = device(input.text).unwrap_or("").into();
            observed.add(input, row.line, Value::Rdma { device, gbps });
        }
        _ => observed.doubt_health(
            input,
            row.line,
            "perftest needs a unit, and messages of at least 64 KiB",
        ),
    }
    true
}

/// Records one result for all jobs, or the failure of the run. Returns whether the input is fio
/// output, even if it is unusable.
pub(super) fn read_fio(input: &Input, observed: &mut Observed) -> bool {
    if let Some(line) = input.line_with(&["fio: pid=", ": verify failed at file"]) {
        return failure(input, observed, "fio", line);
    }
    if !input.text.contains("\"fio version\"") {
        return read_fio_text(input, observed);
    }

    let Some((json, at)) = input.json("\"fio version\"", observed) else { return true };
    let jobs = elements(&json["jobs"]);
    for job in jobs {
        if let Some(error) = job["error"].as_i64()
            && error != 0
        {
            let reason = format!("job {} ended with error {error}", job["jobname"]);
            observed.add(input, at, Value::Failure { tool: "fio", reason });
            return true;
        }
    }

    let disk = Disk {
        job: json["jobs"][0]["jobname"].as_str().unwrap_or("").into(),
        read: json_rate(jobs, "read"),
        write: json_rate(jobs, "write"),
        sync_p99_ms: jobs.iter().filter_map(json_sync_p99_ms).reduce(f64::max),
    };
    add_disk(input, observed, at, disk)
}

/// The jobs of a group run together, and groups run one after the other.
fn json_rate(jobs: &[Json], direction: &str) -> f64 {
    let mut groups = BTreeMap::<_, f64>::new();
    for job in jobs {
        if let Some(kibibytes) = job[direction]["bw"].as_f64() {
            *groups.entry(job["groupid"].as_i64()).or_default() += kibibytes * 1024.0;
        }
    }
    groups.into_values().fold(0.0, f64::max)
}

fn json_sync_p99_ms(job: &Json) -> Option<f64> {
    let nanoseconds = job["sync"]["lat_ns"]["percentile"]["99.000000"].as_f64()?;
    (nanoseconds > 0.0).then_some(nanoseconds / 1e6)
}

fn add_disk(input: &Input, observed: &mut Observed, at: &str, disk: Disk) -> bool {
    match disk.read + disk.write > 0.0 {
        true => observed.add(input, at, Value::Disk(disk)),
        false => observed.doubt_health(input, at, "the fio output has no bandwidth"),
    }
    true
}

/// Bytes per second, from a string such as `2462MiB/s`.
fn bandwidth(text: &str) -> Option<f64> {
    let unit =
        text.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.').strip_suffix("B/s")?;

    let prefix = unit.trim_end_matches('i');
    let power =
        ["", "K", "M", "G", "T"].iter().position(|known| prefix.eq_ignore_ascii_case(known))?;
    let base: f64 = if unit.ends_with('i') { 1024.0 } else { 1000.0 };
    Some(number(text)? * base.powi(power as i32))
}

/// Reads the default output format of fio. Returns whether the format was recognized.
fn read_fio_text(input: &Input, observed: &mut Observed) -> bool {
    let Some(marker) = input.line_with(&["(groupid=", "Run status group", "fsync/fdatasync/"])
    else {
        return false;
    };
    if let Some(line) = input.text.lines().find(|line| is_fio_error(line)) {
        return failure(input, observed, "fio", line);
    }

    let disk = Disk {
        job: marker.split(':').next().unwrap_or("").into(),
        read: text_rate(input, observed, "READ: "),
        write: text_rate(input, observed, "WRITE: "),
        sync_p99_ms: text_sync_p99_ms(input, observed),
    };

    // A latency test needs no bandwidth.
    if disk.sync_p99_ms.is_some() {
        observed.add(input, marker, Value::Disk(disk));
        return true;
    }
    add_disk(input, observed, marker, disk)
}

fn is_fio_error(line: &str) -> bool {
    let is_message =
        line.starts_with("fio: ") && contains_any(line, &["error", "disallowed", "failed"]);
    let is_failed_job =
        line.contains("(groupid=") && line.split("err=").nth(1).and_then(number) > Some(0.0);
    is_message || is_failed_job
}

/// The highest rate in the summary lines that have this start.
fn text_rate(input: &Input, observed: &mut Observed, start: &str) -> f64 {
    let mut highest = 0.0;
    for line in input.text.lines().filter(|line| line.trim_start().starts_with(start)) {
        match summary_rate(line) {
            Some(rate) => highest = rate.max(highest),
            None => observed.doubt_health(input, line, "this bandwidth is not understood"),
        }
    }
    highest
}

fn summary_rate(line: &str) -> Option<f64> {
    let (_, rest) = line.split_once("bw=").or(line.split_once("aggrb="))?;
    bandwidth(rest.split([' ', ',']).next()?)
}

fn text_sync_p99_ms(input: &Input, observed: &mut Observed) -> Option<f64> {
    let mut all = Vec::new();
    for table in input.text.split("sync percentiles (").skip(1) {
        let heading = table.lines().next().unwrap_or(table);
        match p99_ms(table) {
            Some(milliseconds) => all.push(milliseconds),
            None => observed.doubt_health(input, heading, "the 99th percentile is missing"),
        }
    }
    all.into_iter().reduce(f64::max)
}

/// `table` starts with its unit. Its rows have the form `| 99.00th=[ 2376], …`.
fn p99_ms(table: &str) -> Option<f64> {
    let unit = match table.get(..4)? {
        "nsec" => 1e-6,
        "usec" => 1e-3,
        "msec" => 1.0,
        _ => return None,
    };
    let mut rows = table.lines().skip(1).take_while(|line| line.trim_start().starts_with('|'));
    let (_, rest) = rows.find_map(|row| row.split_once("99.00th=["))?;
    let (time, _) = rest.split_once(']')?;
    Some(measure(time.trim(), &[])? * unit)
}
