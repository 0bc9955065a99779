//! Runs the stages from source text to rule diagnostics, and collects their results.

mod maintenance;

use crate::plan::choices::Choice;
use crate::plan::pods::Cluster;
use crate::plan::simulate::failures::recovery::Recoveries;
use crate::plan::simulate::failures::{Dependencies, SinglePoint};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::{Arc, OnceLock};

use crate::k8s::manifests;
use crate::k8s::manifests::Manifest;
use crate::language::design::Design;
use crate::language::design::locked_jobs::{JobName, LockedJobs};
use crate::language::design::{WorkloadId, WorkloadWord};
use crate::language::lang::unknowns::DerivedDefaults;
use crate::language::lang::{Allowed, Counters, DeferredDrop, Lang, Options, Reference, Value};
use crate::language::syntax::trees::Trees;
use crate::language::{design, elaborate, lang};
use crate::plan::addons::{self, Addons};
use crate::plan::flows::Flows;
use crate::plan::nodes::Nodes;
use crate::plan::nodes::privileges::DevicePrivileges;
use crate::plan::simulate::attributes::{ClusterAttributes, PlanAttributes};
use crate::plan::topology::Topology;
use crate::plan::{inventory, lock, nodes, topology};
use crate::rules;
use crate::rules::levels::Levels;
use crate::rules::pipeline::{self, Stage};
use crate::support::base::source::CheckedFile;
use crate::support::base::{Diagnostic, FileId, Report, Severity, SourceMap, Sources, parallel};

/// The result of [`compile`]: the design, its plan and the diagnostics.
pub struct Compilation {
    /// All source files that were read.
    pub sources: SourceMap,
    /// Errors, warnings and advice, in source order.
    pub diagnostics: Vec<Diagnostic>,
    /// The cluster as plain data. Incomplete or invalid declarations are included, with `sound` set
    /// to false.
    pub design: Arc<Design>,
    /// The hardware plan: switches, cables, racks and addresses.
    pub topology: Arc<Topology>,
    /// The user manifests that the design references.
    pub manifests: Vec<Manifest>,
    /// The Kubernetes view of the hosts: labels, taints, resources and pod placement.
    pub nodes: Nodes,
    /// Whether the design was evaluated without errors.
    pub(crate) is_complete: bool,
    /// The resolved Helm releases.
    pub(crate) addons: Addons,
    /// `None` if no host is in maintenance.
    in_service: Option<maintenance::InService>,
    flows: OnceLock<Flows>,
    single_points: OnceLock<Vec<SinglePoint>>,
    /// Set when the design is lowered, because some assumptions depend on the bundle's files.
    pub(crate) chosen: OnceLock<Vec<Choice>>,
    /// Set when the design is lowered: the namespaces that the bundle uses, but does not create.
    pub(crate) needed_namespaces: OnceLock<Vec<String>>,
    /// Set when the workloads are generated, because it follows from their final objects.
    pub(crate) recoveries: OnceLock<Recoveries>,
    /// Set when the workloads are generated, for the jobs whose names depend on their hashes.
    pub(crate) job_names: OnceLock<BTreeMap<WorkloadId, JobName>>,
    device_privileges: OnceLock<BTreeMap<String, DevicePrivileges>>,
    /// The lock file as it was parsed, for the editor's next compilation.
    parsed_lock: Option<ParsedLock>,
    /// The rules that the next compilation can skip if it reuses the plan.
    passed_rules: Vec<&'static str>,
    /// Completion candidates, if the source contains the editor's cursor marker.
    pub choices: Vec<lang::choices::Choice>,
    /// The values of the requested expressions. `None` if an expression has an error.
    pub answers: Vec<Option<String>>,
    #[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI reads it"))]
    pub(crate) requirements: Vec<lang::requirements::Requirement>,
    /// The `@allow` attributes. Each suppresses one rule at one location.
    pub allowed: Vec<Allowed>,
    pub(crate) placeholders: pipeline::Placeholders,
    /// The target of each name in the sources, if references were requested.
    pub references: Vec<Reference>,
    /// The data entry that names each declaration, if references were requested.
    #[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only `aic why` reads it"))]
    pub(crate) entries: Vec<(String, crate::support::base::Span)>,
    /// The work done, measured in steps instead of time.
    pub counters: Counters,
}

