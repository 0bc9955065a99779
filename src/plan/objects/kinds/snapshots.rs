//! API types for volume snapshots (kubernetes-csi/external-snapshotter) and snapshot schedules
//! (backube/snapscheduler 3.5).

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

use super::{StringMap, custom_resources, parts};

custom_resources! {
    "snapshot.storage.k8s.io" / "v1" {
        ClusterResourceScope VolumeSnapshotClass {
            driver: &'static str, deletion_policy: &'static str, parameters: Option<StringMap>
        }
    }
}

custom_resources! {
    "snapscheduler.backube" / "v1" {
        NamespaceResourceScope SnapshotSchedule { spec: SnapshotScheduleSpec }
    }
}

parts! {
    SnapshotScheduleSpec {
        schedule: String, claim_selector: LabelSelector, retention: Retention,
        snapshot_template: SnapshotTemplate
    }
    Retention { max_count: i64 }
    SnapshotTemplate { snapshot_class_name: String }
}
