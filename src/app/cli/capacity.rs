//! `aic capacity`: simulates pod placement with all workloads running at once, optionally with
//! failed devices or additional workloads.

mod fabrics;
mod failures;
mod grow_to;
mod growth;
mod minimize;
mod proposal;
mod queues;
mod roles;
pub(super) mod serving;
mod totals;

use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::{Map, Value, json};

use super::options::options;
use super::{CompileArgs, Format, check, print_json, print_line};
use crate::generate::Compilation;
use crate::generate::lower::recoveries::recoveries;
use crate::generate::project::{self, Overlay, Target};
use crate::language::design::Gateway;
use crate::language::design::{HostId, Pool, PoolId};
use crate::language::lang::codes;
use crate::plan::nodes::placement::Proof;
use crate::plan::nodes::queues::order::Dependence;
use crate::plan::nodes::resources::in_bytes;
use crate::plan::nodes::{Nodes, PodShape, format_amount};
use crate::plan::simulate::failures::Dependencies;
use crate::support::base::Severity;
use crate::support::base::names::{count_of, grouped};
use crate::support::base::{Diagnostic, Quantity};

#[derive(Args)]
pub struct Arguments {
    #[command(flatten)]
    design: super::line::DesignFile,
    /// Simulate the loss of a host, switch, cable, rack, feed, zone or pool (can be repeated).
    #[arg(long, value_name = "NAME")]
    without: Vec<String>,
    /// Simulate every single failure, and list the single points of failure first.
    #[arg(long, conflicts_with_all = ["without", "svg"])]
    failures: bool,
    /// Find the smallest values of these integer parameters at which the design passes.
    #[arg(long, value_name = "PARAM", num_args = 1.., value_delimiter = ',')]
    #[arg(conflicts_with_all = ["without", "failures", "svg", "add", "lock"])]
    minimize: Vec<String>,
    /// Print the edits that prepare the design for this value of a parameter (can be repeated).
    #[arg(long, value_name = "NAME=VALUE")]
    #[arg(conflicts_with_all = ["without", "failures", "svg", "add", "minimize", "html"])]
    grow_to: Vec<String>,
    /// Simulate an additional workload, such as `workload x : training { … }` (can be repeated).
    #[arg(long, value_name = "DECLARATION")]
    add: Vec<String>,
    /// Write the placement as an SVG diagram, with hosts grouped by rack and colored by workload.
    #[arg(long, value_name = "FILE")]
    svg: Option<PathBuf>,
    /// Write a printable proposal, which compares the project's sites as options.
    #[arg(long, value_name = "FILE")]
    #[arg(conflicts_with_all = ["without", "failures", "svg", "minimize"])]
    html: Option<PathBuf>,
    /// Your prices for the proposal: rows of bom.csv, with a column such as `price_usd`.
    #[arg(long, value_name = "FILE", requires = "html")]
    prices: Option<PathBuf>,
    #[command(flatten)]
    common: CompileArgs,
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    if let Some(file) = &arguments.html {
        return proposal::run(file, arguments);
    }

    let mut fits = true;
    for target in project::targets(arguments.design.path())? {
        if !arguments.minimize.is_empty() {
            fits &= minimize::run(&target, &arguments.minimize, &arguments.common)?;
            continue;
        }

        if !arguments.grow_to.is_empty() {
            fits &= grow_to::run(target, &arguments.grow_to, &arguments.common)?;
            continue;
        }

        let mut compilation = compile_with_added(&target, arguments)?;
        // The objects of the workloads come from the whole design.
        if has_recovery(&compilation, arguments) {
            recoveries(&compilation);
        }
        compilation.keep_hosts_in_service();

        if compilation.has_errors() {
            // The table shows which role is too small.
            let has_table =
                compilation.is_complete && matches!(arguments.common.format, Format::Human);
            if has_table && arguments.failures && has_recovery(&compilation, arguments) {
                print_report(&compilation, arguments)?;
            }

            let table = has_table.then(|| {
                [
                    roles::lines(&compilation),
                    roles::training_lines(&compilation),
                    serving::lines(&compilation),
                ]
                .concat()
            });

            check::report(&[(target, compilation)], &arguments.common)?;
            if let Some(lines) = table {
                print_line(&lines.join("\n"))?;
            }
            return Ok(1);
        }
        fits &= print_report(&compilation, arguments)?;
    }
    Ok(i32::from(!fits))
}

