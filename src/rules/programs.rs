//! The image, command and variables of each container of `Context::pods`.

use std::sync::Arc;

use super::manifest_query::ManifestPods;
pub use super::manifest_query::gpus;
use super::pods::{Pod, Source};
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::pods::requests_of;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, Pods};
use crate::language::design::GENERATED;
use crate::language::design::{Engine, Pool, Role, Workload};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::grants::{GpuKind, PodGpus};
pub use crate::plan::nodes::resources::is_gpu;
use crate::plan::nodes::resources::ports;
use crate::support::base::{Diagnostic, Report, Span};

use super::Context;

/// The name, value and source location of an environment variable.
pub type Variable<'a> = (&'a str, &'a str, Span);

/// A program and where it runs.
pub struct Program<'a> {
    /// The name for messages, which identifies a workload or a container.
    pub name: String,
    /// The pool that runs the program.
    pub pool: &'a Pool,
    /// The environment variables.
    pub env: Vec<Variable<'a>>,
    /// The image and its source location.
    pub image: (&'a str, Span),
    /// Whether the program gets the RDMA ports of its pool.
    pub rdma: bool,
    /// The number of GPUs, MIG instances or GPU shares.
    pub gpus: i128,
    pub(super) gpu_kind: GpuKind,
    /// The role, if the workload has several.
    pub(super) role: Option<&'a Role>,
    /// The number of hosts that run the program at the same time.
    pub hosts: usize,
    pub namespace: &'a str,
    pub command: Command<'a>,
    /// Whether the command replaces the entrypoint of the image.
    pub has_command: bool,
    /// Whether the pod's controller joins the command and the arguments into a line for a shell.
    is_shell_line: bool,
    /// The number of GPU pods in the gang, if known.
    pub gang: Option<i128>,
    /// Whether multiple pods in the gang run this exact command.
    pub is_repeated: bool,
    /// The container, if the program comes from a manifest.
    pub container: Option<&'a Node>,
    /// The pod group, if the program comes from a manifest.
    pub pods: Option<&'a Pods>,
    /// The workload, unless the program is in a manifest.
    pub workload: Option<&'a Workload>,
    /// The pod.
    pub shape: Option<&'a PodShape>,
}

impl<'a> Program<'a> {
    /// False for all roles but the first. They share their workload's image and variables.
    pub(super) fn is_first(&self) -> bool {
        let first = self.workload.and_then(|workload| workload.roles().first());
        self.role.zip(first).is_none_or(|(role, first)| role.name == first.name)
    }

    /// Where the design states the program's command or arguments.
    pub(super) fn command_span(&self) -> Option<Span> {
        match (self.workload, self.container) {
            (Some(workload), _) => Some(match self.role.filter(|role| !role.command.is_empty()) {
                Some(role) => role_command(workload, role),
                None => workload.at.set("args").unwrap_or(workload.at.field("command")),
            }),
            (_, Some(container)) => Some(
                container
                    .get("args")
                    .or(container.get("command"))
                    .map_or(container.span, |n| n.span),
            ),
            _ => None,
        }
    }

    /// The model server that the program starts, and the words after its command.
    pub fn engine(&self) -> Option<(Engine, Vec<&'a str>)> {
        let words = self.command.words();
        let starts = |index: usize| {
            Some(match words[index..] {
                ["vllm", "serve", ..] => (Engine::Vllm, index + 2),
                ["sglang", "serve", ..] => (Engine::Sglang, index + 2),
                ["vllm.entrypoints.openai.api_server", ..] => (Engine::Vllm, index + 1),
                ["sglang.launch_server", ..] => (Engine::Sglang, index + 1),
                _ => return None,
            })
        };
        let uses_entrypoint = self.image.0.contains("vllm-openai") && !self.has_command;
        let (engine, start) =
            (0..words.len()).find_map(starts).or(uses_entrypoint.then_some((Engine::Vllm, 0)))?;
        Some((engine, words[start..].to_vec()))
    }

    /// The arguments as the runtime passes them, from the executable on. Empty if the executable
    /// is not known.
    pub fn argv(&self) -> Vec<(&'a str, Span)> {
        if self.is_shell_line {
            return Vec::new();
        }

        let items = &self.command.1;
        if self.container.map_or(self.has_command, |container| container.has("command.*")) {
            return items.clone();
        }

        let (image, at) = self.image;
        if !image.contains("vllm-openai") {
            return Vec::new();
        }

        let entrypoint = ["vllm", "serve"].map(|word| (word, at));
        entrypoint.into_iter().chain(items.iter().copied()).collect()
    }

