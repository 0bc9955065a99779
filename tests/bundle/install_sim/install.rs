//! Simulates the installation steps and checks the prerequisites of each step.
//!
//! Manual commands and helmfile fail immediately. Flux retries, but rejects a whole directory if
//! one kind is unknown (fluxcd/pkg, ssa). Argo CD applies sync waves in order, and retries if the
//! Application enables retries.

use std::collections::{BTreeMap, BTreeSet};

use aic::internal::lower::existing;
use serde::Deserialize;
use serde_json::{Value, json};

use super::bundle::{Bundle, Document, join_path, list, text};

/// The effects and prerequisites of a Helm chart.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct Chart {
    pub version: String,
    /// Kinds that the chart installs.
    pub kinds: Vec<String>,
    /// Maps each kind that the controller installs later to the kind that triggers it.
    later: BTreeMap<String, String>,
    /// Kinds that must be served before the chart is installed.
    needs: Vec<String>,
    /// The pods become ready only after an object of each of these kinds exists.
    waits: Vec<String>,
    /// The CSI drivers that the chart installs.
    drivers: Vec<String>,
    /// Required Helm values.
    required: Vec<String>,
    /// Kinds that the pods read unless the first value is false. The chart installs them only if
    /// the second value is true.
    reads: BTreeMap<String, [String; 2]>,
    /// The value that lists the agents' Linux capabilities. The default includes `SYS_MODULE`.
    capabilities: Option<String>,
    pods: Vec<Pods>,
}

/// A pod controller in a chart. JSON pointers refer to the Helm values.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct Pods {
    kind: String,
    name: String,
    when: Option<String>,
    replicas: Option<String>,
    default_replicas: i64,
    tolerations: Option<String>,
    default_tolerations: Vec<Value>,
    selector: Option<String>,
    default_selector: Value,
    /// Whether replicas must run on different nodes.
    apart: bool,
    /// The value that enables leader election, if replicas need it.
    leader: Option<String>,
}

/// All charts, by release.
pub fn charts() -> &'static BTreeMap<String, Chart> {
    static CHARTS: std::sync::OnceLock<BTreeMap<String, Chart>> = std::sync::OnceLock::new();
    CHARTS.get_or_init(|| serde_json::from_str(include_str!("../../data/charts.json")).unwrap())
}

/// The package name, its initial kinds, and the kinds that each operand adds.
type Package = (&'static str, &'static [&'static str], &'static [(&'static str, &'static str)]);

/// OpenShift catalog operators. Source: the operator bundles.
const PACKAGES: &[Package] = &[
    (
        "openshift-cert-manager-operator",
        &["cert-manager.io/Issuer", "cert-manager.io/Certificate"],
        &[],
    ),
    ("nfd", &["nfd.openshift.io/NodeFeatureDiscovery"], &[]),
    ("gpu-operator-certified", &["nvidia.com/ClusterPolicy", "nvidia.com/NVIDIADriver"], &[]),
    (
        "nvidia-network-operator",
        &[
            "mellanox.com/NicClusterPolicy",
            "mellanox.com/MacvlanNetwork",
            "mellanox.com/HostDeviceNetwork",
            "mellanox.com/IPoIBNetwork",
        ],
        &[
            ("nv-ipam.nvidia.com/IPPool", "mellanox.com/NicClusterPolicy"),
            ("nv-ipam.nvidia.com/CIDRPool", "mellanox.com/NicClusterPolicy"),
            (
                "configuration.net.nvidia.com/NicConfigurationTemplate",
                "mellanox.com/NicClusterPolicy",
            ),
        ],
    ),
    (
        "sriov-network-operator",
        &[
            "sriovnetwork.openshift.io/SriovOperatorConfig",
            "sriovnetwork.openshift.io/SriovNetworkNodePolicy",
            "sriovnetwork.openshift.io/SriovNetworkPoolConfig",
            "sriovnetwork.openshift.io/SriovNetwork",
            "sriovnetwork.openshift.io/SriovIBNetwork",
        ],
        &[],
    ),
    ("nvidia-maintenance-operator", &["maintenance.nvidia.com/NodeMaintenance"], &[]),
    ("lvms-operator", &["lvm.topolvm.io/LVMCluster"], &[]),
    (
        "job-set",
        &["operator.openshift.io/JobSetOperator"],
        &[("jobset.x-k8s.io/JobSet", "operator.openshift.io/JobSetOperator")],
    ),
    (
        "leader-worker-set",
        &["operator.openshift.io/LeaderWorkerSetOperator"],
        &[(
            "leaderworkerset.x-k8s.io/LeaderWorkerSet",
            "operator.openshift.io/LeaderWorkerSetOperator",
        )],
    ),
    (
        "kueue-operator",
        &["kueue.openshift.io/Kueue"],
        &[
            ("kueue.x-k8s.io/ClusterQueue", "kueue.openshift.io/Kueue"),
            ("kueue.x-k8s.io/LocalQueue", "kueue.openshift.io/Kueue"),
            ("kueue.x-k8s.io/ResourceFlavor", "kueue.openshift.io/Kueue"),
            ("kueue.x-k8s.io/Topology", "kueue.openshift.io/Kueue"),
            ("kueue.x-k8s.io/Cohort", "kueue.openshift.io/Kueue"),
            ("kueue.x-k8s.io/WorkloadPriorityClass", "kueue.openshift.io/Kueue"),
        ],
    ),
];

/// Groups that Kubernetes itself serves.
const BUILT_IN: &[&str] = &[
    "",
    "apps",
    "batch",
    "autoscaling",
    "policy",
    "networking.k8s.io",
    "rbac.authorization.k8s.io",
    "storage.k8s.io",
    "scheduling.k8s.io",
    "node.k8s.io",
    "resource.k8s.io",
    "flowcontrol.apiserver.k8s.io",
    "admissionregistration.k8s.io",
    "apiextensions.k8s.io",
    "coordination.k8s.io",
];

/// Additional API groups that a distribution serves.
fn bundled_groups(distribution: &str) -> &'static [&'static str] {
    match distribution {
        "openshift" => &[
            "machineconfiguration.openshift.io",
            "performance.openshift.io",
            "tuned.openshift.io",
            "security.openshift.io",
            "config.openshift.io",
            "operators.coreos.com",
            "monitoring.coreos.com",
            "k8s.cni.cncf.io",
            "snapshot.storage.k8s.io",
        ],
        "rke2" => &[
            "helm.cattle.io",
            "k3s.cattle.io",
            "snapshot.storage.k8s.io",
            "cilium.io",
            "crd.projectcalico.org",
            "operator.tigera.io",
        ],
        "k3s" => &["helm.cattle.io", "k3s.cattle.io", "traefik.io", "gateway.networking.k8s.io"],
        "gke" => &[
            "networking.gke.io",
            "snapshot.storage.k8s.io",
            "cilium.io",
            "monitoring.googleapis.com",
        ],
        "aks" => &["snapshot.storage.k8s.io", "cilium.io"],
        _ => &[],
    }
}

