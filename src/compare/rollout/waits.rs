//! Runs the jobs and awaits the Secrets that the changed workloads need, before these change.

use super::effect::{Effect, Rank};
use super::objects::directories;
use super::operation::Operation;
use super::stages::Stage;
use super::{Action, Rollout, Task};
use crate::compare::Side;
use crate::compare::reading::needs;
use crate::generate::lower::needs::Due;

/// The rows of `install/waits.tsv` in both bundles.
#[derive(Clone, Debug, Default)]
pub(crate) struct Waits {
    before: Vec<[String; 3]>,
    after: Vec<[String; 3]>,
    /// Whether the user must create a Secret or a ConfigMap.
    has_users_objects: bool,
}

impl Waits {
    pub fn between(sides: [&Side; 2]) -> Self {
        let [before, after] = sides.map(Side::waits);
        let all = needs::of(sides[1]);
        let has_users_objects =
            all.iter().any(|need| need.due == Due::Later && !need.command.is_empty());
        Self { before, after, has_users_objects }
    }

    pub(super) fn has_rows(&self) -> bool {
        !self.after.is_empty()
    }
}

fn last_part(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

impl Rollout<'_> {
    pub(super) fn awaited(&self) -> Task {
        let (waits, changes) =
            (&self.comparison.work.prerequisites.waits, self.changes(&[Stage::Workloads]));
        let changed = directories(&changes);
        let mut task = Task::new("Jobs and Secrets that the workloads need", &[]);
        if changed.is_empty() || !waits.has_rows() && !waits.has_users_objects {
            return task;
        }

        task.back = "nothing is needed, because no other workload has changed";
        if waits.has_rows() {
            task.actions.extend(self.second_plan());
        }
        let directories = changed.into_iter().map(str::to_owned).collect();
        task.actions.push(Action::Run(Operation::Prepare(directories)).precondition());

        task
    }

    /// What the changed workloads wait for.
    pub(super) fn effects_of_waits(&self) -> Vec<Effect> {
        let changed = directories(&self.changes(&[Stage::Workloads]));
        let rows = self.comparison.work.prerequisites.waits.after.iter();
        rows.filter(|[unit, ..]| changed.contains(&**unit))
            .flat_map(|[unit, object, provider]| self.effects_of_wait(unit, object, provider))
            .collect()
    }

    fn effects_of_wait(&self, unit: &str, object: &str, provider: &str) -> Vec<Effect> {
        let (name, source) = (last_part(unit), last_part(provider));
        let risk = |text: String| Effect::new(Rank::Risk, &text, Vec::new());
        if !object.starts_with("job.batch/") {
            let object = last_part(object);
            return vec![risk(format!("`{name}` waits for `{object}`, which `{source}` provides"))];
        }

        let mut all = vec![risk(format!(
            "`{name}` waits for job `{source}`, and stays as it is if that job fails"
        ))];
        let mut before = self.comparison.work.prerequisites.waits.before.iter();
        let is_known = before.any(|[old, _, job]| old == unit && job == provider);
        let is_deployed = self.before.workloads.iter().any(|old| old.name == name);
        if self.has_gitops() && is_deployed && !is_known {
            all.push(risk(format!(
                "The controller may change `{name}` before it knows the new order; push `after` \
                first, and other edits later"
            )));
        }
        all
    }
}
