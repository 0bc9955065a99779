//! The order of an installation. `install.sh`, the README and helmfile render it.

use std::collections::{BTreeMap, BTreeSet};

use super::super::Artifacts;
use super::olm;
use crate::generate::Compilation;
use crate::language::design::Scheduler;
use crate::plan::addons::Release;
use crate::plan::addons::operators::{self, Wave};
use crate::support::base::compact::{IntoMap as _, IntoSet as _};
use crate::support::base::folder::Folder;
use crate::support::versions;

/// One step of an installation.
#[derive(Clone, Copy)]
pub(super) enum Step<'a> {
    Apply(Folder),
    LabelNodes,
    /// Installs all operators that come from the distribution's catalog.
    Catalog,
    Install(&'a Release),
}

/// What an installer waits for around a directory.
pub(super) struct Waits {
    /// The arguments of each kubectl command to run first.
    pub before: Vec<String>,
    /// A shell command that waits until the directory has restarted k3s or RKE2.
    pub after: Option<&'static str>,
    pub apply_options: &'static str,
}

/// A directory that a GitOps controller applies.
pub(super) struct Directory {
    /// The name used in GitOps objects.
    pub name: String,
    /// The path in the bundle.
    pub path: String,
    /// The `kubernetes/` directory, or `None` for a directory of `install/`.
    pub folder: Option<Folder>,
    pub workload: Option<crate::language::design::WorkloadId>,
}

impl Directory {
    pub fn of(folder: Folder) -> Self {
        Self {
            name: folder.name().to_owned(),
            path: format!("kubernetes/{folder}"),
            folder: Some(folder),
            workload: None,
        }
    }
}

/// The releases and directories of a bundle, and the dependencies between them.
pub(in super::super) struct Order<'a> {
    pub catalogued: Vec<&'a Release>,
    pub releases: Vec<&'a Release>,
    pub labels_nodes: bool,
    /// The directories of `kubernetes/` that the bundle has.
    pub(super) folders: BTreeMap<Folder, Waits>,
    olm: Vec<&'static str>,
}

impl<'a> Order<'a> {
    /// `artifacts` must contain the manifests and `install/olm`.
    pub fn new(c: &'a Compilation, artifacts: &Artifacts) -> Self {
        let has = |path: String| artifacts.files.contains_key(&(path + "/kustomization.yaml"));
        let (catalogued, releases) = c.addons.releases.iter().partition(|r| r.catalogued.is_some());
        let folders = Folder::ALL.into_iter().filter(|folder| has(format!("kubernetes/{folder}")));
        Self {
            catalogued,
            releases,
            labels_nodes: artifacts.files.contains_key("kubernetes/nodes/apply.sh"),
            folders: folders.map(|folder| (folder, waits(c, artifacts, folder))).into_map(),
            olm: olm::FOLDERS
                .into_iter()
                .filter(|name| has(format!("install/olm/{name}")))
                .collect(),
        }
    }

    pub fn has(&self, folder: Folder) -> bool {
        self.folders.contains_key(&folder)
    }

    /// The steps that everything else depends on.
    pub(super) fn first_steps(&self) -> Vec<Step<'a>> {
        let namespaces = self.has(Folder::Namespaces).then_some(Step::Apply(Folder::Namespaces));
        namespaces.into_iter().chain(self.labels_nodes.then_some(Step::LabelNodes)).collect()
    }

    /// The first steps, and each operator followed by the directories that depend on it.
    pub(super) fn operator_steps(&self) -> Vec<Step<'a>> {
        let mut steps = self.first_steps();
        if !self.catalogued.is_empty() {
            let after = |index| self.folders_after(&self.catalogued, index);
            let folders: BTreeSet<Folder> = (0..self.catalogued.len()).flat_map(after).into_set();
            steps.push(Step::Catalog);
            steps.extend(folders.into_iter().map(Step::Apply));
        }
        for (index, release) in self.releases.iter().enumerate() {
            apply_once(&mut steps, self.folders_before(release));
            steps.push(Step::Install(release));
            steps.extend(self.folders_after(&self.releases, index).into_iter().map(Step::Apply));
        }
        steps
    }

    /// All steps except the workloads.
    pub(super) fn infrastructure_steps(&self) -> Vec<Step<'a>> {
        let mut steps = self.operator_steps();
        let is_left = |folder: &Folder| !matches!(folder, Folder::Nodes | Folder::Workloads);
        apply_once(&mut steps, self.folders.keys().copied().filter(is_left).collect());
        steps
    }

    /// The directories whose last dependency among `releases` is the release at `index`. The rails
    /// directory follows the network directory.
    pub fn folders_after(&self, releases: &[&Release], index: usize) -> Vec<Folder> {
        let is_last = |folder: &&Folder| !releases[index + 1..].iter().any(|r| serves(r, **folder));
        let with_rails = |folder: &Folder| {
            std::iter::once(*folder).chain((*folder == Folder::Network).then_some(Folder::Rails))
        };
        let ready = releases[index].serves.iter().filter(is_last).flat_map(with_rails);
        ready.filter(|folder| self.has(*folder)).collect()
    }

    /// The directories that a user chart needs: its pods may use RuntimeClasses and volumes.
    pub fn folders_before(&self, release: &Release) -> Vec<Folder> {
        let needed = [Folder::Runtime, Folder::Storage].into_iter();
        needed.filter(|folder| release.wave == Wave::User && self.has(*folder)).collect()
    }

    /// Every directory that a GitOps controller can apply, in order. Excludes `nodes`, and includes
    /// the folders that this bundle lacks.
    pub(super) fn directories(&self) -> Vec<Directory> {
        let mut directories = vec![Directory::of(Folder::Namespaces)];
        directories.extend(self.catalog_directories());

        let later = Folder::ALL.into_iter().filter(|folder| *folder > Folder::Nodes);
        directories.extend(later.map(Directory::of));
        directories
    }

    pub(super) fn catalog_directories(&self) -> Vec<Directory> {
        let directory = |name: &&str| Directory {
            name: format!("olm-{name}"),
            path: format!("install/olm/{name}"),
            folder: None,
            workload: None,
        };
        self.olm.iter().map(directory).collect()
    }
}