struct ParsedLock {
    file: FileId,
    text: Arc<str>,
    lock: Arc<design::Lock>,
}

impl Compilation {
    pub(crate) fn addon_context(&self) -> addons::Context<'_> {
        let Self { design, topology, nodes, manifests, .. } = self;
        addons::Context { design, topology, nodes, manifests }
    }

    /// What the pods of workloads are built from.
    pub(crate) fn cluster(&self) -> Cluster<'_> {
        let Self { design, topology, nodes, manifests, .. } = self;
        Cluster { design, topology, nodes, manifests }
    }

    /// The allowed connections.
    pub(crate) fn flows(&self) -> &Flows {
        self.flows.get_or_init(|| {
            Flows::of(&self.design, &self.topology, &self.manifests, Some(&self.addons))
        })
    }

    pub(crate) fn single_points(&self) -> &[SinglePoint] {
        self.single_points.get_or_init(|| {
            let (design, nodes) = self.in_service();
            Dependencies::new(design, &self.topology, nodes, &self.manifests).named_single_points()
        })
    }

    /// The namespaces whose pods need privileges for their devices.
    pub(crate) fn device_privileges(&self) -> &BTreeMap<String, DevicePrivileges> {
        let derive = || self.nodes.device_privileges(&self.design, &self.manifests);
        self.device_privileges.get_or_init(derive)
    }

    /// The form of each `batch` job's name, for the lock file.
    #[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI writes locks"))]
    pub(crate) fn locked_jobs(&self) -> LockedJobs {
        // A design with errors has no bundle, so its deployed names stay.
        let Some(names) = self.job_names.get() else { return self.design.lock.jobs.clone() };

        let mut jobs = LockedJobs::default();
        for (id, job) in self.design.workloads.with_ids() {
            if job.word() == WorkloadWord::Batch && !job.is_template() {
                jobs.0.insert(job.name.clone(), names.get(&id).copied().unwrap_or(JobName::Plain));
            }
        }
        jobs
    }

    /// Gives access to the design, and discards what was derived from it.
    pub(crate) fn design_mut(&mut self) -> &mut Design {
        self.flows.take();
        self.single_points.take();
        self.chosen.take();
        self.needed_namespaces.take();
        self.recoveries.take();
        self.job_names.take();
        self.device_privileges.take();
        Arc::make_mut(&mut self.design)
    }

    /// Counts the diagnostics with the given severity.
    pub fn count(&self, severity: Severity) -> usize {
        self.diagnostics.iter().filter(|d| d.severity == severity).count()
    }

    /// Returns a rule's calculation steps for `aic check --why`, or `None` if the rule only
    /// compares declared values.
    pub fn why(&self, rule: &rules::Rule) -> Option<Vec<rules::Calculation>> {
        rule.calculate(&self.context())
    }

    /// Runs one rule. Unlike [`Compilation::diagnostics`], the result includes diagnostics whose
    /// cause another rule has already reported.
    pub fn diagnose(&self, rule: &rules::Rule) -> Vec<Diagnostic> {
        let mut report = Report::default();
        rule.run(&self.context(), &mut report);
        report.diagnostics
    }

    /// Adds the diagnostics that the pipeline selects from `found`.
    pub(crate) fn report(&mut self, stage: Stage, found: Vec<Diagnostic>, levels: &Levels) {
        let mut report = Report::default();
        report.diagnostics = found;
        self.select(stage, report, Some(levels));
    }

    fn select(&mut self, stage: Stage, found: Report, levels: Option<&Levels>) {
        let mut allowed = std::mem::take(&mut self.allowed);
        let mut placeholders = std::mem::take(&mut self.placeholders);
        let context = rules::Context { whole: self.is_complete, ..self.context() };
        let found = pipeline::select(
            &context,
            &self.sources,
            &mut allowed,
            &mut placeholders,
            levels,
            stage,
            found,
        );
        self.diagnostics.extend(found);
        self.allowed = allowed;
        self.placeholders = placeholders;
    }

    pub(crate) fn context(&self) -> rules::Context<'_> {
        let (design, topology, nodes) = (&self.design, &self.topology, &self.nodes);
        rules::Context {
            design,
            topology,
            nodes,
            manifests: &self.manifests,
            switch_models: &[],
            whole: true,
            sees_all_pods: false,
            flows: None,
        }
    }

    /// Whether there is an error; warnings do not count.
    pub fn has_errors(&self) -> bool {
        self.count(Severity::Error) > 0
    }
}

