//! The operators and objects that the design states to exist in the cluster.

use std::collections::BTreeSet;

use crate::generate::Compilation;
use crate::generate::lower::kubernetes::storage;
use crate::language::design::{Cluster, Component, Existing, StorageKind};
use crate::plan::addons::operators;
use crate::plan::pods::rails::planned_attachments;
use crate::support::base::compact::{IntoSet as _, Order as _};
use crate::support::versions::Chart;

/// The `existing` value and identifying CRD of each operator that the bundle installs.
pub fn brought(c: &Compilation) -> Vec<(Existing, &'static str)> {
    let installed = c.addons.releases.iter().filter_map(|r| operators::named(&r.chart.name));
    let mut all = Vec::from_iter(installed.filter_map(|operator| operator.existing));
    all.order_by_key(|(component, _)| *component);
    all
}

/// If the cluster already has the release, returns the CRD that detects it, or an empty string.
pub fn release(cluster: &Cluster, chart: &Chart) -> Option<&'static str> {
    operators::named(chart.name)?.exists_in(cluster)
}

/// The objects that the design states to exist, even if no generated object names them.
pub(crate) fn declared(c: &Compilation) -> BTreeSet<(&'static str, String)> {
    let cluster = &c.design.cluster;
    let crds = c.addons.existing.iter().filter_map(|operator| operator.exists_in(cluster));
    let mut all: BTreeSet<_> = crds
        .filter(|name| !name.is_empty())
        .map(|name| ("CustomResourceDefinition", name.to_owned()))
        .into_set();

    all.extend(storage_classes(c).into_iter().map(|name| ("StorageClass", name.clone())));
    for (id, volume) in c.design.volumes.with_ids() {
        let Some(claim) = c.design.existing_claim(volume) else { continue };
        for namespace in storage::namespaces(&c.design, id) {
            all.insert(("PersistentVolumeClaim", format!("{namespace}/{claim}")));
        }
    }

    all.extend(cluster.names.priority_classes.values().map(|name| ("PriorityClass", name.clone())));
    if cluster.supplier(Component::NetworkOperator).is_owner() {
        let names = planned_attachments(&c.design, &c.topology);
        all.extend(names.into_iter().map(|name| ("NetworkAttachmentDefinition", name)));
    }
    if cluster.supplier(Component::StorageDrivers).is_owner()
        && c.design.storages.iter().any(|storage| storage.ceph().is_some())
    {
        all.insert(("Namespace", "rook-ceph".to_owned()));
    }
    if cluster.supplier(Component::Prometheus).is_owner() && cluster.observability {
        all.insert(("Namespace", cluster.monitoring().to_owned()));
    }
    all
}

/// A class is not needed if the design only mounts existing claims of it.
fn storage_classes(c: &Compilation) -> Vec<&String> {
    let design = &c.design;
    let mut classes = Vec::from_iter(&design.cluster.names.storage_classes);

    for (id, storage) in design.storages.with_ids() {
        let StorageKind::External { class, .. } = &storage.kind else { continue };
        let volumes = Vec::from_iter(design.volumes.iter().filter(|volume| volume.storage == id));
        let has_only_claims = !volumes.is_empty()
            && volumes.iter().all(|volume| design.existing_claim(volume).is_some());

        if design.created_ebs_class(storage).is_none()
            && (!has_only_claims || storage.holds_metrics)
        {
            classes.push(class);
        }
    }
    classes
}
