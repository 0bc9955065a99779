//! Generates `install/replicas.sh`, which passes `spec.replicas` to and from autoscalers.

use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::language::design::Autoscaler;
use crate::plan::objects::owners::REPLICAS;

pub(crate) const PATH: &str = "install/replicas.sh";

/// Writes the script if the design has a model server that it concerns.
pub(super) fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    let cluster = &c.design.cluster;
    let autoscaler = match cluster.autoscaler {
        Autoscaler::Hpa => "HorizontalPodAutoscaler",
        Autoscaler::Keda => "ScaledObject",
    };

    let mut calls = String::new();
    for (id, workload) in c.design.workloads.with_ids() {
        if workload.inference().is_none() {
            continue;
        }

        for (part, shape) in workload.parts().iter().zip(&c.nodes.pods[id]) {
            let (api, kind) = (shape.controller.api_version(), shape.controller.kind());
            if !REPLICAS.kinds.contains(&kind) {
                continue;
            }

            let object = format!("{api} {kind} {} {}", part.namespace, part.name);
            let is_scaled = !part.autoscale().is_empty();
            if is_scaled {
                let _ = writeln!(calls, "hand_over {object}");
            }

            // A GitOps controller deletes an old autoscaler and takes the field back by itself.
            if !cluster.gitops.controlled() {
                let kept = if is_scaled { autoscaler } else { "none" };
                let _ = writeln!(calls, "keep_autoscaler {object} {kept}");
            }
        }
    }

    // Most layers have no autoscaler, and their script takes the number back with each apply.
    let has_autoscaler = c
        .design
        .workloads
        .iter()
        .any(|workload| workload.parts().iter().any(|part| !part.autoscale().is_empty()));
    if !calls.is_empty() && (has_autoscaler || !cluster.is_layer) {
        artifacts.text(PATH, format!("{}\n{calls}", include_str!("replicas.sh")));
    }
}
