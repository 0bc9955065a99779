//! Starts and ends the transaction of a command that changes a project's files.

use std::path::Path;

use crate::generate::project::Target;
use crate::support::transaction::Transaction;

/// `targets` are sites of one project. `outputs` are bundles besides their default ones.
pub fn begin(targets: &[Target], outputs: &[&Path]) -> Result<Transaction, String> {
    let Some(first) = targets.first() else { return Ok(Transaction::default()) };
    let defaults = targets.iter().map(|target| target.out.as_path());
    let outputs = Vec::from_iter(defaults.chain(outputs.iter().copied()));

    let transaction = Transaction::begin(&first.disk.root, &outputs)?;
    transaction.completion_notes().iter().for_each(|note| notify!("{note}"));
    Ok(transaction)
}

/// `place` is the directory for the record.
pub fn commit(transaction: Transaction, place: &Path) -> Result<(), String> {
    transaction.commit(place)?.iter().for_each(|note| notify!("{note}"));
    Ok(())
}
