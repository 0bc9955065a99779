//! Generates `audit-policy.yaml`.

use super::super::kinds::kubeadm::{AuditRule, GroupResources, Policy};
use super::super::kinds::non_empty;
use super::super::object::Document;
use super::Files;

/// Builds the audit policy. It drops routine system requests, logs only metadata for Secrets, and
/// logs changes to GPU access in full. The first matching rule applies.
pub fn policy(files: &Files, path: &str) -> Document {
    let last = [
        AuditRule { level: "Metadata", verbs: write_verbs(), ..Default::default() },
        AuditRule { level: "None", ..Default::default() },
    ];
    let rules = ignore_rules().into_iter().chain(logging_rules()).chain(last).collect();
    files
        .document(&Policy { omit_stages: vec!["RequestReceived"], rules })
        .because(
            "",
            format!(
                "Install as {path} on each control plane host. The first matching rule applies."
            ),
        )
        .because(
            "/rules/0",
            "Do not log health checks, discovery, Leases, Events or reads by nodes.",
        )
        .because("/rules/5", "Log who accessed these objects, but never their contents.")
        .because(
            "/rules/6",
            "Log changes to quotas, RBAC and node state in full, because they control GPU access.",
        )
        .because("/rules/7", "Log interactive access to pods.")
}

fn read_verbs() -> Option<Vec<&'static str>> {
    Some(vec!["get", "list", "watch"])
}

fn write_verbs() -> Option<Vec<&'static str>> {
    Some(vec!["create", "update", "patch", "delete", "deletecollection"])
}

/// Selects resources in an API group. An empty list selects the whole group.
fn api_group(group: &'static str, resources: &[&'static str]) -> GroupResources {
    GroupResources { group, resources: non_empty(resources.to_vec()) }
}

/// Rules that drop frequent requests from system components.
fn ignore_rules() -> [AuditRule; 5] {
    let none = AuditRule { level: "None", ..Default::default() };
    let health = vec!["/healthz*", "/livez*", "/readyz*", "/version", "/openapi/*"];
    let leases = vec![api_group("coordination.k8s.io", &["leases"])];
    let events = vec![api_group("", &["events"]), api_group("events.k8s.io", &["events"])];
    let controllers =
        vec!["system:kube-scheduler", "system:kube-controller-manager", "system:apiserver"];
    [
        AuditRule { non_resource_urls: Some(health), ..none.clone() },
        AuditRule { resources: Some(leases), ..none.clone() },
        AuditRule { resources: Some(events), ..none.clone() },
        AuditRule { user_groups: Some(vec!["system:nodes"]), verbs: read_verbs(), ..none.clone() },
        AuditRule { users: Some(controllers), verbs: read_verbs(), ..none },
    ]
}

/// Rules that log security-relevant requests.
fn logging_rules() -> [AuditRule; 3] {
    let secrets = vec![
        api_group("", &["secrets", "configmaps", "serviceaccounts/token"]),
        api_group("authentication.k8s.io", &["tokenreviews"]),
        api_group("certificates.k8s.io", &["certificatesigningrequests"]),
    ];
    let sessions = ["pods/exec", "pods/attach", "pods/portforward", "pods/ephemeralcontainers"];
    [
        AuditRule { level: "Metadata", resources: Some(secrets), ..Default::default() },
        AuditRule {
            level: "RequestResponse",
            verbs: write_verbs(),
            resources: Some(gpu_access_resources()),
            ..Default::default()
        },
        AuditRule {
            level: "Request",
            resources: Some(vec![api_group("", &sessions)]),
            ..Default::default()
        },
    ]
}

fn gpu_access_resources() -> Vec<GroupResources> {
    let queues = ["clusterqueues", "localqueues", "resourceflavors", "cohorts", "topologies"];
    vec![
        api_group("kueue.x-k8s.io", &queues),
        api_group("rbac.authorization.k8s.io", &[]),
        api_group("nvidia.com", &[]),
        api_group("mellanox.com", &[]),
        api_group("sriovnetwork.openshift.io", &[]),
    ]
}
