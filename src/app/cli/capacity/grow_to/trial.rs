//! Applies edits in memory, locks the result, and plans the future size with that lock.

use std::collections::BTreeMap;

use super::Reserve;
use crate::app::cli::CompileArgs;
use crate::app::cli::options::{compile_with, lock_of, options};
use crate::app::sites::site::next_entries;
use crate::generate::Compilation;
use crate::generate::project::Target;
use crate::language::lang::Options;
use crate::plan::lock::{Move, moves, planned, write};
use crate::rules::pipeline::layout::{Trees, fit_together};
use crate::support::base::{Changed, Severity};

/// The unedited design at both sizes.
pub struct Project<'a> {
    pub today: &'a Compilation,
    /// Planned from scratch, so it can have errors.
    pub future: Compilation,
    target: &'a Target,
    common: &'a CompileArgs,
    future_options: Options,
}

pub struct Trial {
    /// The edited files.
    pub texts: BTreeMap<String, String>,
    pub today: Compilation,
    pub grown: Compilation,
    /// What growing changes in the lock of `today`.
    pub moves: Vec<Move>,
}

impl<'a> Project<'a> {
    pub fn new(
        target: &'a Target,
        common: &'a CompileArgs,
        today: &'a Compilation,
        settings: &[String],
    ) -> Result<Self, String> {
        let mut future_options = options(target, common)?;
        for setting in settings {
            let Some((name, value)) = setting.split_once('=') else {
                return Err("`--grow-to` expects `NAME=VALUE`, such as `racks=16`".into());
            };
            future_options.set.push((name.trim().to_owned(), value.trim().to_owned()));
        }

        let lock = Some(format!("{}.none", target.lock));
        let from_scratch = Options { lock, ..future_options.clone() };
        let future = compile_with(&target.disk, target, common, from_scratch, false)?;

        let error = future.diagnostics.iter().find(|found| found.severity == Severity::Error);
        if let Some(error) = error
            && !future.is_complete
        {
            let help = error.help.as_ref().map(|help| format!("; {help}")).unwrap_or_default();
            return Err(format!("`--grow-to`: {} ({}){help}", error.message, error.code));
        }
        Ok(Self { today, future, target, common, future_options })
    }

    pub fn trial<'r>(
        &self,
        reserves: impl IntoIterator<Item = &'r Reserve>,
    ) -> Result<Trial, String> {
        let Self { target, common, .. } = *self;
        let mut edits = Vec::new();
        for reserve in reserves {
            edits.extend(reserve.replacements.iter().cloned());
        }
        fit_together(&self.today.sources, &mut Trees::new(), &mut edits);

        let mut edited = Changed { rest: &target.disk, texts: BTreeMap::new() };
        edited.edit(&self.today.sources, edits);
        let texts = edited.texts.clone();
        let today = compile_with(&edited, target, common, options(target, common)?, false)?;

        let lock = next_entries(&today);
        edited.texts.insert(lock_of(target, common)?, write(&lock));
        let grown = compile_with(&edited, target, common, self.future_options.clone(), false)?;

        let moves = moves(&lock, planned(&grown.design, &grown.topology));
        Ok(Trial { texts, today, grown, moves })
    }
}
