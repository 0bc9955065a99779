//! `aic replan`: the only command that moves locked assignments.

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;

use super::lock::{is_complete, report_errors};
use super::options::single_target;
use super::{CompileArgs, print_line};
use crate::app::sites::site::{Site, planned_lock};
use crate::generate::Compilation;
use crate::language::design::{Lock, LockFault, Remedy, replan};
use crate::plan::lock::{
    Move, Price, Value, clashes, is_below, merged, moved, moves, without, without_provisional,
};
use crate::support::base::compact::IntoSet as _;
use crate::support::transaction::Transaction;

#[derive(Args, Clone)]
pub struct Arguments {
    /// Racks, hosts, fabrics or networks to replan, such as `compute` or `infra[2].cpu[0]`.
    #[arg(required_unless_present = "dry_run")]
    paths: Vec<String>,
    /// Entry file of the design [default: cluster.aic]
    #[arg(long, value_name = "FILE")]
    design: Option<PathBuf>,
    /// Discard the locked assignments of the paths and plan them again, even if the design does not
    /// require it.
    #[arg(long)]
    fresh: bool,
    /// Show the changes without writing the lock file. Without a path, covers the whole cluster.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    common: CompileArgs,
}

impl Arguments {
    /// Removes the kind from paths such as `network.lan`, which `aic mv` accepts too.
    fn with_plain_paths(&self, c: &Compilation) -> Self {
        let mut plain = self.clone();
        for path in plain.paths.iter_mut().filter(|path| require_locked(c, path).is_err()) {
            if let Some(host) = c.design.host_called(path) {
                *path = host.path().to_owned();
            } else if let Some(("rack" | "host" | "fabric" | "network", rest)) =
                path.split_once('.')
            {
                *path = rest.to_owned();
            }
        }
        plain
    }

    fn selects(&self, device: &str) -> bool {
        self.paths.is_empty() || self.paths.iter().any(|path| is_below(device, path))
    }

    fn allows(&self, change: &Move) -> bool {
        self.selects(&change.path) || change.on.as_ref().is_some_and(|on| self.selects(on))
    }

    /// Returns a selected path whose lock entry can be released to resolve the error.
    fn path_to_release<'a>(&self, error: &'a LockFault) -> Option<&'a String> {
        let Remedy::Replan(paths) = &error.mend else { return None };
        paths.iter().find(|path| self.selects(path))
    }
}

/// Changes locked assignments to resolve duplicates, to match the design, or to adopt a fresh plan.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let target = single_target(arguments.design.as_deref())?;
    let mut transaction = match arguments.dry_run {
        true => Transaction::default(),
        false => super::writing::begin(std::slice::from_ref(&target), &[])?,
    };

    let code = change_lock(&Site::new(&target, &arguments.common)?, arguments, &mut transaction)?;
    super::writing::commit(transaction, &target.disk.root)?;
    Ok(code)
}

fn change_lock(
    site: &Site,
    arguments: &Arguments,
    transaction: &mut Transaction,
) -> Result<i32, String> {
    let mut c = site.compile()?;
    site.must_exist(&c)?;

    let lock = c.design.lock.clone();
    let arguments = &arguments.with_plain_paths(&c);
    arguments.paths.iter().try_for_each(|path| require_locked(&c, path))?;
    // Rewriting the lock file would hide its other errors.
    if !is_complete(&c) || lock.faults.iter().any(|error| !matches!(error.mend, Remedy::Replan(_)))
    {
        return report_errors(site, c);
    }
    let released: Vec<_> =
        lock.faults.iter().filter_map(|error| arguments.path_to_release(error)).collect();
    if !released.is_empty() {
        let rest = without(&lock, |path| released.iter().any(|other| *other == path));
        return replan_fresh(site, transaction, (&lock, &rest), arguments, true);
    }

    if lock.faults.is_empty()
        && let Some(resized) = resize_blocks(&c, arguments)?
    {
        if !arguments.dry_run {
            site.stage(transaction, &resized)?;
        }
        if !arguments.paths.is_empty()
            && !arguments.paths.iter().any(|path| has_devices(&lock, path))
        {
            return Ok(0);
        }
        c = site.with_lock(&resized)?;
    }
    apply_required_moves(site, transaction, c, arguments)
}

/// Returns the lock with new block sizes, if the pods on a selected network need them.
fn resize_blocks(c: &Compilation, arguments: &Arguments) -> Result<Option<Lock>, String> {
    let before = c.topology.rails.locked(&c.design);
    let mut after = before.clone();

    for (id, pods) in &c.topology.rails.networks {
        let path = c.design.networks[*id].written_name();
        if !arguments.selects(path) {
            continue;
        }

        let Some(blocks) = pods.blocks.as_ref() else {
            continue;
        };
        let Some(size) = blocks.best_size else {
            return Err(format!("no block size fits network `{path}`; use a larger `cidr`"));
        };

        if size != blocks.size && (arguments.fresh || !blocks.fit(pods.demand)) {
            print_line(&format!("{path}: {} → {size} pod addresses per host", blocks.size))?;
            after.networks.entry(path.to_owned()).or_default().block = Some(size);
        }
    }
    if after == before {
        return Ok(None);
    }

    print_line("all pods on these networks must stop first; `aic rollout` prints the steps")?;
    let mut lock = Lock::clone(&c.design.lock);
    lock.rails.update(&after);
    Ok(Some(lock))
}

fn has_devices(lock: &Lock, path: &str) -> bool {
    without(lock, |device| is_below(device, path)).things != lock.things
}

