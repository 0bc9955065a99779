//! JobSet: runs multi-pod training jobs.

use serde_json::{Value, json};

use crate::plan::objects::kinds::openshift::{JobSetOperator, Managed};
use crate::plan::objects::object::{Document, ObjectBuilder};

use super::{Catalogued, Existing, Operator, Wave, for_jobs, replicas};
use crate::plan::addons::Context;
use crate::support::versions::{self, packages};

/// The JobSet release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::JOBSET,
    wave: Wave::Jobs,
    // Kubeflow Trainer also creates JobSets.
    wanted: |c| for_jobs(c, &versions::JOBSET),
    values,
    reasons: |_| &[("/image", "Pin the image, because the chart defaults to a staging tag.")],
    catalogued: Some(Catalogued { package: &packages::JOBSET, operands }),
    existing: Some((Existing::Jobset, "jobsets.jobset.x-k8s.io")),
    late_in_catalog: "JobSet",
    generated_secrets: &["jobset-webhook-server-cert"],
    ..Operator::WITHOUT_EFFECTS
};

fn values(c: &Context) -> Value {
    json!({
        "image": {
            "repository": versions::JOBSET_IMAGE.0, "tag": versions::JOBSET_IMAGE.1,
            "pullPolicy": "IfNotPresent"
        },
        "controller": {
            "replicas": replicas(c), "leaderElection": { "enable": true },
            "podDisruptionBudget": { "enabled": replicas(c) > 1, "minAvailable": 1 }
        },
        "certManager": { "enable": false }, "prometheus": { "enable": false },
    })
}

/// The object that enables the OpenShift JobSet operator.
fn operands(c: &Context, builder: &ObjectBuilder) -> Vec<Document> {
    vec![builder.cluster(
        &c.design.cluster.at,
        "cluster",
        JobSetOperator { spec: Managed { management_state: "Managed" }, ..Default::default() },
    )]
}
