//! Gives the pods of a manifest what they lack to use their devices, with Kustomize patches.

mod patch;

use std::sync::Arc;

use serde_json::{Value, json};

use crate::generate::lower::Artifacts;
use crate::generate::lower::kinds::{KustomizePatch, PatchTarget};
use crate::generate::lower::kubernetes::Input;
use crate::generate::lower::kubernetes::workloads::{own_account, test_pod};
use crate::generate::lower::object::Document;
use crate::k8s::manifests::pods::requests_of;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Manifest, Object, Pods};
use crate::language::design::{PoolId, Workload};
use crate::plan::nodes::grants::{Account, GpuKind, Grants, Rails, Written};
use crate::plan::nodes::privileges::IPC_LOCK;
use crate::plan::nodes::{PodShape, pods, resources};
use crate::plan::pods::Template;
use crate::plan::pods::template::{Devices, Mounted};
use crate::support::base::Diagnostic;
use crate::support::base::compact::set_of;
use crate::support::base::names::list_of;
use patch::{Patch, Setting};

/// Writes the patches and the objects that they refer to, if the workload sets `complete = true`.
pub(super) fn lower(
    input: &Input,
    manifest: &Manifest,
    dir: &str,
    artifacts: &mut Artifacts,
) -> Vec<KustomizePatch> {
    let workload = &input.design().workloads[manifest.workload];
    if !workload.is_completed() {
        return Vec::new();
    }

    let (mut entries, mut documents) = (Vec::new(), Vec::<Document>::new());
    for Completion { object, patch, documents: needed } in completions(input, manifest) {
        let path = format!("complete-{}-{}.yaml", object.kind.to_lowercase(), object.name);
        artifacts.objects(format!("{dir}/{path}"), vec![patch.document(workload)]);
        let target = PatchTarget { kind: object.kind.clone(), name: object.name.clone() };
        entries.push(KustomizePatch { path, target });

        for document in needed {
            if documents.iter().all(|known| known.value != document.value) {
                documents.push(document);
            }
        }
    }
    artifacts.objects(format!("{dir}/complete-objects.yaml"), documents);
    entries
}

/// The objects that the bundle's patches change, as the cluster gets them, with their namespaces.
pub(crate) fn completed_objects<'a>(
    input: &Input,
    manifest: &'a Manifest,
) -> Vec<(&'a str, Value)> {
    if !input.design().workloads[manifest.workload].is_completed() {
        return Vec::new();
    }
    let all = completions(input, manifest).into_iter();
    all.map(|completion| (&*completion.object.home, completion.patch.result)).collect()
}

/// Warns about missing settings in manifests without `complete = true`, and shows the patch.
pub fn incomplete(input: &Input) -> Vec<Diagnostic> {
    let mut out = Vec::new();
    for manifest in &input.compilation.manifests {
        let workload = &input.design().workloads[manifest.workload];
        if workload.is_completed() {
            continue;
        }

        let help = match manifest.survey {
            Some(_) => "add the settings to the manifest",
            None => "set `complete = true` to add the patch to the bundle",
        };
        for completion in completions(input, manifest) {
            let warning = completion.warning(workload).help(help);
            out.push(warning);
        }
    }
    out
}

/// What one object lacks.
struct Completion<'a> {
    object: &'a Object,
    patch: Patch,
    /// The objects that the patch refers to.
    documents: Vec<Document>,
}

fn completions<'a>(input: &Input, manifest: &'a Manifest) -> Vec<Completion<'a>> {
    let c = input.compilation;
    let mut shapes = c.nodes.pods[manifest.workload].iter();

    let mut all = Vec::new();
    for object in manifest.objects.iter().filter(|object| !object.pods.is_empty()) {
        let patch = Patch::new(object.root.json());
        let mut completion = Completion { object, patch, documents: Vec::new() };

        for (pods, shape) in object.pods.iter().filter(|pods| pods.may_start()).zip(&mut shapes) {
            let written = Written { manifests: &c.manifests, manifest, object, pods };
            completion.add(input, written, shape);
        }
        if !completion.patch.additions.is_empty() {
            all.push(completion);
        }
    }
    all
}

fn has_gpus(container: &Arc<Node>) -> bool {
    let mut requests = requests_of(container).into_iter();
    requests.any(|(name, amount)| resources::is_gpu(&name) && amount > 0)
        || container.has("resources.claims")
}

