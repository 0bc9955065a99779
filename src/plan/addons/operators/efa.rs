//! The AWS Elastic Fabric Adapter device plugin. Values: stable/aws-efa-k8s-device-plugin in
//! aws/eks-charts.

use serde_json::{Value, json};

use super::{Existing, Operator, Wave, all_tolerations, for_rdma};
use crate::language::design::Rdma;
use crate::plan::addons::Context;
use crate::support::versions;

/// The EFA device plugin release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::EFA_PLUGIN,
    wave: Wave::Hardware,
    wanted: |c| for_rdma(c, |mode| mode == Rdma::Efa),
    values,
    reasons: |_| &[("/tolerations", "The plugin must run on the tainted GPU nodes.")],
    existing: Some((Existing::NetworkOperator, "")),
    owns_crds: false,
    ..Operator::changing(super::on_hosts::agents)
};

fn values(c: &Context) -> Value {
    json!({ "tolerations": all_tolerations(c) })
}
