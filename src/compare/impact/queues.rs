//! Impact of changes to queues, ResourceFlavors and PriorityClasses.

use serde_json::Value;

use super::Impact::{JobRestart, Recreate};
use super::{Fact, Field, Impact, When};
use crate::compare::Side;
use crate::compare::reading::releases::releases;
use crate::support::base::version::Version;
use crate::support::versions::KUEUE;

const PREEMPTION: &str = "https://kueue.sigs.k8s.io/docs/concepts/preemption/";

pub const RECLAIM: &str =
    "jobs may be stopped, if other queues of the cohort reclaim what exceeds the new quota";

/// The CRDs of this release are known to allow the updates of [`is_mutable_in_pinned_kueue`].
const FIRST_MUTABLE: &str = "0.21";

pub(super) static UPDATED_IN_PLACE: &Fact = &Fact::new(
    &[],
    "",
    Impact::None,
    "Kueue accepts the update, which applies to the next admission",
    "https://kueue.sigs.k8s.io/docs/concepts/resource_flavor/",
);

/// Whether a bundle installs a Kueue with those CRDs. The version of a site's own is unknown.
pub(super) fn has_recent_kueue(side: &Side) -> bool {
    let release = releases(side).remove(KUEUE.name);
    let version = release.and_then(|release| Version::parse(&release.version));
    version.is_some_and(|version| !version.is_before(FIRST_MUTABLE))
}

/// Whether the rules of the pinned CRDs accept an update that [`FACTS`] has for an older Kueue.
pub(super) fn is_mutable_in_pinned_kueue(objects: [&Value; 2], field: &Field) -> bool {
    let ends_in_hosts = |object: &&Value| {
        let last = object["spec"]["levels"].as_array().and_then(|levels| levels.last());
        last.is_some_and(|level| level["nodeLabel"] == "kubernetes.io/hostname")
    };

    let is_of_kueue = objects[1]["apiVersion"].as_str().is_some_and(|it| it.starts_with("kueue."));
    match objects[1]["kind"].as_str() {
        _ if !is_of_kueue || !field.path.starts_with("spec") => false,
        Some("ResourceFlavor") => {
            let [old, new] = objects.map(|object| &object["spec"]["topologyName"]);
            old.is_null() || old == new
        }
        Some("Topology") => objects.iter().all(ends_in_hosts),
        _ => false,
    }
}

pub const FACTS: &[Fact] = &[
    Fact::new(
        &["ClusterQueue"],
        "spec.resourceGroups.*.flavors.*.resources.*.nominalQuota",
        JobRestart,
        RECLAIM,
        PREEMPTION,
    )
    .when(When::Less),
    Fact::new(
        &["ClusterQueue"],
        "spec.resourceGroups",
        Impact::None,
        "the quota applies to the next admission",
        PREEMPTION,
    ),
    Fact::new(
        &["ClusterQueue", "LocalQueue", "Queue"],
        "",
        JobRestart,
        "the queue is deleted, so any jobs that are still in it stop or never start",
        "https://kueue.sigs.k8s.io/docs/concepts/cluster_queue/",
    )
    .if_removed(),
    Fact::new(
        &["Queue"],
        "spec",
        JobRestart,
        "resources used above the reduced share may be reclaimed",
        "https://volcano.sh/en/docs/queue/",
    )
    .when(When::Less),
    Fact::new(
        &["ResourceFlavor"],
        "spec.nodeTaints",
        Impact::None,
        "the taints apply to the next admission",
        "https://kueue.sigs.k8s.io/docs/concepts/resource_flavor/",
    ),
    Fact::new(
        &["ResourceFlavor"],
        "spec",
        Recreate,
        "Kueue can refuse this update of a flavor; its queues admit no job meanwhile, and running \
        jobs still count against the quota",
        "kueue.x-k8s.io/ResourceFlavor: `… immutable when topologyName is set`",
    ),
    Fact::new(
        &["Topology"],
        "spec.levels",
        Recreate,
        "Kueue can refuse this update of the levels of a Topology",
        "kueue.x-k8s.io/Topology: `field is immutable`",
    ),
    Fact::new(
        &["LocalQueue"],
        "spec.clusterQueue",
        Recreate,
        "the `clusterQueue` of a LocalQueue is immutable",
        "kueue.x-k8s.io/LocalQueue: `field is immutable`",
    ),
    Fact::new(
        &["PriorityClass"],
        "value",
        Recreate,
        "the value of a PriorityClass is immutable",
        "https://kubernetes.io/docs/reference/kubernetes-api/workload-resources/priority-class-v1/",
    ),
];
