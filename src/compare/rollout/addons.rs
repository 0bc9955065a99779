//! The changes to add-ons that applying the bundle does not complete.

use super::operation::{Operation, Target};
use crate::compare::Plan;
use crate::compare::reading::needs;
use serde_json::{Value, json};

use super::{Action, Rollout, Task};
use crate::compare::Side;
use crate::compare::reading::releases::{Release, releases};
use crate::generate::lower::install::replicas;
use crate::k8s::manifests::bundled::Object;
use crate::plan::addons::operators::calico::pool_name;
use crate::support::base::compact::set_of;
use crate::support::base::escape::shell_word;
use crate::support::base::folder::Folder;
use crate::support::versions::{
    CALICO, CHARTS, CILIUM, KEDA, NVIDIA_DRA, PROMETHEUS_ADAPTER, minor,
};

#[derive(Clone, Debug, Default)]
pub(crate) struct AddonSteps {
    /// Whether the autoscaler of a workload that stays is added, removed or replaced.
    passes_replicas: bool,
    /// KEDA and Prometheus Adapter both register the API for external metrics.
    replaced_provider: Option<Provider>,
    /// The namespace of the DRA driver, if the new bundle has none.
    pub(super) removed_dra_driver: Option<String>,
    /// The commands that follow the installation of the add-ons.
    follow_ups: Vec<String>,
    /// The commands that follow the new issuers of the gateways.
    renewals: Vec<String>,
    /// The changed manifests of which users have their own copies.
    pub(super) user_files: Vec<String>,
    /// The manifests for users that only the new bundle has.
    pub(super) new_user_files: Vec<String>,
    /// The guides of the queues whose users must now select a pool.
    pub(super) guides_with_pools: Vec<String>,
    /// The removed manifests of users who stay.
    pub(super) withdrawn_files: Vec<String>,
    /// Whether Prometheus has a volume on one host.
    pub(super) has_local_metrics: bool,
    /// The charts that are not documented for the new Kubernetes version.
    pub(super) undocumented: Vec<String>,
    /// The instructions for the logins that only the new bundle needs.
    pub(super) new_logins: Vec<String>,
}

#[derive(Clone, Debug)]
struct Provider {
    name: &'static str,
    namespace: String,
}

fn undocumented(side: &Side, version: &str) -> Vec<String> {
    let installed = releases(side);
    let mut names = Vec::new();
    for chart in CHARTS {
        if let Some((_, last)) = chart.kubernetes
            && minor(version) > Some(last)
            && installed.get(chart.name).is_some_and(|release| release.version == chart.version)
        {
            names.push(format!("{} {}", chart.name, chart.version));
        }
    }
    names
}

/// The instruction of each login in a bundle's list of needs.
fn logins(side: &Side) -> Option<Vec<String>> {
    let logins = needs::of(side).into_iter().filter(|need| need.kind == "Login");
    needs::has_table(side).then(|| logins.map(|need| format!("{}.", need.advice)).collect())
}

impl AddonSteps {
    pub fn between(comparison: &super::Comparison, sides: [&Side; 2]) -> Self {
        let changes_file =
            |prefix: &str| comparison.changes.iter().any(|change| change.file.starts_with(prefix));

        let passes_replicas = sides[1].paths.contains(replicas::PATH)
            && comparison.changes.iter().any(is_new_scaling);
        let mut steps = Self { passes_replicas, ..Self::default() };

        steps.compare_user_files(sides);
        steps.find_new_choices(sides[0], [&comparison.before, &comparison.after]);
        let version = &comparison.after.cluster.kubernetes;
        if comparison.before.cluster.kubernetes != *version {
            steps.undocumented = undocumented(sides[1], version);
        }

        let class = sides[0].metrics_class();
        steps.has_local_metrics = class.is_some_and(|it| comparison.before.is_local_storage(&it));

        if let [Some(old), Some(new)] = sides.map(logins) {
            steps.new_logins = new.into_iter().filter(|login| !old.contains(login)).collect();
        }

        if changes_file("install/") {
            let [old, new] = sides.map(releases);
            if !new.contains_key(NVIDIA_DRA.name) {
                steps.removed_dra_driver =
                    old.get(NVIDIA_DRA.name).map(|release| release.namespace.clone());
            }
            for (from, to) in [(&KEDA, &PROMETHEUS_ADAPTER), (&PROMETHEUS_ADAPTER, &KEDA)] {
                if let Some(release) = old.get(from.name)
                    && new.contains_key(to.name)
                {
                    let namespace = release.namespace.clone();
                    steps.replaced_provider = Some(Provider { name: from.name, namespace });
                }
            }
            if let (Some(old), Some(new)) = (old.get(CILIUM.name), new.get(CILIUM.name)) {
                steps.follow_ups.extend(restart_of_cilium([old, new]));
            }
            if let (Some(old), Some(new)) = (old.get(CALICO.name), new.get(CALICO.name)) {
                steps.follow_ups.extend(new_encapsulation([old, new]));
            }
        }

        for change in &comparison.changes {
            let is_issuer = change.subject.kind() == "ClusterIssuer";
            if is_issuer && change.path().is_in(Folder::Gateways) {
                steps.renewals.extend(reissue(sides, &change.file));
            }
        }
        steps
    }

