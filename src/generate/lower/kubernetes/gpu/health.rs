//! Taints a host whose GPU needs a reset. node-problem-detector sets a condition, and the Node
//! Readiness Controller turns it into a taint.
//!
//! The detector forgets its conditions when it restarts, and a failed GPU floods the kernel's log.
//! A second container therefore keeps the first fatal line in a file that only a reboot removes.

use k8s_openapi::api::core::v1::{
    Capabilities, ConfigMapVolumeSource, Container, PodSpec, ResourceRequirements, SecurityContext,
    ServiceAccount, Taint, Toleration, Volume, VolumeMount,
};
use k8s_openapi::api::rbac::v1::{ClusterRoleBinding, RoleRef, Subject};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use serde_json::json;

use super::super::Input;
use super::super::pods::{daemon_set, file_config_map};
use crate::generate::lower::kinds::readiness::{Condition, NodeReadinessRule, RuleSpec};
use crate::generate::lower::kinds::{amounts, env_from_field, strings};
use crate::generate::lower::object::Document;
use crate::language::design::Pool;
use crate::language::design::health::{CONDITION, TAINT};
use crate::plan::addons::pods::{DETECTOR_REQUESTS, KERNEL_LOG_REQUESTS};
use crate::plan::objects::kinds::containers::{host_path_volume, mount};
use crate::support::base::xid;
use crate::support::versions;

const NAME: &str = "gpu-health";
const NAMESPACE: &str = "kube-system";
const STATE: &str = "/state/xid";

pub(super) fn objects(input: &Input) -> Vec<Document> {
    let design = input.design();
    let watched = design.pools.with_ids().filter(|(id, _)| design.watches_gpus(*id));
    let of_pools = Vec::from_iter(watched.flat_map(|(_, pool)| of_pool(input, pool)));
    if of_pools.is_empty() {
        return Vec::new();
    }

    let origin = (&design.cluster.at, "extras");
    let configuration = file_config_map("monitor.json", format!("{:#}\n", monitor()));
    let mut all = vec![
        input.maker.namespaced(origin, NAMESPACE, NAME, ServiceAccount::default()),
        input.maker.cluster(origin, NAME, binding()),
        input.maker.namespaced(origin, NAMESPACE, NAME, configuration),
    ];
    all.extend(of_pools);
    all
}

/// Kubernetes has a role for the detector.
fn binding() -> ClusterRoleBinding {
    let account = Subject {
        kind: "ServiceAccount".into(),
        name: NAME.into(),
        namespace: Some(NAMESPACE.into()),
        ..Default::default()
    };
    let role_ref = RoleRef {
        api_group: Some("rbac.authorization.k8s.io".into()),
        kind: "ClusterRole".into(),
        name: "system:node-problem-detector".into(),
    };
    ClusterRoleBinding { role_ref, subjects: Some(vec![account]), ..Default::default() }
}

/// The detector limits `lookback` to the boot. A log monitor never reports `Unknown`.
fn monitor() -> serde_json::Value {
    json!({
        "plugin": "filelog", "logPath": STATE, "lookback": "87600h", "bufferSize": 1,
        "source": NAME,
        "pluginConfig": {
            "timestamp": r"^\S+", "timestampFormat": "2006-01-02T15:04:05,000000-07:00",
            "message": "NVRM: .*",
        },
        "conditions": [{
            "type": CONDITION, "reason": "NoFatalXid",
            "message": "No GPU has needed a reset since the boot.",
        }],
        "rules": [{
            "type": "permanent", "condition": CONDITION, "reason": "FatalXid",
            "pattern": "NVRM: Xid .*",
        }],
    })
}

