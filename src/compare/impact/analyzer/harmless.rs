//! Recognizes the changed fields and lines that cannot affect the cluster.

use serde_json::Value;

use super::ImpactAnalyzer;
use crate::compare::differences::fields::{Field, Step};
use crate::compare::differences::objects::kind_of;
use crate::compare::differences::rail_policies;
use crate::compare::impact::{self, gitops, gpu_driver, gpu_values};
use crate::compare::reading::versions::only_version;
use crate::k8s::manifests::bundled::Object;
use crate::language::design::locked_versions::PinKey;
use crate::support::base::bundle_path::BundlePath;

impl ImpactAnalyzer<'_> {
    /// Whether a changed field can affect the cluster.
    pub(super) fn is_relevant(&self, sides: [&Object; 2], field: &Field) -> bool {
        if field.path.starts_with("spec.nodeSelector") && self.selects_same_hosts(sides) {
            return false;
        }

        // The objects of a workload already show what its kustomization does to them.
        let path = BundlePath(&sides[1].file);
        if path.is_kustomization()
            && path.workload().is_some()
            && !field.path.starts_with("resources")
        {
            return false;
        }

        !self.still_fits(&sides[1].value, field)
            && !self.names_default_class(&sides[1].value, field)
            && !is_inert(field)
            && !self.is_unused_driver_setting(sides, field)
            && !self.states_chart_default(sides[1], field)
            && !gitops::is_delivery_setting(&sides[1].file, field)
    }

    /// Whether a layer's values start to state the version that its chart has installed by default.
    fn states_chart_default(&self, values: &Object, field: &Field) -> bool {
        let (None, Some(new)) = (&field.old, &field.new) else { return false };
        if *values.file != *gpu_values::FILE {
            return false;
        }

        let Some((pin, version)) = only_version(&field.path.pointer(), new) else { return false };
        self.old.versions_with(self.before).get(&PinKey::for_cluster(pin)) == Some(version)
    }

    /// A ClusterPolicy describes a driver even if NVIDIADrivers or the hosts provide all drivers.
    /// Only the chart of a layer creates that policy from its values.
    fn is_unused_driver_setting(&self, sides: [&Object; 2], field: &Field) -> bool {
        let is_in_values = *sides[1].file == *gpu_values::FILE;
        let is_in_policy = kind_of(&sides[1].value) == "ClusterPolicy";
        if !(is_in_values || is_in_policy) || !gpu_driver::is_of_driver(field) {
            return false;
        }
        if is_in_values && !self.before.is_layer && !self.after.is_layer {
            return true;
        }

        let drivers = sides.map(|side| match is_in_values {
            true => &side.value["driver"],
            false => &side.value["spec"]["driver"],
        });
        let both = |key: &str, value: bool| drivers.iter().all(|driver| driver[key] == value);

        // The drivers of the pools also mount the host paths.
        let is_per_pool = both("useNvidiaDriverCRD", true) && both("enabled", true);
        is_per_pool && field.path.starts_with("spec.driver") || both("enabled", false)
    }

    fn selects_same_hosts(&self, sides: [&Object; 2]) -> bool {
        let old = rail_policies::selected(&sides[0].value, self.before, self.after);
        old.is_some() && old == rail_policies::selected(&sides[1].value, self.after, self.before)
    }

    /// Whether a PVC starts to name the class that the API server has already given to it.
    fn names_default_class(&self, object: &Value, field: &Field) -> bool {
        if kind_of(object) != "PersistentVolumeClaim"
            || !field.path.starts_with("spec.storageClassName")
            || field.old.is_some()
        {
            return false;
        }
        let class = self.old.default_class();
        class.is_some() && class.as_deref() == field.new.as_ref().and_then(Value::as_str)
    }

    /// Whether a changed quota leaves the queue's running workloads alone. Kueue preempts them
    /// only for another queue of the cohort.
    fn still_fits(&self, object: &Value, field: &Field) -> bool {
        let [.., Step::Element(_, resource, _), Step::Key(key)] = &field.path.0[..] else {
            return false;
        };
        if kind_of(object) != "ClusterQueue" || key != "nominalQuota" {
            return false;
        }

        let Some(queue) = object["metadata"]["name"].as_str() else { return false };
        if object["spec"]["cohortName"].is_null() && object["spec"]["cohort"].is_null() {
            return true;
        }

        let new = field.new.as_ref().and_then(impact::amount);
        new.is_some_and(|new| self.before.used(queue, resource) <= new)
    }
}

/// Whether a field only documents an object, or protects it from pruning.
pub(super) fn is_inert(field: &Field) -> bool {
    match &field.path.0[..] {
        [Step::Key(metadata), Step::Key(annotations), Step::Key(key)]
            if metadata == "metadata" && annotations == "annotations" =>
        {
            let is_protection = crate::generate::lower::artifacts::protect::ANNOTATIONS
                .iter()
                .any(|(name, _)| name == key);
            key.ends_with("/source")
                || key.ends_with("/description")
                || is_protection && field.old.is_none()
        }
        // Rook has already added its finalizer to a deployed object.
        _ if field.path.starts_with("metadata.finalizers") && field.old.is_none() => {
            let names = field.new.as_ref().and_then(Value::as_array);
            let is_rooks =
                |name: &Value| name.as_str().is_some_and(|name| name.ends_with(".ceph.rook.io"));
            names.is_some_and(|names| names.iter().all(is_rooks))
        }
        // A new name is assessed as the removal of the old object.
        [Step::Key(metadata), Step::Key(key)] if metadata == "metadata" => {
            key == "name" || key == "namespace"
        }
        // Argo CD only compares differently.
        _ if field.path.starts_with("spec.ignoreDifferences")
            || field.path.starts_with("spec.syncPolicy.syncOptions") =>
        {
            true
        }
        [.., Step::Key(list), _, Step::Key(key)] if list == "ipPools" && field.old.is_none() => {
            let is_default =
                |value| crate::plan::addons::operators::calico::is_pool_default(key, value);
            field.new.as_ref().is_some_and(is_default)
        }
        // A new listener disconnects no client, and the order of these lists has no meaning.
        [Step::Key(_), Step::Key(list), Step::Element(..)] if list == "listeners" => {
            field.old.is_none()
        }
        [.., Step::Key(list), Step::Order(_)]
            if matches!(&**list, "listeners" | "managedNodeGroups" | "addons") =>
        {
            true
        }
        // A node returns from maintenance.
        [Step::Key(spec)] if spec == "spec" => {
            field.new.is_none() && field.old == Some(serde_json::json!({ "unschedulable": true }))
        }
        [.., Step::Key(key)] => {
            key == "//" || key == "description" && field.path.starts_with("variable")
        }
        _ => false,
    }
}