    fn compare_user_files(&mut self, [old, new]: [&Side; 2]) {
        let [before, after] = [old, new].map(|side| {
            set_of(
                side.paths
                    .iter()
                    .filter(|path| path.starts_with("users/") && path.ends_with(".yaml")),
            )
        });
        let folder = |path: &str| path.rsplit_once('/').unwrap_or_default().0.to_owned();
        let staying = set_of(after.iter().map(|path| folder(path)));

        for &path in before.union(&after) {
            if !staying.contains(&folder(path)) {
                continue;
            }
            if !after.contains(path) {
                self.withdrawn_files.push(path.clone());
            } else if !before.contains(path) {
                self.new_user_files.push(path.clone());
            } else if !old.has_same(new, path) {
                self.user_files.push(path.clone());
            }
        }
    }

    /// The guides of the queues whose users must start to select a pool.
    fn find_new_choices(&mut self, old: &Side, [before, after]: [&Plan; 2]) {
        for queue in after.queues.iter().filter(|queue| queue.needs_selector) {
            let guide = format!("users/{}/README.md", queue.name);
            let mut deployed = before.queues.iter().filter(|old| old.name == queue.name);
            if old.paths.contains(&guide) && deployed.all(|old| !old.needs_selector) {
                self.guides_with_pools.push(guide);
            }
        }
        self.guides_with_pools.sort();
    }
}

/// Whether a change adds or removes a generated autoscaler.
fn is_new_scaling(change: &super::Change) -> bool {
    use crate::compare::ChangeKind::{Added, Removed};

    matches!(change.what, Added { .. } | Removed)
        && change.path().is_in(Folder::Workloads)
        && change.declaration.as_ref().is_some_and(|source| source.ends_with(".autoscale"))
}

/// The agents read their ConfigMap only when they start. Source: Cilium's chart 1.20.0,
/// templates/cilium-agent/daemonset.yaml.
fn restart_of_cilium(releases: [&Release; 2]) -> Vec<String> {
    let [old, new] = releases.map(|release| {
        let mut values: serde_json::Map<String, Value> =
            serde_saphyr::from_str(&release.values).unwrap_or_default();
        values.remove("operator");
        Value::from(values)
    });
    if old == new || new["rollOutCiliumPods"] == true {
        return Vec::new();
    }

    let agents = format!("daemonset/cilium -n {}", shell_word(&releases[1].namespace));
    vec![
        format!("kubectl rollout restart {agents}"),
        format!("kubectl rollout status {agents} --timeout=30m"),
    ]
}

/// The operator changes an IPPool only through Calico's API server, which the bundle leaves out.
/// Source: tigera/operator 1.42.3, pkg/controller/ippool/pool_controller.go.
fn new_encapsulation(releases: [&Release; 2]) -> Vec<String> {
    let [old, new] = releases.map(|release| {
        let values: Value = serde_saphyr::from_str(&release.values).unwrap_or_default();
        values["installation"]["calicoNetwork"]["ipPools"][0].clone()
    });
    let Some(encapsulation) = new["encapsulation"].as_str() else { return Vec::new() };
    if old["encapsulation"] == encapsulation {
        return Vec::new();
    }

    let mode = |tunnel: &str| match encapsulation.strip_prefix(tunnel) {
        Some("") => Some("Always"),
        Some(_) => Some("CrossSubnet"),
        // Without any tunnel, the operator expects both modes to be unset.
        None => (encapsulation != "None").then_some("Never"),
    };
    let patch = json!({ "spec": { "vxlanMode": mode("VXLAN"), "ipipMode": mode("IPIP") } });
    let name = new["name"].as_str().unwrap_or(pool_name(new["cidr"].as_str().unwrap_or_default()));
    let patch = format!(
        "kubectl patch ippools.crd.projectcalico.org {} --type merge --patch {}",
        shell_word(name),
        shell_word(&patch.to_string())
    );

    // The agents need their new BGP setting while the tunnel is still there, and lose it last.
    let wait = "kubectl rollout status daemonset/calico-node -n calico-system --timeout=20m".into();
    if encapsulation == "None" { vec![wait, patch] } else { vec![patch, wait] }
}

