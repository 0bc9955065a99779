//! The ordered kubectl and Helm commands that install a bundle, and `install/install.sh`.

use std::collections::BTreeSet;
use std::fmt::{self, Write as _};

use super::super::acceptance;
use super::super::provision::OPERATE;
use super::super::{Artifacts, yaml};
use super::inventory::{self, FLOW_CONTROL};
use super::{Order, layer, order, secrets};
use crate::generate::Compilation;
use crate::generate::lower::artifacts::owner;
use crate::language::design::Controller;
use crate::plan::addons::operators::Wave;
use crate::plan::addons::{Chart, Release};
use crate::plan::objects::owners;
use crate::support::base::escape::shell_word;
use crate::support::base::folder::Folder;

/// The files that are the same in every bundle.
pub(in super::super) const TOOLS: [(&str, &str); 14] = [
    ("install/charts.sh", include_str!("charts.sh")),
    ("install/context.sh", include_str!("context.sh")),
    ("install/dependents.sh", include_str!("dependents.sh")),
    ("install/dry-run.sh", include_str!("dry-run.sh")),
    ("install/gate.sh", include_str!("gate.sh")),
    ("install/needs.sh", include_str!("needs.sh")),
    ("install/objects.tmpl", include_str!("objects.tmpl")),
    (OPERATE, include_str!("operate.sh")),
    ("install/owned.sh", include_str!("owned.sh")),
    (layer::OWNER_CHECK, include_str!("owners.sh")),
    ("install/plan.sh", include_str!("plan.sh")),
    ("install/survey.sh", include_str!("survey.sh")),
    ("install/tables.sh", include_str!("tables.sh")),
    ("install/uninstall.sh", include_str!("uninstall.sh")),
];

/// The tools that `apply.sh` and the rollouts of a layer call.
const LAYER_TOOLS: [&str; 2] = ["install/context.sh", layer::OWNER_CHECK];

/// The acceptance tests delete their pods with `owned.sh`, which reads the other files.
const TEST_TOOLS: [&str; 6] = [
    "install/dependents.sh",
    "install/gate.sh",
    "install/objects.tmpl",
    "install/owned.sh",
    "install/survey.sh",
    "install/tables.sh",
];

/// A command that runs in `install/` and is safe to repeat.
pub(super) enum Command {
    Shell(String),
    /// Applies a row of `contents.tsv`.
    Apply {
        unit: String,
        options: &'static str,
    },
    /// Installs or upgrades a release, unless the plan has found it unchanged.
    Upgrade {
        name: String,
        text: String,
    },
    /// Fails if somebody else has the release.
    CheckRelease {
        namespace: String,
        name: String,
    },
}

impl Command {
    fn apply(unit: impl Into<String>) -> Self {
        Self::Apply { unit: unit.into(), options: "" }
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Shell(text) | Self::Upgrade { text, .. } => f.write_str(text),
            Self::Apply { unit, options } => write!(f, "sh owned.sh apply {unit}{options}"),
            Self::CheckRelease { namespace, name } => {
                write!(f, "sh owned.sh check release/{namespace}/{name}")
            }
        }
    }
}

pub(super) struct Step {
    title: String,
    pub commands: Vec<Command>,
    /// The shell variable that must be set for the step to run.
    condition: Option<&'static str>,
    /// The Secrets without which the step is skipped.
    secrets: BTreeSet<String>,
}

impl Step {
    fn new(title: impl Into<String>, commands: Vec<Command>) -> Self {
        Self { title: title.into(), commands, condition: None, secrets: BTreeSet::new() }
    }

    fn text(&self) -> String {
        let condition = self.condition.map_or(String::new(), |name| format!(" \"${name}\""));
        let mut out = format!("\nif step {}{condition}", shell_word(&self.title));
        if !self.secrets.is_empty() {
            out += " && has_secrets";
            out.extend(self.secrets.iter().map(|secret| format!(" {}", shell_word(secret))));
        }
        out += "; then\n";

        for command in &self.commands {
            let _ = match command {
                Command::Shell(_) => writeln!(out, "  {command}"),
                Command::Apply { unit, .. } => {
                    writeln!(out, "  plan_before {unit}\n  retry {command}")
                }
                Command::Upgrade { name, text } => {
                    let text = text.replace('\n', "\n  ");
                    writeln!(out, "  if is_outdated {name}; then\n    {text}\n  fi")
                }
                Command::CheckRelease { name, .. } => {
                    writeln!(out, "  plan_before {name}\n  {command}")
                }
            };
        }
        out + "fi\n"
    }
}