/// An installer operation.
#[derive(Clone, Debug)]
enum Action {
    /// Applies a directory. If `atomic` is set, one error rejects all objects.
    Apply { folder: String, atomic: bool },
    /// Installs a release and waits for its pods.
    Release { name: String, namespace: String, values: Value, version: String, wait: bool },
    /// Waits for a kind: `kubectl wait --for=create crd/…`.
    WaitForCrd(String),
    /// Waits for the subscribed operators.
    WaitForOperators,
}

/// An installation step and its dependencies.
#[derive(Clone, Debug)]
struct Step {
    name: String,
    after: Vec<String>,
    actions: Vec<Action>,
    /// Whether the step is retried until it succeeds.
    retries: bool,
}

/// The simulated state of the cluster.
#[derive(Clone, Debug, Default)]
struct ClusterState {
    kinds: BTreeSet<String>,
    namespaces: BTreeSet<String>,
    /// Kinds with at least one object, and subscriptions as `package NAME`.
    created: BTreeSet<String>,
    releases: BTreeSet<String>,
}

impl ClusterState {
    /// Starts with the components that the design declares as existing.
    fn initial(c: &aic::Compilation) -> Self {
        let mut state = Self::default();
        for chart in aic::internal::versions::CHARTS
            .iter()
            .filter(|chart| existing::release(&c.design.cluster, chart).is_some())
            // Only OpenShift's catalog installs this operator separately.
            .filter(|chart| chart.name != "maintenance-operator")
        {
            let known = &charts()[chart.name];
            state.kinds.extend(known.kinds.iter().chain(known.later.keys()).cloned());
        }
        state.namespaces.extend(
            existing::objects(c)
                .into_iter()
                .filter(|(kind, _)| *kind == "Namespace")
                .map(|(_, name)| name),
        );
        state
    }

    fn add(&mut self, other: &Self) {
        self.kinds.extend(other.kinds.iter().cloned());
        self.namespaces.extend(other.namespaces.iter().cloned());
        self.created.extend(other.created.iter().cloned());
        self.releases.extend(other.releases.iter().cloned());
    }

    /// The kinds that running controllers will eventually install.
    fn pending_kinds(&self) -> BTreeSet<String> {
        let charts = charts()
            .iter()
            .filter(|(name, _)| self.releases.contains(*name))
            .flat_map(|(_, chart)| &chart.later);
        let mut out: BTreeSet<String> = charts
            .filter(|(_, trigger)| self.created.contains(*trigger))
            .map(|(kind, _)| kind.clone())
            .collect();
        for (package, kinds, later) in PACKAGES
            .iter()
            .filter(|(package, ..)| self.created.contains(&format!("package {package}")))
        {
            let _ = package;
            out.extend(kinds.iter().map(|kind| (*kind).to_owned()));
            out.extend(
                later
                    .iter()
                    .filter(|(_, trigger)| self.created.contains(*trigger))
                    .map(|(kind, _)| (*kind).to_owned()),
            );
        }
        out
    }
}

