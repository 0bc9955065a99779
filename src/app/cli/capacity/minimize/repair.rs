//! Moves from a design that fails to one that passes, without regard to its size.
//!
//! Each parameter doubles on its own until an obstacle disappears, and others make room for it.
//! Some needs, such as surviving a failure, depend on several parameters, so all of them also
//! double together.

use crate::support::base::compact::Order as _;
use std::collections::BTreeSet;

use super::trials::{Class, FAILED_ASSERT, Key, Obstacles, Stop, Trials};

/// Enough hosts for 100,000 GPUs.
const LARGEST: i64 = 16_384;

/// A warning that outlasts so many doublings does not depend on the counts.
const ROUNDS_FOR_WARNINGS: u32 = 4;
const ROUNDS: u32 = 16;

/// From this value on, a count stops growing if doubling it changes no failed assertion.
const ENOUGH_TO_TELL: i64 = 24;

/// Passing values have gaps, such as even etcd sizes or hosts that fill no pipeline.
const LONGEST_GAP: i64 = 8;

/// Returns values whose only obstacles are warnings that no value removes.
pub fn passing_values(trials: &mut Trials, mut values: Vec<i64>) -> Result<Vec<i64>, Stop> {
    let mut visited = BTreeSet::new();
    loop {
        let obstacles = trials.obstacles(&values)?;
        visited.insert(Vec::from_iter(obstacles.keys().copied()));
        let ceilings = vec![None; values.len()];
        let mut search = Search { trials, obstacles: &obstacles, visited: &visited, ceilings };

        match search.improve(&values)? {
            Some(better) => values = better,
            None if worst(&obstacles) <= Some(Class::Warning) => return Ok(values),
            None => return Err(search.failure()),
        }
    }
}

/// Doubling steps over the few values that remove some warnings, such as a number of ranks that
/// divides the batch. This tries each value up to twice the answer.
pub fn with_fewer_warnings(trials: &mut Trials, answer: &[i64]) -> Result<Option<Vec<i64>>, Stop> {
    let warnings = trials.obstacles(answer)?;
    if warnings.is_empty() {
        return Ok(None);
    }

    for (index, &start) in answer.iter().enumerate() {
        let mut values = answer.to_vec();
        for value in start + 1..=start + start.min(super::WINDOW) {
            values[index] = value;
            let found = trials.obstacles(&values)?;
            if warnings.iter().all(|(key, message)| found.get(key) == Some(message)) {
                break;
            }

            if worst(&found) < Some(Class::Error)
                && warnings.keys().any(|key| !found.contains_key(key))
                && let Ok(passing) = passing_values(trials, values.clone())
                && trials.obstacles(&passing)?.len() < warnings.len()
            {
                return Ok(Some(passing));
            }
        }
    }
    Ok(None)
}

/// Fails with the errors that stay word for word at smaller and at larger counts.
pub fn stop_at_constant_errors(trials: &mut Trials, start: &[i64]) -> Result<(), Stop> {
    let large = |value: &i64| value.saturating_mul(4).clamp(64, LARGEST);
    let mut probes = vec![Vec::from_iter(start.iter().map(large))];
    for (index, value) in start.iter().enumerate() {
        for other in [1, value.saturating_mul(2).saturating_add(1).min(LARGEST), large(value)] {
            let mut probe = start.to_vec();
            probe[index] = other;
            probes.push(probe);
        }
    }

    let mut constant = Obstacles::clone(&*trials.obstacles(start)?);
    constant.retain(|key, _| key.class >= Class::Error);
    for probe in probes {
        if constant.is_empty() {
            break;
        }

        // No rule runs on an invalid design, so it says nothing about their errors.
        let found = trials.obstacles(&probe)?;
        constant.retain(|key, message| {
            found.get(key) == Some(message) || worst(&found) > Some(key.class)
        });
    }
    if constant.is_empty() {
        return Ok(());
    }

    let mut lines =
        Vec::from_iter(constant.iter().map(|(key, text)| format!("{text} ({})", key.code)));
    lines.push(
        "this stays the same at 1, at twice and at four or more times each count; run `aic check` \
        for details"
            .into(),
    );
    Err(Stop::NoAnswer(lines))
}

fn worst(obstacles: &Obstacles) -> Option<Class> {
    obstacles.keys().map(|key| key.class).max()
}