/// Parses, evaluates, plans and checks the design whose entry file is `entry`. Never fails: errors
/// are returned as diagnostics.
pub fn compile(sources: &dyn Sources, entry: &str, options: Options) -> Compilation {
    run(sources, entry, options, Request::default()).0
}

/// Compiles for an editor and records the target of each name in the sources. Reuses the plan of
/// `before` if the hardware is unchanged, as it is after most keystrokes. Drop the `DeferredDrop`
/// after responding to the editor.
pub fn compile_with_references(
    sources: &dyn Sources,
    entry: &str,
    options: Options,
    before: Option<&Compilation>,
) -> (Compilation, DeferredDrop) {
    run(sources, entry, options, Request { references: true, before, ..Request::default() })
}

/// What a command or an editor needs from a compilation.
#[derive(Clone, Copy, Default)]
pub(crate) struct Request<'a> {
    /// The project's lint levels.
    pub levels: Option<&'a Levels>,
    /// Whether to record the target of each name.
    pub references: bool,
    /// The previous compilation, whose plan may be reused.
    pub before: Option<&'a Compilation>,
    /// Whether the lock file is known to be that of `before`.
    pub has_same_lock: bool,
    /// What the editor has kept from earlier compilations.
    pub session: Option<&'a Session>,
    /// The Kubernetes version, for manifests that are checked without a design.
    pub kubernetes: Option<&'a str>,
}

/// The results that an editor keeps for one program, although they cannot leave its thread.
#[derive(Default)]
pub(crate) struct Session {
    trees: Trees,
    kept: elaborate::Kept,
    /// The values of the last evaluation. They are freed when the user pauses, or else while
    /// another thread places the pods of the next compilation.
    pub garbage: Cell<Option<DeferredDrop>>,
}

/// Plans a design, or reuses the plan of `before` if its inputs are unchanged.
fn plan(
    design: &mut Design,
    before: Option<&Compilation>,
    planner: fn(&Design) -> Topology,
) -> Arc<Topology> {
    if crate::plan::topology::fabric::fewest::choose_topologies(design) {
        elaborate::routing::apply_defaults(design);
    }

    lock::migrate::add_implied_rails(design);

    // Plan errors contain source spans, which may be out of date.
    let planned = before.filter(|before| {
        before.topology.rack_faults.is_empty() && design.is_planned_as(&before.design)
    });
    planned.map_or_else(|| Arc::new(planner(design)), |before| before.topology.clone())
}

/// Whether anything depends on the result of the rule that needs a second plan.
fn needs_second_plan(lang: &Lang<'_>, levels: Option<&Levels>) -> bool {
    let rule = rules::SECOND_PLAN;
    let is_rule = |name: &str| rules::resolve(name).is_some_and(|named| named.code == rule.code);

    // An `@allow` that suppresses nothing is a warning.
    levels.is_none_or(|levels| levels.shows(rule)) || lang.has_allow(is_rule)
}

