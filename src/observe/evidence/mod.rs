//! Reads what tools report about a real cluster. Each reader recognizes its format by content, and
//! adds values with their source spans to one [`Observed`].

mod amd;
mod collectives;
mod counters;
mod dcgm;
mod describe;
pub mod facts;
pub(crate) mod gpu_model;
mod gpus;
mod hosts;
mod infiniband;
mod iproute;
pub(crate) mod kubernetes;
mod lldp;
mod metrics;
mod rates;
mod records;
mod split;
mod tables;
mod text;
pub mod topology_matrix;

use std::sync::{Arc, LazyLock};

use crate::k8s::manifests::yaml::Node;
use crate::plan::inventory::{ListedCable, ListedHost};
use crate::support::base::{FileId, SourceMap, Span, parallel};
use facts::{Fact, Value};
use text::{Input, Section};

/// Everything that was read from a set of files.
#[derive(Debug, Default)]
pub struct Observed {
    /// The formats that were recognized in each file. Other files are not listed.
    pub formats: Vec<(FileId, &'static str)>,
    /// Input that has a known format, but is truncated or not understood.
    pub errors: Vec<(Span, String)>,
    /// The places of the `errors` that concern only health or a test, and not what a host has.
    pub(crate) health_doubts: Vec<Span>,
    /// What tools report about hosts, links and tests.
    pub facts: Vec<Fact>,
    /// Kubernetes objects.
    pub(crate) objects: Vec<Arc<Node>>,
    pub(crate) hosts: Vec<ListedHost>,
    pub(crate) cables: Vec<ListedCable>,
    /// Notes about the parts of recognized files that no reader uses.
    pub(crate) skipped: Vec<String>,
}

/// Adds the contents of the input, and returns whether the input has the reader's format.
type Reader = fn(&Input, &mut Observed) -> bool;

/// The first reader that recognizes an input gets it.
const READERS: &[(&str, Reader)] = &[
    ("nvidia-smi topo -m", topology_matrix::read),
    ("nccl-tests", collectives::read),
    ("ibnetdiscover", infiniband::read_topology),
    ("iblinkinfo", infiniband::read_links),
    ("perftest", rates::read_perftest),
    ("fio", rates::read_fio),
    ("ip addr", iproute::read_addresses),
    ("ip route", iproute::read_routes),
    ("LLDP", lldp::read),
    ("DCGM diagnostics", dcgm::read),
    ("DCGM metrics", metrics::read),
    ("nvidia-smi", gpus::read),
    ("nvidia-smi GPU list", gpus::read_list),
    ("AMD SMI", amd::read),
    ("port counters", counters::read),
    ("port states", hosts::read_ports),
    ("host facts", hosts::read),
];

/// The messages of a driver that has lost a device or cannot start.
static LOST: LazyLock<regex::Regex> = LazyLock::new(|| {
    text::regex(
        "Unable to determine the device handle|GPU is lost|fallen off the bus|No devices were found\
        |NVIDIA-SMI has failed|Failed to initialize NVML|infoROM is corrupted|amdgpu not found in \
        modules|Driver not initialized|No AMD GPUs|Unable to detect any GPU devices",
    )
});

impl Observed {
    /// Reads the given files of `sources`.
    pub fn read(sources: &SourceMap, files: &[FileId]) -> Self {
        let parts = parallel::parts(files, 16, |files| {
            let mut part = Self::default();
            for (file, source) in files.iter().map(|file| (*file, sources.get(*file))) {
                part.read_file(&Input::new(file, &source.name, &source.text));
            }
            part
        });
        parts.into_iter().fold(Self::default(), Self::merge)
    }

    /// Reads one file, and keeps only what `aic verify` needs.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn read_briefly(file: FileId, name: &str, text: &str) -> Self {
        let mut out = Self::default();
        out.read_file(&Input { is_brief: true, ..Input::new(file, name, text) });
        out.facts.shrink_to_fit();
        out
    }

