//! The ordered kubectl and Helm commands that install a bundle, and `install/install.sh`.

use std::fmt::Write as _;

use super::super::acceptance;
use super::super::kinds::strings;
use super::super::{Artifacts, yaml};
use super::contents::is_job;
use super::{Order, order, patches, remote};
use crate::generate::Compilation;
use crate::plan::addons::operators::Wave;
use crate::plan::addons::{Chart, Release};
use crate::plan::objects::owners;
use crate::support::base::escape::shell_word;
use crate::support::base::folder::Folder;

/// Commands that run in `install/` and are safe to repeat.
pub(super) struct Step {
    title: String,
    pub commands: Vec<String>,
    /// The shell variable that must be set for the step to run.
    condition: Option<&'static str>,
}

impl Step {
    fn new(title: impl Into<String>, commands: Vec<String>) -> Self {
        Self { title: title.into(), commands, condition: None }
    }
}

/// Writes `install/install.sh`. Must run after all manifests are generated.
pub fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    super::replicas::lower(c, artifacts);

    let (order, mut steps) = (Order::new(c, artifacts), Vec::new());
    if artifacts.files.contains_key("control-plane/flowcontrol.yaml") {
        let apply = "kubectl apply --server-side -f ../control-plane/flowcontrol.yaml";
        steps.push(Step::new("Configure API Priority and Fairness", strings([apply])));
    }
    let gitops = c.design.cluster.gitops;
    if gitops.controlled() {
        steps.extend(bootstrap_steps(c, &order));
    } else {
        steps.extend(render(c, &order, order.infrastructure_steps()));
        add_workload_steps(c, &order, artifacts, &mut steps);
        let ready = "sh ready.sh --only \"$([ -n \"$workloads\" ] || echo infrastructure)\"";
        let step = Step::new("Wait for volumes, services and gateways", strings([ready]));
        steps.push(Step { condition: Some("wait"), ..step });
    }
    let uses_helm =
        steps.iter().flat_map(|step| &step.commands).any(|line| line.starts_with("helm"));
    let programs = [
        ("kubectl awk", true),
        (" helm", uses_helm),
        // kubectl fetches a remote kustomization with Git.
        (" git", c.addons.releases.iter().any(|release| release.chart.is_folder())),
        (" curl", !c.design.routes().is_empty()),
    ];
    let programs = String::from_iter(programs.iter().filter(|row| row.1).map(|row| row.0));
    let mut out = include_str!("install.sh")
        .replace("@TOTAL@", &steps.len().to_string())
        .replace("@PROGRAMS@", &programs)
        .replace("@CLUSTER@", &c.design.cluster.name);
    if steps.iter().flat_map(|step| &step.commands).any(|line| line.contains("apply_new_jobs")) {
        out += &include_str!("jobs.sh").replace("@JOB_KINDS@", &job_kinds(c).join("|"));
    }
    for Step { title, commands, condition } in steps {
        let condition = condition.map_or(String::new(), |name| format!(" \"${name}\""));
        let _ = writeln!(out, "\nif step {}{condition}; then", shell_word(&title));
        for command in commands {
            let retry = if command.starts_with("kubectl apply") { "retry " } else { "" };
            let _ = writeln!(out, "  {retry}{command}");
        }
        out += "fi\n";
    }
    // Not every script reads these variables.
    out += "\n: \"$gpu_test\" \"$workloads\" \"$wait\"\n";
    if gitops.controlled() {
        out += "echo 'The GitOps controller installs the rest. Set it up as described in \
            install/README.md.'\n";
    }
    artifacts.text("install/install.sh", out);
}

/// Installs the pod network once, because the GitOps controller that manages it needs it to run.
fn bootstrap_steps(c: &Compilation, order: &Order) -> Vec<Step> {
    let mut steps = render(c, order, order.first_steps());
    for release in c.addons.releases.iter().filter(|release| release.wave == Wave::PodNetwork) {
        let chart @ Chart { name, namespace, .. } = &release.chart;
        let command = if chart.is_folder() || chart.is_definitions() {
            install_command(release)
        } else {
            // Only a first installation that has failed is repeated.
            format!(
                "release=$(helm list --deployed --failed --pending --no-headers \
                --namespace {namespace} --filter '^{name}$')\n  \
                managed=$(echo \"$release\" | awk '$3 > 1 || /deployed/')\n  \
                [ -n \"$managed\" ] || helm upgrade --install {name} \
                {} --namespace {namespace} --values - --wait --timeout 20m <<'# end of \
                values'\n{}\n# end of values",
                chart.helm_arguments(),
                yaml::text(&release.values).trim_end()
            )
        };
        steps.push(Step::new(format!("Install {name}"), vec![command]));
    }
    steps
}

