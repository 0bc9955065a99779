//! Cluster Autoscaler for EKS. Values: the chart and the AWS example in kubernetes/autoscaler.

use serde_json::{Value, json};

use super::{Operator, Wave};
use crate::plan::addons::Context;
use crate::support::versions::{self, NODE_AUTOSCALER};

/// It comes early, because later add-ons can need more nodes.
pub const OPERATOR: Operator = Operator {
    chart: &NODE_AUTOSCALER,
    wave: Wave::Certificates,
    wanted: |c| c.design.pool_for_autoscaler().map(|pool| format!("{}.nodes", pool.at.source)),
    values,
    reasons: |_| {
        &[
            ("/image/tag", "The release that is nearest to the cluster's minor version."),
            ("/rbac/serviceAccount/name", "cluster/eksctl.yaml gives this account its role."),
        ]
    },
    owns_crds: false,
    ..Operator::WITHOUT_EFFECTS
};

fn values(c: &Context) -> Value {
    let cluster = &c.design.cluster;
    json!({
        "fullnameOverride": NODE_AUTOSCALER.name,
        "autoDiscovery": { "clusterName": cluster.name.replace('_', "-") },
        "awsRegion": cluster.region,
        "image": { "tag": versions::node_autoscaler(&cluster.kubernetes) },
        "rbac": { "serviceAccount": { "name": NODE_AUTOSCALER.name } },
        "resources": { "requests": { "cpu": "100m", "memory": "600Mi" } },
    })
}
