//! Decides which task applies a change.

use crate::compare::differences::subject::Setting;
use crate::compare::impact::hosts::NEW_BMC_ADDRESS;
use crate::compare::impact::releases::STAYS;
use crate::compare::reading::CABLES;
use crate::compare::{Change, ChangeKind, Impact};
use crate::k8s::manifests::kinds;
use crate::support::base::bundle_path::Area;
use crate::support::base::folder::Folder;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// The mark that names the design on each object.
    Marks,
    /// The objects and releases that become `existing`.
    Release,
    HandOver,
    Upgrade,
    /// A change that no command applies.
    Manual,
    /// A risk that only needs a confirmation, because other changes have its steps.
    Review,
    Network,
    /// The files of a cloud or of OpenShift.
    Platform,
    Hosts,
    /// The parts or the position of a machine, or a driver that the user installs on it.
    Machine,
    /// The number or the location of a storage's disks.
    Disks,
    /// A switch between the GPU device plugin and DRA.
    Allocation,
    Operators,
    /// The objects in `kubernetes/`, except the workloads.
    Objects,
    Workloads,
    Removal,
}

impl Stage {
    /// The stage that applies a change, or `None` if the change needs no action. The first rule
    /// that matches the path of the changed file decides.
    pub fn of(change: &Change) -> Option<Self> {
        // The new version of a renamed object must still be applied.
        if change.is_released && !super::objects::is_renamed(change) {
            return Some(Self::Release);
        }
        if super::labels::is_unlabelled(change) {
            return Some(Self::Objects);
        }
        if change.follows(STAYS) {
            return Some(Self::Operators);
        }
        if needs_no_action(change) {
            return None;
        }
        if change.is_refused {
            return Some(Self::Manual);
        }
        if let Some(setting) = change.setting() {
            return Self::of_setting(setting, change.impact);
        }

        let removes_object = change.what == ChangeKind::Removed && change.object.is_some();
        let path = change.path();
        Some(match path.area() {
            // No pod can start without such an add-on.
            Area::Install if removes_object && change.impact == Impact::Rebuild => Self::Manual,
            Area::Kubernetes | Area::Install if removes_object => Self::Removal,
            _ if is_fixed_volume(change) => Self::Manual,
            Area::Network => Self::Network,
            // Unlike its neighbours, this file is applied with kubectl.
            Area::ControlPlane if path.file_name() == "flowcontrol.yaml" => {
                if removes_object {
                    Self::Removal
                } else {
                    Self::Objects
                }
            }
            Area::ControlPlane | Area::Hosts | Area::Cluster
                if change.impact == Impact::Rebuild =>
            {
                Self::Manual
            }
            Area::ControlPlane => Self::Hosts,
            Area::Hosts if path.pool().is_some() => Self::Hosts,
            Area::Cluster => Self::Platform,
            Area::Install => Self::Operators,
            Area::Kubernetes if path.is_in(Folder::Workloads) => Self::Workloads,
            Area::Kubernetes => Self::Objects,
            Area::Hosts | Area::Other => Self::Manual,
        })
    }

    /// Returns `None` if the steps of other changes apply the setting.
    fn of_setting(setting: &Setting, impact: Impact) -> Option<Self> {
        Some(match setting {
            // Later steps move etcd members and replicas.
            Setting::Holders(_) | Setting::InstallPlan(_) => return None,
            Setting::Runtime => Self::Hosts,
            Setting::Allocation(_) => Self::Allocation,
            Setting::Disks(_) => Self::Disks,
            Setting::Machine(_) => Self::Machine,
            Setting::Release(_) => match impact {
                Impact::Rebuild => Self::Manual,
                Impact::Unknown => Self::Review,
                _ => Self::Operators,
            },
            // A downgrade or a skipped version has a higher impact.
            Setting::Version if impact == Impact::Drain => Self::Upgrade,
            Setting::Version | Setting::Distribution | Setting::Os | Setting::PoolOs(_) => {
                Self::Manual
            }
            Setting::Mark => Self::Marks,
            Setting::OldBundle => Self::Review,
            Setting::Gitops | Setting::Layout | Setting::Owner(_) => Self::HandOver,
        })
    }
}

/// Whether the API server refuses the change of a bound volume.
fn is_fixed_volume(change: &Change) -> bool {
    (change.is(kinds::PERSISTENT_VOLUME_CLAIM) || change.is(kinds::PERSISTENT_VOLUME))
        && matches!(change.what, ChangeKind::Fields { renamed_from: None, .. })
        && change.impact >= Impact::Rebuild
}

fn needs_no_action(change: &Change) -> bool {
    let is_removed = change.what == ChangeKind::Removed;
    matches!(change.what, ChangeKind::Derived)
        || is_removed && change.path().is_kustomization()
        // The hosts of the two plans decide which Nodes leave.
        || is_removed && change.is(kinds::NODE)
        // No switch and no generated pod reads these files.
        || change.file.starts_with("network/nccl-topo-")
        || is_removed && change.path().is_in(Folder::Nodes)
        || change.object.is_none() && change.path().is_derived()
        || change.file.ends_with(".csv") && !lists_work(change)
}

fn lists_work(table: &Change) -> bool {
    table.impact != Impact::None
        || table.file.ends_with("-managers.csv")
        || is_cabling(table)
        || table.follows(NEW_BMC_ADDRESS)
}

/// Whether the change adds, removes or moves cables.
pub(super) fn is_cabling(change: &Change) -> bool {
    change.file == CABLES
        && matches!(&change.what, ChangeKind::Lines { rows, .. } if !rows.is_empty())
}

/// Whether the pods of the affected hosts may have to stop.
pub(super) fn stops_pods(change: &Change) -> bool {
    matches!(change.impact, Impact::Drain | Impact::Reboot | Impact::Unknown)
}