/// Whether the report follows a failure. The survey also explains a failed assertion.
fn has_recovery(c: &Compilation, arguments: &Arguments) -> bool {
    let mut errors = c.diagnostics.iter().filter(|found| found.severity == Severity::Error);
    let can_plan = c.is_complete && errors.all(|error| error.code == codes::ASSERT);
    can_plan && (arguments.failures || !arguments.without.is_empty())
}

/// Compiles the design with the workloads from `--add`.
fn compile_with_added(target: &Target, arguments: &Arguments) -> Result<Compilation, String> {
    let lines = arguments.add.join("\n");
    let sources = Overlay { disk: &target.disk, entry: &target.entry, lines, file: None };
    let common = &arguments.common;
    super::options::compile_with(&sources, target, common, options(target, common)?, false)
}

/// Prints the report that the options select. Returns whether the cluster passes.
fn print_report(c: &Compilation, arguments: &Arguments) -> Result<bool, String> {
    if !arguments.failures && arguments.without.is_empty() {
        return print_placement(c, arguments);
    }

    let model = Dependencies::new(&c.design, &c.topology, &c.nodes, &c.manifests)
        .for_reports(recoveries(c));
    if !arguments.failures {
        return print_failure(c, &model, arguments);
    }

    let broken = missing_paths(c);
    let survey = failures::Survey::new(&model, &broken);
    match arguments.common.format {
        Format::Json => print_json(&survey.json())?,
        _ => print_line(&survey.text())?,
    };
    Ok(survey.passes())
}

/// Prints and optionally draws the placement. Returns whether everything fits.
fn print_placement(c: &Compilation, arguments: &Arguments) -> Result<bool, String> {
    let nodes = &c.nodes;
    let problem = without_hosts(c).or_else(|| missing_paths(c).into_iter().next());
    if let Some(file) = &arguments.svg {
        draw(c, nodes, file)?;
    }

    if matches!(arguments.common.format, Format::Json) {
        let mut value = placement_json(c, nodes, problem.as_deref());
        value["growth"] = json!(growth::all(c));
        print_json(&value)?;
    } else {
        let (headline, _) = headline(c, nodes, problem.as_deref());
        let mut lines = vec![format!("{}: {headline}", c.design.cluster.name)];
        lines.extend(queues::warnings(nodes).iter().map(|text| format!("warning: {text}")));
        lines.extend(roles::lines(c).into_iter().chain(roles::training_lines(c)));
        lines.extend(serving::lines(c));
        lines.extend(table(c, nodes));
        lines.extend(growth::lines(c));
        print_line(&lines.join("\n"))?;
    }
    Ok(problem.is_none() && nodes.proof == Proof::Fits)
}

