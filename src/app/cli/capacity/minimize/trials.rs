//! Compiles the design with given parameter values, and lists what keeps it from passing.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::io::Write as _;
use std::rc::Rc;

use crate::app::cli::CompileArgs;
use crate::app::cli::options::{compile_with, options};
use crate::generate::Compilation;
use crate::generate::project::Target;
use crate::language::lang::Options;
use crate::plan::nodes::placement::Proof;
use crate::support::base::{Severity, Span, parallel};

const MOST_TRIALS: usize = 3000;
const MOST_HOSTS: usize = 16_384;
/// The most designs that are compiled at once. It does not depend on the number of CPUs, so that
/// the search is the same on every machine.
pub const BATCH: usize = 16;
pub const FAILED_ASSERT: &str = "AIC0120";
const UNCHECKED_ASSERT: &str = "AIC0122";

/// From the mildest to the worst. An obstacle can hide milder ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Class {
    Warning,
    /// A failed assertion, or workloads that do not fit.
    Need,
    Error,
    /// The design could not be evaluated, so no rule has run.
    Invalid,
}

/// Identifies an obstacle across trials, although the numbers in its message change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    pub class: Class,
    pub code: &'static str,
    span: Option<Span>,
}

/// The message of each obstacle.
pub type Obstacles = BTreeMap<Key, String>;

/// Why the search ends without an answer.
pub enum Stop {
    /// The command or the project is wrong.
    Input(String),
    NoAnswer(Vec<String>),
}

impl From<String> for Stop {
    fn from(message: String) -> Self {
        Self::Input(message)
    }
}

/// The labels and notes of diagnostics, which have the values that an assertion compares.
type Labels = BTreeMap<Option<Span>, String>;

/// What the search keeps of one compilation.
struct Trial {
    obstacles: Obstacles,
    labels: Labels,
    hosts: usize,
}

impl Trial {
    fn run(target: &Target, common: &CompileArgs, options: Options) -> Result<Self, String> {
        let c = compile_with(&target.disk, target, common, options, false)?;
        let labels = c.diagnostics.iter().map(|diagnostic| {
            (diagnostic.span(), format!("{:?}{:?}", diagnostic.labels, diagnostic.notes))
        });
        Ok(Self {
            obstacles: obstacles(&c, common.deny_warnings),
            labels: labels.collect(),
            hosts: c.design.hosts.len(),
        })
    }
}

pub struct Trials<'a> {
    pub names: &'a [String],
    target: &'a Target,
    common: &'a CompileArgs,
    /// Advice is no obstacle, and some of it needs a second plan of each fabric.
    without_advice: CompileArgs,
    options: Options,
    known: BTreeMap<Vec<i64>, Rc<Obstacles>>,
    labels: BTreeMap<Vec<i64>, Labels>,
    /// The failed trials with more than [`MOST_HOSTS`]. Larger ones would take minutes.
    huge: Vec<Vec<i64>>,
    /// The parameter whose growth has removed an error. `None` if none has.
    pub remedies: BTreeMap<Key, Option<usize>>,
}

impl<'a> Trials<'a> {
    pub fn new(
        target: &'a Target,
        names: &'a [String],
        common: &'a CompileArgs,
    ) -> Result<Self, String> {
        // A lock file describes one size, and would object to every other.
        let lock = Some(format!("{}.none", target.lock));
        let options = Options { lock, ..options(target, common)? };
        let (known, labels, huge, remedies) = Default::default();
        let without_advice = CompileArgs { hides_advice: true, ..common.clone() };
        Ok(Self { names, target, common, without_advice, options, known, labels, huge, remedies })
    }

    pub fn count(&self) -> usize {
        self.known.len()
    }

    /// The values that the design and the command line give to the parameters.
    pub fn start(&self) -> Result<Vec<i64>, String> {
        let mut values = Vec::new();
        for (index, name) in self.names.iter().enumerate() {
            if self.names[..index].contains(name) {
                return Err(format!("`--minimize` names `{name}` twice"));
            }

            self.check_parameter(name)?;
            let c = self.run(Options { ask: vec![name.clone()], ..self.options.clone() })?;
            let Some(value) = c.answers.first().and_then(|answer| answer.as_ref()?.parse().ok())
            else {
                let error = c
                    .diagnostics
                    .iter()
                    .find(|found| found.severity == Severity::Error && !c.is_complete);
                let reason = error.map(|error| format!(": {}", error.message)).unwrap_or_default();
                return Err(format!("`{name}` is not an integer parameter with a value{reason}"));
            };
            values.push(value);
        }
        Ok(values)
    }

    /// Fails unless `--set` can give the name an integer.
    fn check_parameter(&self, name: &str) -> Result<(), String> {
        if name.ends_with(".aic") {
            return Err(format!("write `{name}` before `--minimize`"));
        }

        let mut options = self.options.clone();
        options.set.push((name.into(), "1".into()));
        let c = self.run(options)?;
        if let Some(error) = c
            .diagnostics
            .iter()
            .find(|found| found.code == crate::language::lang::codes::SYNTAX_ERROR)
        {
            let place =
                error.span().map_or_else(|| self.target.entry.clone(), |at| c.sources.location(at));
            return Err(format!("{place}: {}", error.message));
        }

        let is_at_setting = |span: Span| c.sources.get(span.file).name == format!("--set {name}");
        match c.diagnostics.iter().find(|found| found.span().is_some_and(is_at_setting)) {
            Some(found) => Err(format!("`--minimize {name}`: {}", found.message)),
            None => Ok(()),
        }
    }

