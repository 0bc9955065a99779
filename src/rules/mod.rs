//! The built-in rules. Rules inspect the design, its plan and its nodes, and report source spans.
//! Only the pipeline reads syntax, to fit a suggested edit into the text.
//!
//! - In: a design and its plan.
//! - Out: diagnostics, with their severities and suggested edits.
//! - Not here: values that a generator needs too, which belong in `plan`.
//!
//! Each rule has two files. `<subject>/<name>.rs` contains the [`Rule`] and its check.
//! `<subject>/<name>.md` describes the problem and its symptoms, with an incorrect example, a
//! correct example and the source. `aic explain` prints this page, docs/reference/rules.md is
//! generated from all pages, and the tests run the examples.

/// Supplies a rule's name, its page `<name>.md` and the defaults of the optional fields.
macro_rules! rule {
    ($name:literal) => {
        Rule { name: $name, page: include_str!(concat!($name, ".md")), ..Rule::DEFAULT }
    };
}

pub(crate) mod addresses;
mod checks;
mod command_variables;
mod connectivity;
pub(crate) mod consequences;
mod constraints;
mod control_plane;
mod fabrics;
mod gpus;
pub(crate) mod guarantees;
mod host_paths;
pub(crate) mod installed;
mod kubernetes;
pub mod levels;
mod lists;
pub(crate) mod lock;
pub(crate) mod manifest_query;
mod manifests;
mod page;
pub(crate) mod pipeline;
mod pods;
mod pools;
mod programs;
mod queues;
mod racks;
pub(crate) mod rdma;
mod scope;
pub mod search;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod skipped;
mod storage;
mod workloads;

use crate::support::base::names::capitalised;
use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, OnceLock};

use crate::k8s::manifests::Manifest;
use crate::language::design::{
    Component, ControlPlane, Design, Fabric, FabricId, Host, HostId, Network, NetworkId, Pool,
    PoolId, Queue, QueueId, Storage, StorageId, SwitchModel, Volume, VolumeId, Workload,
    WorkloadId,
};
use crate::plan::flows::Flows;
use crate::plan::nodes::Nodes;
use crate::plan::topology::Topology;
use crate::plan::topology::analysis::Loss;
use crate::support::base::Span;
use crate::support::base::parallel::parts;
use crate::support::base::{Diagnostic, Report, Severity};
use Check::{Bundle, Computed, Explained, Plain};
pub use checks::NamedCheck;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use control_plane::api_burst::needs as control_plane_needs;
pub(crate) use control_plane::maintenance_shortfall;
pub(crate) use queues::unusable_flavor;
use scope::Coverage;
pub(crate) use scope::OnManifests;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use storage::storage_demand::needs as throughput_needs;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use storage::volume_size::need as capacity_need;

/// What a rule asks of one resource, and what the design declares. `aic capacity` prints it.
pub(crate) struct Need {
    pub resource: String,
    pub needed: f64,
    /// `None` if the design does not say.
    pub declared: Option<f64>,
    pub unit: &'static str,
}

impl Need {
    pub fn share(&self) -> Option<f64> {
        Some(self.needed / self.declared.filter(|declared| *declared > 0.0)?)
    }
}

/// The input of a rule.
pub struct Context<'a> {
    /// The design.
    pub design: &'a Design,
    /// The plan calculated from the design.
    pub topology: &'a Topology,
    /// The predicted Kubernetes nodes and pod placement.
    pub nodes: &'a Nodes,
    /// The user manifests that workloads reference.
    pub manifests: &'a [Manifest],
    /// Alternative switch models to suggest if a fabric cannot be planned.
    pub switch_models: &'a [Arc<SwitchModel>],
    /// Whether the whole design was read successfully. If not, a declaration that seems to be
    /// missing may only be invalid.
    pub whole: bool,
    /// Whether the rule needs no hardware, and so also sees the pods that no node can run.
    pub(crate) sees_all_pods: bool,
    /// Where the rules of one run share the allowed connections.
    pub(crate) flows: Option<&'a OnceLock<Arc<Flows>>>,
}