/// Prints what the loss of the devices does. Returns whether there is no outage, and a new
/// placement has room for everything.
fn print_failure(
    c: &Compilation,
    model: &Dependencies,
    arguments: &Arguments,
) -> Result<bool, String> {
    let (design, topology) = (&c.design, &c.topology);
    let found = arguments.without.iter().map(|name| topology.devices(design).find(name));
    let devices = found.collect::<Result<Vec<_>, _>>()?.concat();
    let lost = topology.devices(design).lose_together(&devices);
    let failure = failures::Report::new(model, topology.without(design, &lost));
    let problem = failure.headline().or(missing_paths(c).into_iter().next());

    let hosts = [&failure.outage.failed[..], &failure.outage.disconnected].concat();
    let nodes = c.nodes.after_losing(design, &c.manifests, &hosts);
    if let Some(file) = &arguments.svg {
        draw(c, &nodes, file)?;
    }

    if matches!(arguments.common.format, Format::Json) {
        let mut value = placement_json(c, &nodes, problem.as_deref());
        value["failure"] = failure.json();
        print_json(&value)?;
    } else {
        let headline = problem.as_deref().unwrap_or("no outage");
        let skipped = super::skipped::summary(c);
        let mut lines = vec![format!("{}: {headline}{skipped}", design.cluster.name)];
        lines.extend(failure.lines());
        if problem.is_none() && nodes.proof != Proof::Fits {
            let verdict = verdict(c, &nodes);
            lines.push(format!("\nif all workloads start again on the remaining hosts: {verdict}"));
        }
        print_line(&lines.join("\n"))?;
    }
    Ok(problem.is_none() && nodes.proof == Proof::Fits)
}

/// The verdict with its conditions, and whether it depends on the order of submission.
fn headline(c: &Compilation, nodes: &Nodes, problem: Option<&str>) -> (String, bool) {
    let skipped = super::skipped::summary(c);
    if let Some(problem) = problem {
        return (format!("{problem}{skipped}"), false);
    }

    let verdict = verdict(c, nodes);
    let Some(Dependence { waiting, first }) = nodes.order_dependence(&c.design, &c.manifests)
    else {
        return (verdict + &skipped, false);
    };
    let text = format!(
        "{verdict}, but this depends on the order of submission: `{waiting}` can be left waiting \
        if `{first}` starts first; start `{waiting}` before it, or in a pool of its own{skipped}"
    );
    (text, true)
}

fn placement_json(c: &Compilation, nodes: &Nodes, problem: Option<&str>) -> Value {
    let (verdict, depends_on_order) = headline(c, nodes, problem);

    let mut value = report(c, nodes);
    value["not_checked"] = json!(super::skipped::all(c));
    value["fits"] = (value["fits"] == true && problem.is_none()).into();
    (value["verdict"], value["missing_paths"]) = (verdict.into(), missing_paths(c).into());
    (value["roles"], value["training"]) = (roles::json(c), roles::training_json(c));
    value["serving"] = serving::json(c);
    value["depends_on_order"] = depends_on_order.into();
    value
}

/// Names a workload whose pool is empty. Such a workload is never `sound`, so placement skips it.
fn without_hosts(c: &Compilation) -> Option<String> {
    for workload in c.design.workloads.iter().filter(|workload| !workload.is_template()) {
        let pool = c.design.pool_of(workload).and_then(|pool| c.design.pools.get(pool));

        // After an error, the hosts may only be unreadable.
        if c.is_complete && pool.is_some_and(|pool| pool.hosts.is_empty()) {
            return Some(format!("the pool of `{}` has no hosts", workload.name));
        }
    }
    None
}

/// The paths that are missing although nothing has failed, unless the design allows them.
fn missing_paths(c: &Compilation) -> Vec<String> {
    let is_path = |found: &&Diagnostic| crate::rules::MISSING_PATHS.contains(&found.code);
    c.diagnostics.iter().filter(is_path).map(|found| found.message.clone()).collect()
}

fn draw(c: &Compilation, nodes: &Nodes, file: &Path) -> Result<(), String> {
    let picture = crate::generate::picture::capacity::draw(c, nodes).svg();
    super::output::write(file, &picture)
}

/// The requested and allocatable amounts of one resource in a pool.
struct Usage {
    name: String,
    requested: i128,
    allocatable: i128,
}