/// cert-manager keeps a valid certificate when its issuer changes. This does what `cmctl renew`
/// does. Source: cert-manager/cmctl, pkg/renew/renew.go.
fn reissue(sides: [&Side; 2], file: &str) -> Vec<String> {
    let [old, new] = sides.map(|side| side.objects(file));

    let authority = |all: &[Object]| {
        let issuer = all.iter().find(|object| object.value["kind"] == "ClusterIssuer")?;
        let spec = &issuer.value["spec"];
        Some([spec["ca"]["secretName"].clone(), spec["acme"]["server"].clone()])
    };
    match (authority(&old), authority(&new)) {
        (Some(before), Some(after)) if before != after => {}
        _ => return Vec::new(),
    }

    let condition = json!({ "type": "Issuing", "status": "True", "reason": "ManuallyTriggered" });
    let patch = json!([{ "op": "add", "path": "/status/conditions/-", "value": condition }]);

    let mut commands = Vec::new();
    for object in &new {
        if object.value["kind"] != "Certificate"
            || old.iter().all(|known| known.id() != object.id())
        {
            continue;
        }

        let [name, namespace] = ["name", "namespace"]
            .map(|field| shell_word(object.value["metadata"][field].as_str().unwrap_or_default()));
        let certificate = format!("certificates.cert-manager.io/{name} -n {namespace}");
        let issuing = format!(
            "kubectl get {certificate} -o \
            'jsonpath={{.status.conditions[?(@.type==\"Issuing\")].status}}'"
        );
        commands.push(format!(
            "[ -n \"$({issuing})\" ] || \
            kubectl patch {certificate} --subresource status --type json --patch {}",
            shell_word(&patch.to_string())
        ));

        // The old certificate keeps `Ready` true. Only a success removes `Issuing`.
        commands.push(format!(
            "(for _ in $(seq 120); do issuing=$({issuing}) && [ -z \"$issuing\" ] && exit 0; \
            sleep 5; done; kubectl describe {certificate}; exit 1)"
        ));
    }
    commands
}

impl Rollout<'_> {
    /// The removed objects and files that [`Self::autoscalers`] deletes.
    pub(super) fn replaced_autoscalers(&self) -> Vec<&super::Change> {
        let steps = &self.comparison.work.addon_steps;
        let Some(provider) = &steps.replaced_provider else { return Vec::new() };
        if self.has_gitops() {
            return Vec::new();
        }

        let directory = format!("install/{}/", provider.name);
        let removed = self.changes(&[super::Stage::Removal]);
        super::select(removed, |change| {
            change.file.starts_with(&directory) || steps.passes_replicas && is_new_scaling(change)
        })
    }

    /// Runs before anything is applied or pushed.
    pub(super) fn autoscalers(&self) -> Task {
        let steps = &self.comparison.work.addon_steps;
        let mut task = Task::new("Hand over the number of replicas", &[]);
        if steps.passes_replicas {
            task.run(Operation::HandOverReplicas);
        }

        let Some(Provider { name, namespace }) = &steps.replaced_provider else { return task };
        task.title += &format!(", and uninstall {name}");
        task.changes.extend(self.replaced_autoscalers().into_iter().map(super::subject));
        task.note("Nothing scales until the new autoscaler is installed.");
        if self.has_gitops() {
            task.ask(format!(
                "in a separate commit, replace each `autoscale` with `replicas`; then uninstall \
                `{name}` if the controller keeps it, because it blocks the new autoscaler"
            ));
        } else {
            task.actions.push(Action::delete(Target::release(namespace, name)));
        }
        task
    }

    pub(super) fn certificate_renewals(&self) -> impl Iterator<Item = Action> {
        let renewals = self.comparison.work.addon_steps.renewals.clone();
        let text = "confirm that the clients trust the new CA, because the next commands reissue \
            the certificates";
        let trust = (!renewals.is_empty()).then(|| Action::instruction(text));
        trust.into_iter().chain(renewals.into_iter().map(Action::verbatim))
    }

    pub(super) fn addon_follow_ups(&self) -> impl Iterator<Item = Action> {
        self.comparison.work.addon_steps.follow_ups.clone().into_iter().map(Action::verbatim)
    }
}
