//! A budget gets one verdict, whichever autoscaler keeps its pods.

use crate::common::{directory, edited, findings};

#[test]
fn a_budget_counts_the_minimum_of_each_autoscaler() {
    for (name, minimum) in [("hpa", "minReplicas"), ("keda", "minReplicaCount")] {
        let text =
            std::fs::read_to_string(format!("tests/data/budgets/budget-{name}.yaml")).unwrap();
        let lowered = edited(&text, &format!("{minimum}: 4"), &format!("{minimum}: 2"));

        for (text, is_blocking) in [(text, false), (lowered, true)] {
            let project = directory(&[("web.yaml", &text)]);
            let found = findings(project.path(), &["check", "web.yaml"]);
            assert_eq!(found.iter().any(|it| it.contains("AIC1614")), is_blocking, "{found:?}");
        }
    }
}
