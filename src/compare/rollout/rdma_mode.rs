//! Orders the changes of hosts whose own files have the SR-IOV operator's kernel argument. The
//! operator reboots such a host for as long as its pool configuration disagrees, because it cannot
//! remove our argument.

use std::collections::{BTreeMap, BTreeSet};

use super::operation::Operation;
use super::{HOSTS_PER_PLAY, Rollout, Task, select};
use crate::compare::{Comparison, Impact, Plan, Side};
use crate::language::design::devices::EXCLUSIVE_MODE;
use crate::support::base::compact::IntoMap as _;

/// The remaining hosts whose files lose or gain the argument.
#[derive(Debug, Default)]
pub(crate) struct ModeArguments {
    losing: BTreeSet<String>,
    is_gained: bool,
}

impl ModeArguments {
    pub fn between(comparison: &Comparison, [old, new]: [&Side; 2]) -> Self {
        let had = with_argument(&comparison.before, old);
        let has = with_argument(&comparison.after, new);

        // Without any old pool of this kind, the operator does not run yet.
        let runs_operator = had.values().any(|had| *had);
        let mut arguments = Self::default();
        for (host, has) in has {
            match (had.get(host), has) {
                (Some(true), false) => _ = arguments.losing.insert(host.to_owned()),
                (Some(false), true) => arguments.is_gained |= runs_operator,
                _ => {}
            }
        }
        arguments
    }

    /// Whether the pool configuration must change before the hosts reboot.
    pub fn follow_operator(&self) -> bool {
        self.is_gained || !self.losing.is_empty()
    }
}

fn with_argument<'a>(plan: &'a Plan, side: &Side) -> BTreeMap<&'a str, bool> {
    let mut pools = BTreeSet::new();
    for pool in &plan.pools {
        let text = side.kernel_arguments(&pool.name);
        if text.split_whitespace().any(|word| word == EXCLUSIVE_MODE) {
            pools.insert(&pool.name);
        }
    }
    plan.hosts.iter().map(|host| (&*host.name, pools.contains(&host.pool))).into_map()
}

impl Rollout<'_> {
    /// Leaves the operator as the only owner of the argument. No host reboots for this.
    pub(super) fn withdraw_mode_argument(&self) -> Task {
        let losing = &self.comparison.work.mode_arguments.losing;
        let hosts = select(self.staying.iter().copied(), |host| losing.contains(&host.name));
        let title = "Remove the kernel argument of the SR-IOV operator from the host files";
        let mut task = Task::of_hosts(title, Impact::None, &hosts);

        if !self.has_playbooks() {
            let text = format!("remove `{EXCLUSIVE_MODE}` from the boot settings of:");
            task.ask_for(&text, super::listed_names(&hosts));
            return task;
        }

        for hosts in hosts.chunks(HOSTS_PER_PLAY) {
            let hosts = super::listed_names(hosts);
            task.run(Operation::RemoveKernelArgument { argument: EXCLUSIVE_MODE, hosts });
        }
        task
    }
}
