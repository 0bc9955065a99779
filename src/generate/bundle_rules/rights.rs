//! Keeps the bundle of a tenant within the namespaces that the design lists.

use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::artifacts::patch::is_applied;
use crate::generate::lower::object::Document;
use crate::k8s::manifests::kinds::is_cluster_wide;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::{Pool, Queue, Scheduler};
use crate::plan::addons::{Release, operators};
use crate::support::base::compact::Order as _;
use crate::support::base::names::list_of;
use crate::support::base::{Diagnostic, Span};

/// Something that the bundle writes outside the namespaces.
struct Write {
    at: Span,
    what: String,
    help: String,
}

pub(crate) fn examine(c: &Compilation, bundle: &Artifacts) -> Vec<Diagnostic> {
    let cluster = &c.design.cluster;
    if !cluster.is_of_tenant() {
        return Vec::new();
    }

    // A queue or an operator brings many objects, which disappear with it.
    let mut writes = Vec::from_iter(c.design.queues.iter().filter_map(|queue| of_queue(c, queue)));
    if writes.is_empty() {
        writes.extend(c.addons.releases.iter().filter_map(|release| of_release(c, release)));
    }
    if writes.is_empty() {
        for (path, document) in bundle.documents_under("kubernetes/") {
            if is_applied(path, &document.value) {
                writes.extend(of_document(c, document));
            }
        }
        writes.order_by_key(|write| write.at);
        writes.dedup_by_key(|write| write.at);
    }
    writes.extend(of_manifests(c));

    let allowed =
        list_of(&Vec::from_iter(cluster.namespaces.iter().map(|name| format!("`{name}`"))), "and");
    let mut found = Vec::new();
    for Write { at, what, help } in writes {
        let message = format!("the bundle would {what}, but `namespaces` has only {allowed}");
        let error = Diagnostic::error("AIC1425", message).at(at, "needs more rights");
        found.push(error.at(cluster.at.field("namespaces"), "your namespaces").help(help));
    }
    found
}

fn of_queue(c: &Compilation, queue: &Queue) -> Option<Write> {
    (c.design.cluster.scheduler != Scheduler::Kube).then(|| Write {
        at: queue.at.head,
        what: format!("create the cluster-wide queue `{}`", queue.name),
        help: "remove it, and name the owner's queue in each workload's `labels`".into(),
    })
}

fn of_release(c: &Compilation, release: &Release) -> Option<Write> {
    let name = &release.chart.name;
    let Some(operator) = operators::named(name) else {
        let chart = format!("chart `{name}`");
        return of_object(c, release.span, &chart, Some(release.namespace()));
    };

    let help = match operator.existing {
        Some((word, _)) => format!("add `{word}` to `existing` if the cluster has it"),
        None => "ask the cluster's owner to install it, and disable its `addon`".into(),
    };
    Some(Write { at: declaration(c, &release.source), what: format!("install `{name}`"), help })
}

/// The place of a source such as `pool.gpus.gpu`.
fn declaration(c: &Compilation, source: &str) -> Span {
    let design = &c.design;
    let mut origins = Vec::from_iter(design.pools.iter().map(|pool| &pool.at));
    origins.extend(design.queues.iter().map(|queue| &queue.at));
    origins.extend(design.workloads.iter().map(|workload| &workload.at));
    origins.extend(design.storages.iter().map(|storage| &storage.at));
    origins.extend(design.gateways.iter().map(|gateway| &gateway.at));
    origins.extend(design.addons.iter().map(|addon| &addon.at));

    let source = format!("{source}.");
    for origin in origins {
        if let Some(field) = source.strip_prefix(&format!("{}.", origin.source)) {
            return origin.field(field.trim_end_matches('.'));
        }
    }
    design.cluster.at.field(source.trim_start_matches("cluster.").trim_end_matches('.'))
}

fn of_document(c: &Compilation, document: &Document) -> Option<Write> {
    let metadata = &document.value["metadata"];
    let (kind, name) = (document.value.string_of("kind"), metadata.string_of("name"));
    if kind == "Node" {
        let labels = Vec::from_iter(metadata["labels"].fields().map(|(key, _)| key.to_owned()));
        let what = match labels.is_empty() {
            true => format!("cordon node `{name}`"),
            false => format!("label node `{name}` with {}", list_of(&labels, "and")),
        };
        let help = "use only labels that the nodes have, in the pool's `selector`".into();
        let has_node =
            |pool: &&Pool| pool.hosts.iter().any(|host| c.design.hosts[*host].name == name);
        let at = c.design.pools.iter().find(has_node).map_or(document.span, |pool| pool.at.head);
        return Some(Write { at, what, help });
    }

    // All objects of a workload follow its `namespace`.
    let namespace = metadata["namespace"].as_str();
    let owner = c.design.workloads.iter().find(|workload| Some(&*workload.namespace) == namespace);
    let at = owner.map_or(document.span, |workload| workload.at.field("namespace"));
    of_object(c, at, &format!("{kind} `{name}`"), namespace)
}

fn of_manifests(c: &Compilation) -> Vec<Write> {
    let included = c.manifests.iter().filter(|manifest| manifest.survey.is_none());

    let mut writes = Vec::new();
    for object in included.flat_map(|manifest| &manifest.objects) {
        let (field, namespace) = match is_cluster_wide(&object.api_version, &object.kind) {
            true => ("kind", None),
            false => ("metadata.namespace", Some(&*object.home)),
        };
        writes.extend(of_object(c, object.root.span_at(field), &object.to_string(), namespace));
    }
    writes
}

fn of_object(c: &Compilation, at: Span, object: &str, namespace: Option<&str>) -> Option<Write> {
    let (what, help) = match namespace {
        Some(name) if c.design.cluster.may_write_to(name) => return None,
        Some(name) => {
            (format!("put {object} into namespace `{name}`"), "use one of your namespaces")
        }
        None => (
            format!("create the cluster-wide {object}"),
            "remove this, and refer to an object that the cluster's owner provides",
        ),
    };
    Some(Write { at, what, help: help.into() })
}
