//! Matches node selectors and node affinities, for the nodes of designs and of dumps.

use std::sync::Arc;

use crate::k8s::manifests::selectors::matches_expression;
use crate::k8s::manifests::yaml::Node;

pub(crate) const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

/// A dump has all labels of a node. A design leaves some of them open.
pub(crate) trait NodeFilter {
    /// `None` if a provider chooses the name.
    fn name(&self) -> Option<&str>;

    fn label(&self, key: &str) -> Option<&str>;

    /// Whether an open label counts as having this value. An empty value stands for any.
    fn may_have(&self, _key: &str, _value: &str) -> bool {
        false
    }

    /// Whether a label without a known value counts as absent.
    fn may_lack(&self, _key: &str) -> bool {
        true
    }

    /// The keys and values of a `nodeSelector` that the node does not have.
    fn missing_labels<'s>(&self, selector: &'s Node) -> Vec<(&'s str, &'s str)> {
        let mut missing = Vec::new();
        for (key, value) in selector.entries() {
            let value = value.as_str();
            if self.label(key) != Some(value) && !self.may_have(key, value) {
                missing.push((key, value));
            }
        }
        missing
    }

    /// Whether the node satisfies the required node affinity of a pod, if it has one.
    fn match_affinity(&self, spec: &Node) -> bool {
        self.match_terms(spec.list(&["affinity", "nodeAffinity", REQUIRED, "nodeSelectorTerms"]))
    }

    fn match_terms(&self, terms: &[Arc<Node>]) -> bool {
        terms.is_empty()
            || terms.iter().any(|term| {
                // An empty term matches no node.
                term.all("matchExpressions.*").chain(term.all("matchFields.*")).next().is_some()
                    && term.all("matchExpressions.*").all(|expression| self.match_label(expression))
                    && term.all("matchFields.*").all(|expression| self.match_name(expression))
            })
    }

    fn match_name(&self, expression: &Node) -> bool {
        self.name().is_none() || matches_expression(expression, self.name())
    }

    fn match_label(&self, expression: &Node) -> bool {
        let key = expression.str("key");
        let known = self.label(key);
        let matches = matches_expression(expression, known);

        match expression.str("operator") {
            "In" => {
                matches
                    || expression.all("values.*").any(|value| self.may_have(key, value.as_str()))
            }
            "Exists" | "Gt" | "Lt" => matches || (known.is_none() && self.may_have(key, "")),
            "NotIn" | "DoesNotExist" => matches && (known.is_some() || self.may_lack(key)),
            _ => false,
        }
    }
}
