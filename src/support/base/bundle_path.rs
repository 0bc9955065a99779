//! Says what a file of a bundle is, from its path. The generator and all readers ask here.

use super::folder::Folder;

pub const PLAN: &str = "plan.json";
pub const KUSTOMIZATION: &str = "kustomization.yaml";

/// This file is YAML, but the kubelet ignores a drop-in with another extension.
pub const KUBELET_DROP_IN: &str = "kubelet.conf";

/// The directory of rendered Helm charts. It exists only during a comparison.
pub const RENDERED: &str = "kubernetes/charts/";

/// The ends of the files that only repeat information from other files.
const DERIVED: [&str; 15] = [
    "install/waits.tsv",
    "install/contents.tsv",
    "install/needs.tsv",
    "hosts/nics.csv",
    "images.csv",
    "plan.json",
    "/hosts.csv",
    "network/ports.csv",
    "network/bom.csv",
    "network/links.csv",
    "network/racks.csv",
    "network/subnets.csv",
    "network/switches.csv",
    "network/flows.csv",
    ".aic-cluster",
];

/// Playbooks, scripts and tests that only an administrator runs. Their inputs are compared instead.
const TOOLS: [&str; 25] = [
    "apply.sh",
    "users/",
    "ansible/",
    "acceptance/",
    "hosts/aic-",
    "install/charts.sh",
    "install/context.sh",
    "install/dependents.sh",
    "install/dry-run.sh",
    "install/gate.sh",
    "install/helm.sh",
    "install/install.sh",
    "install/keep-secret.sh",
    "install/manifests.sh",
    "install/needs.sh",
    "install/objects.tmpl",
    "install/operate.sh",
    "install/owned.sh",
    "install/owners.sh",
    "install/plan.sh",
    "install/ready.sh",
    "install/replicas.sh",
    "install/survey.sh",
    "install/tables.sh",
    "install/uninstall.sh",
];

/// A top-level directory of a bundle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Area {
    /// The files of a cloud or of OpenShift.
    Cluster,
    ControlPlane,
    Hosts,
    Install,
    Kubernetes,
    Network,
    Other,
}

/// A path relative to the root of a bundle.
#[derive(Clone, Copy, Debug)]
pub struct BundlePath<'a>(pub &'a str);

/// Whether kubectl and Kustomize read a file with this name as Kubernetes objects.
pub fn has_manifest_extension(name: &str) -> bool {
    matches!(name.rsplit_once('.'), Some((_, "yaml" | "yml" | "json")))
}

impl<'a> BundlePath<'a> {
    /// The directory at a depth, counted from 0.
    fn directory(self, depth: usize) -> Option<&'a str> {
        // Paths are short, so this is several times faster than `split`.
        let slash = |text: &str| text.bytes().position(|byte| byte == b'/');
        let mut rest = self.0;
        for _ in 0..depth {
            rest = &rest[slash(rest)? + 1..];
        }
        Some(&rest[..slash(rest)?])
    }

    pub fn file_name(self) -> &'a str {
        self.0.rsplit('/').next().unwrap_or(self.0)
    }

    /// The path of another file in the same directory.
    pub fn sibling(self, name: &str) -> String {
        [&self.0[..self.0.len() - self.file_name().len()], name].concat()
    }

    pub fn area(self) -> Area {
        match self.directory(0) {
            Some("cluster") => Area::Cluster,
            Some("control-plane") => Area::ControlPlane,
            Some("hosts") => Area::Hosts,
            Some("install") => Area::Install,
            Some("kubernetes") => Area::Kubernetes,
            Some("network") => Area::Network,
            _ => Area::Other,
        }
    }

    pub fn is_under(self, area: Area) -> bool {
        self.area() == area
    }

    fn subdirectory(self, area: Area) -> Option<&'a str> {
        if self.is_under(area) { self.directory(1) } else { None }
    }

    pub fn folder(self) -> Option<Folder> {
        let name = self.subdirectory(Area::Kubernetes)?;
        Folder::ALL.into_iter().find(|folder| folder.name() == name)
    }

    pub fn is_in(self, folder: Folder) -> bool {
        self.subdirectory(Area::Kubernetes) == Some(folder.name())
    }

    /// The name in `kubernetes/workloads/NAME/`.
    pub fn workload(self) -> Option<&'a str> {
        if self.is_in(Folder::Workloads) { self.directory(2) } else { None }
    }

    /// The name in `hosts/NAME/`.
    pub fn pool(self) -> Option<&'a str> {
        self.subdirectory(Area::Hosts)
    }

    /// The name in `install/NAME/`.
    pub fn release(self) -> Option<&'a str> {
        self.subdirectory(Area::Install)
    }

    /// The release whose rendered objects the file has.
    pub fn rendered_release(self) -> Option<&'a str> {
        if self.is_rendered() { self.directory(2) } else { None }
    }

    pub fn is_rendered(self) -> bool {
        self.0.starts_with(RENDERED)
    }

    /// Whether the file belongs to a Helm chart that the project contains.
    pub fn is_local_chart(self) -> bool {
        self.is_under(Area::Install) && self.directory(2) == Some("chart")
    }

    /// Whether the user's `os.files` supplies the file.
    pub fn is_users_host_file(self) -> bool {
        self.is_under(Area::Hosts) && self.directory(2) == Some("files")
    }

    pub fn is_switch_configuration(self) -> bool {
        self.subdirectory(Area::Network) == Some("switches")
    }

    pub fn is_kustomization(self) -> bool {
        self.file_name() == KUSTOMIZATION
    }

    /// Whether a kustomization of `kubernetes/` lists the file.
    pub fn holds_objects(self) -> bool {
        self.is_under(Area::Kubernetes)
            && has_manifest_extension(self.0)
            && !self.is_kustomization()
    }

    /// Whether the file is valid YAML. Helm templates and the user's host files need not be.
    pub fn has_documents(self) -> bool {
        let is_copied = self.is_local_chart() || self.is_users_host_file();
        let is_yaml = self.0.ends_with(".yaml") || self.file_name() == KUBELET_DROP_IN;
        self.holds_objects() || is_yaml && !is_copied && !self.is_derived()
    }

    /// Whether a comparison learns nothing from the file that other files do not say.
    pub fn is_derived(self) -> bool {
        // These overlays repeat install/waits.tsv.
        if self.0.starts_with("install/argocd/after/") {
            return true;
        }
        !self.has_users_name() && DERIVED.iter().any(|end| self.0.ends_with(end))
            || self.is_for_people()
    }

    /// Whether only people read or run the file.
    pub fn is_for_people(self) -> bool {
        let is_document = [".md", ".svg"].iter().any(|end| self.0.ends_with(end));
        is_document && !self.has_users_name() || TOOLS.iter().any(|start| self.0.starts_with(start))
    }

    /// Whether the user can have chosen the name, which then says nothing about the file.
    fn has_users_name(self) -> bool {
        self.holds_objects() || self.is_users_host_file()
    }
}
