//! Generates `apply.sh`, the one script of a layer. It follows the order of `install.sh`, and needs
//! only kubectl and Helm.

use std::collections::BTreeSet;

use super::order::{self, Order, Step};
use super::replicas;
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::kubernetes::{namespaces, nodes};
use crate::generate::lower::object::Document;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::devices::Gpus;
use crate::language::design::{GpuVendor, WorkloadId};
use crate::plan::addons::Release;
use crate::plan::addons::operators::gpu_operator;
use crate::plan::objects::owners::{self, Treatment};
use crate::support::base::escape::shell_word;
use crate::support::base::folder::Folder;

pub(crate) const SCRIPT: &str = "apply.sh";
pub(crate) const OWNER_CHECK: &str = "install/owners.sh";

/// The files that only `apply.sh` and its check read.
pub(super) const LIBRARIES: [(&str, &str); 2] = [
    ("install/helm.sh", include_str!("helm.sh")),
    ("install/manifests.sh", include_str!("manifests.sh")),
];

/// A Secret or a ConfigMap whose contents only the user has.
pub(in crate::generate::lower) struct UsersObject<'a> {
    pub resource: &'a str,
    pub namespace: &'a str,
    pub name: &'a str,
    /// The command that creates it.
    pub command: &'a str,
}

pub(in crate::generate::lower) fn lower(
    c: &Compilation,
    required: &[UsersObject],
    artifacts: &mut Artifacts,
) {
    let order = Order::new(c, artifacts);
    let mut commands = Commands { c, artifacts, order: &order, lines: Vec::new() };

    commands.label_and_taint_nodes();
    commands.create_namespaces_of_charts();
    if order.has(Folder::Namespaces) {
        commands.apply_folder(Folder::Namespaces);
    }
    commands.require(required);

    for step in order.infrastructure_steps() {
        match step {
            Step::LabelNodes | Step::Apply(Folder::Namespaces) => {}
            Step::Apply(folder) => commands.apply_folder(folder),
            Step::Catalog => commands.subscribe(),
            Step::Install(release) => commands.install(release),
        }
    }
    commands.apply_workloads();

    let script = format!("{}\n{}\n", include_str!("apply.sh"), commands.lines.join("\n"));
    artifacts.text(SCRIPT, script);
}

struct Commands<'a> {
    c: &'a Compilation,
    artifacts: &'a Artifacts,
    order: &'a Order<'a>,
    lines: Vec<String>,
}

