//! LeaderWorkerSet: runs multi-node services.

use serde_json::{Value, json};

use crate::plan::objects::kinds::openshift::{LeaderWorkerSetOperator, Managed};
use crate::plan::objects::object::{Document, ObjectBuilder};

use super::{Catalogued, Existing, Operator, Wave, for_jobs, replicas};
use crate::plan::addons::Context;
use crate::support::versions::{self, packages};

/// The LeaderWorkerSet release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::LWS,
    wave: Wave::Jobs,
    wanted: |c| for_jobs(c, &versions::LWS),
    values,
    reasons: |_| {
        &[("/image/manager/tag", "Pin the image, because the chart defaults to a mutable tag.")]
    },
    catalogued: Some(Catalogued { package: &packages::LWS, operands }),
    existing: Some((Existing::Lws, "leaderworkersets.leaderworkerset.x-k8s.io")),
    late_in_catalog: "LeaderWorkerSet",
    generated_secrets: &["lws-webhook-server-cert"],
    ..Operator::WITHOUT_EFFECTS
};

fn values(c: &Context) -> Value {
    json!({
        "replicaCount": replicas(c), "enablePrometheus": false, "enableCertManager": false,
        "image": {
            "manager": {
                "repository": versions::LWS_IMAGE.0, "tag": versions::LWS_IMAGE.1,
                "pullPolicy": "IfNotPresent"
            }
        },
    })
}

/// The object that enables the OpenShift LeaderWorkerSet operator.
fn operands(c: &Context, builder: &ObjectBuilder) -> Vec<Document> {
    vec![builder.cluster(
        &c.design.cluster.at,
        "cluster",
        LeaderWorkerSetOperator {
            spec: Managed { management_state: "Managed" },
            ..Default::default()
        },
    )]
}
