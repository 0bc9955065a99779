//! Compares lists of lines or words. `similar::TextDiff` would compile every algorithm several
//! times.

use rustc_hash::FxHashMap;
use similar::DiffOp;
use similar::algorithms::{Capture, Compact, Replace, myers};

/// The operations that turn `old` into `new`.
pub fn operations<'a>(old: &[&'a str], new: &[&'a str]) -> Vec<DiffOp> {
    let mut numbers = FxHashMap::<&str, usize>::default();
    let mut number = |text: &&'a str| {
        let next = numbers.len();
        *numbers.entry(*text).or_insert(next)
    };
    let [old, new] = [old, new].map(|texts| Vec::from_iter(texts.iter().map(&mut number)));
    let mut hook = Compact::new(Replace::new(Capture::new()), &old, &new);
    let Ok(()) = myers::diff(&mut hook, &old, 0..old.len(), &new, 0..new.len());
    hook.into_inner().into_inner().into_ops()
}