fn has_several_gpus(limits: &Arc<Node>) -> bool {
    let count = |name| limits.get(name)?.as_str().parse::<u32>().ok();
    ["nvidia.com/gpu", "amd.com/gpu"].into_iter().any(|name| count(name) > Some(1))
}

/// A pod template, and the container that uses its devices.
struct Target<'a> {
    pods: &'a Pods,
    template: &'a str,
    container: &'a Node,
    /// The JSON pointer of the container.
    pointer: String,
}

impl<'a> Target<'a> {
    fn of(pods: &'a Pods) -> Option<Self> {
        let (template, containers) = (pods.pointer.as_deref()?, pods.containers().0);
        let index = containers.iter().position(has_gpus).unwrap_or(0);
        let pointer = format!("{template}/spec/containers/{index}");
        Some(Self { pods, template, container: containers.get(index)?, pointer })
    }

    fn in_spec(&self, field: &str) -> String {
        format!("{}/spec/{field}", self.template)
    }

    fn in_container(&self, field: &str) -> String {
        format!("{}/{field}", self.pointer)
    }
}

/// The variables of `env`, and those that `envFrom` loads from the project's ConfigMaps.
fn stated_variables(input: &Input, object: &Object, container: &Node) -> Vec<(String, String)> {
    let cx = input.compilation.context();
    let loaded = cx.environment(object, container);
    let mut all =
        Vec::from_iter(loaded.iter().map(|(name, value, _)| ((*name).into(), (*value).into())));
    for entry in container.list(&["env"]).iter().filter(|entry| !entry.has("value")) {
        all.push((entry.str("name").into(), String::new()));
    }
    all
}

