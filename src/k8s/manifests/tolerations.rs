//! Decides whether a pod tolerates a taint.

use super::tree::Tree;

#[derive(Clone, Copy)]
pub(crate) struct Taint<'a> {
    pub key: &'a str,
    /// Empty if the taint has none.
    pub value: &'a str,
    pub effect: &'a str,
}

impl<'a> Taint<'a> {
    pub const fn without_value(key: &'a str, effect: &'a str) -> Self {
        Self { key, value: "", effect }
    }

    /// The first toleration in a pod's `spec` that covers the taint. Kubernetes uses no other.
    pub fn toleration_in<T: Tree>(self, spec: &T) -> Option<&T> {
        spec.field("tolerations")?.items().find(|toleration| self.is_covered_by(*toleration))
    }

    fn is_covered_by(self, toleration: &impl Tree) -> bool {
        let has_any_value = toleration.string_of("operator") == "Exists";

        // An empty key matches every key, but only with `Exists`. An empty effect always does.
        let key = toleration.string_of("key");
        let has_key = if key.is_empty() { has_any_value } else { key == self.key };
        let has_effect = ["", self.effect].contains(&toleration.string_of("effect"));
        has_key && has_effect && (has_any_value || toleration.string_of("value") == self.value)
    }
}
