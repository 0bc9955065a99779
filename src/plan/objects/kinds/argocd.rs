//! Argo CD API types.

use serde_json::Value;

use super::{InlinePatch, custom_resources, parts};

custom_resources! {
    "argoproj.io" / "v1alpha1" {
        NamespaceResourceScope Application { spec: ApplicationSpec }
        NamespaceResourceScope AppProject { spec: AppProjectSpec }
    }
}

parts! {
    ApplicationSpec {
        project: &'static str,
        destination: Destination,
        source: Source,
        sync_policy: SyncPolicy,
        ignore_differences: Option<Vec<Ignored>>,
    }
    AppProjectSpec {
        source_repos: Vec<&'static str>,
        destinations: Vec<Destination>,
        namespace_resource_whitelist: Vec<GroupKind>,
    }
    GroupKind { group: &'static str, kind: &'static str }
    Destination { server: &'static str, namespace: String }
    Source {
        #[serde(rename = "repoURL")]
        repository: String,
        chart: Option<String>,
        path: Option<String>,
        target_revision: String,
        helm: Option<Helm>,
        kustomize: Option<Kustomize>,
    }
    Kustomize { patches: Vec<InlinePatch> }
    Helm { release_name: String, values_object: Value }
    SyncPolicy { automated: Automated, sync_options: Vec<&'static str>, retry: Retry }
    Automated { prune: bool, self_heal: bool, allow_empty: Option<bool> }
    Retry { limit: i64, backoff: Backoff, refresh: Option<bool> }
    Backoff { duration: &'static str, factor: i64, max_duration: &'static str }
    Ignored {
        group: Option<String>,
        kind: String,
        name: Option<&'static str>,
        jq_path_expressions: Vec<&'static str>,
    }
}