/// Rules check only valid declarations, because invalid declarations already have a diagnostic.
impl<'a> Context<'a> {
    fn fabrics(&self) -> impl Iterator<Item = (FabricId, &'a Fabric)> {
        self.design.fabrics.with_ids().filter(|(_, f)| f.sound)
    }

    fn networks(&self) -> impl Iterator<Item = (NetworkId, &'a Network)> {
        self.design.networks.with_ids().filter(|(_, n)| n.sound)
    }

    fn pools(&self) -> impl Iterator<Item = (PoolId, &'a Pool)> {
        self.design.pools.with_ids().filter(|(_, p)| p.sound)
    }

    fn storages(&self) -> impl Iterator<Item = (StorageId, &'a Storage)> {
        self.design.storages.with_ids().filter(|(_, s)| s.sound)
    }

    fn volumes(&self) -> impl Iterator<Item = (VolumeId, &'a Volume)> {
        self.design.volumes.with_ids().filter(|(_, v)| v.sound)
    }

    fn queues(&self) -> impl Iterator<Item = (QueueId, &'a Queue)> {
        self.design.queues.with_ids().filter(|(_, q)| q.sound)
    }

    /// Returns the valid workloads with their pools.
    fn workloads(&self) -> impl Iterator<Item = (WorkloadId, &'a Workload, &'a Pool)> {
        let design = self.design;
        design
            .workloads
            .with_ids()
            .filter(|(_, w)| w.sound)
            .filter_map(move |(i, w)| Some((i, w, design.pools.get(design.pool_of(w)?)?)))
    }

    /// Returns the control plane if the bundle installs it, that is, if it is neither managed nor
    /// existing.
    fn self_managed_control_plane(&self) -> Option<&'a ControlPlane> {
        let is_new = self.design.cluster.supplier(Component::Kubernetes).is_bundle();
        if is_new { self.hosted_control_plane() } else { None }
    }

    /// Returns the control plane if it runs on the design's hosts, whoever installs it.
    fn hosted_control_plane(&self) -> Option<&'a ControlPlane> {
        self.design.control_plane.as_ref().filter(|plane| plane.sound && !plane.managed)
    }

    /// Whether anything remains to be checked in the generated bundle.
    pub(crate) fn has_bundle_checks(&self) -> bool {
        !self.manifests.is_empty()
            || self.design.changes_objects()
            || self.design.adds_capabilities()
            || self.design.cluster.is_of_tenant()
            || self.nodes.admission.quotas.has_empty_limit()
    }

    /// The allowed connections.
    fn flows(&self) -> Arc<Flows> {
        let calculate = || Arc::new(Flows::of(self.design, self.topology, self.manifests, None));
        self.flows.map_or_else(calculate, |shared| shared.get_or_init(calculate).clone())
    }

    fn host(&self, id: HostId) -> &'a Host {
        &self.design.hosts[id]
    }

    /// The first of the hosts for each of their systems, with its device graph.
    fn graphs(
        &self,
        hosts: impl IntoIterator<Item = HostId>,
    ) -> Vec<(HostId, &'a crate::plan::topology::DeviceGraph)> {
        let mut known = self.design.systems.map(|_| false);
        let is_first = |id: &HostId| !std::mem::replace(&mut known[self.host(*id).system.id], true);
        let hosts = hosts.into_iter().filter(is_first);
        hosts.filter_map(|id| Some((id, self.topology.graph(&self.host(id).system)?))).collect()
    }

    fn first_host(&self, pool: &Pool) -> Option<&'a Host> {
        pool.hosts.first().map(|h| &self.design.hosts[*h])
    }

    /// The first host of each system in a pool.
    fn one_host_per_system(&self, hosts: &'a [HostId]) -> impl Iterator<Item = &'a Host> + use<'a> {
        let (design, mut known) = (self.design, std::collections::BTreeSet::new());
        hosts.iter().map(|id| &design.hosts[*id]).filter(move |host| known.insert(host.system.id))
    }

    /// Checks one host of each system in the pool and returns the first diagnostic.
    fn on_any_host(
        &self,
        pool: &'a Pool,
        check: impl Fn(&'a Host) -> Option<Diagnostic>,
    ) -> Option<Diagnostic> {
        self.one_host_per_system(&pool.hosts).find_map(check)
    }

    /// Counts the hosts that are Kubernetes nodes.
    fn node_count(&self) -> usize {
        self.nodes.pool_of_host.iter().flatten().count()
    }

    /// Finds the single switch failure that disconnects the most hosts from a fabric.
    fn worst_loss(&self, fabric: FabricId) -> Option<&'a Loss> {
        let losses = self.topology.analysis(self.design, fabric).losses.iter();
        losses.filter(|loss| loss.hosts_cut > 0).max_by_key(|loss| loss.hosts_cut)
    }
}