fn pool_usage(c: &Compilation, nodes: &Nodes, pool: PoolId) -> Vec<Usage> {
    let mut out = available(nodes, &c.design.pools[pool].hosts);
    let mut millicores = 0;
    for shape in nodes.pods.iter().flatten().chain(&nodes.addon_pods) {
        let here = count_in(pool, shape, nodes);
        millicores += shape.thousandths * here;
        for (name, amount) in shape.needs() {
            if let Some(used) = out.iter_mut().find(|used| used.name == name) {
                used.requested += amount * here;
            }
        }
    }
    if let Some(cpu) = out.iter_mut().find(|used| used.name == "cpu") {
        cpu.requested += (millicores + 999) / 1000;
    }
    out
}

/// Counts the pods of `shape` that are placed in `pool`.
fn count_in(pool: PoolId, shape: &PodShape, nodes: &Nodes) -> i128 {
    shape.placed.iter().filter(|host| nodes.pool_of_host[**host] == Some(pool)).count() as i128
}

/// Sums the allocatable resources of `hosts`.
fn available(nodes: &Nodes, hosts: &[HostId]) -> Vec<Usage> {
    let mut out = Vec::new();
    for (name, amount) in hosts.iter().filter_map(|host| nodes.allocatable(*host)).flatten() {
        if name != "pods" && name != "ephemeral-storage" {
            add(&mut out, name, *amount);
        }
    }
    out
}

/// Adds one host's allocatable amount of a resource.
fn add(all: &mut Vec<Usage>, name: &str, amount: i128) {
    match all.iter_mut().find(|used| used.name == name) {
        Some(used) => used.allocatable += amount,
        None => all.push(Usage { name: name.to_owned(), requested: 0, allocatable: amount }),
    }
}

/// Merges consecutive rails with identical usage into one line.
fn merge_rails(used: Vec<Usage>) -> Vec<Usage> {
    let mut out: Vec<Usage> = Vec::new();
    for next in used {
        match out.last_mut().filter(|last| last.can_merge(&next)) {
            Some(last) => {
                let number = &next.name[stem(&next.name).len()..];
                last.name = format!("{} … {number}", last.first_name());
            }
            None => out.push(next),
        }
    }
    out
}

impl Usage {
    fn percent(&self) -> i128 {
        if self.allocatable > 0 { self.requested * 100 / self.allocatable } else { 0 }
    }

    /// Returns the resource name, or the first name in a merged range of rails.
    fn first_name(&self) -> &str {
        self.name.split(" … ").next().unwrap_or("")
    }

    /// Returns whether `next` is another rail with identical usage.
    fn can_merge(&self, next: &Self) -> bool {
        let stem = stem(&next.name);
        (self.requested, self.allocatable) == (next.requested, next.allocatable)
            && stem != next.name
            && self::stem(self.first_name()) == stem
    }
}

/// Strips trailing digits from a name.
fn stem(name: &str) -> &str {
    name.trim_end_matches(|c: char| c.is_ascii_digit())
}

/// Summarizes hosts as a count followed by the first and last name.
fn host_range(c: &Compilation, hosts: &[HostId]) -> String {
    let mut hosts = hosts.to_vec();
    hosts.sort_unstable();
    hosts.dedup();
    match hosts.as_slice() {
        [] => "not placed".to_owned(),
        [host] => c.design.hosts[*host].name.clone(),
        [first, .., last] => format!(
            "{} hosts, {} … {}",
            hosts.len(),
            c.design.hosts[*first].name,
            c.design.hosts[*last].name
        ),
    }
}

fn table(c: &Compilation, nodes: &Nodes) -> Vec<String> {
    let mut lines = Vec::new();
    lines.extend(c.design.pools.ids().into_iter().flat_map(|pool| pool_lines(c, nodes, pool)));
    lines.extend(queues::lines(&c.design, nodes));
    lines.extend(c.design.gateways.iter().flat_map(|gateway| gateway_lines(c, nodes, gateway)));
    lines.extend(addon_lines(c, nodes));
    lines
}

