//! The sections with which the first page of a layer replaces the pages in `install/` and `hosts/`.

use std::fmt::Write as _;

use super::table::{Table, section};
use super::{Bundle, hosts, operators, patched, restrictions, unexecuted};
use crate::generate::lower::needs::{Due, Need};
use crate::support::base::escape::code;
use crate::support::base::names::list_of;

pub(crate) const INSTALLS_NO_CLUSTER: &str = "This bundle does not install Kubernetes";

/// The charts, the requirements and the commands, in the order in which a reader needs them.
pub(super) fn instructions(bundle: &Bundle) -> String {
    [
        section("Charts", &charts(bundle)),
        section("Requirements", &requirements(bundle)),
        section("Host settings", &hosts::site::settings(bundle)),
        section("Apply the layer", &steps(bundle)),
    ]
    .concat()
}

/// What other bundles have on further pages.
pub(super) fn appendix(bundle: &Bundle) -> String {
    let mut out =
        patched::note(bundle.settings, patched::SERVERS_AND_NAMES, "Servers and DNS names");
    out += &super::installation::notes(bundle.c);
    if !bundle.artifacts.has_path("users/") {
        out += &restrictions::section(bundle);
    }
    out.extend(unexecuted::section(&bundle.c.design, bundle.artifacts));
    out
}

fn charts(bundle: &Bundle) -> String {
    let Bundle { c, artifacts, .. } = *bundle;
    let mut table = Table::new(["Chart", "Version", "Namespace", "Values", "Needed by"]);
    let mut notes = String::new();
    for release in &c.addons.releases {
        let chart = &release.chart;
        let version = match release.catalogued {
            Some(listing) => format!("channel {}", listing.package.channel),
            None => chart.version.clone(),
        };
        let path = format!("install/{}/values.yaml", chart.name);
        let values = match artifacts.files.contains_key(&path) {
            true => format!("[values.yaml]({path})"),
            false => String::new(),
        };
        table.push(
            chart.name.clone(),
            vec![version, code(release.namespace()), values, code(&release.source)],
        );

        let pinned = release.pinned.filter(|pinned| pinned.version == chart.version);
        notes.extend(pinned.and_then(|pinned| operators::undocumented_version(c, pinned)));
    }

    let text = table.text("chart");
    if text.is_empty() {
        return text;
    }
    format!(
        "\n`apply.sh` installs these charts. If the cluster already has one, list it in \
        `existing`, which leaves its configuration alone. To install one yourself with only these \
        values, pass `--skip-chart NAME`.\n\
        {text}{notes}{}",
        operators::notes(c)
    )
}

fn requirements(bundle: &Bundle) -> String {
    let Bundle { c, needs, .. } = *bundle;
    let programs = needs.iter().filter(|need| need.kind == "Program");
    let programs = Vec::from_iter(programs.map(|need| code(&need.name)));

    let mut out = format!(
        "\n- A Kubernetes {} cluster with a pod network, and the programs {}.\n",
        c.design.cluster.kubernetes,
        list_of(&programs, "and")
    );
    for need in needs.iter().filter(|need| is_for_user(need)) {
        let when = if need.command.is_empty() { "" } else { " when `apply.sh` asks for it" };
        let _ = writeln!(out, "- {}{when}.", need.advice);
    }

    let namespaces = bundle.artifacts.of_kinds(&["Namespace"]);
    let names = Vec::from_iter(
        namespaces.iter().filter_map(|it| it["metadata"]["name"].as_str()).map(code),
    );
    if !names.is_empty() {
        let _ = writeln!(
            out,
            "- No pods of others in the namespaces that the bundle creates and restricts: {}. To \
            use a namespace of yours, set `namespace`.",
            crate::support::base::names::some_of(&names)
        );
    }
    out
}

/// A chart or an operator creates most of the other objects.
fn is_for_user(need: &Need) -> bool {
    need.kind != "Program" && (need.due != Due::Addon || !need.source.is_empty())
}

fn steps(bundle: &Bundle) -> String {
    let Bundle { c, artifacts, .. } = *bundle;
    let mut out = String::from(
        "\n[`apply.sh`](apply.sh) changes the cluster of kubectl's current context. It stops \
        before its first change if it would overwrite what belongs to somebody else. You can run \
        it again.",
    );
    if artifacts.has_path("cluster/manifests/") {
        out += " Afterwards, `oc apply -f cluster/manifests` configures and **reboots** the hosts.";
    }
    out.extend(super::steps::reboots(c).map(|text| format!(" In `kubernetes/network`, {text}.")));
    out += "\n\n```sh\nsh apply.sh --check  # Changes nothing.\nsh apply.sh\n```\n\n";

    if artifacts.has_path("acceptance/") {
        out += "Then run the [acceptance tests](acceptance/README.md). ";
    }
    out + "After an edit, follow `aic rollout` instead, because `apply.sh` drains and deletes \
        nothing.\n"
}
