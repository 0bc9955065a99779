//! The operators in `install/README.md`, and the commands that install them, either manually or
//! through the design's GitOps controller.

use std::fmt::Write as _;

use super::super::Artifacts;
use super::super::install::order::Order;
use super::super::install::{self, script};
use crate::generate::Compilation;
use crate::language::design::Gitops;
use crate::plan::addons::Release;
use crate::plan::addons::operators::Wave;
use crate::support::versions;

pub(super) fn text(c: &Compilation, artifacts: &Artifacts) -> String {
    let order = Order::new(c, artifacts);
    let Order { catalogued, releases, .. } = &order;

    let mut out = format!("# Operators for {}\n", c.design.cluster.name);
    if !releases.is_empty() {
        out += &table_of_releases(c, releases);
    }
    for release in releases {
        if let Some(pinned) = release.pinned
            && pinned.version == release.chart.version
        {
            out.extend(undocumented_version(c, pinned));
        }
    }

    if !catalogued.is_empty() {
        out += &table_of_packages(catalogued);
    }
    if let Some(mirror) = &c.design.cluster.mirror
        && !releases.is_empty()
        && c.design.cluster.chart_mirrors.is_empty()
    {
        out += &mirror_note(mirror);
    }

    out += &match c.design.cluster.gitops {
        Gitops::None => commands(c, &order),
        // Without a chart, helmfile runs no hooks.
        Gitops::Helmfile if releases.iter().all(|release| release.chart.is_folder()) => {
            commands(c, &order)
        }
        Gitops::Helmfile => HELMFILE.into(),
        Gitops::Argocd => argocd(c, releases),
        Gitops::Flux => flux(c, releases),
    };
    if !artifacts.files.contains_key("kubernetes/nodes/apply.sh") {
        out = out.replace(NODES, "").replace("../kubernetes/nodes/apply.sh\n", "");
    }
    out + &notes(c)
}

fn table_of_releases(c: &Compilation, releases: &[&Release]) -> String {
    let mut out = format!(
        "\n{} Namespaces are applied before the Helm releases, because Helm does not set Pod \
        Security labels. Do not use `--create-namespace`.\n\n| release | chart | version | \
        namespace | required by |\n|---|---|---|---|---|\n",
        introduction(c.design.cluster.gitops)
    );
    for release @ Release { source, .. } in releases {
        let chart = &release.chart;
        let _ = writeln!(
            out,
            "| {} | {} {} | {} | {} | `{source}` |",
            chart.name, chart.repository, chart.chart, chart.version, chart.namespace
        );
    }
    out
}

/// The text above the table. It describes the contents of `install/` and the installation order.
fn introduction(gitops: Gitops) -> &'static str {
    match gitops {
        Gitops::None | Gitops::Helmfile => {
            "Each operator has a directory with the same name as its release. Each step waits for \
            the previous step to finish."
        }
        Gitops::Argocd => {
            "Each operator has an Argo CD Application. Sync waves order the operators and the \
            directories in `kubernetes/`."
        }
        Gitops::Flux => {
            "Each operator has a HelmRelease. The directories in `kubernetes/` are Flux \
            Kustomizations."
        }
    }
}

/// A warning about a chart that is not documented for the cluster's version of Kubernetes.
pub(super) fn undocumented_version(c: &Compilation, chart: &versions::Chart) -> Option<String> {
    let (first, last) = chart.kubernetes?;
    let minor = versions::minor(&c.design.cluster.kubernetes)?;
    let oldest = if first == 0 { "up".into() } else { format!("1.{first}") };
    (!(first..=last).contains(&minor)).then(|| {
        format!(
            "\n{} {} is documented for Kubernetes {oldest} to 1.{last}, but this cluster runs \
            1.{minor}. Test it on one or two hosts before you depend on it.\n",
            chart.name, chart.version
        )
    })
}

fn table_of_packages(releases: &[&Release]) -> String {
    let row = |release: &&Release| {
        let package = release.catalogued?.package;
        let (name, source) = (package.name, &release.source);
        let (channel, catalogue) = (package.channel, package.catalogue);
        Some(format!("| {name} | {channel} | {catalogue} | {} | `{source}` |\n", package.namespace))
    };
    let rows: String = releases.iter().filter_map(row).collect();
    format!(
        "\nThese operators are installed from OpenShift catalogs (`olm/`) and receive updates \
        within their channel:\n\n| package | channel | catalog | namespace | required by |\n\
        |---|---|---|---|---|\n{rows}"
    )
}

fn mirror_note(mirror: &str) -> String {
    format!(
        "\nThe images in `images.csv` are pulled from `{mirror}`, but the charts are downloaded \
        from the repositories above. For an air-gapped installation, run `helm pull` for each \
        chart on a machine with internet access. Then upload the chart to `oci://{mirror}/charts` \
        with `helm push`, and set that location as `\"*\"` in `images.charts`.\n"
    )
}

const HELMFILE: &str = "\n```sh\ncd install\nsh plan.sh --mark\nhelmfile apply\n\
    ../kubernetes/nodes/apply.sh\n```\n\n\
    Then apply the directories in `kubernetes/` that do not belong to an operator. Follow the \
    order below. `helmfile apply` needs the helm-diff plugin. Its hooks run only \
    for releases that change, so run `helmfile sync` after other changes.\n";

