//! Builds a workload's container, including its environment, resources and probes.

use crate::k8s::manifests::pods::Amounts;
use crate::plan::nodes::SIDECAR_MILLICORES;
use crate::plan::nodes::pods::Part;
use std::collections::BTreeMap;

use crate::k8s::manifests::tree::Tree as _;
use crate::plan::nodes::privileges::IPC_LOCK;
use crate::plan::objects::metrics;
use crate::support::base::compact::{map_of, set_of};
use k8s_openapi::api::core::v1::{
    Capabilities, Container, ContainerPort, EnvVar, ExecAction, HTTPGetAction, Lifecycle,
    LifecycleHandler, Probe, ResourceRequirements, SeccompProfile, SecurityContext, SleepAction,
    TCPSocketAction,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::Template;
use super::transfer;
use crate::language::design::GpuVendor;
use crate::language::design::{Addition, Capability, Manager, PodBlock, VolumeId};
use crate::plan::nodes::{format_amount, resources};
use crate::plan::objects::kinds::{env_var, int, non_empty, strings};
use crate::plan::pods::controllers::training;
use crate::plan::pods::storage;
use crate::plan::simulate::{shutdown, startup};
use crate::support::base::quantity::to_f64;

pub fn hide_gpus() -> EnvVar {
    env_var("NVIDIA_VISIBLE_DEVICES", "void")
}

impl Template<'_> {
    pub(super) fn requests_gpu(&self) -> bool {
        self.grants.gpus.count > 0 || self.workload.may_request_renamed_gpus(self.pool)
    }

    /// Builds the workload's main container with the given name.
    pub fn container(&self, name: &str) -> Container {
        let w = self.workload;
        let has_local_image = w.image.starts_with("localhost/");
        let project_dir = (!w.files.is_empty()).then(|| super::data::PROJECT.into());

        Container {
            name: name.to_owned(),
            image: Some(w.image.clone()),
            command: non_empty(w.command.clone()),
            image_pull_policy: has_local_image.then(|| "IfNotPresent".into()),
            args: non_empty(w.args.clone()),
            env: non_empty(self.environment()),
            env_from: non_empty(self.env_from()),
            working_dir: w.working_dir.clone().or(project_dir),
            ports: non_empty(self.container_ports()),
            resources: Some(self.resources()),
            startup_probe: self.startup_probe(),
            readiness_probe: self.probe(5, None, 3),
            liveness_probe: self.probe(10, Some(5), 6),
            lifecycle: self.lifecycle(),
            security_context: Some(self.security())
                .filter(|context| *context != SecurityContext::default()),
            volume_mounts: non_empty(self.mounts()),
            ..Default::default()
        }
    }

    fn security(&self) -> SecurityContext {
        let (design, privileges) = (self.cluster.design, &self.grants.privileges);

        // OpenShift's `anyuid` admits no profile, and `restricted-v2` adds the default one.
        let omits_profile = design.allows_stated_privileges()
            && design.cluster.distribution.has(Capability::PodConstraints)
            && ["user", "service_account"]
                .iter()
                .any(|field| self.workload.at.set(field).is_some());

        let mut added = set_of(privileges.capabilities.iter().map(String::as_str));
        added.extend(self.uses_rdma().then_some(IPC_LOCK));

        // NFS ignores `fsGroup`, and gives a new file the group of the process.
        let is_primary = self.workload.user.is_some();
        let run_as_group = if is_primary { self.workload.group } else { None };

        if !self.adds(Addition::HardenedPods) {
            let add = non_empty(strings(added));
            return SecurityContext {
                run_as_user: privileges.user,
                run_as_group,
                capabilities: add.map(|add| Capabilities { add: Some(add), drop: None }),
                ..Default::default()
            };
        }

        SecurityContext {
            allow_privilege_escalation: Some(privileges.escalates),
            run_as_user: privileges.user,
            run_as_group,
            run_as_non_root: self.workload.user.map(|user| user != 0),
            capabilities: Some(Capabilities {
                drop: Some(strings(["ALL"])),
                add: non_empty(strings(added)),
            }),
            seccomp_profile: (!omits_profile).then(|| SeccompProfile {
                type_: "RuntimeDefault".into(),
                localhost_profile: None,
            }),
            ..Default::default()
        }
    }

    /// Whether the pool assigns exclusive CPUs to pods.
    pub(super) fn pins_cpus(&self) -> bool {
        self.pool.cpu_manager == Manager::Static && !self.workload.can_burst()
    }

    /// A preStop hook lets the pod leave the Service's endpoints before the container stops.
    fn lifecycle(&self) -> Option<Lifecycle> {
        if !self.serves() {
            return None;
        }

        let must_finish = self.cluster.design.grace_for_responses(self.workload).is_some();
        let mut hook = LifecycleHandler::default();
        if must_finish && self.workload.aborts_responses() {
            let url = format!("http://127.0.0.1:{}/metrics", self.workload.ports().first()?.number);
            let command = ["python3", "-c", include_str!("await_responses.py"), &url];
            hook.exec = Some(ExecAction { command: Some(command.map(str::to_owned).into()) });
        } else if self.adds(Addition::Availability) {
            hook.sleep = Some(SleepAction { seconds: 10 });
        } else {
            return None;
        }
        Some(Lifecycle { pre_stop: Some(hook), ..Default::default() })
    }

    /// What the main container requests, in thousandths.
    fn requests(&self) -> Amounts {
        let asked = self.shape.requests.iter().chain(&self.shape.of_charts);
        let mut requests = map_of(asked.map(|(name, amount)| (name.clone(), amount * 1000)));
        requests.insert("cpu".into(), self.millicores());
        requests
    }

    fn limits(&self) -> Amounts {
        let (workload, mut limits) = (self.workload, self.requests());
        limits.insert("memory".into(), workload.memory_limit().whole() * 1000);
        if !self.adds(Addition::DiskLimits) && workload.at.set("ephemeral").is_none() {
            limits.remove("ephemeral-storage");
        }

        // A claim can raise the request. Without pinned CPUs, a limit would only cause throttling.
        if let Some(limit) = workload.limits.as_ref().and_then(|limits| limits.cpu) {
            limits.insert("cpu".into(), self.millicores().max(limit.into()));
        } else if !self.pins_cpus() {
            limits.remove("cpu");
        }
        limits
    }

    fn resources(&self) -> ResourceRequirements {
        let mut requests = self.quantities(&self.requests());

        // Kubernetes copies the limit of a device to its request.
        if !self.adds(Addition::WrittenDefaults) {
            requests.retain(|name, _| !name.contains('/'));
        }
        ResourceRequirements {
            requests: Some(requests),
            limits: Some(self.quantities(&self.limits())),
            claims: non_empty(self.devices().claims.of_container()),
        }
    }

    /// Leaves out the devices that the pod gets through DRA claims.
    fn quantities(&self, amounts: &Amounts) -> BTreeMap<String, Quantity> {
        let mut all = BTreeMap::new();
        for (name, thousandths) in amounts {
            let text = match thousandths % 1000 {
                _ if resources::by_claim(self.cluster.design, self.pool, name) => continue,
                0 => format_amount(name, thousandths / 1000),
                _ => format!("{thousandths}m"),
            };
            all.insert(name.clone(), Quantity(text));
        }
        all
    }

    /// The CPU request of the main container.
    pub(super) fn millicores(&self) -> i128 {
        let part = Part { declared: self.declared, part: self.workload };
        let routing = if part.has_router() { SIDECAR_MILLICORES } else { 0 };
        resources::amount(&self.shape.requests, "cpu") * 1000 + self.shape.thousandths - routing
    }

    /// The environment variables that let the pods of a gang find each other.
    pub(super) fn rendezvous(&self) -> Vec<EnvVar> {
        self.workload
            .training()
            .map_or_else(Vec::new, |training| training::rendezvous(self, training.form))
    }

    fn container_ports(&self) -> Vec<ContainerPort> {
        let declared = self.workload.ports().iter().map(|p| container_port(&p.name, int(p.number)));
        let has_rendezvous = !self.rendezvous().is_empty();

        // A PodMonitor selects only the ports that a pod declares.
        let lacks_metrics = self.workload.ports().is_empty() && metrics::is_scraped(self.workload);
        declared
            .chain(lacks_metrics.then(|| container_port("metrics", int(metrics::SERVER_PORT))))
            .chain(has_rendezvous.then(|| container_port("rendezvous", training::RENDEZVOUS_PORT)))
            .collect()
    }

    fn environment(&self) -> Vec<EnvVar> {
        let mut env = self.variables_of_blocks();
        let mut derived = self.derived_env();
        derived.retain(|variable| env.iter().all(|other| other.name != variable.name));
        env.extend(derived);

        // Variables set in the design override derived variables.
        let literal = self.workload.env.iter().map(|(name, value)| env_var(name, value));
        for variable in self.referenced_env().into_iter().chain(literal) {
            env.retain(|other| other.name != variable.name);
            env.push(variable);
        }
        env
    }

    /// Kubernetes expands `$(NAME)` only from earlier variables. These entries keep a place at the
    /// start for the variables of a `pod` block to which `env` refers.
    fn variables_of_blocks(&self) -> Vec<EnvVar> {
        let mut names = Vec::new();
        for block in self.workload.pod_blocks() {
            for variable in block.value[PodBlock::MAIN_CONTAINER]["env"].items() {
                let name = variable.string_of("name");
                let reference = format!("$({name})");
                let is_used = self.workload.env.iter().any(|(_, value)| value.contains(&reference));
                if is_used && !names.contains(&name) {
                    names.push(name);
                }
            }
        }
        names.into_iter().map(|name| env_var(name, "")).collect()
    }

    /// Whether a container without a GPU request would see the GPUs of its node. CUDA images set
    /// `NVIDIA_VISIBLE_DEVICES` to `all`.
    pub fn exposes_gpus(&self) -> bool {
        self.pool.gpu.is_some()
            && self.cluster.design.gpu_vendor(self.pool) == Some(GpuVendor::Nvidia)
    }

    /// The environment variables that aic derives from other settings.
    fn derived_env(&self) -> Vec<EnvVar> {
        let mut env = self.rendezvous();
        if !self.requests_gpu() && self.exposes_gpus() {
            env.push(hide_gpus());
        }
        env.extend(self.parallelism_env());
        env.extend(self.checkpoint_env());
        env.extend(self.shutdown_env());
        env.extend(self.cufile_env());
        env.extend(self.devices().env.iter().cloned());
        env.extend(transfer::environment(self));
        env.extend(self.picker_env());
        env.extend(crate::plan::objects::proxy::pod_env(self.cluster.design, self.declared));
        env
    }

    fn shutdown_env(&self) -> Option<EnvVar> {
        let c = self.cluster;
        let seconds = shutdown::torchrun_timeout(c.design, c.topology, self.declared)?;
        Some(env_var(shutdown::TORCHRUN_TIMEOUT, seconds.to_string()))
    }

    /// The path of the cuFile configuration.
    fn cufile_env(&self) -> Option<EnvVar> {
        let file = format!("{}/cufile.json", storage::DIRECT_FOLDER);
        self.uses_gds().then(|| env_var("CUFILE_ENV_PATH_JSON", file))
    }

    /// The degree of each type of parallelism.
    fn parallelism_env(&self) -> Vec<EnvVar> {
        let Some(p) = self.workload.parallel() else { return Vec::new() };
        let degrees = [
            ("TENSOR", p.tensor),
            ("PIPELINE", p.pipeline),
            ("DATA", p.data),
            ("CONTEXT", p.context),
            ("EXPERT", p.expert),
        ];
        degrees
            .into_iter()
            .filter(|(_, n)| *n > 1)
            .map(|(name, n)| env_var(&format!("AIC_{name}_PARALLEL"), n.to_string()))
            .collect()
    }

    /// The checkpoint directory, interval and retention count.
    fn checkpoint_env(&self) -> Vec<EnvVar> {
        let Some(c) = self.workload.checkpoint() else { return Vec::new() };
        let seconds = to_f64(c.every.value).round().to_string();
        let rest = [
            env_var("AIC_CHECKPOINT_SECONDS", seconds),
            env_var("AIC_CHECKPOINT_KEEP", c.keep.to_string()),
        ];
        self.checkpoint_folder(c.volume).into_iter().chain(rest).collect()
    }

    fn checkpoint_folder(&self, volume: VolumeId) -> Option<EnvVar> {
        let mount = self.workload.mounts.iter().find(|mount| mount.volume == volume)?;
        let is_shared = self.declared.replicas > 1;
        let directory = if is_shared {
            format!("{}/{}", mount.path.trim_end_matches('/'), self.workload.name)
        } else {
            mount.path.clone()
        };
        Some(env_var("AIC_CHECKPOINT_DIR", directory))
    }

    /// A health probe. `period` and `timeout` are in seconds.
    fn probe(&self, period: i32, timeout: Option<i32>, failures: i32) -> Option<Probe> {
        Some(Probe {
            period_seconds: Some(period),
            // A busy model server takes longer than the default of one second.
            timeout_seconds: timeout.or(self.workload.inference().map(|_| 5)),
            failure_threshold: Some(failures),
            ..self.health()?
        })
    }

    fn startup_probe(&self) -> Option<Probe> {
        self.probe(10, None, self.startup_checks())
    }

    /// An HTTP probe for the `health` path, or a TCP probe if no port sets `health`.
    fn health(&self) -> Option<Probe> {
        let ports = self.workload.ports();
        let port = ports.iter().find(|p| p.health.is_some()).or(ports.first())?;
        let target = IntOrString::String(port.name.clone());
        Some(match port.health.clone() {
            Some(path) => http_probe(path, target),
            None => tcp_probe(target),
        })
    }

    /// The failure threshold of the startup probe, which runs every ten seconds.
    pub(in super::super) fn startup_checks(&self) -> i32 {
        let c = self.cluster;
        int(startup::seconds(c.design, c.topology, self.declared, self.shape.count)
            .saturating_add(9)
            / 10)
    }
}

pub(super) fn container_port(name: &str, number: i32) -> ContainerPort {
    ContainerPort { name: Some(name.to_owned()), container_port: number, ..Default::default() }
}

pub(super) fn http_probe(path: String, port: IntOrString) -> Probe {
    let get = HTTPGetAction { path: Some(path), port, ..Default::default() };
    Probe { http_get: Some(get), ..Default::default() }
}

fn tcp_probe(port: IntOrString) -> Probe {
    let socket = TCPSocketAction { port, host: None };
    Probe { tcp_socket: Some(socket), ..Default::default() }
}