/// Runs all stages. Asserts are checked last, because they can read the plan.
pub(crate) fn run(
    sources: &dyn Sources,
    entry: &str,
    options: Options,
    request: Request,
) -> (Compilation, DeferredDrop) {
    let Evaluated { lang, design, parsed_lock } = evaluate(sources, entry, &options, request);
    let mut planned = Planned::new(&lang, design, parsed_lock, request);

    let is_complete = !lang.has_errors();
    let mut report = Report::default();
    let rules = planned.diagnose(&lang, is_complete, &mut report);
    // Some rules report nothing about an incomplete design.
    if is_complete {
        planned.passed_rules = rules::passed_by_plan(&report);
        if !needs_second_plan(&lang, request.levels) {
            planned.passed_rules.retain(|code| *code != rules::SECOND_PLAN.code);
        }
    }

    let entries = lang.named_entries();
    let mut finished = planned.finish(lang, is_complete);
    let mut found = std::mem::take(&mut finished.report);
    if is_complete
        && planned.topology.is_complete()
        && !planned.design.cluster.maintenance.is_empty()
    {
        let again = evaluate(sources, entry, &options, Request { session: None, ..request });
        let warning = planned.plan_maintenance(again.lang, &found);
        found.extend(warning);
    }

    // An error already explains why a fabric has no values.
    if planned.topology.fabrics.iter().any(|fabric| fabric.fault.is_some()) {
        found.diagnostics.retain(|diagnostic| diagnostic.code != "AIC0122");
    }
    found.extend(report.diagnostics);

    finished.counters.links = planned.topology.links.len();
    finished.counters.rules = rules;
    let (mut compilation, deferred_drop) = planned.into_compilation(finished, is_complete);
    compilation.entries = entries;
    compilation.select(Stage::Design, found, request.levels);
    (compilation, deferred_drop)
}

struct Evaluated<'a> {
    lang: Lang<'a>,
    design: Design,
    parsed_lock: Option<ParsedLock>,
}

/// What the declarations set. Plans and checks nothing.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn outline(
    sources: &dyn Sources,
    entry: &str,
    options: &Options,
) -> lang::outline::Outline {
    evaluate(sources, entry, options, Request::default()).lang.outline()
}

/// The longest chain of defaults that depend on each other.
const MOST_ROUNDS: usize = 8;

/// Builds the design, and repeats that until expressions have read the final defaults.
fn evaluate<'a>(
    sources: &'a dyn Sources,
    entry: &str,
    options: &Options,
    request: Request<'a>,
) -> Evaluated<'a> {
    let trees = request.session.map(|session| &session.trees);
    let evaluate_with = |defaults| {
        let lang =
            Lang::read_with(defaults, trees, sources, entry, options.clone(), request.references);
        lang.elaborate_all();
        let (design, parsed_lock) = read_design(&lang, entry, request);
        Evaluated { lang, design, parsed_lock }
    };

    let mut defaults = DerivedDefaults::new();
    for _ in 0..MOST_ROUNDS {
        let evaluated = evaluate_with(defaults.clone());
        let found = nodes::defaults::find(&evaluated.design, &evaluated.lang);
        if found.keys().eq(defaults.keys())
            && found.values().map(Value::text).eq(defaults.values().map(Value::text))
        {
            return evaluated;
        }
        defaults = found;
    }

    // A default depends on itself, so the expressions that read defaults are reported as unknown.
    evaluate_with(DerivedDefaults::new())
}

/// A design and the derived data that the rules need.
struct Planned {
    design: Arc<Design>,
    topology: Arc<Topology>,
    manifests: Vec<Manifest>,
    nodes: Nodes,
    addons: Addons,
    in_service: Option<maintenance::InService>,
    parsed_lock: Option<ParsedLock>,
    passed_rules: Vec<&'static str>,
}

