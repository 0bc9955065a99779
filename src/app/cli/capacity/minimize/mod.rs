//! `aic capacity --minimize`: the smallest parameter values at which a design passes.
//!
//! The search calculates nothing itself. It compiles the design, and reads the diagnostics.

mod first;
mod repair;
mod trials;

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::json;

use super::totals::Totals;
use crate::app::cli::{CompileArgs, Format, print_json, print_line};
use crate::generate::Compilation;
use crate::generate::project::Target;
use crate::plan::simulate::failures::{Dependencies, Topic};
use crate::plan::topology::storage::erasure;
use crate::support::base::compact::{Order as _, set_of};
use trials::{BATCH, Class, Key, Stop, Trials};

/// Every value up to this distance below the answer is tried, because passing values have gaps.
const WINDOW: i64 = 128;

/// The window while other parameters still fall, because each change of theirs voids the trials.
const NEAR: i64 = 8;

/// Above this value, a design is slow enough to make large steps worth their trials.
const LARGE: i64 = 32;

struct Answer {
    parameters: Vec<Parameter>,
    /// The limit that ended the search before it had lowered all values.
    gave_up: Option<String>,
    /// How far the other parameters were varied for smaller values of the first.
    ranges: Vec<String>,
    /// Whether a change of several other parameters together might allow a smaller first one.
    held_others: bool,
}

#[derive(Serialize)]
struct Parameter {
    name: String,
    value: i64,
    /// The obstacles at smaller values, the nearest first.
    ruled_out_by: Vec<Reason>,
}

#[derive(Serialize)]
struct Reason {
    code: &'static str,
    /// The message for the largest of the values.
    message: String,
    values: Vec<i64>,
}

/// Prints the answer or the obstacle. Returns whether there is an answer.
pub fn run(target: &Target, names: &[String], common: &CompileArgs) -> Result<bool, String> {
    let mut trials = Trials::new(target, names, common)?;
    let result = search(&mut trials);
    trials::show_progress("");

    let is_json = matches!(common.format, Format::Json);
    match &result {
        Ok(answer) => print_answer(&trials, answer, is_json)?,
        Err(Stop::Input(message)) => return Err(message.clone()),
        Err(Stop::NoAnswer(lines)) if is_json => {
            print_json(&json!({ "found": false, "obstacles": lines, "trials": trials.count() }))?
        }
        Err(Stop::NoAnswer(lines)) => print_line(&format!(
            "{}: found no values that pass\n  {}",
            target.entry,
            lines.join("\n  ")
        ))?,
    };
    Ok(result.is_ok())
}

fn search(trials: &mut Trials) -> Result<Answer, Stop> {
    let start = trials.start()?;
    let obstacles = match smallest(trials, start) {
        Ok(parameters) => return with_smallest_first(trials, parameters),
        Err(Stop::NoAnswer(obstacles)) => obstacles,
        Err(stop) => return Err(stop),
    };

    // Values that pass are an answer, even if smaller ones may exist.
    let Some(values) = trials.smallest_passing() else { return Err(Stop::NoAnswer(obstacles)) };
    let parameters = trials.names.iter().zip(values).map(|(name, value)| Parameter {
        name: name.clone(),
        value,
        ruled_out_by: Vec::new(),
    });
    let gave_up = obstacles.last().cloned();
    Ok(Answer { parameters: parameters.collect(), gave_up, ranges: Vec::new(), held_others: false })
}