/// Writes `install/install.sh` and its tools, and returns the programs that they call. Must run
/// after all manifests are generated.
pub fn lower(c: &Compilation, artifacts: &mut Artifacts) -> Vec<&'static str> {
    let order = Order::new(c, artifacts);
    inventory::lower(c, &order, artifacts);
    super::replicas::lower(c, artifacts);

    let is_layer = c.design.cluster.is_layer;
    let has_tests = artifacts.has_path("acceptance/");
    let workloads = workload_resources();
    for (path, text) in TOOLS {
        if !is_layer || LAYER_TOOLS.contains(&path) || has_tests && TEST_TOOLS.contains(&path) {
            artifacts.text(path, text.replace("@WORKLOADS@", &workloads));
        }
    }
    if is_layer {
        for (path, text) in layer::LIBRARIES {
            artifacts.text(path, text);
        }
        return programs(c, &order);
    }

    let steps = steps(c, &order, artifacts);
    let mut out = include_str!("install.sh").replace("@TOTAL@", &steps.len().to_string());
    let needs_secrets = secrets::are_declared(c) && !c.design.cluster.gitops.controlled();
    if needs_secrets {
        out += "\n";
        out.extend(include_str!("secrets.sh").split_inclusive('\n').skip(1));
    }
    for step in &steps {
        if needs_secrets && step.condition == Some("wait") {
            out += "\nstop_if_unfinished\n";
        }
        out += &step.text();
    }
    // Not every script reads these variables.
    out += "\n: \"$gpu_test\" \"$workloads\" \"$wait\"\n";
    if c.design.cluster.gitops.controlled() {
        out += "echo 'The GitOps controller installs the rest. Set it up as described in \
            install/README.md.'\n";
    }
    artifacts.text("install/install.sh", out);

    programs(c, &order)
}

/// The commands of `install.sh` that install the operators.
pub(in super::super) fn operator_commands(c: &Compilation, order: &Order) -> Vec<String> {
    let steps = render(c, order, order.operator_steps()).into_iter();
    steps.flat_map(|step| step.commands).map(|command| command.to_string()).collect()
}

/// The resources that run pods, as kubectl names them.
fn workload_resources() -> String {
    let mut resources = Vec::new();
    for controller in Controller::known() {
        let resource = format!("{}.{}", controller.resource(), controller.group());
        resources.push(resource.trim_end_matches('.').to_owned());
    }
    resources.join(" ")
}

fn steps(c: &Compilation, order: &Order, artifacts: &Artifacts) -> Vec<Step> {
    let mut steps = Vec::new();
    if artifacts.files.contains_key(FLOW_CONTROL) {
        let apply = Command::apply(FLOW_CONTROL);
        steps.push(Step::new("Configure API Priority and Fairness", vec![apply]));
    }
    if c.design.cluster.gitops.controlled() {
        steps.extend(bootstrap_steps(c, order));
        steps.extend(dns_step(c));
        return steps;
    }

    steps.extend(render(c, order, order.infrastructure_steps()));
    steps.extend(dns_step(c));
    add_workload_steps(c, order, artifacts, &mut steps);

    let ready = "sh ready.sh --only \"$([ -n \"$workloads\" ] || echo infrastructure)\"";
    let step = Step::new("Wait for volumes, services and gateways", vec![shell(ready)]);
    steps.push(Step { condition: Some("wait"), ..step });
    steps
}

/// CoreDNS starts on the first node that becomes Ready, and nothing else moves it.
fn dns_step(c: &Compilation) -> Option<Step> {
    let is_needed = c.design.spreads_dns() && c.nodes.dns_hosts(&c.design).len() > 1;
    is_needed.then(|| Step::new("Spread cluster DNS", vec![shell("sh operate.sh spread-dns")]))
}

