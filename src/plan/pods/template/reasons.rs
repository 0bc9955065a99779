//! YAML comments that explain the fields of a pod template.

use super::Template;
use super::collectives;
use crate::language::design::Addition;
use crate::plan::objects::object::Document;

impl Template<'_> {
    /// Adds comments and source locations to the pod template at the JSON pointer `template`.
    pub fn explain(&self, document: Document, template: &str) -> Document {
        let container = format!("{template}/spec/containers/0");
        let document = self.map_sources(document, &container);
        let document = self.explain_pod(document, template);
        let document = self.explain_environment(document, &container);
        let document = self.explain_resources(document, &container);
        let document = self.explain_readiness(document, &container);
        let document = self.explain_startup(document, &container);
        self.explain_memory(explain_container(document, &container), template)
    }

    /// Maps container fields to the design lines that set them.
    fn map_sources(&self, document: Document, container: &str) -> Document {
        let at = &self.workload.at;
        document
            .from(&format!("{container}/image"), at.set("image"))
            .from(&format!("{container}/resources/requests/memory"), at.set("memory"))
            .from(&format!("{container}/resources/requests/cpu"), at.set("cpu"))
    }

    fn explain_memory(&self, document: Document, template: &str) -> Document {
        if self.workload.shm.is_none() || !self.adds(Addition::WrittenDefaults) {
            return document;
        }
        let pointer = format!("{template}/spec/volumes/shm");
        document.because(&pointer, "This volume counts toward the container's memory limit.")
    }

    fn explain_pod(&self, document: Document, template: &str) -> Document {
        let document = document
            .because_if_set(
                &format!("{template}/metadata/annotations/k8s.v1.cni.cncf.io~1networks"),
                self.network_order_reason(),
            )
            .because_if_set(
                &format!("{template}/spec/runtimeClassName"),
                "Selects the GPU runtime. A pool's own RuntimeClass also adds its node \
                selector and \
                tolerations.",
            )
            .because_if_set(
                &format!("{template}/spec/hostIPC"),
                "GKE's MPS daemon is reachable only in the host's IPC namespace.",
            )
            .because_if_set(
                &format!("{template}/spec/affinity/nodeAffinity"),
                "The workload does not fit as well on the pool's other GPU models.",
            );
        let Some(seconds) = self.checkpoint_seconds() else { return document };
        document.because(
            &format!("{template}/spec/terminationGracePeriodSeconds"),
            format!("Writing a checkpoint takes at least {seconds} s. See storage/plan.md."),
        )
    }

    /// A comment that explains how interface names map to rails.
    fn network_order_reason(&self) -> &'static str {
        if self.ports().iter().any(|port| port.plane.is_some()) {
            "The interfaces are net1, net2, … in this order: first by rail, then by plane."
        } else {
            "The interfaces are net1, net2, … in this order, so rail i is net(i+1)."
        }
    }

    fn explain_environment(&self, document: Document, container: &str) -> Document {
        let document = self.explain_torchrun(document, container);
        if !self.uses_rdma() {
            return document;
        }
        collectives::reasons(self).into_iter().fold(document, |document, (variable, reason)| {
            document.because(&format!("{container}/env/{variable}"), reason)
        })
    }

    fn explain_torchrun(&self, document: Document, container: &str) -> Document {
        if self.rendezvous().is_empty() || self.sets_env("PET_NNODES") {
            return document;
        }
        document.because(
            &format!("{container}/env/PET_NNODES"),
            "torchrun reads each option from PET_<OPTION>, so the command needs no extra \
            arguments.",
        )
    }

    fn explain_resources(&self, mut document: Document, container: &str) -> Document {
        if self.millicores() > i128::from(self.workload.stated_requests().0) {
            document = document.because(
                &format!("{container}/resources/requests/cpu"),
                "Raised in proportion to the claimed devices, because Kueue does not count them \
                when it assigns nodes.",
            );
        }
        if self.workload.limits.is_some()
            || !self.pins_cpus() && !self.adds(Addition::WrittenDefaults)
        {
            return document;
        }
        document.because(
            &format!("{container}/resources"),
            if self.pins_cpus() {
                "Requests equal limits (Guaranteed QoS), so the static CPU manager assigns \
                exclusive CPUs."
            } else {
                "The pool does not pin CPUs, so there is no CPU limit. A limit would only cause \
                throttling."
            },
        )
    }

    fn explain_readiness(&self, document: Document, container: &str) -> Document {
        if !self.uses_tcp_probe() {
            return document;
        }
        document.because(
            &format!("{container}/readinessProbe"),
            "TCP probe, because no port sets `health`.",
        )
    }

    fn uses_tcp_probe(&self) -> bool {
        let ports = self.workload.ports();
        !ports.is_empty() && ports.iter().all(|port| port.health.is_none())
    }

    fn explain_startup(&self, document: Document, container: &str) -> Document {
        if self.workload.ports().is_empty() || self.pool.gpu.is_none() {
            return document;
        }
        let minutes = self.startup_checks() / 6;
        let text = if minutes == 10 { "ten".to_owned() } else { minutes.to_string() };
        document.because(
            &format!("{container}/startupProbe"),
            format!("Allows {text} minutes to load the model before the liveness probe starts."),
        )
    }
}

fn explain_container(document: Document, container: &str) -> Document {
    let document = document.because_if_set(
        &format!("{container}/lifecycle"),
        "Delays shutdown so that the pod is removed from the Service endpoints first.",
    );

    let pointer = format!("{container}/securityContext/capabilities/add");
    let added = document.value.pointer(&pointer).and_then(|list| list.as_array());
    let has =
        |name: &str| added.is_some_and(|list| list.iter().any(|capability| capability == name));

    let mut reasons = Vec::new();
    if has("IPC_LOCK") {
        reasons.push("RDMA needs IPC_LOCK to register memory with the NIC.");
    }
    if has("CHOWN") && has("SETUID") {
        reasons.push("An entrypoint can prepare its volumes as root, and then switch users.");
    }
    if reasons.is_empty() { document } else { document.because(&pointer, reasons.join("\n")) }
}