/// Counts the remaining hosts that can run a gateway. Returns `None` for an existing controller.
fn gateway_host_count(c: &Compilation, nodes: &Nodes, gateway: &Gateway) -> Option<usize> {
    if gateway.controller.is_sites() {
        return None;
    }

    let pool = gateway.pool?;
    Some(count_present(&c.design.pools[pool], nodes))
}

/// Describes a gateway and its backend pods.
fn gateway_lines(c: &Compilation, nodes: &Nodes, gateway: &Gateway) -> Vec<String> {
    let hosts = gateway_host_count(c, nodes, gateway).map_or_else(String::new, |left| match left {
        0 => ": unavailable, because no hosts remain".into(),
        left => format!(", served by {}", count_of(left, "host")),
    });
    let routes = c.design.routes_of(gateway);
    let backends = nodes
        .pods
        .iter()
        .flatten()
        .filter(|shape| routes.iter().any(|route| route.service == shape.name));
    let head = format!("\ngateway {}, {}{hosts}", gateway.name, gateway.summary());
    [head].into_iter().chain(backends.map(|shape| pods_line(c, shape))).collect()
}

/// Describes a pool. Returns no lines if no pods target the pool.
fn pool_lines(c: &Compilation, nodes: &Nodes, pool: PoolId) -> Vec<String> {
    let shapes = shapes_of(c, nodes, pool);
    let has_addons = nodes.addon_pods.iter().any(|shape| {
        shape.controller == crate::language::design::Controller::Deployment
            && count_in(pool, shape, nodes) > 0
    });
    if shapes.is_empty() && !has_addons {
        return Vec::new();
    }
    let mut lines = vec![pool_heading(c, nodes, pool)];
    lines.extend(merge_rails(pool_usage(c, nodes, pool)).iter().map(resource_line));
    lines.extend(shapes.iter().map(|shape| pods_line(c, shape)));
    lines
}

/// Returns the pod shapes that target a pool.
fn shapes_of<'a>(c: &Compilation, nodes: &'a Nodes, pool: PoolId) -> Vec<&'a PodShape> {
    let workloads = nodes.pods.iter().zip(&c.design.workloads);
    let in_pool = workloads.filter(|(_, workload)| c.design.pool_of(workload) == Some(pool));
    in_pool.flat_map(|(shapes, _)| shapes).collect()
}

fn pool_heading(c: &Compilation, nodes: &Nodes, pool: PoolId) -> String {
    let pool = &c.design.pools[pool];
    let range = if c.design.scales(pool) { "up to " } else { "" };
    format!("\npool {}, {range}{}", pool.name, count_of(count_present(pool, nodes), "host"))
}

/// Counts the pool's hosts that `--without` does not exclude.
fn count_present(pool: &Pool, nodes: &Nodes) -> usize {
    pool.hosts.iter().filter(|host| nodes.allocatable(**host).is_some()).count()
}

fn resource_line(used: &Usage) -> String {
    let Usage { name, requested, allocatable } = used;
    let (requested, total) = (display_amount(name, *requested), display_amount(name, *allocatable));
    format!("  {name:<28} {requested:>12} of {total:>12} {:>4} %", used.percent())
}

fn display_amount(resource: &str, amount: i128) -> String {
    if in_bytes(resource) { Quantity::gibibytes(amount).to_string() } else { grouped(amount) }
}

fn pods_line(c: &Compilation, shape: &PodShape) -> String {
    let [placed, count] = [shape.placed.len(), shape.count].map(|pods| grouped(pods as i128));
    let hosts = host_range(c, &shape.placed);
    let noun = if shape.count == 1 { "pod" } else { "pods" };
    format!("  {:<28} {placed:>12} of {count:>12} {noun:<4}  {hosts}", shape.name)
}

