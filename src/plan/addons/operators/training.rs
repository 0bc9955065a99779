//! Operators for training job kinds other than JobSet. The MPIJob and PyTorchJob operators have no
//! Helm chart, so they are installed from directories in their Git repositories.

use serde_json::{Value, json};

use super::{Existing, Operator, for_jobs, replicas};
use crate::plan::addons::Context;
use crate::plan::nodes::containers::{PYTORCH_INIT, guarantees_pytorch_init};
use crate::plan::nodes::resources::format_bytes;
use crate::support::versions;

/// Kubeflow Trainer. It depends on JobSet, which is installed as a separate release.
pub const TRAINER: Operator = Operator {
    chart: &versions::TRAINER,
    wanted: |c| for_jobs(c, &versions::TRAINER),
    values: |c| json!({ "jobset": { "install": false }, "manager": { "replicas": replicas(c) } }),
    existing: Some((Existing::Kubeflow, "trainjobs.trainer.kubeflow.org")),
    generated_secrets: &["kubeflow-trainer-webhook-cert"],
    ..Operator::WITHOUT_EFFECTS
};
pub const MPI: Operator = Operator {
    chart: &versions::MPI_OPERATOR,
    wanted: |c| for_jobs(c, &versions::MPI_OPERATOR),
    values: |_| Value::Null,
    existing: Some((Existing::Kubeflow, "mpijobs.kubeflow.org")),
    ..Operator::WITHOUT_EFFECTS
};
pub const PYTORCH: Operator = Operator {
    chart: &versions::TRAINING_OPERATOR,
    wanted: |c| for_jobs(c, &versions::TRAINING_OPERATOR),
    existing: Some((Existing::Kubeflow, "pytorchjobs.kubeflow.org")),
    generated_secrets: &["training-operator-webhook-cert"],
    values: pytorch_values,
    ..MPI
};
pub const RAY: Operator = Operator {
    chart: &versions::KUBERAY,
    wanted: |c| for_jobs(c, &versions::KUBERAY),
    values: ray_values,
    existing: Some((Existing::Ray, "rayjobs.ray.io")),
    ..Operator::WITHOUT_EFFECTS
};

/// The operator has no chart, so the installers turn this value into a patch.
fn pytorch_values(c: &Context) -> Value {
    if !guarantees_pytorch_init(c.design) {
        return Value::Null;
    }

    let (millicores, bytes) = PYTORCH_INIT;
    let limits = json!({ "cpu": format!("{millicores}m"), "memory": format_bytes(bytes) });
    let script = "for try in $(seq {{.MaxTries}}); do nslookup {{.MasterAddr}} && exit; sleep 2; \
        done; exit 1";
    json!({ "initContainer": {
        "name": "init-pytorch", "image": "{{.InitContainerImage}}",
        "imagePullPolicy": "IfNotPresent",
        "command": ["sh", "-c", script], "resources": { "requests": limits, "limits": limits },
    }})
}

fn ray_values(c: &Context) -> Value {
    let mut values = json!({ "leaderElectionEnabled": true, "replicas": replicas(c) });

    let domain = c.design.cluster.service_domain();
    if domain != "cluster.local" {
        values["env"] = json!([{ "name": "CLUSTER_DOMAIN", "value": domain }]);
    }
    values
}