/// Returns the errors of all installation steps.
pub fn check(c: &aic::Compilation, bundle: &Bundle) -> Vec<String> {
    let mut out = Vec::new();
    let steps = match steps(bundle) {
        Ok(steps) => steps,
        Err(error) => return vec![error],
    };
    let mut done: BTreeMap<&str, ClusterState> = BTreeMap::new();
    let mut all = ClusterState {
        namespaces: ["default", "kube-system", "flux-system", "argocd"].map(str::to_owned).into(),
        ..ClusterState::default()
    };
    let initial = ClusterState::initial(c);
    all.add(&initial);
    let mut left: Vec<&Step> = steps.iter().collect();
    loop {
        let before = left.len();
        let mut stuck = Vec::new();
        for step in std::mem::take(&mut left) {
            if !step.after.iter().all(|name| done.contains_key(name.as_str())) {
                left.push(step);
                continue;
            }
            // A retried step sees all completed steps. Other steps see only their dependencies.
            let mut seen =
                ClusterState { namespaces: all.namespaces.clone(), ..ClusterState::default() };
            if step.retries {
                seen = all.clone();
                seen.kinds.extend(all.pending_kinds());
            } else {
                seen.namespaces = ["default", "kube-system", "argocd"].map(str::to_owned).into();
                seen.add(&initial);
                step.after.iter().for_each(|name| seen.add(&done[name.as_str()]));
            }
            let mut errors = Vec::new();
            for action in &step.actions {
                errors.extend(
                    perform(bundle, action, &mut seen)
                        .into_iter()
                        .map(|error| format!("{}: {error}", step.name)),
                );
            }
            if step.retries && !errors.is_empty() {
                left.push(step);
                stuck.extend(errors);
                continue;
            }
            out.extend(errors);
            all.add(&seen);
            done.insert(&step.name, seen);
        }
        if left.len() == before || left.is_empty() {
            out.extend(stuck);
            // Report blocked steps only if no other error explains them, as in a dependency cycle.
            if out.is_empty() {
                out.extend(left.iter().map(|step| {
                    format!("{} waits forever for {}", step.name, step.after.join(" and "))
                }));
            }
            break;
        }
    }
    out.extend(unconfigured_operators(&all));
    out.extend(unapplied(bundle, &steps));
    if !c.design.cluster.has(aic::internal::design::Existing::StorageDrivers) {
        out.extend(missing_csi_drivers(bundle, &steps));
    }
    out.sort();
    out.dedup();
    out
}

/// Applies an action to `state` and reports missing prerequisites.
fn perform(bundle: &Bundle, action: &Action, state: &mut ClusterState) -> Vec<String> {
    let distribution = text(&bundle.plan["cluster"]["distribution"]);
    let mut out = Vec::new();
    match action {
        Action::Apply { folder, atomic } => {
            let docs = match bundle.kustomize(folder) {
                Ok(docs) => docs,
                Err(error) => return vec![error],
            };
            let mut applied = ClusterState::default();
            for doc in &docs {
                let kind = doc.kind();
                if !serves(state, distribution, &kind) {
                    out.push(format!(
                        "{folder} has {} {}, but {kind} is not served yet",
                        text(&doc.value["kind"]),
                        doc.name()
                    ));
                    continue;
                }
                if kind == "/Namespace" {
                    applied.namespaces.insert(doc.name().to_owned());
                }
                if kind == "operators.coreos.com/Subscription" {
                    applied.created.insert(format!("package {}", text(&doc.value["spec"]["name"])));
                }
                applied.created.insert(kind);
            }
            let known = |namespace: &str| {
                applied.namespaces.contains(namespace) || state.namespaces.contains(namespace)
            };
            let missing: BTreeSet<&str> = docs
                .iter()
                .filter_map(Document::namespace)
                .filter(|namespace| !known(namespace))
                .collect();
            out.extend(missing.into_iter().map(|namespace| {
                format!("{folder} has objects in namespace {namespace}, which does not exist yet")
            }));
            if !*atomic || out.is_empty() {
                state.add(&applied);
            }
        }
        Action::Release { name, namespace, values, version, wait } => {
            let pinned = aic::internal::versions::CHARTS.iter().find(|chart| chart.name == name);
            let Some(chart) = charts().get(name) else {
                let is_user_chart = pinned.is_none() && state.namespaces.contains(namespace);
                return Vec::from_iter(
                    (!is_user_chart).then(|| format!("unknown chart or missing namespace: {name}")),
                );
            };
            if pinned.is_none_or(|pinned| pinned.version == version)
                && chart.version.trim_start_matches('v') != version.trim_start_matches('v')
            {
                out.push(format!(
                    "tests/data/charts.json has {name} {}, but the bundle has {version}",
                    chart.version
                ));
            }
            if !state.namespaces.contains(namespace) {
                out.push(format!("namespace {namespace} does not exist yet"));
            }
            // These charts have their ServiceMonitors only if a value asks for them.
            let switches = ["/enablePrometheus", "/prometheus/operator/serviceMonitor/enabled"];
            let is_unmonitored =
                switches.iter().any(|switch| values.pointer(switch) == Some(&false.into()));
            out.extend(
                chart
                    .needs
                    .iter()
                    .filter(|kind| !(is_unmonitored && kind.ends_with("/ServiceMonitor")))
                    .filter(|kind| !serves(state, distribution, kind))
                    .map(|kind| format!("the chart needs {kind}, which is not served yet")),
            );
            let twice = chart.kinds.iter().find(|kind| {
                bundled_groups(distribution).contains(&kind.split('/').next().unwrap_or(""))
            });
            out.extend(twice.map(|kind| {
                format!("the chart installs {kind}, which {distribution} already owns")
            }));
            out.extend(
                chart
                    .required
                    .iter()
                    .filter(|pointer| {
                        values
                            .pointer(pointer)
                            .is_none_or(|value| value.as_object().is_some_and(|map| map.is_empty()))
                    })
                    .map(|pointer| format!("required Helm value {pointer} is missing")),
            );
            let has_value =
                |pointer: &str, wanted: bool| values.pointer(pointer) == Some(&json!(wanted));
            out.extend(
                chart
                    .reads
                    .iter()
                    .filter(|(_, [read, installed])| {
                        !has_value(read, false) && !has_value(installed, true)
                    })
                    .map(|(kind, _)| format!("its pods read {kind}, which is not installed")),
            );
            if distribution == "talos"
                && chart.capabilities.as_ref().is_some_and(|pointer| {
                    values
                        .pointer(pointer)
                        .is_none_or(|added| list(added).any(|name| name == "SYS_MODULE"))
                })
            {
                out.push("the agents request SYS_MODULE, which Talos forbids".into());
            }
            if *wait {
                out.extend(
                    chart
                        .waits
                        .iter()
                        .filter(|kind| !state.created.contains(*kind))
                        .map(|kind| format!("its pods wait for a {kind}, which is created later")),
                );
                out.extend(
                    chart.pods.iter().filter_map(|pods| scheduling_error(bundle, pods, values)),
                );
            }
            state.kinds.extend(chart.kinds.iter().cloned());
            state.releases.insert(name.clone());
        }
        Action::WaitForCrd(kind) => {
            let plural = |known: &str| {
                let (group, name) = known.split_once('/').unwrap_or(("", known));
                let name = name.to_lowercase();
                let ending = if name.ends_with('y') {
                    format!("{}ies", &name[..name.len() - 1])
                } else {
                    format!("{name}s")
                };
                format!("{ending}.{group}") == *kind
            };
            match state
                .pending_kinds()
                .into_iter()
                .chain(state.kinds.iter().cloned())
                .find(|known| plural(known))
            {
                // Assume that all pending CRDs appear together.
                Some(_) => state.kinds.extend(state.pending_kinds()),
                None => out.push(format!("waits for {kind}, which is never created")),
            }
        }
        Action::WaitForOperators => state.kinds.extend(
            PACKAGES
                .iter()
                .filter(|(package, ..)| state.created.contains(&format!("package {package}")))
                .flat_map(|(_, kinds, _)| kinds.iter().map(|kind| (*kind).to_owned()))
                .collect::<Vec<_>>(),
        ),
    }
    out
}