fn of_pool(input: &Input, pool: &Pool) -> [Document; 2] {
    let (name, origin) = (format!("{NAME}-{}", pool.name), (&pool.at, "gpu"));
    let detectors = daemon_set("app.kubernetes.io/name", &name, pod(input, pool));

    let spec = RuleSpec {
        conditions: vec![Condition {
            r#type: CONDITION,
            required_status: "False",
            default_status: "False",
        }],
        enforcement_mode: "continuous",
        node_selector: LabelSelector {
            match_labels: Some(input.selector(pool)),
            ..Default::default()
        },
        taint: Taint { key: TAINT.into(), effect: "NoSchedule".into(), ..Default::default() },
    };
    let rule = NodeReadinessRule { spec, ..Default::default() };

    [
        input.maker.namespaced(origin, NAMESPACE, &name, detectors).because(
            "/spec/template/spec/volumes",
            "The file is in memory, so only a reboot clears the fault.",
        ),
        input.maker.cluster(origin, &name, rule).because(
            "/spec/conditions",
            "With `defaultStatus`, a node without a working detector gets no taint.",
        ),
    ]
}

fn pod(input: &Input, pool: &Pool) -> PodSpec {
    // The kubelet of Talos sees the host's /run only as /var/run.
    let state = host_path_volume("state", "/var/run/aic-gpu-xid", Some("FileOrCreate"));
    let source = ConfigMapVolumeSource { name: NAME.into(), ..Default::default() };
    let config = Volume { name: "config".into(), config_map: Some(source), ..Default::default() };

    PodSpec {
        containers: vec![kernel_log(), detector()],
        volumes: Some(vec![state, config]),
        service_account_name: Some(NAME.into()),
        priority_class_name: Some("system-node-critical".into()),
        // The shell ignores SIGTERM.
        termination_grace_period_seconds: Some(1),
        node_selector: Some(input.selector(pool)),
        tolerations: Some(vec![Toleration {
            operator: Some("Exists".into()),
            ..Default::default()
        }]),
        ..Default::default()
    }
}

/// Only a privileged container can open `/dev/kmsg`.
fn kernel_log() -> Container {
    let script = format!(
        "dmesg --follow --time-format iso | {{ grep -m 1 -E '^[^ ]+ NVRM: Xid [(][^)]*[)]: {}' \
        >>{STATE} && exec sleep infinity; }}",
        xid::reset_message()
    );
    let security = SecurityContext { privileged: Some(true), ..Default::default() };
    Container {
        command: Some(strings(["sh", "-c", &script])),
        volume_mounts: Some(vec![mount("state", STATE)]),
        ..container("kernel-log", KERNEL_LOG_REQUESTS, "64Mi", security)
    }
}

fn detector() -> Container {
    let security = SecurityContext {
        allow_privilege_escalation: Some(false),
        capabilities: Some(Capabilities { drop: Some(strings(["ALL"])), add: None }),
        ..Default::default()
    };
    let read_only = |name, path| VolumeMount { read_only: Some(true), ..mount(name, path) };
    Container {
        command: Some(strings([
            "/node-problem-detector",
            "--config.system-log-monitor=/config/monitor.json",
            "--port=0",
            "--prometheus-port=0",
        ])),
        env: Some(vec![env_from_field("NODE_NAME", "spec.nodeName")]),
        volume_mounts: Some(vec![read_only("state", STATE), read_only("config", "/config")]),
        ..container("detector", DETECTOR_REQUESTS, "128Mi", security)
    }
}

/// It has no CPU limit, because the detector must read its file before its first report.
fn container(
    name: &str,
    requests: [(&str, &str); 2],
    memory_limit: &str,
    security: SecurityContext,
) -> Container {
    Container {
        name: name.into(),
        image: Some(versions::PROBLEM_DETECTOR.into()),
        resources: Some(ResourceRequirements {
            requests: Some(amounts(requests)),
            limits: Some(amounts([("memory", memory_limit)])),
            claims: None,
        }),
        security_context: Some(SecurityContext {
            read_only_root_filesystem: Some(true),
            ..security
        }),
        ..Default::default()
    }
}