fn shell(text: impl Into<String>) -> Command {
    Command::Shell(text.into())
}

fn programs(c: &Compilation, order: &Order) -> Vec<&'static str> {
    let mut programs = vec!["kubectl", "awk"];
    if order.releases.iter().any(|release| !release.chart.is_folder()) {
        programs.push("helm");
    }
    // kubectl fetches a remote kustomization with Git.
    if order.releases.iter().any(|release| release.chart.is_folder()) {
        programs.push("git");
    }
    if !c.design.routes().is_empty() && !c.design.cluster.is_layer {
        programs.push("curl");
    }
    programs
}

/// Installs the pod network once, because the GitOps controller that manages it needs it to run.
fn bootstrap_steps(c: &Compilation, order: &Order) -> Vec<Step> {
    let mut steps = render(c, order, order.first_steps());
    for release in c.addons.releases.iter().filter(|release| release.wave == Wave::PodNetwork) {
        let chart @ Chart { name, namespace, .. } = &release.chart;
        let commands = if chart.is_folder() || chart.is_definitions() {
            vec![Command::apply(name)]
        } else {
            // Only a first installation that has failed is repeated.
            let install = format!(
                "release=$(helm list --deployed --failed --pending --no-headers \
                --namespace {namespace} --filter '^{name}$')\n  \
                managed=$(echo \"$release\" | awk '$3 > 1 || /deployed/')\n  \
                [ -n \"$managed\" ] || helm upgrade --install {name} \
                {} --namespace {namespace} {} --values - --wait --timeout 20m <<'# end of \
                values'\n{}\n# end of values",
                chart.helm_arguments(),
                mark_option(c),
                yaml::text(&release.values).trim_end()
            );
            vec![shell(install)]
        };
        steps.push(Step::new(format!("Install {name}"), commands));
    }
    steps
}

/// Helm stores this label with the release.
pub(super) fn mark_option(c: &Compilation) -> String {
    format!("--labels={}={}", owner::MARK, owner::name(&c.design))
}

/// The commands of each step.
pub(super) fn render(c: &Compilation, order: &Order, steps: Vec<order::Step>) -> Vec<Step> {
    let commands = |step| match step {
        order::Step::Apply(folder) => apply(c, order, folder),
        order::Step::LabelNodes => {
            Step::new("Label and taint the nodes", vec![shell("../kubernetes/nodes/apply.sh")])
        }
        order::Step::Catalog => catalog(c, order),
        order::Step::Install(release) => install(c, release),
    };
    steps.into_iter().map(commands).collect()
}

fn catalog(c: &Compilation, order: &Order) -> Step {
    let mut commands = Vec::new();
    for directory in order.catalog_directories() {
        commands.push(Command::apply(directory.path));
    }

    commands.insert(commands.len().min(1), shell(order::await_subscriptions(&c.design)));
    Step::new("Install the catalog operators", commands)
}

fn install(c: &Compilation, release: &Release) -> Step {
    let chart @ Chart { name, namespace, .. } = &release.chart;
    let before = super::obstacles(release)
        .iter()
        .map(|object| shell(format!("sh owned.sh delete {object}")));

    let mut commands = Vec::from_iter(before);
    if chart.is_folder() || chart.is_definitions() {
        commands.push(Command::apply(name));
    } else {
        commands.push(Command::CheckRelease { namespace: namespace.clone(), name: name.clone() });
        commands.push(shell(format!("sh owned.sh apply-crds {name}")));
        let text = helm_commands(release, &mark_option(c));
        commands.push(Command::Upgrade { name: name.clone(), text });
    }
    Step { secrets: secrets::of_release(c, name), ..Step::new(format!("Install {name}"), commands) }
}