fn serves(state: &ClusterState, distribution: &str, kind: &str) -> bool {
    let group = kind.split('/').next().unwrap_or("");
    BUILT_IN.contains(&group)
        || bundled_groups(distribution).contains(&group)
        || state.kinds.contains(kind)
}

/// Returns an error if some of a chart's pods cannot run.
fn scheduling_error(bundle: &Bundle, pods: &Pods, values: &Value) -> Option<String> {
    let value = |pointer: &Option<String>| {
        pointer
            .as_ref()
            .and_then(|pointer| values.pointer(pointer))
            .filter(|value| !value.is_null())
    };
    if pods.kind == "DaemonSet" || value(&pods.when).is_some_and(|on| *on == false) {
        return None;
    }
    let replicas =
        value(&pods.replicas).and_then(Value::as_i64).unwrap_or(pods.default_replicas.max(1));
    if let Some(leader) = &pods.leader
        && replicas > 1
        && values.pointer(leader) != Some(&json!(true))
    {
        return Some(format!(
            "{} {} has {replicas} pods, but no leader election: {leader} is not set",
            pods.kind, pods.name
        ));
    }
    let (tolerations, selector) = scheduling_constraints(pods, values);
    let hosts = list(&bundle.plan["hosts"])
        .filter(|host| {
            list(&host["taints"]).all(|taint| {
                taint["effect"] == "PreferNoSchedule" || tolerates(&tolerations, taint)
            }) && selected(host, &selector)
        })
        .count() as i64;
    let wanted = if pods.apart { replicas } else { replicas.min(1) };
    (hosts < wanted).then(|| {
        format!("{} {} has {replicas} pods, but {hosts} eligible nodes", pods.kind, pods.name)
    })
}

/// The tolerations and the node selector of a chart's pods.
fn scheduling_constraints(pods: &Pods, values: &Value) -> (Vec<Value>, Value) {
    let value = |pointer: &Option<String>| {
        pointer
            .as_ref()
            .and_then(|pointer| values.pointer(pointer))
            .filter(|value| !value.is_null())
    };
    (
        value(&pods.tolerations).map_or_else(
            || pods.default_tolerations.clone(),
            |tolerations| list(tolerations).cloned().collect(),
        ),
        value(&pods.selector).unwrap_or(&pods.default_selector).clone(),
    )
}

fn selected(host: &Value, selector: &Value) -> bool {
    let mut labels = selector.as_object().into_iter().flatten();
    // The GPU Operator sets this label, so the plan does not list it.
    labels
        .all(|(key, value)| key == "nvidia.com/gpu.deploy.client" || host["labels"][key] == *value)
}

pub fn tolerates(tolerations: &[Value], taint: &Value) -> bool {
    tolerations.iter().any(|t| {
        (t["effect"].is_null() || t["effect"] == "" || t["effect"] == taint["effect"])
            && (t["key"].is_null() || t["key"] == "" || t["key"] == taint["key"])
            && (t["operator"] == "Exists" || text(&t["value"]) == text(&taint["value"]))
    })
}