/// Other values of the later parameters may allow a smaller first one.
fn with_smallest_first(
    trials: &mut Trials,
    mut parameters: Vec<Parameter>,
) -> Result<Answer, Stop> {
    let (names, mut ranges) = (trials.names, Vec::new());
    let mut values = Vec::from_iter(parameters.iter().map(|parameter| parameter.value));
    if values.len() < 2 {
        return Ok(Answer { parameters, gave_up: None, ranges, held_others: false });
    }

    let start = values.clone();
    let lowered = first::search(trials, &start).and_then(|mut outcome| {
        if let Some(found) = &mut outcome.values {
            parameters = lower_in_order(trials, found)?;
            values.clone_from(found);
        }
        Ok(outcome)
    });

    let (name, held) = (&names[0], trials.settings(&values)[1..].join(", "));
    let held_others = lowered.as_ref().is_ok_and(|outcome| outcome.held_others);
    let gave_up = match lowered {
        Ok(_) if held_others => {
            let text =
                format!("for a smaller `{name}`, the search held all but one of {held} fixed");
            ranges.push(text);
            None
        }
        Ok(outcome) => {
            ranges.extend(outcome.scanned.iter().map(|&index| {
                let (other, end) = (&names[index], first::range(start[index]));
                format!("for a smaller `{name}`, the search tried `{other}` from 0 to {end}")
            }));
            if outcome.only_probed {
                ranges.push(format!(
                    "where halving and doubling {} did not affect a smaller `{name}`, the search \
                    tried no other values",
                    trials.settings(&start)[1..].join(", ")
                ));
            }
            None
        }
        Err(Stop::NoAnswer(_)) => Some(format!(
            "the search reached its limit; a smaller `{name}` fails with {held} fixed"
        )),
        Err(stop) => return Err(stop),
    };
    Ok(Answer { parameters, gave_up, ranges, held_others })
}

/// Lowers the later parameters, but never at the cost of the first.
fn lower_in_order(trials: &mut Trials, values: &mut [i64]) -> Result<Vec<Parameter>, Stop> {
    for index in 1..values.len() {
        bisect(trials, values, index)?;
    }
    (0..values.len()).map(|index| lower(trials, values, index, WINDOW)).collect()
}

/// The value behind each assertion that compares one with a limit, such as the days of a job.
fn requirement_lines(c: &Compilation) -> Vec<String> {
    let mut lines = Vec::from_iter(c.requirements.iter().filter_map(|it| {
        Some(format!("  {}: {} ({})", it.label, it.value.as_ref()?, it.limit.as_ref()?))
    }));
    if !lines.is_empty() {
        lines.insert(0, "\nrequirements".into());
    }
    lines
}

fn smallest(trials: &mut Trials, start: Vec<i64>) -> Result<Vec<Parameter>, Stop> {
    // The repair would fix every other error first, and then start again. Two parameters are few
    // enough to try their small pairs anyway.
    if start.len() > 2 {
        repair::stop_at_constant_errors(trials, &start)?;
    }

    // The repair only doubles values, so it misses smaller ones and narrow ranges.
    let mut values = match repair::passing_values(trials, start) {
        Err(stop @ Stop::NoAnswer(_)) => small_passing(trials).ok_or(stop)?,
        result => result?,
    };
    let parameters = lower_all(trials, &mut values)?;

    match repair::with_fewer_warnings(trials, &values)? {
        Some(mut larger) => lower_all(trials, &mut larger),
        None => Ok(parameters),
    }
}

/// Tries every small pair of two parameters, or else starts again from 1.
fn small_passing(trials: &mut Trials) -> Option<Vec<i64>> {
    const SMALL: i64 = 16;
    if trials.names.len() != 2 {
        return repair::passing_values(trials, vec![1; trials.names.len()]).ok();
    }

    let mut pairs =
        (1..=SMALL).flat_map(|first| (1..=SMALL).map(move |second| vec![first, second]));
    pairs.find(|pair| {
        trials.obstacles(pair).is_ok_and(|all| all.keys().all(|key| key.class == Class::Warning))
    })
}

/// What the answer takes for granted.
fn assumptions(c: &crate::generate::Compilation) -> Vec<String> {
    let model = Dependencies::new(&c.design, &c.topology, &c.nodes, &c.manifests);
    let describe = |servers| {
        format!("assumes that {servers} never fail, and have their own racks and switch ports")
    };
    let mut all = Vec::from_iter(model.unchecked(&[Topic::ExternalStorage]).iter().map(describe));
    if c.requirements.iter().any(|requirement| requirement.reads_speed) {
        all.push(
            "the counts rest on the estimated speed, and the slow end of its range needs more; \
            measure your workload, and set its `efficiency`"
                .into(),
        );
    }
    all
}