/// Adds the tests and the workloads.
fn add_workload_steps(
    c: &Compilation,
    order: &Order,
    artifacts: &Artifacts,
    steps: &mut Vec<Step>,
) {
    if artifacts.files.contains_key(acceptance::SMOKE_TEST) {
        let test = shell("sh ../acceptance/run.sh smoke");
        let step = Step::new("Test one GPU of each pool", vec![test]);
        steps.push(Step { condition: Some("gpu_test"), ..step });
    }

    let skipped = acceptance::rdma_test::skipped(&c.design);
    let mut commands = Vec::new();
    commands.extend(skipped.iter().map(|line| shell(format!("echo {}", shell_word(line)))));
    if artifacts.files.contains_key(acceptance::RDMA_TEST) {
        commands.push(shell("sh ../acceptance/run.sh rdma"));
    }
    if !commands.is_empty() {
        let step = Step::new("Test the rails between two hosts of each pool", commands);
        steps.push(Step { condition: Some("gpu_test"), ..step });
    }

    if order.has(Folder::Workloads) {
        let mut step = apply(c, order, Folder::Workloads);
        if artifacts.files.contains_key(super::replicas::PATH) {
            step.commands.insert(step.commands.len() - 1, shell("retry sh replicas.sh"));
        }
        steps.push(Step {
            condition: Some("workloads"),
            secrets: secrets::of_workloads(c),
            ..step
        });
    }
}

/// Waits for the dependencies of a directory in `kubernetes/` and then applies it.
fn apply(c: &Compilation, order: &Order, folder: Folder) -> Step {
    let contents = &order.folders[&folder];
    let mut commands =
        Vec::from_iter(contents.before.iter().map(|wait| shell(format!("kubectl {wait}"))));

    if folder == Folder::Network {
        commands.push(shell(
            "# The first run reboots hosts to set up virtual functions and the RDMA mode.",
        ));
    }
    let options = if folder == Folder::Workloads { " --new-jobs" } else { contents.apply_options };
    commands.push(Command::Apply { unit: format!("kubernetes/{folder}"), options });

    if let Some(wait) = contents.after {
        let distribution = c.design.cluster.distribution;
        commands.push(shell(format!(
            "{wait}   # the GPU Operator restarts {distribution} on GPU nodes"
        )));
    }
    Step::new(format!("Apply kubernetes/{folder}"), commands)
}

/// The commands that find the option of Helm 4, and the option. Helm 3 has no conflicts.
const HELM_FORCE: (&str, &str) = (
    "options=$(helm upgrade --help)\n  \
    case $options in *--force-conflicts*) force=yes ;; *) force='' ;; esac\n  ",
    " ${force:+--force-conflicts}",
);

fn helm_commands(release: &Release, mark: &str) -> String {
    let chart @ Chart { name, namespace, .. } = &release.chart;
    let wait = if release.is_guest { "" } else { " --wait" };
    let treatment = owners::of_release(name);
    let (prepare, force) = if treatment.is_some() { HELM_FORCE } else { ("", "") };
    let upgrade = format!(
        "{prepare}helm upgrade --install {name} {} --namespace {namespace} \
            --values {name}/values.yaml {mark} --skip-crds{wait} --timeout 20m{force} \
            ${{description:+--description \"$description\"}}",
        chart.helm_arguments()
    );
    match treatment {
        Some(owners::Treatment::Restore(secret)) => keeping_secret(&upgrade, secret, namespace),
        _ if *name == crate::support::versions::PROMETHEUS.name => {
            twice_at_first(&upgrade, release)
        }
        _ => upgrade,
    }
}

/// Grafana's pod has a checksum of its random password, which changes in the first upgrade. That
/// upgrade belongs in the first run, before anyone uses the pod.
fn twice_at_first(upgrade: &str, release: &Release) -> String {
    let Chart { name, namespace, .. } = &release.chart;
    let last_line = upgrade.lines().last().unwrap_or_default().trim_start();
    format!(
        "installed=$(helm list --namespace {namespace} --short --filter '^{name}$')\n  \
        {upgrade}\n  [ -n \"$installed\" ] || {last_line}"
    )
}

/// The data passes through standard input, so that no process list shows it.
fn keeping_secret(command: &str, name: &str, namespace: &str) -> String {
    let secret = format!("secret {name} --namespace {namespace}");
    format!(
        "data=$(kubectl get {secret} --ignore-not-found -o 'jsonpath={{.data}}')\n  {command}\n  \
        [ -z \"$data\" ] || printf '{{\"data\":%s}}' \"$data\" | \
        kubectl patch {secret} --type merge --patch-file /dev/stdin"
    )
}
