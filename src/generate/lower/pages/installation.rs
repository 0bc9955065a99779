//! `install/README.md`.

use std::fmt::Write as _;

use super::patched;
use super::{Bundle, operators, restrictions, steps, unexecuted};
use crate::generate::Compilation;
use crate::generate::lower::install;
use crate::generate::lower::needs::{Due, Need};
use crate::language::design::{Cluster, PoolRole};
use crate::support::base::escape::shell_word;
use crate::support::base::names::{list_of, some_of};

pub(super) const PATH: &str = "install/README.md";

pub(super) fn page(bundle: &Bundle) -> String {
    let Bundle { c, artifacts, needs, .. } = *bundle;
    let mut out = match install::has_operators(c) {
        true => operators::text(c, artifacts),
        false => format!("# Install {}\n", c.design.cluster.name),
    };

    out += &steps::order(bundle);
    out.extend(existing(&c.design.cluster, needs));
    write_prerequisites(needs, &mut out);
    out += &patched::note(bundle.settings, patched::SERVERS_AND_NAMES, "Servers and DNS names");
    out += &notes(c);

    if bundle.page_of_restrictions() == PATH {
        out += &restrictions::section(bundle);
    }
    if bundle.page_of_unexecuted_features() == PATH {
        out.extend(unexecuted::section(&c.design, artifacts));
    }
    out
}

/// The section about existing components.
pub(crate) fn existing(cluster: &Cluster, needs: &[Need]) -> Option<String> {
    if cluster.existing.is_empty() {
        return None;
    }

    let components =
        Vec::from_iter(cluster.existing.iter().map(|component| format!("`{component}`")));
    let commands = needs.iter().filter(|need| need.due == Due::Before).filter_map(get_command);
    let mut out = format!(
        "\n## Existing components\n\nThe bundle uses these components, but does not install or \
        change them: {}. `install.sh --plan` checks them. To check them yourself, run:\n\n\
        ```sh\n{}kubectl get nodes,ns,sc,pc,crd -o json > dump.json\naic diff --live \
        dump.json\n```\n",
        components.join(", "),
        commands.collect::<String>(),
    );

    let of_components = Vec::from_iter(needs.iter().filter(|need| need.component().is_some()));
    for group in of_components.chunk_by(|a, b| a.source == b.source) {
        let component = group[0].component().unwrap_or_default();
        out += &format!("\n### What the workloads need from `{component}`\n\n");
        out.extend(group.iter().map(|need| format!("- {}.\n", need.advice)));
    }
    Some(out)
}

/// The command that shows a needed object.
fn get_command(need: &Need) -> Option<String> {
    let kind = match &*need.kind {
        "API" => "customresourcedefinition",
        "NetworkAttachmentDefinition" => "net-attach-def",
        "Nodes" | "Handler" | "Reach" | "Program" => return None,
        _ => need.value.trim_end_matches(".storage.k8s.io").trim_end_matches(".scheduling.k8s.io"),
    };

    let mut command = format!("kubectl get {kind} {}", shell_word(&need.name));
    if !need.namespace.is_empty() {
        command += &format!(" -n {}", shell_word(&need.namespace));
    }
    Some(command + "\n")
}

/// Lists the needs that no other section has.
fn write_prerequisites(needs: &[Need], out: &mut String) {
    out.push_str(
        "\n## Prerequisites\n\n- If your registry requires authentication, `pull_secrets` \
        in each workload.\n",
    );

    let programs = needs.iter().filter(|need| need.kind == "Program");
    let programs = Vec::from_iter(programs.map(|need| format!("`{}`", need.name)));
    let _ = writeln!(out, "- The programs {}, for `install.sh`.", list_of(&programs, "and"));

    for need in needs.iter().filter(|need| need.component().is_none() && need.kind != "Program") {
        // An add-on or an operator creates most of these objects, so they are no work for the user.
        if need.due != Due::Addon || !need.source.is_empty() {
            let _ = writeln!(out, "- {}.", need.advice);
        }
    }
}

/// Lists the limits that follow from the defaults, and need no change of the design.
pub(super) fn notes(c: &Compilation) -> String {
    let unchecked = unchecked_access(&c.design);
    let mut notes = Vec::from_iter(unchecked.iter().map(String::as_str));

    let servers = c.design.workloads.iter();
    let unscraped =
        servers.filter(|it| crate::plan::objects::metrics::is_unscraped_server(&c.design, it));
    let names = Vec::from_iter(unscraped.map(|server| format!("`{}`", server.name)));
    let note =
        format!("Monitoring does not scrape {}. It needs a port named `metrics`.", some_of(&names));
    notes.extend((!names.is_empty()).then_some(note.as_str()));

    let mut untainted = c
        .design
        .pools
        .iter()
        .filter(|pool| !pool.taint && pool.role == PoolRole::Declared)
        .peekable();
    if c.design.installs_cluster()
        && untainted.peek().is_some()
        && untainted.all(|pool| pool.gpu.is_some())
    {
        notes.push(
            "The add-ons run on GPU nodes, because no pool has only CPUs. Draining a GPU node \
                can therefore interrupt the queues, the gateway or monitoring.",
        );
    }

    if notes.is_empty() {
        return String::new();
    }
    format!("\n## Notes\n\n- {}\n", notes.join("\n- "))
}

/// Where the bundle cannot keep the members of a queue from a file server or a BMC.
fn unchecked_access(design: &crate::language::design::Design) -> Option<String> {
    if !design.has_users() {
        return None;
    }

    let mut existing = Vec::new();
    for name in design.queue_namespaces().filter(|name| design.cluster.has_namespace(name)) {
        existing.push(format!("`{name}`"));
    }
    (!existing.is_empty()).then(|| {
        format!(
            "It is not checked whether pods can connect to file servers and BMCs from these \
            existing namespaces: {}.",
            some_of(&existing)
        )
    })
}