/// Reports catalog operators that lack their required custom resource.
fn unconfigured_operators(all: &ClusterState) -> Vec<String> {
    const OPERANDS: [(&str, &str); 6] = [
        ("nfd", "nfd.openshift.io/NodeFeatureDiscovery"),
        ("sriov-network-operator", "sriovnetwork.openshift.io/SriovOperatorConfig"),
        ("lvms-operator", "lvm.topolvm.io/LVMCluster"),
        ("job-set", "operator.openshift.io/JobSetOperator"),
        ("leader-worker-set", "operator.openshift.io/LeaderWorkerSetOperator"),
        ("kueue-operator", "kueue.openshift.io/Kueue"),
    ];
    let waiting = OPERANDS.iter().filter(|(package, kind)| {
        all.created.contains(&format!("package {package}")) && !all.created.contains(*kind)
    });
    waiting
        .map(|(package, kind)| format!("{package} requires a {kind}, which is missing"))
        .collect()
}

/// Folders of the bundle that no step applies.
fn unapplied(bundle: &Bundle, steps: &[Step]) -> Vec<String> {
    let applied: Vec<&str> = steps
        .iter()
        .flat_map(|step| &step.actions)
        .filter_map(|action| {
            if let Action::Apply { folder, .. } = action { Some(folder.as_str()) } else { None }
        })
        .collect();
    let folders =
        bundle.documents.keys().filter_map(|path| path.strip_suffix("/kustomization.yaml"));
    // Subdirectories are applied with their parent. A script applies the node labels.
    let is_applied =
        |folder: &str| applied.iter().any(|other| other.ends_with(&folder["kubernetes".len()..]));
    let has_workload_units = !is_applied("kubernetes/workloads");
    let alone = folders.filter(|folder| match folder.split('/').collect::<Vec<_>>()[..] {
        ["kubernetes", "nodes" | "workloads"] => false,
        ["kubernetes", "workloads", _] => has_workload_units,
        ["kubernetes", _] => true,
        _ => false,
    });
    alone
        .filter(|folder| !is_applied(folder))
        .map(|folder| format!("no step applies {folder}"))
        .collect()
}

/// Reports nodes that lack the CSI driver for a PVC.
fn missing_csi_drivers(bundle: &Bundle, steps: &[Step]) -> Vec<String> {
    let mut out = Vec::new();
    let objects = || {
        bundle
            .documents
            .iter()
            .filter(|(path, _)| path.starts_with("kubernetes/"))
            .flat_map(|(_, docs)| docs)
    };
    let mut classes: BTreeMap<&str, &str> = objects()
        .filter(|doc| doc.kind() == "storage.k8s.io/StorageClass")
        .map(|doc| (doc.name(), text(&doc.value["provisioner"])))
        .collect();
    // Existing storage uses a static PersistentVolume.
    classes.extend(objects().filter(|doc| doc.kind() == "/PersistentVolume").filter_map(|doc| {
        Some((
            doc.value["spec"]["storageClassName"].as_str()?,
            doc.value["spec"]["csi"]["driver"].as_str()?,
        ))
    }));
    let releases = || {
        steps.iter().flat_map(|step| &step.actions).filter_map(|action| {
            if let Action::Release { name, values, .. } = action {
                Some((name, values, charts().get(name)?))
            } else {
                None
            }
        })
    };
    for (class, driver) in classes {
        let Some((name, values, chart)) =
            releases().find(|(.., chart)| chart.drivers.iter().any(|known| known == driver))
        else {
            continue;
        };
        let used = objects().any(|doc| {
            doc.kind() == "/PersistentVolumeClaim" && doc.value["spec"]["storageClassName"] == class
        });
        let agents = chart.pods.iter().filter(|pods| pods.kind == "DaemonSet" && used);
        for pods in agents {
            let (tolerations, selector) = scheduling_constraints(pods, values);
            let without = list(&bundle.plan["hosts"])
                .filter(|host| host["pool"] != "control-plane")
                .find(|host| {
                    let workload =
                        list(&host["taints"]).any(|taint| !tolerates(&tolerations, taint));
                    workload
                        || !selector.as_object().is_none_or(|map| {
                            map.keys().all(|key| key.starts_with("kubernetes.io/"))
                        }) && !selected(host, &selector)
                });
            out.extend(without.map(|host| {
                format!(
                    "{name}: DaemonSet {} does not run on {}, where pods mount volumes of class \
                    {class}",
                    pods.name,
                    text(&host["name"])
                )
            }));
        }
    }
    out
}

/// The steps of a bundle's installer.
fn steps(bundle: &Bundle) -> Result<Vec<Step>, String> {
    if bundle.documents.contains_key("install/flux/kustomizations.yaml") {
        return Ok(flux(bundle));
    }
    if bundle.documents.contains_key("install/argocd/kustomization.yaml") {
        return argocd(bundle);
    }
    let mut manual = ManualInstall { bundle, steps: Vec::new() };
    for line in bundle.texts["install/README.md"]
        .lines()
        .filter(|line| line.split('|').nth(1).is_some_and(|step| step.trim().parse::<u8>().is_ok()))
    {
        // Skip the last column, which describes the impact.
        let instructions = line.rsplit_once(" | ").map_or(line, |(instructions, _)| instructions);
        for named in instructions.split('`').skip(1).step_by(2) {
            manual.read(named)?;
        }
    }
    Ok(manual.steps)
}