impl Completion<'_> {
    fn add(&mut self, input: &Input, written: Written, shape: &PodShape) {
        let (design, nodes) = (input.design(), &input.compilation.nodes);
        let Some(target) = Target::of(written.pods) else { return };
        let has_design = !written.manifest.has_no_design();
        let pod = has_design.then(|| Grants::completed(design, nodes, written, shape));
        let Some((pool, pod)) = pod.and_then(|pod| Some((pod.pool?, pod))) else {
            // Only a pool tells whether the pods share GPUs, or what else they need.
            let is_running = self.object.root.has("metadata.uid");
            if !is_running && target.container.all("resources.limits").any(has_several_gpus) {
                self.add_shared_memory(&target);
            }
            return;
        };
        let workload = &design.workloads[written.manifest.workload];

        if pod.rails == Rails::Added {
            self.add_rails(input, written, &target, &pod, pool);
        }
        self.add_privileges(input, &target, &pod);

        if let Account::Added(name) = &pod.account {
            self.patch.about(Setting::Account, target.pods.node.span);
            self.patch.set(&target.in_spec("serviceAccountName"), json!(name));
            let account = own_account();
            self.documents.push(input.maker.namespaced(
                &workload.at,
                &self.object.home,
                name,
                account,
            ));
        }
        if pod.gpus.count > 1 && pod.gpus.kind != GpuKind::MpsShare {
            self.add_shared_memory(&target);
        }
    }

    /// Takes the devices of a generated pod that has the same GPUs.
    fn add_rails(
        &mut self,
        input: &Input,
        written: Written,
        target: &Target,
        pod: &Grants,
        id: PoolId,
    ) {
        let (c, pool) = (input.compilation, &input.design().pools[id]);
        let declared = &c.design.workloads[written.manifest.workload];

        let name = format!("{}-{}", declared.name, self.object.name.trim_end_matches('-'));
        let twin = Workload {
            nodes: written.gang(),
            gpus: pod.gpus.count as i64,
            rdma: true,
            pod: written
                .pods
                .node
                .is_on("spec.hostNetwork")
                .then(|| json!({ "hostNetwork": true })),
            env: stated_variables(input, self.object, target.container),
            at: declared.at.clone(),
            ..test_pod::workload(c, id, &self.object.home, &name)
        };
        let part = pods::Part { declared: &twin, part: &twin };
        let Some(shape) = part.asked(&c.design, &c.nodes) else { return };
        let template = Template::new(c.cluster(), declared, &twin, id, &shape);
        let devices = template.devices_beside_own(written.has_other_claims());

        let mut requests = pod.added.clone();
        requests.retain(|name, _| !resources::by_claim(&c.design, pool, name));
        self.add_ports(target, &requests, &devices);

        self.add_setup(target, &twin.env, devices);
    }

    fn add_ports(&mut self, target: &Target, requests: &resources::Resources, devices: &Devices) {
        let amounts = requests.iter();
        let amounts = Value::from_iter(
            amounts.map(|(name, amount)| (name.clone(), resources::format_amount(name, *amount))),
        );
        for part in ["requests", "limits"] {
            let stated =
                target.container.at(&["resources", part]).or(target.container.get("resources"));
            let at = stated.map_or(target.container.span, |node| node.span);
            self.patch.about(Setting::Ports, at);
            self.patch.merge(&target.in_container(&format!("resources/{part}")), amounts.clone());
        }

        self.patch.about(Setting::Networks, target.pods.node.span);
        let annotations = format!("{}/metadata/annotations", target.template);
        self.patch.merge(&annotations, json!(devices.annotations));
    }

    fn add_setup(&mut self, target: &Target, stated: &[(String, String)], devices: Devices) {
        self.patch.about(Setting::Claims, target.container.span);
        for claim in devices.claims.of_pod() {
            let list = target.in_spec("resourceClaims");
            let name = self.patch.append_named(&list, json!(claim));
            self.patch.append(&target.in_container("resources/claims"), json!({ "name": name }));
        }

        self.patch.about(Setting::Collectives, target.container.span);
        for variable in &devices.env {
            if stated.iter().all(|(name, _)| *name != variable.name) {
                self.patch.append(&target.in_container("env"), json!(variable));
            }
        }
        for mounted in [devices.hugepages, devices.plugin, devices.topology].into_iter().flatten() {
            self.mount(target, &mounted);
        }
        self.documents.extend(devices.documents);
    }

    fn add_privileges(&mut self, input: &Input, target: &Target, pod: &Grants) {
        let added = "securityContext.capabilities.add.*";
        let is_wanted = match pod.rails {
            Rails::Added => !target.container.has_value(added, IPC_LOCK),
            // AWS's own samples use EFA without it, and the hosts' limit is not known.
            Rails::Requested
                if pod.pool.is_some_and(|id| input.design().pools[id].has_foreign_efa()) =>
            {
                false
            }
            // The manifest has chosen its capabilities for these ports.
            Rails::Requested => !target.container.has("securityContext.capabilities"),
            Rails::Prepared | Rails::None => false,
        };
        if is_wanted {
            self.patch.about(Setting::MemoryLock, target.container.span);
            let list = target.in_container("securityContext/capabilities/add");
            self.patch.append(&list, json!(IPC_LOCK));
        }

        if pod.privileges.devices.shares_ipc {
            self.patch.about(Setting::HostIpc, target.pods.node.span);
            self.patch.set(&target.in_spec("hostIPC"), json!(true));
        }
    }

    fn add_shared_memory(&mut self, target: &Target) {
        // KubeRay mounts /dev/shm itself.
        let pods = target.pods;
        if pods.node.is_on("spec.hostIPC") || pods.controller.group() == "ray.io" {
            return;
        }
        self.patch.about(Setting::SharedMemory, target.container.span);
        self.mount(target, &Mounted::shared_memory(16 << 30));
    }

    fn mount(&mut self, target: &Target, Mounted { volume, mount }: &Mounted) {
        if target.pods.mounts(&mount.mount_path) {
            return;
        }
        let mut mount = json!(mount);
        mount["name"] = self.patch.append_named(&target.in_spec("volumes"), json!(volume)).into();
        self.patch.append(&target.in_container("volumeMounts"), mount);
    }

    fn warning(&self, workload: &Workload) -> Diagnostic {
        let additions = &self.patch.additions;
        let names = set_of(additions.iter().map(|addition| addition.setting.name().to_owned()));
        let names = list_of(&Vec::from_iter(names), "and");

        let mut warning =
            Diagnostic::warning("AIC1605", format!("{} lacks {names}", self.object.describe_pod()))
                .at(additions[0].span, "settings are missing here")
                .at(workload.at.field("file"), "the manifest is included here");
        for setting in set_of(additions.iter().map(|addition| addition.setting)) {
            warning = warning.why(setting.reason());
        }

        let patch = crate::generate::lower::yaml::text(&self.patch.operations());
        warning = warning.note(format!("this patch adds the settings:\n{}", patch.trim_end()));
        if !self.documents.is_empty() {
            warning =
                warning.note("`complete = true` also writes the objects that the patch names");
        }
        warning
    }
}