/// A built-in rule.
pub struct Rule {
    /// The code, such as `AIC1004`.
    pub code: &'static str,
    /// The name. It should read well after "allow".
    pub name: &'static str,
    /// The default severity of the rule's diagnostics.
    pub severity: Severity,
    /// A one-line description of the problem.
    pub summary: &'static str,
    /// The documentation page, in Markdown without a heading.
    pub page: &'static str,
    check: Check,
    /// The separate causes that the rule reports. Empty if it has only one.
    pub checks: &'static [NamedCheck],
    in_design: Coverage,
    in_yaml: Coverage,
    other_vendors: Coverage,
    /// The opposite mistake, such as too much instead of too little.
    opposite: Coverage,
    /// The rules that this mistake also triggers. They are not reported for the same declaration.
    explains: &'static [&'static Rule],
    on_manifests: &'static [OnManifests],
    /// Whether the rule reads only the plan and what [`Design::is_planned_as`] compares. If such a
    /// rule has reported nothing, an editor skips it until the plan changes.
    reads_only_plan: bool,
}

type Calculate = fn(&Context) -> Vec<Calculation>;

/// The implementation of a rule.
enum Check {
    /// Compares declared values.
    Plain(fn(&Context, &mut Report)),
    /// Performs calculations. `aic check --why` prints each one, even if it finds no problem.
    Computed(Calculate),
    /// Like `Computed`, if the calculations are slow. The first function omits those that find no
    /// problem.
    Explained(Calculate, Calculate),
    /// Runs in `bundle_rules`, because it needs the generated bundle.
    Bundle,
    /// The add-on stage reports the rule.
    Addons,
    /// Runs after the assertions, which it evaluates again.
    Maintenance,
}

/// A step-by-step calculation that a user can verify.
pub struct Calculation {
    /// The object that the calculation describes, such as a workload.
    pub subject: String,
    /// The steps, in reading order.
    pub steps: Vec<String>,
    /// The problem that was found, if any. The steps become its notes.
    pub fault: Option<Diagnostic>,
}

impl Calculation {
    fn new(subject: impl Into<String>) -> Self {
        Self { subject: subject.into(), steps: Vec::new(), fault: None }
    }

    fn step(&mut self, line: impl Into<String>) {
        self.steps.push(line.into());
    }

    /// Returns the diagnostic, if any, with the steps as notes.
    fn into_diagnostic(self) -> Option<Diagnostic> {
        Some(self.steps.iter().fold(self.fault?, Diagnostic::note))
    }
}

impl Rule {
    /// Default values for the optional fields.
    const DEFAULT: Self = Self {
        code: "",
        name: "",
        severity: Severity::Warning,
        summary: "",
        page: "",
        check: Bundle,
        checks: &[],
        in_design: Coverage::Yes,
        in_yaml: Coverage::Yes,
        other_vendors: Coverage::Yes,
        opposite: Coverage::Harmless,
        explains: &[],
        on_manifests: &[],
        reads_only_plan: false,
    };

