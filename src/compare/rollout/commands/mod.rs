//! Writes the operations of a rollout as shell commands. No other module writes or reads them.

pub(super) mod kubectl;
pub(super) mod layer;
mod scripts;
pub(super) mod site_nodes;

pub(super) use scripts::{command, on_nodes};

use crate::support::base::escape::shell_word;

/// Each word with a space before it.
fn arguments<T: ToString>(words: impl IntoIterator<Item = T>) -> String {
    let mut line = String::new();
    for word in words {
        line += &format!(" {}", shell_word(&word.to_string()));
    }
    line
}