fn require_locked(c: &Compilation, path: &str) -> Result<(), String> {
    let mut rails =
        c.topology.rails.networks.keys().map(|id| c.design.networks[*id].written_name());
    let is_known = has_devices(&c.design.lock, path) || rails.any(|rail| is_below(rail, path));
    is_known.then_some(()).ok_or_else(|| format!("`{path}` is not in the lock file"))
}

/// Applies the moves that the design requires. If there are none, computes a fresh plan.
fn apply_required_moves(
    site: &Site,
    transaction: &mut Transaction,
    c: Compilation,
    arguments: &Arguments,
) -> Result<i32, String> {
    // A fabric without a plan has no moves, which does not mean that it needs none.
    if !c.topology.is_complete() && !arguments.fresh {
        return report_errors(site, c);
    }

    let (lock, now) = (c.design.lock.clone(), planned_lock(&c));
    let (requested, others): (Vec<_>, Vec<_>) =
        moves(&lock, &now).into_iter().partition(|change| arguments.allows(change));
    if requested.is_empty() || arguments.fresh {
        let rest = without(&lock, |path| arguments.selects(path));
        return replan_fresh(site, transaction, (&lock, &rest), arguments, arguments.fresh);
    }
    if !lock.faults.is_empty() {
        return report_errors(site, c);
    }

    let unsettled = &owners(&others) - &owners(&requested);
    let new = moved(&lock, &requested, &without_provisional(&lock, &now, &unsettled));
    require_no_conflicts(&new)?;
    for path in lock.things.keys().filter(|path| new.get(path).is_none()) {
        print_line(&format!("{path}: no longer in the plan, so its lock entry is removed"))?;
    }
    // A moved cable gets its new length from the next plan.
    let replanned = site.with_lock(&new)?;
    let new = if replanned.has_errors() { new } else { merged(&new, &planned_lock(&replanned)) };
    finish(site, transaction, &requested, (!arguments.dry_run).then_some(new))
}

/// The fabrics and networks in which something moves.
fn owners(moves: &[Move]) -> BTreeSet<&str> {
    moves.iter().filter_map(|change| change.on.as_deref()).into_set()
}

/// Fails if a move takes an assignment from a device that was not selected.
fn require_no_conflicts(lock: &Lock) -> Result<(), String> {
    let Some(clash) = clashes(lock).pop() else { return Ok(()) };
    let [first, second] = &clash.paths;
    Err(format!(
        "`{first}` and `{second}` would both have {}; pass both paths to `aic replan`",
        clash.number
    ))
}

/// Plans with only the lock entries in `rest`, and writes the result if `should_apply` is set.
fn replan_fresh(
    site: &Site,
    transaction: &mut Transaction,
    (old, rest): (&Lock, &Lock),
    arguments: &Arguments,
    should_apply: bool,
) -> Result<i32, String> {
    let fresh = site.with_lock(rest)?;
    if !fresh.topology.is_complete() {
        return report_errors(site, fresh);
    }
    let plan = planned_lock(&fresh);
    let new = merged(rest, &without_provisional(rest, &plan, &owners(&moves(rest, &plan))));
    let moved = moves(old, &new);
    if moved.is_empty() && print_new_addresses(old, &new)? {
        if should_apply && !arguments.dry_run {
            return site.stage(transaction, &new).map(|()| 0);
        }
        return print_line("nothing was written; `--fresh` without `--dry-run` applies this");
    }

    if !should_apply && !moved.is_empty() {
        let command = replan(arguments.paths.first().map_or("PATH", String::as_str));
        print_line(&format!(
            "the design requires no changes; `{command} --fresh` would make these changes:"
        ))?;
    }
    finish(site, transaction, &moved, (should_apply && !arguments.dry_run).then_some(new))
}

/// An address on a network of another name is no move, but it changes a deployed device too.
/// Returns whether there is one.
fn print_new_addresses(old: &Lock, new: &Lock) -> Result<bool, String> {
    let mut has_any = false;
    for (path, device) in &new.things {
        let Some(deployed) = old.get(path) else { continue };
        for (network, address) in &device.addresses {
            if !deployed.addresses.values().any(|known| known == address) {
                print_line(&format!("{path}: gets the new address {address} on {network}"))?;
                has_any = true;
            }
        }
    }
    Ok(has_any)
}

/// Stages the lock file, if given, and prints the moves.
fn finish(
    site: &Site,
    transaction: &mut Transaction,
    moved: &[Move],
    lock: Option<Lock>,
) -> Result<i32, String> {
    lock.iter().try_for_each(|lock| site.stage(transaction, lock))?;
    for group in moved.chunk_by(|a, b| a.path == b.path) {
        print_line(&format!("{}: {}", group[0].path, describe_moves(group)))?;
    }
    print_line(&if moved.is_empty() {
        "no assignments change".into()
    } else {
        Price::of(moved).to_string()
    })
}

/// Describes one device's moves. If more than two cables move, each gets a line.
fn describe_moves(moved: &[Move]) -> String {
    let describe = |change: &Move| format!("{} → {}", change.old, change.new);
    let (cables, others): (Vec<_>, Vec<_>) =
        moved.iter().partition(|change| matches!(change.value, Value::Cable(_) | Value::Pair(_)));
    if cables.len() <= 2 {
        return Vec::from_iter(moved.iter().map(describe)).join(", ");
    }

    let mut summary = Vec::from_iter(others.into_iter().map(describe));
    summary.push(format!("{} cables", cables.len()));
    let mut lines = vec![summary.join(", ")];
    lines.extend(cables.into_iter().map(describe));
    lines.join("\n  ")
}
