//! Generates `install/contents.tsv`, which lists what a bundle installs, in order. The scripts and
//! the comparison of bundles read it.

use super::super::{Artifacts, acceptance};
use super::order::{Order, Step};
use super::patches;
use super::tsv;
use crate::generate::Compilation;
use crate::generate::lower::artifacts::is_job;
use crate::generate::lower::artifacts::owner;
use crate::generate::lower::kubernetes::nodes;
use crate::language::design::Existing;
use crate::plan::addons::Release;
use crate::plan::addons::operators::{self, Wave};
use crate::support::base::folder::Folder;
use crate::support::versions;

pub(crate) const PATH: &str = "install/contents.tsv";

pub(super) const FLOW_CONTROL: &str = "control-plane/flowcontrol.yaml";

/// The files with the objects that tell Flux or Argo CD what to apply.
const CONTROLLER_FILES: [&str; 7] = [
    "install/flux/kustomizations.yaml",
    "install/flux/operators/sources.yaml",
    "install/flux/operators/releases.yaml",
    "install/flux/addons/releases.yaml",
    "install/argocd/root.yaml",
    "install/argocd/applications.yaml",
    "install/argocd/units.yaml",
];

/// A row of the table. docs/contributing/internals.md describes the columns.
#[derive(Default)]
pub(crate) struct Entry {
    pub form: String,
    pub name: String,
    pub namespace: String,
    pub chart: String,
    pub repository: String,
    pub version: String,
    pub installer: String,
    role: String,
    existing: String,
    secrets: String,
}

impl Entry {
    fn new(form: &str, name: &str, installer: &str) -> Self {
        let [form, name, installer] = [form, name, installer].map(str::to_owned);
        Self { form, name, installer, ..Self::default() }
    }

    fn of_release(release: &Release, installer: &str) -> Self {
        let chart = &release.chart;
        let form = match () {
            () if chart.is_folder() && patches(release).is_some() && installer == SCRIPT => {
                "overlay"
            }
            () if chart.is_folder() => "remote",
            () if chart.is_definitions() => "definitions",
            () => "release",
        };

        let mut entry = Self::new(form, &chart.name, installer);
        entry.namespace.clone_from(&chart.namespace);
        entry.role = role(release);
        match chart.local_path() {
            Some(path) => entry.chart = format!("./{path}"),
            None => {
                entry.chart.clone_from(&chart.chart);
                entry.repository.clone_from(&chart.repository);
                entry.version.clone_from(&chart.version);
            }
        }

        if let Some(operator) = operators::named(&chart.name) {
            entry.existing =
                operator.existing.map(|(word, _)| word.to_string()).unwrap_or_default();
            entry.secrets = operator.generated_secrets.join(" ");
        }
        entry
    }

    /// Whether Helm reads a chart for it.
    pub fn is_chart(&self) -> bool {
        self.form == "release" || self.form == "definitions"
    }

    /// Whether it is a directory of a Git repository.
    pub fn is_remote(&self) -> bool {
        self.form == "remote" || self.form == "overlay"
    }
}

pub(crate) const SCRIPT: &str = "script";
/// `apply.sh` of a layer, unless the site skips the chart.
pub(crate) const SITE: &str = "site";
const CONTROLLER: &str = "controller";

/// What `--uninstall` must know about an add-on. A storage driver has the name that its volumes
/// contain.
fn role(release: &Release) -> String {
    let Some(operator) = operators::named(&release.chart.name) else { return "user".into() };
    let name = operator.chart.name;

    if let Some(driver) = operator.driver {
        format!("storage:{}", driver.csi)
    } else if [versions::ROOK.name, versions::CEPH_CSI.name].contains(&name) {
        "storage:csi.ceph.com".into()
    } else if name == versions::TOPOLVM.name {
        "storage:topolvm.io".into()
    } else if release.wave == Wave::PodNetwork {
        "network".into()
    } else if crate::plan::objects::owners::of_release(name).is_some() {
        "force".into()
    } else {
        String::new()
    }
}

