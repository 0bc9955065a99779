//! Plans the rollout of a change to a running cluster.
//!
//! `stages` sorts the changes. `members`, `hosts`, `network` and `objects` turn them into typed
//! tasks. `play` tries them against the pods of the plans, and `room` adds what they need to
//! finish. `effects` says what each task does to the cluster. `commands` writes the operations for
//! the kind of bundle, `markdown` and `script` arrange the result, and `forecast` sums it up for a
//! review.

mod addons;
mod availability;
mod batches;
mod breakouts;
mod by_hand;
mod cables;
mod claims;
mod commands;
mod early;
pub(super) mod effect;
mod effects;
mod eks;
mod forecast;
mod gpus;
mod hosts;
mod labels;
mod layer;
mod longhorn;
mod losses;
mod machines;
mod markdown;
mod members;
mod network;
mod nmstate;
mod objects;
mod operation;
mod order;
mod owners;
mod platforms;
mod play;
mod prerequisites;
mod racks;
mod rails;
mod rdma_mode;
mod removal;
mod retention;
mod room;
mod script;
mod services;
mod site;
mod stages;
mod storage;
mod switch_links;
mod taints;
mod tenants;
mod upgrade;
mod waits;
mod work;
mod writers;

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

pub(crate) use forecast::Forecast;
pub use markdown::markdown;
pub(super) use play::Servers;
#[cfg_attr(
    target_arch = "wasm32",
    allow(unused_imports, reason = "only the CLI prints scripts")
)]
pub(crate) use script::script;
pub(super) use work::Work;

use super::impact::Impact;
use super::reading::plan::{Host, Plan};
use super::rollout::effect::Effect;
use super::{Change, Comparison};
use crate::language::design::Capability;
use crate::support::base::compact::{IntoSet as _, set_of};
use crate::support::base::folder::Folder;
use operation::{Deletion, KubectlStep, NodeStep, Operation, StorageStep, Target};
use play::Event;
use stages::Stage;

/// One step of a rollout.
#[derive(Debug, Serialize)]
pub struct Step {
    /// The heading of the step.
    pub title: String,
    /// The highest impact of the step's changes.
    pub impact: Impact,
    /// The files and objects that the step changes.
    pub changes: Vec<String>,
    /// The shell commands, which run in the new bundle. Instructions start with `# `.
    pub commands: Vec<String>,
    /// The batches of hosts, in order.
    pub parts: Vec<Part>,
    /// The checks that must pass before the next step. Instructions start with `# `.
    pub check: Vec<String>,
    /// The rollback instruction.
    pub back: String,
    /// What the step does to the cluster. `commands` starts with the same sentences as comments.
    #[serde(skip)]
    effects: Vec<String>,
    #[serde(skip)]
    uses_ansible: bool,
}

/// A batch of hosts to update.
#[derive(Debug, PartialEq, Serialize)]
pub struct Part {
    /// The host names.
    pub hosts: Vec<String>,
    /// The number of hosts to update at the same time.
    pub at_once: usize,
    /// The reason for the value of `at_once`.
    pub why: String,
    /// Seconds to wait for job checkpoints before the batch starts.
    pub wait_s: Option<u64>,
}

/// One line of a task.
#[derive(Clone, Debug, PartialEq)]
enum Action {
    Run(Operation),
    /// Work that a person must finish first, and the items that it applies to.
    Do(String, Vec<String>),
    /// Work for a person that a script does not wait for, because a later command fails safely
    /// without it, or none needs it.
    Remind(String, Vec<String>),
    /// The reason why the rollout cannot continue, and the changes that cause it.
    Stop(String, Vec<String>),
    Note(String),
    /// A loss that a later action causes. A script asks unless it is accepted.
    Lose {
        text: String,
        is_accepted: bool,
    },
    /// The start of the actions for some hosts. A script asks before it.
    Batch(String),
    /// The push of the bundle to a GitOps controller, and the instruction that follows it.
    Push {
        wait: String,
    },
    /// An action that must precede a change of objects, and therefore any push.
    Precondition(Box<Action>),
}

impl Action {
    fn instruction(text: impl Into<String>) -> Self {
        Self::Do(text.into(), Vec::new())
    }

    fn precondition(self) -> Self {
        Self::Precondition(self.into())
    }

