//! Lowers the first parameter further, by letting the others take any value.

use std::collections::BTreeSet;

use super::trials::{Class, Key, Stop, Trials};
use super::{WINDOW, with_value};

/// Every value of another parameter up to this is tried. Above it, the steps grow.
const DENSE: i64 = 16;

/// The range of another parameter is at least this, or eight times its value.
const RANGE: i64 = 512;

const LARGEST: i64 = 16_384;

/// What the search has found, and how far it has looked.
#[derive(Default)]
pub struct Outcome {
    /// Values that pass with a smaller first one.
    pub values: Option<Vec<i64>>,
    /// The parameters that were scanned.
    pub scanned: BTreeSet<usize>,
    /// Whether a smaller first value was given up because [`probes`] changed none of its obstacles.
    pub only_probed: bool,
    /// Whether several of them matter at once, but only one was changed at a time.
    pub held_others: bool,
}

pub fn range(value: i64) -> i64 {
    value.saturating_mul(8).clamp(RANGE, LARGEST.max(value))
}

/// The values that show whether another parameter matters.
fn probes(value: i64) -> [i64; 3] {
    [value - value / 2, value + 1, value.saturating_mul(2).saturating_add(1)]
}

pub fn search(trials: &mut Trials, answer: &[i64]) -> Result<Outcome, Stop> {
    let tolerated = BTreeSet::from_iter(trials.obstacles(answer)?.keys().copied());
    let mut search = Search { trials, tolerated, final_obstacles: BTreeSet::new() };
    let mut outcome = Outcome::default();
    let mut depending_on_several = BTreeSet::new();

    for first in answer[0].saturating_sub(WINDOW).max(0)..answer[0] {
        let values = [&[first], &answer[1..]].concat();
        // Where several parameters matter, scanning each alone proves little. It is then tried only
        // for the nearest value, and equal obstacles need no further probes.
        let is_nearest = first + 1 == answer[0];
        let obstacles = search.obstacles(&values)?;
        if !is_nearest && depending_on_several.contains(&obstacles) {
            continue;
        }

        let relevant = search.relevant(&values)?;
        // At zero, nearly every design selects nothing, which no other parameter fixes.
        outcome.only_probed |= relevant.is_empty() && first > 0;
        outcome.held_others |= relevant.len() > 1;
        if relevant.len() > 1 && !is_nearest {
            depending_on_several.insert(obstacles);
            continue;
        }

        for index in relevant {
            outcome.scanned.insert(index);
            outcome.values = search.scan(&values, index)?;
            if outcome.values.is_some() {
                return Ok(outcome);
            }
        }
    }
    Ok(outcome)
}

struct Search<'s, 'a> {
    trials: &'s mut Trials<'a>,
    tolerated: BTreeSet<Key>,
    /// The obstacles on which no other parameter has an effect.
    final_obstacles: BTreeSet<Key>,
}

impl Search<'_, '_> {
    fn obstacles(&mut self, values: &[i64]) -> Result<BTreeSet<Key>, Stop> {
        let all = self.trials.obstacles(values)?;
        Ok(all.keys().filter(|key| !self.tolerated.contains(key)).copied().collect())
    }

    /// The other parameters that change an obstacle. None do if one obstacle depends on none.
    fn relevant(&mut self, values: &[i64]) -> Result<BTreeSet<usize>, Stop> {
        let obstacles = self.obstacles(values)?;
        if !obstacles.is_disjoint(&self.final_obstacles) {
            return Ok(BTreeSet::new());
        }

        let probes_of = |index| probes(values[index]).map(|value| with_value(values, index, value));
        self.trials.prepare((1..values.len()).flat_map(probes_of).collect())?;

        let (mut relevant, mut unchanged) = (BTreeSet::new(), obstacles.clone());
        for index in 1..values.len() {
            for other in probes_of(index) {
                let found = self.obstacles(&other)?;

                // A worse obstacle hides the others, which says nothing about them.
                let worst = found.iter().map(|key| key.class).max();
                let is_hidden = |key: &Key| !found.contains(key) && worst > Some(key.class);
                for key in obstacles.iter().filter(|key| !is_hidden(key)) {
                    if !self.trials.agree_on(key, [values, &other]) {
                        relevant.insert(index);
                        unchanged.remove(key);
                    }
                }
            }
        }

        if unchanged.is_empty() {
            return Ok(relevant);
        }

        // An assertion can multiply the parameters, so that they matter at other first values.
        unchanged.retain(|key| key.class != Class::Need);
        self.final_obstacles.extend(unchanged);
        Ok(BTreeSet::new())
    }

    /// Finds a value of one parameter that passes. Between two steps with different obstacles, a
    /// narrow range can pass, so such a step is halved.
    fn scan(&mut self, values: &[i64], index: usize) -> Result<Option<Vec<i64>>, Stop> {
        let with = |value: i64| with_value(values, index, value);
        let (mut low, end) = (0, range(values[index]));
        let mut steps = Vec::new();

        while low < end {
            let high = if low < DENSE { low + 1 } else { (low + low / 2).min(end) };
            steps.push((low, high));
            while let Some((from, to)) = steps.pop() {
                let [a, b] = [self.obstacles(&with(from))?, self.obstacles(&with(to))?];
                if a.is_empty() || b.is_empty() {
                    return Ok(Some(with(if a.is_empty() { from } else { to })));
                }
                if to - from > 1 && a.is_disjoint(&b) {
                    let middle = from.midpoint(to);
                    steps.extend([(middle, to), (from, middle)]);
                }
            }
            low = high;
        }
        Ok(None)
    }
}