impl Commands<'_> {
    fn run(&mut self, command: impl Into<String>) {
        self.lines.push(command.into());
    }

    /// Runs a command, unless `--only` selects one chart.
    fn run_in_full(&mut self, command: &str) {
        self.run(format!("is_partial || {command}"));
    }

    fn apply(&mut self, directory: &str) {
        self.run(format!("apply {directory}"));
    }

    fn label_and_taint_nodes(&mut self) {
        if self.order.labels_nodes {
            self.run_in_full("sh kubernetes/nodes/apply.sh");
        }
        if self.artifacts.files.contains_key(nodes::TAINTS) {
            self.run_in_full(&format!("sh {}", nodes::TAINTS));
        }
    }

    /// Helm sets no labels on the namespaces that it creates.
    fn create_namespaces_of_charts(&mut self) {
        for namespace in namespaces::of_charts(self.c, self.artifacts) {
            let name = namespace.value["metadata"].string_of("name");
            let users = self.c.addons.releases.iter().filter(|release| release.namespace() == name);
            let charts = Vec::from_iter(users.map(|release| &*release.chart.name)).join(",");

            let line =
                format!("namespace {name} {} {}", shell_word(&charts), needed_labels(&namespace));
            self.run(line.trim_end());
        }
    }

    /// The namespaces exist by now, so the user can create the objects and start again.
    fn require(&mut self, objects: &[UsersObject]) {
        for UsersObject { resource, namespace, name, command } in objects {
            let command = command.replace(char::is_control, " ");
            let words = [*resource, namespace, name, &command].map(shell_word);
            self.run(format!("require {}", words.join(" ")));
        }
    }

    fn apply_folder(&mut self, folder: Folder) {
        for wait in &self.order.folders[&folder].before {
            self.run_in_full(&format!("kubectl {wait}"));
        }
        self.apply(&format!("kubernetes/{folder}"));

        if folder == Folder::Gpu && self.artifacts.has_path(gpu_operator::VALUES) {
            self.wait_for_runtime();
        }
    }

    fn subscribe(&mut self) {
        for (index, directory) in self.order.catalog_directories().iter().enumerate() {
            self.apply(&directory.path);
            if index == 0 {
                self.run_in_full(&order::await_subscriptions(&self.c.design));
            }
        }
    }

    fn install(&mut self, release: &Release) {
        let chart = &release.chart;
        let (name, namespace) = (&chart.name, &chart.namespace);
        if chart.is_folder() {
            let overlay = format!("install/{name}");
            let is_patched = self.artifacts.has_path(&format!("{overlay}/kustomization.yaml"));
            let remote = super::remote(chart);
            let source = shell_word(if is_patched { &overlay } else { &remote });
            return self.run(format!("is_skipped {name} || apply {source}"));
        }

        let source = match chart.local_path() {
            Some(path) => format!("./install/{path}"),
            None => chart.helm_arguments(),
        };
        if chart.is_definitions() {
            return self.run(format!("definitions {name} {source}"));
        }

        // The driver cannot start before its ConfigMap or its NVIDIADriver exists.
        let is_gpu_operator = name == gpu_operator::OPERATOR.chart.name;
        let needs_objects = is_gpu_operator && self.order.has(Folder::Gpu);

        let mut options = Vec::new();
        if !release.is_guest && !needs_objects {
            options.push("--wait".to_owned());
        }
        let treatment = owners::of_release(name);
        if is_gpu_operator && self.has_both_mig_strategies() {
            // The chart then renders a null, which only a server-side apply refuses.
            options.push("--client-side".into());
        } else if treatment.is_some() {
            options.push("--force-conflicts".into());
        }
        if let Some(Treatment::Restore(secret)) = treatment {
            options.push(format!("--keep-secret={secret}"));
        }
        self.run(format!("chart {name} {namespace} '{}' {source}", options.join(" ")));

        if is_gpu_operator && !needs_objects {
            self.wait_for_runtime();
        }
    }

    fn has_both_mig_strategies(&self) -> bool {
        let design = &self.c.design;
        let uses_mig = Gpus::of_vendor(design, GpuVendor::Nvidia).any(|gpus| gpus.mig().is_some());
        uses_mig && gpu_operator::common_mig_strategy(design).is_none()
    }

    /// The toolkit restarts k3s and RKE2, and with them the API server.
    fn wait_for_runtime(&mut self) {
        if self.c.design.cluster.distribution.containerd_socket().is_some() {
            self.run_in_full(order::RESTART);
        }
    }

    /// The workloads that others wait for come first.
    fn apply_workloads(&mut self) {
        if !self.order.has(Folder::Workloads) {
            return;
        }

        self.run("stop_before_workloads");
        if self.artifacts.files.contains_key(replicas::PATH) {
            self.run(format!("sh {}", replicas::PATH));
        }

        let mut delivered = BTreeSet::new();
        for wait in &self.artifacts.waits.rows {
            self.deliver(wait.provider, &mut delivered);
        }
        self.apply_folder(Folder::Workloads);
    }

    /// Applies a workload after its own providers, and waits for what it provides.
    fn deliver(&mut self, id: WorkloadId, delivered: &mut BTreeSet<WorkloadId>) {
        if !delivered.insert(id) {
            return;
        }

        let waits = &self.artifacts.waits;
        for provider in waits.providers_of(id) {
            self.deliver(provider, delivered);
        }
        self.apply(&super::waits::directory(self.c, id));

        let provided = waits.rows.iter().filter(|wait| wait.provider == id);
        for object in BTreeSet::from_iter(provided.map(|wait| &wait.object)) {
            self.lines.extend(wait_for(&object.key()));
        }
    }
}

/// The command that waits for an object of `waits.tsv`, such as `job.batch/shop/download`.
pub(crate) fn wait_for(key: &str) -> Option<String> {
    let (resource, place) = key.split_once('/')?;
    let (namespace, name) = place.split_once('/')?;
    let (condition, timeout) = match resource {
        "job.batch" => ("condition=Complete", "24h"),
        _ => ("create", "20m"),
    };
    Some(format!(
        "kubectl wait --for={condition} {} --namespace {} --timeout={timeout}",
        shell_word(&format!("{resource}/{name}")),
        shell_word(namespace)
    ))
}

/// The labels without which the pods of a chart do not start, as arguments of kubectl.
fn needed_labels(namespace: &Document) -> String {
    const OPTIONAL: [&str; 3] = ["app.kubernetes.io/", "/warn", "/audit"];

    let mut arguments = Vec::new();
    for (key, value) in namespace.value["metadata"]["labels"].fields() {
        if !OPTIONAL.iter().any(|part| key.contains(part)) {
            arguments.push(shell_word(&format!("{key}={}", value.string())).into_owned());
        }
    }
    arguments.join(" ")
}
