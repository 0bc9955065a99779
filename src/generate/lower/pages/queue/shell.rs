//! The commands with which a user gets an interactive shell on a GPU.

use serde_json::{Value, json};

use crate::generate::lower::kubernetes::Input;
use crate::generate::lower::kubernetes::admission::defaults;
use crate::generate::lower::kubernetes::gpu::user_claims::UserClaim;
use crate::language::design::{PodSecurity, PoolId, Queue, Scheduler};
use crate::plan::nodes::resources::{format_bytes, gpus};
use crate::plan::objects::kinds::tolerations;
use crate::plan::objects::yaml;
use crate::plan::pods::queues::{QUEUE_LABEL, TIME_LIMIT_LABEL};
use crate::support::versions;

/// A forgotten shell frees its GPU after this time, unless the queue's limit is shorter.
const SECONDS: i128 = 4 * 3600;

/// `None` if the queue has no GPU.
pub(super) fn section(input: &Input, queue: &Queue) -> Option<String> {
    let job = queue.pools.iter().find_map(|pool| job(input, queue, *pool))?;
    Some(format!(
        "\n## Get a shell on a GPU\n\nThis Job waits for quota like any other. Replace the image \
        with yours. If you share the namespace, also change the name.\n\n```sh\n\
        kubectl create -f - <<'END'\n{}\nEND\n\
        kubectl wait job/shell --for=jsonpath='{{.status.ready}}'=1 --timeout=1h\n\
        kubectl exec -it job/shell -- bash\nkubectl delete job shell\n```\n",
        yaml::text(&job).trim_end()
    ))
}

fn job(input: &Input, queue: &Queue, pool: PoolId) -> Option<Value> {
    let design = input.design();
    let seconds = queue.time_limit.map_or(SECONDS, |limit| limit.whole().min(SECONDS)).to_string();

    let mut metadata = json!({ "name": "shell" });
    if design.cluster.scheduler == Scheduler::Kueue {
        metadata["labels"] = json!({ QUEUE_LABEL: queue.name, TIME_LIMIT_LABEL: seconds });
    }

    let mut template = json!({ "spec": pod(input, queue, pool, &seconds)? });
    if let Some(membership) = design.scheduler().membership() {
        template["metadata"] = json!({ membership.map: { membership.key: queue.name } });
        template["spec"]["schedulerName"] = design.scheduler().name.into();
    }

    let spec = json!({ "backoffLimit": 0, "template": template });
    Some(json!({ "apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec }))
}

fn pod(input: &Input, queue: &Queue, id: PoolId, seconds: &str) -> Option<Value> {
    let design = input.design();
    let pool = &design.pools[id];
    let host = *pool.hosts.first()?;
    let gpu = gpus(design, pool, host).into_keys().next()?;
    let mut templates = UserClaim::all(design, queue).into_iter();
    let template = templates.find(|template| template.pool == id && template.claim.gpus == 1);

    // Pinned CPUs need a whole core.
    let cpus = design.hosts[host].system.threads_per_core();
    let memory = format_bytes(defaults::memory(queue));
    let resources = match &template {
        Some(template) => {
            let cpus = super::claims::least_cpus(input.compilation, template).max(cpus as u128);
            json!({ "limits": { "cpu": cpus, "memory": memory }, "claims": [{ "name": "gpu" }] })
        }
        None => json!({ "limits": { "cpu": cpus, "memory": memory, gpu: 1 } }),
    };

    let mut container = json!({
        "name": "shell", "image": versions::SHELL, "command": ["sleep", seconds],
        "resources": resources
    });
    if design.cluster.pod_security == PodSecurity::Restricted {
        container["securityContext"] = json!({
            "runAsNonRoot": true, "runAsUser": 1000, "allowPrivilegeEscalation": false,
            "capabilities": { "drop": ["ALL"] }, "seccompProfile": { "type": "RuntimeDefault" }
        });
    }

    let mut pod = json!({ "restartPolicy": "Never", "containers": [container] });
    if let Some(UserClaim { name, .. }) = template {
        pod["resourceClaims"] = json!([{ "name": "gpu", "resourceClaimTemplateName": name }]);
    }

    let placement = input.compilation.nodes.placement(design, id, Some(queue), None);
    if let Some(selector) = placement.selector {
        pod["nodeSelector"] = json!(selector);
    }
    if let Some(class) = placement.class {
        pod["runtimeClassName"] = class.into();
    }
    if let Some(taints) = placement.taints {
        pod["tolerations"] = json!(tolerations(taints));
    }
    Some(pod)
}