    /// The code and the name, each of which selects the whole rule.
    fn identifiers(&self) -> impl Iterator<Item = &'static str> + use<> {
        [self.code, self.name].into_iter()
    }

    /// The scope and the named checks, in Markdown.
    fn overview(&self) -> String {
        let mut out = self.describe_scope();
        if !self.checks.is_empty() {
            out += "\n\nYou can allow each of these checks separately by its name:\n";
        }
        out.extend(
            self.checks.iter().map(|check| format!("\n- `{}`: {}", check.name, check.summary)),
        );
        out
    }

    /// Returns the documentation page with a heading, in Markdown.
    pub fn explanation(&self) -> String {
        format!(
            "# {}: {}\n\n`{}` ({})\n\n{}\n\n{}",
            self.code,
            self.summary,
            self.name,
            self.severity.as_str(),
            self.overview(),
            page::published(self)
        )
    }

    /// Whether the rule needs the generated bundle.
    pub fn is_of_bundle(&self) -> bool {
        matches!(self.check, Bundle)
    }

    fn is_in(&self, rules: &[&Rule]) -> bool {
        rules.iter().any(|rule| rule.code == self.code)
    }

    /// Whether a placeholder in a file that is not rendered yet can explain a diagnostic.
    pub(crate) fn reads_fields(&self) -> bool {
        self.is_in(manifests::RULES) && !self.is(OnManifests::NoPlaceholders)
    }

    /// Runs the rule and adds its diagnostics to `report`.
    pub(crate) fn run(&self, context: &Context, report: &mut Report) {
        let context = &Context { sees_all_pods: !self.needs_design(), ..*context };
        match self.check {
            Plain(check) => check(context, report),
            Computed(calculate) | Explained(calculate, _) => {
                let diagnostics =
                    calculate(context).into_iter().filter_map(Calculation::into_diagnostic);
                diagnostics.for_each(|diagnostic| report.push(diagnostic));
            }
            Bundle | Check::Addons | Check::Maintenance => {}
        }
    }

    /// Returns the rule's calculations, or `None` if the rule only compares values.
    pub fn calculate(&self, context: &Context) -> Option<Vec<Calculation>> {
        if let Computed(calculate) | Explained(_, calculate) = self.check {
            Some(calculate(context))
        } else {
            None
        }
    }

    /// Formats the rule's line in the rule index.
    fn index_entry(&self) -> String {
        format!(
            "- [{}](#{}) `{}` ({}): {}\n",
            self.code,
            self.code.to_lowercase(),
            self.name,
            self.severity.as_str(),
            self.summary
        )
    }

    /// Formats the page as a section of a larger document, with its headings nested below.
    fn section(&self) -> String {
        format!(
            "\n## {}\n\n{}: `{}` ({}). {}\n\n{}",
            self.code,
            capitalised(self.summary),
            self.name,
            self.severity.as_str(),
            self.overview(),
            page::published(self).replace("\n## ", "\n### ")
        )
    }

    /// Creates a diagnostic. The message should be one sentence with the actual value and the
    /// limit.
    fn diagnostic(&self, message: impl Into<String>) -> Diagnostic {
        Diagnostic { severity: self.severity, ..Diagnostic::error(self.code, message) }
    }

    /// Creates a diagnostic at `span`.
    fn diagnostic_at(&self, span: Span, message: impl Into<String>) -> Diagnostic {
        self.diagnostic(message).at(span, "here")
    }
}

/// The rules that report a missing path between pods, nodes and storage.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) const MISSING_PATHS: [&str; 2] = ["AIC0617", "AIC1221"];

/// The code and summary of each kind of finding of `aic verify`.
pub const VERIFICATION: &[(&str, &str)] = &[
    ("AIC2001", "evidence is truncated, unknown, or belongs to no host"),
    ("AIC2002", "cable is connected to the wrong device or port"),
    ("AIC2003", "cable or device is missing or down"),
    ("AIC2004", "link runs below its planned rate"),
    ("AIC2005", "host differs from its system in the design"),
    ("AIC2006", "driver or firmware differs from that of equal hosts"),
    ("AIC2007", "test failed or did not finish"),
    ("AIC2008", "collective uses TCP or is too slow"),
    ("AIC2009", "RDMA bandwidth is too low"),
    ("AIC2010", "storage, checkpoints or the etcd disk are too slow"),
    ("AIC2011", "measured workload is slower than its estimate"),
    ("AIC2012", "check has no evidence (`--complete`)"),
    ("AIC2013", "host's address or route differs from the design"),
];