/// The commands of each step.
pub(super) fn render(c: &Compilation, order: &Order, steps: Vec<order::Step>) -> Vec<Step> {
    let commands = |step| match step {
        order::Step::Apply(folder) => apply(c, order, folder),
        order::Step::LabelNodes => {
            Step::new("Label and taint the nodes", strings(["../kubernetes/nodes/apply.sh"]))
        }
        order::Step::Catalog => Step::new(
            "Install the catalog operators",
            strings([
                "kubectl apply --server-side -k olm/subscriptions",
                "kubectl wait --for=jsonpath='{.status.state}'=AtLatestKnown \
                subscriptions.operators.coreos.com --all --all-namespaces --timeout=20m",
                "kubectl apply --server-side -k olm/operands",
            ]),
        ),
        order::Step::Install(release) => {
            let before = super::command_before(release).map(|command| format!("kubectl {command}"));
            let commands = before.into_iter().chain([install_command(release)]).collect();
            Step::new(format!("Install {}", release.chart.name), commands)
        }
    };
    steps.into_iter().map(commands).collect()
}

/// Adds the GPU test and the workloads.
fn add_workload_steps(
    c: &Compilation,
    order: &Order,
    artifacts: &Artifacts,
    steps: &mut Vec<Step>,
) {
    if artifacts.files.contains_key(acceptance::SMOKE_TEST) {
        let step =
            Step::new("Test one GPU of each pool", strings(["sh ../acceptance/run.sh smoke"]));
        steps.push(Step { condition: Some("gpu_test"), ..step });
    }
    if order.has(Folder::Workloads) {
        let mut step = apply(c, order, Folder::Workloads);
        if !job_kinds(c).is_empty() {
            step.commands.pop();
            step.commands.push("retry apply_new_jobs ../kubernetes/workloads".into());
        }
        if artifacts.files.contains_key(super::replicas::PATH) {
            step.commands.insert(step.commands.len() - 1, "retry sh replicas.sh".into());
        }
        steps.push(Step { condition: Some("workloads"), ..step });
    }
}

/// Waits for the dependencies of a directory in `kubernetes/` and then applies it.
fn apply(c: &Compilation, order: &Order, folder: Folder) -> Step {
    let note = if folder == Folder::Network {
        "   # the first run reboots hosts to set up virtual functions and the RDMA mode"
    } else {
        ""
    };
    let own = &order.folders[&folder];
    let waits = own.before.iter().map(|wait| format!("kubectl {wait}"));
    let options = own.apply_options;
    let command = format!("kubectl apply {options} -k ../kubernetes/{folder}{note}");
    let restart = own.after.map(|wait| {
        format!(
            "{wait}   # the GPU Operator restarts {} on GPU nodes",
            c.design.cluster.distribution
        )
    });
    Step::new(format!("Apply kubernetes/{folder}"), waits.chain([command]).chain(restart).collect())
}

/// The commands that find the option of Helm 4, and the option. Helm 3 has no conflicts.
const HELM_FORCE: (&str, &str) = (
    "options=$(helm upgrade --help)\n  \
    case $options in *--force-conflicts*) force=yes ;; *) force='' ;; esac\n  ",
    " ${force:+--force-conflicts}",
);