pub(super) fn lower(c: &Compilation, order: &Order, artifacts: &mut Artifacts) {
    let mut entries = vec![Entry::new("design", &owner::name(&c.design), "")];
    entries.extend(job_kinds(c).into_iter().map(|kind| Entry::new("job", kind, "")));
    if artifacts.files.contains_key(FLOW_CONTROL) {
        entries.push(Entry::new("file", FLOW_CONTROL, SCRIPT));
    }

    // Under GitOps, the script installs only what the controller needs in order to run.
    let rest = if c.design.cluster.gitops.controlled() { CONTROLLER } else { SCRIPT };
    for step in order.infrastructure_steps() {
        match step {
            Step::Apply(Folder::Namespaces) => {
                entries.push(directory(order, Folder::Namespaces, SCRIPT));
            }
            Step::Apply(folder) => entries.push(directory(order, folder, rest)),
            Step::LabelNodes => entries.push(Entry::new("nodes", "kubernetes/nodes", SCRIPT)),
            Step::Catalog => {
                for directory in order.catalog_directories() {
                    entries.push(Entry::new("directory", &directory.path, rest));
                }
            }
            Step::Install(release) => {
                let installer = if release.wave == Wave::PodNetwork { SCRIPT } else { rest };
                entries.push(Entry::of_release(release, installer));
            }
        }
    }

    for path in [acceptance::NAMESPACE_FILE, acceptance::SMOKE_TEST, acceptance::RDMA_TEST] {
        if artifacts.files.contains_key(path) {
            entries.push(Entry::new("file", path, "test"));
        }
    }
    if order.has(Folder::Workloads) {
        entries.push(directory(order, Folder::Workloads, rest));
    }
    for path in CONTROLLER_FILES.into_iter().filter(|path| artifacts.files.contains_key(*path)) {
        entries.push(Entry::new("file", path, CONTROLLER));
    }

    if c.design.cluster.is_layer {
        for entry in entries.iter_mut().filter(|entry| entry.installer == SCRIPT) {
            entry.installer = SITE.into();
        }
        entries.extend(taints(c));
        name_configured_operators(order, &mut entries);
    }
    artifacts.text(PATH, write(entries));
}

/// The taints that `kubernetes/nodes/taints.sh` sets, for the check that it overwrites none.
fn taints(c: &Compilation) -> Vec<Entry> {
    let mut entries = Vec::new();
    for (id, pool) in nodes::pools_with_stated_taints(&c.design) {
        for taint in &c.nodes.taints[id] {
            let role = format!("pool:{}", pool.name);
            entries.push(Entry { role, ..Entry::new("taint", &taint.text(), SITE) });
        }
    }
    entries
}

/// These directories leave the bundle if their operator is `existing`, which the check advises.
fn name_configured_operators(order: &Order, entries: &mut [Entry]) {
    let words = [
        (Folder::Gpu, Existing::GpuOperator),
        (Folder::Network, Existing::NetworkOperator),
        (Folder::Rails, Existing::NetworkOperator),
    ];
    for (folder, word) in words.into_iter().filter(|(folder, _)| order.has(*folder)) {
        let name = format!("kubernetes/{folder}");
        for entry in entries.iter_mut().filter(|entry| entry.name == name) {
            entry.existing = word.to_string();
        }
    }
}

fn directory(order: &Order, folder: Folder, installer: &str) -> Entry {
    let mut entry = Entry::new("directory", &format!("kubernetes/{folder}"), installer);
    if !order.folders[&folder].apply_options.is_empty() {
        entry.role = "force".into();
    }
    entry
}

fn write(entries: Vec<Entry>) -> String {
    let header = [
        "type",
        "name",
        "namespace",
        "chart",
        "repository",
        "version",
        "installer",
        "role",
        "existing",
        "secrets",
    ];
    let rows = entries.into_iter().map(|entry| {
        [
            entry.form,
            entry.name,
            entry.namespace,
            entry.chart,
            entry.repository,
            entry.version,
            entry.installer,
            entry.role,
            entry.existing,
            entry.secrets,
        ]
    });
    tsv::write(header, rows)
}

pub(crate) fn read(text: &str) -> Vec<Entry> {
    let entry = |row: tsv::Row| Entry {
        form: row.get("type"),
        name: row.get("name"),
        namespace: row.get("namespace"),
        chart: row.get("chart"),
        repository: row.get("repository"),
        version: row.get("version"),
        installer: row.get("installer"),
        role: row.get("role"),
        existing: row.get("existing"),
        secrets: row.get("secrets"),
    };
    tsv::read(text).into_iter().map(entry).collect()
}

/// The kinds of the workloads that run once.
fn job_kinds(c: &Compilation) -> Vec<&str> {
    let controllers = c.nodes.pods.iter().flatten().map(|shape| shape.controller);
    let objects = c.manifests.iter().flat_map(|manifest| &manifest.objects);
    let all = controllers
        .map(|controller| [controller.api_version(), controller.kind()])
        .chain(objects.map(|object| [&*object.api_version, &*object.kind]));

    let mut kinds = Vec::new();
    for [api_version, kind] in all {
        if is_job(api_version, kind) {
            kinds.push(kind);
        }
    }
    kinds.sort_unstable();
    kinds.dedup();
    kinds
}