impl Planned {
    fn new(
        lang: &Lang<'_>,
        mut design: Design,
        parsed_lock: Option<ParsedLock>,
        request: Request,
    ) -> Self {
        let Request { before, kubernetes, .. } = request;
        kubernetes.inspect(|version| design.cluster.kubernetes = (*version).into());
        let plans_twice = needs_second_plan(lang, request.levels);
        let planner = if plans_twice { Topology::plan_for_rules } else { Topology::plan };
        let topology = plan(&mut design, before, planner);
        let checked = lang.checked_files().map(|checked| {
            let add = |file: &CheckedFile| lang.map.borrow_mut().add(&file.name, file.text.clone());
            (checked, checked.files.iter().map(add).collect())
        });
        let manifests =
            manifests::read_with(&design, lang.definitions(), |path| lang.include(path), checked);
        nodes::described::mark(&mut design, &manifests);
        let design = Arc::new(design);

        let same_plan = before.filter(|before| Arc::ptr_eq(&before.topology, &topology));
        let mut passed_rules = same_plan.map_or(Vec::new(), |before| before.passed_rules.clone());
        passed_rules.extend((!plans_twice).then_some(rules::SECOND_PLAN.code));

        // A rule compares the plan with the lock file, and the second CPU is idle until then.
        let is_large = design.hosts.len() >= PARALLEL_DEVICES;
        let needs_lock = design.lock.exists
            && design.lock.faults.is_empty()
            && same_plan.is_none()
            && topology.is_complete()
            && !lang.has_errors();
        let (_, (mut nodes, addons)) = parallel::beside(
            is_large && needs_lock,
            || needs_lock.then(|| lock::planned(&design, &topology)),
            || derive_nodes(lang, &design, &topology, &manifests, same_plan),
        );

        let garbage = request.session.and_then(|session| session.garbage.take());
        parallel::join(
            is_large && garbage.is_some(),
            || crate::plan::nodes::placement::place(&design, &manifests, &mut nodes),
            || drop(garbage),
        );
        let in_service = None;
        Self { design, topology, manifests, nodes, addons, in_service, parsed_lock, passed_rules }
    }

    /// Runs all rules and returns their number.
    fn diagnose(&self, lang: &Lang<'_>, is_complete: bool, report: &mut Report) -> usize {
        // Loading all switch models is slow. They are only needed to suggest alternatives for a
        // fabric that cannot be planned.
        let is_stuck = self.topology.fabrics.iter().any(|fabric| fabric.fault.is_some());
        let switch_models = if is_stuck { elaborate::switch_models(lang) } else { Vec::new() };
        let context = rules::Context {
            design: &self.design,
            topology: &self.topology,
            nodes: &self.nodes,
            manifests: &self.manifests,
            switch_models: &switch_models,
            whole: is_complete,
            sees_all_pods: false,
            flows: None,
        };
        report.extend(self.addons.diagnostics.iter().cloned());
        rules::collect(&context, &self.passed_rules, report)
    }

    /// Checks the asserts, which can read the plan and the placement.
    fn finish(&mut self, lang: Lang<'_>, is_complete: bool) -> lang::Finished {
        let plan = PlanAttributes { design: self.design.clone(), topology: self.topology.clone() };
        if !is_complete {
            return lang.finish(Rc::new(plan));
        }
        let placed = (std::mem::take(&mut self.nodes), std::mem::take(&mut self.manifests));
        let attributes = Rc::new(ClusterAttributes::new(plan, placed));
        let finished = lang.finish(attributes.clone());
        (self.nodes, self.manifests) = attributes.placed.take();
        finished
    }

    fn into_compilation(
        self,
        finished: lang::Finished,
        is_complete: bool,
    ) -> (Compilation, DeferredDrop) {
        let mut compilation = Compilation {
            sources: finished.map,
            diagnostics: Vec::new(),
            is_complete,
            design: self.design,
            topology: self.topology,
            manifests: self.manifests,
            nodes: self.nodes,
            addons: self.addons,
            in_service: self.in_service,
            flows: OnceLock::new(),
            single_points: OnceLock::new(),
            recoveries: OnceLock::new(),
            job_names: OnceLock::new(),
            chosen: OnceLock::new(),
            needed_namespaces: OnceLock::new(),
            device_privileges: OnceLock::new(),
            parsed_lock: self.parsed_lock,
            passed_rules: self.passed_rules,
            allowed: finished.allowed,
            placeholders: Default::default(),
            references: finished.references,
            entries: Vec::new(),
            choices: finished.choices,
            answers: finished.answers,
            requirements: finished.requirements,
            counters: finished.counters,
        };
        compilation.sources.credentials = rules::credentials(&compilation.context());
        (compilation, finished.deferred_drop)
    }
}