fn install_command(release: &Release) -> String {
    let chart @ Chart { name, namespace, .. } = &release.chart;
    if chart.is_folder() {
        let is_patched = patches(release).is_some();
        let location = if is_patched { name.to_owned() } else { format!("\"{}\"", remote(chart)) };
        format!("kubectl apply --server-side -k {location}")
    } else if chart.is_definitions() {
        format!(
            "helm template {name} {} | kubectl apply --server-side -f -",
            chart.helm_arguments()
        )
    } else {
        let wait = if release.is_guest { "" } else { " --wait" };
        let treatment = owners::of_release(name);
        let (prepare, force) = if treatment.is_some() { HELM_FORCE } else { ("", "") };
        let upgrade = format!(
            "{}{prepare}helm upgrade --install {name} {} --namespace {namespace} \
            --values {name}/values.yaml{wait} --timeout 20m{force}",
            update_crds(release) + &add_subchart_crds(release),
            chart.helm_arguments()
        );
        match treatment {
            Some(owners::Treatment::Restore(secret)) => keeping_secret(&upgrade, secret, namespace),
            _ if *name == crate::support::versions::PROMETHEUS.name => {
                twice_at_first(&upgrade, release)
            }
            _ if *name == crate::support::versions::VOLCANO.name
                && chart.local_path().is_none() =>
            {
                unless_current(&upgrade, chart)
            }
            _ => upgrade,
        }
    }
}

/// Volcano's chart makes a new CA and restarts its webhooks in each upgrade. The release's
/// description records the inputs, so the upgrade runs only if they change or an object is missing.
fn unless_current(upgrade: &str, chart: &Chart) -> String {
    let Chart { name, namespace, .. } = chart;
    let source = xxhash_rust::xxh3::xxh3_64(chart.helm_arguments().as_bytes());
    format!(
        r#"inputs="aic {source:x} $(cksum <{name}/values.yaml)"
  installed=$(helm list --namespace {namespace} --deployed --short --filter '^{name}$')
  if [ -n "$installed" ] &&
    helm status {name} --namespace {namespace} | grep -qxF "DESCRIPTION: $inputs" &&
    helm get manifest {name} --namespace {namespace} | kubectl get -f - >/dev/null; then
    echo '{name} is up to date.'
  else
    {upgrade} --description "$inputs"
  fi"#
    )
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

/// An upgrade installs no CRD of a subchart that the new values enable. The RDMA mode selects the
/// subcharts of the Network Operator.
fn add_subchart_crds(release: &Release) -> String {
    let Chart { name, namespace, .. } = &release.chart;
    if *name != crate::support::versions::NETWORK_OPERATOR.name {
        return String::new();
    }

    let arguments = release.chart.helm_arguments();
    format!(
        r#"installed=$(helm list --namespace {namespace} --short --filter '^{name}$')
  if [ -n "$installed" ]; then
    rendered=$(mktemp -d)
    helm template {name} {arguments} --values {name}/values.yaml \
      --include-crds --output-dir "$rendered" >/dev/null
    for crd in "$rendered"/*/charts/*/crds/*.yaml; do
      [ -f "$crd" ] || continue
      present=$(kubectl get -f "$crd" --ignore-not-found -o name)
      [ -n "$present" ] || kubectl apply --server-side -f "$crd"
    done
    rm -r "$rendered"
  fi
  "#
    )
}

/// Helm installs the CRDs in `crds/` only once, so another version needs this step before it.
/// kube-prometheus-stack keeps them in a subchart.
fn update_crds(release: &Release) -> String {
    if release.other_version().is_none() || release.chart.local_path().is_some() {
        return String::new();
    }

    let arguments = release.chart.helm_arguments();
    format!(
        r#"pulled=$(mktemp -d)
  helm pull {arguments} --untar --untardir "$pulled"
  for crds in "$pulled"/*/crds "$pulled"/*/charts/crds/crds; do
    [ ! -d "$crds" ] || kubectl apply --server-side --force-conflicts --recursive -f "$crds"
  done
  rm -r "$pulled"
  "#
    )
}

/// The kinds of the workloads that run once.
fn job_kinds(c: &Compilation) -> Vec<&str> {
    let controllers = c.nodes.pods.iter().flatten().map(|shape| shape.controller);
    let objects = c.manifests.iter().flat_map(|manifest| &manifest.objects);
    let all = controllers
        .map(|own| [own.api_version(), own.kind()])
        .chain(objects.map(|own| [&*own.api_version, &*own.kind]));

    let mut kinds = Vec::new();
    for [api_version, kind] in all {
        // The names become part of a script.
        if is_job(api_version, kind) && kind.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            kinds.push(kind);
        }
    }
    kinds.sort_unstable();
    kinds.dedup();
    kinds
}