    fn is_manual(&self) -> bool {
        match self {
            Self::Precondition(action) => action.is_manual(),
            _ => matches!(self, Self::Do(..) | Self::Remind(..)),
        }
    }

    fn push_instruction(wait: &str) -> Self {
        Self::instruction(format!("push the bundle, and {wait}"))
    }

    fn on_nodes(step: NodeStep, hosts: &[&Host]) -> Self {
        Self::Run(Operation::OnNodes(step, listed_names(hosts)))
    }

    fn playbook(arguments: &str) -> Self {
        Self::Run(Operation::Playbook(arguments.into()))
    }

    fn apply(unit: &str) -> Self {
        Self::Run(Operation::Apply { unit: unit.into(), forces: false })
    }

    fn delete(target: Target) -> Self {
        Self::Run(Operation::Delete(Deletion::new(target)))
    }

    fn kubectl(step: KubectlStep) -> Self {
        Self::Run(Operation::Kubectl(step))
    }

    fn storage(step: StorageStep) -> Self {
        Self::Run(Operation::Storage(step))
    }

    fn verbatim(command: impl Into<String>) -> Self {
        Self::Run(Operation::Verbatim(command.into()))
    }

    fn operation(&self) -> Option<&Operation> {
        match self {
            Self::Precondition(action) => action.operation(),
            Self::Run(operation) => Some(operation),
            _ => None,
        }
    }

    /// The lines of a shell script, in which only commands have an effect.
    fn lines(&self) -> Vec<String> {
        let comment = |text: &str| format!("# {}", text.replace(char::is_control, " "));
        match self {
            Self::Run(operation) => vec![commands::command(operation)],
            Self::Do(text, items) | Self::Remind(text, items) | Self::Stop(text, items) => {
                let label = if matches!(self, Self::Stop(..)) { "Stop here" } else { "By hand" };
                let items = items.iter().map(|item| comment(&format!("  {item}")));
                std::iter::once(comment(&format!("{label}: {text}"))).chain(items).collect()
            }
            Self::Note(text) | Self::Lose { text, .. } => vec![comment(text)],
            Self::Push { wait } => Self::push_instruction(wait).lines(),
            Self::Precondition(action) => action.lines(),

            Self::Batch(text) => vec![comment(&format!("{}{text}", markdown::BATCH))],
        }
    }
}

/// Who decides whether the hosts of a task are drained and rebooted.
#[derive(Clone, Copy, PartialEq)]
enum Drainer {
    Rollout,
    Operator,
    /// The tool that installed the cluster.
    Installer,
}

/// The tasks that later decisions look for.
#[derive(Clone, Copy, PartialEq)]
enum Purpose {
    MakeRoom,
    Other,
}

/// A step with typed actions.
struct Task {
    purpose: Purpose,
    title: String,
    impact: Impact,
    changes: Vec<String>,
    parts: Vec<Part>,
    actions: Vec<Action>,
    checks: Vec<Action>,
    events: Vec<Event>,
    drainer: Drainer,
    effects: Vec<Effect>,
    /// The sentences of the effects, after they have become the first actions.
    announcements: Vec<String>,
    back: &'static str,
}

impl Task {
    fn new(title: impl Into<String>, changes: &[&Change]) -> Self {
        let impact = changes.iter().map(|change| change.impact).max().unwrap_or_default();
        let grows_volume = |change: &&Change| {
            change.subject.kind() == "PersistentVolumeClaim"
                && change.impact != Impact::Rebuild
                && platforms::fields(change)
                    .iter()
                    .any(|field| field.path.starts_with("spec.resources"))
        };
        let back = match impact {
            Impact::DataLoss => "not possible, unless the data is in a backup or a retained volume",
            _ if changes.iter().any(grows_volume) => {
                "revert the design except the volume sizes, and follow the rollout of that change"
            }
            _ => "revert the design, and follow the rollout of that change",
        };

        Self {
            purpose: Purpose::Other,
            title: title.into(),
            impact,
            changes: changes.iter().copied().map(subject).collect(),
            parts: Vec::new(),
            actions: Vec::new(),
            effects: Vec::new(),
            announcements: Vec::new(),
            checks: Vec::new(),
            events: Vec::new(),
            drainer: Drainer::Rollout,
            back,
        }
    }

    fn run(&mut self, operation: Operation) {
        self.actions.push(Action::Run(operation));
    }

