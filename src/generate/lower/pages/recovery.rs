//! The first page's section on what happens to the workloads and the cluster's own data if a host
//! dies.

use std::collections::BTreeMap;

use super::table::{Files, Table};
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::kubernetes::workloads::release::{
    WORKLOADS, annotation_pointer, writes,
};
use crate::generate::lower::recoveries::recoveries;
use crate::k8s::manifests::templates;
use crate::language::design::Capability;
use crate::plan::nodes::placement::restart::Owner;
use crate::plan::simulate::failures::recovery::{
    Obstacle, OnGpuFault, Recovery, Row, is_annotated,
};
use crate::support::base::escape::code;
use crate::support::base::names::some_of;

pub(super) fn table(c: &Compilation, files: &Files) -> String {
    let mut by_result = BTreeMap::<(Recovery, String, &str), Vec<String>>::new();
    for row in &recoveries(c).0 {
        let Owner::Workload(id, index) = row.owner else { continue };
        let shape = &c.nodes.pods[id][index];

        let mut text = result(row).to_owned();
        if row.recovery == Recovery::Fence {
            text += reason_for_fence(row);
        }
        if row.fails_without_leader && row.recovery != Recovery::Never {
            text += " It fails if that host has its head pod.";
        }
        if c.design.workloads[id].is_served() && shape.shared_host().is_some() {
            text += " **All replicas can share one host,** and are then down together.";
        }

        let (names, name) = (
            by_result.entry((row.recovery, text, on_gpu_fault(row))).or_default(),
            code(&shape.name),
        );
        if names.last() != Some(&name) {
            names.push(name);
        }
    }

    if by_result.is_empty() {
        return String::new();
    }

    let mut table = Table::new([
        "Workload",
        "If one of its hosts dies, and others have room",
        "If a GPU fails, and others have room",
    ]);
    for ((_, of_host, of_gpu), names) in by_result.into_iter().rev() {
        table.push(some_of(&names), vec![of_host, of_gpu.into()]);
    }
    table.shorten(files);
    table.text("group") + FAILED_LINK
}

const FAILED_LINK: &str = "\nIf a link fails and its host stays Ready, nothing moves any of these \
    workloads, and a job can use up its `restarts` there. To empty a faulty host, run `sh \
    install/operate.sh drain HOST`.\n";

fn on_gpu_fault(row: &Row) -> &'static str {
    match row.on_gpu_fault {
        OnGpuFault::Nothing => "",
        OnGpuFault::Moves => "After an Xid that needs a reset, it restarts on another host.",
        OnGpuFault::Returns => "It can use up its `restarts` on that host.",
        OnGpuFault::Stays => "It stays on that host until you drain it.",
        OnGpuFault::Waits => "After an Xid that needs a reset, it waits for that host's reboot.",
        OnGpuFault::Fails => "It fails.",
        OnGpuFault::NotChecked => "Not checked.",
    }
}

fn result(row: &Row) -> &'static str {
    match row.recovery {
        Recovery::Automatic if row.is_released => "It restarts after Kueue deletes the old pod.",
        Recovery::Automatic => "It restarts without a command.",
        Recovery::Drain | Recovery::Fence => "It waits for `sh install/operate.sh fence HOST`.",
        Recovery::Repair if row.tolerates_dead_host => {
            "It waits for that host, because it tolerates every taint."
        }
        Recovery::Repair => "It waits for that host, which has its data.",
        Recovery::NotChecked => "Not checked.",
        Recovery::Never => "It fails.",
    }
}

/// Says so if no failure raises an alert.
pub(super) fn missing_alerts(c: &Compilation) -> &'static str {
    if c.design.has_alert_rules() {
        return "";
    }
    "\n**Nothing in this bundle alerts** if a GPU, a host or a job fails. For alert rules and \
    dashboards, add `observability {}` to the cluster.\n"
}

/// The data of the cluster itself that a failure can erase.
pub(super) fn unprotected_data(c: &Compilation) -> &'static str {
    let Some(plane) = &c.design.control_plane else { return "" };
    if !c.design.installs_cluster() || plane.backup.is_some() {
        return "";
    }

    let has_snapshots = !c.design.cluster.distribution.has(Capability::ImmutableHosts)
        && !plane.has_etcd_elsewhere();
    if !has_snapshots {
        return "\n**The bundle takes no snapshot of etcd.**\n";
    }
    "\n**The snapshots of etcd stay on the control plane hosts.** For a copy elsewhere, set \
        `etcd { backup }` in `control_plane`.\n"
}

fn reason_for_fence(row: &Row) -> &'static str {
    match row.obstacle {
        _ if row.tolerates_dead_host => " It tolerates an unreachable node.",
        Some(Obstacle::OneHost) => {
            " Its pods fit on one host, which may be cut off and still write."
        }
        Some(Obstacle::OneSwitch) => {
            " One switch may cut off all its pods, which would still write over another network."
        }
        Some(Obstacle::ExclusiveVolume) => " The old pod keeps its volume.",
        None if row.is_single_writer => {
            " Its volume has one writer, and the old pod may still run."
        }
        None => "",
    }
}

/// The risk of Kueue's deletion, and the patch that turns it off for the first job.
pub(super) fn release(c: &Compilation, artifacts: &Artifacts) -> String {
    if !recoveries(c).0.iter().any(|row| row.is_released) {
        return String::new();
    }

    // Only a writer has a risk.
    let mut documents = artifacts.documents_under(WORKLOADS).into_iter();
    let Some((_, document)) =
        documents.find(|(_, it)| is_annotated(&it.value) && writes(&it.value))
    else {
        return String::new();
    };
    let mut out =
        "\nKueue deletes the pod of a node that stays unreachable. **A host that is only \
        cut off may still write to the job's volumes, until its rank misses the others.**"
            .to_owned();

    let object = &document.value;
    let [kind, name] = [&object["kind"], &object["metadata"]["name"]].map(|it| it.as_str());
    let (kind, name) = (kind.unwrap_or_default(), name.unwrap_or_default());
    out += " To make a job wait for a fence instead, add a patch like this:\n\n```aic\n";
    out += &format!("patch wait_for_fence {{\n  target = \"{kind}/{name}\"\n  json = [\n");
    for template in templates::pointers(object) {
        let path = annotation_pointer(&template);
        out += &format!("    {{ op = \"remove\", path = \"{path}\" }},\n");
    }
    out + "  ]\n}\n```\n"
}