fn lower_all(trials: &mut Trials, values: &mut [i64]) -> Result<Vec<Parameter>, Stop> {
    // A smaller value can let another parameter fall, so repeat until none does.
    loop {
        let before = values.to_vec();
        for index in 0..values.len() {
            bisect(trials, values, index)?;
        }
        if values != before || trade(trials, values)? {
            continue;
        }

        for index in 0..values.len() {
            let window = if values[index] > LARGE { NEAR } else { WINDOW };
            lower(trials, values, index, window)?;
        }
        if values != before {
            continue;
        }

        let mut parameters = Vec::new();
        for index in 0..values.len() {
            parameters.push(lower(trials, values, index, WINDOW)?);
        }
        if values == before {
            return Ok(parameters);
        }
    }
}

/// Halves a large value if doubling a much smaller one allows that. A large count can stand in for
/// a small one, as spare GPU racks do for the racks of switches. Returns whether a value changed.
fn trade(trials: &mut Trials, values: &mut [i64]) -> Result<bool, Stop> {
    let tolerated = set_of(trials.obstacles(values)?.keys().copied());
    for large in 0..values.len() {
        let saving = values[large] / 2;
        for small in 0..values.len() {
            if values[large] <= LARGE || values[small] + 1 >= saving {
                continue;
            }

            let mut traded = values.to_vec();
            traded[large] -= saving;
            traded[small] = 2 * values[small] + 1;
            if trials.obstacles(&traded)?.keys().all(|key| tolerated.contains(key)) {
                values.copy_from_slice(&traded);
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Brings a generous value near the answer in few steps.
fn bisect(trials: &mut Trials, values: &mut [i64], index: usize) -> Result<(), Stop> {
    let tolerated = set_of(trials.obstacles(values)?.keys().copied());
    let mut step = values[index] / 2;
    while step > 0 && values[index] > LARGE {
        values[index] -= step;
        if trials.obstacles(values)?.keys().any(|key| !tolerated.contains(key)) {
            values[index] += step;
        }
        step /= 2;
    }
    Ok(())
}

/// Sets one parameter to its smallest value that adds no obstacle, at most `window` below.
fn lower(
    trials: &mut Trials,
    values: &mut [i64],
    index: usize,
    window: i64,
) -> Result<Parameter, Stop> {
    let tolerated = set_of(trials.obstacles(values)?.keys().copied());
    let mut reasons = BTreeMap::<Key, Reason>::new();

    let (lowest, highest) = (values[index].saturating_sub(window).max(0), values[index]);
    for (step, value) in (lowest..=highest).enumerate() {
        // A small value often passes at once, which would waste the rest of a batch.
        if highest > LARGE && step.is_multiple_of(BATCH) {
            let next = (value..highest).take(BATCH);
            trials.prepare(next.map(|value| with_value(values, index, value)).collect())?;
        }

        values[index] = value;
        let obstacles = trials.obstacles(values)?;
        if obstacles.keys().all(|key| tolerated.contains(key)) {
            break;
        }

        for (key, message) in obstacles.iter().filter(|(key, _)| !tolerated.contains(key)) {
            let reason = reasons.entry(*key).or_insert(Reason {
                code: key.code,
                message: String::new(),
                values: Vec::new(),
            });
            reason.message.clone_from(message);
            reason.values.push(value);
        }
    }

    // That a selection is empty says little if a real need applies above it.
    if reasons.keys().any(|key| key.class < Class::Invalid) {
        reasons.retain(|key, reason| key.class < Class::Invalid || reason.values != [0]);
    }
    let mut ruled_out_by = Vec::from_iter(reasons.into_values().rev());
    ruled_out_by.order_by_key(|reason| std::cmp::Reverse(reason.values.last().copied()));
    Ok(Parameter { name: trials.names[index].clone(), value: values[index], ruled_out_by })
}

fn with_value(values: &[i64], index: usize, value: i64) -> Vec<i64> {
    let mut changed = values.to_vec();
    changed[index] = value;
    changed
}

impl Reason {
    fn text(&self) -> String {
        let mut runs =
            Vec::from_iter(self.values.chunk_by(|a, b| a + 1 == *b).map(|run| match run {
                [first, .., last] => format!("{first} to {last}"),
                _ => run[0].to_string(),
            }));
        if runs.len() > 3 {
            runs.splice(1..runs.len() - 1, ["…".to_owned()]);
        }
        format!("  at {}: {} ({})", runs.join(", "), self.message, self.code)
    }
}

/// The values that the search has not tried, so that a smaller answer may exist.
fn limits(answer: &Answer) -> Vec<String> {
    if let Some(limit) = &answer.gave_up {
        return vec![limit.clone()];
    }

    let large = answer.parameters.iter().filter(|parameter| parameter.value > WINDOW);
    let describe = |Parameter { name, value, .. }: &Parameter| {
        format!("the search tried only some values of `{name}` below {}", value - WINDOW)
    };
    large.map(describe).chain(answer.ranges.iter().cloned()).collect()
}

fn print_answer(trials: &Trials, answer: &Answer, is_json: bool) -> Result<i32, String> {
    let parameters = &answer.parameters;
    let values = Vec::from_iter(parameters.iter().map(|parameter| parameter.value));
    let c = trials.compile(&values)?;
    let mut remarks =
        Vec::from_iter(c.diagnostics.iter().map(|found| {
            format!("{}: {} ({})", found.severity.as_str(), found.message, found.code)
        }));
    remarks.extend(
        super::queues::unchecked(&c.design, &c.nodes)
            .map(|reason| format!("not checked: {reason}")),
    );

    let savings =
        c.design.storages.ids().into_iter().filter_map(|id| erasure::advice(&c.design, id));
    remarks.extend(savings.map(|text| format!("advice: {text}")));

    remarks.extend(limits(answer));

    if is_json {
        return print_json(&json!({
            "found": true,
            "gave_up": answer.gave_up.is_some(),
            "cluster": c.design.cluster.name,
            "parameters": parameters,
            "roles": super::roles::json(&c),
            "training": super::roles::training_json(&c),
            "serving": super::serving::json(&c),
            "fabrics": super::fabrics::all(&c),
            "assumptions": assumptions(&c),
            "remarks": remarks,
            "totals": Totals::of(&c),
            "set": trials.settings(&values),
            "trials": trials.count(),
        }));
    }

    let is_smallest = answer.gave_up.is_none();
    let title = match (is_smallest, answer.held_others) {
        (true, false) => "the smallest values that pass",
        (true, true) => "the smallest values that the search found",
        (false, _) => "values that pass",
    };
    let mut lines = vec![format!("{}: {title}\n", c.design.cluster.name)];
    for Parameter { name, value, ruled_out_by } in parameters {
        lines.push(format!("{name} = {value}"));
        lines.extend(ruled_out_by.iter().map(Reason::text));
        lines.dedup();
        if is_smallest && ruled_out_by.is_empty() {
            lines.push("  nothing needs more".into());
        }
    }
    lines.extend(requirement_lines(&c));
    lines.extend(super::roles::training_lines(&c));
    lines.extend(super::serving::lines(&c));
    lines.extend(super::fabrics::lines(&c));
    lines.extend(assumptions(&c).iter().map(|text| format!("\n{text}")));
    lines.push(String::new());
    lines.extend(remarks);
    lines.push(format!("total: {}", Totals::of(&c).text()));
    lines.push(format!("--set {}", trials.settings(&values).join(" --set ")));
    print_line(&lines.join("\n"))
}