    fn run_verbatim(&mut self, command: impl Into<String>) {
        self.actions.push(Action::verbatim(command));
    }

    fn note(&mut self, text: impl Into<String>) {
        self.actions.push(Action::Note(text.into()));
    }

    fn ask(&mut self, text: impl Into<String>) {
        self.actions.push(Action::instruction(text));
    }

    /// Asks a person to work on the items, if there are any.
    fn ask_for(&mut self, text: &str, items: impl IntoIterator<Item = String>) {
        let items = Vec::from_iter(items);
        if !items.is_empty() {
            self.actions.push(Action::Do(text.into(), items));
        }
    }

    fn remind(&mut self, text: &str, items: Vec<String>) {
        if !items.is_empty() {
            self.actions.push(Action::Remind(text.into(), items));
        }
    }

    /// Stops the rollout because of the items, if there are any.
    fn stop_for(&mut self, text: &str, items: Vec<String>) {
        if !items.is_empty() {
            self.actions.push(Action::Stop(text.into(), items));
        }
    }

    /// Records that a playbook or an operator drains the hosts, one after another.
    fn drains_each(&mut self, hosts: &[&Host]) {
        self.events.extend(hosts.iter().map(|host| Event::Drain(vec![host.name.clone()])));
    }

    fn has_work(&self) -> bool {
        self.actions.iter().any(|action| !matches!(action, Action::Note(_)))
    }

    fn uses_ansible(&self) -> bool {
        let mut operations = self.actions.iter().filter_map(Action::operation);
        operations
            .any(|it| matches!(it, Operation::Playbook(_) | Operation::RemoveKernelArgument { .. }))
    }

    fn stops(&self) -> bool {
        self.actions.iter().any(|action| matches!(action, Action::Stop(..)))
    }

    /// A task that changes the Nodes of some hosts.
    fn of_hosts(title: impl Into<String>, impact: Impact, hosts: &[&Host]) -> Self {
        let changes = hosts.iter().map(|host| format!("Node {}", host.name)).collect();
        Self { impact, changes, ..Self::new(title, &[]) }
    }
}

/// The changes by stage, and the hosts that they concern.
struct Rollout<'a> {
    comparison: &'a Comparison,
    before: &'a Plan,
    after: &'a Plan,
    stages: Vec<(Stage, &'a Change)>,
    /// The hosts of the old plan that leave the cluster, also if they return with another role.
    leaving: Vec<&'a Host>,
    joining: Vec<&'a Host>,
    /// The new names of the machines that leave and join only to be renamed.
    renamed: BTreeMap<&'a str, &'a str>,
    /// The hosts of the new plan that stay in the cluster and are in service.
    staying: Vec<&'a Host>,
}

impl<'a> Rollout<'a> {
    fn new(comparison: &'a Comparison) -> Self {
        let Comparison { before, after, .. } = comparison;
        let stages = comparison.changes.iter().filter_map(|c| Some((Stage::of(c)?, c))).collect();
        let mut rollout = Self {
            comparison,
            before,
            after,
            stages,
            leaving: Vec::new(),
            joining: Vec::new(),
            renamed: super::differences::machines::renamed(before, after),
            staying: Vec::new(),
        };

        // The provider names the nodes of a cloud.
        if !after.cluster.has(Capability::Cloud) {
            rollout.sort_hosts();
        }
        rollout
    }

    /// A host that changes its role leaves and joins again.
    fn sort_hosts(&mut self) {
        let Self { before, after, .. } = *self;
        // An old plan does not say which hosts of a shared pool are control plane hosts.
        let has_roles = before.hosts.iter().any(|host| before.is_server(host));
        let identity =
            |plan: &Plan, host: &'a Host| (&host.name, has_roles && plan.is_server(host));

        let new = set_of(after.hosts.iter().map(|host| identity(after, host)));
        self.leaving = select(&before.hosts, |host| !new.contains(&identity(before, host)));

        let old = set_of(before.hosts.iter().map(|host| identity(before, host)));
        let in_service = after.hosts.iter().filter(|host| !host.maintenance);
        (self.staying, self.joining) =
            in_service.partition(|host| old.contains(&identity(after, host)));

        // No command can name these nodes. A plan of an older release does not mark them.
        let unnamed = self.unnamed_pools();
        for hosts in [&mut self.leaving, &mut self.staying, &mut self.joining] {
            hosts.retain(|host| !unnamed.contains(&*host.pool));
        }
    }