pub(super) fn serves(release: &Release, folder: Folder) -> bool {
    release.serves.contains(&folder)
}

fn apply_once(steps: &mut Vec<Step>, folders: Vec<Folder>) {
    for folder in folders {
        if !steps.iter().any(|step| matches!(step, Step::Apply(applied) if *applied == folder)) {
            steps.push(Step::Apply(folder));
        }
    }
}

/// The operands of a catalog's operators need the CRDs of the subscriptions.
pub(super) fn await_subscriptions(design: &crate::language::design::Design) -> String {
    use crate::generate::lower::artifacts::owner;

    // A Subscription of the site can wait for a manual approval for weeks.
    format!(
        "kubectl wait --for=jsonpath='{{.status.state}}'=AtLatestKnown \
        subscriptions.operators.coreos.com --selector {}={} --all-namespaces --timeout=20m",
        owner::MARK,
        owner::name(design)
    )
}

/// Waits for the NVIDIA Container Toolkit. It retries, because the restart interrupts kubectl.
pub(super) const RESTART: &str = "(for _ in 1 2 3 4; do \
    if kubectl wait clusterpolicies.nvidia.com --all \
    --for=jsonpath='{.status.state}'=ready --timeout=10m; then exit; fi; sleep 30; done; false)";

fn waits(c: &Compilation, artifacts: &Artifacts, folder: Folder) -> Waits {
    let (cluster, kinds) = (&c.design.cluster, kinds(artifacts, folder));
    let crds: String = awaited_crds(c, &kinds).iter().map(|crd| format!(" crd/{crd}")).collect();
    let mut before = Vec::new();
    if !crds.is_empty() {
        before.push(format!("wait --for=create{crds} --timeout=20m"));
    }
    if folder == Folder::Scheduling && cluster.scheduler == Scheduler::Kai {
        before.extend(queue_controller());
    }
    let restarts =
        cluster.distribution.containerd_socket().is_some() && kinds.contains("ClusterPolicy");
    let apply_options =
        crate::plan::objects::owners::options_for_folder(folder, kinds.contains("CephCluster"));
    Waits { before, after: restarts.then_some(RESTART), apply_options }
}

/// The KAI operator deploys the controller that admits queues only after Helm has finished.
fn queue_controller() -> [String; 2] {
    let namespace = versions::KAI.namespace;
    ["create", "condition=Available"].map(|state| {
        format!(
            "wait --for={state} deployment/queue-controller --namespace {namespace} --timeout=20m"
        )
    })
}

/// The CRDs that must exist before a directory is applied.
fn awaited_crds(c: &Compilation, kinds: &BTreeSet<&str>) -> Vec<&'static str> {
    let late = operators::all().flat_map(|operator| {
        let in_catalog = operator.catalogued(c.design.cluster.distribution).and(operator.existing);
        let in_catalog = in_catalog.map(|(_, crd)| (operator.late_in_catalog, crd));
        operator.late_crds.iter().copied().chain(in_catalog)
    });
    late.filter(|(kind, _)| kinds.contains(kind)).map(|(_, crd)| crd).collect()
}

/// The object kinds in a directory.
fn kinds(artifacts: &Artifacts, folder: Folder) -> BTreeSet<&str> {
    let documents = artifacts.documents_under(&format!("kubernetes/{folder}/"));
    documents.iter().map(|(_, document)| &*document.kind).into_set()
}