    /// Reads a file. The acceptance scripts write several sections to one file.
    fn read_file(&mut self, file: &Input) {
        let format = if file.text.starts_with(text::MARKER) {
            for section in file.sections() {
                self.read_section(&section);
            }
            "acceptance"
        } else if kubernetes::read(file, self) {
            "kubectl"
        } else if let Some(format) = self.read_saved(file) {
            format
        } else if tables::read(file, self) {
            "inventory or cable list"
        } else {
            return;
        };
        self.formats.push((file.file, format));
    }

    /// Reads text from a terminal or a log. Returns the first format that was recognized.
    fn read_saved(&mut self, file: &Input) -> Option<&'static str> {
        let Some(hosts) = split::clean(file.text) else { return self.read_outputs(file) };

        let mut first = None;
        for split::Cleaned { host, text, origins } in &hosts {
            let format = self.read_outputs(&Input { whole: text, text, host, origins, ..*file });
            first = first.or(format);
        }
        first
    }

    /// Reads the output of one command of the acceptance scripts. If a test exits with an error
    /// that its output does not explain, one failure replaces its facts.
    fn read_section(&mut self, Section { input, exit_code }: &Section) {
        const NOT_FOUND: i32 = 127;
        let label = input.label;
        let Some(code) = *exit_code else {
            return self.doubt(input, label, "the output is truncated");
        };
        if code == NOT_FOUND {
            let tool = missing_tool(input).unwrap_or(label.trim_start_matches("facts "));
            return self.add(input, label, Value::MissingTool(tool.into()));
        }

        // A failure that the output describes is more exact than the exit code.
        let first_new = self.facts.len();
        let is_recognized = self.read_outputs(input).is_some();
        if self.facts[first_new..].iter().any(|fact| fact.value.is_failure()) {
            return;
        }

        if code != 0 && input.is_test() {
            self.facts.truncate(first_new);
            self.add(input, label, failed_test(input, code));
        } else if let Some(doubt) = doubt_about_section(input, code, is_recognized) {
            for fact in &mut self.facts[first_new..] {
                fact.is_partial = true;
            }
            self.doubt(input, label, &doubt);
        }
    }

    /// Returns the first format that was recognized.
    fn read_outputs(&mut self, input: &Input) -> Option<&'static str> {
        let (mut first, mut programs) = (None, Vec::new());
        for output in split::outputs(input) {
            let format = self.read_output(&output.input, output.reader);
            if format.is_none() && !output.input.text.trim().is_empty() {
                // The arguments and variables of a command can be secrets.
                let mut words = output.input.command.split_whitespace();
                programs.extend(words.find(|word| *word != "sudo" && !word.contains('=')));
            }
            first = first.or(format);
        }

        programs.dedup();
        if first.is_some() && input.label.is_empty() && !programs.is_empty() {
            self.skipped.push(format!(
                "{}: skipped the output of `{}`",
                input.name,
                programs.join("`, `")
            ));
        }

        first
    }

    /// Reads the output of one command, trying the `expected` reader first, and returns its format.
    /// A parse error or a driver failure marks all facts of this output as partial.
    fn read_output(&mut self, input: &Input, expected: &str) -> Option<&'static str> {
        let first_fact = self.facts.len();
        let first_error = self.errors.len();
        let mut readers = READERS.iter().filter(|(name, _)| *name == expected).chain(READERS);
        let mut format = readers.find(|(_, read)| read(input, self)).map(|(name, _)| *name);

        // A failed driver explains all that the reader has not understood.
        let lost = LOST.find(input.text).and_then(|found| input.line_with(&[found.as_str()]));
        if let Some(line) = lost {
            self.errors.truncate(first_error);
            self.add(
                input,
                line,
                Value::Failure { tool: facts::GPU_DRIVER, reason: format!("{line:.200}") },
            );
            format = format.or(Some("nvidia-smi"));
        } else if format.is_none() {
            format = self.explain_unrecognized(input, expected);
        }

        let is_partial = self.errors.len() > first_error || lost.is_some();
        for fact in &mut self.facts[first_fact..] {
            fact.is_partial = is_partial;
            fact.may_be_cut |= matches!(fact.value, Value::Gpus(_)) && input.may_omit_gpus();
        }
        format
    }

    fn explain_unrecognized(&mut self, input: &Input, expected: &str) -> Option<&'static str> {
        if let Some(tool) = missing_tool(input) {
            self.add(input, tool, Value::MissingTool(tool.into()));
            return Some("missing tool");
        }
        if expected.is_empty() {
            return None;
        }

        let line = input.text.trim().lines().next().unwrap_or(input.text);
        if hosts::is_translated(input.text) {
            self.doubt(input, line, "this output of lscpu is translated; run `LC_ALL=C lscpu`");
            return Some("translated output");
        }
        self.doubt(input, line, &format!("this output of {expected} is incomplete"));
        Some("incomplete output")
    }

    fn add(&mut self, input: &Input, at: &str, value: Value) {
        self.facts.push(input.fact(at, value));
    }

    /// Records a line that a reader does not understand. Nothing in its output can pass.
    fn doubt(&mut self, input: &Input, line: &str, reason: &str) {
        self.errors.push((input.span(line.trim()), reason.into()));
    }

    /// Like [`Self::doubt`], for a line that an import does not use.
    fn doubt_health(&mut self, input: &Input, line: &str, reason: &str) {
        self.health_doubts.push(input.span(line.trim()));
        self.doubt(input, line, reason);
    }

    pub(crate) fn matrices(&self) -> impl Iterator<Item = &topology_matrix::Matrix> {
        self.facts.iter().filter_map(|fact| match &fact.value {
            Value::Matrix(matrix) => Some(matrix),
            _ => None,
        })
    }

    /// Adds what was read from other files.
    #[must_use]
    pub fn merge(mut self, other: Self) -> Self {
        self.formats.extend(other.formats);
        self.errors.extend(other.errors);
        self.health_doubts.extend(other.health_doubts);
        self.objects.extend(other.objects);
        self.hosts.extend(other.hosts);
        self.skipped.extend(other.skipped);
        self.cables.extend(other.cables);
        self.facts.extend(other.facts);
        self
    }

    /// The Kubernetes objects of one kind.
    pub(crate) fn of_kind<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a Node> + Clone {
        self.objects.iter().map(|object| &**object).filter(move |object| object.str("kind") == kind)
    }
}