    /// Applies the command's own assignments to `env`. A variable with an unknown value is dropped.
    pub(super) fn with_assignments(mut self) -> Self {
        for (name, value, at) in super::command_variables::assignments(&self.command.1) {
            self.env.retain(|variable| variable.0 != name);
            self.env.extend(value.map(|value| (name, value, at)));
        }
        self
    }

    /// Looks up a variable. An assignment in the shell script overrides the environment.
    pub fn variable(&self, name: &'a str) -> Option<Variable<'a>> {
        self.command.assignment(name).or_else(|| self.env.iter().find(|var| var.0 == name).copied())
    }
}

/// The tokens of a command, its arguments and any inline shell script, with their source locations.
/// The second list has the items of `command` and `args` as they are written.
pub struct Command<'a>(Vec<(&'a str, Span)>, Vec<(&'a str, Span)>);

impl<'a> Command<'a> {
    pub fn words(&self) -> Vec<&'a str> {
        self.0.iter().map(|(word, _)| *word).collect()
    }

    fn new(texts: impl Iterator<Item = (&'a str, Span)>) -> Self {
        let words = |(text, at): (&'a str, Span)| {
            text.split(|c: char| c.is_whitespace() || "=\\\"';".contains(c))
                .map(move |word| (word, at))
        };
        let items = Vec::from_iter(texts);
        Self(
            items.iter().copied().flat_map(words).filter(|(word, _)| !word.is_empty()).collect(),
            items,
        )
    }

    pub fn from_container(container: &'a Node) -> Self {
        Self::new(
            container
                .all("command.*")
                .chain(container.all("args.*"))
                .map(|arg| (arg.as_str(), arg.span)),
        )
    }

    pub fn from_workload(workload: &'a Workload) -> Self {
        let mut items = Vec::new();
        for (words, field) in [(&workload.command, "command"), (&workload.args, "args")] {
            if !words.is_empty() {
                let at = workload.at.field(field);
                items.extend(words.iter().map(|word| (word.as_str(), at)));
            }
        }
        Self::new(items.into_iter())
    }

    /// Returns the values of the named options. Treats `_` in an option name as `-`.
    pub fn options(&self, names: &[&str]) -> impl Iterator<Item = (&'a str, Span)> {
        self.0
            .windows(2)
            .filter(|pair| {
                pair[0].0.starts_with('-') && names.contains(&&*pair[0].0.replace('_', "-"))
            })
            .map(|pair| pair[1])
    }

    /// Returns the numeric value of an option that appears exactly once.
    pub fn number(&self, names: &[&str]) -> Option<(i128, Span)> {
        let [(text, at)] = self.options(names).collect::<Vec<_>>()[..] else { return None };
        Some((text.parse::<u32>().ok()?.into(), at))
    }

    pub fn mentions(&self, text: &str) -> bool {
        self.0.iter().any(|(word, _)| word.contains(text))
    }

    pub fn has_word(&self, text: &str) -> bool {
        self.0.iter().any(|(word, _)| word.rsplit(':').next() == Some(text))
    }

    /// Finds a variable that the script assigns exactly once.
    fn assignment(&self, name: &'a str) -> Option<Variable<'a>> {
        let [pair] = self.0.windows(2).filter(|pair| pair[0].0 == name).collect::<Vec<_>>()[..]
        else {
            return None;
        };
        Some((name, pair[1].0, pair[1].1))
    }

    /// Returns a reason and help text if the server is unreachable on the expected ports.
    pub fn listen_mismatch(
        &self,
        is_called: impl Fn(i64) -> bool,
    ) -> Option<(String, &'static str)> {
        let values = |names| self.options(names).map(|(text, _)| text).collect::<Vec<_>>();
        let hosts = values(&["--host", "--ip", "--bind", "--ServerApp.ip", "--server.address"]);
        if !hosts.is_empty()
            && hosts.iter().all(|host| host.starts_with("127.") || host.starts_with("localhost"))
        {
            return Some((
                format!("the command listens only on {}", hosts[0]),
                "listen on 0.0.0.0",
            ));
        }
        let declared = values(&["--port", "--http-port", "--ServerApp.port", "--server.port"]);
        let first = declared.first()?;
        if !declared.iter().all(|text| text.parse().is_ok_and(|n| !is_called(n))) {
            return None;
        }

        Some((
            format!("the command listens on port {first}"),
            "use the same port number in both places",
        ))
    }
}

impl<'a> Context<'a> {
    /// The main containers of all pods.
    pub(super) fn programs(&'a self) -> impl Iterator<Item = Program<'a>> {
        self.pods().into_iter().flat_map(move |pod| match pod.source {
            Source::Generated(_) => vec![self.generated_program(&pod)],
            Source::Written(group) => {
                self.written_programs(pod.pool, group, group.pods.containers().0)
            }
        })
    }

    /// Reports what `check` finds in each program. A fault that roles share is reported once.
    pub(super) fn check_programs<Found: IntoIterator<Item = Diagnostic>>(
        &'a self,
        report: &mut Report,
        mut check: impl FnMut(&Program<'a>) -> Found,
    ) {
        let mut of_roles = Vec::new();
        for program in self.programs() {
            let known = of_roles.len();
            for found in check(&program) {
                if program.role.is_some() {
                    let place = (found.span(), found.check);
                    if of_roles[..known].contains(&place) {
                        continue;
                    }
                    of_roles.push(place);
                }
                report.push(found);
            }
        }
    }

    /// Returns the init containers of user manifests.
    pub(super) fn init_programs(&'a self) -> impl Iterator<Item = Program<'a>> {
        self.pods().into_iter().flat_map(move |pod| match pod.source {
            Source::Generated(_) => Vec::new(),
            Source::Written(group) => {
                self.written_programs(pod.pool, group, group.pods.containers().1)
            }
        })
    }

    fn generated_program(&self, pod: &Pod<'a>) -> Program<'a> {
        let Pod { workload, pool, shape, .. } = *pod;
        let gpus = PodGpus::of(self.design, Some(pool), shape.asked());
        let mut program = Program {
            name: ["workload `", &workload.name, "`"].concat(),
            pool,
            env: stated_variables(workload, shape),
            image: (workload.image.as_str(), workload.at.field("image")),
            rdma: workload.rdma,
            gpus: gpus.count,
            gpu_kind: gpus.kind,
            role: pod.role(),
            hosts: pod.siblings.iter().map(hosts).sum(),
            namespace: &workload.namespace,
            command: Command::from_workload(workload),
            has_command: !workload.command.is_empty(),
            is_shell_line: false,
            gang: Some(pod.nodes.into()),
            is_repeated: true,
            container: None,
            pods: None,
            workload: Some(workload),
            shape: Some(shape),
        };
        let Some(role) = program.role else { return program };

        program.name = format!("role `{}` of workload `{}`", role.name, workload.name);
        if !role.command.is_empty() {
            let words = role.command.iter().chain(&workload.args);
            let at = role_command(workload, role);
            program.command = Command::new(words.map(|word| (word.as_str(), at)));
            program.has_command = true;
        }
        program
    }

    fn written_programs(
        &'a self,
        pool: &'a Pool,
        ManifestPods { object, pods, shape, .. }: ManifestPods<'a>,
        containers: &'a [Arc<Node>],
    ) -> Vec<Program<'a>> {
        if containers.is_empty() {
            return Vec::new();
        }

        let rdma = shape.candidates.first().is_some_and(|host| {
            let rails = ports(self.design, pool, *host);
            shape.requests.keys().any(|name| rails.contains_key(name))
        });
        let hosts =
            if object.is(kinds::DAEMON_SET) { shape.candidates.len() } else { hosts(shape) };
        let (gang, sets) = (gang_size(object, pods), object.root.int("spec.replicas").unwrap_or(1));
        let is_joined =
            object.group() == "ray.io" && Pods::line_before_ray(&pods.node, &object.root).is_some();
        let first = pods.containers().0.first();

        Vec::from_iter(containers.iter().map(move |container| Program {
            name: container_name(object, container),
            pool,
            env: self.environment(object, container),
            image: image(container),
            rdma,
            gpus: if container.has("resources.claims") {
                gpus(shape)
            } else {
                container_gpus(container)
            },
            gpu_kind:
                PodGpus::of(self.design, (!pool.hosts.is_empty()).then_some(pool), shape).kind,
            role: None,
            hosts,
            namespace: &object.home,
            command: Command::from_container(container),
            has_command: container.has("command"),
            is_shell_line: is_joined && first.is_some_and(|first| Arc::ptr_eq(first, container)),
            gang,
            is_repeated: pods.count > sets,
            container: Some(container),
            pods: Some(pods),
            workload: None,
            shape: Some(shape),
        }))
    }

    /// A container's variables, including those that it loads from ConfigMaps in the manifests.
    pub(crate) fn environment(&self, object: &Object, container: &'a Node) -> Vec<Variable<'a>> {
        let data = |reference: &Node| {
            let map = self.resolve_ref(object, kinds::CONFIG_MAP, reference.str("name"))?;
            map.root.get("data")
        };

        let declared = container.list(&["env"]);
        let variable = |entry: &'a Arc<Node>| {
            let value = entry.get("value").or_else(|| {
                let reference = entry.get_path("valueFrom.configMapKeyRef")?;
                data(reference)?.get(reference.str("key"))
            })?;
            Some((entry.text_at(&["name"])?, value.text()?, value.span))
        };
        let mut out: Vec<Variable> = declared.iter().filter_map(variable).collect();

        // `env` takes precedence, and then the last source.
        for source in container.all("envFrom.*").rev().filter(|source| !source.has("prefix")) {
            let entries = source.get("configMapRef").and_then(|reference| data(reference));
            for (name, value) in entries.into_iter().flat_map(|data| data.entries()) {
                if container.named("env", name).is_none()
                    && out.iter().all(|(other, ..)| *other != name)
                {
                    out.push((name, value.as_str(), value.span));
                }
            }
        }
        out
    }
}

/// The literal variables that the user has written, as the main container finally has them.
fn stated_variables<'a>(workload: &'a Workload, shape: &'a PodShape) -> Vec<Variable<'a>> {
    // The entries of a map have no spans of their own.
    let at = workload.at.field("env");
    let mut all = Vec::from_iter(workload.env.iter().map(|(name, value)| (&**name, &**value, at)));

    let containers = shape.edited_templates().iter().flat_map(|pods| pods.containers().0);
    let mut generated = containers.filter(|container| container.span_at("name") == GENERATED);
    let entries = generated.next().map_or(&[][..], |main| main.list(&["env"]));
    for entry in entries.iter().filter(|entry| entry.span != GENERATED) {
        let name = entry.str("name");
        all.retain(|(other, ..)| *other != name);
        all.extend(entry.get("value").and_then(|value| Some((name, value.text()?, value.span))));
    }
    all
}

fn role_command(workload: &Workload, role: &Role) -> Span {
    workload.at.field(&format!("role.{}.command", role.name.replace('-', "_")))
}

/// Counts the hosts that run the pods at the same time.
fn hosts(shape: &PodShape) -> usize {
    shape.count.min(shape.candidates.len())
}

/// Counts the GPU pods in a gang. The count is unknown for a StatefulSet with multiple pods and for
/// other operators.
fn gang_size(object: &Object, pods: &Pods) -> Option<i128> {
    let working = object.pods.iter().filter(|group| group.containers().0.iter().any(has_gpus));
    let is_single_node = |container: &Node| {
        Command::from_container(container)
            .options(&["--nnodes", "--num-nodes", "--num-machines"])
            .all(|(nodes, _)| nodes == "1")
    };

    let size = match &*object.kind {
        "LeaderWorkerSet" => object.root.int("spec.leaderWorkerTemplate.size").unwrap_or(1),
        "StatefulSet" if pods.count > 1 => return None,
        _ if object.root.has("spec.elasticPolicy")
            || object.group() == "ray.io"
            || super::manifest_query::has_stages(object) =>
        {
            return None;
        }
        _ if pods.together => working.map(|group| group.count).sum(),
        "InferenceService" if !object.root.has("spec.predictor.workerSpec") => 1,
        // Plain pods are independent unless their command declares a multi-node run.
        _ if pods.are_built_in()
            && pods.containers().0.iter().all(|container| is_single_node(container)) =>
        {
            1
        }
        _ => return None,
    };
    Some(size.into())
}

fn container_gpus(container: &Arc<Node>) -> i128 {
    requests_of(container)
        .into_iter()
        .filter(|(name, _)| is_gpu(name))
        .map(|(_, amount)| amount / 1000)
        .sum()
}

/// Whether a container requests GPUs or claims devices.
pub fn has_gpus(container: &Arc<Node>) -> bool {
    container_gpus(container) > 0 || container.has("resources.claims")
}

fn container_name(object: &Object, container: &Node) -> String {
    container
        .text_at(&["name"])
        .map_or(object.to_string(), |name| format!("container `{name}` of `{}`", object.name))
}

fn image(container: &Node) -> (&str, Span) {
    let image = container.get("image");
    let name = image.and_then(|image| image.text()).unwrap_or("");
    (name, image.map_or(container.span, |image| image.span))
}
