//! Reads what a bundle needs and does not create.

use super::Side;
use crate::generate::lower::needs::{self, CHECKED_DRIVER, Need};

pub(crate) fn has_table(bundle: &Side) -> bool {
    bundle.paths.contains(needs::PATH)
}

pub(crate) fn of(bundle: &Side) -> Vec<Need> {
    match bundle.read(needs::PATH) {
        Some(table) => needs::read(&table),
        None => super::earlier::needs(bundle),
    }
}

/// The version of a driver that the cluster's owner installs. The table has no column for it.
pub(crate) fn checked_driver(need: &Need) -> Option<&str> {
    Some(need.advice.split_once(CHECKED_DRIVER)?.1)
}