/// The nodes with the pods of workloads and add-ons, before placement. `same_plan` is an earlier
/// compilation with this topology.
fn derive_nodes(
    lang: &Lang<'_>,
    design: &Design,
    topology: &Topology,
    manifests: &[Manifest],
    same_plan: Option<&Compilation>,
) -> (Nodes, Addons) {
    // The labels of flavors depend on the queues.
    let has_same_labels = |before: &&Compilation| {
        before.nodes.admission.quotas.labelled(&before.design).next().is_none()
    };
    let mut nodes = match same_plan.filter(has_same_labels) {
        Some(before) => before.nodes.without_pods(),
        None => Nodes::hosts(design, topology),
    };
    // Patches and Helm values cannot be derived from an incomplete design.
    let is_complete = !lang.has_errors();
    let mut addons =
        if is_complete { Addons::with_patches(design, lang) } else { Addons::default() };
    let cluster = Cluster { design, topology, nodes: &nodes, manifests };
    nodes.generated = Arc::new(cluster.final_pods(&addons.patches));
    nodes.add_pods(design, manifests);

    let context = addons::Context { design, topology, nodes: &nodes, manifests };
    if is_complete {
        addons = addons.resolve(&context, lang);
    }
    let pods = addons.pods(&context);
    (nodes.addon_claims, nodes.addon_pods) = (addons.claims(&context, &pods), pods);
    nodes.unread_values = addons.unread_values();
    nodes.chart_values = addons.chart_values();
    nodes.addon_settings = Arc::new(addons.settings());
    (nodes, addons)
}

/// Builds the design, including data from the lock file, inventories and MAC address table.
fn read_design(lang: &Lang<'_>, entry: &str, request: Request) -> (Design, Option<ParsedLock>) {
    let (mut design, parsed) = build_design(lang, entry, request);
    let read_cells = inventory::ReadCells::default();
    inventory::read_tables(
        &mut design,
        &|path| lang.include_as(path, inventory::without_secrets),
        &read_cells,
    );
    read_cells.take().iter().for_each(|(file, cells)| lang.mask(*file, cells));
    add_mac_addresses(lang, entry, &mut design);
    (design, parsed)
}

/// The number of hosts or locked devices from which a second thread saves time.
const PARALLEL_DEVICES: usize = 500;

/// Builds the design with its lock file, and meanwhile checks a lock file that was just parsed.
fn build_design(lang: &Lang<'_>, entry: &str, request: Request) -> (Design, Option<ParsedLock>) {
    let (lock, mut parsed) = read_lock(lang, entry, request);
    let kept = request.session.map(|session| &session.kept);
    let known = request.before.and_then(|before| before.parsed_lock.as_ref());
    if known.is_some_and(|known| Arc::ptr_eq(&known.lock, &lock)) {
        return (elaborate::design_with(kept, lang, lock), parsed);
    }

    let (clashes, mut design) = parallel::beside(
        lock.things.len() >= PARALLEL_DEVICES,
        || lock::clash_faults(&lock),
        || elaborate::design_with(kept, lang, lock.clone()),
    );
    if !clashes.is_empty() {
        // The design has its own copy of the lock if a path is spelled differently.
        for lock in parsed.iter_mut().map(|parsed| &mut parsed.lock).chain([&mut design.lock]) {
            Arc::make_mut(lock).faults.extend(clashes.iter().cloned());
        }
    }
    (design, parsed)
}