/// The lines of a script, without the branches for a release that is already installed.
fn of_first_installation(script: &str) -> Vec<&str> {
    let mut lines = Vec::new();
    let mut is_skipped = false;
    for line in script.lines().map(str::trim) {
        match line {
            "else" | "fi" => is_skipped = false,
            _ if line.starts_with("if [ -n \"$installed\" ]") => is_skipped = true,
            _ if is_skipped || line.starts_with("inputs=") || line.starts_with('#') => {}
            _ => lines.push(line),
        }
    }
    lines
}

/// Collects the README commands as sequential steps.
struct ManualInstall<'a> {
    bundle: &'a Bundle,
    steps: Vec<Step>,
}

impl ManualInstall<'_> {
    fn step(&mut self, name: String, actions: Vec<Action>) {
        let name = format!("{}. {name}", self.steps.len() + 1);
        let after = self.steps.last().map(|step| step.name.clone()).into_iter().collect();
        self.steps.push(Step { name, after, actions, retries: false });
    }

    /// Interprets a code span as a command, a directory or another README.
    fn read(&mut self, named: &str) -> Result<(), String> {
        if named.contains(' ') {
            return self.command(named, "");
        }
        if named == "install/README.md"
            && let Some(readme) = self.bundle.texts.get(named)
        {
            let mut folder = String::new();
            let block = readme
                .split("```sh\n")
                .nth(1)
                .and_then(|rest| rest.split("```").next())
                .unwrap_or("");
            for line in of_first_installation(&block.replace("\\\n", " ")) {
                for command in line
                    .split(" #")
                    .next()
                    .unwrap_or("")
                    .split(" && ")
                    .map(str::trim)
                    .filter(|command| !command.is_empty())
                {
                    match command.strip_prefix("cd ") {
                        Some(to) => folder = join_path(&folder, to),
                        None => self.command(command, &folder)?,
                    }
                }
            }
            return Ok(());
        }
        if named == "kubernetes/" {
            return Ok(());
        }
        if named.starts_with("kubernetes/") && !named.ends_with(".sh") {
            self.step(
                format!("kubectl apply -k {named}"),
                vec![Action::Apply { folder: named.to_owned(), atomic: false }],
            );
            return Ok(());
        }
        if self.bundle.has(named) {
            Ok(())
        } else {
            Err(format!("README.md names {named}, which does not exist"))
        }
    }

    fn command(&mut self, command: &str, folder: &str) -> Result<(), String> {
        let args = shlex::split(command).unwrap_or_default();
        let args: Vec<&str> = args.iter().map(String::as_str).collect();
        let option = |name: &str| {
            args.iter()
                .position(|arg| *arg == name)
                .and_then(|at| args.get(at + 1))
                .copied()
                .unwrap_or("")
        };
        let actions = match args.as_slice() {
            ["sh", _, "apply", unit, ..] => apply_unit(self.bundle, unit)?,
            // These only read the cluster.
            ["sh", "owned.sh", "check" | "delete", _] | ["sh", "plan.sh", ..] => return Ok(()),
            // The simulation counts a chart's CRDs as a part of its release, which follows.
            ["sh", "owned.sh", "apply-crds", _] => return Ok(()),
            ["install/install.sh", "--plan"] => return Ok(()),
            ["kubectl", "apply", ..] if !option("-k").is_empty() => {
                vec![Action::Apply { folder: join_path(folder, option("-k")), atomic: false }]
            }
            ["kubectl", "apply", ..] => {
                return if self.bundle.has(&join_path(folder, option("-f"))) {
                    Ok(())
                } else {
                    Err(format!("`{command}` names a missing file"))
                };
            }
            ["kubectl", "wait", ..] => match args.iter().find_map(|arg| arg.strip_prefix("crd/")) {
                Some(kind) => vec![Action::WaitForCrd(kind.to_owned())],
                None if args.iter().any(|arg| arg.starts_with("deployment/")) => Vec::new(),
                None => vec![Action::WaitForOperators],
            },
            ["helm", "upgrade", "--install", name, ..] => {
                let path = join_path(folder, option("--values"));
                let Some([values]) = self.bundle.documents.get(&path).map(Vec::as_slice) else {
                    return Err(format!("`{command}` reads {path}, which does not exist"));
                };
                let (namespace, version) =
                    (option("--namespace").to_owned(), option("--version").to_owned());
                vec![Action::Release {
                    name: (*name).to_owned(),
                    namespace,
                    values: values.value.clone(),
                    version,
                    wait: args.contains(&"--wait"),
                }]
            }
            ["kubectl", "delete", "--ignore-not-found", ..] | ["(for", "_", ..] => Vec::new(),
            // These only choose an option for the installed version of Helm.
            ["options=$(helm", ..] | ["case", "$options", ..] => return Ok(()),
            // These save and restore a Secret, which a new cluster does not have.
            ["data=$(kubectl", ..] | ["[", "-z", "$data" | "\"$data\"", ..] => return Ok(()),
            // These repeat a first installation.
            ["installed=$(helm", ..] | ["[", "-n", "$installed" | "\"$installed\"", ..] => {
                return Ok(());
            }
            ["helmfile", "apply"] => return self.helmfile(),
            [script] if script.ends_with("nodes/apply.sh") => Vec::new(),
            _ => return Err(format!("the simulator does not support `{command}`")),
        };
        self.step(args.iter().take(4).copied().collect::<Vec<_>>().join(" "), actions);
        Ok(())
    }

    /// Adds each release with its hooks and dependencies.
    fn helmfile(&mut self) -> Result<(), String> {
        let bundle = self.bundle;
        let file = self.bundle.documents["install/helmfile.yaml"][0].value.clone();
        let hook = |hook: &Value| -> Result<Action, String> {
            let args: Vec<&str> = list(&hook["args"]).map(text).collect();
            match args.as_slice() {
                ["owned.sh", "apply", unit, ..] => Ok(apply_unit(bundle, unit)?.remove(0)),
                ["wait", ..] => Ok(args
                    .iter()
                    .find_map(|arg| arg.strip_prefix("crd/"))
                    .map_or(Action::WaitForOperators, |kind| Action::WaitForCrd(kind.to_owned()))),
                _ => Err(format!("helmfile.yaml has an unsupported hook: {args:?}")),
            }
        };
        assert!(file["hooks"].is_null(), "global hooks also run for read-only commands");
        let before: Vec<String> =
            self.steps.last().map(|step| step.name.clone()).into_iter().collect();
        let mut names = before.clone();
        for release in list(&file["releases"]) {
            let path = join_path("install", text(&release["values"][0]));
            let Some([values]) = self.bundle.documents.get(&path).map(Vec::as_slice) else {
                return Err(format!("helmfile.yaml reads {path}, which does not exist"));
            };
            let [name, namespace, version] =
                ["name", "namespace", "version"].map(|field| text(&release[field]).to_owned());
            let hooks = |event: &str| {
                list(&release["hooks"])
                    .filter(|hook| list(&hook["events"]).any(|e| e == event))
                    .filter(|hook| hook["args"][0] == "wait" || hook["args"][1] == "apply")
                    .map(&hook)
                    .collect::<Result<Vec<_>, _>>()
            };
            let mut actions = hooks("presync")?;
            actions.push(Action::Release {
                name,
                namespace: namespace.clone(),
                values: values.value.clone(),
                version,
                wait: file["helmDefaults"]["wait"] == true,
            });
            actions.extend(hooks("postsync")?);
            let after = before
                .iter()
                .cloned()
                .chain(list(&release["needs"]).map(|need| text(need).to_owned()))
                .collect();
            let name = format!("{namespace}/{}", text(&release["name"]));
            names.push(name.clone());
            self.steps.push(Step { name, after, actions, retries: false });
        }
        // The command finishes after all releases are installed.
        self.steps.push(Step {
            name: "helmfile apply".into(),
            after: names,
            actions: Vec::new(),
            retries: false,
        });
        Ok(())
    }
}