const NODES: &str = "Configure nodes separately with `kubernetes/nodes/apply.sh`, because a Node \
    that is applied before its host joins loses its taints.";

const PLAN: &str = "First run `sh install/install.sh --plan` in the bundle. The controller does \
    not check who owns an object, so continue only if the plan passes.\n\n";

const JOBS: &str = "The controller submits each job once, and ignores later edits of it. To run a \
    job again or to change it, push first and then delete the job. The controller then submits it \
    again. To stop a job for good, remove it from the design.";

fn argocd(c: &Compilation, releases: &[&Release]) -> String {
    format!(
        "\n{PLAN}{}{NODES}\n\nInstall Argo CD 3.2 or later in the namespace `argocd`, and give \
        it access to your Git repository. Push the bundle as `{}`. Then run this in the bundle, \
        with the URL \
        of the repository:\n\n```sh\nsh install/argocd/connect.sh REPOSITORY\n```\n\n\
        The script adds a health check for Applications to `argocd-cm`, and applies the root \
        Application, which prunes and heals. A second argument selects a branch or tag. Run the \
        script again if `install/argocd/root.yaml` changes.\
        \n\nA sync fails until the CRDs and webhooks that it \
        needs exist, and Argo CD retries it. `kubectl get applications -n argocd` shows the \
        progress.\n\n{JOBS}\n",
        pod_network_first(releases),
        c.design.cluster.bundle_path,
    )
}

fn flux(c: &Compilation, releases: &[&Release]) -> String {
    let cluster = &c.design.cluster;
    // Flux would read every YAML file of a bundle below its own path as a manifest.
    let first = cluster.bundle_path.split('/').find(|part| *part != ".");
    let parent = if first == Some("clusters") { "flux" } else { "clusters" };
    let watched = format!("{parent}/{}", cluster.name);

    let file = install::in_repository(c, "install/flux/kustomizations.yaml");
    let resource = serde_json::Value::from(format!("../../../{file}"));
    let source = match &cluster.names.git_source {
        Some(name) => format!(
            "The GitRepository `{name}` must have the bundle. Below, replace `{watched}` with a \
            path that Flux already applies."
        ),
        None => format!(
            "Run `flux bootstrap` with `--path={watched}`, which creates the GitRepository \
            `flux-system`."
        ),
    };
    format!(
        "\n{PLAN}{}{NODES}\n\nUse Flux 2.7 or later. {source} That path must not contain the \
        bundle. Then run this at the top of the repository, and push the file together with the \
        bundle:\n\n```sh\n\
        mkdir -p {watched}/aic\ncat > {watched}/aic/kustomization.yaml <<'END'\n\
        apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources:\n\
        - {resource}\nEND\n```\n\nA Kustomization fails until the CRDs and webhooks that it needs \
        exist, and Flux retries it. `flux get all` shows the progress.\n\n{JOBS}\n",
        pod_network_first(releases)
    )
}

/// Instructions to install the pod network manually first, because the GitOps controller that
/// manages the network also needs it to run.
fn pod_network_first(releases: &[&Release]) -> String {
    let mut charts = releases.iter().filter(|r| r.wave == Wave::PodNetwork).map(|r| &r.chart);
    charts.find(|chart| !chart.is_folder()).map_or(String::new(), |chart| {
        format!(
            "The GitOps controller needs the pod network to run, so run `install.sh`, which \
            installs `{}` with Helm. The controller manages the release after that. ",
            chart.name
        )
    })
}

fn commands(c: &Compilation, order: &Order) -> String {
    let lines = script::operator_commands(c, order);
    format!(
        "\nRun `install.sh` to install the operators and all manifests. It shows its plan and asks \
        before it starts, and you can run it again after a failure. It uses these commands for the \
        operators:\n\n```sh\ncd install\n{}\n```\n",
        lines.join("\n")
    )
}

pub(super) fn notes(c: &Compilation) -> String {
    let mut out = String::new();
    if c.design.cluster.gitops.controlled() {
        for objects in
            c.addons.releases.iter().map(install::obstacles).filter(|all| !all.is_empty())
        {
            let command = format!("delete --ignore-not-found {}", objects.join(" "));
            let _ = writeln!(
                out,
                "\nIf the standard channel of Gateway API is installed, first run \
                    `kubectl {command}`."
            );
        }
    }

    let uncounted = c.addons.uncounted(&c.nodes.addon_pods);
    if !uncounted.is_empty() {
        let _ = writeln!(
            out,
            "\nThe capacity check does not count the pods of {}. To count them, add `requests` to \
            an `addon` declaration.",
            uncounted.join(", ")
        );
    }

    if let Some(release) = c.addons.find(versions::PROMETHEUS.name) {
        let namespace = release.namespace();
        let _ = writeln!(
            out,
            "\n## Monitoring\n\nTo open Grafana, run `kubectl -n {namespace} \
            port-forward service/kube-prometheus-stack-grafana 3000:80`. The Secret with the same \
            name contains the password.\n"
        );
        out += &match &c.design.cluster.alerts {
            Some(alerts) => format!(
                "Alertmanager starts only after you store the receiver's URL: `kubectl -n \
                {namespace} create secret generic {} --from-file={}=FILE`.\n",
                alerts.secret, alerts.key
            ),
            None => {
                "To send alerts to a webhook or Slack, add an `alerts` block to `cluster`.\n".into()
            }
        };
    }
    out
}