    /// The pools whose nodes the design selects by their labels, and does not name.
    fn unnamed_pools(&self) -> BTreeSet<&'a str> {
        let hosts = self.before.hosts.iter().chain(&self.after.hosts);
        hosts.filter(|host| host.unnamed).map(|host| &*host.pool).into_set()
    }

    fn is_unnamed(&self, host: &Host) -> bool {
        host.unnamed || self.after.cluster.has(Capability::Cloud)
    }

    fn changes(&self, stages: &[Stage]) -> Vec<&'a Change> {
        let in_stages = self.stages.iter().filter(|(stage, _)| stages.contains(stage));
        in_stages.map(|(_, change)| *change).collect()
    }

    fn has_playbooks(&self) -> bool {
        self.comparison.install.has_playbooks
    }

    /// The staying hosts that some changes disturb.
    fn touched<'c>(&self, changes: impl IntoIterator<Item = &'c Change>) -> Vec<&'a Host> {
        let places =
            super::impact::scope::combine(changes.into_iter().map(|change| &change.touches)).0;
        let touched = set_of(places.iter().map(|index| &self.before.hosts[*index].name));
        self.staying.iter().copied().filter(|host| touched.contains(&host.name)).collect()
    }

    /// One host of each disturbed pool whose nodes no command can name.
    fn touched_without_names(&self, changes: &[&Change]) -> Vec<&'a Host> {
        let places = super::impact::scope::combine(changes.iter().map(|change| &change.touches)).0;
        let unnamed = self.unnamed_pools();

        let mut first = BTreeMap::new();
        for host in places.iter().map(|index| &self.before.hosts[*index]) {
            if self.after.cluster.has(Capability::Cloud) || unnamed.contains(&*host.pool) {
                first.entry(&host.pool).or_insert(host);
            }
        }
        first.into_values().collect()
    }
}

/// The maximum number of hosts in one call of a playbook that drains none.
const HOSTS_PER_PLAY: usize = 200;

fn names<'a>(hosts: &[&'a Host]) -> BTreeSet<&'a str> {
    hosts.iter().map(|host| host.name.as_str()).into_set()
}

fn listed_names(hosts: &[&Host]) -> Vec<String> {
    hosts.iter().map(|host| host.name.clone()).collect()
}

/// The hosts or changes that pass a test.
fn select<'a, T>(all: impl IntoIterator<Item = &'a T>, test: impl Fn(&'a T) -> bool) -> Vec<&'a T> {
    all.into_iter().filter(|item| test(item)).collect()
}

/// Whether a rollout stops at the change.
#[cfg(not(target_arch = "wasm32"))]
pub(super) fn is_impossible(change: &Change) -> bool {
    Stage::of(change) == Some(Stage::Manual)
}

/// The changed object, or else the changed file.
fn subject(change: &Change) -> String {
    change.object.as_ref().unwrap_or(&change.file).clone()
}

fn any_in(changes: &[&Change], folder: Folder) -> bool {
    changes.iter().any(|change| change.path().is_in(folder))
}

/// Returns the steps that update a cluster from the old bundle to the new bundle.
pub fn steps(comparison: &Comparison) -> Vec<Step> {
    let lines = |actions: &[Action]| actions.iter().flat_map(Action::lines).collect();
    let step = |task: Task| Step {
        commands: lines(&task.actions),
        check: lines(&task.checks),
        uses_ansible: task.uses_ansible(),
        effects: task.announcements,
        title: task.title,
        impact: task.impact,
        changes: task.changes,
        parts: task.parts,
        back: task.back.to_owned(),
    };
    Rollout::new(comparison).tasks().into_iter().map(step).collect()
}

/// The operations of a rollout in order, as a bundle with all scripts would run them. Unlike the
/// steps, they do not depend on the kind of bundle.
pub fn operations(comparison: &Comparison) -> Vec<String> {
    let rollout = Rollout::new(comparison);
    let (tasks, _) = rollout.played_tasks();
    let actions = tasks.iter().flat_map(|task| task.actions.iter().chain(&task.checks));
    actions.filter_map(Action::operation).map(commands::command).collect()
}
