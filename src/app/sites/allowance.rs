//! The impacts that `--allow` accepts.

use crate::app::compiling::CompileArgs;
use crate::compare::Impact;
use crate::support::base::names::matches;

/// An accepted impact, and the only object or file for which it is accepted.
pub type Allowance = (Impact, Option<String>);

/// Extracts the impact names from `--allow` and returns them with the remaining options.
pub fn split_allowed_impacts(common: &CompileArgs) -> (Vec<Allowance>, CompileArgs) {
    let named = |arg: &String| {
        let (impact, object) = arg.split_once(':').map_or((&**arg, None), |(a, b)| (a, Some(b)));
        Some((Impact::named(impact)?, object.map(str::to_owned)))
    };
    let rules = common.allow.iter().filter(|arg| named(arg).is_none()).cloned().collect();
    let impacts = common.allow.iter().filter_map(named).collect();
    (impacts, CompileArgs { allow: rules, ..common.clone() })
}

/// `names` are the object and the file of a change. A pattern can contain `*`.
pub fn is_allowed(allowed: &[Allowance], impact: Impact, names: [&str; 2]) -> bool {
    let covers =
        |pattern: &String| names.iter().any(|name| name == pattern || matches(pattern, name));
    allowed.iter().any(|(allowed_impact, pattern)| {
        *allowed_impact == impact && pattern.as_ref().is_none_or(covers)
    })
}