/// The smallest value that was found to cause an error, such as a full subnet.
#[derive(Clone)]
struct Ceiling {
    value: i64,
    message: String,
}

/// The search for one improvement.
struct Search<'s, 'a> {
    trials: &'s mut Trials<'a>,
    obstacles: &'s Obstacles,
    /// The obstacles of earlier steps, so that the steps form no cycle.
    visited: &'s BTreeSet<Vec<Key>>,
    /// By parameter.
    ceilings: Vec<Option<Ceiling>>,
}

impl Search<'_, '_> {
    fn improve(&mut self, start: &[i64]) -> Result<Option<Vec<i64>>, Stop> {
        let Some(class) = worst(self.obstacles) else { return Ok(None) };
        let mut alone = vec![start.to_vec(); start.len()];
        let mut together = start.to_vec();
        let mut has_effect = vec![true; start.len()];
        let mut idle_rounds = 0;

        // If several counts remove an obstacle, doubling the smallest one buys the least.
        let mut smallest_first = Vec::from_iter(0..start.len());
        smallest_first.order_by_key(|index| start[*index]);

        for round in 1..=if class == Class::Warning { ROUNDS_FOR_WARNINGS } else { ROUNDS } {
            for &index in &smallest_first {
                let values = &mut alone[index];
                let before = values.clone();
                if has_effect[index] && self.raise(values, index)? {
                    return Ok(Some(values.clone()));
                }
                if values[index] >= ENOUGH_TO_TELL.max(2 * before[index]) {
                    has_effect[index] = !self.has_same_assertions([&before, values]);
                }

                // The start can also be too large for a fabric or a subnet.
                let mut smaller = start.to_vec();
                smaller[index] = (start[index] >> round).max(1);
                if self.is_better(&smaller)? {
                    return Ok(Some(smaller));
                }
            }

            let before = together.clone();
            // A count without an effect of its own can still make room for another.
            let for_room = (0..start.len()).filter(|index| !has_effect[*index] && idle_rounds > 0);
            let order = for_room.chain((0..start.len()).filter(|index| has_effect[*index]));
            if idle_rounds < 2 {
                for index in order {
                    if self.raise(&mut together, index)? {
                        return Ok(Some(together));
                    }
                }
            }

            let has_grown = |index: usize| has_effect[index] && together[index] > before[index];
            idle_rounds = if (0..start.len()).any(has_grown) { 0 } else { idle_rounds + 1 };
            if round == 1 {
                stop_at_constant_errors(self.trials, start)?;
            }
        }
        Ok(None)
    }

    /// Whether only assertions fail, and two trials give them the same values.
    fn has_same_assertions(&self, trials: [&[i64]; 2]) -> bool {
        let mut needs = self.obstacles.keys().filter(|key| key.class > Class::Warning).peekable();
        needs.peek().is_some()
            && needs.all(|key| key.code == FAILED_ASSERT && self.trials.agree_on(key, trials))
    }

    /// Raises one value as far towards its double as it causes no new error. Returns whether the
    /// result is an improvement.
    fn raise(&mut self, values: &mut [i64], index: usize) -> Result<bool, Stop> {
        let from = values[index];
        let mut step = from.clamp(0, LARGEST) + 1;
        // An error may be due to a gap, which the next value with the same error does not close.
        let may_be_in_gap = worst(self.obstacles) >= Some(Class::Error) && from < 64 * LONGEST_GAP;

        while step > 0 && from < LARGEST {
            let mut harmless = None;
            for value in (from + step..from + step + LONGEST_GAP).map(|value| value.min(LARGEST)) {
                values[index] = value;
                if from > LONGEST_GAP {
                    self.make_room(values, index)?;
                }
                if self.is_better(values)? {
                    return Ok(true);
                }
                if !self.has_new_error(values, index)? {
                    harmless.get_or_insert(value);
                    if !may_be_in_gap {
                        break;
                    }
                } else if !self.has_gaps(values, index, from)? {
                    break;
                }
            }

            if let Some(value) = harmless {
                values[index] = value;
                self.ceilings[index].take_if(|ceiling| ceiling.value <= value);
                return Ok(false);
            }
            step /= 4;
        }
        values[index] = from;
        Ok(false)
    }