/// All rules, grouped by subject and sorted by code.
const SUBJECTS: [(&str, &[&Rule]); 15] = [
    ("fabrics", fabrics::RULES),
    ("racks", racks::RULES),
    ("addresses", addresses::RULES),
    ("pools", pools::RULES),
    ("gpus", gpus::RULES),
    ("rdma", rdma::RULES),
    ("workloads", workloads::RULES),
    ("queues", queues::RULES),
    ("storage", storage::RULES),
    ("control-plane", control_plane::RULES),
    ("kubernetes", kubernetes::RULES),
    ("manifests", manifests::RULES),
    ("lock", lock::RULES),
    ("lists", lists::RULES),
    ("connectivity", connectivity::RULES),
];

/// The credentials that workloads and Secrets have in plain text.
pub(crate) fn credentials(context: &Context) -> Vec<String> {
    workloads::literal_credential::values(context)
}

/// Whether two rules find the same mistake, one in a design and the other in its objects.
pub(crate) fn find_the_same(of_design: &str, of_objects: &str) -> bool {
    let names = |coverage, code| matches!(coverage, Coverage::By(rule) if rule.code == code);
    of_design == of_objects
        || find(of_design).is_some_and(|rule| names(rule.in_yaml, of_objects))
        || find(of_objects).is_some_and(|rule| names(rule.in_design, of_design))
}

/// Returns all rules.
pub fn all() -> impl Iterator<Item = &'static Rule> {
    SUBJECTS.into_iter().flat_map(|(_, rules)| rules).copied()
}

/// Generates one Markdown document with the pages of all rules.
pub fn markdown() -> String {
    let mut out = String::from(
        "# Rules\n\nDo not edit this file. `aic explain --markdown` generates it from the pages in \
        `src/rules/`. Each example modifies a design in `examples/`.\n",
    );
    out.extend(SUBJECTS.into_iter().map(|(subject, rules)| contents(subject, rules)));
    out.extend(all().map(Rule::section));
    out
}

/// Formats the index of one subject, with one line per rule.
fn contents(subject: &str, rules: &[&Rule]) -> String {
    let lines: String = rules.iter().map(|rule| rule.index_entry()).collect();
    format!("\n**{}**\n\n{lines}", subject.replace('-', " "))
}

/// Runs the rules that read objects, and keeps the consequences of each diagnostic.
pub(crate) fn run_on_objects(context: &Context, report: &mut Report) {
    collect(context, &passed_by_plan(&Report::default()), report);
}

/// The rule that plans a locked design a second time.
pub(crate) static SECOND_PLAN: &Rule = &lock::suboptimal_fabric_expansion::RULE;

/// The codes of the rules that read only the plan, and have no diagnostic in `report`.
pub(crate) fn passed_by_plan(report: &Report) -> Vec<&'static str> {
    let codes = all().filter(|rule| rule.reads_only_plan).map(|rule| rule.code);
    codes.filter(|code| report.diagnostics.iter().all(|found| found.code != *code)).collect()
}

/// Adds the diagnostics of all rules to `report`, and returns the number of rules that ran. The
/// rules with the codes in `passed` are known to report nothing.
pub(crate) fn collect(context: &Context, passed: &[&str], report: &mut Report) -> usize {
    let has_design = context.has_design();
    let mut rules: Vec<&Rule> = all().filter(|rule| has_design || !rule.needs_design()).collect();
    rules.retain(|rule| !(rule.reads_only_plan && passed.contains(&rule.code)));
    let flows = OnceLock::new();
    let context = &Context { flows: Some(&flows), ..*context };
    let results = parts(&rules, parallel_threshold(context), |part| run_rules(part, context));
    results.into_iter().flatten().for_each(|diagnostic| report.push(diagnostic));
    rules.len()
}