/// What `owned.sh apply` does with a row of `contents.tsv`.
fn apply_unit(bundle: &Bundle, unit: &str) -> Result<Vec<Action>, String> {
    let rows = bundle.texts["install/contents.tsv"].lines();
    let mut rows = rows.map(|line| Vec::from_iter(line.split('\t')));
    let Some([form, _, _, chart, repository, version]) = rows
        .find(|row| row[1] == unit && row[0] != "design")
        .and_then(|row| row.first_chunk().copied())
    else {
        return Err(format!("contents.tsv lacks {unit}"));
    };

    let action = match form {
        "directory" => Action::Apply { folder: unit.into(), atomic: false },
        "file" if bundle.has(unit) => return Ok(Vec::new()),
        "remote" => remote_release(&format!("{repository}//{chart}"), version, json!({}))?,
        "overlay" => overlay_release(bundle, &format!("install/{unit}")).ok_or("no overlay")?,
        "definitions" => Action::Release {
            name: unit.into(),
            namespace: "default".into(),
            values: json!({}),
            version: version.into(),
            wait: false,
        },
        _ => return Err(format!("{unit} cannot be applied")),
    };
    Ok(vec![action])
}

/// Treats a Kustomize overlay of a remote base as a release.
fn overlay_release(bundle: &Bundle, folder: &str) -> Option<Action> {
    let listing = &bundle.documents.get(&format!("{folder}/kustomization.yaml"))?[0].value;
    let (url, version) = text(&listing["resources"][0]).split_once("?ref=")?;
    remote_release(url, version, patch_values(&listing["patches"])).ok()
}

/// Converts Kustomize patches to the equivalent Helm values.
fn patch_values(patches: &Value) -> Value {
    let operations = list(patches).flat_map(|patch| {
        serde_saphyr::from_str::<Vec<Value>>(text(&patch["patch"])).unwrap_or_default()
    });
    operations
        .map(|operation| {
            (
                text(&operation["path"]).rsplit('/').next().unwrap().to_owned(),
                operation["value"].clone(),
            )
        })
        .collect::<serde_json::Map<_, _>>()
        .into()
}

/// Treats a remote Kustomize directory as a release.
fn remote_release(url: &str, version: &str, values: Value) -> Result<Action, String> {
    let known = charts()
        .iter()
        .filter(|(name, _)| {
            url.to_lowercase().contains(name.trim_end_matches("-driver"))
                || url.contains(name.as_str())
        })
        .max_by_key(|(name, _)| name.len());
    let (name, _) = known.ok_or(format!("{url} is not a known operator"))?;
    Ok(Action::Release {
        name: name.clone(),
        namespace: "default".into(),
        values,
        version: version.to_owned(),
        wait: false,
    })
}

