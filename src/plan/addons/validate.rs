//! Checks `addon` declarations and orders them.

use petgraph::algo::tarjan_scc;
use petgraph::graphmap::DiGraphMap;

use super::Release;
use super::files::{Files, Result};
use crate::language::design::{Addon, Design, Gitops};
use crate::support::base::names::{Grammar, dns_label_fault, list_of, nearest};
use crate::support::versions::CHARTS;

/// Returns the declarations so that each follows those in its `after`.
pub fn order<'d>(design: &'d Design, files: &Files) -> Result<Vec<&'d Addon>> {
    let mut graph = DiGraphMap::new();
    for (id, addon) in design.addons.with_ids() {
        graph.add_node(id);
        graph.extend(addon.after.iter().map(|other| (id, *other, ())));
    }
    let mut order = Vec::new();
    for mut group in tarjan_scc::<&DiGraphMap<_, ()>>(&graph) {
        group.sort();
        let first = &design.addons[group[0]];
        if first.after.iter().any(|other| group.contains(other)) {
            let names: Vec<_> =
                group.iter().map(|id| format!("`{}`", design.addons[*id].name)).collect();
            return Err(files.error(
                first.at.field("after"),
                format!("`after` forms a cycle through {}", list_of(&names, "and")),
                "remove one of the dependencies",
            ));
        }
        order.push(first);
    }
    Ok(order)
}

pub fn unknown_name(addon: &Addon, files: &Files) -> Box<crate::support::base::Diagnostic> {
    let near = nearest(&addon.name, CHARTS.iter().map(|chart| chart.name));
    let near = near.map(|name| name.replace('-', "_"));
    let help = match &near {
        Some(name) => format!("did you mean `{name}`?"),
        None => "set `chart`, `repository` and `version` to install your own chart".into(),
    };
    let error = files.error(
        addon.at.head,
        format!("`{}` is not a built-in add-on and has no `chart`", addon.at.path()),
        help,
    );
    let head = near.as_ref().map(|_| addon.at.head);
    Box::new(error.fix(head, format!("addon {}", near.unwrap_or_default())))
}

/// Whether text needs no quoting in a shell command or a Markdown table.
pub fn is_plain(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '.')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_./:+".contains(c))
}

pub fn is_repository(url: &str) -> bool {
    let host = ["http://", "https://", "oci://"].iter().find_map(|scheme| url.strip_prefix(scheme));
    host.is_some_and(is_plain)
}