/// The program that a shell or `timeout` could not find.
fn missing_tool<'a>(input: &Input<'a>) -> Option<&'a str> {
    static MESSAGE: LazyLock<regex::Regex> = LazyLock::new(|| {
        text::regex(concat!(
            r"([a-z_-]+): (?:command )?not found",
            r"|(?:run command|Command) ['‘`\x22]([a-z_-]+)['’\x22](?::| not found)",
        ))
    });

    let captures = MESSAGE.captures(input.text)?;
    let tool = captures.get(1).or(captures.get(2))?;
    Some(tool.as_str())
}

fn failed_test(input: &Input, code: i32) -> Value {
    let reason = match input.text.lines().rfind(|line| !line.trim().is_empty()) {
        Some(last) => format!("exit code {code}: {last:.200}"),
        None => format!("exit code {code}"),
    };
    Value::Failure { tool: "the test", reason }
}

/// Why the facts of a section cannot pass.
fn doubt_about_section(input: &Input, code: i32, is_recognized: bool) -> Option<String> {
    let label = input.label;
    if code == 0 {
        let must_have_output = input.is_test() || label.ends_with("-smi");
        return (must_have_output && !is_recognized)
            .then(|| format!("the output of `{label}` has no known format"));
    }

    // `grep` fails if the host lacks one of the files.
    let command = label.strip_prefix("facts ").unwrap_or(label).trim();
    (!command.ends_with("grep")).then(|| format!("`{command}` ended with exit code {code}"))
}