/// Reads the lock file, which is next to the entry file by default. Reuses `before` if the file is
/// unchanged.
fn read_lock(
    lang: &Lang<'_>,
    entry: &str,
    request: Request,
) -> (Arc<design::Lock>, Option<ParsedLock>) {
    let path = lang.lock().map_or_else(|| lock::path(entry), str::to_owned);
    let before = request.before.and_then(|c| c.parsed_lock.as_ref());
    let source = match request.before.zip(before) {
        Some((c, lock)) if request.has_same_lock => {
            Ok((lang.map.borrow_mut().add_known(c.sources.get(lock.file)), lock.text.clone()))
        }
        _ => lang.include(&path),
    };

    let (file, text) = match source {
        Ok(source) => source,
        Err(missing) if missing.absent => return (Arc::default(), None),
        Err(missing) => return (Arc::new(lock::unreadable(missing.why)), None),
    };

    let subjects = std::cell::OnceCell::new();
    let is_declared = |subject: &str| {
        let all = subjects.get_or_init(|| lock_subjects(lang));
        // Planned switches and PDUs exist as long as their fabric or rack.
        let owner = subject.rsplit_once('.').map(|(owner, part)| {
            format!("{}:{owner}", if part.starts_with("pdu") { "rack" } else { "fabric" })
        });
        all.contains(subject) || owner.is_some_and(|owner| all.contains(&owner))
    };

    let lock = match before.filter(|before| {
        before.file == file && (Arc::ptr_eq(&before.text, &text) || before.text == text)
    }) {
        Some(before) => before.lock.clone(),
        None => Arc::new(lock::read_lines(file, &text, &is_declared)),
    };

    // A lock with conflicts depends on the design, so it cannot be reused.
    (lock.clone(), subjects.get().is_none().then_some(ParsedLock { file, text, lock }))
}

/// The declarations as a lock file names them: the path of a host, or else `KIND:PATH`.
fn lock_subjects(lang: &Lang<'_>) -> rustc_hash::FxHashSet<String> {
    let mut subjects = rustc_hash::FxHashSet::default();
    for kind in ["host", "switch", "rack", "fabric", "network", "pool"] {
        subjects.extend(lang.objects_of(kind).iter().map(|object| match kind {
            "host" | "switch" => object.path.clone(),
            "pool" => format!("pool:{}", object.hyphenated),
            _ => format!("{kind}:{}", object.path),
        }));
    }
    subjects
}

/// Assigns MAC addresses to host ports from the table next to the entry file. Errors in the table
/// are stored in the design for a rule to report.
fn add_mac_addresses(lang: &Lang<'_>, entry: &str, design: &mut Design) {
    let table = topology::nics::table(entry);
    let source = lang.include(&table);
    let rows = source.as_ref().ok().map(|(file, text)| (*file, &**text));
    design.table_faults = topology::nics::read(design, &table, rows);
    match source {
        Ok((file, text)) => lang.mask(
            file,
            &topology::mac_table::MacTable::parse(&text)
                .map(|table| table.read_cells())
                .unwrap_or_default(),
        ),
        Err(missing) if missing.absent => {}
        Err(missing) => design.table_faults.push(design::TableFault {
            at: design.cluster.at.head,
            message: missing.why,
            help: "save the file as CSV".into(),
            left_over: false,
        }),
    }
}

/// Returns the completion candidates at the cursor. Compilation stops as soon as they are known,
/// usually before planning. If a plan is needed and its inputs are unchanged, the plan of `before`
/// is reused.
pub fn choices(
    sources: &dyn Sources,
    entry: &str,
    options: Options,
    before: Option<&Compilation>,
) -> Vec<lang::choices::Choice> {
    let lang = Lang::read(sources, entry, options, true);
    let read = lang.read_cursor();
    if let Some(pointer) = lang.pod_cursor() {
        return manifests::pod_block::choices(&pointer);
    }
    if let Some(choices) = lang.offered().or(read.then(Vec::new)) {
        return choices;
    }
    lang.elaborate_all();
    if let Some(choices) = lang.offered() {
        return choices;
    }
    let (mut design, _) = read_design(&lang, entry, Request { before, ..Request::default() });
    if let Some(choices) = lang.offered() {
        return choices;
    }
    let topology = plan(&mut design, before, Topology::plan);
    lang.finish(Rc::new(PlanAttributes { design: Arc::new(design), topology })).choices
}