/// States whether all pods fit and, if not, which resource is insufficient.
fn verdict(c: &Compilation, nodes: &Nodes) -> String {
    let reason = match &nodes.proof {
        Proof::Fits => {
            return match queues::unchecked(&c.design, nodes) {
                Some(reason) => format!("not checked: the nodes and quotas suffice, but {reason}"),
                None => "all workloads fit at once".to_owned(),
            };
        }
        Proof::Unknown => {
            "; the search reached its limit, so a placement may still exist".to_owned()
        }
        Proof::Short(scarcity) => format!(": {}", scarcity.text(&c.design, nodes)),
    };
    format!("{} could not be placed{reason}", count_of(count_unplaced(nodes), "pod"))
}

fn count_unplaced(nodes: &Nodes) -> usize {
    nodes
        .pods
        .iter()
        .flatten()
        .chain(&nodes.addon_pods)
        .map(|shape| shape.count - shape.placed.len())
        .sum()
}

fn report(c: &Compilation, nodes: &Nodes) -> Value {
    let pods: Vec<Value> = nodes.pods.iter().flatten().map(|shape| pods_json(c, shape)).collect();
    let pools: Vec<Value> =
        c.design.pools.ids().into_iter().map(|pool| pool_json(c, nodes, pool)).collect();
    let gateway = |gateway: &Gateway| {
        let hosts = gateway_host_count(c, nodes, gateway);
        json!({ "name": gateway.name, "hosts": hosts })
    };
    let fits = nodes.proof == Proof::Fits && queues::unchecked(&c.design, nodes).is_none();

    json!({
        "cluster": c.design.cluster.name, "fits": fits,
        "verdict": verdict(c, nodes), "pools": pools, "workloads": pods,
        "gateways": Value::from_iter(c.design.gateways.iter().map(gateway)),
        "addons": Value::from_iter(nodes.addon_pods.iter().map(|shape| addon_json(c, shape))),
        "queues": queues::report(&c.design, nodes), "warnings": queues::warnings( nodes),
        "not_counted": c.addons.uncounted(&nodes.addon_pods),
    })
}

fn pods_json(c: &Compilation, shape: &PodShape) -> Value {
    let placed: Vec<&str> =
        shape.placed.iter().map(|host| c.design.hosts[*host].name.as_str()).collect();
    json!({ "name": shape.name, "pods": shape.count, "placed": placed })
}

fn pool_json(c: &Compilation, nodes: &Nodes, pool: PoolId) -> Value {
    let mut resources = Map::new();
    for Usage { name, requested, allocatable } in pool_usage(c, nodes, pool) {
        let (used, allocatable) =
            (format_amount(&name, requested), format_amount(&name, allocatable));
        resources.insert(name, json!({ "used": used, "allocatable": allocatable }));
    }
    json!({ "name": c.design.pools[pool].name, "resources": resources })
}

/// One line for each release, and the releases whose pods are not counted.
fn addon_lines(c: &Compilation, nodes: &Nodes) -> Vec<String> {
    let release = |shape: &PodShape| shape.name.split('/').next().unwrap_or_default().to_owned();
    let total = |shapes: &[PodShape]| PodShape {
        name: release(&shapes[0]),
        count: shapes.iter().map(|shape| shape.count).sum(),
        placed: shapes.iter().flat_map(|shape| &shape.placed).copied().collect(),
        ..shapes[0].clone()
    };

    let mut lines = Vec::new();
    for shapes in nodes.addon_pods.chunk_by(|a, b| release(a) == release(b)) {
        lines.push(pods_line(c, &total(shapes)));
    }
    for name in c.addons.uncounted(&nodes.addon_pods) {
        lines.push(format!("  {name:<28} not counted; declare its pods with `requests`"));
    }

    if !lines.is_empty() {
        lines.insert(0, "\nadd-ons".into());
    }
    lines
}

fn addon_json(c: &Compilation, shape: &PodShape) -> Value {
    let mut value = pods_json(c, shape);
    value["kind"] = shape.controller.kind().into();
    value["requests"] =
        shape.requests.iter().map(|(name, amount)| (name, format_amount(name, *amount))).collect();
    value["requests"]["cpu"] = format!("{}m", shape.millicores()).into();
    value
}