    /// Raises other values until the new errors are gone, as more hosts need more racks. Changes
    /// nothing if an error stays.
    fn make_room(&mut self, values: &mut [i64], grown: usize) -> Result<(), Stop> {
        let mut roomy = values.to_vec();
        for _ in 0..2 * values.len() {
            let errors = self.new_errors(&roomy)?;
            let Some(error) = errors.first() else {
                values.copy_from_slice(&roomy);
                break;
            };

            let known = self.trials.remedies.get(error).copied();
            let candidates = known.map_or(Vec::from_iter(0..values.len()), Vec::from_iter);
            let mut remedy = None;
            for index in candidates.into_iter().filter(|index| *index != grown) {
                if let Some(value) = self.value_without(error, &roomy, index)? {
                    (roomy[index], remedy) = (value, Some(index));
                    break;
                }
            }

            self.trials.remedies.entry(*error).or_insert(remedy);
            if remedy.is_none() {
                break;
            }
        }
        Ok(())
    }

    /// A larger value of one parameter at which an error disappears.
    fn value_without(
        &mut self,
        error: &Key,
        values: &[i64],
        index: usize,
    ) -> Result<Option<i64>, Stop> {
        let mut larger = values.to_vec();
        for _ in 0..2 {
            larger[index] = (2 * larger[index] + 1).min(LARGEST);
            let found = self.trials.obstacles(&larger)?;
            if worst(&found) > Some(error.class) {
                break;
            }
            if !found.contains_key(error) {
                return Ok(Some(larger[index]));
            }
        }
        Ok(None)
    }

    fn new_errors(&mut self, values: &[i64]) -> Result<Vec<Key>, Stop> {
        let found = self.trials.obstacles(values)?;
        let is_new = |key: &Key| key.class >= Class::Error && !self.obstacles.contains_key(key);
        Ok(found.keys().copied().filter(is_new).collect())
    }

    /// Large designs are slow to compile. A value next to an error is only worth a try if the
    /// value below the last harmless one has an error too.
    fn has_gaps(&mut self, values: &[i64], index: usize, harmless: i64) -> Result<bool, Stop> {
        if harmless <= LONGEST_GAP {
            return Ok(true);
        }

        let mut below = values.to_vec();
        below[index] = harmless - 1;
        Ok(worst(&*self.trials.obstacles(&below)?) >= Some(Class::Error))
    }

    fn has_new_error(&mut self, values: &[i64], index: usize) -> Result<bool, Stop> {
        let found = self.trials.obstacles(values)?;
        let Some((key, message)) = found
            .iter()
            .find(|(key, _)| key.class >= Class::Error && !self.obstacles.contains_key(key))
        else {
            return Ok(false);
        };

        let (ceiling, value) = (&mut self.ceilings[index], values[index]);
        if ceiling.as_ref().is_none_or(|ceiling| value < ceiling.value) {
            *ceiling = Some(Ceiling { value, message: format!("{message} ({})", key.code) });
        }
        Ok(true)
    }

    /// Whether an obstacle disappears, and only milder ones appear. A need may also give way to
    /// another one, because more GPUs can need more storage.
    fn is_better(&mut self, values: &[i64]) -> Result<bool, Stop> {
        let found = self.trials.obstacles(values)?;
        let only_in = |obstacles: &Obstacles, other: &Obstacles| {
            obstacles.keys().filter(|key| !other.contains_key(key)).map(|key| key.class).max()
        };
        let (removed, added) = (only_in(self.obstacles, &found), only_in(&found, self.obstacles));

        let is_exchange = added == removed && added == Some(Class::Need);
        Ok((added < removed || is_exchange)
            && !self.visited.contains(&Vec::from_iter(found.keys().copied())))
    }

    fn failure(&self) -> Stop {
        let needs = self.obstacles.iter().rev().filter(|(key, _)| key.class > Class::Warning);
        let mut lines =
            Vec::from_iter(needs.map(|(key, message)| format!("{message} ({})", key.code)));

        for (name, ceiling) in self.trials.names.iter().zip(&self.ceilings) {
            lines.extend(ceiling.as_ref().map(|Ceiling { value, message }| {
                format!("`{name}` cannot grow to {value}: {message}")
            }));
        }
        lines.push(format!(
            "the search gave up after doubling the counts up to {LARGEST}, or until that had no \
             effect; if you know values that pass, start there with `--set`"
        ));
        Stop::NoAnswer(lines)
    }
}