/// Whether the error applies, the field, the problem and the help.
type Case = (bool, &'static str, &'static str, &'static str);

/// `release` is not customized yet. `is_packaged` is true if the distribution installs it.
pub fn fields(
    design: &Design,
    addon: &Addon,
    release: &Release,
    is_packaged: bool,
    files: &Files,
) -> Result<()> {
    let (fixed, reason): (&[&str], _) = match release.pinned {
        _ if is_packaged => (
            &["chart", "repository", "version", "namespace", "after", "enabled", "pod_security"],
            "the distribution installs this chart, so only its values can change",
        ),
        _ if release.catalogued.is_some() => (
            &[
                "chart",
                "repository",
                "version",
                "namespace",
                "after",
                "values",
                "values_files",
                "pool",
            ],
            "OpenShift installs this operator from its catalog; use a `patch` for its Subscription",
        ),
        _ if release.chart.is_folder() || release.chart.is_definitions() => (
            &["chart", "namespace", "after", "values", "values_files", "pool"],
            "this add-on is applied as plain manifests, so only its repository and version can \
            change",
        ),
        Some(_) => (&["after"], "built-in add-ons are installed first, in a fixed order"),
        None => (&[], ""),
    };
    let fixed = fixed
        .iter()
        .map(|field| (addon.at.set(field).is_some(), *field, "is not supported", reason));
    let is_own = release.pinned.is_none() && !is_packaged;
    let mut cases =
        fixed.chain(chart_cases(design, addon, is_own)).chain(pod_cases(design, addon, is_own));
    match cases.find(|case| case.0) {
        Some((_, field, problem, help)) => Err(files.error(
            addon.at.field(field),
            format!("`{field}` of add-on `{}` {problem}", addon.name),
            help,
        )),
        None => Ok(()),
    }
}

fn is_invalid(text: &Option<String>, is_valid: impl Fn(&str) -> bool) -> bool {
    text.as_deref().is_some_and(|text| !is_valid(text))
}

fn chart_cases(design: &Design, addon: &Addon, is_own: bool) -> [Case; 10] {
    let is_local = addon.chart.as_ref().is_some_and(|chart| chart.starts_with("./"));
    let is_remote = is_own && !is_local;
    let is_reserved = ["argocd", "flux", "olm"].contains(&addon.name.as_str());
    [
        (
            is_reserved || dns_label_fault(&addon.name, 53).is_some(),
            "name",
            "is not a valid release name",
            "use at most 53 characters, and a name other than `argocd`, `flux` or `olm`",
        ),
        (
            is_invalid(&addon.chart, |chart| is_plain(chart) && (is_local || !chart.contains('/'))),
            "chart",
            "is invalid",
            "use a name such as `mlflow` or a directory such as `./charts/app`; put the URL in \
            `repository`",
        ),
        (
            is_invalid(&addon.repository, is_repository),
            "repository",
            "is invalid",
            "use an `https://`, `http://` or `oci://` URL without credentials",
        ),
        (
            is_invalid(&addon.version, is_plain),
            "version",
            "is invalid",
            "use an exact version, such as `1.2.3`",
        ),
        (
            is_remote && addon.repository.is_none(),
            "repository",
            "is missing",
            "set the URL of the chart repository",
        ),
        (
            is_remote && addon.version.is_none(),
            "version",
            "is missing",
            "pin the chart version, so that every installation is the same",
        ),
        (
            is_local && addon.version.is_some(),
            "version",
            "has no effect on a local chart",
            "set the version in Chart.yaml",
        ),
        (
            !is_own && !addon.secrets.is_empty(),
            "secrets",
            "is not supported",
            "remove it; only your own charts can wait for Secrets",
        ),
        (
            !addon.secrets.iter().all(|name| Grammar::Subdomain.holds(name)),
            "secrets",
            "has an invalid name",
            "use the names of Secrets in the chart's namespace, such as `\"github-oauth\"`",
        ),
        (
            is_local && addon.repository.is_none() && design.cluster.gitops == Gitops::Argocd,
            "repository",
            "is missing",
            "set the URL of the Git repository that contains the bundle, from which Argo CD reads \
            a local chart",
        ),
    ]
}

fn pod_cases(design: &Design, addon: &Addon, is_own: bool) -> [Case; 8] {
    let is_label = |name: &str| Grammar::Label.holds(name);
    const LABEL: &str = "use at most 63 lowercase letters, digits and `-`";
    [
        (is_invalid(&addon.namespace, is_label), "namespace", "is invalid", LABEL),
        (is_invalid(&addon.service, is_label), "service", "is invalid", LABEL),
        (
            is_own
                && addon.pod_security.is_some()
                && design.guest_chart(addon.namespace()).is_some(),
            "pod_security",
            "cannot change the namespace of a workload",
            "use a separate namespace",
        ),
        (
            is_own && design.has_queue_in(addon.namespace()),
            "namespace",
            "belongs to a queue, whose users could read the chart's Secrets",
            "use a separate namespace, and allow access with `reaches { addons = […] }`",
        ),
        (
            addon.pool.is_none() && !addon.pool_keys.is_empty(),
            "pool_keys",
            "has no effect",
            "set `pool`",
        ),
        (
            addon.pool.is_some() && !is_own && super::pods::pool_paths(addon).is_empty(),
            "pool",
            "cannot be applied, because the chart's scheduling values are unknown",
            "set `pool_keys`",
        ),
        (
            addon.ports.iter().any(|port| {
                port.expose.is_none()
                    || !port.models.is_empty()
                    || port.names_callers
                    || port.health.is_some()
            }),
            "port",
            "is only for exposing the Service",
            "set `expose`, and remove `models`, `namespaces` and `health`",
        ),
        (
            addon.requests.iter().any(|pod| pod.millicores < 0),
            "requests",
            "has a negative `cpu`",
            "use a number such as `0.5`",
        ),
    ]
}