/// Returns the minimum rule count for using threads. Rules are independent, but checking a small
/// design takes less time than starting a thread.
fn parallel_threshold(cx: &Context) -> usize {
    if cx.design.hosts.len() + cx.design.workloads.len() + cx.objects().count() > 500 {
        2
    } else {
        usize::MAX
    }
}

fn run_rules(rules: &[&Rule], context: &Context) -> Vec<Diagnostic> {
    let (mut report, mut of_pods) = (Report::default(), Report::default());
    for rule in rules {
        rule.run(context, if rule.is(OnManifests::AsPods) { &mut of_pods } else { &mut report });
    }

    for diagnostic in of_pods.diagnostics {
        report.diagnostics.push(manifest_query::map_to_manifest(context, diagnostic));
    }
    report.diagnostics
}

/// Finds a rule by its code, ignoring case.
pub fn find(code: &str) -> Option<&'static Rule> {
    static BY_CODE: LazyLock<BTreeMap<&str, &Rule>> =
        LazyLock::new(|| all().map(|rule| (rule.code, rule)).collect());

    BY_CODE.get(&*code.to_ascii_uppercase()).copied()
}

/// Whether the rule that reported `diagnostic` has a property.
pub(crate) fn has(diagnostic: &Diagnostic, property: OnManifests) -> bool {
    find(diagnostic.code).is_some_and(|rule| rule.is(property))
}

/// Adds a note to a capacity diagnostic if the lock file still has assignments for removed objects.
fn with_prune_note(cx: &Context, diagnostic: Diagnostic) -> Diagnostic {
    let removed = crate::plan::lock::gone(cx.design, cx.topology);
    match removed.first() {
        Some(first) => {
            let others = if removed.len() > 1 { " and others" } else { "" };
            diagnostic.note(format!(
                "the lock file keeps assignments for {first}{others}, which the design no longer \
                contains; run `aic lock --prune` to release them"
            ))
        }
        None => diagnostic,
    }
}

fn report_all(report: &mut Report, diagnostics: impl IntoIterator<Item = Option<Diagnostic>>) {
    diagnostics.into_iter().flatten().for_each(|diagnostic| report.push(diagnostic));
}

/// One row of a table-driven rule: the condition, field, problem and help text.
type Case = (bool, &'static str, &'static str, &'static str);

/// Reports only the first matching case, because it may cause the others.
fn report_first(
    rule: &Rule,
    subject: &str,
    at: impl Fn(&str) -> Span,
    cases: &[Case],
    report: &mut Report,
) {
    if let Some((_, field, problem, help)) = cases.iter().find(|(applies, ..)| *applies) {
        report.push(
            rule.diagnostic(format!("{subject} {problem}")).at(at(field), "here").help(*help),
        );
    }
}

/// Returns help text that suggests a maximum value for a field.
fn at_most(field: &str, amount: impl std::fmt::Display) -> String {
    format!("set `{field}` to {amount} or less")
}

/// Counts the physical cores of a host.
fn cores(host: &Host) -> i64 {
    host.system.threads() / host.system.threads_per_core()
}

/// Finds a rule by its code or name, or by the name of one of its checks.
pub(crate) fn resolve(name: &str) -> Option<&'static Rule> {
    find(name).or_else(|| {
        all().find(|rule| {
            rule.identifiers().any(|known| known == name)
                || rule.checks.iter().any(|check| check.name == name)
        })
    })
}

/// Whether `name` identifies the rule or the named check that reported `diagnostic`.
pub(crate) fn selects(name: &str, diagnostic: &Diagnostic) -> bool {
    name == diagnostic.code
        || diagnostic.check == Some(name)
        || find(diagnostic.code).is_some_and(|rule| rule.identifiers().any(|known| known == name))
}
