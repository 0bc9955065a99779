//! The commands with which a person applies a layer. They follow the order of `install.sh`, and
//! need only kubectl and Helm.

use std::collections::BTreeSet;

use super::order::{self, Order, Step};
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::artifacts::waits::Awaited;
use crate::generate::lower::kubernetes::{namespaces, nodes};
use crate::generate::lower::object::Document;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::devices::Gpus;
use crate::language::design::{GpuVendor, WorkloadId};
use crate::plan::addons::Release;
use crate::plan::addons::operators::gpu_operator;
use crate::support::base::escape::shell_word;
use crate::support::base::folder::Folder;

/// The lines of a shell script that runs in the bundle's directory. `secrets` has the commands that
/// create the user's Secrets.
pub(in crate::generate::lower) fn commands(
    c: &Compilation,
    artifacts: &Artifacts,
    secrets: &[&str],
) -> Vec<String> {
    let order = Order::new(c, artifacts);
    let mut commands = Commands { c, artifacts, order: &order, lines: Vec::new() };

    commands.label_and_taint_nodes();
    commands.create_namespaces_of_charts();
    if order.has(Folder::Namespaces) {
        commands.apply_folder(Folder::Namespaces);
    }
    commands.ask_for_secrets(secrets);

    for step in order.infrastructure_steps() {
        match step {
            Step::LabelNodes | Step::Apply(Folder::Namespaces) => {}
            Step::Apply(folder) => commands.apply_folder(folder),
            Step::Catalog => commands.subscribe(),
            Step::Install(release) => commands.install(release),
        }
    }
    commands.apply_workloads();
    commands.lines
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

    fn apply(&mut self, directory: &str) {
        self.run(format!("kubectl apply --server-side -k {directory}"));
    }

    fn label_and_taint_nodes(&mut self) {
        if self.order.labels_nodes {
            self.run("sh kubernetes/nodes/apply.sh");
        }
        if self.artifacts.files.contains_key(nodes::TAINTS) {
            self.run(format!("sh {}", nodes::TAINTS));
        }
    }

    /// Helm sets no labels on the namespaces that it creates.
    fn create_namespaces_of_charts(&mut self) {
        let mut labelled: Vec<(String, Vec<String>)> = Vec::new();
        for namespace in namespaces::of_charts(self.c, self.artifacts) {
            let name = namespace.value["metadata"].string_of("name").to_owned();
            if name != "default" {
                self.run(format!("kubectl create namespace {name}"));
            }

            let labels = needed_labels(&namespace);
            match labelled.iter_mut().find(|(known, _)| *known == labels) {
                Some((_, names)) => names.push(name),
                None if labels.is_empty() => {}
                None => labelled.push((labels, vec![name])),
            }
        }

        for (labels, names) in labelled {
            self.run(format!("kubectl label namespace {} {labels}", names.join(" ")));
        }
    }

    /// Only the user has the contents, so these commands are comments.
    fn ask_for_secrets(&mut self, secrets: &[&str]) {
        for command in secrets {
            let command = command.replace(char::is_control, " ");
            self.run(format!("# Now, unless it exists: {command}"));
        }
    }

    fn apply_folder(&mut self, folder: Folder) {
        for wait in &self.order.folders[&folder].before {
            self.run(format!("kubectl {wait}"));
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
                self.run(order::SUBSCRIBED);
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
            return self.apply(&shell_word(if is_patched { &overlay } else { &remote }));
        }

        let source = match chart.local_path() {
            Some(path) => format!("./install/{path}"),
            None => chart.helm_arguments(),
        };
        if chart.is_definitions() {
            return self.run(format!(
                "helm template {name} {source} --include-crds | kubectl apply --server-side -f -"
            ));
        }

        // Unlike an upgrade, this never replaces the values of a release that the site has.
        let mut command = format!(
            "helm install {name} {source} --namespace {namespace} \\\n  \
            --values install/{name}/values.yaml"
        );
        let is_gpu_operator = name == gpu_operator::OPERATOR.chart.name;
        if is_gpu_operator && self.has_both_mig_strategies() {
            // The chart then renders a null, which only a server-side apply refuses.
            command += " --server-side=false";
        }

        // The driver cannot start before its ConfigMap or its NVIDIADriver exists.
        let needs_objects = is_gpu_operator && self.order.has(Folder::Gpu);
        if !release.is_guest && !needs_objects {
            command += " --wait --timeout 20m";
        }
        self.run(command);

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
            self.run(order::RESTART);
        }
    }

    /// The workloads that others wait for come first.
    fn apply_workloads(&mut self) {
        if !self.order.has(Folder::Workloads) {
            return;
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
            self.run(wait_for(object));
        }
    }
}

fn wait_for(object: &Awaited) -> String {
    let Awaited { kind, namespace, name } = object;
    let (condition, timeout) = match object.is_job() {
        true => ("condition=Complete", "24h"),
        false => ("create", "20m"),
    };
    let target = format!("{}/{name}", kind.to_lowercase());
    format!(
        "kubectl wait --for={condition} {} --namespace {} --timeout={timeout}",
        shell_word(&target),
        shell_word(namespace)
    )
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