    pub fn settings(&self, values: &[i64]) -> Vec<String> {
        self.names.iter().zip(values).map(|(name, value)| format!("{name}={value}")).collect()
    }

    fn run(&self, options: Options) -> Result<Compilation, String> {
        compile_with(&self.target.disk, self.target, self.common, options, false)
    }

    pub fn compile(&self, values: &[i64]) -> Result<Compilation, String> {
        self.run(self.options_for(values))
    }

    fn options_for(&self, values: &[i64]) -> Options {
        let mut options = self.options.clone();
        options.set.extend(self.names.iter().cloned().zip(values.iter().map(i64::to_string)));
        options
    }

    pub fn obstacles(&mut self, values: &[i64]) -> Result<Rc<Obstacles>, Stop> {
        if let Some(known) = self.known_obstacles(values) {
            return Ok(known);
        }

        let settings = self.settings(values).join(" ");
        if self.count() >= MOST_TRIALS {
            return Err(Stop::NoAnswer(vec![format!(
                "the search gave up at {settings}, after its limit of {MOST_TRIALS} designs; \
                start nearer to the answer with `--set`"
            )]));
        }
        show_progress(&format!("design {}: {settings}", self.count() + 1));

        let trial = Trial::run(self.target, &self.without_advice, self.options_for(values))?;
        Ok(self.record(values.to_vec(), trial))
    }

    /// Compiles designs in parallel whose obstacles the caller is about to ask for.
    pub fn prepare(&mut self, mut designs: Vec<Vec<i64>>) -> Result<(), Stop> {
        designs.retain(|values| self.known_obstacles(values).is_none());
        designs.truncate(MOST_TRIALS.saturating_sub(self.count()));

        for batch in designs.chunks(BATCH) {
            let settings = self.settings(&batch[0]).join(" ");
            show_progress(&format!("design {}: {settings}", self.count() + 1));

            let (target, common) = (self.target, &self.without_advice);
            let options = Vec::from_iter(batch.iter().map(|values| self.options_for(values)));
            let trials = parallel::consume(options, |options| Trial::run(target, common, options));
            for (values, trial) in batch.iter().zip(trials) {
                self.record(values.clone(), trial?);
            }
        }
        Ok(())
    }

    /// A design that is no smaller than a huge one is taken to have its obstacles.
    fn known_obstacles(&self, values: &[i64]) -> Option<Rc<Obstacles>> {
        let is_below = |huge: &&Vec<i64>| huge.iter().zip(values).all(|(low, high)| low <= high);
        let known =
            self.known.get(values).or_else(|| self.known.get(self.huge.iter().find(is_below)?));
        known.cloned()
    }

    fn record(&mut self, values: Vec<i64>, trial: Trial) -> Rc<Obstacles> {
        if trial.hosts > MOST_HOSTS && trial.obstacles.keys().any(|key| key.class == Class::Error) {
            self.huge.push(values.clone());
        }
        self.labels.insert(values.clone(), trial.labels);
        self.known.entry(values).or_insert(trial.obstacles.into()).clone()
    }

    /// The values with the smallest sum among the trials that have passed.
    pub fn smallest_passing(&self) -> Option<Vec<i64>> {
        let passes = |found: &Obstacles| found.keys().all(|key| key.class == Class::Warning);
        let passing = self.known.iter().filter(|(_, found)| passes(found));
        let best = passing.min_by_key(|(values, found)| (found.len(), values.iter().sum::<i64>()));
        best.map(|(values, _)| values.clone())
    }

    /// Whether two finished trials have an obstacle with the same numbers.
    pub fn agree_on(&self, key: &Key, trials: [&[i64]; 2]) -> bool {
        let [first, second] = trials.map(|values| {
            Some((self.known.get(values)?.get(key)?, self.labels.get(values)?.get(&key.span)))
        });
        first.is_some() && first == second
    }
}

/// Replaces the current line of a terminal.
pub fn show_progress(text: &str) {
    if std::io::stderr().is_terminal() {
        _ = write!(std::io::stderr(), "\r\x1b[K{text:.78}");
    }
}

fn obstacles(c: &Compilation, denies_warnings: bool) -> Obstacles {
    let mut all = Obstacles::new();
    for found in &c.diagnostics {
        let class = match found.severity {
            Severity::Advice => continue,
            _ if found.code == UNCHECKED_ASSERT => continue,
            Severity::Warning if denies_warnings => Class::Need,
            Severity::Warning => Class::Warning,
            Severity::Error if found.code == FAILED_ASSERT => Class::Need,
            Severity::Error if c.is_complete => Class::Error,
            Severity::Error => Class::Invalid,
        };
        let span = found.labels.first().map(|label| label.span);
        all.entry(Key { class, code: found.code, span }).or_insert_with(|| found.message.clone());
    }

    // Another error can be the reason why a value is unknown.
    if all.keys().all(|key| key.class < Class::Error) {
        for assert in c.diagnostics.iter().filter(|found| found.code == UNCHECKED_ASSERT) {
            let span = assert.span();
            let condition = span.map_or("", |span| c.sources.text(span));
            let key = Key { class: Class::Error, code: UNCHECKED_ASSERT, span };
            all.insert(key, format!("`{condition}`: {}", assert.message));
        }
    }

    let unplaced =
        (c.is_complete && c.nodes.proof != Proof::Fits).then(|| super::super::verdict(c, &c.nodes));
    let without_hosts = super::super::without_hosts(c);
    if let Some(message) = unplaced.or(without_hosts).or(super::super::missing_paths(c).pop()) {
        all.insert(Key { class: Class::Need, code: "placement", span: None }, message);
    }
    all
}
