use std::sync::Arc;

use crate::k8s::manifests::Object;
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::yaml::Node;
use crate::language::design::GpuVendor;
use crate::language::design::{Host, HostId, Pool};
use crate::plan::nodes::admission::{Refusal, certainly_selects, refusal};
use crate::plan::nodes::pool_label;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, control_plane};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1606",
    severity: Severity::Error,
    summary: "GPU DaemonSet skips GPU nodes or runs on nodes without GPUs",
    check: Plain(check),
    in_design: Unwritable("daemon_set"),
    opposite: Yes,
    explains: &[&control_plane::services_on_gpus::RULE],
    ..rule!("daemonset-placement")
};

fn check(cx: &Context, report: &mut Report) {
    for object in cx.objects().filter(|object| object.is(kinds::DAEMON_SET)) {
        if let Some(spec) = object.root.at(&["spec", "template", "spec"])
            && needs_gpu(spec)
        {
            let daemon = Daemon { cx, object, spec };
            report.extend(daemon.check());
        }
    }
}

/// Whether a DaemonSet needs a GPU driver, based on its RuntimeClass, environment or image.
fn needs_gpu(spec: &Node) -> bool {
    spec.text_at(&["runtimeClassName"]).is_some_and(|class| class.starts_with("nvidia"))
        || spec.list(&["containers"]).iter().any(sees_gpus)
}

fn sees_gpus(container: &Arc<Node>) -> bool {
    let image = container.text_at(&["image"]).unwrap_or("");
    let mut variables = container.list(&["env"]).iter();
    variables.any(|variable| variable.text_at(&["name"]) == Some("NVIDIA_VISIBLE_DEVICES"))
        || ["dcgm", "nvidia-smi", "rocm/device-metrics", "rocm/k8s-device", "habana"]
            .iter()
            .any(|name| image.contains(name))
}

/// A DaemonSet that needs a GPU driver.
struct Daemon<'a> {
    cx: &'a Context<'a>,
    object: &'a Object,
    spec: &'a Node,
}

impl Daemon<'_> {
    /// The nodes in GPU pools if `gpu` is true, otherwise the nodes in the other pools.
    fn hosts(&self, gpu: bool) -> impl Iterator<Item = HostId> {
        let cx = self.cx;
        cx.design.hosts.ids().into_iter().filter(move |host| {
            let pool = cx.nodes.pool_of_host[*host];
            pool.is_some_and(|pool| cx.design.pools[pool].gpu.is_some() == gpu)
        })
    }

    fn refusal(&self, host: HostId) -> Option<Refusal> {
        refusal(self.cx.design, self.cx.nodes, self.spec, host, false)
    }

    fn span_of(&self, field: &str) -> Span {
        self.spec.get(field).map_or(self.spec.span, |node| node.span)
    }

    fn check(&self) -> Option<Diagnostic> {
        self.check_tolerations().or_else(|| self.check_non_gpu_hosts())
    }

    /// A DaemonSet without a matching toleration silently skips tainted GPU nodes.
    fn check_tolerations(&self) -> Option<Diagnostic> {
        let (host, taint) = self.hosts(true).find_map(|host| match self.refusal(host) {
            Some(Refusal::Taint(taint)) => Some((host, taint)),
            _ => None,
        })?;
        Some(self.missing_toleration(self.cx.host(host), &taint))
    }

    fn missing_toleration(&self, host: &Host, taint: &str) -> Diagnostic {
        let daemon = &self.object.name;
        RULE.diagnostic(format!(
            "DaemonSet `{daemon}` needs GPUs but cannot run on GPU node `{}`",
            host.name
        ))
        .at(self.span_of("tolerations"), format!("does not tolerate `{taint}`"))
        .why("the DaemonSet skips tainted nodes without an event")
        .help(if self.spec.has("tolerations") {
            format!("add `{{ {} }}` to `tolerations`", toleration(taint))
        } else {
            format!("add `tolerations: [{{ {} }}]`", toleration(taint))
        })
    }

    fn check_non_gpu_hosts(&self) -> Option<Diagnostic> {
        let is_selected = |host| certainly_selects(self.cx.design, self.cx.nodes, self.spec, host);
        let host =
            self.hosts(false).find(|host| self.refusal(*host).is_none() && is_selected(*host))?;
        Some(self.on_non_gpu_host(self.cx.host(host)))
    }

    fn on_non_gpu_host(&self, host: &Host) -> Diagnostic {
        let (daemon, host) = (&self.object.name, &host.name);
        let label = match self.pool_of_other_vendor() {
            Some(pool) => format!("{}: {}", pool_label(self.cx.design, pool), pool.name),
            None => "nvidia.com/gpu.present: \"true\"".to_owned(),
        };

        RULE.diagnostic(format!(
            "DaemonSet `{daemon}` needs GPUs but also runs on node `{host}`, which has none"
        ))
        .at(self.span_of("nodeSelector"), "also matches nodes without GPUs")
        .why("the container finds no GPU driver, so the pod enters CrashLoopBackOff")
        .help(if self.spec.has("nodeSelector") {
            format!("add `{label}` to `nodeSelector`")
        } else {
            format!("add `nodeSelector: {{ {label} }}`")
        })
    }

    /// A pool for an AMD or Intel image. Its nodes do not have the NVIDIA labels.
    fn pool_of_other_vendor(&self) -> Option<&Pool> {
        let vendor =
            self.spec.all("containers.*.image").find_map(|image| match image.as_str() {
                name if name.contains("rocm/") => Some(GpuVendor::Amd),
                name if name.contains("habana") => Some(GpuVendor::Intel),
                _ => None,
            })?;

        let design = self.cx.design;
        design.pools.iter().find(|pool| design.gpu_vendor(pool) == Some(vendor))
    }
}

/// Formats the toleration for a taint given as `key=value:effect`.
fn toleration(taint: &str) -> String {
    let (key, effect) = taint.split_once(':').unwrap_or((taint, ""));
    let key = key.split('=').next().unwrap_or(key);
    format!("key: {key}, operator: Exists, effect: {effect}")
}
