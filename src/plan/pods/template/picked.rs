//! Labels, variables and the sidecar for pods that an endpoint picker routes to.

use k8s_openapi::api::core::v1::{Container, EnvVar, ResourceRequirements};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::Template;
use super::container::http_probe;
use crate::language::design::{BEHIND_SIDECAR, ServedPort};
use crate::plan::flows::member_label;
use crate::plan::nodes::{SIDECAR_MEMORY, SIDECAR_MILLICORES, resources::format_bytes};
use crate::plan::objects::kinds::containers::unprivileged;
use crate::plan::objects::kinds::env_from_field;
use crate::plan::objects::kinds::{StringMap, amounts, env_var, int, string_map};
use crate::support::versions;

impl Template<'_> {
    /// The port that the endpoint picker routes to, and the llm-d role of these pods.
    fn picker_role(&self) -> Option<(&ServedPort, &'static str)> {
        let port = self.declared.picked_port()?;
        match self.declared.prefill_and_decode() {
            Some([prefill, _]) if prefill == self.workload.name => Some((port, "prefill")),
            Some([_, decode]) if decode == self.workload.name => Some((port, "decode")),
            _ => self.workload.picked_port().map(|port| (port, "both")),
        }
    }

    /// The labels that the endpoint picker uses to find the pods.
    pub(super) fn picker_labels(&self) -> StringMap {
        self.picker_role().map_or_else(StringMap::new, |(_, role)| {
            let mut labels = string_map([
                (member_label(self.cluster.design), self.declared.name.as_str()),
                ("llm-d.ai/role".into(), role),
            ]);
            // The picker reads vLLM's metrics by default.
            if self.declared.engine() == Some(crate::language::design::Engine::Sglang) {
                labels.insert("llm-d.ai/engine-type".into(), "sglang".into());
            }
            labels
        })
    }

    /// Sets the server's listening port and its address for KV cache transfers. By default, vLLM
    /// advertises the loopback address.
    pub(super) fn picker_env(&self) -> Vec<EnvVar> {
        let Some((port, role)) = self.picker_role() else { return Vec::new() };
        let port = if role == "decode" { BEHIND_SIDECAR } else { port.number };
        let cache =
            (role != "both").then(|| env_from_field("VLLM_NIXL_SIDE_CHANNEL_HOST", "status.podIP"));
        [env_var("AIC_PORT", port.to_string())].into_iter().chain(cache).collect()
    }

    /// Whether the pods serve requests.
    pub(super) fn serves(&self) -> bool {
        !self.workload.ports().is_empty() || self.picker_role().is_some()
    }

    /// The routing sidecar of a decode pod. It first sends each request to the selected prefill
    /// replica, which fills the KV cache.
    pub(super) fn sidecar(&self) -> Option<Container> {
        let (port, _) = self.picker_role().filter(|(_, role)| *role == "decode")?;
        // Equal requests and limits keep the pod's CPUs pinned.
        let size = Some(amounts([
            ("cpu", &*format!("{SIDECAR_MILLICORES}m")),
            ("memory", &format_bytes(SIDECAR_MEMORY)),
        ]));
        let health = port.health.clone().unwrap_or_else(|| "/health".into());
        Some(Container {
            args: Some(vec![
                format!("--port={}", port.number),
                format!("--model-server-port={BEHIND_SIDECAR}"),
                "--kv-connector=nixlv2".into(),
                "--secure-proxy=false".into(),
            ]),
            ports: Some(vec![super::container::container_port(&port.name, int(port.number))]),
            restart_policy: Some("Always".into()),
            readiness_probe: Some(http_probe(health, IntOrString::Int(int(BEHIND_SIDECAR)))),
            resources: Some(ResourceRequirements {
                requests: size.clone(),
                limits: size,
                claims: None,
            }),
            ..unprivileged("routing", versions::DECODE_SIDECAR)
        })
    }
}