/// Creates one step per Kustomization and HelmRelease.
fn flux(bundle: &Bundle) -> Vec<Step> {
    let needs = |doc: &Document, prefix: &str| {
        list(&doc.value["spec"]["dependsOn"])
            .map(|need| format!("{prefix}{}", text(&need["name"])))
            .collect::<Vec<_>>()
    };
    let mut out = Vec::new();
    for doc in &bundle.documents["install/flux/kustomizations.yaml"] {
        let path = text(&doc.value["spec"]["path"]);
        let folder = path
            .find("kubernetes/")
            .or_else(|| path.find("install/"))
            .map_or(path, |at| &path[at..])
            .to_owned();
        let (name, mut after) =
            (format!("Kustomization {}", doc.name()), needs(doc, "Kustomization "));
        let inside: Vec<&Document> = bundle
            .documents
            .iter()
            .filter(|(file, _)| file.starts_with(&folder) && folder.starts_with("install/flux"))
            .flat_map(|(_, docs)| docs)
            .collect();
        for release in &inside {
            let spec = &release.value["spec"];
            let action = match text(&release.value["kind"]) {
                "HelmRelease" => Action::Release {
                    name: text(&spec["releaseName"]).to_owned(),
                    namespace: text(&spec["targetNamespace"]).to_owned(),
                    values: spec["values"].clone(),
                    version: text(&spec["chart"]["spec"]["version"]).to_owned(),
                    wait: spec["install"]["disableWait"] != true,
                },
                "Kustomization" if release.kind().starts_with("kustomize.toolkit") => {
                    let version = inside
                        .iter()
                        .find(|doc| {
                            text(&doc.value["kind"]) == "GitRepository"
                                && doc.name() == release.name()
                        })
                        .map_or("", |doc| text(&doc.value["spec"]["ref"]["tag"]));
                    Action::Release {
                        name: release.name().to_owned(),
                        namespace: "default".into(),
                        values: patch_values(&spec["patches"]),
                        version: version.to_owned(),
                        wait: true,
                    }
                }
                _ => continue,
            };
            let mut dependencies = needs(release, "HelmRelease ");
            dependencies.extend(needs(doc, "Kustomization "));
            let step_name = format!("HelmRelease {}", release.name());
            if doc.value["spec"]["wait"] == true {
                after.push(step_name.clone());
            }
            out.push(Step {
                name: step_name,
                after: dependencies,
                actions: vec![action],
                retries: true,
            });
        }
        let actions = if inside.is_empty() {
            vec![Action::Apply { folder, atomic: true }]
        } else {
            Vec::new()
        };
        out.push(Step { name, after, actions, retries: true });
    }
    out
}

/// Creates one step per sync wave. Argo CD waits for each wave to become healthy.
fn argocd(bundle: &Bundle) -> Result<Vec<Step>, String> {
    const WAVE: &str = "argocd.argoproj.io/sync-wave";
    let wave = |doc: &Document| {
        text(&doc.value["metadata"]["annotations"][WAVE]).parse::<i64>().unwrap_or(0)
    };
    let listed = |file: &str| bundle.documents.get(file).into_iter().flatten();
    let mut waves: BTreeMap<i64, Vec<Action>> = BTreeMap::new();
    for doc in listed("install/argocd/units.yaml") {
        let path = text(&doc.value["spec"]["source"]["path"]);
        let start = path.find("kubernetes/").or_else(|| path.find("install/")).unwrap_or(0);
        let apply = Action::Apply { folder: path[start..].to_owned(), atomic: false };
        waves.entry(wave(doc)).or_default().push(apply);
    }
    for doc in listed("install/argocd/applications.yaml") {
        let (spec, source) = (&doc.value["spec"], &doc.value["spec"]["source"]);
        let release = Action::Release {
            name: doc.name().to_owned(),
            namespace: text(&spec["destination"]["namespace"]).to_owned(),
            values: if source["helm"].is_null() {
                patch_values(&source["kustomize"]["patches"])
            } else {
                source["helm"]["valuesObject"].clone()
            },
            version: text(&source["targetRevision"]).to_owned(),
            wait: true,
        };
        waves.entry(wave(doc)).or_default().push(release);
    }
    for folder in list(&bundle.documents["install/argocd/kustomization.yaml"][0].value["resources"])
        .map(text)
        .filter(|name| !name.ends_with(".yaml"))
    {
        let folder = format!("install/argocd/{folder}");
        let wave = bundle.kustomize(&folder)?.first().map_or(0, wave);
        waves.entry(wave).or_default().push(Action::Apply { folder, atomic: false });
    }
    let retries = listed("install/argocd/root.yaml")
        .any(|doc| doc.value["spec"]["syncPolicy"]["retry"]["limit"] == -1);

    // The actions of one wave run side by side.
    let (mut out, mut after) = (Vec::new(), Vec::new());
    for (wave, actions) in waves {
        let mut names = Vec::new();
        for (index, action) in actions.into_iter().enumerate() {
            let name = format!("wave {wave}.{index}");
            names.push(name.clone());
            out.push(Step { name, after: after.clone(), actions: vec![action], retries });
        }
        after = names;
    }
    Ok(out)
}
