//! Reads a HorizontalPodAutoscaler and KEDA's ScaledObject alike.

use super::kinds::{self, GroupKind};
use super::tree::Tree;

pub(crate) const KINDS: [GroupKind; 2] = [kinds::HORIZONTAL_POD_AUTOSCALER, kinds::SCALED_OBJECT];

/// Source: kedacore/keda, `defaultHPAMaxReplicas` in apis/keda/v1alpha1/scaledobject_types.go.
const KEDA_MAXIMUM: i64 = 100;

pub(crate) struct Autoscaler<'a, T> {
    pub spec: &'a T,
    is_keda: bool,
}

impl<'a, T: Tree> Autoscaler<'a, T> {
    /// `None` for an object of another kind.
    pub fn read(object: &'a T) -> Option<Self> {
        let is_keda = match object.string_of("kind") {
            "HorizontalPodAutoscaler" => false,
            "ScaledObject" => true,
            _ => return None,
        };
        Some(Self { spec: object.field("spec")?, is_keda })
    }

    /// Only KEDA has a default.
    pub fn target_kind(&self) -> &'a str {
        self.spec.find("scaleTargetRef.kind").pop().map_or("Deployment", Tree::string)
    }

    /// The target is in the autoscaler's namespace.
    pub fn target_name(&self) -> &'a str {
        self.spec.find("scaleTargetRef.name").pop().map_or("", Tree::string)
    }

    pub fn scales(&self, kind: &str, name: &str) -> bool {
        self.target_kind() == kind && self.target_name() == name
    }

    /// `None` if the value is a placeholder.
    pub fn minimum(&self) -> Option<i64> {
        let (field, default) =
            if self.is_keda { ("minReplicaCount", 0) } else { ("minReplicas", 1) };
        self.spec.field(field).map_or(Some(default), number)
    }

    pub fn stated_maximum(&self) -> Option<&'a T> {
        self.spec.field(if self.is_keda { "maxReplicaCount" } else { "maxReplicas" })
    }

    /// `None` if the value is a placeholder, or if an HPA lacks it.
    pub fn maximum(&self) -> Option<i64> {
        self.stated_maximum().map_or(self.is_keda.then_some(KEDA_MAXIMUM), number)
    }
}

fn number(value: &impl Tree) -> Option<i64> {
    value.scalar().parse().ok()
}
